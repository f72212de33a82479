"""A user leaves, with an export of all their mail; the successor receives their new mail."""

from days import mail_goes_on, wait_until_well
from nodes import until
from writing import write


def live(world):
    leaver, successor = sorted(world.people)[-1], "kim@example.org"
    until("nothing is under way", lambda: world.ledger.account(world).waiting == 0)
    world.ledger.settle(world, leaver)
    north = world.north
    north.run(f"mkdir -p /srv/leavers && posthorn export maildir {leaver} /srv/leavers/{leaver}")
    north.run(f"posthorn alias remove {world.alias} {leaver} && posthorn user remove {leaver}")
    north.run(f"posthorn user add {successor} --password-stdin", given="a new desk\n")
    north.run(f"posthorn alias add {leaver} {successor} && posthorn alias add {world.alias} {successor}")
    del world.people[leaver]
    world.people[successor] = "a new desk"
    world.successors[leaver] = {successor}
    until("south knows", lambda: successor in world.south.run("posthorn user list").stdout)
    with mail_goes_on(world, north, world.south):
        write(world, successor, [world.alias, *world.outside.people], "I am new here", world.south)
    wait_until_well(*world.servers)
