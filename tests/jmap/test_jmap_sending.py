"""Submission by JMAP (RFC 8621 6, 7), at a real node."""

import datetime
import functools
import time
import unittest

from case import ADA, BOB, message
from nodes import Cluster, until
from support.clock_offset import Later
from support.jmap_client import Client
from support.relay import Relay
from support.sending_node import EVE, FAY, Sender

TEAM = "team@example.org"


def sender_with_https(name, **more):
    return Sender(name, listeners=("https",), **more)


class Identities(unittest.TestCase):
    def setUp(self):
        self.cluster = self.enterContext(Cluster("north", "south", make=sender_with_https))
        self.north, self.south = self.cluster.members
        self.client = Client(self.north)

    def identities(self, client=None):
        return {one["email"]: one for one in (client or self.client).call("Identity/get")["list"]}

    def test_there_is_one_for_each_address(self):
        state = self.client.call("Identity/get")["state"]
        self.north.cli("alias", "add", TEAM, ADA, BOB)
        self.north.cli("alias", "add", "*@example.org", ADA)
        self.north.cli("alias", "add", "bob.only@example.org", BOB)
        self.north.cli("sender", "add", ADA, BOB)
        all_of_them = self.identities()
        self.assertEqual(sorted(all_of_them), ["*@example.org", ADA, BOB, TEAM])
        self.assertEqual([email for email, one in all_of_them.items() if one.get("isGroup")], [TEAM])
        self.assertEqual(all_of_them[ADA], {
            "id": all_of_them[ADA]["id"], "email": ADA, "name": "", "replyTo": None, "bcc": None, "textSignature": "",
            "htmlSignature": "", "mayDelete": False})
        changes = self.client.call("Identity/changes", sinceState=state)
        self.assertEqual(sorted(changes["created"]), sorted(one["id"] for email, one in all_of_them.items() if email != ADA))
        self.assertEqual((changes["updated"], changes["destroyed"]), ([], []))
        until("the other node has the same", lambda: self.identities(Client(self.south)) == all_of_them)

    def test_what_a_person_says_of_one_is_kept_on_every_node(self):
        one = self.identities()[ADA]["id"]
        wanted = {"name": "Ada Löw", "textSignature": "Ada\n-- \x7f\"x\" ", "htmlSignature": "<b>Ada</b>",
                  "replyTo": [{"name": None, "email": TEAM}], "bcc": [{"name": "Me", "email": ADA}]}
        self.cluster.cut(self.north, self.south)
        south = Client(self.south)
        for client, names in ((self.client, ("name", "textSignature", "bcc")), (south, ("htmlSignature", "replyTo"))):
            done = client.call("Identity/set", update={one: {name: wanted[name] for name in names}})
            self.assertEqual(done["updated"], {one: None}, done)
        self.cluster.heal_now(self.north, self.south)
        for client in (self.client, south):
            until("both are there", lambda client=client: self.identities(client)[ADA] == {
                "id": one, "email": ADA, "mayDelete": False, **wanted})
        self.client.call("Identity/set", update={one: {"bcc": None, "name": None}})
        self.assertEqual([self.identities()[ADA][name] for name in ("bcc", "name")], [None, ""])

    def test_more_can_be_made(self):
        done = self.client.call("Identity/set", create={
            "a": {"email": "ada+shop@example.org", "name": "Shop"}, "b": {"email": BOB}, "c": {"name": "nobody"},
            "d": {"email": ADA, "name": 7}})
        self.assertEqual({key: error["type"] for key, error in done["notCreated"].items()},
                         {"b": "forbiddenFrom", "c": "invalidProperties", "d": "invalidProperties"})
        made = done["created"]["a"]["id"]
        self.assertEqual(self.identities()["ada+shop@example.org"]["name"], "Shop")
        own = self.identities()[ADA]["id"]
        done = self.client.call("Identity/set", update={made: {"email": ADA}, own: {"email": ADA}}, destroy=[own, made])
        self.assertEqual((done["updated"], done["destroyed"]), ({own: None}, [made]), done)
        self.assertEqual(done["notDestroyed"][own]["type"], "forbidden")
        self.assertEqual(list(self.identities()), [ADA])


