"""Messages that are listed and whose content no node has: they are named, and a backup or an import brings them back."""

import json
import pathlib
import re
import tempfile
import threading
import unittest

from case import ADA, BOB, message
from node import NO_DNS
from nodes import Cluster, Member, until
from support.backups import Place
from support.corruption import damage_objects, git, message_id
from support.relay import Relay
from support.sealing import seal, seal_status
from support.sending_node import EVE, Sender, letter
from support.thin_case import append, bodies, mail

MESSAGES = 10  # together over the size up to which messages come with their state
SIZE = 1 << 20


def count(node):
    with node.reading(readonly=True) as client:
        return len(client.search(None, "ALL")[1][0].split())


def step(node):
    """What `cluster status` says: of the whole cluster, and of each other node."""
    told = json.loads(node.cli("cluster", "status", "--json", "--verbose", check=False).stdout)
    return told["in_step"], {each["name"].split(".")[0]: each["in_step"] for each in told["nodes"] if not each["self"]}


def write_maildir(case, messages):
    maildir = pathlib.Path(case.enterContext(tempfile.TemporaryDirectory()))
    for name in "cur", "new", "tmp":
        (maildir / name).mkdir()
    for i, each in enumerate(messages):
        (maildir / "cur" / f"{1700000000 + i}.{i}.example:2,").write_bytes(each)
    return maildir


