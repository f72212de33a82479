"""Invitations, replies, free-busy and rooms on one node (RFC 6638, RFC 6047)."""

import email
import email.policy
import functools
import json
import re
import smtplib
import time
import unittest

import dkim
from case import ADA, BOB
from nodes import Cluster, until
from support import invitations
from support.arc import records_of
from support.corruption import git
from support.dav import event
from support.dns_server import DnsServer
from support.meetings import (
    YEAR,
    Person,
    answered,
    answers,
    at,
    attendee,
    await_queues,
    calendar_part,
    meeting,
    unfolded,
    value,
    with_method,
    with_override,
)
from support.relay import Relay
from support.sealing import seal
from support.sending_node import Sender

GIL, HAL, CLEO, ROOM = "gil@good.example", "hal@good.example", "cleo@example.org", "hall@example.org"
UNPROVEN = "una@unproven.example"


def setUpModule():
    zones = {"good.example": '@ TXT "v=spf1 ip4:127.0.0.1 -all"\n_dmarc TXT "v=DMARC1; p=reject"\n',
             "unproven.example": "@ A 127.0.0.1\n"}
    dns = unittest.enterModuleContext(DnsServer(zones))
    make = functools.partial(Sender, listeners=("https",), settings=dns.setting + "spam { trusted = {} greylist = 0 }\n")
    Office.relay = unittest.enterModuleContext(Relay())
    Office.cluster = unittest.enterModuleContext(Cluster("north", make=make))
    node = Office.node = Office.cluster.members[0]
    Office.ada, Office.bob, Office.cleo = (Person(node, user) for user in (ADA, BOB, Office.cluster.add_user(CLEO)))
    node.add_route("out", Office.relay.port)
    node.cli("route", "use", "--via", "out")
    dns.start({"example.org": node.cli("dkim", "rotate", "example.org").stdout})


def await_next_second():
    later = int(time.time()) + 1
    until("a later second has begun", lambda: time.time() >= later)


class Office(unittest.TestCase):
    def setUp(self):
        self.sent()

    def sent(self):
        """Waits for the queue; returns [(recipient, bytes), …] of what has left since the last call."""
        await_queues(self.node)
        mails, self.relay.mails[:] = sorted((each, octets) for _, to, octets in self.relay.mails for each in to), []
        return mails

    def methods(self):
        return [(to, re.search(r"^METHOD:(\w+)", calendar_part(octets), re.M)[1]) for to, octets in self.sent()]

    def bring(self, octets, to=ADA, sender=GIL):
        with smtplib.SMTP("127.0.0.1", self.node.port["smtp"], "client.example") as client:
            client.sendmail(sender, [to], octets)

    def person(self, name):
        return Person(self.node, self.cluster.add_user(name if "@" in name else f"{name}@example.org"))


