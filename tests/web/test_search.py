"""Web mail's search: what its syntax finds on a node, and how the page shows it."""

import email.message
import email.policy
import json
import shutil
import unittest

from case import ADA, message
from nodes import Cluster
from support.jmap_client import Client
from support.sealing import seal
from support.web_modules import evaluate
from test_pages import MODULES, Flow, make, url_of

PARSE = ("given.texts.map((text) => m.parseSearch(text, { folderIds: (name) => given.folders[name] ?? [], me: given.me,"
         " keywordOf: (name) => name === 'work' ? 'work' : undefined }))")
ALL = {"invoice", "receipt", "lunch on friday", "friday lunch"}


def with_file(subject, sender, name, size):
    mail = email.message.EmailMessage(policy=email.policy.SMTP)
    mail["From"], mail["To"], mail["Subject"] = sender, ADA, subject
    mail.set_content("Please see the file.\n")
    mail.add_attachment(bytes(size), "application", "octet-stream", filename=name)
    return mail.as_bytes()


def fill(node):
    node.deliver(with_file("invoice", "Ben <ben@example.net>", "Rechnung März.pdf", 200_000),
                 with_file("receipt", "Cleo <cleo@example.net>", "till.png", 2000),
                 message("lunch on friday", "See notes.pdf at 12:30, https://example.net/menu\r\n"),
                 message("friday lunch"))
    node.do("STORE", str(node.uid_of("friday lunch")), "+FLAGS", r"(\Flagged Work)")
    node.do("MOVE", str(node.uid_of("receipt")), "Archive")


class Search(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.node = cls.enterClassContext(Cluster("north", make=make)).members[0]
        fill(cls.node)
        cls.client = Client(cls.node)

    def parse(self, texts):
        folders = {mailbox["role"]: [mailbox["id"]] for mailbox in self.client.call("Mailbox/get")["list"]}
        results = evaluate("mail/search/syntax.ts", PARSE, {"texts": list(texts), "folders": folders, "me": ADA})
        return zip(texts, results, strict=True)

    def subjects(self, parsed):
        ids = self.client.call("Email/query", filter=parsed.get("filter"))["ids"]
        return {mail["subject"] for mail in self.client.call("Email/get", ids=ids, properties=["subject"])["list"]}

    def test_operators_find_what_they_say(self):
        expected = {
            "lunch friday": {"lunch on friday", "friday lunch"},
            '"friday lunch"': {"friday lunch"},
            "subject:„lunch on“": {"lunch on friday"},
            "invoice OR receipt": {"invoice", "receipt"},
            "from:ben invoice OR receipt": {"invoice"},
            "(from:ben invoice) OR (lunch is:starred)": {"invoice", "friday lunch"},
            "-(invoice OR lunch)": {"receipt"},
            "lunch AND NOT label:work": {"lunch on friday"},
            "From: cleo": {"receipt"},
            "to:me has:attachment": {"invoice", "receipt"},
            "in:archive": {"receipt"},
            "-in:inbox in:anywhere": {"receipt"},
            "filename:pdf": {"invoice"},
            "filename:*.PNG": {"receipt"},
            'filename:"rechnung MA\u0308RZ"': {"invoice"},
            "larger:100K": {"invoice"},
            "larger:0,1MB": {"invoice"},
            "larger:1M": set(),
            "smaller:100kb has:attachment": {"receipt"},
            "after:2001-01 before:31.12.2999": ALL,
            "12:30 https://example.net/menu": {"lunch on friday"},
            r"/at \d{2}:\d{2}/": {"lunch on friday"},
            "subject:/^(INVOICE|friday .*)$/i": {"invoice", "friday lunch"},
            r"(from:/^cleo@example\.net$/ OR filename:/m.rz\.pdf$/) to:/^ada@/": {"invoice", "receipt"},
            "-body:/^please/ subject:/LUNCH$/": {"friday lunch"},
            r"body:/net\/menu$/": {"lunch on friday"},
            "/https?://[^/]+/(menu|card)/": {"lunch on friday"},
            "notes / 12:30 / menu": {"lunch on friday"},
            "/example.net/menu": {"lunch on friday"},
            '"/lunch/"': set(),
        }
        unfinished = {"-(" * 40 + "invoice": {"invoice"}, "OR invoice OR ) from:": {"invoice"}}
        for text, parsed in self.parse(expected | unfinished):
            with self.subTest(text):
                self.assertEqual(parsed["problems"], [])
                self.assertEqual(self.subjects(parsed), (expected | unfinished)[text])
        for text, subjects in expected.items():
            with self.subTest(text, by="the command line"):
                hits = json.loads(self.node.cli("search", ADA, text, "--json").stdout)
                self.assertEqual({hit["subject"] for hit in hits}, subjects)

    def test_what_is_not_understood_is_reported_and_finds_nothing(self):
        expected = {
            "sender:ben": {"operator": "sender"},
            "constructor:x": {"operator": "constructor"},
            "in:nowhere": {"operator": "in", "value": "nowhere"},
            "larger:big": {"operator": "larger", "value": "big"},
            "is:old": {"operator": "is", "value": "old"},
            "before:2026-02-30": {"operator": "before", "value": "2026-02-30"},
        }
        for text, parsed in self.parse(expected):
            with self.subTest(text):
                self.assertEqual(parsed["problems"], [expected[text]])
                self.assertEqual(self.subjects(parsed), set())

    @unittest.skipUnless(shutil.which("chromium") and shutil.which("node"), "chromium or node is not installed")
    @unittest.skipUnless(MODULES.is_dir(), "playwright-core is not installed: npm ci --prefix web")
    def test_the_page_searches_all_folders_and_marks_the_hits(self):
        Flow("search", url_of(self.node, "mail/")).run()


@unittest.skipUnless(shutil.which("chromium") and shutil.which("node"), "chromium or node is not installed")
@unittest.skipUnless(MODULES.is_dir(), "playwright-core is not installed: npm ci --prefix web")
class Sealed(unittest.TestCase):
    def test_a_sealed_user_logs_in_searches_and_reads(self):
        node = self.enterContext(make("north"))
        seal(node)
        fill(node)
        node.stop()  # which closes the key
        node.start()
        Flow("search", url_of(node, "mail/")).run()
