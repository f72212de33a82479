"""Permanent erasure: `posthorn purge` and `posthorn user remove --with-mail`, on all nodes and in all files."""

import shutil
import subprocess
import unittest

from case import ADA, message
from nodes import Cluster, Member, until
from support.backups import git
from support.clock_offset import Later
from support.plaintext import node_files

BOB = "bob@example.org"
EX_USAGE = 64
SECRET = "the code is 7f3a9c"


def secret(subject="secret", extra=""):
    return message(subject, f"{SECRET}\r\n").replace(b"Subject:", f"Message-ID: <1@example.net>\r\n{extra}Subject:".encode(), 1)


def objects_with(node, text):
    """Returns the ids of the packed objects that contain the text, as git reads them.  Some may be removed meanwhile."""
    git = ["git", "-c", "safe.directory=*", "-C", node.data]
    ids = subprocess.run([*git, "cat-file", "--batch-all-objects", "--batch-check=%(objectname) %(objecttype)"],
                         capture_output=True, text=True, check=True).stdout
    found = []
    for line in ids.splitlines():
        name, kind = line.split()
        if text.encode() in subprocess.run([*git, "cat-file", kind, name], capture_output=True, check=False).stdout:
            found.append(name)
    return found


def files_with(node, text):
    """Returns the files in the data directory that contain the text verbatim: the journal, summaries."""
    return [name for name, content in node_files(node) if name != "log" and text.encode() in content]


def assert_gone(test, node, text=SECRET):
    test.assertEqual(files_with(node, text), [])
    node.cli("checkpoint")
    test.assertEqual(objects_with(node, text), [])
    node.cli("fsck")


def count_done(node):
    """Returns how many nodes have done the only purge, as far as this node knows."""
    node.cli("checkpoint")
    return git(node.data, "-c", "safe.directory=*", "grep", "-h", "", f"refs/mail/{ADA}:.purged").count(b"done ")


def has_secret(node):
    return bool(files_with(node, SECRET) or objects_with(node, SECRET))


def wait_for(node, event):
    until(f"{node.name} says {event}", lambda: event in node.log())


