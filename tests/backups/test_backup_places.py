"""End-to-end backups through each kind of target, with real servers: a node uploads a backup and restores mail from it, and
another machine creates a site from it."""

import json
import pathlib
import re
import shutil
import subprocess
import tempfile
import time
import unittest

from case import ADA, message
from node import release
from nodes import Cluster, Member, until
from proxy import Proxy
from support.backups import begin_from, known
from support.corruption import damage_objects, message_id
from support.git_server import TOKEN, USER, GitServer, branches, make_repository
from support.recovery import lose
from support.s3_servers import BUCKET, Garage, SeaweedFs
from support.ssh_server import SshServer, known_leaks, known_sftp_leaks

STOP_S = 15  # on a busy machine; a target's timeout is 60 s


class Way:
    """`address`, `secret` and `options` come from the kind of target, which is reached through `proxy`; `env` is what nodes and
    commands must trust."""

    options = ()
    env = {}

    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="posthorn-place.")))
        self.folder.chmod(0o755)
        self.open_place()
        [self.node] = self.enterContext(Cluster("north", make=lambda name: Member(name, serve_env=self.env))).members

    def lead_to(self, port):
        """Returns the port through which the server's port is reached."""
        self.proxy = Proxy(port)
        return self.proxy.port

    def begin(self):
        return self.node.cli("backup", "init", "--password-stdin", *self.options, self.address, given=self.secret).stdout

    def secret_file(self):
        path = self.folder / "secret"
        path.write_text(self.secret)
        path.chmod(0o600)
        return str(path)

    def test_the_node_stops_while_it_is_silent(self):
        self.begin()
        self.node.deliver(message("one"))
        until("the earlier connections have ended", lambda: not self.proxy.pairs)
        self.proxy.stall()
        running = subprocess.Popen([self.node.posthorn, "-c", self.node.conf, "backup", "run"], stderr=subprocess.PIPE,
                                   stdout=subprocess.DEVNULL, text=True)
        until("it is asked", lambda: self.proxy.pairs)
        began = time.monotonic()
        self.assertEqual(self.node.stop(), 0)
        self.assertLess(time.monotonic() - began, STOP_S)
        self.assertIn("interrupted", running.communicate()[1])
        self.assertEqual(running.returncode, 1)
        self.proxy.heal()
        self.node.start()
        self.node.cli("backup", "run")

    def test_new_credentials_keep_the_key(self):
        key = self.begin()
        self.node.deliver(message("one"))
        self.node.cli("backup", "run")
        refused = self.node.cli("backup", "password", "--password-stdin", given="nobody:wRoNg", check=False)
        self.assertEqual(refused.returncode, 1)
        self.assertNotIn("wRoNg", refused.stderr)
        self.node.cli("backup", "list")
        self.assertIn("accepts", self.node.cli("backup", "password", "--password-stdin", given=self.secret).stdout)
        self.assertIn("restored: 1 messages", self.node.cli("backup", "check", "--key-stdin", given=key).stdout)

    def test_a_backup_is_written_and_restored(self):
        node = self.node
        key = self.begin()
        node.deliver(message("kept"), message("lost"))
        node.cli("backup", "run")
        node.deliver(message("later"))
        node.cli("backup", "run")
        runs = json.loads(node.cli("backup", "list", "--json").stdout)
        self.assertEqual([run["complete"] for run in runs], [True, True])
        self.assertLess(runs[0]["octets"], 20_000)
        self.assertIn("restored: 3 messages of 1 users", node.cli("backup", "check", "--key-stdin", given=key).stdout)
        before = known(node, ADA)
        node.do("STORE", str(node.uid_of("lost")), "+FLAGS", "(\\Deleted)")
        node.do("EXPUNGE", "1:*")
        node.cli("backup", "restore", ADA, "--key-stdin", "--folder", "INBOX", "--into", "Back", given=key)
        self.assertEqual(list(node.names(mailbox="Back").values()), ["lost"])

        secret = self.secret_file()
        new, said = begin_from(self, self.address, key, "--secret-file", secret, *self.options, env=self.env)
        self.assertIn("has 3 messages of 2 users", said)
        self.assertEqual(known(new, ADA), before)
        for text in (self.secret.strip(), key.strip()):
            self.assertNotIn(text, node.log() + new.log())

    def test_a_lost_server_is_recovered_and_backs_up_again(self):
        node, key = self.node, self.begin()
        node.deliver(message("kept"))
        node.cli("backup", "run")
        before = known(node, ADA)
        lose(node)
        node.cli("setup", "--recover", self.address, "--key-stdin", "--secret-file", self.secret_file(), *self.options,
                 given=key, env=self.env)
        node.start()
        self.assertEqual(known(node, ADA), before)
        node.cli("backup", "run")


class ThroughGarage(Way, unittest.TestCase):
    kind = Garage
    address = f"s3://{BUCKET}/mail/of-us"

    def open_place(self):
        server = self.enterContext(self.kind())
        self.secret = ":".join(server.key)
        port = self.lead_to(int(server.endpoint.rpartition(":")[2]))
        self.options = "--endpoint", f"http://127.0.0.1:{port}", "--region", server.region


