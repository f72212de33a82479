"""Time zone definitions as calendar programs send them (RFC 5545 3.6.5)."""


def vtimezone(name, winter, summer, spring, autumn):
    """`spring` and `autumn` are the changes of the clocks: (first local time, month, day)."""
    changes = (("DAYLIGHT", winter, summer, *spring), ("STANDARD", summer, winter, *autumn))
    rules = "".join(f"BEGIN:{kind}\r\nDTSTART:{first}\r\nTZOFFSETFROM:{before}\r\nTZOFFSETTO:{after}\r\n"
                    f"RRULE:FREQ=YEARLY;BYMONTH={month};BYDAY={day}\r\nEND:{kind}\r\n"
                    for kind, before, after, first, month, day in changes)
    return f"BEGIN:VTIMEZONE\r\nTZID:{name}\r\n{rules}END:VTIMEZONE\r\n"


ZONES = {name: vtimezone(name, *rules) for name, rules in {
    "Europe/Berlin": ("+0100", "+0200", ("19810329T020000", 3, "-1SU"), ("19961027T030000", 10, "-1SU")),
    "America/New_York": ("-0500", "-0400", ("20070311T020000", 3, "2SU"), ("20071104T020000", 11, "1SU")),
    "Australia/Sydney": ("+1000", "+1100", ("20081005T020000", 10, "1SU"), ("20080406T030000", 4, "1SU")),
}.items()}


def with_zones(text):
    """Adds to a calendar object the definitions of the zones that it names."""
    head, begin, rest = text.partition("\r\nBEGIN:V")
    return f"{head}\r\n{''.join(zone for name, zone in ZONES.items() if f'TZID={name}' in text)}{begin.lstrip()}{rest}"


def zone_calendar(name):
    """Returns a value for the property calendar-timezone."""
    return f"BEGIN:VCALENDAR\r\nVERSION:2.0\r\nPRODID:-//Test//Test//EN\r\n{ZONES[name]}END:VCALENDAR\r\n"
