"""What the nodes of a history have promised, and the verdict on what they show.  It knows only what clients and logs told it.

Two of the four limits (docs/limits.md) can arise here, and the ledger derives both from the events:

L1  An acknowledged message may be missing if every disk that was promised to hold it has been destroyed or rolled back.
    An acknowledgement promises the disk of that node and of one other.  It promises the first alone if it was logged as
    late or alone, or if that node is the only server.  The product's notice of lost mail may list only such messages.
L2  A UID may be assigned again if a rollback has undone it before the floor had passed it.  If both messages are still
    on some disk with that UID, the merge must take it from both.
"""

import base64
import dataclasses
import email.utils
import hashlib
import math
import random
import re
import threading

SUBJECT = re.compile(rb"^Subject: (letter \d+)\r\n", re.MULTILINE)
LOSS_NOTICE = re.compile(rb"From: Mail system <[^>]+>\r\nTo: <([^>]+)>\r\nSubject: Mail could not be recovered\r\n"
                         rb".*?\r\n\r\n(\d+) messages? \w+ removed", re.DOTALL)
LISTED_SIZE = re.compile(rb"^  received [^,]+, ([\d.]+) (KiB|MiB), in ", re.MULTILINE)
TRACE_MAX = 4096  # bytes of header fields that a node may put in front of a message


class Broken(AssertionError):
    """A promise was broken."""


def floor(age_s):
    """Returns the least UID that a node assigns if it starts when the account is that old (merge.md, "The floor")."""
    return 1.5 * max(age_s, 0) + 16190 * math.sqrt(max(age_s, 0))


@dataclasses.dataclass(eq=False)
class Copies:
    """The disks that must hold a fact: a message, its deletion, or the removal of a user."""

    on: set
    unnamed: bool = False  # one more disk, of any node but `origin`
    origin: str = ""

    def lose(self, node):
        self.on.discard(node)
        self.unnamed &= node == self.origin

    def remain(self):
        return bool(self.on) or self.unnamed


