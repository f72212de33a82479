"""A user's own import and export: /api/import and /api/export."""

import base64
import bz2
import contextlib
import gzip
import http.client
import io
import json
import lzma
import random
import tarfile
import unittest
import urllib.parse
import zipfile

from case import message
from nodes import Cluster, until
from support.jmap_client import Client, node_with_https
from support.web_session import COOKIE, Browser

MBOX = (b"From a@example.net Thu Nov 29 22:33:52 2001\nFrom: a@example.net\nSubject: one\nStatus: RO\nX-Status: F\n"
        b"X-Keywords: work\n\n>From here on.\n\n"
        b"From b@example.net Fri Nov 30 08:00:00 2001\nFrom: b@example.net\nSubject: two\n\nHello.\n")


def zipped(files, method=zipfile.ZIP_DEFLATED):
    archive = io.BytesIO()
    with zipfile.ZipFile(archive, "w", method) as writer:
        for name, content in files.items():
            writer.writestr(name, content)
    return archive.getvalue()


def tarred(files):
    archive = io.BytesIO()
    with tarfile.open(fileobj=archive, mode="w") as writer:
        for name, content in files.items():
            member = tarfile.TarInfo(name)
            member.size = len(content)
            writer.addfile(member, io.BytesIO(content))
    return archive.getvalue()


def counts(result):
    return result["outcome"], result["imported"], result["duplicates"], result["removed"]


class User:
    def __init__(self, cluster, name):
        self.node, self.name = cluster.members[0], cluster.add_user(f"{name}@example.org")
        self.browser = Browser(self.node)
        self.browser.post("/api/login", {"user": self.name, "password": "secret"})

    def request(self, method, path, body=None, **fields):
        """Returns the connection to read the response from."""
        client = self.browser.connect()
        client.request(method, path, body, {"Cookie": f"{COOKIE}={self.browser.cookie}", "Sec-Fetch-Site": "same-origin",
                                            "Content-Type": "application/octet-stream"} |
                       {name.replace("_", "-"): value for name, value in fields.items()})
        return client

    def fetch(self, *request, **fields):
        """Returns the response and its body.  A slot is released only after its response, so 429 is retried."""
        def attempt():
            with contextlib.closing(self.request(*request, **fields)) as client:
                response = client.getresponse()
                outcome[:] = response, response.read()
            return response.status != 429

        outcome = []
        until("the request is admitted", attempt)
        return outcome

    def upload(self, content, name, folder=""):
        query = urllib.parse.urlencode({"name": name, "folder": folder}, quote_via=urllib.parse.quote)
        return json.loads(self.fetch("POST", f"/api/import?{query}", content)[1].splitlines()[-1])

    def mail(self):
        """Returns what import and export must keep."""
        client = Client(self.node, self.name, "secret")
        folders = {folder["id"]: folder["name"] for folder in client.call("Mailbox/get")["list"]}
        emails = client.call("Email/get", ids=client.call("Email/query")["ids"],
                             properties=["subject", "mailboxIds", "keywords", "receivedAt", "preview"])["list"]
        return sorted((email["subject"], folders[folder], sorted(email["keywords"]), email["receivedAt"], email["preview"])
                      for email in emails for folder in email["mailboxIds"])


