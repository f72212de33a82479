"""Clusters whose mail the last release stored, with every message whole."""

import json

from node import program
from nodes import Cluster, Member, until
from support.old_releases import FORMAT_3, older_program


def old_cluster(test, *names, **more):
    return test.enterContext(Cluster(*names, make=lambda name: Member(name, posthorn=older_program(FORMAT_3), **more)))


def upgrade(*nodes):
    for node in nodes:
        node.stop()
        node.posthorn = program()
        node.write_conf()
        node.start()


def wait_for_format_4(*nodes):
    for node in nodes:
        until(f"{node.name} has format 4",
              lambda node=node: json.loads(node.cli("cluster", "status", "--json", check=False).stdout)["format"] >= 4)


def split(node, *words):
    return json.loads(node.cli("split", "--json", *words).stdout)


def expunge(node, uid, **where):
    node.do("STORE", str(uid), "+FLAGS", "(\\Deleted)", **where)
    node.do("EXPUNGE", str(uid), **where)