class Purge(unittest.TestCase):
    def setUp(self):
        self.node = self.enterContext(Cluster("north")).members[0]

    def test_a_message_is_gone_from_everywhere(self):
        self.node.deliver(secret(), message("kept"))
        uid = self.node.uid_of("secret")
        self.node.do("COPY", str(uid), "Archive")
        self.node.do("STORE", str(uid), "+FLAGS", "(\\Deleted)")
        self.node.do("EXPUNGE", str(uid))
        self.node.cli("checkpoint")
        self.assertEqual(len(objects_with(self.node, SECRET)), 1)
        self.assertEqual(self.node.cli("purge", ADA, "inbox", str(uid)).stdout.split(".")[0], "1 message is purged here")
        self.assertEqual(self.node.names(), {uid + 1: "kept"})
        self.assertEqual(self.node.names(mailbox="Archive"), {})
        self.assertEqual(self.node.cli("deleted", ADA).stdout, "")
        wait_for(self.node, "purged-everywhere")
        assert_gone(self, self.node)
        self.assertEqual(files_with(self.node, "secret"), [])

    def test_it_is_found_by_its_message_id(self):
        self.node.deliver(secret("one"), secret("two", "X-Other: 1\r\n"), message("kept"))
        for mailbox, name in (("Archive", "one"), ("Trash", "two")):
            self.node.do("MOVE", str(self.node.uid_of(name)), mailbox)
        with self.node.reading() as client:
            client.delete("Trash")
        self.assertIn("2 messages are purged", self.node.cli("purge", ADA, "--message-id", " <1@EXAMPLE.net> ").stdout)
        wait_for(self.node, "purged-everywhere")
        assert_gone(self, self.node)
        self.assertEqual(list(self.node.names().values()), ["kept"])

    def test_what_cannot_be_found_is_said(self):
        self.node.deliver(message("kept"))
        for words, code, text in (
                (("purge", ADA), EX_USAGE, "specify the messages"),
                (("purge", ADA, "INBOX"), EX_USAGE, "specify the messages"),
                (("purge", ADA, "INBOX", "x"), EX_USAGE, "'x' is not a UID"),
                (("purge", ADA, "INBOX", "7"), 1, "there is no message with such a UID in INBOX"),
                (("purge", ADA, "Inbux", "1"), 1, "there is no mailbox Inbux"),
                (("purge", ADA, "--message-id", "<>"), EX_USAGE, "needs an id"),
                (("purge", ADA, "--message-id", "2@example.net"), 1, "has that Message-ID"),
                (("purge", "eve@example.org", "INBOX", "1"), 1, "there is no user eve@example.org")):
            with self.subTest(words):
                done = self.node.cli(*words, check=False)
                self.assertEqual((done.returncode, text in done.stderr), (code, True), done.stderr)
        self.assertEqual(list(self.node.names().values()), ["kept"])

    def test_a_mail_program_that_still_shows_it_holds_it_up(self):
        self.node.deliver(secret(), message("kept"))
        with self.node.reading() as client:
            self.node.cli("purge", ADA, "INBOX", "1")
            wait_for(self.node, "purge-waits")
            self.assertIn(SECRET.encode(), client.uid("FETCH", "1", "BODY.PEEK[]")[1][0][1])
            client.noop()
            self.assertEqual(client.response("EXPUNGE")[1], [b"1"])
            wait_for(self.node, "purged-everywhere")
            assert_gone(self, self.node)

    def test_others_keep_their_copy(self):
        self.node.deliver(secret())
        self.node.deliver(secret(), user=BOB)
        self.node.cli("purge", ADA, "INBOX", "1")
        wait_for(self.node, "purged-everywhere")
        self.assertEqual(self.node.names(), {})
        self.assertEqual(self.node.names(BOB), {1: "secret"})

    def test_a_user_goes_with_all_mail(self):
        self.node.deliver(secret(), secret("other"))
        self.node.deliver(message("kept"), user=BOB)
        self.node.do("STORE", "1", "+FLAGS", "(\\Deleted)")
        self.node.do("EXPUNGE", "1")
        self.node.cli("user", "remove", "--with-mail", ADA)
        wait_for(self.node, "purged-everywhere")
        assert_gone(self, self.node)
        self.assertEqual(self.node.names(BOB), {1: "kept"})
        self.node.cli("user", "add", "--password-stdin", ADA, given=self.node.users[ADA] + "\n")
        self.assertEqual(self.node.names(), {})
        self.node.deliver(message("new"))
        self.assertEqual(list(self.node.names().values()), ["new"])

    def test_adding_a_user_says_if_that_restores_mail(self):
        self.node.deliver(secret())
        for options, is_restored in ((), True), (("--with-mail",), False):
            self.node.cli("user", "remove", *options, ADA)
            said = self.node.cli("user", "add", "--make-password", ADA).stderr
            self.assertEqual("the mail that a removed user left" in said, is_restored, said)

    def test_mail_that_a_user_left_can_go_later(self):
        self.node.deliver(secret())
        self.node.cli("user", "remove", ADA)
        self.node.cli("user", "remove", "--with-mail", ADA)
        wait_for(self.node, "purged-everywhere")
        assert_gone(self, self.node)


class Cluster3(unittest.TestCase):
    def setUp(self):
        self.cluster = self.enterContext(Cluster("north", "south", "east"))
        self.north, self.south, self.east = self.cluster.members

    def test_a_node_that_was_away_does_it_when_it_comes_back(self):
        self.north.deliver(secret(), message("kept"))
        self.cluster.settle()
        self.cluster.cut(self.north, self.east)
        self.cluster.cut(self.south, self.east)
        self.east.do("COPY", "1:*", "Archive")  # so east has a copy that no other node knows
        self.south.cli("purge", ADA, "--message-id", "1@example.net")
        for node in (self.north, self.south):
            wait_for(node, "purged ")
            assert_gone(self, node)
            self.assertNotIn("purged-everywhere", node.log())
        self.cluster.heal_now(self.north, self.east)
        self.cluster.heal_now(self.south, self.east)
        for node in self.cluster.members:
            wait_for(node, "purged-everywhere")
        self.cluster.settle()
        for node in self.cluster.members:
            self.assertEqual(list(node.names().values()), ["kept"])
            self.assertEqual(list(node.names(mailbox="Archive").values()), ["kept"])
            until(f"{node.name} has erased what came back",
                  lambda node=node: not files_with(node, SECRET) and not objects_with(node, SECRET))
            assert_gone(self, node)

    def test_a_finished_purge_is_not_reported_again_while_the_next_one_waits(self):
        self.north.deliver(message("first"), secret(), message("third"))
        self.cluster.settle()
        uids = {name: str(uid) for uid, name in self.north.names().items()}
        self.north.cli("purge", ADA, "INBOX", uids["first"])
        wait_for(self.north, "purged-everywhere")
        self.south.stop()
        for done, name in enumerate(("secret", "third"), 2):
            self.north.cli("purge", ADA, "INBOX", uids[name])
            until(f"north has purged '{name}'", lambda done=done: self.north.log().count(" purged ") >= done)
        self.assertEqual(self.north.log().count("purged-everywhere"), 1)
        self.south.start()
        until("both purges have ended", lambda: self.north.log().count("purged-everywhere") >= 3)
        self.assertEqual(self.south.log().count(" purged "), 3)

    def test_a_user_goes_from_all_nodes(self):
        self.north.deliver(secret())
        self.cluster.settle()
        self.south.stop()
        self.north.cli("user", "remove", "--with-mail", ADA)
        wait_for(self.east, "purged ")
        self.south.start()
        for node in self.cluster.members:
            wait_for(node, "purged-everywhere")
            assert_gone(self, node)


