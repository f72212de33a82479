"""A full disk has no space for the temporary files of HTTP: long bodies stay in memory, and mail can still be read."""

import base64
import contextlib
import http.client
import json
import random
import ssl

from case import ADA, CLIENT_S, PASSWORDS, message
from test_disk import MountedDisk


class FullDiskDownloads(MountedDisk):
    SIZE_MB = 80
    listeners = ("https",)

    @classmethod
    def setUpClass(cls):
        cls.make_mount_point()
        cls.mounted("-t", "tmpfs", "-o", f"size={cls.SIZE_MB}m,mode=0755", "posthorn")
        cls.start_node()

    def ask(self, path, body=None):
        client = http.client.HTTPSConnection("127.0.0.1", self.node.port["https"], timeout=CLIENT_S,
                                             context=ssl._create_unverified_context())
        self.addCleanup(client.close)
        login = base64.b64encode(f"{ADA}:{PASSWORDS[ADA]}".encode()).decode()
        client.request("POST" if body else "GET", path, body, {"Authorization": f"Basic {login}"})
        return client.getresponse()

    def test_long_requests_and_downloads_pass(self):
        sent = message("long", base64.encodebytes(random.randbytes(1 << 20)).decode().replace("\n", "\r\n"))
        self.deliver(sent)
        with contextlib.suppress(OSError), open(self.mount / "filler", "wb", buffering=0) as filler:
            while filler.write(bytes(1 << 20)):
                pass
        (account,) = json.load(self.ask("/.well-known/jmap"))["accounts"]
        request = {"using": ["urn:ietf:params:jmap:core", "urn:ietf:params:jmap:mail"],
                   "methodCalls": [["Email/query", {"accountId": account}, "0"], ["Core/echo", {"text": "x" * 500_000}, "1"]]}
        found, echoed = json.load(self.ask("/jmap/api", json.dumps(request)))["methodResponses"]
        self.assertEqual(echoed[1], {"text": "x" * 500_000})
        self.assert_delivered(self.ask(f"/jmap/download/{account}/{found[1]['ids'][0]}/mail").read(), sent)
        self.assertNotIn("spool-failed", self.node.log())
