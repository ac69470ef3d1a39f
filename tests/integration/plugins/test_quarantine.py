# ctest: tier=ci once release timeout=600
"""A job that crashes its executor in the daemon: it ends two nodes at most, and then nothing starts it."""
import re
import shutil
import subprocess
import time
import unittest

from support.findings import in_need
from support.harness import BUILD, Node, TestCase, wait_for
from support.members import QuickCluster, write

PLUGIN = BUILD / "tests" / "abi" / "plugins" / "executor_crash.so"
LEASE = "  lease_timeout: 5s\n"


def config(place):
    """The plugin in the daemon; the file must belong to this user alone."""
    place.mkdir(mode=0o755, exist_ok=True)
    shutil.copy(PLUGIN, place / "crash.so")
    (place / "crash.so").chmod(0o644)
    return f"  crash: {{}}\nplugins: {{load: [{{path: {place}/crash.so, isolation: in_process}}]}}\n"


def fatal(name="fatal", how="segv", **more):
    return {"name": name, "schedule": "@manually", "executor": "crash", "config": {"how": how, **more}}


class ClusterTest(TestCase):
    def cluster(self):
        place = Node()
        self.addCleanup(place.close)
        cluster = QuickCluster(3, extra=LEASE + config(place.work / "plugins")).with_elections()
        self.addCleanup(cluster.__exit__)
        cluster.__enter__()
        return cluster

    def begin(self, cluster, **job):
        write(cluster.leader(), name="steady", schedule="@every 1s", command="true")
        write(cluster.leader(), **{**fatal(), "on_node_loss": "retry", **job})
        if not job:
            cluster.leader().trigger("fatal")

    def quarantined(self, cluster):
        """The job as any running node shows it, once it is quarantined."""
        for node in cluster.running():
            try:
                job = node.get("/api/v1/jobs/fatal").json
            except OSError:
                continue
            if job.get("disabled_reason") == "quarantined":
                return job
        return None

    def goes_on(self, cluster):
        cluster.settle()
        before = len(cluster.leader().executions("steady", status="success"))
        wait_for(lambda: len(cluster.leader().executions("steady", status="success")) > before, "other jobs to go on")

    def test_restarted_nodes(self):
        cluster = self.cluster()
        self.begin(cluster)
        ended = []

        def supervise():
            """As systemd does it."""
            for node in cluster.nodes:
                if node.process.poll() is not None:
                    ended.append((node.name, node.process.returncode))
                    self.assertIn("a plugin crashed", node.log())
                    node.begin()
            return self.quarantined(cluster)

        job = wait_for(supervise, "the job to be quarantined", 90)
        self.assertEqual([code for _, code in ended], [-11, -11])
        self.assertEqual(job["quarantined"]["nodes"], [name for name, _ in ended])
        self.assertEqual((job["quarantined"]["executor"], job["quarantined"]["version"], job["quarantined"]["function"]),
                         ("crash", "1.2", "start"))
        self.goes_on(cluster)
        cluster.clock.step(6)  # longer than a lease: nobody gets the run again
        self.goes_on(cluster)
        self.assertEqual(len(cluster.running()), 3)
        run = cluster.leader().executions("fatal")[0]
        self.assertEqual((run["status"], len(run["attempts"])), ("lost", 2))

    def test_many_runs(self):
        """The next run of the job does not wait for the one before it, and nodes take three seconds to come back."""
        cluster = self.cluster()
        self.begin(cluster, schedule="@every 1s", concurrency="allow")
        ended, down = set(), {}

        def supervise():
            for node in cluster.nodes:
                if node.process.poll() is None:
                    continue
                ended.add(node.name)
                if time.monotonic() - down.setdefault(node.name, time.monotonic()) > 3:
                    del down[node.name]
                    node.begin()
            return not down and self.quarantined(cluster)

        wait_for(supervise, "the job to be quarantined", 90)
        self.assertLessEqual(len(ended), 2)

    def test_a_node_that_stays_down(self):
        """The second node comes back alone, so the first one cannot tell that the job has ended it."""
        cluster = self.cluster()
        self.begin(cluster)
        first = wait_for(lambda: next((n for n in cluster.nodes if n.process.poll() is not None), None), "the first crash", 60)
        second = wait_for(lambda: next((n for n in cluster.nodes if n is not first and n.process.poll() is not None), None),
                          "the second crash", 60)
        second.begin()
        job = wait_for(lambda: self.quarantined(cluster), "the job to be quarantined", 60)
        self.assertEqual(sorted(job["quarantined"]["nodes"]), sorted([first.name, second.name]))
        self.assertEqual(len(cluster.running()), 2)
        first.begin()
        self.goes_on(cluster)


