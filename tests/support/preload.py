"""Builds the libraries that tests load into a node with LD_PRELOAD."""

import contextlib
import functools
import pathlib
import subprocess
import tempfile

TESTS = pathlib.Path(__file__).resolve().parents[1]


@functools.cache
def compiled(source):
    with tempfile.TemporaryDirectory(prefix="posthorn-preload.") as folder:
        path = pathlib.Path(folder, "library.so")
        subprocess.run(["cc", "-Wall", "-Wextra", "-Werror", "-D_GNU_SOURCE", "-O1", "-shared", "-fPIC", "-o", path,
                        TESTS / source], check=True)
        return path.read_bytes()


@contextlib.contextmanager
def shared_object(source):
    """Yields the path of the library, in a temporary directory of its own.  `source` is relative to tests/."""
    with tempfile.TemporaryDirectory(prefix="posthorn-preload.") as folder:
        path = pathlib.Path(folder, "library.so")
        path.parent.chmod(0o755)  # the node runs as another user
        path.write_bytes(compiled(source))
        yield path
