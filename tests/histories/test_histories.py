"""Short histories that have every kind of step between them; tests/histories/run makes random ones."""

import unittest

import history
from promises import Broken, Ledger, floor

LARGEST = 10 * history.MB  # beyond what one step between nodes carries


class Histories(unittest.TestCase):
    def keeps_its_promises(self, seed, count, steps):
        ledger = history.run(seed, count, False, steps.split(), LARGEST)
        self.assertGreater(ledger.acknowledged, len(steps.split()))

    def test_a_single_node_that_is_rolled_back_twice_reuses_no_uid(self):
        self.keeps_its_promises(1, 1, "image rollback crash rollback")

    def test_two_nodes_outlive_a_rollback_and_the_loss_of_either(self):
        self.keeps_its_promises(2, 2, "image work settle rollback settle destroy_after_large_mail destroy_after_large_mail")

    def test_three_nodes_outlive_a_partition_a_reused_address_and_a_drain(self):
        self.keeps_its_promises(3, 3, "partition meet reuse drain")


class ReusedUids(unittest.TestCase):
    """North has shown a UID just above the floor of an account of 100 s, and is rolled back to before that."""

    PLACE = ("ada@example.org", "INBOX", 1, int(floor(101)))

    def roll_back(self, age_s, *witnesses):
        ledger = Ledger()
        kept = ledger.places_at("north")
        for node in "north", *witnesses:
            ledger.note_uid(node, self.PLACE, size=1000)
        ledger.lose("north")
        ledger.unprotected |= ledger.above_floor(kept, {"ada@example.org": age_s})
        return ledger

    def test_a_uid_that_the_floor_has_passed_is_never_assigned_again(self):
        with self.assertRaisesRegex(Broken, "names two messages"):
            self.roll_back(102).note_uid("north", self.PLACE, size=2000)

    def test_another_may_be_and_the_merge_must_retire_it(self):
        ledger = self.roll_back(100, "south")
        ledger.note_uid("north", self.PLACE, size=2000)
        self.assertEqual(ledger.limits(), ["L2, 1 UIDs were assigned again"])
        ledger.check_retired("north", [])
        with self.assertRaisesRegex(Broken, "has not retired"):
            ledger.check_retired("north", [self.PLACE])

    def test_it_stays_if_no_node_is_left_that_had_the_first_message(self):
        ledger = self.roll_back(100)
        ledger.note_uid("north", self.PLACE, size=2000)
        ledger.check_retired("north", [self.PLACE])
        self.assertEqual(ledger.reused(), [self.PLACE])


class LossNotices(unittest.TestCase):
    """The verdict on the product's notice.  North is rolled back, and had the only copy of one letter of 50 kB."""

    def setUp(self):
        self.ledger = Ledger()
        for size, has_second_copy in ((50_000, False), (90_000, True)):
            letter = self.ledger.new_letter("ada@example.org", size, size)
            letter.text()
            letter.attempts = 1
            self.ledger.acknowledge(letter, "north", "lmtp", has_second_copy)
        self.ledger.lose("north")

    def notify(self, user, *sizes):
        lines = "".join(f"  received 2027-01-01 12:00 UTC, {size}, in INBOX\r\n" for size in sizes)
        text = (f"From: Mail system <postmaster@example.org>\r\nTo: <{user}>\r\nSubject: Mail could not be recovered\r\n"
                f"MIME-Version: 1.0\r\n\r\n{len(sizes)} messages were removed from your account:\r\n\r\n{lines}")
        self.ledger.note_text("north", (user, "INBOX", 1, 1), text.encode())

    def test_a_notice_may_not_list_a_letter_that_has_survived(self):
        self.ledger.settle({"south": set(self.ledger.letters.values())})
        with self.assertRaisesRegex(Broken, "had a copy"):
            self.notify("ada@example.org", "49 KiB")

    def test_a_notice_may_list_only_letters_that_lost_every_copy(self):
        self.notify("ada@example.org", "49 KiB")
        for wrong in (("ada@example.org", "88 KiB"), ("ada@example.org", "49 KiB", "49 KiB"), ("ada@example.org",),
                      ("bob@example.org", "49 KiB")):
            with self.subTest(wrong), self.assertRaisesRegex(Broken, "had a copy"):
                self.notify(*wrong)
