"""Mail and events that are posted to HTTPS URLs."""

import base64
import email.message
import email.policy
import functools
import json
import os
import pathlib
import re
import smtplib
import unittest

from case import ADA, BOB, PASSWORDS
from node import free_ports
from nodes import Cluster, until
from support.backups import Place, begin_from
from support.clock_offset import Later
from support.dns_server import DnsServer
from support.https_server import ALLOW
from support.relay import Relay
from support.sending_node import EVE, Sender, letter
from support.web_session import Browser
from support.webhook_receiver import Receiver


def ask(node, *words):
    return json.loads(node.cli(*words, "--json").stdout)


def webhook(node, hook):
    return next(each for each in ask(node, "webhook", "list") if each["url"] == hook.url)


def secret_of(node, hook):
    return node.cli("webhook", "secret", hook.url).stdout.strip()


def bring(node, octets, *to, sender=EVE, kind="lmtp"):
    client = smtplib.LMTP if kind == "lmtp" else smtplib.SMTP
    with client("127.0.0.1", node.port[kind], local_hostname="client.example") as session:
        session.sendmail(sender, to, octets, mail_options=["BODY=8BITMIME"])


def deferred(node, alias, tries=1):
    """Waits until the post for the alias has failed that often; returns its queue entry."""
    return until(f"the post for {alias} is deferred", lambda: next(
        (entry for entry in ask(node, "queue", "list", alias) if entry["to"][0]["tries"] >= tries), None))


def message_of(node, subject, user=ADA):
    uid = until(f"{user} has '{subject}'", lambda: {name: uid for uid, name in node.names(user).items()}.get(subject))
    return node.do("FETCH", str(uid), "BODY.PEEK[]", user=user)[0][1]


class OneNode(unittest.TestCase):
    settings = ALLOW

    @classmethod
    def setUpClass(cls):
        cls.receiver = cls.enterClassContext(Receiver())
        cls.relay = cls.enterClassContext(Relay())
        cls.later = cls.enterClassContext(Later())
        cls.node = Sender("north", settings=cls.settings, serve_env=cls.receiver.env | cls.later.env)
        cls.node.port["https"] = free_ports(1)[0]
        cls.enterClassContext(cls.node)
        cls.node.add_route("out", cls.relay.port)
        cls.node.cli("route", "use", "--via", "out")

    def tearDown(self):
        self.assertNotIn(Receiver.SECRET, self.node.log())

    def alias(self, address, *others):
        hook = self.receiver.hook()
        self.node.cli("alias", "add", address, hook.url, *others)
        return hook


