# ctest: tier=ci once sanitized
"""Messages and webhooks against servers that are slow, refuse with 200, or lie behind a proxy."""
import contextlib
import json
import re
import socketserver
import threading
import unittest

from support.clock import Clock
from support.harness import ENDED, Node, Receiver, TestCase, wait_for
from support.members import free_port


class MailSession(socketserver.StreamRequestHandler):
    """Holds its response to `server.hangs_at` until `server.gate` is set."""

    def handle(self):
        with contextlib.suppress(OSError):
            self.wfile.write(b"220 mail\r\n")
            while verb := self.rfile.readline()[:4]:
                if verb == b"DATA":
                    self.wfile.write(b"354 go\r\n")
                    while self.rfile.readline() not in (b".\r\n", b""):
                        pass
                self.server.verbs.append(verb)
                if verb == self.server.hangs_at:
                    self.server.gate.wait()
                self.wfile.write(b"221 bye\r\n" if verb == b"QUIT" else b"250 ok\r\n")


class MessageTest(TestCase):
    def setUp(self):
        self.clock = self.enterContext(Clock())
        self.node = self.enterContext(Node(clock=self.clock))
        self.notifiers = 0

    def mail_server(self, hangs_at=None):
        server = self.enterContext(socketserver.ThreadingTCPServer(("127.0.0.1", 0), MailSession))
        server.socket.listen(64)
        server.daemon_threads, server.hangs_at, server.gate, server.verbs = True, hangs_at, threading.Event(), []
        threading.Thread(target=server.serve_forever, args=(0.01,)).start()
        self.addCleanup(server.shutdown)
        self.addCleanup(server.gate.set)
        return server

    def send(self, **fields):
        self.notifiers += 1
        path = f"/api/v1/notifiers/n{self.notifiers}"
        saved = self.node.put(path, {"tags": {"team": str(self.notifiers)}, **fields})
        self.assertEqual(saved.status, 201, saved)
        return self.node.post(path + "/test").json["id"]

    def mail(self, server):
        host = f"127.0.0.1:{server.server_address[1]}"
        return self.send(executor="smtp", config={"host": host, "tls": "none", "from": "a@example.com", "to": ["b@example.com"]})

    def hanging_mail(self, verb):
        server = self.mail_server(verb)
        run = self.mail(server)
        wait_for(lambda: verb in server.verbs and self.node.execution(run)["status"] == "running", "the server to hang")
        return server, run

    def first_attempt(self, run):
        return wait_for(lambda: [a for a in self.node.execution(run)["attempts"] if a.get("outcome") in ENDED], "the end of an attempt")[0]

    def status(self, run):
        return self.first_attempt(run)["outcome"]

    def test_hanging_servers_hold_up_no_other(self):
        servers = [self.mail_server(b"DATA") for _ in range(12)]
        runs = [self.mail(server) for server in servers for _ in range(4)]

        def mails():
            return [server.verbs.count(b"DATA") for server in servers]
        self.assertEqual(self.status(self.mail(self.mail_server())), "success")
        wait_for(lambda: mails() == [3] * 10 + [2, 1], "each server to have its share of the threads")

        waiting = runs.pop()
        self.node.post(f"/api/v1/executions/{waiting}/cancel")
        self.assertEqual(self.node.ended(waiting)["status"], "cancelled")
        for server in servers:
            server.gate.set()
        self.assertEqual(({self.status(run) for run in runs}, mails()), ({"success"}, [4] * 11 + [3]))

    def test_a_server_has_ten_minutes_to_accept_a_mail(self):
        (slow, accepted), (_, unanswered), (_, unsent), (_, without_goodbye) = map(self.hanging_mail, (b"DATA", b"DATA", b"RCPT", b"QUIT"))
        self.clock.step(8 * 60)
        self.assertEqual((self.status(unsent), self.status(without_goodbye)), ("timeout", "success"))
        slow.gate.set()
        self.assertEqual((self.status(accepted), slow.verbs.count(b"DATA")), ("success", 1))
        self.clock.step(3 * 60)
        self.assertIn("within 10 minutes; it may still deliver", self.first_attempt(unanswered)["error"])

    def test_a_refusal_with_200_is_no_delivery(self):
        cases = [(b'{"ok":false,"error":"token_revoked"}', {}, "failed"),
                 (b"\n" + json.dumps({"echo": "x" * 50000, "success": False}).encode(), {}, "failed"),
                 (b'{"ok":false}', {"assert": {"contains": "ok"}}, "success"),
                 (b'{"ok":true,"status":"failed","event":{"success":false}}', {}, "success"),
                 (b'[{"ok":false}]', {}, "success"), (b"", {}, "success")]
        with Receiver(lambda path, nth: (200, {}, cases[int(path[1:])][0])) as chat:
            for index, (body, more, status) in enumerate(cases):
                self.assertEqual(self.status(self.send(webhook={"url": f"{chat.url}/{index}", **more})), status, body[:60])
            self.node.create(name="job", schedule="@manually", webhook=chat.url + "/0")
            self.assertEqual(self.status(self.node.trigger("job")["id"]), "failed")


class ProxyTest(TestCase):
    def call(self, environment):
        """Calls a port on which nothing listens, and returns the error."""
        with Node(environment=environment) as node:
            node.create(name="sync", schedule="@manually", webhook=f"http://127.0.0.1:{free_port('127.0.0.1')}/")
            return node.ended(node.trigger("sync")["id"])["error"]

    def test_the_advice_for_an_ignored_variable_works(self):
        with Receiver(lambda path, nth: (418, {}, b"")) as proxy:
            self.assertNotIn("proxy", self.call({"http_proxy": ""}))
            error = self.call({"http_proxy": proxy.url})
            self.assertIn("http_proxy has no effect: to use a proxy, set executors.http.proxy", error)
            advised = {"http_proxy": proxy.url, re.search(r"CHRONOS_\w+", error)[0]: proxy.url}
            self.assertNotIn("proxy", self.call({**advised, "CHRONOS_EXECUTORS_HTTP_NO_PROXY": "127.0.0.1"}))
            self.assertEqual(proxy.received, [])
            self.assertIn("answered 418", self.call(advised))


if __name__ == "__main__":
    unittest.main()
