# ctest: tier=ci once
"""chronosctl waits for a plan beyond --request-timeout for as long as the node is healthy. A relay holds the plan back."""
import http.server
import threading
import unittest

from support.ctl import UNREACHABLE, CtlCase
from support.harness import DEADLINE_S, LocalServer, Node

CHECKS = 3  # Each follows half of the timeout, so the last one is beyond it.


class Relay(LocalServer):
    """Passes a plan on to the node after CHECKS health checks, which get this status."""

    def __init__(self, node: Node, health: int) -> None:
        self.checks = threading.Semaphore(0)
        self.has_ended = False
        relay = self

        class Handler(http.server.BaseHTTPRequestHandler):
            def reply(self, status: int, body: bytes) -> None:
                self.send_response(status)
                self.send_header("Content-Length", str(len(body)))
                self.end_headers()
                self.wfile.write(body)

            def do_GET(self) -> None:
                if self.path == "/health":
                    self.reply(health, b"{}")
                    relay.checks.release()
                else:
                    answer = node.get(self.path)
                    self.reply(answer.status, answer.body)

            def do_POST(self) -> None:
                body = self.rfile.read(int(self.headers["Content-Length"]))
                if all(relay.checks.acquire(timeout=DEADLINE_S) for _ in range(CHECKS)) and not relay.has_ended:
                    answer = node.post(self.path, body)
                    self.reply(answer.status, answer.body)

        super().__init__(Handler)

    def __exit__(self, *ignored: object) -> None:
        self.has_ended = True
        self.checks.release(CHECKS)
        super().__exit__(*ignored)


class LongPlans(CtlCase):
    def words(self, timeout: str) -> list[str]:
        jobs = self.file("jobs.yaml", "- {name: nightly, schedule: '0 3 * * *', command: /usr/local/bin/report --all, description: " + "x" * 100 + "}\n")
        return ["job", "apply", "-f", jobs, "--request-timeout", timeout]

    def test_a_healthy_node_may_take_longer(self) -> None:
        with Relay(self.node, 200) as relay:
            self.ctl(*self.words("6s"), server=relay.address)
        self.assertEqual(self.job("nightly")["version"], 1)

    def test_an_unhealthy_node_may_not(self) -> None:
        with Relay(self.node, 503) as relay:
            said = self.err(*self.words("2s"), server=relay.address, code=UNREACHABLE)
        self.assertIn("the health check has failed", said)
        self.assertIn("the same command finishes the work", said)


if __name__ == "__main__":
    unittest.main()
