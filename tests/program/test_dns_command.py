"""`posthorn dns`: the DNS records that a domain needs, against a DNS server on this machine."""

import concurrent.futures
import functools
import hashlib
import json
import shutil
import subprocess
import time
import unittest

from case import ADA, NodeCase
from node import Node
from nodes import Cluster, Member
from support.ca import openssl
from support.dns_server import HEAD, DnsServer

EX_USAGE = 64
NODE = "node A 192.0.2.7\nnode AAAA 2001:db8::7\n"
REVERSE = {
    "2.0.192.in-addr.arpa": "7 PTR node.example.org.\n8 PTR south.example.org.\n",
    "8.b.d.0.1.0.0.2.ip6.arpa": f"{'.'.join('7' + 23 * '0')} PTR node.example.org.\n",
}


def looked(node, domain="example.org"):
    """Returns {(name, type): entry}; the last of several entries wins."""
    listed = json.loads(node.cli("dns", "--json", domain, check=False).stdout)
    return {(entry["name"], entry["type"]): entry for entry in listed}


class Dns(NodeCase):
    @classmethod
    def setUpClass(cls):
        cls.dns = cls.enterClassContext(DnsServer({"example.org": NODE} | REVERSE))
        cls.settings = cls.dns.setting
        super().setUpClass()
        cls.node.cli("dkim", "rotate", "--ed25519", "example.org")

    def setUp(self):
        self.dns.start({"example.org": NODE})

    def dns_says(self, *words, code=0):
        done = self.node.cli("dns", *words, check=False)
        self.assertEqual(done.returncode, code, done)
        return done.stdout

    def test_the_zone_that_it_prints_makes_all_right(self):
        zone = self.dns_says("--zone", "example.org", code=1)
        self.assertIn("\n; _25._tcp.", zone)  # optional, so commented out
        zone = zone.replace("\n; _25._tcp.", "\n_25._tcp.")
        self.dns.start({"example.org": zone})
        states = {entry["type"] + " " + entry["name"]: entry["state"]
                  for entry in json.loads(self.dns_says("--json", "example.org"))}
        self.assertEqual(states.pop("TXT _mta-sts.example.org"), "missing")  # only advice: it needs a web server
        self.assertEqual(set(states.values()), {"right"}, states)
        self.assertEqual(len(states), 11)
        self.assertEqual(self.dns_says("--zone", "example.org"), zone)

    @unittest.skipUnless(shutil.which("named-checkzone"), "without bind9-utils")
    def test_bind_reads_the_zone_too(self):
        zone = HEAD.format(domain="example.org.") + self.dns_says("--zone", "example.org", code=1)
        path = self.node.folder / "checked.zone"
        path.write_text(zone)
        done = subprocess.run(["named-checkzone", "example.org", path], capture_output=True, text=True, check=False)
        self.assertEqual((done.returncode, done.stdout.splitlines()),
                         (0, ["zone example.org/IN: loaded serial 1", "OK"]), done.stdout)

    def test_a_person_sees_what_is_missing_and_what_is_there_instead(self):
        self.dns.start({"example.org": NODE + '@ MX 10 node\n@ TXT "v=spf1 ip4:198.51.100.1 -all"\n'})
        shown = self.dns_says("example.org", code=1)
        self.assertIn("  right    routes inbound mail to this host\n"
                      "           example.org  MX  10 node.example.org\n", shown)
        self.assertIn("           example.org  TXT  v=spf1 mx ip4:198.51.100.1 -all\n"
                      "           found: v=spf1 ip4:198.51.100.1 -all\n"
                      "           note: it does not allow node.example.org", shown)
        self.assertLess(shown.index("needed:"), shown.index("better:"))
        self.assertLess(shown.index("better:"), shown.index("later:"))

    def test_what_is_missing_can_be_pasted_into_the_zone(self):
        there = NODE + '@ MX 10 node\n@ TXT "v=spf1 mx -all"\n'
        self.dns.start({"example.org": there})
        missing = self.dns_says("--zone", "--missing", "example.org")
        for line in (" MX ", " A ", "v=spf1"):
            self.assertNotIn(line, missing)
        self.dns.start({"example.org": there + missing})
        left = self.dns_says("--zone", "--missing", "example.org")
        self.assertEqual([line for line in left.splitlines() if line and not line.startswith(";")], [])

    def test_a_domain_as_people_type_it(self):
        self.node.cli("domain", "add", "müller.example")
        for typed in ("Example.ORG", "example.org.", "@example.org", ADA, " example.org "):
            with self.subTest(typed=typed):
                self.assertIn(("example.org", "MX"), looked(self.node, typed))
        for typed in ("müller.example", "MÜLLER.example.", "xn--mller-kva.example", "ada@Müller.example"):
            with self.subTest(typed=typed):
                self.assertIn(("xn--mller-kva.example", "MX"), looked(self.node, typed))
        for typed, why in (("exampel.org", "is it example.org?"), ("somewhere.net", "is not a local domain"),
                           ("", "is not a local domain"), ("@", "is not a local domain")):
            with self.subTest(typed=typed):
                done = self.node.cli("dns", typed, check=False)
                self.assertEqual((done.returncode, why in done.stderr), (1, True), done.stderr)
        self.dns_says("--zone", "--json", "example.org", code=EX_USAGE)

    def test_relays_change_what_is_needed(self):
        self.node.cli("route", "add", "out", "--preset", "mailgun", "--user", "a", "--password-stdin", given="b\n")
        self.node.cli("route", "use", "example.net", "--via", "out")
        self.assertEqual(looked(self.node)["example.org", "TXT"]["value"], "v=spf1 mx include:mailgun.org ~all")
        self.node.cli("route", "use", "--via", "out")
        entries = looked(self.node)
        self.assertEqual(entries["example.org", "TXT"]["value"], "v=spf1 include:mailgun.org ~all")
        self.assertEqual([name for name, kind in entries if kind == "PTR"], [])
        self.node.cli("route", "add", "out", "--host", "127.0.0.1:2525", "--tls", "off")  # it sends from here
        self.assertEqual(looked(self.node)["example.org", "TXT"]["value"], "v=spf1 mx ~all")
        self.node.cli("route", "use", "--via", "-")
        self.node.cli("route", "use", "example.net", "--via", "-")

    def test_without_answers_nothing_is_called_wrong(self):
        self.dns.stop()
        start = time.monotonic()
        done = self.node.cli("dns", "--json", "example.org")
        self.assertEqual({entry["state"] for entry in json.loads(done.stdout)}, {"unknown"})
        self.assertIn("DNS lookups failed", done.stderr)
        self.assertLess(time.monotonic() - start, 60)


