"""The nodes are upgraded one by one (docs/upgrade.md), while users send mail at old and new ones."""

import archive
from days import in_step, inbox, linked, mail_goes_on, says, wait_until_well
from writing import write, write_to_all

EXTENDS_SITE = True


def process(site):
    return site.machine.shown("MainPID")


def version(site):
    return site.run("posthorn version").stdout


def checksum(site):
    """Of the running program."""
    return site.run(f"cksum </proc/{process(site)}/exe").stdout


def upgrade(world, site, other):
    before = process(site)
    assert not world.older or version(site).startswith("posthorn 1.1.0"), version(site)
    old = checksum(site)
    with mail_goes_on(world, other):
        world.install(site)
        if not world.package:
            site.run("systemctl restart posthorn")
        assert process(site) != before, "the package has not restarted the node"
        linked(site, other)
    assert not world.older or checksum(site) != old, "the old program is still running"


def live(world):
    validity, _ = inbox(world, world.owner, world.north)
    for site, other in ((world.south, world.north), (world.north, world.south), (world.laptop, world.north)):
        upgrade(world, site, other)
        write_to_all(world)
        write(world, world.owner, [world.alias, "rosa@example.net"], f"after the upgrade of {site.name}", world.laptop)
        in_step(world, world.owner, *world.sites)
    for site in world.servers:
        says(site, "posthorn cluster status", "format 6")
        archive.check(world, site)
    assert inbox(world, world.owner, world.north)[0] == validity, "mail clients would download all mail again"
    world.publish_domain()
    wait_until_well(*world.sites)
