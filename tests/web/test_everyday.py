"""Webmail's everyday commands in a real browser (see test_pages.py)."""

import base64
import email
import functools
import imaplib
import re
import shutil
import smtplib
import subprocess
import unittest
import zipfile

from case import ADA, BOB, PASSWORDS
from nodes import Cluster, until
from samples import mail, pdf, png
from support.relay import Relay
from test_fidelity import BrowserCase
from test_pages import Flow, make, url_of

FIELDS = "<b>Von:</b> Ada<br><b>Gesendet:</b> Montag<br><b>An:</b> Cleo<br><b>Betreff:</b> Plans"
RULED = f'<div style="border:none;border-top:solid #E1E1E1 1.0pt"><p class="MsoNormal">{FIELDS}</p></div>'
HISTORIES = {
    "Outlook 2016": f'<div class="WordSection1"><p>New words</p><div>{RULED}</div><p>Old words</p></div>',
    "Outlook 365": f'<div class="WordSection1"><p>New words</p>{RULED}<p>Old words</p></div>',
    "Outlook on the web": f'<div>New words</div><hr><div id="divRplyFwdMsg">{FIELDS}</div><div>Old words</div>',
    "New Outlook": f'<div>New words</div><div style="border-width: 1pt medium medium">{FIELDS}</div><div>Old words</div>',
}


def html(subject, content):
    new = mail(subject)
    new.set_content(content, subtype="html")
    return new.as_bytes()


def with_fields(subject, fields):
    return "".join(f"{name}: {value}\r\n" for name, value in fields.items()).encode() + mail(subject).as_bytes()


