"""A node that was away finds its site, whose servers have been replaced or have moved."""

import contextlib
import re
import shutil
import socket
import ssl
import struct
import subprocess
import unittest

from case import ADA, BOB, CLIENT_S, message
from namespaces import add_address, ip
from nodes import Cluster, Member, until
from support.clock_offset import Later
from support.internet import Outside
from support.member_record import record
from support.nat_site import CLOUD, OFFICE, OTHER_ROUTER, ROUTER, ROUTER_INSIDE, NatSite, SiteMember
from support.node_key import dial_as, tls_context

FIND = "posthorn-find/1"
PEER_PORT = 2525
LONGEST_WAIT_S = 600


def line(node, of, key):
    found = re.search(rf"^{key} (.*) \S+$", record(node, of), re.MULTILINE)
    return found and found[1]


def frame(kind, content):
    return kind + struct.pack(">I", len(content)) + content


class SiteCase(unittest.TestCase):
    """A site that begins with the server `first`, and a laptop that has gone away."""

    def begin(self):
        self.later = self.enterContext(Later(waits=True))
        self.cluster = self.enterContext(Cluster("first", make=self.make))
        self.first = self.server = self.cluster.members[0]
        self.laptop = self.add_laptop("laptop")

    def make(self, name):
        return Member(name)

    def address(self, server):
        """Where other nodes are told to dial the server."""
        return server.peers

    def add_laptop(self, name, user=ADA):
        laptop = self.make(name)
        laptop.serve_env |= self.later.env
        return self.add_hidden(laptop, "--user", user)

    def add_hidden(self, node, *options):
        """Adds a node that cannot be dialled."""
        node.peers = None
        self.cluster.members.append(node)
        node.init()
        node.cli("cluster", "join", self.invite(*options))
        node.start()
        self.wait_for_link(node)
        return node

    def invite(self, *words):
        return self.server.cli("cluster", "invite", *words, "--address", self.address(self.server)).stdout.strip()

    def add_server(self, server):
        self.cluster.members.append(server)
        server.init()
        server.cli("cluster", "join", "--address", self.address(server), self.invite())
        server.start()
        self.wait_for_link(server)
        return server

    def move(self, to):
        """Replaces the site's server."""
        old, self.server = self.server, self.add_server(to)
        self.leave(old)

    def leave(self, server):
        until(f"{server.name} may leave", lambda: server.cli("cluster", "leave", check=False).returncode == 0)
        server.stop()

    def wait_for_link(self, node):
        self.cluster.wait_for_link(node, self.server)

    def wait_out(self, what, condition):
        """Lets minutes pass on the laptops."""
        until(what, lambda: condition() or self.later.go_on(20))

    def offline(self):
        return self.laptop.health().get("offline", {}).get("problem", "")

    def check_catches_up(self, node):
        self.server.deliver(message("at the site"))
        node.deliver(message("on the trip"))
        self.cluster.settle(messages=2, members=[self.server, node])
        self.assertEqual([name for name, link in node.links().items() if name != "laptop"], [self.server.name])


