"""A CalDAV and CardDAV client (RFC 4791, RFC 6352).  The node needs `listeners=("https",)`."""

import base64
import http.client
import ssl
import typing
import urllib.parse
import xml.etree.ElementTree as ET

from case import ADA, CLIENT_S, PASSWORDS

NAMESPACES = {"D": "DAV:", "C": "urn:ietf:params:xml:ns:caldav", "A": "urn:ietf:params:xml:ns:carddav",
              "S": "http://calendarserver.org/ns/", "I": "http://apple.com/ns/ical/", "P": "urn:posthorn:dav"}
XMLNS = " ".join(f'xmlns:{prefix}="{name}"' for prefix, name in NAMESPACES.items())
TLS = ssl._create_unverified_context()


class Answer(typing.NamedTuple):
    status: int
    headers: http.client.HTTPMessage
    body: bytes

    def expect(self, *statuses):
        if self.status not in statuses:
            raise AssertionError(f"status {self.status} instead of {statuses}: {self.body[:2000]!r}")
        return self

    def xml(self):
        return ET.fromstring(self.body)

    def responses(self):
        """Returns {decoded path: Response} of a multistatus, in its order."""
        found = [Response(element) for element in self.expect(207).xml().findall("D:response", NAMESPACES)]
        return {response.path: response for response in found}

    def condition(self):
        """Returns the local name of the precondition that failed."""
        return self.xml()[0].tag.rpartition("}")[2]


class Response:
    """One DAV:response.  Properties are named with the prefixes of NAMESPACES, and may be paths."""

    def __init__(self, element):
        self.element = element
        self.path = urllib.parse.unquote(element.findtext("D:href", None, NAMESPACES))
        self.name = self.path.rstrip("/").rpartition("/")[2]
        self.status = int(element.findtext("D:status", "HTTP/1.1 200 OK", NAMESPACES).split()[1])

    def all(self, name, status=200):
        return [found for group in self.element.findall("D:propstat", NAMESPACES)
                if int(group.findtext("D:status", None, NAMESPACES).split()[1]) == status
                for found in group.findall(f"D:prop/{name}", NAMESPACES)]

    def text(self, name):
        return next((found.text or "" for found in self.all(name)), None)

    def names(self, path):
        """Returns the local names of the elements at `path`."""
        return [found.tag.rpartition("}")[2] for found in self.all(path)]


class Changes(typing.NamedTuple):
    changed: dict  # name: ETag
    removed: list
    token: str


def xml(root, content="", attributes=""):
    return f'<?xml version="1.0" encoding="utf-8"?><{root} {XMLNS} {attributes}>{content}</{root}>'


def prop(*names):
    return "<D:prop>" + "".join(name if name.startswith("<") else f"<{name}/>" for name in names) + "</D:prop>"