class Transfer(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.cluster = cls.enterClassContext(Cluster("north", make=node_with_https))
        cls.node = cls.cluster.members[0]

    def setUp(self):
        self.user = User(self.cluster, self.id().rsplit(".", 1)[1].removeprefix("test_")[:30])

    def test_an_mbox_keeps_dates_and_flags_and_comes_once(self):
        user = self.user
        self.assertEqual(counts(user.upload(MBOX, "old.mbox", "Old")), ("done", 2, 0, 0))
        self.assertEqual(user.mail(), [("one", "Old", ["$flagged", "$seen", "work"], "2001-11-29T22:33:52Z", "From here on."),
                                       ("two", "Old", [], "2001-11-30T08:00:00Z", "Hello.")])
        for name, content in (("copy", MBOX), ("crlf", MBOX.replace(b"\n", b"\r\n")), ("old.gz", gzip.compress(MBOX)),
                              ("utf-16", MBOX.decode().encode("utf-16"))):
            with self.subTest(name):
                self.assertEqual(counts(user.upload(content, name, "Old")), ("done", 0, 2, 0))
        self.node.do("MOVE", str(self.node.uid_of("one", user.name, "Old")), "INBOX", user=user.name, mailbox="Old")
        self.assertEqual(counts(user.upload(MBOX, "old.mbox", "Old")), ("done", 0, 1, 1))
        with self.node.reading(user.name) as client:
            client.delete("Old")
        self.assertEqual(counts(user.upload(MBOX, "old.mbox", "Old")), ("done", 2, 0, 0))

    def test_messages_come_alone_or_in_an_archive(self):
        self.assertEqual(counts(self.user.upload(b"\xef\xbb\xbf" + message("one"), "One.EML")), ("done", 1, 0, 0))
        result = self.user.upload(zipped({"1.eml": message("one"), "ü.eml": b"\x89PNG\r\n",
                                          "2.eml": b"From x Thu Nov 29 22:33:52 2001\r\n" + message("two")}), "a.zip", "INBOX")
        self.assertEqual((counts(result), result["errors"]),
                         (("done", 1, 1, 0), ["ü.eml is not a message: it does not begin with a header"]))
        self.assertEqual(sorted(self.node.names(self.user.name).values()), ["one", "two"])

    def test_other_files_are_refused(self):
        secret = self.node.folder / "secret.mbox"
        secret.write_bytes(MBOX)
        for name, content in (("empty", b""), ("a.pdf", b"%PDF-1.7\n"), ("a.docx", zipped({"word/document.xml": "<w/>"})),
                              (str(secret), b"text\n")):
            with self.subTest(name):
                self.assertEqual(counts(self.user.upload(content, name, "New")), ("not-mail", 0, 0, 0))
        self.assertIn("truncated", self.user.upload(zipped({"a": MBOX})[:-30], "a.zip")["error"])
        self.assertEqual(self.user.upload(zipped({"a/" * 3000 + "b": MBOX}), "a.zip")["outcome"], "too-large")
        self.assertEqual(self.user.mail(), [])

    def test_unpacking_takes_bounded_memory(self):
        for name, content in (("a.xz", lzma.compress(MBOX, preset=0)), ("a.bz2", bz2.compress(MBOX)),
                              ("a.zip", zipped({"a": MBOX}, zipfile.ZIP_LZMA))):
            with self.subTest(name):
                self.assertIn("unsupported compression method", self.user.upload(content, name)["error"])
        self.assertEqual(self.user.upload(gzip.compress(lzma.compress(MBOX, preset=0)), "a.xz.gz")["outcome"], "not-mail")
        long_directory = io.BytesIO()
        with zipfile.ZipFile(long_directory, "w") as writer:
            for n in range(300):
                member = zipfile.ZipInfo(f"{n}.mbox")
                member.comment = b"x" * 60000
                writer.writestr(member, MBOX)
        self.assertEqual(self.user.upload(long_directory.getvalue(), "a.zip")["outcome"], "too-large")
        self.assertEqual(self.user.mail(), [])

    def test_large_files_in_an_archive_are_skipped(self):
        files = {"film.mp4": bytes(17 << 20), "a.mbox": MBOX}
        for name, content in (("a.tar", tarred(files)), ("a.tgz", gzip.compress(tarred(files), 1)),
                              ("a.zip", zipped(files, zipfile.ZIP_STORED))):
            with self.subTest(name):
                self.assertEqual(counts(self.user.upload(content, name, name)), ("done", 2, 0, 0))

    def test_a_session_that_ends_during_the_upload_imports_nothing(self):
        request = self.user.request("POST", "/api/import?folder=INBOX", Content_Length=str(len(MBOX)), Expect="100-continue")
        with contextlib.closing(request) as client:
            admitted = b""
            while not admitted.endswith(b"\r\n\r\n"):
                admitted += client.sock.recv(1) or self.fail(admitted)
            self.assertIn(b" 100 ", admitted)
            self.user.browser.post("/api/logout", {})
            client.send(MBOX)
            self.assertEqual(client.getresponse().status, 401)
        self.assertEqual(self.user.mail(), [])

    def test_an_unused_account_exports_an_empty_archive(self):
        response, archive = self.user.fetch("GET", "/api/export")
        self.assertEqual((response.status, zipfile.ZipFile(io.BytesIO(archive)).namelist()), (200, []))

    def test_the_quota_applies(self):
        self.node.cli("user", "set", self.user.name, "--messages", "1")
        self.assertEqual(counts(self.user.upload(MBOX, "old.mbox", "INBOX")), ("over-quota", 0, 0, 0))
        self.node.cli("user", "set", self.user.name, "--messages", "2")
        self.assertEqual(counts(self.user.upload(MBOX, "old.mbox", "INBOX")), ("done", 2, 0, 0))
        self.assertEqual(counts(self.user.upload(MBOX, "old.mbox", "INBOX")), ("done", 0, 2, 0))

    def test_an_export_can_be_imported(self):
        self.node.deliver(message("new"), user=self.user.name)
        self.user.upload(MBOX, "old.mbox", "Büro/2001")
        response, archive = self.user.fetch("GET", "/api/export")
        self.assertRegex(response.getheader("Content-Disposition"),
                         rf'^attachment; filename="mail-{self.user.name}-\d{{4}}-\d\d-\d\d\.zip"$')
        files = zipfile.ZipFile(io.BytesIO(archive))
        self.assertEqual({file.filename for file in files.infolist() if files.read(file)}, {"INBOX", "Büro.sbd/2001"})
        self.assertEqual(counts(self.user.upload(archive, "mail.zip")), ("done", 0, 3, 0))
        other = User(self.cluster, "heir")
        self.assertEqual(counts(other.upload(archive, "mail.zip")), ("done", 3, 0, 0))
        self.assertEqual(other.mail(), self.user.mail())

    def test_a_round_trip_is_exact(self):
        sent = [b"From a@example.net Thu Nov 29 22:33:52 2001\r\nSubject: envelope\r\n\r\nFrom here\r\n>From there\r\n",
                b"Subject: header\r\nFrom : a@example.net\r\n>From b\r\n\r\nHello.\r\n\r\n\r\n",
                b"Subject: metadata\r\nStatus: RO\r\nContent-Length: 3\r\nX-Keywords: a\r\n b\r\nX-Mozilla-Status: 0008\r\n"
                b"X-Posthorn-Original-Status: O\r\nX-Posthorn-Shape: lf\r\n\r\nX-Posthorn-Original-Text\r\n",
                b"Subject: unterminated\r\n\r\nHello.", b"Subject: lf\n\nHello.\n", b"Subject: empty body\r\n\r\n",
                b"Subject: header only\r\n", b"Subject: one line"]
        client = Client(self.node, self.user.name, "secret")
        inbox = client.call("Mailbox/query", filter={"role": "inbox"})["ids"][0]
        for content in sent:
            blob = json.loads(client.fetch(f"/jmap/upload/{client.account}/", content, "message/rfc822"))["blobId"]
            client.call("Email/import", emails={"k": {"blobId": blob, "mailboxIds": {inbox: True}}})
        archive, other = self.user.fetch("GET", "/api/export")[1], User(self.cluster, "copy")
        self.assertEqual(counts(other.upload(archive, "mail.zip")), ("done", len(sent), 0, 0))
        client = Client(self.node, other.name, "secret")
        self.assertCountEqual([client.fetch(f"/jmap/download/{client.account}/{blob}/mail")
                               for blob in client.call("Email/query")["ids"]], sent)
        self.assertEqual(other.mail(), self.user.mail())
        self.assertEqual(counts(self.user.upload(archive, "mail.zip")), ("done", 0, len(sent), 0))

    def test_only_the_users_own_page_may_ask(self):
        for request in ("GET", "/api/export"), ("POST", "/api/import", MBOX):
            self.assertEqual(self.user.fetch(*request, Cookie="")[0].status, 401)
            self.assertEqual(self.user.fetch(*request, Sec_Fetch_Site="cross-site")[0].status, 403)
        self.assertEqual(self.user.fetch("POST", "/api/import", MBOX, Content_Type="text/plain")[0].status, 403)
        self.assertEqual(self.user.mail(), [])
        self.assertEqual(self.user.fetch("HEAD", "/api/export")[0].status, 200)

    def test_an_export_waits_for_its_reader(self):
        """The archive exceeds the socket buffers, so an export that is not read keeps its slot."""
        noise = base64.encodebytes(random.Random(1).randbytes(1 << 20))
        mbox = b"".join(b"From x Thu Nov 29 22:33:52 2001\nSubject: %d\n\n%s\n" % (n, noise) for n in range(16))
        self.assertEqual(counts(self.user.upload(mbox, "large", "INBOX")), ("done", 16, 0, 0))
        waiting = []

        def start():
            client = self.enterContext(contextlib.closing(self.user.request("GET", "/api/export")))
            response = client.getresponse()
            if response.status == 200:
                waiting.append((client, response))
            return response.status

        until("two exports wait", lambda: start() and len(waiting) == 2)
        self.assertEqual(start(), 429)
        waiting[0][1].close()
        waiting[0][0].close()
        until("the abandoned export has ended", lambda: start() == 200)
        self.assertEqual(zipfile.ZipFile(io.BytesIO(waiting[1][1].read())).read("INBOX").count(noise), 16)
        self.node.stop()
        self.addCleanup(self.node.start)
        with self.assertRaises((http.client.IncompleteRead, OSError)):
            waiting[2][1].read()
