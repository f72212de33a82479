"""Deleted mail is discarded early only if that helps, and only if no other server can take the mail."""

import contextlib
import json
import os
import random
import shutil
import smtplib
import subprocess

from case import ADA, message
from nodes import Cluster, Member, until
from support.clock_offset import Later
from test_disk import MountedDisk
from test_room import lines

LARGE = 3_000_000  # bytes


def deleted(node):
    return {entry["subject"] for entry in json.loads(node.cli("deleted", ADA, "--json").stdout)}


def expunge(node, subject):
    uid = str(node.uid_of(subject))
    node.do("STORE", uid, "+FLAGS", "(\\Deleted)")
    node.do("EXPUNGE", uid)


def large(subject, size=LARGE):
    return message(subject, lines(random.Random(subject), size))


class ShortDisk(MountedDisk):
    @classmethod
    def setUpClass(cls):
        cls.make_mount_point()
        cls.mounted("-t", "tmpfs", "-o", "size=1m,mode=0755", "posthorn")
        cls.addClassCleanup(subprocess.run, ["umount", cls.mount], check=True)

    def setUp(self):
        self.later = self.enterContext(Later(waits=True))

    def member(self, name):
        """Returns a node with a small disk of its own."""
        disk = self.mount / name
        disk.mkdir(exist_ok=True)
        subprocess.run(["mount", "-t", "tmpfs", "-o", "size=200m,mode=0755", "posthorn", disk], check=True)
        self.addCleanup(subprocess.run, ["umount", disk], check=True)
        node = Member(name, serve_env=self.later.env)
        node.data = disk / "data"
        return node

    def take_space(self, node):
        def is_taken():
            with contextlib.suppress(OSError), open(node.data.parent / "filler", "wb") as filler:
                os.posix_fallocate(filler.fileno(), 0, shutil.disk_usage(node.data).free - (1 << 20))
                return True
            return False  # the node has taken some of it meanwhile

        until("another program has filled the disk", is_taken)

    def let_pass(self, node, rounds, seconds):
        for _ in range(rounds):
            self.later.go_on(seconds)
            node.cli("status", check=False)
            node.cli("cluster", "status", check=False)

    def await_loss(self, node):
        until("the deleted mail is discarded", lambda: self.later.go_on(20) or not deleted(node), 120)

    def test_it_stays_while_another_server_has_space(self):
        cluster = self.enterContext(Cluster("north", "south", make=self.member))
        north, south = cluster.members
        north.deliver(large("before"), message("during"))
        expunge(north, "before")
        cluster.settle()
        self.take_space(south)
        expunge(south, "during")
        self.let_pass(south, 100, 10)
        until("both deletions can be undone", lambda: deleted(north) == {"before", "during"})
        self.assertNotIn("deleted-mail-forgotten", south.log())

        self.take_space(north)
        with self.assertRaises((smtplib.SMTPDataError, smtplib.SMTPRecipientsRefused)):
            for i in range(200):
                north.deliver(large(f"filling {i}", 500_000))
        self.await_loss(south)

    def test_a_single_server_waits_for_other_files_to_go(self):
        node = self.enterContext(self.member("north"))
        node.deliver(large("before"), message("during"))
        expunge(node, "before")
        self.take_space(node)
        expunge(node, "during")
        self.let_pass(node, 40, 10)
        self.assertEqual(deleted(node), {"before", "during"})
        self.await_loss(node)

    def test_a_little_deleted_mail_is_not_given_up(self):
        node = self.enterContext(self.member("north"))
        node.deliver(message("contract"))
        expunge(node, "contract")
        self.take_space(node)
        self.let_pass(node, 40, 60)
        self.assertEqual(deleted(node), {"contract"})
