"""Servers find out which of them accepts mail, serves clients and sends mail, behind a real NAT."""

import json
import pathlib
import socket
import unittest

from namespaces import ip
from node import program
from nodes import Cluster, until
from support import acme_server
from support.clock_offset import Later
from support.nat_site import CLOUD, DNS, OFFICE_REVERSE, PORTS, ROUTER, SHARED, NatSite, SiteMember
from support.rented_hosts import CA, LetsEncrypt
from support.systemd_host import new_machine

BUILD = pathlib.Path(program()).resolve().parent.parent
UNKNOWN = {"accepts": "unknown", "serves": "unknown", "sends": "unknown"}
NOTHING = {"accepts": "no", "serves": "no", "sends": "no"}
EVERYTHING = {"accepts": "yes", "serves": "yes", "sends": "yes"}
NAMED_ROUTER = {OFFICE_REVERSE: "100 PTR office.example.org.\n"}
ROUTE = "office.example.org: needs no open port; mail comes and goes through cloud.example.org"
INTERVAL_S = 3600  # between rounds, at most


def changes(member):
    return member.log().count(" abilities-changed ")


def errors(member):
    return {name for name, finding in member.health().items() if finding["severity"] == "error"}


class SiteCase(unittest.TestCase):
    def open_site(self, **more):
        self.later = self.enterContext(Later(waits=True))
        self.site = self.enterContext(NatSite(drops=False, serve_env=self.later.env, settings="log = debug\n", **more))
        self.cloud, self.office = self.site.cloud, self.site.office

    def open_able_site(self):
        """The office has a fixed address with reverse DNS, and all ports."""
        self.open_site(joins=False, forwarded=(25, 993), blocks_25=False, zones=NAMED_ROUTER)
        self.site.publish(f"office A {ROUTER}")
        self.site.join()
        for member in (self.cloud, self.office):
            self.site.await_abilities(member, **EVERYTHING)

    def pass_rounds(self, n):
        """Advances the clock until each server has made n more rounds."""
        for _ in range(n):
            before = {member: member.log().count(" abilities-probed") for member in (self.cloud, self.office)}
            self.later.go_on(INTERVAL_S + 1)
            until("both have probed", lambda before=before: all(
                member.log().count(" abilities-probed") > count for member, count in before.items()))


class Office(SiteCase):
    def test_an_office_behind_nat_lacks_all_three_and_nobody_is_blamed(self):
        self.open_site()
        self.site.await_abilities(self.office, **NOTHING)
        self.site.await_abilities(self.cloud, accepts="unknown", serves="yes", sends="unknown")
        self.assertIn(ROUTE, self.cloud.cli("cluster", "status").stdout)
        self.assertEqual(self.site.mx.connections, 0)

        with self.cloud.inside(), socket.create_connection((CLOUD, 25)) as local:
            local.recv(1)
        self.pass_rounds(1)
        self.assertEqual(self.cloud.abilities()["accepts"], "unknown")
        self.site.send_from_outside()
        self.site.submit(self.office)
        self.site.await_abilities(self.cloud, **EVERYTHING)
        self.assertEqual(self.site.mx.origins, [(CLOUD, "cloud.example.org")])
        self.assertEqual(errors(self.cloud) | errors(self.office), set())

    def test_verdicts_outlast_a_restart_and_an_outage_but_not_the_other_server(self):
        self.open_site()
        self.site.await_abilities(self.office, **NOTHING)
        self.site.await_abilities(self.cloud, serves="yes")
        before = changes(self.office), changes(self.cloud)
        self.site.cut_uplink()
        self.office.kill()
        self.assertEqual(self.office.abilities(), NOTHING)
        self.office.start()
        self.assertEqual(self.office.abilities(), NOTHING)
        self.site.restore_uplink()
        self.site.cluster.wait_for_link(self.cloud, self.office)
        self.pass_rounds(1)
        self.assertEqual((changes(self.office), changes(self.cloud)), before)

        self.cloud.stop()
        self.office.cli("cluster", "remove", "cloud", "--yes")
        until("the only server has no verdicts", lambda: self.office.abilities() == UNKNOWN)

    def test_forwarded_ports_show_and_a_home_line_still_does_not_send(self):
        self.open_site()
        self.site.await_abilities(self.office, **NOTHING)
        self.site.forward(25, 993)
        self.site.block_25(False)
        self.pass_rounds(1)
        self.site.await_abilities(self.office, accepts="yes", serves="yes", sends="no")
        self.site.await_abilities(self.cloud, **EVERYTHING)
        self.assertIn("office.example.org: mail comes directly, and goes through cloud.example.org; to send directly, it needs",
                      self.office.cli("cluster", "status").stdout)
        self.assertEqual(self.site.mx.connections, 0)

    def test_a_new_public_address_voids_the_verdicts_at_once(self):
        self.open_able_site()
        self.site.change_address()
        self.cloud.deliver(b"Subject: over the old connection\r\n\r\n")
        self.office.deliver(b"Subject: over the old connection\r\n\r\n")
        self.site.await_abilities(self.office, **NOTHING)
        self.assertEqual(self.cloud.abilities(), EVERYTHING)


