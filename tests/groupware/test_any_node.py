"""A DAV client may use any node: holders agree, and the other servers pass its requests on."""

import unittest

from nodes import Member, until
from support.dav import Dav, card, event, prop, xml
from support.placement import PlacementCase, copy_names


def member(name):
    return Member(name, listeners=("https",))


class AnyNode(PlacementCase):
    make_member = member

    def setUp(self):
        self.user = self.add_user(on=(self.north, self.south))
        self.first, self.second, self.other = (Dav(node, self.user, "secret")
                                               for node in (self.north, self.south, self.west))

    def test_all_nodes_give_the_same_etags_and_sync_tokens(self):
        path, directory = self.first.calendar, self.first.address_books + "directory/"
        self.first.put(path + "a.ics", event("a"))
        before = self.first.sync(path)
        self.assertEqual(self.second.sync(path), before)
        etag = self.second.put(path + "b.ics", event("b")).headers["ETag"]
        self.second.delete(path + "a.ics", {"If-Match": before.changed["a.ics"]})
        changes = [dav.sync(path, before.token) for dav in (self.first, self.second, self.other)]
        self.assertEqual(changes, [({"b.ics": etag}, ["a.ics"], changes[0].token)] * 3)
        until("the directory is the same", lambda: self.first.sync(directory) == self.second.sync(directory))

    def test_requests_are_passed_on_with_their_header_fields(self):
        dav = self.other
        path = dav.mkcalendar("work")
        etag = dav.put(path + "a.ics", event("a"), {"If-None-Match": "*"}).expect(201).headers["ETag"]
        for stale in ({"If-None-Match": "*"}, {"If-Match": '"other"'}, {"If-Schedule-Tag-Match": '"other"'}):
            dav.put(path + "a.ics", event("a", summary="lost"), stale, check=False).expect(412)
        answer = dav.get(path + "a.ics")
        self.assertEqual((answer.body.decode(), answer.headers["ETag"], answer.headers["Schedule-Tag"]),
                         (event("a"), etag, etag))
        dav.get(path + "a.ics", {"If-None-Match": etag}, check=False).expect(304)
        self.assertEqual(dav.request("HEAD", path + "a.ics").expect(200).headers["ETag"], etag)
        self.assertEqual([len(dav.propfind(path, "D:getetag", depth=depth)) for depth in (0, 1)], [1, 2])
        answer = dav.request("PROPFIND", "/", xml("D:propfind", prop("D:unknown")), {"Prefer": "return=minimal"})
        self.assertEqual(answer.expect(207).headers["Preference-Applied"], "return=minimal")
        self.assertIn("calendar-access", answer.headers["DAV"])
        self.assertIn("PROPFIND", dav.request("PUT", path, event("a")).expect(405).headers["Allow"])
        dav.put(path + "b.ics", event("b"))
        dav.request("MOVE", path + "a.ics", None, {"Destination": path + "b.ics", "Overwrite": "F"}).expect(412)
        dav.request("MOVE", path + "a.ics", None, {"Destination": path + "c.ics"}).expect(201)
        dav.delete(path + "b.ics")
        self.assertEqual(self.first.etags(path), {"c.ics": etag})

    def test_a_large_contact_is_passed_on_both_ways(self):
        text = card("large", photo=";ENCODING=b:" + "\r\n ".join(["A" * 72] * 10000))
        self.other.put(self.other.contacts + "large.vcf", text)
        self.assertEqual(self.other.multiget(self.other.contacts, "large.vcf"), {"large.vcf": text})

    def test_a_calendar_is_shared_with_a_user_on_another_server(self):
        guest = Dav(self.west, self.add_user("guest@example.org", on=(self.west,)), "secret")
        self.first.put(self.first.calendar + "a.ics", event("a"))
        self.north.cli("share", "add", self.user, "/calendars/default", "guest@example.org", "--rights", "lrswite")
        path = f"{guest.calendars}{self.user},default/"
        until("the guest's server has the calendar",
              lambda: guest.get(path + "a.ics", check=False).status == 200 and path in guest.collections())
        guest.put(path + "b.ics", event("b"))
        until("the owner has the guest's event", lambda: "b.ics" in self.first.etags(self.first.calendar))


if __name__ == "__main__":
    unittest.main()

    def test_a_client_goes_on_with_its_sync_token_after_the_user_is_moved(self):
        path = self.first.mkcalendar("work", "<D:displayname>Work</D:displayname>")
        self.first.put(path + "a.ics", event("a"))
        self.first.put(path + "b.ics", event("b"))
        token = self.first.sync(path).token
        self.first.delete(path + "b.ics")
        self.place(self.user, self.west)
        until("only west has the account", lambda: copy_names(self.west, self.user) == ["west"])
        self.assertEqual(self.first.sync(path, token)[:2], ({}, ["b.ics"]))
        self.assertEqual(self.other.get(path + "a.ics").body.decode(), event("a"))
        self.assertEqual(self.other.propfind(path, "D:displayname")[path].text("D:displayname"), "Work")
