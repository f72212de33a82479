"""Mail from another server, which a node recognises when it is retried; and tests that are retried."""

import base64
import contextlib
import email.utils
import functools
import random
import smtplib
import time

from case import ADA

LARGE = 200_000  # bytes: such a body is a piece of its own


def relayed(subject, size=3000, age_s=0):
    body = base64.encodebytes(random.Random(subject).randbytes(size)).replace(b"\n", b"\r\n")
    return (f"Received: by mx.example.net; {email.utils.formatdate(time.time() - age_s)}\r\nFrom: {ADA}\r\n"
            f"Subject: {subject}\r\nMessage-ID: <{subject}@example.net>\r\n\r\n").encode() + body


def bring(node, octets, user=ADA):
    with smtplib.SMTP("127.0.0.1", node.port["smtp"], local_hostname="mx.example.net") as client:
        assert not client.sendmail("eve@example.net", [user], octets)


class Late(AssertionError):
    """The acknowledgement was logged as late, and so promises no second copy."""


def repeated_if_late(test):
    """On a busy machine, a peer may be silent for longer than the second that an acknowledgement waits."""
    @functools.wraps(test)
    def run(self):
        for _ in range(3):
            with contextlib.suppress(Late):
                return test(self)
            self.doCleanups()
            self.setUp()
        return test(self)

    return run