class SendingCase(unittest.TestCase):
    names = ("north",)

    def setUp(self):
        self.relay = self.enterContext(Relay())
        self.later = self.enterContext(Later())
        self.cluster = self.enterContext(Cluster(*self.names, make=functools.partial(
            sender_with_https, serve_env=self.later.env)))
        self.node = self.cluster.members[0]
        self.node.add_route("out", self.relay.port)
        self.node.cli("route", "use", "--via", "out")
        self.client = Client(self.node)
        self.boxes = {box["name"]: box["id"] for box in self.client.call("Mailbox/get")["list"]}
        self.identity = self.client.call("Identity/get")["list"][0]["id"]

    def draft(self, subject="hello", **more):
        return {"mailboxIds": {self.boxes["Drafts"]: True}, "keywords": {"$draft": True}, "from": [{"email": ADA}],
                "to": [{"email": EVE}], "subject": subject, "bodyValues": {"t": {"value": "Hello.\n"}},
                "textBody": [{"partId": "t"}], **more}

    def save(self, **more):
        return self.client.call("Email/set", create={"new": self.draft(**more)})["created"]["new"]["id"]

    def send(self, email, **more):
        return self.client.call("EmailSubmission/set", create={
            "go": {"identityId": self.identity, "emailId": email, **more}})

    def refusal(self, email, **more):
        return self.send(email, **more)["notCreated"]["go"]

    def sent(self, email, **more):
        done = self.send(email, **more)
        self.assertIn("go", done["created"] or {}, done)
        return done["created"]["go"]["id"]

    def status(self, submission, client=None):
        return (client or self.client).call("EmailSubmission/get", ids=[submission])["list"][0]


