# ctest: tier=ci
"""Inside a round nothing is dropped: steps wait for an earlier run and for a pause, and a round that ends short is a problem."""
import json
import unittest

from support.world import START

from support.ctl import DIFFERENT
from support.harness import rfc3339
from support.world_cases.steps_wait import PLACEMENTS, Steps
from support.world_cases.steps_wait import EarlierRun  # noqa: F401 (these cases run here)


class Pauses(Steps):
    def test_a_step_waits_for_a_pause_that_began_after_its_round_on_each_placement(self):
        self.hosts()
        self.create("extract", command="sleep 5")
        for number, placement in enumerate(PLACEMENTS.values()):
            self.create(f"load-{number}", "extract", placement=placement, tags={"kind": "load"}, catchup_window="10s")
        [before] = self.trigger("extract")
        first = self.node.post("/api/v1/pauses", {"tags": {"kind": "load"}, "until": rfc3339(self.node.clock.now() + 20), "reason": "migration"})
        self.assertEqual(first.status, 201)
        self.wait(6)
        self.assertIn("The step starts after the pause of its job has ended. Reason of the pause: migration", self.explain(self.runs("load-0")[0]))
        self.assertIn("waits for the end of a pause", self.out("round", "get", before))
        [during] = self.trigger("extract")
        extension = self.pause("load-0")
        self.node.stop()
        self.node.start()
        self.wait(40)
        self.assertEqual([[run["status"] for run in self.runs(f"load-{number}")] for number in range(5)], [["pending", "skipped"]] + [["success", "skipped"]] * 4)
        self.node.delete(extension)
        self.wait(1)
        self.assertEqual((self.statuses([before, during]), self.problems()), (["success", "skipped"], []))

    def test_a_step_that_no_later_run_covers_waits_for_an_earlier_pause(self):
        self.create("remind", calls={"dependents": True})
        self.create("send", "remind")
        self.create("extract", schedule="0 5 * * *")
        self.create("load", "extract")
        self.create("archive", "extract", every_run_counts=True)
        pauses = [self.pause(job) for job in ("send", "load", "archive")]
        self.node.post("/api/v1/jobs/remind/calls", {})
        self.trigger("extract")
        self.node.post("/api/v1/jobs/extract/backfill", {"from": rfc3339(START - 86400), "to": rfc3339(START)})
        self.wait(5)
        self.assertEqual(self.ends("send"), ["paused"])
        for pause in pauses:
            self.node.delete(pause)
        self.wait(5)
        self.assertEqual([self.ends(job) for job in ("send", "load", "archive")], [["success"], ["paused", "success"], ["success"] * 2])

    def test_a_retry_calls_only_those_paused_steps_skipped_that_do_not_wait(self):
        fault = self.node.work / "fault"
        fault.touch()
        self.create("extract", command=f"test ! -e {fault}")
        self.create("load", "extract")
        self.create("archive", "extract", every_run_counts=True)
        self.trigger("extract")
        self.wait(1)
        fault.unlink()
        pauses = [self.pause(job) for job in ("load", "archive")]
        self.wait(1)
        self.assertEqual(self.node.post("/api/v1/jobs/extract/retry", {}).json["warnings"], ["load is paused, so its step is skipped"])
        self.wait(1)
        for pause in pauses:
            self.node.delete(pause)
        self.wait(1)
        self.assertEqual(self.ends("archive")[-1], "success")

    def test_a_trigger_starts_in_the_pause_and_the_steps_follow_under_each_policy(self):
        policies = ("forbid", "queue", "queue_all", "allow")
        self.create("extract", command="sleep 5", concurrency="allow")
        for policy in policies:
            self.create(policy, "extract", concurrency=policy, tags={"kind": "load"})
        rounds = self.trigger("extract", 3)
        pause = self.node.post("/api/v1/pauses", {"tags": {"kind": "load"}}).json["id"]
        self.wait(6)
        for policy in policies:
            self.trigger(policy)
            self.assertEqual(self.ends(policy), ["superseded" if policy == "forbid" else "paused"] * 2 + ["paused", "success"])
        self.node.delete(f"/api/v1/pauses/{pause}")
        self.wait(1)
        self.assertEqual(self.statuses(rounds), ["success"] * 3)

    def test_a_disable_is_a_problem_only_for_rounds_that_had_begun(self):
        self.create("extract", command="sleep 5")
        self.create("waits", "extract")
        self.create("comes", "waits")
        self.create("last", "comes")
        self.trigger("extract")
        pause = self.pause("waits")
        self.wait(5)
        self.node.post("/api/v1/jobs/comes/disable")
        self.node.delete(pause)
        self.wait(2)
        self.assertEqual((self.ends("comes"), self.subjects(), self.inbox.events("chat")), (["disabled"], [("comes", "missed")], [("comes", "missed")]))
        self.node.post("/api/v1/jobs/comes/enable")
        self.node.post("/api/v1/jobs/comes/retry")
        self.wait(1)
        self.assertEqual((self.ends("last")[-1], self.problems()), ("success", []))

        self.node.post("/api/v1/jobs/comes/disable")
        self.trigger("extract")
        self.wait(6)
        self.assertEqual(self.problems(), [])
        self.trigger("extract")
        self.pause("waits")
        self.wait(5)
        self.node.post("/api/v1/jobs/waits/disable")
        self.assertEqual(self.subjects(), [("waits", "missed")])


