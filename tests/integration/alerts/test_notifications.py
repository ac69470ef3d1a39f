# ctest: tier=ci once
"""Notifications of a real node: many failures form one message, in a chat, by e-mail and through a command."""
import json
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

from support.clock import Clock
from support.harness import ROOT, Node, Receiver, TestCase, wait_for

MAIL_SERVER = ROOT / "tests/unit/executors/smtp_server.py"


class NotificationTest(TestCase):
    def setUp(self):
        self.clock = self.enterContext(Clock())
        self.node = Node(clock=self.clock)
        self.addCleanup(self.node.close)
        self.node.start()

    def notifier(self, name, **fields):
        answer = self.node.put(f"/api/v1/notifiers/{name}", fields)
        self.assertEqual(answer.status, 201, answer)

    def mail_server(self):
        made = tempfile.TemporaryDirectory()
        self.addCleanup(made.cleanup)
        folder = Path(made.name)
        server = subprocess.Popen([sys.executable, "-B", MAIL_SERVER, folder, "plain"], stdout=subprocess.PIPE, text=True)
        self.addCleanup(server.stdout.close)
        self.addCleanup(server.wait)
        self.addCleanup(server.kill)
        port = server.stdout.readline()
        self.assertTrue(port, "no mail server: sh packaging/install-dependencies.sh test")
        return folder / "mail", int(port)

    def test_fifty_failures_at_once(self):
        mail, port = self.mail_server()
        with Receiver() as chat, tempfile.TemporaryDirectory() as folder:
            said = Path(folder, "said")
            Path(folder).chmod(0o777)
            self.notifier("chat", webhook={"url": chat.url + "/hook", "form": "slack"}, group_wait="5m")
            self.notifier("mail", group_wait="5m", executor="smtp", config={
                "host": "127.0.0.1", "port": port, "tls": "none", "from": "chronos@example.com", "to": ["ops@example.com"]})
            self.notifier("script", group_wait="5m", command=f'echo "$CHRONOS_EVENT $CHRONOS_EVENT_TOTAL: $CHRONOS_EVENT_SUBJECT" >> {said}')
            for number in range(50):
                self.node.create(name=f"job-{number}", schedule="@manually", command=f"exit {number + 1}")
            for number in range(50):
                self.node.trigger(f"job-{number}")
            wait_for(lambda: self.node.metric('chronos_runs_total{status="failed"}') == 50, "the runs to fail")
            self.assertEqual(chat.received, [])
            self.clock.step(5 * 60)
            for name in ("mail", "script"):
                wait_for(lambda name=name: self.all_ended(name), f"the message of {name}")
            runs = wait_for(lambda: self.all_ended("chat"), "the end of the message")
            self.assertEqual([run["status"] for run in runs], ["success"], runs)
            blocks = json.loads(chat.received[0][3])["blocks"]
            self.assertEqual(blocks[0]["text"]["text"], "50 runs failed")
            text = "".join(block["text"]["text"] for block in blocks[1:])
            for number in range(50):
                self.assertRegex(text, rf"- job-{number} failed: the process exited with code {number + 1}[;\n]")
            self.assertIn("Subject: [Chronos] 50 runs failed\n", mail.read_text())
            self.assertEqual(said.read_text(), "failed 50: 50 runs failed\n")

    def all_ended(self, notifier):
        runs = self.node.get(f"/api/v1/notifiers/{notifier}/executions").json["executions"]
        return runs if runs and all(run["status"] not in ("pending", "running") for run in runs) else None

    def test_failure_and_recovery(self):
        with Receiver(lambda path, nth: (500 if nth == 1 else 200, {}, b"")) as hook, tempfile.TemporaryDirectory() as folder:
            Path(folder).chmod(0o755)
            self.notifier("ops", webhook=hook.url, group_wait="0s")
            self.node.create(name="backup", schedule="@manually", command=f"test -e {folder}/good")
            for _ in range(2):
                self.assertEqual(self.node.ended(self.node.trigger("backup")["id"])["status"], "failed")
            self.clock.step_until(lambda: len(hook.received) == 2, "a second attempt to send the message", step_s=0.5)
            Path(folder, "good").touch()
            self.assertEqual(self.node.ended(self.node.trigger("backup")["id"])["status"], "success")
            wait_for(lambda: len(hook.received) == 3, "the message about the recovery")
            sent = [json.loads(body) for _, _, _, body in hook.received]
            self.assertEqual([m["subject"] for m in sent], ["backup failed", "backup failed", "backup succeeded again"])
            self.assertEqual(sent[0]["events"][0]["job"], "backup")
            self.assertEqual(sent[0]["notifier"], "ops")

    def test_sample(self):
        with Receiver() as hook:
            self.notifier("pager", webhook={"url": hook.url, "form": "pagerduty", "routing_key": "R0"})
            self.assertEqual(self.node.post("/api/v1/notifiers/pager/test").status, 202)
            wait_for(lambda: hook.received, "the sample")
            alert = json.loads(hook.received[0][3])
            self.assertEqual((alert["routing_key"], alert["event_action"]), ("R0", "trigger"))
            self.assertIn("This is a test of the notifier.", alert["payload"]["summary"])
            self.assertNotIn("R0", self.node.get("/api/v1/notifiers/pager").body.decode())

    def test_refusals(self):
        self.problem(self.node.post("/api/v1/jobs", {"name": "a", "schedule": "@daily", "executor": "smtp", "config": {
            "host": "mail", "from": "a@b.c", "to": ["a@b.c"]}}), 422, "INVALID", "create a notifier")
        self.problem(self.node.post("/api/v1/jobs", {"name": "a", "schedule": "@daily", "webhook": {"url": "http://a/", "form": "slack"}}),
                     422, "INVALID", "form")


if __name__ == "__main__":
    unittest.main()
