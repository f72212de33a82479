"""An address that is given to a new person carries nothing over from a user who was removed with the mail."""

import imaplib
import json
import re
import smtplib
import time
import unittest

from case import ADA, BOB, PASSWORDS, message
from node import NO_DNS
from nodes import Cluster, until
from support.backups import Place
from support.clock_offset import Later
from support.corruption import git
from support.laptop_case import LaptopCase
from support.relay import Relay
from support.rollback import roll_back, take_image
from support.sealing import label_keys, seal
from support.sending_node import EVE, Sender, letter
from support.web_session import Browser

NEW = "the next person"


def make(name):
    return Sender(name, settings=NO_DNS, listeners=("https",))


def listed(node, *words):
    return json.loads(node.cli(*words, "--json", check=False).stdout)


def remove(node):
    return node.cli("user", "remove", "--with-mail", ADA)


def add(node, password=NEW):
    node.cli("user", "add", ADA, "--password-stdin", given=password + "\n")


def subjects(node, password=NEW):
    """Returns None if the login fails."""
    node.users[ADA] = password
    try:
        return sorted(node.names().values())
    except imaplib.IMAP4.error:
        return None


def account(node):
    return next((one.get("account", ADA) for one in listed(node, "user", "list") if one["name"] == ADA), None)


def connect_with_bob(node):
    """Gives Ada and Bob all that one user can have of another."""
    for owner, other in (ADA, BOB), (BOB, ADA):
        node.cli("share", "add", owner, "INBOX", other)
        node.cli("delegate", "add", owner, other)
        node.cli("sender", "add", other, owner)


def forward(node):
    node.cli("sieve", "put", ADA, "away", given=f'require "copy"; redirect :copy "{EVE}";')
    node.cli("sieve", "activate", ADA, "away")


def relay_all(case, node):
    relay = case.enterContext(Relay())
    node.add_route("out", relay.port)
    node.cli("route", "use", "--via", "out")
    return relay


def deliver_from(node, sender, text):
    with smtplib.SMTP("127.0.0.1", node.port["smtp"], local_hostname="client.example") as client:
        client.sendmail(sender, [ADA], text)


def wait_for_next_second():
    """A message is late if its date, in whole seconds, is after that of the removal."""
    now = int(time.time())
    until("the second is over", lambda: int(time.time()) > now)


def late_finding(node):
    return until("status tells", lambda: node.health().get("mail-of-removed-user"))["problem"]


class Checks(unittest.TestCase):
    def assert_nothing_is_left(self, node):
        for words in ("share", "list"), ("delegate", "list", ADA), ("delegate", "list", BOB), ("sender", "list"), (
                "sieve", "list", ADA), ("app-password", "list", ADA):
            self.assertEqual(listed(node, *words), [], words)
        with smtplib.SMTP("127.0.0.1", node.port["submission"], local_hostname="laptop.example") as client:
            client.login(BOB, PASSWORDS[BOB])
            self.assertRaises(smtplib.SMTPSenderRefused, client.sendmail, ADA, [EVE], letter("forged"))
        self.assertNotIn("rename-conflict", node.health())