class Organizing(Office):
    def test_a_colleague_gets_each_message_once_and_replies(self):
        self.ada.add(meeting("budget", ADA, attendee(ADA, "ACCEPTED"), BOB, location="Attic"))
        self.sent()
        self.assertEqual(value(self.bob.text("budget"), "LOCATION"), "Attic")
        self.bob.answer("budget", "ACCEPTED")
        self.sent()
        self.assertEqual(answers(self.ada.text("budget"), BOB), ["ACCEPTED"])
        self.bob.change("budget", "TRIGGER:-PT15M", "TRIGGER:-PT7M")
        self.ada.change("budget", "END:VEVENT", "CATEGORIES:Mine\r\nEND:VEVENT")
        self.ada.change("budget", "Attic", "Cellar")
        self.sent()
        text = self.bob.text("budget")
        self.assertEqual((value(text, "LOCATION"), value(text, "TRIGGER"), answers(text, BOB)),
                         ("Cellar", "-PT7M", ["ACCEPTED"]))
        self.assertIsNone(self.ada.move("budget", 2, 14).headers["ETag"])
        self.sent()
        for text in (self.ada.text("budget"), self.bob.text("budget")):
            self.assertEqual((value(text, "DTSTART"), value(text, "SEQUENCE"), answers(text, BOB)),
                             (at(2, 14), "1", ["NEEDS-ACTION"]))
        self.ada.delete(self.ada.find("budget")[0])
        self.assertEqual(self.sent(), [])
        self.assertEqual(value(self.bob.text("budget"), "STATUS"), "CANCELLED")
        self.bob.delete(self.bob.find("budget")[0])
        self.sent()
        self.assertEqual(self.bob.subjects("budget"),
                         ["Invitation: budget", *2 * ["Updated invitation: budget"], "Cancelled: budget"])
        self.assertEqual(self.ada.subjects("budget"), ["Accepted: budget"])
        self.assertEqual(self.node.names(ADA, "Sent"), {})

    def test_outsiders_get_signed_mail_once_and_reply(self):
        self.node.cli("user", "set", ADA, "--name", 'Ada "Gräfin" Lovelace')
        self.ada.add(meeting("audit", ADA, GIL, HAL, summary="Prüfung\\nBcc: x@example.net"))
        (first, octets), (second, _) = self.sent()
        mail = email.message_from_bytes(octets, policy=email.policy.default)
        self.assertEqual((first, second, mail["To"], mail["Bcc"]), (GIL, HAL, f"{GIL}, {HAL}", None))
        self.assertEqual(mail["From"].addresses[0].display_name, 'Ada "Gräfin" Lovelace')
        self.assertRegex(mail["Subject"], "^Invitation: Prüfung")
        self.assertTrue(dkim.verify(octets, dnsfunc=lambda name, timeout: records_of(self.node)[name.decode()].encode()))
        self.bring(invitations.exchange(GIL, ADA, "REPLY", "audit", at(1, 11, ""), at(1, 12, ""),
                                        attendee=f";PARTSTAT=TENTATIVE;CN=Gil:MAILTO:{GIL.title()}")[1])
        self.assertEqual(answers(self.ada.text("audit"), GIL), ["TENTATIVE"])
        self.ada.change("audit", f"ATTENDEE{attendee(HAL)}\r\n", "")
        self.assertEqual(self.methods(), [(HAL, "CANCEL")])
        self.ada.move("audit", 3, 9)
        self.assertEqual(self.methods(), [(GIL, "REQUEST")])
        self.ada.delete(self.ada.find("audit")[0])
        self.assertEqual(self.methods(), [(GIL, "CANCEL")])

    def test_addresses_match_in_any_case(self):
        text = meeting("case", ADA.title(), BOB.upper(), rrule="FREQ=DAILY;COUNT=2").replace("mailto:", "MAILTO:")
        self.ada.add(with_override(text, "case", recurrence_id=at(2, 9), dtstart=at(2, 11), dtend=at(2, 12), summary="case",
                                   organizer=f"mailto:{ADA}", attendee=attendee(BOB)))
        self.sent()
        self.bob.answer("case", "ACCEPTED")
        self.assertEqual((self.sent(), answers(self.ada.text("case"), BOB)), ([], ["ACCEPTED", "ACCEPTED"]))
        self.assertEqual(self.bob.subjects("case"), ["Invitation: case"])

    def test_a_cancelled_meeting_stays_deleted_when_the_mail_comes_again(self):
        cancellation = invitations.bare(GIL, ADA, with_method(meeting("gone", GIL, ADA, sequence=1), "CANCEL"))
        self.ada.add(meeting("gone", GIL, ADA))
        self.bring(cancellation)
        token = self.ada.sync(self.ada.calendar).token
        path, _ = self.ada.find("gone")
        self.ada.delete(path)
        self.bring(cancellation)
        changes = self.ada.sync(self.ada.calendar, token)
        self.assertEqual((changes.changed, changes.removed, self.sent()), ({}, [path.rpartition("/")[2]], []))

    def test_a_forged_or_late_reply_changes_nothing(self):
        def reply(who, author, sequence=2):
            text = meeting("vote", ADA, attendee(who, "DECLINED"), sequence=sequence)
            return invitations.bare(author, ADA, with_method(text, "REPLY"))

        self.ada.add(meeting("vote", ADA, GIL, UNPROVEN, BOB, sequence=2))
        self.sent()
        before, mails = self.ada.text("vote"), len(self.ada.subjects("scheduling"))
        self.bring(reply(GIL, HAL), sender=HAL)
        self.bring(reply(HAL, HAL), sender=HAL)
        self.bring(reply(UNPROVEN, UNPROVEN), sender=UNPROVEN)
        self.bring(reply(UNPROVEN, UNPROVEN), sender=GIL)
        self.bring(reply(GIL, GIL, sequence=1))
        self.bring(invitations.mail(GIL, ADA, "Content-Type: message/rfc822\r\n\r\n" + reply(GIL, GIL).decode()))
        self.node.deliver(reply(BOB, BOB))
        self.node.send(reply(GIL, BOB), [ADA], user=BOB)
        self.assertEqual((self.ada.text("vote"), len(self.ada.subjects("scheduling"))), (before, mails + 8))
        self.bring(reply(GIL, GIL))
        self.node.send(reply(BOB, BOB), [ADA], user=BOB)
        self.assertEqual([answers(self.ada.text("vote"), who) for who in (GIL, BOB)], 2 * [["DECLINED"]])

    def test_only_the_organizer_changes_an_attendees_copy(self):
        self.ada.add(meeting("ours", ADA, CLEO))
        self.sent()
        before = self.cleo.text("ours")
        for method in ("REQUEST", "CANCEL"):
            for organizer in (ADA, BOB):
                text = with_method(meeting("ours", organizer, CLEO, hour=20, sequence=9), method)
                self.node.send(invitations.bare(BOB, CLEO, text), [CLEO], user=BOB)
        self.assertEqual(self.cleo.text("ours"), before)

    def test_single_occurrences_are_declined_moved_and_cancelled(self):
        self.ada.add(meeting("daily", ADA, BOB, rrule="FREQ=DAILY;COUNT=5"))
        self.sent()
        self.bob.answer("daily", "ACCEPTED")
        self.bob.change("daily", "END:VEVENT", f"EXDATE:{at(2, 9)}\r\nEND:VEVENT")
        self.sent()
        path, text = self.ada.find("daily")
        self.assertEqual((answers(text, BOB), value(text, "RECURRENCE-ID")), (["ACCEPTED", "DECLINED"], at(2, 9)))
        text = with_override(text, "daily", recurrence_id=at(3, 9), dtstart=at(3, 15), dtend=at(3, 16), summary="daily",
                             organizer=f"mailto:{ADA}", attendee=attendee(BOB, "ACCEPTED"))
        self.ada.put(path, text.replace("RRULE", f"EXDATE:{at(4, 9)}\r\nRRULE"))
        self.sent()
        self.assertEqual(sorted(answers(self.bob.text("daily"), BOB)), ["ACCEPTED", "NEEDS-ACTION"])
        name = self.bob.find("daily")[0].rpartition("/")[2]
        expanded = self.bob.query(self.bob.calendar, at(1, 0), at(9, 0), expand=True)[name]
        self.assertEqual(sorted(re.findall(r"DTSTART:(\w+)", expanded)), [at(1, 9), at(3, 15), at(5, 9)])

    def test_nothing_is_sent_for_the_client_for_others_or_about_the_past(self):
        text = meeting("by-client", ADA, attendee(GIL, params=";SCHEDULE-AGENT=CLIENT"))
        self.ada.add(text)
        self.assertEqual(self.ada.text("by-client"), unfolded(text))
        self.ada.move("by-client", 2, 9)
        self.ada.delete(self.ada.find("by-client")[0])
        self.ada.add(meeting("as-bob", BOB, GIL))
        self.ada.add(meeting("past", ADA, GIL, dtstart="20200101T090000Z", dtend="20200101T100000Z"))
        self.ada.add(meeting("quiet", GIL, attendee(ADA, "ACCEPTED")).replace("ORGANIZER:", "ORGANIZER;SCHEDULE-AGENT=CLIENT:"))
        self.ada.add(meeting("unanswered", GIL, ADA))
        self.ada.delete(self.ada.find("unanswered")[0], {"Schedule-Reply": "F"})
        self.assertEqual(self.sent(), [])

    def test_a_malformed_attendee_or_too_many_do_not_cost_the_event(self):
        for uid, attendees, status, cause, reached in (
                ("spaced", ["gil at good.example"], "3.7", "gil at good.example: this is no valid mail address", []),
                ("smuggled", [GIL, "x@good.example>, <y@good.example"], "3.7", "no valid mail address", [(GIL, "REQUEST")]),
                ("mistyped", [GIL, "bbo@example.org"], "3.7", "nobody here has this address", [(GIL, "REQUEST")]),
                ("crowded", [f"a{i}@good.example" for i in range(501)], "5.3", "at most 500 attendees", [])):
            self.ada.add(meeting(uid, ADA, *attendees))
            self.assertEqual(self.methods(), reached)
            self.assertIn(f"SCHEDULE-STATUS={status}:mailto:{attendees[-1]}", self.ada.text(uid))
            self.assertIn(cause, self.ada.mail_text(f"Not sent: {uid}"))

    def test_an_address_in_utf8_is_sent_with_smtputf8(self):
        self.ada.add(meeting("umlaut", ADA, "jürgen@good.example"))
        self.assertEqual(self.methods(), [("jürgen@good.example", "REQUEST")])
        self.assertIn("SMTPUTF8", self.relay.envelopes[-2])

    def test_a_group_is_invited_with_its_organizer_in_it(self):
        self.node.cli("alias", "set", "crew@example.org", "--members", f"{ADA},{BOB},{CLEO}")
        self.ada.add(meeting("all-hands", ADA, "crew@example.org"))
        self.sent()
        self.assertEqual([value(each.text("all-hands"), "DTSTART") for each in (self.ada, self.bob, self.cleo)], 3 * [at(1, 9)])
        self.ada.add(meeting("outing", ADA, "crew@example.org", day=27))
        self.sent()
        self.assertEqual(self.ada.free_busy(at(27, 0), at(28, 0), BOB)[BOB][1], [("BUSY-TENTATIVE", at(27, 9), at(27, 10))])

    def test_a_meeting_changes_calendars_without_mail(self):
        works = [each.mkcalendar("work") for each in (self.ada, self.bob)]
        self.ada.add(meeting("filed", ADA, BOB, GIL))
        self.sent()
        self.bob.add(answered(self.bob.text("filed"), BOB, "ACCEPTED"), works[1])
        self.assertIsNone(self.bob.find("filed"))
        self.sent()
        path, text = self.ada.find("filed")
        self.ada.add(text, works[0])
        self.ada.delete(path)
        self.assertEqual(self.sent(), [])
        self.ada.add(text.replace("END:VEVENT", "LOCATION:Roof\r\nEND:VEVENT"), works[0])
        self.sent()
        self.assertEqual((value(self.bob.find("filed", works[1])[1], "LOCATION"), self.bob.find("filed")), ("Roof", None))
        self.assertEqual(self.bob.subjects("filed") + self.ada.subjects("filed"),
                         ["Invitation: filed", "Updated invitation: filed", "Accepted: filed"])

    def test_a_guest_is_named_as_the_sender_and_a_suspended_owner_sends_nothing(self):
        boss = self.person("boss")
        calendar = boss.mkcalendar("dates")
        self.node.cli("share", "add", boss.address, "/calendars/dates", BOB, "--rights", "lrswite")
        shared = until("Bob has the calendar", lambda: next((path for path in self.bob.collections() if "dates" in path), None))
        self.bob.add(meeting("on-behalf", boss.address, GIL), shared)
        mail = email.message_from_bytes(self.sent()[0][1])
        self.assertEqual((mail["From"], mail["Sender"]), (f"<{boss.address}>", f"<{BOB}>"))
        self.assertIsNotNone(boss.find("on-behalf", calendar))
        self.node.cli("user", "suspend", boss.address)
        self.bob.add(meeting("too-late", boss.address, GIL), shared)
        self.assertEqual(self.sent(), [])
        self.assertIn("is suspended", self.bob.mail_text("Not sent: too-late"))
        self.node.cli("user", "resume", boss.address)
        self.bob.put(*self.bob.find("too-late", shared))
        self.assertEqual(self.methods(), [(GIL, "REQUEST")])
        self.assertNotIn("SCHEDULE-STATUS", self.bob.find("too-late", shared)[1])

    def test_a_member_s_meeting_in_a_team_s_calendar_becomes_the_team_s(self):
        team = "sales@example.org"
        self.node.cli("shared-mailbox", "add", team, "--members", f"{ADA},{BOB}")
        adas, bobs = (f"{each.calendars}{team},default/" for each in (self.ada, self.bob))
        self.assertIsNone(self.ada.add(meeting("pitch", ADA, CLEO, GIL, location="Attic"), adas).headers["ETag"])
        self.assertEqual(email.message_from_bytes(self.sent()[0][1])["From"], f"<{team}>")
        self.cleo.answer("pitch", "ACCEPTED")
        self.sent()
        path, text = self.bob.find("pitch", bobs)
        self.assertEqual((value(text, "ORGANIZER"), answers(text, CLEO)), (f"mailto:{team}", ["ACCEPTED"]))
        self.bob.put(path, text.replace("Attic", "Cellar"))
        self.assertEqual(self.methods(), [(GIL, "REQUEST")])
        self.assertEqual(value(self.cleo.text("pitch"), "LOCATION"), "Cellar")
        self.ada.add(meeting("mine", ADA, GIL))
        self.sent()
        for uid, text in (("mine", meeting("mine", ADA, GIL)), ("alone", meeting("alone", ADA))):
            self.ada.add(text, adas)
            self.assertEqual((self.sent(), self.ada.find(uid, adas)[1]), ([], text))

    def test_deleting_a_calendar_cancels_its_meetings_but_not_imported_ones(self):
        calendar = self.ada.mkcalendar("project")
        self.ada.add(meeting("kick-off", ADA, BOB, GIL), calendar)
        self.ada.add(meeting("review", ADA, GIL, day=2), calendar)
        self.node.cli("import", "ics", ADA, "-", "--collection", "project", given=meeting("elsewhere", ADA, HAL))
        self.sent()
        self.ada.delete(calendar)
        self.assertEqual(self.methods(), 2 * [(GIL, "CANCEL")])
        self.assertEqual(value(self.bob.text("kick-off"), "STATUS"), "CANCELLED")
        self.assertNotIn(calendar, self.ada.collections())

    def test_a_restored_copy_does_not_keep_a_meeting_from_being_cancelled(self):
        owner = self.person("restorer")
        owner.add(meeting("kept", owner.address, GIL))
        self.sent()
        restored = owner.mkcalendar("Restored 2027-01-03 default")
        owner.add(owner.text("kept"), restored)
        self.assertEqual(self.sent(), [])
        owner.delete(owner.find("kept")[0])
        self.assertEqual(self.methods(), [(GIL, "CANCEL")])

    def test_a_restored_copy_takes_only_the_replies_that_have_no_other_place(self):
        host, guest = self.person("host"), self.person("latecomer")
        text = meeting("past", host.address, guest.address, location="Attic")
        for each in host, guest:
            each.mkcalendar("Restored today")
            self.node.cli("import", "ics", each.address, "-", "--collection", "Restored today", given=text)
        hosts, guests = (each.find("past", each.calendars + "Restored today/")[0] for each in (host, guest))
        host.put(hosts, text.replace("Attic", "Cellar"))
        self.sent()
        self.assertEqual(value(unfolded(guest.get(guests).body), "LOCATION"), "Attic")
        self.assertEqual(value(guest.text("past"), "LOCATION"), "Cellar")
        guest.answer("past", "ACCEPTED")
        self.sent()
        self.assertEqual(answers(unfolded(host.get(hosts).body), guest.address), ["ACCEPTED"])

    def test_the_next_user_of_an_address_hears_nothing_of_earlier_meetings(self):
        renamed, removed = (self.cluster.add_user(f"{name}@example.org") for name in ("dora", "emil"))
        self.ada.add(meeting("inherited", ADA, renamed, removed, GIL, location="Attic"))
        Person(self.node, renamed).add(meeting("orphaned", renamed, ADA))
        self.sent()
        self.node.cli("user", "rename", renamed, "dorothy@example.org")
        self.node.cli("alias", "remove", renamed)
        self.node.cli("user", "remove", removed, "--with-mail")
        await_next_second()
        successors = [Person(self.node, self.cluster.add_user(each)) for each in (renamed, removed)]
        self.ada.move("inherited", 2, 14)
        self.ada.change("inherited", "Attic", "Cellar")
        self.ada.answer("orphaned", "ACCEPTED")
        self.ada.change("inherited", f"ATTENDEE{attendee(renamed)}\r\n", "")
        self.assertEqual(self.methods(), 2 * [(GIL, "REQUEST")])
        self.assertEqual([each.subjects("") for each in successors], [[], []])
        self.assertIn("invitation-withheld", self.node.log())
        self.ada.change("inherited", "END:VEVENT", f"ATTENDEE{attendee(renamed)}\r\nEND:VEVENT")
        self.sent()  # the queue keeps no order
        self.ada.change("inherited", "Cellar", "Roof")
        self.sent()
        self.assertEqual([each.subjects("") for each in successors],
                         [["Invitation: inherited", "Updated invitation: inherited"], []])

    def test_an_alias_a_group_or_a_renamed_user_hears_nothing_of_a_removed_users_meetings(self):
        to_alias, to_group, to_user, first = (self.cluster.add_user(f"gone{n}@example.org") for n in range(4))
        heir, member, renamed = (self.person(name) for name in ("heir", "member", "to-be-renamed"))
        self.node.cli("user", "rename", first, last := "gone-later@example.org")
        self.ada.add(meeting("bequeathed", ADA, to_alias, to_group, to_user, first, GIL, location="Attic"))
        self.ada.add(meeting("bequeathed-too", ADA, last, location="Attic"))
        self.sent()
        await_next_second()
        self.node.cli("alias", "remove", first)
        for address in to_alias, to_group, to_user, last:
            self.node.cli("user", "remove", address, "--with-mail")
        self.node.cli("alias", "add", to_alias, heir.address)
        self.node.cli("alias", "add", to_group, member.address, HAL)
        self.node.cli("user", "rename", renamed.address, to_user)
        self.node.users[to_user] = self.node.users[renamed.address]
        for address in first, last:
            self.node.cli("alias", "add", address, heir.address)
        for uid in "bequeathed", "bequeathed-too":
            self.ada.change(uid, "Attic", "Cellar")
        self.assertEqual(self.methods(), [(GIL, "REQUEST")])
        self.assertEqual([self.node.names(each) for each in (heir.address, member.address, to_user)], 3 * [{}])
        self.ada.add(meeting("afresh", ADA, to_alias, to_group, to_user, location="Attic"))
        self.sent()
        self.ada.change("afresh", "Attic", "Cellar")
        self.sent()
        for each in heir.address, member.address, to_user:
            self.assertCountEqual(self.node.names(each).values(),
                                  ["Invitation: afresh", "Updated invitation: afresh (new location)"])

    def test_a_subaddress_or_an_alias_domain_leads_no_meeting_to_the_next_user_of_an_address(self):
        self.node.cli("domain", "add", "example.info", "--alias-of", "example.org")
        gone, stays = self.cluster.add_user("kit@example.org"), self.person("lou")
        spellings = {"detail": "{}+work@example.org", "domain": "{}@example.info", "both": "{}+work@example.info"}
        for uid, spelling in spellings.items():
            self.ada.add(meeting(uid, ADA, spelling.format("kit"), spelling.format("lou"), location="Attic"))
        self.sent()
        await_next_second()
        self.node.cli("user", "remove", gone, "--with-mail")
        self.cluster.add_user(gone)
        for uid in spellings:
            self.ada.change(uid, "Attic", "Cellar")
        self.sent()
        self.assertEqual(self.node.names(gone), {})
        self.assertEqual(sum(name.startswith("Updated") for name in self.node.names(stays.address).values()), 3)

    def test_updates_follow_a_renamed_user_and_the_forward_of_one_who_has_left(self):
        renamed, left, removed = (self.cluster.add_user(f"{name}@example.org") for name in ("fay", "gus", "ida"))
        deputy, other = self.person("deputy"), self.person("other-deputy")
        self.ada.add(meeting("handed-over", ADA, renamed, left, removed, location="Attic"))
        self.sent()
        await_next_second()
        self.node.cli("user", "rename", renamed, "faye@example.org")
        self.node.users["faye@example.org"] = self.node.users[renamed]
        self.node.cli("user", "leave", left, "--forward", deputy.address)
        self.node.cli("user", "remove", removed)
        self.node.cli("alias", "add", removed, other.address)
        self.ada.change("handed-over", "Attic", "Cellar")
        for each in "faye@example.org", deputy.address, other.address:
            until(f"{each} has the update",
                  lambda each=each: "Updated invitation: handed-over (new location)" in self.node.names(each).values())

    def test_the_sending_limit_holds_invitations(self):
        eager = self.person("eager")
        self.node.cli("config", "set", "limits.recipients_hour", "1")
        self.addCleanup(self.node.cli, "config", "unset", "limits.recipients_hour")
        eager.add(meeting("many", eager.address, GIL, HAL))
        self.assertEqual([to["state"] for to in self.node.queued()], ["held", "held"])
        until("the organizer is told", lambda: any(s.startswith("On hold: ") for s in self.node.names(eager.address).values()))
        self.node.cli("queue", "retry", json.loads(self.node.cli("queue", "list", "--json").stdout)[0]["id"])
        self.assertEqual(self.methods(), [(GIL, "REQUEST"), (HAL, "REQUEST")])


