"""Nodes of every earlier format (tests/released) are upgraded apart, or put back to an image from before the upgrade."""

import json
import re
import unittest

from case import ADA, message
from nodes import until
from support.snapshots import OldSite, old_sites, told
from support.thin_case import expunge

YEAR_S = 365 * 86400
PAUSE_S = 20 * 60  # the floor of a second server rises by 28 UIDs in this time


def deliver(node, *subjects):
    node.deliver(*map(message, subjects))
    until(f"{node.name} has given them UIDs", lambda: set(subjects) <= set(node.names().values()))


def contents(seen):
    """Returns the flags, dates and digests in each mailbox of a `told`.  UIDs depend on the node that assigns them."""
    return {(user, name): sorted(re.sub(r" modseq \d+", "", text) for text in mailbox["messages"].values())
            for user, of_user in seen["users"].items() for name, mailbox in of_user["mailboxes"].items()}


class OldSiteCase(unittest.TestCase):
    def open(self, name, **more):
        """Returns the site with its link cut."""
        self.named = {}
        site = OldSite(name, **more)
        site.sever(*site.members)
        return site

    def check_uids(self, seen):
        """No UID of a `told` may have named another message before."""
        for user, of_user in seen["users"].items():
            for name, mailbox in of_user["mailboxes"].items():
                validity = re.search(r"UIDVALIDITY (\d+)", mailbox["status"])[1]
                for uid, text in mailbox["messages"].items():
                    digest = text.rpartition(" ")[2]
                    self.assertEqual(self.named.setdefault((user, name, validity, uid), digest), digest, f"{name}: UID {uid}")

    def meet(self, site):
        site.heal_now(*site.members)
        site.settle(site.members[0].users)
        site.check_refs()
        self.check_uids(told(site.members[0]))
        for node in site.members:
            self.assertNotIn("mail-retained", node.log())
            self.assertEqual(node.cli("fsck").stdout, "no damage found\n")


class Apart(OldSiteCase):
    """Both nodes have delivered, moved, expunged, and deleted a mailbox.  The merge must equal the release's own."""

    def upgrade(self, first_name, second_after_s):
        for name in old_sites("apart"):
            with self.subTest(name), self.open(name) as site:
                first, second = sorted(site.members, key=lambda node: node.name != first_name)
                for seen in site.expected["apart"].values():
                    self.check_uids(seen)
                site.start(first)
                deliver(first, "upgraded first")
                self.check_uids(told(first))
                first.stop()
                site.later.go_on(second_after_s)
                site.start(first, second)
                deliver(second, "upgraded second")
                self.check_uids(told(second))
                self.meet(site)
                expunge(first, "upgraded second")
                expunge(second, "upgraded first")
                site.settle()
                self.assertEqual(contents(told(first)), contents(site.expected))

    def test_north_is_upgraded_first(self):
        self.upgrade("north", second_after_s=0)

    def test_south_is_upgraded_first_and_north_a_year_later(self):
        self.upgrade("south", second_after_s=YEAR_S)

    def test_they_meet_before_either_has_made_a_change(self):
        for name in old_sites("apart"):
            with self.subTest(name), self.open(name) as site:
                site.start(*site.members)
                self.meet(site)
                self.assertEqual(contents(told(site.members[0])), contents(site.expected))


class Images(OldSiteCase):
    def test_an_image_from_before_the_upgrade_reuses_no_uid_and_costs_no_mail(self):
        since, after = [f"since {number}" for number in range(8)], [f"after {number}" for number in range(3)]
        for name in old_sites("two"):
            with self.subTest(name), self.open(name, settings="keep_deleted = 0\n") as site:
                north, south = site.members
                site.start(north, south)
                old = list(south.names().values())
                deliver(south, *since)
                expunge(south, old.pop())
                self.check_uids(told(south))
                self.meet(site)

                south.stop()
                site.sever(north, south)
                site.later.go_on(PAUSE_S)
                south.init()
                site.start(south)
                deliver(south, *after)
                self.check_uids(told(south))
                expunge(south, after[0])
                south.stop()  # so that nothing in memory helps
                south.start()
                self.meet(site)
                self.assertCountEqual(north.names().values(), [*old, *since, *after[1:]])


class Forked(OldSiteCase):
    """North was put back to an image, and used under its old release.  Both branches have the same stamps, and no run tells
    them apart: the message "since" is the peer's, and "after" is north's."""

    def test_the_mail_of_both_branches_is_in_its_mailbox_or_among_deleted_mail(self):
        for name in old_sites("forked") + old_sites("forked-notebook"):
            with self.subTest(name), self.open(name) as site:
                north, peer = site.members
                site.start(peer, north)
                deliver(peer, "upgraded")
                site.heal_now(north, peer)
                site.settle()
                site.check_refs()
                self.assertLessEqual({"old", "upgraded"}, set(north.names().values()))
                deleted = [each["subject"] for each in json.loads(north.cli("deleted", ADA, "--json").stdout)]
                self.assertLessEqual({"since", "after"}, {*north.names().values(), *deleted})
