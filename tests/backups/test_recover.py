"""`setup --recover` brings a lost server back as itself, and its laptops give back what is newer than the backup."""

import base64
import json
import os
import pathlib
import pty
import re
import shutil
import smtplib
import ssl
import stat
import subprocess
import unittest
import urllib.request

import namespaces
from case import ADA, BOB, PASSWORDS, message, run_client
from nodes import Cluster, Member, until
from support.backups import Place, begin_from, git, known
from support.git_server import make_repository
from support.office_router import RoutedSite
from support.plaintext import inflated, node_files
from support.public_site import ADDRESSES, SPARE, PublicSite
from support.recovery import lose, recover, status, step
from support.sealing import seal
from support.thin_case import NO_BODIES

EVENT = ("BEGIN:VCALENDAR\r\nVERSION:2.0\r\nPRODID:-//test//EN\r\nBEGIN:VEVENT\r\nUID:lunch\r\nDTSTAMP:20270101T000000Z\r\n"
         "DTSTART:20270301T120000Z\r\nSUMMARY:Lunch\r\nEND:VEVENT\r\nEND:VCALENDAR\r\n")
OLD_SITE = pathlib.Path(__file__).parents[1] / "released" / "format-6" / "office"
SYSTEM_REF = "refs/mail/the%20cluster"


def https(node, path, method="GET", body=None):
    """Returns the body of the response to a request of Ada's."""
    login = base64.b64encode(f"{ADA}:{PASSWORDS[ADA]}".encode()).decode()
    request = urllib.request.Request(f"https://127.0.0.1:{node.port['https']}{path}", body, method=method,
                                     headers={"Authorization": f"Basic {login}", "Content-Type": "text/calendar"})
    with urllib.request.urlopen(request, context=ssl._create_unverified_context()) as response:
        return response.read().decode()


def subjects(node, user=ADA):
    return sorted(node.names(user).values())


def submit(node, subject, *options):
    with smtplib.SMTP("127.0.0.1", node.port["submission"]) as client:
        client.login(ADA, PASSWORDS[ADA])
        client.sendmail(ADA, ["far@example.net"], f"From: {ADA}\r\nSubject: {subject}\r\n\r\nHello.\r\n", options)


def saved_records(node):
    """Returns {the node's name: its record}, as the running node has them."""
    node.cli("checkpoint")
    def read(*words):
        return git(node.data, "-c", "safe.directory=*", *words).decode()
    names = read("ls-tree", "--name-only", f"{SYSTEM_REF}:.backup").split()
    records = [read("show", f"{SYSTEM_REF}:.backup/{name}") for name in names if name.startswith("self-")]
    return {re.search(r"^name (\w+)", record, re.MULTILINE)[1]: record for record in records}


class Site(unittest.TestCase):
    def begin(self, *names, **more):
        self.cluster = self.enterContext(Cluster(*names, make=lambda name: Member(name, **more)))
        self.north = self.cluster.members[0]
        self.place = Place(self)
        self.place.begin(self.north)

    def add_laptop(self, name, user=ADA, **more):
        laptop = Member(name, **more)
        self.cluster.members.append(laptop)
        users = ("--user", user, "--address", self.cluster.address(laptop, self.north))
        laptop.init()
        laptop.cli("cluster", "join", self.north.cli("cluster", "invite", *users).stdout.strip())
        laptop.cli("cluster", "address", "north", self.cluster.address(laptop, self.north))
        laptop.start()
        self.cluster.wait_for_link(laptop, self.north)
        return laptop

    def back_up(self):
        servers = len(self.cluster.inside)
        if servers > 1:
            until("all servers have saved themselves",
                  lambda: sum("\nsaved " in record for record in saved_records(self.north).values()) == servers)
        self.north.cli("backup", "run")

    def wait_for_mail(self, node, wanted, user=ADA):
        until(lambda: f"{node.name} has {wanted}: {subjects(node, user)}", lambda: subjects(node, user) == sorted(wanted))


