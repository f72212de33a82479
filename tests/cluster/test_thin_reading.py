"""What the clients of a thin node see (online: everything; offline: every listing, and temporary errors)."""

import concurrent.futures
import json
import poplib
import shutil
import signal
import unittest
import urllib.error

from case import ADA, CLIENT_S, PASSWORDS, message
from nodes import Cluster, Member, until
from support.jmap_client import Client
from support.report_mail import FILE, TEXT, report

HOLD = "hold { skip = {Archive}  smaller = 1K }\n"
LISTINGS = (
    ("FETCH", "1:*", "(RFC822.SIZE ENVELOPE BODY BODYSTRUCTURE PREVIEW EMAILID THREADID)"),
    ("FETCH", "1:*", "(RFC822.HEADER BODY.PEEK[HEADER]<9.30> BODY.PEEK[HEADER.FIELDS (FROM SUBJECT)] BODY.PEEK[1.MIME])"),
    ("SORT", "(SUBJECT)", "UTF-8", "ALL"),
    ("THREAD", "REFERENCES", "UTF-8", "ALL"),
    ("SEARCH", "FROM", "sender"),
    ("SEARCH", "HEADER", "X-Project", "apollo"),
)
# INBOX: the text of the report is fetched ahead, its attachments and the long message are not.  Archive: nothing is.
MAIL = {"INBOX": [message("short"), message("long", "A long story.\r\n" * 200), report()],
        "Archive": [message("old", "An old story.\r\n"), report("minutes").replace(b"quarterly", b"annual")]}


def member(name):
    return Member(name, listeners=("https", "pop3"), settings=HOLD if name == "laptop" else "")


def listings(node):
    answers = []
    for mailbox in MAIL:
        with node.reading(mailbox=mailbox, readonly=True) as client:
            answers += [(client.uid(*words), client.response("UNAVAILABLE")) for words in LISTINGS]
    return answers


def jmap_listing(node):
    _, emails, threads = Client(node).calls(
        ["Email/query", {"sort": [{"property": "subject"}]}],
        ["Email/get", {"#ids": {"resultOf": "0", "name": "Email/query", "path": "/ids"}}],
        ["Thread/get", {"#ids": {"resultOf": "1", "name": "Email/get", "path": "/list/*/threadId"}}])
    return {email["subject"]: email for email in emails["list"]}, threads["list"]


def search(node, mailbox, *keys):
    """Returns the UIDs, and whether the answer is said to be complete."""
    with node.reading(mailbox=mailbox, readonly=True) as client:
        return client.uid("SEARCH", *keys)[1][0].split(), client.response("UNAVAILABLE")[1] == [None]


