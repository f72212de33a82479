"""`posthorn split` stores old mail in parts, and clients notice nothing."""

import unittest

from case import ADA, BOB, message
from nodes import until
from support.corruption import damage_objects, git, message_id
from support.old_mail import expunge, old_cluster, split, upgrade
from support.shared_pieces import SIZE, attachment, count_forms, files_with, marks_of, pack_bytes, with_attachment

DATA = attachment(1)


def email_ids(node):
    return node.do("FETCH", "1:*", "(EMAILID BODYSTRUCTURE)")


class OneNode(unittest.TestCase):
    def setUp(self):
        self.node = old_cluster(self, "north").members[0]
        self.node.deliver(*(with_attachment(f"m{i}", DATA, (72, 76)[i % 2]) for i in range(6)), message("small"))

    def test_all_places_are_converted_and_nothing_shows(self):
        node = self.node
        node.deliver(with_attachment("bob", DATA), user=BOB)
        node.do("COPY", "1", "Archive")
        with node.reading() as client:
            client.create("Gone")
        node.do("MOVE", "5:6", "Gone")
        expunge(node, 4)
        expunge(node, 1, mailbox="Gone")
        with node.reading() as client:
            client.delete("Gone")
        upgrade(node)
        before, refs = (node.mailboxes(), email_ids(node), node.cli("deleted", ADA).stdout), node.refs()
        planned = split(node, ADA, "--dry-run")
        self.assertEqual((planned["messages"], planned["saved"]), (7, 5 * SIZE))
        self.assertEqual(node.refs(), refs)
        with node.reading() as client:
            client.untagged_responses.clear()
            self.assertEqual(split(node, ADA), {**planned, "dry_run": False})
            client.noop()
            self.assertEqual(client.untagged_responses, {})
        self.assertEqual([count_forms(node, ADA), count_forms(node, BOB)], [(1, 7), (1, 0)])
        self.assertEqual((node.mailboxes(), email_ids(node), node.cli("deleted", ADA).stdout), before)
        self.assertRegex(node.cli("split").stdout, r"^split 1 message \(\d+ KiB\), which saves about 195 KiB\n$")
        self.assertEqual(node.cli("split").stdout, "no messages to split\n")
        node.cli("undelete", ADA, "--since", "1d")
        self.assertEqual(sorted(node.names(mailbox="Gone").values()), ["m4", "m5"])
        self.assertEqual(node.cli("fsck").stdout, "no damage found\n")
        node.cli("checkpoint")
        git(node, "fsck", "--strict", "--full", "--no-dangling")

    def test_a_stopped_node_has_the_space_back_at_once(self):
        self.node.deliver(*(with_attachment(f"large{i}", attachment(2, 3_000_000)) for i in range(3)))
        upgrade(self.node)
        shown = self.node.mailboxes()
        self.node.stop()
        self.assertEqual(split(self.node)["messages"], 9)
        self.assertLess(pack_bytes(self.node), 1.2 * (3_000_000 + SIZE))
        self.node.start()
        self.assertEqual(self.node.mailboxes(), shown)

    def test_a_damaged_message_is_skipped_and_reported(self):
        upgrade(self.node)
        self.node.cli("checkpoint")
        self.node.stop()
        damage_objects(self.node, message_id(self.node, ADA, 2))
        done = self.node.cli("split", check=False)
        self.assertEqual((done.returncode, done.stdout[:16]), (1, "split 5 messages"))
        self.assertIn("damaged or not replicated yet: 1;", done.stderr)
        self.assertIn("there is no user eve", self.node.cli("split", "eve@example.org", check=False).stderr)

    def test_a_purge_erases_the_earlier_whole_form_too(self):
        secret = attachment(3)
        self.node.deliver(with_attachment("secret", secret))
        upgrade(self.node)
        self.node.cli("split")
        self.node.cli("purge", ADA, "--message-id", "secret@example.net")
        until("it is purged", lambda: "purged-everywhere" in self.node.log())
        self.assertEqual(files_with(self.node, *marks_of(secret), b"of secret"), [])
