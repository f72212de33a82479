"""UIDs jump by millions at a restart.  VANISHED (EARLIER) names only those that can have existed."""

import unittest

from case import ADA, message
from nodes import Cluster, Member, until
from support.clock_offset import Later

DAY_S = 86400


def expunge(node, subject):
    uid = node.uid_of(subject)
    node.do("STORE", str(uid), "+FLAGS", r"(\Deleted)")
    node.do("EXPUNGE", str(uid))
    return uid


def spans(answer):
    """Returns the first and last UID of each range in VANISHED responses."""
    parts = [part.split(":") for line in answer for part in line.decode().split()[1].split(",")]
    return [(int(part[0]), int(part[-1])) for part in parts]


def singles(*uids):
    return [(uid, uid) for uid in uids]


def reported(told, uids):
    return {uid for uid in uids if any(first <= uid <= last for first, last in told)}


class Vanished(unittest.TestCase):
    def enter(self, *names):
        """Starts nodes whose INBOX has had two jumps: three messages, a restart, three more, a restart, three more."""
        self.later = self.enterContext(Later())
        self.cluster = self.enterContext(Cluster(*names, make=lambda name: Member(name, serve_env=self.later.env)))
        first = self.cluster.members[0]
        for age, days in (("old", 0), ("middle", 365), ("new", 20)):
            self.restart_after(days)
            first.deliver(*(message(f"{age} {number}") for number in (1, 2, 3)))
        self.cluster.settle(messages=9)
        self.assertGreater(first.uid_of("new 1") - first.uid_of("middle 3"), 1_000_000)
        return self.cluster.members

    def restart_after(self, days):
        if not days:
            return
        for node in self.cluster.members:
            node.stop()
        self.later.go_on(days * DAY_S)
        for node in self.cluster.members:
            node.start()
        for node in self.cluster.members[1:]:
            self.cluster.heal_now(self.cluster.members[0], node)

    def client(self, node):
        client = node.imap()
        self.addCleanup(client.shutdown)
        client._simple_command("ENABLE", "QRESYNC")
        client.select("INBOX")
        return client

    def known(self, node):
        """Returns the UIDVALIDITY, HIGHESTMODSEQ and UIDNEXT that a client would keep."""
        responses = self.client(node).untagged_responses
        return [int(responses[name][-1]) for name in ("UIDVALIDITY", "HIGHESTMODSEQ", "UIDNEXT")]

    def vanished(self, node, uids, modseq):
        client = self.client(node)
        client.uid("FETCH", uids, f"(FLAGS) (CHANGEDSINCE {modseq} VANISHED)")
        return spans(client.untagged_responses.get("VANISHED", []))

    def ask_in_every_form(self, node, known):
        """Returns what is reported as vanished, by the form of the request."""
        uidvalidity, modseq, uidnext = known
        told = {uids: self.vanished(node, uids, modseq) for uids in ("1:*", f"1:{uidnext - 1}", "1:4294967295", "1:2147483647")}
        for uids in ("", f" 1:{uidnext - 1}"):
            client = self.client(node)
            client._simple_command("SELECT", "INBOX", f"(QRESYNC ({uidvalidity} {modseq}{uids}))")
            told[f"SELECT{uids}"] = spans(client.untagged_responses.get("VANISHED", []))
        return told

    def check_every_form(self, node, known, expected):
        for form, told in self.ask_in_every_form(node, known).items():
            with self.subTest(form):
                self.assertEqual(told, expected)

    def check_few_are_reported(self, told, known_uids, lost):
        self.assertEqual(reported(told, known_uids), lost)
        self.assertLess(sum(last - first + 1 for first, last in told), 10_000)

    def test_only_deletions_are_reported(self):
        north, = self.enter("north")
        known = self.known(north)
        self.restart_after(1)
        north.deliver(message("newest"))
        self.check_every_form(north, known, [])
        gone = singles(*(expunge(north, subject) for subject in ("old 2", "middle 1", "new 3")))
        self.check_every_form(north, known, gone)
        self.assertEqual(self.vanished(north, "1:*", 1), gone)

    def test_a_peer_reports_the_same(self):
        north, south = self.enter("north", "south")
        known = self.known(north)
        gone = singles(expunge(north, "old 2"), expunge(north, "new 3"))
        self.cluster.settle(messages=7)
        self.check_every_form(south, known, gone)

    def test_a_uid_from_elsewhere_is_reported_without_the_older_gaps(self):
        north, = self.enter("north")
        _, modseq, uidnext = self.known(north)
        gone = expunge(north, "old 2")
        unknown = north.uid_of("middle 3") + 1000
        self.assertEqual(self.vanished(north, f"1:3,{unknown}", modseq), singles(gone, unknown))
        self.assertEqual(self.vanished(north, f"1:{uidnext}", modseq), singles(gone))

    def test_a_renumbering_is_reported_once(self):
        north, south = self.enter("north", "south")
        self.cluster.cut(north, south)
        north.deliver(message("at north"))
        south.deliver(message("at south"))
        before = {node: (self.known(node), node.names()) for node in (north, south)}
        self.cluster.heal_now(north, south)
        self.cluster.settle(messages=11)
        lost_any = False
        for node, (known, names) in before.items():
            lost = set(names) - set(node.names())
            lost_any |= bool(lost)
            for form, told in self.ask_in_every_form(node, known).items():
                with self.subTest(f"{node.name} {form}"):
                    self.check_few_are_reported(told, names, lost)
        self.assertTrue(lost_any)
        known = self.known(north)
        self.check_every_form(north, known, singles(expunge(north, "old 2")))

    def renumber(self):
        """Returns the nodes, a HIGHESTMODSEQ from before their partition, and the UIDs that the merge took away."""
        north, south = self.enter("north", "south")
        with north.reading() as client:  # a session that stays open would delay a purge
            modseq = int(client.status("INBOX", "(HIGHESTMODSEQ)")[1][0].split()[-1].rstrip(b")"))
        self.cluster.cut(north, south)
        north.deliver(message("at north"))
        south.deliver(message("at south"))
        learned = set(north.names()) | set(south.names())
        self.cluster.heal_now(north, south)
        self.cluster.settle(messages=11)
        lost = learned - set(north.names())
        self.assertTrue(lost)
        return (north, south), modseq, lost

    def test_a_renumbered_uid_that_is_newer_than_the_clients_modseq_is_reported(self):
        nodes, modseq, lost = self.renumber()
        for node in nodes:
            self.check_few_are_reported(self.vanished(node, "1:*", modseq), lost | set(node.names()), lost)

    def test_gaps_are_reported_where_history_is_truncated(self):
        (north, _), modseq, lost = self.renumber()
        purged = north.uid_of("old 2")
        north.cli("purge", ADA, "INBOX", str(purged))
        until("all nodes have purged", lambda: "purged-everywhere" in north.log())
        findings = set(north.health())
        absent = lost | {purged, north.uid_of("new 1") - 1}
        self.assertEqual(reported(self.vanished(north, "1:*", modseq), absent), absent)
        self.assertLessEqual(set(north.health()), findings)
