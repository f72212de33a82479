"""A node parses no mail itself: what users see when the parsers crash, lie or hang (faulty_parsers.c)."""

import base64
import concurrent.futures
import json
import os
import pathlib
import random
import signal
import smtplib
import unittest

from case import ADA, BOB, CLIENT_S, PASSWORDS, message
from node import program
from nodes import Cluster, Member, until
from support.dns_server import DnsServer
from support.helper_processes import as_root, has_request, named, proc, state, writable_memory
from support.jmap_client import Client
from support.spam_samples import teach
from support.waiting_case import POOL_THREADS

FAULTY = pathlib.Path(program()).resolve().parent.parent / "tests" / "program" / "posthorn-faulty"
ATTACHMENT = random.Random(1).randbytes(100_000)
OPAQUE = b'BODYSTRUCTURE ("application" "octet-stream" NIL NIL NIL "7bit"'
ZONES = {"example.net": '@ TXT "v=spf1 ip4:127.0.0.1 -all"\n',
         "strict.example": '@ TXT "v=spf1 -all"\n_dmarc TXT "v=DMARC1; p=reject"\n'}
SCRIPT = 'require "body"; if not body :contains ["herons", "Your filters"] { discard; }'


def faulty_node(name, **more):
    return Member(name, posthorn=str(FAULTY), listeners=["https", "submission"], **more)


def typed(subject, kind, body):
    return f"Content-Type: {kind}\r\n".encode() + message(subject, body)


def with_attachment(subject, text):
    encoded = base64.encodebytes(ATTACHMENT).decode().replace("\n", "\r\n")
    return typed(subject, "multipart/mixed; boundary=b", f"--b\r\n\r\n{text}\r\n--b\r\nContent-Type: application/pdf\r\n"
                 f"Content-Transfer-Encoding: base64\r\n\r\n{encoded}--b--\r\n")


def fetch(node, uid, item, user=ADA):
    """Returns the literal of the response, or else its line."""
    first = node.do("FETCH", str(uid), f"({item})", user=user)[0]
    return first[1] if isinstance(first, tuple) else first


def emails(client):
    ids = client.call("Email/query")["ids"]
    return {email["subject"]: email for email in client.call("Email/get", ids=ids, fetchAllBodyValues=True)["list"]}


def download(client, blob):
    return client.fetch(f"/jmap/download/{client.account}/{blob['blobId']}/name")


class ThreeNodes(unittest.TestCase):
    def check_imap(self, node, sent):
        self.assertEqual(list(node.names().values()), list(sent))
        for subject, text in sent.items():
            uid = node.uid_of(subject)
            self.assertTrue(fetch(node, uid, "BODY.PEEK[]").endswith(text))
            self.assertIn(f'"{subject}" (("Sender"'.encode(), fetch(node, uid, "ENVELOPE"))
            self.assertEqual(OPAQUE in fetch(node, uid, "BODYSTRUCTURE"), subject != "sound")
            self.assertEqual(fetch(node, uid, "BINARY.PEEK[1]"),
                             b"herons" if subject == "sound" else text.split(b"\r\n\r\n", 1)[1])
        self.assertEqual(node.do("SEARCH", "TEXT", "herons"), [b"%d" % node.uid_of("sound")])
        self.assertEqual(node.do("SEARCH", "SUBJECT", "large"), [b"%d" % node.uid_of("large")])

    def check_jmap(self, node, sent):
        client = Client(node)
        listed = emails(client)
        self.assertEqual((listed["sound"]["preview"], download(client, listed["sound"]["attachments"][0])),
                         ("herons", ATTACHMENT))
        for subject in ("small", "large"):
            part, = listed[subject]["attachments"]
            self.assertEqual((part["type"], download(client, part)),
                             ("application/octet-stream", sent[subject].split(b"\r\n\r\n", 1)[1]))
            self.assertTrue(download(client, listed[subject]).endswith(sent[subject]))
        self.assertEqual(client.call("Email/query", filter={"text": "herons"})["ids"], [listed["sound"]["id"]])

    def forward(self, node, subject):
        client = Client(node)
        email = emails(client)[subject]
        draft = {"mailboxIds": email["mailboxIds"], "from": [{"email": ADA}], "to": [{"email": BOB}], "subject": "forwarded",
                 "attachments": [{"blobId": email["blobId"], "type": "message/rfc822"}]}
        submission = {"emailId": "#d", "identityId": client.call("Identity/get")["list"][0]["id"]}
        self.assertIn("s", client.calls(["Email/set", {"create": {"d": draft}}],
                                        ["EmailSubmission/set", {"create": {"s": submission}}])[1]["created"])
        uid, = until("the forwarded message arrives", lambda: node.names(BOB))
        return fetch(node, uid, "BODY.PEEK[]", BOB)

    def test_a_message_that_crashes_the_scanner_is_one_opaque_part_on_every_node(self):
        sent = {"small": message("small", "herons CRASH-SCAN\r\n"), "sound": with_attachment("sound", "herons"),
                "large": with_attachment("large", "herons CRASH-SCAN")}
        with Cluster("north", "south", "west", make=faulty_node) as cluster:
            cluster.members[0].deliver(*sent.values())
            cluster.settle(messages=3)
            for node in cluster.members:
                self.check_imap(node, sent)
                self.check_jmap(node, sent)
                self.assertEqual([hit["subject"] for hit in json.loads(node.cli("search", ADA, "/her+ons/", "--json").stdout)],
                                 ["sound"])
                for subject in ("small", "large"):
                    self.assertIn(f"<{subject}@example.net> of {ADA}", node.health()["helper-failing"]["problem"])
            self.assertIn(sent["large"], self.forward(cluster.members[2], "large"))
            self.assertEqual([node.process.poll() for node in cluster.members], [None] * 3)


