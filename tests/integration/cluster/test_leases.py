# ctest: tier=ci once timeout=600
"""Runs of nodes that die or do not respond: other nodes take them over, and no run runs twice at the same time."""
import os
import signal
import tempfile
import unittest
from pathlib import Path

from support.clock import Clock
from support.harness import TestCase, instant, wait_for
from support.members import Cluster, QuickCluster, write
from support.cases.leases import LEASE, is_alive

LONG_LEASE, LONG_LEASE_S = "  lease_timeout: 10m", 600


class Pids:
    """A command that writes `<node> <attempt> <pid> <execution>` at each start and then sleeps."""

    def __init__(self, case):
        folder = tempfile.TemporaryDirectory(prefix="chronos-test-")
        case.addCleanup(folder.cleanup)
        self.path = os.path.join(folder.name, "starts")
        self.command = f"echo $CHRONOS_NODE_ID $CHRONOS_ATTEMPT $$ $CHRONOS_EXECUTION_ID >> {self.path}; exec sleep 1000"

    def read(self):
        try:
            with open(self.path) as f:
                return [(node, int(attempt), int(pid)) for node, attempt, pid, _ in map(str.split, f)]
        except FileNotFoundError:
            return []

    def of(self, execution):
        with open(self.path) as f:
            return [line for line in f if line.split()[3] == execution]

    def wait(self, count):
        return wait_for(lambda: len(self.read()) >= count and self.read(), f"{count} starts")


