"""Names, groups, absences and copies while a node of release 1.0 is a member, and after its upgrade."""

import imaplib
import json
import unittest

from case import ADA, BOB, CLIENT_S, PASSWORDS, message
from node import NO_DNS, program
from nodes import Cluster, Member, until
from support.old_releases import FORMAT_5, older_program

INFO = "info@example.org"
NEED_FORMAT_6 = (("alias", "set", "all", "--members", f"{ADA},{BOB}", "--senders", "domain"),
                 ("absence", "set", ADA, "--forward", BOB), ("domain", "set", "example.org", "--copy-to", INFO))


def make(name):
    return Member(name, posthorn=older_program(FORMAT_5), settings=NO_DNS)


class OlderNode(unittest.TestCase):
    def upgrade(self, member, other):
        member.stop()
        member.posthorn = program()
        member.start()
        self.cluster.heal_now(member, other)

    def test_what_the_old_node_would_ignore_waits_for_its_upgrade(self):
        self.cluster = self.enterContext(Cluster("north", "south", make=make))
        new, old = self.cluster.members
        self.upgrade(new, old)
        new.cli("shared-mailbox", "add", INFO, "--members", ADA)
        for words in NEED_FORMAT_6:
            self.assertIn("needs format 6", new.cli(*words, check=False).stderr, words)
        new.cli("user", "set", BOB, "--name", "Bob Bär")
        new.cli("user", "leave", BOB)
        until("the old node knows", lambda: "suspended" in old.cli("user", "list", BOB).stdout)
        with imaplib.IMAP4("127.0.0.1", old.port["imap"], timeout=CLIENT_S) as client:
            self.assertRaises(imaplib.IMAP4.error, client.login, BOB, PASSWORDS[BOB])
        old.deliver(message("for the team"), user=INFO)
        until("the member sees it", lambda: "for the team" in new.names(ADA, f'"Other Users/{INFO}/INBOX"').values())
        old.cli("user", "resume", BOB)
        self.upgrade(old, new)
        until("the format changes", lambda: all("format-changed" in member.log() for member in (new, old)))
        (bob,) = json.loads(old.cli("user", "list", "--json", BOB).stdout)
        self.assertEqual((bob["full_name"], bob["suspended"], bob.get("left")), ("Bob Bär", False, None))
        for words in NEED_FORMAT_6:
            old.cli(*words)
        old.deliver(message("after"))
        until("the stand-in has it", lambda: "after" in new.names(BOB).values())
