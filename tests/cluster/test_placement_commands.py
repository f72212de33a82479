"""The commands that place users: domain set --holders, user where and move, cluster drain, rebalance, leave and remove."""

import json

from case import ADA, message
from node import program
from nodes import until
from support.placement import PlacementCase, copy_names, short, where
from support.terminal import Terminal


def output(member, *words):
    return json.loads(member.cli(*words, "--json", check=False).stdout)


def server_status(member, server):
    servers = output(member, "cluster", "status")["placement"]["servers"]
    return next(each for each in servers if each["name"].startswith(server.name))


class Commands(PlacementCase):
    def user_with_mail(self, *on):
        user = self.add_user(on=on)
        on[0].deliver(message("hello"), user=user)
        self.settle(user, 1)
        return user

    def cancel_drain(self, member):
        member.cli("cluster", "drain", member.name, "--cancel")
        until("all nodes know", lambda: not any(server_status(each, member)["drain"] for each in self.running()))

    def test_lists_show_the_holders(self):
        user = self.add_user()
        self.assertIn("example.org (2 holders)", self.north.cli("domain", "list").stdout)
        self.assertEqual(output(self.north, "domain", "list")[0]["holders"], 2)
        self.assertEqual(output(self.north, "user", "list", user)[0]["holders"], where(self.north, user)["holders"])
        self.assertRegex(self.north.cli("cluster", "status", check=False).stdout, r"west.example.org holds \d+ user")

    def test_mistakes_are_refused(self):
        for line, why in (("domain set example.org --holders 0", "from 1 to 8"),
                          ("domain set example.org --holders two", "from 1 to 8"),
                          ("user where nobody", "there is no user nobody"),
                          (f"user move {ADA} south", "give either --to"),
                          (f"user move {ADA} --to all south", "give either --to"),
                          (f"user move {ADA} --to south nowhere", "nowhere is not a node"),
                          ("cluster drain nowhere", "nowhere is not a node"),
                          ("cluster drain south --cancel", "is not drained")):
            with self.subTest(line):
                done = self.north.cli(*line.split(), check=False)
                self.assertNotEqual(done.returncode, 0)
                self.assertIn(why, done.stderr)

    def test_targets_are_read_as_people_type_them(self):
        user = self.add_user(on=(self.south, self.west))
        for words in (["--to", "south", "west"], ["--to", "West", "--to=south.example.org."], ["--to", "south, west,south"]):
            self.assertEqual(self.north.cli("user", "move", user, *words).stdout,
                             f"{user} is on south.example.org, west.example.org.\n")
        self.north.cli("user", "move", user, "--to", "all")
        self.assertTrue(where(self.north, user)["all"])

    def test_a_move_is_awaited_and_the_old_copy_goes(self):
        user = self.user_with_mail(self.south)
        done = self.north.cli("user", "move", user, "--to", "west")
        self.assertIn("the domain asks for 2 holders", done.stderr)
        self.assertEqual(short(where(self.north, user)["holders"]), ["west"])
        until("only west has a copy", lambda: copy_names(self.south, user) == ["west"])
        self.assertIn("copy on west.example.org: complete (holder)", self.west.cli("user", "where", user).stdout)

    def test_a_move_to_a_stopped_node_continues_after_restarts(self):
        user = self.user_with_mail(self.north)
        self.west.stop()
        said = self.north.cli("user", "move", user, "--to", "west").stderr
        self.north.kill()
        found = where(self.north, user)
        self.north.start()
        self.west.start()
        for pair in ((self.north, self.south), (self.north, self.west), (self.south, self.west)):
            self.cluster.heal_now(*pair)
        self.assertIn("west.example.org is not connected.\nThe move continues by itself", said)
        self.assertEqual((short(found["moving_to"]), short(found["unreached"])), (["west"], ["south", "west"]))
        self.agree(user, on=[self.west])
        self.settle(user, 1)

    def test_rebalance_does_what_its_preview_shows(self):
        user = self.user_with_mail(self.north)
        until("nothing moves", lambda: output(self.north, "cluster", "status")["placement"]["moving"] == 0)
        preview = output(self.north, "cluster", "rebalance", "--dry-run")
        self.assertEqual(output(self.north, "cluster", "rebalance"), preview)
        self.assertEqual(len(self.holders(user)), 2)
        for node in preview["nodes"]:
            self.assertIn(f"{node['name']} holds {node['after']} user", self.north.cli("cluster", "status", check=False).stdout)
        self.assertIn("Nothing to move", self.north.cli("cluster", "rebalance").stdout)

    def test_a_drained_node_holds_nobody_and_accepts_nobody(self):
        user = self.user_with_mail(self.west)
        self.addCleanup(self.cancel_drain, self.west)
        for _ in range(2):
            self.assertIn("west.example.org is drained", self.north.cli("cluster", "drain", "west").stdout)
        until("west knows", lambda: server_status(self.west, self.west)["drain"] == "drained")
        status = server_status(self.west, self.west)
        self.assertEqual((status["drain"], status["users"], status["remaining"]), ("drained", 0, 0))
        self.assertIn("drain --cancel", self.north.cli("user", "move", user, "--to", "west", check=False).stderr)
        self.agree(user)
        self.settle(user, 1)

    def test_the_only_holder_is_not_taken_out_by_mistake(self):
        self.user_with_mail(self.west)
        done = self.west.cli("cluster", "leave", check=False)
        self.assertEqual(done.returncode, 1)
        self.assertIn("cluster drain west.example.org", done.stderr)
        with Terminal(program(), "-c", self.north.conf, "cluster", "remove", "west") as person:
            person.shows(b"is the only holder of")
            person.shows(b"(yes/no)")
            person.type(b"no\n")
            person.shows(b"nothing was changed")
        self.assertIn("west", self.north.links())
