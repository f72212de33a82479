"""Clients move between two servers, and the disk of north is full."""

import contextlib
import os
import re
import shutil
import smtplib
import subprocess

from case import ADA, message
from nodes import Cluster, Member, until
from support.attachments import attachment, with_attachment
from support.imap_lines import Lines, number
from support.jmap_client import Client
from support.sealing import seal
from test_disk import MountedDisk
from test_pins import large
from test_room import room


def status(node):
    with Lines(node, ADA) as client:
        return client.ok("STATUS INBOX (MESSAGES UIDNEXT UNSEEN)")


def count(node):
    return number("MESSAGES", status(node))


def listing(node):
    client = Client(node)
    ids = client.call("Email/query", sort=[{"property": "receivedAt", "isAscending": False}], limit=4)["ids"]
    return client.call("Email/get", ids=ids, properties=["threadId", "subject", "preview", "bodyStructure"])["list"]


def threads(client):
    return client.call("Email/query", collapseThreads=True, calculateTotal=True)["total"]


def newest(node):
    with Lines(node, ADA, "EXAMINE INBOX") as client:
        return client.ok('SEARCH SUBJECT "large 2"') + client.ok("FETCH * (ENVELOPE BODYSTRUCTURE BODY[])")


class FullServer(MountedDisk):
    SIZE_MB = 100

    @classmethod
    def setUpClass(cls):
        cls.make_mount_point()
        cls.mounted("-t", "tmpfs", "-o", f"size={cls.SIZE_MB}m,mode=0755", "posthorn")
        cls.addClassCleanup(subprocess.run, ["umount", cls.mount], check=True)

    def make_member(self, name):
        settings = "keep_deleted = 0\nwriter_patience = 10\n"
        node = Member(name, listeners=("https",), settings=settings)
        if name == "north":
            node.data = self.mount / "data"
        return node

    def setUp(self):
        self.filler = self.mount / "filler"
        self.addCleanup(subprocess.run, ["rm", "-rf", self.mount / "data", self.filler], check=True)
        self.cluster = self.enterContext(Cluster("north", "south", make=self.make_member))
        self.north, self.south = self.cluster.members

    def take_free_space(self):
        """False: north has taken some of it meanwhile, for its journal."""
        with contextlib.suppress(OSError), open(self.filler, "wb") as filler:
            os.posix_fallocate(filler.fileno(), 0, shutil.disk_usage(self.mount).free - (1 << 20))
            return True
        return False

    def fill(self):
        """Returns the number of messages that both nodes have."""
        self.south.deliver(*map(large, range(24)))
        until("north has them", lambda: count(self.north) == 24 and self.lacking() == 0)
        self.north.cli("checkpoint")
        until("the disk is full", self.take_free_space)
        total = 24
        with self.assertRaises((smtplib.SMTPDataError, smtplib.SMTPRecipientsRefused)):
            for i in range(self.SIZE_MB):
                self.north.deliver(large(100 + i))
                total += 1
        until("all have their UIDs", lambda: count(self.south) == total)
        return total

    def lacking(self):
        found = re.search(r"not yet replicated from other nodes: (\d+)", self.north.cli("fsck").stdout)
        return int(found[1]) if found else 0

    def get_ahead(self):
        """Delivers to south until north has no space even after a collection.  Returns the number of messages."""
        total = self.fill()
        while self.lacking() < 2:
            self.south.deliver(large(200 + total))
            total += 1
            until("the message has its UID", lambda total=total: count(self.south) == total)
            self.assertEqual(status(self.north), status(self.south))
        self.assertIn("copy-late", self.south.log())
        self.assertTrue({"disk-full", "disk-low"} & self.north.health().keys())
        self.assertEqual(listing(self.north), listing(self.south))
        self.assertTrue(newest(self.north) == newest(self.south))
        self.assertNotIn("object-lacking", self.north.log())
        return total

    def check_complete(self, total):
        until(lambda: f"north has all messages: {room(self.north)}", lambda: self.lacking() == 0)
        self.south.kill()
        self.assertEqual(len(self.north.messages(ADA, "INBOX")), total)

    def check_deletion_at(self, node):
        older = self.get_ahead() - 1
        self.enterContext(Lines(node, ADA, "SELECT INBOX", f"STORE 1:{older} +FLAGS.SILENT (\\Deleted)", "CLOSE"))
        self.assertEqual((count(self.north), count(self.south)), (1, 1))
        self.check_complete(1)

    def test_a_deletion_on_the_other_server_frees_space(self):
        self.check_deletion_at(self.south)

    def test_a_sealed_user_can_delete_on_the_full_server(self):
        self.north.cli("config", "set", "client_host", "mail.example.org")
        seal(self.north)
        self.check_deletion_at(self.north)

    def test_the_messages_follow_when_another_program_frees_space_also_after_a_crash(self):
        total = self.get_ahead()
        self.north.kill()
        self.north.start()
        self.cluster.wait_for_link(self.north, self.south)
        self.assertEqual(status(self.north), status(self.south))
        self.filler.unlink()
        self.check_complete(total)

    def test_a_conversation_is_whole_once_its_messages_have_arrived(self):
        total = self.get_ahead() + 2
        self.south.deliver(*(b"References: <talk@example.org>\r\n" + message("talk", f"{i}\r\n") for i in range(2)))
        until("north lists them", lambda: count(self.north) == total)
        client = Client(self.north)
        self.assertEqual(threads(client), total)
        self.filler.unlink()
        until("they are one thread", lambda: threads(client) == total - 1)

    def test_a_message_of_30_mb_can_be_read_until_it_is_purged(self):
        total = self.get_ahead() + 1
        self.south.deliver(with_attachment("huge", attachment(1, 22 << 20)))
        until("north lists it", lambda: count(self.north) == total)
        self.assertTrue(newest(self.north) == newest(self.south))
        client = Client(self.north)
        blob, = (email["id"] for email in listing(self.north) if email["subject"] == "huge")
        self.assertIn(blob, client.call("Email/parse", blobIds=[blob], properties=["subject"])["parsed"])
        self.south.cli("purge", ADA, "INBOX", str(self.south.uid_of("huge")))
        self.assertEqual(count(self.north), total - 1)
        self.assertEqual(client.call("Email/parse", blobIds=[blob], properties=["subject"])["notFound"], [blob])