class Attending(Office):
    def accept(self, person, text, octets, organizer=GIL):
        """Does what a mail client does, once it is certain that the invitation has stayed mail."""
        uid = value(unfolded(text), "UID")
        self.bring(octets, person.address)
        self.assertIsNone(person.find(uid))
        person.add(answered(unfolded(text), person.address, "ACCEPTED").replace("METHOD:REQUEST\r\n", ""))
        (to, reply), = self.sent()
        reply = calendar_part(reply)
        self.assertEqual((to, value(reply, "UID"), answers(reply, person.address)), (organizer, uid, ["ACCEPTED"]))
        self.assertEqual((reply.count("ATTENDEE"), "VALARM" in reply, "METHOD:REPLY" in reply), (1, False, True))

    def busy_from(self, person):
        return [start for _, start, _ in self.ada.free_busy(at(1, 0), at(30, 0), person.address)[person.address][1]]

    def test_exchange_moves_and_cancels_occurrences_with_or_without_its_zone(self):
        for zone in (True, False):
            with self.subTest(zone=zone):
                who = self.person(f"exchange-{int(zone)}")
                make = functools.partial(invitations.exchange, GIL, who.address, uid="040000008200E000" + 96 * "A", zone=zone)
                self.accept(who, *make("REQUEST", start=at(1, 11, ""), end=at(1, 12, ""), rrule="FREQ=DAILY;COUNT=3"))
                self.assertEqual(self.busy_from(who), [at(1, 9), at(2, 9), at(3, 9)])
                for method, day, hour in (("REQUEST", 2, 16), ("CANCEL", 3, 11)):
                    times = {"start": at(day, hour, ""), "end": at(day, hour + 1, ""), "occurrence": at(day, 11, "")}
                    self.bring(make(method, **times, sequence=1)[1], who.address)
                self.assertEqual(self.busy_from(who), [at(1, 9), at(2, 14)])
                self.assertEqual(who.text("040000008200E000" + 96 * "A").count("Prüfung"), 2)
                self.bring(make("CANCEL", start=at(1, 11, ""), end=at(1, 12, ""), sequence=2)[1], who.address)
                self.assertEqual((self.busy_from(who), self.sent()), ([], []))

    def test_googles_updates_apply_in_any_order(self):
        who = self.person("google")
        make = functools.partial(invitations.google, GIL, who.address, "REQUEST", "7h3k@calendar.example")
        self.accept(who, *make(at(5, 12, ""), at(5, 13, "")))
        self.bring(make(at(5, 12, ""), at(5, 13, ""), location="Canteen", dtstamp="20260102T080000Z")[1], who.address)
        text = who.text("7h3k@calendar.example")
        self.assertEqual((value(text, "LOCATION"), answers(text, who.address)), ("Canteen", ["ACCEPTED"]))
        for sequence in (2, 1):
            self.bring(make(at(5 + sequence, 12, ""), at(5 + sequence, 13, ""), sequence=sequence)[1], who.address)
        self.assertEqual(self.busy_from(who), [at(7, 10)])

    def test_icloud_is_answered_at_its_relay(self):
        who, relay = self.person("icloud"), "2_" + 80 * "G" + "@relay.example"
        make = functools.partial(invitations.icloud, GIL, who.address, uid="6B1F-77", start=f"{YEAR}0708", end=f"{YEAR}0709",
                                 relay=relay)
        self.accept(who, *make("REQUEST"), organizer=relay)
        self.assertEqual(self.busy_from(who), [at(8, 0)])
        self.bring(make("CANCEL", sequence=1)[1], who.address)
        self.assertEqual(self.busy_from(who), [])

    def test_a_broken_invitation_or_a_full_calendar_does_not_cost_the_mail(self):
        who = self.person("patient")
        for text in ("BEGIN:VCALENDAR\r\nnonsense", with_method(event("x", dtstart="never"), "REQUEST"),
                     with_method(meeting("y", BOB, who.address), "COUNTER")):
            self.node.send(invitations.bare(BOB, who.address, text), [who.address], user=BOB)
        self.assertEqual((len(who.subjects("scheduling")), who.etags(who.calendar)), (3, {}))
        self.node.cli("user", "set", who.address, "--messages", "4")
        self.bob.add(meeting("no-space", BOB, who.address))
        self.sent()
        self.assertEqual((who.subjects("no-space"), who.etags(who.calendar)), (["Invitation: no-space"], {}))
        self.assertRegex(self.node.log(), f"warn.*invitation-not-applied.*{who.address}")
        self.node.cli("user", "set", who.address, "--messages", "40")
        self.assertIsNotNone(who.find("no-space"))

    def test_an_invitation_behind_a_large_attachment_is_found(self):
        part = invitations.encoded("text/calendar", "7bit", with_method(meeting("large", BOB, CLEO), "REQUEST").encode())
        content = invitations.multipart("mixed", invitations.encoded("image/png", "base64", bytes(300_000)), part)
        self.node.send(invitations.mail(BOB, CLEO, content), [CLEO], user=BOB)
        self.assertIsNotNone(self.cleo.find("large"))

    def test_a_sealed_user_organizes_and_shows_no_busy_time(self):
        who = self.person("sealed")
        seal(self.node, who.address)
        with self.node.reading(who.address):
            who.add(meeting("secret", who.address, GIL, BOB))
            self.assertEqual(self.methods(), [(GIL, "REQUEST")])
            self.bob.answer("secret", "ACCEPTED")
            self.sent()
            self.assertEqual(answers(who.text("secret"), BOB), ["ACCEPTED"])
            self.assertEqual(self.ada.free_busy(at(1, 0), at(2, 0), who.address), {who.address: ("3.8", [])})
        self.node.cli("checkpoint")
        self.assertTrue(git(self.node, "ls-tree", f"refs/mail/{who.address}", ".transient"))


