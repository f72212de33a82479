"""Debian's python3-caldav, given only the node's address."""

import datetime
import importlib.util
import unittest

from case import ADA, PASSWORDS
from support.dav import event
from support.dav_office import OfficeCase, fields, titles


def day(number):
    return datetime.datetime(2027, 1, number, tzinfo=datetime.UTC)


def summaries(resources):
    return sorted(fields(each.data)["SUMMARY"] for each in resources)


@unittest.skipUnless(importlib.util.find_spec("caldav"), "python3-caldav is not installed")
class PythonCaldav(OfficeCase):
    def setUp(self):
        self.caldav = importlib.import_module("caldav")
        client = self.caldav.DAVClient(f"http://127.0.0.1:{self.node.port['http']}/", username=ADA, password=PASSWORDS[ADA])
        self.principal = self.enterContext(client).principal()
        self.calendar = self.principal.make_calendar("Scratch", "scratch")
        self.addCleanup(self.calendar.delete)
        self.path = self.dav.calendars + "scratch/"

    def test_it_finds_all_calendars(self):
        found = {each.name: each for each in self.principal.calendars()}
        self.assertCountEqual(found, [*self.calendars.values(), "Scratch"])
        self.assertEqual(self.principal.calendar_user_address_set()[0], f"mailto:{ADA}")
        team = found[self.calendars[self.team]]
        self.assertEqual(summaries(team.events()), ["standup"])
        with self.assertRaises(self.caldav.error.AuthorizationError):
            team.save_event(event("intruder"))

    def test_it_finds_the_calendar_of_a_user_whose_address_was_somebody_else_s(self):
        user = "reused@example.org"
        self.node.cli("user", "add", user, "--password-stdin", given="a long secret\n")
        self.node.cli("user", "remove", user, "--with-mail")
        self.node.cli("user", "add", user, "--password-stdin", given="a long secret\n")
        with self.caldav.DAVClient(f"http://127.0.0.1:{self.node.port['http']}/", username=user,
                                   password="a long secret") as client:
            (calendar,) = client.principal().calendars()
            calendar.save_event(event("a"))
            self.assertEqual(len(calendar.events()), 1)

    def test_it_syncs_both_ways(self):
        mine = self.calendar.save_event(event("mine"))
        self.dav.put(self.path + "theirs.ics", event("theirs"))
        copy = self.calendar.objects_by_sync_token(load_objects=True)
        self.assertEqual(summaries(copy), ["mine", "theirs"])

        mine.data = event("mine", summary="Grüße <&>")
        mine.save()
        self.dav.delete(self.path + "theirs.ics")
        self.assertEqual(titles(self.dav, self.path), ["Grüße <&>"])
        changed, removed = copy.sync()
        self.assertEqual((summaries(changed), len(removed), summaries(copy)), (["Grüße <&>"], 1, ["Grüße <&>"]))
        self.assertEqual(copy.sync(), ([], []))

        self.calendar.event_by_uid("mine").delete()
        self.assertEqual(self.dav.etags(self.path), {})

    def test_it_searches_by_time_and_text(self):
        self.calendar.save_event(event("weekly", rrule="FREQ=WEEKLY", categories="Team"))
        self.calendar.save_event(event("once"))
        found = self.calendar.search(start=day(10), end=day(20), event=True, expand=True)
        self.assertEqual([fields(each.data)["DTSTART"] for each in found], ["20270111T090000Z", "20270118T090000Z"])
        self.assertEqual(summaries(self.calendar.search(event=True, category="Team")), ["weekly"])
        busy = self.calendar.freebusy_request(day(10), day(12))
        self.assertEqual(fields(busy.data)["FREEBUSY"], "20270111T090000Z/20270111T100000Z")

    def test_it_keeps_tasks_and_journals(self):
        self.calendar.save_todo(summary="open", due=day(8))
        self.calendar.save_todo(summary="done", status="NEEDS-ACTION").complete()
        self.calendar.save_journal(summary="notes", dtstart=day(4))
        self.assertEqual(summaries(self.calendar.todos()), ["open"])
        self.assertEqual(summaries(self.calendar.todos(include_completed=True)), ["done", "open"])
        self.assertEqual(summaries(self.calendar.journals()), ["notes"])
        self.assertEqual(self.calendar.events(), [])
