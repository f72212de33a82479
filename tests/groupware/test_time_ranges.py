"""Which resources a calendar-query finds in a time range (RFC 4791 9.9), beside Radicale and Cyrus.

Each case states what the RFCs require, and all three servers are held to it.  Where an oracle differs, the case names it and
gives the rule that decides.

In 2027, Berlin's clocks change on 28 March and 31 October, and New York's on 14 March and 7 November.
"""

import datetime
import random

from case import NodeCase
from support.dav import Dav, content_lines, event
from support.dav_servers import Cyrus, PlainDav, Radicale
from support.zones import ZONES, with_zones, zone_calendar

BERLIN, NEW_YORK, DATE = ";TZID=Europe/Berlin:", ";TZID=America/New_York:", ";VALUE=DATE:"
RADICALE, CYRUS = ["Radicale"], ["Cyrus"]


def utc(text):
    """Expands "0328T01" to "20270328T010000Z"; a longer date has its own year."""
    day, _, time = text.partition("T")
    return f"{day if len(day) == 8 else '2027' + day}T{time:0<6}Z"


def meeting(start, end=None, overrides=(), **more):
    text = event("it", dtstart=start, dtend=end, **more)
    for override in overrides:
        lines = content_lines({"uid": "it", "dtstamp": "20270101T000000Z", **override})
        text = text.replace("END:VCALENDAR", f"BEGIN:VEVENT\r\n{lines}END:VEVENT\r\nEND:VCALENDAR")
    return with_zones(text)


def weekly(rule="", **more):
    """Mondays from 9 to 10 in Berlin, from 1 March."""
    return meeting(BERLIN + "20270301T090000", BERLIN + "20270301T100000", rrule="FREQ=WEEKLY" + rule, **more)


def task(**properties):
    return with_zones(event("it", "VTODO", **{"dtstart": None, "dtend": None, **properties}))


def random_series(rng, uid):
    """Its first start fits its rule, as RFC 5545 3.8.5.3 asks."""
    start = datetime.datetime(rng.choice((2025, 2026, 2027)), rng.randint(1, 12), rng.randint(1, 28), rng.randint(4, 23))
    days = ("MO", "TU", "WE", "TH", "FR", "SA", "SU")
    day = days[start.weekday()]
    rule = rng.choice((f"DAILY;INTERVAL={rng.randint(2, 9)}", f"WEEKLY;INTERVAL={rng.randint(1, 3)}",
                       f"WEEKLY;INTERVAL={rng.randint(1, 3)};BYDAY={','.join(sorted({day, rng.choice(days)}))}",
                       "MONTHLY", f"MONTHLY;BYDAY={(start.day + 6) // 7}{day}", "YEARLY"))
    limit = rng.choice(("", "", f";COUNT={rng.randint(2, 60)}", ";UNTIL=20271231T120000Z"))
    zone = f";TZID={rng.choice(list(ZONES))}:"
    end = start + datetime.timedelta(minutes=rng.choice((30, 60, 180)))
    return with_zones(event(uid, dtstart=f"{zone}{start:%Y%m%dT%H%M%S}", dtend=f"{zone}{end:%Y%m%dT%H%M%S}",
                            rrule=f"FREQ={rule}{limit}"))