class Interrupted(unittest.TestCase):
    """North dies while the other nodes list its mail, and have only some of it."""

    def begin(self, *others):
        self.cluster = self.enterContext(Cluster("north", *others))
        self.north, self.south = self.cluster.members[:2]
        self.place = Place(self)
        self.place.begin(self.north)
        for other in self.cluster.members[1:]:
            until("it knows the backup", lambda other=other: not other.cli("backup", "list", check=False).returncode)
            self.cluster.cut(self.north, other)
        self.sent = [mail(f"number {i}", size=SIZE, attached=i % 2 == 0) for i in range(MESSAGES)]

    def fill(self):
        for each in self.sent:
            append(self.north, each)

    def send_only_the_list(self):
        for proxy in self.cluster.between(self.north, self.south):
            proxy.rate = 100_000
        self.cluster.heal_now(self.south, self.north)
        until("south lists the mail", lambda: count(self.south) == MESSAGES)

    def lose_north(self):
        self.send_only_the_list()
        self.assertEqual(self.south.health().keys() & {"mail-missing", "mail-incomplete"}, set())
        self.assertIn("not yet replicated", self.south.cli("fsck").stdout)
        self.assertEqual((step(self.north)[0], step(self.south)[0]), (False, False))
        self.north.kill()
        warning = until("south warns", lambda: self.south.health(ADA).get("mail-incomplete"))
        self.assertRegex(warning["problem"], f"{ADA} .* north")
        self.assertNotIn("mail-missing", self.south.health())
        self.south.cli("cluster", "remove", "north")

    def assert_named(self, node):
        error = until(f"{node.name} reports it", lambda: node.health().get("mail-missing"), 90)
        self.assertEqual((error["severity"], error["subject"]), ("error", ADA))
        done = node.cli("fsck", check=False)
        self.assertEqual(done.returncode, 1)
        self.assertRegex(done.stdout, rf"user {ADA}, mailbox INBOX, UID \d+: object \w+: no node has it")

    def assert_whole(self, node):
        self.assertEqual(bodies(node, "INBOX"), self.sent)
        self.assertNotIn("mail-missing", node.health())
        self.assertEqual(node.cli("fsck").stdout, "no damage found\n")

    def test_a_restore_repairs_them_in_place_on_all_nodes(self):
        self.begin("south", "west")
        west = self.cluster.members[2]
        self.fill()
        self.north.cli("backup", "run", check=False)
        self.lose_north()
        for node in self.south, west:
            self.assert_named(node)
        self.assertEqual(step(west), (False, {"south": False}))
        west.stop()
        self.assertEqual(west.cli("fsck", check=False).returncode, 1)
        west.start()
        done = self.south.cli("backup", "restore", ADA, "--key-stdin", given=self.place.key)
        self.assertRegex(done.stdout, r"^\S+ \d+ unreadable messages were repaired in place\n$")
        self.assert_whole(self.south)
        until("all are in step", lambda: step(west) == (True, {"south": True}), 90)
        self.south.stop()
        self.assert_whole(west)

    def test_a_message_in_pieces_counts_once(self):
        self.begin("south")
        self.fill()
        self.lose_north()
        self.assert_named(self.south)
        lost = len({each["uid"] for each in json.loads(self.south.cli("fsck", "--json", check=False).stdout)})
        done = self.south.cli("fsck", "--repair", check=False)
        self.assertIn(f"repaired: 0 of {lost}\n", done.stdout)
        self.assertIn(f"changed externally: {lost}\n", done.stderr)
        self.assertEqual(done.stderr.count(" purge "), lost)
        self.assertIn(f": {lost} messages are not in this backup", self.south.cli("backup", "run", check=False).stderr)

    def test_fsck_repairs_them_on_the_last_node(self):
        self.begin("south")
        self.fill()
        self.north.cli("backup", "run", check=False)
        self.lose_north()
        self.assert_named(self.south)
        self.assertIn("--key-stdin", self.south.cli("fsck", "--repair", check=False).stderr)
        self.south.cli("fsck", "--repair", "--key-stdin", given=self.place.key)
        self.assert_whole(self.south)
        until("the account is complete",
              lambda: self.south.cli("checkpoint") and "refs/partial/" not in (self.south.data / "packed-refs").read_text())
        self.south.stop()
        self.south.start()
        self.assert_whole(self.south)
        self.assertFalse((self.south.data / "missing").exists())

    def test_a_restore_fails_if_the_backup_is_older_and_a_purge_ends_the_error(self):
        self.begin("south")
        self.north.cli("backup", "run", check=False)
        self.fill()
        self.lose_north()
        self.assert_named(self.south)
        done = self.south.cli("backup", "restore", ADA, "--key-stdin", given=self.place.key, check=False)
        self.assertEqual((done.returncode, done.stdout), (1, ""))
        self.assertRegex(done.stderr, r"\d+ messages are unreadable")
        for uid in {each["uid"] for each in json.loads(self.south.cli("fsck", "--json", check=False).stdout)}:
            self.south.cli("purge", ADA, "INBOX", str(uid))
        until("the error is gone", lambda: "mail-missing" not in self.south.health())
        self.south.cli("fsck")

    def test_the_purge_of_a_user_who_was_removed_meanwhile_does_not_wait_for_them(self):
        self.begin("south", "west")
        west = self.cluster.members[2]
        self.cluster.cut(self.south, west)
        west.cli("user", "remove", "--with-mail", ADA)
        self.north.deliver(*self.sent)
        self.send_only_the_list()
        self.north.kill()
        self.south.cli("cluster", "remove", "north")
        self.cluster.heal_now(self.south, west)
        for node in self.south, west:
            until(f"{node.name} has purged", lambda node=node: "purged-everywhere" in node.log(), 120)
        self.assertRegex(self.south.log() + west.log(), "mail-of-removed-user .*no node has its content")
        finding = until("south reports it", lambda: self.south.health().get("mail-of-removed-user"))
        self.assertIn("could not be bounced", finding["problem"])

    def test_the_error_ends_when_the_user_deletes_them(self):
        self.begin("south")
        self.fill()
        self.lose_north()
        self.assert_named(self.south)
        self.south.do("STORE", "1:*", "+FLAGS", r"(\Deleted)")
        self.south.do("EXPUNGE", "1:*")
        until("the error is gone", lambda: "mail-missing" not in self.south.health(), 90)
        self.south.cli("fsck")

    def test_a_repeated_import_repairs_them(self):
        self.begin("south")
        maildir = write_maildir(self, self.sent)
        self.north.cli("import", "maildir", str(maildir), "--user", ADA)
        self.lose_north()
        self.assert_named(self.south)
        self.south.cli("import", "maildir", str(maildir), "--user", ADA)
        self.assert_whole(self.south)


