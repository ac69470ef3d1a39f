# ctest: tier=ci once
"""A mail server that accepts only one node of three, a team with one node, and the news of a dead node."""
import json
import re
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

from support.ctl import REFUSED, RUN_FAILED, CtlCase
from support.harness import ENDED, ROOT, Receiver, rfc3339, wait_for
from support.members import QuickCluster
from support.cases.message_parts import messages


class Senders(CtlCase):
    @classmethod
    def setUpClass(cls):
        pass

    @classmethod
    def tearDownClass(cls):
        pass

    def setUp(self):
        self.cluster = QuickCluster()
        self.node, self.second, self.third = self.cluster.nodes
        for node in (self.node, self.second):
            node.config += "  smtp: {helo_name: short}\n"
        self.third.environment["CHRONOS_CLUSTER_TAGS"] = "pool=web"
        self.enterContext(self.cluster)
        self.server = f"127.0.0.1:{self.node.port}"

    def pass_time_until(self, condition, what):
        def has_happened():
            self.cluster.step(5)
            return condition()
        return wait_for(has_happened, what)

    def send(self):
        run = self.node.post("/api/v1/notifiers/mail/test").json["id"]
        self.pass_time_until(lambda: self.node.execution(run)["status"] in ENDED, "the end of the message")
        return self.node.execution(run)

    def test_a_server_that_accepts_one_node(self):
        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        server = self.enterContext(subprocess.Popen([sys.executable, "-B", ROOT / "tests/unit/executors/smtp_server.py", folder, "plain"], stdout=subprocess.PIPE))
        self.addCleanup(server.kill)
        self.out("notifier", "set", "mail", "--smtp", f"smtp://127.0.0.1:{int(server.stdout.readline())}", "--tls", "none", "--group-wait", "0s",
                 "--sender", "cron@example.com", "--email", "a@example.com", "--email", "b@example.com")

        advice = re.search("is untested on chronos-1, chronos-2, chronos-3; try: chronosctl (.*)", self.out("cluster", "status"))[1]
        self.assertRegex(self.out(*advice.split(), code=RUN_FAILED, server=f"127.0.0.1:{self.second.port}"),
                         "^chronos-1: not sent: .*504.*\nchronos-2: not sent: .*504.*\nchronos-3: sent\n$")
        wait_for(lambda: "has failed on chronos-1, chronos-2;" in self.out("cluster", "status"), "the results")

        self.out("node", "drain", "chronos-3")  # so that it is the last choice
        run = self.send()
        *refused, last = (attempt["node_id"] for attempt in run["attempts"])
        self.assertEqual((run["status"], last), ("success", "chronos-3"))
        self.assertIn(sorted(refused), (["chronos-1", "chronos-2"], ["chronos-1"]))  # a follower that stalls is passed over
        self.assertIn("-> a@example.com, b@example.com\n", (folder / "mail").read_text())
        self.assertEqual(self.node.get("/api/v1/notifiers/mail").json["health"]["state"], "ok")
        for node in (self.node, self.second, self.third):
            self.assertEqual(node.get("/api/v1/notifiers/mail?consistent=true").json["health"]["shown"]["state"], "ok")

        self.third.stop()
        self.node.create(name="backup", schedule="@manually", command="false", retry_policy={"max_attempts": 1})
        self.node.ended(self.node.trigger("backup")["id"])
        self.pass_time_until(lambda: messages(self.node, "mail")[0]["status"] == "failed", "the refusals")
        self.assertEqual(len(messages(self.node, "mail")[0]["attempts"]), 2)
        wait_for(lambda: "nobody has got it" in self.node.get("/api/v1/problems?job=backup").body.decode(), "the alert to stay owed")
        self.assertIn("chronos-3: not tested", self.out(*advice.split(), code=RUN_FAILED))

        self.out("notifier", "set", "mail", "--email", "c@example.com", "--on", "approval")
        self.assertIn("is untested on chronos-1, chronos-2, chronos-3", self.out("cluster", "status"))

    def test_an_executor_on_one_node(self):
        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        folder.chmod(0o755)
        (folder / "chat").write_text("#!/bin/sh\n")
        (folder / "chat").chmod(0o755)
        (folder / "chat.yaml").write_text("id: chat\nsummary: A chat\nprogram: chat\n")
        self.third.stop()
        self.third.config = f"plugins: {{load: [{{path: {folder}/chat.yaml}}]}}\n{self.third.config}  chat: {{}}\n"
        self.third.start()
        third = f"127.0.0.1:{self.third.port}"
        self.pass_time_until(lambda: self.node.get("/api/v1/executors/chat?cluster=true").status == 200, "the new executor")

        self.assertIn("only the node chronos-3 has the executor chat", self.ctl("notifier", "set", "ops", "--executor", "chat", server=third)[1])
        results, notes = self.ctl("notifier", "test", "ops", "--all-nodes", server=third)
        self.assertEqual((results, re.findall(r"node (\S+) is left out, because it lacks the executor chat", notes)),
                         ("chronos-3: sent\n", ["chronos-1", "chronos-2"]))

        self.node.create(name="backup", schedule="@manually", command="false")
        self.assertNotIn("alerts nobody", self.out("status"))
        self.third.stop()
        self.pass_time_until(lambda: "1 job alerts nobody" in self.out("status"), "the count")
        self.assertIn("1 job alerts nobody of a failure: backup", self.ctl("notifier", "delete", "ops")[1])

    def test_the_only_node_of_a_team_dies(self):
        chat = self.enterContext(Receiver())
        warning = "send only from the node chronos-3"
        self.assertIn(warning, self.ctl("team", "set", "web", "--node-tag", "pool=web")[1])
        self.assertIn(warning, self.ctl("notifier", "set", "web", "--webhook", chat.url + "/web", "--tag", "team=web")[1])
        results, notes = self.ctl("notifier", "test", "web", "--all-nodes")
        self.assertEqual((results, notes.count("it lacks the node_tags of the team web")), ("chronos-3: sent\n", 2))
        self.out("notifier", "set", "calm", "--webhook", chat.url + "/calm", "--notify-after", "7d", "--group-wait", "1h")
        self.node.create(name="orders", schedule="@manually", command="true", tags={"team": "web"}, max_silence="1m")
        self.node.create(name="export", schedule="@manually", command="true", tags={"team": "web"})
        self.out("notifier", "set", "outside", "--webhook", chat.url + "/outside", "--job", "orders")

        def told(notifier):
            return [event["job"] for _, path, _, body in chat.received if path == f"/{notifier}" for event in json.loads(body)["events"]]
        self.third.crash()
        self.pass_time_until(lambda: "node chronos-3 is down" in told("calm") and "orders" in told("outside"), "the news")
        self.assertEqual(told("web"), ["sample"])
        self.pass_time_until(lambda: self.node.get("/api/v1/notifiers/web").json["health"]["state"] == "held", "the notifier to be held")
        self.assertIn("only the node chronos-3", self.err("notifier", "test", "web", "--all-nodes", code=REFUSED))

        self.node.trigger("export")
        soon = rfc3339(self.node.clock.now() + 90)[11:16]
        self.out("notifier", "set", "digest", "--webhook", chat.url + "/digest", "--on", "report", "--report-at", soon, "--timezone", "UTC")
        report, = self.pass_time_until(lambda: [json.loads(body) for _, path, _, body in chat.received if path == "/digest"], "the report")
        self.assertRegex(report["text"], "Waiting for a machine:\n- notifier:web .*\n- export is waiting")


if __name__ == "__main__":
    unittest.main()
