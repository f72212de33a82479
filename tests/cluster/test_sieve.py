"""A user's scripts apply on all nodes, also after a partition; one auto-reply is sent, whichever node receives the mail."""

import random
import unittest

from case import ADA, message
from nodes import Cluster, ClusterCase, until


class Sieve(ClusterCase):
    def test_the_newer_script_counts_whole(self):
        north, south = self.cluster.members
        north.cli("sieve", "put", self.user, "main", given='require "fileinto";\nfileinto "Archive";\n')
        north.cli("sieve", "activate", self.user, "main")
        until("the other node has it", lambda: "Archive" in south.cli("sieve", "get", self.user, check=False).stdout)
        self.cluster.cut(north, south)
        north.cli("sieve", "put", self.user, "main", given="discard;\n")
        south.cli("sieve", "put", self.user, "main", given="keep;\n# an older edit\n")
        south.cli("sieve", "put", self.user, "main", given="keep;\n# of the south\n")
        self.cluster.heal_now(north, south)
        newer = "keep;\n# of the south\n"
        for member in (north, south):
            until("both have the newer one", lambda m=member: m.cli("sieve", "get", self.user).stdout == newer)

    def test_a_message_in_several_mailboxes_is_so_everywhere(self):
        north, south = self.cluster.members
        script = 'require ["fileinto", "copy", "mailbox"];\nfileinto :copy "Archive";\nfileinto :copy :create "New/One";\n'
        south.cli("sieve", "put", self.user, "both", given=script)
        south.cli("sieve", "activate", self.user, "both")
        until("the other node has it", lambda: "copy" in north.cli("sieve", "get", self.user, check=False).stdout)
        north.deliver(message("in three"), user=self.user)
        south.deliver(message("again"), user=self.user)
        self.cluster.settle([self.user], messages=6)
        for mailbox in ("INBOX", "Archive", '"New/One"'):
            self.assertEqual(sorted(south.names(self.user, mailbox).values()), ["again", "in three"])


class LargeScripts(unittest.TestCase):
    def test_a_script_of_1_mib_runs_on_every_node(self):
        rules = "".join(f'if header :contains "Subject" "word{i:05}" {{ fileinto "Archive"; }}\r\n' for i in range(15_000))
        script = f'require "fileinto";\r\n{rules}'.ljust(1 << 20)
        north, south = self.enterContext(Cluster("north", "south")).members

        def put(text):
            return north.cli("sieve", "put", ADA, "main", given=text, check=False)

        self.assertEqual(put(script).returncode, 0)
        self.assertIn("380 KiB when compressed", put("#" + random.Random(1).randbytes(400_000).hex()).stderr)
        north.cli("sieve", "activate", ADA, "main")
        until("both have it", lambda: south.cli("sieve", "get", ADA, check=False).stdout.splitlines() == script.splitlines())
        south.deliver(message("word14999"))
        until("it is filed", lambda: list(south.names(ADA, "Archive").values()) == ["word14999"])
