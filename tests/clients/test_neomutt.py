"""neomutt sends through the node, reads what came, flags it and saves it to another mailbox, all in one batch."""

import pathlib
import subprocess
import tempfile

from support.ca import Authority
from case import ADA, PASSWORDS, NodeCase, message, run_client
from support.imap_tap import Overheard
from support.terminal import Terminal

CONFIG = """\
set from = "me@example.net"
set use_envelope_from = yes
set envelope_from_address = "me@example.net"
set smtp_url = "smtp://127.0.0.1:{smtp}/"
set imap_user = "{user}"
set imap_pass = "{password}"
set folder = "imap://127.0.0.1:{imap}/"
set ssl_starttls = no
set ssl_force_tls = no
set record = ""
set header_cache = ""
set message_cachedir = ""
set confirmappend = no
set confirmcreate = no
set delete = yes
set quit = yes
set wait_key = no
set mark_old = no
set status_format = "Msgs:%M/%m New:%n Flag:%F "
"""

LOGIN = """\
set from = "{user}"
set smtp_url = "smtp://{user}@localhost:{submission}/"
set smtp_pass = "{password}"
set pop_pass = "{password}"
set ssl_starttls = yes
set ssl_force_tls = yes
set ssl_ca_certificates_file = "{ca}"
set record = ""
set folder = "{folder}"
"""


def tapped_config(wire):
    """The tap cannot read compressed commands.  Only some builds have that option."""
    options = subprocess.run(["neomutt", "-n", "-F", "/dev/null", "-D"], capture_output=True, check=False).stdout
    has_deflate = b"imap_deflate" in options
    return CONFIG.format(user=ADA, password=PASSWORDS[ADA], smtp=0, imap=wire.port) + has_deflate * "set imap_deflate = no\n"


class Neomutt(NodeCase):
    def setUp(self):
        self.config = pathlib.Path(self.node.folder) / "neomuttrc"
        self.config.write_text(CONFIG.format(user=ADA, password=PASSWORDS[ADA], **self.node.port))

    def test_sends_in_batch(self):
        attachment = pathlib.Path(self.node.folder) / "horn.bin"
        attachment.write_bytes(bytes(range(256)) * 64)
        run_client("neomutt", "-n", "-F", self.config, "-s", "from neomutt", "-a", attachment, "--", ADA,
                   given=b"Hello from neomutt.\n")
        client = self.imap()
        self.select(client)
        uid = self.uids(client, "SUBJECT", '"from neomutt"')[0]
        data = self.ok(client.uid("FETCH", str(uid), "(BODYSTRUCTURE)"))[0]
        self.assertIn(b"horn.bin", data)

    def test_reads_flags_and_saves_to_another_mailbox(self):
        client = self.imap()
        self.ok(client.create("Saved"))
        self.deliver(message("to be flagged"))
        self.deliver(message("to be saved"))
        keys = ("<limit>~A<enter>"
                "<search>~s\"to be flagged\"<enter><display-message><exit><flag-message>"
                "<search>~s\"to be saved\"<enter><save-message>=Saved<enter>"
                "<sync-mailbox><quit>")
        with Terminal("neomutt", "-n", "-F", self.config, "-f", "=INBOX", "-e", f"push '{keys}'") as screen:
            self.assertEqual(screen.ends(), 0)
        self.select(client)
        self.assertEqual(len(self.uids(client, "FLAGGED", "SEEN", "SUBJECT", '"to be flagged"')), 1)
        self.assertEqual(self.uids(client, "SUBJECT", '"to be saved"'), [])
        self.select(client, "Saved")
        self.assertEqual(len(self.uids(client, "SUBJECT", '"to be saved"')), 1)

    def test_shows_news_mailboxes_and_what_the_node_finds(self):
        client = self.imap()
        self.ok(client.create("Horns"))
        self.deliver(message("about brass", "A bugle.\r\n"))
        with Overheard(self.node.port["imap"]) as wire:
            self.config.write_text(tapped_config(wire))
            with Terminal("neomutt", "-n", "-F", self.config, "-f", "=INBOX", "-e", "set imap_idle timeout=1") as screen:
                screen.shows(b"about brass")
                wire.wait_for_idle()
                self.deliver(message("about news"))
                screen.shows(b"about news")
                screen.type(b"l=b bugle\r\x0c")
                screen.shows(f"Msgs:1/{self.select(client)} ".encode())
                self.assertIn(b"about brass", screen.screen)
                self.assertIn("UID SEARCH", wire.commands())
                screen.type(b"c?\t")
                screen.shows(b"Horns")
                screen.type(b"qq")
                self.assertEqual(screen.ends(), 0)

    def test_opens_a_mailbox_that_it_knows(self):
        """RFC 7162: it asks just for what has changed."""
        client = self.imap()
        self.ok(client.create("Known"))
        for subject in ("number one", "number two", "number three"):
            self.ok(client.append("Known", None, None, message(subject)))
        cache = pathlib.Path(self.node.folder) / "headers"
        cache.mkdir()
        with Overheard(self.node.port["imap"]) as wire:
            self.config.write_text(tapped_config(wire))

            def look(status):
                """What is shown once the status line says so."""
                with Terminal("neomutt", "-n", "-F", self.config, "-f", "=Known", "-e", "set imap_qresync",
                              "-e", f"set header_cache={cache}") as screen:
                    screen.shows(status)
                    shown = screen.screen
                    screen.type(b"q")
                    self.assertEqual(screen.ends(), 0)
                    return shown

            self.assertIn(b"number two", look(b"Msgs:3/3 New:3 Flag:0 "))
            self.select(client, "Known")
            self.ok(client.uid("STORE", "1", "+FLAGS", r"(\Flagged)"))
            self.ok(client.uid("STORE", "2", "+FLAGS", r"(\Deleted)"))
            self.ok(client.expunge())
            self.ok(client.append("Known", None, None, message("number four")))
            shown = look(b"Msgs:3/3 New:3 Flag:1 ")
            self.assertIn(b"number four", shown)
            self.assertNotIn(b"number two", shown)
            self.assertIn(b" VANISHED)\r\n", wire.said[0])


class NeomuttWithLogin(NodeCase):
    """Debian's build cannot do all that its library of mechanisms has: it must not be led into what fails."""

    listeners = ("submission", "pop3")

    @classmethod
    def setUpClass(cls):
        folder = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        folder.chmod(0o755)
        authority = Authority(folder)
        pem, key = authority.certify("localhost")
        key.chmod(0o644)
        cls.settings = f'tls {{ certificate = "{pem}"  key = "{key}" }}\n'
        super().setUpClass()
        cls.config = folder / "neomuttrc"
        cls.config.write_text(LOGIN.format(user=ADA, password=PASSWORDS[ADA], ca=authority.ca, folder=folder, **cls.node.port))

    def test_sends_and_reads_by_pop_with_the_mechanism_that_it_chooses(self):
        run_client("neomutt", "-n", "-F", self.config, "-s", "from a laptop", "--", ADA, given=b"Hello.\n")
        maildrop = f"pop://{ADA.replace('@', '%40')}@localhost:{self.node.port['pop3']}/"
        with Terminal("neomutt", "-n", "-F", self.config, "-f", maildrop) as screen:
            screen.shows(b"from a laptop")
            screen.type(b"q")
            self.assertEqual(screen.ends(), 0)
