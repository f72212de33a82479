"""CalDAV and CardDAV at one node: discovery, resources, collections and reports."""

import email.utils
import itertools
import time
import unittest

from case import ADA, BOB, NodeCase, needs, run_client
from support.dav import NAMESPACES, Dav, card, event, prop, xml

BERLIN = ("BEGIN:VTIMEZONE\r\nTZID:Europe/Berlin\r\n"
          "BEGIN:STANDARD\r\nDTSTART:19701025T030000\r\nRRULE:FREQ=YEARLY;BYMONTH=10;BYDAY=-1SU\r\n"
          "TZOFFSETFROM:+0200\r\nTZOFFSETTO:+0100\r\nEND:STANDARD\r\n"
          "BEGIN:DAYLIGHT\r\nDTSTART:19700329T020000\r\nRRULE:FREQ=YEARLY;BYMONTH=3;BYDAY=-1SU\r\n"
          "TZOFFSETFROM:+0100\r\nTZOFFSETTO:+0200\r\nEND:DAYLIGHT\r\nEND:VTIMEZONE\r\n")
ZONE = f"BEGIN:VCALENDAR\r\nVERSION:2.0\r\n{BERLIN}END:VCALENDAR\r\n"
JANUARY = ("20270101T000000Z", "20270201T000000Z")
NUMBERS = itertools.count()


def values(text, name):
    return [line.partition(":")[2] for line in text.split("\r\n") if line.startswith((f"{name}:", f"{name};"))]


