"""The first release and this program in one cluster: nodes are upgraded one after another, some of them late."""

import base64
import functools
import pathlib
import random
import re
import smtplib
import sys
import unittest

sys.path.insert(1, str(pathlib.Path(__file__).resolve().parent.parent / "crash"))
import kill9  # noqa: E402
import kill_any  # noqa: E402
from case import ADA, BOB, PASSWORDS, message  # noqa: E402
from node import NO_DNS, free_ports, program  # noqa: E402
from nodes import Cluster, Member, until  # noqa: E402
from support.clock_offset import Later  # noqa: E402
from support.old_releases import FIRST_RELEASE, FORMAT_2, FORMAT_4, FORMAT_5, NEWEST_FORMAT, older_program  # noqa: E402
from support.sending_node import EVE, Sender, letter  # noqa: E402
from support.web_session import code_of  # noqa: E402
from test_apart import Client  # noqa: E402
from test_believers import Believer  # noqa: E402

WENT_ON = 30                    # messages that clients deliver or append until they have gone on
PATIENCE_S = 31 * 24 * 60 * 60  # a laptop is waited for 30 days
SLOW_LINK = 4_000_000           # bytes a second
LATE_ATTEMPTS = 4
REFUSED = "upgrade that node; the mail that it accepted in the meantime is then replicated"
REFUSED_BY_OLD = "update the older of the two"


class Update(kill_any.Trial):
    """The clients of kill_any.py work at all nodes while one node is upgraded.  Messages keep their UIDs."""

    def __init__(self, cluster, seed):
        super().__init__(cluster, seed)
        self.settled = {}  # {(user, mailbox, subject): (UIDVALIDITY, UID)}
        self.make_mailboxes()
        editor = self.editors[0]
        self.wanderer = Client(editor.user, editor.here)  # at another node each time

    def wait_for_clients(self):
        """Waits until the clients that have a node have made progress."""
        done = sum(client.count for client in self.clients)
        until("clients go on", lambda: self.errors or sum(client.count for client in self.clients) > done + WENT_ON)

    def work_beside(self, act, changed=None):
        """Clients work before, during and after act(), in which the node `changed` is stopped."""
        editor = self.editors[0]
        believers = [Believer(member, editor.user, qresync, editor.here)
                     for member in self.cluster.members if member is not changed for qresync in (False, True)]
        threads = self.begin_load()
        self.wait_for_clients()
        act()
        self.wait_for_clients()
        for kind in ("lmtp", "imap"):
            self.shut(kind)
        for thread in threads:
            thread.join()
        if self.errors:
            raise self.errors[0]
        self.cluster.settle(kill9.USERS)
        self.look(self.cluster.members)
        self.check()
        self.check_uids()
        for believer in believers:
            believer.check()
            believer.close()
        for member in self.cluster.members:
            self.wanderer.synchronize(member)
            if any(self.wanderer.differs(member)):
                raise RuntimeError(f"a client that comes to {member.name} lacks {self.wanderer.differs(member)}")

    def check_uids(self):
        """Checks that messages still have the UIDs they had in the last settled state."""
        now = {(user, mailbox, subject): (uidvalidity, uid)
               for (user, mailbox, uidvalidity, uid), subject in self.named.items()}
        for place, number in self.settled.items():
            if now[place] != number:
                raise RuntimeError(f"{place} was {number}, and is {now[place]}")
        self.settled = now


