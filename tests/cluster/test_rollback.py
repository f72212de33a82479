"""Nodes that are started from an older image of their disk with no command, and clones that run at the same time."""

import base64
import random
import re
import shutil
import unittest

from case import ADA, BOB, message
from nodes import Cluster, Member, until
from support.clock_offset import Later
from support.rollback import roll_back, take_image
from support.sealing import seal

CAROL = "carol@example.org"


def deliver(node, *subjects, user=ADA):
    node.deliver(*map(message, subjects), user=user)


def expunge(node, subject):
    uid = str(node.uid_of(subject))
    node.do("STORE", uid, "+FLAGS", r"(\Deleted)")
    node.do("EXPUNGE", uid)


class Rollback(unittest.TestCase):
    def enter(self, *names):
        self.cluster = self.enterContext(Cluster(*names))
        self.named = {}
        return self.cluster.members

    def shown(self, node, mailbox="INBOX"):
        """Returns the sorted subjects, and checks that no UID has ever named another message."""
        names = node.names(mailbox=mailbox)
        for uid, subject in names.items():
            self.assertEqual(self.named.setdefault((mailbox, uid), subject), subject, f"UID {uid}")
        return sorted(names.values())

    def start_apart(self, node):
        """Rolls the node back, and starts it where it reaches nobody."""
        roll_back(node)
        for other in self.cluster.inside:
            if other is not node:
                self.cluster.sever(node, other)
        node.start()

    def test_both_branches_keep_their_audit_entries(self):
        def logouts(node):
            return [line.split()[-1] for line in node.cli("audit", "--search", "logout").stdout.splitlines()]

        north, south = self.enter("north", "south")
        take_image(north)
        self.cluster.heal_now(north, south)
        north.cli("logout", ADA)
        until("south has the entry", lambda: logouts(south) == [ADA])
        later = self.enterContext(Later(waits=True))
        north.serve_env = later.env
        self.start_apart(north)
        north.cli("logout", BOB)
        until("north stores its entry alone", lambda: later.go_on(10) or not (north.data / "audit").stat().st_size)
        self.cluster.heal_now(north, south)
        until("both have both", lambda: logouts(north) == logouts(south) == [BOB, ADA])

    def test_both_branches_keep_their_mail_and_their_deletions(self):
        north, south = self.enter("north", "south")
        deliver(north, "kept", "deleted since", "deleted after")
        self.cluster.settle(messages=3)
        take_image(north)
        self.cluster.heal_now(north, south)
        deliver(north, "since 1", "since 2")
        expunge(north, "deleted since")
        self.cluster.settle(messages=4)
        self.shown(south)
        self.start_apart(north)
        deliver(north, *(f"after {number}" for number in range(6)))
        expunge(north, "deleted after")
        self.shown(north)
        north.stop()  # so that nothing in memory helps
        north.start()
        self.cluster.heal_now(north, south)
        self.cluster.settle(messages=9)
        self.assertEqual(self.shown(south), [*(f"after {number}" for number in range(6)), "kept", "since 1", "since 2"])
        self.cluster.check_refs()
        self.assertRegex(north.health()["rolled-back"]["problem"], r"north\.example\.org .* \d{4}-\d\d-\d\dT")
        self.assertNotIn("rolled-back", south.health())
        north.stop()
        north.start()
        self.assertIn("rolled-back", north.health())

    def test_one_image_serves_twice_and_a_third_node_has_one_branch(self):
        north, south, east = self.enter("north", "south", "east")
        deliver(north, "old")
        self.cluster.settle(messages=1)
        take_image(north)
        for subject, peer in (("first", south), ("second", east)):
            self.cluster.cut(south, east)
            self.start_apart(north)
            deliver(north, subject, f"{subject}, deleted")
            self.shown(north)
            self.cluster.heal_now(north, peer)
            self.cluster.settle(messages=3, members=[north, peer])
            expunge(peer, f"{subject}, deleted")
        self.cluster.heal_now(north, south)
        self.cluster.heal_now(south, east)
        self.cluster.settle(messages=3)
        self.assertEqual(self.shown(north), ["first", "old", "second"])
        self.cluster.check_refs()

    def test_users_that_were_added_on_either_branch_stay(self):
        north, south = self.enter("north", "south")
        take_image(north)
        self.cluster.heal_now(north, south)
        self.cluster.add_user(CAROL)
        deliver(north, "for carol", user=CAROL)
        self.cluster.settle([CAROL], messages=1)
        self.start_apart(north)
        for name in ("dan", "eve", "fay"):
            north.cli("user", "add", f"{name}@example.org", "--password-stdin", given="secret\n")
        self.cluster.heal_now(north, south)
        until("both have all users",
              lambda: all(name in node.cli("user", "list").stdout for node in (north, south) for name in ("carol@", "fay@")))
        self.cluster.settle([CAROL], messages=1)

    def test_a_laptop_returns_what_the_only_server_has_lost(self):
        north, = self.enter("north")
        laptop = Member("laptop")
        self.cluster.members.append(laptop)
        self.cluster.join(laptop, north, grants=[ADA])
        take_image(north)
        self.cluster.heal_now(north, laptop)
        deliver(north, "since")
        self.cluster.settle(messages=1)
        self.shown(laptop)
        self.start_apart(north)
        deliver(north, "after 1", "after 2")
        self.shown(north)
        self.cluster.heal_now(north, laptop)
        self.cluster.settle(messages=3)
        self.assertEqual(self.shown(north), ["after 1", "after 2", "since"])
        self.assertIn("rolled-back", north.health())

    def test_a_laptop_returns_the_keys_of_mail_that_was_sealed_since(self):
        north, = self.enter("north")
        laptop = Member("laptop")
        self.cluster.members.append(laptop)
        self.cluster.join(laptop, north, grants=[ADA])
        take_image(north)
        self.cluster.heal_now(north, laptop)
        recovery_key = seal(north)
        deliver(north, "sealed since")
        until("the laptop has it", lambda: list(laptop.names().values()) == ["sealed since"])
        self.start_apart(north)
        self.cluster.heal_now(north, laptop)
        until("north has the laptop's state", lambda: "seal-change-declined" in north.log())
        self.assertIn("seal recover USER", north.health()["seal-change-declined"]["fix"])
        secrets = f"{recovery_key}\n{north.users[ADA]}\n"
        until("the keys are open",
              lambda: not north.cli("seal", "recover", ADA, "--key-stdin", given=secrets, check=False).returncode)
        until("north reads it", lambda: list(north.names().values()) == ["sealed since"])

    def test_a_single_node_reuses_no_uid_and_no_modseq(self):
        north, = self.enter("north")
        take_image(north)
        uid = modseq = 0
        for turn in range(3):
            deliver(north, *(f"{turn}.{number}" for number in range(5)))
            with north.reading() as client:
                client.create("Letters")
                client.append("Letters", None, None, message(f"letter {turn}"))
            self.shown(north, "Letters")
            shown = north.messages(ADA, "INBOX")
            self.assertGreater(min(shown), uid)
            self.assertGreater(min(each[2] for each in shown.values()), modseq)
            uid, modseq = max(shown), max(each[2] for each in shown.values())
            self.start_apart(north)

    def test_a_client_from_the_lost_period_is_told_what_has_vanished(self):
        north, = self.enter("north")
        deliver(north, "old")
        take_image(north)
        deliver(north, "lost")
        lost = north.uid_of("lost")
        modseq = north.messages(ADA, "INBOX")[lost][2]
        self.start_apart(north)
        deliver(north, "new")
        client = north.imap()
        self.addCleanup(client.shutdown)
        client._simple_command("ENABLE", "QRESYNC")
        client.select("INBOX")
        client.uid("FETCH", f"1,{lost}", f"(FLAGS) (CHANGEDSINCE {modseq} VANISHED)")
        self.assertEqual(client.untagged_responses.get("VANISHED"), [f"(EARLIER) {lost}".encode()])

    def test_a_jump_of_the_clock_begins_a_run(self):
        """That is how a snapshot with memory shows."""
        later = self.enterContext(Later())
        self.cluster = self.enterContext(Cluster("north", make=lambda name: Member(name, serve_env=later.env)))
        north, = self.cluster.members
        deliver(north, "before")
        later.set_wrong(3600)
        deliver(north, "after")
        self.assertEqual(north.uid_of("before"), 1)
        self.assertGreater(north.uid_of("after"), 5400)

    def test_a_rollback_after_a_wrong_clock_loses_no_mail(self):
        later = self.enterContext(Later())
        self.cluster = self.enterContext(
            Cluster("north", "south", make=lambda name: Member(name, serve_env=later.env if name == "north" else None)))
        north, south = self.cluster.members
        subjects = []
        for days in (365, 0, -365, 0):
            later.set_wrong(days * 86400)
            take_image(north)
            self.cluster.heal_now(north, south)
            subjects += [f"{len(subjects)} lost", f"{len(subjects) + 1} new"]
            deliver(north, subjects[-2])
            self.cluster.settle(messages=len(subjects) - 1)
            self.start_apart(north)
            deliver(north, subjects[-1])
            self.cluster.heal_now(north, south)
            self.cluster.settle(messages=len(subjects))
            shutil.rmtree(north.folder / "image")
        self.assertEqual(sorted(south.names().values()), subjects)

    def test_clones_are_reported_and_lose_nothing(self):
        north, south = self.enter("north", "south")
        deliver(north, "old")
        self.cluster.settle(messages=1)
        take_image(north)
        self.cluster.heal_now(north, south)
        clone = Member("north")
        self.cluster.members.append(clone)
        clone.write_conf()
        shutil.move(north.folder / "image", clone.data)
        clone.start()
        subjects = ["old"]

        def are_reported():
            for number, node in enumerate((north, clone)):
                subjects.append(f"{len(subjects):04} at {number}")
                deliver(node, subjects[-1])
            return all("clone-running" in node.health() for node in (north, clone))

        until("both clones report it", are_reported, 120)
        self.assertEqual(north.cli("status", check=False).returncode, 1)
        for proxy in self.cluster.between(north, south):
            proxy.rate = 2_000_000
        subjects.append("large")
        large = message("large", base64.encodebytes(random.randbytes(3_000_000)).decode().replace("\n", "\r\n"))
        clone.deliver(large)
        until("the clone's mail is safe",
              lambda: "All nodes are in step." in clone.cli("cluster", "status", check=False).stdout, 180)
        until("south has all", lambda: sorted(south.names().values()) == sorted(subjects), 120)
        clone.stop()
        self.cluster.settle(messages=len(subjects), seconds=120)
        self.assertTrue(south.do("FETCH", str(south.uid_of("large")), "(BODY.PEEK[])")[0][1].endswith(large))
        self.assertLess(len(re.findall(" lane-lost ", north.log() + clone.log())), 5)
        deliver(north, "for bob", user=BOB)
        self.cluster.settle([BOB], messages=1)
