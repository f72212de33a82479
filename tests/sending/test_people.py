"""Names, and what happens when someone joins, is away or leaves."""

import datetime
import email
import email.policy
import imaplib
import json
import smtplib
import unittest

from case import ADA, BOB, CLIENT_S, PASSWORDS, message
from nodes import Cluster, until
from support.jmap_client import Client
from support.relay import Relay
from support.sending_node import EVE, FAY, Sender
from support.web_session import Browser


def day(offset):
    return str(datetime.date.today() + datetime.timedelta(offset))


class People(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.relay = cls.enterClassContext(Relay())
        cls.cluster = cls.enterClassContext(Cluster("north", "south", make=lambda name: Sender(name, listeners=("https",))))
        cls.north, cls.south = cls.cluster.members
        cls.north.add_route("out", cls.relay.port)
        cls.north.cli("route", "use", "--via", "out")

    def setUp(self):
        self.relay.mails.clear()

    def json(self, *words, **more):
        return json.loads(self.north.cli(*words, "--json", **more).stdout)

    def refusal(self, *words, **more):
        done = self.north.cli(*words, check=False, **more)
        self.assertNotEqual(done.returncode, 0, words)
        return done.stderr

    def bring(self, subject, *to, node=None):
        with smtplib.SMTP("127.0.0.1", (node or self.north).port["smtp"], local_hostname="client.example") as client:
            client.sendmail(EVE, to, message(subject).replace(ADA.encode(), to[0].encode()))

    def set_absence(self, user, *options):
        self.north.cli("absence", "set", user, *options)
        self.addCleanup(self.north.cli, "absence", "end", user)

    def set_script(self, user, script):
        self.north.cli("sieve", "put", user, "main", given=script)
        self.north.cli("sieve", "activate", user, "main")
        self.addCleanup(self.north.cli, "sieve", "activate", user, "-")

    def test_a_name_and_a_signature_serve_all_addresses_until_one_has_its_own(self):
        def shown():
            return [(one["name"], one["textSignature"], one["htmlSignature"]) for one in client.call("Identity/get")["list"]]

        self.north.cli("user", "add", "zo", "--name", " Zoe\u0308 Baum ", "--password-stdin", given="a long secret\n")
        self.north.cli("alias", "add", "zb", "zo")
        client = Client(self.north, "zo@example.org", "a long secret")
        own, alias = (each["id"] for each in client.call("Identity/get")["list"])
        client.call("Identity/set", update={own: {"textSignature": "Z", "htmlSignature": "<b>Z</b>"}})
        self.assertEqual(shown(), [("Zoë Baum", "Z", "<b>Z</b>")] * 2)
        client.call("Identity/set", update={alias: {"name": "Shop", "htmlSignature": "<i>Z</i>"}})
        self.north.cli("user", "set", "zo", "--name", "Zoë Wald")
        self.assertEqual(shown(), [("Zoë Wald", "Z", "<b>Z</b>"), ("Shop", "Z", "<i>Z</i>")])
        self.assertEqual(client.call("Colleague/query", text="wald")["list"], [{"name": "Zoë Wald", "email": "zo@example.org"}])
        for typed in "WALD", "zoe w", "ZOE\u0308":
            self.assertEqual([each["full_name"] for each in self.json("user", "list", "--search", typed)], ["Zoë Wald"])
        self.assertIn("one line", self.refusal("user", "set", "zo", "--name", "Z\r\nBcc: x@example.net"))
        self.north.cli("user", "set", "zo", "--name", "")
        self.assertEqual(shown()[0][0], "")

    def test_lists_are_read_as_they_are_saved(self):
        path = self.north.folder / "people.csv"
        for number, (text, encoding) in enumerate((
                ("Vorname;Name;E-Mail;Passwort\r\nJörg;Maß;{};x1\r\n", "cp1252"), ("Jörg Maß\t{}\r\n", "utf-16"),
                ('Email Address,Display Name\n\n{}," Jörg Maß"\n', "utf-8-sig"), ("Jörg Maß <{}>", "utf-8"),
                ("Jörg Maß {}\n", "utf-8"), ("{} - Jörg Maß", "utf-8"), ("Jörg Maß ({})", "utf-8"),
                ("Last name,First name,Username,Email\nMaß,Jörg,jm,{}\n", "utf-8"))):
            path.write_bytes(text.format(f"JM{number}@example.org").encode(encoding))
            (added,) = self.json("user", "import", path)
            self.assertEqual((added["user"], added["full_name"]), (f"jm{number}@example.org", "Jörg Maß"))
        self.assertIsNone(self.json("user", "import", path)[0]["link"])
        mixed = self.json("user", "import", given="Al, al@example.org\nBo, bo@example.org\nGül Y; guel@example.org\n")
        self.assertEqual([each["full_name"] for each in mixed], ["Al", "Bo", "Gül Y"])
        self.assertEqual(self.json("user", "import", given="Weiß, Anna, aw@example.org")[0]["full_name"], "Weiß, Anna")
        loose = "Name\tEmail\nRoth, Tim <tim@example.org>\nLea K;lea@example.org\nUte\tute@example.org\n"
        names = [each["full_name"] for each in self.json("user", "import", given=loose)]
        self.assertEqual(names, ["Roth, Tim", "Lea K", "Ute"])
        self.assertIn("another column", self.refusal("user", "import", given="Name;Email\nkim@example.org;\n"))
        line = 'Roe, Al <al@example.org>; "Bo B" <bo@example.org>, cy@example.org <cy@example.org>;\r\n\r\n'
        self.assertEqual([each["full_name"] for each in self.json("user", "import", given=line)], ["Roe, Al", "Bo B", ""])
        self.assertIn("line 1", self.refusal("user", "import", given="Al <al@example.org>; secret; Bo <bo@example.org>"))
        self.assertIn("user import", self.north.cli("audit", "--search", "jm0@").stdout)

    def test_a_mistyped_domain_or_group_is_refused(self):
        for words in ("absence", "set", ADA, "--forward"), ("domain", "set", "example.org", "--copy-to"):
            self.assertIn(f"did you mean {BOB}", self.refusal(*words, "bob@exmaple.org"))
        self.assertIn("not the address of a group", self.refusal("user", "invite", "kai", "--groups", "Customer Service"))
        self.assertIn("without accents", self.refusal("user", "invite", "kai", "--groups", "Comptabilité"))

    def test_a_wrong_line_adds_nobody(self):
        self.north.cli("user", "invite", "gone")
        self.bring("private", "gone@example.org")
        self.north.cli("user", "remove", "gone")
        for line, cause in (("x@example.net", "not a local domain"), ("x@example.org,hunter2", "names the columns"),
                            ("x@example.org hunter2", "names the columns"),
                            ("x@example.org y@example.org", "names the columns"),
                            ("Anna Weiß, Sales, x@example.org", "names the columns"),
                            ("Rita, rita@example,org", "no dot"), ("Rita <rita@example,org>", "no dot"),
                            ("Anna, secret, x@example.org", "names the columns"),
                            ("Anna, Hunter2, x@example.org", "names the columns"),
                            ("Anna, x@example.org, Sales", "names the columns"),
                            ("First@example.org", "twice"), ("gone@example.org", "has left mail"), ("Max", "no address")):
            self.assertRegex(self.refusal("user", "import", given=f"first@example.org\n{line}\n"), f"line 2.*{cause}")
        self.assertRegex(self.refusal("user", "import", given="x@example.net\nMax\nfirst@example.org\n" + "Max\n" * 200),
                         r"line 1: .*\n.*line 2 .*\n.*line 4 (.*\n){98}.*more lines are wrong\n$")
        self.assertEqual(self.json("user", "list", "--search", "first"), [])

    def test_an_invited_user_is_in_the_groups_and_chooses_a_password(self):
        (invited,) = self.json("user", "invite", "ines", "--groups", "crew, deck@example.org")
        self.assertEqual(len(self.json("alias", "list", "--search", "ines@")), 2)
        browser = Browser(self.north)
        self.assertEqual(browser.post("/api/login", {"link": invited["link"].partition("=")[2]})[0], 200)
        self.assertEqual(browser.run("passwd", "ines", "--password-stdin", given="her own secret")[1]["exit"], 0)
        self.assertTrue(Client(self.north, invited["user"], "her own secret").account)
        for words in ("user", "leave", BOB), ("user", "import"), ("absence", "show"), ("absence", "end", BOB):
            self.assertEqual(browser.run(*words)[0], 403, words)

    def test_a_lost_invitation_is_replaced_only_on_request_and_only_without_a_password(self):
        def status(invited):
            return Browser(self.north).post("/api/login", {"link": invited["link"].partition("=")[2]})[0]

        (lost,) = self.json("user", "invite", "lou", "--name", "Lou Lang")
        self.assertIn("invite --yes", self.refusal("user", "invite", "lou", "--name", "Lou Kurz"))
        (new,) = self.json("user", "invite", "lou", "--yes")
        self.assertEqual((new["full_name"], status(lost) == 200, status(new)), ("Lou Lang", False, 200))
        self.north.cli("user", "leave", "lou")
        self.north.cli("shared-mailbox", "add", "lobby@example.org")
        self.addCleanup(self.north.cli, "user", "remove", "lobby")
        for user in "lou", "lobby", BOB:
            self.assertIn("already exists", self.refusal("user", "invite", user, "--yes"))

    def test_a_departure_differs_from_a_later_suspension(self):
        self.north.cli("user", "invite", "lea")
        for verb, state in (("leave", (True, True)), ("resume", (False, None)), ("suspend", (True, None)),
                            ("leave", (True, True))):
            self.north.cli("user", verb, "lea")
            (user,) = self.json("user", "list", "lea")
            self.assertEqual((user["suspended"], user.get("left")), state, verb)

    def test_an_absence_answers_once_and_forwards_while_the_filters_run(self):
        self.north.cli("user", "set", ADA, "--name", "Löw, Ada")
        self.set_script(ADA, 'require ["fileinto", "vacation"]; vacation "stale"; fileinto "Archive";')
        self.set_absence(ADA, "--reply", 'Ill; ask "Bob" \\ 100%.\nGrüße', "--forward", BOB, "--from", day(-1),
                         "--until", day(1))
        until("the other node knows", lambda: ADA in self.south.cli("absence", "show").stdout)
        self.cluster.settle()
        self.bring("one", ADA, node=self.south)
        self.bring("two", ADA)
        _, to, content = self.relay.wait(1)[0]
        reply = email.message_from_bytes(content, policy=email.policy.default)
        self.assertEqual((to, reply.get_content().splitlines()), ([EVE], ['Ill; ask "Bob" \\ 100%.', "Grüße"]))
        self.assertEqual([(one.display_name, one.addr_spec) for one in reply["From"].addresses], [("Löw, Ada", ADA)])
        for user, mailbox in (ADA, "Archive"), (BOB, "INBOX"):
            until("both are there", lambda u=user, m=mailbox: {"one", "two"} <= set(self.north.names(u, m).values()))
        until("the queue is empty", lambda: not self.json("queue", "list"))
        self.assertEqual(len(self.relay.mails), 1)
        self.assertTrue(Browser(self.south).post("/api/login", {"user": ADA, "password": PASSWORDS[ADA]})[1]["absent"])

    def test_an_absence_leaves_out_what_the_filters_discard(self):
        self.set_script(ADA, 'if header :is "subject" "unwanted" { discard; }')
        self.set_absence(ADA, "--reply", "Away", "--forward", BOB)
        self.bring("unwanted", ADA)
        until("the queue is empty", lambda: not self.json("queue", "list"))
        self.assertEqual(self.relay.mails, [])
        self.bring("wanted", ADA)
        self.relay.wait(1)
        until("the forward has arrived", lambda: "wanted" in self.north.names(BOB).values())
        self.assertNotIn("unwanted", self.north.names(BOB).values())

    def test_colleagues_who_stand_in_for_each_other_get_one_copy(self):
        self.set_absence(ADA, "--forward", BOB)
        self.set_absence(BOB, "--forward", ADA)
        self.bring("to one", ADA)
        self.bring("to both", ADA, BOB)
        until("the queue is empty", lambda: not self.json("queue", "list"))
        for user in ADA, BOB:
            self.assertEqual(sorted(s for s in self.north.names(user).values() if s.startswith("to ")), ["to both", "to one"])

    def test_an_absence_keeps_to_its_dates_and_needs_no_account(self):
        for name, first in ("later", day(2)), ("now", day(0)):
            self.north.cli("user", "invite", name)
            self.set_absence(name, "--forward", FAY, "--from", first)
            self.bring(name, f"{name}@example.org")
        until("the queue is empty", lambda: not self.json("queue", "list"))
        self.assertEqual([email.message_from_bytes(content)["Subject"] for _, _, content in self.relay.mails], ["now"])
        for option, value, cause in (("--until", day(-1), "has passed"), ("--from", "2040-02-30", "not a date"),
                                     ("--forward", "nobody", "no user"), ("--forward", "now+x", "leads back")):
            self.assertIn(cause, self.refusal("absence", "set", "now", "--reply", "Away", option, value))

    def test_a_forward_that_nobody_reads_is_a_finding_and_bounces_nothing(self):
        self.north.cli("user", "invite", "temp")
        self.set_absence(ADA, "--forward", "temp")
        self.assertNotIn("absence", self.north.health())
        self.assertIn(f"the absence of {ADA} forwards to temp@", self.north.cli("user", "leave", "temp").stderr)
        self.assertTrue(self.json("absence", "show", ADA)[0]["forward_is_dead"])
        self.assertIn("absence", self.north.health())
        self.assertIn("joins no group", self.north.cli("user", "import", given="address,groups\ntemp,crew\n").stderr)
        self.north.cli("user", "remove", "temp")
        self.bring("kept", ADA)
        self.assertEqual((self.json("queue", "list"), self.relay.mails), ([], []))

    def test_a_leavers_mail_can_go_to_their_former_group(self):
        self.north.cli("user", "invite", "uwe")
        self.north.cli("alias", "add", "buyers", "uwe@example.org", ADA, BOB)
        self.assertIn("leads back", self.refusal("absence", "set", "uwe", "--forward", "buyers"))
        self.north.cli("user", "leave", "uwe", "--forward", "buyers")
        self.bring("for Uwe", "uwe@example.org")
        until("the group has it", lambda: all("for Uwe" in self.north.names(user).values() for user in (ADA, BOB)))

    def test_a_filter_that_is_turned_on_for_a_leaver_sends_nothing(self):
        ute = self.cluster.add_user("ute@example.org")
        self.north.cli("user", "leave", ute)
        self.set_script(ute, f'require "enotify"; notify "mailto:{FAY}"; redirect "{FAY}";')
        self.bring("kept", ute)
        until("the queue is empty", lambda: not self.json("queue", "list"))
        self.assertEqual(self.relay.mails, [])
        self.assertIn("kept", self.north.cli("search", ute, "kept").stdout)
        self.north.cli("user", "resume", ute)
        self.bring("forwarded", ute)
        self.assertEqual([to for _, to, _ in self.relay.wait(2)], [[FAY], [FAY]])

    def test_nothing_of_a_leaver_works_after_a_partition(self):
        def logs_in(node, secret):
            with imaplib.IMAP4("127.0.0.1", node.port["imap"], timeout=CLIENT_S) as client:
                return client._simple_command("LOGIN", leo, secret)[0] == "OK"

        leo, laptop = "leo@example.org", Sender("laptop")
        self.cluster.add_user(leo)
        self.north.cli("app-password", "add", leo, "phone")
        self.north.cli("alias", "add", "staff", leo, BOB)
        self.north.cli("shared-mailbox", "add", "desk@example.org", "--members", f"{leo},{BOB}")
        self.set_script("desk@example.org", 'redirect "leo@home.example";')
        self.set_script(leo, f'redirect "{FAY}";')
        self.cluster.members.append(laptop)
        self.cluster.join(laptop, self.north, grants=(leo,))
        self.assertIn("no user", self.refusal("user", "leave", leo, "--old-mail", "nobody"))
        self.assertTrue(logs_in(self.north, "secret"))
        self.cluster.cut(self.north, self.south)
        late = self.south.cli("app-password", "add", leo, "late").stdout.strip()
        self.cluster.cut(laptop, self.north)
        self.cluster.cut(laptop, self.south)
        self.bring("only on the laptop", leo, node=laptop)
        self.assertRegex(self.north.cli("user", "leave", leo).stderr, "(?s)gets no more mail.*still forward to leo@home")
        self.cluster.heal_now(laptop, self.north)
        until("the laptop is no longer a member", lambda: "laptop" not in self.north.links())
        self.north.cli("user", "leave", leo, "--old-mail", BOB, "--forward", BOB)
        self.assertIn("only on the laptop", self.north.cli("search", leo, "laptop").stdout)
        self.assertEqual(self.json("app-password", "list", leo), [])
        self.cluster.heal_now(self.north, self.south)
        until("the other node knows", lambda: "(suspended) (has left)" in self.south.cli("user", "list", leo).stdout)
        self.assertFalse(logs_in(self.south, late) or logs_in(self.north, "secret"))
        (staff,) = self.json("alias", "list", "--search", "staff")
        self.assertEqual((staff["targets"], staff["group"]), ([BOB], True))
        self.assertEqual(self.json("shared-mailbox", "list")[0]["members"], [BOB])
        self.assertIn(leo, [each["name"] for each in Client(self.north, BOB).session["accounts"].values()])
        self.bring("for Leo", leo)
        until("the successor has it", lambda: "for Leo" in self.north.names(BOB).values())
        self.assertEqual(self.relay.mails, [])
