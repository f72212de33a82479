"""The summary cache and the search index across purges, restarts and upgrades."""

import json
import unittest

from case import ADA, BOB, message
from nodes import Cluster, until
from support.snapshots import upgraded

# Without repetitions, so that they stay legible in compressed summaries.
PURGED, KEPT, BOBS = "qv7xk2wz9j", "m4hy8cb3fg", "t6rp5dn1su"


class DerivedData(unittest.TestCase):
    def start(self):
        self.node = self.enterContext(Cluster("north")).members[0]
        self.node.deliver(message(PURGED), message(KEPT))
        self.node.deliver(message(BOBS), user=BOB)
        self.wait_for_index(3)

    def progress(self):
        return json.loads(self.node.cli("status", "--json", check=False).stdout)["search_index"]

    def wait_for_index(self, messages):
        until(f"{messages} messages are indexed", lambda: self.progress() == {"messages": messages, "indexed": messages})

    def summarized(self):
        """Returns the subjects that occur in a file of the cache.  Sort keys have them in capitals."""
        text = b"".join(path.read_bytes() for path in (self.node.data / "summaries").iterdir()).lower()
        return {subject for subject in (PURGED, KEPT, BOBS) if subject.encode() in text}

    def index_files(self, user, pattern="*"):
        return {(path.name, path.stat().st_mtime_ns) for path in (self.node.data / "search" / user).glob(pattern)}

    def purge(self, *words):
        self.assertEqual(self.summarized(), {PURGED, KEPT, BOBS})
        bobs_segments = self.index_files(BOB, "*-*")
        self.node.cli(*words)
        until("it is purged", lambda: "purged-everywhere" in self.node.log())
        self.assertNotIn("summary-cache-discarded", self.node.log())
        self.assertEqual(self.index_files(BOB, "*-*"), bobs_segments)

    def test_a_purge_drops_only_its_own_summaries(self):
        self.start()
        self.purge("purge", ADA, "INBOX", "1")
        self.assertEqual(self.summarized(), {KEPT, BOBS})

    def test_a_removed_user_takes_only_their_own_summaries(self):
        self.start()
        self.node.do("STORE", "1", "+FLAGS", "(\\Deleted)")
        self.node.do("EXPUNGE", "1")
        self.purge("user", "remove", "--with-mail", ADA)
        self.assertEqual(self.summarized(), {BOBS})

    def test_a_purge_after_a_crash(self):
        self.start()
        self.node.kill()
        self.node.start()
        self.purge("purge", ADA, "INBOX", "1")
        self.assertEqual(self.summarized(), {KEPT, BOBS})

    def test_a_start_visits_only_accounts_that_have_changed(self):
        self.start()
        self.node.stop()
        bobs_index = self.index_files(BOB)  # a visit rewrites the checkpoint
        self.node.start()
        self.assertEqual(self.progress(), {"messages": 3, "indexed": 3})
        self.node.deliver(message("before the crash"))
        self.node.kill()
        self.node.start()
        self.wait_for_index(4)
        self.assertEqual(self.index_files(BOB), bobs_index)
        self.assertEqual(self.node.do("SEARCH", "TEXT", BOBS, user=BOB), [b"1"])

    def test_the_caches_of_an_older_release_are_replaced(self):
        site = upgraded(self, "format-3/lenient")
        self.node, envelopes = site.members[0], [line.encode() for line in site.expected["envelopes"]]
        self.wait_for_index(3)
        segments = (self.node.data / "search").glob("*/*-*")
        self.assertEqual([path.read_bytes()[:8] for path in segments], [b"PHSEARC7"] * 2)
        self.assertEqual({path.name for path in (self.node.data / "summaries").iterdir()},
                         {"mark", "records", "data.mdb", "lock.mdb"})
        self.assertEqual(self.summarized(), {PURGED, KEPT, BOBS})
        self.assertNotIn(PURGED.encode(), (self.node.data / "summaries" / "data.mdb").read_bytes())
        self.assertNotIn("-damaged", self.node.log())
        self.assertEqual(self.node.do("FETCH", "1:*", "(ENVELOPE BODYSTRUCTURE)"), envelopes)
        self.assertEqual(self.node.do("SEARCH", "SUBJECT", "7x"), [b"1"])
