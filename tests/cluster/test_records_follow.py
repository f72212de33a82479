"""DNS records, certificates, health checks and the drill follow what each server can do, behind a real NAT."""

import json
import threading
import unittest
from unittest import mock

from nodes import until
from support import internet
from support.acme_server import AcmeServer, Gate, is_here, names, new_folder
from support.clock_offset import Later
from support.dns_providers import SECRET, Knot
from support.nat_site import CLOUD, DNS, MX, OFFICE, OTHER_ROUTER, PORTS, RECORDS, ROUTER, SHARED, ZONES, NatSite, SiteMember

DOMAIN = "example.org"
CLOUD_NAME, OFFICE_NAME = f"cloud.{DOMAIN}", f"office.{DOMAIN}"
OFFICE_RECORD = f"office A {ROUTER}\n"
CLOSED = {"accepts": "no", "serves": "no", "sends": "no"}
UPDATABLE = internet.CONFIGURATION.replace("template:\n  - id: default\n",
                                           f"{Knot.preamble}template:\n  - id: default\n{Knot.zone_options}")


def check(node):
    """Returns the exit code of `posthorn dns`, and its entries."""
    done = node.cli("dns", "--json", DOMAIN, check=False)
    return done.returncode, json.loads(done.stdout)


def stale(node):
    return {(entry["name"], entry["type"], entry["value"]) for entry in check(node)[1] if entry["state"] == "stale"}


def restart(member):
    """A new link starts a round of probes."""
    member.stop()
    member.start()


class Published(unittest.TestCase):
    """The servers publish their own records."""

    def setUp(self):
        self.enterContext(mock.patch.object(internet, "CONFIGURATION", UPDATABLE))
        self.site = self.enterContext(NatSite(joins=False, drops=False, zones={DOMAIN: f"cloud A {CLOUD}\n{OFFICE_RECORD}"}))
        threading.Thread(target=Knot.drain, args=(self.site.outside.dns.stdout,), daemon=True).start()
        self.zone = Knot(DOMAIN)
        self.zone.port = 53
        self.cloud, self.office = self.site.cloud, self.site.office
        self.cloud.cli("config", "set", "client_host", SHARED)
        self.cloud.cli("dns", "connect", DOMAIN, "rfc2136", "--server", DNS, "--key", "posthorn", "--password-stdin",
                       given=SECRET + "\n")
        self.cloud.cli("dns", "publish", DOMAIN)

    def announced(self):
        """Returns the MX hosts, the addresses of the shared name, and the terms of the SPF record."""
        records = self.zone.records()
        spf = next(value for name, kind, value in records if (name, kind) == (DOMAIN, "TXT"))
        return ({value.split()[1] for _, kind, value in records if kind == "MX"},
                {value for name, _, value in records if name == SHARED}, set(spf.split()[1:-1]))

    def await_announced(self, *wanted):
        until(lambda: f"the zone has {wanted}, not {self.announced()}", lambda: self.announced() == wanted, seconds=120)

    def test_records_come_and_go_with_the_ports(self):
        before = self.zone.records()
        self.site.join()
        self.site.await_abilities(self.office, **CLOSED)
        changed = until("the zone is brought up to date", lambda: self.zone.records() - before)
        self.assertEqual([name for name, _, _ in changed], [f"_mta-sts.{DOMAIN}"])
        self.assertIn("Nothing to change", self.office.cli("dns", "publish", DOMAIN).stdout)
        self.assertEqual(self.announced(), ({CLOUD_NAME}, {CLOUD}, {"mx"}))
        for node in (self.cloud, self.office):
            code, entries = check(node)
            self.assertEqual((code, [entry for entry in entries if entry["state"] != "right" and entry["type"] != "TLSA"]),
                             (0, []))
            self.assertNotRegex(str(entries), "office|203")
            self.assertNotRegex(node.log(), f"dns-published.*(office|{ROUTER})")  # not even before the verdict

        self.site.forward(*PORTS.values())
        restart(self.office)
        self.site.await_abilities(self.office, serves="yes", sends="no")
        self.await_announced({CLOUD_NAME, OFFICE_NAME}, {CLOUD, ROUTER}, {f"a:{CLOUD_NAME}"})
        policy = self.cloud.cli("dns", "mta-sts", DOMAIN).stdout

        self.office.stop()
        self.site.forward()
        self.site.change_address()
        self.zone.change("delete", OFFICE_NAME, "A", ROUTER)
        self.zone.add(OFFICE_NAME, "A", OTHER_ROUTER)
        self.zone.change("delete", SHARED, "A", ROUTER)
        self.zone.add(SHARED, "A", OTHER_ROUTER)
        self.office.start()
        self.site.await_abilities(self.office, **CLOSED)
        self.await_announced({CLOUD_NAME}, {CLOUD}, {f"a:{CLOUD_NAME}"})
        self.assertEqual(self.cloud.cli("dns", "mta-sts", DOMAIN).stdout, policy)  # senders cache it for a week

    def test_the_reachable_server_takes_the_name_from_a_closed_one(self):
        self.site.join()
        self.site.await_abilities(self.office, **CLOSED)
        self.cloud.stop()
        self.zone.add(SHARED, "A", ROUTER)
        self.zone.change("delete", SHARED, "A", CLOUD)
        self.cloud.start()
        self.await_announced({CLOUD_NAME}, {CLOUD}, {"mx"})


