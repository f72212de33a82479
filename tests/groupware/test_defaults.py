"""What a calendar inherits: its time zone and its default reminders."""

import os
import unittest
import unittest.mock

from case import BOB, NodeCase
from support.dav import Dav, event, xml

TIMED, ALL_DAY = "C:default-alarm-vevent-datetime", "C:default-alarm-vevent-date"
TOKYO = ("BEGIN:VCALENDAR\nBEGIN:VTIMEZONE\nTZID:Tokyo\nBEGIN:STANDARD\nDTSTART:19700101T000000\nTZOFFSETFROM:+0900\n"
         "TZOFFSETTO:+0900\nEND:STANDARD\nEND:VTIMEZONE\nEND:VCALENDAR\n")


def set_property(dav, path, name, value):
    body = xml("D:propertyupdate", f"<D:set><D:prop><{name}>{value}</{name}></D:prop></D:set>")
    assert dav.request("PROPPATCH", path, body).responses()[path].all(name)


class Defaults(NodeCase):
    listeners = ("https",)

    @classmethod
    def setUpClass(cls):
        with unittest.mock.patch.dict(os.environ, TZ="America/Chicago"):
            super().setUpClass()

    def test_a_day_lies_in_the_zone_of_the_default_calendar_or_else_of_the_node(self):
        dav = Dav(self.node, BOB)
        trips = dav.mkcalendar("trips")
        dav.put(trips + "fair.ics", event("fair", dtstart=";VALUE=DATE:20270310", dtend=None))

        def is_on(hour):
            return bool(dav.query(trips, f"{hour}0000Z", f"{hour}3000Z"))

        hours = "20270309T15", "20270310T05", "20270310T06", "20270311T05"
        self.assertEqual([is_on(hour) for hour in hours], [False, False, True, True])
        set_property(dav, dav.calendar, "C:calendar-timezone", TOKYO)
        self.assertEqual([is_on(hour) for hour in hours], [True, True, True, False])

    def test_a_reminder_is_the_calendars_or_else_the_home_sets_or_else_the_usual_one(self):
        dav = Dav(self.node)

        def reminders():
            found = dav.propfind(dav.calendar, TIMED, ALL_DAY)[dav.calendar]
            return found.text(TIMED), found.text(ALL_DAY)

        self.assertIn("TRIGGER:-PT15M", reminders()[0])
        self.assertEqual(reminders()[1], "")
        early = "BEGIN:VALARM\nACTION:DISPLAY\nDESCRIPTION:Up &amp; away\nTRIGGER:-PT1H\nEND:VALARM\n"
        set_property(dav, dav.calendars, TIMED, early)
        self.assertEqual(reminders(), (early.replace("&amp;", "&"), ""))
        set_property(dav, dav.calendar, TIMED, "")
        set_property(dav, dav.calendar, ALL_DAY, early)
        self.assertEqual(reminders(), ("", early.replace("&amp;", "&")))


if __name__ == "__main__":
    unittest.main()
