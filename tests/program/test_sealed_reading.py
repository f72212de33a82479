"""Reading sealed mail: the caches, the search index and thread ids are encrypted, and give what they give a plain user.

`POSTHORN_TEST_SEALED=1 tests/real PATTERN` runs any other test with sealed users; a few run so here.
"""

import json
import os
import re
import unittest
import urllib.error
from unittest import mock

from case import ADA, BOB, message, run_client
from clients import test_poplib
from cluster.test_threads import append, groups, imap_threads, jmap_threads, mail, reply
from nodes import Member, until
from program import test_parts_reading
from support.jmap_client import Client
from support.sealing import seal, seal_status
from support.thin_case import ThinCase, bodies

WORD = "quetzalcoatlus"


class SealedUsers:
    @classmethod
    def setUpClass(cls):
        cls.enterClassContext(mock.patch.dict(os.environ, POSTHORN_TEST_SEALED="1"))
        super().setUpClass()


class Pop(SealedUsers, test_poplib.Poplib):
    test_a_message_that_is_purged_meanwhile_cannot_be_fetched = None  # it purges by Message-ID, which is sealed


class Parts(SealedUsers, test_parts_reading.PartsReading):
    test_the_rest_is_readable_without_the_attachment = None  # it damages the plain attachment, which is not stored


class SealedCase(unittest.TestCase):
    def setUp(self):
        self.node = self.enterContext(Member("north", listeners=("https",)))

    def close_keys(self):
        self.node.stop()
        self.node.start()

    def status(self):
        return json.loads(self.node.cli("status", "--json", check=False).stdout)

    def wait_for_index(self, messages, magic=b"PHSEALS7"):
        until(lambda: f"{messages} messages are indexed: {self.status()['search_index']}, {self.segments()}",
              lambda: self.status()["search_index"] == {"messages": messages, "indexed": messages}
              and set(self.segments().values()) == {magic})

    def segments(self):
        """{path: its first bytes}"""
        try:
            return {path: path.read_bytes()[:8] for path in (self.node.data / "search" / ADA).glob("*-*")}
        except FileNotFoundError:  # it was merged meanwhile
            return {}

    def search(self, word):
        return self.node.do("SEARCH", "TEXT", word)


class Index(SealedCase):
    def index_key(self):
        try:
            return (self.node.data / "search" / ADA / "state").read_text().partition("\n")[0].split()[3:]
        except FileNotFoundError:
            return []

    def test_it_is_encrypted_made_after_a_login_and_follows_the_key(self):
        node = self.node
        node.deliver(message("old"))
        self.wait_for_index(1, b"PHSEARC7")
        seal(node, ADA)
        until("the plain mail is erased", lambda: "plaintext-erased" in node.log())
        self.wait_for_index(1)
        self.close_keys()
        node.deliver(message(WORD))
        node.deliver(message("plain"), user=BOB)
        self.wait_for_index(2)  # Ada's new message is no backlog
        found = self.search(WORD)
        uid = str(node.uid_of(WORD)).encode()
        self.assertEqual(found, [uid])
        self.wait_for_index(3)
        self.assertEqual((self.search(WORD), self.search("old")), ([uid], [b"1"]))
        self.assertEqual(node.do("SORT", "(REVERSE SUBJECT)", "UTF-8", "ALL"), [uid + b" 1"])
        self.assertNotIn("search-index", node.log())
        self.assertNotIn(WORD.encode(), (node.data / "summaries" / "records").read_bytes().lower())

        for path in self.segments():
            damaged = bytearray(path.read_bytes())
            damaged[60] ^= 1
            path.write_bytes(damaged)
        self.assertEqual(self.search(WORD), [uid])
        until("the damage is noticed", lambda: "search-index-damaged" in node.log())

        key = until("the index has a checkpoint", self.index_key)
        node.cli("seal", "rotate", ADA, "--password-stdin", "--yes", given=node.users[ADA] + "\n")
        until("the index is made for the new key", lambda: self.index_key() not in ([], key))
        self.wait_for_index(3)
        self.assertEqual(self.search(WORD), [uid])
        node.cli("seal", "off", ADA, "--password-stdin", given=node.users[ADA] + "\n")
        self.wait_for_index(3, b"PHSEARC7")
        self.assertEqual(self.search(WORD), [uid])


class Purge(SealedCase):
    def test_it_erases_the_encrypted_summaries_without_the_key(self):
        records = self.node.data / "summaries" / "records"
        seal(self.node, ADA)
        self.node.deliver(message(WORD))
        self.wait_for_index(1)
        self.close_keys()
        self.assertTrue(any(records.read_bytes()))
        self.node.cli("purge", ADA, "INBOX", "1")
        until("the records are overwritten", lambda: not any(records.read_bytes()))


class Thin(ThinCase):
    def test_a_laptop_without_bodies_fetches_what_it_lists(self):
        self.begin()
        seal(self.north, ADA)
        until("the laptop has the keys", lambda: seal_status(self.laptop)["sealed"])
        octets = self.put(WORD, size=200_000, attached=True)
        self.assertEqual(bodies(self.laptop, "INBOX"), [octets])
        self.assertNotIn(WORD.encode(), (self.laptop.data / "summaries" / "records").read_bytes())


