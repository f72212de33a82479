"""A laptop at which an account is slow to arrive lets a server serve its IMAP clients, and gains no rights by that."""

import contextlib
import functools
import json
import socket
import ssl
import struct
import subprocess
import tempfile
import unittest

from case import ADA, BOB, CLIENT_S, PASSWORDS
from nodes import Cluster, Member, until
from support.imap_lines import Lines
from support.sealed_logins import imap_login
from support.sealing import git, seal
from support.thin_case import NO_BODIES

MESSAGES = 10_000  # their trees take 390 kB
BYTES_PER_S = 7000


def fill(node):
    with Lines(node, ADA) as client:
        for first in range(1, MESSAGES, 500):
            notes = (f"Subject: note {uid}\r\n\r\nx\r\n" for uid in range(first, first + 500))
            client.ok("APPEND INBOX" + "".join(f" {{{len(note)}+}}\r\n{note}" for note in notes))


class Arrival(unittest.TestCase):
    def begin(self, is_sealed=False, grants=(ADA,)):
        self.cluster = self.enterContext(Cluster("north"))
        self.north, self.laptop = self.cluster.members[0], Member("laptop", settings=NO_BODIES)
        if is_sealed:
            seal(self.north)
        fill(self.north)
        self.cluster.members.append(self.laptop)
        self.proxies = self.cluster.between(self.north, self.laptop)
        self.set_rate(BYTES_PER_S)
        self.cluster.join(self.laptop, self.north, grants=grants)
        self.cluster.wait_for_link(self.north, self.laptop)

    def set_rate(self, rate):
        for proxy in self.proxies:
            proxy.rate, proxy.chunk = rate, 2000

    def test_the_newest_mail_is_used_before_the_trees_arrive_and_offline_afterwards(self):
        self.begin()
        with Lines(self.laptop, ADA, "SELECT INBOX") as client:
            self.assertIn(f"* {MESSAGES} EXISTS", client.said)
            self.assertIn(f"Subject: note {MESSAGES}", client.ok(f"FETCH {MESSAGES} BODY[]"))
            self.assertLess(sum(sum(proxy.octets) for proxy in self.proxies), 200_000)
            self.set_rate(None)
            client.read_to(r"^\* BYE")
        self.cluster.cut(self.north, self.laptop)
        with Lines(self.laptop, ADA, "SELECT INBOX") as client:
            self.assertIn(f"* SEARCH {MESSAGES}\r", client.ok("SEARCH SEEN"))

    def test_a_login_outlasts_a_failed_handshake(self):
        self.begin()
        dropped = []

        def drop_first(connect, dialler):
            if dropped:
                return connect(dialler)
            dropped.append(dialler)
            return dialler.close()

        for proxy in self.proxies:
            proxy.connect = functools.partial(drop_first, proxy.connect)
        with Lines(self.laptop, ADA, "SELECT INBOX") as client:
            self.assertIn(f"* {MESSAGES} EXISTS", client.said)
        self.assertEqual(len(dropped), 1)

    def test_sealed_mail_opens_with_scram_and_with_the_password(self):
        self.begin(is_sealed=True, grants=())
        for scram in True, False:
            with imap_login(self.laptop, ADA, PASSWORDS[ADA], scram) as client:
                client.select()
                self.assertIn(b"Subject: note 7\r", client.fetch("7", "BODY.PEEK[]")[1][0][1])
        self.assertEqual(self.north.log().count("session-taken-over"), 2)


def send_frame(file, content):
    file.write(struct.pack(">I", len(content)) + content)
    file.flush()


def read_json(file):
    """Returns None if the connection has ended."""
    with contextlib.suppress(OSError, struct.error):
        return json.loads(file.read(struct.unpack(">I", file.read(4))[0]))
    return None


class StolenKey(unittest.TestCase):
    """The test calls the server with what is on the laptop's disk: its key, and the hash of its user's password."""

    @classmethod
    def setUpClass(cls):
        cluster = cls.enterClassContext(Cluster("north"))
        cls.north, laptop = cluster.members[0], Member("laptop")
        cluster.members.append(laptop)
        cluster.join(laptop, cls.north, grants=(ADA,))
        cluster.wait_for_link(cls.north, laptop)
        laptop.cli("checkpoint")
        cls.hash = git(laptop, "grep", "-h", "-o", "[$]argon2id[^ ]*", "refs/cluster").strip()
        cls.tls = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        cls.tls.check_hostname, cls.tls.verify_mode = False, ssl.CERT_NONE
        cls.tls.set_alpn_protocols(["posthorn-pass/1"])
        with tempfile.NamedTemporaryFile() as certificate:
            key = laptop.data / "node.key"
            subprocess.run(["openssl", "req", "-x509", "-subj", "/CN=laptop", "-key", key, "-out", certificate.name],
                           check=True)
            cls.tls.load_cert_chain(certificate.name, key)

    def call(self, service="laptop-session", user=ADA, listener="imap", by="password"):
        """Returns the connection's file if the server accepts."""
        plain = socket.create_connection(("127.0.0.1", self.north.peers_port), CLIENT_S)
        file = self.enterContext(self.enterContext(self.tls.wrap_socket(plain)).makefile("rwb"))
        login = {"person": ADA, "created": 0, "guest": False, "by": by, "hash": self.hash, "app_created": 0}
        send_frame(file, json.dumps({"service": service, "user": user, "holder": True, "client": "192.0.2.7",
                                     "fields": {"listener": listener, "session": "s1", "login": login}}).encode())
        return file if read_json(file)["accepted"] else None

    def test_other_services_and_other_users_are_declined(self):
        self.assertEqual([self.call("session"), self.call("http"), self.call(user=BOB)], [None] * 3)

    def test_the_hash_does_not_replace_the_secret(self):
        for by, secret in ("password", b"guess"), ("scram", bytes(32)), ("token", b""):
            file = self.call(by=by)
            send_frame(file, secret)
            self.assertEqual(read_json(file), {"result": "refused"}, by)
        self.assertNotIn("192.0.2.7", self.north.log())

    def test_the_password_opens_only_imap_and_only_the_own_mail(self):
        file = self.call(listener="sieve")
        send_frame(file, PASSWORDS[ADA].encode())
        self.assertIsNone(read_json(file))
        with Lines(self.north, BOB, "CREATE Plans", f"SETACL Plans {ADA} lr"), Lines(self.north, ADA) as direct:
            until("the folder is shared", lambda: "Plans" in direct.ok('LIST "" *'))
        file = self.call()
        send_frame(file, PASSWORDS[ADA].encode())
        self.assertEqual(read_json(file), {"result": "none"})
        file.write(b'a LIST "" *\r\nb LOGOUT\r\n')
        file.flush()
        listing = file.read()
        self.assertIn(b"INBOX", listing)
        self.assertNotIn(b"Plans", listing)
