"""Mail that an alias or a script forwards, and that the destination rejects, is not lost."""

import email
import email.policy
import functools
import json
import signal
import smtplib
import unittest

from apart import waits
from case import ADA, BOB, message
from nodes import Cluster, until
from support.clock_offset import Later
from support.dns_server import DnsServer
from support.relay import Halt, Relay
from support.sending_node import EVE, FAY, Sender, letter

GOOD, FORGED, JUNK = "eve@good.example", "eve@elsewhere.example", "eve@careful.example"
ZONES = {
    "good.example": '@ TXT "v=spf1 ip4:127.0.0.1 -all"\n',
    "elsewhere.example": '@ TXT "v=spf1 -all"\n',
    "careful.example": '@ TXT "v=spf1 -all"\n_dmarc TXT "v=DMARC1; p=quarantine"\n',
    "example.net": "",
}
NOBODY, LATER = "550 5.1.1 no such user", "451 4.7.1 come back later"
CLUB, POSTMASTER = "club@example.org", "postmaster@example.org"


class ForwardingCase(unittest.TestCase):
    serve_env = None

    @classmethod
    def setUpClass(cls):
        cls.dns = cls.enterClassContext(DnsServer(ZONES))

    def setUp(self):
        self.relay = self.enterContext(Relay())
        settings = self.dns.setting + "spam { trusted = {} }\n"
        make = functools.partial(Sender, settings=settings, serve_env=self.serve_env)
        self.node = self.enterContext(Cluster("north", make=make)).members[0]
        self.node.add_route("out", self.relay.port)
        self.node.cli("route", "use", "--via", "out")

    def put(self, script):
        self.node.cli("sieve", "put", ADA, "main", given=script)
        self.node.cli("sieve", "activate", ADA, "main")

    def bring(self, subject, sender, to=ADA):
        octets = message(subject).replace(b"sender@example.net", (sender or GOOD).encode())
        with smtplib.SMTP("127.0.0.1", self.node.port["smtp"], local_hostname="client.example") as client:
            client.sendmail(sender, [to], octets)
        return octets

    def refused(self, subject, sender, to=ADA, times=1):
        """Delivers a message that the next server refuses, and waits until nothing is left to do."""
        before = self.node.log().count("mail-refused")
        self.relay.answers["RCPT"] = [NOBODY] * times
        octets = self.bring(subject, sender, to)
        until("it is refused", lambda: self.node.log().count("mail-refused") == before + times)
        until("nothing waits", lambda: self.node.cli("queue", "list", "--json").stdout.strip() == "[]")
        return octets

    def subjects(self, user=ADA, mailbox="INBOX"):
        return sorted(self.node.names(user, mailbox).values())

    def newest(self, user=ADA):
        with self.node.reading(user) as client:
            return client.fetch("*", "BODY.PEEK[]")[1][0][1]

    def states(self):
        return [to["state"] for entry in waits(self.node) for to in entry["to"]]


