# ctest: tier=main
"""Jobs that run elsewhere: a ping ends the run that a due time opened, and without one the run fails."""
import unittest

from support.world import CtlCase, Node

from support.harness import instant, wait_for
from support.pings import PingCase


class PingTest(PingCase):
    def test_each_result(self):
        with Node() as node:
            url = self.create(node)
            self.assertRegex(url, r"^/ping/[\w-]{20,}$")
            for what, status, code in (("", "success", None), ("/0", "success", 0), ("/fail", "failed", None), ("/1", "failed", 1),
                                       ("/255", "failed", 255)):
                with self.subTest(what=what):
                    opened = node.trigger("nas")["id"]
                    answer = node.get(url + what)
                    self.assertEqual((answer.status, answer.body, answer.headers["Cache-Control"]), (200, b"OK\n", "no-store"))
                    run = node.ended(opened)
                    self.assertEqual((run["status"], run["exit_code"]), (status, code))
            for what in ("/256", "/-1", "/begin", "/1/2", "/0001"):
                self.assertEqual(node.get(url + what).status, 404, what)

    def test_silence_fails_the_run(self):
        with Node() as node:
            self.create(node, schedule="@every 1s", ping={"grace": "1s"}, concurrency="allow")
            run = wait_for(lambda: next(iter(node.executions("nas", status="failed")), None), "a run without a report")
            self.assertEqual(run["reason"], "no_ping")
            url = self.create(node, name="slow", timeout="1s")
            opened = node.trigger("slow")["id"]
            node.get(url + "/start")
            self.assertEqual(node.ended(opened)["status"], "timeout")

    def test_a_run_can_be_cancelled(self):
        with Node() as node:
            url = self.create(node)
            opened = node.trigger("nas")["id"]
            node.get(url + "/start")
            self.assertLess(node.post(f"/api/v1/executions/{opened}/cancel").status, 300)
            self.assertEqual(node.ended(opened)["status"], "cancelled")


class Expectations(PingCase):
    RULES = {"output_contains": "saved", "output_lacks": "ERROR"}

    def report(self, node, url, body):
        self.assertEqual(node.post(url, body).status, 200)
        run = self.newest(node)
        return run["status"], run["error"]

    def test_the_body_of_a_success_must_meet_them(self):
        with Node() as node:
            url = self.create(node, expect=self.RULES)
            node.patch("/api/v1/jobs/nas", {"ping": {"grace": "10m"}})
            self.assertEqual(self.report(node, url, "done"), ("failed", 'the output does not contain "saved" (expect.output_contains)'))
            self.assertEqual(self.newest(node)["attempts"][0]["cause"], "expectation")
            self.assertEqual(self.report(node, url, "12 files saved"), ("success", None))
            self.assertEqual(self.report(node, url + "/0", "saved\nERROR: 1"), ("failed", 'the output contains "ERROR" (expect.output_lacks)'))
            self.assertEqual(self.report(node, url + "/3", "done"), ("failed", None))
            self.assertEqual(self.report(node, url + "/start", "ERROR")[0], "running")
            self.assertRegex(self.report(node, url, "a\n" * 100_000 + "saved")[1], "a part of the output is lost")


class Senders(PingCase):
    def test_the_end_of_logs_stays_without_a_last_ping(self):
        with Node() as node:
            url = self.create(node)
            opened = node.trigger("nas")["id"]
            for letter in b"abcd":
                node.post(url + "/log", bytes([letter]) * 8191)
            node.patch("/api/v1/jobs/nas", {"command": "true"})
            self.assertEqual(node.ended(opened)["output"],
                             f"{'a' * 8191}\n{'b' * 2048}\n... 12287 bytes left out ...\n{'c' * 2048}\n{'d' * 8191}")

    def test_rid_tells_runs_apart(self):
        with Node() as node:
            url = self.create(node, max_concurrent=2)
            for what in ("/start?rid=a", "/start?rid=b", "/start?rid=a"):
                self.assertEqual(node.get(url + what).status, 200)
            self.assertEqual(node.get(url + "/start?rid=c").status, 429)
            b, a = (run["id"] for run in node.executions("nas"))
            node.post(url + "/log?rid=b", b"of b")
            node.get(url + "?rid=b")
            node.get(url + "?rid=b")
            self.assertEqual([(run["status"], run["output"]) for run in node.executions("nas")], [("success", "of b"), ("running", None)])
            for rid in "abac":  # c is no repetition
                node.get(f"{url}?rid={rid}")
            self.assertEqual([(run["status"], run["id"] in (a, b)) for run in node.executions("nas")],
                             [("success", False), ("success", True), ("success", True)])

    def test_a_repeated_ping_ends_no_second_run(self):
        with Node() as node:
            url = self.create(node)
            node.trigger("nas")
            node.trigger("nas")
            node.clock.step(0.002)
            node.get(url)
            node.get(url)
            self.assertEqual([run["status"] for run in node.executions("nas")], ["pending", "success"])
            node.get(url + "/start")
            node.get(url)
            self.assertEqual([run["status"] for run in node.executions("nas")], ["success", "success"])

    def test_a_frequent_sender_does_not_repeat_itself(self):
        with Node() as node:
            url = self.create(node, schedule="* * * * * *")
            for _ in range(2):
                wait_for(lambda: len(node.executions("nas", status="pending")) >= 1, "a run that waits")
                node.get(url)
                node.clock.step(1)
            self.assertEqual(len(node.executions("nas", status="success")), 2)


