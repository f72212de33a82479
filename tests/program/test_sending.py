"""Outbound mail: from a mail client through a node to a relay."""

import contextlib
import email
import email.policy
import functools
import json
import smtplib
import subprocess
import time
import unittest

from case import ADA, BOB
from nodes import Cluster, until
from support.clock_offset import Later
from support.relay import Halt, Relay
from support.sending_node import EVE, FAY, Sender, letter


class Sending(unittest.TestCase):
    def setUp(self):
        self.relay = self.enterContext(Relay())
        self.cluster = self.enterContext(Cluster("north", make=Sender))
        self.node = self.cluster.members[0]
        self.node.add_route("out", self.relay.port)
        self.node.cli("route", "use", "--via", "out")

    def test_a_message_goes_out_and_is_kept_by_those_who_are_here(self):
        self.node.send(letter("hello"), to=[EVE, BOB, FAY])
        mails = self.relay.wait(2)
        self.assertEqual(sorted((sender, to) for sender, to, _ in mails), [(ADA, [EVE]), (ADA, [FAY])])
        self.assertIn(b"\r\nSubject: hello\r\n", mails[0][2])
        self.assertNotIn(b"Return-Path", mails[0][2])
        self.assertEqual(list(self.node.names(BOB).values()), ["hello"])

    def test_connections_are_used_again(self):
        for number in range(10):
            self.node.send(letter(f"number {number}"))
            self.relay.wait(number + 1)
            until("the connection is idle", lambda number=number: self.node.log().count(" mail-sent ") > number)
        self.assertEqual(self.relay.connections, 1)
        self.relay.answers["MAIL"] = ["421 4.4.2 you were silent for too long"]  # and the next connection takes it
        self.node.send(letter("the last"))
        self.relay.wait(11)
        self.assertEqual(self.relay.connections, 2)

    def test_the_sender_hears_of_a_refusal(self):
        self.relay.answers["RCPT"] = ["550 5.1.1 no such user"]
        self.node.send(letter("to nobody"))
        until("there is a bounce", lambda: self.node.names())
        with self.node.reading() as client:
            bounce = client.uid("FETCH", "1", "BODY.PEEK[]")[1][0][1]
        bounce = email.message_from_bytes(bounce, policy=email.policy.default)
        self.assertEqual(bounce["Return-Path"], "<>")
        self.assertEqual(bounce.get_content_type(), "multipart/report")
        self.assertIn(EVE, bounce.get_body(("plain",)).get_content())
        self.assertIn("no such user", bounce.get_body(("plain",)).get_content())
        until("nothing waits", lambda: self.node.cli("queue", "list", "--json").stdout.strip() == "[]")
        self.assertEqual(self.relay.mails, [])

    def test_postmaster_hears_whom_an_alias_did_not_reach(self):
        self.node.cli("domain", "add", "club.example")
        self.node.cli("alias", "add", "members@club.example", EVE, FAY, BOB)
        self.relay.answers["RCPT"] = ["550 5.1.1 no such user"]
        self.node.send(letter("to all members"), to=["members@club.example"])
        until("there is a bounce", lambda: self.node.names())
        with self.node.reading() as client:
            bounce = client.uid("FETCH", "1", "BODY.PEEK[]")[1][0][1]
        (sender, (reached,), _), = self.relay.wait(1)
        missed = FAY if reached == EVE else EVE
        self.assertIn(f"\r\n  {missed}\r\n".encode(), bounce)
        self.assertNotIn(f"  {reached}".encode(), bounce)
        self.assertEqual((sender, list(self.node.names(BOB).values())), ("postmaster@club.example", ["to all members"]))

    def test_the_next_route_is_tried_at_once(self):
        with Relay() as second:
            self.relay.answers["MAIL"] = ["550 5.7.1 your account is suspended"]  # the route's fault, not the message's
            self.node.add_route("second", second.port)
            self.node.cli("route", "use", "--via", "out,second")
            self.node.send(letter("by another way"))
            self.assertEqual(len(second.wait(1)), 1)
        self.assertEqual(self.relay.mails, [])

    def test_what_a_server_may_have_goes_to_no_other(self):
        with Relay() as second:
            self.relay.answers["DATA"] = ["250 and then silence"]
            self.node.add_route("second", second.port)
            self.node.cli("route", "use", "--via", "out,second")
            self.node.send(letter("perhaps"))
            self.relay.wait(1)
            until("it is told", lambda: "and did not answer" in self.node.cli("queue", "list").stdout)
            self.assertEqual(second.mails, [])

    def test_a_message_can_wait_and_be_taken_back(self):
        self.relay.answers["RCPT"] = ["451 4.7.1 come back later"]
        self.node.send(letter("too soon"))
        until("it waits", lambda: "mail-waits" in self.node.log())
        listed = json.loads(self.node.cli("queue", "list", "--json").stdout)
        self.assertEqual([(to["address"], to["state"]) for entry in listed for to in entry["to"]], [(EVE, "waits")])
        self.node.cli("queue", "retry")
        self.relay.wait(1)
        self.relay.answers["RCPT"] = ["451 4.7.1 come back later"]
        self.node.send(letter("taken back"))
        until("it waits", lambda: self.node.log().count("mail-waits") == 2)
        self.node.cli("queue", "drop", json.loads(self.node.cli("queue", "list", "--json").stdout)[0]["id"])
        until("nothing waits", lambda: self.node.cli("queue", "list", "--json").stdout.strip() == "[]")
        self.assertEqual(len(self.relay.mails), 1)

    def test_what_was_in_outbox_is_no_deleted_mail(self):
        """Restored to Outbox, the message would look as if it were still queued."""
        self.relay.answers["RCPT"] = ["451 4.7.1 come back later"]
        self.node.send(letter("held"))
        until("it waits", lambda: "mail-waits" in self.node.log())
        self.node.cli("queue", "hold", json.loads(self.node.cli("queue", "list", "--json").stdout)[0]["id"])
        until("it is in Outbox", lambda: "Outbox" in str(self.node.statuses()) and self.node.names(mailbox="Outbox"))
        self.node.cli("queue", "retry")
        until("it has left Outbox", lambda: not self.node.names(mailbox="Outbox"))
        self.assertEqual(self.node.cli("deleted", ADA).stdout, "")
        self.assertIn("Outbox", self.node.cli("deleted", ADA, "--folder", "Outbox").stdout)

    def test_all_that_a_thief_has_written_is_dropped_at_once(self):
        self.relay.answers["RCPT"] = ["451 4.7.1 slow down"] * 4
        for number in range(2):
            self.node.send(letter(f"spam {number}"), to=(EVE, FAY))
        until("it waits", lambda: self.node.log().count("mail-waits") == 4)
        self.node.deliver(letter("hello"), user=BOB)
        self.assertEqual(self.node.cli("queue", "drop", BOB).stdout, f"no queued mail for {BOB}\n")
        self.assertEqual(self.node.cli("queue", "drop", ADA).stdout.count("dropped, not sent"), 4)
        self.assertEqual(self.node.cli("queue", "list", "--json").stdout.strip(), "[]")
        self.assertEqual(self.relay.mails, [])
        unknown = self.node.cli("queue", "drop", "nobody@example.org", check=False)
        self.assertEqual((unknown.returncode, unknown.stdout), (1, ""))
        self.assertIn("there is no user", unknown.stderr)

    def test_a_restart_loses_nothing_and_sends_nothing_twice(self):
        self.relay.answers["MAIL"] = ["421 4.3.2 not now"] * 100
        for number in range(5):
            self.node.send(letter(f"number {number}"))
        self.node.kill()
        self.relay.answers["MAIL"] = []
        self.node.start()
        self.node.cli("queue", "retry")
        self.relay.wait(5)
        until("nothing waits", lambda: self.node.cli("queue", "list", "--json").stdout.strip() == "[]")
        self.assertEqual(len(self.relay.mails), 5)

    def test_a_message_that_is_changed_while_it_is_sent_goes_soon(self):
        def retry():
            self.node.cli("queue", "retry")
            return "250 2.1.5 ok"

        self.relay.answers["RCPT"] = [retry]
        self.node.send(letter("twice at once"))
        self.assertEqual(len(self.relay.wait(1, seconds=30)), 1)

    def test_a_node_can_stop_while_it_sends(self):
        for number in range(8):
            for each in range(5):
                self.node.send(letter(f"{number}.{each}"))
            self.relay.wait(5 * number + 1 + number % 5)
            self.assertEqual(self.node.stop(), 0)
            self.node.start()
            self.relay.wait(5 * number + 5)

    def test_what_a_stop_has_cut_off_goes_at_the_next_start(self):
        halt = Halt("354 go on")
        self.addCleanup(halt.go.set)
        self.relay.answers["TEXT"] = [halt]
        self.node.send(letter("cut off"))
        self.assertTrue(halt.came.wait(60))
        self.assertEqual(self.node.stop(), 0)
        self.node.start()
        self.assertIn(b"Subject: cut off", self.relay.wait(1)[0][2])

    def test_a_node_that_is_stopped_waits_for_the_answer_to_its_dot(self):
        process = self.node.process

        def slowly():
            process.terminate()
            with contextlib.suppress(subprocess.TimeoutExpired):
                process.wait(2)  # a node that does not wait has exited by then
            return "250 2.0.0 taken"

        self.relay.answers["DATA"] = [slowly]
        self.node.send(letter("once"))
        self.relay.wait(1)
        self.assertEqual(process.wait(), 0)
        self.node.start()
        self.assertEqual(json.loads(self.node.cli("queue", "list", "--json").stdout), [])

    def test_a_copy_is_in_sent_and_only_one(self):
        own = letter("with a copy of its own").replace(b"Subject", b"Message-ID: <1@laptop.example>\r\nSubject")
        self.node.send(own)
        with self.node.reading() as client:
            self.assertEqual(client.append("Sent", "(\\Seen)", None, own)[0], "OK")
        self.node.send(letter("without one"))
        self.node.send(letter("to somebody here", to=BOB), to=[BOB])
        sent = ["to somebody here", "with a copy of its own", "without one"]
        # After half a minute, in which a mail client may append its own copy.
        until("the node has filed the others", lambda: sorted(self.node.names(mailbox="Sent").values()) == sent, 120)


