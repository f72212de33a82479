"""Snoozed mail returns to INBOX once, on time, whichever nodes are there."""

import datetime
import time
import unittest

from case import ADA, BOB, message
from nodes import Cluster, Member, until
from support.clock_offset import Later
from support.corruption import damage_objects, git
from support.jmap_client import Client

HOUR_S = 3600


def utc(in_s):
    return datetime.datetime.fromtimestamp(int(time.time()) + in_s, datetime.UTC).strftime("%Y-%m-%dT%H:%M:%SZ")


def listed(node, role):
    """{subject: Email}, in the order of web mail's list."""
    client = Client(node)
    box, = client.call("Mailbox/query", filter={"role": role})["ids"]
    _, emails = client.calls(
        ["Email/query", {"filter": {"inMailbox": box}, "sort": [{"property": "snoozedUntil", "isAscending": False}]}],
        ["Email/get", {"#ids": {"resultOf": "0", "name": "Email/query", "path": "/ids"},
                       "properties": ["subject", "snoozed", "keywords"]}])
    return {email["subject"]: email for email in emails["list"]}


def snooze(node, times):
    """`times`: {subject of a message in INBOX: when it returns}"""
    client, emails = Client(node), listed(node, "inbox")
    created = client.call("Mailbox/set", create={"s": {"name": "Snoozed", "role": "snoozed"}})["created"]
    done = client.call("Email/set", update={
        emails[subject]["id"]: {"mailboxIds": {created["s"]["id"]: True}, "keywords/$seen": True, "snoozed": {"until": when}}
        for subject, when in times.items()})
    assert not done["notUpdated"], done


def subjects(node, mailbox="INBOX"):
    return sorted(node.names(mailbox=mailbox).values())


class Snooze(unittest.TestCase):
    def begin(self, *names):
        self.later = self.enterContext(Later(waits=True))
        self.cluster = self.enterContext(Cluster(*names, make=lambda name: Member(
            name, listeners=("https",), serve_env=self.later.env)))
        # After a skipped hour, an absent peer is reported by mail, which must not land in the INBOX under test.
        self.cluster.members[0].cli("alias", "add", "postmaster@example.org", BOB)
        for node in self.cluster.members:
            until(f"{node.name} has the alias", lambda node=node: "postmaster@example.org" in node.cli("alias", "list").stdout)
        self.cluster.members[0].deliver(*map(message, "abcd"))
        self.cluster.settle(messages=4)
        return self.cluster.members

    def await_inbox(self, node, expected):
        """Skips the seconds that a node leaves to the others."""
        def has_them():
            self.later.go_on(1)
            return subjects(node) == list(expected)
        until(lambda: f"{node.name} has {expected}: {subjects(node)}", has_them)

    def test_it_returns_unread_and_first_after_a_restart_unless_cancelled(self):
        node, = self.begin("north")
        times = {"a": utc(HOUR_S), "b": utc(HOUR_S), "c": utc(3 * HOUR_S)}
        snooze(node, times)
        with node.reading() as imap:
            self.assertIn(b"\\Snoozed", imap.list('""', "Snoozed")[1][0])
        self.assertEqual({name: email["snoozed"]["until"] for name, email in listed(node, "snoozed").items()}, times)
        node.do("MOVE", str(node.uid_of("b", mailbox="Snoozed")), "Archive", mailbox="Snoozed")
        self.assertIsNone(listed(node, "archive")["b"]["snoozed"])
        node.kill()
        node.start()
        self.later.go_on(HOUR_S)
        self.await_inbox(node, "ad")
        self.assertEqual(list(listed(node, "inbox")), ["a", "d"])
        self.assertEqual(listed(node, "inbox")["a"]["keywords"], {})
        self.assertEqual((subjects(node, "Snoozed"), subjects(node, "Archive")), (["c"], ["b"]))
        node.deliver(message("e"))
        self.assertEqual(list(listed(node, "inbox")), ["e", "a", "d"])

    def test_a_time_can_be_changed_and_must_be_valid(self):
        node, = self.begin("north")
        snooze(node, {"a": utc(HOUR_S)})
        client, a, b = Client(node), listed(node, "snoozed")["a"]["id"], listed(node, "inbox")["b"]["id"]
        soon = {"until": utc(9)}
        for email, value in (a, {"until": "tomorrow"}), (a, 5), (a, {**soon, "setKeywords": {}}), (b, soon):
            refusal = client.call("Email/set", update={email: {"snoozed": value}})["notUpdated"][email]
            self.assertEqual((refusal["type"], refusal["properties"]), ("invalidProperties", ["snoozed"]))
        state = client.call("Email/set", update={a: {"snoozed": {"until": utc(2 * HOUR_S)}}})["oldState"]
        self.assertEqual(client.call("Email/changes", sinceState=state)["updated"], [a])
        client.call("Email/set", update={a: {"snoozed": {"until": utc(-5)}}})
        self.await_inbox(node, "abcd")

    def test_a_clock_that_jumps_ahead_wakes_nothing(self):
        node, = self.begin("north")
        snooze(node, {"a": utc(5 * HOUR_S), "b": utc(600)})
        self.later.set_wrong(400 * 24 * HOUR_S)
        self.later.go_on(600)
        self.await_inbox(node, "bcd")  # so the node has looked at both times
        self.assertEqual(subjects(node, "Snoozed"), ["a"])

    def test_a_lasting_failure_is_a_health_finding(self):
        node, = self.begin("north")
        snooze(node, {"a": utc(HOUR_S)})
        self.assertNotIn("snooze-failing", node.health())
        node.cli("checkpoint")
        node.stop()
        damage_objects(node, git(node, "ls-tree", "-r", f"refs/mail/{ADA}:.snoozed").split()[2])
        node.start()
        until("the failure is logged", lambda: "snooze-failed" in node.log())
        self.later.go_on(120)
        until("a finding", lambda: "snooze-failing" in node.health())
        self.assertEqual(node.log().count("snooze-failed"), 1)

    def test_another_node_wakes_it_if_the_first_is_gone(self):
        north, south = self.begin("north", "south")
        snooze(north, {"a": utc(HOUR_S)})
        self.cluster.settle(messages=4)
        north.stop()
        self.later.go_on(HOUR_S)
        self.await_inbox(south, "abcd")

    def test_both_sides_of_a_partition_wake_it_and_it_returns_once(self):
        north, south = self.begin("north", "south")
        snooze(north, dict.fromkeys("abc", utc(HOUR_S)))
        self.cluster.settle(messages=4)
        self.cluster.cut(north, south)
        self.later.go_on(HOUR_S)
        for node in north, south:
            self.await_inbox(node, "abcd")
        north.do("MOVE", str(north.uid_of("b")), "Archive")
        south.do("MOVE", str(south.uid_of("c")), "Trash")
        self.cluster.heal_now(north, south)
        until(lambda: f"the duplicates are gone: {subjects(north)}, {subjects(south)}",
              lambda: subjects(north) == subjects(south) == ["a", "d"])
        self.cluster.settle(messages=4)
        self.assertEqual([subjects(north, name) for name in ("Archive", "Trash", "Snoozed")], [["b"], ["c"], []])
