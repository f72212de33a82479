"""Runs tests and reports the results: one line per test, then `NAME: N passed, N failed, N skipped` for tests/tally."""

import signal
import time
import traceback
import unittest


class Report(unittest.TestResult):
    """Prints a line as each test ends; for a failure also the reason and the tail of the node's log."""

    def __init__(self):
        super().__init__()
        self.counts = {"passed": 0, "failed": 0, "skipped": 0}
        self.began = time.monotonic()

    def startTest(self, test):
        super().startTest(test)
        self.began = time.monotonic()

    def note(self, test, outcome, why=""):
        self.counts[outcome] += 1
        name = test.id().split(".", 1)[-1].replace("_", " ")
        print(f"{outcome:8}{time.monotonic() - self.began:6.1f} s  {name}{': ' if why else ''}{why}", flush=True)

    def addSuccess(self, test):
        self.note(test, "passed")

    def addSkip(self, test, reason):
        self.note(test, "skipped", reason)

    def fail(self, test, error):
        self.note(test, "failed")
        traceback.print_exception(*error)
        node, cluster = getattr(test, "node", None), getattr(test, "cluster", None)
        for each in ([node] if node else []) + (cluster.members if cluster else []):
            if each.log_path.exists():
                print(f"the log of {each.name}:", *each.last_lines(), sep="\n    ", flush=True)

    def addFailure(self, test, err):
        self.fail(test, err)

    def addError(self, test, err):
        self.fail(test, err)

    def addSubTest(self, test, subtest, err):
        if err is not None:
            self.fail(subtest, err)


def end_by_signal():
    """Turns SIGTERM into an exception, so that nodes are stopped."""
    signal.signal(signal.SIGTERM, signal.default_int_handler)


def run(suite, name):
    """Returns the exit code: 1 if any failed."""
    end_by_signal()
    report = Report()
    suite.run(report)
    print(f"{name}: " + ", ".join(f"{n} {outcome}" for outcome, n in report.counts.items()))
    return 1 if report.counts["failed"] else 0
