"""A JMAP client that subscribes at the mock push service, with a password or in a browser session."""

import base64
import json

from support.web_session import COOKIE, Browser

CORE, MAIL, VAPID = (f"urn:ietf:params:jmap:{name}" for name in ("core", "mail", "webpush-vapid"))


class PushClient:
    def __init__(self, node, service, user, password=None, in_browser=False):
        self.browser, self.service, self.authorization = Browser(node), service, None
        password = password or node.users[user]
        if in_browser:
            assert self.browser.post("/api/login", {"user": user, "password": password, "remember": True})[0] == 200
        else:
            self.authorization = f"Basic {base64.b64encode(f'{user}:{password}'.encode()).decode()}"
        self.session = self.fetch_session()
        self.account = self.session["primaryAccounts"][MAIL]

    def fetch_session(self):
        fields = {"Authorization": self.authorization} if self.authorization else {"Cookie": f"{COOKIE}={self.browser.cookie}"}
        connection = self.browser.connect()
        try:
            connection.request("GET", "/.well-known/jmap", headers=fields)
            return json.load(connection.getresponse())
        finally:
            connection.close()

    @property
    def vapid_key(self):
        return self.session["capabilities"][VAPID]["applicationServerKey"]

    def call(self, name, **arguments):
        request = {"using": [CORE, MAIL], "methodCalls": [[name, arguments, "0"]]}
        status, response = self.browser.post("/jmap/api", request, Authorization=self.authorization)
        assert status == 200, response
        return response["methodResponses"][0][1]

    def create(self, **properties):
        """Returns the created object, or the SetError."""
        response = self.call("PushSubscription/set", create={"new": {"deviceClientId": "a device", **properties}})
        return (response["created"] or response["notCreated"])["new"]

    def update(self, subscription, **patch):
        response = self.call("PushSubscription/set", update={subscription: patch})
        return (response["updated"] or response["notUpdated"])[subscription]

    def ids(self):
        return [each["id"] for each in self.call("PushSubscription/get")["list"]]

    def subscribe(self, types=("EmailDelivery",), encrypted=True, **properties):
        """Returns the endpoint of a verified subscription, with its `id`, and without the PushVerification."""
        endpoint = self.service.subscribe(self.vapid_key, encrypted)
        endpoint.id = self.create(url=endpoint.url, keys=endpoint.keys, types=types, **properties)["id"]
        assert self.update(endpoint.id, verificationCode=endpoint.wait_for(1)["verificationCode"]) is None
        endpoint.messages.clear()
        endpoint.attempts = 0
        return endpoint

    def state(self):
        return self.call("Email/get", accountId=self.account, ids=[])["state"]

    def await_state(self, endpoint):
        """Waits until a subscription to "Email" has been told of the current state."""
        n, state = 1, self.state()
        while endpoint.wait_for(n)["changed"][self.account].get("Email") != state:
            n += 1
