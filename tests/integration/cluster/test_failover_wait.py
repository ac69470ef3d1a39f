# ctest: tier=ci once
"""A command waits for its machine. The nodes have the default lease and wait, and the test steps their clock."""
import re
import subprocess
import unittest

from support.harness import BUILD, DEADLINE_S, TestCase, instant, wait_for
from support.laws.inbox import Inbox
from support.members import QuickCluster
from support.cases.homes import create, create_at, run

HOME, WAIT_S = "chronos-3", 300


class WaitTest(TestCase):
    def setUp(self):
        self.cluster = QuickCluster(extra="scheduler: {misfire_threshold: 10m}")
        self.first, self.second, self.home = self.cluster.nodes
        self.home.environment["ONLY_HERE"] = "yes"
        for node in self.cluster.nodes:
            node.environment["OWN_FILES"] = str(node.work)
        self.enterContext(self.cluster)

    def ctl(self, *words):
        done = subprocess.run([BUILD / "bin/chronosctl", "--server", f"http://{self.first.address()}", *words], capture_output=True, text=True, timeout=DEADLINE_S)
        self.assertEqual(done.returncode, 0, done)
        return done.stdout + done.stderr

    def pass_time(self, until):
        while self.cluster.clock.now() < until:
            self.cluster.step(5)

    def make_due(self, *jobs):
        """Once a day, and the first time now."""
        due = int(self.cluster.clock.now()) + 20
        for job in jobs:
            answer = self.first.patch(f"/api/v1/jobs/{job}", {"schedule": f"{due % 60} {due // 60 % 60} {due // 3600 % 24} * * *"})
            self.assertEqual(answer.status, 200, answer)
        self.pass_time(due)

    def runs(self, job):
        return [one for one in self.first.executions(job) if one["trigger"] != "manual"]

    def waiting(self, job):
        return wait_for(lambda: next((one for one in self.runs(job) if one.get("awaited_node") == HOME), None), f"{job} to wait")

    def problems(self):
        return {one["job_name"] for one in self.first.get("/api/v1/problems").json["problems"]} - {None}

    def end_of(self, waiting):
        ended = self.first.ended(waiting["id"])
        return ended["status"], ended["node_id"] == HOME

    def test_a_reboot_moves_nothing(self):
        create_at(self.first, "nightly", HOME)
        create(self.first, "each", placement="all", every_run_counts=True)
        create(self.first, "parent", placement={"node": "chronos-1"})
        create(self.first, "step", placement="all", depends_on=["parent"])
        for is_drained in (False, True):
            if is_drained:
                self.assertIn("skip this node if the drain outlasts", self.ctl("node", "drain", HOME))
            self.home.stop()
            self.pass_time(self.cluster.clock.now() + 20)
            self.make_due("nightly", "each", "parent")
            waiting = [self.waiting(job) for job in ("nightly", "each", "step")]
            self.home.start()
            self.ctl("node", "drain", HOME, "--undo")
            self.assertEqual([self.end_of(one) for one in waiting], [("success", True)] * 3)
            self.assertEqual(self.problems(), set())

    def test_a_deep_step_waits_only_below_a_rare_job(self):
        depth = 34  # more than the jobs that a step reads above itself
        for chain in "often", "rare":
            create(self.first, f"{chain}-0", placement={"node": "chronos-1"})
            for number in range(1, depth + 1):
                placement = "all" if number == depth else {"node": "chronos-1"}
                self.first.create(name=f"{chain}-{number}", command="true", placement=placement, depends_on=[f"{chain}-{number - 1}"])
        self.home.crash()
        self.pass_time(self.cluster.clock.now() + 40)
        self.first.patch("/api/v1/jobs/often-0", {"schedule": "@every 10s", "max_runs": 1})
        self.make_due("rare-0")

        self.waiting(f"rare-{depth}")
        wait_for(lambda: [one["status"] for one in self.runs(f"often-{depth}")].count("success") == 2, "the runs on the other nodes")
        self.assertFalse([one for one in self.runs(f"often-{depth}") if one["status"] == "pending"])

    def test_a_machine_stays_off_through_an_election(self):
        create_at(self.first, "nightly", HOME)
        create_at(self.first, "frequent", HOME)
        create_at(self.first, "local", HOME, env={"A": "${env:ONLY_HERE}"})
        create(self.first, "each", placement="all")
        create(self.first, "counts", placement="all", every_run_counts=True)
        inbox = self.enterContext(Inbox())
        self.assertEqual(self.first.put("/api/v1/notifiers/ops", inbox.notifier("ops", on=["missed"])).status, 201)
        self.home.crash()
        crashed = self.cluster.clock.now()
        self.first.patch("/api/v1/jobs/frequent", {"schedule": "@every 30s", "max_runs": 1})
        self.make_due("nightly", "local", "each", "counts")
        self.pass_time(crashed + 100)
        self.assertEqual(self.end_of(self.runs("frequent")[0]), ("success", False))
        nightly, local, each = (self.waiting(job) for job in ("nightly", "local", "each"))
        until = instant(nightly["waits_until"])
        self.assertGreater(until, crashed + WAIT_S - 5)
        wait_for(lambda: self.waiting("local")["waits_until"] is None, "the checks of the other nodes")

        self.assertLess(self.first.post("/api/v1/cluster/transfer-leadership").status, 300)
        wait_for(lambda: self.second.status()["is_leader"], "the election")
        self.pass_time(until - 30)
        self.assertEqual((self.waiting("nightly")["waits_until"], self.problems()), (nightly["waits_until"], set()))

        self.pass_time(until)
        self.assertEqual((self.end_of(nightly), self.end_of(each)), (("success", False), ("skipped", True)))
        wait_for(lambda: self.problems() == {"local", "counts"}, "the problems")
        told = wait_for(lambda: [event for message in inbox.messages for event in message["events"] if event["job"] == "counts"], "the message")
        self.assertEqual(told[0]["node"], HOME)
        self.home.start()
        self.assertEqual(self.end_of(local), ("success", True))
        self.ctl("retry", "counts")
        wait_for(lambda: not self.problems(), "the end of the problems")

    def test_a_pipeline_waits_for_the_script_of_a_step(self):
        def install(node):
            script = node.work / "upload.sh"
            script.write_text("#!/bin/sh\n")
            script.chmod(0o755)

        def staying():
            return {(one["name"], one["node_id"]) for one in self.first.get("/api/v1/cluster/failover").json["obstacles"] if one["waits"]}

        def create_step(name, parent, command):
            self.first.create(name=name, depends_on=[parent], executor="shell", config={"command": command, "cwd": "${env:OWN_FILES}"})

        install(self.home)
        create_at(self.first, "build", HOME, failover_after="0s")
        create_step("generate", "build", "echo 'rm made.sh' >made.sh")
        create_step("use", "generate", "sh ./made.sh")
        create_at(self.first, "dump", HOME, failover_after="0s")
        create_step("pack", "dump", "true")
        create_step("upload", "pack", "./upload.sh")
        wait_for(lambda: staying() == {(job, HOME) for job in ("dump", "pack", "upload")}, "the checks")
        for said in self.ctl("cluster", "status"), self.ctl("node", "drain", HOME):
            self.assertRegex(said, f"job dump needs {HOME}; .*its step upload.*upload.sh")

        self.make_due("dump", "build")
        self.assertIsNone(self.waiting("dump")["waits_until"])
        self.assertEqual(self.end_of(wait_for(lambda: self.runs("use"), "the moved pipeline")[0]), ("success", False))

        install(self.second)
        self.pass_time(self.cluster.clock.now() + WAIT_S)
        step = self.first.ended(wait_for(lambda: self.runs("upload"), "the next check")[0]["id"])
        self.assertEqual((step["status"], step["node_id"]), ("success", self.second.name))

        (self.second.work / "upload.sh").unlink()
        create_step("other", "build", "./upload.sh")
        wait_for(lambda: ("build", HOME) in staying(), "the checks of the new step")
        self.first.patch("/api/v1/jobs/other", {"preflight": False})
        wait_for(lambda: ("build", HOME) not in staying(), "the exemption")

    def test_a_trigger_moves_no_run(self):
        policies = ("forbid", "replace")
        for name in policies:
            create_at(self.first, name, HOME, concurrency=name)
        create_at(self.first, "other", HOME)
        self.ctl("node", "drain", HOME)
        self.assertNotEqual(run(self.first, "other")["node_id"], HOME)
        self.make_due(*policies, "other")
        for name in policies:
            waiting = self.waiting(name)
            self.assertNotIn("expected_at", self.first.execution(waiting["id"]))
            self.assertNotIn("does not respond", self.ctl("job", "explain", name))
            said = self.ctl("job", "trigger", name)
            self.assertIn(f"home {HOME} is drained, so this run may start on another machine", said)
            self.assertRegex(said, f"{waiting['id']}.* waits until .* for {HOME}, which is drained")
            self.assertEqual(self.waiting(name)["id"], waiting["id"])
            self.ctl(*re.search("chronosctl (job update .*)", said)[1].split())
            self.assertEqual(self.end_of(waiting), ("success", False))

        waiting = self.waiting("other")
        self.assertLess(self.first.delete(f"/api/v1/cluster/nodes/{HOME}").status, 300)
        self.assertEqual(self.end_of(waiting), ("success", False))

    def test_the_file_of_one_node_sets_the_wait_of_the_cluster(self):
        create_at(self.first, "nightly", HOME)
        create_at(self.first, "patient", HOME, failover_after="1h")
        self.ctl("node", "drain", HOME)
        self.make_due("nightly", "patient")
        waiting = self.waiting("nightly")
        self.second.stop()
        self.second.config = self.second.config.replace("scheduler: {", "scheduler: {failover_after: 0s, ")
        self.second.start()
        self.assertEqual(self.end_of(waiting), ("success", False))
        self.assertAlmostEqual(instant(self.waiting("patient")["waits_until"]) - instant(waiting["waits_until"]), 3600 - WAIT_S, 2)


if __name__ == "__main__":
    unittest.main()
