# ctest: tier=ci once
"""The metrics page, and the table that docs/operation/monitoring.md has of it. With CHRONOS_TEST_WRITE_DOCS, a test writes that table."""
import os
import re
import unittest
from concurrent.futures import ThreadPoolExecutor

from support.harness import ROOT, Node, TestCase, instant, wait_for
from support.members import QuickCluster, write


class MetricsTest(TestCase):
    def test_page_and_document_agree(self):
        with Node() as node:
            node.create(name="tick", schedule="@manually", command="true")
            node.ended(node.trigger("tick")["id"])
            page = node.get("/metrics")
        self.assertEqual(page.headers["Content-Type"], "text/plain; version=0.0.4; charset=utf-8")
        text, file = page.body.decode(), ROOT / "docs/operation/monitoring.md"
        meanings = dict(re.findall(r"^# HELP (\S+) (.*)$", text, re.M))
        rows = [f"| `{name}` | {kind} | {meanings[name]} |\n" for name, kind in sorted(re.findall(r"^# TYPE (\S+) (\S+)$", text, re.M))]
        head, _, tail = re.split(r"(?s)(?<=metrics\) -->\n)(.*)(?=<!-- metrics: end)", file.read_text())
        wanted = "".join([head, "| metric | type | meaning |\n|---|---|---|\n", *rows, tail])
        if "CHRONOS_TEST_WRITE_DOCS" in os.environ:
            file.write_text(wanted)
        self.assertEqual(file.read_text(), wanted)

    def test_every_sample_is_well_formed(self):
        with Node() as node:
            lines = node.get("/metrics").body.decode().splitlines()
        sample = re.compile(r'^[a-z_]+(\{[a-z_]+="[^"\n]*"(,[a-z_]+="[^"\n]*")*\})? -?[0-9.]+(e[-+][0-9]+)?$|^# (HELP|TYPE) ')
        self.assertEqual([line for line in lines if not sample.match(line)], [])
        self.assertEqual(len([line for line in lines if line.startswith("# TYPE")]),
                         len({line.split()[2] for line in lines if line.startswith("# TYPE")}))

    def of_jobs(self, node, metric):
        page = node.get("/metrics").body.decode()
        found = re.findall(rf'^chronos_job_{metric}{{job="(.*)",job_name="(.*)"}} (.*)$', page, re.M)
        self.assertEqual([a for a, b, _ in found], [b for a, b, _ in found])
        return {name: float(value) for name, _, value in found}

    def test_each_job(self):
        with Node() as node:
            node.get("/metrics")  # the figures of later runs come from changes, those of earlier ones from the state
            node.create(name="good", schedule="0 0 1 1 *", timezone="UTC", command="sleep 0.1")
            node.create(name="bad", schedule="@manually", command="exit 1", retry_policy={"max_attempts": 1})
            good, *_ = (node.ended(node.trigger(job)["id"]) for job in ("good", "bad", "bad"))
            for _ in range(2):
                self.assertEqual(self.of_jobs(node, "failures"), {"good": 0, "bad": 2})
                success = self.of_jobs(node, "last_success_time_seconds")
                self.assertEqual(success["bad"], 0)
                self.assertAlmostEqual(success["good"], instant(good["completed_at"]), delta=1)
                self.assertAlmostEqual(self.of_jobs(node, "last_duration_seconds")["good"], good["duration_ms"] / 1000)
                self.assertEqual(self.of_jobs(node, "next_run_time_seconds"),
                                 {"good": instant(node.get("/api/v1/jobs/good").json["next_run"])})
                self.assertEqual(node.stop(), 0)
                node.start()
            node.get("/metrics")
            answer = node.patch("/api/v1/jobs/good", {"name": "better"})
            self.assertEqual(answer.status, 200, answer)
            node.ended(node.trigger("bad")["id"])
            self.assertEqual(self.of_jobs(node, "failures"), {"better": 0, "bad": 3})

    def test_number_of_jobs_is_limited(self):
        with Node("metrics: {jobs_max: 2}") as node:
            for name in "abcd":
                node.create(name=name, schedule="@manually", command="true")
            shown = lambda: (set(self.of_jobs(node, "failures")), node.metric("chronos_job_series_omitted"))
            self.assertEqual(shown(), ({"a", "b"}, 2))
            self.assertEqual(node.delete("/api/v1/jobs/a").status, 204)
            self.assertEqual(shown(), ({"b", "c"}, 1))
            node.create(name="e", schedule="@manually", command="true", tags={"metrics": "true"})
            self.assertEqual(shown(), ({"b", "e"}, 2))  # the tag comes before age
            self.assertEqual(node.patch("/api/v1/jobs/d", {"tags": {"metrics": "true", "x": "y"}}).status, 200)
            self.assertEqual(shown(), ({"d", "e"}, 2))
            self.assertEqual(node.stop(), 0)
            node.start()
            self.assertEqual(shown(), ({"d", "e"}, 2))
            self.assertEqual(node.patch("/api/v1/jobs/d", {"tags": {"metrics": "false"}}).status, 200)
            self.assertEqual(node.delete("/api/v1/jobs/e").status, 204)
            self.assertEqual(shown(), ({"b", "c"}, 1))
        with Node("metrics: {jobs_max: 0}") as node:
            node.create(name="a", schedule="@manually", command="true")
            self.assertEqual(self.of_jobs(node, "failures"), {})
            self.assertEqual(node.metric("chronos_job_series_omitted"), 1)

    def test_every_node_has_the_same_values(self):
        with QuickCluster(now=instant("2035-01-01T09:05:00Z")) as cluster:
            leader = cluster.leader()
            write(leader, name="good", schedule="@hourly", command="sleep 0.01")
            write(leader, name="bad", schedule="@daily", command="exit 1", retry_policy={"max_attempts": 1})
            for job in ("good", "bad", "bad"):
                leader.ended(leader.trigger(job)["id"])
            names = ("failures", "last_success_time_seconds", "last_duration_seconds", "next_run_time_seconds")
            expected = [self.of_jobs(leader, name) for name in names]
            self.assertEqual([len(values) for values in expected], [2, 2, 2, 2])
            self.assertEqual(expected[1]["bad"], 0)  # it has never succeeded
            follower = cluster.followers()[0]
            self.assertEqual(follower.stop(), 0)
            follower.start()  # one node knows the figures from changes, this one from its state
            for node in cluster.nodes:
                wait_for(lambda: [self.of_jobs(node, name) for name in names] == expected, f"the same values on {node.name}")

    def test_times_of_runs_changes_and_requests(self):
        with Node() as node:
            node.create(name="a", schedule="@manually", command="sleep 0.2")
            seconds = node.ended(node.trigger("a")["id"])["duration_ms"] / 1000
            self.assertEqual(node.metric('chronos_run_duration_seconds_bucket{le="0.1"}'), int(seconds <= 0.1))
            self.assertEqual(node.metric('chronos_run_duration_seconds_bucket{le="+Inf"}'), 1)
            self.assertAlmostEqual(node.metric("chronos_run_duration_seconds_sum"), seconds)
            self.assertGreater(node.metric("chronos_commit_seconds_count"), 3)  # the job, and the run's steps
            self.assertGreater(node.metric("chronos_commit_seconds_sum"), 0)
            before = node.metric("chronos_http_request_seconds_count")
            node.get("/live")
            self.assertEqual(node.metric("chronos_http_request_seconds_count"), before + 2)

    def test_a_page_of_many_jobs_comes_in_pieces(self):
        with Node("metrics: {jobs_max: 100000}") as node:
            names = [f"{'x' * 122}-{number:04}" for number in range(900)]
            with ThreadPoolExecutor(16) as pool:
                list(pool.map(lambda name: node.create(name=name, schedule="@daily", command="true"), names))
            page = node.get("/metrics")
            self.assertGreater(len(page.body), 512 * 1024)
            self.assertEqual(page.headers["Transfer-Encoding"], "chunked")
            self.assertEqual(set(self.of_jobs(node, "failures")), set(names))
            lines = page.body.decode().splitlines()
            self.assertEqual(len(lines), len(set(lines)))


if __name__ == "__main__":
    unittest.main()
