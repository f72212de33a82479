"""What a restored node must not undo: a purge, and the UIDs that clients have seen."""

import shutil
import subprocess
import unittest

from case import ADA, message
from nodes import Cluster, Member, until
from support import preload
from support.clock_offset import Later
from support.plaintext import node_files
from support.rollback import roll_back, take_image
from support.sealing import seal

SECRET = "the code is 7f3a9c"
DAY_S = 86400


def has_secret(node):
    node.cli("checkpoint")
    objects = subprocess.run(
        ["git", "-c", "safe.directory=*", "-C", node.data, "cat-file", "--batch-all-objects", "--batch"],
        capture_output=True,
        check=False,
    )
    files = (content for _, content in node_files(node))
    return objects.returncode != 0 or any(SECRET.encode() in content for content in (objects.stdout, *files))


def has_purge_record(node):
    node.cli("checkpoint")
    git = ["git", "-c", "safe.directory=*", "-C", node.data, "ls-tree", "--name-only", f"refs/mail/{ADA}"]
    return b".purged" in subprocess.run(git, capture_output=True, check=True).stdout


class ForgottenPurge(unittest.TestCase):
    """The image of the second node is from before a purge that has ended."""

    def purge_and_roll_back(self, grants, has_expired=True, is_sealed=False, servers=("north",)):
        later = self.enterContext(Later(waits=True))
        self.cluster = self.enterContext(Cluster(*servers, make=lambda name: Member(name, serve_env=later.env)))
        north, other = self.cluster.members[0], Member("south", serve_env=later.env)
        self.cluster.members.append(other)
        self.cluster.join(other, north, grants=grants)
        if is_sealed:
            seal(north)
        north.deliver(message("kept"), message("secret", f"{SECRET}\r\n"))
        self.cluster.settle(messages=2)
        take_image(other)
        self.cluster.heal_now(north, other)
        north.cli("purge", ADA, "INBOX", str(north.uid_of("secret")))
        until("the purge has ended", lambda: all("purged-everywhere" in node.log() for node in (north, other)))
        later.go_on(2 * DAY_S if has_expired else 60)
        until("its record has expired, or not", lambda: has_purge_record(north) != has_expired, 60)
        self.cluster.heal_now(north, other)
        self.cluster.settle(messages=1)
        self.assertNotIn("purge-repeated", north.log() + other.log())
        roll_back(other)
        for server in self.cluster.members[:-1]:
            self.cluster.sever(server, other)
        other.start()
        self.assertEqual(has_secret(other), not is_sealed)
        return north, other

    def assert_is_erased_again(self, north, other):
        self.cluster.heal_now(north, other)
        self.cluster.settle(messages=1)
        for node in (other, north):
            until(f"{node.name} has erased it", lambda node=node: not has_secret(node), 60)
            self.assertEqual(list(node.names().values()), ["kept"])
            self.assertNotIn("mail-retained", node.log())
            node.cli("fsck")

    def test_a_restored_laptop_that_is_used_brings_nothing_back(self):
        north, laptop = self.purge_and_roll_back([ADA])
        laptop.do("STORE", "1:*", "+FLAGS", r"(\Seen)")
        self.assert_is_erased_again(north, laptop)

    def test_a_restored_server_that_is_not_used_erases_it_too(self):
        self.assert_is_erased_again(*self.purge_and_roll_back([]))

    def test_a_message_that_is_moved_and_copied_there_goes_while_the_record_lasts(self):
        north, south = self.purge_and_roll_back([], has_expired=False)
        south.do("COPY", str(south.uid_of("secret")), "Trash")
        south.do("MOVE", str(south.uid_of("secret")), "Archive")
        self.assert_is_erased_again(north, south)

    def test_a_message_that_is_moved_and_copied_there_goes_after_the_record(self):
        north, south = self.purge_and_roll_back([])
        south.do("COPY", str(south.uid_of("secret")), "Trash")
        south.do("MOVE", str(south.uid_of("secret")), "Archive")
        self.assert_is_erased_again(north, south)

    def test_a_message_that_a_restored_laptop_copies_and_expunges_goes_too(self):
        north, laptop = self.purge_and_roll_back([ADA])
        uid = str(laptop.uid_of("secret"))
        laptop.do("COPY", uid, "Trash")
        laptop.do("STORE", uid, "+FLAGS", r"(\Deleted)")
        laptop.do("EXPUNGE", uid)
        self.assert_is_erased_again(north, laptop)

    def test_a_sealed_message_in_a_folder_that_is_deleted_there_goes_too(self):
        north, south = self.purge_and_roll_back([], is_sealed=True)
        with south.reading() as client:
            client.create("Old")
            client.uid("COPY", str(south.uid_of("secret")), "Old")
            self.assertEqual(client.delete("Old")[0], "OK")
        self.assertIn("Old", south.cli("undelete", ADA).stdout)
        self.assert_is_erased_again(north, south)
        for node in (north, south):
            self.assertNotIn("Old", node.cli("undelete", ADA, check=False).stdout)

    def test_a_third_server_and_a_crash_bring_nothing_back(self):
        north, south = self.purge_and_roll_back([], servers=("north", "west"))
        west = self.cluster.members[1]
        south.do("MOVE", str(south.uid_of("secret")), "Archive")
        self.cluster.heal_now(west, south)
        until("south has heard of the purge", lambda: not south.names(mailbox="Archive"))
        south.kill()
        south.start()
        self.assert_is_erased_again(north, south)
        until("west has none of it", lambda: not has_secret(west), 60)

    def test_a_message_that_was_put_back_on_purpose_stays(self):
        north, south = self.purge_and_roll_back([])
        with south.reading() as client:
            client.select("INBOX")
            text = client.uid("FETCH", str(south.uid_of("secret")), "(BODY.PEEK[])")[1][0][1]
        with north.reading() as client:
            self.assertEqual(client.append("INBOX", None, None, text)[0], "OK")
        south.do("STORE", "1:*", "+FLAGS", r"(\Seen)")
        self.cluster.heal_now(north, south)
        self.cluster.settle(messages=2)
        until("south has erased its history", lambda: "purge-repeated" in south.log())
        for node in (north, south):
            self.assertEqual(sorted(node.names().values()), ["kept", "secret"])


