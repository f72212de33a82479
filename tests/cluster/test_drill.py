"""`posthorn cluster drill`, with a real DNS server, certificates, ports, a firewall and HAProxy."""

import json
import subprocess
import unittest

from case import ADA, BOB, PASSWORDS, message
from node import Node
from nodes import Cluster, Member, until
from support import large_site
from support.backups import Place
from support.public_site import ADDRESSES, PORTS, REVERSE, REVERSE_ZONE, SHARED, SOUTH_USER, SPARE, PublicSite
from support.relay import Relay
from support.web_session import Browser

AREAS = ("receive", "read", "send", "copies")
NORTH, SOUTH = "north.example.org", "south.example.org"
ANY_SENDER = "ip4:192.0.2.0/24"


def findings(section):
    """Returns {problem: whom it affects}."""
    return {finding["problem"]: finding["affected"] for finding in section["findings"]}


class Drill:
    """`areas` has the report's sections, under keys such as "north read"; `failures` has the keys of those that fail."""

    def __init__(self, node, *words):
        done = node.cli("cluster", "drill", "--json", *words, check=False)
        self.report = json.loads(done.stdout)
        self.areas = {f"{loss['name'].split('.')[0]} {area}": loss[area] for loss in self.report["servers"] for area in AREAS}
        self.failures = {key for key, section in self.areas.items() if not section["ok"]}
        self.notes = findings(self.report)
        assert done.returncode == (0 if self.report["ok"] else 1), done
        assert not (self.failures and self.report["ok"]), done

    def __getitem__(self, key):
        return findings(self.areas[key])


def all_of(name):
    return [f"{name} {area}" for area in AREAS]


def drill(node, *failures):
    """Returns the first drill in which exactly these areas fail: a change may have yet to reach a server."""
    last = []

    def attempt():
        last[:] = [Drill(node)]
        return last[0].failures == set(failures) and last[0]

    return until(lambda: f"only {failures} fail: {last[0].report}", attempt)


