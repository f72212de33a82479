"""STARTTLS when the server's part of the handshake arrives between two calls of the node (slow_handshake.c)."""

import functools
import ssl
import unittest

from nodes import Cluster
from support import preload
from support.ca import Authority
from support.relay import Relay
from support.sending_node import Sender, letter


class SlowHandshake(unittest.TestCase):
    def test_ehlo_follows_the_handshake(self):
        shim = self.enterContext(preload.shared_object("sending/slow_handshake.c"))
        authority = Authority(shim.parent)
        make = functools.partial(Sender, serve_env={"LD_PRELOAD": str(shim), **authority.env})
        node = self.enterContext(Cluster("north", make=make)).members[0]
        for name, version in {"old": ssl.TLSVersion.TLSv1_2, "new": ssl.TLSVersion.TLSv1_3}.items():
            tls = authority.tls("localhost")
            tls.maximum_version = version
            tls.num_tickets = 0  # a late session ticket would wake a node that waits for input
            with self.subTest(version=version), Relay(tls=tls) as relay:
                node.cli("route", "add", name, "--host", f"localhost:{relay.port}")
                node.cli("route", "use", "--via", name)
                node.send(letter(name))
                self.assertIn(f"Subject: {name}".encode(), relay.wait(1)[0][2])
                self.assertEqual(relay.connections, 1)


if __name__ == "__main__":
    unittest.main()
