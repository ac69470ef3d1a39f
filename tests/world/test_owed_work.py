# ctest: tier=ci
"""Work is neither repeated nor dropped unless somebody has asked for it: backfills, calls, pauses and applies. 1 January 2035 is a Monday."""
import json
import unittest

from support.world import START, Fleet, Node, listens

from support.harness import instant, rfc3339
from support.laws.inbox import Inbox
from support.world_cases.retry import REGION, RetryCase

DAY_S = 86400
PAST = {"from": "2034-12-01T00:00:00Z", "to": "2034-12-04T00:00:00Z"}


class Case(RetryCase):
    config, environment = "", None

    def new_node(self):
        return Node(listens() + self.config, self.environment)

    def api(self, method, path, body=None):
        answer = self.node.request(method, "/api/v1/" + path, body)
        self.assertLess(answer.status, 300, answer)
        return answer.json

    def go_to(self, moment, wait_s=10):
        self.node.clock.set(moment - 1)
        self.node.clock.step(wait_s)

    def follow_advice(self):
        for problem in self.problems():
            self.say(*problem["command"].split()[1:])
        self.node.clock.step(10)

    def codes(self, answer):
        return [one["code"] for one in answer.get("warning_details", [])]


class Backfills(Case):
    config = "storage: {executions_per_job: 2, executions_kept: 2}\n"
    DAYS = {"from": rfc3339(START), "to": rfc3339(START + 6 * DAY_S)}

    def pass_days(self, failing=(), word="x"):
        for day in range(6):
            self.fail_for(*[word] * (day in failing))
            self.go_to(instant("2035-01-01T02:00:00Z") + day * DAY_S, 120)
        self.fail_for()

    def forget(self):
        """Lets retention delete what it may, more than a week later."""
        self.go_to(self.node.clock.now() + 10 * DAY_S, 3700)

    def plan(self, job="job", times=None, **more):
        answer = self.api("POST", f"jobs/{job}/backfill?dry_run=true", {**(times or self.DAYS), **more})
        return [int(time[8:10]) for time in answer["slots"]], self.codes(answer)

    def test_a_forgotten_time_runs_only_with_a_problem_or_the_flag(self):
        self.node.create(name="job", schedule="0 2 1-6 1 *", every_run_counts=True, command=self.command("x"))
        self.node.create(name="plain", schedule="0 2 1-6 1 *", command='test "$CHRONOS_SCHEDULED_DATE" \\< 2035-01-03')
        self.pass_days(failing=[1])
        self.forget()
        self.assertEqual(self.plan(), ([2], ["result_forgotten"]))
        self.assertEqual(self.plan("plain")[0], [3, 4, 5, 6])
        self.assertEqual(self.plan(include_done=True), ([1, 2, 3, 4, 5, 6], []))
        self.assertRegex(self.say("job", "backfill", "job", "--since", "2035-01-01", "--dry-run"), r"(?s)2035-01-01.*--include-done")

    def test_many_sets(self):
        sets = [{"who": f"c{i}"} for i in range(140)]
        self.node.create(name="job", schedule="0 2 1-3 * *", each=sets, max_concurrent=140, command="true")
        self.assertEqual(self.api("POST", "jobs/job/backfill", PAST)["total"], 3 * 140)
        self.node.clock.step(120)
        for day in range(3):
            self.go_to(instant("2035-01-01T02:00:00Z") + day * DAY_S, 120)
        self.go_to(START + 6 * DAY_S, 3700)
        self.assertEqual(self.plan(times=PAST), ([], ["work_left_out", "result_forgotten"]))
        self.assertEqual(self.plan(times={"from": "2034-11-01T00:00:00Z", "to": "2034-11-30T00:00:00Z"}), ([1, 2, 3], []))
        self.assertEqual(self.plan()[0], [])

        self.api("PATCH", "jobs/job", {"each": [*sets, {"who": "new"}]})
        self.assertEqual(self.api("POST", "jobs/job/backfill?dry_run=true", self.DAYS)["total"], 3)

    def test_a_deleted_success_counts_after_an_edit_of_the_parameters(self):
        self.node.create(name="job", schedule="0 2 1-6 1,12 *", params=REGION, command="true")
        self.api("POST", "jobs/job/backfill", PAST)
        self.node.clock.step(10)
        self.pass_days()
        self.api("PATCH", "jobs/job", {"params": {"region": {"default": "us"}, "size": {"default": "1"}}})
        self.forget()
        for times, days in (PAST, [1, 2, 3]), (self.DAYS, [1, 2, 3, 4, 5, 6]):
            self.assertEqual(self.plan(times=times, params={"region": "eu"})[0], [])
            self.assertEqual(self.plan(times=times), (days, []))

    def test_a_join_whose_parents_have_a_longer_history(self):
        for name in "left", "right":
            self.node.create(name=name, schedule="0 2 1,2 1 *", command="true")
        self.node.create(name="job", depends_on=["left", "right"], command="true")
        self.pass_days()
        for _ in range(3):
            self.trigger("job")
        self.forget()
        self.assertEqual(self.plan(), ([], ["result_forgotten"]))
        self.assertEqual(self.plan(include_done=True), ([1, 2], []))

    def at_once(self, job, body):
        """Both requests arrive before the node reads either."""
        connections = [self.node.connect(10) for _ in range(2)]
        for connection in connections:
            connection.request("POST", f"/api/v1/jobs/{job}/backfill", json.dumps(body), {"Content-Type": "application/json"})
        statuses = []
        for connection in connections:
            response = connection.getresponse()
            response.read()
            statuses.append(response.status)
            connection.close()
        self.node.clock.step(60)
        return sorted(statuses)

    def test_two_equal_backfills_run_each_time_once(self):
        for name, fields in ("plain", {}), ("sets", {"each": [{"who": "a"}]}):
            self.node.create(name=name, schedule="0 2 * * *", command="sleep 1; " + self.command("$CHRONOS_SCHEDULED_DATE"), **fields)
            for more in {}, {"include_done": True}:
                self.assertEqual(self.at_once(name, {**PAST, **more}), [200, 202])
                self.assertEqual(self.did(), ["2034-12-01", "2034-12-02", "2034-12-03"])

    def test_two_equal_backfills_of_a_join(self):
        for name in "left", "right":
            self.node.create(name=name, schedule="0 2 1,2 * *", command="true")
            self.api("POST", f"jobs/{name}/backfill", PAST)
        self.node.clock.step(5)
        self.node.create(name="job", depends_on=["left", "right"], command="sleep 1; " + self.command("$CHRONOS_SCHEDULED_DATE"))
        self.assertEqual((self.at_once("job", PAST), self.did()), ([200, 202], ["2034-12-01", "2034-12-02"]))