class OneNode(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.dns = cls.enterClassContext(DnsServer(ZONES))

    def setUp(self):
        self.node = self.enterContext(faulty_node("north", settings=self.dns.setting + "spam {\n  trusted = {}\n}\n"))
        self.spawner, = until("the spawner has its name", lambda: named(self.node.process.pid, "posthorn-spawn"))

    def activate_script(self, user):
        self.node.cli("sieve", "put", user, "main", given=SCRIPT)
        self.node.cli("sieve", "activate", user, "main")

    def test_a_crash_on_html_or_a_charset_costs_only_that_text_and_nothing_is_cached(self):
        subject = "=?koi8-r?q?CRASH-CHARSET=C1?="
        self.node.deliver(typed("html", "text/html", "<p>CRASH-HTML herons"),
                          typed(subject, "text/plain; charset=koi8-r", "CRASH-CHARSET"),
                          message("scan", "CRASH-SCAN"), typed("=?koi8-r?q?=C4=C1?=", "text/html; charset=koi8-r", "<p>herons"))
        self.assertEqual([fetch(self.node, uid, "PREVIEW").split()[-1] for uid in (1, 2, 3, 4)], [b'"")'] * 3 + [b"herons"])
        self.assertEqual(self.node.do("SEARCH", "BODY", "herons"), [b"4"])
        self.assertEqual(self.node.do("SEARCH", "TEXT", '"subject: html"'), [b"1"])
        self.assertEqual(self.node.do("SEARCH", "FROM", "sender"), [b"1 2 3 4"])
        self.assertIn(f'"{subject}" (("Sender"'.encode(), fetch(self.node, 2, "ENVELOPE"))
        self.assertEqual(len(self.node.do("SORT", "(SUBJECT)", "KOI8-R", "ALL")[0].split()), 4)
        listed = emails(Client(self.node))
        self.assertCountEqual(listed, ["html", subject, "scan", "да"])
        self.assertEqual(listed[subject]["bodyValues"],
                         {"0": {"value": "CRASH-CHARSET\n", "isEncodingProblem": True, "isTruncated": False}})
        self.assertEqual(self.node.cli("trace", "--search", "да").stdout.count("stored in INBOX"), 1)

        self.node.stop()
        self.node.posthorn = program()
        self.node.start()
        self.assertIn(b'BODYSTRUCTURE ("text" "plain"', fetch(self.node, 3, "BODYSTRUCTURE"))
        self.assertEqual(self.node.do("SEARCH", "BODY", "herons"), [b"1 4"])

    def test_a_message_that_uses_up_the_cpu_time_is_named(self):
        teach(self.node, self.node.imap())  # so a check helper reads the words; an index helper yields to other tests
        with smtplib.SMTP("127.0.0.1", self.node.port["smtp"], local_hostname="client.example", timeout=CLIENT_S) as smtp:
            smtp.sendmail("sender@example.net", [BOB], message("endless", "SPIN-SCAN"))
        until("it is reported", lambda: "used up its CPU time" in self.node.log(), CLIENT_S)
        self.assertIn("affected mail: ", self.node.health()["helper-failing"]["problem"])

    def test_honest_answers_at_the_limits_are_accepted(self):
        parameters = "".join(f";\r\n p{i}=x" for i in range(200))
        nested = "".join(f"--{i}.\r\nContent-Type: multipart/mixed; boundary={i + 1}.\r\n\r\n" for i in range(80))
        self.node.deliver(typed("deep", "multipart/mixed; boundary=0.", nested),
                          typed("parameters", "text/plain" + parameters, "x"),
                          typed("wide", "multipart/digest; boundary=b", "--b\r\n\r\n\r\nx\r\n" * 2500),
                          b"X-Word: \xe4\r\n" * 500 + b"X-Word: =?koi8-r?q?her=6Fns?=\r\n" + message("words"))
        self.assertEqual(len(emails(Client(self.node))), 4)
        self.assertEqual(self.node.do("SEARCH", "HEADER", "X-Word", "herons"), [b"4"])
        self.assertNotIn("helper-failed", self.node.log())

    def test_offsets_cuts_and_envelopes_of_a_lying_helper_are_refused(self):
        sent = [message("LIE-CRLF"), with_attachment("offset", "LIE-OFFSET"), with_attachment("cut", "LIE-CUT")]
        self.node.deliver(*sent)
        self.assertEqual(fetch(self.node, 1, "ENVELOPE"), b"1 (UID 1 ENVELOPE (" + b" ".join([b"NIL"] * 10) + b"))")
        for uid, text in enumerate(sent, 1):
            self.assertIn(OPAQUE, fetch(self.node, uid, "BODYSTRUCTURE"))
            self.assertTrue(fetch(self.node, uid, "BODY.PEEK[]").endswith(text))
        for subject in ("offset", "cut"):
            self.assertEqual([part["type"] for part in emails(Client(self.node))[subject]["attachments"]],
                             ["application/octet-stream"])
        self.assertIn("its answer is malformed", self.node.health()["helper-failing"]["problem"])

    def test_a_script_neither_discards_nor_redirects_what_it_cannot_read(self):
        self.activate_script(ADA)
        self.node.deliver(*(message(text, text) for text in ("herons", "storks", "CRASH-SCAN", "LIE-SIEVE")))
        self.assertEqual({"herons", "storks", "CRASH-SCAN", "LIE-SIEVE"} - set(self.node.names().values()), {"storks"})
        self.assertEqual(self.node.names(BOB), {})
        self.assertIn("line 1: the server cannot parse this message", self.node.log())
        until("the user is told", lambda: "A message was not filtered" in self.node.names().values())

    def test_a_crash_on_the_words_does_not_spare_a_forgery_its_verdict(self):
        teach(self.node, self.node.imap())
        with smtplib.SMTP("127.0.0.1", self.node.port["smtp"], local_hostname="client.example", timeout=CLIENT_S) as smtp:
            forged = message("forged", "CRASH-SCAN").replace(b"sender@example.net", b"sender@strict.example")
            with self.assertRaisesRegex(smtplib.SMTPDataError, r"^\(550.*DMARC"):
                smtp.sendmail("sender@strict.example", [BOB], forged)
            smtp.sendmail("sender@example.net", [BOB], message("genuine", "CRASH-SCAN"))
        self.assertIn(b"spf=pass", fetch(self.node, 1, "BODY.PEEK[]", BOB))
        self.assertIn("words not checked", self.node.cli("trace", "--search", "genuine").stdout)

    def test_without_helpers_all_that_needs_one_fails_temporarily(self):
        os.kill(self.spawner, signal.SIGKILL)
        until("it has died", lambda: state(self.spawner) == "Z")
        sent = with_attachment("=?koi8-r?q?=C4=C1?=", "herons")
        self.node.deliver(sent)
        client = Client(self.node)
        self.assertEqual(client.call("Email/query", filter={"body": "herons"})["error"], "serverUnavailable")
        self.assertIn("no helper process", self.node.cli("search", ADA, "herons", check=False).stderr)
        self.activate_script(ADA)
        with self.assertRaisesRegex(smtplib.SMTPDataError, r"^\(451"):
            self.node.deliver(message("filtered", "herons"))
        with smtplib.SMTP("127.0.0.1", self.node.port["submission"], timeout=CLIENT_S) as smtp:
            smtp.login(ADA, PASSWORDS[ADA])
            with self.assertRaisesRegex(smtplib.SMTPDataError, r"^\(451"):
                smtp.sendmail(ADA, [BOB], f"From: {ADA}\r\n\r\n{'x' * 2000}\r\n")

        self.node.stop()
        self.node.start()
        email, = emails(Client(self.node)).values()
        self.assertEqual((email["subject"], download(client, email["attachments"][0])), ("да", ATTACHMENT))

    @as_root
    def test_a_helper_has_the_text_of_one_user_and_no_key(self):
        password = "a long enough password"
        self.node.cli("passwd", ADA, "--password-stdin", given=password + "\n")
        self.node.users[ADA] = password
        self.node.cli("seal", "on", ADA, "--password-stdin", "--yes", given=password + "\n")
        markers = {ADA: b"sealed-herons", BOB: b"plain-herons"}
        seen = {}
        for user, marker in markers.items():
            self.activate_script(user)
            with smtplib.SMTP("127.0.0.1", self.node.port["smtp"], local_hostname="client.example", timeout=CLIENT_S) as smtp:
                smtp.sendmail("sender@example.net", [user], with_attachment(f"=?koi8-r?q?{marker.decode()}?=", marker.decode()))
            self.assertEqual(fetch(self.node, 1, "PREVIEW", user), marker)
            self.assertEqual(list(emails(Client(self.node, user, self.node.users[user]))), [marker.decode()])
            self.node.cli("trace")
            for role in ("check", "read"):
                for helper in named(self.spawner, f"posthorn-{role}"):
                    seen.setdefault((role, helper), set()).update(
                        text for piece in writable_memory(helper)
                        for text in (*markers.values(), password.encode()) if text in piece)
        self.assertEqual({(role, *texts) for (role, _), texts in seen.items() if texts},
                         {(role, marker) for role in ("check", "read") for marker in markers.values()})

        self.node.deliver(message("secret-id", "CRASH-SCAN"))
        self.assertRegex(self.node.health()["helper-failing"]["problem"], rf"a message of \d+ bytes of {ADA}")
        self.assertNotIn("secret-id", self.node.log())

    def test_a_burst_that_waits_for_check_helpers_adds_no_threads(self):
        def count_threads():
            return len(os.listdir(proc(self.node.process.pid, "task")))

        before = count_threads()
        os.kill(self.spawner, signal.SIGSTOP)
        try:
            clients = [self.enterContext(smtplib.SMTP("127.0.0.1", self.node.port["smtp"], "client.example", CLIENT_S))
                       for _ in range(3 * POOL_THREADS)]
            for i, client in enumerate(clients):
                client.ehlo()
                client.mail("sender@example.net")
                client.rcpt(ADA)
                client.docmd("DATA")
                client.send(message(f"burst {i}") + b".\r\n")
            until("the first checks have timed out", lambda: "helper-failed" in self.node.log())
            self.assertLess(count_threads(), before + 2 * POOL_THREADS)
        finally:
            os.kill(self.spawner, signal.SIGCONT)
        self.assertEqual({client.getreply()[0] for client in clients}, {250})

    @as_root
    def test_stopped_helpers_delay_only_the_requests_that_need_them(self):
        for user in (ADA, BOB):
            self.node.deliver(message("first", "herons"), user=user)
        self.assertEqual(fetch(self.node, 1, "PREVIEW"), b"herons")
        helper, = named(self.spawner, "posthorn-read")
        self.assertEqual(fetch(self.node, 1, "PREVIEW", BOB), b"herons")
        with concurrent.futures.ThreadPoolExecutor(8) as background:
            for pid in (helper, self.spawner):
                os.kill(pid, signal.SIGSTOP)
                until("it has stopped", lambda pid=pid: state(pid) == "T")
            try:
                # These are more than there are job threads.
                waiting = [background.submit(fetch, self.node, 1, "PREVIEW") for _ in range(8)]
                until("the helper has a request", lambda: has_request(helper))
                self.node.deliver(message("second"))
                self.assertTrue(fetch(self.node, 2, "BODY.PEEK[]").endswith(message("second")))
                self.assertEqual(fetch(self.node, 1, "PREVIEW", BOB), b"herons")
                self.assertFalse(any(request.done() for request in waiting))
            finally:
                os.kill(self.spawner, signal.SIGCONT)
            os.kill(helper, signal.SIGKILL)  # one failure does not make a message opaque
            self.assertEqual([request.result() for request in waiting], [b"herons"] * 8)
