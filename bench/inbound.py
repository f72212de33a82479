"""The row for inbound SMTP with SPF, DKIM and DMARC. Needs root.

Server, client and DNS run in a private network namespace. The client has a public address, so no server trusts it. The row
fails unless every message arrives with three passes, and a forged one is rejected.
"""

import base64
import contextlib
import ctypes
import functools
import imaplib
import os
import pathlib
import re
import smtplib
import subprocess
import tempfile
import time
from collections.abc import Iterator

import generator
import servers
from support.dns_server import DnsServer

CLIENT, CLIENT_NAME = "192.0.2.1", "load.bench.example"  # the name is the generator's EHLO
USERS = [f"u{n}" for n in range(1, 33)]
SIGNED_MESSAGES = 23  # one for each sender domain of the pool; the generator adds a unique Message-ID
SELECTOR = "bench"
PASSES = [re.compile(pattern, re.IGNORECASE) for pattern in (rb"\bspf=pass|Received-SPF: pass", rb"dkim=pass", rb"dmarc=pass")]
CLONE_NEWNS, CLONE_NEWNET = 0x20000, 0x40000000

POSTHORN_SETTINGS = 'resolver = {"127.0.0.1:53"}\nlimits { messages_address = 0 }\n'

POSTFIX_SETTINGS = """\
# Inbound mail is checked by policyd-spf, OpenDKIM and OpenDMARC, and delivered to Dovecot:
virtual_mailbox_domains = {domain}
virtual_transport = lmtp:inet:{lmtp}
smtpd_recipient_restrictions = reject_unauth_destination, check_policy_service unix:private/policyd-spf
policyd-spf_time_limit = 3600
smtpd_milters = unix:milters/opendkim, unix:milters/opendmarc
"""
POLICY_SERVICE = "policyd-spf unix - n n - 0 spawn user=policyd-spf argv=/usr/bin/policyd-spf\n"
MILTER_CONF = "Background no\nSocket local:{socket}\nUserID postfix\nAuthservID mail.{domain}\n"
MILTERS = {  # the option that names the configuration file, and its further lines
    "opendkim": ("-x", "Mode v\nNameservers 127.0.0.1\n"),
    "opendmarc": ("-c", "RejectFailures yes\nPublicSuffixList /usr/share/publicsuffix/public_suffix_list.dat\n"),
}


class PostfixStack(servers.Postfix):
    """Postfix with Debian's usual policy service and milters, and Dovecot behind it."""

    def __init__(self, name: str, folder: pathlib.Path) -> None:
        self.dovecot = servers.Dovecot("dovecot", folder / "dovecot")
        settings = POSTFIX_SETTINGS.format(domain=servers.DOMAIN, lmtp=self.dovecot.where["lmtp"])
        super().__init__(name, folder, settings, POLICY_SERVICE)
        self.where = {"smtp": self.where["submission"], "imap": self.dovecot.where["imap"]}
        self.milters: list[subprocess.Popen] = []
        self.sockets = self.folder / "queue" / "milters"  # inside smtpd's chroot
        self.sockets.mkdir()
        os.chown(self.sockets, (self.folder / "state").stat().st_uid, -1)

    def start_milter(self, name: str) -> None:
        conf, socket = self.folder / f"{name}.conf", self.sockets / name
        option, settings = MILTERS[name]
        conf.write_text(MILTER_CONF.format(socket=socket, domain=servers.DOMAIN) + settings)
        self.milters.append(subprocess.Popen([f"/usr/sbin/{name}", option, conf]))
        while not socket.exists():
            if self.milters[-1].poll() is not None:
                raise RuntimeError(f"{name} exited with {self.milters[-1].returncode}")
            time.sleep(0.01)

    def start(self) -> None:
        for name in MILTERS:
            self.start_milter(name)
        self.dovecot.start()
        super().start()

    def stop(self) -> None:
        while self.milters:
            milter = self.milters.pop()
            milter.kill()  # after SIGTERM, libmilter waits for up to 5 s
            milter.wait()
        try:
            super().stop()
        finally:
            self.dovecot.stop()

    def wait_for_delivery(self) -> None:
        queue = self.folder / "queue"
        while any(any((queue / name).iterdir()) for name in ("incoming", "active")):  # in the order that mail moves
            time.sleep(0.01)

    def version(self) -> str:
        packages = subprocess.run(["dpkg-query", "--show", "--showformat=${Package} ${source:Upstream-Version}\n", *MILTERS,
                                   "postfix-policyd-spf-python"], capture_output=True, text=True, check=True)
        return f"{super().version().strip()} with {', '.join(packages.stdout.splitlines())}"


@contextlib.contextmanager
def private_network(directory: pathlib.Path) -> Iterator[None]:
    """Runs the block in namespaces where only loopback exists, with the address CLIENT, and the resolver is 127.0.0.1."""
    libc = ctypes.CDLL(None, use_errno=True)

    def check(code: int) -> None:
        if code != 0:
            raise OSError(ctypes.get_errno(), f"cannot change namespaces: {os.strerror(ctypes.get_errno())}")

    resolv_conf = directory / "resolv.conf"
    resolv_conf.write_text("nameserver 127.0.0.1\n")
    with open("/proc/self/ns/net") as network, open("/proc/self/ns/mnt") as mounts, contextlib.chdir("/"):
        check(libc.unshare(CLONE_NEWNET | CLONE_NEWNS))
        try:
            for words in (["mount", "--make-rprivate", "/"], ["mount", "--bind", resolv_conf, "/etc/resolv.conf"],
                          ["ip", "link", "set", "lo", "up"], ["ip", "address", "add", CLIENT, "dev", "lo"]):
                subprocess.run(words, capture_output=True, check=True)
            yield
        finally:
            check(libc.setns(network.fileno(), CLONE_NEWNET))
            check(libc.setns(mounts.fileno(), CLONE_NEWNS))