class Calls(Case):
    def call(self, key, at_s=0):
        self.api("POST", "jobs/pay/calls", {"key": key, "params": {"user": key}, "at": rfc3339(START + at_s)})

    def failed(self):
        return [call["key"] for call in self.api("GET", "jobs/pay/calls?status=failed")["calls"]]

    def restore(self, *flags):
        """The call `running` is under way in the snapshot, `due` runs before the restore, and `later` is due after it."""
        self.node.create(name="pay", schedule="@manually", params=["user"], command="sleep 5; " + self.command("$CHRONOS_PARAM_USER"))
        for key, at_s in ("running", 0), ("due", 20), ("later", 200):
            self.call(key, at_s)
        self.node.clock.step(1)
        self.say("cluster", "snapshot", "-f", str(self.folder / "snapshot"))
        self.node.clock.step(60)
        self.assertEqual(self.did(), ["due", "running"])
        self.node.stop()
        self.node.arguments = ["--restore-snapshot", str(self.folder / "snapshot"), *flags]
        self.node.start()
        self.node.clock.step(300)

    def test_calls_that_were_due_before_a_restore_wait_for_a_retry(self):
        self.restore()
        self.assertEqual((self.did(), self.failed()), (["later"], ["due", "running"]))
        self.assertIn("before a restore", self.problems()[0]["cause"])
        self.assertIn("old cluster may have done", self.retry("pay"))
        self.assertEqual(self.did(), ["due"])
        self.assertEqual(self.node.executions("pay")[0]["scheduled_time"], rfc3339(START + 20))
        self.follow_advice()
        self.assertEqual((self.did(), self.problems()), (["running"], []))

    def test_a_restore_that_catches_up_runs_them(self):
        self.restore("--restore-catch-up")
        self.assertEqual((self.did(), self.problems()), (["due", "later", "running"], []))

    def test_retention_deletes_a_call_that_a_restore_has_held_only_after_a_dismissal(self):
        self.restore()
        for _ in range(12):
            self.call("other")
            self.node.clock.step(6)
        self.go_to(START + 10 * DAY_S, 3700)
        self.assertEqual(self.failed(), ["due", "running"])
        self.api("POST", f"problems/{self.problems()[0]['id']}/dismiss", {"comment": "paid"})
        self.go_to(START + 11 * DAY_S, 3700)
        self.assertNotIn("due", self.failed())

    def test_retention_keeps_failed_calls(self):
        self.node.create(name="pay", schedule="@manually", params=["user"], command=self.command("$CHRONOS_PARAM_USER"))
        self.fail_for("ann", "ben", "cleo")
        for key in "ann", "ben", "cleo", *"abcdefghijkl":
            self.call(key)
            self.node.clock.step(1)
        self.go_to(START + 10 * DAY_S, 3700)
        self.assertLess(len(self.node.executions("pay", status="failed")), 3)
        self.fail_for()
        self.did()
        self.follow_advice()
        self.assertEqual((self.did(), self.problems()), (["ann", "ben", "cleo"], []))


