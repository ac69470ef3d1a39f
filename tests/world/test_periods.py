# ctest: tier=main
"""Each run gets its original due time and the previous one that has a run of its own, so that periods have no gaps. 1 January 2035 is a Monday."""
import json
import unittest
from itertools import pairwise
from pathlib import Path

from support.world import START

from support.harness import Receiver, instant, rfc3339
from support.world_cases.calendars import PLACES, WEEKEND, CalendarCase

BOTH = ("node", "autonomous")
ASSIGNED = [name for name in PLACES if name != "autonomous"]


def at(day, time="07:00"):
    return f"2035-{day}T{time}:00.000Z"


class PeriodCase(CalendarCase):
    def setUp(self):
        super().setUp()
        self.holidays()

    def holidays(self, *days):
        self.api("PUT", "/calendars/closed", {"days": list(days), "weekly": WEEKEND})
        self.node.clock.step(2)

    def close_31_january(self):
        self.go_to("01-15")
        self.holidays("01-31")

    def jobs(self, names, **fields):
        for name in names:
            self.job(name, **fields, **PLACES[name])
        self.node.clock.step(2)

    def go_to(self, *days, time="07:00"):
        for day in days:
            self.node.clock.set(instant(at(day, time)) - 2)
            self.node.clock.step(12)

    def miss(self, day):
        self.stop_all()
        self.node.clock.set(instant(at(day, "12:00")))
        self.start_all()
        self.node.clock.step(15)

    def retry(self, *names):
        for problem in self.problems():
            if problem["job_name"] in names:
                self.api("POST", f"/problems/{problem['id']}/retry", {})
        self.node.clock.step(15)

    def assert_periods(self, names, *expected):
        """Each period is written as "01-31 02-28"."""
        found = {name: [" ".join(day[5:] for day in period) for period in self.periods(name)] for name in names}
        self.assertEqual(found, {name: list(expected) for name in names})


