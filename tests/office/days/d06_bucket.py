"""Both servers move their older mail to a bucket."""

import archive
from bucket import Bucket
from days import mail_goes_on, wait_until_well

EXTENDS_SITE = True


def live(world):
    world.bucket = Bucket(world.outside.site)
    with mail_goes_on(world, *world.servers):
        for site in world.servers:
            world.bucket.attach(site)
            world.bucket.await_upload(site)
    for site in world.servers:
        site.run("posthorn bucket check")
        archive.check(world, site)
    wait_until_well(*world.servers)
