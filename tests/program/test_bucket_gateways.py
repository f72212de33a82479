"""Older mail in a bucket whose server, or a proxy in front of it, answers differently from Amazon's."""

import re
import unittest

from case import ADA
from nodes import Cluster, until
from support.attachments import bodies
from support.bucket_case import await_index, await_state, bucket_status, restart, settle
from support.plaintext import marked_message
from support.s3_servers import BUCKET, FaultyS3, Response, document, error

NO_ROUTE = Response(404, "404 page not found\n")  # from a proxy whose server is down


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

    def test_a_404_from_a_proxy_is_an_outage_and_no_damage(self):
        for fault in lambda *_: NO_ROUTE, lambda _, url, __: NO_ROUTE if url.endswith(".age") else None:
            self.server.fault = fault
            restart(self.node)
            self.assertRaisesRegex(AssertionError, "UNAVAILABLE", self.node.do, "FETCH", "1", "BODY.PEEK[]")
            self.assertEqual(bucket_status(self.node)["damaged_objects"], 0)
        self.server.fault = lambda *_: None
        await_state(self.node, "idle")
        self.assertTrue(bodies(self.node) == self.sent)

    def test_a_file_that_is_gone_is_damage(self):
        restart(self.node)
        self.node.cli("fsck")
        self.server.files.clear()
        self.assertRaisesRegex(AssertionError, "CORRUPTION", self.node.do, "FETCH", "1", "BODY.PEEK[]")

    def test_a_purge_does_not_take_a_404_from_a_proxy_for_a_deletion(self):
        old = set(self.server.files)
        self.server.fault = lambda method, url, _: NO_ROUTE if method == "HEAD" and url in old else None
        self.node.cli("purge", ADA, "INBOX", "1")
        until("the node has tried to delete the pack", lambda: re.search("bucket-deleted|bucket-failed", self.node.log()))
        self.assertNotIn("bucket-deleted", self.node.log())
        self.server.fault = lambda *_: None
        until("the purge is done", lambda: " purged " in self.node.log())
        self.assertEqual(old & set(self.server.files), set())

    def test_a_purge_ends_while_uploads_are_refused(self):
        old = set(self.server.files)
        self.server.fault = lambda method, *_: error(403, "AccessDenied", "quota is reached") if method == "PUT" else None
        self.node.deliver(marked_message("new", ADA, size=50000))
        self.node.cli("checkpoint")
        await_state(self.node, "failing")
        self.node.cli("purge", ADA, "INBOX", "1")
        until("the purge is done", lambda: " purged " in self.node.log(), 120)
        self.assertEqual(old & set(self.server.files), set())
        self.assertTrue(bodies(self.node)[:-1] == self.sent[1:])