class OldAddress(SiteCase):
    """The site's address leads to whichever server it has."""

    def setUp(self):
        self.front = None
        self.begin()
        self.laptop.stop()

    def address(self, server):
        if server is not self.first:
            return server.peers
        self.front = self.cluster.proxy(server, server)
        return self.cluster.address(server, server)

    def answer_at(self, port):
        self.front.target_port = port
        self.laptop.start()

    def test_it_finds_the_site_at_once_after_two_moves(self):
        self.move(Member("second"))
        self.move(Member("third"))
        self.answer_at(self.server.peers_port)
        until("it is linked well before the minute is over", lambda: self.laptop.is_linked(self.server), 30)
        self.check_catches_up(self.laptop)
        self.assertNotIn("offline", self.laptop.health())
        self.assertEqual(self.laptop.log().count("site-found"), 1)
        self.laptop.cli("checkpoint")
        users = subprocess.run(["git", "-c", "safe.directory=*", "-C", self.laptop.data, "grep", "-l", "^password ",
                                "refs/cluster"], capture_output=True, text=True, check=True).stdout
        self.assertEqual(re.findall(r"[^/]+@example.org", users), [ADA], "it has no other user's password")

    def test_it_dials_the_server_where_it_was_found(self):
        self.move(Member("second"))
        self.server.cli("cluster", "address", "second", self.first.peers)  # where nothing listens
        self.answer_at(self.server.peers_port)
        self.wait_for_link(self.laptop)
        self.check_catches_up(self.laptop)

    def test_a_server_that_cannot_be_dialled_finds_it_too(self):
        second = self.add_server(Member("second"))  # or no server could join while the office is away
        office = self.add_hidden(Member("office"))
        self.cluster.wait_for_link(office, second)
        office.stop()
        self.move(Member("third"))
        self.leave(second)
        self.front.target_port = self.server.peers_port
        office.start()
        self.wait_for_link(office)
        self.check_catches_up(office)

    def test_a_server_of_another_cluster_is_reported(self):
        stranger = self.enterContext(Cluster("stranger")).members[0]
        self.first.stop()
        self.answer_at(stranger.peers_port)
        until("the laptop says so", lambda: "is of another cluster" in self.offline())
        self.laptop.deliver(message("still accepted"))
        self.assertEqual(list(self.laptop.links()), ["first"])
        self.assertEqual(self.laptop.log().count("site-not-found"), 1)
        self.assertEqual(stranger.links(), {})

    def test_a_removed_laptop_gets_nothing(self):
        self.move(Member("second"))
        self.server.cli("cluster", "remove", "laptop")
        self.answer_at(self.server.peers_port)
        until("the laptop says so", lambda: "says that this node was removed" in self.offline())
        self.assertEqual(list(self.laptop.links()), ["first"])
        self.laptop.deliver(message("still accepted"))  # anyone could have made that claim
        with self.assertRaises((ssl.SSLError, ConnectionError)), dial_as(self.laptop, self.server, FIND) as tls:
            tls.recv(1)

    def test_only_a_chain_of_servers_from_one_that_it_knew_counts(self):
        self.move(second := Member("second"))
        other = self.add_laptop("other", BOB)
        of_second, of_other = line(second, second, "voucher"), line(second, other, "voucher")
        other.stop()
        self.move(third := Member("third"))
        _, foreign = self.enterContext(Cluster("east", "west")).members
        of_third = line(third, third, "voucher")

        def reply(node, *vouchers):
            """Returns what the laptop sends to a mock with the node's key and these vouchers."""
            context = tls_context(node, ssl.PROTOCOL_TLS_SERVER, FIND)
            context.set_alpn_protocols(["posthorn/1", FIND])
            with socket.create_server(("127.0.0.1", 0)) as listener:
                listener.settimeout(CLIENT_S)
                self.answer_at(listener.getsockname()[1])
                for _ in range(20):  # attempts to link with `first` fail in the handshake
                    plain = listener.accept()[0]
                    plain.settimeout(CLIENT_S)
                    with (contextlib.suppress(ssl.SSLError, ConnectionError),
                          context.wrap_socket(plain, server_side=True) as tls):
                        tls.sendall(frame(b"v", "".join(f"{each}\n" for each in vouchers).encode()))
                        answer = tls.recv(1)
                        self.laptop.stop()
                        return answer
            return self.fail("the laptop does not search")

        self.assertEqual(reply(third, of_third, of_second), b"d")
        self.assertEqual(reply(third), b"")
        self.assertEqual(reply(third, of_third), b"", "the chain ends too soon")
        self.assertEqual(reply(third, of_third.replace("third.", "forged."), of_second), b"")
        self.assertEqual(reply(foreign, of_third, of_second), b"", "the chain is another node's")
        self.assertEqual(reply(foreign, line(foreign, foreign, "voucher")), b"")
        self.assertEqual(reply(other, of_other, of_second), b"", "a laptop is no server")

    def test_one_member_cannot_keep_others_out(self):
        other = self.add_laptop("other", BOB)
        other.stop()
        self.move(Member("second"))
        held = self.enterContext(dial_as(other, self.server, FIND))
        self.assertEqual(held.recv(1), b"v")
        for _ in range(10):
            self.assertEqual(self.enterContext(dial_as(other, self.server, FIND)).recv(1), b"")
        self.answer_at(self.server.peers_port)
        self.wait_for_link(self.laptop)
        self.assertEqual(self.server.stop(), 0)


