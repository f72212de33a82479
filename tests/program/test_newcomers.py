"""What new users of `posthorn` type: first steps in another order, and commands that are almost right."""

import json
import os
import pathlib
import shutil
import subprocess
import tempfile
import unittest

from case import ADA, BOB, PASSWORDS, NodeCase
from node import Node, free_ports, program
from nodes import until

EX_USAGE = 64


def posthorn(*words, **more):
    return subprocess.run([program(), *words], text=True, capture_output=True, check=False, **more)


class FirstSteps(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="posthorn-first.")))
        self.folder.chmod(0o755)
        self.conf = self.folder / "south" / "posthorn.conf"

    def write_conf(self, text):
        """The configuration names the user that root switches to, which must exist."""
        self.conf.parent.mkdir(exist_ok=True)
        self.conf.write_text(text + ("\nuser = nobody\n" if os.geteuid() == 0 else ""))

    def init(self, *words):
        return posthorn("-c", "south/posthorn.conf", "init", *words, cwd=self.folder)

    def test_the_data_is_beside_a_file_of_ones_own(self):
        done = self.init("--name", "south.example.org")
        self.assertIn('data = "posthorn-data"\n', self.conf.read_text())
        self.write_conf(self.conf.read_text())
        shutil.rmtree(self.conf.parent / "posthorn-data", ignore_errors=True)  # made for the user posthorn, if there is one
        done = self.init("--name", "south.example.org")
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertTrue((self.conf.parent / "posthorn-data" / "key.pem").exists())
        self.assertIn("  posthorn -c south/posthorn.conf domain add example.org\n", done.stdout)

    @unittest.skipIf(os.path.exists("/var/lib/posthorn"), "there is a node of this machine's own")
    def test_a_file_that_names_no_data_gets_it_beside_itself(self):
        self.write_conf("name = south.example.org")
        self.assertEqual(self.init().returncode, 0)
        self.assertTrue((self.conf.parent / "posthorn-data" / "key.pem").exists())
        self.assertFalse(os.path.exists("/var/lib/posthorn"))
        shutil.rmtree(self.conf.parent)
        self.write_conf("")
        text = "name = south.example.org\nuser = nobody\n".encode("utf-16")
        self.conf.write_bytes(text)
        self.assertIn('add this line: data = "posthorn-data"', self.init().stderr)
        self.assertEqual(self.conf.read_bytes(), text)

    def test_another_name_than_the_files_is_told(self):
        self.write_conf("name = south.example.org\ndata = mail")
        done = self.init("--name", "north.example.org")
        self.assertEqual(done.returncode, 1)
        self.assertIn("names this node south.example.org", done.stderr)
        self.assertFalse((self.conf.parent / "mail").exists())
        self.assertEqual(self.init("--name", "South.example.org").returncode, 0)

    @unittest.skipUnless(os.geteuid() == 0, "needs root")
    def test_nothing_is_made_for_a_user_who_is_not_there(self):
        self.write_conf("")
        self.conf.write_text("name = south.example.org\ndata = mail\nuser = posthorn-missing\n")
        done = self.init()
        self.assertEqual(done.returncode, 1)
        self.assertIn("adduser --system --group posthorn-missing", done.stderr)
        self.assertFalse((self.conf.parent / "mail").exists())

    @unittest.skipUnless(os.geteuid() == 0, "needs root")
    def test_an_empty_folder_of_roots_is_given_over(self):
        self.write_conf("name = south.example.org\ndata = mail")
        data = self.conf.parent / "mail"
        data.mkdir(mode=0o755)
        self.assertEqual(self.init().returncode, 0)
        self.assertEqual((data.owner(), data.stat().st_mode & 0o777), ("nobody", 0o700))
        subprocess.run(["chown", "-R", "root:", data], check=True)
        self.assertIn(f"chown -R nobody: {data.relative_to(self.folder)}\n", self.init().stderr)

    def test_status_names_what_is_lacking(self):
        self.write_conf("name = mail.club.example\ndata = mail")
        self.assertEqual(self.init().returncode, 0)

        def lacking():
            return "\n".join(json.loads(posthorn("-c", self.conf, "status", "--json").stdout)["lacking"])

        self.assertIn("domain add club.example", lacking())
        self.assertIn("submissions", lacking())
        self.write_conf(self.conf.read_text() + "listen { submissions = {'[::]:465'} }")
        posthorn("-c", self.conf, "domain", "add", "club.example")
        self.assertIn("user add you@club.example", lacking())
        posthorn("-c", self.conf, "user", "add", "ada@club.example", "--make-password")
        self.assertEqual(lacking(), "")

    def test_a_person_reads_what_to_enter_in_the_mail_program(self):
        self.write_conf("name = mail.club.example\ndata = mail\nlisten { submission = {'[::]:587'} }")
        self.assertEqual(self.init().returncode, 0)
        posthorn("-c", self.conf, "domain", "add", "club.example")
        words = [program(), "-c", self.conf, "user", "add", "Ada@club.example", "--make-password"]
        terminal, end = os.openpty()
        self.addCleanup(os.close, terminal)
        password = subprocess.run(words, stdout=subprocess.PIPE, stderr=end, text=True, check=True).stdout
        os.close(end)
        said = os.read(terminal, 4096).decode()
        self.assertEqual(len(password.splitlines()), 1)
        for words in ("ada@club.example", "mail.club.example, IMAP, port 993, SSL/TLS",
                      "mail.club.example, SMTP, port 587, STARTTLS"):
            self.assertIn(words, said)

    def test_hints_name_the_file_that_was_given(self):
        self.write_conf("name = south.example.org\ndata = 'my mail'\nlisten { peers = {'127.0.0.1:2525'} }")
        conf = str(self.conf)
        for words, hint in ((["status"], "init"), (["init"], "domain add example.org"),
                            (["user", "add", "a@example.org", "--make-password"], "domain add example.org"),
                            (["cluster", "status"], "cluster invite"), (["cluster", "remove", "x"], "cluster status"),
                            (["cluster", "invite"], "cluster invite --address 127.0.0.1:2525"),
                            (["log", "a@example.org"], "user list")):
            with self.subTest(words):
                done = posthorn(f"-c{conf}", *words)
                self.assertIn(f"posthorn -c {conf} {hint}", done.stdout + done.stderr)
        odd = self.folder / "ida's node.conf"
        self.assertIn(f"posthorn -c '{self.folder}/ida'\\''s node.conf' init", posthorn("-c", odd, "status").stderr)


