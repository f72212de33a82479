"""The laptops are offline for three weeks.  Their users return with messages written while travelling."""

import archive
from days import DAY_S, HOUR_S, in_step, linked, queues_empty, wait_until_well
from writing import write


def live(world):
    users = ((world.owner, world.laptop), (world.traveller, world.notebook), (world.sealed, world.notebook))
    for laptop in world.laptops:
        world.unplug(laptop)
    for person, laptop in users:
        write(world, person, [world.alias, "rosa@example.net"], "written on the way", laptop)
    world.go_on(HOUR_S)
    for laptop in world.laptops:
        world.health.names(laptop, "offline")
        laptop.run("systemctl stop posthorn")
    for week in range(3):
        write(world, "rosa@example.net", [world.alias], f"week {week}")
        world.go_on(7 * DAY_S)
    wait_until_well(*world.servers)  # an offline laptop needs no action
    for laptop in world.laptops:
        world.plug(laptop)
        laptop.run("systemctl start posthorn")
        linked(laptop, world.north)
    queues_empty(*world.laptops)
    for person, laptop in users:
        in_step(world, person, laptop, world.north)
    archive.check(world, world.notebook, [world.traveller, world.sealed])
    wait_until_well(*world.sites)
