"""In a partition, a meeting is moved on one side and gets another room on the other, and both sides arrange new ones."""

from days import HOUR_S, linked, queues_empty, wait_until_well
from meetings import Calendar
from support.meetings import at


def live(world):
    meetings, south = world.meetings, world.south
    others = [site for site in world.sites if site is not south]
    uid = meetings.arrange(world.north, world.owner)
    assert not (faults := meetings.faults()), faults
    for other in others:
        world.cut(other, south)
    Calendar(world, world.owner, world.north).move(uid, 30, 15)
    Calendar(world, world.owner, south).change(uid, "LOCATION:Attic", "LOCATION:Cellar")
    meetings.expected[uid] = at(30, 15), "Cellar"
    for site in (world.north, south):
        meetings.arrange(site, world.owner)
    world.go_on(HOUR_S)
    for here, there in ((world.north, south), (south, world.north)):
        world.health.names(here, "peer-disconnected", about=there.host)
    for other in others:
        world.heal(other, south)
    for other in (world.north, world.west):
        linked(other, south)
    world.go_on(HOUR_S)
    queues_empty(*world.servers)
    assert not (faults := meetings.faults()), faults
    wait_until_well(*world.servers)
