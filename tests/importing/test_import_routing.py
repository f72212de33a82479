"""The same addresses and logins at a real Postfix and Dovecot, and at the node that imported them."""

import collections
import contextlib
import imaplib
import json
import os
import pathlib
import re
import smtplib
import tempfile
import unittest

from case import CLIENT_S, NodeCase, message, needs, run_client
from nodes import until
from support import dovecot
from support.ca import Authority
from support.old_host import PASSWORD, OldHost
from support.relay import Relay

MAIN_CF = """
recipient_delimiter = -=
tables = ${config_directory}
mydestination = $myhostname, localhost, Office.Example
alias_maps = hash:$tables/aliases
local_recipient_maps =
luser_relay = cy@example.org
virtual_transport = virtual
virtual_mailbox_base = FOLDER/mail
virtual_uid_maps = static:65534
virtual_gid_maps = static:65534
virtual_mailbox_domains = example.org,
# since the merger
    shop.example
virtual_mailbox_maps = hash:$tables/vmailbox
virtual_alias_domains = hash:$tables/virtual renamed.example
virtual_alias_maps = hash:$tables/virtual, regexp:$(tables)/patterns
    inline:{ {press@example.org = ada@example.org, bob@example.org} }
recipient_canonical_maps = inline:{ a.king@example.org=ada@example.org }
relocated_maps = texthash:$tables/relocated
transport_maps = texthash:$tables/transport
recipient_bcc_maps = inline:{ audited@example.org=cy@example.org }
smtpd_recipient_restrictions = check_recipient_access texthash:$tables/access, reject_unauth_destination
default_transport = smtp:[127.0.0.1]:OUTSIDE
smtp_sasl_password_maps = static:relay:unspeakable
"""
MASTER_CF = """
virtual unix - n n - - virtual
local   unix - n n - - local
error   unix - - n - - error
second  unix n - n - 0 cleanup
  -o syslog_name=second -o { always_bcc = cy@example.org }
"""
TABLES = {
    "vmailbox": """
ada@example.org    ada/Maildir/
bob@example.org    bob/Maildir/
cy@example.org     cy/Maildir/
di@example.org     di/Maildir/
ed@example.org     ada/Maildir/
flo@example.org    flo/Maildir/
job1@example.org   job1/Maildir/
Sales@Example.ORG  ada/Maildir/
@shop.example      bob/Maildir/
attic@example.org  attic/Maildir/
""",
    "virtual": """
Club.Example        ada
@club.example       cy@example.org
chair@club.example  Ada King <ada@example.org>, bob@example.org (deputy)
team@example.org    sales@example.org,
   bob@example.org Friend@outside.example
desk@office.example bob@example.org
di@example.org      di@example.org, bob@example.org
ada-bills@example.org  bob@example.org
ada+news@example.org   cy@example.org
alerts@example.org  root
noreply@example.org devnull@localhost
audited@example.org ada@example.org
*@example.org       bob@example.org
Webmaster           bob@example.org
gaps@example.org    ada@example.org, nobody@example.org
twice@example.org   ada@example.org, desk2@office.example
ping@example.org    pong@example.org, ada@example.org
pong@example.org    ping@example.org
""",
    "patterns": r"""
/^(abuse|security)@/              ada@example.org
/^job.*@example\.org$/            bob@example.org
/^jobs-eu.*@example\.org$/        cy@example.org
/^orders?@(example\.org|shop.example)$/  cy@example.org
/^(.+)@renamed\.example$/         ${1}@example.org
/^case[0-9]+@example\.org$/       ada@example.org
""",
    "aliases": """
Postmaster: root
root:    ada@example.org,
         admin@outside.example
devnull: /dev/null
desk:    ada@example.org
desk2:   ada@example.org
front:   desk@office.example
crew:    desk@office.example, webmaster
owner-crew: root
full@office.example: bob@example.org
staff:   :include:FOLDER/conf/staff
"tickets": "|/bin/cat > /dev/null"
""",
    "staff": "# everyone\nbob@example.org, root\ncy@example.org\n",
    "relocated": "max@example.org max@outside.example\nlou@shop.example lou@outside.example\nmax@club.example nowhere\n",
    "transport": """
closed@shop.example  error:5.1.1 closed for good
void@shop.example    discard:
flo@example.org      discard:silently
erp@shop.example     smtp:[127.0.0.1]:OUTSIDE
""",
    "access": "leaked@club.example REJECT too much spam\ntrap@club.example DISCARD\nbob-private@example.org 450 later\n",
}
CARRIED = {
    "example.org": "ada ADA ada-x ada=x ada+x ada-bills bob di ed flo sales sales-x team alerts noreply press a.king max "
                   "abuse jobs jobs-eu1 order orders nobody webmaster root ada+news",
    "shop.example": "anyone ada security orders lou closed void",
    "club.example": "anyone chair chair-x abuse max leaked trap",
    "renamed.example": "ada team",
    "office.example": "postmaster root root-x staff devnull webmaster desk front crew full anyone",
}
# An address that is treated differently, and what tells the administrator.
NAMED = {"attic@example.org": "attic/Maildir", "case1@example.org": "case[0-9]", "audited@example.org": "recipient_bcc_maps",
         "tickets@office.example": "/bin/cat", "erp@shop.example": "erp@shop", "bob-private@example.org": "450 later",
         "job1@example.org": "job1@example.org: the redirection", "root@old.example.org": "old.example.org: addresses",
         "gus@example.org": "not in virtual_mailbox_maps"}
