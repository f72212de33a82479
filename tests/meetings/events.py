"""Reads iCalendar text into instants and occurrences, without any code of the product.

recurring_ical_events expands the series, in the zone that the text itself defines.  Overrides are matched here, because its
version 2 matches them by day, and keeps those whose date is not in the series.
"""

import copy
import dataclasses
import datetime
import functools
import io
import re
import typing
import zoneinfo

import dateutil.tz
import icalendar
import recurring_ical_events
from meetings.fault import Fault
from support.meetings import YEAR, unfolded

UTC, BERLIN = datetime.UTC, zoneinfo.ZoneInfo("Europe/Berlin")
CONTENT_LINE = re.compile(r'([\w-]+)((?:;(?:"[^"]*"|[^":;])*)*):(.*)')
PARAMETER = re.compile(r';([\w-]+)=((?:"[^"]*"|[^":;])*)')
ZONE_LINES = ("BEGIN", "END", "TZID", "DTSTART", "RRULE", "RDATE", "TZOFFSETFROM", "TZOFFSETTO")  # dateutil refuses others
TIME_LINES = ("DTSTART", "DTEND", "DURATION", "RECURRENCE-ID", "RRULE", "EXDATE")


class Span(typing.NamedTuple):
    start: datetime.datetime  # in UTC, as all instants
    end: datetime.datetime

    def __repr__(self):
        return f"{self.start.astimezone(BERLIN):%m-%d %H:%M}-{self.end.astimezone(BERLIN):%H:%M}"

    @property
    def length(self):
        return self.end - self.start

    def at(self, start):
        return Span(start, start + self.length)

    def overlaps(self, other):
        return self.start < other.end and other.start < self.end


class Line(typing.NamedTuple):
    name: str
    params: dict
    value: str

    def __str__(self):
        return self.name + "".join(f";{name}={value}" for name, value in self.params.items()) + f":{self.value}"

    @property
    def address(self):
        return self.value.lower().removeprefix("mailto:")


@dataclasses.dataclass
class Event:
    """A VEVENT.  `lines` has all properties but TIME_LINES."""

    lines: list
    span: Span | None
    recurrence_id: datetime.datetime | None = None
    alarms: list = dataclasses.field(default_factory=list)  # the lines of all, with BEGIN and END
    series: tuple = ()  # of a master: all starts, also the excluded ones
    frequency: str | None = None
    excluded: set = dataclasses.field(default_factory=set)

    def all(self, name):
        return [line for line in self.lines if line.name == name]

    def get(self, name, otherwise=None):
        return next((line.value for line in self.all(name)), otherwise)

    def set(self, name, value, **params):
        self.lines = [line for line in self.lines if line.name != name] + [Line(name, params, str(value))]

    @property
    def rank(self):
        """RFC 5546 2.1.5"""
        return int(self.get("SEQUENCE", 0)), self.get("DTSTAMP", "")

    @property
    def is_cancelled(self):
        return self.get("STATUS") == "CANCELLED"

    @property
    def answers(self):
        return {line.address: line.params.get("PARTSTAT", "NEEDS-ACTION") for line in self.all("ATTENDEE")}

    def answer(self, who, answer):
        for line in self.all("ATTENDEE"):
            if line.address == who:
                line.params["PARTSTAT"] = answer

    def instance(self, start):
        """Returns an override of this master that changes nothing."""
        return Event(copy.deepcopy(self.lines), self.span.at(start), start, list(self.alarms))


class Occurrence(typing.NamedTuple):
    recurrence_id: datetime.datetime
    span: Span
    event: Event  # the master, or an override


