"""How test files are ranked by their coverage, and when they start."""

import contextlib
import io
import os
import pathlib
import tempfile
import time
import unittest

from runner.catalog import Cost, Costs
from runner.ranking import rank
from runner.schedule import Queue, run


def started(queue, elapsed_s=0):
    running = []
    while name := queue.take(running, elapsed_s):
        running.append(name)
    return "".join(running)


class Starting(unittest.TestCase):
    def test_busy_files_get_a_core_each(self):
        self.assertEqual(started(Queue("abcd", Costs.fromkeys("abcd", Cost(10, 15)), cores=2)), "ab")

    def test_at_most_three_waiting_files_share_a_core(self):
        self.assertEqual(started(Queue("abcdefgh", Costs.fromkeys("abcdefgh", Cost(100, 1)), cores=2)), "abcdef")

    def test_a_timing_sensitive_file_waits_for_a_whole_core(self):
        queue = Queue(["cluster/test_copies"], Costs(), cores=2)
        self.assertIsNone(queue.take("abcd", 0))
        self.assertEqual(queue.take("abc", 0), "cluster/test_copies")

    def test_an_explicit_number_overrides_the_cores(self):
        self.assertEqual(started(Queue("abcd", Costs(), at_once=2, cores=16)), "ab")

    def test_a_file_that_would_end_after_the_budget_is_left(self):
        queue = Queue("ab", Costs(a=Cost(50, 1), b=Cost(40, 1)), budget_s=100)
        self.assertEqual((started(queue, elapsed_s=60), queue.waiting), ("b", ["a"]))


class Budget(unittest.TestCase):
    def run_file(self, first_test):
        """Runs a file whose second test never ends; the time is up soon after that test has begun.  Returns the exit code and
        the output."""
        directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        os.mkfifo(directory / "begun")
        header = f"import signal, unittest\nBEGUN = '{directory}/begun'\nclass Case(unittest.TestCase):\n"
        (directory / "test_endless.py").write_text(
            f"{header} def test_1(self): {first_test}\n def test_2(self): open(BEGUN, 'w').close(); signal.pause()\n")
        (directory / "test_observer.py").write_text(f"{header} def test(self): open(BEGUN).close()\n")
        queue, began = Queue([f"{directory}/test_endless", f"{directory}/test_observer"], Costs(), at_once=2), time.monotonic()

        def end_soon(name, cost):
            queue.budget_s = time.monotonic() - began + 0.1

        with contextlib.redirect_stdout(io.StringIO()) as output:
            code = run(queue, on_end=end_soon)
        os.wait()  # returns only if the file was stopped
        return code, output.getvalue()

    def test_a_file_is_stopped_when_the_time_is_up_and_that_is_no_failure(self):
        code, output = self.run_file("pass")
        self.assertEqual(code, 0)
        self.assertIn("test_endless was stopped when the time was up\nreal: 1 passed, 0 failed\n", output)

    def test_a_failure_before_that_counts(self):
        code, output = self.run_file("self.fail()")
        self.assertEqual(code, 1)
        self.assertIn("was up\nreal: 0 passed, 1 failed\n", output)


class Ranking(unittest.TestCase):
    def test_a_rare_block_outweighs_common_ones(self):
        self.assertEqual(rank({"a": [1, 2], "b": [1, 2], "c": [1, 2], "rare": [3]}, Costs())[0], "rare")

    def test_new_blocks_come_before_repeated_ones(self):
        self.assertEqual(rank({"a": [1, 2, 3], "b": [1, 2, 3], "c": [4]}, Costs()), ["a", "c", "b"])

    def test_the_cheaper_of_two_equal_files_comes_first(self):
        self.assertEqual(rank({"a": [1], "b": [1]}, Costs(a=Cost(90, 90))), ["b", "a"])
