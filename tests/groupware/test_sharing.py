"""Who gets at which calendars and address books: logins, grants, private events and the directory."""

import concurrent.futures
import itertools
import time
import unittest

from case import ADA, BOB, PASSWORDS, NodeCase
from nodes import until
from support.dav import Dav, card, event, prop, xml
from support.meetings import with_override
from support.sealing import seal
from support.web_session import COOKIE, Browser

CLEO, OUTSIDER = "cleo@example.org", "olga@example.com"
USERS = {**PASSWORDS, CLEO: "cleo's secret", OUTSIDER: "olga's secret"}
JANUARY = ("20270101T000000Z", "20270201T000000Z")
NUMBERS = itertools.count()


class Office(NodeCase):
    listeners = ("https",)

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.node.cli("domain", "add", "example.com")
        for user in (CLEO, OUTSIDER):
            cls.node.cli("user", "add", user, "--password-stdin", given=USERS[user] + "\n")

    def setUp(self):
        self.ada, self.bob, self.cleo, self.olga = (Dav(self.node, user, USERS[user]) for user in USERS)

    def add_user(self, name):
        user = f"{name}@example.org"
        self.node.cli("user", "add", user, "--password-stdin", given="a new secret\n")
        return Dav(self.node, user, "a new secret")

    def share(self, who, rights, **events):
        """Shares a new calendar of Ada's; returns its path for her, and its name for the others."""
        name = f"shared-{next(NUMBERS)}"
        path = self.ada.mkcalendar(name, "<D:displayname>Projects</D:displayname>")
        for key, text in events.items():
            self.ada.put(f"{path}{key}.ics", text)
        self.node.cli("share", "add", ADA, f"/calendars/{name}", who, "--rights", rights)
        return path, f"{ADA},{name}/"

    def await_listed(self, guest, path):
        until("the share is listed", lambda: path in guest.collections())
        return path

    def privileges(self, guest, path):
        found = guest.propfind(path, "D:current-user-privilege-set")[path]
        return set(found.names("D:current-user-privilege-set/D:privilege/*"))

    # Logins.

    def test_an_app_password_works_unless_it_only_sends(self):
        for name, more, status in (("phone", (), 207), ("printer", ("--only", "send"), 401)):
            password = self.node.cli("app-password", "add", ADA, name, *more).stdout.split()[-1]
            for field in (Dav(self.node, ADA, password).authorization, f"Bearer {password}"):
                self.ada.request("PROPFIND", self.ada.calendar, None, {"Authorization": field}).expect(status)

    def test_a_browser_session_works_only_from_our_own_pages(self):
        browser = Browser(self.node)
        self.assertEqual(browser.post("/api/login", {"user": ADA, "password": USERS[ADA]})[0], 200)
        me = browser.post("/api/me", {})[1]
        cookie = {"Authorization": None, "Cookie": f"{COOKIE}={browser.cookie}"}
        self.ada.request("PROPFIND", self.ada.calendar, None, {"Authorization": f"Bearer {me['token']}"}).expect(207)
        self.ada.request("PROPFIND", self.ada.calendar, None, {**cookie, "Sec-Fetch-Site": "same-origin"}).expect(207)
        refused = self.ada.request("PROPFIND", self.ada.calendar, None, {**cookie, "Sec-Fetch-Site": "cross-site"})
        self.assertNotIn("Basic", refused.expect(401).headers["WWW-Authenticate"])

    def test_a_suspended_user_is_refused(self):
        dav = self.add_user("suspended")
        dav.etags(dav.calendar)
        self.node.cli("user", "suspend", "suspended@example.org")
        dav.request("PROPFIND", dav.calendar).expect(401)

    def test_a_sealed_account_is_read_only_by_its_owner(self):
        dav = self.add_user("sealed")
        seal(self.node, "sealed@example.org", "a new secret")
        dav.put(dav.contacts + "a.vcf", card("a"))
        self.assertEqual(dav.multiget(dav.contacts, "a.vcf"), {"a.vcf": card("a")})
        self.bob.get(self.bob.address_books + "sealed@example.org,default/a.vcf", check=False).expect(404)

    # Grants.

    def test_nothing_of_another_user_is_reachable_without_a_grant(self):
        self.ada.put(self.ada.calendar + "own.ics", event("own"))
        self.bob.get(self.ada.calendar + "own.ics", check=False).expect(403)
        answers = [self.bob.get(f"{self.bob.calendars}{owner},default/own.ics", check=False)
                   for owner in (ADA, "nobody@example.org")]
        self.assertEqual(answers[0].expect(404).body, answers[1].body)
        self.bob.put(f"{self.bob.calendars}{ADA},default/new.ics", event("new"), check=False).expect(409)
        self.bob.request("MKCALENDAR", f"{self.bob.calendars}{ADA},new/").expect(403)
        hrefs = f"<D:href>{self.ada.calendar}own.ics</D:href><D:href>{self.bob.calendars}{ADA},default/own.ics</D:href>"
        found = self.bob.report(self.bob.calendar, "C:calendar-multiget", prop("C:calendar-data") + hrefs).responses()
        self.assertEqual([response.status for response in found.values()], [403, 403])

    def test_a_grant_to_a_group_follows_its_members_but_not_its_address(self):
        group = "crew@example.org"
        self.node.cli("alias", "add", group, ADA, BOB)
        own = self.ada.mkcalendar("crew")
        self.ada.share(own, group, "read").expect(204)
        self.assertIn(f"{ADA} {group} lr /calendars/crew", self.node.cli("share", "list", ADA).stdout)
        self.await_listed(self.bob, f"{self.bob.calendars}{ADA},crew/")

        def readers():
            return [dav.request("PROPFIND", f"{dav.calendars}{ADA},crew/").status == 207 for dav in (self.bob, self.cleo)]

        self.assertEqual(readers(), [True, False])
        self.node.cli("alias", "add", group, CLEO)
        self.node.cli("alias", "remove", group, BOB)
        self.assertEqual(readers(), [False, True])
        self.await_listed(self.cleo, f"{self.cleo.calendars}{ADA},crew/")
        self.node.cli("share", "remove", ADA, "/calendars/crew", group)
        self.assertEqual(readers(), [False, False])
        self.node.cli("share", "add", ADA, "/calendars/crew", group)
        self.assertEqual(readers(), [False, True])
        granted = int(time.time())
        self.node.cli("alias", "remove", group)
        until("the grant is older", lambda: int(time.time()) > granted)
        self.node.cli("alias", "add", group, BOB, CLEO)
        self.assertEqual(readers(), [False, False])

    def test_apples_search_finds_colleagues_and_rooms_by_words(self):
        self.node.cli("user", "add", "zoe@example.org", "--name", "Zoë Bergström", "--password-stdin", given="a new secret\n")
        self.node.cli("room", "add", "bergen@example.org")

        def found(context, *words):
            tokens = "".join(f"<S:search-token>{word}</S:search-token>" for word in words)
            body = xml("S:calendarserver-principal-search", tokens + prop("S:record-type"), f'context="{context}"')
            answer = self.ada.request("REPORT", "/dav/principals/", body)
            return {each.name: each.text("S:record-type") for each in answer.responses().values()}

        self.assertEqual(found("attendee", "bergstrom", "zoe@"), {"zoe@example.org": "users"})
        self.assertEqual(found("location", "berg"), {"bergen@example.org": "locations"})
        self.assertEqual(found("attendee", "berg", "nobody"), {})
        self.assertEqual(found("attendee", "olga"), {})

    def test_a_reader_reads_and_chooses_a_name_of_their_own(self):
        own, name = self.share(BOB, "lr", a=event("a"))
        path = self.await_listed(self.bob, self.bob.calendars + name)
        self.assertEqual(next(iter(self.bob.collections())), self.bob.calendar)
        self.assertEqual(self.bob.query(path, *JANUARY), {"a.ics": event("a")})
        self.assertFalse({"write", "write-content", "write-properties", "bind"} & self.privileges(self.bob, path))
        for answer in (self.bob.put(path + "b.ics", event("b"), check=False), self.bob.delete(path + "a.ics", check=False),
                       self.bob.delete(path, check=False),
                       self.bob.request("MOVE", path + "a.ics", None, {"Destination": path + "b.ics"})):
            self.assertEqual(answer.expect(403).condition(), "need-privileges")
        rename = xml("D:propertyupdate", f"<D:set>{prop('<D:displayname>Hers</D:displayname>')}</D:set>")
        self.bob.request("PROPPATCH", path, rename).expect(207)
        self.assertEqual((self.bob.collections()[path], self.ada.collections()[own]), ("Hers", "Projects"))
        self.assertNotIn(self.cleo.calendars + name, self.cleo.collections())

    def test_a_writer_changes_events_until_the_grant_is_revoked(self):
        own, name = self.share(BOB, "lrswite", a=event("a"))
        path = self.await_listed(self.bob, self.bob.calendars + name)
        self.assertIn("write", self.privileges(self.bob, path))
        self.bob.put(path + "b.ics", event("b"))
        self.bob.delete(path + "a.ics")
        self.assertEqual(self.ada.query(own, *JANUARY), {"b.ics": event("b")})
        self.node.cli("share", "remove", ADA, "/calendars/" + own.split("/")[-2], BOB)
        self.bob.get(path + "b.ics", check=False).expect(404)
        self.assertNotIn(path, self.bob.collections())

    def test_a_grant_to_the_domain_includes_later_users_and_no_others(self):
        _, name = self.share("@example.org", "lr", a=event("a"))
        later = self.add_user("later")
        self.assertEqual(list(later.etags(self.await_listed(later, later.calendars + name))), ["a.ics"])
        self.olga.get(f"{self.olga.calendars}{name}a.ics", check=False).expect(404)

    def test_a_calendar_is_shared_by_its_title(self):
        owner = self.add_user("titled")
        owner.mkcalendar("5f0c", "<D:displayname>Sales meetings</D:displayname>")
        refused = self.node.cli("share", "add", "titled@example.org", "/calendars/Sales", BOB, check=False)
        self.assertIn("the user has: Calendar, Sales meetings", refused.stderr)
        self.node.cli("share", "add", "titled@example.org", "/calendars/Sales meetings", BOB)
        self.await_listed(self.bob, f"{self.bob.calendars}titled@example.org,5f0c/")

    def test_members_use_the_collections_of_a_shared_mailbox(self):
        self.node.cli("shared-mailbox", "add", "team@example.org", "--members", f"{ADA},{BOB}")
        name = "team@example.org,default/"
        self.assertLessEqual({self.bob.calendars + name, self.bob.address_books + name}, set(self.bob.collections()))
        self.bob.put(f"{self.bob.address_books}{name}a.vcf", card("a"))
        self.assertEqual(self.ada.get(f"{self.ada.address_books}{name}a.vcf").body.decode(), card("a"))
        self.cleo.get(f"{self.cleo.address_books}{name}a.vcf", check=False).expect(404)
        # Delegation is not transitive.
        self.node.cli("delegate", "add", BOB, CLEO)
        as_bob = Dav(self.node, f"{BOB}*{CLEO}", USERS[CLEO], key=BOB)
        self.assertIn(self.bob.calendar, as_bob.collections())
        self.assertNotIn(self.bob.calendars + name, as_bob.collections())
        as_bob.get(f"{self.bob.address_books}{name}a.vcf", check=False).expect(404)

    def test_a_guest_learns_only_the_times_of_a_private_event(self):
        private = event("p", class_="PRIVATE", summary="Marker", location="Marker", rrule="FREQ=WEEKLY;COUNT=2",
                        attendee=";SCHEDULE-AGENT=CLIENT:mailto:marker@example.net")
        own, name = self.share(BOB, "lrswite", p=private)
        path = self.await_listed(self.bob, self.bob.calendars + name)
        synced = self.bob.report(path, "D:sync-collection", "<D:sync-token/>" + prop("C:calendar-data"))
        listed = self.bob.propfind(path, "C:calendar-data", "D:getcontentlength", depth=1)[path + "p.ics"]
        shown = self.bob.get(path + "p.ics").body.decode()
        for text in (shown, self.bob.multiget(path, "p.ics")["p.ics"], self.bob.query(path, *JANUARY)["p.ics"],
                     self.bob.query(path, *JANUARY, expand=True)["p.ics"], synced.body.decode(),
                     listed.text("C:calendar-data")):
            self.assertIn("DTSTART:20270104T090000Z", text)
            self.assertNotIn("marker", text.lower())
        self.assertEqual(int(listed.text("D:getcontentlength")), len(shown))
        search = ('<C:filter><C:comp-filter name="VCALENDAR"><C:comp-filter name="VEVENT"><C:prop-filter name="SUMMARY">'
                  "<C:text-match>Marker</C:text-match></C:prop-filter></C:comp-filter></C:comp-filter></C:filter>")
        self.assertEqual([len(dav.report(where, "C:calendar-query", search).responses())
                          for dav, where in ((self.ada, own), (self.bob, path))], [1, 0])
        self.bob.put(path + "p.ics", event("p"), check=False).expect(403)
        self.bob.delete(path + "p.ics", check=False).expect(403)
        self.bob.put(path + "other.ics", event("other"))
        for source, destination in (("p.ics", "q.ics"), ("other.ics", "p.ics")):
            self.bob.request("MOVE", path + source, None, {"Destination": path + destination}).expect(403)
        self.assertEqual(self.ada.get(own + "p.ics").body.decode(), private)

    def test_a_moved_occurrence_of_a_private_series_is_private_by_any_url(self):
        series = with_override(event("p", class_="CONFIDENTIAL", summary="Marker", rrule="FREQ=WEEKLY;COUNT=2"), "p",
                               recurrence_id="20270111T090000Z", dtstart="20270112T090000Z", summary="Marker")
        own, name = self.share(BOB, "lrswite", p=series)
        path = self.await_listed(self.bob, self.bob.calendars + name)
        for text in (self.bob.query(path, "20270112T000000Z", "20270113T000000Z", expand=True)["p.ics"],
                     self.ada.fetch_link(self.ada.publish(own)).body.decode()):
            self.assertIn("DTSTART:20270112T090000Z", text)
            self.assertNotIn("Marker", text)
        self.assertNotIn(b"Marker", self.bob.get(own + "p.ics", check=False).body)

    def test_a_guest_destroys_neither_an_event_by_making_it_private_nor_the_calendar(self):
        own, name = self.share(BOB, "lrswite", p=event("p", summary="Marker"))
        path = self.await_listed(self.bob, self.bob.calendars + name)
        private = event("p", summary="Marker", class_="CONFIDENTIAL")
        self.assertIsNone(self.bob.put(path + "p.ics", private).headers["ETag"])
        busy = self.bob.get(path + "p.ics").body.decode()
        self.bob.put(path + "p.ics", busy.replace("CONFIDENTIAL", "PUBLIC"), check=False).expect(403)
        self.bob.delete(path, check=False).expect(403)
        self.assertEqual(self.ada.get(own + "p.ics").body.decode(), private)

    # The directory.

    def test_the_directory_has_the_colleagues_and_groups_of_the_domain(self):
        path = self.ada.address_books + "directory/"
        self.node.cli("user", "set", BOB, "--name", "Bob van Dyke, <Jr>")
        self.node.cli("alias", "add", "sales@example.org", ADA, BOB)
        self.node.cli("alias", "add", "robert@example.org", BOB)
        cards = self.ada.multiget(path, *self.ada.etags(path))
        self.assertIn("FN:Bob van Dyke\\, <Jr>\r\n", cards[f"{BOB}.vcf"])
        self.assertIn(":sales@example.org\r\n", cards["sales@example.org.vcf"])
        self.assertFalse({f"{OUTSIDER}.vcf", "robert@example.org.vcf"} & set(cards))
        self.assertEqual(list(self.olga.etags(self.olga.address_books + "directory/")), [f"{OUTSIDER}.vcf"])
        search = '<A:filter><A:prop-filter name="FN"><A:text-match>DYKE</A:text-match></A:prop-filter></A:filter>'
        self.assertEqual(list(self.ada.report(path, "A:addressbook-query", search).responses()), [f"{path}{BOB}.vcf"])
        self.ada.put(path + "a.vcf", card("a"), check=False).expect(403)
        self.ada.delete(f"{path}{BOB}.vcf", check=False).expect(403)

    def test_the_directory_syncs_only_what_has_changed(self):
        path = self.ada.address_books + "directory/"
        self.add_user("leaving")
        first = self.ada.sync(path)
        self.assertEqual(first.changed, self.ada.etags(path))
        self.assertEqual(self.ada.sync(path, first.token), ({}, [], first.token))
        self.node.cli("user", "remove", "leaving@example.org")
        self.node.cli("user", "set", CLEO, "--name", "Cleo Jones")
        changed, removed, _ = self.ada.sync(path, first.token)
        self.assertEqual((list(changed), removed), ([f"{CLEO}.vcf"], ["leaving@example.org.vcf"]))
        self.assertIsNone(self.olga.sync(self.olga.address_books + "directory/", first.token))

    def test_principals_are_found_only_in_the_own_domain(self):
        self.node.cli("room", "add", "attic@example.org", "--name", "The Attic")

        def search(dav, text):
            term = f"<D:property-search>{prop('D:displayname')}<D:match>{text}</D:match></D:property-search>"
            found = dav.report("/dav/principals/", "D:principal-property-search", term + prop("C:calendar-user-type"), 0)
            return {response.name: response.text("C:calendar-user-type") for response in found.responses().values()}

        self.assertEqual((search(self.ada, "attic"), search(self.olga, "attic")), ({"attic@example.org": "ROOM"}, {}))
        self.olga.request("PROPFIND", self.ada.principal).expect(404)
        searchable = self.ada.report("/dav/principals/", "D:principal-search-property-set", "", 0).expect(200).xml()
        self.assertIsNotNone(searchable.find("*/*/{DAV:}displayname"))

    # Fairness.

    def test_an_impossible_rule_delays_no_other_user(self):
        rules = {"hourly": "FREQ=HOURLY;BYMONTH=2;BYMONTHDAY=30", "daily": "FREQ=DAILY;BYMONTH=2;BYMONTHDAY=30"}
        slow = self.ada.mkcalendar("impossible")
        for name, rule in rules.items():
            self.ada.put(f"{slow}{name}.ics", event(name, rrule=rule))
        quick = self.bob.mkcalendar("possible")
        self.bob.put(quick + "a.ics", event("a", rrule="FREQ=WEEKLY"))
        june = ("20270601T000000Z", "20270701T000000Z")
        with concurrent.futures.ThreadPoolExecutor(20) as pool:
            asked = [pool.submit(self.ada.query, slow, f"{year}0601T000000Z", f"{year}0701T000000Z", expand=True)
                     for year in range(2027, 2047)]
            self.assertEqual(self.bob.query(quick, *june, expand=True)["a.ics"].count("BEGIN:VEVENT"), 4)
            for answer in asked:  # a rule that is not evaluated is left to the client
                self.assertIn(rules["hourly"], answer.result()["hourly.ics"])


if __name__ == "__main__":
    unittest.main()
