"""The node confines itself, and its broker keeps run-time paths working.  See also tests/unit/lib/test_confine.c."""

import contextlib
import json
import os
import pathlib
import signal
import socket
import subprocess
import unittest

from case import ADA, PASSWORDS, message
from node import Node
from nodes import Cluster, until
from support.acme_server import new_folder, shown
from support.backups import Place
from support.ca import Authority
from support.git_server import branches, make_repository

# Runs a program on a kernel that seems to have neither Landlock nor seccomp.
OLD_KERNEL = """
#include <errno.h>
#include <seccomp.h>
#include <sys/prctl.h>
#include <unistd.h>
int main(int argc, char **argv)
{
	scmp_filter_ctx c = seccomp_init(SCMP_ACT_ALLOW);
	seccomp_rule_add(c, SCMP_ACT_ERRNO(ENOSYS), SCMP_SYS(landlock_create_ruleset), 0);
	seccomp_rule_add(c, SCMP_ACT_ERRNO(ENOSYS), SCMP_SYS(seccomp), 0);
	seccomp_rule_add(c, SCMP_ACT_ERRNO(EINVAL), SCMP_SYS(prctl), 1, SCMP_A0(SCMP_CMP_EQ, PR_SET_SECCOMP));
	return argc < 2 || seccomp_load(c) || execv(argv[1], argv + 1);
}
"""


def confinement(node):
    return json.loads(node.cli("status", "--json", check=False).stdout)["confinement"]


def brokers(node):
    children = pathlib.Path(f"/proc/{node.process.pid}/task/{node.process.pid}/children").read_text().split()
    return [int(pid) for pid in children if pathlib.Path(f"/proc/{pid}/comm").read_text() == "posthorn-broker\n"]


def filters(status):
    return int(status.read_text().partition("Seccomp_filters:")[2].split()[0])


