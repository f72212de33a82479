"""`user rename`: what is kept, what shows the new address, the reuse of names, and partitions."""

import contextlib
import imaplib
import json
import poplib
import smtplib
import unittest

from case import ADA, BOB, PASSWORDS, message
from node import NO_DNS
from nodes import Cluster, until
from support.backups import Place, begin_from, known
from support.jmap_client import Client
from support.laptop_case import LaptopCase
from support.placement import copy_names, holder_names
from support.relay import Relay
from support.sealing import seal, seal_status
from support.sending_node import EVE, Sender, letter
from support.web_session import Browser

SECRET = "a long secret"


def make(name):
    return Sender(name, settings=NO_DNS, listeners=("https", "pop3"))


def addresses(*names):
    return [f"{name}@example.org" for name in names]


def listed(node, *words):
    return json.loads(node.cli(*words, "--json", check=False).stdout)


def add(node, *users):
    """Each gets one message, with that first address as its subject."""
    for user in users:
        node.cli("user", "add", user, "--password-stdin", given=SECRET + "\n")
        node.deliver(message(user), user=user)


def subjects(node, user, password=SECRET):
    """Returns None if the login fails."""
    node.users[user] = password
    try:
        return sorted(node.names(user).values())
    except imaplib.IMAP4.error:
        return None


def targets(node, alias):
    return {one["name"]: one["targets"] for one in listed(node, "alias", "list")}.get(alias)


def conflicts(node):
    return sorted(one["subject"] for one in listed(node, "status")["health"] if one["name"] in ("rename-conflict", "alias"))


