"""A server's disk fills up while it keeps deleted mail for a thin node that is away."""

import os
import shutil
import smtplib
import subprocess
import unittest

import test_disk
from case import ADA
from nodes import until
from support.thin_case import ThinCase, deleted, expunge, mail

LARGE = 3_000_000  # bytes of an attachment


class FullServer(ThinCase):
    make_mount_point = test_disk.MountedDisk.__dict__["make_mount_point"]
    mounted = test_disk.MountedDisk.__dict__["mounted"]

    @classmethod
    def setUpClass(cls):
        cls.make_mount_point()
        cls.mounted("-t", "tmpfs", "-o", "size=80m,mode=0755", "posthorn")
        cls.addClassCleanup(subprocess.run, ["umount", cls.mount], check=True)

    def accepts(self, subject, size):
        try:
            self.north.deliver(mail(subject, size, attached=True))
        except (smtplib.SMTPDataError, smtplib.SMTPRecipientsRefused):
            return False
        return True

    def fill(self):
        """Other files take the free space, and mail takes the journal's."""
        with open(self.mount / "filler", "wb") as filler:
            os.posix_fallocate(filler.fileno(), 0, shutil.disk_usage(self.mount).free - (1 << 20))
        count = 0
        while self.accepts(f"filling {count}", 500_000):
            count += 1

    def test_it_gives_up_that_mail_last_and_accepts_mail_again(self):
        self.begin(server_data=self.mount / "data")
        self.put("seen")
        for subject in "moved", "second", "third":
            self.put(subject, size=LARGE, attached=True)
        expunge(self.north, "seen")
        self.await_receipt()
        self.cluster.cut(self.north, self.laptop)
        self.take_away("moved")
        self.laptop.stop()
        self.later.go_on(60)
        expunge(self.north, "moved")
        expunge(self.north, "second")
        self.north.cli("checkpoint")
        self.fill()
        expunge(self.north, "third")  # deletion still works

        def after_a_while(condition):
            self.later.go_on(60)  # the longest pause between two rounds
            return condition()

        until("the mail is given up", lambda: after_a_while(lambda: "moved" not in deleted(self.north)))
        until("that is logged, after the round that took 'seen'", lambda: self.north.log().count("deleted-mail-forgotten") >= 2)
        until("mail is accepted again", lambda: after_a_while(lambda: self.accepts("after", 3000)))

        os.remove(self.mount / "filler")
        self.laptop.start()
        self.meet()
        until("the user is told", lambda: "Mail could not be recovered" in self.laptop.names().values())
        self.assertEqual(self.laptop.messages(ADA, "Archive"), {})
        self.north.cli("fsck")


if __name__ == "__main__":
    unittest.main()
