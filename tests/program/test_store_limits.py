"""Packs have a maximum size, and the journal has a bound."""

import base64
import concurrent.futures
import http.client
import json
import random
import re
import smtplib
import unittest
import urllib.error

from case import ADA, BOB, CLIENT_S, PASSWORDS, message
from node import Node
from nodes import Cluster, Member, until
from support.backups import Place, begin_from
from support.clock_offset import Later
from support.corruption import git
from support.jmap_client import Client
from support.waiting_case import POOL_THREADS

PACK_SIZE = 256 << 10
JOURNAL_SIZE = 1 << 20
LIMITS = f"pack_size = {PACK_SIZE}\njournal_size = {JOURNAL_SIZE}\n"
MESSAGES = 60


def incompressible(number):
    body = base64.encodebytes(random.Random(number).randbytes(40_000)).decode().replace("\n", "\r\n")
    return message(f"number {number}", body)


def packs(node):
    """Returns the size of each pack by its name; None if one was removed meanwhile."""
    try:
        return {path.name: path.stat().st_size for path in node.data.glob("objects/pack/*.pack")}
    except FileNotFoundError:
        return None


def wait_for_small_packs(node):
    until(f"{node.name} has only small packs", lambda: max((packs(node) or {"": PACK_SIZE + 1}).values()) <= PACK_SIZE)


def metric(node, name):
    connection = http.client.HTTPConnection("127.0.0.1", node.port["http"], timeout=CLIENT_S)
    try:
        connection.request("GET", "/metrics")
        return int(re.search(rf"^posthorn_{name} (\d+)$", connection.getresponse().read().decode(), re.MULTILINE)[1])
    finally:
        connection.close()


def restart(node, settings):
    node.stop()
    node.settings = settings
    node.write_conf()
    node.start()


def limited(name, **more):
    return Member(name, settings=LIMITS, listeners=("http",), **more)