class FreeBusy(Office):
    def test_only_what_takes_up_time_is_shown_and_only_within_the_domain(self):
        who = self.person("busy")
        for hour, more in enumerate(({}, {"class_": "PRIVATE"}, {"transp": "TRANSPARENT"}, {"status": "CANCELLED"},
                                     {"status": "TENTATIVE"})):
            who.add(event(f"e{hour}", dtstart=at(1, hour), dtend=at(1, hour + 1), **more))
        for hour, answer in ((6, "DECLINED"), (8, "NEEDS-ACTION"), (10, "ACCEPTED")):
            who.add(meeting(f"m{hour}", GIL, attendee(who.address, answer), hour=hour))
        who.add(event("long", dtstart=at(1, 22), dtend=at(3, 0)), who.mkcalendar("second"))
        who.add(event("holiday", dtstart=at(1, 12), dtend=at(1, 13)),
                who.mkcalendar("holidays", "<C:schedule-calendar-transp><C:transparent/></C:schedule-calendar-transp>"))
        self.node.cli("domain", "add", "other.example")
        stranger, idle = self.person("sam@other.example"), self.cluster.add_user("idle@example.org")
        self.node.cli("alias", "set", "pair@example.org", "--members", f"{who.address},{idle}")
        expected = [("BUSY", at(1, 0), at(1, 2)), ("BUSY-TENTATIVE", at(1, 4), at(1, 5)),
                    ("BUSY-TENTATIVE", at(1, 8), at(1, 9)), ("BUSY", at(1, 10), at(1, 11)), ("BUSY", at(1, 22), at(2, 0))]
        unknown = (GIL, "nobody@example.org", stranger.address)
        self.assertEqual(self.ada.free_busy(at(1, 0), at(2, 0), who.address, idle, *unknown),
                         {who.address: ("2.0", expected), idle: ("2.0", []), **dict.fromkeys(unknown, ("3.7", []))})
        self.assertEqual(self.ada.free_busy(at(1, 0), at(2, 0), "pair@example.org")["pair@example.org"], ("2.0", expected))
        self.assertEqual(self.ada.free_busy(at(1, 6), at(1, 12), who.address, mask="m10")[who.address], ("2.0", expected[2:3]))
        self.assertEqual(stranger.free_busy(at(1, 0), at(2, 0), who.address), {who.address: ("3.7", [])})


