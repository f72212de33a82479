"""What filters and vacation replies do with spam and with mail that is not wanted, and what an allow rule cannot change."""

import functools
import json
import smtplib
import unittest
import uuid
from contextlib import suppress

from case import ADA
from jmap.test_jmap_settings import pages
from nodes import Cluster, until
from program.test_web_filters import flags_by_subject, old_script, rule, when
from support.dns_server import DnsServer
from support.relay import Relay
from support.sending_node import FAY, Sender

ZONES = {"plain.example": "", "nospf.example": '@ TXT "v=spf1 -all"\n',
         "strict.example": '@ TXT "v=spf1 -all"\n_dmarc TXT "v=DMARC1; p=reject"\n'}
AWAY = {"text": "I am away.", "subject": "", "from": "", "until": ""}


class Case(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        settings = cls.enterClassContext(DnsServer(ZONES)).setting + "spam {\n  trusted = {}\n}\n"
        cls.cluster = cls.enterClassContext(Cluster("north", make=functools.partial(Sender, settings=settings)))
        cls.node = cls.cluster.members[0]
        cls.node.add_route("out", cls.enterClassContext(Relay()).port)
        cls.node.cli("route", "use", "--via", "out")

    def setUp(self):
        self.user = self.cluster.add_user(f"u{uuid.uuid4().hex[:8]}@example.org")

    def activate(self, script):
        self.node.cli("sieve", "put", self.user, "Rules", given=script)
        self.node.cli("sieve", "activate", self.user, "Rules")

    def install(self, *filters, forward=None, away=None):
        self.activate(pages("writeScript(given)", {"filters": filters, "forward": forward, "away": away}))

    def send(self, subject, author="eve@plain.example", envelope=None, is_spam=False, to=None):
        """Returns the reasons in the trace.  A client that has our name and fails SPF scores as junk."""
        key, to = f"{uuid.uuid4()}@client.example", to or [self.user]
        octets = f"From: {author}\r\nTo: {to[0]}\r\nMessage-ID: <{key}>\r\nSubject: {subject}\r\n\r\nText.\r\n"
        helo, envelope = ("north.example.org", "x@nospf.example") if is_spam else ("client.example", envelope or author)
        with smtplib.SMTP("127.0.0.1", self.node.port["smtp"], helo) as client, suppress(smtplib.SMTPDataError):
            client.sendmail(envelope, to, octets)
        return self.node.cli("trace", "--message-id", key).stdout

    def subjects(self, mailbox="INBOX"):
        return sorted(self.node.names(self.user, mailbox).values())


class Spam(Case):
    def test_a_filter_neither_files_nor_marks_nor_forwards_spam(self):
        self.install(rule([when("subject", "contains", "invoice")], "star", "label:bills", f"forward:{ADA}", "move:Invoices"))
        said = self.send("false invoice", is_spam=True)
        self.send("real invoice")
        self.assertEqual(flags_by_subject(self.node, self.user, "Invoices"), {"real invoice": {"\\Flagged", "bills"}})
        self.assertEqual(flags_by_subject(self.node, self.user, "Junk"), {"false invoice": set()})
        self.assertRegex(said, f"junked: .*not forwarded to {ADA}.*the filter was not applied: the message is spam")
        until("the real one is forwarded", lambda: "real invoice" in self.node.names(ADA).values())
        self.assertEqual(self.node.names(ADA, "Junk"), {})

    def test_a_filter_of_an_earlier_release_leaves_spam_too(self):
        self.activate(old_script())
        self.send("spam", "news@plain.example", is_spam=True)
        self.send("news", "news@plain.example")
        self.assertEqual((self.subjects("News"), self.subjects("Junk")), (["news"], ["spam"]))

    def test_a_filter_deletes_spam(self):
        self.install(rule([when("subject", "is", "one")], "trash"), rule([when("subject", "is", "two")], "discard"))
        for subject in ("one", "two"):
            self.send(subject, is_spam=True)
        self.assertEqual((self.subjects("Trash"), self.subjects("Junk")), (["one"], []))

    def test_spam_stays_although_forwarding_keeps_no_copy(self):
        self.install(forward={"to": FAY, "keep": False})
        self.assertIn(f"not forwarded to {FAY}", self.send("spam", is_spam=True))
        self.assertEqual(self.subjects("Junk"), ["spam"])

    def test_a_custom_script_decides_for_itself(self):
        self.activate('require "fileinto"; fileinto "Drafts";')
        self.send("spam", is_spam=True)
        self.assertEqual(self.subjects("Drafts"), ["spam"])


class Replies(Case):
    def is_answered(self, author, envelope=None):
        """A reply is queued before the message is acknowledged."""
        self.send("hello", author, envelope)
        return "<> ->" in self.node.cli("trace", "--from", self.user, "--to", envelope or author).stdout

    def assert_only_friends_are_answered(self):
        self.assertEqual([self.is_answered(f"{name}@plain.example") for name in ("pest", "bore", "friend")],
                         [False, False, True])

    def install_against_pests(self, **more):
        self.install(rule([when("from", "contains", "pest@")], "discard"), rule([when("from", "contains", "bore@")], "trash"),
                     **more)

    def test_webmail_answers_no_mail_that_a_filter_deletes(self):
        self.install_against_pests(away=AWAY, forward={"to": FAY, "keep": True})
        self.assert_only_friends_are_answered()

    def test_an_absence_answers_no_mail_that_a_filter_deletes(self):
        self.install_against_pests()
        self.node.cli("absence", "set", self.user, "--reply", "I am away.")
        self.assert_only_friends_are_answered()

    def test_a_custom_script_answers_no_mail_that_it_deletes(self):
        self.activate('require ["vacation", "fileinto"]; if address :localpart "from" "pest" { discard; } vacation "Away.";'
                      'if address :localpart "from" "bore" { fileinto "Trash"; }')
        self.assert_only_friends_are_answered()

    def test_a_reply_that_takes_the_place_of_the_message_is_sent(self):
        for commands in ("discard;", f'redirect "{FAY}";', f'if true {{ redirect "{FAY}"; discard; }}'):
            self.activate(f'require "vacation"; vacation "Nobody reads this."; {commands}')
            self.assertTrue(self.is_answered(f"{uuid.uuid4()}@plain.example"), commands)

    def test_unattended_addresses_get_no_reply(self):
        self.install(away=AWAY)
        for name in ("no_reply", "No.Reply", "do_not_reply", "noreply+4711", "noreply-dmarc", "jobs-noreply", "shopnoreply",
                     "noreply2", "dont-reply", "ne-pas-repondre", "nicht.antworten", "bounces+17", "mailer_daemon"):
            self.assertFalse(self.is_answered(f"{name}@plain.example"), name)
        self.assertFalse(self.is_answered("no-reply@plain.example", envelope="0100a7@plain.example"))
        for name in ("bruno.reply", "nora", "reply", "bouncer"):
            self.assertTrue(self.is_answered(f"{name}@plain.example"), name)


class AllowedSenders(Case):
    def setUp(self):
        super().setUp()
        self.sender = f"{uuid.uuid4().hex[:8]}@plain.example"

    def obstacles(self, sender=None, *options):
        said = json.loads(self.node.cli("sender-rule", "allow", sender or self.sender, "--json", *options).stdout)
        return sorted((each["kind"], each["name"]) for each in said["obstacles"])

    def test_a_filter_is_named_until_mail_passes(self):
        for command in ("discard;", 'reject "No.";', 'fileinto "Trash";'):
            self.activate(f'require ["reject", "fileinto"]; {command}')
            self.send("hello", self.sender)
            self.assertIn(f"is still kept out:\n  a filter of {self.user} drops it",
                          self.node.cli("sender-rule", "allow", self.sender).stdout)
        self.activate("keep;")
        self.send("hello", self.sender)
        self.assertEqual(self.node.cli("sender-rule", "allow", self.sender).stdout, "")

    def test_a_closed_group_is_named(self):
        for group, others in (("board@example.org", []), ("staff@example.org", [ADA])):
            self.node.cli("alias", "add", group, self.user)
            self.node.cli("alias", "set", group, "--senders", "members")
            self.send("hello", self.sender, to=[group, *others])
            until("the group is named", lambda group=group: ("closed-group", group) in self.obstacles())
        self.assertEqual(self.subjects(), [])

    def test_a_block_of_the_envelope_sender_is_named_until_it_is_removed(self):
        self.node.cli("sender-rule", "block", "bulk@plain.example")
        self.send("hello", self.sender, envelope="bulk@plain.example")
        self.assertEqual(self.obstacles(), [("block-rule", "bulk@plain.example")])
        self.node.cli("sender-rule", "remove", "bulk@plain.example")
        self.assertEqual(self.obstacles(), [])

    def test_dmarc_is_named_unless_the_rule_skips_it(self):
        self.send("hello", "billing@strict.example")
        self.assertEqual(self.obstacles("strict.example"), [("dmarc", "")])
        self.assertEqual(self.obstacles("strict.example", "--skip-dmarc"), [])

    def test_spam_is_no_obstacle(self):
        self.send("hello", self.sender, is_spam=True)
        self.assertEqual((self.subjects("Junk"), self.obstacles()), (["hello"], []))
