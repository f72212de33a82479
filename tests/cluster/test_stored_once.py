"""An attachment that the cluster has is not stored, replicated or backed up again, whichever way it comes in."""

import contextlib
import functools
import json
import os
import re
import smtplib
import time
import types
import unittest
import urllib.error

from case import ADA, BOB, message
from nodes import Cluster, until
from support.attachments import SHAPES, append, attachment, bodies, encoded, with_attachment
from support.backups import Place
from support.clock_offset import Later
from support.jmap_client import Client
from support.relay import Relay
from support.sending_node import EVE, FAY, Sender

SIZE = 400_000  # bytes of an attachment
LASTING = (".pack", ".idx", ".owners")  # a merge leaves the last beside a pack that has garbage


class StoredOnceCase(unittest.TestCase):
    """All tests of a class share a cluster and a backup; each has an attachment of its own."""

    @classmethod
    def setUpClass(cls):
        cls.later = cls.enterClassContext(Later())
        make = functools.partial(Sender, listeners=("https",), serve_env=cls.later.env)
        cls.cluster = cls.enterClassContext(Cluster("north", "south", make=make))
        cls.north, cls.south = cls.cluster.members
        cls.backup = Place(types.SimpleNamespace(addCleanup=cls.addClassCleanup))
        cls.backup.begin(cls.north)

    def setUp(self):
        self.file = attachment(self.id(), SIZE)

    def mail(self, subject, **shape):
        return with_attachment(subject, self.file, **shape)

    def on_the_link(self):
        return sum(sum(proxy.octets) for proxy in self.cluster.between(self.north, self.south))

    def pack(self):
        until("both nodes have the same commits, in packs", lambda: self.north.refs() == self.south.refs())

    def measure(self):
        """Returns the bytes in each node's packs, on the link and in the backup."""
        self.pack()
        packs = {node.name: settled_pack_bytes(node) for node in self.cluster.members}
        until("a backup is made", lambda: self.north.cli("backup", "run", check=False).returncode == 0)
        return {**packs, "link": self.on_the_link(),
                "backup": sum(path.stat().st_size for path in self.backup.files(".pack.age"))}

    @contextlib.contextmanager
    def costs_one_attachment(self):
        before = self.measure()
        yield
        grown = {place: size - before[place] for place, size in self.measure().items()}
        self.assertLess(max(grown.values()), 1.2 * SIZE, grown)
        self.assertGreater(min(grown["link"], grown["backup"]), 0.7 * SIZE, grown)

    def arrived(self, subject, user=ADA, mailbox="INBOX"):
        """Waits until the other node has the message with that subject; returns its bytes."""
        def find():
            with self.south.imap(user) as client:
                if client.select(mailbox, readonly=True)[0] != "OK":
                    return None
                uids = client.uid("SEARCH", "SUBJECT", f'"{subject}"')[1][0]
                status, found = client.uid("FETCH", uids.split()[0], "BODY.PEEK[]") if uids else ("NO", None)
                return status == "OK" and isinstance(found[0], tuple) and found[0][1]
        return until(f"'{subject}' is in {mailbox} of {user}", find)

    def assert_arrived(self, subject, user=ADA, mailbox="INBOX", **shape):
        self.assertTrue(encoded(self.file, **shape) in self.arrived(subject, user, mailbox))


def pack_bytes(node):
    """Returns the size of the node's packs; None while a merge has some of their objects twice."""
    packs = node.data / "objects" / "pack"
    node.cli("checkpoint")  # waits for a collection that is under way
    listed = sorted(packs.iterdir())
    with contextlib.suppress(FileNotFoundError):
        size = sum(path.stat().st_size for path in listed if path.suffix == ".pack")
        if listed == sorted(packs.iterdir()) and all(path.suffix in LASTING for path in listed):
            return size
    return None


def settled_pack_bytes(node):
    packs = node.data / "objects" / "pack"
    return until(lambda: f"the packs stand still: {sorted(os.listdir(packs))}", lambda: pack_bytes(node))


