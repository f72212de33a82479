"""A node never shows a client less than the client may have seen on another node."""

import base64
import concurrent.futures
import contextlib
import poplib
import random
import unittest
import urllib.error

from case import ADA, BOB, message
from nodes import Cluster, Member, until
from support import preload
from support.attachments import attachment, with_attachment
from support.clock_offset import Later
from support.imap_lines import Lines, number
from support.jmap_client import Client, node_with_https
from support.sealing import seal


def patient_node(name, **more):
    return Member(name, listeners=("https", "pop3"), settings="copies = 1\nwriter_patience = 30\n", **more)


def resync(known):
    return f"SELECT INBOX (QRESYNC ({number('UIDVALIDITY', known)} {number('HIGHESTMODSEQ', known)}))"


class Lagging(unittest.TestCase):
    """North acknowledges alone, and south hears of it 300 ms later."""

    @classmethod
    def setUpClass(cls):
        cls.cluster = cls.enterClassContext(Cluster("north", "south", make=patient_node))
        cls.north, cls.south = cls.cluster.members
        cls.ahead = cls.enterClassContext(Lines(cls.north, ADA))
        for proxy in cls.cluster.between(cls.north, cls.south):
            proxy.delay_s = 0.3

    def deliver(self):
        """Returns what a client of north knows afterwards."""
        self.north.deliver(message("news"))
        return self.ahead.ok("STATUS INBOX (MESSAGES UIDNEXT UIDVALIDITY HIGHESTMODSEQ)")

    def test_a_login_waits_for_the_changes_on_their_way(self):
        known = self.deliver()
        with Lines(self.south, ADA, "SELECT INBOX") as client:
            self.assertEqual(number("HIGHESTMODSEQ", client.said), number("HIGHESTMODSEQ", known))

    def test_a_pop3_login_waits_too(self):
        with contextlib.closing(poplib.POP3("127.0.0.1", self.south.port["pop3"])) as client:
            client.user(ADA)
            known = self.deliver()
            client.pass_(self.south.users[ADA])
            self.assertEqual(client.stat()[0], number("MESSAGES", known))

    def test_an_open_connection_waits_when_it_names_a_newer_modseq(self):
        with Lines(self.south, ADA, "ENABLE QRESYNC") as client:
            known = self.deliver()
            reply = client.ok(resync(known))
            self.assertNotIn("VANISHED", reply)
            self.assertEqual(number("UIDNEXT", reply), number("UIDNEXT", known))
            known = self.deliver()
            reply = client.ok(f"UID FETCH 1:* (FLAGS) (CHANGEDSINCE {number('HIGHESTMODSEQ', known)} VANISHED)")
            self.assertNotRegex(reply, "VANISHED|FETCH")
            self.assertIn(f"* {number('MESSAGES', known)} EXISTS", reply)

    def test_it_also_waits_for_a_client_that_has_only_heard_exists_or_vanished(self):
        for change in self.deliver, lambda: self.north.do("MOVE", "*", "Trash"):
            with Lines(self.south, ADA, "ENABLE QRESYNC") as south, Lines(self.north, ADA, "ENABLE QRESYNC") as north:
                known = north.ok("SELECT INBOX")
                change()
                known += north.ok("NOOP")
                count = number("MESSAGES", self.ahead.ok("STATUS INBOX (MESSAGES)"))
                self.assertIn(f"* {count} EXISTS", south.ok(resync(known)))

    def test_a_modseq_that_no_node_knows_gets_a_full_resync(self):
        known = self.deliver()
        select = f"SELECT INBOX (QRESYNC ({number('UIDVALIDITY', known)} {1 << 50}))"
        with Lines(self.south, ADA, "ENABLE QRESYNC", select) as client:
            self.assertEqual(client.said.count("FETCH"), number("MESSAGES", known))

    def test_jmap_waits_for_a_newer_state(self):
        north, south = Client(self.north), Client(self.south)
        for client in (north, south):
            client.call("Email/get", ids=[])
        self.deliver()
        state = north.call("Email/get", ids=[])["state"]
        self.assertEqual(south.call("Email/changes", sinceState=state)["newState"], state)


class Restarted(unittest.TestCase):
    def test_a_node_that_was_killed_catches_up(self):
        cluster = self.enterContext(Cluster("north", "south", make=patient_node))
        north, south = cluster.members
        north.deliver(message("old"))
        cluster.settle(messages=1)
        south.kill()
        north.deliver(message("missed"))
        for proxy in cluster.between(north, south):
            proxy.delay_s = 0.1
        south.start()
        cluster.wait_for_link(north, south)
        self.assertIn("missed", south.names().values())
        north.deliver(message("news"))
        self.assertIn("news", south.names().values())


