"""What clients see of a merge that renumbers messages, and what their old UIDs still reach."""

import base64
import concurrent.futures
import json
import poplib
import random
import re
import threading
import time
import unittest

from case import message
from nodes import Cluster, Member, until
from support import preload
from support.clock_offset import Later
from support.imap_lines import Lines, number
from support.jmap_client import Client
from support.sealing import seal

HOLD_S = 12  # merge.md, C1
MINE = ("a", "b", "c", "d")
EVERYTHING = sorted(("old", "other", *MINE))


class RenumberingCase(unittest.TestCase):
    """Each test begins in a partition, whose end renumbers north's four new messages."""

    @classmethod
    def make_member(cls, name, **more):
        return Member(name, listeners=("https", "pop3"), **more)

    @classmethod
    def setUpClass(cls):
        cls.cluster = cls.enterClassContext(Cluster("north", "south", make=cls.make_member))
        cls.north, cls.south = cls.cluster.members

    def add_user(self):
        return self.cluster.add_user(f"user{len(self.north.users)}@example.org")

    def new_messages(self):
        return map(message, MINE)

    def setUp(self):
        self.user = self.add_user()
        self.north.deliver(message("old"), user=self.user)
        self.cluster.settle([self.user], 1)
        self.cluster.cut(self.north, self.south)
        self.addCleanup(self.cluster.heal, self.north, self.south)
        self.north.deliver(*self.new_messages(), user=self.user)
        self.south.deliver(message("other"), user=self.user)
        self.old = self.uids()

    def uids(self, mailbox="INBOX"):
        return {subject: uid for uid, subject in self.north.names(self.user, mailbox).items()}

    def session(self, *commands, node=None, user=None):
        return self.enterContext(Lines(node or self.north, user or self.user, *commands))

    def pop3(self):
        client = poplib.POP3("127.0.0.1", self.north.port["pop3"])
        client.user(self.user)
        client.pass_("secret")
        return client

    def merge(self):
        self.cluster.heal_now(self.north, self.south)
        until("both nodes have merged",
              lambda: sorted(self.uids()) == EVERYTHING and self.south.names(self.user) == self.north.names(self.user))
        self.assertFalse(set(self.uids().values()) & {self.old[each] for each in MINE})

    def delay_link(self, seconds):
        for proxy in self.cluster.between(self.north, self.south):
            proxy.delay_s = seconds
            self.addCleanup(setattr, proxy, "delay_s", 0)

    def head(self):
        return next(ref for ref in self.north.refs() if self.user.partition("@")[0] in ref)

    def begin_merge(self):
        before = self.head()
        self.delay_link(0.3)
        self.cluster.heal(self.north, self.south)
        self.north.cli("cluster", "address", "south", self.cluster.address(self.north, self.south))
        until("north has merged", lambda: self.head() != before)

    def flagged(self):
        names = self.north.names(self.user)
        return sorted(names[int(uid)] for uid in self.north.do("SEARCH", "FLAGGED", user=self.user)[0].split())

    def check_one_change_and_old_uids(self):
        client = self.session("SELECT INBOX")
        client.send("t IDLE")
        client.read_to(r"^\+")
        self.delay_link(0.05)
        self.merge()
        self.assertEqual(client.read_to("EXISTS").splitlines(), [f"* {n} EXPUNGE" for n in (5, 4, 3, 2)] + ["* 6 EXISTS"])
        self.session("SELECT INBOX", f"UID STORE {self.old['a']} +FLAGS (\\Flagged)")
        self.assertEqual(self.flagged(), ["a"])

    def share(self):
        """Returns a guest, and INBOX by the guest's name for it."""
        guest = f"guest.{self.user}"
        self.north.cli("user", "add", guest, "--password-stdin", given="secret\n")
        self.north.users[guest] = "secret"
        self.session(f"SETACL INBOX {guest} lrswite")
        return guest, f'"Other Users/{self.user}/INBOX"'


