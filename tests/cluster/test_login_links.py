"""What revokes an unused invitation or login link, and what does not."""

import json
import unittest

from nodes import Cluster, Member, until
from support.authenticator import Passkey
from support.web_session import Browser, code_of

PASSWORD = "correct horse"


class LoginLinks(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.cluster = cls.enterClassContext(Cluster("north", "south", make=lambda name: Member(name, listeners=("https",))))
        cls.north, cls.south = cls.cluster.members

    def invite(self, name, *more):
        return json.loads(self.north.cli("user", "invite", name, "--json", *more).stdout)[0]["link"]

    def link(self, user):
        return self.north.cli("login-link", user).stdout.strip()

    def set_password(self, user, node=None):
        (node or self.north).cli("passwd", user, "--password-stdin", given=PASSWORD)

    def logged_in(self, user):
        self.north.cli("user", "add", user, "--password-stdin", given=PASSWORD)
        browser = Browser(self.north)
        self.assertEqual(browser.post("/api/login", {"user": user, "password": PASSWORD})[0], 200)
        return browser

    def opened_by(self, link, node=None):
        """Returns the user whom the link logs in, or None."""
        status, answer = Browser(node or self.north).post("/api/login", {"link": link.partition("#link=")[2]})
        self.assertIn(status, (200, 401))
        return answer.get("user")

    def wait_for_changes(self, source, target, marker):
        source.cli("alias", "add", marker, "ada")
        until(f"{target.name} has the changes", lambda: marker in target.cli("alias", "list").stdout)

    def test_an_invitation_has_the_port(self):
        self.assertRegex(self.invite("port"), rf"^https://north\.example\.org:{self.north.port['https']}/admin/#link=")

    def test_a_password_revokes_a_link_but_no_later_one(self):
        invitation = self.invite("ines")
        self.set_password("ines")
        self.assertIsNone(self.opened_by(invitation))
        link = self.link("ines")
        self.set_password("ines")
        self.assertIsNone(self.opened_by(link))
        self.assertEqual(self.opened_by(self.link("ines")), "ines@example.org")

    def test_ending_all_sessions_revokes_an_invitation_but_no_later_one(self):
        invitation = self.invite("lou")
        self.north.cli("logout", "lou")
        self.assertIsNone(self.opened_by(invitation))
        self.assertEqual(self.opened_by(self.invite("lou", "--yes")), "lou@example.org")

    def test_a_second_factor_revokes_a_link_for_good(self):
        user = "tom@example.org"
        browser = self.logged_in(user)
        secret = browser.run("second-factor", "on", user, "--json")[1]["out"]["secret"]
        link = self.link(user)
        self.assertEqual(browser.run("second-factor", "on", user, code_of(secret))[1]["exit"], 0)
        self.assertIsNone(self.opened_by(link))
        self.north.cli("second-factor", "off", user)
        self.assertIsNone(self.opened_by(link))

    def test_a_passkey_revokes_a_link(self):
        browser = self.logged_in("pia@example.org")
        link = self.link("pia")
        Passkey().add(browser)
        self.assertIsNone(self.opened_by(link))

    def test_a_link_does_not_return_with_its_user(self):
        for verb in "suspend", "leave":
            invitation = self.invite(verb)
            self.north.cli("user", verb, verb)
            self.north.cli("user", "resume", verb)
            self.assertIsNone(self.opened_by(invitation), verb)

    def test_a_link_never_opens_the_mailbox_of_a_newcomer(self):
        removed, renamed = self.invite("rem"), self.invite("ren")
        self.north.cli("user", "remove", "rem")
        self.north.cli("user", "rename", "ren", "renate@example.org")
        self.north.cli("alias", "remove", "ren@example.org")
        for name in "rem", "ren":
            self.invite(name)
        self.assertEqual([self.opened_by(removed), self.opened_by(renamed)], [None, "renate@example.org"])

    def test_other_changes_leave_a_link_valid_on_every_node(self):
        invitation = self.invite("otto")
        self.north.cli("user", "set", "otto", "--quota", "1G", "--admin", "on")
        self.wait_for_changes(self.north, self.south, "other-changes")
        self.assertEqual(self.opened_by(invitation, self.south), "otto@example.org")

    def test_a_change_across_a_partition_revokes_a_link_with_a_newer_stamp(self):
        users = "paul", "petra", "pim"
        for user in users:
            self.invite(user)
        self.wait_for_changes(self.north, self.south, "before-the-cut")
        self.cluster.cut(self.north, self.south)
        try:
            self.set_password("paul", self.south)
            self.south.cli("logout", "petra")
            for _ in range(5):  # north's stamps overtake south's
                links = [self.link(user) for user in users]
        finally:
            self.cluster.heal_now(self.north, self.south)
        self.wait_for_changes(self.south, self.north, "from-south")
        self.wait_for_changes(self.north, self.south, "from-north")
        for node in self.north, self.south:
            self.assertEqual([self.opened_by(link, node) for link in links[:2]], [None, None])
        self.assertEqual(self.opened_by(links[2], self.south), "pim@example.org")
