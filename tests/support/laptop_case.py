"""Servers and a laptop that holds only Ada's mail."""

import unittest

from case import ADA, message
from nodes import Cluster, Member


class LaptopCase(unittest.TestCase):
    def begin(self, laptop, *servers, make=Member):
        self.cluster = self.enterContext(Cluster(*servers, make=make))
        self.north, self.laptop = self.cluster.members[0], laptop
        self.cluster.members.append(laptop)
        self.cluster.join(laptop, self.north, grants=(ADA,))
        for server in self.cluster.members[:-1]:
            self.cluster.wait_for_link(laptop, server)

    def deliver(self, *subjects):
        self.north.deliver(*map(message, subjects))
        self.cluster.settle(messages=len(subjects))
