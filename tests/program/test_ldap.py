"""Users, aliases, groups and passwords from LDAP (docs/ldap.md), with OpenLDAP's slapd."""

import base64
import contextlib
import imaplib
import json
import pathlib
import poplib
import re
import select
import shlex
import smtplib
import socket
import socketserver
import threading

from case import ADA, CLIENT_S, PASSWORDS, NodeCase, message, needs
from node import Node, free_ports
from nodes import until
from support.ldap_server import LIMITED, PASSWORD, SECRET, SLAPD, SUFFIX, Slapd, entry, person
from support.web_session import Browser, code_of

MANUAL = pathlib.Path(__file__).resolve().parents[2] / "docs" / "ldap.md"


def plain(name, password=PASSWORD):
    return base64.b64encode(f"\0{name}@example.org\0{password}".encode()).decode()


def group(name, kind, **attributes):
    return entry(f"cn={name},{SUFFIX}", kind, **{"mail": f"{name}@example.org"} | attributes)


def dns(*rdns):
    return [f"{rdn},{SUFFIX}" for rdn in rdns]


class RangeProxy(socketserver.BaseRequestHandler):
    """Serves the attribute `hidden` as a range of `member` that must be asked for, as Active Directory does."""

    def handle(self):
        names = (b"member;range=1-*", b"hidden;x-part-02")  # of equal length, which keeps the encoding valid
        with socket.create_connection(("127.0.0.1", self.server.slapd_port)) as slapd, contextlib.suppress(OSError):
            routes = {self.request: (slapd, names), slapd: (self.request, names[::-1])}
            while data := (ready := select.select(list(routes), [], [])[0][0]).recv(1 << 20):
                other, swap = routes[ready]
                other.sendall(data.replace(*swap).replace(b";x-part-01", b";range=0-0"))


@needs(SLAPD)
class LdapCase(NodeCase):
    @classmethod
    def setUpClass(cls):
        cls.ldap = cls.enterClassContext(Slapd())
        cls.node = cls.enterClassContext(Node(users={ADA: PASSWORDS[ADA]}, listeners=("pop3", "submission", "sieve", "https"),
                                              settings=f'ldap {{ ca = "{cls.ldap.authority.ca}" }}\n'))
        cls.ldap.connect(cls.node)
        cls.ldap.change(person("first"), person("second"))
        cls.node.cli("ldap", "sync")

    def sync(self, *records, words=("sync",)):
        """Returns the changes as "ACTION NAME"; sets self.skipped to the reasons by RDN."""
        self.ldap.change(*records)
        plan = json.loads(self.node.cli("ldap", *words, "--json").stdout)
        self.skipped = {each["dn"].split(",")[0]: each["reason"] for each in plan["skipped"]}
        return sorted(f"{each['action']} {each['address'].removesuffix('@example.org')}" for each in plan["changes"])

    def refusal(self, *words, given=""):
        done = self.node.cli(*words, given=given, check=False)
        self.assertEqual(done.returncode, 1, done)
        return done.stderr

    @contextlib.contextmanager
    def setting(self, key, value):
        before = self.node.cli("config", "get", f"ldap.{key}").stdout.strip()
        self.node.cli("config", "set", f"ldap.{key}", value)
        try:
            yield
        finally:
            self.node.cli("config", "set", f"ldap.{key}", before)

    def send(self, protocol, line):
        """Returns a file with the server's greeting and answer."""
        client = self.enterContext(socket.create_connection(("127.0.0.1", self.node.port[protocol]), timeout=CLIENT_S))
        client.sendall(f"{line}\r\n".encode())
        return self.enterContext(client.makefile())

    def begin_login(self, name, password=PASSWORD):
        lines = self.send("imap", f"a AUTHENTICATE PLAIN {plain(name, password)}")
        return (line[2:] for line in lines if line.startswith("a "))

    def assert_login(self, expected, name, password=PASSWORD):
        self.assertRegex(next(self.begin_login(name, password)), rf"^(NO \[)?{expected}")

    def count(self, name):
        with imaplib.IMAP4("127.0.0.1", self.node.port["imap"], timeout=CLIENT_S) as client:
            client.authenticate("PLAIN", lambda _: base64.b64decode(plain(name)))
            return self.select(client)

    def targets(self, name):
        return [target.removesuffix("@example.org") for alias in json.loads(self.node.cli("alias", "list", "--json").stdout)
                if alias["name"] == f"{name}@example.org" for target in alias["targets"]]


