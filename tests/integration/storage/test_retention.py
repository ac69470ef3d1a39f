# ctest: tier=ci timeout=180
"""Retention limits the number, age and size of finished runs, also under load."""
import threading
import unittest

from support.clock import Clock
from support.harness import ENDED, Node, TestCase, instant, wait_for

JOBS = "/api/v1/jobs"
HOUR_S = 3600


class RetentionCase(TestCase):
    def node(self, config):
        self.clock = self.enterContext(Clock())
        node = Node(config, clock=self.clock)
        self.addCleanup(node.close)
        return node.start()

    def trigger_many(self, node, name, count):
        """Triggers runs from four threads; every request must succeed."""
        left = list(range(count))
        failures = []

        def work():
            while True:
                try:
                    left.pop()
                except IndexError:
                    return
                answer = node.post(f"{JOBS}/{name}/trigger")
                if answer.status != 202:
                    failures.append(answer)
        threads = [threading.Thread(target=work) for _ in range(4)]
        for thread in threads:
            thread.start()
        for thread in threads:
            thread.join()
        self.assertEqual(failures, [])

    def idle(self, node):
        wait_for(lambda: node.metric("chronos_open_runs") == 0, "every run to end", 60)

    def sweep(self, node, is_swept):
        """Retention starts when an eighth of the rows is new, and at least once an hour."""
        self.idle(node)
        self.clock.step(HOUR_S + 60)
        wait_for(is_swept, "the old runs to leave")


class CountTest(RetentionCase):
    def test_executions_per_job(self):
        """The newest runs stay, and other jobs keep theirs."""
        limit = 20
        node = self.node(f"storage: {{executions_per_job: {limit}}}\n")
        node.create(name="quiet", schedule="@manually", command="true")
        quiet = [node.ended(node.trigger("quiet")["id"])["id"] for _ in range(5)]
        node.create(name="busy", schedule="@manually", command="true", concurrency="allow")
        self.trigger_many(node, "busy", 100)
        self.idle(node)
        newest = node.ended(node.trigger("busy")["id"])["id"]
        wait_for(lambda: len(node.executions("busy")) < 100, "a sweep because of the new rows")
        self.sweep(node, lambda: len(node.executions("busy")) <= limit)
        runs = node.executions("busy")
        self.assertEqual(len(runs), limit)
        ids = [r["id"] for r in runs]
        self.assertEqual(ids, sorted(ids, reverse=True))
        kept = {r["id"] for r in node.executions()}
        self.assertEqual(kept, set(ids) | set(quiet))
        self.assertGreaterEqual(instant(runs[0]["scheduled_time"]), instant(runs[-1]["scheduled_time"]))
        self.assertEqual([r["id"] for r in node.executions("quiet")], quiet[::-1])
        self.assertEqual(ids[0], newest)
        gone = node.get("/api/v1/executions/" + "exec_00000000000000000000000001")
        self.problem(gone, 404, "NOT_FOUND")
        self.assertEqual(node.stop(), 0)
        node.start()
        self.assertEqual([r["id"] for r in node.executions("busy")], ids)

    def test_a_cursor_over_what_leaves_meanwhile(self):
        node = self.node("storage: {executions_per_job: 10}\n")
        node.create(name="busy", schedule="@manually", command="true", concurrency="allow")
        self.trigger_many(node, "busy", 60)
        self.idle(node)
        page = node.get(f"{JOBS}/busy/executions?limit=5").json
        seen = [r["id"] for r in page["executions"]]
        self.trigger_many(node, "busy", 3)
        self.sweep(node, lambda: len(node.executions("busy")) == 10)
        while page["next_cursor"]:
            page = node.get(f"{JOBS}/busy/executions?limit=5&cursor={page['next_cursor']}").json
            seen += [r["id"] for r in page["executions"]]
        self.assertEqual(seen, sorted(set(seen), reverse=True))


class LoadTest(RetentionCase):
    def test_bounded_under_load(self):
        """Jobs are due and triggered while retention deletes their runs: the rows stay limited, and no open run is lost."""
        limit, ticks, rounds = 10, [f"tick-{i}" for i in range(10)], 12
        node = self.node(f"storage: {{executions_per_job: {limit}}}\nscheduler: {{misfire_threshold: 1h}}\n")
        for name in ticks:
            node.create(name=name, schedule="@every 1h", command="true", concurrency="allow")
        node.create(name="busy", schedule="@manually", command="echo some output", concurrency="allow")
        for count in range(1, rounds + 1):
            self.clock.step(HOUR_S)
            self.trigger_many(node, "busy", 20)
            wait_for(lambda: node.metric('chronos_runs_total{status="success"}') == count * (20 + len(ticks)), "each run to succeed")
        for name in ticks:
            node.end_schedule(name)
        self.sweep(node, lambda: len(node.executions()) == limit * (len(ticks) + 1))
        self.assertEqual({len(node.executions(name)) for name in [*ticks, "busy"]}, {limit})
        self.assertNotIn("ERROR", node.log())


class SizeTest(RetentionCase):
    def test_by_size(self):
        """All finished runs together have 1 MiB; the record of each run contains 60 KiB of output."""
        node = self.node("storage: {executions_max_bytes: 1MiB}\noutput: {replicated_bytes: 64KiB}\n")
        node.create(name="wordy", schedule="@manually", command="head -c 60000 /dev/zero | tr '\\0' x", concurrency="allow")
        self.trigger_many(node, "wordy", 30)
        self.sweep(node, lambda: len(node.executions("wordy")) * 60000 <= 1 << 20)
        self.assertGreaterEqual(len(node.executions("wordy")), 12)
        self.assertTrue(all(r["status"] in ENDED for r in node.executions()))


class AgeTest(RetentionCase):
    def test_by_age(self):
        """Also the newest runs of a job expire."""
        node = self.node("storage: {execution_retention: 3h, executions_kept: 0}\n")
        node.create(name="old", schedule="@manually", command="true")
        node.create(name="failing", schedule="@manually", command="exit 1")
        node.create(name="long", schedule="@manually", command="exec sleep 600", timeout="24h")
        running = node.trigger("long")["id"]
        wait_for(lambda: node.execution(running)["status"] == "running", "the long run")
        older = node.ended(node.trigger("old")["id"])["id"]
        self.clock.step(HOUR_S)
        old = [node.ended(node.trigger(name)["id"])["id"] for name in ("old", "failing", "old")]
        self.clock.step(2.5 * HOUR_S)
        wait_for(lambda: node.get(f"/api/v1/executions/{older}").status == 404, "the oldest run to leave")
        for run in old:
            self.assertEqual(node.get(f"/api/v1/executions/{run}").status, 200, "it left too early")
        self.clock.step(1.5 * HOUR_S)
        wait_for(lambda: not any(r["id"] in old for r in node.executions()), "the other runs to leave")
        for run in old:
            self.problem(node.get(f"/api/v1/executions/{run}"), 404, "NOT_FOUND", contains="retention")
            self.problem(node.get(f"/api/v1/executions/{run}/output"), 404, "NOT_FOUND")
        self.assertEqual(node.executions(status="failed"), [])
        self.assertEqual(node.executions("old"), [])
        self.assertEqual(node.execution(running)["status"], "running", "what has not ended has no age")
        job = node.get(f"{JOBS}/old").json
        self.assertEqual((job["last_status"], job["version"]), ("success", 1), "what the job remembers stays")
        node.post(f"/api/v1/executions/{running}/cancel")
        self.assertEqual(node.ended(running)["status"], "cancelled")


if __name__ == "__main__":
    unittest.main()
