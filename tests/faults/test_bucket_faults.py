"""A bucket that is silent, down or damaged; copies of the data directory; peers."""

import shutil
import subprocess

from case import ADA, BOB, message
from nodes import Member, until
from support.attachments import bodies
from support.backups import Place
from support.bucket_case import BucketCase, await_index, await_state, bucket_status, purge, restart, settle
from support.clock_offset import Later
from support.jmap_client import Client
from support.old_mail import expunge
from support.plaintext import marker

READERS = 6  # twice the node's disk threads
ROUNDS = 20  # of the job that gives up missing bodies, which needs four


class Outages(BucketCase):
    def test_a_silent_bucket_holds_up_no_delivery(self):
        node, sent = self.start_cold()
        node.cli("sieve", "put", ADA, "all", given='if header :contains "subject" "e" { keep; }\n')
        node.cli("sieve", "activate", ADA, "all")
        await_index(node)
        until("all mail has outlines", lambda: "outlines-complete" in node.log())
        restart(node)
        await_state(node, "idle")
        clients = [self.enterContext(node.reading()) for _ in range(READERS)]
        self.proxy.stall()
        tags = [client._command("FETCH", "1", "BODY.PEEK[]") for client in clients]
        until("all of them wait for the bucket", lambda: len(self.proxy.pairs) >= READERS)
        node.deliver(f"In-Reply-To: <{marker('old 0', 'message-id')}@example.net>\r\n".encode() + message("reply"))
        self.assertIn(b"Subject: reply", node.do("FETCH", "*", "BODY.PEEK[]")[0][1])
        self.assertNotIn("bucket-read-failed", node.log())

        for client, tag in zip(clients, tags, strict=True):
            kind, [text] = client._command_complete("FETCH", tag)
            self.assertEqual((kind, text.split()[0]), ("NO", b"[UNAVAILABLE]"))
        self.assertEqual(node.health().keys() & {"bucket-failing", "data-damaged"}, {"bucket-failing"})
        more = self.fill(node, user=BOB, name="meanwhile")
        node.cli("checkpoint")
        self.proxy.heal()
        self.assertEqual(await_state(node, "idle")["objects"], len(sent) + len(more))
        self.assertTrue(bodies(node)[:-1] == sent)
        self.assertNotIn("bucket-failing", node.health())

    def test_what_needs_the_bucket_fails_and_gives_no_partial_answer(self):
        node, sent = self.start_cold(listeners=("https",))
        node.stop()
        for derived in "summaries", "search":
            shutil.rmtree(node.data / derived, ignore_errors=True)
        self.proxy.cut()
        node.start()
        for words in ("SEARCH", "FROM", "sender"), ("SORT", "(SUBJECT)", "UTF-8", "ALL"), ("FETCH", "1", "ENVELOPE"):
            self.assertRaisesRegex(AssertionError, "UNAVAILABLE", node.do, *words)
        client = Client(node)
        for query in {"filter": {"from": "sender"}}, {"sort": [{"property": "subject"}]}:
            self.assertEqual(client.call("Email/query", **query).get("type"), "serverUnavailable")
        done = node.cli("purge", ADA, "--message-id", f"{marker('old 0', 'message-id')}@example.net", check=False)
        self.assertIn("nothing was purged", done.stderr)
        self.assertEqual(node.cli("fsck", check=False).stdout, "no damage found on the disk\n")
        expunge(node, 1)
        self.assertTrue(node.cli("deleted", ADA).stdout.endswith(" B, content unavailable\n"))
        self.proxy.heal()
        await_state(node, "idle")
        self.assertEqual(len(client.call("Email/query", filter={"from": "sender"})["ids"]), len(sent) - 1)

    def test_a_peer_serves_what_the_bucket_cannot(self):
        north, sent = self.start_cold("south", listeners=("https",))
        await_index(north)
        self.proxy.cut()
        restart(north)
        self.cluster.wait_for_link(*self.cluster.members)
        client = Client(north)
        ids = client.call("Email/query")["ids"][:1]
        [email] = client.call("Email/get", ids=ids, properties=["blobId"])["list"]
        self.assertIn(client.fetch(f"/jmap/download/{client.account}/{email['blobId']}/mail"), sent)
        self.assert_has(north, sent)

    def test_a_purge_waits_for_the_bucket_and_reaches_the_prefix_behind_a_cut(self):
        north, _ = self.start_cold("south")
        south = self.cluster.members[1]
        self.init(south)
        settle(south)
        await_index(north)
        self.cluster.cut(north, south)
        self.proxy.cut()
        restart(north)
        north.cli("purge", ADA, "INBOX", "1")
        until("the purge waits", lambda: "purge-waits" in north.log())
        self.assertNotIn(" purged ", north.log())
        self.proxy.heal()
        self.cluster.heal_now(north, south)
        until("both have purged", lambda: "purged-everywhere" in north.log())
        for node in north, south:
            settle(node)
        self.assertEqual(self.in_bucket("old 0", "old 1"), {"old 1"})

    def test_a_purge_finds_an_upload_that_is_under_way_or_was_killed(self):
        node = self.start()
        self.init(node)
        for name, is_killed in ("first", False), ("second", True):
            sent = self.fill(node, n=2, name=name)
            self.proxy.stalls_at = b"PUT"
            node.cli("checkpoint")
            until("the upload has begun", lambda: not self.proxy.moves.is_set())
            if is_killed:
                node.kill()
                self.proxy.heal()
                node.start()
            purge(node, f"{name} 0")
            if not is_killed:
                until("the pack is marked", lambda: bucket_status(node)["erasing_packs"] == 1)
                self.proxy.heal()
            until("the purge is done", lambda killed=is_killed: node.log().count(" purged ") == 1 + killed)
            settle(node)
            self.assertEqual(self.in_bucket(f"{name} 0", f"{name} 1"), {f"{name} 1"})
            self.assertEqual(bodies(node)[-1], sent[1])

    def test_a_new_server_does_not_give_up_mail_that_a_thin_node_has_moved(self):
        later = self.enterContext(Later(waits=True))
        north, sent = self.start_cold(serve_env=later.env)
        laptop = Member("laptop", settings="hold { smaller = 1 }\n", serve_env=later.env)
        south = Member("south", serve_env=later.env)
        self.cluster.members += laptop, south
        self.cluster.join(laptop, north, grants=(ADA,))
        until("the laptop lists the mail", lambda: self.cluster.count([ADA], laptop) == len(sent))
        laptop.do("MOVE", "1", "Archive")
        until("the server has the move", lambda: north.names(mailbox="Archive"))
        self.proxy.cut()
        restart(north)
        await_state(north, "failing")
        self.cluster.join(south, north)
        self.cluster.wait_for_link(south, laptop)
        until("the new server lists the mail", lambda: self.cluster.count([ADA], south) == len(sent))
        to_laptop = self.cluster.between(south, laptop)
        for _ in range(ROUNDS):
            before = sum(sum(proxy.octets) for proxy in to_laptop)
            later.go_on(5)
            until("it asks again", lambda before=before: sum(sum(proxy.octets) for proxy in to_laptop) > before)
            south.health()
        self.assertNotIn("All nodes are in step", south.cli("cluster", "status", check=False).stdout)
        self.proxy.heal()
        until("the new server has the message", lambda: later.go_on(2) or bodies(south, mailbox="Archive") == sent[:1])
        self.assertNotIn("bodies-lost", south.log())


