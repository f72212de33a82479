"""Tracks every sent message: for each recipient it must be delivered once, bounce once, or still be queued.

    world.ledger.sent("<1@example.org>", "ada@example.org", ["rosa@example.net"], by="neomutt")
    world.ledger.deleted("<1@example.org>", "rosa@example.net")
    world.ledger.refused("<2@example.org>", "ada@example.org", ["nobody@example.org"], "550 no such user")
    account = world.ledger.account(world)
    account.lost, account.doubled      must be empty

Messages are identified by Message-ID and recipient.  Every mailbox counts, except for users' own sent copies and drafts.
cron chooses no Message-ID, so its messages are identified by their text (cron.py).
"""

import collections
import dataclasses
import email
import email.policy
import json
import re
import threading
import time

from nodes import SOON_S

OWN = {"\\Sent", "\\Drafts"}  # mailboxes whose messages were not delivered there
OUTBOX = "Outbox"
OTHERS = b'"Other Users/'
LISTED = re.compile(rb'\((.*?)\) (?:"."|NIL) (.+)$')


@dataclasses.dataclass
class Entry:
    sender: str
    recipients: frozenset
    by: str = ""
    reason: str = ""  # the reason, if it was rejected at once
    is_acknowledged: bool = True


@dataclasses.dataclass
class Account:
    delivered: int = 0
    bounced: int = 0
    waiting: int = 0
    refused: int = 0
    letters: list = dataclasses.field(default_factory=list)  # (Message-ID, recipient, by, outcome)
    lost: list = dataclasses.field(default_factory=list)  # subset of `letters`
    doubled: list = dataclasses.field(default_factory=list)

    def is_whole(self):
        return not self.lost and not self.doubled

    def __add__(self, other):
        return Account(**{field.name: getattr(self, field.name) + getattr(other, field.name)
                          for field in dataclasses.fields(self)})

    def __str__(self):
        return (f"{self.delivered} delivered, {self.bounced} bounced, {self.waiting} waiting, {self.refused} refused, "
                f"{len(self.lost)} lost, {len(self.doubled)} doubled")


class Ledger:
    def __init__(self):
        self.entries = {}
        self.removed = set()  # (Message-ID, user)
        self.reports = {}  # {(Message-ID, user): [(Message-ID, recipient) that the DSN reports as failed]}
        self.settled = Account()  # of users who have left
        self.lock = threading.Lock()  # users send concurrently

    def sent(self, message_id, sender, recipients, by=""):
        """Records that a server accepted the message for these recipients."""
        self.note(message_id, Entry(sender, frozenset(recipients), by))

    def refused(self, message_id, sender, recipients, reason, by=""):
        """Records that a server rejected the message for these recipients, so it must not be delivered."""
        self.note((message_id, "refused"), Entry(sender, frozenset(recipients), by, reason))

    def interrupted(self, message_id, sender, recipients, by=""):
        """Records that the session ended before the last reply, so the message may be delivered, but only once."""
        self.note(message_id, Entry(sender, frozenset(recipients), by, is_acknowledged=False))

    def deleted(self, message_id, person):
        """Records that the recipient received the message and deleted it permanently."""
        with self.lock:
            self.removed.add((message_id, person))

    def note_reports(self, world):
        """Records the DSNs that users have now, because users may delete them like any other mail."""
        self.reports |= Count(world).reports

    def count(self, world):
        for output in world.cron.outputs() if world.cron else ():
            self.sent(output, world.cron.sender, world.cron.recipients, by="cron")
        count = Count(world, self.removed)
        for gone in self.reports.keys() & self.removed - count.reports.keys():
            count.bounces.update(self.reports[gone])
        return count

    def note(self, key, entry):
        with self.lock:
            old = self.entries.get(key)
            if old:
                entry.recipients |= old.recipients
            self.entries[key] = entry

    def account(self, world, seconds=SOON_S):
        """Returns the tally once it is clean, or after the timeout: mail in transit may briefly be missing, or both delivered
        and queued."""
        end = time.monotonic() + seconds
        while True:
            account = self.count(world).judge(self.entries) + self.settled
            if account.is_whole() or time.monotonic() > end:
                return account

    def settle(self, world, leaver):
        """Settles the mail and bounces of a user who is leaving, because that account cannot be inspected later."""
        count = self.count(world)
        theirs = {}
        for key, entry in self.entries.items():
            everybody = frozenset(world.expand(entry.recipients))
            back = {to for to in everybody if entry.sender == leaver and count.bounces[key, to]}
            theirs[key] = dataclasses.replace(entry, recipients=everybody & {leaver, *back})
            entry.recipients = everybody - theirs[key].recipients
        self.settled += count.judge(theirs)