class Certificate(unittest.TestCase):
    def test_every_record_that_fits_the_certificate_or_its_chain_is_right(self):
        dns = self.enterContext(DnsServer({"example.org": NODE}))
        node = self.enterContext(Node(users={ADA: "secret"}, settings=dns.setting))
        node.stop()
        path = node.data / "certificate.pem"
        chain = openssl("req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", "/CN=above",
                        "-keyout", node.folder / "unused")
        whole = openssl("x509", "-in", path, "-outform", "DER")
        key = openssl("pkey", "-pubin", "-outform", "DER", given=openssl("x509", "-in", path, "-pubkey", "-noout"))
        above = openssl("x509", "-outform", "DER", given=chain)
        with path.open("ab") as file:
            file.write(chain)
        name = ("_25._tcp.node.example.org", "TLSA")
        self.assertEqual(looked(node)[name]["value"], f"3 1 1 {hashlib.sha256(key).hexdigest()}")
        for record, state in ((f"3 0 1 {hashlib.sha256(whole).hexdigest()}", "right"),
                              (f"1 1 2 {hashlib.sha512(key).hexdigest()}", "right"), (f"3 1 0 {key.hex()}", "right"),
                              (f"2 0 1 {hashlib.sha256(above).hexdigest()}", "right"),
                              (f"3 0 1 {hashlib.sha256(above).hexdigest()}", "differs"),
                              (f"2 0 1 {hashlib.sha256(whole).hexdigest()}", "differs"),
                              (f"3 1 0 {key.hex()}00", "differs"), (f"3 1 1 {hashlib.sha512(key).hexdigest()}", "differs")):
            with self.subTest(record=record):
                dns.start({"example.org": f"{NODE}_25._tcp.node TLSA {record}\n"})
                self.assertEqual(looked(node)[name]["state"], state)


