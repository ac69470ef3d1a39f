# ctest: tier=ci once timeout=180
"""A node without a job's executor lets a member that has it check the config."""
import json
import unittest

from support.harness import TestCase
from support.members import QuickCluster

JOBS = "/api/v1/jobs"


def hook(name, **more):
    return {"name": name, "schedule": "@manually", "webhook": {"url": "http://127.0.0.1/x"}, **more}


class PassesTest(TestCase):
    @classmethod
    def setUpClass(cls):
        cls.cluster = QuickCluster()
        node = cls.cluster.nodes[1]
        node.config = node.config.replace("  shell: {}", "  shell: {}\n  http: false")
        cls.cluster.__enter__()
        cls.addClassCleanup(cls.cluster.__exit__)
        cls.node = cls.cluster.nodes[1]

    def test_a_job_of_another_members_executor(self):
        made = self.node.post(JOBS, hook("hook"))
        self.assertEqual(made.status, 201, made)
        self.assertEqual((made.json["executor"], made.headers["ETag"]), ("http", '"1"'))
        self.assertTrue(made.headers["Location"].endswith(made.json["id"]))
        self.assertEqual(made.headers["X-Chronos-Node"], self.node.name)
        self.assertEqual(self.node.get(f"{JOBS}/hook").status, 200)  # this node has the change already
        changed = self.node.request("PATCH", f"{JOBS}/hook", {"description": "changed"}, headers={"If-Match": '"1"'})
        self.assertEqual((changed.status, changed.headers["ETag"]), (200, '"2"'), changed)
        self.problem(self.node.request("PUT", f"{JOBS}/hook", hook("hook"), headers={"If-Match": '"1"'}), 412, "VERSION_MISMATCH")
        self.assertEqual(self.node.post(f"{JOBS}?dry_run=true", hook("preview")).status, 200)
        self.assertEqual(self.node.get(f"{JOBS}/preview").status, 404)

    def test_a_token_of_the_api(self):
        mine = {"Authorization": "Bearer " + self.node.post("/api/v1/tokens", {"name": "ci", "role": "editor"}).json["token"]}
        made = self.node.post(JOBS, hook("by-token"), headers=mine)
        self.assertEqual((made.status, made.json.get("updated_by")), (201, "ci"), made)

    def test_refusals_and_repeats(self):
        self.problem(self.node.post(JOBS, hook("bad", webhook={"url": "nonsense"})), 422, "INVALID")
        key = {"Idempotency-Key": "one-key"}
        first, again = (self.node.request("POST", JOBS, hook("repeated"), headers=key) for _ in range(2))
        self.assertEqual((first.status, again.status, first.json["id"]), (201, 201, again.json["id"]))
        self.assertEqual(again.headers["Idempotency-Replayed"], "true")

    def test_an_executor_that_no_member_has(self):
        for node in self.cluster.nodes:
            self.problem(node.post(JOBS, {"name": "x", "schedule": "@manually", "executor": "nothing"}), 422, "EXECUTOR_UNKNOWN")

    def test_an_import(self):
        lines = "\n".join(json.dumps(hook(f"line-{i}")) for i in range(50)).encode()
        answer = self.node.request("POST", f"{JOBS}:import", lines, headers={"Content-Type": "application/x-ndjson"})
        self.assertEqual(answer.body.count(b'"created"'), 50, answer)


if __name__ == "__main__":
    unittest.main()
