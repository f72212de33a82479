"""Accounts that delete their oldest mail near the quota (`posthorn make-room`)."""

import json
import smtplib
import unicodedata
import unittest

from case import message
from nodes import ClusterCase, until
from support.sealing import seal

NOTICE = "Old mail was deleted to make room"
PERCENT = 10_000  # bytes


def sized(subject, percent):
    return message(subject, ("x" * 98 + "\r\n") * (percent * PERCENT // 100))


class MakeRoom(ClusterCase):
    names = ("north", "south")

    def setUp(self):
        super().setUp()
        self.north, self.south = self.cluster.members
        self.north.cli("user", "set", self.user, "--quota", str(100 * PERCENT))

    def fill(self, mailbox, percent, *years):
        """Appends a message of each year, which is also its subject."""
        with self.north.imap(self.user) as client:
            client.create(mailbox)
            for year in years:
                answer = client.append(mailbox, None, f'"01-Jan-{year} 00:00:00 +0000"', sized(str(year), percent))
                self.assertEqual(answer[0], "OK")

    def subjects(self, mailbox, node=None):
        return sorted((node or self.north).names(self.user, mailbox).values())

    def expect(self, mailbox, *subjects, node=None):
        until(lambda: f"{mailbox} has {subjects}, not {self.subjects(mailbox, node)}",
              lambda: self.subjects(mailbox, node) == sorted(map(str, subjects)))

    def policy(self, node=None):
        return json.loads((node or self.north).cli("make-room", "show", self.user, "--json").stdout)

    def assert_refused(self, percent):
        with self.assertRaises(smtplib.SMTPRecipientsRefused) as refused:
            self.north.deliver(sized("too large", percent), user=self.user)
        self.assertEqual(refused.exception.recipients[self.user][0], 552)

    def test_trash_goes_first_then_junk_then_named_folders_by_date(self):
        self.north.cli("make-room", "on", self.user, unicodedata.normalize("NFD", " Büro"))
        self.fill("Archive", 49, 1999)
        self.fill("B&APw-ro", 6, 2003, 2001, 2002)
        self.fill("Junk", 4, 2012, 2011)
        self.fill("Trash", 5, 2022, 2021)
        self.north.deliver(sized("first", 7), user=self.user)
        self.expect("Junk", 2012)
        self.assertEqual((self.subjects("Trash"), self.subjects("INBOX")), ([], [NOTICE, "first"]))
        self.north.deliver(sized("second", 15), user=self.user)
        self.expect("B&APw-ro", 2003)
        self.assertEqual((self.subjects("Junk"), self.subjects("Archive")), ([], ["1999"]))
        self.assertIn(b"ro: 2 messages", self.north.do("FETCH", "*", "BODY.PEEK[]", user=self.user)[0][1])

        self.north.cli("make-room", "off", self.user)
        self.north.cli("undelete", self.user, "--folder", "Büro")
        self.expect("B&APw-ro", 2001, 2002, 2003)

    def test_a_message_is_accepted_if_room_can_be_made_for_it(self):
        seal(self.north, self.user, "secret")
        self.fill("Archive", 30, 2000)
        self.fill("Trash", 25, 2001, 2002)
        self.assert_refused(40)
        self.north.cli("make-room", "on", self.user)
        self.assert_refused(75)
        self.north.deliver(sized("large", 40), user=self.user)
        self.expect("Trash")
        self.assertEqual(self.subjects("INBOX"), [NOTICE, "large"])

    def test_room_is_made_for_the_copies_of_a_script(self):
        self.fill("Trash", 70, 2001)
        self.north.cli("sieve", "put", self.user, "main", given='require "fileinto"; fileinto "Archive"; keep;')
        self.north.cli("sieve", "activate", self.user, "main")
        self.north.cli("make-room", "on", self.user)
        self.north.deliver(sized("twice", 20), user=self.user)
        self.expect("Trash")
        self.assertEqual(self.subjects("Archive").count("twice"), 1)

    def test_a_rename_into_a_domain_with_a_policy_is_noted(self):
        renamed = "fay@tidy.example"
        self.north.cli("domain", "add", "tidy.example")
        self.north.cli("make-room", "on", "tidy.example")
        self.assertIn(f"to make room: {renamed}", self.north.cli("user", "rename", self.user, renamed).stderr)
        self.assertIn(f"to make room: {renamed}", self.north.cli("user", "set", renamed, "--quota", "500K").stderr)
        self.assertNotIn("to make room", self.north.cli("user", "set", renamed, "--quota", "5M").stderr)

    def test_new_mail_in_inbox_is_refused_rather_than_deleted(self):
        self.fill("Archive", 80, 2000)
        self.fill("INBOX", 6, 2001, 2002, 2003)
        self.expect("INBOX", 2001, 2002, 2003, "Your mailbox is almost full")
        self.north.cli("make-room", "on", self.user, "inbox")
        until("the oldest has gone", lambda: "2001" not in self.subjects("INBOX"))
        self.assert_refused(11)
        self.assertEqual(self.subjects("INBOX")[:3], ["2002", "2003", NOTICE])

    def test_mail_that_a_fast_clock_has_dated_is_not_taken_for_the_newest(self):
        self.fill("Archive", 60, 2000)
        self.fill("INBOX", 12, 2099, 2098)
        self.north.cli("make-room", "on", self.user, "INBOX")
        self.north.deliver(sized("new", 12), user=self.user)
        self.expect("INBOX", "new", NOTICE)

    def test_a_domains_policy_applies_to_a_limit_of_messages(self):
        self.north.cli("domain", "add", "example.net")
        self.user = self.cluster.add_user("eve@example.net")
        self.fill("Trash", 0, *range(2001, 2011))
        self.north.cli("make-room", "off", self.user)
        self.north.cli("make-room", "on", "Example.NET", "Lists/News")
        self.assertEqual(self.policy(), {"enabled": False, "folders": [], "inherited": False})
        self.north.cli("make-room", "default", self.user)
        self.assertEqual(self.policy(), {"enabled": True, "folders": ["Lists/News"], "inherited": True})
        self.assertIn("deleted to make room", self.north.cli("domain", "set", "example.net", "--messages", "10").stderr)
        self.expect("Trash", *range(2004, 2011))

    def test_both_sides_of_a_partition_delete_the_same_mail(self):
        self.north.cli("make-room", "on", self.user)
        self.fill("Trash", 21, 2001, 2002, 2003, 2004)
        self.cluster.settle((self.user,), 4)
        until("south has the policy", lambda: self.policy(self.south)["enabled"])
        self.cluster.cut(self.north, self.south)
        try:
            for node in self.cluster.members:
                node.deliver(sized(node.name, 8), user=self.user)
                self.expect("Trash", 2002, 2003, 2004, node=node)
        finally:
            self.cluster.heal_now(self.north, self.south)
        until("all mail has merged", lambda: set(self.subjects("INBOX")) == {NOTICE, "north", "south"})
        self.assertEqual(self.subjects("Trash"), ["2002", "2003", "2004"])

    def test_drafts_stay_and_undelete_warns(self):
        self.fill("Drafts", 85, 2000)
        self.assertIn("left alone", self.north.cli("make-room", "on", self.user, "Drafts", "Archive").stderr)
        self.fill("Archive", 7, 2001)
        self.expect("Archive")
        self.assertEqual(self.subjects("Drafts"), ["2000"])
        self.assertIn("make-room off", self.north.cli("undelete", self.user, "--folder", "Archive").stderr)

    def test_mistakes_are_named(self):
        self.fill("Trash", 0, 2001)
        self.assertIn("no folder Lsits", self.north.cli("make-room", "on", self.user, "Lsits").stderr)
        for words in (("nobody@example.org",), ("example.com",), (self.user, "a//b")):
            self.assertNotEqual(self.north.cli("make-room", "on", *words, check=False).returncode, 0)
        self.assertEqual(self.north.cli("make-room", "show", "example.org").stdout, "off\n")


if __name__ == "__main__":
    unittest.main()