class DuringTheMerge(RenumberingCase):
    def merge_beside(self, *steps):
        """Repeats each step in a thread of its own throughout a merge over a slow link."""
        is_over = threading.Event()

        def repeat(step):
            while not is_over.wait(0.01):
                step()

        self.delay_link(0.05)
        with concurrent.futures.ThreadPoolExecutor(len(steps)) as pool:
            running = [pool.submit(repeat, step) for step in steps]
            try:
                self.merge()
            finally:
                is_over.set()
            for each in running:
                each.result()

    def test_no_client_ever_misses_a_message(self):
        guest, shared = self.share()
        status, visitor, jmap = self.session(), self.session(user=guest), Client(self.north, self.user, "secret")
        resync, state = self.session("ENABLE QRESYNC", "SELECT INBOX"), jmap.call("Email/get", ids=[])["state"]
        known = f"{number('UIDVALIDITY', resync.said)} {number('HIGHESTMODSEQ', resync.said)}"
        notified = self.session("NOTIFY SET (personal (MessageNew MessageExpunge))")
        self.merge_beside(lambda: self.assertRegex(status.ok("STATUS INBOX (MESSAGES)"), "MESSAGES [56]"),
                          lambda: self.assertRegex(visitor.ok(f"STATUS {shared} (MESSAGES)"), "MESSAGES [56]"),
                          lambda: self.assertRegex(resync.ok(f"SELECT INBOX (QRESYNC ({known}))"), "[56] EXISTS"),
                          lambda: self.assertEqual(jmap.call("Email/changes", sinceState=state)["destroyed"], []))
        self.assertEqual(number("MESSAGES", notified.read_to("STATUS")), 6)

    def test_idle_reports_the_new_uids_with_the_removal_of_the_old(self):
        client = self.session("SELECT INBOX")
        client.send("t IDLE")
        client.read_to(r"^\+")
        self.merge_beside(lambda: None)
        self.assertEqual(client.read_to("EXISTS").splitlines(), [f"* {n} EXPUNGE" for n in (5, 4, 3, 2)] + ["* 6 EXISTS"])

    def test_qresync_and_notify_report_the_selected_mailbox_in_one_change(self):
        idle = self.session("ENABLE QRESYNC", "SELECT INBOX")
        idle.send("t IDLE")
        idle.read_to(r"^\+")
        notified = self.session("ENABLE QRESYNC", "SELECT INBOX", "NOTIFY SET (selected (MessageNew (UID) MessageExpunge))")
        self.merge_beside(lambda: None)
        for each in idle, notified:
            self.assertEqual(each.read_to("EXISTS").splitlines(), [f"* VANISHED {self.old['a']}:{self.old['d']}", "* 6 EXISTS"])
        idle.read_to("HIGHESTMODSEQ")
        self.assertNotIn("HIGHESTMODSEQ", notified.ok("NOTIFY NONE"))  # it has not asked for flag changes

    def test_no_poll_misses_a_message(self):
        imap, jmap = self.session("SELECT INBOX"), Client(self.north, self.user, "secret")
        emails = set(jmap.call("Email/query")["ids"])

        def by_noop():
            reply = imap.ok("NOOP")
            if "EXPUNGE" in reply:
                self.assertIn("* 6 EXISTS", reply)

        def by_pop3():
            client = self.pop3()
            self.assertIn(client.stat()[0], (5, 6))
            client.quit()

        self.merge_beside(by_noop, by_pop3, lambda: self.assertLessEqual(emails, set(jmap.call("Email/query")["ids"])))

    def test_jmap_pushes_no_state_that_lacks_a_message(self):
        jmap = Client(self.north, self.user, "secret")
        before = jmap.call("Email/get", ids=[])["state"]
        stream = self.enterContext(jmap.open("/jmap/events?types=Email&closeafter=no&ping=0"))
        self.merge_beside(lambda: None)
        events = (json.loads(line[5:]) for line in stream if line.startswith(b"data:"))
        pushed = next(state for each in events if (state := each["changed"][jmap.account]["Email"]) != before)
        changes = jmap.call("Email/changes", sinceState=pushed)
        self.assertEqual((changes["created"], changes["updated"], changes["destroyed"]), ([], [], []))

    def test_every_change_takes_effect_and_is_visible_at_once(self):
        imap, jmap, sets = self.session("SELECT INBOX"), Client(self.north, self.user, "secret"), {"imap": False, "jmap": False}
        email = jmap.call("Email/query", filter={"subject": "b"})["ids"][0]

        def by_imap():
            sets["imap"] ^= True
            imap.ok(f"STORE 2 {'+' if sets['imap'] else '-'}FLAGS (\\Flagged)")
            self.assertEqual(bool(re.search(r"SEARCH \d", other.ok("NOOP") + other.ok("UID SEARCH FLAGGED"))), sets["imap"])

        def by_jmap():
            sets["jmap"] ^= True
            jmap.call("Email/set", update={email: {"keywords/$seen": sets["jmap"] or None}})
            keywords = jmap.call("Email/get", ids=[email], properties=["keywords"])["list"][0]["keywords"]
            self.assertEqual("$seen" in keywords, sets["jmap"])

        other = self.session("EXAMINE INBOX")
        self.merge_beside(by_imap, by_jmap)


