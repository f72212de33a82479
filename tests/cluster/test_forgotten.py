"""Members that a server has forgotten, because it was rolled back to before they joined."""

import base64
import contextlib
import random
import re
import struct
import unittest

from case import ADA, BOB, message
from nodes import Cluster, Member, until
from support.member_record import record
from support.node_key import dial_as
from support.rollback import roll_back, take_image
from support.snapshots import upgraded
from support.thin_case import NO_BODIES
from test_rollback import CAROL, deliver


def line(node, of, key):
    found = re.search(rf"^{key} (.*) \S+$", record(node, of), re.MULTILINE)
    return found and found[1]


def connection(node, server):
    """A connection for vouchers, with the key of `node`."""
    return dial_as(node, server, "posthorn-return/1")


def present(node, server, *vouchers):
    """Returns the type and the text of the server's answer."""
    text = "".join(f"{each}\n" for each in vouchers).encode()
    with connection(node, server) as tls:
        tls.sendall(b"v" + struct.pack(">I", len(text)) + text)
        answer = tls.recv(4096)
    return f"{answer[:1].decode()} {answer[5:].decode()}"


class Forgotten(unittest.TestCase):
    def enter(self, *names, make=Member):
        """Starts a cluster with one message, and takes an image of each node."""
        self.cluster = self.enterContext(Cluster(*names, make=make))
        self.north = self.cluster.members[0]
        deliver(self.north, "old")
        self.cluster.settle(messages=1)
        for node in self.cluster.members:
            take_image(node)
        return list(self.cluster.members)

    def add(self, name, inviter=None, grants=(), **more):
        node = Member(name, **more)
        self.cluster.members.append(node)
        self.cluster.join(node, inviter or self.north, grants=grants)
        self.cluster.wait_for_link(node, inviter or self.north)
        return node

    def forget(self, *nodes):
        """Stops the nodes, and rolls all others back."""
        for node in nodes:
            node.stop()
            self.cluster.inside.remove(node)
        for node in self.cluster.inside:
            roll_back(node)
        for node in self.cluster.inside:
            node.start()

    def bring_back(self, node, subjects):
        node.start()
        self.cluster.inside.append(node)
        self.cluster.wait_for_link(node, self.north)
        self.cluster.settle(messages=len(subjects))
        self.assertCountEqual(node.names().values(), subjects)

    def check_returns(self, node):
        deliver(node, "since")
        self.cluster.settle(messages=2)
        self.forget(node)
        deliver(self.north, "after")
        self.cluster.add_user(CAROL)
        deliver(self.north, "welcome", user=CAROL)  # an unused account has a ref only where it was opened
        self.bring_back(node, ["old", "since", "after"])
        self.assertIn("rolled-back", self.north.health())
        self.assertNotIn("node-refused", node.log())
        until("it has the new user", lambda: CAROL in node.cli("user", "list").stdout)
        self.assertTrue(line(node, self.north, "address"))
        deliver(node, "back")
        self.cluster.settle(messages=4)
        self.cluster.check_refs()

    def test_a_server_returns_to_one_that_was_alone(self):
        self.enter("north")
        self.check_returns(self.add("south"))

    def test_a_laptop_returns_with_its_grants(self):
        north, = self.enter("north")
        laptop = self.add("laptop", grants=[ADA])
        self.check_returns(laptop)
        self.assertEqual(re.findall(r"^grant (\S+)", record(north, laptop), re.MULTILINE), [ADA])

    def test_mail_that_was_given_up_returns_with_the_server_that_has_it(self):
        north, = self.enter("north")
        south, laptop = self.add("south"), self.add("laptop", grants=[ADA], settings=NO_BODIES)
        photos = message("photos", base64.encodebytes(random.randbytes(1 << 20)).decode().replace("\n", "\r\n"))
        north.deliver(photos)
        until("all have it", lambda: all(len(node.do("SEARCH", "ALL")[0].split()) == 2 for node in (south, laptop)))
        self.assertTrue(south.do("FETCH", "*", "BODY.PEEK[]")[0][1].endswith(photos))
        self.forget(south, laptop)
        laptop.start()
        until("the laptop has the notice", lambda: "bodies-lost" in north.log() and north.names() == laptop.names())
        self.cluster.sever(south, laptop)  # or the laptop may name the message to north again before south has sent its body
        south.start()
        until("south has returned it", lambda: "photos" in north.names().values())
        self.cluster.heal_now(south, laptop)
        for node in (north, south, laptop):
            until(f"{node.name} has it again", lambda node=node: "photos" in node.names().values() and len(node.names()) == 3)
        self.assertTrue(north.do("FETCH", str(north.uid_of("photos")), "BODY.PEEK[]")[0][1].endswith(photos))
        self.assertEqual(north.log().count("bodies-lost"), 1)

    def test_a_server_returns_when_all_others_were_rolled_back(self):
        self.enter("north", "south")
        self.check_returns(self.add("east"))

    def test_a_laptop_returns_before_its_forgotten_inviter(self):
        self.enter("north")
        south = self.add("south")
        laptop = self.add("laptop", south, [ADA])
        deliver(laptop, "since")
        self.cluster.settle(messages=2)
        self.forget(south, laptop)
        self.bring_back(laptop, ["old", "since"])
        self.bring_back(south, ["old", "since"])
        self.cluster.check_refs()

    def test_a_server_admits_the_successor_of_all_peers_that_it_knew(self):
        *former, west = self.enter("north", "south", "west")
        west.stop()
        self.cluster.inside.remove(west)
        east = self.add("east")
        for node in former:
            until(f"{node.name} may leave", lambda node=node: node.cli("cluster", "leave", check=False).returncode == 0)
            node.stop()
        deliver(east, "meanwhile")
        west.start()
        deliver(west, "at west")
        self.cluster.inside = [east, west]
        self.cluster.wait_for_link(east, west)
        self.cluster.settle(messages=3)

    def check_lanes_part(self, grants):
        north, = self.enter("north")
        first = self.add("first", grants=grants)
        deliver(first, "since")
        self.cluster.settle(messages=2)
        self.forget(first)
        self.cluster.sever(first, north)
        first.start()
        second = self.add("second", grants=grants)
        lane = line(first, first, "works")
        self.assertEqual(line(north, second, "works"), lane)
        deliver(first, "apart")
        deliver(second, "after")
        self.cluster.heal_now(first, north)
        self.cluster.inside.append(first)
        until("each has a new lane", lambda: len({lane, line(north, first, "works"), line(north, second, "works")}) == 3)
        for node in (first, second):
            deliver(node, node.name)
        self.cluster.settle(messages=6)
        for node in self.cluster.inside:
            self.assertNotIn("clone-running", node.health())

    def test_two_servers_that_were_given_one_lane_leave_it(self):
        self.check_lanes_part(())

    def test_two_laptops_that_were_given_one_lane_leave_it(self):
        self.check_lanes_part([ADA])

    def test_a_member_that_an_older_release_invited_gets_a_voucher(self):
        north, south = upgraded(self, "format-5-1.0.0/two").members
        voucher = until("south has a voucher", lambda: line(south, south, "voucher"))
        self.assertEqual(line(north, south, "voucher"), voucher)

    def test_a_laptop_does_not_get_a_later_user_with_the_same_address(self):
        north, = self.enter("north")
        self.cluster.add_user(CAROL)
        laptop = self.add("laptop", grants=[CAROL])
        self.cluster.wait_for_first_copies()
        self.forget(laptop)
        self.cluster.add_user(CAROL)
        deliver(north, "for another carol", user=CAROL)
        laptop.start()
        until("the laptop reports it", lambda: "a user that the server does not know" in str(laptop.health()))
        deliver(laptop, "still accepted", user=CAROL)
        self.assertEqual(list(laptop.names(CAROL).values()), ["still accepted"])
        self.assertEqual(north.links(), {})

    def test_a_removed_node_stays_out_and_vouches_for_nobody(self):
        north, south = self.enter("north", "south")
        east = self.add("east", south)
        vouchers = line(east, east, "voucher"), line(east, south, "voucher")
        self.forget(east)
        north.cli("cluster", "remove", "south")
        self.assertEqual(present(south, north, vouchers[1]), "s ")  # it is only asked for its stranded mail
        self.assertNotIn("south", north.links())
        self.assertRegex(present(east, north, *vouchers), "^e .*no current member")

    def test_a_node_of_another_cluster_is_refused(self):
        north, = self.enter("north")
        _, west = self.enterContext(Cluster("east", "west")).members
        self.assertRegex(present(west, north, line(west, west, "voucher")), "^e .*another cluster")
        self.assertEqual(north.links(), {})
        self.assertNotIn("rolled-back", north.health())

    def test_only_a_node_s_own_unaltered_voucher_counts(self):
        north, = self.enter("north")
        laptop, other = self.add("laptop", grants=[ADA]), self.add("other", grants=[BOB])
        own, others = line(north, laptop, "voucher"), line(north, other, "voucher")
        self.forget(laptop, other)
        for altered in (own + re.search(r" grant=\S+", others)[0], own.replace(" limited ", " full "), others, "nonsense"):
            self.assertRegex(present(laptop, north, altered), "^e .*not valid")
        self.assertEqual(north.links(), {})
        with contextlib.ExitStack() as silent:  # more than there are threads for joining
            for _ in range(8):
                silent.enter_context(connection(other, north)).sendall(b"v")
            self.assertEqual(present(laptop, north, own), "k ")