class CameBack(unittest.TestCase):
    def test_the_end_is_logged_only_when_the_copy_that_a_peer_brought_back_is_gone(self):
        cluster = self.enterContext(Cluster("north", "south"))
        north, south = cluster.members
        north.deliver(secret())
        cluster.settle()
        cluster.cut(north, south)
        south.do("COPY", "1:*", "Archive")
        north.cli("user", "remove", "--with-mail", ADA)
        wait_for(north, "purged ")
        cluster.heal_now(north, south)
        wait_for(north, "purged-everywhere")
        north.kill()
        self.assertEqual(files_with(north, SECRET), [])

    def test_a_copy_that_a_slow_peer_brings_back_after_the_end_is_erased(self):
        cluster = self.enterContext(Cluster("north", "south", "east"))
        north, south, east = cluster.members
        north.deliver(secret(), message("kept"))
        cluster.settle()
        cluster.cut(north, south)
        cluster.cut(east, south)
        south.do("COPY", "1:*", "Archive")
        north.cli("purge", ADA, "--message-id", "1@example.net")
        wait_for(east, "purged ")
        until("north knows that east has purged", lambda: count_done(north) == 2)
        cluster.cut(north, east)
        for proxy in cluster.between(east, south):
            proxy.delay_s = 0.3
        cluster.heal_now(east, south)
        until("east has the copy", lambda: files_with(east, SECRET) or "purged-everywhere" in east.log())
        cluster.cut(east, south)
        east.deliver(message("late"))
        cluster.heal_now(north, south)
        wait_for(north, "purged-everywhere")
        assert_gone(self, north)
        cluster.heal_now(north, east)
        until("north has merged east's state", lambda: "late" in north.names().values())
        until("north has erased the copy", lambda: not files_with(north, SECRET))
        assert_gone(self, north)

    def test_a_whole_account_that_a_peer_brings_back_after_the_end_is_erased(self):
        """South returns with a state from before the purge, which north fetches after its final check."""
        cluster = self.enterContext(Cluster("north", "south"))
        north, south = cluster.members
        north.deliver(secret())
        cluster.settle()
        south.stop()
        subprocess.run(["cp", "-a", south.data, south.folder / "copy"], check=True)
        south.start()
        cluster.heal_now(north, south)
        north.cli("user", "remove", "--with-mail", ADA)
        for node in north, south:
            wait_for(node, "purged-everywhere")
        self.assertFalse(has_secret(north))
        cluster.cut(north, south)
        south.stop()
        shutil.rmtree(south.data)
        (south.folder / "copy").rename(south.data)
        south.start()
        south.do("STORE", "1:*", "+FLAGS", r"(\Seen)")
        cluster.heal_now(north, south)
        until("all is fetched", lambda: "All nodes are in step." in north.cli("cluster", "status", check=False).stdout)
        for node in north, south:
            until(f"{node.name} has erased the copy", lambda node=node: not has_secret(node))
            assert_gone(self, node)


class LongAway(unittest.TestCase):
    def test_the_purge_stays_noted_so_that_all_see_its_end(self):
        later = self.enterContext(Later())
        cluster = self.enterContext(Cluster("north", "south", make=lambda name: Member(name, serve_env=later.env)))
        north, south = cluster.members
        north.deliver(secret())
        cluster.settle()
        cluster.cut(north, south)
        north.cli("purge", ADA, "INBOX", "1")
        wait_for(north, "purged ")
        later.go_on(2 * 86400)
        cluster.heal_now(north, south)
        for node in cluster.members:
            wait_for(node, "purged-everywhere")
        north.deliver(message("next"))
        cluster.settle(messages=1)
        north.cli("checkpoint")
        self.assertIn(b".purged", git(north.data, "-c", "safe.directory=*", "ls-tree", f"refs/mail/{ADA}"))
