"""Large submissions are converted within `limits { memory }`."""

import email
import json

from case import ADA, PASSWORDS
from support.hanging import MARK
from support.jmap_client import Client
from support.waiting_case import WaitingCase

MIB = 1 << 20
LINE = b"x" * 899


class ConversionMemory(WaitingCase):
    limits = "memory = 64M"

    def newest(self):
        imap = self.imap()
        imap.login(ADA, PASSWORDS[ADA])
        imap.select()
        return email.message_from_bytes(imap.fetch("*", "(BODY[])")[1][0][1])

    def test_a_conversion_needs_memory_but_always_gets_it_alone(self):
        lines = 11 * MIB // len(LINE)
        bare = (LINE + b"\n") * (lines - 1) + LINE + b"\r\n"
        held = self.start_submission(MARK, body=(LINE + b"\r\n") * (4 * MIB // len(LINE)))
        self.rspamd.gate.wait_for(1)
        refused = self.start_submission("bare", body=bare)
        self.assertEqual(self.start_submission("small", body=b"a\nb\r\n").getreply()[0], 250)
        self.assertEqual(refused.getreply()[0], 452)
        self.rspamd.gate.release()
        self.assertEqual(held.getreply()[0], 250)
        self.assertEqual(self.start_submission("bare", body=bare).getreply()[0], 250)
        self.assertTrue(self.newest().get_payload(decode=True) == (LINE + b"\r\n") * lines)

    def test_a_large_message_by_jmap_is_converted(self):
        body = b"y" * MIB + b"\r\n"
        client = Client(self.node)
        raw = f"From: {ADA}\r\nTo: {ADA}\r\nSubject: long\r\n\r\n".encode() + body
        blob = json.loads(client.fetch(f"/jmap/upload/{client.account}/", raw, "message/rfc822"))["blobId"]
        boxes, identities = client.calls(["Mailbox/get", {}], ["Identity/get", {}])
        drafts = next(box["id"] for box in boxes["list"] if box["role"] == "drafts")
        draft = client.call("Email/import", emails={"new": {"blobId": blob, "mailboxIds": {drafts: True}}})["created"]["new"]
        sent = client.call("EmailSubmission/set", create={
            "go": {"identityId": identities["list"][0]["id"], "emailId": draft["id"]}})
        self.assertIn("go", sent["created"])
        self.assertTrue(self.newest().get_payload(decode=True) == body)
        self.assertIn(self.newest()["Content-Transfer-Encoding"], ("quoted-printable", "base64"))
