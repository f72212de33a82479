"""Web mail does not change what a message says: when it shows, quotes or forwards it (see test_pages.py)."""

import email
import email.message
import email.policy
import pathlib
import shutil
import unittest

from case import ADA, BOB, message
from nodes import Cluster, until
from test_mail import DOT, html
from test_pages import MODULES, Flow, make, url_of

LAYOUTS = pathlib.Path(__file__).parent / "layouts"

CONTROLS = """<form><a href="#title">Tasks</a><br><input type=checkbox checked> paid <input type=checkbox> shipped
<input type=hidden value=secret>
<select><option>small<option selected>large</select> <button>Confirm</button></form>
<video src="https://example.net/film.mp4"><p id=title>no video</p></video>
<noscript><p>no script</p></noscript><xmp><b>as is</b></xmp>
<math alttext="x^2"><msup><mi>x</mi><mn>2</mn></msup></math>
<svg width=30 height=30><title>a square</title><rect width=30 height=30 /></svg>"""

FLOWED = (f"From: ben@example.net\r\nTo: {ADA}\r\nSubject: flowed\r\nContent-Type: text/plain; format=flowed; DelSp=Yes\r\n\r\n"
          ">> quoted  \r\n>> twice \r\n> once\r\n From here on,  \r\none un \r\nbroken line.\r\n-- \r\nBen\r\n").encode()

META_CHARSET = (f"From: ben@example.net\r\nTo: {ADA}\r\nSubject: charset in the HTML\r\nContent-Type: text/html\r\n\r\n"
                '<meta http-equiv="Content-Type" content="text/html; charset=koi8-r"><p>Счёт</p>\r\n').encode("koi8-r")

# subject: (HTML, its text)
QUOTES = {
    "cells": ("<table><caption>Order</caption><tr><th>Item<th>Qty<th width=9><th>Sum"
              "<tr><td rowspan=2>Ink<br>blue<td>12<td><td>7<tr><td>3<td><td>4<tr><td colspan=3>Total<td>11</table>after",
              "Order\nItem | Qty | Sum\nInk; blue | 12 | 7\n| 3 | 4\nTotal | | 11\n\nafter"),
    "layout": ("<table><tr><td><td><table><tr><td><p>one<p>two<td>three</table><tr><td><td>four</table>",
               "one\n\ntwo\n\nthree\nfour"),
    "lists": ("<ol start=26 type=a><li>z<li>next<ul><li>inner</ul></ol><ol reversed><li>two<li>one</ol>"
              "<ol type=I><li value=14>last</ol>",
              "z. z\naa. next\n    * inner\n\n2. two\n1. one\n\nXIV. last"),
    "breaks": ("one<div>two<br></div><div><br></div><div>three<br>four</div><pre>a  1\n  b 2</pre>"
               "<blockquote>said<br>before</blockquote>",
               "one\ntwo\n\nthree\nfour\n\na  1\n  b 2\n\n> said\n> before"),
    "links": ('<a href="https://example.net/a?b&amp;c">Pay</a>, <a href="https://example.net/">example.net</a> '
              '<a href="https://example.net/x"><img src="cid:none" alt="Logo"></a>1<img alt="">2',
              "Pay <https://example.net/a?b&c>, example.net [Logo] <https://example.net/x>12"),
    "styles": ("<style>.gone{display:none} .row span{display:block} .old{text-decoration:line-through}</style>"
               "<p class=gone>hidden</p>"
               "<div class=row><span>12</span><span>7</span></div>10<sup>2</sup> <span class=old>50 </span>40 <b>bo</b>ld "
               "<span style='padding-right:9px'>1</span>2",
               "12\n7\n10^2 ~~50~~ 40 bold 1 2"),
}

PASS = ('<!DOCTYPE html>\n<html><head><!--[if mso]><body><![endif]--><style>td { color: navy }</style></head>'
        '<body bgcolor="ivory">'
        '<table><tr><td>31</td><td>4</td><td>56.00</td></tr></table>\n<p>Grüße</p><img src="cid:code@example.net" alt="code">'
        '<img src="https://example.net/logo.png"></body></html>\n')
PASS_INLINED = ('<div style="background-color: ivory"><table><tbody><tr>'
                + "".join(f'<td style="color: navy;">{cell}</td>' for cell in ("31", "4", "56.00")) +
                '</tr></tbody></table><p>Grüße</p><div><img alt="code" src="cid:code@example.net">'
                '<img alt="" src="https://example.net/logo.png"></div></div>')
