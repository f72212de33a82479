"""What the people of the office have in common: how they spend a round, and the line from their program to the server.

    with Laptop("Ada", address, password, server, folder) as ada:
        ada.live()          # one round; {Message-ID: recipients} of what the server took from her
        ada.sees()          # the Message-IDs of all that her program shows; one that is there twice is there twice
        ada.move_to(south)  # the name in her settings leads to the other site from now on
        ada.deleted         # the Message-IDs that she has deleted for good
        ada.troubles        # what her programs complained of

`server` has host, the name that is in the certificate and leads to 127.0.0.1; the ports imap, imaps, submission,
submissions, pop (with STLS) and sieve; and ca, the file by which programs check the certificate.  It may have inside(),
the context in which the server is at 127.0.0.1; env, for programs that are started; and now(), the time there.

Each program keeps its settings for good, as people leave them: it dials a port of its person's own, which leads to the
site that they use.  A program that finds no server says so in `troubles`, and its person tries again in the next round.
"""

import collections
import contextlib
import dataclasses
import email.message
import email.policy
import email.utils
import os
import pathlib
import random
import re
import shutil
import subprocess
import time
import types

from case import CLIENT_S
from proxy import Proxy

PORTS = ("imap", "imaps", "submission", "submissions", "pop", "sieve")
READ_A_ROUND = 40  # new messages; the rest stays unread
HABITS = {"look_at": 5, "flag": 2, "file": 2, "delete": 1, "answer": 2}
PLACES = ("Kunden/Müller & Söhne", "Räume", "Projekte/2026/Frühjahr")
MESSAGE_ID = re.compile(r"<[^<>]+>")


class Trouble(Exception):
    """A program could not do what its person wanted."""


@dataclasses.dataclass
class Letter:
    """A message as a program shows it; `where` is how this program finds it again."""

    where: object
    id: str
    sender: str = ""
    subject: str = ""


def header_of(octets):
    """(Message-ID, sender's address, subject) of a message or its header."""
    header = email.message_from_bytes(octets, policy=email.policy.compat32)
    ids = MESSAGE_ID.findall(str(header["Message-ID"] or ""))
    return ids[0] if ids else "", email.utils.parseaddr(str(header["From"] or ""))[1], str(header["Subject"] or "")


