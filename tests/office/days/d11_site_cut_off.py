"""A cable is cut: for more than a day a site is isolated and keeps working alone."""

from days import DAY_S, linked, queues_empty, says, wait_until_well
from writing import write


def live(world):
    world.unplug(world.south)
    write(world, world.owner, [world.alias], "from the site that is cut off", world.south)
    write(world, world.owner, [*world.outside.people][:2], "to others, from the site that is cut off", world.south)
    write(world, world.owner, [world.alias], "from the other site", world.north)
    write(world, world.sealed, [world.alias], "sealed, from the site that is cut off", world.south)
    says(world.north, "posthorn cluster status", "see below")
    world.go_on(DAY_S + 3600)
    for here, there in ((world.north, world.south), (world.south, world.north)):
        world.health.names(here, "peer-lost", about=there.host)
        says(here, "posthorn cluster status", "has sent nothing for a day", "posthorn cluster remove")
    world.health.names(world.south, "queue-stalled")
    says(world.south, "posthorn queue list", "deferred until")
    world.plug(world.south)
    for other in (world.north, world.west):
        linked(other, world.south)
    world.south.run("posthorn queue retry")
    queues_empty(*world.servers)
    wait_until_well(*world.servers)
