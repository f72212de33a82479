"""Each machine reboots, and then each node is killed, while users send mail at another site."""

from days import linked, mail_goes_on, passed_to, says, wait_until_well
from writing import write


def live(world):
    for site in world.sites:
        other = world.south if site is world.north else world.north
        with mail_goes_on(world, other, interrupted=passed_to(world, site, other)):
            site.run("systemctl stop posthorn")
            world.health.names(site, "not-running")
            if site in world.servers:
                world.health.names(other, "peer-disconnected", about=site.host)
            site.run("systemctl start posthorn")
            linked(site, other)
            site.run("systemctl kill --signal=KILL posthorn")  # systemd starts it again
            says(site, "systemctl show --property=NRestarts posthorn", "NRestarts=1")
            linked(site, other)
        if site in world.servers:
            write(world, world.owner, [world.alias], f"after the restart of {site.name}", site)
    wait_until_well(*world.sites)
