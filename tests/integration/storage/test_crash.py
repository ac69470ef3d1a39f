# ctest: tier=ci part=threads search=crashes
"""kill -9 at any moment under load: no acknowledged change is lost, no slot is lost or repeated, and no process remains."""
import http.client
import os
import random
import threading
import time
import unittest

from support.harness import ENDED, Node, TestCase, instant, wait_for
from support.members import NETWORK, free_port

ROUNDS = int(os.environ.get("CHRONOS_TEST_KILLS", "20"))
SEED, SEEDS = int(os.environ.get("CHRONOS_TEST_SEED", "1")), int(os.environ.get("CHRONOS_TEST_SEEDS", "1"))


class NodeWithOwnAddress(Node):
    """The writers continue while the node is down. On 127.0.0.1, the node of another test could take its port and acknowledge their changes."""
    HOST = f"{NETWORK}.1"

    def __init__(self, config):
        super().__init__(config, environment={"CHRONOS_SERVER_HTTP_ADDRESS": f"{self.HOST}:{free_port(self.HOST)}"})

    def connect(self, timeout):
        return http.client.HTTPConnection(self.HOST, self.port, timeout=timeout)


class Writer(threading.Thread):
    """Creates, edits and deletes jobs as fast as it gets responses, and remembers the acknowledged changes."""

    def __init__(self, node, name, seed):
        super().__init__(daemon=True)
        self.node, self.prefix, self.stopping = node, name, False
        self.rng = random.Random(f"{seed}-{name}")
        self.jobs = {}  # name -> acknowledged version
        self.doubtful = set()  # requests without a response: both outcomes are allowed
        self.count, self.steps, self.failure = 0, 0, None

    def run(self):
        while not self.stopping:
            try:
                self.step(self.rng)
                self.steps += 1
            except (OSError, http.client.HTTPException):
                time.sleep(0.01)  # the node is down; the main thread starts it again
            except AssertionError as failure:
                self.failure = failure

    def step(self, rng):
        if self.jobs and rng.random() < 0.3:
            name = rng.choice(sorted(self.jobs))
            self.change(name, rng)
            return
        self.count += 1
        name = f"{self.prefix}-{self.count}"
        self.doubtful.add(name)
        answer = self.node.post("/api/v1/jobs", {"name": name, "schedule": "@manually", "command": "true"})
        if answer.status == 201:
            self.jobs[name] = answer.json["version"]
            self.doubtful.discard(name)
        elif answer.status not in (503, 504):
            raise AssertionError(answer)

    def change(self, name, rng):
        version = self.jobs.pop(name)
        self.doubtful.add(name)
        if rng.random() < 0.5:
            answer = self.node.delete(f"/api/v1/jobs/{name}")
            if answer.status == 204:
                self.doubtful.discard(name)
                return
        else:
            answer = self.node.patch(f"/api/v1/jobs/{name}", {"description": f"edit of {version}"})
            if answer.status == 200:
                self.jobs[name] = answer.json["version"]
                self.doubtful.discard(name)
                return
        if answer.status not in (503, 504):
            raise AssertionError(answer)


class CrashTest(TestCase):
    def test_kill_9_in_a_loop(self):
        for seed in range(SEED, SEED + SEEDS):
            with self.subTest(seed=seed):
                self.kill_in_a_loop(seed)
            self.doCleanups()

    def kill_in_a_loop(self, seed):
        rng = random.Random(seed)
        # With a high catch-up limit every slot during the downtime gets its own run.
        config = "storage: {executions_per_job: 100000}\nscheduler: {catchup_limit: 10000}\nexecutors: {max_concurrent: 64}\n"
        node = NodeWithOwnAddress(config).start()
        self.addCleanup(node.close)
        for i in range(4):
            node.create(name=f"tick-{i}", schedule="* * * * * *", command="true", missed_run_policy="execute_all",
                        concurrency="allow", on_node_loss="retry" if i % 2 else None)
        node.create(name="slow", schedule="*/2 * * * * *", command="sleep 0.3", missed_run_policy="execute_all",
                    concurrency="allow")
        created = {j["name"]: j for j in node.get("/api/v1/jobs?limit=1000").json["jobs"]}
        writers = [Writer(node, f"w{i}", seed) for i in range(3)]
        for writer in writers:
            writer.start()
            self.addCleanup(setattr, writer, "stopping", True)
        for _ in range(ROUNDS):
            goals = [(writer, writer.steps + 2) for writer in writers]
            wait_for(lambda goals=goals: all(writer.steps >= goal for writer, goal in goals), "each writer to get responses")
            time.sleep(rng.uniform(0, 0.4))  # spreads the crashes over the phases of the runs
            node.kill9()
            node.start()
        for writer in writers:
            writer.stopping = True
        for writer in writers:
            writer.join(30)
        self.check_writes(node, writers)
        self.check_slots(node, created)

    def check_writes(self, node, writers):
        for writer in writers:
            self.assertIsNone(writer.failure)
            for name, version in writer.jobs.items():
                answer = node.get(f"/api/v1/jobs/{name}")
                self.assertEqual(answer.status, 200, f"{name} was acknowledged and is gone")
                self.assertEqual(answer.json["version"], version, name)

    @staticmethod
    def is_lost_in_crash(job, run):
        """One crash ends a run. With `on_node_loss: retry`, it takes four crashes in a row."""
        attempts = 4 if job["on_node_loss"] == "retry" else 1
        return (run["status"], run["reason"], len(run["attempts"])) == ("lost", "node_restart", attempts)

    def check_slots(self, node, created):
        for name in created:
            node.end_schedule(name)
        # A list for each status would miss a run that changes its status between the two requests.
        wait_for(lambda: all(run["status"] in ENDED for name in created for run in node.executions(name)), "every run to end", 90)
        for name, job in created.items():
            period = 2 if name == "slow" else 1
            runs = node.executions(name)
            slots = sorted(instant(r["scheduled_time"]) for r in runs)
            self.assertTrue(all(r["status"] in ENDED for r in runs))
            self.assertEqual(len(slots), len(set(slots)), f"{name}: a slot has two runs")
            missed = node.get(f"/api/v1/jobs/{name}/missed").json["missed"]
            self.assertEqual(missed, [], f"{name}: slots were dropped")
            gaps = [b - a for a, b in zip(slots, slots[1:])]
            self.assertTrue(all(abs(g - period) < 0.001 for g in gaps), f"{name}: a slot is missing: {gaps}")
            first = instant(job["created_at"])
            self.assertLessEqual(slots[0] - first, period, f"{name}: the first slot is missing")
            bad = [r for r in runs if r["status"] != "success" and not self.is_lost_in_crash(job, r)]
            self.assertEqual([(r["id"], r["status"], r["reason"], r["error"]) for r in bad], [], name)


if __name__ == "__main__":
    unittest.main()
