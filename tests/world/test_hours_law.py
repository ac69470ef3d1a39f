# ctest: tier=ci
"""The work law for excluded hours: random jobs, hours, failures, pauses and outages. It reads only what the commands wrote, and the problems.

No attempt starts in excluded hours, no due time succeeds twice, and work that is missing in the end is a problem with a message."""
import os
import random
import unittest

from support.world import START

from support import simulation
from support.harness import rfc3339
from support.world_cases.calendars import PLACES, CalendarCase

SEEDS, BEAT_S, LAST_S = 12, 60, 480
KEPT_SEEDS = (380049649, 775412764)  # each has failed once
FEATURES = {"retry_policy": [{"max_attempts": 3, "initial_interval": "17s"}], "jitter": ["40s"], "catchup_window": ["90s"],
            "missed_run_policy": ["execute_all"], "concurrency": ["allow", "replace", "queue", "queue_all"], "every_run_counts": [True]}


class Story(CalendarCase):
    def play(self, numbers):
        begins = sorted(numbers.sample(range(BEAT_S, LAST_S, BEAT_S), 3))
        spans = [(begin + 5, begin + numbers.choice((35, 60, 95, 120))) for begin in begins]
        self.hours(*spans)
        jobs = {}
        for name, place in PLACES.items():
            fields = {field: numbers.choice(values) for field, values in FEATURES.items() if numbers.random() < 0.4}
            jobs[name] = {field: value for field, value in fields.items() if (name, field) != ("autonomous", "every_run_counts")}
            work = f'test ! -e {self.broken} && echo "done-$CHRONOS_JOB_NAME $CHRONOS_SCHEDULED_TIME" >>{self.notes}'
            self.job(name, work, schedule="* * * * *", end_at=rfc3339(START + LAST_S + 1), exclude=["office"], **jobs[name], **place)

        due = [time for time in range(BEAT_S, LAST_S + 1, BEAT_S) if not any(begin <= time < end for begin, end in spans)]
        is_down = False
        for second in range(5, LAST_S + 200, 5):
            before = {name: len(self.starts(name)) for name in jobs}
            if second % 30 == 20:
                self.broken.touch() if numbers.random() < 0.4 else self.broken.unlink(missing_ok=True)
                if is_down != (second < LAST_S and numbers.random() < 0.3):
                    self.start_all() if is_down else self.stop_all()
                    is_down = not is_down
            if second == due[-1]:
                done_in_time = {name: self.seconds(f"done-{name}") for name in jobs}
            self.step_to(max(second + 0.5, self.node.clock.now() - START))
            if any(begin < second - 5 and self.node.clock.now() - START < end for begin, end in spans):
                self.assertEqual({name: len(self.starts(name)) for name in jobs}, before, f"a start at {second} in {spans}: {jobs}")

        for name, fields in jobs.items():
            done, story = self.seconds(f"done-{name}"), f"{name} with {fields}, hours {spans}: {self.results(name)}"
            self.assertEqual(len(done), len(set(done)), story)
            self.assertNotIn("pending", [status for status, _ in self.results(name)], story)
            wanted = due if "every_run_counts" in fields else due[-1:]
            if "every_run_counts" not in fields and "concurrency" not in fields and done != done_in_time[name]:
                wanted = []  # `forbid` skips the last due time for an earlier run, which has then done the work
            if set(wanted) - set(done):
                self.assertTrue(self.problems(name) and self.events(name), story)
            elif "missed_run_policy" not in fields:
                self.assertEqual(self.problems(name), [], story)


class HoursLaw(unittest.TestCase):
    def test_no_start_in_excluded_hours_and_no_silent_loss(self):
        first = int(os.environ.get("CHRONOS_TEST_SEED", 1))
        seeds = range(first, first + int(os.environ.get("CHRONOS_TEST_SEEDS", SEEDS)))
        for seed in (*seeds, *(() if "CHRONOS_TEST_SEED" in os.environ else KEPT_SEEDS)):
            simulation.SEED, story = seed, Story()
            with self.subTest(seed=seed):
                try:
                    story.setUp()
                    story.play(random.Random(seed))
                finally:
                    story.doCleanups()


if __name__ == "__main__":
    unittest.main()
