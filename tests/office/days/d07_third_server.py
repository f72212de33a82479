"""A third server joins, and each user is placed on two of the three (docs/placement.md)."""

import archive
from days import linked, mail_goes_on, wait_until_well
from days.d03_settings import check_settings
from others import DOMAIN
from writing import write_to_all

EXTENDS_SITE = True


def live(world):
    site = world.west
    with mail_goes_on(world, *world.servers):
        world.add_machine(site, world.servers)
        world.join(site)
        linked(site, world.south)
        world.publish_domain()
        site.run(f"posthorn domain set {DOMAIN} --holders 2")
        site.run("posthorn cluster rebalance")
    holders = [site.ask(f"posthorn user where {person} --json")["holders"] for person in world.people]
    assert all(len(names) == 2 for names in holders) and any(site.host in names for names in holders), holders
    check_settings(world)
    write_to_all(world)
    archive.check(world, site)
    wait_until_well(*world.sites)
