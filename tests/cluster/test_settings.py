"""Stored settings in a cluster: replication, overrides, partitions, laptops, older nodes and retention."""

import json
import pathlib
import signal
import smtplib
import unittest

from case import ADA, PASSWORDS, message
from nodes import Cluster, Member, until
from support.backups import Place, begin_from
from support.clock_offset import Later
from support.plaintext import node_files
from support.web_session import Browser

DAY_S = 86400
SECRET = "s3cret-of-the-client"


def size(node):
    with smtplib.SMTP("127.0.0.1", node.port["smtp"], local_hostname="client.example") as client:
        client.ehlo()
        return int(client.esmtp_features["size"])


def get(node, key, *more):
    return node.cli("config", "get", key, *more).stdout.removesuffix("\n")


def listed(node, key, *more):
    return next(each for each in json.loads(node.cli("config", "list", "--json", *more).stdout) if each["key"] == key)


def origins(node, key):
    return {each["node"].split(".")[0]: (each["value"], each["origin"]) for each in listed(node, key)["nodes"]}


def await_reports(node):
    until("all nodes have reported", lambda: all(each["reported"] for each in listed(node, "log")["nodes"]))


def reload(node, text):
    at = len(node.log())
    node.conf.write_text(node.conf_text() + text)
    node.process.send_signal(signal.SIGHUP)
    until("it has reloaded", lambda: " reloaded " in node.log()[at:])


def delete(node, subject):
    node.deliver(message(subject))
    node.do("STORE", str(node.uid_of(subject)), "+FLAGS", "(\\Deleted)")
    with node.reading() as client:
        client.expunge()


def deleted(node):
    return node.cli("deleted", ADA).stdout


