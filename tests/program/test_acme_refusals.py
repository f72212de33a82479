"""A CA that refuses: Retry-After, names that fail validation, and external account binding.  With Debian's pebble."""

import base64
import email.utils
import json
import os
import signal
import time
import unittest

from node import Node
from nodes import until
from support.acme_server import AcmeServer, Gate, is_here, names, new_folder, problem, resolver, settings, shown, status
from support.clock_offset import Later

HOUR_S, DAY_S = 3600, 24 * 3600
OWN, MAIL, BAD = "node.example.org", "mail.example.org", "bad.example.org"
MORE_NAMES = f'acme_names = {{"{BAD}", "{MAIL}"}}'


@unittest.skipUnless(is_here(), "needs Debian's pebble")
class AcmeCase(unittest.TestCase):
    def prepare(self, more="", **pebble):
        self.later = self.enterContext(Later())
        self.node = Node(listeners=("http",), serve_env=self.later.env)
        self.addCleanup(self.node.__exit__, None, None, None)
        self.acme = self.enterContext(AcmeServer(new_folder(self), http_port=self.node.port["http"], **pebble))
        self.gate = self.enterContext(Gate(self.acme))
        self.resolver = resolver(self)
        self.node.settings = self.resolver + settings(self.acme, self.gate.url, more)
        self.node.init()

    def reload(self, more="", url=None):
        self.node.settings = self.resolver + settings(self.acme, url or self.gate.url, more)
        self.node.write_conf()
        before = self.node.log().count("reloaded")
        self.node.process.send_signal(signal.SIGHUP)
        self.logged("reloaded", before + 1)

    def logged(self, event, times=1):
        until(f"the log has {event} {times} times", lambda: self.node.log().count(event) >= times)

    def finding(self, name):
        found = json.loads(self.node.cli("status", "--json", check=False).stdout)["health"]
        return next((f["problem"] for f in found if f["name"] == name), None)


class LostCertificate(AcmeCase):
    def test_it_is_not_reported_as_valid_while_the_next_order_waits(self):
        self.prepare()
        self.node.start()
        self.logged("certificate-new")
        self.node.stop()
        (self.node.data / "acme.pem").unlink()
        self.gate.intercept = lambda *_: (429, {}, problem("rateLimited", f"for {OWN}"))
        self.node.start()
        until("the next order is scheduled", lambda: status(self.node)["next"])
        self.assertNotEqual(status(self.node)["state"], "there")


class RetryAfter(AcmeCase):
    def limit(self, path, fields):
        self.gate.intercept = lambda asked, _: asked.startswith(path) and (429, fields, problem("rateLimited", f"for {OWN}"))

    def assert_next_order_in(self, seconds):
        until("the next order is scheduled", lambda: status(self.node)["state"] == "failed")
        self.assertAlmostEqual(status(self.node)["next"] - self.gate.requests[-1][0], seconds, delta=60)

    def test_it_outlasts_reloads_and_restarts(self):
        self.prepare(MORE_NAMES)
        self.limit("/order-plz", {"Retry-After": str(3 * DAY_S)})
        self.node.start()
        self.assert_next_order_in(3 * DAY_S)
        self.gate.intercept, asked = None, len(self.gate.requests)
        self.later.go_on(2 * DAY_S)
        self.node.kill()
        self.node.start()
        self.reload(MORE_NAMES)
        self.assert_next_order_in(3 * DAY_S)
        self.assertEqual(len(self.gate.requests), asked)
        self.later.go_on(DAY_S + 2)
        self.logged("certificate-new")
        self.assertEqual(names(self.node), {OWN, MAIL, BAD})

    def test_a_date_counts_by_the_clock_of_the_ca_and_only_for_that_ca(self):
        self.prepare()
        theirs = time.time() - 365 * DAY_S
        self.limit("/dir", {"Date": email.utils.formatdate(theirs, usegmt=True),
                            "Retry-After": email.utils.formatdate(theirs + 5 * HOUR_S, usegmt=True)})
        self.node.start()
        self.assert_next_order_in(5 * HOUR_S)
        self.later.go_on(61)
        self.reload(url=self.acme.url)
        self.logged("certificate-new")

    def test_a_clock_that_was_a_year_ahead_does_not_prolong_it(self):
        self.prepare()
        self.limit("/order-plz", {"Retry-After": str(5 * HOUR_S)})
        self.later.set_wrong(365 * DAY_S)
        self.node.start()
        self.logged("certificate-failed")
        self.node.stop()
        self.later.set_wrong(0)
        self.node.start()
        self.assert_next_order_in(5 * HOUR_S)

    def test_a_short_delay_is_awaited_within_the_order(self):
        self.prepare()
        busy = [(503, {"Retry-After": "2"}, {})]
        self.gate.intercept = lambda path, _: path == "/order-plz" and busy and busy.pop()
        self.node.start()
        self.logged("certificate-new")
        first, second = [at for at, path in self.gate.requests if path == "/order-plz"][:2]
        self.assertGreaterEqual(second - first, 2)
        self.assertNotIn("certificate-failed", self.node.log())

    def test_an_order_is_polled_no_sooner_than_the_ca_says(self):
        self.prepare()
        self.gate.fields = {"/finalize-order": {"Retry-After": "600"}}
        self.node.start()
        until("it waits", lambda: (self.node.data / "acme-tries").exists() and
              '"hold_until":0' not in (self.node.data / "acme-tries").read_text())
        self.later.go_on(500)
        self.reload()
        self.assertEqual(status(self.node)["state"], "coming")
        self.assertIn("/finalize-order", self.gate.requests[-1][1])
        self.later.go_on(601)
        self.logged("certificate-new")


