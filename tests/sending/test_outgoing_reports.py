"""The cluster sends one DMARC and one TLS report for each domain and day, with the counts of all its nodes."""

import contextlib
import email
import email.policy
import functools
import gzip
import json
import smtplib
import time
import unittest
from unittest import mock
from xml.etree import ElementTree

from case import ADA
from nodes import Cluster, until
from support.aggregate_reports import DAY, dkim
from support.arc import seal, sealer_zone
from support.clock_offset import Later
from support.internet import Outside, Web
from support.relay import Relay
from support.sending_node import Sender, letter

MX = "@ MX 10 mx\nmx A 127.0.0.2\n"
ZONES = {
    "example.net": MX + '@ TXT "v=spf1 ip4:127.0.0.1 -all"\n_dmarc TXT "v=DMARC1; p=none; rua=mailto:rua@example.net"\n'
                   '_smtp._tls TXT "v=TLSRPTv1; rua=mailto:tls@example.net"\n',
    "strict.example": '_dmarc TXT "v=DMARC1; p=reject; rua=mailto:a@agrees.example!1m, mailto:victim@example.net,'
                      'mailto:small@agrees.example!100"\n',
    "agrees.example": MX + 'strict.example._report._dmarc TXT "v=DMARC1"\n',
    "testing.example": '@ MX 10 mx\nmx A 127.0.0.3\nmta-sts A 127.0.0.1\n_mta-sts TXT "v=STSv1; id=1"\n'
                       '_smtp._tls TXT "v=TLSRPTv1; rua=https://mta-sts.testing.example/tls,mailto:tls@testing.example"\n',
    "example.org": "",
}
ON = "spam {\n  trusted = {}\n  greylist = 0\n}\nreports {\n  send_dmarc = yes\n  send_tls = yes\n}\n"


def attachment(octets):
    part = list(email.message_from_bytes(octets, policy=email.policy.default).iter_parts())[1]
    return gzip.decompress(part.get_content())


class Case(unittest.TestCase):
    def start(self, *names, settings=ON):
        self.outside = self.enterContext(Outside(ZONES))
        self.later = self.enterContext(Later())
        self.later.go_on(DAY - int(time.time()) % DAY + 3600)  # no case begins just before midnight
        self.mx = self.enterContext(Relay(port=25, host="127.0.0.2", tls=self.outside.tls("mx.example.net")))
        node = self.outside.node
        make = functools.partial(Sender, settings=node["settings"] + settings, serve_by=node["serve_by"],
                                 serve_env=node["serve_env"] | self.later.env)
        self.cluster = self.enterContext(Cluster(*names, make=make))
        return self.cluster.members

    def publish_key(self, node, more=""):
        node.cli("dkim", "rotate", "example.org", check=False)
        keys = json.loads(node.cli("dkim", "list", "--json").stdout)
        self.record = keys[0]["record"]
        strings = f'"{self.record[:200]}" "{self.record[200:]}"'
        self.outside.publish("example.org", f'{keys[0]["selector"]}._domainkey TXT {strings}\n{more}')

    def receive(self, node, author, subject="hello"):
        with (smtplib.SMTP("127.0.0.1", node.port["smtp"], "client.example") as client,
              contextlib.suppress(smtplib.SMTPDataError)):
            client.sendmail(author, [ADA], letter(subject, author, ADA))

    def restart(self, *nodes):
        """A node saves its counts when it stops."""
        for node in nodes:
            self.assertEqual(node.stop(), 0)
            node.start()

    def pass_days(self, days):
        """The nodes that run are stopped meanwhile, and are linked afterwards."""
        nodes = [node for node in self.cluster.members if node.process]
        for node in nodes:
            self.assertEqual(node.stop(), 0)
        self.later.go_on(days * DAY)
        for node in nodes:
            node.start()
        for node in nodes[1:]:
            self.cluster.heal_now(nodes[0], node)

    def mails_to(self, address, relay=None):
        return [octets for _, to, octets in (relay or self.mx).mails if to == [address]]

    def wait_for(self, address, relay=None):
        return until(f"{address} has a report", lambda: self.mails_to(address, relay))[0]


