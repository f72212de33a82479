"""IMAP, POP3, ManageSieve and submission at a server that does not hold the user."""

import base64
import contextlib
import hashlib
import imaplib
import json
import os
import re
import smtplib
import socket
import ssl
import time
import zlib

from case import BOB, CLIENT_S, PASSWORDS, message
from nodes import Member, until
from support.identity_providers import NODE_CLIENT, Keycloak
from support.placement import PlacementCase
from support.sealed_logins import Exchange, Refused, authenticate, by_imap, by_pop

BALANCER, PRINTER = "127.0.0.2", "192.0.2.7"
OPEN_S = 15  # PASS_OPEN_MS


class Server(Member):
    def __init__(self, name):
        super().__init__(name, listeners=("pop3", "sieve", "submission"),
                         settings=f'proxy_protocol {{\n\ttrusted = {{"{BALANCER}"}}\n}}\n')


def plain(user):
    return base64.b64encode(f"\0{user}\0secret".encode()).decode()


def letter(user):
    return f"From: {user}\r\nTo: {user}\r\nSubject: sent\r\n\r\nHello.\r\n"


def read_to(replies, start):
    """Returns the lines up to and including the first that starts with `start`."""
    text = ""
    for line in replies:
        text += line.decode()
        if line.decode().startswith(start):
            return text
    raise AssertionError(f"no {start!r} in {text!r}")


def subjects_or_none(*login):
    with contextlib.suppress(Refused):
        return by_imap(*login)
    return None


class PassCase(PlacementCase):
    make_member = Server

    def setUp(self):
        self.user = self.add_user()
        self.holder, self.front = self.holders(self.user)[0], self.others(self.user)[0]
        self.holder.deliver(message("hello"), user=self.user)
        self.settle(self.user, 1)

    def connect(self, listener, text, member=None, source="127.0.0.1"):
        """Sends `text` at once.  Returns the socket, and a file of the replies."""
        address = ("127.0.0.1", (member or self.front).port[listener])
        client = self.enterContext(socket.create_connection(address, CLIENT_S, (source, 0)))
        client.sendall(text.encode())
        return client, self.enterContext(client.makefile("rb"))

    def converse(self, listener, text):
        """Sends `text`, ends the input, and returns all replies."""
        client, replies = self.connect(listener, text)
        client.shutdown(socket.SHUT_WR)
        return replies.read().decode()

    def idle(self, member=None):
        _, replies = self.connect("imap", f"a LOGIN {self.user} secret\r\nb SELECT INBOX\r\nc IDLE\r\n", member)
        read_to(replies, "+ idling")
        return replies

    def link_one_way(self, dialler, target):
        self.addCleanup(self.cluster.heal, dialler, target)
        self.cluster.cut(dialler, target)
        self.cluster.proxy(dialler, target).heal()
        dialler.cli("cluster", "address", target.name, self.cluster.address(dialler, target))
        self.cluster.wait_for_link(dialler, target)

    def submission(self):
        client = smtplib.SMTP("127.0.0.1", self.front.port["submission"], "client.example", CLIENT_S)
        self.addCleanup(client.close)
        client.login(self.user, "secret")
        return client


