"""The processes that read an old host's files are confined, and their crash is an error of the import."""

import json
import pathlib
import re
import tempfile

from case import NodeCase, message
from support.preload import shared_object

HASH = "$5$salt$Z53mUeBd1FD3BCXniQAKlosKR1TVX//XeOAsVuGMwG5"
PLAN, MAIL = "home/acme/etc", "acme.example/ada/cur"  # where each kind of reader is probed


class Readers(NodeCase):
    users = {}

    def setUp(self):
        self.root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="posthorn-host.")))
        for account, user in ("acme", "ada"), ("bolt", "bob"):
            home, domain = self.root / "home" / account, f"{account}.example"
            self.other = home / f"mail/{domain}/{user}/cur/1700000000.M1.old:2,S"
            for path, content in ((home / f"etc/{domain}/shadow", f"{user}:{HASH}:19000::::::\n".encode()),
                                  (self.root / "var/cpanel/users" / account, f"DNS={domain}\n".encode()),
                                  (self.other, message(user))):
                path.parent.mkdir(parents=True, exist_ok=True)
                path.write_bytes(content)

    def probe(self, at, **more):
        with shared_object("importing/reader_probe.c") as library:
            env = {"LD_PRELOAD": str(library), "PROBE_AT": at, "PROBE_OTHER": str(self.other),
                   "PROBE_NODE": str(next(path for path in self.node.data.iterdir() if path.is_file())), **more}
            return self.node.cli("import", "cpanel", "--json", str(self.root / "home"), check=False, env=env)

    def abilities(self, at, **more):
        done = self.probe(at, **more)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        if "can reach all files" in done.stderr:
            self.skipTest("this kernel has no Landlock")
        return set(re.findall(r"^probe: ?(.*)", done.stderr, re.MULTILINE))

    def test_the_reader_of_settings_can_only_read_the_old_host(self):
        self.assertEqual(self.abilities(PLAN), {"read-other"})

    def test_a_reader_of_mail_can_only_read_its_account(self):
        self.assertEqual(self.abilities(MAIL), {""})

    def test_a_reader_of_mail_has_no_password_hash_in_memory(self):
        self.assertEqual(self.abilities(MAIL, PROBE_REVERSED=HASH[::-1]), {""})

    def test_the_probe_finds_what_is_in_memory(self):
        self.assertEqual(self.abilities(MAIL, PROBE_REVERSED=str(self.node.data)[::-1]), {"secret"})

    def test_a_crash_in_settings_imports_nothing(self):
        done = self.probe(PLAN, PROBE_CRASH="1")
        self.assertEqual(done.returncode, 1)
        self.assertRegex(done.stderr, "(?s)has ended with signal 9.*nothing was imported")

    def test_a_crash_in_mail_is_named_and_the_next_user_is_imported(self):
        done = self.probe(MAIL, PROBE_CRASH="1")
        report = json.loads(done.stdout)
        (error,) = (row for row in report["not_carried"] if row["error"])
        self.assertEqual((done.returncode, error["what"]), (1, "ada@acme.example"))
        self.assertIn("has ended with signal 9", error["reason"])
        self.assertEqual([user["messages"] for user in report["users"]], [0, 1])
