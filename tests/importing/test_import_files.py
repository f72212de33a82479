"""`posthorn import` reads files as programs write them, and names each file that it skips."""

import contextlib
import gzip
import io
import json
import pathlib
import signal
import subprocess
import tarfile
import unicodedata
import unittest
import zipfile
import zlib

from nodes import until
from support.import_case import Importing, rows

FROM = "From ada@example.net Thu Nov 29 22:33:52 2001"


def letter(subject):
    return f"From: ada@example.net\nSubject: {subject}\n\nGrüße\n"


def mbox(*subjects, separator=FROM):
    return "".join(f"{separator}\n{letter(subject)}\n" for subject in subjects)


def gmail(subject, labels):
    return mbox(subject, separator=f"From 17@xxx Thu Mar 14 09:00:00 +0000 2019\nX-GM-THRID: 17\nX-Gmail-Labels: {labels}")


def zipped(files, zip64=False):
    out = io.BytesIO()
    with zipfile.ZipFile(out, "w", zipfile.ZIP_DEFLATED) as archive:
        for name, text in files.items():
            with archive.open(name, "w", force_zip64=zip64) as member:
                member.write(text.encode())
    return out.getvalue()


def tarred(files, compression="gz"):
    out = io.BytesIO()
    with tarfile.open(fileobj=out, mode=f"w:{compression}") as archive:
        for name, text in files.items():
            member = tarfile.TarInfo(name)
            member.size = len(text.encode())
            archive.addfile(member, io.BytesIO(text.encode()))
    return out.getvalue()


class Files(Importing):
    def put(self, files):
        for name, content in files.items():
            path = self.old.path / name
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_bytes(content if isinstance(content, bytes) else content.encode())

    def run_import(self, kind, *names, code=0, more=(), env=None):
        done = self.node.cli("import", kind, *(str(self.old.path / name) for name in names), "--user", self.user, "--json",
                             *more, check=False, env=env)
        self.assertEqual(done.returncode, code, done)
        return done

    def counts(self, done):
        """{mailbox: messages here}"""
        return {name: row[1] for name, row in rows(done).items()}

    def skipped(self, done):
        """Returns {path: whether it holds mail}; standard error names each, too."""
        files = {file["path"]: file["has_mail"] for file in json.loads(done.stdout)["skipped"]}
        for path in files:
            self.assertIn(f"skipped {path}: ", done.stderr)
        return {path.removeprefix(f"{self.old.path}/"): has_mail for path, has_mail in files.items()}

    def messages(self, mailbox):
        client = self.imap(self.user)
        self.select(client, mailbox)
        return [self.stored(client, uid).decode() for uid in self.uids(client)]


