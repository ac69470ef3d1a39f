# ctest: tier=main
"""Due times that wait for a drained node or a silent host. integration/cluster/test_failover_wait.py has the rules that need several nodes."""
import unittest

from support.world import CtlCase, Fleet, Node, listens

from support.harness import TestCase, instant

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


class SilentHost(TestCase):
    """The agent is gone for some time. The cluster calls its host lost only after 33 s."""

    def play(self, silent_s, jobs, hosts=("web-1",)):
        """Returns the runs of each job, the oldest first."""
        with Node(listens()) as node, Fleet(node) as fleet:
            fleet.add(*hosts)
            for name, fields in jobs.items():
                node.create(name=name, **{"schedule": "@every 3s", "command": "true", "placement": {"hosts": ["web-*"]}, **fields})
            node.clock.step(7)
            node.stop()  # so that it does not see the link close
            fleet.agents["web-1"].kill9()
            node.start()
            node.clock.step(silent_s)
            fleet.agents["web-1"].start()
            node.clock.step(7)
            return {name: node.executions(name)[::-1] for name in jobs}

    def most_in_one_interval(self, runs):
        starts = [instant(run["started_at"]) for run in runs if run["started_at"]]
        return max(sum(first <= other < first + 2.9 for other in starts) for first in starts)

    def test_only_the_newest_due_time_waits(self):
        jobs = {"any": {}, "named": {"placement": {"hosts": ["web-1"]}}, "all": {"placement": {"hosts": ["web-1"], "all": True}},
                "lock": {"locks": ["db"]}, "queue": {"concurrency": "queue"}, "set": {"each": [{"region": "eu"}]}}
        for silent_s, hosts in (25, ["web-1"]), (45, ["web-1"]), (45, ["web-1", "web-2"]):
            for name, runs in self.play(silent_s, jobs, hosts).items():
                with self.subTest(name, silent_s=silent_s, hosts=hosts):
                    self.assertLessEqual(self.most_in_one_interval(runs), 3)
                    self.assertEqual(runs[-2]["status"], "success")

    def test_a_skipped_time_says_why_and_does_not_count_for_max_runs(self):
        runs = self.play(25, {"job": {"max_runs": 8}})["job"]
        self.assertEqual({(run["reason"], run["error"]) for run in runs if run["status"] != "success"},
                         {("overlap", "a newer due time came while an earlier run was waiting for its host")})
        self.assertGreaterEqual(sum(run["status"] == "success" for run in runs), 6)

    def test_due_times_that_count_all_run(self):
        jobs = {"all": {"missed_run_policy": "execute_all"}, "counts": {"every_run_counts": True}, "queue_all": {"concurrency": "queue_all"}}
        for name, runs in self.play(25, jobs).items():
            self.assertEqual({run["status"] for run in runs[:-1]}, {"success"}, name)

    def test_a_few_seconds_skip_nothing(self):
        self.assertEqual({run["status"] for run in self.play(8, {"job": {}})["job"][:-1]}, {"success"})


if __name__ == "__main__":
    unittest.main()
