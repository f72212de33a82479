"""Calendars and contacts have what mail has: quota, undelete, restore, backup, purge, sealing and rename."""

import json
import time

from nodes import ClusterCase, until
from support.backups import Place
from support.dav import Dav, card, event
from support.dav_cluster import client, dav_cluster, edit
from support.plaintext import find_markers, marker, node_files
from support.sealing import seal


def marked_event(name):
    return event(marker(name, "message-id"), summary=marker(name, "subject"), description=marker(name, "body"))


class Accounts(ClusterCase):
    @classmethod
    def setUpClass(cls):
        cls.cluster = cls.enterClassContext(dav_cluster("north"))
        (cls.node,) = cls.cluster.members

    def setUp(self):
        super().setUp()
        self.dav = client(self.node, self.user)
        self.path = self.dav.calendar + "a.ics"

    def texts(self, collection):
        return sorted(self.dav.get(collection + name).body.decode() for name in self.dav.etags(collection))

    def restored(self, home):
        (path,) = (path for path in self.dav.collections() if path.startswith(home + "Restored"))
        return self.texts(path)

    def test_no_mail_protocol_shows_a_collection(self):
        before = self.node.statuses(self.user)
        self.dav.put(self.path, event("a", summary="xylophone"))
        self.assertEqual(self.node.statuses(self.user), before)
        with self.node.imap(self.user) as imap:
            for name in "/calendars/default", "calendars/default":
                self.assertEqual(imap.select(name)[0], "NO")
                self.assertEqual(imap.delete(name)[0], "NO")
                self.assertEqual(imap.rename(name, "Taken")[0], "NO")
            self.assertEqual(imap.create("/calendars/other")[0], "NO")
        self.assertNotIn("xylophone", self.node.cli("search", self.user, "xylophone", check=False).stdout)
        self.assertEqual(self.texts(self.dav.calendar), [event("a", summary="xylophone")])

    def test_quota_refuses_new_events_but_not_small_changes(self):
        self.dav.put(self.path, event("a", description="x" * 90000))
        self.node.cli("user", "set", self.user, "--quota", "64K")
        refused = self.dav.put(self.dav.calendar + "b.ics", event("b"), check=False)
        self.assertEqual((refused.status, refused.condition()), (507, "quota-not-exceeded"))
        edit(self.dav, self.path, location="Attic")
        self.dav.delete(self.path)
        self.dav.put(self.dav.calendar + "b.ics", event("b"))

    def test_undelete_brings_back_the_last_version(self):
        self.dav.put(self.path, event("a", location="Attic"))
        self.dav.put(self.path, event("a", location="Cellar"))
        self.dav.delete(self.path)
        token = self.dav.sync(self.dav.calendar).token
        self.assertIn("/calendars/default", self.node.cli("deleted", self.user).stdout)
        self.node.cli("undelete", self.user)
        self.assertEqual(list(self.dav.sync(self.dav.calendar, token).changed), ["a.ics"])
        self.assertEqual(self.texts(self.dav.calendar), [event("a", location="Cellar")])
        self.assertEqual(self.node.names(self.user), {})

    def test_undelete_does_not_duplicate_what_was_moved(self):
        work = self.dav.mkcalendar("work")
        for name in "a", "b", "c", "d":
            self.dav.put(f"{self.dav.calendar}{name}.ics", event(name))
        edit(self.dav, self.path, location="Attic")
        for name in "a.ics", "b.ics":
            self.dav.request("MOVE", self.dav.calendar + name, None, {"Destination": work + name}).expect(201)
        self.dav.put(work + "c.ics", event("c"))
        for path in work + "b.ics", self.dav.calendar + "c.ics", self.dav.calendar + "d.ics":
            self.dav.delete(path)
        said = self.node.cli("undelete", self.user).stdout
        self.assertEqual([sorted(self.dav.etags(each)) for each in (self.dav.calendar, work)],
                         [["d.ics"], ["a.ics", "b.ics", "c.ics"]])
        self.assertIn("stay deleted: 4.", said)
        (left,) = (each for each in json.loads(self.node.cli("deleted", self.user, "--json").stdout) if each["uid"] == 3)
        self.node.cli("undelete", self.user, "--folder", left["mailbox"], "3")
        self.assertEqual(sorted(self.dav.etags(self.dav.calendar)), ["c.ics", "d.ics"])

    def test_undelete_brings_back_a_contact_of_which_a_restore_has_made_a_copy(self):
        restored = self.dav.address_books + "Restored 2027-01-03 default/"
        self.dav.request("MKCOL", restored).expect(201)
        for book in self.dav.contacts, restored:
            self.dav.put(book + "g.vcf", card("g"))
        self.dav.delete(self.dav.contacts + "g.vcf")
        self.node.cli("undelete", self.user)
        self.assertEqual(self.texts(self.dav.contacts), [card("g")])

    def test_undelete_brings_back_a_calendar_with_its_title(self):
        calendar = self.dav.mkcalendar("work", "<D:displayname>Büro</D:displayname>")
        self.dav.put(calendar + "a.ics", event("a"))
        self.dav.delete(calendar)
        self.node.cli("undelete", self.user)
        self.assertEqual(self.dav.collections()[calendar], "Büro")
        self.assertEqual(self.texts(calendar), [event("a")])

    def test_restore_gives_an_earlier_version_beside_the_current_one(self):
        self.dav.put(self.path, event("a", location="Attic"))
        then = int(time.time()) + 1
        until("a later second has begun", lambda: time.time() >= then + 1)
        self.dav.put(self.path, event("a", location="Cellar"))
        self.node.cli("restore", self.user, "--at", time.strftime("%Y-%m-%d %H:%M:%S", time.localtime(then)))
        self.assertEqual(self.restored(self.dav.calendars), [event("a", location="Attic")])
        listing = self.dav.propfind(self.dav.calendars, "C:schedule-calendar-transp", depth=1)
        self.assertEqual([found.names("C:schedule-calendar-transp/*") for path, found in listing.items() if "Restored" in path],
                         [["transparent"]])
        self.assertEqual(self.texts(self.dav.calendar), [event("a", location="Cellar")])

    def test_a_backup_has_events_and_contacts(self):
        place = Place(self)
        self.dav.put(self.path, event("a"))
        self.dav.put(self.dav.contacts + "g.vcf", card("g"))
        place.begin(self.node)
        self.node.cli("backup", "run")
        self.dav.delete(self.path)
        self.dav.delete(self.dav.contacts + "g.vcf")
        self.node.cli("backup", "restore", self.user, "--key-stdin", given=place.key)
        self.assertEqual(self.restored(self.dav.calendars), [event("a")])
        self.assertEqual(self.restored(self.dav.address_books), [card("g")])

    def test_a_purge_leaves_no_version_in_any_file(self):
        self.dav.put(self.path, marked_event("purged"))
        edit(self.dav, self.path, location="Attic")
        self.dav.put(self.dav.calendar + "b.ics", event("b"))
        token = self.dav.sync(self.dav.calendar).token
        self.assertTrue(find_markers(node_files(self.node), ["purged"]))
        self.node.cli("purge", self.user, "--message-id", marker("purged", "message-id"))
        until(lambda: f"nothing is left: {find_markers(node_files(self.node), ['purged'])}",
              lambda: not find_markers(node_files(self.node), ["purged"]))
        self.assertEqual(self.texts(self.dav.calendar), [event("b")])
        changes = self.dav.sync(self.dav.calendar, token)
        self.assertTrue(changes is None or changes.removed == ["a.ics"], changes)

    def test_sealing_leaves_no_text_in_any_file(self):
        self.dav.put(self.path, marked_event("before"))
        etag = self.dav.etags(self.dav.calendar)["a.ics"]
        seal(self.node, self.user)
        self.dav.put(self.dav.calendar + "b.ics", marked_event("after"))
        until(lambda: f"nothing is left: {find_markers(node_files(self.node), ['before', 'after'])}",
              lambda: not find_markers(node_files(self.node), ["before", "after"]))
        self.assertCountEqual(self.texts(self.dav.calendar), [marked_event("before"), marked_event("after")])
        self.assertEqual(self.dav.etags(self.dav.calendar)["a.ics"], etag)
        self.assertEqual(len(self.dav.query(self.dav.calendar, "20270104T000000Z", "20270105T000000Z")), 2)

    def test_urls_and_sync_tokens_survive_a_rename(self):
        self.dav.put(self.path, event("a"))
        token = self.dav.sync(self.dav.calendar).token
        self.node.cli("user", "rename", self.user, "renamed@example.org")
        renamed = Dav(self.node, "renamed@example.org", "secret", key=self.user)
        self.assertEqual(renamed.sync(renamed.calendar, token), ({}, [], token))
        self.assertEqual(renamed.get(self.path).body.decode(), event("a"))

    def test_fsck_finds_nothing_wrong(self):
        self.dav.put(self.path, event("a"))
        edit(self.dav, self.path, location="Attic")
        self.node.cli("fsck")
        findings = json.loads(self.node.cli("status", "--json", check=False).stdout)["health"]
        self.assertEqual([each for each in findings if each["severity"] == "error"], [])
