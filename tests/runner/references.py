"""Which files of a working tree use which: by #include in C, and by imports and quoted names in the tests' scripts."""

import collections
import os
import pathlib
import re
from collections.abc import Callable, Iterable

from runner.catalog import FOLDERS
from runner.changes import git

INCLUDE = re.compile(r'^#include "(.+?)"', re.MULTILINE)
IMPORT = re.compile(r"^ *(?:from ([\w.]+) )?import ([\w., ]*)", re.MULTILINE)
QUOTED_PATH = re.compile(r"""["']([\w./*-]+)["']""")


def closure(start: str, users_of: Callable[[str], Iterable[str]]) -> set[str]:
    """Returns `start` and its direct and indirect users."""
    found, waiting = {start}, [start]
    while waiting:
        new = set(users_of(waiting.pop())) - found
        found |= new
        waiting += new
    return found


class References:
    def __init__(self, root: pathlib.Path) -> None:
        self.includers: dict[str, set[str]] = collections.defaultdict(set)  # by path
        self.importers: dict[str, set[str]] = collections.defaultdict(set)  # by path
        self.quoters: dict[str, set[str]] = collections.defaultdict(set)  # by the name of a file or directory
        listed = git(root, "ls-files", "--cached", "--others", "--exclude-standard", "*.[ch]", "tests/*.py", "tests/*.mjs",
                     check=False)  # an unpacked archive has no repository
        self.paths = {path for path in listed.splitlines() if (root / path).is_file()}
        for path in self.paths:
            scan = self.scan_c if path.endswith((".c", ".h")) else self.scan_script
            scan(path, (root / path).read_text(errors="replace"))

    def scan_c(self, path: str, text: str) -> None:
        for header in INCLUDE.findall(text):
            beside = os.path.normpath(f"{os.path.dirname(path)}/{header}")
            if beside in self.paths:
                found = [beside]
            elif "/" in header:
                found = [header]
            else:  # a test's host, whose directory meson.build names
                found = [other for other in self.paths if other.startswith("tests/") and other.endswith(f"/{header}")]
            for included in found:
                self.includers[included].add(path)

    def scan_script(self, path: str, text: str) -> None:
        for package, names in IMPORT.findall(text):
            for module in package, *(f"{package}.{name}" for name in re.findall(r"[\w.]+", names)):
                for directory in "tests", os.path.dirname(path):
                    self.importers[f"{directory}/{module.strip('.').replace('.', '/')}.py"].add(path)
        for quoted in QUOTED_PATH.findall(text.replace('" / "', "/")):
            name = re.sub(r"/([^/]*\*.*)?$", "", quoted).rpartition("/")[2]  # of the file, or of a pattern's directory
            self.quoters[name].add(path)

    def sources_with(self, path: str) -> set[str]:
        """Returns the C sources into which the file is compiled."""
        return {user for user in closure(path, lambda header: self.includers.get(header, ())) if user.endswith(".c")}

    def direct_users(self, path: str) -> set[str]:
        file = pathlib.PurePath(path)
        users = self.importers[path] | self.quoters[file.name]
        if file.suffix == ".mjs":  # a browser flow is started by its stem
            users |= {user for user in self.quoters[file.stem] if user.startswith(f"{file.parent}/")}
        elif file.suffix == ".c":  # the tool that is built from it
            users |= self.quoters[file.stem.replace("_", "-")]
        elif file.suffix != ".py" or file.parts[0] != "tests":  # data is also read by directory
            directories = [name for name in file.parent.parts if name not in ("tests", *FOLDERS)]
            users = users.union(*(self.quoters[name] for name in directories[:2]))  # deeper names are too common
        return users

    def scripts_with(self, path: str) -> set[str]:
        """Returns the file and the scripts of the tests that use it."""
        return closure(path, self.direct_users)
