"""A flipped bit on the disk of a stopped node: `posthorn fsck` finds it and says whose mail it hits."""

import imaplib
import random
import shutil
import unittest

from case import ADA, PASSWORDS, message
from node import Node
from support.jmap_client import Client

MESSAGES = 5
HIT = 3  # the UID of the message that is damaged


def flip(path, at):
    with open(path, "r+b") as file:
        file.seek(at)
        octet = file.read(1)[0]
        file.seek(at)
        file.write(bytes([octet ^ 0x10]))


class Damage(unittest.TestCase):
    def setUp(self):
        """Five messages in INBOX, on a stopped node; the third is large, and most of what there is."""
        self.node = self.enterContext(Node(users=PASSWORDS, listeners=("https",)))
        rng = random.Random(8)
        self.marker = rng.randbytes(24).hex()
        client = self.client()
        for uid in range(1, MESSAGES + 1):
            body = f"uid {uid}\r\n"
            if uid == HIT:
                body = "".join(f"{rng.randbytes(36).hex()}\r\n" for _ in range(10000)) + f"{self.marker}\r\n"
            client.append("INBOX", None, None, message(f"number {uid}", body))
        client.logout()

    def client(self):
        client = imaplib.IMAP4("127.0.0.1", self.node.port["imap"], timeout=120)
        client.login(ADA, PASSWORDS[ADA])
        client.select()
        return client

    def files(self, pattern):
        return [path for path in self.node.data.rglob(pattern) if path.is_file()]

    def assert_fsck_names(self, *wanted):
        done = self.node.cli("fsck", check=False)
        self.assertNotEqual(done.returncode, 0, done.stdout)
        for word in wanted:
            self.assertIn(word, done.stdout + done.stderr)

    def assert_others_are_readable(self):
        self.node.start()
        client = self.client()
        for uid in range(1, MESSAGES + 1):
            kind, data = client.uid("FETCH", str(uid), "(BODY.PEEK[])")
            if uid != HIT:
                self.assertEqual(kind, "OK")
                self.assertIn(f"number {uid}".encode(), data[0][1])
            elif kind == "OK":
                self.assertFalse(any(isinstance(part, tuple) for part in data), "damaged octets were handed out")
            client = client if client.state == "SELECTED" else self.client()
        client.shutdown()
        self.node.stop()

    def assert_jmap_lists_all(self):
        jmap = Client(self.node)
        ids = jmap.call("Email/query")["ids"]
        listed = jmap.call("Email/get", ids=ids, properties=["subject", "from", "preview"])["list"]
        self.assertCountEqual([each["subject"] for each in listed],
                              ["Damaged message" if uid == HIT else f"number {uid}" for uid in range(1, MESSAGES + 1)])
        [damaged] = (each["id"] for each in listed if each["subject"] == "Damaged message")
        self.assertEqual(jmap.call("Email/get", ids=[damaged]).get("error"), "serverFail")
        self.assertEqual(jmap.call("Email/get", ids=ids, fetchAllBodyValues=True).get("error"), "serverFail")

    def assert_a_search_warns(self):
        self.node.start()
        client = self.client()
        self.assertEqual(client.uid("SEARCH", "NOT", "BODY", "a")[0], "OK")  # too short for the index
        self.assertEqual(client.response("CORRUPTION"), ("CORRUPTION", [b""]))
        client.shutdown()
        self.node.stop()
        for derived in "summaries", "search":  # they may predate the damage
            shutil.rmtree(self.node.data / derived, ignore_errors=True)
        self.node.start()
        jmap = Client(self.node)
        found = jmap.call("Email/query", filter={"subject": "number"})
        self.assertEqual((len(found["ids"]), found.get("isIncomplete")), (MESSAGES - 1, True))
        self.assertEqual(jmap.call("Email/query", filter={"body": "a"}).get("error"), "serverFail")

    def test_nothing_is_found_where_nothing_is_wrong(self):
        self.node.stop()
        self.assertEqual(self.node.cli("fsck").returncode, 0)

    def test_in_a_segment(self):
        self.node.stop()
        hits = [(path, at) for path in self.files("*")
                if path.suffix != ".pack" and (at := path.read_bytes().find(self.marker.encode())) >= 0]
        self.assertNotEqual(hits, [], "the message is in no segment")
        for path, at in hits:
            flip(path, at)
        self.assert_fsck_names(ADA, "INBOX", str(HIT))
        self.assert_others_are_readable()
        self.assert_a_search_warns()
        self.assert_jmap_lists_all()

    def test_in_a_pack(self):
        self.node.cli("checkpoint")
        self.node.stop()
        path = max(self.files("*.pack"), key=lambda path: path.stat().st_size)
        flip(path, path.stat().st_size // 2)
        self.assert_fsck_names(ADA, "INBOX", str(HIT))

    def test_in_an_index(self):
        self.node.cli("checkpoint")
        self.node.stop()
        for path in self.files("*.idx"):
            flip(path, path.stat().st_size // 2)
        self.assert_fsck_names(".idx")
