"""A node whose older mail is in a real S3 server, behind a proxy that can be cut or stalled."""

import json
import re
import subprocess
import unittest
import uuid

from case import ADA
from nodes import Cluster, Member, until
from proxy import Proxy
from support.attachments import bodies
from support.plaintext import find_markers, marked_message, marker
from support.s3_servers import BUCKET, Garage

SMALL_PACKS = "pack_size = 512K\n"


class RequestProxy(Proxy):
    """Records the requests' first lines.  With `stalls_at`, it stalls once a request begins with those bytes."""

    def __init__(self, target_port):
        self.requests, self.stalls_at = [], None
        super().__init__(target_port)

    def hear(self, data, way):
        if way == 0 and (line := re.match(rb"[A-Z]+ /\S+", data)):
            self.requests.append(line[0].decode())
            if self.stalls_at and data.startswith(self.stalls_at):
                self.stalls_at = None
                self.stall()


def bucket_status(node):
    return json.loads(node.cli("bucket", "status", "--json", check=False).stdout)


def await_state(node, state):
    until(lambda: f"the bucket is {state}: {bucket_status(node)}", lambda: bucket_status(node)["state"] == state)
    return bucket_status(node)


def settle(node):
    """Waits until the mail beyond the cache is in the bucket."""
    node.cli("checkpoint")
    return await_state(node, "idle")


def await_index(node):
    def is_complete():
        counts = json.loads(node.cli("status", "--json", check=False).stdout)["search_index"]
        return counts["indexed"] == counts["messages"] >= len(node.do("SEARCH", "ALL")[0].split())

    until("all mail is indexed", is_complete)


def restart(node):
    """Also empties the node's memory of what it has read from the bucket."""
    assert node.stop() == 0, node.last_lines()
    node.start()


def purge(node, name):
    node.cli("purge", ADA, "INBOX", str(node.uid_of(marker(name, "subject"))))


class BucketCase(unittest.TestCase):
    server_kind = Garage

    @classmethod
    def setUpClass(cls):
        cls.server = cls.enterClassContext(cls.server_kind())

    def setUp(self):
        self.proxy = self.enterContext(RequestProxy(self.server.ports[0]))
        self.prefix = uuid.uuid4().hex
        self.address = f"s3://{BUCKET}/{self.prefix}"
        self.keys = []

    def start(self, *names, settings="", **more):
        """Returns the first node of a new cluster."""
        self.cluster = self.enterContext(
            Cluster("north", *names, make=lambda name: Member(name, settings=SMALL_PACKS + settings, **more)))
        return self.cluster.members[0]

    def init(self, node, cache="0", address=None, credentials=None, check=True):
        done = node.cli("bucket", "init", address or self.address, "--endpoint", f"http://127.0.0.1:{self.proxy.port}",
                        "--region", self.server.region, "--cache", cache, "--password-stdin",
                        given=credentials or ":".join(self.server.key) + "\n", check=check)
        if done.returncode == 0:
            self.keys.append(json.loads((node.data / "bucket").read_text())["key"])
        return done

    def fill(self, node, n=12, user=ADA, name="old"):
        """Appends "old 0" and so on, each a day after the last; every third is stored in parts."""
        sent = [marked_message(f"{name} {i}", user, size=150000 if i % 3 == 2 else 30000) for i in range(n)]
        with node.imap(user) as client:
            for i, message in enumerate(sent):
                self.assertEqual(client.append("INBOX", None, 1600000000 + 86400 * i, message)[0], "OK")
        return sent

    def start_cold(self, *names, **more):
        """Returns a node with all bodies in the bucket, and its messages."""
        node = self.start(*names, **more)
        sent = self.fill(node)
        self.cluster.settle(messages=len(sent))
        self.init(node)
        self.assertEqual(settle(node)["objects"], len(sent))
        return node, sent

    def assert_has(self, node, sent, user=ADA):
        found = bodies(node, user)
        self.assertTrue(found == sent, f"{len(found)} messages, not these {len(sent)}")

    def files(self):
        return [f"{BUCKET}/{name}" for name in self.server.names(self.prefix)]

    def download(self, name):
        path = self.server.folder / "download"
        self.assertIsNotNone(self.server.request("GET", name, "--output", path))
        return path.read_bytes()

    def upload(self, name, content):
        path = self.server.folder / "upload"
        path.write_bytes(content)
        self.assertIsNotNone(self.server.request("PUT", name, "--upload-file", path))

    def decrypt(self, name):
        keys = self.server.folder / "age-keys"
        keys.write_text("\n".join(self.keys) + "\n")
        return subprocess.run(["age", "--decrypt", "--identity", keys], input=self.download(name), capture_output=True,
                              check=True).stdout

    def in_bucket(self, *names):
        """Returns those of the messages of which the key finds any text in the bucket."""
        return {name for name, _ in find_markers(((file, self.decrypt(file)) for file in self.files()), names)}
