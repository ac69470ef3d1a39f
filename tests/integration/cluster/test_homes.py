# ctest: tier=ci once sanitized
"""A command stays on its node: through drains, restarts, edits and replacements, and as a step."""
import signal
import unittest

from support.findings import of_kind
from support.harness import Receiver, TestCase, rfc3339, wait_for
from support.joining import JoinCase, Machine
from support.members import QuickCluster
from support.cases.homes import create, create_at, place, run


class HomeTest(TestCase):
    def setUp(self):
        # The scheduler can be several steps of the clock behind, and its runs must still count as punctual.
        self.cluster = QuickCluster(extra="scheduler: {misfire_threshold: 10m}")
        self.leader, self.second, self.third = self.cluster.nodes
        self.third.environment["ONLY_HERE"] = "yes"
        self.leader.environment["ONLY_ON_LEADER"] = "yes"
        self.addCleanup(self.cluster.__exit__)
        self.cluster.__enter__()

    def drain(self, node, is_drained=True):
        self.assertEqual(self.leader.patch(f"/api/v1/cluster/nodes/{node.name}", {"drained": is_drained}).status, 204)

    def ended_runs(self, job, count):
        def ended():
            runs = [one for one in self.leader.executions(job) if one["completed_at"]]
            return len(runs) == count and runs
        return wait_for(ended, f"{count} runs of {job}")

    def pass_time_until(self, condition, what):
        def has_happened():
            self.cluster.step(5)
            return condition()
        return wait_for(has_happened, what)

    def test_a_job_moves_only_while_its_home_is_away(self):
        create_at(self.leader, "job", "chronos-2")
        self.assertEqual({run(self.leader, "job")["node_id"] for _ in range(4)}, {"chronos-2"})
        self.assertEqual(self.leader.get("/api/v1/jobs/job?overview=true").json["home"], "chronos-2")
        self.assertNotIn(b"chronos-2", self.leader.get("/api/v1/jobs:export").body)

        self.drain(self.second)
        first, second = run(self.leader, "job"), run(self.leader, "job")
        self.assertIn(first["node_id"], ("chronos-1", "chronos-3"))
        for moved in first, second:  # the second run finds the files of the first
            self.assertEqual((moved["status"], moved["node_id"], moved["placement_note"]),
                             ("success", first["node_id"], f"ran on {first['node_id']}, because chronos-2 was drained"))
        self.drain(self.second, False)

        self.second.stop()
        waiting = self.leader.trigger("job")
        self.assertEqual(waiting["reason"], "node_absent")
        self.cluster.step(5)
        self.second.start()
        self.assertEqual(self.leader.ended(waiting["id"])["node_id"], "chronos-2")

        place(self.leader, "job", "spread")
        self.assertGreater(len({run(self.leader, "job")["node_id"] for _ in range(6)}), 1)

    def test_a_missed_roll_call_does_not_change_the_substitute(self):
        create_at(self.leader, "job", "chronos-2")
        create(self.leader, "witness", placement="leader")
        self.drain(self.second)
        self.assertEqual(run(self.leader, "job")["node_id"], "chronos-3")

        self.third.process.send_signal(signal.SIGSTOP)
        self.addCleanup(self.third.process.send_signal, signal.SIGCONT)
        waiting, witness = self.leader.trigger("job"), self.leader.trigger("witness")
        wait_for(lambda: self.leader.execution(witness["id"])["node_id"], "the end of the roll call")
        self.third.process.send_signal(signal.SIGCONT)
        self.assertEqual(self.leader.ended(waiting["id"])["node_id"], "chronos-3")

    def test_a_frozen_node_gets_no_run(self):
        create_at(self.leader, "job", "chronos-3")
        create(self.leader, "spread", placement="spread")
        self.third.process.send_signal(signal.SIGSTOP)
        self.addCleanup(self.third.process.send_signal, signal.SIGCONT)

        runs = [run(self.leader, name) for name in ("spread", "spread", "spread", "job")]
        self.assertEqual([len(one["attempts"]) for one in runs], [1] * 4)
        self.assertEqual(runs[-1]["absent_nodes"], [{"node_id": "chronos-3", "reason": "down"}])

    def test_a_step_and_its_retry_follow_the_parent(self):
        with Receiver() as receiver:
            create(self.leader, "dump", placement="spread")
            self.leader.create(name="announce", webhook={"url": receiver.url}, depends_on=["dump"])
            create(self.leader, "upload", "test $CHRONOS_ATTEMPT = 2", depends_on=["announce"], retry_policy={"max_attempts": 2, "initial_interval": "100ms"})
            for count in (1, 2, 3):
                parent = run(self.leader, "dump")
                step = self.leader.execution(self.ended_runs("upload", count)[0]["id"])
                self.assertEqual([attempt["node_id"] for attempt in step["attempts"]], [parent["node_id"]] * 2)

            place(self.leader, "dump", {"node": "chronos-3"})
            run(self.leader, "dump")
            self.ended_runs("upload", 4)

        self.drain(self.third)
        replay = self.leader.post(f"/api/v1/executions/{self.ended_runs('upload', 4)[0]['id']}/replay").json
        self.assertEqual([attempt["node_id"] for attempt in self.leader.ended(replay["id"])["attempts"]], ["chronos-3"] * 2)
        self.drain(self.third, False)

        self.assertEqual(run(self.leader, "upload")["node_id"], "chronos-3")
        self.third.crash()
        self.assertIn("without its parent's files, which are on chronos-3; that node was down", run(self.leader, "upload")["placement_note"])

    def test_items_and_their_gather_follow_the_command_before_the_list(self):
        def nodes(job, count):
            return {one["node_id"] for one in self.ended_runs(job, count)[:6 if job != "report" else 1]}
        create_at(self.leader, "list", "chronos-2")
        create(self.leader, "extract", depends_on=["list"], params=["who"], each=list("abcdef"))
        create(self.leader, "load", depends_on=["extract"])
        create(self.leader, "report", depends_on=["load"], gather=True)
        run(self.leader, "list")
        self.assertEqual([nodes("report", 1), nodes("extract", 6), nodes("load", 6)], [{"chronos-2"}] * 3)

        place(self.leader, "extract", "spread")
        run(self.leader, "list")
        self.assertEqual(nodes("report", 2), {"chronos-2"})
        self.assertGreater(len(nodes("extract", 12)), 1)
        extracts, loads = ({one["round"]: one["node_id"] for one in self.ended_runs(job, 12)} for job in ("extract", "load"))
        self.assertEqual(loads, extracts)

    def test_runs_and_notifications_avoid_a_node_that_cannot_start_them(self):
        config = {"command": "true", "env": {"A": "${env:ONLY_HERE}"}}
        self.leader.create(name="job", schedule="@manually", placement="spread", executor="shell", config=config)
        config = {"command": "true", "env": {"A": "${env:ONLY_ON_LEADER}"}}  # a message would not wait for a follower that stalls
        self.assertEqual(self.leader.put("/api/v1/notifiers/ops", {"executor": "shell", "config": config}).status, 201)

        def obstacles(query=""):
            return [(one["name"], one["node_id"]) for one in self.leader.get(f"/api/v1/cluster/failover{query}").json["obstacles"]]
        wait_for(lambda: obstacles() == [("job", "chronos-3"), ("ops", "chronos-1")], "the checks")
        self.assertEqual(obstacles("?node=chronos-2"), [])
        self.assertEqual({run(self.leader, "job")["node_id"] for _ in range(4)}, {"chronos-3"})
        create_at(self.leader, "latest", "chronos-1")  # now it is the turn of the other nodes
        message = self.leader.ended(self.leader.post("/api/v1/notifiers/ops/test").json["id"])
        self.assertEqual([attempt["node_id"] for attempt in message["attempts"]], ["chronos-1"])

        self.drain(self.third)
        self.assertEqual(run(self.leader, "job")["status"], "failed")

    def test_a_due_time_and_a_step_wait_for_each_node_if_all_are_drained(self):
        for node in self.third, self.second, self.leader:  # the leader comes last, so that it keeps its role
            self.drain(node)
        create(self.leader, "due", placement="all", schedule=f"@at {rfc3339(self.leader.clock.now() + 30)}")
        self.leader.create(name="elsewhere", schedule="@manually", ping={"grace": "1h"})
        self.leader.create(name="step", command="true", placement="all", depends_on=["elsewhere"])
        url = self.leader.get("/api/v1/jobs/elsewhere").json["ping_url"]
        self.leader.post(url[url.index("/ping/"):])
        self.pass_time_until(lambda: self.leader.executions("due") and self.leader.executions("step"), "runs that wait")

        for node in self.cluster.nodes:
            self.drain(node, False)
        for job in "due", "step":
            runs = wait_for(lambda job=job: all(one["completed_at"] for one in self.leader.executions(job)) and self.leader.executions(job), "the ends")
            self.assertEqual(sorted((one["node_id"], one["status"], one.get("placement_note")) for one in runs),
                             [(node.name, "success", None) for node in self.cluster.nodes])

    def test_a_drained_node_owes_a_backfill(self):
        def problems():
            return [one for one in self.leader.get("/api/v1/problems").json["problems"] if one["job_name"]]
        create(self.leader, "each", placement="all", schedule="0 3 29 2 *", every_run_counts=True)
        create(self.leader, "soon", placement="all", schedule="@every 2d", every_run_counts=True)
        plan = self.leader.patch("/api/v1/cluster/nodes/chronos-3?dry_run=true", {"drained": True}).json
        self.assertEqual({one["code"] for one in plan["warning_details"]}, {"drops_counted_work"})
        self.drain(self.third)
        self.leader.post("/api/v1/jobs/each/backfill", {"from": "2024-02-28T00:00:00Z", "to": "2024-03-02T00:00:00Z"})
        wait_for(problems, "the problem")
        self.drain(self.third, False)
        self.assertEqual(self.leader.post("/api/v1/jobs/each/retry", {}).status, 200)
        self.assertEqual((len({one["node_id"] for one in self.ended_runs("each", 3)}), problems()), (3, []))

    def test_a_backfill_keeps_the_failure_of_a_node_that_is_down(self):
        def backfill(runs):
            answer = self.leader.post("/api/v1/jobs/each/backfill", {"from": "2024-02-28T00:00:00Z", "to": "2024-03-02T00:00:00Z"})
            self.assertLess(answer.status, 300, answer)
            self.ended_runs("each", runs)
        create(self.leader, "each", "false", placement="all", schedule="0 3 29 2 *", retry_policy={"max_attempts": 1})
        backfill(3)
        self.third.stop()
        self.pass_time_until(lambda: len(self.leader.get("/api/v1/problems").json["problems"]) == 2, "the problem of the node")
        backfill(5)
        problem, = self.leader.get("/api/v1/problems?job=each").json["problems"]
        self.assertIn("chronos-3", problem["nodes"])

    def test_a_job_for_all_nodes_names_those_that_it_leaves_out(self):
        def notes():
            return [one["text"].split(" ", 1)[1] for one in of_kind(self.leader, "left_out")]
        create(self.leader, "each", placement="all")
        self.drain(self.third)
        self.assertEqual([run(self.leader, "each")["placement_note"], *notes()], ["left out chronos-3, which was drained"] * 2)
        self.ended_runs("each", 2)
        self.drain(self.third, False)
        self.assertNotIn("placement_note", run(self.leader, "each"))
        self.assertEqual(notes(), [])
        self.ended_runs("each", 5)

        self.third.stop()
        create(self.leader, "restart", placement="all", schedule="@every 1s", max_runs=1)
        self.ended_runs("restart", 2)
        self.third.start()
        self.assertEqual({one["status"] for one in self.ended_runs("restart", 3)}, {"success"})

        create_at(self.leader, "nightly", "chronos-3")
        self.third.stop()
        create(self.leader, "stop", placement="all", schedule="@every 1s", end_at="2100-01-01T00:00:00Z")
        self.assertEqual(self.pass_time_until(notes, "the end of the lease"), ["left out chronos-3, which was down"])
        problems = self.pass_time_until(lambda: self.leader.get("/api/v1/problems").json["problems"], "the problem of the node")
        self.assertEqual(len(problems), 1, problems)
        self.assertIn("these jobs move to other nodes: nightly", problems[0]["cause"])


