"""Browser sessions are listed and ended, on every node and for good."""

import json
import unittest

from case import ADA, BOB, PASSWORDS
from nodes import Cluster, Member, until
from support.clock_offset import Later
from support.web_session import Browser

FIREFOX = "Mozilla/5.0 (X11; Linux x86_64; rv:140.0) Gecko/20100101 Firefox/140.0"
EDGE = "Mozilla/5.0 (Windows NT 10.0; Win64; x64) AppleWebKit/537.36 Chrome/140.0.0.0 Safari/537.36 Edg/140.0.0.0"


def make(name, **more):
    return Member(name, listeners=("https",), **more)


def login(node, user=ADA, agent=FIREFOX, **more):
    browser = Browser(node)
    browser.agent = agent
    assert browser.post("/api/login", {"user": user, "password": PASSWORDS[user], **more}, User_Agent=agent)[0] == 200
    return browser


def ask(node, browser):
    """Returns the response of /api/me at this node, or None if it refuses the browser's cookie."""
    there = Browser(node)
    there.cookie = browser.cookie
    status, me = there.post("/api/me", {}, User_Agent=browser.agent)
    assert status in (200, 401), me
    return me if status == 200 else None


def sessions(node):
    return {each["id"]: each for each in json.loads(node.cli("session", "list", ADA, "--json").stdout)}


class Sessions(unittest.TestCase):
    def test_they_are_listed_and_ended_for_good(self):
        cluster = self.enterContext(Cluster("north", "south", make=make))
        north, south = cluster.members
        browsers = kept, ended, logged_out = login(north, remember=True), login(north, agent=EDGE), login(north, agent="\xff")
        ids = [ask(north, browser)["session"] for browser in browsers]
        until("south lists them", lambda: sessions(south).keys() == set(ids))
        self.assertEqual([[sessions(south)[each][key] for key in ("browser", "system", "address")] for each in ids],
                         [["Firefox", "Linux", "127.0.0.1"], ["Edge", "Windows", "127.0.0.1"], [None, None, "127.0.0.1"]])
        self.assertRegex(south.cli("session", "list", ADA).stdout, f"(?m)^{ids[1]} .* 127.0.0.1  Edge on Windows$")
        bob = login(north, BOB)
        self.assertEqual([bob.run("session", *words)[0] for words in (("list", ADA), ("end", ADA, ids[0]))], [403, 403])
        self.assertIn("has no session", bob.run("session", "end", BOB, ids[0])[1]["errors"])

        cluster.cut(north, south)
        south.cli("session", "end", ADA, f" {ids[1].upper()}")
        cookie = logged_out.cookie
        logged_out.post("/api/logout", {})
        logged_out.cookie = cookie
        until("north has recorded the logout", lambda: ids[2] not in sessions(north))
        for node in north, south:
            node.kill()
            node.start()
        cluster.heal_now(north, south)
        for node in north, south:
            until(f"{node.name} lists one", lambda node=node: list(sessions(node)) == ids[:1])
            self.assertEqual([bool(ask(node, browser)) for browser in (kept, ended, logged_out)], [True, False, False])
        south.cli("logout", ADA)
        until("all have ended", lambda: not sessions(north) and not ask(north, kept))

    def test_staying_logged_in_lasts_30_days(self):
        later = self.enterContext(Later())
        node = self.enterContext(Cluster("north", make=lambda name: make(name, serve_env=later.env))).members[0]
        later.set_wrong(365 * 86400)
        misdated = login(node)
        later.set_wrong(0)
        self.assertIsNone(ask(node, misdated))
        node.cli("logout", ADA)
        short, long = login(node), login(node, remember=True)
        self.assertNotIn("Max-Age", short.set_cookie)
        self.assertAlmostEqual(int(long.set_cookie.partition("Max-Age=")[2]), 30 * 86400, delta=600)
        later.go_on(13 * 3600)
        self.assertEqual((ask(node, short), list(sessions(node))), (None, [ask(node, long)["session"]]))
        long.run("logout", ADA)  # renews this session
        self.assertAlmostEqual(int(long.set_cookie.partition("Max-Age=")[2]), 30 * 86400 - 13 * 3600, delta=600)
        later.go_on(29 * 86400)
        self.assertTrue(ask(node, long))
        later.go_on(86400)
        self.assertEqual((ask(node, long), sessions(node)), (None, {}))
