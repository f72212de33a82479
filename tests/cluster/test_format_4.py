"""Formats from 4 on begin when all members support them.  Until then a node can be downgraded; afterwards older programs
refuse its data directory."""

import json
import unittest

from case import ADA, PASSWORDS, message
from node import program
from nodes import Cluster, Member, until
from support.backups import Place, begin_from
from support.clock_offset import Later
from support.laptop_case import old_member
from support.old_releases import FIRST_RELEASE, FORMAT_2, FORMAT_3, NEWEST_FORMAT, older_program

UNGUARDED, GUARDED = "posthorn store 1\n", f"posthorn store {NEWEST_FORMAT}\n"
PATIENCE_S = 31 * 24 * 60 * 60  # a laptop is waited for 30 days


def format_file(node):
    return node.data / "posthorn-format"


def files(node):
    return {path: (path.stat().st_size, path.stat().st_mtime_ns) for path in node.data.rglob("*") if path.is_file()}


def supported_formats(node):
    status = json.loads(node.cli("cluster", "status", "--json", check=False).stdout)
    return sorted(member["format"] for member in status["nodes"])


def wait_for_format(node, number, *awaited):
    waits = f", until these nodes are upgraded: {', '.join(f'{n.name}.example.org' for n in awaited)}" if awaited else ""
    line = f"Mail is stored in format {number}{waits}.\n"
    until(f"{node.name} says: {line}", lambda: line in node.cli("cluster", "status", check=False).stdout)


