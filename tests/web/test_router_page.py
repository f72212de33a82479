"""The router entry in the admin console, and webmail in an office without the Internet, in a real browser."""

import shlex
import shutil
import unittest

from case import ADA
from nodes import until
from support.nat_site import SHARED
from support.office_router import RoutedSite
from test_pages import MODULES, Flow


@unittest.skipUnless(shutil.which("chromium") and shutil.which("node"), "chromium or node is not installed")
@unittest.skipUnless(MODULES.is_dir(), "playwright-core is not installed: npm ci --prefix web")
class RouterPage(unittest.TestCase):
    def test_the_entry_from_the_rented_servers_console_keeps_webmail_working(self):
        with RoutedSite() as site:
            site.cloud.cli("user", "set", ADA, "--admin", "on")
            chromium = site.outside.folder / "chromium"
            chromium.write_text(f'#!/bin/sh\nexec {shlex.join(site.in_office)} chromium "$@"\n')
            chromium.chmod(0o755)
            Flow("router_entry", "https://cloud.example.org/admin/", chromium=str(chromium), usesDns=True,
                 webmail=f"https://{SHARED}/mail/").run(
                enter=site.dnsmasq.restart, cut=site.cut_uplink,
                receive=lambda: until("the office has the message", lambda: "Lunch" in site.office.names().values()))
