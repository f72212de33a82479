"""Mail is exported in other programs' formats: `posthorn export`."""

import filecmp
import imaplib
import io
import mailbox
import os
import pathlib
import re
import shutil
import subprocess
import tarfile
import tempfile

from case import ADA, PASSWORDS, NodeCase, message, odd_messages
from node import Node
from support import dovecot

EX_USAGE = 64
DOVECOT_IMAP = pathlib.Path("/usr/lib/dovecot/imap")
DOVECOT_CONF = dovecot.configuration("""\
base_dir = {folder}/run
state_dir = {folder}/run
log_path = {folder}/log
first_valid_uid = 1
ssl = no
namespace inbox {{
  inbox = yes
  separator = /
}}
""", v23="""\
mail_location = maildir:{maildir}
mail_plugins = listescape
""", v24="""\
import_environment {{
  USER = %{{env:USER}}
  HOME = %{{env:HOME}}
}}
mail_driver = maildir
mail_path = {maildir}
mailbox_list_storage_escape_char = "\\\\"
""")
ATTRIBUTES = rb"UID (\d+)", rb"FLAGS \((.*?)\)", rb'INTERNALDATE "(.*?)"'
DATES = ["22-Nov-2026 10:00:00 +0000", "01-Feb-1999 23:59:59 +0000", "29-Feb-2024 00:00:00 +0000"]


def shown(client):
    """All that a client sees: {mailbox: (UIDVALIDITY, UIDNEXT, {UID: (flags, date, bytes)})}, and what is subscribed."""
    found = {}
    for line in client.list()[1]:
        name = re.search(rb'"/" (.*)', line)[1].decode()
        state = client.status(name, "(UIDVALIDITY UIDNEXT)")[1][0]
        if client.select(name, readonly=True)[0] != "OK":
            raise AssertionError(f"cannot select {name}")
        messages = {}
        for part in client.uid("FETCH", "1:*", "(FLAGS INTERNALDATE BODY.PEEK[])")[1]:
            if isinstance(part, tuple):
                uid, flags, date = (re.search(attribute, part[0])[1] for attribute in ATTRIBUTES)
                flags = frozenset(flags.split()) - {b"\\Recent"}
                messages[int(uid)] = flags, date.strip().rjust(26, b"0"), part[1]
        found[name.strip('"')] = (*(re.search(key + rb" (\d+)", state)[1] for key in (b"UIDVALIDITY", b"UIDNEXT")), messages)
    return found, {re.search(rb'"/" "?(.*?)"?$', line)[1] for line in client.lsub()[1]}


