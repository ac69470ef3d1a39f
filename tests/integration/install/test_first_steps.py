#!/usr/bin/env python3
# ctest: tier=ci once release timeout=120
"""The examples of README.md and docs/guides/getting-started.md, with free ports in place of the fixed ones."""
import os
import re
import shlex
import unittest

from support.harness import BUILD, ROOT, wait_for
from support.joining import JoinCase
from support.manual import Page
from support.shown_output import missing_line
from support.terminal import UNWRAPPED, run_on_terminal

README, GUIDE = Page("../README.md"), Page("guides/getting-started.md")


class FirstSteps(JoinCase):
    def setUp(self):
        self.first = self.machine(has_token=False)

    def shell(self, script, code=0):
        node = self.first
        environment = {"PATH": f"{BUILD / 'bin'}:{os.environ['PATH']}", "HOME": str(node.work), "CHRONOSCTL_SERVER": node.address()}
        done = run_on_terminal(["sh", "-ec", script.replace("127.0.0.1:8080", node.address())], UNWRAPPED, cwd=node.work, env=environment)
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
        README["Chronos"].shows("job create", self.shell(README["Chronos"]["job create"]))

        (node.work / "jobs.yaml").write_text(file["name: disk-report"])
        self.shell(file["job apply"])
        self.shell(README["A REST call"]["curl"])
        self.assertEqual({job["name"] for job in node.peek("jobs")["jobs"]}, {"greet", "backup", "disk-report", "clock"})

    def follow(self, title, words):
        GUIDE[title].shows(words, self.shell(GUIDE[title][words]))

    def test_the_guide(self):
        self.first.environment["CHRONOS_CLUSTER_NODE_ID"] = "chronos-1"
        self.first.start()
        self.follow("Create a job", "job create")
        self.follow("Everyday commands", "job list")
        for command in re.findall(r"\| `(.*?)` \|", GUIDE["Everyday commands"].text):
            self.shell(command)
        self.get_an_alert()
        others = self.grow_to_a_cluster()
        self.follow("Take a backup", "snapshot")
        self.go_back_to_one_node(others)

    def get_an_alert(self):
        page, alerts = GUIDE["Get an alert"], self.first.work / "alerts.txt"
        self.shell(page["notifier set"])
        update, trigger, status = page["exit 1"].splitlines()
        self.shell(update)
        self.shell(trigger, code=4)
        page.shows("exit 1", self.shell(status))
        wait_for(lambda: alerts.exists() and re.search("backup.*failed", alerts.read_text()), "the alert")
        self.follow("Get an alert", "retry")

    def grow_to_a_cluster(self):
        page = GUIDE["Grow to a cluster"]
        invite, *starts = page["token create"].splitlines()
        token = self.shell(invite.replace("127.0.0.1", self.first.link) + '\necho "$token"').split()[-1]
        others = [self.machine(has_token=False) for _ in starts]
        for node, start in zip(others, starts):
            command = re.sub(r"127\.0\.0\.1:\d+", node.address(), start.partition(" 2>")[0])
            variable, _, *node.arguments = shlex.split(command.replace("$token", token))
            node.environment.update([variable.split("=")], CHRONOS_CLUSTER_RAFT_ADDRESS=node.link)
            node.spawn()
        self.settle(self.first, *others)

        # The nodes join in any order, and any of them may lead.
        status = page["cluster status"]
        for line in re.sub("Leader|Follower", "...", page.outputs[status]).splitlines():
            wait_for(lambda line=line: missing_line(line, self.shell(status)) is None, f"the line {line}")
        return others

    def go_back_to_one_node(self, others):
        page = GUIDE["Go back to one node"]
        self.shell(page["node delete"])
        for node in (*others, self.first):
            node.stop()
        self.first.start()
        self.shell(page["job delete"])
        self.follow("Create a job", "job create")


if __name__ == "__main__":
    unittest.main()
