"""Mail that an alias or a script passes on, and that nobody takes there: it does not vanish."""

import email
import email.policy
import smtplib
import unittest

from case import ADA, message
from dns_server import DnsServer
from nodes import Cluster, until
from relay import Halt, Relay
from sender import FAY, Sender

GOOD, FORGED, JUNK = "eve@good.example", "eve@elsewhere.example", "eve@careful.example"
ZONES = {
    "good.example": '@ TXT "v=spf1 ip4:127.0.0.1 -all"\n',
    "elsewhere.example": '@ TXT "v=spf1 -all"\n',
    "careful.example": '@ TXT "v=spf1 -all"\n_dmarc TXT "v=DMARC1; p=quarantine"\n',
    "example.net": "",
}
NOBODY = "550 5.1.1 no such user"


class Returned(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.dns = cls.enterClassContext(DnsServer(ZONES))

    def setUp(self):
        self.relay = self.enterContext(Relay())
        settings = self.dns.setting + "spam { trusted = {} }\n"
        self.node = self.enterContext(Cluster("north", make=lambda name: Sender(name, settings=settings))).members[0]
        self.node.add_route("out", self.relay.port)
        self.node.cli("route", "use", "--via", "out")

    def put(self, script):
        self.node.cli("sieve", "put", ADA, "main", given=script)
        self.node.cli("sieve", "activate", ADA, "main")

    def bring(self, subject, sender, to=ADA):
        octets = message(subject).replace(b"sender@example.net", (sender or GOOD).encode())
        with smtplib.SMTP("127.0.0.1", self.node.port["smtp"], local_hostname="client.example") as client:
            client.sendmail(sender, [to], octets)
        return octets

    def refused(self, subject, sender, to=ADA, times=1):
        """Brings a message that the next server refuses, and waits until nothing is left to do."""
        before = self.node.log().count("mail-refused")
        self.relay.answers["RCPT"] = [NOBODY] * times
        octets = self.bring(subject, sender, to)
        until("it is refused", lambda: self.node.log().count("mail-refused") == before + times)
        until("nothing waits", lambda: self.node.cli("queue", "list", "--json").stdout.strip() == "[]")
        return octets

    def test_the_sender_hears_what_became_of_mail_for_an_alias(self):
        self.node.cli("alias", "add", "club@example.org", FAY)
        self.refused("a question", GOOD, "club@example.org")
        (sender, to, octets), = self.relay.wait(1)
        bounce = email.message_from_bytes(octets, policy=email.policy.default)
        self.assertEqual((sender, to, bounce["To"], bounce["Subject"]), ("", [GOOD], GOOD, "Not delivered: a question"))
        for words in (FAY, "Mail for club@example.org is passed on to this address.", NOBODY):
            self.assertIn(words, bounce.get_body().get_content())

    def test_a_script_that_kept_no_copy_gets_the_message_back_once(self):
        self.put(f'redirect "{FAY}"; redirect "gus@example.com";')
        octets = self.refused("for two", FORGED, times=2)
        until("both are settled", lambda: self.node.log().count("mail-kept") == 2)
        (uid, subject), = self.node.names().items()
        with self.node.reading() as client:
            kept = client.uid("FETCH", str(uid), "BODY.PEEK[]")[1][0][1]
        self.assertEqual(subject, "for two")
        self.assertTrue(kept.startswith(f"Return-Path: <{FORGED}>\r\nDelivered-To: {ADA}\r\n".encode()), kept)
        self.assertTrue(kept.endswith(octets))

    def test_only_a_sender_who_may_be_real_is_told(self):
        self.put(f'redirect "{FAY}";')
        for subject, sender in (("forged", FORGED), ("junk", JUNK), ("a bounce", ""), ("real", GOOD)):
            self.refused(subject, sender)
        until("all are kept", lambda: self.node.log().count("mail-kept") == 4)
        self.assertEqual([to for _, to, _ in self.relay.wait(1)], [[GOOD]])
        self.assertEqual(sorted(self.node.names().values()), ["a bounce", "forged", "real"])
        self.assertEqual(list(self.node.names(mailbox="Junk").values()), ["junk"])

    def test_a_script_that_kept_a_copy_gets_no_second_one(self):
        self.put(f'require "copy"; redirect :copy "{FAY}";')
        self.refused("kept anyway", GOOD)
        self.relay.wait(1)
        self.assertEqual(list(self.node.names().values()), ["kept anyway"])

    def test_a_user_who_was_removed_meanwhile_gets_nothing_back(self):
        self.put(f'redirect "{FAY}";')
        halt = Halt(NOBODY)
        self.addCleanup(halt.go.set)
        self.relay.answers["RCPT"] = [halt]
        self.bring("too late", GOOD)
        until("it is on its way", halt.came.is_set)
        self.node.cli("user", "remove", "--with-mail", ADA)
        halt.go.set()
        self.assertEqual(self.relay.wait(1)[0][:2], ("", [GOOD]))
        self.assertNotIn("mail-kept", self.node.log())

    def test_a_script_can_keep_junk_back(self):
        self.put(f'require "spamtest";\nif not spamtest "10" {{ redirect "{FAY}"; }}')
        self.bring("junk", JUNK)
        octets = self.bring("good", GOOD)
        self.assertTrue(self.relay.wait(1)[0][2].endswith(octets))
        self.assertEqual((self.node.names(), list(self.node.names(mailbox="Junk").values())), ({}, ["junk"]))

    def test_a_later_report_finds_back_past_a_catch_all(self):
        self.node.cli("alias", "add", "*@example.org", ADA)
        self.node.cli("alias", "add", "club@example.org", FAY)
        self.bring("a question", GOOD, "club@example.org")
        self.bring("it failed", "", self.relay.wait(1)[0][0])
        self.assertEqual(self.relay.wait(2)[1][:2], ("", [GOOD]))
        self.assertEqual(self.node.names(), {})


if __name__ == "__main__":
    unittest.main()
