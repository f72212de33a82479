"""JMAP push subscriptions (RFC 8620 7.2) at one node, with a mock push service."""

import datetime
import time
import unittest

from case import BOB, message, needs
from nodes import Cluster, ClusterCase, Member, until
from support.https_server import ALLOW
from support.push_client import PushClient
from support.push_service import PushService


def in_days(days):
    return time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(time.time() + days * 86400))


def days_until(date):
    return round((datetime.datetime.fromisoformat(date).timestamp() - time.time()) / 86400)


@needs("node")
class Push(ClusterCase):
    @classmethod
    def setUpClass(cls):
        cls.service = cls.enterClassContext(PushService())
        cls.cluster = cls.enterClassContext(Cluster("north", make=lambda name: Member(
            name, listeners=("https",), settings=ALLOW, serve_env=cls.service.env)))
        cls.node = cls.cluster.members[0]

    def client(self, **more):
        return PushClient(self.node, self.service, self.user, **more)

    def deliver(self, subject, user=None):
        self.node.deliver(message(subject), user=user or self.user)

    def test_nothing_is_pushed_before_the_verification(self):
        client = self.client()
        endpoint, witness = self.service.subscribe(client.vapid_key), client.subscribe(encrypted=False)
        made = client.create(url=endpoint.url, keys=endpoint.keys, expires=in_days(90))
        self.assertEqual(days_until(made["expires"]), 30)
        verification = endpoint.wait_for(1)
        self.assertEqual((verification["@type"], verification["pushSubscriptionId"]), ("PushVerification", made["id"]))
        self.assertEqual(client.call("PushSubscription/get", ids=[made["id"], "none"]), {"notFound": ["none"], "list": [
            {**made, "deviceClientId": "a device", "verificationCode": None, "types": None}]})
        self.assertEqual(client.call("PushSubscription/get", properties=["url"])["type"], "forbidden")
        self.assertEqual(client.update(made["id"], verificationCode="guess")["properties"], ["verificationCode"])
        self.assertEqual(set(made), {"id", "expires", "verificationCode", "types"})
        self.assertIsNone(client.update(made["id"], **made, deviceClientId="a device", url=endpoint.url, keys=endpoint.keys))
        self.assertEqual(client.update(made["id"], url=witness.url)["properties"], ["url"])
        self.deliver("too early")
        self.assertEqual(set(witness.wait_for(1)["changed"][client.account]), {"EmailDelivery"})

        self.assertIsNone(client.update(made["id"], verificationCode=verification["verificationCode"], expires=in_days(3)))
        self.assertEqual(days_until(client.update(made["id"], expires=None)["expires"]), 30)
        self.deliver("in time")
        change = endpoint.wait_for(2)
        self.assertEqual((change["@type"], change["changed"][client.account]["Email"]), ("StateChange", client.state()))
        self.assertEqual(endpoint.fields[1]["Urgency"], "high")
        self.assertEqual(client.call("PushSubscription/set", destroy=[made["id"]])["destroyed"], [made["id"]])
        self.assertEqual(client.ids(), [witness.id])
        self.assertNotIn("secret-path", self.node.log())

    def test_a_session_does_not_bound_the_expiry_that_is_shown(self):
        client, late = self.client(in_browser=True), in_days(90)
        endpoint = client.subscribe()
        self.assertIsNone(client.call("PushSubscription/get")["list"][0]["expires"])
        self.assertIsNone(client.update(endpoint.id, expires=late))
        self.assertEqual(client.call("PushSubscription/get")["list"][0]["expires"], late)

    def test_junk_and_own_actions_announce_nothing(self):
        self.deliver("before")
        self.node.cli("sieve", "put", self.user, "rules", given="""require ["fileinto", "imap4flags"];
            if header :is "subject" "spam" { fileinto "Junk"; } elsif header :is "subject" "boring" { addflag "\\\\Seen"; }""")
        self.node.cli("sieve", "activate", self.user, "rules")
        client = self.client()
        endpoint = client.subscribe(types=["Email", "EmailDelivery"])
        self.deliver("spam")
        self.deliver("boring")
        with self.node.reading(self.user) as imap:
            imap.append("INBOX", None, None, message("appended"))
        self.node.do("COPY", "1", "Archive", user=self.user)
        self.node.do("MOVE", "1", "INBOX", user=self.user, mailbox="Junk")
        client.await_state(endpoint)
        self.assertNotIn("EmailDelivery", str(endpoint.messages))
        self.deliver("news")
        client.await_state(endpoint)
        self.assertIn("EmailDelivery", endpoint.messages[-1]["changed"][client.account])

    def test_invalid_subscriptions_are_refused(self):
        client = self.client()
        good = self.service.subscribe(client.vapid_key)
        for name, value in (("url", good.url.replace("https", "http")), ("url", good.url.replace("//", "//ada:x@")),
                            ("url", good.url.replace("localhost", "[::1]")), ("url", good.url + "\r\nX: y"), ("url", None),
                            ("keys", {"p256dh": "B" + "A" * 86, "auth": good.keys["auth"]}), ("keys", {"auth": "x"}),
                            ("deviceClientId", 7), ("expires", in_days(-1)), ("expires", "soon"), ("types", "Email"),
                            ("verificationCode", "mine"), ("id", "mine")):
            with self.subTest(name=name, value=value):
                error = client.create(**{"url": good.url, "keys": good.keys, name: value})
                self.assertEqual((error["type"], error["properties"]), ("invalidProperties", [name]))
        self.assertEqual((client.ids(), good.attempts), ([], 0))

    def test_subscriptions_and_their_creation_are_limited(self):
        client = self.client()
        url = self.service.subscribe(client.vapid_key, encrypted=False).url
        many = {f"n{i}": {"deviceClientId": "a device", "url": url} for i in range(21)}
        refusals = []
        while "rateLimit" not in refusals:  # the count may start anew with the hour
            self.assertLess(len(refusals), 8)
            response = client.call("PushSubscription/set", create=many, destroy=[f"#{key}" for key in many])
            refusals += [error["type"] for error in response["notCreated"].values()]
        self.assertEqual(refusals[0], "overQuota")

    def test_the_status_decides_between_end_and_retry(self):
        client = self.client()
        missing, gone, busy, moved = endpoints = [client.subscribe() for _ in range(4)]
        missing.statuses, gone.statuses, busy.statuses, moved.statuses = [404], [410], [503], [307]
        self.deliver("first")
        busy.wait_for(1)
        until("two subscriptions have ended", lambda: set(client.ids()) == {busy.id, moved.id} and moved.attempts)
        self.deliver("second")
        busy.wait_for(2)
        moved.wait_for(1)
        self.assertEqual([endpoint.attempts for endpoint in endpoints], [1, 1, 3, 2])

    def test_lasting_failures_are_a_health_finding(self):
        client = self.client()
        for endpoint in [client.subscribe() for _ in range(5)]:
            endpoint.statuses = [403]
        self.deliver("refused")
        self.assertIn("403", str(until("a finding", lambda: self.node.health().get("push-failing"))))
        self.deliver("accepted")
        until("the finding has gone", lambda: "push-failing" not in self.node.health())

    def test_a_silent_service_holds_up_nothing(self):
        client, other = self.client(), PushClient(self.node, self.service, BOB)
        silent, quick, bobs = client.subscribe(types=None), client.subscribe(types=None), other.subscribe()
        silent.may_answer.clear()
        self.deliver("first")
        silent.wait_for(1)
        self.deliver("second")
        client.await_state(quick)
        self.node.do("STORE", "1", "+FLAGS", "(\\Flagged)", user=self.user)
        client.await_state(quick)
        self.deliver("for Bob", BOB)
        bobs.wait_for(1)
        silent.may_answer.set()
        client.await_state(silent)
        self.assertIn("EmailDelivery", silent.messages[1]["changed"][client.account])  # merged with the later change

    def test_subscriptions_end_with_their_credentials(self):
        app_password = self.node.cli("app-password", "add", self.user, "phone").stdout.strip()
        self.node.cli("delegate", "add", self.user, BOB)
        clients = {"logged out": self.client(in_browser=True), "ended": self.client(in_browser=True),
                   "app": self.client(password=app_password), "other session": self.client(in_browser=True),
                   "delegate": PushClient(self.node, self.service, f"{self.user}*{BOB}", self.node.users[BOB]),
                   "password": self.client(), "own session": self.client(in_browser=True)}
        endpoints = {name: client.subscribe() for name, client in clients.items()}
        self.assertEqual({name: client.ids() for name, client in clients.items()},
                         {name: [endpoint.id] for name, endpoint in endpoints.items()})
        self.assertEqual(clients["app"].update(endpoints["password"].id, types=None)["type"], "notFound")

        clients["logged out"].browser.post("/api/logout", {})
        self.node.cli("session", "end", self.user, clients["ended"].browser.post("/api/me", {})[1]["session"])
        self.node.cli("app-password", "remove", self.user, "phone")
        self.node.cli("delegate", "remove", self.user, BOB)
        self.deliver("first")
        for name in "password", "other session", "own session":
            endpoints[name].wait_for(1)
        self.assertEqual(clients["own session"].browser.run("passwd", self.user, given="four five six")[1]["exit"], 0)
        self.deliver("second")
        endpoints["own session"].wait_for(2)
        self.assertEqual([len(endpoint.messages) for endpoint in endpoints.values()], [0, 0, 0, 1, 0, 1, 2])


@needs("node")
class OwnNode(unittest.TestCase):
    def test_a_name_that_leads_to_a_private_address_is_not_contacted(self):
        service = self.enterContext(PushService())
        node = self.enterContext(Cluster("north", make=lambda name: Member(name, listeners=("https",),
                                                                           serve_env=service.env))).members[0]
        client = PushClient(node, service, BOB)
        endpoint = service.subscribe(client.vapid_key)
        self.assertEqual(client.create(url=endpoint.url.replace("localhost", "127.0.0.1"))["properties"], ["url"])
        self.assertIn("id", client.create(url=endpoint.url, keys=endpoint.keys))
        until("the subscription has ended", lambda: client.ids() == [])
        self.assertRegex(node.log(), "push-ended .*no public address")
        self.assertEqual(endpoint.attempts, 0)