class ShortRounds(Steps):
    def edit_in_round(self, parents):
        self.create("start")
        self.create("extract", "start", command="sleep 5")
        self.create("publish", "extract")
        [begun] = self.trigger("start")
        self.create("check", "start")
        self.node.patch("/api/v1/jobs/publish", {"depends_on": parents})
        self.wait(8)
        self.assertEqual((self.statuses([begun]), self.subjects(), self.inbox.events("chat")), (["skipped"], [("publish", "blocked")], [("publish", "missed")]))
        self.node.post("/api/v1/jobs/publish/retry")
        self.wait(3)
        self.assertEqual((self.statuses([begun]), self.problems(), self.inbox.events("chat")[1:]), (["success"], [], [("publish", "recovered")]))

    def test_a_further_parent_that_the_round_has_passed(self):
        self.edit_in_round(["extract", "check"])

    def test_another_parent_that_the_round_has_passed(self):
        self.edit_in_round(["check"])

    def test_a_step_that_is_put_below_the_running_one_follows(self):
        self.create("extract", command="sleep 5")
        self.create("publish", "extract")
        rounds = self.trigger("extract")
        self.create("check", "extract")
        self.node.patch("/api/v1/jobs/publish", {"depends_on": ["check"]})
        self.wait(6)
        self.assertEqual((self.statuses(rounds), self.ends("publish"), self.problems()), (["success"], ["success"], []))

    def test_a_step_that_stays_blocked_after_the_problem_of_its_parent_is_told(self):
        fault = self.node.work / "fault"
        fault.touch()
        self.create("extract", command=f"[ ! -e {fault} ]", schedule="* * * * *")
        self.create("slow", "extract", command="sleep 5")
        self.create("publish", "slow")
        self.create("archive", "extract", every_run_counts=True)
        self.wait(START + 65 - self.node.clock.now())
        fault.unlink()
        self.wait(65)
        self.assertEqual(self.subjects(), [("archive", "blocked")])
        self.assertEqual(self.inbox.events("chat"), [("extract", "failed"), ("extract", "recovered"), ("archive", "missed")])

    def test_the_approval_of_an_older_run_warns_while_the_newer_one_runs(self):
        self.create("build")
        self.create("deploy", "build", command="sleep 10", approval=True)
        self.trigger("build", 2)
        older, newer = (f"/api/v1/executions/{run['id']}/approve" for run in self.runs("deploy"))
        self.assertNotIn("warnings", self.node.post(newer).json)
        self.assertIn("may overwrite", self.node.post(older).json["warnings"][0])

    def test_a_job_with_another_name_in_the_file_gets_a_warning(self):
        def file(first, step, *more):
            jobs = [{"name": first, "schedule": "@daily", "command": "echo dump"}, {"name": step, "depends_on": [first], "command": "echo load"}, *more]
            return self.file("jobs.json", json.dumps(jobs))
        other = {"name": "other", "depends_on": ["dump"], "command": "echo other"}
        self.assertEqual(self.ctl("job", "apply", "-f", file("dump", "load"))[1], "")
        self.assertEqual(self.ctl("job", "apply", "-f", file("dump", "load", other), "--dry-run")[1], "")
        self.assertIn("add previous_name: load", self.out("job", "diff", "-f", file("dump", "import"), code=DIFFERENT))
        self.assertIn("add previous_name: dump", self.out("job", "diff", "-f", file("export", "load"), code=DIFFERENT))
        self.assertIn('job "load" is in no file, and keeps running', self.ctl("job", "apply", "-f", file("dump", "import"))[1])


if __name__ == "__main__":
    unittest.main()
