# ctest: tier=main
"""Repetitions of a run that was triggered for some hosts of its job."""
import unittest

from support.world import Fleet, Node, listens

from support.harness import TestCase, wait_for


class Replay(TestCase):
    def setUp(self):
        self.node = self.enterContext(Node(listens()))
        self.fleet = self.enterContext(Fleet(self.node))
        self.fleet.add("web-1", "web-2", "web-3")
        self.fleet.job("job")
        self.fleet.fail("job", "web-1")
        self.failed = self.node.post("/api/v1/jobs/job/trigger", {"hosts": ["web-1", "web-2"]}).json["id"]
        self.assertEqual(self.node.ended(self.failed)["status"], "failed")
        self.fleet.fail("job")

    def replay(self):
        return self.node.post(f"/api/v1/executions/{self.failed}/replay")

    def move_to(self, host):
        self.assertEqual(self.node.patch("/api/v1/jobs/job", {"placement": {"hosts": [host]}}).status, 200)

    def test_it_warns_after_a_retry(self):
        self.assertLess(self.node.post("/api/v1/jobs/job/retry").status, 300)
        wait_for(lambda: self.node.executions("job", status="success"), "the retry")
        self.assertEqual([warning["code"] for warning in self.replay().json["warning_details"]], ["repeats_work"])

    def test_it_needs_one_of_its_hosts(self):
        self.move_to("web-3")
        self.assertEqual(self.replay().status, 409)
        self.move_to("web-1")
        self.assertEqual(self.node.ended(self.replay().json["id"])["status"], "success")


if __name__ == "__main__":
    unittest.main()
