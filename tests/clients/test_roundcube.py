"""Roundcube, driven over HTTP like a browser: server-side sorting and threading, searches, moving, deleting and sending mail,
and updates."""

import pathlib
import re
import unittest

from case import ADA, PASSWORDS, NodeCase, message
from support.imap_tap import Overheard
from support.roundcube import CONFIG, SITE, served

FILTERS = pathlib.Path("/usr/share/roundcube/plugins/managesieve")


@unittest.skipUnless(SITE.exists(), "roundcube is not installed")
class Roundcube(NodeCase):
    listeners = ("submission", "sieve")

    def setUp(self):
        folder = pathlib.Path(self.node.folder) / self.id()
        folder.mkdir()
        self.wire = self.enterContext(Overheard(self.node.port["imap"]))
        settings = CONFIG.format(folder=folder, imap=f"127.0.0.1:{self.wire.port}",
                                 submission=f"127.0.0.1:{self.node.port['submission']}",
                                 plugins="'managesieve'" if FILTERS.exists() else "", sieve=self.node.port["sieve"])
        self.browser = self.enterContext(served(folder, settings))

    def test_a_day_with_webmail(self):
        reply = message("Re: bells").replace(b"Message-ID:", b"In-Reply-To: <bells@example.net>\r\nMessage-ID:")
        for octets in (message("bells"), message("Cymbals", "Grüße\r\n"), message("anvils"), reply, message("drums")):
            self.deliver(octets)
        self.assertIn('"request_token"', self.browser.log_in(ADA, PASSWORDS[ADA]))
        self.read_in_order()
        self.file_and_delete()
        self.deliver(message("news"))
        news, _ = self.browser.ask("refresh", {"_list": 1, "_mbox": "INBOX"})
        self.assertIn("news", [columns["subject"] for _, columns, _ in news])
        self.send()

    def read_in_order(self):
        browser = self.browser
        browser.set_list_options(mbox="INBOX", sort="subject_ASC")
        self.assertEqual(browser.subjects("list", mbox="INBOX"), ["anvils", "bells", "Re: bells", "Cymbals", "drums"])
        browser.set_list_options(mbox="INBOX", sort="subject_DESC")
        self.assertEqual(browser.subjects("list", mbox="INBOX")[:2], ["drums", "Cymbals"])
        browser.set_list_options(mbox="INBOX", threads=1)
        rows, _ = browser.ask("list", mbox="INBOX")
        self.assertEqual([columns["subject"] for _, columns, flags in rows if flags.get("depth")], ["Re: bells"])
        self.assertLessEqual({"UID SORT", "UID THREAD"}, self.wire.commands())
        browser.set_list_options(mbox="INBOX", threads=0)
        self.assertEqual(browser.subjects("search", mbox="INBOX", q="grüße", headers="text"), ["Cymbals"])

    def file_and_delete(self):
        browser = self.browser
        uids = {columns["subject"]: uid for uid, columns, _ in browser.ask("list", mbox="INBOX")[0]}
        self.assertIn("Grüße", browser.open({"_task": "mail", "_action": "show", "_mbox": "INBOX", "_uid": uids["Cymbals"]}))
        browser.ask("mark", {"_uid": uids["bells"], "_mbox": "INBOX", "_flag": "flagged"})
        for subject, mailbox in (("anvils", "Drafts"), ("drums", "Trash")):
            browser.ask("move", {"_uid": uids[subject], "_mbox": "INBOX", "_target_mbox": mailbox})
            self.assertEqual(browser.subjects("list", mbox=mailbox), [subject])
        uid = browser.ask("list", mbox="Trash")[0][0][0]
        browser.ask("delete", {"_uid": uid, "_mbox": "Trash"})
        self.assertEqual(browser.subjects("list", mbox="Trash"), [])
        client = self.imap()
        self.select(client)
        self.assertEqual(len(self.uids(client)), 3)
        self.assertEqual(self.uids(client, "FLAGGED"), [int(uids["bells"])])
        self.assertEqual(self.uids(client, "SEEN"), [int(uids["Cymbals"])])

    def send(self):
        page = self.browser.open({"_task": "mail", "_action": "compose"})
        letter = {"_id": re.search(r'"compose_id":"(\w+)"', page)[1], "_to": ADA, "_subject": "Grüße", "_message": "Bis bald!",
                  "_from": re.search(r'<option value="(\d+)"[^>]*>[^<]*' + ADA, page)[1], "_store_target": "Sent"}
        self.assertIn("sent_successfully", self.browser.open({"_task": "mail", "_action": "send"}, letter))
        self.assertEqual(self.browser.subjects("list", mbox="Sent"), ["Grüße"])
        self.assertIn("Grüße", self.browser.subjects("list", mbox="INBOX"))

    def test_folders_are_made_renamed_and_deleted(self):
        self.browser.log_in(ADA, PASSWORDS[ADA])
        client = self.imap()

        def save(form):
            answer = self.browser.open({"_task": "settings", "_action": "save-folder"}, form)
            self.assertIn("successfully", answer)
            return self.ok(client.list('""', '"Gr*"')) + self.ok(client.list('""', '"Neu*"'))

        name = "Gr&APYA3w-e &- Co"
        self.assertIn(f'"{name}"'.encode(), save({"_name": "Größe & Co", "_parent": "", "_mbox": ""})[0])
        self.assertIn(f'"{name}/Unter"'.encode(), save({"_name": "Unter", "_parent": name, "_mbox": ""})[1])
        self.assertIn(b'"Neu/Unter"', save({"_name": "Neu", "_parent": "", "_mbox": name})[-1])
        answer = self.browser.open({"_task": "settings", "_action": "folder-delete", "_remote": 1}, {"_mbox": "Neu/Unter"})
        self.assertIn("successfully", answer)
        self.assertNotIn(b"Unter", b"".join(line or b"" for line in self.ok(client.list('""', '"Neu*"'))))

    @unittest.skipUnless(FILTERS.exists(), "roundcube-plugins is not installed")
    def test_a_filter_that_is_made_there_files_mail(self):
        self.browser.log_in(ADA, PASSWORDS[ADA])
        self.browser.open({"_task": "settings", "_action": "plugin.managesieve"})
        answer = self.browser.open({"_task": "settings", "_action": "plugin.managesieve-save"}, {
            "_framed": 1, "_fid": "", "_name": "Glocken", "_enabled": 1, "_join": "allof",
            "_header[0]": "subject", "_rule_op[0]": "contains", "_rule_target[0]": "Glöckchen", "_rule_comp[0]": "",
            "_action_type[0]": "fileinto", "_action_mailbox[0]": "Archive"})
        self.assertIn("successfully", answer)
        self.deliver(message("=?utf-8?q?Zwei_Gl=C3=B6ckchen?="))
        self.assertEqual(self.browser.subjects("list", mbox="Archive"), ["Zwei Glöckchen"])
        self.assertIn("Glocken", self.browser.open({"_task": "settings", "_action": "plugin.managesieve"}))

    def test_its_cache_follows_what_others_do(self):
        self.browser.log_in(ADA, PASSWORDS[ADA])
        client = self.imap()
        self.ok(client.create("Cached"))
        for subject in ("one", "two", "three", "four"):
            self.ok(client.append("Cached", None, None, message(subject)))
        self.select(client, "Cached")

        def flagged():
            """Returns {uid: bool}, after the page has polled for updates."""
            self.browser.ask("refresh", {"_list": 1, "_mbox": "Cached"})
            return {uid: "flagged" in flags for uid, _, flags in self.browser.ask("list", mbox="Cached")[0]}

        self.assertEqual(flagged(), {"1": False, "2": False, "3": False, "4": False})
        self.ok(client.uid("STORE", "1,4", "+FLAGS", r"(\Flagged)"))
        self.ok(client.uid("STORE", "2", "+FLAGS", r"(\Deleted)"))
        self.ok(client.expunge())
        self.assertEqual(flagged(), {"1": True, "3": False, "4": True})
        self.ok(client.uid("STORE", "1", "-FLAGS", r"(\Flagged)"))
        self.assertEqual(flagged(), {"1": False, "3": False, "4": True})
        self.assertIn(b" VANISHED)\r\n", self.wire.said[0])