class OneNode(Checks):
    def setUp(self):
        [self.node] = self.enterContext(Cluster("north", make=make)).members

    def test_nothing_is_carried_over_even_with_the_same_password_and_at_once(self):
        node, browser = self.node, Browser(self.node)
        node.deliver(message("old"))
        connect_with_bob(node)
        forward(node)
        app = node.cli("app-password", "add", ADA, "phone").stdout.strip()
        browser.post("/api/login", {"user": ADA, "password": PASSWORDS[ADA]})
        self.assertEqual(browser.run("log", ADA)[0], 200)
        remove(node)
        add(node, PASSWORDS[ADA])
        self.assertEqual((subjects(node, PASSWORDS[ADA]), subjects(node, app)), ([], None))
        self.assertEqual(browser.run("log", ADA)[0], 401)
        self.assert_nothing_is_left(node)

    def test_no_uidvalidity_is_given_again_however_soon_the_address_is_reused(self):
        seen = []
        for _ in range(4):
            with imaplib.IMAP4("127.0.0.1", self.node.port["imap"]) as client:
                client.login(ADA, self.node.users[ADA])
                client.select("INBOX")
                seen.append(int(client.response("UIDVALIDITY")[1][0]))
            remove(self.node)
            add(self.node)
            self.node.users[ADA] = NEW
        self.assertEqual(seen, sorted(set(seen)))

    def test_only_a_removal_without_the_mail_is_undone_by_adding_the_user(self):
        node, keys = self.node, set()
        for n in range(3):
            keys.add(account(node))
            node.deliver(message(f"of person {n}"))
            node.cli("user", "remove", ADA)
            add(node)
            self.assertEqual(subjects(node), [f"of person {n}"])
            if n == 1:  # the mail may be removed later
                node.cli("user", "remove", ADA)
            remove(node)
            add(node)
            self.assertEqual(subjects(node), [])
        self.assertEqual(len(keys | {account(node)}), 4)

    def test_the_bounce_of_a_forward_of_the_former_users_mail_does_not_reach_the_next(self):
        node, relay = self.node, relay_all(self, self.node)
        node.cli("alias", "add", "away@example.org", EVE)
        relay.refusals[EVE] = "451 4.7.1 come back later"
        node.send(letter("private"), to=("away@example.org",))
        node.deferred(EVE)
        wait_for_next_second()
        remove(node)
        add(node)
        relay.refusals[EVE] = "550 5.1.1 no such user"
        node.cli("queue", "retry")
        until("the queue is empty", lambda: not listed(node, "queue", "list"))
        self.assertEqual(subjects(node), [])

    def test_a_failed_redirect_of_the_former_user_does_not_reach_the_next_as_postmaster(self):
        node, relay = self.node, relay_all(self, self.node)
        forward(node)
        relay.refusals[EVE] = "451 4.7.1 come back later"
        deliver_from(node, "", message("private"))
        until("it is deferred", lambda: "come back later" in node.log())
        remove(node)
        add(node)
        node.cli("alias", "add", "postmaster@example.org", ADA)
        relay.refusals[EVE] = "550 5.1.1 no such user"
        node.cli("queue", "retry")
        until("the log tells", lambda: "mail-of-removed-user" in node.log())
        self.assertEqual(subjects(node), [])

    def test_a_stopped_node_retires_the_account_too(self):
        self.node.stop()
        remove(self.node)
        add(self.node)
        self.node.start()
        self.assertNotEqual(account(self.node), ADA)

    def test_restoring_everybody_leaves_out_the_predecessor(self):
        node, place = self.node, Place(self)
        place.begin(node)
        node.deliver(message("old"))
        node.cli("backup", "run")
        remove(node)
        add(node)
        done = node.cli("backup", "restore", "--all", "--key-stdin", given=place.key)
        self.assertNotIn("user add", done.stderr)
        self.assertEqual(subjects(node), [])


class Partition(Checks):
    def setUp(self):
        self.cluster = self.enterContext(Cluster("north", "south", make=make))
        self.north, self.south = self.cluster.members
        self.relay = relay_all(self, self.north)
        self.north.deliver(message("old"))
        self.cluster.settle(messages=1)
        self.cluster.cut(self.north, self.south)

    def heal(self, expected):
        self.cluster.heal_now(self.north, self.south)
        for node in self.cluster.members:
            until(f"{node.name} has purged", lambda node=node: "purged-everywhere" in node.log())
            until(f"{node.name} shows {expected}", lambda node=node: subjects(node) == expected)

    def test_what_the_other_side_did_with_the_old_account_is_void(self):
        remove(self.north)
        add(self.north)
        self.north.deliver(message("new"))
        self.south.do("COPY", "1", "Archive")
        connect_with_bob(self.south)
        forward(self.south)
        self.south.cli("passwd", ADA, "--password-stdin", given="changed meanwhile\n")
        app = self.south.cli("app-password", "add", ADA, "phone").stdout.strip()
        self.heal(["new"])
        for node in self.cluster.members:
            self.assertEqual(node.names(mailbox="Archive"), {})
            self.assertEqual((subjects(node, app), subjects(node, "changed meanwhile")), (None, None))
            self.assert_nothing_is_left(node)

    def test_mail_that_was_accepted_after_the_removal_is_returned_in_full(self):
        remove(self.north)
        add(self.north)
        wait_for_next_second()
        self.south.deliver(message("late", "For one of the two.\r\n"))
        self.heal([])
        sender, to, text = self.relay.wait(1)[0][:3]
        self.assertEqual((sender, to), ("", ["sender@example.net"]))
        for part in b"For one of the two.", b"Status: 5.1.1", ADA.encode():
            self.assertIn(part, text)
        self.assertRegex(self.north.log() + self.south.log(), "mail-of-removed-user .*returned=1")
        self.assertEqual(self.south.names(BOB), {})
        self.assertIn("which was bounced", late_finding(self.north))

    def test_mail_that_a_merge_brings_during_the_purge_is_returned(self):
        """After a start, the unfinished purge waits for the link, and so is applied after the merge."""
        self.assertIn("south.example.org is not connected", remove(self.north).stderr)
        self.north.kill()
        wait_for_next_second()
        self.south.deliver(message("late", "For one of the two.\r\n"))
        self.cluster.heal(self.north, self.south)
        self.north.start()
        self.assertIn(b"For one of the two.", self.relay.wait(1)[0][2])

    def test_unread_mail_that_the_removal_has_not_seen_is_returned_whatever_its_date(self):
        self.south.deliver(message("early", "For one of the two.\r\n"))
        remove(self.north)
        add(self.north)
        self.heal([])
        [(_, to, text, *_)] = self.relay.wait(1)
        self.assertEqual(to, ["sender@example.net"])
        self.assertIn(b"erased with the account", text)
        self.assertNotIn(b"For one of the two.", text)

    def test_the_other_side_cannot_reopen_the_old_account(self):
        remove(self.north)
        add(self.north)
        self.south.cli("user", "remove", ADA)
        add(self.south, "the old person")
        self.assertEqual(subjects(self.south, "the old person"), ["old"])
        self.heal([])
        self.assertEqual([one["name"] for one in listed(self.south, "user", "list")], [ADA, BOB])

    def test_a_successor_who_is_added_on_both_sides_is_one_user(self):
        for node in self.cluster.members:
            remove(node)
            add(node)
            node.deliver(message(node.name))
        self.heal(["north", "south"])


