"""A reader that pins an old state of an account neither keeps a disk full nor blocks a purge."""

import poplib
import random
import smtplib
import subprocess
import threading
import unittest

from case import ADA, BOB, CLIENT_S, PASSWORDS, message
from nodes import Cluster, Member, until
from program.test_purge import assert_gone, secret, wait_for
from support.clock_offset import Later
from support.jmap_client import Client
from support.s3_servers import BUCKET, FaultyS3
from test_disk import MountedDisk
from test_room import lines, room

LARGE = 1 << 20  # bytes of a message that does not compress
SWEEP_S = 31     # after a deletion, if space is not low
URGENT_S = 61    # for how long a pin may hold up a purge or a full disk


def large(number):
    return message(f"large {number}", lines(random.Random(number), LARGE))


def stored(node):
    now = room(node)
    return now["mail"] + now["history"] + now["deleted"]


def delete_all(node):
    with node.reading() as client:
        client.store("1:*", "+FLAGS.SILENT", "(\\Deleted)")
        client.expunge()


class PinCase(unittest.TestCase):
    """Nodes whose timeouts a test can shorten."""

    def begin(self, *names, data=None):
        self.later = self.enterContext(Later(waits=True))

        def make(name):
            node = Member(name, serve_env=self.later.env, listeners=("https", "pop3"), settings="keep_deleted = 0\n")
            if data and name == names[0]:
                node.data = data
            return node

        self.cluster = self.enterContext(Cluster(*names, make=make))
        self.node = self.cluster.members[0]

    def until_freed(self, node):
        until(lambda: f"{node.name} has freed the space: {room(node)}", lambda: stored(node) < LARGE)


class Purge(PinCase):
    def setUp(self):
        self.begin("north")

    def purge_despite(self, owner, *words):
        self.node.cli(*words or ("purge", ADA, "--message-id", "1@example.net"))
        wait_for(self.node, f"the mail is still in use: {owner}")
        self.later.go_on(URGENT_S)
        wait_for(self.node, "purged-everywhere")
        assert_gone(self, self.node)

    def test_after_a_jmap_query(self):
        self.node.deliver(secret(), message("kept"))
        client = Client(self.node)
        self.assertEqual(len(client.call("Email/query")["ids"]), 2)
        self.node.cli("purge", ADA, "INBOX", "1")
        wait_for(self.node, "purged-everywhere")
        assert_gone(self, self.node)
        mails = client.call("Email/get", ids=client.call("Email/query")["ids"], properties=["subject"])["list"]
        self.assertEqual([mail["subject"] for mail in mails], ["kept"])

    def test_beside_a_silent_imap_session(self):
        self.node.deliver(secret(), message("kept"))
        with self.node.reading() as client:
            self.purge_despite("IMAP session")
            self.assertIn(b"EXPUNGEISSUED", client.fetch("1", "BODY.PEEK[]")[1][0])
            client.noop()
            self.assertEqual(client.response("EXPUNGE")[1], [b"1"])
            self.assertIn(b"Subject: kept", client.fetch("1", "BODY.PEEK[]")[1][0][1])

    def test_beside_a_silent_pop_session(self):
        self.node.deliver(secret(), message("kept"))
        client = poplib.POP3("127.0.0.1", self.node.port["pop3"], timeout=CLIENT_S)
        self.addCleanup(client.close)
        client.user(ADA)
        client.pass_(PASSWORDS[ADA])
        self.node.cli("purge", ADA, "INBOX", "1")
        wait_for(self.node, "purged-everywhere")
        self.assertRaises(poplib.error_proto, client.retr, 1)
        self.assertIn(b"Subject: kept", client.retr(2)[1])

    def test_of_a_user_whose_mailbox_another_has_open(self):
        self.node.deliver(secret())
        self.node.deliver(message("kept"), user=BOB)
        self.node.cli("share", "add", ADA, "INBOX", BOB)
        with self.node.reading(BOB) as client:
            shared = next(line for line in client.list()[1] if ADA.encode() + b"/INBOX" in line).split(b' "/" ')[1]
            self.assertEqual(client.select(shared.decode(), readonly=True), ("OK", [b"1"]))
            self.purge_despite("IMAP session", "user", "remove", "--with-mail", ADA)
            with self.assertRaises(client.abort):
                client.fetch("1", "BODY.PEEK[]")
        self.assertEqual(self.node.names(BOB), {1: "kept"})

    def test_beside_a_stalled_backup(self):
        armed, stalled, go_on = threading.Event(), threading.Event(), threading.Event()

        def stall(*_):
            if armed.is_set():
                stalled.set()
                go_on.wait(CLIENT_S)

        bucket = self.enterContext(FaultyS3(stall))
        self.addCleanup(go_on.set)
        self.node.deliver(secret(), message("kept"))
        self.node.cli("backup", "init", "--password-stdin", "--endpoint", bucket.endpoint, f"s3://{BUCKET}/mail",
                      given="KEY:secret")
        armed.set()
        backup = threading.Thread(target=self.node.cli, args=("backup", "run"), kwargs={"check": False})
        backup.start()
        self.assertTrue(stalled.wait(CLIENT_S))
        self.purge_despite("backup")
        go_on.set()
        backup.join()
        self.node.cli("backup", "run")


