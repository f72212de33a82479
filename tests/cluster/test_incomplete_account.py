"""Changes to an account while a new node is still fetching its messages."""

import unittest

from case import ADA
from nodes import Cluster, Member, until
from support.thin_case import append, bodies, expunge, mail

MESSAGES = 40  # together over the size up to which messages come with their state


def without_retention(name):
    return Member(name, settings="keep_deleted = 0\n")


def count(node):
    with node.reading(readonly=True) as client:
        return len(client.search(None, "ALL")[1][0].split())


def is_complete(node):
    node.cli("checkpoint")
    return "refs/partial/" not in (node.data / "packed-refs").read_text()


class IncompleteAccount(unittest.TestCase):
    def test_a_message_that_is_deleted_before_it_arrives_is_no_damage(self):
        cluster = self.enterContext(Cluster("north", "south", make=without_retention))
        north, south = cluster.members
        cluster.cut(north, south)
        sent = [mail(f"number {i}", size=180_000) for i in range(MESSAGES)]
        for each in sent:
            append(north, each)
        for proxy in cluster.between(north, south):
            proxy.rate = 200_000
        cluster.heal_now(south, north)
        until("south lists the mail", lambda: count(south) == MESSAGES)
        with south.reading(readonly=True):  # pins the state that lacks the message
            expunge(north, "number 0")  # the last to be fetched
            until("south has the deletion", lambda: count(south) == MESSAGES - 1)
            cluster.cut(north, south)  # the next fetch begins with the newer state
            for proxy in cluster.between(north, south):
                proxy.rate = 0
            cluster.heal_now(south, north)
            until("south has all messages", lambda: is_complete(south))
            north.deliver(mail("later"))
            north.cli("purge", ADA, "INBOX", str(north.uid_of("later")))  # walks the whole store
            until("all nodes have purged", lambda: "purged-everywhere" in south.log())
        self.assertNotIn("object-lost", south.log())
        self.assertNotIn("data-damaged", south.health())
        self.assertEqual(bodies(south, "INBOX"), sent[1:])
        south.cli("fsck")


if __name__ == "__main__":
    unittest.main()
