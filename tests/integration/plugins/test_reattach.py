# ctest: tier=ci once
"""Runs that go on while the daemon is away: the next process of the node finds them, and the leader keeps their attempt."""
import unittest

from support.harness import BUILD, Node, TestCase, wait_for
from support.members import QuickCluster, write
from support.cases.store_check import id_bytes
from support.values import Steps

PROBE = BUILD / "tests" / "plugins" / "executor_probe.so"
EXECUTOR = f"  probe: {{}}\nplugins: {{load: [{{path: {PROBE}, isolation: in_process}}]}}\n"  # the end of `executors:`


def await_kept(node, name, runs):
    """Waits until the node has committed the data that finds the runs. LMDB writes rows, syncs, and only then commits them.
    So the proof is a row of a later transaction: the output of another run."""
    def await_row(run):
        wait_for(lambda: id_bytes(run) in (node.data_dir / "local" / "data.mdb").read_bytes(), f"a row of {run}")

    for run in runs:
        await_row(run)
    job = write(node, name=f"later-on-{name}", schedule="@manually", command="seq 1000", placement={"node": name})
    await_row(node.ended(node.trigger(job["id"])["id"])["id"])


class ReattachTest(TestCase):
    def setUp(self):
        self.node = Node("executors:\n" + EXECUTOR)
        self.addCleanup(self.node.close)
        self.node.start()
        self.gate = self.node.work / "gate"
        Steps(self.node).create("probe", {"act": "detached", "gate": str(self.gate)}, name="away", outputs=["state"], retry_policy={"max_attempts": 2},
                                expect={"output_lacks": "ERROR"})
        self.run_id = self.node.trigger("away")["id"]
        wait_for(lambda: self.node.execution(self.run_id)["status"] == "running", "the run")
        await_kept(self.node, "node-1", [self.run_id])

    def test_the_attempt_goes_on(self):
        for _ in range(2):
            self.node.kill9()
            self.node.start()
            wait_for(lambda: "looking for runs that survived the restart wanted=1" in self.node.log(), "the search")
        self.assertEqual(self.node.execution(self.run_id)["status"], "running")
        self.gate.touch()
        ended = self.node.ended(self.run_id)
        self.assertEqual((ended["status"], len(ended["attempts"]), ended.get("outputs")), ("success", 1, {"state": "done"}), ended)
        self.assertEqual(self.node.stop(), 0)
        self.node.start()
        self.assertNotIn("looking for runs", self.node.log())

    def test_a_lost_run_follows_its_job(self):
        (self.node.work / "gate.gone").touch()
        self.node.kill9()
        self.node.start()
        wait_for(lambda: len(self.node.execution(self.run_id)["attempts"]) > 1, "the next attempt, as on_node_loss says")
        self.assertEqual(self.node.execution(self.run_id)["attempts"][0]["outcome"], "lost")
        self.gate.touch()
        self.assertEqual(self.node.ended(self.run_id)["status"], "success")


class ClusterTest(TestCase):
    def test_each_node_ends_once(self):
        """Whether it leads or follows: the other nodes do not take its runs."""
        with QuickCluster(extra=EXECUTOR).with_elections() as cluster:
            gate = cluster.nodes[0].work / "gate"
            cluster.nodes[0].create(name="away", schedule="@manually", executor="probe", concurrency="allow",
                                    config={"act": "detached", "gate": str(gate)})
            runs = {}  # the node of each

            def start_another():
                """A node that misses the leader's roll call is passed over."""
                run = cluster.nodes[0].trigger("away")["id"]
                wait_for(lambda: cluster.nodes[0].execution(run)["status"] == "running", "the run")
                runs[run] = cluster.nodes[0].execution(run)["node_id"]
                return len(runs) >= 6 and len(set(runs.values())) == 3
            wait_for(start_another, "runs on each node")
            own = {node: [run for run, name in runs.items() if name == node.name] for node in cluster.nodes}
            for node in cluster.nodes:
                await_kept(node, node.name, own[node])
            for node in cluster.nodes:
                node.kill9()
                node.start()
                wait_for(lambda n=node: f"survived the restart wanted={len(own[n])} discarded=0" in n.log(), "the search")
            gate.touch()
            for run in runs:
                ended = cluster.nodes[0].ended(run)
                self.assertEqual((ended["status"], len(ended["attempts"])), ("success", 1), ended)


if __name__ == "__main__":
    unittest.main()
