"""The requests of Calendar, Reminders and Contacts on iOS and macOS.  No Apple device runs here.

The calendar requests follow the profiles of iOS 5 and OS X 10.11 in the load simulator of Apple's Calendar Server.  The contact
requests follow published traces, and the notes of sabre/dav on these clients.
"""

from case import ADA, BOB
from support.dav import NAMESPACES, card, event, prop, xml
from support.dav_office import fields
from support.dav_replay import ReplayCase, path_of
from support.zones import with_zones, zone_calendar

FIRST = "D:current-user-principal D:principal-URL D:resourcetype"
PRINCIPAL = ("D:current-user-principal D:displayname D:principal-collection-set D:principal-URL D:resource-id "
             "D:supported-report-set S:email-address-set ")
CALENDAR_PRINCIPAL = PRINCIPAL + ("C:calendar-home-set C:calendar-user-address-set C:schedule-inbox-URL C:schedule-outbox-URL "
                                  "S:dropbox-home-URL S:notification-URL")
COLLECTION = ("D:add-member D:current-user-privilege-set D:displayname D:owner D:quota-available-bytes D:quota-used-bytes "
              "D:resource-id D:resourcetype D:supported-report-set D:sync-token S:getctag S:push-transports S:pushkey ")
CALENDAR = COLLECTION + (
    "C:calendar-alarm C:calendar-description C:calendar-free-busy-set C:calendar-timezone C:default-alarm-vevent-date "
    "C:default-alarm-vevent-datetime C:schedule-calendar-transp C:schedule-default-calendar-URL "
    "C:supported-calendar-component-set C:supported-calendar-component-sets I:autoprovisioned I:calendar-color "
    "I:calendar-order I:language-code I:location-code I:refreshrate "
    "S:allowed-sharing-modes S:invite S:publish-url S:source S:subscribed-strip-alarms S:subscribed-strip-todos")
ADDRESS_BOOK = COLLECTION + "A:max-image-size A:max-resource-size S:me-card"
ALARM = "BEGIN:VALARM\nUID:alarm\nX-WR-ALARMUID:alarm\nTRIGGER:-PT15H\nATTACH;VALUE=URI:Chord\nACTION:AUDIO\nEND:VALARM\n"
NAME = "5B1C7D0E-93A4-4F62-8D17-2E6A0C4B9F31"


def with_returns(text):
    return text.replace("\r", "").replace("\n", "&#13;\n")


def meeting(summary):
    text = event(NAME, dtstart=";TZID=America/New_York:20270301T090000", dtend=";TZID=America/New_York:20270301T100000",
                 summary=summary, x_apple_travel_advisory_behavior="AUTOMATIC",
                 x_apple_structured_location=';VALUE=URI;X-ADDRESS="1 Main St\\nTown";X-TITLE=Café:geo:40.7,-74.0')
    return with_zones(text).replace("END:VEVENT", ALARM.replace("\n", "\r\n") + "END:VEVENT")


class AppleCase(ReplayCase):
    headers = {"Content-Type": "text/xml", "Brief": "t", "Prefer": "return=minimal"}

    def proppatch(self, path, setting):
        """The property must be accepted."""
        response, = self.send("PROPPATCH", path,
                              xml("D:propertyupdate", f"<D:set>{prop(setting)}</D:set>")).responses().values()
        self.assertEqual(len(response.all("*")), 1, setting)


