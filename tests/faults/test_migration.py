"""The conversion of an old data directory (migrate/) survives a crash after any write, and a full disk."""

import collections
import itertools
import re
import shutil
import signal
import subprocess
import time
import unicodedata
import unittest
import urllib.parse

from case import ADA
from node import free_ports
from nodes import Member, until
from support import preload
from support.backups import Place
from support.jmap_client import Client
from support.snapshots import RELEASED, SUFFIX, ArchivedMember

EVENTS = ("format-changed", "credentials-erased", "mailbox-name-repaired", "not-migrated", "not-erased")


def git(node, *words):
    return subprocess.run(["git", "-c", "safe.directory=*", "-C", node.data, *words], capture_output=True,
                          check=True).stdout


def mailbox_names(node):
    return [mailbox["name"] for mailbox in Client(node).call("Mailbox/get")["list"]]


def is_composed(name):
    return unicodedata.is_normalized("NFC", name)


def outcome(node):
    """Stops the node, and returns what its files hold, without stamps."""
    damage = node.cli("fsck").stdout
    node.cli("checkpoint")
    node.stop()
    accounts = git(node, "for-each-ref", "--format=%(refname)", "refs/mail/*@*").split()
    lines = git(node, "grep", "-E", "^(format|speaks|subscribe) ", "refs/cluster", *accounts, "--", "nodes", ".home")
    objects = git(node, "cat-file", "--batch-all-objects", "--batch")
    return {"damage": damage, "file": (node.data / "posthorn-format").read_text(), "is_done": (node.data / "migrated").exists(),
            "paths": {ref: git(node, "ls-tree", "-r", "--name-only", ref).splitlines() for ref in accounts},
            "subscriptions": re.findall(rb"(\S+):\.home:subscribe (\S+)", lines),
            "formats": re.findall(rb"nodes/(\w+):(\w+ \d+)", lines),
            "passwords": set(re.findall(rb"^password (\S+)", objects, re.MULTILINE))}


