"""Asserts that the health checks (docs/monitoring.md) name each trouble, and that they stop when it is over."""

from nodes import until


def findings(site):
    return site.ask("posthorn status --json")["health"]


def is_failing(site, check, about):
    return any(found["name"] == check and about in found["problem"] for found in findings(site))


class Health:
    def __init__(self):
        self.named = []  # (site, check, about) of this day

    def names(self, site, check, about=""):
        """Waits until `posthorn status` on the site lists the check, with `about` in its text."""
        until(lambda: f"{site.name} reports {check} {about}: {findings(site)}", lambda: is_failing(site, check, about))
        self.named.append((site, check, about))

    def await_recovery(self):
        """Waits until no check that was named still fails."""
        def failing():
            return [(site.name, check, findings(site)) for site, check, about in self.named if is_failing(site, check, about)]

        until(lambda: f"the day's trouble is over: {failing()}", lambda: not failing())

    def take_named(self):
        """Returns the checks that were named since the last call."""
        named, self.named = self.named, []
        return sorted({check for _, check, _ in named})
