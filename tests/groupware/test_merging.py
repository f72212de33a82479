"""Events and contacts that are changed on both sides of a partition."""

import contextlib

from nodes import ClusterCase, until
from support.dav import card, event
from support.dav_cluster import client, conflict_notices, converge, dav_cluster, edit, lines


class Merging(ClusterCase):
    @classmethod
    def setUpClass(cls):
        cls.cluster = cls.enterClassContext(dav_cluster("north", "south"))

    def setUp(self):
        super().setUp()
        self.north, self.south = (client(node, self.user) for node in self.cluster.members)
        self.path = self.north.calendar + "meeting.ics"

    def converge(self, collection=None):
        return converge(self.cluster.members, self.user, collection or self.north.calendar)

    def share(self, text):
        self.north.put(self.path, text)
        until("south has it", lambda: self.south.get(self.path, check=False).status == 200)

    @contextlib.contextmanager
    def apart(self):
        self.cluster.cut(*self.cluster.members)
        yield
        self.cluster.heal_now(*self.cluster.members)

    def notices(self):
        self.cluster.settle(users=(self.user,))
        return conflict_notices(self.cluster.members[0], self.user)

    def test_a_new_time_and_a_new_room_both_hold(self):
        self.share(event("meeting", location="Attic", x_unknown="kept"))
        with self.apart():
            edit(self.north, self.path, dtstart="20270105T140000Z", dtend="20270105T150000Z")
            edit(self.south, self.path, location="Cellar")
        merged = lines(self.converge()["meeting.ics"])
        for line in "DTSTART:20270105T140000Z", "DTEND:20270105T150000Z", "LOCATION:Cellar", "X-UNKNOWN:kept":
            self.assertIn(line, merged)
        self.assertEqual(self.notices(), [])

    def test_of_two_rooms_one_holds_and_the_other_is_mailed_once(self):
        self.share(event("meeting", location="Attic"))
        with self.apart():
            edit(self.north, self.path, location="Küche")
            edit(self.south, self.path, location="Cellar")
        kept = {line for line in lines(self.converge()["meeting.ics"]) if line.startswith("LOCATION")}
        (lost,) = {"LOCATION:Küche", "LOCATION:Cellar"} - kept
        ((text, attachment),) = self.notices()
        self.assertEqual(len(kept), 1)
        self.assertIn(lost, lines(attachment))
        self.assertIn(lost.replace(":", ": "), text)

    def test_a_contact_keeps_what_each_side_added_and_removed(self):
        self.path = self.north.contacts + "grace.vcf"
        self.share(card("grace", note="old", tel="+1 555 0100"))
        with self.apart():
            edit(self.north, self.path, email="grace@example.net", note=None)
            edit(self.south, self.path, tel="+1 555 0199")
        self.assertCountEqual(lines(self.converge(self.north.contacts)["grace.vcf"]),
                              lines(card("grace", email="grace@example.net", tel="+1 555 0199")))

    def test_an_edit_beats_a_deletion_and_a_client_hears_of_it(self):
        self.share(event("meeting"))
        with self.apart():
            self.north.delete(self.path)
            token = self.north.sync(self.north.calendar).token
            edit(self.south, self.path, location="Cellar")
        self.assertIn("LOCATION:Cellar", lines(self.converge()["meeting.ics"]))
        changes = self.north.sync(self.north.calendar, token) or self.north.sync(self.north.calendar)
        self.assertEqual(list(changes.changed), ["meeting.ics"])

    def test_one_name_for_two_events_keeps_both(self):
        with self.apart():
            self.north.put(self.path, event("one"))
            self.south.put(self.path, event("other"))
        texts = self.converge()
        self.assertIn("meeting.ics", texts)
        self.assertCountEqual(texts.values(), [event("one"), event("other")])

    def test_one_event_under_two_names_becomes_one(self):
        with self.apart():
            self.north.put(self.north.calendar + "a.ics", event("meeting", location="Attic"))
            self.south.put(self.north.calendar + "b.ics", event("meeting", description="Bring cake"))
        (text,) = self.converge().values()
        self.assertLessEqual({"LOCATION:Attic", "DESCRIPTION:Bring cake"}, set(lines(text)))

    def test_a_calendar_that_is_deleted_on_one_side_keeps_the_new_event_of_the_other(self):
        calendar = self.north.mkcalendar("work", "<D:displayname>Work</D:displayname>")
        until("south has the calendar", lambda: calendar in self.south.collections())
        with self.apart():
            self.north.delete(calendar)
            self.south.put(calendar + "new.ics", event("new"))
        until("north has it again", lambda: self.north.collections().get(calendar) == "Work")
        self.assertEqual(self.converge(calendar), {"new.ics": event("new")})
