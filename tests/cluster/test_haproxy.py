"""Two nodes behind Debian's HAProxy, configured as docs/load-balancer.md says, with its addresses and ports.

Each node has a network namespace.  The balancer and its clients are in that of the switch between them."""

import base64
import contextlib
import http.client
import imaplib
import pathlib
import poplib
import re
import smtplib
import socket
import ssl
import subprocess
import textwrap
import unittest

from case import ADA, CLIENT_S, PASSWORDS, message, needs, running
from namespaces import NamespaceCluster, NamespaceMember, add_address, inside, ip, refusal
from node import release
from nodes import until

WHY_NOT = refusal()
MANUAL = (pathlib.Path(__file__).resolve().parents[2] / "docs" / "load-balancer.md").read_text()
CONFIGURATION = textwrap.dedent(re.search(r"```haproxy\n(.*?) *```", MANUAL, re.S)[1])
PORTS = {"smtp": 25, "lmtp": 24, "submission": 587, "submissions": 465, "imap": 143, "imaps": 993, "pop3": 110, "pop3s": 995,
         "sieve": 4190, "http": 80, "https": 443}
BALANCER = "10.0.0.10"
TLS = ssl.create_default_context()
TLS.check_hostname, TLS.verify_mode = False, ssl.CERT_NONE
LOGIN = (ADA, PASSWORDS[ADA])


class Backend(NamespaceMember):
    def __init__(self, name, number):
        super().__init__(name, number, users=dict([LOGIN]), settings="spam { check = no }\n")
        release(self.port.values())
        self.port = PORTS

    def conf_text(self):
        return re.sub(r'(= \{")127\.0\.0\.1(:\d{2,4}")', r"\1[::]\2", super().conf_text())


def sieve_login(host):
    with socket.create_connection((host, PORTS["sieve"]), CLIENT_S) as plain:
        def answer(reader):
            return next(line for line in reader if line.startswith((b"OK", b"NO", b"BYE")))

        with plain.makefile("rb") as reader:
            answer(reader)
            plain.sendall(b"STARTTLS\r\n")
            answer(reader)
        with TLS.wrap_socket(plain) as secure, secure.makefile("rb") as reader:
            answer(reader)
            secure.sendall(b'AUTHENTICATE "PLAIN" "%s"\r\n' % base64.b64encode("\0".join(("", *LOGIN)).encode()))
            return answer(reader)[:2]


def get(connection, path):
    with contextlib.closing(connection):
        connection.request("GET", path)
        return connection.getresponse().status


