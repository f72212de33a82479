"""Calendars that mirror a URL."""

import socket
import unittest
from xml.sax.saxutils import escape

from case import ADA, BOB
from nodes import until
from support.clock_offset import Later
from support.dav import event, xml
from support.dav_cluster import client, conflict_notices, converge, dav_cluster
from support.dav_office import titles
from support.feed_server import FeedServer, feed
from support.https_server import ALLOW
from support.meetings import Person, at, await_queues, meeting
from support.sealing import seal


def request_subscription(dav, url, name="Subscribed feed"):
    content = f"<D:set><D:prop><P:source>{escape(url)}</P:source></D:prop></D:set>"
    return dav.request("MKCOL", f"{dav.calendars}{name}/", xml("D:mkcol", content))


def outcome(dav, path):
    """Waits for a fetch, and returns its error."""
    def state():
        return dav.propfind(path, "P:fetched", "P:fetch-error")[path]

    until("the feed is fetched", lambda: state().text("P:fetched"))
    return state().text("P:fetch-error")


def refresh(dav, path):
    dav.request("POST", path, "", query="refresh").expect(204)
    return outcome(dav, path)


class Subscriptions(unittest.TestCase):
    def start(self, *names, settings=ALLOW):
        self.server, self.later = self.enterContext(FeedServer()), self.enterContext(Later())
        self.cluster = self.enterContext(dav_cluster(*names, settings=settings, serve_env=self.server.env | self.later.env))
        self.node = self.cluster.members[0]
        self.ada = Person(self.node, ADA)
        self.path = self.ada.calendars + "Subscribed feed/"

    def subscribe(self, content, path="/feed.ics?a=1&b=2"):
        self.server.files[path] = content
        request_subscription(self.ada, self.server.origin + path).expect(201)
        return outcome(self.ada, self.path)

    def offer(self, content):
        self.server.files["/feed.ics?a=1&b=2"] = content

    def test_only_differences_are_written_and_a_failure_keeps_the_events(self):
        self.start("north")
        self.assertIsNone(self.subscribe(feed(event("same"), event("changed"), event("gone"))))
        before = self.ada.sync(self.path)
        self.offer(feed(event("same", dtstamp="20280101T000000Z"), event("changed", summary="Café"), event("new"))
                   .decode().encode("cp1252"))
        self.assertIsNone(refresh(self.ada, self.path))
        changes = self.ada.sync(self.path, before.token)
        self.assertEqual((len(changes.changed), len(changes.removed)), (2, 1))
        for content, cause in ((None, "HTTP status 404"), (b"<html>Log in</html>", "neither an iCalendar file"),
                               (feed(event("same"))[:-15], "cut off"), (b"x" * (17 << 20), "larger than 16")):
            self.offer(content)
            self.assertIn(cause, refresh(self.ada, self.path))
            self.assertEqual(titles(self.ada, self.path), ["Café", "new", "same"])

    def test_the_events_that_have_left_the_feed_make_room_for_its_new_ones(self):
        def large(*uids):
            return feed(*(event(uid, description="ü" * 15_000) for uid in uids)).decode().encode("cp1252")

        self.start("north")
        self.node.cli("user", "set", ADA, "--quota", "100K")
        self.assertIsNone(self.subscribe(large("a", "b", "c")))
        self.offer(large("c", "d", "e"))
        self.assertEqual((refresh(self.ada, self.path), titles(self.ada, self.path)), (None, ["c", "d", "e"]))
        self.offer(large("d", "e", "f", "g"))
        self.assertIn("over quota", refresh(self.ada, self.path))
        self.assertEqual(titles(self.ada, self.path), ["d", "e"])

    def test_it_is_read_only_and_none_of_the_users_meetings(self):
        self.start("north")
        bob = Person(self.node, BOB)
        self.subscribe(feed(meeting("own", ADA, BOB), meeting("invited", BOB, ADA, day=2)))
        self.ada.put(self.path + "a.ics", event("a"), check=False).expect(403)
        self.ada.delete(self.path + next(iter(self.ada.etags(self.path))), check=False).expect(403)
        self.assertEqual(bob.free_busy(at(1, 0), at(3, 0), ADA)[ADA], ("2.0", []))
        bob.add(meeting("invited", BOB, ADA, day=2))
        until("the invitation is in the default calendar", lambda: self.ada.find("invited"))
        self.ada.share(self.path, BOB, "read-write").expect(204)
        shared = f"{bob.calendars}{ADA},Subscribed feed/"
        self.assertIsNone(bob.propfind(shared, "P:source")[shared].text("P:source"))
        self.ada.delete(self.path)
        await_queues(self.node)
        self.assertEqual(self.node.names(BOB), {})

    def test_a_private_address_is_not_contacted(self):
        self.start("north", settings="")
        self.assertEqual(self.subscribe(feed(event("a"))), "the host has no public address")
        self.assertEqual(self.server.requests, [])
        for url in ("http://example.net/a.ics", "file:///etc/passwd", "https://user@example.net/"):
            self.assertIn(b"https URL", request_subscription(self.ada, url, "Subscribed other").expect(403).body)
        request_subscription(self.ada, self.server.origin, "plain").expect(403)
        self.ada.request("MKCALENDAR", self.ada.calendars + "Subscribed to nothing/").expect(403)

    def test_a_redirect_is_followed_but_not_past_the_guard(self):
        self.start("north")
        self.server.files["/moved"] = feed(event("a"))
        self.assertIsNone(self.subscribe("/moved"))
        with socket.create_server(("127.0.0.2", 0)) as inner:
            inner.setblocking(False)
            for url in (f"https://127.0.0.2:{inner.getsockname()[1]}/", f"http://127.0.0.1:{self.server.server_port}/moved"):
                self.offer(url)
                self.assertIsNotNone(refresh(self.ada, self.path))
            self.assertRaises(BlockingIOError, inner.accept)
        self.assertEqual((titles(self.ada, self.path), self.server.requests.count("/moved")), (["a"], 1))

    def test_it_is_fetched_after_six_hours_also_after_a_restart(self):
        self.start("north")
        self.subscribe(feed(event("old")))
        self.offer(feed(event("new")))
        self.node.stop()
        self.later.go_on(6 * 3600)
        self.node.start()
        until("the feed is fetched again", lambda: titles(self.ada, self.path) == ["new"])
        self.assertEqual(len(self.server.requests), 2)

    def test_a_fetch_by_a_clock_that_was_a_year_ahead_does_not_delay_the_next(self):
        self.start("north")
        self.later.set_wrong(365 * 86400)
        self.subscribe(feed(event("old")))
        self.offer(feed(event("new")))
        self.node.stop()
        self.later.set_wrong(0)
        self.node.start()
        until("the feed is fetched again", lambda: titles(self.ada, self.path) == ["new"])

    def test_both_sides_of_a_partition_fetch_without_a_conflict(self):
        self.start("north", "south")
        self.subscribe(feed(meeting("a", ADA, BOB)))
        converge(self.cluster.members, ADA, self.path)
        self.cluster.cut(*self.cluster.members)
        for node in self.cluster.members:
            self.offer(feed(meeting("a", ADA, BOB, summary=node.name, location=node.name)))
            self.assertIsNone(refresh(client(node, ADA), self.path))
        self.cluster.heal(*self.cluster.members)
        self.assertEqual(len(converge(self.cluster.members, ADA, self.path)), 1)
        await_queues(*self.cluster.members)
        self.assertEqual((conflict_notices(self.node, ADA), self.node.names(BOB)), ([], {}))

    def test_a_sealed_user_cannot_subscribe(self):
        self.start("north")
        seal(self.node)
        self.assertIn(b"sealed", request_subscription(self.ada, self.server.origin).expect(403).body)
