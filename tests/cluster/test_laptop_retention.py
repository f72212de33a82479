"""A limited node cannot make the servers lose mail, and its removal lists the filters that it has changed."""

import base64
import json
import random

from case import ADA, message
from nodes import Member, until
from support.clock_offset import Later
from support.laptop_case import LaptopCase
from support.thin_case import expunge

DAY_S = 86400


def deleted(node):
    return sorted(each["subject"] for each in json.loads(node.cli("deleted", ADA, "--json").stdout))


def with_attachment(subject, size):
    body = base64.encodebytes(random.Random(subject).randbytes(size)).replace(b"\n", b"\r\n")
    return f"Subject: {subject}\r\nContent-Transfer-Encoding: base64\r\n\r\n".encode() + body


class Retention(LaptopCase):
    def test_its_configuration_and_clock_do_not_shorten_retention(self):
        later = self.enterContext(Later())
        self.begin(Member("laptop", settings="keep_deleted = 0\n", serve_env=later.env), "north")
        self.deliver("online", "offline", "filed")
        with self.laptop.reading() as client:
            client.create("Plans")
        self.laptop.do("MOVE", str(self.laptop.uid_of("filed")), "Plans")
        expunge(self.laptop, "online")
        until("north retains it", lambda: deleted(self.north) == ["online"])
        self.cluster.settle()
        self.cluster.cut(self.laptop, self.north)
        later.set_wrong(-400 * DAY_S)
        expunge(self.laptop, "offline")
        with self.laptop.reading() as client:
            client.delete("Plans")
        self.north.deliver(message("meanwhile"))
        self.cluster.heal_now(self.laptop, self.north)
        until("north retains all", lambda: deleted(self.north) == ["filed", "offline", "online"])
        self.cluster.check_refs()
        self.north.cli("undelete", ADA, "--since", "1h")
        self.cluster.settle(messages=4)
        self.north.cli("fsck")

        refused = self.laptop.cli("purge", ADA, "INBOX", "1:99", check=False)
        self.assertEqual(refused.returncode, 1)
        self.assertIn("run the command on north.example.org", refused.stderr)


class Removal(LaptopCase):
    def test_large_offline_changes_arrive_and_removal_lists_its_filters(self):
        self.begin(Member("laptop"), "north")
        self.north.cli("sieve", "put", ADA, "harmless", given="keep;\n")
        self.cluster.cut(self.laptop, self.north)
        self.laptop.deliver(*(with_attachment(f"large {i}", 3 << 20) for i in range(4)))
        self.laptop.cli("sieve", "put", ADA, "theft", given='require "vacation";\n'
                        'if true { redirect "thief@example.net"; }\nvacation "gone";\n')
        self.laptop.cli("sieve", "activate", ADA, "theft")
        self.cluster.heal_now(self.laptop, self.north)
        self.cluster.settle(messages=4)
        until("north has the active script", lambda: "thief@" in self.north.cli("sieve", "get", ADA, check=False).stdout)
        self.assertNotIn("state-amended", self.north.log())
        self.north.cli("fsck")

        [found] = json.loads(self.north.cli("cluster", "remove", "laptop", "--json").stdout)["filters"]
        del found["time"]
        self.assertEqual(found, {"user": ADA, "script": "theft", "active": True, "edited": True, "activated": True,
                                 "forwards": ["thief@example.net"], "vacation": True})

    def test_removal_names_a_script_that_was_only_activated(self):
        self.begin(Member("laptop"), "north")
        self.north.cli("sieve", "put", ADA, "old", given='redirect "former@example.net";\n')
        until("the laptop has it", lambda: "old" in self.laptop.cli("sieve", "list", ADA).stdout)
        self.laptop.cli("sieve", "activate", ADA, "old")
        until("north knows", lambda: self.north.cli("sieve", "get", ADA, check=False).returncode == 0)
        self.assertRegex(self.north.cli("cluster", "remove", "laptop").stdout,
                         rf"{ADA}  old  active.*, forwards to former@example.net\n")