class Returned(ForwardingCase):
    def test_the_sender_hears_what_became_of_mail_for_an_alias(self):
        self.node.cli("alias", "add", "club@example.org", FAY)
        self.refused("a question", GOOD, "club@example.org")
        (sender, to, octets), = self.relay.wait(1)
        bounce = email.message_from_bytes(octets, policy=email.policy.default)
        self.assertEqual((sender, to, bounce["To"], bounce["Subject"]), ("", [GOOD], GOOD, "Not delivered: a question"))
        for words in (FAY, "Mail for club@example.org is forwarded to this address.", NOBODY):
            self.assertIn(words, bounce.get_body().get_content())

    def test_a_script_that_kept_no_copy_gets_the_message_back_once(self):
        self.put(f'redirect "{FAY}"; redirect "gus@example.com";')
        octets = self.refused("for two", FORGED, times=2)
        until("both are settled", lambda: self.node.log().count("mail-kept") == 2)
        (uid, subject), = self.node.names().items()
        with self.node.reading() as client:
            kept = client.uid("FETCH", str(uid), "BODY.PEEK[]")[1][0][1]
        self.assertEqual(subject, "for two")
        self.assertTrue(kept.startswith(f"Return-Path: <{FORGED}>\r\nDelivered-To: {ADA}\r\n".encode()), kept)
        self.assertTrue(kept.endswith(octets))

    def test_only_a_sender_who_may_be_real_is_told(self):
        self.put(f'redirect "{FAY}";')
        for subject, sender in (("forged", FORGED), ("junk", JUNK), ("a bounce", ""), ("real", GOOD)):
            self.refused(subject, sender)
        until("all are kept", lambda: self.node.log().count("mail-kept") == 4)
        self.assertEqual([to for _, to, _ in self.relay.wait(1)], [[GOOD]])
        self.assertEqual(sorted(self.node.names().values()), ["a bounce", "forged", "real"])
        self.assertEqual(list(self.node.names(mailbox="Junk").values()), ["junk"])

    def test_a_script_that_kept_a_copy_gets_no_second_one(self):
        self.put(f'require "copy"; redirect :copy "{FAY}";')
        self.refused("kept anyway", GOOD)
        self.relay.wait(1)
        self.assertEqual(list(self.node.names().values()), ["kept anyway"])

    def test_a_user_who_was_removed_meanwhile_gets_nothing_back(self):
        self.put(f'redirect "{FAY}";')
        halt = Halt(NOBODY)
        self.addCleanup(halt.go.set)
        self.relay.answers["RCPT"] = [halt]
        self.bring("too late", GOOD)
        until("it is on its way", halt.came.is_set)
        self.node.cli("user", "remove", "--with-mail", ADA)
        halt.go.set()
        self.assertEqual(self.relay.wait(1)[0][:2], ("", [GOOD]))
        self.assertNotIn("mail-kept", self.node.log())

    def test_a_script_can_keep_junk_back(self):
        self.put(f'require "spamtest";\nif not spamtest "10" {{ redirect "{FAY}"; }}')
        self.bring("junk", JUNK)
        octets = self.bring("good", GOOD)
        self.assertTrue(self.relay.wait(1)[0][2].endswith(octets))
        self.assertEqual((self.node.names(), list(self.node.names(mailbox="Junk").values())), ({}, ["junk"]))

    def test_a_script_knows_the_client_and_whether_mail_was_scored(self):
        self.put("""require ["environment", "fileinto", "mailbox", "spamtest", "variables"];
                    if environment "remote-ip" "127.0.0.1" { set "client" "known"; } else { set "client" "private"; }
                    if allof (environment :matches "version" "*.*.*", spamtest :matches "*") {
                        fileinto :create "${client}-${1}";
                    }""")
        self.bring("junk", JUNK)
        self.bring("good", GOOD)
        self.node.send(letter("own"), to=[ADA])
        self.assertEqual([list(self.node.names(mailbox=name).values()) for name in ("private-0", "known-1", "known-10")],
                         [["own"], ["good"], ["junk"]])

    def test_a_later_report_finds_back_past_a_catch_all(self):
        self.node.cli("alias", "add", "*@example.org", ADA)
        self.node.cli("alias", "add", "club@example.org", FAY)
        self.bring("a question", GOOD, "club@example.org")
        self.bring("it failed", "", self.relay.wait(1)[0][0])
        self.assertEqual(self.relay.wait(2)[1][:2], ("", [GOOD]))
        self.assertEqual(self.node.names(), {})


