"""Synthetic mail of a small office, with real files as attachments. It is the same in every run.

Text comes from the licences in /usr/share/common-licenses. Attachments are the PDF and EPUB manuals and the photographs of some
Debian packages; each file is attached in exactly one thread.
"""

import base64
import email.utils
import gzip
import pathlib
import random
import subprocess
import textwrap
import time
from collections.abc import Iterator
from dataclasses import dataclass

PACKAGES = ("debian-policy", "r-doc-pdf", "ukui-wallpapers")
TYPES = {".pdf": "application/pdf", ".epub": "application/epub+zip", ".jpg": "image/jpeg", ".png": "image/png"}
FILE_SIZES = range(20_000, 4_000_000)
STAFF = ("ada", "ben", "cleo", "dan", "eve", "finn", "gus", "hana")
PLAIN_THREADS = 6  # for each thread with an attachment
FROM_STAFF = 0.5  # the share of threads that begin in the office, with a copy in Sent
RECIPIENTS = (1, 1, 1, 2, 2, 3, 5)  # of a first message; each is equally likely
FORWARDED, ANSWERED = 0.3, 0.5  # shares of the threads


@dataclass
class Attachment:
    name: str
    content: bytes


@dataclass
class Mail:
    sender: str | None  # the user who keeps a copy in Sent; None for mail from outside
    recipients: list[str]
    content: bytes


def read_attachments() -> list[Attachment]:
    listed = subprocess.run(["dpkg-query", "--listfiles", *PACKAGES], capture_output=True, text=True, check=True).stdout
    by_content = {}
    for path in sorted(map(pathlib.Path, listed.splitlines())):
        name = path.name.removesuffix(".gz")
        if pathlib.Path(name).suffix in TYPES and path.is_file():
            content = path.read_bytes() if name == path.name else gzip.decompress(path.read_bytes())
            if len(content) in FILE_SIZES:
                by_content[content] = Attachment(name, content)
    if not by_content:
        raise RuntimeError(f"the files of {', '.join(PACKAGES)} are not installed")
    return list(by_content.values())


class Office:
    def __init__(self, domain: str, seed: int = 1) -> None:
        self.domain = domain
        self.random = random.Random(seed)
        self.words = " ".join(path.read_text() for path in sorted(pathlib.Path("/usr/share/common-licenses").iterdir())).split()

    def text(self, least: int, most: int) -> str:
        """Returns between `least` and `most` consecutive words."""
        start = self.random.randrange(len(self.words) - most)
        return " ".join(self.words[start:start + self.random.randint(least, most)])

    def base64(self, content: bytes, width: int) -> str:
        encoded = base64.b64encode(content).decode()
        return "\n".join(encoded[i:i + width] for i in range(0, len(encoded), width))

    def header(self, sender: str | None, recipients: list[str], subject: str) -> str:
        host = self.domain if sender else f"customer{self.random.randrange(40)}.example"
        date = email.utils.formatdate(time.time())
        lines = [f"From: {sender or 'sales'}@{host}", f"To: {', '.join(f'{user}@{self.domain}' for user in recipients)}",
                 f"Subject: {subject}", f"Date: {date}", f"Message-ID: <{self.random.randbytes(12).hex()}@{host}>",
                 "MIME-Version: 1.0"]
        if not sender:
            signature = self.base64(self.random.randbytes(256), 72).replace("\n", "\n\t")
            queue_id = self.random.randbytes(6).hex()
            lines[:0] = [f"Received: from out.{host} by mx.{self.domain} with ESMTPS id {queue_id};\n\t{date}",
                         f"DKIM-Signature: v=1; a=rsa-sha256; c=relaxed/relaxed; d={host}; s=mail; h=from:to:subject:date;\n"
                         f"\tbh={self.base64(self.random.randbytes(32), 72)};\n\tb={signature}"]
        return "\n".join(lines) + "\n"

    def compose(self, sender: str | None, recipients: list[str], subject: str, attachment: Attachment | None = None) -> Mail:
        body = f"Content-Type: text/plain; charset=utf-8\n\n{textwrap.fill(self.text(30, 400), 72)}\n"
        if attachment:  # mail clients differ in the length of base64 lines
            boundary = self.random.randbytes(12).hex()
            body = (f'Content-Type: multipart/mixed; boundary="{boundary}"\n\n--{boundary}\n{body}\n--{boundary}\n'
                    f"Content-Type: {TYPES[pathlib.Path(attachment.name).suffix]}\nContent-Transfer-Encoding: base64\n"
                    f'Content-Disposition: attachment; filename="{attachment.name}"\n\n'
                    f"{self.base64(attachment.content, self.random.choice((72, 76)))}\n\n--{boundary}--\n")
        return Mail(sender, recipients, (self.header(sender, recipients, subject) + body).replace("\n", "\r\n").encode())

    def inbound(self, user: str, attached: int = 0) -> bytes:
        """Returns a message from outside. Its attachment, if any, has that many bytes, and cannot be compressed."""
        attachment = Attachment("photo.jpg", self.random.randbytes(attached)) if attached else None
        return self.compose(None, [user], self.text(3, 8), attachment).content

    def colleagues(self, sender: str | None, count: int) -> list[str]:
        return self.random.sample([user for user in STAFF if user != sender], count)

    def thread(self, attachment: Attachment | None) -> Iterator[Mail]:
        """A forward carries the attachment; a reply does not."""
        sender = self.random.choice(STAFF) if self.random.random() < FROM_STAFF else None
        recipients, subject = self.colleagues(sender, self.random.choice(RECIPIENTS)), self.text(3, 8)
        yield self.compose(sender, recipients, subject, attachment)
        if self.random.random() < ANSWERED:
            yield self.compose(recipients[0], [sender] if sender else [], f"Re: {subject}")
        if self.random.random() < FORWARDED:
            yield self.compose(recipients[0], self.colleagues(recipients[0], self.random.randint(1, 2)), f"Fwd: {subject}",
                               attachment)

    def traffic(self, attachments: list[Attachment]) -> Iterator[Mail]:
        for attachment in attachments:
            for each in (attachment, *[None] * PLAIN_THREADS):
                yield from self.thread(each)