PASS_TEXT = "31 | 4 | 56.00\n\nGrüße\n\n[code]"
INVITATION = "BEGIN:VCALENDAR\r\nSUMMARY:Köln\r\nEND:VCALENDAR\r\n".encode("latin-1")
LONG = "<p>begin</p>\n<!--\n" + ("x" * 99 + "\n") * 21_000 + "--><p>end</p>\n"  # longer than the reader fetches


def mail(subject, sender="Cleo <cleo@example.net>", to=ADA):
    new = email.message.EmailMessage(policy=email.policy.SMTP)
    new["From"], new["To"], new["Subject"] = sender, to, subject
    new["Message-ID"] = f"<{subject.replace(' ', '.')}@example.net>"
    return new


def boarding_pass(subject, **people):
    new = mail(subject, **people)
    new.set_content(PASS, subtype="html", charset="iso-8859-1", cte="quoted-printable")
    new.add_related(DOT, "image", "gif", cid="<code@example.net>", filename="code.gif", disposition="inline")
    new.add_attachment(INVITATION, "text", "calendar", filename="trip.ics",
                       params={"charset": "iso-8859-1", "method": "REQUEST"})
    return new.as_bytes()


def inline_images():
    new = mail("inline images")
    new.set_content('<img src="CID:a%40b" alt="untyped"><p style="background: url(cid:c@d); height: 20em">styled</p>'
                    '<a href="cid:e@f">Terms</a><img src="cid:spaces@x" alt="spaces"><img src="cid:comment@x" alt="comment">'
                    '<img src="cid:r&amp;d@x" alt="ampersand">', subtype="html")
    for cid in "< spaces@x >", "<comment@x> (logo)", "<r&d@x>":
        new.add_related(DOT, "image", "gif", cid=cid)
    new.add_related(DOT, "application", "octet-stream", cid="<a@b>", filename="a.gif")
    new.add_related(DOT, "image", "gif", cid="<c@d>", filename="c.gif")
    new.add_related(b"%PDF", "application", "pdf", cid="<e@f>", filename="terms.pdf")
    return new.as_bytes()


def pieces():
    """HTML, an image, HTML and the footer of a mailing list, one after the other."""
    new = mail("pieces")
    new.set_content("<html><body><p>before</p></body></html>", subtype="html")
    new.add_attachment(DOT, "image", "gif", filename="between.gif", disposition="inline")
    new.add_attachment("<html><head><style>i { color: red }</style></head><body><i>after</i></body></html>", subtype="html",
                       disposition="inline")
    new.add_attachment("list <footer>", disposition="inline")
    return new.as_bytes()


def with_stub():
    new = mail("stub")
    new.set_content("Your client cannot show HTML.")
    new.add_alternative("<p>The meeting is at 9.</p>", subtype="html")
    return new.as_bytes()


def body(received, subtype):
    return received.get_body((subtype,)).get_content().replace("\r\n", "\n")


@unittest.skipUnless(shutil.which("chromium") and shutil.which("node"), "chromium or node is not installed")
@unittest.skipUnless(MODULES.is_dir(), "playwright-core is not installed: npm ci --prefix web")
class BrowserCase(unittest.TestCase):
    def received(self, subject):
        """Waits for Bob's message with that subject."""
        def find():
            with self.node.reading(BOB, readonly=True) as client:
                return [client.uid("FETCH", uid, "(BODY.PEEK[])")[1][0][1]
                        for uid in client.uid("SEARCH", "SUBJECT", f'"{subject}"')[1][0].split()]

        octets, = until(f"{subject} has come", find)
        return email.message_from_bytes(octets, policy=email.policy.default)

    def assert_has_the_files_of_the_pass(self, received):
        self.assertEqual([part.get_content_type() for part in received.walk()],
                         ["multipart/mixed", "multipart/alternative", "text/plain", "multipart/related", "text/html",
                          "image/gif", "text/calendar"])
        image, invitation = list(received.walk())[-2:]
        self.assertEqual((image["Content-ID"], image.get_content_disposition(), image.get_content()),
                         ("<code@example.net>", "inline", DOT))
        self.assertEqual((invitation.get_payload(decode=True), dict(invitation["Content-Type"].params)),
                         (INVITATION, {"charset": "iso-8859-1", "method": "REQUEST", "name": "trip.ics"}))


