"""What the node does by itself, and what users hand it besides SMTP and IMAP, while its disk is full."""

import contextlib
import json
import pathlib
import tempfile
import unittest

from case import ADA, BOB, message
from cluster.test_sessions import ask, login, sessions
from cluster.test_snooze import snooze, subjects, utc
from importing.test_import_host import HASH, add_mail, write
from nodes import Cluster, Member, until
from support.clock_offset import Later
from support.web_session import COOKIE, Browser
from test_disk import build_shim


class FullDisk(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        shim = build_shim(cls)
        cls.control = shim.parent / "control"
        cls.control.touch()
        cls.later = cls.enterClassContext(Later(waits=True))
        env = cls.later.env | {"LD_PRELOAD": f"{shim} {cls.later.env['LD_PRELOAD']}", "SHIM_CONTROL": str(cls.control)}
        cls.cluster = cls.enterClassContext(Cluster(
            "north", make=lambda name: Member(name, listeners=("https",), serve_env=env)))
        cls.node = cls.cluster.members[0]

    def fill(self):
        self.control.write_text("pwrite ENOSPC")
        self.addCleanup(self.control.write_text, "")

    def in_time(self, what, condition):
        """Skips the pauses between retries."""
        def check():
            self.later.go_on(5)
            return condition()
        return until(what, check)

    def test_mail_waits_in_the_maildrop_and_is_sent_once(self):
        self.fill()
        self.node.cli("sendmail", BOB, given="Subject: cron\n")
        self.assertIn("No space left", self.node.health()["maildrop"]["problem"])
        self.control.write_text("")
        self.node.stop()  # or it would wait for its next scan
        self.node.start()
        until("it arrives", lambda: self.node.names(BOB))
        until("the warning clears", lambda: "maildrop" not in self.node.health())
        self.assertEqual(list(self.node.names(BOB).values()), ["cron"])

    def test_an_audit_entry_waits_for_space(self):
        self.fill()
        self.node.cli("search", BOB, "anything", check=False)
        self.in_time("it is reported", lambda: "audit-failing" in self.node.health())
        self.control.write_text("")
        self.in_time("the warning clears", lambda: "audit-failing" not in self.node.health())
        self.assertEqual((self.node.data / "audit").read_text(), "")
        self.assertEqual(self.node.cli("audit").stdout.count(f"search {BOB}"), 1)

    def test_snoozed_mail_returns_once_there_is_space(self):
        self.node.deliver(message("later"))
        snooze(self.node, {"later": utc(self.later.ahead_s + 600)})
        self.fill()
        self.later.go_on(600)
        self.in_time("it is reported", lambda: "snooze-failing" in self.node.health())
        self.control.write_text("")
        self.in_time("it returns", lambda: "later" in subjects(self.node))
        self.assertEqual((subjects(self.node).count("later"), subjects(self.node, "Snoozed")), (1, []))

    def test_a_logout_is_recorded_once_there_is_space(self):
        kept, ended = login(self.node), login(self.node)
        until("both are listed", lambda: len(sessions(self.node)) == 2)
        cookie = ended.cookie
        self.fill()
        ended.post("/api/logout", {})
        ended.cookie = cookie
        self.in_time("a retry fails too", lambda: self.node.log().count(f"client-not-recorded user={ADA}") >= 2)
        self.assertIsNone(ask(self.node, ended))
        self.control.write_text("")
        self.in_time("it is recorded", lambda: len(sessions(self.node)) == 1)
        self.node.stop()
        self.node.start()
        self.assertEqual([bool(ask(self.node, browser)) for browser in (kept, ended)], [True, False])

    def test_a_web_import_fails_and_can_be_repeated(self):
        user, browser = self.cluster.add_user("web@example.org"), Browser(self.node)
        browser.post("/api/login", {"user": user, "password": "secret"})
        fields = {"Cookie": f"{COOKIE}={browser.cookie}", "Sec-Fetch-Site": "same-origin",
                  "Content-Type": "application/octet-stream"}

        def upload():
            with contextlib.closing(browser.connect()) as client:
                client.request("POST", "/api/import?name=old.eml&folder=Old", message("old"), fields)
                return json.loads(client.getresponse().read().splitlines()[-1])

        self.fill()
        self.assertIn("no disk space", upload()["error"])
        self.control.write_text("")
        self.in_time("it is imported", lambda: upload().get("outcome") == "done")
        self.assertEqual(list(self.node.names(user, "Old").values()), ["old"])

    def test_a_host_import_fails_and_can_be_repeated(self):
        root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="posthorn-host.")))
        write(root / "home/acme/etc/example.org/passwd", "amy:x:1001:1001::/home/acme/mail/x:/home/acme\n")
        write(root / "home/acme/etc/example.org/shadow", f"amy:{HASH}:19000::::::\n")
        write(root / "home/acme/etc/example.org/quota", "amy:1073741824\n")
        add_mail(root / "home/acme/mail/example.org/amy", "first")
        words = ("import", "cpanel", str(root / "home"))
        self.node.cli(*words)
        add_mail(root / "home/acme/mail/example.org/amy", "second")
        self.fill()
        done = self.node.cli(*words, check=False)
        self.assertEqual((done.returncode, "No space left" in done.stdout), (1, True), done)
        self.control.write_text("")
        self.in_time("it is imported", lambda: self.node.cli(*words, check=False).returncode == 0)
        self.node.users["amy@example.org"] = "old"
        self.assertEqual(sorted(self.node.names("amy@example.org").values()), ["first", "second"])


if __name__ == "__main__":
    unittest.main()
