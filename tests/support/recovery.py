"""Loses a server's host, and brings the server back with `setup --recover`."""

import json
import shutil


def lose(node):
    """Ends the node, and leaves an empty host: no configuration and no data."""
    if node.process:
        node.kill()
    node.conf.unlink()
    shutil.rmtree(node.data)


def recover(node, place, *words, check=True):
    return node.cli("setup", "--recover", str(place.folder), "--key-stdin", *words, given=place.key, check=check)


def status(node):
    """Returns the unfinished recovery, or None."""
    return json.loads(node.cli("recovery", "status", "--json").stdout)["recovery"]


def step(node, name):
    """Returns whether the step is done, and the texts of its items."""
    found = next(each for each in status(node)["steps"] if each["name"] == name)
    return found["done"], [item["text"] for item in found["items"]]