class OtherSchemas(LdapCase):
    def setUp(self):
        self.ldap.connect(self.node)
        self.node.cli("config", "unset", "ldap.user_filter", check=False)
        self.node.cli("ldap", "sync", "--yes")

    def tearDown(self):
        self.assertEqual(self.sync(), [], "a second synchronization changes nothing")

    def follow_manual(self, product, *records):
        """Returns what the first synchronization adds."""
        recipe = re.search(rf"\*\*{product}\*\*.*?\n\n(.*?)\n\n", MANUAL.read_text(), re.S)[1]
        for line in recipe.splitlines():
            self.node.cli(*shlex.split(line)[1:])
        return [change for change in self.sync(*records, words=("sync", "--yes")) if "add " in change]

    def who(self, name, password=PASSWORD):
        browser = Browser(self.node)
        browser.post("/api/login", {"user": name, "password": password})
        return browser.post("/api/me", {})[1].get("user")

    def test_freeipa(self):
        rdn = "uid=ipa1,cn=accounts"
        user = {"cn": "I", "sn": "I", "userPassword": PASSWORD, "krbLastPwdChange": "20260101000000Z"}
        added = self.follow_manual(
            "FreeIPA", *(entry(dn, "device") for dn in dns("cn=etc", "cn=sysaccounts,cn=etc", "cn=accounts")),
            entry(f"uid=posthorn,cn=sysaccounts,cn=etc,{SUFFIX}", "account", userPassword=SECRET),
            entry(f"{rdn},{SUFFIX}", "inetOrgPerson", mail="ida@example.org", ipaUniqueID="5f0c-11f0", **user),
            entry(f"uid=new,cn=accounts,{SUFFIX}", "inetOrgPerson", mail="s@example.org", ipaUniqueID="autogenerate", **user),
            entry(f"uid=plain,cn=accounts,{SUFFIX}", "inetOrgPerson", mail="p@example.org", **user))
        self.assertEqual((added, list(self.skipped), self.who("ipa1")), (["add ida"], ["uid=plain"], "ida@example.org"))
        self.ldap.replace(rdn, krbLastPwdChange="20260202000000Z", nsAccountLock="TRUE")
        self.assertEqual(self.sync(), ["suspend ida", "update ida"])

    def test_authentik(self):
        def user(name, mail, password, **more):
            return entry(f"cn={name},ou=users,{SUFFIX}", "user", uid=name.encode().hex(), sAMAccountName=name, mail=mail,
                         userPassword=password, **{"ak-active": "TRUE"}, **more).replace(":: \n", ":\n")

        added = self.follow_manual("authentik", entry(f"ou=users,{SUFFIX}", "organizationalUnit"), user("posthorn", "", SECRET),
                                   user("ak1", "akira@example.org", PASSWORD, mailAlias="aki@example.org"),
                                   group("team", "group", member=dns("cn=ak1,ou=users")))
        self.assertEqual(added, ["add akira", "alias-add aki", "alias-add team"])
        self.assertNotIn("cn=posthorn", self.skipped)
        self.ldap.move("cn=ak1,ou=users", "cn=ak2")
        self.assertEqual(self.who("ak1"), "akira@example.org")
        self.ldap.replace("cn=ak2,ou=users", **{"ak-active": "FALSE"})
        self.assertIn("suspend akira", self.sync())

    def test_the_name_follows_the_entry(self):
        self.sync(person("mk", cn="Marie Keller"))
        self.assertIn('"Marie Keller"', self.node.cli("user", "list", "mk").stdout)
        self.ldap.replace("uid=mk", displayName=" Marie Mu\u0308ller")
        self.assertEqual((self.sync(), self.sync()), (["update mk"], []))
        self.assertIn('"Marie Müller"', self.node.cli("user", "list", "mk").stdout)

    def test_a_uid_logs_in_unless_it_is_ambiguous(self):
        jane, john = "jane.doe@example.org", "john.doe@example.org"
        self.sync(person("JDoe", mail=jane, sAMAccountName="jdoe"), person("ada", mail="lovelace@example.org"))
        self.assertEqual([self.who("jDOE"), self.who("ada", PASSWORDS[ADA])], [jane, ADA])
        self.node.cli("delegate", "add", ADA, jane)
        app = self.node.cli("app-password", "add", jane, "phone").stdout.strip()
        for name, password in ("jdoe", PASSWORD), ("jdoe", app), (f"{ADA}*jdoe", PASSWORD):
            with imaplib.IMAP4("127.0.0.1", self.node.port["imap"], timeout=CLIENT_S) as client:
                client.authenticate("PLAIN", lambda _, response=f"\0{name}\0{password}": response)
        self.sync(person("john.doe"))
        self.ldap.replace("uid=john.doe", uid=["john.doe", "jdoe"])
        self.assertEqual((self.sync(), self.who("jdoe")), (["update john.doe"], None))
        self.ldap.delete("uid=JDoe")
        self.assertEqual((self.sync(), self.who("jdoe")), (["suspend jane.doe"], john))

    def test_nis_aliases_mean_what_they_do_in_postfix(self):
        def alias(name, *members, **more):
            return entry(f"cn={name},{SUFFIX}", "nisMailAlias", rfc822MailMember=list(members), **more)

        self.node.cli("user", "add", "otto", "--make-password")
        self.sync(person("nb", mail="niels@example.org"), alias("nb", "nb", "NB <home@partner.example>"), alias("own", "\\nb"),
                  alias("Staff", "NB, otto", "crew", cn=["Staff", "all"]), alias("crew", "first", "staff"),
                  alias("tickets", '"|/usr/bin/rt"', "/var/mail/x", ":include:/etc/x", "second"), alias("a*", "first"))
        staff = ["first", "home@partner.example", "niels", "otto"]
        self.assertEqual([self.targets(name) for name in ("staff", "all", "crew", "own", "tickets")],
                         [staff, staff, staff, ["niels"], ["second"]])
        self.assertIn("command", self.skipped["cn=tickets"])
        self.assertIn("wildcard", self.skipped["cn=a*"])
        self.node.cli("domain", "add", "second.example")
        self.addCleanup(self.node.cli, "domain", "remove", "second.example")
        self.assertEqual((self.sync(), self.who("nb")), ([], "niels@example.org"))
        self.deliver(message("hello"), "own@example.org")
        self.assertEqual(self.count("niels"), 1)


