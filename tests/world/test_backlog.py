"""Due times that wait for a drained node. integration/test_failover_wait.py has the rules that need several nodes."""
import unittest

from world import CtlCase

from harness import instant

MINUTE = 60


class Backlog(CtlCase):
    def drain(self, minutes, **jobs):
        self.ctl("node", "drain", "node-1")
        for name, fields in jobs.items():
            self.node.create(name=name, **{"schedule": "@every 1m", "command": "sleep 5", **fields})
        self.node.clock.step(minutes * MINUTE + 5)

    def undo(self):
        self.ctl("node", "drain", "node-1", "--undo")
        self.node.clock.step(40)

    def runs(self, job):
        return sorted(self.node.executions(job), key=lambda run: run["scheduled_time"])

    def results(self, job):
        return [run["reason"] or run["status"] for run in self.runs(job)]

    def problems(self):
        return self.node.get("/api/v1/problems").json["problems"]

    def test_the_newest_supersedes_the_others(self):
        jobs = {policy: {"concurrency": policy} for policy in ("allow", "forbid", "queue", "replace")}
        jobs |= {"ignore": {"missed_run_policy": "ignore"}, "lock": {"locks": ["db"]}, "all": {"placement": "all"},
                 "pinned": {"placement": {"node": "node-1"}}, "jitter": {"jitter": "3s"}, "twice": {"max_runs": 2}}
        self.drain(4, **jobs)
        self.assertEqual({one["job_name"] for one in self.problems()}, set(jobs))
        self.undo()
        self.assertEqual({name: self.results(name) for name in jobs}, dict.fromkeys(jobs, ["missed"] * 3 + ["success"]))
        self.assertIn("missed", self.out("job", "missed", "allow"))
        self.assertEqual(self.problems(), [])

    def test_those_that_count_start_in_turn(self):
        jobs = {"queue_all": {"concurrency": "queue_all"}, "two": {"concurrency": "allow", "max_concurrent": 2, "every_run_counts": True}}
        for policy in ("allow", "forbid", "queue", "replace"):
            jobs[f"{policy}-all"] = {"concurrency": policy, "missed_run_policy": "execute_all"}
            jobs[f"{policy}-counts"] = {"concurrency": policy, "every_run_counts": True}
        self.drain(4, limited={"missed_run_policy": "execute_all", "catchup_limit": 2}, **jobs)
        self.node.stop()
        self.node.start()
        self.undo()
        for name in jobs:
            self.assertEqual(self.results(name), ["success"] * 4, name)
            times = [instant(run[key]) for run in self.runs(name) for key in ("started_at", "completed_at")]
            self.assertEqual(times, sorted(times), name)
        self.assertEqual(self.results("limited"), ["catchup_limit"] * 2 + ["success"] * 2)

    def test_a_few_seconds_miss_nothing(self):
        self.drain(0, job={"schedule": "@every 1s", "concurrency": "allow", "max_runs": 4})
        self.undo()
        self.assertEqual(self.results("job"), ["success"] * 4)

    def test_a_wait_without_an_end_becomes_a_problem(self):
        daily = {"schedule": "37 0 * * *"}
        self.drain(4, daily=daily, once={**daily, "max_runs": 1}, later={"schedule": "0 9 * * *"})
        run, = self.runs("daily")
        self.assertEqual((run["awaited_node"], run["waits_until"], self.problems()), ("node-1", None, []))
        for words in ("run", "get", run["id"]), ("run", "list"), ("job", "explain", "daily"):
            self.assertIn("waits for node-1, which is drained", " ".join(self.out(*words).split()))

        self.node.clock.step(MINUTE)
        self.assertEqual({one["job_name"] for one in self.problems()}, {"daily", "once"})
        entries = self.node.metric("chronos_raft_commit_index")
        self.node.clock.step(10 * MINUTE)
        self.assertEqual(self.node.metric("chronos_raft_commit_index"), entries)

        self.ctl(*self.problems()[0]["cause"].partition("run: chronosctl ")[2].split())
        self.node.clock.step(10)
        self.assertEqual((self.results("daily"), self.results("once"), self.problems()), (["success"], ["success"], []))

    def test_the_catchup_window_ends_the_wait(self):
        self.drain(4, job={"schedule": "37 0 * * *", "catchup_window": "1m"})
        self.assertEqual((self.results("job"), len(self.problems())), (["catchup_window"], 1))

    def test_only_a_given_wait_is_stored(self):
        self.node.create(name="job", schedule="@daily", command="true")
        self.assertNotIn("failover_after", self.out("job", "export"))
        self.ctl("job", "update", "job", "--failover-after", "0s")
        self.assertIn('failover_after: "0"', self.out("job", "export"))
        self.ctl("job", "update", "job", "--failover-after", "")
        self.assertNotIn("failover_after", self.out("job", "export"))
        self.assertEqual(self.node.patch("/api/v1/jobs/job", {"failover_after": "8d"}).status, 422)


if __name__ == "__main__":
    unittest.main()