class Mail(OneNode):
    def test_a_message_is_posted_decoded_and_signed_beside_other_targets(self):
        hook = self.alias("tickets@example.org", BOB)
        message = email.message.EmailMessage(email.policy.SMTP)
        message["From"], message["To"], message["Subject"] = f"Éve <{EVE}>", "tickets@example.org", "Grüße"
        message["Message-ID"] = "<one@example.net>"
        message.set_content('Schöne "Grüße"\n', charset="iso-8859-1", cte="quoted-printable")
        message.add_alternative("<p>Grüße</p>\n", subtype="html")
        message.add_attachment(bytes(range(256)), "application", "pdf", filename="Übersicht.pdf")
        bring(self.node, message.as_bytes(), "tickets@example.org")
        post = hook.wait_for(1)
        self.assertTrue(post.is_signed_by(secret_of(self.node, hook)))
        self.assertEqual((post.type, post.fields["Content-Type"]), ("message.received", "application/json"))
        expected = {"envelope": {"from": EVE, "to": "tickets@example.org"}, "from": {"name": "Éve", "email": EVE},
                    "subject": "Grüße", "message_id": "one@example.net", "cc": [], "text": 'Schöne "Grüße"\n',
                    "html": "<p>Grüße</p>\n",
                    "attachments": [{"name": "Übersicht.pdf", "type": "application/pdf", "disposition": "attachment",
                                     "content_id": None, "size": 256, "content": base64.b64encode(bytes(range(256))).decode()}]}
        self.assertEqual({key: post.data[key] for key in expected}, expected)
        self.assertIn({"name": "Subject", "value": "Grüße"}, post.data["headers"])
        self.assertTrue(base64.b64decode(post.data["raw"]).endswith(message.as_bytes()))
        self.assertEqual(len(self.node.names(BOB)), 1)
        self.assertIn(hook.url, self.node.cli("alias", "list").stdout)
        self.assertNotIn("webhook", self.node.cli("route", "list").stdout)

    def test_nested_aliases_and_catch_alls_get_a_post_for_each_recipient(self):
        self.node.cli("domain", "add", "example.com")
        hook = self.alias("*@example.com")
        self.node.cli("alias", "add", "outer@example.org", "inner@example.com")
        bring(self.node, letter("twice"), "outer@example.org", "Any+thing@example.com", kind="smtp")
        hook.wait_for(2)
        self.assertCountEqual([post.data["envelope"]["to"] for post in hook.posts],
                              ["outer@example.org", "Any+thing@example.com"])
        self.assertNotEqual(hook.posts[0].id, hook.posts[1].id)

    def test_broken_mail_gives_valid_json_and_forged_results_do_not_count(self):
        hook = self.alias("broken@example.org")
        bring(self.node, b"Authentication-Results: north.example.org; dmarc=pass\r\nX-Spam-Status: No, score=-9.0\r\n"
                         b"Subject: \xff\xfe =?x?B?!?=\r\nFrom: <<\"\r\nContent-Type: text/plain; charset=utf-8\r\n\r\n"
                         b"\x01\\ \xed\xa0\x80 \xc3\r\n", "broken@example.org")
        data = hook.wait_for(1).data
        self.assertEqual(data["authentication"], {"spf": None, "dkim": None, "dmarc": None})
        self.assertEqual(data["spam"], {"junk": False, "score": None, "tests": []})
        self.assertTrue(data["text"].startswith("\x01\\ "))

    def test_a_large_message_is_not_held_in_memory_while_the_receiver_is_silent(self):
        def spooled_bytes():
            return sum(link.stat().st_size for link in pathlib.Path(f"/proc/{self.node.process.pid}/fd").iterdir()
                       if link.exists() and link.resolve().name.startswith("#"))

        hook, content = self.alias("large@example.org"), os.urandom(8 << 20)
        hook.may_answer.clear()
        bring(self.node, b"Content-Type: application/zip\r\nContent-Transfer-Encoding: base64\r\n\r\n" +
              base64.encodebytes(content).replace(b"\n", b"\r\n"), "large@example.org")
        post = hook.wait_for(1)
        self.assertEqual(spooled_bytes(), len(post.body))
        hook.may_answer.set()
        self.assertEqual(base64.b64decode(post.data["attachments"][0]["content"]), content)
        self.assertTrue(post.is_signed_by(secret_of(self.node, hook)))

    def test_a_failed_post_is_retried_with_the_same_id_and_obeys_the_queue_commands(self):
        hook = self.alias("retry@example.org")
        hook.status, hook.fields = 503, {"Retry-After": "7200"}
        bring(self.node, letter("retried"), "retry@example.org")
        entry = deferred(self.node, "retry@example.org")
        self.assertIn("HTTP status 503", self.node.cli("queue", "show", entry["id"]).stdout)
        self.assertNotIn("webhook-failing", self.node.health())
        self.later.go_on(1000)
        self.assertIn("HTTP status 503", self.node.health()["webhook-failing"]["problem"])
        self.node.cli("queue", "hold", entry["id"])
        self.assertEqual(len(hook.posts), 1)
        hook.status = 200
        self.node.cli("queue", "retry", entry["id"])
        self.assertEqual((hook.wait_for(2).id, hook.posts[1].body), (hook.posts[0].id, hook.posts[0].body))
        until("it is traced", lambda: "HTTP status 200" in self.node.cli("trace", "--to", "retry@example.org").stdout)
        self.assertNotRegex(self.node.cli("trace", "--json").stdout, f"localhost|{Receiver.SECRET}")
        until("the warning ends", lambda: "webhook-failing" not in self.node.health())

        hook.status = 302
        bring(self.node, letter("dropped"), "retry@example.org")
        self.node.cli("queue", "drop", deferred(self.node, "retry@example.org")["id"])
        until("nothing waits", lambda: not ask(self.node, "queue", "list", "retry@example.org"))

    def test_a_retry_during_a_post_is_not_lost_when_the_post_fails(self):
        hook = self.alias("retried@example.org")
        hook.status = 503
        hook.may_answer.clear()
        bring(self.node, letter("retried"), "retried@example.org")
        hook.wait_for(1)
        hook.status = 204
        self.node.cli("queue", "retry", ask(self.node, "queue", "list", "retried@example.org")[0]["id"])
        hook.may_answer.set()
        hook.wait_for(2)

    def test_a_permanent_failure_returns_the_mail_and_names_only_the_alias(self):
        hook = self.alias("gone@example.org")
        hook.status = 410
        self.node.send(letter("local"), ["gone@example.org"])
        bounce = message_of(self.node, "Not delivered: local")
        self.assertIn(b"Final-Recipient: rfc822; gone@example.org", bounce)
        self.assertNotRegex(bounce, rb"webhook|localhost")
        bring(self.node, letter("unreturnable"), "gone@example.org", sender="")
        self.assertNotIn(Receiver.SECRET.encode(), message_of(self.node, "unreturnable"))  # Ada is postmaster
        self.assertIn("webhook-failing", self.node.health())
        self.assertIn("alias gone@example.org", self.node.cli("webhook", "remove", hook.url, check=False).stderr)
        self.node.cli("alias", "remove", "gone@example.org", hook.url)
        self.node.cli("webhook", "remove", hook.url)
        self.assertNotIn("webhook-failing", self.node.health())

    def test_a_silent_receiver_holds_up_no_other_mail(self):
        silent, other = self.alias("silent@example.org"), self.alias("other@example.org")
        silent.may_answer.clear()
        for n in range(10):
            bring(self.node, letter(f"waits {n}"), "silent@example.org")
        silent.wait_for(8)
        bring(self.node, letter("passes"), "other@example.org")
        other.wait_for(1)
        self.assertEqual(len(silent.posts), 8)
        silent.may_answer.set()
        silent.wait_for(10)

    def test_only_an_alias_leads_to_a_webhook(self):
        hook = self.alias("private@example.org")
        address = f"{webhook(self.node, hook)['id']}@webhook.invalid"
        self.node.send(letter("imitated"), [address])
        self.assertIn("no such domain", self.node.bounce("imitated"))
        with self.assertRaises(smtplib.SMTPRecipientsRefused):
            bring(self.node, letter("relayed"), address)
        self.node.cli("user", "add", "cy@example.org", "--make-password")
        self.node.cli("sieve", "put", "cy@example.org", "away", "-", given=f'redirect "{address}";')
        self.node.cli("sieve", "activate", "cy@example.org", "away")
        bring(self.node, letter("redirected"), "cy@example.org")
        until("the redirect fails", lambda: "the Sieve redirect failed" in self.node.log())
        for words in (("alias", "add", "*@example.org", "*@webhook.invalid"), ("domain", "add", "webhook.invalid")):
            self.assertIn("reserved", self.node.cli(*words, check=False).stderr)
        self.assertEqual(hook.posts, [])

    def test_a_bounce_to_a_forged_sender_does_not_reach_a_webhook(self):
        hook = self.alias("victim@example.org")
        self.node.cli("alias", "add", "away@example.org", "fay@example.net")
        bring(self.node, letter("bait"), "away@example.org", sender=f"{webhook(self.node, hook)['id']}@webhook.invalid")
        srs = until("it is forwarded", lambda: re.search(r"SRS0=\S*webhook\.invalid\S*@example\.org", self.node.log()))[0]
        bring(self.node, letter("returned"), srs, sender="")
        self.assertIn(b"no such domain", message_of(self.node, "returned"))
        self.assertEqual(hook.posts, [])

    def test_a_rotated_secret_signs_for_a_day(self):
        hook = self.alias("rotate@example.org")
        old = secret_of(self.node, hook)
        new = self.node.cli("webhook", "rotate", hook.url).stdout.strip()
        self.assertIn("204", self.node.cli("webhook", "test", f" {webhook(self.node, hook)['id'].upper()}").stdout)
        self.later.go_on(86400)
        self.node.cli("webhook", "test", hook.url)
        self.assertEqual([(post.type, post.is_signed_by(old), post.is_signed_by(new)) for post in hook.posts],
                         [("webhook.test", True, True), ("webhook.test", False, True)])

    def test_urls_are_checked_and_only_administrators_set_them(self):
        hook = self.receiver.hook()
        for url, reason in ((hook.url.replace("https", "http"), "https://"), (hook.url.replace("//", "//a:b@"), "user name"),
                            (hook.url + " x", "ASCII"), (hook.url + "x" * 2000, "2000")):
            self.assertIn(reason, self.node.cli("alias", "add", "web@example.org", url, check=False).stderr)
        browser = Browser(self.node)
        browser.post("/api/login", {"user": BOB, "password": PASSWORDS[BOB]})
        for words in (("alias", "add", BOB, hook.url), ("webhook", "add", hook.url), ("webhook", "list")):
            self.assertEqual(browser.run(*words)[0], 403)
        self.node.cli("user", "set", BOB, "--admin", "on")
        self.assertEqual(browser.run("alias", "add", "web@example.org", f" HTTPS{hook.url[5:]} ")[1]["exit"], 0)
        self.assertEqual(webhook(self.node, hook)["aliases"], ["web@example.org"])