class Synchronization(LdapCase):
    def tearDown(self):
        self.assertEqual(self.sync(), [], "a second synchronization changes nothing")

    def test_users_come_with_their_aliases(self):
        carl = person("carl", mail=["c@elsewhere.example", " Carl@Example.ORG"], mailLocalAddress="charles@example.org")
        self.assertEqual(self.sync(carl, words=("sync", "--dry-run")), ["add carl", "alias-add charles"])
        self.assertEqual(self.sync(), ["add carl", "alias-add charles"])
        self.deliver(message("hello"), "charles@example.org")
        self.assertEqual(self.count("carl"), 1)
        self.assertIn("carl@example.org (LDAP)", self.node.cli("user", "list").stdout)
        self.assertIn("managed in LDAP", self.refusal("alias", "add", "charles", ADA))
        self.ldap.replace("uid=carl", mailLocalAddress=[])
        self.assertEqual(self.sync(), ["alias-remove charles"])

    def test_a_user_who_disappears_is_suspended_and_still_gets_mail(self):
        self.sync(person("dora", mailLocalAddress="dorothy@example.org"))
        app = self.node.cli("app-password", "add", "dora", "phone").stdout.strip()
        with self.setting("user_filter", "(&(objectClass=person)(!(uid=dora)))"):
            self.assertEqual(self.sync(), ["suspend dora"])
            self.assert_login("NO", "dora", app)
            self.deliver(message("kept"), "dorothy@example.org")
        self.node.cli("user", "suspend", "dora")
        self.assertEqual(self.sync(), ["resume dora"])
        self.assert_login("NO", "dora")
        self.node.cli("user", "resume", "dora")
        self.assertEqual(self.count("dora"), 1)

    def test_a_new_address_is_a_rename(self):
        self.sync(person("emma", mailLocalAddress="married@example.org"))
        self.deliver(message("before"), "emma@example.org")
        self.ldap.replace("uid=emma", mail="married@example.org", mailLocalAddress="emma@example.org")
        self.assertEqual(self.sync(), ["rename emma"])
        self.assertNotIn("uid=emma", self.skipped)
        self.deliver(message("after"), "emma@example.org")
        self.assertEqual(self.count("married"), 2)

    def test_an_alias_domain_does_not_name_the_user(self):
        self.node.cli("domain", "add", "brand.example", "--alias-of", "example.org")
        changes = self.sync(person("wanda", mail=["w@brand.example", "wanda@example.org"]),
                            person("xaver", mail="xaver@brand.example"))
        self.assertEqual(changes, ["add wanda", "add xaver", "alias-add w@brand.example", "alias-add xaver@brand.example"])
        for address, name in ("w@brand.example", "wanda"), ("xaver@brand.example", "xaver"):
            self.deliver(message("hello"), address)
            self.assertEqual(self.count(name), 1)

    def test_two_users_swap_addresses_as_the_manual_says(self):
        self.sync(person("castor"), person("pollux"))
        self.deliver(message("before"), "castor@example.org")
        self.ldap.replace("uid=castor", mail="pollux@example.org")
        self.ldap.replace("uid=pollux", mail="castor@example.org")
        self.assertEqual(self.sync(), [])
        self.node.cli("user", "rename", "castor@example.org", "swap@example.org")
        for alias, changes in ("castor", ["rename pollux"]), ("pollux", ["rename swap"]), ("swap", []):
            self.node.cli("alias", "remove", f"{alias}@example.org")
            self.assertEqual(self.sync(), changes)
        self.assertFalse({"uid=castor", "uid=pollux"} & self.skipped.keys())
        self.assertEqual((self.count("castor"), self.count("pollux")), (0, 1))

    def test_a_reused_address_does_not_open_the_old_mail(self):
        self.sync(person("finn"))
        self.deliver(message("private"), "finn@example.org")
        self.ldap.delete("uid=finn")
        self.ldap.change(person("finn"))
        self.assert_login("AUTHENTICATIONFAILED", "finn")
        self.assertEqual(self.sync(words=("adopt", "--all", "--dry-run")).count("adopt finn"), 0)
        self.assertEqual(self.sync(), ["suspend finn"])
        self.assertIn("an earlier entry", self.skipped["uid=finn"])
        self.node.cli("user", "rename", "finn", "finn.former")
        self.node.cli("alias", "remove", "finn")
        self.assertEqual(self.sync(), ["add finn"])
        self.assertEqual(self.count("finn"), 0)

    def test_the_mail_of_a_removed_user_needs_adoption(self):
        self.sync(person("gus"))
        self.deliver(message("private"), "gus@example.org")
        self.node.cli("user", "remove", "gus")
        self.assertEqual(self.sync(), [])
        self.assertIn("a removed user", self.skipped["uid=gus"])
        self.node.cli("ldap", "adopt", "gus")
        self.assertEqual(self.count("gus"), 1)

    def test_local_users_and_aliases_stay_until_they_are_adopted(self):
        local = self.node.cli("user", "add", "hana", "--make-password").stdout.strip()
        self.node.cli("alias", "add", "desk", ADA)
        self.deliver(message("imported"), "hana@example.org")
        self.assertEqual(self.sync(person("hana"), group("desk", "groupOfNames", member=dns("uid=hana"))), [])
        self.assertIn("ldap adopt hana@example.org", self.skipped["uid=hana"])
        self.assertIn("a local alias", self.skipped["cn=desk"])
        self.assert_login("OK", "hana", local)
        self.assertIn("no LDAP entry", self.refusal("ldap", "adopt", ADA))
        self.assertEqual(self.sync(words=("adopt", "Hana", "desk")), ["adopt hana", "alias-adopt desk"])
        self.assertEqual((self.count("hana"), self.targets("desk")), (1, ["hana"]))
        self.assert_login("AUTHENTICATIONFAILED", "hana", local)
        self.ldap.replace("uid=hana", mailLocalAddress="hannah@example.org")
        self.assertEqual(self.sync(), ["alias-add hannah"])
        self.node.cli("ldap", "release", "hana", "desk")
        self.ldap.delete("uid=hana", "cn=desk")
        self.assert_login("OK", "hana", self.node.cli("passwd", "hana", "--make-password").stdout.strip())

    def test_groups_may_be_nested_and_cyclic(self):
        self.sync(person("ines"), entry(f"cn=Müller\\, J,{SUFFIX}", "contact", sn="M", mail="j@partner.example"),
                  group("outer", "groupOfNames", member=dns("CN=Inner", "UID=First", "uid=nobody", "cn=MÜLLER\\2c j")),
                  group("inner", "groupOfUniqueNames", mail=[],
                        uniqueMember=[*dns("cn=outer", "cn=unix"), f"uid=ines,{SUFFIX}#'01'B"]),
                  group("unix", "posixGroup", gidNumber="7", memberUid=["second", "first"]))
        self.assertEqual(self.targets("outer"), ["first", "ines", "j@partner.example", "second"])
        self.ldap.replace("cn=unix", memberUid="ines")
        self.assertEqual(self.sync(), ["alias-update outer", "alias-update unix"])
        self.deliver(message("to a group"), "unix@example.org")
        self.assertEqual(self.count("ines"), 1)

    def test_doubled_spaces_in_a_member_do_not_count(self):
        self.sync(entry(f"cn=Kim Lee,{SUFFIX}", "contact", sn="L", mail="kim@partner.example"),
                  entry(f"cn=Max  Roy,{SUFFIX}", "contact", sn="R", mail="max@partner.example"),
                  group("spaced", "groupOfNames", member=dns("cn=Kim  Lee", "cn=Max Roy")))
        self.assertEqual(self.targets("spaced"), ["kim@partner.example", "max@partner.example"])

    def test_attributes_of_active_directory(self):
        proxies = ["SMTP:jo@example.org", "smtp:Joanna@example.org", "sip:phone@example.org", "X500:/o=x", "smtp:j@t.example"]
        jo = person("jo", proxyAddresses=proxies, objectGUID=b"\0*)(\\\xff" * 2, userAccountControl="514")
        self.assertEqual(self.sync(jo), ["add jo", "alias-add joanna", "suspend jo"])
        self.assertNotIn("uid=jo", self.skipped)
        self.ldap.replace("uid=jo", userAccountControl="66048")
        self.assertEqual(self.sync(), ["resume jo"])
        self.ldap.move("uid=jo", "uid=moved")
        self.assert_login("OK", "jo")
        self.assertEqual(self.sync(), ["update jo"])

    def test_all_ranges_of_members_are_read(self):
        with socketserver.TCPServer(("127.0.0.1", 0), RangeProxy) as proxy:
            proxy.slapd_port = self.ldap.port
            threading.Thread(target=proxy.handle_request, daemon=True).start()
            with self.setting("url", f"ldap://127.0.0.1:{proxy.server_address[1]}"):
                self.sync(group("long", "group", **{"member;x-part-01": dns("uid=first"),
                                                    "hidden;x-part-02": dns("uid=second")}))
        self.assertEqual(self.targets("long"), ["first", "second"])
        self.ldap.delete("cn=long")
        self.assertEqual(self.sync(), ["alias-remove long"])

    def test_unusable_entries_are_named(self):
        mails = {"far": "far@other.example", "star": "*@example.org", "plus": "a+b@example.org", "text": "two\nlines",
                 "twin1": "twin@example.org", "twin2": "twin@example.org", "thief": "first@example.org"}
        self.assertEqual(self.sync(*(person(uid, mail=mail) for uid, mail in mails.items()), group("void", "group")), [])
        self.assertLessEqual({"cn=void", *(f"uid={uid}" for uid in mails)}, self.skipped.keys())
        self.assertIn("domain add other.example", self.node.cli("ldap", "status").stdout)
        self.assertIn("[ldap-skipped]", self.node.cli("status").stdout)

    def test_incomplete_results_suspend_nobody(self):
        for key, value, words in (("bind_dn", LIMITED, "size limit"), ("bind_dn", f"cn=x,{SUFFIX}", "Invalid credentials"),
                                  ("base", f"ou=x,{SUFFIX}", "No such object"), ("user_filter", "uid=x", "--yes")):
            with self.subTest(value), self.setting(key, value):
                self.assertIn(words, self.refusal("ldap", "sync"))
        self.assertIn("[ldap-failing]", self.node.cli("status").stdout)
        self.assertEqual(self.sync(person("kim")), ["add kim"])
        self.assertNotIn("[ldap-failing]", self.node.cli("status").stdout)
        self.ldap.delete("uid=kim")
        self.assertEqual(self.sync(entry(f"uid=kim,{SUFFIX}", "referral", ref=f"{self.ldap.url}/uid=kim,{SUFFIX}")), [])
        self.assertIn("referral", self.skipped["uid=kim"])


