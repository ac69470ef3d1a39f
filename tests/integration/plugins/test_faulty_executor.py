# ctest: tier=ci part=threads once timeout=600 search=crashes
"""A run that crashes or hangs in a compiled executor harms no other job, on nodes and on agents."""
import os
import random
import signal
import unittest

from support.cases.faulty import NOT_ENDED, FaultyCase
from support.ctl import CTL
from support.harness import DEADLINE_S, ENDED, wait_for
from support.members import QuickCluster
from support.offline_ctl import ctl
from support.terminal import run_on_terminal

FIRST_SEED = int(os.environ.get("CHRONOS_TEST_SEED", "1"))
SEEDS = int(os.environ.get("CHRONOS_TEST_SEEDS", "1"))


def job_of(node, name):
    return node.get(f"/api/v1/jobs/{name}").json


def is_gone(pid):
    return not os.path.exists(f"/proc/{pid}")


class OneNode(FaultyCase):
    def setUp(self):
        super().setUp()
        self.node = self.start(self.new_node())
        self.gate = self.directory / "gate"

    def status(self, run):
        return self.node.ended(run)["status"]

    def test_a_crash_with_several_suspects(self):
        node = self.node
        self.create(node, "orders", {"gate": str(self.gate)}, retry_policy={"max_attempts": 2})
        self.create(node, "users", {"gate": str(self.gate)})
        self.create(node, "later", {})
        self.create(node, "guilty", {"do": "crash"}, on_node_loss="retry")
        orders, users = self.begin(node, "orders"), self.begin(node, "users")
        self.assertEqual(self.pids("orders"), self.pids("users"))

        node.trigger("guilty")
        wait_for(lambda: job_of(node, "guilty").get("quarantined"), "the quarantine")
        self.assertEqual(self.status(users), "lost")
        users = self.begin(node, "users")  # its next run, because it has no next attempt
        self.gate.touch()
        self.assertEqual([self.status(run) for run in (orders, users, node.trigger("later")["id"])], ["success"] * 3)
        self.assertRegex(ctl("status", "--server", node.address()).stdout, r"orders was interrupted .* lost the run \(plugin .*signal 6")
        self.assertRegex(run_on_terminal([CTL, "job", "get", "guilty", "--server", node.address()], env={"TERM": "xterm"}).stdout, r"Quarantined +its executor")
        self.assertEqual([job_of(node, name)["enabled"] for name in ("orders", "users", "later", "guilty")], [True, True, True, False])

        alone = self.pids("orders")[1:] + self.pids("users")[1:] + self.pids("guilty")[1:]
        self.assertEqual((len(alone), len({*alone, *self.pids("later")})), (4, 5))
        wait_for(lambda: all(map(is_gone, alone)), "those processes to end")

        self.assertEqual(self.status(node.trigger("orders")["id"]), "success")
        self.assertEqual(self.pids("orders")[-1], self.pids("later")[0], "after a success, the job shares the process again")
        self.assertEqual(node.stop(), 0)

    def hang_beside_a_healthy_run(self, **fields):
        notifier = {"on": ["recommended"], "command": 'echo "$CHRONOS_EVENT_TEXT"'}
        self.assertEqual(self.node.put("/api/v1/notifiers/ops", notifier).status, 201)
        self.create(self.node, "healthy", {"gate": str(self.gate)})
        self.create(self.node, "stuck", {"do": "hang", "excludes": ["db"]}, locks=["db"], concurrency="forbid", **fields)
        return self.begin(self.node, "healthy"), self.begin(self.node, "stuck")

    def wait_for_message(self, text):
        def is_sent():
            runs = self.node.get("/api/v1/notifiers/ops/executions").json["executions"]
            return any(text in (self.node.execution(run["id"])["output"] or "") for run in runs)
        wait_for(is_sent, f"the message {text}")

    def test_a_timeout_keeps_the_lock_until_the_work_has_ended(self):
        node = self.node
        healthy, stuck = self.hang_beside_a_healthy_run(timeout="1s")
        self.create(node, "next", {"excludes": ["db"]}, locks=["db"])
        self.create(node, "fresh", {})
        waiting = node.trigger("next")["id"]
        self.wait_for_message("a run has timed out on node node-1, but the executor faulty does not end it")

        cause = node.get("/api/v1/problems?job=stuck").json["problems"][0]["cause"]
        self.assertIn(healthy, ctl(*cause.partition("chronosctl ")[2].split(), "--server", node.address()).stdout)

        self.assertEqual(self.status(node.trigger("fresh")["id"]), "success")
        self.assertNotEqual(self.pids("fresh"), self.pids("stuck"))
        self.assertEqual((node.execution(stuck)["status"], node.execution(waiting)["reason"]), ("running", "lock"))
        node.post("/api/v1/jobs/stuck/trigger")
        self.assertTrue(self.is_held("db"))

        self.gate.touch()
        self.assertEqual((self.status(healthy), self.status(waiting)), ("success", "success"))
        self.assertEqual((self.status(stuck), node.execution(stuck)["error"]), ("timeout", NOT_ENDED))
        self.assertEqual((self.ledger("overlap"), len(self.pids("stuck")), len(self.pids("healthy"))), ([], 1, 1))
        self.assertEqual([problem["kind"] for problem in node.get("/api/v1/problems?job=stuck").json["problems"]], ["work"])
        self.assertEqual(node.metric('chronos_plugin_strikes_total{plugin="faulty"}'), 0)

    def test_a_cancel_explains_an_open_alert(self):
        healthy, stuck = self.hang_beside_a_healthy_run(warn_after="1s")
        self.wait_for_message("stuck")
        self.node.post(f"/api/v1/executions/{stuck}/cancel")
        wait_for(lambda: "a run was cancelled on node node-1" in str(self.node.get("/api/v1/problems?job=stuck").json), "the cause")

        self.node.post(f"/api/v1/executions/{healthy}/cancel")  # the retired process still gets calls
        self.assertEqual((self.status(healthy), self.status(stuck)), ("cancelled", "cancelled"))
        self.assertFalse(self.is_held("db"))
        self.assertEqual(self.node.get("/api/v1/problems?job=stuck").json["problems"], [])

    def test_on_an_agent(self):
        self.agent(self.node)
        there = {"placement": {"hosts": ["web-1"]}, "locks": ["db"]}
        self.create(self.node, "stuck", {"do": "hang", "excludes": ["db"]}, timeout="5s", **there)
        self.create(self.node, "next", {"excludes": ["db"]}, **there)
        stuck = self.begin(self.node, "stuck")

        self.assertEqual(self.status(self.node.trigger("next")["id"]), "success")
        self.assertEqual((self.status(stuck), self.ledger("overlap")), ("timeout", []))


