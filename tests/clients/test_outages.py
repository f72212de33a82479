"""Real clients poll while some message bodies are unavailable, and again afterwards.  Each ends with every message, once."""

import re
import shutil
import unittest

from case import ADA, PASSWORDS, message, needs
from nodes import Cluster, Member, until
from support.bucket_case import BucketCase, await_state, settle
from support.downloaders import Fetchmail, Getmail, Mbsync, Offlineimap
from support.marionette import Marionette
from support.thunderbird import HELPERS, NAMES, POLL_POP3, READ, SET_UP, SUBJECTS, SYNCHRONIZE

LINES = {"a": 1, "b": 2000, "c": 1, "d": 20000, "e": 1}  # of each message, by its subject
ALL, SMALL = list(LINES), ["a", "c", "e"]


def deliver_all(node):
    node.deliver(*(message(subject, "A long story.\r\n" * LINES[subject] + f"The end of {subject}.\r\n") for subject in ALL))


def downloaded(client):
    """Returns the subjects; a truncated message counts as ""."""
    return sorted("".join(re.findall(r"The end of (\w)", text)) for text in client.messages())


class Outage:
    """A subclass sets up `node` in an outage: only the small messages can be read, and those in `listed` have headers."""

    def check_downloaders(self, *clients):
        for client in clients:
            client.run(check=False)
            self.assertEqual(downloaded(client), SMALL, client.name)
        self.end_outage()
        for client in clients:
            client.run()
            self.assertEqual(downloaded(client), ALL, client.name)

    def test_mbsync_fails_and_retries(self):
        client = Mbsync(self.node)
        for _ in range(2):
            done = client.run(check=False)
            self.assertNotEqual(done.returncode, 0)
            self.assertIn(b"temporarily unavailable", done.stderr)
        self.end_outage()
        client.run()
        self.assertEqual(downloaded(client), ALL)

    def test_getmail_and_fetchmail_retry(self):
        self.check_downloaders(*(kind(self.node, protocol) for kind in (Fetchmail, Getmail) for protocol in ("imap", "pop3")))

    @needs("offlineimap")
    def test_offlineimap_retries(self):
        self.check_downloaders(Offlineimap(self.node))

    @needs("thunderbird")
    def test_thunderbird_reads_what_is_available_and_retries(self):
        # Its indexer shares a global variable with READ, and would at times have a body cut to 20 KiB.
        settings = {"mailnews.database.global.indexer.enabled": False}
        program = self.enterContext(Marionette("thunderbird", self.node.folder / "thunderbird", **settings))

        def run(script, *words):
            return program.run(HELPERS + script, *words)

        for protocol in "imap", "pop3":
            program.run(SET_UP, "127.0.0.1", self.node.port[protocol], "plain", ADA, PASSWORDS[ADA], protocol)
        until("the mailboxes are shown", lambda: {"INBOX", "Trash"} <= set(run(NAMES)))
        until("the available mail is downloaded", lambda: sorted(run(SYNCHRONIZE)) == SMALL)
        self.assertEqual(sorted(run(SUBJECTS, "INBOX")), self.listed)
        self.assertIn("The end of e.", run(READ, "e"))
        self.assertNotIn("b", run(POLL_POP3))
        self.end_outage()
        until("all mail is downloaded", lambda: sorted(run(SYNCHRONIZE)) == ALL)
        for subject in ALL:
            self.assertIn(f"The end of {subject}.", run(READ, subject))
        until("POP3 has brought all mail", lambda: sorted(run(POLL_POP3)) == ALL)


class OfflineLaptop(Outage, unittest.TestCase):
    listed = ALL

    def setUp(self):
        def make(name):
            return Member(name, listeners=("pop3",), settings="hold { smaller = 1K }\n" if name == "laptop" else "")

        self.cluster = self.enterContext(Cluster("north", "laptop", make=make))
        north, self.node = self.cluster.members
        deliver_all(north)
        until("the laptop has all headers", lambda: list(self.node.names().values()) == ALL)
        until("it has the small messages", lambda: len(self.node.do("SEARCH", "BODY", "end")[0].split()) == len(SMALL))
        self.cluster.cut(north, self.node)

    def end_outage(self):
        self.cluster.heal_now(*self.cluster.members)

    def test_the_workarounds_apply_only_to_mbsync_and_fetchmail(self):
        uid = self.node.uid_of("b")
        for command, response in ((f"7 UID FETCH {uid} (FLAGS INTERNALDATE BODY.PEEK[])", "* BYE [UNAVAILABLE]"),
                                  (f"7 UID FETCH {uid} (UID RFC822.SIZE BODY.PEEK[])", "7 NO [UNAVAILABLE]"),  # Thunderbird
                                  (f"a0007 UID FETCH {uid} BODY.PEEK[]", "a0007 NO [UNAVAILABLE]"),  # Mutt
                                  ("A0007 FETCH 2 RFC822.HEADER", "* NO [UNAVAILABLE]"),
                                  ("A0007 FETCH 2 BODY.PEEK[TEXT]", "* BYE [UNAVAILABLE]"),
                                  ("A0007 FETCH 2:3 RFC822.HEADER", "* 2 FETCH"),
                                  ("a7 FETCH 2 RFC822.HEADER", "* 2 FETCH")):
            with self.subTest(command), self.node.reading() as client:
                client.send(f"{command}\r\n".encode())
                self.assertEqual(client.readline().decode()[:len(response)], response)


class BucketDown(Outage, BucketCase):
    """Small messages stay on the disk.  The header cache is lost, so the others cannot even be listed."""

    listed = SMALL

    def setUp(self):
        super().setUp()
        self.node = self.start(listeners=("pop3",))
        deliver_all(self.node)
        self.init(self.node)
        settle(self.node)
        self.node.stop()
        shutil.rmtree(self.node.data / "summaries")
        self.proxy.cut()
        self.node.start()

    def end_outage(self):
        self.proxy.heal()
        await_state(self.node, "idle")
