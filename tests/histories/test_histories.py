"""Short histories that have every kind of step between them; tests/histories/run makes random ones."""

import unittest

import history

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
