"""Every protocol reads a message in parts, and reads only the pieces that it needs."""

import hashlib
import poplib
import unittest

from case import ADA, CLIENT_S, PASSWORDS
from nodes import Cluster, Member
from support.corruption import damage_objects
from support.jmap_client import Client
from support.report_mail import FILE, FILE_HEADER, INNER_FILE, INNER_HEADER, TEXT, encoded, header, report


def blob_id(content):
    return hashlib.sha1(b"blob %d\0" % len(content) + content).hexdigest()


class PartsReading(unittest.TestCase):
    def setUp(self):
        cluster = Cluster("north", make=lambda name: Member(name, listeners=("https", "pop3")))
        self.node = self.enterContext(cluster).members[0]
        with self.node.reading() as client:
            self.assertEqual(client.append("INBOX", None, None, report())[0], "OK")

    def assert_sections(self, expected):
        with self.node.reading() as client:
            for item, content in expected.items():
                kind, data = client.uid("FETCH", "1", f"({item})")
                self.assertEqual((kind, data[0][1]), ("OK", content), item)

    def pop(self):
        client = poplib.POP3("127.0.0.1", self.node.port["pop3"], timeout=CLIENT_S)
        self.addCleanup(client.close)
        client.user(ADA)
        client.pass_(PASSWORDS[ADA])
        return client

    def email(self):
        client = Client(self.node)
        found, = client.call("Email/query", filter={"body": "quarterly", "hasAttachment": True})["ids"]
        email, = client.call("Email/get", ids=[found], fetchTextBodyValues=True)["list"]
        return email, lambda blob: client.fetch(f"/jmap/download/{client.account}/{blob}/file")

    def test_all_of_it_comes_back(self):
        ranges = [(at, 65_537) for at in range(0, len(report()), 65_537)] + [(len(report()) - 1, 9)]
        self.assert_sections({f"BODY.PEEK[]<{at}.{n}>": report()[at:at + n] for at, n in ranges})
        self.assert_sections({"BODY.PEEK[]": report(), "BODY.PEEK[TEXT]": report()[len(header("report")):],
                              "BODY.PEEK[2]": encoded(FILE), "BODY.PEEK[2]<77.2>": encoded(FILE)[77:79],
                              "BINARY.PEEK[2]": FILE, "BINARY.PEEK[2]<300000.9>": FILE[-1:]})
        self.assertEqual(self.pop().retr(1)[1], report().splitlines())
        self.assertEqual(self.pop().top(1, 20)[1], report().splitlines()[:26])
        email, download = self.email()
        self.assertIn(blob_id(report()), email["id"])
        self.assertEqual(download(email["blobId"]), report())
        self.assertEqual([download(part["blobId"]) for part in email["attachments"]],
                         [FILE, INNER_HEADER + encoded(INNER_FILE)])

    def test_the_rest_is_readable_without_the_attachment(self):
        self.node.cli("checkpoint")
        self.node.stop()
        damage_objects(self.node, blob_id(FILE))
        self.node.start()
        self.assert_sections({"BODY.PEEK[HEADER]": header("report"), "BODY.PEEK[1]": TEXT, "BINARY.PEEK[1]": TEXT,
                              "BODY.PEEK[]<0.200>": report()[:200], "BODY.PEEK[2.MIME]": FILE_HEADER,
                              "BODY.PEEK[3.HEADER]": INNER_HEADER, "BINARY.PEEK[3.1]": INNER_FILE,
                              "PREVIEW": b"The quarterly figures are attached. Regards"})
        self.assertEqual(self.node.do("SEARCH", "TEXT", "quarterly", "HEADER", "X-Project", "apollo"), [b"1"])
        self.assertEqual(self.pop().top(1, 4)[1], report().splitlines()[:10])
        email, download = self.email()
        self.assertEqual(email["bodyValues"]["1"]["value"], TEXT.decode().replace("\r", ""))
        self.assertEqual(email["attachments"][0]["size"], len(FILE))
        self.assertEqual(download(email["textBody"][0]["blobId"]), TEXT)
        with self.node.reading() as client:
            self.assertEqual(client.uid("FETCH", "1", "(BODY.PEEK[2])")[0], "NO")
