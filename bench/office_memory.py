"""The row for the peak memory of a server in an office."""

import concurrent.futures
import contextlib
import imaplib
import smtplib
import threading

import servers
import usage
from office_mail import Office
from ordinary import Server, command_ms

USERS = [f"desk{n}" for n in range(40)]
ATTACHED = (*[0] * 20, 100_000, 100_000, 2_000_000, 15_000_000)  # bytes in each of a user's messages
AT_ONCE = 4
SAMPLE_S = 0.05


def open_inbox(server: Server, user: str) -> imaplib.IMAP4:
    client = imaplib.IMAP4_SSL("127.0.0.1", servers.port(server, "imaps"))
    client.login(f"{user}@{servers.DOMAIN}", servers.PASSWORD)
    client.select()
    return client


def receive_and_read(server: Server, user: str, client: imaplib.IMAP4, sizes: tuple[int, ...]) -> None:
    office = Office(servers.DOMAIN, seed=USERS.index(user))
    with smtplib.LMTP("127.0.0.1", servers.port(server, "lmtp"), local_hostname=servers.DOMAIN) as lmtp:
        for size in sizes:
            lmtp.sendmail("sender@example.net", [f"{user}@{servers.DOMAIN}"], office.inbound(user, size))
    if (stored := int(client.select()[1][0])) != len(sizes):
        raise RuntimeError(f"{user} has {stored} of {len(sizes)} messages")
    for command in "FETCH 1:* (ENVELOPE BODYSTRUCTURE BODY[])", "SEARCH TEXT contract":
        command_ms(client, command)


def sample_peak_mb(server: Server, done: threading.Event) -> float:
    peak = 0.0
    while not done.wait(SAMPLE_S):
        peak = max(peak, usage.allocated_memory_mb(server.pids()))
    return peak


def measure(server: Server, attached_max: int) -> list[float]:
    """Starts and stops the server. Returns MB at the peak, and at the end, with all clients still connected."""
    sizes, done = tuple(min(size, attached_max) for size in ATTACHED), threading.Event()
    with (servers.running(server), contextlib.ExitStack() as stack,
          concurrent.futures.ThreadPoolExecutor(1 + AT_ONCE) as pool):
        server.add_users(USERS)
        peak = pool.submit(sample_peak_mb, server, done)
        try:
            clients = [stack.enter_context(open_inbox(server, user)) for user in USERS * 2]  # desktops, then phones
            list(pool.map(lambda user, client: receive_and_read(server, user, client, sizes), USERS, clients))
            server.catch_up()
        finally:
            done.set()
        return [peak.result(), usage.allocated_memory_mb(server.pids())]
