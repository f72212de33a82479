"""A server that missed our 250 retries its message, at any node: no mailbox gets a duplicate."""

import email.utils
import smtplib
import time

from case import message
from nodes import ClusterCase, until
from support.relay import Relay

DAY_S = 86400


def relayed(subject, queue_id="4F1B2", age_s=0):
    """Returns the message as a relaying server has it in its queue."""
    return (f"Received: from desk (desk.example.net [192.0.2.7]; a comment)\r\n\tby mail.example.net id {queue_id};\r\n"
            f"\t{email.utils.formatdate(time.time() - age_s)}\r\n").encode() + message(subject)


class Retries(ClusterCase):
    def bring(self, node, octets, *to, sender="eve@example.net"):
        with smtplib.SMTP("127.0.0.1", node.port["smtp"], local_hostname="mail.example.net") as client:
            self.assertEqual(client.sendmail(sender, to or [self.user], octets), {})

    def subjects(self, node, mailbox="INBOX"):
        return sorted(node.names(self.user, mailbox).values())

    def test_it_arrives_once_at_whichever_node(self):
        north, south = self.cluster.members
        octets = relayed("once")
        for node in north, south, north:
            self.bring(node, octets)
        south.deliver(*[relayed("by LMTP")] * 2, user=self.user)
        self.cluster.settle([self.user], messages=2)
        self.assertEqual(self.subjects(north), ["by LMTP", "once"])
        until("the log says it", lambda: north.log().count(f"user={self.user} meaning=\"duplicate message") == 1)

    def test_nodes_that_were_apart_make_one_of_two_and_no_uid_changes_its_octets(self):
        north, south = self.cluster.members
        self.cluster.cut(north, south)
        for number in range(4):
            octets = relayed(f"apart {number}")
            self.bring(north, octets)
            self.bring(south, octets)
        seen = [node.messages(self.user, "INBOX") for node in (north, south)]
        self.cluster.heal_now(north, south)
        self.cluster.settle([self.user], messages=4)
        self.assertEqual(self.subjects(south), [f"apart {number}" for number in range(4)])
        for uid, (*_, octets, size) in north.messages(self.user, "INBOX").items():
            for before in seen:
                self.assertEqual(before.get(uid, (octets, size))[-2:], (octets, size))

    def test_what_is_no_retry_arrives(self):
        north, _ = self.cluster.members
        first = relayed("sent twice")
        for octets in (first, first.replace(b"4F1B2", b"5C0D3"), first + b"More.\r\n", *[message("of a script")] * 2,
                       *[relayed("of an archive", age_s=8 * DAY_S)] * 2):
            self.bring(north, octets)
        self.bring(north, first, sender="list@example.net")
        self.assertEqual(self.subjects(north), ["of a script"] * 2 + ["of an archive"] * 2 + ["sent twice"] * 4)

    def test_a_script_files_it_once(self):
        north, _ = self.cluster.members
        north.cli("sieve", "put", self.user, "main", given='require ["fileinto", "copy"];\nfileinto :copy "Archive";\n')
        north.cli("sieve", "activate", self.user, "main")
        octets = relayed("filed")
        self.bring(north, octets)
        self.bring(north, octets)
        self.assertEqual((self.subjects(north), self.subjects(north, "Archive")), (["filed"], ["filed"]))

    def test_it_is_recognised_where_the_user_has_moved_it(self):
        north, south = self.cluster.members
        octets = relayed("moved", age_s=300)
        self.bring(north, octets)
        north.do("MOVE", "1:*", "Archive", user=self.user)
        self.bring(north, octets)
        self.cluster.settle([self.user])
        self.bring(south, octets)
        self.bring(south, relayed("as late", age_s=300))
        self.assertEqual((self.subjects(south), self.subjects(south, "Archive")), (["as late"], ["moved"]))

    def test_the_copies_of_a_script_are_recognised_where_the_user_has_moved_them(self):
        north, _ = self.cluster.members
        north.cli("sieve", "put", self.user, "main", given='require ["fileinto", "copy"];\nfileinto :copy "Archive";\n')
        north.cli("sieve", "activate", self.user, "main")
        octets = relayed("filed", age_s=300)
        self.bring(north, octets)
        north.do("MOVE", "1:*", "Trash", user=self.user)
        self.bring(north, octets)
        self.assertEqual([self.subjects(north, name) for name in ("INBOX", "Archive", "Trash")], [[], ["filed"], ["filed"]])

    def test_an_alias_forwards_it_once(self):
        north, _ = self.cluster.members
        relay = self.enterContext(Relay())
        north.cli("route", "add", "out", "--host", f"127.0.0.1:{relay.port}", "--tls", "off")
        north.cli("route", "use", "--via", "out")
        north.cli("alias", "add", "away@example.org", "fay@example.com")
        octets = relayed("forwarded")
        for each in octets, octets, relayed("the last"):
            self.bring(north, each, "away@example.org")
        relay.wait(2)
        until("nothing waits", lambda: north.cli("queue", "list").stdout == "")
        self.assertEqual(sorted(relay.copies().values()), [1, 1])
