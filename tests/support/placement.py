"""A cluster in which each user is on some of the servers.

    class Logins(PlacementCase):
        def test_any_node_serves(self):
            user = self.add_user()
            holder, other = self.holders(user)[0], self.others(user)[0]

Cluster.settle compares all nodes through IMAP, which a node may pass on; PlacementCase.settle compares the holders.
"""

import itertools
import json
import unittest

from nodes import Cluster, Member, until

NUMBERS = itertools.count(1)


def short(names):
    """Node names without their domain, sorted."""
    return sorted(name.split(".")[0] for name in names)


def where(member, user):
    """The output of `user where --json`, or None if the node does not know the user."""
    done = member.cli("user", "where", user, "--json", check=False)
    return json.loads(done.stdout) if done.returncode == 0 else None


def holder_names(member, user):
    """The user's holders in this node's directory; None while the user is unknown or moving."""
    found = where(member, user)
    return short(found["holders"]) if found and found["moving_to"] is None else None


def copy_names(member, user):
    """The nodes that have a copy of the account now, among those that answer."""
    return short(copy["node"] for copy in where(member, user)["copies"])


def logged(node, event, user):
    """How often the node has logged the event for the user."""
    return sum(f" {event} " in line and f"user={user}" in line for line in node.log().splitlines())


class PlacementCase(unittest.TestCase):
    """All tests of a class share cls.cluster; each node is also an attribute, such as self.north.

    New users of example.org get `holder_count` holders.  The cluster's first users (case.PASSWORDS) are on all servers.
    """

    names = ("north", "south", "west")
    holder_count = 2
    make_member = Member

    @classmethod
    def setUpClass(cls):
        cls.cluster = cls.enterClassContext(Cluster(*cls.names, make=cls.make_member))
        for member in cls.cluster.members:
            setattr(cls, member.name, member)
        cls.cluster.members[0].cli("domain", "set", "example.org", "--holders", str(cls.holder_count))
        until("all nodes know the domain's holders",
              lambda: all("holder" in member.cli("domain", "list").stdout for member in cls.running()))

    @classmethod
    def running(cls):
        return [member for member in cls.cluster.inside if member.process and member.process.poll() is None]

    @classmethod
    def add_user(cls, name=None, on=(), password="secret"):
        """Creates a user, moves it to the nodes `on` if given, and returns its address once the running nodes agree."""
        user = name or f"placed{next(NUMBERS)}@example.org"
        cls.running()[0].cli("user", "add", user, "--password-stdin", given=password + "\n")
        for member in cls.cluster.members:
            member.users[user] = password
        if on:
            cls.place(user, *on)
        else:
            cls.agree(user)
        return user

    @classmethod
    def holders(cls, user):
        """The user's holders, according to the first running node."""
        names = short(where(cls.running()[0], user)["holders"])
        return [member for member in cls.cluster.inside if member.name in names]

    @classmethod
    def others(cls, user):
        """The servers that are not holders of the user."""
        holders = cls.holders(user)
        return [member for member in cls.cluster.inside if member not in holders and not member.grants]

    @classmethod
    def place(cls, user, *members):
        """Moves the user, and waits until the running nodes agree.  Former holders may still have their copy."""
        cls.running()[0].cli("user", "move", user, "--no-wait", "--to", *(member.name for member in members))
        cls.agree(user, on=members)

    @classmethod
    def agree(cls, user, on=(), members=None):
        """Waits until `members`, or all running servers, know the same holders (`on`, if given) and no move."""
        members = members or [member for member in cls.running() if not member.grants]

        def agreed():
            seen = [holder_names(member, user) for member in members]
            wanted = short(member.name for member in on) or seen[0]
            return wanted and all(names == wanted for names in seen)

        until(lambda: f"all nodes agree on {user}: {[where(member, user) for member in members]}", agreed)

    @classmethod
    def settle(cls, user, messages=None):
        """Waits until the running holders show the same mail, and that many messages."""
        cls.cluster.settle([user], messages, [member for member in cls.holders(user) if member in cls.running()])
