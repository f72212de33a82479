"""After a mistake, yesterday's data directory is restored.  The node detects the restore and recovers the newer data."""

import archive
from days import DAY_S, linked, logs, says, wait_until_well
from writing import write

DATA = "/var/lib/posthorn"


def live(world):
    site = world.south
    site.run(f"systemctl stop posthorn && cp -a {DATA} /root/backup && systemctl start posthorn")
    linked(site, world.north)
    write(world, world.owner, [world.alias, *world.outside.people], "after the backup", site)
    world.go_on(DAY_S)
    site.run(f"systemctl stop posthorn && rm -r {DATA} && cp -a /root/backup {DATA} && systemctl start posthorn")
    logs(site, "lane-lost")
    linked(site, world.north)
    world.health.names(site, "bucket-read-only")
    site.run("posthorn bucket adopt")
    archive.check(world, site)
    write(world, world.owner, [world.alias], "after it was copied back", site)
    wait_until_well(*world.servers)
    says(site, "posthorn fsck", "no damage found")
    site.run("rm -r /root/backup")
