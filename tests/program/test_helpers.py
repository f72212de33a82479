"""The helper processes that parse mail: what they can reach, and what it costs when one crashes or hangs."""

import concurrent.futures
import contextlib
import http.client
import json
import os
import pathlib
import re
import signal
import smtplib
import unittest

from case import ADA, BOB, CLIENT_S, message
from nodes import Member, until
from program.test_monitoring import metric
from support.dns_server import DnsServer
from support.helper_processes import as_root, has_request, named, proc, state, writable_memory
from support.systemd_host import children

ZONES = {"example.net": '@ TXT "v=spf1 ip4:127.0.0.1 -all"\n_dmarc TXT "v=DMARC1; p=reject"\n',
         "strict.example": '@ TXT "v=spf1 -all"\n_dmarc TXT "v=DMARC1; p=reject"\n'}
SECRET = "a secret of the node's environment"
WORDS = {"koi8-r": "щедрость", "windows-1251": "журавль", "cp866": "облако", "iso-8859-7": "θάλασσα", "iso-8859-2": "źdźbło",
         "windows-1255": "שלום", "iso-8859-16": "țărână", "shift_jis": "東京都庁", "euc-jp": "大阪城内",
         "euc-kr": "안녕하세요", "gb18030": "图书馆员", "big5": "臺灣銀行", "tis-620": "ภาษาไทย", "utf-7": "größer",
         "utf-16": "smørbrød", "macintosh": "château", "iso-2022-jp": "北海道産"}


def health_status(node):
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", node.port["http"], timeout=CLIENT_S)) as client:
        client.request("GET", "/health")
        return client.getresponse().status


