"""Offline mail, notifications and sessions in a real browser (see test_pages.py)."""

import json
import subprocess

from case import ADA, PASSWORDS, message
from nodes import Cluster, until
from support.https_server import ALLOW
from support.push_client import PushClient
from support.push_service import PushService
from support.web_session import Browser
from test_fidelity import BrowserCase
from test_mail import html, with_files
from test_pages import Flow, make, url_of


class Device(BrowserCase):
    def test_saved_mail_opens_offline_until_the_session_ends(self):
        node = self.enterContext(Cluster("north", make=make)).members[0]
        node.deliver(message("never opened", "Fetched ahead.\r\n"), message("deleted elsewhere"))
        with node.reading() as client:
            client.append("Archive", None, None, with_files())
            client.append("Archive", None, None, message("only listed"))

        def delete():
            node.do("STORE", "2", "+FLAGS", "(\\Deleted)")
            node.do("EXPUNGE", "2")

        Flow("device_offline", url_of(node, "mail/")).run(
            delete=delete, stop=node.stop, start=node.start, end=lambda: node.cli("logout", ADA))

    def test_an_open_page_outlasts_upgrades(self):
        node = self.enterContext(Cluster("north", make=make)).members[0]
        node.deliver(*[html(name, f"<p>The {name}</p>") for name in ("first", "second")])
        key, certificate = str(node.folder / "proxy.key"), str(node.folder / "proxy.pem")
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-noenc",
                        "-subj", "/CN=proxy", "-keyout", key, "-out", certificate], check=True, capture_output=True)
        Flow("upgrade", url_of(node), key=key, certificate=certificate).run()

    def test_new_mail_is_announced_while_the_page_is_closed(self):
        service = self.enterContext(PushService())
        cluster = self.enterContext(Cluster("north", make=lambda name: make(name, settings=ALLOW, serve_env=service.env)))
        node = cluster.members[0]
        node.deliver(message("old news"))
        endpoint = service.subscribe(PushClient(node, service, ADA).vapid_key)
        relayed = node.folder / "push-message"
        other = Browser(node)
        other.post("/api/login", {"user": ADA, "password": PASSWORDS[ADA]}, User_Agent="Mozilla/5.0 (Android) Firefox/140.0")

        Flow("device_push", url_of(node, "mail/"), endpoint=endpoint.url, keys=endpoint.keys, relayed=str(relayed)).run(
            deliver=lambda subject: node.deliver(message(subject)),
            relay=lambda n: relayed.write_text(json.dumps(endpoint.wait_for(int(n)))))
        until("the other session has ended", lambda: other.post("/api/me", {})[0] == 401)
