"""Migrated users keep their passwords: another server's hash is imported, and upgraded at the next login."""

import concurrent.futures
import imaplib
import unittest

from case import ADA, NodeCase
from support.snapshots import upgraded

# "battery staple", by `openssl passwd -6` and in a salted SHA-256
CRYPT = "{SHA512-CRYPT}$6$saltsalt$CYKCUk3wfgAfOLU1N7LBdAOcnz7MHa8PPC6Qvzg2SE3emUjQnShp9I47xqbIijxhGRW/PXlgS02HgDVtAuivQ/"
SALTED = "{SSHA256}/wfuS2rVtbtWwPGhE2SqcwnPjieGRQ5GpWKeoi3Sjj0xMjM0"


class Hashes(NodeCase):
    users = {}

    def log_in(self, password):
        with imaplib.IMAP4("127.0.0.1", self.node.port["imap"]) as client:
            try:
                return client.login(ADA, password)[0]
            except imaplib.IMAP4.error as error:
                return str(error)

    def test_a_hash_is_taken_over_and_renewed(self):
        self.node.cli("user", "add", ADA, "--hash-stdin", given=CRYPT + "\n")
        self.assertIn("AUTHENTICATIONFAILED", self.log_in("battery stapler"))
        self.assertNotIn("password-renewed", self.node.log())
        with concurrent.futures.ThreadPoolExecutor() as program:  # a mail client opens several connections at once
            self.assertEqual(set(program.map(self.log_in, ["battery staple"] * 5)), {"OK"})
        self.assertEqual(self.log_in("battery staple"), "OK")
        self.assertEqual(self.node.log().count("password-renewed user=ada@example.org"), 1)
        self.node.cli("passwd", ADA, "--password-stdin", given="another one\n")
        self.node.cli("passwd", ADA, "--hash-stdin", given=SALTED + "\n")
        self.assertIn("AUTHENTICATIONFAILED", self.log_in("another one"))
        self.assertEqual(self.log_in("battery staple"), "OK")
        done = self.node.cli("passwd", ADA, "--hash-stdin", given="battery staple\n", check=False)
        self.assertEqual((done.returncode, "unsupported password hash" in done.stderr), (1, True), done)
        done = self.node.cli("passwd", ADA, "--hash-stdin", given=CRYPT.replace("$6$", "$6$rounds=999999999$"), check=False)
        self.assertIn("too costly to verify (rounds: 999999999, at most 1000000)", done.stderr)
        self.assertEqual(self.log_in("battery staple"), "OK")

    def test_a_costly_hash_that_an_older_version_has_stored_is_a_health_finding(self):
        node, = upgraded(self, "format-3/lenient").members
        self.assertEqual(node.health()["password-hash-refused"]["subject"], "cleo@example.org")
        node.cli("passwd", "cleo@example.org", "--password-stdin", given="a new one\n")
        self.assertNotIn("password-hash-refused", node.health())


if __name__ == "__main__":
    unittest.main()
