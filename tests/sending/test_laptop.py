"""Messages from a node that holds only some users, to users whose mail it does not hold."""

import contextlib
import functools
import smtplib
import unittest

from apart import waits
from case import ADA, BOB
from nodes import Cluster, until
from support.attachments import attachment, bodies, encoded, with_attachment
from support.clock_offset import Later
from support.relay import Relay
from support.sending_node import EVE, FAY, Sender, letter

TEAM = "team@example.org"


class LaptopCase(unittest.TestCase):
    def enter(self, **more):
        """`more` applies to the laptop."""
        self.relay = self.enterContext(Relay())  # receives outbound mail; local mail must not get here
        self.cluster = self.enterContext(Cluster("north", "south", make=functools.partial(
            Sender, settings='takeover = "1s"\n')))
        self.north, self.south = self.servers = tuple(self.cluster.members)
        self.north.add_route("out", self.relay.port)
        self.north.cli("route", "use", "--via", "out")
        self.north.cli("alias", "add", TEAM, ADA, BOB, FAY)
        self.cluster.check_refs()  # south has the route and the alias
        self.laptop = Sender("laptop", **more)
        self.cluster.members.append(self.laptop)
        self.cluster.join(self.laptop, self.north, grants=(ADA,))
        for server in self.servers:
            self.cluster.wait_for_link(self.laptop, server)

    def go_offline(self):
        for server in self.servers:
            self.cluster.cut(self.laptop, server)

    def settle(self):
        until("nothing waits", lambda: not any(waits(node) for node in self.cluster.members))
        self.cluster.settle((ADA, BOB), members=self.servers)

    def outbox(self):
        with contextlib.suppress(AssertionError):  # it is created for the first message
            return sorted(self.laptop.names(mailbox="Outbox").values())

    def received(self, user, mailbox="INBOX"):
        return sorted(self.north.names(user, mailbox).values())


class Laptop(LaptopCase):
    def setUp(self):
        self.enter()

    def test_a_colleague_gets_a_letter_at_once_while_the_laptop_is_linked(self):
        self.laptop.send(letter("linked", to=BOB), to=[BOB])
        until("bob has it", lambda: self.received(BOB) == ["linked"], seconds=30)
        self.settle()
        self.assertEqual(self.received(BOB), ["linked"])
        with self.north.reading(BOB) as client:
            octets = client.uid("FETCH", "1:*", "BODY.PEEK[]")[1][0][1]
        self.assertTrue(octets.startswith(f"Return-Path: <{ADA}>\r\nDelivered-To: {BOB}\r\nReceived: ".encode()))
        self.assertNotIn(b"DKIM-Signature", octets)
        self.assertEqual(self.relay.mails, [])

    def test_what_is_written_offline_waits_and_each_gets_it_once(self):
        self.go_offline()
        self.laptop.send(letter("offline"), to=[EVE, BOB, ADA, TEAM])
        waiting = {to["address"]: to["state"] for entry in waits(self.laptop) for to in entry["to"]}
        self.assertEqual(waiting, {EVE: "waits", BOB: "waits", ADA: "sent", TEAM: "waits"})
        self.assertIn(f"{BOB}  queued for a node that stores all accounts", self.laptop.cli("queue", "list").stdout)
        self.assertEqual(list(self.laptop.names().values()), ["offline"])
        self.cluster.heal_now(self.laptop, self.south)
        self.relay.wait(2)
        self.settle()
        self.assertEqual(sorted(to for _, to, _ in self.relay.mails), [[EVE], [FAY]])
        self.assertEqual((self.received(ADA), self.received(BOB)), (["offline"], ["offline"]))

    def test_a_message_in_parts_that_is_written_offline_reaches_everybody(self):
        content = attachment(1, 100_000)
        self.go_offline()
        self.laptop.send(with_attachment("report", content), to=[EVE, BOB])
        self.cluster.heal_now(self.laptop, self.south)
        self.relay.wait(1)
        self.settle()
        copies = [mail for _, _, mail in self.relay.mails] + bodies(self.north, BOB)
        self.assertEqual([encoded(content) in copy for copy in copies], [True, True])

    def test_what_waits_at_the_laptop_can_be_taken_back_there(self):
        self.go_offline()
        for subject in ("regretted", "meant"):
            self.laptop.send(letter(subject), to=[EVE, BOB])
        until("both are in Outbox", lambda: self.outbox() == ["meant", "regretted"])
        self.laptop.do("MOVE", str(self.laptop.uid_of("regretted", mailbox="Outbox")), "Drafts", mailbox="Outbox")
        until("it does not wait any more", lambda: len(waits(self.laptop)) == 1)
        self.cluster.heal_now(self.laptop, self.north)
        self.relay.wait(1)
        self.settle()
        self.assertEqual((self.received(BOB), len(self.relay.mails)), (["meant"], 1))
        until("Outbox is empty", lambda: self.received(ADA, "Outbox") == [])

    def test_who_does_not_exist_is_refused_at_once(self):
        self.go_offline()
        with self.assertRaises(smtplib.SMTPRecipientsRefused) as refused:
            self.laptop.send(letter("to nobody"), to=["nobody@example.org"])
        self.assertEqual(refused.exception.recipients["nobody@example.org"][0], 550)

    def test_a_server_decides_on_other_delimiters_and_on_discarding(self):
        self.north.cli("config", "set", "recipient_delimiter", "-")
        self.cluster.check_refs()
        self.laptop.send(letter("detail"), to=["bob-shop@example.org"])
        self.north.cli("alias", "add", "*@example.org", ":discard")
        until("the laptop has the alias", lambda: ":discard" in self.laptop.cli("alias", "list").stdout)
        self.go_offline()
        self.north.cli("alias", "add", "new@example.org", BOB)
        self.cluster.check_refs(self.servers)
        for local in "new", "nobody", "ada-shop":
            self.laptop.send(letter(local), to=[f"{local}@example.org"])
        self.cluster.heal_now(self.laptop, self.north)
        self.settle()
        self.assertEqual((self.received(ADA), self.received(BOB)), (["ada-shop"], ["detail", "new"]))

    def test_the_sender_hears_of_a_colleague_who_has_gone_meanwhile(self):
        self.go_offline()
        self.laptop.send(letter("too late"), to=[BOB])
        self.north.cli("user", "remove", BOB)
        self.cluster.heal_now(self.laptop, self.north)
        until("there is a bounce", lambda: self.received(ADA))
        self.assertEqual(self.received(ADA), ["Not delivered: too late"])
        self.assertEqual(self.relay.mails, [])

    def test_two_nodes_that_are_apart_deliver_one_letter(self):
        self.go_offline()
        self.cluster.cut(self.north, self.south)
        self.laptop.send(letter("by either"), to=[BOB])
        for server in self.servers:
            self.cluster.heal(self.laptop, server)
        for server in self.servers:  # nearly at once, so both may take it
            self.laptop.cli("cluster", "address", server.name, self.cluster.address(self.laptop, server))
        until("bob has it", lambda: any(server.names(BOB) for server in self.servers))
        self.cluster.heal_now(self.north, self.south)
        self.settle()
        self.assertEqual(self.received(BOB), ["by either"])

    def test_a_node_that_is_killed_after_it_delivered_does_not_do_it_again(self):
        """The node has not recorded the delivery yet, because it waits for its peer, which does not answer."""
        self.go_offline()
        self.laptop.send(letter("once", to=BOB), to=[BOB])
        with self.north.imap(BOB) as bob:  # now, because a login would wait for the silent peer, too
            bob.select()
            for link in self.cluster.between(self.north, self.south):
                link.stall()
            self.cluster.heal(self.laptop, self.north)
            until("bob has it", lambda: bob.noop() and bob.search(None, "ALL")[1] == [b"1"])
        self.north.kill()
        self.assertIn("  delivering", self.north.cli("queue", "list").stdout)
        self.north.start()
        self.cluster.heal_now(self.north, self.south)
        self.settle()
        self.assertEqual(self.received(BOB), ["once"])


