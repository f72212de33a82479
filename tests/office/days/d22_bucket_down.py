"""The bucket is down for some hours.  Mail keeps arriving, and older mail is read from a server that has it on disk."""

import archive
from days import HOUR_S, mail_goes_on, says, wait_until_well


def live(world):
    servers = (world.north, world.south)  # west has no bucket
    world.bucket.shut()
    world.go_on(HOUR_S)
    with mail_goes_on(world, *world.servers):
        for site in servers:
            world.health.names(site, "bucket-failing")
            archive.check(world, site, [world.traveller, world.sealed])
    world.bucket.open()
    world.go_on(HOUR_S)
    for site in servers:
        world.bucket.await_upload(site)
        site.run("posthorn bucket check")
        says(site, "posthorn fsck", "no damage found")
        archive.check(world, site)
    wait_until_well(*world.servers)
