"""`import cpanel` and `import dovecot`: a whole host in one command."""

import gzip
import imaplib
import io
import itertools
import json
import os
import pathlib
import shutil
import smtplib
import subprocess
import tarfile
import tempfile
import unittest

from case import CLIENT_S, NodeCase, message, needs, run_client
from node import Node, program
from nodes import until
from support import dovecot

HASH = "$5$salt$Z53mUeBd1FD3BCXniQAKlosKR1TVX//XeOAsVuGMwG5"  # of "old"
FILING = 'require ["fileinto", "mailbox"];\nfileinto :create "Filed";\n'
NUMBERS = itertools.count(1)


def write(path, content=""):
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_bytes(content.encode() if isinstance(content, str) else content)
    return path


def add_mail(folder, subject, pack=bytes):
    return write(folder / f"cur/1700000000.M{next(NUMBERS)}.old:2,S", pack(message(subject)))


def by_name(plan, table, field):
    return {row["name"].split("@")[0]: row[field] for row in plan[table]}


class HostCase(NodeCase):
    """Each test has its own domain, and a directory for the old host's files."""

    users = {}

    def setUp(self):
        self.root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="posthorn-host.")))
        self.domain = f"d{next(NUMBERS)}.example"
        self.scratch = self.root / "tmp"
        self.scratch.mkdir()

    def run_import(self, *words, code=0, node=None, given=""):
        done = (node or self.node).cli("import", *map(str, words), check=False, given=given,
                                       env={"TMPDIR": str(self.scratch)})
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        self.assertEqual(list(self.scratch.iterdir()), [])
        self.assertNotIn(HASH, done.stdout + done.stderr)
        return done

    def bring(self, *words, **more):
        return json.loads(self.run_import(*words, "--json", **more).stdout)

    def login(self, name, password="old"):
        client = imaplib.IMAP4("127.0.0.1", self.node.port["imap"], timeout=CLIENT_S)
        self.addCleanup(client.shutdown)
        client.login(f"{name}@{self.domain}", password)
        return client

    def user(self, name):
        return json.loads(self.node.cli("user", "list", f"{name}@{self.domain}", "--json").stdout)[0]

    def with_role(self, name, role):
        lines = map(bytes.decode, self.login(name).list()[1])
        return [line.split(' "/" ')[1].strip('"') for line in lines if f"\\{role}" in line]

    def assert_named(self, plan, *texts):
        named = "\n".join(f"{row['what']}: {row['reason']}" for row in plan["not_carried"])
        for text in texts:
            self.assertIn(text, named)