class WithoutProcessesOfTheirOwn(FaultyCase):
    def crash_beside_a_healthy_run(self, node, times):
        gate = self.directory / "gate"
        self.create(node, "healthy", {"gate": str(gate)}, on_node_loss="retry")
        self.create(node, "guilty", {"do": "crash"}, on_node_loss="fail")
        healthy = self.begin(node, "healthy")
        for count in range(2, times + 2):
            self.assertEqual(node.ended(node.trigger("guilty")["id"])["status"], "lost")
            wait_for(lambda count=count: len(self.pids("healthy")) == count, "the next attempt")

        gate.touch()
        self.assertEqual((node.ended(healthy)["status"], job_of(node, "healthy")["enabled"]), ("success", True))

    def test_a_plugin_that_can_run_only_once(self):
        self.plugin = self.compile("once.so", f'-DONLY_ONE_PROCESS="{self.directory}/port"')
        self.crash_beside_a_healthy_run(self.start(self.new_node()), 1)


class DeferredRuns(FaultyCase):
    def test_a_run_that_waits_for_the_connection_moves(self):
        """Otherwise it would wait for the hanging run, which waits for it."""
        plugin = self.compile("one_connection.so", source="one_connection_executor.c")
        node = self.new_node()
        node.config = f"plugins: {{load: [{{path: {plugin}}}]}}\nexecutors: {{faulty: {{}}}}\nscheduler: {{grace: 0s}}\n"
        self.start(node)
        self.create(node, "stuck", {})
        self.create(node, "next", {})
        stuck, waiting = (node.trigger(job)["id"] for job in ("stuck", "next"))
        wait_for(lambda: node.execution(waiting)["reason"] == "connection", "the run to wait")

        node.post(f"/api/v1/executions/{stuck}/cancel")
        self.assertEqual([node.ended(run)["status"] for run in (stuck, waiting)], ["cancelled", "success"])


