# ctest: tier=main
"""What views and messages say about held runs, moved due times and `end_at`. 1 January 2035 is a Monday."""
import re
import shlex
import unittest

from support.world import START, CtlCase

from support.ctl import REFUSED
from support.harness import instant, rfc3339
from support.world_cases.calendars import PLACES, CalendarCase

AT_20 = "20 35 0 * * *"


class HeldRuns(CalendarCase):
    def hold(self, **fields):
        """Returns a catch-up that waits until second 600."""
        self.hours((60, 600))
        self.job("repair", schedule=AT_20, exclude=["office"], **fields)
        self.node.stop()
        self.step_to(100)
        self.node.start()
        self.step_to(115)
        [run] = self.node.executions("repair")
        self.assertEqual(run["reason"], "excluded_hours")
        return run

    def test_it_waits_for_no_lock(self):
        run = self.hold(locks=["db"])
        self.assertNotIn("waits_for", {**run, **self.node.execution(run["id"])})

    def test_a_deadline_in_the_hours_is_at_risk(self):
        self.assertEqual(self.node.execution(self.hold(deadline="5m")["id"])["deadline"]["state"], "at_risk")

    def test_the_forecast_knows_the_catchup_window(self):
        def starts():
            return len(self.api("GET", f"/forecast?job=repair&until={rfc3339(START + 3600)}")["runs"])

        self.hold(catchup_window="1h")
        self.assertEqual(starts(), 1)
        self.api("PATCH", "/jobs/repair", {"catchup_window": "5m"})
        self.assertEqual(starts(), 0)
        self.step_to(610)
        self.assertEqual(self.starts("repair"), [])
        self.assertIn("catchup_window ended", self.node.executions("repair")[0]["error"])

    def test_the_forecast_knows_end_at(self):
        self.job("first", "sleep 60", schedule=AT_20)
        self.node.trigger("first")  # for its usual duration
        self.step_to(70)
        self.hours((180, 600))
        self.api("PATCH", "/jobs/first", {"schedule": "30 37 0 * * *"})
        for name, end in ("cut", 600), ("kept", 605):
            self.job(name, depends_on=["first"], exclude=["office"], end_at=rfc3339(START + end))
        self.assertEqual([run["name"] for run in self.api("GET", f"/forecast?until={rfc3339(START + 700)}")["runs"]], ["first", "kept"])
        self.step_to(700)
        self.assertEqual((self.seconds("cut"), self.seconds("kept")), ([], [150]))

    def test_the_alert_keeps_a_long_error_whole(self):
        self.hours((30, 600))
        self.node.create(name="silent", schedule=AT_20, command="no-such-program; true", exclude=["office"], retry_policy={"max_attempts": 2, "initial_interval": "20s"})
        self.step_to(40)
        [run] = self.node.executions("silent")
        self.assertGreater(len(run["error"]), 160)
        self.assertIn(run["error"] + "; its retry waits", str(self.problems("silent")))


class Jitter(CalendarCase):
    def test_it_ends_before_end_at(self):
        for name, place in PLACES.items():
            self.job(name, schedule=AT_20, jitter="12h", end_at=rfc3339(START + 50), **place)
        [expected] = self.api("GET", f"/forecast?job=node&until={rfc3339(START + 50)}")["runs"]
        self.step_to(50)
        self.assertEqual({name: self.seconds(name) for name in PLACES}, dict.fromkeys(PLACES, [20]))
        self.assertEqual(instant(self.node.executions("node")[0]["started_at"]), instant(expected["start"]))

    def test_it_ends_before_hours_that_last_until_the_next_due_time(self):
        self.api("PUT", "/calendars/window", {"weekly": [{"from": "00:36", "to": "00:37"}]})
        for name, place in PLACES.items():
            self.job(name, schedule="36 0 * * *", jitter="12h", only=["window"], **place)
        [expected] = self.api("GET", f"/forecast?job=node&until={rfc3339(START + 120)}")["runs"]
        self.step_to(120)
        self.assertEqual({name: self.seconds(name) for name in PLACES}, dict.fromkeys(PLACES, [60]))
        self.assertEqual(instant(self.node.executions("node")[0]["started_at"]), instant(expected["start"]))


