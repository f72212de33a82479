"""Messages that clients of JMAP write (RFC 8621 4.6): all that they say comes back, and what makes no sense is refused."""

import json
import unittest

from case import message
from nodes import Cluster
from test_jmap import Client, node_with_https


class Drafts(unittest.TestCase):
    def setUp(self):
        self.node = self.enterContext(Cluster("north", make=node_with_https)).members[0]
        self.client = Client(self.node)
        boxes = {box["name"]: box["id"] for box in self.client.call("Mailbox/get")["list"]}
        self.place = {"mailboxIds": {boxes["Drafts"]: True}}

    def create(self, **asked):
        return self.client.call("Email/set", create={"new": {**self.place, **asked}})

    def read(self, done, *properties):
        return self.client.call("Email/get", ids=[done["created"]["new"]["id"]], fetchAllBodyValues=True,
                                properties=[*properties, "bodyValues"])["list"][0]

    def test_a_text_does_not_grow_as_it_is_saved(self):
        part = {"partId": "1", "type": "text/plain"}
        for more in {}, {"htmlBody": [{"partId": "2", "type": "text/html"}]}:
            for text in "one line\n", "two\n\nlines\n\n", "größer = =\n":
                with self.subTest(text=text, more=more):
                    values = {"1": {"value": text}, "2": {"value": "<p>it</p>\n"}}
                    mail = self.read(self.create(textBody=[part], bodyValues=values, **more))
                    self.assertIn(text, [one["value"] for one in mail["bodyValues"].values()])

    def test_fields_of_any_name_can_be_set(self):
        done = self.create(**{
            "header:X-Plain": " as it is\r\nX-Evil: 1", "header:X-Words:asText": "Grüße", "header:X-Ids:asMessageIds": ["a@b"],
            "header:Resent-To:asAddresses": [{"name": "Zoë", "email": "zoe@example.net"}],
            "header:X-Many:asText:all": ["one", "two"], "header:List-Help:asURLs": ["https://example.net/"]})
        mail = self.read(done, "header:X-Plain", "header:X-Evil", "header:X-Words:asText", "header:X-Ids:asMessageIds",
                         "header:Resent-To:asAddresses", "header:X-Many:asText:all", "header:List-Help:asURLs")
        self.assertEqual(mail["header:X-Plain"], " as it is  X-Evil: 1")
        self.assertIsNone(mail["header:X-Evil"])
        self.assertEqual((mail["header:X-Words:asText"], mail["header:X-Ids:asMessageIds"]), ("Grüße", ["a@b"]))
        self.assertEqual(mail["header:Resent-To:asAddresses"], [{"name": "Zoë", "email": "zoe@example.net"}])
        self.assertEqual((mail["header:X-Many:asText:all"], mail["header:List-Help:asURLs"]),
                         (["one", "two"], ["https://example.net/"]))

    def test_a_field_that_is_given_is_there_once(self):
        when = "2026-12-24T17:14:07Z"
        mail = self.read(self.create(**{"header:Date:asDate": when, "header:message-id:asMessageIds": ["a@b"]}),
                         "header:Date:asDate:all", "header:Message-ID:asMessageIds:all")
        self.assertEqual((mail["header:Date:asDate:all"], mail["header:Message-ID:asMessageIds:all"]), ([when], [["a@b"]]))
        for wrong in "header:Date:all:asDate", "header:Date:asNothing", "header:":
            self.assertEqual(self.client.call("Email/get", ids=[mail["id"]], properties=[wrong])["error"], "invalidArguments")

    def test_a_part_says_what_it_holds(self):
        part = {"partId": "1", "type": "text/plain"}
        done = self.create(bodyStructure={"type": "multipart/mixed", "subParts": [part]}, bodyValues={"1": {"value": "a\n"}})
        whole = self.client.call("Email/get", ids=[done["created"]["new"]["id"]], properties=["bodyStructure"],
                                 bodyProperties=["size", "subParts"])["list"][0]["bodyStructure"]
        self.assertEqual((whole["size"], whole["subParts"][0]["subParts"]), (0, None))

    def test_what_makes_no_message_is_refused(self):
        text, html = {"partId": "1", "type": "text/plain"}, {"partId": "1", "type": "text/html"}
        for wrong in (
                {"headers": []}, {"header:Content-Type": "text/plain"}, {"header:Subject": "a", "subject": "b"},
                {"header:X Y": "a"}, {"header:X:asDate": ["a"]}, {"textBody": [text, text]}, {"textBody": [html]},
                {"bodyStructure": text, "textBody": [text]}, {"bodyStructure": {**text, "size": 5}},
                {"attachments": [{"blobId": "a", "header:Content-Transfer-Encoding": "8bit"}]},
                {"textBody": [text], "bodyValues": {"1": {"value": "a", "isTruncated": True}}}):
            with self.subTest(wrong=wrong):
                error = self.create(**wrong)["notCreated"]["new"]
                self.assertEqual((error["type"], len(error["properties"])), ("invalidProperties", 1))
                self.assertIn(error["properties"][0], wrong)
        error = self.create(attachments=[{"blobId": "none"}, {"blobId": "5"}])["notCreated"]["new"]
        self.assertEqual((error["type"], error["notFound"]), ("blobNotFound", ["none", "5"]))

    def test_a_text_needs_no_type(self):
        values = {"1": {"value": "plain"}, "2": {"value": "<b>rich</b>"}}
        done = self.create(textBody=[{"partId": "1"}], htmlBody=[{"partId": "2"}], bodyValues=values)
        mail = self.read(done, "textBody", "htmlBody")
        self.assertEqual((mail["textBody"][0]["type"], mail["htmlBody"][0]["type"]), ("text/plain", "text/html"))

    def test_an_import_names_all_that_is_wrong_with_it(self):
        uploaded = json.loads(self.client.fetch(f"/jmap/upload/{self.client.account}/", message("kept"), "message/rfc822"))
        good = {**self.place, "blobId": uploaded["blobId"]}
        wrong = {
            "nothing": ({}, ["blobId", "mailboxIds"]),
            "no such blob": ({**good, "blobId": "0" * 40}, ["blobId"]),
            "one mailbox of two": ({**good, "mailboxIds": {**self.place["mailboxIds"], "0" * 32: True}}, ["mailboxIds"]),
            "a list": ({**good, "keywords": ["$seen"]}, ["keywords"]),
            "a keyword that is off": ({**good, "keywords": {"$seen": False}}, ["keywords"]),
            "no time": ({**good, "receivedAt": "yesterday", "keywords": "a"}, ["keywords", "receivedAt"])}
        done = self.client.call("Email/import", emails={"good": good, **{name: one for name, (one, _) in wrong.items()}})
        self.assertEqual(list(done["created"]), ["good"])
        self.assertEqual({name: (error["type"], sorted(error["properties"])) for name, error in done["notCreated"].items()},
                         {name: ("invalidProperties", properties) for name, (_, properties) in wrong.items()})
        self.assertEqual(self.node.names(mailbox="Drafts"), {1: "kept"})

    def test_a_message_goes_into_a_mailbox_of_the_same_request(self):
        made, done = self.client.calls(
            ["Mailbox/set", {"create": {"box": {"name": "New"}}}],
            ["Email/set", {"create": {"new": {"mailboxIds": {"#box": True}, "subject": "first in it"}}}])
        mail = self.read(done, "mailboxIds")
        self.assertEqual(mail["mailboxIds"], {made["created"]["box"]["id"]: True})
