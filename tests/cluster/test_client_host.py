"""`client_host`: mail clients are given one name for all servers, and every server has it in its certificate."""

import contextlib
import functools
import http.client
import json
import ssl
import unittest

import namespaces
from case import ADA, CLIENT_S
from nodes import Cluster, until
from support.acme_server import AcmeServer, is_here, names, new_folder, settings
from support.ca import Authority
from support.clock_offset import Later
from support.dns_providers import Knot, private_network
from support.public_member import ADDRESSES, PORTS, PublicMember

DOMAIN, NAME = "example.org", "mail.example.org"
PAGES = ("/mail/config-v1.1.xml", "/autodiscover/autodiscover.xml", "/mail/profile.mobileconfig")


def setUpModule():
    if refusal := namespaces.refusal():
        raise unittest.SkipTest(refusal)
    unittest.enterModuleContext(private_network())


def page(node, path):
    client = http.client.HTTPSConnection(node.address, timeout=CLIENT_S, context=ssl._create_unverified_context())
    with contextlib.closing(client):
        client.request("GET", f"{path}?emailaddress={ADA}")
        return client.getresponse().read().decode()


class Case(unittest.TestCase):
    def setUp(self):
        self.later = self.enterContext(Later())
        self.knot = self.enterContext(Knot(DOMAIN, later=self.later))
        for name, address in ADDRESSES.items():
            self.knot.add(f"{name}.{DOMAIN}", "A", address)

    def start(self, *members, public=tuple(PORTS), more=""):
        make = functools.partial(PublicMember, public=public, settings=self.knot.setting + more, serve_env=self.later.env)
        return self.enterContext(Cluster(*members, make=make)).members


class Name(Case):
    def test_two_servers_get_advice_and_then_hand_out_one_name(self):
        north, south = self.start("north", "south")
        self.assertIn(f">south.{DOMAIN}<", page(south, PAGES[0]))
        self.assertEqual(north.health()["no-client-host"]["severity"], "advice")
        north.cli("config", "set", "client_host", f"north.{DOMAIN}")
        self.assertIn("no-client-host", north.health())

        north.cli("config", "set", "client_host", " Mail.Example.ORG. ")
        until("south has the name", lambda: f">{NAME}<" in page(south, PAGES[0]))
        for node in (north, south):
            self.assertNotIn("no-client-host", node.health())
            self.assertEqual(names(node), {f"{node.name}.{DOMAIN}", NAME})
            for path in PAGES:
                self.assertIn(f">{NAME}<", page(node, path))
                self.assertNotIn(node.name, page(node, path))
        self.assertLessEqual({f"{NAME}. A {north.address}", f"{NAME}. A {south.address}", f"autoconfig.{DOMAIN}. CNAME {NAME}.",
                              f"_imaps._tcp.{DOMAIN}. SRV 0 1 993 {NAME}."},
                             set(north.cli("dns", "--zone", "--missing", DOMAIN, check=False).stdout.splitlines()))

    def test_it_is_a_host_name_that_the_certificate_has(self):
        north, = self.start("north")
        self.assertNotIn("no-client-host", north.health())
        for wrong in ("mail", "192.0.2.1", f"https://{NAME}", f"{NAME}:993", f"*.{DOMAIN}"):
            self.assertIn("must be a host name", north.cli("config", "set", "client_host", wrong, check=False).stderr)
        north.cli("config", "set", "client_host", f"Büro.{DOMAIN}")
        self.assertIn(f">xn--bro-hoa.{DOMAIN}<", page(north, PAGES[0]))

        files = Authority(new_folder(self)).certify(f"north.{DOMAIN}")
        north.cli("certificate", "install", given="".join(file.read_text() for file in files))
        north.cli("config", "set", "client_host", NAME)
        self.assertIn(f">north.{DOMAIN}<", page(north, PAGES[0]))
        self.assertIn(NAME, north.health()["certificate-name-missing"]["problem"])
        north.cli("certificate", "remove")
        self.assertIn(f">{NAME}<", page(north, PAGES[0]))

    def test_an_installed_certificate_must_have_the_names_that_lead_here(self):
        self.knot.add(f"autodiscover.{DOMAIN}", "CNAME", f"north.{DOMAIN}")
        self.knot.add(f"autoconfig.{DOMAIN}", "A", "198.51.100.80")
        north, = self.start("north")
        north.cli("dns", DOMAIN, check=False)
        authority = Authority(new_folder(self))
        for others in ((), (f"autodiscover.{DOMAIN}",)):
            files = authority.certify(f"north.{DOMAIN}", *others)
            north.cli("certificate", "install", given="".join(file.read_text() for file in files))
            self.assertEqual("certificate-name-missing" in north.health(), not others)

    def test_setup_chooses_one_only_for_a_new_site(self):
        node = PublicMember("north", settings=self.knot.setting)
        self.addCleanup(node.__exit__, None, None, None)
        node.write_conf()
        self.assertIn(f"made    {NAME}, ", node.cli("setup", ADA, "--make-password").stdout)
        node.start()
        self.assertIn(NAME, names(node))
        node.cli("config", "unset", "client_host")
        node.cli("setup", ADA)
        self.assertEqual(node.cli("config", "get", "client_host").stdout, "\n")

    def test_a_server_that_has_just_joined_asks_for_no_records_with_its_own_name(self):
        cluster = self.enterContext(Cluster("north", make=functools.partial(PublicMember, settings=self.knot.setting)))
        north, south = cluster.members[0], PublicMember("south", settings=self.knot.setting)
        self.addCleanup(south.__exit__, None, None, None)
        north.cli("config", "set", "client_host", NAME)
        south.write_conf()
        token = north.cli("cluster", "invite", "--address", north.peers).stdout.strip()
        self.assertNotIn("993 south", south.cli("setup", "--join", token).stdout)
        south.start()
        self.assertIn(f"993 {NAME}", south.cli("dns", "--missing", DOMAIN, check=False).stdout)

    def test_a_load_balancer_keeps_the_name(self):
        self.knot.add(NAME, "A", "192.0.2.99")
        north, = self.start("north", more=f"client_host = {NAME}\n")
        self.knot.connect(north, DOMAIN)
        plan = json.loads(north.cli("dns", "publish", DOMAIN, "--json").stdout)
        self.assertEqual([(each["reason"], each["blocking"]) for each in plan["notices"] if each["name"] == NAME],
                         [("conflict", False)])
        self.knot.add(NAME, "A", north.address)
        north.cli("dns", "publish", DOMAIN)
        warning = until("it warns", lambda: north.health().get("dns-publish"))
        self.assertIn("192.0.2.99, which is no server's", warning["problem"])
        self.assertIn((NAME, "A", "192.0.2.99"), self.knot.records())


