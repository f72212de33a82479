"""A thin node moves messages that it lacks, a server deletes them, and the two meet much later."""

import base64
import hashlib
import itertools
import json
import subprocess
import time
import unittest

from case import ADA
from nodes import Member, until
from support.sealing import seal
from support.snapshots import upgraded
from support.thin_case import DAY_S, ThinCase, bodies, expunge

SWEPT = 1_200_000  # bytes that a sweep finds worth freeing
STEP_S = 40  # less than an idle link lasts


def attachment(octets):
    return base64.decodebytes(octets.split(b"\r\n\r\n", 1)[1])


def has_blob(node, octets):
    """Looks more than once, because git misses the objects of a pack that is being replaced."""
    node.cli("checkpoint")
    name = hashlib.sha1(b"blob %d\0" % len(octets) + octets).hexdigest()
    command = ["git", "-c", "safe.directory=*", "-C", node.data, "cat-file", "--batch-all-objects", "--batch-check"]
    return any(name in subprocess.run(command, capture_output=True, text=True, check=False).stdout for _ in range(3))


def stored_bytes(node):
    node.cli("checkpoint")
    room = json.loads(node.cli("status", "--json", check=False).stdout)["room"]
    return room["mail"] + room["history"] + room["deleted"]


class Absence(ThinCase):
    def pass_time(self, seconds, what, condition):
        """After a jump of the clock, a node acts at its next timer; further hours bring on the visits that follow."""
        self.later.go_on(seconds)

        def holds():
            self.later.go_on(6 * 3600)
            return condition()

        until(what, holds)

    def test_messages_moved_offline_can_be_read_after_60_days(self):
        self.begin()
        with self.north.reading() as client:
            client.create("Old")
        kept = [self.put("moved"), self.put("copied", size=90_000, attached=True), self.put("draft", "Drafts"),
                self.put("filed", "Old")]
        seen = attachment(self.put("seen", size=SWEPT, attached=True))
        self.assertTrue(has_blob(self.north, seen))
        expunge(self.north, "seen")
        self.await_receipt()
        self.cluster.cut(self.north, self.laptop)
        self.assertFalse(has_blob(self.laptop, kept[0]))
        self.take_away("moved")
        self.take_away("copied", "COPY")
        self.take_away("draft", mailbox="Drafts")
        self.take_away("filed", mailbox="Old")
        self.laptop.stop()

        self.later.go_on(60)
        expunge(self.north, "moved")
        expunge(self.north, "copied")
        expunge(self.north, "draft", "Drafts")
        with self.north.reading() as client:
            self.assertEqual(client.delete("Old")[0], "OK")
        self.pass_time(60 * DAY_S, "what the laptop saw deleted is gone", lambda: not has_blob(self.north, seen))

        self.laptop.start()
        self.meet()
        for node in self.north, self.laptop:
            until(f"{node.name} reads them", lambda node=node: bodies(node, "Archive") == kept)
        self.assertNotIn("bodies-lost", self.north.log())

    def test_a_message_moved_offline_survives_its_conversion_to_parts(self):
        self.cluster = upgraded(self, "format-3/large", waits=True)
        self.later, (self.north,) = self.cluster.later, self.cluster.members
        self.add_laptop()
        whole = bodies(self.north, "INBOX")[0]
        until("the laptop lists it", lambda: "m0" in self.laptop.names().values())
        self.cluster.cut(self.north, self.laptop)
        self.take_away("m0")
        self.laptop.stop()
        self.assertTrue(has_blob(self.north, whole))
        self.north.cli("split")
        self.pass_time(DAY_S, "the server has dropped the whole form", lambda: not has_blob(self.north, whole))

        self.laptop.start()
        self.meet()
        until("the server reads it", lambda: bodies(self.north, "Archive") == [whole])
        self.assertEqual(list(self.north.names().values()), ["m1", "m2", "m3"])

    def test_after_a_year_the_entry_is_expunged_and_the_user_told(self):
        self.begin()
        lost = attachment(self.put("lost", size=SWEPT, attached=True))
        self.cluster.cut(self.north, self.laptop)
        self.take_away("lost")
        self.laptop.stop()
        self.assertTrue(has_blob(self.north, lost))
        expunge(self.north, "lost")
        self.pass_time(367 * DAY_S, "the server has dropped the body", lambda: not has_blob(self.north, lost))

        self.laptop.start()
        self.meet()
        until("the user is told", lambda: list(self.north.names().values()) == ["Mail could not be recovered"])
        self.assertRegex(bodies(self.north, "INBOX")[0], rb"(?s)1 message was removed.*in Archive")
        for node in self.north, self.laptop:
            until(f"{node.name} has no such entry", lambda node=node: node.messages(ADA, "Archive") == {})
        self.assertIn("bodies-lost", self.north.log())

    def test_another_server_has_an_hour_to_find_a_form_of_sealed_mail(self):
        self.begin(grants=())
        south = Member("south", serve_env=self.later.env)
        self.cluster.members.append(south)
        self.cluster.join(south, self.north)
        self.cluster.cut(south, self.laptop)
        seal(self.north)
        self.cluster.check_refs()
        self.put("lost", size=SWEPT, attached=True)
        self.cluster.cut(self.north, self.laptop)
        self.take_away("lost")
        self.laptop.stop()
        expunge(self.north, "lost")
        self.pass_time(367 * DAY_S, "the servers have dropped the body",
                       lambda: max(stored_bytes(self.north), stored_bytes(south)) < SWEPT)
        self.laptop.start()
        self.cluster.heal_now(self.north, south)
        self.meet()
        began, steps = time.monotonic(), itertools.count()

        def is_given_up():
            next(steps)
            self.north.cli("cluster", "status", check=False)  # keeps the links alive
            self.later.go_on(STEP_S)
            return "bodies-lost" in self.north.log()

        until("it is given up", is_given_up, seconds=400)
        self.assertGreater(next(steps) * STEP_S + time.monotonic() - began, 3600)


if __name__ == "__main__":
    unittest.main()
