"""An action in webmail changes the messages for which a conversation is listed, and no others (see test_pages.py)."""

import shutil
import unittest

from case import ADA
from nodes import Cluster, until
from test_pages import MODULES, Flow, make, url_of

FOLDERS = "INBOX", "Sent", "Archive", "Trash", "Junk", "Projects", "Snoozed"


@unittest.skipUnless(shutil.which("chromium") and shutil.which("node"), "chromium or node is not installed")
@unittest.skipUnless(MODULES.is_dir(), "playwright-core is not installed: npm ci --prefix web")
class Chosen(unittest.TestCase):
    def setUp(self):
        self.node = self.enterContext(Cluster("north", make=make)).members[0]
        self.imap = self.enterContext(self.node.reading())
        for name in "Projects", "Snoozed":
            self.imap.create(name)

    def put(self, folder, name, month, flags=""):
        """Stores a message.  Its name, such as "7.question", begins with that of its conversation."""
        topic = name.partition(".")[0]
        sender = ADA if folder == "Sent" else "ben@example.net"
        text = (f"From: {sender}\r\nSubject: Re: topic {topic}\r\nMessage-ID: <{name}@example.net>\r\n"
                f"References: <{topic}@example.net>\r\n\r\n{name}\r\n")
        self.assertEqual(self.imap.append(folder, f"({flags})", f'"10-{month}-2023 12:00:00 +0000"', text.encode())[0], "OK")

    def found(self, key):
        """Returns "FOLDER NAME" for each message that an IMAP search finds."""
        result = set()
        for folder in FOLDERS:
            self.imap.select(folder, readonly=True)
            if uids := self.imap.uid("SEARCH", key)[1][0].decode().split():
                parts = self.imap.uid("FETCH", ",".join(uids), "(BODY.PEEK[TEXT])")[1]
                result |= {f"{folder} {part[1].decode().strip()}" for part in parts if isinstance(part, tuple)}
        return result

    def run_flow(self, flow, **expected):
        """The script asks to "expect with STEP"; `expected` has an IMAP search and its result for each step."""
        def expect(step):
            key, wanted = expected.pop(step)
            try:
                until(step, lambda: self.found(key) == wanted)
            finally:
                self.assertEqual(self.found(key), wanted, step)

        Flow("chosen", url_of(self.node), flow=flow).run(expect=expect)
        self.assertEqual(expected, {})

    def test_a_search_acts_on_its_matches_also_beyond_the_first_page(self):
        topics = range(45)
        for n in topics:
            self.put("INBOX", f"{n}.question", "Jan")
            self.put("Sent", f"{n}.answer", "Jan")
            self.put("Sent", f"{n}.addition", "Feb")
            self.put("Sent", f"{n}.late", "Apr")
        others = {f"{place} {n}.{name}" for n in topics for place, name in (("INBOX", "question"), ("Sent", "late"))}

        def matches(folder):
            return {f"{folder} {n}.{name}" for n in topics for name in ("answer", "addition")}

        self.run_flow("search", read=("SEEN", matches("Sent")), unread=("SEEN", set()),
                      starred=("FLAGGED", {f"Sent {n}.addition" for n in topics}),
                      deleted=("ALL", others | matches("Trash")), undone=("ALL", others | matches("Sent")),
                      moved=("ALL", others | matches("Projects")))

    def test_folders_stars_and_open_conversations_leave_other_messages_alone(self):
        for folder, name, month, flags in (
                ("INBOX", "star.question", "Jan", r"\Seen"), ("Sent", "star.answer", "Feb", r"\Seen \Flagged"),
                ("INBOX", "new.old", "Jan", r"\Seen"), ("INBOX", "new.first", "Feb", ""), ("INBOX", "new.second", "Mar", ""),
                ("INBOX", "copy.question", "Jan", r"\Seen"), ("Sent", "copy.answer", "Feb", r"\Seen")):
            self.put(folder, name, month, flags)
        self.imap.select("INBOX")
        self.imap.uid("COPY", self.imap.uid("SEARCH", "BODY", "copy.question")[1][0].decode(), "Projects")
        self.run_flow(
            "lists",
            starred=("BODY star.", {"INBOX star.question", "Trash star.answer"}),
            destroyed=("BODY star.", {"INBOX star.question"}),
            opened=("BODY new.", {"INBOX new.old", "Archive new.first", "Archive new.second"}),
            unread=("UNSEEN", {"INBOX copy.question", "Projects copy.question"}),
            snoozed=("BODY copy.", {"Snoozed copy.question", "Projects copy.question", "Sent copy.answer"}),
            junk=("BODY copy.", {"Snoozed copy.question", "Junk copy.question", "Sent copy.answer"}))
