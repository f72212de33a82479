"""Several nodes that synchronize with one LDAP server (docs/ldap.md)."""

import imaplib
import json
import unittest

from case import message, needs
from nodes import Cluster, Member, until
from support.clock_offset import Later
from support.ldap_server import SLAPD, SUFFIX, Slapd, entry, person
from support.placement import PlacementCase, copy_names
from support.sealing import seal


def changes(node):
    return json.loads(node.cli("ldap", "sync", "--json").stdout)["changes"]


def subjects(node, user):
    """Returns None if the login fails."""
    try:
        return list(node.names(user).values())
    except imaplib.IMAP4.error:
        return None


@needs(SLAPD)
class TwoNodes(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.ldap = cls.enterClassContext(Slapd())
        cls.later = cls.enterClassContext(Later())
        cls.cluster = cls.enterClassContext(Cluster("north", "south", make=lambda name: Member(name, serve_env=cls.later.env)))
        cls.north, cls.south = cls.cluster.members
        cls.ldap.connect(cls.north)
        until("south has the settings", lambda: SUFFIX in cls.south.cli("config", "get", "ldap.base").stdout)

    def test_both_sides_of_a_partition_converge(self):
        self.ldap.change(person("old"), person("gone"),
                         entry(f"cn=all,{SUFFIX}", "posixGroup", gidNumber="1", mail="all@example.org",
                               memberUid=["old", "gone", "new"]))
        changes(self.north)
        self.cluster.check_refs()
        self.cluster.cut(self.north, self.south)
        self.ldap.change(person("new"))
        self.ldap.delete("uid=gone")
        self.ldap.replace("uid=old", mail="renamed@example.org")
        self.assertEqual(changes(self.north), changes(self.south))
        self.cluster.heal_now(self.north, self.south)
        self.cluster.check_refs()
        self.assertEqual(changes(self.north) + changes(self.south), [])
        self.assertIn("all@example.org: new@example.org, renamed@example.org\n", self.south.cli("alias", "list").stdout)

    def test_either_node_takes_over_the_synchronization_even_after_a_fast_clock(self):
        self.later.set_wrong(365 * 86400)
        for node in (self.north, self.south):
            changes(node)
        self.later.set_wrong(0)
        for node in (self.north, self.south):
            self.north.cli("config", "set", "ldap.interval", "1", "--node", node.name)
            self.ldap.change(person(node.name))
            until("the user is added", lambda node=node: f"{node.name}@" in self.north.cli("user", "list").stdout)
            self.north.cli("config", "unset", "ldap.interval", "--node", node.name)


@needs(SLAPD)
class Placed(PlacementCase):
    names = ("north", "south")
    holder_count = 1

    @classmethod
    def setUpClass(cls):
        cls.ldap = cls.enterClassContext(Slapd())
        super().setUpClass()
        cls.ldap.connect(cls.north)
        until("south has the settings", lambda: SUFFIX in cls.south.cli("config", "get", "ldap.base").stdout)

    def add_on_south(self, uid):
        """Returns a local user with one message, whose address also has an entry."""
        user = self.add_user(f"{uid}@example.org", on=[self.south])
        until("only south has the account", lambda: "north" not in copy_names(self.north, user))
        self.south.deliver(message("private"), user=user)
        self.ldap.change(person(uid, userPassword="in LDAP"))
        return user

    def remove(self, user):
        """Returns the server that does not keep the mail."""
        self.south.cli("user", "remove", user)
        until("north knows it", lambda: user not in self.north.cli("user", "list").stdout)
        return until("one server has the mail", lambda: [node for node in (self.north, self.south) if not any(
            ref.startswith(f"refs/mail/{user} ") for ref in node.refs())])[0]

    def assert_not_adopted(self, user, reason):
        for node in (self.north, self.south):
            until(f"{node.name} refuses", lambda node=node: reason in node.cli("ldap", "adopt", user, check=False).stderr)

    def test_a_login_is_passed_to_the_holder_and_a_laptop_needs_an_app_password(self):
        user = self.add_on_south("passed")
        app = self.north.cli("app-password", "add", user, "laptop").stdout.strip()
        self.north.cli("ldap", "adopt", user)
        until("south knows it", lambda: "(LDAP)" in self.south.cli("user", "list", user).stdout)
        self.north.users[user] = "in LDAP"
        until("north passes the login on", lambda: subjects(self.north, user) == ["private"])
        laptop = Member("laptop")
        self.cluster.members.append(laptop)
        self.cluster.join(laptop, self.south, grants=(user,))
        laptop.users[user] = app
        until("the laptop has the mail", lambda: subjects(laptop, user) == ["private"])
        laptop.users[user] = "in LDAP"
        self.assertRaisesRegex(imaplib.IMAP4.error, "UNAVAILABLE", laptop.names, user)

    def test_the_mail_of_a_removed_user_on_another_server_needs_adoption(self):
        user = self.add_on_south("left")
        node = self.remove(user)
        plan = json.loads(node.cli("ldap", "sync", "--json").stdout)
        self.assertIn("a removed user", {each["address"]: each["reason"] for each in plan["skipped"]}[user])
        self.ldap.change(person("fresh"))
        until("others are added", lambda: "fresh@example.org" in str(changes(node)))
        until("it is adopted", lambda: node.cli("ldap", "adopt", user, check=False).returncode == 0)

    def test_the_address_of_a_user_who_is_removed_while_the_only_holder_is_away_is_not_taken(self):
        users = [self.add_user(f"away{n}@example.org", on=[self.south]) for n in range(4)]  # some are for north to keep
        for user in users:
            self.south.deliver(message("private"), user=user)
            until("only south has the account", lambda user=user: "north" not in copy_names(self.north, user))
        self.cluster.cut(self.north, self.south)
        self.addCleanup(self.cluster.heal_now, self.north, self.south)
        for user in users:
            self.north.cli("user", "remove", user)
            self.ldap.change(person(user.partition("@")[0]))
        self.assertEqual([change for change in changes(self.north) if change["address"] in users], [])

    def test_sealed_mail_is_not_adopted(self):
        user = self.add_on_south("sealed")
        seal(self.south, user, "secret")
        self.assert_not_adopted(user, "sealed mail needs a local password")
        self.remove(user)
        self.assert_not_adopted(user, "sealed mail needs a local password")