class Export(NodeCase):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        client = imaplib.IMAP4("127.0.0.1", cls.node.port["imap"])
        client.login(ADA, "correct horse")
        for name in ('"Clients/example.org"', '"Clients/S&APw-d"', "INBOX/Lists", '"Back\\\\slash"', '"R&-D"'):
            client.create(name)
        client.subscribe('"Clients/example.org"')
        client.unsubscribe("Junk")
        for i, octets in enumerate(odd_messages().values()):
            flags = ("()", "(\\Seen $Forwarded)", "(\\Answered \\Flagged \\Draft work)")[i % 3]
            client.append(("INBOX", '"Clients/example.org"')[i % 2], flags, f'"{DATES[i % 3]}"', octets)
        client.append("INBOX", "(\\Deleted)", f'"{DATES[0]}"', message("deleted soon"))
        client.append("INBOX", "()", f'"{DATES[0]}"', message("deleted now"))
        client.select("INBOX")
        client.store("1", "+FLAGS", "(\\Deleted)")
        client.uid("EXPUNGE", "1")
        client.shutdown()

    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="posthorn-export.")))

    def export(self, *words, code=0, node=None):
        done = subprocess.run([*(self.by or ()), self.node.posthorn, "-c", str(self.node.conf), "export", *map(str, words)],
                              capture_output=True, timeout=300, check=False)
        self.assertEqual(done.returncode, code, (words, done.stderr))
        return done

    by = ()  # a wrapper command that execs the program

    def dovecot(self, maildir):
        """A client of Debian's Dovecot, which serves that Maildir to its standard input and output."""
        if not DOVECOT_IMAP.exists():
            self.skipTest("there is no Dovecot")
        conf = self.folder / "dovecot.conf"
        conf.write_text(DOVECOT_CONF.format(folder=self.folder, maildir=maildir))
        become = ""
        if os.geteuid() == 0:  # Dovecot refuses to access mail as root
            self.folder.chmod(0o755)
            subprocess.run(["chown", "-R", "nobody", self.folder], check=True)
            become = "setpriv --reuid=nobody --regid=nogroup --clear-groups "
        client = imaplib.IMAP4_stream(f"exec {become}env USER=ada HOME={self.folder} {DOVECOT_IMAP} -c {conf} "
                                      f"2>{self.folder}/log")
        self.addCleanup(client.shutdown)
        return client

    def test_dovecot_shows_the_same(self):
        self.export("maildir", ADA, self.folder / "Maildir")
        (ours, our_names), (theirs, their_names) = shown(self.imap()), shown(self.dovecot(self.folder / "Maildir"))
        self.assertEqual(ours.keys(), theirs.keys())
        for name, state in ours.items():
            self.assertEqual(state, theirs[name], name)
        self.assertEqual(our_names, their_names)
        self.assertGreater(len(ours["INBOX"][2]), 3)

    def test_what_is_imported_again_is_equal(self):
        ours, _ = shown(self.imap())
        day = 86400
        for kind, lists in (("maildir", "dovecot-uidlist"), ("mbox", "*")):
            self.export(kind, ADA, self.folder / kind)
            for path in self.folder.glob(f"{kind}/**/{lists}"):  # an account keeps only UIDVALIDITYs older than itself
                if path.is_file():
                    path.write_bytes(re.sub(rb"(?m)^(3 V|X-IMAPbase: )(\d+)",
                                            lambda found: found[1] + str(int(found[2]) - day).encode(), path.read_bytes()))
            with Node(users=PASSWORDS) as other:
                other.cli("import", kind, str(self.folder / kind), "--user", ADA)
                client = imaplib.IMAP4("127.0.0.1", other.port["imap"])
                client.login(ADA, PASSWORDS[ADA])
                theirs, _ = shown(client)
                client.shutdown()
            self.assertEqual(ours.keys(), theirs.keys())
            for name, (uidvalidity, *state) in ours.items():
                self.assertEqual(state, [*theirs[name][1:]], (kind, name))
                if state[1] or kind == "maildir":  # an empty mbox has no place for it
                    self.assertEqual(int(uidvalidity) - day, int(theirs[name][0]), (kind, name))

    def test_a_tar_archive_is_the_same_maildir(self):
        self.export("maildir", ADA, self.folder / "one")
        self.export("tar", ADA, self.folder / "mail.tar")
        (self.folder / "piped.tar").write_bytes(self.export("tar", ADA, "-").stdout)
        for name in ("mail.tar", "piped.tar"):
            with tarfile.open(self.folder / name) as archive:
                archive.extractall(self.folder / "two")
            compared = [filecmp.dircmp(self.folder / "one", self.folder / "two" / "Maildir")]
            for pair in compared:
                self.assertEqual((pair.left_only, pair.right_only, pair.diff_files, pair.funny_files), ([], [], [], []))
                compared += pair.subdirs.values()
            self.assertGreater(len(compared), 30)
            shutil.rmtree(self.folder / "two")

    def check_mbox(self, path, name):
        state, _ = shown(self.imap())
        box = mailbox.mbox(path, create=False)
        self.addCleanup(box.close)
        uidvalidity, uidnext, messages = state[name]
        self.assertEqual(len(box), len(messages))
        for i, (entry, (uid, (flags, date, octets))) in enumerate(zip(box, messages.items(), strict=True)):
            self.assertEqual(int(entry["X-UID"]), uid)
            if i == 0:
                self.assertEqual(entry["X-IMAPbase"].split()[:2], [uidvalidity.decode(), f"{int(uidnext) - 1:010}"])
            letters = {b"\\Seen": "R", b"\\Answered": "A", b"\\Flagged": "F", b"\\Draft": "T", b"\\Deleted": "D"}
            self.assertEqual(set(entry.get_flags()), {letters[flag] for flag in flags if flag in letters} | {"O"})
            self.assertEqual(set((entry["X-Keywords"] or "").encode().split()), flags - letters.keys())
            self.assertEqual(" ".join(entry.get_from().split()[2:]), self.as_in_mbox(date))
            stored = re.sub(rb"(?m)^>(>*From )", rb"\1", box.get_bytes(i))
            own = stored[stored.index(b"\n", stored.index(b"X-UID: ")) + 1:]
            self.assertEqual(own.removesuffix(b"\n"), octets.replace(b"\r\n", b"\n").removesuffix(b"\n"))

    @staticmethod
    def as_in_mbox(date):
        """"22-Nov-2026 10:00:00 +0000": "Nov 22 10:00:00 2026" """
        day, clock, _ = date.decode().split()
        number, month, year = day.split("-")
        return f"{month} {int(number)} {clock} {year}"

    def test_mbox_has_it_all(self):
        self.export("mbox", ADA, self.folder / "mail")
        self.check_mbox(self.folder / "mail" / "INBOX", "INBOX")
        self.check_mbox(self.folder / "mail" / "Clients.sbd" / "example.org", "Clients/example.org")
        self.assertEqual((self.folder / "mail" / "Clients.sbd" / "Süd").read_bytes(), b"")
        self.export("mbox", ADA, self.folder / "one", "--folder", "inbox")
        self.assertEqual((self.folder / "one").read_bytes(), (self.folder / "mail" / "INBOX").read_bytes())
        self.assertEqual(self.export("mbox", ADA, "-", "--folder", "INBOX").stdout, (self.folder / "one").read_bytes())

    def test_nothing_is_overwritten(self):
        (self.folder / "letter").write_text("mine")
        for kind, path in (("maildir", self.folder), ("mbox", self.folder), ("tar", self.folder / "letter")):
            self.assertRegex(self.export(kind, ADA, path, code=1).stderr, b"is not empty|already exists")
        self.assertIn(b"add --folder NAME", self.export("mbox", ADA, "-", code=EX_USAGE).stderr)
        self.assertEqual([path.name for path in self.folder.iterdir()], ["letter"])

    def test_what_is_not_there_leaves_nothing(self):
        for words in (["x@example.org"], [ADA, "--folder", "Nowhere"]):
            self.assertIn(b"there is no ", self.export("maildir", *words, self.folder / "new", code=1).stderr)
            self.assertIn(b"there is no ", self.export("tar", *words, self.folder / "new.tar", code=1).stderr)
        self.assertEqual(list(self.folder.iterdir()), [])

    def test_a_run_that_breaks_off_leaves_no_half_message(self):
        client = self.imap()
        self.ok(client.create("Large"))
        for i in range(3):
            self.ok(client.append("Large", "()", None, message(f"large {i}", f"{'x' * 70}\r\n" * (1 if i == 0 else 3000))))
        self.by = ("prlimit", "--fsize=100000")  # a longer file kills the process
        self.export("maildir", ADA, self.folder / "mail", "--folder", "Large", code=-25)
        whole = [path.stat().st_size for path in self.folder.glob("mail/.Large/cur/*")]
        self.assertEqual(len(whole), 1)
        self.assertLess(whole[0], 1000)
        self.ok(client.delete("Large"))

    def test_more_keywords_than_a_maildir_has_room_for(self):
        client = self.imap()
        self.ok(client.create("Labels"))
        for i in range(30):
            self.ok(client.append("Labels", f"(label{i} often)", None, message(f"label {i}")))
        said = self.export("maildir", ADA, self.folder / "mail", "--folder", "Labels", code=1).stderr
        self.assertIn(b"Labels: 5 of its keywords exceed the Maildir limit", said)
        names = [path.name for path in self.folder.glob("mail/.Labels/cur/*")]
        self.assertEqual((len(names), sum("a" in name.split(":2,")[1] for name in names)), (30, 30))
        self.export("mbox", ADA, self.folder / "labels", "--folder", "Labels")
        self.assertEqual((self.folder / "labels").read_text().count("X-Keywords: "), 30)
        self.ok(client.delete("Labels"))

    def test_a_large_mailbox_is_whole(self):
        client = self.imap()
        self.ok(client.create("Many"))
        self.ok(client.append("Many", "()", None, b"Subject: one\r\n\r\n"))
        self.select(client, "Many")
        for _ in range(14):
            self.ok(client.copy("1:*", "Many"))
            self.ok(client.noop())
        self.ok(client.copy("1:100", "Many"))
        uids = list(range(1, 2**14 + 101))
        octets = self.export("mbox", ADA, "-", "--folder", "Many").stdout
        self.assertEqual([int(uid) for uid in re.findall(rb"(?m)^X-UID: (\d+)$", octets)], uids)
        with tarfile.open(fileobj=io.BytesIO(self.export("tar", ADA, "-", "--folder", "Many").stdout)) as archive:
            lines = archive.extractfile("Maildir/.Many/dovecot-uidlist").read().decode().splitlines()[1:]
            names = [pathlib.Path(name).name.split(":")[0] for name in archive.getnames() if "/.Many/cur/" in name]
        self.assertEqual(lines, [f"{uid} :{name}" for uid, name in zip(uids, names, strict=True)])
        self.ok(client.close())
        self.ok(client.delete("Many"))

    def test_a_stopped_node_exports_too(self):
        running = self.export("mbox", ADA, "-", "--folder", "INBOX").stdout
        self.node.stop()
        self.assertEqual(self.export("mbox", ADA, "-", "--folder", "INBOX").stdout, running)
        self.node.start()


