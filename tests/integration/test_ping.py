"""Jobs that run elsewhere: a ping ends the run that a due time opened, and without one the run fails."""
# ctest: once
import signal
import socket
import time
import unittest

from ctl import CtlCase
from harness import Node, TestCase, instant, wait_for
from members import Cluster
from test_auth import Guarded, bearer


class PingCase(TestCase):
    def create(self, node, **job):
        answer = node.create(**{"name": "nas", "schedule": "@manually", "ping": {"grace": "5m"}, **job})
        return answer["ping_url"]

    def newest(self, node, job="nas"):
        return node.executions(job)[0]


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

    def test_methods_and_output(self):
        with Node() as node:
            url = self.create(node)
            opened = node.trigger("nas")["id"]
            self.assertEqual(node.request("HEAD", url + "/start").status, 200)
            self.assertEqual(node.execution(opened)["status"], "running")
            # As `curl --data-binary` sends it, and from a page of another origin.
            form = {"Content-Type": "application/x-www-form-urlencoded", "Origin": "http://elsewhere.example", "Host": "elsewhere.example"}
            self.assertEqual(node.request("POST", url + "/log", b"half\n", headers=form).status, 200)
            self.assertEqual(node.execution(opened)["output"], "half\n")
            self.assertEqual(node.get(f"/api/v1/executions/{opened}/output").body, b"half\n")
            self.assertEqual(node.request("POST", url + "/3", b"x" * 20000, headers=form).status, 200)
            run = node.ended(opened)
            self.assertEqual((run["status"], run["exit_code"], run["output_bytes"], run["output_truncated"]), ("failed", 3, 20005, False))
            self.assertEqual(run["output"], "half\n" + "x" * 20000)
            self.assertGreaterEqual(run["duration_ms"], 0)
            self.assertEqual(node.request("POST", url + "?create=1&rid=7", b"\xff\x00", headers=form).status, 200)  # parameters of other monitors
            self.assertEqual(self.newest(node)["trigger"], "manual")

    def test_silence_fails_the_run(self):
        with Node() as node:
            self.create(node, schedule="@every 1s", ping={"grace": "1s"}, concurrency="allow")
            run = wait_for(lambda: next(iter(node.executions("nas", status="failed")), None), "a run without a report")
            self.assertEqual(run["reason"], "no_ping")
            url = self.create(node, name="slow", timeout="1s")
            opened = node.trigger("slow")["id"]
            node.get(url + "/start")
            self.assertEqual(node.ended(opened)["status"], "timeout")

    def test_only_the_key_counts(self):
        with Guarded() as node:
            node.headers = bearer(1)
            url = self.create(node)
            node.headers = {}
            self.assertEqual(node.get(url).status, 200)
            self.assertEqual(node.post(url, b"x").status, 200)
            self.assertEqual(node.get("/api/v1/jobs/nas").status, 401)
            self.assertEqual(node.get("/ping").status, 401)
            self.assertEqual(node.get(url[:-1] + ("a" if url[-1] != "a" else "b")).status, 404)
            self.assertEqual(node.get("/ping/x").status, 404)
            self.assertEqual(node.delete("/api/v1/jobs/nas", headers=bearer(1)).status, 204)
            self.assertEqual(node.get(url).status, 404)

    def test_a_run_can_be_cancelled(self):
        with Node() as node:
            url = self.create(node)
            opened = node.trigger("nas")["id"]
            node.get(url + "/start")
            self.assertLess(node.post(f"/api/v1/executions/{opened}/cancel").status, 300)
            self.assertEqual(node.ended(opened)["status"], "cancelled")

    def test_every_node_takes_pings(self):
        with Cluster() as cluster:
            url = self.create(cluster.leader())
            for node in cluster.nodes:
                self.assertEqual(node.get(url).status, 200)  # also where the job is not known yet
            keep = cluster.followers()[0]
            for node in cluster.nodes:
                if node is not keep:
                    node.kill9()
            wait_for(lambda: keep.get(url).status == 503, "the node to see that nobody leads")


