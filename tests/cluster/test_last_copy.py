"""No copy of a message is given up, and no retry is dropped, before another copy has been read."""

import unittest

from case import ADA, BOB
from nodes import Cluster, until
from support.corruption import damage_objects, git
from support.placement import holder_names, logged
from support.relay import Relay
from support.retries import LARGE, bring, relayed
from support.sending_node import EVE, Sender


def bodies(node):
    """The ids of the messages and pieces in all accounts, largest first."""
    refs = git(node, "for-each-ref", "--format=%(refname)", "refs/mail/").split()
    rows = [line.split(None, 4) for ref in refs for line in git(node, "ls-tree", "-rl", ref).splitlines()]
    return [row[2] for row in sorted(rows, key=lambda row: -int(row[3])) if ",S=" in row[4]]


def rot(node):
    """Flips a bit of the largest body, which the node does not notice."""
    assert node.stop() == 0
    node.cli("checkpoint")  # only now: a running node may store the body again, as for Outbox or Sent
    damage_objects(node, bodies(node)[0])
    node.start()


def readable(node, octets, user=ADA, mailbox="INBOX"):
    """How many messages in the mailbox end with these bytes."""
    with node.reading(user, mailbox) as client:
        answers = [client.uid("FETCH", uid, "(BODY.PEEK[])") for uid in client.uid("SEARCH", "ALL")[1][0].split()]
    # A damaged message may be replaced, and so expunged, after the search.  Its UID then has no data.
    return sum(kind == "OK" and data != [None] and data[0][1].endswith(octets) for kind, data in answers)


class LastCopy(unittest.TestCase):
    def enter(self, *names):
        self.cluster = self.enterContext(Cluster(*names, make=Sender))
        return self.cluster.members

    def two_with_damage_on_north(self, octets):
        north, south = self.enter("north", "south")
        bring(north, octets)
        self.cluster.settle(messages=1)
        rot(north)
        self.cluster.wait_for_link(north, south)
        return north, south


class Releases(LastCopy):
    def test_no_purge_is_advised_while_a_server_is_down(self):
        octets = relayed("kept", LARGE)
        north, south = self.enter("north", "south")
        bring(north, octets)
        self.cluster.settle(messages=1)
        self.assertEqual(south.stop(), 0)
        rot(north)
        advice = north.cli("fsck", "--repair", check=False).stderr
        self.assertIn("south.example.org is not connected, and may have a copy", advice)
        self.assertNotIn(" purge ", advice)
        south.start()
        self.cluster.wait_for_link(north, south)
        north.cli("fsck", "--repair")
        self.assertEqual(readable(north, octets), 1)

    def test_a_drained_node_repairs_the_holder_before_it_erases(self):
        octets = relayed("drained", LARGE)
        north, south = self.two_with_damage_on_north(octets)
        north.cli("cluster", "drain", "south", "--no-wait")
        until("south has erased its copy", lambda: logged(south, "user-released", ADA))
        self.assertEqual(logged(north, "copy-repaired", ADA), 1)
        self.assertEqual(south.stop(), 0)
        self.assertEqual(readable(north, octets), 1)

    def test_a_leaving_node_repairs_its_heir(self):
        octets = relayed("left")
        north, south = self.two_with_damage_on_north(octets)
        south.cli("cluster", "leave")
        self.assertEqual(logged(north, "copy-repaired", ADA), 1)
        self.assertEqual(readable(north, octets), 1)

    def test_a_node_does_not_leave_an_heir_that_cannot_be_repaired(self):
        north, south = self.two_with_damage_on_north(relayed("lost"))
        rot(south)
        self.cluster.wait_for_link(north, south)
        self.assertIn("its store is damaged", south.cli("cluster", "leave", check=False).stderr)