class OneServer(Site):
    def test_the_site_returns_whole(self):
        self.begin("north", listeners=("https",), settings="# a comment of the administrator's\n")
        north = self.north
        north.cli("user", "set", ADA, "--admin", "on")
        north.deliver(message("one"), message("two"))
        event = f"/dav/calendars/{ADA}/default/lunch.ics"
        https(north, event, "PUT", EVENT.encode())
        self.back_up()
        before = north.conf.read_text(), (north.data / "node.key").read_text(), known(north, ADA)
        lose(north)

        said = recover(north, self.place).stdout
        self.assertIn("with 2 messages of 2 users", said)
        self.assertIn("when the node is running, run this command again", said)
        self.assertEqual(sorted(path.name for path in north.folder.glob("*conf*")), ["posthorn.conf"])
        self.assertFalse((north.folder / "backup-copy.tmp").exists())
        north.start()
        self.assertEqual((north.conf.read_text(), (north.data / "node.key").read_text(), known(north, ADA)), before)
        self.assertIn("SUMMARY:Lunch", https(north, event))
        self.assertIn("<script", https(north, "/mail/"))

        said = north.cli("setup", "--recover", str(self.place.folder)).stdout  # without the key
        self.assertIn("to do   Get a trusted certificate", said)
        self.assertRegex(said, r"/admin/#link=[\w-]+&page=recovery\n$")
        self.assertIn("recovery-unfinished", north.health())
        north.cli("backup", "run")
        self.assertEqual(step(north, "backup"), (True, []))
        self.assertIn("restored: 2 messages", north.cli("backup", "check", "--key-stdin", given=self.place.key).stdout)

        self.assertIn("some steps are not done", north.cli("recovery", "finish", check=False).stderr)
        north.cli("recovery", "finish", "--yes")
        self.assertIsNone(status(north))
        self.assertNotIn("recovery-unfinished", north.health())
        north.stop()
        self.assertIn("already has users or mail", recover(north, self.place, check=False).stderr)

    def test_root_reads_a_local_git_repository_of_the_nodes_user(self):
        [north] = self.enterContext(Cluster("north")).members
        place = Place(self)
        place.folder /= "mail.git"
        make_repository(place.folder)
        subprocess.run(["chown", "-R", north.data.owner(), place.folder], check=True)
        place.begin(north)
        north.deliver(message("one"))
        north.cli("backup", "run")
        lose(north)
        self.assertIn("with 1 messages", recover(north, place).stdout)

    def test_it_is_refused_beside_the_running_original(self):
        self.begin("north")
        self.back_up()
        other = Member("other")
        self.addCleanup(shutil.rmtree, other.folder)
        done = recover(other, self.place, check=False)
        self.assertEqual(done.returncode, 1)
        self.assertIn(f"north.example.org is still running, at {self.north.peers}", done.stderr)
        self.assertEqual(list(other.folder.iterdir()), [])

    def test_an_older_backup_is_left_to_init_from(self):
        place, new = Place(self), Member("new")
        self.addCleanup(shutil.rmtree, new.folder)
        for file in (OLD_SITE / "backup").iterdir():
            shutil.copyfile(file, place.folder / file.name)
        place.key = json.loads((OLD_SITE / "expected.json").read_text())["backup_key"]
        said = recover(new, place, check=False).stderr
        self.assertIn("lacks the key and configuration of the servers", said)
        self.assertIn(f"init --name NAME --from {place.folder}", said)
        self.assertEqual(list(new.folder.iterdir()), [])

    def test_another_node_at_its_address_is_no_obstacle(self):
        self.begin("north")
        self.back_up()
        lose(self.north)
        stranger = Member("stranger")
        stranger.peers = self.north.peers
        with stranger:
            said = recover(self.north, self.place, check=False).stdout
        self.assertIn("with 0 messages of 2 users", said)
        self.assertIn(f"port {self.north.peers_port} is in use", said)

    def test_only_the_newest_packs_are_read_to_find_the_server(self):
        self.begin("north")
        self.back_up()
        old_packs = self.place.files(".pack.age")
        self.back_up()
        for pack in old_packs:
            pack.write_bytes(b"not a pack")
        said = recover(self.north, self.place, check=False).stderr
        self.assertIn("is still running", said)
        self.assertNotIn("backup-pack-damaged", said)

    @unittest.skipUnless(os.geteuid() == 0, "needs root, which can read what the node's user cannot")
    def test_an_interrupted_recovery_serves_nothing_and_is_repeated(self):
        self.begin("north")
        north = self.north
        north.deliver(message("one"))
        self.back_up()
        old_pack, = self.place.files(".pack.age")
        self.back_up()
        lose(north)
        old_pack.chmod(0)
        self.assertEqual(recover(north, self.place, check=False).returncode, 1)
        for command in (["serve"], ["user", "list"], ["domain", "add", "example.net"]):
            self.assertIn("or was interrupted", north.cli(*command, check=False).stderr)

        old_pack.chmod(0o644)
        recover(north, self.place)
        (north.data / "place").write_text("incomplete\n")  # as if it had been killed while it wrote the refs
        os.truncate(north.data / "packed-refs", 100)
        recover(north, self.place)
        north.start()
        self.assertEqual(subjects(north), ["one"])
        north.cli("fsck")

    def test_the_new_key_of_a_new_target_is_followed(self):
        self.begin("north")
        self.back_up()
        first_key = self.place.key
        self.place = Place(self)
        self.place.begin(self.north)
        self.back_up()
        lose(self.north)
        done = self.north.cli("setup", "--recover", str(self.place.folder), "--key-stdin", given=first_key, check=False)
        self.assertIn("wrong key", done.stderr)
        self.assertFalse(self.north.conf.exists())
        recover(self.north, self.place)

    def test_an_existing_configuration_is_kept_and_its_differences_are_named(self):
        self.begin("north", listeners=("https",))
        north = self.north
        self.back_up()
        lose(north)
        north.conf.write_text('name = "other.example.org"\n')
        self.assertIn("names this node other.example.org, not north.example.org",
                      recover(north, self.place, check=False).stderr)
        https_port = north.port.pop("https")
        north.write_conf()
        said = recover(north, self.place).stdout
        self.assertIn("differs from the lost server's in: listen.https\n", said)
        north.start()
        self.assertIn("no webmail or console", recover(north, self.place).stdout)
        self.assertEqual(north.conf.read_text(), north.conf_text())
        self.assertIn(str(https_port), pathlib.Path(f"{north.conf}.saved").read_text())

    def test_queued_mail_is_held(self):
        self.begin("north", listeners=("submission",))
        submit(self.north, "on its way")
        self.back_up()
        lose(self.north)
        recover(self.north, self.place)
        self.north.start()
        until("the mail is held", lambda: "queue is held" in "".join(step(self.north, "queue")[1]))
        self.assertFalse(step(self.north, "queue")[0])
        self.north.cli("queue", "drop", ADA)
        until("the step is done", lambda: step(self.north, "queue") == (True, []))


