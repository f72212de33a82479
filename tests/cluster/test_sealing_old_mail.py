"""Old mail is sealed in place, and its plaintext leaves every node: also one that was away, cut off, or is a laptop."""

import re
import unittest

from case import ADA, BOB
from nodes import Cluster, Member, until
from support.clock_offset import Later
from support.corruption import git
from support.plaintext import find_markers, marked_message, node_files
from support.rollback import roll_back, take_image
from support.sealing import seal, seal_status
from support.thin_case import NO_BODIES, ThinCase, append, bodies

LARGE = 100_000  # bytes: stored in parts
CACHED = "(EMAILID MODSEQ INTERNALDATE BODY.PEEK[])"
PASSWORDS = {ADA: "a long enough password", BOB: "secret"}


def member(name, **more):
    return Member(name, PASSWORDS, **more)


def shown(node, *mailboxes):
    """All that a client caches."""
    client = node.imap()
    try:
        return [(client.select(name, readonly=True), client.response("HIGHESTMODSEQ"), client.response("UIDVALIDITY"),
                 client.uid("FETCH", "1:*", CACHED)) for name in mailboxes]
    finally:
        client.shutdown()


def wait_until_sealed(node, messages, plaintext_on=()):
    wanted = [{"sealed": messages, "plain": 0}, [f"{each.name}.example.org" for each in plaintext_on]]
    until(lambda: f"{node.name} has {wanted}: {seal_status(node)}",
          lambda: [(status := seal_status(node))["messages"], status["plaintext_on"]] == wanted)


def markers(node, *names):
    return find_markers(node_files(node), names)


def interrupt_after(cluster, sender, receiver, size):
    """Cuts the link of two nodes once the sender has sent `size` more bytes.  Returns a function that counts them."""
    dialled, accepted = proxies = cluster.between(sender, receiver)
    start = dialled.octets[0] + accepted.octets[1]

    def carried():
        return dialled.octets[0] + accepted.octets[1] - start

    def hear(data, way):
        if carried() > size:
            for proxy in proxies:
                proxy.hear = lambda data, way: None
            cluster.sever(sender, receiver)

    for proxy in proxies:
        proxy.hear = hear
    return carried


