# ctest: tier=ci once release
"""A snapshot says how old its data is: a removed node refuses to give one, and a node without a leader warns."""
import json
import os
import subprocess
import unittest

from support.ctl import CTL, DONE, REFUSED
from support.harness import BUILD, DEADLINE_S, TestCase, instant, rfc3339, wait_for
from support.members import QUIET, QuickCluster, write


class StaleSnapshot(TestCase):
    def setUp(self):
        self.cluster = self.enterContext(QuickCluster().with_elections())
        self.created = instant(write(self.cluster.leader(), name="early", **QUIET)["created_at"])
        self.node = self.cluster.followers()[0]
        self.file = self.node.work / "backup"
        wait_for(lambda: self.node.get("/api/v1/jobs/early").status == 200, "the job to arrive")

    def ctl(self, *words, code=DONE, node=None):
        done = subprocess.run([CTL, "-s", (node or self.node).address(), *words], capture_output=True, text=True, timeout=DEADLINE_S,
                              env={"PATH": os.environ["PATH"], "TZ": "UTC"})
        self.assertEqual(done.returncode, code, done)
        return done

    def pass_an_hour(self):
        self.cluster.clock.set(self.cluster.clock.now() + 3600)

    def shows_its_age(self, warning):
        checked = json.loads(self.ctl("cluster", "restore", "--check", self.file, "-o", "json").stdout)
        last = instant(checked["last_entry_at"])
        self.assertTrue(self.created <= last <= instant(checked["created_at"]) - 3600, checked)
        self.assertIn(f"its last entry is from {checked['last_entry_at']}", warning)

        clock_time = rfc3339(last)[11:19]
        self.assertRegex(self.ctl("cluster", "restore", "--check", self.file).stdout, f"\nlast entry .*{clock_time}")
        self.assertRegex(subprocess.check_output([BUILD / "bin" / "chronos", "store", "check", self.file], text=True), f"\ndata from .*{clock_time}")

    def test_a_removed_node(self):
        leader = self.cluster.leader()
        self.assertEqual(self.ctl("cluster", "snapshot", node=leader).stderr, "")
        self.ctl("node", "delete", self.node.name, node=leader)
        wait_for(lambda: self.node.status()["removed"], "the node to know it")
        self.pass_an_hour()

        self.problem(self.node.post("/api/v1/cluster/snapshots"), 409, "CONFLICT", "was removed")
        self.assertIn("--allow-removed", self.ctl("cluster", "snapshot", "-f", self.file, code=REFUSED).stderr)
        self.assertFalse(self.file.exists())
        self.shows_its_age(self.ctl("cluster", "snapshot", "-f", self.file, "--allow-removed").stderr)

    def test_a_node_without_a_leader(self):
        for node in self.cluster.nodes:
            if node is not self.node:
                node.kill9()
        wait_for(lambda: not self.node.get("/health").json["quorum"], "the node to know it")
        self.pass_an_hour()

        done = self.ctl("cluster", "snapshot", "-f", self.file)
        self.assertEqual(done.stdout, f"{self.file} fetched from node {self.node.name}\n")
        self.assertIn("has no leader", done.stderr)
        self.shows_its_age(done.stderr)


if __name__ == "__main__":
    unittest.main()
