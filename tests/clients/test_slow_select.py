"""The mailbox changes while a client is still reading the answer to its SELECT."""

import unittest

from case import ADA, message
from nodes import Cluster
from support.imap_lines import Lines, number

DOUBLINGS = 14
KEYWORDS = " ".join(f"keyword-{n}-{'x' * 40}" for n in range(16))  # so that the answer exceeds the sockets' buffers


class SlowSelect(unittest.TestCase):
    def test_an_expunge_is_told_with_the_next_command(self):
        node = self.enterContext(Cluster("north")).members[0]
        node.deliver(message("first"))
        other = self.enterContext(Lines(node, ADA, "SELECT INBOX", f"STORE 1 +FLAGS ({KEYWORDS})",
                                        *["COPY 1:* INBOX"] * DOUBLINGS))
        client = self.enterContext(Lines(node, ADA, "ENABLE QRESYNC"))
        client.send(f"t SELECT INBOX (QRESYNC ({number('UIDVALIDITY', other.said)} 1))")
        client.read_to(f"{1 << DOUBLINGS} EXISTS")
        other.ok("UID MOVE 1 Trash")
        self.assertNotIn("VANISHED", client.read_to("^t OK")[-1000:])
        self.assertIn("* VANISHED 1\r\n", client.ok("NOOP"))
