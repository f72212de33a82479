"""An HTTPS receiver of webhooks on this machine, which verifies signatures as Standard Webhooks specifies."""

import base64
import contextlib
import hmac
import http.server
import itertools
import json
import threading

from nodes import until
from support.https_server import HttpsServer


class Post:
    def __init__(self, fields, body):
        self.fields, self.body, self.id = fields, body, fields["webhook-id"]
        self.json = json.loads(body.decode())
        self.type, self.data = self.json["type"], self.json["data"]

    def is_signed_by(self, secret):
        signed = f"{self.id}.{self.fields['webhook-timestamp']}.".encode() + self.body
        mac = hmac.digest(base64.b64decode(secret.removeprefix("whsec_")), signed, "sha256")
        return f"v1,{base64.b64encode(mac).decode()}" in self.fields["webhook-signature"].split(" ")


class Hook:
    """One URL.  `posts` has every request, whatever the answer was."""

    def __init__(self, url):
        self.url, self.posts = url, []
        self.status, self.fields = 204, {}
        self.may_answer = threading.Event()
        self.may_answer.set()

    def wait_for(self, n):
        """Returns post `n`, counted from 1."""
        until(lambda: f"{n} posts, but {len(self.posts)}", lambda: len(self.posts) >= n)
        return self.posts[n - 1]


class Handler(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        hook = self.server.hooks[self.path]
        status, fields = hook.status, hook.fields
        hook.posts.append(Post(self.headers, self.rfile.read(int(self.headers["Content-Length"]))))
        hook.may_answer.wait()
        self.send_response(status)
        for name, value in fields.items():
            self.send_header(name, value)
        self.end_headers()

    def handle(self):
        with contextlib.suppress(OSError):  # the node may have given up
            super().handle()

    def log_message(self, *_):
        pass


class Receiver(HttpsServer):
    SECRET = "Secret-Path"  # in every URL

    def __init__(self):
        super().__init__(Handler)
        self.hooks, self.numbers = {}, itertools.count()

    def hook(self):
        path = f"/{self.SECRET}/{next(self.numbers)}?Token=a,B"
        self.hooks[path] = Hook(self.origin + path)
        return self.hooks[path]

    def __exit__(self, *_):
        for hook in self.hooks.values():
            hook.may_answer.set()
        super().__exit__()
