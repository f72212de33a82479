"""The addresses that a node sends from: what `posthorn dns` asks for, and which of them the queue uses."""

import functools
import ipaddress
import json
import unittest

import namespaces
from nodes import Cluster, until
from support.internet import Outside
from support.relay import Relay
from support.sending_node import EVE, Sender, letter

OWN4, OWN6, NAT = "192.0.2.4", "2001:db8::6", "10.0.0.4"
OTHER6 = "2001:db8:ff::7"  # a local destination is its own source
PTR4, PTR6, OTHER_PTR = (ipaddress.ip_address(address).reverse_pointer for address in (OWN4, OWN6, OTHER6))
HOST = f'@ MX 10 north\n@ TXT "v=spf1 mx -all"\nnorth A {OWN4}\n'
AAAA = f"north AAAA {OWN6}\n"
ZONES = {"example.net": "@ MX 10 mx\nmx A 127.0.0.2\nmx AAAA ::1\nsix AAAA ::1\n",
         "routed.example": f"@ A 127.0.0.2\n@ AAAA {OTHER6}\n", OTHER_PTR: "",
         "example.org": "", PTR4: "", PTR6: ""}
GREYLISTED, NO_PTR = "451 4.7.1 greylisted", "550 5.7.25 no reverse DNS"


class PublicSender(Sender):
    def conf_text(self):
        return super().conf_text().replace(f"127.0.0.1:{self.port['imaps']}", f"0.0.0.0:{self.port['imaps']}")


class SourceAddress(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.outside = cls.enterClassContext(Outside(ZONES))
        for address in (OWN4, NAT, OWN6):
            namespaces.add_address(address)
        namespaces.ip("-6", "route", "add", "default", "dev", "lo")

    def publish(self, more="", ptr4="north", ptr6=None):
        self.outside.publish("example.org", HOST + more)
        for zone, name in ((PTR4, ptr4), (PTR6, ptr6)):
            self.outside.publish(zone, f"@ PTR {name}.example.org.\n" if name else "")

    def start(self, source=OWN4):
        namespaces.ip("route", "replace", "default", "dev", "lo", "src", source)
        self.four, self.six = (self.enterContext(Relay(port=25, host=host)) for host in ("127.0.0.2", "::1"))
        make = functools.partial(PublicSender, settings=self.outside.node["settings"])
        self.node = self.enterContext(Cluster("north", make=make)).members[0]

    def wanted(self):
        listed = json.loads(self.node.cli("dns", "--json", "--missing", "example.org", check=False).stdout)
        return [(e["group"], e["name"], e["value"]) for e in listed
                if not e["name"].startswith("_") and "DKIM" not in e["purpose"]]

    def assert_ipv6_is_avoided(self, to=EVE):
        self.four.answers["RCPT"] = [GREYLISTED]
        self.node.send(letter("patient"), to=[to])
        self.assertIn("greylisted", self.node.deferred(to)["text"])
        self.assertEqual(self.six.connections, 0)

    def test_dns_and_status_name_what_each_address_lacks(self):
        self.publish()
        self.start()
        address = ("better", "north.example.org", OWN6)
        self.assertEqual(self.wanted(), [("better", PTR6, "north.example.org"), address])
        until("it is a finding", lambda: OWN6 in self.node.health().get("dns-source", {}).get("problem", ""))
        self.publish(ptr6="north")
        self.assertEqual(self.wanted(), [address])
        self.publish(f"out AAAA {OWN6}\n", ptr6="out")
        self.assertEqual(self.wanted(), [("better", "example.org", f"v=spf1 ip6:{OWN6} mx -all")])
        self.node.cli("config", "set", "outbound_ip", "ipv6")
        self.assertEqual(self.wanted()[0][0], "needed")
        self.node.cli("config", "set", "outbound_ip", "ipv4")
        self.assertEqual(self.wanted(), [])
        until("the finding is gone", lambda: "dns-source" not in self.node.health())

    def test_ipv6_without_ptr_is_used_only_where_nothing_else_leads(self):
        self.publish(AAAA)
        self.start()
        self.assert_ipv6_is_avoided()
        self.six.answers["MAIL"] = [NO_PTR]
        self.node.send(letter("strict"), to=["eve@six.example.net"])
        self.assertIn("our IPv6 address was refused", self.node.deferred("eve@six.example.net")["text"])
        self.node.send(letter("lenient"), to=["kim@six.example.net"])
        self.six.wait(1)

    def test_ipv6_without_spf_is_avoided_behind_nat_too(self):
        self.publish(f"out AAAA {OWN6}\n", ptr6="out")
        self.start(source=NAT)
        self.assert_ipv6_is_avoided()

    def test_the_address_of_a_specific_route_is_checked_too(self):
        namespaces.add_address(OTHER6)
        self.addCleanup(namespaces.ip, "address", "del", f"{OTHER6}/128", "dev", "lo")
        self.publish(AAAA, ptr6="north")
        self.start()
        self.assertEqual(self.wanted(), [])
        self.six = self.enterContext(Relay(port=25, host=OTHER6))
        self.assert_ipv6_is_avoided("eve@routed.example")
        self.assertIn(("better", OTHER_PTR, "north.example.org"), self.wanted())
        until("it is a finding", lambda: OTHER6 in self.node.health().get("dns-source", {}).get("problem", ""))

    def test_a_good_ipv6_address_follows_a_deferral(self):
        self.publish(AAAA, ptr6="north")
        self.start()
        self.four.answers["RCPT"] = [GREYLISTED]
        self.node.send(letter("second"))
        self.six.wait(1)
        self.four.answers["RCPT"] = [NO_PTR]
        self.node.send(letter("not our fault"))
        self.assertIn(NO_PTR, self.node.bounce("not our fault"))

    def test_a_faulty_ipv4_address_is_the_last_resort(self):
        self.publish(AAAA, ptr4=None, ptr6="north")
        self.start()
        self.six.answers["CONNECT"] = ["421 4.3.2 out of order"]
        self.four.answers["RCPT"] = [NO_PTR]
        self.node.send(letter("by IPv6"))
        self.assertIn("our IPv4 address was refused", self.node.deferred(EVE)["text"])
        self.node.cli("queue", "retry")
        self.six.wait(1)
        self.assertEqual(self.four.mails, [])

    def test_the_only_address_waits_for_its_ptr_record(self):
        self.publish(ptr4=None)
        self.start()
        for i, reply in enumerate(("550 5.7.1 Client host rejected: cannot find your hostname, [192.0.2.4]", "550 No rDNS",
                                   "554 Bad DNS PTR resource record", "550 Reverse lookup failed")):
            self.four.answers["RCPT"] = [reply]
            self.node.send(letter(reply), to=[f"u{i}@example.net"])
            self.assertIn(reply, self.node.deferred(f"u{i}@example.net")["text"])


if __name__ == "__main__":
    unittest.main()
