"""Headless Thunderbird, given only the node's address: finds calendars and address books, and syncs both ways."""

import urllib.parse

from case import ADA, BOB, PASSWORDS, needs
from nodes import until
from support import thunderbird_dav as scripts
from support.dav import card, event
from support.dav_office import OfficeCase, titles
from support.marionette import Marionette


@needs("thunderbird")
class Thunderbird(OfficeCase):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.program = cls.enterClassContext(Marionette("thunderbird", cls.node.folder / "thunderbird", **scripts.SETTINGS))
        cls.found = cls.do(scripts.DISCOVER, "none", f"http://127.0.0.1:{cls.node.port['http']}/", ADA, PASSWORDS[ADA])

    @classmethod
    def do(cls, script, path, *words):
        return cls.program.run(scripts.HELPERS + script, path, *words)

    def wait_for_items(self, path, *expected):
        until(lambda: f"Thunderbird shows {expected}: {self.do(scripts.ITEMS, path)}",
              lambda: sorted(self.do(scripts.ITEMS, path)) == list(expected))

    def wait_for_cards(self, path, *expected):
        until(lambda: f"Thunderbird shows {expected}: {self.do(scripts.CARDS, path)}",
              lambda: sorted(name for name, _ in self.do(scripts.CARDS, path)) == list(expected))

    def wait_for_node(self, path, *expected):
        until(lambda: f"the node has {expected}: {titles(self.dav, path)}", lambda: titles(self.dav, path) == list(expected))

    def test_it_finds_all_collections_and_knows_which_are_read_only(self):
        found = {urllib.parse.unquote(urllib.parse.urlsplit(url).path): (name, is_read_only)
                 for url, name, is_read_only in self.found}
        self.assertEqual(found, {path: (name, path in (self.team, self.directory))
                                 for path, name in (self.calendars | self.address_books).items()})
        self.wait_for_items(self.team, "standup")
        until("Bob is in the directory", lambda: BOB in [address for _, address in self.do(scripts.CARDS, self.directory)])

    def test_it_syncs_events_and_tasks_both_ways(self):
        path = self.dav.calendar
        self.wait_for_items(path, "old")
        self.do(scripts.ADD_ITEM, path, event("mine", rrule="FREQ=WEEKLY"))
        self.do(scripts.ADD_ITEM, path, event("task", "VTODO", dtend=None))
        self.do(scripts.RENAME_ITEM, path, "old", "Grüße <&>")
        self.wait_for_node(path, "Grüße <&>", "mine", "task")

        self.dav.put(path + "theirs.ics", event("theirs"))
        self.dav.put(path + "mine.ics", event("mine", summary="changed"))
        self.dav.delete(path + "old.ics")
        self.wait_for_items(path, "changed", "task", "theirs")
        self.do(scripts.DELETE_ITEM, path, "theirs")
        self.wait_for_node(path, "changed", "task")

    def test_it_syncs_contacts_both_ways(self):
        path = self.dav.contacts
        self.wait_for_cards(path, "old")
        self.do(scripts.ADD_CARD, path, card("mine", version="4.0"))
        self.do(scripts.RENAME_CARD, path, "old", "Grüße <&>")
        self.wait_for_node(path, "Grüße <&>", "mine")

        self.dav.put(path + "theirs.vcf", card("theirs"))
        self.dav.put(path + "mine.vcf", card("mine", fn="changed"))
        self.dav.delete(path + "old.vcf")
        self.do(scripts.SYNC_CARDS, path)
        self.wait_for_cards(path, "changed", "theirs")
        self.do(scripts.DELETE_CARD, path, "theirs")
        self.wait_for_node(path, "changed")
