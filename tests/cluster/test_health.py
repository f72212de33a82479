"""The single list of health checks: its contents, where it is shown, and the daily report mail."""

import functools
import http.client
import json
import pathlib
import re
import signal
import subprocess
import tempfile
import unittest

from case import ADA, BOB
from node import free_ports, program
from nodes import Cluster, until
from support.backups import Place
from support.ca import Authority
from support.clock_offset import Later
from support.dns_server import DnsServer
from support.relay import Relay
from support.sending_node import Sender, letter

HOUR_S, DAY_S = 3600, 86400
# What every node of these tests has, unless the test is about it.
USUAL = 'health { ignore = {backup-none, certificate-self-signed, dns} }\n'
ATTENTION = "The mail server needs attention: "


def reconfigure(node, text):
    reloads = node.log().count(" reloaded ")
    node.conf.write_text(node.conf.read_text() + text)
    node.process.send_signal(signal.SIGHUP)
    until("it has read its file", lambda: node.log().count(" reloaded ") > reloads)


def get(node, path):
    connection = http.client.HTTPConnection("127.0.0.1", node.port["http"], timeout=60)
    try:
        connection.request("GET", path)
        answer = connection.getresponse()
        return answer.status, answer.read().decode()
    finally:
        connection.close()


def notices(node, user=ADA):
    return [subject for subject in node.names(user).values() if subject.startswith(ATTENTION)]


class HealthCase(unittest.TestCase):
    def start(self, *names, settings=USUAL, **more):
        make = functools.partial(Sender, settings=settings, listeners=("http",), **more)
        self.cluster = self.enterContext(Cluster(*names, make=make))
        return self.cluster.members

    def await_list(self, node, *names):
        until(lambda: f"{node.name} lists {names}, not {list(node.health())}", lambda: set(node.health()) == set(names))
        return node.health()

    def with_relay(self, node, *words, **more):
        relay = self.enterContext(Relay(offers=("AUTH PLAIN", "8BITMIME")))
        node.add_route("out", relay.port, *words, **more)
        node.cli("route", "use", "--via", "out")
        return relay


class Records(HealthCase):
    def test_the_mx_records_of_all_nodes_are_listed_as_one(self):
        dns = self.enterContext(DnsServer({"example.org": "north A 192.0.2.7\nsouth A 192.0.2.8\n"}))
        north, _ = self.start("north", "south", settings=dns.setting)
        north.cli("dns", "example.org", check=False)
        problem = until("the records are reported", lambda: north.health().get("dns"))["problem"]
        self.assertEqual(problem.count("MX example.org is missing"), 1)


