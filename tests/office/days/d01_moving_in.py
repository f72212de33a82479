"""Users migrate from an old server, with all their mail, while new mail arrives."""

import archive
from days import mail_goes_on

EXTENDS_SITE = True
OLD = "/srv/old"


def live(world):
    people = archive.owners(world)
    for person in people:
        for folder, path in (("INBOX", f"{OLD}/{person}"), (archive.FOLDER, f"{OLD}/{person}/.{archive.FOLDER}")):
            for number, (message_id, text) in enumerate(archive.letters(person, folder).items()):
                world.north.write(f"{path}/cur/{number}.{folder}.old:2,S", text)
                world.ledger.sent(message_id, archive.SENDER, [person], by="import")
            world.north.run(f"mkdir -p {path}/new {path}/tmp && touch --date 2020-11-22 {path}/cur/*")
    world.north.write("/root/people.csv", "".join(f"{OLD}/{person},{person}\n" for person in people))
    with mail_goes_on(world, *world.servers):
        for _ in range(2):  # run each evening until the cutover
            world.north.run("posthorn import maildir --all /root/people.csv")  # fails if anything is missing
    archive.check(world, world.south)