class Formats(Files):
    def test_encodings_and_line_ends_change_nothing(self):
        forms = {"bom": lambda text: "\ufeff" + text,
                 "blank": lambda text: "\r\n \n" + text,
                 "crlf": lambda text: text.replace("\n", "\r\n"),
                 "cr": lambda text: text.replace("\n", "\r"),
                 "crcrlf": lambda text: text.replace("\n", "\r\r\n"),
                 "utf16": lambda text: text.replace("\n", "\r\n").encode("utf-16"),
                 "utf16be": lambda text: text.replace("\n", "\r").encode("utf-16-be"),
                 "gzip": lambda text: gzip.compress(text.encode())}
        subjects = [str(number) for number in range(3)]
        for name, form in forms.items():
            self.put({f"mbox/{name}": form(mbox(*subjects, separator="From -")), f"eml/{name}-eml/a.eml": form(letter("0"))})
        for kind in "mbox", "eml":
            self.assertEqual(self.skipped(self.run_import(kind, kind)), {})
        wanted = [letter(subject).replace("\n", "\r\n") for subject in subjects]
        for name in forms:
            self.assertEqual((self.messages(name), self.messages(f"{name}-eml")), (wanted, wanted[:1]), name)

    def test_a_doubtful_line_stays_text_and_is_pointed_out(self):
        text = f"{letter('one')}\nFrom the archive\n{letter('quoted')}"
        self.put({"box": f"{FROM}\n{text}\n{mbox('two')}"})
        self.assertIn("box:7: this \"From\" line is kept as text", self.run_import("mbox", "box").stderr)
        self.assertEqual(self.messages("box"), [one.replace("\n", "\r\n") for one in (text, letter("two"))])

    def test_the_layout_of_readpst(self):
        read = 'From "Ada Lovelace" Thu Nov 29 22:33:52 2001\nStatus: RO'
        self.put({"out/Personal Folders/Inbox/mbox": mbox("one", separator=read),
                  "out/Personal Folders/Inbox/Plans/mbox": mbox("two"),
                  "out/Personal Folders/Sent Items/mbox": mbox("three"),
                  "out/Personal Folders/Contacts/contacts": "BEGIN:VCARD\nFN:Ada\nEND:VCARD\n"})
        for path in "out", "out/Personal Folders":
            done = self.run_import("mbox", path)
            self.assertEqual(self.counts(done), {"INBOX": 1, "INBOX/Plans": 1, "Sent Items": 1})
            self.assertEqual(self.skipped(done), {"out/Personal Folders/Contacts/contacts": False})
        self.assertEqual(self.shown(), {1: ("one", {"\\Seen"})})

    def test_special_folders_are_known_in_other_languages(self):
        uses = {"Éléments envoyés": "Sent", "Gelöschte Elemente": "Trash", "ЧЕРНОВИКИ": "Drafts", "迷惑メール": "Junk"}
        self.put({f"out/Outlook/{unicodedata.normalize('NFD', name)}/mbox": mbox("one")
                  for name in (*uses, "Posteingang", "Posteingang/Plans", "Plans/Papierkorb")})
        counts = self.counts(self.run_import("mbox", "out"))
        self.assertEqual((counts["INBOX"], counts["INBOX/Plans"]), (1, 1))
        client = self.imap(self.user)
        client.enable("UTF8=ACCEPT")
        listed = unicodedata.normalize("NFC", b"\n".join(client.list()[1]).decode())
        for name, use in uses.items():
            self.assertIn(f'\\{use}) "/" "{name}"', listed)

    def test_a_mailbox_may_be_called_mbox(self):
        self.put({"mail/mbox": mbox("one"), "mail/sent": mbox("two"), "mail/sent.sbd/mbox": mbox("three")})
        self.assertEqual(self.counts(self.run_import("mbox", "mail")), {"mbox": 1, "sent": 1, "sent/mbox": 1})

    def test_numbered_files_are_messages(self):
        self.put({"mh/inbox/1": letter("one"), "mh/Contacts/1": "BEGIN:VCARD\nFN:Ada\nEND:VCARD\n"})
        done = self.run_import("eml", "mh")
        self.assertEqual((self.counts(done), self.skipped(done)), ({"INBOX": 1}, {"mh/Contacts/1": False}))

    def test_a_subscription_finds_a_decomposed_folder(self):
        self.old.add("one", folder=unicodedata.normalize("NFD", "Büro"))
        (self.old.folder() / "subscriptions").write_text("B&APw-ro\n")
        self.bring()
        self.assertIn("B&APw-ro", str(self.ok(self.imap(self.user).lsub())))


