# ctest: tier=ci
"""One slow receiver, or one team, does not delay the others. Receivers answer when the test says so, so nothing depends on time."""
import socket
import subprocess
import threading
import unittest

from support.clock import Clock
from support.harness import BUILD, Node, Receiver, TestCase, wait_for

HTTP = BUILD / "lib" / "chronos" / "plugins" / "executor_http.so"


class FairTurns(TestCase):
    def start(self, config=None, **more):
        self.node = self.enterContext(Node(config, **more))
        return self.node

    def slow_receiver(self):
        """Holds each request to /slow until `self.release` is set."""
        self.release = threading.Event()

        def answer(path, nth):
            if path == "/slow":
                self.release.wait(120)
            return (500 if path == "/fail" else 200), {}, b""
        receiver = self.enterContext(Receiver(answer))
        self.addCleanup(self.release.set)
        return receiver

    def hook(self, name, url, **job):
        self.node.create(name=name, schedule="@manually", concurrency="allow", webhook={"url": url, "timeout": "5m"}, **job)

    def succeeds(self, job):
        run = self.node.ended(self.node.trigger(job)["id"])
        self.assertEqual(run["status"], "success", run)

    def waits(self, run, reason):
        wait_for(lambda: [self.node.execution(run["id"])[key] for key in ("status", "reason")] == ["pending", reason], f"the reason {reason}")

    def team(self, name, **document):
        self.assertIn(self.node.put(f"/api/v1/teams/{name}", document).status, (200, 201))

    def test_300_webhooks_for_a_slow_receiver(self):
        node, slow, healthy = self.start(), self.slow_receiver(), self.enterContext(Receiver())
        for number in range(30):
            self.hook(f"slow-{number}", slow.url + "/slow")
        runs = [node.trigger(f"slow-{number % 30}") for number in range(300)]
        self.waits(runs[-1], "connection")
        wait_for(lambda: len(slow.received) == 32, "all connections to the receiver")
        self.assertEqual(node.metric("chronos_attempts_active"), 32)
        node.create(name="shell", schedule="@manually", command="true")
        self.hook("healthy", healthy.url)
        self.succeeds("shell")
        self.succeeds("healthy")
        self.assertEqual(node.put("/api/v1/notifiers/ops", {"webhook": slow.url + "/tell"}).status, 201)
        self.assertLess(node.post("/api/v1/notifiers/ops/test").status, 300)
        wait_for(lambda: slow.received[-1][1] == "/tell", "the notifier to get a connection")
        self.release.set()
        self.assertEqual({node.ended(run["id"])["status"] for run in runs}, {"success"})

    def test_a_request_waits_beyond_its_timeout_and_a_long_wait_is_a_problem(self):
        clock = self.enterContext(Clock())
        node, slow = self.start("executors: {http: {max_connections_per_host: 1}}\n", clock=clock), self.slow_receiver()
        node.create(name="slow", schedule="@manually", timeout="1d", webhook=slow.url + "/slow")
        node.create(name="waits", schedule="@manually", timeout="1m", webhook=slow.url + "/quick")
        node.trigger("slow")
        wait_for(lambda: slow.received, "the slow request")
        run = node.trigger("waits")
        self.waits(run, "connection")
        self.assertEqual(node.ended(node.trigger("waits")["id"])["reason"], "overlap")

        def health():
            return node.get("/api/v1/jobs/waits").json["health"]
        clock.step(6 * 60)
        wait_for(lambda: health()["state"] == "held", "the problem")
        self.assertIn("max_connections_per_host", health()["reason"])
        self.release.set()
        self.assertEqual([attempt["outcome"] for attempt in node.ended(run["id"])["attempts"]], ["success"])
        wait_for(lambda: health()["state"] == "ok", "the end of the problem")

    def test_a_waiting_request_in_a_process_of_its_own(self):
        node = self.start(f"plugins: {{load: [{{path: {HTTP}, isolation: process}}]}}\nserver: {{shutdown_timeout: 1m}}\n"
                          "executors: {max_concurrent: 2, http: {max_connections_per_host: 1}}\n")
        slow = self.slow_receiver()
        self.hook("slow", slow.url + "/slow", on_node_loss="retry")  # Such a process cannot claim, so other runs keep their places.
        node.create(name="shell", schedule="@manually", command="true")
        first, second = node.trigger("slow"), node.trigger("slow")
        self.waits(second, "connection")
        self.succeeds("shell")
        node.terminate()  # gives back the run that has sent nothing
        wait_for(lambda: "draining executors" in node.log(), "the node to stop")
        wait_for(lambda: node.execution(second["id"])["reason"] != "connection", "the run to be given back")
        self.release.set()
        self.assertEqual(node.wait_exit(), 0)
        self.assertEqual(len(slow.received), 1)
        node.start()
        self.assertEqual([node.ended(run["id"])["status"] for run in (first, second)], ["success"] * 2)
        shown = [subprocess.check_output([BUILD / "bin" / "chronosctl", "--server", f"127.0.0.1:{node.port}", "run", "get", run["id"]], text=True)
                 for run in (first, second)]
        self.assertEqual(["Earlier attempts did not start" in text for text in shown], [False, True])

    def test_pause_disable_and_delete_stop_requests_that_wait(self):
        node, slow = self.start("executors: {http: {max_connections_per_host: 1}}\n"), self.slow_receiver()
        names = ("deleted", "disabled", "paused", "paused-disabled")
        self.hook("parent", self.enterContext(Receiver()).url)
        self.hook("first", slow.url + "/slow")
        first = node.trigger("first")
        wait_for(lambda: slow.received, "the only connection to be in use")
        for name in names:  # a pause does not hold triggers
            node.create(name=name, depends_on=["parent"], webhook={"url": f"{slow.url}/{name}", "timeout": "5m"})
        self.succeeds("parent")
        runs = {name: wait_for(lambda: node.executions(name), "its run")[0] for name in names}
        for run in runs.values():
            self.waits(run, "connection")
        pause = node.post("/api/v1/pauses", {"jobs": ["paused", "paused-disabled"]})
        self.assertEqual(pause.status, 201, pause)
        self.waits(runs["paused"], "paused")
        self.waits(runs["paused-disabled"], "paused")
        for name in ("disabled", "paused-disabled"):
            self.assertEqual(node.patch(f"/api/v1/jobs/{name}", {"enabled": False}).status, 200)
        for name in ("deleted", "first"):
            self.assertEqual(node.delete(f"/api/v1/jobs/{name}").status, 204)
        for name, end in (("deleted", ["cancelled", "job_deleted"]), ("disabled", ["skipped", "disabled"]),
                          ("paused-disabled", ["skipped", "disabled"])):
            self.assertEqual([node.ended(runs[name]["id"])[key] for key in ("status", "reason")], end)
        self.release.set()
        self.assertEqual(node.ended(first["id"])["status"], "success")
        self.assertEqual(len(slow.received), 1)
        self.assertLess(node.delete(f"/api/v1/pauses/{pause.json['id']}").status, 300)
        self.assertEqual(node.ended(runs["paused"]["id"])["status"], "success")
        self.assertEqual([request[1] for request in slow.received], ["/slow", "/paused"])

    def test_a_crash_loses_no_request_that_waits_for_a_connection(self):
        node, slow = self.start("executors: {max_concurrent: 2, http: {max_connections_per_host: 1}}\n"), self.slow_receiver()
        self.hook("slow", slow.url + "/slow")
        runs = [node.trigger("slow") for _ in range(4)]
        for run in runs[1:]:
            self.waits(run, "connection")
        wait_for(lambda: slow.received, "the first request")
        node.kill9()
        self.release.set()
        node.start()
        self.assertEqual([node.ended(run["id"])["status"] for run in runs], ["lost", "success", "success", "success"])
        self.assertEqual(len(slow.received), 4)

    def test_each_team_has_its_own_breaker(self):
        node, receiver = self.start("executors: {http: {breaker: {failures: 1, pause: 10m}}}\n"), self.slow_receiver()
        self.team("a")
        self.team("b")
        closed = self.enterContext(socket.socket())  # it refuses connections
        closed.bind(("127.0.0.1", 0))
        self.hook("a-fails", receiver.url + "/fail", tags={"team": "a"}, retry_policy={"max_attempts": 1})
        self.hook("a-works", receiver.url, tags={"team": "a"}, retry_policy={"max_attempts": 1})
        self.hook("b-works", receiver.url, tags={"team": "b"})
        self.hook("no-team", receiver.url)
        node.ended(node.trigger("a-fails")["id"])
        self.succeeds("b-works")
        self.succeeds("no-team")
        self.succeeds("a-works")
        delayed = [node.trigger("a-fails")["id"]]
        for name, team in ("a-first", "a"), ("a-second", "a"), ("b-first", "b"):
            self.hook(name, f"http://127.0.0.1:{closed.getsockname()[1]}/", tags={"team": team}, retry_policy={"max_attempts": 1})
        self.assertIn("refused", node.ended(node.trigger("a-first")["id"])["error"])
        delayed.append(node.trigger("a-second")["id"])
        self.assertIn("refused", node.ended(node.trigger("b-first")["id"])["error"])
        self.assertEqual([node.get(f"/api/v1/executions/{run}").json["status"] for run in delayed], ["pending", "pending"])

    def test_a_team_says_that_it_is_the_cause(self):
        node = self.start("cluster: {tags: {zone: a}}\n")
        self.team("a", max_running=1)
        self.hook("one", self.slow_receiver().url + "/slow", tags={"team": "a"})
        node.create(name="two", schedule="@manually", command="true", tags={"team": "a"})
        node.trigger("one")
        run = node.trigger("two", force=True)
        self.waits(run, "team_limit")
        self.assertIn('The team \\"a\\" has max_running 1.', node.get(f"/api/v1/jobs/two/explain?at={run['scheduled_time']}").body.decode())
        self.team("a", node_tags={"zone": "b"})
        self.waits(run, "team_nodes")
        self.assertIn("needs the node tag zone=b", node.get(f"/api/v1/jobs/two/explain?at={run['scheduled_time']}").body.decode())
        wait_for(lambda: "node_tags of the team" in str(node.get("/api/v1/jobs/two").json["health"]), "the job to be held")
        self.assertEqual(node.patch("/api/v1/jobs/two", {"tags": {"team": "other"}}).status, 200)
        self.assertEqual(node.ended(run["id"])["status"], "success")


if __name__ == "__main__":
    unittest.main()
