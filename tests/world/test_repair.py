# ctest: tier=ci
"""The five rules of docs/guides/failures.md, where work_law/repairs.py does not reach."""
import unittest

from support.world import START, Fleet, Node, listens

from support.harness import rfc3339
from support.laws.inbox import Inbox
from support.world_cases.retry import ALL_HOSTS, REGION, RetryCase
from support.work_law.repairs import RETENTION

EACH_MINUTE = "* * * * *"
DAYS = ["2034-01-01", "2034-01-02", "2034-01-03", "2034-01-04"]
RANGE = {"from": "2034-01-01T00:00:00Z", "to": "2034-01-05T00:00:00Z"}


class Repair(RetryCase):
    def new_node(self):
        return Node(listens() + RETENTION)

    def until(self, seconds):
        self.node.clock.step(START + seconds - self.node.clock.now())

    def follow_advice(self):
        for problem in self.problems():
            self.say(*problem["command"].split()[1:])
            self.node.clock.step(1)

    def restore(self, file, at_s):
        self.node.stop()
        self.until(at_s)
        self.node.arguments = ["--restore-snapshot", str(file)]
        self.node.start()

    def snapshot(self):
        self.say("cluster", "snapshot", "-f", str(self.folder / "snapshot"))
        return self.folder / "snapshot"

    def test_a_changed_default_covers_only_equal_values(self):
        self.node.create(name="job", schedule="@manually", params=REGION, command=self.command("$CHRONOS_PARAM_REGION"))
        self.fail_for("eu", "us")
        self.trigger("job")
        self.trigger("job", params={"region": "us"})
        self.node.patch("/api/v1/jobs/job", {"params": {"region": {"default": "us"}}})
        self.trigger("job")
        self.fail_for()
        self.trigger("job")
        [problem] = self.problems()
        self.assertIn("region=eu", problem["subject"])
        self.did()
        self.follow_advice()
        self.assertEqual((self.did(), self.problems()), (["eu"], []))

    def test_nothing_to_do_closes_only_its_own_time(self):
        self.enterContext(Fleet(self.node)).add("web-1")
        for name, fields in (("node", {}), ("hosts", {"placement": ALL_HOSTS})):
            self.node.create(name=name, schedule="@manually", skip_exit_codes=[9], command=self.command("x") + " && exit 9", **fields)
            self.fail_for("x")
            self.trigger(name)
            self.fail_for()
            self.trigger(name)
            self.assertEqual(len(self.problems()), 1)
            self.follow_advice()
            self.assertEqual(self.problems(), [])

    def test_a_step_that_counts_lacks_a_skipped_due_time_but_no_skipped_trigger(self):
        self.node.create(name="export", schedule=EACH_MINUTE, end_at=rfc3339(START + 200), command="sleep 70")
        self.node.create(name="convert", depends_on=["export"], command="true")
        self.node.create(name="load", depends_on=["convert"], every_run_counts=True, command=self.command("$CHRONOS_SCHEDULED_TIME"))
        self.until(65)
        self.assertEqual(self.node.trigger("export")["status"], "skipped")
        self.until(260)
        self.assertEqual([(one["job_name"], one["count"]) for one in self.problems()], [("load", 1)])
        self.follow_advice()
        self.until(340)
        self.assertEqual(([time[14:16] for time in self.did()], self.problems()), (["36", "37", "38"], []))

    def test_a_step_that_counts_lacks_a_result_that_came_too_late(self):
        self.enterContext(Fleet(self.node)).add("web-1")
        self.node.create(name="export", schedule=EACH_MINUTE, end_at=rfc3339(START + 100), autonomous=True, placement={"hosts": ["web-1"]}, command="true")
        self.node.create(name="load", depends_on=["export"], every_run_counts=True, catchup_window="10s", command=self.command("$CHRONOS_SCHEDULED_TIME"))
        self.until(5)
        self.node.stop()
        self.until(200)
        self.node.start()
        self.trigger("load")
        self.until(300)
        self.did()
        self.assertEqual([(one["job_name"], one["count"]) for one in self.problems()], [("load", 1)])
        self.follow_advice()
        self.assertEqual(([time[14:16] for time in self.did()], self.problems()), (["36"], []))

    def test_a_missed_deadline_does_not_repeat_the_risk_of_later_rounds(self):
        inbox = self.enterContext(Inbox())
        self.node.request("PUT", "/api/v1/notifiers/chat", inbox.notifier("chat", on=["deadline_at_risk", "deadline_missed", "recovered"]))
        self.node.create(name="export", schedule="36-38 * * * *", deadline="4m", command="true")
        self.node.create(name="load", depends_on=["export"], command="true", approval={"role": "operator"})
        self.until(480)
        for run in self.node.executions("load"):
            self.assertEqual(self.node.post(f"/api/v1/executions/{run['id']}/approve").status // 100, 2)
        self.until(600)
        self.assertRegex(" ".join(notice.event for notice in inbox.accepted), r"^deadline_at_risk (deadline_missed )+recovered$")

    def test_a_failed_host_does_not_wait_for_a_slow_one(self):
        self.enterContext(Fleet(self.node)).add("web-1", "web-2")
        self.node.create(name="job", schedule="@manually", placement=ALL_HOSTS, command='[ "$CHRONOS_NODE_ID" = web-2 ] && sleep 20')
        self.node.trigger("job")
        for seconds in (6, 20):
            self.node.clock.step(seconds)
            self.assertEqual([(one["hosts"], one["cause"].partition(":")[0]) for one in self.problems()], [(["web-1"], "failed")])

    def test_an_older_round_does_not_replace_the_newer(self):
        self.node.create(name="build", schedule="@manually", concurrency="allow", command=self.command("build") + " || sleep 5")
        self.node.create(name="deploy", depends_on=["build"], concurrency="replace", command="sleep 10")
        self.fail_for("build")
        self.node.trigger("build")
        self.node.clock.step(1)
        self.fail_for()
        self.trigger("build")
        runs = sorted(self.node.executions("deploy"), key=lambda run: run["scheduled_time"])
        self.assertEqual([run["status"] for run in runs], ["skipped", "success"])

    def test_a_backfill_outlives_an_edit_and_a_restore_and_is_not_repeated(self):
        self.node.create(name="job", schedule="0 2 * * *", command="sleep 5; " + self.command("$CHRONOS_SCHEDULED_DATE"))
        self.node.post("/api/v1/jobs/job/backfill", RANGE)
        self.node.patch("/api/v1/jobs/job", {"schedule": "@manually"})
        self.until(2)
        self.restore(self.snapshot(), 40)
        self.did()
        self.assertCountEqual([one["kind"] for one in self.problems()], ["times", "backfill"])
        self.follow_advice()
        self.node.clock.step(100)
        self.assertEqual((self.did(), self.problems()), (DAYS, []))
        self.node.patch("/api/v1/jobs/job", {"schedule": "0 2 * * *"})
        self.assertEqual(self.node.post("/api/v1/jobs/job/backfill", RANGE).json["total"], 0)

    def test_a_backfill_of_other_values_leaves_nothing_out(self):
        self.node.create(name="job", schedule="0 2 * * *", params=REGION, command="true")
        for region, status in ("us", 202), ("asia", 202), ("eu", 202), ("asia", 200):
            self.assertEqual(self.node.post("/api/v1/jobs/job/backfill", {**RANGE, "params": {"region": region}}).status, status)
            self.node.clock.step(20)

    def test_a_backfill_fills_a_gap_between_deleted_successes(self):
        self.node.create(name="job", schedule=EACH_MINUTE, end_at=rfc3339(START + 400), command=self.command("x"))
        self.until(70)
        self.fail_for("x")
        self.until(130)
        self.fail_for()
        self.until(400)
        for days, minutes, code in (0, ["37"], "work_left_out"), (8, ["37"], "result_forgotten"):
            self.node.clock.set(START + 400 + days * 86400)
            plan = self.node.post("/api/v1/jobs/job/backfill?dry_run=true", {"from": rfc3339(START + 60), "to": rfc3339(START + 400)}).json
            self.assertEqual([time[14:16] for time in plan["slots"]], minutes)
            self.assertEqual([one["code"] for one in plan["warning_details"]], [code])

    def test_a_value_that_the_job_now_refuses_needs_a_correction(self):
        self.node.create(name="job", schedule="@manually", params=REGION, command=self.command("$CHRONOS_PARAM_REGION"))
        self.fail_for("us")
        self.trigger("job", params={"region": "us"})
        self.node.patch("/api/v1/jobs/job", {"params": {"region": {"choices": ["eu", "usa"]}}})
        self.assertIn("must be one of eu, usa", self.problems()[0]["retry_refusal"])
        self.say("retry", "job", code=1)
        self.retry("job", "-p", "region=usa", "--comment", "renamed")
        self.assertEqual((self.did(), self.problems()), (["us", "usa"], []))

    def test_a_new_schedule_keeps_the_times_of_a_stopped_job(self):
        jobs = {"both": {"enabled": True}, "apart": {}, "plain": {"enabled": True}}
        self.fail_for(*jobs)
        for name in jobs:
            self.node.create(name=name, schedule=EACH_MINUTE, every_run_counts=name != "plain", disable_on_failure=1, command=self.command(name))
        self.until(241)
        self.fail_for()
        self.did()
        for name, fields in jobs.items():
            self.assertEqual(self.node.patch(f"/api/v1/jobs/{name}", {"schedule": "@daily", **fields}).status, 200)
        self.node.post("/api/v1/jobs/apart/enable")
        self.follow_advice()
        self.assertEqual((self.did(), self.problems()), (["apart"] * 4 + ["both"] * 4 + ["plain"], []))

    def test_a_new_schedule_after_a_long_stop(self):
        self.node.create(name="job", schedule=EACH_MINUTE, every_run_counts=True, disable_on_failure=1, command="false")
        self.until(61)
        self.node.clock.set(START + 30 * 86400)
        self.assertEqual(self.node.patch("/api/v1/jobs/job", {"schedule": "@daily", "enabled": True}).status, 200)
        self.assertGreater(self.problems()[0]["due_times"][1]["count"], 10000)

    def test_a_step_below_a_stopped_job_misses_each_deadline(self):
        inbox = self.enterContext(Inbox())
        self.node.request("PUT", "/api/v1/notifiers/pager", inbox.notifier("pager", on=["deadline_missed"], repeat=True))
        self.node.create(name="dump", schedule=EACH_MINUTE, disable_on_failure=1, command="false")
        self.node.create(name="report", depends_on=["dump"], deadline="10s", command="true")
        self.until(200)
        self.assertEqual(inbox.events("pager"), [("report", "deadline_missed")] * 3)

    def test_a_cancel_and_a_deletion_list_their_work(self):
        self.node.create(name="job", schedule="0 2 * * *", concurrency="queue_all", command="sleep 20")
        self.node.create(name="load", depends_on=["job"], command="true")
        _, waiting, last = (self.node.trigger("job")["id"] for _ in range(3))
        self.node.post("/api/v1/jobs/job/backfill", RANGE)
        self.assertRegex(self.say("round", "cancel", last), r"job +cancelled.*\n.*load ")
        self.assertRegex(self.say("job", "delete", "load", "job"), rf"cancels its unfinished run {waiting}\n.*backfill_\w+ leaves 4 due times")
        self.assertEqual(self.node.execution(waiting)["status"], "cancelled")

    def test_one_due_time_is_dismissed_alone(self):
        self.node.create(name="job", schedule=EACH_MINUTE, every_run_counts=True, disable_on_failure=1, command=self.command("x"))
        self.fail_for("x")
        self.until(370)
        self.fail_for()
        self.node.post("/api/v1/jobs/job/enable")
        self.node.clock.step(1)
        [problem] = self.problems()
        self.assertEqual([one["count"] for one in problem["due_times"]], [1, 3])
        self.assertIn(f"chronosctl retry {problem['id']}", self.say("job", "trigger", "job"))
        answers = [self.node.post(f"/api/v1/problems/{problem['id']}/dismiss", {"comment": "no orders", "scheduled_time": rfc3339(START + at_s)})
                   for at_s in (60, 180, 180, 181)]
        self.assertEqual([answer.status for answer in answers], [200, 200, 404, 404])
        self.did()
        self.follow_advice()
        self.assertEqual((len(self.did()), self.problems()), (2, []))

    def test_a_job_deletes_itself_only_after_its_work(self):
        self.node.create(name="job", schedule=f"@at {rfc3339(START + 5)}", after_last="delete", command=self.command("x"))
        self.fail_for("x")
        self.until(10)
        self.fail_for()
        self.follow_advice()
        self.assertEqual((self.did(), self.node.get("/api/v1/jobs/job").status), (["x", "x"], 404))

    def test_a_restore_is_told_once_and_uses_the_results_of_hosts(self):
        inbox = self.enterContext(Inbox())
        self.node.request("PUT", "/api/v1/notifiers/chat", inbox.notifier("chat"))
        self.enterContext(Fleet(self.node)).add("web-1")
        self.node.create(name="job", schedule=EACH_MINUTE, every_run_counts=True, placement={"hosts": ["web-1"]},
                         command=self.command("$CHRONOS_SCHEDULED_TIME"))
        file = self.snapshot()
        self.until(125)
        self.restore(file, 185)
        self.until(230)
        self.assertEqual([notice.event for notice in inbox.accepted], ["held"])
        self.follow_advice()
        self.until(238)
        self.assertEqual(([time[14:16] for time in self.did()], self.problems()), (["36", "37", "38"], []))
        self.assertIn(("job", "recovered"), inbox.events("chat"))


if __name__ == "__main__":
    unittest.main()
