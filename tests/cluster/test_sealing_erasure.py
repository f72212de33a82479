"""When a node erases for sealed accounts, and how much work that is (docs/internals/format.md, "Sealed accounts")."""

import re
import shutil
import subprocess
import unittest

from case import ADA, BOB, message
from nodes import Cluster, Member, until
from support.clock_offset import Later
from support.plaintext import find_markers, marked_message, node_files
from support.relay import Relay
from support.sealing import seal, seal_status
from support.sending_node import EVE, FAY, Sender

LARGE = 100_000  # bytes: stored in parts
HOUR_S = 3600


def wait_until_erased(node, *users):
    for user in users:
        until(f"no node has plaintext of {user}", lambda user=user: not seal_status(node, user)["plaintext_on"])


def batches(node):
    """Returns, for each erased account, how many accounts its erasure served."""
    return [int(n) for n in re.findall(r" plaintext-erased .* batch=(\d+)", node.log())]


def erased_from_queue(node):
    return sum(int(n) for n in re.findall(r" queue-erased messages=(\d+)", node.log()))


class Restore(unittest.TestCase):
    def copy(self, node):
        node.stop()
        subprocess.run(["cp", "-a", node.data, node.folder / "copy"], check=True)

    def restore(self, node):
        node.stop()
        shutil.rmtree(node.data)
        (node.folder / "copy").rename(node.data)
        node.start()

    def test_a_node_from_a_copy_erases_again_and_for_all_accounts_at_once(self):
        cluster = self.enterContext(Cluster("north", "south", make=Member))
        north, south = cluster.members
        for user in ADA, BOB:
            north.deliver(marked_message(user, user, size=LARGE if user == ADA else 300), user=user)
        cluster.settle(users=(ADA, BOB), messages=2)
        self.copy(south)
        south.start()
        for user in ADA, BOB:
            seal(north, user)
        wait_until_erased(north, ADA, BOB)

        before = len(batches(south))
        self.restore(south)
        until("south erases again", lambda: len(batches(south)) >= before + 2)
        cluster.check_refs()
        wait_until_erased(north, ADA, BOB)
        for node in north, south:
            self.assertEqual(find_markers(node_files(node), (ADA, BOB)), {})
        cluster.settle(users=(ADA, BOB), messages=2)

        north.stop()  # an exchange with a peer pins an account, which would take it out of the batch
        self.copy(south)  # now both accounts are due at startup
        before = len(batches(south))
        self.restore(south)
        until("south erases once more", lambda: len(batches(south)) >= before + 2)
        self.assertEqual(batches(south)[before:], [2, 2])


class SealedUsersCase(unittest.TestCase):
    """The users are created sealed."""

    users = [f"new{n}@example.org" for n in range(2)]

    @classmethod
    def setUpClass(cls):
        cls.later = cls.enterClassContext(Later(waits=True))
        cls.node = cls.enterClassContext(Sender("north", serve_env=cls.later.env, settings='log = "debug"\n'))
        cls.node.cli("domain", "set", "example.org", "--seal", "on")
        for user in cls.users:
            cls.node.cli("user", "add", user, "--password-stdin", given="a long enough password\n")
        wait_until_erased(cls.node, *cls.users)


class Upkeep(SealedUsersCase):
    """This node sends no mail, because the hourly erasure of the queue would change the sender's account."""

    def next_upkeep(self):
        """Returns how many accounts the next run has read."""
        def runs():
            return re.findall(r" slots-checked accounts=(\d+)", self.node.log())

        before = len(runs())
        until("the slots are checked", lambda: len(runs()) > before or self.later.go_on(30))
        return int(runs()[before])

    def test_the_upkeep_of_slots_reads_only_the_accounts_that_have_changed(self):
        until("a run reads nothing", lambda: self.next_upkeep() == 0)
        since = len(self.node.log())
        self.node.deliver(message("a change"), user=self.users[1])
        until("a run reads something", lambda: self.later.go_on(30) or re.search(
            r" slots-checked accounts=[1-9]", self.node.log()[since:]))
        self.assertNotIn(" slots-checked accounts=2", self.node.log()[since:])


class Work(SealedUsersCase):
    def test_a_new_user_and_a_new_key_need_no_erasure(self):
        self.node.deliver(message("sealed"), user=self.users[0])
        self.node.cli("seal", "rotate", self.users[0], "--password-stdin", given="a long enough password\n")
        wait_until_erased(self.node, *self.users)
        self.assertNotIn(" plaintext-erased user=new", self.node.log())

    def test_sent_mail_is_erased_without_a_restart(self):
        relay = self.enterContext(Relay())
        self.node.add_route("out", relay.port)
        self.node.cli("route", "use", "--via", "out")
        seal(self.node, ADA)
        wait_until_erased(self.node, ADA)
        self.node.send(marked_message("sent", EVE, ADA))
        self.node.cli("alias", "add", "team@example.org", ADA, EVE, FAY)
        self.node.deliver(marked_message("forwarded", "team@example.org", size=LARGE), user="team@example.org")
        relay.wait(3)
        until("the delivery is recorded", lambda: not self.node.queued())
        until("the hourly erasure has taken both", lambda: erased_from_queue(self.node) >= 2 or self.later.go_on(HOUR_S // 4))
        self.assertEqual(find_markers(node_files(self.node), ["sent", "forwarded"]), {})
