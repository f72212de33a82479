"""A rented server, and an office server behind a router that masquerades, in a simulated Internet.

    with NatSite() as site:
        site.await_abilities(site.office, accepts="no", serves="no", sends="no")
        site.submit(site.office)              # to bob@example.net
        site.mx.wait(1)
        site.mx.origins                       # [(source address, EHLO name)], one for each message

    cloud 192.0.2.1 --- Internet --- 203.0.113.100 router 192.168.1.1 --- 192.168.1.10 office
                           |
                  DNS, and the MX host of example.net

The thread that enters the block is in the Internet's network namespace.  A member's cli(), imap() and so on run on its own
host, and so does everything in a block `with member.inside()`.  Needs root, knot and nftables.
"""

import contextlib
import email.utils
import json
import os
import pathlib
import smtplib
import subprocess

import namespaces
from case import ADA, CLIENT_S
from namespaces import NamespaceMember, ip
from nodes import SOON_S, Cluster, until
from support.internet import Outside
from support.relay import Relay, Session

CLOUD, ROUTER, OFFICE = "192.0.2.1", "203.0.113.100", "192.168.1.10"
OTHER_ROUTER = "203.0.113.101"  # the router's address after change_address()
ROUTER_INSIDE = "192.168.1.1"
DNS, MX = "198.51.100.53", "198.51.100.25"
SHARED = "mail.example.org"
BOB = "bob@example.net"
PORTS = {"smtp": 25, "imap": 143, "imaps": 993, "submission": 587, "submissions": 465, "https": 443}

CLOUD_REVERSE, OFFICE_REVERSE = "2.0.192.in-addr.arpa", "113.0.203.in-addr.arpa"
RECORDS = f'cloud A {CLOUD}\nmail A {CLOUD}\n@ MX 10 cloud\n@ TXT "v=spf1 mx -all"\n'
ZONES = {
    "example.org": RECORDS,
    "example.net": f'@ MX 10 mx\nmx A {MX}\n@ TXT "v=spf1 mx -all"\ndsl-100 A {ROUTER}\ndsl-101 A {OTHER_ROUTER}\n',
    CLOUD_REVERSE: "1 PTR cloud.example.org.\n",
    OFFICE_REVERSE: "100 PTR dsl-100.example.net.\n101 PTR dsl-101.example.net.\n",
    "100.51.198.in-addr.arpa": "25 PTR mx.example.net.\n",
}


class Internet(Outside):
    dns_address = "0.0.0.0"  # within the namespace


class OriginSession(Session):
    def obey(self, line):
        if line[:4].upper() in (b"EHLO", b"HELO"):
            self.ehlo = line[5:].decode()
        elif line[:4].upper() == b"DATA":
            self.server.relay.origins.append((self.client_address[0], self.ehlo))
        return super().obey(line)


class OutsideMx(Relay):
    """`origins` has the source address and the EHLO name of each DATA command."""

    def __init__(self, tls):
        super().__init__(host=MX, port=25, tls=tls)
        self.origins = []
        self.server.RequestHandlerClass = OriginSession


class SiteMember(NamespaceMember):
    """Listens on the standard ports of all its addresses, and on self.port of loopback."""

    ports = PORTS

    def __init__(self, name, **more):
        super().__init__(name, 0, listeners=("submission", "submissions", "https"), **more)
        self.host = CLOUD if name == "cloud" else OFFICE
        self.peers = f"0.0.0.0:{self.peers_port}"

    def conf_text(self):
        lines = "".join(f'\t{kind} += {{"0.0.0.0:{port}"}}\n' for kind, port in self.ports.items())
        return f"{super().conf_text()}listen {{\n{lines}}}\n"

    def abilities(self, of=None):
        """Returns {"accepts": "yes", …} of itself or another member, as this member knows them."""
        nodes = json.loads(self.cli("cluster", "status", "--json", check=False).stdout)["nodes"]
        found = next(node for node in nodes if node["name"] == f"{(of or self).name}.example.org")["abilities"]
        return {key: found[key] for key in ("accepts", "serves", "sends")}


