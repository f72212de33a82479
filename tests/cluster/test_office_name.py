"""An office works while its Internet connection is down, with the router entry that Posthorn asks for and checks."""

import json
import re
import signal
import time
import unittest

from case import ADA, BOB
from namespaces import ip
from nodes import until
from support.nat_site import CLOUD, OFFICE, SHARED
from support.office_router import RoutedSite

LINES = [f"host-record={SHARED},{OFFICE}", f"local=/{SHARED}/"]
PROMPT_S = 8  # less than the timeout of one DNS lookup or one connection


def entries(member):
    return json.loads(member.cli("status", "--json", check=False).stdout)["router_entries"]


def await_entry(member, **wanted):
    return until(lambda: f"{member.name} shows {wanted}: {entries(member)}",
                 lambda: next((each for each in entries(member) if wanted.items() <= each.items()), None))


class UplinkDown(unittest.TestCase):
    def promptly(self, site, url, *options, **more):
        began = time.monotonic()
        done = site.curl(url, *options, **more)
        self.assertEqual((done.returncode, done.stderr), (0, ""))
        self.assertLess(time.monotonic() - began, PROMPT_S, url)
        return done.stdout

    def send(self, site, to, subject):
        self.promptly(site, f"smtps://{SHARED}", "--mail-from", ADA, "--mail-rcpt", to, "--upload-file", "-",
                      given=site.message(ADA, to, subject))

    def work(self, site, subject):
        """Mail for the outside, which has to wait, must not hold up that for a colleague."""
        self.send(site, "you@example.net", subject)
        self.send(site, BOB, subject)
        until(f"{BOB} has {subject}", seconds=PROMPT_S, condition=lambda: re.search(
            r"SEARCH \d", self.promptly(site, f"imaps://{SHARED}/INBOX?SUBJECT%20{subject}", user=BOB)))
        self.assertIn("<html", self.promptly(site, f"https://{SHARED}/mail/"))
        self.assertIn(BOB, self.promptly(site, f"https://{SHARED}/.well-known/jmap", "--location", user=BOB))

    def test_clients_work_by_name_with_the_lines_that_setup_printed(self):
        with RoutedSite(joins=False) as site:
            site.office.init()
            site.office.start()
            said = site.office.cli("setup", "--join", site.cluster.invite(site.cloud)).stdout
            self.assertRegex(said, rf"(?s)to do .*router.*{SHARED}.*{OFFICE}.*fixed DHCP lease")
            site.cluster.wait_for_first_copies()

            site.cut_uplink()
            self.assertNotEqual(site.curl(f"imaps://{SHARED}/", seconds=1).returncode, 0)
            site.dnsmasq.restart(*re.findall(r"^ +([\w-]+=\S+)$", said, re.M))
            self.work(site, "cut")
            await_entry(site.office, state="right", certified=True)
            self.assertRegex(site.office.cli("setup", "--join", "posthorn-used", check=False).stdout, "there .*router")

            site.office.stop()
            site.office.start()
            self.work(site, "restarted")

            site.restore_uplink()
            until("the cloud has the office's mail", lambda: sorted(site.cloud.names(BOB).values()) == ["cut", "restarted"])


class Entry(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.site = cls.enterClassContext(RoutedSite())
        cls.cloud, cls.office = cls.site.cloud, cls.site.office
        cls.site.await_abilities(cls.office, serves="no")

    def test_the_advice_has_the_entry_and_ends_with_it(self):
        self.site.dnsmasq.restart()
        await_entry(self.office, state="missing", found=CLOUD, name=SHARED, address=OFFICE, dnsmasq=LINES, self=True)
        advice = self.office.health()["office-name"]
        self.assertEqual((advice["severity"], re.findall("`(.*?)`", advice["fix"])), ("advice", LINES))
        self.assertIn("fixed DHCP lease", advice["fix"])
        await_entry(self.cloud, state="missing", node="office.example.org", dnsmasq=LINES, self=False)
        self.assertEqual((len(entries(self.cloud)), "office-name" in self.cloud.health()), (1, False))

        self.site.dnsmasq.restart(*LINES)
        await_entry(self.office, state="right", found=None)
        self.assertNotIn("office-name", self.office.health())
        self.assertIn(f"router entry for office.example.org: {SHARED} at {OFFICE} (right)\n",
                      self.office.cli("status", check=False).stdout)
        await_entry(self.cloud, state="right")

    def test_an_entry_without_the_second_line_is_partial(self):
        self.site.publish("mail AAAA 2001:db8::1")
        self.addCleanup(self.site.publish, "")
        self.site.dnsmasq.restart(LINES[0])
        await_entry(self.office, state="partial", found="2001:db8::1")
        self.assertIn(LINES[1], self.office.health()["office-name"]["fix"])
        self.site.dnsmasq.restart(*LINES)
        await_entry(self.office, state="right")

    def test_a_new_lease_is_a_warning_on_every_server(self):
        self.site.dnsmasq.restart(*LINES)
        self.site.lease("192.168.1.11")
        self.addCleanup(self.site.lease)
        entry = await_entry(self.office, state="wrong", found=OFFICE, address="192.168.1.11")
        warning = until("the cloud warns", lambda: self.cloud.health().get("office.example.org: office-name"))
        self.assertRegex(warning["problem"], f"out of date: it has the address {OFFICE}, but this server has 192.168.1.11")
        self.site.dnsmasq.restart(*entry["dnsmasq"])
        await_entry(self.office, state="right")

    def test_another_address_of_the_server_is_right_too(self):
        second = ("192.168.1.20/24", "dev", "wire")
        ip("-netns", self.office.namespace, "address", "add", *second)
        self.addCleanup(ip, "-netns", self.office.namespace, "address", "delete", *second)
        self.site.dnsmasq.restart(f"host-record={SHARED},192.168.1.20", LINES[1])
        await_entry(self.office, state="right", address="192.168.1.20")

    def use_name(self, name):
        usual = self.office.conf.read_text()
        self.office.conf.write_text(usual.replace(f'client_host = "{SHARED}"', f'client_host = "{name}"'))
        self.addCleanup(self.office.process.send_signal, signal.SIGHUP)
        self.addCleanup(self.office.conf.write_text, usual)
        self.office.process.send_signal(signal.SIGHUP)

    def test_the_lines_never_hide_the_mail_domain(self):
        self.use_name("example.org")
        await_entry(self.office, name="example.org", dnsmasq=[f"host-record=example.org,{OFFICE}"], certified=False)

    def test_no_entry_is_advised_for_the_name_of_the_other_server(self):
        self.use_name("cloud.example.org")
        until("the office asks for a shared name", lambda: "no-client-host" in self.office.health())
        self.assertEqual(entries(self.office), [])
