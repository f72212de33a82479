"""Mail from a server that cannot send leaves through one that can, once (queue/outbound/egress.h)."""

import base64
import http.server
import json
import os
import shutil
import smtplib
import struct
import subprocess
import threading
import unittest

import namespaces
from case import ADA, CLIENT_S, message
from namespaces import ip
from nodes import Cluster, Member, until
from support.clock_offset import Later
from support.internet import Outside, Web
from support.nat_site import BOB, CLOUD, MX, OFFICE_REVERSE, RECORDS, ROUTER, ROUTER_INSIDE, ZONES, NatSite
from support.node_key import dial_as
from support.office_router import RoutedSite
from support.relay import Halt, Relay

FROM_CLOUD = (CLOUD, "cloud.example.org")
LINK_IS_DOWN = "waiting to be sent through cloud.example.org: the link is down"
CLOUD6, MX6 = "2001:db8:1::1", "2001:db8:2::25"
YEAR_S = 365 * 86400
NAMED_OFFICE = {"example.org": f"{RECORDS}office A {ROUTER}\n", OFFICE_REVERSE: "100 PTR office.example.org.\n"}


def queued(member):
    return [to for entry in json.loads(member.cli("queue", "list", "--json").stdout) for to in entry["to"]]


def await_status(member, text):
    return until(lambda: f"{member.name} says '{text}': {queued(member)}",
                 lambda: next((to for to in queued(member) if text in to["text"]), None))


class SiteCase(unittest.TestCase):
    """The office's port 25 is open unless a test blocks it, so that a message from the home address would arrive."""

    def start(self, **more):
        self.use(self.enterContext(NatSite(**{"drops": False, "blocks_25": False} | more)))

    def use(self, site):
        self.site, self.cloud, self.office, self.mx = site, site.cloud, site.office, site.mx

    def cut_link(self):
        """Both servers still reach the Internet."""
        self.site.firewall(self.cloud, inbound=[self.cloud.peers_port])

    def heal_link(self):
        self.site.firewall(self.cloud)
        self.relink()

    def relink(self):
        self.office.cli("cluster", "address", "cloud", f"{CLOUD}:{self.cloud.peers_port}")  # dials at once
        self.site.cluster.wait_for_link(self.cloud, self.office)

    def submit_until(self, stage, reply):
        """Returns the Halt at which the MX host holds the office's message."""
        halt = Halt(reply)
        self.addCleanup(halt.go.set)
        self.mx.answers[stage] = [halt]
        self.site.submit(self.office)
        self.assertTrue(halt.came.wait(60))
        return halt

    def assert_arrives_once(self, messages=1):
        self.mx.wait(messages)
        until(lambda: f"nothing is queued: {queued(self.office)}", lambda: queued(self.office) == queued(self.cloud) == [])
        self.assertEqual(list(self.mx.copies().values()), [1] * messages)
        self.assertEqual(set(self.mx.origins), {FROM_CLOUD})