class FullDisk(unittest.TestCase):
    """The link works, but south cannot store what north sends."""

    @classmethod
    def setUpClass(cls):
        shim = cls.enterClassContext(preload.shared_object("faults/shim.c"))
        cls.disk = shim.parent / "behind"
        cls.disk.touch()
        envs = {"south": {"LD_PRELOAD": str(shim), "SHIM_CONTROL": str(cls.disk)}}
        cls.cluster = cls.enterClassContext(Cluster("north", "south", make=lambda name: patient_node(
            name, serve_env=envs.get(name))))
        cls.north, cls.south = cls.cluster.members
        cls.north.deliver(message("old"))
        cls.cluster.settle(messages=1)

    @contextlib.contextmanager
    def missing_a_message(self, user):
        self.disk.write_text("pwrite ENOSPC")
        try:
            self.north.deliver(message("news"), user=user)
            yield
        finally:
            self.disk.write_text("")

    def configure(self, node, key, value):
        node.cli("config", "set", key, value, "--node", node.name)
        self.addCleanup(node.cli, "config", "unset", key, "--node", node.name)

    def test_a_session_that_is_ahead_is_deferred(self):
        jmap = Client(self.south)
        jmap.call("Email/query")
        client = self.enterContext(Lines(self.south, ADA, "ENABLE QRESYNC", "SELECT INBOX"))
        with self.missing_a_message(ADA):
            known = self.enterContext(Lines(self.north, ADA, "SELECT INBOX")).said
            for command in f"UID FETCH 1:* (FLAGS) (CHANGEDSINCE {number('HIGHESTMODSEQ', known)} VANISHED)", resync(known):
                self.assertIn("t NO [UNAVAILABLE]", client.ask(command))
            state = Client(self.north).call("Email/get", ids=[])["state"]
            for method, arguments in ("Email/changes", {"sinceState": state}), ("Email/query", {}):
                self.assertRaisesRegex(urllib.error.HTTPError, "503", jmap.call, method, **arguments)
        self.cluster.settle(messages=2)
        self.assertIn("* 2 EXISTS", client.ok(resync(known)))

    def test_a_login_is_passed_to_the_peer_if_its_account_is_behind(self):
        self.north.deliver(message("old"), user=BOB)
        self.cluster.settle([ADA, BOB])
        with Lines(self.south, BOB, "SELECT INBOX") as older, self.missing_a_message(BOB):
            self.assertIn("news", self.south.names(BOB).values())
            older.read_to(r"^\* BYE")
            with contextlib.closing(poplib.POP3("127.0.0.1", self.south.port["pop3"])) as client:
                client.user(BOB)
                client.pass_(self.south.users[BOB])
                self.assertEqual(client.stat()[0], 2)
            self.assertIn("old", self.south.names().values())
            self.assertNotRegex(self.south.log(), f"session-passed .*user={ADA}")
        self.assertIn("news", self.south.names(BOB).values())

    def test_without_the_peer_only_an_account_that_is_behind_is_deferred(self):
        behind, level = users = [self.cluster.add_user(f"{name}@example.org") for name in ("behind", "level")]
        for user in users:
            self.north.deliver(message("old"), user=user)
        self.cluster.settle(users)
        with self.missing_a_message(behind):
            self.assertIn("news", self.south.names(behind).values())
            self.cluster.cut(self.north, self.south)
            self.addCleanup(self.cluster.heal_now, self.north, self.south)
            self.assertRaisesRegex(AssertionError, r"NO \[UNAVAILABLE\]", Lines, self.south, behind)
            self.assertIn("old", self.south.names(level).values())

    def test_with_a_shared_name_a_login_is_deferred_if_the_peer_takes_no_session(self):
        user = self.cluster.add_user("late@example.org")
        self.north.deliver(message("old"), user=user)
        self.cluster.settle([user])
        self.configure(self.south, "client_host", "mail.example.org")
        with self.missing_a_message(user), Lines(self.north, user):
            self.configure(self.north, "limits.connections", "1")  # not earlier: a client that has just left may still count
            self.assertRaisesRegex(AssertionError, r"NO \[UNAVAILABLE\]", Lines, self.south, user)

    def test_an_account_that_could_not_be_stored_is_not_shown_as_empty(self):
        user = self.cluster.add_user("new@example.org")
        self.assertEqual(self.south.names(user), {})
        with self.missing_a_message(user), self.assertRaisesRegex(AssertionError, r"NO \[UNAVAILABLE\]"):
            self.enterContext(Lines(self.south, user))


class ReplacedLink(unittest.TestCase):
    def test_a_login_asks_again_on_the_new_link(self):
        self.cluster = cluster = self.enterContext(Cluster("north", "south", make=patient_node))
        north, south = cluster.members
        ahead = self.enterContext(Lines(north, ADA))
        for proxy in cluster.between(north, south):
            proxy.stall()
        ahead.ok("CREATE News")
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            login = pool.submit(Lines, south, ADA, 'LIST "" News')
            with self.assertRaises(TimeoutError):
                login.result(1)
            cluster.cut(north, south)
            cluster.heal_now(north, south)
            with login.result() as client:
                self.assertRegex(client.said, r"\* LIST .*News")


