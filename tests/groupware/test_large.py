"""A calendar with 50,000 events."""

import re
import tempfile

from case import ADA, NodeCase
from support.corruption import damage_objects, git
from support.dav import Dav, event

EVENTS = 50_000


class Large(NodeCase):
    listeners = ("https",)

    def test_an_idle_sync_reads_no_event(self):
        dav = Dav(self.node)
        with tempfile.NamedTemporaryFile("w", suffix=".ics", newline="") as file:
            file.writelines(event(f"e{number}") for number in range(EVENTS))
            file.flush()
            self.node.cli("import", "ics", ADA, file.name)
        first = dav.sync(dav.calendar)
        self.assertEqual(len(first.changed), EVENTS)
        self.node.cli("checkpoint")
        self.node.stop()
        blobs = git(self.node, "ls-tree", "-r", "--object-only", f"refs/mail/{ADA}").encode()
        contents = git(self.node, "cat-file", "--batch", given=blobs)
        bodies = re.findall(r"^(\w{40}) blob \d+\nMessage-ID: <e", contents, re.M)
        self.assertEqual(len(bodies), EVENTS)
        damage_objects(self.node, *bodies)  # so that reading any of them fails, and is a health finding
        self.node.start()

        self.assertEqual(dav.sync(dav.calendar, first.token), ({}, [], first.token))
        listing = dav.propfind(dav.calendars, "D:sync-token", depth=1)
        self.assertEqual(listing[dav.calendar].text("D:sync-token"), first.token)
        self.assertNotIn("[data-damaged]", self.node.cli("status", check=False).stdout)
        dav.get(dav.calendar + min(first.changed), check=False).expect(500, 503)
        self.assertIn("[data-damaged]", self.node.cli("status", check=False).stdout)
