# ctest: tier=ci once release
"""The cases of tests/world/ that need several nodes, or a server of another program."""
import subprocess
import sys
import unittest

from support.clock import Clock
from support.fleet import Fleet
from support.harness import ROOT, Receiver, TestCase, wait_for
from support.members import Cluster, free_port, write

from support.laws.clock import MINUTE_S, MONDAY, TUESDAY, at
from support.laws.stage import SCHEDULER, await_feature_level
from support.laws.stage_case import StageCase

CALLS = "/api/v1/jobs/remind/calls"
WEB = ["web-1", "web-2", "web-3"]


class EachNodeTest(StageCase):
    size = 3

    def test_a_round_has_one_result(self):
        self.api("PUT", "/notifiers/chat", self.inbox.notifier("chat", repeat=True))
        self.job("clean", schedule="0 2 * * *", placement="all", disable_on_failure=3)
        self.job("after", "clean")
        self.commands.set_fault("clean", "chronos-2")
        for day in (MONDAY, TUESDAY):
            self.go_to(at(day, 2))
        self.commands.set_fault("clean", None)
        self.assertEqual(self.expect("clean", "failing")["nodes"], ["chronos-2"])
        job = self.stage.get("/jobs/clean")
        self.assertEqual((job["last_status"], job["enabled"]), ("failed", True))
        self.assertEqual(self.ends("after"), [("skipped", "parent")] * 2)
        self.trigger("clean")
        self.eventually(lambda: self.inbox.events("chat"), [("clean", "failed"), ("clean", "failed"), ("clean", "recovered")])

        self.job("alone", placement="all")
        self.trigger("alone")
        for job, results in (("clean", ["success", "failed"]), ("alone", ["success"])):  # the trigger has repaired Tuesday
            self.assertEqual([one["status"] for one in self.stage.get(f"/rounds?job={job}")["rounds"]], results)
        monday = self.stage.get("/rounds?status=failed")["rounds"][0]["id"]
        self.then("POST", f"/rounds/{monday}/resume")
        for node in self.stage.cluster.nodes:
            self.eventually(lambda: self.stage.get(f"/rounds/{monday}", node)["counts"], {"success": 2})

    def test_each_event_of_a_deadline_comes_once(self):
        self.api("PUT", "/notifiers/chat", self.inbox.notifier("chat", on=["deadline_at_risk", "deadline_missed"]))
        self.job("fails", schedule="0 1 * * *", deadline="1h", retry_policy={"max_attempts": 1})
        self.commands.set_fault("fails")
        self.go_to(at(MONDAY, 1))
        self.eventually(lambda: self.inbox.events("chat"), [("fails", "deadline_at_risk")])
        wait_for(lambda: not self.stage.is_sending("chat"), "the end of the message")
        self.stage.cluster.leader().kill9()
        self.stage.start_all()
        self.go_to(at(MONDAY, 2, 1))
        self.eventually(lambda: self.inbox.events("chat"), [("fails", "deadline_at_risk"), ("fails", "deadline_missed")])


class MailTest(StageCase):
    def add_notifier(self, *to):
        server = subprocess.Popen([sys.executable, "-B", ROOT / "tests/unit/executors/smtp_server.py", self.stage.folder, "plain"], stdout=subprocess.PIPE)
        self.addCleanup(server.communicate)
        self.addCleanup(server.kill)
        self.api("PUT", "/notifiers/mail", {"executor": "smtp", "group_wait": "0s", "config": {
            "host": "127.0.0.1", "port": int(server.stdout.readline()), "tls": "none", "from": "cron@example.com", "to": to}})

    def sent(self):
        self.stage.clock.step_until(lambda: self.stage.get("/notifiers/mail/executions?status=success")["executions"], "the message to be sent")
        return (self.stage.folder / "mail").read_text()

    def test_mail_is_repeated_for_an_address_that_was_put_off(self):
        self.add_notifier("ops@example.com", "late@example.com")
        self.job("a")
        self.fail_once("a")
        self.assertIn("envelope: cron@example.com -> late@example.com\n", self.sent())

    def test_mail_shows_control_and_direction_characters(self):
        self.add_notifier("ops@example.com")
        self.api("POST", "/jobs", {"name": "pay", "schedule": "@manually", "command": "exit 3", "params": ["to"], "retry_policy": {"max_attempts": 1}})
        self.api("POST", "/jobs/pay/trigger", {"params": {"to": "שלום\u202e1\x9b"}})
        for part in self.sent().split("\n\n", 1):  # subject and body
            self.assertIn(r"to=שלום\u{202e}1\u{009b}", part)


