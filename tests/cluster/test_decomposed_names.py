"""Mailboxes that an older release stored with decomposed accents (NFD) get names that clients can open."""

import base64
import re
import unicodedata
import unittest

from case import ADA, message
from nodes import Cluster, Member, until
from support.old_mail import upgrade
from support.old_releases import FORMAT_3, older_program


def nfd(name):
    return unicodedata.normalize("NFD", name)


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
    def enter(self, *names):
        old = older_program(FORMAT_3)
        self.cluster = self.enterContext(Cluster(*names, make=lambda name: Member(name, posthorn=old)))
        return self.cluster.members

    def bring(self, member, *names):
        """Imports a mailbox of each name, with one message that has its number as the subject."""
        for number, name in enumerate(names):
            (member.folder / "eml" / name).mkdir(parents=True)
            (member.folder / "eml" / name / "a.eml").write_bytes(message(str(number)))
        return member.cli("import", "eml", str(member.folder / "eml"), "--user", ADA)

    def expect(self, member, *names):
        wanted = {utf7(name) for name in names}
        until(lambda: f"{member.name} lists {wanted}: {listed(member, 'list')}, {listed(member, 'lsub')}",
              lambda: listed(member, "list") == listed(member, "lsub") == wanted)
        for number, name in enumerate(names):
            self.assertEqual(member.names(mailbox=utf7(name)), {1: str(number)}, name)

    def test_an_upgrade_repairs_them_before_anybody_logs_in(self):
        north, = self.enter("north")
        self.bring(north, nfd("Büro"), nfd("Büro/Verträge"), nfd("한글"), "Café", nfd("Café"), nfd("Café/Menu"))
        upgrade(north)
        until("the repair is logged", lambda: north.log().count("mailbox-name-repaired") == 4)
        self.expect(north, "Büro", "Büro/Verträge", "한글", "Café", "Café (2)", "Café (2)/Menu")
        self.assertRegex(north.cli("import", "eml", str(north.folder / "eml"), "--user", ADA).stdout, r"all +6 +6 +0 +0 +0")

    def test_what_an_older_node_makes_is_repaired_there_too(self):
        north, south = self.enter("north", "south")
        upgrade(south)
        self.cluster.cut(north, south)  # the older import fails if its mailbox is renamed while it runs
        self.bring(north, nfd("Büro"))
        self.cluster.heal_now(south, north)
        for member in south, north:
            self.expect(member, "Büro")

    def test_repairs_on_both_sides_of_a_partition_merge(self):
        north, south = self.enter("north", "south")
        self.bring(north, "Café", nfd("Café"))
        until("south has the subscriptions", lambda: len(listed(south, "lsub")) == 2)
        self.cluster.cut(north, south)
        for member in north, south:
            upgrade(member)
        for member in north, south:
            self.expect(member, "Café", "Café (2)")
        self.cluster.heal_now(north, south)
        self.cluster.settle(messages=2)
        self.expect(north, "Café", "Café (2)")


if __name__ == "__main__":
    unittest.main()
