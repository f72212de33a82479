"""A cron job on one machine, whose output is mailed through `sendmail` (docs/sendmail.md).

Each run prints a unique line and appends it to a file, from which the ledger learns what must arrive.
"""

OUTPUTS = "/var/log/job-outputs"
JOB = f'root echo "<$(cat /proc/sys/kernel/random/uuid)@cron>" | tee --append {OUTPUTS}'
CONTRACTOR = "vera@example.net"


class Cron:
    sender = "root@example.org"

    def __init__(self, world, site):
        """Root's mail goes to the shared mailbox."""
        self.site, self.recipients = site, [world.shared, CONTRACTOR]
        if world.package:
            site.install(next(world.package.parent.glob("posthorn-sendmail_*.deb")))
        else:
            site.run('ln --symbolic --force "$(command -v posthorn)" /usr/sbin/sendmail')
        site.run(f"posthorn alias add {self.sender} {world.shared}")
        site.run(f"rm -rf /etc/cron.d/* /var/spool/cron/crontabs/* && touch {OUTPUTS}")  # the host's jobs
        site.write("/etc/crontab", f"MAILTO=root,{CONTRACTOR}\n@reboot {JOB}\n* * * * * {JOB}\n")

    def start(self):
        """Also runs the job at once, as after a reboot."""
        self.site.run("rm -f /run/crond.reboot && systemctl restart cron")

    def stop(self):
        self.site.run("systemctl stop cron")

    def outputs(self):
        return self.site.machine.path(OUTPUTS).read_text().split()
