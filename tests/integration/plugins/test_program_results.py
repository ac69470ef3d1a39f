# ctest: tier=ci once sanitized
"""The result line, with which an executor that is a program reports a lost run or forbids a retry."""
import re
import tempfile
import unittest
from pathlib import Path

from support.harness import ROOT, Node, TestCase, wait_for

PROGRAM = """#!/usr/bin/env python3
import json, signal, sys
options = json.load(sys.stdin)["options"]
signal.signal(signal.SIGTERM, lambda *_: sys.exit(options["line"]))
print("working with", options["password"], flush=True)
if options["waits"]:
    signal.pause()
print(options["line"])
sys.exit(options["code"])
"""
DESCRIPTION = """id: say
summary: Prints a line
program: say
options: {line: {}, code: {type: int, default: 1}, waits: {type: bool}, password: {secret: true}}
"""
RETRIES = {"max_attempts": 2, "initial_interval": "1s"}


class Results(TestCase):
    def setUp(self):
        folder = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="chronos-test-")))
        (folder / "say.yaml").write_text(DESCRIPTION)
        (folder / "say").write_text(PROGRAM)
        (folder / "say").chmod(0o755)
        self.node = self.enterContext(Node(f"plugins: {{load: [{{path: {folder}/say.yaml}}]}}\nexecutors: {{say: {{}}}}\n"))
        self.count = 0

    def start(self, config, **fields):
        self.count += 1
        self.node.create(name=f"job-{self.count}", schedule="@manually", executor="say", config=config, retry_policy=RETRIES, **fields)
        return self.node.trigger(f"job-{self.count}")["id"]

    def result(self, run):
        run = self.node.ended(run)
        return run["status"], len(run["attempts"]), run["error"]

    def test_each_line_of_the_manual(self):
        lines = re.findall(r"(?m)^\| `(chronos: .*): ERROR`", (ROOT / "docs/reference/program-executors.md").read_text())
        runs = [self.start({"line": f"{line}: the reason"}, skip_exit_codes=[1]) for line in lines]
        self.assertEqual([self.result(run) for run in runs],
                         [(status, attempts, "the reason") for status in ("failed", "lost") for attempts in (2, 1)])

    def test_only_the_last_line_of_a_failure_counts(self):
        self.assertEqual(self.result(self.start({"line": "chronos: lost: a", "code": 0}))[:2], ("success", 1))
        self.assertEqual(self.result(self.start({"line": "chronos: lost, no retry: a\nb"}))[:2], ("failed", 2))

    def test_a_mask_does_not_hide_the_line(self):
        status, attempts, error = self.result(self.start({"line": "chronos: lost, no retry: as chronos", "password": "chronos"}))
        self.assertEqual((status, attempts), ("lost", 1))
        self.assertNotIn("chronos", error)

    def test_a_stop_that_is_not_confirmed_is_lost(self):
        run = self.start({"line": "chronos: lost: no confirmation", "waits": True})
        wait_for(lambda: b"working" in self.node.get(f"/api/v1/executions/{run}/output").body, "the program")
        self.node.post(f"/api/v1/executions/{run}/cancel")
        self.assertEqual(self.result(run), ("lost", 1, "no confirmation"))


if __name__ == "__main__":
    unittest.main()
