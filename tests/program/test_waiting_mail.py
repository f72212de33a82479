"""Mail and logins that wait for the DNS, a filter or an identity provider hold no thread, and delay nobody else."""

import base64
import concurrent.futures
import io
import os
import smtplib
import socket
import tempfile
import unittest

from case import ADA, BOB, CLIENT_S, PASSWORDS, message
from node import Node, release
from support.hanging import MARK, HangingMilter
from support.jmap_client import Client
from support.waiting_case import EVE, POOL_THREADS, WaitingCase, start_data

MANY = 120
SUBMISSIONS_PER_USER = 512


class Mail(WaitingCase):
    def test_inbound_mail_waits_for_filters(self):
        before = self.threads()
        clients = [self.start_inbound(f"{MARK} {i}") for i in range(MANY)]
        clients += [self.start_inbound(f"milter {i}", helo=f"{MARK}.invalid") for i in range(MANY)]
        self.rspamd.gate.wait_for(MANY)
        self.milter.gate.wait_for(MANY)
        self.assertLess(self.threads(), before + 2 * POOL_THREADS)
        self.assert_others_are_served()
        self.assertNotIn("filter-down", self.node.log())
        self.rspamd.gate.release()
        self.milter.gate.release()
        self.assertEqual({client.getreply()[0] for client in clients}, {250})

    def test_inbound_mail_waits_for_the_dns(self):
        """A message that had to wait for a thread would miss its DNS deadline, and never be looked up."""
        for i in range(MANY):
            self.start_inbound(f"dns {i}", sender=f"eve@{MARK}{i}.example")
        self.dns.gate.wait_for(MANY)
        self.assertEqual(self.start_inbound("unrelated").getreply()[0], 250)
        imap = self.imap()
        imap.login(ADA, PASSWORDS[ADA])
        imap.select()
        self.assertEqual(len(imap.search(None, 'HEADER Authentication-Results "spf=pass"')[1][0].split()), 1)

    def test_submissions_past_the_limit_of_a_user_are_deferred(self):
        for i in range(SUBMISSIONS_PER_USER):
            self.start_submission(f"{MARK} {i}")
        self.rspamd.gate.wait_for(SUBMISSIONS_PER_USER)
        code, text = self.start_submission("one more").getreply()
        self.assertEqual(code, 451)
        self.assertIn(b"too many of your submissions", text)
        self.assert_others_are_served()

    def test_shutdown_defers_what_waits(self):
        clients = [self.start_inbound(MARK), self.start_inbound("milter", helo=f"{MARK}.invalid"), self.start_submission(MARK)]
        send = self.jmap_sender(Client(self.node), ADA, MARK)
        with concurrent.futures.ThreadPoolExecutor() as pool:
            errors = pool.submit(send)
            self.rspamd.gate.wait_for(3)
            self.milter.gate.wait_for(1)
            self.assertEqual(self.node.stop(), 0)
            self.assertEqual([client.getreply()[0] for client in clients], [451] * 3)
            self.assertIn("go", errors.result())


class BusyMilter(unittest.TestCase):
    def test_a_full_backlog_does_not_let_mail_pass_unfiltered(self):
        milter, path = HangingMilter(), self.enterContext(tempfile.TemporaryDirectory()) + "/milter"
        self.addCleanup(release, [milter.port])
        milter.end = [b"r"]
        listener = self.enterContext(socket.socket(socket.AF_UNIX))
        listener.bind(path)
        listener.listen(0)
        listener.settimeout(CLIENT_S)
        for name in (path, os.path.dirname(path)):
            os.chmod(name, 0o777)
        settings = f'spam {{ milters = {{"unix:{path}"}}  filter_patience = 120 }}\n'
        port = self.enterContext(Node(users=PASSWORDS, settings=settings)).port["smtp"]
        clients = [self.enterContext(smtplib.SMTP("127.0.0.1", port, "client.example", CLIENT_S)) for _ in range(10)]
        for client in clients:
            start_data(client, EVE, message("virus"))
        for _ in clients:
            with listener.accept()[0] as call, call.makefile("rwb", 0) as stream:
                milter.talk(io.BufferedReader(stream), stream)
        self.assertEqual({client.getreply()[0] for client in clients}, {550})


class Logins(WaitingCase):
    def test_tokens_wait_for_the_provider(self):
        before = self.threads()
        for i in range(MANY):
            token = base64.b64encode(f"user=user{i // 2}@example.org\1auth=Bearer {MARK}{i}\1\1".encode())
            self.imap().send(b"a AUTHENTICATE XOAUTH2 " + token + b"\r\n")
        self.provider.gate.wait_for(MANY)
        self.assertLess(self.threads(), before + 2 * POOL_THREADS)
        self.imap().authenticate("XOAUTH2", lambda _: f"user={BOB}\1auth=Bearer good\1\1".encode())
        self.assert_others_are_served()
