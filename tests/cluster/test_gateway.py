"""A rented server that keeps no mailboxes: mail, clients and laptops reach the office through it, and leave no text there."""

import base64
import contextlib
import imaplib
import json
import poplib
import smtplib
import socket
import unittest

from case import ADA, BOB, CLIENT_S, PASSWORDS, message
from nodes import Cluster, until
from support.dav import Dav, event
from support.imap_lines import Lines
from support.jmap_client import USING, Client
from support.nat_site import BOB as OUTSIDER
from support.nat_site import CLOUD, OTHER_ROUTER, NatSite
from support.placement import copy_names, holder_names
from support.plaintext import find_markers, marked_message, marker, node_files
from support.relay import Relay
from support.sending_node import EVE, Sender
from support.thin_case import NO_BODIES
from support.web_session import Browser

SENDER = "sender@example.net"


def server(name):
    return Sender(name, listeners=("pop3", "sieve", "https"))


@contextlib.contextmanager
def smtp(node):
    with contextlib.closing(smtplib.SMTP("127.0.0.1", node.port["smtp"], "client.example", CLIENT_S)) as client:
        client.ehlo()
        client.mail(SENDER)
        yield client


def rcpt_code(node, address):
    with smtp(node) as client:
        return client.rcpt(address)[0]


def offer(node, text, to=ADA):
    """Returns the replies to RCPT and to the message."""
    with smtp(node) as client:
        return client.rcpt(to)[0], client.data(text)[0]


def subjects(node, user=ADA, mailbox="INBOX"):
    return sorted(node.names(user, mailbox).values())


class Site(unittest.TestCase):
    """`cloud` founds the cluster, and has a message before it is drained.  No other node knows an address of `office`."""

    def setUp(self):
        self.cluster = self.enterContext(Cluster("cloud", make=server))
        self.cloud = self.cluster.members[0]
        self.cloud.deliver(marked_message("old", ADA))
        self.office = self.join(server("office"))
        self.cluster.wait_for_link(self.office, self.cloud)
        self.said = self.office.cli("cluster", "drain", "cloud", "--no-spool").stdout

    def join(self, node, *grants):
        """The node is told nothing but the token, and dials `cloud` through a proxy of its own."""
        self.cluster.members.append(node)
        node.grants = grants
        node.init()
        node.start_prepared(PASSWORDS.values(), is_founder=False)
        address = self.cluster.address(node, self.cloud)
        limits = [word for user in grants for word in ("--user", user)]
        node.cli("cluster", "join", self.cloud.cli("cluster", "invite", *limits, "--address", address).stdout.strip())
        node.cli("cluster", "address", "cloud", address)
        self.cluster.inside.append(node)
        return node

    def join_laptop(self, *grants, **more):
        laptop = Sender("laptop", **more)
        laptop.peers = None
        return self.join(laptop, *grants)

    def await_relayed(self, laptop):
        self.cluster.wait_for_link(laptop, self.office)
        self.assertEqual(laptop.links()["office"]["address"], "via cloud.example.org")

    def assert_not_on_cloud(self, *names):
        """The search finds every marker at the office, so it would find them on `cloud`."""
        self.assertEqual({name for name, _ in find_markers(node_files(self.office), names)}, set(names))
        self.assertEqual(find_markers(node_files(self.cloud), names), {})