class Outgoing(Case):
    def test_an_override_by_arc_is_reported_with_its_sealer(self):
        (north,) = self.start("north")
        north.cli("config", "set", "spam.trusted_sealers", "agrees.example")
        self.outside.publish("agrees.example", ZONES["agrees.example"] + sealer_zone())
        self.publish_key(north)
        octets = seal(letter("hello", "eve@strict.example", ADA), "agrees.example", "dmarc=pass header.from=strict.example")
        with smtplib.SMTP("127.0.0.1", north.port["smtp"], "client.example") as client:
            client.sendmail("list@agrees.example", [ADA], octets)
        self.pass_days(1)
        xml = ElementTree.fromstring(attachment(self.wait_for("a@agrees.example")))
        self.assertEqual([xml.findtext(f".//{name}") for name in ("disposition", "reason/type", "reason/comment")],
                         ["none", "local_policy", "arc=pass as[1].d=agrees.example as[1].s=s1"])

    def test_one_signed_report_has_the_counts_of_both_sides_of_a_partition(self):
        north, south = self.start("north", "south")
        self.publish_key(north)
        self.cluster.cut(north, south)
        for node in (north, south, south):
            self.receive(node, "eve@example.net")
        self.receive(north, "eve@example.net", "Report Domain: example.org")
        self.receive(south, "eve@sub.strict.example")
        for node in (north, south):
            node.send(letter("hello"))
        self.mx.wait(2)
        until("the deliveries are recorded", lambda: north.queued() == south.queued() == [])
        self.pass_days(1)

        mail = self.wait_for("rua@example.net")
        with mock.patch("time.time", return_value=time.time() + self.later.ahead_s):
            self.assertTrue(dkim.verify(mail, dnsfunc=lambda name, timeout: self.record.encode()))
        xml = ElementTree.fromstring(attachment(mail))
        self.assertEqual([xml.findtext(path) for path in ("policy_published/domain", "record/row/count", "record/row/source_ip",
                                                          "record/row/policy_evaluated/spf")],
                         ["example.net", "3", "127.0.0.1", "pass"])
        xml = ElementTree.fromstring(attachment(self.wait_for("a@agrees.example")))
        self.assertEqual([xml.findtext(f".//{name}") for name in ("disposition", "header_from")],
                         ["reject", "sub.strict.example"])
        (policy,) = json.loads(attachment(self.wait_for("tls@example.net")))["policies"]
        self.assertEqual(policy["summary"], {"total-successful-session-count": 2, "total-failure-session-count": 0})
        until("the deliveries are recorded", lambda: north.queued() == south.queued() == [])

        # The next day's only report marks the time by which any repetition, or a report about reports, would have come.
        self.receive(north, "eve@strict.example")
        self.mx.mails[:] = [each for each in self.mx.mails if each[1] != ["a@agrees.example"]]
        self.pass_days(1)
        self.wait_for("a@agrees.example")
        until("nothing is queued", lambda: north.queued() == south.queued() == [])
        self.assertEqual(sorted(to[0] for sender, to, _ in self.mx.mails if sender == ""),
                         ["a@agrees.example", "rua@example.net", "tls@example.net"])

    def test_a_round_that_is_repeated_after_days_of_downtime_sends_nothing_twice(self):
        (north,) = self.start("north", settings=ON + 'http { allow_outbound = {"127.0.0.1"} }\n')
        self.enterContext(mock.patch.object(Web, "do_POST", lambda web: web.send_error(503)))  # the round stays incomplete
        self.enterContext(self.outside.web("mta-sts.testing.example"))
        self.outside.publish("example.net", MX + '_smtp._tls TXT "v=TLSRPTv1; rua=mailto:tls@example.net,'
                                                 'https://mta-sts.testing.example/tls"\n')
        self.publish_key(north)
        north.send(letter("hello"))
        self.mx.wait(1)
        for rounds, days in enumerate((1, 2), 1):
            until("nothing is queued", lambda: north.queued() == [])
            self.pass_days(days)
            until("the round has ended", lambda rounds=rounds: north.log().count("report-not-sent") == rounds)
        until("nothing is queued", lambda: north.queued() == [])
        self.assertEqual(len(self.mails_to("tls@example.net")), 1)

    def test_the_counts_of_a_node_that_is_down_are_sent_by_another(self):
        north, south = self.start("north", "south")
        self.publish_key(north)
        for node in (north, south):
            self.receive(node, "eve@example.net")
        self.restart(south)
        self.cluster.wait_for_link(north, south)
        self.cluster.check_refs()
        south.kill()
        until("north knows", lambda: not north.is_linked(south))
        self.pass_days(4)
        self.assertEqual(ElementTree.fromstring(attachment(self.wait_for("rua@example.net"))).findtext("record/row/count"), "2")
        south.start()

    def serve_policy(self, mode):
        """Returns the MX host of testing.example, whose certificate is for another name."""
        self.outside.pages["https://mta-sts.testing.example/.well-known/mta-sts.txt"] = (
            f"version: STSv1\nmode: {mode}\nmx: mx.testing.example\nmax_age: 604800\n")
        self.enterContext(self.outside.web("mta-sts.testing.example"))
        return self.enterContext(Relay(port=25, host="127.0.0.3", tls=self.outside.tls("other.example")))

    def report_on_testing_policy(self, settings):
        (north,) = self.start("north", settings=settings)
        wrong = self.serve_policy("testing")
        self.publish_key(north)
        north.send(letter("hello"), to=["eve@testing.example"])
        wrong.wait(1)
        until("the delivery is recorded", lambda: north.queued() == [])
        self.pass_days(1)
        return north, attachment(self.wait_for("tls@testing.example", wrong))

    def test_a_report_is_posted_to_a_private_address_that_is_allowed(self):
        _, report = self.report_on_testing_policy(ON + 'http {\n  allow_outbound = {"127.0.0.1"}\n}\n')
        self.assertEqual([(kind, gzip.decompress(body)) for kind, body in self.outside.posted],
                         [("application/tlsrpt+gzip", report)])

    def test_a_policy_in_testing_mode_learns_of_its_wrong_certificate(self):
        north, report = self.report_on_testing_policy(ON)
        (policy,) = json.loads(report)["policies"]
        self.assertIn("mode: testing", policy["policy"]["policy-string"])
        self.assertEqual([(each["result-type"], each["receiving-ip"]) for each in policy["failure-details"]],
                         [("certificate-host-mismatch", "127.0.0.3")])
        self.assertRegex(north.log(), "report-not-sent .*to=https:")
        self.assertEqual(self.outside.posted, [])

    def test_a_report_is_delivered_despite_the_enforced_policy_that_holds_the_mail(self):
        (north,) = self.start("north")
        wrong = self.serve_policy("enforce")
        self.publish_key(north)
        north.send(letter("hello"), to=["eve@testing.example"])
        north.deferred("eve@testing.example")
        self.pass_days(1)
        (policy,) = json.loads(attachment(self.wait_for("tls@testing.example", wrong)))["policies"]
        self.assertIn("mode: enforce", policy["policy"]["policy-string"])
        self.assertEqual({each["result-type"] for each in policy["failure-details"]}, {"certificate-host-mismatch"})
        self.assertEqual(self.mails_to("eve@testing.example", wrong), [])

    def test_a_refused_report_is_dropped_without_troubling_postmaster(self):
        (north,) = self.start("north")
        self.publish_key(north)
        self.receive(north, "eve@example.net")
        before = [north.names(ADA, mailbox) for mailbox in ("INBOX", "Junk")]
        self.mx.answers["RCPT"] = ["550 5.1.1 no such user"]
        self.pass_days(1)
        until("it is refused", lambda: "no such user" in north.log())
        until("the queue is empty", lambda: json.loads(north.cli("queue", "list", "--json").stdout) == [])
        self.assertEqual([north.names(ADA, mailbox) for mailbox in ("INBOX", "Junk")], before)
        self.assertEqual(self.mx.mails, [])
        self.assertNotIn("reports-not-sent", north.health())

    def test_counting_begins_with_the_setting_and_a_report_to_ourselves_is_stored(self):
        (north,) = self.start("north", settings="spam {\n  trusted = {}\n  greylist = 0\n}\n")
        self.publish_key(north, '_dmarc TXT "v=DMARC1; p=reject; rua=mailto:postmaster@example.org"\n')
        self.receive(north, "forged@example.org")
        north.settings += "reports {\n  send_dmarc = yes\n}\n"
        north.write_conf()
        self.restart(north)
        self.receive(north, "forged@example.org")
        self.pass_days(1)
        (row,) = until("the report is stored", lambda: json.loads(north.cli("reports", "--json").stdout)["dmarc"])
        self.assertEqual((row["count"], row["disposition"], north.names()), (1, "reject", {}))

    def test_without_a_key_nothing_is_sent_and_the_administrator_is_told(self):
        (north,) = self.start("north")
        self.receive(north, "eve@example.net")
        self.pass_days(1)
        self.assertIn("DKIM", until("the check fails", lambda: north.health().get("reports-not-sent"))["problem"])
        self.assertEqual(self.mx.mails, [])
