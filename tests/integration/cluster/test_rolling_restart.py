# ctest: tier=ci once release
"""The nodes restart one after the other, as in an upgrade, while a hundred jobs are due: no run is lost, repeated or held back."""
import itertools
import time
import unittest

from support.harness import ENDED, TestCase, instant, rfc3339, wait_for
from support.members import QuickCluster, hears_leader

JOBS = 100
PERIOD_S = 300
MIDNIGHT = instant("2035-01-01T00:00:00Z")
# A run that waits for the lease of a stopped node does not start within the test.
CONFIG = "  lease_timeout: 1h\nscheduler: {misfire_threshold: 4m}"


class RollingRestartTest(TestCase):
    def stop(self, node, due, after_ms):
        """Sends the signal so long after a due time, while the runs are being assigned and started. Any other time must work, too."""
        node.clock.step(due - 0.03 - node.clock.now())
        time.sleep(max(0, due + after_ms / 1000 - node.clock.now()))
        self.assertEqual(node.stop(), 0, node.log())

    def check(self, node, due):
        def ended():
            runs = node.executions(since=rfc3339(due))
            return len(runs) >= JOBS and all(run["status"] in ENDED for run in runs) and runs
        wait_for(lambda: node.metric("chronos_open_runs") == 0, "the runs to end")
        runs = wait_for(ended, "a run of each job")
        self.assertEqual(sorted((run["job_name"], run["scheduled_time"], run["status"], len(run["attempts"]), run["trigger"]) for run in runs),
                         sorted((f"job-{i}", rfc3339(due), "success", 1, "schedule") for i in range(JOBS)))

    def run_on_each(self, cluster, command, count=1):
        """Returns the runs by the names of their nodes. They are pinned, because a node that misses a roll call is passed over."""
        leader, runs = cluster.leader(), {}
        for node in cluster.nodes:
            leader.create(name=node.name, schedule="@manually", command=command, concurrency="allow", placement={"node": node.name})
            runs[node.name] = [leader.trigger(node.name)["id"] for _ in range(count)]
        wait_for(lambda: len(leader.executions(status="running")) == count * len(cluster.nodes), "the runs")
        return runs

    def test_nothing_is_lost_or_held_back(self):
        with QuickCluster(extra=CONFIG, now=MIDNIGHT + 1).with_elections() as cluster:
            node = cluster.leader()
            for i in range(JOBS):
                node.create(name=f"job-{i}", schedule="*/5 * * * *", command="true", concurrency="allow", placement="spread")
            turns = [*zip(cluster.nodes, range(3)), *((None, after_ms) for after_ms in range(0, 20, 4))]
            for turn, (chosen, after_ms) in enumerate(turns, 1):
                leader = cluster.settle()
                node, due = chosen or leader, MIDNIGHT + turn * PERIOD_S
                self.stop(node, due, after_ms)
                self.check(cluster.leader(), due)  # while the node is down
                node.start()
            self.assertEqual(len(cluster.settle().executions()), len(turns) * JOBS)

    def test_a_run_is_cancelled_on_a_node_that_hands_over(self):
        with QuickCluster().with_elections() as cluster:
            runs = self.run_on_each(cluster, "sleep 300")
            node = cluster.leader()
            here, = runs[node.name]
            node.terminate()
            wait_for(lambda: not node.status()["is_leader"] and node.status()["leader_id"], "another leader")
            self.problem(node.get("/ready"), 503, "SHUTTING_DOWN")
            def cancelled():
                answer = node.post(f"/api/v1/executions/{here}/cancel")
                if answer.status != 202:
                    self.problem(answer, 503, "NO_LEADER")  # until the other node has taken over
                return answer.status == 202
            wait_for(cancelled, "the cancel to be taken")
            self.assertEqual(node.wait_exit(), 0)  # it has no runs
            self.assertEqual(cluster.leader().ended(here)["status"], "cancelled")

    def test_all_stop_together(self):
        """No node hands leadership to one that is stopping too, because the end of a run cannot be committed while leadership moves."""
        with QuickCluster().with_elections() as cluster:
            node = cluster.leader()
            gate = node.work / "gate"
            runs = self.run_on_each(cluster, f"until [ -e {gate} ]; do sleep 0.05; done", 3)
            for node in cluster.nodes:
                node.terminate()
            for node in cluster.nodes:
                wait_for(lambda: node.get("/ready").json.get("code") == "SHUTTING_DOWN", "the signal to be taken")
            leader = cluster.leader()
            term = leader.status()["term"]
            hears_leader(cluster.followers()[0], 5)  # meanwhile leadership could move dozens of times
            self.assertLessEqual(leader.status()["term"] - term, 1)
            gate.touch()
            for node in cluster.nodes:
                self.assertEqual(node.wait_exit(), 0)
            for node in cluster.nodes:
                node.begin()
            node = cluster.settle()
            for run in itertools.chain(*runs.values()):
                done = node.ended(run)
                self.assertEqual((done["status"], len(done["attempts"])), ("success", 1), done)


if __name__ == "__main__":
    unittest.main()
