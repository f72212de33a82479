"""The console's task "Move this site", in a real browser (see test_pages.py)."""

import shutil
import unittest

from case import ADA, message
from nodes import Cluster
from test_pages import MODULES, Flow, make, url_of


@unittest.skipUnless(shutil.which("chromium") and shutil.which("node"), "chromium or node is not installed")
@unittest.skipUnless(MODULES.is_dir(), "playwright-core is not installed: npm ci --prefix web")
class SiteMove(unittest.TestCase):
    def test_an_administrator_moves_the_site(self):
        cluster = self.enterContext(Cluster("north", make=make))
        [north], south = cluster.members, make("south")
        cluster.members.append(south)
        north.cli("user", "set", ADA, "--admin", "on")
        north.cli("route", "add", "local", "--host", "localhost:2526", "--tls", "off")
        north.deliver(message("hello"))

        def join(token):
            south.init()
            south.start()
            south.cli("cluster", "join", "--address", cluster.address(north, south), token)

        Flow("site_move", url_of(north), address=cluster.address(south, north), successor=url_of(south)).run(join=join)
        self.assertEqual(south.links(), {})
        self.assertIn("hello", south.names().values())
