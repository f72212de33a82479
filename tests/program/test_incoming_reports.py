"""DMARC and TLS reports for postmaster: what is stored and shown, what raises a warning, and what stays ordinary mail."""

import functools
import gzip
import json
import pathlib
import smtplib
import tempfile
import unittest

from case import ADA, BOB
from nodes import Cluster, Member, until
from support.aggregate_reports import DAY, NODE_IP, POSTMASTER, Key, dmarc_xml, record, report_mail, tls_json, zipped
from support.clock_offset import Later
from support.dns_server import DnsServer

OURS = ("example.org", "alarm.example", "vote.example", "tls.example", "many.example", "flood.example")
TLS_HEADER = [("TLS-Report-Domain", "example.org")]


class Case(unittest.TestCase):
    @classmethod
    def start(cls, *names, trusted="{}", **more):
        cls.key = Key(pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory())))
        zones = {f"{name}.example": cls.key.zone + '_dmarc TXT "v=DMARC1; p=none"\n' for name in ("big", "second", "third")}
        zones["spf.example"] = '@ TXT "v=spf1 ip4:127.0.0.1 -all"\n'
        zones["example.org"] = f'north A {NODE_IP}\n@ TXT "v=spf1 ip4:198.51.100.0/24 -all"\n'
        settings = cls.enterClassContext(DnsServer(zones)).setting + f"spam {{\n  trusted = {trusted}\n  greylist = 0\n}}\n"
        cls.cluster = cls.enterClassContext(Cluster(*names, make=functools.partial(Member, settings=settings, **more)))
        cls.node = cls.cluster.members[0]

    def send(self, octets, signer="big.example", to=(POSTMASTER,), node=None, sender="bounces@plain.example"):
        with smtplib.SMTP("127.0.0.1", (node or self.node).port["smtp"], "client.example") as client:
            client.sendmail(sender, to, self.key.sign(octets, signer) if signer else octets)

    def shown(self, *words, node=None):
        return json.loads((node or self.node).cli("reports", *words, "--json").stdout)

    def delivered(self, user=ADA):
        return sum(len(self.node.names(user, mailbox)) for mailbox in ("INBOX", "Junk"))


