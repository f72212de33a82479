"""`posthorn split` on one node of a cluster: merges, purges, and the space and the clients of the other node."""

import poplib
import unittest

from case import ADA, CLIENT_S
from nodes import until
from support.clock_offset import Later
from support.jmap_client import Client
from support.old_mail import expunge, old_cluster, split, upgrade, wait_for_format_4
from support.shared_pieces import attachment, count_forms, files_with, marks_of, pack_bytes, with_attachment

DATA = attachment(1)


def traffic(cluster):
    return sum(sum(proxy.octets) for proxy in cluster.proxies.values())


class TwoNodes(unittest.TestCase):
    def setUp(self):
        self.cluster = old_cluster(self, "north", "south")
        self.north, self.south = self.cluster.members
        self.north.deliver(*(with_attachment(f"m{i}", DATA) for i in range(4)))
        self.cluster.settle(messages=4)

    def test_a_split_merges_with_changes_beyond_a_partition(self):
        north, south = self.cluster.members
        upgrade(north)
        refused = north.cli("split", check=False)
        self.assertEqual(refused.returncode, 1)
        self.assertIn("format 3 until these nodes are upgraded: south", refused.stderr)
        self.assertEqual(split(north, "--dry-run")["messages"], 4)
        upgrade(south)
        wait_for_format_4(north, south)
        self.cluster.cut(north, south)
        untouched = north.messages(ADA, "INBOX")[4]
        north.cli("split")
        south.do("STORE", "1", "+FLAGS", "(\\Flagged)")
        south.do("MOVE", "2", "Archive")
        expunge(south, 3)
        self.cluster.heal_now(north, south)
        self.cluster.settle(messages=3)
        self.cluster.check_refs()
        shown = south.messages(ADA, "INBOX")
        self.assertEqual((list(shown), shown[1][0], shown[4]), ([1, 4], {b"\\Flagged"}, untouched))
        self.assertNotIn("retired", north.cli("log", ADA).stdout)
        self.assertEqual(count_forms(south, ADA), (1, 3))  # the moved message waits for the next run
        self.assertEqual(split(south)["messages"], 1)

    def test_a_purge_erases_a_form_that_only_a_peer_had(self):
        north, south = self.cluster.members
        secret = attachment(3)
        north.deliver(with_attachment("secret", secret))
        self.cluster.settle(messages=5)
        upgrade(north, south)
        wait_for_format_4(north, south)
        self.cluster.cut(north, south)
        south.cli("split")
        north.cli("purge", ADA, "INBOX", str(north.uid_of("secret")))
        self.cluster.heal_now(north, south)
        for node in self.cluster.members:
            until(f"{node.name} is done", lambda node=node: "purged-everywhere" in node.log())
            until(f"{node.name} has erased it", lambda node=node: not files_with(node, *marks_of(secret), b"of secret"))
        self.cluster.settle(messages=4)


class Peer(unittest.TestCase):
    def test_it_frees_the_whole_forms_under_clients_that_were_connected_before(self):
        later, size = self.enterContext(Later(waits=True)), 1_500_000
        cluster = old_cluster(self, "north", "south", serve_env=later.env, listeners=("https", "pop3"))
        north, south = cluster.members
        texts = [with_attachment(f"m{i}", attachment(2, size)) for i in range(4)]
        north.deliver(*texts)
        cluster.settle(messages=4)
        upgrade(north, south)
        wait_for_format_4(north, south)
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
        self.assertLess(traffic(cluster) - before, size / 10)  # it has cut its own copies
        for kind in ("Email", "Mailbox", "Thread"):
            changes = jmap.call(f"{kind}/changes", sinceState=state)
            self.assertEqual(changes["created"] + changes["updated"] + changes["destroyed"], [])
        pop.noop()
        later.go_on(330)  # past the deadline of an idle session's pin

        def is_freed():
            if later.ahead_s < 1500:  # short of IMAP's timeout
                later.go_on(5)
            pop.noop()
            return all(pack_bytes(node) < 1.2 * size for node in cluster.members)

        until(lambda: f"the space is free: {[pack_bytes(node) for node in cluster.members]}", is_freed)
        self.assertTrue(imap.fetch("1", "BODY.PEEK[]")[1][0][1].endswith(texts[0]))
        self.assertTrue(b"\r\n".join([*pop.retr(2)[1], b""]).endswith(texts[1]))
        self.assertTrue(jmap.fetch(f"/jmap/download/{jmap.account}/{ids[0]}/mail").endswith(tuple(texts)))
