"""Nothing reads the node's log: the node keeps running, and the lines that remain readable are correct."""

import os
import re
import socket
import subprocess
import threading
import time

from case import ADA, CLIENT_S, NodeCase, message
from node import program, wait_for_greeting
from nodes import until

LINES = 3000  # of 1000 bytes or more: more than the pipe and the node can buffer
STOP_S = 5
PAGERS = 12  # more than the commands that a node runs at a time


class Unread(NodeCase):
    settings = 'log = "debug"\n'

    def log_to_pipe(self):
        """Restarts the node with its log going to a pipe, and with much to log; returns the pipe."""
        read, write = os.pipe()
        self.node.stop()
        self.node.process = subprocess.Popen([program(), "-c", str(self.node.conf), "serve"], stdin=subprocess.DEVNULL,
                                             stdout=write, stderr=write)
        os.close(write)
        wait_for_greeting(self.node.port["imap"], self.node.process)
        with socket.create_connection(("127.0.0.1", self.node.port["imap"]), CLIENT_S) as client, client.makefile("rb") as said:
            for _ in range(LINES):
                client.sendall(b'a ID ("name" "%s")\r\n' % (b"x" * 1000))
                while not said.readline().startswith(b"a OK"):
                    pass
        return read

    def test_the_end_does_not_wait_for_a_reader(self):
        read = self.log_to_pipe()
        began = time.monotonic()
        self.assertEqual(self.node.stop(), 0)
        self.assertLess(time.monotonic() - began, STOP_S)
        os.close(read)

    def test_a_reader_that_comes_back_misses_only_what_is_counted(self):
        lines = []
        with open(self.log_to_pipe(), encoding="ascii") as log:
            reader = threading.Thread(target=lambda: lines.extend(log))
            reader.start()
            self.assertEqual(self.node.stop(), 0)
            reader.join()
        told = sum(" debug imap-client " in line for line in lines)
        dropped = sum(int(n) for n in re.findall(r" error log-dropped lines=(\d+)\n", "".join(lines)))
        self.assertGreater(dropped, 0)
        self.assertGreaterEqual(told + dropped, LINES)
        self.assertTrue(lines[-1].endswith(" info stopped\n"), lines[-1])
        self.node.start()

    def test_the_end_does_not_wait_for_a_pager(self):
        """Nor for any other program that does not read a command's output."""
        self.deliver(message("long", ("x" * 78 + "\r\n") * 50_000))
        client = self.imap()
        client.select("INBOX")
        uid = self.ok(client.uid("SEARCH", "SUBJECT", "long"))[0].split()[-1].decode()
        command = [program(), "-c", str(self.node.conf), "show", ADA, "INBOX", uid]
        with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL) as show:
            self.assertNotEqual(show.stdout.read(1), b"")
            began = time.monotonic()
            self.assertEqual(self.node.stop(), 0)
            self.assertLess(time.monotonic() - began, STOP_S)
        self.node.start()

    def test_nothing_waits_for_pagers_and_they_miss_nothing(self):
        long = message("pages", ("x" * 78 + "\r\n") * 50_000)
        self.deliver(long)
        client = self.imap()
        self.select(client)
        command = [program(), "-c", str(self.node.conf), "show", ADA, "INBOX", str(self.uids(client)[-1])]
        pagers = []

        def one_more():
            """Returns False if the node is still busy with the earlier commands."""
            pager = self.enterContext(subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL))
            if is_shown := pager.stdout.read(1) != b"":
                pagers.append(pager)
            return is_shown

        for _ in range(PAGERS):
            until("one more is at its first page", one_more)
        for pager in pagers:
            self.assertTrue(pager.stdout.read().endswith(long))
            self.assertEqual(pager.wait(), 0)

    def test_a_node_without_standard_error_serves(self):
        self.node.stop()
        command = [program(), "-c", str(self.node.conf), "serve"]
        self.node.process = subprocess.Popen(["sh", "-c", 'exec "$@" <&- >&- 2>&-', "sh", *command])
        wait_for_greeting(self.node.port["imap"], self.node.process)
        self.imap()
        self.assertEqual(self.node.stop(), 0)
        self.node.cli("fsck")
