"""What the browser may not do, even for an administrator (docs/security.md)."""

import pathlib
import tempfile
import unittest

from case import ADA, BOB, PASSWORDS, message
from nodes import Cluster, Member
from support.backups import Place
from support.ssh_server import SshServer, known_sftp_leaks
from support.web_session import COOKIE, Browser


class Limits(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        folder = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="posthorn-leaks.")))
        folder.chmod(0o755)
        cluster = Cluster("north", make=lambda name: Member(name, listeners=("https",), serve_env=known_sftp_leaks(folder)))
        [cls.node] = cls.enterClassContext(cluster).members
        cls.node.cli("user", "set", ADA, "--admin", "on")
        cls.admin, cls.user = Browser(cls.node), Browser(cls.node)
        for browser, name in (cls.admin, ADA), (cls.user, BOB):
            browser.post("/api/login", {"user": name, "password": PASSWORDS[name]})

    def transfer(self, browser, method, path, body=None):
        client = browser.connect()
        self.addCleanup(client.close)
        client.request(method, path, body, {"Cookie": f"{COOKIE}={browser.cookie}", "Sec-Fetch-Site": "same-origin",
                                            "Content-Type": "application/octet-stream"})
        response = client.getresponse()
        response.read()
        return response.status

    def test_dangerous_commands_and_options_are_refused(self):
        path = str(self.node.folder / "some-file")
        for line in (f"import maildir {path} --user {ADA}", f"import mbox {path} --user {ADA}",
                     f"import eml {path} --user {ADA}", f"import ics {ADA} {path}", f"import vcf {ADA} {path}",
                     f"import dav {ADA} 127.0.0.1", f"export ics {ADA} {path}", f"export vcf {ADA} {path}",
                     f"import imap 127.0.0.1:{self.node.port['imap']} --all {path}", f"export maildir {ADA} {path}",
                     f"export mbox {ADA} {path}", f"export tar {ADA} {path}", f"show {ADA} INBOX 1", f"purge {ADA} INBOX 1",
                     "cluster leave", "cluster join x", "stop", "restored", "split", "init", "setup", f"sieve check {path}",
                     "domain set example.org --unknown-via old", "domain set example.org --old-imap 127.0.0.1",
                     f"user set {ADA} --on-old-server on",
                     f"fsck --repair --key-stdin --from {path}", f"fsck --secret-file={path}", "fsck --repair --accept-loss"):
            self.assertEqual(self.admin.run(*line.split())[0], 403, line)

    def test_dangerous_settings_are_refused(self):
        port = self.node.port["lmtp"]
        for key, value in (("spam.milters", f"127.0.0.1:{port}"), ("spam.rspamd", f"http://127.0.0.1:{port}"),
                           ("spam.trusted", "127.0.0.1"), ("tls.key", str(self.node.folder / "key")), ("user", "nobody")):
            self.assertRegex(self.admin.run("config", "set", key, value)[1]["errors"], "from a browser|only in the node's", key)

    def test_sieve_put_reads_no_file(self):
        script = self.node.folder / "script"
        script.write_text("discard;")
        script.chmod(0o644)
        self.user.run("sieve", "put", BOB, "mine", str(script), given="keep;")
        self.assertEqual(self.node.cli("sieve", "get", BOB, "mine").stdout.strip(), "keep;")

    def test_the_new_commands_are_for_administrators(self):
        for line in (f"import start {BOB} --user {BOB}", "import list", f"import cancel {BOB}", "certificate install",
                     "certificate remove", "certificate retry", "backup show", "backup password"):
            self.assertEqual(self.user.run(*line.split())[0], 403, line)

    def test_only_administrators_transfer_the_mail_of_others(self):
        self.assertEqual(self.transfer(self.user, "GET", f"/api/export?user={ADA}"), 403)
        self.assertEqual(self.transfer(self.user, "GET", "/api/export?user=nobody@example.org"), 403)
        self.assertEqual(self.transfer(self.user, "POST", f"/api/import?user={ADA}&name=a.eml", message("planted")), 403)
        self.assertEqual(self.transfer(self.user, "GET", f"/api/export?user={BOB.upper()}"), 200)
        self.assertEqual(self.transfer(self.admin, "GET", "/api/export?user=nobody@example.org"), 404)
        self.assertEqual(self.node.names(ADA), {})

    def test_a_backup_directory_must_be_dedicated(self):
        place = Place(self)
        (place.folder / "other").touch()
        self.assertIn("holds other files", self.admin.run("backup", "init", str(place.folder))[1]["errors"])
        self.assertEqual([path.name for path in place.folder.iterdir()], ["other"])
        place.begin(self.node)
        self.assertEqual(self.admin.run("backup", "init", str(place.folder))[1]["exit"], 0)

    def test_an_expected_host_key_is_enforced(self):
        server, place = self.enterContext(SshServer()), Place(self)

        def init(*options):
            return self.admin.run("backup", "init", *options, f"sftp://{server.user}@127.0.0.1:{server.port}{place.folder}/b",
                                  given=server.key.read_text())[1]

        self.assertIn("43 characters", init("--host-key=ab:cd")["errors"])
        self.assertIn("host key", init(f"--host-key=SHA256:{'A' * 43}")["errors"])
        self.assertEqual(list(place.folder.iterdir()), [])
        self.assertEqual(init()["exit"], 0)
        seen = self.admin.run("backup", "show", "--json")[1]["out"]["host_key"]
        self.assertEqual(init(f"--host-key=256 {seen} root@host (ED25519)")["exit"], 0)
