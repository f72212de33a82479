"""Servers find out which of them accepts mail, serves clients and sends mail, behind a real NAT."""

import unittest

from nodes import until
from support.clock_offset import Later
from support.nat_site import CLOUD, OFFICE_REVERSE, OTHER_ROUTER, ROUTER, NatSite

NOTHING = {"accepts": "no", "serves": "no", "sends": "no"}
EVERYTHING = {"accepts": "yes", "serves": "yes", "sends": "yes"}
STATIC_ADDRESS = {OFFICE_REVERSE: "100 PTR office.example.org.\n"}


class Office(unittest.TestCase):
    def test_an_office_behind_nat_lacks_all_three_and_nobody_is_blamed(self):
        with NatSite(drops=False) as site:
            site.await_abilities(site.office, **NOTHING)
            site.await_abilities(site.cloud, accepts="unknown", serves="yes", sends="unknown")
            self.assertIn("office.example.org: needs no open port; mail comes and goes through cloud.example.org.",
                          site.cloud.cli("cluster", "status").stdout)

            site.send_from_outside()
            site.await_abilities(site.cloud, accepts="yes")
            self.assertEqual(site.mx.connections, 0)
            for member in site.cluster.members:
                self.assertFalse([name for name in member.health() if "cannot-" in name])
