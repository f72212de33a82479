"""A thin node stays within `hold { disk }`, and drops nothing that no server has."""

import base64
import imaplib
import os
import random
import signal
import threading
import time
import unittest

from case import ADA, message
from nodes import Cluster, Member, until
from support.corruption import damage_objects, git, message_id
from support.thin_case import hold_status

KB = 1024
MB = KB * KB
BOUND = 6 * MB
EVICTION_S = 20  # for which a read waits
EXCEEDED = "hold-disk-exceeded"


def hold(disk="6M", more=""):
    return f"hold {{ disk = {disk}  smaller = 100M  {more} }}\n"


def with_file(subject, attachment=None, size=400 * KB):
    """A message whose incompressible attachment depends only on `attachment`, by default the subject."""
    encoded = base64.encodebytes(random.Random(attachment or subject).randbytes(size)).replace(b"\n", b"\r\n")
    return (f"From: <sender@example.net>\r\nSubject: {subject}\r\nMIME-Version: 1.0\r\n"
            "Content-Type: multipart/mixed; boundary=b\r\n\r\n--b\r\nContent-Type: text/plain\r\n\r\n"
            f"The text of {subject}.\r\n--b\r\nContent-Type: application/pdf\r\n"
            "Content-Transfer-Encoding: base64\r\n\r\n").encode() + encoded + b"--b--\r\n"


def append(node, *messages, mailbox="INBOX", age_s=None):
    with node.reading() as client:
        for each in messages:
            date = imaplib.Time2Internaldate(time.time() - age_s) if age_s else None
            kind, said = client.append(mailbox, None, date, each)
            assert kind == "OK", said


def read(node, subject, mailbox="INBOX"):
    """The message, or None if it is not available."""
    with node.reading(mailbox=mailbox) as client:
        uid = next(uid for uid, name in node.names(mailbox=mailbox).items() if name == subject)
        kind, data = client.uid("FETCH", str(uid), "(BODY.PEEK[])")
    return data[0][1] if kind == "OK" else None


def disk_use(node):
    """As du counts it.  Files come and go meanwhile."""
    used = 0
    for folder, _, files in os.walk(node.data):
        for name in files:
            try:
                used += os.lstat(os.path.join(folder, name)).st_blocks * 512
            except FileNotFoundError:
                return disk_use(node)
    return used


