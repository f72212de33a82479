"""vdirsyncer, which compares lists of ETags, with an account at two nodes."""

import json
import pathlib
import tempfile
import unittest

from case import ADA, BOB, PASSWORDS, needs, run_client
from nodes import Cluster, Member, until
from support.dav import Dav, card, event
from support.dav_office import fields, furnish, titles

PAIR = """
[pair {kind}]
a = "{kind}_here"
b = "{kind}_there"
collections = ["from b"]
metadata = ["displayname"]

[storage {kind}_here]
type = "filesystem"
path = "{folder}/{kind}"
fileext = "{suffix}"

[storage {kind}_there]
type = "{kind}"
url = "http://127.0.0.1:{port}/"
username = "{user}"
password = "{password}"
"""


class Device:
    """A computer that keeps a copy of Ada's collections, from one node."""

    def __init__(self, folder, node):
        self.folder = pathlib.Path(folder)
        self.config = self.folder / "config"
        pairs = (PAIR.format(kind=kind, suffix=suffix, folder=folder, port=node.port["http"], user=ADA, password=PASSWORDS[ADA])
                 for kind, suffix in (("caldav", ".ics"), ("carddav", ".vcf")))
        self.config.write_text(f"[general]\nstatus_path = {json.dumps(f'{folder}/status')}\n{''.join(pairs)}")
        self.run("discover", given=b"y\n" * 10)
        self.calendar, self.contacts = self.folder / "caldav/default", self.folder / "carddav/default"

    def run(self, command, given=None):
        run_client("vdirsyncer", "--config", self.config, command, given=given)

    def file_of(self, uid):
        return next(path for path in self.folder.glob("*dav/*/*.*") if fields(path.read_text())["UID"] == uid)

    def write(self, path, text):
        """Replaces the file, so that vdirsyncer sees a change also within one tick of the clock."""
        (self.folder / "new").write_bytes(text.encode())
        (self.folder / "new").replace(path)

    def contents(self):
        """Returns {UID: fields}."""
        found = (fields(path.read_text()) for path in self.folder.glob("*dav/*/*.*"))
        return {each["UID"]: each for each in found}


@needs("vdirsyncer")
class Vdirsyncer(unittest.TestCase):
    def settle(self):
        north, south = (Dav(member) for member in self.cluster.members)
        until("both nodes show the same", lambda: north.collections() == south.collections() and all(
            north.etags(path) == south.etags(path) for path in north.collections()))

    def test_two_devices_at_two_nodes_stay_in_step_through_a_partition(self):
        self.cluster = self.enterContext(Cluster("north", "south", make=lambda name: Member(name, listeners=("http", "https"))))
        north, south = self.cluster.members
        furnish(north)
        self.settle()
        desktop, laptop = (Device(self.enterContext(tempfile.TemporaryDirectory()), node) for node in (north, south))

        desktop.run("metasync")
        self.assertCountEqual([path.read_text() for path in desktop.folder.glob("*/*/displayname")],
                              Dav(north).collections().values())
        self.assertEqual(len(list(laptop.folder.glob("*dav/*"))), 6)
        desktop.write(desktop.calendar / "a.ics", event("review", location="Köln"))
        desktop.write(desktop.contacts / "a.vcf", card("grace", fn="Grace Hopper"))
        desktop.run("sync")
        self.assertEqual(titles(Dav(north), Dav(north).calendar), ["old", "review"])
        self.settle()
        laptop.run("sync")
        self.assertLessEqual({"old", "review", "grace", "standup"}, set(laptop.contents()))
        self.assertIn(BOB, [each.get("EMAIL") for each in laptop.contents().values()])

        self.cluster.cut(north, south)
        desktop.write(desktop.file_of("review"),
                      event("review", location="Köln", dtstart="20270105T090000Z", dtend="20270105T100000Z"))
        desktop.write(desktop.file_of("grace"), card("grace", fn="Grace Hopper", tel="+1 555 0100"))
        laptop.write(laptop.file_of("review"), event("review", location="Bonn"))
        laptop.write(laptop.file_of("grace"), card("grace", fn="Grace Hopper", email="grace@example.net"))
        for folder in (laptop.calendar, laptop.contacts):
            next(folder.glob("old.*")).unlink()
        for device in (desktop, laptop):
            device.run("sync")
        self.cluster.heal_now(north, south)
        self.settle()

        for device in (desktop, laptop):
            device.run("sync")
            found = device.contents()
            self.assertEqual((found["review"]["DTSTART"], found["review"]["LOCATION"]), ("20270105T090000Z", "Bonn"))
            self.assertEqual((found["grace"]["TEL"], found["grace"]["EMAIL"]), ("+1 555 0100", "grace@example.net"))
            self.assertNotIn("old", found)
        self.assertEqual(desktop.contents(), laptop.contents())