class AfterTheMerge(RenumberingCase):
    def test_exists_within_a_fetch_is_repeated_in_idle(self):
        client = self.session("SELECT INBOX")
        self.merge()
        self.assertIn("* 6 EXISTS", client.ok("UID FETCH 1 (FLAGS)"))
        for times in (1, 0):
            self.assertEqual(client.ok("IDLE\r\nDONE").count("* 6 EXISTS"), times)

    def replay(self, client):
        a, b, c, d = (self.old[each] for each in MINE)
        self.assertRegex(client.ok(f"UID COPY {a} Archive"), rf"COPYUID \d+ {a} ")
        client.ok(f"UID STORE {b} +FLAGS (\\Flagged)")
        self.assertRegex(client.ok(f"UID MOVE {c} Trash"), rf"COPYUID \d+ {c} ")
        client.ok(f"UID STORE {d} +FLAGS (\\Deleted)")
        client.ok(f"UID EXPUNGE {d}")
        self.cluster.settle([self.user], 6)
        self.assertEqual([sorted(self.uids(each)) for each in ("INBOX", "Archive", "Trash")],
                         [["a", "b", "old", "other"], ["a"], ["c"]])
        self.assertEqual(self.flagged(), ["b"])

    def test_offline_actions_take_effect_on_the_other_node(self):
        self.merge()
        self.replay(self.session("SELECT INBOX", node=self.south))

    def test_they_take_effect_in_a_session_from_before_the_merge(self):
        client = self.session("SELECT INBOX")
        self.merge()
        self.replay(client)

    def test_a_range_that_only_spans_old_uids_does_not_reach_them(self):
        self.merge()
        client = self.session("SELECT INBOX", f"UID STORE 1:{self.uids()['other']} +FLAGS (\\Flagged)")
        self.assertEqual(self.flagged(), ["old", "other"])
        client.ok(f"UID STORE {self.old['c']}:{self.old['a']} +FLAGS (\\Flagged)")
        self.assertEqual(self.flagged(), ["a", "b", "c", "old", "other"])

    def test_a_session_that_was_told_of_the_removal_reaches_nothing(self):
        told = self.session("SELECT INBOX")
        known = f"{number('UIDVALIDITY', told.said)} {number('HIGHESTMODSEQ', told.said)}"
        self.merge()
        self.assertIn("EXPUNGE", told.ok("NOOP"))
        for client in (told, self.session("ENABLE QRESYNC", f"SELECT INBOX (QRESYNC ({known}))")):
            client.ok(f"UID STORE {self.old['a']} +FLAGS (\\Flagged)")
        self.assertEqual(self.flagged(), [])

    def test_a_conditional_store_names_the_old_uid_as_modified(self):
        before = self.session("SELECT INBOX")
        known = number("HIGHESTMODSEQ", before.said)
        self.merge()
        for client in (before, self.session("SELECT INBOX")):
            reply = client.ok(f"UID STORE {self.old['a']} (UNCHANGEDSINCE {known}) +FLAGS (\\Flagged)")
            self.assertIn(f"[MODIFIED {self.old['a']}]", reply)
        self.assertEqual(self.flagged(), [])

    def test_a_guest_moves_by_an_old_uid_and_a_draft_is_replaced_by_one(self):
        guest, shared = self.share()
        self.merge()
        self.assertRegex(self.session(f"SELECT {shared}", f"UID MOVE {self.old['a']} Archive", user=guest).said,
                         rf"COPYUID \d+ {self.old['a']} ")
        self.assertEqual(list(self.north.names(guest, "Archive").values()), ["a"])
        self.session("SELECT INBOX", f"UID REPLACE {self.old['b']} INBOX {{{len(message('e'))}+}}\r\n{message('e').decode()}")
        self.assertEqual(sorted(self.uids()), ["c", "d", "e", "old", "other"])

    def test_pop3_deletes_a_message_that_was_renumbered_during_the_session(self):
        client = self.pop3()
        client.dele(2)
        self.merge()
        client.quit()
        self.assertEqual(sorted(self.uids()), EVERYTHING[1:])


