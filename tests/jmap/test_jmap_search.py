"""JMAP searches (RFC 8621 4.4, 5): the same results as IMAP SEARCH, in any sort order and paged."""

import json
import re
import unittest

from case import ADA, message, odd_messages
from nodes import Cluster, until
from support.jmap_client import Client, node_with_https

HERONS = [message(f"Heron {n}", f"Seen {'twice' if n % 2 else 'once'} in the reeds, near Köln: {n}\r\n") for n in range(6)]

# JMAP's condition, a text, and the keys with which IMAP finds the same
SAME = [
    ("subject", "heron", ["SUBJECT", "heron"]),
    ("subject", "GRÜSSE", ["SUBJECT", "grüße"]),
    ("subject", '"a folded"', ["SUBJECT", "a folded"]),
    ("from", "sender@example", ["FROM", "sender@example"]),
    ("to", "ada", ["TO", "ada"]),
    ("body", "köln", ["BODY", "köln"]),
    ("body", "heron", ["BODY", "heron"]),
    ("text", "東京", ["TEXT", "東京"]),
    ("text", "html", ["TEXT", "html"]),
    ("text", "inner", ["TEXT", "inner"]),
    ("text", "he", ["TEXT", "he"]),
    ("text", "reeds heron twice", ["TEXT", "twice"]),
    ("text", "'in the reeds' 'Seen once'", ["TEXT", "seen once"]),
    ("text", "nowhere", ["TEXT", "nowhere"]),
]