class Leases(TestCase):
    def long_run(self, cluster, pids, on=None, **job):
        """Starts a run on a follower, or on node `on`."""
        job = write(cluster.leader(), name="long", schedule="@manually", command=pids.command, concurrency="allow", **job)
        for attempt in range(1, 10):
            execution = cluster.leader().trigger(job["id"])["id"]
            node, _, pid = pids.wait(attempt)[-1]
            node = next(n for n in cluster.nodes if n.name == node)
            if node is on or (on is None and node is not cluster.leader()):
                return job, execution, node, pid
        raise AssertionError("no run came to the node")

    def outlast_lease(self, cluster, pids, node, pid):
        """The daemon of `node` is dead or frozen. Its supervisor must end the command within the lease, before another node repeats it."""
        starts = pids.read()
        for _ in range(10):
            cluster.step(LONG_LEASE_S / 10, frozen=node)
        wait_for(lambda: not is_alive(pid), "the supervisor to end the command")
        self.assertEqual(pids.read(), starts)

        cluster.step(LONG_LEASE_S / 4, frozen=node)  # the leader adds a tenth; no further step meets the next attempt

    def test_a_result_that_waits_for_a_majority(self):
        """The run ends while the followers are stopped, and its node is killed: the node reports the result after its next start."""
        with Cluster().with_elections() as cluster, tempfile.TemporaryDirectory(prefix="chronos-test-") as folder:
            leader, starts, go = cluster.leader(), Path(folder) / "starts", Path(folder) / "go"
            write(leader, name="once", schedule="@manually", placement="leader",
                  command=f"echo x >> {starts}; until [ -e {go} ]; do sleep 0.01; done")
            execution = leader.trigger("once")["id"]
            wait_for(lambda: leader.execution(execution)["status"] == "running", "the run to begin")
            def stored():
                return max(file.stat().st_mtime_ns for file in (leader.data_dir / "local").iterdir())
            before, followers = stored(), cluster.followers()
            for node in followers:
                node.process.send_signal(signal.SIGSTOP)
            go.touch()
            wait_for(lambda: stored() > before, "the result to be stored")
            leader.kill9()
            for node in followers:
                node.process.send_signal(signal.SIGCONT)
            leader.begin()
            run = wait_for(lambda: (seen := cluster.leader().execution(execution))["status"] != "running" and seen, "the result")
            self.assertEqual((run["status"], starts.read_text()), ("success", "x\n"))

    def test_a_dead_nodes_run_goes_on_elsewhere(self):
        pids = Pids(self)
        with QuickCluster(extra=LONG_LEASE) as cluster:
            job, execution, node, pid = self.long_run(cluster, pids, retry_policy={"max_attempts": 2})
            started = len(pids.read())
            node.kill9()
            self.outlast_lease(cluster, pids, node, pid)
            again, attempt, _ = pids.wait(started + 1)[-1]
            self.assertNotEqual(again, node.name)
            self.assertEqual(attempt, 2)
            def running():
                run = cluster.leader().execution(execution)
                return run["status"] == "running" and run
            run = wait_for(running, "the second attempt to be known")
            self.assertEqual(run["attempts"][0]["outcome"], "lost")
            self.assertEqual(run["attempts"][0]["node_id"], node.name)
            self.assertIn("the node was lost", run["attempts"][0]["error"])
            self.assertEqual(run["node_id"], again)
            node.start()  # in a new session, so it does not continue the old run
            cluster.settle()
            cluster.leader().post(f"/api/v1/jobs/{job['id']}/executions/{execution}/cancel")
            self.assertEqual(cluster.leader().ended(execution)["status"], "cancelled")
            self.assertEqual(len([s for s in pids.read() if s[1] > 1]), 1)

    def test_at_most_once_is_lost(self):
        pids = Pids(self)
        with QuickCluster(extra=LONG_LEASE) as cluster:
            _, execution, node, pid = self.long_run(cluster, pids)
            node.kill9()
            self.outlast_lease(cluster, pids, node, pid)
            run = cluster.leader().ended(execution)
            self.assertEqual((run["status"], run["reason"]), ("lost", "node_loss"))

    def test_all_nodes_start_again(self):
        """What was due meanwhile starts: no run goes to a process that has ended."""
        with Clock() as clock, Cluster(clock=clock).with_elections() as cluster:
            for number in range(10):
                write(cluster.leader(), name=f"due-{number}", schedule="@every 1s", command="true", on_node_loss="fail")
            for node in cluster.nodes:
                node.kill9()
            killed = clock.now()
            clock.step(2)  # some runs are due
            for node in cluster.nodes:
                node.begin()
            cluster.settle()
            for number in range(10):
                job = f"due-{number}"
                wait_for(lambda: cluster.leader().executions(job, status="success"), "a run")  # pylint: disable=cell-var-from-loop
                self.assertEqual([run for run in cluster.leader().executions(job, status="lost") if instant(run["scheduled_time"]) > killed], [])

    def test_a_dead_node_gets_no_runs(self):
        with QuickCluster(extra=LONG_LEASE) as cluster:
            dead = cluster.followers()[0]
            job = write(cluster.leader(), name="quick", schedule="@manually", command="echo $CHRONOS_NODE_ID", concurrency="allow", placement="spread")
            dead.kill9()
            wait_for(lambda: any(p["state"] == "Unreachable" for p in cluster.leader().status()["peers"]), "the death to be noticed")
            runs = [cluster.leader().trigger(job["id"])["id"] for _ in range(30)]
            nodes = {cluster.leader().ended(r)["output"].strip() for r in runs}
            self.assertEqual(nodes, {n.name for n in cluster.running()})

    def test_a_node_that_nobody_answers_ends_its_runs(self):
        pids = Pids(self)
        with Clock() as clock, Cluster(extra=LONG_LEASE, clock=clock).with_elections() as cluster:
            _, _, node, pid = self.long_run(cluster, pids)
            for other in cluster.nodes:
                if other is not node:
                    other.kill9()
            clock.step(LONG_LEASE_S - 1)  # the others wait for a tenth more before they take over
            wait_for(lambda: not is_alive(pid), "the run to be ended")
            wait_for(lambda: "no leader has answered for almost the lease time" in node.log(), "the daemon to notice, which its supervisor has done already")

    def test_a_run_that_goes_on_without_a_lease(self):
        pids = Pids(self)
        with Clock() as clock, Cluster(extra=LONG_LEASE, clock=clock).with_elections() as cluster:
            _, execution, node, pid = self.long_run(cluster, pids, on_lease_loss="continue")
            wait_for(lambda: cluster.leader().execution(execution)["status"] == "running", "the cluster to know of the start")
            others = [other for other in cluster.nodes if other is not node]
            for other in others:
                other.kill9()
            clock.step(LONG_LEASE_S)
            wait_for(lambda: "no leader has answered for almost the lease time" in node.log(), "the lease to be over")
            for other in others:
                other.begin()
            cluster.settle()
            self.assertTrue(is_alive(pid))
            run = cluster.leader().execution(execution)
            self.assertEqual((run["status"], run["node_id"], len(run["attempts"])), ("running", node.name, 1))
            self.assertEqual(len(pids.of(execution)), 1)  # other runs of the job may come to this node
            os.kill(pid, signal.SIGTERM)  # its end is the end of the run
            self.assertEqual(cluster.leader().ended(execution)["attempts"][0]["node_id"], node.name)

    def test_a_node_that_was_silent_begins_anew(self):
        pids = Pids(self)
        with QuickCluster(extra=LONG_LEASE) as cluster:
            _, execution, node, pid = self.long_run(cluster, pids, on_node_loss="retry")
            started = len(pids.read())
            os.kill(node.process.pid, signal.SIGSTOP)
            self.outlast_lease(cluster, pids, node, pid)
            again, attempt, _ = pids.wait(started + 1)[-1]
            self.assertNotEqual(again, node.name)
            os.kill(node.process.pid, signal.SIGCONT)
            wait_for(lambda: "it starts a new session" in node.log(), "a new session")
            job = write(cluster.leader(), name="quick", schedule="@manually", command="echo $CHRONOS_NODE_ID", concurrency="allow", placement="spread")
            def comes_to_it():
                run = cluster.leader().ended(cluster.leader().trigger(job["id"])["id"])
                return run["output"].strip() == node.name
            wait_for(comes_to_it, "runs to be given to it again")

    def test_a_node_that_left_is_forgotten(self):
        pids = Pids(self)
        with Cluster(extra=LEASE) as cluster:
            _, execution, gone, _ = self.long_run(cluster, pids)
            gone.kill9()
            left = cluster.leader()
            wait_for(lambda: left.delete(f"/api/v1/cluster/nodes/{gone.name}").status in (204, 404), "the removal")  # the node drains first
            wait_for(lambda: f"is forgotten node={gone.name}" in left.log(), "its row to go")
            self.assertEqual(left.execution(execution)["attempts"][0]["outcome"], "lost")  # its runs were given to others before

    def test_a_node_that_was_forgotten_comes_back(self):
        """A node is removed, forgotten and added again while it is running: it announces itself again and gets runs."""
        with Cluster(extra=LEASE).with_elections() as cluster:
            gone = cluster.followers()[0]
            left = [n for n in cluster.nodes if n is not gone]
            wait_for(lambda: left[0].delete(f"/api/v1/cluster/nodes/{gone.name}").status == 204, "the removal") # or BUSY
            wait_for(lambda: any(f"is forgotten node={gone.name}" in n.log() for n in left), "its row to go")
            member = {"node_id": gone.name, "address": gone.raft}
            wait_for(lambda: left[0].post("/api/v1/cluster/join", member).status == 200, "the invitation")
            cluster.settle()
            job = write(left[0], name="quick", schedule="@manually", command="echo $CHRONOS_NODE_ID", concurrency="allow", placement="spread")

            def comes_to_it():
                run = left[0].ended(left[0].trigger(job["id"])["id"])
                return run["output"].strip() == gone.name
            wait_for(comes_to_it, "runs to be given to it")

    def test_a_node_that_is_alone_needs_nobody(self):
        pids = Pids(self)
        with Clock() as clock, Cluster(size=1, extra=LONG_LEASE, clock=clock) as cluster:
            _, execution, node, pid = self.long_run(cluster, pids, on=cluster.nodes[0])
            os.kill(node.process.pid, signal.SIGSTOP)
            clock.step(2 * LONG_LEASE_S)
            os.kill(node.process.pid, signal.SIGCONT)
            quick = write(node, name="quick", schedule="@manually", command="true")
            self.assertEqual(node.ended(node.trigger(quick["id"])["id"])["status"], "success")
            self.assertTrue(is_alive(pid))
            self.assertEqual(len(node.execution(execution)["attempts"]), 1)


if __name__ == "__main__":
    unittest.main(verbosity=2)
