"""What the nodes of a history have promised, and the verdict on what they show.  It knows only what clients and logs told it.

An acknowledged message may be missing for one reason only: every disk that was promised to hold it has been destroyed or
rolled back.  An acknowledgement promises the disk of that node and of one other.  It promises the first alone if it was
logged as late or alone, or if that node is the only server.  The product's notice of lost mail may list only
such messages.
"""

import base64
import dataclasses
import email.utils
import hashlib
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

    def remove_user(self, user):
        for letter in self.letters.values():
            if letter.user == user:
                letter.copies = None
                self.former.add(letter)

    # What nodes show.

    def note_uid(self, node, place, **values):
        """`place` is (user, mailbox, UIDVALIDITY, UID).  Its size, and its letter, must be what they always were."""
        with self.lock:
            for kind, value in values.items():
                first, shown_by = self.named.setdefault(place, {}).setdefault(kind, (value, node))
                if first != value:
                    raise Broken(f"a UID names two messages: {place} had the {kind} {first} at {shown_by}, "
                                 f"and has {value} at {node}")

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
