"""Calendars on nodes that crash, are rolled back, are old, are thin, or keep their mail in a bucket."""

import unittest

from case import ADA
from nodes import until
from support.bucket_case import BucketCase, restart, settle
from support.dav import event
from support.dav_cluster import DavMember, client, conflict_notices, converge, dav_cluster, edit, lines
from support.rollback import roll_back, take_image
from support.thin_case import NO_BODIES, hold_status

LARGE = event("large", description="x" * 300000)


def sync_token(dav):
    return dav.propfind(dav.calendar, "D:sync-token")[dav.calendar].text("D:sync-token")


class Durability(unittest.TestCase):
    def setUp(self):
        self.cluster = self.enterContext(dav_cluster("north", "south"))
        self.north, self.south = self.cluster.members
        self.calendar = client(self.north, ADA).calendar
        self.path = self.calendar + "a.ics"

    def test_what_was_acknowledged_is_at_the_peer_when_the_node_dies(self):
        dav = client(self.south, ADA)
        dav.put(self.path, event("a"))
        dav.put(self.calendar + "large.ics", LARGE)
        self.south.kill()
        survivor = client(self.north, ADA)
        until("north shows both", lambda: len(survivor.etags(self.calendar)) == 2)
        self.assertEqual(survivor.get(self.calendar + "large.ics").body.decode(), LARGE)
        self.south.start()
        self.assertEqual(len(converge(self.cluster.members, ADA, self.calendar)), 2)

    def test_a_node_that_is_rolled_back_loses_no_edit(self):
        dav = client(self.north, ADA)
        dav.put(self.path, event("a"))
        take_image(self.north)
        self.cluster.wait_for_link(self.north, self.south)
        edit(dav, self.path, location="Attic")
        converge(self.cluster.members, ADA, self.calendar)
        token = dav.sync(self.calendar).token
        roll_back(self.north)
        self.cluster.sever(self.north, self.south)
        self.north.start()
        edit(dav, self.path, description="Bring cake")
        self.assertIsNone(dav.sync(self.calendar, token))
        self.cluster.heal_now(self.north, self.south)
        merged = converge(self.cluster.members, ADA, self.calendar)["a.ics"]
        self.assertLessEqual({"LOCATION:Attic", "DESCRIPTION:Bring cake"}, set(lines(merged)))
        self.assertEqual(conflict_notices(self.north, ADA), [])

    def test_a_rollback_does_not_undo_the_revocation_of_a_link(self):
        dav = client(self.north, ADA)
        link = dav.publish(self.calendar)
        take_image(self.north)
        self.cluster.wait_for_link(self.north, self.south)
        until("south has the link", lambda: client(self.south, ADA).fetch_link(link).status == 200)
        dav.request("POST", self.calendar, "", query="unpublish").expect(204)
        until("south has ended it", lambda: client(self.south, ADA).fetch_link(link).status == 404)
        roll_back(self.north)
        self.cluster.sever(self.north, self.south)
        self.north.start()
        busy = dav.publish(self.calendar, "-busy")
        self.cluster.heal_now(self.north, self.south)
        until("only the new link works", lambda: all(
            [client(node, ADA).fetch_link(one).status for one in (link, busy)] == [404, 200] for node in self.cluster.members))


class Laptop(unittest.TestCase):
    def test_an_offline_thin_laptop_serves_and_changes_every_event(self):
        with dav_cluster("north") as cluster:
            (north,), laptop = cluster.members, DavMember("laptop", settings=NO_BODIES)
            server, local = client(north, ADA), client(laptop, ADA)
            server.put(server.calendar + "before.ics", event("before"))
            cluster.members.append(laptop)
            cluster.join(laptop, north, grants=(ADA,))
            server.put(server.calendar + "large.ics", LARGE)
            server.put(server.calendar + "after.ics", event("after"))
            until("the laptop has the same state",  # asking for the token reads no event
                  lambda: sync_token(local) == sync_token(server) and hold_status(laptop)["state"] == "idle")
            cluster.cut(north, laptop)
            restart(laptop)
            self.assertEqual(local.multiget(local.calendar, "before.ics", "large.ics", "after.ics"),
                             {"before.ics": event("before"), "large.ics": LARGE, "after.ics": event("after")})
            edit(local, local.calendar + "before.ics", location="Train")
            edit(server, local.calendar + "before.ics", description="Office")
            cluster.heal_now(laptop, north)
            merged = converge(cluster.members, ADA, local.calendar)["before.ics"]
            self.assertLessEqual({"LOCATION:Train", "DESCRIPTION:Office"}, set(lines(merged)))

    def test_a_link_is_made_at_a_server_and_can_be_revoked_at_a_laptop(self):
        with dav_cluster("north") as cluster:
            (north,), laptop = cluster.members, DavMember("laptop")
            server, local = client(north, ADA), client(laptop, ADA)
            link = server.publish(server.calendar)
            cluster.members.append(laptop)
            cluster.join(laptop, north, grants=(ADA,))
            server.put(server.calendar + "later.ics", event("later"))
            until("the laptop has the same state", lambda: sync_token(local) == sync_token(server))
            refused = local.request("POST", local.calendar, "", query="publish-busy").expect(403)
            self.assertIn(b"north.example.org", refused.body)
            local.request("POST", local.calendar, "", query="unpublish").expect(204)
            until("the link has ended", lambda: server.fetch_link(link).status == 404)


class Bucket(BucketCase):
    def test_a_node_with_a_dead_bucket_serves_every_event(self):
        node = self.start(listeners=("https",))
        dav = client(node, ADA)
        dav.put(dav.calendar + "large.ics", LARGE)
        dav.put(dav.calendar + "a.ics", event("a"))
        sent = self.fill(node)
        self.init(node)
        self.assertEqual(settle(node)["objects"], len(sent))
        self.proxy.cut()
        restart(node)
        self.assertEqual(dav.multiget(dav.calendar, "a.ics", "large.ics"), {"a.ics": event("a"), "large.ics": LARGE})
