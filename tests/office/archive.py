"""The old mail that three users bring along.  It is sealed, put in a bucket, moved and restored, and must not change."""

import base64
import random

FOLDER = "Letters"  # which no user changes
SENDER = "friend@example.net"
LETTERS = 20  # in each folder
LETTER_LEN = 4000  # large enough for the bucket


def noise(seed, length):
    """Returns a text that compresses to about `length` bytes."""
    return base64.encodebytes(random.Random(seed).randbytes(length)).decode()


def owners(world):
    return [world.owner, world.traveller, world.sealed]


def letters(person, folder=FOLDER):
    """Returns {Message-ID: text}."""
    ids = (f"<{number}.{folder}.{person}.old>" for number in range(LETTERS))
    return {message_id: (f"From: {SENDER}\nTo: {person}\nSubject: old letter {number}\n"
                         f"Date: Sun, 22 Nov 2020 10:00:{number:02} +0100\nMessage-ID: {message_id}\n\n"
                         f"{noise(message_id, LETTER_LEN)}") for number, message_id in enumerate(ids)}


def fetch(world, person, site):
    """Returns imaplib's result of fetching the whole folder."""
    with world.imap(person, site) as client:
        client.select(FOLDER, readonly=True)
        return client.fetch("1:*", "(BODY.PEEK[])")


def check(world, site, people=()):
    """Asserts that the site serves the old mail of these users, or of all, unchanged."""
    for person in people or owners(world):
        status, parts = fetch(world, person, site)
        assert status == "OK", f"{person} at {site.name}: {parts[-1]}"
        found = sorted(part[1].decode().replace("\r\n", "\n") for part in parts if isinstance(part, tuple))
        assert found == sorted(letters(person).values()), f"the {len(found)} old letters of {person} at {site.name} differ"
