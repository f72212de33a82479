"""The web server of a mailing list, which takes one-click unsubscriptions (RFC 8058) on this machine."""

import http.server
import threading

from support.https_server import HttpsServer


class Handler(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        """The path begins with the status to answer with: /202/anything."""
        server = self.server
        server.requests.append((self.path, dict(self.headers), self.rfile.read(int(self.headers["Content-Length"]))))
        server.may_answer.wait()
        self.send_response(int(self.path.split("/")[1]))
        self.send_header("Location", "/200/redirected")
        self.send_header("Set-Cookie", "visitor=1")
        self.end_headers()
        self.wfile.write(b"<p>Goodbye.</p>")

    def log_message(self, *_):
        pass


class ListServer(HttpsServer):
    """`requests` has (path, header fields, body)."""

    def __init__(self):
        super().__init__(Handler)
        self.requests = []
        self.may_answer = threading.Event()
        self.may_answer.set()

    def __exit__(self, *_):
        self.may_answer.set()
        super().__exit__()
