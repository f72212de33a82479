"""Attachments and invitations in a real browser (see test_pages.py)."""

import email
import email.policy
import shutil
import unittest

from case import ADA, BOB
from nodes import Cluster, until
from samples import CONTENT_ID, HTML, LONG_NAME, calendar, mail, outlook_zone, pdf, png, tnef
from test_mail import HOSTILE
from test_pages import MODULES, Flow, make, url_of

UNKNOWN = "application/octet-stream"
ALIAS = "sales@example.org"


def with_everything():
    innermost = mail("Innermost", text="At the bottom.\n").as_bytes()
    inner = mail("Minutes: a/b", (innermost, UNKNOWN, "old.eml"), text="In the middle.\n")
    return mail("Everything", (png(1600, 1200), "image/png", None), (pdf(30), UNKNOWN, "Übersicht.pdf"),
                ("Привет".encode("koi8-r"), "text/plain", "notes.txt", {"charset": "koi8-r"}), (inner, "message/rfc822", None),
                (b"MZ", UNKNOWN, "bill\u202efdp.exe"), (b"not a PDF", "application/pdf", "broken.pdf")).as_bytes()


def from_outlook():
    winmail = tnef({HTML: b'<p>Rich text <img src="cid:logo" alt="logo"></p>'},
                   (b"LOGO.PNG", png(20, 20), {CONTENT_ID: "logo"}),
                   (b"BERICH~1.TXT", b"Figures", {LONG_NAME: "Bericht März.txt"}))
    return mail("From Outlook", (winmail, "application/ms-tnef", "winmail.dat"), text="").as_bytes()


def invitation(subject, *lines, method="REQUEST", organizer=BOB):
    event = calendar(f"SUMMARY:{subject}", f"ORGANIZER;CN=Bob:mailto:{organizer}", "LOCATION:Room 3", *lines,
                     "DTSTART;TZID=W. Europe Standard Time:20400703T160000",
                     "DTEND;TZID=W. Europe Standard Time:20400703T170000",
                     method=method, zone=outlook_zone("W. Europe Standard Time"))
    return mail(subject, (event, "text/calendar", None, {"method": method}), to=ALIAS).as_bytes()


@unittest.skipUnless(shutil.which("chromium") and shutil.which("node"), "chromium or node is not installed")
@unittest.skipUnless(MODULES.is_dir(), "playwright-core is not installed: npm ci --prefix web")
class Viewers(unittest.TestCase):
    def start(self, *names):
        self.cluster = self.enterContext(Cluster(*names, make=make))
        return self.cluster.members

    def fetch(self, node, user, mailbox="INBOX"):
        """Returns (flags, message) for each message."""
        with node.reading(user, readonly=True) as client:
            if client.select(mailbox, readonly=True)[1] == [b"0"]:
                return []
            found = [item for item in client.fetch("1:*", "(FLAGS BODY.PEEK[])")[1] if isinstance(item, tuple)]
        return [(flags.decode(), email.message_from_bytes(text, policy=email.policy.default)) for flags, text in found]

    def test_attachments_open_in_place_also_after_a_failover(self):
        north, south = self.start("north", "south")
        north.deliver(with_everything(), from_outlook())
        self.cluster.settle()
        self.addCleanup(lambda: north.process or north.start())
        Flow("viewers", url_of(north), ports={"south.example.org": south.port["https"]}).run(stop_north=north.stop)

    def test_an_invitation_is_answered_from_the_invited_alias(self):
        node, = self.start("north")
        node.cli("alias", "add", ALIAS, ADA)
        attendees = ["ATTENDEE:mailto:cleo@example.net", f"ATTENDEE;RSVP=TRUE:mailto:{ALIAS}"]
        node.deliver(invitation("Planung für Juli", *attendees, "SEQUENCE:2", "RRULE:FREQ=WEEKLY;COUNT=4"),
                     invitation("Called off", *attendees, method="CANCEL"),
                     invitation("Answered", "ATTENDEE;CN=Cleo;PARTSTAT=DECLINED:mailto:cleo@example.net", method="REPLY"),
                     invitation("Orphaned", *attendees, organizer="nobody@example.org"))
        Flow("invitations", url_of(node)).run()
        until("both replies have arrived", lambda: len(self.fetch(node, BOB)) == 2)
        replies = {reply["Subject"]: reply for _, reply in self.fetch(node, BOB)}
        for word in ("Accepted", "Declined"):
            reply = replies[f"{word}: Planung für Juli"]
            part = reply.get_payload(1)
            self.assertEqual((reply["From"].addresses[0].addr_spec, part.get_content_type(), part.get_param("method")),
                             (ALIAS, "text/calendar", "REPLY"))
            lines = part.get_content().replace("\r\n ", "").splitlines()
            self.assertLessEqual({"METHOD:REPLY", "UID:horn-1", "SEQUENCE:2", "SUMMARY:Planung für Juli"}, set(lines))
            attendee, = (line for line in lines if line.startswith("ATTENDEE"))
            self.assertRegex(attendee, f"PARTSTAT={word.upper()}.*:mailto:{ALIAS}$")
        self.assertEqual([flags.count("$invitation-") for flags, _ in self.fetch(node, ADA)], [1, 0, 0, 0])
        self.assertEqual((len(self.fetch(node, ADA, "Sent")), self.fetch(node, ADA, "Drafts")), (2, []))

    def test_hostile_attachments_do_no_harm(self):
        node, = self.start("north")
        pages = [(path.read_bytes(), "text/html", path.name) for path in sorted(HOSTILE.glob("*.html"))]
        script = (HOSTILE / "scripts.html").read_bytes()
        markup = "<img src=https://evil.example/x onerror=top.ran=1>"
        svg = (b'<svg xmlns="http://www.w3.org/2000/svg" width="9" height="9" onload="top.ran=1"><script>top.ran=1</script>'
               b'<image href="https://evil.example/svg"/></svg>')
        attached = email.message_from_bytes(b"Content-Type: text/html\r\n\r\n" + script, policy=email.policy.SMTP)
        event = calendar(f"SUMMARY:{markup}", "LOCATION:javascript:top.ran=1", f"DESCRIPTION:{markup}",
                         "DTSTART:20400101T000000Z")
        node.deliver(mail("Hostile", *pages, (attached, "message/rfc822", "scripts.eml"),
                          (tnef({HTML: script}), "application/ms-tnef", "scripts.dat"), (svg, "image/svg+xml", "drawing.svg"),
                          (pdf(1, "/OpenAction << /S /JavaScript /JS (app.alert(1)) >>"), "application/pdf", "action.pdf"),
                          (script, "image/png", "page.png"), (event, "text/calendar", None)).as_bytes())
        Flow("hostile_attachments", url_of(node)).run()
