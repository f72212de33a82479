"""Three users are moved between servers, while mail arrives.  Their mail clients need to download nothing again.

The later days rely on where they end up: each server holds two of the three.
"""

import archive
from days import mail_goes_on, place, wait_until_well

EXTENDS_SITE = True


def archive_uids(world, person):
    with world.imap(person) as client:
        client.select(archive.FOLDER, readonly=True)
        return client.response("UIDVALIDITY")[1], client.uid("FETCH", "1:*", "(RFC822.SIZE)")[1]


def live(world):
    north, south, west = world.servers
    before = [archive_uids(world, person) for person in archive.owners(world)]
    with mail_goes_on(world, *world.servers):
        place(world, world.sealed, north, south)
        place(world, world.sealed, south, west)
        place(world, world.owner, north, south)
        place(world, world.traveller, north, west)
    assert [archive_uids(world, person) for person in archive.owners(world)] == before
    for site in world.servers:
        archive.check(world, site)
    wait_until_well(*world.sites)
