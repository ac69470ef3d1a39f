# ctest: tier=ci once
"""A message in several parts: the next attempt sends only what is missing, also on another node."""
import json
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

from support.clock import Clock
from support.harness import ENDED, ROOT, Node, Receiver, TestCase, instant, wait_for
from support.members import QuickCluster
from support.cases.message_parts import messages


def waiting_message(node, notifier):
    return wait_for(lambda: next((run for run in messages(node, notifier) if run["reason"] == "retry"), None), "the first attempt to fail")


def ended_message(node, notifier):
    """Steps over the wait for the second attempt."""
    def ended():
        for run in messages(node, notifier):
            if run["status"] in ENDED:
                return run
            if run["reason"] == "retry":
                node.clock.step(max(0, instant(run["next_attempt_at"]) - node.clock.now()))
        return None
    return wait_for(ended, "the end of the message")


def jobs_of(pager):
    return [json.loads(body)["payload"]["source"] for _, _, _, body in pager.received]


class MessagePartsTest(TestCase):
    def notifier(self, node, name, **fields):
        wait_for(lambda: node.get("/api/v1/cluster/status").json["feature_level"] >= 2, "the feature level to rise")
        answer = node.put(f"/api/v1/notifiers/{name}", fields)
        self.assertEqual(answer.status, 201, answer)

    def fail_four_jobs(self, node, pager):
        self.notifier(node, "pager", webhook={"url": pager.url, "form": "pagerduty", "routing_key": "k"}, group_wait="5m")
        for name in "abcd":
            node.create(name=name, schedule="@manually", command="false", retry_policy={"max_attempts": 1})
        for name in "abcd":
            node.ended(node.trigger(name)["id"])
        node.clock.step(5 * 60)

    def test_pagerduty_continues_on_another_node(self):
        def answer(path, nth):
            return (429, {"Retry-After": "600"}, b"") if nth == 3 else (202, {}, b"")

        with QuickCluster(extra="  lease_timeout: 1h").with_elections() as cluster, Receiver(answer) as pager:
            leader = cluster.leader()
            self.fail_four_jobs(leader, pager)
            first, = waiting_message(leader, "pager")["attempts"]
            self.assertRegex(first["error"], r"^\[progress: delivered 1-2 of 4\] POST .* answered 429$")
            next(node for node in cluster.nodes if node.name == first["node_id"]).stop()
            run = ended_message(cluster.leader(), "pager")
            self.assertEqual(run["status"], "success", run)
            self.assertNotEqual(run["node_id"], first["node_id"])
            sent = jobs_of(pager)
            self.assertEqual((len(sent), sent[2], set(sent)), (5, sent[3], set("abcd")))
            self.assertNotIn(b"progress", pager.received[-1][3])

    def test_a_refused_alert_holds_up_no_other(self):
        with Clock() as clock, Node(clock=clock) as node, Receiver(lambda path, nth: ({2: 400, 4: 503}.get(nth, 202), {}, b"")) as pager:
            self.fail_four_jobs(node, pager)
            run = ended_message(node, "pager")
            self.assertEqual((run["status"], len(run["attempts"])), ("failed", 2), run)
            self.assertRegex(run["error"], r"^\[progress: delivered 1,3-4 of 4; refused 2\] POST .* answered 400$")
            sent = jobs_of(pager)
            self.assertEqual((len(sent), sent[3], set(sent)), (5, sent[4], set("abcd")))

    def mail(self, *to):
        """Sends a sample; returns the run and the last e-mail that the server has taken."""
        folder = self.enterContext(tempfile.TemporaryDirectory())
        server = self.enterContext(subprocess.Popen([sys.executable, "-B", ROOT / "tests/unit/executors/smtp_server.py", folder, "plain"], stdout=subprocess.PIPE))
        self.addCleanup(server.kill)
        node = self.enterContext(Node(clock=self.enterContext(Clock())))
        self.notifier(node, "mail", executor="smtp", config={
            "host": "127.0.0.1", "port": int(server.stdout.readline()), "tls": "none", "from": "chronos@example.com", "to": [f"{name}@example.com" for name in to]})
        self.assertEqual(node.post("/api/v1/notifiers/mail/test").status, 202)
        return ended_message(node, "mail"), Path(folder, "mail").read_text()

    def test_mail_is_repeated_for_a_deferred_address(self):
        run, mail = self.mail("ops", "late", "boss")
        self.assertEqual((run["status"], len(run["attempts"])), ("success", 2), run)
        self.assertRegex(run["attempts"][0]["error"], r"^\[progress: delivered 1,3 of 3\] .* for <late@example.com>: 450")
        self.assertIn("-> late@example.com\n", mail)
        self.assertIn("To: ops@example.com, late@example.com, boss@example.com\n", mail)

    def test_mail_that_misses_somebody_fails(self):
        run, mail = self.mail("nobody", "ops", "late")
        self.assertEqual((run["status"], len(run["attempts"])), ("failed", 2), run)
        self.assertRegex(run["error"], r"^\[progress: delivered 2-3 of 3; refused 1\] .* for <nobody@example.com> in an earlier attempt$")
        self.assertIn("-> late@example.com\n", mail)


if __name__ == "__main__":
    unittest.main()
