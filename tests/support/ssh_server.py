"""OpenSSH's sshd on loopback, with its own user, for SFTP and for git over ssh."""

import contextlib
import getpass
import os
import pathlib
import re
import shutil
import subprocess
import tempfile
import unittest

from node import free_ports, release, wait_for_greeting

UNPACKED = pathlib.Path(__file__).resolve().parents[2] / "build-old-servers" / "usr"  # .ci/unpack
LIBRARIES = {"LD_LIBRARY_PATH": ":".join(str(path) for path in UNPACKED.glob("lib/*-linux-*"))}
# OpenSSH 9.8 and later consist of several programs.
PARTS = {"SshdSessionPath": UNPACKED / "lib/openssh/sshd-session", "SshdAuthPath": UNPACKED / "lib/openssh/sshd-auth"}
PASSWORD = "cold storage"
CONFIGURATION = """
ListenAddress 127.0.0.1
Port {port}
HostKey {folder}/host
AuthorizedKeysFile {folder}/client.pub
StrictModes no
PidFile none
PermitRootLogin yes
PasswordAuthentication yes
Subsystem sftp internal-sftp
"""
# Run as root, sshd needs a user `sshd`, an empty directory and an account with PASSWORD.  Only this server sees them.
AS_ROOT = """
mount --bind "$1/passwd" /etc/passwd
mount -t tmpfs tmpfs /run
mkdir /run/sshd
mount -t tmpfs -o size=1m tmpfs "$1/small"
shift
exec "$@"
"""


def make_key(path, kind="ed25519"):
    subprocess.run(["ssh-keygen", "-q", "-t", kind, "-N", "", "-f", path], check=True)


def known_leaks(folder):
    """Returns an environment that suppresses LeakSanitizer reports for libgit2 1.5's leak on each ssh connection."""
    (folder / "known").write_text("leak:libgit2.so\nleak:libssh2.so\n")
    (folder / "known").chmod(0o644)
    return {"LSAN_OPTIONS": f"suppressions={folder}/known:print_suppressions=0"}


def known_sftp_leaks(folder):
    """The same if libcurl is 8.14, which does not free the ssh session of a connection on which a transfer has failed."""
    return known_leaks(folder) if " 8.14." in subprocess.check_output(["curl-config", "--version"], text=True) else {}


def patience(sshd):
    """Returns options that disable PerSourcePenalties (OpenSSH 9.8+), which blocks addresses that often fail to log in."""
    said = subprocess.run([sshd, "-V"], capture_output=True, text=True, check=False, env=LIBRARIES).stderr
    version = re.search(r"OpenSSH_(\d+)\.(\d+)", said)
    return ["-o", "PerSourcePenalties=no"] if version and tuple(map(int, version.groups())) >= (9, 8) else []


class SshServer:
    """`user` can log in with the key at `key`.  As root, PASSWORD works too, and `small` is a 1 MiB disk."""

    def __enter__(self):
        program = shutil.which("sshd", path=f"{UNPACKED}/sbin:{os.environ['PATH']}:/usr/sbin")
        if not program or not shutil.which("ssh-keygen"):
            raise unittest.SkipTest("needs OpenSSH's sshd")
        with contextlib.ExitStack() as stack:
            self.folder = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="posthorn-ssh.")))
            self.port, = free_ports(1)
            stack.callback(release, [self.port])
            self.key = self.folder / "client"
            self.small = self.folder / "small"
            self.small.mkdir()
            make_key(self.key)
            make_key(self.folder / "host")
            (self.folder / "sshd_config").write_text(CONFIGURATION.format(folder=self.folder, port=self.port))
            self.words = [program, "-D", "-e", "-f", self.folder / "sshd_config", *patience(program),
                          *(f"-o{option}={path}" for option, path in PARTS.items() if path.exists())]
            self.user = getpass.getuser()
            if os.geteuid() == 0:
                self.add_users()
            self.log = stack.enter_context((self.folder / "log").open("w"))
            stack.callback(lambda: self.stop())
            self.start()
            self.stack = stack.pop_all()
        return self

    def __exit__(self, *of):
        self.stack.close()

    def add_users(self):
        self.user = "keeper"
        done = subprocess.run(["openssl", "passwd", "-6", PASSWORD], capture_output=True, text=True, check=True)
        users = pathlib.Path("/etc/passwd").read_text()
        users += f"keeper:{done.stdout.strip()}:0:0::{self.folder}:/bin/sh\n"
        if "\nsshd:" not in users:
            users += "sshd:x:65533:65534::/run/sshd:/usr/sbin/nologin\n"
        (self.folder / "passwd").write_text(users)
        self.words = ["unshare", "--mount", "sh", "-ec", AS_ROOT, "sh", self.folder, *self.words]

    def start(self):
        self.process = subprocess.Popen(self.words, stdin=subprocess.DEVNULL, stdout=self.log, stderr=self.log,
                                        env=os.environ | LIBRARIES)
        try:
            wait_for_greeting(self.port, self.process)
        except RuntimeError as error:
            raise AssertionError((self.folder / "log").read_text()) from error

    def stop(self):
        self.process.terminate()
        self.process.wait()

    def serve_keys(self, *kinds):
        """Restarts with one host key of each kind; returns their fingerprints."""
        self.stop()
        paths = [self.folder / f"host-{kind}" for kind in kinds]
        for kind, path in zip(kinds, paths, strict=True):
            make_key(path, kind)
        text = CONFIGURATION.replace("HostKey {folder}/host\n", "".join(f"HostKey {path}\n" for path in paths))
        (self.folder / "sshd_config").write_text(text.format(folder=self.folder, port=self.port))
        self.start()
        return [subprocess.check_output(["ssh-keygen", "-lf", path], text=True).split()[1] for path in paths]

    def take_new_host_key(self):
        self.stop()
        (self.folder / "host").unlink()
        make_key(self.folder / "host")
        self.start()
