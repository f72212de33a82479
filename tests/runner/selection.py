"""Chooses the tests that a set of changes can affect."""

import collections
import os
import pathlib
import re
from collections.abc import Collection, Mapping

from runner import catalog
from runner.changes import Change
from runner.references import References

# Always run: each protocol, replication, sending and the documents, in a few seconds each.
SMOKE = ("clients/test_smtplib", "clients/test_idle", "clients/test_poplib", "jmap/test_jmap_mailboxes", "cluster/test_in_step",
         "sending/test_ways", "program/test_docs")
CPU_MAX_S = 300  # of stored time, for the files that are chosen by their score
SIMULATORS = ("tests/sim/", "tests/merge/", "tests/crash/")
SIMULATED = ("lib/base/", "lib/age/", "objstore/", "mailbox/", "msgtrace/", "merge/", "replicate/", "queue/", *SIMULATORS)
NOT_PRODUCT = ("tests/", "bench/")
FUZZER = re.compile(r"tests/fuzz/(?:fuzz_|corpus/|dict/)(\w+)")


class Selection:
    def __init__(self, root: pathlib.Path, changes: Collection[Change], coverage: Mapping[str, list[str]]) -> None:
        self.changes, self.coverage = changes, coverage
        self.references = References(root)
        self.tests = {f"tests/{name}.py": name for name in catalog.files(root / "tests")}
        self.sources: dict[str, float] = collections.defaultdict(float)  # the affected C sources, with weights
        for change in changes:
            sources = self.references.sources_with(change.path)
            for source in sources:
                is_own = source[:-1] == change.path[:-1]
                self.sources[source] = max(self.sources[source], change.weight / (1 if is_own else len(sources)))

    def rankings(self, source: str) -> list[list[str]]:
        """Returns the source's row of the coverage map, or else all rows of its nearest directory that has any."""
        for path in source, *(change.old_path for change in self.changes if change.path == source):
            if path in self.coverage:
                return [self.coverage[path]]
        for directory in pathlib.PurePath(source).parents:
            if rows := [row for path, row in self.coverage.items() if path.startswith(f"{directory}/")]:
                return rows
        return list(self.coverage.values())

    def scores(self) -> dict[str, float]:
        scores: dict[str, float] = collections.defaultdict(float)
        for source, weight in self.sources.items():
            rows = [] if source.startswith(NOT_PRODUCT) else self.rankings(source)
            for row in rows:
                for place, name in enumerate(row, 1):
                    scores[name] += weight / place / len(rows)
        for change in self.changes:
            if change.path.startswith("tests/") or not change.path.endswith((".c", ".h")):
                users = self.references.scripts_with(change.path) & self.tests.keys()
                for user in users:
                    scores[self.tests[user]] += change.weight / len(users) ** 0.5
        return {name: scores[name] for name in self.tests.values() if name in scores}

    def required(self) -> set[str]:
        """Returns the files that run whatever they cost."""
        edited = {change.path for change in self.changes if change.weight == 1}
        has_web = any(path.startswith("web/") for path in edited)
        return {name for path, name in self.tests.items()
                if name in SMOKE or path in edited or (has_web and name.startswith("web/"))}

    def unrecorded(self, costs: catalog.Costs) -> set[str]:
        """Returns the files that are newer than the coverage map, if a source has changed: they may reach any source."""
        has_product = any(not source.startswith(NOT_PRODUCT) for source in self.sources)
        return {name for name in self.tests.values() if has_product and name not in costs}

    def process_tests(self, costs: catalog.Costs, cpu_max_s: float = CPU_MAX_S) -> tuple[list[str], list[str]]:
        """Returns the chosen files, the best first, and the affected files for which the CPU time does not suffice."""
        scores, required = self.scores(), self.required()
        affected = scores.keys() | required | self.unrecorded(costs)
        chosen, left = [], []
        for name in sorted(affected, key=lambda name: (name not in SMOKE, -scores.get(name, 0), name)):
            cost_s = 0 if name in required else costs[name].cpu_s
            if cost_s <= cpu_max_s:
                chosen.append(name)
                cpu_max_s -= cost_s
            else:
                left.append(name)
        return chosen, left

    def fuzzers(self) -> list[str]:
        """Returns the fuzzers that have changed, or that include a header from the directory of a changed C file, also through
        a header of the tests."""
        directories = {os.path.dirname(change.path) for change in self.changes
                       if change.weight == 1 and change.path.endswith((".c", ".h")) and not FUZZER.match(change.path)}
        paths = {change.path for change in self.changes if change.weight == 1}.union(
            *(users for header, users in self.references.includers.items() if os.path.dirname(header) in directories))
        for host in [path for path in paths if path.startswith("tests/") and path.endswith(".h")]:
            paths |= self.references.sources_with(host)
        names = {match[1] for match in map(FUZZER.match, paths) if match}
        return sorted(name for name in names if f"tests/fuzz/fuzz_{name}.c" in self.references.paths)

    def needs_seeds(self) -> bool:
        """True if the programs that run random histories may contain changed code."""
        callers = (user for source in self.sources for user in self.references.includers.get(f"{source[:-1]}h", ()))
        return (any(path.startswith(SIMULATED) for path in (*self.sources, *(change.path for change in self.changes)))
                or any(caller.startswith(SIMULATORS) for caller in callers))
