"""Corrupts the files of a stopped node as a failing disk does, without changing their modification time."""

import os
import subprocess


def flip(path, at):
    was = path.stat()
    with open(path, "r+b") as file:
        file.seek(at)
        byte = file.read(1)[0]
        file.seek(at)
        file.write(bytes([byte ^ 0x01]))
    os.utime(path, ns=(was.st_atime_ns, was.st_mtime_ns))


WAYS = {
    "first byte": lambda path: flip(path, 0),
    "middle": lambda path: flip(path, path.stat().st_size // 2),
    "near the end": lambda path: flip(path, path.stat().st_size - 2),
    "cut off": lambda path: os.truncate(path, path.stat().st_size // 2),
    "empty": lambda path: os.truncate(path, 0),
    "deleted": lambda path: path.unlink(),
}


def git(node, *words, given=b""):
    return subprocess.run(["git", "-c", "safe.directory=*", "-C", node.data, *words], input=given, capture_output=True,
                          check=True).stdout.decode()


def object_id(node, name):
    """`name` is as git-rev-parse(1) takes it, such as refs/cluster:users; everything must be in packs."""
    return git(node, "rev-parse", name).strip()


def message_id(node, user, uid):
    lines = git(node, "ls-tree", "-r", f"refs/mail/{user}:INBOX").splitlines()
    return next(line.split()[2] for line in lines if f"/{uid:08x}." in line)


def damage_objects(node, *ids):
    """Flips a bit in each packed copy of these objects."""
    hit, ids = set(), set(ids)
    for index in node.data.glob("objects/pack/*.idx"):
        for line in git(node, "show-index", given=index.read_bytes()).splitlines():
            offset, found = line.split()[:2]
            if found in ids:
                flip(index.with_suffix(".pack"), int(offset) + 12)
                hit.add(found)
    assert hit == ids, f"not in a pack: {ids - hit}"
