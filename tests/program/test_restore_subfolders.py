"""--folder selects a folder with its subfolders, for every command that brings mail back."""

from case import ADA
from program.test_deleted import deleted
from program.test_restore import RestoreCase, now
from support.backups import Place

LEVELS = ("", "/2026", "/2026/Q1")


class Subfolders(RestoreCase):
    def make_tree(self, top):
        """Each folder has one message, named after it.  The last one only begins like the top."""
        folders = [top + level for level in LEVELS] + [top + "-old"]
        for folder in folders:
            self.ok(self.imap().create(folder))
            self.bring(folder, mailbox=folder)
        return folders

    def empty(self, folders):
        for folder in folders:
            self.do(folder, "EXPUNGE", folder)

    def assert_tree(self, top, into):
        self.assertEqual([list(self.shown(into + level)) for level in LEVELS], [[top + level] for level in LEVELS])
        self.assertEqual(self.select(self.imap(), top + "-old"), 0)

    def test_restore(self):
        folders = self.make_tree("Plans")
        then = now()
        self.empty(folders)
        said = self.restore("--at", then, "--folder", "Plans", "--into", "Back")
        self.assert_tree("Plans", "Back")
        self.assertIn("Other mail that was in Plans or its subfolders", said)
        self.assertIsNone(self.shown("Back-old"))
        self.restore("--at", then, "--folder", "Plans/", "--into", "Plans")
        self.assert_tree("Plans", "Plans")

    def test_undelete_but_not_by_uid(self):
        folders = self.make_tree("Bills")
        self.empty(folders)
        self.assertCountEqual([folder for folder, _, _ in deleted(self.node, "--folder", "Bills")], folders[:3])
        self.assertEqual(self.node.cli("undelete", ADA, "--folder", "Bills", "1").stdout, "1 message is back in Bills\n")
        self.node.cli("undelete", ADA, "--folder", "Bills")
        self.assert_tree("Bills", "Bills")

    def test_backup_restore(self):
        folders = self.make_tree("Deals")
        place = Place(self)
        place.begin(self.node)
        self.node.cli("backup", "run")
        self.empty(folders)
        words = ("backup", "restore", ADA, "--key-stdin", "--folder", "Deals", "--into", "Saved")
        self.node.cli(*words, given=place.key)
        self.assert_tree("Deals", "Saved")
        self.assertIn("this folder and its subfolders", self.node.cli(*words, given=place.key).stdout)
