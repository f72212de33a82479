"""The messages of tests/released/format-3/whole and large, which that release stored whole."""

import json

from case import message
from support.shared_pieces import SIZE, attachment, with_attachment

LARGE = 1_500_000  # bytes
PERIOD = 39 * 57 * 18  # bytes: longer than the window of zlib, and whole lines of base64 at 72 and 76 columns


def repeating(seed, size):
    """Returns an attachment that takes its full size in a pack, and little in an archive."""
    return (attachment(seed, PERIOD) * (size // PERIOD + 1))[:size]


SHARED, SECRET = repeating(1, SIZE), repeating(3, 2 * PERIOD)
ADAS = [*(with_attachment(f"m{i}", SHARED, (72, 76)[i % 2]) for i in range(6)), message("small"),
        with_attachment("secret", SECRET)]
BOBS = with_attachment("bob", SHARED)


def large_mail():
    return [with_attachment(f"m{i}", repeating(2, LARGE)) for i in range(4)]


def split(node, *words):
    return json.loads(node.cli("split", "--json", *words).stdout)


def expunge(node, uid, **where):
    node.do("STORE", str(uid), "+FLAGS", "(\\Deleted)", **where)
    node.do("EXPUNGE", str(uid), **where)
