"""Posthorn becomes a server's `sendmail`.  From now on, cron mails the output of a job every minute of real time."""

from cron import Cron
from days import linked, logs
from nodes import until

EXTENDS_SITE = True


def live(world):
    site = world.north
    world.cron = Cron(world, site)
    site.run("systemctl stop posthorn")  # the first message waits in the maildrop
    world.cron.start()
    until("cron has sent mail", lambda: site.run("find /var/spool/posthorn/maildrop -type f").stdout)
    site.run("systemctl start posthorn")
    logs(site, "sendmail-accepted")
    linked(site, world.south)