class AfterARestart(RenumberingCase):
    def test_an_old_uid_reaches_a_message_whose_uid_has_changed_again(self):
        self.merge()
        self.north.stop()
        self.north.start()
        until("north takes changes again", lambda: self.north.is_linked(self.south))
        self.session("SELECT INBOX", f"UID MOVE {self.uids()['a']} INBOX")
        self.session("SELECT INBOX", f"UID STORE {self.old['a']} +FLAGS (\\Flagged)")
        self.assertEqual(self.flagged(), ["a"])


class WithAWrongClock(RenumberingCase):
    @classmethod
    def setUpClass(cls):
        cls.later = cls.enterClassContext(Later())
        super().setUpClass()

    @classmethod
    def make_member(cls, name):
        return super().make_member(name, serve_env=cls.later.env if name == "north" else None)

    def check(self, days):
        self.later.set_wrong(days * 86400)
        self.addCleanup(self.later.set_wrong, 0)
        self.check_one_change_and_old_uids()
        self.later.set_wrong(0)
        self.session("SELECT INBOX", f"UID STORE {self.old['b']} +FLAGS (\\Flagged)", node=self.south)
        self.session("SELECT INBOX", f"UID STORE {self.old['c']} +FLAGS (\\Flagged)")
        self.cluster.settle([self.user], 6)
        self.assertEqual(self.flagged(), ["a", "b", "c"])

    def test_a_year_ahead(self):
        self.check(365)

    def test_a_year_behind(self):
        self.check(-365)

    def test_a_clock_that_is_ahead_expires_no_old_uid(self):
        self.merge()
        self.cluster.cut(self.north, self.south)
        for node in self.cluster.members:
            node.deliver(message(node.name), user=self.user)
        self.later.set_wrong(365 * 86400)
        self.addCleanup(self.later.set_wrong, 0)
        self.cluster.heal_now(self.north, self.south)
        self.cluster.settle([self.user], 8)
        self.session("SELECT INBOX", f"UID STORE {self.old['a']} +FLAGS (\\Flagged)")
        self.assertEqual(self.flagged(), ["a"])


class OfSealedMail(RenumberingCase):
    def add_user(self):
        user = super().add_user()
        seal(self.north, user)
        return user

    def test_it_is_one_change_and_old_uids_are_followed(self):
        self.check_one_change_and_old_uids()