class HealthTest(TestCase):
    def test_held_while_its_only_node_is_down(self):
        clock = self.enterContext(Clock())
        cluster = Cluster(extra=SCHEDULER, clock=clock)
        first, _, gpu = cluster.nodes
        gpu.config = gpu.config.replace("cluster:\n", 'cluster:\n  tags: {gpu: "yes"}\n')

        def health(node):
            return node.get("/api/v1/jobs/train").json["health"]
        with cluster:
            await_feature_level(first)
            write(first, name="train", schedule="@manually", command="true", placement={"tags": {"gpu": "yes"}})
            self.assertEqual(first.ended(first.trigger("train")["id"])["node_id"], gpu.name)
            gpu.kill9()
            killed = clock.now()
            clock.step_until(lambda: any("its lease expired" in node.log() for node in cluster.running()), "the loss of the node")
            clock.set(killed + 4 * MINUTE_S)
            write(first, name="after", schedule="@manually", command="true")
            first.ended(first.trigger("after")["id"])
            self.assertEqual(health(first)["state"], "ok")
            clock.set(clock.now() + 5 * MINUTE_S)  # HOLD_AFTER_MS
            for node in cluster.running():
                wait_for(lambda: health(node)["state"] == "held", "the job to be held")
                self.assertEqual(health(node)["reason"], 'no running node has the executor "shell" and the tag gpu=yes')
            gpu.start()
            wait_for(lambda: all(health(node)["state"] == "ok" for node in cluster.nodes), "the job to be ok")


class ApprovalTest(TestCase):
    def test_one_decision_covers_all_nodes_and_survives_a_new_leader(self):
        with Cluster() as cluster:
            old = cluster.leader()
            wait_for(lambda: old.status()["feature_level"] >= 3, "feature level 3")
            old.create(name="load", schedule="@manually", command="true", placement="all", approval=True)
            approved, refused = (old.trigger("load")["executions"] for _ in range(2))
            self.assertEqual(old.post("/api/v1/cluster/transfer-leadership", {"node_id": cluster.followers()[0].name}).status, 200)
            cluster.settle()
            self.assertEqual([run["id"] for run in old.await_approvals("load", 2)], [approved[0], refused[0]])
            self.assertEqual(old.post(f"/api/v1/executions/{refused[1]}/refuse").status, 200)
            self.assertEqual(old.post(f"/api/v1/executions/{approved[-1]}/approve").status, 200)
            self.assertEqual([old.ended(run)["status"] for run in approved + refused], ["success"] * 3 + ["cancelled"] * 3)
            self.resume_through_a_follower(cluster.followers()[0], refused[2])

    def resume_through_a_follower(self, node, run):
        def status():
            return node.get(f"/api/v1/rounds/{run}?consistent=true").json["status"]
        wait_for(lambda: status() == "cancelled", "the end of the round")
        self.assertEqual(node.post(f"/api/v1/rounds/{run}/resume", {}).status, 202)
        self.assertEqual(node.post(f"/api/v1/executions/{node.await_approvals('load')[0]['id']}/approve").status, 200)
        wait_for(lambda: status() == "success", "the resumed round")
        self.assertEqual(len({run["node_id"] for run in node.executions("load")[:3] if run["trigger"] == "replay"}), 3)


class RolloutTest(TestCase):
    def test_a_new_leader_continues_a_rollout(self):
        cluster = Cluster().with_elections()
        for node in cluster.nodes:
            node.config += f'agents: {{address: "{node.host}:{free_port(node.host)}"}}\n'
        with cluster, Fleet(cluster.followers()[0]) as fleet:
            def knows_all_nodes():
                key = fleet.node.get("/api/v1/host-key").json
                return key["digest"] and len(key["addresses"]) == 3
            wait_for(knows_all_nodes, "the addresses of the nodes")
            fleet.add(*WEB)
            fleet.job("long", "web-1", command="seq 20000")
            run = fleet.run("long")["id"]
            for node in cluster.nodes:
                self.assertEqual(len(node.get(f"/api/v1/runs/{run}/output?host=web-1&consistent=true").body.split()), 20000)
            fleet.job("slow", rollout={"at_once": 1})
            fleet.hold("slow")
            run = fleet.node.trigger("slow")["id"]
            fleet.await_starts("slow", 1)
            cluster.leader().kill9()
            cluster.settle()
            fleet.release("slow")
            self.assertEqual(fleet.node.ended(run, 90)["status"], "success")
            self.assertEqual((sorted(fleet.started("slow")), fleet.most_at_once("slow")), (WEB, 1))


class CallTest(TestCase):
    def test_calls_outlive_their_leader(self):
        with Cluster().with_elections() as cluster, Receiver() as target:
            leader, follower = cluster.leader(), cluster.followers()[0]
            await_feature_level(follower)
            write(follower, name="remind", schedule="@manually", webhook=target.url, enabled=False)
            self.assertEqual(follower.post(CALLS, {"calls": [{"group": f"g{i % 3}"} for i in range(30)]}).status, 202)
            self.assertEqual(follower.post(f"{CALLS}/repeat").json, {"count": 0})
            self.assertEqual(leader.stop(), 0)
            wait_for(lambda: follower.post("/api/v1/jobs/remind/enable").status == 200, "a new leader")
            wait_for(lambda: "call_counts" not in follower.get("/api/v1/jobs/remind").json, "all calls")
            self.assertEqual(len({headers["Idempotency-Key"] for _, _, headers, _ in target.received}), 30)


if __name__ == "__main__":
    unittest.main()
