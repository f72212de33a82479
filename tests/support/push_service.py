"""A push service on this machine (RFC 8030 5), which checks VAPID tokens (RFC 8292 4.2) and decrypts like a browser."""

import base64
import contextlib
import http.server
import itertools
import json
import pathlib
import re
import subprocess
import threading
import time

from nodes import until
from support.https_server import HttpsServer


class Endpoint:
    """One subscription at the service.  `messages` has the payloads that it accepted, or that it holds while it is silent."""

    def __init__(self, service, url, vapid_key, keys):
        self.service, self.url, self.vapid_key, self.secrets = service, url, vapid_key, keys
        self.keys = keys and {"p256dh": keys["p256dh"], "auth": keys["auth"]}
        self.messages, self.fields = [], []
        self.statuses = []  # of the next responses; then 201
        self.attempts = 0
        self.may_answer = threading.Event()
        self.may_answer.set()

    def wait_for(self, n):
        """Returns message `n`, counted from 1."""
        until(lambda: f"{n} push messages: {self.messages}, {self.service.faults}", lambda: len(self.messages) >= n)
        return self.messages[n - 1]

    def read(self, fields, body):
        token, key = re.fullmatch(r"vapid t=(\S+), ?k=(\S+)", fields["Authorization"]).groups()
        claims = self.service.compute("verify", token=token, key=key)
        assert key == self.vapid_key and claims["aud"] == self.service.origin, (key, claims)
        assert 0 < claims["exp"] - self.service.now() <= 86400 and claims["sub"].startswith(("https:", "mailto:")), claims
        assert fields["TTL"].isdigit() and fields["Urgency"] in ("very-low", "low", "normal", "high"), fields
        assert re.fullmatch(r"[\w-]{0,32}", fields.get("Topic", "")) and len(body) <= 4096, fields
        assert fields["Content-Type"] == "application/json", fields
        assert fields["Content-Encoding"] == (self.keys and "aes128gcm"), fields
        if self.keys:
            body = self.service.compute("decrypt", body=base64.urlsafe_b64encode(body).decode(), **self.secrets)
        return json.loads(body)


class Handler(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        endpoint = self.server.endpoints[self.path]
        payload = endpoint.read(self.headers, self.rfile.read(int(self.headers["Content-Length"])))
        status = endpoint.statuses.pop(0) if endpoint.statuses else 201
        endpoint.attempts += 1
        if status == 201:
            endpoint.fields.append(self.headers)
            endpoint.messages.append(payload)
        endpoint.may_answer.wait()
        with contextlib.suppress(OSError):  # the node may have given up
            self.send_response(status)
            self.send_header("Location", self.path)
            self.end_headers()

    def handle(self):
        try:
            super().handle()
        except (AssertionError, AttributeError, KeyError, TypeError) as error:
            self.server.faults.append(repr(error))

    def log_message(self, *_):
        pass


class PushService(HttpsServer):
    """Leaving the context fails if a request broke an RFC."""

    def __init__(self):
        super().__init__(Handler)
        self.endpoints, self.faults = {}, []
        self.now = time.time
        self.numbers, self.lock = itertools.count(), threading.Lock()
        self.crypto = subprocess.Popen(["node", pathlib.Path(__file__).with_name("push_crypto.mjs")], text=True,
                                       stdin=subprocess.PIPE, stdout=subprocess.PIPE)

    def compute(self, operation, **given):
        with self.lock:
            print(json.dumps({"operation": operation, **given}), file=self.crypto.stdin, flush=True)
            answer = json.loads(self.crypto.stdout.readline())
        assert "error" not in answer, answer
        return answer["result"]

    def subscribe(self, vapid_key, encrypted=True):
        path = f"/secret-path/{next(self.numbers)}"
        self.endpoints[path] = Endpoint(self, self.origin + path, vapid_key, self.compute("keys") if encrypted else None)
        return self.endpoints[path]

    def __exit__(self, *_):
        for endpoint in self.endpoints.values():
            endpoint.may_answer.set()
        super().__exit__()
        with self.lock:
            self.crypto.communicate()
        assert not self.faults, self.faults
