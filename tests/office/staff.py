"""Runs the office's users (people/), each with their own mail clients, at each server in turn.

    with Staff(world) as staff:
        staff.live()        a round each; what they send and delete is in the ledger
"""

import concurrent.futures
import contextlib
import time

from people import present
from shown import settle

AT_ONCE = 4  # concurrent users; the machine is small


class Staff:
    def __init__(self, world):
        self.world = world
        self.rounds = 0

    def __enter__(self):
        with contextlib.ExitStack() as stack:
            folder = self.world.folder / "people"
            folder.mkdir()
            addresses = {address.partition("@")[0]: address for address in self.world.people}
            self.people = [stack.enter_context(kind(
                name, addresses[name.lower()], self.world.people[addresses[name.lower()]], self.world.north.server(self.world),
                folder / name)) for name, kind in present().items()]
            for person in self.people:
                person.colleagues = [*self.world.people, *self.world.outside.people]
            self.ends = stack.pop_all()
        return self

    def __exit__(self, *of):
        self.ends.__exit__(*of)

    def live(self):
        """Runs a round, each time with the users at the next server.  Returns the durations: {name: seconds}."""
        self.rounds += 1
        self.world.ledger.note_reports(self.world)
        with concurrent.futures.ThreadPoolExecutor(AT_ONCE) as pool:
            times = pool.map(self.time_one, range(len(self.people)))
            return {person.name: took for person, took in zip(self.people, times, strict=True)}

    def time_one(self, number):
        began = time.monotonic()
        self.live_one(number)
        return time.monotonic() - began

    def live_one(self, number):
        person = self.people[number]
        if person.address in self.world.left:
            return
        password = self.world.people[person.address]
        if password != person.password:
            person.take_password(password)
        site = self.world.servers[(number + self.rounds) % len(self.world.servers)]
        person.move_to(site.server(self.world))
        for message_id, recipients in person.live().items():
            self.world.ledger.sent(message_id, person.address, recipients, by=type(person).__name__)
        for message_id in person.deleted:
            self.world.ledger.deleted(message_id, person.address)

    def faults(self):
        """Returns the final discrepancies in what the mail clients show."""
        present = [person for person in self.people if person.address not in self.world.left]
        return settle(present, lambda person: self.world.imap(person.address))

    def troubles(self):
        return [trouble for person in self.people for trouble in person.troubles]