class SlowLink(unittest.TestCase):
    """The link works, but an answer takes longer than a login waits for a silent peer."""

    def setUp(self):
        self.later = self.enterContext(Later())
        self.cluster = self.enterContext(Cluster("north", "south", make=lambda name: Member(
            name, listeners=("https",), settings="copies = 1\n", serve_env=self.later.env if name == "south" else None)))
        self.north, self.south = self.cluster.members

    def relink(self, **properties):
        self.cluster.cut(self.north, self.south)
        for proxy in self.cluster.between(self.north, self.south):
            vars(proxy).update(properties)
        self.cluster.proxy(self.north, self.south).heal()  # only north dials, so no second link replaces this one
        self.north.cli("cluster", "address", "south", self.cluster.address(self.north, self.south))
        self.cluster.wait_for_link(self.north, self.south)

    def check_both_directions(self):
        """Only the node that dialled sends a PING on a new link."""
        ahead = [self.enterContext(Lines(node, ADA)) for node in (self.north, self.south)]
        self.cluster.settle()
        for client, behind in zip(ahead, (self.south, self.north), strict=True):
            self.relink(delay_s=0.9)
            client.ok(f"CREATE {behind.name}")
            with Lines(behind, ADA, f'LIST "" {behind.name}') as other:
                self.assertRegex(other.said, rf"\* LIST .*{behind.name}")

    def test_a_login_waits_for_a_long_round_trip(self):
        self.check_both_directions()

    def test_it_does_so_with_sealed_mail_and_a_wrong_clock(self):
        seal(self.north)
        self.later.set_wrong(-365 * 86400)
        self.check_both_directions()

    def test_a_login_waits_while_mail_arrives(self):
        self.north.deliver(message("makes north the writer"))
        self.cluster.settle(messages=1)
        self.relink(rate=10_000, chunk=500)
        self.north.deliver(message("long", base64.encodebytes(random.randbytes(30_000)).decode().replace("\n", "\r\n")))
        self.assertIn("long", self.south.names().values())

    def test_with_a_shared_name_a_login_is_deferred_until_a_large_message_has_arrived(self):
        self.begin_large_message()
        self.assertEqual(len(self.south.names()), 1)  # its clients know no other node
        self.south.cli("config", "set", "client_host", "mail.example.org")
        self.check_deferral()

    def test_so_is_that_of_a_user_who_has_read_mail_at_the_other_server(self):
        self.north.names()  # south must hear of a login before the large message fills the link
        self.begin_large_message()
        self.assertIn("large", self.north.names().values())
        self.check_deferral()

    def begin_large_message(self):
        for user in ADA, BOB:
            self.north.deliver(message("makes north the writer"), user=user)
            until("south has it", lambda user=user: self.south.names(user))
        self.relink(rate=50_000, chunk=5000)
        self.north.deliver(with_attachment("large", attachment(1, 8 << 20)))

    def check_deferral(self):
        with concurrent.futures.ThreadPoolExecutor() as pool:
            other_user, jmap = pool.submit(self.south.names, BOB), pool.submit(Client, self.south)
            with self.assertRaisesRegex(AssertionError, r"NO \[UNAVAILABLE\]"):
                Lines(self.south, ADA)
            self.assertEqual((len(other_user.result()), jmap.exception().code), (1, 503))
        for proxy in self.cluster.between(self.north, self.south):
            proxy.rate = None
        self.assertIn("large", self.south.names().values())


class NewNode(unittest.TestCase):
    def test_it_accepts_mail_but_shows_no_account_that_it_has_not_received(self):
        cluster = self.enterContext(Cluster("north", make=node_with_https))
        north, south = cluster.members[0], node_with_https("south")
        cluster.members.append(south)
        north.deliver(message("old"))
        south.init()
        token = north.cli("cluster", "invite", "--address", cluster.address(south, north)).stdout.strip()
        south.cli("cluster", "join", "--address", cluster.address(north, south), token)
        cluster.introduce(north, south)
        cluster.inside.append(south)
        cluster.sever(north, south)
        for subject in ("new", "after a restart"):
            south.start()
            south.deliver(message(subject))
            with self.assertRaisesRegex(AssertionError, r"NO \[UNAVAILABLE\]"):
                Lines(south, ADA)
            with self.assertRaisesRegex(urllib.error.HTTPError, "503"):
                Client(south)
            until("the status names the cause", lambda: "mail-incomplete" in south.health())
            south.stop()
        south.start()
        cluster.heal_now(north, south)
        self.assertIn("old", south.names().values())
        until("all mail is there", lambda: len(south.names()) == 3)