class Logins(LdapCase):
    def test_every_protocol_binds(self):
        self.assert_login("OK", "first")
        with contextlib.closing(poplib.POP3("127.0.0.1", self.node.port["pop3"], timeout=CLIENT_S)) as pop:
            pop.user("first")
            pop.pass_(PASSWORD)
        with smtplib.SMTP("127.0.0.1", self.node.port["submission"], "client.example", CLIENT_S) as smtp:
            smtp.ehlo()
            self.assertEqual(smtp.docmd("AUTH PLAIN", plain("first"))[0], 235)
            self.assertNotIn("SCRAM", smtp.esmtp_features["auth"])
        sieve = (line[:2] for line in self.send("sieve", f'AUTHENTICATE "PLAIN" "{plain("first")}"') if line[0] != '"')
        self.assertEqual([next(sieve), next(sieve)], ["OK", "OK"])
        with contextlib.closing(Browser(self.node).connect()) as jmap:
            jmap.request("GET", "/.well-known/jmap",
                         headers={"Authorization": b"Basic " + base64.b64encode(f"first:{PASSWORD}".encode())})
            self.assertEqual(jmap.getresponse().status, 200)
        self.assertNotIn(SECRET, self.node.cli("config", "list").stdout + self.node.log())

    def test_the_browser_needs_the_second_factor_too(self):
        self.sync(person("lea"))
        browser, login = Browser(self.node), {"user": "lea", "password": PASSWORD}
        self.assertEqual(browser.post("/api/login", login)[0], 200)
        confirmed = {"argv": ["app-password", "add", "lea@example.org", "phone"], "password": PASSWORD}
        self.assertEqual(browser.post("/api/run", confirmed)[0], 200)
        secret = json.loads(self.node.cli("second-factor", "on", "lea", "--json").stdout)["secret"]
        self.node.cli("second-factor", "on", "lea", code_of(secret))
        self.assertEqual(browser.post("/api/login", login)[0], 401)
        self.assertEqual(browser.post("/api/login", login | {"code": code_of(secret, 1)})[0], 200)
        self.assert_login("AUTHENTICATIONFAILED", "lea")

    def test_an_empty_password_is_refused(self):
        self.sync(person("max"))
        self.assertRegex(next(line for line in self.send("imap", 'a LOGIN max ""') if line.startswith("a ")), "^a NO")

    def test_a_changed_password_applies_at_once_and_ends_sessions(self):
        self.sync(person("nia"))
        session = self.begin_login("nia")
        self.assertRegex(next(session), "^OK")
        self.assert_login("AUTHENTICATIONFAILED", "nia", "the next one")
        self.ldap.replace("uid=nia", userPassword="the next one", pwdLastSet="134000000000000000")
        self.assert_login("OK", "nia", "the next one")
        self.assert_login("AUTHENTICATIONFAILED", "nia")
        self.assertEqual(self.sync(), ["update nia"])
        self.assertEqual(list(session), [])

    def test_passwd_and_sealing_are_refused(self):
        self.assertIn("managed in LDAP", self.refusal("passwd", "first", "--make-password"))
        self.assertIn("managed in LDAP", self.refusal("seal", "on", "first", "--yes", "--password-stdin", given=PASSWORD))

    def test_without_ldap_mail_and_app_passwords_work(self):
        self.sync(person("olaf"))
        app = self.node.cli("app-password", "add", "olaf", "phone").stdout.strip()
        self.assert_login("OK", "olaf")
        with self.ldap.down():
            self.deliver(message("meanwhile"), "olaf@example.org")
            self.assert_login("OK", "olaf", app)
            for i in range(35):
                self.assert_login("UNAVAILABLE", "olaf", f"{PASSWORD}{i or ''}")
            status, body = Browser(self.node).post("/api/login", {"user": "olaf", "password": PASSWORD})
            self.assertEqual((status, "LDAP" in body["error"]), (503, True))
            self.assertIn("[ldap-failing]", self.node.cli("status").stdout)
        self.assertEqual(self.count("olaf"), 1)

    def test_the_password_cache_serves_only_without_ldap(self):
        self.sync(person("pia"), person("quin"))
        with self.setting("password_cache", "8h"):
            self.assert_login("OK", "pia")
            self.assert_login("OK", "quin")
            self.ldap.replace("uid=quin", userPassword="another")
            self.assert_login("AUTHENTICATIONFAILED", "quin")
            with self.ldap.down():
                self.assert_login("OK", "pia")
                self.assert_login("AUTHENTICATIONFAILED", "pia", "a guess")
                self.assert_login("UNAVAILABLE", "quin")

    def test_a_silent_server_delays_neither_local_users_nor_a_shutdown(self):
        with self.ldap.silent():
            with self.setting("timeout", "1"):
                self.assert_login("UNAVAILABLE", "first")
            for name in ("first", "second") * 4:
                self.begin_login(name)
            self.imap(ADA)
            self.assertEqual(self.node.stop(), 0)
        self.assertIn("0 changes", self.node.cli("ldap", "sync").stdout)
        self.node.start()

    def test_certificates_are_verified_and_servers_fail_over(self):
        dead = f"ldap://127.0.0.1:{free_ports(1)[0]}"
        with self.setting("starttls", "yes"):
            for url in (f"ldaps://localhost:{self.ldap.tls_port}", f"ldap://localhost:{self.ldap.port}/"):
                with self.setting("url", f"{dead} {url}"):
                    self.assert_login("OK", "first")
                with self.setting("url", url.replace("localhost", "127.0.0.1")):
                    self.assertIn("the certificate is for localhost", self.refusal("ldap", "sync"))
        with self.setting("url", f"ldaps://localhost:{self.node.port['imaps']}"):
            self.assertIn("does not trust", self.refusal("ldap", "sync"))

    def test_synchronization_is_periodic(self):
        with self.setting("interval", "1"):
            self.ldap.change(person("rui"))
            until("the user is added", lambda: "action=add address=rui@" in self.node.log())


