"""Aliases that are large, that keep the local part, that are merged, and that an earlier release stored."""

import json
import smtplib
import unittest

from case import ADA, BOB, message
from node import NO_DNS
from nodes import Cluster, until
from support.relay import Relay
from support.sending_node import Sender, letter
from support.snapshots import upgraded


def members(first, n):
    """Returns subaddresses of Bob's: each is a separate recipient, and all deliver to one INBOX."""
    return [f"bob+{number}@example.org" for number in range(first, first + n)]


def bring(node, to, subject):
    with smtplib.SMTP("127.0.0.1", node.port["smtp"], local_hostname="mx.example.net") as client:
        client.sendmail("sender@example.net", [to], message(subject))


def findings(node, name):
    status = json.loads(node.cli("status", "--json", check=False).stdout)
    return [finding["subject"] for finding in status["health"] if finding["name"] == name]


def make(name):
    return Sender(name, settings=NO_DNS)


class Aliases(unittest.TestCase):
    def test_a_wildcard_target_keeps_the_local_part(self):
        with Relay() as relay, Cluster("north", "south", make=make) as cluster:
            north = cluster.members[0]
            north.add_route("out", relay.port)
            north.cli("route", "use", "--via", "out")
            north.cli("domain", "add", "example.com")
            until("south has reported its version",
                  lambda: north.cli("alias", "add", "*@example.com", "*@example.org", check=False).returncode == 0)
            north.cli("alias", "add", "*@example.org", "*@old.example.net")
            bring(north, "ada@example.com", "here")
            bring(north, "Max+shop@example.com", "there")
            self.assertEqual(list(north.names().values()), ["here"])
            self.assertEqual(relay.wait(1)[0][1], ["Max+shop@old.example.net"])
            north.send(letter("by my other address", sender="ada@example.com"))
            with self.assertRaises(smtplib.SMTPDataError):
                north.send(letter("by another's", sender="bob@example.com"))
            self.assertEqual(findings(north, "alias"), [])

    def test_a_merge_may_join_large_aliases_and_an_alias_with_a_user(self):
        with Cluster("north", "south", make=make) as cluster:
            north, south = cluster.members
            north.cli("alias", "add", "inner@example.org", *members(0, 700))
            north.cli("alias", "add", "all@example.org", "inner@example.org")
            until("south has both", lambda: "all@" in south.cli("alias", "list").stdout)
            cluster.cut(north, south)
            north.cli("alias", "add", "all@example.org", *members(700, 700))
            south.cli("alias", "add", "all@example.org", *members(1400, 700), ADA)
            north.cli("alias", "add", "cleo@example.org", ADA)
            south.cli("user", "add", "cleo@example.org", "--make-password")
            cluster.heal_now(north, south)
            until("they have merged", lambda: ADA in north.cli("alias", "list").stdout.splitlines()[0])
            bring(north, "all@example.org", "to 2101 recipients")
            for user in (ADA, BOB):
                self.assertEqual(list(north.names(user).values()), ["to 2101 recipients"])
            self.assertEqual(findings(north, "alias"), ["cleo@example.org"])

    def test_what_an_earlier_release_stored_works_or_is_reported(self):
        node, = upgraded(self, "format-3/lenient").members
        until("it reports the quota", lambda: findings(node, "quota-tiny") == ["cleo@example.org"])
        bring(node, "all@example.com", "to 1001 recipients")
        until("it has its UID", lambda: "to 1001 recipients" in node.names().values())


