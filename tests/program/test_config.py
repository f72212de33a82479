"""`posthorn config` on a single node: values as people type them, import, confirmation, secrets and ACME."""

import imaplib
import json
import pathlib
import re
import signal
import unittest

from case import ADA, PASSWORDS
from node import Node
from nodes import until
from support import acme_server
from support.identity_providers import NODE_CLIENT, Keycloak
from support.terminal import Terminal

ROOT = pathlib.Path(__file__).resolve().parents[2]


class Config(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.node = cls.enterClassContext(Node(users=PASSWORDS))

    def get(self, key):
        return self.node.cli("config", "get", key).stdout.removesuffix("\n")

    def set(self, key, *words, **more):
        self.addCleanup(self.node.cli, "config", "unset", key, "--yes")
        return self.node.cli("config", "set", key, *words, **more)

    def reload(self, text):
        at = len(self.node.log())
        self.node.conf.write_text(self.node.conf_text() + text)
        self.node.process.send_signal(signal.SIGHUP)
        until("it has reloaded", lambda: " reloaded " in self.node.log()[at:])

    def test_a_long_list_is_printed_whole(self):
        names = [f"{'a' * 60}.{'b' * 60}.sealer{i}.example" for i in range(40)]
        value = "{" + ", ".join(names) + "}"
        self.addCleanup(self.reload, "")
        self.reload(f"spam {{\n trusted_sealers = {value}\n}}\n")
        self.assertEqual(self.get("spam.trusted_sealers"), value)

    def test_values_are_taken_as_typed(self):
        for key, words, value in (
            ("Limits.Message_Max", ["25", "MB"], "25 MB"),
            ("limits-message-max", [' "2M"\r\n'], "2M"),
            ("spam.trusted", ["192.0.2.1,192.0.2.2,", "::1"], "{192.0.2.1, 192.0.2.2, ::1}"),
            ("spam.trusted", ['{"192.0.2.1", "::1"}'], "{192.0.2.1, ::1}"),
            ("spam.trusted", ["none"], "{}"),
            ("spam.lists", ["a.example = 4\r\nb.example=2"], '{"a.example = 4", b.example=2}'),
            ("expire", ["Trash", "70", "days", "Old", "mail", "1", "year"], "{Trash 70 days, Old mail 1 year}"),
            ("expire", ["off"], "off"),
            ("log", ["info", "json"], "info json"),
            ("oauth.scope", ["${HOME}"], "${HOME}"),
        ):
            with self.subTest(key=key, words=words):
                self.set(key, *words)
                self.assertEqual(self.get(key), value)
                self.node.cli("config", "set", key, value)
                self.assertEqual(self.get(key), value)

    def test_mistakes_are_refused_with_their_cause(self):
        for words, cause in (
            (["message_max", "1M"], "did you mean limits.message_max?"),
            (["limits.mesage_max", "1M"], "did you mean limits.message_max?"),
            (["limits.message_max", "1T"], "from 64K to 64M"),
            (["limits.message_max"], "needs a value"),
            (["workers", "2"], "only in the node's configuration file"),
            (["oauth.secret", "hunter2"], "standard input"),
            (["oauth.scope", "x" * 5000], "at most 4096 bytes"),
            (["tls.acme", "yes"], "needs port 80 or 443"),
            (["undo", "1", "--node", "nowhere"], "nowhere"),
        ):
            with self.subTest(words=words):
                done = self.node.cli("config", "set", *words, check=False)
                self.assertEqual(done.returncode, 1)
                self.assertIn(cause, done.stderr)

    def test_a_change_does_not_read_the_file(self):
        self.addCleanup(self.reload, "")
        self.reload("undo = 3\n")
        self.node.conf.write_text(self.node.conf_text() + "undo = 4\n")
        self.set("limits.errors", "5")
        self.assertEqual(self.get("undo"), "3")

    def test_import_stores_the_file_and_names_its_lines(self):
        self.reload('expire += {"News 90 days"}\ntakeover = never\nspam { greylist = 9  lists = {"a.example=1"} }\n')
        self.addCleanup(self.node.cli, "config", "unset", "expire", "--yes")
        self.node.cli("config", "import")
        said = self.node.cli("config", "import").stdout
        self.assertEqual(re.findall(r"line \d+: (\S+)", said), ["expire", "takeover", "spam.lists", "spam.greylist"])
        self.reload("")
        self.assertEqual([self.get(key) for key in ("takeover", "spam.greylist")], ["never", "9"])
        self.assertEqual(self.get("expire"), "{Trash 30 days, Junk 30 days, News 90 days}")

    def test_a_stopped_node_is_changed(self):
        self.node.stop()
        self.set("limits.recipients", "123", "--node", "node")
        self.assertEqual(self.get("limits.recipients"), "123")
        self.node.start()
        newest = self.node.cli("config", "log", "-n", "1").stdout
        self.assertRegex(newest, r"limits.recipients = 123 for node.example.org .*\n$")

    def test_a_shorter_time_asks_a_person_first(self):
        self.addCleanup(self.node.cli, "config", "unset", "keep_deleted")
        for answer, code, value in ((b"no\n", 1, "30 days"), (b"yes\n", 0, "7d")):
            with Terminal(self.node.posthorn, "-c", self.node.conf, "config", "set", "keep_deleted", "7d") as terminal:
                terminal.shows(b"0 messages would be removed")
                terminal.type(answer)
                self.assertEqual(terminal.ends(), code)
            self.assertEqual(self.get("keep_deleted"), value)

    def test_the_stored_secret_logs_in_at_the_provider(self):
        provider = self.enterContext(Keycloak(secret='a "${HOME}" secret'))
        self.set("oauth.introspection", provider.url)
        self.set("oauth.client", NODE_CLIENT)
        self.set("oauth.secret", given=provider.secret + "\r\n")
        token = provider.issue(ADA, ADA, client="thunderbird", scope="mail", audience=[NODE_CLIENT])
        with imaplib.IMAP4("127.0.0.1", self.node.port["imap"]) as client:
            self.assertEqual(client.authenticate("XOAUTH2", lambda _: f"user={ADA}\1auth=Bearer {token}\1\1".encode())[0], "OK")

    def test_the_console_describes_every_key_that_can_be_stored(self):
        described = re.findall(r"\babout\(\s*'([\w.]+)'", (ROOT / "web/src/pages/settings_keys.ts").read_text())
        keys = json.loads(self.node.cli("config", "list", "--json").stdout)
        self.assertCountEqual(described, [each["key"] for each in keys if each["scope"] != "file"])


@unittest.skipUnless(acme_server.is_here(), "needs Debian's pebble")
class Acme(unittest.TestCase):
    def test_it_is_switched_on_and_off_without_a_restart(self):
        node = Node(listeners=("http",))
        acme = self.enterContext(acme_server.AcmeServer(acme_server.new_folder(self), http_port=node.port["http"]))
        node.settings = acme_server.resolver(self)
        node.settings += f'tls {{ acme_server = "{acme.url}" acme_authority = "{acme.authority}" }}\n'
        self.enterContext(node)
        own = acme_server.shown(node)
        node.cli("config", "set", "tls.acme_names", "mail.example.org")
        node.cli("config", "set", "tls.acme", ADA)
        until("it has a certificate", lambda: "info certificate-new" in node.log())
        self.assertEqual(acme_server.names(node), {"node.example.org", "mail.example.org"})
        ordered = acme_server.shown(node)
        node.stop()
        node.start()
        self.assertEqual(acme_server.shown(node), ordered)
        node.cli("config", "unset", "tls.acme")
        self.assertEqual(acme_server.shown(node), own)

        node.cli("config", "set", "tls.acme", ADA)
        node.stop()
        del node.port["http"]
        node.write_conf()
        node.start()
        self.assertIn("the stored setting tls.acme is skipped", node.cli("status", check=False).stdout)