class Calendar(AppleCase):
    def setUp(self):
        self.principal = self.find_principal("/.well-known/caldav", FIRST)
        self.me = self.propfind(self.principal, CALENDAR_PRINCIPAL)[self.principal]
        self.home = self.follow(self.me, "C:calendar-home-set")

    def poll(self):
        return self.propfind(self.home, CALENDAR, depth=1)

    def test_the_account_is_set_up(self):
        self.assertEqual(self.find_principal("/", FIRST), self.principal)
        self.assertLessEqual({"1", "calendar-access", "calendar-auto-schedule"}, self.classes(self.principal))
        self.assertEqual(self.follow(self.me, "D:principal-URL"), self.principal)
        self.assertIn(f"mailto:{ADA}", [each.text for each in self.me.all("C:calendar-user-address-set/D:href")])
        self.assertTrue(self.me.text("D:displayname"))
        searchable = self.report(self.follow(self.me, "D:principal-collection-set"), "D:principal-search-property-set", "",
                                 depth=0)
        self.assertIsNotNone(searchable.expect(200).xml().find("D:principal-search-property/D:prop/D:displayname", NAMESPACES))

        found = self.poll()
        calendars = self.of_type(found, "calendar")
        self.assertEqual({path: each.text("D:displayname") for path, each in calendars.items()}, self.calendars)
        for path, each in calendars.items():
            self.assertTrue(each.text("S:getctag") and each.text("D:sync-token"))
            self.assertLessEqual({"VEVENT", "VTODO"}, set(self.components(each)))
            self.assertLessEqual({"sync-collection", "calendar-query", "calendar-multiget"}, self.reports(each))
            self.assertEqual({"write-content", "bind", "unbind"} <= self.privileges(each), path != self.team)
            self.assertEqual(self.follow(each, "D:owner") == self.principal, path != self.team)
        self.assertIn("bind", self.privileges(found[self.home]))

        inbox, outbox = (self.follow(self.me, f"C:schedule-{name}-URL") for name in ("inbox", "outbox"))
        self.assertEqual(list(self.of_type(found, "schedule-inbox")), [inbox])
        self.assertEqual(list(self.of_type(found, "schedule-outbox")), [outbox])
        self.assertEqual(self.follow(found[inbox], "C:schedule-default-calendar-URL"), next(iter(calendars)))
        self.assertEqual(list(self.propfind(inbox, "D:getcontenttype D:getetag", depth=1)), [inbox])

    def test_an_attendee_is_looked_up(self):
        self.assertIn("principal-property-search", self.reports(self.me))
        search = "".join(f'<D:property-search>{prop(name)}<D:match match-type="starts-with">bo</D:match></D:property-search>'
                         for name in ("S:email-address-set", "D:displayname"))
        search += prop("C:calendar-user-address-set", "C:calendar-user-type", "D:displayname")
        bob, = self.report(self.follow(self.me, "D:principal-collection-set"), "D:principal-property-search", search, 0,
                           'test="anyof"').responses().values()
        self.assertEqual(bob.text("C:calendar-user-address-set/D:href"), f"mailto:{BOB}")

    def test_the_first_start_stores_colours_order_zone_and_default_alarms(self):
        zone = zone_calendar("America/New_York")
        for order, path in enumerate(self.of_type(self.poll(), "calendar")):
            self.proppatch(path, f"<I:calendar-order>{order}</I:calendar-order>")
            self.proppatch(path, '<I:calendar-color symbolic-color="green">#63DA38FF</I:calendar-color>')
            self.proppatch(path, f"<C:calendar-timezone>{with_returns(zone)}</C:calendar-timezone>")
        for name in ("C:default-alarm-vevent-date", "C:default-alarm-vevent-datetime"):
            self.proppatch(self.home, f"<{name}>{with_returns(ALARM)}</{name}>")

        found = self.poll()
        self.assertEqual(found[self.home].text("C:default-alarm-vevent-date").split(), ALARM.split())
        for order, each in enumerate(self.of_type(found, "calendar").values()):
            self.assertEqual((each.text("I:calendar-order"), each.text("I:calendar-color")), (str(order), "#63DA38FF"))
            self.assertEqual(each.text("C:calendar-timezone").split(), zone.split())

    def test_a_list_of_reminders_is_created_filled_renamed_and_deleted(self):
        path = f"{self.home}{NAME}/"
        properties = prop("<D:displayname>Errands</D:displayname>", "<I:calendar-order>7</I:calendar-order>",
                          '<C:supported-calendar-component-set><C:comp name="VTODO"/></C:supported-calendar-component-set>',
                          '<I:calendar-color symbolic-color="custom">#1BADF8</I:calendar-color>',
                          f"<C:calendar-timezone>{with_returns(zone_calendar('Europe/Berlin'))}</C:calendar-timezone>",
                          "<C:schedule-calendar-transp><C:transparent/></C:schedule-calendar-transp>")
        self.send("MKCALENDAR", path, xml("C:mkcalendar", f"<D:set>{properties}</D:set>")).expect(201)
        self.upload(f"{path}{NAME}.ics", event("milk", "VTODO", dtstart=None, dtend=None, x_apple_sort_order=1),
                    If_None_Match="*")
        self.proppatch(path, "<D:displayname>Shopping</D:displayname>")

        made = self.poll()[path]
        self.assertEqual((made.text("D:displayname"), made.text("I:calendar-color")), ("Shopping", "#1BADF8"))
        self.assertEqual((self.components(made), made.names("C:schedule-calendar-transp/*")), (["VTODO"], ["transparent"]))
        self.assertEqual(list(self.events_in(path, "D:getetag D:getcontenttype", "", "VTODO")), [f"{path}{NAME}.ics"])
        self.send("DELETE", path).expect(204)
        self.assertNotIn(path, self.poll())

    def test_an_event_is_added_edited_elsewhere_moved_and_deleted(self):
        calendar, other, _ = self.of_type(self.poll(), "calendar")
        path, before = f"{calendar}{NAME}.ics", self.poll()[calendar]
        etag = self.upload(path, meeting("Lunch"), If_None_Match="*")
        listed = self.events_in(calendar, "D:getetag D:getcontenttype", '<C:time-range start="20270201T000000Z"/>')
        self.assertEqual({at: each.text("D:getetag") for at, each in listed.items()}, {path: etag})
        self.assertRegex(listed[path].text("D:getcontenttype"), "^text/calendar")

        self.dav.put(path, meeting("Dinner"))
        self.send("PUT", path, meeting("Tea"), Content_Type="text/calendar", If_Match=etag).expect(412)
        self.assertNotEqual(self.propfind(calendar, "S:getctag D:sync-token")[calendar].text("S:getctag"),
                            before.text("S:getctag"))
        changes, token = self.sync(calendar, before.text("D:sync-token"), "D:getcontenttype D:getetag")
        fetched, = self.multiget(calendar, "C:calendar-multiget", prop("D:getetag", "C:calendar-data", "C:schedule-tag"),
                                 changes).values()
        self.assertEqual(fetched.text("C:calendar-data").splitlines(), meeting("Dinner").splitlines())
        self.assertEqual(fetched.text("D:getetag"), changes[path].text("D:getetag"))

        moved = f"{other}{NAME}.ics"
        self.send("MOVE", path, Destination=f"https://127.0.0.1:{self.node.port['https']}{moved.replace('@', '%40')}",
                  Overwrite="F").expect(201)
        self.assertEqual({at: each.status for at, each in self.sync(calendar, token, "D:getetag")[0].items()}, {path: 404})
        self.send("DELETE", moved, If_Match=self.propfind(other, "D:getetag", depth=1)[moved].text("D:getetag")).expect(204)

    def test_no_extension_is_announced_that_macos_would_then_use_in_vain(self):
        """They lead to expand-property, and to sync-collection on the home set.  Apple's own search is served."""
        self.assertNotIn("calendar-proxy", self.classes(self.principal))
        self.assertIn("calendarserver-principal-search", self.classes(self.principal))
        found = self.propfind(self.principal, "D:supported-report-set")[self.principal]
        self.assertIn("calendarserver-principal-search", self.reports(found))
        home = self.poll()[self.home]
        self.assertNotIn("sync-collection", self.reports(home))
        self.assertIsNone(home.text("D:sync-token"))


