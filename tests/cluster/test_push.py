"""New mail is announced once, whichever nodes are up (node/push/announce.h)."""

import time
import unittest

from case import ADA, message, needs
from nodes import Cluster, Member, until
from support.clock_offset import Later
from support.https_server import ALLOW
from support.push_client import VAPID, PushClient
from support.push_service import PushService

TAKEOVER_S = 9  # of the second of two nodes, and a little more


@needs("node")
class Once(unittest.TestCase):
    def setUp(self):
        self.service = self.enterContext(PushService())
        self.env = self.service.env

    def make(self, name):
        return Member(name, listeners=("https",), settings=ALLOW, serve_env=self.env)

    def subscribe(self, node, *others):
        self.client = PushClient(node, self.service, ADA)
        self.endpoint = self.client.subscribe()
        for other in others:
            until(f"{other.name} has the verified subscription", lambda other=other: any(
                each["verificationCode"] for each in PushClient(other, self.service, ADA).call("PushSubscription/get")["list"]))

    def deliveries(self):
        return len(self.endpoint.messages)

    def announce(self, node, subject):
        """Delivers a message, and waits for its announcement."""
        before = self.deliveries()
        node.deliver(message(subject))
        until(f"'{subject}' is announced", lambda: self.deliveries() > before)

    def test_through_a_partition_a_crash_and_restarts(self):
        cluster = self.enterContext(Cluster("north", "south", make=self.make))
        north, south = cluster.members
        self.subscribe(north, south)
        self.assertEqual(PushClient(south, self.service, ADA).vapid_key, self.client.vapid_key)
        self.announce(north, "one")
        self.announce(south, "two")
        cluster.cut(north, south)
        self.announce(south, "three")
        cluster.heal_now(north, south)
        cluster.settle(messages=3)

        north.kill()
        self.announce(south, "four")
        south.stop()
        south.start()
        north.start()
        cluster.settle(messages=4)
        time.sleep(TAKEOVER_S)  # a node that decides not to announce shows no sign of it
        self.assertEqual(self.deliveries(), 4)

    def test_one_node_takes_over_for_a_laptop_which_cannot_push(self):
        cluster = self.enterContext(Cluster("north", "south", make=self.make))
        north, south = cluster.members
        laptop = self.make("laptop")
        cluster.members.append(laptop)
        cluster.join(laptop, north, grants=(ADA,))
        self.subscribe(north, south)
        self.announce(laptop, "one")
        self.assertEqual(self.deliveries(), 1)
        limited = PushClient(laptop, self.service, ADA)
        self.assertNotIn(VAPID, limited.session["capabilities"])
        self.assertEqual((limited.ids(), limited.create(url=self.endpoint.url)["type"]), ([], "forbidden"))

    def test_a_subscription_expires(self):
        later = self.enterContext(Later())
        self.env |= later.env
        now = self.service.now
        self.service.now = lambda: now() + later.ahead_s
        node = self.enterContext(Cluster("north", make=self.make)).members[0]
        self.subscribe(node)
        expired = self.endpoint
        later.go_on(20 * 86400)
        self.subscribe(node)
        later.go_on(11 * 86400)
        self.announce(node, "one")
        self.assertEqual((expired.attempts, self.client.ids()), (0, [self.endpoint.id]))
