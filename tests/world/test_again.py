# ctest: tier=ci
"""Versions, rollback, replay, backfill and explain."""
import unittest
from urllib.parse import quote

from support.world import START, Node

from support.harness import TestCase, instant, rfc3339, wait_for

HOUR = 3600


def hours_back(count):
    """The start of an hour of the past, as text."""
    return rfc3339((START // HOUR - count) * HOUR)


class Again(TestCase):
    def setUp(self):
        self.node = self.enterContext(Node())

    def explain(self, job, at):
        answer = self.node.get(f"/api/v1/jobs/{job}/explain?at={quote(at)}")
        self.assertEqual(answer.status, 200, answer)
        return answer.json["answers"]

    def test_versions_and_rollback(self):
        node = self.node
        node.create(name="edited", schedule="@manually", command="echo first", env={"DB_PASSWORD": "one", "PLACE": "x"})
        path = "/api/v1/jobs/edited"
        self.assertEqual(node.patch(path, {"env": {"DB_PASSWORD": "two", "PLACE": "y"}, "timeout": "5m"}).status, 200)
        self.assertEqual(node.post(f"{path}/disable").status, 200)
        answer = node.get(f"{path}/versions")
        versions = answer.json["versions"]
        self.assertNotIn("one", answer.body.decode())
        self.assertEqual([v["version"] for v in versions], [3, 2, 1])
        self.assertEqual(versions[0]["changes"], [{"field": "/enabled", "from": True, "to": False}])
        changes = {c["field"]: (c["from"], c["to"]) for c in versions[1]["changes"]}
        self.assertEqual(changes.pop("/timeout")[1], "5m")
        self.assertEqual(changes, {"/config/env/DB_PASSWORD": ("********", "********"), "/config/env/PLACE": ("x", "y")})
        self.assertEqual(versions[2]["changes"], [])
        old = node.get(f"{path}/versions/1").json
        self.assertEqual((old["version"], old["enabled"], old["config"]["env"]["PLACE"]), (1, True, "x"))

        preview = node.post(f"{path}/rollback/1?dry_run=true")
        self.assertEqual((preview.status, preview.json["config"]["env"]["PLACE"]), (200, "x"))
        self.assertEqual(node.get(path).json["version"], 3)
        self.problem(node.post(f"{path}/rollback/1", headers={"If-Match": '"1"'}), 412, "VERSION_MISMATCH")
        back = node.post(f"{path}/rollback/1")
        self.assertEqual((back.status, back.json["version"], back.json["enabled"]), (200, 4, False))
        run = node.ended(node.post(f"{path}/trigger", {"config": {"command": "echo $DB_PASSWORD"}}).json["id"])
        self.assertEqual(run["output"], "one\n")
        self.problem(node.post(f"{path}/rollback/9"), 404, "NOT_FOUND", "the job has no version 9")
        self.problem(node.get(f"{path}/versions/x"), 404, "NOT_FOUND")

    def test_a_rollback_keeps_dependencies(self):
        node = self.node
        node.create(name="parent", schedule="@manually", command="true")
        node.create(name="child", schedule="@manually", command="echo 1")
        path = "/api/v1/jobs/child"
        self.assertEqual(node.patch(path, {"command": "echo 2", "depends_on": ["parent"]}).status, 200)
        back = node.post(f"{path}/rollback/1")
        self.assertEqual((back.status, back.json["config"]["command"]), (200, "echo 1"), back)
        self.assertEqual(back.json["depends_on"], ["parent"])
        first = node.trigger("parent")
        run = wait_for(lambda: node.executions("child"), "the dependent run")[0]
        self.assertEqual((run["trigger"], run["parents"]), ("dependency", [first["id"]]))

    def test_replay(self):
        node = self.node
        node.create(name="repeated", schedule="@manually", command="echo old $WORD", env={"WORD": "a"})
        first = node.ended(node.trigger("repeated", config={"env": {"WORD": "b"}})["id"])
        self.assertEqual(node.patch("/api/v1/jobs/repeated", {"command": "echo new"}).status, 200)
        path = f"/api/v1/executions/{first['id']}/replay"
        preview = node.post(f"{path}?dry_run=true")
        self.assertEqual(preview.status, 200, preview)
        self.assertEqual((preview.json["job_version"], preview.json["config"]["env"]["WORD"]), (1, "b"))
        self.assertEqual(len(node.executions("repeated")), 1)
        key = {"Idempotency-Key": "only-once"}
        answer = node.post(path, headers=key)
        self.assertEqual(answer.status, 202, answer)
        run = node.ended(answer.json["id"])
        self.assertEqual((run["trigger"], run["job_version"], run["output"]), ("replay", 1, "old b\n"))
        self.assertEqual(run["scheduled_time"], first["scheduled_time"])
        self.assertEqual(node.post(path, headers=key).json["id"], run["id"])
        again = node.post(f"/api/v1/executions/{run['id']}/replay")  # a replay can be repeated, too
        self.assertEqual(node.ended(again.json["id"])["output"], "old b\n")
        self.problem(node.post(path, {"config": {}}), 422, "INVALID", field="/config")
        slow = node.create(name="slow", schedule="@manually", command="sleep 60")
        going = node.trigger("slow")["id"]
        self.problem(node.post(f"/api/v1/executions/{going}/replay"), 409, "CONFLICT", "has not ended")
        self.assertEqual(node.delete(f"/api/v1/jobs/{slow['id']}?cancel=true").status, 204)

    def test_a_backfill_on_all_nodes_takes_one_time_after_the_other(self):
        self.node.create(name="each", schedule="0 * * * *", command="sleep 10", placement="all", concurrency="allow")
        begun = self.node.post("/api/v1/jobs/each/backfill", {"from": hours_back(3), "to": hours_back(1), "parallel": 3})
        self.assertEqual(begun.status, 202, begun)
        wait_for(lambda: len(self.node.executions("each", status="success")) == 3, "the three times")
        runs = self.node.executions("each")
        self.assertTrue(all(later["started_at"] >= earlier["completed_at"] for later, earlier in zip(runs, runs[1:])))

    def test_backfill(self):
        node = self.node
        node.create(name="hourly", schedule="0 * * * *", command="echo $CHRONOS_IDEMPOTENCY_KEY; test $CHRONOS_SCHEDULED_TIME != " + hours_back(2))
        path = "/api/v1/jobs/hourly"
        wanted = {"from": hours_back(5), "to": hours_back(1)}
        slots = [hours_back(n) for n in (5, 4, 3, 2, 1)]
        preview = node.post(f"{path}/backfill?dry_run=true", wanted)
        self.assertEqual(preview.status, 200, preview)
        self.assertEqual([instant(slot) for slot in preview.json["slots"]], [instant(slot) for slot in slots])
        self.assertEqual(preview.json["total"], 5)
        self.assertEqual(node.executions("hourly"), [])

        key = {"Idempotency-Key": "one-backfill"}
        begun = node.post(f"{path}/backfill", wanted, headers=key)
        self.assertEqual((begun.status, begun.json["total"]), (202, 5), begun)
        again = node.post(f"{path}/backfill", wanted, headers=key)
        self.assertEqual((again.status, again.json, again.headers["Idempotency-Replayed"]), (202, {"id": begun.json["id"]}, "true"))
        one = f"{path}/backfills/{begun.json['id']}"
        wait_for(lambda: node.get(one).status == 404, "the end of the backfill", 60)
        self.assertEqual(node.get(f"{path}/backfills").json["backfills"], [])
        runs = node.executions("hourly")
        self.assertEqual([instant(run["scheduled_time"]) for run in runs], [instant(slot) for slot in reversed(slots)])
        self.assertEqual({run["trigger"] for run in runs}, {"backfill"})
        job = node.get(path).json["id"]
        self.assertEqual(runs[0]["output"].strip(), f"{job}:{runs[0]['scheduled_time']}")
        self.assertEqual(self.explain("hourly", hours_back(3))[0]["execution"], runs[2]["id"])

        done = len([run for run in runs if run["status"] == "success"])
        rest = node.post(f"{path}/backfill?dry_run=true", wanted).json
        self.assertEqual((rest["total"], rest["left_out"]), (5 - done, done))
        self.assertEqual(node.post(f"{path}/backfill?dry_run=true", {**wanted, "include_done": True}).json["total"], 5)

    def test_a_backfill_that_ends_early(self):
        node = self.node
        node.create(name="long", schedule="@every 1m", command="sleep 60")
        node.create(name="often", schedule="* * * * * *", command="sleep 60", concurrency="allow", max_concurrent=100)
        self.assertEqual(node.post("/api/v1/jobs/often/disable").status, 200)
        path = "/api/v1/jobs/often"
        begun = node.post(f"{path}/backfill", {"from": hours_back(2), "to": hours_back(1), "parallel": 3}).json
        one = f"{path}/backfills/{begun['id']}"
        wait_for(lambda: node.get(one).json["active"] == 3, "three runs")
        self.assertEqual(node.get(one).json["total"], 3601)
        self.assertEqual(node.delete(one).status, 204)
        self.problem(node.delete(one), 404, "NOT_FOUND")
        self.assertEqual(len([r for r in node.executions("often") if r["trigger"] == "backfill"]), 3)
        self.assertEqual(node.delete(f"{path}?cancel=true").status, 204)

    def test_backfills_that_are_refused(self):
        node = self.node
        node.create(name="each-second", schedule="* * * * * *", command="true", enabled=False)
        path = "/api/v1/jobs/each-second/backfill"
        # BACKFILL_DUE_TIMES_MAX is 100000, BACKFILL_PARALLEL_MAX 100
        begin = node.clock.now() // HOUR * HOUR - 100 * HOUR
        whole = {"from": rfc3339(begin), "to": rfc3339(begin + 99999)}
        self.assertEqual(node.post(f"{path}?dry_run=true", whole).json["total"], 100000)
        self.problem(node.post(path, {**whole, "to": rfc3339(begin + 100000)}), 422, "INVALID", "100001 due times", "/to")
        self.problem(node.post(path, {**whole, "to": rfc3339(node.clock.now() + 60)}), 422, "INVALID", "future", "/to")
        self.problem(node.post(path, {**whole, "parallel": 101}), 422, "INVALID", "from 1 to 100", "/parallel")
        self.problem(node.post(path, {"from": "monday"}), 422, "INVALID", field="/from")
        self.problem(node.post(path, {**whole, "form": 1}), 422, "INVALID", "from", "/form")
        self.problem(node.post(path), 400, "MALFORMED")
        self.problem(node.post("/api/v1/jobs/nobody/backfill", whole), 404, "NOT_FOUND")

    def test_explain(self):
        node = self.node
        node.create(name="asked", schedule="* * * * * *", command=f"until [ -e {node.work}/gate ]; do sleep 0.05; done")
        skipped = wait_for(lambda: node.executions("asked", status="skipped"), "a skipped run")[0]
        answer = self.explain("asked", skipped["scheduled_time"])[0]
        self.assertEqual((answer["result"], answer["reason"], answer["execution"]), ("skipped", "overlap", skipped["id"]))
        (node.work / "gate").touch()
        ran = wait_for(lambda: node.executions("asked", status="success"), "a run that has ended")[0]
        answer = self.explain("asked", ran["scheduled_time"])[0]
        self.assertEqual((answer["result"], answer["detail"]), ("ran", "It ran on node-1 and succeeded."))
        self.assertEqual(node.post("/api/v1/jobs/asked/disable").status, 200)
        now = node.clock.now()
        answer = self.explain("asked", rfc3339(now + 60))[0]
        self.assertEqual((answer["result"], answer["reason"]), ("not_a_slot", "disabled"))
        self.assertEqual(self.explain("asked", rfc3339(now - HOUR))[0]["reason"], "not_created")
        self.problem(node.get("/api/v1/jobs/asked/explain"), 400, "MALFORMED", "at=")
        self.problem(node.get("/api/v1/jobs/asked/explain?at=soon"), 400, "MALFORMED", "2027-01-01T09:00")
        self.problem(node.get("/api/v1/jobs/nobody/explain?at=2027-01-01T09:00"), 404, "NOT_FOUND")


if __name__ == "__main__":
    unittest.main()