# Ada gets one copy and the sender no bounce, unlike with Postfix; and the rule that says so.
RULED = {"gaps@example.org": "sends no bounce", "twice@example.org": "gets one copy", "ping@example.org": "close a loop"}
HASHES = {
    "ada": "{SHA256}f8ee85f59a75fdb3a3fbf0941423f26a65a8ed0a5f6d7ff832acd8edf5635499",
    "bob": "{PLAIN.B64}b2xkIHNlY3JldA==",
    "cy": "{PLAIN-MD5}7yQTZEpSOodenzoeGUmVpA==",
    "di": "{CLEARTEXT.HEX}6f6c6420736563726574",
    "ed": "kEyPhe5Ng0kHg",
    "flo": "{LDAP-MD5}ef2413644a523a875e9f3a1e194995a4",
    "job1": "{plain}old secret",
    "gus": "{SSHA}HSYCL/wj3TidZh7HcW3rp+cyG6LsnNmL",
    "hal": "{PLAIN-MD4}68bdad07b92ded9bea6ffadea164b8a1",
}
READERS = [name for name in HASHES if name != "hal"]
SUBJECT = re.compile(rb"^Subject: (\S+)", re.M)


class GrownHost(OldHost):
    def write_files(self):
        super().write_files()
        conf = self.folder / "conf"
        replaced = "|".join(re.findall(r"^\w+", MAIN_CF, re.M))
        (conf / "main.cf").write_text(re.sub(rf"(?m)^({replaced}) =.*", "", (conf / "main.cf").read_text()))
        for name, text in {"main.cf": MAIN_CF, "master.cf": MASTER_CF, **TABLES}.items():
            with (conf / name).open("a") as file:
                file.write(text.replace("FOLDER", str(self.folder)).replace("OUTSIDE", str(self.values["home"])))
            os.utime(conf / name, (1, 1))  # Postfix waits for a new file to settle
        run_client("/usr/sbin/postmap", "-c", conf, f"hash:{conf}/virtual", f"hash:{conf}/vmailbox")
        run_client("/usr/sbin/postalias", "-c", conf, f"hash:{conf}/aliases")
        (self.folder / "users").write_text("".join(f"{name}@example.org:{text}\n" for name, text in HASHES.items()))
        if dovecot.is_24():
            with (self.folder / "dovecot.conf").open("a") as file:
                file.write("auth_allow_weak_schemes = yes\npassdb_default_password_scheme = CRYPT\n")

    def has_finished(self, last_subject):
        log = (self.folder / "postfix.log").read_text()
        queued, removed = (collections.Counter(re.findall(rf"(\w+): {event}", log)) for event in ("message-id=", "removed"))
        return f"message-id=<{last_subject}@" in log and queued <= removed  # Postfix 3.10 also logs what it discards at once