class Upgrade(unittest.TestCase):
    def setUp(self):
        self.old, self.new = older_program(FIRST_RELEASE), program()

    def enter(self, *names, users=None, old=None):
        """Starts a cluster of the first release, or of another old program."""
        old = old or self.old
        self.cluster = self.enterContext(Cluster(*names, make=lambda name: Member(name, users=users, posthorn=old)))
        return self.cluster.members

    def laptop(self, inviter, users, posthorn):
        """Adds a node that holds only these users."""
        laptop = Member("laptop", users=users, posthorn=posthorn)
        self.cluster.members.append(laptop)
        self.cluster.join(laptop, inviter, grants=users)
        return laptop

    def run_as(self, member, posthorn):
        member.stop()
        member.posthorn = posthorn
        member.start()

    def link(self, member):
        for other in self.cluster.inside:
            if other is not member:
                self.cluster.heal_now(member, other)

    def update(self, member):
        self.run_as(member, self.new)
        self.link(member)

    def format_at(self, member):
        """Returns the node's format according to `cluster status`."""
        told = member.cli("cluster", "status", check=False).stdout
        return next(line for line in told.splitlines() if line.startswith("Mail is stored in format"))

    def is_refused(self, new, old):
        """Both sides report the refusal and its reason."""
        there, here = new.links()[old.name], old.links()[new.name]
        return there and here and REFUSED in there["state"] and REFUSED_BY_OLD in here["state"]

    def wait_for_the_newest_format(self, members):
        until("all say that the format has changed", lambda: all("format-changed" in member.log() for member in members))
        for member in members:
            self.assertEqual(self.format_at(member), f"Mail is stored in format {NEWEST_FORMAT}.")

    def test_nodes_are_updated_one_at_a_time_while_clients_go_on(self):
        north, south = self.enter("north", "south", users=kill9.USERS)
        self.laptop(north, kill9.USERS, self.old)
        seed = random.SystemRandom().randrange(1 << 32)
        print(f"update: seed {seed}")
        trial = Update(self.cluster, seed)
        self.addCleanup(trial.close)
        waiting = [member.name for member in self.cluster.members]
        for member in self.cluster.members:
            trial.work_beside(functools.partial(self.update, member), changed=member)
            waiting.remove(member.name)
            self.check_directory(member, [north, south])
            for name in waiting:
                self.assertIn("Mail is stored in format 1, until these nodes are upgraded: ", self.format_at(north))
                self.assertIn(f"{name}.example.org", self.format_at(north))
        self.wait_for_the_newest_format(self.cluster.members)
        trial.work_beside(lambda: None)
        trial.check_stores()

    def work_beside_old_peer(self, commit, number):
        """Upgrades one of two nodes of a frozen format under load: both must write the same commits.  Returns the Update."""
        make = functools.partial(Member, users=kill9.USERS, posthorn=older_program(commit), settings=NO_DNS)
        self.cluster = self.enterContext(Cluster("north", "south", make=make))
        north, _ = self.cluster.members
        seed = random.SystemRandom().randrange(1 << 32)
        print(f"format {number}: seed {seed}")
        trial = Update(self.cluster, seed)
        self.addCleanup(trial.close)
        trial.work_beside(functools.partial(self.update, north), changed=north)
        self.assertIn(f"Mail is stored in format {number}", self.format_at(north))
        self.cluster.check_refs()
        return trial

    def test_the_program_of_format_4_writes_the_same_commits(self):
        self.work_beside_old_peer(FORMAT_4, 4)

    def test_the_last_release_works_beside_this_one_until_the_format_changes(self):
        trial = self.work_beside_old_peer(FORMAT_5, 5)
        north, south = self.cluster.members
        trial.work_beside(functools.partial(self.update, south), changed=south)
        self.wait_for_the_newest_format([north, south])
        trial.work_beside(lambda: None)
        trial.check_stores()

    def deliver_in_time(self, member, user):
        """Delivers 12 MB, and returns them.  On a busy machine a copy may be late: that is logged, and we try again."""
        for attempt in range(LATE_ATTEMPTS):
            text = message(f"large {attempt}", base64.encodebytes(random.randbytes(9_000_000)).decode().replace("\n", "\r\n"))
            logged = len(member.log())
            member.deliver(text, user=user)
            if not re.search(rf" warn (copy-late|alone) user={user}", member.log()[logged:]):
                return text
            self.cluster.settle([user], messages=attempt + 2)
            self.link(member)  # a new link is waited for again
        return self.fail(f"{member.name} never waits for the copy")

    def test_large_mail_is_on_both_disks_before_the_format_changes(self):
        """The upgraded node is killed as soon as it has acknowledged, whether or not it is the mailbox's writer."""
        make = functools.partial(Member, posthorn=older_program(FORMAT_5), settings=NO_DNS)
        self.cluster = self.enterContext(Cluster("north", "south", make=make))
        north, south = self.cluster.members
        self.update(south)
        for proxy in self.cluster.between(north, south):
            proxy.rate = SLOW_LINK
        for user, writer in ((ADA, north), (BOB, south)):
            writer.deliver(message("first"), user=user)
            self.cluster.settle([user], messages=1)
            text = self.deliver_in_time(south, user)
            south.kill()
            uid = until("north lists it", lambda user=user, text=text: [
                uid for uid, name in north.names(user).items() if f"Subject: {name}\r\n".encode() in text[:200]])
            self.assertTrue(north.do("FETCH", str(uid[0]), "(BODY.PEEK[])", user=user)[0][1].endswith(text))
            south.start()
            self.link(south)
        self.assertIn("Mail is stored in format 5, until", self.format_at(south))

    def check_directory(self, updated, servers):
        """Checks that a newly created user can log in and receive mail at all nodes."""
        user = self.cluster.add_user(f"{updated.name}@example.org", password=f"of {updated.name}", at=0)
        for member in servers:
            member.deliver(message(f"at {member.name}"), user=user)
        self.cluster.settle([user], messages=len(servers), members=servers)

    def test_a_laptop_that_stays_old_is_waited_for_for_a_month(self):
        north, = self.enter("north")
        laptop = self.laptop(north, {ADA: PASSWORDS[ADA]}, self.old)
        north.deliver(message("before"))
        self.cluster.settle(messages=1)
        self.cluster.cut(north, laptop)
        laptop.deliver(message("on the way"))
        laptop.do("STORE", "1", "+FLAGS", "(\\Flagged)")
        self.run_as(north, self.new)
        until("only the laptop is waited for",
              lambda: self.format_at(north) ==
              "Mail is stored in format 1, until these nodes are upgraded: laptop.example.org.")
        later = self.enterContext(Later())
        north.serve_env |= later.env
        self.run_as(north, self.new)
        later.go_on(PATIENCE_S + 60)
        self.wait_for_the_newest_format([north])
        north.deliver(message("a month later"))
        self.cluster.heal(north, laptop)
        laptop.cli("cluster", "address", "north", self.cluster.address(laptop, north))
        until("both sides refuse", lambda: self.is_refused(north, laptop))
        laptop.deliver(message("refused, and kept"))
        self.update(laptop)
        self.cluster.settle(messages=4)
        self.assertEqual(north.messages(ADA, "INBOX")[1][0], {b"\\Flagged"})
        self.cluster.check_refs([north])

    def test_a_node_is_without_a_lane_only_beside_an_old_one(self):
        """Where lanes cannot be split, a laptop has one.  The node then refuses all mail, which must show in `status` and
        `cluster status`."""
        north, = self.enter("north")
        laptop = self.laptop(north, {ADA: PASSWORDS[ADA]}, self.new)
        north.deliver(message("before"))
        self.cluster.settle(messages=1)
        self.assertEqual(laptop.cli("status").returncode, 0)
        laptop.stop()
        self.assertIn("no unused UID range", laptop.cli("restored", check=False).stderr)
        laptop.start()
        until("it finds no other lane", lambda: "lane-not-changed" in laptop.log())
        with self.assertRaises(smtplib.SMTPException):
            laptop.deliver(message("no"))
        for words in (["status"], ["cluster", "status"]):
            told = laptop.cli(*words, check=False)
            self.assertEqual(told.returncode, 1, told.stdout)
            self.assertRegex(told.stdout, r"\nerror \[data-copied\]: .*\n.* once all nodes are upgraded")
        self.update(north)
        self.wait_for_the_newest_format([north, laptop])
        until("it has a lane", lambda: laptop.cli("status", check=False).returncode == 0)
        laptop.deliver(message("yes"))
        self.cluster.settle(messages=2)

    def test_old_and_new_programs_invite_each_other_until_the_format_changes(self):
        north, = self.enter("north")
        north.deliver(message("before"))
        south, third, late = (Member(name, posthorn=posthorn)
                              for name, posthorn in (("south", self.new), ("third", self.old), ("late", self.old)))
        self.cluster.members += [south, third, late]
        self.cluster.join(south, north)
        self.cluster.join(third, south)
        for member in (north, south, third):
            member.deliver(message(f"at {member.name}"))
        self.cluster.settle(messages=4)
        for member in (north, third):
            self.update(member)
        self.wait_for_the_newest_format([north, south, third])
        late.init()
        late.start()
        token = north.cli("cluster", "invite", "--address", self.cluster.address(late, north)).stdout.strip()
        refused = late.cli("cluster", "join", token, check=False)
        self.assertEqual(refused.returncode, 1)
        self.assertIn("upgrade the new node, then join again", refused.stderr)
        self.run_as(late, self.new)
        late.cli("cluster", "join", "--address", self.cluster.address(north, late), token)
        until("late has the mail", lambda: late.statuses() == north.statuses())
        self.cluster.check_refs([north, south, third])

    def test_what_format_3_notes_begins_when_all_can_read_it(self):
        def saved(member):
            """Returns, for each message in INBOX, whether its save date is known."""
            with member.reading(ADA, readonly=True) as client:
                return [b"NIL" not in part for part in client.uid("FETCH", "1:*", "(SAVEDATE)")[1]]

        def append(member, subject):
            with member.reading(ADA) as client:
                client.append("INBOX", None, None, message(subject))

        north, south = self.enter("north", "south", old=older_program(FORMAT_2))
        append(south, "old")
        self.cluster.settle([ADA], messages=1)
        self.update(north)
        until("the new one has said what it can do", lambda: self.format_at(north) ==
              "Mail is stored in format 2, until these nodes are upgraded: south.example.org.")
        append(north, "at the new one")
        append(south, "at the old one")
        self.cluster.settle([ADA], messages=3)
        self.assertEqual(saved(north), [False] * 3)
        self.update(south)
        self.wait_for_the_newest_format([north, south])
        append(south, "new")
        self.cluster.settle([ADA], messages=4)
        for member in north, south:
            self.assertEqual(saved(member), [False] * 3 + [True])

    def test_nothing_is_sent_while_the_first_release_could_not_read_the_queue(self):
        north, south = self.enter("north", "south")
        north.port["submission"] = free_ports(1)[0]
        north.stop()
        north.posthorn = self.new
        north.write_conf()
        self.update(north)
        with self.assertRaises(smtplib.SMTPDataError) as refused:
            Sender.send(north, letter("too early"), to=[BOB, EVE])
        self.assertEqual(refused.exception.smtp_code, 451)
        self.assertIn(b"upgrade all nodes to send mail", refused.exception.smtp_error)
        north.cli("alias", "add", "club@example.org", EVE)
        with smtplib.SMTP("127.0.0.1", north.port["smtp"], local_hostname="client.example") as client:
            self.assertRaises(smtplib.SMTPDataError, client.sendmail, EVE, ["club@example.org"], message("to pass on"))
        north.deliver(message("comes to both"))
        self.cluster.settle([ADA, BOB], messages=1)
        self.update(south)
        self.wait_for_the_newest_format([north, south])
        Sender.send(north, letter("in time"), to=[BOB])
        until("the other node has it", lambda: list(south.names(BOB).values()) == ["in time"])

    def test_an_old_program_keeps_what_it_does_not_know_of_users(self):
        def wait_for_directory():
            until("both have one directory", lambda: north.refs()[0] == south.refs()[0])  # refs/cluster

        north, south = self.enter("north", "south", old=older_program(FORMAT_2))
        self.update(north)
        north.cli("user", "set", ADA, "--admin", "on")
        secret = north.cli("second-factor", "on", ADA).stdout.split()[0]
        north.cli("second-factor", "on", ADA, code_of(secret))
        wait_for_directory()
        south.cli("passwd", ADA, "--password-stdin", given="another\n")
        wait_for_directory()
        self.assertEqual(north.cli("second-factor", "show", ADA).stdout, "on\n")
        self.assertIn(f"{ADA} (admin)", north.cli("user", "list").stdout)
