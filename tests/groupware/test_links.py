"""What a user does with a whole collection: sharing it, publishing a link, importing and exporting a file."""

import datetime
import re

from case import ADA, BOB, NodeCase
from nodes import Member, until
from support.dav import NAMESPACES, Dav, card, event, prop, xml
from support.dav_office import titles
from support.placement import PlacementCase
from support.sealing import seal

SOON = f"{datetime.date.today() + datetime.timedelta(7):%Y%m%d}"


def at(hour, **more):
    return {"dtstart": f"{SOON}T{hour:02}0000Z", "dtend": f"{SOON}T{hour + 1:02}0000Z", **more}


class Collections(NodeCase):
    listeners = ("https",)

    def setUp(self):
        self.ada, self.bob = Dav(self.node), Dav(self.node, BOB)
        self.name = self.id().rpartition(".")[2]
        self.path = self.ada.mkcalendar(self.name, "<D:displayname>Marker title</D:displayname>")
        self.for_bob = f"{self.bob.calendars}{ADA},{self.name}/"

    def add_user(self, address):
        self.node.cli("user", "add", address, "--password-stdin", given="a new secret\n")
        return Dav(self.node, address, "a new secret")

    def sharees(self):
        found = self.ada.propfind(self.path, "D:invite")[self.path].all("D:invite/D:sharee")
        return {one.findtext("D:href", None, NAMESPACES): one.find("D:share-access", NAMESPACES)[0].tag[6:] for one in found}

    def test_a_user_grants_changes_and_revokes_access(self):
        self.ada.share(self.path, BOB, "read").expect(204)
        self.ada.share(self.path, "@example.org", "read").expect(204)
        self.bob.put(self.for_bob + "a.ics", event("a"), check=False).expect(403)
        self.ada.share(self.path, BOB, "read-write").expect(204)
        self.bob.put(self.for_bob + "a.ics", event("a"))
        self.assertEqual(self.sharees(), {f"mailto:{BOB}": "read-write", "mailto:@example.org": "read"})
        for address in (BOB, "@example.org"):
            self.ada.share(self.path, address, "no-access").expect(204)
        self.bob.get(self.for_bob + "a.ics", check=False).expect(404)
        self.assertEqual(self.sharees(), {})

    def test_a_user_shares_only_within_the_domain(self):
        self.node.cli("domain", "add", "example.com")
        self.add_user("olga@example.com")
        for address in ("olga@example.com", "@example.com", "nobody@example.org", ADA):
            self.assertIn(b"no colleague has the address", self.ada.share(self.path, address, "read").expect(403).body)

    def test_a_guest_can_neither_share_nor_publish_nor_learn_a_link(self):
        self.ada.share(self.path, BOB, "read-write").expect(204)
        token = self.ada.publish(self.path).removeprefix("/published/").removesuffix(".ics")
        self.bob.share(self.for_bob, "@example.org", "read").expect(403)
        for query in ("publish-busy", "unpublish"):
            self.bob.request("POST", self.for_bob, "", query=query).expect(403)
        for wanted in ("<D:allprop/>", prop("P:published", "D:invite")):
            answer = self.bob.request("PROPFIND", self.for_bob, xml("D:propfind", wanted), {"Depth": "0"}).expect(207)
            self.assertNotRegex(answer.body.decode(), f"{token}|sharee")

    def test_a_link_shows_no_private_text_and_no_people(self):
        alarm = "BEGIN:VALARM\r\nACTION:DISPLAY\r\nDESCRIPTION:Marker\r\nTRIGGER:-PT5M\r\nEND:VALARM\r\nEND:VEVENT"
        meeting = event("a", **at(9, summary="Open day", organizer="mailto:marker@example.net",
                                  attendee="mailto:marker@example.net"))
        self.ada.put(self.path + "a.ics", meeting.replace("END:VEVENT", alarm))
        self.ada.put(self.path + "b.ics", event("b", **at(11, summary="Marker", location="Marker", class_="PRIVATE")))
        self.ada.put(self.path + "c.ics", event("c", **at(13, summary="Optional", transp="TRANSPARENT")))
        whole, busy = (self.ada.fetch_link(self.ada.publish(self.path, suffix)).expect(200) for suffix in ("", "-busy"))
        self.assertEqual(whole.headers["Content-Type"], "text/calendar; charset=utf-8")
        self.assertEqual(sorted(re.findall("SUMMARY:(.*)\r", whole.body.decode())), ["Busy", "Open day", "Optional"])
        self.assertEqual(re.findall("(?i).*marker.*", whole.body.decode()), ["X-WR-CALNAME:Marker title\r"])
        self.assertEqual(re.findall(r"DTSTART:\d+T(..)", busy.body.decode()), ["09", "11"])
        self.assertNotRegex(busy.body.decode(), "(?i)marker|open|optional")

    def test_a_revoked_link_stays_dead(self):
        first, busy = self.ada.publish(self.path), self.ada.publish(self.path, "-busy")
        self.assertEqual(self.ada.publish(self.path), first)
        self.ada.request("POST", self.path, "", query="unpublish").expect(204)
        second = self.ada.publish(self.path)
        forged = second[:20] + ("A" if second[20] != "A" else "B") + second[21:]
        self.assertEqual([self.ada.fetch_link(path).status for path in (first, second, busy, forged, "/published/")],
                         [404, 200, 200, 404, 404])
        patch = f"<D:set><D:prop><P:published>{first[11:-4]}</P:published></D:prop></D:set>"
        self.assertIn(b"403", self.ada.request("PROPPATCH", self.path, xml("D:propertyupdate", patch)).body)
        self.ada.delete(self.path)
        self.ada.mkcalendar(self.name)
        self.ada.fetch_link(second).expect(404)

    def test_undelete_brings_back_neither_links_nor_grants(self):
        self.ada.put(self.path + "a.ics", event(self.name, summary="a"))  # a UID of another calendar would count as moved
        links = [self.ada.publish(self.path), self.ada.publish(self.path, "-busy")]
        self.node.cli("share", "add", ADA, f"/calendars/{self.name}", BOB)
        self.bob.get(self.for_bob + "a.ics")
        self.ada.delete(self.path)
        self.node.cli("undelete", ADA, "--folder", f"/calendars/{self.name}")
        self.assertEqual(titles(self.ada, self.path), ["a"])
        self.assertEqual([self.ada.fetch_link(link).status for link in links], [404, 404])
        self.bob.request("GET", self.for_bob + "a.ics").expect(404)

    def test_a_link_ends_with_suspension_and_sealing(self):
        cleo = self.add_user("cleo@example.org")
        link = cleo.publish(cleo.calendar)
        self.node.cli("user", "suspend", "cleo@example.org")
        cleo.fetch_link(link).expect(404)
        self.node.cli("user", "resume", "cleo@example.org")
        cleo.fetch_link(link).expect(200)
        seal(self.node, "cleo@example.org", "a new secret")
        cleo.fetch_link(link).expect(404)
        self.assertIn(b"sealed", cleo.request("POST", cleo.calendar, "", query="publish-busy").expect(403).body)

    def test_an_export_by_a_guest_hides_private_events(self):
        self.ada.put(self.path + "b.ics", event("b", summary="Secret", class_="PRIVATE"))
        self.ada.share(self.path, BOB, "read").expect(204)
        self.assertIn(b"SUMMARY:Secret", self.ada.request("GET", self.path, query="export").expect(200).body)
        self.assertNotIn(b"Secret", self.bob.request("GET", self.for_bob, query="export").expect(200).body)
        self.bob.request("POST", self.for_bob, event("c"), query="import").expect(403)

    def test_a_file_is_imported_in_any_encoding_and_only_once(self):
        book = self.ada.mkaddressbook(self.name)
        text = card("x", fn="Zoë Müller").replace("UID:x\r\n", "")
        text += "BEGIN:VCARD\r\nVERSION:2.1\r\nN;CHARSET=ISO-8859-1;ENCODING=QUOTED-PRINTABLE:B=E4r;Ida\r\nEND:VCARD\r\n"
        text += "BEGIN:VCARD\r\nVERSION:3.0\r\nFN:Broken\r\nno colon\r\nEND:VCARD\r\n"
        for encoding, added in (("utf-8-sig", "2"), ("utf-16", "0"), ("cp1252", "0")):
            report = self.ada.request("POST", book, text.encode(encoding), query="import").expect(200).xml()
            self.assertEqual(report.find("P:count", NAMESPACES).get("new"), added, encoding)
            self.assertEqual(report.findtext("P:left-out/P:title", None, NAMESPACES), "Broken")
        self.assertEqual(titles(self.ada, book), ["Ida Bär", "Zoë Müller"])
        self.assertIn(b"neither an iCalendar", self.ada.request("POST", book, "a,b\n", query="import").expect(403).body)


class AnyServer(PlacementCase):
    @staticmethod
    def make_member(name):
        return Member(name, listeners=("https",))

    def test_a_link_works_and_ends_at_every_server(self):
        user = self.add_user(on=(self.north, self.south))
        clients = [Dav(node, user, "secret") for node in (self.north, self.south, self.west)]
        owner = clients[-1]
        owner.put(owner.calendar + "a.ics", event("a"))
        link = owner.publish(owner.calendar)
        for dav in clients:
            until("the link works", lambda dav=dav: b"UID:a" in dav.fetch_link(link).body)
        owner.request("POST", owner.calendar, "", query="unpublish").expect(204)
        for dav in clients:
            until("the link has ended", lambda dav=dav: dav.fetch_link(link).status == 404)