class KeptForPostmaster(ForwardingCase):
    """Ada is the oldest user, and so postmaster."""

    def setUp(self):
        super().setUp()
        self.node.cli("alias", "add", CLUB, FAY)

    def test_a_refused_forward_that_may_not_be_bounced(self):
        self.refused("a bounce", "", CLUB)
        octets = self.refused("forged", FORGED, CLUB)
        self.assertEqual((self.subjects(), self.relay.mails), (["a bounce", "forged"], []))
        kept = self.newest()
        self.assertIn(f"\r\nX-Original-To: {CLUB}\r\nX-Not-Delivered-To: {FAY}; {NOBODY}\r\n".encode(), kept)
        self.assertTrue(kept.endswith(octets))

    def test_one_copy_for_all_members_of_an_alias(self):
        self.node.cli("alias", "add", "team@example.org", EVE, FAY)
        self.node.cli("alias", "add", "board@example.org", ADA, FAY)
        self.refused("for the team", FORGED, "team@example.org", times=2)
        self.refused("for the board", FORGED, "board@example.org")
        self.assertEqual(self.subjects(), ["for the board", "for the team"])

    def test_a_bounce_that_is_refused_too(self):
        octets = self.refused("a question", GOOD, CLUB, times=2)
        self.assertEqual(self.subjects(), ["Not delivered: a question"])
        self.assertIn(octets, self.newest())

    def test_a_large_message_survives_in_a_bounce_that_is_refused(self):
        octets = letter("scans", sender=GOOD, to=CLUB) + b"a line of a long attachment\r\n" * 40_000 + b"the end\r\n"
        self.relay.answers["RCPT"] = [NOBODY] * 2
        with smtplib.SMTP("127.0.0.1", self.node.port["smtp"], local_hostname="client.example") as client:
            client.sendmail(GOOD, [CLUB], octets)
        until("postmaster has the bounce", lambda: self.subjects() == ["Not delivered: scans"])
        self.assertTrue(octets in self.newest())

    def test_a_vacation_reply_that_is_refused_is_not_kept(self):
        self.put(f'require "vacation"; vacation :addresses "{ADA}" "I am away.";')
        self.relay.answers["RCPT"] = [NOBODY]
        with smtplib.SMTP("127.0.0.1", self.node.port["smtp"], local_hostname="client.example") as client:
            client.sendmail(GOOD, [ADA], letter("hello", sender=GOOD, to=ADA))
        self.node.cli("queue", "retry")
        until("it is refused", lambda: "mail-refused" in self.node.log() and not waits(self.node))
        self.assertEqual(self.subjects(), ["hello"])

    def test_an_alias_that_became_a_user_meanwhile(self):
        self.relay.answers["RCPT"] = [LATER, NOBODY]
        self.bring("forged", FORGED, CLUB)
        until("it is deferred", lambda: "(451)" in self.node.cli("queue", "list").stdout)
        self.node.cli("alias", "remove", CLUB)
        self.node.cli("user", "add", CLUB, "--password-stdin", given="a long secret\n")
        self.node.cli("queue", "retry")
        until("postmaster has it", lambda: self.subjects() == ["forged"])

    def test_junk_is_not_forwarded(self):
        self.bring("junk", JUNK, CLUB)
        until("postmaster has it", lambda: self.subjects(mailbox="Junk") == ["junk"] and not waits(self.node))
        self.assertEqual(self.relay.envelopes, [])

    def test_junk_stays_junk_when_a_script_redirects_it_to_an_alias(self):
        self.node.cli("alias", "add", POSTMASTER, BOB)
        self.put(f'redirect "{CLUB}";')
        self.bring("junk", JUNK)
        until("postmaster has it", lambda: self.subjects(BOB, "Junk") == ["junk"] and not waits(self.node))
        self.assertEqual(self.relay.envelopes, [])

    def test_junk_is_forwarded_if_that_is_configured(self):
        self.node.settings = self.node.settings.replace("spam {", "spam { forward_junk = yes ")
        self.node.write_conf()
        self.node.process.send_signal(signal.SIGHUP)
        until("it has reloaded", lambda: "reloaded" in self.node.log())
        self.bring("junk", JUNK, CLUB)
        self.assertEqual(self.relay.wait(1)[0][1], [FAY])

    def test_without_a_mailbox_of_postmaster_it_is_held(self):
        self.node.cli("alias", "add", POSTMASTER, EVE)
        self.relay.answers["RCPT"] = [NOBODY] * 2
        self.bring("forged", FORGED, CLUB)
        self.bring("junk", JUNK, CLUB)
        until("both are held", lambda: self.states() == ["held"] * 2)
        self.assertIn("postmaster has no mailbox here", self.node.cli("queue", "list").stdout)
        self.node.cli("alias", "add", POSTMASTER, BOB)
        self.node.cli("queue", "retry")
        until("the queue is empty", lambda: not waits(self.node))
        self.assertEqual((self.subjects(BOB), self.subjects(BOB, "Junk"), self.relay.mails), (["forged"], ["junk"], []))

    def test_held_junk_is_forwarded_by_its_id(self):
        self.put('require "reject"; reject "Not for me.";')
        self.bring("junk", JUNK, CLUB)
        until("it is held", lambda: self.states() == ["held"])
        self.node.cli("queue", "retry", waits(self.node)[0]["id"])
        self.assertEqual(self.relay.wait(1)[0][1], [FAY])

    def test_postmaster_without_a_domain_can_lead_outside(self):
        self.node.cli("alias", "add", POSTMASTER, EVE)
        self.bring("a complaint", GOOD, "Postmaster")
        self.assertRegex(self.relay.wait(1)[0][0], r"^SRS0=.*@example\.org$")


class Expired(ForwardingCase):
    def setUp(self):
        self.later = self.enterContext(Later(waits=True))
        self.serve_env = self.later.env
        super().setUp()

    def test_a_forward_that_is_deferred_for_days_is_kept(self):
        self.node.cli("alias", "add", CLUB, FAY)
        self.relay.answers["RCPT"] = [LATER] * 1000
        self.bring("forged", FORGED, CLUB)
        self.later.go_on(6 * 86400)
        until("it has failed", lambda: self.node.cli("queue", "retry") and not waits(self.node))
        self.assertEqual(self.subjects().count("forged"), 1)  # postmaster may also get a stalled-queue warning


