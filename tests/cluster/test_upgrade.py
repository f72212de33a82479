"""The last release and this program in one cluster: nodes are upgraded one after another."""

import base64
import functools
import pathlib
import random
import re
import sys
import unittest

sys.path.insert(1, str(pathlib.Path(__file__).resolve().parent.parent / "crash"))
import kill9  # noqa: E402
import kill_any  # noqa: E402
from case import ADA, BOB, message  # noqa: E402
from node import program  # noqa: E402
from nodes import Cluster, Member, until  # noqa: E402
from support.corruption import git  # noqa: E402
from support.old_mail import expunge  # noqa: E402
from support.old_releases import older_program  # noqa: E402
from support.sealing import seal, seal_status  # noqa: E402
from support.snapshots import OldSite, roots  # noqa: E402
from test_apart import Client  # noqa: E402
from test_believers import Believer  # noqa: E402

WENT_ON = 30           # messages that clients deliver or append until they have gone on
SLOW_LINK = 4_000_000  # bytes a second
LATE_ATTEMPTS = 4
DORA = "dora@example.org"  # has a record of format 1, and has never logged in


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


class UpgradeCase(unittest.TestCase):
    def link(self, member):
        for other in self.cluster.inside:
            if other is not member:
                self.cluster.heal_now(member, other)

    def update(self, member):
        member.stop()
        member.posthorn = program()
        member.start()
        self.link(member)


class Upgrade(UpgradeCase):
    def enter(self, *names, users=None):
        """Starts a cluster of the last release."""
        self.cluster = self.enterContext(Cluster(*names, make=functools.partial(Member, users=users, posthorn=older_program())))
        return list(self.cluster.members)

    def add(self, member, inviter, grants=()):
        self.cluster.members.append(member)
        self.cluster.join(member, inviter, grants=grants)
        return member

    def test_nodes_are_updated_one_at_a_time_while_clients_go_on(self):
        north, south = self.enter("north", "south", users=kill9.USERS)
        self.add(Member("laptop", users=kill9.USERS, posthorn=older_program()), north, grants=kill9.USERS)
        seed = random.SystemRandom().randrange(1 << 32)
        print(f"update: seed {seed}")
        trial = Update(self.cluster, seed)
        self.addCleanup(trial.close)
        for member in self.cluster.members:
            trial.work_beside(functools.partial(self.update, member), changed=member)
            self.check_directory(member, [north, south])
            self.cluster.check_refs([north, south])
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

    def test_large_mail_is_on_both_disks(self):
        """The upgraded node is killed as soon as it has acknowledged, whether or not it is the mailbox's writer."""
        north, south = self.enter("north", "south")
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

    def test_each_program_makes_the_other_ones_commits(self):
        """A node replays its peer's steps, and warns if they lead to another commit."""
        nodes = self.enter("north", "south")
        self.update(nodes[1])
        for node in nodes:
            box = f"At {node.name}"
            for subject in "one", "two", "three":
                node.deliver(message(f"{subject} {box}"))
                until("it has a UID", lambda node=node, name=f"{subject} {box}": name in node.names().values())
            one, two, three = (str(node.uid_of(f"{subject} {box}")) for subject in ("one", "two", "three"))
            with node.imap() as client:
                client.select()
                for words in (("CREATE", f'"{box}/Below"'), ("SUBSCRIBE", f'"{box}"'), ("SETACL", f'"{box}"', BOB, "lr"),
                              ("CREATE", f'"{box}/Shared"'), ("UID", "STORE", one, "+FLAGS", "(\\Deleted work)"),
                              ("UID", "COPY", f"{one},{two}", f'"{box}"'), ("UID", "MOVE", three, f'"{box}/Shared"'),
                              ("EXPUNGE",), ("RENAME", f'"{box}/Below"', f'"{box}/Beside"'), ("DELETE", f'"{box}/Shared"')):
                    self.assertEqual(client.xatom(*words)[0], "OK", words)
                    self.cluster.check_refs()
                client.append(f'"{box}"', None, '"01-Jan-2020 00:00:00 +0000"', message("appended"))
            self.cluster.check_refs()
        self.cluster.cut(*nodes)
        for node in nodes:
            node.deliver(message(f"apart at {node.name}"))
            expunge(node, node.uid_of(f"two At {node.name}"))
        self.cluster.heal_now(*nodes)
        until("both show both", lambda: all(len(node.names()) == 2 for node in nodes))
        self.cluster.check_refs()
        for node in nodes:
            self.assertNotIn("warn steps-not-applied", node.log())

    def test_each_program_undeletes_purges_and_seals_for_the_other(self):
        nodes = self.enter("north", "south", users={ADA: "a long enough password", BOB: "another long password"})
        self.update(nodes[1])
        for number, (node, user) in enumerate(zip(nodes, (ADA, BOB), strict=True), 1):
            node.deliver(message("back"), message("purged"), user=user)
            self.cluster.settle([user], messages=2)
            back = str(node.uid_of("back", user))
            node.do("STORE", back, "+FLAGS", "(\\Deleted)", user=user)
            node.do("EXPUNGE", back, user=user)
            node.cli("undelete", user, "--uid", back)
            node.cli("purge", user, "INBOX", str(node.uid_of("purged", user)))
            until("it is purged", lambda number=number: all(one.log().count("purged-everywhere") == number for one in nodes))
            seal(node, user)
            until("it is sealed", lambda node=node, user=user: not seal_status(node, user)["plaintext_on"])
            node.deliver(message("sealed"), user=user)
            self.cluster.settle([user], messages=2)
            self.assertEqual([sorted(one.names(user).values()) for one in nodes], [["back", "sealed"]] * 2)
        self.cluster.check_refs()
        for node in nodes:
            self.assertNotRegex(node.log(), "warn steps-not-applied|mail-retained|purge-repeated")

    def check_directory(self, updated, servers):
        """Checks that a newly created user can log in and receive mail at all nodes."""
        user = self.cluster.add_user(f"{updated.name}@example.org", password=f"of {updated.name}", at=0)
        for member in servers:
            member.deliver(message(f"at {member.name}"), user=user)
        self.cluster.settle([user], messages=len(servers), members=servers)

    def test_old_and_new_programs_invite_each_other(self):
        north, = self.enter("north")
        north.deliver(message("before"))
        south = self.add(Member("south"), north)
        self.add(Member("third", posthorn=older_program()), south)
        self.cluster.wait_for_first_copies()
        for member in self.cluster.members:
            member.deliver(message(f"at {member.name}"))
        self.cluster.settle(messages=4)
        self.cluster.check_refs()