class Period(PingCase):
    def test_it_counts_from_the_last_ping(self):
        with Node() as node:
            job = node.create(name="nas", ping={"every": "1h"})
            self.assertEqual((job["schedule"], job["ping"], job.get("warnings")), ("@every 1h", {"every": "1h", "grace": "5m"}, None))
            self.assertAlmostEqual(instant(job["next_run"]), instant(job["created_at"]) + 3600, 2)
            node.get(job["ping_url"])
            run = self.newest(node)
            self.assertEqual((run["trigger"], run["status"]), ("schedule", "success"))
            for _ in range(2):
                now = node.get("/api/v1/jobs/nas").json
                self.assertEqual(now["version"], 1)
                self.assertAlmostEqual(instant(now["next_run"]), instant(run["completed_at"]) + 3600, 3)
                node.stop()
                node.start()
            self.assertEqual(node.put("/api/v1/jobs/nas", {**now, "name": "renamed"}).json["next_run"], now["next_run"])
            node.post("/api/v1/jobs/renamed/disable")
            now = node.post("/api/v1/jobs/renamed/enable").json
            self.assertAlmostEqual(instant(now["next_run"]), instant(now["updated_at"]) + 3600, 3)

    def test_one_run_waits_in_a_silence(self):
        with Node() as node:
            url = node.create(name="nas", ping={"every": "1s", "grace": "1h"})["ping_url"]
            node.create(name="mute", ping={"every": "1s", "grace": "1s"})
            wait_for(lambda: node.executions("nas", status="skipped"), "a second due time")
            waiting, = node.executions("nas", status="pending")
            node.get(url)
            self.assertEqual(node.execution(waiting["id"])["status"], "success")
            self.assertEqual(wait_for(lambda: node.executions("mute", status="failed"), "the alarm")[0]["reason"], "no_ping")

    def test_with_other_fields(self):
        with Node() as node:
            for field, value in (("schedule", "@daily"), ("max_runs", 3), ("start_at", "2099-01-01T00:00:00Z")):
                self.problem(node.post("/api/v1/jobs", {"name": "nas", "ping": {"every": "1h"}, field: value}), 422, "INVALID", field="/" + field)
            self.assertIn("ping.every", node.create(name="nas", schedule="@every 1h", ping={})["warnings"][0])
            for patch, schedule, every in (({"schedule": "@daily"}, "@daily", None), ({"ping": {"every": "2h"}}, "@every 2h", "2h"),
                                           ({"ping": {"grace": "1m"}}, "@every 2h", "2h"), ({"schedule": "@hourly"}, "@hourly", None)):
                job = node.patch("/api/v1/jobs/nas", patch).json
                removed = ['ping: removed "every"'] if schedule == "@hourly" else None
                self.assertEqual((job["schedule"], job["ping"].get("every"), job.get("warnings")), (schedule, every, removed))


class Keys(PingCase):
    def test_a_new_job_keeps_the_url_that_it_brings(self):
        with Node() as node:
            url = self.create(node)
            exported = node.get("/api/v1/jobs/nas").json
            for brought, warning in ((url, "belongs to another job"), ("/ping/short", "must end in /ping/")):
                copy = node.create(**{**exported, "name": "copy", "ping_url": brought})
                self.assertNotEqual(copy["ping_url"], brought)
                self.assertIn(warning, copy["warnings"][0])
                node.delete("/api/v1/jobs/copy")
            node.delete("/api/v1/jobs/nas")
            self.assertEqual(node.create(**{**exported, "ping_url": "https://chronos.example" + url})["ping_url"], url)
            self.assertEqual(node.get(url).status, 200)
            self.assertEqual(self.newest(node)["status"], "success")


class Commands(CtlCase):
    def test_period_and_renewal(self):
        old = self.out("job", "create", "--name", "nas", "--ping-every", "1h").split()[-1]
        new = self.out("job", "renew-ping-url", "nas").split()[-1]
        job = self.node.get("/api/v1/jobs/nas").json
        self.assertEqual((job["ping"]["every"], old.endswith(job["ping_url"]), new.endswith(job["ping_url"])), ("1h", False, True))


class Outages(PingCase):
    def test_the_node_is_down(self):
        with Node() as node:
            self.outlast(node, node.kill9, node.start)

    def test_silence_after_the_outage_still_fails(self):
        with Node() as node:
            self.create(node, ping={"grace": "2s"})
            opened = node.trigger("nas")["id"]
            node.kill9()
            node.start()
            self.assertEqual(node.ended(opened)["reason"], "no_ping")


if __name__ == "__main__":
    unittest.main()