class Rollback(unittest.TestCase):
    def test_late_mail_is_returned_long_after_the_purge(self):
        later = self.enterContext(Later())
        cluster = self.enterContext(
            Cluster("north", "south", make=lambda name: Sender(name, settings=NO_DNS, serve_env=later.env)))
        north, south = cluster.members
        relay = relay_all(self, north)
        north.deliver(message("old"))
        cluster.settle(messages=1)
        take_image(south)
        remove(north)
        for node in cluster.members:
            until(f"{node.name} has purged", lambda node=node: "purged-everywhere" in node.log())
        later.go_on(2 * 86400)
        add(north)

        def has_ended():
            north.cli("checkpoint")
            return "ended yes" in git(north, "grep", "-h", "", f"refs/mail/{ADA}", "--", ".purged")

        until("the purge has ended", has_ended)
        cluster.cut(north, south)
        roll_back(south)
        south.start()
        south.deliver(message("late"))
        cluster.heal_now(north, south)
        self.assertIn(b"Subject: late", relay.wait(1)[0][2])
        until("it is erased", lambda: south.log().count(" purged ") > 1)
        self.assertEqual((subjects(south), len(relay.mails)), ([], 1))


class Placed(unittest.TestCase):
    def test_late_mail_is_returned_whichever_server_keeps_the_removed_account(self):
        cluster = self.enterContext(Cluster("north", "south", "west", make=make))
        north, south, west = cluster.members
        relay = relay_all(self, north)
        north.deliver(message("old"))
        north.cli("domain", "set", "example.org", "--holders", "1")
        cluster.settle(messages=1)
        for node in north, west:
            cluster.cut(node, south)
        remove(north)
        wait_for_next_second()
        south.deliver(message("late"))
        for node in north, west:
            cluster.heal_now(node, south)
        self.assertIn(b"Subject: late", relay.wait(1)[0][2])
        add(north)
        until("the next user has an empty account", lambda: subjects(north) == [])


class Postmaster(unittest.TestCase):
    """The next user with the address is also the postmaster."""

    def setUp(self):
        self.cluster = self.enterContext(Cluster("north", "south", make=make))
        self.north, self.south = self.cluster.members
        self.relay = relay_all(self, self.north)
        self.cluster.settle(messages=0)
        self.cluster.cut(self.north, self.south)
        remove(self.north)
        add(self.north)
        self.north.cli("alias", "add", "postmaster@example.org", ADA)
        wait_for_next_second()

    def assert_next_user_gets_nothing(self, logged):
        self.cluster.heal_now(self.north, self.south)
        finding = late_finding(self.north)
        until("the purge is complete", lambda: "purged-everywhere" in self.north.log())
        until("the queue is empty", lambda: not listed(self.north, "queue", "list"))
        self.assertEqual([text for text in subjects(self.north) if "late" in text], [])
        self.assertNotIn("mail-kept", self.north.log() + self.south.log())
        until("the log tells", lambda: re.search(logged, self.north.log() + self.south.log()))
        return finding

    def test_mail_with_a_null_sender_is_counted_and_logged(self):
        deliver_from(self.south, "", message("late"))
        self.assertRegex(self.assert_next_user_gets_nothing("mail-of-removed-user .*unreturned=1"), "not be bounced: 1$")

    def test_a_bounce_that_fails_is_logged(self):
        self.relay.refusals["sender@example.net"] = "550 5.1.1 no such user"
        self.south.deliver(message("late"))
        self.assert_next_user_gets_nothing("mail-of-removed-user .*to=sender@example.net")


