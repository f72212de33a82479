"""A user leaves while her laptop is away: it hands in what it has, gets nothing more, and has no say from then on."""

import json
import unittest

from case import ADA, BOB, message
from nodes import Cluster, until
from support.clock_offset import Later
from support.relay import Relay
from support.sending_node import EVE, FAY, Sender, letter
from support.thin_case import NO_BODIES, bodies, expunge, mail


class LeaversLaptop(unittest.TestCase):
    def enter(self, *servers, grants=(ADA,), **laptop):
        self.relay = self.enterContext(Relay())
        self.cluster = self.enterContext(Cluster(*servers, make=Sender))
        self.servers, self.north = list(self.cluster.members), self.cluster.members[0]
        self.north.add_route("out", self.relay.port)
        self.north.cli("route", "use", "--via", "out")
        self.laptop = Sender("laptop", **laptop)
        self.cluster.members.append(self.laptop)
        self.cluster.join(self.laptop, self.north, grants=grants)
        self.cluster.wait_for_first_copies()

    def go_offline(self):
        self.cluster.wait_for_first_copies()
        for server in self.servers:
            self.cluster.cut(self.laptop, server)

    def connect(self, *servers):
        for server in servers:
            self.cluster.heal(self.laptop, server)
            self.laptop.cli("cluster", "address", server.name, self.cluster.address(self.laptop, server))

    def await_removal(self):
        until("the laptop is no longer a member", lambda: "laptop" not in self.north.links())

    def has(self, node, subject, user=ADA):
        return subject in node.cli("search", user, subject, check=False).stdout

    def subjects(self, mailbox):
        return sorted(self.north.names(ADA, mailbox).values())

    def held(self):
        return [to["address"] for to in self.north.queued() if to["state"] == "held"]

    def test_it_hands_in_at_any_server_gets_nothing_and_later_mail_is_held(self):
        self.enter("north", "south")
        south = self.servers[1]
        self.north.cli("alias", "add", "postmaster@example.org", BOB)
        self.go_offline()
        self.laptop.deliver(message("offline"))
        self.laptop.send(letter("before"))
        self.assertIn("gets no more mail", self.north.cli("user", "leave", ADA).stderr)
        self.laptop.send(letter("after", to=FAY), to=(FAY, BOB))
        self.assertIn("laptop-of-leaver", self.north.health())
        self.north.deliver(message("offer"))
        until("south has the new mail", lambda: self.has(south, "offer"))
        self.connect(south)
        self.await_removal()
        self.assertFalse(self.has(self.laptop, "offer"))
        self.assertTrue(self.has(self.north, "offline"))
        self.assertEqual([to for _, to, _ in self.relay.wait(1)], [[EVE]])
        until("postmaster is told", lambda: self.north.names(BOB))
        self.assertEqual(list(self.north.names(BOB).values()), [f"Mail of {ADA} is held"])
        self.assertEqual(sorted(self.held()), [BOB, FAY])
        self.assertEqual(self.north.health().keys() & {"queue-held", "laptop-of-leaver"}, {"queue-held"})
        (entry,) = (each for each in json.loads(self.north.cli("queue", "list", "--json").stdout)
                    if each["to"][0]["state"] == "held")
        self.north.cli("queue", "retry", entry["id"])
        self.assertEqual([to for _, to, _ in self.relay.wait(2)], [[EVE], [FAY]])

    def test_later_deletions_filters_and_shares_are_undone_once(self):
        self.enter("north", "south")
        self.north.deliver(*map(message, ("private", "expunged", "trashed", "filed", "project")))
        with self.north.reading() as client:
            client.create("Work/Project")
            client.create("Kept")
        self.north.do("MOVE", str(self.north.uid_of("project")), "Work/Project")
        self.go_offline()
        expunge(self.laptop, "private")
        self.north.cli("user", "leave", ADA)
        expunge(self.laptop, "expunged")
        self.laptop.do("MOVE", str(self.laptop.uid_of("trashed")), "Trash")
        self.laptop.do("MOVE", str(self.laptop.uid_of("filed")), "Kept")
        with self.laptop.reading() as client:
            self.assertEqual([client.delete(name)[0] for name in ("Work/Project", "Work")], ["OK", "OK"])
        self.laptop.cli("sieve", "put", ADA, "drop", given="discard;")
        self.laptop.cli("sieve", "activate", ADA, "drop")
        self.laptop.cli("share", "add", ADA, "INBOX", BOB)
        self.connect(*self.servers)
        self.await_removal()
        self.north.deliver(message("offer"))
        self.assertNotIn(BOB, self.north.cli("share", "list", ADA).stdout)
        self.north.cli("user", "resume", ADA)
        until("south lets her in", lambda: "suspended" not in self.servers[1].cli("user", "list", ADA).stdout)
        self.cluster.settle(members=self.servers)
        self.assertEqual(self.subjects("INBOX"), ["expunged", "offer", "trashed"])
        self.assertEqual((self.subjects("Kept"), self.subjects("Work/Project")), (["filed"], ["project"]))
        self.assertFalse({"mail-retained", "rolled-back"} & self.north.health().keys())

    def test_nothing_is_held_or_withheld_if_she_is_back_first(self):
        self.enter("north")
        self.go_offline()
        self.north.cli("user", "leave", ADA)
        self.laptop.send(letter("after"))
        self.north.deliver(message("offer"))
        self.north.cli("user", "resume", ADA)
        self.connect(self.north)
        until("the laptop has the new mail", lambda: self.has(self.laptop, "offer"))
        self.assertEqual([to for _, to, _ in self.relay.wait(1)], [[EVE]])
        self.assertTrue(self.north.is_linked(self.laptop))

    def test_a_connected_laptop_is_removed_before_the_command_ends(self):
        self.enter("north")
        self.assertIn("no longer a member", self.north.cli("user", "leave", ADA).stderr)
        self.assertEqual(self.north.links(), {})

    def test_a_thin_laptop_hands_in_its_bodies_and_can_delete_none_of_the_servers(self):
        self.enter("north", settings=NO_BODIES)
        self.north.deliver(mail("contract"))
        until("the laptop has its header", lambda: "contract" in self.laptop.names().values())
        self.go_offline()
        self.laptop.deliver(mail("offline"))
        self.north.cli("user", "leave", ADA)
        expunge(self.laptop, "contract")
        self.connect(self.north)
        self.await_removal()
        self.north.cli("user", "resume", ADA)
        until("both have a UID", lambda: self.subjects("INBOX") == ["contract", "offline"])
        self.assertEqual(len(bodies(self.north, "INBOX")), 2)

    def test_a_shared_laptop_serves_the_colleague_and_catches_up_when_she_is_back(self):
        self.enter("north", grants=(ADA, BOB))
        self.assertIn("stays a member", self.north.cli("user", "leave", ADA).stderr)
        self.north.deliver(message("offer"))
        self.north.deliver(message("lunch"), user=BOB)
        until("the colleague has new mail", lambda: self.has(self.laptop, "lunch", BOB))
        self.cluster.wait_for_first_copies()
        self.assertFalse(self.has(self.laptop, "offer"))
        self.north.cli("user", "resume", ADA)
        until("the laptop has caught up", lambda: self.has(self.laptop, "offer"))

    def test_removing_her_afterwards_removes_the_laptop_and_its_mail_is_named(self):
        self.enter("north")
        self.go_offline()
        self.laptop.deliver(message("offline"))
        self.north.cli("user", "leave", ADA)
        self.north.cli("user", "remove", ADA)
        self.north.cli("shared-mailbox", "add", "--yes", ADA)
        self.north.deliver(message("offer"))
        self.cluster.heal(self.laptop, self.north)
        self.laptop.cli("cluster", "address", "north", self.cluster.address(self.laptop, self.north))
        finding = until("the server names the mail", lambda: self.north.health().get("mail-stranded"))
        self.assertIn(f"{ADA} (messages: 1)", finding["problem"])
        self.assertEqual(self.laptop.cli("log", ADA).stdout.count("deliver"), 1)

    def test_the_laptop_of_a_removed_user_hands_in_and_gets_nothing(self):
        self.enter("north")
        self.go_offline()
        self.laptop.deliver(message("offline"))
        self.north.deliver(message("offer"))
        self.north.cli("user", "remove", ADA)
        self.cluster.heal_now(self.laptop, self.north)
        self.cluster.wait_for_first_copies()
        self.assertEqual(self.laptop.cli("log", ADA).stdout.count("deliver"), 1)
        self.assertEqual(self.north.cli("log", ADA).stdout.count("deliver"), 2)

    def test_a_clock_that_is_behind_lets_no_later_mail_out(self):
        later = self.enterContext(Later())
        self.enter("north", serve_env=later.env)
        self.go_offline()
        later.set_wrong(-7200)
        self.north.cli("user", "leave", ADA)
        self.laptop.send(letter("after"))
        self.connect(self.north)
        until("the mail is held", lambda: self.held() == [EVE])
        self.assertEqual(self.relay.mails, [])