class Format4(unittest.TestCase):
    def enter(self, *names, make=old_member):
        self.cluster = self.enterContext(Cluster(*names, make=make))
        return self.cluster.members

    def add(self, member, inviter, **how):
        self.cluster.members.append(member)
        self.cluster.join(member, inviter, **how)
        return member

    def run_as(self, node, posthorn, *peers):
        node.stop()
        node.posthorn = posthorn
        node.start()
        for peer in peers:
            self.cluster.heal_now(node, peer)

    def assert_older_programs_refuse(self, node):
        node.stop()
        self.assertEqual(format_file(node).read_text(), GUARDED)
        before, settings = files(node), node.settings
        for commit in FIRST_RELEASE, FORMAT_2, FORMAT_3:
            node.posthorn, node.settings = older_program(commit), ""
            node.write_conf()
            for words in ["fsck"], ["domain", "add", "example.net"], ["checkpoint"], ["serve"]:
                done = node.cli(*words, check=False)
                self.assertNotEqual(done.returncode, 0, (commit, words))
                self.assertRegex(done.stdout + done.stderr, f"format {NEWEST_FORMAT}, .* newer", (commit, words))
            self.assertEqual(files(node), before)
        node.posthorn, node.settings = program(), settings
        node.write_conf()

    def test_an_old_member_delays_it_and_a_downgrade_works_until_then(self):
        north, south = self.enter("north", "south")
        old, written = north.posthorn, format_file(north).stat().st_mtime_ns
        self.run_as(north, program(), south)
        wait_for_format(north, 3, south)
        user = self.cluster.add_user("new@example.org")
        for node in north, south:
            node.deliver(message(f"at {node.name}"))
            node.deliver(message(f"at {node.name}"), user=user)
        self.cluster.settle([ADA, user], messages=4)
        self.assertEqual(format_file(north).stat().st_mtime_ns, written)

        self.run_as(north, old, south)
        north.deliver(message("after the downgrade"))
        self.cluster.settle([ADA, user], messages=5)
        self.assertEqual(north.cli("fsck").stdout, "no damage found\n")

        self.run_as(north, program(), south)
        self.run_as(south, program(), north)
        for node in north, south:
            wait_for_format(node, NEWEST_FORMAT)
            self.assertEqual(format_file(node).read_text(), GUARDED)
        south.deliver(message("in the newest format"))
        self.cluster.settle([ADA, user], messages=6)
        self.cluster.check_refs()
        self.assert_older_programs_refuse(north)

    def test_a_downgraded_member_is_waited_for_again(self):
        north, south, third = self.enter("north", "south", "third")
        old = north.posthorn
        for node in north, south:
            self.run_as(node, program(), third)
        wait_for_format(north, 3, third)
        self.run_as(south, old, north, third)
        until("north has noted the downgrade", lambda: supported_formats(north) == [3, 3, NEWEST_FORMAT])
        self.cluster.check_refs()
        self.run_as(third, program(), north, south)
        wait_for_format(north, 3, south)

    def test_old_and_new_programs_invite_each_other_in_format_3(self):
        north, = self.enter("north")
        south = self.add(Member("south"), north)
        third = self.add(old_member("third"), south)
        for node in north, south, third:
            node.deliver(message(f"at {node.name}"))
        self.cluster.settle(messages=3)
        self.assertEqual(format_file(south).read_text(), UNGUARDED)

    def test_joining_a_cluster_of_the_newest_format(self):
        north, = self.enter("north", make=Member)
        south, late = Member("south"), old_member("late")
        self.cluster.members += [south, late]

        def join(node):
            node.init()
            token = north.cli("cluster", "invite", "--address", self.cluster.address(node, north)).stdout.strip()
            return node.cli("cluster", "join", token, check=False)

        self.assertIn("upgrade the new node, then join again", join(late).stderr)
        self.assertEqual(join(south).returncode, 0)
        self.assertEqual([format_file(node).read_text() for node in (south, late)], [GUARDED, UNGUARDED])

    def test_an_absent_laptop_is_waited_for_for_a_month(self):
        north, = self.enter("north")
        laptop = self.add(old_member("laptop", users={ADA: PASSWORDS[ADA]}), north, grants=[ADA])
        north.deliver(message("before"))
        self.cluster.settle(messages=1)
        self.cluster.cut(north, laptop)
        laptop.deliver(message("on the way"))
        later = self.enterContext(Later())
        north.serve_env |= later.env
        self.run_as(north, program())
        wait_for_format(north, 3, laptop)
        self.assertEqual(format_file(north).read_text(), UNGUARDED)
        later.go_on(PATIENCE_S)
        wait_for_format(north, NEWEST_FORMAT)
        north.deliver(message("a month later"))
        self.run_as(laptop, program(), north)
        self.cluster.settle(messages=3)
        self.assertEqual([format_file(node).read_text() for node in (north, laptop)], [GUARDED] * 2)

    def test_a_single_node_enters_it_with_its_first_start_or_change(self):
        for enter in Member.start, lambda node: node.cli("domain", "add", "example.net"):
            with Cluster("north", make=old_member) as cluster:
                node, = cluster.members
                node.stop()
                node.posthorn = program()
                node.cli("fsck")
                self.assertEqual(format_file(node).read_text(), UNGUARDED)
                enter(node)
                self.assertEqual(format_file(node).read_text(), GUARDED)

    def test_a_lost_file_is_rebuilt_for_the_format_of_the_contents(self):
        def assert_rebuilt(text):
            north.stop()
            format_file(north).unlink()
            north.cli("user", "list")
            self.assertEqual(format_file(north).read_text(), text)
            format_file(north).write_text("posthorn st")
            north.start()
            self.assertEqual(format_file(north).read_text(), text)

        north, south = self.enter("north", "south")
        north.deliver(message("before"))
        north.stop()
        north.posthorn = program()
        assert_rebuilt(UNGUARDED)
        self.run_as(south, program(), north)
        wait_for_format(north, NEWEST_FORMAT)
        assert_rebuilt(GUARDED)

    def test_a_site_from_a_backup_of_the_newest_format(self):
        north, = self.enter("north", make=Member)
        north.deliver(message("kept"))
        place = Place(self)
        place.begin(north)
        north.cli("backup", "run")
        refs = (place.restore(place.files(".run")[-1]) / "packed-refs").read_text()
        self.assertIn(f" posthorn-format={NEWEST_FORMAT} ", refs.splitlines()[0])
        new, _ = begin_from(self, str(place.folder), place.key)
        self.assertEqual(list(new.names().values()), ["kept"])
        self.assert_older_programs_refuse(new)
