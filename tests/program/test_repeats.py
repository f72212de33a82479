"""A mail client that missed our 250 resubmits its message: no recipient gets a duplicate."""

import concurrent.futures
import subprocess
import unittest

from case import ADA, BOB
from nodes import Cluster, until
from support.relay import Relay
from support.sending_node import EVE, FAY, Sender, letter


def named(subject, body=b"Hello.\r\n", name=b"1"):
    head = letter(subject).partition(b"\r\n\r\n")[0]
    return head + b"\r\nMessage-ID: <" + name + b"@laptop.example>\r\n\r\n" + body


class Repeats(unittest.TestCase):
    def setUp(self):
        self.relay = self.enterContext(Relay())
        self.cluster = self.enterContext(Cluster("north", "south", make=Sender))
        self.node, self.other = self.cluster.members
        self.node.add_route("out", self.relay.port)
        self.node.cli("route", "use", "--via", "out")

    def receivers(self, n):
        """Returns the recipients, once n messages and a final marker message have arrived."""
        self.node.send(letter("the last"), to=["last@example.net"])
        until("the last has come", lambda: any(to == ["last@example.net"] for _, to, _ in self.relay.wait(n + 1)))
        return sorted(address for _, to, _ in self.relay.mails for address in to if address != "last@example.net")

    def test_a_repeat_is_answered_and_nothing_is_sent(self):
        self.node.send(named("once"), to=[EVE, BOB])
        self.relay.wait(1)
        until("it is over", lambda: self.node.cli("queue", "list").stdout == "")
        self.node.send(named("once"), to=[EVE, BOB])
        self.cluster.check_refs()
        self.other.send(named("once"), to=[BOB, EVE])
        self.node.stop()
        self.node.start()
        self.node.send(named("once"), to=[EVE])
        self.assertEqual(self.receivers(1), [EVE])
        self.assertEqual(list(self.node.names(BOB).values()), ["once"])

    def test_only_those_get_it_who_have_not(self):
        self.node.send(named("for more and more"), to=[EVE])
        self.node.send(named("for more and more"), to=[EVE, FAY, BOB])
        self.node.send(named("for more and more"), to=[FAY, "gus@example.net", BOB])
        self.assertEqual(self.receivers(3), [EVE, FAY, "gus@example.net"])
        self.assertEqual(list(self.node.names(BOB).values()), ["for more and more"])

    def test_what_differs_is_no_repeat(self):
        for octets in (letter("no Message-ID"), letter("no Message-ID"), named("a"), named("a", body=b"Hello!\r\n"),
                       named("a", name=b"2"), named("b"), b"Date: Wed, 30 Dec 2026 10:00:00 +0000\r\n" + named("a")):
            self.node.send(octets)
        self.assertEqual(self.receivers(7), [EVE] * 7)

    def test_what_failed_can_be_sent_anew(self):
        self.relay.answers["RCPT"] = ["550 5.1.1 no such user"]
        self.node.send(named("again"))
        until("there is a bounce", lambda: self.node.names(ADA))
        self.node.send(named("again"))
        self.assertEqual(self.receivers(1), [EVE])

    def test_two_at_once_are_one(self):
        with concurrent.futures.ThreadPoolExecutor(8) as pool:
            for done in [pool.submit(self.node.send, named("at once")) for _ in range(8)]:
                done.result()
        self.assertEqual(self.receivers(1), [EVE])

    def test_the_octets_go_and_the_result_stays(self):
        self.node.send(named("short"), to=[BOB, EVE])
        self.relay.wait(1)
        with self.node.reading() as client:  # so that the node need not file a copy
            self.assertEqual(client.append("Sent", "(\\Seen)", None, named("short"))[0], "OK")

        def kept():
            self.node.cli("checkpoint")
            return subprocess.run(["git", "-c", "safe.directory=*", "-C", self.node.data, "ls-tree", "-r", "--name-only",
                                   "refs/mail/ada@example.org"], capture_output=True, text=True, check=True).stdout
        until("the octets are gone", lambda: ".queue-" in kept() and "%,S=" not in kept(), 90)
        name = next(line for line in kept().splitlines() if line.startswith(".queue-")).split("/")[1]
        self.assertIn("eve@example.net  sent at", self.node.cli("queue", "show", name).stdout)
