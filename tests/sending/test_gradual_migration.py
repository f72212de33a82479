"""A domain whose users move one by one from an old host: Debian's Postfix and Dovecot, or a scripted server."""

import contextlib
import functools
import imaplib
import json
import os
import pathlib
import poplib
import smtplib
import socket
import ssl
import subprocess
import tempfile
import time
import unittest

from case import ADA, CLIENT_S, message, needs
from nodes import Cluster, Member, until
from support.ca import Authority
from support.dns_server import DnsServer
from support.filter_servers import Rspamd
from support.ldap_server import SLAPD, Slapd, person
from support.old_host import MASTER_PASSWORD, PASSWORD, PROGRAMS, OldHost, find
from support.relay import Halt, Relay

SENDER = "sender@example.net"
NAMES = "cy", "di", "ed", "flo", "gus", "hal", "ivy", "jo", "kim", "lou", "max", "ned", "oz", "pat", "rae", "sam", "tom"
OLD_USERS = [f"{name}@example.org" for name in NAMES]
CY, DI, ED, FLO, GUS, HAL, IVY, JO, KIM, LOU, MAX, NED, OZ, PAT, RAE, SAM, TOM = OLD_USERS
BANS = 'limits { wrong_passwords = 2 }\nproxy_protocol { trusted = {"127.0.0.2"} }\n'
NO_USER = "550 5.1.1 no such user"


def letter(sender, subject):
    return message(subject).replace(SENDER.encode(), sender.encode())


class MigrationCase(unittest.TestCase):
    """Ada is postmaster.  All mail for other domains goes to `outside`."""

    @classmethod
    def start(cls, *names, **more):
        make = functools.partial(Member, listeners=("submission", "pop3"), **more)
        cls.outside = cls.enterClassContext(Relay())
        cls.cluster = cls.enterClassContext(Cluster(*names, make=make))
        cls.node = cls.cluster.members[0]
        cls.node.cli("route", "add", "outside", "--host", f"127.0.0.1:{cls.outside.port}", "--tls", "off")
        cls.node.cli("route", "use", "--via", "outside")

    def old_domain(self, name, port=None):
        """Adds the domain NAME.example, and returns its scripted old server."""
        relay = self.enterContext(Relay())
        self.node.cli("domain", "add", f"{name}.example")
        self.node.cli("route", "add", name, "--host", f"127.0.0.1:{port or relay.port}", "--tls", "off")
        self.node.cli("domain", "set", f"{name}.example", "--unknown-via", name, "--old-imap", "none", "--old-pop3", "none")
        return relay

    def smtp(self, kind="smtp"):
        return smtplib.SMTP("127.0.0.1", self.node.port[kind], "client.example", timeout=CLIENT_S)

    def rcpt(self, address):
        with self.smtp() as client:
            client.ehlo()
            client.mail(SENDER)
            code, text = client.rcpt(address)
        return f"{code} {text.decode()}"

    def send(self, to, subject):
        with self.smtp() as client:
            client.sendmail(SENDER, [to], message(subject))

    def submit(self, user, to, subject):
        with self.smtp("submission") as client:
            client.login(user, self.node.users.get(user, PASSWORD))
            client.sendmail(user, [to], letter(user, subject))

    def imap(self, user, password=None, node=None):
        client = imaplib.IMAP4("127.0.0.1", (node or self.node).port["imap"], timeout=CLIENT_S)
        self.addCleanup(client.sock.close)
        self.addCleanup(client.file.close)
        client.login(user, password or self.node.users.get(user, PASSWORD))
        return client

    def await_mail(self, user, subject):
        with self.imap(user) as client:
            return until(f"{user} has '{subject}'", lambda: find(client, subject))

    def refused(self, *words, given=""):
        done = self.node.cli(*words, given=given, check=False)
        self.assertNotEqual(done.returncode, 0, done.stdout)
        return done.stderr

    def state(self, user, node=None):
        users = json.loads((node or self.node).cli("user", "list", "--json").stdout)
        return next((each.get("migration", "done") for each in users if each["name"] == user), None)

    def assert_no_backscatter(self):
        until("the queue is empty", lambda: not json.loads(self.node.cli("queue", "list", "--json").stdout))
        self.assertEqual([mail for mail in self.outside.mails if SENDER in mail[1]], [])


