"""The administrator changes settings in the browser (docs/settings.md).  They hold on every server, also on later ones."""

import json
import pathlib
import shutil
import smtplib
import subprocess

from days import says
from nodes import until

EXTENDS_SITE = True
SCRIPT = pathlib.Path(__file__).resolve().parents[2] / "web" / "office_settings.mjs"
MESSAGE_MAX_MIB = 25
RECIPIENTS_HOUR = 300
SETTINGS = {"Largest message": f"{MESSAGE_MAX_MIB} MiB", "External recipients per user and hour": str(RECIPIENTS_HOUR)}


def offered_size(site):
    with site.inside(), smtplib.SMTP("127.0.0.1", 25, local_hostname="pc.example") as client:
        client.ehlo()
        return int(client.esmtp_features["size"])


def check_settings(world):
    for site in world.servers:
        until(f"{site.name} offers the new size", lambda site=site: offered_size(site) == MESSAGE_MAX_MIB << 20)
        says(site, "posthorn config get limits.recipients_hour", str(RECIPIENTS_HOUR))


def live(world):
    site = world.north
    site.run(f"posthorn user set {world.owner} --admin on")
    facts = {"url": f"https://{site.host}/admin/", "user": world.owner, "password": world.people[world.owner],
             "chromium": shutil.which("chromium"),
             "settings": SETTINGS}
    with site.inside():
        subprocess.run(["node", SCRIPT, json.dumps(facts)], stdin=subprocess.DEVNULL, check=True)
    check_settings(world)
