# ctest: tier=main
"""No run starts by itself in the hours that the calendars of its job exclude."""
import unittest

from support.world import START

from support.harness import instant, rfc3339
from support.world_cases.calendars import PLACES, CalendarCase

AT_20 = "20 35 0 * * *"
RETRY = {"max_attempts": 2, "initial_interval": "20s", "jitter": 0}


class ExcludedHours(CalendarCase):
    def jobs(self, schedule=AT_20, **fields):
        for name, place in PLACES.items():
            self.job(name, schedule=schedule, **{"exclude": ["office"], **fields}, **place)
        self.step_to(10)

    def assert_each(self, look, expected, **others):
        self.assertEqual({name: look(name) for name in PLACES}, {name: others.get(name.replace("-", "_"), expected) for name in PLACES})

    def outage(self, until):
        self.stop_all()
        self.step_to(until)
        self.start_all()
        self.step_to(until + 15)

    def test_a_catch_up_waits_and_says_why(self):
        self.hours((60, 600))
        self.jobs()
        self.outage(200)
        self.assert_each(self.results, [("pending", "excluded_hours")])
        self.assert_each(lambda name: instant(self.node.executions(name)[0]["next_attempt_at"]) - START, 600)
        self.assert_each(lambda name: self.api("GET", f"/jobs/{name}?fields=open_runs")["open_runs"]["reason"], "excluded_hours")
        answer = self.explain("node", rfc3339(START + 20))
        self.assertEqual((answer["result"], answer["reason"]), ("waiting", "excluded_hours"))
        self.assertIn("The excluded hours end at", answer["detail"])

        self.outage(400)
        self.step_to(599)
        self.assert_each(self.seconds, [])
        self.step_to(610)
        self.assert_each(self.seconds, [20])
        self.assert_each(self.results, [("success", None)])
        self.assert_each(self.events, [])

    def test_a_failure_is_reported_at_once_if_its_retry_must_wait(self):
        self.hours((30, 300))
        self.jobs(retry_policy=RETRY)
        self.broken.touch()
        self.step_to(25)
        self.assert_each(lambda name: len(self.problems(name)), 1, all_hosts=0, autonomous=0)  # the leader does not have their timers
        self.step_to(35)
        self.assert_each(self.events, ["failed"], all_hosts=["running_too_long"], autonomous=["running_too_long"])

        self.broken.unlink()
        self.step_to(299)
        self.assert_each(self.seconds, [20])
        self.step_to(310)
        self.assert_each(self.seconds, [20, 20])
        self.assertEqual(self.problems(), [])

    def test_an_agent_that_fails_within_the_hours_is_reported_too(self):
        self.hours((30, 300))
        self.job("a", "sleep 20; false", schedule=AT_20, exclude=["office"], retry_policy=RETRY, autonomous=True, placement={"hosts": ["db-*"], "all": True})
        self.step_to(39)
        self.assertEqual((self.results("a"), self.problems()), ([("running", None)], []))
        self.step_to(45)
        self.assertEqual(self.events("a"), ["running_too_long"])
        self.step_to(299)
        self.assertEqual(self.seconds("a"), [20, 20])

    def test_a_held_retry_that_fails_again_is_one_problem(self):
        self.hours((30, 60))
        self.job("a", schedule=AT_20, exclude=["office"], retry_policy=RETRY)
        self.broken.touch()
        self.step_to(70)
        self.assertEqual(([one["count"] for one in self.problems()], self.events("a"), self.seconds("a")), ([1], ["failed"], [20, 20]))

    def test_a_person_can_start_the_held_retry(self):
        self.hours((30, 300))
        self.jobs(retry_policy=RETRY)
        self.broken.touch()
        self.step_to(50)
        self.broken.unlink()
        for name in sorted(PLACES.keys() - {"autonomous"}):
            self.api("POST", f"/problems/{self.problems(name)[0]['id']}/retry", {})
            self.node.clock.step(2)
            self.assertEqual((self.seconds(name), self.problems(name)), ([20, 20], []), name)

    def test_a_held_run_gives_way_to_the_next_due_time(self):
        self.hours((60, 320))
        self.jobs("20 35,40 0 * * *")
        self.outage(200)
        self.step_to(330)
        self.assert_each(self.seconds, [320])
        self.assert_each(self.results, [("skipped", "superseded"), ("success", None)])
        self.assertEqual(self.problems(), [])

    def test_a_held_retry_gives_way_too(self):
        self.hours((30, 140))
        self.jobs("20 35,37 0 * * *", retry_policy=RETRY)
        self.broken.touch()
        self.step_to(50)
        self.broken.unlink()
        self.step_to(150)
        self.assert_each(self.seconds, [20, 140])
        self.assert_each(lambda name: [status for status, _ in self.results(name)], ["failed", "success"])
        self.assertEqual(self.problems(), [])

    def test_a_run_that_counts_keeps_its_place(self):
        self.hours((60, 320))
        self.jobs("20 35,40 0 * * *", missed_run_policy="execute_all", concurrency="queue_all")
        self.outage(200)
        self.step_to(330)
        self.assert_each(self.seconds, [20, 320])

    def test_it_is_missed_at_the_end_of_its_window(self):
        self.hours((60, 600))
        self.jobs(catchup_window="5m")
        self.outage(200)
        self.step_to(340)
        self.assert_each(self.results, [("skipped", "catchup_window")])
        self.assert_each(self.events, ["missed"])

    def test_it_is_missed_if_no_allowed_time_follows(self):
        self.hours((0, 60))
        self.jobs(exclude=[], only=["office"])
        self.outage(200)
        self.assert_each(self.results, [("skipped", "missed")])
        self.assert_each(lambda name: len(self.problems(name)), 1)

    def test_it_is_missed_if_the_hours_last_until_end_at(self):
        self.hours((60, 600))
        self.jobs(end_at=rfc3339(START + 600))
        self.outage(200)
        self.step_to(610)
        self.assert_each(self.seconds, [])
        self.assert_each(self.results, [("skipped", "missed")])
        self.assert_each(self.events, ["missed"])
        self.assertIn("before end_at", self.node.executions("node")[0]["error"])

    def test_it_starts_if_the_hours_end_before_end_at(self):
        self.hours((60, 600))
        self.jobs(end_at=rfc3339(START + 605))
        self.outage(200)
        self.step_to(610)
        self.assert_each(self.results, [("success", None)])

    def test_no_retry_or_step_waits_beyond_end_at(self):
        self.hours((30, 300))
        self.job("first", "sleep 20", schedule=AT_20)
        self.job("step", depends_on=["first"], exclude=["office"], end_at=rfc3339(START + 100))
        self.jobs(retry_policy=RETRY, end_at=rfc3339(START + 100))
        self.broken.touch()
        self.step_to(310)
        self.assert_each(self.seconds, [20])
        self.assert_each(lambda name: [status for status, _ in self.results(name)], ["failed"])
        self.assert_each(lambda name: (len(self.problems(name)), self.events(name).count("failed")), (1, 1))
        self.assertEqual((self.results("step"), len(self.problems("step")), len(self.events("step"))), ([("skipped", "missed")], 1, 1))

    def test_a_call_and_a_backfill_start_in_the_hours(self):
        self.hours((0, 600))
        self.job("called", schedule="@manually", exclude=["office"])
        self.job("filled", schedule="0 7 * * *", exclude=["office"])
        self.api("POST", "/jobs/called/calls", {})
        self.api("POST", "/jobs/filled/backfill", {"from": "2034-12-01T00:00:00Z", "to": "2034-12-02T00:00:00Z"})
        self.step_to(10)
        self.assertEqual([self.results(name) for name in ("called", "filled")], [[("success", None)]] * 2)

    def test_an_edit_of_the_calendar_ends_the_wait(self):
        self.hours((60, 600))
        self.jobs()
        self.outage(200)
        self.hours((60, 100))
        self.step_to(225)
        self.assert_each(self.seconds, [20])

    def test_jitter_waits_without_a_false_alarm(self):
        self.hours((20.001, 4200))
        self.jobs(jitter="1m", catchup_window="2h")
        self.step_to(4199)
        self.assert_each(self.seconds, [])
        self.step_to(4210)
        self.assert_each(self.seconds, [20])
        self.assert_each(self.events, [])

    def test_a_host_that_returns_and_the_rest_of_a_rollout_wait(self):
        self.hours((40, 200))
        self.job("absent", schedule=AT_20, exclude=["office"], placement={"hosts": ["db-2"]})
        self.fleet.add("db-10")
        self.job("rollout", "sleep 30", schedule=AT_20, exclude=["office"], placement={"hosts": ["db-1*"], "all": True}, rollout={"at_once": 1})
        self.fleet.agents["db-2"].stop()
        self.step_to(60)
        self.fleet.agents["db-2"].start()
        self.step_to(199)
        self.assertEqual((self.seconds("absent"), self.seconds("rollout")), ([], [20]))
        self.assertEqual([self.results(name)[0][1] for name in ("absent", "rollout")], ["excluded_hours"] * 2)
        self.step_to(240)
        self.assertEqual([self.results(name) for name in ("absent", "rollout")], [[("success", None)]] * 2)

    def test_a_held_step_gives_way_to_a_newer_one(self):
        self.hours((45, 100))
        self.job("first", "sleep 30", schedule="20,30 35 0 * * *", concurrency="allow")
        self.job("step", depends_on=["first"], exclude=["office"])
        self.step_to(110)
        self.assertEqual((self.seconds("step"), self.problems()), ([30], []))

    def test_a_held_step_with_inputs_of_its_own_keeps_its_run(self):
        self.hours((45, 100))
        twice = {"schedule": "20,30 35 0 * * *", "concurrency": "allow"}
        self.job("first", 'sleep 30; echo "file=$CHRONOS_SCHEDULED_TIME" >>"$CHRONOS_OUTPUTS"', outputs=["file"], **twice)
        self.job("step", depends_on=["first"], exclude=["office"], env={"FILE": "${output:first.file}"})
        self.job("start", "sleep 30", **twice)
        self.job("item", depends_on=["start"], exclude=["office"], params=["who"], each=["a"])
        self.job("gather", depends_on=["item"], gather=True, concurrency="allow")
        self.step_to(110)
        self.assertEqual([sorted(self.seconds(name)) for name in ("step", "item", "gather")], [[20, 30]] * 3)

    def test_steps_and_queued_runs_wait_but_no_cleanup(self):
        self.hours((40, 100))
        self.job("first", "sleep 30", schedule=AT_20)
        self.job("step", depends_on=["first"], exclude=["office"])
        self.job("cleanup", depends_on=[{"job": "first", "on": "always"}], exclude=["office"])
        self.job("queued", "sleep 30", schedule="20,30 35 0 * * *", concurrency="queue", exclude=["office"])
        self.step_to(99)
        self.assertEqual([self.seconds(name) for name in ("step", "cleanup", "queued")], [[], [20], [20]])
        self.assertEqual([self.results(name)[-1] for name in ("step", "queued")], [("pending", "excluded_hours")] * 2)
        self.step_to(101)
        self.assertEqual([self.seconds(name) for name in ("step", "queued")], [[20], [20, 30]])

    def test_a_trigger_passes_a_held_run_which_then_waits_for_it(self):
        self.hours((60, 300))
        self.jobs(rest="sleep 100")
        self.outage(200)
        for name in PLACES:
            self.node.trigger(name)
        self.step_to(310)
        self.assert_each(self.seconds, [215])
        self.step_to(320)
        self.assert_each(self.seconds, [215, 20])

    def test_a_trigger_passes_the_held_runs_of_all_sets_within_max_concurrent(self):
        self.hours((60, 600))
        places = {name: place for name, place in PLACES.items() if name != "autonomous"}
        for name, place in places.items():
            self.job(name, "sleep 20", schedule=AT_20, exclude=["office"], each=[{"part": part} for part in "abc"], max_concurrent=2, **place)
        self.step_to(10)
        self.outage(200)
        for name in places:
            self.node.trigger(name)
        for second, starts in (225, [215] * 2), (599, [215] * 3), (610, [215] * 3 + [20] * 2), (660, [215] * 3 + [20] * 3):
            self.step_to(second)
            self.assertEqual({name: self.seconds(name) for name in places}, dict.fromkeys(places, starts), second)
        self.assertEqual(self.problems(), [])

    def test_held_sets_wait_for_a_trigger_that_outlasts_the_hours(self):
        self.hours((60, 250))
        self.job("a", "sleep 30", schedule=AT_20, exclude=["office"], each=[{"part": part} for part in "abc"], max_concurrent=2)
        self.step_to(10)
        self.outage(200)
        self.node.trigger("a")
        for second, starts in (270, [215] * 3), (290, [215] * 3 + [20] * 2), (350, [215] * 3 + [20] * 3):
            self.step_to(second)
            self.assertEqual(self.seconds("a"), starts, second)

    def test_a_trigger_passes_the_held_retry_of_each_set(self):
        self.hours((30, 300))
        for concurrency in "forbid", "replace":
            self.job(concurrency, schedule=AT_20, exclude=["office"], each=[{"part": part} for part in "abc"], retry_policy=RETRY, concurrency=concurrency)
        self.broken.touch()
        self.step_to(50)
        self.broken.unlink()
        for name in "forbid", "replace":
            self.node.trigger(name)
        self.step_to(60)
        for name in "forbid", "replace":
            self.assertEqual(self.results(name), [("pending", "excluded_hours")] * 3 + [("success", None)] * 3, name)

    def test_whole_days_judge_only_the_due_time(self):
        self.api("PUT", "/calendars/office", {"days": ["2035-01-02"], "weekly": [{"days": "TUE", "from": "00:00", "to": "24:00"}]})
        self.jobs("0 55 23 * * MON")
        self.stop_all()
        self.node.clock.set(instant("2035-01-02T00:10:00Z"))
        self.start_all()
        self.node.clock.step(15)
        self.assert_each(self.starts, ["2035-01-01T23:55:00.000Z"])


if __name__ == "__main__":
    unittest.main()