class Dns(SiteCase):
    """Each server has an address of its own, and nothing answers at the old one."""

    def setUp(self):
        self.outside = self.enterContext(Outside({"example.org": ""}))
        self.hosts = (f"192.0.2.{n}" for n in range(1, 10))
        self.begin()

    def make(self, name, port=PEER_PORT):
        node = Member(name, settings=self.outside.node["settings"])
        self.give_address(node, port)
        return node

    def give_address(self, node, port=PEER_PORT):
        node.host = next(self.hosts)
        node.peers = f"{node.host}:{port}"
        add_address(node.host)

    def check_finds(self, records):
        self.outside.publish("example.org", records)
        self.laptop.start()
        self.wait_out("the laptop is linked", lambda: self.laptop.is_linked(self.server))
        self.check_catches_up(self.laptop)

    def test_by_the_mx_hosts_after_two_moves(self):
        self.laptop.stop()
        self.move(self.make("second"))
        self.move(self.make("third"))
        self.check_finds(f"@ MX 5 none\nnone A 127.0.0.1\n@ MX 10 first\nfirst A {self.first.host}\n"
                         f"@ MX 20 mx\nmx A {self.server.host}\n")

    def test_by_the_name_that_clients_were_given(self):
        self.first.cli("config", "set", "client_host", "post.example.org")
        until("the laptop has the name", lambda: line(self.laptop, self.first, "client-host") == "post.example.org")
        self.laptop.stop()
        self.move(self.make("second"))
        self.check_finds(f"post A {self.first.host}\npost A {self.server.host}\n")

    def test_by_the_service_record_and_the_default_port(self):
        self.first.stop()
        self.give_address(self.first, 7000)
        self.first.write_conf()
        self.first.start()
        self.first.cli("cluster", "address", "first", self.first.peers)
        self.laptop.cli("cluster", "address", "first", self.first.peers)
        until("the laptop has the address", lambda: line(self.laptop, self.first, "address") == self.first.peers)
        self.laptop.stop()
        self.move(self.make("second"))
        self.check_finds(f"_imaps._tcp SRV 0 1 993 post\npost A {self.server.host}\n")

    def test_a_known_server_at_a_new_address(self):
        self.laptop.stop()
        self.first.stop()
        self.give_address(self.first)
        self.first.write_conf()
        self.first.start()
        self.check_finds(f"@ MX 10 mx\nmx A {self.first.host}\n")

    def test_it_says_what_it_does_and_backs_off(self):
        def next_search_s():
            found = re.search(r"no other server was found; next search in (\d+) (s|min)", self.offline())
            return found and int(found[1]) * (60 if found[2] == "min" else 1)

        self.first.stop()
        until("it announces the first search", lambda: "next search in" in self.offline())
        waits = []
        for _ in range(5):
            self.later.go_on(LONGEST_WAIT_S)
            waits.append(round(until("a search has failed", next_search_s) / 60))
        for wait, expected in zip(waits, (2, 4, 8, 10, 10), strict=True):
            self.assertIn(wait, (expected - 1, expected), waits)
        self.assertEqual(self.laptop.log().count("site-not-found"), 1)
        self.first.start()
        self.wait_out("the laptop is linked", lambda: "offline" not in self.laptop.health())


