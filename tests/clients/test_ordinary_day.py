"""What clients do all day costs work in proportion to it, and not to the mail that is stored."""

import json
import pathlib
import random
import re
import shutil
import unittest

from case import ADA, BOB, message
from nodes import Cluster, Member, until
from support.attachments import attachment, with_attachment
from support.clock_offset import Later
from support.imap_lines import Lines
from support.jmap_client import Client
from support.sealing import seal

MESSAGES, BODY_LEN = 300, 20_000
LISTING = "FETCH 1:* (ENVELOPE BODY.PEEK[HEADER.FIELDS (From Subject X-Absent)])"


def append(node, user, texts):
    with Lines(node, user) as client:
        for at in range(0, len(texts), 500):
            client.ok("APPEND INBOX" + "".join(f" {{{len(text.encode())}+}}\r\n{text}" for text in texts[at:at + 500]))


def bytes_read(node):
    return int(re.search(r"rchar: (\d+)", pathlib.Path(f"/proc/{node.process.pid}/io").read_text())[1])


def status(node):
    return json.loads(node.cli("status", "--json", check=False).stdout)


def wait_for_index(node, messages):
    until("all is indexed", lambda: status(node)["search_index"] == {"messages": messages, "indexed": messages})


class Reading(unittest.TestCase):
    is_sealed = False

    @classmethod
    def setUpClass(cls):
        cls.node, = cls.enterClassContext(Cluster("north", make=lambda name: Member(name, listeners=("https",)))).members
        if cls.is_sealed:
            seal(cls.node)
        append(cls.node, ADA, [f"Subject: note {i}\r\nX-Rare: {i}\r\nContent-Type: text/plain; charset=utf-8\r\n\r\n"
                               + "lorem ipsum dolor.\r\n" * (BODY_LEN // 20) + "Núñez subcontracted 契約書\r\n" * (i % 2)
                               for i in range(MESSAGES)])
        with Lines(cls.node, ADA):
            wait_for_index(cls.node, MESSAGES)
        if cls.is_sealed:
            until("sealing has read and erased the old files", lambda: " plaintext-erased " in cls.node.log())

    def without_bodies(self, ask):
        before = bytes_read(self.node)
        answer = ask()
        self.assertLess(bytes_read(self.node) - before, MESSAGES * BODY_LEN // 30)
        return answer

    def test_a_common_word_reads_no_message(self):
        client = self.enterContext(Lines(self.node, ADA, "ENABLE UTF8=ACCEPT", "SELECT INBOX"))
        for word, count in ("Contract", 150), ("契約", 150), ("núñez", 150), ("nunez", 0), ("rare", 300):
            answer = self.without_bodies(lambda word=word: client.ok(f'SEARCH RETURN (COUNT) TEXT "{word}"'))
            self.assertIn(f"COUNT {count}\r", answer)

    def test_nor_does_its_total_in_webmail(self):
        client = Client(self.node)
        client.call("Email/query")
        for word, count in ("contract", 150), ("nunez", 150), ("note", 300), ("rare", 0):
            answer = self.without_bodies(lambda word=word: client.call("Email/query", filter={"text": word},
                                                                       calculateTotal=True))
            self.assertEqual(answer["total"], count)

    def test_the_header_fields_come_from_a_cache_that_is_refilled_newest_first(self):
        """This runs last, because the other tests would count what a restarted node reads in the background."""
        with Lines(self.node, ADA, "SELECT INBOX") as client:
            listing = self.without_bodies(lambda: client.ok(LISTING))
            self.assertIn("{21}\r\nSubject: note 299\r\n\r\n)", listing)
            self.assertIn("Subject: note 0\r\nX-Rare: 0\r\n", client.ok("FETCH 1 BODY.PEEK[HEADER.FIELDS (x-rare subject)]"))
        self.node.stop()
        shutil.rmtree(self.node.data / "summaries")
        refills = self.node.log().count(f"summaries-refilled user={ADA}")
        self.node.start()
        records = self.node.data / "summaries" / "records"
        client = self.enterContext(Lines(self.node, ADA, "SELECT INBOX"))
        until("the cache is refilled", lambda: self.node.log().count(f"summaries-refilled user={ADA}") > refills)
        self.assertEqual(self.without_bodies(lambda: client.ok(LISTING)), listing)
        order = re.findall(rb'note (299|0)"', records.read_bytes())
        self.assertEqual(order, [] if self.is_sealed else [b"299", b"0"])


class SealedReading(Reading):
    is_sealed = True


class Batches(unittest.TestCase):
    def setUp(self):
        self.later = self.enterContext(Later(waits=True))
        self.node, = self.enterContext(Cluster("north", make=lambda name: Member(name, serve_env=self.later.env))).members
        self.later.go_on(10)

    def segments(self, user):
        return set((self.node.data / "search" / user).glob("*-*"))

    def index_a_batch_of_bob(self):
        """Accounts are visited in the order of their changes."""
        before = self.segments(BOB)
        self.node.deliver(*(message("batch", random.randbytes(8).hex()) for _ in range(32)), user=BOB)
        until("the batch is indexed", lambda: self.segments(BOB) - before)

    def test_seven_messages_wait_for_a_search_and_eight_for_an_hour(self):
        self.node.deliver(message("herons"))
        self.index_a_batch_of_bob()
        self.assertEqual(self.segments(ADA), set())
        self.assertEqual(self.node.do("SEARCH", "TEXT", "herons"), [b"1"])
        first = until("the search has it indexed", lambda: self.segments(ADA))
        self.node.deliver(*(message(f"egret {number}") for number in range(7)))
        self.index_a_batch_of_bob()
        self.later.go_on(3600)
        self.node.deliver(message("storks"))
        self.index_a_batch_of_bob()
        self.assertEqual(self.segments(ADA), first)
        self.later.go_on(3600)
        self.index_a_batch_of_bob()
        self.assertNotEqual(self.segments(ADA), first)

    def test_a_lasting_failure_is_a_health_finding(self):
        obstacle = self.node.data / "search" / ADA
        obstacle.parent.mkdir(exist_ok=True)
        obstacle.touch()
        self.node.deliver(message("herons"))
        until("it fails", lambda: "index-failing" not in self.node.health() and "search-index-incomplete" in self.node.log())
        self.later.go_on(601)
        self.node.deliver(message("egrets"))
        until("it is reported", lambda: "index-failing" in self.node.health())
        obstacle.unlink()
        self.node.deliver(message("storks"))
        until("it is over", lambda: "index-failing" not in self.node.health())


class Counts(unittest.TestCase):
    def listing(self, client):
        names = ["name", "totalEmails", "unreadEmails", "totalThreads", "unreadThreads"]
        return (sorted(client.call("Mailbox/get", properties=names)["list"], key=lambda box: box["name"]),
                client.call("Email/query", collapseThreads=True)["ids"], client.call("Email/query")["ids"])

    def test_jmap_shows_the_same_after_many_small_changes_as_after_a_restart(self):
        node, = self.enterContext(Cluster("north", make=lambda name: Member(name, listeners=("https",)))).members
        append(node, ADA, [f"References: <{i % 9}@example.org>\r\nSubject: talk\r\n\r\n{i}\r\n" for i in range(60)])
        client, rng = Client(node), random.Random(1)
        commands = ("STORE {} +FLAGS (\\Seen)", "STORE {} FLAGS ()", "STORE {} +FLAGS (\\Deleted)", "COPY {} Trash",
                    "COPY {} INBOX", "MOVE {} Drafts")
        with Lines(node, ADA, "SELECT INBOX") as imap:
            for _ in range(80):
                imap.ok(rng.choice(commands).format(f"{rng.randint(1, 20)},{rng.randint(1, 20)}"))
                listing = self.listing(client)
        node.stop()
        node.start()
        self.assertEqual(self.listing(Client(node)), listing)


class Sweeps(unittest.TestCase):
    """A sweep packs the journal, so a node whose packs are unchanged has made none."""

    def packs(self):
        return [set(node.data.glob("objects/pack/*.pack")) for node in self.cluster.members]

    def pass_time(self, seconds):
        self.later.go_on(seconds)
        for node in self.cluster.members:  # long enough for a sweep that is due
            before = status(node)["search_index"]["indexed"]
            node.deliver(message("tick", random.randbytes(8).hex()), user=BOB)
            until("it is indexed", lambda node=node, before=before: status(node)["search_index"]["indexed"] > before)

    def passes_without_sweep(self):
        """A node that has fetched the account as a whole may sweep, and again when a pin of that time is released."""
        before = self.packs()
        self.pass_time(31)
        return self.packs() == before

    def test_only_a_large_deletion_walks_a_large_store(self):
        self.later = self.enterContext(Later(waits=True))
        self.cluster = cluster = self.enterContext(Cluster("north", "south", make=lambda name: Member(
            name, settings="keep_deleted = 0\n", serve_env=self.later.env)))
        north, south = cluster.members
        append(north, BOB, [f"Subject: {i}\r\n\r\nx\r\n" for i in range(10_500)])
        north.deliver(message("small"), message("kept"))
        for node in cluster.members:
            wait_for_index(node, 10_502)
        self.pass_time(31)
        until("the setup causes no further sweep", self.passes_without_sweep)
        packs = self.packs()
        cluster.cut(north, south)
        self.enterContext(Lines(north, ADA, "SELECT INBOX", "STORE 1 +FLAGS (\\Deleted)", "CLOSE"))
        south.deliver(with_attachment("large", attachment(1, 1 << 20)))
        cluster.heal_now(north, south)
        until("they have merged", lambda: all(list(node.names().values()) == ["kept", "large"] for node in cluster.members))
        self.pass_time(31)
        self.assertEqual(self.packs(), packs)
        self.enterContext(Lines(north, ADA, "SELECT INBOX", "STORE 2 +FLAGS (\\Deleted)", "CLOSE"))
        until("south has deleted it", lambda: len(south.names()) == 1)
        self.later.go_on(31)
        until("both have swept", lambda: all(now != before for now, before in zip(self.packs(), packs, strict=True)))
