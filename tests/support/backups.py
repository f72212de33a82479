"""Backup helpers: a target directory, a restore with plain git, and a new site created from a backup."""

import os
import pathlib
import pwd
import re
import shutil
import subprocess
import tempfile

from case import run_client
from node import release
from nodes import Member

DOCS = pathlib.Path(__file__).resolve().parents[2] / "docs" / "reference" / "backup.md"


class Place:
    """An empty directory that the node can write to, and the key of the backups in it."""

    def __init__(self, test):
        self.path = pathlib.Path(tempfile.mkdtemp(prefix="posthorn-backup."))
        test.addCleanup(shutil.rmtree, self.path, ignore_errors=True)
        self.folder = self.path / "there"
        self.folder.mkdir()
        if os.geteuid() == 0:
            self.path.chmod(0o755)
            os.chown(self.folder, pwd.getpwnam("nobody").pw_uid, -1)

    def begin(self, node):
        done = node.cli("backup", "init", str(self.folder))
        self.key = done.stdout
        (self.path / "key.txt").write_text(self.key)
        return done

    def files(self, end=""):
        return sorted(path for path in self.folder.iterdir() if path.name.endswith(end) and path.suffix != ".txt")

    def restore(self, run):
        """Restores with standard tools, by the exact steps of docs/reference/backup.md; returns the repository."""
        there = self.path / f"restored-{run.stem}"
        generation, name = run.name.split(".")[:2]
        there.mkdir()
        names = {"/srv/backup": self.folder, "~": self.path, "GENERATION": generation, "RUN": name}
        follow(without_posthorn()[0], there, names)
        return there / "mail.git"


def without_posthorn():
    """Returns the commands in docs/reference/backup.md for a restore without Posthorn: those that create a repository, those
    that read mail in it, and those that copy the files out of a git remote."""
    section = DOCS.read_text().partition("\n### Without Posthorn\n")[2].partition("\n###")[0]
    return [paragraph.replace("\n    ", "\n").strip() for paragraph in section.split("\n\n") if paragraph.startswith("    ")]


def follow(steps, folder, names):
    """Runs the steps in the directory, substituting the example names of the docs."""
    for text, ours in names.items():
        if text not in steps:
            raise AssertionError(f"the steps have no {text}: {steps}")
        steps = steps.replace(text, str(ours))
    run_client("bash", "-ec", f"cd {folder}\n{steps}")


def time_of(run):
    return run.name.split(".")[1]


def git(there, *words):
    return subprocess.run(["git", "-C", there, *words], capture_output=True, check=True).stdout


def subjects(there, user, mailbox="INBOX"):
    """Returns the subjects of the messages that git finds in a mailbox."""
    names = git(there, "ls-tree", "-r", "--name-only", "-z", f"refs/mail/{user}:{mailbox}").decode().split("\0")
    texts = [git(there, "show", f"refs/mail/{user}:{mailbox}/{name}") for name in names if ",S=" in name]
    return sorted(line[9:].decode() for text in texts for line in text.splitlines() if line.startswith(b"Subject: "))


def known(node, user):
    """Returns a user's mailboxes as mail clients see them, without UIDNEXT and HIGHESTMODSEQ."""
    return {name: (re.sub(rb"(UIDNEXT|HIGHESTMODSEQ) \d+", b"", status), messages)
            for name, (status, messages) in node.mailboxes(user).items()}


def begin_from(test, address, key, *words, name="new", env=None, **more):
    """Creates a site from the newest backup at `address`, outside the cluster; returns its node and the command's output."""
    new = Member(name, serve_env=env, **more)
    new.write_conf()
    test.addCleanup(release, [*new.port.values(), new.peers_port])
    test.addCleanup(shutil.rmtree, new.folder, ignore_errors=True)
    said = new.cli("init", "--from", address, "--key-stdin", *words, given=key, env=env).stdout
    new.start()
    test.addCleanup(new.stop)
    return new, said
