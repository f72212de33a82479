"""Commands about a user's mail, given on a server that does not hold the user."""

import base64
import json
import os
import pathlib
import smtplib
import socket
import tempfile

from case import ADA, message
from nodes import until
from support.placement import PlacementCase
from support.relay import Relay
from support.sending_node import EVE, Sender, letter
from support.web_session import Browser

PASSWORD = "a long first password"
NEW_PASSWORD = "a long second password"


def ask(member, *words):
    return json.loads(member.cli(*words, "--json").stdout)


def large_message(subject):
    """Takes several frames between the nodes."""
    return f"Subject: {subject}\r\n\r\n".encode() + base64.encodebytes(os.urandom(200_000)).replace(b"\n", b"\r\n")


class RemoteCase(PlacementCase):
    @staticmethod
    def make_member(name):
        return Sender(name, listeners=("https",))

    def setUp(self):
        self.user = self.add_user(password=PASSWORD)
        self.holder, self.other = self.holders(self.user)[0], self.others(self.user)[0]

    def deliver(self, *messages):
        self.holder.deliver(*messages, user=self.user)
        self.settle(self.user, len(messages))

    def refusal(self, *words, given=""):
        done = self.other.cli(*words, given=given, check=False)
        self.assertEqual(done.returncode, 1, (words, done.stderr))
        return done.stderr

    def seal(self, user):
        self.other.cli("seal", "on", user, "--yes", "--password-stdin", given=PASSWORD + "\n")

    def route_to(self, port):
        self.north.add_route("out", port)
        self.north.cli("route", "use", "--via", "out")
        until("all nodes have the route",
              lambda: len({member.cli("route", "list").stdout for member in self.running()}) == 1)


