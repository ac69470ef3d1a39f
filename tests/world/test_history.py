# ctest: tier=main
"""What stays of a job and its runs as time passes, and the order of runs after an outage."""
import unittest

from support.world import Node

from support.harness import TestCase, rfc3339, wait_for

MONTH_S = 31 * 24 * 3600
LINES = 30000  # more than the record of a run holds


class Later(TestCase):
    """The node stops, and starts again with a later clock."""

    def begin(self, config=None):
        self.node = self.enterContext(Node(config))

    def come_back(self, ahead_s):
        self.node.stop()
        self.node.clock.set(self.node.clock.now() + ahead_s)
        self.node.start()


class Retention(Later):
    def job(self, name, codes):
        self.node.create(name=name, schedule="@manually", command="true", retry_policy={"max_attempts": 1})
        return [self.node.ended(self.node.trigger(name, config={"command": f"seq {LINES}; exit {code}"})["id"])["id"] for code in codes]

    def sweep(self, deleted):
        """A pass begins when an eighth of the history is new."""
        self.job("fresh", [0] * 6)
        wait_for(lambda: self.node.get(f"/api/v1/executions/{deleted}").status == 404, "retention")

    def ids(self, name):
        return [run["id"] for run in reversed(self.node.executions(name))]

    def has_output(self, run):
        return self.node.get(f"/api/v1/executions/{run}/output").body.count(b"\n") == LINES

    def test_the_newest_runs_stay(self):
        self.begin()
        monthly, mended = self.job("monthly", [0]), self.job("mended", [1, 1] + [0] * 12)
        gone, = self.job("gone", [0])
        self.node.delete("/api/v1/jobs/gone")
        problem, = self.node.get("/api/v1/problems").json["problems"]  # it would keep its first run
        self.node.post(f"/api/v1/problems/{problem['id']}/dismiss", {"comment": "a test"})
        self.come_back(MONTH_S)
        self.sweep(gone)
        self.assertEqual((self.ids("monthly"), self.ids("mended")), (monthly, [mended[1]] + mended[-10:]))
        wait_for(lambda: not self.has_output(mended[-2]), "old output to go")
        self.assertEqual([run for run in self.ids("monthly") + self.ids("mended") if self.has_output(run)], [*monthly, mended[1], mended[-1]])

    def test_the_key_turns_it_off(self):
        self.begin("storage: {executions_kept: 0}\n")
        only, = self.job("monthly", [0])
        self.come_back(MONTH_S)
        self.sweep(only)

    def fail_calls(self, *keys):
        self.node.post("/api/v1/jobs/mail/calls", {"calls": [{"key": key, "params": {"to": f"{key}@example.org"}} for key in keys]})
        wait_for(lambda: set(keys) <= set(self.failed_calls()), "the calls to fail")

    def failed_calls(self):
        return [call["key"] for call in self.node.get("/api/v1/jobs/mail/calls?status=failed").json["calls"]]

    def pass_a_month(self):
        gone, = self.job("gone", [0])
        self.node.delete("/api/v1/jobs/gone")
        self.come_back(MONTH_S)
        self.node.clock.step(3700)
        self.assertEqual(self.node.get(f"/api/v1/executions/{gone}").status, 404)

    def test_a_failed_call_goes_with_its_run_and_stays_a_problem(self):
        self.begin("storage: {executions_kept: 0}\n")
        self.node.create(name="mail", schedule="@manually", params=["to"], command="false")
        self.fail_calls("old")
        self.pass_a_month()
        self.assertEqual(self.failed_calls(), [])
        for path in ("problems", "jobs/mail", "overview"):
            self.assertNotIn(b"old@", self.node.get(f"/api/v1/{path}").body)
        self.assertIn("retention has deleted the failed calls", self.node.post("/api/v1/jobs/mail/retry", {}).json["detail"])
        self.fail_calls("new")
        self.node.post("/api/v1/jobs/mail/calls/drop", {})
        problem, = self.node.get("/api/v1/problems").json["problems"]
        self.assertIn("failed calls: 1, of which retention has deleted 1; add those again, and dismiss", problem["cause"])
        self.node.post(f"/api/v1/problems/{problem['id']}/dismiss", {"comment": "sent by hand"})
        self.fail_calls("newer")
        self.node.post("/api/v1/jobs/mail/calls/drop", {})
        self.assertEqual(self.node.get("/api/v1/problems").json["problems"], [])

    def test_a_failed_call_stays_until_it_is_dismissed_and_its_run_is_deleted(self):
        self.begin("storage: {executions_kept: 1, executions_per_job: 1}\n")
        self.node.create(name="mail", schedule="@manually", params=["to"], command="false")
        for key in "abcde":
            self.fail_calls(key)
        self.node.clock.step(3700)
        self.assertEqual((self.failed_calls(), len(self.ids("mail")) < 5), (list("abcde"), True))
        self.pass_a_month()
        self.assertEqual(self.failed_calls(), list("abcde"))
        problem, = self.node.get("/api/v1/problems").json["problems"]
        self.node.post(f"/api/v1/problems/{problem['id']}/dismiss", {"comment": "sent by hand"})
        self.pass_a_month()
        self.assertEqual(self.failed_calls(), ["e"])  # the job keeps its newest run

    def test_a_problem_loses_the_values_of_its_deleted_run(self):
        self.begin("storage: {executions_kept: 0}\n")
        self.node.create(name="mail", schedule="@manually", params=["to"], command="false")
        self.node.create(name="sync", schedule="@manually", each=[{"region": "eu"}], command="false")
        self.node.ended(self.node.trigger("mail", params={"to": "old@example.org"})["id"])
        self.node.ended(self.node.trigger("sync")["id"])
        self.assertIn(b"old@", self.node.get("/api/v1/problems").body)
        self.pass_a_month()
        problems = self.node.get("/api/v1/problems")
        self.assertEqual([text in problems.body for text in (b"old@", b"values deleted by retention", b"region=eu")], [False, True, True])
        self.assertEqual(self.node.post("/api/v1/jobs/mail/retry", {}).status, 409)
        self.node.patch("/api/v1/jobs/mail", {"config": {"command": "true"}})
        self.node.ended(self.node.trigger("mail", params={"to": "old@example.org"})["id"])
        self.assertEqual(len(self.node.get("/api/v1/problems").json["problems"]), 1)

    def test_a_list_from_before_1970_is_complete(self):
        self.begin("storage: {executions_per_job: 2}\n")
        self.assertEqual(self.listed("since=0436-02-09T15:09:41Z"), {"executions": [], "next_cursor": None})

    def test_failures_have_their_own_limit(self):
        self.begin("storage: {executions_per_job: 2}\n")
        self.node.create(name="poll", schedule="@manually", command=f"test ! -e {self.node.work}/broken", retry_policy={"max_attempts": 1})
        runs = [self.poll(is_broken) for is_broken in (1, 0, 1, 1, 0, 0, 0, 0)]
        self.sweep(runs[5])
        self.assertEqual(self.ids("poll"), runs[2:4] + runs[6:])
        due = [self.node.execution(run)["scheduled_time"] for run in (runs[2], runs[3], runs[6])]
        self.assertTrue(due[1] < self.listed("job=poll")["complete_since"] <= due[2])
        self.assertLessEqual(self.listed("job=poll&status=failed")["complete_since"], due[0])
        self.assertNotIn("complete_since", self.listed(f"job=poll&since={due[2]}"))
        self.assertIn("complete_since", self.listed("limit=1"))
        self.assertIn(b"Retention has deleted earlier runs", self.node.get("/api/v1/search?q=x&job=poll").body)
        self.assertIn(b'"complete":true', self.node.get(f"/api/v1/search?q=x&job=poll&since={due[2]}").body)

    def test_a_problem_keeps_its_first_and_newest_run(self):
        self.begin("storage: {executions_per_job: 2}\n")
        self.node.create(name="poll", schedule="@manually", command=f"test ! -e {self.node.work}/broken", retry_policy={"max_attempts": 1})
        runs = [self.poll(True) for _ in range(5)]
        self.sweep(runs[2])
        self.assertEqual(self.ids("poll"), [runs[0], *runs[3:]])
        self.poll(False)
        self.node.delete("/api/v1/jobs/fresh")
        self.sweep(runs[0])

    def poll(self, is_broken):
        self.node.clock.step(1)
        (self.node.work / "broken").touch() if is_broken else (self.node.work / "broken").unlink(missing_ok=True)
        return self.node.ended(self.node.trigger("poll")["id"])["id"]

    def listed(self, query):
        return self.node.get(f"/api/v1/executions?{query}").json