class HomeLine(SiteCase):
    @classmethod
    def setUpClass(cls):
        strict = f'@ MX 10 mx.example.net.\nmta-sts A {MX}\n_mta-sts TXT "v=STSv1; id=1"\n'
        cls.shared = cls.enterClassContext(NatSite(drops=False, blocks_25=False, zones={
            "strict.example": strict, "inside.example": f"@ MX 10 mx\nmx A {ROUTER_INSIDE}\n",
            "example.net": f"{ZONES['example.net']}dead MX 10 nothing\nnothing A 198.51.100.53\n"}))

    def setUp(self):
        self.use(self.shared)
        self.mx.mails.clear()
        self.mx.origins.clear()

    def test_a_message_has_the_address_and_name_of_the_cloud(self):
        self.site.submit(self.office)
        self.assert_arrives_once()
        self.assertIn("(sent through cloud.example.org)", self.office.cli("trace", "--to", BOB).stdout)

    def test_send_test_names_the_server(self):
        shown = self.office.cli("send-test", BOB).stdout
        self.assertIn(f"{MX}:25 through cloud.example.org", shown)
        self.assertRegex(shown, "Sent: the remote server accepted .*\nIt left through cloud.example.org.")
        self.assert_arrives_once()
        self.assertIn("Sent: the remote server accepted", self.cloud.cli("send-test", BOB).stdout)

    def test_a_deferral_names_the_server(self):
        self.mx.answers["RCPT"] = ["451 4.7.1 greylisted"]
        self.site.submit(self.office)
        to = await_status(self.cloud, "(through cloud.example.org): the remote server reports a temporary failure")
        self.assertEqual((to["through"], to["answer"]), ("cloud.example.org", "451 4.7.1 greylisted"))
        self.office.cli("queue", "retry")
        self.assert_arrives_once()

    def test_forwards_and_their_bounces_take_the_same_way(self):
        self.office.cli("alias", "add", "club@example.org", "gone@example.net")
        self.mx.refusals["gone@example.net"] = "550 5.1.1 no such user"
        self.office.deliver(message("for the club"), user="club@example.org")
        self.assertEqual(self.mx.wait(1)[0][:2], ("", ["sender@example.net"]))
        self.assert_arrives_once()

    def test_many_messages_share_connections(self):
        before = self.mx.connections
        for n in range(20):
            self.site.submit(self.office, f"number {n}")
        self.assert_arrives_once(20)
        self.assertLess(self.mx.connections - before, 20)

    def test_thirty_megabytes_arrive_intact(self):
        body = base64.encodebytes(os.urandom(22_000_000)).replace(b"\n", b"\r\n")
        with self.office.inside(), smtplib.SMTP("127.0.0.1", self.office.port["submission"], "pc.example", 120) as client:
            client.login(ADA, self.office.users[ADA])
            client.sendmail(ADA, [BOB], f"From: {ADA}\r\nSubject: large\r\n\r\n".encode() + body)
        self.assertTrue(self.mx.wait(1, 180)[0][2].endswith(b"\r\n\r\n" + body))
        self.assert_arrives_once()

    def test_the_owner_still_enforces_mta_sts(self):
        outside = self.site.outside
        web = self.enterContext(http.server.ThreadingHTTPServer((MX, 443), Web))
        web.outside, web.socket = outside, outside.tls("mta-sts.strict.example").wrap_socket(web.socket, server_side=True)
        threading.Thread(target=web.serve_forever, daemon=True).start()
        self.addCleanup(web.shutdown)
        outside.pages["https://mta-sts.strict.example/.well-known/mta-sts.txt"] = (
            "version: STSv1\r\nmode: enforce\r\nmx: mx.example.net\r\nmax_age: 600\r\n")
        valid, self.mx.tls = self.mx.tls, outside.tls("other.example.net")
        refused = self.office.cli("send-test", "eve@strict.example", check=False)
        self.mx.tls = valid
        self.assertEqual((refused.returncode, self.mx.mails), (1, []))
        self.assertIn("certificate", refused.stderr)
        self.office.cli("queue", "retry")
        self.assert_arrives_once()

    def test_a_private_mx_host_is_dialled_by_the_office(self):
        with self.site.inside_router(), Relay(host=ROUTER_INSIDE, port=25) as inside:
            self.assertIn("Sent: ", self.office.cli("send-test", "eve@inside.example").stdout)
            self.assertEqual(len(inside.mails), 1)

    def test_a_dead_mx_host_is_not_blamed_on_the_cloud(self):
        self.office.cli("send-test", BOB)
        self.site.await_abilities(self.cloud, sends="yes")
        failed = self.office.cli("send-test", "eve@dead.example.net", check=False)
        self.office.cli("queue", "drop", failed.stderr.split()[-1])
        self.assertIn("(through cloud.example.org): 198.51.100.53:25: Connection refused", failed.stderr)
        self.assertNotIn("connecting to 198.51.100.53:25\n", failed.stdout)


