"""`posthorn trace` and the sender rules across nodes, and what a user may see of the trace."""

import contextlib
import json
import signal
import smtplib
import sqlite3
import time
import unittest

from case import ADA, BOB, PASSWORDS
from nodes import Cluster, Member, until
from support.corruption import damage_objects, object_id
from support.web_session import Browser

CLEO = "cleo@example.org"


def send(node, sender, recipients, subject="hello", user=None):
    """Returns the reply code of the message."""
    octets = f"From: {sender}\r\nMessage-ID: <{subject}@client.example>\r\nSubject: {subject}\r\n\r\nText.\r\n"
    with smtplib.SMTP("127.0.0.1", node.port["submission" if user else "smtp"], "client.example") as client:
        if user:
            client.login(user, PASSWORDS[user])
        try:
            client.sendmail(sender, recipients, octets)
        except smtplib.SMTPDataError as error:
            return error.smtp_code
    return 250


def trace(node, *words):
    return json.loads(node.cli("trace", *words, "--json").stdout)


def unreached(result):
    return {each["node"].split(".")[0]: each["reason"] for each in result["unreached"]}


def rules(node):
    return {rule["sender"]: rule["action"] for rule in json.loads(node.cli("sender-rule", "list", "--json").stdout)}


class TraceQuery(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        def make(name):
            return Member(name, listeners=("https", "submission"))

        cls.cluster = cls.enterClassContext(Cluster("north", "south", make=make))
        cls.north, cls.south = cls.cluster.members
        cls.cluster.add_user(CLEO)
        for number in range(4):
            send(cls.cluster.members[number % 2], "early@example.net", [ADA], f"early-{number}")

    def setUp(self):
        self.cluster.wait_for_link(self.north, self.south)

    def subjects(self, node, *words):
        return [entry["subject"] for entry in trace(node, "--from", "early@example.net", *words)["entries"]]

    def test_any_node_answers_for_all_newest_first(self):
        result = trace(self.north, "--from", " Early@Example.NET ")
        self.assertEqual([(entry["subject"], entry["node"].split(".")[0]) for entry in result["entries"]],
                         [("early-3", "south"), ("early-2", "north"), ("early-1", "south"), ("early-0", "north")])
        self.assertEqual((result["more"], result["unreached"]), (False, []))
        self.assertEqual(trace(self.south, "--from", "early@example.net"), result)
        entry = result["entries"][0]
        self.assertRegex(self.north.cli("trace", "--id", entry["id"]).stdout,
                         rf"^{entry['time']}  south.example.org  {entry['id']}  "
                         rf"early@example.net -> {ADA}  delivered: stored in INBOX\n$")

    def test_filters_apply_on_every_node(self):
        self.assertEqual(self.subjects(self.north, "--message-id", "<early-1@client.example>"), ["early-1"])
        self.assertEqual(len(self.subjects(self.north, "--to", "example.org", "--since", "1h", "--outcome", "Sent, delivered")),
                         4)
        for words in ("--to", BOB), ("--outcome", "refused"), ("--until", "1h"):
            self.assertEqual(self.subjects(self.north, *words), [], words)

    def test_a_search_finds_parts_of_subjects_and_names_on_every_node(self):
        user, sealed = self.cluster.add_user("dm@example.org"), self.cluster.add_user("sealed@example.org")
        self.south.cli("user", "set", user, "--name", "Dörte Maß")
        self.south.cli("seal", "on", sealed, "--password-stdin", "--yes", given="secret\n")
        until("sealing has erased the user's trace", lambda: f"plaintext-erased user={sealed}" in self.south.log())
        for recipient in user, sealed:
            self.south.deliver(b"From: =?utf-8?q?Rene=CC=81e_Roux?= <rr@supplier.example>\r\n"
                               b"Subject: =?iso-8859-1?q?Gr=FCne_Rechnung?=\r\n\r\nText.\r\n", user=recipient)

        def found(text, *words):
            return [(entry["user"], entry["from_name"]) for entry in trace(self.north, *words, "--search", text)["entries"]]

        for text in "GRÜNE", "gru\u0308ne rech", "RENÉE", "roux  rechnung", "rr@suppl", "DÖRTE", "dorte", "<dm@example.org>":
            self.assertEqual(found(text), [(user, "Rene\u0301e Roux")], text)
        self.assertEqual(found("sealed@"), [(sealed, "")])
        self.assertEqual(found("roux mahnung"), [])
        self.assertEqual(found("roux", BOB), [])
        self.south.cli("purge", user, "INBOX", str(*self.south.names(user)))
        until("the purge has erased the entry", lambda: not found("roux"))

    def test_a_file_without_names_is_read_and_continued(self):
        self.south.stop()
        with contextlib.closing(sqlite3.connect(*(self.south.data / "trace").glob("mail-*[0-9]"))) as file:
            file.execute("ALTER TABLE entries DROP COLUMN author_name")
        self.assertEqual(self.subjects(self.south, "--search", "early-1"), ["early-1"])
        self.south.start()
        self.addCleanup(self.south.start)
        self.south.deliver(b"From: Quentin <q@example.net>\r\n\r\nText.\r\n", user=CLEO)
        self.south.stop()
        self.assertEqual([len(trace(self.south, "--search", text)["entries"]) for text in ("early-1", "quentin")], [1, 1])

    def test_a_limit_keeps_the_newest(self):
        for limit in range(1, 6):
            result = trace(self.north, "--from", "early@example.net", "-n", str(limit))
            self.assertEqual([entry["subject"] for entry in result["entries"]], [f"early-{n}" for n in (3, 2, 1, 0)][:limit])
            self.assertEqual(result["more"], limit < 4)

    def test_an_answer_that_is_too_large_is_cut_without_a_gap(self):
        domain = ".".join(["d" * 60] * 3) + ".example"
        sender, addresses = f"{'s' * 60}@{domain}", [f"{CLEO.replace('@', f'+{n:050}@')}" for n in range(700)]
        send(self.north, sender, [CLEO], "oldest")
        for number in range(2):
            send(self.south, sender, addresses, f"{number}{'x' * 190}")
        here, there = (trace(node, "--from", domain, "-n", "2000") for node in (self.south, self.north))
        self.assertEqual((there["more"], there["unreached"]), (True, []))
        self.assertEqual({entry["node"] for entry in there["entries"]}, {"south.example.org"})
        self.assertEqual(here, there)

    def test_mistakes_are_explained(self):
        for words, code, text in ((("--outcome", "lost"), 64, "delivered, junked"), (("--since", "soon"), 64, "soon"),
                                  (("--from", " "), 64, "--from needs"), (("-n", "2001"), 64, "1 to 2000"),
                                  (("eve@example.net",), 1, "use --from or --to")):
            done = self.north.cli("trace", *words, check=False)
            self.assertEqual(done.returncode, code, words)
            self.assertIn(text, done.stderr)

    def test_a_silent_node_is_named(self):
        self.south.suspend()
        self.addCleanup(self.south.process.send_signal, signal.SIGCONT)
        done = self.north.cli("trace", "--from", "early@example.net")
        self.assertEqual(len(done.stdout.splitlines()), 2)
        self.assertIn("entries of south.example.org are missing: it did not answer within 3 seconds", done.stderr)

    def test_a_stopped_node_is_named_and_answers_for_itself(self):
        self.south.stop()
        self.addCleanup(self.south.start)
        until("north notices", lambda: unreached(trace(self.north)) == {"south": "it is not connected"})
        self.assertEqual(self.subjects(self.south), ["early-3", "early-1"])
        self.assertEqual(unreached(trace(self.south)), {"north": "this node is stopped"})

    def test_a_laptop_neither_asks_nor_is_asked(self):
        laptop = Member("laptop")
        self.cluster.members.append(laptop)
        self.cluster.join(laptop, self.north, grants=(BOB,))
        self.cluster.wait_for_link(laptop, self.north)
        result = trace(laptop)
        self.assertEqual((result["entries"], set(unreached(result))), ([], {"north", "south"}))
        self.assertEqual(trace(self.north)["unreached"], [])
        self.assertIn("holds only some users", laptop.cli("sender-rule", "list", check=False).stderr)

    def test_rules_replicate_and_merge_as_a_whole(self):
        self.north.cli("sender-rule", "block", "first.example")
        until("south has the rule", lambda: rules(self.south))
        self.assertEqual(send(self.south, "eve@first.example", [BOB]), 550)
        self.cluster.cut(self.north, self.south)
        self.north.cli("sender-rule", "remove", "first.example")
        self.north.cli("sender-rule", "allow", "both.example", "--skip-dmarc", "--ip", "192.0.2.0/24")
        self.south.cli("sender-rule", "block", "both.example")
        self.south.cli("sender-rule", "block", "second.example")
        self.cluster.heal_now(self.north, self.south)
        until("both have the same", lambda: rules(self.north) == rules(self.south))
        self.assertIn(self.north.cli("sender-rule", "list").stdout.splitlines()[0],
                      ("block @both.example", "allow @both.example, even if DMARC fails, only from 192.0.2.0/24"))
        self.assertEqual(set(rules(self.north)), {"@both.example", "@second.example"})
        self.assertEqual([send(self.north, f"eve@{name}.example", [BOB]) for name in ("first", "second")], [250, 550])
        for sender in rules(self.north):
            self.north.cli("sender-rule", "remove", sender)
        until("south has no rules", lambda: not rules(self.south))

    def browser(self, user):
        browser = Browser(self.north)
        self.assertEqual(browser.post("/api/login", {"user": user, "password": PASSWORDS[user]})[0], 200)
        return browser

    def own(self, user, *words):
        return self.browser(user).run("trace", user, *words, "--json")[1]["out"]["entries"]

    def test_users_see_only_their_own_mail(self):
        self.south.cli("alias", "add", "team@example.org", BOB, CLEO, "partner@example.com")
        send(self.south, "eve@example.net", ["team@example.org", ADA], "inbound")
        send(self.south, ADA, ["team@example.org", "secret@example.com"], "outbound", user=ADA)
        self.south.cli("sender-rule", "block", "mallory@example.net")
        self.addCleanup(self.south.cli, "sender-rule", "remove", "mallory@example.net")
        send(self.south, "mallory@example.net", ["team@example.org"], "blocked")

        received = self.own(BOB, "--to", "team@example.org")
        self.assertEqual([(entry["subject"], entry["outcome"]) for entry in received],
                         [("blocked", "refused"), ("outbound", "delivered"), ("inbound", "delivered")])
        self.assertNotRegex(json.dumps(self.own(BOB)), "cleo|partner|secret|early")
        sent = self.own(ADA, "--from", ADA)
        self.assertEqual({entry["recipient"] for entry in sent}, {"team@example.org", "secret@example.com"})
        self.assertNotRegex(json.dumps(self.own(ADA)), "bob|cleo|partner|mallory")
        self.assertEqual(self.own(ADA, "--to", CLEO) + self.own(BOB, "--to", "secret@example.com"), [])

    def test_a_new_user_does_not_see_the_mail_of_an_earlier_namesake(self):
        user = self.cluster.add_user("dora@example.org")
        send(self.north, "eve@example.net", [user], "for-the-first")
        [entry] = trace(self.north, user)["entries"]
        self.north.cli("user", "remove", user)
        until("the next second begins", lambda: int(time.time()) > entry["time_ms"] // 1000)
        self.cluster.add_user(user)
        self.assertEqual(trace(self.north, user)["entries"], [])

    def test_users_cannot_ask_for_more(self):
        browser = self.browser(BOB)
        for words in (("trace",), ("trace", ADA), ("trace", "--to", BOB), ("trace", "--from", BOB, ADA), ("trace", BOB, ADA),
                      ("sender-rule", "list"), ("sender-rule", "allow", BOB)):
            self.assertEqual(browser.run(*words)[0], 403, words)


class DamagedRules(unittest.TestCase):
    def test_mail_is_accepted_and_the_damage_is_a_health_finding(self):
        node, = self.enterContext(Cluster("north")).members
        node.cli("sender-rule", "block", "spam.example")
        node.cli("checkpoint")
        node.stop()
        damage_objects(node, object_id(node, "refs/mail/the%20cluster:.sender-rules"))
        node.start()
        self.assertEqual(send(node, "eve@spam.example", [ADA]), 250)
        self.assertIn("sender-rules-unreadable", node.log())
        self.assertIn("data-damaged", node.health())