class ThinDisk(unittest.TestCase):
    def setUp(self):
        self.cluster = self.enterContext(Cluster("north"))
        self.north = self.cluster.members[0]

    def join(self, settings):
        self.laptop = Member("laptop", settings=settings)
        self.cluster.members.append(self.laptop)
        self.cluster.join(self.laptop, self.north, grants=(ADA,))
        self.cluster.wait_for_link(self.laptop, self.north)

    def passed(self):
        return sum(sum(proxy.octets) for proxy in self.cluster.proxies.values())

    def reload(self, settings):
        self.laptop.settings = settings
        self.laptop.write_conf()
        self.laptop.process.send_signal(signal.SIGHUP)

    def wait_until_within(self, bound=BOUND):
        until(lambda: f"{disk_use(self.laptop)} bytes are within {bound}: {hold_status(self.laptop)}",
              lambda: disk_use(self.laptop) <= bound and EXCEEDED not in self.laptop.health())

    def wait_until_idle(self, messages, complete=0):
        def is_idle():
            status = hold_status(self.laptop)
            return (status["thin"] and status["state"] == "idle" and status["total"]["headers"] == messages
                    and status["total"]["complete"] >= complete)

        until(lambda: f"the laptop is idle: {hold_status(self.laptop)}", is_idle)

    def test_it_stops_fetching_near_the_bound_and_drops_the_longest_unread(self):
        for i in range(24):
            append(self.north, with_file(f"old {i}"), age_s=(30 - i) * 86400)
        self.join(hold())
        self.wait_until_idle(24, complete=8)  # from "old 16" on
        self.assertLess(self.passed(), BOUND)

        for i in range(8):
            self.assertEqual(read(self.laptop, f"old {i}"), with_file(f"old {i}"))
        until("bodies are dropped", lambda: "bodies-dropped" in self.laptop.log())
        self.wait_until_within()
        self.assertRegex(self.laptop.cli("hold", "status").stdout, r"disk: [\d.]+ MiB in use")

        passed = self.passed()
        self.assertEqual(self.laptop.stop(), 0)
        self.laptop.start()
        self.wait_until_idle(24)
        self.assertLess(self.passed() - passed, MB)

        self.cluster.cut(self.laptop, self.north)
        self.assertEqual(read(self.laptop, "old 7"), with_file("old 7"))
        self.assertIsNone(read(self.laptop, "old 16"))
        self.laptop.cli("fsck")
        self.assertEqual(self.laptop.stop(), 0)
        self.laptop.cli("checkpoint")
        git(self.laptop, "fsck")
        self.assertIn("Op: ", git(self.laptop, "log", f"refs/mail/{ADA}"))

    def test_hold_fetch_fails_if_the_mail_does_not_stay_and_small_mail_survives_it(self):
        append(self.north, *(with_file(f"new {i}", size=100 * KB) for i in range(20)))
        append(self.north, with_file("large", size=4 * MB), mailbox="Archive", age_s=200 * 86400)
        self.join(hold())
        self.wait_until_idle(21, complete=20)
        fetch = self.laptop.cli("hold", "fetch", ADA, check=False)
        self.assertEqual(fetch.returncode, 1, fetch.stdout)
        self.assertIn("dropped again", fetch.stderr)
        self.wait_until_within()
        self.wait_until_idle(21, complete=20)

    def test_small_mail_survives_the_read_of_a_message_that_does_not_fit(self):
        append(self.north, *(with_file(f"small {i}", size=50 * KB) for i in range(20)), age_s=2 * 86400)
        append(self.north, with_file("large", size=BOUND), age_s=200 * 86400)
        self.join(hold())
        self.wait_until_idle(21, complete=20)
        self.assertEqual(read(self.laptop, "large"), with_file("large", size=BOUND))
        until("it is dropped", lambda: (hold_status(self.laptop)["disk"] or {}).get("dropped_bytes", 0) >= BOUND)
        self.wait_until_idle(21, complete=20)

    def damage_the_server(self):
        self.assertEqual(self.north.stop(), 0)
        (self.north.data / "damaged").write_bytes(b"\1" * 20)  # the id of an object that cannot be read
        self.north.start()

    def test_reads_far_above_the_bound_wait_for_an_eviction_but_not_for_ever(self):
        append(self.north, with_file("large", size=MB * 3), with_file("next"), age_s=200 * 86400)
        self.damage_the_server()  # so no eviction helps
        self.join(hold("2M"))
        self.wait_until_idle(2)
        began = time.monotonic()
        self.assertIsNotNone(read(self.laptop, "large"))
        self.assertEqual(read(self.laptop, "next"), with_file("next"))
        self.assertGreater(time.monotonic() - began, EVICTION_S - 1)

    def test_nothing_is_dropped_while_the_server_knows_of_damage(self):
        append(self.north, with_file("large", size=BOUND))
        self.damage_the_server()
        self.join(hold())
        self.wait_until_idle(1)
        self.assertIsNotNone(read(self.laptop, "large"))
        until("the laptop warns", lambda: self.laptop.health().get(EXCEEDED))
        self.assertEqual(hold_status(self.laptop)["disk"]["dropped_bytes"], 0)
        self.north.cli("fsck")
        self.wait_until_within()

    def test_a_server_reads_its_copy_and_repairs_it_before_a_body_is_dropped(self):
        small = with_file("small", size=20 * KB)
        append(self.north, small, age_s=86400)
        append(self.north, with_file("large", size=MB))
        self.join(hold("100M"))
        self.wait_until_idle(2)
        self.north.cli("checkpoint")
        self.assertEqual(self.north.stop(), 0)
        damage_objects(self.north, message_id(self.north, ADA, 1))
        self.north.start()
        self.cluster.wait_for_link(self.laptop, self.north)
        self.reload(hold("64K"))
        until("the laptop drops both", lambda: (hold_status(self.laptop)["disk"] or {}).get("dropped_bytes", 0) > MB)
        self.assertEqual(self.laptop.stop(), 0)
        self.assertEqual(read(self.north, "small"), small)

    def append_until_killed(self, batch, acknowledged, chance):
        """Appends messages whose attachments the server has in older ones, and others."""
        enough = threading.Event()

        def work():
            try:
                for i in range(6):
                    subject = f"offline {batch}.{i}"
                    text = with_file(subject, f"old {2 * batch + i}" if i < 2 else None)
                    append(self.laptop, text)
                    acknowledged[subject] = text
                    if i == 2:
                        enough.set()
            except (OSError, imaplib.IMAP4.error):
                pass  # killed
            finally:
                enough.set()

        thread = threading.Thread(target=work)
        thread.start()
        enough.wait()
        time.sleep(chance.random() / 4)  # any moment will do
        self.laptop.kill()
        thread.join()
        self.laptop.start()

    def test_what_is_appended_offline_survives_the_bound_and_kills(self):
        chance, acknowledged = random.Random(), {}
        append(self.north, *(with_file(f"old {i}") for i in range(10)))
        self.north.deliver(message("expunged"))
        self.north.do("STORE", str(self.north.uid_of("expunged")), "+FLAGS", "(\\Deleted)")
        self.north.do("EXPUNGE", "1:*")
        self.join(hold())
        self.wait_until_idle(10, complete=8)
        self.cluster.cut(self.laptop, self.north)
        for batch in range(3):
            self.append_until_killed(batch, acknowledged, chance)
        self.assertGreaterEqual(len(acknowledged), 9)
        acknowledged["large"] = with_file("large", size=BOUND)
        append(self.laptop, acknowledged["large"])
        finding = until("the laptop warns", lambda: self.laptop.health().get(EXCEEDED))
        self.assertIn("connect this node to a server", finding["fix"])

        self.cluster.heal(self.laptop, self.north)
        self.laptop.cli("cluster", "address", "north", self.cluster.address(self.laptop, self.north))
        time.sleep(chance.random() * 2)  # perhaps while it sends, or drops bodies
        self.laptop.kill()
        self.laptop.start()
        until("all has arrived", lambda: acknowledged.keys() <= set(self.north.names().values()))
        self.wait_until_within()
        self.laptop.cli("fsck")
        self.cluster.cut(self.laptop, self.north)
        for subject, text in acknowledged.items():
            self.assertEqual(read(self.north, subject), text)
        self.assertIn("expunged", self.north.cli("deleted", ADA).stdout)

    def test_a_full_laptop_becomes_thin_and_full_again(self):
        append(self.north, with_file("wanted"))
        append(self.north, *(with_file(f"archived {i}") for i in range(4)), mailbox="Archive")
        self.join("")
        self.cluster.settle(messages=5)
        self.reload(hold("50M", "skip = {Archive}"))
        until(lambda: f"Archive is dropped: {hold_status(self.laptop)}",
              lambda: (hold_status(self.laptop)["total"] or {}).get("complete") == 1)

        self.reload(hold("64K"))
        finding = until("the laptop warns", lambda: self.laptop.health().get(EXCEEDED))
        self.assertIn("raise hold { disk }", finding["fix"])
        self.reload(hold("5M", "skip = {Archive}"))
        self.wait_until_within(5 * MB)

        self.reload("")
        until("it has all mail", lambda: not (self.laptop.data / "promisor").exists())
        self.cluster.cut(self.laptop, self.north)
        self.assertEqual(read(self.laptop, "archived 3", "Archive"), with_file("archived 3"))
        self.laptop.cli("fsck")
        self.assertEqual(self.laptop.stop(), 0)
        self.laptop.cli("checkpoint")
        git(self.laptop, "rev-list", "--objects", "--all")  # fails if an object is missing
