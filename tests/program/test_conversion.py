"""What scripts, scanners and other servers send leaves in a legal form, with the same content and a valid signature.

Python's email package and dkimpy act as the receiver."""

import base64
import email
import email.policy
import json
import random
import re
import smtplib
import sys
import unittest

from case import ADA, BOB, PASSWORDS
from nodes import Cluster, until
from support.dns_server import DnsServer
from support.jmap_client import Client
from support.relay import Relay
from support.sending_node import EVE, FAY, Sender, letter

sys.path.append("/usr/lib/python3/dist-packages")  # Debian's modules, whichever python3 runs this
import dkim  # noqa: E402

FRIENDS, OLD_FRIENDS = "friends@example.org", "old.friends@example.org"
HEAD = f"From: {ADA}\r\nTo: {EVE}\r\n".encode()
SCAN = b"%PDF-1.4\n\0\r\r\n.\r\n" + random.Random(1).randbytes(5000) + b"\r"
LONG = ("<td>Größe = 1 </td>" * 200 + " \r\n.\r\n-- \r\n").encode()
GREETING = "Viele Grüße aus der Stadt.\r\n".encode()


def part(kind, body, encoding=None):
    label = f"Content-Transfer-Encoding: {encoding}\r\n" if encoding else ""
    return f"Content-Type: {kind}\r\n{label}\r\n".encode() + body


def multipart(subtype, *parts):
    body = b"".join(b"--%b\r\n%b\r\n" % (subtype.encode(), one) for one in parts) + b"--%b--\r\n" % subtype.encode()
    return part(f"multipart/{subtype}; boundary={subtype}", body, "8bit")


WITH_SCAN = multipart("mixed", part("text/plain; charset=utf-8", GREETING, "8bit"), part("application/pdf", SCAN, "binary"))


def parse(raw):
    return email.message_from_bytes(raw, policy=email.policy.default)


def contents(raw):
    return [one.get_payload(decode=True) for one in parse(raw).walk() if not one.is_multipart()]