class Sessions(PassCase):
    names = ("north", "south")
    holder_count = 1

    def test_commands_behind_the_login_are_answered_after_the_input_ends(self):
        self.assertRegex(self.converse("imap", f"a LOGIN {self.user} secret\r\nb SELECT INBOX\r\nc FETCH 1 BODY[]\r\n"),
                         r"(?s)\na OK \[CAPABILITY.*\* 1 EXISTS.*Subject: hello.*\nc OK")
        _, replies = self.connect("pop3", f"USER {self.user}\r\nPASS secret\r\nRETR 1\r\nDELE 1\r\nQUIT\r\n")
        self.assertRegex(replies.read().decode(), r"(?s)send PASS\r\n\+OK 1 messages.*Subject: hello")
        self.assertEqual(self.holder.names(self.user), {})
        self.assertRegex(self.converse("sieve", f'AUTHENTICATE "PLAIN" "{plain(self.user)}"\r\nPUTSCRIPT "x" "keep;"\r\n'),
                         r'logged in"\r\nOK ')
        self.assertIn("keep;", self.holder.cli("sieve", "get", self.user, "x").stdout)

    def test_scram_plus_binds_to_the_node_that_the_client_reached(self):
        context = ssl.create_default_context()
        context.check_hostname = False
        context.verify_mode = ssl.CERT_NONE
        with imaplib.IMAP4_SSL("127.0.0.1", self.front.port["imaps"], ssl_context=context, timeout=CLIENT_S) as client:
            binding = hashlib.sha256(client.sock.getpeercert(binary_form=True)).digest()
            authenticate(client, Exchange(self.user, "secret", "p=tls-server-end-point", binding), "SCRAM-SHA-256-PLUS")
            large = message("large", base64.encodebytes(os.urandom(3 << 20)).decode().replace("\n", "\r\n"))
            self.assertEqual(client.append("INBOX", None, None, large)[0], "OK")
            client.select()
            self.assertEqual(client.fetch("2", "BODY.PEEK[]")[1][0][1], large)

    def test_an_access_token_logs_in(self):
        provider = self.enterContext(Keycloak(secret="s"))
        self.front.cli("config", "set", "oauth.introspection", provider.url)
        self.front.cli("config", "set", "oauth.client", NODE_CLIENT)
        self.front.cli("config", "set", "oauth.secret", given=provider.secret + "\n")
        token = provider.issue(self.user, self.user, client="thunderbird", scope="mail", audience=[NODE_CLIENT])
        response = base64.b64encode(f"user={self.user}\1auth=Bearer {token}\1\1".encode()).decode()
        self.assertIn("* 1 EXISTS", self.converse("imap", f"a AUTHENTICATE XOAUTH2 {response}\r\nb SELECT INBOX\r\n"))

    def test_compression_passes_through(self):
        client, replies = self.connect("imap", f"a LOGIN {self.user} secret\r\nb COMPRESS DEFLATE\r\n")
        read_to(replies, "b OK")
        deflate = zlib.compressobj(wbits=-15)
        client.sendall(deflate.compress(b"c SELECT INBOX\r\nd LOGOUT\r\n") + deflate.flush(zlib.Z_SYNC_FLUSH))
        self.assertIn(b"* 1 EXISTS", zlib.decompressobj(wbits=-15).decompress(replies.read()))

    def test_idle_reports_mail_until_the_password_changes(self):
        replies, sending = self.idle(), self.submission()
        sending.sendmail(self.user, [self.user], letter(self.user))
        read_to(replies, "* 2 EXISTS")
        self.holder.cli("passwd", self.user, "--password-stdin", given="another secret\n")
        self.assertIn(b"* BYE", replies.read())
        self.assertEqual(sending.getreply()[0], 421)

    def test_a_device_sends_by_its_own_address(self):
        self.front.cli("device", "add", "printer", "--ip", PRINTER, "--from", self.user)
        until("the holder knows the device", lambda: PRINTER in self.holder.cli("device", "list").stdout)
        client, replies = self.connect("submission", f"PROXY TCP4 {PRINTER} 127.0.0.1 1 587\r\nHELO printer\r\n",
                                       source=BALANCER)
        read_to(replies, "250 ")
        client.sendall(f"MAIL FROM:<{self.user}>\r\nRCPT TO:<{self.user}>\r\nDATA\r\n".encode())
        read_to(replies, "354 ")
        client.sendall(f"{letter(self.user)}.\r\n".encode())
        read_to(replies, "250 ")
        until("the message arrives", lambda: "sent" in self.holder.names(self.user).values())
        until("it is logged", lambda: re.search(f"session-taken-over .*address={PRINTER}", self.holder.log()))

    def test_guests_and_delegates_need_their_rights(self):
        login = (self.front, f"{self.user}*{BOB}", PASSWORDS[BOB])
        with self.assertRaisesRegex(Refused, "AUTHENTICATIONFAILED"):
            by_imap(*login)
        with self.holder.reading(self.user) as owner:
            owner.setacl("INBOX", BOB, "lr")
        self.assertEqual(by_imap(*login), ["hello"])
        with self.assertRaisesRegex(Refused, r"\[AUTH\]"):
            by_pop(*login)
        self.front.cli("delegate", "add", self.user, BOB)
        until("the holder knows the delegate", lambda: BOB in self.holder.cli("delegate", "list").stdout)
        self.assertEqual(by_pop(*login), ["hello"])
        until("the holder reports the login",
              lambda: json.loads(self.holder.cli("user", "list", BOB, "--json").stdout)[0]["last_login"])

    def test_the_holder_opens_a_sealed_account(self):
        old = self.holder.cli("app-password", "add", self.user, "old").stdout.split()[0]
        until("it is known", lambda: "old" in self.front.cli("app-password", "list", self.user).stdout.split())
        until("the app password works", lambda: subjects_or_none(self.front, self.user, old) == ["hello"])
        self.holder.cli("seal", "on", self.user, "--password-stdin", "--yes", given="secret\n")
        new = self.holder.cli("app-password", "add", self.user, "newer", "--password-stdin", given="secret\n").stdout.split()[0]
        until("the new one is known", lambda: "newer" in self.front.cli("app-password", "list", self.user).stdout)
        until("the new one works", lambda: subjects_or_none(self.front, self.user, new) == ["hello"])
        self.assertEqual(by_imap(self.front, self.user, new), ["hello"])  # by the cached key
        self.assertEqual(by_imap(self.front, self.user, "secret", scram=True), ["hello"])
        self.assertEqual(by_pop(self.front, self.user, "secret"), ["hello"])
        with self.assertRaisesRegex(Refused, "sealed"):
            by_imap(self.front, self.user, old)

    def test_a_move_ends_the_sessions_at_the_former_holder(self):
        sessions = [self.idle(), self.idle(self.holder)]
        self.place(self.user, self.front)
        for replies in sessions:
            self.assertIn(b"* BYE", replies.read())
        for member in self.cluster.members:
            until("the mail is there", lambda m=member: subjects_or_none(m, self.user, "secret") == ["hello"])

    def test_without_a_holder_the_failure_is_temporary(self):
        replies = self.idle()
        self.addCleanup(self.cluster.heal_now, self.front, self.holder)
        self.cluster.cut(self.front, self.holder)
        replies.read()
        self.assertIn("[SYS/TEMP]", self.converse("pop3", f"USER {self.user}\r\nPASS secret\r\n"))
        self.assertIn("NO (TRYLATER)", self.converse("sieve", f'AUTHENTICATE "PLAIN" "{plain(self.user)}"\r\n'))
        self.assertEqual(self.submission().mail(self.user)[0], 421)
        self.assertRegex(self.converse("imap", f"a LOGIN {self.user} secret\r\nb SELECT INBOX\r\n"),
                         r"a NO \[UNAVAILABLE\].*\nb BAD")

    def test_a_holder_that_cannot_be_dialled_dials_back(self):
        self.link_one_way(self.holder, self.front)
        until("the mail is there", lambda: subjects_or_none(self.front, self.user, "secret") == ["hello"])

    def test_a_link_stays_if_its_address_was_set_again_while_it_was_dialled(self):
        proxy = self.cluster.proxy(self.front, self.holder)
        command = ("cluster", "address", self.holder.name, self.cluster.address(self.front, self.holder))
        self.addCleanup(self.cluster.heal, self.front, self.holder)
        self.cluster.cut(self.front, self.holder)
        proxy.stall()
        proxy.is_cut = False
        self.front.cli(*command)
        until("it dials", lambda: proxy.pairs)
        self.front.cli(*command)
        self.assertFalse(self.front.is_linked(self.holder))
        proxy.is_cut = True
        proxy.moves.set()
        self.cluster.wait_for_link(self.front, self.holder)
        self.check_report()

    def test_a_linked_holder_that_takes_no_connections_is_reported(self):
        self.link_one_way(self.front, self.holder)
        self.check_report()

    def check_report(self):
        proxy, login = self.cluster.proxy(self.front, self.holder), (self.front, self.user, "secret")
        proxy.is_cut = True  # for new connections only
        until("it is reported", lambda: not subjects_or_none(*login) and "pass-failing" in self.front.health())
        proxy.heal()
        until("it is over", lambda: subjects_or_none(*login) and "pass-failing" not in self.front.health())

    def test_a_holder_that_has_timed_out_does_not_delay_the_next_login_as_long(self):
        self.link_one_way(self.front, self.holder)
        proxy, login = self.cluster.proxy(self.front, self.holder), (self.front, self.user, "secret")
        with socket.create_server(("127.0.0.1", 0)) as silent:
            proxy.target_port = silent.getsockname()[1]  # for new connections only
            self.addCleanup(setattr, proxy, "target_port", self.holder.peers_port)
            self.assertIsNone(subjects_or_none(*login))
            began = time.monotonic()
            self.assertIsNone(subjects_or_none(*login))
            self.assertLess(time.monotonic() - began, OPEN_S)


