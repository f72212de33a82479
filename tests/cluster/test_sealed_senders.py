"""What servers keep readable of a sealed user's new mail, and for how long."""

import pathlib
import subprocess
import unittest

from case import BOB, message
from nodes import Cluster, Member, until
from support import backups
from support.clock_offset import Later
from support.sealing import label_keys, seal
from support.shared_pieces import files_with

MANUAL = pathlib.Path(__file__).resolve().parents[2] / "docs" / "reference" / "sealing.md"


class LabelKeys(unittest.TestCase):
    def setUp(self):
        self.later = self.enterContext(Later(waits=True))
        self.cluster = self.enterContext(
            Cluster("north", "south", make=lambda name: Member(name, serve_env=self.later.env)))
        self.north, self.south = self.cluster.members
        self.assertEqual(len(label_keys(self.north)), 1)
        self.recovery_key = seal(self.north)
        self.north.deliver(message("first"))
        until("each has both keys", lambda: all(len(label_keys(node)) == 2 for node in self.cluster.members))
        self.keys = set(label_keys(self.south))

    def test_a_key_is_erased_after_two_weeks(self):
        self.later.go_on(15 * 86400)
        self.north.deliver(message("second"))

        def is_removed():
            for _ in range(20):  # in steps that the link survives
                self.later.go_on(3)
                self.north.links()
            return not any(self.keys & set(label_keys(node)) for node in self.cluster.members)

        until("the keys are removed", is_removed, 240)
        for node in self.cluster.members:
            node.stop()
            node.start()
            self.cluster.wait_for_link(self.north, self.south)
            self.assertEqual([path for key in self.keys for path in files_with(node, key)], [])
        self.assertEqual(sorted(self.south.names().values()), ["first", "second"])

    def test_a_laptop_gives_its_key_to_the_servers_and_gets_none(self):
        seal(self.north, BOB)
        laptop = Member("laptop")
        self.cluster.members.append(laptop)
        self.cluster.join(laptop, self.north, grants=(BOB,))
        until("south has its key", lambda: label_keys(laptop)[-1] in label_keys(self.south))
        laptop.stop()
        self.assertEqual([path for key in self.keys for path in files_with(laptop, key)], [])

    def test_status_warns_while_the_keys_cannot_be_stored(self):
        obstacle = self.north.data / "label-keys.tmp"
        obstacle.mkdir()
        self.later.go_on(8 * 86400)
        self.north.deliver(message("second"))
        until("the log tells", lambda: "keys of sender labels" in self.north.log())
        self.later.go_on(60)
        self.assertIn("label-keys", until("status tells", lambda: self.north.health().get("sealing-stalled"))["problem"])
        obstacle.rmdir()
        until("the warning ends", lambda: "sealing-stalled" not in self.north.health())
        self.assertNotIn(label_keys(self.north)[-1], self.keys)

    def test_a_backup_has_no_key_and_age_reads_its_labelled_mail(self):
        place = backups.Place(self)
        place.begin(self.north)
        self.north.cli("backup", "run")
        [run] = place.files(".refs.age")
        repository = place.restore(run)
        everything = backups.git(repository, "cat-file", "--batch-all-objects", "--batch")
        self.assertEqual([key for key in self.keys if key in everything], [])
        self.assertIn(b"\n-> posthorn-sender ", everything)
        self.assertNotIn(b"sender@example.net", everything)
        (place.path / "recovery.txt").write_text(f"{self.recovery_key}\n")
        recipe = MANUAL.read_text().partition("\n## Reading mail without Posthorn\n")[2].partition("\n## ")[0]
        steps = "\n".join(line[4:] for line in recipe.splitlines() if line.startswith("    "))
        subprocess.run(["sh", "-ec", steps], cwd=repository, env={"HOME": str(place.path), "PATH": "/usr/bin:/bin"},
                       check=True)
        [mail] = (place.path / "mail").iterdir()
        self.assertIn(b"Subject: first", mail.read_bytes())


if __name__ == "__main__":
    unittest.main()
