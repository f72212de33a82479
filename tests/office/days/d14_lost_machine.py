"""A machine is lost with its disk while users send mail through it, and a new one replaces it."""

import concurrent.futures
import contextlib
import itertools
import sys

import archive
from days import in_step, linked, mail_goes_on, passed_to, place, wait_until_well
from nodes import until
from writing import write

SENDERS = 4
ACKNOWLEDGED = 20  # messages, before the machine is lost
LENGTHS = (100, 10_000, 100, 300_000)


def keep_sending(world, site, sent):
    """Ends when the site is gone.  The ledger gets every message that it has acknowledged."""
    with contextlib.suppress(OSError):
        for length in itertools.cycle(LENGTHS):
            text = archive.noise(f"load {len(sent)}", length)
            sent.append(write(world, world.owner, [world.owner, world.traveller, world.sealed], "under load", site, text))


def acknowledged_alone(site):
    """Returns the log lines that say that mail was acknowledged without its second copy."""
    lines = site.run("journalctl --unit=posthorn --output=cat").stdout.splitlines()
    return [line for line in lines if " copy-late " in line or " alone " in line]


def destroy_under_load(world, site):
    sent = []
    earlier = len(acknowledged_alone(site))
    with concurrent.futures.ThreadPoolExecutor(SENDERS) as pool:
        senders = [pool.submit(keep_sending, world, site, sent) for _ in range(SENDERS)]
        try:
            until("the site is busy", lambda: len(sent) >= ACKNOWLEDGED)
            assert not any(sender.done() for sender in senders), "a sender has given up"
        finally:
            world.unplug(site)  # so nothing leaves it after this moment
            site.run("systemctl kill --signal=KILL posthorn; systemctl stop posthorn; rm -rf /var/lib/posthorn /etc/posthorn")
    world.plug(site)
    for sender in senders:
        sender.result()
    for line in acknowledged_alone(site)[earlier:]:  # the tally shows no cause, and this log is gone by then
        print(f"before {site.name} was lost: {line}", file=sys.stderr)


def live(world):
    site = world.south
    with mail_goes_on(world, world.north, interrupted=passed_to(world, site, world.north)):
        destroy_under_load(world, site)
        world.health.names(world.north, "peer-disconnected", about=site.host)
        world.north.run(f"posthorn cluster remove {site.name}")
        site.run("install -d -o posthorn -g posthorn -m 0700 /var/lib/posthorn && mkdir -p /etc/posthorn")
        world.join(site)
        world.filter_spam(site)
        linked(world.north, site)
        world.bucket.attach(site)
        world.north.run("posthorn cluster rebalance")
        place(world, world.owner, world.north, site)
        place(world, world.traveller, world.north, world.west)
        place(world, world.sealed, site, world.west)
    for person in world.people:
        in_step(world, person, *world.servers)
    archive.check(world, site)
    wait_until_well(*world.sites)
