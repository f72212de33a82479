"""The filters of web mail: the script that web/src/rules.ts writes, run by real deliveries."""

import base64
import unicodedata
import unittest

from case import BOB
from jmap.test_jmap_settings import pages
from nodes import Cluster, until
from support.jmap_client import Client, node_with_https

HOSTILE = 'x"; discard; # ${1} \\ *?'
# As the pages of version 0.1.0 wrote it.
OLD_BODY = ('require ["copy", "date", "fileinto", "imap4flags", "mailbox", "relational", "special-use", "vacation"];\n'
            'if address :contains "from" "news@" {\n    fileinto :flags "\\\\Seen" :create "News";\n}\n')
OLD_RULES = '{"filters":[{"folder":"News","field":"from","text":"news@","then":"read"}],"forward":null,"away":null}'


def old_script():
    signed, checksum = f"{OLD_RULES}\n{OLD_BODY}", 0x811c9dc5
    for byte in signed.encode():
        checksum = (checksum ^ byte) * 0x01000193 & 0xffffffff
    return ("# Made by the pages of Posthorn.  If you change it, they show it as text.\n"
            f"# posthorn-rules 1 {checksum:x} {signed}")


def when(field, test, text, **more):
    return {"field": field, "test": test, "text": text, **more}


def rule(conditions, *actions, match="all"):
    return {"match": match, "conditions": conditions,
            "actions": [dict(zip(("kind", "value"), action.split(":", 1), strict=False)) for action in actions]}


def mail(subject, sender="x@example.net", fields="", body="Hello."):
    return f"From: {sender}\r\nSubject: {subject}\r\n{fields}Content-Type: text/plain; charset=utf-8\r\n\r\n{body}\r\n".encode()


def encoded(text):
    return f"=?utf-8?b?{base64.b64encode(text.encode()).decode()}?="


def install(node, user, filters):
    script = pages("writeScript(given)", {"filters": filters, "forward": None, "away": None})
    node.cli("sieve", "put", user, "Rules", given=script)
    node.cli("sieve", "activate", user, "Rules")


def flags_by_subject(node, user, mailbox="INBOX"):
    with node.reading(user, mailbox) as client:
        return {subject: set(client.uid("FETCH", str(uid), "FLAGS")[1][0].decode().rpartition("(")[2].rstrip(")").split())
                - {"\\Recent"} for uid, subject in node.names(user, mailbox).items()}


class Filters(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.cluster = cls.enterClassContext(Cluster("north", make=node_with_https))
        cls.node = cls.cluster.members[0]

    def setUp(self):
        self.user = self.cluster.add_user(f"{self.id().rsplit('.', 1)[1].removeprefix('test_')[:30]}@example.org")

    def test_conditions_select_the_right_mail(self):
        conditions = {
            "name": when("from", "contains", "MÜLLER"), "whole": when("from", "is", "müller, jörg"),
            "address": when("from", "is", "JM@example.net"), "to": when("to", "is", "ÉLODIE"),
            "street": when("body", "contains", "STRASSE"), "greek": when("body", "contains", "ΟΔΟΣ"),
            "list": when("list", "is", "club.example.net"), "text": when("header", "is", HOSTILE, header="X-Note"),
            "large": {"field": "size", "test": "over", "amount": 2, "unit": "K"}, "bare": when("subject", "lacks", "MAIL")}
        install(self.node, self.user, [rule([condition], f"label:{name}") for name, condition in conditions.items()])
        cases = [
            ({"sender": '"Müller, Jörg" <jm@example.net>'}, {"name", "whole", "address"}),
            ({"sender": f"{encoded('Müller, Jörg')} <a@example.net>"}, {"name", "whole"}),
            ({"sender": f"{encoded(unicodedata.normalize('NFD', 'Frau Müller'))} <a@example.net>"}, {"name"}),
            ({"sender": "=?iso-8859-1?q?M=FCller?= <a@example.net>"}, {"name"}),
            ({"sender": '"jm@example.net" <muller@example.net>'}, set()),
            ({"fields": f"Cc: b@example.net, {encoded('Élodie')} <e@example.net>\r\n"}, {"to"}),
            ({"fields": "To: Mélodie <e@example.net>\r\nList-Id: Club <chess.club.example.net>\r\n"}, set()),
            ({"fields": f"List-Id: Club <club.example.net>\r\nX-Note: {HOSTILE}\r\n"}, {"list", "text"}),
            ({"body": "Hauptstraße, οδος\r\n" * 200}, {"street", "greek", "large"})]
        self.node.deliver(*(mail(f"mail {n}", **parts) for n, (parts, _) in enumerate(cases)), mail("other"), user=self.user)
        self.assertEqual(flags_by_subject(self.node, self.user),
                         {f"mail {n}": labels for n, (_, labels) in enumerate(cases)} | {"other": {"bare"}})

    def test_actions_run_in_the_order_of_the_filters(self):
        def has(*words):
            return [when("subject", "contains", word) for word in words]

        install(self.node, self.user, [
            rule(has("red", "blue"), "star", match="any"), rule(has("halt"), "stop", "read"),
            rule(has("red", "fox"), "move:Tiere/Füchse", "read", f"forward:{BOB}"), rule(has("fox"), "trash"),
            rule(has("spam"), "discard")])
        self.node.deliver(*map(mail, ("red fox", "grey fox", "blue", "halt fox", "spam")), user=self.user)
        self.assertEqual(flags_by_subject(self.node, self.user), {"blue": {"\\Flagged"}, "halt fox": {"\\Seen"}})
        self.assertEqual(flags_by_subject(self.node, self.user, "Tiere/F&APw-chse"), {"red fox": {"\\Flagged", "\\Seen"}})
        self.assertEqual(list(self.node.names(self.user, "Trash").values()), ["grey fox"])
        until("the copy has arrived", lambda: list(self.node.names(BOB).values()) == ["red fox"])

    def test_jmap_changes_the_vacation_reply_beside_them(self):
        filters = [rule([when("subject", "is", HOSTILE)], "star")]
        install(self.node, self.user, filters)
        Client(self.node, self.user, self.node.users[self.user]).call(
            "VacationResponse/set", update={"singleton": {"isEnabled": True, "textBody": "Away."}})
        script = self.node.cli("sieve", "get", self.user, "Rules").stdout
        rules, rewritten = pages("[readScript(given), writeScript(readScript(given))]", script)
        self.assertEqual((rules["filters"], rules["away"]["text"]), (filters, "Away."))
        self.assertEqual(rewritten.splitlines(), script.splitlines())

    def test_a_script_of_an_older_release_is_kept(self):
        script = pages("writeScript(readScript(given))", old_script())
        self.assertRegex(script, r"# posthorn-rules 1 \w+ ")
        self.assertIn(OLD_RULES, script)
        self.node.cli("sieve", "put", self.user, "Rules", given=script)
        self.node.cli("sieve", "activate", self.user, "Rules")
        self.node.deliver(mail("today", sender="news@example.net"), user=self.user)
        self.assertEqual(flags_by_subject(self.node, self.user, "News"), {"today": {"\\Seen"}})
