"""docs/office.md works as it is written, with the office behind a router that forwards no port and blocks port 25."""

import os
import re
import unittest

from case import ADA, PASSWORDS
from namespaces import inside, ip
from nodes import until
from support.nat_site import OFFICE, ROUTER_INSIDE, SHARED, enable_forwarding, nft
from support.office_router import Dnsmasq
from support.rented_hosts import ADDRESS, Internet
from support.tutorial import ROOT, YOU, Reader, as_lines, letter

PAGE = ROOT / "docs" / "office.md"
ROUTER = "192.0.2.50"
FIREWALL = """table ip router {
    chain leaving { type nat hook postrouting priority srcnat; oifname "wire" masquerade
    }
    chain passing { type filter hook forward priority filter; oifname "wire" tcp dport 25 drop
    }
}"""


class OfficeReader(Reader):
    def publish_the_records(self):
        self.internet.add_records(self.hosts["cloud"].run("posthorn dns --zone --missing example.org", check=False).stdout)

    def connect_the_office(self):
        router = f"posthorn-{os.getpid()}-router"
        office = self.hosts["office"] = self.internet.rent(OFFICE)
        ip("netns", "add", router)
        self.internet.ends.callback(ip, "netns", "delete", router)
        ip("link", "add", "router", "master", "switch", "up", "type", "veth", "peer", "name", "wire", "netns", router)
        ip("link", "set", OFFICE, "netns", router)  # the other end of the office's wire
        with inside(f"/run/netns/{router}"):
            enable_forwarding()
            for device, address in (("wire", ROUTER), (OFFICE, ROUTER_INSIDE)):
                ip("link", "set", device, "up")
                ip("address", "add", f"{address}/24", "dev", device)
        nft(router, FIREWALL)
        self.dnsmasq = Dnsmasq(router, self.internet.folder, ROUTER_INSIDE, ADDRESS)
        self.internet.ends.callback(self.dnsmasq.stop)
        self.dnsmasq.restart()
        office.run(f"ip route add default via {ROUTER_INSIDE} && echo nameserver {ROUTER_INSIDE} >/etc/resolv.conf")

    def configure_the_router(self):
        office = self.hosts["office"]
        until("the office has its certificate", seconds=240,
              condition=lambda: '"certified": true' in office.run("posthorn status --json", check=False).stdout)
        self.dnsmasq.restart(*(line for line in as_lines("".join(self.outputs)) if re.fullmatch(r"[\w-]+=\S+", line)))
        until("the entry is right",
              lambda: f"{SHARED} at {OFFICE} (right)" in office.run("posthorn status", check=False).stdout)
        self.await_in_office("Re:")

    def await_in_office(self, word):
        line = f"curl --silent --show-error --user '{ADA}:{PASSWORDS[ADA]}' 'imaps://{SHARED}/INBOX?SUBJECT%20{word}'"
        until(f"a client in the office finds {word}", lambda: re.search(r"SEARCH \d", self.hosts["office"].run(line).stdout))

    def reply_to_the_test_message(self):
        self.internet.provider.wait(1)
        self.write("Re: Test")

    def write_through_the_gateway(self):
        self.write("Gateway")
        self.await_in_office("Gateway")

    def write(self, subject):
        self.send_from_provider(letter(YOU, ADA, subject, "Hello."))


class OfficeGuide(unittest.TestCase):
    def test_each_command_prints_what_the_page_shows(self):
        with Internet() as internet:
            reader = OfficeReader(internet, PAGE.read_text())
            reader.follow()
        self.assertEqual(list(reader.hosts), ["cloud", "office"])