class Laptops(Site):
    def test_they_return_with_newer_mail(self):
        self.begin("north")
        north = self.north
        full, thin = self.add_laptop("full"), self.add_laptop("thin", BOB, settings="hold {}\n")
        laptops = {ADA: full, BOB: thin}
        for user in laptops:
            north.deliver(message("old"), user=user)
        self.back_up()
        late = self.add_laptop("late")  # the backup does not know it
        meant = {user: {} for user in laptops}

        def note_uids(node, user):
            for uid, subject in node.names(user).items():
                self.assertEqual(meant[user].setdefault(uid, subject), subject, f"UID {uid} on {node.name}")

        for user, laptop in laptops.items():
            north.deliver(message("newer"), user=user)
            self.wait_for_mail(laptop, ["old", "newer"], user)
            laptop.messages(user, "INBOX")  # a thin laptop has the bodies that were read
            note_uids(north, user)
        self.wait_for_mail(late, ["old", "newer"])
        for laptop in (full, thin, late):
            laptop.stop()
        north.deliver(message("lost"))
        note_uids(north, ADA)
        validity = re.findall(rb"UIDVALIDITY \d+", b"".join(north.statuses()))
        lose(north)

        recover(north, self.place)
        north.start()
        for user in laptops:
            north.deliver(message("after"), user=user)
            note_uids(north, user)
        self.assertEqual(step(north, "laptops")[0], False)
        for user, laptop in laptops.items():
            laptop.start()
            for node in (north, laptop):
                self.wait_for_mail(node, ["old", "newer", "after"], user)
                note_uids(node, user)
            self.assertEqual(north.messages(user, "INBOX").keys(), laptop.messages(user, "INBOX").keys())
        late.start()
        self.wait_for_mail(late, ["old", "newer", "after"])
        self.assertEqual(re.findall(rb"UIDVALIDITY \d+", b"".join(north.statuses())), validity)
        until("all returns are noted", lambda: len(json.loads((north.data / "recovery").read_text())["returned"]) == 3)
        full.stop()
        north.stop()
        north.start()
        done, texts = step(north, "laptops")
        self.assertTrue(done, texts)
        self.assertIn("full.example.org has returned, and handed in its changes", texts)
        north.cli("fsck")

    def test_a_thin_laptop_returns_although_no_node_has_a_body(self):
        self.begin("north")
        thin = self.add_laptop("thin", settings=NO_BODIES)
        self.back_up()
        self.north.deliver(message("only listed"))
        self.wait_for_mail(thin, ["only listed"])
        lose(self.north)
        recover(self.north, self.place)
        self.north.start()
        self.north.deliver(message("after"))
        until("the laptop gets new mail", lambda: "after" in subjects(thin))
        until(lambda: f"it has returned: {step(self.north, 'laptops')}", lambda: step(self.north, "laptops")[0])
        for node in (self.north, thin):
            self.wait_for_mail(node, ["Mail could not be recovered", "after"])

    def test_a_sealed_user_with_queued_mail_loses_nothing(self):
        """The backup has a state of the account that no node ever had: one without the queued message."""
        self.begin("north", listeners=("submission",))
        seal(self.north)
        laptop = self.add_laptop("laptop")
        self.north.deliver(message("old"))
        submit(self.north, "on its way", "HOLDFOR=3600")  # so that the flag is the account's next change
        until("the Outbox has it", lambda: laptop.messages(ADA, "Outbox"))
        self.back_up()
        with self.north.imap() as client:
            client.select()
            client.store("1", "+FLAGS", r"\Flagged")
        self.north.deliver(message("newer"))
        self.wait_for_mail(laptop, ["old", "newer"])
        laptop.stop()
        lose(self.north)
        recover(self.north, self.place)
        self.north.start()
        self.north.deliver(message("after"))
        laptop.start()
        for node in (self.north, laptop):
            self.wait_for_mail(node, ["old", "newer", "after"])
            with node.imap() as client:
                client.select()
                self.assertEqual(client.search(None, "FLAGGED")[1], [b"1"])

    def test_no_node_can_read_what_is_saved_and_no_laptop_gets_it(self):
        self.begin("north", settings="# a secret remark\n")
        laptop = self.add_laptop("laptop")
        self.back_up()
        self.north.deliver(message("later"))
        self.wait_for_mail(laptop, ["later"])
        file = base64.b64decode(re.search(r"^saved \w+ (\S+)", saved_records(self.north)["north"], re.MULTILINE)[1])
        self.assertTrue(file.startswith(b"age-encryption.org/v1\n"))
        saved = json.loads(run_client("age", "--decrypt", "--identity", self.place.path / "key.txt", given=file))
        self.assertEqual(base64.b64decode(saved["private_key"]), (self.north.data / "node.key").read_bytes())
        self.assertIn(b"a secret remark", base64.b64decode(saved["conf"]))

        def has(node, text):
            return [name for name, data in node_files(node) if any(text in each for each in (data, *inflated(data)))]

        encrypted = base64.b64encode(file)[-60:]
        self.assertTrue(has(self.north, encrypted))
        self.assertEqual(has(laptop, encrypted), [])
        for plain in (saved["private_key"], saved["conf"][:60], "a secret remark"):
            self.assertEqual(has(self.north, plain.encode()), [])

    def test_init_from_attracts_none_and_says_that_webmail_is_missing(self):
        self.begin("north")
        laptop = self.add_laptop("laptop")
        self.back_up()
        self.north.stop()
        new, said = begin_from(self, str(self.place.folder), self.place.key)
        self.assertIn("This node has no webmail", said)
        laptop.cli("cluster", "address", "north", new.peers)
        until("the laptop finds a stranger", lambda: "different node" in laptop.links()["north"]["state"])
        self.assertEqual(new.links(), {})
        Place(self).begin(new)
        new.cli("backup", "run")
        self.assertEqual(list(saved_records(new)), ["new"])
        self.assertNotIn("no webmail", begin_from(self, str(self.place.folder), self.place.key, listeners=("https",))[1])


