"""Puts a site far away: each Ethernet frame between it and the switch is delayed.  Not every kernel has tc-netem(8)."""

import contextlib
import queue
import select
import socket
import threading
import time

import namespaces

ETH_P_ALL = 3
SOL_PACKET, PACKET_VNET_HDR, PACKET_IGNORE_OUTGOING = 263, 15, 23  # packet(7)
SO_RCVBUFFORCE = 33
FRAME_MAX = 1 << 17  # frames are not segmented yet
BUFFER = 32 << 20
POLL_S = 0.1


def open_port(name):
    port = socket.socket(socket.AF_PACKET, socket.SOCK_RAW)
    port.setsockopt(SOL_PACKET, PACKET_VNET_HDR, 1)
    port.setsockopt(SOL_PACKET, PACKET_IGNORE_OUTGOING, 1)
    port.setsockopt(socket.SOL_SOCKET, SO_RCVBUFFORCE, BUFFER)
    port.bind((name, ETH_P_ALL))
    return port


def receive(ports, frames, delay_s, over):
    while not over.is_set():
        for port in select.select(ports, [], [], POLL_S)[0]:
            frames.put((time.monotonic() + delay_s, ports[1 - ports.index(port)], port.recv(FRAME_MAX)))
    frames.put(None)


def send(frames):
    for due, port, frame in iter(frames.get, None):
        time.sleep(max(0, due - time.monotonic()))  # this is the delay itself
        with contextlib.suppress(BlockingIOError):
            port.send(frame)


@contextlib.contextmanager
def far_away(world, site, round_trip_s):
    def link(*words):
        namespaces.ip("-netns", world.switch, "link", *words)

    frames, over = queue.SimpleQueue(), threading.Event()
    with contextlib.ExitStack() as stack:
        link("add", "line", "up", "type", "veth", "peer", "name", "line-end")
        stack.callback(link, "delete", "line")
        link("set", "line-end", "master", "switch", "up")
        with namespaces.inside(f"/run/netns/{world.switch}"):
            ports = [stack.enter_context(open_port(name)) for name in (site.name, "line")]
        link("set", site.name, "nomaster")
        stack.callback(link, "set", site.name, "master", "switch")
        for work, arguments in ((receive, (ports, frames, round_trip_s / 2, over)), (send, (frames,))):
            thread = threading.Thread(target=work, args=arguments)
            thread.start()
            stack.callback(thread.join)
        stack.callback(over.set)
        yield
