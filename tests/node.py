"""A real Posthorn node for tests and benchmarks: its own folder, free loopback ports, its log kept.

    with Node(users={"ada@example.org": "secret"}) as node:
        imap = imaplib.IMAP4("127.0.0.1", node.port["imap"])

Nothing sleeps for a guessed time: a node is ready when it greets, and stopped when its process is gone.
"""

import contextlib
import fcntl
import os
import pathlib
import random
import shutil
import signal
import socket
import struct
import subprocess
import sys
import tempfile
import termios
import time

from support import prepared_secrets

PORTS = (10_000, 32_000)
LISTENERS = ("smtp", "lmtp", "imap", "imaps")
START_S = 60  # a sanitizer build on a busy machine is slow; a longer silence is a failure
STOP_S = 60
LOG_LINES_SHOWN = 40

silent_resolver = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
silent_resolver.bind(("127.0.0.1", 0))
NO_DNS = f'resolver = {{"127.0.0.1:{silent_resolver.getsockname()[1]}"}}\n'


claims = {}  # port: the socket by whose abstract name this process holds it


def claim(port):
    """Takes a port for this process, if nobody listens on it and no other test has claimed it. The port itself cannot be held
    until the node listens, and a node may be down for a while: the claim is a name that one process only can have."""
    holder = socket.socket(socket.AF_UNIX)
    try:
        holder.bind(f"\0posthorn-test-port-{port}")
        socket.create_server(("127.0.0.1", port)).close()
    except OSError:
        holder.close()
        return False
    claims[port] = holder
    return True


def release(ports):
    """Of a node that is gone: all the tests of one process would hold more sockets than it may have."""
    for port in claims.keys() & set(ports):
        claims.pop(port).close()


def free_ports(n):
    """n loopback ports that are nobody else's until they are released, or this process ends; below those that the kernel gives to
    clients, one of which could take it while a node is down."""
    ports = []
    while len(ports) < n:
        port = random.randrange(*PORTS)
        if claim(port):
            ports.append(port)
    return ports


def greets(port):
    """Does a server say something on the port?"""
    try:
        with socket.create_connection(("127.0.0.1", port), timeout=START_S) as client:
            return client.recv(1) != b""
    except OSError:
        return False


def wait_for_greeting(port, process, seconds=START_S):
    """Until a server greets on the port; if the process ends before, or the time is over, that is an error."""
    end = time.monotonic() + seconds
    while not greets(port):
        if process.poll() is not None:
            raise RuntimeError(f"the server ended with {process.returncode} before it greeted")
        if time.monotonic() > end:
            raise RuntimeError(f"nobody greets on port {port} after {seconds} s")
        time.sleep(0.01)


def program():
    """The posthorn under test: $POSTHORN, or the release build's."""
    default = pathlib.Path(__file__).resolve().parent.parent / "build" / "main" / "posthorn"
    return os.environ.get("POSTHORN", str(default))


# Commands for which a running node does all the work.
ASKING = frozenset(("alias", "app-password", "bans", "checkpoint", "cluster", "deleted", "delegate", "device", "dkim", "domain",
                    "passwd", "queue", "route", "search", "share", "status", "user"))
asked = set()  # those that this process has run


def program_to_ask(command):
    """Returns the program for a command of ASKING: the one under test for its first use in this process, and then
    $POSTHORN_CLIENT, which has the same code and starts several times as fast (tests/program/meson.build)."""
    if command in asked:
        return os.environ.get("POSTHORN_CLIENT", program())
    asked.add(command)
    return program()


