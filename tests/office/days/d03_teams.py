"""The team's account becomes a shared mailbox, and a list gets outside members (docs/users.md).  From now on, each day has
mail for both, and a new meeting."""

import itertools

from days import queues_empty, says, wait_until_well
from others import DOMAIN
from writing import write

EXTENDS_SITE = True
CLUB = f"club@{DOMAIN}"


def routine(world, number):
    site = world.servers[number % len(world.servers)]
    write(world, "rosa@example.net", [CLUB, world.shared], "to the club and the team")
    write(world, world.traveller, [CLUB], "to the club", site)
    write(world, world.shared, ["rosa@example.net"], "from the team", site, login=world.traveller)
    world.meetings.arrange(site)
    queues_empty(site)


def live(world):
    site, members = world.north, ",".join(list(world.people)[:3])
    site.run(f"posthorn user remove {world.shared} && posthorn shared-mailbox add {world.shared} --members {members} --yes")
    world.behind[CLUB] = {world.owner, world.sealed, "vera@example.net"}
    site.run(f"posthorn alias set {CLUB} --members {','.join(world.behind[CLUB])} --list on --owner {world.owner}")
    says(world.south, "posthorn alias list", CLUB)
    numbers = itertools.count()
    world.routine = lambda: routine(world, next(numbers))
    wait_until_well(*world.sites)
