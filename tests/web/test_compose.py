"""Formatted mail, identities and hostile HTML in the composer (see test_pages.py)."""

import base64
import email
import email.policy
import pathlib

from case import ADA, BOB
from nodes import Cluster
from test_fidelity import BrowserCase, boarding_pass, body, mail
from test_mail import DOT, HOSTILE
from test_pages import Flow, make, url_of
from test_viewers import ALIAS, invitation

ATTACKS = [*sorted(HOSTILE.iterdir()), pathlib.Path(__file__).with_name("editor_attack.html")]


def invoice():
    new = mail("invoice", to=f"Sales+EU@Example.ORG, {BOB}")
    new["Cc"], new["Reply-To"] = f"{ADA.upper()}, support@example.org", "desk@example.org"
    new.set_content('<style>div, td { color: navy }</style><p class="lead">It is attached.</p><table border="1"><tr><td>Ink'
                    '<td>7</table><p></p><div style="white-space: pre-wrap">  a\n<b>b</b></div>'
                    '<img src="cid:code@example.net" alt="code"><img src="https://example.net/logo.png" alt="">',
                    subtype="html")
    new.add_related(DOT, "image", "gif", cid="<code@example.net>")
    new.add_attachment(b"%PDF", "application", "pdf", filename="invoice.pdf")
    return new.as_bytes()


def attacks(subject):
    new = mail(subject)
    new.set_content("All of them:")
    for path in ATTACKS:
        new.add_attachment(path.read_text(), subtype="html", disposition="inline")
    return new.as_bytes()


def types(message):
    return [part.get_content_type() for part in message.walk()]