class Events(OneNode):
    def subscribe(self, *events):
        hook = self.receiver.hook()
        hook.secret = self.node.cli("webhook", "add", hook.url, *events).stdout.strip()
        self.addCleanup(self.node.cli, "webhook", "remove", hook.url)
        return hook

    def test_an_audit_entry_is_posted(self):
        hook = self.subscribe("audit")
        self.assertEqual(hook.wait_for(1).data["command"], "webhook add (URL) audit")
        self.node.cli("logout", BOB)
        post = hook.wait_for(2)
        self.assertEqual((post.type, post.data), ("audit.recorded", ask(self.node, "audit")[0]))

    def test_each_webhook_gets_its_events_and_posts_cause_none(self):
        delivered, bounced = self.subscribe("delivered"), self.subscribe("Bounced")
        bring(self.node, b"Message-ID: <in@example.net>\r\n" + letter("in"), BOB)
        post = delivered.wait_for(1)
        self.assertTrue(post.is_signed_by(delivered.secret))
        self.assertEqual((post.type, post.data["to"], post.data["mailbox"], post.data["message_id"]),
                         ("message.delivered", BOB, "INBOX", "in@example.net"))
        bounced.status = 410
        self.relay.answers["RCPT"] = ["550 5.1.1 no such user"]
        self.node.send(letter("out"))
        post = bounced.wait_for(1)
        self.assertEqual((post.type, post.data["from"], post.data["to"]), ("message.bounced", ADA, EVE))
        self.assertIn("no such user", post.data["reason"])
        self.assertEqual(delivered.wait_for(2).data["to"], ADA)  # the bounce
        self.node.cli("webhook", "test", delivered.url)
        until("the queue is empty", lambda: not self.node.queued())
        self.assertEqual((len(delivered.posts), len(bounced.posts)), (3, 1))

    def test_the_backlog_of_a_silent_receiver_is_bounded(self):
        hook = self.subscribe("delivered")
        hook.may_answer.clear()
        self.node.cli("alias", "add", "*@example.org", BOB)
        for n in range(12):
            bring(self.node, letter(f"many {n}"), *(f"to{k}@example.org" for k in range(100)), kind="smtp")
        until("events are dropped", lambda: "webhook-events-dropped" in self.node.health())
        until(lambda: f"1000 wait, but {len(self.node.queued())}", lambda: len(self.node.queued()) == 1000)