class TwoServers(PublicSite):
    def block(self, rule):
        subprocess.run(["nft", "-f", "-"], text=True, check=True,
                       input=f"table ip drill {{\nchain out {{\ntype filter hook output priority 0\n{rule} reject\n}}\n}}\n")
        self.addCleanup(subprocess.run, ["nft", "delete", "table", "ip", "drill"], check=True)

    def configure(self, key, value):
        self.north.cli("config", "set", key, value)
        self.addCleanup(self.north.cli, "config", "unset", key)

    def test_a_prepared_site_passes_and_nothing_changes(self):
        self.north.deliver(message("hello"))
        self.cluster.settle(messages=1)
        self.wait_until_in_step()
        result = drill(self.south)
        self.assertEqual([problem.split(";")[0] for problem in result.notes], ["no backup is set up"])
        self.assertIn(f"If {NORTH} is lost:\n  receive  ok, at {SOUTH}\n  read     ok, at {SHARED}, {SOUTH}\n"
                      f"  send     ok, at {SHARED}, {SOUTH}\n  copies   ok\n", self.north.cli("cluster", "drill").stdout)
        until("no ref moves during a drill, though a background job may move one",
              lambda: self.north.refs() == (Drill(self.north) and self.north.refs()))

    def test_records_that_name_one_server(self):
        self.publish(mx=["north"], shared=["north"])
        result = drill(self.north, "north receive", "north read", "north send")
        self.assertEqual(result["north receive"], {"no usable MX host would remain": ["example.org"]})
        self.assertEqual(result["north send"], {f"no server would answer at {SHARED}": ["submissions 465", "submission 587"],
                                                f"SPF does not allow {SOUTH} (192.0.2.2)": ["example.org"]})
        self.assertEqual(result.areas["north read"]["names"], [SOUTH])

    def test_without_a_shared_name_clients_do_not_fail_over(self):
        self.north.cli("config", "unset", "client_host")
        self.addCleanup(self.north.cli, "config", "set", "client_host", SHARED)
        result = drill(self.north, "north read", "north send", "south read", "south send")
        self.assertIn(f"clients that use {SOUTH} would have to be reconfigured", result["south read"])

    def test_a_certificate_lacks_the_shared_name(self):
        self.certify(self.south)
        self.addCleanup(self.certify, self.south, SHARED)
        result = drill(self.north, "north read", "north send")
        self.assertEqual(len(result.notes[f"192.0.2.2: the certificate is for {SOUTH}, not for {SHARED}"]), len(PORTS) - 1)

    def test_a_closed_port_matters_unless_it_is_closed_everywhere(self):
        self.block("ip daddr . tcp dport { 192.0.2.2 . 993, 192.0.2.1 . 110, 192.0.2.2 . 110 }")
        self.assertEqual(drill(self.north, "north read")["north read"], {f"no server would answer at {SHARED}": ["imaps 993"]})

    def test_outbound_port_25_is_blocked(self):
        self.block(f"meta skuid {SOUTH_USER} tcp dport 25")
        result = drill(self.north)  # two servers cannot tell whose firewall it is
        self.assertIn(f"{SOUTH} cannot reach port 25 of {NORTH} (192.0.2.1); either end may block it", result.notes)

    def test_only_administrators_may_run_it(self):
        browser = Browser(self.north)
        browser.trust.load_verify_locations(self.outside.authority.ca)
        self.assertEqual(browser.post("/api/login", {"user": BOB, "password": PASSWORDS[BOB]})[0], 200)
        self.assertEqual(browser.run("cluster", "drill")[0], 403)

    def test_reverse_dns_is_missing(self):
        self.outside.publish(REVERSE_ZONE, REVERSE.splitlines(keepends=True)[0])
        self.addCleanup(self.outside.publish, REVERSE_ZONE, REVERSE)
        self.assertIn("has no reverse DNS", str(drill(self.north, "north send")["north send"]))

    def test_a_gateway_receives_but_a_backup_mx_does_not(self):
        self.enterContext(Relay(host=SPARE, port=25, tls=self.outside.tls("spare.example.org")))
        self.publish(mx=["spare"], spf=ANY_SENDER)
        self.assertIn(f"spare.example.org ({SPARE}) is not a server of this cluster", drill(self.north).notes)
        self.publish(mx=["north", "spare"], spf=ANY_SENDER)
        drill(self.north, "north receive")

    def test_a_domain_without_records_is_left_out(self):
        self.north.cli("domain", "add", "müller.example")
        self.addCleanup(self.north.cli, "domain", "remove", "müller.example")
        self.assertEqual(drill(self.north).notes["domains without an MX host are left out"], ["müller.example"])

    def test_each_server_tests_the_relay(self):
        relay = self.enterContext(Relay(offers=("AUTH PLAIN",)))
        self.north.cli("route", "add", "out", "--host", f"127.0.0.1:{relay.port}", "--tls", "off", "--user", "site",
                       "--password-stdin", given="secret\n")
        self.north.cli("route", "use", "--via", "out")
        self.addCleanup(self.north.cli, "route", "use", "--via", "direct")
        self.publish(spf="")
        self.block(f"meta skuid {SOUTH_USER} tcp dport 25")
        self.assertIn("it is assumed that senders can", str(drill(self.north).notes))
        relay.answers["AUTH"] += ["235 welcome", "535 not from this address"]
        result = Drill(self.north)
        self.assertEqual((result.failures, relay.envelopes), ({"north send"}, []))
        self.assertRegex(str(result["north send"]), f"{SOUTH} cannot use the relay out: .*535")

    def test_a_load_balancer_hides_no_bad_certificate(self):
        path = self.north.folder / "haproxy.cfg"
        binds = ",".join(f"{SPARE}:{port}" for port in PORTS.values())
        path.write_text(f"global\nmaxconn 100\nlisten mail\nbind {binds}\nsource 127.0.0.2\n"
                        f"server north {ADDRESSES['north']} send-proxy-v2\n"
                        f"server south {ADDRESSES['south']} send-proxy-v2 backup\n")
        self.configure("proxy_protocol.trusted", "127.0.0.2")
        self.addCleanup(self.enterContext(subprocess.Popen(["haproxy", "-q", "-db", "-f", path])).terminate)
        self.publish(mx=["mail"], shared=["spare"], spf=ANY_SENDER)
        self.assertIn(f"{SPARE} is assumed to be a load balancer or a floating address", drill(self.north).notes)
        self.certify(self.south)
        self.addCleanup(self.certify, self.south, SHARED)
        drill(self.north, "north read", "north send")

    def test_risky_settings_are_warnings(self):
        self.configure("copies", "1")
        self.configure("takeover", "never")
        result = drill(self.north)
        self.assertIn("it acknowledges mail before another server has it", result["north copies"])
        self.assertIn("its queued mail would wait until it is removed", result["south send"])

    def test_a_server_is_down(self):
        self.south.stop()
        self.addCleanup(self.cluster.heal_now, self.north, self.south)
        self.addCleanup(self.south.start)
        result = drill(self.north, *all_of("north"), "south copies")
        self.assertIn("it may have mail that no other server has", result["south copies"])
        self.assertIn(f"{SOUTH} counts as lost already", str(result.notes))
        self.assertEqual(result["north copies"], {"the other copies of these users are unavailable": [ADA, BOB]})
        self.assertIn("the node is not running", self.south.cli("cluster", "drill", check=False).stderr)