class Office(unittest.TestCase):
    """A rented server in front of an office behind NAT."""

    def setUp(self):
        self.site = self.enterContext(NatSite(drops=False))
        self.cloud, self.office = self.site.cloud, self.site.office
        self.lan = f"{OFFICE}:{self.office.peers_port}"
        until("the office has published its private address", lambda: line(self.cloud, self.office, "lan-address") == self.lan)

    def add_laptop(self, namespace):
        """Starts a laptop on a host that exists already."""
        laptop = SiteMember("laptop", **self.site.node)
        laptop.namespace, laptop.peers, laptop.ports = namespace, None, {}
        self.site.cluster.members.append(laptop)
        laptop.init()
        laptop.cli("cluster", "join", self.site.cluster.invite(self.cloud, "--user", ADA))
        laptop.start()
        self.site.cluster.wait_for_link(laptop, self.cloud)
        return laptop

    def test_a_laptop_in_the_office_links_while_the_uplink_is_down(self):
        laptop = self.add_laptop(self.site.router)
        laptop.stop()
        self.site.cut_uplink()
        self.site.firewall(self.cloud, inbound=(self.cloud.peers_port,))
        laptop.start()
        self.site.cluster.wait_for_link(laptop, self.office)
        self.assertEqual(laptop.links()["office"]["address"], self.lan)
        self.office.deliver(message("next door"))
        until("the laptop has the mail", lambda: "next door" in laptop.names().values())

    def test_the_private_address_is_not_dialled_from_another_subnet(self):
        add_address(OFFICE)  # a stranger with the same private address, to whom the cloud has a route
        stranger = self.enterContext(socket.create_server((OFFICE, self.office.peers_port)))
        stranger.setblocking(False)
        laptop = self.add_laptop(self.cloud.namespace)
        until("the laptop has dialled the office", lambda: "office.example.org:" in laptop.links()["office"]["state"])
        self.office.stop()
        until("the cloud has dialled the office", lambda: "office.example.org:" in self.cloud.links()["office"]["state"])
        self.assertRaises(BlockingIOError, stranger.accept)

    def test_the_line_follows_the_private_address_and_ignores_the_public_one(self):
        before = record(self.cloud, self.office)
        self.site.change_address()
        self.office.deliver(message("from the new address"))
        until("the cloud has the mail", lambda: "from the new address" in self.cloud.names().values())
        self.assertRegex(self.cloud.links()["office"]["address"], f"^{OTHER_ROUTER}:")
        self.assertEqual(record(self.cloud, self.office), before)

        for words in (("address", "flush", "dev", "wire"), ("address", "add", "192.168.1.77/24", "dev", "wire"),
                      ("route", "add", "default", "via", ROUTER_INSIDE)):
            ip("-netns", self.office.namespace, *words)
        until("the cloud knows the new lease",
              lambda: line(self.cloud, self.office, "lan-address") == f"192.168.1.77:{self.office.peers_port}")
        self.assertEqual(re.findall(r"^address (\S+):", record(self.cloud, self.office), re.MULTILINE),
                         ["192.168.1.77", "office.example.org"])
        for node in (self.cloud, self.office):
            self.assertNotIn("site-", node.log())


class OfficeThatRentsAServer(unittest.TestCase):
    def test_a_laptop_that_knew_only_the_office_reaches_it_through_the_new_server(self):
        later = self.enterContext(Later(waits=True))
        site = self.enterContext(NatSite(joins=False, drops=False))
        cloud, office = site.cloud, site.office
        cloud.stop()
        shutil.rmtree(cloud.data)
        office.set_up()
        laptop = SiteMember("laptop", **site.node | {"serve_env": site.node["serve_env"] | later.env})
        laptop.namespace, laptop.peers, laptop.ports = site.router, None, {}
        site.cluster.members.append(laptop)
        laptop.init()
        laptop.cli("cluster", "join", site.cluster.invite(office, "--user", ADA))

        site.forward(office.peers_port)  # for the join alone
        cloud.peers = f"{CLOUD}:{PEER_PORT}"
        cloud.init()
        token = office.cli("cluster", "invite", "--address", f"{ROUTER}:{office.peers_port}").stdout.strip()
        cloud.cli("cluster", "join", token)
        site.forward()
        cloud.start()
        site.cluster.wait_for_link(cloud, office)
        until("the cloud is drained", lambda: office.cli("cluster", "drain", "cloud", check=False).returncode == 0)

        laptop.namespace = cloud.namespace  # on the road
        laptop.start()
        until("the laptop has found the cloud", lambda: laptop.is_linked(cloud) or later.go_on(20))
        office.deliver(message("at the office"))
        until("the laptop has the mail", lambda: laptop.is_linked(office) and "at the office" in laptop.names().values())
        self.assertEqual(laptop.links()["office"]["address"], "via cloud.example.org")
