# ctest: tier=ci once timeout=300
"""Webhooks to receivers that close connections or do not respond."""
import base64
import collections
import os
import re
import socket
import socketserver
import threading
import unittest
from pathlib import Path

from support.harness import ROOT, Node, Receiver, TestCase, wait_for
from support.packages import need

JOBS = "/api/v1/jobs"


class ClosingReceiver:
    """Responds to the first request of each connection, reads the second one and closes without a response."""

    def __init__(self):
        arrived = self.arrived = collections.Counter()  # by the run's id
        closed = self.closed = set()
        lock = threading.Lock()

        class Handler(socketserver.StreamRequestHandler):
            def read(self):
                head = b""
                while not head.endswith(b"\r\n\r\n"):
                    line = self.rfile.readline()
                    if not line:
                        return None
                    head += line
                self.rfile.read(int(re.search(rb"(?i)\r\ncontent-length: *(\d+)", head)[1]))
                run = re.search(rb"(?i)\r\nx-chronos-execution-id: *(\S+)", head)[1].decode()
                with lock:
                    arrived[run] += 1
                return run

            def handle(self):
                if self.read():
                    self.wfile.write(b"HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok")
                    run = self.read()
                    if run:
                        closed.add(run)

        self.server = socketserver.ThreadingTCPServer(("127.0.0.1", 0), Handler)
        self.server.daemon_threads = True
        self.url = f"http://127.0.0.1:{self.server.server_address[1]}/"
        threading.Thread(target=self.server.serve_forever, daemon=True).start()

    def __enter__(self):
        return self

    def __exit__(self, *ignored):
        self.server.shutdown()
        self.server.server_close()


def libcurl_reuses_connections(node):
    """Before 7.80 libcurl cannot be kept from sending a request again, so each such request gets a new connection."""
    library = Path(re.search(r"/\S*/lib(chronos-)?curl\.so\S*", Path(f"/proc/{node.process.pid}/maps").read_text())[0])
    return [int(part) for part in re.search(rb"libcurl[/ ](\d+)\.(\d+)", library.read_bytes()).groups()] >= [7, 80]


