# ctest: tier=ci
"""The schedule `@after`: the chain of runs keeps its distance, and goes on whatever happens to a run or a due time."""
import unittest

from support.world import START, CtlCase

from support.world_cases import restore as restore_cases
from support.harness import instant, rfc3339, wait_for
from support.world_cases.differences import Hosts
from support.world_cases.problems import DAY_S, HOUR_S, Case


class Chain(Case):
    """The job `poll` is due a minute after each end. Times are seconds since its creation."""

    def create(self, command="sleep 20", **fields):
        job = self.node.create(**{"name": "poll", "schedule": "@after 1m", "command": command} | fields)
        self.created = instant(job["created_at"])
        return job

    def second(self, time):
        return time and round(instant(time) - self.created)

    def until(self, second):
        self.node.clock.step(self.created + second - self.node.clock.now())

    def runs(self, *members, job="poll"):
        runs = sorted(self.node.executions(job), key=lambda run: run["scheduled_time"])
        return [(self.second(run["scheduled_time"]), *map(run.get, members)) if members else self.second(run["scheduled_time"]) for run in runs]

    def next_run(self):
        time = self.api("GET", "/jobs/poll")["next_run"]
        self.assertEqual(self.api("GET", "/jobs/poll/upcoming")["upcoming"], [time] if time else [])
        return self.second(time)

    def explain(self, second):
        answer, = self.api("GET", f"/jobs/poll/explain?at={rfc3339(self.created + second)[:19]}Z")["answers"]
        return answer["result"], answer["reason"]

    def outage(self, until):
        self.node.stop()
        self.until(until)
        self.node.start()


class Runs(Chain):
    def test_it_counts_from_the_creation_and_then_from_each_end(self):
        self.assertEqual(self.second(self.create("sleep 100")["next_run"]), 60)
        self.until(150)
        self.assertEqual((self.runs("status"), self.next_run()), ([(60, "running")], None))
        self.until(340)
        self.assertEqual((self.runs("status"), self.next_run(), self.problems()), ([(60, "success"), (220, "success")], 380, []))
        self.assertEqual([self.explain(second)[0] for second in (60, 120, 380, 440)], ["ran", "not_a_slot", "future", "not_a_slot"])

    def test_retries_belong_to_the_run(self):
        self.create("false", retry_policy={"max_attempts": 2, "initial_interval": "100s", "max_interval": "100s", "jitter": 0})
        self.until(230)
        self.assertEqual(self.runs("status"), [(60, "failed"), (220, "pending")])

    def test_a_timeout_and_a_cancel_are_ends(self):
        self.create("sleep 900", timeout="30s")
        self.until(160)
        self.api("POST", f"/executions/{self.node.executions('poll')[0]['id']}/cancel")
        self.until(170)
        self.assertEqual((self.runs("status"), self.next_run()), ([(60, "timeout"), (150, "cancelled")], 220))

    def test_a_trigger_moves_the_due_time(self):
        self.create()
        self.until(50)
        self.trigger("poll")
        self.until(135)
        self.assertEqual(self.runs("trigger"), [(50, "manual"), (130, "schedule")])

    def test_it_waits_for_the_last_of_several_runs(self):
        self.create("sleep $CHRONOS_PARAM_S", params={"s": "1"}, each=[{"s": "5"}, {"s": "90"}], max_concurrent=2)
        self.until(212)
        self.assertEqual(self.runs(), [60, 60, 210, 210])

    def test_a_refused_and_an_expired_approval_are_ends(self):
        self.create(approval={"timeout": "100s"})
        self.until(230)
        self.assertEqual((self.runs("reason"), self.next_run()), ([(60, "approval_timeout"), (220, "approval")], None))
        self.api("POST", f"/executions/{self.node.executions('poll')[0]['id']}/refuse", {"comment": "no"})
        self.assertEqual(self.next_run(), 290)

    def test_the_wait_for_a_lock_and_jitter_belong_to_the_run(self):
        self.create(locks=["db"], jitter="10s")
        self.job("holder", "sleep 200;", locks=["db"])
        self.trigger("holder")
        self.until(230)
        self.assertEqual((self.runs("status"), self.next_run()), ([(60, "success")], 280))

    def test_steps_follow_it_and_do_not_delay_it(self):
        self.create(deadline="10s")
        self.job("load", "sleep 50;", depends_on=["poll"])
        self.until(170)
        self.assertEqual((self.runs(), self.runs(job="load")), ([60, 140], [60, 140]))
        self.assertEqual([run["deadline"]["state"] for run in self.node.executions("poll")], ["missed"] * 2)

    def test_bounds(self):
        self.create(start_at=rfc3339(START + 200), end_at=rfc3339(START + 345))
        self.until(400)
        self.assertEqual([instant(run["scheduled_time"]) - START for run in self.node.executions("poll")][-1], 200)
        self.assertEqual((len(self.runs()), self.api("GET", "/jobs/poll")["disabled_reason"]), (2, "ended"))


