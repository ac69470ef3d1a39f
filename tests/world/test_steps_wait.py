"""Inside a round nothing is dropped: steps wait for an earlier run and for a pause, and a round that ends short is a problem."""
import json
import unittest
from pathlib import Path

from world import START, CtlCase, Fleet, Node, listens

from ctl import DIFFERENT
from harness import rfc3339
from laws.inbox import Inbox

ALL_HOSTS = {"hosts": ["web-*"], "all": True}
PLACEMENTS = {"a node": None, "all nodes": "all", "one host": {"hosts": ["web-1"]}, "any host": {"hosts": ["web-*"]}, "all hosts": ALL_HOSTS}


class Steps(CtlCase):
    def new_node(self):
        return Node(listens())

    def setUp(self):
        self.inbox = self.enterContext(Inbox())
        super().setUp()
        self.node.put("/api/v1/notifiers/chat", self.inbox.notifier("chat"))

    def create(self, name, *parents, command="true", **fields):
        when = {"depends_on": list(parents)} if parents else {"schedule": "@manually"}
        self.node.create(name=name, command=command, **{**when, **{key: value for key, value in fields.items() if value is not None}})

    def hosts(self):
        self.enterContext(Fleet(self.node)).add("web-1", "web-2")

    def wait(self, seconds):
        self.node.clock.step(seconds)

    def trigger(self, job, count=1):
        """Returns the rounds, which begin a second apart."""
        rounds = []
        for _ in range(count):
            rounds.append(self.node.trigger(job)["id"])
            self.wait(1)
        return rounds

    def pause(self, job, **fields):
        pause = self.node.post("/api/v1/pauses", {"jobs": [job], **fields}).json["id"]
        self.wait(1)
        return f"/api/v1/pauses/{pause}"

    def runs(self, job):
        return self.node.executions(job)[::-1]

    def ends(self, job):
        return [run["reason"] or run["status"] for run in self.runs(job)]

    def round(self, identifier):
        return self.node.get(f"/api/v1/rounds/{identifier}").json

    def statuses(self, rounds):
        return [self.round(one)["status"] for one in rounds]

    def problems(self):
        return self.node.get("/api/v1/problems").json["problems"]

    def subjects(self):
        return [(problem["job_name"], problem["health"]) for problem in self.problems()]

    def explain(self, run):
        return self.node.get(f"/api/v1/jobs/{run['job_name']}/explain?at={run['scheduled_time']}").json["answers"][0]["detail"]

    def batches(self, name="extract"):
        self.create(name, command='echo "batch=$CHRONOS_EXECUTION_ID" >>"$CHRONOS_OUTPUTS"', outputs=["batch"])


