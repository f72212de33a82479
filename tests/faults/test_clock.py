"""A wrong clock destroys nothing and sends nothing early; work resumes once it is corrected (lib/base/clock_trust.h)."""

import datetime
import json
import time
import unittest

from case import ADA, message
from nodes import Cluster, until
from support.backups import Place, begin_from
from support.clock_offset import Later
from support.relay import Relay
from support.sending_node import Sender, letter

HOUR_S = 3600
DAY_S = 24 * HOUR_S
YEAR_S = 365 * DAY_S
KEEP_S = 6
TRIES = 12  # before a message may bounce


class ClockCase(unittest.TestCase):
    def enter(self, *names, settings=""):
        """Returns the nodes.  Each has a clock of its own."""
        def make(name):
            clock = self.enterContext(Later())
            node = Sender(name, settings=settings, serve_env=clock.env)
            node.clock = clock
            return node

        self.cluster = self.enterContext(Cluster(*names, make=make))
        return self.cluster.members

    def restart(self, node, wrong_s=0, off_s=0):
        node.stop()
        node.clock.go_on(off_s)
        node.clock.set_wrong(wrong_s)
        node.start()


class Ages(ClockCase):
    """Mail expires eventually, but never early.  A busy machine only delays the expiry."""

    def enter(self, *names):
        return super().enter(*names, settings=f'keep_deleted = "{KEEP_S} s"\nexpire = {{"Trash {KEEP_S} s"}}\n')

    def delete(self, node):
        node.deliver(message("contract"))
        uid = str(node.uid_of("contract"))
        node.do("STORE", uid, "+FLAGS", "(\\Deleted)")
        self.began = time.monotonic()
        node.do("EXPUNGE", uid)

    def assert_goes_in_time(self, is_there):
        until("it has gone", lambda: not is_there())
        self.assertGreater(time.monotonic() - self.began, KEEP_S - 2)  # timestamps are whole seconds

    def assert_forgotten_in_time(self, node):
        self.assert_goes_in_time(lambda: "contract" in node.cli("deleted", ADA).stdout)

    def test_a_single_node_starts_a_year_ahead(self):
        node, = self.enter("north")
        self.delete(node)
        self.restart(node, YEAR_S)
        self.assert_forgotten_in_time(node)

    def test_its_record_of_the_clock_is_damaged_too(self):
        node, = self.enter("north")
        self.delete(node)
        node.stop()
        (node.data / "clock").write_text("posthorn clock 1\nrunn")
        node.clock.set_wrong(YEAR_S)
        node.start()
        self.assert_forgotten_in_time(node)
        self.assertIn("clock-record-unreadable", node.log())

    def test_one_of_three_jumps_a_year_ahead(self):
        north, south, _ = self.enter("north", "south", "west")
        self.delete(north)
        south.clock.set_wrong(YEAR_S)
        self.assert_forgotten_in_time(north)
        until("the others see it at once", lambda: "clocks-differ" in north.log(), 30)

    def test_mail_is_deleted_a_year_behind_in_a_partition(self):
        north, south = self.enter("north", "south")
        self.cluster.cut(north, south)
        self.restart(south, -YEAR_S)
        self.delete(south)
        south.clock.set_wrong(0)
        self.cluster.heal_now(north, south)
        self.cluster.settle()
        self.assert_forgotten_in_time(south)

    def test_trash_is_not_emptied_by_a_jump(self):
        node, = self.enter("north")
        node.deliver(message("contract"))
        self.began = time.monotonic()
        node.do("MOVE", "1", "Trash")
        until("its time runs", lambda: "expiry-begins" in node.log())
        node.clock.set_wrong(YEAR_S)
        self.assert_goes_in_time(lambda: node.names(mailbox="Trash"))

    def test_expiry_that_began_in_the_future_begins_again(self):
        node, = self.enter("north")
        node.deliver(message("contract"))
        node.clock.set_wrong(YEAR_S)
        node.do("COPY", "1", "Trash")
        until("its time runs", lambda: "expiry-begins" in node.log())
        node.clock.set_wrong(0)
        node.do("MOVE", "1", "Trash")
        until("what came by the right clock goes", lambda: 2 not in node.names(mailbox="Trash"))


