"""The birthdays of contacts, as a generated calendar."""

import itertools
import unittest

from case import NodeCase
from support.dav import Dav, card, event, xml
from support.dav_office import fields, titles
from support.sealing import seal

PASSWORD = "a long first password"
NUMBERS = itertools.count()


class Birthdays(NodeCase):
    listeners = ("https",)

    def setUp(self):
        self.user = f"user{next(NUMBERS)}@example.org"
        self.node.cli("user", "add", self.user, "--password-stdin", given=PASSWORD + "\n")
        self.dav = Dav(self.node, self.user, PASSWORD)
        self.path = self.dav.calendars + "birthdays/"

    def add(self, name, birthday, book=None, **more):
        self.dav.put(f"{book or self.dav.contacts}{name}.vcf", card(name, bday=birthday, **more))

    def days(self, start, end):
        found = self.dav.query(self.path, f"{start}T000000Z", f"{end}T000000Z", expand=True)
        return sorted(fields(text)["DTSTART"] for text in found.values())

    def test_the_calendar_appears_with_the_first_birthday_and_follows_the_contacts(self):
        self.add("Nobody", None)
        self.assertNotIn(self.path, self.dav.collections())
        self.add("Ida", "1985-04-12")
        self.assertEqual(self.dav.collections()[self.path], "Birthdays")
        first = self.dav.sync(self.path)
        self.add("Ida", "1985-04-12", tel="+1 555 0100")
        self.add("Ida", "1985-04-12", book=self.dav.mkaddressbook("club"))
        self.assertEqual(self.dav.sync(self.path, first.token), ({}, [], first.token))
        self.add("Leap", "--0229", version="4.0")
        self.add("Mac", ";X-APPLE-OMIT-YEAR=1604:1604-12-31")
        self.add("Vague", ";VALUE=text:circa 1800")
        self.assertIsNone(self.dav.sync(self.path, first.token))
        self.assertEqual(titles(self.dav, self.path), ["🎂 Ida (1985)", "🎂 Leap", "🎂 Mac"])
        self.assertEqual(self.days(20310101, 20320101), ["20310228", "20310412", "20311231"])
        self.assertEqual([self.days(20320229, 20320301), self.days(20320228, 20320229)], [["20320229"], []])
        self.assertEqual(self.dav.request("GET", self.path, query="export").body.count(b"BEGIN:VEVENT"), 3)

    def test_it_is_read_only_but_has_a_reminder(self):
        self.add("Ida", "19850412")
        token, (name,) = self.dav.sync(self.path).token, self.dav.etags(self.path)
        for answer in (self.dav.put(self.path + "a.ics", event("a"), check=False), self.dav.delete(self.path, check=False),
                       self.dav.delete(self.path + name, check=False)):
            self.assertEqual(answer.expect(403).condition(), "need-privileges")
        found = self.dav.propfind(self.path, "C:schedule-calendar-transp")[self.path]
        self.assertEqual(found.names("C:schedule-calendar-transp/*"), ["transparent"])
        tag = "C:default-alarm-vevent-date"
        alarm = f"<{tag}>BEGIN:VALARM\nUID:x\nACTION:{{}}\nTRIGGER:PT9H\nEND:VALARM</{tag}>"
        for action, count in ("AUDIO", 1), ("NONE", 0):
            body = xml("D:propertyupdate", f"<D:set><D:prop>{alarm.format(action)}</D:prop></D:set>")
            self.dav.request("PROPPATCH", self.path, body).expect(207)
            self.assertEqual(self.dav.get(self.path + name).body.count(b"BEGIN:VALARM\r\nACTION"), count)
            self.assertIsNone(self.dav.sync(self.path, token))

    def test_a_stored_calendar_of_that_name_stays(self):
        self.add("Ida", "19850412")
        self.dav.put(self.dav.mkcalendar("birthdays") + "a.ics", event("party"))
        self.assertEqual(titles(self.dav, self.path), ["party"])

    def test_a_sealed_user_has_it_too(self):
        seal(self.node, self.user, PASSWORD)
        self.add("Ida", "19850412")
        self.assertIn(self.path, self.dav.collections())
        self.assertEqual(titles(self.dav, self.path), ["🎂 Ida (1985)"])


if __name__ == "__main__":
    unittest.main()