class Dav:
    """A client for one user at one node.  Paths are not percent-encoded; those of collections end with a slash."""

    def __init__(self, node, user=ADA, password=None, key=None):
        """`key`: the account key, if it is not the login name."""
        self.node = node
        self.authorization = "Basic " + base64.b64encode(f"{user}:{password or PASSWORDS[user]}".encode()).decode()
        self.principal = f"/dav/principals/{key or user}/"
        self.calendars = f"/dav/calendars/{key or user}/"
        self.address_books = f"/dav/contacts/{key or user}/"
        self.calendar = self.calendars + "default/"
        self.contacts = self.address_books + "default/"

    def connect(self):
        return http.client.HTTPSConnection("127.0.0.1", self.node.port["https"], context=TLS, timeout=CLIENT_S)

    def request(self, method, path, body=None, headers=None, query=""):
        """Returns (status, headers, body).  A header field whose value is None is not sent."""
        fields = {"Authorization": self.authorization}
        if body is not None:
            fields["Content-Type"] = "application/xml; charset=utf-8"
        fields = {name: value for name, value in {**fields, **(headers or {})}.items() if value is not None}
        connection = self.connect()
        try:
            connection.request(method, urllib.parse.quote(path, safe="/@,") + (query and f"?{query}"),
                               body.encode() if isinstance(body, str) else body, fields)
            answer = connection.getresponse()
            return Answer(answer.status, answer.headers, answer.read())
        finally:
            connection.close()

    def put(self, path, body, headers=None, check=True):
        """Returns the answer, which must be a success unless `check` is false; likewise for get and delete."""
        kind = "text/vcard" if path.startswith("/dav/contacts/") else "text/calendar"
        answer = self.request("PUT", path, body, {"Content-Type": f"{kind}; charset=utf-8", **(headers or {})})
        return answer.expect(201, 204) if check else answer

    def get(self, path, headers=None, check=True):
        answer = self.request("GET", path, None, headers)
        return answer.expect(200) if check else answer

    def delete(self, path, headers=None, check=True):
        answer = self.request("DELETE", path, None, headers)
        return answer.expect(204) if check else answer

    def propfind(self, path, *names, depth=0):
        """Returns {path: Response}."""
        return self.request("PROPFIND", path, xml("D:propfind", prop(*names)), {"Depth": str(depth)}).responses()

    def report(self, path, root, content, depth=1):
        return self.request("REPORT", path, xml(root, content), {"Depth": str(depth)})

    def etags(self, collection):
        """Returns {name: ETag}, with the quotes."""
        return {response.name: response.text("D:getetag")
                for path, response in self.propfind(collection, "D:getetag", depth=1).items() if path != collection}

    def sync(self, collection, token=""):
        """Returns (changed, removed, token); None if the node does not accept the token."""
        content = f"<D:sync-token>{token}</D:sync-token><D:sync-level>1</D:sync-level>{prop('D:getetag')}"
        answer = self.report(collection, "D:sync-collection", content, depth=0)
        if answer.status == 403 and answer.condition() == "valid-sync-token":
            return None
        found = answer.responses().values()
        return Changes({one.name: one.text("D:getetag") for one in found if one.status == 200},
                       [one.name for one in found if one.status == 404],
                       answer.xml().findtext("D:sync-token", None, NAMESPACES))

    def query(self, collection, start, end, expand=False, kind="VEVENT"):
        """Returns {name: text} of what takes place between two times such as "20270101T000000Z"."""
        span = f'start="{start}" end="{end}"'
        data = f"<C:calendar-data><C:expand {span}/></C:calendar-data>" if expand else "C:calendar-data"
        content = (f'{prop("D:getetag", data)}<C:filter><C:comp-filter name="VCALENDAR"><C:comp-filter name="{kind}">'
                   f"<C:time-range {span}/></C:comp-filter></C:comp-filter></C:filter>")
        found = self.report(collection, "C:calendar-query", content).responses()
        return {response.name: response.text("C:calendar-data") for response in found.values()}

    def multiget(self, collection, *names):
        """Returns {name: text}; the text is None for what is missing."""
        root, data = (("A:addressbook-multiget", "A:address-data") if collection.startswith("/dav/contacts/")
                      else ("C:calendar-multiget", "C:calendar-data"))
        hrefs = "".join(f"<D:href>{urllib.parse.quote(collection + name)}</D:href>" for name in names)
        found = self.report(collection, root, prop("D:getetag", data) + hrefs).responses()
        return {response.name: response.text(data) for response in found.values()}

    def mkcalendar(self, name, properties=""):
        """Returns the path of the new calendar.  `properties`: XML."""
        body = xml("C:mkcalendar", f"<D:set><D:prop>{properties}</D:prop></D:set>") if properties else None
        self.request("MKCALENDAR", f"{self.calendars}{name}/", body).expect(201)
        return f"{self.calendars}{name}/"

    def mkaddressbook(self, name, properties=""):
        kind = "<D:resourcetype><D:collection/><A:addressbook/></D:resourcetype>"
        body = xml("D:mkcol", f"<D:set><D:prop>{kind}{properties}</D:prop></D:set>")
        self.request("MKCOL", f"{self.address_books}{name}/", body).expect(201)
        return f"{self.address_books}{name}/"

    def share(self, collection, address, access):
        """Returns the answer.  `access`: read, read-write or no-access."""
        sharee = f"<D:sharee><D:href>mailto:{address}</D:href><D:share-access><D:{access}/></D:share-access></D:sharee>"
        return self.request("POST", collection, xml("D:share-resource", sharee))

    def publish(self, calendar, suffix=""):
        """Returns the path of the link.  `suffix`: "-busy", or none."""
        self.request("POST", calendar, "", query=f"publish{suffix}").expect(204)
        return f"/published/{self.propfind(calendar, f'P:published{suffix}')[calendar].text(f'P:published{suffix}')}.ics"

    def fetch_link(self, path):
        return self.request("GET", path, None, {"Authorization": None})

    def collections(self):
        """Returns {path: display name} of the calendars, then the address books."""
        return {path: response.text("D:displayname")
                for home in (self.calendars, self.address_books)
                for path, response in self.propfind(home, "D:displayname", "D:resourcetype", depth=1).items()
                if {"calendar", "addressbook"} & set(response.names("D:resourcetype/*"))}


def content_lines(properties):
    """`x_marker="a"` gives "X-MARKER:a".  A value that begins with ";" has parameters, a list gives several lines,
    and None gives no line."""
    lines = []
    for name, values in properties.items():
        for value in values if isinstance(values, list) else [] if values is None else [values]:
            separator = "" if str(value).startswith(";") else ":"
            lines.append(f"{name.upper().rstrip('_').replace('_', '-')}{separator}{value}\r\n")
    return "".join(lines)


def event(uid, kind="VEVENT", **properties):
    """Returns an event as text; see content_lines.  Write `class_` for CLASS."""
    usual = {"uid": uid, "dtstamp": "20270101T000000Z", "dtstart": "20270104T090000Z", "dtend": "20270104T100000Z",
             "summary": uid}
    return ("BEGIN:VCALENDAR\r\nVERSION:2.0\r\nPRODID:-//Test//Test//EN\r\n"
            f"BEGIN:{kind}\r\n{content_lines({**usual, **properties})}END:{kind}\r\nEND:VCALENDAR\r\n")


def card(uid, **properties):
    usual = {"version": "3.0", "uid": uid, "fn": uid, "n": f"{uid};;;;"}
    return f"BEGIN:VCARD\r\n{content_lines({**usual, **properties})}END:VCARD\r\n"