class Server:
    """What a sender and the users see of either server."""

    def __init__(self, test, port, outside):
        self.port, self.outside, self.refusals = port, outside, {}
        self.readers = {name: test.enterContext(self.login(name)) for name in READERS}

    def login(self, name):
        with contextlib.ExitStack() as stack:
            client = stack.enter_context(imaplib.IMAP4("127.0.0.1", self.port["imap"], timeout=CLIENT_S))
            client.login(f"{name}@example.org", PASSWORD)
            stack.pop_all()
        return client

    def send(self, protocol, addresses):
        for address in addresses:
            with protocol("127.0.0.1", self.port[protocol.__name__.lower()], "client.example", timeout=CLIENT_S) as client:
                try:
                    client.sendmail("sender@example.net", [address], message(address))
                except smtplib.SMTPRecipientsRefused as refusal:
                    self.refusals[address] = refusal.recipients[address]
                except smtplib.SMTPDataError as refusal:
                    self.refusals[address] = refusal.smtp_code, refusal.smtp_error

    def outcomes(self, addresses):
        found = collections.defaultdict(list, {address: [code // 100] for address, (code, _) in self.refusals.items()})
        for name, client in self.readers.items():
            if int(client.select()[1][0]):
                for _, header in client.fetch("1:*", "(BODY.PEEK[HEADER])")[1][::2]:
                    found[SUBJECT.search(header)[1].decode()].append(name)
        for _, recipients, text in self.outside.mails:
            found[SUBJECT.search(text)[1].decode()] += recipients
        return {address: found[address] for address in addresses}


@needs("/usr/sbin/postfix")
@needs("dovecot")
@unittest.skipUnless(os.geteuid() == 0, "needs root")
class Routing(NodeCase):
    users = {}
    maxDiff = None

    def test_every_address_and_login_is_carried_over_or_named(self):
        root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="posthorn-host.")))
        old_outside, new_outside = self.enterContext(Relay()), self.enterContext(Relay())
        host = self.enterContext(GrownHost((), old_outside.port, *Authority(root).certify("old.example.org")))
        for link, target in (("etc/postfix", host.folder / "conf"), (host.folder.relative_to("/"), host.folder)):
            (root / link).parent.mkdir(parents=True)
            (root / link).symlink_to(target)
        carried = [f"{name}@{domain}" for domain, names in CARRIED.items() for name in names.split()]
        old = Server(self, host.port, old_outside)
        old.outcomes(())  # creates the Maildirs

        self.node.cli("route", "add", "outside", "--host", f"127.0.0.1:{new_outside.port}", "--tls", "off")
        self.node.cli("route", "use", "--via", "outside")
        doveconf = run_client("doveconf", "-n", "-c", host.folder / "dovecot.conf").decode()
        first, second = (json.loads(self.node.cli("import", "dovecot", "-", "--root", str(root), "--json", given=doveconf,
                                                  check=False).stdout) for _ in range(2))
        named = "\n".join(f"{row['what']}: {row['reason']}" for row in first["not_carried"])
        for text in (*NAMED.values(), "always_bcc", "header_checks", "default_transport", "sasl_password", "PLAIN-MD4"):
            self.assertIn(text, named)
        self.assertNotRegex(named, "unspeakable|syslog_name|queue_directory|recipient_delimiter|sales@|tables:")
        self.assertNotIn("new", [row["state"] for row in second["aliases"]])

        new = Server(self, self.node.port, new_outside)
        old.login("hal").logout()
        self.assertRaises(imaplib.IMAP4.error, new.login, "hal")
        old.send(smtplib.SMTP, [*NAMED, *carried])
        new.send(smtplib.LMTP, [*NAMED, *carried])
        until("Postfix's deliveries", lambda: host.has_finished(carried[-1]))
        expected = old.outcomes(carried)
        self.assertEqual(expected["team@example.org"], ["ada", "bob", "Friend@outside.example"])
        with contextlib.suppress(AssertionError):  # the next line shows the difference
            until("the same deliveries", lambda: new.outcomes(carried) == expected)
        self.assertEqual(new.outcomes(carried), expected)
        was, now = old.outcomes(NAMED), new.outcomes(NAMED)
        self.assertEqual([address for address in NAMED if was[address] == now[address]], [])
        for server in (old, new):
            self.assertIn(b"has moved to max@outside.example", server.refusals["max@example.org"][1])
            self.assertIn(b": closed for good", server.refusals["closed@shop.example"][1])
        self.check_rules(old, new, first["rules"])

    def check_rules(self, old, new, rules):
        old.send(smtplib.SMTP, RULED)
        new.send(smtplib.LMTP, RULED)
        was = {"gaps@example.org": ["ada"], "twice@example.org": ["ada", "ada"], "ping@example.org": [4],
               "Undelivered": ["sender@example.net"]}
        until(lambda: f"Postfix's deliveries: {old.outcomes(was)}", lambda: old.outcomes(was) == was)
        self.assertEqual(new.outcomes(RULED), dict.fromkeys(RULED, ["ada"]))
        self.assertEqual([text for sender, _, text in new.outside.mails if not sender], [])
        for text in RULED.values():
            self.assertIn(text, " ".join(rules))