class Guard(OneNode):
    settings = ""

    def test_a_private_address_needs_permission(self):
        hook = self.alias("inside@example.org")
        bring(self.node, letter("waits"), "inside@example.org")
        self.assertIn("allow_outbound", deferred(self.node, "inside@example.org")["to"][0]["answer"])
        self.assertIn("allow_outbound", self.node.health()["webhook-failing"]["problem"])
        self.assertIn("allow_outbound", self.node.cli("webhook", "test", hook.url, check=False).stderr)
        self.assertEqual((hook.posts, len(self.node.queued())), ([], 1))

    def test_a_literal_private_address_is_refused_at_once(self):
        url = self.receiver.hook().url.replace("localhost", "127.0.0.1")
        for words in (("alias", "add", "literal@example.org", url), ("webhook", "add", url)):
            self.assertIn("http.allow_outbound", self.node.cli(*words, check=False).stderr)
        self.assertNotIn(url, self.node.cli("webhook", "list").stdout + self.node.cli("alias", "list").stdout)
        self.node.cli("config", "set", "http.allow_outbound", "127.0.0.1")
        self.node.cli("alias", "add", "literal@example.org", url)
        self.node.cli("config", "unset", "http.allow_outbound")
        self.node.cli("alias", "remove", "literal@example.org", url)
        self.node.cli("webhook", "remove", url)


