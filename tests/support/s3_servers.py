"""S3-compatible servers on loopback: Garage, SeaweedFS, and a mock with fault injection."""

import base64
import contextlib
import dataclasses
import hashlib
import http.server
import json
import os
import pathlib
import re
import shutil
import subprocess
import tempfile
import threading
import unittest
import urllib.parse

from node import free_ports, release
from nodes import until

BUCKET = "backups"
START_S = 60
FROM_CONDA = pathlib.Path(__file__).resolve().parents[2] / "build-servers" / "bin"  # tests/prepare


class Server:
    """A program that serves BUCKET until the end of the block."""

    name = ""
    key = ("KEY", "secret/of+the=key")
    region = "us-east-1"
    ports_n = 1

    def __enter__(self):
        self.program = shutil.which(self.name, path=f"{FROM_CONDA}:{os.environ['PATH']}")
        if not self.program:
            why = "run tests/prepare" if shutil.which("micromamba") else "there is no micromamba to install it"
            raise unittest.SkipTest(f"needs {self.name}: {why}")
        with contextlib.ExitStack() as stack:
            self.folder = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="posthorn-s3.")))
            self.ports = free_ports(self.ports_n)
            stack.callback(release, self.ports)
            self.endpoint = f"http://127.0.0.1:{self.ports[0]}"
            log = stack.enter_context((self.folder / "log").open("w"))
            self.process = subprocess.Popen([self.program, *self.words()], stdin=subprocess.DEVNULL, stdout=log, stderr=log)
            stack.callback(self.process.wait)
            stack.callback(self.process.terminate)
            until(lambda: f"{self.name} serves: {(self.folder / 'log').read_text()[-2000:]}", self.has_bucket, START_S)
            self.stack = stack.pop_all()
        return self

    def __exit__(self, *of):
        self.stack.close()

    def words(self):
        """Returns the program's arguments."""
        raise NotImplementedError

    def request(self, method, path, *options, key=None):
        """Returns the body of the response, or None if the request fails."""
        signed = "--aws-sigv4", f"aws:amz:{self.region}:s3", "--user", ":".join(key or self.key)
        options += "--header", "x-amz-content-sha256: UNSIGNED-PAYLOAD"
        done = subprocess.run(["curl", "--silent", "--fail", *signed, "--request", method, *options, f"{self.endpoint}/{path}"],
                              capture_output=True, text=True, check=False)
        return done.stdout if done.returncode == 0 else None

    def names(self, prefix):
        """Returns the names of the first 1,000 files in BUCKET with that prefix."""
        return re.findall(r"<Key>(.*?)</Key>", self.request("GET", f"{BUCKET}?list-type=2&prefix={prefix}"))

    def has_bucket(self):
        """Creates the bucket, if the server is up."""
        return self.request("PUT", BUCKET) is not None


GARAGE = """
metadata_dir = "{folder}/meta"
data_dir = "{folder}/data"
db_engine = "sqlite"
replication_factor = 1
rpc_bind_addr = "127.0.0.1:{rpc}"
rpc_public_addr = "127.0.0.1:{rpc}"
rpc_secret = "{secret}"
[s3_api]
s3_region = "garage"
api_bind_addr = "127.0.0.1:{port}"
"""


class Garage(Server):
    name = "garage"
    key = ("GK" + "0123456789ab" * 2, "0123456789abcdef" * 4)
    region = "garage"
    ports_n = 2

    def words(self):
        text = GARAGE.format(folder=self.folder, port=self.ports[0], rpc=self.ports[1], secret=self.key[1])
        (self.folder / "garage.toml").write_text(text)
        (self.folder / "garage.toml").chmod(0o600)
        return "-c", self.folder / "garage.toml", "server"

    def tell(self, *words):
        return subprocess.run([self.program, "-c", self.folder / "garage.toml", *words], capture_output=True, text=True,
                              check=False)

    def has_bucket(self):
        node = self.tell("node", "id", "--quiet").stdout.partition("@")[0]
        if not node or self.tell("status").returncode != 0:
            return False
        for words in (("layout", "assign", "--zone", "here", "--capacity", "1G", node), ("layout", "apply", "--version", "1"),
                      ("key", "import", "--yes", *self.key), ("bucket", "create", BUCKET),
                      ("bucket", "allow", "--read", "--write", BUCKET, "--key", self.key[0])):
            done = self.tell(*words)
            if done.returncode != 0:
                raise AssertionError(f"garage {' '.join(words)}: {done.stderr}")
        return True


class SeaweedFs(Server):
    name = "weed"
    ports_n = 8
    others = {}  # name: key, of users who have only the rights of a bucket policy

    def words(self):
        who = {"name": "us", "credentials": [{"accessKey": self.key[0], "secretKey": self.key[1]}], "actions": ["Admin"]}
        others = [{"name": name, "credentials": [{"accessKey": key, "secretKey": secret}], "actions": []}
                  for name, (key, secret) in self.others.items()]
        (self.folder / "keys.json").write_text(json.dumps({"identities": [who, *others]}))
        kinds = ("s3.port", "s3.port.grpc", "master.port", "master.port.grpc", "volume.port", "volume.port.grpc", "filer.port",
                 "filer.port.grpc")
        return ("-logtostderr=true", "server", "-s3", "-s3.port.iceberg=0", "-ip=127.0.0.1", "-ip.bind=127.0.0.1",
                f"-dir={self.folder}", "-master.telemetry=false",
                f"-filer.localSocket={self.folder / 'filer.sock'}", f"-s3.config={self.folder / 'keys.json'}",
                "-master.volumeSizeLimitMB=100", *(f"-{kind}={port}" for kind, port in zip(kinds, self.ports, strict=True)))


