# ctest: tier=ci search=none
"""The forecast is true: random jobs with calendars, pauses, locks, steps and fixed durations start when it has said, also over a clock change.
CHRONOS_TEST_SEED is the first seed and CHRONOS_TEST_SEEDS their number. Even seeds have the spring, and odd ones the autumn."""
import collections
import datetime
import os
import random
import re
import unittest

from support.world import Node

from support.harness import TestCase, instant, rfc3339

MINUTE, HOUR = 60, 3600
CHANGES = (instant("2035-03-25T01:00:00.000Z"), instant("2035-10-28T01:00:00.000Z"))  # of Berlin
ZONES = ("Europe/Berlin", "Europe/Berlin", "Europe/London", "UTC")
JOBS, STEPS = 9, 5
SEEDS = range(first := int(os.environ.get("CHRONOS_TEST_SEED", 0)), first + int(os.environ.get("CHRONOS_TEST_SEEDS", 2)))
KEPT_SEEDS = () if "CHRONOS_TEST_SEED" in os.environ else (158264004, 158264014, 158264046, 158264047, 158264203, 263877532,
                                                           25831356, 962293061, 425765262, 736952990, 840970724)  # each has failed once
KEPT_WAITS = () if "CHRONOS_TEST_SEED" in os.environ else (
    5,  # a blocked due time is replaced
    17276692,  # a due time waits behind a later start
    17276733,  # a skipped due time does not count for max_runs
    17276738,  # a due time that waits replaces a run that excluded hours hold
    17276760,  # a step leaves out the newest due time of @after, so the one before it counts
    17276770,  # open steps of one millisecond get a lock in the order of their ids
    17276773,  # the due time of @after is in the history
    17276779,  # a parent with @after has disabled itself
    17276802,  # `replace` spares a newer due time that waits
    17276805,  # a round would end one commit after it has freed a lock
    17276818,  # a step with a calendar gets a lock after its sibling
    31000019,  # a run above the parent does not end a block if the parent leaves its due time out
    32000000,  # excluded hours end while a run waits for a round
    32000001,  # a blocked due time does not replace a pending one
    32000047,  # a join is left out at the due time of its later parent
    32000059,  # a parent is blocked by its own parent
    36000051,  # a due time is blocked because the parent's run is replaced
)
KEPT_BUSINESS_DAYS = () if "CHRONOS_TEST_SEED" in os.environ else (35000018,)  # a join waits for the last run under max_runs


