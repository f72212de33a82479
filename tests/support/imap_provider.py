"""An IMAP server with the quirks of large providers, as a source for `posthorn import imap`, and a base class for its tests."""

import base64
import contextlib
import re
import socketserver
import threading

from support.import_case import Importing

THROTTLED = "Request is throttled. Suggested Backoff Time: {} milliseconds"


class Hangup(Exception):
    pass


def pick(uids, wanted):
    """Returns the UIDs that are in a set such as 1,4:*."""
    top = str(max(uids, default=0))
    ranges = [sorted(int(end) for end in part.replace("*", top).split(":")) for part in wanted.split(",")]
    return [uid for uid in uids if any(r[0] <= uid <= r[-1] for r in ranges)]


class Session(socketserver.StreamRequestHandler):
    disable_nagle_algorithm = True

    def handle(self):
        self.provider = self.server
        self.uidonly = self.is_tls = False
        with contextlib.suppress(OSError, Hangup):
            if self.provider.implicit:
                self.start_tls()
            self.provider.before_greeting(self)
            self.say("* OK ready")
            while line := self.rfile.readline().decode(errors="replace").strip():
                self.tag, _, command = line.partition(" ")
                self.provider.commands.append(command)
                verb, _, rest = command.removeprefix("UID ").partition(" ")
                if end := getattr(self, f"do_{verb.lower()}", lambda _: "BAD unknown command")(rest):
                    self.say(f"{self.tag} {end}")

    def finish(self):
        super().finish()
        self.request.close()

    def say(self, text):
        self.wfile.write(text.encode() + b"\r\n")

    def hang_up(self, *lines):
        for line in lines:
            self.say(line)
        raise Hangup

    def start_tls(self):
        self.request = self.provider.tls.wrap_socket(self.request, server_side=True)
        self.setup()
        self.is_tls = True

    def do_capability(self, _):
        self.say(f"* CAPABILITY IMAP4rev1 AUTH=XOAUTH2 {self.provider.capabilities}" + " STARTTLS" * bool(self.provider.tls))
        return "OK done"

    def do_starttls(self, _):
        self.say(f"{self.tag} OK begin")
        self.start_tls()

    def log_in(self, user):
        self.user = user.lower()
        self.provider.logins.append((self.user, self.is_tls))
        return "OK done"

    def do_login(self, rest):
        return self.log_in(rest.split('"')[1])

    def do_authenticate(self, _):
        self.say("+ ")
        user, token = re.fullmatch("user=(.*)\1auth=Bearer (.*)\1\1", base64.b64decode(self.rfile.readline()).decode()).groups()
        return self.log_in(user) if token in self.provider.tokens else "NO AUTHENTICATE failed."

    def do_enable(self, rest):
        if self.provider.refuses_enable:
            return "NO not now"
        self.uidonly = True
        self.say(f"* ENABLED {rest}")
        return "OK done"

    def do_list(self, _):
        for name in self.provider.accounts[self.user]:
            self.say(f'* LIST () "/" "{name}"')
        return "OK done"

    def do_lsub(self, _):
        return "OK done"

    def do_logout(self, _):
        self.hang_up("* BYE")

    def visible(self):
        return self.uids if self.uidonly or not self.provider.window else self.uids[-self.provider.window:]

    def do_examine(self, rest):
        self.uids = self.provider.accounts[self.user][rest.strip('"')]
        self.say(f"* {len(self.visible())} EXISTS\r\n* OK [UIDVALIDITY 14] ok")
        self.say(f"* OK [UIDNEXT {max(self.uids, default=0) + 1}] ok")
        return "OK done"

    def do_fetch(self, rest):
        uids, end, limit = pick(self.visible(), rest.split()[0]), "OK done", self.provider.limit
        if page := re.search(r"\(PARTIAL -1:-(\d+)\)", rest):
            if "PARTIAL" not in self.provider.capabilities or self.provider.refuses_partial:
                return "BAD unknown modifier"
            uids = uids[-int(page[1]):]
        if limit and len(uids) > limit:
            uids = uids[-limit:]
            end = self.provider.over_limit.format(limit=limit, lowest=uids[0])
            if end.startswith("NO"):
                return end
        for uid in self.provider.order(uids):
            if refusal := self.provider.before_message(self, uid, "BODY" in rest):
                return refusal
            self.send_message(uid, "BODY" in rest)
        *untagged, end = end.split("\n")
        for line in untagged:
            self.say(line)
        return end

    def send_message(self, uid, with_body):
        text = f"Subject: {self.server.subject(self.user, uid)}\r\n\r\nHello.\r\n"
        items = [f"BODY[] {{{len(text)}}}\r\n{text}"] if with_body else [
            "FLAGS (\\Seen)", f'INTERNALDATE "01-Feb-2020 10:00:00 +0100" RFC822.SIZE {len(text)}']
        self.provider.served += with_body
        for item in items if self.provider.splits else [" ".join(items)]:
            self.say(f"* {uid} UIDFETCH ({item})" if self.uidonly else f"* 1 FETCH ({item} UID {uid})")


class Provider(socketserver.ThreadingTCPServer):
    """Every mailbox has the same UIDVALIDITY, as at Exchange, and every message the same date.  Tests set the attributes."""

    daemon_threads = allow_reuse_address = True
    capabilities = ""
    window = 0  # without UIDONLY, only this many of the newest messages are visible
    limit = 0  # messages per response
    over_limit = "OK [MESSAGELIMIT {limit} {lowest}] partial results"  # lines before the last are untagged
    refuses_enable = refuses_partial = False
    order = list  # order of the messages in a response
    splits = False  # the items of a message come in several responses
    tls, implicit = None, False

    def __init__(self, port=0):
        super().__init__(("127.0.0.1", port), Session)
        self.port = self.server_address[1]
        self.accounts = {"ada": {"INBOX": [1, 2, 3]}}  # the UIDs of each mailbox
        self.tokens, self.commands, self.logins, self.served = set(), [], [], 0

    def subject(self, name, uid):
        return f"{name} {uid}"

    def before_greeting(self, session):
        pass

    def before_message(self, session, uid, with_body):
        """May return a tagged response that ends the FETCH."""


@contextlib.contextmanager
def serving(server):
    with server:
        thread = threading.Thread(target=server.serve_forever, args=(0.01,))
        thread.start()
        try:
            yield server
        finally:
            server.shutdown()
            thread.join()


class FromProvider(Importing):
    def setUp(self):
        super().setUp()
        self.old = self.enterContext(serving(Provider()))

    def words(self, name="ada", host="127.0.0.1"):
        return "import", "imap", f"{host}:{self.old.port}", "--as", name, "--user", self.user, "--json"

    def bring(self, *words, check=True, **source):
        return self.node.cli(*self.words(**source), "--password-stdin", *words, given="secret\n", check=check)

    def subjects(self, mailbox="INBOX"):
        return [subject for subject, _ in self.shown(mailbox).values()]

    def assert_has(self, uids, mailbox="INBOX"):
        """Asserts that the mailbox has exactly these messages, under their original UIDs."""
        self.assertEqual(self.shown(mailbox), {uid: (f"ada {uid}", {"\\Seen"}) for uid in uids})

    def assert_fails(self, done, text, code=1):
        self.assertIn(text, done.stderr)
        self.assertEqual(done.returncode, code, done)
