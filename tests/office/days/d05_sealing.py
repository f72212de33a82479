"""A user's mailbox is sealed (docs/sealing.md), with its old mail, while new mail arrives."""

import archive
from days import mail_goes_on, wait_until_well
from nodes import until

EXTENDS_SITE = True


def live(world):
    def status():
        return world.north.ask(f"posthorn seal status {world.sealed} --json")

    with mail_goes_on(world, *world.servers):
        world.north.run(f"posthorn seal on {world.sealed} --password-stdin --yes", given=world.people[world.sealed] + "\n")
        until(lambda: f"no node has readable copies: {status()}", lambda: not status()["plaintext_on"])
    for site in world.servers:
        archive.check(world, site)
    wait_until_well(*world.servers)