@dataclasses.dataclass
class Response:
    status: int = 200
    body: str | bytes = b""
    headers: dict = dataclasses.field(default_factory=dict)
    breaks_off: bool = False


def error(status, code, message="so it is", more="", **headers):
    """S3's error document; `_` in the name of a header stands for `-`."""
    return Response(status, f"<Error><Code>{code}</Code><Message>{message}</Message>{more}</Error>",
                    {name.replace("_", "-"): value for name, value in headers.items()})


def document(root, content):
    return f'<?xml version="1.0" encoding="UTF-8"?>\n<{root} xmlns="http://s3.amazonaws.com/doc/2006-03-01/">{content}</{root}>'


class FaultyS3:
    """Keeps files in memory.  `fault(method, path, body)` may return a Response, (status, code), a body as a str, bytes to
    store instead of the body, or None; it may also block.  `headers` are those of the current request.  Like a bucket with
    Object Lock, it refuses an upload without Content-MD5.  A page of a listing has `page` files."""

    def __init__(self, fault=lambda *_: None):
        self.fault, self.files, self.asked, self.headers, self.page = fault, {}, [], None, 1000
        self.parts = []
        outer = self

        class Handler(http.server.BaseHTTPRequestHandler):
            protocol_version = "HTTP/1.1"

            def answer(self):
                outer.answer(self)

            do_GET = do_PUT = do_HEAD = do_DELETE = do_POST = answer  # noqa: N815

            def log_message(self, *_):
                pass

        self.server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        self.server.daemon_threads = True
        self.server.handle_error = lambda *_: None  # a client may time out and disconnect
        self.endpoint = f"http://127.0.0.1:{self.server.server_port}"

    def __enter__(self):
        threading.Thread(target=self.server.serve_forever, daemon=True).start()
        return self

    def __exit__(self, *_):
        self.server.shutdown()
        self.server.server_close()

    def answer(self, call):
        method, path = call.command, call.path
        body = call.rfile.read(int(call.headers.get("Content-Length", 0)))
        self.asked.append((method, path))
        self.headers = call.headers
        fault = self.fault(method, path, body)
        if isinstance(fault, tuple):
            fault = error(*fault)
        elif isinstance(fault, str):
            fault = Response(body=fault)
        self.say(call, fault if isinstance(fault, Response) else self.serve(method, path, body, fault))

    def serve(self, method, url, body, stored):
        path, _, query = url.partition("?")
        query = dict(urllib.parse.parse_qsl(query, keep_blank_values=True))
        if method == "PUT" and self.headers.get("Content-MD5") != base64.b64encode(hashlib.md5(body).digest()).decode():
            return error(400, "InvalidRequest", "Object Lock needs a correct Content-MD5")
        if "uploads" in query or "uploadId" in query:
            return self.serve_parts(method, path, query, body)
        if method == "PUT":
            self.files[path] = body if stored is None else stored
            return Response()
        if query:
            return Response(body=self.list(query["prefix"], query.get("continuation-token", "")))
        if path not in self.files:
            return error(404, "NoSuchKey")
        if method == "DELETE":
            del self.files[path]
            return Response(204)
        return self.give(self.files[path])

    def serve_parts(self, method, path, query, body):
        if method == "PUT":
            self.parts.append(body)
        elif method == "GET":
            return Response(body=document("ListMultipartUploadsResult", ""))
        elif "uploads" in query:
            return Response(body=document("InitiateMultipartUploadResult", "<UploadId>a&amp;b</UploadId>"))
        elif method == "POST" and query["uploadId"] == "a&b":
            self.files[path] = b"".join(self.parts)
            return Response(body=document("CompleteMultipartUploadResult", "").replace("\n", "\n    "))
        return Response()

    def list(self, prefix, token):
        """A continuation token is the last name of a page, prefixed with characters that XML and URLs both escape."""
        sizes = {path.removeprefix(f"/{BUCKET}/"): len(octets) for path, octets in self.files.items()}
        names = sorted(name for name in sizes if name.startswith(prefix) and name > token.removeprefix("<&+>"))
        content = f"<IsTruncated>{str(len(names) > self.page).lower()}</IsTruncated>"
        if len(names) > self.page:
            content += f"<NextContinuationToken>&lt;&amp;+&gt;{names[self.page - 1]}</NextContinuationToken>"
        content += "".join(f"<Contents><Key>{name}</Key><Size>{sizes[name]}</Size></Contents>" for name in names[:self.page])
        return document("ListBucketResult", content)

    def give(self, octets):
        """Aborts a long response halfway, unless the request is for the remainder."""
        begin = int(re.search(r"\d+", self.headers.get("Range", "0"))[0])
        etag = {"ETag": f'"{hashlib.md5(octets).hexdigest()}"'}
        return Response(206 if begin else 200, octets[begin:], etag, begin == 0 and len(octets) > 100000)

    def say(self, call, response):
        body = response.body.encode() if isinstance(response.body, str) else response.body
        call.send_response_only(response.status)
        for name, value in ({"Date": call.date_time_string(), "Content-Length": len(body)} | response.headers).items():
            call.send_header(name, str(value))
        call.end_headers()
        if call.command != "HEAD":
            call.wfile.write(body[:len(body) // 2] if response.breaks_off else body)
            call.close_connection |= response.breaks_off
