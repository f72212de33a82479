"""Users who download new mail to a local directory and leave it on the server: mpop, fetchmail, getmail.

The local copies are not synchronized, so a change of site that made a client fetch everything again would create duplicates.
"""

import email
import email.policy
import shlex
import urllib.parse

from people.laptop import Laptop
from people.person import Trouble
from people.sendmail import Msmtp, Sender, Swaks
from support import getmail

DELIVER = """\
#!/bin/sh
# Puts a message into the Maildir.
name=$(date +%s.%N).$$
cat >{mail}/tmp/$name && mv {mail}/tmp/$name {mail}/new/$name
"""
MPOP = """\
account default
host {at.host}
port {at.pop}
tls on
tls_starttls on
tls_trust_file {at.ca}
user {address}
password {password}
delivery maildir {folder}/mail/INBOX
uidls_file {folder}/uidls
keep on
"""
FETCHMAIL = """\
set no bouncemail
poll {at.host} service {at.pop} protocol pop3 auth password uidl
  user "{address}" password "{password}" sslproto "tls1.2+" sslcertck sslcertfile "{at.ca}" keep mda "{folder}/deliver"
"""
GETMAIL = """\
[retriever]
type = SimpleIMAPSSLRetriever
server = {at.host}
port = {at.imaps}
username = {address}
password = {password}
ca_certs = {at.ca}
mailboxes = ("INBOX",)
[destination]
type = MDA_external
path = {folder}/deliver
allow_root_commands = true
[options]
read_all = false
delete = false
delivered_to = false
received = false
"""


class Fetcher(Laptop):
    has_all = False

    def set_up(self):
        super().set_up()
        self.mail.make("INBOX")
        script = self.folder / "deliver"
        script.write_text(DELIVER.format(mail=shlex.quote(str(self.folder / "mail" / "INBOX"))))
        script.chmod(0o755)

    def keep_copy(self, octets):
        """The server keeps the Sent copy."""


class Mpop(Msmtp, Fetcher):
    programs = ("mpop", "msmtp")
    settings = MPOP

    def fetch(self):
        self.run("mpop", f"--file={self.config}")


class Snail(Sender):
    """s-nail gets the text and composes the message itself."""

    def hand_in(self, to, octets):
        letter = email.message_from_bytes(octets, policy=email.policy.default)
        heads = "".join(f"{name}: {letter[name]}\n" for name in ("From", "To", "Subject", "Message-ID", "In-Reply-To")
                        if letter[name])
        who, password = (urllib.parse.quote(word, safe="") for word in (self.address, self.password))
        settings = {"v15-compat": "yes", "mta": f"smtp://{who}:{password}@{self.at.host}:{self.at.submission}",
                    "smtp-use-starttls": "", "smtp-auth": "plain", "tls-ca-file": self.at.ca, "tls-ca-no-defaults": "",
                    "tls-verify": "strict", "sendcharsets": "utf-8", "ttycharset": "utf-8",
                    "from": self.address, "DEAD": self.folder / "dead.letter"}
        words = [f"-S{name}={value}" if value else f"-S{name}" for name, value in settings.items()]
        text = letter.get_body().get_content()
        self.run("s-nail", "-:/", "-t", *words, given=f"{heads}\n{text}".encode())


class Fetchmail(Snail, Fetcher):
    programs = ("fetchmail", "s-nail")
    settings = FETCHMAIL

    def fetch(self):
        try:
            self.run("fetchmail", "--nodetach", "--fetchmailrc", self.config, "--idfile", self.folder / "ids",
                     "--pidfile", self.folder / "pid")
        except Trouble as trouble:
            if "exit 1:" not in str(trouble):  # it found nothing new
                raise


class Getmail(Swaks, Fetcher):
    programs = ("getmail", "swaks")
    settings = GETMAIL

    def fetch(self):
        self.run(*getmail.COMMAND, "--getmaildir", self.folder, "--rcfile", self.config)
