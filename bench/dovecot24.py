"""Dovecot 2.4 from Debian 13, in a chroot. Needs root."""

import os
import pathlib
import subprocess
import sys

import servers
from build import ROOT

VARIANTS = servers.DOVECOT_VARIANTS | {
    "shared-login": "mail_fsync = never\nservice imap-login {\n  restart_request_count = unlimited\n"
                    f"  process_min_avail = {os.cpu_count()}\n  vsz_limit = 1G\n}}\n",
    "mdbox": "mail_driver = mdbox\nmail_plugins = mail_compress\nmail_compress_write_method = zstd\n",
}

# Arguments: the root, a directory to share with it, the command. The mounts end with the command.
ENTER = """
root=$1 shared=$2
shift 2
mkdir -p "$root$shared"
mount --bind "$shared" "$root$shared"
mount --rbind /dev "$root/dev"
mount -t proc proc "$root/proc"
exec chroot "$root" "$@"
"""


def in_chroot(root: pathlib.Path, shared: pathlib.Path, *words: str) -> list[str]:
    """Returns a command that runs `words` in the root, where the directory `shared` has the same path as outside."""
    return ["unshare", "--mount", "sh", "-euc", ENTER, "sh", str(root), str(shared), *words]


def prepare(root: pathlib.Path) -> None:
    """Creates the root with debootstrap if it is missing or empty, and installs Dovecot in it."""
    root.mkdir(parents=True, exist_ok=True)
    if root.stat().st_uid != 0:  # its programs will run as root
        raise RuntimeError(f"{root} must be owned by root")
    if (root / "usr/lib/dovecot/lmtp").exists():
        return
    if not any(root.iterdir()):
        subprocess.run(["debootstrap", "--variant=minbase", "trixie", root], check=True, stdout=sys.stderr)
    ci = ROOT / ".ci"
    subprocess.run(in_chroot(root, ci, str(ci / "install"), "/dev/stdin"), input=b"dovecot-imapd\ndovecot-lmtpd\n", check=True)


class Dovecot24(servers.Dovecot):
    template = servers.DOVECOT_24_CONF

    def __init__(self, name: str, folder: pathlib.Path, variant: str, root: pathlib.Path) -> None:
        self.root = root
        super().__init__(name, folder, VARIANTS[variant])

    def command(self, *words: str) -> list[str]:
        return in_chroot(self.root, self.folder.parent, servers.DOVECOT, *words)
