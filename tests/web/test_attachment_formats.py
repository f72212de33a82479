"""Webmail's readers of file names, charsets, winmail.dat and iCalendar, run by node without a browser."""

import base64
import json
import os
import random
import shutil
import subprocess
import tempfile
import unittest

from samples import CONTENT_ID, HTML, LONG_NAME, RTF, calendar, compressed, outlook_zone, tnef
from test_pages import MODULES

# Reads [[function, arguments…], …]; bytes are given as {"base64": …}.
PROGRAM = """
import fs from 'node:fs';
import { loadCatalogue } from './i18n.ts';
import { decodeCalendar, readCalendar, readEvents, writeReply } from './mail/invitation/calendar.ts';
import { describeRecurrence, describeTime } from './mail/invitation/wording.ts';
import { decodeText } from './mail/viewers/charset.ts';
import { fileName, kindOf } from './mail/viewers/file_name.ts';
import { parseTnef } from './mail/viewers/tnef.ts';

const NOW = new Date('2027-01-01T00:00:00Z');
const minute = (time) => new Date(time).toISOString().slice(0, 16);
const read = (bytes) => readCalendar(decodeCalendar(bytes), NOW.getTime());
const functions = {
  decodeText,
  name: (name, type) => [fileName({ name, type }), kindOf({ name, type })],
  tnef(bytes) {
    const { body, files, isDamaged } = parseTnef(bytes) ?? { files: [], isDamaged: true };
    return [body ?? null, files.map(({ name, bytes }) => [name, Buffer.from(bytes).toString('latin1')]), isDamaged];
  },
  times: (bytes, { start, end, unknownZone } = read(bytes).schedule) =>
    [minute(start), minute(end), unknownZone].join(' ').trim(),
  when: (bytes) => describeTime(read(bytes).schedule).replace(/\\s/g, ' '),
  series: (bytes, { schedule } = read(bytes)) =>
    [describeRecurrence(schedule), schedule.recurrence.upcoming.map(minute).join(' ')],
  reply: (bytes, event = read(bytes)) => [event.organizer.email, writeReply(event, event.attendees[0], 'TENTATIVE', NOW)],
  events: (bytes) => [...readEvents(decodeCalendar(bytes), 0)].map(({ uid, positions }) => `${uid} ${positions}`),
  guest: (bytes, [{ name, email }] = read(bytes).attendees) => [name, email],
  survives(bytes) {
    let schedule;
    try { schedule = read(bytes)?.schedule; } catch { return false; }
    return Boolean(schedule && describeTime(schedule) && describeRecurrence(schedule));
  },
};
await loadCatalogue();
const revive = (_, value) => (value?.base64 === undefined ? value : new Uint8Array(Buffer.from(value.base64, 'base64')));
const calls = JSON.parse(fs.readFileSync(0), revive);
console.log(JSON.stringify(calls.map(([name, ...given]) => functions[name](...given))));
"""
BROWSER = ("Object.defineProperty(globalThis, 'navigator', { value: { languages: ['en-GB'] } });"
           "globalThis.localStorage = { getItem() {} }; globalThis.document = { documentElement: {} };")
BERLIN = "DTSTART;TZID=Europe/Berlin:20270105T100000"  # a Tuesday
RICH_TEXT = (rb"{\rtf1\ansi\ansicpg1252\deff0{\fonttbl{\f0\fcharset0 Arial;}{\f1\fcharset128 Gothic;}}{\*\generator x;}"
             rb"Gr\'fc\'dfe \{1\}\par{\f1 \'93\'fa\'96\'7b} \u8364? \u-10179?\u-8704?{\pict\bin2 }}}\tab end}")