class CallsOfTheLastRelease(Calls):
    environment = {"CHRONOS_TEST_FEATURE_LEVEL": "9"}
    test_retention_keeps_failed_calls = test_retention_deletes_a_call_that_a_restore_has_held_only_after_a_dismissal = None


class Pauses(Case):
    DUE_S = instant("2035-01-01T02:00:00Z")

    def setUp(self):
        super().setUp()
        self.inbox = self.enterContext(Inbox())
        self.api("PUT", "notifiers/chat", self.inbox.notifier("chat", on=["missed", "recovered"]))

    def job(self, name, **fields):
        self.node.create(name=name, command=self.command(name), preflight=False, **fields)

    def pause(self, **fields):
        """Returns the jobs that the response names."""
        answer = self.api("POST", "pauses", {"from": rfc3339(self.DUE_S - 600), "until": rfc3339(self.DUE_S + 600), **fields})
        return sorted(one["message"].split()[0] for one in answer.get("warning_details", []) if one["code"] == "drops_rare_run")

    def pass_pause(self):
        """Returns the jobs that have a problem and an alert after it."""
        self.go_to(self.DUE_S, 300)
        self.assertEqual((self.problems(), self.inbox.events("chat")), ([], []))
        self.node.clock.step(400)
        names = sorted({one["job_name"] for one in self.problems()})
        self.assertEqual(sorted({job for job, event in self.inbox.events("chat") if event == "missed"}), names)
        return names

    def test_a_pause_of_all_jobs_leaves_a_problem_for_each_rare_one(self):
        self.enterContext(Fleet(self.node)).add("web-1")
        self.api("PUT", "calendars/first", {"days": ["01-01", "02-01"]})
        rare = {"monthly": {"schedule": "0 2 1 * *"}, "weekly": {"schedule": "0 2 * * MON", "each": [{"who": "a"}]},
                "only": {"schedule": "0 2 * * *", "only": ["first"]}, "last": {"schedule": "0 2 * * *", "end_at": rfc3339(self.DUE_S + 60)},
                "hosts": {"schedule": "0 2 1 * *", "placement": {"hosts": ["web-*"], "all": True}},
                "autonomous": {"schedule": "0 2 1 * *", "placement": {"hosts": ["web-1"]}, "autonomous": True}}
        others = {"daily": {"schedule": "0 2 * * *"}, "four-days": {"schedule": "0 2 * * MON,FRI"}, "named": {"schedule": "0 2 1 * *"},
                  "later": {"schedule": "0 3 1 2 *"}}
        for name, fields in (rare | others).items():
            self.job(name, **fields)
        self.job("step", depends_on=["weekly"])
        self.assertEqual((self.pause(jobs=["named"]), self.pause()), ([], sorted(rare)))
        self.assertEqual(self.pass_pause(), sorted(rare))
        self.follow_advice()
        self.assertEqual((self.did(), self.problems()), (sorted([*rare, "step"]), []))

    def test_a_pause_by_tag_that_covers_only_a_step(self):
        for name, schedule in ("monthly", "0 2 1 * *"), ("daily", "0 2 * * *"):
            self.job(name, schedule=schedule)
            self.job(f"{name}-step", depends_on=[name], tags={"needs": "db"})
            self.job(f"{name}-next", depends_on=[f"{name}-step"], tags={"needs": "db"})
            self.job(f"{name}-last", depends_on=[f"{name}-next"])
        self.assertEqual(self.pause(tags={"needs": "db"}), ["monthly-step"])
        self.assertEqual(self.pass_pause(), ["monthly-step"])
        self.did()
        self.follow_advice()
        self.assertEqual((self.did(), self.problems()), (["monthly-last", "monthly-next", "monthly-step"], []))

    def test_the_next_success_closes_the_problem(self):
        self.job("weekly", schedule="0 2 * * MON")
        self.pause()
        self.assertEqual(self.pass_pause(), ["weekly"])
        self.go_to(self.DUE_S + 7 * DAY_S)
        self.assertEqual(self.problems(), [])


