"""Archives of nodes' data directories, and a dump of all that their users see. tests/released has such archives.

    pack(node, folder)                                  # folder/NAME.tar.xz, of a node that is not running
    with ArchivedCluster(folder, users) as cluster:     # a node for each archive; they know each other already
        told(cluster.members[0])

    with OldSite("format-3/two") as site:               # the same for an upgrade in place; no node runs yet
        site.start(*site.members)
"""

import itertools
import json
import pathlib
import shutil
import subprocess
import tarfile
import time

from case import ADA
from nodes import Cluster, Member
from support.clock_offset import Later
from support.corruption import git
from support.dav_cluster import client as dav_client
from support.s3_servers import BUCKET
from support.thin_case import NO_BODIES

RELEASED = pathlib.Path(__file__).resolve().parents[1] / "released"
SUFFIX = ".tar.xz"
BUCKET_PREFIX = "bucket"  # also the directory, beside the archives, with the files of the bucket


def pack(node, folder):
    """Archives the data directory.  Journal segments are long and mostly zeros, which take no space as holes."""
    for segment in (node.data / "journal").iterdir():
        subprocess.run(["fallocate", "--dig-holes", segment], check=True)
    subprocess.run(["tar", "--create", "--file", folder / f"{node.name}{SUFFIX}", "--use-compress-program=xz -9e", "--sparse",
                    "--sort=name", "--owner=nobody", "--group=nogroup", "--exclude=control",
                    "--directory", node.folder, node.data.name], check=True)


class ArchivedMember(Member):
    """As root, tar gives the directory to the user nobody, which the node runs as; otherwise to the current user.
    A node named "laptop" is thin.  `s3`: the server that gets the files of the node's bucket."""

    def __init__(self, archive, s3=None, settings="", **more):
        name = archive.name.removesuffix(SUFFIX)
        super().__init__(name, settings=settings + (NO_BODIES if name == "laptop" else ""), **more)
        self.archive, self.s3 = archive, s3

    def init(self):
        self.write_conf()
        subprocess.run(["tar", "--extract", "--file", self.archive, "--directory", self.folder], check=True)
        if self.s3:
            self.restore_bucket()

    def restore_bucket(self):
        for file in (self.archive.parent / BUCKET_PREFIX).glob("*/*"):
            self.s3.request("PUT", f"{BUCKET}/{file.relative_to(self.archive.parent)}", "--upload-file", file)
        settings = self.data / "bucket"
        settings.write_text(json.dumps(json.loads(settings.read_text()) | {"endpoint": self.s3.endpoint}))

    def add_users(self):
        """The users are already in the archive."""


class ArchivedCluster(Cluster):
    def __init__(self, folder, users, s3=None, **more):
        """`users`: {user: password}, as for any node."""
        archives = sorted(pathlib.Path(folder).glob(f"*{SUFFIX}"))
        super().__init__(*archives, make=lambda archive: ArchivedMember(archive, s3, users=users, **more))

    def found(self):
        """Gives each node its peers' current addresses before any starts, so that none connects to the archived ports."""
        for member in self.members:
            member.init()
        for one, other in itertools.combinations(self.members, 2):
            self.introduce(one, other)
        self.join(self.members[0], None)

    def join(self, newcomer, inviter, running=True, grants=()):
        newcomer.start()
        self.inside.append(newcomer)


class OldMember(ArchivedMember):
    """A node whose data directory is where it has always been.  One named "notebook" holds only Ada's mail."""

    def init(self):
        """Also puts a stopped node back to its archive, as to an image of its whole disk."""
        shutil.rmtree(self.data, ignore_errors=True)
        super().init()
        (self.data / "place").unlink()  # it would tell the node that it is a copy
        if self.name == "notebook":
            self.grants = (ADA,)

    def cli(self, *words, **more):
        """Runs the command on the node's clock."""
        return super().cli(*words, env=self.serve_env, **more)


def archived_at(archive):
    with tarfile.open(archive) as files:
        return max(file.mtime for file in files)