class EarlierRun(Steps):
    def test_each_batch_is_loaded_in_order_and_equal_steps_supersede_on_each_placement(self):
        self.hosts()
        self.batches()
        self.create("tick")
        for number, placement in enumerate(PLACEMENTS.values()):
            self.create(f"load-{number}", "extract", command="sleep 10", placement=placement)
            self.create(f"refresh-{number}", "tick", command="sleep 10", placement=placement)
            self.create(f"each-{number}", "tick", command="sleep 10", placement=placement, every_run_counts=True)
        rounds = self.trigger("tick", 4) + self.trigger("extract", 3)
        for number, name in enumerate(PLACEMENTS):
            with self.subTest(name):
                first, _, last = self.runs(f"load-{number}")
                self.assertEqual((last["status"], last["waits_behind"]), ("pending", first["id"]))
                self.assertIn(f"Earlier runs of the job come first. It waits for the run {first['id']}.", self.explain(last))
        self.assertEqual(self.statuses(rounds), ["running"] * 7)
        self.wait(40)
        for number, name in enumerate(PLACEMENTS):
            with self.subTest(name):
                loads = self.runs(f"load-{number}")
                self.assertEqual(self.ends(f"load-{number}"), ["success"] * 3)
                self.assertTrue(loads[0]["completed_at"] <= loads[1]["started_at"] < loads[1]["completed_at"] <= loads[2]["started_at"])
                self.assertEqual(self.ends(f"refresh-{number}"), ["success", "superseded", "superseded", "success"])
                self.assertEqual(self.ends(f"each-{number}"), ["success"] * 4)
        self.assertEqual((self.statuses(rounds), self.problems(), self.inbox.events("chat")), (["success"] * 7, [], []))

    def test_the_older_round_continues_with_the_outputs_of_the_newer_step(self):
        self.create("tick")
        self.create("build", "tick", command='sleep 10; echo "image=$CHRONOS_EXECUTION_ID" >>"$CHRONOS_OUTPUTS"', outputs=["image"])
        self.create("show", "build", command="echo $IMAGE", env={"IMAGE": "${output:build.image}"}, every_run_counts=True)
        rounds = self.trigger("tick", 3)
        self.assertRegex(self.out("round", "get", rounds[1]), f"build +pending .*waits for a newer run; superseded by round {rounds[2]}")
        self.assertIn("waiting for the earlier run exec_", self.out("run", "list", "--job", "build"))
        self.wait(25)
        first, older, newer = self.runs("build")
        self.assertEqual([(run["round"], run["output"].strip()) for run in self.runs("show")], list(zip(rounds, (first["id"], newer["id"], newer["id"]))))
        self.assertIn(f"Its round took the result of the step in round {rounds[2]}, which succeeded.", self.explain(older))

    def test_a_failure_of_the_newer_step_counts_once_and_a_cancel_ends_only_its_own_round(self):
        fault = self.node.work / "fault"
        self.create("tick")
        self.create("load", "tick", command=f"sleep 10; [ ! -e {fault} ]", disable_on_failure=2)
        self.create("publish", "load")
        rounds = self.trigger("tick", 4)
        self.node.post(f"/api/v1/rounds/{rounds[1]}/cancel")
        self.wait(8)
        self.assertEqual(self.statuses(rounds), ["success", "cancelled", "running", "running"])
        fault.touch()
        self.wait(15)
        self.assertEqual(self.statuses(rounds), ["success", "cancelled", "failed", "failed"])
        self.assertEqual([(one["job_name"], one["count"], one["blocks"]) for one in self.problems()], [("load", 1, ["publish"])])
        fault.unlink()
        self.node.post("/api/v1/jobs/load/retry")
        self.wait(15)
        self.assertEqual((self.problems(), self.inbox.events("chat")), ([], [("load", "failed"), ("load", "recovered")]))

    def test_a_cancel_names_the_rounds_that_wait_for_its_step(self):
        self.create("tick")
        self.create("load", "tick", command="sleep 10")
        _, older, newest = self.trigger("tick", 3)
        [warning] = self.node.post(f"/api/v1/rounds/{newest}/cancel").json["warnings"]
        self.assertIn(f"chronosctl round retry {older}", warning)
        self.node.post(f"/api/v1/rounds/{older}/resume", {})
        self.wait(25)
        self.assertEqual(self.statuses([older, newest]), ["success", "cancelled"])

    def test_a_step_that_only_a_slow_host_left_out_takes_the_newer_result(self):
        self.hosts()
        fault = self.node.work / "fault"
        self.create("tick")
        self.create("deploy", "tick", command=f'[ "$CHRONOS_NODE_ID" = web-1 ] || {{ sleep 10; [ ! -e {fault} ]; }}', placement=ALL_HOSTS)
        rounds = self.trigger("tick", 3)
        self.wait(9)
        self.assertEqual(self.statuses(rounds), ["success", "running", "running"])
        fault.touch()
        self.wait(15)
        self.assertEqual(self.statuses(rounds), ["success", "failed", "failed"])
        self.assertEqual([problem["hosts"] for problem in self.problems()], [["web-2"]])

    def test_a_restore_and_a_delete_end_the_superseded_rounds(self):
        self.create("tick")
        self.create("load", "tick", command="sleep 30")
        rounds = self.trigger("tick", 4)
        snapshot = self.node.work / "snapshot"
        snapshot.write_bytes(Path(self.node.post("/api/v1/cluster/snapshots").json["file"]).read_bytes())
        self.node.delete("/api/v1/jobs/load")
        self.assertEqual(self.statuses(rounds[1:]), ["cancelled"] * 3)
        self.node.kill9()
        self.node.arguments = ["--restore-snapshot", str(snapshot)]
        self.node.start()
        self.wait(1)
        self.assertEqual((self.statuses(rounds), self.subjects()), (["failed"] * 4, [(None, None), ("load", "failing")]))  # the restore, too

    def test_ten_waiting_steps_are_a_problem(self):
        self.hosts()
        self.batches()
        for name, placement in (("load", None), ("copy", ALL_HOSTS)):
            self.create(name, "extract", command="sleep 15", placement=placement)
        self.trigger("extract", 10)
        self.assertEqual(self.problems(), [])
        self.trigger("extract")
        self.assertEqual(sorted(self.subjects()), [("copy", "held"), ("load", "held")])
        self.assertIn("its steps queue up", self.problems()[0]["cause"])
        self.assertIn("pending", self.out(*self.problems()[0]["command"].split()[1:]))
        self.wait(170)
        self.assertEqual((self.ends("load"), self.ends("copy"), self.problems()), (["success"] * 11, ["success"] * 11, []))
        self.assertEqual([event for job, event in self.inbox.events("chat") if job == "load"], ["held", "recovered"])

    def test_a_due_time_still_overlaps_a_step_that_has_waited(self):
        self.create("tick")
        self.create("load", "tick", command="sleep 40", schedule="* * * * *")
        self.trigger("tick", 2)
        self.wait(85)
        self.assertEqual(self.ends("load"), ["success", "success", "overlap"])

    def test_nothing_is_dropped_beside_a_run_that_only_waits(self):
        self.batches()
        self.create("holder", command="sleep 10", locks=["db"])
        self.create("load", "extract", locks=["db"], concurrency="queue")
        self.trigger("holder")
        self.trigger("extract", 3)
        self.trigger("load")
        self.wait(10)
        self.assertEqual(self.ends("load"), ["success"] * 4)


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
