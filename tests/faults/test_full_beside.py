"""The disk of one node of a cluster is full: it says so and passes clients to the other, which goes on; then there is room."""

import imaplib
import random
import re
import smtplib
import time
import unittest

from case import ADA, message
from nodes import Cluster, Member, until
from support.attachments import attachment, with_attachment
from support.member_record import record
from support.placement import PlacementCase
from test_disk import build_shim

COPY_S = 1      # an acknowledgement waits so long for the copy that does not come
SLACK_S = 1.5
OFFERED_S = 40  # less than a large message waits for a peer that is storing it
FLOOD = 300     # messages that come while the node is away …
LINES = 800     # … of so many lines: more than are fetched with the state that has them
NO_ROOM = "No space left on device"


class FullBeside(unittest.TestCase):
    def setUp(self):
        shim = build_shim(type(self))
        self.control = shim.parent / f"control-{self.id()}"
        self.plan("")
        env = {"LD_PRELOAD": str(shim), "SHIM_CONTROL": str(self.control)}
        self.cluster = self.enterContext(Cluster(
            "north", "south", make=lambda name: Member(name, serve_env=env if name == "south" else None)))
        self.north, self.south = self.cluster.members
        self.north.deliver(message("before"))
        self.cluster.settle(messages=1)
        # It comes soon after the join.  While a peer fetches anything, mail waits longer for its copy.
        until("south has its spare lane", lambda: record(self.south, self.south).count("\nlane ") == 2)

    def plan(self, text):
        self.control.write_text(text)

    def fill(self):
        self.session = self.enterContext(self.south.reading())  # a later one may be passed to north
        self.log_began = len(self.south.log())
        self.plan("pwrite ENOSPC")
        self.addCleanup(self.plan, "")

    def log(self):
        return self.south.log()[self.log_began:]

    def south_says_no(self):
        with smtplib.LMTP("127.0.0.1", self.south.port["lmtp"], local_hostname="client.example") as client:
            with self.assertRaises((smtplib.SMTPRecipientsRefused, smtplib.SMTPDataError)) as refused:
                client.sendmail("sender@example.net", [ADA], message("refused"))
        error = refused.exception
        code = error.smtp_code if isinstance(error, smtplib.SMTPDataError) else next(iter(error.recipients.values()))[0]
        self.assertEqual(code, 452)
        for answer in (self.session.append("INBOX", None, None, message("refused")),
                       self.session.uid("STORE", "1", "+FLAGS", "(\\Flagged)")):
            self.assertEqual(answer[0], "NO")
            self.assertRegex(answer[1][0], rb"^\[(OVERQUOTA|LIMIT|UNAVAILABLE)\]")

    def south_shows_all(self, messages):
        self.assertEqual(self.south.names(), self.north.names())
        self.assertEqual(len(self.south.names()), messages)

    def north_goes_on(self):
        """Returns how many messages there are more."""
        times = []
        for number in range(3):
            began = time.monotonic()
            self.north.deliver(message(f"meanwhile {number}"))
            times.append(time.monotonic() - began)
        began = time.monotonic()
        self.north.do("STORE", "1", "+FLAGS", "(\\Seen)")
        times.append(time.monotonic() - began)
        print(f"beside a node whose disk is full a change takes {max(times):.2f} s at the longest")
        self.assertLess(max(times), COPY_S + SLACK_S)
        return 3

    def whole_again(self, messages):
        self.south.deliver(message("south has room"))
        self.north.deliver(message("north as ever"))
        took = self.cluster.settle(messages=messages + 2)
        self.assertNotIn("refused", self.south.names().values())
        self.cluster.check_refs()
        for node in self.cluster.members:
            self.assertEqual(node.cli("fsck").stdout, "no damage found\n")
        return took

    def test_the_trace_shows_refusals_that_it_cannot_write_yet(self):
        self.fill()
        self.south_says_no()
        until("writing the trace fails", lambda: "trace-not-written" in self.log())
        self.assertRegex(self.north.cli("trace", "--outcome", "refused").stdout, f"south.* 452 .*{NO_ROOM}")
        self.plan("")
        until("the trace is written", lambda: "trace-written-again" in self.log())

    def test_while_changes_come(self):
        self.fill()
        messages = 1 + self.north_goes_on()
        self.south_says_no()
        self.south_shows_all(messages)
        self.assertIn(NO_ROOM, self.log())
        self.assertTrue(self.north.is_linked(self.south))
        self.plan("")
        began = time.monotonic()
        self.cluster.settle(messages=messages)
        print(f"equal {time.monotonic() - began:.1f} s after there is room")
        self.whole_again(messages)

    def test_mail_without_its_second_copy_is_logged_and_reported(self):
        self.fill()
        self.north.deliver(message("meanwhile"))
        self.assertIn(f" warn copy-late user={ADA} ", self.north.log())
        finding = until("north reports it", lambda: self.north.health().get("peer-late"))
        self.assertIn("south.example.org is connected, but does not confirm new mail", finding["problem"])
        self.plan("")
        self.cluster.settle(messages=2)
        until("the warning ends", lambda: "peer-late" not in self.north.health())

    def test_a_large_message_does_not_wait_while_it_is_offered_again(self):
        self.fill()
        with smtplib.LMTP("127.0.0.1", self.north.port["lmtp"], local_hostname="client.example", timeout=OFFERED_S) as client:
            client.sendmail("sender@example.net", [ADA], with_attachment("large", attachment(1, 1 << 20)))
        self.assertIn(f" warn copy-late user={ADA} ", self.north.log())

    def test_while_it_catches_up(self):
        self.cluster.cut(self.north, self.south)
        self.north.deliver(*(message(f"meanwhile {number}") for number in range(FLOOD)))
        self.fill()
        self.cluster.heal_now(self.north, self.south)
        until("it is said", lambda: NO_ROOM in self.log())
        self.south_says_no()
        self.south_shows_all(1 + FLOOD)
        self.plan("")
        began = time.monotonic()
        self.cluster.settle(messages=1 + FLOOD)
        print(f"what a node missed is there {time.monotonic() - began:.1f} s after there is room")
        self.whole_again(1 + FLOOD)

    def test_while_messages_are_still_to_come(self):
        """The mailbox is shown, its messages lack: they come when the node is started again."""
        self.cluster.cut(self.north, self.south)
        rng = random.Random(self.id())
        self.north.deliver(*(message(f"large {number}", "".join(f"{rng.randbytes(30).hex()}\r\n" for _ in range(LINES)))
                             for number in range(FLOOD)))
        for proxy in self.cluster.between(self.north, self.south):
            proxy.rate = 2 << 20
        self.cluster.heal_now(self.north, self.south)
        until("the mailbox is there", lambda: self.count() == 1 + FLOOD)
        self.assertGreater(self.south.links()["north"]["incoming_octets"], 0)
        self.fill()
        until("it is said", lambda: NO_ROOM in self.log())
        with self.south.reading(readonly=True) as client:
            self.assertEqual(client.uid("FETCH", "1", "(BODY.PEEK[])")[0], "OK")
        self.north_goes_on()
        for proxy in self.cluster.between(self.north, self.south):
            proxy.rate = None
        self.plan("")
        self.south.stop()
        self.south.start()
        began = time.monotonic()
        self.cluster.settle(messages=4 + FLOOD)
        print(f"what lacked has come {time.monotonic() - began:.1f} s after the start")
        self.whole_again(4 + FLOOD)

    def count(self):
        try:
            return int(re.search(rb"MESSAGES (\d+)", next(status for status in self.south.statuses()
                                                         if b"INBOX" in status))[1])
        except imaplib.IMAP4.error:
            return 0


