"""Random edits of random series, as the browser makes them.  Afterwards an independent library must find the dates that the
editor promised, and so must the browser's own expansion.  POSTHORN_SERIES_SEED and POSTHORN_SERIES_COUNT choose other cases.
"""

import calendar
import dataclasses
import datetime
import os
import random
import unittest
import zoneinfo

import icalendar
import recurring_ical_events
from support.dav import event
from support.meetings import with_override
from support.web_modules import evaluate

SEED = int(os.environ.get("POSTHORN_SERIES_SEED", "1"))
COUNT = int(os.environ.get("POSTHORN_SERIES_COUNT", "300"))
ZONE = zoneinfo.ZoneInfo("Europe/Berlin")
WEEKDAYS = ("MO", "TU", "WE", "TH", "FR", "SA", "SU")
DAY, HOUR = datetime.timedelta(days=1), datetime.timedelta(hours=1)
MODULES = ("groupware/calendar/series.ts", "groupware/calendar/rule.ts", "groupware/content.ts", "mail/invitation/calendar.ts")
EDIT = """given.map(({ text, id, scope, deletes, shift, stretch, parts, fields, ownTexts }) => {
  const series = new m.Series(m.parse(text), m.parse(`BEGIN:X\\n${id}`).lines[0]);
  const was = series.draft();
  const moved = series.retimed(was, was, { ...was.when, start: was.when.start + shift, end: was.when.end + shift + stretch });
  const is = { ...moved, ...fields, rule: m.withParts(moved.rule, parts) };
  const rest = scope === 'following' && !deletes && series.following('rest');

  if (!deletes && scope !== 'one' && !series.canFollow(was, is)) throw new Error(`not offered for ${text}`);
  if (scope === 'following') series.deleteFollowing();
  else if (deletes) series.deleteOne();
  if (!deletes) (rest || series).change(was, is, rest ? 'all' : scope, ownTexts);
  return [series, rest].filter(Boolean).map(({ root }) => String(root))
    .map((text) => [text, m.readCalendar(text, 0).schedule.spansIn([0, Infinity])]);
})"""


@dataclasses.dataclass(frozen=True, order=True)
class Date:
    """An occurrence, in wall time."""
    start: datetime.datetime
    length: datetime.timedelta
    title: str = "Usual"
    location: str = "Hall"


def expand(text):
    """Returns the library's dates.  With pytz's zones, older releases of it compare UNTIL at the offset of the first date."""
    parsed = icalendar.Calendar.from_ical(text)
    for component in parsed.walk("VEVENT"):
        for name in ("DTSTART", "DTEND"):
            if isinstance(component[name].dt, datetime.datetime):
                component[name].dt = component[name].dt.astimezone(ZONE)

    def wall(time):
        if isinstance(time, datetime.datetime):
            return time.astimezone(ZONE).replace(tzinfo=None)
        return datetime.datetime.combine(time, datetime.time())

    return sorted(Date(wall(one["DTSTART"].dt), wall(one["DTEND"].dt) - wall(one["DTSTART"].dt), str(one["SUMMARY"]),
                       str(one["LOCATION"])) for one in recurring_ical_events.of(parsed).between(2028, 2037))


