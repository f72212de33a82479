"""A Roundcube instance for one user, and an HTTP client that acts as the browser."""

import contextlib
import html
import json
import pathlib
import re
import urllib.parse
import urllib.request

from case import CLIENT_S, running
from node import free_ports, release
from nodes import until

SITE = pathlib.Path("/var/lib/roundcube/public_html")
SETTINGS = pathlib.Path("/etc/roundcube")
CONFIG = """\
<?php
$config = array_fill_keys(['log_dir', 'temp_dir'], '{folder}');
$config['db_dsnw'] = 'sqlite:///{folder}/roundcube.db';
$config['imap_host'] = '{imap}';
$config['smtp_host'] = '{submission}';
$config['smtp_auth_type'] = 'PLAIN';  // docs/reference/users.md
$config['des_key'] = 'twenty-four characters!!';
$config['plugins'] = [{plugins}];
$config['managesieve_host'] = '127.0.0.1:{sieve}';
$config['create_default_folders'] = true;
$config['imap_cache'] = $config['messages_cache'] = 'db';
"""
ROW = re.compile(r"add_message_row\((\d+),(\{.*?\}),(\{.*?\}|\[\]),(?:true|false)\)")


@contextlib.contextmanager
def served(folder, settings, env=None):
    """Serves Roundcube with these settings (PHP source); provides the browser."""
    for name in ("defaults.inc.php", "mimetypes.php"):
        (folder / name).symlink_to(SETTINGS / name)
    (folder / "config.inc.php").write_text(settings)
    ports = free_ports(1)
    try:
        with (folder / "requests").open("w") as log, running(
                "php", "-S", f"127.0.0.1:{ports[0]}", "-t", SITE, stderr=log,
                env={"ROUNDCUBE_CONFIG_DIR": folder, "PATH": "/usr/bin:/bin"} | (env or {})):
            until("it is served", lambda: "started" in (folder / "requests").read_text())
            yield Browser(ports[0])
    finally:
        release(ports)


class Browser:
    def __init__(self, port):
        self.address = f"http://127.0.0.1:{port}/"
        self.opener = urllib.request.build_opener(urllib.request.HTTPCookieProcessor(), urllib.request.ProxyHandler({}))
        self.token = ""

    def open(self, query, form=None):
        """Returns the text of a page; posts the form if one is given."""
        data = urllib.parse.urlencode({"_token": self.token} | form).encode() if form is not None else None
        request = urllib.request.Request(self.address + "?" + urllib.parse.urlencode(query), data,
                                         {"X-Roundcube-Request": self.token})
        with self.opener.open(request, timeout=CLIENT_S) as page:
            text = page.read().decode(errors="replace")
        if found := re.search(r'"request_token":"(\w+)"', text):
            self.token = found[1]
        return text

    def log_in(self, user, password):
        self.open({"_task": "login"})
        return self.open({"_task": "login"}, {"_task": "login", "_action": "login", "_user": user, "_pass": password})

    def ask(self, action, form=None, **query):
        """Sends a request as the page's script does; returns (rows as [(uid, columns, flags)], the whole response)."""
        query = {f"_{name}": value for name, value in query.items()}
        answer = json.loads(self.open({"_task": "mail", "_action": action, "_remote": 1} | query, form))
        rows = [(uid, json.loads(columns), json.loads(flags)) for uid, columns, flags in ROW.findall(answer["exec"])]
        return rows, answer

    def set_list_options(self, **options):
        """Sets `sort` or `threads`.  Roundcube takes them as a preference since its fix for cross-site requests, and with
        the request for a list before that; each release ignores the other way."""
        fields = {f"_value[{name}]": value for name, value in options.items()}
        self.ask("save-pref", {"_name": "list_params"} | fields)
        self.ask("list", **options)

    def subjects(self, action, form=None, **query):
        return [html.unescape(columns["subject"]) for _, columns, _ in self.ask(action, form, **query)[0]]