class OnlyNode(unittest.TestCase):
    """A copy of the data directory is put in place of the original, and the floor of UIDs cannot protect it."""

    def setUp(self):
        self.later = self.enterContext(Later())
        cluster = self.enterContext(Cluster("north", make=lambda name: Member(name, serve_env=self.later.env)))
        (self.north,) = cluster.members

    def restore_after_a_message(self, wrong_s):
        """Returns the UID of the message that the copy lacks, and that of the next one."""
        north = self.north
        north.deliver(message("old"))
        take_image(north)
        north.deliver(message("lost"))
        lost = north.uid_of("lost")
        with north.reading() as client:
            uidvalidity = client.status("INBOX", "(UIDVALIDITY)")
        north.stop()
        shutil.rmtree(north.data)
        shutil.move(north.folder / "image", north.data)
        self.later.set_wrong(wrong_s)
        north.start()
        north.deliver(message("new"))
        with north.reading() as client:
            self.assertEqual(client.status("INBOX", "(UIDVALIDITY)"), uidvalidity)
        return lost, north.uid_of("new")

    def test_a_copy_with_a_clock_that_is_behind_skips_uids(self):
        lost, new = self.restore_after_a_message(-365 * DAY_S)
        self.assertGreater(new, lost)
        self.north.stop()
        self.north.start()
        self.assertEqual(self.north.log().count(" uids-skipped "), 1)

    def test_a_copy_with_a_true_clock_skips_none(self):
        lost, new = self.restore_after_a_message(60)
        self.assertGreater(new, lost)
        self.assertNotIn("uids-skipped", self.north.log())


class ResumedMachine(unittest.TestCase):
    def test_a_wall_clock_that_has_stood_still_is_a_health_finding(self):
        library = self.enterContext(preload.shared_object("support/hardware_clock.c"))
        resumed = library.with_name("resumed")
        env = {"LD_PRELOAD": str(library), "RESUMED_FILE": str(resumed)}
        (north,) = self.enterContext(Cluster("north", make=lambda name: Member(name, serve_env=env))).members
        self.assertNotIn("clock-behind", north.health())
        resumed.touch()
        until("the node reports it", lambda: "clock-behind" in north.health())
        self.assertIn("timedatectl", north.health()["clock-behind"]["fix"])
