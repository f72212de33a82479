"""One history: real nodes, clients at work, and a sequence of accidents.  A seed fixes the steps, but not their timing.

Steps pile up: a node may be rolled back twice, or while it is partitioned and another one is down.  `settle` ends all
that.  It lets the nodes meet, and once they say that they are in step, it cuts them apart again and reads the mail at each,
so that no node can answer with the bytes of another.
"""

import concurrent.futures
import contextlib
import dataclasses
import itertools
import math
import pathlib
import random
import threading
import time

from mail_clients import CUT_OFF, WAYS, Clients, require, session
from nodes import until
from nodeset import NodeSet
from promises import Broken, Copies, Ledger
from support.clock_offset import Later

USERS = ("ada@example.org", "bob@example.org")
REUSED = "temp@example.org"  # an address that passes from one person to the next
KB, MB = 1000, 1000_000
SIZES = {(KB, 100 * KB): 88, (100 * KB, 4 * MB): 11, (4 * MB, 40 * MB): 1}  # (least, most): weight
CLIENTS = 3
ACTIONS = (2, 5)        # of each client in a burst, after its accident: least, most
MOMENT_S = 0.1          # an accident happens within this time from the start of a burst
PAUSE_S = 0.03          # between two actions of a client, at most
SLOW_LINK = 8 * MB      # bytes a second
DRAIN_BLIND_S = 5       # how long a drain runs before the damage is repaired
PATIENCE_S = 120
# Steps and their weights: for any cluster, for one with a link, and for one with a second server.
STEPS = {"work": 2, "crash": 2, "image": 3, "rollback": 5, "reuse": 1, "settle": 3}
LINK_STEPS = {"partition": 3, "meet": 1}
SERVER_STEPS = {"destroy": 1, "destroy_after_large_mail": 1, "damage": 1, "drain": 1}
LENGTH = 14             # steps


@dataclasses.dataclass
class Image:
    member: object
    path: pathlib.Path
    holds: tuple     # Ledger.held_by
    places: set      # Ledger.places_at
    generation: int  # of REUSED


def random_plan(seed):
    """Returns the number of servers, whether there is a laptop, and the steps."""
    rng = random.Random(seed)
    count, has_laptop = rng.choice(((1, False), (1, True), (2, False), (2, False), (2, True), (3, False), (3, False)))
    weights = STEPS | (LINK_STEPS if count + has_laptop > 1 else {}) | (SERVER_STEPS if count > 1 else {})
    return count, has_laptop, rng.choices(list(weights), list(weights.values()), k=LENGTH)


