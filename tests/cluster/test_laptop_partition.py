"""A laptop reaches only south, with a state that depends on north: a body that it has dropped, or a purge."""

import signal

from case import ADA
from nodes import Member, until
from support.laptop_case import LaptopCase
from support.thin_case import NO_BODIES, append, bodies, mail

WRITTEN = mail("written")


def postponed(node):
    return next((each["problem"] for each in node.health().values() if each["name"] == "changes-postponed"), None)


class Partition(LaptopCase):
    def leave_the_body_with_north(self, *servers):
        self.begin(Member("laptop"), *servers)
        north, *others, laptop = self.cluster.members
        self.south = others[0]
        self.deliver("first")
        for other in others:
            self.cluster.cut(north, other)
            self.cluster.cut(laptop, other)
        self.cluster.cut(laptop, north)
        with laptop.reading() as client:
            client.create("Notes")
        append(laptop, WRITTEN, "Notes")
        self.cluster.heal_now(laptop, north)
        laptop.settings = NO_BODIES
        laptop.write_conf()
        laptop.process.send_signal(signal.SIGHUP)
        until("the laptop has dropped the body", lambda: "bodies-dropped" in laptop.log())
        self.cluster.cut(laptop, north)
        laptop.stop()  # its trail still has the message
        laptop.start()

        self.cluster.heal_now(laptop, self.south)
        until("south has checked it", lambda: any(text in self.south.log() for text in ("the peer lacks", "bodies-lost")))
        self.assertNotIn("bodies-lost", self.south.log())

    def test_the_message_waits_for_north(self):
        self.leave_the_body_with_north("north", "south")
        for node in self.south, self.laptop:
            self.assertIn("messages that the peer lacks", until(f"{node.name} warns", lambda node=node: postponed(node)))
        self.cluster.heal_now(self.north, self.south)
        self.cluster.settle(messages=2)
        until("the warnings end", lambda: not postponed(self.south) and not postponed(self.laptop))
        for node in self.cluster.members:
            until(f"{node.name} reads it", lambda node=node: bodies(node, "Notes") == [WRITTEN])

    def test_the_message_is_given_up_when_north_is_removed(self):
        self.leave_the_body_with_north("north", "south", "east")
        self.north.stop()
        self.south.cli("cluster", "remove", "north")
        until("the user is told", lambda: "Mail could not be recovered" in self.laptop.names().values())
        self.assertEqual(self.laptop.names(mailbox="Notes"), {})

    def test_a_relayed_purge_waits_for_north(self):
        self.begin(Member("laptop"), "north", "south")
        north, south, laptop = self.cluster.members
        self.deliver("secret")
        self.cluster.cut(north, south)
        self.cluster.cut(laptop, south)
        north.cli("purge", ADA, "INBOX", str(north.uid_of("secret")))
        until("the laptop has the purge", lambda: laptop.names() == {})
        self.cluster.cut(laptop, north)
        append(laptop, WRITTEN)
        self.cluster.heal_now(laptop, south)
        for node in south, laptop:
            self.assertIn(f"{ADA}: it has a purge", until(f"{node.name} warns", lambda node=node: postponed(node)))
        self.cluster.heal_now(north, south)
        until("south has both changes", lambda: list(south.names().values()) == ["written"])
        until("the warnings end", lambda: not postponed(south) and not postponed(laptop))
