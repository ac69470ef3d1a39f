# ctest: tier=ci once
"""A job that stays never leaves its home by itself. The nodes have the default lease and wait, and the test steps their clock."""
import json
import re
import shlex
import socket
import subprocess
import unittest

from support.consent_list import ConsentList
from support.harness import BUILD, DEADLINE_S, TestCase, wait_for
from support.joining import JoinCase
from support.laws.inbox import Inbox
from support.members import QuickCluster
from support.root_guardian import Machine, listening
from support.cases.homes import create, create_at, run
from support.cases.jobs_user import JOBS, ServiceCase

HOME, WAIT_S = "chronos-3", 300
NEVER = {"failover_after": "never"}
AS_CONVERTED = {"timeout": "365d", "concurrency": "allow", "missed_run_policy": "ignore", "on_node_loss": "fail"}


def commands_in(text):
    """The words of each `chronosctl job update` that the text advises."""
    return [shlex.split(found)[1:] for found in re.findall(r"chronosctl job update [^`\n]*", text)]


class Steps:
    """What the cases do with their cluster. `first` leads, and `home` is the node that goes away."""

    def new_cluster(self):
        self.cluster = QuickCluster(extra="scheduler: {misfire_threshold: 10m}")
        self.first, self.second, self.home = self.cluster.nodes

    def ctl(self, *words, code=0, stdin=""):
        done = subprocess.run([BUILD / "bin/chronosctl", "--server", f"http://{self.first.address()}", *words], input=stdin, capture_output=True, text=True,
                              timeout=DEADLINE_S)
        self.assertEqual(done.returncode, code, done)
        return done.stdout + done.stderr

    def listen(self, **fields):
        self.inbox = self.enterContext(Inbox())
        self.assertEqual(self.first.put("/api/v1/notifiers/ops", self.inbox.notifier("ops", on=["held", "missed", "recovered"], **fields)).status, 201)

    def messages(self, event, job):
        return [one for one in self.inbox.messages if any((told["event"], told["job"]) == (event, job) for told in one["events"])]

    def pass_time(self, seconds):
        until = self.cluster.clock.now() + seconds
        while self.cluster.clock.now() < until:
            self.cluster.step(5)

    def await_leader(self):
        """After a start of all nodes with their election timeouts."""
        def is_ready():
            self.cluster.clock.step(0.05)
            return all(node.get("/ready").status == 200 for node in self.cluster.nodes)
        wait_for(is_ready, "a leader")

    def make_due(self, *jobs):
        """Once a day, and the first time now."""
        due = int(self.cluster.clock.now()) + 20
        for job in jobs:
            answer = self.first.patch(f"/api/v1/jobs/{job}", {"schedule": f"{due % 60} {due // 60 % 60} {due // 3600 % 24} * * *"})
            self.assertEqual(answer.status, 200, answer)
        self.pass_time(20)

    def newest(self, job):
        return self.first.executions(job)[0]

    def waiting(self, job):
        return wait_for(lambda: next((one for one in self.first.executions(job) if one.get("awaited_node") == HOME), None), f"{job} to wait")

    def end_of(self, one):
        ended = self.first.ended(one["id"])
        return ended["status"], ended["node_id"] == HOME

    def problems(self, kind=None):
        listed = self.first.get("/api/v1/problems").json["problems"]
        return {one["job_name"]: one for one in listed if one["job_name"] and kind in (None, one["kind"])}

    def stays_on(self, job):
        return self.first.get(f"/api/v1/jobs/{job}?consistent=true").json.get("stays_on", {}).get("node")

    def summary(self, job):
        return "\n".join(self.first.get(f"/api/v1/jobs/{job}?overview=true&consistent=true").json["summary"])

    def drain(self, is_drained=True):
        self.assertEqual(self.first.patch(f"/api/v1/cluster/nodes/{HOME}", {"drained": is_drained}).status, 204)


