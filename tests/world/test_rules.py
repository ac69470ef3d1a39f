# ctest: tier=main
"""The rules of a job: bounds, counts, calendars, locks, queues, dependencies."""
import unittest

from support.world import Node

from support.harness import TestCase, instant, rfc3339, wait_for

EVERY_SECOND = "* * * * * *"


class Rules(TestCase):
    def setUp(self):
        self.node = self.enterContext(Node())

    def job(self, name):
        return self.node.get(f"/api/v1/jobs/{name}").json

    def disabled(self, name):
        wait_for(lambda: not self.job(name)["enabled"], f"{name} is disabled")
        return self.job(name)["disabled_reason"]

    def runs(self, name, **query):
        return self.node.executions(name, **query)

    def wait_runs(self, name, count, status="success"):
        def enough():
            found = [run for run in self.runs(name) if run["status"] == status]
            return found if len(found) >= count else None
        return wait_for(enough, f"{count} runs of {name} with status {status}")

    def test_start_and_end(self):
        now = self.node.clock.now()
        job = self.node.create(name="a", schedule="@every 1s", command="true", start_at=rfc3339(now + 3), end_at=rfc3339(now + 6))
        self.assertEqual(instant(job["next_run"]), instant(job["start_at"]))
        self.assertEqual(self.disabled("a"), "ended")
        slots = sorted(instant(run["scheduled_time"]) for run in self.runs("a"))
        self.assertEqual([slot - instant(job["start_at"]) for slot in slots], [0, 1, 2])
        self.assertIsNone(self.job("a")["next_run"])

    def test_number_of_runs(self):
        self.node.create(name="a", schedule=EVERY_SECOND, command="true", max_runs=2)
        self.node.trigger("a")
        self.assertEqual(self.disabled("a"), "max_runs")
        self.assertEqual(len(self.runs("a", trigger="schedule")), 2)
        self.assertEqual(self.node.post("/api/v1/jobs/a/enable").json.get("disabled_reason"), None)
        self.assertEqual(self.disabled("a"), "max_runs")
        self.assertEqual(len(self.runs("a", trigger="schedule")), 4)

    def test_failures_in_a_row(self):
        self.node.create(name="a", schedule=EVERY_SECOND, command="exit 1", disable_on_failure=2)
        self.assertEqual(self.disabled("a"), "failures")
        self.assertEqual(self.job("a")["health"]["state"], "failing")
        acknowledged = self.node.post("/api/v1/jobs/a/disable").json
        self.assertEqual((acknowledged["disabled_reason"], acknowledged["health"]["state"]), ("user", "disabled"))
        self.assertEqual(self.node.post("/api/v1/jobs/a/disable").json["version"], acknowledged["version"])  # nothing to change

    def test_delete_after_the_last_run(self):
        self.node.create(name="a", schedule=EVERY_SECOND, command="sleep 1", max_runs=1, after_last="delete")
        wait_for(lambda: self.node.get("/api/v1/jobs/a").status == 404, "the job is deleted")
        self.assertEqual([run["status"] for run in self.runs(None)], ["success"])

    def test_jitter(self):
        self.node.create(name="a", schedule="*/5 * * * * *", command="true", jitter="1d")
        pending = wait_for(lambda: [run for run in self.runs("a") if run["status"] == "pending"], "a run that is delayed")[0]
        self.assertEqual(pending["reason"], "jitter")
        run = self.node.ended(pending["id"])
        delay = instant(run["started_at"]) - instant(run["scheduled_time"])
        self.assertTrue(0 < delay < 6, run)

    def test_calendars(self):
        year = 2036
        answer = self.node.put("/api/v1/calendars/holidays", {"days": ["12-25"]})
        self.assertIn(answer.status, (200, 201), answer)
        self.node.put("/api/v1/calendars/now", {"periods": [{"from": "2020-01-01T00:00:00Z", "to": f"{year + 2}-01-01T00:00:00Z"}]})
        self.node.create(name="a", schedule="0 9 * * *", command="true", exclude=["holidays"])
        upcoming = self.node.get(f"/api/v1/jobs/a/upcoming?count=2&from={year}-12-24T00:00:00Z").json
        self.assertEqual(upcoming["upcoming"], [f"{year}-12-24T09:00:00.000Z", f"{year}-12-26T09:00:00.000Z"])
        self.assertEqual(upcoming["excluded"], [{"time": f"{year}-12-25T09:00:00.000Z", "reason": "calendar", "calendar": "holidays"}])
        job = self.node.create(name="b", schedule=EVERY_SECOND, command="true", exclude=["now"])
        self.assertEqual(job["next_run"], f"{year + 2}-01-01T00:00:00.000Z")
        missed = wait_for(lambda: self.node.get("/api/v1/jobs/b/missed").json["missed"], "slots that the calendar drops")
        self.assertEqual({row["reason"] for row in missed}, {"calendar"})
        self.assertEqual(self.runs("b"), [])
        self.problem(self.node.delete("/api/v1/calendars/now"), 409, "CONFLICT", "b")

    def test_pauses(self):
        self.node.create(name="a", schedule=EVERY_SECOND, command="true")
        end = self.node.clock.now() + 3600
        answer = self.node.post("/api/v1/pauses", {"jobs": ["a"], "until": rfc3339(end)})
        self.assertEqual(answer.status, 201, answer)
        self.assertGreaterEqual(instant(self.job("a")["next_run"]), int(end))
        self.assertEqual(self.node.get("/api/v1/jobs/a/upcoming?count=1").json["excluded"][0]["reason"], "paused")

    def test_a_run_that_takes_long(self):
        """The notifier is for jobs with a tag, and for those that name it."""
        path = self.node.work / "told"
        answer = self.node.put("/api/v1/notifiers/ops", {"tags": {"team": "none"}, "group_wait": "0s",
                                                         "command": f'echo "$CHRONOS_EVENT $CHRONOS_EVENT_JOB" >> {path}'})
        self.assertIn(answer.status, (200, 201), answer)
        self.node.create(name="a", schedule="@manually", command="sleep 3", warn_after="1s", notify=["ops"])
        self.node.trigger("a")
        wait_for(lambda: path.exists() and "running_too_long a" in path.read_text(), "a message")

    def test_locks(self):
        for name in "ab":
            self.node.create(name=name, schedule="@manually", command="sleep 1", locks=["db"])
        runs = [self.node.trigger(name) for name in "ab"]
        first, second = (self.node.ended(run["id"]) for run in runs)
        self.assertGreaterEqual(instant(second["started_at"]), instant(first["completed_at"]))

    def test_queues(self):
        self.node.create(name="one", schedule="@manually", command="sleep 2", concurrency="queue")
        self.node.create(name="all", schedule="@manually", command="sleep 0.2", concurrency="queue_all")
        runs = [self.node.trigger("one")["id"] for _ in range(3)]
        self.assertEqual([self.node.ended(run)["status"] for run in runs], ["success", "success", "skipped"])
        runs = [self.node.trigger("all")["id"] for _ in range(4)]
        ended = [self.node.ended(run) for run in runs]
        self.assertEqual([run["status"] for run in ended], ["success"] * 4)
        self.assertEqual([run["id"] for run in sorted(ended, key=lambda run: run["started_at"])], runs)

    def test_dependencies(self):
        self.node.create(name="a", schedule="@manually", command="true")
        self.node.create(name="b", schedule="@manually", command="exit 3")
        self.node.create(name="after-both", schedule="@manually", command="true", depends_on=["a", {"job": "b", "on": "failed"}])
        self.node.create(name="after-any", schedule="@manually", command="true", depends_on=["a", "b"], depends_match="any")
        a = self.node.trigger("a")
        self.node.ended(a["id"])
        run = self.wait_runs("after-any", 1)[0]
        self.assertEqual((run["trigger"], run["scheduled_time"]), ("dependency", a["scheduled_time"]))
        self.assertEqual(self.node.execution(run["id"])["parents"], [a["id"]])
        self.assertEqual(self.runs("after-both"), [])
        b = self.node.trigger("b")
        self.node.ended(b["id"])
        run = self.wait_runs("after-both", 1)[0]
        self.assertEqual(set(self.node.execution(run["id"])["parents"]), {a["id"], b["id"]})
        self.node.ended(self.node.trigger("a", dependents=False)["id"])
        self.node.ended(self.node.trigger("a")["id"])
        self.assertEqual(len(self.wait_runs("after-any", 2)), 2)
        self.problem(self.node.delete("/api/v1/jobs/a"), 409, "CONFLICT", "after-both, after-any")
        self.problem(self.node.patch("/api/v1/jobs/a", {"depends_on": ["after-any"]}), 422, "INVALID", "a -> after-any -> a",
                     field="/depends_on")

    def test_a_job_that_runs_elsewhere(self):
        job = self.node.create(name="a", schedule="*/2 * * * * *", ping={"grace": "1s"})
        self.assertRegex(job["ping_url"], "^/ping/[0-9a-z]{26}$")
        run = self.wait_runs("a", 1, "failed")[0]
        self.assertEqual((run["reason"], run["node_id"]), ("no_ping", None))
        self.assertEqual(self.node.trigger("a")["status"], "pending")

    def test_a_picked_minute(self):
        """Without the job, the answer has the values of no job."""
        self.node.create(name="a", schedule="H H * * *", command="true")
        ask = {"schedule": "H H * * *", "count": 1}
        plain = self.node.post("/api/v1/schedules/validate", ask).json
        self.assertIn("each job gets its own value", plain["warnings"][0])
        named = self.node.post("/api/v1/schedules/validate", {**ask, "job": "a"}).json
        self.assertEqual((named["next"], named.get("warnings", [])), ([self.job("a")["next_run"]], []))
        self.problem(self.node.post("/api/v1/schedules/validate", {**ask, "job": "x"}), 422, "INVALID", field="/job")


if __name__ == "__main__":
    unittest.main()