class TwoNodes(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.cluster = cls.enterClassContext(Cluster("north", "south", make=lambda name: Member(name, listeners=("https",))))
        cls.north, cls.south = cls.cluster.members
        cls.north.cli("user", "set", ADA, "--admin", "on")
        for node in cls.cluster.members:
            await_reports(node)

    def set(self, key, *words):
        self.addCleanup(self.north.cli, "config", "unset", key, "--yes", *words[1:])
        return self.north.cli("config", "set", key, *words)

    def browser(self):
        browser = Browser(self.north)
        self.assertEqual(browser.post("/api/login", {"user": ADA, "password": PASSWORDS[ADA]})[0], 200)
        return browser

    def test_a_setting_is_in_force_on_both_nodes_and_after_a_restart(self):
        self.assertEqual(self.set("limits.message_max", "1M").stderr, "")
        self.assertEqual(size(self.north), 1 << 20)
        until("south announces it", lambda: size(self.south) == 1 << 20)
        self.south.kill()
        self.assertEqual(get(self.south, "limits.message_max"), "1M")
        self.assertIn("must be running", self.south.cli("config", "set", "undo", "5", check=False).stderr)
        self.south.start()
        self.assertEqual(size(self.south), 1 << 20)
        self.cluster.heal_now(self.north, self.south)

    def test_a_file_overrides_the_store_and_every_node_says_so(self):
        self.addCleanup(reload, self.south, "")
        reload(self.south, 'limits { message_max = 2M }\nexpire += {"News 9 days"}\n')
        until("north knows", lambda: origins(self.north, "limits.message_max")["south"] == ("2M", "file"))
        self.assertIn("the file of south.example.org overrides", self.set("limits.message_max", "3M").stderr)
        self.set("expire", "Trash 60 days")
        until("south has the list", lambda: get(self.south, "expire") == "{Trash 60 days, News 9 days}")
        for node in self.cluster.members:
            self.assertEqual(origins(node, "limits.message_max"), {"north": ("3M", "cluster"), "south": ("2M", "file")})
        self.assertRegex(self.north.cli("config", "list").stdout, r"\n  on south.example.org +file +2M\n")
        self.assertEqual(listed(self.north, "limits.message_max", "--node", "south")["origin"], "file")
        self.assertEqual(size(self.south), 2 << 20)
        until("the difference is a warning", lambda: "limits-differ" in self.north.health())
        reload(self.south, "")
        self.assertEqual(size(self.south), 3 << 20)
        until("the warning has gone", lambda: "limits-differ" not in self.north.health())

    def test_a_node_has_its_own_value(self):
        self.set("limits.message_max", "4M")
        self.set("limits.message_max", "5M", "--node", "south")
        until("south has its own", lambda: size(self.south) == 5 << 20)
        self.assertEqual(size(self.north), 4 << 20)
        self.assertEqual(get(self.north, "limits.message_max", "--node", "south"), "5M")

    def test_both_sides_of_a_partition_agree_afterwards(self):
        self.cluster.cut(self.north, self.south)
        self.set("limits.errors", "31")
        self.set("limits.connections_address", "99")
        self.south.cli("config", "set", "limits.errors", "32")
        self.south.cli("config", "set", "spam.greylist", "77")
        self.cluster.heal_now(self.north, self.south)
        keys = ("limits.errors", "limits.connections_address", "spam.greylist")
        until("they agree", lambda: [get(self.north, key) for key in keys] == [get(self.south, key) for key in keys])
        winner, *others = (get(self.north, key) for key in keys)
        self.assertEqual(others, ["99", "77"])
        for node in self.cluster.members:
            log = json.loads(node.cli("config", "log", "limits.errors", "--json").stdout)
            self.assertEqual({each["value"]: each["lost"] for each in log}, {"31": winner != "31", "32": winner != "32"})
            until(f"{node.name} has logged the loss",
                  lambda node=node: f"warn setting-lost key=limits.errors value={63 - int(winner)} " in node.log())

    def test_the_browser_sets_only_harmless_keys_and_no_secret_is_shown(self):
        browser = self.browser()
        for key, value in (("oauth.client", "x"), ("spam.milters", "unix:/x"), ("http.allow_outbound", "10.0.0.0/8"),
                           ("OAUTH-secret", ""), ("spam.trusted", "192.0.2.1")):
            for words in (("set", key, value), ("unset", key)):
                self.assertIn("cannot be changed from a browser", browser.run("config", *words)[1]["errors"])
        self.assertEqual(browser.run("config", "import")[0], 403)
        access_key = "abcdefghij0123456789klmnop"
        self.addCleanup(self.north.cli, "config", "unset", "spam.lists")
        self.assertEqual(browser.run("config", "set", "spam.lists", f"{access_key}.zen.dq.example.net=4")[1]["exit"], 0)
        self.north.cli("config", "set", "oauth.secret", given=SECRET + "\n")
        answers = [browser.run("config", verb, "--json")[1]["out"] for verb in ("list", "log")]
        self.assertEqual(answers[1][1]["user"], ADA)
        shown = json.dumps(answers) + self.north.log() + self.south.log() + get(self.north, "oauth.secret")
        self.assertIn("***.zen.dq.example.net=4", shown)
        self.assertIn('command="config set spam.lists"', shown)
        self.assertNotIn(SECRET, shown)
        self.assertNotIn(access_key, shown)

    def test_copies_takes_effect_without_a_restart(self):
        self.set("copies", "1")
        self.set("writer_patience", "60")
        self.north.deliver(message("first"))
        self.cluster.settle()
        self.south.suspend()
        self.addCleanup(self.south.process.send_signal, signal.SIGCONT)
        self.north.deliver(message("not waited for"))
        self.assertTrue(self.north.is_linked(self.south))  # with two copies, it would have given south up first

    def test_a_site_from_a_backup_has_the_settings(self):
        place = Place(self)
        self.set("limits.message_max", "6M")
        place.begin(self.north)
        self.north.cli("backup", "run")
        new, _ = begin_from(self, str(place.folder), place.key)
        self.assertEqual(size(new), 6 << 20)


class Retention(unittest.TestCase):
    def test_new_nodes_keep_deleted_mail_for_the_stored_time(self):
        later = self.enterContext(Later(waits=True))
        cluster = self.enterContext(Cluster("north", make=lambda name: Member(name, serve_env=later.env)))
        [north] = cluster.members
        north.cli("config", "set", "keep_deleted", "1", "year")
        north.cli("config", "set", "limits.message_max", "9M")
        north.cli("config", "set", "oauth.secret", given=SECRET)
        delete(north, "kept")
        south, laptop = Member("south", serve_env=later.env), Member("laptop", serve_env=later.env)
        cluster.members += [south, laptop]
        cluster.join(south, north)
        cluster.join(laptop, north, grants=(ADA,))
        until("all have it", lambda: all("kept" in node.cli("deleted", ADA, check=False).stdout for node in cluster.members))
        for _ in range(6):
            later.go_on(10 * DAY_S)
            for node in cluster.members:
                reload(node, "")  # wakes the job that forgets
        for node in cluster.members:
            self.assertIn("kept", deleted(node))
        self.assertIn("holds only some users", laptop.cli("config", "set", "undo", "1", check=False).stderr)
        self.assertEqual(get(laptop, "oauth.secret"), "")
        self.assertFalse([line for line in laptop.refs() if "the%20cluster" in line])
        self.assertFalse([name for name, content in node_files(laptop) if SECRET.encode() in content])
        until("all nodes report the same limits", lambda: "limits-differ" not in north.health())

        refused = north.cli("config", "set", "keep_deleted", "30", "days", check=False)
        self.assertIn("1 message would be removed; to confirm, add --yes", refused.stderr)
        north.cli("config", "set", "keep_deleted", "1s", "--yes")
        until("the shorter time applies at once", lambda: "kept" not in deleted(north))

    def test_a_node_that_was_away_forgets_nothing_by_its_old_setting(self):
        later = self.enterContext(Later(waits=True))
        cluster = self.enterContext(Cluster("north", "south", make=lambda name: Member(name, serve_env=later.env)))
        north, south = cluster.members
        north.cli("config", "set", "keep_deleted", "1h")
        delete(north, "kept")
        until("south has both", lambda: get(south, "keep_deleted") == "1h" and "kept" in deleted(south))
        await_reports(north)  # a node that has never reported waits for a peer without a time limit
        south.stop()
        cluster.sever(north, south)
        north.cli("config", "set", "keep_deleted", "1", "year")
        south.start()
        for _ in range(8):
            later.go_on(3600)
            reload(south, "")
        self.assertIn("kept", deleted(south))
        later.go_on(DAY_S)
        until("it has waited for a day", lambda: later.go_on(600) or "kept" not in deleted(south))


class OtherReleases(unittest.TestCase):
    def test_a_key_of_a_later_release_is_named_and_kept(self):
        node = self.enterContext(Member("north"))
        ours, later = node.posthorn, node.folder / "later"
        later.write_bytes(pathlib.Path(ours).read_bytes().replace(b"recipients_hour\0", b"recipients_week\0"))
        later.chmod(0o755)

        def restart(posthorn):
            node.stop()
            node.posthorn = posthorn
            node.start()

        restart(later)
        node.cli("config", "set", "limits.recipients_week", "7")
        restart(ours)
        self.assertIn("limits-recipients-week", node.health()["setting-skipped"]["problem"])
        node.cli("config", "set", "undo", "1")
        restart(later)
        self.assertEqual([get(node, "limits.recipients_week"), get(node, "undo")], ["7", "1"])
