"""Older mail in a bucket whose server, or a proxy in front of it, answers differently from Amazon's."""

import re
import unittest

from case import ADA
from nodes import Cluster, until
from support.attachments import bodies
from support.bucket_case import await_index, restart, settle
from support.plaintext import marked_message
from support.s3_servers import BUCKET, FaultyS3, Response, document


class Gateway(FaultyS3):
    """Answers a ranged request with `range_status`; with None, it sends the whole file."""

    range_status = 206

    def serve(self, method, url, body, stored):
        if url.endswith("?versioning="):
            return Response(body=document("VersioningConfiguration", ""))
        return super().serve(method, url, body, stored)

    def give(self, octets):
        asked = re.fullmatch(r"bytes=(\d+)-(\d+)", self.headers.get("Range", ""))
        if not asked or not self.range_status:
            return Response(body=octets)
        first, last = map(int, asked.groups())
        return Response(self.range_status, octets[first:last + 1], {"Content-Range": f"bytes {first}-{last}/{len(octets)}"})


class Gateways(unittest.TestCase):
    def setUp(self):
        self.server = self.enterContext(Gateway())
        [self.node] = self.enterContext(Cluster("north")).members
        self.sent = [marked_message(f"old {n}", ADA, size=50000) for n in range(8)]  # more than one request reads
        with self.node.imap() as client:
            for octets in self.sent:
                client.append("INBOX", None, None, octets)
        await_index(self.node)
        self.node.cli("bucket", "init", f"s3://{BUCKET}", "--endpoint", self.server.endpoint, "--cache", "0",
                      "--password-stdin", given="KEY:secret\n")
        until("the mail has outlines", lambda: "outlines-complete" in self.node.log())
        self.assertEqual(settle(self.node)["objects"], len(self.sent))

    def test_a_range_may_come_with_200_or_be_ignored(self):
        for self.server.range_status in 200, None:
            restart(self.node)
            self.assertTrue(bodies(self.node) == self.sent)
            self.node.cli("bucket", "check")
