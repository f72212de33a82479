"""A server of calendar feeds on loopback."""

import http.server

from support.https_server import HttpsServer


def feed(*events):
    """Joins events (support.dav.event) into one file."""
    blocks = "".join(text[text.index("BEGIN:VEVENT"):text.index("END:VCALENDAR")] for text in events)
    return f"BEGIN:VCALENDAR\r\nVERSION:2.0\r\nPRODID:-//Feed//EN\r\n{blocks}END:VCALENDAR\r\n".encode()


class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.server.requests.append(self.path)
        content = self.server.files.get(self.path)
        is_redirect = isinstance(content, str)
        self.send_response(302 if is_redirect else 200 if content else 404)
        self.send_header(*(("Location", content) if is_redirect else ("Content-Type", "text/calendar")))
        body = b"" if is_redirect else content or b""
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        pass


class FeedServer(HttpsServer):
    """`files` has, by path, the bytes of a feed or the URL to redirect to.  `requests` gets each path that is asked for."""

    def __init__(self):
        self.files, self.requests = {}, []
        super().__init__(Handler)