class Health(PinCase):
    def test_a_collector_that_keeps_failing_is_listed(self):
        self.begin("north")
        self.node.deliver(secret(), message("kept"))
        obstacle = self.node.data / "packed-refs.tmp"
        obstacle.mkdir()
        self.node.cli("purge", ADA, "INBOX", "1")

        def listed():
            self.later.go_on(URGENT_S)
            return {name for name in ("collection-failing", "purge-failing")
                    if f"warning [{name}]" in self.node.cli("status", check=False).stdout}

        until("both are listed", lambda: len(listed()) == 2)
        obstacle.rmdir()
        until("the node has tried again", lambda: not listed())
        assert_gone(self, self.node)

    def test_a_purge_that_keeps_failing_outside_the_store_is_listed(self):
        self.begin("north")
        self.node.deliver(secret())
        self.node.stop()
        obstacle = self.node.data / "trace"
        mode = obstacle.stat().st_mode
        obstacle.chmod(0o500)
        self.node.start()
        self.node.cli("purge", ADA, "INBOX", "1")

        def listed():
            self.later.go_on(URGENT_S)
            return self.node.health().get("purge-failing")

        self.assertIn(f"a purge is not finished: {ADA}", until("it is listed", listed)["problem"])
        obstacle.chmod(mode)
        until("the node has tried again", lambda: not listed())
        assert_gone(self, self.node)


class Peers(PinCase):
    """With plenty of space."""

    def setUp(self):
        self.begin("north", "south")
        self.north, self.south = self.cluster.members
        self.north.deliver(*map(large, range(3)))
        self.cluster.settle(messages=3)
        for node in self.cluster.members:
            node.cli("checkpoint")

    def test_a_connected_peer_keeps_nothing(self):
        with self.north.reading(mailbox="Archive"), self.south.reading(mailbox="Archive"):  # the account stays in memory
            delete_all(self.north)
            self.cluster.settle(messages=0)
            self.later.go_on(SWEEP_S)
            for node in self.cluster.members:
                self.until_freed(node)

    def test_a_peer_that_is_away_keeps_nothing_and_catches_up(self):
        self.cluster.cut(self.north, self.south)
        delete_all(self.north)
        self.south.do("STORE", "1", "+FLAGS", "(\\Flagged)")
        self.south.deliver(message("meanwhile"))
        self.later.go_on(SWEEP_S)
        self.until_freed(self.north)
        self.cluster.heal_now(self.north, self.south)
        self.cluster.settle(messages=1)
        self.assertEqual(list(self.north.names().values()), ["meanwhile"])
        for node in self.cluster.members:
            node.cli("fsck")


class FullDisk(PinCase, MountedDisk):
    SIZE_MB = 60

    @classmethod
    def setUpClass(cls):
        cls.make_mount_point()
        cls.mounted("-t", "tmpfs", "-o", f"size={cls.SIZE_MB}m,mode=0755", "posthorn")
        cls.addClassCleanup(subprocess.run, ["umount", cls.mount], check=True)

    def begin(self, *names):
        self.addCleanup(subprocess.run, ["rm", "-rf", self.mount / "data"], check=True)
        super().begin(*names, data=self.mount / "data")

    def fill_up(self):
        with self.assertRaises((smtplib.SMTPDataError, smtplib.SMTPRecipientsRefused)):
            self.node.deliver(*map(large, range(self.SIZE_MB)))

    def takes_mail_again(self):
        self.until_freed(self.node)
        until("mail is accepted", lambda: self.try_delivery(large(0))[0] == 250)

    def test_after_a_jmap_query(self):
        self.begin("north")
        self.fill_up()
        client = Client(self.node)
        self.assertGreater(len(client.call("Email/query")["ids"]), 10)
        delete_all(self.node)
        self.takes_mail_again()
        self.assertEqual(len(client.call("Email/query")["ids"]), 1)

    def test_while_a_peer_is_away(self):
        self.begin("north", "south")
        north, south = self.cluster.members
        self.fill_up()
        self.cluster.settle()
        self.cluster.cut(north, south)
        delete_all(north)
        self.takes_mail_again()
        self.cluster.heal_now(north, south)
        self.cluster.settle(messages=1)
