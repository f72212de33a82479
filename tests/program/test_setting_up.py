"""Mail client autoconfiguration: the HTTP requests, and whether the advertised servers exist."""

import imaplib
import os
import plistlib
import smtplib
import ssl
import unittest
from xml.etree import ElementTree

from case import ADA, PASSWORDS, run_client
from namespaces import inside, ip, refusal
from node import Node

WHY_NOT = refusal()
ADDRESS = "10.203.1.9"  # services on loopback are not announced
HOST = "node.example.org"
KINDS = "imaps", "submissions", "http", "https"
OUTLOOK = ('<?xml version="1.0" encoding="{}"?>\r\n'
           '<Autodiscover xmlns="http://schemas.microsoft.com/exchange/autodiscover/outlook/requestschema/2006">'
           "<Request><EMailAddress>{}</EMailAddress><AcceptableResponseSchema>"
           "http://schemas.microsoft.com/exchange/autodiscover/outlook/responseschema/2006a</AcceptableResponseSchema>"
           "</Request></Autodiscover>")
RESPONSE = "{http://schemas.microsoft.com/exchange/autodiscover/outlook/responseschema/2006a}"


class PublicNode(Node):
    """Listens on a non-loopback address."""

    def conf_text(self):
        text = super().conf_text()
        for kind in KINDS:
            text = text.replace(f"127.0.0.1:{self.port[kind]}", f"{ADDRESS}:{self.port[kind]}")
        return text