class Retries(LastCopy):
    def test_a_retry_repairs_the_first_copy(self):
        north, = self.enter("north")
        octets = relayed("repaired", LARGE)
        bring(north, octets)
        rot(north)
        bring(north, octets)
        self.assertEqual((readable(north, octets), len(north.names())), (1, 1))
        self.assertEqual(north.cli("fsck").stdout, "no damage found\n")

    def test_a_peer_repairs_the_first_copy(self):
        octets = relayed("fetched")
        north, south = self.two_with_damage_on_north(octets)
        bring(north, octets)
        self.assertEqual(south.stop(), 0)
        self.assertEqual((readable(north, octets), len(north.names())), (1, 1))

    def test_a_retry_replaces_a_first_copy_that_is_lost(self):
        north, = self.enter("north")
        north.cli("sieve", "put", ADA, "main", given='require "imap4flags"; addflag "$Filed";\n')
        north.cli("sieve", "activate", ADA, "main")
        octets = relayed("stored")
        bring(north, octets)
        rot(north)
        bring(north, octets)
        until("only the retry is left", lambda: list(north.names().values()) == ["stored"])
        self.assertEqual(readable(north, octets), 1)
        self.assertEqual(north.do("SEARCH", "KEYWORD", "$Filed"), north.do("SEARCH", "ALL"))

    def test_later_retries_are_duplicates_of_the_replacement(self):
        north, = self.enter("north")
        octets = relayed("stored")
        bring(north, octets)
        rot(north)
        bring(north, octets)
        until("only the retry is left", lambda: len(north.names()) == 1)
        replacement = north.names()
        bring(north, octets)
        self.assertEqual((north.names(), readable(north, octets)), (replacement, 1))

    def test_a_retry_across_a_partition_replaces_a_first_copy_that_wins_the_merge(self):
        north, south = self.enter("north", "south")
        bring(north, relayed("first", 10))
        self.cluster.settle(messages=1)
        self.cluster.cut(north, south)
        octets = relayed("apart")
        for node in north, south:
            bring(node, octets)
            until(f"{node.name} has assigned a UID", lambda node=node: len(node.names()) == 2)
        rot(max(north, south, key=lambda node: node.uid_of("apart")))  # the higher UID wins
        self.cluster.heal_now(north, south)
        for node in north, south:
            until(f"{node.name} can read the retry", lambda node=node: readable(node, octets) == 1 and len(node.names()) == 2)
        for node in north, south:
            until(f"{node.name} lacks nothing",
                  lambda node=node: node.cli("checkpoint") and not git(node, "for-each-ref", "refs/partial/"))

    def test_a_resubmission_replaces_the_lost_copy_of_a_local_recipient(self):
        north, = self.enter("north")
        octets = relayed("resubmitted")
        body = octets.partition(b"\r\n\r\n")[2]  # the node completes the header
        north.send(octets, to=[BOB])
        self.assertEqual(north.stop(), 0)
        north.cli("checkpoint")
        damage_objects(north, git(north, "ls-tree", "-r", f"refs/mail/{BOB}:INBOX").splitlines()[-1].split()[2])
        north.start()
        north.send(octets, to=[BOB])
        until("Bob has one readable copy", lambda: len(north.names(BOB)) == 1 and readable(north, body, BOB) == 1)

    def test_a_resubmission_is_delivered_again_only_if_the_moved_copy_is_unreadable(self):
        north, = self.enter("north")
        octets = relayed("moved")
        north.send(octets, to=[BOB])
        north.do("MOVE", "1:*", "Trash", user=BOB)
        north.send(octets, to=[BOB])
        self.assertEqual(north.names(BOB), {})
        self.assertEqual(north.stop(), 0)
        north.cli("checkpoint")
        damage_objects(north, git(north, "ls-tree", "-r", f"refs/mail/{BOB}:Trash").splitlines()[-1].split()[2])
        north.start()
        north.send(octets, to=[BOB])
        self.assertEqual(readable(north, octets.partition(b"\r\n\r\n")[2], BOB), 1)

    def test_a_retry_replaces_a_moved_copy_that_is_unreadable(self):
        north, = self.enter("north")
        octets = relayed("moved", age_s=300)
        bring(north, octets)
        north.do("MOVE", "1:*", "Trash")
        self.assertEqual(north.stop(), 0)
        north.cli("checkpoint")
        damage_objects(north, git(north, "ls-tree", "-r", f"refs/mail/{ADA}:Trash").splitlines()[-1].split()[2])
        north.start()
        bring(north, octets)
        self.assertEqual(north.names(ADA), {})
        until("Trash has one readable copy",
              lambda: len(north.names(ADA, "Trash")) == 1 and readable(north, octets, mailbox="Trash") == 1)

    def test_a_retry_repairs_a_spool_entry(self):
        north, south = self.enter("north", "south")
        north.cli("user", "move", BOB, "--no-wait", "--to", "south")
        until("south holds Bob", lambda: holder_names(north, BOB) == holder_names(south, BOB) == ["south"])
        self.assertEqual(south.stop(), 0)
        octets = relayed("spooled")
        bring(north, octets, BOB)
        rot(north)
        bring(north, octets, BOB)
        south.start()
        until("the spool is empty", lambda: north.cli("queue", "list", check=False).stdout == "" and south.names(BOB))
        self.assertEqual((readable(south, octets, BOB), len(south.names(BOB))), (1, 1))

    def test_a_submission_is_sent_if_the_queue_cannot_read_the_first(self):
        relay = self.enterContext(Relay())
        north, = self.enter("north")
        north.add_route("out", relay.port)
        north.cli("route", "use", "--via", "out")
        relay.answers["RCPT"] = ["451 4.3.0 later"]
        octets = relayed("submitted")
        north.send(octets)
        until("it is deferred", lambda: "451" in north.cli("queue", "list").stdout)
        rot(north)
        north.send(octets)
        self.assertEqual([to for _, to, _ in relay.wait(1)], [[EVE]])