class OldSite(Cluster):
    """The nodes of a directory of tests/released, stopped for an upgrade.  Their clock, `later`, goes on from a minute after
    they were archived, so that no result depends on the date.  `expected` is the directory's expected.json."""

    def __init__(self, name, waits=False, **more):
        """`waits`: as for Later."""
        self.folder, self.later = RELEASED / name, Later(waits)
        self.expected = json.loads((self.folder / "expected.json").read_text())
        users = {user: seen["password"] for user, seen in self.expected.get("users", {}).items()}
        super().__init__(*sorted(self.folder.glob(f"*{SUFFIX}")), make=lambda archive: OldMember(archive, users=users, **more))

    def start(self, *nodes):
        """Starts the nodes in this order.  Each dials its peers at their proxies, not at the archived ports."""
        for node in nodes:
            for peer in self.members:
                if peer is not node:
                    node.cli("cluster", "address", peer.name, self.address(node, peer))
            node.start()

    def add(self, name, grants=(), **more):
        """Has the first node invite a new one, and returns that."""
        first = self.members[0]
        node = Member(name, users=first.users, serve_env=self.later.env, **more)
        self.members.append(node)
        self.join(node, first, grants=grants)
        self.wait_for_link(first, node)
        self.wait_for_first_copies()
        return node

    def __enter__(self):
        self.later.__enter__()
        self.later.set_wrong(int(max(archived_at(member.archive) for member in self.members) + 60 - time.time()))
        for member in self.members:
            member.serve_env |= self.later.env
            member.init()
        self.inside = list(self.members)
        return self

    def __exit__(self, *outcome):
        try:
            super().__exit__(*outcome)
        finally:
            self.later.__exit__(*outcome)


def old_sites(scenario):
    """Returns the names for OldSite of all releases that have the scenario."""
    names = [str(folder.relative_to(RELEASED)) for folder in sorted(RELEASED.glob(f"*/{scenario}"))]
    assert names, scenario
    return names


def upgraded(test, name, **more):
    """Returns an OldSite whose nodes run, until the test ends."""
    site = test.enterContext(OldSite(name, **more))
    site.start(*site.members)
    return site


def roots(node, user):
    """Returns the account's commits that have no parents: its first state, and those that were fetched without history."""
    node.cli("checkpoint")
    return git(node, "rev-list", "--max-parents=0", f"refs/mail/{user}").split()


def directory(node):
    """Returns {"domain": …, "user": …, "alias": …}: names, and the targets of aliases."""
    listed = {what: json.loads(node.cli(what, "list", "--json").stdout) for what in ("domain", "user", "alias")}
    return {what: {entry["name"]: entry.get("targets", []) for entry in entries} for what, entries in listed.items()}


def attributes(node, user):
    """Returns the LIST attributes of each mailbox, and of names that are only subscribed."""
    client = node.imap(user)
    try:
        client._simple_command("LIST", "(SUBSCRIBED)", '""', "*")
        subscribed = client.untagged_responses.pop("LIST", [])
        client._simple_command("LIST", '""', "*", "RETURN", "(SUBSCRIBED SPECIAL-USE)")
        return sorted({line.decode() for line in subscribed + client.untagged_responses.pop("LIST", [])})
    finally:
        client.shutdown()


def in_words(message):
    flags, date, modseq, digest, size = message
    return f"({b' '.join(sorted(flags)).decode()}) {date.decode()} modseq {modseq}, {size} octets, sha256 {digest}"


def told(node):
    """Returns all that the users of a node see, in a JSON-serializable form."""
    seen = {}
    for user in node.users:
        mailboxes = {name: {"status": status.decode(), "messages": {str(uid): in_words(one) for uid, one in messages.items()}}
                     for name, (status, messages) in node.mailboxes(user).items()}
        seen[user] = {"password": node.users[user], "list": attributes(node, user), "mailboxes": mailboxes}
    return {"directory": directory(node), "users": seen}


def collections(node):
    """Returns the stored calendars and address books that each user sees, likewise.  The node needs the listener `https`."""
    def describe(dav, path, name):
        state = dav.sync(path)
        return {"name": name, "token": state.token, "etags": state.changed,
                "texts": dav.multiget(path, *state.changed) if state.changed else {}}

    def of_user(dav):
        return {path: describe(dav, path, name) for path, name in dav.collections().items() if not path.endswith("/directory/")}

    return {user: of_user(dav_client(node, user)) for user in node.users}
