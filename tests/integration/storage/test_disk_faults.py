# ctest: tier=ci once release timeout=300
"""A node whose disk hangs, or whose data directory has vanished, says so. faults/failing_disks.py stalls a real device."""
import contextlib
import os
import re
import shutil
import signal
import subprocess
import unittest
from pathlib import Path

from support.agents import LISTENS, Agent, token
from support.cases.service import Manager
from support.clock import Clock
from support.ctl import CTL, DONE, RUN_FAILED
from support.harness import DEADLINE_S, Node, Receiver, TestCase, wait_for
from support.held_syncs import Loop, Syncs, alerts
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
        self.assertEqual((health.status, health.json["status"]), (503, "unhealthy") if health.json["disk"] == "critical" else (200, "healthy"))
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
            wait_for(lambda: re.search(f"the disk does not respond.*{self.node.data_dir}", self.node.log()), "the line in the log")

        self.clock.step_until(lambda: title in alerts(self.receiver, "recovered"), "the alert to close", LOOK_S)
        self.assertEqual(self.signs(self.node), (200, "ok", DONE))
        self.assertEqual(len(self.receiver.received), 2)
        self.assertEqual(warnings(self.node), ["node_disk_was_stalled"])
        self.clock.step(25 * 3600)
        self.assertEqual(warnings(self.node), [])

    def test_a_restart_closes_the_alert(self):
        title = "node node-1 has a disk that does not respond"
        with self.syncs.held():
            self.begin_write()
            self.clock.step_until(lambda: list(self.node.data_dir.glob("open.node_disk_stalled.*")), "the alert to be recorded", LOOK_S)
            self.node.kill9()
        self.node.start()
        later = self.enterContext(Receiver())
        self.assertEqual(self.node.put("/api/v1/notifiers/later", {"webhook": {"url": later.url}}).status, 201)

        self.clock.step_until(lambda: not list(self.node.data_dir.glob("open.*")), "the alert to close", LOOK_S)
        self.assertEqual((list(alerts(self.receiver)), list(alerts(self.receiver, "recovered"))), ([title], [title]))
        self.assertEqual((len(self.receiver.received), later.received, warnings(self.node)), (2, [], ["node_disk_was_stalled"]))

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


class HungLoop(DiskCase):
    """Webhooks run in a process of their own here, and commands in the node."""
    TITLE = "node node-1 has a disk that does not respond"

    def setUp(self):
        self.clock, self.manager = self.enterContext(Clock()), Manager()
        self.addCleanup(self.manager.close)
        isolated = f"plugins: {{load: [{{path: {self.clock.programs}/lib/chronos/plugins/executor_http.so, isolation: process}}]}}\n"
        self.node = Node(isolated + "executors: {shell: {}, http: {}}\n", clock=self.clock, environment=self.manager.environment(watchdog_ms=60_000))
        self.loop = Loop(self.node)
        self.enterContext(self.node)

    def put(self, path, body):
        answer = self.node.put(f"/api/v1/{path}", body)
        self.assertIn(answer.status, (200, 201), answer)

    def is_watchdog_fed(self):
        """By the thread, whose message has no STATUS."""
        self.manager.socket.setblocking(False)
        with contextlib.suppress(BlockingIOError):
            while self.manager.socket.recv(4096) != b"WATCHDOG=1\n":
                pass
            return True

    def test_each_notifier_gets_one_alert_from_its_newest_settings(self):
        self.notify(self.node)
        flaky = self.enterContext(Receiver(lambda path, nth: (503 if nth == 1 else 200, {}, b"")))
        deleted, file = self.enterContext(Receiver()), self.node.work / "told"
        file.touch()
        self.put("variables/hook", {"value": "old", "secret": True})
        self.put("notifiers/flaky", {"webhook": {"url": flaky.url, "headers": {"X-Key": "${var:hook}"}}})
        self.put("notifiers/command", {"executor": "shell", "config": {"command": f'echo "$CHRONOS_EVENT_SUBJECT" >>{file}'}})
        self.put("notifiers/deleted", {"webhook": {"url": deleted.url}})
        self.assertEqual(self.node.delete("/api/v1/notifiers/deleted").status, 204)
        self.put("variables/hook", {"value": "the-new-secret", "secret": True})

        with self.loop.held():
            self.clock.step_until(self.is_watchdog_fed, "the watchdog to be fed", LOOK_S)
            cause = self.clock.step_until(lambda: alerts(self.receiver).get(self.TITLE), "the alert", LOOK_S)
            self.assertIn(f"the disk of {self.node.data_dir}", cause)
            self.clock.step_until(lambda: len(flaky.received) == 2 and self.TITLE in file.read_text(), "the other notifiers", 1)
            self.assertEqual(dict(flaky.received[1][2])["X-Key"], "the-new-secret")

        self.clock.step_until(lambda: self.TITLE in alerts(self.receiver, "recovered"), "the alert to close", LOOK_S)
        self.assertEqual((len(self.receiver.received), deleted.received), (2, []))
        self.assertEqual(self.signs(self.node), (200, "ok", DONE))
        self.assertRegex(ctl(self.node, "status").stdout, "the disk of node node-1 did not respond for about [0-9]+m")
        self.assertEqual(self.node.stop(), 0)

    def test_a_long_turn_is_no_stall(self):
        self.notify(self.node)
        thread = next(task for task in Path(f"/proc/{self.node.process.pid}/task").iterdir() if (task / "comm").read_text() == "alerts\n")

        def looks():
            """Each one reads a file of /proc."""
            return int(re.search(r"syscr: (\d+)", (thread / "io").read_text())[1])
        with self.loop.held(by_disk=False):
            before = looks()
            self.clock.step_until(lambda: looks() > before + 30, "two minutes of looks", LOOK_S)
            self.assertFalse(self.is_watchdog_fed())
        self.assertEqual((self.receiver.received, warnings(self.node)), ([], []))