class WholeSites(LdapCase):
    n = 1100

    def test_new_users_stay_on_an_old_server(self):
        self.node.cli("domain", "add", "old.example")
        self.node.cli("route", "add", "old", "--host", f"127.0.0.1:{free_ports(1)[0]}")
        self.node.cli("domain", "set", "old.example", "--unknown-via", "old", "--old-imap", "none", "--old-pop3", "none")
        self.assertEqual(self.sync(person("sam", mail="sam@old.example")), ["add sam@old.example"])
        self.assertIn("sam@old.example (on the old server) (LDAP)", self.node.cli("user", "list").stdout)
        status, body = Browser(self.node).post("/api/login", {"user": "sam@old.example", "password": PASSWORD})
        self.assertEqual((status, "has not been moved" in body["error"]), (503, True))
        self.ldap.delete("uid=sam")
        self.node.cli("user", "remove", "sam@old.example")

    def test_pages_large_groups_and_mass_deletion(self):
        uids = [f"u{i}" for i in range(self.n)]
        self.sync(*map(person, uids), group("all", "posixGroup", gidNumber="1", memberUid=uids))
        self.assertEqual(sorted(user for part in self.targets("all") for user in self.targets(part)), sorted(uids))
        self.assertEqual(self.sync(), [])
        self.node.cli("config", "set", "ldap.user_filter", "(|(uid=first)(uid=s*)(uid=u7))")
        self.assertIn(f"{self.n - 1} of {self.n + 2} users", self.refusal("ldap", "sync"))
        self.node.cli("ldap", "sync", "--yes")
        status = json.loads(self.node.cli("ldap", "status", "--json").stdout)
        self.assertEqual((status["users"], status["suspended"], status["aliases"]), (self.n + 2, self.n - 1, 1))