class AccountsOfFormat1(UpgradeCase):
    """The last release has taken a cluster of the first to format 6.  It converts an account only at its next change,
    so Bob's is still of format 1.  Then one node is upgraded."""

    def setUp(self):
        self.cluster = site = self.enterContext(OldSite("format-1/apart", posthorn=older_program()))
        self.new, self.old = site.members
        site.start(*site.members)
        until("both have format 6", lambda: all("format-changed" in node.log() for node in site.members))
        site.check_refs()
        self.update(self.new)
        for node in site.members:
            node.users[DORA] = "secret"
            node.cli("checkpoint")
            self.assertNotRegex(git(node, "show", f"refs/mail/{BOB}:.home"), "(?m)^format ")
        self.bobs = list(self.old.names(BOB).values())

    def check_merged(self, bobs, doras):
        self.cluster.settle([BOB], messages=len(bobs))
        self.cluster.settle([DORA], messages=len(doras))
        self.cluster.check_refs()
        for node in self.cluster.members:
            self.assertCountEqual(node.names(BOB).values(), bobs)
            self.assertCountEqual(node.names(DORA).values(), doras)
            self.assertNotRegex(node.log(), "mail-retained|protocol violation")
            self.assertEqual(node.cli("fsck").stdout, "no damage found\n")

    def change_in_turn(self, *nodes):
        subjects = []
        for node in nodes * 2:
            subjects.append(f"number {len(subjects)}")
            for user in BOB, DORA:
                node.deliver(message(subjects[-1]), user=user)
            self.check_merged(self.bobs + subjects, subjects)
        self.assertIn(self.cluster.expected["first_state"], roots(nodes[0], DORA))

    def test_the_new_program_makes_the_first_change(self):
        self.change_in_turn(self.new, self.old)

    def test_the_old_program_makes_the_first_change(self):
        self.change_in_turn(self.old, self.new)

    def test_both_make_it_in_a_partition(self):
        self.cluster.cut(self.new, self.old)
        for node, subject in zip(self.cluster.members, self.bobs, strict=False):
            for user in BOB, DORA:
                node.deliver(message(f"at {node.name}"), user=user)
            expunge(node, node.uid_of(subject, BOB), user=BOB)
            self.assertEqual(roots(node, DORA), [self.cluster.expected["first_state"]])
        self.cluster.heal_now(self.new, self.old)
        self.check_merged([*self.bobs[2:], "at north", "at south"], ["at north", "at south"])