class Mail(Site):
    def test_mail_passes_through_and_is_deferred_while_the_office_is_away(self):
        self.assertIn("cloud.example.org is drained, and keeps no mailboxes", self.said)
        self.assertEqual(offer(self.cloud, marked_message("inbound", ADA, size=200_000)), (250, 250))
        self.assertIn(marker("inbound", "subject"), subjects(self.cloud))
        self.assertNotIn("mail-deferred", self.cloud.health())

        self.cluster.cut(self.office, self.cloud)
        self.assertEqual((rcpt_code(self.cloud, ADA), rcpt_code(self.cloud, "nobody@example.org")), (451, 550))
        self.assertEqual(rcpt_code(self.office, ADA), 250)
        status = self.cloud.cli("status", check=False)
        self.assertEqual(status.returncode, 1)
        self.assertIn("answers mail for the users of office.example.org with 451", " ".join(status.stdout.split()))
        self.assertNotIn("mail-deferred", self.office.health())

        self.cluster.heal_now(self.office, self.cloud)
        self.assertEqual(offer(self.cloud, marked_message("retried", ADA)), (250, 250))
        self.assertNotIn("mail-deferred", self.cloud.health())
        self.assertEqual(len(subjects(self.office)), 3)
        self.assert_not_on_cloud("inbound", "retried")

    def test_a_link_that_breaks_after_rcpt_defers_the_message(self):
        text = marked_message("broken", ADA)
        with smtp(self.cloud) as client:
            self.assertEqual(client.rcpt(ADA)[0], 250)
            self.cluster.cut(self.office, self.cloud)
            self.assertEqual(client.data(text)[0], 451)
        self.cluster.heal_now(self.office, self.cloud)
        self.assertEqual(offer(self.cloud, text), (250, 250))
        self.assertEqual(subjects(self.office).count(marker("broken", "subject")), 1)
        self.assert_not_on_cloud("broken")

    def test_the_mail_that_it_held_before_is_erased(self):
        until(lambda: f"the old mail is gone: {find_markers(node_files(self.cloud), ['old'])}",
              lambda: {place for _, place in find_markers(node_files(self.cloud), ["old"])} <= {"subject", "message-id"})
        files = {file for found in find_markers(node_files(self.cloud), ["old"]).values() for file in found}
        self.assertEqual({file.split("/")[0] for file in files}, {"trace"})

    def test_each_kind_of_recipient_is_deferred_unless_it_only_leads_outside(self):
        for alias, *targets in (("team", ADA, BOB), ("mixed", ADA, EVE), ("nested", "team@example.org"), ("away", EVE)):
            self.cloud.cli("alias", "add", f"{alias}@example.org", *targets)
        self.cluster.cut(self.office, self.cloud)
        wanted = {"team": 451, "mixed": 451, "nested": 451, "postmaster": 451, "ada+list": 451, "away": 250}
        self.assertEqual({name: rcpt_code(self.cloud, f"{name}@example.org") for name in wanted}, wanted)
        with smtplib.LMTP("127.0.0.1", self.cloud.port["lmtp"], "client.example") as client:
            client.ehlo()
            client.mail(SENDER)
            self.assertEqual(client.rcpt(ADA)[0], 451)

    def test_users_that_are_added_later_do_not_land_on_it(self):
        users = []
        for holders, node in (("all", self.cloud), ("1", self.cloud), ("2", self.office)):
            node.cli("domain", "set", "example.org", "--holders", holders)
            users.append(self.cluster.add_user(f"new-{holders}@example.org", at=self.cluster.inside.index(node)))
            self.assertEqual(offer(self.cloud, marked_message(users[-1], users[-1]), users[-1]), (250, 250))
        self.cloud.cli("cluster", "rebalance")
        self.assertIn("is drained", self.cloud.cli("user", "move", ADA, "--to", "cloud", check=False).stderr)
        self.assertEqual([copy_names(self.cloud, user) for user in users], [["office"]] * 3)
        self.assert_not_on_cloud(*users)

    def test_another_server_does_not_spool_either(self):
        """Its spool would be replicated to `cloud`."""
        branch = self.join(server("branch"))
        self.cluster.introduce(branch, self.office)
        self.cluster.wait_for_link(branch, self.office)
        self.cloud.cli("user", "move", BOB, "--to", "branch")
        until("the office knows the move", lambda: holder_names(self.office, BOB) == ["branch"])
        self.cluster.cut(branch, self.office)
        self.assertEqual(rcpt_code(self.office, BOB), 451)
        self.office.send(marked_message("colleague", BOB, ADA), to=[BOB])
        until("it waits in Ada's queue", lambda: "deferred" in self.office.cli("queue", "list", ADA).stdout)
        self.cluster.heal_now(branch, self.office)
        self.office.cli("queue", "retry", "--deferred")
        until("Bob has the message", lambda: subjects(branch, BOB) == [marker("colleague", "subject")])
        self.assert_not_on_cloud("colleague")

    def test_spooling_and_the_drain_can_each_be_undone(self):
        def spools():
            servers = json.loads(self.cloud.cli("cluster", "status", "--json", check=False).stdout)["placement"]["servers"]
            return next(each["spool"] for each in servers if each["name"] == "cloud.example.org")

        self.assertIn("only one of", self.cloud.cli("cluster", "drain", "cloud", "--spool", "--no-spool", check=False).stderr)
        self.assertIn("keeps no mailboxes", self.cloud.cli("cluster", "drain", "cloud").stdout)
        self.assertIn("it is drained, and no mail is spooled", self.cloud.cli("cluster", "status", check=False).stdout)
        self.assertFalse(spools())

        self.cluster.cut(self.office, self.cloud)
        self.cloud.cli("cluster", "drain", "cloud", "--spool", "--no-wait")
        self.assertTrue(spools())
        self.assertEqual(offer(self.cloud, message("spooled")), (250, 250))
        self.cluster.heal_now(self.office, self.cloud)
        until("the office has it", lambda: "spooled" in subjects(self.office))

        self.cloud.cli("cluster", "drain", "cloud", "--no-spool")
        self.assertFalse(spools())
        self.cloud.cli("cluster", "drain", "cloud", "--cancel")
        self.assertTrue(spools())
        until("cloud has Ada's mail again", lambda: copy_names(self.cloud, ADA) == ["cloud", "office"])

    def test_a_forward_is_queued_on_every_server_as_the_manual_says(self):
        self.cloud.cli("alias", "add", "away@example.org", EVE)
        self.assertEqual(offer(self.cloud, marked_message("forwarded", "away@example.org"), "away@example.org"), (250, 250))
        self.assertIn(("forwarded", "body"), find_markers(node_files(self.cloud), ["forwarded"]))


