# ctest: tier=main part=threads once timeout=600
"""Real daemons on loopback survive the failures of each other."""
import time
import unittest

from support.harness import TestCase, instant, wait_for
from support.members import QUIET, Cluster, write


class Failing(TestCase):
    def slots(self, node, job):
        return sorted(instant(run["scheduled_time"]) for run in node.executions(job))

    def test_the_leader_dies_again_and_again(self):
        with Cluster().with_elections() as cluster:
            job = write(cluster.nodes[1], name="tick", schedule="@every 1s", executor="shell", concurrency="allow",
                        config={"command": "true"})["id"]
            for round_ in range(4):
                dead = cluster.settle()
                dead.kill9()
                cluster.leader()
                write(cluster.running()[round_ % 2], name=f"after-{round_}", **QUIET)
                dead.begin()
                leader = cluster.settle()
                wait_for(lambda: dead.status()["applied_index"] >= leader.status()["commit_index"] - 5, "the node to catch up")
            node = cluster.settle()
            self.assertEqual(len(node.get("/api/v1/jobs?limit=100&consistent=true").json["jobs"]), 5)
            wait_for(lambda: len(self.slots(node, job)) > 8, "a few more slots")
            slots = self.slots(node, job)
            self.assertEqual(slots, [slots[0] + i for i in range(len(slots))])  # none is missing and none has run twice
            runs = [run["id"] for run in node.executions(job) if instant(run["scheduled_time"]) < slots[-1]]
            for run in runs:  # including runs on a node that died
                self.assertEqual(node.ended(run)["status"], "success")

    def test_without_a_majority_it_only_reads(self):
        with Cluster().with_elections() as cluster:
            write(cluster.nodes[0], name="kept", **QUIET)
            run = cluster.nodes[0].trigger("kept")["id"]
            leader = cluster.settle()
            dead = cluster.followers()
            for node in dead:
                node.kill9()
            wait_for(lambda: not leader.status()["is_leader"], "the leader to step down")
            self.problem(leader.post("/api/v1/jobs", {"name": "lost", **QUIET}), 503, "NO_QUORUM")
            for job, if_match in (("unknown", "*"), ("kept", '"9"')):  # this node cannot know, so neither 404 nor 412 is right
                self.problem(leader.patch(f"/api/v1/jobs/{job}", {"tags": {}}, headers={"If-Match": if_match}), 503, "NO_QUORUM")
            self.problem(leader.post(f"/api/v1/jobs/unknown/executions/{run}/cancel"), 503, "NO_QUORUM")
            self.assertEqual(leader.get("/api/v1/jobs/kept").status, 200)
            self.problem(leader.get("/api/v1/jobs/kept?consistent=true"), 503, "NO_QUORUM")
            self.assertEqual(leader.get("/ready").status, 503)
            self.assertEqual(leader.get("/live").status, 200)
            dead[0].begin()
            cluster.settle()
            write(dead[0], name="again", **QUIET)
            self.assertEqual(leader.get("/api/v1/jobs/lost?consistent=true").status, 404)

    def test_all_of_them_die(self):
        with Cluster().with_elections() as cluster:
            for i in range(20):
                write(cluster.nodes[i % 3], name=f"job-{i}", **QUIET)
            for node in cluster.nodes:
                node.kill9()
            for node in cluster.nodes:
                node.begin()
            leader = cluster.settle()
            self.assertEqual(len(leader.get("/api/v1/jobs?limit=100&consistent=true").json["jobs"]), 20)

    def test_a_graceful_stop(self):
        with Cluster().with_elections() as cluster:
            leader = cluster.settle()
            self.assertEqual(leader.stop(), 0)
            write(cluster.running()[0], name="on", **QUIET)
            leader.begin()
            cluster.settle()
            for node in cluster.nodes:
                self.assertEqual(node.stop(), 0)

    def test_a_node_far_behind(self):
        with Cluster() as cluster:
            behind = cluster.followers()[0]
            behind.kill9()
            node = cluster.followers()[0]
            blob = "x" * 60000
            for i in range(400):  # 24 MB: more than a leader keeps in memory
                write(node, name=f"job-{i}", **{**QUIET, "description": "", "config": {"command": f"true # {blob}"}})
            there = node.status()["commit_index"]
            time.sleep(1.2)  # reads must be older than a second here, so the test has to wait
            behind.begin()
            wait_for(lambda: behind.get("/ready").status == 200, "the node to be ready")
            self.assertGreaterEqual(behind.status()["applied_index"], there)
            cluster.settle()
            early = behind.get("/api/v1/jobs/job-399?consistent=true")  # 503 if it takes longer than the deadline
            if early.status != 200:
                self.problem(early, 503, "NOT_READY", "could not catch up")
            wait_for(lambda: behind.get("/api/v1/jobs/job-399?consistent=true").status == 200, "the node to catch up")


if __name__ == "__main__":
    unittest.main()
