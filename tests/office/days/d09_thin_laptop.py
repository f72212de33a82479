"""Two users, one of them sealed, get a thin laptop on a slow link (docs/laptop.md).  It fetches old mail only on demand."""

import archive
from days import in_step, linked, mail_goes_on, queues_empty, wait_until_well
from writing import write

EXTENDS_SITE = True
FIRST_SYNC_S = 240  # at the end of the month, the recent mail is about 3 MB, or 100 s of the slow link


def join_thin(world):
    laptop = world.notebook
    token = world.north.run(f"posthorn cluster invite --user {world.traveller} --user {world.sealed}").stdout.strip()
    laptop.run(f"posthorn setup --join {token} --thin --name {laptop.host}")
    linked(laptop, world.north, FIRST_SYNC_S)


def stored(world, person):
    """Returns the number of the user's old letters whose body is on the laptop."""
    return next(row["complete"] for row in world.notebook.ask("posthorn hold status --json")["mailboxes"]
                if (row["user"], row["mailbox"]) == (person, archive.FOLDER))


def live(world):
    laptop = world.notebook
    world.add_machine(laptop, world.laptops)
    world.slow_down(laptop)
    with mail_goes_on(world, *world.servers):
        join_thin(world)
    for person in (world.traveller, world.sealed):
        in_step(world, person, laptop, world.west)
        write(world, person, [world.alias, "rosa@example.net"], "from the thin laptop", laptop)
    queues_empty(laptop)
    assert stored(world, world.traveller) == 0, "old mail was fetched ahead"
    archive.check(world, laptop, [world.traveller])
    assert stored(world, world.traveller) == archive.LETTERS
    wait_until_well(*world.sites)