class Sending(SendingCase):
    def test_a_draft_is_written_sent_and_filed_in_one_request(self):
        state = self.client.call("EmailSubmission/get", ids=None)["state"]
        answers = self.client.calls(
            ["Email/set", {"create": {"new": self.draft(
                to=[{"name": "Eve", "email": EVE}], cc=[{"email": BOB}], bcc=[{"email": FAY}])}}],
            ["EmailSubmission/set", {"create": {"go": {"identityId": self.identity, "emailId": "#new"}},
                                     "onSuccessUpdateEmail": {"#go": {
                                         f"mailboxIds/{self.boxes['Drafts']}": None,
                                         f"mailboxIds/{self.boxes['Sent']}": True, "keywords/$draft": None,
                                         "keywords/$seen": True}}}])
        email = answers[0]["created"]["new"]["id"]
        self.assertEqual([list(answer["updated"] or {}) for answer in answers[1:]], [[], [email]], answers)
        mails = self.relay.wait(2)
        self.assertEqual(sorted(to for _, to, _ in mails), [[EVE], [FAY]])
        for sender, _, octets in mails:
            self.assertEqual((sender, octets.count(b"\nBcc:"), octets.count(b"fay@")), (ADA, 0, 0), octets)
            self.assertIn(b"Received: by ", octets)
            self.assertNotIn(b"127.0.0.1", octets)
        until("bob has it", lambda: list(self.node.names(BOB).values()) == ["hello"])
        self.assertEqual((self.node.names(mailbox="Drafts"), list(self.node.names(mailbox="Sent").values())), ({}, ["hello"]))
        submission = answers[1]["created"]["go"]["id"]
        until("it is over", lambda: self.status(submission)["deliveryStatus"][EVE]["delivered"] == "unknown")
        one = self.status(submission)
        self.assertEqual((one["emailId"], one["identityId"], one["undoStatus"]), (email, self.identity, "final"))
        self.assertEqual(one["deliveryStatus"][BOB]["delivered"], "yes")
        self.assertEqual(one["envelope"]["mailFrom"]["email"], ADA)
        changes = self.client.call("EmailSubmission/changes", sinceState=state)
        self.assertEqual((changes["created"], changes["destroyed"]), ([submission], []))
        for found, query in (([submission], {"emailIds": [email], "undoStatus": "final"}), ([], {"undoStatus": "pending"}),
                             ([submission], {"operator": "NOT", "conditions": [{"before": "2001-01-01T00:00:00Z"}]})):
            got = self.client.call("EmailSubmission/query", filter=query, sort=[{"property": "sentAt"}])
            self.assertEqual(got["ids"], found)

    def test_what_is_asked_again_is_sent_once(self):
        email = self.save()
        first = self.sent(email)
        self.assertEqual(self.sent(email), first)
        self.relay.wait(1)
        self.assertEqual(self.sent(email), first)
        again = self.draft(messageId=["mine@laptop.example"], subject="once")
        for _ in range(2):  # the client missed both responses
            second = int(time.time())
            until("the draft gets another Date", lambda second=second: int(time.time()) > second)
            self.client.calls(["Email/set", {"create": {"new": again}}], ["EmailSubmission/set", {"create": {
                "go": {"identityId": self.identity, "emailId": "#new"}}}])
        self.relay.wait(2)
        self.sent(self.save(subject="the last"))
        self.assertEqual(len(self.relay.wait(3)), 3)
        self.assertEqual(set(self.relay.copies().values()), {1})

    def test_an_envelope_says_who_gets_it(self):
        self.sent(self.save(), envelope={"mailFrom": {"email": "ada+lists@example.org", "parameters": {"RET": "HDRS"}},
                                         "rcptTo": [{"email": FAY, "parameters": {"NOTIFY": "NEVER"}}]})
        self.assertEqual([(sender, to) for sender, to, _ in self.relay.wait(1)], [("ada+lists@example.org", [FAY])])

    def test_what_may_not_go_is_refused(self):
        email = self.save()
        to = [{"email": EVE}]
        for kind, submission in {
                "forbiddenMailFrom": {"envelope": {"mailFrom": {"email": BOB}, "rcptTo": to}},
                "noRecipients": {"envelope": {"mailFrom": {"email": ADA}, "rcptTo": []}}}.items():
            with self.subTest(kind):
                self.assertEqual(self.refusal(email, **submission)["type"], kind)
        refused = self.refusal(email, envelope={"mailFrom": {"email": ADA}, "rcptTo": [
            *to, {"email": "nobody@example.org"}, {"email": "x> <y"}, {"email": "a\r\nDATA"}]})
        self.assertEqual(refused["type"], "invalidRecipients")
        self.assertLessEqual({"x> <y", "a\r\nDATA"}, set(refused["invalidRecipients"]))
        refused = self.refusal(email, envelope={"mailFrom": {"email": ADA}, "rcptTo": [*to, {"email": "nobody@example.org"}]})
        self.assertEqual(refused["invalidRecipients"], ["nobody@example.org"])
        refused = self.refusal(email, envelope={"mailFrom": {"email": ADA}, "rcptTo": [
            {"email": "nobody@example.org"}, *to, {"email": "eve@example..net"}]})
        self.assertRegex(refused["description"], r"\Anobody@example.org: 550 5.1.1 .*\neve@example..net: 501 .*\Z")
        self.assertEqual(self.refusal(self.save(**{"from": [{"email": BOB}]}),
                                      envelope={"mailFrom": {"email": ADA}, "rcptTo": to})["type"], "forbiddenFrom")
        self.assertEqual(self.refusal("0" * 40)["properties"], ["emailId"])
        self.assertEqual(self.refusal(email, identityId="other")["properties"], ["identityId"])
        self.assertEqual((self.relay.mails, self.node.cli("queue", "list").stdout), ([], ""))

    def test_mail_for_later_waits_and_can_be_taken_back(self):
        later = {"mailFrom": {"email": ADA, "parameters": {"HOLDFOR": "86400"}}, "rcptTo": [{"email": EVE}, {"email": BOB}]}
        submission = self.sent(email := self.save(subject="regretted"), envelope=later)
        kept = self.sent(self.save(subject="plans"), envelope=later)
        one = self.status(submission)
        self.assertEqual((one["undoStatus"], one["deliveryStatus"][EVE]["delivered"]), ("pending", "queued"))
        wait = datetime.datetime.fromisoformat(one["sendAt"]) - datetime.datetime.now(datetime.UTC)
        self.assertEqual(one["envelope"]["mailFrom"]["parameters"], {"HOLDUNTIL": one["sendAt"]})
        self.assertAlmostEqual(wait.total_seconds(), 86400, delta=600)
        until("they are in Outbox", lambda: "Outbox" in "".join(self.node.mailboxes())
              and sorted(self.node.names(mailbox="Outbox").values()) == ["plans", "regretted"])
        answers = self.client.calls(["EmailSubmission/set", {
            "update": {submission: {"undoStatus": "canceled"}}, "onSuccessDestroyEmail": [submission]}])
        self.assertEqual((answers[0]["updated"], answers[1]["destroyed"]), ({submission: None}, [email]), answers)
        self.assertEqual(self.status(submission)["undoStatus"], "canceled")
        self.node.cli("queue", "retry", kept)
        self.assertEqual([to for _, to, _ in self.relay.wait(1)], [[EVE]])
        until("bob has it", lambda: list(self.node.names(BOB).values()) == ["plans"])
        done = self.client.call("EmailSubmission/set", update={kept: {"undoStatus": "canceled"}})
        self.assertEqual(done["notUpdated"][kept]["type"], "cannotUnsend")
        self.assertEqual(self.client.call("EmailSubmission/set", destroy=[kept])["destroyed"], [kept])
        self.assertEqual(self.client.call("EmailSubmission/get", ids=[kept])["notFound"], [kept])

    def test_an_old_draft_that_is_filed_in_sent_stays_the_only_copy(self):
        email = self.save()
        self.later.go_on(3600)
        self.client.call("EmailSubmission/set", create={"go": {"identityId": self.identity, "emailId": email}},
                         onSuccessUpdateEmail={"#go": {"mailboxIds": {self.boxes["Sent"]: True}, "keywords": {"$seen": True}}})
        other = self.save(subject="only sent")
        self.sent(other)
        self.relay.wait(2)
        self.later.go_on(30)
        self.node.deliver(message("the node looks"))
        until("the node has filed the other", lambda: "only sent" in self.node.names(mailbox="Sent").values())
        until("it has seen to both", lambda: self.node.cli("queue", "list").stdout == "")
        self.assertEqual(sorted(self.node.names(mailbox="Sent").values()), ["hello", "only sent"])


class TwoNodes(SendingCase):
    names = ("north", "south")

    def test_one_node_takes_back_what_the_other_has(self):
        submission = self.sent(self.save(), envelope={
            "mailFrom": {"email": ADA, "parameters": {"HOLDFOR": "3600"}}, "rcptTo": [{"email": EVE}]})
        south = Client(self.cluster.members[1])
        until("the other node tells the same", lambda: south.call("EmailSubmission/get", ids=[submission])["list"]
              == [self.status(submission)])
        done = south.call("EmailSubmission/set", update={submission: {"undoStatus": "canceled"}})
        self.assertEqual(done["updated"], {submission: None}, done)
        until("the first knows", lambda: self.status(submission)["undoStatus"] == "canceled")
        self.later.go_on(3600)
        self.sent(self.save(subject="the last"))
        self.assertIn(b"Subject: the last\r\n", self.relay.wait(1)[0][2])