class NeverTest(Steps, TestCase):
    def setUp(self):
        self.new_cluster()
        self.enterContext(self.cluster)

    def test_runs_wait_for_their_machine_and_are_reported(self):
        for name in "nightly", "urgent", "by-hand", "idle":
            create_at(self.first, name, HOME, **NEVER)
        create_at(self.first, "watchdog", HOME, **NEVER, **AS_CONVERTED)
        create_at(self.first, "moves", HOME)
        self.listen(group_wait="30s")
        self.home.crash()
        self.first.patch("/api/v1/jobs/watchdog", {"schedule": "@every 1m"})
        self.make_due("nightly", "urgent", "moves")

        said = self.ctl("job", "trigger", "by-hand")
        self.assertIn(f"stays on {HOME}, which is down, so this run waits", said)
        waiting = {name: self.waiting(name) for name in ("nightly", "urgent", "by-hand")}
        self.assertEqual({one["waits_until"] for one in waiting.values()}, {None})
        self.pass_time(WAIT_S - 60)
        self.assertEqual(self.problems("held"), {})

        self.pass_time(120)
        message, = wait_for(lambda: self.messages("held", "nightly"), "the message")
        self.assertEqual({one["job"] for one in message["events"] if one["event"] == "held"} - {f"node {HOME}"}, {*waiting, "watchdog"}, message["text"])
        self.assertEqual(self.end_of(self.newest("moves")), ("success", False))
        self.assertEqual([one["status"] for one in self.first.executions("watchdog")].count("pending"), 1)
        self.assertRegex(self.ctl("problem", "get", self.problems()["nightly"]["id"]),
                         rf"(?s)bring that machine back.*First bring {HOME} back.*Warning.*--failover-after 0s.*--failover-after never")

        self.assertRegex(message["text"], rf"(?s)is held: it stays on {HOME}, which is unavailable; bring that machine back.*Warning.*0s.*never")
        self.assertEqual(message["text"].count("Warning"), 1)
        told = next(one["advice"] for one in message["events"] if one["job"] == "urgent")
        for name, text in ("urgent", told), ("by-hand", said):
            move, restore = commands_in(text)
            self.ctl(*move)
            self.assertEqual(self.end_of(waiting[name]), ("success", False))
            self.ctl(*restore)
            self.assertEqual(self.stays_on(name), HOME)

        last = self.waiting("watchdog")
        self.home.start()
        self.assertEqual([self.end_of(one) for one in (waiting["nightly"], last)], [("success", True)] * 2)
        wait_for(lambda: not self.problems(), "the end of the problems")
        self.assertEqual({one["node_id"] for one in self.first.executions("watchdog") if one["started_at"]}, {HOME})

    def test_the_window_ends_a_wait_with_a_report(self):
        create_at(self.first, "evening", HOME, catchup_window="6m", **NEVER, **AS_CONVERTED)
        self.listen()
        self.home.stop()
        self.make_due("evening")
        waiting = self.waiting("evening")
        self.pass_time(370)

        ended = self.first.ended(waiting["id"])
        self.assertEqual((ended["status"], ended["reason"]), ("skipped", "catchup_window"))
        wait_for(lambda: self.messages("missed", "evening"), "the message")
        wait_for(lambda: [one["kind"] for one in self.first.get("/api/v1/problems?job=evening").json["problems"]] == ["work"], "the end of the hold")
        self.assertIn(f"node {HOME} was down", self.first.get("/api/v1/problems?job=evening").json["problems"][0]["cause"])
        self.assertEqual([one["text"] for one in self.messages("recovered", "evening") if "ok again" in one["text"]], [])

    def test_a_night_without_power_on_all_machines_starts_nothing_late(self):
        create_at(self.first, "evening", HOME, catchup_window="1h", **NEVER, **AS_CONVERTED)
        self.home.stop()
        self.make_due("evening")
        waiting = self.waiting("evening")
        self.second.stop()
        self.first.stop()
        self.cluster.clock.step(10 * 3600)

        for node in self.cluster.nodes:
            node.with_elections().begin()
        self.await_leader()
        ended = self.first.ended(waiting["id"])
        self.assertEqual((ended["status"], ended["reason"]), ("skipped", "catchup_window"))

    def test_an_interrupted_run_is_a_problem_and_starts_again_at_home(self):
        gate = self.home.work / "gate"
        gate.touch()
        command = f"test -e {gate} || exec sleep 600"
        create_at(self.first, "long", HOME, command=command, timeout="365d", retry_policy={"max_attempts": 2}, **NEVER)
        create(self.first, "pinned", command, timeout="365d", placement={"node": HOME}, on_node_loss="retry")
        gate.unlink()
        runs = [self.first.trigger(name) for name in ("long", "pinned")]
        wait_for(lambda: all(self.newest(name)["status"] == "running" for name in ("long", "pinned")), "the commands")

        self.home.crash()
        self.pass_time(WAIT_S + 60)
        wait_for(lambda: self.problems("held").keys() == {"long", "pinned"}, "the problems")
        for name, problem in self.problems("held").items():
            self.assertIn(f"its run on {HOME} has no result", problem["cause"])
            self.assertEqual((self.newest(name)["status"], problem.get("advice")), ("running", None))

        gate.touch()
        self.home.start()
        self.assertEqual([self.end_of(one) for one in runs], [("success", True)] * 2)
        wait_for(lambda: not self.problems(), "the end of the problems")

    def test_a_drain_moves_nothing(self):
        create_at(self.first, "nightly", HOME, **NEVER)
        create(self.first, "each", placement="all", **NEVER)
        self.assertIn(f"job nightly stays on {HOME}", self.ctl("node", "drain", HOME))
        self.make_due("nightly", "each")
        waiting = [self.waiting("nightly"), self.waiting("each")]
        self.pass_time(WAIT_S + 10)
        wait_for(lambda: self.problems().keys() == {"nightly", "each"}, "the problems")
        self.ctl(*self.problems()["nightly"]["command"].split()[1:])
        self.assertEqual([self.end_of(one) for one in waiting], [("success", True)] * 2)

    def test_after_a_removal_the_job_waits_for_a_new_home(self):
        create_at(self.first, "nightly", HOME, **NEVER)
        create_at(self.first, "cleanup", HOME)
        create_at(self.first, "eager", HOME, failover_after="0s")
        self.assertRegex(self.ctl("cluster", "status"),
                         rf"(?s)job cleanup moves from {HOME} after 5m.*job eager moves from {HOME} at once.*job nightly stays on {HOME}")
        self.assertRegex(self.ctl("node", "delete", HOME), rf"(?s)job cleanup moves at once.*job nightly stays on {HOME}.*new home")
        self.pass_time(60)
        problem = wait_for(lambda: self.problems().get("nightly"), "a problem before the due time")
        self.assertIn("waits for a new home", self.summary("nightly"))

        self.make_due("nightly", "cleanup")
        waiting = self.waiting("nightly")
        self.assertIn("not in the cluster", waiting["waiting_for"])
        self.assertEqual(self.end_of(self.newest("cleanup")), ("success", False))
        rehome, = commands_in(problem["advice"])
        self.ctl(*rehome)
        self.assertEqual((self.first.ended(waiting["id"])["node_id"], self.end_of(waiting)[0]), (rehome[-1], "success"))
        wait_for(lambda: not self.problems(), "the end of the problem")

    def test_an_export_keeps_the_home(self):
        create_at(self.first, "nightly", HOME, **NEVER)
        create_at(self.first, "moves", HOME)
        export = self.first.work / "jobs.yaml"
        self.ctl("job", "export", "-f", export)
        self.assertEqual(re.findall(r"stays_on:\W+node: ([\w-]+)", export.read_text()), [HOME])
        self.assertEqual([json.loads(line).get("stays_on") for line in self.first.get("/api/v1/jobs:export").body.splitlines()],
                         [{"node": HOME, "hostname": socket.gethostname()}, None])
        self.ctl("job", "diff", "-f", export)

        self.ctl("job", "delete", "nightly", "moves")
        self.ctl("job", "import", "-f", export)
        self.assertEqual(run(self.first, "nightly")["node_id"], HOME)

        self.ctl("job", "delete", "nightly", "moves")
        export.write_text(export.read_text().replace(HOME, "gone"))
        self.assertRegex(self.ctl("job", "import", "-f", export), "nightly.*the cluster has no node gone on .*, so the job waits")
        self.assertIn("stays on gone", wait_for(lambda: self.problems().get("nightly"), "the problem")["cause"])
        waiting = self.first.trigger("nightly")
        wait_for(lambda: self.newest("nightly").get("awaited_node") == "gone", "the run to wait")
        self.assertEqual(waiting["status"], "pending")

    def test_a_job_whose_script_is_only_at_home_gets_no_early_warning(self):
        self.home.stop()
        self.home.environment["ONLY_HERE"] = "yes"
        self.home.start()
        self.cluster.settle()
        for name, fields in ("stays", NEVER), ("could-move", {}):
            create_at(self.first, name, HOME, env={"A": "${env:ONLY_HERE}"}, **fields)
        create(self.first, "broken", schedule="@daily", env={"A": "${env:ONLY_HERE}"}, placement={"node": "chronos-2"})
        self.home.stop()
        for name in "stays", "could-move":
            self.first.patch(f"/api/v1/jobs/{name}", {"schedule": "@daily"})

        def warned():
            return {one["job_name"] for one in self.first.get("/api/v1/attention").json.get("early_warnings", [])}
        wait_for(lambda: self.cluster.step(5) or warned(), "the checks")
        self.pass_time(200)  # the checks of the edits, and the first pass over all jobs
        self.assertEqual(warned(), {"broken"})