def nth_weekday(like, year, month):
    days = [week[like.weekday()] for week in calendar.monthcalendar(year, month) if week[like.weekday()]]
    return days[(like.day - 1) // 7]


class Case:
    """A series with deleted and changed dates, and one edit of it."""

    def __init__(self, chance):
        self.chance = chance
        self.is_all_day = chance.random() < 0.2
        self.length = DAY if self.is_all_day else HOUR
        self.kind = chance.choice(("daily", "weekly", "weekly", "two weekdays", "day of month", "nth weekday", "last day"))
        self.make_series()
        self.focus = chance.choice([slot for slot in self.slots if slot not in self.deleted])
        self.scope = chance.choice(("one", "all", "following") if self.focus != self.slots[0] else ("one", "all"))
        self.make_edit()

    def written(self, time, may_be_utc=False):
        if self.is_all_day:
            return f";VALUE=DATE:{time:%Y%m%d}"
        if may_be_utc and self.chance.random() < 0.3:
            return f"{time.replace(tzinfo=ZONE).astimezone(datetime.UTC):%Y%m%dT%H%M%SZ}"
        return f";TZID={ZONE}:{time:%Y%m%dT%H%M%S}"

    def make_series(self):
        chance = self.chance
        month = chance.randint(1, 12)
        day = calendar.monthrange(2030, month)[1] if self.kind == "last day" else chance.randint(1, 28)
        start = datetime.datetime(2030, month, day, 0 if self.is_all_day else chance.randint(8, 15))  # noqa: DTZ001
        weekday = WEEKDAYS[start.weekday()]
        self.weekdays = [weekday, *([WEEKDAYS[start.weekday() - 2]] if self.kind == "two weekdays" else [])]
        rule = {"daily": "DAILY", "weekly": chance.choice(("WEEKLY", f"WEEKLY;BYDAY={weekday}")),
                "two weekdays": f"WEEKLY;BYDAY={','.join(self.weekdays)}",
                "day of month": chance.choice(("MONTHLY", f"MONTHLY;BYMONTHDAY={day}")),
                "nth weekday": f"MONTHLY;BYDAY={(day + 6) // 7}{weekday}", "last day": "MONTHLY;BYMONTHDAY=-1"}[self.kind]
        rule = f"FREQ={rule};INTERVAL={chance.randint(1, 3)}"
        count = chance.randint(3, 8)

        def series(end, **more):
            return event("s", summary="Usual", location="Hall", dtstart=self.written(start),
                         dtend=self.written(start + self.length), rrule=f"{rule};{end}", **more)

        *self.slots, self.next_slot = (date.start for date in expand(series(f"COUNT={count + 1}")))
        last = self.slots[-1]
        self.count = chance.choice((count, None))
        until = f"{last:%Y%m%d}" if self.is_all_day else f"{last.replace(tzinfo=ZONE).astimezone(datetime.UTC):%Y%m%dT%H%M%SZ}"
        self.deleted = chance.sample(self.slots, chance.randint(0, 2))
        self.text = series(f"COUNT={count}" if self.count else f"UNTIL={until}",
                           exdate=[self.written(slot, may_be_utc=True) for slot in self.deleted])
        self.dates = {slot: Date(slot, self.length) for slot in self.slots if slot not in self.deleted}
        for slot in chance.sample(sorted(self.dates), min(len(self.dates), chance.randint(0, 3))):
            own = Date(slot + chance.choice((0 * DAY, DAY, -2 * DAY, 3 * self.length)), self.length * chance.choice((1, 1, 2)),
                       chance.choice(("Usual", "Special")), chance.choice(("Hall", "Hall", "Cellar")))
            self.dates[slot] = own
            self.text = with_override(self.text, "s", recurrence_id=self.written(slot, may_be_utc=True), summary=own.title,
                                      location=own.location, dtstart=self.written(own.start),
                                      dtend=self.written(own.start + own.length))

    def make_edit(self):
        chance, start = self.chance, self.dates[self.focus].start

        def sometimes(value, otherwise):
            return value if chance.random() < 0.35 else otherwise

        is_one = self.scope == "one"
        near = [start + n * DAY for n in (-8, -1, 1, 2, 7)]
        days = [day for day in near if is_one or self.kind in ("daily", "weekly")
                or (self.kind in ("day of month", "nth weekday") and day.day <= 28)]
        self.deletes = self.scope != "all" and chance.random() < 0.15
        self.day_shift = sometimes(chance.choice(days or [start]) - start, 0 * DAY)
        self.time_shift = sometimes(0 * HOUR if self.is_all_day else chance.choice((-1, 2)) * HOUR, 0 * HOUR)
        self.stretch = sometimes(DAY if self.is_all_day else HOUR / 2, 0 * HOUR)
        self.fields = {**sometimes({"title": "Renamed"}, {}), **sometimes({"location": "Roof"}, {})}
        self.own_texts = chance.choice(("keep", "replace"))
        self.parts, self.new_weekday = {}, None
        if not is_one and self.kind in ("weekly", "two weekdays") and not self.day_shift and chance.random() < 0.5:
            self.new_weekday = chance.choice([day for day in WEEKDAYS if day not in self.weekdays])
            self.parts["BYDAY"] = ",".join([self.new_weekday, *self.weekdays[1:]])
        if not is_one and self.count and self.kind != "two weekdays":
            self.parts |= sometimes({"COUNT": str(self.count + 1)}, {})

    def request(self):
        written = self.written(self.focus, may_be_utc=True)
        return {"text": self.text, "id": f"RECURRENCE-ID{'' if written[0] == ';' else ':'}{written}", "scope": self.scope,
                "deletes": self.deletes, "shift": (self.day_shift + self.time_shift).total_seconds() * 1000,
                "stretch": self.stretch.total_seconds() * 1000, "parts": self.parts, "fields": self.fields,
                "ownTexts": self.own_texts}

    def edited(self):
        was = self.dates[self.focus]
        return dataclasses.replace(was, start=was.start + self.day_shift + self.time_shift, length=was.length + self.stretch,
                                   **self.fields)

    def new_slot(self, slot):
        """The series takes the day and the time that the user has entered, if they were changed."""
        target = self.edited().start
        if self.time_shift:
            slot = slot.replace(hour=target.hour)
        if self.new_weekday and WEEKDAYS[slot.weekday()] == self.weekdays[0]:
            return slot + (WEEKDAYS.index(self.new_weekday) - slot.weekday()) * DAY
        if not self.day_shift:
            return slot
        if self.kind in ("daily", "weekly"):
            return slot + (target.date() - self.focus.date())
        months = 12 * (target.year - self.focus.year) + target.month - self.focus.month
        year, month = divmod(12 * slot.year + slot.month - 1 + months, 12)
        day = target.day if self.kind == "day of month" else nth_weekday(target, year, month + 1)
        return slot.replace(year, month + 1, day)

    def changed(self, slot, date):
        """What a change of many dates makes of one of them."""
        if slot == self.focus:
            return dataclasses.replace(self.edited(), **({"start": self.new_slot(slot)} if date.start == slot else {}))
        usual = Date(slot, self.length)
        fields = {name: text for name, text in self.fields.items()
                  if self.own_texts == "replace" or getattr(date, name) == getattr(usual, name)}
        return dataclasses.replace(date, start=self.new_slot(slot) if date.start == slot else date.start, **fields,
                                   length=self.edited().length if self.stretch and date.length == self.length else date.length)

    def promised(self):
        dates = dict(self.dates)
        if "COUNT" in self.parts and not self.deletes:
            dates[self.next_slot] = Date(self.next_slot, self.length)
        following = [slot for slot in dates if slot >= self.focus]
        meant = {"one": [self.focus], "all": list(dates), "following": following}[self.scope]
        kept = [date for slot, date in dates.items() if slot not in meant]
        if self.deletes:
            return sorted(kept)
        return sorted(kept + ([self.edited()] if self.scope == "one" else [self.changed(slot, dates[slot]) for slot in meant]))

    def keeps_its_order(self):
        """If one of two weekdays overtakes the other, the first and the last week of the series have no obvious dates."""
        slots = [self.new_slot(slot) for slot in [*self.slots, self.next_slot] if self.new_weekday]
        return slots == sorted(slots)


class RandomEdits(unittest.TestCase):
    maxDiff = None

    def test_the_dates_afterwards_are_those_that_the_editor_promised(self):
        cases = [case for n in range(COUNT) if (case := Case(random.Random(f"{SEED} {n}"))).keeps_its_order()]
        requests = [case.request() for case in cases]
        self.assertGreater(len(cases), COUNT * 0.9)
        for case, request, results in zip(cases, requests, evaluate(MODULES, EDIT, requests), strict=True):
            about = f"seed {SEED}\n{request | {'text': ''}}\n{case.text}\nbecame\n{''.join(text for text, _ in results)}"
            found = sorted(date for text, _ in results for date in expand(text))
            zone = datetime.UTC if case.is_all_day else ZONE
            spans = [[(time.replace(tzinfo=zone)).timestamp() * 1000 for time in (date.start, date.start + date.length)]
                     for date in found]
            self.assertEqual(found, case.promised(), about)
            self.assertEqual(sorted(span for _, own in results for span in own), spans, about)
