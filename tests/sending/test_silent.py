"""Destinations that keep the node waiting delay no other mail, and take neither threads nor a copy of the message each."""

import contextlib
import functools
import pathlib
import re
import unittest

from case import ADA, PASSWORDS
from nodes import Cluster, until
from support.internet import Outside
from support.relay import Relay
from support.sending_node import Sender, letter
from support.silent import HEALTHY, HEALTHY_HOST, HOSTS, KINDS, Silence, addresses

OTHER_USER = next(user for user in PASSWORDS if user != ADA)


def large(subject, size):
    """Has dots at the start of lines, and lines that straddle the pieces in which a message is sent."""
    return letter(subject) + b"".join(b".%d %s\r\n" % (n, b"x" * (n % 900)) for n in range(size // 460))


class Silent(unittest.TestCase):
    def start(self, serve_by=()):
        self.enterContext(Outside({}))
        self.silence = self.enterContext(Silence())
        self.healthy = self.enterContext(Relay(port=25, host=HEALTHY_HOST))
        settings = self.silence.resolver + "limits { recipients_hour = 100000 }\n"
        make = functools.partial(Sender, settings=settings, serve_by=serve_by)
        self.node = self.enterContext(Cluster("north", make=make)).members[0]
        self.process = pathlib.Path(f"/proc/{self.node.process.pid}")

    def await_waiting(self, kind, n):
        until(lambda: f"{n} wait at '{kind}': {self.silence.waiting}", lambda: self.silence.waiting[kind] >= n)

    def send_healthy(self, user=ADA):
        n = len(self.healthy.mails)
        self.node.send(letter(f"urgent {n}", sender=user), to=[HEALTHY], user=user)
        self.healthy.wait(n + 1)

    def temporary_files(self):
        """Returns their sizes."""
        sizes = []
        for fd in (self.process / "fd").iterdir():
            with contextlib.suppress(FileNotFoundError):  # closed meanwhile
                sizes += [fd.stat().st_size] if re.search(r"/#\d+ \(deleted\)$", str(fd.readlink())) else []
        return sizes

    def test_a_thousand_domains_that_never_greet(self):
        self.start()
        for n in range(20):
            self.node.send(letter(f"circular {n}"), to=addresses("greeting", 1000)[n::20])
        self.await_waiting("greeting", 1000)
        self.send_healthy()
        self.assertNotIn("mail-waits", self.node.log())
        self.assertLess(len(list((self.process / "task").iterdir())), 100)
        self.assertEqual(self.node.stop(), 0)
        self.assertNotIn("mail-waits", self.node.log())  # an interrupted attempt is no attempt

    def test_one_message_for_many_domains_reaches_each_once(self):
        self.start()
        self.node.send(letter("circular"), to=addresses("greeting", 99) + [HEALTHY])
        self.healthy.wait(1)
        self.await_waiting("greeting", 99)
        self.silence.release()
        until("all are sent", lambda: self.node.queued() == [])
        self.assertEqual((len(self.silence.messages), len(self.healthy.mails)), (99, 1))

    def test_every_kind_of_silence_at_once(self):
        self.start()
        for kind in KINDS:
            self.node.send(large(kind, 1 << 20) if kind == "content" else letter(kind), to=addresses(kind, 40))
        for kind in KINDS:
            self.await_waiting(kind, 0 if kind == "connect" else 1 if kind == "dns" else 40)
        self.send_healthy()
        self.assertNotRegex(self.node.log(), r"mail-waits.*\.(greeting|tls|recipient|content|dot)\.example")

    def test_many_messages_for_one_silent_relay(self):
        self.start()
        self.node.cli("route", "add", "stuck", "--host", f"{HOSTS['greeting']}:25", "--tls", "off")
        self.node.cli("route", "use", "--via", "stuck")
        self.node.cli("route", "use", "healthy.example", "--via", "direct")
        for n in range(10):
            self.node.send(letter(f"number {n}"), to=addresses("greeting", 10))
        self.await_waiting("greeting", 20)
        self.send_healthy()
        self.assertEqual(self.silence.waiting["greeting"], 20)
        self.silence.release()
        until("all are sent", lambda: self.node.queued() == [])
        self.assertEqual(len(self.silence.messages), 100)

    def test_an_unreachable_relay_costs_its_waiting_mail_one_timeout(self):
        self.start()
        self.silence.release()
        self.node.cli("route", "add", "stuck", "--host", f"{HOSTS['connect']}:25", "--tls", "off")
        self.node.cli("route", "add", "well", "--host", f"{HOSTS['dot']}:25", "--tls", "off")
        self.node.cli("route", "use", "--via", "stuck,well")
        self.node.send(letter("circular"), to=addresses("dot", 200))
        until("all are sent", lambda: len(self.silence.messages) == 200, seconds=95)  # ten timeouts in a row take 100 s

    def test_scarce_descriptors_are_shared_with_clients_and_other_users(self):
        self.start(serve_by=("prlimit", "--nofile=256"))
        self.node.send(letter("circular"), to=addresses("greeting", 300))
        self.await_waiting("greeting", 72)  # three quarters of three quarters of half the limit
        self.send_healthy(OTHER_USER)
        self.assertEqual(self.silence.waiting["greeting"], 72)
        self.silence.release()
        until("all are sent", lambda: self.node.queued() == [])
        self.assertEqual(len(self.silence.messages), 300)

    def test_large_messages_for_slow_readers_wait_on_disk_once_each(self):
        self.start()
        messages = [large(f"number {n}", 9 << 20) for n in range(2)]
        for message in messages:
            self.node.send(message, to=addresses("content", 2))
        self.await_waiting("content", 4)
        self.assertEqual([size > 8 << 20 for size in self.temporary_files()], [True])  # the other one is in memory
        self.send_healthy()
        self.silence.release()
        until("all are sent", lambda: self.node.queued() == [])
        bodies = [message.partition(b"\r\n\r\n")[2] for message in self.silence.messages]
        self.assertEqual([body == messages[0].partition(b"\r\n\r\n")[2] for body in bodies], [True] * 4)
        self.assertEqual(self.temporary_files(), [])
