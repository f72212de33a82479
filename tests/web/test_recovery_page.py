"""The console's task "Finish the recovery", in a real browser (see test_pages.py)."""

import shutil
import unittest

from case import ADA
from nodes import Cluster, Member
from support.backups import Place
from support.recovery import lose, recover, status
from test_pages import MODULES, Flow, make


@unittest.skipUnless(shutil.which("chromium") and shutil.which("node"), "chromium or node is not installed")
@unittest.skipUnless(MODULES.is_dir(), "playwright-core is not installed: npm ci --prefix web")
class RecoveryPage(unittest.TestCase):
    def test_the_link_leads_to_the_steps_that_remain(self):
        cluster = self.enterContext(Cluster("north", make=make))
        north, laptop, place = cluster.members[0], Member("laptop"), Place(self)
        cluster.members.append(laptop)
        cluster.join(laptop, north, grants=(ADA,))
        north.cli("user", "set", ADA, "--admin", "on")
        place.begin(north)
        north.cli("backup", "run")
        laptop.stop()
        lose(north)
        north.settings = "undo = 5\n"
        north.write_conf()
        recover(north, place)
        north.start()

        link = recover(north, place).stdout.split()[-1]
        Flow("recovery", link).run(start_laptop=laptop.start)
        self.assertIsNone(status(north))