class SeveralServers(Site):
    def setUp(self):
        self.begin("north", "south")
        self.south = self.cluster.members[1]

    def test_each_is_recovered_by_its_name(self):
        north, south = self.cluster.members
        north.deliver(message("old"))
        self.back_up()
        lose(north)
        lose(south)
        said = recover(north, self.place, check=False).stderr
        self.assertRegex(said, "add --name with the one that this host is to be: (north|south).example.org, ")
        self.assertIn("the backup has no server west", recover(north, self.place, "--name", "west", check=False).stderr)
        recover(north, self.place, "--name", "north")
        north.start()
        self.assertFalse(step(north, "servers")[0])
        north.deliver(message("at north"))

        terminal, inner = pty.openpty()
        self.addCleanup(os.close, terminal)
        os.write(terminal, f"{self.place.key}\x04south\n".encode())
        with open(inner, "rb") as typed:
            done = subprocess.run([south.posthorn, "-c", south.conf, "setup", "--recover", self.place.folder, "--key-stdin"],
                                  stdin=typed, capture_output=True, text=True, check=True, timeout=120)
        self.assertIn("Which of them is this host to be?", done.stderr)
        self.assertEqual((south.data / "addresses").read_text().split()[1], self.cluster.address(south, north))
        south.start()
        south.deliver(message("at south"))
        self.cluster.settle(messages=3)
        self.assertEqual(step(north, "servers"), (True, ["south.example.org is connected"]))

    def test_a_removed_server_is_not_offered(self):
        self.back_up()
        self.south.stop()
        self.north.cli("cluster", "remove", "south")
        until("its record is gone", lambda: list(saved_records(self.north)) == ["north"])
        self.north.cli("backup", "run")
        lose(self.north)
        self.assertIn("has no server south", recover(self.north, self.place, "--name", "south", check=False).stderr)
        recover(self.north, self.place)

    def test_a_server_that_saved_nothing_for_this_key_is_named(self):
        self.back_up()
        self.south.stop()
        self.place.begin(self.north)
        self.north.cli("backup", "run")
        lose(self.south)
        said = recover(self.south, self.place, "--name", "south", check=False).stderr
        self.assertIn("south.example.org has saved no key for this backup", said)
        self.assertIn("--name north.example.org", said)

    def test_users_of_a_server_that_stays_lost_have_their_mail(self):
        north, south = self.cluster.members
        north.cli("user", "move", BOB, "--to", "south")
        south.deliver(message("for bob"), user=BOB)
        self.back_up()
        lose(north)
        lose(south)
        recover(north, self.place, "--name", "north")
        north.start()
        north.cli("cluster", "remove", "south")
        self.wait_for_mail(north, ["for bob"], BOB)