def untraced(name):
    return Sender(name, settings=NO_DNS + "trace { keep = 0 }\n")


class Sealed(unittest.TestCase):
    def begin(self, *names, holders=None, make=untraced):
        self.cluster = self.enterContext(Cluster("north", "south", *names, make=make))
        self.north, self.south = self.cluster.members[:2]
        self.relay = relay_all(self, self.north)
        if holders:
            self.north.cli("domain", "set", "example.org", "--holders", holders)

    def seal(self):
        seal(self.north)
        self.cluster.settle(messages=0)

    def accept_late_mail(self, *unaware):
        """The nodes `unaware` stay connected to south."""
        for node in self.cluster.members:
            for other in self.south, *unaware:
                if node not in (self.south, *unaware):
                    self.cluster.cut(node, other)
        remove(self.north)
        add(self.north)
        wait_for_next_second()
        self.south.deliver(message("late", "For one of the two.\r\n"))

    def assert_bounced(self, *apart):
        for node in self.cluster.members:
            for other in apart:
                if node not in (self.south, *apart):
                    self.cluster.heal_now(node, other)
        sender, to, text = self.relay.wait(1)[0][:3]
        self.assertEqual((sender, to), ("", ["sender@example.net"]))
        for part in b"encrypted on arrival", b"Status: 5.1.1", ADA.encode():
            self.assertIn(part, text)
        self.assertIn("which was bounced", late_finding(self.north))
        until("the next user has an empty account", lambda: subjects(self.north) == [])

    def test_the_sender_of_late_mail_gets_a_bounce(self):
        self.begin()
        self.seal()
        self.accept_late_mail()
        self.assert_bounced(self.south)

    def test_so_it_is_whichever_server_keeps_the_removed_account(self):
        self.begin("west", holders="1")
        self.seal()
        self.accept_late_mail()
        self.assert_bounced(self.south)

    def test_so_it_is_if_the_accepting_node_is_lost(self):
        self.begin("west")
        west = self.cluster.members[2]
        self.seal()
        self.accept_late_mail(west)
        until("west has the message", lambda: list(west.names().values()) == ["late"])
        self.south.kill()
        self.assert_bounced(west)

    def test_so_it_is_if_the_message_is_sealed_after_its_arrival(self):
        self.begin()
        self.accept_late_mail()
        seal(self.south)
        until("south has erased the plaintext", lambda: "plaintext-erased" in self.south.log())
        self.assert_bounced(self.south)

    def test_so_it_is_after_a_crash_before_a_new_key_is_stored(self):
        later = self.enterContext(Later())
        self.begin(make=lambda name: Sender(name, settings=NO_DNS, serve_env=later.env))
        self.seal()
        self.cluster.cut(self.north, self.south)
        (self.south.data / "label-keys.tmp").mkdir()  # the file cannot be replaced
        later.go_on(8 * 86400)
        self.accept_late_mail()
        until("the new key is not stored", lambda: "keys of sender labels" in self.south.log())
        self.south.deliver(message("later"))
        self.south.kill()
        self.south.start()
        self.cluster.heal_now(self.north, self.south)
        self.assertEqual([mail[1] for mail in self.relay.wait(2)], [["sender@example.net"]] * 2)


class LostLaptop(LaptopCase):
    """The laptop hands sealed mail to south, which does not know of the removal either, and never connects again."""

    def lose_after(self, offline_s):
        later = self.enterContext(Later())

        def timed(name):
            return Sender(name, settings=NO_DNS, serve_env=later.env)

        self.begin(timed("laptop"), "north", "south", make=timed)
        north, south, laptop = self.cluster.members
        relay = relay_all(self, north)
        seal(north)
        self.deliver("old")
        for pair in (north, south), (north, laptop), (south, laptop):
            self.cluster.cut(*pair)
        remove(north)
        later.go_on(offline_s)
        laptop.stop()
        laptop.start()
        laptop.deliver(message("late"))
        later.go_on(offline_s)
        self.cluster.heal_now(south, laptop)
        until("south has the message", lambda: "late" in south.names().values())
        laptop.kill()
        south.stop()
        south.start()
        self.cluster.heal_now(north, south)
        [(_, to, text, *_)] = relay.wait(1)
        self.assertEqual(to, ["sender@example.net"])
        self.assertIn(b"encrypted on arrival", text)
        self.assertNotIn(label_keys(south)[-1], label_keys(laptop))

    def test_its_late_mail_is_bounced(self):
        self.lose_after(2)

    def test_so_it_is_if_it_was_offline_for_months(self):
        self.lose_after(60 * 86400)


