"""The sealed user deletes all mail in all mailboxes, and wants it restored.  The nodes are healthy, so no check fails."""

import archive
from days import HOUR_S, says
from ledger import mailboxes
from nodes import until


def counts(world, person, site=None):
    """{mailbox: messages}"""
    with world.imap(person, site) as client:
        return {name: int(client.select(name, readonly=True)[1][0]) for name, _ in mailboxes(client)}


def live(world):
    person = world.sealed
    world.go_on(2 * HOUR_S)  # so that there is a state of an hour ago
    before = counts(world, person)
    with world.imap(person, world.south) as client:
        for name in (name for name, messages in before.items() if messages):
            client.select(name)
            client.store("1:*", "+FLAGS.SILENT", "\\Deleted")
            client.expunge()
    assert not any(counts(world, person, world.south).values())
    until("north has heard of it", lambda: not any(counts(world, person).values()))
    says(world.north, f"posthorn deleted {person} --since 1h", "INBOX")
    says(world.north, f"posthorn restore {person} --at 1h --dry-run", "would be restored")
    world.north.run(f"posthorn undelete {person} --since 1h")
    assert counts(world, person) == before, f"{counts(world, person)} is not {before}"
    archive.check(world, world.south)