class Protocol(NodeCase):
    listeners = ("https",)

    def setUp(self):
        self.dav = Dav(self.node)

    def calendar(self, properties="", **events):
        """Returns a new calendar, which has the events as NAME.ics."""
        path = self.dav.mkcalendar(f"calendar-{next(NUMBERS)}", properties)
        for name, text in events.items():
            self.dav.put(f"{path}{name}.ics", text)
        return path

    def address_book(self, **cards):
        path = self.dav.mkaddressbook(f"book-{next(NUMBERS)}")
        for name, text in cards.items():
            self.dav.put(f"{path}{name}.vcf", text)
        return path

    def describe(self, path, *names):
        return self.dav.propfind(path, *names)[path]

    def patch(self, path, instructions):
        return self.dav.request("PROPPATCH", path, xml("D:propertyupdate", instructions)).responses()[path]

    def assert_refused(self, answer, status, condition, cause=""):
        self.assertEqual(answer.expect(status).condition(), condition or "responsedescription")
        self.assertIn(cause, answer.xml().findtext("D:responsedescription", None, NAMESPACES))

    # Discovery.

    def test_a_client_finds_its_collections_from_the_host_name(self):
        for name in ("caldav", "carddav"):
            answer = self.dav.request("PROPFIND", f"/.well-known/{name}", None, {"Authorization": None})
            self.assertEqual((answer.status, answer.headers["Location"]), (301, "/dav/"))
        for start in ("/", "/dav/"):
            self.assertEqual(self.describe(start, "D:current-user-principal").text("D:current-user-principal/D:href"),
                             self.dav.principal)
        homes = self.describe(self.dav.principal, "C:calendar-home-set", "A:addressbook-home-set")
        self.assertEqual([found.text for found in homes.all("*/D:href")], [self.dav.calendars, self.dav.address_books])
        bob = Dav(self.node, BOB)
        self.assertEqual(list(bob.collections()), [bob.calendar, bob.contacts, bob.address_books + "directory/"])

    def test_the_front_page_is_still_served_beside_propfind(self):
        self.assertIn("PROPFIND", self.dav.request("OPTIONS", "/").headers["Allow"])
        self.assertNotIn("xml", self.dav.request("GET", "/").expect(200, 302).headers.get("Content-Type", ""))

    def test_options_names_the_features(self):
        headers = self.dav.request("OPTIONS", self.dav.calendar).expect(200).headers
        self.assertLessEqual({"1", "calendar-access", "calendar-auto-schedule", "addressbook"},
                             set(headers["DAV"].split(", ")))
        self.assertLessEqual({"PROPFIND", "REPORT", "MKCALENDAR", "PUT"}, set(headers["Allow"].split(", ")))

    def test_a_login_is_asked_for_before_the_body_is_read(self):
        thunderbird = {"Origin": "https://127.0.0.1", "Sec-Fetch-Site": "same-origin"}
        for client, more in ((self.dav, {"Authorization": None}), (self.dav, {"Authorization": None, **thunderbird}),
                             (Dav(self.node, BOB, "wrong"), {})):
            answer = client.request("PROPFIND", self.dav.calendar, "<not XML", more).expect(401)
            self.assertTrue(answer.headers["WWW-Authenticate"].startswith("Basic "))

    def test_the_principal_has_the_addresses_and_boxes_for_scheduling(self):
        self.node.cli("alias", "add", "lovelace@example.org", ADA)
        self.node.cli("alias", "add", "both@example.org", ADA, BOB)
        found = self.describe(self.dav.principal, "C:calendar-user-address-set", "C:schedule-inbox-URL",
                              "C:schedule-outbox-URL", "C:calendar-user-type")
        self.assertEqual([href.text for href in found.all("C:calendar-user-address-set/D:href")],
                         [f"mailto:{ADA}", "mailto:lovelace@example.org"])
        self.assertEqual(found.text("C:calendar-user-type"), "INDIVIDUAL")
        inbox = found.text("C:schedule-inbox-URL/D:href")
        self.assertEqual(self.describe(inbox, "D:resourcetype").names("D:resourcetype/*"),
                         ["collection", "schedule-inbox"])
        self.assertEqual((self.dav.etags(inbox), self.dav.query(inbox, *JANUARY)), ({}, {}))
        self.assert_refused(self.dav.put(inbox + "a.ics", event("a"), check=False), 403, "need-privileges")

    @needs("curl")
    def test_http2_and_an_encoded_at_sign_work(self):
        url = f"https://127.0.0.1:{self.node.port['https']}/dav/calendars/ada%40example%2Eorg/default"
        said = run_client("curl", "-sk", "--http2", "-X", "PROPFIND", "-H", "Depth: 0", "-w", "%{http_version} %{http_code}",
                          "-H", f"Authorization: {self.dav.authorization}", url)
        self.assertIn(f"<d:href>{self.dav.calendar}</d:href>".encode(), said)
        self.assertTrue(said.endswith(b"2 207"), said)

    # Resources.

    def test_data_comes_back_byte_for_byte_by_every_way(self):
        text = event("odd", summary="<Grüße> & \"東京\" ]]>", x_unknown=";X-P=1:a\r\n  b").replace("UID:odd\r", "UID:odd")
        path = self.calendar()
        etag = self.dav.put(path + "a b+ü&%.ics", text).expect(201).headers["ETag"]
        answer = self.dav.get(path + "a b+ü&%.ics")
        self.assertEqual((answer.body, answer.headers["ETag"], answer.headers["Schedule-Tag"]), (text.encode(), etag, etag))
        self.assertEqual(self.dav.etags(path), {"a b+ü&%.ics": etag})
        self.assertEqual(self.dav.multiget(path, "a b+ü&%.ics", "none.ics"), {"a b+ü&%.ics": text, "none.ics": None})
        self.assertEqual(self.dav.query(path, *JANUARY), {"a b+ü&%.ics": text})
        head = self.dav.request("HEAD", path + "a b+ü&%.ics").expect(200)
        self.assertEqual((head.body, head.headers["Content-Length"]), (b"", str(len(text.encode()))))

    def test_cards_of_both_versions_are_kept_as_they_are(self):
        cards = {"old": card("old"), "new": card("new", version="4.0"), "nameless": card(None, fn="No UID", n=None)}
        path = self.address_book(**cards)
        self.assertEqual(self.dav.multiget(path, *self.dav.etags(path)),
                         {f"{name}.vcf": text for name, text in cards.items()})
        self.assertTrue(self.dav.get(path + "old.vcf").headers["Content-Type"].startswith("text/vcard"))

    def test_a_resource_says_when_it_was_last_modified(self):
        path = self.calendar(a=event("a")) + "a.ics"
        modified = email.utils.parsedate_to_datetime(self.describe(path, "D:getlastmodified").text("D:getlastmodified"))
        self.assertAlmostEqual(modified.timestamp(), time.time(), delta=600)

    def test_a_search_in_unicode_ignores_accents(self):
        path = self.calendar(a=event("a", summary="Café in Köln"), b=event("b", summary="Cafeteria"))
        for word, names in (("koln", ["a.ics"]), ("CAFÉ", ["a.ics", "b.ics"])):
            match = f'<C:prop-filter name="SUMMARY"><C:text-match collation="i;unicode-casemap">{word}</C:text-match>'
            content = (f'{prop("D:getetag")}<C:filter><C:comp-filter name="VCALENDAR"><C:comp-filter name="VEVENT">{match}'
                       "</C:prop-filter></C:comp-filter></C:comp-filter></C:filter>")
            found = self.dav.report(path, "C:calendar-query", content).responses()
            self.assertEqual(sorted(each.name for each in found.values()), names)

    def test_a_large_resource_comes_back(self):
        text = card("large", photo=";ENCODING=b:" + "\r\n ".join(["A" * 72] * 40000))
        path = self.address_book(large=text)
        answer = self.dav.get(path + "large.vcf")
        self.assertEqual((answer.body, answer.headers["ETag"]), (text.encode(), self.dav.etags(path)["large.vcf"]))

    def test_conditions_prevent_lost_updates(self):
        path = self.calendar() + "a.ics"
        first = self.dav.put(path, event("a"), {"If-None-Match": "*"}).headers["ETag"]
        second = self.dav.put(path, event("a", summary="2"), {"If-Match": first}).expect(204).headers["ETag"]
        for stale in ({"If-None-Match": "*"}, {"If-Match": first}, {"If-Schedule-Tag-Match": first}):
            self.dav.put(path, event("a", summary="3"), stale, check=False).expect(412)
            self.dav.delete(path, stale, check=False).expect(412)
        self.dav.get(path, {"If-None-Match": f'"other", {second}'}, check=False).expect(304)
        self.assertEqual(self.dav.get(path, {"If-None-Match": first}).body.decode(), event("a", summary="2"))
        self.dav.delete(path, {"If-Match": second})
        self.dav.put(path, event("a"), {"If-Match": second}, check=False).expect(412)
        self.dav.delete(path, check=False).expect(404)

    def test_put_returns_the_resource_if_that_is_preferred(self):
        answer = self.dav.put(self.calendar() + "a.ics", event("a"), {"Prefer": "return=representation"})
        self.assertEqual((answer.body.decode(), answer.headers["Preference-Applied"]),
                         (event("a"), "return=representation"))

    def test_a_refused_resource_gets_its_precondition_and_cause(self):
        path = self.calendar('<C:supported-calendar-component-set><C:comp name="VEVENT"/>'
                             "</C:supported-calendar-component-set>", a=event("a"))
        for name, text, status, condition in (
                (path + "b.ics", event("a"), 409, "no-uid-conflict"),
                (path + "b.ics", event("b")[:-20], 403, "valid-calendar-data"),
                (path + "b.ics", "", 403, "valid-calendar-data"),
                (path + "b.ics", event("b", kind="VTODO", dtend=None), 403, "supported-calendar-component"),
                (path + "b.ics", event("b", description="x" * (4 << 20)), 403, "max-resource-size"),
                (self.dav.contacts + "b.vcf", event("b"), 403, "supported-address-data"),
                (self.dav.calendars + "missing/b.ics", event("b"), 409, None)):
            with self.subTest(condition):
                self.assert_refused(self.dav.put(name, text, check=False), status, condition)
        refusal = self.dav.put(path + "b.ics", event("a"), check=False).xml()
        self.assertEqual(refusal.findtext("*/D:href", None, NAMESPACES), path + "a.ics")
        self.assertEqual(list(self.dav.etags(path)), ["a.ics"])

    def test_move_renames_and_changes_calendars(self):
        one, other = self.calendar(a=event("a")), self.calendar(b=event("b"))

        def move(source, destination, **more):
            return self.dav.request("MOVE", source, None, {"Destination": f"https://example.org{destination}", **more})

        move(one + "a.ics", one + "c.ics").expect(201)
        move(one + "c.ics", other + "b.ics", Overwrite="F").expect(412)
        move(one + "c.ics", self.dav.calendars + "missing/c.ics").expect(409)
        move(one + "c.ics", f"/dav/calendars/{BOB}/default/c.ics").expect(403)
        move(one + "c.ics", other + "c.ics").expect(201)
        self.assertEqual((self.dav.etags(one), self.dav.query(other, *JANUARY)),
                         ({}, {"b.ics": event("b"), "c.ics": event("a")}))

    # Collections.

    def test_properties_are_stored_changed_and_removed(self):
        own = '<tags xmlns="urn:x"><tag xmlns="" weight="1">a &amp; b</tag></tags>'
        path = self.calendar(f"<D:displayname>Work &lt;1&gt;</D:displayname><I:calendar-color>#FF0000</I:calendar-color>{own}")
        found = self.dav.request("PROPFIND", path, None, {"Depth": "0"}).responses()[path]
        self.assertEqual([found.text(name) for name in ("D:displayname", "I:calendar-color", "{urn:x}tags/tag[@weight='1']")],
                         ["Work <1>", "#FF0000", "a & b"])
        self.patch(path, f"<D:set>{prop('<I:calendar-order>3</I:calendar-order>')}</D:set>"
                         f"<D:remove>{prop('I:calendar-color')}</D:remove>")
        found = self.describe(path, "I:calendar-order", "I:calendar-color")
        self.assertEqual((found.text("I:calendar-order"), len(found.all("I:calendar-color", 404))), ("3", 1))

    def test_a_patch_with_a_protected_property_changes_nothing(self):
        path = self.calendar("<D:displayname>Old</D:displayname>")
        found = self.patch(path, f"<D:set>{prop('<D:displayname>New</D:displayname>', '<S:getctag>1</S:getctag>')}</D:set>")
        self.assertEqual((len(found.all("S:getctag", 403)), len(found.all("D:displayname", 424))), (1, 1))
        self.assertEqual(self.dav.collections()[path], "Old")

    def test_missing_properties_are_left_out_if_that_is_preferred(self):
        body = xml("D:propfind", prop("D:resourcetype", "D:unknown"))
        for headers, missing in (({}, 1), ({"Prefer": "return=minimal"}, 0), ({"Brief": "t"}, 0)):
            found = self.dav.request("PROPFIND", self.dav.calendar, body, {"Depth": "0", **headers}).responses()
            self.assertEqual(len(found[self.dav.calendar].all("D:unknown", 404)), missing)

    def test_collections_are_deleted_and_reserved_names_are_taken(self):
        path = self.calendar(a=event("a"))
        for taken in (path, self.dav.calendar, self.dav.calendars + "inbox/", self.dav.address_books + "directory/"):
            self.assert_refused(self.dav.request("MKCOL", taken), 405, "resource-must-be-null")
        self.assert_refused(self.dav.request("MKCALENDAR", path + "nested/"), 403, "calendar-collection-location-ok")
        self.assert_refused(self.dav.delete(self.dav.calendar, check=False), 403, "need-privileges")
        self.dav.delete(path)
        self.assertNotIn(path, self.dav.collections())
        self.dav.get(path + "a.ics", check=False).expect(404)

    def test_an_own_collection_with_a_reserved_name_is_reachable(self):
        path = self.dav.mkcalendar(f"{ADA},inbox")
        self.dav.put(path + "a.ics", event("a"))
        self.assertIn(path, self.dav.collections())

    def test_quota_is_shown_and_enforced(self):
        self.node.cli("user", "add", "small@example.org", "--password-stdin", given="secret password\n")
        self.node.cli("user", "set", "small@example.org", "--quota", "100K")
        dav = Dav(self.node, "small@example.org", "secret password")
        dav.put(dav.contacts + "a.vcf", card("a", note="x" * 60000))
        found = dav.propfind(dav.address_books, "D:quota-used-bytes", "D:quota-available-bytes")[dav.address_books]
        self.assertGreater(int(found.text("D:quota-used-bytes")), 60000)
        self.assertEqual(int(found.text("D:quota-used-bytes")) + int(found.text("D:quota-available-bytes")), 100 << 10)
        answer = dav.put(dav.contacts + "b.vcf", card("b", note="x" * 60000), check=False)
        self.assert_refused(answer, 507, "quota-not-exceeded")

    # Reports.

    def test_sync_reports_what_has_changed(self):
        path = self.calendar(a=event("a"), b=event("b"), c=event("c"))
        first = self.dav.sync(path)
        self.assertEqual(first, (self.dav.etags(path), [], self.describe(path, "S:getctag").text("S:getctag")))
        self.assertEqual(self.dav.sync(path, first.token), ({}, [], first.token))
        etag = self.dav.put(path + "a.ics", event("a", summary="new")).headers["ETag"]
        self.dav.delete(path + "b.ics")
        self.assertEqual(self.dav.sync(path, first.token)[:2], ({"a.ics": etag}, ["b.ics"]))
        self.assertIsNone(self.dav.sync(path, "data:,unknown"))
        self.assertIsNone(self.dav.sync(self.calendar(), first.token))
        limited = f"<D:sync-token/><D:limit><D:nresults>1</D:nresults></D:limit>{prop('D:getetag')}"
        self.assert_refused(self.dav.report(path, "D:sync-collection", limited), 507, "number-of-matches-within-limits")

    def test_thunderbird_is_told_of_an_unknown_token_as_it_expects(self):
        body = xml("D:sync-collection", f"<D:sync-token>data:,unknown</D:sync-token>{prop('D:getetag')}")
        answer = self.dav.request("REPORT", self.dav.contacts, body, {"User-Agent": "Mozilla/5.0 Thunderbird/140.0"})
        self.assert_refused(answer, 400, "valid-sync-token")

    def test_a_time_range_finds_occurrences_and_expands_them(self):
        weekly = event("weekly", dtstart=";TZID=Europe/Berlin:20270104T090000", dtend=";TZID=Europe/Berlin:20270104T100000",
                       rrule="FREQ=WEEKLY", exdate=";TZID=Europe/Berlin:20270315T090000")
        path = self.calendar(weekly=weekly.replace("BEGIN:VEVENT", BERLIN + "BEGIN:VEVENT"), once=event("once"),
                             task=event("task", kind="VTODO", dtend=None))
        self.assertEqual(set(self.dav.query(path, *JANUARY)), {"weekly.ics", "once.ics"})
        self.assertEqual(set(self.dav.query(path, *JANUARY, kind="VTODO")), {"task.ics"})
        self.assertEqual(self.dav.query(path, "20270309T000000Z", "20270322T080000Z"), {})
        expanded = self.dav.query(path, "20270308T000000Z", "20270401T000000Z", expand=True)["weekly.ics"]
        starts = ["20270308T080000Z", "20270322T080000Z", "20270329T070000Z"]
        self.assertEqual([values(expanded, name) for name in ("DTSTART", "RECURRENCE-ID", "RRULE")], [starts, starts, []])

    def test_floating_times_are_in_the_zone_of_the_calendar(self):
        floating = event("floating", dtstart="20270104T090000", dtend="20270104T093000")
        hour = ("20270104T080000Z", "20270104T090000Z")
        self.assertEqual(self.dav.query(self.calendar(floating=floating), *hour), {})
        path = self.calendar(f"<C:calendar-timezone>{ZONE}</C:calendar-timezone>", floating=floating)
        self.assertEqual(list(self.dav.query(path, *hour)), ["floating.ics"])

    def test_calendar_filters(self):
        alarm = "BEGIN:VALARM\r\nACTION:DISPLAY\r\nTRIGGER:-PT5M\r\nEND:VALARM\r\nEND:VEVENT"
        path = self.calendar(a=event("a", summary="Lunch\\, Köln", attendee=";PARTSTAT=ACCEPTED:mailto:x@example.net"),
                             b=event("b", summary="Dinner", location="Home").replace("END:VEVENT", alarm),
                             c=event("c", dtstamp="20200101T000000Z"))
        for conditions, expected in (
                ("", "abc"),
                ('<C:prop-filter name="UID"><C:text-match collation="i;octet">b</C:text-match></C:prop-filter>', "b"),
                ('<C:prop-filter name="SUMMARY"><C:text-match>LUNCH, k</C:text-match></C:prop-filter>', "a"),
                ('<C:prop-filter name="SUMMARY"><C:text-match collation="i;octet">LUNCH</C:text-match></C:prop-filter>', ""),
                ('<C:prop-filter name="SUMMARY"><C:text-match negate-condition="yes">din</C:text-match></C:prop-filter>', "ac"),
                ('<C:prop-filter name="LOCATION"/>', "b"),
                ('<C:prop-filter name="LOCATION"><C:is-not-defined/></C:prop-filter>', "ac"),
                ('<C:prop-filter name="ATTENDEE"><C:param-filter name="PARTSTAT"><C:text-match>accepted</C:text-match>'
                 "</C:param-filter></C:prop-filter>", "a"),
                ('<C:prop-filter name="DTSTAMP"><C:time-range end="20210101T000000Z"/></C:prop-filter>', "c"),
                ('<C:comp-filter name="VALARM"/>', "b"),
                ('<C:time-range start="20270101T000000Z"/><C:prop-filter name="LOCATION"/>', "b"),
                ('<C:time-range start="20280101T000000Z"/><C:prop-filter name="LOCATION"/>', ""),
                ("<C:is-not-defined/>", "")):
            with self.subTest(conditions):
                found = self.calendar_query(path, conditions).responses().values()
                self.assertEqual("".join(sorted(response.name[0] for response in found)), expected)

    def calendar_query(self, path, conditions):
        return self.dav.report(path, "C:calendar-query", prop("D:getetag") + '<C:filter><C:comp-filter name="VCALENDAR">'
                               f'<C:comp-filter name="VEVENT">{conditions}</C:comp-filter></C:comp-filter></C:filter>')

    def test_address_book_filters(self):
        path = self.address_book(a=card("a", fn="Émile Zola", tel=";TYPE=work,cell:1"),
                                 b=card("b", fn="Ada Byron", **{"item1.email": "ada@example.net"}), c=card("c"))

        def match(name, text, how="contains"):
            return f'<A:prop-filter name="{name}"><A:text-match match-type="{how}">{text}</A:text-match></A:prop-filter>'

        for test, conditions, expected in (
                ("anyof", "", "abc"),
                ("anyof", match("FN", "éMILE", "starts-with"), "a"),
                ("anyof", match("FN", "zola", "ends-with") + match("EMAIL", "ADA@example.net", "equals"), "ab"),
                ("allof", match("FN", "a") + match("EMAIL", "ada"), "b"),
                ("anyof", match("FN", "Ada", "equals") + match("item2.EMAIL", "ada"), ""),
                ("anyof", '<A:prop-filter name="TEL"><A:param-filter name="TYPE"><A:text-match match-type="equals">cell'
                          "</A:text-match></A:param-filter></A:prop-filter>", "a")):
            with self.subTest(conditions):
                found = self.dav.report(path, "A:addressbook-query", f'<A:filter test="{test}">{conditions}</A:filter>')
                self.assertEqual("".join(sorted(response.name[0] for response in found.responses().values())), expected)
        found = self.dav.report(path, "A:addressbook-query", "<A:filter/><A:limit><A:nresults>2</A:nresults></A:limit>")
        self.assertEqual([response.status for response in found.responses().values()], [200, 200, 507])

    def test_a_calendar_tells_its_busy_time(self):
        path = self.calendar(a=event("a"), b=event("b", dtend="20270105T100000Z", transp="TRANSPARENT"))
        answer = self.dav.report(path, "C:free-busy-query", f'<C:time-range start="{JANUARY[0]}" end="{JANUARY[1]}"/>')
        self.assertEqual(values(answer.expect(200).body.decode(), "FREEBUSY"), ["20270104T090000Z/20270104T100000Z"])

    def test_the_outbox_answers_for_each_attendee(self):
        bob = Dav(self.node, BOB)
        bob.put(bob.calendar + "a.ics", event("a"))

        def ask(organizer):
            text = event("q", kind="VFREEBUSY", dtstart=JANUARY[0], dtend=JANUARY[1], organizer=f"mailto:{organizer}",
                         attendee=[f"mailto:{BOB}", "mailto:stranger@example.net"])
            text = text.replace("BEGIN:VFREEBUSY", "METHOD:REQUEST\r\nBEGIN:VFREEBUSY")
            return self.dav.request("POST", self.dav.calendars + "outbox/", text)

        known, unknown = ask(ADA).expect(200).xml()
        self.assertEqual([one.findtext("C:request-status", None, NAMESPACES)[:3] for one in (known, unknown)], ["2.0", "3.7"])
        self.assertEqual(values(known.findtext("C:calendar-data", None, NAMESPACES), "FREEBUSY"),
                         ["20270104T090000Z/20270104T100000Z"])
        self.assert_refused(ask(BOB), 403, "valid-organizer")

    # Bad input.

    def test_bad_xml_is_refused_with_its_cause(self):
        for body, cause in (
                ("<D:propfind", "malformed in line 1"),
                ('<!DOCTYPE a [<!ENTITY b "c">]><a>&b;</a>', "DOCTYPE"),
                ("<a>" * 33 + "</a>" * 33, "32 levels"),
                ("<a>" + "<b/>" * 120000 + "</a>", "120000 elements"),
                (f"<{'a' * 201}/>", "200 bytes"),
                (f'<a b="{"c" * 400000}"/>', "tag or comment"),
                ("<a/>", "DAV:propfind"),
                (xml("D:propfind", prop(*(f"D:p{i}" for i in range(101)))), "100 properties")):
            with self.subTest(cause):
                self.assert_refused(self.dav.request("PROPFIND", self.dav.calendar, body, {"Depth": "0"}), 400, None, cause)

    def test_bad_reports_are_refused_with_their_cause(self):
        path = self.dav.calendar
        for answer, status, condition in (
                (self.calendar_query(path, '<C:time-range start="20270101"/>'), 403, "valid-filter"),
                (self.calendar_query(path, "<C:text-match>a</C:text-match>"), 403, "valid-filter"),
                (self.calendar_query(path, '<C:prop-filter name="A"/>' * 100), 400, None),
                (self.calendar_query(path, '<C:prop-filter name="A"><C:text-match collation="x"/></C:prop-filter>'),
                 403, "supported-collation"),
                (self.calendar_query(path, '<C:comp-filter name="VALARM"><C:time-range end="20270101T000000Z"/>'
                                           "</C:comp-filter>"), 403, "supported-filter"),
                (self.dav.report(path, "A:addressbook-query", ""), 403, "supported-report"),
                (self.dav.report(path, "C:calendar-multiget", "<D:href/>" * 100001), 413, None),
                (self.dav.request("PROPFIND", self.dav.calendars), 403, "propfind-finite-depth"),
                (self.dav.request("PUT", path, event("a")), 405, None),
                (self.dav.request("PROPFIND", path + "a/b"), 404, None)):
            with self.subTest(answer.body):
                self.assert_refused(answer, status, condition)
        self.dav.request("PUT", path + "a.ics", None, {"Content-Length": str((16 << 20) + 1)}).expect(413)

    def test_bytes_that_xml_does_not_allow_never_reach_a_listing(self):
        path = self.address_book(a=card("a", note="a\uffffb"))
        self.assertEqual(self.dav.multiget(path, "a.vcf"), {"a.vcf": card("a", note="a?b")})


if __name__ == "__main__":
    unittest.main()
