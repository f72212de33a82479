"""A server and a thin node that fetches no bodies, on a clock that the test advances."""

import base64
import json
import random
import unittest

from case import ADA
from nodes import Cluster, Member, until
from support.clock_offset import Later

DAY_S = 86400
NO_BODIES = "hold { smaller = 1 }\n"


def mail(subject, size=3000, attached=False):
    text = base64.encodebytes(random.Random(subject).randbytes(size)).replace(b"\n", b"\r\n")
    kind = b"Content-Type: application/pdf\r\nContent-Transfer-Encoding: base64\r\n" if attached else b""
    return b"Subject: " + subject.encode() + b"\r\n" + kind + b"\r\n" + text


def append(node, octets, mailbox="INBOX"):
    with node.reading(mailbox=mailbox) as client:
        kind, data = client.append(mailbox, None, None, octets)
    assert kind == "OK", data


def expunge(node, subject, mailbox="INBOX"):
    uid = str(node.uid_of(subject, mailbox=mailbox))
    node.do("STORE", uid, "+FLAGS", "(\\Deleted)", mailbox=mailbox)
    node.do("EXPUNGE", uid, mailbox=mailbox)


def bodies(node, mailbox):
    """Empty while one cannot be read."""
    with node.reading(mailbox=mailbox, readonly=True) as client:
        kind, parts = client.uid("FETCH", "1:*", "(BODY.PEEK[])")
    return [part[1] for part in parts if isinstance(part, tuple)] if kind == "OK" else []


def hold_status(node):
    return json.loads(node.cli("hold", "status", "--json").stdout)


def deleted(node):
    return node.cli("deleted", ADA).stdout


class ThinCase(unittest.TestCase):
    def begin(self, server_settings="", thin_settings="", grants=(ADA,), server_data=None):
        self.later = self.enterContext(Later(waits=True))
        self.north = Member("north", settings=server_settings, serve_env=self.later.env)
        self.north.data = server_data or self.north.data
        self.cluster = self.enterContext(Cluster("north", make=lambda _: self.north))
        self.add_laptop(thin_settings, grants)

    def add_laptop(self, settings="", grants=(ADA,)):
        self.laptop = Member("laptop", settings=NO_BODIES + settings, serve_env=self.later.env)
        self.cluster.members.append(self.laptop)
        self.cluster.join(self.laptop, self.north, grants=grants)
        self.cluster.wait_for_link(self.north, self.laptop)
        for node in self.cluster.members:
            until(f"{node.name} knows that the laptop is thin", lambda node=node: self.is_noted_thin(node))

    def is_noted_thin(self, node):
        nodes = json.loads(node.cli("cluster", "status", "--json", check=False).stdout)["nodes"]
        return next(each["thin"] for each in nodes if each["name"].startswith("laptop"))

    def put(self, subject, mailbox="INBOX", **how):
        octets = mail(subject, **how)
        append(self.north, octets, mailbox)
        until(f"the laptop lists {subject}", lambda: subject in self.laptop.names(mailbox=mailbox).values())
        return octets

    def await_receipt(self):
        """The laptop's receipt is newer than the last expunge."""
        def has_receipt():
            self.laptop.statuses()
            log = self.north.cli("log", ADA).stdout
            return "receipt/" in log.split("expunge", 1)[0]

        until("the server has the laptop's receipt", has_receipt)

    def take_away(self, subject, verb="MOVE", mailbox="INBOX"):
        self.laptop.do(verb, str(self.laptop.uid_of(subject, mailbox=mailbox)), "Archive", mailbox=mailbox)

    def meet(self):
        self.cluster.heal_now(self.laptop, self.north)
