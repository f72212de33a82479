"""Builds the program or the package of the last release from git history, once (support/cache.py).

    Member("north", posthorn=older_program())

A test that needs only old data takes it from tests/released (support/snapshots.py).
"""

import functools
import os
import pathlib
import shutil
import subprocess
import unittest

from support.cache import cached_file

SOURCE = pathlib.Path(__file__).resolve().parents[2]
LAST_RELEASE = "b9fb8ec6fd462585db9014e3a1a9156a44ff9951"  # version 1.1.0
QUICKLY = ("--buildtype=plain", "-Dc_args=-w")  # optimizing costs more time than it saves; unoptimized, glibc warns


def unpack(commit, folder):
    source = subprocess.run(["git", "-C", SOURCE, "archive", commit], check=True, stdout=subprocess.PIPE)
    subprocess.run(["tar", "-x", "-C", folder], input=source.stdout, check=True)


def build_commit(commit, folder):
    """Builds the commit in `folder`, which also keeps its sources; returns the path of the program."""
    unpack(commit, folder)
    compiler = {"CC": "ccache gcc"} if shutil.which("ccache") else {}
    done = subprocess.run(["meson", "setup", *QUICKLY, "build"], cwd=folder, env={**os.environ, **compiler},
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
def older_program(commit=LAST_RELEASE):
    """Returns the path of the commit's program.  Only tests/released/make names another commit."""
    return str(cached(commit, f"posthorn-{commit}", lambda folder: build_commit(commit, folder)))


def older_package():
    """Returns the path of the last release's Debian package."""
    return cached(LAST_RELEASE, f"posthorn_{LAST_RELEASE}.deb", lambda folder: package_commit(LAST_RELEASE, folder))
