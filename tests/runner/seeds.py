"""The ranges of seeds for the programs that run random histories.  tests/real runs each range like a file of process tests."""

import json
import pathlib
import subprocess
import unittest
from typing import NamedTuple

TIMEOUT_S = 4800


class Range(NamedTuple):
    command: str  # below tests/ in the build directory
    first: int
    last: int
    last_sanitized: int  # a history takes five times as long with sanitizers


RANGES = {
    "seeds/plain_1": Range("sim/sim", 1, 500, 100),
    "seeds/plain_501": Range("sim/sim", 501, 1000, 510),
    "seeds/thin": Range("sim/sim --thin", 1, 300, 30),
    "seeds/sealed": Range("sim/sim --sealed", 1, 40, 4),
    "seeds/placed": Range("sim/sim --placed", 1, 25, 6),
    "seeds/large": Range("sim/sim --large", 1, 100, 10),
    "seeds/reused": Range("sim/sim --reused", 1, 60, 8),
    "seeds/clones": Range("sim/sim --clones", 1, 60, 8),
    "seeds/snapshots": Range("sim/sim --snapshots", 1, 150, 18),
    "seeds/rollbacks": Range("sim/sim --rollbacks", 1, 40, 6),
    "seeds/crash": Range("crash/crash", 1, 1000, 100),
    "seeds/crash_thin": Range("crash/crash_thin", 1, 200, 20),
    "seeds/crash_cold": Range("crash/crash_cold", 1, 200, 20),
    "seeds/merge": Range("merge/histories", 0, 600, 60),
}


def has_sanitizers(build: pathlib.Path) -> bool:
    options = json.loads((build / "meson-info" / "intro-buildoptions.json").read_text())
    return any(option["name"] == "b_sanitize" and option["value"] not in ("none", []) for option in options)


class Seeds(unittest.TestCase):
    def __init__(self, seeds: Range, build: pathlib.Path) -> None:
        super().__init__()
        self.build = build
        self.command = f"{seeds.command} {seeds.first} {seeds.last_sanitized if has_sanitizers(build) else seeds.last}"

    def id(self) -> str:
        return f"seeds.{self.command}"

    def runTest(self) -> None:
        path, *arguments = self.command.split()
        done = subprocess.run([self.build / "tests" / path, *arguments], stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                              text=True, errors="replace", timeout=TIMEOUT_S, check=False)
        self.assertEqual(done.returncode, 0, done.stdout)
