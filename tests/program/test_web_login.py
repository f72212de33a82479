"""Browser login and commands run from the browser: the responses of /api/… to browser-style requests."""

import imaplib
import json
import smtplib

from case import ADA, BOB, CLIENT_S, PASSWORDS, NodeCase, message
from nodes import until
from support.web_session import COOKIE, Browser, code_of

EVE = "eve@example.org"


class WebLogin(NodeCase):
    listeners = ("https", "submission")

    def link(self, user=ADA):
        text = self.node.cli("login-link", user).stdout.strip()
        self.assertRegex(text, rf"^https://node\.example\.org:{self.node.port['https']}/admin/#link=[0-9a-f]{{48}}$")
        return text.partition("#link=")[2]

    def by_link(self, user=ADA):
        browser = Browser(self.node)
        status, me = browser.post("/api/login", {"link": self.link(user)})
        self.assertEqual((status, me["user"]), (200, user), me)
        return browser

    def test_a_link_is_good_once(self):
        token = self.link()
        browser = Browser(self.node)
        status, me = browser.post("/api/login", {"link": token})
        self.assertEqual(status, 200, me)
        version = self.node.cli("version").stdout.split()[1]
        self.assertEqual(me, {"user": ADA, "admin": False, "second_factor": False, "by_link": True, "elsewhere": [],
                              "sealed": False, "node": "node.example.org", "version": version})
        for attribute in "Path=/", "Secure", "HttpOnly", "SameSite=Strict":
            self.assertIn(f"; {attribute}", browser.set_cookie)
        self.assertLessEqual(me.items(), browser.post("/api/me", {})[1].items())
        self.assertEqual(browser.run("logout", ADA)[1]["exit"], 0)
        self.assertLessEqual(me.items(), browser.post("/api/me", {})[1].items())  # still by link
        status, said = Browser(self.node).post("/api/login", {"link": token})
        self.assertEqual(status, 401)
        self.assertIn("login-link", said["error"])

    def test_logging_out_ends_this_session_only(self):
        browser, other = self.by_link(), self.by_link()
        kept = browser.cookie
        self.assertEqual(browser.post("/api/logout", {}), (200, {}))
        self.assertIsNone(browser.cookie)
        browser.cookie = kept  # as a stolen cookie
        self.assertEqual(browser.post("/api/me", {})[0], 401)
        self.assertEqual(other.post("/api/me", {})[0], 200)
        self.node.cli("logout", ADA)
        self.assertEqual(other.post("/api/me", {})[0], 401)

    def test_who_has_logged_out_hears_no_more_news(self):
        self.deliver(message("before"))
        browser = self.by_link()
        client = browser.connect()
        self.addCleanup(client.close)
        client.request("GET", "/jmap/events?types=Email", headers={"Cookie": f"{COOKIE}={browser.cookie}"})
        news = client.getresponse()
        self.assertEqual(news.readline(), b"event: state\n")
        browser.post("/api/logout", {})
        self.deliver(message("after"))
        self.assertNotIn(b"event: state", news.read())

    def test_a_page_speaks_jmap_with_its_cookie(self):
        call = {"using": ["urn:ietf:params:jmap:core"], "methodCalls": [["Core/echo", {"hello": True}, "0"]]}
        for _ in range(2):
            status, said = self.by_link().post("/jmap/api", call)
            self.assertEqual((status, said["methodResponses"]), (200, call["methodCalls"]))
        self.assertEqual(Browser(self.node).ask("/jmap/api", call).getresponse().status, 401)

    def test_everybody_runs_what_is_about_themselves(self):
        ada = self.by_link()
        self.assertEqual(ada.run("app-password", "list", ADA, "--json"),
                         (200, {"exit": 0, "out": [], "said": "", "errors": ""}))
        status, done = ada.run("app-password", "add", ADA, "phone")
        self.assertRegex(done["said"], r"^([a-z]{4}-){3}[a-z]{4}\n$")
        self.assertEqual(ada.run("app-password", "remove", "ada", "phone")[1]["exit"], 0)
        for words in (("app-password", "list", BOB), ("user", "list", "--json"), ("stop",), ("show", ADA, "INBOX", "1"),
                      ("passwd", BOB), ("passwd", "--", BOB), ("no such",), ("undelete", BOB, ADA)):
            with self.subTest(words=words):
                status, said = ada.run(*words)
                self.assertEqual((status, list(said)), (403, ["error"]))

    def test_admins_run_all_that_pages_may(self):
        self.node.cli("user", "set", ADA, "--admin", "on")
        self.addCleanup(self.node.cli, "user", "set", ADA, "--admin", "off")
        ada = self.by_link()
        self.assertTrue(ada.post("/api/me", {})[1]["admin"])
        status, done = ada.run("user", "list", "--json")
        self.assertEqual([(user["name"], user["admin"]) for user in done["out"]], [(ADA, True), (BOB, False)])
        self.assertEqual(done["out"], json.loads(self.node.cli("user", "list", "--json").stdout))
        status, done = ada.run("user", "add", "eve@example.org", given="known to nobody")
        self.assertEqual((status, done["exit"], done["out"]), (200, 0, None), done)
        self.assertIn(f'web-command user={ADA} address=127.0.0.1 exit=0 command="user add eve@example.org"', self.node.log())
        self.assertNotIn("known to nobody", self.node.log())
        self.assertEqual(ada.run("user", "remove", "eve@example.org")[1]["exit"], 0)
        status, done = ada.run("user", "remove", "eve@example.org")
        self.assertEqual((status, done["exit"]), (200, 1))
        self.assertIn("there is no user eve@example.org", done["errors"])
        self.assertEqual(ada.run("stop")[0], 403)

    def test_a_secret_in_the_wrong_place_is_not_logged(self):
        self.node.cli("user", "set", ADA, "--admin", "on")
        self.addCleanup(self.node.cli, "user", "set", ADA, "--admin", "off")
        ada = self.by_link()
        for words, logged in ((("backup", "init", "https://ada:mis@placed@127.0.0.1:1/a.git"),
                               "backup init https://ada:(password)@127.0.0.1:1/a.git"),
                              (("backup", "init", "ftp://ada@127.0.0.1:1/a"), "backup init ftp://ada@127.0.0.1:1/a"),
                              (("dns", "connect", "example.org", "rfc2136", "--key", "hmac-sha256:mail:misplaced"),
                               "dns connect example.org rfc2136")):
            self.assertEqual(ada.run(*words)[1]["exit"], 1)
            until("it is logged", lambda logged=logged: f'command="{logged}"' in self.node.log())
        self.assertNotIn("placed", self.node.log())

    def test_pages_of_other_sites_get_nothing(self):
        ada = self.by_link()
        for fields in ({"Origin": "https://evil.example", "Sec_Fetch_Site": "cross-site"}, {"Origin": "https://evil.example"},
                       {"Origin": "null"}, {"Origin": "http://node.example.org"}, {"Sec_Fetch_Site": "same-site"},
                       {"Origin": "https://node.example.org.evil.example"}, {"Content_Type": "text/plain"},
                       {"Content_Type": "application/x-www-form-urlencoded"}, {"Content_Type": None}):
            with self.subTest(fields=fields):
                status, said = ada.post("/api/me", {}, **fields)
                self.assertEqual((status, list(said)), (403, ["error"]))
        program = {"Origin": None, "Sec_Fetch_Site": None, "Content_Type": "application/json; charset=utf-8"}
        self.assertEqual(ada.post("/api/me", {}, **program)[0], 200)

    def test_what_makes_no_sense_is_refused_with_words(self):
        ada = self.by_link()
        for asked in ([], "text", 5):
            self.assertEqual(ada.post("/api/me", asked)[0], 400)
        for argv in ([], [1], "user list", None, ["user"] * 2000):
            with self.subTest(argv=str(argv)[:40]):
                status, said = ada.post("/api/run", {"argv": argv})
                self.assertEqual((status, list(said)), (400, ["error"]))

    def login(self, user, password, **more):
        """Tries a login; returns the browser, the status and the response."""
        browser = Browser(self.node)
        return browser, *browser.post("/api/login", {"user": user, "password": password, **more})

    def add_eve(self):
        """A test that changes a password or two-factor authentication needs its own user."""
        self.node.cli("user", "add", EVE, "--password-stdin", given="one two three\n")
        self.addCleanup(self.node.cli, "user", "remove", EVE)

    def test_a_password_logs_in(self):
        ada, status, me = self.login("ada", PASSWORDS[ADA])
        self.assertEqual((status, me["user"], me["by_link"]), (200, ADA, False))
        status, now = ada.post("/api/me", {})
        self.assertEqual((status, {name: value for name, value in now.items() if name in me}), (200, me))
        self.assertEqual(now.keys() - me.keys(), {"token", "session", "expires"})
        self.assertIn(f"web-login user={ADA} address=127.0.0.1", self.node.log())
        self.assertNotIn(PASSWORDS[ADA], self.node.log())
        for user, password in (ADA, PASSWORDS[BOB]), ("nobody@example.org", PASSWORDS[ADA]), (f"{BOB}*{ADA}", PASSWORDS[ADA]):
            browser, status, said = self.login(user, password)
            self.assertEqual((status, said), (401, {"error": "The user or the password is wrong."}))
            self.assertIsNone(browser.cookie)
        self.assertEqual(self.login(ADA, "")[1], 400)

    def test_a_browser_may_go_away_meanwhile(self):
        """The request is still carried out, and the node keeps running."""
        self.add_eve()
        eve = self.login(EVE, "one two three")[0]
        for path, asked in (("login", {"user": EVE, "password": "one two three"}), ("login", {"link": self.link(EVE)}),
                            ("run", {"argv": ["app-password", "add", EVE, "phone"]}), ("me", {})):
            eve.ask(f"/api/{path}", asked).close()
        until("the command is done", lambda: "phone" in self.node.cli("app-password", "list", EVE).stdout)
        until("the link is used", lambda: self.node.log().count(f"web-login-by-link user={EVE}") == 1)
        self.assertEqual(eve.post("/api/me", {})[0], 200)

    def test_a_new_password_ends_all_other_sessions(self):
        self.add_eve()
        eve, other = (self.login(EVE, "one two three")[0] for _ in range(2))
        status, done = eve.run("passwd", EVE, given="four five six")
        self.assertEqual((status, done["exit"]), (200, 0), done)
        self.assertEqual((eve.post("/api/me", {})[0], other.post("/api/me", {})[0]), (200, 401))
        self.assertEqual((self.login(EVE, "one two three")[1], self.login(EVE, "four five six")[1]), (401, 200))

    def opens_mail(self, user, password):
        """Returns the protocols that accept the login."""
        found = set()
        with imaplib.IMAP4("127.0.0.1", self.node.port["imap"], timeout=CLIENT_S) as imap:
            try:
                imap.login(user, password)
                found.add("imap")
            except imaplib.IMAP4.error:
                pass
        with smtplib.SMTP("127.0.0.1", self.node.port["submission"], timeout=CLIENT_S) as smtp:
            try:
                smtp.login(user, password)
                found.add("submission")
            except smtplib.SMTPAuthenticationError:
                pass
        return found

    def test_a_second_factor_is_required_once_it_is_set_up(self):
        self.add_eve()
        password, everywhere = "one two three", {"imap", "submission"}
        self.assertEqual(self.opens_mail(EVE, password), everywhere)
        eve = self.login(EVE, password)[0]
        given = eve.run("second-factor", "on", EVE, "--json")[1]["out"]
        self.assertEqual(given["address"], f"otpauth://totp/Posthorn:{EVE}?secret={given['secret']}&issuer=Posthorn")
        self.assertEqual(eve.run("second-factor", "on", EVE, "--json")[1]["out"], given)
        self.assertEqual(self.login(EVE, password)[1], 200)  # until a first code is confirmed
        self.assertEqual(eve.run("second-factor", "on", EVE, "12345")[1]["exit"], 1)
        open_still = imaplib.IMAP4("127.0.0.1", self.node.port["imap"], timeout=CLIENT_S)
        self.addCleanup(open_still.shutdown)
        open_still.login(EVE, password)
        first = code_of(given["secret"])
        done = eve.run("second-factor", "on", EVE, first)[1]
        self.assertEqual(done["exit"], 0, done)
        self.assertNotIn(first, self.node.log())
        self.assertIn(b"* BYE", open_still.readline())

        self.assertTrue(eve.post("/api/me", {})[1]["second_factor"])
        for more in {}, {"code": ""}, {"code": first}:
            with self.subTest(more=more):
                _, status, said = self.login(EVE, password, **more)
                self.assertEqual((status, said["code"]), (401, True), said)
        code = code_of(given["secret"], 1)
        self.assertEqual(self.login(EVE, password, code=f"{code[:3]} {code[3:]}")[1], 200)

        self.assertEqual(self.opens_mail(EVE, password), set())
        self.assertRegex(self.node.log(), rf"app-password-needed session=\w+ user={EVE}")
        app = eve.run("app-password", "add", EVE, "phone")[1]["said"].strip()
        self.assertEqual(self.opens_mail(EVE, app), everywhere)
        self.assertEqual(self.node.cli("second-factor", "show", EVE).stdout, "on\n")
        self.node.cli("second-factor", "off", EVE)
        self.assertEqual(self.login(EVE, password)[1], 200)
        self.assertEqual(self.opens_mail(EVE, password), everywhere)


class Guessing(NodeCase):
    listeners = ("https",)
    settings = "limits { wrong_passwords = 2 }\n"

    def test_who_guesses_is_banned(self):
        browser = Browser(self.node)

        def login(client, password):
            return browser.post("/api/login", {"user": ADA, "password": password}, X_Forwarded_For=client)[0]

        self.assertEqual([login("192.0.2.7", guess) for guess in ("one", "one", "two", PASSWORDS[ADA])], [401, 401, 401, 403])
        self.assertEqual(login("2001:db8::7", PASSWORDS[ADA]), 200)
        self.assertIn("192.0.2.7", self.node.cli("bans", "list").stdout)
