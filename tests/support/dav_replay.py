"""What the replays of clients that cannot run here share.  Like a client, a replay follows only paths that the node gave it."""

import urllib.parse

from support.dav import NAMESPACES, prop, xml
from support.dav_office import OfficeCase


def path_of(href):
    return urllib.parse.unquote(urllib.parse.urlsplit(href).path)


class ReplayCase(OfficeCase):
    headers = {}  # of every request

    def send(self, method, path, body=None, **headers):
        """Write `If_Match` for If-Match."""
        return self.dav.request(method, path, body,
                                self.headers | {name.replace("_", "-"): str(value) for name, value in headers.items()})

    def propfind(self, path, names, depth=0):
        """Returns {path: Response}.  `names` are separated by spaces."""
        return self.send("PROPFIND", path, xml("D:propfind", prop(*names.split())), Depth=depth).responses()

    def report(self, path, root, content, depth=1, attributes=""):
        return self.send("REPORT", path, xml(root, content, attributes), Depth=depth)

    def follow(self, response, name):
        return path_of(response.text(f"{name}/D:href"))

    def find_principal(self, path, names):
        """Begins without a login, as the clients do, and follows the redirect of RFC 6764 5."""
        body = xml("D:propfind", prop(*names.split()))
        answer = self.dav.request("PROPFIND", path, body, {"Authorization": None, "Depth": "0"})
        if answer.status in (301, 302, 307, 308):
            path = path_of(answer.headers["Location"])
            answer = self.dav.request("PROPFIND", path, body, {"Authorization": None, "Depth": "0"})
        self.assertRegex(answer.expect(401).headers["WWW-Authenticate"], r'^Basic realm=".+"')
        response, = self.propfind(path, names).values()
        return self.follow(response, "D:current-user-principal")

    def classes(self, path):
        """Returns the words of the DAV field in the answer to OPTIONS."""
        return set(",".join(self.send("OPTIONS", path).expect(200).headers.get_all("DAV")).replace(" ", "").split(","))

    def of_type(self, responses, kind):
        return {path: each for path, each in responses.items() if kind in each.names("D:resourcetype/*")}

    def privileges(self, response):
        return set(response.names("D:current-user-privilege-set/D:privilege/*"))

    def reports(self, response):
        return set(response.names("D:supported-report-set/D:supported-report/D:report/*"))

    def components(self, response):
        return [each.get("name") for each in response.all("C:supported-calendar-component-set/C:comp")]

    def sync(self, path, token, names):
        """Returns ({path: Response}, the new token)."""
        content = f"<D:sync-token>{token}</D:sync-token><D:sync-level>1</D:sync-level>{prop(*names.split())}"
        answer = self.report(path, "D:sync-collection", content, depth=0)
        return answer.responses(), answer.xml().findtext("D:sync-token", None, NAMESPACES)

    def multiget(self, collection, root, properties, paths):
        hrefs = "".join(f"<D:href>{urllib.parse.quote(path)}</D:href>" for path in paths)
        return self.report(collection, root, properties + hrefs, depth=0).responses()

    def events_in(self, calendar, names, condition, kind="VEVENT"):
        content = (f'{prop(*names.split())}<C:filter><C:comp-filter name="VCALENDAR"><C:comp-filter name="{kind}">{condition}'
                   "</C:comp-filter></C:comp-filter></C:filter>")
        return self.report(calendar, "C:calendar-query", content).responses()

    def upload(self, path, text, **conditions):
        """Returns the ETag.  Without a strong one, a client would download the resource again (RFC 4791 5.3.4)."""
        kind = "text/vcard" if text.startswith("BEGIN:VCARD") else "text/calendar"
        etag = self.send("PUT", path, text, Content_Type=f"{kind}; charset=utf-8",
                         **conditions).expect(201, 204).headers["ETag"]
        self.assertRegex(etag, r'^".+"$')
        return etag
