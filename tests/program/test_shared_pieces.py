"""Purge, fsck and backups respect attachments that several messages share."""

import json
import unittest

from case import ADA, BOB
from nodes import Cluster, until
from support.backups import Place, begin_from, known
from support.corruption import damage_objects, git
from support.shared_pieces import SIZE, attachment, entries, files_with, marks_of, with_attachment

DATA = attachment(1)


def purge(nodes, *words):
    """Runs the command on the first node, and returns its output once all nodes are done."""
    before = [node.log().count("purged-everywhere") for node in nodes]
    said = nodes[0].cli(*words).stdout
    for node, count in zip(nodes, before, strict=True):
        until(f"{node.name} has purged", lambda node=node, count=count: node.log().count("purged-everywhere") > count)
    return said


def contents(node, user=ADA, mailbox="INBOX"):
    return [found[3] for found in node.messages(user, mailbox).values()]


def shared_piece(node):
    return next(found for path, found in entries(node, ADA).items() if f",S={SIZE},W=" in path)


class Purge(unittest.TestCase):
    def test_an_attachment_goes_with_the_last_message_that_has_it(self):
        cluster = self.enterContext(Cluster("north", "south"))
        north, south = cluster.members
        north.deliver(with_attachment("one", DATA), with_attachment("two", DATA, 72))
        cluster.settle(messages=2)
        second, first_objects = contents(north)[1], {found for path, found in entries(north, ADA).items()
                                                     if f"/{north.uid_of('one'):08x}." in path}
        self.assertIn("other mail also has stay", purge([north, south], "purge", ADA, "--message-id", "one@example.net"))
        for node in cluster.members:
            self.assertEqual(contents(node), [second])
            self.assertEqual(files_with(node, b"of one"), [])
            self.assertRegex(node.log(), "info purged-in-part .*messages=0 pieces=1 ")
            self.assertEqual(node.log().count("purged-in-part"), 1)
        uid = str(south.uid_of("two"))
        south.do("STORE", uid, "+FLAGS", "(\\Deleted)")
        south.do("EXPUNGE", uid)
        purge([south, north], "purge", ADA, "INBOX", uid)
        for node in cluster.members:
            self.assertEqual(files_with(node, *marks_of(DATA), b"of two"), [])
            node.cli("checkpoint")
            self.assertEqual(first_objects & set(git(node, "cat-file", "--batch-all-objects", "--batch-check").split()), set())
            node.cli("fsck")

    def test_a_removed_user_takes_only_what_nobody_shares(self):
        node = self.enterContext(Cluster("north")).members[0]
        own = attachment(2)
        node.deliver(with_attachment("one", DATA), with_attachment("own", own))
        node.deliver(with_attachment("bob", DATA), user=BOB)
        kept = contents(node, BOB)
        purge([node], "user", "remove", "--with-mail", ADA)
        self.assertEqual(files_with(node, *marks_of(own), b"of one", b"of own"), [])
        self.assertEqual(contents(node, BOB), kept)
        self.assertNotEqual(files_with(node, *marks_of(DATA)), [])
        purge([node], "user", "remove", "--with-mail", BOB)
        self.assertEqual(files_with(node, *marks_of(DATA), b"of bob"), [])
        node.cli("fsck")

    def test_a_purge_is_completed_after_a_kill(self):
        node = self.enterContext(Cluster("north")).members[0]
        own = attachment(2)
        node.deliver(with_attachment("kept", DATA), with_attachment("shared", DATA), with_attachment("own", own))
        kept = contents(node)[:1]
        node.cli("checkpoint")
        node.cli("purge", ADA, "INBOX", "2:3")
        node.kill()
        node.start()
        until("the pieces are erased", lambda: not files_with(node, *marks_of(own), b"of shared", b"of own"))
        self.assertEqual(contents(node), kept)


class Damage(unittest.TestCase):
    def fill(self, *names):
        cluster = self.enterContext(Cluster(*names))
        node = cluster.members[0]
        node.deliver(with_attachment("one", DATA), with_attachment("other", attachment(2)), with_attachment("two", DATA))
        node.deliver(with_attachment("bob", DATA), user=BOB)
        cluster.settle(users=(ADA, BOB), messages=4)
        return node

    def damage(self, node):
        piece = shared_piece(node)
        node.stop()
        damage_objects(node, piece)

    def test_every_message_of_a_piece_is_named_and_a_peer_repairs_it(self):
        node = self.fill("north", "south")
        shown = node.mailboxes()
        hit = [(ADA, node.uid_of("one")), (ADA, node.uid_of("two")), (BOB, node.uid_of("bob", BOB))]
        self.damage(node)
        reports = json.loads(node.cli("fsck", "--json", check=False).stdout)
        self.assertEqual([(each["user"], each["uid"]) for each in reports if "user" in each], hit)
        node.cli("fsck", "--repair")
        node.start()
        self.assertEqual(node.mailboxes(), shown)

    def test_a_salvage_keeps_the_intact_messages_in_parts(self):
        node = self.fill("north")
        kept = contents(node)[1]
        self.damage(node)
        self.assertRegex(node.cli("fsck", "--repair", check=False).stderr, f"purge '?{ADA}'? '?INBOX'? 3\n")
        node.cli("fsck", "--repair", "--accept-loss")
        node.start()
        self.assertEqual([contents(node), contents(node, BOB)], [[kept], []])

    def test_a_purge_finds_the_pieces_of_a_lost_tree(self):
        node = self.fill("north")
        kept = contents(node)[::2]
        tree = next(found for path, found in entries(node, ADA).items() if "/00000002." in path)
        node.stop()
        damage_objects(node, tree)
        node.start()
        purge([node], "purge", ADA, "INBOX", "2")
        self.assertEqual(files_with(node, *marks_of(attachment(2)), b"of other"), [])
        self.assertEqual(contents(node), kept)

    def test_a_backup_has_a_piece_once_and_restores_everything(self):
        node, place = self.fill("north"), Place(self)
        place.begin(node)
        node.cli("backup", "run")
        self.assertLess(sum(path.stat().st_size for path in place.files()), 1.2 * 2 * SIZE)
        node.cli("backup", "check", "--key-stdin", given=place.key)
        shown, first = known(node, ADA), contents(node)[0]
        new, _ = begin_from(self, str(place.folder), place.key)
        self.assertEqual(known(new, ADA), shown)
        self.damage(node)
        node.cli("fsck", "--repair", "--key-stdin", given=place.key)
        node.start()
        purge([node], "purge", ADA, "INBOX", "1")
        node.cli("backup", "restore", ADA, "--key-stdin", "--message-id", "one@example.net", "--into", "Back", given=place.key)
        self.assertIn([first], [[each[3] for each in found.values()] for _, found in node.mailboxes().values()])