class ContainerTest(TestCase):
    def test_a_container_follows_its_parent(self):
        """The choice of the node needs no engine."""
        with QuickCluster(extra="  container: {socket: /nonexistent/engine.sock}") as cluster:
            leader = cluster.leader()
            create(leader, "dump", placement={"node": "chronos-2"})
            leader.create(name="upload", executor="container", config={"image": "upload"}, depends_on=["dump"],
                          retry_policy={"max_attempts": 3, "initial_interval": "100ms"})
            run(leader, "dump")
            step, = wait_for(lambda: leader.executions("upload"), "the step")
            self.assertEqual({attempt["node_id"] for attempt in leader.ended(step["id"])["attempts"]}, {"chronos-2"})


class ReplacementTest(JoinCase):
    def test_the_new_machine_inherits_jobs_and_tags(self):
        first, second, heir = (self.machine().start() for _ in range(3))
        lost = Machine("cluster: {tags: {disk: ssd}, raft: {election_timeout: 10m}}\n")
        self.addCleanup(lost.close)
        token = first.invite()
        second.join(token)
        lost.start().join(token, "--name", "old")
        create_at(first, "at-home", "old")
        first.ctl("job", "create", "pinned", "--schedule", "@manually", "--command", "true", "--node", "old")
        create(first, "tagged", placement={"tags": {"disk": "ssd"}})
        self.assertIn('no node is named "odl"', first.ctl("job", "update", "pinned", "--node", "odl", "--dry-run"))

        lost.crash()
        wait_for(lambda: len(first.voters()) == 2, "the loss of the node")
        token = first.invite("--replace", "old")
        self.assertEqual(run(first, "at-home")["absent_nodes"], [{"node_id": "old", "reason": "down"}])
        self.assertIn("because old was down", first.ctl("run", "list", "--wide"))

        heir.join(token, "--name", "new")
        for _ in range(2):
            self.assertEqual([run(first, name)["node_id"] for name in ("pinned", "tagged", "at-home")], ["new"] * 3)
            heir.stop()
            heir.start()


if __name__ == "__main__":
    unittest.main()