class Applies(Case):
    def apply(self, *flags, **fields):
        """Returns whether the job is enabled afterwards."""
        (self.folder / "jobs.json").write_text(json.dumps([{"name": "job", "schedule": "@daily", "command": "false", **fields}]))
        self.say("job", "apply", "-f", str(self.folder / "jobs.json"), *flags)
        return self.api("GET", "jobs/job")["enabled"]

    def test_only_the_file_that_has_disabled_a_job_enables_it(self):
        for flags in (), ("--source", "git"):
            self.assertEqual([self.apply(*flags, enabled=False), self.apply(*flags)], [False, True])
            self.assertEqual([self.apply(*flags, enabled=False), self.apply(*flags, enabled=False, description="a"), self.apply(*flags)], [False, False, True])
            for path, method, body in ("/disable", "POST", None), ("", "PATCH", {"enabled": False, "description": "stopped"}):
                self.api(method, "jobs/job" + path, body)
                self.assertEqual([self.apply(*flags), self.apply(*flags, description="b"), self.apply(*flags, enabled=True)], [False] * 3)
                self.api("POST", "jobs/job/enable")
            self.say("job", "delete", "job")

    def test_a_file_takes_over_a_job_that_was_created_disabled(self):
        self.node.create(name="job", schedule="@daily", command="false", enabled=False)
        self.assertEqual([self.apply(), self.apply(enabled=False), self.apply()], [False, False, True])

    def test_a_person_disables_a_job_that_has_disabled_itself(self):
        self.apply(disable_on_failure=1)
        self.go_to(START + DAY_S)
        self.assertFalse(self.api("GET", "jobs/job")["enabled"])
        self.say("job", "disable", "job")
        self.assertFalse(self.apply(disable_on_failure=2))


class AppliesOfTheLastRelease(Case):
    environment = {"CHRONOS_TEST_FEATURE_LEVEL": "9"}
    apply = Applies.apply

    def test_only_a_job_that_was_created_disabled_is_enabled(self):
        self.assertEqual([self.apply(enabled=False), self.apply()], [False, True])
        self.api("POST", "jobs/job/disable")
        self.assertFalse(self.apply())


if __name__ == "__main__":
    unittest.main()
