"""JMAP requests and commands that wait are limited, and delay nobody else."""

import concurrent.futures
import json
import re
import select
import socket

from case import ADA, BOB, CLIENT_S, PASSWORDS
from support.hanging import MARK
from support.jmap_client import Client
from support.waiting_case import POOL_THREADS, WaitingCase

JMAP_PER_USER = 4
SLOW_COMMANDS, SLOW_COMMANDS_PER_USER = 256, 64
CONTROL_PER_COMMAND = 64
JSON_DEPTH = 2040  # Jansson accepts 2,048 levels


def first_done(futures):
    """Waits for one of the futures, and removes it from the list."""
    done, _ = concurrent.futures.wait(futures, CLIENT_S, concurrent.futures.FIRST_COMPLETED)
    futures.remove(future := done.pop())
    return future


def first_readable(sockets):
    """Waits for input on one of the sockets, and returns its index."""
    poll = select.poll()
    for one in sockets:
        poll.register(one, select.POLLIN)
    return [one.fileno() for one in sockets].index(poll.poll(CLIENT_S * 1000)[0][0])


class Requests(WaitingCase):
    def add_users(self, n):
        users = [f"user{i}@example.org" for i in range(n)]
        for user in users:
            self.node.cli("user", "add", user, "--password-stdin", given=PASSWORDS[ADA] + "\n")
        return users

    def test_jmap_requests_wait_for_a_filter_and_for_each_other(self):
        users = self.add_users(POOL_THREADS + 4)
        clients = [Client(self.node, user, PASSWORDS[ADA]) for user in users]
        senders = [self.jmap_sender(client, user, MARK) for client, user in zip(clients, users, strict=True)]
        pool = self.enterContext(concurrent.futures.ThreadPoolExecutor(len(users) * (JMAP_PER_USER + 1)))
        self.addCleanup(self.rspamd.gate.release)
        sent = [pool.submit(send) for send in senders]
        self.rspamd.gate.wait_for(len(users))
        queued = []
        for client in clients:
            writes = [pool.submit(client.call, "Mailbox/set", create={"new": {"name": f"Folder {i}"}})
                      for i in range(JMAP_PER_USER)]
            with first_done(writes).exception() as refusal:
                self.assertEqual(refusal.code, 429)
            queued += writes
        self.assert_others_are_served()
        self.assertEqual([future for future in sent + queued if future.done()], [])
        self.rspamd.gate.release()
        self.assertFalse(any(future.result() for future in sent))
        self.assertTrue(all(future.result()["created"] for future in queued))

    def test_jmap_reads_pass_the_same_user_s_submission(self):
        client = Client(self.node)
        send = self.jmap_sender(client, ADA, MARK)
        pool = self.enterContext(concurrent.futures.ThreadPoolExecutor(2))
        self.addCleanup(self.rspamd.gate.release)
        sent = pool.submit(send)
        self.rspamd.gate.wait_for(1)
        state = client.call("Mailbox/get")["state"]
        write = pool.submit(client.call, "Mailbox/set", create={"new": {"name": "Later"}})
        for total in range(2, 5):  # the draft, and new mail
            self.assertEqual(self.start_inbound(f"meanwhile {total}").getreply()[0], 250)
            self.assertEqual(len(client.call("Email/query")["ids"]), total)
        self.assertEqual([sent.done(), write.done()], [False, False])
        self.rspamd.gate.release()
        self.assertFalse(sent.result())
        self.assertEqual(client.call("Mailbox/changes", sinceState=state)["created"].count(
            write.result()["created"]["new"]["id"]), 1)

    def test_the_deepest_json_fits_on_a_request_s_stack(self):
        client = Client(self.node)
        objects = b'{"a":' * JSON_DEPTH + b"1" + b"}" * JSON_DEPTH
        arrays = b"[" * JSON_DEPTH + b"42" + b"]" * JSON_DEPTH
        reference = json.dumps({"resultOf": "0", "name": "Core/echo", "path": "/arrays" + "/*" * JSON_DEPTH}).encode()
        answer = client.fetch("/jmap/api", b"""{"using": ["urn:ietf:params:jmap:core"], "methodCalls": [
            ["Core/echo", {"objects": %b, "arrays": %b}, "0"], ["Core/echo", {"#flat": %b}, "1"]]}"""
                              % (objects, arrays, reference))
        self.assertIn(objects, answer)
        self.assertIn(b'{"flat":[42]}', answer)

    def add_silent_route(self):
        """Returns the listener of the route `silent`, which never greets."""
        relay = self.enterContext(socket.create_server(("127.0.0.1", 0), backlog=2 * SLOW_COMMANDS))
        self.node.cli("route", "add", "silent", "--host", f"127.0.0.1:{relay.getsockname()[1]}")
        return relay

    def test_slow_web_commands_leave_room_for_others(self):
        relay = self.add_silent_route()
        relay.settimeout(CLIENT_S)
        admins = self.add_users(SLOW_COMMANDS // SLOW_COMMANDS_PER_USER + 1)
        for admin in admins:
            self.node.cli("user", "set", admin, "--admin", "on")
        *busy, last = (self.browser(admin, PASSWORDS[ADA]) for admin in admins)
        pool = self.enterContext(concurrent.futures.ThreadPoolExecutor(SLOW_COMMANDS))
        self.addCleanup(self.node.stop)
        threads = self.threads()
        for browser in busy:
            for _ in range(SLOW_COMMANDS_PER_USER):
                pool.submit(browser.run, "route", "test", "silent")
                self.enterContext(relay.accept()[0])
            self.assertEqual(browser.run("route", "test", "silent")[0], 429)
        self.assertLess(self.threads() - threads, SLOW_COMMANDS // 4)
        self.assertEqual(last.run("route", "test", "silent"), (429, {
            "error": "Too many slow web commands are in progress on this node; try again later."}))
        self.assertEqual(busy[0].run("user", "list")[1]["exit"], 0)
        self.assert_others_are_served()
        self.assertIn("warning [overloaded]", self.node.cli("status").stdout)
        self.assertEqual(len(re.findall(r" warn\w* overloaded ", self.node.log())), 1)
        self.assertEqual(self.node.stop(), 0)

    def test_dns_checks_and_test_messages_that_hang_delay_no_command(self):
        silent = self.add_silent_route()
        silent.settimeout(CLIENT_S)
        self.node.cli("domain", "add", f"{MARK}.example")
        self.node.cli("user", "set", ADA, "--admin", "on")
        browser = self.browser(ADA, PASSWORDS[ADA])
        pool = self.enterContext(concurrent.futures.ThreadPoolExecutor(2))
        self.addCleanup(self.node.stop)
        pool.submit(browser.run, "dns", f"{MARK}.example")
        self.dns.gate.wait_for(1)
        self.node.cli("route", "use", "--via", "silent")
        pool.submit(browser.run, "send-test", "eve@client.example")
        self.enterContext(silent.accept()[0])
        self.assertEqual(browser.run("backup", "list")[0], 200)
        self.assertEqual(self.node.stop(), 0)

    def test_status_answers_while_commands_hang(self):
        self.add_silent_route()
        request = json.dumps({"argv": ["route", "test", "silent"]}).encode()
        calls = [self.enterContext(socket.socket(socket.AF_UNIX)) for _ in range(CONTROL_PER_COMMAND + 1)]
        for call in calls:
            call.connect(str(self.node.data / "control"))
            call.sendall(len(request).to_bytes(4) + request)
        with calls[first_readable(calls)].makefile("rb") as refused:
            self.assertIn(b"too many of your commands", refused.read())
        self.assertIn(BOB, self.node.cli("user", "list").stdout)
        self.assert_others_are_served()
