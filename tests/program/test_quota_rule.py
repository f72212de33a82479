"""One quota rule: the same message gets the same answer, whichever way it enters an account."""

import itertools
import json
import smtplib
import time
import unittest

from case import ADA, BOB, PASSWORDS, NodeCase, message
from nodes import Cluster, until
from support.backups import Place
from support.jmap_client import Client

SIZE = 5000  # bytes of text in each message; header fields add less than 1000
SHARED = f'"Other Users/{ADA}/%s"'
numbers = itertools.count()


def sample():
    return message(f"sample {next(numbers)}", ("x" * 98 + "\r\n") * (SIZE // 100))


class Ways(NodeCase):
    """Each `by_…(mailbox)` prepares one message, and returns a function that adds it and says whether that worked."""

    listeners = ("https", "submission")
    scope = ("user", "set", ADA)

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.jmap = Client(cls.node)
        cls.node.cli("user", "set", BOB, "--quota", "none", "--messages", "none")
        for mailbox in ("INBOX", "Drafts"):
            cls.node.cli("share", "add", ADA, mailbox, BOB, "--rights", "lri")

    def setUp(self):
        """Usage stays above 90 %, so the one quota warning arrives here and does not shift the numbers later."""
        self.ada, self.bob = self.imap(ADA), self.imap(BOB)
        self.boxes = {box["name"]: box["id"] for box in self.jmap.call("Mailbox/get")["list"]}
        if self.select(self.ada, "Archive") == 0:
            self.node.cli(*self.scope, "--messages", "62")
            for _ in range(60):
                self.ok(self.ada.append("Archive", None, None, sample()))
            until("the warning is there", lambda: self.select(self.ada) == 1)

    def used(self):
        return tuple(quota["used"] for quota in self.jmap.call("Quota/get")["list"])

    def limit(self, room=4 * SIZE, messages=3, of=1.0):
        """Sets a quota with this many bytes and messages free; `of`: the share of present usage that the limit starts from."""
        quota = next(user for user in json.loads(self.node.cli("user", "list", "--json").stdout)
                     if user["name"] == ADA)["quota"]
        self.node.cli(*self.scope, "--quota", str(int(quota["storage_used"] * of) + room),
                      "--messages", str(quota["messages_used"] + messages))

    def imap_took(self, answer):
        self.assertTrue(answer[0] == "OK" or answer[1][0].startswith(b"[OVERQUOTA]"), answer)
        return answer[0] == "OK"

    def jmap_took(self, method, **arguments):
        done = self.jmap.call(method, **arguments)
        errors = [error["type"] for key in ("notCreated", "notUpdated") for error in (done.get(key) or {}).values()]
        self.assertIn(errors, ([], ["overQuota"]), done)
        return not errors

    def command_took(self, *words):
        done = self.node.cli(*words, check=False)
        if done.returncode != 0:
            self.assertEqual(done.returncode, 1, done.stderr)
            self.assertRegex(done.stderr, rf"over quota: .* user set {ADA}")
        return done.returncode == 0

    def put(self, client, mailbox):
        """Appends a message and selects its mailbox; returns its UID."""
        uid = self.ok(client.append(mailbox, None, None, sample()))[0].split(b"]")[0].split()[-1].decode()
        self.select(client, mailbox)
        return uid

    def expunge(self, uid):
        self.ok(self.ada.uid("STORE", uid, "+FLAGS", "(\\Deleted)"))
        self.ok(self.ada.expunge())

    def draft(self, *mailboxes):
        return {"mailboxIds": {self.boxes[name]: True for name in mailboxes}, "subject": f"draft {next(numbers)}",
                "textBody": [{"partId": "1"}], "bodyValues": {"1": {"value": ("x" * 48 + "\n") * (SIZE // 50)}}}

    def create(self, mailbox):
        return self.jmap.call("Email/set", create={"new": self.draft(mailbox)})["created"]["new"]["id"]

    def by_append(self, mailbox):
        return lambda: self.imap_took(self.ada.append(mailbox, None, None, sample()))

    def by_copy(self, mailbox):
        uid = self.put(self.ada, "Archive")
        return lambda: self.imap_took(self.ada.uid("COPY", uid, mailbox))

    def by_append_to_shared(self, mailbox):
        return lambda: self.imap_took(self.bob.append(SHARED % mailbox, None, None, sample()))

    def by_move_to_shared(self, mailbox):
        uid = self.put(self.bob, "Archive")
        return lambda: self.imap_took(self.bob.uid("MOVE", uid, SHARED % mailbox))

    def by_jmap_create(self, mailbox):
        return lambda: self.jmap_took("Email/set", create={"new": self.draft(mailbox)})

    def by_jmap_update(self, mailbox):
        email = self.create("Archive")
        return lambda: self.jmap_took("Email/set", update={email: {f"mailboxIds/{self.boxes[mailbox]}": True}})

    def by_jmap_import(self, mailbox):
        blob = json.loads(self.jmap.fetch(f"/jmap/upload/{self.jmap.account}/", sample(), "message/rfc822"))["blobId"]
        return lambda: self.jmap_took("Email/import",
                                      emails={"new": {"blobId": blob, "mailboxIds": {self.boxes[mailbox]: True}}})

    def by_import(self, mailbox):
        folder = self.node.folder / f"eml{next(numbers)}"
        folder.mkdir()
        (folder / f"{folder.name}.eml").write_bytes(sample())
        return lambda: self.command_took("import", "eml", str(folder), "--user", ADA, "--folder", mailbox)

    def by_undelete(self, mailbox):
        uid = self.put(self.ada, mailbox)
        self.expunge(uid)
        return lambda: self.command_took("undelete", ADA, uid, "--folder", mailbox)

    def by_delivery(self, listener):
        def send():
            kind = smtplib.LMTP if listener == "lmtp" else smtplib.SMTP
            with kind("127.0.0.1", self.node.port[listener], local_hostname="client.example") as client:
                if listener == "submission":
                    client.login(BOB, PASSWORDS[BOB])
                try:
                    client.sendmail(BOB if listener == "submission" else "sender@example.net", [ADA],
                                    sample().replace(b"sender@example.net", BOB.encode()))
                except smtplib.SMTPRecipientsRefused as refused:
                    self.assertEqual(refused.recipients[ADA][0], 552)
                    return False
            return True
        return send

    def check(self, way, place, limit, fits):
        self.limit()
        attempt = way(place)
        self.limit(**limit)
        before = self.used()
        self.assertEqual(attempt(), fits)
        self.assertEqual(self.used()[1], before[1] + fits)

    def check_all(self, table):
        ways = (self.by_append, self.by_copy, self.by_append_to_shared, self.by_move_to_shared, self.by_jmap_create,
                self.by_jmap_update, self.by_jmap_import, self.by_import)
        for mailbox, limit, fits in table:
            rows = [(way, mailbox) for way in ways]
            if mailbox == "INBOX":  # nothing is delivered to Drafts, and deleted drafts are not kept
                rows += [(self.by_undelete, mailbox), *((self.by_delivery, name) for name in ("smtp", "lmtp", "submission"))]
            for way, place in rows:
                with self.subTest(way=way.__name__, place=place, limit=limit):
                    self.check(way, place, limit, fits)


class UserLimits(Ways):
    def test_every_way_in_gets_the_same_answer(self):
        self.check_all((
            ("INBOX", {"room": SIZE + 1000, "messages": 1}, True),
            ("INBOX", {"room": SIZE // 2}, False),
            ("INBOX", {"messages": 0}, False),
            ("Drafts", {"room": SIZE // 2, "messages": 0}, True),  # a tenth more
            ("Drafts", {"room": 0, "of": 1 / 1.1}, False),
        ))

    def test_a_replaced_draft_and_a_move_need_no_room(self):
        self.limit()
        uid, email = self.put(self.ada, "Drafts"), self.create("Drafts")
        self.limit(room=1000, of=1 / 1.1)
        self.assertFalse(self.by_append("Drafts")())
        self.ada.literal = sample()
        self.assertTrue(self.imap_took(self.ada._simple_command("UID", "REPLACE", uid, "Drafts")))
        self.assertTrue(self.jmap_took("Email/set", update={email: {"mailboxIds": {self.boxes["INBOX"]: True}}}))
        self.assertFalse(self.jmap_took("Email/set", create={"new": self.draft("Drafts")}))
        self.assertTrue(self.jmap_took("Email/set", create={"new": self.draft("Drafts")}, destroy=[email]))

    def test_jmap_counts_each_copy(self):
        self.limit()
        emails = [self.create("Archive") for _ in range(2)]
        self.limit(room=SIZE + 1000)
        before = self.used()
        self.assertFalse(self.jmap_took("Email/set", create={"new": self.draft("INBOX", "Archive")}))
        self.assertEqual(self.used(), before)
        done = self.jmap.call("Email/set", update={one: {f"mailboxIds/{self.boxes['INBOX']}": True} for one in emails})
        self.assertEqual((list(done["updated"]), done["notUpdated"][emails[1]]["type"]), (emails[:1], "overQuota"))

    def test_sieve_keeps_one_copy_if_more_do_not_fit(self):
        script = 'require "fileinto"; if header :contains "Subject" "sample" { fileinto "Archive"; fileinto "Junk"; }'
        self.node.cli("sieve", "put", ADA, "copies", given=script)
        self.node.cli("sieve", "activate", ADA, "copies")
        self.addCleanup(self.node.cli, "sieve", "remove", ADA, "copies")
        for room, gains in ((3 * SIZE, [0, 1, 1]), (SIZE + 1000, [2, 0, 0])):  # 2: the message, and a notice
            self.limit(room)
            before = [self.select(self.ada, name) for name in ("INBOX", "Archive", "Junk")]
            self.deliver(sample())
            after = [sum(pair) for pair in zip(before, gains, strict=True)]
            until(f"the counts are {after}",
                  lambda after=after: [self.select(self.ada, name) for name in ("INBOX", "Archive", "Junk")] == after)
        self.assertRegex(self.node.log(), r"sieve-failed .*over quota")

    def test_import_and_restore_go_on_once_the_limit_is_raised(self):
        self.limit()
        self.ok(self.ada.create("Past"))
        uid = self.put(self.ada, "Past")
        then = int(time.time())
        until("the next second has begun", lambda: time.time() > then + 1)
        self.expunge(uid)
        at = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(then))
        for attempt in (self.by_import("Old"), lambda: self.command_took("restore", ADA, "--at", at, "--folder", "Past")):
            self.limit(room=SIZE // 2)
            before = self.used()
            self.assertFalse(attempt())
            self.assertEqual(self.used(), before)
            self.limit()
            self.assertTrue(attempt())
            self.assertEqual(self.used()[1], before[1] + 1)


class DomainLimits(Ways):
    scope = ("domain", "set", "example.org")

    def test_every_way_in_gets_the_same_answer(self):
        self.check_all((("INBOX", {"room": SIZE // 2}, False),))


class Backups(unittest.TestCase):
    def test_one_full_account_keeps_no_other_from_being_restored(self):
        place = Place(self)
        with Cluster("north") as cluster:
            [old] = cluster.members
            for user in (ADA, BOB):
                old.deliver(sample(), user=user)
            place.begin(old)
            old.cli("backup", "run")
        key = place.key
        [new] = self.enterContext(Cluster("south")).members
        place.begin(new)
        new.cli("user", "set", ADA, "--quota", "4K")
        done = new.cli("backup", "restore", "--all", "--into", "Back", "--key-stdin", given=key, check=False)
        self.assertEqual(done.returncode, 1)
        self.assertIn(f"{ADA}: over quota", done.stderr)
        self.assertEqual(len(new.names(BOB, "Back/INBOX")), 1)
        self.assertNotIn("Back/INBOX", str(new.mailboxes(ADA)))
