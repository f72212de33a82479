"""The servers that bench/run measures: each private, on free loopback ports, in a folder of its own.

A server has `name`, `where` (options that tell the load generator where to find it), `add_users`, `start`, `stop`, `pids` (its
processes) and `config_text` (what a reader needs to set it up the same way).
"""

import concurrent.futures
import contextlib
import grp
import os
import pathlib
import pwd
import re
import shutil
import signal
import subprocess
import sys

import usage

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent / "tests"))
import node  # noqa: E402
from support import dovecot  # noqa: E402

DOMAIN = "bench.example"
PASSWORD = "secret"
DOVECOT = dovecot.PROGRAM
DOVEADM = "/usr/bin/doveadm"
POSTFIX = "/usr/sbin/postfix"
POSTFIX_SERVICES = pathlib.Path("/usr/share/postfix/master.cf.dist")

# What Dovecot 2.3 and 2.4 spell alike.
DOVECOT_COMMON = """\
# Debian's Dovecot with its defaults, except for directories, ports, users, and limits for 1,000 connections.
base_dir = {folder}/run
state_dir = {folder}/state
log_path = {folder}/log
protocols = imap lmtp
listen = 127.0.0.1
ssl = yes
default_internal_user = {internal}
default_internal_group = {internal_group}
default_login_user = {login}
first_valid_uid = 1
service imap-login {{
  chroot =
  inet_listener imap {{
    port = {imap}
  }}
  inet_listener imaps {{
    port = {imaps}
  }}
  process_limit = 1200
}}
service imap {{
  process_limit = 1200
}}
service anvil {{
  chroot =
}}
service lmtp {{
  inet_listener lmtp {{
    port = {lmtp}
  }}
}}
"""

DOVECOT_CONF = DOVECOT_COMMON + """\
ssl_cert = <{folder}/certificate.pem
ssl_key = <{folder}/key.pem
disable_plaintext_auth = no
mail_location = sdbox:{folder}/mail/%n
passdb {{
  driver = static
  args = password={password}
}}
userdb {{
  driver = static
  args = uid={uid} gid={gid} home={folder}/mail/%n allow_all_users=yes
}}
service anvil {{
  client_limit = 2000
}}
service auth {{
  client_limit = 2000
}}
{settings}# COMPRESS=DEFLATE:
protocol imap {{
  mail_plugins = $mail_plugins zlib imap_zlib
}}
"""

DOVECOT_24_CONF = dovecot.VERSIONS_24 + DOVECOT_COMMON + """\
ssl_server_cert_file = {folder}/certificate.pem
ssl_server_key_file = {folder}/key.pem
auth_allow_cleartext = yes
mail_driver = sdbox
mail_home = {folder}/mail/%{{user | username}}
mail_path = %{{home}}
mail_uid = {uid}
mail_gid = {gid}
namespace inbox {{
  inbox = yes
}}
passdb static {{
  password = {password}
}}
userdb static {{
  allow_all_users = yes
}}
default_client_limit = 4000
{settings}"""

# Settings for single rows.
DOVECOT_VARIANTS = {
    "": "",
    "cpu": "",
    "office": "",
    "real-mail": "mail_fsync = never\n",
    "fsync": "mail_fsync = always\n",
    "reading": "mail_fsync = never\n",  # fills its mailboxes sooner
    "shared-login": "mail_fsync = never\nservice imap-login {\n  service_count = 0\n"
                    f"  process_min_avail = {os.cpu_count()}\n  vsz_limit = 1G\n}}\n",
    "mdbox": "mail_location = mdbox:{folder}/mail/%n\nmail_plugins = zlib\nplugin {\n  zlib_save = zstd\n}\n",
}

# The search index that Debian has for it.
DOVECOT_INDEX = """\
mail_plugins = fts fts_xapian
plugin {
  fts = xapian
  fts_xapian = partial=3 full=20
  fts_enforced = yes
}
"""


POSTFIX_CONF = """\
# Debian's Postfix with its defaults.  A private folder and port:
compatibility_level = 3.6
queue_directory = {folder}/queue
data_directory = {folder}/state
maillog_file = {folder}/log
maillog_file_prefixes = {folder}
myhostname = mail.{domain}
mydestination =
local_recipient_maps =
alias_maps =
alias_database =
mynetworks = 127.0.0.0/8
inet_interfaces = 127.0.0.1
inet_protocols = ipv4
# No deliberate pause when mail arrives faster than it leaves:
in_flow_delay = 0
"""

