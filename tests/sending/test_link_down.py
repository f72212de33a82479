"""Mail leaves once while the link between two servers is down (queue/outbound/liveness.h)."""

import functools
import signal
import unittest

import namespaces
from apart import ApartCase, waits
from nodes import Cluster, until
from support.internet import Outside
from support.relay import Relay
from support.sending_node import EVE, Sender, letter

ADDRESSES = {"north": "192.0.2.1", "south": "192.0.2.2"}
TAKEOVER_S = 2


class PublicSender(Sender):
    """Only the listener `public` is on the node's public address, at a port that all nodes share."""

    def __init__(self, name, public, **more):
        super().__init__(name, **more)
        self.public = public

    def conf_text(self):
        kind, port = self.public
        return super().conf_text().replace(f'"127.0.0.1:{self.port[kind]}"',
                                           f'"127.0.0.1:{self.port[kind]}", "{ADDRESSES[self.name]}:{port}"')


class LinkDown(ApartCase):
    def start(self, public=("smtp", 25)):
        outside = self.enterContext(Outside({"example.org": "".join(f"{name} A {ip}\n" for name, ip in ADDRESSES.items())}))
        self.set_addresses("add", *ADDRESSES)
        self.relay = self.enterContext(Relay())
        self.cluster = self.enterContext(Cluster(*ADDRESSES, make=functools.partial(
            PublicSender, public=public, settings=f'{outside.node["settings"]}takeover = "{TAKEOVER_S}s"\n')))
        self.north, self.south = self.cluster.members
        self.north.add_route("out", self.relay.port)
        self.north.cli("route", "use", "--via", "out")
        self.cluster.check_refs()

    def set_addresses(self, verb, *names):
        for name in names:
            namespaces.ip("address", verb, f"{ADDRESSES[name]}/32", "dev", "lo")

    def defer(self):
        self.relay.answers["RCPT"] = ["451 4.7.1 come back later"]
        self.north.send(letter("offer"))
        until("south knows that it is in Outbox", lambda: self.count_shown(self.south) == 1)
        return waits(self.south)[0]["id"]

    def take_over_and_send(self):
        until("south takes it over", lambda: "mail-taken-over" in self.south.log())
        self.south.cli("queue", "retry")
        self.relay.wait(1)

    def assert_left_once(self):
        self.heal_and_settle()
        self.assertEqual(len(self.relay.mails), 1)

    def retry_in_vain(self):
        self.north.cli("queue", "retry")
        until("north's attempt waits", lambda: "sending" in self.north.cli("queue", "list").stdout)

    def schedule_and_cut(self):
        self.north.send(letter("offer"), mail_options=[f"HOLDFOR={TAKEOVER_S + 10}"])
        self.cluster.settle()
        self.cluster.cut(self.north, self.south)
        self.relay.wait(1)

    def test_a_server_that_answers_in_public_keeps_its_mail(self):
        self.start()
        self.schedule_and_cut()
        self.assertNotIn("mail-taken-over", self.south.log())
        self.assert_left_once()

    def test_an_answer_at_imaps_is_enough_and_makes_a_drop_sure(self):
        self.start(("imaps", 993))
        self.north.send(letter("regretted"), mail_options=["HOLDFOR=3600"])
        self.schedule_and_cut()
        self.assertNotIn("mail-taken-over", self.south.log())
        self.assertEqual(self.north.cli("queue", "drop", waits(self.north)[0]["id"]).stdout, f"{EVE}  dropped, not sent\n")

    def test_a_server_that_nobody_can_reach_leaves_its_mail_to_the_other(self):
        """It is behind a NAT, and still reaches the Internet."""
        self.start()
        self.set_addresses("del", "north")
        self.schedule_and_cut()
        self.assertIn("mail-taken-over", self.south.log())
        self.assert_left_once()

    def test_a_server_that_was_cut_off_catches_up_first(self):
        self.start()
        self.defer()
        self.set_addresses("del", *ADDRESSES)
        self.cluster.cut(self.north, self.south)
        self.take_over_and_send()
        self.set_addresses("add", *ADDRESSES)
        self.retry_in_vain()
        self.assert_left_once()

    def test_a_server_that_hung_catches_up_first(self):
        self.start()
        self.defer()
        self.north.suspend()
        self.cluster.sever(self.north, self.south)
        try:
            self.take_over_and_send()
        finally:
            self.north.process.send_signal(signal.SIGCONT)
        self.retry_in_vain()
        self.assert_left_once()

    def test_mail_does_not_wait_for_a_server_that_is_down(self):
        self.start()
        self.defer()
        self.north.stop()
        self.take_over_and_send()

    def test_a_drop_at_the_sending_node_is_not_sure_while_the_other_server_is_silent(self):
        self.start()
        message_id = self.defer()
        self.set_addresses("del", *ADDRESSES)
        self.cluster.cut(self.north, self.south)
        done = self.north.cli("queue", "drop", message_id, check=False)
        self.assertEqual((done.returncode, done.stdout), (1, (
            f"{EVE}  dropped on this node, but south.example.org is unreachable and may take over, "
            "so the message may still be sent\n")))


if __name__ == "__main__":
    unittest.main()
