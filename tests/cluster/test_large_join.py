"""Joining a cluster that has more accounts than a node keeps in memory, or whose inviter takes long to answer."""

import json
import pathlib
import re
import smtplib
import subprocess
import threading
import time
import unittest
from concurrent.futures import ThreadPoolExecutor

from case import message
from node import program
from nodes import Cluster, Member, until
from proxy import Proxy

USERS = 700  # well over KEEPERS_IDLE_MAX
REFUSED_S = 5  # NEWCOMER_MS: refusals by a new member for this long mean that a node was removed


def with_one_worker(name):
    return Member(name, settings="workers = 1\n")


class DelayedDirectory(Proxy):
    """Passes a TLS handshake, and holds what the inviter sends afterwards until it is released."""

    def __init__(self, target_port):
        self.holds, self.released = threading.Event(), threading.Event()
        self.shaken = False
        super().__init__(target_port)

    def hear(self, data, way):
        if way == 0:
            self.shaken = self.octets[1] > 0  # the client has answered the server's only flight
        elif self.shaken:
            self.holds.set()
            self.released.wait()


class LargeJoin(unittest.TestCase):
    def setUp(self):
        self.cluster = self.enterContext(Cluster("north", make=with_one_worker))
        self.north, self.south = self.cluster.members[0], with_one_worker("south")
        self.cluster.members.append(self.south)

    def add_users_with_mail(self):
        self.north.stop()
        tool = pathlib.Path(program()).parent.parent / "tests" / "cluster" / "many-users"
        owner = self.north.data.joinpath("node.key").stat()
        subprocess.run([tool, self.north.data, "0", str(USERS)], check=True, user=owner.st_uid, group=owner.st_gid)
        self.north.start()
        with smtplib.LMTP("127.0.0.1", self.north.port["lmtp"], local_hostname="client.example") as client:
            for i in range(0, USERS, 50):
                client.sendmail("sender@example.net", [f"user{i}@example.org"], message(f"for {i}"))
        self.north.deliver(message("before"))

    def test_all_accounts_arrive_while_mail_is_delivered(self):
        self.add_users_with_mail()
        self.cluster.join(self.south, self.north)
        self.north.deliver(message("at the inviter"))
        self.south.deliver(message("at the new node"))
        self.cluster.settle(messages=3)
        until("south has caught up", lambda: (link := self.south.links()["north"]) and link["incoming_users"] == 0)
        self.cluster.check_refs()
        self.assertGreater(len(self.south.refs()), USERS)
        for node in (self.north, self.south):
            self.assertLess(json.loads(node.cli("status", "--json", check=False).stdout)["users"], USERS)
        late = [line for line in self.south.log().splitlines() if " copy-late " in line and " user=user" in line]
        self.assertEqual(late, [])

    def test_the_inviter_is_not_in_step_before_the_new_node_has_all_accounts(self):
        self.add_users_with_mail()
        self.cluster.join(self.south, self.north)
        until("north is in step", lambda: "All nodes are in step." in self.north.cli("cluster", "status", check=False).stdout)
        self.cluster.sever(self.north, self.south)
        self.assertGreater(len(self.south.refs()), USERS)

    def begin_delayed_join(self):
        """Returns the proxy and the future of the command, once north has made south a member that lacks the directory."""
        self.south.init()
        self.south.start()
        slow = self.enterContext(DelayedDirectory(self.north.peers_port))
        token = self.north.cli("cluster", "invite", "--address", f"127.0.0.1:{slow.port}").stdout.strip()
        pool = self.enterContext(ThreadPoolExecutor())
        self.addCleanup(slow.released.set)
        address = self.cluster.address(self.north, self.south)
        joined = pool.submit(self.south.cli, "cluster", "join", "--address", address, token)
        until("the directory is on its way", slow.holds.is_set)
        return slow, joined

    def await_refusal(self):
        before = self.south.log().count("stranger-left")
        self.north.cli("cluster", "address", "south", self.cluster.address(self.north, self.south))  # dials at once
        until("south refuses north", lambda: self.south.log().count("stranger-left") > before)

    def test_the_inviter_accepts_mail_while_the_new_node_refuses_its_key(self):
        north, south = self.north, self.south
        slow, joined = self.begin_delayed_join()
        self.await_refusal()
        end = time.monotonic() + REFUSED_S + 1
        until("the refusals have lasted", lambda: self.await_refusal() or time.monotonic() > end)
        north.deliver(message("meanwhile"))
        self.assertNotIn("node-refused", north.log())
        slow.released.set()
        joined.result()
        self.cluster.introduce(north, south)
        self.cluster.settle(messages=1, members=[north, south])

    def test_an_inviter_that_restarts_after_an_aborted_join_accepts_mail(self):
        north = self.north
        slow, joined = self.begin_delayed_join()
        slow.cut()
        slow.released.set()
        self.assertRaises(RuntimeError, joined.result)
        north.stop()
        north.start()
        until(lambda: f"north has been refused: {north.links()}", lambda: "has no record" in north.links()["south"]["state"])
        north.deliver(message("after the restart"))
        self.assertNotIn("node-refused", north.log())

    def test_the_messages_lead_from_an_abandoned_join_to_a_new_one(self):
        north = self.north
        north.deliver(message("before"))
        slow, joined = self.begin_delayed_join()
        slow.cut()
        slow.released.set()
        self.assertRaises(RuntimeError, joined.result)
        self.south.stop()
        erased = with_one_worker("south")
        self.cluster.members.append(erased)
        erased.init()
        erased.start()
        token = north.cli("cluster", "invite", "--address", self.cluster.address(erased, north)).stdout.strip()
        join = ("cluster", "join", "--address", self.cluster.address(north, erased), token)
        self.assertRegex(erased.cli(*join, check=False).stderr, "`posthorn status` there .* never finished joining")
        advice = re.search(r"south\S* is not connected .*\n.* cluster remove (\w+)", north.cli("status", check=False).stdout)
        north.cli("cluster", "remove", advice[1])
        erased.cli(*join)
        self.cluster.settle(messages=1, members=[north, erased])
