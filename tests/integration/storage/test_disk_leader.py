# ctest: tier=ci once
"""A full disk in a cluster."""
import subprocess
import time
import unittest

from support.ctl import CTL, RUN_FAILED
from support.harness import DEADLINE_S, instant, wait_for
from support.members import QUIET, Cluster, write
from support.cases.disk_full import JOBS, DiskCase


class LeaderDiskTest(DiskCase):
    """The disk of one node of three is full: the cluster continues while others have space."""

    def small_cluster(self, extra="", while_alone=lambda node: None):
        cluster = Cluster(3, extra=extra)
        for node in cluster.nodes:
            node.environment["CHRONOS_STORAGE_MIN_FREE"] = "8MiB"
            self.mount(node, "64m")
            self.addCleanup(node.close)
        while_alone(cluster.nodes[0].start())
        for node in cluster.nodes[1:]:
            node.start()
        return cluster

    def check_goes_on(self, leave, state):
        cluster = self.small_cluster()
        full = cluster.settle()
        write(full, name="tick", schedule="* * * * * *", command="true", placement="spread", concurrency="allow",
              missed_run_policy="execute_all")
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

    def test_a_full_follower_says_that_its_data_is_outdated(self):
        cluster = self.small_cluster()
        leader = cluster.settle()
        other, full = cluster.followers()
        write(leader, name="broken", schedule="@manually", command="false", retry_policy={"max_attempts": 1})
        leader.trigger("broken")
        wait_for(lambda: full.get("/api/v1/attention").json["counts"]["problems"], "the problem")

        def is_outdated():
            self.fill(full, 0)  # again, because the node frees its reserve
            write(leader, name=f"large-{time.monotonic_ns()}", schedule="@manually", command="true #" + "x" * 4000)
            return full.get("/api/v1/attention").json.get("outdated")
        wait_for(is_outdated, "the node to fall behind")
        status = subprocess.run([CTL, "-s", full.address(), "status", "--check"], capture_output=True, text=True, timeout=DEADLINE_S)
        self.assertEqual(status.returncode, RUN_FAILED)
        self.assertIn(f"its data is outdated; ask node {leader.name}", status.stdout)
        self.assertNotRegex(status.stdout, "broken|running|late")
        plan = other.patch(f"/api/v1/cluster/nodes/{other.name}?dry_run=true", {"drained": True}).json
        self.assertIn(f"node {full.name} has a disk that is full", plan["warnings"][0])

    def test_a_job_leaves_its_full_home_after_the_lease_time(self):
        def settle_job(node):
            write(node, name="tick", schedule="* * * * * *", command="true", concurrency="allow")
            wait_for(lambda: node.executions("tick", status="success"), "the first success")

        cluster = self.small_cluster("  lease_timeout: 5s", settle_job)
        cluster.settle()
        home, other, _ = cluster.nodes
        self.fill(home, 1 << 20)
        self.disk_state(home, 2)
        wait_for(lambda: any(run["node_id"] != home.name for run in other.executions("tick", status="success")), "a run on another node")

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
