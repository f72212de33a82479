"""Webmail on a laptop, in a real browser (see test_pages.py)."""

import itertools
import unittest

from case import ADA, BOB, PASSWORDS, message
from nodes import Cluster, Member, until
from support.laptop_case import LaptopCase
from support.node_key import dial_as
from support.thin_case import NO_BODIES, append
from support.web_session import Browser
from test_pages import Flow, make, url_of

LATER_HELLO = bytes((29, 1, 200, 200, 200)) + b"d" * 20 + bytes((0, 0, 1, 200, 0))  # of protocol and format 200


class Laptop(LaptopCase):
    def test_webmail_shows_the_state_and_works_without_a_link(self):
        self.begin(make("laptop", settings=NO_BODIES), "north")
        north, laptop = self.north, self.laptop
        north.deliver(message("not fetched"))
        append(north, message("for the trip", "Gate 12\r\n"), "Archive")
        until("the laptop lists the mail", lambda: laptop.names() and laptop.names(mailbox="Archive"))

        def offer_a_newer_release():
            with dial_as(north, laptop, "posthorn/1") as connection, connection.makefile("rb") as stream:
                connection.sendall(LATER_HELLO)
                stream.read()

        def reconnect():
            north.start()
            self.cluster.heal_now(north, laptop)

        def disconnect():
            north.stop()
            until("the link is down", lambda: not laptop.is_linked(north))

        Flow("laptop", url_of(laptop)).run(
            disconnect=disconnect, offer_a_newer_release=offer_a_newer_release, reconnect=reconnect)
        until("Bob has the message", lambda: "from the train" in north.names(BOB).values())
        self.assertNotIn("INBOX", laptop.cli("hold", "list", ADA).stdout)


class OwnLaptop(unittest.TestCase):
    def test_a_user_gets_a_command_for_their_own_mail_once_that_is_allowed(self):
        (north,) = self.enterContext(Cluster("north", make=make)).members
        north.cli("cluster", "invite", "--address", f"127.0.0.1:{north.peers_port}")

        def join(token):
            laptop = Member(f"laptop{next(numbers)}")
            self.addCleanup(laptop.__exit__, None, None, None)
            laptop.init()
            laptop.start()
            laptop.cli("cluster", "join", token)
            until("it has its user", lambda: ADA in laptop.cli("user", "list").stdout)
            self.assertIn(f"{BOB} (not on this node)", laptop.cli("user", "list").stdout)

        numbers = itertools.count()
        Flow("own_laptop", url_of(north)).run(allow=lambda: north.cli("config", "set", "own_laptops", "yes"), join=join)
        browser = Browser(north)
        browser.post("/api/login", {"user": ADA, "password": PASSWORDS[ADA]})
        self.assertEqual(browser.run("laptop", "invite", BOB)[0], 403)
        self.assertIn("laptop invite", north.cli("audit").stdout)