class Conversion(unittest.TestCase):
    """EVE's server offers 8BITMIME; FAY's does not."""

    @classmethod
    def setUpClass(cls):
        cls.servers = {EVE: cls.enterClassContext(Relay()), FAY: cls.enterClassContext(Relay(offers=("SIZE 1000000",)))}
        dns = cls.enterClassContext(DnsServer({"example.org": ""}))
        cls.node = cls.enterClassContext(Cluster("north", make=lambda name: Sender(
            name, settings=dns.setting, listeners=("https",)))).members[0]
        for name, to, alias in (("new", EVE, FRIENDS), ("old", FAY, OLD_FRIENDS)):
            cls.node.add_route(name, cls.servers[to].port)
            cls.node.cli("route", "use", to.split("@")[1], "--via", name)
            cls.node.cli("alias", "add", alias, to)
        zone = cls.node.cli("dkim", "rotate", "example.org").stdout
        cls.keys = {name: "".join(re.findall(r'"(.*?)"', text)).encode()
                    for name, text in re.findall(r'^(\S+)\._domainkey\S*((?:[^"]*"[^"]*")(?:\s*"[^"]*")*)', zone, re.M)}
        dns.start({"example.org": zone})
        until("the key signs", lambda: cls.node.send(letter("first")) or b"DKIM-Signature" in cls.take(EVE))

    @classmethod
    def take(cls, to):
        raw = cls.servers[to].wait(1)[0][2]
        cls.servers[to].mails.clear()
        return raw

    def receive(self, to=EVE, signed=True):
        """Returns the next message, which must be legal for the server of `to`."""
        raw = self.take(to)
        self.assertNotRegex(raw, rb"\r(?!\n)|(?<!\r)\n|\0")
        self.assertLessEqual(max(map(len, raw.split(b"\r\n"))), 998)
        if to == FAY:
            self.assertTrue(raw.isascii())
            self.assertNotRegex(raw, rb"(?im)^Content-Transfer-Encoding: (8bit|binary)")
        signatures = parse(raw).get_all("DKIM-Signature", [])
        self.assertEqual(bool(signatures), signed)
        for number in range(len(signatures)):
            self.assertTrue(dkim.DKIM(raw).verify(number, lambda name, timeout: self.keys[name.decode().split(".")[0]]))
        return raw

    def relay(self, raw, to=EVE):
        self.node.send(raw, to=[to])
        return self.receive(to)

    def send_binary(self, listener, sender, to, raw):
        with smtplib.SMTP("127.0.0.1", self.node.port[listener], local_hostname="client.example") as client:
            client.ehlo()
            self.assertTrue(client.has_extn("binarymime"))
            if listener == "submission":
                client.login(sender, PASSWORDS[sender])
            client.mail(sender, ["BODY=BINARYMIME"])
            client.rcpt(to)
            client.send(b"BDAT %d LAST\r\n%b" % (len(raw), raw))
            self.assertEqual(client.getreply()[0], 250)

    def forward(self, raw, to=FRIENDS):
        with smtplib.SMTP("127.0.0.1", self.node.port["smtp"], local_hostname="client.example") as client:
            client.sendmail("kim@example.net", [to], raw)

    def test_each_kind_of_line_end_gives_the_same_message(self):
        clean = HEAD + multipart("mixed", part("text/plain", b"one\r\n.\r\n..\r\n.two"), part("text/html; charset=utf-8", LONG))
        for end in (b"\r\n", b"\n", b"\r", b"\r\r\n"):
            with self.subTest(end):
                got = self.relay(clean.removesuffix(b"\r\n").replace(b"\r\n", end))
                self.assertEqual(contents(got), [b"one\r\n.\r\n..\r\n.two", LONG])

    def test_long_lines_are_encoded_whatever_encoding_they_had(self):
        for name, raw, content in (
                ("no header", b"Good morning, " + LONG, b"Good morning, " + LONG),
                ("no empty line", HEAD + b"Good morning, " + LONG, b"Good morning, " + LONG),
                ("no MIME", HEAD + b"\r\n" + LONG, LONG),
                ("base64", HEAD + part("application/pdf", base64.b64encode(SCAN), "base64"), SCAN),
                ("quoted-printable", HEAD + part("text/plain", b"a=3Db " * 400 + b"=\r\nc\r\n", "quoted-printable"),
                 b"a=b " * 400 + b"c\r\n"),
                ("unknown label", HEAD + part("text/html; charset=utf-8", LONG, "utf-8"), LONG),
                ("attached message", HEAD + part("message/rfc822", b"Subject: inner\r\n\r\n" + LONG), LONG)):
            with self.subTest(name):
                self.assertEqual(contents(self.relay(raw)), [content])

    def test_fields_that_cannot_be_folded_keep_their_values(self):
        subject, token, name = "ä,b" * 600, "T" * 3000, "scan-" * 400 + ".pdf"
        fields = f'Subject: {subject}\r\nX-Token: {token}\r\nContent-Disposition: attachment; filename="{name}"\r\n'
        got = parse(self.relay(HEAD + fields.encode() + b"\r\nHello.\r\n"))
        self.assertEqual((got["Subject"], got["X-Token"], got.get_filename()), (subject, token, name))

    def test_one_long_encoded_word_is_split(self):
        word = b"=?iso-8859-1?B?%b?=" % base64.b64encode(b"Gr\xfc\xdfe " * 200)
        self.assertEqual(parse(self.relay(HEAD + b"Subject: " + word + b"\r\n\r\n"))["Subject"], "Grüße " * 200)

    def test_a_legal_message_is_not_touched(self):
        raw = HEAD + multipart("mixed", part("text/plain; charset=utf-8", GREETING + b"x" * 998, "8bit"))
        self.assertTrue(self.relay(raw).endswith(raw))

    def test_a_binary_attachment_arrives_whole(self):
        for to in (EVE, FAY):
            with self.subTest(to):
                self.send_binary("submission", ADA, to, HEAD + WITH_SCAN)
                self.assertEqual(contents(self.receive(to)), [GREETING, SCAN])

    def test_jmap_converts_as_smtp_does(self):
        client = Client(self.node)
        drafts = next(box["id"] for box in client.call("Mailbox/get")["list"] if box["name"] == "Drafts")
        identity = client.call("Identity/get")["list"][0]["id"]
        for raw, content in ((HEAD + WITH_SCAN, [GREETING, SCAN]), ((HEAD + b"\r\n" + LONG).replace(b"\r\n", b"\n"), [LONG])):
            blob = json.loads(client.fetch(f"/jmap/upload/{client.account}/", raw))["blobId"]
            made = client.call("Email/import", emails={"new": {"blobId": blob, "mailboxIds": {drafts: True}}})
            client.call("EmailSubmission/set", create={"go": {"identityId": identity, "emailId": made["created"]["new"]["id"]}})
            self.assertEqual(contents(self.receive()), content)

    def test_a_server_without_8bitmime_gets_7bit_at_every_depth(self):
        inner = "Subject: Köln\r\n".encode() + multipart("alternative", part("text/plain; charset=koi8-r", b"\xc4\xc1", "8bit"))
        raw = f'From: "Löw, Ada" <{ADA}>\r\nSubject: Grüße\r\n'.encode() + multipart(
            "mixed", part('text/plain; charset=utf-8; name="Maß.txt"', GREETING, "8bit"), part("message/rfc822", inner, "8bit"))
        self.node.send(raw, to=[EVE, FAY], mail_options=["BODY=8BITMIME"])
        self.assertTrue(self.receive(EVE).endswith(raw))
        got = self.receive(FAY)
        self.assertEqual(contents(got), [GREETING, b"\xc4\xc1"])
        mail = parse(got)
        text, attached = mail.iter_parts()
        self.assertEqual((mail["From"].addresses[0].display_name, mail["Subject"], text.get_filename()),
                         ("Löw, Ada", "Grüße", "Maß.txt"))
        self.assertEqual(attached.get_content()["Subject"], "Köln")
        self.assertEqual(self.servers[FAY].envelopes[-2], f"MAIL FROM:<{ADA}> SIZE={len(got)}")

    def test_text_without_mime_can_be_read_after_conversion(self):
        self.assertEqual(parse(self.relay(HEAD + b"\r\n" + GREETING, FAY)).get_content(), GREETING.decode())

    def test_an_alias_forwards_binary_and_8bit_mail(self):
        for alias, to in ((FRIENDS, EVE), (OLD_FRIENDS, FAY)):
            with self.subTest(to):
                self.send_binary("smtp", "kim@example.net", alias, b"From: kim@example.net\r\n" + WITH_SCAN)
                self.assertEqual(contents(self.receive(to, signed=False)), [GREETING, SCAN])

    def test_sieve_redirects_binary_mail(self):
        self.node.cli("sieve", "put", BOB, "main", given=f'redirect "{EVE}";\n')
        self.node.cli("sieve", "activate", BOB, "main")
        self.send_binary("smtp", "kim@example.net", BOB, b"From: kim@example.net\r\n" + WITH_SCAN)
        self.assertEqual(contents(self.receive(signed=False)), [GREETING, SCAN])

    def test_a_forward_keeps_long_lines_only_to_keep_its_signature(self):
        raw = b"From: kim@example.net\r\n\r\n" + LONG
        self.forward(raw)
        self.assertEqual(contents(self.receive(signed=False)), [LONG])
        self.forward(b"DKIM-Signature: v=1; d=example.net\r\n" + raw)
        self.assertTrue(self.take(EVE).endswith(raw))

    def test_port_25_still_refuses_bare_line_ends(self):
        with self.assertRaises(smtplib.SMTPDataError) as caught:
            self.forward(b"Subject: hello\n\nHello.\r\n")
        self.assertEqual(caught.exception.smtp_code, 554)

    def test_a_message_that_cannot_be_converted_is_refused_at_once(self):
        with self.assertRaises(smtplib.SMTPDataError) as caught:
            self.node.send(HEAD + multipart("mixed", *[part("text/plain", b"")] * 2000, part("text/plain", LONG)))
        self.assertEqual((caught.exception.smtp_code, caught.exception.smtp_error),
                         (554, b"5.6.5 cannot encode the message for transport: it has 2000 MIME parts or more"))
