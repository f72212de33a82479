"""`posthorn search`, and what regular expressions match.  tests/web/test_search.py compares the syntax with web mail's."""

import base64
import json
import unittest

from case import ADA, BOB, PASSWORDS, message
from nodes import Member
from support.jmap_client import Client
from support.sealing import seal
from support.thin_case import ThinCase
from support.urlauth import authorize, fetch


def encoded(subject, text, charset="utf-8", kind="plain"):
    head = f"Subject: {subject}\r\nContent-Type: text/{kind}; charset={charset}\r\nContent-Transfer-Encoding: base64\r\n\r\n"
    return head.encode() + base64.encodebytes(text.encode(charset)).replace(b"\n", b"\r\n")


def subjects(done):
    return [hit["subject"] for hit in json.loads(done.stdout)]


class Search(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.node = cls.enterClassContext(Member("north", users=PASSWORDS, listeners=("https",)))
        cls.node.deliver(encoded("latin", "Herr MÜLLER\r\nHauptstraße 12\r\n", "iso-8859-1"),
                         encoded("decomposed", "Frau Mu\u0308ller, 한글"),
                         encoded("=?koi8-r?b?896j1A==?=", "Привет", "koi8-r"),
                         encoded("html", "<p>Order <b>47</b>11 &euro;</p>", kind="html"),
                         encoded("long", "begin " + "a" * 40_000 + " end"))

    def search(self, *words, user=ADA, **more):
        return self.node.cli("search", user, *words, "--json", **more)

    def test_patterns_see_decoded_and_folded_text(self):
        both = ["decomposed", "latin"]
        expected = {
            "/m.ller/": both, "/M[ÄÖÜ]LLER/": both, "/mu\u0308+ller/": both, "/muller/": [], "/ 한.$/": ["decomposed"],
            r"/^hauptstraße [\d]+$/": ["latin"], "/stra[ßx]e/": ["latin"], r"/ller\s+haupt/": ["latin"], "/ller.haupt/": [],
            "body:/^[А-Я]{6}$/": ["Счёт"], "subject:/^СЧ.Т$/": ["Счёт"], r"/(?:order) \d{4} €/": ["html"], "/<b>/": [],
            "/^begin a+? end$/": ["long"], "/(a*)*z/": [], "/begin x+?a/": [], "/base64/": [],
            "/x{0}{255}{255}{255}{255}{255}begin/": ["long"],
        }
        for query, found in expected.items():
            with self.subTest(query):
                self.assertEqual(subjects(self.search(query)), found)

    def test_words_are_joined_and_the_list_can_be_cut(self):
        self.assertEqual(subjects(self.search("müller", "-subject:latin")), ["decomposed"])
        newest = self.node.cli("search", "ADA", "in:anywhere", "-n", "1").stdout
        self.assertRegex(newest, r"^\S+Z INBOX 5, \d+ B, from : long\n$")

    def test_a_label_is_found_by_its_name_in_web_mail(self):
        client = Client(self.node)
        update = {"accountId": client.account, "update": {"singleton": {"values/label~1k1": '{"name": "Büro Nord"}'}}}
        client.fetch("/jmap/api", json.dumps({"using": ["urn:ietf:params:jmap:core", "urn:posthorn:jmap:preferences"],
                                              "methodCalls": [["Preferences/set", update, "0"]]}).encode())
        self.node.do("STORE", "1", "+FLAGS", "(k1)")
        self.assertEqual(subjects(self.search('label:"BÜRO nord"')), ["latin"])

    def test_the_longest_pattern_fits_the_stack_of_a_request(self):
        self.assertEqual(Client(self.node).call("Email/query", filter={"subjectRegex": "a" * 1990})["ids"], [])

    def test_mistakes_are_explained(self):
        for query, code, text in (("/(a/", 64, "a ) is missing"), (r"/(a)\1/", 64, "backreferences"), (" ", 64, "empty"),
                                  (r"/\p/", 64, "escape"), ("/a/ " * 33, 64, "too many"), ("(" * 99, 64, "nested"),
                                  ("before:2026-02-30", 64, "not a valid"), ("in:/x/", 64, "no regular expression"),
                                  ("in:nowhere", 1, "no folder nowhere"), ("sender:ben", 0, "no operator sender:")):
            with self.subTest(query):
                done = self.search(query, check=False)
                self.assertEqual(done.returncode, code)
                self.assertIn(text, done.stderr)
        self.assertIn("there is no user", self.search("x", user="eve", check=False).stderr)
        answer = Client(self.node).call("Email/query", filter={"textRegex": "[a"})
        self.assertEqual((answer["error"], answer["description"]),
                         ("invalidArguments", "invalid regular expression: a ] is missing"))

    def test_sealed_mail_needs_the_password_even_while_its_key_is_open(self):
        self.assertEqual(subjects(self.search("x", user=BOB)), [])
        seal(self.node, BOB)
        self.node.deliver(message("private"), user=BOB)
        with self.node.reading(BOB):
            self.assertIn("--password-stdin", self.search("private", user=BOB, check=False).stderr)
            self.assertEqual(self.search("private", "--password-stdin", user=BOB, given="wrong one\n", check=False).stdout, "")
        done = self.search("hello /hel+o/", "--password-stdin", user=BOB, given=PASSWORDS[BOB] + "\n")
        self.assertEqual(subjects(done), ["private"])


class Thin(ThinCase):
    def test_a_search_reports_a_missing_body_and_a_url_fetches_it(self):
        self.begin()
        octets = self.put("report")
        self.assertEqual(subjects(self.laptop.cli("search", ADA, "subject:/^rep/", "--json")), ["report"])
        done = self.laptop.cli("search", ADA, r"body:/\w/", "--json", check=False)
        self.assertEqual((done.returncode, subjects(done)), (1, []))
        self.assertIn("lacks the text of 1 message", done.stderr)
        url = authorize(self.laptop, ADA, f"imap://{ADA}/INBOX/;UID={self.laptop.uid_of('report')}")
        self.assertEqual(fetch(self.laptop, ADA, url), octets)
