"""Mailboxes that an older release stored with decomposed accents (NFD) get names that clients can open."""

import base64
import re
import unittest

from case import ADA, message
from nodes import until
from support.snapshots import OldSite

COMPOSED = ("Büro", "Büro/Verträge", "한글", "Café", "Café (2)", "Café (2)/Menu")


def utf7(name):
    """Returns the name as an IMAP client sends it (RFC 3501 5.1.3)."""
    def shifted(run):
        return "&" + base64.b64encode(run[0].encode("utf-16-be"), b"+,").decode().rstrip("=") + "-"

    return '"' + re.sub("[^ -~]+", shifted, name) + '"'


def listed(member, command):
    """The names with accents that LIST or LSUB shows."""
    client = member.imap()
    try:
        names = (line.decode().split(' "/" ')[1].strip('"') for line in getattr(client, command)()[1] if line)
        return {f'"{name}"' for name in names if "&" in name}
    finally:
        client.shutdown()


class DecomposedNames(unittest.TestCase):
    """The old release has imported a mailbox of each name, with one message that has the name's number as its subject."""

    def setUp(self):
        self.site = self.enterContext(OldSite("format-3/decomposed"))
        self.north, self.south = self.site.members

    def expect_composed(self, member):
        wanted = {utf7(name) for name in COMPOSED}
        until(lambda: f"{member.name} lists {wanted}: {listed(member, 'list')}, {listed(member, 'lsub')}",
              lambda: listed(member, "list") == listed(member, "lsub") == wanted)
        for number, name in enumerate(COMPOSED):
            self.assertEqual(member.names(mailbox=utf7(name)), {1: str(number)}, name)

    def test_an_upgrade_repairs_them_before_anybody_logs_in(self):
        north, source = self.north, self.north.folder / "eml"
        self.site.start(north)
        until("the repair is logged", lambda: north.log().count("mailbox-name-repaired") == 4)
        self.expect_composed(north)
        for number, name in enumerate(self.site.expected["names"]):
            (source / name).mkdir(parents=True)
            (source / name / "a.eml").write_bytes(message(str(number)))
        self.assertRegex(north.cli("import", "eml", str(source), "--user", ADA).stdout, r"all +6 +6 +0 +0 +0")

    def test_repairs_on_both_sides_of_a_partition_merge(self):
        self.site.sever(self.north, self.south)
        for member in self.north, self.south:
            self.site.start(member)
            self.expect_composed(member)
        self.site.heal_now(self.north, self.south)
        self.site.settle(messages=len(COMPOSED))
        self.expect_composed(self.north)


if __name__ == "__main__":
    unittest.main()