class Receiving(StoredOnceCase):
    def test_ten_shapes_of_an_attachment_for_two_users_at_two_nodes(self):
        with self.costs_one_attachment():
            for i, (name, shape) in enumerate(SHAPES.items()):
                user = (ADA, BOB)[i % 2]
                append(self.south if i % 3 == 2 else self.north, self.mail(name, **shape), user)
                self.assert_arrived(name, user, **shape)
                if i == 4:
                    self.pack()  # the others find it in a pack, not in the journal

    def test_one_message_to_many_users_crosses_the_link_once(self):
        users = [self.cluster.add_user(f"reader{i}@example.org") for i in range(6)]
        for size in 100_000, SIZE:  # on either side of a small fetch's limit
            self.file = attachment(size, size)
            before = self.on_the_link()
            with smtplib.SMTP("127.0.0.1", self.north.port["smtp"], local_hostname="client.example") as client:
                client.sendmail(EVE, users, self.mail(f"circular of {size} bytes"))
            for user in users:
                self.assert_arrived(f"circular of {size} bytes", user)
            self.assertLess(self.on_the_link() - before, 1.9 * size)

    def test_a_large_body_in_twenty_transactions(self):
        body = "".join(f"{line.hex()}\r\n" for line in re.findall(rb"(?s).{38}", self.file[:SIZE * 4 // 5]))
        with self.costs_one_attachment():
            for i in range(20):
                with smtplib.SMTP("127.0.0.1", self.north.port["smtp"], local_hostname="client.example") as client:
                    client.sendmail(EVE, [(ADA, BOB)[i % 2]], message(f"newsletter {i}", body))
            self.assertTrue(self.arrived("newsletter 19", BOB).endswith(body.encode()))

    def test_scripts_that_file_and_edit(self):
        user = self.cluster.add_user("filer@example.org")
        self.north.cli("sieve", "put", user, "main", given="""require ["fileinto", "editheader"];
            fileinto "Archive"; keep; addheader "X-Edited" "yes"; fileinto "Drafts";""")
        self.north.cli("sieve", "activate", user, "main")
        with self.costs_one_attachment():
            with smtplib.LMTP("127.0.0.1", self.north.port["lmtp"], local_hostname="client.example") as client:
                client.sendmail(EVE, [user, BOB], self.mail("filed"))
                self.assertEqual(client.getreply()[0], 250)
            for mailbox in "INBOX", "Archive", "Drafts":
                self.assert_arrived("filed", user, mailbox)
        self.assertIn(b"X-Edited: yes", self.arrived("filed", user, "Drafts"))

    def test_multiappend_catenate_and_copies_between_users(self):
        self.north.cli("share", "add", BOB, "Archive", ADA, "--rights", "lri")
        first, second = self.mail("first of two"), self.mail("second of two", width=64)
        with self.costs_one_attachment(), self.north.reading(mailbox="Archive") as client:
            answer = client._simple_command("APPEND", b"Archive {%d+}\r\n%s {%d+}\r\n%s"
                                            % (len(first), first, len(second), second))
            uid = re.search(r"APPENDUID \d+ (\d+)", str(answer))[1]
            head = b"Subject: joined\r\nContent-Type: message/rfc822\r\n\r\n"
            client._simple_command("APPEND", b'Archive CATENATE (TEXT {%d+}\r\n%s URL "/Archive/;UID=%s")'
                                   % (len(head), head, uid.encode()))
            until("it is shared", lambda: client.uid("COPY", uid, f'"Other Users/{BOB}/Archive"')[0] == "OK")
            self.assertTrue(self.arrived("second of two", mailbox="Archive") == second)
            self.assertTrue(self.arrived("joined", mailbox="Archive") == head + first)
            self.assertTrue(self.arrived("first of two", BOB, "Archive") == first)

    def test_import_restore_and_undelete(self):
        user = self.cluster.add_user("mover@example.org")
        mailbox = "Imported"
        folder = self.north.folder / mailbox
        folder.mkdir()
        for width in 72, 76:
            (folder / f"{width}.eml").write_bytes(self.mail(f"imported {width}", width=width))
        with self.costs_one_attachment():
            self.north.cli("import", "eml", str(folder), "--user", user)
            self.assert_arrived("imported 72", user, mailbox, width=72)
            before = bodies(self.north, user, mailbox)
            then = int(time.time()) + self.later.ahead_s + 1
            self.later.go_on(3)
            self.north.do("STORE", "1:*", "+FLAGS", "(\\Deleted)", user=user, mailbox=mailbox)
            self.north.do("EXPUNGE", "1:*", user=user, mailbox=mailbox)
            self.assertIn("imported 76", self.north.cli("deleted", user).stdout)
            self.north.cli("restore", user, "--at", time.strftime("%Y-%m-%d %H:%M:%S", time.localtime(then)),
                           "--folder", mailbox, "--into", "Back")
            self.north.cli("undelete", user, "--since", "1h")
            self.assertTrue(bodies(self.north, user, mailbox) == bodies(self.north, user, "Back") == before)

    def test_no_user_can_tell_that_another_has_it(self):
        first, second = (self.cluster.add_user(f"{name}@example.org") for name in ("one", "two"))
        clients = [Client(self.north, user, "secret") for user in (first, second)]
        uploaded = upload(clients[0], self.file)
        append(self.north, self.mail("secret"), first)
        unknown = uploaded["blobId"][:-4] + "0000"
        self.assertEqual(probe(clients[1], uploaded["blobId"]), probe(clients[1], unknown))
        self.assertEqual({**upload(clients[1], self.file), "accountId": None}, {**uploaded, "accountId": None})
        append(self.north, self.mail("secret"), second)
        for user in first, second:
            with self.north.imap(user) as client:
                self.assertIn(b"SIZE %d" % len(self.mail("secret")), client.status("INBOX", "(SIZE)")[1][0])
            self.north.cli("user", "set", user, "--quota", "1M")
        quotas = [until("a quota", lambda one=one: one.call("Quota/get")["list"])[0]["used"] for one in clients]
        self.assertEqual(quotas, [len(self.mail("secret"))] * 2)


def upload(client, content):
    return json.loads(client.fetch(f"/jmap/upload/{client.account}/", content, "application/octet-stream"))


def in_drafts(client):
    return {"mailboxIds": {next(box["id"] for box in client.call("Mailbox/get")["list"] if box["role"] == "drafts"): True}}


def probe(client, blob):
    """Returns how the node answers each use of a blob id."""
    try:
        client.fetch(f"/jmap/download/{client.account}/{blob}/a")
        status = 200
    except urllib.error.HTTPError as error:
        status = error.code
        error.close()
    place = in_drafts(client)
    answers = client.calls(["Email/import", {"emails": {"new": {**place, "blobId": blob}}}],
                           ["Email/parse", {"blobIds": [blob]}],
                           ["Email/set", {"create": {"new": {**place, "attachments": [{"blobId": blob}]}}}])
    return status, json.dumps(answers).replace(blob, "ID")


class Sending(StoredOnceCase):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.relay = cls.enterClassContext(Relay())
        cls.north.add_route("out", cls.relay.port)
        cls.north.cli("route", "use", "--via", "out")

    def assert_sent(self):
        wanted = encoded(self.file)
        until("the relay has the attachment", lambda: any(wanted in mail for _, _, mail in list(self.relay.mails)))

    def test_the_queue_outbox_sent_and_a_local_copy(self):
        self.relay.answers["RCPT"].append("451 4.7.1 come back later")
        with self.costs_one_attachment():
            self.north.send(self.mail("report"), [EVE, BOB])
            self.assert_arrived("report", mailbox="Outbox")
            self.assert_arrived("report", BOB)
            entry = next(one["id"] for one in json.loads(self.north.cli("queue", "list", "--json").stdout)
                         if any(to["state"] == "waits" for to in one["to"]))
            self.assertIn("subject: report\n", self.south.cli("queue", "show", entry).stdout)
            self.north.cli("queue", "retry", entry)
            self.assert_sent()
            until("Outbox is empty", lambda: not self.north.names(mailbox="Outbox"))
            self.later.go_on(30)  # the node waits so long for the client's own copy
            self.north.deliver(message("the node looks at the queue"))
            self.assert_arrived("report", mailbox="Sent")

    def test_a_redirect_that_fails(self):
        user = self.cluster.add_user("away@example.org")
        self.north.cli("sieve", "put", user, "main", given=f'redirect "{FAY}";')
        self.north.cli("sieve", "activate", user, "main")
        self.relay.answers["RCPT"].append("550 5.1.1 no such user")
        with self.costs_one_attachment():
            self.north.deliver(self.mail("returned"), user=user)
            until("the user has it after all", lambda: "returned" in self.south.names(user).values())
            until("it can be read", lambda: any(encoded(self.file) in one for one in bodies(self.south, user)))

    def test_a_bounce_quotes_the_header(self):
        self.relay.answers["RCPT"].append("550 5.1.1 no such user")
        self.north.send(self.mail("refused"))
        self.assertIn(b"Message-ID: <refused@example.org>", self.arrived("Not delivered: refused"))

    def test_a_forward_stores_its_attachment_once(self):
        self.north.cli("alias", "add", "club@example.org", FAY, BOB)
        with self.costs_one_attachment():
            self.north.deliver(self.mail("minutes"), user="club@example.org")
            self.assert_sent()
            self.assert_arrived("minutes", BOB)

    def test_a_draft_an_import_and_a_submission_by_jmap(self):
        client = Client(self.north)
        identity = client.call("Identity/get")["list"][0]["id"]
        with self.costs_one_attachment():
            draft = {**in_drafts(client), "from": [{"email": ADA}], "to": [{"email": EVE}], "subject": "composed",
                     "attachments": [{"blobId": upload(client, self.file)["blobId"]}]}
            client.calls(["Email/set", {"create": {"new": draft}}],
                         ["EmailSubmission/set", {"create": {"go": {"identityId": identity, "emailId": "#new"}}}])
            self.assert_sent()
            self.assert_arrived("composed", mailbox="Drafts")
        before = self.measure()
        blob = upload(client, self.mail("imported by JMAP"))["blobId"]
        client.call("Email/import", emails={"new": {**in_drafts(client), "blobId": blob}})
        self.assert_arrived("imported by JMAP", mailbox="Drafts")
        after = self.measure()  # this node's packs keep the upload for an hour
        self.assertLess(max(after[place] - before[place] for place in ("south", "link", "backup")), 0.2 * SIZE)