class Fidelity(BrowserCase):
    def setUp(self):
        self.node = self.enterContext(Cluster("north", make=make)).members[0]

    def test_messages_keep_their_layout(self):
        self.node.deliver(*[html(path.stem, path.read_text()) for path in LAYOUTS.iterdir()], html("controls", CONTROLS),
                          inline_images(), META_CHARSET, FLOWED)
        Flow("layouts", url_of(self.node)).run()

    def test_quotes_keep_things_apart(self):
        self.node.deliver(*[html(subject, source) for subject, (source, _) in QUOTES.items()], with_stub(), FLOWED)
        Flow("quotes", url_of(self.node), quotes={
            **{subject: text for subject, (_, text) in QUOTES.items()}, "stub": "The meeting is at 9.",
            "flowed": ">> quoted twice\n> once\nFrom here on, one unbroken line.\n--\nBen"}).run()

    def expunge_the_pass(self):
        with self.node.reading() as client:
            uid, = client.uid("SEARCH", "SUBJECT", '"boarding pass"')[1][0].split()
            client.uid("STORE", uid, "+FLAGS", r"(\Deleted)")
            client.expunge()

    def test_forwards_and_drafts_keep_their_content(self):
        self.node.cli("alias", "add", "office@example.org", ADA)
        self.node.deliver(boarding_pass("boarding pass"), boarding_pass("shortened"), pieces(), html("long", LONG),
                          mail("plain").as_bytes() + b"Only text.\r\n")
        with self.node.reading() as client:
            client.append("Drafts", r"(\Draft \Seen)", None,
                          boarding_pass("written elsewhere", sender="Office <office@example.org>", to=BOB))
        Flow("forward", url_of(self.node), other=BOB).run(expunge_the_original=self.expunge_the_pass)

        reopened = self.received("Fwd: boarding pass")
        self.assertEqual(body(reopened, "html").count("Again: See &lt;below&gt; &amp; pay."), 1)
        self.assertIn(PASS_INLINED, body(reopened, "html"))
        self.assertRegex(body(reopened, "plain"), r"\AAgain: See <below> & pay.\n\n-+ Forwarded message -+\nFrom: Cleo")
        self.assertTrue(body(reopened, "plain").endswith(f"To: {ADA}\n\n{PASS_TEXT}\n"))
        self.assert_has_the_files_of_the_pass(reopened)

        foreign = self.received("written elsewhere")
        self.assertEqual((foreign["From"], body(foreign, "plain")),
                         ("Office <office@example.org>", PASS_TEXT.replace("Grüße", "Grüße!") + "\n"))
        self.assertIn(PASS_INLINED.replace("Grüße", "Grüße!"), body(foreign, "html"))
        self.assert_has_the_files_of_the_pass(foreign)

        joined = self.received("Fwd: pieces")
        image, = [part for part in joined.walk() if part.get_content_maintype() == "image"]
        self.assertRegex(body(joined, "html"),
                         rf'(?s)before.*"cid:{image["Content-ID"][1:-1]}".*color: red.*after.*list &lt;footer&gt;')
        self.assertTrue(body(joined, "plain").endswith("before\n\nafter\nlist <footer>\n"))

        self.assertRegex(body(self.received("Fwd: long"), "html"), r"<p>begin</p>\s*<p>end</p>")
        self.assertTrue(body(self.received("Fwd: plain"), "plain").endswith("\n\nOnly text.\n"))

        shortened = self.received("Fwd: shortened")
        self.assertTrue(body(shortened, "plain").endswith(PASS_TEXT.replace("Grüße", "Regards")))
        self.assertEqual([part.get_filename() for part in shortened.iter_attachments()], ["code.gif", "trip.ics"])

    def test_errors_stay_and_name_their_cause(self):
        self.node.deliver(message("stays"))
        with self.node.reading() as client:
            client.delete("Archive")
        Flow("errors", url_of(self.node), other=BOB).run()


class Failover(BrowserCase):
    def setUp(self):
        self.cluster = self.enterContext(Cluster("north", "south", make=make))
        self.node, self.south = self.cluster.members

    def test_a_forward_survives_a_failover(self):
        self.addCleanup(lambda: self.node.process or self.node.start())
        self.node.deliver(boarding_pass("boarding pass"))
        self.cluster.settle()
        Flow("forward_elsewhere", url_of(self.node), other=BOB,
             ports={"south.example.org": self.south.port["https"]}).run(stop_north=self.node.stop)
        self.node.start()
        received = self.received("Fwd: boarding pass")
        self.assertRegex(body(received, "plain"), r"\AFrom elsewhere.\n\n-+ Forwarded")
        self.assertIn(PASS_INLINED, body(received, "html"))
        self.assert_has_the_files_of_the_pass(received)