class OneNode(HealthCase):
    def test_a_new_node_is_not_well_until_it_has_records_a_certificate_and_a_backup(self):
        dns = self.enterContext(DnsServer({"example.org": "north A 192.0.2.7\n",
                                           "2.0.192.in-addr.arpa": "7 PTR north.example.org.\n"}))
        [north] = self.start("north", settings=dns.setting)
        north.cli("dkim", "rotate", "--ed25519", "example.org")
        listed = self.await_list(north, "dns", "certificate-self-signed", "backup-none")
        self.assertEqual([each["severity"] for each in listed.values()], ["warning", "advice", "advice"])
        self.assertIn("MX example.org is missing", listed["dns"]["problem"])
        self.assertNotIn("All is well with this node", north.cli("status").stdout)

        zone = north.cli("dns", "--zone", "example.org", check=False).stdout
        dns.start({"example.org": zone})
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="posthorn-health.")))
        folder.chmod(0o755)
        certificate, key = Authority(folder).certify("north.example.org")
        key.chmod(0o644)
        reconfigure(north, f'tls {{ certificate = "{certificate}"  key = "{key}" }}\n')
        Place(self).begin(north)
        self.assertIn("backup-none", north.health())
        north.cli("backup", "run")
        self.await_list(north)
        for words in (["status"], ["cluster", "status"]):
            self.assertTrue(north.cli(*words).stdout.endswith("\nAll is well with this node.\n"))

        dns.start({"example.org": re.sub(r"(MX\s+\d+\s+)\S+", r"\1mx.example.net.", zone)})
        north.cli("dns", "example.org", check=False)
        self.assertIn("MX example.org is wrong", north.health()["dns"]["problem"])

    def test_a_silent_resolver_is_named_and_delays_nothing(self):
        [north] = self.start("north", settings="")
        self.assertEqual(north.health()["dns-unknown"]["severity"], "advice")
        until("it has given up", lambda: "does not answer" in north.health()["dns-unknown"]["problem"])

    def test_every_view_shows_the_same_list_and_a_warning_changes_no_exit_code(self):
        [north] = self.start("north", settings='health { ignore = {DNS, disk-full} }\nlimits { recipients_hour = 1 }\n')
        north.send(letter("greetings"), to=["a@example.net", "b@example.net"])
        listed = self.await_list(north, "queue-held", "certificate-self-signed", "ignore-unknown", "backup-none")
        expected = [(each["severity"], name) for name, each in listed.items()]
        for words in (["status"], ["cluster", "status"]):
            self.assertEqual(re.findall(r"^(\w+) \[(.*?)\]: .+\n  fix: .+", north.cli(*words).stdout, re.MULTILINE), expected)
            found = json.loads(north.cli(*words, "--json").stdout)
            self.assertEqual(([(each["severity"], each["name"]) for each in found["health"]], found["trouble"]),
                             (expected, None))

        def in_metrics():
            found = re.findall(r'^posthorn_health_check_failing\{check="(.*?)",severity="(\w+)"',
                               get(north, "/metrics")[1], re.MULTILINE)
            return [(severity, name) for name, severity in found]

        until("the metrics have it", lambda: in_metrics() == expected)
        self.assertIn('posthorn_health_findings{severity="warning"} 1\n', get(north, "/metrics")[1])
        self.assertEqual(get(north, "/health")[0], 200)
        north.stop()
        self.assertEqual(list(north.health())[:2], ["not-running", "queue-held"])

    def test_a_relay_that_refuses_our_password(self):
        [north] = self.start("north")
        relay = self.with_relay(north, "--user", "office", "--password-stdin", given="wrong\n")
        relay.answers["AUTH"].append("535 5.7.8 bad \x1b[2Jcredentials")
        north.send(letter("invoice"))
        finding = self.await_list(north, "relay-login")["relay-login"]
        self.assertEqual(finding["subject"], "out")
        self.assertRegex(finding["problem"], r"535 5\.7\.8 bad .\[2Jcredentials")
        self.assertNotIn("\x1b", north.cli("status").stdout)
        north.cli("route", "test", "out")
        self.await_list(north)

    def test_a_stalled_queue_is_mailed_to_postmaster(self):
        later = self.enterContext(Later(waits=True))
        [north] = self.start("north", serve_env=later.env)
        north.add_route("out", free_ports(1)[0])
        north.cli("route", "use", "--via", "out")
        north.send(letter("invoice", sender=BOB), user=BOB)
        self.await_list(north, "relay-unreachable")
        later.go_on(HOUR_S + 60)
        listed = self.await_list(north, "relay-unreachable", "queue-stalled")
        self.assertRegex(listed["queue-stalled"]["problem"], r"^1 message in the queue is stalled, for 6[1-5] min")
        until("postmaster has heard", lambda: notices(north))
        north.cli("queue", "drop", json.loads(north.cli("queue", "list", "--json").stdout)[0]["id"])
        self.await_list(north, "relay-unreachable")

    def test_a_backup_by_hand_that_fails_or_is_damaged(self):
        [north] = self.start("north")
        place = Place(self)
        (place.path / "link").symlink_to(north.data)
        self.assertIn("would be lost with it", north.cli("backup", "init", str(place.path / "link"), check=False).stderr)
        place.begin(north)
        north.cli("backup", "run")
        place.folder.rename(place.path / "unmounted")
        north.cli("backup", "run", check=False)
        self.assertIn("mount the disk", north.health()["backup-failed"]["problem"])
        (place.path / "unmounted").rename(place.folder)
        north.cli("backup", "run")
        self.assertEqual(north.health(), {})
        pack = next(place.folder.glob("*.pack.age"))
        pack.write_bytes(pack.read_bytes()[:-1] + b"!!")
        north.cli("backup", "check", check=False)
        self.assertIn("damaged or missing", north.health()["backup-failed"]["problem"])

    def test_minutes_that_were_meant_as_months(self):
        [north] = self.start("north", settings=USUAL + 'expire = {"Trash 6m"}\n')
        self.assertIn("after only 6 min", self.await_list(north, "retention-short")["retention-short"]["problem"])

    def test_postmaster_that_leads_nowhere(self):
        [north] = self.start("north")
        north.cli("alias", "add", "postmaster@example.org", "admin@example.net")
        self.await_list(north)
        north.cli("domain", "add", "example.net")  # now the alias names a user who does not exist
        self.assertEqual(self.await_list(north, "postmaster")["postmaster"]["subject"], "example.org")