class Damaged(unittest.TestCase):
    def test_a_restore_repairs_damage_that_no_read_has_met(self):
        [node] = self.enterContext(Cluster("north")).members
        sent = mail("only one", size=SIZE)
        append(node, sent)
        place = Place(self)
        place.begin(node)
        node.cli("backup", "run")
        node.cli("checkpoint")
        node.stop()
        pack = max(node.data.rglob("*.pack"), key=lambda path: path.stat().st_size)
        with pack.open("r+b") as file:
            file.seek(pack.stat().st_size // 2)
            file.write(bytes(16))
        node.start()
        done = node.cli("backup", "restore", ADA, "--key-stdin", given=place.key)
        self.assertEqual(done.stdout, f"{ADA}: 1 unreadable message was repaired in place\n")
        self.assertEqual(bodies(node, "INBOX"), [sent])
        node.cli("fsck")


class OtherForm(unittest.TestCase):
    def test_a_repeated_import_seals_a_lost_message_anew(self):
        [node] = self.enterContext(Cluster("north")).members
        sent = [mail(f"number {i}", size=4000) for i in range(2)]
        maildir = write_maildir(self, sent)
        seal(node)
        node.cli("import", "maildir", str(maildir), "--user", ADA)
        before = node.names()
        node.cli("checkpoint")
        node.stop()
        damage_objects(node, message_id(node, ADA, min(before)))
        node.start()
        self.assertEqual(node.cli("fsck", check=False).returncode, 1)
        node.cli("import", "maildir", str(maildir), "--user", ADA)
        self.assertEqual((node.names(), bodies(node, "INBOX")), (before, sent))
        node.cli("checkpoint")
        self.assertEqual(len(re.findall(r"/000,S=.*,K=", git(node, "ls-tree", "-r", f"refs/mail/{ADA}:INBOX"))), 2)
        node.cli("fsck", "--repair")  # older states name the damaged form

    def test_a_message_that_was_sealed_after_the_backup_is_restored_as_a_copy(self):
        [node] = self.enterContext(Cluster("north")).members
        sent = mail("only one", size=4000)
        append(node, sent)
        place = Place(self)
        place.begin(node)
        node.cli("backup", "run")
        seal(node)
        until("only the sealed form is left", lambda: not seal_status(node)["plaintext_on"])
        node.cli("checkpoint")
        [uid] = node.names()
        node.stop()
        damage_objects(node, message_id(node, ADA, uid))
        node.start()
        done = node.cli("backup", "restore", ADA, "--into", "Back", "--key-stdin", given=place.key)
        self.assertIn("Back/INBOX", done.stdout)
        self.assertEqual(bodies(node, "Back/INBOX"), [sent])


class NeverArrived(unittest.TestCase):
    """South has joined, and has nothing but the directory when north dies."""

    def setUp(self):
        self.cluster = Cluster("north", "south")
        self.north, self.south = self.cluster.members
        self.addCleanup(self.cluster.__exit__, None, None, None)
        self.cluster.found()
        self.north.deliver(message("old"))
        self.place = Place(self)
        self.place.begin(self.north)
        self.north.cli("backup", "run")
        self.south.init()
        token = self.north.cli("cluster", "invite", "--address", self.cluster.address(self.south, self.north)).stdout.strip()
        self.south.cli("cluster", "join", "--address", self.cluster.address(self.north, self.south), token)
        self.assertEqual(self.south.cli("fsck").stdout, "no damage found\n")
        self.north.kill()
        self.south.start()

    def test_it_is_a_warning_until_the_server_returns(self):
        self.assertIn(ADA, until("south warns", lambda: self.south.health().get("mail-incomplete"))["problem"])
        self.assertIn(f"user {ADA}: the account is not yet replicated", self.south.cli("fsck").stdout)
        self.north.start()
        self.cluster.heal_now(self.north, self.south)
        until("the list is gone", lambda: not (self.south.data / "unreceived").exists())
        self.assertEqual(list(self.south.names().values()), ["old"])
        self.assertEqual(self.south.health().keys() & {"mail-incomplete", "account-missing"}, set())

    def test_it_is_an_error_once_the_server_is_removed_until_each_user_is_restored_or_added_again(self):
        south = self.south
        south.cli("cluster", "remove", "north")
        south.cli("user", "add", "new@example.org", "--password-stdin", given="secret\n")
        south.deliver(message("new"))
        self.assertRegex(south.health()["account-missing"]["problem"], f": 2, such as {ADA}")
        done = south.cli("fsck", check=False)
        self.assertEqual((done.returncode, re.findall(r"user (\S+): no node has the account", done.stdout)), (1, [ADA, BOB]))
        south.cli("backup", "init", str(self.place.folder))
        south.cli("backup", "restore", ADA, "--into", "Back", "--key-stdin", given=self.place.key)
        self.assertEqual(list(south.names(ADA, "Back/INBOX").values()), ["old"])
        self.assertRegex(south.health()["account-missing"]["problem"], f": 1, such as {BOB}")
        south.cli("user", "remove", BOB)
        south.cli("user", "add", BOB, "--password-stdin", given="secret\n")
        self.assertNotIn("account-missing", south.health())
        self.assertEqual(south.cli("fsck").stdout, "no damage found\n")


class LostHolder(unittest.TestCase):
    def begin(self, *others, make=Member):
        self.cluster = self.enterContext(Cluster("north", "south", *others, make=make))
        self.north, self.south = self.cluster.members[:2]
        self.place = Place(self)
        self.place.begin(self.north)

    def move_to_south(self):
        self.north.cli("user", "move", ADA, "--to", "south")
        for node in self.cluster.members:
            until("it has released her", lambda node=node: node is self.south or not any(ADA in ref for ref in node.refs()))

    def lose_south(self):
        self.south.kill()
        self.north.cli("cluster", "remove", "south")

    def restore(self, node, *words, check=True):
        return node.cli("backup", "restore", *words, "--key-stdin", given=self.place.key, check=check)

    def assert_goes_on(self, node, before, shown):
        """`before`: the INBOX in the backup.  `shown`: the INBOX when the holder was lost."""
        self.assertEqual(node.names(), before)
        node.deliver(message("new"))
        [uid] = until("the new message has a UID", lambda: [uid for uid, name in node.names().items() if name == "new"])
        self.assertNotIn(uid, shown)
        until("the findings are gone", lambda: not node.health().keys() & {"account-missing", "mail-missing"})
        self.assertEqual(node.cli("fsck").stdout, "no damage found\n")

    def test_a_sealed_user_is_back_with_her_password_her_uids_and_her_filter(self):
        self.begin()
        self.move_to_south()
        seal(self.north)
        self.north.cli("sieve", "put", ADA, "mine", given="keep;")
        for name in "deleted", "old":
            self.north.deliver(message(name))
        self.north.do("STORE", str(min(map(int, self.north.names()))), "+FLAGS", r"(\Deleted)")
        with self.north.reading() as client:
            client.expunge()
        before = self.north.names()
        self.north.cli("backup", "run")
        self.north.deliver(message("after the backup"))
        shown = self.north.names()
        self.south.kill()
        self.assertIn("cluster remove", self.restore(self.north, ADA, check=False).stderr)
        self.north.cli("cluster", "remove", "south")
        finding = until("status tells", lambda: self.north.health().get("account-missing"))
        self.assertIn("backup restore USER", finding["fix"])
        self.assertIn(f"user {ADA}: no node has the account", self.north.cli("fsck", check=False).stdout)
        self.assertIn("all of it must be restored", self.restore(self.north, ADA, "--folder", "INBOX", check=False).stderr)
        self.assertIn("the lost account is back", self.restore(self.north, ADA).stdout)
        self.assertTrue(seal_status(self.north)["sealed"])
        self.assertIn("mine", self.north.cli("sieve", "list", ADA).stdout)
        self.assert_goes_on(self.north, before, shown)
        until("the account is complete",
              lambda: self.north.cli("checkpoint") and "refs/partial/" not in (self.north.data / "packed-refs").read_text())
        self.assertEqual(self.north.cli("fsck").stdout, "no damage found\n")

    def test_a_server_that_is_not_the_next_holder_restores_everybody(self):
        self.begin("west")
        west = self.cluster.members[2]
        self.move_to_south()
        self.north.deliver(message("old"))
        before = self.north.names()
        self.north.cli("backup", "run")
        self.lose_south()
        left = self.north, west
        holder = until("the loss is reported", lambda: [each for each in left if "account-missing" in each.health()])[0]
        other = west if holder is self.north else self.north
        self.assertIn("the lost account is back", self.restore(other, "--all").stdout)
        self.assert_goes_on(holder, before, before)

    def lose_queued_mail(self):
        self.begin(make=lambda name: Sender(name, settings=NO_DNS))
        relay = self.enterContext(Relay())
        self.north.add_route("out", relay.port)
        self.north.cli("route", "use", "--via", "out")
        relay.refusals[EVE] = "451 4.7.1 come back later"
        self.move_to_south()
        self.south.send(letter("once"))
        self.south.deferred(EVE)
        self.north.cli("backup", "run")
        self.lose_south()
        del relay.refusals[EVE]
        return relay

    def test_queued_mail_is_held_although_the_restore_was_interrupted(self):
        self.lose_queued_mail()
        first = threading.Thread(target=self.restore, args=(self.north, ADA), kwargs={"check": False})
        first.start()
        until("the state is stored", lambda: any(f"refs/mail/{ADA}" in ref for ref in self.north.refs()))
        self.north.kill()
        first.join()
        self.north.start()
        until("the restore is complete", lambda: not self.restore(self.north, ADA, check=False).returncode)
        self.assertEqual(self.north.health().keys() & {"queue-held", "file-damaged"}, {"queue-held"})

    def test_mail_that_was_queued_in_the_backup_is_held(self):
        relay = self.lose_queued_mail()
        self.assertIn("is held", self.restore(self.north, ADA).stderr)
        self.assertIn("queue-held", self.north.health())
        [held] = json.loads(self.north.cli("queue", "list", "--json").stdout)
        self.north.cli("queue", "retry", held["id"])
        self.assertIn(b"Subject: once", relay.wait(1)[0][2])

    def test_a_backup_from_before_the_move_serves_too(self):
        self.begin()
        self.north.deliver(message("old"))
        before = self.north.names()
        self.north.cli("backup", "run")
        self.north.deliver(message("after the backup"))
        shown = self.north.names()
        self.move_to_south()
        self.lose_south()
        self.restore(self.north, ADA)
        self.assert_goes_on(self.north, before, shown)

    def test_a_sealed_user_who_was_added_again_reads_her_mail_with_her_password(self):
        north, south = self.enterContext(Cluster("north", "south")).members
        password = north.users[ADA] + "\n"
        north.cli("user", "move", ADA, "--to", "south")
        old_recovery_key = seal(north)
        north.deliver(message("old"))
        until("north has released her", lambda: not any(ADA in ref for ref in north.refs()))
        place = Place(self)
        place.begin(north)
        north.cli("backup", "run")
        south.kill()
        north.cli("cluster", "remove", "south")
        until("the loss is reported", lambda: "account-missing" in north.health())
        north.cli("user", "remove", ADA)
        north.cli("user", "add", ADA, "--password-stdin", given=password)
        north.deliver(message("new"))
        until("she has an account", lambda: any(ADA in ref for ref in north.refs()))
        north.cli("backup", "restore", ADA, "--into", "Back", "--key-stdin", given=place.key)
        north.cli("seal", "recover", ADA, "--key-stdin", given=password)
        self.assertEqual(list(north.names(ADA, "Back/INBOX").values()), ["old"])
        self.assertNotEqual(seal(north), old_recovery_key)
        self.assertTrue(seal_status(north)["sealed"])
        self.assertEqual(list(north.names(ADA, "Back/INBOX").values()), ["old"])
        self.assertEqual(list(north.names().values()), ["new"])


if __name__ == "__main__":
    unittest.main()
