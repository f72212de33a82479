"""Scheduling mail in the shapes that Exchange, Google Calendar and iCloud give it."""

import base64
import quopri

from support.dav import content_lines

BERLIN_BY_WINDOWS = "W. Europe Standard Time"


def component(name, *children, **properties):
    return f"BEGIN:{name}\r\n{content_lines(properties)}{''.join(children)}END:{name}\r\n"


def central_european(name, since):
    return component("VTIMEZONE",
                     component("STANDARD", dtstart=f"{since}T030000", tzoffsetfrom="+0200", tzoffsetto="+0100",
                               rrule="FREQ=YEARLY;INTERVAL=1;BYDAY=-1SU;BYMONTH=10"),
                     component("DAYLIGHT", dtstart=f"{since}T020000", tzoffsetfrom="+0100", tzoffsetto="+0200",
                               rrule="FREQ=YEARLY;INTERVAL=1;BYDAY=-1SU;BYMONTH=3"), tzid=name)


def folded(text, indent=" "):
    return "".join(f"\r\n{indent}".join(line[i:i + 73] for i in range(0, len(line), 73)) + "\r\n" for line in text.splitlines())


def multipart(kind, *parts):
    return f'Content-Type: multipart/{kind}; boundary="{kind}"\r\n\r\n' + "".join(
        f"--{kind}\r\n{part}\r\n" for part in parts) + f"--{kind}--\r\n"


def encoded(kind, encoding, octets):
    body = {"base64": base64.encodebytes, "quoted-printable": quopri.encodestring, "7bit": bytes}[encoding](octets).decode()
    body = body.replace("\r\n", "\n").replace("\n", "\r\n")
    return f"Content-Type: {kind}\r\nContent-Transfer-Encoding: {encoding}\r\n\r\n{body}"


def mail(sender, to, content, head=""):
    return (f"From: Somebody <{sender}>\r\nTo: <{to}>\r\nSubject: scheduling\r\nDate: Mon, 1 Jan 2024 12:00:00 +0000\r\n"
            f"{head}MIME-Version: 1.0\r\n{content}").encode()


PLAIN = "Content-Type: text/plain\r\n\r\nA meeting."


def bare(sender, to, calendar):
    return mail(sender, to, encoded("text/calendar; charset=utf-8", "base64", calendar.encode()))


def exchange(sender, to, method, uid, start, end, zone=True, occurrence=None, **more):
    """Returns (calendar, mail).  Times are local.  Its replies have no ORGANIZER, and its charset is not always UTF-8."""
    tzid = f';TZID="{BERLIN_BY_WINDOWS}":'
    people = {"organizer": f";CN=Somebody:MAILTO:{sender}",
              "attendee": f";ROLE=REQ-PARTICIPANT;PARTSTAT=NEEDS-ACTION;RSVP=TRUE;CN={to}:MAILTO:{to}"}
    lines = {**({} if method == "REPLY" else people), "uid": uid, "summary": ";LANGUAGE=de-DE:Prüfung", "class_": "PUBLIC",
             "dtstart": tzid + start, "dtend": tzid + end, "recurrence_id": occurrence and tzid + occurrence, "priority": 5,
             "dtstamp": "20260101T080000Z", "transp": "OPAQUE", "sequence": 0, "x_microsoft_cdo_busystatus": "TENTATIVE",
             **more}
    alarm = component("VALARM", description="REMINDER", trigger=";RELATED=START:-PT15M", action="DISPLAY")
    text = folded(component("VCALENDAR", central_european(BERLIN_BY_WINDOWS, "16010101") if zone else "",
                            component("VEVENT", alarm, **lines), method=method, prodid="Microsoft Exchange Server 2010",
                            version="2.0"), "\t")
    part = encoded(f'text/calendar; charset="Windows-1252"; method={method}', "base64", text.encode("cp1252"))
    return text, mail(sender, to, multipart("alternative", PLAIN, part))


def google(sender, to, method, uid, start, end, **more):
    """Returns (calendar, mail).  The calendar is in the mail twice."""
    params = ";CUTYPE=INDIVIDUAL;ROLE=REQ-PARTICIPANT;PARTSTAT={};RSVP=TRUE;CN={};X-NUM-GUESTS=0:mailto:{}"
    lines = {"dtstart": f";TZID=Europe/Berlin:{start}", "dtend": f";TZID=Europe/Berlin:{end}", "dtstamp": "20260101T080000Z",
             "organizer": f";CN={sender}:mailto:{sender}", "uid": uid, "description": "", "location": "", "sequence": 0,
             "attendee": [params.format("ACCEPTED", sender, sender), params.format("NEEDS-ACTION", to, to)],
             "status": "CONFIRMED", "summary": "Lunch", "x_google_conference": "https://meet.example/abc", **more}
    text = folded(component("VCALENDAR", central_european("Europe/Berlin", "19700101"), component("VEVENT", **lines),
                            prodid="-//Google Inc//Google Calendar 70.9054//EN", version="2.0", calscale="GREGORIAN",
                            method=method))
    inner = multipart("alternative", PLAIN, encoded(f'text/calendar; charset="UTF-8"; method={method}', "7bit", text.encode()))
    attachment = encoded('application/ics; name="invite.ics"', "base64", text.encode())
    return text, mail(sender, to, multipart("mixed", inner, attachment),
                      "Sender: Calendar <calendar-notification@calendar.example>\r\n")


def icloud(sender, to, method, uid, start, end, relay, **more):
    """Returns (calendar, mail).  The organizer is a relay's address, and no VTIMEZONE is needed for a whole day."""
    lines = {"uid": uid, "dtstart": f";VALUE=DATE:{start}", "dtend": f";VALUE=DATE:{end}", "dtstamp": "20260101T080000Z",
             "sequence": 0, "summary": "Outing", "organizer": f";CN=Somebody;EMAIL={sender}:mailto:{relay}",
             "attendee": [f";CN=Somebody;CUTYPE=INDIVIDUAL;EMAIL={sender};PARTSTAT=ACCEPTED;ROLE=CHAIR:mailto:{relay}",
                          f";CUTYPE=INDIVIDUAL;EMAIL={to};PARTSTAT=NEEDS-ACTION;RSVP=TRUE:mailto:{to}"],
             "x_apple_travel_advisory_behavior": "AUTOMATIC", **more}
    text = folded(component("VCALENDAR", component("VEVENT", **lines), version="2.0", calscale="GREGORIAN",
                            prodid="-//CALENDARSERVER.ORG//NONSGML Version 1//EN", method=method))
    part = encoded(f"text/calendar; charset=utf-8; method={method}; name=iCal-Request.ics", "quoted-printable", text.encode())
    return text, mail(sender, to, multipart("mixed", multipart("alternative", PLAIN), part))
