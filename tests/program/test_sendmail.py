"""posthorn sendmail, run by local accounts and by real mail programs.  tests/package has cron and the systemd unit."""

import email
import email.policy
import json
import os
import secrets
import shutil
import smtplib
import subprocess
import unittest

import namespaces
from case import ADA, BOB, CLIENT_S, PASSWORDS, needs
from nodes import Cluster, Member, until
from support.dns_server import DnsServer
from support.relay import Relay
from support.sealing import seal

ROOT, DAEMON, WEB, UNNAMED = 0, 1, 33, 54321  # WEB is www-data
EVE = "eve@example.net"
LIMITS = "limits { message_max = 1M\nrecipients_hour = 20 }\n"
as_root = unittest.skipUnless(os.geteuid() == 0, "needs root")


def parse(octets):
    return email.message_from_bytes(octets, policy=email.policy.default)


def found(node, subject, user):
    with node.reading(user) as client:
        numbers = client.search(None, "SUBJECT", subject)[1][0].split()
        return [parse(client.fetch(number, "(BODY.PEEK[])")[1][0][1]) for number in numbers]


def run(*words, given="", uid=ROOT, **more):
    return subprocess.run([str(word) for word in words], input=given, text=True, capture_output=True, check=False,
                          timeout=CLIENT_S, user=uid, group=uid, extra_groups=[], **more)


class SendmailCase(unittest.TestCase):
    """Ada is postmaster."""

    @classmethod
    def setUpClass(cls):
        cls.relay = cls.enterClassContext(Relay())
        cls.dns = cls.enterClassContext(DnsServer({"example.org": ""}))
        cls.node = cls.enterClassContext(Member("north", settings=cls.dns.setting + LIMITS, listeners=("submission",)))
        cls.dns.start({"example.org": cls.node.cli("dkim", "rotate", "example.org").stdout})
        cls.node.cli("route", "add", "out", "--host", f"127.0.0.1:{cls.relay.port}", "--tls", "off")
        cls.node.cli("route", "use", "--via", "out")
        cls.program = shutil.copy(cls.node.posthorn, cls.node.folder / "sendmail")  # where every account can run it
        cls.maildrop = cls.node.folder / "data-spool/maildrop"

    def setUp(self):
        self.subject = secrets.token_hex(8)

    def sendmail(self, *words, code=0, **more):
        done = run(self.program, "-C", self.node.conf, *words, **more)
        self.assertEqual(done.returncode, code, done.stderr)
        return done

    def send(self, *words, rest="\ntext\n", **more):
        self.subject = secrets.token_hex(8)
        return self.sendmail(*words, given=f"Subject: {self.subject}\n{rest}", **more)

    def arrived(self, user=ADA):
        (mail,) = until(f"{user} has the message", lambda: found(self.node, self.subject, user))
        return mail

    def relayed(self):
        """Returns the sender, the recipients and the message."""
        ((sender, to, octets),) = until("the relay has the message",
                                        lambda: [mail for mail in self.relay.mails if self.subject.encode() in mail[2]])
        return sender, to, parse(octets)

    def add(self, kind, *words):
        self.node.cli(kind, "add", *words)
        self.addCleanup(self.node.cli, kind, "remove", *words)


