"""Mail from an office behind NAT, while the disk of either server accepts no write."""

import unittest

from nodes import until
from support.nat_site import CLOUD, NatSite, SiteMember
from support.relay import Halt
from test_disk import build_shim


class FullDisk(unittest.TestCase):
    def setUp(self):
        shim = build_shim(type(self))
        self.folder = shim.parent

        def make(name, serve_env, **more):
            (self.folder / name).touch()
            faults = {"LD_PRELOAD": str(shim), "SHIM_CONTROL": str(self.folder / name)}
            return SiteMember(name, serve_env=serve_env | faults, **more)

        self.site = self.enterContext(NatSite(drops=False, blocks_25=False, make=make))
        self.site.await_abilities(self.site.office, sends="no")

    def fill(self, member, is_full=True):
        (self.folder / member.name).write_text("pwrite ENOSPC create ENOSPC" if is_full else "")

    def assert_left_once_through_the_cloud(self):
        self.site.mx.wait(1, 120)
        until("nothing is queued", lambda: self.site.office.cli("queue", "list", "--json").stdout.strip() == "[]", 120)
        self.assertEqual(self.site.mx.origins, [(CLOUD, "cloud.example.org")])

    def test_a_full_cloud_still_connects(self):
        self.fill(self.site.cloud)
        self.site.submit(self.site.office)
        self.site.mx.wait(1)
        self.fill(self.site.cloud, False)
        self.assert_left_once_through_the_cloud()
        self.site.await_abilities(self.site.cloud, sends="yes")

    def test_an_office_that_cannot_record_the_reply_sends_nothing_again(self):
        halt = Halt("250 2.0.0 taken")
        self.addCleanup(halt.go.set)
        self.site.mx.answers["DATA"] = [halt]
        self.site.submit(self.site.office)
        self.assertTrue(halt.came.wait(60))
        self.fill(self.site.office)
        halt.go.set()
        until("the result cannot be recorded", lambda: " sending-failed " in self.site.office.log())
        self.fill(self.site.office, False)
        self.assert_left_once_through_the_cloud()


if __name__ == "__main__":
    unittest.main()
