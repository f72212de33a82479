"""Shifts the clock of running nodes under a test's control (clock_offset.c).

    with Later() as later:
        Node(serve_env=later.env) …
        later.go_on(3600)         an hour passes
        later.set_wrong(3600)     no time passes, but the time of day is an hour ahead
"""

import contextlib
import struct

from support import preload


class Later:
    def __init__(self, waits=False):
        """`waits`: the skipped time also counts toward the programs' timeouts."""
        self.waits = waits

    def __enter__(self):
        with contextlib.ExitStack() as stack:
            library = stack.enter_context(preload.shared_object("support/clock_offset.c"))
            self.file = stack.enter_context(open(library.with_name("ahead"), "w+b", buffering=0))
            self.ahead_s = self.wrong_s = 0
            self.go_on(0)
            self.env = {"LD_PRELOAD": str(library), "LATER_FILE": self.file.name}
            self.ends = stack.pop_all()
        return self

    def __exit__(self, *of):
        self.ends.__exit__(*of)

    def go_on(self, seconds):
        """Advances the clock at once.  A node notices when it next reads the clock."""
        self.ahead_s += seconds
        self.file.seek(0)
        self.file.write(struct.pack("=qqq", self.ahead_s + self.wrong_s, self.ahead_s if self.waits else 0, self.ahead_s))

    def set_wrong(self, seconds):
        """Sets the wall clock's offset from the true time: positive is ahead, negative is behind, 0 is correct."""
        self.wrong_s = seconds
        self.go_on(0)
