"""A whole-disk image is restored.  Nobody tells the node."""

import archive
from days import DAY_S, HOUR_S, linked, wait_until_well
from writing import letter, write

DATA = "/var/lib/posthorn"
SCAN_LEN = 200_000  # more than the bucket's cache


def live(world):
    site = world.north
    site.run(f"systemctl stop posthorn && cp -a {DATA} /root/image && systemctl start posthorn")
    linked(site, world.south)
    write(world, world.owner, [world.alias, *world.outside.people], "after the image", site)
    with world.imap(world.owner, site) as client:
        scan = letter(world, world.owner, [world.owner], "a scan that the image lacks", archive.noise("scan", SCAN_LEN))[1]
        assert client.append("INBOX", None, None, scan)[0] == "OK"
    world.bucket.await_upload(site)
    world.go_on(DAY_S)
    # The files keep their identity, as on a restored disk image: only their contents are old.
    site.run(f"systemctl stop posthorn && find {DATA} -mindepth 1 -not -name node.key -delete && cp -a /root/image/. {DATA}")
    site.run("systemctl start posthorn")
    linked(site, world.south)
    world.health.names(site, "rolled-back")
    world.health.names(site, "bucket-read-only")
    site.run("posthorn bucket adopt")
    archive.check(world, site)
    write(world, world.owner, [world.alias], "after it was put back", site)
    world.go_on(DAY_S + HOUR_S)  # the rollback is reported for a day
    wait_until_well(*world.servers)
    site.run("rm -r /root/image")
