"""A laptop at which an account is slow to arrive lets a server serve its clients, and gains no rights by that."""

import base64
import contextlib
import functools
import json
import pathlib
import socket
import ssl
import struct
import subprocess
import tempfile
import time
import unittest
import zlib

from case import ADA, BOB, CLIENT_S, PASSWORDS
from nodes import Cluster, Member, until
from support.dav import Dav, event
from support.imap_lines import Lines
from support.jmap_client import USING, Client, node_with_https
from support.sealed_logins import imap_login
from support.sealing import git, seal
from support.thin_case import NO_BODIES
from support.web_session import Browser

MESSAGES = 10_000  # their trees take 390 kB
BYTES_PER_S = 7000


def fill(node):
    """Follows one imported message, which is seen."""
    with Lines(node, ADA) as client:
        for first in range(1, MESSAGES, 500):
            notes = (f"Subject: note {uid}\r\n\r\nx\r\n" for uid in range(max(first, 2), first + 500))
            client.ok("APPEND INBOX" + "".join(f" {{{len(note)}+}}\r\n{note}" for note in notes))


class Arrival(unittest.TestCase):
    def begin(self, is_sealed=False, grants=(ADA,)):
        self.cluster = self.enterContext(Cluster("north", make=node_with_https))
        self.north, self.laptop = self.cluster.members[0], Member("laptop", settings=NO_BODIES, listeners=("https",))
        if is_sealed:
            seal(self.north)
        self.old_mail = self.enterContext(tempfile.TemporaryDirectory())
        pathlib.Path(self.old_mail, "old.eml").write_text("Subject: old\n\nx\n")
        self.north.cli("import", "eml", "--user", ADA, "--folder", "INBOX", self.old_mail)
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
            self.assertIn(f"* SEARCH 1 {MESSAGES}\r", client.ok("SEARCH SEEN"))

    def subject_in_webmail(self, is_sealed):
        """Returns that of the newest message, which a client with a password finds."""
        client, browser = Client(self.laptop), Browser(self.laptop)
        found = client.call("Email/query", sort=[{"property": "size", "isAscending": False}], limit=1)
        self.assertEqual(browser.post("/api/login", {"user": ADA, "password": PASSWORDS[ADA]})[1]["sealed"], is_sealed)
        call = ["Email/get", {"accountId": client.account, "ids": found["ids"], "properties": ["subject"]}, "0"]
        _, answer = browser.post("/jmap/api", {"using": USING, "methodCalls": [call]})
        return answer["methodResponses"][0][1]["list"][0]["subject"]

    def test_jmap_works_commands_wait_and_early_mail_joins_the_imported_inbox(self):
        self.begin()
        with Lines(self.north, ADA) as direct:
            before = direct.ok("STATUS INBOX (UIDVALIDITY)").splitlines()[0]
        self.assertEqual(self.subject_in_webmail(False), f"note {MESSAGES}")
        self.assertLess(sum(sum(proxy.octets) for proxy in self.proxies), 200_000)
        client, content = Client(self.laptop), b"several pieces " * 10_000
        blob = json.loads(Client(self.north).fetch(f"/jmap/upload/{client.account}/", content))["blobId"]
        self.assertEqual(client.fetch(f"/jmap/download/{client.account}/{blob}/x"), content)
        for words in ("search", ADA, "note"), ("export", "tar", ADA, "-"), ("import", "eml", "--user", ADA, self.old_mail):
            self.assertIn("has not received the user's mail yet", self.laptop.cli(*words, check=False).stderr)
        self.laptop.deliver(b"Subject: early\r\n\r\nx\r\n")
        self.set_rate(None)
        with Lines(self.north, ADA, "SELECT INBOX") as direct:
            until("the mail is merged", lambda: f"* {MESSAGES + 1} EXISTS" in direct.ok("NOOP") + direct.ok("SELECT INBOX"))
            self.assertIn(before, direct.ok("STATUS INBOX (UIDVALIDITY)"))
            self.assertIn("Subject: note 7\r", direct.ok("UID FETCH 7 BODY[]"))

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
        self.assertEqual(self.subject_in_webmail(True), f"note {MESSAGES}")


def send_frame(file, content):
    file.write(struct.pack(">I", len(content)) + content)
    file.flush()


def read_json(file, unpack=bytes):
    """Returns None if the connection has ended."""
    with contextlib.suppress(OSError, struct.error):
        return json.loads(unpack(file.read(struct.unpack(">I", file.read(4))[0])))
    return None


