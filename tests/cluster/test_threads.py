"""A reply joins its parent's thread when it enters the account, and keeps that id everywhere."""

import base64
import hashlib
import random
import re
import smtplib
import unittest

from case import ADA, BOB
from nodes import Cluster, Member, until
from support.backups import Place, begin_from
from support.clock_offset import Later
from support.corruption import damage_objects, object_id
from support.jmap_client import Client, node_with_https
from support.sending_node import Sender

LARGE = base64.encodebytes(random.Random(1).randbytes(80_000)).decode().replace("\n", "\r\n")


def mail(name, fields="", subject="Re: the offer", body="Hello.\r\n"):
    return f"From: <p@example.net>\r\nSubject: {subject}\r\nMessage-ID: <{name}@x>\r\n{fields}\r\n{body}".encode()


def reply(name, parent, **more):
    """Names only its parent, so its computed thread is the right one only if that is the thread's first message."""
    return mail(name, f"In-Reply-To: <{parent}@x>\r\n", **more)


def append(node, mailbox, *messages):
    with node.reading() as client:
        for content in messages:
            assert client.append(mailbox, None, None, content)[0] == "OK"


def imap_threads(node, *mailboxes, user=ADA):
    """{name of the message: THREADID}"""
    found = {}
    for mailbox in mailboxes or ["INBOX"]:
        with node.reading(user, mailbox, readonly=True) as client:
            parts = client.uid("FETCH", "1:*", "(THREADID ENVELOPE)")[1]
        found |= {re.search(rb'<([^<]+)@x>"\)', part)[1].decode(): re.search(rb"THREADID \((\w+)", part)[1].decode()
                  for part in parts if part}
    return found


def jmap_threads(node):
    return jmap_threads_of(Client(node))


def jmap_threads_of(client):
    _, emails = client.calls(["Email/query", {}], ["Email/get", {
        "#ids": {"resultOf": "0", "name": "Email/query", "path": "/ids"}, "properties": ["messageId", "threadId"]}])
    return {email["messageId"][0].removesuffix("@x"): email["threadId"] for email in emails["list"]}


def groups(threads):
    return sorted(" ".join(sorted(name for name in threads if threads[name] == thread)) for thread in set(threads.values()))


