"""A removed node comes back with mail that only it has: both sides name it, until it is imported."""

import tempfile
import unittest

from case import ADA, BOB, message
from nodes import Cluster, Member, until


class Stranded(unittest.TestCase):
    def setUp(self):
        self.cluster = self.enterContext(Cluster("north", "south"))
        self.north, self.south = self.cluster.members

    def remove_and_reconnect(self, node):
        self.north.cli("cluster", "remove", node.name)
        self.cluster.heal(self.north, node)
        self.dial(node)

    def dial(self, node):
        node.cli("cluster", "address", "north", self.cluster.address(node, self.north))

    def named(self, node):
        return until(f"{node.name} names the mail", lambda: node.health().get("mail-stranded"))["problem"]

    def test_both_sides_name_the_mail_until_it_is_imported(self):
        self.north.deliver(message("old"))
        self.north.deliver(message("older"), user=BOB)
        self.cluster.settle(users=(ADA, BOB))
        self.cluster.cut(self.north, self.south)
        self.south.deliver(message("order"), message("invoice"), user=BOB)
        self.south.do("MOVE", str(self.south.uid_of("old")), "Trash")
        self.remove_and_reconnect(self.south)
        self.assertEqual(self.named(self.north),
                         f"the removed node south.example.org has mail that the cluster lacks: {BOB} (messages: 2)")
        self.assertEqual(self.named(self.south),
                         f"this node was removed, but has mail that north.example.org lacks: {BOB} (messages: 2)")
        self.assertEqual(list(self.north.names(BOB).values()), ["older"])
        for node in self.north, self.south:
            self.assertRegex(node.log_path.read_text(), f"mail-stranded.*{BOB}")
        self.south.stop()
        self.assertIn(BOB, self.named(self.south))
        export = self.enterContext(tempfile.TemporaryDirectory()) + "/bob"
        self.south.cli("export", "maildir", BOB, export)
        self.north.cli("import", "maildir", export, "--user", BOB)
        self.assertEqual(sorted(self.north.names(BOB).values()), ["invoice", "older", "order"])
        self.south.start()
        until("nothing is stranded", lambda: not any("mail-stranded" in node.health() for node in (self.north, self.south)))

    def test_a_user_whom_only_the_removed_server_knows_is_named(self):
        self.cluster.cut(self.north, self.south)
        self.south.cli("user", "add", "new@example.org", "--password-stdin", given="a long secret\n")
        self.south.deliver(message("welcome"), user="new@example.org")
        self.remove_and_reconnect(self.south)
        self.assertIn("new@example.org (messages: 1)", self.named(self.north))

    def test_the_server_gives_both_addresses_of_a_user_who_was_renamed_meanwhile(self):
        self.cluster.cut(self.north, self.south)
        self.south.deliver(message("order"), user=BOB)
        self.north.cli("user", "rename", BOB, "robert@example.org")
        self.remove_and_reconnect(self.south)
        self.assertIn(f"robert@example.org (there: {BOB}, messages: 1)", self.named(self.north))
        self.assertIn(f"{BOB} (messages: 1)", self.named(self.south))

    def test_the_mail_of_a_removed_laptop_is_named(self):
        laptop = Member("laptop")
        self.cluster.members.append(laptop)
        self.cluster.join(laptop, self.north, grants=(ADA,))
        self.cluster.wait_for_first_copies()
        for server in self.north, self.south:
            self.cluster.cut(laptop, server)
        laptop.deliver(message("offline"))
        self.remove_and_reconnect(laptop)
        for node in self.north, laptop:
            self.assertIn(f"{ADA} (messages: 1)", self.named(node))
