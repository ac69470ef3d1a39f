# ctest: tier=main
"""`on_excluded` moves a due time to the next or the previous allowed day, and `4B` counts business days. 1 January 2035 is a Monday."""
import datetime
import json
import random
import unittest

from support.world import CtlCase

from support.harness import instant
from support.world_cases.calendars import PLACES, WEEKEND, CalendarCase

DAY_S = 86400
BOTH = ("node", "autonomous")


def at(day, time="07:00"):
    return f"2035-{day}T{time}:00.000Z"


class DaysCase(CalendarCase):
    def holidays(self, *days):
        self.api("PUT", "/calendars/closed", {"days": list(days), "weekly": WEEKEND})
        self.node.clock.step(2)

    def jobs(self, schedule, direction, names=BOTH, **fields):
        for name in names:
            self.job(name, schedule=schedule, exclude=["closed"], on_excluded=direction, **fields, **PLACES[name])
        self.node.clock.step(2)

    def go_to(self, moment):
        self.node.clock.set(instant(moment) - 2)
        self.node.clock.step(12)

    def assert_starts(self, *days, names=BOTH):
        self.assertEqual({name: self.starts(name) for name in names}, {name: [at(day) for day in days] for name in names})


class BusinessDays(DaysCase):
    def test_each_view_has_the_moved_time(self):
        self.holidays("01-01")
        self.jobs("0 7 1 * *", "next", PLACES)
        upcoming = self.api("GET", "/jobs/node/upcoming?count=4")
        self.assertEqual(upcoming["upcoming"], [at("01-02"), at("02-01"), at("03-01"), at("04-02")])
        self.assertEqual(upcoming["moved"], [{"time": at(to), "from": at(day), "calendar": "closed"} for day, to in (("01-01", "01-02"), ("04-01", "04-02"))])
        self.assertEqual(self.api("GET", "/jobs/node")["next_run"], at("01-02"))
        self.assertRegex(self.explain("node", at("01-01"))["detail"], 'calendar "closed" excludes this due time, so it has moved to .*01-02')
        self.assertRegex(self.explain("node", at("01-02"))["detail"], "has moved here from .*01-01")
        forecast = self.api("GET", f"/forecast?job=node&until={at('01-05')}")
        self.assertEqual([run["due"] for run in forecast["runs"]], [at("01-02")])

        self.go_to(at("01-01"))
        self.go_to(at("01-02"))
        self.assert_starts("01-02", names=PLACES)
        for name in PLACES:
            self.assertEqual([(run["scheduled_time"], run.get("moved_from")) for run in self.node.executions(name)], [(at("01-02"), at("01-01"))], name)
        self.assertRegex(self.explain("node", at("01-02"))["detail"], "has moved here from .*01-01")
        self.assertEqual((self.api("GET", "/jobs/node/missed")["missed"], self.problems()), ([], []))

    def test_a_run_that_an_agent_reports_before_the_leader_decides_has_its_original_time(self):
        self.holidays("01-01")
        self.jobs("0 7 1 * *", "next", ["autonomous"])
        self.fleet.agents["db-1"].skew(1)
        self.go_to(at("01-02"))
        [run] = self.node.executions("autonomous")
        self.assertEqual((run["status"], run.get("moved_from")), ("success", at("01-01")))

    def test_times_that_meet_give_one_run_and_one_without_a_day_is_skipped(self):
        self.holidays("2035-03-01/2035-04-05")
        self.job("daily", schedule="0 7 * * *", exclude=["closed"], on_excluded="previous")
        self.assertEqual(self.api("GET", f"/jobs/daily/upcoming?count=2&from={at('01-04')}")["upcoming"], [at("01-05"), at("01-08")])
        self.job("monthly", schedule="0 7 1 * *", exclude=["closed"], on_excluded="next")
        upcoming = self.api("GET", f"/jobs/monthly/upcoming?count=1&from={at('02-15')}")
        self.assertEqual((upcoming["upcoming"], [one["time"] for one in upcoming["excluded"]]), ([at("04-06")], [at("03-01")]))

    def test_an_edit_repeats_no_time(self):
        self.holidays("01-31")
        self.jobs("0 7 L * *", "previous")
        self.go_to(at("01-30"))
        self.holidays()
        self.stop_all()
        self.start_all()
        self.assertEqual(self.api("GET", "/jobs/node")["next_run"], at("02-28"))
        self.assertIn("already decided", self.explain("node", at("01-31"))["detail"])
        self.go_to(at("01-31"))
        self.assert_starts("01-30")
        self.assertEqual(self.problems(), [])

    def test_an_edit_drops_no_time(self):
        """The new day is before the creation of the job."""
        self.holidays()
        self.go_to(at("01-30", "12:00"))
        self.jobs("0 7 L * *", "previous")
        self.holidays("01-31")
        self.go_to(at("01-31"))
        self.go_to(at("02-01"))
        self.assert_starts("02-01")

    def test_an_edit_of_the_job_moves_a_time_into_the_past_as_one_of_the_calendar_does(self):
        self.holidays()
        self.api("PUT", "/calendars/bank", {"days": ["01-31"]})
        self.jobs("0 7 L * *", "previous", PLACES)
        self.job("skips", schedule="0 7 L * *")
        self.go_to(at("01-30", "12:00"))
        for name in *PLACES, "skips":
            self.api("PATCH", f"/jobs/{name}", {"exclude": ["closed", "bank"], "on_excluded": "previous"})
        self.node.clock.step(10)
        self.assert_starts("01-30", names=[*PLACES, "skips"])

        edited = {"name": "node", "schedule": "0 7 L * *", "exclude": ["closed"], "on_excluded": "previous", "command": "true"}
        self.assertNotIn("01-31", json.dumps(self.api("POST", "/plans", {"jobs": [edited]})))
        for name in PLACES:
            self.api("PATCH", f"/jobs/{name}", {"exclude": ["closed"]})
        self.go_to(at("01-31"))
        self.go_to(at("02-01"))
        self.assert_starts("01-30", names=[*PLACES, "skips"])
        self.assertEqual(self.problems(), [])

    def test_a_time_that_waits_for_its_day_survives_the_removal_of_the_calendar(self):
        self.holidays()
        self.api("PUT", "/calendars/open", {"days": ["01-08"]})
        self.jobs("0 7 6 * *", "next")
        self.job("only", schedule="0 7 6 * *", only=["open"], on_excluded="next")
        self.go_to(at("01-06"))
        self.go_to(at("01-06", "12:00"))
        for name in BOTH:
            self.api("PATCH", f"/jobs/{name}", {"exclude": None, "on_excluded": None})
        self.api("PATCH", "/jobs/only", {"only": None})
        self.node.clock.step(10)
        self.go_to(at("01-08"))
        self.assert_starts("01-06", names=[*BOTH, "only"])

    def test_an_edit_brings_back_no_time_that_was_skipped(self):
        self.holidays()
        self.jobs("0 7 6 * *", "skip")
        self.go_to(at("01-06"))
        self.go_to(at("01-10"))
        for name in BOTH:
            self.api("PATCH", f"/jobs/{name}", {"on_excluded": "previous"})
        self.go_to(at("01-11"))
        self.go_to(at("02-06"))
        self.assert_starts("02-06")
        self.assertEqual(self.problems(), [])

    def test_merged_times_are_problems_on_each_placement(self):
        self.holidays()
        self.go_to(at("01-05", "12:00"))
        names = sorted(set(PLACES) - {"autonomous"})
        self.jobs("0 7 * * *", "skip", names, every_run_counts=True)
        for name in names:
            self.api("PATCH", f"/jobs/{name}", {"on_excluded": "next"})
        self.go_to(at("01-08"))
        self.assertEqual(sorted((one["job_name"], one["count"]) for one in self.problems()), [(name, 2) for name in names])
        for problem in self.problems():
            self.api("POST", f"/problems/{problem['id']}/retry", {})
        self.node.clock.step(30)
        self.assert_starts("01-08", "01-06", "01-07", names=names)
        self.assertEqual(self.problems(), [])

    def test_each_merged_time_of_a_job_that_counts_is_a_problem(self):
        self.holidays()
        fields = {"schedule": "0 7 * * *", "exclude": ["closed"], "every_run_counts": True, "concurrency": "queue_all"}
        refusal = self.node.post("/api/v1/jobs", {"name": "new", "command": "true", "on_excluded": "next", **fields})
        self.assertEqual([error["field"] for error in refusal.json["errors"]], ["/on_excluded"])
        self.assertIn("2035-01-06", refusal.json["errors"][0]["message"])
        self.job("monthly", on_excluded="next", **{**fields, "schedule": "0 7 6 * *"})
        self.api("PUT", "/calendars/half-year", {"days": ["2035-01-01/2035-06-30"]})
        self.job("runs-out", schedule="0 7 L * *", only=["half-year"], on_excluded="previous", every_run_counts=True)

        self.go_to(at("01-04", "12:00"))
        for name in "next", "previous":
            self.job(name, **fields)
            self.assertIn("merges due times", self.api("PATCH", f"/jobs/{name}", {"on_excluded": name})["warnings"][0])
        for day, name in ("01-05", "previous"), ("01-08", "next"):
            self.go_to(at(day))
            [problem] = self.problems()
            self.assertEqual((problem["job_name"], problem["count"], self.events(name)), (name, 2, ["missed"]))
            self.assertEqual(problem["command"], f"chronosctl retry {problem['id']}")
            self.api("POST", f"/problems/{problem['id']}/retry", {})
            self.node.clock.step(5)
            self.assertEqual(self.problems(), [])
        self.assert_starts("01-05", "01-06", "01-07", "01-08", names=["previous"])
        self.assert_starts("01-05", "01-08", "01-06", "01-07", names=["next"])
        self.assertEqual(self.api("GET", "/jobs/previous")["last_run"], at("01-08"))

    def test_a_schedule_that_was_edited_under_skip_drops_no_time(self):
        """The run for 31 January says nothing about the times of another schedule."""
        self.holidays("01-31")
        self.jobs("0 7 L * *", "previous")
        self.go_to(at("01-30"))
        for fields in {"on_excluded": "skip"}, {"schedule": "0 15 30 * *"}, {"on_excluded": "previous"}:
            for name in BOTH:
                self.api("PATCH", f"/jobs/{name}", fields)
            self.node.clock.step(2)
        self.go_to(at("01-30", "15:00"))
        self.assertEqual(([self.starts(name) for name in BOTH], self.problems()), ([[at("01-30"), at("01-30", "15:00")]] * 2, []))

    def test_an_agent_agrees_after_a_schedule_was_edited_and_restored_under_skip(self):
        self.holidays("01-31")
        self.jobs("0 7 L * *", "previous")
        self.go_to(at("01-30"))
        for fields in {"on_excluded": "skip"}, {"schedule": "0 15 1 * *"}, {"schedule": "0 7 L * *"}, {"on_excluded": "previous", "exclude": None}:
            for name in BOTH:
                self.api("PATCH", f"/jobs/{name}", fields)
            self.node.clock.step(2)
        self.go_to(at("01-31"))
        self.assert_starts("01-30", "01-31")

    def test_a_time_that_an_edit_moves_into_the_past_is_missed_as_after_an_outage(self):
        self.holidays("01-01/01-10")
        self.jobs("0 7 1 * *", "next", catchup_window="24h")
        self.go_to(at("01-08"))
        self.holidays()
        self.node.clock.step(10)
        self.assertEqual([self.events(name) for name in BOTH], [["missed"]] * 2)

    def test_backfills_deadlines_and_pings_follow(self):
        self.holidays("01-01")
        self.node.create(name="pinged", schedule="0 7 1 * *", exclude=["closed"], on_excluded="next", ping={"grace": "5s"})
        self.job("timed", schedule="0 7 1 * *", exclude=["closed"], on_excluded="next", deadline="08:00")
        self.go_to(at("01-01", "09:00"))
        self.assertEqual(self.problems(), [])
        self.go_to(at("01-02"))
        self.assertEqual([(one["job_name"], one["scheduled_time"]) for one in self.problems()], [("pinged", at("01-02"))])
        self.assertEqual(self.node.execution(self.node.executions("timed")[0]["id"])["deadline"]["at"], at("01-02", "08:00"))

        self.job("filled", "sleep 10", schedule="0 7 1 * *", exclude=["closed"], on_excluded="next")
        self.api("POST", "/jobs/filled/backfill", {"from": "2034-10-01T00:00:00Z", "to": at("01-02")})
        self.holidays("2034-10-02/2034-11-01")
        self.node.clock.step(60)
        self.assertEqual([time[:10] for time in self.starts("filled")], ["2034-10-02", "2034-11-01", "2034-12-01", "2035-01-02"])

    def test_backfilled_runs_say_where_they_came_from(self):
        self.holidays()
        self.jobs("0 7 1 * *", "next", PLACES)
        self.job("sets", schedule="0 7 1 * *", exclude=["closed"], on_excluded="next", each=[{"part": "a"}])
        for name in *PLACES, "sets":
            self.api("POST", f"/jobs/{name}/backfill", {"from": "2034-10-01T00:00:00Z", "to": "2034-11-02T00:00:00Z"})
            self.node.clock.step(10)
            self.assertEqual([run.get("moved_from") for run in self.node.executions(name)], [None, "2034-10-01T07:00:00.000Z"], name)

    def test_a_backfill_after_an_edit_leaves_out_what_is_done_running_or_planned(self):
        self.holidays()
        self.job("a", "sleep 10", schedule="0 7 1 * *", exclude=["closed"], on_excluded="next")
        self.api("POST", "/jobs/a/backfill", {"from": "2034-09-01T00:00:00Z", "to": "2034-11-30T00:00:00Z"})
        self.node.clock.step(12)
        self.holidays("09-01", "10-02", "11-01")
        preview = self.api("POST", "/jobs/a/backfill?dry_run=true", {"from": "2034-09-01T00:00:00Z", "to": "2034-12-31T00:00:00Z"})
        self.assertEqual((len(self.starts("a")), preview["slots"]), (2, ["2034-12-01T07:00:00.000Z"]))

    def test_refusals(self):
        self.holidays()
        for fields, words in (({"schedule": "@after 1h"}, "fixed due times"), ({"schedule": "*/5 * * * *"}, "at most 24")):
            answer = self.node.post("/api/v1/jobs", {"name": "a", "command": "true", "exclude": ["closed"], "on_excluded": "next", **fields})
            self.assertEqual(answer.status, 422, answer)
            self.assertIn(words, answer.body.decode())

    def test_a_year_with_outages_and_edits_has_twelve_runs(self):
        """Around each first of a month, the holidays change each day, and the node or all machines may be down."""
        numbers = random.Random(1)
        self.holidays("01-01")
        for name in BOTH:
            self.job(name, schedule="0 7 1 * *", timezone="Europe/Berlin", exclude=["closed"], on_excluded="next", **PLACES[name])
        self.node.clock.step(2)
        for month in range(1, 13):
            first = datetime.datetime(2035, month, 1, 5, tzinfo=datetime.UTC).timestamp()
            for day in range(7):
                outage = numbers.choice((None, None, None, (self.node.stop, self.node.start), (self.stop_all, self.start_all)))
                if outage:
                    outage[0]()
                for hour in 0, 1, 7:  # 07:00 in summer and in winter, and the afternoon
                    self.node.clock.set(first + day * DAY_S + hour * 3600 - 1)
                    self.node.clock.step(3)
                if outage:
                    outage[1]()
                    self.fleet.agents["db-1"].await_link()
                self.holidays(*(f"{month:02}-{number:02}" for number in range(1, 5) if numbers.random() < 0.6))
        for name in BOTH:
            self.assertEqual([time[5:7] for time in self.starts(name)], [f"{month:02}" for month in range(1, 13)], name)