class SharedName(PublicSite):
    def test_only_an_address_of_no_server_is_to_be_changed(self):
        north, place = self.north, Place(self)
        place.begin(north)
        north.cli("backup", "run")
        lose(north)
        hosts = "".join(f"{name} A {address}\nmail A {address}\n" for name, address in (("north", ADDRESSES["north"]),
                                                                                       ("south", "192.0.2.98")))
        self.outside.publish("example.org", f"{hosts}mail A 192.0.2.99\n")
        recover(north, place, "--name", "north")
        north.start()
        done, texts = step(north, "dns")
        self.assertFalse(done)
        self.assertEqual([text.partition(",")[0] for text in texts if "leads to this host" not in text],
                         ["mail.example.org leads to 192.0.2.99"])


class BehindNat(unittest.TestCase):
    def test_an_office_is_asked_for_no_record_and_links_to_the_shared_name(self):
        site, place = self.enterContext(RoutedSite()), Place(self)
        office = site.office
        office.cli("user", "set", ADA, "--admin", "on")
        site.await_abilities(office, serves="no")
        place.begin(office)
        office.cli("backup", "run")
        lose(office)
        recover(office, place, "--name", "office")
        office.start()
        self.assertIn("\nhttps://mail.example.org/admin/#link=", recover(office, place).stdout)
        self.assertNotIn("office.example.org", "".join(step(office, "dns")[1]))
        office.stop()
        until("the cloud says why it cannot dial", lambda: "it has no open port" in site.cloud.links()["office"]["state"])


