"""The rows of bench/cluster for failover, and for resynchronization after a partition. Each uses a new pair of nodes."""

import signal
import time
from collections.abc import Callable

import generator
from nodes import Cluster, Member, until
from options import FOREVER_S

USERS = {f"u{n}@example.org": "secret" for n in range(1, 9)}
FIRST_USER = "u1@example.org"
PARTITION_S = 10


def pair() -> Cluster:
    """Returns two nodes that are linked through proxies."""
    return Cluster("north", "south", make=lambda name: Member(name, users=USERS))


def fill(node: Member, messages: int) -> None:
    generator.run("fill", lmtp=f"127.0.0.1:{node.port['lmtp']}", domain="example.org", users=len(USERS),
                  connections=len(USERS), messages=messages // len(USERS))


def seconds_until(condition: Callable[[], object]) -> float:
    began = time.monotonic()
    until("the nodes have recovered", condition, FOREVER_S)
    return time.monotonic() - began


def failover(failure: signal.Signals) -> list[float]:
    """Fails the node that assigns a mailbox's UIDs: SIGKILL closes its sockets, and SIGSTOP leaves them open and silent.

    Returns the milliseconds until the other node has acknowledged a delivery to that mailbox, and until it shows the message.
    """
    with pair() as cluster:
        north, south = cluster.members
        north.deliver(b"Subject: before\r\n\r\n", user=FIRST_USER)
        cluster.settle([FIRST_USER], messages=1)
        south.deliver(b"Subject: warm-up\r\n\r\n", user="u2@example.org")  # a new node delays its first change
        with south.reading(FIRST_USER) as client:
            try:
                began = time.monotonic()
                north.process.send_signal(failure)
                south.deliver(b"Subject: after\r\n\r\n", user=FIRST_USER)
                acknowledged_s = time.monotonic() - began
                seconds_until(lambda: client.select()[1] == [b"2"])
                return [acknowledged_s * 1000, (time.monotonic() - began) * 1000]
            finally:
                north.kill()


def resync(messages: int) -> list[float]:
    """Partitions the nodes, delivers `messages` to each, into the same mailboxes, and restores the network.

    Returns the seconds until the nodes reconnect, and from then until both have all messages.
    """
    with pair() as cluster:
        north, south = cluster.members
        fill(north, len(USERS))
        cluster.settle(USERS, messages=len(USERS))
        cluster.cut(north, south)
        end = time.monotonic() + PARTITION_S
        for node in cluster.members:
            fill(node, messages)
        time.sleep(max(0, end - time.monotonic()))

        def transferred() -> int:
            return sum(sum(proxy.octets) for proxy in cluster.between(north, south))

        def is_complete() -> bool:
            return (cluster.differences(USERS, cluster.members) is None
                    and cluster.count(USERS, north) == len(USERS) + 2 * messages
                    and not north.links()["south"]["incoming_octets"] and not south.links()["north"]["incoming_octets"])

        before = transferred()
        cluster.heal(north, south)
        times = [seconds_until(lambda: transferred() > before), seconds_until(is_complete)]
        cluster.compare([FIRST_USER], cluster.members)
        return times
