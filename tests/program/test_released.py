"""Data directories written by released versions (tests/released) open intact: this program shows all that those versions
showed, keeps working with the data, and makes no unrequested changes."""

import imaplib
import json
import pathlib
import re
import shutil
import sys
import unicodedata
import unittest

TESTS = pathlib.Path(__file__).resolve().parent.parent
sys.path.insert(1, str(TESTS / "clients"))
from case import ADA, BOB, CLIENT_S, message  # noqa: E402
from support import dav_cluster  # noqa: E402
from support.backups import Place, begin_from  # noqa: E402
from support.s3_servers import Garage  # noqa: E402
from support.snapshots import ArchivedCluster, OldSite, collections, old_sites, roots, told  # noqa: E402
from test_scram import Exchange, authenticate  # noqa: E402

FIRST_RELEASE = "e6ea67489ec9da75a5b73a555bff9f63b4938943"
FORMAT_FILE, RAISED = "posthorn-format", "posthorn store 6\n"
NEW_FLAGS = {b"\\Flagged", b"$New"}


def number(status, name):
    return int(re.search(rb"%s (\d+)" % name, status)[1])


def edit(node, user, mailbox, uids):
    """Adds a message, flags the first of the old ones, expunges the last if there are several."""
    answers = []
    with node.reading(user, mailbox) as client:
        if mailbox == '"INBOX"' and user.isascii():
            node.deliver(message("new"), user=user)
        else:
            answers.append(client.append(mailbox, None, None, message("new")))
        if uids:
            answers.append(client.uid("STORE", str(uids[0]), "+FLAGS", f"({b' '.join(NEW_FLAGS).decode()})"))
        if len(uids) > 1:
            answers.append(client.uid("STORE", str(uids[-1]), "+FLAGS", "(\\Deleted)"))
            answers.append(client.uid("EXPUNGE", str(uids[-1])))
    if any(kind != "OK" for kind, _ in answers):
        raise AssertionError(f"{user}: {mailbox}: {answers}")


def edited(messages):
    """Returns the expected state after edit(), except for the MODSEQ of the flagged message."""
    uids = list(messages)
    there = {uid: messages[uid] for uid in uids[:1] + uids[1:-1]}
    for uid in uids[:1]:
        flags, date, _, *octets = there[uid]
        there[uid] = (flags | NEW_FLAGS, date, None, *octets)
    return there


def own_mailboxes(node, user):
    return {name: mailbox for name, mailbox in node.mailboxes(user).items() if not name.startswith('"Other Users/')}


def archives(name):
    """Returns (directory, expected.json, users) of each release's archive of that name."""
    found = []
    for file in sorted((TESTS / "released").glob(f"*/{name}/expected.json")):
        expected = json.loads(file.read_text())
        found.append((file.parent, expected, {user: seen["password"] for user, seen in expected["users"].items()}))
    assert found, name
    return found


def without_new_fields(now, then):
    """Returns a JSON value without the fields that the earlier one lacks."""
    if isinstance(now, dict) and isinstance(then, dict):
        return {key: without_new_fields(value, then[key]) for key, value in now.items() if key in then}
    if isinstance(now, list) and isinstance(then, list) and len(now) == len(then):
        return list(map(without_new_fields, now, then))
    return now


def texts_of(seen):
    return {(user, path): one["texts"] for user, of_user in seen.items() for path, one in of_user.items()}