class FirstMessage(SiteCase):
    def test_a_port_that_is_silently_blocked_costs_one_timeout(self):
        """The office's name has matching reverse DNS, so nothing but the message tells."""
        self.start(drops=True, blocks_25=True, zones=NAMED_OFFICE | {
            "example.net": f"{ZONES['example.net']}@ MX 20 mx2\n@ MX 30 mx3\nmx2 A 198.51.100.26\nmx3 A 198.51.100.27\n"})
        steps = [line for line in self.office.cli("send-test", BOB).stdout.splitlines() if line.startswith("connecting")]
        self.assertEqual(steps, [f"connecting to {MX}:25", f"connecting to {MX}:25 through cloud.example.org"])
        self.assert_arrives_once()
        self.site.await_abilities(self.office, sends="no")
        self.site.await_abilities(self.cloud, sends="yes")

    def test_an_office_that_can_send_does(self):
        self.start(zones=NAMED_OFFICE)
        self.site.submit(self.office)
        self.mx.wait(1)
        self.assertEqual(self.mx.origins, [(ROUTER, "office.example.org")])

    def test_the_office_sends_if_the_cloud_turns_out_to_be_blocked(self):
        self.start()
        self.site.firewall(self.cloud, outbound=[25])
        self.site.submit(self.office)
        self.mx.wait(1)
        self.assertEqual(self.mx.origins, [(ROUTER, "office.example.org")])

    def test_an_mx_host_that_hangs_up_on_the_cloud_is_not_tried_from_home(self):
        def hang_up():
            raise ConnectionResetError

        self.start()
        self.mx.answers["CONNECT"] = [hang_up]
        self.assertIn("closed the connection", self.office.cli("send-test", BOB, check=False).stderr)
        self.assertEqual(self.mx.connections, 1)

    def test_mail_waits_for_a_cloud_that_has_never_sent_also_after_a_restart(self):
        self.start()
        self.cloud.stop()
        self.office.stop()
        self.office.start()
        self.site.submit(self.office)
        await_status(self.office, LINK_IS_DOWN)
        self.assertIn(LINK_IS_DOWN, self.office.cli("send-test", BOB, check=False).stderr)
        self.cloud.start()
        self.relink()
        self.assert_arrives_once(2)


class Cuts(SiteCase):
    def test_the_link_is_cut_before_the_dot(self):
        self.start()
        halt = self.submit_until("TEXT", "354 go on")
        self.cut_link()
        halt.go.set()
        await_status(self.office, LINK_IS_DOWN)
        self.heal_link()
        self.assert_arrives_once()

    def test_the_link_is_cut_after_the_dot(self):
        self.start()
        halt = self.submit_until("DATA", "250 2.0.0 taken")
        self.cut_link()
        await_status(self.office, "in doubt: the remote server received the message")
        halt.go.set()
        self.heal_link()
        self.site.cluster.check_refs()
        self.assertEqual([(to["state"], to["through"]) for to in queued(self.cloud)], [("dot", "cloud.example.org")])
        self.assertEqual(len(self.mx.wait(1)), 1)

    def test_a_short_silence_after_the_dot_loses_nothing(self):
        self.start(drops=True)
        halt = self.submit_until("DATA", "250 2.0.0 taken")
        self.site.cut_uplink()
        halt.go.set()
        self.mx.wait(1)
        self.site.restore_uplink()
        self.assert_arrives_once()

    def test_the_link_is_cut_for_longer_than_takeover(self):
        """Each server has a deferred message.  The cloud sends both, and the office takes over nothing."""
        self.start(settings='takeover = "2s"\n')
        self.mx.answers["RCPT"] = ["451 4.7.1 greylisted"] * 2
        self.site.submit(self.office, "of the office")
        self.site.submit(self.cloud, "of the cloud")
        until("both are deferred", lambda: [to["tries"] for to in queued(self.office) + queued(self.cloud)] == [1] * 4)
        self.site.await_abilities(self.office, sends="no")
        self.cut_link()
        until("the cloud takes over", lambda: "mail-taken-over" in self.cloud.log())
        self.cloud.cli("queue", "retry", check=False)
        self.mx.wait(2)
        self.office.cli("queue", "retry", check=False)
        await_status(self.office, "sending")
        self.heal_link()
        self.assert_arrives_once(2)
        self.assertNotIn("mail-taken-over", self.office.log())

    def test_a_lookup_that_fails_before_the_link_does_is_soon_repeated(self):
        """A router without its uplink answers DNS queries at once, with a failure."""
        site = self.enterContext(RoutedSite())
        self.use(site)
        site.await_abilities(self.office, sends="no")
        site.cut_uplink()
        site.submit(self.office)
        await_status(self.office, "the DNS does not say")
        site.restore_uplink()
        self.assert_arrives_once()

    def test_mail_leaves_as_soon_as_the_uplink_is_back(self):
        self.start()
        self.site.await_abilities(self.office, sends="no")
        self.site.cut_uplink()
        self.site.submit(self.office)
        await_status(self.office, "waiting to be sent through cloud.example.org")
        self.site.restore_uplink()
        self.relink()
        self.assert_arrives_once()