class Online(unittest.TestCase):
    def setUp(self):
        self.cluster = self.enterContext(Cluster("north", "laptop", make=member))
        self.north, self.laptop = self.cluster.members
        self.old = message("old", "An old story.\r\n")
        with self.north.reading() as client:
            for content in (report("minutes"), self.old):
                client.append("Archive", None, None, content)
        until("the laptop lists both", lambda: search(self.laptop, "Archive", "ALL")[0] == [b"1", b"2"])
        self.assertEqual(search(self.laptop, "Archive", "SUBJECT", "old"), ([b"2"], True))

    def indexed(self):
        return json.loads(self.laptop.cli("status", "--json", check=False).stdout)["search_index"]

    def test_what_is_read_is_fetched_kept_and_indexed(self):
        until("the indexer has passed", lambda: self.indexed() == {"messages": 2, "indexed": 0})
        client = Client(self.laptop)
        found, = client.call("Email/query", filter={"subject": "minutes"})["ids"]
        email, = client.call("Email/get", ids=[found], fetchTextBodyValues=True)["list"]
        self.assertEqual(email["bodyValues"]["1"]["value"], TEXT.decode().replace("\r", ""))
        self.assertEqual(client.fetch(f"/jmap/download/{client.account}/{email['attachments'][0]['blobId']}/file"), FILE)
        self.assertEqual(self.laptop.do("FETCH", "2", "(BODY.PEEK[])", mailbox="Archive")[0][1], self.old)

        self.north.stop()
        self.assertEqual(search(self.laptop, "Archive", "BODY", "story")[0], [b"2"])
        with self.laptop.reading(mailbox="Archive") as client:
            self.assertEqual(client.uid("FETCH", "1", "(BINARY.PEEK[2])")[1][0][1], FILE)
            self.assertEqual(client.uid("FETCH", "1", "(BINARY.PEEK[3.1])")[0], "NO")  # nobody has read it
        until("the indexer has caught up", lambda: self.indexed()["indexed"] == 1, seconds=120)

    def test_a_jmap_request_that_waits_for_a_body_lets_others_pass(self):
        client = Client(self.laptop)
        old, = client.call("Email/query", filter={"subject": "old"})["ids"]
        pool = self.enterContext(concurrent.futures.ThreadPoolExecutor(1))
        self.addCleanup(self.north.process.send_signal, signal.SIGCONT)
        self.north.suspend()
        # One turn covers both calls until the second waits.  So whoever sees the keyword has passed that request.
        waiting = pool.submit(client.calls, ["Email/set", {"update": {old: {"keywords/$flagged": True}}}],
                              ["Email/get", {"ids": [old], "fetchTextBodyValues": True}])
        until("the keyword is set", lambda: client.call("Email/query", filter={"hasKeyword": "$flagged"})["ids"])
        self.assertIn(old, client.call("Email/set", update={old: {"keywords/$seen": True}})["updated"])
        self.assertFalse(waiting.done())
        self.north.process.send_signal(signal.SIGCONT)
        email, = waiting.result()[1]["list"]  # of the state in which the call began
        self.assertEqual(email["keywords"], {"$flagged": True})
        self.assertEqual([body["value"] for body in email["bodyValues"].values()], ["An old story.\n"])

    def test_lost_outlines_are_fetched_again_without_bodies(self):
        self.laptop.stop()
        shutil.rmtree(self.laptop.data / "summaries")
        self.laptop.start()
        self.cluster.wait_for_link(self.north, self.laptop)
        listed = [node.do(*LISTINGS[0], mailbox="Archive") for node in (self.laptop, self.north)]
        self.assertEqual(listed[0], listed[1])
        self.assertEqual(search(self.laptop, "Archive", "OR", "BODY", "story", "BODY", "quarterly"), ([], False))

    def test_purge_erases_the_outline(self):
        records = self.laptop.data / "summaries" / "records"
        self.assertIn(b"An old story", records.read_bytes())
        self.north.cli("purge", ADA, "Archive", "2")
        until("the preview is gone", lambda: b"An old story" not in records.read_bytes())

    def test_changes_need_no_body(self):
        self.north.stop()
        for words in (("STORE", "1:2", "+FLAGS", r"(\Flagged)"), ("COPY", "1:2", "Junk"), ("MOVE", "1", "Trash"),
                      ("STORE", "2", "+FLAGS", r"(\Deleted)"), ("EXPUNGE", "2")):
            self.laptop.do(*words, mailbox="Archive")
        self.assertEqual([list(self.laptop.names(mailbox=name).values()) for name in ("Archive", "Junk", "Trash")],
                         [[], ["minutes", "old"], ["minutes"]])