@unittest.skipIf(WHY_NOT, f"no network namespaces here: {WHY_NOT}")
class SettingUp(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        name = f"posthorn-{os.getpid()}-setup"
        ip("netns", "add", name)
        cls.addClassCleanup(ip, "netns", "delete", name)
        ip("-netns", name, "link", "set", "lo", "up")
        ip("-netns", name, "address", "add", f"{ADDRESS}/32", "dev", "lo")
        cls.enterClassContext(inside(f"/run/netns/{name}"))
        cls.node = cls.enterClassContext(PublicNode(users=PASSWORDS, listeners=KINDS[1:]))

    def ask(self, path, *words, kind="https", host=HOST):
        """Returns the status, header fields and body of a response."""
        port = self.node.port[kind]
        said = run_client("curl", "--silent", "--show-error", "--include", "--http1.1", "--insecure", "--resolve",
                          f"{host}:{port}:{ADDRESS}", *words, f"{kind}://{host}:{port}{path}")
        head, _, body = said.partition(b"\r\n\r\n")
        first, *fields = head.decode().split("\r\n")
        return int(first.split()[1]), dict(field.lower().split(": ", 1) for field in fields), body

    def post(self, text, path="/autodiscover/autodiscover.xml"):
        given = self.node.folder / "asked.xml"
        given.write_bytes(text)
        return self.ask(path, "--header", "Content-Type: text/xml", "--data-binary", f"@{given}")

    def test_thunderbird_gets_its_settings(self):
        status, fields, text = self.ask(f"/mail/config-v1.1.xml?emailaddress={ADA}")
        self.assertEqual((status, fields["content-type"]), (200, "text/xml; charset=utf-8"))
        provider = ElementTree.fromstring(text).find("emailProvider")
        self.assertEqual((provider.get("id"), provider.findtext("domain")), ("example.org", "example.org"))
        servers = [(server.tag, server.get("type"), *(part.text for part in server)) for server in provider if len(server)]
        self.assertEqual(servers, [
            (tag, kind, HOST, str(self.node.port[service]), "SSL", "password-cleartext", "%EMAILADDRESS%")
            for tag, kind, service in (("incomingServer", "imap", "imaps"), ("outgoingServer", "smtp", "submissions"))])
        self.assertEqual([(server.get("type"), server.findtext("serverURL")) for server in ElementTree.fromstring(text)[1:]],
                         [(kind, f"https://{HOST}:{self.node.port['https']}/dav/") for kind in ("carddav", "caldav")])
        same = (f"/mail/config-v1.1.xml?emailaddress={wanted}" for wanted in ("nobody%40EXAMPLE.org", "a%26%3Cb@example.org"))
        for path in *same, "/.well-known/autoconfig/mail/config-v1.1.xml?a=b&emailaddress=x@example.org":
            self.assertEqual(self.ask(path)[::2], (200, text), path)
        for host in "autoconfig.example.org", "example.org":
            self.assertEqual(self.ask("/mail/config-v1.1.xml", kind="http", host=host)[::2], (200, text))

    def test_the_servers_are_there(self):
        trust = ssl.create_default_context(cafile=self.node.data / "certificate.pem")
        trust.check_hostname = False  # there is no DNS here
        with imaplib.IMAP4_SSL(ADDRESS, self.node.port["imaps"], ssl_context=trust, timeout=60) as client:
            client.login(ADA, PASSWORDS[ADA])
        with smtplib.SMTP_SSL(ADDRESS, self.node.port["submissions"], context=trust, timeout=60) as client:
            client.login(ADA, PASSWORDS[ADA])

    def test_outlook_gets_its_settings(self):
        for path, encoding, address in (("/autodiscover/autodiscover.xml", "utf-8", ADA),
                                        ("/Autodiscover/Autodiscover.xml", "utf-16", "o'hara&amp;co@example.org")):
            status, _, text = self.post(OUTLOOK.format(encoding, address).encode(encoding), path)
            self.assertEqual(status, 200, text)
            protocols = [{part.tag.removeprefix(RESPONSE): part.text for part in protocol}
                         for protocol in ElementTree.fromstring(text).iter(f"{RESPONSE}Protocol")]
            self.assertEqual(protocols, [
                {"Type": kind, "Server": HOST, "Port": str(self.node.port[service]), "SSL": "on", "SPA": "off",
                 "LoginName": address.replace("&amp;", "&"), "DomainRequired": "off", "AuthRequired": "on"}
                for kind, service in (("IMAP", "imaps"), ("SMTP", "submissions"))])
        for text in b"", b"<a/>", b"<!DOCTYPE a>" + OUTLOOK.format("utf-8", ADA).encode(), b"\xff\x00\x01":
            self.assertEqual(self.post(text)[0], 400, text)
        self.assertEqual(self.post(b" " * 20_000)[0], 413)

    def test_outlook_is_led_to_the_name_of_the_certificate(self):
        status, fields, _ = self.ask("/autodiscover/autodiscover.xml", kind="http", host="autodiscover.example.org")
        self.assertEqual((status, fields["location"]),
                         (302, f"https://{HOST}:{self.node.port['https']}/autodiscover/autodiscover.xml"))

    def test_apple_mail_gets_its_profile(self):
        status, fields, text = self.ask("/mail/profile.mobileconfig?emailaddress=a%26b%2Bc@example.org")
        self.assertEqual((status, fields["content-type"]), (200, "application/x-apple-aspen-config"))
        profile = plistlib.loads(text)
        account, *others = profile["PayloadContent"]
        for keys, other in zip(("CalDAV", "CardDAV"), others, strict=True):
            self.assertEqual(other["PayloadType"], f"com.apple.{keys.lower()}.account")
            self.assertEqual([other[keys + key] for key in ("HostName", "Port", "UseSSL", "Username")],
                             [HOST, self.node.port["https"], True, "a&b+c@example.org"])
        self.assertEqual(len({payload["PayloadUUID"] for payload in profile["PayloadContent"]}), 3)
        self.assertEqual((profile["PayloadType"], account["PayloadType"]), ("Configuration", "com.apple.mail.managed"))
        self.assertNotEqual(profile["PayloadUUID"], account["PayloadUUID"])
        for way, service in ("Incoming", "imaps"), ("Outgoing", "submissions"):
            self.assertEqual([account[f"{way}MailServer{key}"] for key in ("HostName", "PortNumber", "UseSSL", "Username")],
                             [HOST, self.node.port[service], True, "a&b+c@example.org"])
        self.assertFalse({"IncomingPassword", "OutgoingPassword"} & set(account))
        self.assertEqual(self.ask("/mail/profile.mobileconfig")[0], 400)

    def test_other_domains_learn_nothing(self):
        for path in "/mail/config-v1.1.xml", "/mail/profile.mobileconfig", "/autodiscover/autodiscover.xml":
            self.assertEqual(self.ask(f"{path}?emailaddress=ada@example.net")[0], 404, path)
            self.assertEqual(self.ask(f"{path}?emailaddress=ada")[0], 400, path)
        self.assertEqual(self.post(OUTLOOK.format("utf-8", "ada@example.net").encode())[0], 404)
        self.assertEqual(self.ask("/mail/config-v1.1.xml", host="autoconfig.example.net")[0], 404)