class Archives(Files):
    def test_takeout_in_several_parts(self):
        self.put({"down/takeout-001.zip": zipped({"Takeout/archive_browser.html": "<html>"}),
                  "down/takeout-002.zip": zipped({"Takeout/Mail/Inbox.mbox": gmail("one", "Inbox,Work")}, zip64=True),
                  "down/takeout-003.tgz": tarred({"Takeout/Mail/Work.mbox": gmail("one", "Inbox,Work") + gmail("two", "Work"),
                                                  "Takeout/Mail/User Settings/Filters.json": "{}"}),
                  "down/Sent-004.mbox": "\ufeff" + gmail("three", "Sent")})
        for paths in ["down"], sorted((self.old.path / "down").iterdir()):
            done = self.run_import("mbox", *paths)
            self.assertEqual(self.counts(done), {"INBOX": 1, "Sent": 1, "Work": 2})
            self.assertEqual(self.skipped(done), {"down/takeout-001.zip/Takeout/archive_browser.html": False,
                                                  "down/takeout-003.tgz/Takeout/Mail/User Settings/Filters.json": False})
        self.assertEqual(self.messages("INBOX"), [letter("one").replace("\n", "\r\n")])
        self.assertIn("it contains no mbox; skipped: Takeout/archive_browser.html",
                      self.run_import("mbox", "down/takeout-001.zip", code=1).stderr)

    def test_any_layout_may_be_packed(self):
        boxes = {"Local Folders/Inbox": mbox("one"), "Local Folders/Büro.sbd/2019": mbox("two", "three")}
        letters = {"export/Sent/a.eml": letter("four"), "export/Büro/b.eml": letter("five")}
        for pack in zipped, tarred, lambda files: tarred(files, "xz"), lambda files: tarred(files, ""):
            self.put({"boxes": pack(boxes), "letters": pack(letters)})
            self.assertEqual(self.counts(self.run_import("mbox", "boxes")), {"INBOX": 1, "Büro/2019": 2})
            self.assertEqual(self.counts(self.run_import("eml", "letters")), {"Sent": 1, "Büro": 1})

    def test_a_zip_archive_of_windows_has_names_of_dos(self):
        self.put({"old.zip": zipped({"B?ro.mbox": mbox("one")}).replace(b"B?ro", "Büro".encode("cp850"))})
        self.assertEqual(self.counts(self.run_import("mbox", "old.zip")), {"Büro": 1})

    def test_no_file_is_left_behind(self):
        self.put({"in/a.zip": zipped({"../out.mbox": mbox("one")}), "tmp/kept": ""})
        before = set(self.old.path.rglob("*"))
        done = self.run_import("mbox", "in/a.zip", env={"TMPDIR": str(self.old.path / "tmp")})
        self.assertEqual((self.counts(done), set(self.old.path.rglob("*"))), ({"out": 1}, before))
        self.assertIn("TMPDIR", self.run_import("mbox", "in/a.zip", code=1, env={"TMPDIR": str(self.old.path / "none")}).stderr)

    def test_what_is_unpacked_is_encrypted(self):
        def spools():
            with contextlib.suppress(FileNotFoundError):
                files = [link.read_bytes() for link in pathlib.Path(f"/proc/{process.pid}/fd").iterdir()
                         if "posthorn-import." in str(link.readlink())]
                return [content for content in files if len(content) == len(text.encode())]

        text = mbox(*map(str, range(500)))
        self.put({"a.zip": zipped({"Work.mbox": text})})
        self.node.suspend()  # the import waits with its file open
        with subprocess.Popen([self.node.posthorn, "-c", self.node.conf, "import", "mbox", self.old.path / "a.zip",
                               "--user", self.user], stdout=subprocess.DEVNULL) as process:
            try:
                self.assertNotIn(b"Subject", until("the archive is unpacked", spools)[0])
            finally:
                self.node.process.send_signal(signal.SIGCONT)
        self.assertEqual((process.returncode, len(self.shown("Work"))), (0, 500))

    def test_a_damaged_archive_brings_nothing(self):
        files = {"Work.mbox": mbox(*map(str, range(50)))}
        as_zip, as_tgz = zipped(files), tarred(files)
        crc = zlib.crc32(files["Work.mbox"].encode()).to_bytes(4, "little")
        for content in as_zip[:-30], as_zip.replace(crc, bytes(4)), as_tgz[:-20], as_tgz[:-8] + bytes(8):
            self.put({"archive": content})
            done = self.run_import("mbox", "archive", code=1)
            self.assertRegex(done.stderr, "archive: (damaged|the ZIP archive is truncated)")
        self.assertNotIn("Work", str(self.ok(self.imap(self.user).list())))

    def test_the_pieces_of_a_split_archive_must_be_joined(self):
        whole = b"PK\7\x08" + zipped({"Work.mbox": mbox("one")})
        self.put({"mail.z01": whole[:50], "mail.zip": whole[50:]})
        for piece in "mail.z01", "mail.zip":
            self.assertIn(f"{piece} is part of a split ZIP archive", self.run_import("mbox", piece, code=1).stderr)

    def test_follow_does_not_take_damage_for_deletion(self):
        packed = gzip.compress(mbox("two").encode())
        self.put({"mail/inbox": mbox("one"), "mail/2019.gz": packed, "mail/2020.mbox": mbox("three")})
        self.run_import("mbox", "mail")
        self.put({"mail/2019.gz": packed[:-9], "mail/2020.mbox": "damaged"})
        self.assertRegex(self.run_import("mbox", "mail", code=1, more=["--follow"]).stderr,
                         "2019.gz: damaged.*\n.*2020.mbox is not an mbox")
        self.assertEqual([len(self.shown(name)) for name in ("2019", "2020")], [1, 1])


