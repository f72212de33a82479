"""The copy in Sent, if the mail client appends its own or the user needs none."""

import functools
import json
import poplib
import smtplib
import unittest

from case import ADA, BOB, PASSWORDS
from node import free_ports
from nodes import Cluster, until
from support.clock_offset import Later
from support.corruption import git
from support.imap_lines import Lines
from support.relay import Relay
from support.sending_node import Sender, letter

BURST = 250  # more than a node compares one by one


def identified(name, sender=ADA):
    return f"Message-ID: <{name}@laptop.example>\r\n".encode() + letter(name, sender)


class PopSender(Sender):
    def __init__(self, name, **more):
        super().__init__(name, **more)
        self.port["pop3"] = free_ports(1)[0]


class Copies(unittest.TestCase):
    def test_a_late_copy_of_the_mail_program_takes_the_place_of_the_nodes(self):
        relay = self.enterContext(Relay())
        later = self.enterContext(Later())
        node = self.enterContext(Cluster("north", make=functools.partial(Sender, serve_env=later.env))).members[0]
        node.add_route("out", relay.port)
        node.cli("route", "use", "--via", "out")
        own = {name: identified(name) for name in ("late", "flagged", "only")}

        def sent():
            return sorted(node.names(mailbox="Sent").values())

        for octets in own.values():
            node.send(octets)
        relay.wait(3)
        later.go_on(30)
        node.deliver(letter("the node looks"))
        until("the node has filed them", lambda: sent() == ["flagged", "late", "only"])
        node.do("STORE", str(node.uid_of("flagged", mailbox="Sent")), "+FLAGS (\\Flagged)", mailbox="Sent")
        with node.reading() as client:
            for name in ("late", "flagged"):
                self.assertEqual(client.append("Sent", "(\\Seen)", None, own[name])[0], "OK")
        until("one of each is left", lambda: sent() == ["flagged", "late", "only"])
        self.assertEqual(node.do("SEARCH", "FLAGGED", mailbox="Sent"), [b"%d" % node.uid_of("flagged", mailbox="Sent")])
        with node.reading(ADA, "Sent", readonly=True) as client:
            uid = str(node.uid_of("late", mailbox="Sent"))
            self.assertEqual(client.uid("FETCH", uid, "BODY.PEEK[]")[1][0][1], own["late"])


class NeedlessCopies(unittest.TestCase):
    def setUp(self):
        self.n_sent = 0
        self.later = self.enterContext(Later())
        self.node = self.enterContext(Cluster("north", make=functools.partial(PopSender, serve_env=self.later.env))).members[0]

    def advance(self, seconds):
        self.later.go_on(seconds)
        self.node.deliver(letter("the node looks"))

    def sent(self):
        return sorted(self.node.names(mailbox="Sent").values())

    def filed(self):
        """Counts the queue entries whose copy has been decided."""
        self.node.cli("checkpoint")
        return git(self.node, "grep", "-hE", "^(created|filed) ", f"refs/mail/{ADA}", "--", ".queue-*").count("filed ")

    def send(self, name, padding=0, to=BOB):
        self.n_sent += 1
        self.node.send(identified(name) + b"text\r\n" * padding, [to])
        self.advance(30)
        until("the node has decided", lambda: self.filed() == self.n_sent)

    def append(self, mailbox, name, flags="(\\Seen)", date=None):
        with self.node.reading() as client:
            client.create(mailbox)
            self.assertEqual(client.append(mailbox, flags, date, identified(name))[0], "OK")

    def append_all(self, mailbox, names):
        with Lines(self.node, ADA) as client:
            client.ok(f"APPEND {mailbox}" + "".join(f" {{{len(text)}+}}\r\n{text.decode()}" for text in map(identified, names)))

    def test_the_clients_copy_counts_in_any_folder_but_a_draft_or_a_delivery_does_not(self):
        for name, mailbox, flags in (("project", "Projects", "()"), ("inbox", "INBOX", "()"), ("draft", "Drafts", "()"),
                                     ("unfinished", "Projects", "(\\Draft)")):
            self.append(mailbox, name, flags)
            self.node.send(identified(name), [BOB])
            self.n_sent += 1
        self.send("self", to=ADA)
        self.send("late")
        self.assertEqual(self.sent(), ["draft", "late", "self", "unfinished"])
        self.append("Projects", "late")
        self.send("unwanted")
        self.append("Trash", "unwanted")
        self.append("Trash", "draft", date='"01-Jan-2026 10:00:00 +0000"')
        self.append("Trash", "unfinished", "(\\Draft)")
        self.advance(600)
        until("the node's copy is removed", lambda: self.sent() == ["draft", "self", "unfinished"])

    def test_the_clients_copy_replaces_the_nodes_weeks_later(self):
        for name in ("late", "reused"):
            self.send(name)
        self.advance(30 * 86400)
        self.node.stop()
        self.node.start()
        with self.node.reading() as client:
            client.append("Sent", None, None, identified("reused").replace(b"Subject: reused", b"Subject: another message"))
        self.append("Sent", "late")
        until("the node's copy is removed", lambda: self.sent() == ["another message", "late", "reused"])
        self.assertEqual(max(self.node.names(mailbox="Sent").items())[1], "late")

    def test_the_clients_copy_is_found_behind_mail_from_a_wrong_clock(self):
        self.later.set_wrong(365 * 86400)
        self.append("Projects", "future")
        for _ in range(8):
            self.node.do("COPY", "1:*", "Projects", mailbox="Projects")
        self.later.set_wrong(0)
        self.append("Projects", "own")
        self.send("own")
        self.assertEqual(self.sent(), [])

    def test_each_message_of_a_mail_merge_has_one_copy(self):
        ways = {way: [f"{way}-{i}" for i in range(BURST)] for way in ("Sent", "Archive", "late", "none")}
        with smtplib.SMTP("127.0.0.1", self.node.port["submission"], local_hostname="laptop.example") as client:
            client.login(ADA, PASSWORDS[ADA])
            for way, names in ways.items():
                if way in ("Sent", "Archive"):
                    self.append_all(way, names)
                for name in names:
                    client.sendmail(ADA, [BOB], identified(name))
        self.advance(30)
        until("the node has decided", lambda: self.filed() == 4 * BURST)
        expected = sorted(ways["Sent"] + ways["late"] + ways["none"])
        self.assertEqual(self.sent(), expected)
        self.append_all("Sent", ways["late"])
        self.advance(600)
        until("the node's copies are removed", lambda: self.sent() == expected)

    def test_copies_fill_no_quota_by_default_and_can_be_switched(self):
        self.node.cli("user", "set", ADA, "--quota", "100K", "--sent-copy", "Off")
        self.assertEqual([user.get("sent_copy") for user in json.loads(self.node.cli("user", "list", "--json").stdout)],
                         ["off", None])
        self.send("off")
        self.node.cli("user", "set", ADA, "--sent-copy", "default")
        self.send("fits")
        self.send("large", padding=16_000)
        pop = poplib.POP3("127.0.0.1", self.node.port["pop3"])
        pop.user(ADA)
        pop.pass_(PASSWORDS[ADA])
        pop.quit()
        self.send("pop3")
        self.node.cli("user", "set", ADA, "--sent-copy", "on")
        self.send("on")
        self.assertEqual(self.sent(), ["fits", "on"])
        self.assertIn("must be on, off or default", self.node.cli("user", "set", ADA, "--sent-copy", "x", check=False).stderr)
