"""The process test files, and what tests/record has stored about them.  A file is named like "cluster/test_lanes", and a range
of seeds like "seeds/thin"."""

import pathlib
from collections.abc import Collection, Iterable, Mapping, Sequence
from typing import NamedTuple

from runner.seeds import RANGES

TESTS = pathlib.Path(__file__).resolve().parents[1]
ROOT = TESTS.parent
TIMES = TESTS / "runner" / "times.txt"
COVERAGE = TESTS / "runner" / "coverage.txt"
FOLDERS = ("cluster", "sending", "clients", "program", "jmap", "importing", "backups", "crash", "faults", "histories",
           "office", "web", "groupware", "runner")


class Cost(NamedTuple):
    """What a file takes with the optimised program.  The defaults are for a file that has not been recorded."""

    wall_s: float = 30
    cpu_s: float = 10


class Costs(dict[str, Cost]):
    def __missing__(self, name: str) -> Cost:
        return Cost()


def files(tests: pathlib.Path = TESTS) -> list[str]:
    return [f"{folder}/{path.stem}" for folder in FOLDERS for path in sorted((tests / folder).glob("test_*.py"))]


def find(patterns: Collection[str] = ()) -> list[str]:
    """Returns the files and the ranges of seeds whose name contains one of the patterns; without patterns, all."""
    return [name for name in (*files(), *RANGES) if not patterns or any(pattern in name for pattern in patterns)]


def in_turn(names: Sequence[str], commit: str) -> list[str]:
    """Returns the names as a ring that begins at a place which follows from the commit's hash."""
    start = int(commit, 16) % len(names)
    return [*names[start:], *names[:start]]


def read_rows(path: pathlib.Path) -> list[list[str]]:
    return [line.split() for line in path.read_text().splitlines() if line and not line.startswith("#")]


def write_rows(path: pathlib.Path, columns: str, rows: Iterable[str]) -> None:
    path.write_text("\n".join([f"# Written by tests/record: {columns}.", *sorted(rows), ""]))


def read_costs() -> Costs:
    return Costs({name: Cost(float(wall_s), float(cpu_s)) for name, wall_s, cpu_s in read_rows(TIMES)})


def write_costs(costs: Costs) -> None:
    write_rows(TIMES, "a test file, its wall time and its CPU time in seconds",
               (f"{name} {max(cost.wall_s, 1):.0f} {cost.cpu_s:.0f}" for name, cost in costs.items()))


def read_lists(path: pathlib.Path) -> dict[str, list[str]]:
    """Reads rows of a key and its test files, which are written without `test_`."""
    return {key: [name.replace("/", "/test_") for name in names] for key, *names in read_rows(path)}


def read_coverage() -> dict[str, list[str]]:
    return read_lists(COVERAGE)


def write_coverage(coverage: Mapping[str, list[str]]) -> None:
    write_rows(COVERAGE, "a source file, and the test files that tell most about it, the best first and without `test_`",
               (f"{source} {' '.join(names).replace('/test_', '/')}" for source, names in coverage.items()))