class RealHostCase(MigrationCase):
    nodes = ("north",)

    @classmethod
    def setUpClass(cls):
        if os.geteuid() != 0 or not all(map(os.path.exists, PROGRAMS)):
            raise unittest.SkipTest("needs Debian's postfix, dovecot-imapd and dovecot-pop3d, and to be root")
        folder = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="posthorn-ca.")))
        folder.chmod(0o755)
        authority = Authority(folder)
        cls.start(*cls.nodes, serve_env=authority.env, settings=BANS)
        cls.old = cls.enterClassContext(OldHost(OLD_USERS, cls.node.port["smtp"], *authority.certify("localhost")))
        cls.node.cli("route", "add", "old", "--host", f"localhost:{cls.old.port['smtp']}")
        cls.use_old_host()

    @classmethod
    def use_old_host(cls, host="localhost", tls="implicit"):
        imap, pop3 = (cls.old.port[f"{name}s" if tls == "implicit" else name] for name in ("imap", "pop3"))
        cls.node.cli("domain", "set", "example.org", "--unknown-via", "old", "--old-tls", tls,
                     "--old-imap", f"{host}:{imap}", "--old-pop3", f"{host}:{pop3}")

    def await_old(self, user, subject):
        return until(f"{user} has '{subject}' on the old host", lambda: self.old.find(user, subject))

    def append_old(self, user, *subjects):
        with self.old.imap(user) as client:
            for subject in subjects:
                client.append("INBOX", None, None, message(subject))

    def expunge_old(self, user, uids):
        with self.old.imap(user) as client:
            client.select()
            client.uid("STORE", uids, "+FLAGS", r"\Deleted")
            client.expunge()

    def adoptable_uidvalidity(self, user):
        with self.old.imap(user) as client:
            client.select()
            validity = client.response("UIDVALIDITY")
        until("the mailbox is older than the user will be", lambda: time.time() > int(validity[1][0]) + 1)
        return validity

    def migrate(self, user, *options, password=PASSWORD, node=None):
        return (node or self.node).cli("user", "migrate", user, "--password-stdin", *options, given=password + "\n")

    def assert_ends(self, client):
        with contextlib.suppress(ConnectionResetError):
            client.file.read()