def mutations(original, count):
    chance = random.Random(36)
    for _ in range(count):
        changed = bytearray(original)
        for _ in range(chance.randint(1, 6)):
            at = chance.randrange(len(changed))
            changed[at:at + chance.choice((0, 1, 1, 1, 9))] = chance.choice(
                (chance.randbytes(1), b"\xff" * 4, b"9", b"0", b"-", b"", original[at // 2:at // 2 + 8]))
        yield bytes(changed)


@unittest.skipUnless(shutil.which("node") and shutil.which("esbuild") and MODULES.is_dir(), "needs node, esbuild and npm ci")
class Formats(unittest.TestCase):
    maxDiff = None

    @classmethod
    def setUpClass(cls):
        code = subprocess.run(["esbuild", "--bundle", "--format=esm", "--external:node:fs", f"--banner:js={BROWSER}"],
                              input=PROGRAM, cwd=MODULES.parent / "src", text=True, check=True, stdout=subprocess.PIPE).stdout
        cls.program = cls.enterClassContext(tempfile.NamedTemporaryFile("w", suffix=".mjs"))
        cls.program.write(code)
        cls.program.flush()

    def results(self, function, arguments):
        """Calls a function of PROGRAM with each tuple of arguments, for a user in New York."""
        calls = json.dumps([[function, *given] for given in arguments],
                           default=lambda b: {"base64": base64.b64encode(b).decode()})
        return json.loads(subprocess.run(["node", self.program.name], input=calls, text=True, check=True, timeout=300,
                                         stdout=subprocess.PIPE, env={**os.environ, "TZ": "America/New_York"}).stdout)

    def check(self, function, *cases):
        """Each case is the arguments, followed by the result."""
        self.assertEqual(self.results(function, [case[:-1] for case in cases]), [case[-1] for case in cases])

    def test_every_file_has_a_safe_name(self):
        unknown = "application/octet-stream"
        self.check("name",
                   (None, "text/calendar", ["invite.ics", "calendar"]),
                   (None, "image/png", ["image.png", "image"]),
                   (None, unknown, ["attachment", "other"]),
                   (None, "message/delivery-status", ["delivery-status.txt", "text"]),
                   ("Re: a/b at example.com", "message/rfc822", ["Re a_b at example.com.eml", "message"]),
                   ("scan", "application/pdf", ["scan.pdf", "pdf"]),
                   ("OLD.EML", unknown, ["OLD.EML", "message"]),
                   ("WINMAIL.DAT", unknown, ["WINMAIL.DAT", "tnef"]),
                   ("other.dat", unknown, ["other.dat", "other"]),
                   ("C:\\Users\\cleo\\a.pdf ", unknown, ["a.pdf", "pdf"]),
                   ("../../.profile", unknown, ["profile", "other"]),
                   ("..", "image/gif", ["image.gif", "image"]),
                   ("bill\u202efdp.exe", unknown, ["billfdp.exe", "other"]),
                   ("a\r\n\0b Ka\u0308se.txt", "text/plain", ["a b Käse.txt", "text"]),
                   ("ä" * 300 + ".docx", unknown, ["ä" * 100 + ".docx", "other"]))

    def test_text_is_decoded_by_mark_declaration_or_content(self):
        self.check("decodeText",
                   ("Привет".encode("koi8-r"), "KOI8-R", "Привет"),
                   ("Käse".encode("utf-16"), "iso-8859-1", "Käse"),
                   ("Käse".encode("utf-8-sig"), None, "Käse"),
                   ("Käse".encode(), "us-ascii", "Käse"),
                   ("Käse".encode("latin-1"), "x-unknown", "Käse"),
                   ("café".encode("latin-1"), None, "café"))

    def test_winmail_yields_its_files_and_its_body(self):
        files = [(b"QUARTA~1.TXT", b"one", {LONG_NAME: "Quartalsbericht 日本.txt"}), ("Отчёт.txt".encode("cp1251"), b"two", {})]
        listed = [["Quartalsbericht 日本.txt", "one"], ["Отчёт.txt", "two"]]
        plain = tnef({RTF: compressed(RICH_TEXT)}, *files, code_page=1251)
        text = {"isHtml": False, "text": "Grüße {1}\n日本 € 😀\tend"}
        wrapped = rb"{\rtf1\ansi\fromhtml1{\*\htmltag64 <p>}\htmlrtf {\b no\htmlrtf0 yes\htmlrtf }\htmlrtf0{\*\htmltag72 </p>}}"
        long = "".join(f"word {i} " for i in range(2000)).strip()
        self.check("tnef",
                   (plain, [text, listed, False]),
                   (plain + b"\r\n", [text, listed, False]),
                   (plain[:plain.index(b"two") + 1], [text, listed[:1], True]),
                   (tnef({RTF: compressed(wrapped)}), [{"isHtml": True, "text": "<p>yes</p>"}, [], False]),
                   (tnef({RTF: compressed(rb"{\rtf1\ansi %s}" % long.encode())}), [{"isHtml": False, "text": long}, [], False]),
                   (tnef({HTML: "<p>Käse</p>".encode()}), [{"isHtml": True, "text": "<p>Käse</p>"}, [], False]))

    def test_damaged_files_neither_crash_nor_hang(self):
        winmail = tnef({RTF: compressed(RICH_TEXT)}, (b"A.PNG", b"one", {LONG_NAME: "a.png", CONTENT_ID: "a"}))
        self.assertEqual({damaged for *_, damaged in self.results("tnef", zip(mutations(winmail, 3000)))}, {False, True})
        series = calendar("DTSTART;TZID=Z:20270105T100000", "DURATION:PT1H",
                          "RRULE:FREQ=MONTHLY;BYDAY=1TU;UNTIL=20280101T000000Z", zone=outlook_zone("Z"))
        self.assertEqual(set(self.results("survives", zip(mutations(series, 300)))), {False, True})
        endless = [line.replace("YEARLY", "SECONDLY") for line in outlook_zone("Z")]
        self.check("survives",
                   (calendar("DTSTART;TZID=Z:20270105T100000", zone=endless), False),
                   *[(calendar(BERLIN, f"RRULE:FREQ={rule}"), True) for rule in (
                       "DAILY;BYMONTH=2;BYMONTHDAY=30", "YEARLY;BYMONTH=2;BYMONTHDAY=30", "MONTHLY;BYDAY=1MO;BYMONTHDAY=20",
                       "SECONDLY;BYMONTH=12", "DAILY;INTERVAL=999999999999")])

    def test_times_are_read_in_their_zone(self):
        def hour(tzid, time="20270705T100000", zone=()):
            return calendar(f"DTSTART;TZID={tzid}:{time}", "DURATION:PT1H", zone=zone)

        summer = "2027-07-05T08:00 2027-07-05T09:00"
        self.check("times",
                   (hour("Europe/Berlin"), summer),
                   (hour("W. Europe Standard Time"), summer),
                   (hour('"(UTC+01:00) Amsterdam, Berlin"'), summer),
                   (hour("/mozilla.org/20050126_1/Europe/Berlin"), summer),
                   (hour("Customized Time Zone", zone=outlook_zone("Customized Time Zone")), summer),
                   (hour("Z", "20270328T015900", outlook_zone("Z")), "2027-03-28T00:59 2027-03-28T01:59"),
                   (hour("Z", "20270328T030000", outlook_zone("Z")), "2027-03-28T01:00 2027-03-28T02:00"),
                   (hour("Z", "20271031T023000", outlook_zone("Z")), "2027-10-31T00:30 2027-10-31T01:30"),
                   (hour("Europe/Berlin", "20271031T023000"), "2027-10-31T00:30 2027-10-31T01:30"),
                   (hour("Europe/Berlin", "20270328T023000"), "2027-03-28T01:30 2027-03-28T02:30"),
                   (hour('"(UTC-08:00) Pacific Time (US & Canada)"', "20270705T010000"), summer),
                   (hour("India Standard Time"), "2027-07-05T04:30 2027-07-05T05:30"),
                   (hour("Atlantis"), "2027-07-05T14:00 2027-07-05T15:00 Atlantis"),
                   (calendar("DTSTART:20270705T100000", "DTEND:20270705T110000"), "2027-07-05T14:00 2027-07-05T15:00"),
                   (b"\xef\xbb\xbf" + calendar("dtstart:20270705T080000Z", "a stray line", "DTEND:20270705T09\r\n 0000Z")
                    .replace(b"\r\n", b"\n"), summer))
        days = self.results("when", zip((
            calendar("DTSTART;VALUE=DATE:20270705", "DTEND;VALUE=DATE:20270706"), calendar("DTSTART:20270705"),
            calendar("DTSTART;TZID=Tokyo Standard Time:20270705T000000", "DTEND;TZID=Tokyo Standard Time:20270706T000000",
                     "X-MICROSOFT-CDO-ALLDAYEVENT:TRUE"))))
        self.assertEqual([text.replace(",", "") for text in days], ["Mon 5 July 2027 (all day)"] * 3)

    def test_a_series_is_described(self):
        def series(rule, *more, start=BERLIN):
            return calendar(start, f"RRULE:FREQ={rule}", *more)

        self.check("series",
                   (series("WEEKLY;INTERVAL=2;BYDAY=TU,TH;COUNT=5", "EXDATE;TZID=Europe/Berlin:20270107T100000"),
                    ["Every 2 weeks on Tuesday and Thursday, 5 times", "2027-01-05T09:00 2027-01-19T09:00 2027-01-21T09:00"]),
                   (series("DAILY;UNTIL=20270106T090000Z"),
                    ["Every day, until 6 Jan 2027", "2027-01-05T09:00 2027-01-06T09:00"]),
                   (series("MONTHLY;INTERVAL=3;BYDAY=TU;BYSETPOS=1"),
                    ["Every 3 months on the first Tuesday", "2027-01-05T09:00 2027-04-06T08:00 2027-07-06T08:00"]),
                   (series("WEEKLY;BYDAY=MO", start="DTSTART;TZID=Asia/Tokyo:20200106T090000"),
                    ["Every week on Sunday", "2027-01-04T00:00 2027-01-11T00:00 2027-01-18T00:00"]),
                   (series("DAILY;UNTIL=20270105T230000Z", start="DTSTART;VALUE=DATE:20270105"),
                    ["Every day, until 6 Jan 2027", "2027-01-05T00:00 2027-01-06T00:00"]),
                   (series("YEARLY", start="DTSTART;VALUE=DATE:19900301"),
                    ["Every year", "2027-03-01T00:00 2028-03-01T00:00 2029-03-01T00:00"]))

    def test_the_next_dates_are_those_that_the_node_finds(self):
        def weekly(*instances):
            lines = [line for day, moved, more in instances for line in (
                "END:VEVENT", "BEGIN:VEVENT", "UID:horn-1", f"RECURRENCE-ID{more}:202701{day}T090000Z",
                f"DTSTART:202701{moved}T090000Z")]
            return calendar(BERLIN, "RRULE:FREQ=WEEKLY;COUNT=4", "EXDATE:20270112T090000Z", *lines)

        def days(*numbers):
            return ["Every week on Tuesday, 4 times", " ".join(f"2027-01-{day}T09:00" for day in numbers)]

        self.check("series",
                   (weekly(("06", "07", ""), ("12", "13", "")), days("05", "19", "26")),
                   (weekly(("26", "02", "")), days("02", "05", "19")),
                   (weekly(("19", "21", ";RANGE=THISANDFUTURE")), days("05", "21", "28")),
                   (calendar("DTSTART:20270131T150000Z", "RRULE:FREQ=MONTHLY;BYMONTHDAY=-1"),
                    ["Every month on the last day", "2027-01-31T15:00 2027-02-28T15:00 2027-03-31T15:00"]))

    def test_each_event_of_a_file_is_read(self):
        two = calendar(BERLIN, "END:VEVENT", "BEGIN:VEVENT", "UID:b", BERLIN, "END:VEVENT", "BEGIN:VEVENT", "UID:horn-1",
                       "RECURRENCE-ID:20270105T090000Z")
        self.check("events", (two, ["horn-1 0,2", "b 1"]),
                   (calendar(BERLIN) + calendar(BERLIN).replace(b"horn-1", b"c"), ["horn-1 0", "c 0"]))

    def test_odd_addresses_of_guests_are_read(self):
        self.check("guest", *[(calendar(BERLIN, f"ATTENDEE{line}"), wanted) for line, wanted in (
            (":MAILTO:o%27brien%40example.net", [None, "o'brien@example.net"]),
            (":mailto:zo%C3%AB@example.net?subject=Hello", [None, "zoë@example.net"]),
            (":mailto:100%@example.net", [None, "100%@example.net"]),
            (":mailto:mailto:a@example.net", [None, "a@example.net"]),
            (":mailto:Ann <a@example.net>", [None, "a@example.net"]),
            (':<mailto:a@example.net>', [None, "a@example.net"]),
            (';CN="Doe\\, Ann":a@example.net', ["Doe, Ann", "a@example.net"]),
            (";CN=Ann:invalid:nomail", ["Ann", ""]))])

    def test_a_reply_names_the_instance_and_one_attendee(self):
        zone = outlook_zone("Z")
        echoed = ["RECURRENCE-ID;TZID=Z:20270105T100000", "ORGANIZER;EMAIL=cleo@example.net:urn:uuid:1",
                  "SUMMARY:" + "Käse\\, " * 20 + "Brot", "DTSTART;TZID=Z:20270106T100000", "SEQUENCE:3"]
        request = calendar(*echoed, 'ATTENDEE;RSVP=TRUE;CN="Lovelace, Ada":MAILTO:Ada@example.org',
                           "ATTENDEE:mailto:bob@example.org", "BEGIN:VALARM", "SUMMARY:Soon", "END:VALARM", zone=zone)
        (organizer, reply), = self.results("reply", [[request.replace(b"\xc3\xa4", b"\xc3\r\n \xa4", 1)]])
        self.assertEqual(organizer, "cleo@example.net")
        self.assertLessEqual(max(map(len, reply.encode().split(b"\r\n"))), 75)
        self.assertEqual(reply.replace("\r\n ", "").split("\r\n"), [
            "BEGIN:VCALENDAR", "PRODID:-//Posthorn//Webmail//EN", "VERSION:2.0", "METHOD:REPLY", *zone, "BEGIN:VEVENT",
            "UID:horn-1", *echoed, "DTSTAMP:20270101T000000Z",
            'ATTENDEE;PARTSTAT=TENTATIVE;CN="Lovelace, Ada":MAILTO:Ada@example.org', "END:VEVENT", "END:VCALENDAR", ""])