class Compose(BrowserCase):
    def setUp(self):
        self.cluster = self.enterContext(Cluster("north", make=make))
        self.node = self.cluster.members[0]

    def sent(self, subject, user=ADA):
        with self.node.reading(user, readonly=True) as client:
            client.select("Sent", readonly=True)
            uid, = client.uid("SEARCH", "SUBJECT", f'"{subject}"')[1][0].split()
            return email.message_from_bytes(client.uid("FETCH", uid, "(BODY.PEEK[])")[1][0][1], policy=email.policy.default)

    def test_formatted_mail_is_written_and_answered(self):
        for alias, user in ("sales", ADA), ("support", ADA), ("desk", BOB):
            self.node.cli("alias", "add", f"{alias}@example.org", user)
        blind_copy = b"Delivered-To: sales@example.org\r\n" + mail("blind copy", to="list@example.net").as_bytes()
        self.node.deliver(invoice(), blind_copy)
        with self.node.reading() as client:
            client.append("Sent", None, '"01-Jan-2010 10:00:00 +0000"',
                          mail("long ago", sender=ADA, to="Jörg Müller <jm@example.net>").as_bytes())
        Flow("compose_formatted", url_of(self.node), other=BOB, image=base64.b64encode(DOT).decode()).run()

        new = self.sent("Formatted")
        self.assertEqual(types(new), ["multipart/mixed", "multipart/alternative", "text/plain", "multipart/related",
                                      "text/html", *["image/gif"] * 3, "text/plain"])
        self.assertRegex(body(new, "plain"),
                         r"\AThe plan is attached\n+1\. first\n2\. second\n+\[pasted\] \[dropped\]\n\n-- \nAda \[logo\]\n\Z")
        self.assertRegex(body(new, "html"), r"<b>attached</b>.*<ol><li.*<i>Ada")
        self.assertNotRegex(body(new, "html"), "blob:|data:|data-mail")
        for part in list(new.walk())[5:8]:
            self.assertIn(f'src="cid:{part["Content-ID"][1:-1]}"', body(new, "html"))
            self.assertEqual(part.get_content(), DOT)

        reply = self.sent("Re: invoice")
        self.assertEqual((reply["From"], reply["To"], reply["Cc"]), ("sales+EU@example.org", "desk@example.org", BOB))
        self.assertEqual(types(reply),
                         ["multipart/alternative", "text/plain", "multipart/related", "text/html", *["image/gif"] * 2])
        self.assertRegex(body(reply, "plain"),
                         r"\APaid\.\n\n-- \nAda \[logo\]\n\nOn .* wrote:\n> It is attached\.\n>\n> Ink \| 7\n>\n>   a\n> b\n")
        own, quote = body(reply, "html").split("<blockquote")
        self.assertNotIn("navy", own)
        for kept in ('<p class="lead">', '<table border="1">', '<td style="color: navy;">Ink', 'src="cid:code@example.net"',
                     'src="https://example.net/logo.png"', "</table><p></p>"):
            self.assertIn(kept, quote)

        forward = self.sent("Fwd: invoice")
        self.assertEqual(types(forward)[:3], ["multipart/mixed", "text/plain", "message/rfc822"])
        self.assertEqual(next(forward.iter_attachments()).get_content()["Message-ID"], "<invoice@example.net>")

    def test_mail_of_other_accounts_is_answered(self):
        team = self.cluster.add_user("team@example.org")
        self.node.cli("delegate", "add", team, ADA)
        with self.node.reading(team) as client:
            client.append("INBOX", None, None, boarding_pass("for the team", sender=BOB, to=f"{team}, {ADA}"))
        with self.node.reading(BOB) as client:
            client.append("INBOX", None, None, boarding_pass("in a shared folder", to=BOB))
            client.setacl("INBOX", ADA, "lr")
        Flow("compose_accounts", url_of(self.node), other=BOB, team=team).run()
        reply = self.sent("Re: for the team", team)
        self.assertEqual((reply["From"], reply["To"], reply["Cc"], types(reply)[-1]), (team, BOB, None, "image/gif"))
        forward = self.sent("Fwd: in a shared folder")
        self.assertEqual(forward["From"], ADA)
        self.assert_has_the_files_of_the_pass(forward)
        moved = self.sent("From a link", team)
        self.assertEqual((moved["From"], moved["To"], body(moved, "plain")), (team, BOB, "Hello\n"))
        self.assertEqual([part.get_content() for part in moved.iter_attachments()], ["the plan"])
        self.assertEqual(self.node.names(mailbox="Drafts"), {})

    def test_a_member_sets_up_searches_and_answers_a_shared_mailbox(self):
        team = "info@example.org"
        login = f"{team}*{BOB}"
        self.node.users[login] = self.node.users[BOB]
        self.node.cli("shared-mailbox", "add", team, "--name", "Front desk", "--members", f"{ADA},{BOB}")
        with self.node.reading(login) as client:
            client.create("Orders")
        self.node.deliver(mail("opening hours", sender=BOB, to=team).as_bytes(), user=team)
        Flow("shared_mailbox", url_of(self.node), team=team).run()
        reply = self.sent("Re: opening hours", login)
        self.assertEqual(reply["From"], f"Front desk <{team}>")
        self.assertIn("Your front desk", body(reply, "plain"))
        script = self.node.cli("sieve", "get", team, "Rules").stdout
        self.assertIn("We are closed.", script)
        self.assertRegex(script, 'fileinto .*"Orders"')
        self.assertNotIn("Rules", self.node.cli("sieve", "list", ADA).stdout)

    def test_a_group_is_not_a_members_own_address(self):
        customer = self.cluster.add_user("customer@example.org")
        self.node.cli("alias", "add", ALIAS, ADA, BOB)
        colleagues = mail("from a colleague", sender=ALIAS)
        colleagues["Cc"] = customer
        self.node.deliver(mail("signed by a member", sender=f"Bob <{ALIAS}>").as_bytes())
        self.node.deliver(mail("to the group", sender=BOB, to=ALIAS).as_bytes(), colleagues.as_bytes(),
                          invitation("Staff meeting", f"ATTENDEE;RSVP=TRUE:mailto:{ALIAS}"))
        with self.node.reading() as client:
            client.append("Sent", None, None, mail("my offer", sender=ALIAS, to=customer).as_bytes())
        Flow("compose_groups", url_of(self.node), other=BOB).run()
        expected = {"Re: to the group": (ADA, BOB, ALIAS), "Re: from a colleague": (ADA, ALIAS, None),
                    "Re: my offer": (ALIAS, customer, None), "Declined: Staff meeting": (ADA, f"Bob <{BOB}>", None)}
        for subject, people in expected.items():
            sent = self.sent(subject)
            self.assertEqual((sent["From"], sent["To"], sent["Cc"]), people, subject)
        self.assertIn(f"PARTSTAT=DECLINED:mailto:{ADA}", sent.get_payload(1).get_content())

    def test_hostile_html_does_no_harm(self):
        self.node.deliver(attacks("all at once"))
        with self.node.reading() as client:
            client.append("Drafts", r"(\Draft \Seen)", None, attacks("left as a draft"))
        Flow("compose_hostile", url_of(self.node), files=[str(path) for path in ATTACKS]).run()