class RealHost(RealHostCase):
    def test_mail_for_a_user_of_the_old_host_keeps_its_sender(self):
        self.send("Cy+Lists@example.org", "by MX")
        self.assertIn(f"Return-Path: <{SENDER}>".encode(), self.await_old(CY, "by MX"))

    def test_the_refusal_of_the_old_host_is_passed_on_at_rcpt(self):
        self.assertRegex(self.rcpt("nobody@example.org"), "^550 5.1.1 .*virtual mailbox table")
        with self.assertRaises(smtplib.SMTPRecipientsRefused):
            self.submit(ADA, "typo@example.org", "to nobody")
        self.assertRegex(self.rcpt("somebody@example.com"), "^550 5.7.1")

    def test_every_way_in_leads_to_the_old_host(self):
        self.node.cli("alias", "add", "team@example.org", ADA, CY)
        self.node.cli("domain", "add", "second.example", "--alias-of", "example.org")
        self.node.cli("user", "add", "away@example.org", "--make-password")
        self.node.cli("sieve", "put", "away@example.org", "away", given=f'redirect "{CY}";')
        self.node.cli("sieve", "activate", "away@example.org", "away")
        self.node.deliver(message("by LMTP"), user=CY)
        self.submit(ADA, CY, "by submission")
        self.send("team@example.org", "by an alias")
        self.send("cy@second.example", "by a domain alias")
        self.send("away@example.org", "by Sieve")
        for subject in ("by LMTP", "by submission", "by an alias", "by a domain alias", "by Sieve"):
            self.await_old(CY, subject)

    def test_a_refusal_after_data_goes_to_postmaster_or_to_a_local_sender(self):
        self.send(CY, "refuse me first")
        self.assertRegex(self.await_mail(ADA, "refuse me first"), b"X-Not-Delivered-To: cy@example.org; 550.*not wanted")
        self.submit(ADA, CY, "refuse me too")
        self.assertIn(b"Action: failed", self.await_mail(ADA, "refuse me too"))
        self.assert_no_backscatter()

    def test_mail_that_the_old_host_relays_back_does_not_loop(self):
        self.send("stray@example.org", "there and back")
        kept = self.await_mail(ADA, "there and back")
        self.assertIn(b"5.4.6 routing loop", kept)
        self.assertEqual(kept.count(b"(Postfix)"), 1)
        self.assert_no_backscatter()
        self.assertNotIn("status=bounced", (self.old.folder / "postfix.log").read_text())

    def test_a_catch_all_gets_only_what_the_old_host_does_not_know(self):
        self.node.cli("alias", "add", "@example.org", ADA)
        self.addCleanup(self.node.cli, "alias", "remove", "@example.org")
        self.send(CY, "private")
        self.await_old(CY, "private")
        for name in ("anybody", "stray", "postmaster"):
            self.send(f"{name}@example.org", f"caught {name}")
            self.assertNotIn(b"X-Not-Delivered-To", self.await_mail(ADA, f"caught {name}"))
        self.assertIsNone(find(self.imap(ADA), "private"))

    def test_imap_and_pop3_sessions_are_passed_on(self):
        self.addCleanup(self.use_old_host)
        large = message("large", ("x" * 70 + "\r\n") * 10000)
        for n, tls in enumerate(("implicit", "starttls", "auto"), 1):
            self.use_old_host(tls=tls)
            with self.imap(DI) as client:
                self.assertNotIn("AUTH=SCRAM-SHA-256", client.capabilities)
                self.assertIn(b"SNIPPET=FUZZY", client.untagged_responses["CAPABILITY"][-1])
                client.append("INBOX", None, None, large)
                self.assertEqual(find(client, "large"), large)
            with contextlib.closing(poplib.POP3("127.0.0.1", self.node.port["pop3"], CLIENT_S)) as client:
                client.user(DI)
                client.pass_(PASSWORD)
                self.assertEqual(client.stat()[0], n)
                client.quit()
        self.assertEqual(self.old.find(DI, "large"), large)
        self.assertEqual(self.state(DI), "waiting")

    def test_commands_sent_with_the_login_reach_the_old_host(self):
        client = socket.create_connection(("127.0.0.1", self.node.port["imap"]), CLIENT_S)
        with client, client.makefile("rb") as replies:
            client.sendall(f'a LOGIN {DI} "{PASSWORD}"\r\nb SELECT INBOX\r\nc LOGOUT\r\n'.encode())
            self.assertRegex(replies.read(), rb"(?s)\na OK \[CAPABILITY .*\nb OK .*\nc OK ")

    def test_a_wrong_password_adds_no_user(self):
        with self.assertRaisesRegex(imaplib.IMAP4.error, "AUTHENTICATIONFAILED"):
            self.imap(ED, "wrong")
        self.refused("user", "migrate", ED, "--password-stdin", given="wrong\n")
        self.assertIsNone(self.state(ED))

    def test_wrong_passwords_for_the_old_host_lead_to_a_ban(self):
        for password in ("wrong", f"{PASSWORD}\r\nx NOOP"):
            with socket.create_connection(("127.0.0.1", self.node.port["imap"]), CLIENT_S, ("127.0.0.2", 0)) as plain:
                plain.sendall(b"PROXY TCP4 192.0.2.7 127.0.0.1 1 143\r\na STARTTLS\r\n")
                with plain.makefile("rb") as replies:
                    next(line for line in replies if line.startswith(b"a OK"))
                with ssl._create_unverified_context().wrap_socket(plain) as client, client.makefile("rb") as replies:
                    client.sendall(f"b LOGIN {ED} {{{len(password)}+}}\r\n{password}\r\n".encode())
                    self.assertIn(b"b NO", replies.readline())
        until("the address is banned", lambda: "192.0.2.7" in self.node.cli("bans", "list").stdout)

    def test_a_certificate_for_another_name_fails_the_login_and_a_health_check(self):
        self.addCleanup(self.use_old_host)
        self.use_old_host(host="127.0.0.1")
        with self.assertRaisesRegex(imaplib.IMAP4.error, "UNAVAILABLE"):
            self.imap(DI)
        self.assertIn("certificate", self.node.health()["old-server-login"]["problem"])
        self.node.cli("domain", "set", "example.org", "--any-certificate")
        self.imap(DI).logout()
        self.assertNotIn("old-server-login", self.node.health())

    def test_a_user_of_the_old_host_sends_and_gets_bounces_there(self):
        self.outside.refusals["gone@example.com"] = NO_USER
        self.submit(FLO, ADA, "on the first day")
        self.submit(FLO, "gone@example.com", "will bounce")
        self.await_mail(ADA, "on the first day")
        self.assertIn(b"Action: failed", self.await_old(FLO, "will bounce"))
        with self.smtp("submission") as client:
            client.login(FLO, PASSWORD)
            self.assertEqual(client.mail(CY)[0], 553)

    def test_a_suspended_user_is_not_passed_on(self):
        client = self.imap(LOU)
        self.node.cli("user", "suspend", LOU)
        self.assert_ends(client)
        with self.assertRaisesRegex(imaplib.IMAP4.error, "AUTHENTICATIONFAILED"):
            self.imap(LOU)

    def test_a_move_keeps_the_password_and_the_uids_and_ends_sessions(self):
        self.append_old(GUS, "one", "two")
        validity = self.adoptable_uidvalidity(GUS)
        client = self.imap(GUS)
        self.migrate(GUS, "--master", "admin", "--copy-only", password=MASTER_PASSWORD)
        self.assertIn("user migrate", self.refused("user", "rename", GUS, "gustav@example.org"))
        client.select()
        client.store("1", "+FLAGS", r"\Deleted")
        client.expunge()
        self.append_old(GUS, "three")
        told = json.loads(self.migrate(GUS, "--master", "admin", "--json", password=MASTER_PASSWORD).stdout)
        self.assertEqual(told, {"user": GUS, "migration": "done", "imported": 1, "present": 2})
        self.assert_ends(client)
        self.send(GUS, "four")
        self.node.users[GUS] = PASSWORD
        self.assertEqual(self.node.names(GUS), {2: "two", 3: "three", 4: "four"})
        with self.node.reading(GUS) as client:
            self.assertEqual(client.response("UIDVALIDITY"), validity)
        self.assertIsNone(self.old.find(GUS, "four"))

    def test_repeated_imports_reuse_no_uid_of_the_old_host(self):
        sources = {KIM: ("maildir", str(self.old.folder / "mail/kim/Maildir")),
                   MAX: ("imap", f"127.0.0.1:{self.old.port['imap']}", "--password-stdin")}
        for user in sources:
            self.append_old(user, "one")
        for user, source in sources.items():
            self.adoptable_uidvalidity(user)
            self.cluster.add_user(user)
            bring = functools.partial(self.node.cli, "import", *source, "--user", user, given=PASSWORD + "\n")
            bring()
            self.append_old(user, "two", "three")
            self.expunge_old(user, "2:3")
            bring()
            self.send(user, "here")
            self.append_old(user, "four", "five")
            bring()
            self.assertEqual(self.node.names(user), {1: "one", 4: "here", 100006: "four", 100007: "five"})

    def test_the_copy_of_a_password_opens_nothing_before_the_move(self):
        self.imap(NED.upper()).logout()
        self.node.cli("delegate", "add", ADA, NED)
        with self.assertRaisesRegex(imaplib.IMAP4.error, "UNAVAILABLE"):
            self.imap(f'"{ADA}*{NED}"')
        self.node.cli("user", "set", NED, "--on-old-server", "off")
        self.imap(f'"{ADA}*{NED}"').logout()

    def test_a_sealed_user_reads_and_sends_and_is_moved(self):
        self.append_old(OZ, "to be sealed")
        self.cluster.add_user(OZ, PASSWORD)
        self.node.cli("seal", "on", OZ, "--password-stdin", "--yes", given=PASSWORD + "\n")
        self.node.cli("user", "set", OZ, "--on-old-server", "on")
        self.submit(OZ, OZ, "a note")
        self.await_mail(OZ, "a note")
        self.migrate(OZ)
        self.assertEqual(sorted(self.node.names(OZ).values()), ["a note", "to be sealed"])

    @needs(SLAPD)
    def test_ldap_verifies_the_password_only_after_the_move(self):
        ldap = self.enterContext(Slapd())
        ldap.change(person("pat", userPassword="in LDAP"), person(TOM, mail="thomas@example.org"))
        ldap.connect(self.node)
        self.addCleanup(self.node.cli, "config", "unset", "ldap.base")
        self.node.cli("ldap", "sync")
        self.imap(TOM).logout()  # the old host gets the uid, which is not the address
        self.assertIsNone(self.state(TOM))
        self.submit(PAT, PAT, "a note")
        self.await_mail(PAT, "a note")
        self.assertNotIn("no password", self.migrate(PAT).stderr)
        self.assertTrue(find(self.imap(PAT, "in LDAP"), "a note"))
        with self.assertRaisesRegex(imaplib.IMAP4.error, "AUTHENTICATIONFAILED"):
            self.imap(PAT)

    def test_a_repeated_move_fetches_late_mail_and_deletes_nothing(self):
        self.append_old(HAL, "early")
        self.migrate(HAL)
        self.expunge_old(HAL, "1")
        self.append_old(HAL, "late")
        self.node.cli("user", "rename", HAL, "harold@example.org")
        self.migrate("harold@example.org", "--as", HAL)
        self.node.users["harold@example.org"] = PASSWORD
        self.assertEqual(sorted(self.node.names("harold@example.org").values()), ["early", "late"])

    def test_a_user_who_was_copied_earlier_can_stay_on_the_old_host(self):
        self.append_old(IVY, "copied")
        self.node.cli("user", "add", IVY, "--make-password")
        self.node.cli("import", "maildir", str(self.old.folder / "mail/ivy/Maildir"), "--user", IVY)
        self.node.cli("user", "set", IVY, "--on-old-server", "on")
        self.send(IVY, "meanwhile")
        self.await_old(IVY, "meanwhile")
        self.migrate(IVY)
        self.node.users[IVY] = PASSWORD
        self.assertEqual(sorted(self.node.names(IVY).values()), ["copied", "meanwhile"])

    def test_a_move_continues_the_import_of_the_files(self):
        maildir = self.old.folder / "mail/rae/Maildir"
        self.append_old(RAE, "expunged")
        with self.old.imap(RAE) as client:
            for folder, subject in (("Work", "one"), ("Work", "two"), ("Work.Sub", "below"), ("Gone", "kept")):
                client.create(folder)
                client.append(folder, None, None, message(subject))
        (maildir / ".Work/new/1700000000.M1.old").write_bytes(message("no UID yet"))
        self.cluster.add_user(RAE, PASSWORD)
        bring = functools.partial(self.node.cli, "import", "maildir", str(maildir), "--user", RAE)
        bring()
        bring("--folder", "Backup")
        self.node.deliver(message("only here"), user=RAE)
        self.node.cli("user", "set", RAE, "--on-old-server", "on")
        self.expunge_old(RAE, "1")
        with self.imap(RAE) as client:
            client.select("Work")
            client.store("1", "+FLAGS", r"\Deleted")
            client.store("2:3", "+FLAGS", r"(\Flagged urgent)")
            client.close()
            client.rename("Work", "Done")
            client.delete("Gone")
        notes = self.migrate(RAE).stderr
        self.assertIn("note: Gone: mail that was imported from files is kept", notes)
        self.assertNotRegex(notes, "note: (INBOX|Work|Done)")
        bring()
        self.assertEqual(list(self.node.names(RAE).values()), ["only here"])
        with self.imap(RAE) as client:
            self.assertEqual(client.select("Work")[0], "NO")
            for folder, count in (("Gone", b"1"), ("Backup", b"1"), ("Backup/Work", b"3"), ("Done/Sub", b"1"), ("Done", b"2")):
                self.assertEqual(client.select(folder)[1], [count], folder)
            self.assertEqual(client.uid("SEARCH", "FLAGGED KEYWORD urgent")[1], [b"2 3"])

    def test_a_move_keeps_other_files_with_the_same_uidvalidity(self):
        self.append_old(SAM, "welcome", "own")
        validity = int(self.adoptable_uidvalidity(SAM)[1][0])
        other = self.old.folder / "other"
        (other / "cur").mkdir(parents=True)
        (other / "dovecot-uidlist").write_text(f"3 V{validity} N3\n1 :welcome\n2 :foreign\n")
        for subject in ("welcome", "foreign"):
            (other / f"cur/{subject}:2,").write_bytes(message(subject))
        self.cluster.add_user(SAM, PASSWORD)
        self.node.cli("import", "maildir", str(other), "--user", SAM)
        self.node.cli("user", "set", SAM, "--on-old-server", "on")
        self.assertIn("note: INBOX: mail that was imported from files is kept", self.migrate(SAM).stderr)
        self.assertEqual(sorted(self.node.names(SAM).values()), ["foreign", "own", "welcome"])

    def crash_while_switching(self, user):
        """False if the switch was over before the node was killed; the user is then back on the old host."""
        words = self.node.posthorn, "-c", self.node.conf, "user", "migrate", user, "--password-stdin"
        with subprocess.Popen(words, text=True, stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT) as command:
            command.stdin.write(PASSWORD + "\n")
            command.stdin.close()
            next(line for line in command.stdout if line.startswith("Switching"))
            self.node.kill()
        self.node.start()
        if self.state(user) == "switching":
            return True
        self.node.cli("user", "set", user, "--on-old-server", "on")
        return False

    def test_after_a_crash_in_the_switch_mail_waits_until_the_command_is_repeated(self):
        self.append_old(JO, "before")
        self.assertTrue(any(self.crash_while_switching(JO) for _ in range(5)))
        self.assertIn("migration-unfinished", self.node.health())
        with self.assertRaisesRegex(imaplib.IMAP4.error, "UNAVAILABLE"):
            self.imap(JO)
        self.send(JO, "during")
        self.append_old(JO, "last")
        self.migrate(JO)
        self.node.cli("queue", "retry", check=False)
        self.await_mail(JO, "during")
        self.node.users[JO] = PASSWORD
        names = self.node.names(JO)
        _, last, during = sorted(names)  # the restart has raised the floor
        self.assertEqual(names, {1: "before", last: "last", during: "during"})
        with self.imap(JO) as client:
            uidvalidity = client.status("INBOX", "(UIDVALIDITY)")[1][0].split()[-1].rstrip(b")").decode()
        if f" V{uidvalidity} " in (self.old.folder / "mail/jo/Maildir/dovecot-uidlist").read_text():
            self.assertEqual(last, 2, "a mailbox that keeps its UIDVALIDITY keeps its UIDs")
        self.assertIsNone(self.old.find(JO, "during"))