class TwoHolders(PassCase):
    def test_the_other_holder_serves_and_sessions_end_with_bye(self):
        replies = self.idle()
        holders = self.holders(self.user)
        first = until("it is logged", lambda: [member for member in holders if "session-taken-over" in member.log()])[0]
        first.cli("config", "set", "limits.connections", "1", "--node", first.name)
        until("the full holder is skipped",
              lambda: by_imap(self.front, self.user, "secret") == ["hello"] and "connections_max" in first.log())
        self.assertEqual(first.stop(), 0)
        self.assertIn(b"* BYE", replies.read())
        replies = self.idle()
        self.assertEqual(self.front.stop(), 0)
        self.assertIn(b"* BYE", replies.read())


class HolderCrash(PassCase):
    def test_a_passed_submission_ends_and_the_next_goes_to_the_other_holder(self):
        client = self.submission()
        self.assertEqual([client.mail(self.user)[0], client.rcpt(self.user)[0]], [250, 250])
        holders = self.holders(self.user)
        until("it is logged", lambda: [member for member in holders if "session-taken-over" in member.log()])[0].kill()
        self.assertRaises(smtplib.SMTPServerDisconnected, client.data, letter(self.user))
        self.assertEqual(self.submission().sendmail(self.user, [self.user], letter(self.user)), {})
        until("it has arrived once", lambda: subjects_or_none(self.front, self.user, "secret") == ["hello", "sent"])