class Clients(Site):
    def test_every_protocol_reaches_the_office_and_leaves_no_text(self):
        with self.cloud.reading() as client:
            self.assertEqual(client.append("INBOX", None, None, marked_message("appended", ADA))[0], "OK")

        with contextlib.closing(poplib.POP3("127.0.0.1", self.cloud.port["pop3"], CLIENT_S)) as client:
            client.user(ADA)
            client.pass_(PASSWORDS[ADA])
            self.assertIn(marker("appended", "body").encode(), b"".join(client.retr(2)[1]))

        login = base64.b64encode(f"\0{ADA}\0{PASSWORDS[ADA]}".encode()).decode()
        with socket.create_connection(("127.0.0.1", self.cloud.port["sieve"]), CLIENT_S) as client:
            script = f"keep; /* {marker('script', 'body')} */"
            client.sendall(f'AUTHENTICATE "PLAIN" "{login}"\r\nPUTSCRIPT "x" "{script}"\r\nLOGOUT\r\n'.encode())
            client.makefile("rb").read()
        self.assertIn(script, self.office.cli("sieve", "get", ADA, "x").stdout)

        jmap = Client(self.cloud)
        upload = jmap.fetch(f"/jmap/upload/{jmap.account}", marked_message("uploaded", ADA, size=300_000), "message/rfc822")
        inbox = jmap.call("Mailbox/query", filter={"role": "inbox"})["ids"][0]
        imported = jmap.call("Email/import",
                             emails={"a": {"blobId": json.loads(upload)["blobId"], "mailboxIds": {inbox: True}}})
        self.assertIn("a", imported["created"])

        browser = Browser(self.cloud)
        self.assertEqual(browser.post("/api/login", {"user": ADA, "password": PASSWORDS[ADA]})[0], 200)
        call = ["Email/get", {"accountId": jmap.account, "ids": [imported["created"]["a"]["id"]],
                              "properties": ["subject"]}, "0"]
        answer = browser.post("/jmap/api", {"using": USING, "methodCalls": [call]})[1]
        self.assertEqual(answer["methodResponses"][0][1]["list"][0]["subject"], marker("uploaded", "subject"))

        dav = Dav(self.cloud)
        dav.put(dav.calendar + "a.ics", event("a", summary=marker("event", "subject")))
        self.assertIn(marker("event", "subject").encode(), Dav(self.office).get(dav.calendar + "a.ics").body)

        self.assert_not_on_cloud("appended", "script", "uploaded", "event")

    def test_submitted_mail_and_its_bounce_leave_no_text(self):
        relay = self.enterContext(Relay())
        relay.refusals["gone@example.net"] = "550 5.1.1 no such user"
        self.office.add_route("relay", relay.port)
        self.office.cli("route", "use", "--via", "relay")
        self.cloud.send(marked_message("sent", EVE, ADA, size=200_000), to=[EVE, BOB])
        self.cloud.send(marked_message("bounced", "gone@example.net", ADA), to=["gone@example.net"])
        self.assertIn(marker("sent", "body").encode(), relay.wait(1)[0][2])
        self.assertEqual(subjects(self.cloud, BOB), [marker("sent", "subject")])
        self.cloud.bounce(marker("bounced", "subject"))
        until("the queue is empty", lambda: not self.office.queued())
        self.cluster.wait_for_first_copies()
        self.assert_not_on_cloud("sent", "bounced")
        self.assertIn(EVE, self.cloud.cli("trace", "--from", ADA).stdout)

    def test_a_login_fails_temporarily_while_the_office_is_away(self):
        self.cluster.cut(self.office, self.cloud)
        with self.assertRaisesRegex(imaplib.IMAP4.error, "UNAVAILABLE"):
            self.cloud.imap()


