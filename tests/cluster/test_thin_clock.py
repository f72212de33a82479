"""A clock that is more than a year ahead, on a thin node or on its server."""

import unittest

from nodes import Member, until
from support.clock_offset import Later
from support.laptop_case import LaptopCase
from support.thin_case import DAY_S, ThinCase, append, bodies, deleted, expunge, hold_status, mail

WRONG_S = 400 * DAY_S


class OnTheLaptop(LaptopCase):
    def setUp(self):
        self.later = self.enterContext(Later())

    def await_bodies(self, count):
        until(lambda: f"the laptop has {count} bodies: {hold_status(self.laptop)}",
              lambda: (hold_status(self.laptop)["total"] or {}).get("complete") == count)

    def test_new_mail_is_still_fetched_ahead(self):
        self.later.set_wrong(WRONG_S)  # from its first start, so only the server can tell
        self.begin(Member("laptop", settings="hold { newer = 90d }\n", serve_env=self.later.env), "north")
        self.cluster.cut(self.laptop, self.north)
        append(self.north, mail("while offline"))
        self.cluster.heal_now(self.laptop, self.north)
        self.await_bodies(1)
        self.later.set_wrong(0)
        append(self.north, mail("corrected"))
        self.await_bodies(2)

    def test_recent_mail_is_not_dropped_as_old(self):
        self.begin(Member("laptop", serve_env=self.later.env), "north")
        recent = mail("recent")
        append(self.north, recent)
        append(self.north, mail("skipped"), "Archive")
        self.cluster.settle(messages=2)
        self.laptop.stop()  # a full node that is started with `hold` has read nothing
        self.later.set_wrong(WRONG_S)
        self.laptop.settings = "hold { newer = 90d  skip = {Archive} }\n"
        self.laptop.write_conf()
        self.laptop.start()
        self.assertIn("objects=1 ", until("bodies are dropped", lambda: self.laptop.log().partition("bodies-dropped")[2]))
        self.cluster.cut(self.laptop, self.north)
        self.assertEqual(bodies(self.laptop, "INBOX"), [recent])


class OnTheServer(ThinCase):
    def test_it_still_waits_for_the_receipt(self):
        self.begin()
        moved = self.put("moved")
        self.put("seen")
        expunge(self.north, "seen")
        self.await_receipt()
        self.cluster.cut(self.north, self.laptop)
        self.take_away("moved")
        self.laptop.stop()
        self.later.go_on(2 * DAY_S)
        expunge(self.north, "moved")

        self.later.set_wrong(WRONG_S)
        self.later.go_on(35 * DAY_S)  # for `keep_deleted`, the wrong clock is trusted by then

        def has_forgotten():
            self.later.go_on(DAY_S)
            return "seen" not in deleted(self.north)

        until("the server forgets what the laptop saw deleted", has_forgotten)
        self.assertIn("moved", deleted(self.north))
        self.later.set_wrong(0)
        self.laptop.start()
        self.meet()
        until("the server reads it", lambda: bodies(self.north, "Archive") == [moved])


if __name__ == "__main__":
    unittest.main()