class Search(unittest.TestCase):
    def setUp(self):
        self.node = self.enterContext(Cluster("north", make=node_with_https)).members[0]
        self.node.deliver(*HERONS, *odd_messages().values())
        self.client = Client(self.node)

    def query(self, condition, **more):
        answer = self.client.call("Email/query", filter=condition, **more)
        self.assertIsNone(answer.get("error"), answer)
        return answer["ids"]

    def subjects(self, ids):
        got = self.client.call("Email/get", ids=ids, properties=["subject"])["list"]
        return [one["subject"] for one in got]

    def wait_for_index(self):
        until("all mail is in the index", lambda: (all_ := json.loads(
            self.node.cli("status", "--json").stdout)["search_index"])["indexed"] == all_["messages"] > 0)

    def test_snippets_show_link_targets_and_alt_texts(self):
        self.node.deliver(b'Content-Type: text/html\r\n\r\n<a href="https://example.net/egret">12</a><img alt="ibis">7\r\n')
        condition = {"body": "egret ibis"}
        snippet, = self.client.call("SearchSnippet/get", filter=condition, emailIds=self.query(condition))["list"]
        self.assertEqual(snippet["preview"], "12 7 https://example.net/<mark>egret</mark> <mark>ibis</mark>")

    def test_words_are_found_as_by_imap(self):
        with self.node.reading() as client:
            _, lines = client.uid("FETCH", "1:*", "(EMAILID)")
            ids = dict(re.findall(r"UID (\d+) EMAILID \((\w+)\)", "\n".join(line.decode() for line in lines)))
            for indexed in False, True:
                if indexed:
                    self.wait_for_index()
                for name, text, keys in SAME:
                    with self.subTest(name=name, text=text, indexed=indexed):
                        client.literal = keys[-1].encode()
                        _, (uids,) = client.uid("SEARCH", "CHARSET", "UTF-8", *keys[:-1])
                        self.assertEqual(set(self.query({name: text})), {ids[uid] for uid in uids.decode().split()})

    def test_a_list_from_the_cache_says_what_the_messages_do(self):
        self.node.deliver(b"Content-Type: multipart/mixed; boundary=b\r\nX-Mailer: m\r\n\r\n--b\r\n\r\nSee it.\r\n--b\r\n"
                          b"Content-Type: application/pdf; name*=utf-8''%C3%9Cbersicht.pdf\r\n\r\n%PDF\r\n--b--\r\n")
        self.wait_for_index()
        ids = self.query({})
        properties = ["from", "to", "subject", "messageId", "sentAt", "header:X-Mailer", "hasAttachment", "preview"]
        listed = {one.pop("id"): one for one in self.client.call("Email/get", ids=ids, properties=properties)["list"]}
        parsed = self.client.call("Email/parse", blobIds=ids, properties=properties)["parsed"]
        self.assertGreater(len(parsed), len(HERONS) + 1)
        self.assertEqual({key: listed[key] for key in parsed}, parsed)
        self.assertEqual(set(self.query({"hasAttachment": True})), {key for key in ids if listed[key]["hasAttachment"]})
        self.assertEqual([listed[key]["preview"] for key in self.query({"attachmentName": "ubersicht"})], ["See it."])

    def test_a_page_of_a_mailbox_has_the_total_of_all_pages(self):
        self.node.deliver(*(f"References: <one@example.net>\r\nSubject: Re: one\r\n\r\n{n}\r\n".encode() for n in range(3)))
        inbox = {"inMailbox": self.client.call("Mailbox/query", filter={"role": "inbox"})["ids"][0]}
        for collapses in False, True:
            whole = self.query(inbox, collapseThreads=collapses)
            for position, limit in (0, 0), (0, 2), (3, 2), (len(whole) - 1, 1), (len(whole) + 5, 1):
                page = self.client.call("Email/query", filter=inbox, collapseThreads=collapses, calculateTotal=True,
                                        position=position, limit=limit)
                self.assertEqual((page["total"], page["ids"]), (len(whole), whole[position:position + limit]))

    def test_words_match_what_a_reader_sees(self):
        self.node.deliver(("From: Núñez <n@example.net>\r\nSubject: Łódź\r\nX-Mailer: qzx mailer\r\n"
                           "Content-Type: text/plain; charset=utf-8; name*=utf-8''r%C3%A9sum%C3%A9.txt\r\n\r\n"
                           "Crème brûlée for Søren, Zoe and the har\u00adbour ガス\r\n").encode())
        found = [{"text": "nunez lodz resume"}, {"from": "nunez"}, {"subject": "ŁÓDŹ"}, {"body": "'creme brulee'"},
                 {"text": "soren Zoë harbour"}, {"body": "rul"}, {"header": ["X-Mailer", "qzx"]}]
        for indexed in False, True:
            if indexed:
                self.wait_for_index()
            for condition in found:
                self.assertEqual(self.subjects(self.query(condition)), ["Łódź"], condition)
            for text in "qzx", "mailer", "x-empty", "charset", "カス":
                self.assertEqual(self.query({"text": text}), [], text)
            with self.node.reading() as client:
                counts = [len(client.uid("SEARCH", "TEXT", text)[1][0].split()) for text in ("qzx", "x-empty", "nunez", "rul")]
            self.assertEqual(counts, [1, 1, 0, 0])
        snippet, = self.client.call("SearchSnippet/get", filter=found[0], emailIds=self.query(found[0]))["list"]
        self.assertEqual(snippet["subject"], "<mark>Łódź</mark>")
        self.assertIn("Łódź", self.node.cli("search", ADA, "nunez filename:resume -qzx").stdout)

    def test_filters_are_put_together(self):
        self.wait_for_index()
        herons = self.query({"operator": "AND", "conditions": [
            {"subject": "heron"}, {"operator": "NOT", "conditions": [{"body": "twice"}, {"text": "none"}]}]},
            sort=[{"property": "subject"}])
        self.assertEqual(self.subjects(herons), ["Heron 0", "Heron 2", "Heron 4"])
        self.assertEqual(self.subjects(self.query({"hasAttachment": True})), ["nested"])
        self.assertEqual(self.subjects(self.query({"header": ["X-Empty"]})), ["a folded subject"])
        self.assertEqual(len(self.query({"header": ["subject", "heron"], "hasAttachment": False})), 6)
        for wrong in {"text": 5}, {"header": []}, {"before": "soon"}, {"hasAttachment": "yes"}:
            self.assertEqual(self.client.call("Email/query", filter=wrong)["error"], "invalidArguments")

    def test_parts_of_the_answer_are_those_of_the_whole(self):
        for sort in ([{"property": "receivedAt", "isAscending": False}], [{"property": "receivedAt"}],
                     [{"property": "subject", "isAscending": False}]):
            whole = self.query({"text": "e"}, sort=sort, calculateTotal=True)
            self.assertEqual(len(whole), 15)
            self.assertEqual(self.query({"text": "e"}, sort=sort, position=3, limit=4), whole[3:7])
            self.assertEqual(self.query({"text": "e"}, sort=sort, position=-2), whole[-2:])
            self.assertEqual(self.query({"text": "e"}, sort=sort, anchor=whole[5], anchorOffset=-1, limit=2), whole[4:6])

    def test_order_holds_as_mail_comes_and_goes(self):
        by_date = self.query(None, sort=[{"property": "receivedAt"}])
        self.node.deliver(message("late"))
        again = self.query(None, sort=[{"property": "receivedAt"}])
        new = [one for one in again if one not in by_date]  # last, if it has not come in the same second
        self.assertEqual(self.subjects(new), ["late"])
        self.assertEqual([one for one in again if one not in new], by_date)
        self.client.call("Email/set", destroy=[by_date[3]])
        again.remove(by_date[3])
        self.assertEqual(self.query(None, sort=[{"property": "receivedAt"}]), again)
        self.assertEqual(self.query(None), again[::-1])

    def test_snippets_mark_what_was_found(self):
        text = "Dear all, 1 < 2 & <b>this</b> is long. " * 9 + "The *Große* heron is here.\r\n" + "and on it goes, " * 30
        self.node.deliver(message("A <heron> & more", text))
        html = b"Content-Type: text/html; charset=utf-8\r\n\r\n<script>heron</script><p>A gro\xc3\x9fe&lt;<b>Heron</b>"
        self.node.deliver(html + b"s</p>\r\n")

        def snippets(condition):
            ids = self.query(condition, sort=[{"property": "size"}])
            answer = self.client.call("SearchSnippet/get", filter=condition, emailIds=[*ids, "none"])
            self.assertEqual(([one["emailId"] for one in answer["list"]], answer["notFound"]), (ids, ["none"]))
            return [(one["subject"], one["preview"]) for one in answer["list"]]

        page, plain = snippets({"text": "GROSSE heron"})
        self.assertEqual(page, (None, "A <mark>große</mark>&lt;<mark>Heron</mark>s"))
        self.assertEqual(plain[0], "A &lt;<mark>heron</mark>&gt; &amp; more")
        self.assertIn(" is long. The *<mark>Große</mark>* <mark>heron</mark> is here. and on it goes,", plain[1])
        self.assertLess(len(plain[1].encode()), 256)
        self.assertEqual(snippets({"operator": "AND", "conditions": [
            {"subject": "heron"}, {"subject": "more"}, {"operator": "NOT", "conditions": [{"text": "reeds"}]}]}),
            [("A &lt;<mark>heron</mark>&gt; &amp; <mark>more</mark>", None)])