class ByHand(unittest.TestCase):
    """The administrator enters the records."""

    def setUp(self):
        self.site = self.enterContext(NatSite(drops=False, zones={DOMAIN: RECORDS + OFFICE_RECORD}))
        self.cloud, self.office = self.site.cloud, self.site.office
        self.cloud.cli("config", "set", "client_host", SHARED)
        self.site.await_abilities(self.office, **CLOSED)

    def certify(self, member, *hosts):
        files = self.site.outside.authority.certify(*hosts)
        until("it takes the certificate",
              lambda: member.cli("certificate", "install", given="".join(file.read_text() for file in files),
                                 check=False).returncode == 0)

    def test_records_of_a_closed_or_removed_server_are_a_warning(self):
        wrong = {(DOMAIN, "MX", f"20 {OFFICE_NAME}"), (SHARED, "A", ROUTER), (f"autoconfig.{DOMAIN}", "CNAME", OFFICE_NAME)}
        self.site.publish(f"{OFFICE_RECORD}@ MX 20 office\nmail A {ROUTER}\nautoconfig CNAME office")
        self.assertEqual(stale(self.cloud), wrong)
        self.assertIn(f"MX {DOMAIN}, A {SHARED}", self.cloud.health()["dns-stale"]["problem"])
        self.site.publish(OFFICE_RECORD)
        self.assertEqual(stale(self.cloud), set())
        self.assertNotIn("dns-stale", self.cloud.health())

        self.site.publish(f"{OFFICE_RECORD}@ MX 20 office\nmail A {ROUTER}\nautoconfig CNAME office")
        self.office.stop()
        self.cloud.cli("cluster", "remove", OFFICE_NAME)
        until("status warns by itself", lambda: "dns-stale" in self.cloud.health())
        self.assertEqual(stale(self.cloud), wrong)
        done = self.cloud.cli("dns", DOMAIN, check=False)
        self.assertIn(f"{OFFICE_NAME} is no longer a server of this cluster", done.stdout)
        self.assertIn("warning: records lead to a server that has left", done.stderr)

    def drill(self, node):
        """Returns {(lost server, area): problems} for the areas with errors, and the other problems."""
        report = json.loads(node.cli("cluster", "drill", "--json", check=False).stdout)
        errors = {(loss["name"], area): [each["problem"] for each in loss[area]["findings"] if each["severity"] == "error"]
                  for loss in report["servers"] for area in ("receive", "read", "send", "copies") if not loss[area]["ok"]}
        return errors, [each["problem"] for each in report["findings"] if "backup" not in each["problem"]]

    def test_the_drill_blames_nobody_but_knows_what_depends_on_the_cloud(self):
        self.certify(self.cloud, CLOUD_NAME, SHARED)
        self.certify(self.office, SHARED)
        no_clients = "mail clients on the Internet could reach no remaining server"
        expected = {(CLOUD_NAME, "receive"): ["other mail servers could reach no remaining server"],
                    (CLOUD_NAME, "read"): [no_clients],
                    (CLOUD_NAME, "send"): [no_clients, "no remaining server could send mail to the Internet"]}
        untested = f"the other servers cannot reach port 25 of {CLOUD_NAME} ({CLOUD}); it is assumed that senders can"
        self.assertEqual(self.drill(self.cloud), (expected, [untested]))
        self.site.send_from_outside()
        self.site.await_abilities(self.cloud, accepts="yes")
        for node in (self.cloud, self.office):
            self.assertEqual(self.drill(node), (expected, []))

        # What the office's resolver sees behind a router with a host entry.
        self.site.outside.publish(DOMAIN, RECORDS.replace(f"mail A {CLOUD}", f"mail A {OFFICE}"))
        self.assertEqual([(entry["state"], entry["value"]) for entry in check(self.office)[1] if entry["name"] == SHARED],
                         [("right", OFFICE)])
        errors, notes = self.drill(self.office)
        self.assertEqual((errors, [note.split(";")[0] for note in notes]),
                         (expected, [f"the local router answers for {SHARED}"]))