POSTFIX_RELAY = """\
# All mail goes to the sink, and nobody asks the DNS:
relayhost = [127.0.0.1]:{sink}
disable_dns_lookups = yes
smtpd_peername_lookup = no
"""


def process_tree(pid):
    """pid and all that descend from it."""
    parents = {}
    for name in filter(str.isdecimal, os.listdir("/proc")):
        try:
            after_name = pathlib.Path(f"/proc/{name}/stat").read_text().rpartition(")")[2].split()
        except OSError:
            continue
        parents.setdefault(int(after_name[1]), []).append(int(name))
    tree = [pid]
    for found in tree:
        tree += parents.get(found, [])
    return tree


def pss_kb(pids):
    """The memory of these processes, what they share counted once (proc(5), smaps_rollup)."""
    total = 0
    for pid in pids:
        try:
            rollup = pathlib.Path(f"/proc/{pid}/smaps_rollup").read_text()
        except OSError:
            continue
        total += sum(int(line.split()[1]) for line in rollup.splitlines() if line.startswith("Pss:"))
    return total


def make_certificate(folder):
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
                    "-subj", f"/CN={DOMAIN}", "-keyout", folder / "key.pem",
                    "-out", folder / "certificate.pem"], check=True, capture_output=True)  # as Posthorn makes it


def port(server, protocol):
    return int(server.where[protocol].rpartition(":")[2])


@contextlib.contextmanager
def running(server):
    try:
        server.start()
        yield server
    finally:
        server.stop()


class Server:
    fill_row = "fill"  # the generator's row that fills mailboxes

    def settle(self, quiet_s=usage.QUIET_S):
        """Waits for the end of background work; returns how many seconds that took."""
        return usage.wait_until_idle(self.pids, quiet_s)

    def catch_up(self):
        """The same for a measurement: every server gets as long to begin postponed work, and its unwritten pages count."""
        return self.settle(usage.INDEXING_QUIET_S) + usage.flush_seconds()


class Dovecot(Server):
    """sdbox; `settings` are lines of configuration that only this one has."""

    template = DOVECOT_24_CONF if dovecot.is_24() else DOVECOT_CONF
    fill_row = "preload"  # by LMTP it would take many minutes

    def __init__(self, name, folder, settings=""):
        self.name = name
        self.folder = pathlib.Path(folder)
        self.settings = settings
        kinds = ("imap", "imaps", "lmtp")
        self.ports = dict(zip(kinds, node.free_ports(len(kinds))))
        self.where = {kind: f"127.0.0.1:{port}" for kind, port in self.ports.items()}
        self.conf = self.folder / "dovecot.conf"
        self.process = None
        self.set_up()

    def set_up(self):
        for part in ("run", "state", "mail"):
            (self.folder / part).mkdir(parents=True)
        self.folder.chmod(0o755)
        owner = pwd.getpwuid(os.geteuid())
        users = {"internal": owner.pw_name, "login": owner.pw_name}
        if owner.pw_uid == 0:  # it does not touch mail as root
            owner = pwd.getpwnam("nobody")
            users = {"internal": "dovecot", "login": "dovenull"}
            os.chown(self.folder / "mail", owner.pw_uid, owner.pw_gid)
        internal_group = grp.getgrgid(pwd.getpwnam(users["internal"]).pw_gid).gr_name
        make_certificate(self.folder)
        self.conf.write_text(self.template.format(folder=self.folder, password=PASSWORD, uid=owner.pw_uid,
                                                  gid=owner.pw_gid, internal_group=internal_group,
                                                  settings=self.settings, **users, **self.ports))

    def add_users(self, names):
        pass  # the static userdb knows everybody

    def command(self, *words):
        return [DOVECOT, *words]

    def start(self):
        self.process = subprocess.Popen(self.command("-F", "-c", str(self.conf)))
        for kind in ("imap", "lmtp"):
            node.wait_for_greeting(self.ports[kind], self.process)

    def stop(self):
        if self.process:
            self.process.send_signal(signal.SIGTERM)
            self.process.wait()

    def wait_for_index(self, user):
        """It has none as it comes."""
        if "fts" in self.settings:
            subprocess.run([DOVEADM, "-c", self.conf, "index", "-u", user, "INBOX"], check=True)

    def pids(self):
        return process_tree(self.process.pid)

    def version(self):
        return "Dovecot " + subprocess.run(self.command("--version"), capture_output=True, text=True,
                                           check=True).stdout.split()[0]

    def config_text(self):
        return self.conf.read_text()