class OneHolder(RemoteCase):
    names = ("north", "south")
    holder_count = 1

    def neighbour(self):
        """Returns a new user on the same holder."""
        return until("a user is placed there",
                     lambda: self.holders(user := self.add_user(password=PASSWORD)) == [self.holder] and user)

    def test_a_command_is_audited_only_where_it_was_given(self):
        self.other.cli("search", self.user, "anything")
        for node in self.holders(self.user):
            entries = until("it has the entry", lambda node=node: ask(node, "audit", "--search", f"search {self.user}"))
            self.assertEqual([entry["node"] for entry in entries], [f"{self.other.name}.example.org"])

    def test_mail_is_shown_recovered_and_purged(self):
        self.deliver(message("first"))
        uid = str(self.holder.uid_of("first", self.user))
        self.assertIn("Subject: first", self.other.cli("show", self.user.upper(), "INBOX", uid).stdout)
        self.assertTrue(ask(self.other, "log", self.user))
        self.holder.do("STORE", uid, "+FLAGS", r"(\Deleted)", user=self.user)
        self.holder.do("EXPUNGE", uid, user=self.user)
        self.assertEqual(len(ask(self.other, "deleted", self.user)), 1)
        self.other.cli("undelete", self.user)
        self.settle(self.user, 1)
        self.other.cli("purge", self.user, "INBOX", str(self.holder.uid_of("first", self.user)))
        self.settle(self.user, 0)

    def test_input_errors_and_exit_codes_are_passed(self):
        self.other.cli("sieve", "put", self.user, "main", given="keep;\n")
        self.assertEqual(self.holder.cli("sieve", "get", self.user, "main").stdout, "keep;\n")
        self.assertIn("Nowhere", self.refusal("share", "add", self.user, "Nowhere", ADA))
        refused = self.other.cli("share", "add", self.user, "INBOX", ADA, "--rights", "read", check=False)
        self.assertEqual(refused.returncode, 64)
        self.assertIn("there is no user", self.refusal("log", "nobody@example.org"))

    def test_a_suggested_command_names_the_callers_configuration(self):
        refusal = self.refusal("seal", "off", self.user, "--password-stdin", given=PASSWORD + "\n")
        self.assertIn(f"posthorn -c {self.other.conf} seal on", refusal)

    def test_an_export_is_imported_again(self):
        self.deliver(*(large_message(f"large {n}") for n in range(3)))
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.other.cli("export", "maildir", self.user, str(folder / "mail"))
        copy, small = self.neighbour(), self.neighbour()
        (folder / "all").write_text(f"{folder / 'mail'},{copy}\n")
        self.other.cli("import", "maildir", "--all", str(folder / "all"))
        self.settle(copy, 3)
        self.other.cli("user", "set", small, "--quota", "300K")
        self.assertIn("quota", self.refusal("import", "maildir", str(folder / "mail"), "--user", small))

    def test_a_background_import_is_listed_and_canceled(self):
        silent = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        self.other.cli("import", "start", f"127.0.0.1:{silent.getsockname()[1]}", "--user", self.user, "--password-stdin",
                       given="old\n")
        self.other.cli("import", "cancel", self.user)
        until("it has ended", lambda: [each["state"] for each in ask(self.other, "import", "list")] == ["cancelled"])
        self.assertIn("no import", self.refusal("import", "cancel", self.user))

    def test_a_test_message_is_sent_by_the_holder(self):
        self.route_to(self.enterContext(Relay()).port)
        self.assertIn("Sent:", self.other.cli("send-test", EVE, "--from", self.user).stdout)
        self.other.cli("alias", "add", "postmaster@example.org", "admin@example.net")  # the system account sends
        self.addCleanup(self.other.cli, "alias", "remove", "postmaster@example.org")
        self.assertIn("Sent:", self.other.cli("send-test", EVE).stdout)

    def test_new_logins_of_a_sealed_user_get_the_key(self):
        self.seal(self.user)
        self.deliver(message("private"))
        self.assertIn("is sealed", self.refusal("passwd", self.user, "--password-stdin", given=NEW_PASSWORD + "\n"))
        self.assertIn("is sealed", self.refusal("delegate", "add", self.user, ADA))
        self.other.cli("passwd", self.user, "--password-stdin", given=f"{NEW_PASSWORD}\n{PASSWORD}\n")
        app = self.other.cli("app-password", "add", self.user, "phone", "--password-stdin", given=NEW_PASSWORD + "\n")
        for password in NEW_PASSWORD, app.stdout.strip():
            self.holder.users[self.user] = password
            until("the login opens the mail", lambda: list(self.holder.names(self.user).values()) == ["private"])
        self.assertEqual(self.other.cli("app-password", "remove", self.user, "phone").stderr, "")
        self.assertEqual(self.other.cli("logout", self.user).stderr, "")
        self.assertTrue(ask(self.other, "user", "list", self.user)[0]["sealed"])

    def test_the_console_cannot_borrow_an_open_key(self):
        self.seal(self.user)
        self.other.cli("user", "set", ADA, "--admin", "on")
        browser = Browser(self.other)
        browser.post("/api/login", {"link": self.other.cli("login-link", ADA).stdout.strip().partition("#link=")[2]})
        self.assertTrue(browser.run("seal", "status", self.user, "--json")[1]["out"]["open"])
        self.assertIn("needs the user's password", browser.run("app-password", "add", self.user, "phone")[1]["errors"])
        self.other.cli("app-password", "add", self.user, "phone")

    def test_a_sealed_domain_seals_new_users_on_their_holder(self):
        self.north.cli("domain", "set", "example.org", "--seal", "on")
        self.addCleanup(self.north.cli, "domain", "set", "example.org", "--seal", "off")
        self.holder = self.south
        self.assertTrue(ask(self.south, "seal", "status", self.neighbour())["sealed"])

    def test_a_user_is_removed_with_the_mail(self):
        self.deliver(message("first"))
        uid = str(self.holder.uid_of("first", self.user))
        self.other.cli("user", "remove", self.user, "--with-mail")
        self.assertIn("there is no user", self.refusal("user", "list", self.user))
        self.refusal("show", self.user, "INBOX", uid)

    def test_commands_follow_a_user_who_is_moved_and_then_removed(self):
        self.deliver(message("first"))
        show = ("show", self.user, "INBOX", str(self.holder.uid_of("first", self.user)))
        self.place(self.user, self.other)
        self.assertIn("Subject: first", self.holder.cli(*show).stdout)
        self.holder.cli("user", "remove", self.user)
        for member in self.running():
            until("the mail is found", lambda member=member: "Subject: first" in member.cli(*show, check=False).stdout)

    def test_no_server_gives_away_the_mail_of_a_removed_user(self):
        self.deliver(message("private"))
        self.seal(self.user)
        self.holder.cli("user", "remove", self.user)
        until("both know", lambda: self.other.cli("user", "list", self.user, check=False).returncode)
        for member in (self.other, self.holder):
            for words, reason in ((("user", "invite"), "has left mail"), (("shared-mailbox", "add"), "has left mail"),
                                  (("shared-mailbox", "add", "--yes"), "has been sealed")):
                self.assertIn(reason, member.cli(*words, self.user, check=False).stderr, (member.name, words))
        self.other.cli("user", "invite", "newcomer@example.org")

    def test_without_a_holder_only_the_directory_can_be_changed(self):
        sealed = self.neighbour()
        self.seal(sealed)
        self.addCleanup(self.cluster.heal_now, self.other, self.holder)
        self.addCleanup(self.holder.start)
        self.holder.stop()
        until("the link is down", lambda: not self.other.is_linked(self.holder))
        for words in (("log", self.user), ("user", "remove", self.user, "--with-mail"), ("passwd", sealed, "--make-password"),
                      ("app-password", "add", sealed, "phone"), ("seal", "status"), ("share", "list"), ("queue", "list")):
            self.assertIn(f"is on {self.holder.name}", self.refusal(*words))
        self.assertIn("may have a removed user's mail", self.refusal("user", "invite", "doubtful@example.org"))
        self.other.cli("shared-mailbox", "add", "--yes", "doubtful@example.org")
        self.other.cli("passwd", self.user, "--make-password")
        self.assertIn("removed later", self.other.cli("logout", sealed).stderr)
        self.assertIsNone(ask(self.other, "user", "list", sealed)[0]["sealed"])

        self.addCleanup(self.other.start)
        self.other.stop()
        self.assertRegex(self.refusal("sieve", "list", self.user), f"is on {self.holder.name}.*start this node")
        self.other.cli("app-password", "add", self.user, "phone")


