"""Debian's Postfix and Dovecot as the old host of example.org, on loopback ports of their own.  Needs root.

Postfix delivers by LMTP, refuses the subject "refuse me" after DATA, and relays mail for "stray" back to the port `home`.
Dovecot has the master user "admin".
"""

import contextlib
import imaplib
import pathlib
import pwd
import shutil
import subprocess
import tempfile

from case import CLIENT_S
from node import free_ports, release, wait_for_greeting
from support import dovecot

PASSWORD = "old secret"
MASTER_PASSWORD = "master secret"
DOVECOT = dovecot.configuration("""
base_dir = {folder}/run
state_dir = {folder}/dovecot-state
log_path = {folder}/dovecot.log
protocols = imap pop3 lmtp
listen = 127.0.0.1
auth_failure_delay = 0
login_trusted_networks = 127.0.0.0/8
first_valid_uid = 1
mail_fsync = never
service anvil {{
  chroot =
  unix_listener anvil-auth-penalty {{
    mode = 0
  }}
}}
service lmtp {{
  inet_listener lmtp {{
    port = {lmtp}
  }}
}}
""", v23="""
ssl_cert = <{certificate}
ssl_key = <{key}
mail_location = maildir:~/Maildir
passdb {{
  driver = passwd-file
  master = yes
  args = {folder}/masters
}}
passdb {{
  driver = passwd-file
  args = {folder}/users
}}
userdb {{
  driver = static
  args = uid={uid} gid={gid} home={folder}/mail/%n
}}
""", v24="""
ssl_server_cert_file = {certificate}
ssl_server_key_file = {key}
mail_driver = maildir
mail_path = ~/Maildir
passdb masters {{
  driver = passwd-file
  master = yes
  passwd_file_path = {folder}/masters
}}
passdb passwd-file {{
  passwd_file_path = {folder}/users
}}
userdb static {{
  fields {{
    uid = {uid}
    gid = {gid}
    home = {folder}/mail/%{{user | username}}
  }}
}}
""")
LOGIN_SERVICE = """
service {name}-login {{
  chroot =
  inet_listener {name} {{
    port = {clear}
  }}
  inet_listener {name}s {{
    port = {secure}
  }}
}}
"""
POSTFIX = """
compatibility_level = 3.6
queue_directory = {folder}/queue
data_directory = {folder}/state
maillog_file = {folder}/postfix.log
maillog_file_prefixes = {folder}
myhostname = old.example.org
mydestination =
alias_maps =
mynetworks = 127.0.0.0/8
inet_interfaces = 127.0.0.1
inet_protocols = ipv4
in_flow_delay = 0
smtp_dns_support_level = disabled
lmtp_dns_support_level = disabled
smtpd_peername_lookup = no
default_transport = discard
recipient_delimiter = +
virtual_mailbox_domains = example.org
virtual_mailbox_maps = texthash:{folder}/mailboxes
virtual_transport = lmtp:inet:127.0.0.1:{lmtp}
transport_maps = inline:{{ stray@example.org=smtp:[127.0.0.1]:{home} }}
header_checks = regexp:{{ {{/^Subject: refuse me/ REJECT not wanted}} }}
smtpd_tls_security_level = may
smtpd_tls_cert_file = {certificate}
smtpd_tls_key_file = {key}
"""
SERVICES = """
127.0.0.1:{smtp} inet n - n - - smtpd
cleanup   unix  n - n - 0 cleanup
qmgr      unix  n - n 300 1 qmgr
tlsmgr    unix  - - n 1000? 1 tlsmgr
rewrite   unix  - - n - - trivial-rewrite
bounce    unix  - - n - 0 bounce
defer     unix  - - n - 0 bounce
trace     unix  - - n - 0 bounce
proxymap  unix  - - n - - proxymap
smtp      unix  - - n - - smtp
lmtp      unix  - - n - - lmtp
discard   unix  - - n - - discard
retry     unix  - - n - - error
anvil     unix  - - n - 1 anvil
scache    unix  - - n - 1 scache
postlog   unix-dgram n - n - 1 postlogd
"""
PROGRAMS = "/usr/sbin/postfix", dovecot.PROGRAM, "/usr/lib/dovecot/pop3"
PORTS = "smtp", "lmtp", "imap", "imaps", "pop3", "pop3s"


class OldHost:
    def __init__(self, users, home, certificate, key):
        self.users = users
        self.port = dict(zip(PORTS, free_ports(len(PORTS)), strict=True))
        self.values = {"home": home, "certificate": certificate, "key": key, **self.port}

    def write_files(self):
        owner = pwd.getpwnam("nobody")
        values = {**self.values, "folder": self.folder, "uid": owner.pw_uid, "gid": owner.pw_gid}
        for name, user in {"conf": "root", "queue": "root", "state": "postfix", "mail": "nobody"}.items():
            (self.folder / name).mkdir()
            shutil.chown(self.folder / name, user)
        logins = [LOGIN_SERVICE.format(name=name, clear=self.port[name], secure=self.port[f"{name}s"])
                  for name in ("imap", "pop3")]
        files = {
            "dovecot.conf": DOVECOT.format(**values) + "".join(logins),
            "users": "".join(f"{user}:{{PLAIN}}{PASSWORD}\n" for user in self.users),
            "masters": f"admin:{{PLAIN}}{MASTER_PASSWORD}\n",
            "mailboxes": "".join(f"{user} yes\n" for user in (*self.users, "stray@example.org")),
            "conf/main.cf": POSTFIX.format(**values),
            "conf/master.cf": SERVICES.format(**values),
        }
        for name, text in files.items():
            (self.folder / name).write_text(text)

    def __enter__(self):
        with contextlib.ExitStack() as stack:
            stack.callback(release, list(self.port.values()))
            self.folder = pathlib.Path(stack.enter_context(
                tempfile.TemporaryDirectory(prefix="posthorn-old-host.", ignore_cleanup_errors=True)))
            self.folder.chmod(0o755)
            self.write_files()
            server = stack.enter_context(subprocess.Popen([dovecot.PROGRAM, "-F", "-c", self.folder / "dovecot.conf"]))
            stack.callback(server.terminate)
            command = "/usr/sbin/postfix", "-c", self.folder / "conf"
            postfix = stack.enter_context(
                subprocess.Popen([*command, "start-fg"], stdin=subprocess.DEVNULL, stderr=subprocess.DEVNULL))
            stack.callback(subprocess.run, [*command, "stop"], check=False)  # the process is a shell wrapper
            wait_for_greeting(self.port["smtp"], postfix)
            wait_for_greeting(self.port["imap"], server)
            self.stack = stack.pop_all()
        return self

    def __exit__(self, *_):
        self.stack.close()

    def imap(self, user):
        client = imaplib.IMAP4("127.0.0.1", self.port["imap"], timeout=CLIENT_S)
        client.login(user, PASSWORD)
        return client

    def find(self, user, subject):
        """Returns the user's message with that subject, or None."""
        with self.imap(user) as client:
            return find(client, subject)


def find(client, subject, mailbox="INBOX"):
    """Returns the first message of the mailbox that has the text, or None."""
    client.select(mailbox, readonly=True)
    numbers = client.search(None, "TEXT", f'"{subject}"')[1][0].split()
    return client.fetch(numbers[0].decode(), "(BODY.PEEK[])")[1][0][1] if numbers else None
