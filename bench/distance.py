"""The rows of bench/cluster for two sites, whose link has a round-trip time."""

import contextlib
import queue
import smtplib
import socket
import statistics
import threading
import time

from nodes import Cluster, Member
from office_mail import Office
from proxy import CHUNK, Proxy, close

ROUND_TRIP_MS = 40
USER = "ada@example.org"
SIZES = {"no attachment": 0, "100 kB attached": 100_000, "5 MB attached": 5_000_000}


class LongLink(Proxy):
    """Delays each byte by half the round trip. Unlike with `delay_s`, any number of bytes may be in flight."""

    def pump(self, source: socket.socket, sink: socket.socket, way: int) -> None:
        in_flight: queue.SimpleQueue[tuple[float, bytes] | None] = queue.SimpleQueue()
        threading.Thread(target=self.pass_on, args=(in_flight, sink), daemon=True).start()
        with contextlib.suppress(OSError):
            while data := source.recv(CHUNK):
                in_flight.put((time.monotonic() + ROUND_TRIP_MS / 2000, data))
        in_flight.put(None)

    @staticmethod
    def pass_on(in_flight: queue.SimpleQueue[tuple[float, bytes] | None], sink: socket.socket) -> None:
        with contextlib.suppress(OSError):
            for arrival, data in iter(in_flight.get, None):
                time.sleep(max(0, arrival - time.monotonic()))
                sink.sendall(data)
        close(sink)


class Sites(Cluster):
    def proxy(self, dialler: Member, target: Member) -> Proxy:
        if (dialler.name, target.name) not in self.proxies:
            self.proxies[dialler.name, target.name] = LongLink(target.peers_port)
        return super().proxy(dialler, target)


def delivery_ms(node: Member, message: bytes) -> float:
    """Returns the time from the message's first byte to the reply."""
    with smtplib.LMTP("127.0.0.1", node.port["lmtp"], local_hostname="client.example") as client:
        client.ehlo()
        client.mail("sender@example.net")
        client.rcpt(USER)
        began = time.monotonic()
        client.send(b"BDAT %d LAST\r\n%s" % (len(message), message))
        code, text = client.getreply()
        if code != 250:
            raise RuntimeError(f"{node.name} answered {code} {text.decode()}")
        return (time.monotonic() - began) * 1000


def measure(size: int, messages: int) -> list[float]:
    """Delivers to both nodes in turn. Returns the median time at each."""
    office = Office("example.org")
    with Sites("north", "south") as cluster:
        cluster.members[0].deliver(office.inbound("ada"), user=USER)  # it becomes the writer
        cluster.settle([USER], messages=1)
        rounds = [[delivery_ms(node, office.inbound("ada", size)) for node in cluster.members] for _ in range(messages)]
        cluster.settle([USER], messages=1 + 2 * messages)
    return [statistics.median(times) for times in zip(*rounds, strict=True)]