class WebhookTest(TestCase):
    def start(self, config=None):
        node = Node(config)
        self.addCleanup(node.close)
        node.start()
        return node

    def test_a_post_arrives_once_when_its_connection_closes(self):
        node = self.start()
        with ClosingReceiver() as receiver:
            for body in ("content", ""):
                job = f"hook-{len(body)}"
                node.create(name=job, schedule="@manually", webhook={"url": receiver.url, "body": body})
                runs = []

                def closed():  # a connection is reused only within a second, so one pair of runs may miss it
                    runs.append(node.ended(node.trigger(job)["id"]))
                    return runs[-1]["id"] in receiver.closed
                if libcurl_reuses_connections(node):
                    wait_for(closed, "a request on a reused connection")
                    self.assertEqual(runs[-1]["status"], "failed", runs[-1])
                    self.assertIn("the request may have arrived", str(runs[-1]))
                else:
                    self.assertEqual([closed() for _ in range(3)], [False] * 3)
                self.assertEqual([receiver.arrived[run["id"]] for run in runs], [1] * len(runs))

    def test_the_job_s_timeout_ends_a_request(self):
        node = self.start()
        with socket.create_server(("127.0.0.1", 0)) as silent:
            url = "http://127.0.0.1:%d/" % silent.getsockname()[1]
            for name, config, message in (("by-job", {}, "timed out after 500ms (timeout of the job)"),
                                          ("too-long", {"timeout": "1m"}, "timed out after 500ms (timeout of the job)"),
                                          ("by-config", {"timeout": "200ms"}, "no complete answer within 200ms (config.timeout)")):
                node.create(name=name, schedule="@manually", timeout="1h" if name == "by-config" else "500ms", webhook={"url": url, **config})
                run = node.ended(node.trigger(name)["id"])
                self.assertEqual((run["status"], run["status_code"]), ("timeout", None), run)
                self.assertIn(message, run["error"])
                self.assertIsNone(run["exit_code"], "as version 0.1 has it")

    def test_a_limit_without_effect_is_warned_of(self):
        node = self.start()
        for timeout, config, warned in (("1m", {"timeout": "61s"}, ["config/timeout: 61s has no effect"]),
                                        ("1m", {"timeout": "1m", "connect_timeout": "5s"}, []), ("1m", {}, []),
                                        ("10s", {"connect_timeout": "25s"}, ["config/connect_timeout: 25s has no effect"])):
            job = {"name": "hook", "schedule": "@manually", "timeout": timeout, "webhook": {"url": "http://127.0.0.1:9/", **config}}
            answer = node.post(f"{JOBS}?dry_run=true", job)
            self.assertEqual(answer.status, 200, answer)
            warnings = answer.json.get("warnings", [])
            self.assertEqual([text.split(",")[0] for text in warnings], warned, job)

    def test_placeholders_in_a_url_with_a_secret(self):
        """The secret is masked, survives a change that sends its mask back, and reaches the receiver."""
        node = self.start()
        with Receiver() as receiver:
            url = receiver.url + "/{{.JobName}}?token=%s&run={{.ExecutionID}}"
            job = node.create(name="hook", schedule="@manually", webhook={
                "url": url % "hunter2", "headers": {"X-Run": "{{.ExecutionID}}"}, "body": '{"text": "Hello {{ name }}"}'})
            self.assertEqual(job["config"]["url"], url % "********")
            answer = node.put(f"{JOBS}/hook", {"name": "hook", "schedule": "@manually", "executor": "http", "config": job["config"]},
                              headers={"If-Match": "*"})
            self.assertEqual(answer.status, 200, answer)
            run = node.ended(node.trigger("hook")["id"])
            (_, path, headers, body), = receiver.received
            self.assertEqual(path, f"/hook?token=hunter2&run={run['id']}")
            self.assertEqual((headers["X-Run"], body), (run["id"], b'{"text": "Hello {{ name }}"}'))
            for config, field in (({"url": "http://{{.JobName}}.example.com/"}, "scheme, host and port must be fixed"),
                                  ({"url": receiver.url, "headers": {"X-Run": "{{.RunID}}"}}, "{{.ExecutionID}}")):
                self.problem(node.post(JOBS, {"name": "bad", "schedule": "@manually", "webhook": config}), 422,
                             "INVALID", contains=field)

    def documented_check(self):
        """The function that docs/reference/jobs.md gives to receivers."""
        code, = re.findall(r"(?s)```python\n(.*?)```", (ROOT / "docs" / "reference/jobs.md").read_text())
        names = {}
        exec(code, names)
        return names["is_from_chronos"]

    def test_the_documented_check_of_a_signature(self):
        is_from_chronos = self.documented_check()
        new, old = "whsec_" + base64.b64encode(bytes(range(24))).decode(), "plain-text"
        node = self.start()
        with Receiver(lambda path, nth: (200 if nth == 2 else 503, {}, b"")) as receiver:
            job = node.create(name="hook", schedule="@manually", retry_policy={"max_attempts": 2, "initial_interval": "100ms"},
                              webhook={"url": receiver.url, "body": '{"text": "Gr\u00fc\u00dfe"}', "signing_secret": f"{new} {old}"})
            self.assertEqual(job["config"]["signing_secret"], "********")
            run = node.ended(node.trigger("hook")["id"])
            self.assertEqual((run["status"], len(receiver.received)), ("success", 2), run)
            for _, _, received, body in receiver.received:  # each attempt is signed anew, with the same id
                headers = {name.lower(): value for name, value in received.items()}
                self.assertEqual(headers["webhook-id"], run["id"])
                for secret in (new, old):
                    self.assertTrue(is_from_chronos(headers, body, secret))
                    self.assertFalse(is_from_chronos(headers, body + b" ", secret))
                    self.assertFalse(is_from_chronos({**headers, "webhook-id": "exec_other"}, body, secret))
                    late = str(int(headers["webhook-timestamp"]) - 3600)
                    self.assertFalse(is_from_chronos({**headers, "webhook-timestamp": late}, body, secret))
                self.assertFalse(is_from_chronos(headers, body, "another"))
                self.assertFalse(is_from_chronos({}, body, new), "an unsigned request")

    def test_the_official_library_accepts_a_signature(self):
        need("standardwebhooks==1.4.2")
        from standardwebhooks.webhooks import Webhook, WebhookVerificationError
        new = f"whsec_{base64.b64encode(os.urandom(24)).decode()}"
        with Receiver() as receiver, Node() as node:
            node.create(name="a", schedule="@manually", executor="http", config={"url": receiver.url, "body": "{}", "signing_secret": f"{new} plain-text"})
            self.assertEqual(node.ended(node.trigger("a")["id"])["status"], "success")
        _, _, headers, body = receiver.received[0]
        headers = {name.lower(): value for name, value in headers.items()}
        for secret in (new, b"plain-text"):  # while the secret changes, receivers may have either
            self.assertEqual(Webhook(secret).verify(body, headers), {})
        self.assertRaises(WebhookVerificationError, Webhook(new).verify, body + b" ", headers)

    def test_an_answer_that_is_not_as_expected(self):
        node = self.start()
        with Receiver(lambda path, nth: (200, {}, b'{"state": "%s", "left": []}' % (b"busy" if nth == 1 else b"done"))) as receiver:
            node.create(name="hook", schedule="@manually", retry_policy={"max_attempts": 3, "initial_interval": "100ms"},
                        webhook={"url": receiver.url, "assert": {"contains": "state", "json": {"/state": "done", "/left": []}}})
            run = node.ended(node.trigger("hook")["id"])
            self.assertEqual((run["status"], len(run["attempts"])), ("success", 2), run)
            self.assertIn('the answer has another value at "/state" (assert.json)', run["attempts"][0]["error"])

    def test_the_start_names_stored_jobs_with_a_denied_address(self):
        """Only loopback addresses are used: 127.0.0.1 stands for a network that an administrator denies later."""
        node = self.start()
        with Receiver() as receiver:
            url = receiver.url
            node.create(name="denied", schedule="@manually", webhook=url)
            node.create(name="from-the-environment", schedule="@manually", webhook="${env:HOOK_URL}")
            node.create(name="elsewhere", schedule="@manually", webhook="http://127.0.0.2:9/")
            node.create(name="command", schedule="@manually", command="true")
            node.stop()
            node.config = 'executors: {shell: {}, http: {deny_networks: ["127.0.0.1"]}}\n'
            node.environment["HOOK_URL"] = url
            node.start()
            lines = wait_for(lambda: len(found := re.findall(r".*job cannot run on this node.*", node.log())) == 2 and found, "two lines")
            for line, job in zip(sorted(lines), ("denied", "from-the-environment")):
                self.assertIn(f"job={job} ", line)
                self.assertIn("denies webhooks to 127.0.0.1; executors.http.allow_networks can allow it", line)
            run = node.ended(node.trigger("denied")["id"])
            self.assertEqual((run["status"], len(run["attempts"]), receiver.received), ("failed", 1, []), run)
            self.assertIn("executors.http.allow_networks", run["error"])

    def test_an_empty_proxy_is_none(self):
        node = self.start('executors: {http: {proxy: "", no_proxy: ""}}\n')
        with Receiver() as receiver:
            node.create(name="hook", schedule="@manually", webhook=receiver.url)
            self.assertEqual(node.ended(node.trigger("hook")["id"])["status"], "success")


if __name__ == "__main__":
    unittest.main()
