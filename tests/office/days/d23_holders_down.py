"""Two servers are down at once, so a user has no holder.  Mail is spooled; a sealed user's waits at its sender."""

from days import HOUR_S, linked, queues_empty, wait_until_well
from writing import write


def outage(world, survivor, person):
    """`survivor` holds the owner of the laptop, but not `person`."""
    down = [site for site in world.servers if site is not survivor]
    for site in down:
        site.run("systemctl stop posthorn")
    write(world, "rosa@example.net", [person], "from outside, while the holders are down")
    write(world, world.owner, [person], "from a colleague, while the holders are down", survivor)
    world.go_on(2 * HOUR_S)
    for site in down:
        world.health.names(survivor, "peer-disconnected", about=site.host)
    world.health.names(survivor, "queue-stalled" if person == world.sealed else "queue-spooled")
    for site in down:
        site.run("systemctl start posthorn")
        linked(survivor, site)
    world.go_on(HOUR_S)
    queues_empty(*world.servers)


def live(world):
    outage(world, world.south, world.traveller)
    outage(world, world.north, world.sealed)
    wait_until_well(*world.sites)