class ThreeNodes(FaultyCase):
    def cluster(self, lease=""):
        cluster = self.enterContext(QuickCluster(3, extra=lease + self.settings()))
        return cluster

    def test_a_hanging_run_ends_with_the_lease(self):
        """Other nodes get the run then, so the node cannot wait for the other run in that process."""
        cluster = self.cluster("  lease_timeout: 5s\n")
        leader = cluster.leader()
        self.create(leader, "long", {"gate": str(self.directory / "gate")}, placement="all", on_lease_loss="continue")
        self.create(leader, "stuck", {"do": "hang", "excludes": ["db"]})
        leader.trigger("long")
        wait_for(lambda: len(self.pids("long")) == 3, "a run on each node")
        self.begin(leader, "stuck")

        for node in cluster.nodes:
            if node.name != self.ledger("begin", "stuck")[0].node:
                node.process.send_signal(signal.SIGKILL)
                node.process.wait()
        wait_for(lambda: not self.is_held("db"), "the work to end")

    def make_jobs(self, node, rng):
        """Returns the kind of each job. At most two crash on the nodes, because a third would quarantine the executor."""
        on_nodes = ["crash", "crash", "hang", "hang", *["work"] * 8]
        jobs = {}
        for number, kind in enumerate([*on_nodes, "crash", "hang", "work", "work"]):
            name = f"{kind}-{number}"
            locks = [f"lock-{number % 3}"] if kind == "hang" else rng.sample(["lock-0", "lock-1", "lock-2"], rng.randrange(2))
            forbids = rng.random() < 0.7
            fields = {"concurrency": "forbid" if forbids else "allow", "locks": locks, "on_node_loss": "retry"}
            if kind == "hang":
                fields["timeout"] = "1s"
            if number >= len(on_nodes):
                fields["placement"] = {"hosts": ["web-1"]}
            outlasts_a_hang = kind == "work" and not locks and rng.random() < 0.5
            time_ms = 8000 if outlasts_a_hang else rng.randrange(600)
            self.create(node, name, {"do": kind, "time": f"{time_ms}ms", "excludes": locks + [name] * forbids}, **fields)
            jobs[name] = kind
        return jobs

    def mix(self, cluster, rng):
        node = cluster.leader()
        self.agent(node)
        jobs = self.make_jobs(node, rng)
        for _ in range(2):
            for name in rng.sample([*jobs], len(jobs)) + rng.sample([*jobs], len(jobs) // 2):
                node.post(f"/api/v1/jobs/{name}/trigger")  # `forbid` and a quarantine refuse some
            wait_for(lambda: all(run["status"] in ENDED for name in jobs for run in node.executions(name)), "all runs to end", 6 * DEADLINE_S)

        self.assertEqual(self.ledger("overlap"), [])
        for name, kind in jobs.items():
            results = {run["status"] for run in node.executions(name)} - {"skipped"}
            if kind == "work":
                self.assertEqual(results, {"success"}, name)
            if kind == "hang":
                self.assertEqual(results, {"timeout"}, name)
            is_guilty = kind == "crash" and self.ledger("begin", name)[0].node != "web-1"
            self.assertEqual(job_of(node, name)["enabled"], not is_guilty, name)
        self.assertEqual({entry.node for entry in self.ledger("begin")}, {"web-1", *(member.name for member in cluster.nodes)})

    def test_seeds(self):
        for seed in range(FIRST_SEED, FIRST_SEED + SEEDS):
            with self.subTest(seed=seed):
                self.setUp()
                self.mix(self.cluster(), random.Random(seed))
            self.doCleanups()


if __name__ == "__main__":
    unittest.main()
