"""A disk fills up, and space is freed.  Meanwhile the other sites accept the mail."""

import base64
import os
import smtplib

from days import linked, logs, mail_goes_on, says, wait_until_well
from nodes import until
from writing import letter, write

SCAN_LEN = 4 << 20  # incompressible bytes
SCAN = "a scan"
DATA = "/var/lib/posthorn"
DISK = "700m"  # the journal takes 200 of it
FILM = f"{DATA}/somebodys-film"
DOWNLOAD = f"while sleep 0.1; do cat /dev/zero >>{FILM}; done 2>/dev/null"  # also takes freed space, which no event signals


def hand_in_scan(world, site):
    head = letter(world, world.owner, [world.owner], SCAN, "")[1]
    world.send(world.owner, [world.owner], head + base64.encodebytes(os.urandom(SCAN_LEN)).replace(b"\n", b"\r\n"), site)


def refuse(world, site):
    """Submits scans until the site has no space for one; returns the error text."""
    while True:
        try:
            hand_in_scan(world, site)
        except smtplib.SMTPException as error:
            return str(error)


def delete_scans(world, site):
    """Deletes the scans as `status` advises; otherwise they would be copied to every node and to users' computers."""
    with world.imap(world.owner, site) as client:
        client.select("INBOX")
        scans = client.search(None, "SUBJECT", f'"{SCAN}"')[1][0].decode().replace(" ", ",")
        assert client.store(scans, "+FLAGS.SILENT", "\\Deleted")[0] == "OK"
        assert client.expunge()[0] == "OK"


SMALLER = f"""set -e
systemctl stop posthorn
mv {DATA} {DATA}.before
mkdir {DATA}
mount -t tmpfs -o size={DISK} tmpfs {DATA}
cp -a {DATA}.before/. {DATA}
chown --reference={DATA}.before {DATA}
chmod --reference={DATA}.before {DATA}
systemctl start posthorn"""
LARGER = f"""set -e
systemctl stop posthorn download || true
rm -f {FILM}
cp -a {DATA} {DATA}.full
umount {DATA}
rmdir {DATA}
mv {DATA}.full {DATA}
rm -r {DATA}.before
systemctl start posthorn"""


def fill_up(world, site):
    hand_in_scan(world, site)
    site.run(f"systemd-run --unit=download sh -c '{DOWNLOAD}'")
    said = refuse(world, site)
    assert "452" in said or "451" in said, said
    for here in (site, world.north):
        world.health.names(here, "disk-full")
    says(site, "posthorn status", "the disk is full", "delete some mail")
    logs(site, "disk-full")
    with world.imap(world.owner, site) as client:
        client.select("INBOX", readonly=True)
        assert client.fetch("1", "(FLAGS)")[0] == "OK"
    delete_scans(world, site)
    site.run(f"systemctl stop download && rm {FILM}")
    until("there is room", lambda: "the disk is full" not in site.run("posthorn status", check=False).stdout)
    logs(site, "disk-has-room")


def live(world):
    site = world.south
    site.run(SMALLER)
    try:
        linked(world.north, site)
        with mail_goes_on(world, world.north, deferral=452):  # for a session that was passed just before
            fill_up(world, site)
        write(world, world.owner, [world.alias], "there is room again", site)
        wait_until_well(world.north, site)
    finally:
        site.run(LARGER)
    linked(world.north, site)
    wait_until_well(site)