class Cpanel(HostCase):
    def setUp(self):
        super().setUp()
        self.home = self.root / "home/acme"
        self.etc, self.mail = self.home / "etc" / self.domain, self.home / "mail" / self.domain
        self.set_users(ada=HASH, bob=HASH)
        write(self.etc / "quota", "ada:1073741824\nbob:0\n")
        self.first = add_mail(self.mail / "ada", "first")
        add_mail(self.mail / "bob", "compressed", gzip.compress)
        write(self.root / "var/cpanel/users/acme", f"USER=acme\nDNS={self.domain}\nDNS1=parked.{self.domain}\n")
        write(self.root / "etc/shadow", f"acme:{HASH}:19000::::::\n")
        self.forwarders = write(self.root / "etc/valiases" / self.domain, "*: :fail: No such user, sorry\n")
        write(self.root / f"etc/vdomainaliases/parked.{self.domain}", f"parked.{self.domain}: {self.domain}\n")
        write(self.mail / "ada/sieve/main.sieve", FILING)
        (self.mail / "ada/.dovecot.sieve").symlink_to("sieve/main.sieve")
        (self.home / f"mail/.ada@{self.domain.replace('.', '_')}").symlink_to(f"{self.domain}/ada")

    def set_users(self, **hashes):
        write(self.etc / "passwd", "".join(f"{name}:x:1001:1001::/home/acme/mail/x:/home/acme\n" for name in hashes))
        write(self.etc / "shadow", "".join(f"{name}:{text}:19000::::::\n" for name, text in hashes.items()))

    def pack(self, top="cpmove-acme", nested=False, more=()):
        path = self.root / f"{top}.tar.gz"
        with tarfile.open(self.root / "homedir.tar", "w") as tar:
            tar.add(self.home, ".")
        parts = {"cp": "var/cpanel/users", "va": "etc/valiases", "vad": "etc/vdomainaliases"}
        parts |= {"homedir.tar": "homedir.tar"} if nested else {"homedir": "home/acme"}
        with tarfile.open(path, "w:gz") as tar:
            for name, source in parts.items():
                tar.add(self.root / source, f"{top}/{name}")
            for name, kind, target in more:
                member = tarfile.TarInfo(f"{top}/{name}")
                member.type, member.linkname = kind, str(target)
                tar.addfile(member, io.BytesIO())
        return path

    def test_a_live_host_receives_mail_as_before(self):
        d = self.domain
        write(self.forwarders, f"ada@{d}: bob@{d}\nsales@{d}: bob@{d},acme\n*: acme\n")
        add_mail(self.home / "mail", "cron")
        plan = self.bring("cpanel", self.root / "home")
        self.assertEqual(by_name(plan, "users", "imported"), {"ada": 1, "bob": 1, "acme": 1})
        self.assertEqual(by_name(plan, "domains", "alias_of"), {d: None, f"parked.{d}": d})
        self.assertEqual([row["what"] for row in plan["not_carried"]], ["default accounts"])
        self.assertEqual(self.user("ada")["quota"]["storage"], 1 << 30)
        for number, to in enumerate((f"ada@parked.{d}", f"sales@{d}", f"unknown@{d}")):
            self.deliver(message(f"new {number}"), to)
        bob = self.login("bob")
        until("the forwarded copy", lambda: self.select(bob) == 3)
        self.assertEqual(self.stored(bob, self.uids(bob)[0]), message("compressed"))
        self.assertEqual(self.select(self.login("ada"), "Filed"), 1)
        self.assertEqual(self.select(self.login("acme")), 3)

    def test_a_dry_run_names_what_is_left_and_changes_nothing(self):
        d = self.domain
        write(self.forwarders, f'a@{d}: "|/home/acme/a.php x,y", bob@{d}\nb@{d}: :fail: gone, sorry\n*: :blackhole:\n'
              f'ada@{d}: "|/usr/local/cpanel/bin/autorespond ada@{d} /home/acme/.autorespond"\n'
              f'list@{d}: "|/usr/local/cpanel/3rdparty/mailman/mail/mailman post list_{d}"\n')
        write(self.etc / "ada/filter", '# Exim filter\nif $header_subject: is "x" then fail endif\n')
        write(self.mail / "bob/storage/m.1")
        write(self.mail / "bob/sieve/pipe.sieve", 'require "vnd.dovecot.pipe";\n')
        add_mail(self.mail / "gone", "left behind")
        for source in (self.root, self.pack()):
            shown = self.run_import("cpanel", source, "--dry-run").stdout
            for text in (f"ada@{d}: 1 message", f"a@{d}: bob@{d}", "a.php x,y", "gone, sorry", ":discard", "mdbox",
                         "autoresponder", "Mailman", "Exim filter", "script pipe", "gone: mail without a user"):
                self.assertIn(text, shown)
        self.assertNotIn(d, self.node.cli("domain", "list").stdout)

    def test_refusals_and_discards_are_carried_over(self):
        d = self.domain
        write(self.forwarders, f'gone@{d}: ":fail: left us, sorry"\nvoid@{d}: :blackhole:\nnull@{d}: /dev/null\n'
              f"weg@{d}: :fail: gelöscht\nbob@{d}: :blackhole:\nvoid@{d}: ada@{d}\nlate@{d}: :defer: soon\n*: ada@{d}\n")
        self.assert_named(self.bring("cpanel", self.home), "gelöscht", f"bob@{d}: the rule :discard", "second line", ":defer:")
        self.assertRaisesRegex(smtplib.SMTPRecipientsRefused, "left us, sorry", self.deliver, message("x"), f"gone@{d}")
        self.assertRaises(smtplib.SMTPRecipientsRefused, self.deliver, message("x"), f"weg@{d}")
        for name in ("void", "null", "other"):
            self.deliver(message(name), f"{name}@{d}")
        self.assertEqual(self.select(self.login("ada"), "Filed"), 1)

    def test_a_discard_swallows_no_mail_that_went_to_a_pipe(self):
        d = self.domain
        write(self.forwarders, f"tickets@{d}: |/bin/ticket\norders@{d}: |/bin/order, /dev/null\n*: :blackhole:\n")
        self.assert_named(self.bring("cpanel", self.home), f"*@{d}: the rule :discard", f"orders@{d}: the rule :discard")
        for name in ("tickets", "orders"):
            self.assertRaises(smtplib.SMTPRecipientsRefused, self.deliver, message(name), f"{name}@{d}")

    def test_a_discard_behind_other_aliases_swallows_no_mail_either(self):
        d = self.domain
        write(self.forwarders, f"tickets@{d}: |/bin/ticket\norders@{d}: |/bin/order, void@{d}\n*: nobody@{d}\n"
              f"nobody@{d}: void@{d}\nvoid@{d}: /dev/null\n")
        self.bring("cpanel", self.home)
        for name in ("tickets", "orders"):
            self.assertRaises(smtplib.SMTPRecipientsRefused, self.deliver, message(name), f"{name}@{d}")
        self.deliver(message("discarded"), f"nobody@{d}")

    def test_a_discard_swallows_no_mail_for_an_alias_that_could_not_be_created(self):
        d = self.domain
        self.node.cli("domain", "add", d)
        add_mail(self.home / "mail", "for the default account")
        self.node.cli("alias", "add", f"team@{d}", f"all@{d}")
        write(self.forwarders, f"*: :blackhole:\nall@{d}: team@{d}\n")  # a loop
        self.assertEqual(by_name(self.bring("cpanel", self.home, code=1), "aliases", "state"), {"*": "failed", "all": "failed"})
        self.assertRaises(smtplib.SMTPRecipientsRefused, self.deliver, message("kept"), f"all@{d}")
        write(self.forwarders, f"*: :blackhole:\nall@{d}: ada@{d}\n")
        self.assertEqual(by_name(self.bring("cpanel", self.home), "aliases", "state"), {"*": "new", "all": "new"})
        self.deliver(message("discarded"), f"nobody@{d}")

    def discard_unknown_addresses(self, more=""):
        add_mail(self.home / "mail", "for the default account")
        write(self.forwarders, f"*: :blackhole:\n{more}")
        self.bring("cpanel", self.home)
        self.deliver(message("discarded"), f"cy@{self.domain}")

    def assert_refused(self, name):
        self.assertRaises(smtplib.SMTPRecipientsRefused, self.deliver, message(name), f"{name}@{self.domain}")

    def test_an_earlier_discard_swallows_no_mail_of_a_user_who_could_not_be_created(self):
        self.discard_unknown_addresses(f"cy@{self.domain}: :blackhole:\n")
        write(self.forwarders, "*: :blackhole:\n")
        self.set_users(ada=HASH, bob=HASH, cy=HASH)
        (self.mail / "cy/cur").mkdir(parents=True)
        self.bring("cpanel", self.home, "--dry-run")
        self.deliver(message("discarded"), f"cy@{self.domain}")
        plan = self.bring("cpanel", self.home, code=1)
        self.assert_refused("cy")
        self.assertEqual(by_name(plan, "users", "state")["cy"], "failed")
        self.assertEqual(by_name(plan, "aliases", "state"), {"*": "failed"})
        self.assert_named(plan, *(f"{name}@{self.domain}: the existing rule :discard" for name in ("*", "cy")))
        self.assertEqual(by_name(self.bring("cpanel", self.home), "aliases", "state"), {"*": "new"})
        self.deliver(message("kept"), f"cy@{self.domain}")
        self.assertEqual(self.select(self.login("cy"), "INBOX"), 1)

    def test_an_earlier_discard_swallows_no_mail_for_a_new_pipe(self):
        self.discard_unknown_addresses(f"orders@{self.domain}: /dev/null\n")
        write(self.forwarders, f"*: :blackhole:\ntickets@{self.domain}: |/bin/t\norders@{self.domain}: |/bin/o, /dev/null\n")
        self.bring("cpanel", self.home)
        for name in ("tickets", "orders"):
            self.assert_refused(name)
        write(self.forwarders, "*: :blackhole:\n")
        self.assert_named(self.bring("cpanel", self.home), "the rule :discard, as the alias exists with other targets")

    def test_a_discard_that_the_old_host_lacks_is_removed_only_if_it_takes_a_missing_user(self):
        self.discard_unknown_addresses()
        self.node.cli("alias", "add", f"spam-*@{self.domain}", ":discard")
        write(self.forwarders)
        self.set_users(ada=HASH, bob=HASH, **{"cy+di": HASH})
        self.bring("cpanel", self.home, code=1)
        self.assert_refused("cy+di")
        self.deliver(message("discarded"), f"spam-trap@{self.domain}")

    def test_unknown_files_and_settings_are_named(self):
        own = (self.etc / "novel", self.etc / "ada/unheard", self.home / "etc/.ada.hold", self.home / ".spamassassinboxenable")
        for path in (*own, self.root / "etc/localaliases", self.root / "etc/valiases/orphan.example"):
            write(path, "x\n")
        write(self.etc / "passwd", "ada:x\n")
        write(self.root / "var/cpanel/users/acme", f"DNS={self.domain}\nDNS1=far.example\nOUTGOING_MAIL_SUSPENDED=1\n")
        write(self.root / "etc/remotedomains", "far.example\n")
        for source in (self.pack(), self.root):
            plan = self.bring("cpanel", source, "--dry-run")
            self.assert_named(plan, *(path.name for path in own), "OUTGOING_MAIL_SUSPENDED", "that passwd lacks")
        self.assert_named(plan, "localaliases", "orphan.example", "far.example", "the default account")

    def test_suspensions_external_logins_and_a_linked_node_are_named(self):
        write(self.root / "var/cpanel/email_send_limits/users/acme/suspensions.json")
        write(self.root / "var/cpanel/authn/links/users/acme/acme.db")
        write(self.home / f"etc/.sales@{self.domain}.suspended_incoming")
        write(self.root / "var/cpanel/users/acme", f"DNS={self.domain}\nWORKER_NODE-Mail=node1:token\n")
        backup = self.pack(more=[(name, tarfile.REGTYPE, "") for name in ("suspensions.json", "authnlinks/acme.db")])
        for source in (self.root, backup):
            plan = self.bring("cpanel", source, "--dry-run")
            self.assert_named(plan, "suspensions.json", "identity provider", f"sales@{self.domain}: the suspension")
            self.assertEqual(["linked mail node" in row["reason"] for row in plan["not_carried"] if row["error"]], [True])

    def test_forwarders_that_exim_ignores_stay_without_effect(self):
        d = self.domain
        keys = "bare", f"*@{d}", f"ada+shop@{d}"
        write(self.forwarders, "".join(f"{key}: bob@{d}\n" for key in keys) + f"*: ada@{d}\n")
        plan = self.bring("cpanel", self.home, "--dry-run")
        self.assertEqual(by_name(plan, "aliases", "targets"), {"*": [f"ada@{d}"]})
        self.assert_named(plan, *(f"{key}: a forwarder" for key in keys))

    def test_the_default_account_keeps_its_mail_beside_a_forwarder_of_its_name(self):
        d = self.domain
        write(self.forwarders, f"cron@{d}: acme\n*: bob@{d}\n")
        self.assert_named(self.bring("cpanel", self.home, "--dry-run"), f"acme@{d}: the redirection to bob@{d}")
        write(self.forwarders, f"acme@{d}: :blackhole:\n*: acme\n")
        self.assert_named(self.bring("cpanel", self.home), f"acme@{d}: the distinction")
        self.deliver(message("kept"), f"anyone@{d}")
        self.assertEqual(self.select(self.login("acme")), 1)

    def test_a_mailbox_that_was_converted_from_mdbox_is_no_error(self):
        (self.mail / "ada/storage").mkdir()
        write(self.mail / "ada/mailbox_format.cpanel", "maildir")
        write(self.etc / "_privs.json", "{}")
        write(self.etc / "quota", f"ada:{(4 << 50) - 1}\n")  # cPanel's largest
        self.assertEqual(self.bring("cpanel", self.pack())["not_carried"], [])

    def test_an_account_on_another_partition_is_named(self):
        write(self.root / "etc/userdomains", "far.example: far\n*: nobody\n")
        write(self.root / "home2/far/etc/far.example/shadow", f"eve:{HASH}\n")
        for paths, missing in ((["home"], ["far"]), (["home", "home2"], []), (["home/acme"], [])):
            plan = self.bring("cpanel", *(self.root / path for path in paths), "--dry-run")
            self.assertEqual([row["what"] for row in plan["not_carried"] if "whole account" in row["reason"]], missing)

    def test_a_second_run_adds_only_what_is_new(self):
        write(self.forwarders, f"sales@{self.domain}: ada@{self.domain}\n")
        self.bring("cpanel", self.home)
        self.node.cli("passwd", f"ada@{self.domain}", "--password-stdin", given="a new password\n")
        self.node.cli("sieve", "put", f"ada@{self.domain}", "main", given="keep;\n")
        add_mail(self.mail / "ada", "second")
        plan = self.bring("cpanel", self.home)
        self.assertEqual(by_name(plan, "users", "imported"), {"ada": 1, "bob": 0})
        self.assertEqual({row["state"] for row in plan["domains"] + plan["users"] + plan["aliases"]}, {"exists"})
        self.assert_named(plan, "script main, as it exists with another text")
        self.assertEqual(self.select(self.login("ada", "a new password")), 2)

    def test_a_second_run_leaves_an_alias_that_has_replaced_a_refusal(self):
        gone = f"gone@{self.domain}"
        write(self.forwarders, f"{gone}: :fail: left us\n")
        self.bring("cpanel", self.home)
        self.node.cli("alias", "remove", gone)
        self.node.cli("alias", "add", gone, f"bob@{self.domain}")
        self.assert_named(self.bring("cpanel", self.home), f"{gone}: the rule :refuse:left us")
        self.deliver(message("welcome"), gone)

    def test_a_second_run_follows_a_rename(self):
        write(self.forwarders, f"sales@{self.domain}: ada@{self.domain}\n*: bob@{self.domain}\n")
        self.bring("cpanel", self.home)
        self.node.cli("user", "rename", f"ada@{self.domain}", f"king@{self.domain}")
        add_mail(self.mail / "ada", "second")
        plan = self.bring("cpanel", self.home)
        self.assertEqual(by_name(plan, "users", "imported"), {"king": 1, "bob": 0})
        self.assertEqual(by_name(plan, "aliases", "state"), {"sales": "exists", "*": "exists"})

    def test_a_bad_user_does_not_stop_the_others(self):
        self.set_users(**{"../x": HASH, "bob": "$9$unknown", "ada": HASH})
        plan = self.bring("cpanel", self.home, code=1)
        self.assertEqual(by_name(plan, "users", "imported"), {"ada": 1, "bob": 1})
        self.assert_named(plan, "not a valid user name", "unsupported password hash")

    def test_suspended_and_full_users_get_all_their_mail(self):
        self.set_users(ada=f"!!{HASH}", bob=f"*LOCKED*{HASH}")
        write(self.etc / "quota", "ada:1000\n")
        write(self.first, message("large", "text\r\n" * 1000))
        plan = self.bring("cpanel", self.home)
        self.assertEqual(by_name(plan, "users", "imported"), {"ada": 1, "bob": 1})
        self.assertTrue(self.user("bob")["suspended"])
        self.assertEqual(self.user("ada")["quota"]["storage"], 1024)
        self.node.cli("user", "resume", f"ada@{self.domain}")
        self.login("ada")

    @needs("strace")
    def test_a_killed_import_opens_no_suspended_account(self):
        self.set_users(ada=f"!!{HASH}")
        for name in (self.domain, f"parked.{self.domain}"):
            self.node.cli("domain", "add", name)
        for command in range(5, 20):  # each has its own connection, and the first four only read
            subprocess.run(["strace", "-e", f"inject=connect:signal=KILL:when={command}", program(), "-c", self.node.conf,
                            "import", "cpanel", self.home], capture_output=True, timeout=CLIENT_S, check=False)
            if f"ada@{self.domain}" in self.node.cli("user", "list").stdout:
                break
        self.assertFalse(self.user("ada")["suspended"])
        self.assertRaises(imaplib.IMAP4.error, self.login, "ada")

    def test_all_forms_of_a_backup_are_one_source(self):
        for name in (".Copies", ".Empty"):
            (self.mail / "ada" / name / "cur").mkdir(parents=True)
        os.link(self.first, self.mail / "ada/.Copies/cur" / self.first.name)
        plan = self.bring("cpanel", self.pack())
        self.assertEqual(by_name(plan, "users", "imported"), {"ada": 2, "bob": 1})
        self.assertEqual(by_name(plan, "users", "active_script"), {"ada": "main", "bob": None})
        self.assertEqual(self.select(self.login("ada"), "Empty"), 0)
        top = "backup-1.2.2026_03-04-05_acme"
        nested = self.pack(top, nested=True)
        run_client("tar", "-xf", nested, "-C", self.root)
        for source in (nested, self.root / top):
            plan = self.bring("cpanel", source)
            self.assertEqual([(row["messages"], row["imported"]) for row in plan["users"]], [(2, 0), (1, 0)])
            self.assertEqual(plan["not_carried"], [])

    def test_a_damaged_backup_or_a_wrong_path_imports_nothing(self):
        whole = self.pack().read_bytes()
        cut = write(self.root / "cut.tar.gz", whole[:len(whole) // 2])
        wrong_sum = write(self.root / "sum.tar.gz", whole[:-8] + bytes([whole[-8] ^ 1]) + whole[-7:])
        for source in (cut, wrong_sum, self.first, self.mail, self.root / "missing"):
            done = self.run_import("cpanel", source, code=1)
            self.assertIn("nothing was imported", done.stderr)
            self.assertEqual(max(line.count(str(source)) for line in done.stderr.splitlines()), 1, done.stderr)

    def test_spam_is_the_junk_folder(self):
        add_mail(self.mail / "ada/.spam", "offer")
        self.bring("cpanel", self.home)
        self.assertEqual(self.with_role("ada", "Junk"), ["spam"])

    def test_links_do_not_lead_out_of_the_account(self):
        outside = add_mail(self.root / "home/acme2", "private")
        (self.mail / "ada/cur/1700000001.link:2,").symlink_to(outside)
        (self.mail / "ada/.Other").symlink_to(self.root / "home/acme2")
        (self.mail / "ada/sieve/other.sieve").symlink_to(write(self.root / "other.sieve", "keep;"))
        shutil.rmtree(self.mail / "bob")
        (self.mail / "bob").symlink_to(self.root / "home/acme2")
        (self.etc / "quota").unlink()
        os.mkfifo(self.etc / "quota")
        write(self.home / "etc/example.org/passwd", "extra:x\n")
        plan = self.bring("cpanel", self.home, code=1)
        self.assertEqual(by_name(plan, "users", "imported"), {"ada": 1, "bob": 0})
        self.assertEqual(by_name(plan, "users", "scripts")["ada"], ["main"])
        self.assert_named(plan, ".Other: a link", "bob: a link", "other.sieve: a link", "1700000001.link", "quota",
                          "does not have this domain")

    def test_members_do_not_lead_out_of_the_archive(self):
        outside = add_mail(self.root / "outside", "private")
        ada = f"homedir/mail/{self.domain}/ada"
        plan = self.bring("cpanel", self.pack(more=[
            ("homedir/mail/../../../../../written", tarfile.REGTYPE, ""),
            (f"{ada}/.Link", tarfile.SYMTYPE, self.root / "outside"),
            (f"{ada}/.Link/written", tarfile.REGTYPE, ""),
            (f"{ada}/cur/1700000001.hard", tarfile.LNKTYPE, outside)]), code=1)
        self.assertEqual(list(self.root.rglob("written")), [])
        self.assertEqual(by_name(plan, "users", "imported"), {"ada": 1, "bob": 1})
        self.assert_named(plan, "not a path within the archive", "a symbolic link", "a hard link")

    def test_the_node_may_be_stopped(self):
        self.root.chmod(0o755)
        node = Node(folder=self.root / "node")
        node.init()
        plan = self.bring("cpanel", self.pack(), node=node)
        self.assertEqual(by_name(plan, "users", "imported"), {"ada": 1, "bob": 1})
        self.assertEqual(node.cli("sieve", "get", f"ada@{self.domain}").stdout, FILING)


REAL_DOVECOT = dovecot.configuration("""
base_dir = {root}/run
state_dir = {root}/state
log_path = {root}/log
ssl = no
""", v23="""
protocols = none
mail_location = maildir:~/Maildir:LAYOUT=fs
passdb {{
  driver = passwd-file
  args = scheme=SSHA256 username_format=%u {root}/users
}}
userdb {{
  driver = passwd-file
  args = {root}/users
  default_fields = uid=nobody gid=nogroup home={root}/vmail/%Ud/%2.256Nu/%1Mu/%-2.1n/%{{username}}
}}
plugin {{
  quota_rule = *:storage=2048
  quota_rule2 = Trash:storage=+10M
  sieve = file:{root}/sieve/%n;active={root}/sieve/%n.sieve
  sieve_before = {root}/spam.sieve
}}
""", v24="""
mail_driver = maildir
mail_path = ~/Maildir
mailbox_list_layout = fs
mail_uid = nobody
mail_gid = nogroup
mail_home = {root}/vmail/%{{user | domain | upper}}/%{{user | username | reverse | substr(0, 2)}}/%{{user | username}}
passdb passwd-file {{
  default_password_scheme = SSHA256
  passwd_file_path = {root}/users
}}
userdb passwd-file {{
  passwd_file_path = {root}/users
}}
quota "User quota" {{
  storage_size = 2M
}}
namespace inbox {{
  inbox = yes
  mailbox Trash {{
    quota_storage_extra = 10M
  }}
}}
sieve_script personal {{
  path = {root}/sieve/%{{user | username}}
  active_path = {root}/sieve/%{{user | username}}.sieve
}}
sieve_script spam {{
  type = before
  path = {root}/spam.sieve
}}
""")
# Extra fields of a user with mboxes and a quota, and of one with mdbox.
MBOX_FIELDS, MDBOX_FIELDS = (
    ("userdb_mail_driver=mbox userdb_mail_path=~/mail userdb_mail_inbox_path=~/spool userdb_quota_storage_size=5242880B "
     "userdb_quota_message_count=9", "userdb_mail_driver=mdbox userdb_mail_path=~/mdbox") if dovecot.is_24() else
    ("userdb_mail=mbox:~/mail:INBOX=~/spool userdb_quota_rule=*:bytes=5242880B:messages=9", "userdb_mail=mdbox:~/mdbox"))
DOVECOT_24 = """# 2.4.1: /etc/dovecot/dovecot.conf
dovecot_config_version = 2.4.1
mail_driver = maildir
mail_path = %{home}/mail
passdb pam {
}
passdb passwd-file {
  default_password_scheme = PLAIN
  passwd_file_path = /etc/auth/%{user | domain}.passwd
}
userdb static {
  fields {
    home = /srv/%{user | domain}/%{user | username | substr(0, 1)}
  }
}
quota "User quota" {
  storage_size = 1G
}
sieve_script personal {
  active_path = ~/active
  path = ~/filters
}
"""
SIMPLE = "mail_location = maildir:/srv/%n\npassdb {\n  args = /users\n  driver = passwd-file\n}\n"
SIMPLE_24 = "mail_driver = maildir\nmail_path = /srv/%{user | username}\npassdb passwd-file {\n  passwd_file_path = /users\n}\n"


class Dovecot(HostCase):
    def start_dovecot(self):
        """Returns the path of its configuration."""
        conf = write(self.root / "dovecot.conf", REAL_DOVECOT.format(root=self.root))
        self.root.chmod(0o755)
        (self.root / "vmail").mkdir()
        shutil.chown(self.root / "vmail", "nobody", "nogroup")
        server = self.enterContext(subprocess.Popen(["dovecot", "-F", "-c", conf], stdout=subprocess.DEVNULL,
                                                    stderr=subprocess.DEVNULL))
        self.addCleanup(server.terminate)
        until("Dovecot", (self.root / "run/master.pid").exists)
        return conf

    @needs("dovecot")
    @unittest.skipUnless(os.geteuid() == 0, "needs root")
    def test_a_real_dovecot_is_imported(self):
        d = self.domain
        salted, crypt = (run_client("doveadm", "-O", "pw", "-s", scheme, "-p", "old").decode().strip()
                         for scheme in ("SSHA256", "BLF-CRYPT"))
        write(self.root / "users", f"ada@{d}:{salted.removeprefix('{SSHA256}')}::::::\n"
              f"bob@{d}:{crypt}::::::{MBOX_FIELDS}\n"
              f"eve@{d}:{{PLAIN}}old::::::{MDBOX_FIELDS} allow_nets=192.0.2.0/24\n").chmod(0o644)
        write(self.root / "sieve/ada/main.sieve", FILING)
        (self.root / "sieve/ada.sieve").symlink_to("ada/main.sieve")
        conf = self.start_dovecot()
        for user in (f"ada@{d}", f"bob@{d}"):
            run_client("doveadm", "-c", conf, "mailbox", "create", "-u", user, "Work/2026")
            for mailbox in ("INBOX", "Work/2026"):
                run_client("doveadm", "-c", conf, "save", "-u", user, "-m", mailbox, given=message(mailbox))
        plan = self.bring("dovecot", "-", "--virtual", write(self.root / "virtual"), code=1,
                          given=run_client("doveconf", "-n", "-c", conf).decode())
        self.assertEqual(by_name(plan, "users", "imported"), {"ada": 2, "bob": 2, "eve": 0})
        self.assertEqual(by_name(plan, "users", "active_script")["ada"], "main")
        self.assert_named(plan, "mdbox", "allow_nets", "Trash:storage", "spam.sieve")
        for name, quota in (("ada", (2 << 20, None)), ("bob", (5 << 20, 9))):
            client, limits = self.login(name), self.user(name)["quota"]
            self.assertEqual((self.select(client), self.select(client, "Work/2026")), (1, 1))
            self.assertEqual((limits["storage"], limits["messages"]), quota)
        self.login("eve")

    @needs("doveconf")
    def test_doveconf_is_run_and_bare_names_need_a_domain(self):
        conf = write(self.root / "etc/dovecot/dovecot.conf", dovecot.configuration("misspelled = no\n", "", ""))
        self.assertRegex(self.run_import("dovecot", "--root", self.root, code=1).stderr, "Unknown setting: misspelled")
        write(conf, dovecot.configuration("ssl = no\n", SIMPLE, SIMPLE_24))
        write(self.root / "users", f"ada:{HASH}:1:1:Ad\xe4\r\n".encode("latin-1"))
        add_mail(self.root / "srv/ada", "first")
        self.assertIn("give --domain", self.run_import("dovecot", "--root", self.root, code=1).stderr)
        self.bring("dovecot", "--root", self.root, "--domain", self.domain)
        self.assertEqual(self.select(self.login("ada")), 1)

    def test_the_syntax_of_dovecot_2_4(self):
        write(self.root / f"etc/auth/{self.domain}.passwd", "ada:!old\nbob:old::::::nologin userdb_quota_storage_size=2G\n")
        home = self.root / "srv" / self.domain / "a"
        add_mail(home / "mail", "first")
        write(home / "filters/main.sieve", FILING)
        (home / "active").symlink_to(f"/srv/{self.domain}/a/filters/main.sieve")
        saved = write(self.root / "saved", DOVECOT_24.replace("\n", "\r\n").encode("utf-16"))
        plan = self.bring("dovecot", saved, "--root", self.root)
        self.assertEqual([(row["suspended"], row["quota"]["storage"], row["active_script"]) for row in plan["users"]],
                         [(False, 1 << 30, "main"), (True, 2 << 30, None)])
        self.assert_named(plan, "passdb pam", "no mail found")
        self.assertEqual(self.select(self.login("ada", "!old")), 1)

    def test_special_uses_come_from_the_configuration(self):
        write(self.root / "users", f"ada@{self.domain}:{HASH}\n")
        for folder in ("", ".Papierkorb", ".Deleted Items", ".Postausgang alt", ".Sent", ".Post.Entw&APw-rfe", ".Spam"):
            add_mail(self.root / "srv/ada" / folder, "first")
        uses = {"Papierkorb": r"\Trash", '"Postausgang alt"': r"\Important \Sent", "Post.Entwürfe": r'"\\Drafts"',
                "Missing": r"\Junk"}
        sections = "".join(f"mailbox {name} {{\nspecial_use = {use}\n}}\n" for name, use in uses.items())
        self.bring("dovecot", "-", "--root", self.root, given=f"{SIMPLE}namespace inbox {{\n{sections}prefix = INBOX.\n}}\n")
        self.assertEqual([self.with_role("ada", role) for role in ("Trash", "Sent", "Drafts", "Junk")],
                         [["Papierkorb"], ["Postausgang alt"], ["Post/Entw&APw-rfe"], ["Spam"]])

    def test_local_accounts_keep_their_addresses_and_unknown_settings_are_named(self):
        d = self.domain
        write(self.root / "users", f"ada:{HASH}\nbob:{HASH}\nmax:{{NOVEL}}abcdefghijklm\n")
        write(self.root / "more", f"ada:{HASH}\n")
        write(self.root / "etc/mailname", f"two.{d}\n")
        write(self.root / "etc/aliases", "root: ada\nbob: bob, ada\n")
        write(self.root / "etc/passwd", "ada:x:1000:1::/home/ada:\neve:x:1001:1::/home/eve:\n")
        write(self.root / "home/ada/.forward")
        write(self.root / "etc/postfix/main.cf", f"myorigin = /etc/mailname\r\nmydestination = {d} two.{d} !x.{d}\r\n"
              "novel_maps = x\ntransport_maps = ${stress?hash:/x}\nrelocated_maps = inline:{max=elsewhere}\n"
              "virtual_alias_maps = pcre:/patterns\n")
        write(self.root / "patterns", f"/^x.*@{d}$/ ada\n/-long@{d}$/ bob\nif !/^a/\n/^inner@/ ada\nendif\n")
        plan = self.bring("dovecot", "-", "--root", self.root, "--domain", d, "--dry-run", given=SIMPLE + (
            "passdb {\nargs = /more\ndriver = passwd-file\noverride_fields = nopassword\n}\nauth_novel = x\n"
            "userdb {\ndriver = static\nargs = user=ada\n}\nprotocol pop3 {\npassdb {\n}\n}\nauth_mechanisms = plain apop\n"))
        targets = {row["name"]: row["targets"] for row in plan["aliases"]}
        self.assertEqual([targets[name] for name in (f"root@{d}", f"root@two.{d}", f"ada@two.{d}", f"bob@two.{d}")],
                         [[f"ada@{d}"]] * 3 + [[f"bob@{d}"]])
        self.assertEqual(by_name(plan, "users", "forwards"),
                         {"ada": [], "bob": [f"ada@{d}"], "max": [":refuse:User has moved to elsewhere"]})
        self.assertEqual(by_name(plan, "users", "active_script")["max"], "forward")
        self.assert_named(plan, "novel_maps", "stress?", "!x.", "eve: a local account", "ada/.forward", "its precedence",
                          "scheme NOVEL", "a second password", "override_fields", "auth_novel", "userdb_user", "protocol pop3",
                          "apop", "logins without a domain", "recipient_delimiter: the old host has none", "inner@")

    def test_expiry_system_accounts_and_subaddress_rules_are_not_overlooked(self):
        d = self.domain
        write(self.root / "users", "".join(f"{name}:{HASH}:19000:0:99999:7::{day}:\n"
                                           for name, day in (("ada", ""), ("bob", 1), ("max", 99999))))
        write(self.root / "etc/passwd", "ada:x:1000:1::/home/ada:\nwww-data:x:33:1::/nonexistent:\n")
        write(self.root / "home/ada/.forward-list")
        write(self.root / "etc/postfix/main.cf",
              f"mydestination = {d}\nrecipient_delimiter = -\nvirtual_alias_maps = pcre:/p\n")
        write(self.root / "p", f"/bill@{d}$/ bob@{d}\n")
        plan = self.bring("dovecot", "-", "--root", self.root, "--domain", d, "--dry-run", given=SIMPLE)
        self.assertEqual(by_name(plan, "users", "suspended"), {"ada": False, "bob": True, "max": False})
        self.assert_named(plan, f"max@{d}: the account's expiry", "www-data", ".forward-list", "precedence for subaddresses")

    def test_logins_that_the_old_host_refused_are_suspended_or_named(self):
        d = self.domain
        write(self.root / "users", f"ada:{{PLAIN}}old \r\nbob:{HASH}:9000:0:90:7:10::\nmax:{HASH}:9000:0:90:7:::\n"
              f"o'neil:{HASH} \neve:{HASH}\n")
        write(self.root / "denied", "eve\n")
        add_mail(self.root / "srv/ada", "first")
        plan = self.bring("dovecot", "-", "--root", self.root, "--domain", d, given=SIMPLE + (
            "passdb {\nargs = /denied\ndeny = yes\ndriver = passwd-file\n}\nuserdb {\ndriver = static\n}\n"))
        self.assertEqual([row["name"] for row in plan["users"] if row["suspended"]], [f"bob@{d}", f"eve@{d}"])
        self.assert_named(plan, f"max@{d}: the expiry", f"o'neil@{d}: the refusal", f"eve@{d}: Dovecot's refusal of mail")
        self.login("ada", "old ")

    def test_full_names_come_from_the_gecos_field(self):
        write(self.root / "users", f"ada:{HASH}:::Ada Lövelace,Room 1,,::\nmax:{HASH}:9000:0:90:7:::\n")
        add_mail(self.root / "srv/ada", "first")
        self.bring("dovecot", "-", "--root", self.root, "--domain", self.domain,
                   given=SIMPLE + "userdb {\ndriver = static\n}\n")
        users = json.loads(self.node.cli("user", "list", "--search", f"@{self.domain}", "--json").stdout)
        self.assertEqual([user.get("full_name") for user in users], ["Ada Lövelace", None])

    def test_side_effects_of_forward_scripts_are_named(self):
        d = self.domain
        write(self.root / "users", f"ada:{HASH}\nbob:{HASH}\nmary-ann:{HASH}\n")
        write(self.root / "etc/postfix/main.cf",
              f"myorigin = {d}\nmydestination = {d} localhost\nrecipient_delimiter = -\nvirtual_alias_maps = hash:/virtual\n")
        write(self.root / "virtual", f"ada@{d} ada@localhost\nbob@{d} ada\nboth@{d} ada bob\nnested@{d} ada root\n")
        write(self.root / "etc/aliases", "root: ada\ndirect: bob\n")
        plan = self.bring("dovecot", "-", "--root", self.root, "--domain", d, "--dry-run", given=SIMPLE)
        for text, name in (("second copy", "both"), ("direct delivery", "direct"), ("subaddress of mary", "mary-ann")):
            self.assertEqual([row["what"] for row in plan["not_carried"] if text in row["reason"]], [f"{name}@{d}"])

    def test_a_post_login_script_is_named(self):
        write(self.root / "users", f"ada@{self.domain}:{HASH}\n")
        services = "service imap {\nexecutable = imap gate\n}\nservice gate {\nexecutable = script-login /bin/gate\n}\n"
        plan = self.bring("dovecot", "-", "--root", self.root, "--dry-run", given=SIMPLE + services)
        self.assertEqual([row["what"] for row in plan["not_carried"] if "service" in row["what"]], ["service gate"])

    def test_a_stopped_node_gets_the_delimiter_once(self):
        write(self.root / "users", f"ada@{self.domain}:{HASH}\n")
        write(self.root / "etc/postfix/main.cf", f"recipient_delimiter = -\nvirtual_mailbox_domains = {self.domain}\n")
        add_mail(self.root / "srv/ada", "first")
        self.root.chmod(0o755)
        node = Node(folder=self.root / "node")
        node.init()
        for changed in ("-", None):
            plan = self.bring("dovecot", "-", "--root", self.root, given=SIMPLE, node=node)
            self.assertEqual((plan["recipient_delimiter"], plan["not_carried"]), (changed, []))

    def test_virtual_aliases_are_imported(self):
        d = self.domain
        users = write(self.root / "exported", "".join(f"{name}@{d}:{HASH}\n" for name in ("ada", "bob", "eve")))
        add_mail(self.root / "srv/ada", "first")
        write(self.root / "etc/postfix/main.cf", f"myhostname = mx.{d}\nvirtual_alias_domains = one.$mydomain\n"
              "virtual_alias_maps = hash:${config_directory}/virtual,\n  proxy:mysql:/etc/postfix/sql.cf\n")
        write(self.root / "etc/postfix/virtual", f"Team@{d} ada@{d},\n# a comment\n\tbob\nteam@{d} eve@{d}\n"
              f"ada@{d} ada@{d}\nbob@{d} bob@{d} ada@{d}\neve@{d} ada@{d}\n@one.{d} @{d}\n"
              f"two.{d} anything\n@two.{d} ada@{d}\nada.king ada\nfriend@example.com ada@{d}\n")
        plan = self.bring("dovecot", "-", "--root", self.root, "--passwd", users, given=SIMPLE)
        self.assertEqual(by_name(plan, "domains", "alias_of"), {d: None, f"one.{d}": d, f"two.{d}": None})
        self.assertEqual(by_name(plan, "aliases", "targets"),
                         {"team": [f"ada@{d}", f"bob@{d}"], "*": [f"ada@{d}"], "ada.king": [f"ada@{d}"]})
        self.assert_named(plan, "mysql:", "a second entry", "friend@example.com")
        self.assertEqual(by_name(plan, "users", "scripts")["ada"], [])
        self.assertIn(f'redirect :copy "ada@{d}";', self.node.cli("sieve", "get", f"bob@{d}").stdout)
        self.assertEqual(self.node.cli("sieve", "get", f"eve@{d}").stdout, f'redirect "ada@{d}";\n')