class SiteCluster(Cluster):
    """The nodes dial each other by name, and the token has the cloud's address."""

    def join(self, newcomer, inviter, running=True, grants=()):
        newcomer.init()
        newcomer.start_prepared(inviter.users.values(), is_founder=False)
        newcomer.cli("cluster", "join", self.invite(inviter))
        self.inside.append(newcomer)

    def invite(self, inviter, *options):
        return inviter.cli("cluster", "invite", *options, "--address", f"{inviter.host}:{inviter.peers_port}").stdout.strip()

    def __enter__(self):
        try:
            self.found()
        except BaseException as error:
            self.__exit__(type(error), error, error.__traceback__)
            raise
        return self


def nft(namespace, rules):
    subprocess.run(["ip", "netns", "exec", namespace, "nft", "-f", "-"], input=f"flush ruleset\n{rules}", text=True, check=True)


def listed(ports):
    return f"{{ {', '.join(map(str, ports))} }}"


def enable_forwarding():
    pathlib.Path("/proc/sys/net/ipv4/ip_forward").write_text("1")  # of this thread's namespace


class NatSite:
    """`cloud` has the domain and the users of case.PASSWORDS.

    joins       False: `office` has no configuration or data yet; call join(), or run `setup --join`
    drops       False: firewalls refuse connections at once, which saves a timeout of 10 s for each probe
    forwarded   the ports that the router forwards to the office at first
    blocks_25   the office's provider blocks outbound port 25
    zones       replace those of ZONES; by default the office's name has no record
    make        a subclass of SiteMember
    more        arguments of Node for both members; `settings` and `serve_env` are added to the site's own"""

    def __init__(self, joins=True, drops=True, forwarded=(), blocks_25=True, zones=None, make=SiteMember, **more):
        self.joins, self.make, self.more = joins, make, more
        self.refusal = "drop" if drops else "reject with tcp reset"
        self.forwarded, self.blocks_25, self.is_cut = tuple(forwarded), blocks_25, False
        self.address = ROUTER
        self.outside = Internet(ZONES | (zones or {}))
        self.router = f"posthorn-{os.getpid()}-router"

    def __enter__(self):
        with contextlib.ExitStack() as stack:
            stack.enter_context(self.outside)
            (self.outside.folder / "resolv.conf").write_text(f"nameserver {DNS}\n")
            self.node = self.outside.node | self.more | {
                "settings": f'resolver = {{"{DNS}"}}\n{self.more.get("settings", "")}',
                "serve_env": self.outside.node["serve_env"] | self.more.get("serve_env", {})}
            self.cluster = SiteCluster("cloud", "office", make=lambda name: self.make(name, **self.node))
            self.cloud, self.office = self.cluster.members
            for namespace in (self.cloud.namespace, self.router, self.office.namespace):
                ip("netns", "add", namespace)
                stack.callback(ip, "netns", "delete", namespace)
                ip("-netns", namespace, "link", "set", "lo", "up")
            self.lay_wires()
            self.mx = stack.enter_context(OutsideMx(self.outside.tls("mx.example.net")))
            stack.enter_context(self.cluster)
            if self.joins:
                self.join()
            self.ends = stack.pop_all()
        return self

    def __exit__(self, *of):
        self.ends.__exit__(*of)

    def join(self):
        self.cluster.join(self.office, self.cloud)
        self.cluster.wait_for_link(self.cloud, self.office)
        self.cluster.wait_for_first_copies()

    # The network. -----------------------------------------------------------------------------------------------------

    @staticmethod
    def attach(namespace, address, gateway):
        """Connects a host to this thread's namespace, which becomes its gateway."""
        port = namespace.rsplit("-", 1)[1]
        ip("link", "add", port, "up", "type", "veth", "peer", "name", "wire", "netns", namespace)
        ip("address", "add", f"{gateway}/24", "dev", port)
        ip("-netns", namespace, "link", "set", "wire", "up")
        ip("-netns", namespace, "address", "add", f"{address}/24", "dev", "wire")
        ip("-netns", namespace, "route", "add", "default", "via", gateway)

    def lay_wires(self):
        enable_forwarding()
        for address in (DNS, MX):
            namespaces.add_address(address)
        self.attach(self.cloud.namespace, CLOUD, "192.0.2.254")
        self.attach(self.router, ROUTER, "203.0.113.254")
        with self.inside_router():
            enable_forwarding()
            self.attach(self.office.namespace, OFFICE, ROUTER_INSIDE)
        self.configure_router()

    def inside_router(self):
        return namespaces.inside(f"/run/netns/{self.router}")

    def configure_router(self):
        forward = f'ip daddr {self.address} tcp dport {listed(self.forwarded)} dnat to {OFFICE}' if self.forwarded else ""
        nft(self.router, f"""table ip router {{
            chain arriving {{ type nat hook prerouting priority dstnat; {forward}
            }}
            chain leaving {{ type nat hook postrouting priority srcnat; oifname "wire" masquerade
            }}
            chain own {{ type filter hook input priority filter; iifname "wire" ct state new meta l4proto tcp {self.refusal}
            }}
            chain passing {{ type filter hook forward priority filter
                {"drop" if self.is_cut else ""}
                {f'oifname "wire" tcp dport 25 {self.refusal}' if self.blocks_25 else ""}
            }}
        }}""")

    def forward(self, *ports):
        """Has the router forward exactly these ports to the office."""
        self.forwarded = ports
        self.configure_router()

    def block_25(self, is_blocked=True):
        """Blocks or opens the office's outbound port 25."""
        self.blocks_25 = is_blocked
        self.configure_router()

    def cut_uplink(self):
        """Nothing passes the router any more, and nobody is told."""
        self.is_cut = True
        self.configure_router()

    def restore_uplink(self):
        self.is_cut = False
        self.configure_router()

    def change_address(self, address=OTHER_ROUTER):
        """Gives the router another public address.  It forgets its connections; DNS records stay as they are."""
        ip("-netns", self.router, "address", "delete", f"{self.address}/24", "dev", "wire")
        ip("-netns", self.router, "address", "add", f"{address}/24", "dev", "wire")
        ip("-netns", self.router, "route", "replace", "default", "via", "203.0.113.254")
        ip("neighbour", "flush", "to", self.address)
        self.address = address
        self.configure_router()

    def firewall(self, member, inbound=(), outbound=()):
        """Closes exactly these ports on the member's host."""
        coming = f'iifname "wire" tcp dport {listed(inbound)} {self.refusal}' if inbound else ""
        going = f'oifname "wire" tcp dport {listed(outbound)} {self.refusal}' if outbound else ""
        nft(member.namespace, f"""table ip host {{
            chain coming {{ type filter hook input priority filter; {coming}
            }}
            chain going {{ type filter hook output priority filter; {going}
            }}
        }}""")

    def publish(self, records):
        """Serves example.org with RECORDS and these lines."""
        self.outside.publish("example.org", f"{RECORDS}{records}\n")

    # Mail. ------------------------------------------------------------------------------------------------------------

    def await_abilities(self, member, seconds=SOON_S, **wanted):
        """Waits until every running member knows that `member` has these, such as sends="no"."""
        for viewer in (each for each in self.cluster.members if each.process):
            until(lambda viewer=viewer: f"{viewer.name} knows that {member.name} has {wanted}: {viewer.abilities(member)}",
                  lambda viewer=viewer: wanted.items() <= viewer.abilities(member).items(), seconds)

    @staticmethod
    def message(sender, to, subject):
        return (f"From: {sender}\r\nTo: {to}\r\nSubject: {subject}\r\nDate: {email.utils.formatdate()}\r\n"
                f"Message-ID: {email.utils.make_msgid(domain=sender.split('@')[1])}\r\n\r\nHello.\r\n")

    def submit(self, member, subject="hello", to=BOB, user=ADA):
        """Sends a message as a user does at that server."""
        with member.inside(), smtplib.SMTP("127.0.0.1", member.port["submission"], "pc.example", CLIENT_S) as client:
            client.login(user, member.users[user])
            client.sendmail(user, [to], self.message(user, to, subject))

    def send_from_outside(self, subject="hello", to=ADA, address=CLOUD):
        """Delivers a message of example.net to port 25 of that address."""
        with smtplib.SMTP(address, 25, "mx.example.net", CLIENT_S, source_address=(MX, 0)) as client:
            client.sendmail(BOB, [to], self.message(BOB, to, subject))
