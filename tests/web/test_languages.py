"""The pages in the browser's language."""

import functools
import json
import pathlib
import shutil
import subprocess
import unittest

from case import ADA, message
from nodes import Cluster
from test_pages import MODULES, Flow, make, url_of

WEB = pathlib.Path(__file__).parents[2] / "web"
LOCALES = {"de-CH": "de", "fr-CA": "fr", "es-MX": "es"}


class Languages(unittest.TestCase):
    def test_every_text_is_translated(self):
        done = subprocess.run([WEB / "catalogues"], capture_output=True, text=True, check=False)
        self.assertEqual((done.returncode, done.stdout, done.stderr), (0, "", ""))

    @unittest.skipUnless(shutil.which("chromium") and shutil.which("node"), "chromium or node is not installed")
    @unittest.skipUnless(MODULES.is_dir(), "playwright-core is not installed: npm ci --prefix web")
    def test_the_browser_chooses_the_language(self):
        node = self.enterContext(Cluster("north", make=make)).members[0]
        node.cli("user", "set", ADA, "--admin", "on")
        node.deliver(message("hello"))
        paths = {locale: str(WEB / "src" / "locales" / f"{language}.json") for locale, language in LOCALES.items()}
        self.assertEqual(json.loads(pathlib.Path(paths["de-CH"]).read_text())["Inbox"], "Posteingang")
        Flow("languages", url_of(node, "mail/"), catalogues=paths).run()

    @unittest.skipUnless(shutil.which("chromium") and shutil.which("node"), "chromium or node is not installed")
    @unittest.skipUnless(MODULES.is_dir(), "playwright-core is not installed: npm ci --prefix web")
    def test_refusals_of_the_node_are_translated(self):
        limited = functools.partial(make, settings="limits { message_max = 1M }\n")
        node = self.enterContext(Cluster("north", make=limited)).members[0]
        node.cli("user", "set", ADA, "--admin", "on")
        node.cli("config", "set", "expire", "Trash 30 days", "Sent never")
        Flow("refusals", url_of(node, "mail/")).run()
        self.assertRegex(node.cli("config", "get", "expire").stdout, r"Trash 30 days\W+Sent never\W+Drafts 90 days")