class Agents(DiskCase):
    def setUp(self):
        self.cluster = QuickCluster(extra=LISTENS)
        self.first = self.cluster.nodes[0]
        self.syncs = {node: Syncs(node) for node in self.cluster.nodes}
        self.enterContext(self.cluster)
        wait_for(lambda: len(self.first.get("/api/v1/host-key").json["addresses"]) == 3, "all addresses")
        self.agent = self.enterContext(Agent("web-1").join(token(self.first)))

    def node_of_agent(self):
        return re.findall(r"connected node=(\S+)", self.agent.log())[-1]

    def test_an_agent_leaves_a_node_that_cannot_write(self):
        sick = next(node for node in self.cluster.nodes if node.name == self.node_of_agent())
        if sick is self.first:  # its election timeout is too long for a leader to give up
            self.assertEqual(sick.post("/api/v1/cluster/transfer-leadership").status, 200)
        leader = self.cluster.settle()
        write(leader, name="kept", placement={"hosts": ["web-1"]}, **QUIET)

        with self.syncs[sick].held():
            run = leader.trigger("kept")
            wait_for(lambda: self.node_of_agent() != sick.name, "the agent to move")
            self.assertEqual(leader.ended(run["id"])["status"], "success")
        self.assertIn("the disk of this node is full or does not respond", self.agent.log())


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
        wait_for(lambda: all("node_disk_was_stalled" in warnings(node) for node in self.cluster.nodes), "all nodes to name the stall")

    def test_a_restart_without_a_quorum_keeps_the_alert_open(self):
        self.enterContext(self.cluster)
        self.notify(self.first)
        self.second.kill9()
        self.third.kill9()
        clock, title = self.cluster.clock, "node chronos-1 has no quorum"
        clock.step_until(lambda: list(self.first.data_dir.glob("open.quorum.*")), "the alert to be recorded", LOOK_S)
        self.first.kill9()
        self.first.with_elections().begin()
        for _ in range(20):
            clock.step(LOOK_S)
            self.first.get("/live")
            self.first.get("/live")
        self.assertEqual(len(self.receiver.received), 1)

        self.second.with_elections().begin()
        clock.step_until(lambda: title in alerts(self.receiver, "recovered"), "the alert to close")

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
