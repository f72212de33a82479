"""Debian's `pebble`, an ACME server for tests, and a DNS that leads all names to this machine.

    with AcmeServer(folder, http_port=node.port["http"]) as acme:
        acme.url, acme.authority …
"""

import contextlib
import http.server
import json
import os
import shutil
import ssl
import subprocess
import threading
import urllib.request

from authority import Authority
from node import free_ports, release
from nodes import until

PROGRAMS = ("pebble", "pebble-challtestsrv")


def is_here():
    return all(shutil.which(program) for program in PROGRAMS)


class AcmeServer:
    def __init__(self, folder, http_port=1, tls_port=1, lifetime_s=90 * 24 * 3600):
        """In a folder that all may read: the node is another user.  It looks for proofs at these ports."""
        self.folder = folder
        self.ports = free_ports(4)
        port, managing, self.dns, self.dns_managing = self.ports
        self.url = f"https://localhost:{port}/dir"
        authority = Authority(folder)
        self.authority = authority.ca
        certificate, key = self.certificate = authority.certify("localhost")
        self.conf = folder / "pebble.json"
        self.conf.write_text(json.dumps({"pebble": {
            "listenAddress": f"127.0.0.1:{port}", "managementListenAddress": f"127.0.0.1:{managing}",
            "certificate": str(certificate), "privateKey": str(key), "httpPort": http_port, "tlsPort": tls_port,
            "certificateValidityPeriod": lifetime_s}}))
        self.log = folder / "pebble.log"

    def start(self, stack, *words):
        with open(self.log, "ab") as log:
            # It refuses good nonces now and then, and knows no names after a while: both have to be coped with.
            env = os.environ | {"PEBBLE_VA_NOSLEEP": "1", "PEBBLE_WFE_NONCEREJECT": "20", "PEBBLE_AUTHZREUSE": "0"}
            process = subprocess.Popen(words, stdout=log, stderr=log, env=env)
        stack.callback(process.wait)
        stack.callback(process.terminate)

    def said(self, text):
        return self.log.read_text(errors="replace").count(text)

    def __enter__(self):
        with contextlib.ExitStack() as stack:
            stack.callback(release, self.ports)
            self.start(stack, "pebble-challtestsrv", "-dns01", f"127.0.0.1:{self.dns}", "-management",
                       f"127.0.0.1:{self.dns_managing}", "-defaultIPv6", "", "-http01", "", "-https01", "", "-tlsalpn01", "")
            self.start(stack, "pebble", "-strict", "-config", str(self.conf), "-dnsserver", f"127.0.0.1:{self.dns}")
            until("the ACME server listens", lambda: self.said("Listening on") >= 1)
            self.ends = stack.pop_all()
        return self

    def __exit__(self, *of):
        self.ends.__exit__(*of)


class RenewalInfo:
    """Stands before an AcmeServer, and says when to renew (ARI, RFC 9773), which Debian's pebble does not."""

    def __init__(self, acme):
        self.acme = acme
        self.window = None  # (start, end), as in RFC 3339
        self.asked = []  # for which certificates

    def answer(self, path):
        if path == "/dir":
            trust = ssl.create_default_context(cafile=self.acme.authority)
            with urllib.request.urlopen(self.acme.url, context=trust) as directory:
                return json.load(directory) | {"renewalInfo": f"{self.url.removesuffix('/dir')}/renewal"}
        self.asked.append(path.removeprefix("/renewal/"))
        return {"suggestedWindow": {"start": self.window[0], "end": self.window[1]}}

    def __enter__(self):
        front = self

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                text = json.dumps(front.answer(self.path)).encode()
                self.send_response(200)
                self.send_header("Content-Length", str(len(text)))
                self.send_header("Retry-After", "3600")
                self.end_headers()
                self.wfile.write(text)

            def log_message(self, *words):
                pass

        self.server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(*self.acme.certificate)
        self.server.socket = context.wrap_socket(self.server.socket, server_side=True)
        self.url = f"https://localhost:{self.server.server_port}/dir"
        threading.Thread(target=self.server.serve_forever, daemon=True).start()
        return self

    def __exit__(self, *of):
        self.server.shutdown()
        self.server.server_close()