class Queue(ClockCase):
    def enter(self, *names):
        self.relay = self.enterContext(Relay())
        nodes = super().enter(*names)
        nodes[0].add_route("out", self.relay.port)
        nodes[0].cli("route", "use", "--via", "out")
        return nodes

    def schedule(self, node, option=f"HOLDFOR={HOUR_S}"):
        node.send(letter("plans"), mail_options=[option])
        until("it is in Outbox", lambda: "Outbox" in "".join(node.mailboxes()) and node.names(mailbox="Outbox"))

    def sent(self):
        return [b"Subject: plans" in octets for _, _, octets in self.relay.mails].count(True)

    def assert_held(self, node):
        """Other mail is sent meanwhile, which proves that the node has scanned its queue."""
        before = len(self.relay.mails)
        node.send(letter(f"ordinary {before}"))
        self.relay.wait(before + 1)
        until("the ordinary one is done", lambda: len(json.loads(node.cli("queue", "list", "--json").stdout)) <= 1)
        self.assertEqual(self.sent(), 0)
        self.assertIn("plans", node.names(mailbox="Outbox").values())

    def assert_goes_after(self, node, seconds):
        for member in self.cluster.members:
            member.clock.go_on(seconds)
        node.deliver(message("so that it looks"))
        until("it has gone out", lambda: self.sent() == 1)

    def test_a_jump_does_not_release_it(self):
        node, = self.enter("north")
        self.schedule(node)
        for wrong_s in (DAY_S, YEAR_S):
            node.clock.set_wrong(wrong_s)
            self.assert_held(node)
        self.assertIn("clock-jumped", node.log())
        self.assertRegex(node.cli("status", check=False).stdout, r"clock-jumped.*ahead by 36\d d.*\n.*timedatectl")
        self.assert_goes_after(node, HOUR_S)  # at the true time, though the clock is still wrong
        node.clock.set_wrong(0)
        self.assertNotIn("clock-jumped", node.cli("status", check=False).stdout)

    def test_it_goes_after_a_weekend(self):
        node, = self.enter("north")
        self.schedule(node)
        self.restart(node, off_s=3 * DAY_S)
        until("it has gone out", lambda: self.sent() == 1)

    def test_after_a_year_it_goes_once_the_clock_has_settled(self):
        node, = self.enter("north")
        self.schedule(node, f"HOLDFOR={30 * DAY_S}")
        self.restart(node, off_s=YEAR_S)
        self.assert_held(node)
        self.assert_goes_after(node, DAY_S)

    def test_a_peer_shows_that_a_day_was_no_downtime(self):
        north, south = self.enter("north", "south")
        self.schedule(north)
        self.relay.answers["RCPT"] = ["451 4.7.1 come back later"]
        north.send(letter("deferred"))
        until("it waits", lambda: 1 in self.tries(north))
        self.restart(north, DAY_S)
        self.cluster.heal_now(north, south)
        self.relay.wait(1)  # so the node sends mail from before its start
        self.assert_held(north)
        self.cluster.cut(north, south)
        self.assert_held(north)
        north.clock.set_wrong(0)
        self.assert_goes_after(north, HOUR_S)

    def test_two_right_clocks_go_on(self):
        north, _, west = self.enter("north", "south", "west")
        self.schedule(north)
        west.clock.set_wrong(-YEAR_S)
        until("north knows", lambda: "clocks-differ" in north.log())
        self.assert_goes_after(north, HOUR_S)

    def test_it_is_scheduled_while_the_clock_is_ahead(self):
        node, = self.enter("north")
        node.clock.set_wrong(YEAR_S)
        at = datetime.datetime.now(datetime.UTC) + datetime.timedelta(seconds=HOUR_S)
        self.schedule(node, f"HOLDUNTIL={at:%Y-%m-%dT%H:%M:%SZ}")
        self.assert_held(node)
        node.clock.set_wrong(0)
        self.assert_goes_after(node, HOUR_S)

    def test_a_retry_keeps_its_time_while_the_clock_is_ahead(self):
        node, = self.enter("north")
        self.schedule(node)
        node.clock.set_wrong(YEAR_S)
        self.assertIn("1 will be sent as scheduled", node.cli("queue", "retry").stdout)
        self.assert_held(node)
        node.clock.set_wrong(0)
        self.assert_goes_after(node, HOUR_S)

    def test_it_is_scheduled_while_the_clock_is_behind(self):
        node, = self.enter("north")
        node.clock.set_wrong(-YEAR_S)
        self.schedule(node)
        node.clock.set_wrong(0)
        self.assert_held(node)
        self.assert_goes_after(node, HOUR_S + 10)

    def test_a_jump_bounces_nothing(self):
        node, = self.enter("north")
        self.relay.answers["RCPT"] = ["451 4.7.1 come back later"] * (TRIES + 2)
        node.send(letter("slow"))
        for tries in range(1, TRIES + 2):
            until("it was tried, and still waits", lambda tries=tries: self.tries(node) == [tries])
            if tries == TRIES:
                node.clock.set_wrong(YEAR_S)
                node.deliver(message("so that it looks"))
            elif tries < TRIES:
                node.cli("queue", "retry")
        node.clock.go_on(5 * DAY_S + HOUR_S)
        node.deliver(message("so that it looks again"))
        until("five real days end it", lambda: self.tries(node) == [])

    def tries(self, node):
        entries = json.loads(node.cli("queue", "list", "--json").stdout)
        return [to["tries"] for entry in entries for to in entry["to"] if to["state"] == "waits"]


