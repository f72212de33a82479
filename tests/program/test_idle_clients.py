"""Clients that take all connections keep neither mail nor peers out."""

import os
import resource
import socket
import unittest

from case import CLIENT_S, message
from nodes import Cluster, Member, until

WITHOUT_RAISING = ("setpriv", "--bounding-set", "-sys_resource")  # root could raise its hard limit


class Crowded(unittest.TestCase):
    def begin(self, limits, **more):
        self.cluster = self.enterContext(Cluster("north", "south", make=lambda name: Member(
            name, listeners=("submission",), settings=f"limits {{ {limits} }}\n", **more)))
        self.north, self.south = self.cluster.members
        self.cluster.cut(self.north, self.south)
        self.assertNotIn("connections-exhausted", self.north.health())

    def greeting(self, protocol):
        client = self.enterContext(socket.create_connection(("127.0.0.1", self.north.port[protocol]), CLIENT_S))
        return client.recv(1000)

    def crowd(self, protocol, welcome):
        """Returns how many connections were admitted."""
        admitted = 0
        while (greeting := self.greeting(protocol)).startswith(welcome):
            admitted += 1
        self.assertIn(b"too many connections", greeting)
        return admitted

    def check_that_mail_and_peers_get_in(self):
        self.cluster.heal_now(self.north, self.south)
        self.north.deliver(message("news"))
        until("the peer has it", lambda: "news" in self.south.names().values())
        self.assertTrue(self.greeting("submission").startswith(b"220"))

    def test_each_protocol_for_mail_has_its_own_reserve(self):
        self.begin("connections = 64")
        self.assertEqual(self.crowd("imap", b"* OK"), 64)
        self.assertEqual(self.crowd("smtp", b"220"), 4)
        self.check_that_mail_and_peers_get_in()
        self.assertIn("limits.connections", self.north.health()["connections-exhausted"]["problem"])

    def test_a_small_limit_has_a_reserve_too(self):
        self.begin("connections = 5")
        self.assertEqual((self.crowd("imap", b"* OK"), self.crowd("smtp", b"220")), (5, 1))

    def test_an_office_behind_one_address_can_still_send(self):
        self.begin("connections_address = 64")
        self.assertEqual(self.crowd("imap", b"* OK"), 64)
        self.check_that_mail_and_peers_get_in()

    def test_the_last_descriptors_are_not_for_clients(self):
        most = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
        resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))
        self.begin("connections_address = 2000",
                   serve_by=("prlimit", "--nofile=1024:1024", *(WITHOUT_RAISING if os.geteuid() == 0 else ())))
        self.assertIn(self.crowd("imap", b"* OK"), range(512, 896))
        self.assertTrue(self.greeting("smtp").startswith(b"220"))
        self.check_that_mail_and_peers_get_in()
        self.assertIn("open files", self.north.health()["connections-exhausted"]["problem"])
