"""All machines are lost, but the backup is on another disk: the site is recreated from it, and no message is missing."""

import archive
from days import inbox, linked, queues_empty, says, wait_until_well
from days.d03_settings import check_settings
from days.d09_thin_laptop import join_thin
from nodes import until
from writing import write

PLACE = "/srv/backup"
CLEAR = ("systemctl kill --signal=KILL posthorn; systemctl stop posthorn; rm -rf /var/lib/posthorn /etc/posthorn;"
         " install -d -o posthorn -g posthorn -m 0700 /var/lib/posthorn && mkdir -p /etc/posthorn")


def keep_backup(site):
    """Returns the key."""
    site.run(f"install -d -o posthorn {PLACE}")
    return site.run(f"posthorn backup init {PLACE}").stdout.splitlines()[-1].strip()


def seen(world, site):
    return {person: inbox(world, person, site) for person in world.people}


def begin_anew(world, site, key):
    site.run(f"posthorn init --name {site.host} --from {PLACE} --key-stdin", given=key + "\n")
    world.start(site)


def live(world):
    site = world.north
    world.health.names(site, "backup-none")
    key = keep_backup(site)
    world.cron.stop()  # mail that arrives after the last backup would be lost
    world.outside.shut("example.com")
    write(world, world.owner, [world.alias, "rosa@example.com"], "in the queue when the backup is made", site)
    says(site, "posthorn queue list", "rosa@example.com  deferred until")
    until("nothing else is under way", lambda: world.ledger.account(world).waiting == 1)
    site.run("posthorn backup run")
    before = seen(world, site)
    for lost in world.sites:
        lost.run(CLEAR)
    begin_anew(world, site, key)
    until("the sender is told that the mail is held", lambda: inbox(world, world.owner, site) != before[world.owner])
    after = seen(world, site)
    validity, [uids] = after[world.owner]
    after[world.owner] = validity, [uids.rpartition(b" ")[0]]  # without that notice
    assert after == before, f"{after} is not {before}"
    archive.check(world, site)
    world.health.names(site, "queue-held")
    world.outside.open("example.com")
    says(site, "posthorn queue list", "rosa@example.com  held since")  # it may have gone out since the backup
    site.run("posthorn queue retry")
    for server in (world.south, world.west):
        world.join(server)
    site.run("posthorn cluster rebalance")
    check_settings(world)
    world.bucket.attach(site)
    join_thin(world)
    world.join(world.laptop, f"--user {world.owner}")
    world.filter_spam(world.south)
    world.publish_domain()
    linked(site, world.south)
    queues_empty(site)
    site.run(f"posthorn backup init {PLACE}")
    site.run("posthorn backup run")
    world.cron.start()
    wait_until_well(*world.sites)
