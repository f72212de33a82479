"""What a thin node fetches, and when. The bytes are counted at the proxy between it and its server."""

import base64
import imaplib
import random
import signal
import threading
import time
import unittest

from case import ADA, message
from nodes import Cluster, Member, until
from proxy import Proxy
from support.thin_case import hold_status

KB = 1024
MB = KB * KB
OLD = imaplib.Time2Internaldate(time.time() - 400 * 86400)


def noise(seed, size):
    """Text of about that size that deflates to three quarters of it."""
    return base64.encodebytes(random.Random(seed).randbytes(size * 3 // 4)).decode().replace("\n", "\r\n")


def with_attachment(subject, size):
    return (f"From: <sender@example.net>\r\nSubject: {subject}\r\nMIME-Version: 1.0\r\n"
            "Content-Type: multipart/mixed; boundary=b\r\n\r\n--b\r\nContent-Type: text/plain\r\n\r\n"
            f"The text of {subject}.\r\n--b\r\nContent-Type: application/pdf\r\nContent-Transfer-Encoding: base64\r\n\r\n"
            f"{noise(subject, size)}--b--\r\n").encode()


class Metered(Proxy):
    """Stalls once `limit` bytes have come from the target."""

    limit = None

    def hear(self, data, way):
        if way == 1 and self.limit is not None and self.octets[1] >= self.limit:
            self.limit = None
            self.stall()


class Thin(unittest.TestCase):
    def setUp(self):
        self.cluster = self.enterContext(Cluster("north"))
        self.north = self.cluster.members[0]

    def prepare(self, hold="", name="laptop"):
        """A running node that only dials out, and only through self.proxy."""
        laptop = Member(name, settings=hold)
        self.cluster.members.append(laptop)
        self.proxy = self.cluster.proxies[name, "north"] = Metered(self.north.peers_port)
        self.cluster.proxy(self.north, laptop).cut()
        laptop.init()
        laptop.start()
        return laptop

    def join(self, laptop, *options):
        address = self.cluster.address(laptop, self.north)
        token = self.north.cli("cluster", "invite", "--user", ADA, "--address", address).stdout.strip()
        return laptop.cli("cluster", "join", *options, "--address", self.cluster.address(self.north, laptop), token)

    def reconnect(self, laptop):
        """In one direction only, so that no second link replaces the first."""
        self.proxy.heal()
        self.cluster.wait_for_link(laptop, self.north)

    def append(self, mailbox, *messages, date=None):
        with self.north.reading() as client:
            client.create(mailbox)
            for each in messages:
                self.assertEqual(client.append(mailbox, None, date, each)[0], "OK")

    def idle(self, laptop, messages):
        """Waits until the laptop can list that many messages, and fetches nothing; returns its mailboxes by name."""
        def check():
            status = hold_status(laptop)
            return status["state"] == "idle" and status["thin"] and status["total"]["wanted"] == 0 and \
                status["total"]["headers"] == status["total"]["messages"] == messages and status

        status = until(lambda: f"the laptop is idle: {hold_status(laptop)}", check)
        return {each["mailbox"]: each for each in status["mailboxes"]}

    def read(self, node, uid, section="", mailbox="INBOX"):
        return node.do("FETCH", str(uid), f"(BODY.PEEK[{section}])", mailbox=mailbox)[0][1]

    def passed(self):
        return sum(sum(proxy.octets) for proxy in self.cluster.proxies.values())


class Policy(Thin):
    def test_mistyped_settings_are_named(self):
        self.append("INBOX", message("new"))
        laptop = self.prepare('hold { first = {Inbx, inbox}  skip = "Junk, Trash"  skip += {"Old mail"} }\n')
        self.join(laptop)
        self.idle(laptop, 1)
        said = laptop.cli("hold", "status").stdout
        self.assertIn('first {Inbx, inbox}, skip {"Junk, Trash", "Old mail"}', said)
        self.assertIn('\n\nfirst: no mailbox matches Inbx\nskip: no mailbox matches "Junk, Trash"\n', said)
        laptop.stop()
        conf = laptop.conf.read_text()
        for setting, hint in ("newer = 6M", "6mo"), ("disk = 1.5G", "no fractions"), ("newer = 1.5y", "18mo"):
            laptop.conf.write_text(conf.replace("hold {", f"hold {{ {setting} "))
            self.assertIn(hint, laptop.cli("hold", "status", check=False).stderr)
        laptop.conf.write_text(conf)

    def test_it_fetches_what_the_policy_wants_and_the_rest_on_demand(self):
        large = with_attachment("large", 3 * MB)
        self.append("INBOX", message("new"), large)
        self.append("INBOX", message("old", noise(1, 30 * KB)), date=OLD)
        self.append("Archive/2020", *(message(f"archived {i}", noise(i, 30 * KB)) for i in range(10, 20)))
        laptop = self.prepare("hold { skip = {archive}  smaller = 1 MB }\n")
        self.assertIn("it is the only node", laptop.cli("hold", "status").stdout)
        self.join(laptop)
        held = self.idle(laptop, 13)
        self.assertEqual((held["INBOX"]["complete"], held["Archive/2020"]["complete"]), (1, 0))
        self.assertIn(f"{ADA} Archive/2020 (skipped)\n", laptop.cli("hold", "status").stdout)
        self.assertEqual(len(laptop.names(mailbox="Archive/2020")), 10)
        self.assertEqual(self.read(laptop, laptop.uid_of("large"), "1"), b"The text of large.")
        self.assertLess(self.passed(), 25 * KB)
        for node in self.north, laptop:
            self.assertRegex(node.cli("cluster", "status", check=False).stdout, r"laptop\S* is thin")

        self.cluster.cut(self.north, laptop)
        with laptop.reading() as client:
            kind, said = client.uid("FETCH", str(laptop.uid_of("large")), "(BODY.PEEK[])")
        self.assertEqual((kind, said[0][:13]), ("NO", b"[UNAVAILABLE]"))
        offline = laptop.cli("hold", "fetch", ADA, check=False)
        self.assertEqual(offline.returncode, 1)
        self.assertIn("this node is offline", offline.stderr)

        self.reconnect(laptop)
        self.assertEqual(self.read(laptop, laptop.uid_of("large")), large)
        self.assertRegex(laptop.cli("hold", "fetch", ADA, "archive").stdout, r"fetched (.*) of \1\n")
        held = self.idle(laptop, 13)
        self.assertEqual((held["INBOX"]["complete"], held["Archive/2020"]["complete"]), (2, 10))
        self.assertEqual(laptop.cli("hold", "fetch", ADA, "Nowhere", check=False).returncode, 1)

    def test_it_fetches_in_the_order_of_first_until_the_disk_is_nearly_full(self):
        for mailbox, count in ("Projects", 3), ("Lists", 16), ("INBOX", 3):  # INBOX is the newest
            self.append(mailbox, *(with_attachment(f"{mailbox} {i}", 550 * KB) for i in range(count)), date=OLD)
        laptop = self.prepare("hold { first = {Projects, Lists}  newer = unlimited  disk = 6M }\n")
        self.join(laptop)

        def rests():
            status = hold_status(laptop)
            return status["thin"] and status["state"] == "idle" and status["total"]["headers"] == 22 and \
                {each["mailbox"]: each["complete"] for each in status["mailboxes"]}

        complete = until(lambda: f"the laptop is idle: {hold_status(laptop)}", rests)
        self.assertEqual((complete["Projects"], complete["INBOX"]), (3, 0))
        self.assertIn(complete["Lists"], range(1, 10))
        self.cluster.cut(self.north, laptop)
        self.assertEqual(self.read(laptop, 16, mailbox="Lists"), with_attachment("Lists 15", 550 * KB))

    def test_join_thin_changes_the_configuration_and_removing_hold_undoes_it(self):
        large = with_attachment("large", 2 * MB)
        self.append("INBOX", large, with_attachment("deleted", 2 * MB))
        self.north.do("STORE", "2", "+FLAGS", r"(\Deleted)")
        self.north.do("EXPUNGE", "2")
        laptop = self.prepare()
        before = laptop.conf.read_text()
        self.assertEqual(laptop.cli("cluster", "join", "--thin", "posthorn-wrong", check=False).returncode, 1)
        self.assertEqual(laptop.conf.read_text(), before)
        self.assertIn("Added `hold {}`", self.join(laptop, "--thin").stdout)
        self.assertEqual(self.idle(laptop, 1)["INBOX"]["complete"], 0)
        self.assertLess(self.passed(), 25 * KB)

        laptop.conf.write_text(before)
        laptop.process.send_signal(signal.SIGHUP)
        until("the laptop is no longer thin", lambda: not hold_status(laptop)["thin"])
        self.cluster.cut(self.north, laptop)
        self.assertEqual(self.read(laptop, 1), large)
        laptop.cli("fsck")

    def test_two_thin_nodes_exchange_changes_without_their_server(self):
        self.append("INBOX", message("one", noise(1, 30 * KB)))
        laptops = [self.prepare("hold { skip = {INBOX} }\n", name) for name in ("laptop", "tablet")]
        for each in laptops:
            self.join(each)
            self.idle(each, 1)
            self.cluster.introduce(each, self.north)
        self.cluster.introduce(*laptops)
        self.cluster.wait_for_link(*laptops)
        for each in laptops:
            self.cluster.cut(self.north, each)
        written = message("written", noise(2, 30 * KB))
        with laptops[0].reading() as client:
            client.append("INBOX", None, None, written)
        until("the tablet lists it", lambda: len(laptops[1].do("SEARCH", "ALL")[0].split()) == 2)
        self.cluster.heal_now(laptops[1], self.north)
        self.cluster.heal_now(laptops[0], self.north)

        def arrived():
            with self.north.reading() as client:
                return any(part[1] == written for part in client.uid("FETCH", "1:*", "(BODY.PEEK[])")[1]
                           if isinstance(part, tuple))

        until("the server has it", arrived)


class Traffic(Thin):
    def test_the_text_of_a_large_message_overtakes_attachments(self):
        self.append("INBOX", *(with_attachment(f"wanted {i}", 4 * MB) for i in range(4)))
        self.append("Archive", with_attachment("large", 20 * MB))
        laptop = self.prepare("hold { skip = {Archive}  smaller = 5M }\n")
        self.proxy.rate = 100 * KB  # the attachments would take two minutes
        self.join(laptop)
        until("attachments are under way", lambda: self.passed() > 100 * KB)
        until("INBOX can be listed", lambda: hold_status(laptop)["mailboxes"][0]["headers"] == 4)
        self.assertNotIn("All nodes are in step", laptop.cli("cluster", "status", check=False).stdout)
        self.assertEqual(self.read(laptop, 1, "1", "Archive"), b"The text of large.")
        self.assertGreater(hold_status(laptop)["total"]["wanted"], 0)

    def test_the_text_of_a_large_message_costs_a_second_at_56_kbit(self):
        self.append("Archive", with_attachment("large", 20 * MB))
        laptop = self.prepare("hold { skip = {Archive} }\n")
        self.proxy.rate = 7000
        self.join(laptop)
        self.idle(laptop, 1)
        before = self.passed()
        self.assertEqual(self.read(laptop, 1, "1", "Archive"), b"The text of large.")
        self.assertLess(self.passed() - before, self.proxy.rate)

    def test_an_interrupted_read_continues(self):
        large = with_attachment("large", 4 * MB)
        self.append("INBOX", large)
        laptop = self.prepare("hold {}\n")
        self.join(laptop)
        self.idle(laptop, 1)
        self.proxy.limit = 2 * MB
        reader = threading.Thread(target=laptop.cli, args=("hold", "fetch", ADA), kwargs={"check": False})
        reader.start()
        until("most of it has passed", lambda: self.proxy.limit is None)
        self.cluster.cut(self.north, laptop)
        reader.join()
        self.reconnect(laptop)
        self.assertEqual(self.read(laptop, 1), large)
        self.assertLess(self.passed(), 3 * MB + 700 * KB)

    def test_changes_cost_a_few_bytes_each(self):
        self.append("INBOX", *(message(f"m{i}", noise(i, 4 * KB)) for i in range(320)))
        laptop = self.prepare("hold { skip = {INBOX} }\n")
        self.join(laptop)
        until("the laptop has the mailbox", lambda: hold_status(laptop)["mailboxes"])
        self.assertEqual(len(laptop.names()), 320)  # perhaps before the outlines have come
        self.idle(laptop, 320)
        self.assertLess(self.passed(), 320 * 500, "listing fetches no body")

        before = self.passed()
        self.north.deliver(message("live", noise("live", 40 * KB)))
        self.idle(laptop, 321)
        self.assertLess(self.passed() - before, 10 * KB, "steps name the message")

        laptop.stop()
        self.north.do("STORE", ",".join(str(uid) for uid in range(1, 320, 8)), "+FLAGS", r"(\Seen)")
        self.north.stop()  # forgets its steps
        self.north.start()
        before = self.passed()
        laptop.start()
        until("the flags arrive", lambda: len(laptop.do("SEARCH", "SEEN")[0].split()) == 40)
        self.idle(laptop, 321)
        self.assertLess(self.passed() - before, 15 * KB, "leaves come as deltas, and no outline comes again")
