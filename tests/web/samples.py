"""Attachments for the tests of the viewers, built from their specifications."""

import email.message
import email.policy
import struct
import zlib

from case import ADA


def mail(subject, *attachments, text="See the attachments.\n", to=ADA):
    """Each attachment is (content, type, name), with the parameters of the type as an optional fourth item."""
    whole = email.message.EmailMessage(policy=email.policy.SMTP)
    whole["From"], whole["To"], whole["Subject"] = "Cleo <cleo@example.net>", to, subject
    whole["Message-ID"] = f"<{zlib.crc32(subject.encode())}@example.net>"
    whole.set_content(text)
    for content, kind, name, *parameters in attachments:
        if isinstance(content, email.message.Message):
            whole.add_attachment(content, filename=name)
        else:
            whole.add_attachment(content, *kind.split("/"), filename=name, params=dict(*parameters))
    return whole


def png(width, height):
    def chunk(kind, data):
        return struct.pack(">I", len(data)) + kind + data + struct.pack(">I", zlib.crc32(kind + data))

    rows = b"".join(b"\0" + bytes((255 * y // height, 120, 160)) * width for y in range(height))
    return (b"\x89PNG\r\n\x1a\n" + chunk(b"IHDR", struct.pack(">IIBBBBB", width, height, 8, 2, 0, 0, 0)) +
            chunk(b"IDAT", zlib.compress(rows)) + chunk(b"IEND", b""))


def pdf(pages, catalog=""):
    """Page N shows a red square and "Sheet N"."""
    kids = " ".join(f"{3 + 2 * i} 0 R" for i in range(pages))
    objects = [f"<< /Type /Catalog /Pages 2 0 R {catalog} >>", f"<< /Type /Pages /Count {pages} /Kids [{kids}] >>"]
    for i in range(pages):
        content = f"BT /F 24 Tf 72 760 Td (Sheet {i + 1}) Tj ET 1 0 0 rg 200 320 200 200 re f"
        objects += [f"<< /Type /Page /Parent 2 0 R /MediaBox [0 0 595 842] /Contents {4 + 2 * i} 0 R /Resources "
                    "<< /Font << /F << /Type /Font /Subtype /Type1 /BaseFont /Helvetica >> >> >> >>",
                    f"<< /Length {len(content)} >>\nstream\n{content}\nendstream"]
    body, table = "%PDF-1.4\n", f"xref\n0 {len(objects) + 1}\n0000000000 65535 f \n"
    for number, text in enumerate(objects, 1):
        table += f"{len(body):010} 00000 n \n"
        body += f"{number} 0 obj\n{text}\nendobj\n"
    return f"{body}{table}trailer\n<< /Size {len(objects) + 1} /Root 1 0 R >>\nstartxref\n{len(body)}\n%%EOF\n".encode()


# TNEF (MS-OXTNEF) and compressed RTF (MS-OXRTFCP).

HTML, RTF, LONG_NAME, DATA, CONTENT_ID = 0x1013, 0x1009, 0x3707, 0x3701, 0x3712
PRESET_LEN, WINDOW = 207, 4096


def attribute(level, tag, data):
    return struct.pack("<BII", level, tag, len(data)) + data + struct.pack("<H", sum(data) & 0xffff)


def properties(values):
    """A str is a Unicode property, bytes a binary one.  A named property with two numbers comes first."""
    out = struct.pack("<IHH16sII4sIII", len(values) + 1, 0x1003, 0x8000, b"", 1, 4, "n\0".encode("utf-16le"), 2, 7, 8)
    for tag, value in values.items():
        kind, data = (0x1f, f"{value}\0".encode("utf-16le")) if isinstance(value, str) else (0x102, value)
        out += struct.pack("<HHII", kind, tag, 1, len(data)) + data + b"\0" * (-len(data) % 4)
    return out


def tnef(body, *files, code_page=1252):
    """`body`: the properties of the message.  Each file is (short name, content, properties)."""
    out = struct.pack("<IH", 0x223e9f78, 1) + attribute(1, 0x69007, struct.pack("<II", code_page, 0))
    out += attribute(1, 0x69003, properties(body))
    for name, content, more in files:
        out += attribute(2, 0x69002, bytes(14)) + attribute(2, 0x18010, name + b"\0") + attribute(2, 0x6800f, content)
        out += attribute(2, 0x69005, properties(more))
    return out


def compressed(rtf):
    """Takes the first 11 bytes from the preset dictionary, and refers back wherever 4 bytes repeat."""
    assert rtf.startswith(rb"{\rtf1\ansi")
    tokens, at = [struct.pack(">H", 11 - 2)], 11
    while at < len(rtf):
        found = rtf.rfind(rtf[at:at + 4], max(at - 1000, 0), at) if at + 4 <= len(rtf) else -1
        tokens.append(rtf[at:at + 1] if found < 0 else struct.pack(">H", (PRESET_LEN + found) % WINDOW << 4 | 4 - 2))
        at += 1 if found < 0 else 4
    tokens.append(struct.pack(">H", (PRESET_LEN + at) % WINDOW << 4))
    runs = [tokens[i:i + 8] for i in range(0, len(tokens), 8)]
    data = b"".join(bytes([sum(len(token) - 1 << i for i, token in enumerate(run))]) + b"".join(run) for run in runs)
    return struct.pack("<II4sI", len(data) + 12, len(rtf), b"LZFu", zlib.crc32(data, 0xffffffff) ^ 0xffffffff) + data


# iCalendar (RFC 5545).

def outlook_zone(name):
    """Central European time, as Outlook defines it."""
    return ["BEGIN:VTIMEZONE", f"TZID:{name}",
            "BEGIN:STANDARD", "DTSTART:16010101T030000", "TZOFFSETFROM:+0200", "TZOFFSETTO:+0100",
            "RRULE:FREQ=YEARLY;INTERVAL=1;BYDAY=-1SU;BYMONTH=10", "END:STANDARD",
            "BEGIN:DAYLIGHT", "DTSTART:16010101T020000", "TZOFFSETFROM:+0100", "TZOFFSETTO:+0200",
            "RRULE:FREQ=YEARLY;INTERVAL=1;BYDAY=-1SU;BYMONTH=3", "END:DAYLIGHT", "END:VTIMEZONE"]


def calendar(*lines, method="REQUEST", zone=()):
    return "\r\n".join(["BEGIN:VCALENDAR", "VERSION:2.0", f"METHOD:{method}", *zone, "BEGIN:VEVENT", "UID:horn-1",
                        "DTSTAMP:20260101T000000Z", *lines, "END:VEVENT", "END:VCALENDAR", ""]).encode()
