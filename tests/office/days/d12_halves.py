"""The cluster is partitioned, and users change the same things on both sides."""

from days import HOUR_S, in_step, linked, says
from nodes import until
from writing import write


def change(world, site, flag, number):
    with world.imap(world.owner, site) as client:
        client.select("INBOX")
        client.store("1", "+FLAGS", flag)
        client.create(f"made-at-{site.name}")
        client.xatom("MOVE", str(number + 1), f"made-at-{site.name}")


def shown(world, site):
    """Returns what a mail client shows of each mailbox."""
    with world.imap(world.owner, site) as client:
        return sorted(client.status(f'"{name}"', "(MESSAGES UIDNEXT UIDVALIDITY UNSEEN)")[1][0]
                      for name in ("INBOX", "made-at-north", "made-at-south"))


def live(world):
    others = [site for site in world.sites if site is not world.south]
    for other in others:
        world.cut(other, world.south)
    for number, (site, flag) in enumerate(((world.north, "\\Flagged"), (world.south, "\\Answered")), 1):
        change(world, site, flag, number)
        write(world, world.owner, [world.alias, *world.outside.people], f"from {site.name}, which is alone", site)
        site.run(f"posthorn alias add sales@example.org {sorted(world.people)[number]}")
        write(world, world.sealed, [world.sealed, world.owner], f"sealed, from {site.name}", site)
    world.go_on(HOUR_S)
    for here, there in ((world.north, world.south), (world.south, world.north)):
        world.health.names(here, "peer-disconnected", about=there.host)
    for other in others:
        world.heal(other, world.south)
    for other in (world.north, world.west):
        linked(other, world.south)
    in_step(world, world.sealed, world.south, world.west)
    until("both show the same", lambda: shown(world, world.north) == shown(world, world.south))
    with world.imap(world.owner) as client:
        client.select("INBOX", readonly=True)
        flags = client.fetch("1", "(FLAGS)")[1][0]
    assert b"\\Flagged" in flags and b"\\Answered" in flags, flags
    for site in world.servers:
        says(site, "posthorn alias list", f"sales@example.org: {', '.join(sorted(world.people)[1:3])}\n")
