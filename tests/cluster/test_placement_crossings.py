"""Moves of mail that an older release stored; commands and backups that run while users are moving."""

import concurrent.futures
import json
import signal
import unittest

from case import ADA, BOB, message
from nodes import Cluster, Member, until
from support.backups import Place, begin_from, known
from support.old_mail import split
from support.placement import holder_names, logged
from support.shared_pieces import count_forms
from support.snapshots import upgraded


class OldMail(unittest.TestCase):
    def test_it_moves_before_and_after_it_is_split(self):
        site = upgraded(self, "format-3/whole")
        north, south = site.members[0], site.add("south")
        before = known(north, BOB)
        north.cli("user", "move", BOB, "--no-wait", "--to", "south")
        until("north has erased its copy", lambda: logged(north, "release-erased", BOB))
        self.assertEqual(split(north, BOB)["messages"], 1)
        north.cli("user", "move", BOB, "--no-wait", "--to", "north")
        until("south has erased its copy", lambda: logged(south, "release-erased", BOB))
        self.assertEqual((count_forms(north, BOB), known(north, BOB)), ((0, 1), before))


class Commands(unittest.TestCase):
    def test_a_list_of_all_users_names_one_that_it_may_have_missed(self):
        cluster = self.enterContext(Cluster("north", "south", "west"))
        target = cluster.members[0]
        nodes = json.loads(target.cli("cluster", "status", "--json", check=False).stdout)["nodes"]
        ids = {node["name"].split(".")[0]: node["id"] for node in nodes}
        slow, source = sorted(cluster.members[1:], key=lambda member: ids[member.name])  # in which order they are asked
        target.cli("user", "move", ADA, "--no-wait", "--to", source.name)
        until("Ada has moved", lambda: all(holder_names(member, ADA) == [source.name] for member in cluster.members))
        source.cli("share", "add", ADA, "INBOX", BOB)
        proxy = cluster.proxy(target, slow)
        links = set(proxy.pairs)
        slow.suspend()
        with concurrent.futures.ThreadPoolExecutor() as pool:
            listing = pool.submit(target.cli, "share", "list", check=False)
            try:
                until("the command waits", lambda: proxy.pairs - links or listing.done())
                target.cli("user", "move", ADA, "--no-wait", "--to", target.name)
                until("Ada has moved again", lambda: holder_names(target, ADA) == holder_names(source, ADA) == [target.name])
            finally:
                slow.process.send_signal(signal.SIGCONT)
        done = listing.result()
        self.assertTrue(ADA in done.stdout or f"{ADA} has moved meanwhile" in done.stderr, done)


class Laptop(unittest.TestCase):
    def test_a_former_holder_does_not_warn_of_a_laptop_that_missed_the_move(self):
        cluster = self.enterContext(Cluster("north", "south"))
        north, south = cluster.members
        north.deliver(message("one"))
        laptop = Member("laptop")
        cluster.members.append(laptop)
        cluster.join(laptop, north, grants=(ADA,))
        cluster.settle(messages=1)
        for server in north, south:
            cluster.cut(laptop, server)
        laptop.do("STORE", "1", "+FLAGS", "(\\Flagged)")
        north.cli("user", "move", ADA, "--no-wait", "--to", "south")
        until("north has given up the account", lambda: logged(north, "user-released", ADA))

        for server in north, south:
            cluster.heal_now(laptop, server)
        until("south has the flag", lambda: south.do("SEARCH", "FLAGGED") == [b"1"])
        self.assertNotIn("peer-overstepped", north.log())


class Recovery(unittest.TestCase):
    def test_a_new_site_has_a_moving_user_and_spooled_mail(self):
        cluster = self.enterContext(Cluster("north", "south"))
        north, south = cluster.members
        place = Place(self)
        place.begin(north)
        north.deliver(message("moving"))
        south.deliver(message("placed"), user=BOB)
        for user, holder in (ADA, north), (BOB, south):
            north.cli("user", "move", user, "--no-wait", "--to", holder.name)
            until("the user has moved", lambda user=user, holder=holder: holder_names(north, user) == [holder.name])
        north.cli("backup", "run")
        cluster.cut(north, south)
        north.cli("user", "move", ADA, "--no-wait", "--to", "south")
        north.deliver(message("spooled"), user=BOB)
        self.assertIn(f"not backed up: {BOB}", north.cli("backup", "run", check=False).stderr)

        new, _ = begin_from(self, str(place.folder), place.key)
        self.assertEqual(known(new, ADA), known(north, ADA))
        until(lambda: f"the spooled message is held: {new.cli('queue', 'list').stdout}", lambda: "queue-held" in new.health())
        [entry] = json.loads(new.cli("queue", "list", "--json").stdout)
        new.cli("queue", "retry", entry["id"])
        until("Bob has both messages", lambda: list(new.names(BOB).values()) == ["placed", "spooled"])
