"""Shared mailboxes: what members can do from their own sessions, and that nobody else can."""

import imaplib
import json
import smtplib

from case import ADA, BOB, CLIENT_S, NodeCase, message
from nodes import Member, until
from support.jmap_client import Client
from support.placement import NUMBERS, PlacementCase
from support.sealed_logins import browser_login
from support.sealing import seal


class Server(Member):
    def __init__(self, name):
        super().__init__(name, listeners=("submission", "https"))


def listed(node):
    return {row["address"]: row for row in json.loads(node.cli("shared-mailbox", "list", "--json").stdout)}


def send(client, author, subject, path=None):
    client.sendmail(path or author, [ADA], f"From: {author}\r\nTo: {ADA}\r\nSubject: {subject}\r\n\r\nHello.\r\n")


class OneNode(NodeCase):
    def test_it_has_folders_whether_or_not_the_node_was_running(self):
        self.node.stop()
        self.node.cli("shared-mailbox", "add", "early", "--members", ADA)
        self.node.start()
        self.node.cli("shared-mailbox", "add", "late", "--members", ADA)
        client = self.imap()
        until("both are listed", lambda: len(client.lsub('""', '"Other Users/%/INBOX"')[1]) == 2)


class SharedMailboxes(PlacementCase):
    """Ada and Bob are on both servers; a new mailbox or user is on one."""

    names = ("north", "south")
    holder_count = 1
    make_member = Server

    def setUp(self):
        self.team = f"team{next(NUMBERS)}@example.org"
        self.north.cli("shared-mailbox", "add", self.team, "--name", "Front desk", "--members", f"ada, {BOB},{ADA}")
        self.agree(self.team)
        self.holder, self.other = self.holders(self.team)[0], self.others(self.team)[0]

    def folder(self, name):
        return f'"Other Users/{self.team}/{name}"'

    def subscribed(self, client):
        return [line.decode().split("/")[-1].strip('"') for line in client.lsub('""', self.folder("*"))[1] if line]

    def imap(self, node, user):
        client = node.imap(user)
        self.addCleanup(client.shutdown)
        return client

    def member(self, node, user):
        client = self.imap(node, user)
        until("the folders are listed", lambda: "INBOX" in self.subscribed(client))
        return client

    def smtp(self, node, user):
        client = smtplib.SMTP("127.0.0.1", node.port["submission"], timeout=CLIENT_S)
        self.addCleanup(client.close)
        client.login(user, node.users[user])
        return client

    def set_members(self, *members):
        self.north.cli("shared-mailbox", "set", self.team, "--members", ",".join(members))
        self.await_members(*members)

    def await_members(self, *members):
        for node in self.north, self.south:
            until("the members are known", lambda node=node: sorted(listed(node)[self.team]["members"]) == sorted(members))

    def subjects(self, node, user, name):
        return sorted(node.names(user, self.folder(name)).values())

    def test_each_listed_name_has_a_status_or_says_that_it_has_none(self):
        client = self.member(self.other, ADA)
        self.assertEqual(client.create(self.folder("INBOX/Open"))[0], "OK")
        until("the subfolder is listed", lambda: b"INBOX/Open" in b"".join(self.imap(self.holder, BOB).list('""', "*")[1]))
        for pattern in "%", '"Other Users/%"', f'"Other Users/{self.team}*"':
            for line in client.list('""', pattern)[1]:
                flags, _, name = line.decode().partition(' "/" ')
                has_none = "\\Noselect" in flags or "\\NonExistent" in flags
                self.assertEqual(client.status(name, "(MESSAGES)")[0], "NO" if has_none else "OK", line)

    def test_a_member_can_move_mail_to_the_trash_when_it_is_full(self):
        self.holder.deliver(message("large", "x" * 70 + "\r\n" * 50000), user=self.team)
        self.north.cli("user", "set", self.team, "--quota", "50K")
        client = self.member(self.other, ADA)
        until("it is full", lambda: client.append(self.folder("Drafts"), None, None, message("more"))[0] == "NO")
        client.select(self.folder("INBOX"))
        self.assertEqual(client.uid("MOVE", "1", self.folder("Trash"))[0], "OK")
        self.assertEqual(self.subjects(self.holder, BOB, "Trash"), ["large"])

    def test_mistakes_are_explained_and_change_nothing(self):
        self.north.cli("alias", "add", "sales", ADA)
        for words, error in ((("shared-mailbox", "add", self.team), "already exists"),
                             (("shared-mailbox", "add", ADA), "is a user"),
                             (("user", "invite", self.team), f"the shared mailbox {self.team} already"),
                             (("user", "rename", ADA, self.team), f"the shared mailbox {self.team} already"),
                             (("alias", "add", self.team, ADA), f"the shared mailbox {self.team} already"),
                             (("alias", "set", self.team, "--group", "on"), "is a shared mailbox, not a group"),
                             (("user", "invite", "new", "--groups", self.team), "is a shared mailbox, not a group"),
                             (("shared-mailbox", "add", "sales"), "alias remove"),
                             (("shared-mailbox", "add", "*@example.org"), "cannot contain"),
                             (("shared-mailbox", "add", "new", "--members", "ada,nobody"), "no user nobody"),
                             (("shared-mailbox", "set", ADA, "--members", BOB), "no shared mailbox"),
                             (("shared-mailbox", "set", self.team, "--members", self.team), "cannot be a member"),
                             (("passwd", self.team, "--make-password"), "has no login"),
                             (("app-password", "add", self.team, "phone"), "has no login"),
                             (("login-link", self.team), "has no login")):
            self.assertIn(error, self.north.cli(*words, check=False).stderr, words)
        self.assertNotIn("new@example.org", listed(self.north))
        self.assertEqual(listed(self.north)[self.team],
                         {"address": self.team, "full_name": "Front desk", "members": [ADA, BOB]})
        users = {row["name"]: row["shared_mailbox"] for row in json.loads(self.north.cli("user", "list", "--json").stdout)}
        self.assertEqual((users[self.team], users[ADA]), (True, False))

    def test_members_work_in_it_before_its_first_message(self):
        ada, bob = self.member(self.holder, ADA), self.member(self.other, BOB)
        self.assertEqual(bob.create(self.folder("Done"))[0], "OK")
        until("the new folder is subscribed", lambda: "Done" in self.subscribed(ada))
        self.assertEqual(ada.setacl(self.folder("Done"), ADA, "lr")[0], "NO")
        bob.select(self.folder("INBOX"))
        bob.send(b"i IDLE\r\n")
        bob.readline()
        self.holder.deliver(message("question"), user=self.team)
        self.assertEqual(bob.readline(), b"* 1 EXISTS\r\n")
        self.holder.do("MOVE", "1:*", self.folder("Done"), mailbox=self.folder("INBOX"))
        self.assertEqual(self.subjects(self.holder, BOB, "Done"), ["question"])

    def test_a_sealed_member_on_another_server_sends_as_it(self):
        cleo = self.add_user(on=[self.other])
        seal(self.other, cleo)
        self.north.cli("alias", "add", "help", self.team)
        self.set_members(ADA, cleo)
        self.member(self.other, cleo)
        client = self.smtp(self.holder, cleo)  # the session is passed on
        send(client, self.team, "one")
        send(client, cleo, "private", path=self.team)
        send(client, "help@example.org", "two", path=cleo)
        until("the replies are filed", lambda: self.subjects(self.holder, ADA, "Sent") == ["one", "two"])
        until("the own mail is filed", lambda: list(self.other.names(cleo, "Sent").values()) == ["private"])
        self.assertIn(f"user={self.team} delegate={cleo}", self.other.log())
        self.other.do("COPY", "1:*", self.folder("INBOX"), user=cleo, mailbox="Sent")
        until("the copy is readable", lambda: self.subjects(self.holder, ADA, "INBOX") == ["private"])

    def test_removal_ends_access_in_open_sessions(self):
        reader, sender, staying = self.member(self.south, BOB), self.smtp(self.south, BOB), self.member(self.south, ADA)
        browser = browser_login(self.other, BOB, self.other.users[BOB])

        def status(*words):
            return browser.post("/api/run", {"argv": [*words, self.team]})[0]

        reader.select(self.folder("INBOX"))
        self.assertEqual((status("sieve", "list"), status("app-password", "list")), (200, 403))
        self.set_members(ADA)
        self.assertIn(b"* BYE", reader.readline())
        self.assertRaises(smtplib.SMTPSenderRefused, send, sender, self.team, "late")
        self.assertEqual(status("sieve", "list"), 403)
        self.assertEqual(self.imap(self.south, BOB).select(self.folder("INBOX"))[0], "NO")
        self.assertEqual(staying.select(self.folder("INBOX"))[0], "OK")

    def test_a_delegate_of_a_member_gains_nothing(self):
        boss = self.add_user(on=[self.holder])
        aide = self.add_user(on=[self.holder])
        self.north.cli("delegate", "add", boss, aide)
        self.set_members(boss)
        self.member(self.holder, boss)
        for node in self.holder, self.other:
            node.users[f"{boss}*{aide}"] = node.users[aide]
            for login, account in (f"{boss}*{aide}", self.team), (aide, boss):
                self.assertEqual(self.imap(node, login).select(f'"Other Users/{account}/INBOX"')[0], "NO")
                client = self.smtp(node, login)
                self.assertRaises(smtplib.SMTPSenderRefused, send, client, account, "forged")
                self.assertRaises(smtplib.SMTPDataError, send, client, account, "forged", path=login.split("*")[0])
            browser = browser_login(node, aide, node.users[aide])
            self.assertEqual(browser.post("/api/run", {"argv": ["sieve", "list", boss]})[0], 403)

    def test_changes_on_both_sides_of_a_partition_hold(self):
        cleo = self.add_user()
        self.cluster.cut(self.north, self.south)
        self.north.cli("shared-mailbox", "set", self.team, "--members", f"{ADA},{cleo}")
        self.south.cli("shared-mailbox", "set", self.team, "--members", f"{ADA},{BOB},{cleo}")
        self.cluster.heal_now(self.north, self.south)
        self.await_members(ADA, cleo)
        self.set_members()

    def test_it_takes_over_a_removed_users_mail_only_on_request(self):
        self.team = self.add_user(on=[self.north])
        self.north.deliver(message("old"), user=self.team)
        self.north.cli("user", "remove", self.team)
        self.assertIn("--yes", self.north.cli("shared-mailbox", "add", self.team, check=False).stderr)
        self.north.cli("shared-mailbox", "add", self.team, "--members", ADA, "--yes")
        self.assertEqual(self.subjects(self.north, ADA, "INBOX"), ["old"])
        self.assertRaises(imaplib.IMAP4.error, self.north.imap, self.team)

    def test_it_is_readable_in_a_domain_that_seals_new_users(self):
        self.north.cli("domain", "set", "example.org", "--seal", "on")
        self.addCleanup(self.north.cli, "domain", "set", "example.org", "--seal", "off")
        self.team = "open@example.org"
        self.assertIn("not sealed", self.north.cli("shared-mailbox", "add", self.team, "--members", ADA).stderr)
        self.member(self.north, ADA)
        self.north.deliver(message("plain"), user=self.team)
        until("the member reads it", lambda: self.subjects(self.north, ADA, "INBOX") == ["plain"])

    def test_a_members_laptop_gets_only_that_users_mail_and_name(self):
        self.north.cli("user", "set", ADA, "--name", "Ada Lovelace")
        laptop = Server("laptop")
        self.cluster.members.append(laptop)
        self.cluster.join(laptop, self.north, grants=(ADA,))
        self.addCleanup(laptop.stop)
        self.assertEqual(self.subscribed(self.imap(laptop, ADA)), [])
        self.assertRaises(smtplib.SMTPSenderRefused, send, self.smtp(laptop, ADA), self.team, "from afar")
        for node, team_name in (laptop, self.team), (self.north, "Front desk"):
            client = Client(node, using=["urn:ietf:params:jmap:principals"])
            names = {one["email"]: one["name"] for one in client.call("Principal/get")["list"]}
            self.assertEqual((names[ADA], names[BOB], names[self.team]), ("Ada Lovelace", BOB, team_name))
            for condition, count in ("name", 1), ("email", 0):
                self.assertEqual(len(client.call("Principal/query", filter={condition: "LOVE"})["ids"]), count)
