"""Servers and a laptop that holds only Ada's mail."""

import unittest

from case import ADA, message
from node import NO_DNS
from nodes import Cluster, Member
from support.old_releases import FORMAT_3, older_program


def old_member(name, **more):
    return Member(name, posthorn=older_program(FORMAT_3), settings=NO_DNS, **more)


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
