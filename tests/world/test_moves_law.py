# ctest: tier=ci
"""The law of moved due times: weekly jobs, and holidays that change from day to day, with outages. It has no rule for where a time moves after an edit.

Each original time gets one run or one report. A run is on an allowed day, and the forecast has said so. Each view names the original time, and
a backfill repeats no work. The same holds for each month of a job that counts business days, and its periods have no gaps. 1 January 2035 is a Monday."""
import os
import random
import unittest

from support.world import START

from support import simulation
from support.harness import instant, rfc3339
from support.world_cases.calendars import PLACES, CalendarCase

SEEDS, WEEKS, DAY_S = 4, 4, 86400
FIRST_S = instant("2035-01-01T07:00:00Z")
ORIGINALS = [3 + 7 * week for week in range(WEEKS)]  # the Thursdays, in days after the first one
REACH = 2  # the holidays lie so near to a Thursday that the times of two weeks never meet


def at(day, seconds=0):
    return rfc3339(FIRST_S + day * DAY_S + seconds)


def day_of(time):
    return round((instant(time) - FIRST_S) / DAY_S)


class Story(CalendarCase):
    config = "storage: {execution_retention: 60d}\n"

    def edit(self, numbers):
        self.holidays = {day + offset for day in ORIGINALS for offset in range(-REACH, REACH + 1) if numbers.random() < (0.5 if offset else 0.8)}
        self.api("PUT", "/calendars/closed", {"days": ["12-25", *(at(day)[:10] for day in sorted(self.holidays))]})
        self.edits.append((rfc3339(self.node.clock.now())[5:16], sorted(self.holidays)))
        self.node.clock.step(3)

    def is_announced(self, name, day):
        upcoming = self.api("GET", f"/jobs/{name}/upcoming?count=1")["upcoming"] == [at(day)]
        forecast = [run["due"] for run in self.api("GET", f"/forecast?job={name}&from={at(day, -1)}&until={at(day, 60)}")["runs"]]
        self.assertEqual(forecast, [at(day)] * upcoming, f"{name} on day {day}")
        self.assertEqual(self.explain(name, at(day))["result"] == "future", upcoming, f"{name} on day {day}")
        return upcoming

    def pass_day(self, day, jobs, is_down):
        self.node.clock.set(FIRST_S + day * DAY_S - 5)
        self.node.clock.step(2)
        announced = {name for name in jobs if self.is_announced(name, day)}
        self.assertFalse(announced and day in self.holidays, f"{announced} on the holiday {day}")
        if is_down:
            self.stop_all()
            self.node.clock.set(FIRST_S + day * DAY_S + 7200)
            self.start_all()
        self.node.clock.step(15)
        expected = {name for name in announced if not (is_down and "catchup_window" in jobs[name])}
        self.assertEqual({name for name in jobs if at(day) in self.starts(name)}, expected, f"day {day}")

    def check(self, name, fields):
        runs = [run for run in reversed(self.node.executions(name)) if run["status"] == "success"]
        self.assertEqual([run["scheduled_time"] for run in runs], self.starts(name))
        done = [day_of(run.get("moved_from", run["scheduled_time"])) for run in runs]
        for run in runs:
            answer = self.explain(name, run["scheduled_time"])
            self.assertEqual((answer["result"], "has moved here" in answer["detail"]), ("ran", "moved_from" in run), answer)

        dropped = [gap["first"] for gap in self.api("GET", f"/jobs/{name}/missed")["missed"] for _ in range(gap["count"])]
        skipped = [run["scheduled_time"] for run in self.node.executions(name) if run["status"] == "skipped"]
        missed = {day_of(time) // 7 * 7 + ORIGINALS[0] for time in dropped + skipped}
        self.assertEqual(sorted(done + list(missed)), ORIGINALS, f"{name} with {fields}: done {done}, missed {dropped + skipped}; {self.edits}")
        self.assertEqual("missed" in self.events(name), bool(missed), name)

        self.api("POST", f"/jobs/{name}/backfill", {"from": rfc3339(START), "to": at(7 * WEEKS - 1, 1)})
        self.node.clock.step(30)
        filled = [run for run in self.node.executions(name) if run["trigger"] == "backfill"]
        self.assertEqual(sorted(day_of(run.get("moved_from", run["scheduled_time"])) for run in filled), sorted(missed), name)
        return sum("moved_from" in run for run in runs)

    def play(self, numbers):
        """Returns how many runs have moved."""
        self.edits = []
        self.edit(numbers)
        jobs = {name: {"on_excluded": numbers.choice(("next", "previous")), **numbers.choice(({}, {"catchup_window": "1h"}))} for name in PLACES}
        for name, fields in jobs.items():
            self.job(name, schedule="0 7 * * THU", exclude=["closed"], **fields, **PLACES[name])
        for day in range(7 * WEEKS):
            self.pass_day(day, jobs, is_down=numbers.random() < 0.2)
            if numbers.random() < 0.4:
                self.edit(numbers)
        return sum(self.check(name, fields) for name, fields in jobs.items())


class BusinessStory(Story):
    """January and February, up to the day on which the third business day has come for certain."""
    MONTHS, DAYS = (0, 31), 12

    def edit(self, numbers):
        self.holidays = {first + day for first in self.MONTHS for day in range(6) if numbers.random() < 0.4}
        self.api("PUT", "/calendars/closed", {"days": ["12-25", *(at(day)[:10] for day in sorted(self.holidays))]})
        self.edits.append((rfc3339(self.node.clock.now())[5:16], sorted(self.holidays)))
        self.node.clock.step(3)

    def check(self, name, fields):
        done = [original[:7] for _, original in self.periods(name)]
        dropped = [gap["first"] for gap in self.api("GET", f"/jobs/{name}/missed")["missed"]]
        skipped = [run["scheduled_time"] for run in self.node.executions(name) if run["status"] == "skipped"]
        missed = {time[:7] for time in dropped + skipped}
        self.assertEqual(sorted(done + list(missed)), ["2035-01", "2035-02"], f"{name} with {fields}: {self.edits}")
        self.assertEqual("missed" in self.events(name), bool(missed), name)
        self.assertEqual([previous[:7] for previous, _ in self.periods(name)], ["2034-12", *done][:-1], name)

        self.api("POST", f"/jobs/{name}/backfill", {"from": rfc3339(START), "to": at(self.MONTHS[-1] + self.DAYS - 1, 1)})
        self.node.clock.step(30)
        self.assertEqual(sorted(original[:7] for _, original in self.periods(name)), ["2035-01", "2035-02"], f"{name} with {fields}: {self.edits}")

    def play(self, numbers):
        self.edits = []
        self.edit(numbers)
        jobs = {name: numbers.choice(({}, {"catchup_window": "1h"})) for name in PLACES}
        for name, fields in jobs.items():
            self.job(name, schedule="0 7 3B * *", exclude=["closed"], **fields, **PLACES[name])
        for day in (first + day for first in self.MONTHS for day in range(self.DAYS)):
            self.pass_day(day, jobs, is_down=numbers.random() < 0.2)
            if numbers.random() < 0.4:
                self.edit(numbers)
        for name, fields in jobs.items():
            self.check(name, fields)


class MovesLaw(unittest.TestCase):
    def test_each_month_gets_one_run_or_one_report(self):
        first = int(os.environ.get("CHRONOS_TEST_SEED", 1))
        kept = () if "CHRONOS_TEST_SEED" in os.environ else (84945577,)  # an edit moves a missed time to an earlier day
        for seed in (*range(first, first + int(os.environ.get("CHRONOS_TEST_SEEDS", SEEDS // 2))), *kept):
            simulation.SEED, story = seed, BusinessStory()
            with self.subTest(seed=seed):
                try:
                    story.setUp()
                    story.play(random.Random(seed))
                finally:
                    story.doCleanups()

    def test_each_original_time_gets_one_run_or_one_report(self):
        first, moved = int(os.environ.get("CHRONOS_TEST_SEED", 1)), 0
        for seed in range(first, first + int(os.environ.get("CHRONOS_TEST_SEEDS", SEEDS))):
            simulation.SEED, story = seed, Story()
            with self.subTest(seed=seed):
                try:
                    story.setUp()
                    moved += story.play(random.Random(seed))
                finally:
                    story.doCleanups()
        self.assertTrue(moved or "CHRONOS_TEST_SEED" in os.environ)


if __name__ == "__main__":
    unittest.main()
