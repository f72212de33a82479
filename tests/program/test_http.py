"""HTTP with curl and Python's http.client, by HTTP/1.1 and HTTP/2, directly and through nginx: who sees what."""

import base64
import contextlib
import http.client
import json
import pathlib
import re
import smtplib
import socket
import ssl
import subprocess
import unittest

from case import ADA, CLIENT_S, PASSWORDS, NodeCase, message, needs, run_client, running
from node import free_ports
from nodes import until

PYTHON = "/usr/bin/python3"  # Debian's, which has Debian's modules
PARSE = """
import sys
from prometheus_client.parser import text_string_to_metric_families
print(sum(len(family.samples) for family in text_string_to_metric_families(sys.stdin.read())))
"""
MANUAL = (pathlib.Path(__file__).resolve().parents[2] / "docs" / "install.md").read_text()
NGINX = """
daemon off;
master_process off;
pid {folder}/nginx.pid;
error_log stderr;
events {{}}
http {{
    access_log off;
    client_body_temp_path {folder}/body;
    proxy_temp_path {folder}/proxy;
    fastcgi_temp_path {folder}/fastcgi;
    uwsgi_temp_path {folder}/uwsgi;
    scgi_temp_path {folder}/scgi;
    server {{
        listen 127.0.0.1:{port};
        {location}
    }}
}}
"""


def answers(port, path):
    """Returns the status of a page, or None if no server answers."""
    client = http.client.HTTPConnection("127.0.0.1", port, timeout=CLIENT_S)
    try:
        client.request("GET", path)
        return client.getresponse().status
    except OSError:
        return None
    finally:
        client.close()


def has_parser():
    return subprocess.run([PYTHON, "-c", "import prometheus_client"], capture_output=True, check=False).returncode == 0