@as_root
class Running(SendmailCase):
    def test_mail_for_local_accounts_goes_to_postmaster(self):
        for to in ("root", "Root@localhost", "root@north.example.org", f"root@{os.uname().nodename}", "www-data@example.org"):
            with self.subTest(to):
                self.send(to, uid=WEB)
                mail = self.arrived()
                self.assertEqual((mail["Subject"], mail["Return-Path"]), (self.subject, "<www-data@example.org>"))

    def test_an_alias_or_a_user_overrides_postmaster_but_a_catch_all_does_not(self):
        self.add("alias", "root@example.org", BOB)
        self.add("alias", "postmaster@example.org", ADA)
        self.add("alias", "@example.org", BOB)
        for to, user in (("root", BOB), ("bob", BOB), ("daemon", ADA)):
            self.send(to)
            self.assertEqual(self.arrived(user)["Return-Path"], "<root@example.org>")

    def test_the_message_is_completed_signed_and_traced(self):
        self.send("-ti", "-F", "Müller, J.", "-fnoreply@example.org", uid=WEB,
                  rest=f"To: bob\nBcc: Hidden: Eve\n <{EVE}>;\nReturn-Path: <x@y>\nGrüße\n.\n..\nend")
        sender, to, mail = self.relayed()
        self.assertEqual((sender, to), ("noreply@example.org", [EVE]))
        self.assertEqual([mail[name] for name in ("From", "To", "Bcc", "Return-Path")],
                         ['"Müller, J." <noreply@example.org>', BOB, None, None])
        self.assertEqual(mail.get_content().splitlines(), ["Grüße", ".", "..", "end"])
        self.assertIn("d=example.org", mail["DKIM-Signature"])
        self.assertTrue(mail["Date"].datetime)
        self.assertEqual(self.arrived(BOB)["Message-ID"], mail["Message-ID"].strip())
        until("it is traced", lambda: EVE in self.node.cli("trace", "--message-id", mail["Message-ID"], check=False).stdout)

    def test_a_dot_ends_the_message_and_an_mbox_line_is_dropped(self):
        self.sendmail("-f", "<>", BOB, given=f"\ufeffFrom a Mon Jan  1\r\nSubject: {self.subject}\r\n\r\none\r\n.\r\ntwo\r\n")
        mail = self.arrived(BOB)
        self.assertEqual((mail["Return-Path"], mail.get_content().split()), ("<>", ["one"]))

    def test_an_escaped_mbox_line_is_dropped(self):
        self.sendmail("-t", given=f">From a Mon Jan  1 12:00:00 2024\nTo: {EVE}\nSubject: {self.subject}\n\n>From here\n")
        self.assertEqual(self.relayed()[2].get_content().splitlines(), [">From here"])

    def test_names_in_the_header_get_the_default_domain(self):
        self.send(EVE, rest=f'To: "A <b>" <root> (<c>),\n Eve <{EVE}>\nCc: <bob>\nReply-To: ada\n\n')
        fields = dict(self.relayed()[2].raw_items())
        self.assertEqual([fields[name] for name in ("To", "Cc", "Reply-To")],
                         [f'"A <b>" <root@example.org> (<c>),\r\n Eve <{EVE}>', f"<{BOB}>", ADA])

    def test_names_in_a_folded_field_get_the_default_domain(self):
        self.send(EVE, rest="To: ada,\n\tbob\n\n")
        self.assertEqual(self.relayed()[2]["To"], f"{ADA}, {BOB}")

    def test_resent_mail_goes_only_to_its_new_recipients(self):
        self.send("-t", rest=f"To: old@example.net\nResent-Bcc: {EVE}\n\n")
        _, to, mail = self.relayed()
        self.assertEqual((to, mail["Resent-Bcc"]), ([EVE], None))

    def test_an_account_cannot_send_as_a_user_and_gets_the_message_back(self):
        for words, header, uid in ((["-f", BOB], "", ROOT), ([], "From: Bob <BOB+x@Example.org>\n", WEB),
                                   ([], f"X: y\rFrom: {BOB}\n", UNNAMED), ([], f"Sender: {BOB}\n", WEB),
                                   ([], f"From: {EVE}, {BOB}\n", WEB), (["-f", "root@example.org"], "", WEB)):
            with self.subTest(words=words, header=header):
                done = self.send(*words, EVE, rest=f"{header}\nprecious\n", uid=uid, code=os.EX_NOPERM)
                self.assertIn("local-sender add", done.stderr)
                bounce = self.arrived()
                self.assertEqual(bounce["Subject"], f"Not delivered: {self.subject}")
                self.assertRegex(str(bounce), "(?s)The local account .* may not send as .*precious")
        self.assertFalse([mail for mail in self.relay.mails if b"precious" in mail[2]])

    def test_from_is_rewritten_as_in_submission(self):
        for header, name in (("From: Web Shop", "Web Shop"), ("From: Shop, Web <www-data@example.org>", '"Shop, Web"'),
                             (f"Resent-From: www-data\nFrom: Ada <{ADA}>", "Ada via www-data")):
            self.send(BOB, rest=f"{header}\n", uid=WEB)
            self.assertEqual(self.arrived(BOB)["From"], f"{name} <www-data@example.org>")

    def test_a_sender_at_a_private_host_name_is_rewritten(self):
        for given, sent in (("root@web1", "root@example.org"), ("app@NAS.lan", "app@example.org"),
                            ("bob@[10.0.0.7]", "root@example.org"), ("news@lists.example.org", "news@lists.example.org")):
            self.send("-f", given, EVE, rest=f"From: Cron <{given}>\n")
            sender, _, mail = self.relayed()
            self.assertEqual((sender, mail["From"]), (sent, f"Cron <{sent}>"))

    def test_an_address_that_discards_needs_no_permission(self):
        for alias, sender in ("noreply@example.org", "noreply@example.org"), ("@example.org", "shop@example.org"):
            self.add("alias", alias, ":discard")
            self.send("-f", sender, EVE, uid=WEB)
            self.assertEqual(self.relayed()[0], sender)

    def test_an_address_as_a_display_name_is_quoted(self):
        for name in (ADA, '"ada"@example.org'):
            self.send(BOB, rest=f"From: {name} <{EVE}>\n", uid=WEB)
            self.assertEqual(self.arrived(BOB)["From"].addresses[0].addr_spec, EVE)

    def test_submission_and_vacation_replies_quote_it_too(self):
        self.node.cli("user", "add", "away", "--make-password")
        self.node.cli("sieve", "put", "away", "s",
                      given=f'require "vacation"; vacation :from "{BOB} <away@example.org>" "No.";')
        self.node.cli("sieve", "activate", "away", "s")
        with smtplib.SMTP("127.0.0.1", self.node.port["submission"], "client.example", CLIENT_S) as client:
            client.login(ADA, PASSWORDS[ADA])
            client.sendmail(ADA, [EVE, "away@example.org"],
                            f"From: {BOB} <{ADA}>\nTo: away@example.org\nSubject: {self.subject}\n\ntext\n")
        self.assertEqual(self.relayed()[2]["From"], f'"{BOB}" <{ADA}>')
        self.assertEqual(self.arrived()["From"], f'"{BOB}" <away@example.org>')

    def test_a_permission_is_for_one_account_and_address_until_it_is_removed(self):
        self.add("alias", "shop@example.org", BOB)
        self.node.cli("local-sender", "add", "www-data", "Shop@example.org")
        self.assertEqual(self.node.cli("local-sender", "list").stdout, "www-data as shop@example.org\n")
        self.send(EVE, rest="From: shop+1@example.org\n", uid=WEB)
        self.assertEqual(self.relayed()[0], "shop+1@example.org")
        self.send("-f", BOB, EVE, uid=WEB, code=os.EX_NOPERM)
        self.send("-f", "shop@example.org", EVE, uid=DAEMON, code=os.EX_NOPERM)
        self.node.cli("local-sender", "remove", "www-data", "shop@example.org")
        self.send("-f", "shop@example.org", EVE, uid=WEB, code=os.EX_NOPERM)

    def test_accounts_have_subaddresses_by_the_configured_delimiter(self):
        self.node.cli("config", "set", "recipient_delimiter", "+-")
        self.addCleanup(self.node.cli, "config", "unset", "recipient_delimiter")
        self.send("-f", "www-data-shop@example.org", BOB, uid=DAEMON, code=os.EX_NOPERM)
        self.node.cli("user", "add", "sys@example.org", "--make-password")
        self.send(BOB, uid=3)
        self.assertEqual(self.arrived(BOB)["Return-Path"], "<uid3@example.org>")

    def test_an_account_is_not_the_user_of_the_same_name(self):
        self.node.cli("user", "add", "bin@example.org", "--make-password")
        self.send(BOB, rest="From: root (Cron Daemon)\n", uid=2)
        self.assertEqual(self.arrived(BOB)["From"], "Cron Daemon <bin-local@example.org>")
        self.add("local-sender", "bin", "bin@example.org")
        self.send(BOB, uid=2)
        self.assertEqual(self.arrived(BOB)["Return-Path"], "<bin@example.org>")
        self.node.cli("user", "suspend", "bin@example.org")
        self.send("-f", "bin@example.org", BOB, uid=2, code=os.EX_NOPERM)

    def test_an_unknown_recipient_bounces_and_the_others_get_the_message(self):
        self.send(f"nosuch {BOB}", rest="\nprecious\n", uid=WEB)
        self.assertEqual(self.arrived(BOB)["Subject"], self.subject)
        self.assertRegex(str(self.arrived()), "(?s)Not delivered.*nosuch@example.org.*Our server said: 550.*precious")
        self.assertNotIn("remote server", str(self.arrived()))

    def test_mail_for_a_full_mailbox_is_returned(self):
        full = "full@example.org"
        self.node.cli("user", "add", full, "--make-password")
        self.node.cli("user", "set", full, "--quota", "64K")
        self.assertIn("the mailbox is full", self.send(full, rest="\n" + "text\n" * 20_000, code=73).stderr)
        self.assertEqual(self.arrived()["Subject"], f"Not delivered: {self.subject}")
        self.send(full)

    def test_errors_have_their_exit_codes(self):
        for words in ([], ["-Z", BOB], ["-bd"], ["@x.y"], [BOB, "-f"], ["-F", "a\nBcc: b", BOB], ["-N", "often", BOB]):
            self.send(*words, code=os.EX_USAGE)
        self.send("-t", code=os.EX_DATAERR)
        self.send("nosuch", code=os.EX_NOUSER)
        self.send(BOB, rest="\n" + "line\n" * 300_000, code=os.EX_DATAERR)
        self.send("-C", "/nonexistent", BOB, code=os.EX_CONFIG)
        self.sendmail("-bp", uid=WEB, code=os.EX_NOPERM)
        cut = run("prlimit", "--fsize=10", self.program, "-C", self.node.conf, BOB)
        self.assertEqual(cut.returncode, os.EX_TEMPFAIL)
        until("no file is left", lambda: not any(self.maildrop.iterdir()))

    def test_an_account_over_the_rate_limit_is_held_alone(self):
        self.send(*(f"n{i}@example.net" for i in range(21)), uid=UNNAMED)
        until("postmaster is told", lambda: f"Mail of uid{UNNAMED} is held" in self.node.names().values())
        self.assertIn("n20@example.net", self.sendmail("-bp").stdout)
        self.send(EVE)
        self.relayed()

    def test_the_sender_of_held_mail_is_told(self):
        self.node.cli("local-sender", "add", "daemon", BOB)
        self.addCleanup(self.node.cli, "local-sender", "remove", "daemon", BOB)
        self.send("-f", BOB, *(f"m{i}@example.net" for i in range(21)), uid=DAEMON)
        self.assertEqual(self.arrived(BOB)["Subject"], f"On hold: {self.subject}")

    def test_smtp_on_standard_input(self):
        done = self.sendmail("-bs", uid=WEB, code=os.EX_IOERR, given=(
            f"HELO a\nDATA\nMAIL FROM:<{BOB}>\nRCPT TO:<root>\nDATA\n.\n"
            f"mail from: www-data BODY=8BITMIME\r\nRCPT TO:<bob>\r\nDATA\r\nSubject: {self.subject}\r\n\r\n..a\n.\nb\r\n.\r\n"
            "MAIL FROM:<>\nRCPT TO:<bob>\nDATA\ncut off"))
        self.assertEqual(" ".join(line[:3] for line in done.stdout.splitlines()),
                         "220 250 503 250 250 354 550 250 250 354 250 250 250 354")
        self.assertEqual(self.arrived(BOB).get_content().split(), [".a", ".", "b"])

    def run_program(self, line, uid=WEB):
        """Runs a shell command that is to send Bob a message; $SENDMAIL is the program for this node."""
        home = self.node.folder / self.subject
        home.mkdir()
        os.chown(home, uid, uid)
        (home / "sendmail").write_text(f'#!/bin/sh\nexec {self.program} -C {self.node.conf} "$@"\n')
        (home / "sendmail").chmod(0o755)
        done = run("sh", "-ec", line, given="one\n.\ntwo\n", uid=uid, cwd=home, env={
            "PATH": "/usr/bin:/bin", "HOME": home, "SENDMAIL": home / "sendmail", "SUBJECT": self.subject, "TO": BOB})
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        mail = self.arrived(BOB)
        self.assertEqual(mail.get_content().split()[:3], ["one", ".", "two"])
        return mail

    @needs("php")
    def test_php_sends_mail(self):
        self.run_program("""php -n -d "sendmail_path=$SENDMAIL -t -i" -r '
            exit((int)!mail(getenv("TO"), getenv("SUBJECT"), stream_get_contents(STDIN), [], "-fweb@example.org"));'""")

    @needs("mutt")
    def test_mutt_sends_mail(self):
        self.run_program("""echo "set sendmail='$SENDMAIL -oem -oi' hostname=north.example.org dsn_notify=failure" >.muttrc
            mutt -n -s $SUBJECT bob""")

    @needs("bsd-mailx")
    def test_mailx_sends_mail(self):
        self.run_program('echo "set sendmail=$SENDMAIL" >.mailrc; bsd-mailx -s $SUBJECT $TO')

    @needs("/usr/lib/git-core/git-send-email")
    def test_git_sends_mail(self):
        self.add("local-sender", "www-data", ADA)
        mail = self.run_program(f"""git init -q; git config user.name Ada; git config user.email {ADA}
            git add sendmail; git commit -qm $SUBJECT -m "$(cat)"
            git send-email --smtp-server=$SENDMAIL --envelope-sender=auto --confirm=never --to=$TO -1""")
        self.assertEqual(mail["From"], f"Ada <{ADA}>")


