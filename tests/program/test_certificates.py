"""Certificate renewal: what a reload accepts, what it rejects, and the warnings before expiry."""

import os
import signal
import subprocess
import unittest

from case import NodeCase
from node import Node
from nodes import until
from support.acme_server import shown
from support.clock_offset import Later


def new_pair(folder, kind, *words, days=30):
    """Makes kind.pem and kind.key, a certificate and its key."""
    subprocess.run(["openssl", "req", "-x509", "-nodes", "-newkey", *words, "-subj", "/CN=node.example.org", "-days", str(days),
                    "-keyout", folder / f"{kind}.key", "-out", folder / f"{kind}.pem"], check=True, capture_output=True)
    (folder / f"{kind}.key").chmod(0o644)


class Certificates(NodeCase):
    def reload(self, wanted):
        at = len(self.node.log())
        self.node.process.send_signal(signal.SIGHUP)
        until(f"the log has {wanted}", lambda: wanted in self.node.log()[at:])

    def test_a_pair_that_does_not_belong_together_is_refused_and_the_old_one_stays(self):
        folder, text = self.node.folder, self.node.conf.read_text()
        self.addCleanup(self.node.conf.write_text, text)
        new_pair(folder, "ec", "ec", "-pkeyopt", "ec_paramgen_curve:P-256")
        new_pair(folder, "rsa", "rsa:2048")
        first = shown(self.node)
        for certificate, key in (("ec", "rsa"), ("rsa", "ec"), ("rsa", "rsa")):
            with self.subTest(certificate=certificate, key=key):
                self.node.conf.write_text(f"{text}tls {{ certificate = {certificate}.pem  key = {key}.key }}\n")
                fits = certificate == key
                done = self.node.cli("config", "test", check=False)
                self.assertEqual(done.returncode, 0 if fits else 1)
                self.reload("reloaded" if fits else "reload-refused")
                if not fits:
                    self.assertIn(f"{key}.key", done.stderr)
                    self.assertEqual(shown(self.node), first)
                else:
                    self.assertEqual(shown(self.node), (folder / "rsa.pem").read_text())

    def test_one_that_is_not_renewed_in_time_is_a_trouble(self):
        later = self.enterContext(Later())
        node = Node(serve_env=later.env, settings="tls { certificate = own.pem  key = own.key }\n")
        self.addCleanup(node.__exit__, None, None, None)
        node.write_conf()
        new_pair(node.folder, "own", "ec", "-pkeyopt", "ec_paramgen_curve:P-256")
        node.init()
        node.start()
        self.assertEqual(node.cli("status").returncode, 0)
        for days, said in ((26, "expires on 20"), (5, "expired on 20")):
            later.go_on(days * 24 * 3600)
            told = node.cli("status", check=False)
            self.assertEqual(told.returncode, 1)
            self.assertRegex(told.stdout, rf"\nerror \[certificate-expiring\]: the TLS certificate of this node {said}.*"
                                          r"\n.* systemctl reload posthorn\n")
        node.process.send_signal(signal.SIGHUP)
        until("the log says so", lambda: "warn certificate-ends" in node.log())
        new_pair(node.folder, "own", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", days=90)
        node.process.send_signal(signal.SIGHUP)
        until("it is valid", lambda: node.cli("status", check=False).returncode == 0)

    @unittest.skipUnless(os.geteuid() == 0, "needs root, who becomes another user")
    def test_a_key_that_only_root_can_read_is_warned_of_at_the_start(self):
        node = Node()
        self.addCleanup(node.__exit__, None, None, None)
        node.init()
        key = node.data / "key.pem"
        owner = key.stat().st_uid
        node.start()
        self.assertNotIn("reload-will-fail", node.log())
        node.stop()
        os.chown(key, 0, 0)
        node.start()
        self.assertIn("reload-will-fail", node.log())
        self.assertIn(str(key), node.log())
        os.chown(key, owner, -1)
