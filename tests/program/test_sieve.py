"""posthorn sieve, and what users' scripts do with inbound mail."""

import imaplib
import json
import smtplib

from case import ADA, BOB, CLIENT_S, PASSWORDS, NodeCase, message
from node import Node

EVE, KIM = "eve@example.org", "kim@example.org"


class Scripts(NodeCase):
    users = PASSWORDS | {EVE: "orange sky", KIM: "purple rain"}

    def put(self, script, user=ADA, name="main"):
        self.node.cli("sieve", "put", user, name, given=script)
        self.node.cli("sieve", "activate", user, name)
        self.addCleanup(self.node.cli, "sieve", "activate", user, "-")

    def reader(self, user):
        client = imaplib.IMAP4("127.0.0.1", self.node.port["imap"], timeout=CLIENT_S)
        self.addCleanup(client.shutdown)
        client.login(user, self.users[user])
        return client

    def subjects(self, user=ADA, mailbox="INBOX"):
        """{subject: flags}, or None if there is no such mailbox."""
        client = self.reader(user)
        if client.select(f'"{mailbox}"', readonly=True)[0] != "OK":
            return None
        found = {}
        for uid in self.uids(client):
            line = next(line[9:].decode() for line in self.stored(client, uid).splitlines() if line.startswith(b"Subject: "))
            flags = self.ok(client.uid("FETCH", str(uid), "(FLAGS)"))[0].split(b"FLAGS (")[1].rstrip(b")").split()
            found[line] = b" ".join(flag for flag in flags if flag != b"\\Recent").decode()
        return found

    def test_lines_may_end_in_cr(self):
        self.put('# of an old Mac\rrequire ["fileinto", "mailbox"];\rfileinto :create "Mac";\r', user=KIM, name="mac")
        self.addCleanup(self.node.cli, "sieve", "remove", KIM, "mac")
        self.addCleanup(self.node.cli, "sieve", "activate", KIM, "-")
        self.deliver(message("sorted"), KIM)
        self.assertEqual(self.subjects(KIM, "Mac"), {"sorted": ""})

    def test_scripts_are_kept(self):
        cli = self.node.cli
        self.assertEqual(cli("sieve", "list", BOB).stdout, "")
        script = 'require "fileinto";\r\nfileinto "Grüße";\r\n'
        file = self.node.folder / "my.sieve"
        file.write_text(script, newline="")
        self.assertIn("sieve activate", cli("sieve", "put", BOB, "in the office", str(file)).stdout)
        cli("sieve", "put", BOB, "away", given="keep;")
        self.assertEqual(cli("sieve", "get", BOB, check=False).returncode, 1)
        cli("sieve", "activate", BOB, "in the office")
        self.assertEqual(cli("sieve", "get", BOB).stdout.encode(), script.replace("\r\n", "\n").encode())  # in text mode
        self.assertEqual(json.loads(cli("sieve", "list", BOB, "--json").stdout),
                         [{"name": "away", "active": False, "octets": 5},
                          {"name": "in the office", "active": True, "octets": len(script.encode())}])
        self.assertEqual(cli("sieve", "list", BOB).stdout, "away\nin the office (active)\n")
        cli("sieve", "remove", BOB, "in the office")
        self.assertEqual(cli("sieve", "list", BOB).stdout, "away\n")
        for words in (("activate", BOB, "none"), ("get", BOB, "none"), ("remove", BOB, "none"), ("list", "nobody")):
            refused = cli("sieve", *words, check=False)
            self.assertEqual(refused.returncode, 1, words)
            self.assertRegex(refused.stderr, "no (script|user)")

    def test_folders_are_found_as_other_programs_write_them(self):
        client = self.reader(KIM)
        for mailbox in ('"&ANw-ber"', "Clubs/Chess"):
            self.ok(client.create(mailbox))
        for number, (written, mailbox) in enumerate((("&ANw-ber", "&ANw-ber"), ("INBOX.Clubs.Chess", "Clubs/Chess"),
                                                     ("Clubs.Chess", "Clubs/Chess"), ("Clubs.Old", "INBOX"))):
            self.put(f'require "fileinto";\nfileinto "{written}";\n', KIM)
            self.deliver(message(f"written {number}"), KIM)
            self.assertIn(f"written {number}", self.subjects(KIM, mailbox), written)
        self.put('require ["fileinto", "mailbox"];\nfileinto :create "&AMQ-pfel";\n', KIM)
        self.deliver(message("apples"), KIM)
        self.assertIn("apples", self.subjects(KIM, "&AMQ-pfel"))  # and not "&-AMQ-pfel"

    def test_a_day_begins_when_it_does_where_the_machine_is(self):
        with Node(users=PASSWORDS, serve_env={"TZ": "<+1345>-13:45"}) as node:
            node.cli("sieve", "put", ADA, "main", given='require ["date", "imap4flags"];\n'
                                                        'if currentdate "zone" "+1345" { addflag "east"; }\n')
            node.cli("sieve", "activate", ADA, "main")
            with smtplib.LMTP("127.0.0.1", node.port["lmtp"]) as client:
                client.sendmail("sender@example.net", [ADA], message("now"))
            client = imaplib.IMAP4("127.0.0.1", node.port["imap"], timeout=CLIENT_S)
            self.addCleanup(client.shutdown)
            client.login(ADA, PASSWORDS[ADA])
            client.select()
            self.assertEqual(client.search(None, "KEYWORD", "east")[1], [b"1"])

    def test_a_script_with_a_fault_is_not_stored(self):
        cli = self.node.cli
        for words in (("put", BOB, "wrong"), ("check",)):
            refused = cli("sieve", *words, given="keep;\nfileinto;\n", check=False)
            self.assertEqual(refused.returncode, 1)
            self.assertIn("line 2", refused.stderr)
        self.assertNotIn("wrong", cli("sieve", "list", BOB).stdout)
        self.assertEqual(cli("sieve", "check", given="keep;\n").returncode, 0)

    def test_mail_is_sorted_before_it_is_acknowledged(self):
        self.put('require ["fileinto", "copy", "imap4flags", "mailbox"];\n'
                 'if header :contains "Subject" "news" { fileinto :create :flags "\\\\Seen" "Lists/News"; }\n'
                 'elsif header :contains "Subject" "both" { fileinto :copy "Archive"; }\n'
                 'elsif header :contains "Subject" "spam" { discard; }\n'
                 'elsif header :contains "Subject" "lost" { fileinto "There is none"; }\n')
        for subject in ("news", "both", "spam", "lost", "other"):
            self.deliver(message(subject))
        self.assertEqual(self.subjects(mailbox="Lists/News"), {"news": "\\Seen"})
        self.assertEqual(self.subjects(mailbox="Archive"), {"both": ""})
        self.assertEqual(list(self.subjects()), ["both", "lost", "other"])
        self.assertIn(b"Lists/News", b"".join(self.ok(self.imap().lsub())))

    def test_each_user_has_an_own_script(self):
        self.put('discard;\n', user=EVE)
        with smtplib.SMTP("127.0.0.1", self.node.port["smtp"], local_hostname="client.example") as client:
            self.assertEqual(client.sendmail("sender@example.net", [EVE, BOB], message("for two")), {})
        self.assertNotIn("for two", self.subjects(EVE))
        self.assertIn("for two", self.subjects(BOB))

    def test_a_refusal_comes_in_the_reply(self):
        self.put('require "reject";\nif header :contains "Subject" "offer" { reject "Please write no\r\nsuch offers."; }\n',
                 user=EVE)
        for port, kind in (("smtp", smtplib.SMTP), ("lmtp", smtplib.LMTP)):
            with kind("127.0.0.1", self.node.port[port], local_hostname="client.example") as client:
                with self.assertRaises((smtplib.SMTPDataError, smtplib.SMTPRecipientsRefused)) as refused:
                    client.sendmail("sender@example.net", [EVE], message("an offer"))
                self.assertRegex(str(refused.exception), r"550.*5\.7\.1.*Please write no +such offers\.")
        self.assertNotIn("an offer", self.subjects(EVE))

    def test_a_header_that_is_changed_changes_nothing_else(self):
        self.put('require ["editheader", "fileinto", "copy"];\nfileinto :copy "Archive";\naddheader "X-Looked" "yes";\n'
                 'deleteheader "Message-ID";\n', user=EVE)
        self.deliver(message("changed"), EVE)
        client = self.reader(EVE)
        self.select(client, "Archive")
        before = self.stored(client, self.uids(client)[-1])
        self.select(client)
        after = self.stored(client, self.uids(client)[-1])
        self.assertIn(b"X-Looked: yes\r\n", after)
        self.assertEqual(after.replace(b"X-Looked: yes\r\n", b""),
                         before.replace(b"Message-ID: <changed@example.net>\r\n", b""))

    def test_the_active_script_counts_as_included(self):
        self.put('require ["editheader", "include"];\naddheader "X-Ran" "yes";\ninclude :once "main";\n', user=EVE)
        self.deliver(message("included once"), EVE)
        client = self.reader(EVE)
        self.select(client)
        self.assertEqual(self.stored(client, self.uids(client)[-1]).count(b"X-Ran: yes\r\n"), 1)

    def test_what_came_before_is_known(self):
        self.put('require "duplicate";\nif duplicate { discard; }\n', user=EVE)
        for _ in range(2):
            self.deliver(message("again and again"), EVE)
        client = self.reader(EVE)
        self.select(client)
        self.assertEqual(len(self.uids(client, "SUBJECT", '"again and again"')), 1)

    def test_a_script_that_fails_loses_nothing_and_is_told_once(self):
        self.node.cli("sieve", "put", EVE, "other", given="keep;\n")
        self.put('require ["include", "fileinto"];\ninclude "other";\nfileinto "Archive";\n', user=EVE)
        self.node.cli("sieve", "remove", EVE, "other")
        for subject in ("one", "two"):
            self.deliver(message(subject), EVE)
        client = self.reader(EVE)
        self.select(client)
        for subject in ("one", "two", "Your mail filter does not work"):
            self.assertEqual(len(self.uids(client, "SUBJECT", f'"{subject}"')), 1, subject)
        self.assertRegex(self.node.log(), f"sieve-failed user={EVE} ")