class Partitioned(unittest.TestCase):
    def test_two_nodes_that_both_fail_to_forward_keep_one_copy(self):
        relay = self.enterContext(Relay())
        cluster = self.enterContext(Cluster("north", "south", make=functools.partial(Sender, settings='takeover = "1s"\n')))
        north, south = cluster.members
        north.add_route("out", relay.port)
        north.cli("route", "use", "--via", "out")
        north.cli("alias", "add", CLUB, FAY)
        relay.answers["RCPT"] = [LATER, NOBODY, NOBODY]
        with smtplib.LMTP("127.0.0.1", north.port["lmtp"], local_hostname="client.example") as client:
            client.sendmail("", [CLUB], message("a bounce"))
        until("south knows that it is deferred", lambda: "(451)" in south.cli("queue", "list").stdout)
        cluster.cut(north, south)
        until("south has taken it over", lambda: "mail-taken-over" in south.log())
        for node in cluster.members:
            node.cli("queue", "retry")
            until("it is kept there", lambda node=node: "mail-kept" in node.log())
        cluster.heal_now(north, south)
        cluster.settle(messages=1)
        self.assertEqual(list(south.names().values()), ["a bounce"])


class Stopping(ForwardingCase):
    def test_a_forward_that_arrives_while_the_node_stops_is_queued(self):
        self.node.cli("alias", "add", CLUB, FAY)
        client = smtplib.SMTP("127.0.0.1", self.node.port["lmtp"], local_hostname="client.example")
        self.addCleanup(client.close)
        for command in ("LHLO client.example", f"MAIL FROM:<{GOOD}>", f"RCPT TO:<{CLUB}>", "DATA"):
            client.docmd(command)
        client.send(message("the last one"))
        self.node.process.send_signal(signal.SIGTERM)
        until("it is stopping", lambda: "stopping" in self.node.log())
        self.assertEqual(client.docmd(".")[0], 250)
        self.assertEqual(self.node.stop(), 0)
        self.node.start()
        self.assertIn(b"Subject: the last one", self.relay.wait(1)[0][2])


class QueueCommands(ForwardingCase):
    def setUp(self):
        super().setUp()
        self.node.cli("alias", "add", CLUB, FAY)

    def wait_until_deferred(self, n):
        until("all are deferred", lambda: self.node.cli("queue", "list").stdout.count("(451)") == n)

    def test_forwards_and_notices_are_managed_by_their_ids(self):
        self.put(f'redirect "{FAY}";')
        self.relay.answers["RCPT"] = [NOBODY, LATER, LATER, LATER]
        self.bring("bounced", GOOD, CLUB)
        self.wait_until_deferred(1)
        self.bring("forwarded", GOOD, CLUB)
        self.bring("redirected", GOOD)
        self.wait_until_deferred(3)
        ids = [line.split()[0] for line in self.node.cli("queue", "list").stdout.splitlines() if line[0] != " "]
        shown = {one["subject"]: one for one in json.loads(self.node.cli("queue", "show", "--json", *ids).stdout)}
        self.assertEqual({subject: one["forwarded_for"] for subject, one in shown.items()},
                         {"Not delivered: bounced": None, "forwarded": CLUB, "redirected": ADA})
        self.put("keep;")
        self.node.cli("queue", "hold", *ids)
        self.assertEqual(self.states(), ["held"] * 3)
        until("Ada is told of her forward", lambda: "On hold: redirected" in self.node.names(ADA).values())
        self.node.cli("queue", "drop", shown["redirected"]["id"])
        self.node.cli("queue", "retry", shown["forwarded"]["id"])
        self.assertEqual(self.relay.wait(1)[0][1], [FAY])
        self.node.cli("queue", "retry")
        self.assertEqual(self.relay.wait(2)[1][:2], ("", [GOOD]))
        until("the queue is empty", lambda: not waits(self.node))
        self.assertEqual(len(self.relay.mails), 2)

    def test_forwards_are_managed_by_their_sender_or_their_alias(self):
        self.relay.answers["RCPT"] = [LATER] * 2
        self.node.send(letter("of a thief"), to=[CLUB])
        self.bring("of a customer", GOOD, CLUB)
        self.wait_until_deferred(2)
        self.assertEqual(len(json.loads(self.node.cli("queue", "list", "--json", CLUB).stdout)), 2)
        self.assertEqual(self.node.cli("queue", "drop", ADA).stdout, f"{FAY}  dropped, not sent\n")
        self.node.cli("queue", "retry", "Club@Example.org")
        self.assertIn(b"Subject: of a customer", self.relay.wait(1)[0][2])


if __name__ == "__main__":
    unittest.main()