class Confined(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        [cls.node] = cls.enterClassContext(Cluster("north")).members
        if not confinement(cls.node)["landlock"]:
            raise unittest.SkipTest("the kernel has no Landlock")

    def reload(self, text):
        """Replaces the configuration file, as editors do."""
        done = self.node.log().count(" reloaded ")
        fresh = self.node.conf.with_suffix(".new")
        fresh.write_text(self.node.conf_text() + text)
        fresh.replace(self.node.conf)
        self.node.process.send_signal(signal.SIGHUP)
        until(lambda: f"it reloads: {self.node.last_lines()}", lambda: self.node.log().count(" reloaded ") > done)

    def test_status_says_so_and_every_thread_is_filtered(self):
        self.assertEqual(confinement(self.node), {"enabled": True, "landlock": True, "seccomp": True})
        self.assertIn("confinement: files by Landlock, system calls by seccomp\n", self.node.cli("status").stdout)
        threads = []
        for task in pathlib.Path(f"/proc/{self.node.process.pid}/task").iterdir():
            with contextlib.suppress(FileNotFoundError, ProcessLookupError):  # a command's thread ends after its reply
                threads.append(((task / "comm").read_text(), filters(task / "status")))
        self.assertEqual({count for _, count in threads}, {filters(pathlib.Path("/proc/self/status")) + 1})
        self.assertLessEqual({"log\n", "worker\n"}, {name for name, _ in threads})

    def test_a_reload_follows_new_paths_and_the_links_of_certbot(self):
        archive, live = new_folder(self), new_folder(self)
        authority = Authority(archive)
        self.addCleanup(self.reload, "")
        for name in ("one.example.org", "two.example.org"):
            files = authority.certify(name)
            for link, file in zip((live / "fullchain.pem", live / "privkey.pem"), files, strict=True):
                file.chmod(0o644)
                link.unlink(missing_ok=True)
                link.symlink_to(file)
            self.reload(f'tls {{\ncertificate = "{live}/fullchain.pem"\nkey = "{live}/privkey.pem"\n}}\n')
            self.assertEqual(shown(self.node), files[0].read_text())

    def test_a_link_in_the_data_directory_leads_nowhere(self):
        outside = Place(self)
        place = Place(self)
        place.begin(self.node)
        lists = self.node.data / "backup-lists"
        if lists.exists():
            lists.rename(self.node.data / "backup-lists.old")
        lists.symlink_to(outside.folder)
        self.addCleanup(lists.unlink)
        self.assertIn("backup-lists: Permission denied", self.node.cli("backup", "run", check=False).stderr)

    def test_a_link_in_a_backup_directory_leads_nowhere(self):
        place = Place(self)
        place.begin(self.node)
        marker = place.folder / "posthorn-backup.txt"
        marker.unlink()
        outside = place.path / "other"
        outside.write_text("kept")
        outside.chmod(0o666)
        (place.folder / f".{marker.name}.part").symlink_to(outside)
        self.assertEqual(self.node.cli("backup", "init", str(place.folder), check=False).returncode, 1)
        self.assertEqual(outside.read_text(), "kept")

    def test_a_local_git_repository_can_be_chosen_at_run_time(self):
        repository = new_folder(self) / "mail.git"
        make_repository(repository)
        subprocess.run(["chown", "-R", str(self.node.data.stat().st_uid), repository], check=True)
        key = self.node.cli("backup", "init", str(repository)).stdout
        self.node.deliver(message("one"))
        self.assertEqual(self.node.cli("backup", "run").stderr, "")
        self.assertIn("restored: 1 messages", self.node.cli("backup", "check", "--key-stdin", given=key).stdout)
        subprocess.run(["chown", "-R", str(os.geteuid()), repository], check=True)
        self.assertIn("posthorn-index", branches(repository))


class OtherNodes(unittest.TestCase):
    def test_without_the_kernels_help_it_runs_and_says_so(self):
        old_kernel = new_folder(self) / "old-kernel"
        subprocess.run(["cc", "-x", "c", "-", "-o", old_kernel, "-lseccomp"], input=OLD_KERNEL, text=True, check=True)
        with Node(users={ADA: PASSWORDS[ADA]}, serve_by=(old_kernel,)) as node:
            self.assertEqual(confinement(node), {"enabled": True, "landlock": False, "seccomp": False})
            self.assertIn("confinement: files not limited (no Landlock), system calls not limited (no seccomp)\n",
                          node.cli("status").stdout)
            self.assertEqual(node.log().count(" warn not-confined "), 2)
            Place(self).begin(node)
            node.cli("backup", "run")

    def test_it_can_be_turned_off(self):
        with Node(settings="confine { enabled = no }\n") as node:
            self.assertEqual(confinement(node), {"enabled": False, "landlock": False, "seccomp": False})
            self.assertIn("confinement: turned off in the configuration\n", node.cli("status").stdout)
            self.assertEqual(brokers(node), [])

    def test_further_paths_sockets_and_the_end_of_the_broker(self):
        extra, path = Place(self), Place(self).folder / "lmtp"
        with Node(settings=f'confine {{ write = {{"{extra.folder}"}} }}\n') as node:
            if not confinement(node)["landlock"]:
                self.skipTest("the kernel has no Landlock")
            (node.data / "backup-lists").symlink_to(extra.folder)
            Place(self).begin(node)
            node.cli("backup", "run")
            self.assertTrue(extra.files(".list.age"))

            self.assertNotIn("[broker-ended]", node.cli("status", check=False).stdout)
            os.kill(*brokers(node), signal.SIGKILL)
            until("it is missed", lambda: "error [broker-ended]" in node.cli("status", check=False).stdout)
            self.assertIn("posthorn-broker has ended", node.cli("backup", "run", check=False).stderr)

            node.stop()
            node.conf.write_text(node.conf_text().replace("listen {\n", f'listen {{\npop3 = {{"unix:{path}"}}\n'))
            node.start()
            with socket.socket(socket.AF_UNIX) as client:
                client.connect(str(path))
                self.assertEqual(client.recv(3), b"+OK")
            [broker] = brokers(node)
            self.assertEqual(node.stop(), 0)
            self.assertFalse(path.exists() or pathlib.Path(f"/proc/{broker}").exists())