class Senders:
    """Messages of the generator's pool with DKIM signatures (RSA, 2048 bits), and the DNS zones of their senders."""

    def __init__(self) -> None:
        self.key = subprocess.run(["openssl", "genrsa", "-traditional", "2048"], capture_output=True, check=True).stdout
        pool = subprocess.run(generator.command("print-pool"), capture_output=True, check=True).stdout.split(b"\0")
        self.mails = [self.sign(message) for message in pool[:SIGNED_MESSAGES]]

    def sign(self, message: bytes) -> tuple[str, bytes]:
        """Returns the author's address and the signed message, without the pool's dummy signature and Message-ID."""
        message = re.sub(rb"^(DKIM-Signature|Message-ID):.*\n(\t.*\n)*", b"", message, flags=re.MULTILINE)
        author = re.search(rb"^From: .*<(.*@(.*))>", message, re.MULTILINE)
        with tempfile.NamedTemporaryFile() as key:
            key.write(self.key)
            key.flush()
            signed = subprocess.run(["dkimsign", SELECTOR, author[2], key.name], input=message, capture_output=True, check=True)
        return author[1].decode(), signed.stdout

    def zones(self) -> dict[str, str]:
        der = subprocess.run(["openssl", "rsa", "-pubout", "-outform", "DER"], input=self.key, capture_output=True, check=True)
        key = base64.b64encode(der.stdout).decode()
        sender = (f'@ TXT "v=spf1 ip4:{CLIENT} -all"\n@ MX 10 {CLIENT_NAME}.\n_dmarc TXT "v=DMARC1; p=reject"\n'
                  f'{SELECTOR}._domainkey TXT "v=DKIM1; k=rsa; p={key[:200]}" "{key[200:]}"\n')
        zones = {address.partition("@")[2]: sender for address, _ in self.mails}
        zones[servers.DOMAIN] = f"{CLIENT_NAME}. A {CLIENT}\n"
        zones["in-addr.arpa"] = f"{'.'.join(reversed(CLIENT.split('.')))} PTR {CLIENT_NAME}.\n"
        return zones


@functools.cache
def senders() -> Senders:
    return Senders()


def check_forgery_is_rejected(server: servers.Posthorn | PostfixStack) -> None:
    """Sends a message with an altered body and an unaligned envelope sender, which DMARC must reject."""
    _, message = senders().mails[0]
    with smtplib.SMTP("127.0.0.1", servers.port(server, "smtp"), CLIENT_NAME, source_address=(CLIENT, 0)) as client:
        try:
            client.sendmail(f"forger@{CLIENT_NAME}", f"{USERS[0]}@{servers.DOMAIN}", message + b"altered\r\n")
        except smtplib.SMTPDataError as error:
            if error.smtp_code // 100 == 5 and b"DMARC" in error.smtp_error:
                return
            raise
    raise RuntimeError("the server accepted a forged message")


def check_all_passed(server: servers.Posthorn | PostfixStack, sent: int) -> None:
    headers = []
    for user in USERS:
        with imaplib.IMAP4("127.0.0.1", servers.port(server, "imap")) as client:
            client.login(f"{user}@{servers.DOMAIN}", servers.PASSWORD)
            if client.select(readonly=True)[1] != [b"0"]:
                parts = client.fetch("1:*", "(BODY.PEEK[HEADER.FIELDS (Authentication-Results Received-SPF)])")[1]
                headers += [part[1] for part in parts if isinstance(part, tuple)]
    if len(headers) != sent:
        raise RuntimeError(f"{sent} messages were accepted, but {len(headers)} are in the inboxes")
    for header in headers:
        if not all(pattern.search(header) for pattern in PASSES):
            raise RuntimeError(f"a message did not pass SPF, DKIM and DMARC: {header.decode()!r}")


def send(server: servers.Posthorn | PostfixStack, connections: int, seconds: int) -> tuple[int, float, float]:
    """Returns the number of messages, and the seconds until all were accepted and until all were delivered."""
    mails = "".join(f"{sender}\0{message.decode()}\0" for sender, message in senders().mails)
    printed = generator.run("inbound", mails, smtp=server.where["smtp"], source=CLIENT, domain=servers.DOMAIN,
                            users=len(USERS), connections=connections, seconds=seconds)
    accepted_s, accepted_at = float(printed["seconds"]), time.monotonic()
    if isinstance(server, PostfixStack):  # Posthorn replies after the delivery
        server.wait_for_delivery()
    return int(printed["messages"]), accepted_s, accepted_s + time.monotonic() - accepted_at


def measure(server: servers.Posthorn | PostfixStack, seconds: int, all_connections: tuple[int, ...]) -> list[float]:
    """Starts and stops the server. Returns messages delivered and accepted per second, for each number of connections."""
    dns = DnsServer(senders().zones())
    dns.port = 53  # the only port that resolv.conf can name
    rates = []
    with private_network(server.folder), dns, servers.running(server):
        server.add_users(USERS)
        check_forgery_is_rejected(server)
        total, *_ = send(server, max(all_connections), 1)  # starts processes and fills DNS caches
        for connections in all_connections:
            server.settle()
            sent, accepted_s, delivered_s = send(server, connections, seconds)
            rates += [sent / delivered_s, sent / accepted_s]
            total += sent
        check_all_passed(server, total)
    return rates
