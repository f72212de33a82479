"""The figures of one benchmark run: how they are collected, compared with their aims, and stored as JSON.

A failing server or row does not end a run. `Results.attempt` reports it, and `Results.finish` returns the exit code.
"""

import contextlib
import dataclasses
import datetime
import json
import os
import pathlib
import shlex
import signal
import subprocess
import sys
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field

POSTHORN = "Posthorn"
MINIMAL = "Minimal server"


class Timeout(Exception):
    """A measurement took longer than its limit."""


@dataclass
class Figure:
    """One line of a table. `values` and `failures` are keyed by server; all but POSTHORN and MINIMAL are peers."""

    title: str
    unit: str
    more_is_better: bool = True
    aim_times: float = 0  # a multiple of the best peer
    aim_share: float = 0  # a fraction of the minimal server
    aim_value: float = 0  # in `unit`
    charted: bool = False
    values: dict[str, float] = field(default_factory=dict)
    failures: dict[str, str] = field(default_factory=dict)

    def ratio_to(self, server: str) -> float | None:
        """Returns how many times better Posthorn is than the server; None unless both have a positive value."""
        ours, theirs = self.values.get(POSTHORN, 0), self.values.get(server, 0)
        if min(ours, theirs) <= 0:
            return None
        return ours / theirs if self.more_is_better else theirs / ours

    def best_peer(self) -> str | None:
        peers = [server for server in self.values if server not in (POSTHORN, MINIMAL)]
        return (max if self.more_is_better else min)(peers, key=self.values.get, default=None)

    def ratio(self) -> float | None:
        """Returns the ratio to the best peer."""
        peer = self.best_peer()
        return self.ratio_to(peer) if peer else None

    def meets_aim(self) -> bool | None:
        """Returns None if there is no aim, or a value that it needs was not measured."""
        if self.aim_value and POSTHORN in self.values:
            ours = self.values[POSTHORN]
            return ours >= self.aim_value if self.more_is_better else ours <= self.aim_value
        for aim, reached in (self.aim_share, self.ratio_to(MINIMAL)), (self.aim_times, self.ratio()):
            if aim and reached is not None:
                return reached >= aim
        return None


@contextlib.contextmanager
def time_limit(seconds: float) -> Iterator[None]:
    """Raises Timeout in the block after that time; 0 means no limit. Limits do not nest."""
    def expire(*_: object) -> None:
        raise Timeout(f"timeout ({seconds:g} s)")

    previous = signal.signal(signal.SIGALRM, expire)
    signal.setitimer(signal.ITIMER_REAL, seconds)
    try:
        yield
    finally:
        signal.setitimer(signal.ITIMER_REAL, 0)
        signal.signal(signal.SIGALRM, previous)


def describe_error(error: Exception) -> str:
    if isinstance(error, subprocess.CalledProcessError):
        output = error.stderr.decode(errors="replace") if isinstance(error.stderr, bytes) else error.stderr or ""
        return f"{pathlib.Path(error.cmd[0]).name} exited with {error.returncode}: {output.strip()}".removesuffix(": ")
    return str(error).strip() or type(error).__name__


def describe_machine(directory: pathlib.Path) -> str:
    """Returns the CPU, the memory, the file system of `directory`, and the operating system."""
    def entry(path: str, key: str, separator: str) -> str:
        lines = pathlib.Path(path).read_text().splitlines()
        return next((line.split(separator, 1)[1].strip(' \t"') for line in lines if line.startswith(key)), "unknown")

    memory_gib = os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGE_SIZE") / 2**30
    file_system = subprocess.run(["df", "--output=fstype", directory], capture_output=True, text=True, check=True)
    return (f"{os.cpu_count()} cores ({entry('/proc/cpuinfo', 'model name', ':')}), {memory_gib:.0f} GiB of memory, "
            f"{file_system.stdout.split()[-1]}; {entry('/etc/os-release', 'PRETTY_NAME', '=')}, "
            f"Linux {os.uname().release.partition('-')[0]}")


@dataclass
class Results:
    command: str
    date: str
    machine: str
    load: float  # the load average before the run
    caveats: list[str]  # why the figures must not be published
    versions: dict[str, str] = field(default_factory=dict)  # by server
    sections: dict[str, list[Figure]] = field(default_factory=dict)  # by heading
    failures: list[str] = field(default_factory=list)
    json_path = None  # not a field; the file is rewritten after each attempt, so an interrupted run loses little

    @classmethod
    def begin(cls, directory: pathlib.Path, caveats: list[str], json_path: pathlib.Path | None) -> "Results":
        """Starts the results of this process, which keeps its data in `directory`."""
        command = shlex.join([f"bench/{pathlib.Path(sys.argv[0]).name}", *sys.argv[1:]])
        results = cls(command, datetime.date.today().isoformat(), describe_machine(directory), os.getloadavg()[0], caveats)
        results.json_path = json_path
        print(f"{results.machine}; load average {results.load:.2f}", *(f"warning: {text}" for text in caveats), sep="\n")
        return results

    @classmethod
    def read(cls, path: pathlib.Path) -> "Results":
        results = cls(**json.loads(path.read_text()))
        results.sections = {heading: [Figure(**fields) for fields in figures] for heading, figures in results.sections.items()}
        return results

    def add(self, heading: str, figures: Sequence[Figure]) -> None:
        self.sections.setdefault(heading, []).extend(figures)

    @contextlib.contextmanager
    def attempt(self, what: str, server: str = "", figures: Sequence[Figure] = (), limit_s: float = 0) -> Iterator[None]:
        """Runs the block within the time limit. If it fails, reports that, marks the server's figures, and continues."""
        try:
            with time_limit(limit_s):
                yield
        except Exception as error:
            self.failures.append(f"{what}: {describe_error(error)}")
            print(f"FAILED: {self.failures[-1]}", file=sys.stderr)
            for figure in figures:
                figure.failures[server] = str(error) if isinstance(error, Timeout) else "failed"
        self.save()

    def save(self) -> None:
        if self.json_path:
            self.json_path.write_text(json.dumps(dataclasses.asdict(self), indent=1) + "\n")

    def record(self, server: str, figures: Sequence[Figure], values: Sequence[float | None]) -> None:
        """Stores a value for each figure, and shows it as progress. None: the figure does not apply to the server."""
        for figure, value in zip(figures, values, strict=True):
            if value is not None:
                figure.values[server] = value
                print(f"    {server}: {figure.title}: {value:.5g} {figure.unit}", file=sys.stderr)

    def finish(self) -> int:
        """Lists the failures again, and returns the exit code."""
        self.save()
        sys.stdout.flush()
        for failure in self.failures:
            print(f"FAILED: {failure}", file=sys.stderr)
        return 1 if self.failures else 0