class Story:
    """Each job is due at a second of its own, and no run ends at a due time. Otherwise the order of two runs would be chance."""

    def __init__(self, seed):
        self.random, self.change = random.Random(seed), CHANGES[seed % 2]
        self.begin, self.end = self.change - 70 * MINUTE, self.change + 80 * MINUTE
        self.fires = 6 * (seed // 2 % JOBS) + 3  # two jobs would both be due at the end of the gap
        self.jobs = {f"job-{i}": self.job(second=6 * i + 3) for i in range(JOBS)}
        for i in range(STEPS):
            self.jobs[f"step-{i}"] = self.step()
        self.seconds = {name: self.random.randint(1, 14) * MINUTE + 0.02 * (i + 1) for i, name in enumerate(self.jobs)}
        for job in list(self.jobs.values())[:JOBS]:
            # A round can end one commit after its last run has freed a lock. Whether the next round gets that lock is a tie, too.
            # So the next run of a job with locks does not wait for the round, which it would do by default.
            job |= self.maybe(one_round_at_a_time=(0 if "locks" in job else 0.6, True))
            job |= {"concurrency_covers": "run"} if "locks" in job else {}
        self.separate_deferred_jobs()

    def move_due_times(self, seed):
        """Makes the times of the story's Sunday come from another day, and ends some steps early. It has random numbers of its own."""
        numbers = random.Random(f"moves {seed}")
        for job in self.jobs.values():
            if "exclude" in job and "depends_on" in job:  # the API refuses an end that leaves a schedule no time
                job["end_at"] = rfc3339(self.change + numbers.randint(-30, 70) * MINUTE + 1)
            if re.fullmatch(r"\d+ [\d,]+ (2|1,2,3) \* \* \*", job.get("schedule", "")):
                day, direction = numbers.choice((("FRI", "next"), ("SAT", "next"), ("MON", "previous")))
                job |= {"schedule": job["schedule"][:-1] + day, "on_excluded": direction, "exclude": [*job.get("exclude", ()), "closed"]}
        return self

    def count_business_days(self, seed):
        """Names the story's Sunday as a business day, from either end of its month."""
        numbers = random.Random(f"business days {seed}")
        sunday = datetime.date.fromisoformat(rfc3339(self.change)[:10])
        days = [day for day in range(1, 32) if sunday.replace(day=day).strftime("%a") not in ("Fri", "Sat", "Mon")]
        position = days.index(sunday.day)
        for job in self.jobs.values():
            if re.fullmatch(r"\d+ [\d,]+ (2|1,2,3) \* \* \*", job.get("schedule", "")):
                day = numbers.choice((f"{position + 1}B", f"LB-{len(days) - position - 1}"))
                job |= {"schedule": f"{job['schedule'][:-6]} {day} * *", "exclude": ["closed"], "only": []}
        return self

    def await_parents(self, seed):
        """Makes three jobs wait for other jobs or their steps. They have no locks, because the end of a wait is one commit later than a step's start."""
        numbers = random.Random(f"both {seed}")
        waiting = numbers.sample([name for name in self.jobs if name.startswith("job")], 3)
        parents = []
        for name, job in self.jobs.items():
            above = [one["job"] if isinstance(one, dict) else one for one in job.get("depends_on", ())]
            is_handler = any(isinstance(one, dict) and one["on"] == "failed" for one in job.get("depends_on", ()))
            if name not in waiting and set(above) <= set(parents) and not is_handler:
                parents.append(name)
        for name in waiting:
            job = self.jobs.pop(name)  # so that its parents have their schedules first
            job.pop("locks", None)
            job.pop("concurrency_covers", None)
            self.jobs[name] = job | {"depends_on": numbers.sample(parents, numbers.choice((1, 1, 2))), "start_when": "both"}
            parents.append(name)
        return self

    def separate_deferred_jobs(self):
        """A calendar defers @after to the moment at which it opens, so two such jobs with one calendar would ask for a lock together."""
        rivals = [job for job in self.jobs.values() if job.get("schedule", "").startswith("@after") and "locks" in job]
        for field, calendar in ("exclude", "periods"), ("exclude", "weekly"), ("only", "weekly"):
            deferred = [job for job in rivals if job.get(field) == [calendar]]
            for job in deferred[1:]:
                del job[field]

    def moment(self):
        return rfc3339(self.random.randrange(int(self.begin), int(self.end), MINUTE) + 1)

    def period(self, end):
        start = self.moment()
        return {"from": start, end: rfc3339(instant(start) + self.random.randint(5, 45) * MINUTE)}

    def maybe(self, **chances):
        return {name: value for name, (chance, value) in chances.items() if self.random.random() < chance}

    def common(self):
        choice = self.random.choice
        calendar = choice(({"exclude": ["periods"]}, {"exclude": ["periods"]}, {"exclude": ["weekly"]}, {"only": ["weekly"]}))
        return {**self.maybe(locks=(0.45, choice((["a"], ["b"], ["a", "b"], ["c"])))), **(calendar if self.random.random() < 0.4 else {})}

    def job(self, second):
        choice = self.random.choice
        minutes = ",".join(map(str, sorted(self.random.sample(range(60), self.random.randint(1, 5)))))
        every = choice((7, 10, 20))
        schedule = choice((f"{second} {minutes} 0-4 * * *", f"{second} {minutes} 2 * * *", f"{second} {minutes} 1,2,3 * * *", f"{second} */{every} 0-4 * * *",
                           f"{second} */{every} * * * *", f"@every {every}m", f"@after {every * 5}m"))
        concurrency = choice(("forbid", "forbid", "forbid", "allow", "queue", "queue_all", "replace"))
        start = {"start_at": rfc3339(self.begin - 10 * MINUTE + second)} if schedule[0] == "@" else self.maybe(start_at=(0.1, self.moment()))
        # The jitter is a hash of the due time, and under @after that moves if a run ends a millisecond later.
        jitter = (0 if schedule.startswith("@after") else 0.15, "4m")
        return {"schedule": schedule, "timezone": choice(ZONES), "dst_gap": "fire" if second == self.fires else "skip", "dst_overlap": choice(("first", "second", "both")),
                "concurrency": concurrency, **({"max_concurrent": 2} if concurrency == "allow" else {}), **start, **self.common(),
                **self.maybe(jitter=jitter, max_runs=(0.1, 3))}

    def step(self):
        parents = self.random.sample(sorted(self.jobs), self.random.choice((1, 1, 1, 2)))
        on = self.random.choice(("success", "success", "success", "any", "failed"))
        return {"depends_on": [{"job": parents[0], "on": on}, *parents[1:]], **self.common(), **self.maybe(depends_match=(0.5 * (len(parents) > 1), "any"))}


class Law(TestCase):
    def done(self, answer):
        self.assertLess(answer.status, 300, answer)
        return answer.json

    def prepare(self, node, story):
        """Each job runs once for its usual duration. The forecast then meets runs that are open."""
        self.done(node.put("/api/v1/calendars/periods", {"periods": [story.period("to") for _ in range(2)]}))
        self.done(node.put("/api/v1/calendars/weekly", {"timezone": "Europe/Berlin", "days": ["06-01"], "weekly": [{"days": "SUN", "from": "01:20", "to": "03:10"}]}))
        self.done(node.put("/api/v1/calendars/closed", {"weekly": [{"days": "FRI,SAT,MON", "from": "00:00", "to": "24:00"}]}))
        self.done(node.put("/api/v1/locks/c", {"capacity": 2}))
        for name, seconds in story.seconds.items():
            node.create(name=name, schedule="@manually", command=f"sleep {seconds:.2f}")
            node.trigger(name)
        node.clock.step(story.begin - 15 * MINUTE - node.clock.now())
        for name, fields in story.jobs.items():
            self.done(node.patch(f"/api/v1/jobs/{name}", fields))
        for _ in range(2):
            self.done(node.post("/api/v1/pauses", {"jobs": story.random.sample(sorted(story.jobs), 2), **story.period("until")}))
        node.clock.step(story.begin - node.clock.now())

    def check(self, story):
        with Node(now=story.begin - 31 * MINUTE) as node:
            self.prepare(node, story)
            path = f"/api/v1/forecast?from={rfc3339(story.begin)}&until={rfc3339(story.end)}&step_ms=60000&limit=1000"
            forecast = self.done(node.get(path))
            said = collections.defaultdict(list)
            for run in forecast["runs"]:
                said[run["name"]] += [instant(run["start"])] * (instant(run["start"]) >= story.begin)
            counted = {one["name"]: self.done(node.get(f"{path}&job={one['name']}"))["steps"] for one in forecast["frequent"]}
            node.clock.step(story.end - node.clock.now())
            runs = node.executions()
        self.assertGreater(forecast["totals"]["runs"], JOBS)
        wrong = []
        for name, fields in story.jobs.items():
            starts = sorted(at for run in runs if run["job_name"] == name and run["started_at"] and story.begin <= (at := instant(run["started_at"])) < story.end)
            if name in counted:
                said[name] = [instant(step["start"]) for step in counted[name] for _ in range(step["runs"])]
                starts = [at // MINUTE * MINUTE for at in starts]
            if len(starts) != len(said[name]) or any(abs(a - b) > 0.5 for a, b in zip(starts, said[name])):
                wrong.append(f"{name} {fields}, {story.seconds[name]} s\n  forecast {[rfc3339(at)[11:] for at in said[name]]}\n  started  {[rfc3339(at)[11:] for at in starts]}")
        self.assertEqual(len(wrong), 0, "\n" + "\n".join(wrong))
        return runs

    def test_the_same_starts(self):
        for seed in (*SEEDS, *KEPT_SEEDS):
            with self.subTest(seed=seed):
                self.check(Story(seed))

    def test_a_step_below_a_join_with_any_waits_for_all_parents(self):
        story = Story(0)
        for name in story.jobs:
            story.jobs[name] = {"schedule": "3 */30 * * * *"} if name.startswith("job") else {"depends_on": ["job-0"]}
            story.seconds[name] = MINUTE
        story.seconds["step-0"] = 9 * MINUTE
        story.jobs["step-1"] = {"depends_on": ["job-0", "step-0"], "depends_match": "any"}
        story.jobs["step-2"] = {"depends_on": ["step-1"]}
        self.check(story)

    def test_a_due_time_waits_behind_a_run_that_came_to_the_gate_after_it(self):
        story = Story(0)
        for name in story.jobs:
            story.jobs[name] = {"schedule": "3 */30 * * * *"} if name.startswith("job") else {"depends_on": ["job-2"]}
            story.seconds[name] = MINUTE
        story.jobs["job-0"] = {"schedule": "9 */10 * * * *", "concurrency": "allow"}
        story.jobs["job-1"] = {"schedule": "15 0,10,20 0 * * *", "timezone": "UTC", "depends_on": ["job-0"], "start_when": "both"}
        story.jobs |= {"step-0": {"depends_on": ["job-1"]}, "step-1": {"depends_on": ["step-0"]}}
        story.seconds |= {"job-0": 14 * MINUTE, "step-0": 13 * MINUTE + 7, "step-1": 13 * MINUTE}
        self.check(story)

    def test_a_round_ends_when_another_pipeline_supersedes_its_held_step(self):
        story = Story(0)
        for name in story.jobs:
            story.jobs[name] = {"schedule": "3 */30 * * * *"} if name.startswith("job") else {"depends_on": ["job-2"]}
            story.seconds[name] = MINUTE
        story.jobs["job-0"] = {"schedule": "9 */10 * * * *", "concurrency": "queue"}
        story.jobs["job-1"] = {"schedule": "15 15 * * * *"}
        story.jobs["step-0"] = {"depends_on": ["job-0", "job-1"], "depends_match": "any", "exclude": ["weekly"]}
        story.seconds |= {"job-0": 11 * MINUTE, "job-1": 13 * MINUTE}
        self.check(story)

    def test_the_same_starts_after_waits_for_parents(self):
        for seed in (*SEEDS, *KEPT_WAITS):
            with self.subTest(seed=seed):
                self.check(Story(seed).await_parents(seed))

    def test_the_same_starts_of_moved_due_times(self):
        runs = []
        for seed in SEEDS:
            with self.subTest(seed=seed):
                runs += self.check(Story(seed).move_due_times(seed))
        self.assertTrue(any("moved_from" in run for run in runs) or "CHRONOS_TEST_SEED" in os.environ)

    def test_the_same_starts_on_business_days(self):
        runs = []
        for seed in (*SEEDS, *KEPT_BUSINESS_DAYS):
            with self.subTest(seed=seed):
                story = Story(seed).count_business_days(seed)
                runs += [run for run in self.check(story) if run["trigger"] == "schedule" and "B" in story.jobs[run["job_name"]]["schedule"]]
        self.assertTrue(runs or "CHRONOS_TEST_SEED" in os.environ)


if __name__ == "__main__":
    unittest.main(verbosity=2)
