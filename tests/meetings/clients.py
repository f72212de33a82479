"""How calendar clients rewrite what they store.  None of their habits changes a meeting.

DAVx5 (ical4android), Thunderbird (calItipUtils) and Outlook CalDav Synchronizer (EventEntityMapper) follow their sources, and
iOS follows published samples of its events.  What each does to the exceptions of a series that moves is our choice, so that
every way occurs.
"""

import dataclasses
import datetime
import enum

from meetings import events
from meetings.cast import GROUP, MEMBERS
from meetings.events import BERLIN, UTC, Calendar, Event, Line, Span
from meetings.plans import GONE
from support.invitations import BERLIN_BY_WINDOWS, central_european, component, folded

BERLIN_SINCE_1996 = central_european("Europe/Berlin", "19961027")
BERLIN_WITH_HISTORY = component(
    "VTIMEZONE",
    component("DAYLIGHT", dtstart="19800406T020000", rdate="19800406T020000", tzoffsetfrom="+0100", tzoffsetto="+0200"),
    component("STANDARD", dtstart="19800928T030000", tzoffsetfrom="+0200", tzoffsetto="+0100",
              rrule="FREQ=YEARLY;BYMONTH=9;BYDAY=-1SU;UNTIL=19950924T010000Z"),
    component("DAYLIGHT", dtstart="19810329T020000", tzoffsetfrom="+0100", tzoffsetto="+0200",
              rrule="FREQ=YEARLY;BYMONTH=3;BYDAY=-1SU"),
    component("STANDARD", dtstart="19961027T030000", tzoffsetfrom="+0200", tzoffsetto="+0100",
              rrule="FREQ=YEARLY;BYMONTH=10;BYDAY=-1SU"), tzid="Europe/Berlin")
PLAIN_PARAMETERS = ("CN", "CUTYPE", "ROLE", "PARTSTAT", "RSVP")


class Exceptions(enum.Enum):
    """What becomes of overrides and EXDATEs when their series changes."""

    CARRIED = enum.auto()
    DROPPED = enum.auto()
    LEFT = enum.auto()  # as they are, also if their dates leave the series


def utc(instant):
    return f"{instant:%Y%m%dT%H%M%SZ}"


def next_sequence(calendar):
    return max(event.rank[0] for event in calendar.events) + 1


class Client:
    """Writes plain iCalendar, as the outsider does."""

    tzid, zone = "Europe/Berlin", BERLIN_SINCE_1996
    exceptions = Exceptions.CARRIED
    uses_schedule_tag = False
    keeps_parameters = True

    def __str__(self):
        return type(self).__name__

    def load(self, text):
        """Forgets the exceptions whose dates are not in the series."""
        calendar = events.read(text)
        shown = {each.recurrence_id for each in calendar.occurrences()}
        calendar.overrides = {start: event for start, event in calendar.overrides.items() if start in shown}
        if calendar.master:
            calendar.master.excluded &= set(calendar.master.series)
        return calendar

    def save(self, calendar, is_organizer, is_major):
        """Returns the text to store.  `is_major`: the organizer has changed a time, the place or the status."""
        for event in calendar.events:
            event.set("DTSTAMP", utc(datetime.datetime.now(UTC)))
            for line in event.all("ATTENDEE") if not self.keeps_parameters else ():
                for parameter in line.params.keys() - PLAIN_PARAMETERS:
                    del line.params[parameter]
        self.rewrite(calendar, is_organizer, is_major)
        return self.write(calendar)

    def write(self, calendar):
        parts = "".join(f"{line}\r\n" for event in calendar.events
                        for line in ("BEGIN:VEVENT", *self.time_lines(event), *event.lines, *event.alarms, "END:VEVENT"))
        zone = self.zone if "TZID=" in parts else ""
        return folded(component("VCALENDAR", zone, parts, version="2.0", prodid=f"-//Test//{self}//EN", method=calendar.method))

    def time_lines(self, event):
        lines = self.span_lines(event) if event.span else []
        if event.recurrence_id:
            lines.append(self.date_line("RECURRENCE-ID", event.recurrence_id))
        if event.frequency:
            lines.append(f"RRULE:FREQ={event.frequency};{self.rule_end(event)}")
        return lines + self.exdate_lines(sorted(event.excluded))

    def local(self, name, *instants):
        return f"{name};TZID={self.tzid}:" + ",".join(f"{each.astimezone(BERLIN):%Y%m%dT%H%M%S}" for each in instants)

    def span_lines(self, event):
        return [self.local("DTSTART", event.span.start), self.local("DTEND", event.span.end)]

    def date_line(self, name, instant):
        return self.local(name, instant)

    def exdate_lines(self, instants):
        return [self.date_line("EXDATE", each) for each in instants]

    def rule_end(self, event):
        return f"COUNT={len(event.series)}"


class Davx5(Client):
    exceptions = Exceptions.LEFT
    uses_schedule_tag = True
    keeps_parameters = False

    def rewrite(self, calendar, is_organizer, _):
        if is_organizer:
            calendar.master.set("SEQUENCE", calendar.master.rank[0] + 1)
        for line in (line for event in calendar.events for line in event.all("ATTENDEE")):
            line.params["RSVP"] = "TRUE"

    def span_lines(self, event):
        if not event.frequency:
            return super().span_lines(event)
        return [self.local("DTSTART", event.span.start), f"DURATION:PT{event.span.length.seconds}S"]

    def exdate_lines(self, instants):
        return [self.local("EXDATE", *instants)] if instants else []


