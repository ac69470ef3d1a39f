# ctest: tier=ci
"""A job's own `retention`, and the lists that stay without it."""
import unittest

from support.world import Node

from support.harness import TestCase, wait_for

DAY = 24 * 3600
LINES = 30000  # more than the record of a run holds
CUSTOMERS = [{"customer": f"c{number}"} for number in range(12)]


class OwnRetention(TestCase):
    def begin(self, config=None):
        self.node = self.enterContext(Node(config))
        self.create("fresh")

    def create(self, name, *parents, command="true", **fields):
        self.node.create(name=name, command=command, **({"depends_on": list(parents)} if parents else {"schedule": "@manually"}), **fields)

    def play(self, name, times=1):
        for _ in range(times):
            run = self.node.trigger(name)["id"]
            wait_for(lambda run=run: self.node.get(f"/api/v1/rounds/{run}").json["completed_at"], "the end of the round")
        return run

    def sweep_after(self, days):
        """Returns once a pass has deleted a run of a deleted job, which is newer than all others."""
        self.create("gone")
        marker = self.play("gone")
        self.node.delete("/api/v1/jobs/gone")
        self.node.stop()
        self.node.clock.set(self.node.clock.now() + days * DAY)
        self.node.start()
        self.play("fresh", 8)  # a pass begins when an eighth of the history is new
        wait_for(lambda: self.node.get(f"/api/v1/executions/{marker}").status == 404, "retention")

    def counts(self, *names):
        return [len(self.node.executions(name)) for name in names]

    def test_runs_and_output_of_the_whole_pipeline_stay(self):
        self.begin("storage: {executions_per_job: 3, executions_kept: 1}\n")
        self.create("bill", retention="60d", tags={"team": "finance"})
        self.create("mail", "bill", command=f"seq {LINES}", tags={"team": "finance"})
        self.create("short", "bill", retention="10d", tags={"team": "finance"})
        self.create("foreign", "bill", tags={"team": "sales"})
        first = self.play("bill")
        self.play("bill", 4)
        oldest = self.node.executions("mail")[-1]["id"]

        self.sweep_after(40)
        self.assertEqual(self.counts("bill", "mail", "short", "foreign"), [5, 5, 1, 1])
        self.assertEqual(self.node.get(f"/api/v1/executions/{oldest}/output").body.count(b"\n"), LINES)
        self.assertEqual(self.node.get(f"/api/v1/rounds/{first}").status, 200)

        self.sweep_after(21)
        self.assertEqual(self.counts("bill", "mail"), [1, 1])

    def test_a_policy_of_the_cluster_comes_first(self):
        self.begin("storage: {executions_kept: 0}\n")
        self.create("bill", retention="60d")
        self.play("bill")
        self.sweep_after(8)
        self.assertEqual(self.counts("bill"), [0])

    def test_the_size_limit_takes_the_runs_of_the_job_that_fills_it(self):
        self.begin("storage: {executions_max_bytes: 1048576}\n")
        self.create("quiet")
        self.play("quiet", 3)
        self.node.create(name="greedy", schedule="* * * * * *", command="seq 2000", retention="400d")
        self.node.clock.step(60)
        oldest = self.node.executions("greedy")[-1]["id"]
        wait_for(lambda: self.node.get(f"/api/v1/executions/{oldest}").status == 404, "the size limit")
        self.assertEqual(self.counts("quiet"), [3])

    def months_of(self, customer):
        return len(self.node.get(f"/api/v1/executions?job=item&param=customer%3D{customer}").json["executions"])

    def test_two_months_of_items_stay_by_default_and_all_with_a_retention(self):
        for retention, months in ({}, 2), ({"retention": "400d"}, 3):
            self.begin("storage: {executions_per_job: 5, executions_kept: 1}\n")
            self.create("first", **retention)
            self.create("item", "first", each=CUSTOMERS)
            for _ in range(3):
                self.play("first")
                self.sweep_after(31)
            self.assertEqual((self.months_of("c0"), self.counts("item")), (months, [months * len(CUSTOMERS)]))
            self.doCleanups()


if __name__ == "__main__":
    unittest.main()
