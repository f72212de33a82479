"""A clock is a day ahead, then a year behind after a reboot with a dead battery, and is corrected each time."""

from days import DAY_S, HOUR_S, linked, mail_goes_on, queues_empty, says, set_clock, wait_until_well
from writing import write


def live(world):
    site, other = world.north, world.south
    for ahead_s in (DAY_S, -365 * DAY_S):
        world.outside.shut("example.com")
        set_clock(world, site, ahead_s)
        site.run("systemctl restart posthorn")
        linked(site, other)
        write(world, world.owner, ["rosa@example.com"], "on a day that is not today", site)
        says(site, "posthorn queue list", "rosa@example.com  deferred until")
        with mail_goes_on(world, site, other):
            for here in (site, other):
                world.health.names(here, "peer-clock")
                says(here, "posthorn cluster status", "timedatectl")
        world.outside.open("example.com")
        set_clock(world, site, 0)
        world.go_on(HOUR_S)
        write(world, world.owner, [world.owner], "so that the node looks", site)  # it would do so within minutes
        queues_empty(site)
        site.run("systemctl restart posthorn")
        linked(site, other)
        wait_until_well(*world.servers)