class Counting(DaysCase):
    def upcoming(self, name, count):
        return [time[5:10] for time in self.api("GET", f"/jobs/{name}/upcoming?count={count}")["upcoming"]]

    def test_each_view_has_the_fourth_business_day(self):
        self.holidays("01-01")
        self.jobs("0 7 4B * *", "skip", PLACES)
        self.assertEqual(self.upcoming("node", 3), ["01-05", "02-06", "03-06"])
        self.assertEqual(self.api("GET", "/jobs/node")["next_run"], at("01-05"))
        self.assertEqual([run["due"] for run in self.api("GET", f"/forecast?job=node&until={at('01-07')}")["runs"]], [at("01-05")])
        self.assertIn("leaves out this day", self.explain("node", at("01-04"))["detail"])
        self.assertEqual(self.explain("node", at("01-05"))["result"], "future")

        for day in "01-04", "01-05", "02-06":
            self.go_to(at(day))
        self.assert_starts("01-05", "02-06", names=PLACES)
        for name in PLACES:
            self.assertEqual(self.periods(name), [("2034-12-06", "2035-01-05"), ("2035-01-05", "2035-02-06")], name)
            self.assertFalse(any("moved_from" in run for run in self.node.executions(name)), name)
        self.assertEqual((self.api("GET", "/jobs/node/missed")["missed"], self.problems()), ([], []))

    def test_the_weekend_is_closed_unless_the_calendars_define_the_week(self):
        self.api("PUT", "/calendars/holidays", {"days": ["01-01"], "periods": [{"from": at("01-02", "06:00"), "to": at("01-02", "08:00")}]})
        self.api("PUT", "/calendars/gulf", {"weekly": [{**WEEKEND[0], "days": "FRI,SAT"}]})
        self.api("PUT", "/calendars/open", {"days": ["2035-01-02/2035-01-06"]})
        for name, fields, day in (("none", {}, "01-05"), ("holidays", {"exclude": ["holidays"]}, "01-08"), ("gulf", {"exclude": ["gulf"]}, "01-07"),
                                  ("open", {"only": ["open"]}, "01-06")):
            self.job(name, schedule="0 7 5B * *", **fields)
            self.assertEqual(self.upcoming(name, 1), [day], name)

    def test_an_edit_of_the_calendar_or_of_the_job_neither_doubles_nor_loses_a_month(self):
        def set_exclude(*names):
            for name in BOTH:
                self.api("PATCH", f"/jobs/{name}", {"exclude": list(names)})
            self.node.clock.step(2)

        self.holidays("01-02", "02-01", "02-02")
        for name in BOTH:
            self.job(name, schedule="0 7 4B * *", **PLACES[name])
        self.go_to(at("01-04"))
        set_exclude("closed")  # 5 January would now be the day
        self.go_to(at("01-05"))
        self.go_to(at("02-07", "12:00"))
        self.holidays("01-02", "02-01", "03-01")  # 8 February becomes the 7th, which is over
        self.go_to(at("02-08"))
        self.go_to(at("03-06", "12:00"))
        set_exclude()
        self.go_to(at("03-07"))
        self.assert_starts("01-04", "02-07", "03-06")

        set_exclude("closed")
        self.go_to(at("03-20"))
        for name in BOTH:
            self.node.post(f"/api/v1/jobs/{name}/backfill", {"from": at("01-01"), "to": at("03-19")})
        self.node.clock.step(30)
        self.assert_starts("01-04", "02-07", "03-06")

    def test_a_month_without_the_day_is_a_problem_that_a_retry_closes(self):
        self.holidays()
        answer = self.node.post("/api/v1/jobs?dry_run=true", {"name": "a", "command": "true", "schedule": "0 7 22B * *"}).json
        self.assertEqual([(one["code"], "2035-02" in one["message"]) for one in answer["warning_details"]], [("month_without_run", True)])
        self.jobs("0 7 22B * *", "skip", PLACES)
        self.assertEqual(self.upcoming("node", 2), ["01-30", "03-30"])
        self.go_to(at("01-30"))
        self.go_to(at("02-28"))
        self.node.clock.step(60)
        self.assertEqual(sorted((one["job_name"], "business days" in one["cause"]) for one in self.problems()), [(name, True) for name in sorted(PLACES)])
        self.assertEqual([self.events(name) for name in PLACES], [["missed"]] * len(PLACES))
        self.assertIn("fewer business days", self.explain("node", at("02-28"))["detail"])

        for name in "node", "all-hosts":
            self.api("POST", f"/problems/{self.problems(name)[0]['id']}/retry", {})
        self.node.clock.step(15)
        self.assertEqual(len(self.problems()), len(PLACES) - 2)
        self.go_to(at("03-30"))
        self.assertEqual(self.problems(), [])
        self.assertEqual({name: self.periods(name)[-1][0] for name in BOTH}, {"node": "2035-02-28", "autonomous": "2035-01-30"})

    def test_a_job_that_counts_owes_the_month_without_the_day(self):
        self.holidays()
        self.jobs("0 7 LB-21 * *", "skip", ["node"], every_run_counts=True)
        for day in "01-02", "02-01", "03-01":
            self.go_to(at(day))
        for problem in self.problems():
            self.api("POST", f"/problems/{problem['id']}/retry", {})
        self.node.clock.step(15)
        self.assertEqual(self.problems(), [])
        self.assertEqual(self.periods("node")[1:], [("2035-02-01", "2035-03-01"), ("2035-01-02", "2035-02-01")])

    def test_a_day_that_no_month_has_is_refused(self):
        answer = self.node.post("/api/v1/jobs", {"name": "a", "command": "true", "schedule": "0 7 24B * *"})
        self.assertIn("has so many business days", answer.json["errors"][0]["message"])

    def test_the_suggested_expression_works(self):
        for text, first in (("4th business day of the month", "01-04T07:00"), ("last business day of the month at 18:00", "01-31T18:00"),
                            ("two business days before the end at 6:30pm", "01-29T18:30"), ("second last working day", "01-30T07:00")):
            message = self.node.post("/api/v1/jobs", {"name": "a", "command": "true", "schedule": text}).json["errors"][0]["message"]
            job = self.api("POST", "/jobs", {"name": f"at-{first[:5]}", "command": "true", "schedule": message.split('"')[3]})
            self.assertEqual(job["next_run"], f"2035-{first}:00.000Z", message)


