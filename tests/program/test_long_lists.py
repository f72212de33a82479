"""Many mailboxes and many users are stored in shards, which every feature that reads trees must understand."""

import unittest

from case import ADA, message
from nodes import Cluster, Member, until
from support.backups import Place, begin_from
from support.corruption import damage_objects, git, object_id
from support.large_site import write_users
from test_many_mailboxes import Pipeline

USERS, FOLDERS = 600, 150
HOME = f"refs/mail/{ADA}"
SHARDS = [f".%{i}" for i in range(8)]


class LargeMember(Member):
    def add_users(self):
        for user, password in self.users.items():
            self.cli("user", "add", user, "--password-stdin", given=password + "\n")

    def init(self):
        super().init()
        write_users(self, USERS)


def listed(node, tree):
    node.cli("checkpoint")
    return git(node, "ls-tree", "--name-only", tree).split()


def fill(test, node):
    imap = Pipeline(test, node)
    imap.ok(*(f"{verb} f{i}" for i in range(FOLDERS) for verb in ("CREATE", "SUBSCRIBE")))
    with node.reading() as client:
        client.append("f7", None, None, message("kept"))
    return imap


def user_list(node):
    """Returns the names, one per line."""
    return "".join(line.split()[0] + "\n" for line in node.cli("user", "list").stdout.splitlines())


class OneNode(unittest.TestCase):
    def setUp(self):
        self.node = self.enterContext(Cluster("north", make=LargeMember)).members[0]
        self.imap = fill(self, self.node)

    def test_git_the_log_and_a_purge_find_their_way(self):
        self.assertEqual(listed(self.node, HOME), [*SHARDS, ".home"])
        self.assertEqual([listed(self.node, tree) for tree in (f"{HOME}:.home", "refs/cluster:users")], [SHARDS] * 2)
        git(self.node, "fsck", "--strict", "--full", "--no-dangling")
        self.assertEqual(self.node.cli("fsck").stdout, "no damage found\n")
        self.assertEqual(len(self.node.cli("log", ADA, "f7").stdout.splitlines()), 2)
        with self.node.reading() as client:
            client.append("f8", None, None, message("secret"))
        self.node.cli("purge", ADA, "--message-id", "<secret@example.net>")
        self.assertEqual([list(self.node.names(mailbox=name).values()) for name in ("f7", "f8")], [["kept"], []])

    def test_a_site_is_restored_from_its_backup(self):
        place = Place(self)
        place.begin(self.node)
        self.node.cli("backup", "run")
        new, _ = begin_from(self, str(place.folder), place.key)
        self.assertEqual(user_list(new), user_list(self.node))
        self.assertEqual(Pipeline(self, new).names("*", "LSUB"), self.imap.names("*", "LSUB"))
        self.assertEqual(list(new.names(mailbox="f7").values()), ["kept"])

    def test_a_salvage_loses_only_what_is_damaged(self):
        users = user_list(self.node)
        with self.node.reading() as client:
            client.append("f7", None, None, message("lost"))
        self.node.cli("checkpoint")
        self.node.stop()
        paths = git(self.node, "ls-tree", "-r", "--name-only", HOME, "--").split()
        lost = max(path for path in paths if "/f7/00/" in path)
        record = next(path for path in git(self.node, "ls-tree", "-r", "--name-only", "refs/cluster").split()
                      if path.endswith("/user00005@example.org"))
        damage_objects(self.node, object_id(self.node, f"{HOME}:{lost}"), object_id(self.node, f"refs/cluster:{record}"))
        self.node.cli("fsck", "--repair", "--accept-loss", check=False)
        self.node.start()
        self.assertEqual(list(self.node.names(mailbox="f7").values()), ["kept"])
        self.assertEqual(len(Pipeline(self, self.node).names("f*")), FOLDERS)
        self.assertEqual(user_list(self.node).splitlines(), [each for each in users.splitlines() if "user00005" not in each])


class TwoNodes(unittest.TestCase):
    def test_shards_are_sent_to_a_new_node_and_merged_after_a_partition(self):
        cluster = self.enterContext(Cluster("north", make=LargeMember))
        north, south = cluster.members[0], Member("south")
        here = fill(self, north)
        cluster.members.append(south)
        cluster.join(south, north)
        until("south has the mailboxes", lambda: south.statuses() == north.statuses())
        there = Pipeline(self, south)
        cluster.cut(north, south)
        here.ok("CREATE both", "CREATE north", "UNSUBSCRIBE f1", "DELETE f1")
        there.ok("CREATE both", "RENAME f7 seven", "SUBSCRIBE seven")
        north.cli("user", "remove", "user00001@example.org")
        south.cli("user", "add", "new@example.org", "--password-stdin", given="correct horse\n")
        cluster.heal_now(north, south)
        until("they have merged", lambda: south.statuses() == north.statuses() and user_list(south) == user_list(north))
        self.assertEqual({"both", "north", "seven", "f1", "f7"} & set(there.names("*")), {"both", "north", "seven"})
        self.assertEqual({"seven", "f1"} & set(here.names("*", "LSUB")), {"seven"})
        self.assertEqual(["new@" in user_list(north), "user00001@" in user_list(south)], [True, False])
        cluster.check_refs()