class Person:
    programs = ()  # all of them must be installed
    folders = ()  # those that they open, as IMAP names them, if that is not all
    has_all = True  # they see each message that the server has for them, in all folders; else, just what came to the inbox

    def __init__(self, name, address, password, server, folder):
        self.name, self.address, self.password, self.server = name, address, password, server
        self.folder = pathlib.Path(folder)
        self.colleagues = [address]  # to whom they write
        self.chance = random.Random(name)
        self.rounds = 0
        self.deleted, self.troubles = set(), []
        self.handed = {}
        self.unsent = []  # (Message-ID, recipients, octets) that no server has taken yet

    @classmethod
    def lacks(cls):
        """The programs that are missing here."""
        return [program for program in cls.programs if not shutil.which(program)]

    # What each program does in its own way. -------------------------------------------------------------------------

    def set_up(self):
        """Writes the settings, as the person did on their first day."""

    def begin(self):
        """Starts what runs all day, within self.stack."""

    def fetch(self):
        """Has the program show what the server has, and tells the server what was done here."""

    def news(self):
        """Letters that are new in the inbox."""
        return []

    def look_at(self, letter):
        pass

    def flag(self, letter):
        pass

    def file(self, letter):
        pass

    def delete(self, letter):
        pass

    def send(self, to, subject, text, answers=None, file=None):
        """Writes a letter; what the server has taken is noted in self.handed."""
        raise NotImplementedError

    def oddities(self):
        """{round: what is done in it besides}"""
        return {}

    def sees(self):
        """The Message-IDs of all that their program shows."""
        raise NotImplementedError

    def should_see(self, there, seen):
        """{Message-ID: times}, if the server has {mailbox: {Message-ID: copies}}.  `seen`: the same of what they see."""
        if self.has_all:
            return sum((ids for name, ids in there.items() if not self.folders or name in self.folders), collections.Counter())
        return collections.Counter({message: 1 for message in seen | there["INBOX"] if message not in self.deleted})

    # What all have in common. ---------------------------------------------------------------------------------------

    def __enter__(self):
        self.folder.mkdir(parents=True, exist_ok=True)
        with contextlib.ExitStack() as stack:
            inside = getattr(self.server, "inside", contextlib.nullcontext)
            self.lines = {port: stack.enter_context(Proxy(getattr(self.server, port), inside)) for port in PORTS
                          if getattr(self.server, port, None)}
            self.env = os.environ | {"HOME": str(self.folder)} | getattr(self.server, "env", {})
            self.at = types.SimpleNamespace(host=self.server.host, ca=self.server.ca,
                                            **{name: line.port for name, line in self.lines.items()})
            self.stack = stack
            self.set_up()
            self.begin()
            self.end = stack.pop_all()
        return self

    def __exit__(self, kind, error, trace):
        self.end.close()

    def move_to(self, server):
        self.server = server
        for name, line in self.lines.items():
            line.target_port, line.inside = getattr(server, name), getattr(server, "inside", contextlib.nullcontext)
            line.cut()
            line.heal()

    def take_password(self, password):
        """Types a new one into the settings.  Programs that run all day would have to be told as well."""
        self.password = password
        self.set_up()

    def octets(self):
        """How much has come from the server."""
        return sum(line.octets[1] for line in self.lines.values())

    def live(self):
        self.rounds += 1
        self.handed = {}
        steps = [self.fetch, self.go_through_news, self.write_to_somebody]
        if odd := self.oddities().get(self.rounds):
            steps.append(odd)
        for step in (*steps, self.fetch):
            try:
                step()
            except (Trouble, OSError) as trouble:
                self.troubles.append(f"{self.name}, round {self.rounds}: {trouble}")
        return self.handed

    def go_through_news(self):
        for letter in self.news()[:READ_A_ROUND]:
            habit = self.chance.choices(list(HABITS), HABITS.values())[0]
            if habit == "answer" and letter.sender not in self.colleagues:
                habit = "look_at"
            getattr(self, habit)(letter)
            if habit == "delete":
                self.deleted.add(letter.id)

    def answer(self, letter):
        self.look_at(letter)
        self.send([letter.sender], f"Re: {letter.subject.removeprefix('Re: ')}", "Ja, gern.\n", answers=letter)

    def write_to_somebody(self):
        self.send([self.chance.choice(self.colleagues)], f"Runde {self.rounds}", f"Schöne Grüße\n{self.name}\n")

    def letter(self, to, subject, text, answers=None, file=None):
        """(Message-ID, octets) for programs that are given a whole message.  `file`: octets that are attached."""
        message = email.message.EmailMessage(policy=email.policy.default.clone(max_line_length=78))
        message["From"] = email.utils.formataddr((self.name, self.address))
        message["To"] = ", ".join(to)
        message["Subject"] = subject
        message["Date"] = email.utils.formatdate(getattr(self.server, "now", time.time)(), localtime=True)
        message["Message-ID"] = email.utils.make_msgid(f"{self.rounds}.{self.name.encode().hex()}", "office.example")
        if answers:
            message["In-Reply-To"] = message["References"] = answers.id
        message.set_content(text)
        if file:
            message.add_attachment(file, maintype="application", subtype="octet-stream", filename="Pläne für März.bin")
        return str(message["Message-ID"]), message.as_bytes()

    def run(self, *words, given=None, **more):
        """Runs a program to its end; returns what it wrote.  All of it is kept in the log of this person."""
        try:
            done = subprocess.run([str(word) for word in words], input=given, capture_output=True, check=False,
                                  timeout=CLIENT_S, env=self.env, **more)
        except subprocess.TimeoutExpired as late:
            raise Trouble(f"{words[0]} was still busy after {CLIENT_S} s: {(late.stderr or b'')[-400:]}") from None
        said = (done.stdout + done.stderr).decode(errors="replace")
        with (self.folder / "log").open("a") as log:
            log.write(f"--- round {self.rounds}: {words[0]}\n{said[-20_000:]}\n")
        if done.returncode != 0:
            raise Trouble(f"{words[0]}: exit {done.returncode}: {said[-800:]}")
        return done.stdout
