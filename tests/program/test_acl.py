"""A user shares some mailboxes with others (RFC 4314), who open them as USER*WHO with their own password."""

import imaplib
import poplib

from case import ADA, BOB, CLIENT_S, PASSWORDS, NodeCase, message

TEAM = "team@example.org"
TEAM_AS_BOB = f"{TEAM}*{BOB}"


class Acl(NodeCase):
    users = PASSWORDS | {TEAM: "tea for two"}
    listeners = ("pop3",)

    def login(self, name, password):
        """Returns a logged-in IMAP client, or None."""
        client = imaplib.IMAP4("127.0.0.1", self.node.port["imap"], timeout=CLIENT_S)
        self.addCleanup(client.shutdown)
        try:
            client.login(name, password)
        except imaplib.IMAP4.error as error:
            self.assertIn("AUTHENTICATIONFAILED", str(error))
            return None
        return client

    def owner(self):
        return self.login(TEAM, self.users[TEAM])

    def share(self, mailbox, who, rights):
        """Shares a new mailbox with one message."""
        owner = self.owner()
        self.ok(owner.create(mailbox))
        self.addCleanup(self.forget, mailbox)
        self.ok(owner.append(mailbox, "", None, message("to share")))
        self.ok(owner.setacl(mailbox, who, rights))
        return owner

    def forget(self, mailbox):
        self.owner().delete(mailbox)

    def test_access_can_be_revoked_at_the_limit_on_entries(self):
        self.node.cli("user", "add", "club@example.org", "--password-stdin", given="a full house\n")
        self.addCleanup(self.node.cli, "user", "remove", "--with-mail", "club@example.org")
        owner = self.login("club@example.org", "a full house")
        for n in range(500):
            self.ok(owner.create(f"box{n}"))
            for who in ADA, BOB:
                self.ok(owner.setacl(f"box{n}", who, "lrs"))
        self.assertIn(b"[LIMIT]", owner.setacl("INBOX", BOB, "lrs")[1][0])
        self.ok(owner.deleteacl("box0", BOB))
        self.node.cli("share", "remove", "club@example.org", "box0", ADA)
        self.assertNotRegex(self.ok(owner.getacl("box0"))[0], b"ada|bob")

    def test_a_person_sees_what_is_shared_with_them(self):
        self.deliver(message("private"), TEAM)
        self.assertIsNone(self.login(TEAM_AS_BOB, PASSWORDS[BOB]))
        self.share("plans", "bob", "lrs")
        client = self.login(TEAM_AS_BOB, PASSWORDS[BOB])
        self.assertIn(b" ACL RIGHTS=kxte", self.ok(client.capability())[0])
        self.assertEqual([line.split()[-1] for line in self.ok(client.list())], [b'"INBOX"', b'"plans"'])
        self.assertEqual(self.ok(client.select(readonly=True)), [b"0"])
        self.assertEqual(self.select(client, "plans"), 1)
        self.assertIn(b"Subject: to share", self.stored(client, 1))
        self.assertEqual(self.ok(client.myrights("plans")), [b'"plans" lrs'])
        self.ok(client.uid("STORE", "1", "+FLAGS", "(\\Seen)"))
        self.assertEqual(client.uid("STORE", "1", "+FLAGS", "(\\Deleted)")[0], "NO")
        self.assertEqual(client.select("Sent")[0], "NO")
        for name, password in ((TEAM_AS_BOB, PASSWORDS[ADA]), (f"{TEAM}*{ADA}", PASSWORDS[ADA])):
            self.assertIsNone(self.login(name, password), name)

    def test_uids_are_reported_only_with_the_read_right(self):
        self.share("plans", BOB, "lr")
        owner = self.share("dropbox", BOB, "li")
        self.deliver(message("to hand in"), BOB)
        for rights in ("li", "lri"):
            self.ok(owner.setacl("dropbox", BOB, rights))
            for name, source, target in ((TEAM_AS_BOB, "plans", "dropbox"), (BOB, "INBOX", f'"Other Users/{TEAM}/dropbox"')):
                with self.subTest(rights=rights, login=name):
                    client = self.login(name, PASSWORDS[BOB])
                    self.ok(client.select(source, readonly=True))
                    replies = self.ok(client.append(target, "", None, message("handed in"))) + self.ok(client.copy("1", target))
                    self.assertEqual([b"UID " in reply for reply in replies], ["r" in rights] * 2, replies)
        self.assertEqual(self.select(owner, "dropbox"), 9)

    def test_it_ends_when_the_owner_says_so(self):
        owner = self.share("plans", BOB, "lr")
        client = self.login(TEAM_AS_BOB, PASSWORDS[BOB])
        self.ok(client.select("plans", readonly=True))
        self.ok(owner.deleteacl("plans", BOB))
        with self.assertRaisesRegex(imaplib.IMAP4.abort, "no longer shared with you"):
            client.uid("FETCH", "1", "(FLAGS)")
        self.assertIsNone(self.login(TEAM_AS_BOB, PASSWORDS[BOB]))
        self.assertIn(f"user={TEAM} delegate={BOB}", self.node.log().rpartition("delegate-refused ")[2])

    def test_it_is_for_imap_alone(self):
        self.share("plans", BOB, "lrswipkxtea")
        client = poplib.POP3("127.0.0.1", self.node.port["pop3"], timeout=CLIENT_S)
        self.addCleanup(client.close)
        client.user(TEAM_AS_BOB)
        with self.assertRaises(poplib.error_proto):
            client.pass_(PASSWORDS[BOB])

    def test_rights_outlive_a_restart(self):
        self.share("plans", BOB, "lrs")
        self.node.stop()
        self.node.start()
        self.assertEqual(self.select(self.login(TEAM_AS_BOB, PASSWORDS[BOB]), "plans"), 1)