class Migration(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.shim = cls.enterClassContext(preload.shared_object("faults/shim.c"))
        cls.unused_port, = free_ports(1)  # where nodes look for their peers

    def archived(self, path, **more):
        """Returns a stopped node for the archive."""
        node = ArchivedMember(RELEASED / f"{path}{SUFFIX}", **more)
        self.addCleanup(node.__exit__, None, None, None)
        self.unpack(node)
        return node

    def unpack(self, node):
        shutil.rmtree(node.data, ignore_errors=True)
        node.log_path.unlink(missing_ok=True)
        node.init()
        for peer in set(node.archive.parent.glob(f"*{SUFFIX}")) - {node.archive}:
            node.cli("cluster", "address", peer.name.removesuffix(SUFFIX), f"127.0.0.1:{self.unused_port}")

    def start_with(self, node, **faults):
        usual, node.serve_env = node.serve_env, node.serve_env | {"LD_PRELOAD": str(self.shim)} | faults
        try:
            node.start()
        finally:
            node.serve_env = usual

    def crash_at_each_sync(self, node):
        """Returns the outcome of an undisturbed conversion, which every interrupted one must reach too."""
        node.start()
        wanted = outcome(node)
        self.assertEqual((wanted["damage"], wanted["file"]), ("no damage found\n", "posthorn store 6\n"))
        self.assertTrue(wanted["is_done"])
        node.log_path.unlink()
        node.start()
        self.assertEqual([event for event in EVENTS if event in node.log()], [], "the second start converts nothing")
        node.stop()
        for sync in itertools.count(1):
            self.unpack(node)
            with self.assertRaisesRegex(RuntimeError, f"ended with {-signal.SIGKILL}"):
                self.start_with(node, SHIM_KILL_AT=str(sync))
            was_last = (node.data / "migrated").exists()
            node.start()
            self.assertEqual(outcome(node), wanted, f"after a crash at sync {sync}")
            if was_last:
                break
        return wanted

    def test_a_server_of_the_first_release_notes_the_format_for_all_servers(self):
        formats = self.crash_at_each_sync(self.archived("format-1/two/south"))["formats"]
        self.assertEqual([line for _, line in formats], [b"format 6", b"speaks 6"] * 2)

    def test_a_laptop_keeps_only_its_own_users_password(self):
        self.assertEqual(len(self.crash_at_each_sync(self.archived("format-3/notebook/notebook"))["passwords"]), 1)

    def test_mailboxes_and_their_subscriptions_get_composed_names(self):
        wanted = self.crash_at_each_sync(self.archived("format-3/decomposed/north"))
        names = [urllib.parse.unquote(name) for _, name in wanted["subscriptions"]]
        self.assertIn("Café (2)/Menu", names)
        self.assertTrue(all(map(is_composed, names)), names)

    def test_a_node_with_a_full_disk_starts_and_converts_at_the_next_start(self):
        node = self.archived("format-3/decomposed/north", listeners=("https",))
        control = node.folder / "faults"
        control.write_text("pwrite ENOSPC")
        self.start_with(node, SHIM_CONTROL=str(control))
        self.assertIn("data-not-migrated", node.log())
        self.assertFalse((node.data / "migrated").exists())
        control.write_text("")
        node.stop()
        node.start()
        self.assertTrue(all(map(is_composed, mailbox_names(node))))

    def unconverted(self):
        """Returns a running node that still has decomposed names."""
        node = self.archived("format-3/decomposed/north", listeners=("https",))
        (node.data / "migrated").write_text("yes\n")
        node.start()
        return node

    def test_a_mailbox_that_is_undeleted_gets_a_composed_name(self):
        node = self.unconverted()
        client = Client(node)
        korean, = (mailbox["id"] for mailbox in client.call("Mailbox/get")["list"]
                   if mailbox["name"] == unicodedata.normalize("NFD", "한글"))
        client.call("Mailbox/set", destroy=[korean], onDestroyRemoveEmails=True)
        self.assertIn("1 message is back", node.cli("undelete", ADA, "--since", "1 hour").stdout)
        self.assertIn("한글", mailbox_names(node))

    def test_a_restore_creates_composed_names(self):
        node = self.unconverted()
        client = Client(node)
        before = mailbox_names(node)
        then = int(time.time()) + 1
        until("that time is past", lambda: time.time() > then + 1)
        client.call("Email/set", destroy=client.call("Email/query")["ids"])
        node.cli("restore", ADA, "--at", time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(then)))
        created = collections.Counter(mailbox_names(node)) - collections.Counter(before)
        self.assertIn("한글", created)
        self.assertTrue(all(map(is_composed, created)), created)

    def test_a_site_from_a_backup_gets_composed_names_though_its_node_has_run_before(self):
        old, place = self.unconverted(), Place(self)
        place.begin(old)
        old.cli("backup", "run")
        node = Member("new", listeners=("https",))
        self.addCleanup(node.__exit__, None, None, None)
        node.init()
        node.start()
        node.stop()
        node.cli("init", "--from", str(place.folder), "--key-stdin", given=place.key)
        node.start()
        self.assertIn("한글", mailbox_names(node))

    def test_a_command_that_only_reads_converts_nothing(self):
        node = self.archived("format-3/one/north")
        node.cli("user", "list")
        self.assertEqual((node.data / "posthorn-format").read_text(), "posthorn store 1\n")
        node.cli("domain", "add", "example.net")
        self.assertEqual((node.data / "posthorn-format").read_text(), "posthorn store 6\n")
        self.assertTrue((node.data / "migrated").exists())

    def test_a_cluster_in_format_6_gets_no_commit(self):
        node = self.archived("format-6/two/north")
        node.start()
        self.assertEqual([event for event in EVENTS if event in node.log()], [])


if __name__ == "__main__":
    unittest.main()