class Helpers(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.dns = cls.enterClassContext(DnsServer(ZONES))

    def setUp(self):
        settings = self.dns.setting + "spam {\n  trusted = {}\n}\n"
        self.node = self.enterContext(Member("north", settings=settings, serve_env={"SECRET": SECRET}, listeners=["http"]))
        self.spawner, = until("the spawner has its name", lambda: named(self.node.process.pid, "posthorn-spawn"))
        self.background = self.enterContext(concurrent.futures.ThreadPoolExecutor())

    def helper(self, role):
        return named(self.spawner, f"posthorn-{role}")[0]

    def freeze(self, role):
        helper = self.helper(role)
        os.kill(helper, signal.SIGSTOP)
        until("the helper has stopped", lambda: state(helper) == "T")
        return helper

    def hand_over(self, word, author="sender@example.net"):
        text = message("hello", f"About {word}.\r\n").replace(b"sender@example.net", author.encode())
        with smtplib.SMTP("127.0.0.1", self.node.port["smtp"], local_hostname="client.example", timeout=CLIENT_S) as client:
            client.sendmail("sender@example.net", [ADA], text)

    def send(self, word, author="sender@example.net"):
        """Sends a message by SMTP, and returns its unfolded header as stored."""
        self.hand_over(word, author)
        return self.node.do("FETCH", self.search(word)[0], "(BODY.PEEK[HEADER])")[0][1].replace(b"\r\n\t", b" ").decode()

    def search(self, word):
        with self.node.reading() as client:
            client.literal = word.encode()
            return client.uid("SEARCH", "CHARSET", "UTF-8", "BODY")[1][0].decode().split()

    def wait_for_index(self, messages):
        until(f"{messages} messages are in the index",
              lambda: json.loads(self.node.cli("status", "--json", check=False).stdout)["search_index"]
              == {"messages": messages, "indexed": messages})

    def start_helpers(self):
        self.assertIn("dmarc=pass", self.send("herons"))
        self.wait_for_index(1)

    def assert_failures(self, problem, **counts):
        self.assertIn(problem, self.node.health()["helper-failing"]["problem"])
        for role in ("check", "index"):
            self.assertEqual(metric(self.node, f'helper_failures_total{{role="{role}"}}'), counts.get(role, 0), role)

    def assert_unchecked(self, header):
        self.assertIn("spf=temperror smtp.mailfrom=example.net; dkim=temperror (not checked); dmarc=temperror", header)
        self.assertIn("NOT_CHECKED=0.0", header)

    @as_root
    def test_a_helper_has_no_files_no_network_and_no_secrets(self):
        self.assertEqual(children(self.spawner), [])
        self.start_helpers()
        self.node.do("FETCH", "1", "(PREVIEW)")
        node = self.node.process.pid
        secrets = [SECRET.encode(), str(self.node.data).encode(), b"PRIVATE KEY-----\nM", b"$argon2id$v=19"]
        self.node.suspend()  # a running node may unmap what is about to be read
        try:
            self.assertTrue(any(secrets[0] in piece for piece in writable_memory(node)))
        finally:
            os.kill(node, signal.SIGCONT)
        is_sanitized = b"__asan_init" in pathlib.Path(self.node.posthorn).read_bytes()  # it keeps stderr, for its reports
        for role in ("check", "index", "read"):
            helper = self.helper(role)
            self.assertEqual(proc(helper, "cmdline").read_text().rstrip("\0"), f"posthorn: {role} helper")
            self.assertEqual(sorted(os.listdir(proc(helper, "fd"))), ["0", "2"] if is_sanitized else ["0"])
            inode, = re.findall(r"socket:\[(\d+)\]", os.readlink(proc(helper, "fd/0")))
            self.assertIn(f" {inode}\n", proc(helper, "net/unix").read_text())
            self.assertRegex(proc(helper, "status").read_text(),
                             r"(?s)Uid:\t[1-9].*CapEff:\t0+\n.*NoNewPrivs:\t1\nSeccomp:\t2\n")
            self.assertRegex(proc(helper, "limits").read_text(), r"Max core file size +0 +0 ")
            self.assertEqual(proc(helper, "mem").stat().st_uid, 0)  # it is not dumpable
            self.assertEqual([secret for piece in writable_memory(helper) for secret in secrets if secret in piece], [])
        self.assertNotIn("helper-failing", self.node.health())

        first = self.helper("index")
        self.node.deliver(message("for another user"), user=BOB)
        self.wait_for_index(2)
        self.assertNotEqual(self.helper("index"), first)

        processes = [self.spawner, self.freeze("check"), self.helper("index")]
        self.node.kill()
        until("they have died with the node", lambda: all(state(pid) == "Z" for pid in processes))

    def test_all_charsets_are_indexed_without_access_to_files(self):
        for charset, word in WORDS.items():
            body = "".join(f"={byte:02X}" for byte in word.encode(charset))
            self.node.deliver(f"Content-Type: text/plain; charset={charset}\r\nContent-Transfer-Encoding: quoted-printable\r\n"
                              f"\r\n{body}=\r\n".encode())
        self.wait_for_index(len(WORDS))
        self.assertEqual({word: self.search(word) for word in WORDS.values()},
                         {word: [str(uid)] for uid, word in enumerate(WORDS.values(), 1)})
        self.assertNotIn("helper-failing", self.node.health())

    @as_root
    def test_a_crash_costs_one_message_its_checks_or_its_index_entry(self):
        self.start_helpers()
        checker, indexer = self.freeze("check"), self.freeze("index")
        sending = self.background.submit(self.send, "egrets", "eve@strict.example")
        for helper in (checker, indexer):
            until("the helper has the message", lambda helper=helper: has_request(helper))
            os.kill(helper, signal.SIGKILL)
        self.assert_unchecked(sending.result())
        self.wait_for_index(2)

        with self.assertRaisesRegex(smtplib.SMTPDataError, "DMARC"):
            self.send("forged", "eve@strict.example")
        self.assertIn("dmarc=pass", self.send("storks"))
        self.wait_for_index(3)
        self.assertEqual([self.search(word) for word in ("herons", "egrets", "storks", "cranes")], [["1"], ["2"], ["3"], []])
        self.assert_failures("killed by signal 9", check=1, index=1)

    def test_a_helper_that_hangs_is_killed_and_delays_no_other_message(self):
        self.start_helpers()
        frozen = [self.freeze("check"), self.freeze("index")]
        sendings = [self.background.submit(self.send, word) for word in ("egrets", "storks")]
        done, waiting = concurrent.futures.wait(sendings, return_when=concurrent.futures.FIRST_COMPLETED)
        self.assertEqual((len(done), len(waiting)), (1, 1))
        self.assertIn("dmarc=pass", done.pop().result())
        self.assertIn("dkim=none", waiting.pop().result())  # by a new helper
        self.wait_for_index(3)
        until("both are killed", lambda: [state(pid) for pid in frozen] == ["Z", "Z"])
        self.assertEqual(sorted(self.search("egrets") + self.search("storks")), ["2", "3"])
        self.assert_failures("did not answer in time", check=1, index=1)
        self.assertNotIn("affected mail", self.node.health()["helper-failing"]["problem"])

    def test_a_helper_that_dies_while_idle_costs_no_message(self):
        self.send("herons")
        helper = self.helper("check")
        os.kill(helper, signal.SIGKILL)
        until("it has died", lambda: state(helper) == "Z")
        self.assertIn("dmarc=pass", self.send("egrets"))
        self.assert_failures("killed by signal 9", check=1)

    def test_without_the_spawner_mail_is_delivered_and_indexed_after_a_restart(self):
        os.kill(self.spawner, signal.SIGKILL)
        until("it has died", lambda: state(self.spawner) == "Z")
        self.assertIn("restart the node", self.node.health()["helper-failing"]["fix"])
        self.assertEqual((health_status(self.node), self.node.cli("status", check=False).returncode), (503, 1))
        self.hand_over("herons")
        self.assert_unchecked(self.node.do("FETCH", "1", "(BODY.PEEK[])")[0][1].replace(b"\r\n\t", b" ").decode())
        with self.node.reading() as client:
            for command in ("SEARCH BODY herons", "FETCH 1 BODYSTRUCTURE"):
                status, (text,) = client.uid(*command.split())
                self.assertEqual((status, text.split()[0]), ("NO", b"[UNAVAILABLE]"))
        until("indexing is put off", lambda: "search-index-incomplete" in self.node.log())
        self.node.stop()
        self.node.start()
        self.wait_for_index(1)
        self.assertEqual(self.search("herons"), ["1"])
        self.assertEqual(metric(self.node, 'helper_starts_total{role="index"}'), 1)
        self.assertEqual(health_status(self.node), 200)
        self.assertNotIn("helper-failing", self.node.health())