@needs("haproxy")
@unittest.skipIf(WHY_NOT, f"no network namespaces here: {WHY_NOT}")
class BehindHaproxy(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.cluster = cls.enterClassContext(NamespaceCluster("north", "south", make=Backend))
        cls.north, cls.south = cls.nodes = cls.cluster.members
        for node in cls.nodes:
            address = re.search(rf"server {node.name} (\S+)", CONFIGURATION)[1]
            ip("-netns", node.namespace, "address", "add", f"{address}/24", "dev", "wire")
        cls.enterClassContext(inside(f"/run/netns/{cls.cluster.switch}"))
        ip("link", "set", "lo", "up")
        ip("address", "add", f"{BALANCER}/24", "dev", "switch")
        cls.set(*re.search(r"posthorn config set (proxy_protocol.trusted) (.*)", MANUAL).groups())

    @classmethod
    def set(cls, key, value):
        cls.north.cli("config", "set", key, value)
        until(f"south has {key}", lambda: value in cls.south.cli("config", "get", key).stdout)

    def client(self, address):
        """Returns an address of the balancer's host.  A connection to it also comes from it."""
        add_address(address)
        return address

    def start(self, configuration, outcome="mail/{} succeeded, reason: Layer7 check passed, code: 200"):
        path, self.said = self.north.folder / "haproxy.cfg", self.north.folder / "haproxy.log"
        path.write_text(configuration)
        with self.said.open("w") as log:
            self.enterContext(running("haproxy", "-db", "-n", "100", "-f", path, stdout=log, stderr=subprocess.STDOUT))
        for node in self.nodes:
            self.wait_for(outcome.format(node.name))

    def wait_for(self, words, since=0):
        until(lambda: f"HAProxy says '{words}': {self.said.read_text()}", lambda: words in self.said.read_text()[since:])

    def log(self):
        return "".join(node.log() for node in self.nodes)

    def count(self, event, address):
        return len(re.findall(rf" {event} .*address=(IPv6:)?{re.escape(address)}\s", self.log()))

    def use_every_listener(self, host):
        with smtplib.SMTP(host, PORTS["smtp"], "client.example", CLIENT_S) as smtp:
            smtp.starttls(context=TLS)
            smtp.sendmail("eve@example.net", [ADA], message(f"smtp {host}"))
        with smtplib.LMTP(BALANCER, PORTS["lmtp"], "client.example", (host if "." in host else BALANCER, 0), CLIENT_S) as lmtp:
            lmtp.sendmail("eve@example.net", [ADA], message(f"lmtp {host}"))
        with smtplib.SMTP(host, PORTS["submission"], "client.example", CLIENT_S) as smtp:
            self.assertNotIn(b"PLAIN", smtp.ehlo()[1])
            smtp.starttls(context=TLS)
            smtp.login(*LOGIN)
        with smtplib.SMTP_SSL(host, PORTS["submissions"], "client.example", timeout=CLIENT_S, context=TLS) as smtp:
            smtp.login(*LOGIN)
        with imaplib.IMAP4(host, timeout=CLIENT_S) as imap:
            imap.starttls(TLS)
            imap.login(*LOGIN)
        with imaplib.IMAP4_SSL(host, ssl_context=TLS, timeout=CLIENT_S) as imap:
            imap.login(*LOGIN)
            imap.select()
            uids = until("the mail is shown", lambda: imap.noop() and imap.uid("SEARCH", "SUBJECT", f'"smtp {host}"')[1][0])
            header = imap.uid("FETCH", uids, "(BODY.PEEK[HEADER])")[1][0][1].decode()
        self.assertRegex(header, rf"Received: from client.example \(\[(IPv6:)?{host}\]\)")
        plain = poplib.POP3(host, timeout=CLIENT_S)
        plain.stls(TLS)
        for pop in plain, poplib.POP3_SSL(host, timeout=CLIENT_S, context=TLS):
            pop.user(ADA)
            pop.pass_(PASSWORDS[ADA])
            pop.quit()
        self.assertEqual(sieve_login(host), b"OK")
        self.assertEqual([self.count(f"{protocol}-login", host) for protocol in ("smtp", "imap", "pop", "sieve")], [2, 2, 2, 1])
        self.assertEqual(self.count("smtp-accepted", host), 2 if "." in host else 1)

        self.assertEqual(get(http.client.HTTPConnection(host, 80, CLIENT_S), "/health"), 200)
        self.assertEqual(get(http.client.HTTPSConnection(host, 443, timeout=CLIENT_S, context=TLS), "/metrics"), 403)
        self.set("http.metrics", host)
        until("the client may read the metrics",
              lambda: get(http.client.HTTPSConnection(host, 443, timeout=CLIENT_S, context=TLS), "/metrics") == 200)

    def assert_no_complaints(self):
        self.assertNotRegex(self.log(), "proxy-header|tls-failed|connection-refused")
        self.assertNotIn("proxy-header-failing", self.north.health())

    def test_every_listener_sees_the_client_with_version_2(self):
        self.start(CONFIGURATION)
        self.use_every_listener(self.client("192.0.2.2"))
        self.use_every_listener(self.client("2001:db8::2"))
        self.assert_no_complaints()

    def test_every_listener_sees_the_client_with_version_1(self):
        self.start(CONFIGURATION.replace("send-proxy-v2", "send-proxy"))
        self.use_every_listener(self.client("192.0.2.1"))
        self.use_every_listener(self.client("2001:db8::1"))
        self.assert_no_complaints()

    def test_checksums_and_checks_of_single_ports_are_accepted_without_a_log_line(self):
        checks = [f"server {kind} 10.0.0.1:{port} check send-proxy-v2\n" for kind, port in PORTS.items()]
        before = len(self.north.log())
        self.start(CONFIGURATION.replace("send-proxy-v2", "send-proxy-v2 proxy-v2-options crc32c,unique-id") +
                   "unique-id-format %ci\nbackend ports\noption log-health-checks\ndefault-server inter 1s\n" + "".join(checks))
        for kind in PORTS:
            self.wait_for(f"ports/{kind} succeeded")
        self.assertEqual(sieve_login(self.client("192.0.2.3")), b"OK")
        self.assertEqual(self.count("sieve-login", "192.0.2.3"), 1)
        self.assertNotRegex(self.north.log()[before:], rf"session=(?!.*192\.0\.2\.3)|{BALANCER}")
        self.assert_no_complaints()

    def test_users_still_log_in_when_no_node_is_healthy(self):
        self.start(CONFIGURATION.replace("GET /health", "GET /metrics"), "Server mail/{} is DOWN")
        self.assertEqual(sieve_login(self.client("192.0.2.5")), b"OK")
        self.assertEqual(self.count("sieve-login", "192.0.2.5"), 1)

    def test_clients_move_to_the_other_node_and_back(self):
        def connect():
            imap = imaplib.IMAP4_SSL(host, ssl_context=TLS, timeout=CLIENT_S)
            self.addCleanup(imap.sock.close)
            self.addCleanup(imap.file.close)
            imap.login(*LOGIN)
            return imap, next(node for node in self.nodes if node.name.encode() in imap.welcome)

        self.start(CONFIGURATION)
        host = self.client("192.0.2.4")
        imap, first = connect()
        imap.append("INBOX", None, None, message("before the crash"))
        until("both nodes have it", lambda: all("before the crash" in node.names().values() for node in self.nodes))
        first.kill()
        self.assertRaises((imaplib.IMAP4.abort, OSError), imap.noop)
        imap, second = connect()  # most often before the health check has noticed
        self.assertIsNot(second, first)
        imap.select()
        self.assertEqual(len(imap.search(None, "SUBJECT", '"before the crash"')[1][0].split()), 1)
        self.wait_for(f"Server mail/{first.name} is DOWN")
        since = len(self.said.read_text())
        first.start()
        self.wait_for(f"Server mail/{first.name} is UP", since)
        self.assertIs(connect()[1], first)
        self.cluster.wait_for_link(*self.nodes)