@as_root
class Stopped(SendmailCase):
    def test_mail_waits_in_private_and_is_sent_once_although_a_crash_leaves_its_file(self):
        self.assertEqual(self.sendmail("-bp").stdout, "Mail queue is empty\n")
        self.node.kill()
        self.send(BOB, EVE, uid=WEB, umask=0o077)
        (file,) = self.maildrop.iterdir()
        saved = file.read_bytes()
        for words in (["ls", self.maildrop], ["cat", file], ["rm", "-f", file]):
            self.assertNotEqual(run(*words, uid=DAEMON).returncode, 0, words)
        listed = self.sendmail("-bp").stdout
        self.assertIn(EVE, listed)
        self.assertNotIn(file.name, listed)
        self.assertIn("1 message from sendmail", self.node.health()["maildrop"]["problem"])

        for is_repeat in (False, True):
            if is_repeat:
                self.node.kill()
                file.write_bytes(saved)
                os.chown(file, WEB, -1)
            self.node.start()
            until("all is sent", lambda: self.sendmail("-bp").stdout == "Mail queue is empty\n")
            self.arrived(BOB)
            self.relayed()
        self.assertNotIn("maildrop", self.node.health())

    def test_other_files_are_not_sent_and_delay_no_mail(self):
        self.node.stop()
        self.send(BOB)
        linked, (file,) = self.subject, self.maildrop.iterdir()
        os.link(file, self.node.folder / "second")
        link, fifo, huge, copy = (self.maildrop / (digit * 32) for digit in "1234")
        link.symlink_to(file)
        os.mkfifo(fifo)
        huge.touch()
        os.truncate(huge, 1 << 34)
        shutil.copy(file, copy)
        for path in (file, link, fifo):
            self.addCleanup(path.unlink)
        self.send("-f", BOB, EVE, uid=WEB)
        self.node.start()
        self.assertEqual(self.arrived()["Subject"], f"Not delivered: {self.subject}")
        until("invalid files are gone", lambda: set(self.maildrop.iterdir()) == {file, link, fifo})
        self.assertIn("one link", until("it is reported", lambda: self.node.health().get("maildrop"))["problem"])
        self.assertEqual(found(self.node, linked, BOB), [])