class OneNode(unittest.TestCase):
    def setUp(self):
        self.node, = self.enterContext(Cluster("north", make=node_with_https)).members

    def test_damage_that_prevents_threading_is_a_health_finding(self):
        node = self.node
        node.deliver(mail("a", subject="The offer"), reply("b", "a"), reply("c", "b"))
        node.cli("checkpoint")
        node.stop()
        damage_objects(node, object_id(node, f"refs/mail/{ADA}:.threads"))
        node.start()
        self.assertNotIn("data-damaged", node.health())
        node.deliver(mail("d", "References: <a@x>\r\n"))
        self.assertIn("threading-failed", node.log())
        self.assertIn("data-damaged", node.health())
        self.assertEqual(len(node.names()), 4)

    def test_prefixes_of_other_languages_keep_the_conversation(self):
        self.node.deliver(reply("early", "a", subject="SV: the offer"), mail("a", subject="The offer"),
                          reply("b", "a", subject="AW: the offer"), reply("c", "b"), reply("other", "c", subject="AW: lunch"),
                          mail("x", subject="=?iso-8859-1?q?5_=80?="), reply("y", "x", subject="Antw: 5 €"))
        self.assertEqual(groups(jmap_threads(self.node)), ["a b c early", "other", "x y"])

    def test_every_way_in_and_every_way_on(self):
        node, client = self.node, Client(self.node)
        node.deliver(mail("a", subject="The offer"), reply("b", "a"), reply("c", "b"), reply("other", "b", subject="Re: lunch"))
        append(node, "Sent", reply("d", "c", body=LARGE))
        node.cli("sieve", "put", ADA, "rules", given='require "fileinto"; fileinto "Archive"; keep;')
        node.cli("sieve", "activate", ADA, "rules")
        node.deliver(mail("e", "References: <lost@x> <d@x> <unknown@x>\r\n"),
                     mail("f", "References: <lost@x>\r\nIn-Reply-To: <e@x>\r\n"), reply("orphan", "unknown"))
        drafts = next(box["id"] for box in client.call("Mailbox/get")["list"] if box["role"] == "drafts")
        created = client.call("Email/set", create={"g": {
            "mailboxIds": {drafts: True}, "subject": "Re: The offer", "messageId": ["g@x"], "inReplyTo": ["f@x"]}})["created"]
        mbox = node.folder / "old.mbox"
        mbox.write_bytes(b"".join(b"From p@example.net Sun Nov 22 10:00:00 2026\n" + content.replace(b"\r", b"") + b"\n"
                                  for content in (reply("h", "g"), reply("i", "h", body=LARGE), reply("j", "i"))))
        node.cli("import", "mbox", str(mbox), "--folder", "Old", "--user", ADA)
        threads = imap_threads(node, "INBOX", "Sent", "Archive", "Drafts", "Old")
        self.assertEqual(groups(threads), ["a b c d e f g h i j", "orphan", "other"])
        self.assertEqual(jmap_threads(node), threads)
        self.assertEqual(created["g"]["threadId"], threads["a"])
        self.assertEqual(node.do("SEARCH", "THREADID", threads["a"]), [b"1 2 3 5 6"])

        node.do("COPY", "3", "Junk")
        node.do("MOVE", "5", "Trash")
        node.do("STORE", "1:2,6", "+FLAGS", "(\\Deleted)")
        node.do("EXPUNGE", "1:*")
        node.cli("undelete", ADA, "--uid", "6")
        node.cli("share", "add", ADA, "Trash", BOB)
        node.stop()
        node.start()
        append(node, "Junk", reply("k", "j"))
        self.assertEqual(imap_threads(node, "Junk", "Trash"), dict.fromkeys("cek", threads["a"]))
        self.assertEqual(imap_threads(node)["f"], threads["a"])
        with node.reading(BOB) as bob:
            shared, = (line.decode().split('"/" ')[1] for line in bob.list()[1] if b"ada" in line and b"Trash" in line)
        self.assertEqual(imap_threads(node, shared, user=BOB), {"e": threads["a"]})
        guest = Client(node, BOB)
        guest.account = client.account
        self.assertEqual(jmap_threads_of(guest), {"e": threads["a"]})

    def test_an_id_never_changes(self):
        early = reply("early", "b")
        append(self.node, "INBOX", early)
        before = imap_threads(self.node)
        append(self.node, "INBOX", mail("a"), reply("b", "a"))
        append(self.node, "Archive", early)
        threads = imap_threads(self.node, "INBOX", "Archive")
        self.assertEqual((groups(threads), threads["early"]), (["a b", "early"], before["early"]))

    def test_a_site_from_a_backup_has_the_ids(self):
        self.node.deliver(mail("a"), reply("b", "a"), reply("c", "b"))
        place = Place(self)
        place.begin(self.node)
        self.node.cli("backup", "run")
        new, _ = begin_from(self, str(place.folder), place.key)
        new.deliver(reply("d", "c"))
        self.assertEqual(imap_threads(new), dict.fromkeys("abcd", imap_threads(self.node)["a"]))

    def test_a_large_account_saves_its_index_and_does_without(self):
        append(self.node, "Archive", mail("a"), reply("b", "a"))
        append(self.node, "Junk", mail("filler"))
        for _ in range(11):
            self.node.do("COPY", "1:*", "Junk", mailbox="Junk")
        self.node.deliver(reply("c", "b"))
        file, = (self.node.data / "threads").iterdir()
        saved = file.read_bytes()
        for name, parent, content in ("d", "b", saved), ("e", "c", saved[:-9] + b"damaged!!"):
            self.node.stop()
            file.write_bytes(content)
            self.node.start()
            self.node.deliver(reply(name, parent))
            self.assertEqual(file.read_bytes() == content, content == saved)
        self.assertEqual(groups(imap_threads(self.node, "INBOX", "Archive")), ["a b c d e"])

    def test_a_purged_message_leaves_the_index(self):
        purged = mail("secret")
        key = hashlib.sha1(b"blob %d\0%s" % (len(purged), purged)).digest()[:8]
        append(self.node, "Archive", purged)
        append(self.node, "Junk", mail("filler"))
        for _ in range(11):
            self.node.do("COPY", "1:*", "Junk", mailbox="Junk")
        self.node.deliver(reply("a", "unknown"))
        file, = (self.node.data / "threads").iterdir()
        self.assertIn(key, file.read_bytes())
        self.node.cli("purge", ADA, "Archive", "1")
        until("the file is removed", lambda: not file.exists())
        self.node.deliver(reply("b", "a"))
        self.assertNotIn(key, file.read_bytes())