class Count:
    """Counts messages over all mailboxes, DSNs and queues."""

    def __init__(self, world, removed=()):
        self.world = world
        self.removed = removed
        self.found = collections.Counter()  # (Message-ID, recipient): copies
        self.bounces = collections.Counter()
        self.reports = {}  # as in Ledger
        self.waits = waiting(world)
        for person in (*world.people, world.shared):
            with world.imap(person) as client:
                self.read(person, client)
        for person in world.outside.people:
            with world.outside.imap(person) as client:
                self.read(person, client)

    def read(self, person, client):
        for name, uses in mailboxes(client):
            if uses & OWN or name.strip('"') == OUTBOX:
                continue
            client.select(name, readonly=True)
            for head, number in heads(client):
                message_id = str(head["Message-ID"]).strip()
                if head["X-Cron-Env"]:
                    message_id = client.fetch(number, "(BODY.PEEK[TEXT])")[1][0][1].decode().strip()
                self.found[message_id, person] += 1
                if head.get_content_type() == "multipart/report":
                    self.reports[message_id, person] = failures(client.fetch(number, "(BODY.PEEK[])")[1][0][1])
                    self.bounces.update(self.reports[message_id, person])

    def judge(self, entries):
        account = Account()
        for key, entry in entries.items():
            message_id = key[0] if entry.reason else key
            for recipient in self.world.expand(entry.recipients):
                self.judge_one(account, message_id, recipient, entry)
        return account

    def judge_one(self, account, message_id, recipient, entry):
        at = message_id, recipient
        here, back, waits = self.found[at] or int(at in self.removed), self.bounces[at], at in self.waits
        said = (message_id, recipient, entry.by, f"{here} there, {back} bounced, {'waits' if waits else 'does not wait'}")
        account.letters.append(said)
        if entry.reason:
            account.refused += 1
            if here or back or waits:
                account.doubled.append(said)
        elif here + back + waits > 1:
            account.doubled.append(said)
        elif here + back + waits == 0 and entry.is_acknowledged:
            account.lost.append(said)
        account.delivered += bool(here)
        account.bounced += bool(back)
        account.waiting += bool(waits)


def failures(octets):
    """Returns [(Message-ID, recipient)] that this DSN reports as failed."""
    report = email.message_from_bytes(octets, policy=email.policy.default)
    about = failed = None
    for part in report.walk():
        if part.get_content_type() == "message/delivery-status":
            failed = [str(fields["Final-Recipient"]).partition(";")[2].strip().lower() for fields in part.get_payload()
                      if str(fields["Action"]).lower() == "failed"]
        elif part.get_content_type() == "text/rfc822-headers":
            about = email.message_from_string(part.get_content())["Message-ID"]
        elif part.get_content_type() == "message/rfc822":
            about = part.get_payload(0)["Message-ID"]
    return [(str(about).strip(), recipient) for recipient in failed or ()]


def mailboxes(client, with_shared=False):
    """Returns (name as used in a command, special uses) of the selectable mailboxes."""
    for line in client.list()[1]:
        uses, name = LISTED.match(line).groups()
        if b"\\Noselect" not in uses and b"\\NonExistent" not in uses and (with_shared or not name.startswith(OTHERS)):
            yield name.decode(), set(uses.decode().split())


def heads(client):
    """Returns (some header fields, number) of each message."""
    if client.search(None, "ALL")[1] == [b""]:
        return
    for part in client.fetch("1:*", "(BODY.PEEK[HEADER.FIELDS (MESSAGE-ID CONTENT-TYPE X-CRON-ENV)])")[1]:
        if isinstance(part, tuple):
            yield email.message_from_bytes(part[1]), part[0].split()[0].decode()


def waiting(world):
    """Returns {(Message-ID, recipient)} of all queues, including the external one.  A queue shows no Message-ID of a sealed
    sender, so such mail counts as lost until it has arrived."""
    found = set()
    for site in world.sites:
        for entry in json.loads(site.run("posthorn queue list --json").stdout):
            message = json.loads(site.run(f"posthorn queue show --json {entry['id']}", check=False).stdout or "{}")
            found |= {(message.get("message_id"), to["address"]) for to in message.get("to", ())
                      if to["state"] in ("waits", "held", "dot")}
    return found | world.outside.waiting()