class TwoNodes(HealthCase):
    def test_limits_that_differ_are_named_on_both_nodes(self):
        north, south = self.start("north", "south")
        self.await_list(north)
        reconfigure(north, 'limits { message_max = 1M }\nexpire = {"Junk 720h", "Trash 1h", "trash 30 days"}\n')
        for node in (north, south):
            problem = self.await_list(node, "limits-differ")["limits-differ"]["problem"]
            self.assertRegex(problem, r"^limits\.message_max differs: .*\b1M on north")
            self.assertEqual(node.cli("cluster", "status").stdout.count("[limits-differ]"), 1)
        reconfigure(south, "limits { message_max = 1024K }\n")
        self.await_list(north)

    def test_one_node_mails_the_findings_of_both_once_a_day(self):
        later = self.enterContext(Later(waits=True))
        north, south = self.start("north", "south", serve_env=later.env)
        relay = self.with_relay(north, "--user", "office", "--password-stdin", given="wrong\n")
        relay.answers["AUTH"] += ["535 5.7.8 bad credentials"] * 2
        for node in (north, south):
            until("its test fails", lambda node=node: "535" in node.cli("route", "test", "out", check=False).stderr)
        self.await_list(north, "relay-login", "south.example.org: relay-login")
        self.await_list(south, "relay-login", "north.example.org: relay-login")

        def pass_time(seconds):
            later.go_on(seconds)
            self.cluster.wait_for_link(north, south)

        self.assertEqual(notices(north), [])
        pass_time(HOUR_S + 60)
        until("postmaster has heard", lambda: notices(north) and notices(south))
        pass_time(DAY_S)
        until("postmaster has heard again", lambda: len(notices(north)) > 1)
        self.cluster.settle()
        self.assertEqual(len(notices(south)), 2)

    def test_a_restart_does_not_repeat_the_mail(self):
        later = self.enterContext(Later(waits=True))
        [north] = self.start("north", settings=USUAL + "limits { recipients_hour = 1 }\n", serve_env=later.env)
        north.send(letter("greetings", sender=BOB), to=["a@example.net", "b@example.net"], user=BOB)
        later.go_on(HOUR_S + 60)
        until("postmaster has heard", lambda: notices(north) == [ATTENTION + "queue-held"])
        north.stop()
        later.go_on(DAY_S - HOUR_S)
        north.start()
        north.stop()  # waits for the first run of the checks
        later.go_on(2 * HOUR_S)
        north.start()
        until("postmaster has heard again", lambda: len(notices(north)) > 1)
        north.stop()
        north.start()
        self.assertEqual(len(notices(north)), 2)

    def test_a_node_that_is_away(self):
        north, south = self.start("north", "south")
        south.stop()
        listed = self.await_list(north, "peer-disconnected")
        self.assertIn("south.example.org is not connected", listed["peer-disconnected"]["problem"])
        self.assertEqual(north.cli("cluster", "status").returncode, 0)
        south.start()
        self.await_list(north)

    def test_each_node_knows_the_version_of_the_other(self):
        north, _ = self.start("north", "south")
        said = subprocess.run([program(), "version"], capture_output=True, text=True, check=True).stdout
        version, commit = re.fullmatch(r"posthorn (\d+\.\d+\.\d+\S*)\ncommit (\S+)\nformats 1 to \d+\n", said).groups()
        self.assertNotEqual(version, "0.1.0")
        line = f"south.example.org runs version {version}, commit {commit}; reads formats 1 to "
        until("south has reported", lambda: line in north.cli("cluster", "status", "--verbose").stdout)
        nodes = json.loads(north.cli("cluster", "status", "--json").stdout)["nodes"]
        self.assertEqual([(each["version"], each["commit"]) for each in nodes], [(version, commit)] * 2)

    def test_status_fits_a_screen_and_shows_internals_only_when_verbose(self):
        north, _ = self.start("north", "south")
        for words, internal in ((["status"], "batches"), (["cluster", "status"], "LANES")):
            text = north.cli(*words).stdout
            self.assertLess(sum((len(line) + 79) // 80 for line in text.splitlines()), 24, text)
            self.assertLessEqual(len(text.splitlines()[0]), 80, text)
            self.assertNotIn(internal, text)
            self.assertIn(internal, north.cli(*words, "--verbose").stdout)
