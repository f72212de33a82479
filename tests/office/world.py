"""The simulated office: servers and laptops running Posthorn, the network between them, and external servers.

    with World() as world:
        world.north.run("posthorn status")      on that machine, as root
        with world.south.inside():              sockets of this thread are made there
            imaplib.IMAP4_SSL(…)
        world.cut(world.north, world.south)     and heal; unplug(site) and plug(site) isolate it entirely
        world.go_on(24 * 3600)                  a day passes at once

It begins with the servers north and south, and a laptop; add_machine() adds more.  Each machine has its own systemd
(tests/support/systemd_host.py) and is set up from the package as README.md says.  The network is isolated from the host's.
Skips the test if such machines cannot be created.
"""

import concurrent.futures
import contextlib
import datetime
import imaplib
import json
import os
import pathlib
import shutil
import smtplib
import subprocess
import sys
import tempfile
import types
import unittest

import namespaces
from clock import Clock
from health import Health
from ledger import Ledger
from meetings import Meetings
from nodes import until
from others import DOMAIN, NETWORK, Others, reverse
from support.ca import Authority
from support.systemd_host import new_machine

ROOT = pathlib.Path(__file__).resolve().parent.parent.parent
NAMES = ("ada", "ben", "cleo", "dora", "emil", "frida", "gustav", "hanna", "ivo", "jana")
PEOPLE = {f"{name}@{DOMAIN}": f"{name} has a long password" for name in NAMES}
ALIAS = f"office@{DOMAIN}"  # for all users
SHARED = f"team@{DOMAIN}"  # the first three are its delegates
OWNER = f"ada@{DOMAIN}"  # of the laptop
SEALED = f"cleo@{DOMAIN}"
TRAVELLER = f"ben@{DOMAIN}"  # shares the thin laptop with SEALED
LISTEN = 'listen { peers = {"[::]:2525"}  pop3 = {"[::]:110"}  sieve = {"[::]:4190"}  https = {"[::]:443"} }'
SLOW = ("rate", "256kbit", "burst", "4kb", "latency", "1s")  # for tc-tbf(8)
PORTS = {"imap": 143, "imaps": 993, "submission": 587, "submissions": 465, "pop": 110, "sieve": 4190}
CLIENT_S = 120
LOG_LINES = 80  # shown for each site after a failure
ATTEMPT_S = 30  # a reachable server answers within this time


class Site:
    """A machine connected to the switch."""

    def __init__(self, name, number):
        self.name = name
        self.host = f"{name}.{DOMAIN}"
        self.address = f"{NETWORK}.{number}"
        self.machine = None

    def start(self, stack):
        self.machine = stack.enter_context(new_machine())
        self.run("systemctl start systemd-journald.socket systemd-journald")  # for `journalctl -u posthorn`

    def run(self, line, given=None, check=True):
        return self.machine.run(line, given, check)

    def ask(self, line):
        """Returns a command's JSON output."""
        return json.loads(self.run(line, check=False).stdout)

    def install(self, deb):
        shutil.copy(deb, self.machine.path("/root/"))
        self.run("rm -rf /var/lib/apt/lists/*")  # without the lists, apt fetches no recommended packages
        self.run(f"cd /root && DEBIAN_FRONTEND=noninteractive apt install --yes --reinstall ./{deb.name}")

    def links(self):
        """Returns the names of the linked nodes."""
        return {node["name"] for node in self.ask("posthorn cluster status --json")["nodes"]
                if node["link"] and node["link"]["connected"]}

    def inside(self):
        return self.machine.inside()

    def server(self, world):
        """For programs on this machine, within inside(): the site as `localhost`, which its certificate has, too."""
        return types.SimpleNamespace(host="localhost", ca=world.authority.ca, inside=self.inside, env=world.clock.env,
                                     now=world.now, **PORTS)

    def write(self, path, text):
        """Writes a file on the machine."""
        there = self.machine.path(path)
        there.parent.mkdir(parents=True, exist_ok=True)
        there.unlink(missing_ok=True)  # it may be a symbolic link
        there.write_text(text)