class FullHolder(PlacementCase):
    @classmethod
    def setUpClass(cls):
        cls.shim = build_shim(cls)
        super().setUpClass()

    @classmethod
    def make_member(cls, name):
        cls.plan(name, "")
        env = {"LD_PRELOAD": str(cls.shim), "SHIM_CONTROL": str(cls.shim.parent / name)}
        return Member(name, serve_env=env, listeners=("submission",))

    @classmethod
    def plan(cls, name, text):
        (cls.shim.parent / name).write_text(text)

    def fill(self, holder, user):
        self.plan(holder.name, "pwrite ENOSPC")
        self.addCleanup(self.plan, holder.name, "")
        self.assertRaises(smtplib.SMTPException, holder.deliver, message("refused"), user=user)
        # The second takes the place of the first once replication has tried to write again.
        self.assertEqual(len({"write-failed", "disk-full"} & set(holder.health())), 1)

    def submit(self, server, user):
        with smtplib.SMTP("127.0.0.1", server.port["submission"], local_hostname="client.example") as client:
            client.login(user, "secret")
            client.sendmail(user, [ADA], f"From: {user}\r\nSubject: sent\r\n\r\nHello.\r\n")

    def test_mail_goes_to_the_holder_that_has_space(self):
        user = self.add_user()
        front = self.others(user)[0]
        self.submit(front, user)
        taken_over = f"session-taken-over .*user={user}"
        first = until("it is logged", lambda: [one for one in self.holders(user) if re.search(taken_over, one.log())])[0]
        self.fill(first, user)
        front.deliver(message("inbound"), user=user)
        self.assertNotIn("mail-spooled", front.log())  # which a sealed user's mail cannot be
        self.submit(front, user)

    def test_a_full_holder_is_still_asked_if_there_is_no_other(self):
        user = self.add_user(on=[self.north])
        self.fill(self.north, user)
        self.plan("north", "")
        self.submit(self.south, user)
