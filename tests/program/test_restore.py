"""Point-in-time restore of mail: `posthorn restore`."""

import json
import re
import time
import unittest

from case import ADA, NodeCase, message
from nodes import Cluster, until

EX_USAGE = 64


def now():
    """Returns the current time once that second has passed, so that later events have a later timestamp."""
    moment = int(time.time())
    while time.time() < moment + 1:
        time.sleep(moment + 1 - time.time())
    return f"{time.strftime('%Y-%m-%dT%H:%M:%S', time.gmtime(moment))}Z"


def day_of(moment):
    return moment.split("T")[0]


class RestoreCase(NodeCase):
    def bring(self, *subjects, mailbox="INBOX"):
        client = self.imap()
        for subject in subjects:
            self.ok(client.append(mailbox, "(\\Flagged \\Seen work)", '"22-Nov-2026 10:00:00 +0000"', message(subject)))

    def shown(self, mailbox):
        """Returns {subject: (flags, date)}, or None if there is no such mailbox."""
        client = self.imap()
        if client.select(f'"{mailbox}"')[0] != "OK":
            return None
        found = {}
        for part in self.ok(client.fetch("1:*", "(FLAGS INTERNALDATE BODY.PEEK[HEADER.FIELDS (SUBJECT)])")):
            if isinstance(part, tuple):
                flags = set(re.search(rb"FLAGS \((.*?)\)", part[0])[1].decode().split()) - {"\\Recent"}
                date = re.search(rb'INTERNALDATE "(.*?)"', part[0])[1].decode()
                found[part[1].decode().split(":", 1)[1].strip()] = (flags, date)
        return found

    def do(self, mailbox, command, subject, *more):
        client = self.imap()
        self.select(client, f'"{mailbox}"')
        uids = self.uids(client, "HEADER", "Subject", f'"{subject}"')
        self.assertEqual(len(uids), 1, (mailbox, subject))
        if command == "EXPUNGE":
            self.ok(client.uid("STORE", str(uids[0]), "+FLAGS", "(\\Deleted)"))
            self.ok(client.expunge())
        else:
            self.ok(client.uid(command, str(uids[0]), *more))

    def restore(self, *words, code=0):
        done = self.node.cli("restore", ADA, *words, check=False)
        self.assertEqual(done.returncode, code, (words, done))
        return done.stderr if code else done.stdout

    def check_mistakes(self):
        """Mail is deleted, moved and emptied out of the trash, and a mailbox is deleted; all of it is restored."""
        as_it_was = {"\\Flagged", "\\Seen", "work"}, "22-Nov-2026 10:00:00 +0000"
        self.ok(self.imap().create("Letters/Old"))
        self.bring("stays", "is deleted", "is thrown away", "is filed")
        self.bring("goes with its mailbox", mailbox="Letters/Old")
        then = now()
        self.bring("comes later")
        self.do("INBOX", "EXPUNGE", "is deleted")
        self.do("INBOX", "MOVE", "is thrown away", "Trash")
        self.do("Trash", "EXPUNGE", "is thrown away")
        self.do("INBOX", "MOVE", "is filed", "Archive")
        self.ok(self.imap().delete("Letters/Old"))
        self.bring("is deleted, too")
        self.do("INBOX", "EXPUNGE", "is deleted, too")
        self.node.cli("checkpoint")
        before = self.shown("INBOX")

        top = f"Restored {day_of(then)}"
        dry = self.restore("--at", then, "--dry-run")
        self.assertRegex(dry, r"(?m)^2026-11-22T10:00:00Z INBOX \d+, \d+ B, from Sender <sender@example.net>: is filed$")
        self.assertIn(f"3 messages from INBOX would be restored to {top}/INBOX\n", dry)
        self.assertIn(f"1 message from Letters/Old would be restored to {top}/Letters/Old\n", dry)
        self.assertIsNone(self.shown(f"{top}/INBOX"))

        self.assertIn(f"3 messages from INBOX were restored to {top}/INBOX\n", self.restore("--at", then))
        self.assertEqual(self.shown(f"{top}/INBOX"),
                         {name: as_it_was for name in ("is deleted", "is thrown away", "is filed")})
        self.assertEqual(self.shown(f"{top}/Letters/Old"), {"goes with its mailbox": as_it_was})
        self.assertIsNone(self.shown(f"{top}/Trash"))
        self.assertEqual(self.shown("INBOX"), before)
        self.assertIn(f"{top}/INBOX".encode(), b"".join(self.ok(self.imap().lsub())))

        # Nothing is duplicated.
        self.assertEqual(self.restore("--at", then),
                         f"All mail that existed at {then} is still in place, or was already restored.\n")
        self.assertEqual(len(self.shown(f"{top}/INBOX")), 3)

        came = json.loads(self.restore("--at", then, "--folder", "inbox", "--into", "Back", "--json"))
        self.assertEqual({(entry["mailbox"], entry["into"], entry["subject"]) for entry in came},
                         {("INBOX", "Back", name) for name in ("is deleted", "is thrown away", "is filed")})
        self.assertEqual(len(self.shown("Back")), 3)
        return then


