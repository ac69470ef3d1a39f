# ctest: tier=ci
"""Problems between features. The work law has found each of these cases."""
import unittest

from support.world import START, Fleet, Node, listens

from support.harness import TestCase, instant, rfc3339
from support.laws.inbox import Inbox

EACH_MINUTE = "* * * * *"
REGION = {"region": {"default": "eu"}}


class Mixed(TestCase):
    def setUp(self):
        self.inbox = self.enterContext(Inbox())
        self.node = self.enterContext(Node(listens()))
        self.node.put("/api/v1/notifiers/chat", self.inbox.notifier("chat"))

    def until(self, seconds):
        self.node.clock.step(START + seconds - self.node.clock.now())

    def problems(self):
        return [problem for problem in self.node.get("/api/v1/problems").json["problems"] if problem["kind"] in ("work", "times")]

    def dismiss(self, problem):
        self.assertEqual(self.node.post(f"/api/v1/problems/{problem['id']}/dismiss", {"comment": "not needed"}).status, 200)

    def hosts(self, *names):
        fleet = self.enterContext(Fleet(self.node))
        fleet.add(*names)
        return fleet

    def due_runs(self, job):
        return [run["status"] for run in reversed(self.node.executions(job)) if run["trigger"] == "schedule"]

    def test_a_dismissal_counts_the_problems_that_the_list_has(self):
        sets = {"each": [{"n": str(n)} for n in range(40)], "params": {"n": {"default": "none"}}, "concurrency": "allow", "max_concurrent": 40}
        self.node.create(name="job", schedule=EACH_MINUTE, command="false", retry_policy={"max_attempts": 1}, every_run_counts=True, **sets)
        self.until(65)

        def dismiss_one():
            path = "/api/v1/problems?job=job&limit=1"
            problem, = self.node.get(path).json["problems"]
            remaining = self.node.post(f"/api/v1/problems/{problem['id']}/dismiss", {"comment": "known"}).json["remaining"]
            self.assertEqual(remaining, self.node.get(path).json["total"])
            return remaining

        self.assertEqual([dismiss_one(), dismiss_one()], [39, 38])
        self.node.post("/api/v1/pauses", {"jobs": ["job"]})
        self.until(125)  # the two sets get problems that wait for the end of the pause
        self.assertEqual(dismiss_one(), 37)

    def test_a_problem_from_a_pause_is_told_although_the_alert_is_open(self):
        self.node.create(name="job", schedule="@manually", command="false", params=REGION)
        self.node.trigger("job")
        self.until(5)
        pause = self.node.post("/api/v1/pauses", {"jobs": ["job"]}).json["id"]
        self.node.trigger("job", params={"region": "us"})
        self.until(10)
        self.node.delete(f"/api/v1/pauses/{pause}")
        self.until(15)
        self.assertEqual([(notice.event, notice.details.get("about")) for notice in self.inbox.accepted], [("failed", None), ("failed", "region=us")])

    def test_a_step_that_was_blocked_and_then_fails_is_told_beside_its_other_problem(self):
        fault = self.node.work / "fault"
        self.node.create(name="first", schedule=EACH_MINUTE, command=f"[ ! -e {fault} ]", params=REGION)
        self.node.create(name="step", depends_on=["first"], command="false")
        self.node.trigger("first", params={"region": "us"})
        self.until(5)
        fault.touch()
        self.until(65)
        fault.unlink()
        self.until(125)
        self.assertEqual([event for job, event in self.inbox.events("chat") if job == "step"], ["failed", "failed"])

    def test_the_dismissal_of_a_backfill_leaves_the_other_blocked_times(self):
        fault = self.node.work / "fault"
        fault.touch()
        self.node.create(name="first", schedule=EACH_MINUTE, command=f"[ ! -e {fault} ]")
        self.node.create(name="step", depends_on=["first"], command="true", every_run_counts=True)
        self.node.post("/api/v1/jobs/first/backfill", {"from": rfc3339(START - 600), "to": rfc3339(START - 600)})
        self.until(65)
        fault.unlink()
        self.until(125)
        backfill, step = self.problems()
        self.dismiss(backfill)
        self.assertEqual([(problem["id"], problem["job_name"], problem["health"]) for problem in self.problems()], [(step["id"], "step", "blocked")])

    def test_a_dismissal_spares_the_failure_in_a_run_that_is_still_open(self):
        fleet = self.hosts("web-1", "web-2")
        fleet.job("job")
        fleet.fail("job", "web-1", "web-2")
        fleet.run("job")
        fleet.agents["web-2"].stop()
        self.until(10)
        self.node.trigger("job")
        self.until(12)  # the problem does not show this failure yet
        self.dismiss(*self.problems())
        fleet.agents["web-2"].start()
        self.until(25)
        self.assertEqual([problem["hosts"] for problem in self.problems()], [["web-1", "web-2"]])

    def test_times_that_all_hosts_missed_do_not_look_like_those_of_one(self):
        fleet = self.hosts("web-1", "web-2")
        fleet.job("job", schedule=EACH_MINUTE, missed_run_policy="ignore")
        fleet.fail("job", "web-2")
        self.until(65)
        self.node.stop()
        self.until(150)
        self.node.start()
        self.until(155)
        self.assertEqual([(problem["hosts"], instant(problem["scheduled_time"])) for problem in self.problems()], [([], START + 120)])

    def test_every_run_counts_drops_no_time_beside_one_that_only_waits(self):
        self.node.create(name="job", schedule=EACH_MINUTE, command='[ "$CHRONOS_PARAM_REGION" = eu ] || sleep 150', params=REGION, every_run_counts=True)
        self.node.trigger("job", params={"region": "us"})
        self.until(160)
        self.assertEqual(self.due_runs("job"), ["success", "success"])

    def test_an_agent_lets_a_due_time_wait_for_a_trigger_with_other_values(self):
        self.hosts("web-1").job("job", schedule=EACH_MINUTE, command='[ "$CHRONOS_PARAM_REGION" = eu ] || sleep 90', params=REGION, autonomous=True)
        self.until(10)
        self.node.trigger("job", params={"region": "us"})
        self.until(110)
        self.assertEqual(self.due_runs("job"), ["success"])

    def outage(self, from_s, until_s):
        self.until(from_s)
        self.node.stop()
        self.until(until_s)
        self.node.start()

    def test_a_step_that_counts_each_time_lacks_all_times_that_its_parent_missed(self):
        self.node.create(name="first", schedule=EACH_MINUTE, command="true")
        self.node.create(name="step", depends_on=["first"], command="true", every_run_counts=True)
        self.outage(5, 290)
        self.until(305)
        [problem] = self.problems()
        self.assertEqual((problem["job_name"], problem["count"], instant(problem["since"])), ("step", 3, START + 60))
        answer = self.node.post(f"/api/v1/problems/{problem['id']}/retry", {"force": True})
        self.assertEqual(len(answer.json["rounds"]), 3)
        self.until(315)
        self.assertEqual(self.problems(), [])

    def test_the_dismissal_of_missed_times_includes_the_step_that_counts_each(self):
        self.node.create(name="first", schedule=EACH_MINUTE, command="true", missed_run_policy="ignore")
        self.node.create(name="step", depends_on=["first"], command="true", every_run_counts=True)
        self.outage(5, 230)
        self.until(235)
        self.dismiss(*self.problems())
        self.assertEqual(self.problems(), [])

    def test_a_step_that_counts_each_time_follows_the_whole_backlog_of_an_autonomous_job(self):
        self.hosts("web-1").job("first", schedule=EACH_MINUTE, autonomous=True)
        self.node.create(name="middle", depends_on=["first"], command="true", concurrency="queue_all")
        self.node.create(name="step", depends_on=["middle"], command="true", every_run_counts=True)
        self.outage(5, 60 * 60 + 30)
        self.until(62 * 60 + 5)
        self.assertEqual(sorted(instant(run["scheduled_time"]) - START for run in self.node.executions("step", status="success")), list(range(60, 63 * 60, 60)))
        self.assertEqual(self.problems(), [])

    def test_that_step_lacks_the_times_beyond_the_newest_500(self):
        fleet = self.hosts("web-1")
        fleet.job("first", schedule=EACH_MINUTE, autonomous=True)
        self.node.create(name="step", depends_on=["first"], command="true", every_run_counts=True)
        self.until(5)
        fleet.agents["web-1"].stop()
        self.node.stop()
        self.node.clock.set(START + 504 * 60 + 30)
        self.node.start()
        self.node.clock.step(1)
        [problem] = self.node.get("/api/v1/problems?job=step").json["problems"]
        self.assertEqual((problem["count"], instant(problem["since"]), "retry_refusal" in problem), (4, START + 60, True))
        self.assertIn("has not reported", problem["retry_refusal"])

    def fail_on_one_host_after_an_outage(self):
        """The missed time is a problem of the whole job, so the trigger gets one of its own."""
        fleet = self.hosts("web-1", "web-2")
        fleet.job("job", schedule=EACH_MINUTE, missed_run_policy="ignore")
        self.outage(5, 150)
        fleet.fail("job", "web-2")
        self.until(160)
        run = self.node.trigger("job", hosts=["web-2"])["id"]
        self.until(165)
        self.assertEqual(len(self.problems()), 2)
        return fleet, lambda: run in [problem["execution"] for problem in self.problems()]

    def test_a_success_that_leaves_out_a_host_does_not_cover_a_trigger_there(self):
        fleet, is_listed = self.fail_on_one_host_after_an_outage()
        self.node.patch("/api/v1/hosts/web-2", {"draining": True})
        self.until(185)
        self.assertEqual((self.due_runs("job"), is_listed()), (["success"], True))
        self.node.delete("/api/v1/hosts/web-2")
        self.assertEqual(self.problems(), [])

    def test_a_success_on_that_host_covers_it_although_another_one_fails(self):
        fleet, is_listed = self.fail_on_one_host_after_an_outage()
        fleet.fail("job", "web-1")
        self.until(185)
        self.assertEqual((self.due_runs("job"), is_listed()), (["failed"], False))

    def test_a_repair_that_fails_blocks_the_steps_that_a_cancel_had_skipped(self):
        self.node.create(name="first", schedule="@manually", command="sleep 5; false")
        self.node.create(name="middle", depends_on=["first"], command="true")
        self.node.create(name="last", depends_on=["middle"], command="true")
        self.node.post(f"/api/v1/executions/{self.node.trigger('first')['id']}/cancel")
        self.until(10)
        self.assertEqual(self.problems(), [])
        self.node.trigger("first")
        self.until(20)
        self.assertEqual([problem["blocks"] for problem in self.problems()], [["middle", "last"]])

    def test_the_backlog_of_one_host_does_not_cover_runs_that_hang_on_another(self):
        self.hosts("web-1", "web-2").job("job", schedule=EACH_MINUTE, command='[ "$CHRONOS_NODE_ID" = web-2 ] || sleep 100', concurrency="replace", autonomous=True)
        self.until(4 * 60 + 5)
        [problem] = self.problems()
        self.outage(4 * 60 + 6, 7 * 60 + 15)
        self.until(8 * 60 + 5)
        self.assertEqual([one["id"] for one in self.problems()], [problem["id"]])

    def test_a_late_success_on_one_host_does_not_reopen_the_dismissed_miss_of_another(self):
        fleet = self.hosts("web-1", "web-2")
        fleet.job("job", command="sleep 10", every_run_counts=True, rollout={"wait_for_absent": "0s"})
        fleet.agents["web-1"].stop()
        fleet.await_status("web-1", "lost")
        run = self.node.trigger("job")["id"]
        self.node.clock.step(1)
        fleet.agents["web-2"].stop()
        self.assertEqual(self.node.ended(run)["status"], "failed")
        self.dismiss(*self.problems())
        fleet.agents["web-2"].start()
        self.node.clock.step(10)
        self.assertEqual((self.node.ended(run)["status"], self.problems()), ("success", []))

    def test_a_host_that_returns_does_not_reopen_its_dismissed_times(self):
        fleet = self.hosts("web-1", "web-2")
        fleet.job("job", schedule=EACH_MINUTE, autonomous=True)
        fleet.fail("job", "web-1")
        self.until(5)
        fleet.agents["web-2"].stop()
        self.until(185)
        self.node.patch("/api/v1/hosts/web-2", {"draining": True})
        self.until(195)
        [problem] = self.problems()
        self.assertEqual((problem["hosts"], instant(problem["scheduled_time"])), (["web-1", "web-2"], START + 180))
        self.dismiss(problem)
        self.until(220)
        fleet.agents["web-2"].start()
        self.until(235)
        self.assertEqual((self.problems(), [event for job, event in self.inbox.events("chat") if job == "job"][-1]), ([], "recovered"))

    def test_a_time_that_it_misses_after_the_dismissal_is_a_new_problem(self):
        fleet = self.hosts("web-1", "web-2")
        fleet.job("job", schedule=EACH_MINUTE, autonomous=True, missed_run_policy="ignore")
        self.until(5)
        fleet.agents["web-2"].stop()
        self.until(195)
        self.dismiss(*self.problems())
        self.until(280)
        fleet.agents["web-2"].start()
        self.until(295)
        self.assertEqual([(problem["hosts"], instant(problem["since"]), instant(problem["scheduled_time"]), problem["count"]) for problem in self.problems()],
                         [(["web-2"], START + 120, START + 240, 3)])  # the dismissed problem had only the first time

    def test_the_backlog_of_a_host_brings_back_no_dismissed_failure_of_another(self):
        fleet = self.hosts("web-1", "web-2")
        fleet.job("job", schedule=EACH_MINUTE, autonomous=True, missed_run_policy="ignore")
        fleet.fail("job", "web-1")
        self.until(5)
        fleet.agents["web-2"].stop()
        self.until(195)
        self.dismiss(*self.problems())
        self.until(340)
        fleet.agents["web-2"].start()
        self.until(355)
        self.assertEqual([(instant(problem["since"]), problem["cause"].partition(":")[0]) for problem in self.problems()], [(START + 120, "failed 2 times in a row")])

    def test_a_late_failure_of_a_host_that_has_left_the_job_is_no_problem(self):
        fleet = self.hosts("web-1", "web-2")
        self.node.create(name="job", schedule="@manually", command="sleep 5; false", placement={"hosts": ["web-*"], "all": True})
        run = self.node.trigger("job")["id"]
        self.node.clock.step(1)
        fleet.agents["web-2"].stop()
        self.node.ended(run)
        self.node.patch("/api/v1/jobs/job", {"placement": {"hosts": ["web-1"], "all": True}})
        fleet.agents["web-2"].start()
        self.node.clock.step(10)
        self.assertEqual([problem["hosts"] for problem in self.problems()], [["web-1"]])

    def test_the_problem_of_a_narrowed_trigger_says_so(self):
        fleet = self.hosts("web-1", "web-2")
        fleet.job("job", schedule="36 0 * * *", missed_run_policy="ignore")
        fleet.fail("job", "web-1")
        self.outage(5, 150)
        self.node.trigger("job", hosts=["web-1"])
        self.until(160)
        self.assertEqual(sorted(problem["subject"].partition("UTC")[2] for problem in self.problems()), [")", ", chosen hosts)"])

    def test_hosts_cover_a_time_that_all_missed_one_by_one(self):
        fleet = self.hosts("web-1", "web-2")
        fleet.job("job", schedule=EACH_MINUTE, missed_run_policy="ignore")
        fleet.fail("job", "web-1")
        self.outage(5, 90)
        self.until(125)
        fleet.fail("job")
        self.node.trigger("job", hosts=["web-2"])
        self.until(130)
        self.assertEqual([instant(problem["since"]) for problem in self.problems()], [START + 60])
        self.node.trigger("job", hosts=["web-1"])
        self.until(135)
        self.assertEqual(self.problems(), [])

    def test_a_resume_does_not_run_a_paused_step_before_its_parent(self):
        self.node.create(name="first", schedule="@manually", command="sleep 5; false")
        self.node.create(name="step", depends_on=["first"], command="true")
        self.node.post("/api/v1/pauses", {"jobs": ["step"]})
        self.until(1)
        run = self.node.trigger("first")["id"]
        self.until(10)
        self.node.trigger("first")
        self.assertEqual(self.node.post(f"/api/v1/rounds/{run}/resume", {}).status, 409)
        self.assertEqual(self.node.executions("step", status="success"), [])

    def test_a_success_covers_the_failure_of_a_host_that_was_removed_during_a_run_with_values(self):
        self.hosts("web-1", "web-2").job("job", command="sleep 10", params=REGION)
        self.node.trigger("job", params={"region": "us"})
        self.until(5)
        self.node.delete("/api/v1/hosts/web-2")
        self.until(20)
        self.node.trigger("job", params={"region": "us"})
        self.until(40)
        self.assertEqual(self.problems(), [])

    def test_a_second_backfill_does_not_cover_the_failure_of_a_drained_host(self):
        fleet = self.hosts("web-1", "web-2")
        fleet.job("job", schedule="@daily")
        fleet.fail("job", "web-2")
        for is_drained in (False, True):
            self.node.patch("/api/v1/hosts/web-2", {"draining": is_drained})
            self.node.post("/api/v1/jobs/job/backfill", {"from": rfc3339(START - 3600), "to": rfc3339(START)})
            self.node.clock.step(5)
        self.assertEqual(([run["status"] for run in self.node.executions("job")], len(self.problems())), (["success", "failed"], 1))

    def test_a_problem_of_single_times_does_not_hide_a_step_that_lacks_a_later_time(self):
        self.node.create(name="first", schedule=EACH_MINUTE, command="false", every_run_counts=True)
        self.node.create(name="step", depends_on=["first"], command="true", every_run_counts=False)
        self.until(125)
        self.node.patch("/api/v1/jobs/first", {"command": "true"})
        self.node.post("/api/v1/pauses", {"jobs": ["step"]})
        self.until(126)
        self.node.post(f"/api/v1/rounds/{self.node.executions('first')[0]['id']}/retry", {})
        self.until(130)
        self.assertEqual(sorted(problem["job_name"] for problem in self.problems()), ["first", "step"])

    def test_the_retry_of_a_missed_time_leaves_it_open_for_a_drained_host(self):
        self.hosts("web-1", "web-2").job("job", schedule=EACH_MINUTE, missed_run_policy="ignore", every_run_counts=True)
        self.outage(5, 90)
        self.until(100)
        for is_drained, causes in ((True, ["1 of 2 hosts missed the run: web-2"]), (False, [])):
            self.node.patch("/api/v1/hosts/web-2", {"draining": is_drained})
            plan = self.node.post("/api/v1/jobs/job/retry", {}).json["plan"]
            self.node.ended(self.node.executions("job")[0]["id"])  # the agents may still have to reconnect
            self.assertEqual([problem["cause"] for problem in self.problems()], causes)
            self.assertEqual(self.node.post("/api/v1/jobs/job/retry", {}).status, 409)
        self.assertRegex(plan[0], "runs on 1 host: web-2$")

    def test_a_drain_does_not_excuse_a_time_that_the_host_has_missed_before(self):
        fleet = self.hosts("web-1", "web-2")
        fleet.job("job", schedule=EACH_MINUTE, command="sleep 70", every_run_counts=True, concurrency="forbid")
        self.until(135)
        self.node.patch("/api/v1/jobs/job", {"command": "true"})
        self.until(190)
        for is_drained, commands in ((True, ["chronosctl host drain web-2 --undo"]), (False, [])):
            self.node.patch("/api/v1/hosts/web-2", {"draining": is_drained})
            answer = self.node.post("/api/v1/jobs/job/retry", {}).json
            self.node.clock.step(5)
            self.assertEqual([problem["command"] for problem in self.problems()], commands)
        self.assertRegex(answer["plan"][0], "runs on 1 host: web-2$")

    def test_a_later_success_covers_a_missed_time_only_for_the_hosts_that_it_had(self):
        self.hosts("web-1", "web-2", "web-3").job("job", schedule=EACH_MINUTE, missed_run_policy="ignore")
        self.node.patch("/api/v1/hosts/web-3", {"draining": True})  # before that time, so it lacks nothing
        self.outage(5, 90)
        self.until(100)
        self.node.patch("/api/v1/hosts/web-2", {"draining": True})
        self.until(190)
        self.assertEqual([(problem["hosts"], problem["cause"]) for problem in self.problems()], [(["web-2"], "1 due time had no run: drained hosts still lack it")])
        self.assertEqual(self.node.post("/api/v1/jobs/job/retry", {}).status, 409)
        self.node.patch("/api/v1/hosts/web-2", {"draining": False})
        self.assertRegex(self.node.post("/api/v1/jobs/job/retry", {"force": True}).json["plan"][0], "runs on 1 host: web-2$")
        self.until(200)
        self.assertEqual((self.problems(), [notice.event for notice in self.inbox.accepted]), ([], ["missed", "recovered"]))

    def test_a_drained_host_that_is_replaced_has_missed_nothing(self):
        fleet = self.hosts("web-1", "web-2")
        fleet.job("job", schedule=EACH_MINUTE, autonomous=True)
        self.node.patch("/api/v1/hosts/web-2", {"draining": True})
        self.until(70)
        self.node.post("/api/v1/pauses", {"jobs": ["job"]})
        self.until(130)
        word = self.node.post("/api/v1/hosts/web-2/replace", {}).json["token"]
        self.until(131)
        fleet.agents["web-2"].join(word).await_link()
        self.until(150)
        self.assertEqual(self.problems(), [])

    def test_a_backlog_counts_each_time_since_the_newest_success(self):
        fleet = self.hosts("web-1", "web-2")
        fleet.job("job", schedule=EACH_MINUTE, autonomous=True)
        self.until(5)
        self.node.stop()
        self.until(2 * 60 + 5)
        fleet.fail("job", "web-1", "web-2")
        self.until(7 * 60 + 5)
        self.node.start()
        self.until(7 * 60 + 55)
        self.assertEqual([(problem["count"], instant(problem["since"])) for problem in self.problems()], [(5, START + 3 * 60)])
        self.assertIn("5 times in a row", self.problems()[0]["cause"])

    def test_a_due_time_is_not_dropped_beside_a_trigger_of_its_set_for_other_hosts(self):
        self.hosts("web-1", "web-2").job("job", schedule=EACH_MINUTE, command='[ "$CHRONOS_PARAM_REGION" = eu ] || sleep 70', concurrency="replace",
                                         each=[{"region": "eu"}], max_concurrent=1)
        self.node.trigger("job", params={"region": "us"})
        self.until(5)
        self.node.trigger("job", hosts=["web-1"])
        self.until(80)
        self.assertEqual(self.due_runs("job"), ["success"])

    def test_a_problem_of_failures_gets_the_times_that_its_agents_miss_later(self):
        fleet = self.hosts("web-1", "web-2")
        fleet.job("job", schedule=EACH_MINUTE, autonomous=True, catchup_window="10s")
        fleet.fail("job", "web-1")
        self.until(65)
        for agent in fleet.agents.values():
            agent.stop()
        self.outage(66, 210)
        for agent in fleet.agents.values():
            agent.start()
        self.until(230)
        self.assertEqual([instant(problem["scheduled_time"]) - START for problem in self.problems()], [180])

    def backfill(self, job, first_s=-2100, last_s=-2100, **body):
        """By default of midnight."""
        return self.node.post(f"/api/v1/jobs/{job}/backfill", {"from": rfc3339(START + first_s), "to": rfc3339(START + last_s), **body}).json

    def test_a_backfill_leaves_out_what_an_active_one_will_run(self):
        sets = {"each": [{"region": "eu"}, {"region": "us"}]}
        for job, fields, first, runs in (("plain", {}, {}, 4), ("other", {}, {"region": "us"}, 7), ("sets", sets, {"region": "us"}, 8)):
            self.node.create(name=job, schedule="@daily", command="sleep 5", params=REGION, **fields)
            self.backfill(job, -3 * 86400, **({"params": first} if first else {}))
            answer = self.backfill(job, -4 * 86400)
            self.node.clock.step(60)
            self.assertEqual((len(self.node.executions(job)), "active backfill" in str(answer.get("warnings"))), (runs, job != "other"), job)

    def assert_only_the_step_is_left(self):
        self.node.clock.step(5)
        [problem] = self.problems()
        self.assertEqual((problem["job_name"], self.inbox.events("chat").count(("step", "missed"))), ("step", 1))
        self.node.post(f"/api/v1/problems/{problem['id']}/retry", {})
        self.node.clock.step(1)
        self.assertEqual((self.problems(), len(self.node.executions("step", status="success")), len(self.node.executions("first"))), ([], 1, 1))

    def test_the_late_success_of_a_backfill_leaves_its_steps_as_a_problem(self):
        fleet = self.hosts("web-1")
        fleet.job("first", all=False, hosts="web-1", schedule="@daily", command="sleep 10", on_node_loss="fail")
        self.node.create(name="step", depends_on=["first"], command="true")
        self.backfill("first")
        self.node.clock.step(1)
        fleet.agents["web-1"].stop()
        self.until(120)
        self.assertEqual([problem["blocks"] for problem in self.problems()], [["step"]])
        fleet.agents["web-1"].start()
        self.assert_only_the_step_is_left()

    def test_so_does_the_removal_of_the_host_that_failed(self):
        fleet = self.hosts("web-1", "web-2")
        fleet.job("first", schedule="@daily")
        fleet.fail("first", "web-2")
        self.node.create(name="step", depends_on=["first"], command="true")
        self.backfill("first")
        self.until(10)
        self.node.delete("/api/v1/hosts/web-2")
        self.assert_only_the_step_is_left()

    def test_a_step_is_told_when_its_cause_loses_that_time_and_keeps_another(self):
        fleet = self.hosts("web-1", "web-2")
        fleet.job("first", schedule=EACH_MINUTE, every_run_counts=True)
        self.node.create(name="step", depends_on=["first"], command="true", every_run_counts=True)
        for host, until_s in (("web-1", 65), ("web-2", 125)):
            fleet.fail("first", host)
            self.until(until_s)
        self.node.delete("/api/v1/hosts/web-2")
        self.until(130)
        self.assertIn(("step", "missed"), self.inbox.events("chat"))

    def test_a_late_success_closes_a_backfilled_time_whose_retry_lacked_that_host(self):
        for includes_lost in (True, False):
            with self.subTest(includes_lost=includes_lost):
                self.doCleanups()
                self.setUp()
                fleet = self.hosts("web-1", "web-2")
                fault = self.node.work / "fault-web-2"
                fault.touch()
                fleet.job("job", schedule="@daily", command=f"sleep 10; [ ! -e {self.node.work}/fault-$CHRONOS_NODE_ID ]", rollout={"wait_for_absent": "0s"})
                self.backfill("job")
                self.node.clock.step(1)
                fleet.agents["web-1"].stop()
                self.until(120)
                fault.unlink()
                self.node.post("/api/v1/jobs/job/retry", {"include_lost": includes_lost})
                self.until(150)
                self.assertEqual(([run["status"] for run in self.node.executions("job")], len(self.problems())), (["failed", "failed"], 1))
                fleet.agents["web-1"].start()
                self.until(160)
                self.assertEqual(self.problems(), [])

    def test_a_failure_that_a_cancel_came_too_late_for_is_a_problem(self):
        fleet = self.hosts("web-1", "web-2")
        fleet.job("job", command='[ "$CHRONOS_NODE_ID" = web-1 ] || { sleep 5; false; }')
        run = self.node.trigger("job")["id"]
        self.node.clock.step(1)
        fleet.agents["web-2"].stop()
        self.until(10)
        self.node.post(f"/api/v1/executions/{run}/cancel")
        self.assertEqual((self.node.ended(run)["status"], self.problems()), ("cancelled", []))
        fleet.agents["web-2"].start()
        self.node.clock.step(10)
        self.assertEqual((self.node.ended(run)["status"], [problem["hosts"] for problem in self.problems()]), ("failed", [["web-2"]]))

    def test_a_retry_adds_the_host_that_it_fails_on_although_the_problem_grows_meanwhile(self):
        fleet = self.hosts("web-1", "web-2")
        fleet.job("job", command="sleep 10; false", rollout={"wait_for_absent": "0s"})
        self.node.patch("/api/v1/hosts/web-1", {"draining": True})
        fleet.run("job")
        self.node.patch("/api/v1/hosts/web-1", {"draining": False})
        fleet.agents["web-2"].stop()
        fleet.await_status("web-2", "lost")
        self.node.patch("/api/v1/jobs/job", {"concurrency": "allow"})
        self.node.post(f"/api/v1/executions/{self.node.trigger('job', hosts=['web-1'])['id']}/cancel")  # so the retry is not for the newest time
        self.node.clock.step(5)
        self.node.post("/api/v1/jobs/job/retry", {"force": True})
        self.node.clock.step(1)
        self.node.trigger("job", hosts=["web-2"])
        self.node.clock.step(20)
        self.assertEqual([problem["hosts"] for problem in self.problems()], [["web-1", "web-2"]])

    def test_a_disable_does_not_cancel_a_run_that_has_left_out_only_a_drained_host(self):
        self.hosts("web-1", "web-2").job("job", schedule=EACH_MINUTE, command="sleep 10")
        self.node.patch("/api/v1/hosts/web-2", {"draining": True})
        self.until(65)
        self.node.post("/api/v1/jobs/job/disable")
        self.until(75)
        self.assertEqual(self.due_runs("job"), ["success"])

    def test_a_retry_does_not_mark_a_time_as_done_that_a_drained_host_has_missed(self):
        fleet = self.hosts("web-1", "web-2")
        fleet.job("job", schedule=EACH_MINUTE, every_run_counts=True, rollout={"wait_for_absent": "0s"})
        fleet.agents["web-2"].stop()
        self.until(125)
        self.node.patch("/api/v1/hosts/web-2", {"draining": True})
        self.assertEqual(self.node.post("/api/v1/jobs/job/retry", {"force": True}).status, 409)
        self.assertEqual([problem["count"] for problem in self.problems()], [2])


if __name__ == "__main__":
    unittest.main()