class Words(unittest.TestCase):
    def test_help_is_a_command(self):
        self.assertEqual(posthorn("help").stdout, posthorn("--help").stdout)
        self.assertEqual(posthorn("help", "user", "add").stdout, posthorn("user", "add", "--help").stdout)
        self.assertEqual(posthorn("help", "user").stdout, posthorn("user", "--help").stdout)

    def test_words_that_are_almost_right(self):
        for typed, meant in (("user passwd ada", "passwd"), ("usr add ada", "user add"), ("adduser ada", "user add"),
                             ("users list", "user list"), ("list users", "user list"), ("join TOKEN", "cluster join"),
                             ("config check", "config test"), ("statsu", "status"), ("start", "serve"),
                             ("restart", "serve"), ("pasword ada", "passwd"), ("user password ada", "passwd"),
                             ("create user ada", "user add"), ("user delete ada", "user remove"), ("quit", "stop"),
                             ("app-passwd list ada", "app-password list"), ("app password list", "app-password list")):
            with self.subTest(typed):
                done = posthorn(*typed.split())
                self.assertEqual(done.returncode, EX_USAGE)
                self.assertIn(f"is it `posthorn {meant}`?", done.stderr)
        self.assertIn("is it --json?", posthorn("user", "list", "--jsn").stderr)
        self.assertIn("posthorn -c FILE status", posthorn("status", "-c", "x.conf").stderr)
        self.assertNotIn("is it", posthorn("user", "nonsense").stderr)


class Users(NodeCase):
    def test_a_password_is_asked_for_only_if_it_could_be_given(self):
        for running in (True, False):
            if not running:
                self.node.stop()
                self.addCleanup(self.node.start)
            for words, why in ((["passwd", "adda@example.org"], "there is no user adda@example.org"),
                               (["user", "add", "ada@exmaple.org"], "exmaple.org is not a local domain"),
                               (["user", "add", ADA], f"user {ADA} already exists")):
                with self.subTest(words, running=running):
                    done = self.node.cli(*words, "--password-stdin", check=False)  # which has none
                    self.assertEqual((done.returncode, why in done.stderr), (1, True), done.stderr)

    def test_a_short_password_gets_a_warning(self):
        self.addCleanup(self.node.cli, "passwd", BOB, "--password-stdin", given=PASSWORDS[BOB])
        self.assertIn("easy to guess", self.node.cli("passwd", BOB, "--password-stdin", given="x").stderr)
        self.assertEqual(self.node.cli("passwd", BOB, "--password-stdin", given="correct horse").stderr, "")

    def test_aliases_that_lead_nowhere_are_named_when_a_user_goes(self):
        eve = "eve@example.org"
        self.node.cli("user", "add", eve, "--make-password")
        for alias, *targets in (("info", eve), ("all", eve, ADA), ("deep", "info@example.org")):
            self.node.cli("alias", "add", f"{alias}@example.org", *targets)
        said = self.node.cli("user", "remove", eve).stderr
        for alias in ("info", "deep"):
            self.assertIn(f"note: the alias {alias}@example.org now has no valid target", said)
        self.assertNotIn("all@example.org", said)

    def test_the_log_of_nobody(self):
        self.assertIn("there is no user adda", self.node.cli("log", "adda", check=False).stderr)


class TwoNodesOnOneMachine(unittest.TestCase):
    def test_they_find_each_other_by_what_is_said(self):
        north, south = (Node(name=name, peers=f"127.0.0.1:{free_ports(1)[0]}") for name in ("north", "south"))
        self.enterContext(north)
        said = north.cli("cluster", "invite", check=False).stderr
        self.assertIn(f"{north.peers}, which is reachable only from this host", said)
        token = north.cli("cluster", "invite", "--address", north.peers).stdout.strip()
        self.addCleanup(shutil.rmtree, south.folder, ignore_errors=True)
        south.init()
        self.assertIn(f"cluster address south.example.org {south.peers}", south.cli("cluster", "join", token).stdout)
        south.start()
        self.addCleanup(south.stop)

        def linked(node):
            return json.loads(node.cli("status", "--json").stdout)["connections"]["peers"]

        until("both count the other", lambda: [linked(north), linked(south)] == [1, 1])
