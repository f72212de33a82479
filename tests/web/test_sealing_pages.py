"""Sealed mailboxes in a real browser (see test_pages.py)."""

import imaplib
import shutil
import unittest

from case import ADA, PASSWORDS, message
from support.sealing import seal_status
from test_pages import MODULES, Flow, make, url_of

CLEO = "cleo@example.org"


@unittest.skipUnless(shutil.which("chromium") and shutil.which("node"), "chromium or node is not installed")
@unittest.skipUnless(MODULES.is_dir(), "playwright-core is not installed: npm ci --prefix web")
class Sealing(unittest.TestCase):
    def setUp(self):
        self.node = self.enterContext(make("north", users=PASSWORDS))

    def assert_reads(self, user, password):
        with imaplib.IMAP4("127.0.0.1", self.node.port["imap"]) as client:
            client.login(user, password)
            client.select()
            self.assertIn(b"Subject: from before", client.fetch("1", "(BODY.PEEK[])")[1][0][1])

    def test_a_user_seals_recovers_and_unseals(self):
        self.node.deliver(message("from before"))
        self.node.cli("app-password", "add", ADA, "old phone")
        link = self.node.folder / "link"
        Flow("sealing", url_of(self.node, "mail/"), linkFile=str(link)).run(
            make_a_link=lambda: link.write_text(self.node.cli("login-link", ADA).stdout.strip()),
            expect_unsealed=lambda: self.assertFalse(seal_status(self.node)["sealed"]),
            read_by_imap=lambda password: self.assert_reads(ADA, password))

    def test_an_administrator_adds_and_resets_a_sealed_user(self):
        self.node.cli("user", "set", ADA, "--admin", "on")
        Flow("sealing_console", url_of(self.node), other=CLEO).run(
            deliver=lambda: self.node.deliver(message("from before"), user=CLEO),
            read_inbox=lambda password: self.assert_reads(CLEO, password))
        self.assertTrue(seal_status(self.node, CLEO)["locked_mail"])