class Periods(PeriodCase):
    def test_a_moved_run_keeps_its_date_on_each_placement_and_in_each_attempt(self):
        self.close_31_january()
        self.jobs(PLACES, schedule="0 7 L * *", exclude=["closed"], on_excluded="next", retry_policy={"max_attempts": 2, "initial_interval": "1m"})
        self.broken.touch()
        self.go_to("02-01")
        self.broken.unlink()
        self.holidays()
        self.node.clock.step(90)
        self.go_to("02-28", "04-02")
        self.assert_periods(PLACES, "12-31 01-31", "12-31 01-31", "01-31 02-28", "02-28 03-31")

    def test_a_retry_and_the_run_after_it_know_the_move_even_if_the_calendar_has_changed(self):
        names = sorted(PLACES)
        self.close_31_january()
        self.jobs(names, schedule="0 7 L * *", exclude=["closed"], on_excluded="next")
        self.broken.touch()
        self.go_to("02-01")
        self.broken.unlink()
        self.holidays()
        self.retry(*names)
        self.go_to("02-28")
        self.assert_periods(names, "12-31 01-31", "12-31 01-31", "01-31 02-28")

    def test_a_run_covers_excluded_and_merged_times(self):
        self.go_to("01-04", time="12:00")
        for on_excluded in "skip", "next", "previous":
            for name in BOTH:
                self.job(f"{name}-{on_excluded}", schedule="0 7 * * *", exclude=["closed"], on_excluded=on_excluded, **PLACES[name])
        self.go_to("01-05", "01-08")
        self.assert_periods([f"{name}-{way}" for name in BOTH for way in ("skip", "next", "previous")], "01-04 01-05", "01-05 01-08")

    def test_a_run_covers_missed_and_paused_times_and_a_trigger_covers_none(self):
        self.jobs(PLACES, schedule="0 7 * * *", missed_run_policy="ignore")
        self.miss("01-01")
        self.go_to("01-02")
        self.miss("01-03")
        self.api("POST", "/pauses", {"jobs": list(PLACES), "until": at("01-04", "12:00")})
        self.node.clock.step(2)
        self.go_to("01-04")
        self.go_to("01-04", time="13:00")
        for name in PLACES:
            self.node.trigger(name)
        self.node.clock.step(5)
        self.go_to("01-05")
        self.assert_periods(PLACES, "12-31 01-02", "01-02 01-04", "01-02 01-05")

    def test_a_run_covers_a_time_that_was_skipped_or_replaced(self):
        for concurrency in "forbid", "replace":
            for name in BOTH:
                rest = f'[ "$CHRONOS_ORIGINAL_TIME" != {rfc3339(START + 300)} ] || sleep 700'
                self.job(f"{name}-{concurrency}", schedule="*/10 * * * *", concurrency=concurrency, rest=f'echo "$CHRONOS_JOB_NAME-time $CHRONOS_PREVIOUS_TIME" >>{self.notes}; {rest}', **PLACES[name])
        self.step_to(26 * 60)
        for name in BOTH:
            self.assertEqual([time[11:16] for time in self.starts(f"{name}-forbid-time")], ["00:30", "00:40"])
            self.assertEqual([time[11:16] for time in self.starts(f"{name}-replace-time")], ["00:30", "00:30", "00:50"])

    def test_each_time_of_a_job_that_counts_keeps_its_own_period(self):
        self.jobs(ASSIGNED, schedule="0 7 * * *", missed_run_policy="ignore", every_run_counts=True)
        self.go_to("01-01")
        self.miss("01-03")
        self.go_to("01-04")
        self.retry(*ASSIGNED)
        self.assert_periods(ASSIGNED, "12-31 01-01", "01-03 01-04", "01-01 01-02", "01-02 01-03")

    def test_a_merged_time_that_counts_keeps_its_own_period(self):
        self.go_to("01-04", time="12:00")
        self.jobs(["node"], schedule="0 7 * * *", exclude=["closed"], every_run_counts=True)
        self.api("PATCH", "/jobs/node", {"on_excluded": "next"})
        self.go_to("01-05", "01-08")
        self.retry("node")
        self.assert_periods(["node"], "01-04 01-05", "01-07 01-08", "01-05 01-06", "01-06 01-07")

    def test_a_backfill_has_no_gaps(self):
        self.go_to("05-15")
        self.jobs(BOTH, schedule="0 7 L * *", exclude=["closed"], on_excluded="next")
        for name in BOTH:
            self.api("POST", f"/jobs/{name}/backfill", {"from": at("02-15"), "to": at("05-01")})
        self.node.clock.step(30)
        self.go_to("05-31")
        self.assert_periods(BOTH, "01-31 02-28", "02-28 03-31", "03-31 04-30", "04-30 05-31")

    def test_a_backfill_with_more_runs_than_one_batch_of_the_search(self):
        self.go_to("05-01", time="12:00")
        self.jobs(["node"], schedule="0 7 * * *")
        self.api("POST", "/jobs/node/backfill", {"from": at("01-02", "00:00"), "to": at("04-01", "00:00")})
        self.node.clock.step(120)
        days = [rfc3339(instant(at("01-01")) + number * 86400)[5:10] for number in range(90)]
        self.assert_periods(["node"], *(f"{first} {last}" for first, last in pairwise(days)))

    def test_a_backfill_repeats_a_covered_period_unless_each_time_counts(self):
        self.jobs(["node"], schedule="0 7 * * *", missed_run_policy="ignore")
        self.job("counting", schedule="0 7 * * *", missed_run_policy="ignore", every_run_counts=True)
        self.go_to("01-01")
        self.miss("01-02")
        self.go_to("01-03")
        for name in "node", "counting":
            self.api("POST", f"/jobs/{name}/backfill", {"from": at("01-01", "00:00"), "to": at("01-03", "00:00")})
        self.node.clock.step(15)
        self.assert_periods(["node"], "12-31 01-01", "01-01 01-03", "01-01 01-02")
        self.assert_periods(["counting"], "12-31 01-01", "01-02 01-03", "01-01 01-02")

    def test_an_edit_of_the_schedule_and_a_restart_leave_no_gap(self):
        self.jobs(BOTH, schedule="0 7 1 * *")
        self.go_to("01-01")
        self.miss("01-20")
        for name in BOTH:
            self.api("PATCH", f"/jobs/{name}", {"schedule": "0 7 * * *"})
        self.node.clock.step(2)
        self.go_to("01-21")
        self.assert_periods(BOTH, "12-01 01-01", "01-01 01-21")

    def test_a_dismissed_time_is_covered_by_the_next_run(self):
        self.jobs(["node"], schedule="0 7 * * *", missed_run_policy="ignore", every_run_counts=True)
        self.go_to("01-01")
        self.miss("01-02")
        self.api("POST", f"/problems/{self.problems()[0]['id']}/dismiss", {"comment": "the next run does it"})
        self.go_to("01-03")
        self.assert_periods(["node"], "12-31 01-01", "01-01 01-03")

    def test_a_run_after_a_restore_covers_what_the_snapshot_lacks(self):
        self.close_31_january()
        self.jobs(["node"], schedule="0 7 L * *", exclude=["closed"], on_excluded="next")
        self.go_to("02-01")
        snapshot = self.node.work / "snapshot"
        snapshot.write_bytes(Path(self.api("POST", "/cluster/snapshots")["file"]).read_bytes())
        self.node.stop()
        self.node.clock.set(instant(at("03-10")))
        self.node.arguments = ["--restore-snapshot", str(snapshot)]
        self.node.start()
        self.node.clock.step(120)
        self.go_to("04-02")
        self.assert_periods(["node"], "12-31 01-31", "01-31 03-31")

    def test_dates_are_in_the_zone_of_the_job(self):
        self.jobs(BOTH, schedule="0 0 1 4,11 *", timezone="Europe/Berlin")
        self.go_to("03-31", time="22:00")
        self.assert_periods(BOTH, "11-01 04-01")

    def test_steps_and_items_cover_the_period_of_their_round(self):
        self.close_31_january()
        self.job("list", schedule="0 7 L * *", exclude=["closed"], on_excluded="next", outputs=["list"], rest='echo \'list=["a","b"]\' >>"$CHRONOS_OUTPUTS"')
        self.job("bill", depends_on=["list"], params={"customer": {}}, each="${output:list.list}")
        self.job("mail", depends_on=["bill"], rest="true", **PLACES["one-host"])
        self.job("total", depends_on=["mail"], gather=True, rest="true")
        self.broken.touch()
        self.go_to("02-01")
        self.broken.unlink()
        self.holidays()
        self.api("POST", f"/rounds/{self.node.executions('list')[0]['id']}/resume", {})
        self.node.clock.step(15)
        self.go_to("02-28")
        self.assert_periods(["list", "total"], "12-31 01-31", "01-31 02-28")
        self.assert_periods(["mail"], *["12-31 01-31"] * 2, *["01-31 02-28"] * 2)
        self.assert_periods(["bill"], *["12-31 01-31"] * 4, *["01-31 02-28"] * 2)

    def test_a_step_covers_the_rounds_that_it_has_left_out(self):
        self.go_to("01-04", time="12:00")
        self.job("load", schedule="0 7 * * *")
        self.job("weekdays", depends_on=["load"], exclude=["closed"], rest="true")
        self.job("handler", depends_on=[{"job": "load", "on": "failed"}], rest="true")
        self.go_to("01-05", "01-06", "01-07", "01-08")
        self.broken.touch()
        self.go_to("01-09")
        self.broken.unlink()
        self.go_to("01-10")
        self.broken.touch()
        self.go_to("01-11")
        self.assert_periods(["weekdays"], "01-04 01-05", "01-05 01-08", "01-09 01-10")
        self.assert_periods(["handler"], "01-08 01-09", "01-10 01-11")

    def test_a_trigger_covers_the_period_of_the_waiting_runs_that_it_replaces(self):
        names = {"one": {}, "all": {"missed_run_policy": "execute_all"}, "counts": {"every_run_counts": True}}
        self.job("load", schedule="0 7 1 * *")
        for name, fields in names.items():
            self.job(name, schedule="0 7 1 * *", depends_on=["load"], start_when="both", rest="true", **fields)
        self.job("step", depends_on=["one"], rest="true")
        self.go_to("01-01")
        self.broken.touch()
        self.go_to("02-01", "03-01")
        for day in "03-03", "03-05":
            self.go_to(day)
            for name in names:
                self.node.trigger(name)
            self.node.clock.step(5)
        self.broken.unlink()
        self.go_to("04-01")
        self.assert_periods(["one", "all", "step"], "12-01 01-01", "01-01 03-01", "03-01 03-05", "03-01 04-01")
        self.assert_periods(["counts"], "12-01 01-01", "03-01 03-03", "03-01 03-05", "01-01 02-01", "02-01 03-01", "03-01 04-01")

    def test_a_job_without_a_schedule_has_no_previous_time(self):
        self.node.create(name="manual", schedule="@manually", command='echo "$CHRONOS_ORIGINAL_DATE [$CHRONOS_PREVIOUS_DATE]"')
        for _ in range(2):
            self.assertEqual(self.node.ended(self.node.trigger("manual")["id"])["output"], "2035-01-01 []\n")

    def test_a_webhook_has_placeholders(self):
        receiver = self.enterContext(Receiver())
        self.close_31_january()
        body = '["{{.PreviousDate}}", "{{.OriginalDate}}", "{{.PreviousTime}}", "{{.OriginalTime}}"]'
        self.node.create(name="hook", schedule="0 7 L * *", exclude=["closed"], on_excluded="next", webhook=receiver.url, body=body)
        self.go_to("02-01")
        self.assertEqual([json.loads(request[3]) for request in receiver.received], [["2034-12-31", "2035-01-31", "2034-12-31T07:00:00.000Z", "2035-01-31T07:00:00.000Z"]])


class Retention(PeriodCase):
    config = "storage: {executions_per_job: 1}\n"

    def test_the_period_outlasts_the_run_before(self):
        self.job("monthly", schedule="0 7 1 * *", missed_run_policy="ignore")
        self.job("sets", schedule="0 7 1 * *", missed_run_policy="ignore", params={"region": {}}, each=[{"region": name} for name in "abc"])
        self.go_to("01-01")
        for _ in range(2):
            self.node.trigger("monthly")
            self.node.clock.step(5)
        self.miss("02-01")
        self.go_to("02-20")
        self.node.clock.step(3700)
        self.assertNotIn("schedule", [run["trigger"] for run in self.node.executions("monthly")])
        self.go_to("03-01")
        self.assertEqual(self.periods("monthly")[-1], ("2035-01-01", "2035-03-01"))
        self.assertEqual(self.periods("sets")[3:], [("2035-01-01", "2035-03-01")] * 3)


if __name__ == "__main__":
    unittest.main()
