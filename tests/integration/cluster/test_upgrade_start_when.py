# ctest: tier=ci once release builds timeout=900
"""`start_when` during a rolling upgrade from 0.9.0, and a due time that waits for its parent through a change of the leader."""
import time
import unittest

from support.harness import BUILD, rfc3339, wait_for
from support.members import write
from support.releases import NEWEST_RELEASE, UpgradeCase, build

YEARLY = {"schedule": "@yearly", "command": "true"}
AFTER_LOAD = {**YEARLY, "depends_on": ["load"]}


class StartWhen(UpgradeCase):
    def upgrade(self):
        new = BUILD / "bin/chronos"
        first, *others = self.cluster.nodes
        write(first, name="load", **YEARLY)
        write(first, name="stored", **AFTER_LOAD)

        self.become(first, new)
        self.lead(first)
        self.assertNotIn("start_when", write(first, name="unasked", **AFTER_LOAD))
        self.assertNotIn("start_when", write(first, name="either", start_when="either", **AFTER_LOAD))
        for field in {"start_when": "both"}, {"retention": "400d"}:
            answer = first.post("/api/v1/jobs", {"name": "early", **AFTER_LOAD, **field})
            self.assertEqual((answer.status, "feature level 10" in answer.json["detail"]), (422, True), answer)

        for node in others:
            self.become(node, new)
        self.at_level(NEWEST_RELEASE.level + 1)

    def check_stored_jobs(self):
        node = self.cluster.leader()
        self.assertEqual(node.post("/api/v1/jobs", {"name": "new", **AFTER_LOAD}).status, 422)
        self.assertEqual(node.put("/api/v1/jobs/stored", {"name": "stored", "description": "from its file", **AFTER_LOAD}).status, 200)
        node.trigger("load")
        wait_for(lambda: all(node.executions(name) for name in ("stored", "unasked", "either")), "the runs after the parent")

    def check_failover(self):
        leader = self.cluster.leader()
        due, ready = f"@at {rfc3339(int(time.time()) + 3)}", self.cluster.followers()[0].work / "ready"
        write(leader, name="night", schedule=due, command=f"test -e {ready}", retry_policy={"max_attempts": 1}, placement={"node": self.cluster.followers()[0].name})
        write(leader, name="bill", schedule=due, depends_on=["night"], start_when="both", command="true", placement="spread")
        wait_for(lambda: leader.get("/api/v1/problems?job=bill").json["total"], "the problem of the waiting job")
        self.states_agree("while it waits")

        leader.kill9()
        node = self.cluster.settle()
        self.assertEqual([(run["status"], run["reason"]) for run in node.executions("bill")], [("pending", "parent")])
        ready.touch()
        node.trigger("night")
        wait_for(lambda: [run["status"] for run in node.executions("bill")] == ["success"], "the bill")
        wait_for(lambda: node.get("/api/v1/problems?job=bill").json["total"] == 0, "the end of its problem")

    def test_old_jobs_keep_either_and_a_new_leader_ends_the_wait(self):
        self.found(build(NEWEST_RELEASE.commit) / "bin/chronos")
        with self.cluster:
            self.upgrade()
            self.check_stored_jobs()
            self.check_failover()


if __name__ == "__main__":
    unittest.main()