class DefaultTest(Steps, ServiceCase):
    """Each node allows root."""

    def start(self):
        self.new_cluster()
        for node in self.cluster.nodes:
            self.service(node=node)
            node.consent = ConsentList(node, JOBS.pw_name)
            self.enterContext(listening(node.consent.socket, Machine(node.consent.path.parent).start_guardian))
            node.consent.write("root")
        self.enterContext(self.cluster)
        wait_for(lambda: all(node["hostname"] for node in self.first.get("/api/v1/cluster/nodes").json["nodes"]), "each node to take runs")

    def test_a_new_command_outside_the_sandbox_stays(self):
        self.start()
        create(self.home, "reboot", user="root")  # it has not run yet
        create(self.home, "opted-in", user="root", failover_after="0s")
        create_at(self.first, "plain", HOME)
        self.assertEqual([self.stays_on(name) for name in ("reboot", "opted-in", "plain")], [HOME, None, None])
        self.assertNotIn("failover_after", self.first.get("/api/v1/jobs/reboot").json)
        self.assertIn("moves to no other node", self.summary("reboot"))
        self.assertIn("moves to another node if its home is away for 5m", self.summary("plain"))

        self.drain()
        waiting = self.first.trigger("reboot")
        self.waiting("reboot")
        self.assertEqual([self.end_of(run(self.first, name)) for name in ("opted-in", "plain")], [("success", False)] * 2)

        # A later consent takes the job without a user out of the sandbox.
        for node in self.cluster.nodes:
            node.consent.write("root", f"{JOBS.pw_name} inherited")
        wait_for(lambda: self.stays_on("plain") == HOME, "the consent")
        inheriting = self.first.trigger("plain")
        self.waiting("plain")
        self.drain(False)
        self.assertEqual([self.end_of(one) for one in (waiting, inheriting)], [("success", True)] * 2)

    def test_a_job_that_stays_needs_nothing_on_other_nodes(self):
        self.start()
        self.first.consent.write()
        self.second.consent.write()
        create(self.home, "backup", user="root", schedule="@daily")
        self.assertEqual(self.stays_on("backup"), HOME)
        self.assertNotRegex(self.ctl("job", "check", "backup"), "cannot|allow-user")


class NewMachineTest(JoinCase):
    def setUp(self):
        super().setUp()
        self.first, second, self.lost, self.new = (self.machine().start() for _ in range(4))
        token = self.first.invite()
        second.join(token)
        self.lost.join(token, "--name", "old")
        create_at(self.first, "nightly", "old", **NEVER)

    def await_wait(self, node):
        return wait_for(lambda: next((one for one in self.first.executions("nightly") if one.get("awaited_node") == node), None), "the run to wait")

    def test_a_replacement_inherits_the_job(self):
        self.lost.crash()
        wait_for(lambda: len(self.first.voters()) == 2, "the loss of the node")
        token = self.first.invite("--replace", "old")
        self.first.trigger("nightly")
        waiting = self.await_wait("old")
        self.new.join(token, "--name", "new")
        self.assertEqual(self.first.ended(waiting["id"])["node_id"], "new")

    def test_another_machine_with_the_name_does_not(self):
        self.first.ctl("node", "delete", "old")
        self.lost.stop()
        self.new.join(self.first.invite(), "--name", "old")
        self.first.trigger("nightly")
        self.await_wait("old(old)")


if __name__ == "__main__":
    unittest.main()