class Skipped(Files):
    def test_skipped_files_beside_mbox_files_are_reported(self):
        self.put({"mail/Inbox": mbox("one"), "mail/Inbox.msf": "// mork", "mail/notes": "From now on\nwe meet daily\n"})
        harmless = {"mail/Inbox.msf": False, "mail/notes": False}
        self.assertEqual(self.skipped(self.run_import("mbox", "mail")), harmless)
        self.put({"mail/.old": mbox("two"), "mail/a.eml": letter("three"), "mail/b.pst": "!BDN"})
        self.assertEqual(self.skipped(self.run_import("mbox", "mail", code=1)),
                         harmless | {"mail/.old": True, "mail/a.eml": True, "mail/b.pst": True})

    def test_skipped_files_beside_eml_files_are_reported(self):
        self.put({"out/a.eml": letter("one"), "out/index.html": "<html>", "out/b.txt": letter("two"), "out/Sent": mbox("x")})
        self.assertEqual(self.skipped(self.run_import("eml", "out", code=1)),
                         {"out/index.html": False, "out/b.txt": True, "out/Sent": True})

    def test_skipped_files_in_a_maildir_are_reported(self):
        self.old.add("one")
        self.old.add("two", folder="Work")
        self.assertEqual(self.skipped(self.bring()), {})
        self.put({"Sent": mbox("three"), "Old/cur/1": letter("four"), ".Work/notes.txt": "notes", "tmp/1": "To",
                  "cur/._1": "macOS", "dovecot.index": "index"})
        self.assertEqual(self.skipped(self.run_import("maildir", "", code=1)),
                         {"Sent": True, "Old": True, ".Work/notes.txt": False, "tmp/1": False, "cur/._1": False})

    def test_each_unreadable_file_is_named(self):
        self.put({f"out/{number}.eml": "no message" for number in range(30)})
        self.assertEqual(self.run_import("eml", "out", code=1).stderr.count(".eml is not a message"), 30)


class Lists(Files):
    def test_columns_are_found_by_their_names(self):
        self.old.add("one")
        self.put({"tmp/users.csv": f"Password;E-mail;Maildir\nswordfish;{self.user};{self.old.path}\n"})
        done = self.node.cli("import", "maildir", "--all", str(self.old.path / "tmp/users.csv"))
        self.assertNotIn("swordfish", done.stdout + done.stderr)
        self.assertEqual(len(self.shown()), 1)


if __name__ == "__main__":
    unittest.main()