class Laptops(Site):
    def test_a_laptop_synchronizes_through_the_gateway_until_it_is_removed(self):
        laptop = self.join_laptop(ADA)
        self.await_relayed(laptop)
        self.assertNotIn("offline", laptop.health())
        self.assertEqual(offer(self.cloud, marked_message("down", ADA, size=3_000_000)), (250, 250))
        laptop.send(marked_message("up", BOB, ADA, size=3_000_000), to=[BOB])
        until("Bob has the laptop's message", lambda: subjects(self.office, BOB) == [marker("up", "subject")])
        until("the laptop has the new message", lambda: marker("down", "subject") in subjects(laptop))
        self.cluster.settle(members=[self.office, laptop])
        self.assert_not_on_cloud("down", "up")

        self.office.cli("cluster", "remove", "laptop")
        until("the laptop knows that it was removed", lambda: "not-a-member" in laptop.health())
        self.assertFalse(laptop.is_linked(self.office))
        self.office.deliver(marked_message("later", ADA))
        laptop.stop()
        laptop.start()
        until("it is refused again", lambda: "does not know this node" in laptop.links()["cloud"]["state"])
        self.assertFalse(laptop.is_linked(self.office))
        self.assertEqual(find_markers(node_files(laptop), ["later"]), {})

    def test_the_link_returns_after_a_cut_of_either_hop_and_a_crash_of_the_gateway(self):
        laptop = self.join_laptop(ADA)
        self.await_relayed(laptop)

        self.cluster.cut(self.office, self.cloud)
        until("the laptop says why it is offline",
              lambda: "not connected to office.example.org either" in laptop.health().get("offline", {}).get("problem", ""))
        laptop.do("STORE", "1", "+FLAGS", "(\\Flagged)")
        self.office.deliver(message("meanwhile"))
        self.cluster.heal_now(self.office, self.cloud)
        self.await_relayed(laptop)

        self.cluster.cut(laptop, self.cloud)
        until("the office has lost the laptop", lambda: not self.office.is_linked(laptop))
        self.cluster.heal_now(laptop, self.cloud)
        self.await_relayed(laptop)

        self.cloud.kill()
        until("the laptop has lost the office", lambda: not laptop.is_linked(self.office))
        self.cloud.start()
        self.await_relayed(laptop)
        self.cluster.settle(messages=2, members=[self.office, laptop])
        self.assertEqual(self.office.do("SEARCH", "FLAGGED"), [b"1"])

    def test_a_direct_link_replaces_the_relayed_one(self):
        laptop = self.join_laptop(ADA)
        self.cluster.sever(laptop, self.office)
        direct = self.cluster.address(laptop, self.office)
        laptop.cli("cluster", "address", "office", direct)
        self.await_relayed(laptop)
        self.cluster.heal(laptop, self.office)
        until("the link is direct", lambda: laptop.links()["office"]["address"] == direct and laptop.is_linked(self.office))
        self.cluster.cut(laptop, self.cloud)
        self.office.deliver(message("on the LAN"))
        until("the laptop has it", lambda: "on the LAN" in subjects(laptop))

    def test_a_thin_node_with_all_users_fetches_bodies_through_the_gateway(self):
        laptop = self.join_laptop(settings=NO_BODIES)
        self.await_relayed(laptop)
        self.office.deliver(marked_message("thin", BOB, size=200_000), user=BOB)
        uid, = until("the laptop lists it", lambda: laptop.names(BOB))
        self.assertIn(marker("thin", "body").encode(), laptop.do("FETCH", str(uid), "BODY.PEEK[]", user=BOB)[0][1])

    def test_a_new_laptop_passes_its_sessions_to_the_office_while_the_account_arrives(self):
        with Lines(self.office, ADA) as client:
            for first in range(0, 10_000, 500):
                notes = (f"Subject: note {number}\r\n\r\nx\r\n" for number in range(first, first + 500))
                client.ok("APPEND INBOX" + "".join(f" {{{len(note)}+}}\r\n{note}" for note in notes))
        uplink = self.cluster.proxy(self.office, self.cloud)
        uplink.rate, uplink.chunk = 7000, 2000
        laptop = self.join_laptop(ADA, settings=NO_BODIES)
        self.await_relayed(laptop)
        with Lines(laptop, ADA, "SELECT INBOX") as client:
            self.assertIn("Subject: note 9999", client.ok("FETCH 10001 BODY[]"))
            self.assertIn("session-passed", laptop.log())
        uplink.rate = None

    def test_the_laptop_of_a_user_who_has_left_hands_in_its_mail(self):
        laptop = self.join_laptop(BOB)
        self.await_relayed(laptop)
        self.cluster.cut(laptop, self.cloud)
        with laptop.reading(BOB) as client:
            client.append("INBOX", None, None, marked_message("last", BOB))
        self.office.cli("user", "leave", BOB)
        self.cluster.heal(laptop, self.cloud)
        until("it has handed everything in, and is removed", lambda: "laptop" not in self.office.links())
        self.assertTrue(find_markers(node_files(self.office), ["last"]))


