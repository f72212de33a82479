"""What a history holds against the product."""


class Fault(Exception):
    """`rule` is a name from the table in tests/meetings/run; `who` has the copy that shows the fault."""

    def __init__(self, rule, text, who=None):
        super().__init__(f"{rule}: {text}")
        self.rule, self.who = rule, who
