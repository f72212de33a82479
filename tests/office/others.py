"""External servers on one machine: a signed DNS zone (knot), and Postfix with Dovecot for the external domains.

    outside.send("rosa@example.net", ["ada@example.org"], octets)     by their Postfix
    outside.spam("ada@example.org", octets, world.north)              from an address that is not authorized
    outside.shut("example.com"); outside.open("example.com")          its only server cannot be reached meanwhile
    outside.imap("rosa@example.net")
"""

import contextlib
import email
import imaplib
import json
import shutil
import smtplib

from nodes import until
from support import dovecot

DOMAIN = "example.org"  # ours
NETWORK = "203.0.113"  # not a private range, whose mail would not be scored
NAMES = ("rosa", "sam", "tariq", "uma", "vera")
DOMAINS = {"example.net": f"{NETWORK}.11", "example.com": f"{NETWORK}.12"}  # each with a server at an address of its own
SPAMMER = f"{NETWORK}.66"
PASSWORD = "secret"
UID = 5000  # owner of the mail files
CLIENT_S = 60

KNOT = """
server:
    rundir: /run/knot
    listen: 0.0.0.0@53
log:
  - target: stderr
    any: info
database:
    storage: /var/lib/knot
policy:
  - id: signed
    algorithm: ecdsap256sha256
    rrsig-lifetime: 365d
    rrsig-refresh: 30d
    single-type-signing: on
    ksk-lifetime: 0
template:
  - id: default
    storage: /var/lib/knot
    dnssec-signing: on
    dnssec-policy: signed
    journal-content: all
    zonefile-load: difference-no-serial
    zonefile-sync: -1
zone:
  - domain: .
    file: root.zone
"""
ZONE = """$TTL 60
. SOA ns.example.net. hostmaster.example.net. 1 3600 600 8640000 60
. NS ns.example.net.
ns.example.net. A {address}
"""
POSTFIX = {
    "compatibility_level": "3.6",
    "maillog_file": "/var/log/postfix.log",
    "myhostname": "mx.example.net",
    "mydestination": "",
    "mynetworks": "127.0.0.0/8",
    "inet_protocols": "ipv4",
    "virtual_mailbox_domains": ", ".join(DOMAINS),
    "virtual_mailbox_base": "/srv/mail",
    "virtual_uid_maps": f"static:{UID}",
    "virtual_gid_maps": f"static:{UID}",
    "smtpd_tls_security_level": "may",
    "smtpd_tls_cert_file": "/etc/postfix/certificate.pem",
    "smtpd_tls_key_file": "/etc/postfix/key.pem",
    "smtp_tls_security_level": "may",
    "minimal_backoff_time": "300s",
}
DOVECOT = dovecot.configuration(f"""
protocols = imap
listen = 0.0.0.0
ssl = no
first_valid_uid = {UID}
log_path = /var/log/dovecot.log
""", v23=f"""
disable_plaintext_auth = no
mail_location = maildir:/srv/mail/%d/%n
passdb {{
  driver = static
  args = password={PASSWORD}
}}
userdb {{
  driver = static
  args = uid={UID} gid={UID} home=/srv/mail/%d/%n
}}
""", v24=f"""
auth_allow_cleartext = yes
mail_driver = maildir
mail_home = /srv/mail/%{{user | domain}}/%{{user | username}}
mail_path = %{{home}}
mail_uid = {UID}
mail_gid = {UID}
passdb static {{
  password = {PASSWORD}
}}
userdb static {{
}}
""")