class StolenKey(unittest.TestCase):
    """The test calls the server with what is on the laptop's disk: its key, and the hash of its user's password."""

    @classmethod
    def setUpClass(cls):
        cluster = cls.enterClassContext(Cluster("north", make=node_with_https))
        cls.north, laptop = cluster.members[0], Member("laptop")
        cluster.members.append(laptop)
        cluster.join(laptop, cls.north, grants=(ADA,))
        cluster.wait_for_link(cls.north, laptop)
        laptop.cli("checkpoint")
        with Lines(cls.north, BOB, "CREATE Plans", f"SETACL Plans {ADA} lr"), Lines(cls.north, ADA) as direct:
            until("the folder is shared", lambda: "Plans" in direct.ok('LIST "" *'))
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
        file = self.call()
        send_frame(file, PASSWORDS[ADA].encode())
        self.assertEqual(read_json(file), {"result": "none"})
        file.write(b'a LIST "" *\r\nb LOGOUT\r\n')
        file.flush()
        listing = file.read()
        self.assertIn(b"INBOX", listing)
        self.assertNotIn(b"Plans", listing)

    def http(self, target, body=None, user=ADA, fields=None, method=None, clock_ahead_s=0):
        """Forges a session of `user`, if any.  Returns the status and the body, or None."""
        expiry = int(time.time()) + clock_ahead_s + 600
        session = base64.b64encode(f"1\n{user}\n{'a' * 16}\n{expiry}\n-".encode()).decode() + "." + "0" * 64
        file, content = self.call("laptop-http"), json.dumps(body).encode() if body else b""
        method = method or ("POST" if body else "GET")
        send_frame(file, json.dumps({"method": method, "target": target, "length": len(content), "base": "",
                                     "local": True, "session": session if user else "", "fields": fields or {}}).encode())
        with contextlib.suppress(OSError):
            if content:
                send_frame(file, content)
            send_frame(file, b"")
        return (head := read_json(file)) and (head["status"], head["status"] == 200 and read_json(file, zlib.decompress))

    def test_jmap_gives_only_what_replication_would(self):
        self.assertEqual([each["name"] for each in self.http("/.well-known/jmap")[1]["accounts"].values()], [ADA])
        self.assertIsNone(self.http("/.well-known/jmap", user=BOB))
        basic = base64.b64encode(f"{BOB}:{PASSWORDS[BOB]}".encode()).decode()
        self.assertEqual(self.http("/.well-known/jmap", user=None, fields={"Authorization": f"Basic {basic}"})[0], 503)
        for target in "/api/me", "/api/run", "/api/export", "/jmap/events", "/metrics":
            self.assertEqual(self.http(target)[0], 404, target)
        _, answer = self.http("/jmap/api", {"using": USING, "methodCalls": [["PushSubscription/set", {}, "0"]]})
        self.assertEqual(answer["methodResponses"][0][1]["type"], "serverUnavailable")

    def test_a_session_is_accepted_although_the_clock_of_the_laptop_is_wrong(self):
        for days in -365, 365:
            self.assertEqual(self.http("/.well-known/jmap", clock_ahead_s=days * 86400)[0], 200, days)

    def test_dav_only_reads_the_own_account(self):
        ada, shared = Dav(self.north), f"/dav/calendars/{ADA}/{BOB},default/"
        self.north.cli("share", "add", BOB, "/calendars/default", ADA)
        ada.etags(shared)
        ada.put(ada.calendar + "a.ics", event("a"))
        self.assertEqual([self.http(target, method=method)[0] for method, target in (
            ("PROPFIND", ada.calendar), ("PROPFIND", shared), ("DELETE", ada.calendar + "a.ics"))], [207, 404, 503])
        self.assertEqual(list(ada.etags(ada.calendar)), ["a.ics"])

    def jmap(self, account, name, **arguments):
        calls = [[name, {"accountId": account, **arguments}, "0"]]
        return self.http("/jmap/api", {"using": USING, "methodCalls": calls})[1]["methodResponses"][0][1]

    def test_jmap_destroys_nothing_for_good(self):
        with Lines(self.north, ADA, "CREATE Old", "APPEND Old {17+}\r\nSubject: kept\r\n\r\n") as direct:
            own = Client(self.north).account
            ids = self.jmap(own, "Email/query")["ids"]
            self.jmap(own, "Email/set", update={ids[0]: {"keywords/$draft": True}})
            self.assertEqual(self.jmap(own, "Email/set", destroy=ids)["destroyed"], ids)
            self.assertEqual(self.jmap(own, "Email/query")["ids"], [])
            self.assertIn("* 1 EXISTS", direct.ok("EXAMINE Old"))
        old = self.jmap(own, "Mailbox/query", filter={"name": "Old"})["ids"]
        self.assertEqual(self.jmap(own, "Mailbox/set", destroy=old)["notDestroyed"][old[0]]["type"], "forbidden")

    def test_jmap_fetches_no_message_of_another_user(self):
        self.north.deliver(b"Subject: private\r\n\r\nx\r\n", user=BOB)
        bob = Client(self.north, BOB)
        blob = bob.call("Email/get", ids=bob.call("Email/query")["ids"])["list"][0]["blobId"]
        self.assertEqual(self.jmap(bob.account, "Mailbox/get")["type"], "accountNotFound")
        for account in bob.account, Client(self.north).account:
            self.assertEqual(self.http(f"/jmap/download/{account}/{blob}/x")[0], 404)

    def test_no_key_is_opened_for_it(self):
        for operation, is_refused in ("open", True), ("add", True), ("remove", False):
            file = self.call("laptop-keys")
            send_frame(file, json.dumps({"operation": operation}).encode())
            send_frame(file, b"")
            self.assertEqual("error" in read_json(file), is_refused, operation)
