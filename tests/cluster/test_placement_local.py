"""Placement and what a node does by itself: guest copies, erasure after a release, purges, sealing, thin laptops."""

import unittest

from case import ADA, BOB
from nodes import Cluster, Member, until
from support.corruption import git
from support.placement import PlacementCase, holder_names, logged
from support.plaintext import find_markers, marked_message, node_files
from support.sealing import seal, seal_status
from support.thin_case import mail


def files_with(node, name):
    """The node's files that have any text of the marked message."""
    return {file for files in find_markers(node_files(node), [name]).values() for file in files} - {"log"}


def trace_files_with(node, name):
    return {file for file in files_with(node, name) if file.startswith("trace")}


def mail_files_with(node, name):
    """A release leaves the trace."""
    return {file for file in files_with(node, name) if not file.startswith("trace")}


def lists(client, owner):
    return any(owner.encode() in line for line in client.list()[1])


def read_all(client):
    """The selected mailbox's messages; none while one cannot be read."""
    kind, parts = client.uid("FETCH", "1:*", "(BODY.PEEK[])")
    return [part[1] for part in parts if isinstance(part, tuple)] if kind == "OK" else []


class Local(PlacementCase):
    holder_count = 1

    @classmethod
    def make_member(cls, name):
        return Member(name, settings="journal_size = 64M\n")  # each erasure writes new segments

    def user_on(self, node):
        """A new user who has never been on another node.  New users go to the server with the fewest."""
        while True:
            user = self.add_user()
            if self.holders(user) == [node]:
                return user

    def deliver(self, node, user, octets):
        before = len(node.names(user))
        node.deliver(octets, user=user)
        until("the message has its UID", lambda: len(node.names(user)) > before)

    def await_erasure(self, node, user, times=1):
        until(lambda: f"{node.name} has erased {user}: {node.last_lines()}",
              lambda: logged(node, "release-erased", user) >= times)

    def restart(self, node):
        node.start()
        for other in {self.north, self.south, self.west} - {node}:
            self.cluster.wait_for_link(node, other)

    def test_a_guest_on_another_server_uses_a_share_until_it_is_revoked(self):
        owner, guest = self.user_on(self.north), self.user_on(self.south)
        self.deliver(self.north, owner, marked_message("shared", owner))
        self.north.cli("share", "add", owner, "INBOX", guest, "--rights", "lrsw")
        client = self.south.imap(guest)
        self.addCleanup(client.shutdown)
        until("the guest sees the mailbox", lambda: lists(client, owner))
        self.assertEqual(client.select(f'"Other Users/{owner}/INBOX"')[0], "OK")
        until("the guest reads the message", lambda: read_all(client))
        until("the guest flags it", lambda: client.store("1", "+FLAGS", "(\\Flagged)")[0] == "OK")
        until("the owner sees the flag", lambda: self.north.do("SEARCH", "FLAGGED", user=owner) != [b""])
        self.assertEqual(files_with(self.west, "shared"), set())

        client.unselect()
        self.north.cli("share", "remove", owner, "INBOX", guest)
        until("the guest no longer sees the mailbox", lambda: not lists(client, owner))
        self.await_erasure(self.south, owner)
        self.assertEqual(files_with(self.south, "shared"), set())

        self.north.cli("share", "add", owner, "INBOX", guest)
        until("the same session sees the mailbox again", lambda: lists(client, owner))

    def test_a_stale_copy_is_not_shown(self):
        owner, guest = self.user_on(self.north), self.user_on(self.south)
        self.deliver(self.north, owner, mail("stale"))
        self.north.cli("share", "add", owner, "INBOX", guest)
        client = self.south.imap(guest)
        self.addCleanup(client.shutdown)
        until("the guest sees the mailbox", lambda: lists(client, owner))
        self.addCleanup(self.cluster.heal_now, self.north, self.south)
        self.cluster.cut(self.north, self.south)  # only the directory still gets there, through west
        self.north.cli("share", "remove", owner, "INBOX", guest)
        until("the guest no longer sees the mailbox", lambda: not lists(client, owner))
        self.assertEqual(client.select(f'"Other Users/{owner}/INBOX"')[0], "NO")
        self.assertFalse(logged(self.south, "user-released", owner))

    def test_a_released_account_is_erased_despite_a_crash_and_can_return(self):
        user = self.user_on(self.west)
        self.deliver(self.west, user, marked_message("packed", user, size=70000))
        self.west.cli("checkpoint")
        self.deliver(self.west, user, marked_message("recent", user))
        self.west.do("FETCH", "1:*", "(ENVELOPE)", user=user)
        until("the account is indexed",
              lambda: self.west.cli("status", check=False) and (self.west.data / "search" / user).exists())
        before = self.west.messages(user, "INBOX")
        self.assertTrue(mail_files_with(self.west, "packed"))

        self.place(user, self.north)
        until("west has released the account", lambda: logged(self.west, "user-released", user))
        self.west.kill()
        erased = logged(self.west, "release-erased", user)
        self.restart(self.west)
        self.await_erasure(self.west, user, erased + 1)
        self.assertEqual(mail_files_with(self.west, "packed") | mail_files_with(self.west, "recent"), set())
        self.assertFalse((self.west.data / "search" / user).exists())
        self.west.cli("checkpoint")
        self.west.stop()
        self.west.cli("fsck")
        git(self.west, "fsck", "--strict")
        self.restart(self.west)

        self.place(user, self.west)
        self.await_erasure(self.north, user)
        self.assertEqual(self.west.messages(user, "INBOX"), before)

    def test_a_purge_waits_for_a_former_holder(self):
        user = self.user_on(self.south)
        self.deliver(self.south, user, marked_message("purged", user))
        self.place(user, self.north)
        self.addCleanup(self.cluster.heal_now, self.north, self.south)
        self.cluster.cut(self.north, self.south)
        self.north.cli("purge", user, "INBOX", str(min(self.north.names(user))))
        until("north has purged it", lambda: logged(self.north, "purged", user))
        until("south has it, at least in its trace", lambda: files_with(self.south, "purged"))
        self.assertFalse(logged(self.north, "purged-everywhere", user))
        self.cluster.heal_now(self.north, self.south)
        until("the purge is complete", lambda: logged(self.north, "purged-everywhere", user))
        self.assertEqual(files_with(self.south, "purged"), set())

    def test_a_purge_reaches_the_server_that_accepted_the_mail(self):
        user = self.user_on(self.north)
        self.north.stop()  # west traces only what it spools
        try:
            self.west.deliver(marked_message("accepted", user), user=user)
        finally:
            self.restart(self.north)
        uid = min(until("the message is delivered", lambda: self.north.names(user)))
        until("west has traced it", lambda: trace_files_with(self.west, "accepted"))
        self.north.cli("purge", user, "INBOX", str(uid))
        until("the purge is complete", lambda: logged(self.north, "purged-everywhere", user))
        self.assertEqual(trace_files_with(self.west, "accepted"), set())

    def test_a_removed_user_is_purged_from_all_servers(self):
        user, servers = self.user_on(self.west), (self.north, self.south, self.west)
        self.deliver(self.west, user, marked_message("removed", user))
        self.west.cli("user", "remove", "--with-mail", user)
        until("the purge is complete", lambda: any(logged(node, "purged-everywhere", user) for node in servers))
        until("no server has the mail", lambda: not any(files_with(node, "removed") for node in servers))

    def test_sealing_reaches_a_former_holder(self):
        user = self.user_on(self.south)
        self.deliver(self.south, user, marked_message("sealed", user))
        self.place(user, self.west)
        seal(self.west, user)
        until("no node has plaintext", lambda: not seal_status(self.west, user)["plaintext_on"])
        self.assertEqual(files_with(self.south, "sealed"), set())
        self.west.names(user)
        self.place(user, self.north)
        until("west has closed the keys", lambda: logged(self.west, "keys-closed", user))

    def test_a_thin_laptop_follows_a_move(self):
        user = self.user_on(self.south)
        large, small = mail("on demand", size=30000), marked_message("ahead", user)
        self.deliver(self.south, user, large)
        laptop = Member("laptop", users=self.north.users, settings="hold { smaller = 10000 }\n")
        self.cluster.members.append(laptop)
        self.cluster.join(laptop, self.north, grants=(user,))
        self.addCleanup(self.cluster.inside.remove, laptop)
        for server in (self.north, self.south, self.west):
            self.cluster.heal_now(laptop, server)
        until("the laptop lists the message", lambda: laptop.do("SEARCH", "ALL", user=user) != [b""])

        self.place(user, self.west)
        self.await_erasure(self.south, user)
        self.deliver(self.west, user, small)
        until("the laptop has fetched the new message ahead",
              lambda: ("ahead", "attachment") in find_markers(node_files(laptop), ["ahead"]))
        with laptop.reading(user, readonly=True) as client:
            self.assertTrue(until("the laptop reads the old message", lambda: read_all(client))[0].endswith(large))


class OlderShare(unittest.TestCase):
    def test_a_share_from_before_placement_keeps_working(self):
        north, south = self.enterContext(Cluster("north", "south", make=Local.make_member)).members
        north.deliver(mail("before"))
        north.cli("share", "add", ADA, "INBOX", BOB)
        for user, holder in ((ADA, "north"), (BOB, "south")):
            north.cli("user", "move", user, "--no-wait", "--to", holder)
        until("both users have moved",
              lambda: all(holder_names(node, ADA) == ["north"] and holder_names(node, BOB) == ["south"]
                          for node in (north, south)))
        north.deliver(mail("after"))
        client = south.imap(BOB)
        self.addCleanup(client.shutdown)
        until("the guest sees both messages",
              lambda: b"MESSAGES 2" in client.status(f'"Other Users/{ADA}/INBOX"', "(MESSAGES)")[1][0])


if __name__ == "__main__":
    unittest.main()
