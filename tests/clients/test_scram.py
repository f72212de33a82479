"""SCRAM-SHA-256 (RFC 5802, RFC 7677), by a client that also makes the server prove itself, and bound to TLS with it and with
gsasl."""

import base64
import hashlib
import hmac
import imaplib
import os
import smtplib
import ssl

from case import ADA, BOB, PASSWORDS, NodeCase, message, run_client


class Exchange:
    """The client's half: first(), then final(server_first), then check(server_final)."""

    def __init__(self, user, password, flag="n", binding=b""):
        """`flag` and `binding`: of the channel (RFC 5802 6), as "p=tls-unique" and its octets."""
        self.header, self.binding = f"{flag},,".encode(), binding
        self.password = password.encode()
        self.nonce = base64.b64encode(os.urandom(18)).decode()
        self.bare = f"n={user.replace('=', '=3D').replace(',', '=2C')},r={self.nonce}"
        self.server_key = self.auth = b""

    def first(self):
        return self.header + self.bare.encode()

    def final(self, server_first):
        fields = dict(field.split("=", 1) for field in server_first.decode().split(","))
        assert fields["r"].startswith(self.nonce) and len(fields["r"]) > len(self.nonce), fields
        salted = hashlib.pbkdf2_hmac("sha256", self.password, base64.b64decode(fields["s"]), int(fields["i"]))
        without_proof = f"c={base64.b64encode(self.header + self.binding).decode()},r={fields['r']}"
        self.auth = f"{self.bare},{server_first.decode()},{without_proof}".encode()
        client_key = hmac.digest(salted, b"Client Key", "sha256")
        signature = hmac.digest(hashlib.sha256(client_key).digest(), self.auth, "sha256")
        proof = bytes(a ^ b for a, b in zip(client_key, signature))
        self.server_key = hmac.digest(salted, b"Server Key", "sha256")
        return f"{without_proof},p={base64.b64encode(proof).decode()}".encode()

    def check(self, server_final):
        assert server_final == b"v=" + base64.b64encode(hmac.digest(self.server_key, self.auth, "sha256")), server_final


def authenticate(client, exchange, mechanism="SCRAM-SHA-256"):
    """imaplib calls us with each challenge: the empty one, the server's first, its final."""
    steps = []

    def step(challenge):
        steps.append(challenge)
        if len(steps) == 1:
            return exchange.first()
        if len(steps) == 2:
            return exchange.final(challenge)
        exchange.check(challenge)
        return b""

    answer = client.authenticate(mechanism, step)
    assert len(steps) == 3, "the server did not prove itself"
    return answer


