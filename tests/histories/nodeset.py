"""The nodes of a history, and what an administrator or an accident can do to them."""

import itertools
import json
import re
import shutil
import signal
import subprocess

from node import release
from nodes import Cluster, Member
from support.corruption import flip

LATE = re.compile(r" warn (?:copy-late|alone) (?:user=(\S+))?")


def copy(*paths):
    subprocess.run(["cp", "--archive", "--sparse=always", *paths], check=True)


class NodeSet(Cluster):
    def __init__(self, count, users, laptop_users, serve_env):
        """`count` servers, and a laptop if it has users."""
        self.users, self.numbers, self.serve_env = users, itertools.count(1), serve_env
        super().__init__(*range(count), make=lambda _: self.make_member())
        if laptop_users:
            self.members.append(Member("laptop", users={user: users[user] for user in laptop_users}, serve_env=serve_env))
            self.members[-1].grants = laptop_users
        self.log_from = {}  # {name: where its log stood when all nodes were last in step}

    def make_member(self):
        member = Member(f"node{next(self.numbers)}", serve_env=self.serve_env)
        member.users = self.users  # shared: a password may change
        return member

    def join(self, newcomer, inviter):
        super().join(newcomer, inviter, grants=newcomer.grants)

    def servers(self):
        return [member for member in self.members if not member.grants]

    def running(self):
        return [member for member in self.members if member.process]

    def pairs(self):
        return list(itertools.combinations(self.members, 2))

    def check_alive(self):
        for member in self.running():
            if member.process.poll() is not None:
                raise AssertionError(f"{member.name} has ended by itself, with {member.process.returncode}")

    # Logs.

    def mark_logs(self):
        self.log_from = {member.name: len(member.log()) for member in self.members}

    def has_logged_late(self, member, user):
        """True if the node has logged, since `mark_logs`, that it acknowledges that user's mail with one copy."""
        return any(who in ("", user) for who in LATE.findall(member.log(), self.log_from.get(member.name, 0)))

    # Links.

    def isolate(self, member):
        for other in self.members:
            if other is not member:
                self.sever(member, other)

    def throttle(self, rate):
        for proxy in self.proxies.values():
            proxy.rate = rate

    def reconnect(self):
        self.throttle(None)
        for member in self.members:
            if not member.process:
                member.start()
        for one, other in self.pairs():
            self.heal(one, other)
        for one, other in self.pairs():
            if not one.is_linked(other):
                self.heal_now(one, other)

    def is_in_step(self):
        return len(self.members) == 1 or all("All nodes are in step." in member.cli("cluster", "status", check=False).stdout
                                             for member in self.members)

    # Disks.

    def take_image(self, member, name):
        """Copies the data directory at one instant, as a snapshot of the disk does; returns the copy."""
        image = member.folder / name
        member.suspend()
        try:
            copy(member.data, image)
        finally:
            member.process.send_signal(signal.SIGCONT)
        return image

    def roll_back(self, member, image, in_place):
        """`in_place`: node.key keeps its inode, as with a snapshot of the disk, so that the node cannot tell."""
        kept = {"node.key"} if in_place else set()
        subprocess.run(["rm", "-rf", *(path for path in member.data.iterdir() if path.name not in kept)], check=True)
        copy(*(path for path in image.iterdir() if path.name not in kept), member.data)

    def flip_bit(self, member, rng):
        """Damages the node's largest pack, which is mostly mail."""
        member.cli("checkpoint")
        member.stop()
        pack = max(member.data.glob("objects/pack/*.pack"), key=lambda path: path.stat().st_size)
        flip(pack, int(pack.stat().st_size * rng.uniform(0.3, 0.7)))
        member.start()

    # Members.

    def discard(self, member):
        """Forgets a node that no longer runs, and destroys its disk.  Its log stays with that of another node."""
        self.members.remove(member)
        self.inside.remove(member)
        shutil.copy(member.log_path, self.members[0].folder / f"log-of-{member.name}")
        shutil.rmtree(member.folder)
        release([*member.port.values(), member.peers_port])
        for names in [names for names in self.proxies if member.name in names]:
            self.proxies.pop(names).close()

    def add_member(self):
        self.members.append(self.make_member())
        self.join(self.members[-1], self.servers()[0])
        self.reconnect()

    def has_drained(self, member):
        told = (json.loads(member.cli("user", "where", user, "--json").stdout) for user in self.users)
        return all(not entry["node"].startswith(f"{member.name}.") for where in told for entry in where["copies"])
