"""`domain set --copy-to`: one copy of each message, with its envelope."""

import email
import email.utils
import getpass
import json
import smtplib
import unittest

from case import ADA, BOB, PASSWORDS
from nodes import Cluster, until
from support.jmap_client import Client
from support.relay import Relay
from support.sending_node import EVE, FAY, Sender, letter
from support.web_session import Browser

ARCHIVE, VAULT, OTTO = "archive@example.org", "vault@example.com", "otto@other.example"


def envelope(octets):
    copy = email.message_from_bytes(octets)
    return [each.strip("<>") for each in (copy["X-Envelope-From"], *copy.get_all("X-Envelope-To"))]


class Copies(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.relay = cls.enterClassContext(Relay())
        cls.cluster = cls.enterClassContext(Cluster("north", "south", make=lambda name: Sender(name, listeners=("https",))))
        cls.north, cls.south = cls.cluster.members
        cls.north.add_route("out", cls.relay.port)
        cls.north.cli("route", "use", "--via", "out")
        cls.north.cli("domain", "add", "other.example")
        for user in ARCHIVE, OTTO:
            cls.cluster.add_user(user)
        cls.north.cli("user", "set", ARCHIVE, "--messages", "1")

    def setUp(self):
        self.relay.mails.clear()
        self.copy_to(ARCHIVE)

    def copy_to(self, address):
        self.north.cli("domain", "set", "example.org", "--copy-to", address)
        self.cluster.settle()

    def bring(self, octets, *to, node=None, service="smtp"):
        kind = smtplib.LMTP if service == "lmtp" else smtplib.SMTP
        with kind("127.0.0.1", (node or self.north).port[service], "client.example") as client:
            client.sendmail(EVE, to, octets)

    def copies(self, subject):
        self.cluster.settle()
        until("the queue is empty", lambda: not self.north.queued())
        self.cluster.settle()
        with self.north.reading(ARCHIVE) as client:
            return [envelope(client.uid("FETCH", str(uid), "BODY.PEEK[]")[1][0][1])
                    for uid, name in self.north.names(ARCHIVE).items() if name == subject]

    def test_inbound_mail_is_copied_once_without_other_domains_recipients(self):
        self.north.cli("alias", "add", "desk@other.example", BOB, FAY)
        self.north.cli("absence", "set", ADA, "--forward", FAY)
        self.addCleanup(self.north.cli, "absence", "end", ADA)
        self.cluster.settle()
        self.cluster.cut(self.north, self.south)
        retried = f"Received: by mx.example.net; {email.utils.formatdate()}\r\n".encode() + letter("in", EVE, ADA)
        for node in self.north, self.north, self.south:
            self.bring(retried, ADA, OTTO, "desk@other.example", node=node)
        self.cluster.heal_now(self.north, self.south)
        self.bring(letter("by LMTP"), BOB, service="lmtp")
        self.bring(letter("not ours"), OTTO)
        self.assertEqual([self.copies(subject) for subject in ("in", "by LMTP", "not ours")],
                         [[[EVE, ADA, "desk@other.example"]], [[EVE, BOB]], []])

    def test_submitted_mail_is_copied_once_by_every_way(self):
        self.north.send(letter("out"), [EVE, FAY, BOB, OTTO])
        self.north.send(letter("inside"), [BOB])
        self.north.cli("local-sender", "add", getpass.getuser(), ADA)
        self.north.cli("sendmail", "-f", ADA, EVE, given=letter("by a program").decode())
        client = Client(self.north, ADA)
        draft = {"mailboxIds": {client.call("Mailbox/query", filter={"role": "drafts"})["ids"][0]: True},
                 "from": [{"email": ADA}], "bcc": [{"email": FAY}], "subject": "by JMAP"}
        client.call("EmailSubmission/set", create={"s": {
            "emailId": client.call("Email/set", create={"e": draft})["created"]["e"]["id"],
            "identityId": client.call("Identity/get")["list"][0]["id"]}})
        self.assertNotIn(b"X-Envelope", b"".join(octets for _, _, octets in self.relay.wait(4)))
        self.assertEqual([self.copies(subject) for subject in ("out", "inside", "by a program", "by JMAP")],
                         [[[ADA, EVE, FAY, BOB, OTTO]], [[ADA, BOB]], [[ADA, EVE]], [[ADA, FAY]]])

    def test_the_mail_of_an_offline_laptop_is_copied(self):
        laptop = Sender("laptop")
        self.cluster.members.append(laptop)
        self.cluster.join(laptop, self.north, grants=(ADA,))
        self.cluster.settle()
        for node in self.north, self.south:
            self.cluster.cut(laptop, node)
        self.bring(letter("fetched", EVE), ADA, node=laptop)
        laptop.send(letter("on the train"), [ADA, EVE])
        until("Ada has her own message", lambda: "on the train" in laptop.names().values())
        for node in self.north, self.south:
            self.cluster.heal_now(laptop, node)
        self.assertEqual((self.copies("fetched"), self.copies("on the train")), ([[EVE, ADA]], [[ADA, ADA, EVE]]))

    def test_a_refused_copy_is_held_and_nobody_else_gets_it(self):
        self.copy_to(VAULT)
        before = self.north.names()
        self.relay.refusals[VAULT] = "550 5.7.1 the bill is not paid"
        self.bring(letter("for Bob alone", EVE), BOB)
        until("it is held", lambda: [to["state"] for to in self.north.queued()] == ["held"])
        self.assertIn("queue-held", self.north.cli("status", "--json", check=False).stdout)
        self.relay.refusals.clear()
        self.north.cli("queue", "retry", json.loads(self.north.cli("queue", "list", "--json").stdout)[0]["id"])
        ((sender, to, octets),) = self.relay.wait(1)
        self.assertEqual((sender, to, envelope(octets), self.north.names()), ("", [VAULT], [EVE, BOB], before))

    def test_a_catch_all_does_not_inherit_the_copies(self):
        gone = "gone@other.example"
        self.north.cli("alias", "add", "*@other.example", OTTO)
        self.assertIn("neither a user", self.north.cli("domain", "set", "example.org", "--copy-to", gone, check=False).stderr)
        self.cluster.add_user(gone)
        self.copy_to(gone)
        self.north.cli("user", "remove", gone)
        self.bring(letter("private", EVE), BOB)
        until("it is held", lambda: [to["state"] for to in self.north.queued()] == ["held"])
        self.assertIn('"copy-to"', self.north.cli("status", "--json", check=False).stdout)
        self.cluster.add_user(gone)
        self.north.cli("queue", "retry", json.loads(self.north.cli("queue", "list", "--json").stdout)[0]["id"])
        until("the archive has it", lambda: "private" in self.north.names(gone).values())
        self.assertNotIn("private", self.north.names(OTTO).values())

    def test_users_see_that_it_is_on(self):
        def shown():
            return Browser(self.north).post("/api/login", {"user": BOB, "password": PASSWORDS[BOB]})[1].get("copy_to")

        self.assertEqual(shown(), ARCHIVE)
        self.copy_to("none")
        self.north.send(letter("afterwards"), [BOB])
        self.assertEqual((shown(), self.copies("afterwards")), (None, []))
