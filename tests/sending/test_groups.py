"""Closed groups, members' bounces, and lists, with dkimpy as the receiver."""

import email
import email.policy
import email.utils
import functools
import http.client
import json
import smtplib
import ssl
import unittest
import urllib.parse

import dkim
from case import ADA, BOB
from nodes import Cluster, until
from support.arc import records_of
from support.dns_server import DnsServer
from support.plaintext import marked_message
from support.relay import Relay
from support.sending_node import EVE, FAY, Sender, letter

GOOD, PLAIN, CLEO = "gil@good.example", "pat@plain.example", "cleo@example.org"
SPF = '@ TXT "v=spf1 ip4:127.0.0.1 -all"\n'


class Groups(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.relay = cls.enterClassContext(Relay())
        zones = {"good.example": SPF + '_dmarc TXT "v=DMARC1; p=reject"\n', "plain.example": SPF}
        dns = cls.enterClassContext(DnsServer(zones))
        make = functools.partial(Sender, listeners=("https",), settings=dns.setting + "spam { trusted = {} greylist = 0 }\n")
        cls.cluster = cls.enterClassContext(Cluster("north", make=make))
        cls.node = cls.cluster.members[0]
        cls.cluster.add_user(CLEO)
        cls.node.add_route("out", cls.relay.port)
        cls.node.cli("route", "use", "--via", "out")
        dns.start({"example.org": cls.node.cli("dkim", "rotate", "example.org").stdout})

    def setUp(self):
        self.relay.refusals.clear()
        self.sent()

    def group(self, name, members, *options):
        self.node.cli("alias", "set", name, "--members", ",".join(members), *options)
        return f"{name}@example.org"

    def shown(self, group):
        return next(each for each in json.loads(self.node.cli("alias", "list", "--json").stdout) if each["name"] == group)

    def bring(self, subject, *to, author=GOOD, sender=GOOD, head=b""):
        with smtplib.SMTP("127.0.0.1", self.node.port["smtp"], "client.example") as client:
            client.sendmail(sender, to, head + b"Date: Mon, 1 Jan 2024 12:00:00 +0000\r\n" + letter(subject, author, to[0]))

    def sent(self):
        """Waits for the queue; returns {recipient: (reverse path, bytes)} of what has left since the last call."""
        until("the queue is empty", lambda: self.node.cli("queue", "list", "--json").stdout.strip() == "[]")
        mails, self.relay.mails[:] = {to[0]: (sender, octets) for sender, to, octets in self.relay.mails}, []
        return mails

    def has(self, user, subject):
        return list(self.node.names(user).values()).count(subject)

    def set_script(self, user, script):
        self.node.cli("sieve", "put", user, "main", given=script)
        self.node.cli("sieve", "activate", user, "main")
        self.addCleanup(self.node.cli, "sieve", "activate", user, "-")

    def request(self, method, path):
        client = http.client.HTTPSConnection("127.0.0.1", self.node.port["https"], context=ssl._create_unverified_context())
        self.addCleanup(client.close)
        client.request(method, path, "List-Unsubscribe=One-Click" if method == "POST" else None)
        return client.getresponse().status

    def test_members_are_replaced_and_a_wrong_value_changes_nothing(self):
        group = self.group("crew", [ADA, BOB], "--senders", " Domain", "--name", "The crew")
        self.group("crew", ["BOB"])
        for words, cause in ((("crew", "--members", ADA, "--senders", "us"), "anyone|domain|members"),
                             (("crew", "--members", ""), "at least one"), (("nothing", "--list", "on"), "no alias"),
                             (("postmaster", "--members", ADA, "--senders", "members"), "from anyone")):
            self.assertIn(cause, self.node.cli("alias", "set", *words, check=False).stderr)
        self.assertEqual([self.shown(group)[key] for key in ("targets", "group", "senders", "full_name")],
                         [[BOB], True, "domain", "The crew"])

    def test_a_login_or_an_aligned_address_proves_a_member(self):
        group = self.group("board", [BOB, GOOD, PLAIN], "--senders", "members")
        self.bring("proven", group)
        self.bring("proven", group, author=PLAIN, sender=PLAIN)
        self.node.send(letter("proven", BOB), [group], user=BOB)
        with self.assertRaisesRegex(smtplib.SMTPDataError, "55.*board@example.org accepts mail only from its members"):
            self.node.send(letter("no member"), [BOB, group])
        self.node.cli("alias", "set", group, "--senders", "domain")
        self.node.send(letter("proven"), [group])
        self.sent()
        self.assertEqual((self.has(BOB, "proven"), self.has(BOB, "no member")), (4, 0))

    def test_no_way_leads_a_stranger_into_a_closed_group(self):
        group = self.group("staff", [ADA, BOB, PLAIN], "--senders", "domain")
        self.node.cli("domain", "add", "second.example", "--alias-of", "example.org")
        self.node.cli("alias", "add", "open@example.org", group)
        self.node.cli("alias", "add", "*@second.example", group)
        for to, author in ((group, GOOD), (group, BOB), (group, PLAIN), (group, f"{PLAIN}, {GOOD}"), ("open@example.org", GOOD),
                           ("any@second.example", GOOD), ("staff+x@second.example", GOOD)):
            with self.assertRaisesRegex(smtplib.SMTPDataError, "55.*only from its own domain", msg=(to, author)):
                self.bring("intruder", to, author=author)
        traced = json.loads(self.node.cli("trace", "--to", "open@example.org", "--json").stdout)["entries"]
        self.assertEqual([(entry["outcome"], entry["user"]) for entry in traced], [("refused", "")])
        self.bring("intruder", CLEO, group)
        self.assertIn(b"Status: 5.7.2", self.sent()[GOOD][1])
        self.set_script(CLEO, f'redirect "{group}";')
        self.bring("intruder", CLEO)
        self.assertIn(b"only from its own domain", self.sent()[GOOD][1])
        self.assertEqual([self.has(user, "intruder") for user in (ADA, BOB, CLEO)], [0, 0, 2])

    def test_a_members_bounce_goes_to_the_owner(self):
        group = self.group("choir", [EVE, FAY], "--owner", BOB)
        self.relay.refusals[FAY] = "550 5.1.1 no such user"
        self.bring("from outside", group)
        self.node.send(letter("from inside"), [group])
        for subject in "from outside", "from inside":
            self.assertIn(FAY, self.node.bounce(subject, BOB))
        self.assertEqual({to: sender for to, (sender, _) in self.sent().items()}, {EVE: BOB})
        self.group("choir", [CLEO, ADA])
        for subject, script in ("redirected", f'redirect "{FAY}";'), ("rejected", 'require "reject"; reject "Cleo says no";'):
            self.set_script(CLEO, script)
            self.bring(subject, group)
            self.assertIn(CLEO, self.node.bounce(subject, BOB))
        self.assertEqual((self.sent(), self.has(ADA, "Not delivered: from inside")), ({}, 0))

    def test_a_member_of_several_groups_gets_one_copy_also_of_their_own_post(self):
        groups = [self.group(f"circle{i}", [ADA, BOB, EVE]) for i in range(3)]
        self.node.send(letter("to all circles"), [*groups, BOB])
        until("the queue is empty", lambda: self.node.cli("queue", "list", "--json").stdout.strip() == "[]")
        self.assertEqual([self.has(user, "to all circles") for user in (ADA, BOB)], [1, 1])
        self.assertEqual([to for _, to, _ in self.relay.mails], [[EVE]])

    def test_a_bounce_names_no_member_to_an_outsider(self):
        group = self.group("board", [ADA, FAY])
        self.relay.refusals[FAY] = "550 5.1.1 no such user"
        self.bring("who is on it", group)
        self.assertEqual((self.sent(), self.has(ADA, "who is on it")), ({}, 1))

    def test_a_new_alias_of_a_member_leaves_the_group_alone(self):
        group = self.group("desk", [ADA, BOB])
        self.node.cli("alias", "add", "countess", ADA)
        self.bring("still both", group)
        self.assertEqual([self.has(user, "still both") for user in (ADA, BOB)], [1, 1])

    def test_a_post_is_signed_for_the_domain_of_its_from_field(self):
        def received():
            octets = self.sent()[FAY][1]
            signature = dkim.DKIM(octets)
            self.assertTrue(signature.verify(dnsfunc=lambda name, timeout: records_of(self.node)[name.decode()].encode()))
            self.assertEqual(signature.domain, b"example.org")
            self.assertLessEqual({b"list-id", b"list-unsubscribe", b"list-unsubscribe-post"}, set(signature.include_headers))
            return email.message_from_bytes(octets, policy=email.policy.default)

        group = self.group("club", [BOB, FAY], "--list", "on", "--name", "Chess")
        until("the key signs", lambda: self.node.send(letter("key")) or b"DKIM-Signature" in self.sent()[EVE][1])
        self.bring("a post", group, author=f"=?iso-8859-1?q?G=FCl=22?= <{GOOD}>", head=b"List-Id: <other.example>\r\n")
        post = received()
        (author,) = post["From"].addresses
        self.assertEqual((author.display_name.split(), author.addr_spec), (["Gül", "via", "Chess"], group))
        self.assertEqual((post["Reply-To"].addresses[0].addr_spec, post.get_all("List-Id"), post["List-Post"]),
                         (GOOD, ["<club.example.org>"], f"<mailto:{group}>"))
        self.assertEqual((post["Subject"], post.get_content()), ("a post", "Hello.\r\n"))
        self.node.send(letter("our post"), [group])
        self.assertEqual(received()["From"], ADA)
        for head in b"Auto-Submitted: auto-replied\r\n", b"List-Id: Chess <club.example.org>\r\n":
            self.bring("withheld", group, head=head)
        self.assertEqual((self.sent(), self.has(BOB, "withheld")), ({}, 2))

    def test_a_large_post_reaches_each_outside_member_once_although_it_is_retried(self):
        group = self.group("gallery", [BOB, EVE, FAY], "--list", "on")
        post = f"Received: by good.example; {email.utils.formatdate()}\r\n".encode()
        post += marked_message("large", group, GOOD, 200_000)
        for members in {EVE, FAY}, set():
            with smtplib.SMTP("127.0.0.1", self.node.port["smtp"], "client.example") as client:
                client.sendmail(GOOD, [group], post)
            bodies = {to: octets.split(b"\r\n\r\n", 1)[1] for to, (_, octets) in self.sent().items()}
            self.assertEqual(bodies, dict.fromkeys(members, post.split(b"\r\n\r\n", 1)[1]))

    def test_one_click_leaves_lists_that_contain_each_other(self):
        inner = self.group("inner", [EVE])
        outer = self.group("outer", [BOB, FAY, inner], "--list", "on")
        self.node.cli("alias", "add", inner, outer)
        self.bring("round", outer)
        paths = {to: urllib.parse.urlsplit(email.message_from_bytes(octets)["List-Unsubscribe"].strip("<>")).path
                 for to, (_, octets) in self.sent().items()}
        self.assertEqual((set(paths), self.has(BOB, "round")), ({EVE, FAY}, 1))
        self.assertEqual((self.request("GET", paths[FAY]), self.request("POST", paths[FAY][:-4])), (200, 404))
        self.assertIn(FAY, self.shown(outer)["targets"])
        self.assertEqual([self.request("POST", paths[to]) for to in (EVE, FAY, FAY)], [200] * 3)
        self.bring("after leaving", outer)
        self.assertEqual((self.sent(), self.shown(outer)["targets"]), ({}, [BOB, inner]))
        self.assertIn(EVE, self.shown(inner)["targets"])
        self.assertIn(f"done: unsubscribe {outer}", self.node.cli("audit", "--search", FAY).stdout)
        self.assertIn("has unsubscribed", self.node.cli("alias", "set", outer, "--members", f"{inner},{EVE}").stderr)
        self.assertIn(f"(-{BOB})", self.node.cli("audit", "-n", "1").stdout)
        self.bring("back again", outer)
        self.assertEqual(set(self.sent()), {EVE})