class Port25(SiteCase):
    def test_a_blocked_sender_is_found_by_one_message_and_returns_without_one(self):
        self.open_able_site()
        self.site.block_25()
        self.pass_rounds(3)
        self.assertEqual((self.cloud.abilities(), self.office.abilities()), (EVERYTHING, EVERYTHING))

        self.site.submit(self.office)
        self.site.mx.wait(1)
        self.pass_rounds(3)
        self.site.await_abilities(self.office, accepts="yes", serves="yes", sends="no")
        self.assertEqual(self.cloud.abilities(), EVERYTHING)

        self.site.block_25(False)
        self.pass_rounds(1)
        self.site.await_abilities(self.office, **EVERYTHING)
        self.assertEqual(self.site.mx.connections, 1)

    def test_a_closed_receiver_is_found_by_one_message(self):
        self.open_able_site()
        self.site.forward(993)
        self.pass_rounds(1)
        self.later.go_on(5)
        self.site.submit(self.cloud)
        self.site.mx.wait(1)
        self.pass_rounds(2)
        self.assertEqual(self.office.abilities(), EVERYTHING)
        self.pass_rounds(1)
        self.site.await_abilities(self.office, accepts="no", serves="yes", sends="yes")
        self.assertEqual(self.cloud.abilities(), EVERYTHING)


class Health(SiteCase):
    def test_a_site_that_cannot_receive_is_told(self):
        self.open_site(joins=False, blocks_25=False)
        self.site.firewall(self.cloud, inbound=(25,))
        self.site.join()
        self.site.await_abilities(self.office, accepts="no")
        self.site.firewall(self.cloud, inbound=(25,), outbound=(25,))
        self.site.submit(self.office)  # shows that the office reaches port 25 elsewhere
        self.site.await_abilities(self.cloud, accepts="no")
        self.assertIn("cannot-receive", errors(self.office))
        self.assertEqual(self.cloud.cli("cluster", "status", check=False).returncode, 1)

        self.office.stop()  # a sender corrects the verdict without a link
        self.site.firewall(self.cloud)
        self.site.send_from_outside()
        until("the error is gone", lambda: "cannot-receive" not in errors(self.cloud))

    def test_a_site_that_cannot_send_is_told_unless_it_has_a_relay(self):
        self.open_site()
        self.site.firewall(self.cloud, outbound=(25,))
        self.site.await_abilities(self.office, **NOTHING)
        self.assertEqual(errors(self.cloud), set())
        self.site.submit(self.cloud)
        self.later.go_on(2 * 3600)
        until(lambda: f"it is told: {self.cloud.health()}", lambda: "cannot-send" in errors(self.cloud))

        self.cloud.cli("route", "add", "provider", "--host", "mx.example.net:587")
        self.cloud.cli("route", "use", "--via", "provider")
        self.assertNotIn("cannot-send", self.cloud.health())


class Loopback(unittest.TestCase):
    def test_servers_on_loopback_test_nothing(self):
        with Cluster("north", "south") as cluster:
            north = cluster.members[0]
            nodes = json.loads(north.cli("cluster", "status", "--json").stdout)["nodes"]
            self.assertEqual({node["self"]: node["abilities"] for node in nodes},
                             {True: UNKNOWN | {"summary": None, "checked": True}, False: UNKNOWN | {"summary": None}})
            self.assertNotIn("accepts mail", north.cli("cluster", "status").stdout)


class WebMember(SiteMember):
    ports = PORTS | {"http": 80}

    def conf_text(self):
        return super().conf_text().replace("\thttp += ", "\thttp = ")


@unittest.skipUnless((BUILD / "meson-info").exists(), f"{BUILD} is no build folder")
@unittest.skipUnless(acme_server.is_here(), "needs Debian's pebble")
class Setup(unittest.TestCase):
    """An empty host with systemd joins from behind a router that drops packets."""

    def set_up_office(self, records):
        site = self.enterContext(NatSite(joins=False, make=WebMember, zones={".": f"{CA}. A {DNS}\n"}))
        site.publish(records)
        site.cloud.cli("config", "set", "client_host", SHARED)
        (folder := site.outside.folder / "acme").mkdir()
        acme = self.enterContext(acme_server.AcmeServer(folder, http_port=80, tls_port=443, resolver_port=53))
        self.enterContext(LetsEncrypt(acme, (DNS, 443), site.outside.authority.certify(CA)))

        machine = self.enterContext(new_machine())
        namespace = f"{site.router}-host"
        ip("netns", "attach", namespace, str(machine.first))
        self.addCleanup(ip, "netns", "delete", namespace)
        with site.inside_router():
            site.attach(namespace, "192.168.2.10", "192.168.2.1")
        machine.install(BUILD)
        machine.run("id posthorn || useradd --system --user-group --home-dir /var/lib/posthorn posthorn")
        machine.run(f"rm -f /etc/resolv.conf && echo nameserver {DNS} >/etc/resolv.conf")
        machine.path("/etc/ssl/certs/ca-certificates.crt").write_text(site.outside.authority.ca.read_text())

        done = machine.run(f"posthorn setup --name office.example.org --join {site.cluster.invite(site.cloud)}", check=False)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        self.assertIn(f"found   {ROUTE}\n", done.stdout)
        self.assertIn("there   a certificate that mail clients trust", done.stdout)
        self.assertNotRegex(done.stdout, r"(MX|PTR) .*office\.example\.org")

    def test_an_office_without_a_dns_record_needs_no_open_port(self):
        self.set_up_office("")

    def test_an_office_whose_name_leads_to_the_router_needs_no_open_port(self):
        self.set_up_office(f"office A {ROUTER}")