class Removal(SiteCase):
    def test_the_office_sends_by_itself_once_the_cloud_is_removed(self):
        self.start()
        self.site.await_abilities(self.office, sends="no")
        self.cloud.stop()
        self.site.submit(self.office)
        await_status(self.office, LINK_IS_DOWN)
        self.office.cli("cluster", "remove", "--yes", "cloud")
        self.office.cli("queue", "retry", "--deferred")
        self.mx.wait(1)
        self.assertEqual(self.mx.origins, [(ROUTER, "office.example.org")])


class Mishaps(SiteCase):
    def test_a_clock_that_was_a_year_off_changes_nothing(self):
        later = self.enterContext(Later())
        self.start(joins=False)
        self.office.serve_env = self.office.serve_env | later.env
        self.site.join()
        for n, wrong_s in enumerate((YEAR_S, -YEAR_S, 0), 1):
            later.set_wrong(wrong_s)
            self.site.submit(self.office, f"number {n}")
            self.assert_arrives_once(n)
            self.site.await_abilities(self.office, accepts="no", serves="no", sends="no")

    def test_a_domain_with_only_ipv6_is_reached_from_an_office_without(self):
        self.start(zones={"six.example": f"@ MX 10 mx\nmx AAAA {MX6}\n"})
        namespaces.add_address(MX6)
        ip("address", "add", "2001:db8:1::fe/64", "dev", "cloud", "nodad")
        ip("-netns", self.cloud.namespace, "address", "add", f"{CLOUD6}/64", "dev", "wire", "nodad")
        ip("-netns", self.cloud.namespace, "route", "add", "default", "via", "2001:db8:1::fe")
        with Relay(host=MX6, port=25) as mx:
            shown = self.office.cli("send-test", "eve@six.example").stdout
            self.assertIn(f"[{MX6}]:25 through cloud.example.org", shown)
            self.assertEqual(len(mx.mails), 1)

    def test_an_office_from_an_old_image_sends_nothing_again(self):
        self.start()
        self.cloud.stop()
        self.site.submit(self.office)
        await_status(self.office, LINK_IS_DOWN)
        self.office.stop()
        image = self.office.folder / "image"
        subprocess.run(["cp", "-a", self.office.data, image], check=True)
        self.cloud.start()
        self.office.start()
        self.assert_arrives_once()

        self.office.stop()
        shutil.rmtree(self.office.data)
        image.rename(self.office.data)
        self.office.start()
        self.site.submit(self.office, "the next")
        self.assert_arrives_once(2)