class InCluster(unittest.TestCase):
    def test_mail_reaches_a_sealed_postmaster_from_a_laptop_and_from_a_server_that_does_not_hold_it(self):
        cluster = self.enterContext(Cluster("north", "south"))
        north, south = cluster.members
        laptop = Member("laptop")
        cluster.members.append(laptop)
        cluster.join(laptop, north, grants=(BOB,))
        seal(north, ADA)
        north.cli("user", "move", ADA, "--to", "north")
        north.cli("local-sender", "add", "www-data", BOB)
        for node in (south, laptop):
            until("it has the permission", lambda node=node: json.loads(node.cli("local-sender", "list", "--json").stdout))
            node.cli("sendmail", "root", given=f"Subject: secret of {node.name}\n")
        until("both arrive", lambda: {"secret of south", "secret of laptop"} <= set(north.names().values()))
        self.assertNotIn("secret of south", south.cli("trace", "--json", check=False).stdout)


@as_root
class NameService(unittest.TestCase):
    @unittest.skipIf("POSTHORN_IS_STATIC" in os.environ, "the portable program reads only /etc/passwd (docs/install.md)")
    def test_the_confined_node_knows_an_account_of_systemd(self):
        if refusal := namespaces.refusal():
            self.skipTest(refusal)
        record = json.dumps({"userName": "kiosk", "uid": UNNAMED, "gid": UNNAMED})
        prepare = f"""mount -t tmpfs -o mode=755 none /run; mkdir /run/userdb
            echo '{record}' | tee /run/userdb/kiosk.user >/run/userdb/{UNNAMED}.user
            echo 'passwd: files systemd' >/run/nss; mount --bind /run/nss /etc/nsswitch.conf; exec "$@" """
        node = self.enterContext(Member("north", serve_by=("unshare", "--mount", "sh", "-ec", prepare, "sh")))
        program = shutil.copy(node.posthorn, node.folder / "sendmail")
        self.assertEqual(run(program, "-C", node.conf, ADA, given="Subject: till\n\nclosed\n", uid=UNNAMED).returncode, 0)
        [mail] = until("it has arrived", lambda: found(node, "till", ADA))
        self.assertIn("kiosk", mail["From"])
