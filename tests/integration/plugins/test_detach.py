# ctest: tier=ci once timeout=600
"""Attempts that outlive their node. The test plays the engine of tests/abi/executor_detached.c, whose work is a folder."""
import os
import signal
import unittest
from pathlib import Path

from support.clock import Clock
from support.harness import Node, instant, wait_for
from support.members import Cluster
from support.cases.detach import DetachCase, Work

CANCEL_USER, CANCEL_TIMEOUT, CANCEL_DELETED = "1", "2", "6"


class OneNode(DetachCase):
    def start(self, isolation, **environment):
        self.clock = self.enterContext(Clock())
        node = Node("executors:\n" + self.config(isolation), environment={"WORD": "a-long-secret", **environment}, clock=self.clock)
        self.addCleanup(node.close)
        node.start()
        wait_for(lambda: any((e["name"], e["health"]) == ("detached", "ok") for e in node.get("/api/v1/executors").json["executors"]), "the executor")
        return node

    def check_results(self, node):
        work = Work(self, node, "waits", config={"text": "x ${env:WORD}"})
        start = work.called("start")
        self.assertRegex(start["cluster"], "^[0-9a-f]{32}$")
        self.assertEqual(start["secrets"], "2")  # only the second option
        work.put("waits", "no room for a-long-secret")
        shown = wait_for(lambda: node.execution(work.run).get("waiting_for"), "the reason")
        self.assertRegex(shown, "^no room for [^a]")
        work.put("waits", "x" * 300)
        work.shows(node, waiting_for="x" * 256)
        work.remove("waits")
        work.shows(node, waiting_for=None)
        work.put("result", "137 out_of_memory")
        run = node.ended(work.run)
        self.assertEqual((run["status"], run["exit_code"], run["cause"], run["output_lost"]), ("failed", 137, "out_of_memory", True))
        work.called("release")

        work = Work(self, node, "odd-cause")
        work.put("result", "1 " + "x" * 33)
        self.assertNotIn("cause", node.ended(work.run))

        on_hosts = {"name": "on-hosts", "schedule": "@manually", "executor": "detached", "placement": {"hosts": ["*"]}}
        self.assertIn("does not run on hosts", node.post("/api/v1/jobs", on_hosts).body.decode())

    def check_stop(self, node):
        running, missing, refused, unowned = (Work(self, node, name) for name in ("running", "missing", "refused", "unowned"))
        held, cancelled = Work(self, node, "held", "hold"), Work(self, node, "cancelled", "stubborn")
        deleted = Work(self, node, "deleted", "stubborn")
        for work in (running, missing, refused, unowned, cancelled, deleted):
            work.called("committed")
        held.called("start")
        cancelled.cancel(node)
        self.assertLess(node.delete("/api/v1/jobs/deleted?cancel=true").status, 300)
        self.assertLess(node.delete("/api/v1/jobs/unowned").status, 300)
        self.assertEqual([work.called("cancel")["reason"] for work in (cancelled, deleted)], [CANCEL_USER, CANCEL_DELETED])
        began = node.execution(running.run)["started_at"]
        self.assertEqual(node.stop(), 0)
        for work in (running, missing, refused, held, cancelled, deleted):
            self.assertEqual((len(work.calls("detach")), work.calls("release")), (1, []), work.name)
        missing.put("missing")
        refused.put("refuse")
        held.remove("hold")
        node.start()

        self.assertEqual(self.finish(node, running)["started_at"], began)
        self.finish(node, held, starts=2)
        unowned.called("attach")
        unowned.put("result", "0")
        unowned.called("release")
        run = node.ended(missing.run)
        self.assertEqual((run["status"], run["cause"], len(missing.calls("start"))), ("lost", "job_missing", 1))
        for work, reason in ((cancelled, CANCEL_USER), (deleted, CANCEL_DELETED)):
            self.assertEqual(work.called("cancel", 2)["reason"], reason)
            self.assertEqual(work.calls("release"), [])
            work.remove("stubborn")
            work.called("release")
        self.assertEqual(node.ended(cancelled.run)["status"], "cancelled")
        wait_for(lambda: "the engine refuses this node" in node.execution(refused.run).get("waiting_for", ""), "the error of attach()")
        refused.shows(node, status="running", detached=True)
        refused.remove("refuse")
        self.finish(node, refused)

    def check_expectations(self, node):
        """They cover the whole attempt, also the part before the attach."""
        whole = Work(self, node, "whole", expect={"min_duration": "10m", "output_contains": ["begun", "saved"]})
        lost = Work(self, node, "lost-log", expect={"output_lacks": "ERROR"}, retry_policy={"max_attempts": 1})
        lost.called("committed")
        lost.put("result", "0 log_lost")
        run = node.ended(lost.run)
        self.assertEqual((run["status"], run["cause"], run["output_lost"]), ("failed", "expectation", True))
        whole.called("committed")
        self.assertEqual(node.stop(), 0)
        whole.put("output", "saved\n")
        whole.put("result", "0")
        self.clock.step(600)
        node.start()
        run = node.ended(whole.run)
        self.assertEqual((run["status"], run["error"]), ("success", None))

    def check_crash_of_process(self, node):
        work = Work(self, node, "crash")
        work.called("committed")
        children = [pid for path in Path(f"/proc/{node.process.pid}/task").glob("*/children") for pid in path.read_text().split()]
        [host] = [int(pid) for pid in children if b"plugin-host" in Path(f"/proc/{pid}/cmdline").read_bytes()]
        os.kill(host, signal.SIGKILL)
        work.called("attach")
        self.finish(node, work)
        self.assertNotIn("a run crashed its executor", node.log())

    def test_in_a_process(self):
        node = self.start("process")
        self.check_results(node)
        self.check_stop(node)
        self.check_crash_of_process(node)
        self.assertEqual(node.stop(), 0)

    def test_in_the_daemon(self):
        node = self.start("in_process")
        self.check_results(node)
        self.check_stop(node)
        self.check_expectations(node)
        self.assertEqual(node.stop(), 0)

    def test_a_cancelled_attempt_ends_only_with_its_work(self):
        """Another executor's attempt is abandoned 5 s after the grace period; the timeout of `later` comes after that."""
        node = self.start("in_process")
        work = Work(self, node, "stubborn", "stubborn", timeout="1m")
        work.called("committed")
        self.clock.step(60)
        self.assertEqual(work.called("cancel")["reason"], CANCEL_TIMEOUT)
        later = Work(self, node, "later", timeout="1m")
        later.called("committed")
        self.clock.step(60)
        self.assertEqual(node.ended(later.run)["status"], "timeout")
        self.assertEqual(node.execution(work.run)["status"], "running")
        work.remove("stubborn")
        self.assertEqual(node.ended(work.run)["status"], "timeout")


