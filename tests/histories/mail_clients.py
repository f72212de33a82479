"""What senders and mail clients do in a history.  Each call may be cut off at any moment, and tells the ledger what it saw."""

import contextlib
import imaplib
import re
import smtplib

from case import CLIENT_S
from promises import SUBJECT, Broken

# A lost connection or a temporary refusal: nothing was acknowledged.
CUT_OFF = (OSError, EOFError, imaplib.IMAP4.error, smtplib.SMTPException)
MAILBOXES = ("INBOX", "Archive", "Junk")
WAYS = ("lmtp", "smtp", "imap")


@contextlib.contextmanager
def session(member, user):
    client = member.imap(user)
    try:
        yield client
    finally:
        with contextlib.suppress(OSError):
            client.shutdown()


def require(answer):
    kind, data = answer
    if kind != "OK":
        raise imaplib.IMAP4.error(data)
    return data


@contextlib.contextmanager
def no_bounce(member, letter):
    """A sender gives up after a permanent refusal, so no accident may cause one."""
    try:
        yield
    except (smtplib.SMTPResponseException, smtplib.SMTPRecipientsRefused) as error:
        replies = getattr(error, "recipients", {}).values() or [(error.smtp_code, error.smtp_error)]
        if any(code >= 500 for code, _ in replies):
            raise Broken(f"{member.name} has refused {letter} for good: {error!r}") from None
        raise


class Clients:
    def __init__(self, nodes, ledger):
        self.nodes, self.ledger = nodes, ledger

    def send(self, member, letter, way):
        """Returns once the node has acknowledged the letter."""
        text = letter.text()
        letter.attempts += 1
        letter.sent_to.add(member.name)
        letter.story.append(f"sent to {member.name}")
        if way == "imap":
            with session(member, letter.user) as client:
                answer = require(client.append("INBOX", None, None, text))[0]
            if uid := re.search(rb"APPENDUID (\d+) (\d+)", answer):
                self.ledger.note_uid(member.name, (letter.user, "INBOX", int(uid[1]), int(uid[2])), size=len(text))
        else:
            kind = smtplib.LMTP if way == "lmtp" else smtplib.SMTP
            client = kind("127.0.0.1", member.port[way], "client.example", timeout=CLIENT_S)
            with contextlib.closing(client), no_bounce(member, letter):
                client.sendmail("sender@example.net", [letter.user], text)
        is_single = self.nodes.servers() == [member] or self.nodes.has_logged_late(member, letter.user)
        self.ledger.acknowledge(letter, member.name, way, has_second_copy=not is_single)

    def select(self, member, client, user, mailbox):
        """Returns the places (promises.py) of the mailbox's messages.  Their sizes tell them apart, and need no body."""
        if require(client.select(mailbox))[0] == b"0":
            return []
        uidvalidity = int(client.response("UIDVALIDITY")[1][0])
        places = []
        for line in require(client.uid("FETCH", "1:*", "(RFC822.SIZE)")):
            if line and (size := re.search(rb"RFC822.SIZE (\d+)", line)):
                places.append((user, mailbox, uidvalidity, int(re.search(rb"UID (\d+)", line)[1])))
                self.ledger.note_uid(member.name, places[-1], size=int(size[1]))
        return places

    def fetch(self, client, place, section):
        """Returns None if the node does not return it."""
        kind, data = client.uid("FETCH", str(place[3]), f"(BODY.PEEK[{section}])")
        return next((part[1] for part in data if isinstance(part, tuple)), None) if kind == "OK" else None

    def survey(self, member, user, wants):
        """Lists all mail of the user, and reads the places for which wants(place); returns (all places, those read)."""
        places, read = [], []
        with session(member, user) as client:
            for mailbox in MAILBOXES:
                here = self.select(member, client, user, mailbox)
                places += here
                for place in filter(wants, here):
                    if text := self.fetch(client, place, ""):
                        self.ledger.note_text(member.name, place, text)
                        read.append(place)
        return places, read

    def expunge(self, client, place):
        require(client.uid("STORE", str(place[3]), "+FLAGS.SILENT", "(\\Deleted)"))
        require(client.uid("EXPUNGE", str(place[3])))

    def edit(self, member, user, rng):
        """Flags, moves or deletes one message."""
        with session(member, user) as client:
            if not (places := self.select(member, client, user, "INBOX")):
                return
            place, action = rng.choice(places), rng.choice(("flag", "flag", "move", "delete"))
            if action == "flag":
                require(client.uid("STORE", str(place[3]), "+FLAGS", f"(\\Seen label{rng.randrange(9)})"))
                return
            if not (subject := SUBJECT.search(self.fetch(client, place, "HEADER.FIELDS (SUBJECT)") or b"")):
                return
            letter = self.ledger.letters[subject[1].decode()]
            self.ledger.note_uid(member.name, place, letter=letter)
            if action == "move":
                letter.is_moved = True
                letter.story.append(f"moved at {member.name}")
                require(client.uid("MOVE", str(place[3]), "Archive"))
            elif letter.copies and letter.attempts == 1:  # a retry may rightly bring a deleted message back
                letter.is_deleted = True
                letter.story.append(f"deleted at {member.name}")
                self.expunge(client, place)
                letter.is_expunged = True