class Posthorn(Server):
    """The release build, its defaults."""

    def __init__(self, name, folder, settings=""):
        self.name = name
        self.folder = pathlib.Path(folder)
        submission, sink = node.free_ports(2)
        self.node = node.Node(domain=DOMAIN, folder=folder, settings=(
            f"{settings}limits {{ recipients_hour = 1000000 }}\n"
            f'listen {{ submission = {{"127.0.0.1:{submission}"}} }}\n'))
        ports = {**self.node.port, "submission": submission, "sink": sink}
        self.where = {kind: f"127.0.0.1:{ports[kind]}" for kind in ("imap", "imaps", "lmtp", "smtp", "submission", "sink")}
        self.node.init()
        self.node.cli("domain", "add", DOMAIN)

    def use_sink(self):
        """Relays all outbound mail to the generator."""
        self.node.cli("route", "add", "out", "--host", self.where["sink"], "--tls", "off")
        self.node.cli("route", "use", "--via", "out")

    def add_users(self, names):
        def add(name):
            self.node.cli("user", "add", f"{name}@{DOMAIN}", "--password-stdin", given=PASSWORD + "\n")

        with concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as pool:
            list(pool.map(add, names))

    def start(self):
        self.node.start()

    def stop(self):
        self.node.stop()

    def wait_for_index(self, user):
        self.settle()

    def settle(self, quiet_s=usage.QUIET_S):
        return usage.settle_node(self.node, quiet_s)

    def pids(self):
        return process_tree(self.node.process.pid)

    def version(self):
        return usage.version(self.node)

    def config_text(self):
        return self.node.conf.read_text()


class Postfix(Server):
    """Debian's master.cf, but for the port.  It needs root, as always."""

    def __init__(self, name, folder, settings=None, more_services=""):
        """`settings`: lines of main.cf in place of those that relay all mail to the sink."""
        if os.geteuid() != 0:
            raise RuntimeError("Postfix needs root")
        self.name = name
        self.folder = pathlib.Path(folder)
        submission, sink = node.free_ports(2)
        self.port = submission
        self.where = {"submission": f"127.0.0.1:{submission}", "sink": f"127.0.0.1:{sink}"}
        self.conf = self.folder / "conf" / "main.cf"
        self.process = None
        for part in ("conf", "queue", "state"):
            (self.folder / part).mkdir()
        self.folder.chmod(0o755)
        shutil.chown(self.folder / "state", "postfix")
        self.conf.write_text(POSTFIX_CONF.format(folder=self.folder, domain=DOMAIN) +
                             (settings or POSTFIX_RELAY.format(sink=sink)))
        services = POSTFIX_SERVICES.read_text() + more_services
        self.conf.with_name("master.cf").write_text(
            re.sub(r"^smtp(?= +inet)", f"127.0.0.1:{submission}", services, flags=re.MULTILINE))

    def add_users(self, names):
        pass  # clients of this machine may send

    def use_sink(self):
        pass  # it is the relayhost

    def start(self):
        self.process = subprocess.Popen([POSTFIX, "-c", str(self.conf.parent), "start-fg"])
        node.wait_for_greeting(self.port, self.process)

    def stop(self):
        if self.process and self.process.poll() is None:
            subprocess.run([POSTFIX, "-c", str(self.conf.parent), "stop"], capture_output=True, check=True)
            self.process.wait()

    def pids(self):
        return process_tree(self.process.pid)

    def version(self):
        return "Postfix " + subprocess.run(["/usr/sbin/postconf", "-c", self.conf.parent, "-h", "mail_version"],
                                           capture_output=True, text=True, check=True).stdout

    def config_text(self):
        return self.conf.read_text()
