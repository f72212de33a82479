"""ARC (RFC 8617) in both directions, with dkimpy as the other forwarders and as the judge."""

import functools
import re
import smtplib
import unittest
import uuid

from case import ADA
from nodes import Cluster, until
from support.arc import records_of, seal, sealer_zone, validate
from support.dns_server import DnsServer
from support.filter_servers import Milter
from support.placement import PlacementCase
from support.relay import Relay
from support.sending_node import FAY, Sender, letter

GOOD, STRICT, FRIENDS = "eve@good.example", "eve@strict.example", "friends@example.org"
LIST, GATEWAY, STRANGER = "list.example", "gateway.example", "stranger.example"
PASSED = "dmarc=pass (p=REJECT) header.from=strict.example"
UNANSWERED = "key.unanswered"  # a selector whose lookup fails


def zones():
    return {
        "good.example": '@ TXT "v=spf1 ip4:127.0.0.1 -all"\n_dmarc TXT "v=DMARC1; p=reject"\n',
        "strict.example": '@ TXT "v=spf1 -all"\n_dmarc TXT "v=DMARC1; p=reject"\n',
        "careful.example": '_dmarc TXT "v=DMARC1; p=quarantine"\n',
        LIST: sealer_zone() + f"{UNANSWERED}._domainkey CNAME loop\nloop CNAME {UNANSWERED}._domainkey\n",
        GATEWAY: sealer_zone(),
        STRANGER: sealer_zone(),
    }


def mail(author=GOOD):
    return b"Date: Mon, 1 Jan 2024 12:00:00 +0000\r\n" + letter(uuid.uuid4().hex, author, FRIENDS)


def subject_of(octets):
    return re.search(rb"Subject: (\w+)", octets)[1]


def bring(node, octets, to=FRIENDS, sender=GOOD, service="smtp"):
    with (smtplib.LMTP if service == "lmtp" else smtplib.SMTP)("127.0.0.1", node.port[service], "client.example") as client:
        client.sendmail(sender, [to], octets)


def forwarded(relay, octets):
    return until("the forward arrives", lambda: next((got for _, _, got in relay.mails if subject_of(octets) in got), None))


def set_script(node, user, text):
    node.cli("sieve", "put", user, "main", given=text)
    node.cli("sieve", "activate", user, "main")


