"""The JMAP methods behind address completion (docs/reference/jmap.md)."""

import unittest

from case import ADA, BOB
from nodes import Cluster
from support.jmap_client import Client, node_with_https


def sent(header):
    return f"From: {ADA}\r\n{header}\r\nSubject: hello\r\n\r\nHello.\r\n".encode()


class Completion(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.cluster = cls.enterClassContext(Cluster("north", make=node_with_https))
        cls.node = cls.cluster.members[0]

    def test_colleagues_are_the_users_and_aliases_of_the_domain(self):
        self.node.cli("domain", "add", "stranger.example")
        eve = self.cluster.add_user("eve@stranger.example")
        for alias in "sales@example.org", "@example.org", "info@stranger.example":
            self.node.cli("alias", "add", alias, BOB)
        bob, ada = Client(self.node, BOB), Client(self.node)
        bob.call("Identity/set", update={bob.call("Identity/get")["list"][0]["id"]: {"name": "Bob Müller"}})

        everyone = ada.call("Colleague/query")
        self.assertEqual(everyone["list"], [{"name": None, "email": ADA}, {"name": "Bob Müller", "email": BOB},
                                            {"name": None, "email": "sales@example.org"}])
        self.assertFalse(everyone["hasMore"])
        self.assertEqual(ada.call("Colleague/query", text="ALES")["list"], everyone["list"][2:])
        self.assertEqual(ada.call("Colleague/query", text="stranger")["list"], [])
        first = ada.call("Colleague/query", limit=2)
        self.assertEqual((first["list"], first["hasMore"]), (everyone["list"][:2], True))
        self.assertEqual(ada.call("Colleague/query", text=7)["error"], "invalidArguments")
        self.assertEqual([one["email"] for one in Client(self.node, eve, self.node.users[eve]).call("Colleague/query")["list"]],
                         [eve, "info@stranger.example"])
        self.node.cli("alias", "set", "crew@example.org", "--members", f"{ADA},{BOB}", "--name", "The crew")
        self.assertEqual(ada.call("Colleague/query", text="crew")["list"],
                         [{"name": "The crew", "email": "crew@example.org", "isGroup": True}])

    def test_every_recipient_is_listed(self):
        crowd = [f"guest{n}@example.net" for n in range(1200)]
        headers = ["To: =?utf-8?q?M=C3=BCller=2C_J=C3=B6rg?= <Joerg@example.net>\r\nBcc: hidden@example.net",
                   "To: " + ",\r\n ".join(crowd[:600]), "Cc: " + ",\r\n ".join(crowd[600:]),
                   'To: "Lovelace, Cleo" <cleo@example.net>, undisclosed-recipients:;', "Cc: CLEO@example.net"]
        with self.node.reading() as client:
            for second, header in enumerate(headers):
                client.append("Sent", None, f'"24-Dec-2020 10:00:0{second} +0000"', sent(header))
            client.append("INBOX", None, None, sent("To: unrelated@example.net"))
        ada = Client(self.node)
        first = ada.call("Recipient/query")
        second = ada.call("Recipient/query", position=first["nextPosition"])

        self.assertEqual([one["email"].lower() for one in first["list"]], ["cleo@example.net", *crowd[600:], *crowd[:600]])
        self.assertEqual(first["list"][0]["count"], 2)
        self.assertEqual(second["list"], [{"name": "Müller, Jörg", "email": "Joerg@example.net", "count": 1},
                                          {"name": None, "email": "hidden@example.net", "count": 1}])
        self.assertIsNone(second["nextPosition"])
        self.assertEqual(ada.call("Recipient/query", position=10**12)["list"], [])
