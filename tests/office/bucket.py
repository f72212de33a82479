"""Garage on the external machine, as the S3 bucket for the servers' older mail (docs/bucket.md)."""

import shutil
import unittest

from nodes import until
from support.s3_servers import BUCKET, FROM_CONDA, GARAGE, Garage

PORT = 3900
CACHE = "100K"  # a fraction of the old mail


class Bucket(Garage):
    """Runs under the machine's systemd and simulated clock, because S3 requests are signed with the time."""

    def __init__(self, site):
        self.site, self.endpoint = site, f"http://{site.address}:{PORT}"
        if not (FROM_CONDA / self.name).exists():
            raise unittest.SkipTest(f"needs {self.name}: run tests/prepare")
        shutil.copy(FROM_CONDA / self.name, site.machine.path("/usr/local/bin"))
        text = GARAGE.format(folder="/var/lib/garage", port=PORT, rpc=PORT + 1, secret=self.key[1])
        site.write("/etc/garage.toml", text.replace(f"127.0.0.1:{PORT}", f"{site.address}:{PORT}"))
        site.write("/etc/systemd/system/garage.service", "[Service]\nExecStart=/usr/local/bin/garage server\n")
        site.run("chmod 600 /etc/garage.toml && systemctl daemon-reload")
        self.open()
        until("Garage has a bucket", self.has_bucket)

    def tell(self, *words):
        return self.site.run(f"garage {' '.join(words)}", check=False)

    def shut(self):
        self.site.run("systemctl stop garage")

    def open(self):
        self.site.run("systemctl start garage")
        until("Garage answers", lambda: self.site.run(f"curl --silent {self.endpoint}", check=False).returncode == 0)

    def attach(self, server):
        server.run(f"posthorn bucket init s3://{BUCKET}/cold --endpoint {self.endpoint} --region {self.region} --cache {CACHE}"
                   " --password-stdin", given=":".join(self.key) + "\n")

    def await_upload(self, server):
        """Packs the server's journal, and waits until its mail beyond the cache is in the bucket."""
        def status():
            return server.ask("posthorn bucket status --json")

        server.run("posthorn checkpoint")
        until(lambda: f"{server.name} has uploaded: {status()}",
              lambda: (now := status())["state"] == "idle" and now["objects"])