class Scram(NodeCase):
    listeners = ("submission",)

    def connect(self):
        client = imaplib.IMAP4("127.0.0.1", self.node.port["imap"], timeout=60)
        self.addCleanup(client.shutdown)
        return client

    def test_the_right_password_logs_in_and_the_server_proves_itself(self):
        client = self.connect()
        self.assertIn("AUTH=SCRAM-SHA-256", client.capabilities)
        authenticate(client, Exchange(ADA, PASSWORDS[ADA]))
        self.select(client)

    def test_the_last_response_is_empty_or_what_net_smtp_sends(self):
        for last, code in (("", 235), ("NOOP", 235), ("QUIT", 501)):
            exchange = Exchange(ADA, PASSWORDS[ADA])
            with smtplib.SMTP("127.0.0.1", self.node.port["submission"], local_hostname="client.example", timeout=60) as client:
                client.ehlo()
                _, challenge = client.docmd("AUTH SCRAM-SHA-256", base64.b64encode(exchange.first()).decode())
                _, outcome = client.docmd(base64.b64encode(exchange.final(base64.b64decode(challenge))).decode())
                exchange.check(base64.b64decode(outcome))
                self.assertEqual(client.docmd(last)[0], code, last)

    def test_a_delegate_proves_to_know_their_own_password(self):
        name = f"{ADA}*{BOB}"
        with self.assertRaises(imaplib.IMAP4.error):
            authenticate(self.connect(), Exchange(name, PASSWORDS[BOB]))
        self.node.cli("delegate", "add", ADA, BOB)
        self.addCleanup(self.node.cli, "delegate", "remove", ADA, BOB)
        self.deliver(message("for Ada"))
        client = self.connect()
        authenticate(client, Exchange(name, PASSWORDS[BOB]))
        self.assertGreater(self.select(client), 0)
        with self.assertRaises(imaplib.IMAP4.error):
            authenticate(self.connect(), Exchange(name, PASSWORDS[ADA]))

    def test_a_password_that_changes_meanwhile_does_not_fit(self):
        exchange = Exchange(BOB, PASSWORDS[BOB])
        final = exchange.final

        def late(server_first):
            self.node.cli("passwd", BOB, "--password-stdin", given="another\n")
            return final(server_first)

        exchange.final = late
        self.addCleanup(self.node.cli, "passwd", BOB, "--password-stdin", given=PASSWORDS[BOB] + "\n")
        with self.assertRaises(imaplib.IMAP4.error):
            authenticate(self.connect(), exchange)

    def test_a_wrong_password_is_refused(self):
        with self.assertRaises(imaplib.IMAP4.error):
            authenticate(self.connect(), Exchange(ADA, "wrong"))

    def test_an_unknown_user_looks_like_a_wrong_password(self):
        with self.assertRaises(imaplib.IMAP4.error):
            authenticate(self.connect(), Exchange("nobody@example.org", "wrong"))

    def test_a_changed_nonce_is_refused(self):
        exchange = Exchange(ADA, PASSWORDS[ADA])
        final = exchange.final

        def tampered(server_first):
            return final(server_first).replace(b",r=", b",r=x", 1)

        exchange.final = tampered
        with self.assertRaises(imaplib.IMAP4.error):
            authenticate(self.connect(), exchange)

    def connect_by_tls(self, newest=ssl.TLSVersion.TLSv1_3):
        context = ssl.create_default_context()
        context.check_hostname = False
        context.verify_mode = ssl.CERT_NONE
        context.maximum_version = newest
        client = imaplib.IMAP4_SSL("127.0.0.1", self.node.port["imaps"], ssl_context=context, timeout=60)
        self.addCleanup(client.shutdown)
        return client

    def bound(self, client, flag, binding):
        authenticate(client, Exchange(ADA, PASSWORDS[ADA], flag, binding), "SCRAM-SHA-256-PLUS")

    def test_bound_to_the_certificate(self):
        client = self.connect_by_tls()
        self.assertIn("AUTH=SCRAM-SHA-256-PLUS", client.capabilities)
        digest = hashlib.sha256(client.sock.getpeercert(binary_form=True)).digest()
        self.bound(client, "p=tls-server-end-point", digest)
        self.select(client)
        with self.assertRaisesRegex(imaplib.IMAP4.error, "does not match this connection"):
            self.bound(self.connect_by_tls(), "p=tls-server-end-point", digest[:-1] + bytes([digest[-1] ^ 1]))

    def test_bound_to_a_handshake_of_tls_1_2(self):
        client = self.connect_by_tls(ssl.TLSVersion.TLSv1_2)
        self.bound(client, "p=tls-unique", client.sock.get_channel_binding("tls-unique"))
        self.select(client)
        with self.assertRaisesRegex(imaplib.IMAP4.error, "no channel binding of that type"):
            self.bound(self.connect_by_tls(), "p=tls-unique", b"")

    def test_a_client_that_was_not_shown_the_offer_is_told(self):
        with self.assertRaisesRegex(imaplib.IMAP4.error, "the client did not see it: possible downgrade"):
            authenticate(self.connect_by_tls(), Exchange(ADA, PASSWORDS[ADA], "y"))
        authenticate(self.connect(), Exchange(ADA, PASSWORDS[ADA], "y"))  # there was none

    def test_gsasl(self):
        """It binds to TLS 1.3 by its exporter (RFC 9266)."""
        for protocol, port in ("--imap", "imap"), ("--smtp", "submission"):
            said = run_client("gsasl", protocol, "--verbose", "--mechanism=SCRAM-SHA-256-PLUS", "--no-client-first",
                              f"--authentication-id={ADA}", f"--authorization-id={ADA}", f"--password={PASSWORDS[ADA]}",
                              "--x509-ca-file=", "--quality-of-protection=qop-auth",
                              f"--connect=localhost:{self.node.port[port]}", given=b"")
            self.assertIn(b"ogged in", said)