class Damage(BucketCase):
    def damage_two_files(self, node):
        changed, lost, *_ = self.files()
        content = bytearray(self.download(changed))
        content[len(content) // 2] ^= 1
        self.upload(changed, content)
        self.server.request("DELETE", lost)
        self.assertEqual(node.cli("bucket", "check", check=False).returncode, 1)
        self.assertIn("bucket-damaged", node.health())
        self.assertIn("INBOX", node.cli("fsck", check=False).stdout)

    def assert_repaired(self, node, sent):
        self.assertEqual(settle(node)["objects"], len(sent))
        restart(node)
        node.cli("bucket", "check")
        self.assertEqual(node.health().keys() & {"bucket-damaged", "data-damaged"}, set())
        self.assert_has(node, sent)

    def test_it_is_repaired_from_a_peer(self):
        north, sent = self.start_cold("south")
        self.damage_two_files(north)
        north.cli("fsck", "--repair")
        self.cluster.members[1].stop()
        self.assert_repaired(north, sent)

    def test_it_is_repaired_from_a_backup(self):
        node, sent = self.start_cold()
        place = Place(self)
        place.begin(node)
        node.cli("backup", "run")
        self.damage_two_files(node)
        node.cli("fsck", "--repair", "--key-stdin", given=place.key)
        self.assert_repaired(node, sent)

    def test_a_truncated_file_is_found_without_reading_it(self):
        node, sent = self.start_cold()
        files = {name.replace(self.prefix, f"{self.prefix}-new"): self.download(name) for name in self.files()}
        for name, content in files.items():
            self.upload(name, content[:-1])
        self.assertIn(f"lacks {len(files)} ", self.init(node, address=f"{self.address}-new", check=False).stderr)
        for name, content in files.items():
            self.upload(name, content)
        self.init(node, address=f"{self.address}-new")
        self.upload(name, content[:5000])
        self.assertIn("INBOX", node.cli("fsck", check=False).stdout)
        self.upload(name, content)
        node.cli("bucket", "check")
        self.assert_has(node, sent)

    def test_lost_settings_and_a_damaged_index_are_rebuilt(self):
        node, sent = self.start_cold()
        node.stop()
        (node.data / "bucket").write_text("{")
        next(node.data.glob("objects/pack/*.cold")).write_bytes(b"PHCP")
        node.start()
        self.assertIn("settings are missing or damaged", node.health()["bucket-failing"]["problem"])
        self.init(node)
        self.assertIn("indexed pack 1 of 1", node.cli("bucket", "adopt").stdout)
        self.assert_repaired(node, sent)
        node.cli("fsck")


class Copies(BucketCase):
    def copy_data(self, node):
        node.stop()
        subprocess.run(["cp", "--archive", node.data, node.folder / "copy"], check=True)

    def run_copy(self, node):
        node.data = node.folder / "copy"
        node.write_conf()
        node.cli("restored")
        node.start()

    def test_a_copy_changes_nothing_in_the_bucket_and_can_recall(self):
        node, sent = self.start_cold()
        before = self.files()
        self.copy_data(node)
        self.run_copy(node)
        self.assertIn("bucket-read-only", node.health())
        sent += self.fill(node, name="new")
        purge(node, "old 0")
        until("the purge waits", lambda: "purge-waits" in node.log())
        node.cli("bucket", "recall")
        self.assertEqual(self.files(), before)
        self.assert_has(node, sent[1:])

    def test_a_snapshot_that_is_rolled_back_adopts_the_newer_packs(self):
        node, sent = self.start_cold()
        self.copy_data(node)
        node.start()
        self.fill(node, user=BOB, name="later")
        settle(node)
        node.stop()
        before = self.files()
        (node.data / "node.key").replace(node.folder / "copy" / "node.key")  # as in an image, it keeps its inode
        shutil.rmtree(node.data)
        self.proxy.cut()
        self.run_copy(node)
        node.cli("user", "remove", BOB, "--with-mail")
        until("the purge waits", lambda: "purge-waits" in node.log())
        self.proxy.heal()
        self.assertGreater(await_state(node, "read-only")["unknown_files"], 0)
        self.assertEqual(self.files(), before)
        node.cli("bucket", "adopt")
        until("the purge is done", lambda: " purged " in node.log())
        settle(node)
        self.assertEqual(self.in_bucket("old 0", "later 0", "later 11"), {"old 0"})
        self.assert_has(node, sent)