class World:
    """`package` is the .deb; without one, the directory `build` is installed.  `short`: without rspamd.  `older`: the .deb
    that the cluster starts with, if different.  `users`: their number, if not all."""

    def __init__(self, package=None, build=None, short=False, older=None, users=None):
        self.package, self.build, self.short, self.older = package, build, short, older
        self.north, self.south, self.laptop, self.west, self.notebook = (
            Site(name, at) for at, name in enumerate(("north", "south", "laptop", "west", "notebook"), 1))
        self.servers, self.laptops = [self.north, self.south], [self.laptop]  # those that exist by now
        self.outside = Others(Site("outside", 10))
        self.people = dict(list(PEOPLE.items())[:users])
        self.alias, self.shared, self.owner = ALIAS, SHARED, OWNER
        self.sealed, self.traveller = SEALED, TRAVELLER
        self.behind = {f"postmaster@{DOMAIN}": {OWNER}}  # {alias: {who gets its mail}}
        self.left = set()  # the addresses of those who have left
        self.ledger, self.health, self.meetings = Ledger(), Health(), Meetings(self)
        self.bucket = self.cron = self.routine = None  # until their days
        self.switch = f"posthorn-{os.getpid()}-office"
        self.unplugged, self.cuts = set(), []

    @property
    def sites(self):
        return [*self.servers, *self.laptops]

    def __enter__(self):
        if os.geteuid() != 0:
            raise unittest.SkipTest("needs root")
        if why := namespaces.refusal():
            raise unittest.SkipTest(f"no network namespaces here: {why}")
        with contextlib.ExitStack() as stack:
            self.folder = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="posthorn-office.")))
            self.folder.chmod(0o755)
            self.authority = Authority(self.folder)
            self.clock = stack.enter_context(Clock())
            self.lay_switch(stack)
            everybody = [*self.sites, self.outside.site]
            with concurrent.futures.ThreadPoolExecutor() as pool:
                list(pool.map(lambda site: site.start(stack), everybody))
            for site in everybody:
                self.connect(site)
            self.outside.start()
            self.set_up()
            self.stack = stack.pop_all()
        return self

    def __exit__(self, kind, error, trace):
        if kind not in (None, SystemExit, KeyboardInterrupt):
            self.tell_trouble()
        self.stack.__exit__(kind, error, trace)

    def tell_trouble(self):
        """Reports diagnostics after a failure."""
        for site in self.sites:
            for line in ("posthorn cluster status", "posthorn queue show $(posthorn queue list | grep -o '^[0-9a-f]*')",
                         f"journalctl --unit=posthorn --output=cat | grep -v -- -login | tail --lines={LOG_LINES}"):
                print(f"--- {site.name}: {line}", site.run(f"{line} 2>&1", check=False).stdout, sep="\n", file=sys.stderr)

    # Users. -----------------------------------------------------------------------------------------------------------

    def login(self, person):
        """Returns (name, password) for mail clients."""
        if person == SHARED:
            return f"{SHARED}*{OWNER}", self.people[OWNER]
        return person, self.people[person]

    @contextlib.contextmanager
    def imap(self, person, site=None):
        """A logged-in IMAP client."""
        with (site or self.north).inside():
            client = imaplib.IMAP4("127.0.0.1", 143, timeout=CLIENT_S)
        try:
            client.login(*self.login(person))
            yield client
        finally:
            client.shutdown()

    def send(self, sender, recipients, octets, site=None, login=None):
        """Submits a message as a mail client does.  `login`: the user who sends it, if that is not the sender."""
        with ((site or self.north).inside(),
              smtplib.SMTP("127.0.0.1", 587, local_hostname="pc.example", timeout=CLIENT_S) as client):
            client.login(*self.login(login or sender))
            return client.sendmail(sender, recipients, octets)

    def expand(self, recipients):
        """Returns the users that the addresses expand to."""
        behind = {ALIAS: set(self.people)} | self.behind
        return set().union(*(behind.get(address, {address}) for address in recipients))

    # Network. ---------------------------------------------------------------------------------------------------------

    def lay_switch(self, stack):
        namespaces.ip("netns", "add", self.switch)
        stack.callback(namespaces.ip, "netns", "delete", self.switch)
        namespaces.ip("-netns", self.switch, "link", "add", "switch", "type", "bridge")
        namespaces.ip("-netns", self.switch, "link", "set", "switch", "up")

    def connect(self, site):
        namespaces.ip("-netns", self.switch, "link", "add", site.name, "type", "veth",
                      "peer", "name", "wire", "netns", str(site.machine.first))
        namespaces.ip("-netns", self.switch, "link", "set", site.name, "master", "switch", "up")
        site.run(f"hostname {site.host} && ip link set wire up && ip address add {site.address}/24 dev wire")
        site.write("/etc/hostname", f"{site.host}\n")
        site.write("/etc/hosts", f"127.0.0.1 localhost\n{site.address} {site.host} {site.name}\n")
        site.write("/etc/resolv.conf", f"nameserver {self.outside.site.address}\n")
        self.clock.install(site)
        site.run("systemctl start systemd-journald")

    def add_machine(self, site, group):
        """Boots a new machine, adds it to `group` (servers or laptops), and installs the package."""
        site.start(self.stack)
        self.connect(site)
        group.append(site)
        self.name_sites()
        self.install(site)

    def slow_down(self, site):
        """Limits the rate of the site's link, in both directions."""
        subprocess.run(["tc", "-netns", self.switch, "qdisc", "add", "dev", site.name, "root", "tbf", *SLOW], check=True)
        site.run(f"tc qdisc add dev wire root tbf {' '.join(SLOW)}")

    def unplug(self, site):
        """Silently drops all of the site's traffic."""
        self.unplugged.add(site)
        namespaces.ip("-netns", self.switch, "link", "set", site.name, "down")

    def plug(self, site):
        self.unplugged.discard(site)
        namespaces.ip("-netns", self.switch, "link", "set", site.name, "up")

    def cut(self, one, other):
        """Partitions the two sites; both still reach all other machines."""
        self.cuts.append({one, other})
        for here, there in ((one, other), (other, one)):
            here.run(f"ip neighbour replace {there.address} lladdr {namespaces.NOBODY} dev wire nud permanent")

    def heal(self, one, other):
        self.cuts = [cut for cut in self.cuts if cut != {one, other}]
        for here, there in ((one, other), (other, one)):
            here.run(f"ip neighbour delete {there.address} dev wire", check=False)  # it may not have been cut

    # Time. ------------------------------------------------------------------------------------------------------------

    def go_on(self, seconds):
        """Advances the clock at once, between two delivery attempts; returns when links that the jump broke are back."""
        with contextlib.suppress(AssertionError):  # some mail waits for unreachable hosts
            until("no mail is under way", lambda: not self.outside.sends_now() and
                  not any(map(self.sends_now, self.servers)), ATTEMPT_S)
        linked = {site: site.links() & self.reached(site) for site in self.sites}
        self.clock.go_on(seconds)
        self.outside.go_on()
        until(lambda: f"there are these links again: {linked}", lambda: all(linked[site] <= site.links() for site in linked))

    def mend(self):
        """Resets the network, external servers, clocks and nodes after a failed day."""
        for site in list(self.unplugged):
            self.plug(site)
        for cut in list(self.cuts):
            self.heal(*cut)
        for domain in list(self.outside.away):
            self.outside.open(domain)
        if self.bucket:
            self.bucket.open()
        self.clock.go_on(0)
        for site in self.sites:
            site.run("systemctl reset-failed posthorn; systemctl start posthorn", check=False)

    def reached(self, site):
        """Returns the names of the reachable nodes."""
        return {other.host for other in self.sites if not {site, other} & self.unplugged and {site, other} not in self.cuts}

    def sends_now(self, site):
        """True if the site has mail that is due for a delivery attempt, or a connection to a mail server."""
        if site.run("ss --no-header --tcp state syn-sent state established dport = :25").stdout:
            return True
        now = datetime.datetime.fromtimestamp(self.now(), datetime.UTC)
        return any(to["state"] in ("waits", "dot") and datetime.datetime.fromisoformat(to["at"]) <= now
                   for entry in site.ask("posthorn queue list --json") for to in entry["to"])

    def now(self):
        """Seconds since 1970, as all machines see it."""
        return self.clock.now()

    # README.md, step by step. -----------------------------------------------------------------------------------------

    def install(self, site, older=None):
        """Installs or upgrades Posthorn.  `older`: a .deb to install instead."""
        site.write("/usr/share/dns/root.key", f"{self.outside.anchor}\n")  # of the simulated DNS root
        if not self.package:
            subprocess.run(["cp", "-a", "--remove-destination", f"{self.stage}/.", site.machine.path("/")], check=True)
            site.run("id posthorn || adduser --quiet --system --group --home /var/lib/posthorn --no-create-home posthorn")
            site.run("systemctl daemon-reload")
            return
        site.install(older or self.package)

    def certify(self, site):
        """Installs a trusted certificate as docs/tls.md describes."""
        certificate, key = self.authority.certify(site.host, "localhost")
        shutil.copy(certificate, site.machine.path("/etc/posthorn/certificate.pem"))
        shutil.copy(key, site.machine.path("/root/key.pem"))
        site.run("install -o posthorn -m 0400 /root/key.pem /etc/posthorn/key.pem")
        self.configure(site, "tls { certificate = /etc/posthorn/certificate.pem  key = /etc/posthorn/key.pem }")

    def configure(self, site, line):
        site.run("cat >>/etc/posthorn/posthorn.conf", given=line + "\n")

    def name_sites(self):
        """Publishes the DNS records that a hosting provider would create."""
        self.outside.publish("sites", "".join(f"{site.host}. A {site.address}\n{reverse(site.address, site.host)}"
                                              for site in self.sites))

    def set_up(self):
        self.name_sites()
        if not self.package:
            self.stage = self.folder / "stage"
            install = ["meson", "install", "-C", self.build, "--no-rebuild", "--quiet", "--destdir", self.stage]
            subprocess.run(install, check=True)
        with concurrent.futures.ThreadPoolExecutor() as pool:
            others = pool.submit(self.outside.start_mail, self.authority)
            list(pool.map(lambda site: self.install(site, self.older), self.sites))
            others.result()
        self.found(self.north)
        self.join(self.south)
        self.join(self.laptop, f"--user {OWNER}")
        self.share()
        self.north.run(f"posthorn dkim rotate {DOMAIN}")
        self.publish_domain()
        self.filter_spam(self.south)

    def found(self, site):
        site.run(f"posthorn init --name {site.host}")
        site.run(f"posthorn domain add {DOMAIN}")
        for person, password in self.people.items():
            site.run(f"posthorn user add {person} --password-stdin", given=password + "\n")
        site.run(f"posthorn alias add postmaster {OWNER}")
        site.run(f"posthorn alias add {ALIAS} {' '.join(self.people)}")
        self.start(site)

    def share(self):
        """Creates a shared mailbox for some of the users."""
        self.north.run(f"posthorn user add {SHARED} --make-password")
        for person in list(self.people)[:3]:
            self.north.run(f"posthorn delegate add {SHARED} {person}")

    def start(self, site):
        """A node that has its users."""
        self.configure(site, LISTEN)
        self.certify(site)
        site.run("systemctl start posthorn")
        site.run("posthorn status")

    def filter_spam(self, site):
        """Sets up Debian's rspamd as docs/spam.md describes, except in a short run."""
        if self.short:
            return
        site.run("systemctl start rspamd")
        until("rspamd answers", lambda: site.run("curl --silent http://127.0.0.1:11333/ping", check=False).stdout, CLIENT_S)
        self.configure(site, 'spam { rspamd = "http://127.0.0.1:11333" }')
        site.run("systemctl reload posthorn")

    def publish_domain(self):
        """Publishes the records that `posthorn dns` asks for."""
        asked = self.north.run(f"posthorn dns --zone {DOMAIN}", check=False)  # exits 1 while records are missing
        self.outside.publish(DOMAIN, f"$ORIGIN {DOMAIN}.\n{asked.stdout}")

    def join(self, site, what=""):
        token = self.north.run(f"posthorn cluster invite {what}").stdout.strip()
        site.run(f"posthorn init --name {site.host}")
        self.configure(site, LISTEN)
        self.certify(site)
        site.run(f"posthorn cluster join {token}")
        site.run("systemctl start posthorn")
        until(f"{site.name} is in the cluster", lambda: site.run("posthorn cluster status", check=False).returncode == 0)


def package():
    """Returns the .deb of these sources, built by ./package; posthorn-sendmail is beside it."""
    done = subprocess.run([ROOT / "package"], cwd=ROOT, capture_output=True, text=True, check=True)
    return ROOT / done.stdout.splitlines()[-1]
