"""A running server's clock jumps a year ahead, and stays so across a restart.  Nothing expires or bounces."""

import archive
from days import DAY_S, HOUR_S, linked, mail_goes_on, queues_empty, says, set_clock, wait_until_well
from writing import write

OLD_SUBJECT = "in the trash before the clock jumps"


def fill_trash(world):
    """Leaves one message in Trash, and one that can be undeleted."""
    with world.imap(world.owner) as client:
        for _ in range(2):
            assert client.append("Trash", None, None, f"Subject: {OLD_SUBJECT}\r\n\r\nHello.\r\n".encode())[0] == "OK"
        client.select("Trash")
        client.store(in_trash(client)[0], "+FLAGS.SILENT", "\\Deleted")
        client.expunge()


def in_trash(client):
    client.select("Trash")
    return client.search(None, "SUBJECT", f'"{OLD_SUBJECT}"')[1][0].split()


def live(world):
    site, other = world.north, world.south
    fill_trash(world)
    world.outside.shut("example.com")
    write(world, world.owner, ["rosa@example.com"], "queued before the clock jumps", site)
    says(site, "posthorn queue list", "rosa@example.com  deferred until")
    set_clock(world, site, 365 * DAY_S)
    world.health.names(site, "clock-jumped")
    site.run("systemctl restart posthorn")
    linked(site, other)
    with mail_goes_on(world, *world.servers):
        for here in world.servers:
            world.health.names(here, "peer-clock")
        world.health.names(site, "clock-jumped")
        archive.check(world, site)  # the bucket refuses requests with such a date, so other servers step in
    set_clock(world, site, 0)
    world.outside.open("example.com")
    world.go_on(HOUR_S)
    queues_empty(*world.servers)
    with world.imap(world.owner) as client:
        assert len(in_trash(client)) == 1, "Trash has expired"
    says(site, f"posthorn deleted {world.owner}", OLD_SUBJECT)
    wait_until_well(*world.sites)
