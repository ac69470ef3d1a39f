# ctest: tier=long part=release once release timeout=600
"""Snapshots for nodes that need entries which are no longer in the log."""
import concurrent.futures
import os
import unittest

from support.harness import TestCase, wait_for
from support.members import QUIET, Cluster, Member, write
from support.releases import LEVEL
from support.cases.snapshots import take

FILLER = "x" * 130000
FILL_BYTES = (256 + 64 + 8) << 20  # what stays, the first file, and a margin for the batch with which that file ends


def fill(node):
    """Writes so much log, by editing a few jobs, that a snapshot cuts the first file of up to 64 MiB: 256 MiB stay. The entry of an edit
    has the whole job, however small the change."""
    def edit(number):
        job = node.create(name=f"big-{number}", **QUIET)
        for i in range(FILL_BYTES // len(FILLER) // 8):
            change = {"description": str(i)} if i else {"config": {"command": f": {FILLER}"}}
            answer = node.patch(f"/api/v1/jobs/{job['id']}", change)
            assert answer.status == 200, answer
    with concurrent.futures.ThreadPoolExecutor(8) as pool:
        list(pool.map(edit, range(8)))
    take(node)
    wait_for(lambda: not (node.data_dir / "log" / "segment-0000000000000001").exists(), "the log to be cut")


class Sending(TestCase):
    def check_equal(self, cluster):
        def states():
            return [n.status()["applied_index"] for n in cluster.nodes]
        wait_for(lambda: len(set(states())) == 1, "all nodes to stand at one index")
        jobs = [n.get("/api/v1/jobs?limit=1000").json["jobs"] for n in cluster.nodes]
        for other in jobs[1:]:
            self.assertEqual(jobs[0], other)

    def test_nodes_behind_the_log(self):
        with Cluster().with_elections() as cluster:
            behind = cluster.followers()[0]
            behind.kill9()
            fill(cluster.leader())
            for i in range(20):
                write(cluster.leader(), name=f"job-{i}", **QUIET)
            self.assertGreater(cluster.leader().status()["applied_index"], 2400)
            behind.start()
            wait_for(lambda: "has replaced this node's state and log" in behind.log(), "the snapshot to be installed")
            cluster.settle()
            self.check_equal(cluster)
            written = write(behind, name="after", schedule="@manually", command="sleep 1; echo $CHRONOS_NODE_ID", concurrency="allow")
            def runs_there():
                runs = [behind.trigger(written["id"])["id"] for _ in cluster.nodes]
                return behind.name in [behind.ended(r)["output"].strip() for r in runs]
            wait_for(runs_there, "a run on the node that was behind")
            data = os.path.dirname(os.path.dirname(take(behind)["file"]))
            wait_for(lambda: [d for d in os.listdir(data) if d.startswith("state-") and d != "state-in-use"] == ["state-2"], "the old state to be removed")
            behind.kill9()  # the node starts with the new state and log
            behind.start()
            cluster.settle()
            new = Member(4, peers=cluster.nodes[:]).with_elections()
            cluster.nodes.append(new)
            new.start()
            cluster.settle()
            self.assertIn("has replaced this node's state and log", new.log())
            self.check_equal(cluster)

    def test_a_node_that_is_too_old(self):
        """The feature level rises while the node is down, and it returns with an older version: it must not accept a snapshot that it
        cannot read."""
        cluster = Cluster().with_elections()
        first, heard, behind = cluster.nodes
        for node in (heard, behind):
            node.environment["CHRONOS_TEST_FEATURE_LEVEL"] = str(LEVEL + 1)
        with cluster:
            behind.kill9()
            self.assertEqual(first.post("/api/v1/cluster/transfer-leadership", {"node_id": heard.name}).status, 200)
            self.assertEqual(first.stop(), 0)
            first.environment["CHRONOS_TEST_FEATURE_LEVEL"] = str(LEVEL + 1)
            first.start()
            if cluster.settle() is first:  # a leader that has not heard from the stopped node does not raise the level
                self.assertEqual(first.post("/api/v1/cluster/transfer-leadership", {"node_id": heard.name}).status, 200)
            wait_for(lambda: heard.status()["feature_level"] == LEVEL + 1, "the level to rise")
            fill(cluster.leader())
            del behind.environment["CHRONOS_TEST_FEATURE_LEVEL"]
            behind.spawn()
            self.assertNotEqual(behind.wait_exit(25), 0)
            self.assertIn("a snapshot that was received is of a newer version of Chronos", behind.log())
            self.assertIn(f"the cluster is at feature level {LEVEL + 1}, this version of Chronos", behind.log())
            self.assertIn(f"knows {LEVEL}: install a newer version", behind.log())
            behind.environment["CHRONOS_TEST_FEATURE_LEVEL"] = str(LEVEL + 1)
            behind.start()
            cluster.settle()
            self.check_equal(cluster)


if __name__ == "__main__":
    unittest.main(verbosity=2)