class Advice(CtlCase):
    def test_the_advice_keeps_the_month(self):
        self.node.put("/api/v1/calendars/closed", {"days": ["08-01/08-31"], "weekly": WEEKEND})

        def advice(**fields):
            answer = self.node.post("/api/v1/jobs?dry_run=true", {"name": "a", "command": "true", "exclude": ["closed"], **fields}).json
            return [one["fix"] for one in answer.get("warning_details", ()) if one["code"] == "month_without_run"]

        for schedule, fix in (("0 7 1 * *", "on_excluded: next"), ("0 7 L * *", "on_excluded: previous")):
            self.assertEqual(advice(schedule=schedule), [fix])
            self.assertEqual(advice(schedule=schedule, **dict([fix.split(": ")])), [])
            self.assertEqual(advice(schedule=schedule, ignore_advice=["month_without_run"]), [])
        for schedule in "0 7 * * *", "0 7 1,15 * *", "0 7 * * MON#1":  # the last one lacks only August, on purpose
            self.assertEqual(advice(schedule=schedule), [])

        job = {"name": "a", "schedule": "0 7 1 * *", "exclude": ["closed"], "command": "echo a"}
        path = self.file("jobs.json", json.dumps({"calendars": [{"name": "closed", "weekly": WEEKEND}], "jobs": [job]}))
        self.assertIn("on_excluded", "".join(self.ctl("job", "apply", "-f", path, "--dry-run", "--fail-on", "warning")))

        self.ctl("job", "create", "payroll", "--schedule", "0 7 L * *", "--exclude", "closed", "--on-excluded", "previous", "--command", "true")
        self.assertRegex(self.out("job", "upcoming", "payroll", "--count", "3"), r"moved:\n  2035-03-30.*  from 2035-03-31.*  calendar closed\n")

    def test_a_file_with_the_job_and_its_calendar_gets_no_warning(self):
        job = {"name": "payroll", "schedule": "0 7 L * *", "exclude": ["closed"], "on_excluded": "previous", "command": "true"}
        path = self.file("jobs.json", json.dumps({"calendars": [{"name": "closed", "weekly": WEEKEND}], "jobs": [job]}))
        for words in (("validate",), ("job", "check", "-f"), ("job", "try", "-f"), ("job", "apply", "-f")):
            self.assertNotIn("no effect", "".join(self.ctl(*words, path)), words)


if __name__ == "__main__":
    unittest.main()
