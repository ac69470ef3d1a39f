# ctest: tier=ci once release timeout=300
"""A node whose disk hangs, or whose data directory has vanished, says so. faults/failing_disks.py stalls a real device."""
import os
import shutil
import signal
import subprocess
import unittest
from pathlib import Path

from support.clock import Clock
from support.ctl import CTL, DONE, RUN_FAILED
from support.harness import DEADLINE_S, Node, Receiver, TestCase, wait_for
from support.held_syncs import Syncs, alerts
from support.members import QUIET, QuickCluster, write

LOOK_S = 5


def ctl(node, *words):
    return subprocess.run([CTL, "-s", node.address(), *words], capture_output=True, text=True, timeout=DEADLINE_S, cwd=node.work,
                          env={"PATH": os.environ["PATH"]})


def warnings(node):
    return [one["code"] for one in node.get("/api/v1/cluster/status").json.get("warning_details", [])]


class DiskCase(TestCase):
    def notify(self, node):
        self.receiver = self.enterContext(Receiver())
        answer = node.put("/api/v1/notifiers/ops", {"webhook": {"url": self.receiver.url}, "group_wait": "0s"})
        self.assertEqual(answer.status, 201, answer)

    def signs(self, node):
        health = node.get("/health")
        self.assertEqual((health.status, health.json["status"]), (200, "healthy"))
        return node.get("/ready").status, health.json["disk"], ctl(node, "status", "--check").returncode


class SingleNode(DiskCase):
    def setUp(self):
        self.clock = self.enterContext(Clock())
        self.node = Node(clock=self.clock)
        self.syncs = Syncs(self.node)
        self.enterContext(self.node)
        self.notify(self.node)

    def look(self, count):
        for _ in range(count):
            self.clock.step(LOOK_S)
            self.node.get("/live")  # one turn of the loop notices the step, and the next one has fired the timers
            self.node.get("/live")

    def begin_write(self):
        """The response never comes, so the test does not wait for it."""
        before = self.node.get("/api/v1/cluster/status").json["commit_index"]
        connection = self.node.connect(DEADLINE_S)
        self.addCleanup(connection.close)
        connection.request("POST", "/api/v1/jobs", '{"name": "new", "schedule": "@manually", "command": "true"}', {"Content-Type": "application/json"})
        wait_for(lambda: f"-> FLOCK  ADVISORY  READ {self.node.process.pid} " in Path("/proc/locks").read_text(), "the sync to wait")
        self.assertEqual(self.node.get("/api/v1/cluster/status").json["commit_index"], before)

    def test_a_write_that_waits_for_a_minute(self):
        title = "node node-1 has a disk that does not respond"
        with self.syncs.held():
            self.begin_write()
            self.look(11)
            self.assertEqual((self.signs(self.node), warnings(self.node)), ((200, "ok", DONE), []))

            cause = self.clock.step_until(lambda: alerts(self.receiver).get(title), "the alert", LOOK_S)
            self.assertIn(f"the disk of {self.node.data_dir}", cause)
            self.assertEqual((self.signs(self.node), warnings(self.node)), ((503, "critical", RUN_FAILED), ["node_disk_stalled"]))
            self.assertIn("does not respond", ctl(self.node, "status").stdout)
            self.assertRegex(self.node.log(), f"the disk does not respond.*{self.node.data_dir}")

        self.clock.step_until(lambda: title in alerts(self.receiver, "recovered"), "the alert to close", LOOK_S)
        self.assertEqual(self.signs(self.node), (200, "ok", DONE))
        self.assertEqual(len(self.receiver.received), 2)

    def test_a_machine_that_was_suspended_during_a_write(self):
        with self.syncs.held():
            self.begin_write()
            self.look(1)
            self.node.process.send_signal(signal.SIGSTOP)
            self.clock.step(3600)
            self.node.process.send_signal(signal.SIGCONT)
            self.look(2)
            self.assertEqual((self.node.get("/ready").status, warnings(self.node)), (200, []))
        self.assertNotIn("the disk", self.node.log())


class ThreeNodes(DiskCase):
    def setUp(self):
        self.cluster = QuickCluster()
        self.first, self.second, self.third = self.cluster.nodes
        for node in self.cluster.nodes:
            node.environment["CHRONOS_EXECUTORS_LEASE_TIMEOUT"] = "10m"

    def test_a_leader_that_loses_its_role(self):
        self.cluster.with_elections()
        syncs = {node: Syncs(node) for node in self.cluster.nodes}
        self.enterContext(self.cluster)
        self.notify(self.first)
        write(self.first, name="often", schedule="@every 1s", command="true")
        leader = self.cluster.settle()
        wait_for(lambda: leader.get("/api/v1/notifiers/ops").status == 200, "the notifier")

        title = f"node {leader.name} has a disk that does not respond"
        with syncs[leader].held():
            wait_for(lambda: "has given up its leadership" in leader.log(), "the leader to give up")
            self.assertRegex(leader.log(), f"has given up its leadership.*directory={leader.data_dir}/log waited=.*election_timeout=1")
            cause = self.cluster.clock.step_until(lambda: alerts(self.receiver).get(title), "the alert", LOOK_S)
            self.assertRegex(cause, rf"the disk of {leader.data_dir}.*more than a minute.*cluster.raft.election_timeout \(1s\)")
            self.assertEqual(self.signs(leader), (503, "critical", RUN_FAILED))
        self.cluster.clock.step_until(lambda: title in alerts(self.receiver, "recovered"), "the alert to close", LOOK_S)

    def test_a_follower_without_its_data_directory(self):
        self.enterContext(self.cluster)
        self.notify(self.first)
        write(self.first, name="kept", **QUIET)
        wait_for(lambda: self.third.get("/api/v1/jobs/kept").status == 200, "the job to arrive")
        shutil.rmtree(self.third.data_dir)

        def step_until(condition, what):
            wait_for(lambda: condition() or self.cluster.step(LOOK_S), what)
        step_until(lambda: "node chronos-3 has lost its data directory" in alerts(self.receiver), "the alert")
        step_until(lambda: warnings(self.first) == ["node_data_missing"], "the leader to know it")
        self.assertEqual([ctl(node, "status", "--check").returncode for node in (self.first, self.third)], [RUN_FAILED] * 2)


if __name__ == "__main__":
    unittest.main()