class FailingNames(AcmeCase):
    def assert_only_bad_is_missing(self):
        self.node.start()
        self.logged("certificate-new")
        self.assertEqual(names(self.node), {OWN, MAIL})
        self.assertIn(BAD, until("it is a finding", lambda: self.finding("certificate-name-missing")))
        self.assertEqual(status(self.node)["state"], "there")

    def test_a_name_that_leads_elsewhere_is_added_once_it_leads_here(self):
        self.prepare(MORE_NAMES)
        self.acme.misdirect(BAD)
        self.assert_only_bad_is_missing()
        first = shown(self.node)
        self.node.stop()
        self.node.start()
        self.assertIn("ports 80 and 443", until("it is remembered", lambda: self.finding("certificate-name-missing")))
        self.later.go_on(HOUR_S + 1)
        until("the backoff has doubled", lambda: status(self.node)["next"] > time.time() + 2.5 * HOUR_S)
        self.assertEqual(shown(self.node), first)  # CAs limit duplicates
        self.acme.restore(BAD)
        self.later.go_on(2 * HOUR_S + 1)
        self.logged("certificate-new", 2)
        self.assertEqual(names(self.node), {OWN, MAIL, BAD})
        until("the finding is gone", lambda: not self.finding("certificate-name-missing"))

    def test_the_ca_refuses_a_name_by_policy(self):
        self.prepare(MORE_NAMES, domainBlocklist=[BAD])
        self.assert_only_bad_is_missing()
        self.reload(f"acme_names = {MAIL}")
        until("the finding is gone", lambda: not self.finding("certificate-name-missing"))

    def test_the_ca_does_not_say_which_name(self):
        self.prepare(MORE_NAMES)
        self.gate.intercept = lambda _, payload: BAD.encode() in payload and (400, {}, problem("rejectedIdentifier", "no"))
        self.assert_only_bad_is_missing()

    def test_a_caa_record_stops_a_name_at_the_end(self):
        self.prepare(MORE_NAMES)
        blamed = problem("caa", "forbidden") | {"identifier": {"type": "dns", "value": BAD}}
        refusals = [(403, {}, problem("caa", "rechecking CAA") | {"subproblems": [blamed]})]
        self.gate.intercept = lambda path, _: path.startswith("/finalize-order") and refusals and refusals.pop()
        self.assert_only_bad_is_missing()

    def test_the_name_of_the_node_itself_may_fail(self):
        self.prepare(MORE_NAMES)
        self.acme.misdirect(OWN)
        self.node.start()
        self.assertIn(OWN, until("it is a finding", lambda: self.finding("certificate-name-missing")))
        self.assertEqual(names(self.node), {MAIL, BAD})

    def test_a_name_is_given_up_only_near_the_end_of_its_certificate(self):
        self.prepare(MORE_NAMES)
        self.node.start()
        self.logged("certificate-new")
        self.acme.misdirect(BAD)
        (self.node.data / "acme-account.pem").unlink()  # a new account has no authorization that pebble could reuse
        self.later.go_on(61 * DAY_S)
        self.assertIn(BAD, until("it is a finding", lambda: self.finding("certificate-order-failed")))
        self.assertEqual(names(self.node), {OWN, MAIL, BAD})
        self.later.go_on(12 * DAY_S)
        self.logged("certificate-new", 2)
        self.assertEqual(names(self.node), {OWN, MAIL})


class ExternalAccountBinding(AcmeCase):
    def test_half_of_the_credentials_are_refused(self):
        self.prepare()
        self.node.settings = settings(self.acme, more="acme_eab_id = kid-1")
        self.node.write_conf()
        self.assertIn("give both or none", self.node.cli("status", check=False).stderr)

    def test_the_credentials_are_needed_once(self):
        key = base64.urlsafe_b64encode(b"\xfb\xff\xfe" + os.urandom(29)).decode().rstrip("=")
        self.prepare(externalAccountBindingRequired=True, externalAccountMACKeys={"kid-1": key})
        file = self.acme.folder / "eab.key"
        credentials = f'acme_eab_id = kid-1\nacme_eab_key = "{file}"'
        self.node.start()
        self.logged("certificate-failed")
        self.assertIn("set `acme_eab_id` and `acme_eab_key`", self.node.log())
        for content, complaint in ((None, "cannot read"), ("key: ?", "in base64url"), (key[::-1], "unused EAB credentials")):
            before = self.node.log().count(complaint)
            if content:
                file.write_text(content)
            self.reload(credentials)
            self.later.go_on(901)
            self.logged(complaint, before + 1)
        file.write_text(f" {key}=\r\n", encoding="utf-16")
        self.reload(credentials)
        self.later.go_on(901)
        self.logged("certificate-new")
        file.unlink()
        self.later.go_on(61 * DAY_S)
        self.logged("certificate-new", 2)
        self.assertNotIn(key, self.node.log())