class Answers(CtlCase):
    def create(self, name, schedule, *words):
        return self.ctl("job", "create", name, "--schedule", schedule, "--command", "sleep 60", *words)[1]

    def on_day(self, day):
        self.node.clock.set(instant(f"2035-{day}T07:00:00.000Z") - 2)
        self.node.clock.step(120)

    def test_a_job_ends_after_its_last_moved_time(self):
        def ended():
            return re.findall(r"Warning: +(\w+) has ended", self.out("status"))

        self.assertIn("1 date range", self.out("calendar", "set", "term", "2035-01-08/2035-01-10"))
        self.create("later", "0 7 6 1 *", "--only", "term", "--on-excluded", "next")
        self.create("earlier", "0 7 20 1 *", "--only", "term", "--on-excluded", "previous")
        self.on_day("01-07")
        self.assertEqual(ended(), [])
        self.assertIn("its last date is 2035-01-10", self.out("status"))
        self.on_day("01-08")
        self.assertEqual(ended(), ["later"])
        self.on_day("01-10")
        self.assertEqual(ended(), ["later", "earlier"])

    def test_end_at_names_the_last_moved_time(self):
        self.out("calendar", "set", "closed", "SAT,SUN")
        for name, day, direction, end, last in (("first", "1", "next", "2035-04-02", "2035-03-01"), ("last", "L", "previous", "2035-03-31", "2035-03-30")):
            self.create(name, f"0 7 {day} * *", "--exclude", "closed", "--on-excluded", direction)
            self.assertIn(f"last due time before end_at is {last} 07:00", self.out("job", "update", name, "--end-at", end))

    def test_explain_says_that_a_time_has_moved_beyond_end_at(self):
        self.out("calendar", "set", "closed", "SAT,SUN")
        self.create("first", "0 7 1 * *", "--exclude", "closed", "--on-excluded", "next", "--end-at", "2035-04-02")
        answer = self.node.get("/api/v1/jobs/first/explain?at=2035-04-01T07:00:00Z").json["answers"][0]
        self.assertRegex(answer["detail"], r"has moved to .*04-02.*\(end_at\), so it gets no run")

    def test_a_backfill_says_that_it_cannot_run_in_parallel(self):
        backfill = ("job", "backfill", "daily", "--since", "2034-12-01", "--until", "2034-12-09", "--parallel", "4")
        self.create("daily", "0 7 * * *")
        advice = re.search(r"one at a time.*`chronosctl (.*)`", self.ctl(*backfill, "--dry-run")[1])[1]
        self.ctl(*shlex.split(advice))
        self.assertNotIn("warning", self.ctl(*backfill)[1])
        self.node.clock.step(5)
        self.assertEqual([run["status"] for run in self.node.executions("daily")], ["running"] * 4)

        self.create("limited", "0 7 * * *", "--concurrency", "allow", "--max-concurrent", "2")
        self.assertIn("2 at a time", self.ctl(*backfill[:2], "limited", *backfill[3:])[1])

    def test_guesses_lead_to_the_right_form(self):
        def refusal(schedule):
            return self.err("job", "create", "a", "--schedule", schedule, "--command", "true", code=REFUSED)

        self.assertIn("/P2W", refusal("every second friday at 18:00"))
        self.assertNotIn("/P2W", refusal("every second friday of the month"))
        self.assertNotIn("@at", refusal("last friday"))
        self.assertIn("SAT,SUN", self.err("calendar", "set", "closed", "weekends", code=REFUSED))
        self.assertIn("09:00-17:00", self.err("calendar", "set", "closed", "Mon-Fri 9-17", code=REFUSED))

        self.out("calendar", "set", "closed", "SAT,SUN", "01-01", "01-31")
        for name, day in ("first", "01-02"), ("last", "01-30"):
            [schedule] = re.findall(r'write "(.*)", and exclude', refusal(f"{name} business day of the month"))
            self.create(name, schedule, "--exclude", "closed")
            self.assertEqual(self.job(name)["next_run"], f"2035-{day}T07:00:00.000Z")


if __name__ == "__main__":
    unittest.main()
