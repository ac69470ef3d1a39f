# ctest: tier=ci once timeout=600
"""A running command outlasts an outage within its failover_after, and no move or repetition is silent."""
import os
import signal
import subprocess
import unittest

from support.counting import ENVIRONMENT, Counting, is_whole
from support.harness import BUILD, Node, TestCase, lock_holder, wait_for
from support.laws.inbox import Inbox
from support.members import QuickCluster, write

LEASE_S, WAIT_S, STEP_S = 600, 1800, 100  # long, so that only the steps of the clock end them


class Case(TestCase):
    def listen(self, **fields):
        self.inbox = self.enterContext(Inbox())
        self.assertEqual(self.leader.put("/api/v1/notifiers/ops", self.inbox.notifier("ops", on=["failed"], **fields)).status, 201)

    def told(self):
        return sorted(notice.details["summary"].split(":")[0] for notice in self.inbox.accepted if notice.event == "unusual")

    def notices(self):
        return sorted((one["job_name"], one["kind"]) for one in self.leader.get("/api/v1/attention").json.get("notices", []))

    def begin(self, name="count"):
        run = self.leader.trigger(name)["id"]
        wait_for(lambda: self.leader.execution(run)["status"] == "running", "the start to be known")
        return run

    def outcomes(self, run):
        return [attempt["outcome"] for attempt in self.leader.ended(run)["attempts"]]