class BehindNat(unittest.TestCase):
    def setUp(self):
        self.site = site = self.enterContext(NatSite(drops=False))
        site.await_abilities(site.office, accepts="no", serves="no", sends="no")
        site.office.cli("cluster", "drain", "cloud", "--no-spool")
        site.send_from_outside(marker("inbound", "subject"))
        self.laptop = laptop = Sender("laptop", **site.node)  # on the Internet
        laptop.peers = None
        self.addCleanup(laptop.__exit__, None, None, None)
        laptop.init()
        laptop.start()
        laptop.cli("setup", "--join", site.cluster.invite(site.cloud, "--user", ADA))
        until("the laptop has the mail", lambda: laptop.is_linked(site.office) and subjects(laptop))

    def test_mail_a_client_and_a_laptop_reach_an_office_behind_a_router(self):
        site = self.site
        with imaplib.IMAP4_SSL(CLOUD, timeout=CLIENT_S) as client:
            client.login(ADA, PASSWORDS[ADA])
            self.assertEqual(client.select("INBOX"), ("OK", [b"1"]))
        self.laptop.send(marked_message("outbound", OUTSIDER, ADA), to=[OUTSIDER])
        self.assertIn(marker("outbound", "body").encode(), site.mx.wait(1)[0][2])
        self.assertEqual(site.mx.origins, [(CLOUD, "cloud.example.org")])
        self.assertEqual(find_markers(node_files(site.cloud), ["inbound", "outbound"]), {})

    def test_mail_and_the_laptop_follow_the_office_to_another_address(self):
        site = self.site
        site.change_address()
        site.office.cli("cluster", "address", "cloud", f"{CLOUD}:{site.cloud.peers_port}")  # redials without a timeout
        until("the office has a new link", lambda: site.cloud.links()["office"]["address"].startswith(OTHER_ROUTER))
        site.send_from_outside("after")
        until("the laptop has it, before its old link would time out", lambda: "after" in subjects(self.laptop), seconds=30)
