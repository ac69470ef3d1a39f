# ctest: tier=ci once release timeout=300
"""A node with a wrong wall clock decides no slots, and changes through it get their time from the leader."""
import time
import unittest

from support.clock import Clock
from support.harness import TestCase, instant, wait_for
from support.members import Cluster

HOUR_S = 3600
NEAR_S = 60  # a measured clock skew includes the delay of a message
EACH_SECOND = {"schedule": "* * * * * *", "executor": "shell", "config": {"command": "true"}, "concurrency": "allow",
               "missed_run_policy": "execute_all"}


class Clocks(TestCase):
    def setUp(self):
        self.cluster = Cluster(3, clock=self.enterContext(Clock()))
        for node in self.cluster.nodes[1:]:
            node.clock = self.enterContext(Clock())
        self.cluster.__enter__()
        self.addCleanup(self.cluster.__exit__)

    @staticmethod
    def set_clock(node, ahead_s):
        node.clock.set(time.time() + ahead_s)

    def slots(self, node, job):
        runs, path = [], f"/api/v1/jobs/{job}/executions?limit=1000&consistent=true"
        cursor = ""
        while cursor is not None:
            page = node.get(path + cursor).json
            runs += page["executions"]
            cursor = f"&cursor={page['next_cursor']}" if page["next_cursor"] else None
        return sorted(round(instant(run["scheduled_time"])) for run in runs)

    def goes_on(self, job, began):
        """From then on every second has exactly one run, and no run is early; checks at least three more seconds."""
        until = int(time.time()) + 3
        node = self.cluster.leader()
        wait_for(lambda: until in self.slots(node, job), "the job to run on")
        found = self.slots(node, job)
        now = time.time()
        self.assertEqual(len(found), len(set(found)), "a slot has two runs")
        self.assertLess(max(found), now + 1, "a slot has run early")
        self.assertEqual([s for s in range(int(began) + 1, until) if s not in found], [], "slots are missing")

    def leader_is_wrong(self, ahead_s):
        old = self.cluster.leader()
        job = old.create(name="each-second", **EACH_SECOND)
        began = time.time()
        wait_for(lambda: len(self.slots(old, job["id"])) >= 2, "the job to run")
        self.set_clock(old, ahead_s)
        self.cluster.nodes.remove(old)
        try:
            new = wait_for(lambda: next((n for n in self.cluster.nodes if n.status()["is_leader"]), None), "another leader")
        finally:
            self.cluster.nodes.append(old)
        self.assertIn("clock skew of this node is too large", old.log())
        self.goes_on(job["id"], began)
        wait_for(lambda: abs(float(new.metric(f'chronos_clock_ahead_seconds{{node="{old.name}"}}') or 0) - ahead_s) < NEAR_S,
                 "the new leader to know how far that clock is off")  # after a clock was set back this takes eight heartbeats
        made = new.create(name="after", schedule="@manually", executor="shell", config={"command": "true"})
        self.assertTrue(began < instant(made["created_at"]) < time.time() + 1, made)
        self.set_clock(old, 0)
        wait_for(lambda: "is within the limit again" in new.log(), "the clock to be right again")

    def test_a_leader_that_is_ahead(self):
        self.leader_is_wrong(HOUR_S)

    def test_a_leader_that_is_behind(self):
        self.leader_is_wrong(-HOUR_S)

    def test_written_through_a_node_that_is_wrong(self):
        node, leader = self.cluster.followers()[0], self.cluster.leader()
        for ahead_s in (HOUR_S, -HOUR_S):
            self.set_clock(node, ahead_s)
            # The next response of the leader updates the difference, and so does this metric.
            wait_for(lambda: abs(float(node.metric(f'chronos_clock_ahead_seconds{{node="{leader.name}"}}')) + ahead_s) < NEAR_S,
                     "the node to know that its clock is wrong")
            began = time.time()
            job = node.create(name=f"by-{ahead_s}".replace("-", "m", 1), **EACH_SECOND)
            created = time.time()
            wait_for(lambda: len(self.slots(leader, job["id"])) >= 3, "the job to run")
            self.assertGreater(min(self.slots(leader, job["id"])), began - 2)
            self.goes_on(job["id"], created)


if __name__ == "__main__":
    unittest.main()
