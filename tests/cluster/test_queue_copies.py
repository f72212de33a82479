"""A retried message in the queue: it waits for its second copy, and it repairs what the first attempt has stored."""

import functools
import json
import unittest

from case import ADA, BOB
from nodes import Cluster, until
from support.attachments import bodies
from support.clock_offset import Later
from support.corruption import damage_objects, git
from support.placement import logged
from support.relay import Relay
from support.retries import LARGE, Late, bring, relayed, repeated_if_late
from support.sending_node import EVE, Sender

ALIAS = "team@example.org"


def text_of(octets):
    return octets.partition(b"\r\n\r\n")[2]


def rot(node, where):
    """Flips a bit of the largest body whose path contains `where`, and leaves the node stopped."""
    assert node.stop() == 0
    node.cli("checkpoint")
    refs = git(node, "for-each-ref", "--format=%(refname)", "refs/mail/").split()
    rows = [line.split(None, 4) for ref in refs for line in git(node, "ls-tree", "-rl", ref).splitlines()]
    damage_objects(node, max((row for row in rows if where in row[4]), key=lambda row: int(row[3]))[2])


def shows_outbox(node):
    return any(b"Outbox" in status and b"MESSAGES 1" in status for status in node.statuses())


class QueueCase(unittest.TestCase):
    def enter(self, *names, **options):
        """All mail to other servers is deferred, until `assert_relayed`."""
        self.relay = self.enterContext(Relay())
        self.relay.refusals[EVE] = "451 4.3.0 later"
        make = functools.partial(Sender, settings='takeover = "1s"\n', **options)
        self.cluster = self.enterContext(Cluster(*names, make=make))
        first = self.cluster.members[0]
        first.add_route("out", self.relay.port)
        first.cli("route", "use", "--via", "out")
        first.cli("alias", "add", ALIAS, EVE)
        self.cluster.check_refs()
        return self.cluster.members

    def assert_relayed(self, node, octets):
        self.relay.refusals.clear()

        def is_sent():
            for entry in json.loads(node.cli("queue", "list", "--json", check=False).stdout):
                if entry["to"][-1]["text"].startswith("deferred"):  # a retry during an attempt would cancel it
                    node.cli("queue", "retry", entry["id"], check=False)
            return any(mail.endswith(text_of(octets)) for _, _, mail in self.relay.mails)

        until(f"{node.name} has sent the mail", is_sent)


class Partitions(QueueCase):
    def retry_across_a_partition(self, send, octets):
        """South's entry has the newer stamps, and south is lost before it has sent the message."""
        north, south = self.enter("north", "south")
        self.cluster.cut(north, south)
        send(north, octets)
        north.deferred(EVE)
        for n in range(10):
            send(south, relayed(f"other {n}", 10))
        send(south, octets)
        until("south has tried all", lambda: [to["tries"] for to in south.queued()] == [1] * 11)
        rot(south, ".queue-")
        south.start()
        self.cluster.heal_now(north, south)
        until("north has merged", lambda: len(north.queued()) >= 11)
        south.kill()
        self.assert_relayed(north, octets)
        return north

    def test_a_forward_is_sent_although_the_entry_that_wins_the_merge_is_unreadable(self):
        self.retry_across_a_partition(lambda node, octets: bring(node, octets, ALIAS), relayed("forwarded"))

    def test_a_submission_is_sent_although_the_other_node_cannot_read_it(self):
        self.retry_across_a_partition(Sender.send, relayed("submitted"))


class Duplicates(QueueCase):
    def retry_waits(self, send, is_settled=bool):
        """The first attempt is acknowledged alone.  The retry comes while a slow link is carrying the message."""
        north, south = self.enter("north", "south")
        self.cluster.cut(north, south)
        octets = relayed("retried", 3 << 20)
        send(south, octets)
        south.deferred(EVE)
        until("south has made all its changes", lambda: is_settled(south))  # these would find north late
        proxies = self.cluster.between(north, south)
        for proxy in proxies:
            proxy.rate = 1 << 20
        self.cluster.heal_now(north, south)
        until("north fetches the message", lambda: sum(sum(proxy.octets) for proxy in proxies) > 300 << 10)
        start = len(south.log())
        send(south, octets)
        self.cluster.sever(north, south)
        log = south.log()[start:]
        south.kill()
        if " warn copy-late " in log:
            raise Late(log)
        self.assert_relayed(north, octets)

    @repeated_if_late
    def test_a_repeated_submission_waits_for_the_second_copy(self):
        self.retry_waits(Sender.send, shows_outbox)

    @repeated_if_late
    def test_a_repeated_forward_waits_for_the_second_copy(self):
        self.retry_waits(lambda node, octets: bring(node, octets, ALIAS))

    def test_a_repeated_submission_without_a_second_copy_is_logged(self):
        north, south = self.enter("north", "south")
        octets = relayed("unconfirmed")
        south.send(octets)
        until("the copy in Outbox, which is mail too, is at north", lambda: shows_outbox(north))
        self.cluster.check_refs()
        self.cluster.cut(north, south)
        south.send(octets)
        self.assertEqual((logged(south, "mail-repeated", ADA), logged(south, "alone", ADA)), (1, 1))


class SentCopies(QueueCase):
    def setUp(self):
        self.later = self.enterContext(Later())
        self.north, = self.enter("north", serve_env=self.later.env)
        self.relay.refusals.clear()

    def send(self, octets):
        self.north.send(octets)
        self.relay.wait(1)
        until("the outcome is recorded", lambda: not self.north.queued())

    def await_copy(self):
        self.later.go_on(31)
        self.north.cli("sendmail", BOB, given="Subject: wakes the queue\n")
        until("the copy is filed", lambda: self.north.names(mailbox="Sent"))

    def assert_one_copy(self, octets):
        self.assertEqual([body.endswith(text_of(octets)) for body in bodies(self.north, mailbox="Sent")], [True])
        self.assertEqual(len(self.relay.mails), 1)

    def test_a_resubmission_repairs_the_sent_copy(self):
        octets = relayed("repaired", LARGE)
        self.send(octets)
        self.await_copy()
        before = self.north.names(mailbox="Sent")
        rot(self.north, "Sent/")
        self.north.start()
        self.north.send(octets)
        self.assert_one_copy(octets)
        self.assertEqual(self.north.names(mailbox="Sent"), before)

    def test_resubmissions_replace_a_sent_copy_that_is_lost(self):
        octets = relayed("replaced")
        self.send(octets)
        self.await_copy()
        for _ in range(2):
            rot(self.north, "Sent/")
            self.north.start()
            self.north.send(octets)
            self.north.send(octets)
            self.assert_one_copy(octets)

    def test_a_resubmission_repairs_the_entry_from_which_the_copy_is_filed(self):
        octets = relayed("unfiled")
        self.send(octets)
        rot(self.north, ".queue-")
        self.north.start()
        self.north.send(octets)
        self.await_copy()
        self.assert_one_copy(octets)

    def test_a_deleted_sent_copy_does_not_come_back(self):
        octets = relayed("deleted")
        self.send(octets)
        self.await_copy()
        self.north.do("MOVE", "1:*", "Trash", mailbox="Sent")
        self.north.send(octets)
        self.assertEqual(self.north.names(mailbox="Sent"), {})