class NodeTest(TestCase):
    def setUp(self):
        self.begin()

    def begin(self):
        self.node = Node()
        self.addCleanup(self.node.close)
        self.node.config = "executors:\n  shell: {}\n" + config(self.node.work / "plugins")
        self.node.start()

    def crash(self, job, code=-11):
        """Triggers the job unless its lost run starts again; returns the log of the process that ended."""
        if self.node.get(f"/api/v1/jobs/{job}").json["running"] == 0:
            self.node.post(f"/api/v1/jobs/{job}/trigger")
        self.assertEqual(self.node.wait_exit(), code)
        log = self.node.log()
        self.node.spawn()
        # The lost run starts again, and may have ended this process, too.
        self.node.port = int(wait_for(lambda: re.search(r"listening .*port=(\d+)", self.node.log()), "the node to listen")[1])
        return log

    def is_quarantined(self, job):
        return self.node.get(f"/api/v1/jobs/{job}").json.get("disabled_reason") == "quarantined"

    def quarantine(self, job, **how):
        self.node.create(**fatal(job, **how), on_node_loss="retry")
        self.crash(job)
        self.assertEqual(self.node.wait_exit(), -11)  # the run was lost, and starts again
        self.node.start()
        wait_for(lambda: self.is_quarantined(job), "the job to be quarantined")

    def told(self, text):
        def find():
            runs = self.node.get("/api/v1/notifiers/me/executions").json["executions"]
            return any(text in (self.node.execution(run["id"])["output"] or "") for run in runs)
        wait_for(find, f"the notification {text}")

    def test_each_way(self):
        for how, code in (("segv", -11), ("abort", -6), ("exit", 70), ("stack", -11)):
            with self.subTest(how):
                self.node.create(**fatal(how, how=how), on_node_loss="fail")
                log = self.crash(how, code)
                for part in ("executor_crash", "function=start", f"job={how}"):
                    self.assertIn(part, log)
                wait_for(lambda: f"job={how}" in self.node.log(), "the strike")  # pylint: disable=cell-var-from-loop
                self.assertIn("a plugin crashed this node before this start", self.node.log())
                self.assertFalse(self.is_quarantined(how))

    def test_a_thread_of_the_plugin(self):
        """Every job with a run of that executor gets a strike."""
        self.node.create(**fatal("long", how="", duration="1m"), on_node_loss="fail")
        self.node.create(**fatal("fatal", how="thread", duration="1s"), on_node_loss="fail")
        for _ in range(2):
            run = self.node.trigger("long")["id"]
            wait_for(lambda: self.node.execution(run)["status"] == "running", "the run")  # pylint: disable=cell-var-from-loop
            self.crash("fatal", -6)
            wait_for(lambda: self.node.execution(run)["status"] == "lost", "the end of the run")  # pylint: disable=cell-var-from-loop
        wait_for(lambda: self.is_quarantined("long") and self.is_quarantined("fatal"), "both jobs to be quarantined")

    def test_a_quarantined_plugin_is_a_problem_of_its_jobs(self):
        def causes():
            return [problem["cause"] for problem in self.node.get("/api/v1/problems?job=sound").json["problems"]]
        self.node.close()
        self.begin()
        self.node.create(**fatal("sound", how=""))
        for name in ("one", "two", "three"):
            self.quarantine(name)
        self.assertIn("its plugin is quarantined", wait_for(causes, "the problem")[0])
        self.assertEqual(self.node.post("/api/v1/executors/crash/release").status, 204)
        wait_for(lambda: not causes(), "the end of the problem")

    def test_answers(self):
        self.node.create(**fatal("four", how=""))
        notifier = {"on": ["failed"], "command": 'echo "$CHRONOS_EVENT_SUBJECT: $CHRONOS_EVENT_TEXT"'}
        self.assertEqual(self.node.put("/api/v1/notifiers/me", notifier).status, 201)
        self.quarantine("one")
        explained = self.node.get("/api/v1/jobs/one/explain?at=2030-01-01T00:00").json
        self.assertIn("crashed", str(explained))
        item = in_need(self.node)[0]
        self.assertEqual((item["job_name"], item["kind"], item["quarantined"]["nodes"]), ("one", "quarantined", ["node-1"] * 2))
        self.assertGreater(self.node.metric('chronos_plugin_strikes_total{plugin="crash"}'), 0)
        self.problem(self.node.post("/api/v1/jobs/one/trigger"), 409, "CONFLICT", "quarantined")
        self.told('one is quarantined: its executor "crash" 1.2 crashed in start() on node-1 twice')
        self.problem(self.node.post("/api/v1/executors/crash/release"), 404, "NOT_FOUND", "no executor of this name")
        self.quarantine("two")
        self.quarantine("three")
        wait_for(lambda: "the cluster has quarantined an executor" in self.node.log(), "the node to stop the executor")
        run = self.node.trigger("four")["id"]
        wait_for(lambda: self.node.execution(run)["reason"] == "no_node", "the run to wait")
        done = subprocess.run([BUILD / "bin" / "chronosctl", "--server", f"127.0.0.1:{self.node.port}", "executor", "release", "crash"],
                              capture_output=True, text=True, check=False)
        self.assertEqual((done.returncode, done.stdout), (0, 'executor "crash" released\n'), done.stderr)
        self.assertEqual(self.node.ended(run)["status"], "success")
        job = self.node.post("/api/v1/jobs/one/enable").json
        self.assertEqual((job["enabled"], job.get("quarantined"), job.get("disabled_reason")), (True, None, None))


if __name__ == "__main__":
    unittest.main()
