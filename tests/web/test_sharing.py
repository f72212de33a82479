"""Sharing a folder in web mail, in a real browser (see test_pages.py)."""

import shutil
import unittest

from case import ADA, BOB, PASSWORDS, message
from nodes import Cluster
from test_pages import MODULES, Flow, make, url_of


@unittest.skipUnless(shutil.which("chromium") and shutil.which("node"), "chromium or node is not installed")
@unittest.skipUnless(MODULES.is_dir(), "playwright-core is not installed: npm ci --prefix web")
class Sharing(unittest.TestCase):
    def test_a_folder_is_shared_read_and_withdrawn(self):
        node = self.enterContext(Cluster("north", make=make)).members[0]
        with node.reading() as client:
            client.create("Plans")
            client.append("Plans", None, None, message("the budget", "Ten horns.\r\n"))
        node.deliver(message("private"))

        def check_rights(rights):
            self.assertEqual(node.cli("share", "list").stdout, f"{ADA} {BOB} {rights} Plans\n")

        Flow("sharing", url_of(node, "mail/"), other=BOB, password_of_other=PASSWORDS[BOB]).run(check_rights=check_rights)
        self.assertEqual(node.cli("share", "list").stdout, "")
        self.assertEqual([flags for flags, *_ in node.messages(ADA, "Plans").values()], [{b"\\Seen", b"\\Flagged"}])
