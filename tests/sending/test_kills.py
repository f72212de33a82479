"""`kill -9` of a node at each step of outbound delivery loses no message.  A duplicate occurs only if a server had the message
and the node had not recorded the reply, and then it takes the same route."""

import contextlib
import functools
import json
import os
import re
import signal
import smtplib
import unittest

from nodes import Cluster, until
from support.clock_offset import Later
from support.relay import Halt, Relay
from support.sending_node import Sender, letter

UNSURE_S = 31 * 60  # after this time the node retries in-doubt deliveries
OFFERS = ("8BITMIME",)  # no PIPELINING: one command at a time

# The state of the messages when the node is killed: {route: (what its server has received, the withheld reply)}
HALTS = {
    "connect": ("CONNECT", "220 ready"),
    "hello": ("EHLO", "relay.example"),
    "sender": ("MAIL", "250 ok"),
    "recipient": ("RCPT", "250 ok"),
    "text": ("TEXT", "354 go on"),
    "dot": ("DATA", "250 taken"),
}
LAST = "last"  # the node is killed when this route's message reaches the stage


def waiting(node):
    """Returns {route: state} of the queued mail."""
    found = json.loads(node.cli("queue", "list", "--json").stdout)
    return {re.search(r"@(\w+)", to["address"])[1]: to["state"] for entry in found for to in entry["to"]}


class Kills(unittest.TestCase):
    """Each domain has a relay of its own, and all have the same second route."""

    def enter(self, *names):
        self.later = self.enterContext(Later())
        self.cluster = self.enterContext(Cluster(*names, make=functools.partial(
            Sender, settings='takeover = "1s"\n', serve_env=self.later.env)))
        self.north = self.cluster.members[0]
        self.spare = self.enterContext(Relay())
        self.north.add_route("spare", self.spare.port)
        self.relays = {name: self.enterContext(Relay(offers=OFFERS)) for name in (*HALTS, LAST)}
        for name, relay in self.relays.items():
            self.north.add_route(name, relay.port)
            self.north.cli("route", "use", f"{name}.example", "--via", f"{name},spare")
        self.cluster.check_refs()  # the peer has the routes

    def send_last(self):
        """Sends the message that triggers the kill, perhaps while its sender still waits for our 250."""
        with contextlib.suppress(smtplib.SMTPServerDisconnected):
            self.north.send(letter(LAST), to=[f"eve@{LAST}.example"])
        self.north.process.wait(60)
        self.north.kill()

    def accept_once_replicated(self):
        """A relay's reply.  The node waits only a second for its peer to record a message or a dot, and then continues."""
        for peer in self.cluster.members[1:]:
            until("the peer has the last message", lambda peer=peer: LAST in waiting(peer))
            until("the peer has the same queue", lambda peer=peer: waiting(peer) == waiting(self.north))
        return "250 ok"

    def kill_at_all_steps(self, last):
        """Kills the node with a message at each step of HALTS, and one whose server has just reached the stage `last`.  Returns
        {name: copies that its server has received by then}."""
        halts = []
        for name, (stage, answer) in HALTS.items():
            halts.append(Halt(answer))
            self.relays[name].answers[stage] = [halts[-1]]
            self.north.send(letter(name), to=[f"eve@{name}.example"])
        for halt in halts:
            self.assertTrue(halt.came.wait(60))
        self.relays[LAST].answers["MAIL"] = [self.accept_once_replicated]
        if last == "DONE":
            self.relays[LAST].answers["DATA"] = [self.accept_once_replicated]
        self.relays[LAST].answers[last] = [lambda: os.kill(self.north.process.pid, signal.SIGKILL)]
        self.send_last()
        for halt in halts:
            halt.go.set()
        until("all servers have read what came", lambda: all(r.ended == r.connections for r in self.relays.values()))
        return {name: len(relay.mails) for name, relay in self.relays.items()}

    def go_on(self, node, had):
        """The node at once sends what no server can have received, and the in-doubt mail half an hour later."""
        unsure = {name for name, state in waiting(node).items() if state == "dot"}
        self.assertLessEqual({"dot"}, unsure)
        self.assertLessEqual(unsure, {"dot", LAST})
        if not node.process:
            node.start()
        for name, relay in self.relays.items():
            if name not in unsure:
                relay.wait(1)
        until("only what a server may have waits", lambda: waiting(node) == dict.fromkeys(unsure, "dot"))
        self.assert_copies({name: had[name] if name in unsure else 1 for name in had})
        self.later.go_on(UNSURE_S)
        node.deliver(letter("so that it looks"))
        until("nothing waits", lambda: waiting(node) == {})
        self.assert_copies({name: had[name] + 1 if name in unsure else 1 for name in had})

    def assert_copies(self, wanted):
        self.assertEqual({name: relay.copies().total() for name, relay in self.relays.items()}, wanted)
        self.assertEqual([len(relay.copies()) for relay in self.relays.values() if relay.mails],
                         [1 for n in wanted.values() if n])  # of one Message-ID
        self.assertEqual(self.spare.mails, [])

    def try_restart(self, last):
        self.enter("north")
        self.go_on(self.north, self.kill_at_all_steps(last))

    def try_takeover(self, last):
        self.enter("north", "south")
        south = self.cluster.members[1]
        had = self.kill_at_all_steps(last)
        until("south is alone", lambda: not south.is_linked(self.north))
        self.go_on(south, had)

    def test_before_a_dot_and_it_starts_again(self):
        self.try_restart("END")

    def test_after_an_answer_and_it_starts_again(self):
        self.try_restart("DONE")

    def test_before_a_dot_and_another_node_goes_on(self):
        self.try_takeover("END")

    def test_after_an_answer_and_another_node_goes_on(self):
        self.try_takeover("DONE")

    def test_once_the_dot_is_noted_and_before_it_goes_out(self):
        """The node also records the dot on its peer, which does not answer."""
        self.enter("north", "south")
        south = self.cluster.members[1]
        links = self.cluster.between(self.north, south)

        def stall():
            for link in links:
                link.stall()
            return "354 go on"

        def kill():
            until("the dot is noted", lambda: waiting(self.north) == {LAST: "dot"})
            os.kill(self.north.process.pid, signal.SIGKILL)

        self.relays[LAST].answers |= {"TEXT": [stall], "END": [kill]}
        self.send_last()
        self.assertEqual((waiting(self.north), self.relays[LAST].mails), ({LAST: "dot"}, []))
        self.north.start()
        self.cluster.heal_now(self.north, south)
        self.cluster.settle()
        self.later.go_on(UNSURE_S)
        self.north.deliver(letter("so that they look"))
        until("nothing waits", lambda: waiting(self.north) == waiting(south) == {})
        self.assert_copies({**dict.fromkeys(HALTS, 0), LAST: 1})


if __name__ == "__main__":
    unittest.main()
