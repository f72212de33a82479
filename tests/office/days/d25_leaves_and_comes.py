"""A user leaves, with an export of all their mail.  A successor receives their new mail, until a newcomer gets the address."""

from days import DAY_S, can_log_in, mail_goes_on, says, wait_until_well
from ledger import mailboxes
from meetings import Calendar
from nodes import until
from support.meetings import meeting
from writing import write

SUCCESSOR = "kim@example.org"


def settle(world, leaver):
    until("nothing is under way", lambda: world.ledger.account(world).waiting == 0)
    world.ledger.settle(world, leaver)


def hire(world, person, password):
    world.north.run(f"posthorn user add {person} --password-stdin", given=password + "\n")
    world.people[person] = password
    for site in world.servers:
        until(f"{person} can log in at {site.name}", lambda site=site: can_log_in(site, person, password))


def leave(world, leaver):
    north = world.north
    settle(world, leaver)
    north.run(f"posthorn user leave {leaver} --yes")
    north.run(f"mkdir -p /srv/leavers && posthorn export maildir {leaver} /srv/leavers/{leaver}")
    north.run(f"posthorn user remove {leaver} --with-mail")
    del world.people[leaver]
    world.left.add(leaver)
    hire(world, SUCCESSOR, "a new desk")
    north.run(f"posthorn alias add {leaver} {SUCCESSOR} && posthorn alias add {world.alias} {SUCCESSOR}")
    world.behind[leaver] = {SUCCESSOR}
    for site in world.servers:
        says(site, "posthorn alias list", f"{leaver}: {SUCCESSOR}")
    with mail_goes_on(world, north, world.south):
        write(world, SUCCESSOR, [world.alias, *world.outside.people], "I am new here", world.south)
        write(world, "rosa@example.net", [leaver], "to the one who has left")


def reuse(world, address, old_password):
    settle(world, address)
    world.north.run(f"posthorn alias remove {address}")
    del world.behind[address]
    hire(world, address, "a namesake's password")
    for site in world.servers:
        assert not can_log_in(site, address, old_password), f"the old password works at {site.name}"
        assert Calendar(world, address, site).meetings() == [], "the newcomer has the leaver's calendar"
        with world.imap(address, site) as client:
            for name, _ in mailboxes(client):
                assert client.select(name, readonly=True)[1] == [b"0"], f"the newcomer has the leaver's {name}"
    world.north.run(f"posthorn alias add {world.alias} {address}")
    for site in world.servers:
        until(f"{site.name} knows the member", lambda site=site: address in site.run("posthorn alias list").stdout)
    write(world, "rosa@example.net", [address], "to the namesake")


def live(world):
    leaver = sorted(world.people)[-1]
    password = world.people[leaver]
    Calendar(world, leaver, world.north).add(meeting("dentist", leaver))
    leave(world, leaver)
    world.go_on(DAY_S)
    reuse(world, leaver, password)
    wait_until_well(*world.servers)