class Node:
    """One node.  Entering the context makes its data folder and starts it; leaving stops it and removes the folder."""

    def __init__(self, users=None, domain="example.org", settings="", folder=None, serve_env=None, name="node",
                 peers=None, serve_by=(), posthorn=None, listeners=()):
        self.users = users or {}
        self.name = name
        self.domain = domain
        self.settings = settings
        self.folder = pathlib.Path(folder or tempfile.mkdtemp(prefix="posthorn-test."))
        self.keep = folder is not None
        self.serve_env = {**os.environ, **(serve_env or {})}  # of the node alone, not of commands
        self.serve_by = serve_by  # words of a program that becomes the node: prlimit(1) and the like
        self.posthorn = posthorn or program()
        listeners = (*LISTENERS, *listeners)
        self.port = dict(zip(listeners, free_ports(len(listeners))))
        self.peers = peers  # HOST:PORT where other nodes may dial it
        self.conf = self.folder / "posthorn.conf"
        self.data = self.folder / "data"
        self.log_path = self.folder / "log"
        self.process = None

    def conf_text(self):
        listeners = {kind: f"127.0.0.1:{port}" for kind, port in self.port.items()}
        if self.peers:
            listeners["peers"] = self.peers
        listen = "\n".join(f'\t{kind} = {{"{address}"}}' for kind, address in listeners.items())
        # Started as root it goes on as somebody else: the user posthorn, who need not be there, unless told otherwise.
        user = 'user = "nobody"\n' if os.geteuid() == 0 else ""
        # Nothing may leave this machine: what a test does not give a route asks a DNS server that never answers.
        resolver = "" if "resolver" in self.settings else NO_DNS
        return (f'name = "{self.name}.{self.domain}"\ndata = "{self.data}"\n{user}{resolver}{self.settings}'
                f"listen {{\n{listen}\n}}\n")

    def cli(self, *words, given="", check=True, env=None):
        """Runs `posthorn -c CONF words…`; returns the finished process, with its output as text."""
        process = self.process  # another thread may stop the node
        asks = process and process.poll() is None and self.posthorn == program() and "".join(words[:1]) in ASKING
        posthorn = program_to_ask(words[0]) if asks else self.posthorn
        done = subprocess.run([posthorn, "-c", str(self.conf), *words], input=given, text=True, capture_output=True,
                              timeout=300, check=False, env=os.environ | (env or {}))
        if check and done.returncode != 0:
            raise RuntimeError(f"posthorn {' '.join(map(str, words))}: exit {done.returncode}: {done.stdout}{done.stderr}")
        return done

    def write_conf(self):
        self.folder.mkdir(parents=True, exist_ok=True)
        self.folder.chmod(0o755)
        self.conf.write_text(self.conf_text())

    def init(self):
        self.write_conf()
        self.cli("init")

    def add_users(self):
        self.cli("domain", "add", self.domain)
        for user, password in self.users.items():
            self.cli("user", "add", user, "--password-stdin", given=password + "\n")
            if os.environ.get("POSTHORN_TEST_SEALED"):
                self.cli("seal", "on", user, "--password-stdin", "--yes", given=password + "\n")

    def set_up(self):
        """Creates and starts the node, with its domain and its users."""
        self.init()
        self.start_prepared(self.users.values(), is_founder=True)
        self.add_users()

    def start_prepared(self, passwords, is_founder):
        usual = self.serve_env
        with prepared_secrets.environment(usual, passwords, is_founder) as self.serve_env:
            self.start()
        self.serve_env = usual

    def start(self):
        with open(self.log_path, "ab") as log:
            self.process = subprocess.Popen([*self.serve_by, self.posthorn, "-c", str(self.conf), "serve"],
                                            stdin=subprocess.DEVNULL, stdout=log, stderr=log,
                                            env=self.serve_env)
        for kind in ("smtp", "lmtp", "imap"):
            wait_for_greeting(self.port[kind], self.process)

    def stop(self):
        """SIGTERM, then waits; returns the exit code."""
        if self.process is None:
            return None
        process, self.process = self.process, None
        process.send_signal(signal.SIGTERM)
        try:
            return process.wait(STOP_S)
        except subprocess.TimeoutExpired:
            process.kill()
            process.wait()
            raise RuntimeError(f"the node was still there {STOP_S} s after SIGTERM") from None

    def suspend(self):
        """SIGSTOP.  Returns once every thread has stopped: until one of them handles the signal, the others go on."""
        self.process.send_signal(signal.SIGSTOP)
        os.waitid(os.P_PID, self.process.pid, os.WSTOPPED)

    def kill(self):
        """SIGKILL: what a crash of the program leaves behind."""
        process, self.process = self.process, None
        process.kill()
        process.wait()

    def cpu_s(self):
        """Returns the CPU time that it has used."""
        fields = pathlib.Path(f"/proc/{self.process.pid}/stat").read_text().rpartition(")")[2].split()
        return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")

    def log(self):
        """All that it has said by now: a thread of its own passes it on (base/log.h)."""
        process = self.process  # another thread may stop the node
        if process and process.poll() is None:
            while self.is_telling(process):
                time.sleep(0.001)
        return self.log_path.read_text(errors="replace")

    def last_lines(self):
        """Of the log, for a test that has failed.  One that waits logs in again and again: that says nothing."""
        return [line for line in self.log().splitlines() if " info imap-login " not in line][-LOG_LINES_SHOWN:]

    @staticmethod
    def is_telling(process):
        """Whether something is left in the pipe to that thread, or it has not gone back to waiting."""
        with contextlib.suppress(OSError):
            pipe = os.open(f"/proc/{process.pid}/fd/2", os.O_WRONLY | os.O_NONBLOCK)
            try:
                waiting = struct.unpack("i", fcntl.ioctl(pipe, termios.FIONREAD, bytes(4)))[0]
            finally:
                os.close(pipe)
            for task in pathlib.Path(f"/proc/{process.pid}/task").iterdir():
                if (task / "comm").read_text() == "log\n":
                    state = (task / "stat").read_text().rsplit(")", 1)[1].split()[0]
                    return state != "T" and (waiting > 0 or state != "S")  # T: the node is stopped
        return False

    def __enter__(self):
        try:
            self.set_up()
        except BaseException:
            self.__exit__(*sys.exc_info())
            raise
        return self

    def __exit__(self, kind, error, trace):
        failed = kind is not None
        try:
            code = self.stop()
            if not failed and code not in (None, 0):
                failed = True
                raise RuntimeError(f"the node ended with {code}")
        finally:
            if failed and self.log_path.exists():
                print(f"--- the node's log, {self.log_path}:", *self.last_lines(), "---", sep="\n", file=sys.stderr)
            elif not self.keep:
                shutil.rmtree(self.folder, ignore_errors=True)
            release(self.port.values())