class Threads(SealedCase):
    def table(self):
        """Returns the text of Ada's thread table."""
        self.node.cli("checkpoint")
        git = ["git", "-c", "safe.directory=*", "-C", self.node.data, "grep", "-h", "", f"refs/mail/{ADA}", "--", ".threads"]
        return run_client(*git, check=False).stdout.decode()

    def test_ids_are_those_of_a_plain_user_and_are_not_stored_readably(self):
        node = self.node

        def deliver(*messages):
            for user in ADA, BOB:
                node.deliver(*messages, user=user)

        deliver(mail("a", subject="The offer"), reply("b", "a"), reply("c", "b"))
        thread = imap_threads(node)["c"][1:]
        self.assertIn(thread, self.table())
        seal(node, ADA)
        until("the old mail is sealed", lambda: "mail-sealed" in node.log())
        self.assertNotIn(thread, self.table())
        for ask, names in (imap_threads, "cde"), (jmap_threads, "efg"):
            self.close_keys()
            deliver(reply(names[1], names[0]), reply(names[2], names[1]), reply(f"other-{names}", "b", subject="Re: lunch"))
            self.assertIn("deferred", self.table())
            self.assertEqual(ask(node), imap_threads(node, user=BOB))
        self.assertEqual(groups(imap_threads(node)), ["a b c d e f g", "other-cde other-efg"])
        self.assertNotRegex(self.table(), f"{thread}|deferred")
        append(node, "INBOX", reply("early", "late"))
        before = imap_threads(node)["early"]
        append(node, "INBOX", reply("late", "elsewhere"), reply("early", "late"))
        self.assertEqual(imap_threads(node)["early"], before)
        node.cli("seal", "off", ADA, "--password-stdin", given=node.users[ADA] + "\n")
        until("the lines are decrypted", lambda: self.table().count(thread) == 5)


class Locked(SealedCase):
    def test_mail_without_its_key_is_listed_and_says_why_it_cannot_be_read(self):
        node, folder = self.node, "Locked/INBOX"
        recovery_key = seal(node, ADA)
        node.deliver(message(WORD), message("second"))
        self.wait_for_index(2)
        node.users[ADA] = "another long password"
        node.cli("passwd", ADA, "--new-key", "--password-stdin", given=node.users[ADA] + "\n")
        node.deliver(message("new"))
        node.do("COPY", "1:*", folder)
        self.assertEqual([subject.split()[0] for subject in node.names(mailbox=folder).values()], ["Locked", "Locked", "new"])
        with node.reading(mailbox=folder) as imap:
            kind, listed = imap.uid("FETCH", "1:*", "(ENVELOPE BODYSTRUCTURE PREVIEW THREADID)")
            self.assertEqual((kind, len(set(re.findall(r"THREADID \((\w+)", str(listed))))), ("OK", 3))
            self.assertEqual(imap.uid("SORT", "(REVERSE SUBJECT)", "UTF-8", "ALL"), ("OK", [b"3 1 2"]))
            self.assertEqual(imap.uid("SEARCH", "BODY", "hello"), ("OK", [b"3"]))
            for section in "", "1", "TEXT":
                kind, (text,) = imap.uid("FETCH", "1", f"(BODY.PEEK[{section}])")
                self.assertEqual(kind, "NO")
                self.assertRegex(text, rb"^\[NOPERM\].*recovery key")
        self.wait_for_index(2)

        client = Client(node, password=node.users[ADA])
        self.assertEqual(len(client.call("Email/query", filter={"text": "hello"})["ids"]), 1)
        ids = client.call("Email/query", sort=[{"property": "subject"}])["ids"]
        emails = client.call("Email/get", ids=ids, fetchTextBodyValues=True)["list"]
        self.assertEqual([email["subject"].split()[0] for email in emails], ["Locked", "Locked", "new"])
        refused = client.call("Email/get", ids=ids[:1], fetchTextBodyValues=True)
        self.assertEqual(refused["error"], "forbidden")
        self.assertIn("recovery key", refused["description"])
        for blob in ids[0], emails[0]["textBody"][0]["blobId"]:
            with self.assertRaisesRegex(urllib.error.HTTPError, "403"):
                client.fetch(f"/jmap/download/{client.account}/{blob}/mail")
        self.assertNotRegex(node.log(), r"-failed|search-index-incomplete")

        node.cli("seal", "recover", ADA, "--password-stdin", given=f"{recovery_key}\n{node.users[ADA]}\n")
        emails = Client(node, password=node.users[ADA]).call("Email/get", ids=ids)["list"]
        self.assertEqual({email["subject"] for email in emails}, {WORD, "second", "new"})
        self.wait_for_index(4)


class Blobs(SealedCase):
    def test_only_the_owner_reads_a_blob(self):
        seal(self.node, ADA)
        self.node.deliver(message(WORD))
        ada, bob = Client(self.node), Client(self.node, BOB)
        blob, = ada.call("Email/query")["ids"]
        self.assertIn(WORD.encode(), ada.fetch(f"/jmap/download/{ada.account}/{blob}/mail"))
        self.assertEqual(ada.call("Email/parse", blobIds=[blob])["parsed"][blob]["subject"], WORD)
        for account in ada.account, bob.account:
            with self.assertRaisesRegex(urllib.error.HTTPError, "404"):
                bob.fetch(f"/jmap/download/{account}/{blob}/mail")
        self.assertEqual(bob.call("Email/parse", blobIds=[blob])["notFound"], [blob])
        inbox = {box["id"]: True for box in bob.call("Mailbox/get")["list"] if box["role"] == "inbox"}
        self.assertIn("x", bob.call("Email/import", emails={"x": {"blobId": blob, "mailboxIds": inbox}})["notCreated"])
        copied = bob.call("Email/copy", fromAccountId=ada.account, create={"x": {"id": blob, "mailboxIds": inbox}})
        self.assertIn("error", copied)