class History:
    def __init__(self, nodes, later, seed, largest, say):
        self.nodes, self.later, self.rng, self.largest, self.say = nodes, later, random.Random(seed), largest, say
        self.born = dict.fromkeys(nodes.users, self.now())  # {user: a time by which the account existed}
        self.ledger = Ledger()
        self.clients = Clients(nodes, self.ledger)
        self.images = []
        self.read = {}       # {node's name: the places that it has returned without a peer, from its present disk}
        self.unsent = []     # Letters without an acknowledgement, which their senders try again
        self.generation = 0
        self.removal = None  # Copies of the last removal of REUSED

    # Time.

    def now(self):
        return time.time() + self.later.ahead_s

    def above_floor(self, image, later_s=0):
        """Returns the places that a node could assign again, if it started from the image so much later."""
        ages_s = {user: self.now() + later_s - born - 1 for user, born in self.born.items()}  # a node counts whole seconds
        return self.ledger.above_floor(image.places, ages_s)

    def outrun_uids(self, image):
        """Advances all clocks until the floor is above every UID that a rollback to the image undoes."""
        seconds = next(seconds for seconds in itertools.count() if not self.above_floor(image, seconds))
        self.say(f"  {seconds} s pass")
        self.later.go_on(seconds)

    # Clients.

    def new_letter(self, rng, user=None, sizes=None):
        least, most = sizes or rng.choices(list(SIZES), list(SIZES.values()))[0]
        size = min(int(math.exp(rng.uniform(math.log(least), math.log(most)))), self.largest)
        return self.ledger.new_letter(user or rng.choice(USERS), size, rng.getrandbits(64))

    def send(self, member, letter, way):
        try:
            self.clients.send(member, letter, way)
        except CUT_OFF:
            self.unsent.append((letter, way))

    def act(self, rng, members, has_happened):
        left = rng.randint(*ACTIONS)
        while left:
            left -= has_happened.is_set()
            member = rng.choice(members)
            if rng.random() < 0.55:
                self.send(member, self.new_letter(rng), rng.choice(WAYS))
            else:
                with contextlib.suppress(*CUT_OFF):
                    self.clients.edit(member, rng.choice(USERS), rng)
            time.sleep(rng.uniform(0, PAUSE_S))

    def retry(self, rng, members, unsent):
        for letter, way in unsent:
            self.send(rng.choice(members), letter, way)

    def burst(self, accident=None, members=None):
        """Clients work at the nodes, and accident() happens meanwhile.  Then all nodes show their UIDs."""
        members = members or self.nodes.running()
        unsent, self.unsent = self.unsent, []
        has_happened = threading.Event()
        with concurrent.futures.ThreadPoolExecutor(CLIENTS + 1) as pool:
            work = [pool.submit(self.act, self.fork_rng(), members, has_happened) for _ in range(CLIENTS)]
            work.append(pool.submit(self.retry, self.fork_rng(), members, unsent))
            try:
                if accident:
                    time.sleep(self.rng.uniform(0, MOMENT_S))  # the moment is what is being tried
                    accident()
            finally:
                has_happened.set()
            for each in work:
                each.result()
        self.nodes.check_alive()
        for member in self.nodes.running():
            for user in USERS:
                with contextlib.suppress(*CUT_OFF):
                    self.clients.survey(member, user, lambda _: False)

    def fork_rng(self):
        return random.Random(self.rng.getrandbits(64))

    def kill(self, member):
        member.log()  # waits for lines that are on their way to the file
        member.kill()

    # Steps.

    def work(self):
        self.burst()

    def partition(self):
        pairs = self.nodes.pairs()
        cut = self.rng.sample(pairs, self.rng.randint(1, len(pairs)))
        self.say(f"  cut: {', '.join(f'{one.name}-{other.name}' for one, other in cut)}")
        self.burst(lambda: [self.nodes.sever(*pair) for pair in cut])

    def meet(self):
        """One link comes back, and nobody waits for its merges."""
        one, other = self.rng.choice(self.nodes.pairs())
        self.say(f"  {one.name} and {other.name}")
        self.burst(lambda: self.nodes.heal_now(one, other))

    def crash(self):
        killed = self.rng.sample(self.nodes.members, self.rng.randint(1, len(self.nodes.members)))
        self.say(f"  {', '.join(member.name for member in killed)}")
        self.burst(lambda: [self.kill(member) for member in killed])
        for member in killed:
            member.start()

    def take_image(self, member):
        holds, places = self.ledger.held_by(member.name), self.ledger.places_at(member.name)
        path = self.nodes.take_image(member, f"image-{self.rng.getrandbits(32):08x}")
        self.images.append(Image(member, path, holds, places, self.generation))
        self.say(f"  {path.name} of {member.name}")

    def image(self):
        member = self.rng.choice(self.nodes.members)
        self.burst(lambda: self.take_image(member))

    def keeps_removal(self, member):
        """True if a node other than this one knows who has the reused address now.  Otherwise no client could tell."""
        return self.removal is None or self.removal.on - {member.name}

    def rollback(self):
        images = [image for image in self.images if image.generation == self.generation or self.keeps_removal(image.member)]
        if not images:
            self.image()
            images = self.images[-1:]
        image, in_place, is_alone = self.rng.choice(images), self.rng.random() < 0.7, self.rng.random() < 0.6
        member = image.member
        self.say(f"  {member.name} to {image.path.name}, {'in place' if in_place else 'as a copy'}{', alone' * is_alone}")
        self.burst(lambda: self.kill(member))
        self.nodes.roll_back(member, image.path, in_place)
        if self.rng.random() < 0.7:
            self.outrun_uids(image)
        self.ledger.unprotected |= self.above_floor(image)
        self.ledger.lose(member.name, image.holds)
        if image.generation != self.generation:
            self.removal.lose(member.name)
        self.read.pop(member.name, None)
        if is_alone:
            self.nodes.isolate(member)
        member.start()
        self.burst(members=[member])

    def destroy(self):
        self.lose_server((100 * KB, 40 * MB), is_at_once=self.rng.random() < 0.4)

    def destroy_after_large_mail(self):
        self.lose_server((9 * MB, 40 * MB), is_at_once=True)

    def lose_server(self, sizes, is_at_once):
        """A server is lost for good: while it takes a message of these sizes, or as soon as it has acknowledged it."""
        member = self.rng.choice([member for member in self.nodes.servers() if self.keeps_removal(member)])
        letter, way = self.new_letter(self.rng, sizes=sizes), self.rng.choice(WAYS)
        self.say(f"  {member.name}, {'after' if is_at_once else 'during'} {letter.size} bytes over {way}")
        self.nodes.throttle(self.rng.choice((None, SLOW_LINK)))
        if is_at_once:
            self.send(member, letter, way)
            self.kill(member)
        else:
            self.unsent.append((letter, way))
            self.burst(lambda: self.kill(member))
        self.nodes.discard(member)
        self.ledger.lose(member.name)
        self.burst()
        self.nodes.reconnect()
        self.nodes.servers()[0].cli("cluster", "remove", member.name)
        self.add_member()

    def add_member(self):
        self.nodes.add_member()
        self.images = []  # a node from one of them might know no present member, and would have to join again
        self.settle()

    def damage(self, drained=None):
        """One bit flips in a copy of the mail.  Until the administrator repairs it, a drain may run."""
        self.settle()
        member = self.rng.choice([member for member in self.nodes.servers() if member is not drained])
        self.say(f"  a bit flips at {member.name}")
        self.nodes.flip_bit(member, self.rng)
        self.read.pop(member.name, None)
        self.nodes.reconnect()
        if drained:
            member.cli("cluster", "drain", drained.name, "--no-wait", check=False)
            with contextlib.suppress(AssertionError):  # it should wait for the repair, unless the node repairs itself
                until("drained", lambda: self.nodes.has_drained(drained), DRAIN_BLIND_S)
        else:
            self.burst()
        repair = member.cli("fsck", "--repair", check=False)
        if repair.returncode != 0:
            raise Broken(f"{member.name} cannot repair what another node had: {repair.stdout}{repair.stderr}")

    def drain(self):
        member = self.rng.choice(self.nodes.servers())
        self.say(f"  {member.name}")
        if self.rng.random() < 0.5:
            self.damage(drained=member)
        else:
            self.settle()
        self.burst(lambda: member.cli("cluster", "drain", member.name, "--no-wait"))
        member.cli("cluster", "drain", member.name)
        member.cli("cluster", "leave")
        member.stop()
        self.nodes.discard(member)  # not lost: what it had, the others must have now
        self.add_member()

    def reuse(self):
        """The address goes to a new person, perhaps while a partitioned node still takes mail for the former one."""
        self.settle()
        here, *others = self.rng.sample(self.nodes.servers(), len(self.nodes.servers()))
        self.clients.send(here, self.new_letter(self.rng, REUSED), "lmtp")
        if others and self.rng.random() < 0.7:
            self.say(f"  at {here.name}, without {others[0].name}")
            self.nodes.isolate(others[0])
            self.clients.send(others[0], self.new_letter(self.rng, REUSED), "lmtp")
        here.cli("user", "remove", REUSED, "--with-mail")
        self.ledger.remove_user(REUSED)
        self.generation += 1
        self.nodes.users[REUSED] = f"secret {self.generation}"
        self.removal = Copies({here.name})
        until("the address is free", lambda: here.cli("user", "add", REUSED, "--password-stdin", check=False,
                                                     given=self.nodes.users[REUSED] + "\n").returncode == 0, PATIENCE_S)
        self.born[REUSED] = self.now()
        self.clients.send(here, self.new_letter(self.rng, REUSED), "lmtp")
        self.settle()

    # The verdict.

    def survey(self, member, wants):
        """Returns the places of all users' mail at the node, and those that it has returned."""
        found = [self.clients.survey(member, user, wants) for user in member.users]
        return [place for places, _ in found for place in places], [place for _, read in found for place in read]

    def await_promise(self, complaint):
        """Waits until complaint() returns nothing."""
        last = None

        def is_kept():
            nonlocal last
            self.nodes.check_alive()
            try:
                last = complaint()
            except CUT_OFF as error:
                last = f"a client fails: {error!r}"
            return not last

        try:
            until("kept", is_kept, PATIENCE_S)
        except AssertionError as error:
            raise (Broken(last) if last and not isinstance(error, Broken) else error) from None

    def lost_at(self, member, wants):
        places, _ = self.survey(member, wants)
        missing = self.ledger.missing(member.users, {self.ledger.letter_at(place) for place in places})
        return missing and f"acknowledged mail is missing at {member.name}: {missing}"

    def disagreement(self):
        if differences := (self.nodes.differences(USERS, self.nodes.members) or
                           self.nodes.differences([REUSED], self.nodes.servers())):
            return f"the nodes differ: {differences}"
        return not self.nodes.is_in_step() and f"not in step: {[member.links() for member in self.nodes.members]}"

    def delete_unreadable(self, member):
        """Deletes entries whose bytes went with a disk, as the manual says, and their notices.  No due letter is unread."""
        places, _ = self.survey(member, lambda place: not self.ledger.letter_at(place))
        for place in places:
            if not self.ledger.letter_at(place):
                self.say(f"  deleting {place}, which cannot be read")
                with session(member, place[0]) as client:
                    require(client.select(place[1]))
                    self.clients.expunge(client, place)

    def read_alone(self, member):
        """Returns the Letters that the node has on its own disk, which must be all that it lists."""
        done = self.read.setdefault(member.name, set())
        places, read = self.survey(member, lambda place: place not in done)
        done.update(read)
        self.ledger.check_retired(member.name, places)
        if unread := set(places) - done:
            raise Broken(f"{member.name} was in step, but cannot return {[self.ledger.letter_at(p) or p for p in unread]}")
        return {self.ledger.letter_at(place) for place in places}

    def settle(self):
        first = self.nodes.servers()[0]
        self.nodes.reconnect()
        self.await_promise(lambda: self.lost_at(first, lambda place: not self.ledger.letter_at(place)))
        self.await_promise(lambda: self.delete_unreadable(first) or self.disagreement())
        for pair in self.nodes.pairs():
            self.nodes.sever(*pair)
        for member in self.nodes.members:
            self.await_promise(lambda member=member: self.lost_at(member, lambda place: not self.ledger.letter_at(place)))
        self.ledger.settle({member.name: self.read_alone(member) for member in self.nodes.members})
        if self.removal:
            self.removal = Copies({member.name for member in self.nodes.servers()})
        self.nodes.reconnect()
        self.nodes.mark_logs()

    def run(self, steps):
        self.nodes.mark_logs()
        self.burst()
        for step in steps:
            self.say(step)
            getattr(self, step)()
        self.say("the last check")
        self.settle()
        for member in self.nodes.members:  # a cluster that refused all mail would have kept every promise
            self.await_promise(lambda member=member: self.clients.send(member, self.new_letter(self.rng), "lmtp"))
        self.read.clear()
        self.settle()
        for member in self.nodes.members:
            member.cli("fsck")


def run(seed, count, has_laptop, steps, largest=40 * MB, say=print):
    """Runs one history, and returns its ledger.  After a failure, the directories of its nodes stay."""
    users = dict.fromkeys((*USERS, REUSED), "secret")
    with Later() as later, NodeSet(count, users, USERS if has_laptop else (), later.env) as nodes:
        history = History(nodes, later, seed, largest, say)
        history.run(steps)
        return history.ledger
