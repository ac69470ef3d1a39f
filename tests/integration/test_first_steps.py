#!/usr/bin/env python3
# ctest: once release timeout=120
"""The examples of README.md and docs/guides/getting-started.md, with free ports in place of the fixed ones."""
import os
import re
import shlex
import subprocess
import unittest

from harness import BUILD, DEADLINE_S, ROOT, wait_for
from joining import JoinCase
from manual import Page

README, GUIDE = Page("../README.md"), Page("guides/getting-started.md")


class FirstSteps(JoinCase):
    def setUp(self):
        self.first = self.machine(has_token=False)

    def shell(self, script, code=0):
        node = self.first
        environment = {"PATH": f"{BUILD / 'bin'}:{os.environ['PATH']}", "HOME": str(node.work), "CHRONOSCTL_SERVER": node.address()}
        done = subprocess.run(["sh", "-ec", script.replace("127.0.0.1:8080", node.address())], cwd=node.work, env=environment, text=True,
                              stdin=subprocess.DEVNULL, capture_output=True, timeout=3 * DEADLINE_S)
        self.assertEqual(done.returncode, code, done)
        return done.stdout

    def test_the_readme(self):
        node, plugin, file = self.first, README["A custom plugin"], README["A job file"]
        (node.work / "sdk").symlink_to(ROOT / "sdk")
        *build, start = plugin["cc -shared"].splitlines()
        self.shell("\n".join(build))
        node.config, node.arguments = None, shlex.split(start)[1:]
        node.start()
        self.assertIn("reader", self.shell(plugin["job create"]))
        self.assertIn("backup done", self.shell(README["Chronos"]["job create"]))

        (node.work / "jobs.yaml").write_text(file["name: disk-report"])
        self.shell(file["job apply"])
        self.shell(README["A REST call"]["curl"])
        self.assertEqual({job["name"] for job in node.peek("jobs")["jobs"]}, {"greet", "backup", "disk-report", "clock"})

    def test_the_guide(self):
        self.first.start()
        self.assertIn("backup done", self.shell(GUIDE["Create a job"]["job create"]))
        self.get_an_alert()
        self.grow_to_a_cluster()
        self.assertIn("no problems found", self.shell(GUIDE["Take a backup"]["snapshot"]))
        for words in ("job list", "job logs", "--schedule", "--max-attempts", "job delete"):
            self.shell(GUIDE["Everyday commands"][words])
        self.assertEqual(self.first.peek("jobs?consistent=true")["jobs"], [])

    def get_an_alert(self):
        page, alerts = GUIDE["Get an alert"], self.first.work / "alerts.txt"
        self.shell(page["notifier set"])
        update, trigger, status = page["exit 1"].splitlines()
        self.shell(update)
        self.shell(trigger, code=4)
        self.assertIn("disk not found", self.shell(status))
        wait_for(lambda: alerts.exists() and re.search("backup.*failed", alerts.read_text()), "the alert")

        self.shell(page["retry"])
        self.shell(f"{status} --check")

    def grow_to_a_cluster(self):
        invite, *starts = GUIDE["Grow to a cluster"]["token create"].splitlines()
        token = self.shell(invite.replace("127.0.0.1", self.first.link) + '\necho "$token"').strip()
        others = [self.machine(has_token=False) for _ in starts]
        for node, start in zip(others, starts):
            command = re.sub(r"127\.0\.0\.1:\d+", node.address(), start.partition(" 2>")[0])
            node.arguments = shlex.split(command.replace("$token", token))[1:]
            node.environment["CHRONOS_CLUSTER_RAFT_ADDRESS"] = node.link
            node.spawn()
        self.settle(self.first, *others)


if __name__ == "__main__":
    unittest.main()