class AcmeMember(SiteMember):
    ports = PORTS | {"http": 80}


@unittest.skipUnless(is_here(), "needs Debian's pebble")
class Certificates(unittest.TestCase):
    CA_PORT = 14000

    def make(self, name, settings, **more):
        if name == "cloud":
            self.acme = self.enterContext(AcmeServer(new_folder(self), http_port=80, tls_port=443, resolver_port=53))
            certificate = self.site.outside.authority.certify("ca.example.net")
            self.enterContext(Gate(self.acme, ("0.0.0.0", self.CA_PORT), certificate))  # within the namespace
        tls = (f'tls {{ acme = ada@example.org  acme_server = "https://ca.example.net:{self.CA_PORT}/dir"\n'
               f'acme_authority = "{self.site.outside.authority.ca}" }}\n')
        return AcmeMember(name, settings=settings + tls + self.settings, **more)

    def start(self, settings, office_record):
        self.settings = settings
        self.later = self.enterContext(Later(waits=True))
        self.site = NatSite(drops=False, make=self.make, joins=False, serve_env=self.later.env, zones={
            DOMAIN: RECORDS + office_record, "example.net": f"{ZONES['example.net']}ca A {MX}\n"})
        self.enterContext(self.site)
        cloud, office = self.site.cloud, self.site.office
        office.init()
        office.cli("cluster", "join", self.site.cluster.invite(cloud))  # as `setup --join`, before the first start
        office.start()
        self.site.await_abilities(office, **CLOSED)
        return office

    def check_gets_the_shared_name(self, office):
        until(lambda: f"the office has a certificate: {office.log()}", lambda: "certificate-new" in office.log(), seconds=120)
        with office.inside():
            self.assertEqual(names(office), {SHARED})
        self.assertNotRegex(office.log(), "certificate-(name-)?failed")
        until(lambda: f"it is content: {office.health()}",
              lambda: not any(name.startswith("certificate") for name in office.health()))

    def test_the_office_proves_the_shared_name_through_the_cloud_and_its_own_once_it_is_open(self):
        office = self.start(f"client_host = {SHARED}\n", OFFICE_RECORD)
        self.check_gets_the_shared_name(office)
        self.site.forward(*AcmeMember.ports.values())
        restart(office)
        self.site.await_abilities(office, serves="yes")
        self.later.go_on(61)
        until("it has a second certificate", lambda: office.log().count("certificate-new") == 2, seconds=120)
        with office.inside():
            self.assertEqual(names(office), {SHARED, OFFICE_NAME})

    def test_without_a_name_the_office_asks_for_a_shared_one(self):
        office = self.start("", "")
        until(lambda: f"it only gives advice: {office.health()}",
              lambda: "config set client_host" in office.health()["certificate-self-signed"]["fix"])
        self.assertNotIn("certificate-order-failed", office.health())
        self.site.cloud.cli("config", "set", "client_host", SHARED)
        self.check_gets_the_shared_name(office)