class Rooms(Office):
    @classmethod
    def setUpClass(cls):
        cls.node.cli("room", "add", ROOM, "--name", "Great hall", "--members", CLEO)

    def outcome(self, person, uid):
        return until("the room answers", lambda: "NEEDS-ACTION" not in (said := answers(person.text(uid), ROOM)) and said)

    def book(self, person, uid, **more):
        person.add(meeting(uid, person.address, ROOM, **more))
        return self.outcome(person, uid)

    def test_rooms_are_listed_and_have_no_login(self):
        self.node.cli("shared-mailbox", "add", "desk@example.org")
        self.assertEqual(json.loads(self.node.cli("room", "list", "--json").stdout),
                         [{"address": ROOM, "full_name": "Great hall", "members": [CLEO]}])
        done = self.node.cli("passwd", ROOM, "--password-stdin", given="a long word\n", check=False)
        self.assertIn("has no login", done.stderr)

    def test_a_room_accepts_what_fits_and_is_freed_by_a_cancellation(self):
        self.assertEqual(self.book(self.ada, "first", day=10, transp="TRANSPARENT"), ["ACCEPTED"])
        self.assertEqual(self.book(self.bob, "overlapping", dtstart=f"{YEAR}0710T093000Z", dtend=at(10, 10)), ["DECLINED"])
        self.assertEqual(self.book(self.bob, "adjacent", day=10, hour=10), ["ACCEPTED"])
        self.assertEqual(self.book(self.bob, "series", day=8, rrule="FREQ=DAILY;COUNT=3"), ["DECLINED"])
        self.assertEqual(self.bob.free_busy(at(8, 0), at(11, 0), ROOM)[ROOM], ("2.0", [("BUSY", at(10, 9), at(10, 11))]))
        self.ada.delete(self.ada.find("first")[0])
        self.sent()
        self.assertEqual(self.book(self.bob, "successor", day=10), ["ACCEPTED"])
        self.assertEqual(self.ada.subjects(" first") + self.bob.subjects("overlapping"),
                         ["Accepted: first", "Declined: overlapping"])

    def test_an_older_booking_that_grows_does_not_displace_a_newer_one(self):
        self.assertEqual(self.book(self.ada, "older", day=20, rrule="FREQ=DAILY;COUNT=2"), ["ACCEPTED"])
        self.assertEqual(self.book(self.bob, "newer", day=22), ["ACCEPTED"])
        self.ada.change("older", "COUNT=2", "COUNT=3")
        until("the room declines the new date alone",
              lambda: answers(self.ada.text("older"), ROOM) == ["DECLINED", "ACCEPTED", "ACCEPTED"])
        self.assertIn(f"The room is taken on {YEAR}-07-22.", self.ada.mail_text("Declined: older"))
        self.assertEqual(self.bob.subjects("newer"), ["Accepted: newer"])

    def test_a_room_is_asked_again_when_the_meeting_is_saved(self):
        self.book(self.bob, "blocker", day=15)
        self.assertEqual(self.book(self.ada, "hopeful", day=15), ["DECLINED"])
        self.bob.delete(self.bob.find("blocker")[0])
        self.sent()
        self.ada.put(*self.ada.find("hopeful"))
        until("the room accepts", lambda: answers(self.ada.text("hopeful"), ROOM) == ["ACCEPTED"])

    def test_a_moved_occurrence_is_answered_by_itself(self):
        self.book(self.bob, "in-the-way", day=26, hour=15)
        self.book(self.ada, "course", day=25, rrule="FREQ=DAILY;COUNT=3")
        path, text = self.ada.find("course")
        self.ada.put(path, with_override(text, "course", recurrence_id=at(26, 9), dtstart=at(26, 15), dtend=at(26, 16),
                                         organizer=f"mailto:{ADA}", attendee=attendee(ROOM, "ACCEPTED")))
        self.assertEqual(self.outcome(self.ada, "course"), ["ACCEPTED", "DECLINED"])

    def test_outsiders_and_other_domains_cannot_book(self):
        self.node.cli("domain", "add", "tenant.example")
        tenant = self.person("tom@tenant.example")
        tenant.add(meeting("tenant", tenant.address, ROOM, day=28))
        self.bring(invitations.bare(GIL, ROOM, with_method(meeting("outside", GIL, ROOM, day=28), "REQUEST")), ROOM)
        self.sent()
        self.assertEqual(self.book(self.ada, "inside", day=28), ["ACCEPTED"])
        self.assertEqual((self.sent(), tenant.subjects("tenant")), ([], []))