class ThreeNodes(DetachCase):
    def cluster(self, isolation, clock=None):
        return Cluster(extra="  lease_timeout: 5s\n" + self.config(isolation), clock=clock).with_elections()

    def on_leader(self, cluster, name, *files, **job):
        work = Work(self, cluster.leader(), name, *files, placement="leader", **job)
        work.called("start" if "hold" in files else "committed")
        return work

    def holder(self, cluster, call):
        return next(node for node in cluster.nodes if node.name == call["node"])

    def test_kill_and_stop(self):
        with Clock() as clock, self.cluster("process", clock) as cluster:
            first = cluster.leader()
            locked = self.on_leader(cluster, "locked", locks=["db"], timeout="1h")
            late, ended = self.on_leader(cluster, "late", "stubborn", timeout="5m"), self.on_leader(cluster, "ended")
            cancelled, held = self.on_leader(cluster, "cancelled"), self.on_leader(cluster, "held", "hold")
            failed = self.on_leader(cluster, "failed-in-time", "stubborn", timeout="5m")
            waiting = Work(self, first, "waiting", locks=["db"])
            locked.put("output", "one\n")
            wait_for(lambda: locked.output(first) == "begun\none\n", "live output")
            began = first.execution(locked.run)["started_at"]
            first.kill9()
            ended.put("result", "0")
            failed.put("result", "3")
            held.remove("hold")
            late.remove("stubborn")
            clock.step(300)
            second = cluster.settle()
            cancelled.cancel(second)

            start, attach = locked.called("start"), locked.called("attach")
            self.assertEqual([attach[key] for key in ("attempt", "fencing", "cluster")], ["1", start["fencing"], start["cluster"]])
            self.assertNotEqual(start["fencing"], "0")
            self.assertLess(int(attach["left_ms"]), int(start["left_ms"]) - 300000)
            self.assertEqual([second.ended(work.run)["status"] for work in (late, ended, cancelled)], ["timeout", "success", "cancelled"])
            self.assertEqual(second.ended(failed.run)["status"], "failed")  # although nobody saw it before the timeout
            self.assertEqual(cancelled.called("cancel")["reason"], CANCEL_USER)
            self.finish(second, held, starts=2)

            first.start()
            cluster.settle()
            attach = locked.calls("attach")[-1]  # a slow node can lose its lease meanwhile
            self.assertEqual(self.holder(cluster, attach).stop(), 0)
            self.assertIn(attach["node"], [call["node"] for call in locked.calls("detach")])
            wait_for(lambda: locked.calls("attach")[-1]["node"] != attach["node"], "another node to attach")
            self.assertEqual(waiting.calls("start"), [])
            run = self.finish(cluster.settle(), locked)
            self.assertEqual(instant(run["started_at"]), instant(began))
            self.assertGreater(int(waiting.called("start")["fencing"]), int(start["fencing"]))

    def test_lost_lease_and_drain(self):
        with self.cluster("in_process") as cluster:
            alone, others = cluster.leader(), cluster.followers()
            work, ended = self.on_leader(cluster, "cut-off", on_lease_loss="continue"), self.on_leader(cluster, "ended")
            for node in others:
                node.process.send_signal(signal.SIGSTOP)
            ended.put("result", "0")
            self.assertEqual(work.called("detach")["node"], alone.name)
            self.assertEqual(ended.calls("release"), [])  # its result is not committed
            for node in others:
                node.process.send_signal(signal.SIGCONT)
            work.called("attach")
            leader = cluster.settle()
            self.assertEqual(leader.ended(ended.run)["status"], "success")
            ended.called("release")
            self.finish(leader, work)

            work = Work(self, leader, "drained")
            drained = self.holder(cluster, work.called("committed"))
            other = next(node for node in cluster.nodes if node is not drained)
            self.assertLess(other.delete(f"/api/v1/cluster/nodes/{drained.name}").status, 300)
            self.assertEqual(work.called("detach")["node"], drained.name)
            self.assertNotEqual(work.called("attach")["node"], drained.name)
            self.finish(other, work)


if __name__ == "__main__":
    unittest.main()
