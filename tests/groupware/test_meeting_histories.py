"""A short random history of meetings; tests/meetings/run makes long ones, and lists the rules."""

import unittest

from meetings.cast import Cast
from meetings.history import History


class Histories(unittest.TestCase):
    def test_meetings_come_out_the_same_for_everybody(self):
        with Cast() as cast:
            history = History(cast, seed=1, steps=8)
            failures = history.run()
        if failures:
            self.fail("\n\n".join(failures))
        self.assertGreater(history.done.total(), 50)