class Servers(unittest.TestCase):
    def begin(self, *names):
        self.cluster = self.enterContext(Cluster(*names, make=member))
        return self.cluster.members

    def test_a_node_that_was_away_erases_the_plaintext_too(self):
        north, south = self.begin("north", "south")
        names = ("small", "large", "expunged", "filed")
        north.deliver(*(marked_message(name, ADA, size=LARGE if name == "large" else 300) for name in names))
        with north.reading() as client:
            client.create("Old")
            client.uid("MOVE", "4", "Old")
            client.delete("Old")
            client.uid("COPY", "1", "Archive")
            client.uid("STORE", "3", "+FLAGS", "(\\Deleted)")
            client.expunge()
        self.cluster.settle(messages=3)
        before = shown(south, "INBOX", "Archive")
        south.stop()
        self.assertEqual({name for name, _ in markers(south, *names)}, set(names))

        seal(north)
        with north.reading(readonly=True) as during:
            until("all is converted", lambda: seal_status(north)["messages"]["plain"] == 0)
            during.noop()  # a session that has selected the plain state pins it for a minute, or until its next command
            wait_until_sealed(north, 5, plaintext_on=[south])
            self.assertEqual(during.uid("FETCH", "1:*", CACHED), before[0][3])
        south.start()
        wait_until_sealed(north, 5)
        self.cluster.check_refs()
        for node in north, south:
            self.assertEqual(markers(node, *names), {})
            self.assertEqual(shown(node, "INBOX", "Archive"), before)
            node.cli("fsck")
        south.cli("undelete", ADA, "3")
        self.assertIn(marked_message("expunged", ADA, size=300), b"".join(bodies(south, "INBOX")))

    def test_a_node_keeps_each_form_until_it_has_the_one_that_replaces_it(self):
        north, south = self.begin("north", "south")
        north.deliver(*(marked_message(f"old {n}", ADA, size=1 << 20) for n in range(16)))
        self.cluster.settle(messages=16)
        before = bodies(south, "INBOX")

        def turn_on():
            seal(north)
            wait_until_sealed(north, 16, plaintext_on=[south])

        def turn_off():
            south.stop()  # with open keys, it could unseal the mail itself before it has fetched much
            south.start()
            north.cli("seal", "off", ADA, "--password-stdin", given=PASSWORDS[ADA] + "\n")
            until("all is plain", lambda: seal_status(north)["messages"] == {"sealed": 0, "plain": 16})

        for convert in turn_on, turn_off:
            self.cluster.cut(north, south)
            convert()
            carried = interrupt_after(self.cluster, north, south, 12 << 20)  # of 16 MiB
            self.cluster.heal(north, south)
            north.cli("cluster", "address", south.name, self.cluster.address(north, south))
            until("the transfer is interrupted", lambda carried=carried: carried() > 12 << 20 and not south.is_linked(north))
            self.assertTrue(bodies(south, "INBOX") == before, f"south has lost mail to {convert.__name__}")

            self.cluster.heal_now(north, south)
            self.cluster.check_refs()
            self.assertLess(carried(), 24 << 20, "stored bodies were transferred again")
            until("south has erased", lambda: not seal_status(north)["plaintext_on"])
            self.assertTrue(bodies(south, "INBOX") == before)
        plain = re.findall(r"blob (\w+)\t00/", self.git(south, "ls-tree", "-r", f"refs/mail/{ADA}:INBOX"))
        self.assertGreaterEqual(len(plain), 16)
        seal(north)
        wait_until_sealed(north, 16)
        for node in north, south:
            stored = self.git(node, "cat-file", "--batch-all-objects", "--batch-check")
            self.assertEqual([blob for blob in plain if blob in stored], [], "a pin has kept plaintext")

    def relay_sealed_entries(self):
        """North seals two messages.  South hears of that only from the thin node west, which has moved one of them."""
        self.cluster = self.enterContext(
            Cluster("north", "south", "west", make=lambda name: member(name, settings=NO_BODIES if name == "west" else ""))
        )
        north, south, west = self.cluster.members
        north.deliver(marked_message("small", ADA), marked_message("large", ADA, size=LARGE))
        north.do("MOVE", "2", "Archive")
        self.cluster.check_refs()
        before = shown(south, "INBOX", "Archive")
        self.cluster.cut(south, north)
        self.cluster.cut(south, west)
        seal(north)
        until("the thin node has the sealed entries", lambda: seal_status(west)["messages"] == {"sealed": 2, "plain": 0})
        self.cluster.cut(north, west)
        west.do("MOVE", "1", "Archive")
        self.cluster.heal_now(south, west)
        self.assertEqual(shown(south, "INBOX", "Archive"), before)
        return north, south, west

    def test_old_mail_outlives_the_server_that_has_sealed_it(self):
        north, south, _ = self.relay_sealed_entries()
        before = bodies(south, "INBOX") + bodies(south, "Archive")
        north.stop()
        south.cli("cluster", "remove", "north")
        until("south has given the entries its own forms", lambda: sorted(bodies(south, "Archive")) == sorted(before))
        wait_until_sealed(south, 2)
        self.assertTrue(sorted(bodies(south, "Archive")) == sorted(before))
        self.assertEqual(markers(south, "small", "large"), {})

    def test_a_state_waits_if_its_sender_lacks_the_new_forms(self):
        north, south, west = self.relay_sealed_entries()
        self.cluster.heal_now(north, south)
        self.cluster.heal_now(north, west)
        self.cluster.settle(messages=2)
        self.assertEqual(seal_status(south)["messages"]["plain"], 0)
        self.assertEqual(len(bodies(south, "Archive")), 2)

    def test_mail_from_behind_a_partition_is_sealed_and_new_mail_travels_as_steps(self):
        north, south = self.begin("north", "south")
        self.cluster.cut(north, south)
        seal(north)
        wait_until_sealed(north, 0, plaintext_on=[south])
        south.deliver(marked_message("behind", ADA))
        self.cluster.heal_now(north, south)
        wait_until_sealed(north, 1)
        self.cluster.check_refs()
        logged = {node: len(node.log()) for node in (north, south)}  # a copy may be late while its node catches up or erases
        south.deliver(marked_message("new", ADA), marked_message("new and large", ADA, size=LARGE))
        self.cluster.settle(messages=3)
        self.cluster.check_refs()
        for node in north, south:
            self.assertEqual(markers(node, "behind", "new", "new and large"), {})
            self.assertNotIn(f"steps-not-applied user={ADA}", node.log())  # the cut may interrupt the system account's
            self.assertNotIn(f"copy-late user={ADA}", node.log()[logged[node]:])
            self.assertNotIn("sender@", node.cli("log", ADA).stdout)

    def test_erased_plaintext_that_a_partitioned_node_has_moved_copied_or_undeleted_is_sealed_again(self):
        north, south = self.begin("north", "south")
        sent = {name: marked_message(name, ADA, size=size) for name, size in (("moved", LARGE), ("copied", 300), ("back", 300))}
        north.deliver(*sent.values())
        north.do("STORE", "3", "+FLAGS", "(\\Deleted)")
        north.do("EXPUNGE", "3")
        self.cluster.settle(messages=2)
        self.cluster.cut(north, south)
        seal(north)
        wait_until_sealed(north, 3, plaintext_on=[south])
        south.do("MOVE", "1", "Archive")
        south.do("COPY", "2", "Archive")
        south.cli("undelete", ADA, "3")
        self.cluster.heal_now(north, south)
        self.cluster.settle(messages=4)
        until("all have erased", lambda: not seal_status(north)["plaintext_on"])
        self.cluster.check_refs()
        for node in north, south:
            for mailbox, names in ("INBOX", ("copied", "back")), ("Archive", ("moved", "copied")):
                for stored, name in zip(bodies(node, mailbox), names, strict=True):
                    self.assertIn(sent[name], stored)
            self.assertEqual(markers(node, *sent), {})
            node.cli("fsck")

    def test_a_node_that_is_rolled_back_to_before_the_sealing_erases_the_plaintext_again(self):
        north, south = self.begin("north", "south")
        north.deliver(marked_message("secret", ADA, size=300))
        self.cluster.settle(messages=1)
        take_image(south)
        self.cluster.cut(north, south)
        seal(north)
        wait_until_sealed(north, 1, plaintext_on=[south])
        self.cluster.heal_now(north, south)  # it confirms last, so no later confirmation makes it look again
        wait_until_sealed(north, 1)
        roll_back(south)
        later = self.enterContext(Later())
        later.go_on(60)  # the floor has passed the lost changes
        south.serve_env = later.env
        self.assertTrue(markers(south, "secret"))
        south.start()
        self.cluster.heal_now(north, south)
        until("south has erased it again", lambda: south.log().count("plaintext-erased") == 2)
        wait_until_sealed(north, 1)
        for node in north, south:
            self.assertEqual(markers(node, "secret"), {})

    def test_a_crash_interrupts_nothing_and_a_plain_user_keeps_the_same_message(self):
        north, = self.begin("north")
        shared = marked_message("shared", ADA, size=LARGE)
        names = [f"old {n}" for n in range(3)]
        for user in ADA, BOB:
            with north.reading(user) as client:
                client.append("INBOX", None, None, shared)
        north.deliver(*(marked_message(name, ADA, size=300) for name in names))
        before = shown(north, "INBOX")
        seal(north)
        until("some mail is sealed", lambda: "mail-sealed" in north.log())
        north.kill()
        north.start()
        wait_until_sealed(north, 4)
        self.assertEqual(markers(north, *names), {})
        self.assertEqual(shown(north, "INBOX"), before)
        self.assertEqual(north.do("FETCH", "1", "(BODY.PEEK[])", user=BOB)[0][1], shared)

    def test_seal_off_gives_back_the_plain_forms_and_a_purge_erases_sealed_ones(self):
        north, south = self.begin("north", "south")
        seal(north)
        north.deliver(*(marked_message(name, ADA, size=size) for name, size in (("a", 300), ("b", LARGE), ("purged", 300))))
        wait_until_sealed(north, 3)
        piece = re.search(r"blob (\w+)\t00/00000003", self.git(north, "ls-tree", "-r", f"refs/mail/{ADA}:INBOX"))[1]
        north.cli("purge", ADA, "INBOX", "3")
        until("all have purged", lambda: "purged-everywhere" in north.log())
        for node in north, south:
            self.assertNotIn(piece, self.git(node, "cat-file", "--batch-all-objects", "--batch-check"))
        before = shown(north, "INBOX")
        south.cli("seal", "off", ADA, "--password-stdin", given=PASSWORDS[ADA] + "\n")
        until("all is plain", lambda: seal_status(north)["messages"] == {"sealed": 0, "plain": 2})
        self.assertEqual(shown(north, "INBOX"), before)
        self.cluster.check_refs()

    def git(self, node, *words):
        node.cli("checkpoint")
        return git(node, *words)


