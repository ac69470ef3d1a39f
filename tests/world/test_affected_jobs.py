# ctest: tier=ci
"""The dry run of a pause, a drain, a replacement or a deletion names the affected jobs, and changes nothing."""
import unittest

from support.world import Fleet, Node, listens

from support.agents import token
from support.harness import TestCase

TOKEN = "chr_" + "0" * 60
OPS, FIN = {"team": "ops"}, {"team": "fin"}


class AffectedJobs(TestCase):
    def setUp(self):
        self.node = self.enterContext(Node(listens()).require_token(TOKEN))

    def job(self, name, **fields):
        self.node.create(**{"name": name, "schedule": "@daily", "command": "true", **fields})

    def put(self, path, body):
        answer = self.node.put(f"/api/v1/{path}", body)
        self.assertEqual(answer.status, 201, answer)

    def notifier(self, name, **fields):
        self.put(f"notifiers/{name}", {"executor": "shell", "config": {"command": "true"}, **fields})

    def dry_run(self, method, path, body=None, headers=None):
        before = self.node.get("/api/v1/audit?limit=1").json["entries"]
        answer = self.node.request(method, f"/api/v1/{path}{'&' if '?' in path else '?'}dry_run=true", body, headers)
        self.assertEqual(self.node.get("/api/v1/audit?limit=1").json["entries"], before)
        return answer

    def affected(self, *request, **more):
        answer = self.dry_run(*request, **more)
        self.assertEqual(answer.status, 200, answer)
        groups = answer.json["affected_jobs"]
        self.assertEqual([group["count"] for group in groups], [len(group["jobs"]) for group in groups])
        return {group["effect"]: group["jobs"] for group in groups}

    def test_a_pause(self):
        self.job("b", tags=OPS)
        self.job("a", tags=OPS, enabled=False)
        self.job("c", tags=FIN)
        self.notifier("mail")
        self.assertEqual(self.affected("POST", "pauses", {"reason": "all"}), {"paused": ["a", "b", "c"]})
        self.assertEqual(self.affected("POST", "pauses", {"tags": OPS, "from": "2035-02-01T00:00:00Z"}), {"paused": ["a", "b"]})
        self.assertEqual(self.affected("POST", "pauses", {"jobs": ["b", "c"], "tags": OPS}), {"paused": ["b"]})
        self.assertEqual(self.affected("POST", "pauses", {"tags": {"team": "opps"}}), {})
        self.assertEqual(self.affected("POST", "jobs/c/pause"), {"paused": ["c"]})
        self.assertEqual(self.node.get("/api/v1/pauses").json["pauses"], [])

    def test_a_group_counts_the_jobs_that_it_does_not_name(self):
        for number in range(103):
            self.job(f"job-{number}")
        [group] = self.dry_run("POST", "pauses", {"reason": "all"}).json["affected_jobs"]
        self.assertEqual((group["count"], len(group["jobs"])), (103, 100))

    def test_a_drain_of_the_only_node(self):
        self.job("a")
        self.job("everywhere", placement="all")
        self.job("off", enabled=False)
        self.job("far", placement={"hosts": ["web-1"]})
        self.assertEqual(self.affected("PATCH", "cluster/nodes/node-1", {"drained": True}), {"stops": ["a", "everywhere"]})
        self.assertEqual(self.dry_run("PATCH", "cluster/nodes/node-1", {"drained": False}).json, {"warnings": []})

    def test_hosts(self):
        fleet = self.enterContext(Fleet(self.node))
        fleet.add("web-1", "web-2", name="web")
        fleet.add("db-1")
        fleet.job("only", hosts="web-1", all=False)
        fleet.job("any", all=False)
        fleet.job("each")
        fleet.job("dump", hosts="db-*")
        expected = {"stops": ["only"], "skips_machine": ["each"], "moves": ["any"]}
        self.assertEqual(self.affected("PATCH", "hosts/web-1", {"draining": True}), expected)
        self.assertEqual(self.affected("POST", "hosts/web-1/replace"), expected)
        self.assertEqual(self.affected("DELETE", "hosts/web-1"), expected)
        self.assertNotIn("token", self.dry_run("POST", "hosts/web-1/replace").json)
        self.assertEqual(self.node.get("/api/v1/hosts/web-1").json["status"], "up")

        everything = {"stops": ["any", "each", "only"]}
        self.assertEqual(self.affected("DELETE", "host-tokens/web?remove_hosts=true"), everything)
        self.node.patch("/api/v1/hosts/web-2", {"draining": True})
        self.assertEqual(self.affected("DELETE", "hosts/web-1"), everything)

        token(self.node, name="unused")
        self.assertNotIn("affected_jobs", self.dry_run("DELETE", "host-tokens/unused?remove_hosts=true").json)

    def test_the_last_notifier(self):
        self.job("a", tags=OPS)
        self.job("b", tags=FIN)
        self.notifier("everything")
        self.notifier("ops", tags=OPS)
        self.notifier("good-news", on=["success"])
        self.assertEqual(self.affected("DELETE", "notifiers/everything"), {"loses_alerts": ["b"]})
        self.assertEqual(self.affected("DELETE", "notifiers/ops"), {})
        self.assertEqual(self.affected("DELETE", "notifiers/good-news"), {})

    def test_a_failing_notifier_is_no_substitute(self):
        self.job("a")
        self.notifier("works")
        self.notifier("broken", config={"command": "false"})
        self.node.ended(self.node.post("/api/v1/notifiers/broken/test").json["id"])
        self.assertEqual(self.affected("DELETE", "notifiers/broken"), {})
        self.assertEqual(self.affected("DELETE", "notifiers/works"), {"loses_alerts": ["a"]})

        self.node.delete("/api/v1/notifiers/works")
        self.assertEqual([job["name"] for job in self.node.get("/api/v1/jobs?alerts_nobody=true").json["jobs"]], ["a"])
        self.assertEqual(self.affected("DELETE", "notifiers/broken"), {"loses_alerts": ["a"]})  # it could recover

    def test_a_lock_and_a_team(self):
        self.put("locks/db", {"capacity": 3})
        self.put("teams/ops", {"tags": OPS})
        self.job("a", locks=["db"])
        self.job("b", tags=OPS)
        self.assertEqual(self.affected("DELETE", "locks/db"), {"runs_alone": ["a"]})
        self.assertEqual(self.affected("DELETE", "teams/ops"), {"leaves_team": ["b"]})

    def test_a_dry_run_is_refused_as_the_deletion_is(self):
        self.put("calendars/holidays", {"days": ["2035-12-25"]})
        self.put("variables/HOST", {"value": "db"})
        for path in ("calendars/holidays", "variables/HOST"):
            self.assertEqual(self.dry_run("DELETE", path).json, {"warnings": []})
        self.job("a", exclude=["holidays"], command=None, executor="shell", config={"command": "true", "env": {"HOST": "${var:HOST}"}})
        self.job("b", schedule=None, depends_on=["a"])
        for path in ("calendars/holidays", "variables/HOST"):
            self.problem(self.dry_run("DELETE", path), 409, "CONFLICT", ": a")
        self.assertEqual(self.dry_run("DELETE", "jobs/a").status, 409)

    def test_a_job_lists_the_work_that_it_drops(self):
        self.job("a", command="false", retry_policy={"max_attempts": 1})
        self.node.ended(self.node.trigger("a")["id"])
        self.assertEqual([one["code"] for one in self.dry_run("DELETE", "jobs/a").json["warning_details"]], ["closes_problem"])

    def test_a_token_with_a_scope_learns_nothing_of_other_jobs(self):
        secret = self.node.post("/api/v1/tokens", {"name": "ops", "role": "editor", "tags": OPS}).json["token"]
        own = {"Authorization": f"Bearer {secret}"}
        self.job("mine", tags={**OPS, "tier": "db"})
        self.job("theirs", tags={**FIN, "tier": "db"})
        self.notifier("ops", tags=OPS)
        self.put("locks/db", {"capacity": 2})
        self.assertEqual(self.affected("POST", "pauses", {"tags": {**OPS, "tier": "db"}}, headers=own), {"paused": ["mine"]})
        self.assertEqual(self.affected("DELETE", "notifiers/ops", headers=own), {"loses_alerts": ["mine"]})

        self.node.patch("/api/v1/jobs/theirs", {"locks": ["db"], "notify": ["ops"]})
        for request in (("POST", "pauses", {"tags": {"tier": "db"}}), ("DELETE", "locks/db"), ("DELETE", "notifiers/ops"), ("PATCH", "cluster/nodes/node-1", {"drained": True})):
            answer = self.dry_run(*request, headers=own)
            self.assertIn(answer.status, (403, 409), answer)
            self.assertNotIn(b"theirs", answer.body)


if __name__ == "__main__":
    unittest.main()
