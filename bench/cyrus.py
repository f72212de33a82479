"""Debian's Cyrus IMAP. Its package conflicts with Dovecot's, so it is unpacked instead of installed. Needs root."""

import imaplib
import os
import pathlib
import shutil
import subprocess
import sysconfig

import servers
from build import BUILD
from node import free_ports, wait_for_greeting

PACKAGES = ("cyrus-common", "cyrus-imapd")
ARCHIVES = BUILD / "bench" / "cyrus"
USER = "nobody"

SETTINGS = """\
# Debian's Cyrus with its defaults, except for directories, ports, users, and limits for 1,000 connections.
configdirectory: {folder}/state
partition-default: {folder}/mail
sievedir: {folder}/state/sieve
hashimapspool: yes
cyrus_user: {user}
servername: {domain}
virtdomains: userid
admins: admin
allowplaintext: yes
sasl_mech_list: PLAIN
sasl_pwcheck_method: alwaystrue
tls_server_cert: {folder}/certificate.pem
tls_server_key: {folder}/key.pem
# The loads repeat their messages, which all servers must store:
duplicatesuppression: no
# The key exchange of the other servers:
tls_eccurve: X25519
"""

SERVICES = """\
START {{
  recover cmd="{programs}/ctl_cyrusdb -C {conf} -r"
}}
SERVICES {{
  imap cmd="{programs}/imapd -C {conf} -U 30" listen="{imap}" proto="tcp4" maxchild=1200
  imaps cmd="{programs}/imapd -C {conf} -U 30 -s" listen="{imaps}" proto="tcp4" maxchild=1200
  lmtp cmd="{programs}/lmtpd -C {conf} -a" listen="{lmtp}" proto="tcp4" maxchild=100
}}
DAEMON {{
  idled cmd="{programs}/idled -C {conf}"
}}
"""


def archive(package: str) -> pathlib.Path:
    ARCHIVES.mkdir(exist_ok=True)
    if not any(ARCHIVES.glob(f"{package}_*.deb")):
        subprocess.run(["apt-get", "download", package], cwd=ARCHIVES, capture_output=True, check=True)
    return next(ARCHIVES.glob(f"{package}_*.deb"))


class Cyrus(servers.Server):
    fill_row = "preload"

    def __init__(self, name: str, folder: pathlib.Path) -> None:
        if os.geteuid() != 0:
            raise RuntimeError("Cyrus needs root")
        self.name, self.folder = name, folder
        self.root = folder / "root"
        self.programs = self.root / "usr/lib/cyrus/bin"
        self.conf, self.services = folder / "imapd.conf", folder / "cyrus.conf"
        self.where = {kind: f"127.0.0.1:{port}" for kind, port in zip(("imap", "imaps", "lmtp"), free_ports(3), strict=True)}
        self.process: subprocess.Popen[bytes] | None = None
        self.set_up()

    def set_up(self) -> None:
        for part in "state/socket", "state/db", "mail":
            (self.folder / part).mkdir(parents=True)
        servers.make_certificate(self.folder)
        for path in self.folder.rglob("*"):
            shutil.chown(path, USER)
        self.folder.chmod(0o755)
        for package in PACKAGES:
            subprocess.run(["dpkg-deb", "--extract", archive(package), self.root], check=True)
        self.conf.write_text(SETTINGS.format(folder=self.folder, user=USER, domain=servers.DOMAIN))
        self.services.write_text(SERVICES.format(programs=self.programs, conf=self.conf, **self.where))

    def add_users(self, names: list[str]) -> None:
        """Creates all in one process. Mailboxes that Debian's build creates in different processes can get one id."""
        with imaplib.IMAP4("127.0.0.1", servers.port(self, "imap")) as admin:
            admin.login("admin", servers.PASSWORD)
            for name in names:
                status, text = admin.create(f"user/{name}@{servers.DOMAIN}")
                if status != "OK":
                    raise RuntimeError(f"cannot create {name}: {text[0]!r}")

    def wait_for_index(self, user: str) -> None:
        """It has no search index by default."""

    def start(self) -> None:
        libraries = self.root / "usr/lib" / sysconfig.get_config_var("MULTIARCH")
        command = [self.programs / "master", "-C", self.conf, "-M", self.services, "-p", self.folder / "state/master.pid"]
        # It ends its children by a signal to its process group.
        self.process = subprocess.Popen(command, env={"LD_LIBRARY_PATH": str(libraries)}, process_group=0)
        for kind in "imap", "lmtp":
            wait_for_greeting(servers.port(self, kind), self.process)

    def stop(self) -> None:
        if self.process:
            self.process.terminate()
            self.process.wait()

    def pids(self) -> list[int]:
        return servers.process_tree(self.process.pid) if self.process else []

    def version(self) -> str:
        return "Cyrus " + archive(PACKAGES[0]).name.split("_")[1].partition("-")[0]

    def config_text(self) -> str:
        return self.conf.read_text() + self.services.read_text()
