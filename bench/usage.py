"""CPU time, memory and background work of running servers, mostly from proc(5)."""

import contextlib
import json
import os
import pathlib
import time
from collections.abc import Callable, Iterable
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from node import Node

WINDOW_S, BUSY_S = 0.2, 0.025  # a server is busy if it uses this much CPU time in a window
QUIET_S = 0.4  # and idle when it has not been busy for this long
INDEXING_QUIET_S = 3.4  # the same after a change, because Posthorn delays indexing by 3 s

settled_changes: dict[int, int] = {}  # by process: the store's count of changes at the last settle_node


def cpu_seconds(pids: Iterable[int]) -> float:
    """Returns the CPU time of the processes, including their terminated threads and children."""
    ticks = 0
    for pid in pids:
        with contextlib.suppress(OSError):  # it has exited
            ticks += sum(map(int, pathlib.Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[11:15]))
    return ticks / os.sysconf("SC_CLK_TCK")


def node_pids(pid: int) -> list[int]:
    """Returns a node's process with its helpers.  Only main threads fork, so this need not scan /proc."""
    pids = [pid]
    for each in pids:
        with contextlib.suppress(OSError):  # it has exited
            pids += map(int, pathlib.Path(f"/proc/{each}/task/{each}/children").read_text().split())
    return pids


def wait_until_idle(pids: Callable[[], Iterable[int]], quiet_s: float = QUIET_S,
                    has_backlog: Callable[[], bool] = lambda: False) -> float:
    """Waits until the processes have finished their background work; returns for how many seconds they were busy."""
    busy_s, last_busy = 0.0, time.monotonic()
    while time.monotonic() - last_busy < quiet_s or has_backlog():
        before = cpu_seconds(pids())
        time.sleep(WINDOW_S)
        used_s = max(0, cpu_seconds(pids()) - before)
        if used_s >= BUSY_S:
            busy_s, last_busy = busy_s + WINDOW_S, time.monotonic()
        else:
            busy_s += used_s
    return busy_s


def flush_seconds() -> float:
    """Writes all dirty pages, and returns how long that took."""
    began = time.monotonic()
    os.sync()
    return time.monotonic() - began


def version(node: "Node") -> str:
    """Returns the version and the commit."""
    return ", ".join(node.cli("version").stdout.splitlines()[:2])


def status(node: "Node") -> dict:
    return json.loads(node.cli("status", "--json", check=False).stdout)


def settle_node(node: "Node", quiet_s: float = QUIET_S) -> float:
    """Like wait_until_idle, but also waits for the search index."""
    def has_backlog() -> bool:
        index = status(node)["search_index"]
        return index["indexed"] < index["messages"]

    now, pid = status(node), node.process.pid
    has_changed = settled_changes.get(pid, 0) != now["store"]["changes"]
    settled_changes[pid] = now["store"]["changes"]
    return wait_until_idle(lambda: node_pids(pid), INDEXING_QUIET_S if has_changed else quiet_s, has_backlog)


def allocated_memory_mb(pids: Iterable[int]) -> float:
    """Returns the proportional set size of the processes without the pages of files, which the kernel can drop."""
    kib = 0
    for pid in pids:
        with contextlib.suppress(OSError):  # it has exited
            lines = pathlib.Path(f"/proc/{pid}/smaps_rollup").read_text().splitlines()
            kib += sum(int(line.split()[1]) for line in lines if line.startswith(("Pss_Anon:", "Pss_Shmem:")))
    return kib * 1024 / 1e6


def reset_peak_memory(pid: int) -> None:
    pathlib.Path(f"/proc/{pid}/clear_refs").write_text("5")


def peak_memory_mb(pid: int) -> float:
    """Returns the peak resident set since the start or the last reset, including mapped files."""
    status = pathlib.Path(f"/proc/{pid}/status").read_text()
    return int(status.partition("VmHWM:")[2].split()[0]) * 1024 / 1e6