class OneNode(Case):
    @classmethod
    def setUpClass(cls):
        cls.start("north")
        for domain in OURS[1:]:
            cls.node.cli("domain", "add", domain)

    def consumed(self, octets, **more):
        before = self.delivered()
        self.send(octets, **more)
        self.assertEqual(self.delivered(), before, self.node.last_lines())

    def rows(self, source):
        return [(row["origin"], row["result"], row["count"]) for row in self.shown("example.org")["dmarc"]
                if row["source"] == source]

    def warnings(self, domain):
        findings = json.loads(self.node.cli("status", "--json", check=False).stdout)["health"]
        return [each["name"] for each in findings if each["subject"] == domain and each["name"].endswith("-failing")]

    def test_each_packing_and_namespace_is_read(self):
        for pack in (gzip.compress, zipped, bytes, lambda text: gzip.compress(b"\xef\xbb\xbf\r\n" + text) + b"\r\n"):
            self.consumed(report_mail(dmarc_xml(record("2001:DB8:0::1", 2, "Fail")), pack=pack))
        successor = dmarc_xml(record("2001:db8::1", 2, "fail"), root='<feedback xmlns="urn:ietf:params:xml:ns:dmarc-2.0">')
        self.consumed(report_mail(successor), to=["Postmaster"])
        self.assertEqual(self.rows("2001:db8::1"), [("other", "fail", 10)])
        self.assertRegex(self.node.cli("reports", "Example.org.").stdout, r"10 +fail +other +fail +fail +none +2001:db8::1")

    def test_a_second_copy_is_not_counted_and_both_are_traced(self):
        xml = dmarc_xml(record("203.0.113.2", 3))
        for _ in range(2):
            self.consumed(report_mail(xml), sender="twice@plain.example")
        self.assertEqual(self.rows("203.0.113.2"), [("other", "pass", 3)])
        trace = self.node.cli("trace", "--from", "twice@plain.example").stdout
        self.assertRegex(trace, "(?s)duplicate.*delivered|delivered.*duplicate")
        self.assertIn("DMARC report of big.example about example.org", trace)

    def test_the_address_may_have_a_detail_after_any_delimiter(self):
        self.node.cli("config", "set", "recipient_delimiter", "-")
        self.addCleanup(self.node.cli, "config", "unset", "recipient_delimiter")
        self.consumed(report_mail(dmarc_xml(record("203.0.113.59", 1))), to=["postmaster-dmarc@example.org"])

    def test_other_recipients_get_their_copy(self):
        self.consumed(report_mail(dmarc_xml(record("203.0.113.3", 1))), to=[BOB, POSTMASTER])
        self.assertEqual((self.delivered(BOB), len(self.rows("203.0.113.3"))), (1, 1))

    def test_a_reject_by_another_recipient_does_not_defer_the_report(self):
        self.node.cli("sieve", "put", BOB, "main", given='require "reject";\nreject "No reports.";\n')
        self.node.cli("sieve", "activate", BOB, "main")
        self.addCleanup(self.node.cli, "sieve", "remove", BOB, "main")
        self.consumed(report_mail(dmarc_xml(record("203.0.113.33", 1))), to=[BOB, POSTMASTER], sender="")
        self.assertEqual(len(self.rows("203.0.113.33")), 1)
        self.assertIn("rejected by the Sieve script: No reports.", self.node.cli("trace", "--to", BOB).stdout)

    def test_spf_is_enough_for_dmarc_and_a_tls_key_for_tls(self):
        self.consumed(report_mail(dmarc_xml(), reporter="spf.example"), signer=None, sender="a@spf.example")
        self.consumed(self.key.sign(report_mail(tls_json(1), headers=TLS_HEADER), "big.example", "tls"), signer=None)

    def test_a_tls_policy_without_a_domain_has_that_of_the_header(self):
        def nameless():
            return tls_json(1).replace(b', "policy-domain": "example.org"', b"")

        self.assertNotIn(b"example.org", nameless())
        self.consumed(report_mail(nameless(), subject="daily report", headers=TLS_HEADER))
        self.consumed(report_mail(nameless()))

    def test_all_else_is_ordinary_mail(self):
        good = dmarc_xml(record("203.0.113.4", 1))
        with_dtd = dmarc_xml(root='<!DOCTYPE feedback [<!ENTITY a "b">]><feedback>', organization="&a;")
        cases = {
            "no report": (report_mail(), {}),
            "unsigned": (report_mail(good), {"signer": None}),
            "signed by another": (report_mail(good), {"signer": "second.example"}),
            "TLS by SPF": (report_mail(tls_json(1), reporter="spf.example"), {"signer": None, "sender": "a@spf.example"}),
            "TLS with l=": (self.key.sign(report_mail(tls_json(1)), "big.example", length=True), {"signer": None}),
            "foreign": (report_mail(dmarc_xml(domain="notexample.org")), {}),
            "future": (report_mail(dmarc_xml(days_ago=-30)), {}),
            "forwarded": (report_mail(good, reporter="second.example", subject="Fwd: Report Domain: example.org"),
                          {"signer": "second.example"}),
            "to a user": (report_mail(good), {"to": [ADA]}),
            "two reports": (report_mail(good, good), {}),
            "two files": (report_mail(good, pack=lambda text: zipped(text, text)), {}),
            "cut XML": (report_mail(good[:-20]), {}),
            "cut gzip": (report_mail(good, pack=lambda text: gzip.compress(text)[:-9]), {}),
            "DTD": (report_mail(with_dtd), {}),
            "deep": (report_mail(dmarc_xml("<a>" * 99 + "</a>" * 99)), {}),
            "bad count": (report_mail(dmarc_xml(record("203.0.113.4", -1))), {}),
            "many records": (report_mail(dmarc_xml("<record/>" * 50001)), {}),
            "large gzip": (report_mail(good + b" " * (17 << 20)), {}),
            "large zip": (report_mail(good + b" " * (17 << 20), pack=zipped), {}),
            "large JSON": (report_mail(tls_json(1) + b" " * (3 << 20)), {}),
        }
        stored, before = self.shown(), self.delivered()
        for number, (name, (octets, more)) in enumerate(cases.items(), 1):
            self.send(octets, **more)
            self.assertEqual(self.delivered(), before + number, name)
        self.assertEqual(self.shown(), stored)
        self.assertIn("too large when unpacked", self.node.log())

    def test_our_mail_is_told_from_forwards_and_forgeries(self):
        self.node.cli("dkim", "rotate", "example.org", check=False)
        selector = json.loads(self.node.cli("dkim", "list", "--json").stdout)
        selector = next(key["selector"] for key in selector if key["domain"] == "example.org")
        cases = {NODE_IP: (None, "own"), "198.51.100.7": ((selector, "fail"), "own"),
                 "203.0.113.5": ((selector, "permerror"), "own"), "203.0.113.6": ((selector, "fail"), "forwarded"),
                 "203.0.113.7": (("guessed", "permerror"), "other")}
        self.consumed(report_mail(dmarc_xml(*(record(ip, 1, "fail", signature) for ip, (signature, _) in cases.items()))))
        for source, (_, origin) in cases.items():
            self.assertEqual(self.rows(source), [(origin, "fail", 1)], source)

    def test_only_our_own_failures_warn_until_a_later_report_is_clean(self):
        about = functools.partial(dmarc_xml, domain="news.alarm.example")
        self.consumed(report_mail(about(record(NODE_IP, 9, "fail"), days_ago=20)))
        self.consumed(report_mail(about(record(NODE_IP, 9), record("203.0.113.8", 5000, "fail"), days_ago=3)))
        self.assertEqual(self.warnings("alarm.example"), [])
        self.consumed(report_mail(about(record(NODE_IP, 9, "fail"), days_ago=2)))
        self.assertEqual(self.warnings("alarm.example"), ["dmarc-failing"])
        self.consumed(report_mail(about(record(NODE_IP, 9))))
        self.assertEqual(self.warnings("alarm.example"), [])
        self.assertEqual([self.shown("alarm.example", *words)["reporters"][0]["reports"] for words in ((), ("--since", "10d"))],
                         [4, 3])

    def test_one_reporter_does_not_outvote_two(self):
        for name, count, result in (("big", 10**9, "fail"), ("second", 1, "pass"), ("third", 1, "pass")):
            xml = dmarc_xml(record(NODE_IP, count, result), domain="vote.example")
            self.consumed(report_mail(xml, reporter=f"mail.{name}.example"), signer=f"{name}.example")
        self.assertEqual(self.warnings("vote.example"), [])

    def test_tls_failures_at_our_mx_warn(self):
        about = functools.partial(tls_json, domain="tls.example")
        self.consumed(report_mail(about(5, ("certificate-expired", "mx.elsewhere.example", 4), days_ago=3)))
        self.assertEqual(self.warnings("tls.example"), [])
        self.consumed(report_mail(about(5, ("certificate-expired", "North.example.org.", 4), days_ago=2)))
        self.assertEqual(self.warnings("tls.example"), ["tls-failing"])
        self.assertRegex(self.node.cli("reports", "tls.example").stdout,
                         "4 +certificate-expired +big.example +north.example.org")
        self.consumed(report_mail(about(5)))
        self.assertEqual(self.warnings("tls.example"), [])

    def test_a_long_report_keeps_our_rows_and_its_totals(self):
        forged = (record(f"10.0.{n >> 8}.{n & 255}", 2, "fail") for n in range(3000))
        self.consumed(report_mail(dmarc_xml(*forged, record(NODE_IP, 1), domain="many.example")))
        shown = self.shown("many.example")
        self.assertEqual((shown["reporters"][0]["failed"], shown["dmarc"][0]["source"]), (6000, NODE_IP))
        self.assertLess(len(shown["dmarc"]), 1000)

    def test_a_reporter_can_fill_only_its_share(self):
        before = self.delivered()
        with smtplib.SMTP("127.0.0.1", self.node.port["smtp"], "client.example") as client:
            for _ in range(251):
                octets = report_mail(dmarc_xml(domain="flood.example"), reporter="spf.example")
                client.sendmail("a@spf.example", [POSTMASTER], octets)
        self.assertEqual(self.delivered(), before + 1)
        self.consumed(report_mail(dmarc_xml(domain="flood.example")))

    def test_a_wrong_domain_or_time_is_named(self):
        self.assertIn("example.org", self.node.cli("reports", "exampel.org", check=False).stderr)
        self.assertEqual(self.node.cli("reports", "--since", "soon", check=False).returncode, 64)