class ThroughSeaweedFs(ThroughGarage):
    kind = SeaweedFs


class BySsh(Way):
    """`server` is the SSH server."""

    def test_a_recovery_checks_the_host_key(self):
        key = self.begin()
        self.node.deliver(message("kept"))
        self.node.cli("backup", "run")
        pinned = json.loads(self.node.cli("backup", "show", "--json").stdout)["host_key"]
        secret = self.secret_file()

        def recover(*words):
            new = Member("new")
            self.addCleanup(release, [*new.port.values(), new.peers_port])
            self.addCleanup(shutil.rmtree, new.folder)
            new.write_conf()
            return new.cli("init", "--from", self.address, "--key-stdin", "--secret-file", secret, *words, given=key,
                           env=self.env, check=False)

        def logins():
            return (self.server.folder / "log").read_text().count("Accepted ")

        self.assertIn("has 1 messages", recover("--host-key", f"256 {pinned} root@host (ED25519)").stdout)
        self.assertIn(f"presented the host key {pinned}, which the old site had pinned", recover().stderr)
        self.assertIn("43 characters", recover("--host-key", "ab:cd").stderr)
        self.server.take_new_host_key()
        before = logins()
        self.assertGreater(before, 0)
        refused = recover("--host-key", pinned)
        self.assertEqual(refused.returncode, 1)
        self.assertIn(f"presented a host key other than {pinned}", refused.stderr)
        self.assertEqual(logins(), before)
        self.assertRegex(recover().stderr, f"warning: .* but the old site had pinned {re.escape(pinned)}")

    def test_a_repair_checks_the_host_key(self):
        key = self.begin()
        self.node.deliver(message("kept"))
        [uid] = self.node.names()
        self.node.cli("backup", "run")
        pinned = json.loads(self.node.cli("backup", "show", "--json").stdout)["host_key"]
        self.node.cli("checkpoint")
        self.node.stop()
        damage_objects(self.node, message_id(self.node, ADA, uid))
        secret = self.secret_file()
        shutil.chown(secret, self.node.data.owner())  # fsck runs as that user

        def repair(*words):
            return self.node.cli("fsck", "--repair", "--from", self.address, "--key-stdin", "--secret-file", secret,
                                 *words, given=key, env=self.env, check=False)

        def logins():
            return (self.server.folder / "log").read_text().count("Accepted ")

        [current] = self.server.serve_keys("ed25519")
        before, wrong = logins(), "SHA256:" + "A" * 43
        for words, expected in (("--host-key", wrong), wrong), ((), pinned):
            refused = repair(*words)
            self.assertEqual(refused.returncode, 1)
            self.assertIn(f"presented a host key other than {expected}", refused.stderr)
        self.assertEqual(logins(), before)
        self.assertIn("repaired: ", repair("--host-key", current).stdout)
        self.node.cli("fsck")


class ThroughSftp(BySsh, unittest.TestCase):
    def open_place(self):
        server = self.server = self.enterContext(SshServer())
        self.env = known_sftp_leaks(self.folder)
        self.secret = server.key.read_text()
        self.address = f"sftp://{server.user}@127.0.0.1:{self.lead_to(server.port)}{self.folder}/backups"


class ThroughGitBySsh(BySsh, unittest.TestCase):
    def open_place(self):
        server = self.server = self.enterContext(SshServer())
        make_repository(self.folder / "mail.git")
        self.env = known_leaks(self.folder)
        self.secret = server.key.read_text()
        self.address = f"ssh://{server.user}@127.0.0.1:{self.lead_to(server.port)}{self.folder}/mail.git"


class ThroughGitByHttps(Way, unittest.TestCase):
    def open_place(self):
        server = self.server = self.enterContext(GitServer())
        port = int(server.url.split(":")[2].partition("/")[0])
        self.secret, self.env = f"{USER}:{TOKEN}", server.env
        self.address = server.url.replace(str(port), str(self.lead_to(port)))

    def test_runs_add_no_branches(self):
        key = self.begin()
        for n in range(3):
            self.node.deliver(message(f"number {n}"))
            self.node.cli("backup", "run")
            self.assertEqual([name.partition("/")[0] for name in branches(self.server.path)],
                             ["main", "posthorn-bundle", "posthorn-index", "posthorn"])
        self.assertIn("restored: 3 messages", self.node.cli("backup", "check", "--key-stdin", given=key).stdout)

    def test_a_cleanup_that_is_refused_is_reported(self):
        self.begin()
        self.server.set_hook("#!/bin/sh\ngrep -q posthorn-index || exit 0\necho no force pushes here\nexit 1\n")
        self.assertRegex(self.node.cli("backup", "run").stderr, "cannot be cleaned up: .*no force pushes here")
        self.assertIn("no force pushes here", self.node.cli("status", check=False).stdout)