class Nodes(unittest.TestCase):
    def test_each_node_that_takes_mail_has_its_records(self):
        dns = self.enterContext(DnsServer({"example.org": "north A 192.0.2.7\nsouth A 192.0.2.8\n@ MX 5 north\n"} | REVERSE))
        cluster = self.enterContext(Cluster("north", "south", make=functools.partial(Member, settings=dns.setting)))
        north, south = cluster.members
        laptop = Member("laptop", settings=dns.setting)
        cluster.members.append(laptop)
        cluster.join(laptop, north, grants=(ADA,))
        for node in (north, south):
            listed = json.loads(node.cli("dns", "--json", "example.org", check=False).stdout)
            self.assertEqual([(entry["group"], entry["state"], entry["value"]) for entry in listed if entry["type"] == "MX"],
                             [("needed", "right", "5 north.example.org"), ("better", "missing", "10 south.example.org")])
        done = laptop.cli("dns", "example.org", check=False)
        self.assertEqual((done.returncode, "run the command on" in done.stderr), (1, True), done.stderr)


class Joined(unittest.TestCase):
    def test_a_new_node_knows_the_key_of_the_others(self):
        dns = self.enterContext(DnsServer({"example.org": NODE} | REVERSE))
        cluster = self.enterContext(Cluster("north", make=functools.partial(Member, settings=dns.setting)))
        north, = cluster.members
        key = north.cli("dkim", "rotate", "example.org").stdout.split(". TXT")[0]
        south = Member("south", settings=dns.setting)
        cluster.members.append(south)
        token = north.cli("cluster", "invite", "--address", north.peers).stdout.strip()
        south.write_conf()
        self.assertIn("made    this node joins", (said := south.cli("setup", "--join", token).stdout))
        self.assertIn("the key has not been replicated to this node yet", said)  # the node does not run
        north.stop()
        south.start()
        with concurrent.futures.ThreadPoolExecutor() as pool:
            asked = pool.submit(looked, south)
            north.start()
            self.assertEqual([name for name, kind in asked.result() if "_domainkey" in name], [key])


class Stopped(unittest.TestCase):
    def test_a_stopped_node_knows_where_it_listens(self):
        dns = self.enterContext(DnsServer({"example.org": NODE}))
        node = self.enterContext(Node(users={ADA: "secret"}, settings=dns.setting))
        self.assertNotIn(("_imaps._tcp.example.org", "SRV"), looked(node))  # only this machine reaches it
        node.stop()
        node.settings += 'listen { submissions = {"[::]:465"} https = {"[::]:443"} }\n'
        port = node.port["imaps"]
        node.conf.write_text(node.conf_text().replace(f"127.0.0.1:{port}", f"192.0.2.7:{port}"))
        entries = looked(node)
        self.assertEqual(entries["_imaps._tcp.example.org", "SRV"]["value"], f"0 1 {port} node.example.org")
        self.assertEqual(entries["_submissions._tcp.example.org", "SRV"]["value"], "0 1 465 node.example.org")
        for name in ("_caldavs", "_carddavs"):
            self.assertEqual(entries[f"{name}._tcp.example.org", "SRV"]["value"], "0 1 443 node.example.org")
        self.assertNotIn(("_imap._tcp.example.org", "SRV"), entries)