class Contacts(AppleCase):
    def setUp(self):
        self.principal = self.find_principal("/.well-known/carddav", FIRST)
        self.me = self.propfind(self.principal, PRINCIPAL + "A:addressbook-home-set A:directory-gateway")[self.principal]
        self.home = self.follow(self.me, "A:addressbook-home-set")
        self.books = self.of_type(self.propfind(self.home, ADDRESS_BOOK, depth=1), "addressbook")

    def test_the_first_address_book_is_the_user_s_own(self):
        """Contacts on macOS uses no other."""
        self.assertIn("addressbook", self.classes(self.principal))
        self.assertEqual(list(self.books), list(self.address_books))
        path, first = next(iter(self.books.items()))
        self.assertEqual(path, self.dav.contacts)
        self.assertIn("write-content", self.privileges(first))
        self.assertTrue(first.text("S:getctag"))

    def test_a_card_a_group_and_the_user_s_own_card_are_stored(self):
        book, first = next(iter(self.books.items()))
        person = card(NAME, fn="Ada", photo=";ENCODING=b;TYPE=JPEG:" + "\r\n ".join(["/9j/" * 18] * 2000)).replace(
            "END:VCARD", "item1.EMAIL;type=INTERNET;type=pref:ada@example.net\r\nitem1.X-ABLabel:_$!<Other>!$_\r\nEND:VCARD")
        group = card("group", x_addressbookserver_kind="group", x_addressbookserver_member=f"urn:uuid:{NAME}")
        sent = {f"{book}{NAME}-ABSPlugin.vcf": person, f"{book}group.vcf": group}
        etags = {path: self.upload(path, text, If_None_Match="*") for path, text in sent.items()}
        self.proppatch(self.home, f"<S:me-card><D:href>{next(iter(sent))}</D:href></S:me-card>")
        self.assertEqual(self.follow(self.propfind(self.home, ADDRESS_BOOK, depth=1)[self.home], "S:me-card"), next(iter(sent)))

        changes, _ = self.sync(book, first.text("D:sync-token"), "D:getetag")
        self.assertEqual({path: each.text("D:getetag") for path, each in changes.items()}, etags)
        for path, each in self.multiget(book, "A:addressbook-multiget", prop("D:getetag", "A:address-data"), changes).items():
            self.assertEqual(each.text("A:address-data").splitlines(), sent[path].splitlines())
            self.send("DELETE", path, If_Match=etags[path]).expect(204)

    def test_the_directory_is_searched(self):
        directory = path_of(self.me.text("A:directory-gateway/D:href"))
        self.assertEqual(list(self.of_type(self.books, "directory")), [directory])
        tests = "".join(f'<A:prop-filter name="{name}"><A:text-match collation="i;unicode-casemap" match-type="contains">BOB'
                        "</A:text-match></A:prop-filter>" for name in ("FN", "EMAIL"))
        content = f'{prop("D:getetag", "A:address-data")}<A:filter test="anyof">{tests}</A:filter>'
        content += "<A:limit><A:nresults>50</A:nresults></A:limit>"
        bob, = self.report(directory, "A:addressbook-query", content).responses().values()
        self.assertEqual(fields(bob.text("A:address-data"))["EMAIL"], BOB)
