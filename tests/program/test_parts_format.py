"""A message in parts is the same message to clients, and stock git can still read it."""

import hashlib
import json
import pathlib
import re
import subprocess
import textwrap
import unittest

from case import ADA, BOB, PASSWORDS, message, odd_messages
from nodes import Member, until
from support.attachments import SHAPES, append, attachment, bodies, encoded, with_attachment
from support.corruption import git
from support.snapshots import RELEASED, upgraded
from support.spam_samples import seen

PAGE = pathlib.Path(__file__).resolve().parents[2] / "docs" / "internals" / "format.md"
FILE = attachment(1, 70000)
USERS = {ADA: PASSWORDS[ADA]}


def large_messages():
    regular = with_attachment("inner", FILE)
    middle = len(regular) // 2
    return [
        *(with_attachment(name, FILE, **shape) for name, shape in SHAPES.items()),
        regular.replace(b"\r\n", b"\n"),
        regular[:middle] + b"\r\n" + regular[middle:],
        regular[:middle * 3 // 2],
        b"Subject: attached\r\nContent-Type: message/rfc822\r\n\r\n" + regular,
        b"Content-Type: message/rfc822\r\nContent-Transfer-Encoding: base64\r\n\r\n" + encoded(regular),
        message("text", "A line of text.\r\n" * 5000),
        b"\r\n" + b"No header.\r\n" * 7000,
    ]


def sample_messages():
    return [*large_messages(), message("small"), *odd_messages().values()]


def fetched(node):
    with node.reading(readonly=True) as client:
        return [repr(part) for part in client.uid("FETCH", "1:*", "(EMAILID RFC822.SIZE BODYSTRUCTURE ENVELOPE)")[1]]


def recipe():
    section = PAGE.read_text().partition("\n### Messages in parts\n")[2]
    return textwrap.dedent(re.search(r"^    message\(\) \{$.*?^    \}$", section, re.MULTILINE | re.DOTALL)[0])


class Parts(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.large = large_messages()
        cls.messages = sample_messages()
        cls.node = cls.enterClassContext(Member("north", USERS))
        for one in cls.messages:
            append(cls.node, one)
        cls.node.cli("checkpoint")
        settings = cls.node.folder / "gitconfig"
        settings.write_text("[safe]\n\tdirectory = *\n")  # the node may run as another user
        cls.git_settings = settings

    def shell(self, script, folder=None):
        done = subprocess.run(["sh", "-ec", f"export GIT_CONFIG_GLOBAL={self.git_settings}\n{script}"],
                              cwd=folder or self.node.data, capture_output=True, check=False)
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stdout

    def entries(self, folder=None):
        """Returns (type, id, name) of each message in INBOX."""
        listing = self.shell(f"git ls-tree -r -t refs/mail/{ADA}:INBOX", folder).decode()
        return re.findall(r"^\d+ (\w+) (\w+)\t\S*/(\w{8}\.[^/\n]*)$", listing, re.MULTILINE)

    def test_clients_see_what_they_saw_in_format_3(self):
        then = json.loads((RELEASED / "format-3/shapes/expected.json").read_text())
        self.assertEqual(fetched(self.node), then["fetched"])
        self.assertEqual([hashlib.sha256(body).hexdigest() for body in bodies(self.node)], then["bodies"])

    def test_the_recipe_of_the_format_page_reassembles_messages_in_a_clone(self):
        clone = self.node.folder / "clone"
        self.shell(f"git clone --quiet --mirror --no-local . {clone}")
        entries = self.entries(clone)
        self.assertEqual(len(entries), len(self.messages))
        self.assertEqual({kind for kind, _, _ in entries[:len(self.large)]}, {"tree"})
        for (_, stored, name), wanted in zip(entries, [*self.large, message("small")], strict=False):
            with self.subTest(name):
                self.assertTrue(self.shell(f"{recipe()}\nmessage {stored}", clone) == wanted)
        _, stored, name = entries[0]
        self.assertIn(f",B={self.shell(f'{recipe()}; message {stored} | git hash-object --stdin').decode().strip()},", name)

    def test_git_checks_and_logs_it(self):
        self.shell("git fsck --strict --full --no-dangling")
        self.assertIn(b"append INBOX 1", self.shell(f"git log --stat refs/mail/{ADA}"))
        self.node.cli("fsck")


class Writers(unittest.TestCase):
    def names(self, node, user):
        node.cli("checkpoint")
        return git(node, "ls-tree", "-r", "--name-only", f"refs/mail/{user}")

    def test_idle_accounts_of_format_3_get_parts_by_import_and_on_a_stopped_node(self):
        site, mail = upgraded(self, "format-3/idle"), with_attachment("old", FILE)
        node, = site.members
        (node.folder / "Imported").mkdir()
        (node.folder / "Imported" / "one.eml").write_bytes(mail)
        node.cli("import", "eml", str(node.folder / "Imported"), "--user", BOB)
        node.stop()
        node.cli("restore", ADA, "--at", site.expected["before_expunge"], "--folder", "INBOX", "--into", "Back")
        node.start()
        for user, mailbox in (ADA, "Back"), (BOB, "Imported"):
            self.assertRegex(self.names(node, user), rf"(?m)^{mailbox}/.*/002,S={len(FILE)},W=76$")
            self.assertTrue(bodies(node, user, mailbox) == [mail])

    def test_the_spam_filter_learns_from_messages_in_parts(self):
        node = self.enterContext(Member("north", USERS))
        append(node, with_attachment("appended", FILE), mailbox="Junk")
        append(node, with_attachment("moved", FILE))
        node.do("MOVE", "1", "Junk")
        until("both were learned", lambda: seen(node, "spam") == 2)
