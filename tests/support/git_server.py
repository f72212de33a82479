"""Serves a bare repository over HTTPS as forges do, with git's own http-backend."""

import base64
import http.server
import os
import pathlib
import subprocess
import tempfile
import threading

from support.ca import Authority

USER, TOKEN = "keeper", "t0ken:of/us"


def make_repository(path):
    subprocess.run(["git", "init", "--quiet", "--bare", path], check=True)
    subprocess.run(["git", "-C", path, "config", "http.receivepack", "true"], check=True)


# What GitHub, GitLab and Gitea have in common, or the strictest of them.
FORGE_RULES = """#!/bin/sh
while read -r old new ref
do if [ "$ref" = "$(git symbolic-ref HEAD)" ] && git rev-parse --quiet --verify HEAD >/dev/null
   then echo "the default branch is protected"; exit 1
   fi
done
if git cat-file --batch-all-objects --batch-check='%(objectsize)' | grep -q '.........'
then echo "a file exceeds the limit of 100 MB"; exit 1
fi
"""


def branches(path):
    return subprocess.check_output(["git", "-C", path, "for-each-ref", "--format=%(refname:short)"], text=True).split()


class GitServer:
    """`url` is the repository at `path`, for USER with TOKEN; clients must trust `env`.  As at a forge, the first branch that
    arrives becomes the default branch.  `before_push(body)` sees each push, and may return an HTTP status to refuse it."""

    has_default = False

    def before_push(self, body):
        return None

    def set_hook(self, script):
        hook = self.path / "hooks" / "pre-receive"
        hook.write_text(script)
        hook.chmod(0o755)

    def choose_default(self):
        if not self.has_default and (names := branches(self.path)):
            subprocess.run(["git", "-C", self.path, "symbolic-ref", "HEAD", f"refs/heads/{names[0]}"], check=True)
            self.has_default = True

    def __enter__(self):
        self.kept = tempfile.TemporaryDirectory(prefix="posthorn-git.")
        folder = pathlib.Path(self.kept.name)
        folder.chmod(0o755)  # the node runs as another user
        self.path = folder / "mail.git"
        make_repository(self.path)
        self.set_hook(FORGE_RULES)
        authority = Authority(folder)
        self.env = authority.env
        outer = self

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                outer.answer(self)

            do_POST = do_GET  # noqa: N815

            def log_message(self, *_):
                pass

        self.server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        self.server.daemon_threads = True
        self.server.socket = authority.tls("localhost").wrap_socket(self.server.socket, server_side=True)
        self.url = f"https://localhost:{self.server.server_port}/mail.git"
        threading.Thread(target=self.server.serve_forever, daemon=True).start()
        return self

    def __exit__(self, *_):
        self.server.shutdown()
        self.server.server_close()
        self.kept.cleanup()

    def answer(self, call):
        if call.headers.get("Authorization") != "Basic " + base64.b64encode(f"{USER}:{TOKEN}".encode()).decode():
            call.send_response(401)
            call.send_header("WWW-Authenticate", 'Basic realm="git"')
            call.send_header("Content-Length", "0")
            call.end_headers()
            return
        path, _, query = call.path.partition("?")
        request = read_body(call)
        if path.endswith("/git-receive-pack") and (status := self.before_push(request)):
            call.send_error(status)
            return
        env = {"GIT_PROJECT_ROOT": str(self.path.parent), "GIT_HTTP_EXPORT_ALL": "1", "PATH_INFO": path, "QUERY_STRING": query,
               "REQUEST_METHOD": call.command, "CONTENT_TYPE": call.headers.get("Content-Type", ""), "REMOTE_USER": USER}
        done = subprocess.run(["git", "http-backend"], input=request, capture_output=True, env=os.environ | env, check=True)
        self.choose_default()
        head, _, body = done.stdout.partition(b"\r\n\r\n")
        fields = dict(line.split(": ", 1) for line in head.decode().splitlines())
        call.send_response(int(fields.pop("Status", "200").split()[0]))
        for name, value in fields.items():
            call.send_header(name, value)
        call.send_header("Content-Length", str(len(body)))
        call.end_headers()
        call.wfile.write(body)


def read_body(call):
    if call.headers.get("Transfer-Encoding") != "chunked":
        return call.rfile.read(int(call.headers.get("Content-Length", 0)))
    body = b""
    while n := int(call.rfile.readline(), 16):
        body += call.rfile.read(n)
        call.rfile.readline()
    call.rfile.readline()
    return body