class Laptop(LaptopCase):
    def setUp(self):
        self.begin(make("laptop"), "north", "south", make=make)
        self.south = self.cluster.members[1]
        self.deliver("old")

    def assert_laptop_has_no_mail(self):
        self.north.deliver(message("private"))
        until("south has the mail", lambda: subjects(self.south) == ["private"])
        until("the laptop knows the new user", lambda: account(self.laptop) == account(self.north))
        until("the laptop has purged", lambda: " purged " in self.laptop.log())
        self.assertEqual([ref for ref in self.laptop.refs() if ref.startswith("refs/mail/")][1:], [])
        self.assertNotIn("private", self.laptop.cli("export", "tar", ADA, "-", check=False).stdout)
        self.assertIsNone(subjects(self.laptop))
        nodes = listed(self.north, "cluster", "status")["nodes"]
        self.assertEqual([node["users"] for node in nodes if node["name"].startswith("laptop")], [[]])

    def test_it_is_named_and_gets_nothing_of_the_next_user(self):
        self.assertIn("cluster remove laptop.example.org", remove(self.north).stderr)
        add(self.north)
        self.assert_laptop_has_no_mail()

    def test_the_removal_of_the_last_domain_does_not_reopen_the_account(self):
        remove(self.north)
        self.north.cli("user", "remove", BOB)
        self.north.cli("domain", "remove", "example.org")
        self.north.cli("domain", "add", "example.org")
        add(self.north)
        self.assert_laptop_has_no_mail()

    def test_what_it_has_queued_is_not_sent_in_the_name_of_the_next_user(self):
        relay = relay_all(self, self.north)
        for server in self.north, self.south:
            self.cluster.cut(server, self.laptop)
        remove(self.north)
        add(self.north)
        self.laptop.send(letter("too late"))
        self.cluster.heal_now(self.north, self.laptop)
        until("the purge is complete", lambda: "purged-everywhere" in self.north.log())
        self.north.send(letter("of Bob", sender=BOB), user=BOB)
        self.assertEqual([mail[0] for mail in relay.wait(1)], [BOB])
        self.assert_laptop_has_no_mail()

    def return_own_late_mail(self):
        relay = relay_all(self, self.north)
        for server in self.north, self.south:
            self.cluster.cut(server, self.laptop)
        remove(self.north)
        add(self.north)
        wait_for_next_second()
        self.laptop.deliver(message("late"))
        self.laptop.stop()
        self.laptop.start()
        self.cluster.heal_now(self.north, self.laptop)
        sender, to, text = relay.wait(1)[0][:3]
        self.assertEqual((sender, to), ("", ["sender@example.net"]))
        until("the laptop has purged", lambda: " purged " in self.laptop.log())
        return text

    def test_mail_that_it_has_accepted_itself_is_returned(self):
        self.assertIn(b"Subject: late", self.return_own_late_mail())

    def test_so_is_sealed_mail_even_after_a_restart(self):
        seal(self.north)
        until("the laptop has a label key", (self.laptop.data / "label-keys").exists)
        self.assertIn(b"encrypted on arrival", self.return_own_late_mail())

    def test_it_does_not_erase_late_mail_before_a_server_has_returned_it(self):
        relay = relay_all(self, self.north)
        for node in self.south, self.laptop:
            self.cluster.cut(self.north, node)
        remove(self.north)
        add(self.north)
        wait_for_next_second()
        self.south.deliver(message("late"))
        until("the laptop has it", lambda: "late" in self.laptop.names().values())
        self.cluster.cut(self.south, self.laptop)
        self.cluster.heal_now(self.north, self.laptop)
        until("the laptop waits", lambda: "a server has yet to return mail" in self.laptop.log())
        self.cluster.heal_now(self.north, self.south)
        self.assertIn(b"Subject: late", relay.wait(1)[0][2])
        self.assert_laptop_has_no_mail()


if __name__ == "__main__":
    unittest.main()
