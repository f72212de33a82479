"""Debian's Cyrus and Courier as import sources, each with its own directories, users and loopback port.

    with Cyrus({"altnamespace": "no"}) as old:
        imap = imaplib.IMAP4("127.0.0.1", old.port)    # everybody's password is old.password

Their programs use many fixed paths, so they run in a private mount namespace with the packages' files overlaid on /usr and /etc
(.ci/unpack).  Needs root.
"""

import contextlib
import os
import pathlib
import pwd
import shutil
import subprocess
import tempfile
import unittest

from node import free_ports, release, wait_for_greeting

REPOSITORY = pathlib.Path(__file__).resolve().parents[2]
UNPACKED = REPOSITORY / "build-old-servers"
# All processes in the namespace end with the first, a shell.  The shell ends with unshare because it stays root; a server that
# switches user would not.
APART = "unshare", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc"
MOUNTS = """
mount -t overlay overlay -o lowerdir={unpacked}/usr:/usr /usr
mount -t overlay overlay -o lowerdir={folder}/etc:{unpacked}/etc:/etc /etc
mount -t tmpfs tmpfs /run
"""


class Server:
    """A server that runs until the end of the block."""

    password = "secret"
    users = ("ada", "bob")
    start = ""  # shell script; its last command is the server

    def __enter__(self):
        if os.geteuid() != 0:
            raise unittest.SkipTest("needs root")
        if not UNPACKED.is_dir():
            raise unittest.SkipTest("they are not here; to get them: .ci/unpack build-old-servers")
        with contextlib.ExitStack() as stack:
            self.folder = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="posthorn-old.")))
            self.folder.chmod(0o755)
            self.port, = free_ports(1)
            stack.callback(release, [self.port])
            self.set_up()
            places = {"folder": self.folder, "unpacked": UNPACKED, "port": self.port, "tests": REPOSITORY / "tests"}
            script = f"set -e\n{MOUNTS}{self.start.rstrip()} &\nwait\n".format(**places)
            log = stack.enter_context((self.folder / "log").open("w"))
            self.process = subprocess.Popen([*APART, "sh", "-c", script], stdin=subprocess.DEVNULL, stdout=log, stderr=log)
            stack.callback(self.process.wait)
            stack.callback(self.process.kill)
            try:
                wait_for_greeting(self.port, self.process)
            except BaseException:
                print((self.folder / "log").read_text())
                raise
            self.stack = stack.pop_all()
        return self

    def __exit__(self, *of):
        self.stack.close()

    def write(self, path, text):
        """Writes one of the server's files."""
        path = self.folder / path
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)

    def own(self, *names):
        """Creates directories that the server's users can write to."""
        for name in names:
            (self.folder / name).mkdir()
            shutil.chown(self.folder / name, "nobody", "nogroup")


class Cyrus(Server):
    """Accepts any password.  `settings` are those of imapd.conf(5)."""

    settings = {
        "admins": "cyrus",
        "allowplaintext": "yes",
        "autocreate_inbox_folders": "Sent",
        "autocreate_quota": "0",
        "defaultpartition": "default",
        "sasl_mech_list": "PLAIN",
        "sasl_pwcheck_method": "alwaystrue",
        "xlist-sent": "Sent",
    }
    start = "CYRUS_USER=nobody CYRUS_GROUP=nogroup CYRUS_VERBOSE=1 /usr/lib/cyrus/bin/master -D -p {folder}/state/pid"

    def __init__(self, settings=()):
        self.settings = {**self.settings, **dict(settings)}

    def set_up(self):
        self.own("state", "state/db", "state/socket", "mail")
        places = {"configdirectory": f"{self.folder}/state", "partition-default": f"{self.folder}/mail"}
        self.write("etc/imapd.conf", "".join(f"{key}: {value}\n" for key, value in {**places, **self.settings}.items()))
        self.write("etc/cyrus.conf",
                   f'START {{\nrecover cmd="ctl_cyrusdb -r"\n}}\nSERVICES {{\n{self.services()}}}\nEVENTS {{\n}}\n')

    def services(self):
        return f'imap cmd="imapd" listen="127.0.0.1:{self.port}" prefork=0\n'


class Courier(Server):
    """Runs without locking, which needs another daemon: use one client at a time."""

    start = """
mkdir -p /run/courier/authdaemon
makeuserdb -f {folder}/etc/courier/userdb
authdaemond start
{tests}/wait-for /run/courier/authdaemon/socket
set -a
. /etc/courier/imapd
IMAP_USELOCKS=0
/usr/sbin/couriertcpd -address=127.0.0.1 $TCPDOPTS {port} \
    /usr/lib/courier/courier/imaplogin /usr/bin/imapd Maildir
"""

    def set_up(self):
        self.own("mail")
        for name in self.users:
            self.own(f"mail/{name}", *(f"mail/{name}/Maildir{part}" for part in ("", "/cur", "/new", "/tmp")))
        owner = pwd.getpwnam("nobody")
        done = subprocess.run(["openssl", "passwd", "-1", self.password], capture_output=True, text=True, check=True)
        ids = f"uid={owner.pw_uid}|gid={owner.pw_gid}|systempw={done.stdout.strip()}"
        self.write("etc/courier/authdaemonrc",
                   'authmodulelist="authuserdb"\ndaemons=1\nauthdaemonvar=/run/courier/authdaemon\n')
        self.write("etc/courier/userdb", "".join(f"{name}\thome={self.folder}/mail/{name}|{ids}\n" for name in self.users))
        (self.folder / "etc/courier/userdb").chmod(0o600)
