"""Compares the state of the users' mail clients with the server's."""

import collections
import concurrent.futures
import time

from ledger import mailboxes
from nodes import SOON_S
from people.person import Trouble, header_of


def settle(people, imap):
    """Returns the discrepancies, once there are none or they have persisted for a while: a node adds the Sent copy half a
    minute after sending.  `imap`: the context of a client that is logged in as the user."""
    end = time.monotonic() + SOON_S
    while True:
        with concurrent.futures.ThreadPoolExecutor() as pool:
            faults = {person: wrong for person, wrong in zip(people, pool.map(lambda one: look(one, imap), people), strict=True)
                      if wrong}
        if not faults or time.monotonic() > end:
            return [f"{person.name}: {line}" for person, wrong in faults.items() for line in wrong]
        people = list(faults)


def look(person, imap):
    """Returns the discrepancies for one user."""
    try:
        person.fetch()
        seen = collections.Counter(person.sees())
    except (Trouble, OSError) as trouble:
        return [str(trouble)]
    with imap(person) as client:
        there = {name.strip('"'): ids(client, name) for name, _ in mailboxes(client, with_shared=True)}
    wanted = person.should_see(there, seen)
    return [f"{message} is seen {seen[message]} times, and {wanted[message]} times there" for message in seen | wanted
            if seen[message] != wanted[message]]


def ids(client, mailbox):
    """Returns {Message-ID: number of copies}."""
    client.select(mailbox, readonly=True)
    parts = client.uid("FETCH", "1:*", "(BODY.PEEK[HEADER.FIELDS (MESSAGE-ID)])")[1]
    return collections.Counter(header_of(part[1])[0] for part in parts if isinstance(part, tuple))
