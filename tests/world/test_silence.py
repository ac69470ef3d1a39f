# ctest: tier=main
"""`max_silence` means that no work was done. test_silence_law.py has the placements, and here are the cases that it lacks."""
import unittest
from urllib.parse import urlsplit

from support.world import START, Fleet

from support.harness import rfc3339
from support.world_cases import on_call
from support.world_cases.on_call import EACH_MINUTE
from support.world_cases.problems import DAY_S, HOUR_S, MINUTE_S

IDLE = {"skip_exit_codes": [3]}  # a job that fails has nothing to do instead
MONDAY = START - START % DAY_S
FRIDAY, SUNDAY, NEXT_MONDAY = (MONDAY + days * DAY_S for days in (4, 6, 7))


class Case(on_call.Case):
    def silent(self):
        return sorted(name for kind, name in self.problems("kind", "job_name") if kind == "silent")

    def go_to(self, time, seconds=30):
        self.node.clock.set(time - 2)
        self.node.clock.step(2 + seconds)


class Weekend(Case):
    def setUp(self):
        super().setUp()
        self.go_to(FRIDAY - 12 * HOUR_S)
        self.api("PUT", "/calendars/closed", {"weekly": [{"days": "SAT,SUN", "from": "00:00", "to": "24:00"}]})

    def test_the_alert_waits_for_the_run_on_monday(self):
        tokyo = {"schedule": "0 8 * * *", "timezone": "Asia/Tokyo"}  # 23:00 UTC on the day before
        watched = {"max_silence": "26h", **IDLE}
        self.job("calendar", **tokyo, exclude=["closed"], **watched)
        self.job("moved", **tokyo, exclude=["closed"], on_excluded="next", **watched)
        self.job("works", "sleep 20;", **tokyo, exclude=["closed"], **watched)
        self.job("daily", **tokyo)
        self.job("step", depends_on=["daily"], exclude=["closed"], **watched)
        self.job("below", depends_on=["step"], **watched)
        for day in range(3):
            self.go_to(FRIDAY + day * DAY_S - HOUR_S)
        self.go_to(SUNDAY + 22 * HOUR_S)
        self.restart()
        self.minutes()
        self.assertEqual(self.problems(), [])

        self.fails("calendar", "moved", "step")
        self.go_to(NEXT_MONDAY - HOUR_S)
        self.assertEqual(self.silent(), ["below", "calendar", "moved", "step"])
        self.assertEqual(self.told(), ["silent"] * 4)

    def test_an_edit_changes_no_past_due_time(self):
        self.job("quiet", schedule="0 7 * * *", exclude=["closed"], max_silence="26h")
        self.job("idle", schedule="0 7 * * *", max_silence="60h", **IDLE)
        self.fails("idle")
        self.go_to(FRIDAY + 7 * HOUR_S)
        self.api("PATCH", "/jobs/idle", {"schedule": "@monthly"})
        self.go_to(SUNDAY + 12 * HOUR_S)
        self.api("PATCH", "/jobs/quiet", {"exclude": None})
        self.minutes()
        self.assertEqual(self.silent(), ["idle"])

    def test_a_join_waits_for_its_last_parent(self):
        for name, time in (("early", "0 5"), ("late", "0 7"), ("near", "2 5,7")):
            self.job(name, schedule=f"{time} * * MON-FRI")
        self.job("by-hand")
        self.job("all", depends_on=["early", "late"], max_silence="26h")
        self.job("nearest", depends_on=["near", "late"], max_silence="26h")
        self.job("any", depends_on=["late", "by-hand"], depends_match="any", max_silence="26h")
        for day in FRIDAY, NEXT_MONDAY:
            for hour in 5, 7:
                self.go_to(day + hour * HOUR_S, 3 * MINUTE_S)
        self.assertEqual(self.told(), [])

    def test_a_ping_that_comes_early_does_the_work_of_its_due_time(self):
        job = self.node.create(name="ping", schedule="0 7 * * MON-FRI", ping={"grace": "5m"}, max_silence="26h")
        self.go_to(FRIDAY + 7 * HOUR_S - 20, 0)
        self.assertEqual(self.node.post(urlsplit(job["ping_url"]).path).status, 200)
        self.minutes()
        self.go_to(SUNDAY + 12 * HOUR_S)
        self.go_to(NEXT_MONDAY + 7 * HOUR_S, 4 * MINUTE_S)
        self.assertEqual(self.problems(), [])
        self.minutes(2)
        self.assertEqual(self.silent(), ["ping"])


class Work(Case):
    def test_a_job_without_a_due_time_left_alarms(self):
        self.api("PUT", "/calendars/term", {"periods": [{"from": rfc3339(START), "to": rfc3339(START + 90)}]})
        self.job("manual", max_silence="2m")
        self.job("ended", schedule=EACH_MINUTE, only=["term"], max_silence="2m")
        self.job("later", schedule=EACH_MINUTE, start_at=rfc3339(START + DAY_S), max_silence="2m")
        for name in "disabled", "paused", "runs":
            self.job(name, schedule=EACH_MINUTE)
            self.job(f"below-{name}", depends_on=[name], max_silence="2m", **{"only": ["term"]} if name == "runs" else {})
        self.out("job", "disable", "disabled")
        self.out("job", "pause", "paused")
        self.minutes(4)
        self.assertEqual(self.silent(), ["below-disabled", "below-runs", "ended", "manual"])

    def test_after_counts_from_the_end_of_an_idle_run(self):
        self.job("idle", schedule="@after 5m", max_silence="1m", **IDLE)
        self.job("hangs", "sleep 9999;", schedule="@after 5m", max_silence="2m")
        self.fails("idle")
        self.minutes(4)
        self.assertEqual(self.silent(), [])
        self.minutes(2)
        self.assertEqual(self.silent(), ["idle"])
        self.minutes(2)
        self.assertEqual(self.silent(), ["hangs", "idle"])

    def test_a_call_with_nothing_to_do_is_no_work(self):
        self.job("calls", max_silence="2m", **IDLE)
        self.fails("calls")
        for _ in range(3):
            self.api("POST", "/jobs/calls/calls", {})
            self.minutes()
        self.assertEqual(self.silent(), ["calls"])
        self.fails()
        self.api("POST", "/jobs/calls/calls", {})
        self.minutes()
        self.assertEqual(self.told(), ["silent", "recovered"])

    def test_a_backlog_of_idle_runs_is_no_work(self):
        fleet = self.enterContext(Fleet(self.node))
        fleet.add("web-1")
        for name in "idle", "works":
            self.job(name, schedule=EACH_MINUTE, placement={"hosts": ["web-1"]}, autonomous=True, max_silence="2m", **IDLE)
        self.fails("idle", "works")
        self.minutes(3)
        self.assertEqual(self.silent(), ["idle", "works"])
        self.node.stop()
        self.fails("idle")
        self.minutes(5)
        self.fails("idle", "works")
        self.minutes(5)
        self.node.start()
        self.minutes()
        self.assertEqual(self.silent(), ["idle"])


if __name__ == "__main__":
    unittest.main()
