"""Backups: what a run stores, how age and git read it without Posthorn, and what aborts a run."""

import base64
import concurrent.futures
import fcntl
import itertools
import json
import os
import pathlib
import shutil
import subprocess
import threading
import time
import unittest

from case import ADA, message, run_client
from nodes import Cluster, Member, until
from support.backups import Place, begin_from, follow, git, known, subjects, time_of, without_posthorn
from support.clock_offset import Later
from support.plaintext import node_files
from support.sealing import seal

BOB = "bob@example.org"
DAY_S = 86400
LARGE = 300_000  # incompressible bytes
LATER = 600  # messages after the last backup: their UIDs are in blocks of all lanes


class Backup(unittest.TestCase):
    def setUp(self):
        self.node = self.enterContext(Cluster("north")).members[0]
        self.place = Place(self)

    def run_backup(self, check=True):
        return self.node.cli("backup", "run", check=check)

    def test_age_and_git_restore_it(self):
        self.place.begin(self.node)
        self.node.deliver(message("one"), message("two"))
        self.run_backup()
        self.node.deliver(message("three"))
        self.run_backup()
        first, second = self.place.files(".run")
        for run, expected in ((first, ["one", "two"]), (second, ["one", "three", "two"])):
            there = self.place.restore(run)
            git(there, "fsck", "--full", "--strict")
            self.assertIn(" posthorn-format=6 ", (there / "packed-refs").read_text().splitlines()[0])
            self.assertEqual(subjects(there, ADA), expected)
            self.assert_one_is_read(there)
            self.assertIn(b"users/ada@example.org", git(there, "ls-tree", "-r", "--name-only", "refs/cluster"))

    def assert_one_is_read(self, there):
        """Uses the commands from the docs: the first lists the files, the second takes the id of one."""
        listing, reading = without_posthorn()[1].splitlines()
        files = run_client("bash", "-c", f"cd {there}; {listing}").decode().splitlines()
        id_of_one = next(line.split()[2] for line in files if ",S=" in line)
        read = run_client("bash", "-c", f"cd {there}; {reading.rpartition(' ')[0]} {id_of_one}")
        self.assertIn(b"Subject: ", read)

    def test_only_what_is_new_travels(self):
        self.place.begin(self.node)
        self.node.deliver(message("large", os.urandom(LARGE).hex()))
        self.run_backup()
        self.assertGreater(sum(path.stat().st_size for path in self.place.files()), LARGE)
        before = self.place.files()
        self.node.deliver(message("small"))
        self.run_backup()
        new = [path for path in self.place.files() if path not in before]
        self.assertLess(sum(path.stat().st_size for path in new), 20_000)
        listed = json.loads(self.node.cli("backup", "list", "--json").stdout)
        self.assertEqual([run["complete"] for run in listed], [True, True])
        self.assertGreater(listed[1]["octets"], LARGE)
        self.assertLess(listed[0]["octets"], 20_000)

    def test_they_go_to_the_place_that_was_chosen_last(self):
        other = Place(self)
        for place in (self.place, other, self.place):
            before = len(place.files(".run"))
            place.begin(self.node)
            self.run_backup()
            self.assertEqual(len(place.files(".run")), before + 1)

    def test_an_earlier_key_opens_what_it_was_made_for(self):
        keys = []
        for subject in ("one", "two"):
            done = self.place.begin(self.node)
            self.assertEqual("Keep the previous key too" in done.stderr, len(keys) > 0)
            keys.append(self.place.key)
            self.node.deliver(message(subject))
            self.run_backup()
        for number, key in enumerate(keys, 1):
            done = self.node.cli("backup", "check", "--key-stdin", given=key)
            self.assertIn(f"restored: {number} messages of", done.stdout)
            restored = self.node.cli("backup", "restore", ADA, "--key-stdin", given=key)
            for said in (done.stderr, restored.stderr):
                self.assertEqual("this key decrypts no backup after" in said, number == 1, said)
        self.node.do("STORE", "1:*", "+FLAGS", "(\\Deleted)")
        self.node.do("EXPUNGE", "1:*")
        for into, key in zip(("Older", "Newer"), keys, strict=True):
            self.node.cli("backup", "restore", ADA, "--key-stdin", "--folder", "INBOX", "--into", into, given=key)
        back = [list(self.node.names(mailbox=into).values()) for into in ("Older", "Newer")]
        self.assertEqual(back, [["one"], ["one", "two"]])
        self.assertEqual(len(self.place.files(".list.age")), 2)

    def test_nobody_reads_mail_or_names_there(self):
        self.place.begin(self.node)
        self.node.deliver(message("one"))
        self.run_backup()
        for path in self.place.files():
            octets = path.read_bytes()
            for text in (b"Subject", b"ada@", b"SECRET"):
                self.assertNotIn(text, octets, path)
        self.assertTrue(self.place.key.startswith("AGE-SECRET-KEY-1"))
        for name, content in node_files(self.node):
            self.assertNotIn(self.place.key.strip().encode(), content, name)
        self.assertNotIn("AGE-SECRET", self.node.log())

    def test_mail_comes_back_beside_what_there_is(self):
        self.place.begin(self.node)
        self.node.deliver(message("kept"), message("lost"), message("other"))
        self.node.do("STORE", "2", "+FLAGS", "(\\Flagged $Junk)")
        sent = self.node.messages(ADA, "INBOX")[2]
        self.run_backup()
        self.node.do("STORE", "2:3", "+FLAGS", "(\\Deleted)")
        self.node.do("EXPUNGE", "2:3")
        words = ("backup", "restore", ADA, "--key-stdin")
        done = self.node.cli(*words, "--message-id", "<lost@example.net>", "--into", "Back", "--folder", "inbox",
                             given=self.place.key)
        self.assertEqual(done.stdout, f"{ADA}: 1 message from INBOX was restored to Back\n")
        [came] = self.node.messages(ADA, "Back").values()
        self.assertEqual((came[0], came[1], came[3]), (sent[0], sent[1], sent[3]))  # flags, date, octets
        self.assertIn("2 messages from INBOX were restored to Restored 20", self.node.cli(*words, given=self.place.key).stdout)
        self.assertIn("still in place", self.node.cli(*words, "--into", "Back", "--folder", "Sent",
                                                          given=self.place.key).stdout)
        self.assertEqual(list(self.node.names().values()), ["kept"])
        self.assertFalse((self.node.data / "backup-copy.tmp").exists())

    def test_a_second_command_leaves_what_the_first_has_fetched(self):
        self.place.begin(self.node)
        self.node.deliver(message("one"))
        self.run_backup()
        folder = pathlib.Path(self.node.data) / "backup-copy.tmp"
        folder.mkdir()
        (folder / "pack").touch()
        for path in (folder, folder / "pack"):
            os.chown(path, folder.parent.stat().st_uid, -1)
        first = os.open(folder, os.O_RDONLY)
        self.addCleanup(os.close, first)
        fcntl.flock(first, fcntl.LOCK_EX)
        for command in (("check",), ("restore", ADA)):
            done = self.node.cli("backup", *command, "--key-stdin", given=self.place.key, check=False)
            self.assertIn("another command is reading a backup", done.stderr)
            self.assertTrue((folder / "pack").exists())

    def test_a_wrong_key_opens_nothing(self):
        self.place.begin(self.node)
        self.run_backup()
        other = subprocess.run(["age-keygen"], capture_output=True, text=True, check=True).stdout
        mistyped = self.place.key[:-3] + ("PP\n" if self.place.key.endswith("QQ\n") else "QQ\n")
        for given, text in ((other, "wrong key"), (mistyped, "the secret key is mistyped"),
                            ("", "no key")):
            done = self.node.cli("backup", "restore", ADA, "--key-stdin", given=given, check=False)
            self.assertEqual(done.returncode, 1)
            self.assertIn(text, done.stderr)

    def test_check_finds_what_is_damaged_or_missing(self):
        self.place.begin(self.node)
        self.node.deliver(message("one"), message("two"))
        self.run_backup()
        done = self.node.cli("backup", "check", "--key-stdin", given=f"# kept in a file\n{self.place.key}")
        self.assertIn("packs: 1, all intact", done.stdout)
        self.assertIn("restored: 2 messages of", done.stdout)
        [pack] = self.place.files(".pack.age")
        octets = bytearray(pack.read_bytes())
        octets[len(octets) // 2] ^= 1
        pack.write_bytes(octets)
        self.assert_check_fails(pack)
        self.run_backup()  # sends it again
        self.node.cli("backup", "check", "--key-stdin", given=self.place.key)
        pack.unlink()
        [pack] = self.place.files(".pack.age")
        pack.unlink()
        self.assert_check_fails(pack)
        self.run_backup()
        self.node.cli("backup", "check", "--key-stdin", given=self.place.key)
        self.assertEqual(subjects(self.place.restore(self.place.files(".run")[-1]), ADA), ["one", "two"])

    def test_later_backups_are_whole_though_older_files_were_removed(self):
        """Administrators remove old files to free space, and so do bucket lifecycle rules."""
        self.place.begin(self.node)
        self.node.deliver(message("old"), user=BOB)
        self.run_backup()
        first = self.place.files()
        self.node.deliver(message("one"))
        with self.node.reading(BOB) as client:
            client.create("Work")  # so later trees refer to objects that only the first pack has
        self.run_backup()
        for path in first:
            path.unlink()
        self.run_backup()
        self.assertIn("restored: 2 messages of", self.node.cli("backup", "check", "--key-stdin", given=self.place.key).stdout)
        self.assertEqual(subjects(self.place.restore(self.place.files(".run")[-1]), BOB), ["old"])

    def test_the_key_may_be_saved_with_the_words_around_it(self):
        said = self.place.begin(self.node)
        self.run_backup()
        for saved in (said.stderr + said.stdout, f"mail backups: {self.place.key}made in December\n"):
            self.assertIn("restored:", self.node.cli("backup", "check", "--key-stdin", given=saved).stdout)

    def test_a_user_who_was_removed_is_named_and_can_get_the_mail_back(self):
        self.place.begin(self.node)
        self.node.deliver(message("of Bob"), user=BOB)
        self.run_backup()
        self.node.cli("user", "remove", "--with-mail", BOB)
        until("it is erased", lambda: "purged-everywhere" in self.node.log())
        for whose in (BOB, "--all"):
            done = self.node.cli("backup", "restore", whose, "--key-stdin", given=self.place.key, check=False)
            self.assertEqual(done.stderr.count(" user add "), 1, done.stderr)
            self.assertTrue(done.stderr.endswith(f" user add {BOB}\n"), done.stderr)
        self.node.cli("user", "add", BOB, "--password-stdin", given=self.node.users[BOB] + "\n")
        self.node.cli("backup", "restore", BOB, "--folder", "INBOX", "--into", "INBOX", "--key-stdin", given=self.place.key)
        self.assertEqual(list(self.node.names(BOB).values()), ["of Bob"])

    def test_a_place_that_cannot_work_is_explained(self):
        done = self.node.cli("backup", "init", "--password-stdin", "--endpoint", f"http://127.0.0.1:{self.node.port['lmtp']}",
                             "s3://s3.eu-west-1.amazonaws.com/mail/site", given="id:key\n", check=False)
        self.assertIn("is a host, not a bucket: leave it out, as in s3://mail/site", done.stderr)
        for address in "s3://mail/./site", "s3://mail/site/..":
            done = self.node.cli("backup", "init", "--password-stdin", "--endpoint", f"http://127.0.0.1:{self.node.port['lmtp']}",
                                 address, given="id:key\n", check=False)
            self.assertIn("remove the '.' or '..' segment", done.stderr)
        if os.geteuid() == 0:  # then the node is another user
            self.place.path.chmod(0o700)
            done = self.node.cli("backup", "init", str(self.place.folder), check=False)
            self.assertIn(f"the node has no permission to enter {self.place.path}, so", done.stderr)

    def assert_check_fails(self, pack):
        done = self.node.cli("backup", "check", check=False)
        self.assertEqual((done.returncode, "1 of 1 packs are damaged or missing" in done.stderr), (1, True), done.stderr)
        self.assertIn(pack.name.removesuffix(".pack.age"), self.node.log())

    def test_a_run_that_broke_off_is_none_and_the_next_goes_on(self):
        self.place.begin(self.node)
        self.node.deliver(*(message(f"large {n}", base64.b64encode(os.urandom(4 << 20)).decode()) for n in range(10)))
        running = subprocess.Popen([self.node.posthorn, "-c", self.node.conf, "backup", "run"],
                                   stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        until("a file is on its way", lambda: any(self.place.folder.glob(".*.part")))
        self.node.kill()
        self.assertEqual(running.wait(), 1)
        self.assertEqual(self.place.files(".run"), [])
        self.node.start()
        self.run_backup()
        [run] = self.place.files(".run")
        expected = sorted(f"large {n}" for n in range(10))
        self.assertEqual(subjects(self.place.restore(run), ADA), expected)
        run.unlink()  # as if it had ended before its last file
        before = self.place.files()
        self.assertEqual(self.node.cli("backup", "list").stdout, "")
        self.run_backup()
        self.assertLess(sum(path.stat().st_size for path in self.place.files() if path not in before), 20_000)
        self.assertEqual(subjects(self.place.restore(self.place.files(".run")[0]), ADA), expected)

    def test_a_git_remote_takes_it_from_a_node_that_was_started_by_root(self):
        remote = self.place.folder / "mail.git"
        subprocess.run(["git", "init", "--quiet", "--bare", remote], check=True)
        if os.geteuid() == 0:
            subprocess.run(["chown", "-R", "nobody", remote], check=True)
        key = self.node.cli("backup", "init", str(remote)).stdout
        self.node.deliver(message("one"))
        self.run_backup()
        self.assertIn("restored: 1 messages", self.node.cli("backup", "check", "--key-stdin", given=key).stdout)
        copied = self.place.path / "copied"
        copied.mkdir()
        ours = shutil.copytree(remote, self.place.path / "ours.git")  # git refuses other users' repositories
        follow(without_posthorn()[2], self.place.path, {"https://HOST/PATH.git": ours, "/srv/backup": copied})
        self.place.folder = copied
        (self.place.path / "key.txt").write_text(key)
        self.assertEqual(subjects(self.place.restore(self.place.files(".run")[0]), ADA), ["one"])

    def test_while_mail_comes_in_and_goes(self):
        self.place.begin(self.node)
        done = threading.Event()

        def work(name):
            for n in itertools.count():
                self.node.deliver(message(f"{name} {n}"))
                if n % 3 == 0:
                    self.node.do("STORE", "1:*", "+FLAGS", "(\\Deleted)")
                    self.node.do("EXPUNGE", "1:*")
                if done.is_set():
                    break
            return n

        with concurrent.futures.ThreadPoolExecutor() as clients:
            busy = [clients.submit(work, name) for name in ("one", "two")]
            try:
                for _ in range(5):
                    self.run_backup()
                    self.node.cli("checkpoint")
            finally:
                done.set()
            self.assertGreater(sum(one.result() for one in busy), 5)
        self.node.cli("backup", "check", "--key-stdin", given=self.place.key)
        for run in self.place.files(".run"):
            git(self.place.restore(run), "fsck", "--full")


class NewSite(unittest.TestCase):
    """`posthorn init --from` on a machine that never saw the cluster, while the old site still runs."""

    def check_new_site(self, cluster, known=Member.mailboxes):
        old, place = cluster.members[0], Place(self)
        place.begin(old)
        old.deliver(message("one"), message("two"), message("three"))
        old.deliver(message("for bob"), user=BOB)
        old.do("STORE", "1:*", "+FLAGS", "(\\Seen $Work)")
        old.do("MOVE", str(old.uid_of("two")), "Archive")
        cluster.settle()
        old.cli("backup", "run")
        before = {user: known(old, user) for user in (ADA, BOB)}
        old.cli("sender-rule", "block", "spam.example")
        old.cli("alias", "add", "away@example.org", "x@example.net")
        old.deliver(message("forwarded"), user="away@example.org")
        until("it waits to be sent", lambda: "x@example.net" in old.cli("queue", "list").stdout)
        old.cli("backup", "run")
        old.deliver(*(message(f"came later {number}") for number in range(LATER)))
        new, said = begin_from(self, str(place.folder), place.key)
        self.assertIn("has 4 messages of 2 users", said)
        self.assertEqual(new.cli("sender-rule", "list").stdout, "block @spam.example\n")
        self.assertEqual({user: known(new, user) for user in (ADA, BOB)}, before)  # logged in with the old passwords
        new.deliver(message("only here"))
        old.deliver(message("only there"))
        uid = new.uid_of("only here")
        self.assertNotIn(uid, old.names())
        self.assertEqual([name for name in new.names().values()], ["one", "three", "only here"])
        self.assertNotIn("only here", old.names().values())
        new.cli("fsck")
        until(lambda: f"what waited is held: {new.cli('queue', 'list').stdout}{new.log()}",
              lambda: "held" in new.cli("queue", "list").stdout)
        self.assertIn("backups are not set up", new.cli("backup", "list", check=False).stderr)
        return new, place

    def test_out_of_a_single_node(self):
        new, place = self.check_new_site(self.enterContext(Cluster("north")), known)
        again = new.cli("init", "--from", str(place.folder), "--key-stdin", given=place.key, check=False)
        self.assertEqual(again.returncode, 1)

    def test_out_of_a_cluster(self):
        new, _ = self.check_new_site(self.enterContext(Cluster("north", "south")))
        told = json.loads(new.cli("cluster", "status", "--json").stdout)
        self.assertEqual([node["name"] for node in told["nodes"]], ["new.example.org"])


class Damaged(unittest.TestCase):
    def test_what_is_damaged_keeps_nothing_else_from_coming_back(self):
        """Restores on a node that has none of that mail."""
        place = Place(self)
        with Cluster("north") as cluster:
            [old] = cluster.members
            place.begin(old)
            old.deliver(message("for bob"), user=BOB)
            packs = []
            for mailbox in "Archive", "INBOX", "Archive":
                with old.reading() as client:
                    client.append(mailbox, None, None, message(mailbox))
                old.cli("backup", "run")
                packs.append(set(place.files(".pack.age")))
        [pack] = packs[1] - packs[0]  # has the last INBOX, but not the last Archive
        pack.write_bytes(pack.read_bytes()[:-20])
        key = place.key
        [new] = self.enterContext(Cluster("south")).members
        place.begin(new)
        done = new.cli("backup", "restore", "--all", "--into", "Back", "--key-stdin", given=key, check=False)
        self.assertEqual(done.returncode, 1)
        self.assertIn(f"{ADA}, INBOX: ", done.stderr)
        self.assertIn("some mail was not restored", done.stderr)
        self.assertEqual(list(new.names(ADA, "Back/Archive").values()), ["Archive", "Archive"])
        self.assertEqual(list(new.names(BOB, "Back/INBOX").values()), ["for bob"])


class RemovedAndSealed(unittest.TestCase):
    def test_the_mail_comes_back_by_a_restore_with_its_keys_and_by_an_export(self):
        place = Place(self)
        [north] = self.enterContext(Cluster("north")).members
        recovery_key = seal(north)
        north.deliver(message("sealed"))
        place.begin(north)
        north.cli("backup", "run")
        north.cli("user", "remove", "--with-mail", ADA)
        north.cli("user", "add", ADA, "--password-stdin", given=north.users[ADA])
        restore = "backup", "restore", ADA, "--into", "Back", "--key-stdin"
        self.assertIn(f"seal recover {ADA}", north.cli(*restore, given=place.key).stderr)
        self.assertIn("still in place", north.cli(*restore, given=place.key).stdout)
        with north.reading(ADA, "Back/INBOX") as client:  # the backup key alone opens nothing
            self.assertEqual(client.uid("FETCH", "1", "(BODY.PEEK[])")[0], "NO")
        north.cli("seal", "recover", ADA, "--key-stdin", given=f"{recovery_key}\n{north.users[ADA]}\n")
        self.assertEqual(list(north.names(ADA, "Back/INBOX").values()), ["sealed"])
        other, _ = begin_from(self, str(place.folder), place.key)
        other.cli("export", "maildir", ADA, str(place.path / "ada"), "--password-stdin", given=recovery_key)
        north.cli("import", "maildir", str(place.path / "ada"), "--user", ADA)
        self.assertEqual(list(north.names().values()), ["sealed"])


class Hourly(unittest.TestCase):
    def test_old_ones_are_thinned_out(self):
        later = self.enterContext(Later())
        [north] = self.enterContext(Cluster("north", make=lambda name: Member(name, serve_env=later.env))).members
        place = Place(self)
        place.begin(north)
        later.go_on(DAY_S - int(time.time()) % DAY_S + 60)  # just after midnight, UTC
        for hours in (0, 1, 1, 24, 1):  # the node may make more by itself
            later.go_on(hours * 3600)
            north.deliver(message(f"after {hours}"))
            north.cli("backup", "run")
        days = [time_of(run)[:8] for run in place.files(".run")]
        self.assertEqual((days.count(days[0]), len(set(days))), (1, 2), days)
        last = place.files(".run")[-1]
        later.go_on(70 * DAY_S)
        north.cli("backup", "run")
        months = [time_of(run)[:6] for run in place.files(".run")]
        older = [month for month in months if month != months[-1]]
        self.assertEqual(len(older), len(set(older)), months)
        [kept] = [run for run in place.files(".run") if time_of(run)[:6] == time_of(last)[:6]]
        self.assertGreaterEqual(time_of(kept), time_of(last))
        self.assertEqual([run.stem for run in place.files(".run")],
                         [refs.name.removesuffix(".refs.age") for refs in place.files(".refs.age")])
        self.assertEqual([time_of(run) for run in place.files(".run")], [time_of(file) for file in place.files(".serial")])
        self.assertEqual(len(subjects(place.restore(kept), ADA)), 5)

    def test_none_takes_the_place_of_one_with_another_key(self):
        later = self.enterContext(Later())
        [north] = self.enterContext(Cluster("north", make=lambda name: Member(name, serve_env=later.env))).members
        place = Place(self)
        for _ in range(2):
            place.begin(north)
            north.cli("backup", "run")
        before = place.files(".run")
        later.go_on(2 * DAY_S)
        north.cli("backup", "run")
        self.assertLessEqual(set(before), set(place.files(".run")))

    def test_one_node_does_it_and_another_takes_over(self):
        later = self.enterContext(Later())
        cluster = self.enterContext(Cluster("north", "south", make=lambda name: Member(name, serve_env=later.env)))
        north, south = cluster.members
        place = Place(self)
        place.begin(north)
        later.go_on(600)  # only the first in order is due
        until("all know of a backup", lambda: all("The last good backup was made" in node.cli("cluster", "status").stdout
                                                  for node in cluster.members))
        later.go_on(3600)
        until("there is the next", lambda: (north.log() + south.log()).count("backup-made") >= 2)
        self.assertEqual(len(place.files(".run")), 2)
        self.assertEqual(sorted(node.log().count("backup-made") for node in cluster.members), [0, 2])
        worker, other = sorted(cluster.members, key=lambda node: -node.log().count("backup-made"))
        worker.stop()
        later.go_on(3600 + 600)
        until("the other node goes on", lambda: "backup-made" in other.log())
        worker.start()

    def test_of_two_places_that_were_chosen_apart_the_newer_counts(self):
        cluster = self.enterContext(Cluster("north", "south"))
        north, south = cluster.members
        older, newer = sorted((Place(self), Place(self)), key=lambda place: place.folder)
        cluster.cut(north, south)
        for node, place in (north, older), (south, newer), (south, newer):
            place.begin(node)  # the more changes, the newer
        cluster.heal_now(north, south)
        cluster.check_refs()
        for node in cluster.members:
            node.cli("backup", "run")
        self.assertEqual([len(place.files(".run")) for place in (older, newer)], [0, 2])
        newer.restore(newer.files(".run")[0])

    def test_status_says_that_it_is_late(self):
        later = self.enterContext(Later())
        cluster = self.enterContext(Cluster("north", make=lambda name: Member(name, serve_env=later.env)))
        [north] = cluster.members
        place = Place(self)
        place.begin(north)
        later.go_on(600)
        until("there is a backup", lambda: "backup-made" in north.log())
        self.assertEqual(north.cli("cluster", "status").returncode, 0)
        place.folder.rename(place.path / "unmounted")
        later.go_on(3 * 3600)
        done = north.cli("cluster", "status", check=False)
        self.assertEqual(done.returncode, 1)
        self.assertIn("error [backup-late]: the last successful backup was made 3 h ago", done.stdout)
        until("the log says why", lambda: "backup-failed" in north.log())
        self.assertIn("mount the disk", north.cli("backup", "run", check=False).stderr)
        self.assertIn("error [backup-late]: the last successful backup was made 3 h ago", said := north.cli("status").stdout)
        self.assertRegex(said, r"warning \[backup-failed\]: .*mount the disk")

    def test_postmaster_hears_once_a_day_that_they_fail(self):
        later = self.enterContext(Later())
        [north] = self.enterContext(Cluster("north", make=lambda name: Member(name, serve_env=later.env))).members
        north.cli("alias", "add", "postmaster@example.org", BOB)
        later.go_on(DAY_S - int(time.time()) % DAY_S)  # a day begins
        place = Place(self)
        place.begin(north)
        place.folder.rename(place.path / "unmounted")
        for attempts, (hours, told) in enumerate(((1, 0), (3, 1), (2, 1), (24, 2)), 1):
            later.go_on(hours * 3600)
            until("it has failed", lambda attempts=attempts: north.log().count("backup-failed") == attempts)
            until("postmaster has heard", lambda told=told: len(north.names(BOB)) >= told)
        self.assertEqual(list(north.names(BOB).values()), ["The mail server needs attention: backup-late and 1 more"] * 2)
        with north.reading(BOB) as client:
            self.assertIn(b"mount the disk", client.fetch("1", "BODY.PEEK[TEXT]")[1][0][1])
