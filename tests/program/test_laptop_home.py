"""A laptop that a user without root sets up in their home (docs/laptop.md)."""

import base64
import http.client
import json
import os
import pathlib
import re
import shutil
import smtplib
import subprocess
import tempfile
import unittest

from case import ADA, BOB, CLIENT_S, PASSWORDS, message
from node import program
from nodes import Cluster, until
from program.test_setup_laptop import invite
from proxy import Proxy
from support.dav import event
from support.internet import Outside
from support.systemd_host import new_machine
from support.thin_case import append

LOGIN = {"Authorization": "Basic " + base64.b64encode(f"{ADA}:{PASSWORDS[ADA]}".encode()).decode()}
EVENT = f"/dav/calendars/{ADA}/default/trip.ics"


def request(port, method, path, body=None, **fields):
    client = http.client.HTTPConnection("127.0.0.1", port, timeout=CLIENT_S)
    try:
        client.request(method, path, body, fields)
        return client.getresponse().status
    finally:
        client.close()


def add_event(port):
    return request(port, "PUT", EVENT, event("trip"), **LOGIN, **{"Content-Type": "text/calendar"})


class Home:
    """The home of the user nobody, with the program as it was downloaded."""

    def __init__(self, case):
        self.folder = pathlib.Path(case.enterContext(tempfile.TemporaryDirectory(prefix="a home ")))
        self.download, self.installed = self.folder / "posthorn", self.folder / ".local/bin/posthorn"
        shutil.chown(self.folder, "nobody")
        shutil.copy(program(), self.download)
        case.addCleanup(lambda: self.run("stop", path=self.download, code=None))

    def run(self, *words, path=None, code=0):
        env = {key: value for key, value in os.environ.items() if not key.startswith(("XDG_", "DBUS_"))}
        done = subprocess.run([path or self.installed, *words], user="nobody", env=env | {"HOME": str(self.folder)},
                              stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                              check=False)
        assert code in (None, done.returncode), f"{words}: exit {done.returncode}\n{done.stdout}"
        return done.stdout

    def join(self, server):
        """Returns the port of its web pages."""
        said = self.run("setup", "--join", invite(server), path=self.download)
        assert not re.search("(?m)^(to do|failed)", said), said
        port = int(re.search(r"  http://127.0.0.1:(\d+)/\n", said)[1])
        until("it has the account", lambda: "fetching" not in self.run("cluster", "status")
              and request(port, "PROPFIND", f"/dav/calendars/{ADA}/default/", Depth="0", **LOGIN) == 207)
        return port

    def status(self):
        return json.loads(self.run("status", "--json", code=None))

    def files(self):
        return {str(path.relative_to(self.folder)) for path in self.folder.rglob("*")
                if path.is_file() or "posthorn" in path.name}


