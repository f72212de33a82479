"""A server is 150 ms away from the others, while users at both ends send each other large attachments."""

import socket
import time

import archive
from days import in_step, mail_goes_on, queues_empty, wait_until_well
from distance import far_away
from writing import write

ROUND_TRIP_S = 0.15
ATTACHMENT_LEN = 20 << 20  # as it is sent


def time_to_connect(one, other):
    began = time.monotonic()
    with one.inside(), socket.create_connection((other.address, 143)):
        return time.monotonic() - began


def text_of(world, person, site, message_id):
    with world.imap(person, site) as client:
        client.select("INBOX", readonly=True)
        (number,) = client.search(None, "HEADER", "Message-ID", f'"{message_id}"')[1][0].split()
        return client.fetch(number, "(BODY.PEEK[TEXT])")[1][0][1].decode()


def live(world):
    people = world.owner, world.traveller, world.sealed
    with far_away(world, world.south, ROUND_TRIP_S):
        assert time_to_connect(world.north, world.south) >= ROUND_TRIP_S
        for here, there in ((world.south, world.north), (world.north, world.south)):
            text = archive.noise(here.name, ATTACHMENT_LEN * 3 // 4)
            with mail_goes_on(world, there):
                message_id = write(world, world.owner, people, f"a film from {here.name}", here, text)
                queues_empty(here)
            for person in people:
                in_step(world, person, here, there)
                assert text_of(world, person, there, message_id).split() == text.split(), f"{person} has another text"
            discard(world, people, message_id)
        wait_until_well(*world.servers)


def discard(world, people, message_id):
    """Otherwise each mail client would download it."""
    for person in people:
        with world.imap(person) as client:
            client.select("INBOX")
            client.store(client.search(None, "HEADER", "Message-ID", f'"{message_id}"')[1][0], "+FLAGS.SILENT", "\\Deleted")
            client.expunge()
        world.ledger.deleted(message_id, person)
