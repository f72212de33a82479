"""Passkeys at other nodes: across a partition, on a laptop, and on a node that does not know them."""

from case import ADA, BOB, PASSWORDS
from nodes import Cluster, Member, until
from support.authenticator import Passkey
from support.laptop_case import LaptopCase
from support.web_session import Browser


def make(name):
    return Member(name, listeners=("https",))


def login(node, members):
    return Browser(node).post("/api/login", members)[0]


def by_passkey(node, passkey):
    return login(node, passkey.sign(Browser(node)))


def add_passkey(node, user, name="phone"):
    browser = Browser(node)
    browser.post("/api/login", {"user": user, "password": PASSWORDS[user]})
    return Passkey().add(browser, name)


def wait_for_passkeys(node, n):
    until(f"it has {n} passkeys", lambda: len(node.cli("passkey", "list", ADA).stdout.splitlines()) == n)


class Passkeys(LaptopCase):
    def test_a_passkey_works_everywhere_and_its_removal_wins(self):
        cluster = self.enterContext(Cluster("north", "south", make=make))
        north, south = cluster.members
        passkey = add_passkey(north, ADA)
        until("south takes north's challenge",
              lambda: login(south, passkey.sign(Browser(south), Browser(north).post("/api/passkey/challenge", {})[1])) == 200)

        cluster.cut(north, south)
        self.assertEqual([by_passkey(node, passkey) for node in (south, north, south, north)], [200] * 4)
        north.cli("passkey", "remove", ADA, "phone")
        thief = Browser(south)
        self.assertEqual(thief.post("/api/login", passkey.sign(thief))[0], 200)
        other = add_passkey(south, ADA, "key")
        cluster.heal_now(north, south)
        until("the session has ended", lambda: thief.post("/api/me", {})[0] == 401)
        for node in north, south:
            wait_for_passkeys(node, 1)
            self.assertEqual([by_passkey(node, each) for each in (passkey, other)], [401, 200])

    def test_a_laptop_has_only_its_own_users_passkeys(self):
        self.begin(make("laptop"), "north", make=make)
        bobs, adas = add_passkey(self.north, BOB), add_passkey(self.north, ADA)
        wait_for_passkeys(self.laptop, 1)
        self.assertEqual(self.laptop.cli("passkey", "list", BOB).stdout, "")
        self.assertEqual(by_passkey(self.laptop, bobs), 401)
        browser = Browser(self.laptop)
        self.assertEqual(browser.post("/api/login", adas.sign(browser))[0], 200)
        self.assertIn("holds only some users", browser.post("/api/passkey/prepare", {"password": PASSWORDS[ADA]})[1]["error"])
        self.assertEqual(login(self.north, adas.sign(browser, Browser(self.north).post("/api/passkey/challenge", {})[1])),
                         401)  # a laptop's page cannot collect a login to a server
