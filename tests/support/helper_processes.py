"""Finds a node's helper processes, and looks into them."""

import ctypes
import fcntl
import os
import pathlib
import re
import struct
import termios
import unittest

from support.systemd_host import children

SYS_PIDFD_GETFD = 438  # on all architectures

as_root = unittest.skipUnless(os.geteuid() == 0, "only root can look into a helper")


def proc(pid, name):
    return pathlib.Path(f"/proc/{pid}/{name}")


def state(pid):
    """Returns the letter of proc(5), or "Z" for a process that is gone."""
    try:
        return proc(pid, "stat").read_text().rpartition(")")[2].split()[0]
    except OSError:
        return "Z"


def named(parent, name):
    return [pid for pid in children(parent) if state(pid) != "Z" and proc(pid, "comm").read_text() == name + "\n"]


def has_request(helper):
    """True if the helper's socket has unread bytes."""
    handle = os.pidfd_open(helper)
    socket = ctypes.CDLL(None).syscall(SYS_PIDFD_GETFD, handle, 0, 0)
    try:
        return struct.unpack("i", fcntl.ioctl(socket, termios.FIONREAD, bytes(4)))[0] > 0
    finally:
        os.close(socket)
        os.close(handle)


def writable_memory(pid):
    """Yields the writable mappings, except for a sanitizer's vast ones."""
    with proc(pid, "mem").open("rb", buffering=0) as memory:
        for start, end in re.findall(r"^(\w+)-(\w+) rw", proc(pid, "maps").read_text(), re.M):
            if (length := int(end, 16) - int(start, 16)) < 64 << 20:
                yield os.pread(memory.fileno(), length, int(start, 16))
