"""The message trace and the sender rules in a real browser (see test_pages.py)."""

import shutil
import smtplib
import unittest
from contextlib import suppress

from case import ADA, BOB, PASSWORDS
from nodes import Cluster, until
from support.dns_server import DnsServer
from support.relay import Relay
from test_pages import MODULES, Flow, make, url_of

ZONES = {"strict.example": '@ TXT "v=spf1 -all"\n_dmarc TXT "v=DMARC1; p=reject"\n', "plain.example": ""}


def rules(node):
    return node.cli("sender-rule", "list").stdout


@unittest.skipUnless(shutil.which("chromium") and shutil.which("node"), "chromium or node is not installed")
@unittest.skipUnless(MODULES.is_dir(), "playwright-core is not installed: npm ci --prefix web")
class Trace(unittest.TestCase):
    def test_mail_is_found_and_its_sender_allowed_or_blocked(self):
        settings = self.enterContext(DnsServer(ZONES)).setting + "spam {\n  trusted = {}\n}\n"
        north, south = self.enterContext(Cluster("north", "south", make=lambda name: make(name, settings=settings))).members
        north.cli("user", "set", ADA, "--admin", "on")

        def send(sender, subject, recipient=BOB):
            until("the rules have replicated", lambda: rules(north) == rules(south))
            with smtplib.SMTP("127.0.0.1", south.port["smtp"], "client.example") as client, suppress(smtplib.SMTPDataError):
                client.sendmail(sender, [recipient], f"From: {sender}\r\nSubject: {subject}\r\n\r\nText.\r\n")

        send("offers@plain.example", "<b>Offer</b>", ADA)
        send("billing@strict.example", "Invoice")
        Flow("trace", url_of(north), other=BOB, other_password=PASSWORDS[BOB]).run(send=send, stop_south=south.stop)
        south.start()

    def test_retry_all_keeps_holds_and_allow_names_a_filter(self):
        [north] = self.enterContext(Cluster("north", make=make)).members
        north.cli("user", "set", ADA, "--admin", "on")
        north.cli("sieve", "put", BOB, "main", given="discard;")
        north.cli("sieve", "activate", BOB, "main")
        north.deliver(b"From: sender@example.net\r\nSubject: Offer\r\n\r\nText.\r\n", user=BOB)
        relay = self.enterContext(Relay())
        north.cli("route", "add", "out", "--host", f"127.0.0.1:{relay.port}", "--tls", "off")
        north.cli("route", "use", "--via", "out")
        relay.answers["RCPT"] = ["451 4.7.1 come back later"] * 2
        for name in ("held", "deferred"):
            north.cli("alias", "add", f"{name}@example.org", f"{name}@example.com")
            north.deliver(b"Subject: Plans\r\n\r\nText.\r\n", user=f"{name}@example.org")
        until("both are deferred", lambda: north.cli("queue", "list").stdout.count("(451)") == 2)
        north.cli("queue", "hold", "held@example.org")
        Flow("held", url_of(north)).run()
        self.assertEqual([to for _, to, _ in relay.wait(1)], [["deferred@example.com"]])
        self.assertIn("held@example.com  held since", north.cli("queue", "list").stdout)
