"""A week of appointments and some contacts, for the browser."""

import datetime

from case import ADA, BOB
from support.dav import Dav, card, event

ROOM = "hall@example.org"
ZONE = "Europe/Berlin"
MONDAY = datetime.date(2040, 7, 2)  # in the future, so that guests are told


def appointment(title, day, start, end, **more):
    """`day` counts from MONDAY; `start` and `end` are such as "0930"."""
    date = f"{MONDAY + datetime.timedelta(day):%Y%m%d}"
    return event(title.replace(" ", "-"), summary=title, dtstart=f";TZID={ZONE}:{date}T{start}00",
                 dtend=f";TZID={ZONE}:{date}T{end}00", **more)


def furnish(node):
    node.cli("room", "add", ROOM, "--name", "Great hall")
    ada, bob = Dav(node), Dav(node, BOB)
    family = ada.mkcalendar("family", "<D:displayname>Family</D:displayname><I:calendar-color>#4B9B3FFF</I:calendar-color>")
    projects = bob.mkcalendar("projects", "<D:displayname>Projects</D:displayname><I:calendar-color>#8a5cd0</I:calendar-color>")
    node.cli("share", "add", BOB, "/calendars/projects", ADA, "--rights", "lr")
    for i, (dav, calendar, text) in enumerate((
        (ada, ada.calendar, appointment("Stand-up", 0, "0900", "0930", rrule="FREQ=WEEKLY;BYDAY=MO,TU,WE,TH,FR")),
        (ada, ada.calendar, appointment("Budget review", 0, "1100", "1230", location="Room 3")),
        (ada, ada.calendar, appointment("Lunch with Zoë", 1, "1200", "1300")),
        (ada, ada.calendar, appointment("Write the tender", 3, "1000", "1300")),
        (ada, ada.calendar, appointment("Call the printer", 4, "1400", "1500")),
        (ada, ada.calendar, event("fair", summary="Trade fair", dtstart=";VALUE=DATE:20400704", dtend=";VALUE=DATE:20400706")),
        (ada, family, appointment("Dentist", 2, "1530", "1630")),
        (ada, family, appointment("Swimming", 5, "1000", "1200")),
        (bob, projects, appointment("Site visit", 3, "1130", "1500")),
        (bob, bob.calendar, appointment("Customers", 2, "1000", "1200")),
        (bob, bob.calendar, appointment("Design review", 1, "1400", "1530", organizer=f";CN=Bob:mailto:{BOB}",
                                        attendee=[f";PARTSTAT=NEEDS-ACTION:mailto:{ADA}"])),
    )):
        dav.put(f"{calendar}{i}.ics", text)
    for given, last in (("Grace", "Hopper"), ("Zoë", "Müller"), ("Alan", "Turing")):
        ada.put(f"{ada.contacts}{given}.vcf",
                card(given, fn=f"{given} {last}", n=f"{last};{given};;;", org="Analytical Engines", categories="Suppliers",
                     email=f";TYPE=WORK:{given[0].lower()}@example.net", tel=";TYPE=CELL:+49 30 555 0100"))