class Changes(Chain):
    def test_only_another_schedule_and_an_enable_count_anew(self):
        self.create()
        self.until(30)
        self.api("PATCH", "/jobs/poll", {"description": "edited"})
        self.assertEqual(self.next_run(), 60)
        self.api("PATCH", "/jobs/poll", {"schedule": " @AFTER 2m"})
        self.assertEqual(self.next_run(), 150)
        self.api("POST", "/jobs/poll/disable")
        self.until(200)
        self.assertEqual(self.next_run(), None)
        self.api("POST", "/jobs/poll/enable")
        self.until(345)
        self.assertEqual((self.runs(), self.next_run()), ([320], 460))

    def test_an_edit_during_a_run(self):
        self.create("sleep 100", schedule="@every 1m")
        self.until(70)
        self.api("PATCH", "/jobs/poll", {"schedule": "@after 10s"})
        self.until(175)
        self.api("PATCH", "/jobs/poll", {"schedule": "@every 1m"})
        self.until(305)
        self.assertEqual(self.runs("status"), [(60, "success"), (170, "success"), (180, "skipped"), (240, "skipped"), (300, "running")])

    def test_it_goes_on_after_a_pause(self):
        self.create()
        self.api("POST", "/pauses", {"jobs": ["poll"], "until": rfc3339(self.created + 200)})
        self.assertEqual(self.next_run(), 240)
        self.until(270)
        self.assertEqual((self.runs(), self.next_run(), self.problems()), ([240], 320, []))
        self.assertEqual([self.explain(second) for second in (60, 120, 180)], [("dropped", "paused")] * 3)

    def test_it_waits_for_its_calendars(self):
        self.api("PUT", "/calendars/office", {"weekly": [{"from": "09:00", "to": "17:00"}]})
        self.create(schedule="@after 1d", only=["office"])
        opens = round(START - START % DAY_S + DAY_S + 9 * HOUR_S - self.created)
        self.assertEqual(self.next_run(), opens)
        self.api("PUT", "/calendars/office", {"weekly": [{"from": "08:00", "to": "17:00"}]})
        self.assertEqual(self.next_run(), opens - HOUR_S)
        self.node.clock.set(self.created + opens - HOUR_S - 5)
        self.node.clock.step(30)
        self.assertEqual((self.runs("trigger"), self.next_run()), ([(opens - HOUR_S, "schedule")], opens - HOUR_S + 20 + DAY_S))

    def test_it_goes_on_when_the_clock_is_set_back(self):
        self.create(schedule="@after 2h")
        self.node.clock.set(self.created + 2 * HOUR_S)
        self.node.clock.step(30)
        self.node.clock.set(self.created)
        self.node.clock.step(2)
        self.assertAlmostEqual(self.next_run(), 2 * HOUR_S, delta=2)


class Outages(Chain):
    def test_an_outage_makes_one_run_late_and_misses_none(self):
        self.create()
        self.outage(until=605)
        self.until(650)
        self.assertEqual((self.runs("trigger"), self.problems()), ([(60, "catchup")], []))
        self.assertAlmostEqual(self.next_run(), 685, delta=2)

    def test_it_goes_on_after_times_that_are_dropped(self):
        self.create(missed_run_policy="ignore")
        self.outage(until=200)
        self.node.clock.step(1)
        self.assertEqual((self.next_run(), self.explain(120)), (240, ("dropped", "ignore_missed")))
        self.until(270)
        self.assertEqual((self.runs(), self.problems()), ([240], []))

    def test_the_first_time_within_the_window_runs(self):
        self.create(catchup_window="100s")
        self.outage(until=260)
        self.until(290)
        self.assertEqual(self.runs("trigger"), [(180, "catchup")])

    def test_a_retry_runs_the_times_that_were_dropped(self):
        self.create(missed_run_policy="ignore", every_run_counts=True, concurrency="queue_all")
        self.outage(until=200)
        self.node.clock.step(1)
        self.api("POST", "/jobs/poll/retry", {})
        self.until(270)
        self.assertEqual((self.runs(), self.problems()), ([60, 120, 180], []))

    def test_it_needs_no_history(self):
        self.create(schedule="@after 200d")
        run = self.trigger("poll")
        self.until(30)
        self.node.stop()
        self.node.config += "storage: {executions_kept: 0}\n"
        self.node.clock.set(self.created + 190 * DAY_S)
        self.node.start()
        self.job("fresh")
        self.trigger("fresh")  # a pass of retention begins with new history
        wait_for(lambda: self.node.get(f"/api/v1/executions/{run}").status == 404, "retention")
        self.assertEqual(self.next_run(), 20 + 200 * DAY_S)

    def test_a_lost_run_is_an_end(self):
        self.create(on_node_loss="fail")
        self.until(65)
        self.node.kill9()
        self.node.start()
        self.until(160)
        self.assertEqual([status for _, status in self.runs("status")], ["lost", "success"])

    def test_explain_names_a_lost_attempt(self):
        self.create(retry_policy={"max_attempts": 2})
        self.until(65)
        self.node.kill9()
        self.node.start()
        self.until(160)
        self.assertIn("Attempt 1 was lost", str(self.api("GET", f"/jobs/poll/explain?at={rfc3339(self.created + 60)[:19]}Z")))