class ThinLaptop(ThinCase):
    def leave_with(self, message, **how):
        """The laptop lists the message, lacks its body, and is offline."""
        self.begin(**how)
        self.north.cli("passwd", ADA, "--password-stdin", given=PASSWORDS[ADA] + "\n")
        self.north.users[ADA] = self.laptop.users[ADA] = PASSWORDS[ADA]
        self.north.deliver(message)
        self.cluster.check_refs()
        self.cluster.cut(self.north, self.laptop)
        return self.north, self.laptop

    def test_a_message_that_it_has_moved_meanwhile_gets_the_sealed_form(self):
        message = marked_message("moved", ADA)
        for grants in (ADA,), ():
            with self.subTest(grants=grants):
                north, laptop = self.leave_with(message, grants=grants)
                laptop.do("MOVE", "1", "Archive")
                seal(north)
                wait_until_sealed(north, 1, plaintext_on=[laptop])
                self.meet()
                wait_until_sealed(north, 1)
                self.assertIn(message, b"".join(bodies(north, "Archive")))
            self.doCleanups()

    def test_a_laptop_hands_in_plain_and_sealed_mail_and_lists_all_while_offline(self):
        north, laptop = self.leave_with(marked_message("old", ADA))
        append(laptop, marked_message("offline", ADA))
        seal(north)
        wait_until_sealed(north, 1, plaintext_on=[laptop])
        self.meet()
        wait_until_sealed(north, 2)
        append(laptop, marked_message("sealed there", ADA, size=LARGE))
        north.deliver(marked_message("sealed here", ADA))
        self.cluster.settle(messages=4)
        self.cluster.cut(north, laptop)
        self.assertEqual(len(laptop.names()), 4)
        for node in north, laptop:
            self.assertEqual(markers(node, "old", "offline", "sealed there", "sealed here"), {})
        self.assertNotIn("state-amended", north.log())
