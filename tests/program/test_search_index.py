"""The search index: it is built in the background, can be deleted safely, and drops purged mail."""

import contextlib
import json
import shutil
import unittest

from case import ADA, BOB, message
from nodes import Cluster, until

WORDS = [f"{name}{number:04}" for number in range(40) for name in ("heron", "サギ")]


class SearchIndex(unittest.TestCase):
    def setUp(self):
        self.node = self.enterContext(Cluster("north")).members[0]
        self.folder = self.node.data / "search" / ADA

    def deliver(self, *words, user=ADA):
        self.node.deliver(*(message(f"about {word}", f"Seen today: {word}\r\n") for word in words), user=user)

    def progress(self):
        return json.loads(self.node.cli("status", "--json").stdout)["search_index"]

    def wait_for_index(self, messages):
        until(lambda: f"{messages} messages are in the index: {self.progress()}",
              lambda: self.progress() == {"messages": messages, "indexed": messages})

    def files(self):
        """Returns the index segments with their modification times, because names and inodes may be reused."""
        found = set()
        for path in self.folder.glob("*-*"):
            with contextlib.suppress(FileNotFoundError):  # it may be merged meanwhile
                found.add((path.name, path.stat().st_mtime_ns))
        return found

    def assert_all_found(self, words):
        with self.node.reading() as client:
            uids = client.uid("SEARCH", "ALL")[1][0].split()
            for uid, word in zip(uids, words, strict=True):
                client.literal = word.encode()
                self.assertEqual(client.uid("SEARCH", "CHARSET", "UTF-8", "TEXT"), ("OK", [uid]), word)

    def test_attachments_are_found_by_their_decoded_names(self):
        fields = {"Kündigung.pdf": "Disposition: attachment; filename*=utf-8''K%C3%BCndigung.pdf",
                  "ÜBERSICHT MAI": "Type: application/pdf; name*=iso-8859-1'de'%DCbersicht%20%20Mai.pdf",
                  "Gebühren": "Disposition: inline; filename*1*=%88h;\r\n filename*0*=utf-8''Gebu%CC; filename*2=ren",
                  "Jahresbericht": 'Disposition: attachment; filename*0="Jahresbe";\r\n filename*1="richt.pdf"',
                  "Prüfung": 'Type: application/pdf; name="=?utf-8?q?Pr=C3=BCfung.pdf?="',
                  "Erklärung": 'Type: application/pdf; name*0="=?utf-8?q?Erkl=C3"; name*1="=A4rung.pdf?="',
                  'the "plan"': r'Disposition: attachment; filename="the \"plan\".pdf"',
                  "報": "Disposition: attachment; filename*=utf-8''%E5%A0%B1.pdf"}
        for field in fields.values():
            self.node.deliver("Subject: file\r\nContent-Type: multipart/mixed; boundary=b\r\n\r\n"
                              f"--b\r\nContent-{field}\r\n\r\nx\r\n--b--\r\n".encode())
        self.assert_all_found(fields)
        self.wait_for_index(len(fields))
        self.assert_all_found(fields)

    def test_it_is_made_in_the_background_and_serves_after_a_restart(self):
        self.deliver(*WORDS)
        self.wait_for_index(len(WORDS))
        self.assertIn(f"search index: messages {len(WORDS)} of {len(WORDS)}\n", self.node.cli("status").stdout)
        self.assert_all_found(WORDS)
        files = self.files()
        self.node.stop()
        self.node.start()
        self.wait_for_index(len(WORDS))
        self.assertEqual(self.files(), files)
        self.assert_all_found(WORDS)

    def test_only_the_last_letter_matches_its_accented_forms(self):
        """The same before and after indexing, and for strings of any length."""
        wanted = {"e": [1, 3], "é": [1], "fe": [1, 3], "cafe": [1, 3], "CAFÉ": [1], "cafe\u0301": [1],
                  "mu": [2], "mul": [], "mull": [], "müll": [2]}
        self.node.deliver(*(f"Content-Type: text/plain; charset=utf-8\r\n\r\n{word}\r\n".encode()
                            for word in ("café", "Müll", "cafe")))
        for _ in range(2):
            with self.node.reading() as client:
                for text, uids in wanted.items():
                    client.literal = text.encode()
                    found = client.uid("SEARCH", "CHARSET", "UTF-8", "BODY")[1][0].split()
                    self.assertEqual([int(uid) for uid in found], uids, text)
            self.wait_for_index(3)

    def test_it_may_be_deleted_at_any_time(self):
        self.deliver(*WORDS)
        self.wait_for_index(len(WORDS))
        shutil.rmtree(self.node.data / "search")
        self.assert_all_found(WORDS)
        until("it is there again", self.files)
        self.wait_for_index(len(WORDS))
        self.assert_all_found(WORDS)

    def test_damage_is_mended(self):
        self.deliver(*WORDS)
        self.wait_for_index(len(WORDS))
        for path in self.folder.glob("*-*"):
            octets = path.read_bytes()
            path.write_bytes(octets[:100] + bytes(len(octets) - 100))
        files = self.files()
        self.assert_all_found(WORDS)
        until("it is made anew", lambda: self.files() and not self.files() & files)
        self.assert_all_found(WORDS)

    def test_searches_work_where_it_cannot_be_written(self):
        self.node.stop()
        shutil.rmtree(self.node.data / "search", ignore_errors=True)
        (self.node.data / "search").write_text("no folder")
        self.node.start()
        self.deliver(*WORDS)
        until("the log says so", lambda: self.progress() and "search-index-incomplete" in self.node.log())
        self.assertRegex(self.node.log(), "search-index-incomplete.*Not a directory")
        self.assert_all_found(WORDS)

    def test_purged_mail_leaves_it(self):
        self.deliver(*WORDS)
        self.wait_for_index(len(WORDS))
        files = self.files()
        self.node.cli("purge", ADA, "INBOX", str(len(WORDS)))
        until("it is purged", lambda: "purged-everywhere" in self.node.log())
        self.assertFalse(self.files() & files)
        self.wait_for_index(len(WORDS) - 1)
        self.assert_all_found(WORDS[:-1])

    def test_a_user_who_is_removed_leaves_none(self):
        self.deliver("egret")
        self.deliver("egret", user=BOB)
        self.wait_for_index(2)
        self.node.cli("user", "remove", ADA)
        until("the folder is gone", lambda: not self.folder.exists())
        self.assertTrue((self.node.data / "search" / BOB).exists())