class Backups(ClockCase):
    def begin(self, *names):
        nodes = self.enter(*names)
        self.place = Place(self)
        self.place.begin(nodes[0])
        return nodes

    def back_up(self, node, subject):
        node.deliver(message(subject))
        node.cli("backup", "run")

    def restored(self):
        new, _ = begin_from(self, str(self.place.folder), self.place.key)
        return sorted(name for name in new.names().values() if "needs attention" not in name)

    def test_a_year_ahead_prunes_nothing_and_stops_nothing(self):
        node, = self.begin("north")
        for subject in ("one", "two", "three"):
            self.back_up(node, subject)
        real = set(self.place.files(".run"))
        self.restart(node, YEAR_S)
        until("it has made one by itself", lambda: "backup-made" in node.log())
        self.assertLess(real, set(self.place.files(".run")))
        node.deliver(message("later"))
        node.clock.set_wrong(0)
        self.assertIn("(dated in the future)", node.cli("backup", "list").stdout)
        until("automatic backups go on", lambda: node.log().count("backup-made") == 2)
        self.assertEqual(self.restored(), ["later", "one", "three", "two"])

    def test_a_backup_from_the_future_has_no_age(self):
        node, = self.begin("north")
        node.clock.set_wrong(YEAR_S)
        until("it has made one by itself", lambda: "backup-made" in node.log())
        self.place.folder.rename(self.place.path / "unmounted")
        node.clock.set_wrong(0)
        said = node.cli("cluster", "status", check=False).stdout
        self.assertIn("the age of the last backup is unknown", said)
        self.assertNotIn("was made", said)

    def test_the_newest_is_restored_whatever_its_date(self):
        node, = self.begin("north")
        self.back_up(node, "one")
        node.clock.set_wrong(YEAR_S)
        self.back_up(node, "two")
        self.assertEqual(self.restored(), ["one", "two"])
        node.clock.set_wrong(-YEAR_S)
        self.back_up(node, "three")
        self.assertEqual(self.restored(), ["one", "three", "two"])

    def test_without_serial_numbers_the_future_is_passed_over(self):
        node, = self.begin("north")
        node.clock.set_wrong(YEAR_S)
        self.back_up(node, "one")
        node.clock.set_wrong(0)
        self.back_up(node, "two")
        node.stop()
        for path in self.place.files(".serial"):  # as an older version leaves it
            path.unlink()
        self.assertEqual(self.restored(), ["one", "two"])

    def test_a_backdated_run_takes_the_place_of_no_real_one(self):
        node, = self.begin("north")
        node.clock.go_on(DAY_S - int(time.time()) % DAY_S + 600)  # 00:10 UTC; the first backup is due after 10 minutes
        until("it has made one by itself", lambda: "backup-made" in node.log())
        real = self.place.files(".run")[-1]
        node.clock.go_on(2 * DAY_S)
        self.back_up(node, "two days later")
        node.clock.set_wrong(-2 * DAY_S + HOUR_S)
        self.back_up(node, "dated on the first day")
        node.clock.set_wrong(0)
        node.clock.go_on(2 * DAY_S)
        self.back_up(node, "pruning")
        self.assertIn(real, self.place.files(".run"))


if __name__ == "__main__":
    unittest.main()
