"""The site of nat_site.py, with dnsmasq on the router as the office's resolver, and with trusted certificates.

    with RoutedSite() as site:
        site.dnsmasq.restart("host-record=mail.example.org,192.168.1.10")
        site.cut_uplink()
        site.curl("imaps://mail.example.org/")     # a client in the office
"""

import shutil
import subprocess
import unittest

from case import ADA, CLIENT_S, PASSWORDS
from namespaces import ip
from support.nat_site import DNS, OFFICE, ROUTER_INSIDE, SHARED, NatSite, SiteMember

CUT = """table ip cut {
    chain own { type filter hook output priority filter; oifname "wire" drop
    }
}"""


class Dnsmasq:
    """Forwards to `upstream`.  Its filter against DNS rebinding stays off: it would drop the documentation addresses."""

    def __init__(self, namespace, folder, address, upstream):
        self.program = shutil.which("dnsmasq") or shutil.which("/usr/sbin/dnsmasq")
        if not self.program:
            raise unittest.SkipTest("needs dnsmasq")
        self.conf = folder / "dnsmasq.conf"
        self.words = ["ip", "netns", "exec", namespace, self.program, "--no-daemon", "--no-resolv", "--no-hosts",
                      "--bind-interfaces", f"--listen-address={address}", f"--server={upstream}",
                      f"--conf-file={self.conf}"]
        self.process = None

    def restart(self, *lines):
        """Its configuration file has exactly these lines."""
        self.stop()
        self.conf.write_text("".join(f"{line}\n" for line in lines))
        self.process = subprocess.Popen(self.words, stdin=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True)
        first = self.process.stderr.readline()
        assert "started" in first, first + self.process.stderr.read()

    def stop(self):
        if self.process:
            self.process.terminate()
            self.process.communicate()
            self.process = None


class RoutedSite(NatSite):
    """The router has no entry at first.  `in_office` has the words that run a program as a client in the office."""

    def __init__(self, **more):
        super().__init__(make=self.make_member, drops=False, **more)

    def make_member(self, name, settings, serve_by, **more):
        pem, key = self.outside.authority.certify(f"{name}.example.org", SHARED)
        key.chmod(0o644)  # the node runs as another user
        settings += f'client_host = "{SHARED}"\ntls {{ certificate = "{pem}"  key = "{key}" }}\n'
        if name == "office":
            resolv_conf = self.outside.folder / "office-resolv.conf"
            resolv_conf.write_text(f"nameserver {ROUTER_INSIDE}\n")
            serve_by = ("unshare", "--mount", "sh", "-c", f'mount --bind {resolv_conf} /etc/resolv.conf && exec "$0" "$@"')
            settings = settings.replace(DNS, ROUTER_INSIDE)
            self.in_office = ("ip", "netns", "exec", self.router, *serve_by)
        return SiteMember(name, settings=settings, serve_by=serve_by, **more)

    def lay_wires(self):
        self.dnsmasq = Dnsmasq(self.router, self.outside.folder, ROUTER_INSIDE, DNS)
        super().lay_wires()
        self.dnsmasq.restart()

    def __enter__(self):
        self.dnsmasq = None
        try:
            return super().__enter__()
        except BaseException:
            if self.dnsmasq:
                self.dnsmasq.stop()
            raise

    def __exit__(self, *of):
        self.dnsmasq.stop()
        super().__exit__(*of)

    def cut_uplink(self):
        """The router's own queries are lost too."""
        super().cut_uplink()
        subprocess.run(["ip", "netns", "exec", self.router, "nft", "-f", "-"], input=CUT, text=True, check=True)

    def lease(self, address=OFFICE):
        """Gives the office server this private address instead of its present one."""
        ip("-netns", self.office.namespace, "-4", "address", "flush", "dev", "wire")
        ip("-netns", self.office.namespace, "address", "add", f"{address}/24", "dev", "wire")
        ip("-netns", self.office.namespace, "route", "replace", "default", "via", ROUTER_INSIDE)

    def curl(self, url, *options, user=ADA, given=None, seconds=CLIENT_S):
        """Returns the finished process.  It has verified the certificate."""
        return subprocess.run([*self.in_office, "curl", "--silent", "--show-error", "--fail", "--max-time", str(seconds),
                               "--cacert", self.outside.authority.ca, "--user", f"{user}:{PASSWORDS[user]}", *options, url],
                              input=given, capture_output=True, text=True, check=False)
