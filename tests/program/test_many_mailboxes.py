"""In an account with many mailboxes, pipelined IMAP commands and JMAP calls share commits, and still answer one by one."""

import re
import socket
import unittest

from case import ADA, BOB, CLIENT_S, PASSWORDS, message
from nodes import Cluster, until
from support.jmap_client import Client, node_with_https

MANY = 220


class Pipeline:
    """An IMAP client that sends all its commands before it reads a response."""

    def __init__(self, test, node, user=ADA):
        self.socket = test.enterContext(socket.create_connection(("127.0.0.1", node.port["imap"]), timeout=CLIENT_S))
        self.lines = test.enterContext(self.socket.makefile("rb"))
        self.untagged = []
        self.ok(f'LOGIN {user} "{PASSWORDS[user]}"')

    def run(self, *commands):
        """Returns the tagged responses, without their tags."""
        self.socket.sendall("".join(f"t{i} {command}\r\n" for i, command in enumerate(commands)).encode())
        responses, self.untagged = [], []
        while len(responses) < len(commands):
            tag, _, text = self.lines.readline().decode().rstrip().partition(" ")
            if tag == "*":
                self.untagged.append(text)
            elif tag == f"t{len(responses)}":
                responses.append(text)
            else:
                raise AssertionError(f"unexpected: {tag} {text}")
        return responses

    def ok(self, *commands):
        responses = self.run(*commands)
        if failed := [each for each in responses if not each.startswith("OK")]:
            raise AssertionError(failed)
        return responses

    def names(self, pattern, command="LIST"):
        self.ok(f'{command} "" "{pattern}"')
        return [re.search(r'"/" "(.*)"$', line)[1] for line in self.untagged]

    def clock(self):
        """Grows by one with each commit, including the two that this makes."""
        self.ok("CREATE probe")
        self.ok("STATUS probe (HIGHESTMODSEQ)")
        modseq = int(re.search(r"HIGHESTMODSEQ (\d+)", self.untagged[0])[1])
        self.ok("DELETE probe")
        return modseq >> 20

    def fill(self):
        self.ok(*(f"CREATE many/{i}" for i in range(MANY)))