class TwoNodes(RealHostCase):
    nodes = "north", "south"

    def await_replication(self, user):
        def refs(node):
            return [ref for ref in node.refs() if ref.startswith(("refs/cluster ", f"refs/mail/{user} "))]

        until("both servers have the same state", lambda: refs(self.node) == refs(self.cluster.members[1]))

    def test_a_user_whom_another_server_holds_sends_and_is_moved(self):
        south = self.cluster.members[1]
        self.append_old(KIM, "old mail")
        self.imap(KIM).logout()
        self.node.cli("user", "move", KIM, "--to", "south.example.org")
        until("south knows the user", lambda: self.state(KIM, south) == "waiting")
        client = self.imap(KIM, node=south)
        self.submit(KIM, MAX, "by the holder")
        self.await_old(MAX, "by the holder")
        self.migrate(KIM)
        self.assert_ends(client)
        until("south serves the user", lambda: self.state(KIM, south) == "done")
        self.send(KIM, "new mail")
        self.await_mail(KIM, "old mail")
        self.await_mail(KIM, "new mail")

    def test_later_imports_on_any_node_avoid_the_uids_of_the_old_host(self):
        south = self.cluster.members[1]
        self.append_old(CY, "first")
        validity = self.adoptable_uidvalidity(CY)
        self.migrate(CY, "--copy-only")
        self.append_old(CY, "expunged", "second")
        self.expunge_old(CY, "2")
        self.await_replication(CY)
        self.migrate(CY, "--copy-only", node=south)
        self.append_old(CY, "third")
        self.await_replication(CY)
        self.migrate(CY)
        self.node.users[CY] = PASSWORD
        names = self.node.names(CY)
        self.assertEqual(names.pop(1), "first")
        self.assertEqual(sorted(names.values()), ["second", "third"])
        self.assertGreater(min(names), 100000)
        with self.node.reading(CY) as client:
            self.assertEqual(client.response("UIDVALIDITY"), validity)

    def test_a_move_during_a_partition_is_completed_by_repeating_it(self):
        north, south = self.cluster.members[:2]
        self.append_old(DI, "before")
        self.await_replication(DI)
        self.cluster.cut(north, south)
        try:
            self.assertIn("south.example.org is not connected", self.migrate(DI).stderr)
            self.imap(DI, node=south).logout()
            north.deliver(message("north"), user=DI)
            south.deliver(message("south"), user=DI)
            self.await_old(DI, "south")
        finally:
            self.cluster.heal_now(north, south)
        self.await_replication(DI)
        self.migrate(DI)
        north.users[DI] = PASSWORD
        until(lambda: north.names(DI), lambda: sorted(north.names(DI).values()) == ["before", "north", "south"])

    def test_mail_from_a_laptop_reaches_the_old_host(self):
        self.imap(ED).logout()
        laptop = Member("laptop", listeners=("submission",))
        self.cluster.members.append(laptop)
        self.cluster.join(laptop, self.node, grants=[ADA])
        with smtplib.SMTP("127.0.0.1", laptop.port["submission"], "client.example", timeout=CLIENT_S) as client:
            client.login(ADA, laptop.users[ADA])
            client.sendmail(ADA, [ED, FLO], letter(ADA, "from the laptop"))
        self.await_old(ED, "from the laptop")
        self.await_old(FLO, "from the laptop")


