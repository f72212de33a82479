"""A node with 512 MB: its memory limit follows, and delivered mail does not stay in memory.

The nodes run under a resource limit, which needs no privileges.  tests/unit/lib/test_machine_memory.c has the cgroups."""

import base64
import concurrent.futures
import os
import pathlib
import random
import re
import smtplib
import unittest

from case import CLIENT_S, message
from node import NO_DNS, program
from nodes import Cluster, Member, until

MIB = 1 << 20
LIMIT = 512_000_000
USERS = {f"user{number}@example.org": "secret" for number in range(40)}
AT_ONCE = 8
KEPT_MAX = 100 * MIB  # includes the search index, which may still be reading the mail
# Sanitizers map terabytes, so the limits need the plain build.
PLAIN = os.environ.get("POSTHORN_PLAIN", program())


def memory(node, name):
    return int(re.search(rf"{name}:\s+(\d+)", pathlib.Path(f"/proc/{node.process.pid}/status").read_text())[1]) << 10


class SmallMachine(unittest.TestCase):
    def enter(self, *names, limit, settings="", users=None):
        if b"__asan_init" in pathlib.Path(PLAIN).read_bytes():
            self.skipTest("needs a build without sanitizers")
        return self.enterContext(Cluster(*names, make=lambda name: Member(
            name, users=users, posthorn=PLAIN, settings=NO_DNS + settings, serve_by=("prlimit", limit)))).members

    def test_the_default_limit_is_a_quarter_of_the_memory(self):
        for limit, settings, expected in (("--data=419430400", "", "100M"), ("--as=1073741824", "", "200M"),
                                          ("--data=209715200", "", "64M"),
                                          ("--data=419430400", "limits { memory = 300M }\n", "300M")):
            with self.subTest(limit):
                node, = self.enter("north", limit=limit, settings=settings)
                self.assertEqual(node.cli("config", "get", "limits.memory").stdout.strip(), expected)

    def test_the_number_of_connections_follows_the_memory(self):
        for limit, expected in ("--data=419430400", "8192"), ("--data=1610612736", "24576"):
            node, = self.enter("north", limit=limit)
            self.assertEqual(node.cli("config", "get", "limits.connections").stdout.strip(), expected)

    def takes_the_load(self, nodes, size):
        """Each user is connected to every node, and gets a message of that size.  Senders try again when they are told to."""
        photos = base64.encodebytes(random.randbytes(size * 57 // 78)).replace(b"\n", b"\r\n")
        clients = [self.enterContext(node.reading(user)) for node in nodes for user in USERS]
        before = [memory(node, "RssAnon") for node in nodes]

        def deliver(number, user):
            text = message(user, "") + b"%d\r\n" % number + photos[78 * number:]

            def is_accepted():
                try:
                    with smtplib.LMTP("127.0.0.1", nodes[number % len(nodes)].port["lmtp"], "client.example",
                                      timeout=CLIENT_S) as client:
                        return not client.sendmail("sender@example.net", [user], text)
                except smtplib.SMTPResponseException as refused:
                    self.assertEqual(refused.smtp_code, 452)
                    return False

            until(f"{user} has the message", is_accepted, 10 * CLIENT_S)

        with concurrent.futures.ThreadPoolExecutor(AT_ONCE) as pool:
            list(pool.map(deliver, range(len(USERS)), USERS))
        for client in clients:
            until("the client sees it", lambda client=client: client.noop() and client.uid("SEARCH", "ALL")[1] != [b""])
        for node, was in zip(nodes, before, strict=True):
            until(lambda node=node, was=was: f"the mail has left memory: {(memory(node, 'RssAnon') - was) // MIB} MiB",
                  lambda node=node, was=was: memory(node, "RssAnon") - was < KEPT_MAX, CLIENT_S)
            print(f"{node.name}: peak {memory(node, 'VmHWM') // MIB} MiB, then {memory(node, 'RssAnon') // MIB} MiB")
            self.assertLess(memory(node, "VmHWM"), LIMIT)

    def test_one_node_takes_20_mb_for_each_of_forty_users(self):
        self.takes_the_load(self.enter("north", limit=f"--as={LIMIT}", users=USERS), 20_000_000)

    def test_two_nodes_take_20_mb_for_each_of_forty_users(self):
        self.takes_the_load(self.enter("north", "south", limit=f"--data={LIMIT}", users=USERS), 20_000_000)

    def test_mail_for_a_peer_that_is_down_does_not_pile_up(self):
        """Each message is small enough for its account to keep it for the peer."""
        north, south = self.enter("north", "south", limit=f"--data={LIMIT}", users=USERS)
        south.stop()
        self.takes_the_load([north], 3_900_000)
