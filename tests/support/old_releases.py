"""Builds the program or the package of an older commit from git history, once (support/cache.py).

    Member("north", posthorn=older_program(FIRST_RELEASE))
"""

import functools
import os
import pathlib
import shutil
import subprocess
import tempfile
import unittest

from node import Node, release
from support.cache import cached_file

SOURCE = pathlib.Path(__file__).resolve().parents[2]
FIRST_RELEASE = "e6ea67489ec9da75a5b73a555bff9f63b4938943"
FORMAT_2 = "b9c8d717dc21382b953658d5c28225601def195e"  # the last commit without format 3
FORMAT_3 = "1f074091d09a4218e7e68c52a2624fc68833a013"  # the last commit with version 0.1.0; supports formats 1 to 3
FORMAT_4 = "566dcba07e5ef642fc860ef1d9fad04a611fd57c"  # version 0.2.0, before sealing
FORMAT_5 = "cd31e4440e3b38cfd5a8667bb0a51211db27ac5a"  # version 1.0.0, the last commit without format 6
FORMAT_6 = "b9fb8ec6fd462585db9014e3a1a9156a44ff9951"  # version 1.1.0
NEWEST_FORMAT = 6
QUICKLY = ("--buildtype=plain", "-Dc_args=-w")  # optimizing costs more time than it saves; unoptimized, glibc warns


def unpack(commit, folder):
    source = subprocess.run(["git", "-C", SOURCE, "archive", commit], check=True, stdout=subprocess.PIPE)
    subprocess.run(["tar", "-x", "-C", folder], input=source.stdout, check=True)


def build_commit(commit, folder, options=QUICKLY):
    """Builds the commit in `folder`, which also keeps its sources; returns the path of the program."""
    unpack(commit, folder)
    compiler = {"CC": "ccache gcc"} if shutil.which("ccache") else {}
    done = subprocess.run(["meson", "setup", *options, "build"], cwd=folder, env={**os.environ, **compiler},
                          capture_output=True, text=True, check=False)
    if done.returncode != 0:
        raise RuntimeError(f"meson setup: exit {done.returncode}\n{done.stdout}{done.stderr}")
    subprocess.run(["ninja", "-C", "build", "--quiet", "main/posthorn"], cwd=folder, check=True)
    return folder / "build" / "main" / "posthorn"


def package_commit(commit, folder):
    """Runs the commit's own ./package in `folder`, but does not optimize; returns the path of the .deb."""
    unpack(commit, folder)
    compiler = folder / "unoptimized-cc"  # debian/rules ignores both CFLAGS and `noopt`
    compiler.write_text('#!/bin/sh\nexec cc "$@" -O0 -g0 -w\n')
    compiler.chmod(0o755)
    env = {"CC": str(compiler), "DEB_BUILD_OPTIONS": "nostrip",
           "GIT_CEILING_DIRECTORIES": str(folder.parent.resolve())}  # or it would list the files of our repository
    done = subprocess.run([folder / "package"], env=os.environ | env, stdout=subprocess.PIPE, text=True, check=True)
    return folder / done.stdout.splitlines()[-1]


def cached(commit, name, build):
    """Returns the file `name` of the cache, which build(folder) makes once.  Skips the test if the history lacks the commit,
    as in a release archive."""
    has = subprocess.run(["git", "-C", SOURCE, "cat-file", "-e", f"{commit}^{{commit}}"], capture_output=True, check=False)
    if has.returncode != 0:
        raise unittest.SkipTest(f"commit {commit[:7]} cannot be built: git's history is not here")
    return cached_file(name, build)


@functools.cache
def older_program(commit, optimized=False):
    """Returns the path of the commit's program.  `optimized`: for benchmarks."""
    name = f"posthorn-{commit}{'-optimized' if optimized else ''}"
    return str(cached(commit, name, lambda folder: build_commit(commit, folder, () if optimized else QUICKLY)))


def older_package(commit):
    """Returns the path of the commit's Debian package."""
    return cached(commit, f"posthorn_{commit}.deb", lambda folder: package_commit(commit, folder))


def stay_in_format_3(node):
    """Has the running node, of FORMAT_3, admit a member of that program which never starts.  The cluster then stays
    in format 3, so the node can be upgraded and downgraded."""
    with tempfile.TemporaryDirectory(prefix="posthorn-test.") as folder:
        absent = Node(name="absent", folder=folder, posthorn=older_program(FORMAT_3))
        absent.init()
        absent.cli("cluster", "join", node.cli("cluster", "invite", "--address", node.peers).stdout.strip())
        release(absent.port.values())
