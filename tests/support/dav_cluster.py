"""Clusters that serve calendars and contacts, and what tests of merging ask of them."""

import email
import email.policy
import functools
import re

from nodes import Cluster, Member, until
from support.dav import Dav

DavMember = functools.partial(Member, listeners=("https",))


def dav_cluster(*names, **more):
    return Cluster(*names, make=lambda name: DavMember(name, **more))


def client(node, user):
    return Dav(node, user, node.users[user])


def lines(text):
    """Returns the unfolded content lines."""
    text = text.decode() if isinstance(text, bytes) else text
    return re.sub(r"\r\n[ \t]", "", text).split("\r\n")


def edit(dav, path, **values):
    """Sets properties of the first component that has a UID, as a client does; returns the lines before."""
    stored = dav.get(path)
    before = lines(stored.body)
    new = [f"{name.upper().replace('_', '-')}:{value}" for name, value in values.items() if value is not None]
    names = tuple(f"{name.upper().replace('_', '-')}:" for name in values)
    kept = [line for line in before if not line.startswith(names)]
    at = next(i for i, line in enumerate(kept) if line.startswith("UID:")) + 1
    dav.put(path, "\r\n".join(kept[:at] + new + kept[at:]), {"If-Match": stored.headers["ETag"]})
    return before


def converge(nodes, user, collection):
    """Waits until the nodes have one state of the collection, and returns its texts by name."""
    def states():
        return [client(node, user).sync(collection) for node in nodes]

    until(lambda: f"all nodes agree: {states()}", lambda: all(one == states()[0] for one in states()))
    texts = [client(node, user).multiget(collection, *state.changed) if state.changed else {}
             for node, state in zip(nodes, states(), strict=True)]
    assert all(one == texts[0] for one in texts), texts
    return texts[0]


def conflict_notices(node, user):
    """Returns (text, attachment) of each notice in the user's INBOX."""
    with node.reading(user, readonly=True) as imap:
        uids = imap.uid("SEARCH", "ALL")[1][0].split()
        mails = [email.message_from_bytes(imap.uid("FETCH", uid, "(BODY.PEEK[])")[1][0][1], policy=email.policy.default)
                 for uid in uids]
    return [(mail.get_payload(0).get_content(), mail.get_payload(1).get_payload(decode=True).decode())
            for mail in mails if mail["Subject"].startswith("Conflicting changes: ")]
