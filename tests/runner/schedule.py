"""Runs process test files in parallel, by the times that tests/record has stored."""

import math
import os
import re
import select
import signal
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Collection, Mapping, Sequence

from runner.catalog import TESTS, Cost, Costs, read_costs
from runner.seeds import RANGES

CORES = len(os.sched_getaffinity(0))
SHARE_MIN = 1 / 3  # of a core: a file that mostly waits must still meet its deadlines when it works
OVERBOOKING = 1 / 4  # of a core: shares rarely add up to a whole number
BROWSER_SHARE_MIN = 1 / 2  # the recorded CPU time lacks Chromium's detached processes
# These fail if a node is silent for the second that an acknowledgement waits for its copy, so each gets a whole core.
TIMING_SENSITIVE = {f"cluster/test_{name}" for name in ("copies", "copies_by_way", "copy_waits", "queue_copies", "stopped")}


def share(name: str, cost: Cost) -> float:
    """Returns the part of a core that is reserved for a file."""
    if name in TIMING_SENSITIVE or name in RANGES:  # random histories never wait
        return 1
    return min(max(cost.cpu_s / cost.wall_s, BROWSER_SHARE_MIN if name.startswith("web/") else SHARE_MIN), 1)


def core_seconds(name: str, cost: Cost) -> float:
    return share(name, cost) * cost.wall_s


def longest_first(names: Collection[str]) -> list[str]:
    costs = read_costs()
    return sorted(names, key=lambda name: -costs[name].wall_s)


class Queue:
    """Hands out files in the given order, while a core is free.  A file that would end after `budget_s` stays in `waiting`."""

    def __init__(self, names: Sequence[str], costs: Costs, at_once: int | None = None, budget_s: float = math.inf,
                 cores: int = CORES) -> None:
        self.waiting = list(names)
        self.costs, self.at_once, self.budget_s, self.cores = costs, at_once, budget_s, cores

    def has_room_for(self, names: Collection[str]) -> bool:
        if self.at_once:
            return len(names) <= self.at_once
        return sum(share(name, self.costs[name]) for name in names) <= self.cores + OVERBOOKING

    def take(self, running: Collection[str], elapsed_s: float) -> str | None:
        """Returns the file to start now, if there is one."""
        fitting = [name for name in self.waiting if elapsed_s + self.costs[name].wall_s <= self.budget_s]
        if not fitting or not self.has_room_for([*running, fitting[0]]):
            return None
        self.waiting.remove(fitting[0])
        return fitting[0]


class Child:
    """The process of one file.

    It gets a session, so that a kernel with autogroups gives it an equal share of the CPU.  Otherwise compilers and other
    tests starve the low-priority threads of its nodes: backups, the search index and summaries."""

    def __init__(self, name: str, environment: Mapping[str, str]) -> None:
        self.name, self.began = name, time.monotonic()
        self.output = tempfile.TemporaryFile()  # noqa: SIM115
        self.process = subprocess.Popen([sys.executable, TESTS / "real", "--file", name], stdout=self.output,
                                        stderr=self.output, env=environment, start_new_session=True)
        self.pidfd = os.pidfd_open(self.process.pid)

    def close(self) -> str:
        """Returns the output so far."""
        os.close(self.pidfd)
        with self.output:
            # The process shares the file's offset, and may still be writing.
            return os.pread(self.output.fileno(), os.fstat(self.output.fileno()).st_size, 0).decode(errors="replace")

    def finish(self) -> tuple[Cost, bool]:
        """Reaps the process and prints its output.  Returns its cost, and whether a test failed."""
        _, status, usage = os.wait4(self.process.pid, 0)
        self.process.returncode = os.waitstatus_to_exitcode(status)
        cost, text = Cost(time.monotonic() - self.began, usage.ru_utime + usage.ru_stime), self.close()
        print(f"{text}{self.name} took {cost.wall_s:.0f} s, {cost.cpu_s:.0f} s of CPU", flush=True)
        if "\nreal: " not in text:
            print(f"{self.name} was broken off\nreal: 0 passed, 1 failed, 0 skipped", flush=True)
        return cost, status != 0

    def cut_off(self) -> bool:
        """Prints the results so far, before the process is ended.  Returns whether a test has failed."""
        text = re.sub(r"(?m)^real: .*\n", "", self.close())
        passed, failed = (len(re.findall(rf"(?m)^{outcome} +[\d.]+ s  ", text)) for outcome in ("passed", "failed"))
        print(f"{text}\n{self.name} was stopped when the time was up\nreal: {passed} passed, {failed} failed", flush=True)
        return failed > 0


def run(queue: Queue, environment: Callable[[str], Mapping[str, str]] = lambda name: os.environ,
        on_end: Callable[[str, Cost], None] = lambda name, cost: None) -> int:
    """Runs each file in a process of its own, and prints its output when it has ended.  Stops the files that still run when
    the queue's budget is used up.  Returns 1 if a test failed."""
    running: dict[int, Child] = {}
    failures, began = [], time.monotonic()
    try:
        while (elapsed_s := time.monotonic() - began) < queue.budget_s:
            while name := queue.take([child.name for child in running.values()], elapsed_s):
                child = Child(name, environment(name))
                running[child.pidfd] = child
            if not running:
                break
            timeout_s = None if math.isinf(queue.budget_s) else queue.budget_s - elapsed_s
            for pidfd in select.select(running, [], [], timeout_s)[0]:
                child = running.pop(pidfd)
                cost, has_failed = child.finish()
                failures.append(has_failed)
                on_end(child.name, cost)
        failures += [child.cut_off() for child in running.values()]
    finally:
        for child in running.values():
            os.killpg(child.process.pid, signal.SIGTERM)  # with its nodes and servers
    if not failures:
        print("real: 0 passed, 0 failed, 0 skipped")
    print(f"time: process tests took {time.monotonic() - began:.0f} s", flush=True)
    return int(any(failures))