@unittest.skipUnless(os.geteuid() == 0, "needs root, to become another user")
class InAHome(unittest.TestCase):
    def setUp(self):
        self.enterContext(Outside({}))  # a network of its own, where the usual ports are free
        self.north = self.enterContext(Cluster("north")).members[0]
        self.north.deliver(message("before"))
        self.home = Home(self)

    def test_one_command_sets_it_up_and_one_removes_it_once_nothing_is_only_there(self):
        port = self.home.join(self.north)
        entry = (self.home.folder / ".local/share/applications/posthorn.desktop").read_text()
        self.assertIn(f"Exec=xdg-open http://127.0.0.1:{port}/\n", entry)
        self.north.stop()
        self.assertEqual(add_event(port), 201)
        self.assertIn("nothing was removed", self.home.run("uninstall", code=1))

        self.home.run("stop")
        self.assertIn("posthorn setup", self.home.run("status", code=1))
        autostart = (self.home.folder / ".config/autostart/posthorn.desktop").read_text()
        self.assertIn(f'Exec="{self.home.installed}" setup\n', autostart)
        self.home.run("setup")
        self.assertEqual([request(port, "GET", path, **LOGIN) for path in (EVENT, "/mail/")], [200, 200])

        self.north.start()
        until("it is removed", lambda: "posthorn cluster remove" in self.home.run("uninstall", code=None))
        self.assertEqual(self.home.files(), {"posthorn"})
        self.north.cli("export", "ics", ADA, str(self.north.folder / "exported"))
        self.assertIn("UID:trip", "".join(path.read_text() for path in (self.north.folder / "exported").rglob("*.ics")))

    def test_its_pages_are_not_for_other_sites_or_other_users(self):
        port = self.home.join(self.north)
        names = f"localhost:{port}", f"[::1]:{port}", self.home.status()["name"], f"evil.example:{port}", "localhost.example"
        self.assertEqual([request(port, "GET", "/mail/", Host=name) for name in names], [200] * 3 + [421] * 2)
        forged = {"X-Forwarded-Host": "localhost", "X-Forwarded-Proto": "https"}
        self.assertEqual(request(port, "GET", "/mail/", Host="evil.example", **forged), 421)
        self.assertEqual([request(port, "GET", path) for path in ("/metrics", EVENT, "/.well-known/jmap")], [403, 401, 401])
        self.assertEqual((self.home.folder / ".local/share/posthorn").stat().st_mode & 0o077, 0)
        self.assertNotEqual(Home(self).join(self.north), port)

    def test_it_gets_all_mail_in_turn_and_a_login_outlasts_a_restart(self):
        append(self.north, message("large", "text\r\n" * 400_000), "Junk")
        port = self.home.join(self.north)
        self.assertTrue(json.loads(self.home.run("laptop", "status", "--json", ADA))["thin"])
        until(lambda: self.home.run("laptop", "status", ADA),
              lambda: "state: synchronized" in self.home.run("laptop", "status", ADA))
        self.north.stop()
        self.assertIn("large", self.home.run("search", ADA, "body:text in:junk"))

        def post(path, cookie="", **asked):
            client = http.client.HTTPConnection("127.0.0.1", port, timeout=CLIENT_S)
            self.addCleanup(client.close)
            client.request("POST", f"/api/{path}", json.dumps(asked), {
                "Content-Type": "application/json", "Origin": f"http://127.0.0.1:{port}", "Cookie": cookie})
            return client.getresponse()

        kept, ended = (post("login", user=ADA, password=PASSWORDS[ADA]).headers["Set-Cookie"].split(";")[0] for _ in "12")
        post("logout", ended)
        self.home.run("stop")
        self.home.run("setup")
        self.assertEqual(["user" in json.load(post("me", cookie)) for cookie in (kept, ended)], [True, False])

    def test_on_a_slow_line_mail_comes_and_goes_during_the_first_fetch(self):
        self.north.deliver(*(message(f"old {n}", base64.encodebytes(os.urandom(700_000)).decode().replace("\n", "\r\n"))
                             for n in range(8)))
        line = self.enterContext(Proxy(self.north.peers_port))
        line.rate, line.delay_s = 7000, 0.075
        token = self.north.cli("cluster", "invite", "--user", ADA, "--address", f"127.0.0.1:{line.port}").stdout.strip()
        said = self.home.run("setup", "--join", token, path=self.home.download)
        until("it lists the mail", lambda: "old 7" in self.home.run("search", ADA, "subject:old", code=None))
        with smtplib.SMTP("127.0.0.1", int(re.search(r"SMTP, 127.0.0.1, port (\d+)", said)[1]), timeout=CLIENT_S) as client:
            client.login(ADA, PASSWORDS[ADA])
            client.sendmail(ADA, [BOB], f"From: {ADA}\r\nTo: {BOB}\r\nSubject: from the train\r\n\r\nHello\r\n")
        self.north.deliver(message("new", "urgent\r\n"))
        until("Bob has the message", lambda: "from the train" in self.north.names(BOB).values())
        until("the laptop has the new text", lambda: "new" in self.home.run("search", ADA, "body:urgent", code=None))
        self.assertIn("state: synchronizing", self.home.run("laptop", "status", ADA))

    def test_another_download_replaces_the_program_unless_it_is_older(self):
        self.home.join(self.north)
        self.assertNotIn("made", self.home.run("setup", path=self.home.download))
        with self.home.download.open("ab") as file:
            file.write(b"another build")
        said = self.home.run("setup", path=self.home.download)
        self.assertRegex(said, "(?s)in place of the earlier one.*made +the node is running")
        self.assertEqual(self.home.installed.stat().st_size, self.home.download.stat().st_size)
        self.assertTrue(self.home.status()["running"])

        self.home.run("stop")
        self.home.installed.unlink()
        self.home.installed.write_text("#!/bin/sh\necho posthorn 10.0.0\n")
        self.home.installed.chmod(0o755)
        self.assertIn("release 10.0.0 is installed", self.home.run("setup", path=self.home.download, code=1))

    def test_mistakes_are_named_and_leave_nothing_behind(self):
        token = self.north.cli("cluster", "invite", "--address", self.north.peers).stdout.strip()
        said = self.home.run("setup", "--join", token, "--name", "a.example.org", path=self.home.download, code=1)
        self.assertIn("sudo", said)
        self.assertEqual(self.home.files(), {"posthorn"})
        token = invite(self.north)
        self.north.stop()
        self.home.run("setup", "--join", token, path=self.home.download, code=1)
        self.assertIn("is in no cluster", self.home.run("setup", code=1))
        self.home.run("uninstall")
        self.assertEqual(self.home.files(), {"posthorn"})

    def test_force_removes_it_without_a_server(self):
        port = self.home.join(self.north)
        self.north.stop()
        self.assertEqual(add_event(port), 201)
        self.assertIn("ask the administrator", self.home.run("uninstall", "--force"))
        self.assertEqual(self.home.files(), {"posthorn"})


class UnderTheUsersSystemd(unittest.TestCase):
    def test_the_node_returns_at_the_next_login(self):
        machine = self.enterContext(new_machine())
        machine.run("useradd --create-home --uid 4321 ada && install -d -o ada -m 700 /run/user/4321")
        shutil.copy(program(), machine.path("/home/ada/posthorn"))
        self.enterContext(machine.inside())
        north = self.enterContext(Cluster("north")).members[0]

        def as_ada(line, check=True):
            return machine.run("setpriv --reuid ada --regid ada --clear-groups env HOME=/home/ada "
                               f"XDG_RUNTIME_DIR=/run/user/4321 {line}", check=check)

        def log_in():
            machine.run("systemd-run --collect --unit login --uid ada -p Delegate=yes -p Type=notify -p KillMode=mixed "
                        "-E XDG_RUNTIME_DIR=/run/user/4321 /lib/systemd/systemd --user")

        log_in()
        self.assertIn("starts the node at each login", as_ada(f"/home/ada/posthorn setup --join {invite(north)}").stdout)
        machine.run("systemctl stop login")
        self.assertEqual(as_ada("/home/ada/.local/bin/posthorn status", check=False).returncode, 1)
        log_in()
        until("it runs again", lambda: as_ada("/home/ada/.local/bin/posthorn status", check=False).returncode == 0)
        until("it is removed", lambda: as_ada("/home/ada/.local/bin/posthorn uninstall", check=False).returncode == 0)
        self.assertNotIn("posthorn", as_ada("systemctl --user list-unit-files").stdout)
        self.assertEqual(machine.run("pgrep -u ada posthorn", check=False).stdout, "")
