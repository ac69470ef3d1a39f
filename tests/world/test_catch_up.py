# ctest: tier=ci
"""A retry of a due time that the agent of an autonomous job catches up by itself. The host does that work once."""
import unittest

from support.world import START, Fleet

from support.harness import rfc3339
from support.world_cases.retry import ALL_HOSTS, RetryCase

DUE = rfc3339(START + 5 * 60)


class OnAllHosts(RetryCase):
    placement, hosts = ALL_HOSTS, ("web-1", "web-2")

    def miss(self, before="", **fields):
        """The host web-2 is away at the only due time, until that is a problem."""
        self.fleet = self.enterContext(Fleet(self.node))
        self.fleet.add(*self.hosts)
        self.node.create(name="job", schedule="40 0 * * *", autonomous=True, placement=self.placement, retry_policy={"max_attempts": 1},
                         command=before + self.command(), **fields)
        self.node.clock.step(10)
        self.fleet.agents["web-2"].stop()
        self.node.clock.step(67 * 60)
        self.did()
        self.assertEqual(len(self.problems()), 1)

    def return_in_pause(self):
        pause = self.node.post("/api/v1/pauses", {"jobs": ["job"]}).json["id"]
        self.fleet.agents["web-2"].start()
        self.node.clock.step(10)
        self.assertEqual(self.did(), [])
        return pause

    def end_pause(self, pause):
        self.node.delete(f"/api/v1/pauses/{pause}")
        self.node.clock.step(60)

    def test_a_retry_in_a_pause_takes_the_place_of_the_catch_up(self):
        self.miss()
        pause = self.return_in_pause()
        self.retry("job", "--include-lost")
        self.assertEqual((self.did(), self.problems()), (["web-2"], []))
        self.fleet.agents["web-2"].stop()
        self.fleet.agents["web-2"].start()
        self.end_pause(pause)
        self.assertEqual((self.did(), self.problems()), ([], []))

    def test_the_problem_stays_if_that_retry_fails(self):
        self.miss()
        pause = self.return_in_pause()
        self.fail_for("web-2")
        self.retry("job", "--include-lost")
        self.end_pause(pause)
        self.assertEqual((self.did(), [one["health"] for one in self.problems()]), (["web-2"], ["failing"]))

    def test_a_retry_that_waits_for_the_host_accepts_its_catch_up(self):
        self.miss()
        self.say("retry", "job", "--include-lost")
        self.fleet.agents["web-2"].start()
        self.node.clock.step(60)
        self.assertEqual((self.did(), self.problems()), (["web-2"], []))
        self.assertEqual({run["status"] for run in self.node.executions("job")}, {"success"})

    def test_a_retry_waits_for_a_catch_up_that_runs(self):
        self.miss("sleep 30; ", concurrency="allow", params={"region": {"default": "eu"}})
        self.fleet.agents["web-2"].start()
        self.node.clock.step(5)
        self.say("retry", "job", "--include-lost")
        self.node.clock.step(120)
        self.assertEqual((self.did(), self.problems()), (["web-2"], []))

    def test_the_retry_runs_if_the_catch_up_fails(self):
        self.miss("sleep 30; ")
        self.fail_for("web-2")
        self.say("retry", "job", "--include-lost")
        self.fleet.agents["web-2"].start()
        self.node.clock.step(40)
        self.fail_for()
        self.node.clock.step(120)
        self.assertEqual((self.did(), self.problems()), (["web-2", "web-2"], []))

    def test_a_backfill_accepts_the_catch_up(self):
        self.miss("sleep 30; ", concurrency="allow")
        pause = self.return_in_pause()
        self.assertLess(self.node.post("/api/v1/jobs/job/backfill", {"from": DUE, "to": DUE}).status, 300)
        self.end_pause(pause)
        self.node.clock.step(60)
        self.assertEqual((self.did(), self.problems()), (["web-2"], []))

    def test_a_person_can_repeat_a_catch_up_that_has_succeeded(self):
        self.miss()
        self.fleet.agents["web-2"].start()
        self.node.clock.step(60)
        self.assertEqual(self.did(), ["web-2"])
        run = self.node.executions("job")[0]["id"]
        for path, body in (f"rounds/{run}/resume", {"from": ["job"]}), (f"executions/{run}/replay", None):
            answer = self.node.post(f"/api/v1/{path}", body)
            self.assertLess(answer.status, 300, answer)
            self.node.clock.step(10)
            self.assertEqual(self.did(), list(self.hosts))


class OnOneHost(OnAllHosts):
    placement, hosts = {"hosts": ["web-2"]}, ("web-2",)


if __name__ == "__main__":
    unittest.main()
