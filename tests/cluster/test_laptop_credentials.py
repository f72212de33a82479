"""A limited node gets no other user's credentials, and erases those that it has."""

import imaplib
import json
import re
import shutil
import subprocess

from case import ADA, BOB, message
from nodes import Member, until
from support.laptop_case import LaptopCase
from support.snapshots import OldSite

CREDENTIALS = rb"^(?:password|scram-sha-256|each-app-password|login-link|second-factor) (.{20,}) \S+$"


def git(node, *words):
    return subprocess.run(["git", "-c", "safe.directory=*", "-C", node.data, *words], capture_output=True,
                          check=True).stdout


def directory(node):
    node.cli("checkpoint")
    return git(node, "rev-parse", "refs/cluster")


def credentials(server, user):
    server.cli("checkpoint")
    return set(re.findall(CREDENTIALS, git(server, "show", f"refs/cluster:users/{user}"), re.MULTILINE))


def stored_on(node, secrets):
    """The secrets that are in a file of a stopped node, or in any packed object, whether or not a ref reaches it."""
    data = [path.read_bytes() for path in node.data.rglob("*") if path.is_file()]
    data.append(git(node, "cat-file", "--batch-all-objects", "--batch"))
    return {secret for secret in secrets if any(secret in each for each in data)}


def found_on(node, secrets):
    node.stop()
    found = stored_on(node, secrets)
    node.start()
    return found


class Credentials(LaptopCase):
    def change_bob(self):
        """Gives Bob new credentials, and waits until the laptop has that directory."""
        self.north.cli("passwd", BOB, "--password-stdin", given="another secret\n")
        self.north.cli("app-password", "add", BOB, "phone")
        self.north.cli("alias", "add", "sales@example.org", BOB)
        until("the laptop has the alias", lambda: "sales@" in self.laptop.cli("alias", "list").stdout)

    def test_a_laptop_gets_only_its_own_users_credentials(self):
        self.begin(Member("laptop"), "north", "south")
        south = self.cluster.members[1]
        bobs = credentials(self.north, BOB)
        self.change_bob()
        bobs |= credentials(self.north, BOB)
        self.assertEqual(len(bobs), 5)
        self.assertIn(f"{BOB} (not on this node)\n", self.laptop.cli("user", "list").stdout)
        listed = json.loads(self.laptop.cli("user", "list", "--json").stdout)
        self.assertEqual({each["name"]: (each["password"], each["admin"]) for each in listed},
                         {ADA: (True, False), BOB: (None, None)})
        with self.assertRaisesRegex(imaplib.IMAP4.error, "AUTHENTICATIONFAILED"):
            self.laptop.imap(BOB)
        adas = credentials(self.north, ADA)
        self.assertEqual(found_on(self.laptop, bobs | adas), adas)

        self.cluster.heal_now(self.laptop, south)
        self.cluster.cut(self.laptop, self.north)
        self.north.cli("alias", "add", "info@example.org", ADA)
        until("south sends it", lambda: "info@" in self.laptop.cli("alias", "list").stdout)
        from_south = directory(self.laptop)
        self.cluster.cut(self.laptop, south)
        self.cluster.heal_now(self.laptop, self.north)
        self.deliver("through north")
        self.assertEqual(directory(self.laptop), from_south)
        git(self.laptop, "fsck", "--strict")

    def test_a_laptop_says_what_needs_a_server(self):
        self.begin(Member("laptop"), "north")
        self.assertIn("applies only here", self.laptop.cli("bans", "add", "192.0.2.7").stderr)
        self.assertRegex(self.laptop.cli("cluster", "remove", "north", check=False).stderr, r"\A.*holds only some users.*\n\Z")
        self.north.cli("cluster", "remove", "laptop")
        until("it suggests no command that it would refuse",
              lambda: "join with an empty data directory" in " ".join(self.laptop.cli("status", check=False).stdout.split()))

    def test_a_copied_laptop_takes_a_new_uid_range(self):
        self.begin(Member("laptop"), "north")
        self.laptop.stop()
        before = self.north.cli("cluster", "status", "--json", check=False).stdout
        moved = self.laptop.data.with_name("moved")
        self.laptop.data.rename(moved)
        subprocess.run(["cp", "-a", moved, self.laptop.data], check=True)
        shutil.rmtree(moved)
        self.laptop.start()
        self.cluster.heal_now(self.laptop, self.north)
        self.laptop.deliver(message("from the copy"))
        self.cluster.settle(messages=1)

        def lane(status):
            return next(node["lane"] for node in json.loads(status)["nodes"] if node["users"])

        until("north has recorded it",
              lambda: lane(self.north.cli("cluster", "status", "--json", check=False).stdout) != lane(before))

    def test_a_failed_erasure_is_reported_until_a_restart_completes_it(self):
        self.begin(Member("laptop"), "north")
        self.laptop.stop()
        record = self.laptop.data / "redacted"
        record.unlink(missing_ok=True)
        record.mkdir()  # so the end of the erasure cannot be recorded
        self.laptop.start()
        finding = until("the laptop warns", lambda: self.laptop.health().get("credentials-not-erased"))
        self.assertIn("redacted", finding["problem"])
        record.rmdir()
        self.laptop.stop()
        self.laptop.start()
        self.assertNotIn("credentials-not-erased", self.laptop.health())
        self.assertEqual(record.read_text(), "yes\n")

    def test_a_laptop_of_an_older_release_drops_them_while_offline(self):
        for name in "format-1/notebook", "format-3/notebook":
            with self.subTest(name), OldSite(name) as site:
                self.north, self.laptop = site.members
                site.start(self.north)
                bobs = credentials(self.north, BOB)
                self.north.stop()
                self.assertTrue(stored_on(self.laptop, bobs))
                site.start(self.laptop)
                until("it has erased them", lambda: "credentials-erased" in self.laptop.log())
                self.assertEqual(found_on(self.laptop, bobs), set())
                self.assertEqual(list(self.laptop.names().values()), ["old"])
                site.start(self.north)
                self.change_bob()
                self.north.deliver(message("new"))
                site.settle(messages=2)
                self.assertEqual(found_on(self.laptop, bobs | credentials(self.north, BOB)), set())
