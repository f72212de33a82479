"""Random edits, deletions, undeletes and partitions on three nodes.  In the end the nodes agree, every value was kept,
knowingly replaced or mailed, and a client that has kept changing nodes has exactly the nodes' resources.

POSTHORN_SEEDS=FIRST-LAST runs other seeds.
"""

import itertools
import os
import random
import unittest

from nodes import until
from support.dav import event
from support.dav_cluster import client, conflict_notices, converge, dav_cluster, lines
from support.sealing import seal, seal_status

FIRST, LAST = map(int, os.environ.get("POSTHORN_SEEDS", "1-2").split("-"))
STEPS = 70
FIELDS = ("LOCATION", "DESCRIPTION", "X-NOTE")


def values_in(text):
    return {line for line in lines(text) if line.startswith(FIELDS)}


class History:
    def __init__(self, cluster, user, seed, may_undelete):
        self.cluster, self.user, self.random, self.may_undelete = cluster, user, random.Random(seed), may_undelete
        self.calendar = client(cluster.members[0], user).calendar
        self.written, self.replaced, self.cut = set(), set(), set()
        self.roamer, self.token = {}, ""
        self.numbers = itertools.count()

    def change(self, node):
        dav, name = client(node, self.user), f"e{self.random.randrange(4)}"
        path = f"{self.calendar}{name}.ics"
        stored = dav.get(path, check=False).expect(200, 404)
        field = self.random.choice(FIELDS)
        value = f"{field}:value {next(self.numbers)}"
        condition = {"If-Match": stored.headers["ETag"]} if stored.status == 200 else {"If-None-Match": "*"}
        before = lines(stored.body if stored.status == 200 else event(name))
        if stored.status == 200 and self.random.random() < 0.15:
            if dav.delete(path, condition, check=False).expect(204, 404, 412).status == 204:
                self.replaced |= values_in(stored.body)
            return
        after = [line for line in before if not line.startswith(field)]
        after.insert(after.index("END:VEVENT"), value)
        if dav.put(path, "\r\n".join(after), condition, check=False).expect(201, 204, 412).status != 412:
            self.written.add(value)
            self.replaced |= set(before) - set(after)

    def roam(self, node):
        dav = client(node, self.user)
        changes = dav.sync(self.calendar, self.token)
        if changes is None:
            self.roamer, changes = {}, dav.sync(self.calendar)
        self.roamer = {name: etag for name, etag in (self.roamer | changes.changed).items() if name not in changes.removed}
        self.token = changes.token
        now = dav.sync(self.calendar)
        assert now.token != self.token or now.changed == self.roamer, (node.name, changes, now, self.roamer)

    def flip_link(self, node):
        pair = tuple(sorted((node, self.random.choice([m for m in self.cluster.members if m is not node])),
                            key=lambda member: member.name))
        (self.cluster.heal_now if pair in self.cut else self.cluster.cut)(*pair)
        self.cut ^= {pair}

    def undelete(self, node):
        if self.may_undelete:
            node.cli("undelete", self.user, "--folder", "/calendars/default", check=False)

    def run(self):
        for _ in range(STEPS):
            (step,) = self.random.choices((self.change, self.roam, self.flip_link, self.undelete), (50, 30, 14, 2))
            step(self.random.choice(self.cluster.members))
        for pair in self.cut:
            self.cluster.heal_now(*pair)
        return converge(self.cluster.members, self.user, self.calendar)


class RandomEdits(unittest.TestCase):
    def check(self, cluster, seed, is_sealed=False, may_undelete=True):
        user = cluster.add_user(f"user{seed}{'s' * is_sealed}@example.org", "a long enough password")
        if is_sealed:
            seal(cluster.members[0], user)
            until("all nodes know", lambda: all(seal_status(node, user)["sealed"] for node in cluster.members))
        history = History(cluster, user, seed, may_undelete)
        texts = history.run()
        known = set().union(history.replaced, *map(values_in, texts.values()))

        def unaccounted():
            mailed = [values_in(attached) for _, attached in conflict_notices(cluster.members[0], user)]
            return history.written - known - set().union(*mailed)

        until(lambda: f"seed {seed}: these were kept or mailed: {unaccounted()}", lambda: not unaccounted())
        history.roam(cluster.members[0])
        self.assertEqual(history.roamer, client(cluster.members[0], user).etags(history.calendar))
        self.assertGreater(len(history.written), 10)

    def test_with_deleted_mail(self):
        with dav_cluster("north", "south", "west") as cluster:
            for seed in range(FIRST, LAST + 1):
                with self.subTest(seed=seed):
                    self.check(cluster, seed, is_sealed=seed % 2 == 0)

    def test_without_deleted_mail(self):
        with dav_cluster("north", "south", "west", settings="keep_deleted = 0\n") as cluster:
            for seed in range(FIRST, LAST + 1):
                with self.subTest(seed=seed):
                    self.check(cluster, 1000 + seed, is_sealed=seed % 2 == 0, may_undelete=False)