class OneNode(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.relay = cls.enterClassContext(Relay())
        cls.node = cls.enterClassContext(make("north"))
        cls.node.add_route("out", cls.relay.port)
        cls.node.cli("route", "use", "--via", "out")

    def rename(self, old, new):
        self.node.cli("user", "rename", old, new)
        self.node.users[new] = SECRET

    def assert_refused(self, text, *words):
        done = self.node.cli(*words, check=False)
        self.assertEqual(done.returncode, 1)
        self.assertIn(text, done.stderr)

    def relayed(self, text):
        return until(f"the relay has {text}", lambda: next((mail for mail in self.relay.wait(0) if text in mail[2]), None))

    def test_the_account_is_kept_and_only_the_new_address_logs_in(self):
        node, (old, new) = self.node, addresses("kept", "a.kept")
        add(node, old)
        app = node.cli("app-password", "add", old, "phone").stdout.strip()
        node.users[old] = SECRET
        before = node.mailboxes(old)
        with node.reading(old, readonly=True) as open_session:
            self.rename(" Kept@Example.ORG", "A.Kept@example.org ")
            self.assertEqual(open_session.noop()[0], "OK")
        node.users[new] = SECRET
        self.assertEqual(node.mailboxes(new), before)
        self.assertEqual(subjects(node, new, app), [old])
        with contextlib.closing(poplib.POP3("127.0.0.1", node.port["pop3"])) as pop:
            pop.user(new)
            pop.pass_(SECRET)
        self.assertIsNone(subjects(node, old))
        node.deliver(message("to the old"), user=old)
        node.deliver(message("to the new"), user=new)
        self.assertEqual(subjects(node, new), [old, "to the new", "to the old"])
        self.assertEqual(targets(node, old), [new])
        first = listed(node, "user", "list")[0]
        self.assertEqual((first["name"], first["account"]), (new, old))
        until("the trace has it", lambda: {one["user"] for one in listed(node, "trace", new)["entries"]} == {new})
        self.assertIn(old, node.cli("show", new, "INBOX", "1").stdout)
        self.assert_refused(f"renamed to {new}", "user", "remove", old, "--with-mail")

    def test_mistakes_are_refused(self):
        self.node.cli("alias", "add", "both@example.org", ADA, BOB)
        for new, text in ((BOB, "already exists"), (ADA, "already exists"), ("both@example.org", "is an alias"),
                          ("ada@example.invalid", "not a local domain"), ("a+b@example.org", "cannot be a user"),
                          ("a b@example.org", "not a mail"), ("*@example.org", "cannot be named"), ("", "not a mail")):
            self.assert_refused(text, "user", "rename", ADA, new)
        self.assert_refused("there is no user", "user", "rename", "nobody@example.org", "somebody@example.org")

    def test_aliases_follow_a_chain_and_the_way_back(self):
        node, (one, two, three, team) = self.node, addresses("one", "two", "zo\u00eb", "team")
        add(node, one)
        node.cli("alias", "add", team, "One+Team@example.org", BOB)
        node.cli("alias", "add", two, one)
        self.rename(one, two)
        self.rename(two, "ZOE\u0308@example.org")
        self.assertEqual([targets(node, alias) for alias in (one, two, team)],
                         [[three], [three], [BOB, "zo\u00eb+Team@example.org"]])
        node.deliver(message("team"), user=team)
        self.assertEqual(subjects(node, three), [one, "team"])
        self.rename(three, one)
        self.assertEqual([targets(node, alias) for alias in (one, two, three)], [None, [one], [one]])
        self.assertEqual(subjects(node, one), [one, "team"])

    def test_a_reused_address_is_another_account(self):
        node, (old, new) = self.node, addresses("reused", "moved")
        add(node, old)
        self.rename(old, new)
        node.deliver(message("private"), user=new)
        node.cli("alias", "remove", old)
        with self.assertRaises(smtplib.SMTPRecipientsRefused):
            node.deliver(message("refused"), user=old)
        add(node, old)
        node.cli("passwd", old, "--password-stdin", given="the successor\n")
        self.assertEqual((subjects(node, old, "the successor"), subjects(node, new)), ([old], ["private", old]))
        browser = Browser(node)
        browser.post("/api/login", {"user": new, "password": SECRET})
        self.assertEqual((browser.run("log", old)[0], browser.run("log", new)[0]), (403, 200))
        node.cli("user", "remove", old, "--with-mail")
        self.assertEqual(subjects(node, new), ["private", old])

    def test_a_backup_from_before_the_rename_belongs_to_the_renamed_user(self):
        node, (old, new), place = self.enterContext(make("south")), addresses("earlier", "later"), Place(self)
        add(node, old)
        place.begin(node)
        node.cli("backup", "run")
        node.cli("user", "rename", old, new)
        node.cli("alias", "remove", old)
        add(node, old)
        restore = ("backup", "restore", "--key-stdin")
        self.assertIn("is not in this backup", node.cli(*restore, old, given=place.key, check=False).stderr)
        self.assertIn("still in place", node.cli(*restore, new, given=place.key).stdout)

        for words in (("user", "suspend", BOB), ("domain", "add", "example.net", "--alias-of", "example.org"),
                      ("make-room", "on", new, "Lists"), ("local-sender", "add", "www-data", new), ("backup", "run")):
            node.cli(*words)
        site, _ = begin_from(self, str(place.folder), place.key)
        for words in ("domain", "list"), ("alias", "list"), ("make-room", "show", new), ("local-sender", "list"):
            self.assertEqual(listed(site, *words), listed(node, *words))
        for user in old, new:
            node.users[user] = site.users[user] = SECRET
            self.assertEqual(known(site, user), known(node, user))
        self.assertIsNone(subjects(site, BOB, PASSWORDS[BOB]))

    def test_permissions_follow_and_what_stays_is_named(self):
        node, old, new = self.node, "chief@firm.example", "retired@firm.example"
        node.cli("domain", "add", "firm.example")
        node.cli("domain", "add", "büro.example", "--alias-of", "firm.example")
        for address in "chief+news@büro.example", old, "chief@example.org":
            node.cli("sender", "add", BOB, address)
        self.assertIn(f"{BOB} can send as {old}", node.cli("user", "add", old, "--make-password").stderr)
        node.cli("device", "add", "scanner", "--ip", "192.0.2.7", "--from", old)
        node.cli("route", "use", "--from", f"{old},büro.example,info@büro.example", "--via", "out")
        notes = node.cli("user", "rename", old, new).stderr
        for text in f"{BOB} can send as {new}", f"'scanner' still sends as {old}", f"--from {old} --via -":
            self.assertIn(text, notes)
        self.assertCountEqual([one["address"] for one in listed(node, "sender", "list")],
                              [new, "retired+news@xn--bro-hoa.example", "chief@example.org"])
        node.cli("alias", "remove", old)
        self.assertNotIn("can send as", node.cli("user", "add", old, "--make-password").stderr)
        with smtplib.SMTP("127.0.0.1", node.port["submission"], local_hostname="laptop.example") as client:
            client.login(BOB, PASSWORDS[BOB])
            self.assertRaises(smtplib.SMTPSenderRefused, client.sendmail, old, [EVE], letter("refused", old))
            self.assertEqual(client.mail(new)[0], 250)
        self.assertEqual(node.cli("domain", "remove", "Büro.example").stderr.count("xn--bro-hoa.example --via -"), 2)

    def test_the_mail_of_a_removed_user_belongs_to_the_last_address(self):
        node, old, new = self.node, "left@example.org", "left@gone.example"
        add(node, old)
        node.cli("domain", "add", "gone.example")
        self.rename(old, new)
        self.assertIn(f"the alias {old} now has no valid target", node.cli("user", "remove", new).stderr)
        self.assertIn(old, node.cli("show", new, "INBOX", "1").stdout)
        node.cli("alias", "remove", old)
        node.cli("domain", "remove", "gone.example")
        add(node, old)
        node.cli("domain", "add", "gone.example")
        add(node, new)
        self.assertEqual((subjects(node, old), subjects(node, new)), ([old], [old, new]))

    def test_nothing_depends_on_the_old_domain(self):
        node, old, new = self.node, "dora@old.example", "dora@new.example"
        for domain in ("old.example", "new.example"):
            node.cli("domain", "add", domain)
        node.cli("domain", "set", "new.example", "--messages", "20")
        add(node, old)
        node.cli("sieve", "put", old, "away", given=f'require ["vacation", "copy"]; vacation "Away."; redirect :copy "{EVE}";')
        node.cli("sieve", "activate", old, "away")
        self.rename(old, new)
        with smtplib.SMTP("127.0.0.1", node.port["submission"], local_hostname="laptop.example") as client:
            client.login(new, SECRET)
            client.sendmail(old, [EVE], letter("as before", sender=old))
            client.sendmail("", [EVE], b"Subject: no author\r\n\r\nHello.\r\n")
        self.assertIn(f"From: {new}", self.relayed(b"no author")[2].decode())
        node.cli("alias", "remove", old)
        node.cli("domain", "remove", "old.example")
        self.assert_refused("still has users (1)", "domain", "remove", "new.example")
        self.assertIn("of 20 messages", node.cli("user", "list", new).stdout)
        node.deliver(letter("question", sender="sender@example.net", to=new), user=new)
        for text in (f"Delivered-To: {new}".encode(), b"Away."):
            self.assertIn(new, str(self.relayed(text)))
            self.assertNotIn("old.example", str(self.relayed(text)))

    def test_shares_delegates_and_the_identity_follow(self):
        node, (owner, guest, boss, visitor) = self.node, addresses("owner", "guest", "boss", "visitor")
        add(node, owner, guest)
        node.cli("share", "add", owner, "INBOX", guest)
        node.cli("delegate", "add", guest, owner)
        before = Client(node, guest, SECRET)
        before.call("Identity/set", update={before.call("Identity/get")["list"][0]["id"]: {"textSignature": "Yours"}})
        self.rename(owner, boss)
        self.rename(guest, visitor)
        with node.reading(visitor, f'"Other Users/{boss}/INBOX"', readonly=True) as client:
            until("the share is listed", lambda: f"Other Users/{boss}/INBOX" in str(client.list()))
        with node.reading(boss) as client:
            self.assertRegex(client.getacl("INBOX")[1][0].decode(), rf'"{boss}" \w+ "{visitor}" ')
            self.assertEqual((client.setacl("INBOX", guest, "lr")[0], client.setacl("INBOX", visitor, "lr")[0]), ("NO", "OK"))
        self.assertEqual(node.cli("share", "list", boss).stdout, f"{boss} {visitor} lr INBOX\n")
        self.assert_refused(f"{boss} has no mailbox Nowhere", "share", "add", boss, "Nowhere", visitor)
        self.assert_refused(f"no import for {boss} ", "import", "cancel", boss)
        self.assertEqual(node.cli("delegate", "list", visitor).stdout, f"{visitor}*{boss}\n")
        self.assertEqual(subjects(node, f"{visitor}*{boss}"), [guest])
        after = Client(node, visitor, SECRET)
        self.assertEqual((after.session["username"], after.account), (visitor, before.account))
        self.assertEqual({one["name"] for one in after.session["accounts"].values()}, {boss, visitor})
        self.assertEqual([(one["email"], one["textSignature"]) for one in after.call("Identity/get")["list"]],
                         [(visitor, "Yours"), (guest, "Yours")])
        request = {"using": list(after.session["capabilities"]),
                   "methodCalls": [["Principal/get", {"accountId": after.account}, "0"]]}
        principals = after.fetch("/jmap/api", json.dumps(request).encode()).decode()
        self.assertEqual((boss in principals, owner in principals), (True, False))

    def test_a_sealed_user_is_renamed_in_the_browser(self):
        node, (old, new) = self.node, addresses("sealed", "still.sealed")
        add(node, old)
        seal(node, old, SECRET)
        node.cli("user", "set", old, "--admin", "on")
        browser = Browser(node)
        browser.post("/api/login", {"user": old, "password": SECRET})
        self.assertEqual(browser.run("user", "rename", old, new)[1]["exit"], 0)
        self.assertEqual(browser.post("/api/me", {})[1]["user"], new)
        _, done = browser.post("/api/run", {"argv": ["app-password", "add", new, "phone"], "password": SECRET})
        node.deliver(message("later"), user=old)
        self.assertEqual(subjects(node, new, done["said"].strip()), ["later", old])
        self.assertEqual(seal_status(node, new)["user"], new)


class Partition(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.cluster = cls.enterClassContext(Cluster("north", "south", make=make))
        cls.north, cls.south = cls.cluster.members

    def agree(self):
        def names(node):
            return [one["name"] for one in listed(node, "user", "list")], listed(node, "alias", "list")

        until("the directories agree", lambda: names(self.north) == names(self.south))

    @contextlib.contextmanager
    def apart(self, *users):
        add(self.north, *users)
        self.agree()
        self.cluster.cut(self.north, self.south)
        try:
            yield
            for node in self.cluster.members:  # so that agreement proves the merge
                node.cli("alias", "add", f"{node.name}.{users[0]}", ADA)
        finally:
            self.cluster.heal_now(self.north, self.south)
        self.agree()

    def assert_mail(self, user, *expected, password=SECRET):
        for node in self.cluster.members:
            until(f"{user} has {expected} on {node.name}", lambda node=node: subjects(node, user, password) == sorted(expected))

    def settle_conflict(self, user, address):
        self.assertEqual((conflicts(self.north), conflicts(self.south)), ([user], [user]))
        self.north.cli("user", "rename", user, address)
        until("the conflict is settled", lambda: not conflicts(self.north) and not conflicts(self.south))

    def test_mail_and_a_password_from_the_other_side_arrive(self):
        old, new = addresses("here", "there")
        with self.apart(old):
            self.north.cli("user", "rename", old, new)
            self.north.deliver(message("north"), user=new)
            self.south.deliver(message("south"), user=old)
            self.south.cli("passwd", old, "--password-stdin", given=PASSWORDS[BOB] + "\n")
        self.assert_mail(new, old, "north", "south", password=PASSWORDS[BOB])
        self.assertEqual(conflicts(self.south), [])

    def test_both_addresses_of_two_renames_get_mail(self):
        old, *new = addresses("torn", "torn.north", "torn.south")
        with self.apart(old):
            self.north.cli("user", "rename", old, new[0])
            self.south.cli("user", "rename", old, new[1])
        (winner,) = conflicts(self.north)
        for address in (old, *new):
            self.south.deliver(message(address), user=address)
        self.assert_mail(winner, old, old, *new)
        self.settle_conflict(winner, winner)
        self.assertEqual([targets(self.north, alias) for alias in (old, *new) if alias != winner], [[winner], [winner]])

    def test_two_users_with_one_address_keep_their_own_mail(self):
        *users, wanted = addresses("first", "second", "wanted")
        with self.apart(*users):
            for node, user in zip(self.cluster.members, users, strict=True):
                node.cli("alias", "add", f"for.{user}", user)
                node.cli("user", "rename", user, wanted)
        (loser,) = conflicts(self.north)
        for user in users:
            self.north.deliver(message(f"for {user}"), user=f"for.{user}")
            self.assert_mail(user if user == loser else wanted, user, f"for {user}")
        self.settle_conflict(loser, loser)
        self.assertEqual(targets(self.north, f"for.{loser}"), [loser])

    def test_an_added_user_wins_and_the_renamed_one_stays_reachable(self):
        old, new, final = addresses("early", "taken", "final")
        with self.apart(old):
            self.north.cli("user", "rename", old, new)
            self.north.deliver(message("renamed"), user=new)
            self.north.cli("alias", "remove", old)
            add(self.north, old)
            add(self.south, new)
        (spare,) = conflicts(self.north)
        self.assertRegex(spare, r"^taken\+")
        self.assert_mail(new, new)
        self.assert_mail(old, old)
        self.assert_mail(spare, old, "renamed")
        self.settle_conflict(spare, final)
        self.assert_mail(final, old, "renamed")

    def test_a_server_that_does_not_hold_the_user_spools_and_passes_on(self):
        old, new = addresses("placed", "replaced")
        add(self.north, old)
        self.north.cli("user", "rename", old, new)
        self.north.cli("alias", "remove", old)
        self.assertIn(f"user where {new}", self.north.cli("user", "move", new, "--to", "north", "--no-wait").stderr)
        until("south has no copy", lambda: holder_names(self.south, new) == ["north"] == copy_names(self.south, new))
        with self.apart(old), smtplib.SMTP("127.0.0.1", self.south.port["smtp"], local_hostname="mx.example.net") as client:
            client.sendmail("sender@example.net", [new], message("spooled"))
        until("south reaches north", lambda: self.south.cli("queue", "retry", check=False).returncode == 0)
        self.assert_mail(new, old, "spooled")
        self.assert_mail(old, old)
        self.assertIn("spooled", self.south.cli("show", new, "INBOX", str(self.north.uid_of("spooled", new))).stdout)


class Laptop(LaptopCase):
    def test_it_keeps_its_user_and_learns_the_addresses_of_others(self):
        ada, bob = addresses("ada.king", "robert")
        self.begin(make("laptop"), "north")
        self.north.cli("user", "rename", ADA, ada)
        self.north.cli("user", "rename", BOB, bob)
        self.north.deliver(message("to the laptop"), user=ada)
        until("the laptop knows both", lambda: [one["name"] for one in listed(self.laptop, "user", "list")] == [ada, bob])
        until("the laptop has the mail", lambda: subjects(self.laptop, ada, PASSWORDS[ADA]) == ["to the laptop"])
        with smtplib.SMTP("127.0.0.1", self.laptop.port["submission"], local_hostname="laptop.example") as client:
            client.login(ada, PASSWORDS[ADA])
            client.sendmail(ada, [bob], letter("from the laptop", sender=ada, to=bob))
        until("the colleague has the mail", lambda: subjects(self.north, bob, PASSWORDS[BOB]) == ["from the laptop"])