class Letter:
    """A message of about `size` bytes.  Its bytes are made again whenever they are sent."""

    def __init__(self, number, user, size, seed):
        self.subject, self.user, self.size, self.seed = f"letter {number}", user, size, seed
        self.date = email.utils.formatdate()
        self.length, self.digest = 0, b""
        self.story = []        # what happened to it, for the report of a failure
        self.attempts = 0
        self.sent_to = set()   # names of nodes
        self.copies = None     # Copies, once it was acknowledged or all nodes have shown it
        self.is_moved = False  # a client has begun to move it; that outlives a deletion elsewhere in the old mailbox
        self.is_deleted = False  # a client has begun to delete it
        self.is_expunged = False  # … and got its OK
        self.deletion = None   # Copies, once all nodes have shown that it is gone

    def __repr__(self):
        return f"{self.subject} ({self.user}, {self.length} bytes: {'; '.join(self.story)})"

    def text(self):
        rng = random.Random(self.seed)
        content = base64.encodebytes(rng.randbytes(self.size * 57 // 78)).replace(b"\n", b"\r\n")
        head = (f"Received: from client.example.net by mx.example.net id {self.seed}; {self.date}\r\n"
                f"From: <sender@example.net>\r\nTo: <{self.user}>\r\nSubject: {self.subject}\r\nDate: {self.date}\r\n"
                f"Message-ID: <{self.seed}@example.net>\r\nMIME-Version: 1.0\r\n").encode()
        if rng.random() < 0.5:
            text = head + b"\r\n.a dot\r\n" + content
        else:
            text = (head + b'Content-Type: multipart/mixed; boundary="b"\r\n\r\n--b\r\n\r\nAttached.\r\n--b\r\n'
                    b"Content-Type: application/zip\r\nContent-Transfer-Encoding: base64\r\n\r\n" + content + b"--b--\r\n")
        self.length, self.digest = len(text), hashlib.sha256(text).digest()
        return text

    def has_copies(self):
        return self.copies is not None and self.copies.remain()

    def is_due(self):
        """True if every node must show it."""
        return self.has_copies() and not self.is_deleted


def listed_sizes(notice):
    """Returns the least and the greatest size that each line of a notice can stand for, in ascending order."""
    sizes = []
    for number, unit in LISTED_SIZE.findall(notice):
        value, factor = float(number), 1 << (10 if unit == b"KiB" else 20)
        rounding = 0.05 if value < 10 else 0.5
        sizes.append(((value - rounding) * factor, (value + rounding) * factor))
    return sorted(sizes)


class Ledger:
    def __init__(self):
        self.lock = threading.Lock()
        self.letters = {}   # {subject: Letter}
        self.former = set()  # Letters of users that were removed with their mail
        self.named = {}     # {(user, mailbox, UIDVALIDITY, UID): {"size" or "letter": (value, the node that showed it)}}
        self.shown_by = {}  # {such a place: {size: the nodes that have shown it from their present disks}}
        self.unprotected = set()  # places that a rollback has undone before the floor had passed them
        self.lost = {}      # {Letter: its attempts when the last disk that may have held it alone was lost}
        self.acknowledged = self.late = self.excused = 0

    def new_letter(self, user, size, seed):
        with self.lock:
            letter = Letter(len(self.letters) + 1, user, size, seed)
            self.letters[letter.subject] = letter
        return letter

    def acknowledge(self, letter, node, way, has_second_copy):
        with self.lock:
            letter.copies = Copies({node}, has_second_copy, node)
            letter.story.append(f"acknowledged by {node} over {way}{'' if has_second_copy else ', late or alone'}")
            self.acknowledged += 1
            self.late += not has_second_copy

    # Disks.

    def held_by(self, node):
        """Returns what an image of the node's disk is sure to hold, for `lose`."""
        with self.lock:
            return ({letter for letter in self.letters.values() if letter.copies and node in letter.copies.on},
                    {letter for letter in self.letters.values() if letter.deletion and node in letter.deletion.on})

    def lose(self, node, kept=((), ())):
        """The node's disk is destroyed, or replaced by an image that holds `kept`."""
        for nodes_by_size in self.shown_by.values():
            for nodes in nodes_by_size.values():
                nodes.discard(node)
        for letter in self.letters.values():
            was_there = letter.has_copies() if letter.copies else node in letter.sent_to
            if letter.copies and letter not in kept[0]:
                was_due = letter.is_due()
                letter.copies.lose(node)
                self.excused += was_due and not letter.is_due()
            if letter.deletion and letter not in kept[1]:
                letter.deletion.lose(node)
            if was_there and not letter.has_copies() and letter not in self.former:
                self.lost[letter] = letter.attempts

    def places_at(self, node):
        """Returns the places that an image of the node's disk is sure to know, for `above_floor`."""
        with self.lock:
            return {place for place, by_size in self.shown_by.items() if any(node in nodes for nodes in by_size.values())}

    def above_floor(self, kept, ages_s):
        """Returns the places that are not among `kept`, and not below the floor.  `ages_s` is {user: the account's age}."""
        return {place for place in self.shown_by.keys() - kept if place[3] >= floor(ages_s[place[0]])}

    def reused(self):
        return [place for place, nodes_by_size in self.shown_by.items() if len(nodes_by_size) > 1]

    def limits(self):
        """Returns, in words, the limits within which the history was."""
        reused = len(self.reused())
        return ([f"L1, {self.excused} messages lost all promised copies"] * bool(self.excused) +
                [f"L2, {reused} UIDs were assigned again"] * bool(reused))

    def remove_user(self, user):
        for letter in self.letters.values():
            if letter.user == user:
                letter.copies = None
                self.former.add(letter)

    # What nodes show.

    def note_uid(self, node, place, **values):
        """`place` is (user, mailbox, UIDVALIDITY, UID).  Its size, and its letter, must be what they always were."""
        with self.lock:
            known = self.named.setdefault(place, {})
            if "size" in values:
                self.shown_by.setdefault(place, {}).setdefault(values["size"], set()).add(node)
            if place in self.unprotected and len(self.shown_by[place]) > 1:
                if "size" not in values:  # another node may have shown the other message meanwhile
                    return
                if known["size"][0] != values["size"]:
                    known.clear()
            for kind, value in values.items():
                first, shown_by = known.setdefault(kind, (value, node))
                if first != value:
                    raise Broken(f"a UID names two messages: {place} had the {kind} {first} at {shown_by}, "
                                 f"and has {value} at {node}")

    def check_retired(self, node, places):
        """The node has merged all that is left, and lists `places`."""
        for place in set(places).intersection(self.reused()):
            if sum(map(bool, self.shown_by[place].values())) > 1:
                raise Broken(f"{node} has not retired {place}, which named two messages: {self.shown_by[place]}")

    def letter_at(self, place):
        return self.named.get(place, {}).get("letter", (None,))[0]

    def check_notice(self, node, user, count, text):
        """Each message that the notice counts must have the size of another attempt of a lost letter of that user."""
        lengths = sorted(letter.length for letter, times in self.lost.items() if letter.user == user for _ in range(times))
        sizes, unused = listed_sizes(text), iter(lengths)
        is_matched = all(any(least - TRACE_MAX <= length <= most for length in unused) for least, most in sizes)
        if not 0 < count == len(sizes) or not is_matched:
            raise Broken(f"{node} reports the loss of mail that had a copy; only {lengths} bytes had none: {text[:3000]!r}")

    def note_text(self, node, place, text):
        """Checks a message that the node has returned, byte for byte."""
        if (notice := LOSS_NOTICE.match(text)) and notice[1].decode() == place[0]:
            self.check_notice(node, place[0], int(notice[2]), text)
            return
        subject = SUBJECT.search(text, 0, 2 * TRACE_MAX)
        letter = subject and self.letters.get(subject[1].decode())
        if not letter or letter.user != place[0]:
            raise Broken(f"{node} has a message at {place} that nobody sent there: {text[:500]!r}")
        trace = len(text) - letter.length
        if not 0 <= trace <= TRACE_MAX or hashlib.sha256(memoryview(text)[trace:]).digest() != letter.digest:
            raise Broken(f"{node} returns other bytes for {letter}")
        self.note_uid(node, place, letter=letter, size=len(text))

    def missing(self, users, shown):
        return [letter for letter in self.letters.values() if letter.user in users and letter.is_due() and letter not in shown]

    def settle(self, shown):
        """`shown` is {node: the Letters that it has returned without a peer}, and none is `missing`."""
        for letter in self.letters.values():
            holders = {node for node, letters in shown.items() if letter in letters}
            if holders and letter in self.former:
                raise Broken(f"{holders} show mail of the address's former user: {letter}")
            if holders and letter.deletion and letter.deletion.remain() and not letter.is_moved:
                raise Broken(f"deleted mail is back at {holders}: {letter}")
            if holders and letter.attempts == 1:  # it has survived after all, so no later notice may list it
                self.lost.pop(letter, None)
            if holders:
                letter.copies, letter.deletion = Copies(holders), None
            elif letter.is_expunged:
                letter.deletion = Copies(set(shown))
