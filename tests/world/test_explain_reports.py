# ctest: tier=main
"""explain answers for an autonomous job: while a host owes its report, and from its ranges after retention."""
import unittest

from support.world import Fleet, Node, listens

from support.harness import TestCase, rfc3339, wait_for


class Reports(TestCase):
    def explain(self, at, host=""):
        answer = self.node.get(f"/api/v1/jobs/tick/explain?at={at}" + (f"&host={host}" if host else ""))
        self.assertEqual(answer.status, 200, answer)
        return answer.json["answers"][0]

    def find_run(self, wanted):
        return next((run for run in self.node.get("/api/v1/jobs/tick/executions").json["executions"] if wanted(run)), None)

    def test_no_report_is_awaited_from_a_copy_that_ended_during_a_reboot(self):
        self.end_copy_during_reboot({}, "Chronos did not make up for this due time")

    def test_the_same_at_the_feature_level_before(self):
        self.end_copy_during_reboot({"CHRONOS_TEST_FEATURE_LEVEL": "9"}, "No report will come: the host web-1")

    def end_copy_during_reboot(self, environment, verdict):
        self.node = self.enterContext(Node(listens(), environment))
        fleet = self.enterContext(Fleet(self.node))
        fleet.add("web-1")
        self.node.create(name="tick", schedule="* * * * *", command="true", autonomous=True, placement={"hosts": ["web-1"]})
        self.node.clock.step(70)
        fleet.agents["web-1"].stop()
        due = rfc3339(self.node.clock.now() // 60 * 60 + 60)
        self.node.clock.step(120)
        self.node.patch("/api/v1/jobs/tick", {"autonomous": False})
        self.node.clock.step(120)
        self.assertIn("Not reported yet", self.explain(due)["detail"])

        fleet.agents["web-1"].boot()
        for is_autonomous in (False, True):
            self.node.patch("/api/v1/jobs/tick", {"autonomous": is_autonomous})
            self.node.clock.step(120)
            self.assertIn(verdict, self.explain(due)["detail"])

    def test_explain(self):
        self.node = self.enterContext(Node(listens() + "storage: {executions_per_job: 3}\n"))
        fleet = self.enterContext(Fleet(self.node))
        fleet.add("web-1", "web-2")
        self.node.create(name="tick", schedule="* * * * * *", command="true", autonomous=True, concurrency="allow",
                         placement={"hosts": ["*"], "all": True})
        done = wait_for(lambda: self.find_run(lambda run: run["status"] == "success" and run["hosts"]["success"] == 2), "a run on both hosts")
        wait_for(lambda: self.node.get(f"/api/v1/runs/{done['id']}").status == 404, "retention to delete it")
        answer = self.explain(done["scheduled_time"])
        self.assertEqual((answer["result"], answer["execution"]), ("ran", None), answer)
        self.assertIn("Of 2 hosts, 2 succeeded", answer["detail"])
        self.assertIn("web-2 has reported the status success", self.explain(done["scheduled_time"], "web-2")["detail"])

        fleet.agents["web-2"].stop()
        newest = self.find_run(lambda run: True)["scheduled_time"]
        open_run = wait_for(lambda: self.find_run(lambda run: run["scheduled_time"] > newest and run["hosts"]["success"] == 1), "a run without web-2")
        answer = self.explain(open_run["scheduled_time"], "web-2")
        self.assertEqual((answer["result"], answer["reason"]), ("waiting", "not_reported"), answer)
        self.assertIn("Not reported yet: the host web-2", answer["detail"])
        self.assertIn("Not reported yet: the host web-2", self.explain(open_run["scheduled_time"])["detail"])
        fleet.agents["web-2"].start()
        wait_for(lambda: self.explain(open_run["scheduled_time"], "web-2")["reason"] != "not_reported", "the report of web-2")


if __name__ == "__main__":
    unittest.main()