class Http(NodeCase):
    listeners = ("http", "https")

    def curl(self, kind, path, *words):
        """Returns the response's status, header fields and text."""
        host = f"node.{self.node.domain}"
        port = self.node.port[kind]
        said = run_client("curl", "--silent", "--show-error", "--include", "--cacert", self.node.data / "certificate.pem",
                          "--resolve", f"{host}:{port}:127.0.0.1", *words, f"{kind}://{host}:{port}{path}").decode()
        head, _, text = said.partition("\r\n\r\n")
        first, *fields = head.split("\r\n")
        return first, dict(field.lower().split(": ", 1) for field in fields), text

    def metrics(self):
        """{'name{label="value"}': number}"""
        lines = self.curl("http", "/metrics")[2].splitlines()
        return {name: int(number) for name, number in (line.rsplit(" ", 1) for line in lines if line[0] != "#")}

    def test_a_malformed_body_is_refused_while_the_page_is_being_made(self):
        for path in "/health", "/metrics":
            with socket.create_connection(("127.0.0.1", self.node.port["http"]), CLIENT_S) as client:
                client.sendall(f"GET {path} HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\nx\r\n".encode())
                self.assertEqual(client.recv(12), b"HTTP/1.1 400")
            self.assertEqual(answers(self.node.port["http"], path), 200)

    def test_health_answers_by_both_http_versions(self):
        for version, status in ("--http1.1", "HTTP/1.1 200 OK"), ("--http2", "HTTP/2 200 "):
            first, fields, text = self.curl("https", "/health", version)
            self.assertEqual((first, text), (status, "this node accepts and serves mail\n"))
            self.assertIn("default-src 'self'", fields["content-security-policy"])
            self.assertEqual(fields["x-content-type-options"], "nosniff")
            self.assertIn("max-age=", fields["strict-transport-security"])
        first, fields, _ = self.curl("http", "/health", "--http2-prior-knowledge")
        self.assertEqual(first, "HTTP/2 200 ")
        self.assertNotIn("strict-transport-security", fields)

    def test_one_connection_is_used_again(self):
        trust = ssl.create_default_context(cafile=self.node.data / "certificate.pem")
        trust.check_hostname = False
        client = http.client.HTTPSConnection("127.0.0.1", self.node.port["https"], context=trust, timeout=CLIENT_S)
        client.connect()
        first = client.sock
        for method, path, status in (("GET", "/health", 200), ("HEAD", "/health", 200), ("GET", "/nowhere", 404),
                                     ("POST", "/health", 405)):
            client.request(method, path)
            answer = client.getresponse()
            self.assertEqual(answer.status, status)
            self.assertEqual(answer.read() == b"", method == "HEAD")
            self.assertIs(client.sock, first)
        client.close()

    def test_other_services_are_not_taken_for_this_one(self):
        """A browser may be directed to another protocol's port, or a mail client to the HTTPS port (ALPN)."""
        trust = ssl.create_default_context(cafile=self.node.data / "certificate.pem")
        trust.check_hostname = False
        trust.set_alpn_protocols(["imap"])
        with self.assertRaisesRegex(ssl.SSLError, "(?i)no.application.protocol"):
            http.client.HTTPSConnection("127.0.0.1", self.node.port["https"], context=trust, timeout=CLIENT_S).connect()

    def test_others_are_sent_to_https(self):
        elsewhere = "--header", "X-Forwarded-For: 192.0.2.1"
        first, _, text = self.curl("http", "/metrics?a=b", *elsewhere)  # this node's https is for this machine only
        self.assertEqual(first, "HTTP/1.1 403 Forbidden")
        self.assertIn("HTTPS", text)
        self.assertEqual(self.curl("http", "/health", *elsewhere)[0], "HTTP/1.1 200 OK")
        first, _, text = self.curl("https", "/metrics", *elsewhere)
        self.assertEqual(first.split()[1], "403")
        self.assertIn("metrics", text)

    def test_metrics_count(self):
        before = self.metrics()
        self.deliver(message("counted"))
        with smtplib.SMTP("127.0.0.1", self.node.port["smtp"], local_hostname="client.example") as client:
            client.ehlo()
            client.mail("sender@example.net")
            self.assertEqual(client.rcpt("nobody@example.org")[0], 550)
            after = self.metrics()
        for name, more in (('posthorn_messages_received_total{protocol="lmtp"}', 1),
                           ('posthorn_messages_refused_total{protocol="smtp"}', 1),
                           ('posthorn_connections{protocol="smtp"}', 1), ("posthorn_users", 0)):
            self.assertEqual(after[name] - before[name], more, name)
        self.assertEqual(after["posthorn_users"], len(self.users))
        self.assertGreater(after["posthorn_disk_free_bytes"], 0)
        self.assertEqual(after["posthorn_store_writable"], 1)

    @unittest.skipUnless(has_parser(), "python3-prometheus-client is not installed")
    def test_prometheus_reads_them(self):
        text = self.curl("http", "/metrics")[2]
        samples = run_client(PYTHON, "-c", PARSE, given=text.encode())
        self.assertEqual(int(samples), len(self.metrics()))

    @contextlib.contextmanager
    def nginx(self, seen, proto):
        """Runs nginx as the manual configures it, for a client with that address and scheme; yields its port."""
        port, = free_ports(1)
        location = re.search(r"location / \{.*?\}", MANUAL, re.DOTALL)[0].replace("8080", str(self.node.port["http"]))
        location = location.replace("$proxy_add_x_forwarded_for", seen).replace("$scheme", proto)
        conf = self.node.folder / "nginx.conf"
        conf.write_text(NGINX.format(folder=self.node.folder, port=port, location=location))
        with running("nginx", "-c", conf, "-p", self.node.folder, stderr=subprocess.DEVNULL):
            until("nginx passes requests on", lambda: answers(port, "/health") == 200)
            yield port

    @needs("nginx")
    def test_metrics_behind_nginx_are_refused_to_remote_clients(self):
        for seen, proto, status in ("$remote_addr", "http", 200), ("192.0.2.7", "https", 403), ("192.0.2.7", "http", 403):
            with self.nginx(seen, proto) as port:
                self.assertEqual(answers(port, "/metrics"), status)

    @needs("nginx")
    def test_a_large_attachment_passes_nginx(self):
        curl = "curl", "--silent", "--show-error", "--fail", "--user", f"{ADA}:{PASSWORDS[ADA]}"
        with self.nginx("192.0.2.7", "https") as port:
            account, = json.loads(run_client(*curl, f"http://127.0.0.1:{port}/.well-known/jmap"))["accounts"]
            upload = f"http://127.0.0.1:{port}/jmap/upload/{account}/"
            said = run_client(*curl, "--data-binary", "@-", upload, given=bytes(2 << 20))
            chunked = run_client(*curl, "--header", "Transfer-Encoding: chunked", "--data-binary", "@-", upload,
                                 given=bytes(2 << 20))
        self.assertEqual([json.loads(each)["size"] for each in (said, chunked)], [2 << 20] * 2)

    @needs("nginx")
    def test_a_response_that_breaks_off_does_not_look_complete_behind_nginx(self):
        basic = base64.b64encode(f"{ADA}:{PASSWORDS[ADA]}".encode()).decode()
        with (self.nginx("192.0.2.7", "https") as port,
              contextlib.closing(http.client.HTTPConnection("127.0.0.1", port, timeout=CLIENT_S)) as client):
            client.request("GET", "/jmap/events?types=*&closeafter=no&ping=0", headers={"Authorization": f"Basic {basic}"})
            response = client.getresponse()  # of unknown length, like an export
            self.assertEqual(response.status, 200)
            self.node.kill()
            self.addCleanup(self.node.start)
            self.assertRaises(http.client.IncompleteRead, response.read)