class Arc(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.relay = cls.enterClassContext(Relay())
        cls.milter = cls.enterClassContext(Milter())
        dns = cls.enterClassContext(DnsServer(zones()))
        settings = dns.setting + f'spam {{ trusted = {{}} greylist = 0 milters = {{"127.0.0.1:{cls.milter.port}"}} }}\n'
        cls.node = cls.enterClassContext(Cluster("north", make=functools.partial(Sender, settings=settings))).members[0]
        cls.node.add_route("out", cls.relay.port)
        cls.node.cli("route", "use", "--via", "out")
        cls.node.cli("alias", "add", FRIENDS, FAY)
        cls.node.cli("config", "set", "spam.trusted_sealers", LIST.upper(), GATEWAY)
        for domain in ("müller.example", "modern.example"):
            cls.node.cli("domain", "add", domain)
            cls.node.cli("alias", "add", f"info@{domain}", FAY)
        keys = {domain: cls.node.cli("dkim", "rotate", domain).stdout for domain in ("example.org", "xn--mller-kva.example")}
        both = cls.node.cli("dkim", "rotate", "modern.example", "--ed25519").stdout
        keys["modern.example"] = re.search(".*ed25519.*\n", both)[0]
        dns.start(keys)
        cls.records = records_of(cls.node)
        until("the key seals", lambda: b"ARC-Seal" in cls.forward(mail()))

    @classmethod
    def forward(cls, octets, to=FRIENDS, **how):
        bring(cls.node, octets, to, **how)
        return forwarded(cls.relay, octets)

    def attested(self, octets, instance=1, sealer=b"example.org"):
        """Checks that the chain passes and ends with our set; returns the results in that set."""
        status, sets = validate(octets, self.records)
        self.assertEqual((status, len(sets)), ("pass", instance), octets)
        self.assertEqual(sets[0]["as-domain"], sealer)
        return sets[0]["aar-value"].decode().strip()

    def user_with(self, script):
        user = f"{uuid.uuid4().hex}@example.org"
        self.node.cli("user", "add", user, "--password-stdin", given="a long password\n")
        set_script(self.node, user, script)
        return user

    def accepted(self, octets):
        """Returns the header of the message as it is in Ada's INBOX."""
        bring(self.node, octets, ADA, STRICT)
        uid = self.node.uid_of(subject_of(octets).decode())
        with self.node.reading() as client:
            return client.uid("FETCH", str(uid), "BODY.PEEK[HEADER]")[1][0][1].decode()

    def refusal(self, octets):
        with self.assertRaises(smtplib.SMTPDataError) as refused:
            bring(self.node, octets, ADA, STRICT)
        return refused.exception.smtp_code

    # Sealing.

    def test_a_forward_attests_our_results_and_no_forged_ones(self):
        forged = b"Authentication-Results: north.example.org; dmarc=pass header.from=bank.example\r\n"
        self.assertEqual(self.attested(self.forward(forged + mail())),
                         "i=1; north.example.org; arc=none smtp.remote-ip=127.0.0.1; dmarc=pass header.from=good.example; "
                         "spf=pass smtp.mailfrom=good.example; dkim=none")
        self.assertEqual(self.attested(self.forward(forged + mail(), service="lmtp")), "i=1; north.example.org; arc=none")

    def test_a_chain_is_extended_by_smtp_and_lmtp(self):
        for service in ("smtp", "lmtp"):
            self.assertIn("arc=pass", self.attested(self.forward(seal(mail(), STRANGER), service=service), 2))

    def test_submitted_mail_is_sealed_only_if_it_is_forwarded(self):
        direct, by_alias = mail(ADA), mail(ADA)
        self.node.send(direct, [FAY])
        self.node.send(by_alias, [FRIENDS])
        self.assertNotIn(b"ARC-", forwarded(self.relay, direct))
        self.attested(forwarded(self.relay, by_alias))

    def test_a_redirect_keeps_the_results_through_edits_and_local_hops(self):
        user = self.user_with(f'require "editheader"; deleteheader "To"; redirect "{FRIENDS}";')
        self.assertIn("dmarc=pass", self.attested(self.forward(seal(mail(), STRANGER), user), 2))

    def test_the_redirect_of_a_user_with_a_sealed_mailbox_gets_a_set(self):
        user = self.user_with(f'redirect "{FAY}";')
        self.node.cli("seal", "on", user, "--yes", "--password-stdin", given="a long password\n")
        self.assertIn("dmarc=pass", self.attested(self.forward(mail(), user)))

    def test_a_redirect_with_an_added_field_omits_the_local_delivery_fields(self):
        octets = self.forward(mail(), self.user_with(f'require "editheader"; addheader "X-Added" "yes"; redirect "{FAY}";'))
        self.assertIn("dmarc=pass", self.attested(octets))
        self.assertEqual(re.findall(rb"(?m)^(Return-Path|Delivered-To|X-Added):", octets), [b"Delivered-To", b"X-Added"])

    def test_an_author_that_a_script_has_written_is_not_attested(self):
        user = self.user_with('require "editheader"; deleteheader "From"; addheader "From" "boss@good.example"; '
                              f'redirect "{FAY}";')
        self.assertNotIn("pass", self.attested(self.forward(mail(), user)))

    def test_the_set_covers_what_a_milter_and_the_conversion_have_changed(self):
        old = self.enterContext(Relay(offers=()))
        self.node.add_route("old", old.port)
        self.node.cli("route", "use", "old.example", "--via", "old")
        self.node.cli("alias", "add", "old@example.org", "fay@old.example")
        self.addCleanup(setattr, self.milter, "end", self.milter.end)
        self.milter.end = ["bGrüße\r\n".encode(), b"c"]
        octets = seal(mail(), STRANGER)
        bring(self.node, octets, "old@example.org")
        got = forwarded(old, octets)
        self.assertTrue(got.isascii() and b"Hello." not in got)
        self.attested(got, 2)

    def test_the_next_relay_may_add_a_missing_message_id(self):
        self.attested(b"Message-ID: <added@relay.example>\r\n" + self.forward(mail()))

    def test_a_broken_chain_is_marked_once(self):
        got = self.forward(seal(mail(), STRANGER) + b"added\r\n")
        self.assertRegex(got, rb"^ARC-Seal: i=2; a=rsa-sha256; cv=fail;")
        self.assertIn(b"\tarc=fail (body hash did not verify)", got)
        self.assertEqual(validate(got, self.records)[0], "ended")
        self.assertEqual(self.forward(seal(seal(mail(), STRANGER), LIST, status="fail")).count(b"ARC-Seal:"), 2)

    def test_a_chain_ends_at_fifty_sets(self):
        octets = mail()
        for i in range(49):
            octets = seal(octets, STRANGER, selector=f"s{i}")
        full = self.forward(octets)
        self.attested(full, 50)
        self.relay.mails.clear()
        got = self.forward(full)
        self.assertIn(b"\tarc=pass\r\n", got)
        self.assertEqual(got.count(b"ARC-Seal:"), 50)

    def test_a_dns_failure_does_not_end_a_chain(self):
        got = self.forward(seal(mail(), LIST, selector=UNANSWERED))
        self.assertIn(b"arc=fail (DNS lookup failed)", got)
        self.attested(got, 1, LIST.encode())

    def test_the_forwarding_domain_seals_if_it_has_an_rsa_key(self):
        self.attested(self.forward(mail(), "info@xn--mller-kva.example"), sealer=b"xn--mller-kva.example")
        self.attested(self.forward(mail(), "info@modern.example"))

    def test_sealing_can_be_turned_off(self):
        self.node.cli("config", "set", "spam.arc_seal", "no")
        self.addCleanup(self.node.cli, "config", "unset", "spam.arc_seal")
        self.assertNotIn(b"ARC-", self.forward(mail()))

    # Trust.

    def test_a_trusted_seal_overrides_reject_and_quarantine(self):
        for domain in ("strict.example", "careful.example"):
            header = self.accepted(seal(mail(f"eve@{domain}"), LIST, f"dmarc=pass header.from={domain}"))
            self.assertRegex(header, r"dmarc=fail .*\s+arc=pass policy.trusted-sealer=list.example")
            self.assertEqual(re.findall(r"\b(?:ARC|SPF|DMARC)_\w+", header), ["ARC_TRUSTED"])
        until("the trace says why", lambda: "the ARC seal of list.example overrides" in self.node.cli("trace", ADA).stdout)

    def test_a_sealer_without_dmarc_vouches_by_dkim_or_spf(self):
        for results in ("dkim=pass header.d=strict.example", "dkim=pass header.i=@strict.example",
                        f"spf=pass smtp.mailfrom={STRICT}"):
            self.accepted(seal(mail(STRICT), LIST, results))

    def test_later_hops_may_pass_the_message_on_and_trusted_ones_may_change_it(self):
        self.accepted(seal(seal(mail(STRICT), LIST, PASSED), STRANGER))
        self.accepted(seal(seal(seal(mail(STRICT), LIST, PASSED) + b"footer\r\n", GATEWAY), STRANGER))

    def test_nothing_else_overrides_the_policy(self):
        plain = mail(STRICT)
        sealed = seal(plain, LIST, PASSED)
        failed = seal(plain, LIST, "dmarc=fail header.from=strict.example")
        for name, octets in {
            "untrusted": seal(plain, STRANGER, PASSED),
            "a stranger's claim below a trusted seal": seal(seal(plain, STRANGER, PASSED), LIST),
            "recorded failure": failed,
            "edited results": failed.replace(b"dmarc=fail", b"dmarc=pass"),
            "contradiction": seal(plain, LIST, f"{PASSED}; dmarc=fail header.from=strict.example"),
            "another domain": seal(plain, LIST, "dmarc=pass header.from=good.example"),
            "in a comment": seal(plain, LIST, "spf=none (x; dmarc=pass header.from=strict.example )"),
            "changed": sealed + b"added\r\n",
            "changed by a stranger": seal(sealed + b"added\r\n", STRANGER),
            "changed between trusted hops": seal(seal(sealed + b"added\r\n", STRANGER), GATEWAY),
            "second From": b"From: boss@strict.example\r\n" + sealed,
            "incomplete set": b"ARC-Authentication-Results: i=2; x; none\r\n" + sealed,
        }.items():
            with self.subTest(name):
                self.assertEqual(self.refusal(octets), 550)

    def test_mail_is_deferred_while_a_trusted_key_is_unavailable(self):
        self.assertEqual(self.refusal(seal(mail(STRICT), LIST, PASSED, selector=UNANSWERED)), 451)


class OtherNode(PlacementCase):
    names = ("north", "south")
    holder_count = 1

    @classmethod
    def setUpClass(cls):
        cls.dns = cls.enterClassContext(DnsServer(zones()))
        cls.make_member = staticmethod(functools.partial(Sender, settings=cls.dns.setting + "spam { trusted = {} }\n"))
        super().setUpClass()

    def test_the_holder_attests_what_the_receiving_node_has_seen(self):
        relay = self.enterContext(Relay())
        user = self.add_user(on=[self.north])
        self.north.add_route("out", relay.port)
        self.north.cli("route", "use", "--via", "out")
        self.dns.start({"example.org": self.north.cli("dkim", "rotate", "example.org").stdout})
        set_script(self.north, user, f'redirect "{FAY}";')
        until("the key signs", lambda: "signed for example.org" in self.north.cli("send-test", FAY, "--from", ADA).stdout)
        octets = seal(mail(), STRANGER)
        bring(self.south, octets, user)
        status, sets = validate(forwarded(relay, octets), records_of(self.north))
        self.assertEqual(status, "pass")
        self.assertRegex(sets[0]["aar-value"], rb"i=2; south.example.org; arc=pass .*dmarc=pass")


if __name__ == "__main__":
    unittest.main()
