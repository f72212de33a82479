"""The web server of a mailing list, which takes one-click unsubscriptions (RFC 8058) on this machine."""

import http.server
import pathlib
import shutil
import tempfile
import threading

from support.ca import Authority

ALLOW = 'http {\n  allow_outbound = {"127.0.0.1"}\n}\n'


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


class ListServer(http.server.ThreadingHTTPServer):
    """`requests` has (path, header fields, body).  A node needs `env` to trust it, and ALLOW to reach it."""

    def __init__(self):
        super().__init__(("127.0.0.1", 0), Handler)
        self.folder = pathlib.Path(tempfile.mkdtemp(prefix="posthorn-list."))
        self.folder.chmod(0o755)  # the node runs as another user
        authority = Authority(self.folder)
        self.env = authority.env
        self.socket = authority.tls("localhost").wrap_socket(self.socket, server_side=True)
        self.url = f"https://localhost:{self.server_address[1]}"
        self.requests = []
        self.may_answer = threading.Event()
        self.may_answer.set()
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def __exit__(self, *_):
        self.may_answer.set()
        self.shutdown()
        self.server_close()
        shutil.rmtree(self.folder)