class Thunderbird(Client):
    zone = BERLIN_WITH_HISTORY

    def rewrite(self, calendar, _, is_major):
        sequence = next_sequence(calendar)
        for event in calendar.events:
            event.set("LAST-MODIFIED", event.get("DTSTAMP"))
            event.set("X-MOZ-GENERATION", int(event.get("X-MOZ-GENERATION", 0)) + 1)
            if is_major:
                event.set("SEQUENCE", sequence)
                for guest in event.answers.keys() - {event.all("ORGANIZER")[0].address}:
                    event.answer(guest, "NEEDS-ACTION")

    def exdate_lines(self, instants):
        return [f"EXDATE:{utc(each)}" for each in instants]

    def rule_end(self, event):
        return f"UNTIL={utc(event.series[-1])}"


class Ios(Client):
    uses_schedule_tag = True

    def rewrite(self, calendar, *_):
        for event in calendar.events:
            event.set("X-APPLE-TRAVEL-ADVISORY-BEHAVIOR", "AUTOMATIC")
            for line in event.all("ATTENDEE"):
                line.params.update(EMAIL=line.address, CN=f'"{line.address}"')

    def rule_end(self, event):
        return f"UNTIL={event.series[-1]:%Y%m%d}T215959Z"


class Outlook(Client):
    """The add-in builds each event anew from Outlook's fields, and gives each component the next SEQUENCE, also for a guest."""

    tzid, zone = BERLIN_BY_WINDOWS, central_european(BERLIN_BY_WINDOWS, "16010101")
    exceptions = Exceptions.DROPPED
    keeps_parameters = False

    def rewrite(self, calendar, *_):
        for sequence, event in enumerate(calendar.events, next_sequence(calendar)):
            event.lines = [line._replace(value=f"MAILTO:{line.address}") if line.name in ("ORGANIZER", "ATTENDEE") else line
                           for line in event.lines if not line.name.startswith("X-")]
            for name, value in ("SEQUENCE", sequence), ("PRIORITY", 5), ("CLASS", "PUBLIC"), ("TRANSP", "OPAQUE"):
                event.set(name, value)

    def span_lines(self, event):
        if event.frequency:
            return super().span_lines(event)
        return [f"DTSTART:{utc(event.span.start)}", f"DTEND:{utc(event.span.end)}"]

    def date_line(self, name, instant):
        return f"{name}:{utc(instant)}"

    def rule_end(self, event):
        weekday = ("MO", "TU", "WE", "TH", "FR", "SA", "SU")[event.span.start.astimezone(BERLIN).weekday()]
        return f"INTERVAL=1;{super().rule_end(event)}" + f";BYDAY={weekday}" * (event.frequency == "WEEKLY")


CLIENTS = (PHONE := Davx5()), Thunderbird(), Ios(), Outlook()


# An organizer's edits. ----------------------------------------------------------------------------------------------------


def attendee(address, answer="NEEDS-ACTION"):
    return Line("ATTENDEE", {"PARTSTAT": answer}, f"mailto:{address}")


def set_guests(event, old, new, client):
    """The server removes a group's members with the group, unless the client has lost their MEMBER parameter."""
    def stays(line):
        if line.address in new.invited:
            return line.address in new.guests or line.address not in old.guests
        is_the_servers = client.keeps_parameters and "MEMBER" in line.params
        return is_the_servers or line.address not in old.invited | MEMBERS

    event.lines = [line for line in event.lines if line.name != "ATTENDEE" or stays(line)]
    event.lines += [attendee(guest) for guest in sorted(new.guests - event.answers.keys())]
    for line in event.all("ATTENDEE"):
        if line.address in new.guests and GROUP not in new.guests:
            line.params.pop("MEMBER", None)


def set_fields(event, old, new, client):
    event.set("SUMMARY", new.summary)
    event.set("LOCATION", new.location)
    event.set("STATUS", "CANCELLED" if new.is_cancelled else "CONFIRMED")
    set_guests(event, old, new, client)


def revise(calendar, old, new, client):
    """Edits a calendar that shows the plan `old`, so that it shows `new`."""
    master, is_leaving = calendar.master, client.exceptions is Exceptions.LEFT
    overrides = {n: calendar.overrides.pop(start) for n, start in enumerate(old.starts) if start in calendar.overrides}
    master.span, master.frequency, master.series = new.first, new.frequency, tuple(new.starts)
    master.excluded = {new.starts[n] for n, each in new.exceptions.items() if each == GONE} | (
        master.excluded if is_leaving else set())
    set_fields(master, old, new, client)
    for n in sorted(overrides.keys() | new.exceptions.keys()):
        is_moved = isinstance(new.exceptions.get(n), Span)
        is_dropped = client.exceptions is Exceptions.DROPPED and new.first != old.first
        if is_moved or (n in new.dates and not is_leaving and not is_dropped):
            event = overrides.get(n) or master.instance(new.starts[n])
            calendar.overrides[new.starts[n]] = dataclasses.replace(event, span=new.dates[n], recurrence_id=new.starts[n])
            set_fields(calendar.overrides[new.starts[n]], old, new, client)
        elif is_leaving and n in overrides:
            calendar.overrides[old.starts[n]] = overrides[n]


def draft(uid, organizer, plan):
    calendar = Calendar(Event([Line("UID", {}, uid), Line("ORGANIZER", {}, f"mailto:{organizer}")], plan.first))
    revise(calendar, plan, plan, Client())
    return calendar
