"""JMAP reports a cancellation as done only if no node can send the message any more."""

import unittest

from case import ADA
from nodes import until
from support.jmap_client import Client
from support.sending_node import EVE
from test_jmap_sending import SendingCase


class Cancel(SendingCase):
    names = ("north", "south")

    def schedule(self, subject):
        envelope = {"mailFrom": {"email": ADA, "parameters": {"HOLDFOR": "3600"}}, "rcptTo": [{"email": EVE}]}
        submission = self.send(self.save(subject=subject), envelope=envelope)["created"]["go"]["id"]
        until("it is in Outbox", lambda: self.status(submission)["outboxEmailId"] in self.client.call("Outbox/status")[
            "deliveryStatus"])
        return self.status(submission)

    def test_it_is_pending_until_the_other_server_knows(self):
        north, south = self.cluster.members
        sure, at_north, at_south, removed = map(self.schedule, ("sure", "at north", "at south", "removed"))
        self.assertEqual(self.client.call("Outbox/cancel", emailIds=[sure["outboxEmailId"]])["mayStillBeSent"], [])
        self.assertEqual(self.status(sure["id"])["undoStatus"], "canceled")
        self.cluster.settle()
        self.cluster.cut(north, south)
        for client, one in ((self.client, at_north), (Client(south), at_south)):
            for _ in range(2):
                done = client.call("EmailSubmission/set", update={one["id"]: {"undoStatus": "canceled"}})
                error = done["notUpdated"][one["id"]]
                self.assertEqual((error["type"], error["mayStillBeSent"]), ("cannotUnsend", True))
            now, = client.call("EmailSubmission/get", ids=[one["id"]])["list"]
            self.assertEqual((now["undoStatus"], now["deliveryStatus"][EVE]["delivered"]), ("pending", "unknown"))
        emails = [removed["outboxEmailId"]]
        self.client.call("Email/set", destroy=emails)
        self.assertEqual(self.client.call("Outbox/cancel", emailIds=emails)["mayStillBeSent"], emails)
        self.cluster.heal_now(north, south)
        until("all are canceled",
              lambda: {self.status(one["id"])["undoStatus"] for one in (at_north, at_south, removed)} == {"canceled"})
        self.assertEqual(self.relay.mails, [])

    def test_a_link_that_seems_whole_proves_nothing(self):
        one = self.schedule("removed")
        self.cluster.settle()
        for proxy in self.cluster.between(*self.cluster.members):
            proxy.stall()
        emails = [one["outboxEmailId"]]
        self.client.call("Email/set", destroy=emails)
        until("the queue has dropped it", lambda: not self.node.queued())
        self.assertEqual(self.client.call("Outbox/cancel", emailIds=emails)["mayStillBeSent"], emails)
        for proxy in self.cluster.between(*self.cluster.members):
            proxy.heal()
        until("it is canceled", lambda: self.status(one["id"])["undoStatus"] == "canceled")


if __name__ == "__main__":
    unittest.main()
