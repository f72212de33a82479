"""A server hands out the program for laptops, and users may invite their own (docs/laptop.md)."""

import http.client
import json
import os
import pathlib
import shutil
import tempfile
import unittest

from case import ADA, BOB, CLIENT_S, PASSWORDS
from node import Node, program
from nodes import until

TARBALL = "posthorn-1.10.0+20270104.1530-x86_64.tar.gz"
CONTENT = os.urandom(300_000)


class Download(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.tree = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="posthorn-download.")))
        cls.tree.chmod(0o755)
        for folder in "bin", "share/posthorn":
            (cls.tree / folder).mkdir(parents=True)
        installed = shutil.copy(program(), cls.tree / "bin/posthorn")
        cls.node = cls.enterClassContext(Node(users=PASSWORDS, posthorn=str(installed), listeners=("http", "peers")))

    def setUp(self):
        self.folder = self.tree / "share/posthorn/download"
        self.folder.mkdir()
        self.addCleanup(shutil.rmtree, self.folder)
        (self.folder / TARBALL).write_bytes(CONTENT)

    def begin(self, path, method="GET", **fields):
        client = http.client.HTTPConnection("127.0.0.1", self.node.port["http"], timeout=CLIENT_S)
        self.addCleanup(client.close)
        client.request(method, path, headers=fields)
        return client.getresponse()

    def get(self, path, **fields):
        response = self.begin(path, **fields)
        return response.status, response.read()

    def invite(self, *words):
        address = f"127.0.0.1:{self.node.port['peers']}"
        return json.loads(self.node.cli("cluster", "invite", "--json", "--address", address, *words).stdout)

    def test_the_page_and_an_invitation_name_the_newest_tarball(self):
        for other in "posthorn-1.9.0-x86_64.tar.gz", "posthorn-2<b>-x86_64.tar.gz", "posthorn-3-x86_64.tar.gz.part":
            (self.folder / other).touch()
        status, page = self.get("/download/")
        self.assertEqual((status, page.count(b" download>")), (200, 1))
        self.assertIn(f"<a href='{TARBALL}'".encode(), page)
        self.assertIn("für Ihren Laptop".encode(), self.get("/download/", **{"Accept-Language": "de-CH"})[1])
        self.assertEqual(self.begin("/download").headers["Location"], "/download/")

        laptop, server = self.invite("--user", ADA), self.invite()
        self.assertRegex(laptop["download"], r"^https?://[^/]+/download/$")
        self.assertEqual(laptop["command"], f"tar xf {TARBALL} && posthorn/bin/posthorn setup --join {laptop['token']}")
        self.assertEqual((server["download"], server["command"]), (None, f"posthorn setup --join {server['token']}"))
        (self.folder / TARBALL.replace("x86_64", "aarch64")).touch()
        self.assertIn(TARBALL.replace("x86_64", "$(uname -m)"), self.invite("--user", ADA)["command"])

    def test_without_a_tarball_the_page_says_what_to_do(self):
        (self.folder / TARBALL).unlink()
        status, page = self.get("/download/")
        self.assertEqual((status, b"posthorn-download" in page, self.invite("--user", ADA)["download"]), (404, True, None))

    def test_a_download_that_broke_off_is_resumed(self):
        path = f"/download/{TARBALL}"
        head = self.begin(path, "HEAD").headers
        self.assertEqual((head["Content-Length"], self.get(path)), (str(len(CONTENT)), (200, CONTENT)))
        self.assertEqual(self.get(path, Range="bytes=1000-", **{"If-Range": head["ETag"]}), (206, CONTENT[1000:]))
        self.assertEqual(self.get(path, Range="bytes=5-9"), (206, CONTENT[5:10]))
        self.assertEqual(self.get(path, Range="bytes=300000-"), (416, b""))
        self.assertEqual(self.get(path, **{"If-None-Match": head["ETag"]}), (304, b""))
        (self.folder / TARBALL).write_bytes(b"another build")
        self.assertEqual(self.get(path, Range="bytes=5-", **{"If-Range": head["ETag"]}), (200, b"another build"))

    def test_only_tarballs_and_checksums_are_served(self):
        for name in "SHA256SUMS", "notes.txt":
            (self.folder / name).write_text("text")
        (self.folder / "posthorn-0-x86_64.tar.gz").mkdir()
        names = "SHA256SUMS", "notes.txt", "posthorn-0-x86_64.tar.gz", "posthorn-5-x86_64.tar.gz", "x/" + TARBALL
        self.assertEqual([self.get(f"/download/{name}")[0] for name in names], [200, 404, 404, 404, 404])

    def test_stalled_downloads_are_limited_and_end_if_their_file_is_overwritten(self):
        path = f"/download/{TARBALL}"
        os.truncate(self.folder / TARBALL, 64 << 20)
        stalled = [self.begin(path) for _ in range(32)]
        self.assertEqual(({each.status for each in stalled}, self.get(path)[0]), ({200}, 503))
        (self.folder / TARBALL).write_bytes(CONTENT)
        for each in stalled:
            self.assertRaises((http.client.IncompleteRead, ConnectionError), each.read)
        until("there is room again", lambda: self.get(path) == (200, CONTENT))

    def test_a_user_invites_a_laptop_only_where_that_is_allowed(self):
        self.invite()
        self.assertIn("own_laptops", self.node.cli("laptop", "invite", BOB, check=False).stderr)
        self.node.cli("config", "set", "own_laptops", "yes")
        self.addCleanup(self.node.cli, "config", "set", "own_laptops", "no")
        self.assertIn(TARBALL, json.loads(self.node.cli("laptop", "invite", "--json", BOB).stdout)["command"])


if __name__ == "__main__":
    unittest.main()