class Packs(unittest.TestCase):
    def test_a_pack_that_is_too_large_is_split_and_stays_readable(self):
        node = self.enterContext(Cluster("north")).members[0]
        node.deliver(*map(incompressible, range(MESSAGES)))
        node.cli("checkpoint")
        self.assertGreater(max(until("the packs are listed", lambda: packs(node)).values()), 4 * PACK_SIZE)
        before = node.mailboxes()
        restart(node, LIMITS)
        wait_for_small_packs(node)
        self.assertEqual(node.mailboxes(), before)
        node.cli("checkpoint")
        node.stop()
        git(node, "fsck", "--strict", "--full")

    def test_a_purge_leaves_other_packs_of_messages_alone(self):
        node = self.enterContext(Cluster("north", make=limited)).members[0]
        for number in range(MESSAGES):
            node.deliver(incompressible(number))
        node.deliver(message("to be purged"), user=BOB)

        def full_packs_rewritten_by(*words):
            node.cli("checkpoint")
            before = {name for name, size in until("the packs are listed", lambda: packs(node)).items()
                      if size > PACK_SIZE * 3 // 4}
            self.assertGreater(len(before), 3)
            purges = node.log().count("purged-everywhere")
            node.cli(*words)
            until("the purge is done", lambda: node.log().count("purged-everywhere") > purges)
            return len(before - until("the packs are listed", lambda: packs(node)).keys())

        self.assertLessEqual(full_packs_rewritten_by("purge", ADA, "INBOX", "30"), 1)
        self.assertLessEqual(full_packs_rewritten_by("user", "remove", "--with-mail", BOB), 1)
        self.assertEqual(len(node.names()), MESSAGES - 1)

    def test_a_restored_site_gets_small_packs(self):
        node = self.enterContext(Cluster("north")).members[0]
        node.deliver(*map(incompressible, range(20)))
        place = Place(self)
        place.begin(node)
        node.cli("backup", "run")
        new, _ = begin_from(self, str(place.folder), place.key)
        restart(new, LIMITS)
        wait_for_small_packs(new)
        self.assertEqual(len(new.names()), 20)
        new.cli("fsck")

    def test_a_node_joins_with_more_mail_than_its_journal_holds(self):
        cluster = self.enterContext(Cluster("north", make=limited))
        north, south = cluster.members[0], limited("south")
        north.deliver(*map(incompressible, range(MESSAGES)))
        cluster.members.append(south)
        cluster.join(south, north)
        cluster.settle(messages=MESSAGES)
        for node in north, south:
            node.cli("checkpoint")
            wait_for_small_packs(node)
            node.cli("fsck")


class Journal(unittest.TestCase):
    def test_a_lasting_slowdown_is_reported_and_ends_with_its_cause(self):
        later = self.enterContext(Later(waits=True))
        node = self.enterContext(Cluster("north", make=lambda name: limited(name, serve_env=later.env))).members[0]
        pool = self.enterContext(concurrent.futures.ThreadPoolExecutor(1))
        obstacle = node.data / "objects/pack/new-pack.tmp"
        obstacle.mkdir()
        accepted = 0

        def is_reported():
            return "warning [intake-slowed]" in node.cli("status", check=False).stdout

        def offer():
            """Delivers a message; time passes quickly while it waits."""
            delivery = pool.submit(node.deliver, incompressible(accepted))
            while concurrent.futures.wait([delivery], 0.05).not_done:
                if metric(node, "journal_waiting_changes"):
                    later.go_on(11)
            try:
                delivery.result()
            except smtplib.SMTPResponseException as refusal:
                self.assertEqual(refusal.smtp_code // 100, 4)
                return False
            return True

        while offer():
            accepted += 1
            self.assertLessEqual(metric(node, "journal_backlog_bytes"), JOURNAL_SIZE * 9 // 8)
        until("the slowdown is reported", lambda: not offer() and is_reported())
        self.assertGreater(metric(node, "journal_delayed_changes_total"), 0)
        self.assertEqual(len(node.names()), accepted)
        node.do("STORE", "1", "+FLAGS", "(\\Seen)", user=ADA)
        obstacle.rmdir()
        until("mail is accepted again", offer)
        until("the report has ended", lambda: later.go_on(31) or not is_reported())

    def test_delayed_uploads_take_no_threads(self):
        node = self.enterContext(Node(users=PASSWORDS, settings=LIMITS, listeners=("http", "https")))
        obstacle = node.data / "objects/pack/new-pack.tmp"
        obstacle.mkdir()
        users = [f"user{i}@example.org" for i in range(POOL_THREADS + 1)]
        for user in users:
            node.cli("user", "add", user, "--password-stdin", given=PASSWORDS[ADA] + "\n")
        clients = [Client(node, user, PASSWORDS[ADA]) for user in users]
        reader = Client(node, BOB)
        mailboxes = reader.call("Mailbox/get")["list"]

        def upload(client, content):
            """Tries again after each refusal, until the node stores the content or stops."""
            while True:
                try:
                    return json.loads(client.fetch(f"/jmap/upload/{client.account}/", content))["size"]
                except urllib.error.HTTPError as refusal:
                    with refusal:
                        self.assertEqual(refusal.code, 503)

        size = JOURNAL_SIZE * 5 // 8  # a second one does not fit
        upload(reader, random.Random(BOB).randbytes(size))
        pool = self.enterContext(concurrent.futures.ThreadPoolExecutor(len(users)))
        self.addCleanup(node.stop)
        uploads = [pool.submit(upload, client, random.Random(client.account).randbytes(size)) for client in clients]
        until("all uploads wait", lambda: metric(node, "journal_waiting_changes") >= len(users))
        self.assertEqual(reader.call("Mailbox/get")["list"], mailboxes)
        obstacle.rmdir()
        self.assertEqual([future.result(CLIENT_S) for future in uploads], [size] * len(users))


if __name__ == "__main__":
    unittest.main()