@dataclasses.dataclass
class Calendar:
    """The components of one UID."""

    master: Event | None
    overrides: dict = dataclasses.field(default_factory=dict)  # by RECURRENCE-ID
    method: str | None = None
    zones: dict = dataclasses.field(default_factory=dict)  # the text of each VTIMEZONE

    @property
    def events(self):
        return [*([self.master] if self.master else []), *self.overrides.values()]

    @property
    def uid(self):
        return self.events[0].get("UID")

    def occurrences(self):
        """Also the cancelled ones."""
        has_series = self.master and self.master.series
        starts = [start for start in self.master.series if start not in self.master.excluded] if has_series else self.overrides
        return [Occurrence(start, self.overrides[start].span, self.overrides[start]) if start in self.overrides
                else Occurrence(start, self.master.span.at(start), self.master) for start in starts]

    def dates(self):
        """Returns {span: Occurrence} of what takes place."""
        live = [each for each in self.occurrences() if not each.event.is_cancelled]
        dates = {each.span: each for each in live}
        if len(dates) < len(live):
            raise Fault("dates", f"a date is there twice: {[each.span for each in live]}")
        return dates

    def is_moved(self, occurrence):
        return not self.master or occurrence.span != self.master.span.at(occurrence.recurrence_id)

    def override(self, occurrence):
        """Returns the occurrence's own component, which is added if there is none."""
        if occurrence.event is self.master:
            self.overrides[occurrence.recurrence_id] = self.master.instance(occurrence.recurrence_id)
        return self.overrides[occurrence.recurrence_id]


def lines_of(text):
    found = (CONTENT_LINE.fullmatch(line) for line in text.splitlines() if line)
    return [Line(line[1].upper(), dict(PARAMETER.findall(line[2])), line[3]) for line in found]


def components(name, text):
    return re.findall(rf"^BEGIN:{name}\r?\n.*?^END:{name}\r?\n", text, re.S | re.M)


@functools.cache
def zone_of(definition):
    known = "\n".join(str(line._replace(params={})) for line in lines_of(definition) if line.name in ZONE_LINES)
    return dateutil.tz.tzical(io.StringIO(known)).get()


@functools.lru_cache(20_000)
def instant(value, definition):
    return datetime.datetime.fromisoformat(value).replace(tzinfo=zone_of(definition) if definition else UTC).astimezone(UTC)


@functools.lru_cache(2_000)
def expand(start, definition, rule):
    event, calendar = icalendar.Event(), icalendar.Calendar()
    event.add("UID", "series")
    event.add("DTSTART", start.astimezone(zone_of(definition) if definition else UTC))
    event.add("RRULE", icalendar.vRecur.from_ical(rule))
    calendar.add_component(event)
    found = recurring_ical_events.of(calendar).between((YEAR, 1, 1), (YEAR + 2, 1, 1))
    return tuple(sorted(each["DTSTART"].dt.astimezone(UTC) for each in found))


def read_event(text, zones):
    def definition(line):
        name = line.params.get("TZID", "").strip('"')
        if name not in zones and not line.value.endswith("Z"):
            raise Fault("format", f"{line} is in no zone that the text defines")
        return zones.get(name)

    def instants(name):
        return [instant(value, definition(line)) for line in lines if line.name == name for value in line.value.split(",")]

    alarms = components("VALARM", text)
    lines = lines_of(functools.reduce(lambda rest, alarm: rest.replace(alarm, ""), alarms, text))[1:-1]
    times = {line.name: line for line in lines if line.name in TIME_LINES}
    event = Event([line for line in lines if line.name not in TIME_LINES], None, next(iter(instants("RECURRENCE-ID")), None),
                  lines_of("".join(alarms)), excluded=set(instants("EXDATE")))
    for start in instants("DTSTART"):
        length = icalendar.vDuration.from_ical(times["DURATION"].value if "DURATION" in times else "PT0S")
        event.span, event.series = Span(start, next(iter(instants("DTEND")), start + length)), (start,)
        if "RRULE" in times:
            event.frequency = re.search(r"FREQ=(\w+)", times["RRULE"].value)[1]
            event.series = expand(start, definition(times["DTSTART"]), times["RRULE"].value)
    return event


def read(text):
    text = unfolded(text)
    zones = {re.search(r"^TZID:(.*?)\r?$", each, re.M)[1]: each for each in components("VTIMEZONE", text)}
    events = [read_event(each, zones) for each in components("VEVENT", text)]
    overrides = {event.recurrence_id: event for event in events}
    if len(overrides) < len(events):
        raise Fault("format", "two components have the same RECURRENCE-ID")
    method = re.search(r"^METHOD:(\w+)", text, re.M)
    return Calendar(overrides.pop(None, None), overrides, method and method[1], zones)
