# ctest: tier=ci
"""chronosctl says how many runs wait, and why."""
import json
import os
import subprocess
import unittest

from support.ctl import CTL
from support.harness import DEADLINE_S, Node, TestCase, wait_for
from support.cases.pauses_of_teams import JOBS, Case, job


class Waits(TestCase):
    def setUp(self):
        self.node = self.enterContext(Node("executors: {max_concurrent: 4}\nserver: {shutdown_timeout: 1s}\n"))

    def ctl(self, *words):
        done = subprocess.run([str(CTL), "-s", f"127.0.0.1:{self.node.port}", *words], capture_output=True, text=True,
                              timeout=DEADLINE_S, env={"PATH": os.environ["PATH"]})
        self.assertEqual(done.returncode, 0, done)
        return done.stdout

    def reaches(self, run, reason):
        wait_for(lambda: self.node.execution(run["id"])["reason"] == reason, f"the reason {reason}")

    def test_the_limit_of_a_team(self):
        node = self.node
        self.assertEqual(node.put("/api/v1/teams/a", {"max_running": 2}).status, 201)
        node.create(name="many", schedule="0 0 1 1 *", command="sleep 600", concurrency="allow", tags={"team": "a"})
        self.assertNotIn("open_runs", node.get("/api/v1/jobs/many").json)
        runs = [node.trigger("many") for _ in range(6)]
        self.reaches(runs[-1], "team_limit")
        job = node.get("/api/v1/jobs/many").json
        self.assertEqual((job["running"], job["open_runs"]), (6, {"running": 2, "waiting": 4, "reason": "team_limit", "with_reason": 4}))
        self.assertEqual(node.put("/api/v1/jobs/many", job).status, 200)
        shown = self.ctl("job", "get", "many")
        self.assertIn(" 2 running, 4 waiting: its team has too many runs at once\n", shown)
        self.assertNotIn("\n  Running ", shown)
        self.assertIn(" 2 running, 4 waiting: its team has too many runs at once; ", self.ctl("status"))
        self.assertRegex(self.ctl("job", "explain", "many"),
                         rf'Right now, 4 runs wait: its team .*\n.*The team "a" has max_running 2.\n  Run ids: {runs[-1]["id"]}, .* and 1 more\n')
        self.assertNotIn("Right now", self.ctl("job", "explain", "many", "yesterday", "02:00"))
        for run in reversed(runs):
            node.post(f"/api/v1/executions/{run['id']}/cancel")

    def test_no_node_fits(self):
        node = self.node
        node.create(name="tick", schedule="@every 1s", command="true", placement={"tags": {"disk": "ssd"}})
        node.create(name="locked", schedule="@manually", command="true", locks=["db"], placement={"tags": {"disk": "ssd"}})
        run = node.trigger("locked")
        self.reaches(run, "no_node")
        self.assertNotIn("waits_for", node.execution(run["id"]))
        wait_for(lambda: node.get("/api/v1/jobs/tick/executions?status=skipped").json["executions"], "a skipped run")
        self.assertRegex(self.ctl("job", "missed", "tick"), r"Z +1 +no_node +\S+Z +exec_\w+ was skipped")
        self.assertEqual([one["reason"] for one in json.loads(self.ctl("job", "missed", "tick", "--limit", "1", "-o", "json"))["skipped"]], ["no_node"])


class OfScopes(Case):
    def test_a_token_counts_only_its_own_runs(self):
        for who, name, count in ((self.a, "a", 1), (self.b, "b", 2)):
            self.must(who, "POST", JOBS, job(name, name, concurrency="queue_all", placement={"tags": {"disk": "ssd"}}))
            for _ in range(count):
                self.must(who, "POST", f"{JOBS}/{name}/trigger")
        counts = [self.must(who, "GET", "/api/v1/attention")["counts"]["open_runs"] for who in (self.a, self.b, self.root)]
        self.assertEqual([(one["running"], one["waiting"]) for one in counts], [(0, 1), (0, 2), (0, 3)])


if __name__ == "__main__":
    unittest.main()
