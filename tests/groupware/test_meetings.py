"""The rules of docs/internals/scheduling.md, as users meet them.  tests/meetings/ tries their combinations."""

import contextlib
import functools
import itertools
import re
import unittest

from case import ADA
from meetings import events
from nodes import Cluster, until
from support import invitations
from support.dav import NAMESPACES, event
from support.meetings import Person, answered, answers, at, attendee, await_queues, meeting, value, with_method, with_override
from support.placement import PlacementCase, copy_names
from support.plaintext import inflated, node_files
from support.sealing import seal
from support.sending_node import Sender

AGENT = "agent@example.net"


def standing(person, text):
    answer = person.request("POST", person.calendar, text, query="invitation").expect(200)
    return [each.findtext("P:state", None, NAMESPACES) for each in answer.xml()]


def apply(person, text):
    return person.request("POST", person.calendar, text, query="apply").status


def await_answers(person, uid, address, *wanted):
    until(lambda: f"{person.address} sees {wanted} of {address}: {person.text(uid)}",
          lambda: answers(person.text(uid) or "", address) == list(wanted))


def answers_by_date(person, uid, address):
    dates = events.read(person.text(uid)).dates()
    return [dates[span].event.answers[address] for span in sorted(dates)]


class OneNode(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.cluster = cls.enterClassContext(Cluster("north", make=functools.partial(Sender, listeners=("https",))))
        (cls.node,) = cls.cluster.members

    def people(self, *names):
        return [Person(self.node, self.cluster.add_user(f"{name}@example.org")) for name in names]

    def invite(self, host, uid, *guests, **more):
        host.add(meeting(uid, host.address, *(getattr(each, "address", each) for each in guests), **more))
        await_queues(self.node)

    def test_a_phone_that_has_not_seen_an_answer_keeps_it_and_its_own_edit(self):
        host, first, second = self.people("phone", "first", "second")
        self.invite(host, "tag", first, second, location="Attic")
        stale = [(*each.find("tag"), each.get(each.find("tag")[0]).headers["Schedule-Tag"]) for each in (host, second)]
        first.answer("tag", "DECLINED")
        await_answers(second, "tag", first.address, "DECLINED")
        path, text, tag = stale[1]
        second.put(path, answered(text, second.address, "ACCEPTED"), {"If-Schedule-Tag-Match": tag})
        await_answers(host, "tag", second.address, "ACCEPTED")
        path, text, tag = stale[0]
        host.put(path, text.replace("Attic", "Roof"), {"If-Schedule-Tag-Match": tag})
        await_queues(self.node)
        for text in host.text("tag"), second.text("tag"):
            self.assertEqual((value(text, "LOCATION"), answers(text, first.address), answers(text, second.address)),
                             ("Roof", ["DECLINED"], ["ACCEPTED"]))
        host.put(path, text, {"If-Schedule-Tag-Match": tag}, check=False).expect(412)
        self.assertEqual(second.subjects("tag"), ["Invitation: tag", "Updated invitation: tag"])

    def test_a_phone_s_override_for_an_outdated_answer_follows_its_series(self):
        host, guest = self.people("late", "prompt")
        self.invite(host, "follow", guest, rrule="FREQ=DAILY;COUNT=1", location="Attic")
        guest.answer("follow", "ACCEPTED")
        await_answers(host, "follow", guest.address, "ACCEPTED")
        host.change("follow", "COUNT=1", "COUNT=2")
        await_answers(guest, "follow", guest.address, "NEEDS-ACTION", "ACCEPTED")
        path, text = host.find("follow")
        tag = host.get(path).headers["Schedule-Tag"]
        guest.answer("follow", "ACCEPTED")
        await_answers(host, "follow", guest.address, "ACCEPTED")
        host.put(path, text.replace("Attic", "Roof", 1), {"If-Schedule-Tag-Match": tag})
        self.assertNotIn("Attic", host.text("follow"))

    def test_the_members_of_a_group_answer_and_one_who_is_named_stays(self):
        host, stays, goes = self.people("lead", "stays", "goes")
        self.node.cli("alias", "set", "team@example.org", "--members", f"{stays.address},{goes.address},{host.address}")
        self.invite(host, "team", "team@example.org")
        stays.answer("team", "ACCEPTED")
        await_answers(goes, "team", stays.address, "ACCEPTED")
        self.invite(host, "team", stays)
        self.assertEqual([value(each.text("team"), "STATUS") for each in (stays, goes)], [None, "CANCELLED"])
        self.assertEqual((answers(host.text("team"), stays.address), stays.subjects("team")),
                         (["ACCEPTED"], ["Invitation: team"]))

    def test_a_move_to_another_calendar_takes_no_answer_back(self):
        host, guest = self.people("filer", "changer")
        self.invite(host, "refile", guest)
        guest.answer("refile", "ACCEPTED")
        await_answers(host, "refile", guest.address, "ACCEPTED")
        path, text = host.find("refile")
        guest.answer("refile", "DECLINED")
        await_answers(host, "refile", guest.address, "DECLINED")
        host.add(text, work := host.mkcalendar("work"))
        host.delete(path)
        self.assertEqual(answers(host.find("refile", work)[1], guest.address), ["DECLINED"])

    def test_an_assistant_may_name_the_owner_as_a_guest(self):
        boss, assistant, guest = self.people("boss", "assistant", "visitor")
        self.node.cli("share", "add", boss.address, "/calendars/default", assistant.address, "--rights", "lrswite")
        shared = until("it is shared", lambda: next((path for path in assistant.collections() if "boss" in path), None))
        assistant.add(meeting("review", assistant.address, boss.address, guest.address), shared)
        await_queues(self.node)
        text = guest.text("review")
        self.assertEqual((value(text, "ORGANIZER"), answers(text, boss.address)), (f"mailto:{boss.address}", ["ACCEPTED"]))

    def test_a_successor_is_told_of_a_leavers_meetings_and_cancels_them(self):
        leaver, successor, guest = self.people("leaver", "successor", "remains")
        self.invite(leaver, "weekly", guest, rrule="FREQ=WEEKLY")
        leaver.add(event("own", dtstart=at(2, 9), dtend=at(2, 10)))
        said = self.node.cli("user", "leave", leaver.address, "--old-mail", successor.address).stdout
        self.assertIn(f"organizes 1 coming meeting, which {successor.address} can change or cancel", said)
        successor.delete(f"{successor.calendars}{leaver.address},default/weekly.ics")
        await_queues(self.node)
        self.assertEqual(value(guest.text("weekly"), "STATUS"), "CANCELLED")

    def test_a_deleted_invitation_comes_back_only_with_a_new_time(self):
        host, guest = self.people("keen", "unwilling")
        self.invite(host, "party", guest, location="Attic")
        guest.delete(guest.find("party")[0])
        host.change("party", "Attic", "Roof")
        await_queues(self.node)
        self.assertEqual((guest.find("party"), answers(host.text("party"), guest.address)), (None, ["DECLINED"]))
        host.move("party", 2, 9)
        await_answers(guest, "party", guest.address, "NEEDS-ACTION")

    def test_a_deleted_invitation_goes_again_with_the_date_that_brought_it_back(self):
        host, guest = self.people("waverer", "absent")
        self.invite(host, "waver", guest, rrule="FREQ=DAILY;COUNT=2")
        guest.delete(guest.find("waver")[0])
        host.change("waver", "COUNT=2", "COUNT=3")
        await_queues(self.node)
        self.assertEqual(answers_by_date(guest, "waver", guest.address), ["NEEDS-ACTION"])
        host.change("waver", "COUNT=3", "COUNT=2")
        await_queues(self.node)
        self.assertIsNone(guest.find("waver"))

    def test_a_deleted_date_of_a_declined_series_stays_declined(self):
        host, guest = self.people("calm", "fickle")
        self.invite(host, "fickle", guest, rrule="FREQ=DAILY;COUNT=2")
        guest.answer("fickle", "DECLINED")
        guest.change("fickle", "COUNT=2", f"COUNT=2\r\nEXDATE:{at(2, 9)}")
        guest.answer("fickle", "ACCEPTED")
        await_queues(self.node)
        self.assertEqual(answers_by_date(host, "fickle", guest.address), ["ACCEPTED", "DECLINED"])

    def test_a_guest_who_is_added_to_one_date_is_asked(self):
        host, guest, other = self.people("adder", "added", "always")

        def series(*guests):
            return with_override(meeting("one", host.address, guest.address, other.address, rrule="FREQ=DAILY;COUNT=2"), "one",
                                 recurrence_id=at(2, 9), dtstart=at(2, 9), dtend=at(2, 10), organizer=f"mailto:{host.address}",
                                 summary="one", attendee=[attendee(each.address) for each in guests])

        host.add(series(other))
        await_queues(self.node)
        for each in guest, other:
            each.answer("one", "ACCEPTED")
        await_queues(self.node)
        host.add(series(other, guest))
        await_queues(self.node)
        for each in host, guest:
            self.assertEqual([answers_by_date(each, "one", who.address) for who in (guest, other)],
                             [["ACCEPTED", "NEEDS-ACTION"], ["ACCEPTED", "ACCEPTED"]])

    def test_a_guest_who_is_invited_again_begins_afresh(self):
        host, other, *guests = self.people("asker", "steady", "accepter", "deleter")
        self.invite(host, "again", other, *guests)
        for each in other, guests[0]:
            each.answer("again", "ACCEPTED")
        guests[1].delete(guests[1].find("again")[0])
        await_answers(host, "again", guests[1].address, "DECLINED")
        self.invite(host, "again", other)
        self.invite(host, "again", other, *guests)
        for guest in guests:
            for each in host, guest:
                await_answers(each, "again", guest.address, "NEEDS-ACTION")
        self.assertEqual(answers(host.text("again"), other.address), ["ACCEPTED"])
        guests[1].answer("again", "TENTATIVE")
        await_answers(host, "again", guests[1].address, "TENTATIVE")

    def test_an_invitation_that_comes_as_accepted_gets_a_reminder(self):
        host, sure, unsure = self.people("splitter", "sure", "unsure")
        self.invite(host, "half", attendee(sure.address, "ACCEPTED"), unsure)
        self.assertEqual(["BEGIN:VALARM" in each.text("half") for each in (host, sure, unsure)], [False, True, False])

    def test_undelete_invites_again_and_keeps_the_answers(self):
        host, guest = self.people("hasty", "patient")
        self.invite(host, "oops", guest)
        guest.answer("oops", "ACCEPTED")
        await_answers(host, "oops", guest.address, "ACCEPTED")
        host.delete(host.find("oops")[0])
        until("it is cancelled", lambda: value(guest.text("oops"), "STATUS") == "CANCELLED")
        self.node.cli("undelete", host.address, "--folder", "/calendars/default", "--since", "yesterday")
        until("it is on again", lambda: value(guest.text("oops"), "STATUS") is None)
        self.assertEqual([answers(each.text("oops"), guest.address) for each in (host, guest)], 2 * [["ACCEPTED"]])

    def test_an_invitation_s_standing_is_that_of_the_calendar(self):
        (who,) = self.people("traveller")

        def message(method="REQUEST", uid="out", **more):
            return with_method(meeting(uid, AGENT, who.address, **more), method)

        first, moved, cancellation = message(), message(hour=14, sequence=1), message("CANCEL", sequence=2)
        both = first.replace("END:VCALENDAR\r\n", message(uid="back", day=5).partition("//EN\r\n")[2])
        self.assertEqual((standing(who, both), apply(who, both), standing(who, both)), (["new"] * 2, 204, ["added"] * 2))
        self.assertEqual((standing(who, moved), apply(who, moved), standing(who, moved)), (["waiting"], 204, ["added"]))
        self.assertEqual((standing(who, first), apply(who, first)), (["outdated"], 403))
        self.assertEqual(standing(who, first.replace(AGENT, "other@example.net")), ["refused"])
        self.assertEqual((standing(who, cancellation), apply(who, cancellation)), (["waiting"], 204))
        who.delete(who.find("out")[0])
        self.assertEqual((standing(who, moved), apply(who, moved), who.find("out")), (["cancelled"], 403, None))

    def test_a_moved_date_keeps_its_answer_when_its_series_moves(self):
        host, guest, mailer = self.people("mover", "stayer", "mailer")

        def series(hour):
            people = {"organizer": f"mailto:{host.address}", "attendee": [attendee(each.address) for each in (guest, mailer)]}
            master = meeting("kept", host.address, guest.address, mailer.address, hour=hour, rrule="FREQ=DAILY;COUNT=2")
            return with_override(master, "kept", recurrence_id=at(2, hour), dtstart=at(2, 15), dtend=at(2, 16), **people)

        host.add(series(9))
        await_queues(self.node)
        guest.answer("kept", "ACCEPTED")
        await_answers(host, "kept", guest.address, "ACCEPTED", "ACCEPTED")
        host.add(series(11))
        reply = with_method(meeting("kept", host.address, attendee(mailer.address, "TENTATIVE")), "REPLY")
        self.node.send(invitations.bare(mailer.address, host.address, reply), [host.address], mailer.address)
        await_queues(self.node)
        self.assertEqual(answers_by_date(host, "kept", mailer.address), ["NEEDS-ACTION", "TENTATIVE"])
        for each in host, guest:
            self.assertEqual(answers_by_date(each, "kept", guest.address), ["NEEDS-ACTION", "ACCEPTED"])

    def test_deleted_dates_stay_deleted_when_they_are_all_that_remain(self):
        host, guest = self.people("shortener", "skipper")
        self.invite(host, "few", guest, rrule="FREQ=DAILY;COUNT=3")
        guest.change("few", "COUNT=3", f"COUNT=3\r\nEXDATE:{at(1, 9)},{at(2, 9)}")
        path = guest.find("few")[0]
        await_queues(self.node)
        host.change("few", "COUNT=3", "COUNT=2")
        await_queues(self.node)
        self.assertEqual(events.read(guest.get(path).body).dates(), {})
        self.assertEqual(answers_by_date(host, "few", guest.address), ["DECLINED", "DECLINED"])

    def test_a_guest_s_client_does_not_raise_the_sequence(self):
        host, guest = self.people("counter", "raiser")
        self.invite(host, "count", guest, sequence=3)
        guest.change("count", "SEQUENCE:3", "SEQUENCE:9")
        self.assertEqual(value(guest.text("count"), "SEQUENCE"), "3")

    def test_a_date_that_an_outsider_moves_is_back_after_the_guest_has_cut_the_series_short(self):
        (guest,) = self.people("cutter")
        apply(guest, with_method(meeting("cut", AGENT, guest.address, rrule="FREQ=DAILY;COUNT=3"), "REQUEST"))
        path, text = guest.find("cut")
        guest.put(path, text.replace("COUNT=3", "COUNT=1"), {"Schedule-Reply": "F"})
        moved = meeting("cut", AGENT, guest.address, day=3, hour=15, recurrence_id=at(3, 9), sequence=1)
        apply(guest, with_method(moved, "REQUEST"))
        dates = events.read(guest.text("cut")).dates()
        self.assertEqual([(span.start.day, span.start.hour) for span in dates], [(1, 9), (3, 15)])

    def test_a_date_that_overtakes_its_series_survives_a_client_that_drops_it(self):
        (guest,) = self.people("dropper")
        apply(guest, with_method(meeting("early", AGENT, guest.address, rrule="FREQ=DAILY;COUNT=2"), "REQUEST"))
        path, text = guest.find("early")
        moved = meeting("early", AGENT, guest.address, day=2, hour=15, recurrence_id=at(2, 11), sequence=2)
        apply(guest, with_method(moved, "REQUEST"))
        guest.put(path, text)
        series = meeting("early", AGENT, guest.address, hour=11, rrule="FREQ=DAILY;COUNT=2", sequence=1,
                         dtstamp="20260101T000000Z")
        apply(guest, with_method(series, "REQUEST"))
        self.assertEqual([span.start.hour for span in events.read(guest.text("early")).dates()], [11, 15])

    def test_a_date_that_the_guest_has_marked_as_cancelled_stays_deleted_if_a_cancellation_is_undone(self):
        (guest,) = self.people("undoer")
        people = {"organizer": f"mailto:{AGENT}", "attendee": attendee(guest.address)}

        def receive(method, sequence):
            series = meeting("undo", AGENT, guest.address, rrule="FREQ=DAILY;COUNT=2", sequence=sequence)
            apply(guest, with_method(series, method))

        receive("REQUEST", 0)
        path, text = guest.find("undo")
        guest.put(path, with_override(text, "undo", recurrence_id=at(2, 9), dtstart=at(2, 9), dtend=at(2, 10),
                                      status="CANCELLED", **people), {"Schedule-Reply": "F"})
        receive("CANCEL", 1)
        receive("REQUEST", 2)
        self.assertEqual([span.start.day for span in events.read(guest.text("undo")).dates()], [1])

    def test_a_moved_date_that_a_shorter_series_has_dropped_returns_with_a_longer_one(self):
        (guest,) = self.people("stretcher")

        def series(count, sequence):
            return meeting("cut", AGENT, guest.address, rrule=f"FREQ=DAILY;COUNT={count}", sequence=sequence)

        moved = with_override(series(3, 0), "cut", recurrence_id=at(3, 9), dtstart=at(3, 15), dtend=at(3, 16),
                              dtstamp="20270101T000000Z", organizer=f"mailto:{AGENT}", attendee=attendee(guest.address))
        for text in moved, series(2, 1), series(3, 2):
            apply(guest, with_method(text, "REQUEST"))
        self.assertEqual([span.start.hour for span in events.read(guest.text("cut")).dates()], [9, 9, 9])

    def test_a_date_that_the_guest_has_marked_as_cancelled_stays_deleted_in_a_longer_series(self):
        (guest,) = self.people("marker")
        people = {"organizer": f"mailto:{AGENT}", "attendee": attendee(guest.address)}

        def series(count, sequence):
            return meeting("mark", AGENT, guest.address, rrule=f"FREQ=DAILY;COUNT={count}", sequence=sequence)

        apply(guest, with_method(series(2, 0), "REQUEST"))
        path, text = guest.find("mark")
        guest.put(path, with_override(text, "mark", recurrence_id=at(1, 9), dtstart=at(1, 9), dtend=at(1, 10),
                                      status="CANCELLED", **people), {"Schedule-Reply": "F"})
        apply(guest, with_method(series(3, 1), "REQUEST"))
        complete = with_override(series(3, 2), "mark", recurrence_id=at(2, 9), dtstart=at(2, 15), dtend=at(2, 16), sequence=2,
                                 dtstamp="20270101T000000Z", **people)
        apply(guest, with_method(complete, "REQUEST"))
        dates = events.read(guest.text("mark")).dates()
        self.assertEqual([(span.start.day, span.start.hour) for span in dates], [(2, 15), (3, 9)])

    def test_a_second_ticket_replaces_the_first(self):
        (who,) = self.people("passenger")
        first, second = (event("ticket", dtstamp=f"2027010{day}T000000Z", dtstart=at(day, 6), dtend=at(day, 8))
                         for day in (1, 2))
        self.assertEqual([apply(who, each) for each in (first, second, first)], [204, 204, 403])
        self.assertEqual((value(who.text("ticket"), "DTSTART"), "ATTENDEE" in who.text("ticket")), (at(2, 6), False))

    def test_tickets_without_a_uid_are_added_once(self):
        (who,) = self.people("commuter")
        out, back = (event(None, summary="Train", dtstart=at(day, 6), dtend=at(day, 8)) for day in (1, 2))
        both = with_method(out.replace("END:VCALENDAR\r\n", back.partition("//EN\r\n")[2]), "PUBLISH")
        self.assertEqual((standing(who, both), apply(who, out), standing(who, both)), (["new"] * 2, 204, ["added", "new"]))
        self.assertEqual((apply(who, both), len(who.etags(who.calendar))), (204, 2))

    def test_personal_fields_stay_with_their_owner(self):
        host, guest = self.people("driver", "cyclist")
        self.invite(host, "visit", guest, categories="Mine", x_apple_travel_start="geo:1,2", class_="PRIVATE", location="Attic")
        self.assertNotRegex(guest.text("visit"), "Mine|geo:|PRIVATE")
        guest.change("visit", "END:VEVENT", "X-APPLE-TRAVEL-DURATION:PT2H\r\nEND:VEVENT")
        host.change("visit", "Attic", "Roof")
        await_queues(self.node)
        self.assertRegex(guest.text("visit"), "(?s)Roof.*PT2H")
        self.assertIn('The location was "Attic", and is now "Roof".',
                      guest.mail_text("Updated invitation: visit (new location)"))


class Sealed(unittest.TestCase):
    def test_mail_waits_for_the_next_login_and_leaves_no_text(self):
        (node,) = (cluster := self.enterContext(Cluster("north", make=functools.partial(Sender, listeners=("https",))))).members
        sue = Person(node, cluster.add_user("sue@example.org"))
        seal(node, sue.address)
        node.stop()
        node.start()
        for method, uid, sequence in ("CANCEL", "off", 1), ("REQUEST", "off", 0), ("REQUEST", "on", 0):
            text = with_method(meeting(uid, ADA, sue.address, sequence=sequence, location="Hush-hush"), method)
            node.send(invitations.bare(ADA, sue.address, text), [sue.address])
        node.cli("checkpoint")
        node.kill()
        self.assertEqual([name for name, data in node_files(node)
                          if any(b"Hush-hush" in each for each in (data, *inflated(data)))], [])
        node.start()
        self.assertEqual(value(sue.text("on"), "LOCATION"), "Hush-hush")
        self.assertEqual(events.read(sue.text("off") or "").dates(), {})  # waiting mail is applied in any order


class TwoNodes(PlacementCase):
    names = ("north", "south")
    make_member = functools.partial(Sender, listeners=("https",))

    def pair(self):
        user = self.add_user()
        return Person(self.north, user), Person(self.south, user)

    @contextlib.contextmanager
    def apart(self):
        await_queues(self.north, self.south)  # or one side's queue would show the other's mail until the partition ends
        self.cluster.cut(self.north, self.south)
        try:
            yield
            await_queues(self.north, self.south)
        finally:
            self.cluster.heal_now(self.north, self.south)

    def invited(self, uid, **more):
        host, guest = self.pair(), self.pair()
        host[0].add(meeting(uid, host[0].address, guest[0].address, location="Attic", **more))
        until("both nodes have it", lambda: all(each.find(uid) for each in (*host, *guest)))
        await_queues(self.north, self.south)
        return host, guest

    def test_an_answer_does_not_beat_a_deletion(self):
        host, guest = self.invited("off")
        with self.apart():
            host[0].delete(host[0].find("off")[0])
            guest[1].answer("off", "ACCEPTED")
            await_answers(host[1], "off", guest[1].address, "ACCEPTED")
        until("it is off for all", lambda: not any(each.find("off") for each in host) and
              all(value(each.text("off"), "STATUS") == "CANCELLED" for each in guest))

    def test_guests_hear_that_the_merged_series_has_no_date_left(self):
        host, guest = self.invited("none", rrule="FREQ=DAILY;COUNT=2")
        path = guest[0].find("none")[0]
        with self.apart():
            for day, each in enumerate(host, 1):
                each.change("none", "COUNT=2", f"COUNT=2\r\nEXDATE:{at(day, 9)}")
        until("no date is left", lambda: not any(events.read(each.get(path).body).dates() for each in guest))

    def test_an_exception_that_a_lost_move_has_carried_does_not_come_back(self):
        host, guest = self.invited("twice", rrule="FREQ=WEEKLY;COUNT=2", exdate=at(8, 9))
        with self.apart():
            host[0].add(meeting("twice", host[0].address, guest[0].address, day=2, rrule="FREQ=WEEKLY;COUNT=2", exdate=at(9, 9),
                                location="Roof"))
            for hour in 10, 11, 12, 13:  # each is dated a second later
                host[1].add(meeting("twice", host[0].address, guest[0].address, hour=hour, rrule="FREQ=WEEKLY;COUNT=2",
                                    location="Attic"))
        text = until("both have merged", lambda: at(1, 13) in (text := host[0].text("twice")) and "Roof" in text and text)
        self.assertNotIn("EXDATE", text)

    def test_the_default_reminder_loses_against_one_that_the_guest_has_set(self):
        _, guest = self.invited("ring")
        alarm = "BEGIN:VALARM\r\nACTION:DISPLAY\r\nDESCRIPTION:Mine\r\nTRIGGER:-PT2H\r\nEND:VALARM\r\n"
        with self.apart():
            guest[0].change("ring", "END:VEVENT", f"{alarm}END:VEVENT")
            for answer in "DECLINED", "NEEDS-ACTION", "DECLINED", "ACCEPTED":  # each is dated a second later
                guest[1].answer("ring", answer)
        for each in guest:
            until("it has both", lambda each=each: "ACCEPTED" in (text := each.text("ring")) and "-PT2H" in text)

    def test_a_guest_s_later_answer_beats_their_own_deletion(self):
        host, guest = self.invited("torn")
        with self.apart():
            guest[0].delete(guest[0].find("torn")[0])
            for answer in "TENTATIVE", "DECLINED", "TENTATIVE", "ACCEPTED":  # each is dated a second later
                guest[1].answer("torn", answer)
        self.cluster.settle((host[0].address, guest[0].address))
        for each in *host, *guest:
            await_answers(each, "torn", guest[0].address, "ACCEPTED")

    def test_an_edit_beats_a_deletion_and_the_guest_is_told_without_a_client(self):
        host, guest = self.invited("on")
        with self.apart():
            host[1].change("on", "Attic", "Roof")
            host[0].delete(host[0].find("on")[0])
        until("it is on for the guest",
              lambda: all([value(each.text("on"), name) for name in ("STATUS", "LOCATION")] == [None, "Roof"]
                          for each in guest))

    def test_a_new_guest_beats_a_deletion_that_has_a_lower_sequence(self):
        host, guest = self.invited("more", sequence=0)
        newcomer = self.add_user()
        with self.apart():
            host[1].change("more", "SEQUENCE:0", f"SEQUENCE:5\r\nATTENDEE{attendee(newcomer)}")
            host[0].delete(host[0].find("more")[0])
            until("it is off there", lambda: value(guest[0].text("more"), "STATUS") == "CANCELLED")
        until("it is on for the first guest",
              lambda: all([value(each.text("more"), name) for name in ("STATUS", "SEQUENCE")] == [None, "6"] for each in guest))

    def test_a_guest_stays_removed_from_a_meeting_that_was_stored_again(self):
        host, guest = self.invited("anew")
        other = self.add_user()
        with self.apart():
            host[0].delete(host[0].find("anew")[0])
            host[0].add(meeting("anew", host[0].address, other))
            host[1].change("anew", "LOCATION:", "CATEGORIES:Mine\r\nLOCATION:")
        for each in host:
            until("both have merged", lambda each=each: "CATEGORIES:Mine" in (text := each.text("anew")) and other in text)
            self.assertEqual(answers(each.text("anew"), guest[0].address), [])

    def test_a_guest_who_is_removed_stays_if_the_other_side_invites_their_group(self):
        host, guest = self.invited("member")
        mate, other = self.add_user(), self.add_user()
        self.north.cli("alias", "set", "club@example.org", "--members", f"{guest[0].address},{mate}")
        until("south has the group", lambda: "club@" in self.south.cli("alias", "list").stdout)
        with self.apart():
            host[0].change("member", f"ATTENDEE{attendee(guest[0].address)}", f"ATTENDEE{attendee(other)}")
            host[1].change("member", "LOCATION:", f"ATTENDEE{attendee('club@example.org')}\r\nLOCATION:")
        for each in guest:
            await_answers(each, "member", mate, "NEEDS-ACTION")
            self.assertIsNone(value(each.text("member"), "STATUS"))

    def test_a_member_whose_name_and_group_are_removed_on_different_sides_leaves_a_moved_date_too(self):
        host, guest = self.invited("date")
        address, other = guest[0].address, self.add_user()
        self.north.cli("alias", "set", "duo@example.org", "--members", f"{address},{self.add_user()}")
        until("south has the group", lambda: "duo@" in self.south.cli("alias", "list").stdout)

        def series(*guests, **more):
            text = meeting("date", host[0].address, *guests, rrule="FREQ=DAILY;COUNT=2", **more)
            return with_override(text, "date", recurrence_id=at(2, 9), dtstart=at(2, 15), dtend=at(2, 16),
                                 organizer=f"mailto:{host[0].address}", attendee=[attendee(each) for each in guests])

        host[0].add(series(address, "duo@example.org", other))
        until("south has it", lambda: "duo@" in host[1].text("date"))
        for first, second in host, reversed(host):
            with self.apart():
                first.add(series("duo@example.org", other))
                second.add(series(address, other, location="Roof"))
            for each in host:
                until(lambda each=each: f"the member is removed: {each.text('date')}",
                      lambda each=each: "Roof" in (text := each.text("date")) and not answers(text, address))
            host[0].add(series(address, "duo@example.org", other))
            until("south has it again", lambda: "duo@" in host[1].text("date"))

    def test_a_member_is_removed_if_one_side_removes_their_name_and_the_other_their_group(self):
        host, guest = self.invited("both")
        address, mate, other = guest[0].address, self.add_user(), self.add_user()
        self.north.cli("alias", "set", "band@example.org", "--members", f"{address},{mate}")
        until("south has the group", lambda: "band@" in self.south.cli("alias", "list").stdout)
        host[0].add(meeting("both", host[0].address, address, "band@example.org", other))
        await_answers(host[1], "both", mate, "NEEDS-ACTION")
        with self.apart():
            host[0].add(meeting("both", host[0].address, "band@example.org", other))
            for name in "One", "Two", "Three":  # each is dated a second later
                host[1].add(meeting("both", host[0].address, attendee(address, params=f";CN={name}"), other, location="Roof"))
        for each in host:
            until(lambda each=each: f"the member is removed: {each.text('both')}",
                  lambda each=each: "Roof" in (text := each.text("both")) and not answers(text, address))
        until("the member is told", lambda: all(value(each.text("both"), "STATUS") == "CANCELLED" for each in guest))

    def test_new_guests_on_both_sides_are_no_news_for_the_others(self):
        host, guest = self.invited("crowd")
        newcomers = self.add_user(), self.add_user()
        with self.apart():
            for each, newcomer in zip(host, newcomers, strict=True):
                each.change("crowd", "LOCATION:", f"ATTENDEE{attendee(newcomer)}\r\nLOCATION:")
        for each, newcomer in itertools.product(guest, newcomers):
            await_answers(each, "crowd", newcomer, "NEEDS-ACTION")
        await_queues(self.north, self.south)
        self.assertEqual(guest[0].subjects("crowd"), ["Invitation: crowd"])

    def test_a_refresh_survives_the_guest_s_alarm_on_the_other_side(self):
        host, guest = self.invited("fresh")
        other = self.pair()
        host[0].change("fresh", "LOCATION:", f"ATTENDEE{attendee(other[0].address)}\r\nLOCATION:")
        for each in *guest, *other:
            await_answers(each, "fresh", other[0].address, "NEEDS-ACTION")
        with self.apart():
            other[0].answer("fresh", "ACCEPTED")
            await_answers(guest[0], "fresh", other[0].address, "ACCEPTED")
            for word in "One", "Two", "Three":  # each is dated a second later
                guest[1].change("fresh", "LOCATION:", f"CATEGORIES:{word}\r\nLOCATION:")
        for each in guest:
            until("it has both", lambda each=each: "Three" in (text := each.text("fresh")) and "ACCEPTED" in text)

    def test_a_reply_may_reach_a_node_before_the_meeting(self):
        host, guest = self.pair(), self.add_user()
        with self.apart():
            host[0].add(meeting("early", host[0].address, guest))
            reply = with_method(meeting("early", host[0].address, attendee(guest, "DECLINED")), "REPLY")
            self.south.send(invitations.bare(guest, host[0].address, reply), [host[0].address], guest)
        for each in host:
            await_answers(each, "early", guest, "DECLINED")

    def test_an_answer_to_the_shorter_series_leaves_that_to_the_new_dates(self):
        host, guest = self.invited("longer", rrule="FREQ=DAILY;COUNT=2")
        address = guest[0].address
        with self.apart():
            host[0].change("longer", "COUNT=2", "COUNT=3")
            until("the guest has it", lambda: "COUNT=3" in guest[0].text("longer"))
            guest[0].answer("longer", "ACCEPTED")
            for answer in "DECLINED", "ACCEPTED", "DECLINED", "TENTATIVE":  # each is dated a second later
                guest[1].answer("longer", answer)
        for each in *host, *guest:
            until(lambda each=each: f"only the new date is accepted: {each.text('longer')}",
                  lambda each=each: answers_by_date(each, "longer", address) == ["TENTATIVE", "TENTATIVE", "ACCEPTED"])

    def test_an_answer_holds_for_a_date_that_both_sides_have_added(self):
        host, guest = self.invited("alike", rrule="FREQ=DAILY;COUNT=2", sequence=0)
        address = guest[0].address
        with self.apart():
            host[0].change("alike", "COUNT=2", "COUNT=3")
            until("the guest has it", lambda: "COUNT=3" in guest[0].text("alike"))
            guest[0].answer("alike", "ACCEPTED")
            for old, new in ("SEQUENCE:0", "SEQUENCE:5"), ("COUNT=2", "COUNT=3"), ("Attic", "Roof"):
                host[1].change("alike", old, new)
        for each in *host, *guest:
            until(lambda each=each: f"all dates are accepted: {each.text('alike')}",
                  lambda each=each: "Roof" in each.text("alike") and answers_by_date(each, "alike", address) ==
                  ["ACCEPTED"] * 3)

    def test_a_date_that_is_deleted_here_and_answered_later_there_is_back(self):
        host, guest = self.invited("back", rrule="FREQ=DAILY;COUNT=2")
        address = guest[0].address
        with self.apart():
            guest[0].change("back", "COUNT=2", f"COUNT=2\r\nEXDATE:{at(2, 9)}")
            for answer in "TENTATIVE", "DECLINED", "TENTATIVE", "ACCEPTED":
                path, text = guest[1].find("back")
                master = text[:text.index("END:VEVENT")] + "END:VEVENT\r\nEND:VCALENDAR\r\n"
                guest[1].put(path, with_override(
                    master, "back", recurrence_id=at(2, 9), dtstart=at(2, 9), dtend=at(2, 10), summary="back", location="Attic",
                    organizer=f"mailto:{host[0].address}", attendee=attendee(address, answer)))
        for each in *host, *guest:
            until(lambda each=each: f"the second date is accepted: {each.text('back')}",
                  lambda each=each: answers_by_date(each, "back", address) == ["NEEDS-ACTION", "ACCEPTED"])

    def test_such_an_answer_brings_the_date_back_also_if_an_outsider_s_update_has_come_to_the_other_side(self):
        guest, quiet = self.pair(), {"Schedule-Reply": "F"}
        address = guest[0].address

        def series(**more):
            return meeting("anyway", AGENT, address, rrule="FREQ=DAILY;COUNT=2", **more)

        apply(guest[0], with_method(series(location="Attic", dtstamp="20270101T090000Z"), "REQUEST"))
        path, text = until("both nodes have it", lambda: guest[1].find("anyway"))
        with self.apart():
            guest[0].put(path, text.replace("COUNT=2", f"COUNT=2\r\nEXDATE:{at(2, 9)}"), quiet)
            apply(guest[0], with_method(series(location="Roof", dtstamp="20270102T090000Z"), "REQUEST"))
            for answer in "TENTATIVE", "DECLINED", "TENTATIVE", "ACCEPTED":  # each is dated a second later
                guest[1].put(path, with_override(
                    text, "anyway", recurrence_id=at(2, 9), dtstart=at(2, 9), dtend=at(2, 10), summary="anyway",
                     location="Attic",
                    organizer=f"mailto:{AGENT}", attendee=attendee(address, answer)), quiet)
        for each in guest:
            text = until(lambda each=each: f"the second date is accepted: {each.text('anyway')}",
                         lambda each=each: "Roof" in (text := each.text("anyway")) and
                         answers_by_date(each, "anyway", address) == ["NEEDS-ACTION", "ACCEPTED"] and text)
            self.assertNotIn("Attic", text)

    def test_a_declined_date_that_was_deleted_with_its_series_stays_deleted_when_new_dates_are_answered(self):
        host, guest = self.invited("over", rrule="FREQ=DAILY;COUNT=2")
        address = guest[0].address
        with self.apart():
            path, text = guest[0].find("over")
            guest[0].put(path, with_override(text, "over", recurrence_id=at(2, 9), dtstart=at(2, 9), dtend=at(2, 10),
                                             summary="over", location="Attic", organizer=f"mailto:{host[0].address}",
                                             attendee=attendee(address, "DECLINED")))
            host[0].change("over", "COUNT=2", "COUNT=3")
            until("the guest has it", lambda: "COUNT=3" in guest[0].text("over"))
            for answer in "TENTATIVE", "DECLINED", "TENTATIVE", "ACCEPTED":  # each is dated a second later
                guest[1].answer("over", answer)
            guest[1].delete(path)
        until("only the new date is left", lambda: answers_by_date(guest[0], "over", address) == ["NEEDS-ACTION"])
        guest[0].answer("over", "ACCEPTED")
        host[0].change("over", "Attic", "Roof")
        until("the guest has the update", lambda: "Roof" in guest[0].text("over"))
        self.assertEqual(answers_by_date(guest[0], "over", address), ["ACCEPTED"])

    def test_a_later_answer_undoes_a_deletion_on_the_side_that_has_had_a_newer_request(self):
        for uid, by_status in ("excluded", False), ("marked", True):
            address = self.add_user()
            here, there = (Person(node, address) for node in (self.north, self.south))
            people = {"organizer": f"mailto:{AGENT}", "recurrence_id": at(2, 9), "dtstart": at(2, 9), "dtend": at(2, 10)}
            apply(here, with_method(meeting(uid, AGENT, address, rrule="FREQ=DAILY;COUNT=3"), "REQUEST"))
            path, text = until("south has it", lambda there=there, uid=uid: there.find(uid))
            quiet = {"Schedule-Reply": "F"}
            with self.apart():
                here.put(path, with_override(text, uid, status="CANCELLED", attendee=attendee(address), **people)
                         if by_status else text.replace("RRULE:", f"EXDATE:{at(2, 9)}\r\nRRULE:"), quiet)
                apply(here, with_method(meeting(uid, AGENT, address, rrule="FREQ=DAILY;COUNT=4", sequence=1), "REQUEST"))
                for answer in ("TENTATIVE", "ACCEPTED") * 4:  # each is dated a second later
                    there.put(path, with_override(text, uid, attendee=attendee(address, answer), **people), quiet)
            for each in here, there:
                until(lambda each=each, uid=uid: f"it has four dates: {each.text(uid)}",
                      lambda each=each, uid=uid: len(events.read(each.text(uid)).dates()) == 4)

    def test_a_later_answer_brings_back_a_moved_date_with_the_newer_request_s_place(self):
        address = self.add_user()
        here, there = (Person(node, address) for node in (self.north, self.south))
        quiet = {"Schedule-Reply": "F"}

        def series(answer="NEEDS-ACTION", **more):
            text = meeting("far", AGENT, address, rrule="FREQ=DAILY;COUNT=3", **more)
            return with_override(text, "far", recurrence_id=at(2, 9), dtstart=at(2, 15), dtend=at(2, 16), summary="far",
                                 organizer=f"mailto:{AGENT}", attendee=attendee(address, answer), **more)

        first = {"location": "Attic", "dtstamp": "20270101T090000Z"}
        apply(here, with_method(series(**first), "REQUEST"))
        path, _ = until("south has it", lambda: there.find("far"))
        with self.apart():
            here.put(path, meeting("far", AGENT, address, rrule="FREQ=DAILY;COUNT=3", exdate=at(2, 9), **first), quiet)
            apply(here, with_method(series(location="Roof", dtstamp="20270101T100000Z"), "REQUEST"))
            for answer in ("TENTATIVE", "ACCEPTED") * 4:  # each is dated a second later
                there.put(path, series(answer, **first), quiet)
        for each in here, there:
            until(lambda each=each: f"the date is back: {each.text('far')}",
                  lambda each=each: len(events.read(text := each.text("far")).dates()) == 3 and "Attic" not in text)
            self.assertIn(at(2, 15), each.text("far"))

    def test_a_deleted_invitation_stays_deleted_if_it_has_moved_on_the_other_side_and_back_on_this_one(self):
        here, there = self.pair()
        host = self.add_user()

        def request(node, sequence, day):
            text = meeting("back", host, here.address, day=day, sequence=sequence, dtstamp=f"20270101T0{sequence}0000Z")
            node.send(invitations.bare(host, here.address, with_method(text, "REQUEST")), [here.address], host)

        request(self.north, 0, 1)
        until("both nodes have it", lambda: here.find("back") and there.find("back"))
        with self.apart():
            request(self.south, 1, 2)
            here.delete(here.find("back")[0])
            request(self.north, 2, 1)
        self.cluster.settle((here.address,))
        until(lambda: f"it is gone: {there.text('back')}", lambda: not here.find("back") and not there.find("back"))

    def test_a_refresh_waits_for_a_copy_that_outlives_its_deletion(self):
        host, guest, other = (Person(self.north, self.add_user(f"outlive-{number}@example.org", on=on))
                              for number, on in enumerate(([self.north], [self.north, self.south], [self.north])))
        there = Person(self.south, guest.address)
        until("the host is on one server", lambda: copy_names(self.north, host.address) == [self.north.name])
        host.add(meeting("outlive", host.address, guest.address, other.address))
        until("all have it", lambda: all(each.find("outlive") for each in (guest, there, other)))
        with self.apart():
            guest.delete(guest.find("outlive")[0])
            other.answer("outlive", "ACCEPTED")
            await_answers(other, "outlive", guest.address, "DECLINED")
            await_answers(host, "outlive", other.address, "ACCEPTED")
            path, text = there.find("outlive")
            for answer in ("TENTATIVE", "DECLINED") * 3:  # each is dated a second later
                there.put(path, answered(text, guest.address, answer), {"Schedule-Reply": "F"})
        await_answers(guest, "outlive", other.address, "ACCEPTED")

    def test_a_refresh_is_not_lost_to_a_copy_with_an_exdate_beyond_the_rule(self):
        host, guest, other = self.pair(), self.pair(), self.pair()
        host[0].add(meeting("stray", host[0].address, guest[0].address, other[0].address, rrule="FREQ=DAILY;COUNT=2",
                            exdate=at(5, 9)))
        until("both nodes have it", lambda: all(each.find("stray") for each in (*host, *guest, *other)))
        with self.apart():
            guest[0].change("stray", "SUMMARY:", "CATEGORIES:Mine\r\nSUMMARY:")
            host[1].change("stray", f"EXDATE:{at(5, 9)}\r\n", "")
            other[1].answer("stray", "DECLINED")
            await_answers(guest[1], "stray", other[0].address, "DECLINED")
        until("the copies have merged", lambda: "Mine" in guest[1].text("stray"))
        for each in guest:
            await_answers(each, "stray", other[0].address, "DECLINED")

    def test_an_answer_follows_a_meeting_to_another_calendar(self):
        host, guest = self.invited("filed")
        with self.apart():
            work = host[0].mkcalendar("work")
            path, text = host[0].find("filed")
            host[0].add(text, work)
            host[0].delete(path)
            guest[1].answer("filed", "ACCEPTED")
            await_answers(host[1], "filed", guest[1].address, "ACCEPTED")
        until("there is one copy", lambda: not any(each.find("filed") for each in host) and work in host[1].collections())
        until("it has the answer", lambda: all(re.search("ACCEPTED", each.find("filed", work)[1]) for each in host))
        self.assertEqual(guest[0].subjects("filed"), ["Invitation: filed"])

    def test_a_colleague_on_another_server_sees_the_answers(self):
        host, near, far = (Person(member, self.add_user(f"only-{number}@example.org", on=[member]))
                           for number, member in enumerate((self.north, self.north, self.south)))
        until("each user is on one server",
              lambda: all(copy_names(each.node, each.address) == [each.node.name] for each in (host, near, far)))
        host.add(meeting("wide", host.address, near.address, attendee(far.address)))
        await_answers(far, "wide", near.address, "NEEDS-ACTION")
        self.cluster.cut(self.north, self.south)
        self.addCleanup(self.cluster.heal_now, self.north, self.south)
        near.answer("wide", "TENTATIVE")
        await_answers(host, "wide", near.address, "TENTATIVE")
        self.cluster.heal_now(self.north, self.south)
        await_answers(far, "wide", near.address, "TENTATIVE")


if __name__ == "__main__":
    unittest.main()
