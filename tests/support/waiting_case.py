"""The base of tests in which many requests hang while others must be served."""

import imaplib
import pathlib
import resource
import smtplib
import unittest

from case import ADA, BOB, CLIENT_S, PASSWORDS, message
from node import Node
from support.dns_server import DnsServer
from support.hanging import HangingDns, HangingHttp, HangingMilter
from support.jmap_client import Client
from support.web_session import Browser

POOL_THREADS = 16  # of a pool (node/requests.c)
EVE = "eve@client.example"


def start_data(client, sender, text):
    """Sends a message to Ada, without reading the final reply.  Returns the client."""
    client.ehlo()
    codes = client.mail(sender)[0], client.rcpt(ADA)[0], client.docmd("DATA")[0]
    if codes != (250, 250, 354):
        raise AssertionError(f"MAIL, RCPT and DATA got {codes}")
    client.send(text + b".\r\n")
    return client


class WaitingCase(unittest.TestCase):
    """A node whose DNS, filters and identity provider hang on request.  Ada's requests hang; Bob is unrelated."""

    limits = ""

    def setUp(self):
        most = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
        resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))
        zones = self.enterContext(DnsServer({"client.example": '@ TXT "v=spf1 ip4:127.0.0.1 -all"\n'}))
        self.dns = self.enterContext(HangingDns(zones.port))
        self.rspamd = self.enterContext(HangingHttp({"action": "no action"}))
        self.provider = self.enterContext(HangingHttp({"active": True, "username": BOB}))
        self.milter = self.enterContext(HangingMilter())
        self.node = self.enterContext(Node(users=PASSWORDS, listeners=("submission", "https"), settings=f"""
            {self.dns.setting}
            limits {{ connections_address = 4096 {self.limits} }}
            oauth {{ introspection = "http://127.0.0.1:{self.provider.port}/" }}
            spam {{
                trusted = {{}}
                rspamd = "http://127.0.0.1:{self.rspamd.port}"
                milters = {{"127.0.0.1:{self.milter.port}"}}
                filter_patience = 120
            }}
            """))

    def connect(self, listener, helo="client.example"):
        client = smtplib.SMTP("127.0.0.1", self.node.port[listener], local_hostname=helo, timeout=CLIENT_S)
        self.addCleanup(client.close)
        return client

    def start_inbound(self, subject, sender=EVE, helo="client.example"):
        return start_data(self.connect("smtp", helo), sender, message(subject))

    def start_submission(self, subject, user=ADA, body=b"Hello.\r\n"):
        client = self.connect("submission")
        client.login(user, PASSWORDS[user])
        return start_data(client, user, f"From: {user}\r\nSubject: {subject}\r\n\r\n".encode() + body)

    def imap(self):
        client = imaplib.IMAP4("127.0.0.1", self.node.port["imap"], timeout=CLIENT_S)
        self.addCleanup(client.shutdown)
        return client

    def browser(self, user, password):
        browser = Browser(self.node)
        self.assertEqual(browser.post("/api/login", {"user": user, "password": password})[0], 200)
        return browser

    def jmap_sender(self, client, user, subject, text="Hello.\n"):
        """Saves a draft to Ada; returns a function that submits it and returns the errors."""
        boxes, identities = client.calls(["Mailbox/get", {}], ["Identity/get", {}])
        email = client.call("Email/set", create={"new": {
            "mailboxIds": {boxes["list"][0]["id"]: True}, "from": [{"email": user}], "to": [{"email": ADA}],
            "subject": subject, "bodyValues": {"t": {"value": text}}, "textBody": [{"partId": "t"}]}})["created"]["new"]
        create = {"go": {"identityId": identities["list"][0]["id"], "emailId": email["id"]}}
        return lambda: client.call("EmailSubmission/set", create=create)["notCreated"]

    def threads(self):
        return len(list(pathlib.Path(f"/proc/{self.node.process.pid}/task").iterdir()))

    def assert_others_are_served(self):
        self.assertEqual(self.start_inbound("unrelated").getreply()[0], 250)
        self.assertEqual(self.start_submission("unrelated", BOB).getreply()[0], 250)
        self.imap().login(BOB, PASSWORDS[BOB])
        client = Client(self.node, BOB)
        self.assertFalse(self.jmap_sender(client, BOB, "unrelated by JMAP")())
        self.assertIn(b"accepts and serves mail", client.fetch("/health"))
        self.assertEqual(self.browser(BOB, PASSWORDS[BOB]).run("sieve", "list", BOB)[1]["exit"], 0)
        self.node.cli("status")