class OfALargeMessage(RenumberingCase):
    def new_messages(self):
        body = base64.encodebytes(random.randbytes(22_000_000)).decode().replace("\n", "\r\n")
        return [message(MINE[0], body), *map(message, MINE[1:])]

    def test_it_stays_visible_while_its_transfer_outlasts_the_hold(self):
        client = self.session("SELECT INBOX")
        for proxy in self.cluster.between(self.north, self.south):
            proxy.rate = 1_000_000
        self.cluster.heal_now(self.north, self.south)
        until("the merge is shown", lambda: self.is_merged(client), 3 * HOLD_S)
        self.session("SELECT INBOX", f"UID STORE {self.old['a']} +FLAGS (\\Flagged)")
        self.assertEqual(self.flagged(), ["a"])

    def is_merged(self, client):
        count = number("MESSAGES", client.ok("STATUS INBOX (MESSAGES)"))
        self.assertIn(count, (5, 6))
        return count == 6


class Interrupted(RenumberingCase):
    """North has merged, and waits for the UIDs from south."""

    @classmethod
    def setUpClass(cls):
        cls.shim = cls.enterClassContext(preload.shared_object("faults/shim.c"))
        super().setUpClass()

    @classmethod
    def make_member(cls, name):
        (cls.shim.parent / name).touch()
        return super().make_member(name, serve_env={"LD_PRELOAD": str(cls.shim), "SHIM_CONTROL": str(cls.shim.parent / name)})

    def check_end(self):
        self.delay_link(0)
        self.merge()
        self.cluster.settle([self.user], 6)
        self.session("SELECT INBOX", f"UID STORE {self.old['a']} +FLAGS (\\Flagged)")
        self.assertEqual(self.flagged(), ["a"])

    def test_a_node_that_is_killed_shows_all_mail_at_the_first_login(self):
        self.begin_merge()
        self.north.kill()
        self.cluster.sever(self.north, self.south)
        self.north.start()
        self.assertLessEqual({"old", *MINE}, set(self.uids()))
        self.check_end()

    def test_a_full_disk_hides_no_mail(self):
        client = self.session("SELECT INBOX")
        self.begin_merge()
        (self.shim.parent / "north").write_text("pwrite ENOSPC")
        self.assertIn("t NO", client.ask("STORE 1 +FLAGS (\\Seen)"))
        end = time.monotonic() + HOLD_S + 2
        until("a hold on a sound disk would be over",
              lambda: self.assertRegex(client.ok("STATUS INBOX (MESSAGES)"), "MESSAGES [56]") or time.monotonic() > end)
        self.assertLessEqual({"old", *MINE}, set(self.uids()))
        (self.shim.parent / "north").write_text("")
        self.check_end()


class Overdue(RenumberingCase):
    """South cannot assign the UIDs, and north sleeps through the time in which it would have done so."""

    @classmethod
    def setUpClass(cls):
        cls.later = cls.enterClassContext(Later(waits=True))
        cls.shim = cls.enterClassContext(preload.shared_object("faults/shim.c"))
        cls.disk = cls.shim.parent / "overdue"
        cls.disk.touch()
        super().setUpClass()

    @classmethod
    def make_member(cls, name):
        faulty = {"LD_PRELOAD": str(cls.shim), "SHIM_CONTROL": str(cls.disk)}
        return super().make_member(name, serve_env=cls.later.env if name == "north" else faulty)

    def test_it_is_a_health_finding_for_an_hour(self):
        self.north.cli("config", "set", "writer_patience", "60")
        self.disk.write_text("pwrite ENOSPC")
        self.begin_merge()
        self.assertNotIn("renumbering-failed", self.north.health())
        self.later.go_on(120)
        until("it is reported", lambda: "renumbering-failed" in self.north.health())
        self.cluster.cut(self.north, self.south)
        self.disk.write_text("")
        until("north shows all mail", lambda: sorted(self.uids()) == EVERYTHING)
        self.later.go_on(3600)
        self.assertNotIn("renumbering-failed", self.north.health())
