"""Builds the libraries that tests load into a node with LD_PRELOAD."""

import contextlib
import hashlib
import os
import pathlib
import subprocess
import tempfile
import unittest

from support.cache import cached_file

TESTS = pathlib.Path(__file__).resolve().parents[1]
COMPILER = ("cc", "-Wall", "-Wextra", "-Werror", "-D_GNU_SOURCE", "-O1", "-shared", "-fPIC")


def compiled(source):
    def build(folder):
        subprocess.run([*COMPILER, "-o", folder / "library.so", TESTS / source], check=True)
        return folder / "library.so"

    digest = hashlib.sha256(f"{COMPILER}{(TESTS / source).read_text()}".encode()).hexdigest()
    return cached_file(f"{digest}.so", build).read_bytes()


@contextlib.contextmanager
def shared_object(source):
    """Yields the path of the library, in a temporary directory of its own.  `source` is relative to tests/."""
    if os.environ.get("POSTHORN_IS_STATIC"):
        raise unittest.SkipTest("a static program loads no library")
    with tempfile.TemporaryDirectory(prefix="posthorn-preload.") as folder:
        path = pathlib.Path(folder, "library.so")
        path.parent.chmod(0o755)  # the node runs as another user
        path.write_bytes(compiled(source))
        yield path
