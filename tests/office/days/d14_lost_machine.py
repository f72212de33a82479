"""A machine is lost with its disk, and a new one replaces it."""

import archive
from days import in_step, linked, mail_goes_on, place, wait_until_well


def live(world):
    site = world.south
    with mail_goes_on(world, world.north):
        site.run("systemctl kill --signal=KILL posthorn; systemctl stop posthorn; rm -rf /var/lib/posthorn /etc/posthorn")
        world.health.names(world.north, "peer-disconnected", about=site.host)
        world.north.run(f"posthorn cluster remove {site.name}")
        site.run("install -d -o posthorn -g posthorn -m 0700 /var/lib/posthorn && mkdir -p /etc/posthorn")
        world.join(site)
        world.filter_spam(site)
        linked(world.north, site)
        world.bucket.attach(site)
        world.north.run("posthorn cluster rebalance")
        place(world, world.owner, world.north, site)
        place(world, world.traveller, world.north, world.west)
        place(world, world.sealed, site, world.west)
    for person in world.people:
        in_step(world, person, *world.servers)
    archive.check(world, site)
    wait_until_well(*world.sites)
