"""The audit log: what it records, and that an entry reaches every server once."""

import json
import os
import pwd
import subprocess
import unittest

from case import ADA, BOB, PASSWORDS, message
from nodes import Cluster, Member, until
from support.backups import Place, begin_from
from support.clock_offset import Later
from support.web_session import COOKIE, Browser

DAY_S = 86400


def audit(node, *words):
    return json.loads(node.cli("audit", *words, "--json").stdout)


def commands(node, *words):
    return [entry["command"] for entry in audit(node, "--sort", "time", *words)]


def wait_until_stored(node):
    until("no entry waits", lambda: (node.data / "audit").stat().st_size == 0)


class OneNode(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.node = cls.enterClassContext(Member("north", listeners=("https",)))
        cls.node.cli("user", "set", ADA, "--admin", "on")
        cls.node.deliver(message("merger"))

    def setUp(self):
        self.before = len(audit(self.node))

    def added(self, *keys):
        rows = audit(self.node, "--sort", "time", "--offset", str(self.before))["rows"]
        return [tuple(entry[key] for key in keys) if keys else entry["command"] for entry in rows]

    def browser(self, user):
        browser = Browser(self.node)
        self.assertEqual(browser.post("/api/login", {"user": user, "password": PASSWORDS[user]})[0], 200)
        return browser

    def test_an_entry_names_the_person_the_client_and_the_result(self):
        self.node.cli("login-link", BOB, env={"SUDO_USER": "carol", "SSH_CONNECTION": "192.0.2.7 50000 192.0.2.1 22"})
        self.node.cli("logout", "no\nbody", check=False, env={"SUDO_USER": "", "SSH_CONNECTION": ""})
        browser = self.browser(ADA)
        browser.run("user", "set", BOB, "--name", "Bob B")
        client = browser.connect()
        self.addCleanup(client.close)
        client.request("GET", f"/api/export?user={BOB}", headers={
            "Host": f"{browser.host}:{browser.port}", "Sec-Fetch-Site": "same-origin", "Cookie": f"{COOKIE}={browser.cookie}"})
        client.getresponse().read()
        self.assertEqual(self.added("via", "user", "client", "command", "exit"), [
            ("shell", "carol", "192.0.2.7", f"login-link {BOB}", 0),
            ("shell", pwd.getpwuid(os.getuid()).pw_name, "", "logout no?body", 1),
            ("browser", ADA, "127.0.0.1", f"user set {BOB} --name 'Bob B'", 0),
            ("browser", ADA, "127.0.0.1", f"export {BOB}", 0)])
        self.assertRegex(self.node.cli("audit", "--search", "CAROL").stdout,
                         rf"^\S+Z  north.example.org  carol \(shell, 192.0.2.7\)  done: login-link {BOB}\n$")

    def test_an_option_is_found_however_it_was_spelled(self):
        self.node.cli("user", "set", BOB, "--quota=7G")
        self.node.cli("user", "set", BOB, "--quota", "7G")
        self.assertEqual(commands(self.node, "--search", "quota 7g"), [f"user set {BOB} --quota 7G"] * 2)

    def test_only_administrators_read_it(self):
        self.assertEqual([self.browser(user).run("audit")[0] for user in (ADA, BOB)], [200, 403])

    def test_reading_mail_is_recorded_but_listings_are_not(self):
        for words in ("user list", "status", "fsck", "split --dry-run", f"show {ADA} INBOX 1", f"search {ADA} merger"):
            self.node.cli(*words.split())
        self.assertEqual(self.added(), [f"show {ADA} INBOX 1", f"search {ADA}"])

    def test_secrets_are_left_out(self):
        given = ("cluster join hush", f"second-factor on {BOB} hush", "config set ldap.secret hush",
                 "alias remove x@example.org https://localhost/hush", f"purge {ADA} --message-id hush",
                 "alias set x@example.org --members https://localhost/hush",
                 f"purge {ADA} --message-id=hush", "user add new@example.org --password-stdin")
        for words in given:
            self.node.cli(*words.split(), given="hush hush hush\n", check=False)
        self.assertEqual(len(self.added()), len(given))
        self.assertNotIn("hush", str(self.added()))

    def test_a_command_with_steps_has_one_entry(self):
        self.node.cli("user", "invite", "temp@example.org")
        self.node.cli("user", "leave", "temp@example.org", "--yes")
        self.assertEqual(self.added(), ["user invite temp@example.org", "user leave temp@example.org --yes"])

    def test_a_stopped_node_records_and_a_crash_neither_hides_nor_repeats(self):
        self.node.stop()
        self.node.cli("logout", ADA)
        file = self.node.data / "audit"
        os.truncate(file, file.stat().st_size - 5)
        self.node.cli("logout", BOB)
        left, expected = file.read_bytes(), [(f"logout {ADA}", None), (f"logout {BOB}", 0)]
        self.assertEqual(self.added("command", "exit"), expected)
        for _ in range(2):
            self.node.stop()
            file.write_bytes(left)
            self.node.start()
            wait_until_stored(self.node)
            self.assertEqual(self.added("command", "exit"), expected)

    def test_a_command_runs_although_its_entry_cannot_be_written(self):
        (self.node.data / "audit").chmod(0o400)
        self.node.cli("logout", BOB)
        self.assertIn("audit-failing", self.node.health())
        (self.node.data / "audit").chmod(0o600)
        until("the warning ends", lambda: "audit-failing" not in self.node.health())
        self.assertEqual(self.added(), [f"logout {BOB}"])

    def test_a_record_is_closed_at_64_kib(self):
        for _ in range(9):
            self.node.cli("alias", "remove", "x@example.org", *["x" * 1990] * 5, check=False)
        wait_until_stored(self.node)
        self.node.cli("checkpoint")
        sizes = subprocess.check_output(["git", "-c", "safe.directory=*", "-C", self.node.data, "ls-tree",
                                         "--format=%(objectsize)", "refs/mail/the%20cluster:.audit"]).split()
        self.assertEqual((len(sizes), len(self.added())), (2, 9))
        self.assertIn(int(sizes[0]) // 1024, range(64, 76))


class Retention(unittest.TestCase):
    def test_entries_expire_after_400_days_but_not_by_a_wrong_clock(self):
        later = self.enterContext(Later(waits=True))
        node = self.enterContext(Member("north", serve_env=later.env))

        def survivors(days):
            later.go_on(days * DAY_S)
            node.cli("logout", BOB)
            wait_until_stored(node)
            return len(commands(node, "--search", "domain add")), len(commands(node, "--search", "logout"))

        wait_until_stored(node)
        later.set_wrong(800 * DAY_S)
        self.assertEqual(survivors(2), (1, 1))
        later.set_wrong(0)
        self.assertEqual(survivors(390), (1, 2))
        self.assertEqual(survivors(50), (0, 3))


class SeveralNodes(unittest.TestCase):
    def test_both_sides_of_a_partition_are_recorded_once_everywhere_and_after_a_recovery(self):
        cluster = self.enterContext(Cluster("north", "south"))
        north, south = cluster.members
        wait_until_stored(south)
        cluster.cut(north, south)
        for node, user in (north, ADA), (south, ADA), (south, BOB):
            node.cli("logout", user)
            wait_until_stored(node)
        cluster.heal_now(north, south)
        until("they have the same log", lambda: audit(north) == audit(south))
        entries = audit(north, "--search", "logout")
        self.assertEqual([(entry["node"][:5], entry["command"]) for entry in entries],
                         [("south", f"logout {BOB}"), ("south", f"logout {ADA}"), ("north", f"logout {ADA}")])
        place = Place(self)
        place.begin(north)
        north.cli("backup", "run")
        new, _ = begin_from(self, str(place.folder), place.key)
        self.assertEqual(audit(new, "--search", "logout"), entries)

    def test_a_node_brings_its_entries_when_it_joins_and_its_leaving_is_recorded(self):
        cluster, south = self.enterContext(Cluster("north")), Member("south")
        north = cluster.members[0]
        cluster.members.append(south)
        south.init()
        south.start()
        south.cli("cluster", "join", "mistyped", check=False)
        token = north.cli("cluster", "invite", "--address", cluster.address(south, north)).stdout.strip()
        south.cli("cluster", "join", "--address", cluster.address(north, south), token)
        until("north has both attempts", lambda: commands(north, "--search", "south.") == ["cluster join"] * 2)
        south.cli("cluster", "leave")
        self.assertEqual(commands(north)[-1], "cluster leave")

    def test_a_laptop_keeps_its_own_entries_and_gets_no_others(self):
        cluster, laptop = self.enterContext(Cluster("north")), Member("laptop")
        cluster.members.append(laptop)
        cluster.join(laptop, cluster.members[0], grants=(BOB,))
        laptop.stop()
        laptop.start()
        self.assertEqual(commands(laptop)[0], "cluster join")
        self.assertEqual({entry["node"] for entry in audit(laptop)}, {"laptop.example.org"})
        self.assertNotIn("audit-failing", laptop.health())