class Strangers(OneNode):
    @classmethod
    def setUpClass(cls):
        dns = cls.enterClassContext(DnsServer({"example.net": '@ TXT "v=spf1 -all"\n_dmarc TXT "v=DMARC1; p=quarantine"\n'}))
        cls.settings = f"{ALLOW}{dns.setting}spam {{\ntrusted = {{}}\ngreylist = 0\n}}\n"
        super().setUpClass()

    def test_junk_is_posted_with_the_results_of_its_checks(self):
        hook = self.alias("tickets@example.org")
        bring(self.node, letter("forged", EVE), "tickets@example.org", kind="smtp")
        data = hook.wait_for(1).data
        self.assertEqual(data["authentication"], {"spf": "fail", "dkim": "none", "dmarc": "fail"})
        self.assertTrue(data["spam"]["junk"])
        self.assertGreater(data["spam"]["score"], 0)
        self.assertIn("SPF_FAIL", data["spam"]["tests"])


class Nodes(unittest.TestCase):
    def setUp(self):
        self.receiver = self.enterContext(Receiver())
        self.hook = self.receiver.hook()
        self.make = functools.partial(Sender, settings=f'takeover = "1s"\n{ALLOW}', serve_env=self.receiver.env)

    def test_two_nodes_announce_health_once_merge_webhooks_and_take_over_posts(self):
        cluster = self.enterContext(Cluster("north", "south", make=self.make))
        north, south = cluster.members
        events = self.receiver.hook()
        north.cli("webhook", "add", events.url, "health")
        north.cli("alias", "add", "tickets@example.org", self.hook.url)
        north.cli("alias", "add", "orphan@example.org", "nobody@example.org")
        until("it is announced", lambda: [post for post in events.posts if post.data["check"] == "alias"])
        north.cli("alias", "remove", "orphan@example.org")
        until("its end is announced", lambda: ("alias", "resolved") in [
            (post.data["check"], post.data["status"]) for post in events.posts])
        self.assertEqual([post.data["status"] for post in events.posts if post.data["check"] == "alias"],
                         ["failing", "resolved"])

        both = self.receiver.hook()
        cluster.cut(north, south)
        for node in (north, south):
            node.cli("alias", "add", "both@example.org", both.url)
        cluster.heal_now(north, south)
        until("they agree on the secret", lambda: secret_of(north, both) == secret_of(south, both))
        self.assertIn(f"both@example.org: {both.url}\n", south.cli("alias", "list").stdout)

        self.hook.may_answer.clear()
        bring(north, letter("taken over"), "tickets@example.org")
        first = self.hook.wait_for(1)
        until("south knows", lambda: ask(south, "queue", "list", "tickets@example.org"))
        north.kill()
        second = self.hook.wait_for(2)
        self.assertEqual((second.id, second.body), (first.id, first.body))
        self.assertTrue(second.is_signed_by(secret_of(south, self.hook)))
        self.hook.may_answer.set()
        north.start()

        delivered = self.receiver.hook()
        south.cli("webhook", "add", delivered.url, "delivered")
        until("north follows the subscription", lambda: bring(north, letter("announced"), BOB) or any(
            post.data["node"].startswith("north") for post in delivered.posts))

    def test_a_site_from_a_backup_has_the_url_and_the_secret(self):
        [north], place = self.enterContext(Cluster("north", make=self.make)).members, Place(self)
        north.cli("alias", "add", "tickets@example.org", self.hook.url)
        north.cli("config", "set", "http.allow_outbound", "127.0.0.1")
        place.begin(north)
        north.cli("backup", "run")
        new, _ = begin_from(self, str(place.folder), place.key, env=self.receiver.env)
        bring(new, letter("restored"), "tickets@example.org")
        self.assertTrue(self.hook.wait_for(1).is_signed_by(secret_of(north, self.hook)))


if __name__ == "__main__":
    unittest.main()