class TwoNodes(Case):
    @classmethod
    def setUpClass(cls):
        cls.later = cls.enterClassContext(Later(waits=True))
        cls.start("north", "south", trusted='{"127.0.0.1"}', serve_env=cls.later.env)

    def test_a_gateway_does_not_vouch_for_strangers(self):
        relayed = report_mail(dmarc_xml(), headers=[("Received", "from stranger.example by gateway.example.org")])
        with smtplib.LMTP("127.0.0.1", self.node.port["lmtp"]) as client:
            for octets in (relayed, self.key.sign(relayed, "big.example"), report_mail(dmarc_xml())):
                client.sendmail("", [POSTMASTER], octets)
                self.assertEqual(self.delivered(), 1)

    def test_reports_reach_all_nodes_once_and_expire(self):
        north, south = self.cluster.members
        both, only = (report_mail(dmarc_xml(record("203.0.113.1", count))) for count in (1, 10))
        self.cluster.cut(north, south)
        for node, octets in ((north, both), (south, both), (south, only)):
            self.send(octets, node=node)
        south.kill()
        south.start()
        self.cluster.heal_now(north, south)
        for node in (north, south):
            until("both have arrived", lambda node=node: [row["count"] for row in self.shown(node=node)["dmarc"]] == [11])
        self.later.go_on(20 * DAY)
        self.send(report_mail(dmarc_xml(record("203.0.113.1", 100))), signer=None)
        self.later.go_on(11 * DAY)
        until("only the newest is left", lambda: [row["count"] for row in self.shown("--since", "90d")["dmarc"]] == [100])


class OtherNodes(Case):
    @classmethod
    def setUpClass(cls):
        cls.later = cls.enterClassContext(Later())
        cls.start("north", serve_env=cls.later.env)

    def test_a_laptop_delivers_a_report_as_mail(self):
        laptop = Member("laptop", settings=self.node.settings)
        self.cluster.members.append(laptop)
        self.cluster.join(laptop, self.node, grants=(ADA,))
        before = self.delivered()
        self.send(report_mail(dmarc_xml(record("203.0.113.1", 1))), node=laptop)
        until("postmaster has it", lambda: self.delivered() == before + 1)
        self.assertEqual(self.shown()["dmarc"], [])

    def test_a_clock_that_is_behind_loses_no_report(self):
        before = self.delivered()
        self.later.set_wrong(-365 * DAY)
        self.addCleanup(self.later.set_wrong, 0)
        self.send(report_mail(dmarc_xml(record("203.0.113.2", 1)), reporter="spf.example"), signer=None, sender="a@spf.example")
        self.assertEqual(self.delivered(), before + 1)