class TwoHolders(RemoteCase):
    def everywhere(self, expected, found):
        for member in self.running():
            until(lambda member=member: f"{member.name} has {expected}: {found(member)}",
                  lambda member=member: found(member) == expected)

    def rows_of_user(self, member, *words):
        return [row for row in ask(member, *words) if row["user"] == self.user]

    def test_sizes_are_those_of_the_holders(self):
        self.deliver(message("first"), message("second"))
        self.everywhere([2], lambda member: [user["messages"] for user in ask(member, "user", "list", "--sort", "-disk")
                                             if user["name"] == self.user])
        self.assertIn("over quota", self.other.cli("user", "set", self.user, "--messages", "1").stderr)
        self.assertEqual(ask(self.other, "split")["unreadable"], 0)

    def test_a_shorter_retention_counts_each_message_once(self):
        self.deliver(message("first"))
        self.holder.do("STORE", "1:*", "+FLAGS", r"(\Deleted)", user=self.user)
        self.holder.do("EXPUNGE", "1:*", user=self.user)
        self.everywhere(1, lambda member: ask(member, "config", "set", "keep_deleted", "0", "--dry-run")["messages"])

    def test_a_share_is_listed_once(self):
        self.other.cli("share", "add", self.user, "INBOX", ADA)
        self.everywhere(1, lambda member: len(self.rows_of_user(member, "share", "list")))

    def test_a_sealed_user_is_listed_once(self):
        self.seal(self.user)
        self.everywhere(1, lambda member: len(self.rows_of_user(member, "seal", "status")))

    def test_the_queue_is_listed_and_changed(self):
        closed = self.enterContext(socket.socket())
        closed.bind(("127.0.0.1", 0))
        self.route_to(closed.getsockname()[1])
        with smtplib.SMTP("127.0.0.1", self.holder.port["submission"], local_hostname="laptop.example") as client:
            client.login(self.user, PASSWORD)
            for name in "bca":
                client.sendmail(self.user, f"{name}@example.net", letter(name, self.user))

        def page(member):
            found = ask(member, "queue", "list", self.user, "--sort", "to", "--offset", "1", "-n", "1")
            return found["total"], [row["subject"] for row in found["rows"]]

        def states(member):
            return sorted(row["to"][0]["state"] for row in self.rows_of_user(member, "queue", "list"))

        self.everywhere(3, lambda member: len(states(member)))
        self.everywhere((3, ["b"]), page)
        first = ask(self.other, "queue", "list", self.user, "--sort", "to")[0]["id"][:10]
        until("it is shown", lambda: "subject: a\n" in self.other.cli("queue", "show", first).stdout)
        self.assertIn("a@example.net  dropped", self.other.cli("queue", "drop", first, check=False).stdout)
        self.other.cli("queue", "hold", self.user, check=False)  # it exits with 1 if the sending node is slow
        self.everywhere(2, lambda member: states(member).count("held"))
        self.assertEqual([row["to"][0]["text"] for row in self.rows_of_user(self.other, "queue", "retry", "--deferred")],
                         ["stays on hold"] * 2)
        self.assertEqual(len(self.rows_of_user(self.other, "queue", "retry")), 2)
        self.everywhere(0, lambda member: states(member).count("held"))


class LostHolder(RemoteCase):
    def test_the_other_holder_answers_and_reports_the_filters(self):
        self.holder.cli("sieve", "put", self.user, "main", given=f'redirect "{EVE}";\n')
        until("both have it", lambda: all(ask(member, "sieve", "list", self.user) for member in self.holders(self.user)))
        self.holder.stop()
        self.assertIn(EVE, self.other.cli("sieve", "get", self.user, "main").stdout)
        self.assertRegex(self.other.cli("queue", "list").stderr, f"{self.holder.name}.* did not answer")
        until("the link is down", lambda: not self.other.is_linked(self.holder))
        changed = ask(self.other, "cluster", "remove", self.holder.name)["filters"]
        self.assertEqual([(each["user"], each["forwards"]) for each in changed], [(self.user, [EVE])])