class OnHosts(Chain, Hosts):
    snapshot, restore, check_store = restore_cases.Restore.snapshot, restore_cases.Restore.restore, restore_cases.Restore.check_store
    ALL = {"hosts": ["web-*"], "all": True}

    def test_it_counts_from_the_end_on_the_last_host_by_the_clock_of_the_leader(self):
        self.fleet.agents["web-2"].skew(4)
        self.create("[ $CHRONOS_NODE_ID = web-1 ] || sleep 100", placement=self.ALL)
        self.until(230)
        self.assertEqual(self.runs(), [60, 220])

    def test_a_host_that_returns_in_time_gets_the_run_and_its_end_counts(self):
        self.create(placement=self.ALL)
        self.fleet.agents["web-2"].stop()
        self.until(100)
        self.fleet.agents["web-2"].start()
        self.until(150)
        self.assertEqual((self.runs("status"), self.problems()), ([(60, "success")], []))
        self.assertAlmostEqual(self.next_run(), 180, delta=2)

    def test_an_absent_host_does_not_delay_a_short_command(self):
        self.create("true", placement=self.ALL)
        self.fleet.agents["web-2"].stop()
        self.until(250)
        self.assertEqual(self.runs("trigger"), [(second, "schedule") for second in (60, 120, 180, 240)])

    def test_the_others_keep_their_interval_without_an_absent_host(self):
        self.create(placement=self.ALL)
        self.fleet.agents["web-2"].stop()
        self.until(310)
        self.assertEqual(self.runs(), [60, 140, 220, 300])
        self.assertIn(("poll", "work", ["web-2"]), self.problems("job_name", "kind", "hosts"))

    def test_it_goes_on_without_any_host(self):
        self.create(placement={"hosts": ["db-*"], "all": True})
        self.until(250)
        self.assertGreater(len(self.runs()), 1)

    def test_it_takes_over_from_an_autonomous_job_and_gives_it_back(self):
        self.create("true", schedule="@every 20s", placement=self.ALL, autonomous=True)
        self.until(30)
        self.api("PATCH", "/jobs/poll", {"autonomous": False, "schedule": "@after 1m"})
        self.until(155)
        self.api("PATCH", "/jobs/poll", {"autonomous": True, "schedule": "@every 20s"})
        self.until(185)
        self.assertEqual((self.runs(), self.problems()), ([20, 90, 150, 160, 180], []))

    def test_a_restore(self):
        self.create("sleep 100", placement={"hosts": ["web-1"]})
        idle = self.snapshot()
        self.until(70)
        self.restore(idle)
        self.until(230)
        self.assertEqual(self.runs("status"), [(60, "success"), (220, "running")])
        self.check_store()


class Refusals(Chain):
    def test_fields_that_contradict_it(self):
        for fields, named, text in (({"schedule": ["@after 1m", "@daily"]}, "/schedule", "the only schedule"),
                                    ({"missed_run_policy": "execute_all"}, "/missed_run_policy", "only one due time"),
                                    ({"autonomous": True, "placement": {"hosts": ["web-1"]}}, "/schedule", "needs the cluster"),
                                    ({"command": None, "ping": {"grace": "1m"}}, "/schedule", "ping.every")):
            job = {name: value for name, value in ({"name": "poll", "schedule": "@after 1m", "command": "true"} | fields).items() if value}
            error, = self.api("POST", "/jobs", job, 422)["errors"]
            self.assertEqual((error["field"], text in error["message"]), (named, True), error)

    def test_a_backfill(self):
        self.create()
        self.until(100)
        self.assertIn("no fixed times", self.api("POST", "/jobs/poll/backfill", {"from": rfc3339(START), "to": rfc3339(START + 90)}, 409)["detail"])


class Views(CtlCase):
    def test_the_preview_has_one_time(self):
        answer = self.node.post("/api/v1/schedules/validate", {"schedule": "@after 15m", "from": "2036-01-01T00:00:00Z"}).json
        self.assertEqual((answer["description"], answer["next"]), ("15m after the end of the last run", ["2036-01-01T00:15:00.000Z"]))

    def test_chronosctl(self):
        self.ctl("job", "create", "--name", "poll", "--schedule", "@after 15m", "--command", "sleep 60")
        self.assertRegex(self.ctl("job", "upcoming", "poll")[0], r"^.*00:50:.*\n  15m after the end of each run\n$")
        self.node.trigger("poll")
        self.assertEqual(self.ctl("job", "upcoming", "poll"), ("  15m after the end of each run\n", ""))
        self.assertIn("@after 15m", self.ctl("job", "export")[0])


if __name__ == "__main__":
    unittest.main()
