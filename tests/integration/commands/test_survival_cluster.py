# ctest: tier=ci once timeout=300
"""Commands of a cluster while their daemon, or the majority, is away."""
import subprocess
import unittest

from support.counting import ENVIRONMENT, Counting, is_whole
from support.harness import BUILD, TestCase, wait_for
from support.members import QuickCluster, write

SHORT_LEASE = "  lease_timeout: 5s"  # only for bound runs: a stall of one second would cancel others
UNBOUND_LEASE = "  lease_timeout: 10s\nscheduler: {grace: 3s}"  # a node cancels its runs after 6 s without a leader, who waits 11 s


class ClusterSurvival(TestCase):
    def form(self, extra="", kills_leader=False):
        """Only the last node has the tag `disk=big`."""
        self.cluster = QuickCluster(extra=extra)
        if kills_leader:
            self.cluster.with_elections()
        for node in self.cluster.nodes:
            node.environment |= ENVIRONMENT
        self.tagged = self.cluster.nodes[-1]
        self.tagged.config = self.tagged.config.replace("cluster:\n", "cluster:\n  tags: {disk: big}\n", 1)
        self.enterContext(self.cluster)
        wait_for(lambda: all(node.status()["feature_level"] >= 6 for node in self.cluster.nodes), "the feature level")
        self.command = Counting(self)

    def begin(self, **fields):
        """Returns the run and its node."""
        write(self.cluster.leader(), **self.command.job(**fields))
        run = self.cluster.leader().trigger("count")["id"]
        self.command.goes_on()
        wait_for(lambda: all(node.get(f"/api/v1/executions/{run}").json["status"] == "running" for node in self.cluster.nodes), "the start to be known")
        return run, next(node for node in self.cluster.nodes if node.name == self.command.starts()[0])

    def check_once(self, run):
        self.command.goes_on()
        self.command.end()
        done = self.cluster.leader().ended(run)
        self.assertEqual((done["status"], len(done["attempts"]), len(self.command.starts())), ("success", 1, 1), done)
        self.assertTrue(is_whole(self.cluster.leader().get(f"/api/v1/executions/{run}/output").body.decode()))

    def await_loss(self, node):
        wait_for(lambda: any("lease" in line and node.name in line for line in self.cluster.leader().log().splitlines()), "the lease to end")

    def test_each_node_is_killed_in_turn(self):
        self.form(kills_leader=True)
        run, _ = self.begin(locks=["disk"])
        for node in self.cluster.nodes:
            node.kill9()
            node.start()
            self.cluster.settle()
        self.check_once(run)

    def test_a_daemon_that_stays_away(self):
        self.form(UNBOUND_LEASE, kills_leader=True)
        run, node = self.begin(retry_policy={"max_attempts": 2})
        node.kill9()
        wait_for(lambda: len(self.command.starts()) == 2, "another node to repeat the run")
        self.assertFalse(self.command.has_overlapped())
        node.start()
        self.command.end()
        self.assertEqual([attempt["outcome"] for attempt in self.cluster.leader().ended(run)["attempts"]], ["lost", "success"])

    def test_a_bound_run_needs_no_quorum(self):
        self.form(SHORT_LEASE, kills_leader=True)
        run, node = self.begin(placement={"tags": {"disk": "big"}})
        others = [other for other in self.cluster.nodes if other is not node]
        for other in others:
            other.kill9()
        wait_for(lambda: "no leader has answered" in node.log(), "the lease to end")
        self.command.goes_on(lines=60)  # longer than the rest of the lease
        for other in others:
            other.begin()
        self.cluster.settle()
        self.check_once(run)

    def test_a_bound_run_waits_for_its_daemon(self):
        self.form(SHORT_LEASE)
        run, node = self.begin(placement={"tags": {"disk": "big"}})
        node.kill9()
        self.await_loss(node)
        self.assertEqual(self.cluster.leader().execution(run)["status"], "running")
        self.assertIn("when that node is back", self.ctl("job", "logs", "count", code=1).stderr)
        node.start()
        self.check_once(run)

    def test_a_lost_run_on_each_node_keeps_its_output(self):
        self.form(SHORT_LEASE)
        leader, node = self.cluster.leader(), self.cluster.followers()[0]
        gate = self.command.folder / "gate"
        write(leader, name="all", schedule="@manually", placement="all", command=f"echo begin; until [ -e {gate} ]; do sleep 0.05; done; echo end")
        leader.trigger("all")
        wait_for(lambda: len(leader.executions("all", status="running")) == 3, "a run on each node")
        node.kill9()
        lost, = wait_for(lambda: leader.executions("all", status="lost"), "the lease to end")
        self.assertIn(node.name, self.ctl("run", "output", lost["id"]).stderr)
        gate.touch()
        node.start()
        wait_for(lambda: leader.get(f"/api/v1/executions/{lost['id']}/output").body == b"begin\nend\n", "its output")

    def test_a_lock_keeps_a_run_from_being_bound(self):
        self.form(UNBOUND_LEASE)
        _, node = self.begin(placement={"tags": {"disk": "big"}}, locks=["disk"])
        node.kill9()
        self.await_loss(node)
        self.assertFalse(self.command.is_alive())

    def test_a_removed_node_frees_its_bound_run(self):
        self.form(SHORT_LEASE)
        run, node = self.begin(placement={"tags": {"disk": "big"}}, on_node_loss="fail")
        node.crash()
        self.await_loss(node)
        self.ctl("node", "delete", node.name)
        self.assertEqual(self.cluster.leader().ended(run)["status"], "lost")

    def ctl(self, *words, code=0):
        done = subprocess.run([BUILD / "bin/chronosctl", "--server", self.cluster.leader().address(), *words], capture_output=True, text=True)
        self.assertEqual(done.returncode, code, done)
        return done

    def test_the_excerpt_of_a_node_that_is_down(self):
        self.form()
        write(self.cluster.leader(), name="said", schedule="@manually", command="seq 50000; echo the reason", placement={"tags": {"disk": "big"}})
        run = self.cluster.leader().ended(self.cluster.leader().trigger("said")["id"])
        self.tagged.kill9()
        self.cluster.settle()
        done = self.ctl("job", "logs", "said", code=1)
        self.assertTrue(run["output"].endswith("the reason\n"))
        self.assertEqual(done.stdout, run["output"])
        self.assertIn(self.tagged.name, done.stderr)


if __name__ == "__main__":
    unittest.main()
