"""The rows of bench/users for many clients: all log in after a restart, and then idle."""

import concurrent.futures
import contextlib
import itertools
import resource
import socket
import statistics
import time

import usage
from nodes import Member

LOGINS = 500
FILES = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
IDLE = max(LOGINS, min(20_000, (FILES - 3000) // LOGINS * LOGINS))  # a node reserves some descriptors


def start_idling(node: Member, stack: contextlib.ExitStack, users: list[str]) -> None:
    """Logs in all at once, each from an address of its own."""
    replies = []
    for number, user in enumerate(users):
        source = (f"127.1.{number // 250}.{number % 250 + 1}", 0)
        client = stack.enter_context(socket.create_connection(("127.0.0.1", node.port["imap"]), source_address=source))
        client.sendall(f"a LOGIN {user} {node.users[user]}\r\nb SELECT INBOX\r\nc IDLE\r\n".encode())
        replies.append(stack.enter_context(client.makefile("rb", buffering=256)))
    for lines in replies:
        last = next((line for line in lines if line.startswith((b"+", b"a NO", b"b NO", b"* BYE"))), b"closed")
        if not last.startswith(b"+"):
            raise RuntimeError(f"a client cannot idle: {last.decode().strip()}")


def delivery_ms(node: Member, user: str) -> float:
    time.sleep(0.05)  # single messages, not a burst
    began = time.monotonic()
    node.deliver(b"Subject: meanwhile\r\n\r\n", user=user)
    return (time.monotonic() - began) * 1000


def measure(node: Member) -> list[float]:
    """Returns the seconds for the logins; the median and longest delivery meanwhile; a delivery and the MB beside all."""
    users = list(itertools.islice(itertools.cycle(node.users), LOGINS))
    resource.setrlimit(resource.RLIMIT_NOFILE, (FILES, FILES))
    node.stop()
    node.start()
    delivery_ms(node, users[0])
    with contextlib.ExitStack() as stack, concurrent.futures.ThreadPoolExecutor(1) as pool:
        began, logins = time.monotonic(), pool.submit(start_idling, node, stack, users)
        during = [delivery_ms(node, user) for user in itertools.takewhile(lambda _: not logins.done(), itertools.cycle(users))]
        logins.result()
        logins_s = time.monotonic() - began
        for _ in range(IDLE // LOGINS - 1):
            start_idling(node, stack, users)
        beside = statistics.median(delivery_ms(node, user) for user in users[:21])
        return [logins_s, statistics.median(during), max(during), beside, usage.allocated_memory_mb([node.process.pid])]
