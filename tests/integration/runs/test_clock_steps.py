# ctest: tier=ci once release timeout=300
"""If the wall clock is set back, the node does what cron does: schedules that repeat within an hour continue at once, and fixed times do
not run twice, unless the clock was wrong by more than three hours."""
import unittest
from datetime import datetime, timezone

from support.clock import Clock
from support.harness import Node, TestCase, instant, rfc3339, wait_for

HOUR_S = 3600
SOON_S = 600  # until the fixed time of a test, to which the test then moves the clock


class ClockSteps(TestCase):
    def setUp(self):
        self.clock, self.ahead_s = self.enterContext(Clock()), 0
        self.node = Node(clock=self.clock)
        self.addCleanup(self.node.close)
        self.node.start()

    def set_clock(self, ahead_s):
        self.clock.set(self.clock.now() - self.ahead_s + ahead_s)
        self.ahead_s = ahead_s

    def create(self, name, schedule, command="true", **more):
        return self.node.create(name=name, schedule=schedule, executor="shell", config={"command": command}, **more)

    def create_fixed(self, at):
        moment = datetime.fromtimestamp(at, timezone.utc)
        return self.create("fixed", f"{moment.second} {moment.minute} {moment.hour} * * *")

    def runs(self, name):
        return len(self.node.executions(name))

    def newest(self, name):
        """The newest slot of the job that has a run."""
        return instant(self.node.executions(name)[0]["scheduled_time"])

    def goes_on(self, name):
        """A job that is due at least every other second gets a run in each of two such intervals."""
        for _ in range(2):
            before = self.runs(name)
            self.clock.step(2)
            wait_for(lambda before=before: self.runs(name) > before, f"{name} to go on")

    def be_ahead(self, ahead_s):
        self.set_clock(ahead_s)
        self.goes_on("tick")
        wait_for(lambda: self.runs("fixed") == 1, "what is due by the wrong clock")

    def steps(self):
        return [line for line in self.node.log().splitlines() if "the wall clock was set back" in line]

    def step_back(self, ahead_s, runs_of_fixed, restart=False):
        self.create("tick", "@every 1s")
        self.create("cron", "*/2 * * * * *")
        fixed_at = int(self.clock.now()) + SOON_S
        self.create_fixed(fixed_at)
        self.goes_on("tick")
        self.be_ahead(ahead_s)
        if restart:
            self.assertEqual(self.node.stop(), 0)
        self.set_clock(0)
        if restart:
            self.node.start()
        self.goes_on("tick")
        self.goes_on("cron")
        missed = self.node.get("/api/v1/jobs/tick/missed").json["missed"]
        self.assertLess(max((m["last"] for m in missed), default=""), rfc3339(self.clock.now()), "time to come is not missed")
        self.clock.set(fixed_at - 1)
        self.goes_on("tick")
        wait_for(lambda: self.newest("tick") >= fixed_at + 1, "the fixed time to pass")
        self.assertEqual(self.runs("fixed"), runs_of_fixed)
        self.assertEqual(len(self.steps()), 1, self.steps())
        self.assertIn(f"jobs={1 + runs_of_fixed}", self.steps()[0])

    def test_search_says_how_far_back_retention_keeps_output(self):
        self.create("long", "@manually", "seq 40000")
        self.node.ended(self.node.trigger("long")["id"])
        self.assertEqual(self.node.stop(), 0)
        (self.node.data_dir / "local").rename(self.node.work / "away")  # as the next pass of retention would
        self.set_clock(8 * 86400)
        self.node.start()
        answer = self.node.get("/api/v1/search?q=20000").body.decode()
        self.assertRegex(answer, r'"reason":"retention".*whole outputs back to 20.*of 1 output,')
        self.assertNotIn("lost", answer)

    def test_an_hour(self):
        self.step_back(HOUR_S, runs_of_fixed=1)

    def test_an_hour_and_a_restart(self):
        self.step_back(HOUR_S, runs_of_fixed=1, restart=True)

    def test_five_hours_correct_the_clock(self):
        self.step_back(5 * HOUR_S, runs_of_fixed=2)

    def test_a_clock_that_is_behind_for_a_while(self):
        self.create("tick", "@every 1s", missed_run_policy="execute_all", concurrency="allow")
        self.goes_on("tick")
        first = min(run["scheduled_time"] for run in self.node.executions("tick"))
        self.set_clock(-10 * 24 * HOUR_S)
        self.goes_on("tick")
        behind = rfc3339(self.clock.now() + HOUR_S)
        self.set_clock(0)
        self.goes_on("tick")
        slots = [run["scheduled_time"] for run in self.node.executions("tick")]
        self.assertEqual([slot for slot in slots if behind < slot < first], [], "the ten days were caught up on")
        self.assertEqual(len(slots), len(set(slots)), "what ran before was caught up on")

    def test_a_retry_does_not_wait(self):
        self.create("tick", "@every 1s")
        self.create("fails", "@manually", "exit 1", retry_policy={"max_attempts": 2, "initial_interval": "5m", "jitter": 0})
        run = self.node.trigger("fails")["id"]
        wait_for(lambda: self.node.execution(run)["reason"] == "retry", "the run to wait for its retry")
        self.set_clock(-HOUR_S)
        self.goes_on("tick")
        self.clock.step(200)
        self.goes_on("tick")
        self.assertEqual(self.node.execution(run)["reason"], "retry")
        self.clock.step(100)
        self.assertEqual(len(self.node.ended(run)["attempts"]), 2)


if __name__ == "__main__":
    unittest.main()
