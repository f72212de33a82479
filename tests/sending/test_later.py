"""Scheduled sending (FUTURERELEASE, RFC 4865)."""

import email
import email.utils
import time

from apart import ApartCase, waits
from case import ADA, BOB
from nodes import until
from support.clock_offset import Later
from support.sending_node import EVE, letter

DAY_S = 86400


class SendLater(ApartCase):
    def setUp(self):
        self.later = self.enterContext(Later())
        self.enter("never", serve_env=self.later.env)
        for subject in ("plans", "regretted"):
            self.north.send(letter(subject), to=[EVE, BOB], mail_options=[f"HOLDFOR={DAY_S}"])
        until("they are in Outbox everywhere", lambda: all(
            "Outbox" in "".join(node.mailboxes()) and sorted(node.names(mailbox="Outbox").values()) == ["plans", "regretted"]
            for node in self.cluster.members))

    def go_on(self, seconds):
        self.later.go_on(seconds)
        self.north.deliver(letter("nudge"))  # a change makes the node check the clock

    def test_it_goes_when_it_is_time(self):
        self.south.do("MOVE", str(self.south.uid_of("regretted", mailbox="Outbox")), "Drafts", mailbox="Outbox")
        self.cluster.settle()
        self.go_on(DAY_S // 2)  # longer than any retry interval
        until("one is dropped", lambda: len(waits(self.north)) == 1)
        self.north.stop()
        self.north.start()
        self.cluster.heal_now(self.north, self.south)
        self.assertEqual((self.relay.mails, self.north.names(BOB), self.north.names(mailbox="Sent")), ([], {}, {}))
        self.go_on(DAY_S // 2)
        self.assertEqual([to for _, to, _ in self.relay.wait(1)], [[EVE]])
        until("bob has it", lambda: list(self.north.names(BOB).values()) == ["plans"])
        until("there is a copy of what was sent", lambda: list(self.north.names(mailbox="Sent").values()) == ["plans"])
        self.assertEqual(len(self.relay.mails), 1)
        self.assertEqual(set(self.north.names().values()), {"nudge"})  # no delay warning was sent

    def stored(self, user, mailbox):
        with self.north.reading(user, mailbox, readonly=True) as client:
            return [part[1] for part in client.uid("FETCH", "1:*", "BODY.PEEK[]")[1] if isinstance(part, tuple)]

    def assert_dated_and_filed(self, n, leaves_s):
        """Eve is in To, and Bob only in the envelope."""
        self.relay.wait(n)
        until("all copies exist", lambda: len(self.stored(BOB, "INBOX")) == len(self.stored(ADA, "Sent")) == n)
        received = [octets for _, _, octets in self.relay.mails] + self.stored(BOB, "INBOX")
        for copies, bcc in ((received, None), (self.stored(ADA, "Sent"), [BOB])):
            for message in map(email.message_from_bytes, copies):
                date, = message.get_all("Date")
                self.assertAlmostEqual(email.utils.parsedate_to_datetime(date).timestamp(), leaves_s, delta=300)
                self.assertEqual(message.get_all("Bcc"), bcc)

    def test_it_has_the_date_at_which_it_leaves_and_sent_keeps_the_bcc(self):
        self.go_on(DAY_S)
        self.assert_dated_and_filed(2, time.time() + DAY_S)

    def test_mail_that_is_sent_early_is_not_dated_ahead(self):
        self.go_on(DAY_S // 2)
        self.north.cli("queue", "retry", waits(self.north)[0]["id"])
        self.assert_dated_and_filed(1, time.time() + DAY_S // 2)

    def assert_scheduled(self, messages):
        self.cluster.settle()
        self.assertEqual(self.north.cli("queue", "list").stdout.count("  scheduled for "), 2 * messages)

    def test_only_a_retry_by_id_sends_it_early(self):
        self.assertEqual(self.south.cli("queue", "retry").stdout, "retrying 0 messages now\n2 will be sent as scheduled\n")
        self.assertIn(f"{EVE}  will be sent as scheduled\n", self.south.cli("queue", "retry", ADA).stdout)
        self.assert_scheduled(2)
        self.south.cli("queue", "retry", waits(self.south)[0]["id"])
        until("one is sent", lambda: len(waits(self.north)) == 1)
        self.assert_scheduled(1)
        self.assertEqual(len(self.relay.mails), 1)

    def test_it_keeps_its_time_through_a_hold(self):
        self.south.cli("queue", "hold", ADA)
        self.assert_scheduled(0)
        self.assertIn("will be sent as scheduled", self.south.cli("queue", "retry", waits(self.south)[0]["id"]).stdout)
        self.assert_scheduled(1)
        self.assertIn("1 will be sent as scheduled\n1 left on hold", self.south.cli("queue", "retry", "--deferred").stdout)
        self.assertIn("2 will be sent as scheduled", self.south.cli("queue", "retry").stdout)
        self.assert_scheduled(2)
        self.assertEqual(self.relay.mails, [])
        self.go_on(DAY_S)
        self.assertEqual([to for _, to, _ in self.relay.wait(2)], [[EVE]] * 2)
        until("Bob has both", lambda: sorted(self.north.names(BOB).values()) == ["plans", "regretted"])

    def test_overdue_mail_is_retried(self):
        self.cluster.settle()
        self.north.stop()
        self.later.go_on(DAY_S + 60)
        self.assertIn("2 not retried yet: the sending node is unreachable", self.south.cli("queue", "retry").stdout)
