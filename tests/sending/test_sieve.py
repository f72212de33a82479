"""Mail that Sieve scripts send: redirects, vacation replies, and rejections that cannot be given during the session."""

import email
import email.policy
import smtplib
import unittest

from case import ADA, BOB, message
from nodes import Cluster, until
from support.relay import Relay
from support.sending_node import EVE, FAY, Sender

AWAY = 'require "vacation";\nvacation :subject "Away" "I am on the moon.";\n'


class ScriptsThatSend(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.relay = cls.enterClassContext(Relay())
        cls.cluster = cls.enterClassContext(Cluster("north", "south", make=Sender))
        north = cls.cluster.members[0]
        north.add_route("out", cls.relay.port)
        north.cli("route", "use", "--via", "out")

    def setUp(self):
        self.relay.mails.clear()

    def put(self, script, user=ADA):
        north, south = self.cluster.members
        north.cli("sieve", "put", user, "main", given=script)
        north.cli("sieve", "activate", user, "main")
        until("the other node has it", lambda: south.cli("sieve", "get", user, check=False).stdout == script)
        self.addCleanup(north.cli, "sieve", "activate", user, "-")

    def bring(self, octets, *to, member=0, sender=EVE):
        with smtplib.SMTP("127.0.0.1", self.cluster.members[member].port["smtp"], local_hostname="client.example") as client:
            return client.sendmail(sender, to, octets)

    def test_mail_goes_on_once(self):
        self.put(f'redirect "{FAY}";\n')
        for member in (0, 0, 1):  # as if the sender had missed the reply
            self.bring(message("on and on"), ADA, member=member)
            self.relay.wait(1)
        self.bring(message("the last"), ADA)
        mails = self.relay.wait(2)
        self.assertEqual(sorted(b"on and on" in octets for _, _, octets in mails), [False, True])
        for sender, to, octets in mails:
            self.assertRegex(sender, "^SRS0=.*@example.org$")
            self.assertEqual(to, [FAY])
            self.assertIn(f"Delivered-To: {ADA}\r\n".encode(), octets)
            self.assertNotIn(b"Return-Path", octets)

    def test_mail_does_not_go_in_circles(self):
        self.put(f'redirect "{BOB}";\n')
        self.put(f'redirect "{ADA}";\n', BOB)
        self.bring(message("round and round"), ADA)
        until("it has come to rest", lambda: "round and round" in self.cluster.members[0].names(ADA).values())
        self.assertEqual(self.relay.mails, [])

    def test_fetched_mail_is_no_loop_until_it_comes_back(self):
        self.put(f'redirect "{FAY}";\n')
        self.bring(f"Delivered-To: {ADA}\r\nReceived: by mx.provider.example with LMTP\r\n".encode() + message("fetched"), ADA)
        self.bring(self.relay.wait(1)[0][2], ADA, member=1)
        self.assertIn("fetched", self.cluster.members[1].names(ADA).values())

    def test_one_answer_whichever_node_takes_mail_in(self):
        self.put(AWAY)
        for number in range(3):
            for member in (0, 1):
                self.bring(message(f"question {number} {member}"), ADA, member=member)
        sender, to, octets = self.relay.wait(1)[0]
        answer = email.message_from_bytes(octets, policy=email.policy.default)
        self.assertEqual((sender, to, answer["Subject"], answer["Auto-Submitted"]), ("", [EVE], "Away", "auto-replied"))
        self.assertEqual(answer.get_content().strip(), "I am on the moon.")
        self.assertEqual(answer["In-Reply-To"], answer["References"])
        self.bring(message("another person"), ADA, sender=FAY)
        self.assertEqual([to for _, to, _ in self.relay.wait(2)], [[EVE], [FAY]])

    def test_no_answer_to_lists_bounces_and_machines(self):
        self.put(AWAY)
        for number, field in enumerate(("List-Id: <a.example.net>", "Precedence: bulk", "Auto-Submitted: auto-generated")):
            self.bring(field.encode() + b"\r\n" + message(f"machine {number}"), ADA, sender=f"machine{number}@example.net")
        self.bring(message("a bounce"), ADA, sender="")
        self.bring(message("a person"), ADA, sender="person@example.net")
        self.assertEqual([to for _, to, _ in self.relay.wait(1)], [["person@example.net"]])

    def test_aliases_are_the_users_own_addresses(self):
        self.cluster.members[0].cli("alias", "add", "sales@example.org", ADA)
        self.put(AWAY)
        octets = message("to an alias").replace(ADA.encode(), b"sales@example.org")
        self.bring(octets, ADA, sender="alias@example.net")
        self.assertEqual(self.relay.wait(1)[0][1], ["alias@example.net"])

    def test_a_members_vacation_reply_does_not_speak_for_a_group(self):
        aliases = {"team": [ADA, BOB], "nested": ["team@example.org"], "twice": [ADA, ADA.replace("@", "+copy@")]}

        def write(alias, sender):
            self.bring(message(sender).replace(ADA.encode(), f"{alias}@example.org".encode()), f"{alias}@example.org",
                       sender=f"{sender}@example.net")

        for alias, targets in aliases.items():
            self.cluster.members[0].cli("alias", "add", f"{alias}@example.org", *targets)
        self.put(AWAY)
        for alias in ("Team+eu", *aliases):
            write(alias, f"to-{alias}")
        self.put(AWAY.replace(":subject", ':addresses "team@example.org" :subject'))
        write("team", "listed")
        self.assertEqual({to[0]: email.message_from_bytes(octets)["From"] for _, to, octets in self.relay.wait(2)},
                         {"to-twice@example.net": "twice@example.org", "listed@example.net": ADA})

    def test_a_person_is_known_behind_an_address_that_changes(self):
        self.put(AWAY)
        for day in range(3):
            self.bring(message(f"forwarded {day}"), ADA, sender=f"SRS0=AB{day}=K{day}=example.net=kim@forwarder.example")
            self.bring(message(f"tagged {day}"), ADA, sender=f"prvs=12{day}4abcdef=lee@example.net")
            self.bring(message(f"a machine {day}"), ADA, sender=f"SRS0=AB{day}=K{day}=example.net=noreply@forwarder.example")
        self.bring(message("the last"), ADA, sender="mia@example.net")
        self.assertEqual(sorted(email.message_from_bytes(octets)["To"] for _, _, octets in self.relay.wait(3)),
                         ["kim@example.net", "lee@example.net", "mia@example.net"])

    def test_an_answer_is_a_message_that_all_servers_take(self):
        long = "Gr\N{LATIN SMALL LETTER U WITH DIAERESIS}\N{LATIN SMALL LETTER SHARP S}e. " * 200
        self.put(f'require "vacation";\nvacation :from "Bob <{BOB}>" "{long}";\n')
        self.bring(message("hello"), ADA, sender="long@example.net")
        octets = self.relay.wait(1)[0][2]
        answer = email.message_from_bytes(octets, policy=email.policy.default)
        self.assertEqual((answer["From"], answer.get_content().strip()), (ADA, long.strip()))  # nobody answers as Bob
        self.assertLess(max(map(len, octets.splitlines())), 80)
        self.assertTrue(octets.isascii())

    def test_a_script_sees_each_address_that_the_message_came_for(self):
        north = self.cluster.members[0]
        north.cli("alias", "add", "notes@example.org", ADA)
        self.put('require ["envelope", "fileinto", "mailbox"];\n'
                 'if envelope "to" "notes@example.org" { fileinto :create "Notes"; }\n')
        for subject, to in (("note 1", ["notes@example.org", ADA]), ("note 2", [ADA, "notes@example.org"])):
            self.bring(message(subject), *to)
        self.assertEqual(sorted(north.names(ADA, "Notes").values()), ["note 1", "note 2"])

    def test_a_notice_goes_out_at_once(self):
        self.put('require "enotify";\nif header :contains "Subject" "alarm" {\n'
                 '  notify :message "Wake up" "mailto:phone@example.com";\n}\n')
        self.bring(message("an alarm"), ADA)
        sender, to, octets = self.relay.wait(1)[0]
        notice = email.message_from_bytes(octets, policy=email.policy.default)
        self.assertEqual((sender, to, notice["Subject"]), ("", ["phone@example.com"], "Wake up"))
        self.assertTrue(notice["Auto-Submitted"].startswith("auto-notified"))
        self.assertIn("an alarm", self.cluster.members[0].names(ADA).values())

    def test_who_is_refused_by_some_gets_a_bounce(self):
        self.put('require "reject";\nreject "I do not want this.";\n', BOB)
        self.bring(message("for two"), ADA, BOB)
        sender, to, octets = self.relay.wait(1)[0]
        bounce = email.message_from_bytes(octets, policy=email.policy.default)
        self.assertEqual((sender, to, bounce.get_content_type()), ("", [EVE], "multipart/report"))
        self.assertIn("I do not want this.", bounce.get_body(("plain",)).get_content())
        self.assertIn("for two", self.cluster.members[0].names(ADA).values())
        self.assertNotIn("for two", self.cluster.members[0].names(BOB).values())
