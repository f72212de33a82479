"""A user with only a browser: Roundcube, on a web server next to the mail server."""

import html
import re

from people.person import Letter, Person, Trouble, header_of
from support.roundcube import CONFIG, SITE, served

TLS = """
$config['imap_conn_options'] = $config['smtp_conn_options'] =
    ['ssl' => ['verify_peer' => true, 'peer_name' => '{at.host}', 'cafile' => '{at.ca}']];
$config['mail_pagesize'] = 200;
$config['log_driver'] = 'file';
"""
SENT = "sent_successfully"


class Webmail(Person):
    programs = ("php",)

    @classmethod
    def lacks(cls):
        return [*super().lacks(), *([] if SITE.exists() else ["roundcube"])]

    def set_up(self):
        self.known = {}  # {(folder, UID): what the list shows, Message-ID}

    def begin(self):
        settings = CONFIG.format(folder=self.folder, imap=f"tls://{self.at.host}:{self.at.imap}", plugins="",
                                 submission=f"tls://{self.at.host}:{self.at.submission}", sieve=0)
        self.browser = self.stack.enter_context(served(self.folder, settings + TLS.format(at=self.at), self.env))
        self.is_in = False

    def ask(self, action, form=None, **query):
        """Sends the request for a click; returns the rows of a list, if there are any."""
        try:
            rows, answer = self.browser.ask(action, form, **query)
        except (OSError, ValueError) as error:  # Roundcube shows its login page
            self.is_in = False
            raise Trouble(f"webmail: {action}: {error}") from None
        said = re.findall(r'display_message\("(.*?)","(?:error|warning)"', answer["exec"])
        if said:
            self.is_in = not any("session" in each for each in said)  # idle sessions expire
            raise Trouble(f"webmail: {action}: {said}")
        return rows

    def fetch(self):
        try:
            self.refresh()
        except Trouble:
            if self.is_in:
                raise
            self.refresh()

    def refresh(self):
        if not self.is_in:
            page = self.browser.log_in(self.address, self.password)
            self.is_in = '"task":"mail"' in page
            if not self.is_in:
                raise Trouble(f"webmail: no login: {re.findall(r'display_message.*', page)[:1]}")
        self.ask("refresh", {"_list": 1, "_mbox": "INBOX"})

    def letters(self, folder):
        """Returns the messages on all pages of the list."""
        found, page = [], 1
        while rows := self.ask("list", mbox=folder, page=page):
            found += [(uid, columns, flags) for uid, columns, flags in rows]
            page += 1
            if len(rows) < 200:
                break
        return found

    def message_id(self, folder, uid, columns):
        shown = (columns["subject"], columns["date"])
        if self.known.get((folder, uid), [None])[0] != shown:
            source = self.browser.open({"_task": "mail", "_action": "viewsource", "_uid": uid, "_mbox": folder, "_save": 1})
            self.known[folder, uid] = shown, header_of(source.encode())[0]
        return self.known[folder, uid][1]

    def news(self):
        found = []
        for uid, columns, flags in self.letters("INBOX"):
            if "seen" not in flags:
                sender = re.search(r'title="([^"]+)"', columns.get("fromto", ""))
                found.append(Letter(uid, self.message_id("INBOX", uid, columns), html.unescape(sender[1]) if sender else "",
                                    html.unescape(columns["subject"])))
        return found

    def look_at(self, letter):
        self.browser.open({"_task": "mail", "_action": "show", "_mbox": "INBOX", "_uid": letter.where})

    def flag(self, letter):
        self.ask("mark", {"_uid": letter.where, "_mbox": "INBOX", "_flag": "flagged"})
        self.look_at(letter)

    def file(self, letter):
        self.ask("move", {"_uid": letter.where, "_mbox": "INBOX", "_target_mbox": "Archive"})

    def delete(self, letter):
        """Deletes permanently, from the trash too."""
        self.ask("move", {"_uid": letter.where, "_mbox": "INBOX", "_target_mbox": "Trash"})
        self.ask("purge", {"_mbox": "Trash"}, mbox="Trash")

    def send(self, to, subject, text, answers=None, file=None):
        query = {"_reply_uid": answers.where, "_mbox": "INBOX"} if answers else {}
        page = self.browser.open({"_task": "mail", "_action": "compose"} | query)
        compose = re.search(r'"compose_id":"(\w+)"', page)
        if not compose:  # Roundcube shows its login page
            self.is_in = False
            raise Trouble("webmail: there is no page to write on")
        known = self.sent(subject)
        letter = {"_id": compose[1], "_to": ", ".join(to), "_subject": subject,
                  "_message": text, "_store_target": "Sent",
                  "_from": re.search(r'<option value="(\d+)"[^>]*>[^<]*' + self.address, page)[1]}
        if SENT not in (answer := self.browser.open({"_task": "mail", "_action": "send"}, letter)):
            raise Trouble(f"webmail: not sent: {re.findall(r'display_message.*', answer)[:1]}")
        self.handed |= dict.fromkeys(self.sent(subject) - known, to)

    def oddities(self):
        return {3: self.write_to_all}

    def write_to_all(self):
        self.send(self.colleagues[:10], "An alle", "Der Kühlschrank wird heute geleert.\n")

    def sent(self, subject):
        """Returns the Message-IDs that she sent with the subject; the server also adds copies of mail that others sent in her
        name."""
        return {self.message_id("Sent", uid, columns) for uid, columns, _ in self.letters("Sent")
                if html.unescape(columns["subject"]) == subject}

    def sees(self):
        page = self.browser.open({"_task": "mail"})
        folders = re.findall(r'"id":"([^"]+)","name"', page)
        return [self.message_id(folder, uid, columns) for folder in folders for uid, columns, _ in self.letters(folder)]
