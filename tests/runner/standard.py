"""Chooses the process tests of the standard run: those of features.txt, and then those that cover the most for their time."""

import collections
from collections.abc import Collection, Mapping

from runner import catalog
from runner.references import References
from runner.schedule import core_seconds

FEATURES = catalog.TESTS / "runner" / "features.txt"
BUDGET_S = 900  # of reserved time, on all cores together
REPEAT_WORTH = 0.5  # of a source file, after each chosen test file that has it in its row


def cover(given: Collection[str], candidates: Collection[str], coverage: Mapping[str, list[str]], costs: catalog.Costs,
          budget_s: float = BUDGET_S) -> set[str]:
    """Returns the given files, and as many candidates as the budget allows.  A candidate is worth more the higher it ranks in
    the rows of the coverage map, and the less the chosen files tell about those sources."""
    places: dict[str, dict[str, int]] = collections.defaultdict(dict)  # by test file and source
    for source, row in coverage.items():
        for place, name in enumerate(row, 1):
            places[name][source] = place
    worth = dict.fromkeys(coverage, 1.0)
    price = {name: core_seconds(name, costs[name]) for name in (*given, *candidates)}
    chosen: set[str] = set()

    def choose(name: str) -> None:
        chosen.add(name)
        for source, place in places[name].items():
            worth[source] *= 1 - (1 - REPEAT_WORTH) / place

    def gain(name: str) -> float:
        return sum(worth[source] / place for source, place in places[name].items()) / price[name]

    for name in sorted(given):
        choose(name)
    while True:
        left_s = budget_s - sum(price[name] for name in sorted(chosen))
        fitting = [name for name in sorted(set(candidates) - chosen) if places[name] and price[name] <= left_s]
        if not fitting:
            return chosen
        choose(max(fitting, key=gain))


def files() -> set[str]:
    given = {name for names in catalog.read_lists(FEATURES).values() for name in names}
    # On a new machine, the last release takes some minutes to build.
    slow = References(catalog.ROOT).scripts_with("tests/support/old_releases.py")
    candidates = [name for name in catalog.files() if f"tests/{name}.py" not in slow]
    return cover(given, candidates, catalog.read_coverage(), catalog.read_costs())
