"""The outbound queue: `posthorn queue` on any node that holds the user, running or stopped."""

import json
import pathlib
import subprocess
import unittest

from case import ADA, message
from node import program
from nodes import Cluster, until

ONE = "6b0a12cd340000000000000000000001"
OTHER = "6b0f0000000000000000000000000002"
EX_USAGE = 64


def put_waiting(node, message_id):
    """Queues mail on the first node, whose lane is 0; stops the node to do so."""
    tool = pathlib.Path(program()).parent.parent / "tests" / "cluster" / "put-waiting"
    node.stop()
    subprocess.run([tool, node.data, "0", ADA, message_id], check=True)
    subprocess.run(["chown", "-R", f"--reference={node.data / 'node.key'}", node.data], check=True)
    node.start()


def states(node):
    """Returns the recipient states of each queued message."""
    found = json.loads(node.cli("queue", "list", "--json").stdout)
    return {entry["id"]: [to["state"] for to in entry["to"]] for entry in found}


class Queue(unittest.TestCase):
    def test_any_node_shows_and_changes_what_waits(self):
        cluster = self.enterContext(Cluster("north", "south"))
        north, south = cluster.members
        north.deliver(message("first"))
        for message_id in (ONE, OTHER):
            put_waiting(north, message_id)
        until("south knows both", lambda: states(south) == {ONE: ["waits"], OTHER: ["waits"]})
        self.assertIn("\n  bob@example.net  deferred until ", south.cli("queue", "list", ADA).stdout)

        self.assertEqual(south.cli("queue", "show", "6b0", check=False).returncode, EX_USAGE)
        self.assertEqual(south.cli("queue", "drop", "6b0a").stdout, "bob@example.net  dropped, not sent\n")
        self.assertEqual(south.cli("queue", "hold", OTHER).stdout, "bob@example.net  held\n")
        until("north knows that", lambda: states(north) == {OTHER: ["held"]})
        self.assertEqual(north.cli("queue", "retry").stdout, "retrying 1 message now: 1 held\n")
        self.assertEqual(north.cli("queue", "retry", "6b0f").stdout, "bob@example.net  retrying now\n")
        self.assertIn("subject: Plans\n", north.cli("queue", "show", "6b0f").stdout)

        north.stop()
        self.assertEqual(states(north), {OTHER: ["waits"]})
        refused = north.cli("queue", "drop", OTHER, check=False)
        self.assertEqual(refused.returncode, 1)
        self.assertIn("the node is not running", refused.stderr)
        north.start()


if __name__ == "__main__":
    unittest.main()