class Kills(SiteCase):
    def setUp(self):
        self.start()

    def restart(self, member):
        member.start()
        self.relink()

    def test_the_cloud_is_killed_before_the_dot(self):
        halt = self.submit_until("TEXT", "354 go on")
        self.cloud.kill()
        halt.go.set()
        await_status(self.office, LINK_IS_DOWN)
        self.restart(self.cloud)
        self.assert_arrives_once()

    def test_the_office_is_killed_before_the_dot(self):
        halt = self.submit_until("TEXT", "354 go on")
        self.office.kill()
        halt.go.set()
        self.restart(self.office)
        self.assert_arrives_once()

    def check_killed_after_the_dot(self, member):
        halt = self.submit_until("DATA", "250 2.0.0 taken")
        member.kill()
        halt.go.set()
        self.restart(member)
        self.site.submit(self.office, "the next")
        self.mx.wait(2)
        until("only the first is queued",
              lambda: [to["state"] for to in queued(self.office) + queued(self.cloud)] == ["dot"] * 2)
        self.assertEqual(list(self.mx.copies().values()), [1, 1])

    def test_the_cloud_is_killed_after_the_dot(self):
        self.check_killed_after_the_dot(self.cloud)

    def test_the_office_is_killed_after_the_dot(self):
        self.check_killed_after_the_dot(self.office)

    def check_stopped_after_the_dot(self, member):
        halt = self.submit_until("DATA", "250 2.0.0 taken")
        threading.Timer(5, halt.go.set).start()  # later than a stopping node cuts its other calls
        self.assertEqual(member.stop(), 0)
        self.restart(member)
        self.assert_arrives_once()

    def test_a_cloud_that_stops_passes_on_the_reply_to_the_dot(self):
        self.check_stopped_after_the_dot(self.cloud)

    def test_an_office_that_stops_awaits_the_reply_to_the_dot(self):
        self.check_stopped_after_the_dot(self.office)


class Service(unittest.TestCase):
    """The call `dial`, made with the keys of members."""

    @classmethod
    def setUpClass(cls):
        outside = cls.enterClassContext(Outside({}))
        namespaces.add_address(MX)
        namespaces.add_address("192.168.1.25")
        cls.cluster = cls.enterClassContext(Cluster("north", "south", make=lambda name: Member(name, **outside.node)))
        cls.north, cls.south = cls.cluster.members

    def call(self, caller, address, port):
        """Returns the connection's input, and the last answer."""
        connection = self.enterContext(dial_as(caller, self.north, "posthorn-pass/1"))
        connection.settimeout(CLIENT_S)
        header = json.dumps({"service": "dial", "user": ADA, "fields": {"address": address, "port": port}}).encode()
        connection.sendall(struct.pack("!I", len(header)) + header)
        frames = self.enterContext(connection.makefile("rb"))
        answer = json.loads(self.read_frame(frames))
        return frames, json.loads(self.read_frame(frames)) if answer["accepted"] else answer

    @staticmethod
    def read_frame(frames):
        return frames.read(struct.unpack("!I", frames.read(4))[0])

    def assert_refused(self, caller, address, port, words, listens_at=None):
        with Relay(host=listens_at or address, port=port) as server:
            answer = self.call(caller, address, port)[1]
            self.assertIn(words, answer.get("error") or answer["reason"])
            self.assertEqual(server.connections, 0)

    def test_a_server_gets_port_25_of_a_public_address(self):
        with Relay(host=MX, port=25):
            frames, answer = self.call(self.south, MX, 25)
            self.assertEqual(answer, {"name": "north.example.org", "source": MX})
            self.assertEqual(self.read_frame(frames), b"220 relay.example ready\r\n")

    def test_no_other_port(self):
        self.assert_refused(self.south, MX, 587, "only to port 25")

    def test_no_private_or_loopback_address_and_no_name(self):
        self.assert_refused(self.south, "192.168.1.25", 25, "only to public addresses")
        for address in ("127.0.0.1", "::ffff:127.0.0.1", "0.0.0.0", "localhost", f"{MX}/24"):
            self.assert_refused(self.south, address, 25, "only to public addresses", listens_at="127.0.0.1")

    def test_no_laptop(self):
        laptop = Member("laptop")
        self.cluster.members.append(laptop)
        self.cluster.join(laptop, self.north, grants=(ADA,))
        self.assert_refused(laptop, MX, 25, "only between full members")


if __name__ == "__main__":
    unittest.main()
