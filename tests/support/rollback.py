"""Starts a node from an older image of its disk."""

import subprocess


def take_image(node):
    node.stop()
    subprocess.run(["cp", "-a", node.data, node.folder / "image"], check=True)
    node.start()


def roll_back(node):
    """As with a snapshot of the whole disk, the key stays the file that it was, so the node cannot tell.  The image is kept."""
    node.stop()
    subprocess.run(["rm", "-rf", *(path for path in node.data.iterdir() if path.name != "node.key")], check=True)
    image = [path for path in (node.folder / "image").iterdir() if path.name != "node.key"]
    subprocess.run(["cp", "-a", *image, node.data], check=True)
