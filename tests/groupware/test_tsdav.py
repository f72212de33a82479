"""tsdav, a JavaScript library that syncs by token (RFC 6578), given only the node's address."""

import json
import pathlib
import re
import shutil
import subprocess
import unittest

from case import ADA, BOB, PASSWORDS, running
from support.dav import card, event
from support.dav_office import OfficeCase, fields, titles

FOLDER = pathlib.Path(__file__).parents[1] / "clients" / "tsdav"


@unittest.skipUnless(shutil.which("node") and (FOLDER / "node_modules").exists(),
                     "tsdav is not installed: npm ci --prefix tests/clients/tsdav")
class Tsdav(OfficeCase):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.client = cls.enterClassContext(running("node", FOLDER / "session.js", f"http://127.0.0.1:{cls.node.port['http']}/",
                                                   ADA,
                                                   PASSWORDS[ADA], given=subprocess.PIPE, stdout=subprocess.PIPE))

    def ask(self, *words):
        print(json.dumps(words), file=self.client.stdin, flush=True)
        return json.loads(self.client.stdout.readline())

    def check_sync(self, path, suffix, make):
        """make(uid, title) returns a resource."""
        def copy():
            return {name.removesuffix(suffix): fields(text) for name, text in self.ask("sync", path).items()}

        self.assertEqual(list(copy()), ["old"])
        self.assertEqual(self.ask("create", path, "mine" + suffix, make("mine", "Grüße <&>")), 201)
        self.dav.put(f"{path}theirs{suffix}", make("theirs", "first"))
        self.dav.delete(f"{path}old{suffix}")
        self.assertEqual(copy(), {"mine": fields(make("mine", "Grüße <&>")), "theirs": fields(make("theirs", "first"))})

        self.dav.put(f"{path}theirs{suffix}", make("theirs", "second"))
        self.assertEqual(self.ask("update", path, "theirs" + suffix, make("theirs", "third")), 412)
        self.assertEqual(copy()["theirs"], fields(make("theirs", "second")))
        self.assertEqual(self.ask("update", path, "theirs" + suffix, make("theirs", "third")), 204)
        self.assertEqual(self.ask("remove", path, "mine" + suffix), 204)
        self.assertEqual(titles(self.dav, path), ["third"])

    def test_it_finds_all_collections(self):
        self.assertEqual(self.ask("list"), self.calendars | self.address_books)
        self.assertEqual(list(self.ask("sync", self.team)), ["standup.ics"])
        self.assertIn(BOB, [fields(text).get("EMAIL") for text in self.ask("cards", self.directory)])

    def test_it_syncs_events_both_ways(self):
        self.check_sync(self.dav.calendar, ".ics", lambda uid, title: event(uid, summary=title))

    def test_it_syncs_contacts_both_ways(self):
        self.check_sync(self.dav.contacts, ".vcf", lambda uid, title: card(uid, fn=title))

    def test_it_gets_a_series_expanded(self):
        work = self.dav.calendars + "work/"
        self.dav.put(work + "weekly.ics", event("weekly", rrule="FREQ=WEEKLY"))
        text, = self.ask("between", work, "2027-01-10T00:00:00Z", "2027-01-20T00:00:00Z")
        self.assertEqual(re.findall(r"DTSTART:(\w+)", text), ["20270111T090000Z", "20270118T090000Z"])
