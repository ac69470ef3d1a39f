# ctest: tier=ci
"""Joins, blocked jobs and owed messages together with outages, disabled parents and edits."""
import unittest

from support.world import StageCase

from support.harness import instant
from support.laws.clock import HOUR_S, MONDAY, TUESDAY, at


class JoinTest(StageCase):
    def times_of_parents(self, name):
        runs = {run["id"]: instant(run["scheduled_time"]) for parent in "ab" for run in self.stage.runs_of(parent)}
        return [sorted(runs[parent] for parent in run["parents"]) for run in self.stage.runs_of(name) if run["status"] == "success"]

    def catch_up(self, slow):
        self.api("PUT", "/teams/other", {})  # within one team, the late commands would wait for each other
        self.job("a", schedule="0 * * * *", missed_run_policy="execute_all")
        self.job("b", schedule="10 * * * *", missed_run_policy="execute_all", tags={"team": "other"})
        self.job("join", "a", "b")
        self.commands.hold(slow)
        self.stage.kill_all()
        self.stage.clock.move_to(at(MONDAY, 4, 35))
        self.stage.start_all()
        self.stage.quiet()
        self.release(slow)
        self.go_to(at(MONDAY, 5))
        self.go_to(at(MONDAY, 5, 10))
        self.assertEqual(self.times_of_parents("join"), [[at(MONDAY, hour), at(MONDAY, hour, 10)] for hour in range(1, 6)])

    def test_the_first_parent_catches_up_slowly(self):
        self.catch_up("a")

    def test_the_second_parent_catches_up_slowly(self):
        self.catch_up("b")

    def test_a_disabled_parent_skips_the_join(self):
        self.job("a", schedule="0 2 * * *")
        self.job("b", schedule="30 2 * * *")
        self.job("join", "a", "b")
        self.assertEqual(self.api("POST", "/jobs/b/disable")["warnings"], ["other jobs depend on this one, and stop with it"])
        self.go_to(at(MONDAY, 2))
        self.expect("join", "ok")
        self.go_to(at(TUESDAY, 2))
        self.assertIn("its parent b was disabled", self.newest("join")["error"])
        self.expect("join", "ok")
        self.api("POST", "/jobs/b/enable")
        self.go_to(at(TUESDAY, 2, 30))
        self.assert_parents("join", self.newest("a"), self.newest("b"))
        self.expect("join", "ok")

    def test_a_parent_that_also_runs_after_a_failure_of_the_other(self):
        self.job("a", schedule="0 2 * * *")
        self.job("b", {"job": "a", "on": "failed"}, schedule="30 2 * * *", start_when="either")
        self.job("join", "a", "b")
        self.go_to(at(MONDAY, 2))
        self.go_to(at(MONDAY, 2, 30))
        self.assertEqual(self.started(), ["a", "b", "join"])


class JoinWithValuesTest(JoinTest):
    """The same, for parents that have a parameter."""

    def job(self, name, *parents, **fields):
        return super().job(name, *parents, **fields, **({"params": {"region": "eu"}} if name != "join" else {}))


class BlockedTest(StageCase):
    def test_a_notifier_chooses_blocked_jobs(self):
        self.api("PUT", "/notifiers/chat", self.inbox.notifier("chat") | {"on": ["blocked", "recovered"], "tags": {"team": "b"}})
        self.job("a")
        self.job("b", "a", tags={"team": "b"})
        self.fail_once("a")
        self.eventually(lambda: self.inbox.events("chat"), [("b", "blocked")])
        self.trigger("a")
        self.eventually(lambda: self.inbox.events("chat"), [("b", "blocked"), ("b", "recovered")])

    def test_a_job_without_parents_is_not_blocked(self):
        self.job("a")
        self.job("b", "a")
        self.fail_once("a")
        self.assertIn("skipped, because its parent a failed", self.stage.ctl("job", "explain", "b").stdout)
        self.then("PATCH", "/jobs/b", {"depends_on": None, "schedule": "@manually"})
        self.expect("b", "ok")

    def test_a_round_that_does_not_need_the_job_ends_the_block(self):
        self.job("a", schedule="0 2 * * *")
        self.job("b", "a")
        self.job("repair", "a", {"job": "b", "on": "failed"})
        self.commands.set_fault("a")
        self.go_to(at(MONDAY, 2))
        self.expect("repair", "blocked")
        self.commands.set_fault("a", None)
        self.go_to(at(TUESDAY, 2))
        self.expect("repair", "ok")

    def test_disabling_acknowledges_the_last_failure(self):
        self.job("a", schedule="0 2 * * *", max_runs=1)
        self.commands.set_fault("a")
        self.go_to(at(MONDAY, 2))
        self.expect("a", "failing")
        self.assertEqual(self.api("POST", "/jobs/a/disable")["disabled_reason"], "user")
        self.expect("a", "disabled")

    def test_fields_that_need_a_schedule_get_a_warning(self):
        self.job("a")
        self.assertEqual(self.job("b", "a", max_runs=2, jitter="1m")["warnings"],
                         [f"{field}: has no effect, because the job has no schedule" for field in ("max_runs", "jitter")])


class OwedTest(StageCase):
    def setUp(self):
        super().setUp()
        self.api("PUT", "/notifiers/chat", self.inbox.notifier("chat"))
        self.job("a")
        self.inbox.refuses = lambda notice: True
        self.fail_once("a")
        self.eventually(lambda: self.stage.get("/notifiers/chat")["health"]["state"], "failing")
        self.inbox.refuses = lambda notice: False

    def test_the_next_try_comes_after_an_hour(self):  # ALERT_RETRY_MS
        self.stage.let_retries_come()
        self.eventually(lambda: self.inbox.events("chat"), [("a", "failed")])
        given_up, sent = sorted(self.stage.get("/notifiers/chat/executions")["executions"], key=lambda run: run["id"])
        self.assertGreaterEqual(instant(sent["scheduled_time"]) - instant(given_up["completed_at"]), HOUR_S - 1)

    def test_a_test_message_that_arrives_brings_it_at_once(self):
        self.api("POST", "/notifiers/chat/test")
        self.eventually(lambda: self.inbox.events("chat"), [("sample", "failed"), ("a", "failed")])
        given_up, _, sent = sorted(self.stage.get("/notifiers/chat/executions")["executions"], key=lambda run: run["id"])
        self.assertLess(instant(sent["scheduled_time"]) - instant(given_up["completed_at"]), HOUR_S - 1)


if __name__ == "__main__":
    unittest.main()
