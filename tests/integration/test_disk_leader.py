# ctest: once
"""A full disk in a cluster."""
import time
import unittest

from harness import instant, wait_for
from members import QUIET, Cluster, write
from test_disk_full import JOBS, DiskCase


class LeaderDiskTest(DiskCase):
    """The disk of one node of three is full: the cluster continues while others have space."""

    def small_cluster(self):
        cluster = Cluster(3)
        for node in cluster.nodes:
            node.environment["CHRONOS_STORAGE_MIN_FREE"] = "8MiB"
            self.mount(node, "64m")
            self.addCleanup(node.close)
        for node in cluster.nodes:
            node.start()
        return cluster

    def check_goes_on(self, leave, state):
        cluster = self.small_cluster()
        full = cluster.settle()
        write(full, name="tick", schedule="* * * * * *", command="true", concurrency="allow", missed_run_policy="execute_all")
        wait_for(lambda: full.executions("tick", status="success"), "a run")
        ballast = self.fill(full, leave)
        self.disk_state(full, state)
        others = [n for n in cluster.nodes if n is not full]
        leader = wait_for(lambda: next((n for n in others if n.status()["is_leader"]), None), "a leader that has room")
        self.assertIn("leadership is handed over to a node with more free space", full.log())
        after = time.time()
        for node in others:
            write(node, name=f"on-{node.name}", **QUIET)
        wait_for(lambda: any(instant(r["scheduled_time"]) > after for r in leader.executions("tick", status="success")),
                 "slots to be decided")
        term = leader.status()["term"]
        if state == 1:  # applies the decisions of others
            write(full, name="on-the-full-one", **QUIET)
        ballast.unlink()
        self.disk_state(full, 0)
        write(full, name="space-is-back", **QUIET)
        self.assertEqual(leader.status()["term"], term, "leadership went on")

    def test_low(self):
        self.check_goes_on(5 << 20, 1)

    def test_critical(self):
        self.check_goes_on(1 << 20, 2)

    def test_all_are_low(self):
        """If no node has more space, the leader stays the leader and says why it refuses writes."""
        cluster = self.small_cluster()
        cluster.settle()
        ballast = [self.fill(node, 5 << 20) for node in cluster.nodes]
        for node in cluster.nodes:
            self.disk_state(node, 1)
        for node in cluster.nodes:
            wait_for(lambda: node.post(JOBS, {"name": "x", **QUIET}).json.get("code") == "DISK_FULL", "the refusal")  # and not NO_LEADER
        for path in ballast:
            path.unlink()
        for node in cluster.nodes:
            self.disk_state(node, 0)
        write(cluster.leader(), name="y", **QUIET)


if __name__ == "__main__":
    unittest.main()