class Addresses(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.node = cls.enterClassContext(make("north"))

    def test_international_senders_are_forwarded_without_smtputf8(self):
        relay = self.enterContext(Relay(offers=("8BITMIME",)))
        self.node.add_route("out", relay.port)
        self.node.cli("route", "use", "--via", "out")
        self.node.cli("alias", "add", "away@example.org", "max@example.net")
        with smtplib.SMTP("127.0.0.1", self.node.port["smtp"], local_hostname="mx.example.net") as client:
            for n, (local, encoded) in enumerate([("info", "info"), ("jörg", "NLB3M4TH")]):
                sender = f"{local}@müller.example"
                client.sendmail(sender, ["away@example.org"], f"From: {sender}\r\n\r\nhi\r\n".encode(), ["SMTPUTF8"])
                self.assertRegex(relay.wait(n + 1)[n][0], rf"SRS0=\w+=\w+=xn--mller-kva.example={encoded}@example.org")

    def test_postmaster_is_accepted_at_the_name_of_the_node(self):
        with smtplib.SMTP("127.0.0.1", self.node.port["smtp"]) as client:
            name = client.ehlo("mx.example.net")[1].split()[0].decode()
        bring(self.node, f"Postmaster@{name.upper()}", "to the node")
        self.assertIn("to the node", self.node.names().values())
        with self.assertRaises(smtplib.SMTPRecipientsRefused):
            bring(self.node, f"ada@{name}", "to nobody")

    def test_a_sender_cannot_choose_a_special_folder(self):
        with self.node.imap() as client:
            client.rename("Sent", "Skickat")
            for name in "Lists", "Gesendet", "Snoozed", "Trash/Old", "Archive/2020":
                client.create(name)
        for detail in "Skickat", "Gesendet", "Drafts", "Trash", "Trash/Old", "Junk", "Archive", "Snoozed":
            bring(self.node, f"ada+{detail}@example.org", detail)
            self.assertIn(detail, self.node.names().values())
        bring(self.node, r'"ada+\\Sent"@example.org', "by its use")
        self.node.send(letter("by a colleague", sender=BOB), to=["ada+Drafts@example.org"], user=BOB)
        self.assertLessEqual({"by its use", "by a colleague"}, set(self.node.names().values()))

        self.node.cli("alias", "add", "trap@example.org", "ada+Junk@example.org")
        for local, folder in ("ada+Lists", "Lists"), ("ada+Archive/2020", "Archive/2020"), ("trap", "Junk"):
            bring(self.node, f"{local}@example.org", local)
            self.assertEqual(list(self.node.names(ADA, folder).values()), [local])
        self.node.send(letter("her own"), to=["ada+Archive@example.org"])
        self.assertEqual(list(self.node.names(ADA, "Archive").values()), ["her own"])

    def test_sieve_sees_the_detail_with_any_delimiter_and_through_aliases(self):
        self.assertEqual(self.node.cli("config", "set", "recipient_delimiter", "x", check=False).returncode, 1)
        self.node.cli("config", "set", "recipient_delimiter", "-")
        bring(self.node, "bob-x@example.org", "with a hyphen")
        with self.assertRaises(smtplib.SMTPRecipientsRefused):
            bring(self.node, "bob+x@example.org", "with a plus")
        self.node.cli("config", "set", "recipient_delimiter", "+-")
        self.addCleanup(self.node.cli, "config", "unset", "recipient_delimiter")
        self.node.cli("alias", "add", "front-desk@example.org", BOB)
        self.node.cli("alias", "add", "orders@example.org", "bob+shop@example.org")
        self.node.cli("sieve", "put", BOB, "main", given="""require ["envelope", "subaddress", "fileinto"];
            if envelope :detail "to" "shop" { fileinto "Archive"; }""")
        self.node.cli("sieve", "activate", BOB, "main")
        filed = ["bob-shop", "bob+shop", "front-desk-shop", "orders"]
        for local in *filed, "front-desk":
            bring(self.node, f"{local}@example.org", local)
        self.assertEqual(list(self.node.names(BOB, "Archive").values()), filed)

    def test_an_alias_discards_or_refuses(self):
        self.node.cli("alias", "add", "noreply*@example.org", ":discard")
        self.node.cli("alias", "add", "max@example.org", ":refuse: Max has left, see https://example.org/")
        for send in lambda to: bring(self.node, to, "unwanted"), lambda to: self.node.send(letter("unwanted"), to=[to]):
            send("noreply7@example.org")
            with self.assertRaisesRegex(smtplib.SMTPRecipientsRefused, "550.*: Max has left, see https://example.org/"):
                send("max+x@example.org")
        trace = "trace", "--to", "noreply7@example.org"
        until("both are traced", lambda: self.node.cli(*trace, check=False).stdout.count("discarded by an alias") == 2)
        self.assertEqual(findings(self.node, "alias"), [])