class TimeRanges(NodeCase):
    listeners = ("https",)

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.servers = {"Posthorn": Dav(cls.node), "Radicale": PlainDav(cls.enterClassContext(Radicale())),
                       "Cyrus": PlainDav(cls.enterClassContext(Cyrus()))}
        cls.calendars = 0

    def new_calendar(self, zone=None):
        """Returns {server: path}."""
        type(self).calendars += 1
        properties = f"<C:calendar-timezone>{zone_calendar(zone)}</C:calendar-timezone>" if zone else ""
        return {name: dav.mkcalendar(f"c{self.calendars}", properties) for name, dav in self.servers.items()}

    def check(self, text, found, missed, zone=None, differs=()):
        """`found` and `missed` are ranges, as in "0301T08-0301T09 0308-0309".  `differs` names oracles to leave out."""
        kind = "VTODO" if "BEGIN:VTODO" in text else "VEVENT"
        for name, calendar in self.new_calendar(zone).items():
            if name in differs:
                continue
            dav = self.servers[name]
            dav.put(calendar + "it.ics", text.replace("UID:it", f"UID:{self.calendars}"))  # Cyrus takes a UID once
            with self.subTest(name):
                self.assertEqual([span for span in f"{found} {missed}".split()
                                  if dav.query(calendar, *map(utc, span.split("-")), kind=kind)], found.split())

    def test_a_range_includes_its_start_and_excludes_its_end(self):
        self.check(meeting("20270301T090000Z", "20270301T100000Z"),
                   "0301T08-0301T090001 0301T095959-0301T11 0301T0915-0301T0945", "0301T08-0301T09 0301T10-0301T11")

    def test_an_event_without_an_end_is_an_instant(self):
        # RFC 5545 3.6.1 allows it; Cyrus refuses it.
        self.check(meeting("20270301T090000Z"), "0301T09-0301T10", "0301T08-0301T09 0301T090001-0301T10", differs=CYRUS)

    def test_a_series_keeps_its_local_time_when_the_clocks_change(self):
        self.check(weekly(), "0322T08-0322T09 0329T07-0329T08 1025T07-1025T08 1101T08-1101T09 20350702T07-20350702T08",
                   "0322T07-0322T08 0329T08-0329T09 1025T08-1025T09 1101T07-1101T08 0222-0301T08")

    def test_a_zone_that_is_not_defined_comes_from_the_system(self):
        # RFC 7809 lets a client leave out standard zones.  Radicale keeps the offset of the first occurrence.
        self.check(event("it", dtstart=";TZID=America/Denver:20270301T090000", dtend=";TZID=America/Denver:20270301T100000",
                         rrule="FREQ=WEEKLY"), "0308T16-0308T17 0315T15-0315T16", "0308T09-0308T16 0315T16-0315T17",
                   differs=RADICALE)

    def test_start_and_end_may_be_in_different_zones(self):
        self.check(meeting(BERLIN + "20270320T100000", NEW_YORK + "20270320T130000"),
                   "0320T09-0320T10 0320T16-0320T17", "0320T08-0320T09 0320T17-0320T18")

    def test_a_time_that_occurs_twice_is_the_first(self):
        # RFC 5545 3.3.5 says so; Cyrus takes the second.
        self.check(meeting(BERLIN + "20271031T023000", duration="PT15M"), "1031T0030-1031T0045", "1031T01-1031T02",
                   differs=CYRUS)

    def test_a_skipped_time_has_the_offset_before_the_gap(self):
        # RFC 5545 3.3.5 says so; both oracles take the offset after it.
        self.check(meeting(BERLIN + "20270328T023000", duration="PT15M"), "0328T0130-0328T0145", "0328T00-0328T01",
                   differs=RADICALE + CYRUS)

    def test_a_duration_of_a_day_ends_at_the_same_local_time(self):
        # RFC 5545 3.3.6 makes a day nominal.  Radicale does not find the event in its last hour.
        self.check(meeting(BERLIN + "20270327T120000", duration="P1D"), "0328T09-0328T10", "0328T10-0328T11", differs=RADICALE)

    def test_a_duration_in_hours_is_exact(self):
        # RFC 5545 3.3.6 makes hours exact, and this day has 23.  Both oracles miss the last hour.
        self.check(meeting(BERLIN + "20270327T120000", duration="PT24H"), "0328T10-0328T11", "0328T11-0328T12",
                   differs=RADICALE + CYRUS)

    def test_floating_times_are_utc_in_a_calendar_without_a_zone(self):
        self.check(meeting("20270301T090000", "20270301T100000"), "0301T09-0301T10", "0301T08-0301T09 0301T10-0301T11")

    def test_floating_times_are_in_the_zone_of_the_calendar(self):
        # RFC 4791 5.2.2 resolves them by calendar-timezone; both oracles take UTC.
        self.check(meeting("20270301T090000", "20270301T100000", rrule="FREQ=WEEKLY"), "0308T14-0308T15 0315T13-0315T14",
                   "0308T09-0308T14 0315T14-0315T15", zone="America/New_York", differs=RADICALE + CYRUS)

    def test_an_all_day_event_ends_before_its_end_date(self):
        # RFC 4791 9.9 excludes the end of a range.  Cyrus includes it if the event has dates.
        self.check(meeting(DATE + "20270301", DATE + "20270303"), "0301-0301T01 0302T23-0303", "0228-0301 0303-0304",
                   differs=CYRUS)

    def test_a_date_without_an_end_lasts_a_day(self):
        # RFC 4791 9.9 gives it a duration of P1D; Cyrus gives it none.
        self.check(meeting(DATE + "20270301"), "0301-0301T01 0301T23-0302", "0228-0301 0302-0303", differs=CYRUS)

    def test_a_day_is_that_of_the_calendar_s_zone(self):
        # RFC 4791 5.2.2 resolves dates by calendar-timezone.  Radicale takes UTC, and Cyrus finds the event after its end.
        self.check(meeting(DATE + "20270328", DATE + "20270329"), "0327T23-0328 0328T21-0328T22",
                   "0327T22-0327T23 0328T22-0329", zone="Europe/Berlin", differs=RADICALE + CYRUS)

    def test_a_birthday_on_29_february_is_only_in_leap_years(self):
        self.check(meeting(DATE + "19960229", DATE + "19960301", rrule="FREQ=YEARLY"), "20280229-20280301", "0101-1231")

    def test_the_31st_is_skipped_in_shorter_months(self):
        self.check(meeting("20270131T090000Z", "20270131T100000Z", rrule="FREQ=MONTHLY;COUNT=3"), "0331-0401 0531-0601",
                   "0201-0331 0401-0531 0601-1231")

    def test_the_last_working_day_of_a_month(self):
        self.check(meeting("20270129T090000Z", "20270129T100000Z", rrule="FREQ=MONTHLY;BYDAY=MO,TU,WE,TH,FR;BYSETPOS=-1"),
                   "0226-0227 0331-0401", "0130-0226 0227-0331")

    def test_until_includes_the_last_start(self):
        # By RFC 5545 3.3.10, UNTIL is in UTC and exact.  Cyrus finds an occurrence that begins a second later.
        self.check(weekly(";UNTIL=20270405T070000Z"), "0405-0406", "0406-1231")
        self.check(weekly(";UNTIL=20270405T065959Z"), "0329-0330", "0330-1231", differs=CYRUS)

    def test_an_excluded_occurrence_counts_towards_count(self):
        self.check(weekly(";COUNT=3", exdate=BERLIN + "20270308T090000"), "0301-0302 0315-0316", "0302-0315 0316-1231")

    def test_exdate_may_have_several_values_and_another_zone(self):
        self.check(weekly(exdate=["20270308T080000Z,20270329T070000Z", NEW_YORK + "20270315T040000"]), "0322-0323 0405-0406",
                   "0308-0309 0315-0316 0329-0330")

    def test_the_first_occurrence_may_be_excluded(self):
        # RFC 5545 3.8.5.1 lets EXDATE exclude DTSTART; Cyrus still finds it.
        self.check(weekly(exdate=BERLIN + "20270301T090000"), "0308-0309", "0301-0308", differs=CYRUS)

    def test_a_day_is_excluded_from_an_all_day_series(self):
        # RFC 4791 9.9 excludes the end of a range.  Cyrus includes it if the event has dates.
        self.check(meeting(DATE + "20270301", DATE + "20270302", rrule="FREQ=DAILY;COUNT=5", exdate=DATE + "20270303"),
                   "0302-0303 0304-0305", "0303-0304 0306-0307", differs=CYRUS)

    def test_rdate_adds_occurrences(self):
        # RFC 5545 3.8.5.2 lets RDATE have a zone; Cyrus finds the occurrence later.
        self.check(weekly(";COUNT=2", rdate=BERLIN + "20270610T150000"), "0301-0302 0610T13-0610T14",
                   "0309-0610T13 0610T14-1231",
                   differs=CYRUS)

    def test_an_override_moves_an_occurrence(self):
        # By RFC 5545 3.8.4.4 an override replaces its occurrence.  Cyrus finds it at both times.
        moved = {"recurrence_id": BERLIN + "20270329T090000", "dtstart": BERLIN + "20270331T140000", "duration": "PT2H"}
        self.check(weekly(overrides=[moved]), "0322-0323 0331T13-0331T14 0405-0406", "0329-0331T12 0331T14-0405", differs=CYRUS)

    def test_an_override_may_leave_the_span_of_its_series(self):
        # By RFC 5545 3.8.4.4 an override replaces its occurrence.  Cyrus finds it at both times.
        early = {"recurrence_id": "20270301T080000Z", "dtstart": "20270105T080000Z", "dtend": "20270105T090000Z"}
        late = {"recurrence_id": "20270315T080000Z", "dtstart": "20280105T080000Z", "dtend": "20280105T090000Z"}
        self.check(weekly(";COUNT=3", overrides=[early, late]), "0105-0106 0308-0309 20280105-20280106", "0106-0308 0309-1231",
                   differs=CYRUS)

    def test_an_override_moves_a_day_of_an_all_day_series(self):
        # By RFC 5545 3.8.4.4 an override replaces its occurrence.  Both oracles find the event before its new day.
        moved = {"recurrence_id": DATE + "20270308", "dtstart": DATE + "20270310", "dtend": DATE + "20270311"}
        self.check(meeting(DATE + "20270301", DATE + "20270302", [moved], rrule="FREQ=WEEKLY"), "0310-0311 0315-0316",
                   "0302-0310",
                   differs=RADICALE + CYRUS)

    def test_an_override_needs_no_series(self):
        # RFC 4791 4.1 allows a resource with only overrides; Radicale refuses it.
        self.check(meeting("20270310T090000Z", "20270310T100000Z", recurrence_id="20270308T090000Z"), "0310-0311", "0308-0310",
                   differs=RADICALE)

    def test_a_task_lasts_from_its_start_until_it_is_due(self):
        # The second row of the table for VTODO in RFC 4791 9.9.  Cyrus finds the task in none of these ranges.
        self.check(task(dtstart="20270301T090000Z", due="20270305T090000Z"), "0301T09-0301T10 0303-0304 0305T08-0305T09",
                   "0301-0301T09 0305T09-0306", differs=CYRUS)

    def test_a_task_with_a_duration_includes_its_end(self):
        # RFC 4791 9.9 has `start <= DTSTART+DURATION`; Cyrus excludes the end.
        self.check(task(dtstart="20270301T090000Z", duration="PT1H"), "0301T09-0301T10 0301T10-0301T11",
                   "0301-0301T09 0301T100001-0302", differs=CYRUS)

    def test_a_task_with_only_a_start_is_an_instant(self):
        # RFC 4791 9.9 has `start <= DTSTART`; Cyrus misses the range that begins with the task.
        self.check(task(dtstart="20270301T090000Z"), "0301T09-0301T10", "0301-0301T09 0301T10-0302", differs=CYRUS)

    def test_a_task_that_is_only_due_is_in_the_range_that_ends_then(self):
        # RFC 4791 9.9 has `end >= DUE`; Cyrus excludes the end.
        self.check(task(due="20270305T090000Z"), "0305T08-0305T09 0305-0306", "0305-0305T08 0305T09-0306", differs=CYRUS)

    def test_a_task_without_dates_is_in_every_range(self):
        self.check(task(), "0301-0302 19990101-19990102", "")

    def test_a_task_without_dates_lasts_from_its_creation_to_its_completion(self):
        # RFC 4791 9.9 has a row for each.  Radicale misses the task that has both times.
        self.check(task(created="20270301T090000Z"), "0301-0302 1201-1202", "0201-0301")
        self.check(task(created="20270301T090000Z", completed="20270305T090000Z"), "0301-0302 0303-0304", "0201-0301 0306-0307",
                   differs=RADICALE)
        self.check(task(completed="20270305T090000Z"), "0305-0306", "0304-0305 0306-0307")

    def test_a_task_recurs(self):
        # By the same table, a task is in a range that begins with it.  Cyrus misses that range.
        self.check(task(dtstart=BERLIN + "20270301T090000", due=BERLIN + "20270301T170000", rrule="FREQ=WEEKLY;COUNT=6"),
                   "0308-0309 0329T07-0329T08", "0302-0308 0329T15-0329T16 0406-1231", differs=CYRUS)

    def test_random_series_are_found_where_the_oracles_find_them(self):
        rng = random.Random(1)
        calendars = self.new_calendar()
        for number in range(40):
            text = random_series(rng, f"series{number}")
            for name, dav in self.servers.items():
                dav.put(f"{calendars[name]}series{number}.ics", text)
        hits = 0
        for _ in range(25):
            start = datetime.datetime(2027, rng.choice((3, 4, 10, 11)), rng.randint(1, 30), rng.randint(0, 23))
            span = [f"{at:%Y%m%dT%H%M%SZ}" for at in (start, start + datetime.timedelta(hours=rng.choice((3, 24, 72))))]
            found = {name: set(dav.query(calendars[name], *span)) for name, dav in self.servers.items()}
            self.assertEqual(found, dict.fromkeys(found, found["Cyrus"]), span)
            hits += len(found["Cyrus"])
        self.assertGreater(hits, 25)
