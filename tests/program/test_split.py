"""`posthorn split` stores old mail in parts, and clients notice nothing."""

import unittest

from case import ADA, BOB
from nodes import until
from support.corruption import damage_objects, git, message_id
from support.old_mail import LARGE, SECRET, expunge, split
from support.shared_pieces import SIZE, count_forms, files_with, marks_of, pack_bytes
from support.snapshots import upgraded


def email_ids(node):
    return node.do("FETCH", "1:*", "(EMAILID BODYSTRUCTURE)")


class OneNode(unittest.TestCase):
    def setUp(self):
        self.node, = upgraded(self, "format-3/whole").members

    def test_all_places_are_converted_and_nothing_shows(self):
        node = self.node
        node.do("COPY", "1", "Archive")
        with node.reading() as client:
            client.create("Gone")
        node.do("MOVE", "5:6", "Gone")
        expunge(node, 4)
        expunge(node, 1, mailbox="Gone")
        with node.reading() as client:
            client.delete("Gone")
        before, refs = (node.mailboxes(), email_ids(node), node.cli("deleted", ADA).stdout), node.refs()
        planned = split(node, ADA, "--dry-run")
        self.assertEqual((planned["messages"], planned["saved"]), (8, 5 * SIZE))
        self.assertEqual(node.refs(), refs)
        with node.reading() as client:
            client.untagged_responses.clear()
            self.assertEqual(split(node, ADA), {**planned, "dry_run": False})
            client.noop()
            self.assertEqual(client.untagged_responses, {})
        self.assertEqual([count_forms(node, ADA), count_forms(node, BOB)], [(1, 8), (1, 0)])
        self.assertEqual((node.mailboxes(), email_ids(node), node.cli("deleted", ADA).stdout), before)
        self.assertRegex(node.cli("split").stdout, r"^split 1 message \(\d+ KiB\), which saves about 195 KiB\n$")
        self.assertEqual(node.cli("split").stdout, "no messages to split\n")
        node.cli("undelete", ADA, "--since", "1d")
        self.assertEqual(sorted(node.names(mailbox="Gone").values()), ["m4", "m5"])
        self.assertEqual(node.cli("fsck").stdout, "no damage found\n")
        node.cli("checkpoint")
        git(node, "fsck", "--strict", "--full", "--no-dangling")

    def test_a_damaged_message_is_skipped_and_reported(self):
        self.node.cli("checkpoint")
        self.node.stop()
        damage_objects(self.node, message_id(self.node, ADA, 2))
        done = self.node.cli("split", check=False)
        self.assertEqual((done.returncode, done.stdout[:16]), (1, "split 7 messages"))
        self.assertIn("damaged or not replicated yet: 1;", done.stderr)
        self.assertIn("there is no user eve", self.node.cli("split", "eve@example.org", check=False).stderr)

    def test_a_purge_erases_the_earlier_whole_form_too(self):
        self.node.cli("split")
        self.node.cli("purge", ADA, "--message-id", "secret@example.net")
        until("it is purged", lambda: "purged-everywhere" in self.node.log())
        self.assertEqual(files_with(self.node, *marks_of(SECRET), b"of secret"), [])


class Stopped(unittest.TestCase):
    def test_it_has_the_space_back_at_once(self):
        node, = upgraded(self, "format-3/large").members
        shown = node.mailboxes()
        node.cli("checkpoint")
        node.stop()
        self.assertGreater(pack_bytes(node), 3 * LARGE)
        self.assertEqual(split(node)["messages"], 4)
        self.assertLess(pack_bytes(node), 1.2 * LARGE)
        node.start()
        self.assertEqual(node.mailboxes(), shown)
