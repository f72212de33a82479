"""Names, rules and cards on which other CalDAV and CardDAV servers have stumbled."""

import urllib.parse

from case import ADA, BOB, NodeCase
from support.dav import Dav, card, event, prop
from support.meetings import unfolded, value, with_method

NAMES = ("urn:uuid:5d1e.ics", "WEB+CENTER 6.ics", "1@fe80:0:215%15.ics", "AAMk" + "Qx_-" * 45 + "AAA=.EML", "a?b#c;d&e.ics",
         "no-extension", "Grüße.ics")
DAY = {"dtstart": ";VALUE=DATE:20270424", "dtend": ";VALUE=DATE:20270425"}


class OddInput(NodeCase):
    listeners = ("https",)

    def setUp(self):
        self.ada, self.bob = Dav(self.node), Dav(self.node, BOB)
        self.name = self.id().rpartition(".")[2] + "+1"
        self.path = self.ada.mkcalendar(self.name)

    def starts(self):
        """The days of all occurrences in 2027 and 2028."""
        texts = self.ada.query(self.path, "20270101T000000Z", "20290101T000000Z", expand=True).values()
        return sorted(value("BEGIN:VEVENT" + part, "DTSTART")[:8]
                      for text in texts for part in unfolded(text).split("BEGIN:VEVENT")[1:])

    def test_any_name_is_listed_and_found_again_also_by_a_guest(self):
        texts = {name: event(str(i)) for i, name in enumerate(NAMES)}
        for name, text in texts.items():
            self.ada.put(self.path + name, text)
        self.ada.share(self.path, BOB, "read").expect(204)
        for dav, path in (self.ada, self.path), (self.bob, f"{self.bob.calendars}{ADA},{self.name}/"):
            self.assertCountEqual(dav.sync(path).changed, NAMES)
            self.assertEqual(dav.multiget(path, *NAMES), texts)
            self.assertEqual({name: dav.get(path + name).body.decode() for name in NAMES}, texts)
            with_plus = f"<D:href>{urllib.parse.quote(path + NAMES[1], safe='/@,+')}</D:href>"
            found = dav.report(path, "C:calendar-multiget", prop("C:calendar-data") + with_plus).responses()
            self.assertEqual([one.text("C:calendar-data") for one in found.values()], [texts[NAMES[1]]])

    def test_a_name_may_have_an_encoded_slash(self):
        def ask(method, target, body=None):
            connection = self.ada.connect()
            self.addCleanup(connection.close)
            connection.request(method, target, body, {"Authorization": self.ada.authorization, "Depth": "1"})
            answer = connection.getresponse()
            return answer.status, answer.read().decode()

        target = urllib.parse.quote(self.path, safe="/@") + "11%2F2027.ics"
        self.assertEqual(ask("PUT", target, event("11/2027"))[0], 201)
        self.assertIn("/11%2F2027.ics<", ask("PROPFIND", target.rpartition("/")[0] + "/")[1])
        self.assertEqual(ask("GET", target), (200, event("11/2027")))

    def test_a_series_without_occurrences_is_stored_and_hides_no_other_event(self):
        empty = event("empty", rrule="FREQ=DAILY;COUNT=2", exdate=["20270105T090000Z", "20270104T090000Z"])
        self.ada.put(self.path + "empty.ics", empty)
        self.ada.put(self.path + "other.ics", event("other", **DAY))
        self.assertEqual((self.starts(), self.ada.get(self.path + "empty.ics").body.decode()), (["20270424"], empty))

    def test_rules_that_break_the_standard_mean_what_their_authors_meant(self):
        for rule, times, days in (
                ("FREQ=DAILY;UNTIL=20270104T085900Z", {}, ["20270104"]),
                ("FREQ=MONTHLY;UNTIL=20270525T000000Z", DAY, ["20270424", "20270524"]),
                ("FREQ=DAILY;UNTIL=20270105", {}, ["20270104", "20270105"]),
                ("FREQ=YEARLY;UNTIL=20280430;BYMONTH=4;BYDAY=SU,SA;BYSETPOS=-1",
                 {"dtstart": "20270425T090000Z", "dtend": "20270425T100000Z"}, ["20270425", "20280430"]),
                ("FREQ=DAILY;;COUNT=2;", {}, ["20270104", "20270105"]),
                ("freq=weekly;byday=mo,tu;count=2", {}, ["20270104", "20270105"]),
                ("FREQ=DAILY;COUNT=2;UNTIL=20270110T000000Z", {}, ["20270104", "20270105"]),
                ("FREQ=DAILY;COUNT=9;UNTIL=20270105T090000Z", {}, ["20270104", "20270105"])):
            with self.subTest(rule):
                self.ada.put(self.path + "a.ics", event("a", rrule=rule, **times))
                self.assertEqual(self.starts(), days)

    def test_an_event_with_an_unreadable_rule_is_in_every_later_range_and_hides_no_other(self):
        texts = {"a.ics": event("a", rrule="FREQ=WEEKLY;UNTIL=some day"), "b.ics": event("b", **DAY)}
        for name, text in texts.items():
            self.ada.put(self.path + name, text)
        self.assertEqual(self.ada.query(self.path, "20270424T000000Z", "20270425T000000Z", expand=True), texts)

    def test_a_zone_may_be_quoted(self):
        self.ada.put(self.path + "a.ics", event("a", dtstart=';TZID="Pacific/Auckland":20270105T090000', dtend=None))
        self.assertEqual(self.starts(), ["20270104"])

    def test_an_import_drops_the_method(self):
        self.ada.request("POST", self.path, with_method(event("a"), "REPLY"), query="import").expect(200)
        (text,) = self.ada.multiget(self.path, *self.ada.etags(self.path)).values()
        self.assertNotIn("METHOD", text)

    def test_a_card_with_a_short_name_an_odd_birthday_or_an_old_photo_comes_back(self):
        text = card("odd", n="Odd", bday="--0412", anniversary="spring", photo=";ENCODING=BASE64;JPEG:AAAA")
        self.ada.put(self.ada.contacts + "urn:uuid:odd.vcf", text)
        self.assertEqual(self.ada.multiget(self.ada.contacts, "urn:uuid:odd.vcf"), {"urn:uuid:odd.vcf": text})
