#!/usr/bin/env python3
# ctest: tier=ci once release timeout=300
"""Runs the marked blocks of each page of the manual on a new node, from top to bottom, and compares the output that the page shows.

    <!-- example -->                   run the next block
    <!-- example: exit 4 -->           run it, and expect this exit code
    <!-- example: file jobs.yaml -->   save it as a file
    <!-- example: plain -->            run it with a pipe; also "plain, exit 4"

The other blocks run on a terminal, so they show the layout for people.
"""
import os
import re
import subprocess
import textwrap
import unittest

from support.harness import BUILD, DEADLINE_S, ROOT, Node, Receiver, TestCase, wait_for
from support.manual import Page
from support.releases import LEVEL
from support.shown_output import missing_line
from support.terminal import UNWRAPPED, run_on_terminal

BODY = r"(?:(?! *```\n).*\n)*"
EXAMPLE = re.compile(r"<!-- example(?P<plain>: plain)?(?:[:,] exit (?P<code>\d+)|: file (?P<file>\S+))? -->\s*"
                     rf"```\w+\n(?P<body>{BODY}) *```\n(?:\s*```text\n(?P<output>{BODY}))?")


class Examples(TestCase):
    def follow(self, text):
        examples = list(EXAMPLE.finditer(text))
        self.assertEqual(len(examples), text.count("<!-- example"), "a mark is misspelled, or no block follows it")
        node = self.enterContext(Node(environment={"CHRONOS_CLUSTER_NODE_ID": "chronos-1"}))
        wait_for(lambda: node.get("/api/v1/cluster/status").json["feature_level"] == LEVEL, "the newest feature level")
        receiver = self.enterContext(Receiver())
        directory = node.work / "reader"
        directory.mkdir()
        environment = {"PATH": f"{BUILD / 'bin'}:{os.environ['PATH']}", "HOME": str(directory), "TZ": "UTC", "CHRONOSCTL_SERVER": node.address()}

        for example in examples:
            body = textwrap.dedent(example["body"]).replace("127.0.0.1:8080", node.address())
            body = re.sub(r"https://\w+\.example\.\w+", receiver.url, body)
            if example["file"]:
                file = directory / example["file"]
                file.parent.mkdir(parents=True, exist_ok=True)
                file.write_text(body)
                continue
            if example["plain"]:
                done = subprocess.run(["sh", "-ec", body], cwd=directory, env=environment, text=True, stdin=subprocess.DEVNULL,
                                      stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=3 * DEADLINE_S)
            else:
                done = run_on_terminal(["sh", "-ec", body], UNWRAPPED, cwd=directory, env=environment)
            with self.subTest(body):
                self.assertEqual(done.returncode, int(example["code"] or 0), done.stdout)
                self.assertIsNone(missing_line(example["output"] or "", done.stdout), f"the command printed:\n{done.stdout}")

    def test_stop_all_jobs(self):
        page, node = Page("guides/schedules.md")["Stop all jobs now"], self.enterContext(Node())
        environment = {"PATH": f"{BUILD / 'bin'}:{os.environ['PATH']}", "HOME": str(node.work), "CHRONOSCTL_SERVER": node.address()}

        def shell(script):
            return subprocess.check_output(["sh", "-ec", script], env=environment, text=True, stdin=subprocess.DEVNULL,
                                           stderr=subprocess.STDOUT, timeout=3 * DEADLINE_S)

        def running():
            return [run["id"] for run in node.get("/api/v1/executions?status=running").json["executions"]]

        wait_for(lambda: node.get("/api/v1/cluster/status").json["feature_level"] == LEVEL, "the newest feature level")
        for name in ("one", "two"):
            node.create(name=name, schedule="* * * * * *", concurrency="forbid", command="sleep 600")
        wait_for(lambda: len(running()) == 2, "both jobs to run")
        runs = running()
        shell(page["xargs"])
        self.assertEqual([node.ended(run)["status"] for run in runs], ["cancelled", "cancelled"])
        self.assertEqual(shell(page["xargs"].splitlines()[1]), "")

        pause = re.search(r"pause_\w+", shell(page["pause list"]))[0]
        shell(page["pause delete"].replace("ID", pause))
        wait_for(lambda: len(running()) == 2, "both jobs to run again")
        shell(page["xargs"])

    def test_the_comparison_ignores_only_what_varies(self):
        printed = "NAME  LAST\nbackup  failed 2027-01-01 04:00:00 UTC  12ms\n2 runs\n"
        for shown in printed, "backup failed 2030-05-06 07:08:09 CEST 1.5s", "NAME ...\n...\n2 runs":
            self.assertIsNone(missing_line(shown, printed))
        for shown in "3 runs", "backup success ...", "2 runs\nNAME LAST", "NAME":
            self.assertIsNotNone(missing_line(shown, printed))


for page in sorted((ROOT / "docs").rglob("*.md")):
    if page.parent.name != "internals" and "<!-- example" in page.read_text():
        name = f"test_{page.parent.name}_{page.stem}".replace("-", "_")
        setattr(Examples, name, lambda self, page=page: self.follow(page.read_text()))

if __name__ == "__main__":
    unittest.main()
