"""The part of world/test_steps_wait.py that other tests use too."""
from pathlib import Path

from support.world import CtlCase, Fleet, Node, listens

from support.laws.inbox import Inbox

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
        """A step only meets its own earlier run if rounds may overlap."""
        when = {"depends_on": list(parents)} if parents else {"schedule": "@manually", "concurrency_covers": "run"}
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
        self.create("load", "tick", command="sleep 40", schedule="* * * * *", start_when="either")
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
