"""The rows for an ordinary day: single messages, common words, and the header fields that clients list."""

import imaplib
import pathlib
import smtplib
import time

import disk
import servers
import usage
from cyrus import Cyrus

Server = servers.Posthorn | servers.Dovecot | Cyrus

USERS, BURST = 100, 1000
ROUNDS = 8  # the fewest messages of a user that Posthorn indexes unasked
WORDS = ("contract", "meeting", "tomorrow")
THUNDERBIRD_FIELDS = ("From To Cc Bcc Subject Date Message-ID Priority X-Priority References Newsgroups In-Reply-To "
                      "Content-Type Reply-To")


def delivery_cpu_us(server: Server, users: list[str], messages: list[bytes], pauses: bool = False) -> float:
    """Delivers to the users in turn; with `pauses`, lets the server become idle between the rounds. Returns the CPU time for a
    message, with the background work."""
    before = usage.cpu_seconds(server.pids())
    with smtplib.LMTP("127.0.0.1", servers.port(server, "lmtp"), local_hostname=servers.DOMAIN) as client:
        for number, message in enumerate(messages):
            if pauses and number > 0 and number % len(users) == 0:
                usage.wait_until_idle(server.pids, usage.INDEXING_QUIET_S)
            client.sendmail("sender@example.net", [f"{users[number % len(users)]}@{servers.DOMAIN}"], message)
    server.catch_up()
    return (usage.cpu_seconds(server.pids()) - before) / len(messages) * 1e6


def measure_cpu(server: Server, corpus: pathlib.Path | None) -> list[float]:
    """Starts and stops the server. Returns the time in a burst, alone, and alone with an immediate index."""
    messages, users = disk.read_messages(corpus), [f"day{n}" for n in range(USERS)]
    with servers.running(server):
        server.add_users(users)
        delivery_cpu_us(server, users, [b"Subject: creates the mailbox\r\n\r\n"] * USERS)
        return [delivery_cpu_us(server, users[:1], messages[:BURST]),
                delivery_cpu_us(server, users, messages[:USERS * ROUNDS], pauses=True),
                delivery_cpu_us(server, users, messages[:BURST:BURST // USERS])]


def command_ms(client: imaplib.IMAP4, command: str) -> float:
    """Reads the answer in large pieces, because imaplib would take longer than the server."""
    began, tail = time.monotonic(), b""
    client.send(f"timed {command}\r\n".encode())
    while not (tail.endswith(b"\r\n") and (last := tail.splitlines()[-1]).startswith(b"timed ")):
        if not (piece := client.sock.recv(1 << 20)):
            raise RuntimeError(f"{command}: the server has closed the connection")
        tail = (tail + piece[-500:])[-500:]
    if not last.startswith(b"timed OK"):
        raise RuntimeError(f"{command}: {last.decode()}")
    return (time.monotonic() - began) * 1000


def measure_reading(server: Server, corpus: pathlib.Path | None) -> list[float]:
    """Starts and stops the server. Returns the mean time for a word, and the times for the fields at first and again."""
    address = f"{disk.USER}@{servers.DOMAIN}"
    with servers.running(server):
        server.add_users([disk.USER])
        disk.upload(server, disk.read_messages(corpus))
        server.wait_for_index(address)
        with imaplib.IMAP4("127.0.0.1", servers.port(server, "imap")) as client:
            client.login(address, servers.PASSWORD)
            client.select()
            fields = [command_ms(client, f"FETCH 1:* (BODY.PEEK[HEADER.FIELDS ({THUNDERBIRD_FIELDS})])") for _ in range(4)]
            words = [command_ms(client, f"SEARCH RETURN (COUNT) TEXT {word}") for word in WORDS]
    return [sum(words) / len(words), fields[0], min(fields[1:])]
