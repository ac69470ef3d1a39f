# ctest: tier=long part=ssh full
"""The executor `ssh` when the link is cut or the node dies, in real time, because the target has its own clock. Each case uses sshd and Dropbear at once."""
import shutil
import time
import unittest

from support.harness import Node, wait_for
from support.members import Cluster
from support.ssh_targets import TargetCase

RETRIES = {"max_attempts": 2, "initial_interval": "1s"}
LONG_S = 300


class Outages(TargetCase):
    def start_node(self):
        self.use(self.enterContext(Node("executors: {ssh: {}}\n")))

    def cut(self, **how):
        for target in self.targets:
            target.cut(**how)

    def working(self):
        return [target.is_working() for target in self.targets]

    def results(self, runs):
        return [(run["status"], len(run["attempts"])) for run in (self.node.ended(run, LONG_S) for run in runs)]

    def assert_second_start_without_overlap(self):
        for target in self.targets:
            wait_for(lambda target=target: target.journal().count("start") == 2, "the second start", LONG_S)
            target.let_work_end()
            self.assertEqual(target.journal(), ["start", "start"])

    def trigger_rivals(self):
        """Jobs that wait for the locks of start_work, and start at once when they get them."""
        for target in self.targets:
            self.node.create(name=f"rival-{target.server}", schedule="@manually", ssh=target.job(), locks=[f"data-{target.server}"])
        return [self.node.trigger(f"rival-{target.server}")["id"] for target in self.targets]

    def test_a_cut_of_30_seconds_does_no_harm(self):
        self.start_node()
        runs = self.start_work()
        self.cut()
        time.sleep(30)
        self.heal()
        time.sleep(45)  # A target that got no heartbeat since the cut would stop the command in this time.
        self.assertEqual(self.working(), [True, True])
        for target in self.targets:
            target.let_work_end()
        self.assertEqual(self.results(runs), [("success", 1)] * 2)
        self.await_no_processes()

    def test_a_cut_of_90_seconds_loses_the_run(self):
        self.start_node()
        runs = self.start_work()
        self.cut()
        time.sleep(90)
        self.assertEqual(self.working(), [False, False])
        self.heal()
        self.assertEqual(self.results(runs), [("lost", 1)] * 2)
        self.assertIn("the result of the command is unknown", self.node.execution(runs[0])["error"])
        self.await_no_processes()

    def test_a_command_with_blocked_output_that_ignores_sigterm_is_killed_in_time(self):
        self.start_node()
        for target in self.targets:
            command = "trap '' TERM; { until [ -e talk ]; do sleep 1; done; yes; } & ./work"
            self.node.create(name=target.server, schedule="@manually", ssh=target.job(command=command), ignore_advice=["background_command"])
            self.node.trigger(target.server)
            wait_for(target.journal, "the command")
        self.cut()
        for target in self.targets:
            (target.home / "talk").touch()
        time.sleep(70)
        self.assertEqual([line for target in self.targets for line in target.processes() if "work" in line or line == "yes"], [])

    def test_a_cancel_kills_a_command_that_ignores_sigterm(self):
        self.start_node()
        for target in self.targets:
            self.node.create(name=target.server, schedule="@manually", ssh=target.job(command="trap '' TERM; ./work"))
            run = self.node.trigger(target.server)["id"]
            wait_for(target.journal, "the command")
            self.node.post(f"/api/v1/executions/{run}/cancel")
            self.assertEqual((self.node.ended(run)["status"], target.is_working()), ("cancelled", False))
        self.await_no_processes()

    def test_an_unconfirmed_cancel_is_lost_and_keeps_its_lock(self):
        self.start_node()
        runs = self.start_work(locks=["data"], retry_policy=RETRIES)
        rivals = self.trigger_rivals()
        self.cut(only_open_connections=True)
        for run in runs:
            self.node.post(f"/api/v1/executions/{run}/cancel")
        self.assert_second_start_without_overlap()
        self.assertEqual(self.results(runs + rivals), [("lost", 1)] * 2 + [("success", 1)] * 2)
        self.assertIn("may still run", self.node.execution(runs[0])["error"])

    def test_an_unconfirmed_timeout_is_not_retried(self):
        self.start_node()
        runs = self.start_work(timeout="20s", retry_policy=RETRIES)
        self.cut(only_open_connections=True)
        self.assertEqual(self.results(runs), [("lost", 1)] * 2)
        self.assertEqual(self.working(), [False, False])
        self.assertRegex(self.node.execution(runs[0])["error"], "^timed out after 20s.* may still run")

    def test_a_retry_waits_for_the_command_of_a_dead_node(self):
        cluster = Cluster(extra="  ssh: {}").with_elections()
        for node in cluster.nodes:
            node.environment["KEY"] = self.key  # Secret variables would need TLS between the nodes.
        for target in self.targets:
            target.key_reference = "${env:KEY}"
        self.node = self.enterContext(cluster).leader()
        runs = self.start_work(retry_policy=RETRIES)
        wait_for(lambda: all(self.node.execution(run)["status"] == "running" for run in runs), "the reports of the starts")
        dead = next(node for node in cluster.nodes if node.name == self.node.execution(runs[0])["node_id"])
        has_both = self.node.execution(runs[1])["node_id"] == dead.name
        self.targets = self.targets if has_both else self.targets[:1]
        self.cut(only_open_connections=True)
        dead.crash()
        self.node = cluster.running()[0]
        self.assert_second_start_without_overlap()
        self.assertEqual(self.results(runs[:1]), [("success", 2)])

    def test_a_lock_waits_for_the_command_of_a_node_that_has_lost_its_files(self):
        self.start_node()
        runs = self.start_work(locks=["data"])
        rivals = self.trigger_rivals()
        wait_for(lambda: all(self.node.execution(run)["status"] == "running" for run in runs), "the reports of the starts")
        self.cut(only_open_connections=True)
        self.node.crash()
        shutil.rmtree(self.node.data_dir / "runs")  # as after a power cut
        self.node.start()
        self.assert_second_start_without_overlap()
        self.assertEqual(self.results(runs + rivals), [("lost", 1)] * 2 + [("success", 1)] * 2)


if __name__ == "__main__":
    unittest.main()
