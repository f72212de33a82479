"""One domain is unreachable for two days; another rejects mail permanently.  The senders are notified of both."""

from days import DAY_S, HOUR_S, queues_empty, says, wait_until_well
from nodes import until
from writing import write


def subjects(world, person):
    with world.imap(person) as client:
        client.select("INBOX", readonly=True)
        parts = client.fetch("1:*", "(BODY.PEEK[HEADER.FIELDS (SUBJECT)])")[1]
    return [part[1].decode().strip() for part in parts if isinstance(part, tuple)]


def live(world):
    world.outside.shut("example.com")
    sender = world.sealed
    write(world, sender, ["rosa@example.com"], "to a domain that is away", world.south)
    write(world, sender, ["nobody@example.net"], "to somebody who is not there", world.south)
    says(world.north, f"posthorn queue list {sender}", "rosa@example.com  deferred until")
    for _ in range(2 * DAY_S // (8 * HOUR_S)):
        world.go_on(8 * HOUR_S)
    world.health.names(world.south, "queue-stalled")
    until("the sender knows", lambda: {"Subject: Delivery delayed: to a domain that is away",
                                       "Subject: Not delivered: to somebody who is not there"} <= set(subjects(world, sender)))
    world.outside.open("example.com")
    world.south.run("posthorn queue retry")
    queues_empty(world.south)
    wait_until_well(*world.servers)