class Forwarding(unittest.TestCase):
    def bring(self, sender, to, octets):
        with smtplib.SMTP("127.0.0.1", self.node.port["smtp"], local_hostname="mx.example.net") as client:
            client.sendmail(sender, [to], octets)

    def test_an_alias_can_lead_outside_and_reports_find_back(self):
        relay = self.enterContext(Relay())
        self.node = self.enterContext(Cluster("north", make=Sender)).members[0]
        self.node.add_route("out", relay.port)
        self.node.cli("route", "use", "--via", "out")
        self.node.cli("alias", "add", "club@example.org", EVE, BOB)
        octets = letter("to the club", sender=FAY, to="club@example.org")
        self.bring(FAY, "club@example.org", octets)
        sender, to, got = relay.wait(1)[0]
        self.assertEqual(to, [EVE])
        self.assertRegex(sender, r"^SRS0=[^=]+=[^=]+=example\.com=fay@example\.org$")
        self.assertTrue(got.endswith(octets))
        self.assertNotIn(b"Return-Path", got)
        until("our own has it", lambda: list(self.node.names(BOB).values()) == ["to the club"])
        self.bring("", sender.lower(), letter("it failed", sender="postmaster@example.net", to=sender))
        self.assertEqual(relay.wait(2)[1][:2], ("", [FAY]))
        with self.assertRaises(smtplib.SMTPDataError) as refused:
            self.bring("", sender.replace("=fay@", "=eve@"), letter("forged", to=sender))
        self.assertEqual(refused.exception.smtp_code // 100, 5)


class Limits(unittest.TestCase):
    def test_who_writes_to_too_many_has_to_wait_and_postmaster_hears_of_it(self):
        relay = self.enterContext(Relay())
        node = self.enterContext(Cluster("north", make=functools.partial(
            Sender, settings="limits { recipients_hour = 3 }\n"))).members[0]
        node.add_route("out", relay.port)
        node.cli("route", "use", "--via", "out")
        node.cli("alias", "add", "postmaster@example.org", BOB)
        node.send(letter("to three"), to=[EVE, FAY, "gus@example.net"])
        node.send(letter("one more"))
        until("postmaster is told", lambda: list(node.names(BOB).values()) == [f"Mail of {ADA} is held"])
        with node.reading(BOB) as client:
            note = email.message_from_bytes(client.uid("FETCH", "1", "BODY.PEEK[]")[1][0][1], policy=email.policy.default)
        self.assertLess(abs(note["Date"].datetime.timestamp() - time.time()), 60)
        self.assertRegex(note["Message-ID"], r"^<[0-9a-f]{32}@example\.org>$")
        relay.wait(2)
        until("the results are recorded", lambda: node.log().count(" mail-sent ") == 3 and len(node.queued()) == 1)
        self.assertEqual([to["state"] for entry in json.loads(node.cli("queue", "list", "--json").stdout)
                          for to in entry["to"]], ["held"])


    def test_who_writes_to_many_that_do_not_exist_has_to_wait(self):
        """This is typical of a stolen password."""
        relay = self.enterContext(Relay())
        node = self.enterContext(Cluster("north", make=Sender)).members[0]
        node.add_route("out", relay.port)
        node.cli("route", "use", "--via", "out")
        node.cli("alias", "add", "postmaster@example.org", BOB)
        relay.answers["RCPT"] = ["550 5.1.1 no such user"] * 31
        node.send(letter("cheap"), to=[f"{number}@example.net" for number in range(31)])
        until("they are refused", lambda: not relay.answers["RCPT"])
        until("the next one waits",
              lambda: node.send(letter("cheap")) or "refused too many" in node.cli("queue", "list").stdout)
        until("postmaster is told", lambda: list(node.names(BOB).values()) == [f"Mail of {ADA} is held"])


class Undo(unittest.TestCase):
    def test_whoever_takes_a_message_out_of_outbox_takes_it_back(self):
        relay = self.enterContext(Relay())
        later = self.enterContext(Later(waits=True))
        make = functools.partial(Sender, settings="undo = 60\n", serve_env=later.env)
        node = self.enterContext(Cluster("north", make=make)).members[0]
        node.add_route("out", relay.port)
        node.cli("route", "use", "--via", "out")
        node.send(letter("regretted"))
        node.send(letter("meant"))

        def outbox():
            with contextlib.suppress(AssertionError):  # it is created for the first message
                return sorted(node.names(mailbox="Outbox").values())
        until("both are in Outbox", lambda: outbox() == ["meant", "regretted"])
        node.do("MOVE", str(node.uid_of("regretted", mailbox="Outbox")), "Drafts", mailbox="Outbox")
        later.go_on(60)
        node.deliver(letter("wakes the queue"))
        self.assertIn(b"Subject: meant", relay.wait(1)[0][2])
        until("Outbox is empty", lambda: outbox() == [])
        until("nothing waits", lambda: node.cli("queue", "list", "--json").stdout.strip() == "[]")
        self.assertEqual(len(relay.mails), 1)
        self.assertEqual(list(node.names(mailbox="Drafts").values()), ["regretted"])


class TwoNodes(unittest.TestCase):
    def test_another_node_sends_what_one_has_that_is_gone(self):
        relay = self.enterContext(Relay())
        cluster = self.enterContext(Cluster("north", "south", make=functools.partial(Sender, settings='takeover = "2s"\n')))
        north, south = cluster.members
        north.add_route("out", relay.port)
        north.cli("route", "use", "--via", "out")
        relay.answers["MAIL"] = ["421 4.3.2 not now"]
        north.send(letter("it survives its machine"))
        until("it waits", lambda: "mail-waits" in north.log())
        north.kill()
        south.cli("queue", "retry")
        self.assertEqual(len(relay.wait(1)), 1)
        until("nothing waits", lambda: south.cli("queue", "list", "--json").stdout.strip() == "[]")
        north.start()
        cluster.settle()
        self.assertEqual(len(relay.mails), 1)