class Notices(LaptopCase):
    def test_postmaster_hears_of_mail_that_was_held_offline(self):
        self.enter(settings="limits { recipients_hour = 1 }\n")
        self.north.cli("alias", "add", "postmaster@example.org", BOB, FAY)
        until("the laptop knows it", lambda: "postmaster" in self.laptop.cli("alias", "list").stdout)
        self.go_offline()
        self.laptop.send(letter("to two"), to=[EVE, "gus@example.net"])
        until("the notice is queued", lambda: len(waits(self.laptop)) == 2 and self.outbox())
        self.assertEqual(self.outbox(), ["to two"])
        until("Ada is told offline", lambda: list(self.laptop.names(ADA).values()) == ["On hold: to two"])
        self.cluster.heal_now(self.laptop, self.north)
        self.assertEqual(self.relay.wait(1)[0][:2], ("", [FAY]))
        until("bob has it", lambda: self.received(BOB) == [f"Mail of {ADA} is held"])
        self.cluster.settle()
        self.assertEqual(self.received(ADA), ["On hold: to two"])


class Undo(LaptopCase):
    def test_its_user_has_a_letter_after_that_time_though_it_is_offline(self):
        later = self.enterContext(Later())
        self.enter(settings="undo = 600\n", serve_env=later.env)
        self.go_offline()
        self.laptop.send(letter("to both"), to=[ADA, BOB])
        until("it is in Outbox", lambda: self.outbox() == ["to both"])
        self.assertEqual(self.laptop.names(), {})
        later.go_on(600)
        self.laptop.deliver(letter("nudge"))  # a change makes the node check the clock
        until("ada has it", lambda: sorted(self.laptop.names().values()) == ["nudge", "to both"])
        until("the queue shows that", lambda: {to["address"]: to["state"] for entry in waits(self.laptop) for to in entry["to"]}
              == {ADA: "sent", BOB: "waits"})


if __name__ == "__main__":
    unittest.main()
