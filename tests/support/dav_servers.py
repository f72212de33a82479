"""Debian's Radicale and Cyrus as CalDAV servers to compare with, each with its own directories and loopback port.

    with Radicale() as server:
        calendar = PlainDav(server).mkcalendar("work")
"""

import contextlib
import http.client
import imaplib
import pathlib
import socket
import subprocess
import tempfile
import unittest

from case import CLIENT_S, running
from node import free_ports, release
from nodes import until
from support import old_servers
from support.dav import Dav

PYTHON = "/usr/bin/python3"  # the one that has Debian's modules


class PlainDav(Dav):
    """A client for the calendars at one of these servers, without TLS."""

    def __init__(self, server):
        super().__init__(server, server.user, server.password)
        self.calendars = server.home

    def connect(self):
        return http.client.HTTPConnection("127.0.0.1", self.node.http_port, timeout=CLIENT_S)


def is_listening(port):
    with socket.socket() as client:
        return client.connect_ex(("127.0.0.1", port)) == 0


class Radicale:
    """Accepts any password."""

    user, password, home = "ada", "secret", "/ada/"

    def __enter__(self):
        if not pathlib.Path("/usr/lib/python3/dist-packages/radicale").is_dir():
            raise unittest.SkipTest("python3-radicale is not installed")
        with contextlib.ExitStack() as stack:
            self.folder = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="radicale.")))
            self.http_port, = free_ports(1)
            stack.callback(release, [self.http_port])
            log = stack.enter_context((self.folder / "log").open("w"))
            self.process = stack.enter_context(running(
                PYTHON, "-m", "radicale", "--config", "", "--server-hosts", f"127.0.0.1:{self.http_port}", "--auth-type",
                                                       "none",
                "--storage-filesystem-folder", self.folder / "data", stdout=log, stderr=subprocess.STDOUT))
            until("Radicale listens", lambda: self.process.poll() is not None or is_listening(self.http_port))
            assert self.process.poll() is None, (self.folder / "log").read_text()
            self.stack = stack.pop_all()
        return self

    def __exit__(self, *of):
        self.stack.close()


class Cyrus(old_servers.Cyrus):
    user, home = "ada", "/dav/calendars/user/ada/"
    settings = old_servers.Cyrus.settings | {"httpmodules": "caldav", "caldav_allowscheduling": "off"}

    def services(self):
        return super().services() + f'http cmd="httpd" listen="127.0.0.1:{self.http_port}" prefork=0\n'

    def __enter__(self):
        self.http_port, = free_ports(1)
        super().__enter__()
        self.stack.callback(release, [self.http_port])
        with imaplib.IMAP4("127.0.0.1", self.port) as client:  # the first login creates the account
            client.login(self.user, self.password)
        return self