class ThreeServers(PublicSite):
    names = ("north", "south", "west")

    def place(self, *names):
        self.north.cli("user", "move", BOB, "--to", *names)
        self.addCleanup(self.north.cli, "user", "move", BOB, "--to", *self.names)

    def test_a_user_has_one_holder(self):
        self.place("west")
        result = drill(self.north, *all_of("west"))
        self.assertEqual(result["west copies"], {"these users have no second copy": [BOB]})
        self.assertEqual(result["west read"], {"no server would hold these users": [BOB]})

    def test_mail_has_not_reached_the_other_holder(self):
        self.place("south", "west")
        self.wait_until_in_step()
        self.cluster.cut(self.south, self.west)
        self.addCleanup(self.cluster.heal_now, self.south, self.west)
        self.south.deliver(message("only here"), user=BOB)
        result = drill(self.north, "north copies", "south copies")
        self.assertEqual(result["south copies"], {"no other server has all mail of these users": [BOB]})
        self.assertIn(f"{SOUTH} and west.example.org would be partitioned", result["north copies"])


class OneServer(PublicSite):
    names = ("north",)

    def test_a_laptop_is_no_second_copy(self):
        laptop = Member("laptop")
        self.cluster.members.append(laptop)
        self.cluster.join(laptop, self.north, grants=(ADA,))
        result = drill(self.north, *all_of("north"))
        self.assertEqual(result["north copies"]["these users have no second copy"], [ADA, BOB])
        self.assertEqual(result.report["not_counted"], ["laptop.example.org"])
        self.assertIn("run the drill on a server", laptop.cli("cluster", "drill", check=False).stderr)

    def test_the_backup_has_an_age_and_a_place(self):
        self.assertIsNone(Drill(self.north).report["backup"])
        Place(self).begin(self.north)
        self.north.cli("backup", "run")
        self.assertRegex(self.north.cli("cluster", "drill", check=False).stdout,
                         r"(?s)may be lost with it.*The last backup was made \d+ \w+ ago")

    def test_many_users_are_counted_and_listed_on_request(self):
        node = Node(**self.outside.node, folder=self.north.folder / "large")
        node.init()
        large_site.write_users(node, 2500)
        node.start()
        self.addCleanup(node.stop)
        self.assertIn(f"{large_site.user(19)} (2500 in all; to list them: -n 2500)",
                      node.cli("cluster", "drill", check=False).stdout)
        self.assertEqual(Drill(node, "-n", "2500")["node copies"],
                         {"these users have no second copy": [large_site.user(i) for i in range(2500)]})


class SilentDns(unittest.TestCase):
    def test_nothing_passes_unchecked(self):
        result = Drill(self.enterContext(Cluster("north", "south")).members[0])
        self.assertEqual(result.notes["DNS lookups have failed"], [NORTH, SOUTH])
        self.assertEqual(result["north receive"], {"this cannot be checked without the DNS": []})
