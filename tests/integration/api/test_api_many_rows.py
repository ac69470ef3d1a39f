# ctest: tier=ci once release
"""Lists of jobs and runs with more than ten thousand rows."""
import http.client
import json
import threading
import unittest

from support.harness import wait_for
from support.cases.api import JOBS, RUNS, ApiCase


class ManyRowsTest(ApiCase):
    """The row is behind more others than one request may read (SCAN_ROWS_MAX)."""

    config = "storage: {executions_per_job: 100000}\n"
    READ_AT_MOST = 10_000

    def trigger_many(self, name, count):
        """Sends requests over open connections; returns the ids in any order."""
        left, ids = list(range(count)), []

        def work():
            connection = http.client.HTTPConnection("127.0.0.1", self.node.port, timeout=60)
            while True:
                try:
                    left.pop()
                except IndexError:
                    break
                connection.request("POST", f"{JOBS}/{name}/trigger")
                ids.append(json.loads(connection.getresponse().read())["id"])
            connection.close()
        threads = [threading.Thread(target=work) for _ in range(8)]
        for thread in threads:
            thread.start()
        for thread in threads:
            thread.join()
        self.assertEqual(len(ids), count)
        return ids

    def test_a_job_behind_many_others(self):
        plain = {"schedule": "@manually", "command": "true", "enabled": False}
        lines = "".join(json.dumps({"name": f"a{i:05}", **plain}) + "\n" for i in range(self.READ_AT_MOST))
        stored = self.node.request("POST", f"{JOBS}:import", lines, {"Content-Type": "application/x-ndjson"})
        self.assertEqual(stored.body.count(b'"result":"created"'), self.READ_AT_MOST, stored)
        self.assertEqual(self.node.get(f"{JOBS}?sort=created_at&q=wanted").json, {"jobs": [], "next_cursor": None})
        self.job("b", description="it is WANTED here")
        page = self.node.get(f"{JOBS}?sort=created_at&q=wanted&limit=10").json
        self.assertEqual(page["jobs"], [])
        self.assertIsNotNone(page["next_cursor"])
        page = self.node.get(f"{JOBS}?sort=created_at&q=wanted&limit=10&cursor={page['next_cursor']}").json
        self.assertEqual(([j["name"] for j in page["jobs"]], page["next_cursor"]), (["b"], None))

    def test_a_run_behind_many_others(self):
        self.job("failing", command="exit 1", concurrency="allow")
        self.job("slow", command="sleep 600", timeout="100ms")
        late = self.node.ended(self.node.trigger("slow")["id"])["id"]
        failed = sorted(self.trigger_many("failing", 600), reverse=True)
        wait_for(lambda: self.node.metric("chronos_open_runs") == 0, "every run to end", 60)
        self.job("busy", command="sleep 600")
        self.node.trigger("busy")
        self.trigger_many("busy", self.READ_AT_MOST + 1)
        last = self.node.ended(self.node.trigger("slow")["id"])["id"]
        page = self.node.get(f"{RUNS}?status=failed&limit=1000").json
        self.assertEqual(([r["id"] for r in page["executions"]], page["next_cursor"]), (failed, None))
        self.assertEqual({r["status"] for r in page["executions"]}, {"failed"})
        for limit in (7, 254, 255, 256, 600):
            with self.subTest(limit=limit):
                self.assertEqual([r["id"] for r in self.node.executions(status="failed", limit=limit)], failed)
        page = self.node.get(f"{RUNS}?status=timeout&limit=1").json
        self.assertEqual([r["id"] for r in page["executions"]], [last])
        rest = self.node.get(f"{RUNS}?status=timeout&limit=1&cursor={page['next_cursor']}").json
        self.assertEqual([r["id"] for r in rest["executions"]], [late])
        self.assertEqual(self.node.get(f"{RUNS}?status=lost").json, {"executions": [], "next_cursor": None})
        since = self.node.execution(failed[99])["scheduled_time"]
        some = [r["id"] for r in self.node.executions(status="failed", since=since)]
        self.assertEqual(some, failed[:len(some)])
        self.assertGreaterEqual(len(some), 100)
        self.assertLess(len(some), 600)
        self.assertEqual(self.node.executions(status="failed", trigger="schedule"), [])


if __name__ == "__main__":
    unittest.main()