class Smtp(unittest.TestCase):
    def test_inbound_and_submitted_replies_and_their_sent_copies_join(self):
        later = self.enterContext(Later(waits=True))
        node, = self.enterContext(Cluster("north", make=lambda name: Sender(name, serve_env=later.env))).members
        for user in ADA, BOB:
            node.deliver(mail("a"), reply("b", "a"), user=user)
        with smtplib.SMTP("127.0.0.1", node.port["smtp"], local_hostname="client.example") as client:
            client.sendmail("p@example.net", [ADA, BOB], reply("c", "b"))
        node.send(reply("d", "c").replace(b"p@example.net", ADA.encode()), to=[BOB])

        def is_filed():
            later.go_on(5)
            return node.names(mailbox="Sent")
        until("the node has filed its copy", is_filed)
        self.assertEqual(groups(imap_threads(node, "INBOX", "Junk", "Sent")), ["a b c d"])
        self.assertEqual(groups(imap_threads(node, "INBOX", "Junk", user=BOB)), ["a b c d"])


class SeveralNodes(unittest.TestCase):
    def test_partitioned_nodes_that_decide_differently_converge(self):
        cluster = self.enterContext(Cluster("north", "south", make=node_with_https))
        north, south = cluster.members
        north.deliver(mail("a"), reply("b", "a"))
        cluster.settle(messages=2)
        south.deliver(reply("c", "b"))
        cluster.settle(messages=3)
        cluster.cut(north, south)
        append(north, "INBOX", reply("parent", "c"), reply("one", "parent"), reply("two", "parent"))
        append(south, "INBOX", reply("one", "parent"), reply("parent", "elsewhere"), reply("two", "parent"))
        for name in "one", "two":  # on south, "one" keeps its computed id, and "two" gets another
            self.assertNotEqual(jmap_threads(north)[name], jmap_threads(south)[name])
        cluster.heal_now(north, south)
        cluster.settle(messages=9)
        cluster.check_refs()
        self.assertEqual(imap_threads(north), imap_threads(south))
        self.assertEqual(jmap_threads(north), jmap_threads(south))
        self.assertEqual(jmap_threads(south)["one"], imap_threads(south)["a"])
        self.assertEqual(jmap_threads(south)["two"], imap_threads(south)["two"])

    def test_an_offline_thin_node_finds_a_parent_without_its_body(self):
        cluster = self.enterContext(Cluster("north", "laptop", make=lambda name: Member(
            name, settings="hold { skip = {Archive} }\n" if name == "laptop" else "")))
        north, laptop = cluster.members
        append(north, "Archive", mail("a"), reply("b", "a"), reply("c", "b"))
        until("the laptop has the outlines", lambda: laptop.do("SEARCH", "SUBJECT", "offer", mailbox="Archive") == [b"1 2 3"])
        cluster.cut(north, laptop)
        append(laptop, "Sent", reply("d", "c"))
        self.assertEqual(groups(imap_threads(laptop, "Archive", "Sent")), ["a b c d"])
