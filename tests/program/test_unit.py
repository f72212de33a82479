"""What `meson install` installs, and whether its unit gives the node what it needs under a real systemd (tests/machine)."""

import os
import pathlib
import re
import smtplib
import socket
import subprocess
import tempfile
import unittest

from case import ADA, message
from node import program
from nodes import until
from support.systemd_host import new_machine

BUILD = pathlib.Path(program()).resolve().parent.parent
ROOT = pathlib.Path(__file__).resolve().parents[2]
ONLY_AS_ROOT = {"chown", "fchown", "lchown", "setgroups", "setresuid", "setuid"}  # which the node never is under its unit
ONLY_IN_LIBC = {"gethostname", "syscall"}  # systemd knows system calls of these names on other architectures
UNIT = "/etc/systemd/system/posthorn.service.d"
ELSEWHERE = """[Unit]
RequiresMountsFor=/home/mail
[Service]
ReadWritePaths=/home/mail
ProtectHome=read-only
"""


def built():
    return None if (BUILD / "meson-info").exists() else f"{BUILD} is no build folder"


class Install(unittest.TestCase):
    @unittest.skipIf(built(), built())
    def test_all_that_belongs_to_it_comes_along(self):
        at = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="posthorn-install.")))
        subprocess.run(["meson", "install", "-C", BUILD, "--no-rebuild", "--quiet", "--destdir", at], check=True)
        found = {path.name: path for path in at.rglob("*") if path.is_file()}
        [binary] = at.rglob("*bin/posthorn")  # the completion for bash has that name, too
        for name in ("posthorn.1", "posthorn.conf.5", "posthorn.conf", "install.md", "README.md"):
            self.assertIn(name, found)
        unit = found["posthorn.service"].read_text()
        self.assertIn(f"ExecStart=/{binary.relative_to(at)} serve\n", unit)
        self.assertIn(f"ExecReload=/{binary.relative_to(at)} config test\n", unit)
        done = subprocess.run([program(), "-c", found["posthorn.conf"], "config", "test"], capture_output=True, text=True,
                              check=False)
        self.assertNotIn("posthorn.conf:", done.stderr)  # no line of the example is wrong


def system_calls(names):
    """Returns the system calls, with systemd's groups expanded to their members."""
    calls = {name for name in names if not name.startswith("@")}
    for group in set(names) - calls:
        listed = subprocess.run(["systemd-analyze", "syscall-filter", group], capture_output=True, text=True, check=True)
        calls |= system_calls([line.strip() for line in listed.stdout.splitlines()[1:] if line.strip()[:1] not in "#"])
    return calls


class Filter(unittest.TestCase):
    def test_the_unit_allows_what_the_program_calls(self):
        allowed = set()
        for names in re.findall(r"^SystemCallFilter=(.*)", (ROOT / "contrib/posthorn.service").read_text(), re.M):
            calls = system_calls(names.lstrip("~").split())
            allowed = allowed - calls if names.startswith("~") else allowed | calls
        unsanitized = os.environ.get("POSTHORN_PLAIN", program())
        symbols = subprocess.run(["nm", "--dynamic", "--undefined-only", "--just-symbols", unsanitized],
                                 capture_output=True, text=True, check=True).stdout
        called = {re.sub(r"(64)?(@.*)?$", "", name, count=1) for name in symbols.split()} & system_calls(["@known"])
        self.assertIn("setpriority", called)
        self.assertEqual(called - allowed - ONLY_IN_LIBC, ONLY_AS_ROOT)


@unittest.skipIf(built(), built())
class Unit(unittest.TestCase):
    def setUp(self):
        self.machine = self.enterContext(new_machine())
        self.machine.install(BUILD)

    def policies(self):
        """{thread: scheduling policy}"""
        lines = self.machine.run(f"for t in /proc/{self.machine.shown('MainPID')}/task/*; do"
                                 " echo $(cat $t/comm) $(chrt --pid ${t##*/} | head -n 1); done").stdout.splitlines()
        return {line.split()[0]: line.split()[-1] for line in lines if line}  # a job's thread may have ended

    def test_the_node_has_what_it_needs(self):
        self.machine.run("test -f /usr/local/share/posthorn/manual/index.html")
        if self.machine.run("id posthorn", check=False).returncode == 0:
            self.machine.run("userdel posthorn")
        init = self.machine.run("posthorn init --name mail.example.org", check=False)
        self.assertIn("user posthorn, which does not exist", init.stderr)
        self.machine.run("test ! -e /var/lib/posthorn")
        self.machine.run("useradd --system --user-group --home-dir /var/lib/posthorn posthorn && posthorn init")
        self.assertIn("fix: start it: systemctl start posthorn", self.machine.run("posthorn status", check=False).stdout)
        self.machine.run("systemctl enable --now posthorn && posthorn status")
        self.assertIn("by Landlock, system calls by seccomp", self.machine.run("posthorn status", check=False).stdout)
        with self.machine.inside():
            for port in (25, 143, 465, 587, 993, 2525):
                socket.create_connection(("127.0.0.1", port), timeout=10).close()
        self.assertEqual(self.policies()["summarizer"], "SCHED_IDLE")
        self.machine.run(f"posthorn domain add example.org && posthorn user add {ADA} --password-stdin", given="a password\n")
        with self.machine.inside(), smtplib.SMTP("127.0.0.1", local_hostname="client.example") as client:
            client.sendmail("sender@example.net", [ADA], message("to be indexed"))
        self.machine.run("posthorn status", check=False)  # or the message would wait for a batch
        threads = f"ps -L -o comm=,nice= --pid {self.machine.shown('MainPID')}"
        until("the indexer has lowered its priority", lambda: re.search(r"search +10\n", self.machine.run(threads).stdout))
        boot = pathlib.Path("/proc/sys/kernel/random/boot_id").read_text()
        self.assertIn(f" open {boot}", self.machine.run("cat /var/lib/posthorn/summaries/mark").stdout)
        self.machine.run("systemctl reload posthorn && posthorn status")

        # Mail in another directory, as docs/install.md describes, and a socket for LMTP.
        self.machine.run(f"systemctl stop posthorn && mv /var/lib/posthorn /home/mail && mkdir -p {UNIT}")
        settings = """data = /home/mail\\nlisten { lmtp = {"unix:/run/posthorn/lmtp"} }\\n"""
        self.machine.run(f"printf '{settings}' >>/etc/posthorn/posthorn.conf")
        self.machine.run(f"printf '{ELSEWHERE}' >{UNIT}/mail.conf && systemctl daemon-reload && systemctl start posthorn")
        self.machine.run("posthorn status && test -S /run/posthorn/lmtp")

        # The cause of the failed starts clears, after more attempts than systemd allows by default.
        self.machine.run(f"systemctl stop posthorn && printf '[Service]\\nRestartSec=50ms\\n' >{UNIT}/fast.conf")
        self.machine.run("systemctl daemon-reload && mv /home/mail /home/away && mkdir /home/mail")
        self.machine.run("systemctl start posthorn", check=False)
        until("it was tried ten times", lambda: int(self.machine.shown("NRestarts")) >= 10)
        self.machine.run("rmdir /home/mail && mv /home/away /home/mail")
        until("it serves", lambda: self.machine.run("posthorn status", check=False).returncode == 0)