class FromHistory(RestoreCase):
    def test_mistakes_are_undone(self):
        self.check_mistakes()

    def test_a_draft_comes_back_too(self):
        self.bring("half written", mailbox="Drafts")
        then = now()
        self.do("Drafts", "EXPUNGE", "half written")
        self.restore("--at", then, "--folder", "Drafts", "--into", "Drafts")
        self.assertIn("half written", self.shown("Drafts"))

    def test_a_renamed_mailbox_is_where_it_was(self):
        self.ok(self.imap().create("Plans"))
        self.bring("a plan", mailbox="Plans")
        then = now()
        self.ok(self.imap().rename("Plans", "Projects"))
        self.assertIn("All mail that was in Plans", self.restore("--at", then, "--folder", "Plans"))

    def test_what_makes_no_sense_is_refused(self):
        for words in ([], ["--at", "soon"], ["--at", "2999-01-01"], ["--at", "1h", "--into", "a//b"]):
            self.restore(*words, code=EX_USAGE)
        self.assertRegex(self.restore("--at", "2020-02-02", code=1), "there was no mail at 2020-02-02T.*  History begins at 2")
        self.assertIn("there was no mailbox Nowhere at", self.restore("--at", now(), "--folder", "Nowhere", code=1))
        self.assertIn("there is no user", self.node.cli("restore", "x@example.org", "--at", "1h", check=False).stderr)

    def test_a_stopped_node_brings_it_back_too(self):
        self.bring("gone tomorrow")
        then = now()
        self.do("INBOX", "EXPUNGE", "gone tomorrow")
        self.node.stop()
        self.assertIn("gone tomorrow", self.restore("--at", then, "--dry-run"))
        self.restore("--at", then, "--into", "After a stop")
        self.node.start()
        self.assertEqual(list(self.shown("After a stop/INBOX")), ["gone tomorrow"])


class FromDeletedMail(RestoreCase):
    settings = "history = 1\n"

    def test_mistakes_are_undone(self):
        self.check_mistakes()

    def test_longer_ago_than_kept(self):
        self.bring("first")
        self.bring("second")
        self.node.cli("checkpoint")
        said = self.restore("--at", "2020-02-02", code=1)
        since = re.fullmatch(r"posthorn: the state of 2020-02-02T\S+ is no longer retained\.  "
                             r"The oldest available state is from (\S+): --at \1\n", said)[1]
        self.restore("--at", since)


class NothingKept(RestoreCase):
    settings = "history = 1\nkeep_deleted = 0\n"

    def test_it_says_from_when_on(self):
        self.bring("first")
        then = now()
        self.bring("second")
        self.node.cli("checkpoint")
        since = re.search(r"--at (\S+)\n", self.restore("--at", then, code=1))[1]
        self.assertGreater(since, then)
        self.restore("--at", since)


class TwoNodes(unittest.TestCase):
    def test_what_each_had_while_they_were_apart_comes_back(self):
        with Cluster("north", "south") as cluster:
            north, south = cluster.members
            north.deliver(message("both had this"))
            cluster.settle()
            cluster.cut(north, south)
            north.deliver(message("only north had this"))
            south.deliver(message("only south had this"))
            then = now()
            for node in (north, south):
                uids = ",".join(map(str, node.names()))
                node.do("STORE", uids, "+FLAGS", "(\\Deleted)")
                node.do("EXPUNGE", uids)
            cluster.heal(north, south)
            cluster.settle()
            south.stop()
            refused = south.cli("restore", ADA, "--at", then, "--into", "Back", check=False)
            self.assertEqual((refused.returncode, "the node must be running" in refused.stderr), (1, True))
            south.start()
            south.cli("restore", ADA, "--at", then, "--into", "Back")
            cluster.settle()
            until("all is back", lambda: sorted(north.names(mailbox="Back/INBOX").values()) ==
                  ["both had this", "only north had this", "only south had this"])