@unittest.skipUnless(is_here(), "needs Debian's pebble")
class Certificates(Case):
    def start_with_ca(self, listener):
        acme = self.enterContext(AcmeServer(new_folder(self), http_port=80, tls_port=443, resolver_port=self.knot.port))
        nodes = self.start("north", "south", public=("imaps", listener), more=f"client_host = {NAME}\n{settings(acme)}")
        for node in nodes:
            until("it has a certificate for its own name", lambda node=node: "certificate-new" in node.log())
            self.assertEqual(names(node), {f"{node.name}.{DOMAIN}"})
        return nodes

    def check_both_get_the_name(self, nodes):
        for node in nodes:
            until("it has the shared name", lambda node=node: NAME in names(node), seconds=180)
            self.assertNotRegex(node.log(), "certificate-(name-)?failed")

    def test_a_server_proves_the_name_at_another_and_is_listed_only_then(self):
        north, south = self.start_with_ca("http")
        self.knot.connect(north, DOMAIN)
        north.cli("dns", "publish", DOMAIN)
        self.later.go_on(61)
        self.check_both_get_the_name((north, south))
        until("south lists itself", lambda: f"dns-published name={NAME}" in south.log())
        self.assertLess(south.log().rindex("certificate-new"), south.log().index(f"dns-published name={NAME}"))

    def check_turns(self, nodes):
        self.later.go_on(61)
        until("one has the shared name", lambda: any(NAME in names(node) for node in nodes), seconds=180)
        self.later.go_on(61)
        self.check_both_get_the_name(nodes)

    def test_without_port_80_the_servers_take_turns(self):
        nodes = self.start_with_ca("https")
        self.knot.add(NAME, "A", nodes[1].address)
        self.check_turns(nodes)

    def test_by_dns_01_they_take_turns_too(self):
        north, south = self.start_with_ca("http")
        self.knot.connect(north, DOMAIN)
        north.cli("config", "set", "tls.acme_dns", "yes")
        until("south has the setting", lambda: "key=tls.acme_dns" in south.log())
        self.check_turns((north, south))
