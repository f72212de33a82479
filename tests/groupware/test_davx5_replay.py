"""The requests of DAVx5, the Android client.  No phone runs here.

They follow its sources: DavResourceFinder, ServiceRefresher and HomeSetRefresher for the setup, DavCollectionRepository for new
collections, and SyncManager for the rest.
"""

from case import ADA
from support.dav import card, event, prop, xml
from support.dav_replay import ReplayCase
from support.zones import zone_calendar

LISTED = "D:current-user-privilege-set D:displayname D:owner D:resourcetype "
CALENDAR = LISTED + ("I:calendar-color C:calendar-description C:calendar-timezone C:calendar-timezone-id "
                     "C:supported-calendar-component-set S:source")
ADDRESS_BOOK = LISTED + "A:addressbook-description"
CAPABILITIES = "D:supported-report-set D:sync-token S:getctag C:max-resource-size A:max-resource-size A:supported-address-data"


class Davx5(ReplayCase):
    def find_home(self, service, name, dav_class):
        principal = self.find_principal(f"/.well-known/{service}", "D:current-user-principal")
        self.assertIn(dav_class, self.classes(principal))
        wanted = f"D:displayname D:group-membership D:resourcetype {name} S:calendar-proxy-read-for S:calendar-proxy-write-for"
        return self.follow(self.propfind(principal, wanted)[principal], name)

    def setUp(self):
        self.calendar_home = self.find_home("caldav", "C:calendar-home-set", "calendar-access")
        self.contacts_home = self.find_home("carddav", "A:addressbook-home-set", "addressbook")

    def changes(self, collection, token=""):
        """Returns ({path: ETag, or None if it is gone}, token)."""
        found, token = self.sync(collection, token, "D:getetag D:resourcetype")
        for each in found.values():
            self.assertEqual(each.status, 200 if each.text("D:getetag") else 404)
        return {path: each.text("D:getetag") for path, each in found.items()}, token

    def check_sync(self, collection, suffix, make, root, data):
        """make(uid, title) returns a resource; `root` and `data` are elements of the multiget."""
        state = self.propfind(collection, CAPABILITIES)[collection]
        self.assertIn("sync-collection", self.reports(state))
        self.assertEqual(self.changes(collection), ({}, state.text("D:sync-token")))
        mine, theirs = f"{collection}mine{suffix}", f"{collection}a b@c{suffix}"
        etags = {mine: self.upload(mine, make("mine", "first"), If_None_Match="*"),
                 theirs: self.dav.put(theirs, make("theirs", "Grüße <&>")).headers["ETag"]}
        found, token = self.changes(collection, state.text("D:sync-token"))
        self.assertEqual(found, etags)
        fetched = self.multiget(collection, root, prop("D:getcontenttype", "D:getetag", data), [theirs])[theirs]
        self.assertEqual(fetched.text("D:getetag"), etags[theirs])
        self.assertEqual(fetched.text(data.strip("<").split()[0]).splitlines(), make("theirs", "Grüße <&>").splitlines())

        edited = self.upload(mine, make("mine", "second"), If_Match=etags[mine])
        self.send("DELETE", mine, If_Match=etags[mine]).expect(412)
        self.send("DELETE", theirs, If_Match=etags[theirs]).expect(204)
        self.assertEqual(self.changes(collection, token)[0], {mine: edited, theirs: None})

    def test_the_account_is_set_up(self):
        principal = self.find_principal("/", "D:resourcetype D:displayname D:current-user-principal C:calendar-home-set")
        addresses = self.propfind(principal, "C:calendar-user-address-set")[principal]
        self.assertEqual(addresses.text("C:calendar-user-address-set/D:href"), f"mailto:{ADA}")
        for home, names, kind, expected in ((self.calendar_home, CALENDAR, "calendar", self.calendars),
                                            (self.contacts_home, ADDRESS_BOOK, "addressbook", self.address_books)):
            found = self.propfind(home, names, depth=1)
            self.assertIn("bind", self.privileges(found[home]))
            self.assertEqual({path: each.text("D:displayname") for path, each in self.of_type(found, kind).items()}, expected)
            for path in expected:
                self.assertEqual("write-content" in self.privileges(found[path]), path not in (self.team, self.directory))
        owner = self.follow(self.propfind(self.team, CALENDAR)[self.team], "D:owner")
        self.assertIn("principal", self.propfind(owner, "D:displayname D:resourcetype")[owner].names("D:resourcetype/*"))

    def test_a_calendar_is_created_and_synced(self):
        path = self.calendar_home + "0d6f5c1e-7b52-4a0c-9c33-58e1f2a7b4d9/"
        properties = prop("<D:resourcetype><D:collection/><C:calendar/></D:resourcetype>",
                          "<D:displayname>Choir</D:displayname>",
                          "<C:calendar-description>Rehearsals</C:calendar-description>",
                          "<I:calendar-color>#4CAF50FF</I:calendar-color>",
                          "<C:calendar-timezone-id>Europe/Berlin</C:calendar-timezone-id>",
                          f"<C:calendar-timezone>{zone_calendar('Europe/Berlin')}</C:calendar-timezone>",
                          '<C:supported-calendar-component-set><C:comp name="VEVENT"/><C:comp name="VJOURNAL"/>'
                          "</C:supported-calendar-component-set>")
        self.send("MKCALENDAR", path, xml("C:mkcalendar", f"<D:set>{properties}</D:set>")).expect(201)
        self.addCleanup(self.dav.delete, path)
        made = self.propfind(self.calendar_home, CALENDAR, depth=1)[path]
        self.assertEqual([made.text(name) for name in ("D:displayname", "C:calendar-description", "I:calendar-color")],
                         ["Choir", "Rehearsals", "#4CAF50FF"])
        self.assertEqual(self.components(made), ["VEVENT", "VJOURNAL"])
        self.check_sync(path, ".ics", lambda uid, title: event(uid, summary=title), "C:calendar-multiget", "C:calendar-data")
        # With a limit on past events, which is its default, it queries instead.
        self.assertEqual(list(self.events_in(path, "D:getetag", '<C:time-range start="20261006T120000Z"/>')),
                         [path + "mine.ics"])
        self.assertEqual(self.events_in(path, "D:getetag", '<C:time-range start="20270105T120000Z"/>'), {})

    def test_an_address_book_is_created_and_synced(self):
        path = self.contacts_home + "6a2e9b40-1c8d-4e75-b3f6-0f9d7c5a2e18/"
        properties = prop("<D:resourcetype><D:collection/><A:addressbook/></D:resourcetype>",
                          "<D:displayname>Family</D:displayname>",
                          "<A:addressbook-description>Near and far</A:addressbook-description>")
        self.send("MKCOL", path, xml("D:mkcol", f"<D:set>{properties}</D:set>")).expect(201)
        self.addCleanup(self.dav.delete, path)
        made = self.propfind(self.contacts_home, ADDRESS_BOOK, depth=1)[path]
        self.assertEqual((made.text("D:displayname"), made.text("A:addressbook-description")), ("Family", "Near and far"))
        formats = self.propfind(path, CAPABILITIES)[path].all("A:supported-address-data/A:address-data-type")
        # With 4.0 among them, it would have every card converted.
        self.assertEqual([each.attrib for each in formats], [{"content-type": "text/vcard", "version": "3.0"}])
        self.check_sync(path, ".vcf", lambda uid, title: card(uid, fn=title), "A:addressbook-multiget",
                        '<A:address-data content-type="text/vcard" version="3.0"/>')

    def test_a_schedule_tag_protects_an_event_as_an_etag_does(self):
        """For an event that came with one, it sends If-Schedule-Tag-Match instead of If-Match."""
        def tag():
            wanted = prop("D:getetag", "C:schedule-tag", "C:calendar-data")
            return self.multiget(self.dav.calendar, "C:calendar-multiget", wanted, [path])[path].text("C:schedule-tag")

        path = self.dav.calendar + "old.ics"
        stale = tag()
        self.upload(path, event("old", summary="second"), If_Schedule_Tag_Match=stale)
        self.send("PUT", path, event("old"), Content_Type="text/calendar", If_Schedule_Tag_Match=stale).expect(412)
        self.send("DELETE", path, If_Schedule_Tag_Match=stale).expect(412)
        self.send("DELETE", path, If_Schedule_Tag_Match=tag()).expect(204)

    def test_refusals_have_the_conditions_that_it_acts_on(self):
        """It starts over after the first, and discards its change after the second.  Any other refusal stops the sync."""
        content = f"<D:sync-token>urn:x:another-server</D:sync-token><D:sync-level>1</D:sync-level>{prop('D:getetag')}"
        self.assertEqual(self.report(self.dav.calendar, "D:sync-collection", content, 0).expect(403).condition(),
                         "valid-sync-token")
        for path, text in ((self.team + "mine.ics", event("mine")), (self.directory + "mine.vcf", card("mine"))):
            self.assertEqual(self.dav.put(path, text, {"If-None-Match": "*"}, check=False).expect(403).condition(),
                             "need-privileges")