class Everyday(BrowserCase):
    def setUp(self):
        limited = functools.partial(make, settings="limits { message_max = 1M }\n")
        self.node, = self.enterContext(Cluster("north", make=limited)).members

    def stored(self, mailbox):
        with self.node.reading(mailbox=mailbox, readonly=True) as client:
            return [email.message_from_bytes(item[1]) for item in client.uid("FETCH", "1:*", "(BODY.PEEK[])")[1]
                    if isinstance(item, tuple)]

    def test_the_list_sorts_and_its_context_menu_files_and_filters(self):
        self.node.deliver(mail("Banana", text="long\n" * 500).as_bytes(), with_fields("Cherry", {"X-Priority": "1 (Highest)"}),
                          with_fields("Apple", {"List-Id": "Fruit <fruit.example.net>"}))
        Flow("everyday_list", url_of(self.node)).run()
        self.node.deliver(with_fields("Damson", {"List-Id": "<fruit.example.net>"}), mail("Elder").as_bytes())
        self.assertEqual([message["Subject"] for message in self.stored("Trash")], ["Damson"])

    def test_the_reader_downloads_all_folds_history_and_asks_before_a_receipt(self):
        relay = self.use_relay()
        archive = self.node.folder / "all.zip"
        request = {"Disposition-Notification-To": "Cleo <desk@example.net>"}
        files = [(b"one", "text/plain", "März.txt"), (b"two", "text/plain", "märz.txt"),
                 (pdf(1), "application/pdf", "../a.pdf")]
        history = "New words\n\nFrom: Ada\nSent: Monday\nTo: Cleo\nSubject: Plans\n\nOld words\n"
        self.node.deliver(mail("Files 1/2", *files).as_bytes(), mail("Outlook as text", text=history).as_bytes(),
                          *(html(*pair) for pair in HISTORIES.items()),
                          *(with_fields(subject, request) for subject in ("Only opened", "Declined", "Confirmed")))
        Flow("everyday_reader", url_of(self.node), histories=list(HISTORIES), archive=str(archive)).run()
        with zipfile.ZipFile(archive) as saved:
            self.assertEqual({name: saved.read(name) for name in saved.namelist()},
                             {"März.txt": b"one", "märz (2).txt": b"two", "a.pdf": pdf(1)})
        (sender, recipients, octets), = until("the receipt has arrived", lambda: relay.mails)
        receipt = email.message_from_bytes(octets)
        self.assertEqual((sender, recipients, receipt.get_content_type(), receipt.get_param("report-type")),
                         ("", ["desk@example.net"], "multipart/report", "disposition-notification"))
        self.assertEqual(dict(receipt.get_payload(1).get_payload(0)),
                         {"Final-Recipient": f"rfc822;{ADA}", "Original-Message-ID": mail("Confirmed")["Message-ID"],
                          "Disposition": "manual-action/MDN-sent-manually; displayed"})
        self.assertEqual([message["Subject"] for message in self.stored("Sent")], ["Read: Confirmed"])
        with self.node.reading(readonly=True) as client:
            self.assertEqual(client.search(None, "KEYWORD", "$MDNSent")[1], [b"8 9"])

    def test_a_draft_keeps_its_options_and_is_sent_once_unless_it_is_sent_again(self):
        Flow("everyday_composer", url_of(self.node), other=BOB, picture=base64.b64encode(png(200, 120)).decode()).run()
        first, again = self.stored("Sent")
        self.assertNotEqual(first["Message-ID"], again["Message-ID"])
        for sent in first, again:
            self.assertEqual((sent["Subject"], sent["To"], sent["Importance"], sent["X-Priority"]),
                             ("Offer", f"<{BOB}>", "high", "1"))
            self.assertIn(ADA, sent["Disposition-Notification-To"])
            self.assertEqual([part.get_filename() for part in sent.get_payload()[1:]], ["small.bin"])
        self.assertEqual(self.stored("Drafts"), [])

    def test_a_received_copy_of_ones_own_message_is_explained(self):
        text = f"From: {ADA}\r\nTo: all@example.org\r\nMessage-ID: <all@example.org>\r\nSubject: To all of us\r\n\r\nHello\r\n"
        with imaplib.IMAP4("127.0.0.1", self.node.port["imap"]) as client:
            client.login(ADA, PASSWORDS[ADA])
            client.append("Sent", r"(\Seen)", '"22-Nov-2026 10:00:00 +0000"', text.encode())  # it has waited in Outbox
        self.node.deliver(text.encode())
        Flow("everyday_own_copy", url_of(self.node)).run()

    def test_outbox_says_who_has_the_message(self):
        relay = self.use_relay()
        relay.refusals = dict.fromkeys(["dora@example.net", "emil@example.net"], "451 4.2.0 mailbox busy")
        text = f"From: {ADA}\r\nTo: {BOB}\r\nMessage-ID: <partly@example.org>\r\nSubject: Partly\r\n\r\nHello\r\n"
        with smtplib.SMTP("127.0.0.1", self.node.port["submission"], "laptop.example") as client:
            client.login(ADA, PASSWORDS[ADA])
            client.sendmail(ADA, [BOB, *relay.refusals], text)
        with imaplib.IMAP4("127.0.0.1", self.node.port["imap"]) as client:
            client.login(ADA, PASSWORDS[ADA])
            client.append("Sent", r"(\Seen)", None, text.encode())

        def accept_dora():
            del relay.refusals["dora@example.net"]
            self.node.cli("queue", "retry")

        Flow("everyday_outbox", url_of(self.node), other=BOB).run(accept_dora=accept_dora)

    def test_answered_and_forwarded_follow_what_is_sent(self):
        self.use_relay()
        self.node.deliver(*(f"From: cleo@example.net\r\nTo: {ADA}\r\nMessage-ID: <{subject}@example.net>\r\n"
                            f"Subject: {subject}\r\n\r\nHello\r\n".encode() for subject in ("Lunch", "Budget")))

        def see(*marked):
            def found():
                return tuple(self.node.do("SEARCH", key)[0] for key in ("ANSWERED", "KEYWORD $Forwarded"))

            return lambda: until(lambda: f"{marked} are marked, not {found()}", lambda: found() == marked) and None

        lunch, budget = (b"%d" % self.node.uid_of(subject) for subject in ("Lunch", "Budget"))
        Flow("everyday_answered", url_of(self.node)).run(see_unmarked=see(b"", b""), see_answered=see(lunch, b""),
                                                         see_forwarded=see(lunch, budget))

    @unittest.skipUnless(shutil.which("pdftotext"), "poppler-utils is not installed")
    def test_html_and_pdf_are_printed_whole(self):
        lines = [f"Line {n}<br>" for n in range(120)]
        self.node.deliver(html("Minutes", f"{''.join(lines[:100])}<blockquote>{''.join(lines[100:])}</blockquote>"),
                          mail("Report", (pdf(6), "application/pdf", "report.pdf")).as_bytes())
        Flow("everyday_print", url_of(self.node), folder=str(self.node.folder)).run()

        def read(*command):
            return subprocess.run(command, cwd=self.node.folder, check=True, capture_output=True, text=True).stdout

        for name in "by_key.pdf", "by_browser.pdf":
            text = read("pdftotext", name, "-")
            self.assertEqual({int(n) for n in re.findall(r"Line (\d+)", text)}, set(range(120)), name)
            self.assertIn("Line 0", text.split("\f")[0], name)
        self.assertEqual(read("pdftotext", "by_key.pdf", "-").count("Line"), 120, "no line is cut in two")
        self.assertEqual(re.findall(r"(?m)^ *(\d+) +\d+ image", read("pdfimages", "-list", "report.pdf")), list("123456"))
        self.assertEqual(read("pdftotext", "report.pdf", "-"), "\f" * 6)

    def use_relay(self):
        relay = self.enterContext(Relay())
        self.node.cli("route", "add", "outside", "--host", f"127.0.0.1:{relay.port}", "--tls", "off")
        self.node.cli("route", "use", "--via", "outside")
        return relay