class AnotherHost(PublicSite):
    names = ("north",)

    def test_the_node_starts_without_the_old_addresses_and_files(self):
        north, place, old = self.north, Place(self), ADDRESSES["north"]
        gone = place.path / "gone"
        gone.mkdir()
        gone.chmod(0o777)
        for name, file in zip(("certificate.pem", "key.pem"), self.outside.authority.certify("north.example.org"), strict=True):
            (gone / name).write_text(file.read_text())
        (gone / "secret").write_text("secret\n")
        north.deliver(message("one"))
        north.stop()
        old_data, north.data = north.data, gone / "data"
        old_data.rename(north.data)
        north.conf.write_text(north.conf_text() + f'tls {{ certificate = "{gone}/certificate.pem" key = "{gone}/key.pem" }}\n'
                              f'oauth {{ secret = "{gone}/secret" }}\nkeep_deleted = 9 days\n'
                              f'listen {{ lmtp += {{"{old}:24", "unix:{gone}/lmtp"}}  peers = {{"{old}:2525"}} }}\n')
        north.conf.chmod(0o640)
        shutil.chown(north.conf, group="nogroup")
        north.start()
        north.cli("cluster", "invite")
        place.begin(north)
        north.cli("backup", "run")
        original = north.conf.read_text()
        lose(north)
        shutil.rmtree(gone)
        namespaces.ip("address", "delete", f"{old}/32", "dev", "lo")
        namespaces.ip("route", "add", "default", "dev", "lo", "src", SPARE)

        said = recover(north, place).stdout
        north.start()
        self.assertEqual(subjects(north), ["one"])
        notes = status(north)["notes"]
        for note in (f"smtp listens on [::]:25, because this host cannot listen on {old}:25",
                     f"lmtp listens on 127.0.0.1:24, because this host cannot listen on {old}:24",
                     f"lmtp does not listen on unix:{gone}/lmtp, because that directory is missing",
                     f"the data is in the default directory, because this host has no place for {gone}/data",
                     f"the lost server's configuration is in {north.conf}.saved"):
            self.assertIn(note, notes)
            self.assertIn(note, said)
        self.assertIn("tls.certificate and tls.key are left out", said)
        self.assertEqual(pathlib.Path(f"{north.conf}.saved").read_text(), original)
        self.assertEqual(stat.S_IMODE(north.conf.stat().st_mode), 0o640)
        self.assertEqual(north.cli("config", "get", "keep_deleted").stdout.splitlines()[0], "9 days")
        smtplib.SMTP(SPARE, 25).quit()
        with self.assertRaises(ConnectionRefusedError):
            smtplib.LMTP(SPARE, 24)
        until("the other nodes are told the new address", lambda: json.loads(north.cli(
            "cluster", "status", "--json", check=False).stdout)["nodes"][0]["addresses"] == ["north.example.org:2525"])

        self.assertEqual(step(north, "files"), (False, [f"the file {gone}/secret of the setting oauth.secret is missing"]))
        gone.mkdir()
        (gone / "secret").write_text("secret\n")
        self.assertEqual(step(north, "files"), (True, []))
        self.assertFalse(step(north, "certificate")[0])
        self.certify(north, "mail.example.org")
        self.assertEqual(step(north, "certificate"), (True, []))

        until(lambda: f"the old address is noticed: {step(north, 'dns')}",
              lambda: f"north.example.org leads to {old}, which is not this host" in step(north, "dns")[1])
        self.outside.publish("example.org", f"north A {SPARE}\nmail A {SPARE}\n@ MX 10 north\n")
        until("the new address is noticed",
              lambda: f"north.example.org leads to this host, at {SPARE}" in step(north, "dns")[1])
