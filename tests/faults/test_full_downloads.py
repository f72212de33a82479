"""A full disk has no space for the temporary files of HTTP: long bodies stay in memory, and mail can still be read.
An import is refused, and a DMARC report is treated as ordinary mail."""

import base64
import contextlib
import http.client
import json
import os
import random
import smtplib
import ssl
import subprocess

from case import ADA, BOB, CLIENT_S, PASSWORDS, message
from nodes import until
from support.aggregate_reports import POSTMASTER, dmarc_xml, record, report_mail
from support.sealed_logins import browser_login, by_jmap, imap_login
from support.sealing import seal
from support.web_session import COOKIE, Browser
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

    def fill(self):
        self.addCleanup((self.mount / "filler").unlink, missing_ok=True)
        with contextlib.suppress(OSError), open(self.mount / "filler", "wb", buffering=0) as filler:
            while filler.write(bytes(1 << 20)):
                pass

    def fill_until_refused(self):
        """The journal has allocated space ahead, which small messages alone would take minutes to use up."""
        def refuses(size):
            body = base64.encodebytes(random.randbytes(size)).decode().replace("\n", "\r\n")
            return self.try_delivery(message("during", body))[0] != 250

        self.fill()
        # 3,000 large messages exceed the disk.  until() would pause too long between them.
        self.assertTrue(any(refuses(30_000) and refuses(10) for _ in range(3000)))

    def test_web_import_fails_whole_and_can_be_repeated(self):
        browser = Browser(self.node)
        browser.post("/api/login", {"user": ADA, "password": PASSWORDS[ADA]})

        def upload(folder, mbox):
            with contextlib.closing(browser.connect()) as client:
                client.request("POST", f"/api/import?name=old.mbox&folder={folder}", mbox,
                               {"Cookie": f"{COOKIE}={browser.cookie}", "Content-Type": "application/octet-stream"})
                return json.loads(client.getresponse().read().splitlines()[-1])

        files = {folder: b"".join(b"From x Thu Nov 29 22:33:52 2001\nSubject: %d\n\n%s\n"
                                  % (n, base64.encodebytes(random.randbytes(size))) for n in range(3))
                 for folder, size in (("Small", 100), ("Large", 400_000))}
        until("the node accepts mail", lambda: self.try_delivery(message("before"))[0] == 250)
        self.fill_until_refused()
        filler = self.mount / "filler"
        for freed in 0, 2 << 20:  # then the upload would fit, but only in the reserve
            os.truncate(filler, filler.stat().st_size - freed)
            for folder, mbox in files.items():
                result = upload(folder, mbox)
                self.assertRegex(result["error"], "(?i)disk|space")
                self.assertEqual(self.imap().select(folder)[0], "NO")
        filler.unlink()
        # The mail that has filled the journal can leave this small disk short of space, and then it takes no upload.
        subprocess.run(["mount", "-o", f"remount,size={5 * self.SIZE_MB}m", self.mount], check=True)
        self.deliver_until_taken(message("after"))
        for folder, mbox in files.items():
            result = upload(folder, mbox)
            self.assertEqual((result["outcome"], result["imported"], result["duplicates"]), ("done", 3, 0))
            self.assertEqual(self.imap().select(folder), ("OK", [b"3"]))

    def test_a_sealed_user_logs_in_and_deletes_mail(self):
        until("the node accepts mail", lambda: self.try_delivery(message("before"))[0] == 250)
        seal(self.node, BOB, PASSWORDS[BOB])
        with smtplib.LMTP("127.0.0.1", self.node.port["lmtp"], local_hostname="client.example") as lmtp:
            lmtp.sendmail("", [BOB], message("sealed"))
        self.fill_until_refused()
        browser = browser_login(self.node, BOB, PASSWORDS[BOB])
        self.assertEqual(by_jmap(browser), ["sealed"])
        with imap_login(self.node, BOB, PASSWORDS[BOB]) as client:
            client.select()
            client.store("1", "+FLAGS", r"(\Deleted)")
            client.expunge()
        self.assertEqual(by_jmap(browser), [])

    def test_a_report_is_not_written_to_the_reserve(self):
        report = report_mail(dmarc_xml(record("203.0.113.1", 7)))

        def send():
            with smtplib.LMTP("127.0.0.1", self.node.port["lmtp"], local_hostname="client.example") as client:
                client.sendmail("", [POSTMASTER], report)

        def stored():
            return [row["count"] for row in json.loads(self.node.cli("reports", "--json").stdout)["dmarc"]]

        until("the node accepts mail", lambda: self.try_delivery(message("before"))[0] == 250)
        self.fill_until_refused()
        try:
            send()  # accepted as ordinary mail if a collection frees journal space meanwhile
            client = self.imap()
            self.select(client)
            self.assert_delivered(self.stored(client, self.uids(client, "ALL")[-1]), report)
        except smtplib.SMTPDataError as refused:
            self.assertEqual(refused.smtp_code, 452)
        self.assertEqual(stored(), [])
        (self.mount / "filler").unlink()
        self.deliver_until_taken(message("after"))
        send()
        self.assertEqual(stored(), [7])

    def test_long_requests_and_downloads_pass(self):
        sent = message("long", base64.encodebytes(random.randbytes(1 << 20)).decode().replace("\n", "\r\n"))
        self.deliver_until_taken(sent)
        self.fill()
        (account,) = json.load(self.ask("/.well-known/jmap"))["accounts"]
        request = {"using": ["urn:ietf:params:jmap:core", "urn:ietf:params:jmap:mail"],
                   "methodCalls": [["Email/query", {"accountId": account}, "0"], ["Core/echo", {"text": "x" * 500_000}, "1"]]}
        found, echoed = json.load(self.ask("/jmap/api", json.dumps(request)))["methodResponses"]
        self.assertEqual(echoed[1], {"text": "x" * 500_000})
        self.assert_delivered(self.ask(f"/jmap/download/{account}/{found[1]['ids'][0]}/mail").read(), sent)
        self.assertNotIn("spool-failed", self.node.log())