class Outage(Case):
    def setUp(self):
        self.cluster = QuickCluster(extra=f"  lease_timeout: {LEASE_S}s")
        for node in self.cluster.nodes:
            node.environment |= ENVIRONMENT
        self.enterContext(self.cluster)
        self.leader, self.home, _ = self.cluster.nodes
        wait_for(lambda: self.leader.status()["feature_level"] >= 7, "the feature level")

    def create_at_home(self, name, **fields):
        write(self.leader, name=name, schedule="@manually", command="true", timeout="24h", placement={"node": self.home.name})
        self.leader.ended(self.leader.trigger(name)["id"])
        answer = self.leader.patch(f"/api/v1/jobs/{name}", {"placement": "any", **fields})
        self.assertEqual(answer.status, 200, answer)

    def count_at_home(self, name="count", **fields):
        command = Counting(self)
        self.create_at_home(name, config=command.config, failover_after=f"{WAIT_S}s", **fields)
        run = self.begin(name)
        command.goes_on()
        return run, command

    def pass_time(self, seconds):
        for _ in range(seconds // STEP_S):
            self.cluster.step(STEP_S, frozen=self.home)

    def lose_session(self):
        self.pass_time(LEASE_S + 2 * STEP_S)
        wait_for(lambda: "its lease expired" in self.leader.log(), "the leader to end the session")

    def reconnect(self):
        run, command = self.count_at_home()
        self.home.process.send_signal(signal.SIGSTOP)
        try:
            self.lose_session()
        finally:
            self.home.process.send_signal(signal.SIGCONT)
        wait_for(lambda: "it starts a new session" in self.home.log(), "a new session")
        self.create_at_home("proof-of-the-session")

        for _ in range(WAIT_S // STEP_S):  # beyond the end of the old lease
            self.cluster.step(STEP_S)
        command.goes_on()
        command.end()
        self.assertEqual((self.outcomes(run), command.starts(), self.notices()), (["success"], [self.home.name], []))
        self.assertTrue(is_whole(self.leader.get(f"/api/v1/executions/{run}/output").body.decode()))


class Supervised(Outage):
    def test_a_node_reconnects_after_its_session_has_ended(self):
        self.reconnect()

    def test_a_daemon_that_stays_away(self):
        self.listen()
        run, command = self.count_at_home(retry_policy={"max_attempts": 2})
        self.home.kill9()
        self.pass_time(WAIT_S - 2 * STEP_S)
        command.goes_on()
        wait_for(lambda: "waiting_for" in self.leader.execution(run), "the run to show the outage")
        for shown in self.leader.execution(run), self.leader.executions("count")[0]:
            self.assertEqual((shown["waiting_for"], shown.get("expected_at")), ("chronos-2 is unavailable, and may still run it", None))
        for counts in self.leader.get("/api/v1/attention").json["counts"], self.leader.get("/api/v1/jobs/count").json:
            self.assertEqual(counts["open_runs"], {"running": 0, "waiting": 1, "reason": "node_absent", "with_reason": 1})

        self.pass_time(2 * STEP_S)
        wait_for(lambda: not command.is_alive(), "the supervisor to end the command")
        self.assertEqual(len(command.starts()), 1)

        self.pass_time(3 * STEP_S)
        wait_for(lambda: len(command.starts()) == 2, "another node to repeat the run")
        command.end()
        self.assertEqual((self.outcomes(run), command.has_overlapped()), (["lost", "success"], False))
        wait_for(lambda: len(self.told()) >= 2, "both messages")
        self.assertEqual(self.told(), ["count moved away from chronos-2", "count was interrupted and starts again"])

    def test_late_results(self):
        locked, locked_command = self.count_at_home("locked", locks=["disk"], placement={"node": self.home.name}, retry_policy={"max_attempts": 2})
        once, once_command = self.count_at_home("once", locks=["tape"])
        self.home.kill9()
        locked_command.end()
        once_command.end()
        wait_for(lambda: not self.home.supervisors(), "the supervisor to save the results")
        self.lose_session()
        self.assertEqual(self.outcomes(once), ["lost"])

        self.home.start()
        self.assertEqual((self.outcomes(locked), len(locked_command.starts())), (["success"], 1))
        self.assertIn("had succeeded", wait_for(lambda: self.leader.execution(once).get("late_result"), "the note"))
        self.assertEqual(self.notices(), [("once", "late_result")])
        self.assertIn("attempt 1 had succeeded", self.leader.get("/api/v1/problems").body.decode())

    def test_a_late_success_during_the_repetition(self):
        run, command = self.count_at_home(locks=["disk"], retry_policy={"max_attempts": 2})
        self.home.kill9()
        command.end()
        wait_for(lambda: not self.home.supervisors(), "the supervisor to save the result")
        (command.folder / "end").unlink()
        self.leader.patch("/api/v1/jobs/count", {"failover_after": "0s"})
        self.lose_session()
        command.goes_on()

        self.home.start()
        wait_for(lambda: "had succeeded" in self.leader.execution(run)["attempts"][0]["error"], "the note")
        command.end()
        self.assertEqual((self.outcomes(run), len(command.starts())), (["lost", "success"], 2))

    def problems(self):
        return {one["job_name"]: one for one in self.leader.get("/api/v1/problems").json["problems"] if one["job_name"]}

    def succeed_late(self, commands):
        for name, command in commands.items():
            wait_for(lambda name=name: self.leader.executions(name)[0]["status"] == "running", "the start")
            command.goes_on()
        self.home.kill9()
        for command in commands.values():
            command.end()
        wait_for(lambda: not self.home.supervisors(), "the supervisor to save the results")
        self.lose_session()
        wait_for(lambda: self.problems().keys() >= commands.keys(), "the problems")
        wait_for(lambda: all("--include-lost" in self.problems()[name]["command"] for name in commands), "the end of the round")

        self.home.start()
        wait_for(lambda: not any(self.problems()[name]["can_retry"] for name in commands), "the late results")

    def follow_advice(self, name):
        program, *words = self.problems()[name]["command"].split()
        subprocess.run([BUILD / "bin" / program, "--server", f"http://{self.leader.address()}", *words], check=True, stdout=subprocess.DEVNULL)

    def test_the_advice_after_a_late_success(self):
        commands = {name: Counting(self) for name in ("plain", "counts", "parent")}
        for name, command in commands.items():
            self.create_at_home(name, config=command.config, locks=[name], on_node_loss="fail", every_run_counts=name != "plain")
        write(self.leader, name="step", command="true", depends_on=["parent"], every_run_counts=True)
        self.begin("plain")
        for name in "counts", "parent":
            self.leader.patch(f"/api/v1/jobs/{name}", {"schedule": "@every 1s", "max_runs": 1})
        self.succeed_late(commands)

        self.assertIn(" --due ", self.problems()["counts"]["command"])
        for name in commands:
            self.follow_advice(name)
        step, = wait_for(lambda: self.leader.executions("step", status="success"), "the step")
        self.assertEqual(step["scheduled_time"], self.leader.executions("parent", status="lost")[0]["scheduled_time"])
        self.assertEqual((self.problems(), [len(command.starts()) for command in commands.values()]), ({}, [1, 1, 1]))

    def test_a_retry_keeps_the_late_successes_of_items(self):
        command = Counting(self)
        config = {**command.config, "command": f"""echo "amount=$CHRONOS_PARAM_WHO" >>$CHRONOS_OUTPUTS; {command.config["command"]}"""}
        write(self.leader, name="first", schedule="@manually", command="true")
        write(self.leader, name="charge", executor="shell", config=config, depends_on=["first"], each=[{"who": "ann"}], outputs=["amount"],
              locks=["charge"], on_node_loss="fail", placement={"node": self.home.name}, timeout="24h")
        write(self.leader, name="total", executor="shell", depends_on=["charge"], gather=True,
              config={"command": "echo $AMOUNTS", "env": {"AMOUNTS": "${output:charge.amount}"}})
        parent = self.leader.trigger("first")["id"]
        wait_for(lambda: self.leader.executions("charge"), "the item")
        self.succeed_late({"charge": command})

        item = self.leader.executions("charge")[0]["round"]
        for path, body in (f"{parent}/resume", {}), (f"{parent}/resume", {"from": ["charge"]}), (f"{parent}/retry", {}), (f"{item}/retry", {"include_lost": True}):
            plan = self.leader.post(f"/api/v1/rounds/{path}?dry_run=true", body).json
            self.assertIn("charge is marked as done", " ".join(plan["plan"]), path)
            self.assertEqual(plan.get("warnings", []), [], path)
        self.assertEqual(self.leader.post(f"/api/v1/rounds/{parent}/resume", {}).status, 202)
        total, = wait_for(lambda: self.leader.executions("total", status="success"), "the step that gathers")
        self.assertIn('{"params":{"who":"ann"},"status":"success","value":"ann"}', self.leader.execution(total["id"])["output"])
        self.assertEqual((self.problems(), len(command.starts())), ({}, 1))

    def test_a_round_goes_on_with_the_outputs_of_late_successes(self):
        write(self.leader, name="first", schedule="@manually", command="true")
        commands = {name: Counting(self) for name in ("left", "right")}
        for name, command in commands.items():
            config = {**command.config, "command": f"""echo 'file="{name}"' >>$CHRONOS_OUTPUTS; {command.config["command"]}"""}
            write(self.leader, name=name, executor="shell", config=config, depends_on=["first"], outputs=["file"], locks=[name],
                  on_node_loss="fail", placement={"node": self.home.name}, timeout="24h")
        write(self.leader, name="last", executor="shell", depends_on=["left", "right"],
              config={"command": "echo $FILES", "env": {"FILES": "${output:left.file} ${output:right.file}"}})
        self.leader.trigger("first")
        wait_for(lambda: all(map(self.leader.executions, commands)), "the steps")
        self.succeed_late(commands)

        self.follow_advice("left")
        last, = wait_for(lambda: self.leader.executions("last", status="success"), "the last step")
        self.assertEqual(self.leader.execution(last["id"])["output"], '"left" "right"\n')
        self.assertEqual((self.problems(), [len(command.starts()) for command in commands.values()]), ({}, [1, 1]))

    def test_the_first_move_of_each_job_in_an_outage(self):
        def run_all():
            for name in "dump", "report", "dump":
                self.assertNotEqual(self.leader.ended(self.leader.trigger(name)["id"])["node_id"], self.home.name)

        self.listen(group_wait="5m")
        for name in "dump", "report":
            self.create_at_home(name)
        for is_drained in True, False:
            self.assertEqual(self.leader.patch(f"/api/v1/cluster/nodes/{self.home.name}", {"drained": is_drained}).status, 204)
            if is_drained:
                run_all()
        status = subprocess.run([BUILD / "bin/chronosctl", "--server", self.leader.address(), "status"], capture_output=True, text=True, check=True)
        self.assertRegex(status.stdout, "Note: +dump ran on chronos-., because chronos-2 was drained")

        self.home.crash()
        self.lose_session()
        self.assertEqual(self.told(), [])
        run_all()
        self.pass_time(4 * STEP_S)
        self.assertEqual(wait_for(self.told, "the message"), ["dump moved away from chronos-2", "report moved away from chronos-2"])
        self.assertIn("2 jobs moved away from chronos-2:\n- dump", self.inbox.messages[-1]["text"])


class Unsupervised(Outage):
    """The daemon itself watches the lease, as it does for a container."""

    def setUp(self):
        super().setUp()
        self.home.stop()
        (self.home.data_dir / "runs").rmdir()
        (self.home.data_dir / "runs").touch()  # a supervisor needs this directory
        self.home.start()
        self.assertIn("commands run without a supervisor", self.home.log())

    def test_a_node_reconnects_after_its_session_has_ended(self):
        self.reconnect()

    def test_a_node_that_stays_cut_off(self):
        _, command = self.count_at_home()
        for node in self.cluster.nodes:
            if node is not self.home:
                node.kill9()
        self.cluster.clock.step(WAIT_S - 2 * STEP_S)
        wait_for(lambda: "no leader has answered" in self.home.log(), "the lease of the node to end")
        command.goes_on(lines=10)

        self.cluster.clock.step(2 * STEP_S)
        wait_for(lambda: not command.is_alive(), "the daemon to end the command")


class KilledSupervisor(Case):
    def test_the_repetition_awaits_the_guardian_and_is_announced(self):
        self.leader = Node()
        self.leader.environment |= ENVIRONMENT
        self.enterContext(self.leader)
        self.listen()
        command = Counting(self)
        command.config["command"] = "exec >/dev/null\n" + command.config["command"]  # otherwise SIGPIPE ends it
        self.leader.create(**command.job(retry_policy={"max_attempts": 2}))
        run = self.begin()

        guard_file, = self.leader.data_dir.glob("runs/*.guard")
        guardian = wait_for(lambda: lock_holder(guard_file), "the lock of the guardian")
        os.kill(guardian, signal.SIGSTOP)
        try:
            self.leader.kill_supervisors()
            command.goes_on(lines=40)  # far longer than a guardian usually needs
        finally:
            os.kill(guardian, signal.SIGCONT)

        wait_for(lambda: len(command.starts()) == 2, "the repetition")
        command.end()
        self.assertEqual((self.outcomes(run), command.has_overlapped()), (["lost", "success"], False))
        self.assertEqual((wait_for(self.told, "the message"), self.notices()), (["count was interrupted and starts again"], [("count", "repeated")]))


if __name__ == "__main__":
    unittest.main()