class OneNode(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.node = cls.enterClassContext(Cluster("north", make=node_with_https)).members[0]

    def setUp(self):
        self.imap = Pipeline(self, self.node)
        if not self.imap.names("many"):
            self.imap.fill()

    def test_pipelined_commands_share_commits(self):
        before = self.imap.clock()
        names = sorted(f"shared/{i}" for i in range(100))
        self.imap.ok(*(f"{verb} {name}" for name in names for verb in ("CREATE", "SUBSCRIBE")))
        self.assertEqual((self.imap.names("shared/*"), self.imap.names("shared/*", "LSUB")), (names, names))
        self.imap.ok(*(f"{verb} {name}" for name in names for verb in ("UNSUBSCRIBE", "DELETE")))
        self.assertEqual((self.imap.names("shared/*"), self.imap.names("shared/*", "LSUB")), ([], []))
        self.assertLess(self.imap.clock() - before, 20)

    def test_each_command_gets_the_response_that_it_would_get_alone(self):
        commands = ["CREATE X/a/b", "CREATE X/a", "CREATE X/c/", 'CREATE "X//d"', "SUBSCRIBE X/a", "CREATE X/e (USE (\\All))",
                    "CREATE X/f", "DELETE X/f", "DELETE X/f", "DELETE INBOX", "CREATE X/f", "CREATE", "UNSUBSCRIBE X/none",
                    'CREATE "Other Users/bob@example.org/X"', "SELECT X/c", "DELETE X/a/b", "DELETE X/c", "CHECK"]

        def outcome(top, responses):
            texts = [re.sub(r"\(\w{32}\)", "(id)", each) for each in responses]
            return [each.replace(top, "X") for each in texts + self.imap.names(f"{top}*") + self.imap.names(f"{top}*", "LSUB")]

        alone = outcome("alone", [self.imap.run(command.replace("X/", "alone/"))[0] for command in commands])
        piped = outcome("piped", self.imap.run(*(command.replace("X/", "piped/") for command in commands)))
        self.assertEqual(piped, alone)

    def test_each_new_mailbox_has_its_own_id_and_uidvalidity(self):
        names = [f"ids/{i}" for i in range(5)]
        told = [re.search(r"MAILBOXID \((\w+)\)", each)[1] for each in self.imap.ok(*(f"CREATE {name}" for name in names))]
        self.imap.ok(*(f"STATUS {name} (UIDVALIDITY MAILBOXID)" for name in names))
        found = [re.search(r"UIDVALIDITY (\d+) MAILBOXID \((\w+)\)", each).groups() for each in self.imap.untagged]
        validities, ids = zip(*found, strict=True)
        self.assertEqual((list(ids), len(set(ids)), len(set(validities))), (told, 5, 5))

    def test_mail_of_mailboxes_deleted_together_can_be_undeleted(self):
        self.imap.ok("CREATE gone1", "CREATE gone2")
        with self.node.reading() as client:
            for name in ("gone1", "gone2"):
                client.append(name, None, None, message(name))
        self.imap.ok("DELETE gone1", "DELETE gone2")
        self.node.cli("undelete", ADA, "--since", "yesterday")
        self.assertEqual([list(self.node.names(mailbox=name).values()) for name in ("gone1", "gone2")], [["gone1"], ["gone2"]])

    def test_a_script_sees_the_mailboxes_that_changed_since_its_last_run(self):
        script = 'require ["fileinto", "mailbox"]; if mailboxexists "sorted" { fileinto "sorted"; } else { fileinto "many/0"; }'
        self.node.cli("sieve", "put", ADA, "main", given=script)
        self.node.cli("sieve", "activate", ADA, "main")
        self.addCleanup(self.node.cli, "sieve", "remove", ADA, "main")
        self.node.deliver(message("first"))
        self.imap.ok("CREATE sorted")
        self.node.deliver(message("second"))
        self.assertEqual(list(self.node.names(mailbox="sorted").values()), ["second"])
        self.imap.ok("DELETE sorted")
        self.node.deliver(message("third"))
        self.assertEqual(list(self.node.names(mailbox="many/0").values()), ["first", "third"])

    def test_mailboxes_created_together_inherit_grants(self):
        self.imap.ok("CREATE team", f"SETACL team {BOB} lr", "CREATE team/a", "CREATE team/a/b", "CREATE private")
        self.assertEqual(Pipeline(self, self.node, BOB).names(f"Other Users/{ADA}/*"),
                         [f"Other Users/{ADA}/{name}" for name in ("team", "team/a", "team/a/b")])

    def test_a_jmap_call_creates_and_destroys_in_batches(self):
        client, before = Client(self.node), self.imap.clock()
        wanted = {f"c{i}": {"name": f"c{i}", "parentId": "#top", "sortOrder": i, "isSubscribed": i % 2 == 0} for i in range(60)}
        refused = {"twin": {"name": "c0", "parentId": "#top"}, "taken": {"name": "many"}, "bad": {"name": "a/b"}}
        done = client.call("Mailbox/set", create={**wanted, **refused, "top": {"name": "top"}, "other": {"name": "other"}})
        self.assertEqual({key: error["properties"] for key, error in done["notCreated"].items()},
                         dict.fromkeys(refused, ["name"]))
        top, ids = done["created"]["top"]["id"], [done["created"][key]["id"] for key in wanted]
        got = client.call("Mailbox/get", ids=ids, properties=list(wanted["c0"]))["list"]
        self.assertEqual(got, [{**box, "parentId": top, "id": made} for box, made in zip(wanted.values(), ids, strict=True)])
        done = client.call("Mailbox/set", destroy=[top, *ids[1:]])
        self.assertEqual((done["destroyed"], done["notDestroyed"][top]["type"]), (ids[1:], "mailboxHasChild"))
        self.assertEqual(client.call("Mailbox/set", destroy=[top, ids[0]])["destroyed"], [top, ids[0]])
        self.assertEqual(self.imap.names("top*"), [])
        self.assertLess(self.imap.clock() - before, 20)


class Replicated(unittest.TestCase):
    def test_batches_replicate_and_merge(self):
        cluster = self.enterContext(Cluster("north", "south"))
        north, south = cluster.members
        here = Pipeline(self, north)
        here.fill()
        until("south has the mailboxes", lambda: south.statuses() == north.statuses())
        there = Pipeline(self, south)
        cluster.cut(north, south)
        here.ok("CREATE both", "CREATE north", "SUBSCRIBE north", "DELETE many/1", "DELETE many/2")
        there.ok("CREATE both", "CREATE south", "RENAME many/3 three")
        cluster.heal_now(north, south)
        until("they have merged", lambda: south.statuses() == north.statuses())
        self.assertEqual({"both", "north", "south", "three"} - set(there.names("%")), set())
        self.assertEqual(len(there.names("many/*")), MANY - 3)
        self.assertIn("north", there.names("*", "LSUB"))
        cluster.check_refs()
