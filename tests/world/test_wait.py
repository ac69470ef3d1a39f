# ctest: tier=main
"""?wait= on a trigger and on a run; tag=KEY=VALUE."""
import unittest

from support.world import Node

from support.harness import TestCase

ROOT_TOKEN = f"chr_{1:064x}"


class Wait(TestCase):
    def setUp(self):
        self.node = self.enterContext(Node().require_token(ROOT_TOKEN))
        self.node.create(name="slow", schedule="@manually", command="sleep 90; echo done", tags={"team": "web", "a/b": "c=d"})

    def timed(self, method, path, **more):
        begin = self.node.clock.now()
        answer = self.node.request(method, f"/api/v1/{path}", **more)
        return answer.status, answer.json.get("status"), round(self.node.clock.now() - begin, 1), answer.json

    def test_the_answer_comes_with_the_end_or_the_time(self):
        *first, run = self.timed("POST", "jobs/slow/trigger?wait=30500ms")
        self.assertEqual(first, [202, "running", 30.5])
        self.assertEqual(self.timed("GET", f"runs/{run['id']}?wait=0")[:3], (200, "running", 0))
        *second, ended = self.timed("GET", f"jobs/slow/runs/{run['id']}?wait=10m&overview=true")
        self.assertEqual((second, ended["output"], "typical_ms" in ended), ([200, "success", 59.5], "done\n", True))
        self.assertEqual(self.timed("GET", f"runs/{run['id']}?wait=1m")[:3], (200, "success", 0))

    def test_it_waits_for_retries_and_a_repeated_key_waits_too(self):
        self.node.create(name="bad", schedule="@manually", command="sleep 5; false", retry_policy={"max_attempts": 2, "initial_interval": "10s", "jitter": 0})
        self.assertEqual(self.timed("POST", "jobs/bad/trigger?wait=1m")[:3], (202, "failed", 20))
        answers = [self.timed("POST", "jobs/slow/trigger?wait=1m", headers={"Idempotency-Key": "k"}) for _ in range(2)]
        self.assertEqual([answer[:3] for answer in answers], [(202, "running", 60), (202, "success", 30)])
        self.assertEqual(len(self.node.executions("slow")), 1)

    def test_refusals_come_at_once_and_start_nothing(self):
        for wait in "11m", "30", "", "true":
            self.assertEqual(self.timed("POST", f"jobs/slow/trigger?wait={wait}")[::2], (400, 0))
        self.assertEqual(self.node.executions("slow"), [])
        self.assertEqual(self.timed("GET", "runs/exec_01m83ng0j3c155rprp6sy45kcd?wait=1m")[::2], (404, 0))

    def test_a_token_that_ends_meanwhile_gets_no_result(self):
        token = self.node.post("/api/v1/tokens", {"name": "ci", "role": "operator", "tags": {"team": "web"}, "expires_in": "1m"}).json["token"]
        self.assertEqual(self.timed("POST", "jobs/slow/trigger?wait=5m", headers={"Authorization": f"Bearer {token}"})[0], 401)
        self.assertEqual([run["status"] for run in self.node.executions("slow")], ["running"])

    def test_tags_as_generated_clients_send_them(self):
        self.node.create(name="other", schedule="@manually", command="true", tags={"team": "db"})
        for name in "slow", "other":
            self.node.trigger(name)
        for query in "tag=team=web", "tag=team%3Dweb&limit=5&tag=a%2Fb%3dc%3Dd", "tag.team=web&tag=a/b=c=d":
            self.assertEqual([job["name"] for job in self.node.get(f"/api/v1/jobs?{query}").json["jobs"]], ["slow"])
            self.assertEqual([run["job_name"] for run in self.node.get(f"/api/v1/runs?{query}").json["executions"]], ["slow"])
        for query in "tag=team", "tag==web", "tag=", "tag=team&name=a":
            self.assertIn("KEY=VALUE", self.node.get(f"/api/v1/jobs?{query}").json["detail"])


if __name__ == "__main__":
    unittest.main()
