"""Concurrent logins from one address, as from a webmail server: which logins delay which."""

import imaplib
import select

from case import ADA, BOB, CLIENT_S, NodeCase
from node import Node
from nodes import until
from support.clock_offset import Later

CARL, DORA = "carl@example.org", "dora@example.org"
FAILURES = 4  # the next login is then delayed by 8 s, which outlasts a stall of the machine
DEVICES = 40  # if their failed logins ran serially, a login queued behind them would time out


class Logins(NodeCase):
    users = {ADA: "correct horse", BOB: "battery staple", CARL: "pepper mill", DORA: "garden gate"}

    @classmethod
    def setUpClass(cls):
        cls.later = cls.enterClassContext(Later(waits=True))
        cls.node = cls.enterClassContext(Node(users=cls.users, serve_env=cls.later.env))

    def log_in(self, user, password):
        """Sends the login without waiting for the response."""
        client = imaplib.IMAP4("127.0.0.1", self.node.port["imap"], timeout=CLIENT_S)
        self.addCleanup(client.shutdown)
        client.send(f'x LOGIN {user} "{password}"\r\n'.encode())
        return client

    def answer(self, client):
        return client.readline().split()[1]

    def fail_logins(self, user):
        """Skips the delays."""
        for i in range(FAILURES):
            client = self.log_in(user, f"not this {i}")
            until("it is answered", lambda client=client: select.select([client.sock], [], [], 0.1)[0] or self.later.go_on(1))
            self.assertEqual(self.answer(client), b"NO")

    def assert_first(self, first, *later):
        answered, _, _ = select.select([client.sock for client in (first, *later)], [], [], CLIENT_S)
        self.assertEqual(answered, [first.sock])
        self.assertEqual(self.answer(first), b"OK")

    def test_only_who_gave_a_wrong_password_is_held_back(self):
        self.assertEqual(self.answer(self.log_in(DORA, self.users[DORA])), b"OK")
        self.fail_logins(ADA)
        self.assert_first(self.log_in(DORA, self.users[DORA]), self.log_in(ADA, "nor this"))

    def test_a_password_that_was_right_does_not_wait_behind_wrong_ones(self):
        self.assertEqual(self.answer(self.log_in(BOB, self.users[BOB])), b"OK")
        self.fail_logins(BOB)
        wrong = [self.log_in(BOB, f"nor this {i}") for i in range(3)]
        self.assert_first(self.log_in(BOB, self.users[BOB]), *wrong)

    def test_a_device_with_the_old_password_holds_up_no_other(self):
        old = [self.log_in(CARL, "peppermill") for _ in range(DEVICES)]
        self.assertEqual(self.answer(self.log_in(CARL, self.users[CARL])), b"OK")
        self.assertEqual({self.answer(client) for client in old}, {b"NO"})
