"""A source of an import is identified by where it is, who logs in, and the target.  Records of older releases still count."""

import unittest

from case import ADA, BOB
from node import claim, release
from nodes import until
from support.imap_provider import FromProvider, Provider, serving
from support.import_case import rows
from support.snapshots import upgraded


class Identity(FromProvider):
    def setUp(self):
        super().setUp()
        self.old.accounts["info"] = {"INBOX": [1, 2]}

    def file_away(self):
        client = self.imap(self.user)
        self.select(client)
        self.ok(client.uid("MOVE", "1:*", "Archive"))

    def test_equal_uids_and_dates_of_two_accounts(self):
        self.bring()
        for name in "info", "ada", "info":
            self.bring("--follow", name=name)
        self.assertEqual(self.subjects(), ["ada 1", "ada 2", "ada 3", "info 1", "info 2"])
        self.old.accounts["info"]["INBOX"].remove(1)
        self.bring("--follow", name="info")
        self.assertEqual(self.subjects(), ["ada 1", "ada 2", "ada 3", "info 2"])

    def test_a_message_of_both_accounts_stays_until_both_have_deleted_it(self):
        self.old.subject = lambda name, uid: "both" if uid == 1 else f"{name} {uid}"
        self.bring()
        self.bring(name="info")
        for name, left in ("ada", ["ada 2", "ada 3", "both", "info 2"]), ("info", ["ada 2", "ada 3", "info 2"]):
            self.old.accounts[name]["INBOX"].remove(1)
            self.bring("--follow", name=name)
            self.assertEqual(sorted(self.subjects()), left)

    def test_a_mailbox_of_both_accounts_keeps_its_name(self):
        for name in "ada", "info":
            self.old.accounts[name]["Work"] = [5, 6]
            self.bring(name=name)
        self.old.accounts["ada"]["Job"] = self.old.accounts["ada"].pop("Work")
        self.bring("--follow")
        self.assertEqual(self.subjects("Work"), ["ada 5", "ada 6", "info 5", "info 6"])

    def test_the_first_account_was_filed_away(self):
        self.bring()
        self.file_away()
        self.assertEqual(rows(self.bring(name="info")), {"INBOX": (2, 2, 2, 0, 0)})

    def test_each_target_gets_its_mail(self):
        for new in True, False:
            for name, folder, n in ("ada", "A", 3), ("info", "Info", 2), ("ada", "B", 3):
                self.assertEqual(rows(self.bring("--follow", "--folder", folder, name=name)), {"INBOX": (n, n, n * new, 0, 0)})
        self.assertEqual([self.subjects(folder)[-1] for folder in ("A", "Info", "B")], ["ada 3", "info 2", "ada 3"])
        self.assertEqual(self.subjects(), [])

    def test_another_spelling_brings_nothing_back(self):
        self.bring()
        self.bring(name="info")
        self.file_away()
        self.old.accounts["info"]["INBOX"].append(3)
        self.assertEqual(rows(self.bring(name="INFO", host="localhost")), {"INBOX": (3, 1, 1, 2, 0)})
        self.assertEqual(rows(self.bring("--folder", "inbox/")), {"INBOX": (3, 0, 0, 3, 0)})
        self.assertEqual(self.subjects(), ["info 3"])
        served = self.old.served
        self.bring(name="INFO", host="localhost")
        self.assertEqual(self.old.served, served)


class AfterUpgrade(FromProvider):
    """The old release has imported the account "ada" twice, and the mail of its INBOX was filed away: for Ada with
    `--folder Old`, which she has renamed to Mine, and for Bob without."""

    @classmethod
    def setUpClass(cls):
        """Each test has a node of its own."""

    def setUp(self):
        site = upgraded(self, "format-3/imported")
        self.node, port = site.members[0], site.expected["port"]
        until("the provider's former port is free", lambda: claim(port))
        self.addCleanup(release, [port])
        self.old = self.enterContext(serving(Provider(port)))
        self.old.accounts = {"ada": {"INBOX": [1, 2, 3], "Work": [5, 6]}, "info": {"INBOX": [1, 2]}}

    def test_the_same_command_goes_on(self):
        self.user = ADA
        self.old.accounts["ada"] = {"INBOX": [1, 2, 3, 4], "Work": [6]}
        served = self.old.served
        for new in 1, 0:
            done = self.bring("--follow", "--folder", "Old")
            self.assertEqual(rows(done), {"INBOX": (4, 1, new, 3, 0), "Work": (1, 1, 0, 0, 0)})
        self.assertEqual((self.subjects("Mine"), self.subjects("Mine/Work")), (["ada 4"], ["ada 6"]))
        self.assertEqual(self.old.served, served + 1)

    def test_a_new_target_and_a_new_account(self):
        self.user = BOB
        self.assertEqual(rows(self.bring("--folder", "Copy"))["INBOX"], (3, 3, 3, 0, 0))
        self.assertEqual(rows(self.bring(name="info")), {"INBOX": (2, 2, 2, 0, 0)})
        self.assertEqual(rows(self.bring("--follow")), {"INBOX": (3, 0, 0, 3, 0), "Work": (2, 2, 0, 0, 0)})
        self.assertEqual(self.subjects(), ["info 1", "info 2"])


if __name__ == "__main__":
    unittest.main()