class Order(Later):
    def test_the_oldest_due_time_runs_first(self):
        self.begin()
        for how in ("queue_all", "forbid"):
            self.node.create(name=how, schedule="*/3 * * * * *", concurrency=how, missed_run_policy="execute_all",
                             command=f"echo $CHRONOS_SCHEDULED_TIME >>{self.node.work}/{how}")
        self.come_back(30)
        for how in ("queue_all", "forbid"):
            path = self.node.work / how
            wait_for(lambda: path.exists() and len(path.read_text().split()) >= 10, "the runs of the outage")
            times = path.read_text().split()
            self.assertEqual(times, sorted(times))
            self.assertTrue(any(run["trigger"] == "catchup" for run in self.node.executions(how)))


class AfterLast(TestCase):
    def test_delete_on_success(self):
        with Node() as node:
            at, mended = f"@at {rfc3339(node.clock.now() + 3)}", node.work / "mended"
            for name, command, when in (("good", "true", {"schedule": at}), ("bad", f"test -e {mended}", {"schedule": at}),
                                        ("counted", "true", {"schedule": "@every 1s", "max_runs": 2})):
                node.create(name=name, command=command, after_last="delete_on_success", retry_policy={"max_attempts": 1}, **when)
            failed, = wait_for(lambda: node.executions("bad", status="failed"), "the failure")
            wait_for(lambda: [job["name"] for job in node.get("/api/v1/jobs").json["jobs"]] == ["bad"], "the others to go")
            self.assertEqual(node.ended(node.trigger("bad")["id"])["status"], "failed")
            self.assertEqual(node.get("/api/v1/jobs/bad").json["disabled_reason"], "ended")
            mended.touch()
            node.trigger("bad")
            wait_for(lambda: node.get("/api/v1/jobs/bad").status == 404, "the job to go")


if __name__ == "__main__":
    unittest.main()
