"""A JMAP client (RFC 8620) that logs in with a password."""

import base64
import json
import ssl
import urllib.request

from case import ADA, CLIENT_S, PASSWORDS
from nodes import Member

USING = [f"urn:ietf:params:jmap:{name}" for name in ("core", "mail", "submission", "vacationresponse", "quota")]


class Client:
    """A JMAP client for one user at one node."""

    def __init__(self, node, user=ADA, password=None, using=()):
        self.using = [*USING, *using]
        self.base = f"https://127.0.0.1:{node.port['https']}"
        self.basic = base64.b64encode(f"{user}:{password or PASSWORDS[user]}".encode()).decode()
        self.session = json.loads(self.fetch("/.well-known/jmap"))
        self.account = next(iter(self.session["accounts"]))

    def open(self, path, body=None, content="application/json"):
        request = urllib.request.Request(self.base + path, data=body, headers={
            "Authorization": f"Basic {self.basic}", "Content-Type": content})
        context = ssl._create_unverified_context()
        return urllib.request.urlopen(request, context=context, timeout=CLIENT_S)

    def fetch(self, *asked):
        with self.open(*asked) as answer:
            return answer.read()

    def calls(self, *calls):
        """Sends [[name, arguments], …]; returns the arguments of the responses."""
        calls = [[name, {"accountId": self.account, **arguments}, str(i)] for i, (name, arguments) in enumerate(calls)]
        answer = json.loads(self.fetch("/jmap/api", json.dumps({"using": self.using, "methodCalls": calls}).encode()))
        return [{**arguments, "error": arguments.get("type")} if name == "error" else arguments
                for name, arguments, _ in answer["methodResponses"]]

    def call(self, name, **arguments):
        return self.calls([name, arguments])[0]


def pages(client, kind, state, most):
    """Collects the responses of X/changes until there are no more."""
    while True:
        page = client.call(f"{kind}/changes", sinceState=state, maxChanges=most)
        yield page
        if not page["hasMoreChanges"]:
            return
        state = page["newState"]


def node_with_https(name):
    return Member(name, listeners=("https",))
