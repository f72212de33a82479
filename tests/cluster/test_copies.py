"""`copies = 2` counts bytes: whatever a node has acknowledged can be read at its peer, even if the link ends at that moment."""

import concurrent.futures
import smtplib
import unittest

from case import ADA, BOB, message
from nodes import Cluster, Member, until
from support import preload
from support.attachments import append, attachment, bodies, with_attachment
from support.sealing import seal

MB = 1 << 20
LARGE = 9 * MB  # more than a node fetches before it adopts a state
STALLED_S = 2.5  # longer than a silent peer is waited for


class Copies(unittest.TestCase):
    def enter(self, **north_options):
        self.cluster = self.enterContext(Cluster(
            "north", "south", make=lambda name: Member(name, **(north_options if name == "north" else {}))))
        self.north, self.south = self.cluster.members
        self.north.deliver(message("first"))  # north assigns the UIDs
        self.cluster.settle(messages=1)

    def limit(self, rate):
        for proxy in self.cluster.between(self.north, self.south):
            proxy.rate = rate

    def crossed(self):
        return sum(sum(proxy.octets) for proxy in self.cluster.between(self.north, self.south))

    def assert_survives(self, mail, mailbox="INBOX"):
        """South has just acknowledged the mail, and is lost."""
        self.cluster.sever(self.north, self.south)
        self.south.kill()
        self.assertNotIn(f" copy-late user={ADA} ", self.south.log())
        until("north has the mail", lambda: any(body.endswith(mail) for body in bodies(self.north, mailbox=mailbox)))

    def test_large_mail_at_the_node_that_is_not_the_writer(self):
        self.enter()
        self.limit(4 * MB)  # longer than the second that a small message waits
        mail = with_attachment("plans", attachment(1, LARGE))
        self.south.deliver(mail)
        self.assert_survives(mail)

    def test_a_sealed_append_survives_the_loss_of_its_node(self):
        self.enter()
        seal(self.south)
        self.cluster.settle(messages=1)
        mail = with_attachment("plans", attachment(3, LARGE))
        append(self.south, mail)
        self.assert_survives(mail)

    def test_mail_that_a_script_files_into_a_new_mailbox(self):
        self.enter()
        script = 'require ["fileinto", "copy", "mailbox"];\nfileinto :copy :create "Plans";\n'
        self.south.cli("sieve", "put", ADA, "main", given=script)
        self.south.cli("sieve", "activate", ADA, "main")
        mail = with_attachment("plans", attachment(4, LARGE))
        self.south.deliver(mail)
        self.assert_survives(mail, "Plans")
        self.assertNotIn(" steps-not-applied ", self.north.log())

    def test_mail_without_a_copy_is_logged_in_each_partition(self):
        self.enter()
        for partition in 1, 2, 3:
            self.cluster.cut(self.north, self.south)
            self.north.deliver(message(f"apart {partition}"))
            self.assertEqual(self.north.log().count(f" warn alone user={ADA} "), partition)
            self.cluster.heal_now(self.north, self.south)
            self.cluster.settle(messages=1 + partition)

    def test_mail_while_the_peer_is_fetching_older_mail(self):
        self.enter()
        self.cluster.cut(self.north, self.south)
        self.south.deliver(*(with_attachment(f"old {n}", attachment(10 + n, MB // 4)) for n in range(60)))
        self.assertEqual(self.south.log().count(f" warn alone user={ADA} "), 1)
        self.limit(2 * MB)
        self.cluster.heal_now(self.north, self.south)
        until("north fetches messages", lambda: self.north.links()["south"]["incoming_octets"] > 0)
        mail = with_attachment("plans", attachment(5, MB))
        self.south.deliver(mail)
        self.cluster.sever(self.north, self.south)
        self.assertNotIn(f" copy-late user={ADA} ", self.south.log())
        self.south.kill()
        until("north has the mail", lambda: self.newest(self.north).endswith(mail))

    def newest(self, node):
        with node.reading(readonly=True) as client:
            item = client.fetch("*", "BODY.PEEK[]")[1][0]
        return item[1] if isinstance(item, tuple) else b""

    def test_an_attachment_for_two_users_crosses_once_and_never_again(self):
        self.enter()
        content = attachment(6, 2 * MB)
        before = self.crossed()
        with smtplib.LMTP("127.0.0.1", self.south.port["lmtp"], local_hostname="client.example") as client:
            client.sendmail("sender@example.net", [ADA, BOB], with_attachment("for both", content))
            self.assertEqual(client.getreply()[0], 250)  # for the second recipient
        self.south.deliver(with_attachment("forwarded", content, width=72))
        self.cluster.settle([ADA, BOB], messages=4)
        self.assertLess(self.crossed() - before, 2.2 * MB)

    def test_small_mail_waits_for_a_peer_whose_disk_is_slow(self):
        shim = self.enterContext(preload.shared_object("faults/shim.c"))
        disk = shim.parent / "disk"
        disk.touch()
        self.enter(serve_env={"LD_PRELOAD": str(shim), "SHIM_CONTROL": str(disk)})
        self.addCleanup(disk.write_text, "")
        mail = message("urgent")
        with concurrent.futures.ThreadPoolExecutor() as pool:
            disk.write_text("fdatasync STALL pwrite STALL")
            delivery = pool.submit(self.south.deliver, mail)
            self.assertRaises(TimeoutError, delivery.result, STALLED_S)
            disk.write_text("")
            delivery.result()
        self.assert_survives(mail)

    def test_a_link_that_ends_during_the_wait_is_logged(self):
        self.enter()
        self.limit(MB // 2)
        before = self.crossed()
        with concurrent.futures.ThreadPoolExecutor() as pool:
            delivery = pool.submit(self.south.deliver, with_attachment("plans", attachment(7, LARGE)))
            until("the bytes flow", lambda: self.crossed() > before + MB)
            self.assertFalse(delivery.done())
            self.cluster.sever(self.north, self.south)
            delivery.result()
        self.assertIn(f" warn alone user={ADA} ", self.south.log())
