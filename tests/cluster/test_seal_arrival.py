"""A new server knows a sealed user from the directory, and has not received the account with the key."""

import base64
import hashlib
import hmac
import pathlib
import re
import smtplib
import tempfile
import unittest
import urllib.error

from case import ADA, BOB, message
from nodes import Cluster, until
from support.jmap_client import Client, node_with_https
from support.plaintext import find_markers, marked_message, node_files
from support.sealing import seal

MARKED = marked_message("early", ADA)


def scram_hash(password, iterations):
    """Returns a hash as Dovecot stores it."""
    salt = b"0123456789abcdef"
    salted = hashlib.pbkdf2_hmac("sha256", password.encode(), salt, iterations)
    keys = hashlib.sha256(hmac.digest(salted, b"Client Key", "sha256")).digest(), hmac.digest(salted, b"Server Key", "sha256")
    return f"{{SCRAM-SHA-256}}{iterations}," + ",".join(base64.b64encode(each).decode() for each in (salt, *keys))


class Arrival(unittest.TestCase):
    def begin(self):
        self.cluster = Cluster("north", "south")
        self.north, self.south = self.cluster.members
        self.addCleanup(self.cluster.__exit__, None, None, None)
        self.cluster.found()
        seal(self.north)

    def join_and_lose_north(self):
        self.south.init()
        token = self.north.cli("cluster", "invite", "--address", self.cluster.address(self.south, self.north)).stdout.strip()
        self.south.cli("cluster", "join", "--address", self.cluster.address(self.north, self.south), token)
        self.north.kill()
        self.south.start()

    def return_north(self):
        self.north.start()
        self.cluster.heal_now(self.north, self.south)

    def assert_deferred(self, node):
        with self.assertRaises(smtplib.SMTPDataError) as refusal:
            node.deliver(MARKED)
        self.assertEqual(refusal.exception.smtp_code, 451)
        self.assertIn("has not received the user's account", node.log())

    def deliver_when_accepted(self, node):
        def accepts():
            try:
                node.deliver(MARKED)
            except smtplib.SMTPDataError as refusal:
                self.assertEqual(refusal.smtp_code, 451)
                return False
            return True

        until(f"{node.name} accepts the message", accepts)

    def import_marked(self, node):
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        (folder / "early.eml").write_bytes(MARKED)
        return node.cli("import", "eml", str(folder), "--user", ADA, check=False)

    def assert_unreadable(self, node):
        self.assertEqual(find_markers(node_files(node), ["early"]), {})

    def test_her_mail_is_deferred_until_the_account_has_arrived(self):
        self.begin()
        self.join_and_lose_north()
        self.assert_deferred(self.south)
        self.south.deliver(message("plain"), user=BOB)
        self.return_north()
        self.deliver_when_accepted(self.south)
        until("she can read it", lambda: len(self.north.names()) == 1)
        for node in self.south, self.north:
            self.assert_unreadable(node)

    def test_a_user_who_was_unsealed_gets_mail_once_the_account_has_arrived(self):
        self.begin()
        self.north.cli("seal", "off", ADA, "--password-stdin", given=self.north.users[ADA] + "\n")
        self.join_and_lose_north()
        self.return_north()
        self.deliver_when_accepted(self.south)
        self.north.kill()
        self.south.deliver(message("second"))

    def test_an_imported_hash_with_as_many_iterations_defers_nothing(self):
        self.begin()
        self.north.cli("passwd", BOB, "--hash-stdin", given=scram_hash(self.north.users[BOB], 600000) + "\n")
        self.join_and_lose_north()
        self.south.deliver(message("plain"), user=BOB)

    def test_mail_is_accepted_once_the_only_server_with_the_account_is_removed(self):
        self.begin()
        self.join_and_lose_north()
        self.assert_deferred(self.south)
        self.south.cli("cluster", "remove", "north")
        self.deliver_when_accepted(self.south)

    def test_a_server_without_the_account_does_not_count_until_the_one_with_it_is_removed(self):
        cluster = self.enterContext(Cluster("north", "south", "east", make=node_with_https))
        north, south, east = cluster.members
        seal(north)
        cluster.check_refs()
        north.kill()
        for node in south, east:
            node.stop()
        for node in south, east:
            node.cli("checkpoint")
            refs = node.data / "packed-refs"  # as if only the directory had arrived
            refs.write_text(re.sub(rf"posthorn-sum=\w+ |.* refs/mail/{ADA}\n", "", refs.read_text()))
            (node.data / "posthorn-refs").unlink()
        for node in south, east:
            node.start()
        cluster.heal_now(south, east)
        for node in south, east:
            self.assert_deferred(node)
        self.assertIn("has not received the user's account", self.import_marked(south).stderr)
        with self.assertRaises(urllib.error.HTTPError) as refusal:
            client = Client(south)
            client.fetch(f"/jmap/upload/{client.account}", MARKED, "message/rfc822")
        self.assertEqual(refusal.exception.code, 503)
        for node in south, east:
            self.assert_unreadable(node)
        east.cli("cluster", "remove", "north")
        for node in south, east:
            self.deliver_when_accepted(node)