class Released(unittest.TestCase):
    def try_all(self, name, s3=None):
        for folder, expected, users in archives(name):
            with self.subTest(folder.parent.name), ArchivedCluster(folder, users, s3) as cluster:
                for node in cluster.members:
                    self.check_shown(node, expected)
                    self.assertEqual(node.cli("fsck").stdout, "no damage found\n")
                self.check_commands(cluster.members[0], expected)
                self.go_on(cluster)
                self.check_aliases(cluster.members[0], expected["directory"]["alias"])

    def check_commands(self, node, expected):
        for words, then in expected.get("commands", ()):
            now = node.cli(*words).stdout
            self.assertEqual(without_new_fields(json.loads(now), then) if "--json" in words else now, then)

    def check_shown(self, node, expected):
        shown = told(node)
        self.assertEqual(shown["directory"], expected["directory"])
        for user, then in expected["users"].items():
            now = shown["users"][user]
            self.assertEqual(now["list"], then["list"])
            self.assertEqual(list(now["mailboxes"]), list(then["mailboxes"]))
            for mailbox, seen in then["mailboxes"].items():
                self.assertEqual(now["mailboxes"][mailbox], seen, f"{user}: {mailbox}")
            client = imaplib.IMAP4("127.0.0.1", node.port["imap"], timeout=CLIENT_S)
            self.addCleanup(client.shutdown)
            password = then["password"]
            if expected["program"] != FIRST_RELEASE:  # which derived SCRAM keys without SASLprep
                password = unicodedata.normalize("NFKC", password)
            authenticate(client, Exchange(user, password))

    def go_on(self, cluster):
        """Changes every mailbox, at one node or another, and restarts all nodes."""
        nodes = cluster.members
        before = {user: own_mailboxes(nodes[0], user) for user in nodes[0].users}
        for user, mailboxes in before.items():
            for i, (mailbox, (_, messages)) in enumerate(mailboxes.items()):
                edit(nodes[i % len(nodes)], user, mailbox, list(messages))
        cluster.settle(before)
        for node in nodes:
            node.stop()
            node.start()
        for node in nodes[1:]:
            cluster.wait_for_link(nodes[0], node)
        cluster.settle(before)
        for user, mailboxes in before.items():
            after = own_mailboxes(nodes[0], user)
            self.assertEqual(list(after), list(mailboxes))
            for mailbox, was in mailboxes.items():
                with self.subTest(user=user, mailbox=mailbox):
                    self.check_edited(was, after[mailbox])
        for node in nodes:
            node.cli("checkpoint")
            self.assertEqual(node.cli("fsck").stdout, "no damage found\n")

    def check_edited(self, was, now):
        (status, messages), (status_now, messages_now) = was, now
        self.assertEqual(number(status_now, b"UIDVALIDITY"), number(status, b"UIDVALIDITY"))
        new = [uid for uid in messages_now if uid >= number(status, b"UIDNEXT")]
        self.assertEqual(len(new), 1)
        old = {uid: seen for uid, seen in messages_now.items() if uid not in new}
        for uid in list(messages)[:1]:
            flags, date, modseq, *octets = old[uid]
            self.assertGreater(modseq, number(status, b"HIGHESTMODSEQ"))
            old[uid] = (flags, date, None, *octets)
        self.assertEqual(old, edited(messages))

    def check_aliases(self, node, aliases):
        for alias, targets in aliases.items():
            node.deliver(message(f"to {alias}"), user=alias.replace("*", "anybody"))
            for user in targets:
                self.assertIn(f"to {alias}", node.names(user).values())

    def test_the_data_of_a_released_node_opens(self):
        self.try_all("one")

    def test_a_cluster_that_was_apart(self):
        self.try_all("two")

    def test_nodes_that_have_not_merged_open_alone_and_go_on_together(self):
        for name in old_sites("apart"):
            with self.subTest(name), OldSite(name) as site:
                site.sever(*site.members)
                site.start(*site.members)
                for node in site.members:
                    self.check_shown(node, site.expected | site.expected["apart"][node.name])
                    self.assertEqual(node.cli("fsck").stdout, "no damage found\n")
                site.heal_now(*site.members)
                site.settle(site.members[0].users)
                self.go_on(site)

    def test_a_user_who_has_never_logged_in_gets_the_first_state_that_the_release_made(self):
        for name in old_sites("apart"):
            with self.subTest(name), OldSite(name) as site:
                north = site.members[0]
                site.start(north)
                north.deliver(message("first"), user="dora@example.org")
                self.assertEqual(roots(north, "dora@example.org"), [site.expected["first_state"]])

    def test_the_first_start_or_change_keeps_older_programs_out(self):
        for act in lambda node: node.start(), lambda node: node.cli("domain", "add", "example.net"):
            with OldSite("format-1/one") as site:
                node, = site.members
                act(node)
                self.assertEqual((node.data / FORMAT_FILE).read_text(), RAISED)

    def test_a_lost_or_torn_format_file_is_rebuilt(self):
        with OldSite("format-3/one") as site:
            node, = site.members
            site.start(node)
            for harm in pathlib.Path.unlink, lambda file: file.write_text(RAISED[:11]):
                node.stop()
                harm(node.data / FORMAT_FILE)
                node.start()
                self.assertEqual((node.data / FORMAT_FILE).read_text(), RAISED)

    def test_a_node_that_was_killed(self):
        self.try_all("killed")

    def test_messages_in_parts_and_sharded_lists(self):
        self.try_all("parts")

    def test_sealed_placed_and_renamed_users(self):
        self.try_all("placed")

    def check_merge(self, cluster):
        """Changes two fields of an event that has been merged before, on both sides of a partition."""
        here, there = (dav_cluster.client(node, ADA) for node in cluster.members)
        cluster.cut(*cluster.members)
        dav_cluster.edit(here, here.calendar + "both.ics", summary="renamed again")
        dav_cluster.edit(there, here.calendar + "both.ics", description="bring cake")
        cluster.heal_now(*cluster.members)
        merged = dav_cluster.lines(dav_cluster.converge(cluster.members, ADA, here.calendar)["both.ics"])
        self.assertLessEqual({"SUMMARY:renamed again", "DESCRIPTION:bring cake", "LOCATION:Attic"}, set(merged))

    def test_calendars_contacts_and_teams(self):
        for folder, expected, users in archives("office"):
            with self.subTest(folder.parent.name), ArchivedCluster(folder, users, listeners=("https",)) as cluster:
                for node in cluster.members:
                    self.check_shown(node, expected)
                    self.check_commands(node, expected)
                    self.assertEqual(collections(node), expected["collections"])
                    self.assertIn(b"UID:weekly", dav_cluster.client(node, ADA).fetch_link(expected["link"]).expect(200).body)
                self.check_merge(cluster)
                self.go_on(cluster)
                cluster.members[0].deliver(message("filed"), user=BOB)
                self.assertIn("filed", cluster.members[0].names(BOB, "Work").values())

    def test_format_4_from_a_later_release_whose_peer_was_not_upgraded(self):
        for folder, expected, users in archives("behind"):
            with self.subTest(folder.parent.name), ArchivedCluster(folder, users) as cluster:
                cluster.settle(users)
                for node in cluster.members:
                    self.check_shown(node, expected)
                self.go_on(cluster)

    def test_a_node_with_a_bucket(self):
        with Garage() as server:
            self.try_all("cold", server)

    def test_a_thin_laptop_with_offline_changes(self):
        for folder, expected, users in archives("thin"):
            with self.subTest(folder.parent.name), ArchivedCluster(folder, users) as cluster:
                mailboxes = expected["users"][ADA]["mailboxes"]
                cluster.settle(messages=sum(len(mailbox["messages"]) for mailbox in mailboxes.values()))
                self.check_shown(cluster.members[-1], expected)
                for node in cluster.members:
                    self.assertIn("no damage found\n", node.cli("fsck").stdout)

    def test_the_backups_of_a_release_are_restored(self):
        for folder, expected, users in archives("backup") + archives("parts") + archives("placed") + archives("office"):
            with self.subTest(str(folder.relative_to(TESTS))):
                place = Place(self)
                for file in (folder / "backup").iterdir():
                    shutil.copyfile(file, place.folder / file.name)
                node, _ = begin_from(self, str(place.folder), expected["backup_key"], listeners=("https",))
                node.users = users
                shown = told(node)
                self.assertEqual(shown["directory"], expected["directory"])
                for user, then in expected["users"].items():
                    self.assertEqual(*({name: mailbox["messages"] for name, mailbox in seen["mailboxes"].items()}
                                       for seen in (shown["users"][user], then)))
                if "collections" in expected:
                    self.assertEqual(texts_of(collections(node)), texts_of(expected["collections"]))
                self.assertEqual((node.data / FORMAT_FILE).read_text(), RAISED)
                before = node.messages(ADA, "INBOX")
                node.deliver(message("after the restore"))
                self.assertEqual(list(node.messages(ADA, "INBOX").items())[:-1], list(before.items()))
                self.assertEqual(node.cli("fsck").stdout, "no damage found\n")
