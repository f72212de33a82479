"""Tracks the office's meetings: each must be in its organizer's and its attendee's calendar once, at every server."""

import contextlib
import types

from nodes import until
from support.meetings import YEAR, Person, at, meeting, unfolded, value

FIELDS = ("UID", "DTSTART", "LOCATION")


class Calendar(Person):
    """A user's CalDAV client at one site."""

    def __init__(self, world, person, site):
        super().__init__(types.SimpleNamespace(users=world.people, port={"https": 443}), person)
        self.site = site

    def connect(self):
        connection = super().connect()
        with self.site.inside():
            connection.connect()
        return connection

    def meetings(self):
        texts = self.query(self.calendar, f"{YEAR}0101T000000Z", f"{YEAR + 1}0101T000000Z").values()
        return sorted(tuple(value(unfolded(text), name) for name in FIELDS) for text in texts)


class Meetings:
    def __init__(self, world):
        self.world = world
        self.people = world.owner, world.traveller
        self.expected = {}  # {UID: (start, location)}

    def arrange(self, site, organizer=None):
        """One of the two invites the other; by default, they take turns.  Returns the UID."""
        number = len(self.expected)
        organizer = organizer or self.people[number % 2]
        (attendee,) = set(self.people) - {organizer}
        uid, day, hour = f"meeting-{number}", 1 + number % 28, 9 + number // 28
        Calendar(self.world, organizer, site).add(meeting(uid, organizer, attendee, day=day, hour=hour, location="Attic"))
        self.expected[uid] = at(day, hour), "Attic"
        return uid

    def differences(self):
        wanted = sorted((uid, *rest) for uid, rest in self.expected.items())
        shown = {(person, site.name): Calendar(self.world, person, site).meetings()
                 for person in self.people for site in self.world.servers if wanted}
        return [f"the calendar of {person} at {name} has {found}, not {wanted}"
                for (person, name), found in shown.items() if found != wanted]

    def faults(self):
        """Returns the differences that last."""
        with contextlib.suppress(AssertionError):
            until("the calendars are right", lambda: not self.differences())
        return self.differences()