class Others:
    def __init__(self, site):
        self.site = site
        self.people = {f"{name}@{domain}": PASSWORD for domain in DOMAINS for name in NAMES}
        self.records = {}
        self.away = set()  # unreachable domains

    def start(self):
        """Starts DNS; start_mail starts the mail servers."""
        for address in (*DOMAINS.values(), SPAMMER):
            self.site.run(f"ip address add {address}/24 dev wire")
        self.start_dns()

    # DNS. -------------------------------------------------------------------------------------------------------------

    def zone(self):
        lines = [ZONE.format(address=self.site.address)]
        for domain, address in DOMAINS.items():
            lines.append(f"{domain}. MX 10 mx.{domain}.\nmx.{domain}. A {address}\n"
                         f'{domain}. TXT "v=spf1 ip4:{self.site.address} ip4:{address} -all"\n'
                         f'_dmarc.{domain}. TXT "v=DMARC1; p=reject"\n')
            lines.append(reverse(address, f"mx.{domain}"))
        lines.append(reverse(self.site.address, "mx.example.net"))
        return "".join([*lines, *self.records.values()])

    def publish(self, name, records):
        """Publishes these zone file lines, replacing those published under the same name."""
        self.records[name] = records
        self.site.write("/var/lib/knot/root.zone", self.zone())
        self.site.run("knotc zone-reload .")

    def start_dns(self):
        self.site.write("/etc/knot/knot.conf", KNOT)
        self.site.write("/var/lib/knot/root.zone", self.zone())
        self.site.run("chown -R knot: /var/lib/knot /etc/knot && systemctl start knot")
        self.anchor = until("the root is signed", lambda: self.site.run("keymgr . ds", check=False).stdout.splitlines())[0]

    # Mail. ------------------------------------------------------------------------------------------------------------

    def start_mail(self, authority):
        certificate, key = authority.certify("mx.example.net")
        shutil.copy(certificate, self.site.machine.path("/etc/postfix/certificate.pem"))
        shutil.copy(key, self.site.machine.path("/etc/postfix/key.pem"))
        boxes = " ".join(f"{{{person}={person.split('@')[1]}/{person.split('@')[0]}/}}" for person in self.people)
        settings = {**POSTFIX, "virtual_mailbox_maps": f"inline:{{ {boxes} }}"}
        self.site.write("/etc/postfix/main.cf", "".join(f"{key} = {value}\n" for key, value in settings.items()))
        self.site.write("/etc/dovecot/dovecot.conf", DOVECOT)
        self.site.run(f"install -d -o {UID} -g {UID} /srv/mail")
        self.site.run("cp /usr/share/postfix/master.cf.dist /etc/postfix/master.cf && postconf -F '*/*/chroot=n'")
        is_dummy = "oneshot" in self.site.run("systemctl show --property=Type postfix").stdout  # as in Debian 12
        self.site.run(f"systemctl start {'postfix@-' if is_dummy else 'postfix'} dovecot")

    def send(self, sender, recipients, octets):
        """Raises OSError or an smtplib error if the message is not accepted."""
        with self.site.inside(), smtplib.SMTP("127.0.0.1", 25, local_hostname="client.example", timeout=CLIENT_S) as client:
            return client.sendmail(sender, recipients, octets)

    def spam(self, recipient, octets, site, sender="winner@example.net"):
        """Sends directly to one of our nodes; smtplib's exception describes a rejection."""
        with (self.site.inside(), smtplib.SMTP(site.address, 25, local_hostname="dial-up.example", timeout=CLIENT_S,
                                               source_address=(SPAMMER, 0)) as client):
            return client.sendmail(sender, [recipient], octets)

    @contextlib.contextmanager
    def imap(self, person):
        with self.site.inside():
            client = imaplib.IMAP4("127.0.0.1", 143, timeout=CLIENT_S)
        try:
            client.login(person, PASSWORD)
            yield client
        finally:
            client.shutdown()

    def waiting(self):
        """Returns {(Message-ID, recipient)} still queued in the external Postfix."""
        found = set()
        for line in self.site.run("postqueue -j").stdout.splitlines():
            entry = json.loads(line)
            head = self.site.run(f"postcat -qh {entry['queue_id']}", check=False).stdout
            found |= {(str(email.message_from_string(head)["Message-ID"]), to["address"]) for to in entry["recipients"]}
        return found

    def sends_now(self):
        """True if a delivery is in progress.  Postfix aborts a delivery if the clock jumps meanwhile."""
        return any(json.loads(line)["queue_name"] == "active" for line in self.site.run("postqueue -j").stdout.splitlines())

    def go_on(self):
        """Makes Postfix retry deferred mail after the clock has advanced."""
        self.site.run("postqueue -f")

    def shut(self, domain):
        self.away.add(domain)
        self.site.run(f"ip address delete {DOMAINS[domain]}/24 dev wire")

    def open(self, domain):
        self.away.discard(domain)
        self.site.run(f"ip address add {DOMAINS[domain]}/24 dev wire")


def reverse(address, name):
    return f"{'.'.join(reversed(address.split('.')))}.in-addr.arpa. PTR {name}.\n"