class Offline(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cluster = Cluster("north", "laptop", make=member)
        cls.north, cls.laptop = cls.enterClassContext(cluster).members
        with cls.north.reading() as client:
            for mailbox, messages in MAIL.items():
                for content in messages:
                    client.append(mailbox, None, None, content)
        until("the laptop has what it wants", lambda: (
            search(cls.laptop, "INBOX", "OR", "BODY", "Hello", "BODY", "Regards", "NOT", "SUBJECT", "long")[0] ==
            [b"1", b"3"] and search(cls.laptop, "INBOX", "FROM", "sender") == ([b"1", b"2", b"3"], True) and
            search(cls.laptop, "Archive", "FROM", "sender") == ([b"1", b"2"], True)))
        cls.expected = listings(cls.north), jmap_listing(cls.north)
        cls.online = listings(cls.laptop), jmap_listing(cls.laptop)
        cls.north.stop()

    def tearDown(self):
        self.assertNotRegex(self.laptop.log(), "(?i)damage|corrupt|object-lacking|search-index-incomplete")

    def test_listings_are_those_of_the_server(self):
        self.assertEqual(self.online, self.expected)
        self.assertEqual((listings(self.laptop), jmap_listing(self.laptop)), self.expected)

    def test_a_missing_body_is_unavailable_and_stays_unseen(self):
        with self.laptop.reading() as client:
            for uid, item in (("2", "BODY[]"), ("2", "BODY[TEXT]<0.9>"), ("3", "RFC822"), ("3", "BINARY[2]")):
                kind, data = client.uid("FETCH", uid, f"({item})")
                self.assertEqual((kind, data[0].split()[0]), ("NO", b"[UNAVAILABLE]"), item)
                self.assertEqual(client.response("FETCH")[1], [None], item)
            self.assertEqual(client.uid("SEARCH", "UNSEEN")[1], [b"1 2 3"])
            self.assertEqual(client.uid("FETCH", "3", "(BODY.PEEK[1])")[1][0][1], TEXT)
            self.assertEqual(client.uid("FETCH", "1:*", "(BODY.PEEK[])")[0], "NO")
            self.assertEqual([part[1] for part in client.response("FETCH")[1] if isinstance(part, tuple)],
                             MAIL["INBOX"][:1])

    def test_a_text_search_says_that_it_is_incomplete(self):
        self.assertEqual(search(self.laptop, "INBOX", "BODY", "quarterly"), ([b"3"], False))
        self.assertEqual(search(self.laptop, "INBOX", "UID", "1,3", "BODY", "quarterly"), ([b"3"], True))
        self.assertEqual(search(self.laptop, "Archive", "TEXT", "minutes"), ([b"2"], False))
        client, emails = Client(self.laptop), self.expected[1][0]
        found = client.call("Email/query", filter={"text": "quarterly"})
        self.assertEqual((found["ids"], found["isIncomplete"]), ([emails["report"]["id"]], True))
        found = client.call("Email/query", filter={"hasAttachment": True, "header": ["X-Project", "apollo"]})
        self.assertEqual((len(found["ids"]), "isIncomplete" in found), (2, False))
        snippets = client.call("SearchSnippet/get", filter={"text": "old"}, emailIds=[emails["old"]["id"]])
        self.assertEqual(snippets["list"][0]["subject"], "<mark>old</mark>")

    def test_jmap_errors_are_temporary(self):
        client, emails = Client(self.laptop), self.expected[1][0]
        text, missing = (client.call("Email/get", ids=[emails[subject]["id"]], fetchTextBodyValues=True)
                         for subject in ("report", "minutes"))
        self.assertEqual(text["list"][0]["bodyValues"]["1"]["value"], TEXT.decode().replace("\r", ""))
        self.assertEqual(missing["error"], "serverUnavailable")
        attachment = emails["report"]["attachments"][0]
        self.assertEqual(attachment["size"], len(FILE))
        for blob in (attachment["blobId"], emails["old"]["blobId"]):
            with self.assertRaises(urllib.error.HTTPError) as refusal:
                client.fetch(f"/jmap/download/{client.account}/{blob}/file")
            with refusal.exception as answer:
                self.assertEqual(answer.code, 503)
        forward = {"mailboxIds": emails["old"]["mailboxIds"], "attachments": [{"blobId": attachment["blobId"]}]}
        self.assertEqual(client.call("Email/set", create={"new": forward})["notCreated"]["new"]["type"],
                         "serverUnavailable")

    def test_pop_errors_are_temporary(self):
        client = poplib.POP3("127.0.0.1", self.laptop.port["pop3"], timeout=CLIENT_S)
        self.addCleanup(client.close)
        client.user(ADA)
        client.pass_(PASSWORDS[ADA])
        with self.assertRaisesRegex(poplib.error_proto, r"-ERR \[SYS/TEMP\]"):
            client.retr(3)
        self.assertEqual(client.top(3, 4)[1], report().splitlines()[:10])
        self.assertEqual([int(line.split()[1]) for line in client.list()[1]], list(map(len, MAIL["INBOX"])))

    def test_commands_fail(self):
        for words in (("show", ADA, "INBOX", "3"), ("export", "mbox", ADA, str(self.laptop.folder / "export"))):
            done = self.laptop.cli(*words, check=False)
            self.assertNotEqual(done.returncode, 0, words)
            self.assertIn("not stored on this node", done.stderr)
