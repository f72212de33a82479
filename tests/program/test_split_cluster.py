"""`posthorn split` on one node of a cluster: merges, purges, and the space and the clients of the other node."""

import poplib
import unittest

from case import ADA, CLIENT_S
from nodes import until
from support.jmap_client import Client
from support.old_mail import LARGE, SECRET, expunge, large_mail, split
from support.shared_pieces import count_forms, files_with, marks_of, pack_bytes
from support.snapshots import upgraded


def traffic(cluster):
    return sum(sum(proxy.octets) for proxy in cluster.proxies.values())


class TwoNodes(unittest.TestCase):
    def setUp(self):
        self.cluster = upgraded(self, "format-3/whole")
        self.cluster.add("south")
        self.cluster.settle(messages=8)

    def test_a_split_merges_with_changes_beyond_a_partition(self):
        north, south = self.cluster.members
        self.cluster.cut(north, south)
        untouched = north.messages(ADA, "INBOX")[4]
        north.cli("split")
        south.do("STORE", "1", "+FLAGS", "(\\Flagged)")
        south.do("MOVE", "2", "Archive")
        expunge(south, 3)
        self.cluster.heal_now(north, south)
        self.cluster.settle(messages=7)
        self.cluster.check_refs()
        shown = south.messages(ADA, "INBOX")
        self.assertEqual((list(shown), shown[1][0], shown[4]), ([1, 4, 5, 6, 7, 8], {b"\\Flagged"}, untouched))
        self.assertNotIn("retired", north.cli("log", ADA).stdout)
        self.assertEqual(count_forms(south, ADA), (2, 6))  # the small one, and the moved one, which waits for the next run
        self.assertEqual(split(south)["messages"], 1)

    def test_a_purge_erases_a_form_that_only_a_peer_had(self):
        north, south = self.cluster.members
        self.cluster.cut(north, south)
        south.cli("split")
        north.cli("purge", ADA, "INBOX", str(north.uid_of("secret")))
        self.cluster.heal_now(north, south)
        for node in self.cluster.members:
            until(f"{node.name} is done", lambda node=node: "purged-everywhere" in node.log())
            until(f"{node.name} has erased it", lambda node=node: not files_with(node, *marks_of(SECRET), b"of secret"))
        self.cluster.settle(messages=7)


class Peer(unittest.TestCase):
    def test_it_frees_the_whole_forms_under_clients_that_were_connected_before(self):
        cluster = upgraded(self, "format-3/large", waits=True)
        north, south = cluster.members[0], cluster.add("south", listeners=("https", "pop3"))
        later, texts = cluster.later, large_mail()
        cluster.settle(messages=4)
        imap, jmap = self.enterContext(south.reading()), Client(south)
        pop = poplib.POP3("127.0.0.1", south.port["pop3"], timeout=CLIENT_S)
        self.addCleanup(pop.close)
        pop.user(ADA)
        pop.pass_(south.users[ADA])
        ids, state = jmap.call("Email/query")["ids"], jmap.call("Mailbox/get")["state"]
        before = traffic(cluster)
        north.cli("split")
        until("south has the pieces",
              lambda: count_forms(south, ADA) == (0, 4) and south.cli("fsck").stdout == "no damage found\n")
        self.assertLess(traffic(cluster) - before, LARGE / 10)  # it has cut its own copies
        for kind in ("Email", "Mailbox", "Thread"):
            changes = jmap.call(f"{kind}/changes", sinceState=state)
            self.assertEqual(changes["created"] + changes["updated"] + changes["destroyed"], [])
        pop.noop()
        later.go_on(330)  # past the deadline of an idle session's pin

        def is_freed():
            if later.ahead_s < 1500:  # short of IMAP's timeout
                later.go_on(5)
            pop.noop()
            return all(pack_bytes(node) < 1.2 * LARGE for node in cluster.members)

        until(lambda: f"the space is free: {[pack_bytes(node) for node in cluster.members]}", is_freed)
        self.assertTrue(imap.fetch("1", "BODY.PEEK[]")[1][0][1].endswith(texts[0]))
        self.assertTrue(b"\r\n".join([*pop.retr(2)[1], b""]).endswith(texts[1]))
        self.assertTrue(jmap.fetch(f"/jmap/download/{jmap.account}/{ids[0]}/mail").endswith(tuple(texts)))