class Senders(PingCase):
    def test_put_and_a_slash_at_the_end(self):
        with Guarded() as node:
            node.headers = bearer(1)
            url = self.create(node)
            for method, what, status in (("PUT", "", "success"), ("GET", "/", "success"), ("PUT", "/fail/", "failed"), ("POST", "/2/", "failed")):
                opened = node.trigger("nas")["id"]
                with socket.create_connection(("127.0.0.1", node.port)) as sender:
                    sender.sendall(f"{method} {url}{what} HTTP/1.1\r\nHost: a\r\nContent-Length: 0\r\n\r\n".encode())
                    self.assertIn(b" 200 ", sender.recv(100))
                self.assertEqual(node.ended(opened)["status"], status)
            self.assertEqual(node.get("/api/v1/jobs/").status, 404)

    def test_a_long_body_keeps_its_beginning_and_end(self):
        body = ("begin" + "ä" * 1_500_000 + "the end").encode()
        plain = f"Content-Length: {len(body)}\r\n\r\n".encode() + body
        pieces = [body[at:at + 700_001] for at in range(0, len(body), 700_001)] + [b""]
        chunked = b"Transfer-Encoding: chunked\r\n\r\n" + b"".join(b"%x\r\n%s\r\n" % (len(piece), piece) for piece in pieces)
        with Node() as node, socket.create_connection(("127.0.0.1", node.port)) as sender:
            url = self.create(node)
            for rest in (plain, chunked, plain):  # on one connection
                opened = node.trigger("nas")["id"]
                sender.sendall(f"POST {url}/fail HTTP/1.1\r\nHost: a\r\n".encode() + rest)
                self.assertIn(b"Ping-Body-Limit: 20480\r\n", sender.recv(4096))
                run = node.ended(opened)
                self.assertEqual(run["output_bytes"], len(body))
                self.assertEqual(run["output"], f"begin{'ä' * 5117}\n... {len(body) - 20478} bytes left out ...\n{'ä' * 5116}the end")
            sender.sendall(f"POST {url} HTTP/1.1\r\nHost: a\r\nContent-Length: {2 ** 28 + 1}\r\n\r\n".encode())
            self.assertIn(b" 413 ", sender.recv(100))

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
            second = node.trigger("nas")["id"]
            wait_for(lambda: time.time() > instant(node.execution(second)["scheduled_time"]) + 0.002, "the next millisecond")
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
                pinged = time.time()
                wait_for(lambda: time.time() > pinged + 1, "the sender's next time")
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
                self.assertEqual((job["schedule"], job["ping"].get("every"), job.get("warnings")), (schedule, every, None))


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

    def test_renewal(self):
        with Cluster() as cluster:
            node = cluster.followers()[0]
            old = self.create(node)
            before = node.get("/api/v1/jobs/nas").json
            opened = node.trigger("nas")["id"]
            after = node.post("/api/v1/jobs/nas/renew-ping-url").json
            self.assertEqual((node.get(old).status, node.get(after["ping_url"]).status, after["version"]), (404, 200, 1))
            self.assertEqual(node.ended(opened)["status"], "success")
            again = node.put("/api/v1/jobs/nas", before).json
            self.assertEqual(again["ping_url"], after["ping_url"])
            self.assertIn("keeps the URL", again["warnings"][0])
            self.assertNotIn(after["ping_url"][6:].encode(), node.get("/api/v1/audit").body)
            node.create(name="shell", schedule="@manually", command="true")
            self.problem(node.post("/api/v1/jobs/shell/renew-ping-url"), 409, "CONFLICT", "no ping_url")

    def test_level_2_has_none_of_it(self):
        with Node(environment={"CHRONOS_TEST_FEATURE_LEVEL": "2"}) as node:
            brought = "/ping/" + "k" * 26
            url = self.create(node, ping_url=brought)
            self.assertNotEqual(url, brought)
            self.problem(node.post("/api/v1/jobs/nas/renew-ping-url"), 422, "INVALID", "feature level 3")
            for patch, field in (({"ping": {"every": "1h"}}, "/ping/every"), ({"after_last": "delete_on_success"}, "/after_last")):
                self.problem(node.patch("/api/v1/jobs/nas", patch), 422, "INVALID", field=field)
            node.post(url + "?rid=a", b"x" * 2_000_000)
            self.assertEqual(self.newest(node)["output"], "\n... 1989760 bytes left out ...\n" + "x" * 10240)


class Commands(CtlCase):
    def test_period_and_renewal(self):
        old = self.out("job", "create", "--name", "nas", "--ping-every", "1h").split()[-1]
        new = self.out("job", "renew-ping-url", "nas").split()[-1]
        job = self.node.get("/api/v1/jobs/nas").json
        self.assertEqual((job["ping"]["every"], old.endswith(job["ping_url"]), new.endswith(job["ping_url"])), ("1h", False, True))


class Outages(PingCase):
    def deadline(self, node, run):
        return instant(node.execution(run)["next_attempt_at"])

    def outlast(self, node, begin, end):
        """Grace and timeout would be over before the end of the outage."""
        url = self.create(node, ping={"grace": "6s"})
        started_url = self.create(node, name="started", timeout="6s")
        opened = node.trigger("nas")["id"]
        node.get(started_url + "/start")
        deadline = self.deadline(node, opened)
        begin()
        wait_for(lambda: time.time() > deadline + 1, "the end of the grace")
        end()
        wait_for(lambda: node.execution(opened)["status"] != "pending" or self.deadline(node, opened) > deadline, "the leader to look")
        self.assertEqual((node.get(url).status, node.get(started_url).status), (200, 200))
        self.assertEqual([run["status"] for run in node.executions()], ["success", "success"])

    def test_the_node_is_down(self):
        with Node() as node:
            self.outlast(node, node.kill9, node.start)

    def test_the_node_does_not_run(self):
        with Node() as node:
            self.outlast(node, lambda: node.process.send_signal(signal.SIGSTOP), lambda: node.process.send_signal(signal.SIGCONT))

    def test_silence_after_the_outage_still_fails(self):
        with Node() as node:
            self.create(node, ping={"grace": "2s"})
            opened = node.trigger("nas")["id"]
            node.kill9()
            node.start()
            self.assertEqual(node.ended(opened)["reason"], "no_ping")

    def test_a_failover_adds_only_its_own_time(self):
        with Cluster() as cluster:
            leader, node = cluster.leader(), cluster.followers()[0]
            self.create(node, ping={"grace": "1h"})
            opened = node.trigger("nas")["id"]
            deadline, idle = self.deadline(node, opened), time.time()
            wait_for(lambda: time.time() > idle + 4, "some time without a change")
            killed = time.time()
            leader.kill9()
            node = cluster.leader()
            node.ended(node.trigger(node.create(name="after", schedule="@manually", command="true")["name"])["id"])
            self.assertLess(self.deadline(node, opened) - deadline, time.time() - killed + 2)


if __name__ == "__main__":
    unittest.main()