class ScriptedHost(MigrationCase):
    @classmethod
    def setUpClass(cls):
        cls.start("north")

    def test_only_a_refusal_of_the_recipient_is_permanent_and_answers_are_cached(self):
        old = self.old_domain("moody")
        for stage, reply in (("RCPT", "450 4.2.0 later"), ("MAIL", "550 5.7.1 no"), ("CONNECT", "554 5.7.1 go away")):
            old.answers[stage].append(reply)
            self.assertRegex(self.rcpt("cy@moody.example"), "^451 4.4.1")
        self.assertIn("relay-unreachable", self.node.health())
        self.assertRegex(self.rcpt("cy@moody.example"), "^250")
        self.assertRegex(self.rcpt("CY@moody.example"), "^250")
        self.assertRegex(self.rcpt("postmaster@moody.example"), "^250")
        self.assertEqual(old.connections, 4)

    def test_a_block_of_this_node_bounces_nothing_and_fails_the_route_test(self):
        old = self.old_domain("wary")
        for reply in ("554 5.7.1 Client host rejected: Access denied", "550 relay not permitted", "550 you are in an RBL",
                      "550 Administrative prohibition", "550 5.7.1 no", "550 by policy"):
            old.refusals = {f"{name}@wary.example": reply for name in ("cy", "postmaster")}
            self.assertRegex(self.rcpt("cy@wary.example"), "^451 4.4.1")
        self.assertIn("by policy", self.refused("route", "test", "wary"))
        self.submit(ADA, "cy@wary.example", "patient")
        until("it is deferred", lambda: "by policy" in self.node.cli("queue", "list").stdout)
        old.refusals = {}
        self.node.cli("route", "test", "wary")
        self.node.cli("queue", "retry")
        self.assertIn(b"Subject: patient", old.wait(1)[0][2])

    def test_a_refusal_in_unknown_words_stands_if_others_are_accepted(self):
        self.old_domain("wordy").refusals["cy@wordy.example"] = "550 has left us"
        self.assertEqual(self.rcpt("cy@wordy.example"), "550 5.1.0 has left us")

    def test_queued_mail_fails_if_only_its_recipient_is_refused(self):
        old = self.old_domain("picky")
        old.refusals = {"cy@picky.example": "550 Invalid recipient",
                        "di@picky.example": "554 5.7.1 Recipient address rejected: Access denied"}
        self.assertRegex(self.rcpt("di@picky.example"), "^451")  # postmaster may be exempt from a block
        self.node.cli("user", "add", "ed@picky.example", "--password-stdin", given=PASSWORD + "\n")
        self.node.cli("domain", "set", "picky.example", "--on-old-server", "on")
        self.node.cli("alias", "add", "team@picky.example", *old.refusals)
        self.send("team@picky.example", "for leavers")
        self.await_mail(ADA, "for leavers")
        self.assert_no_backscatter()
        self.assertRegex(self.rcpt("di@picky.example"), "^554 5.7.1")

    def test_queued_mail_outlasts_a_block_at_any_command(self):
        old = self.old_domain("stern")
        blocks = {"MAIL": ["550 Access denied"] * 3,  # for the callout, the message and the test address
                  "RCPT": ["550 5.7.23 SPF fail"] * 2, "TEXT": ["554 5.7.1 Data command rejected"],
                  "DATA": ["550 5.7.1 rejected by DMARC policy for example.org"]}
        for n, (stage, replies) in enumerate(blocks.items()):
            old.answers[stage] = replies
            self.submit(ADA, "cy@stern.example", stage)
            until(f"it arrives after a block at {stage}",
                  lambda n=n: self.node.cli("queue", "retry", check=False) and len(old.mails) > n)

    def test_mail_that_fails_dmarc_there_is_reported_holds_up_no_other_and_outlasts_a_crash(self):
        old = self.old_domain("strict")
        old.answers["DATA"] = ["550 5.7.1 rejected by DMARC policy for example.org"]
        self.submit(ADA, "cy@strict.example", "unaligned")
        until("it is reported", lambda: "DMARC policy" in self.node.cli("status", check=False).stdout)
        self.submit(ADA, "di@strict.example", "other")
        self.assertIn(b"Subject: other", old.wait(1)[0][2])
        until("that is recorded", lambda: "di@strict.example" not in self.node.cli("queue", "list").stdout)
        self.node.kill()
        self.node.start()
        until("it arrives", lambda: self.node.cli("queue", "retry", check=False)
              and any(b"Subject: unaligned" in mail[2] for mail in old.mails))
        until("the queue is empty", lambda: "strict.example" not in self.node.cli("queue", "list").stdout)

    def test_a_temporary_block_fails_the_route_test(self):
        self.old_domain("soft").answers["RCPT"].append("454 4.7.1 Relay access denied")
        self.assertIn("Relay access denied", self.refused("route", "test", "soft"))

    def test_a_silent_old_server_delays_only_its_own_recipients(self):
        halt = Halt(NO_USER)
        self.old_domain("slow").answers["RCPT"].append(halt)
        self.addCleanup(halt.go.set)
        with self.smtp() as first, self.smtp() as second:
            for client in (first, second):
                client.ehlo()
                client.mail(SENDER)
                client.putcmd("RCPT TO:<cy@slow.example>")
            until("the old server is asked", halt.came.is_set)
            self.send(ADA, "meanwhile")
            halt.go.set()
            self.assertEqual([first.getreply()[0], second.getreply()[0]], [550, 550])

    def test_a_route_to_this_node_does_not_loop(self):
        self.old_domain("mirror", self.node.port["smtp"])
        self.assertRegex(self.rcpt("cy@mirror.example"), "^451")
        self.assertIn("routing loop", self.node.cli("status", check=False).stdout)

    def test_a_full_mailbox_does_not_send_mail_to_the_catch_all(self):
        self.old_domain("full").refusals["cy@full.example"] = "552 5.2.2 over quota"
        self.node.cli("alias", "add", "@full.example", ADA)
        self.assertEqual(self.rcpt("cy@full.example"), "552 5.2.2 over quota")

    def test_a_catch_all_whose_targets_are_unknown_too_does_not_loop(self):
        self.old_domain("empty").refusals = {f"{name}@empty.example": NO_USER for name in ("cy", "di", "ed")}
        self.node.cli("alias", "add", "@empty.example", "di@empty.example", "ed@empty.example")
        self.node.cli("alias", "add", "postmaster@empty.example", ADA)
        self.send("cy@empty.example", "for nobody")
        self.await_mail(ADA, "for nobody")
        self.assert_no_backscatter()

    def test_queued_mail_follows_a_user_who_is_added(self):
        old = self.old_domain("queued")
        old.answers["DATA"] = ["451 4.3.0 later"] * 100
        self.send("cy@queued.example", "queued")
        self.node.cli("user", "add", "cy@queued.example", "--password-stdin", given=PASSWORD + "\n")
        self.await_mail("cy@queued.example", "queued")

    def test_a_migration_ends_only_when_no_user_is_left(self):
        self.old_domain("ending")
        self.node.cli("user", "add", "cy@ending.example", "--password-stdin", given=PASSWORD + "\n")
        self.node.cli("domain", "set", "ending.example", "--on-old-server", "on")
        self.assertIn("ending.example (old server: route ending)", self.node.cli("domain", "list").stdout)
        with self.assertRaisesRegex(imaplib.IMAP4.error, "UNAVAILABLE"):
            self.imap("cy@ending.example")
        self.assertIn("--unknown-via none", self.refused("route", "remove", "ending"))
        self.assertIn("still on the old server", self.refused("domain", "set", "ending.example", "--unknown-via", "none"))
        self.assertIn("route add", self.refused("domain", "set", "ending.example", "--unknown-via", "direct"))
        self.node.cli("domain", "set", "ending.example", "--unknown-via", "none", "--on-old-server", "off")
        self.node.cli("route", "remove", "ending")
        self.assertEqual(self.rcpt("di@ending.example"), "550 5.1.1 no such user here")
        self.imap("cy@ending.example").logout()


class Junk(MigrationCase):
    def test_junk_is_passed_on_with_its_verdict(self):
        dns = self.enterClassContext(DnsServer({"client.example": ""}))
        rspamd = self.enterClassContext(Rspamd())
        rspamd.answer = {"action": "add header"}
        self.start("north", settings=f'{dns.setting}spam {{\ntrusted = {{}}\nrspamd = "http://127.0.0.1:{rspamd.port}"\n}}\n')
        old = self.old_domain("junk")
        self.send("cy@junk.example", "cheap watches")
        (sender, to, text), = old.wait(1)
        self.assertEqual((sender, to), (SENDER, ["cy@junk.example"]))
        self.assertIn(b"X-Spam: Yes", text)


if __name__ == "__main__":
    unittest.main()
