# ctest: tier=ci once release timeout=600
"""What the web page says about the state of jobs: all views agree, and nothing is green while work is missing."""
import os
import re
import shutil
import signal
import unittest

from support.clock import Clock
from support.harness import Node, Receiver, rfc3339, wait_for
from support.members import QuickCluster
from support.web_page import PageCase


class Health(PageCase):
    def go(self, view):
        self.browser.script("location.hash = arguments[0]", f"#/{view}")

    def agree(self, node, name, state):
        """The overview, the filtered list and the head of the job show the daemon's health. Ends on the job."""
        def health():
            found = node.get(f"/api/v1/jobs/{name}").json["health"]
            return found["state"] == state and found
        reason = re.escape(wait_for(health, f"{name} to be {state}")["reason"].removeprefix("failed").removeprefix(": "))
        page = self.show(node)
        in_problem = f".{reason[1:]}"  # it can begin a sentence there
        page.sees(rf"(?s)1 is {state}.*\n{name}\b.*{in_problem}")
        self.go(f"jobs?state=attention&q={name}")
        page.sees(rf"\n{name}\s+{state}\s.*{reason}")
        page.press(name, "tr:not(.pipeline) a")
        page.sees(rf"{name}\s+{state.capitalize()}(\. [^]*\nProblems\s[^]*)?.*{in_problem}")
        return page

    def test_after_a_restore(self):
        with Node() as node:
            wait_for(lambda: node.get("/api/v1/cluster/status").json["feature_level"] >= 3, "the feature level")
            node.create(name="a", schedule="@yearly", command="sleep 100", locks=["db"])
            node.post("/api/v1/jobs/a/backfill", {"from": "2020-01-01T00:00:00Z", "to": "2022-01-01T00:00:00Z"})
            (run,) = wait_for(lambda: node.executions(status="running"), "the first run")
            node.arguments = ["--restore-snapshot", node.post("/api/v1/cluster/snapshots").json["file"]]
            node.kill9()
            node.start()
            page = self.show(node, f"runs/{run['id']}")
            page.sees(rf"Fencing number\s+{run['fencing_number']}")
            self.go("jobs/a")
            page.sees("A restore ended a backfill after 0 of 3 runs.*the old cluster may have run them")
            page.press("Continue it")
            page.sees("(?s)Backfill past times.*3 runs")

    def test_a_vanished_data_directory(self):
        with Clock() as clock, Node(clock=clock) as node:
            node.create(name="a", schedule="@yearly", command="true")
            node.process.send_signal(signal.SIGSTOP)  # otherwise it may create a file during the removal
            os.waitpid(node.process.pid, os.WUNTRACED)
            shutil.rmtree(node.data_dir)
            node.process.send_signal(signal.SIGCONT)
            clock.step_until(lambda: node.get("/api/v1/cluster/status").json["warnings"], "the warning", 5)
            self.show(node).sees("(?s)A disk needs attention.*data directory of node node-1 has vanished")

    def test_a_job_without_a_further_due_time(self):
        with Clock() as clock, Node(clock=clock) as node:
            node.put("/api/v1/calendars/paydays", {"days": [rfc3339(clock.now() + 2 * 86400)[:10]]})
            node.create(name="a", schedule="0 9 * * *", command="true", only=["paydays"])
            node.put("/api/v1/calendars/paydays", {"days": ["2020-01-01"]})
            clock.step_until(lambda: node.get("/api/v1/attention").json.get("early_warnings", [{}])[0].get("ended"), "the warning", 15)
            self.show(node).sees(r"(?s)1 job has ended.*\na has ended: the calendar paydays")
            self.assertNotRegex(self.browser.text(), r"\blate\b|cannot start")
            self.browser.press("a")
            self.browser.sees(r"Calendars\s+paydays")
            self.go("jobs?state=attention")
            self.browser.sees(r"\na\s+ended")

    def test_paused_and_disabled(self):
        with Node() as node:
            for name in ("a", "b", "c"):
                node.create(name=name, schedule="@yearly", command="true", enabled=name != "c")
            page = self.show(node, "jobs/a")
            page.press("Pause")
            page.press("until somebody resumes")
            page.write("Comment", "new disk")
            page.press("Pause it")
            page.sees("Paused.*new disk.*Runs at")
            self.assertTrue(node.get("/api/v1/jobs/a").json["enabled"])
            self.go("jobs")
            page.sees(r"(?s)a is paused until somebody resumes: new disk.*Paused\s+1\s+Disabled\s+1")
            for choice, name in (("paused", "a"), ("disabled", "c")):
                self.go(f"jobs?state={choice}")
                page.sees(rf"Actions\s+{name}\s+{choice}")
                page.rows(1)
            self.go("")
            page.sees("1 job runs as planned. 1 is paused. 1 is disabled.")
            self.go("jobs/a")
            page.sees("History")
            page.press("More")
            page.press("Disable")
            page.press("Enable")
            page.sees("a is enabled, but still paused")
            page.press("Resume")
            page.sees("The pause of a has ended")
            wait_for(lambda: "Paused" not in page.text(), "the end of the pause")
            node.post("/api/v1/pauses", {"jobs": ["a", "b"]})
            page.sees("Paused.*Runs at")
            page.press("Resume")
            page.sees("a has left the pause")
            self.assertEqual([pause["jobs"] for pause in node.get("/api/v1/pauses").json["pauses"] if pause["state"] == "active"], [["b"]])
            wait_for(lambda: "Paused" not in page.text(), "the end of the pause")
            node.post("/api/v1/pauses", {})
            page.sees("Paused.*Runs at")
            page.press("Resume")
            page.sees("a shares its pause with other jobs")
            page.press("Resume them")
            page.sees("The pause of all jobs has ended")

    def test_a_run_that_hangs(self):
        with Node("storage: {executions_per_job: 1000}\n") as node:
            node.create(name="hangs", schedule="@manually", command="exec sleep 600", warn_after="1s")
            run = node.trigger("hangs")["id"]
            for _ in range(101):  # more than the view loads
                node.trigger("hangs")
            page = self.agree(node, "hangs", "slow")
            page.sees(r"(?s)Running for .*100 runs skipped since .*: the previous run was still running")
            page.sees(r"Skipped: \d+ of the last \d+ runs")
            page.press("Cancel run")
            page.press("Cancel the run")
            self.assertEqual(node.ended(run)["status"], "cancelled")
            wait_for(lambda: "Running for" not in page.text(), "the end of the run")

    def test_dependent_jobs(self):
        with Node() as node:
            node.create(name="load", schedule="@manually", command="true")
            node.create(name="report", depends_on=["load"], command="true")
            page = self.show(node, "jobs")
            page.press("2 steps of load")
            page.sees(r"(?s)load.*only when triggered.*report.*after load")
            page.press("report")
            page.sees(r"(?s)Runs after load\..*Next run\s+After load\.")
            self.assertNotRegex(page.text(), "triggered|No run is scheduled|@manually")
            page.press("Edit")
            page.sees(r"When it runs\s+After load\.")

    def test_blocked_jobs(self):
        with Node() as node:
            node.create(name="transform", schedule="@manually", command=r"printf '\033[31mno table\033[0m\n'; exit 3")
            node.create(name="load", depends_on=["transform"], command="true")
            node.create(name="publish", depends_on=["load"], command="true")
            node.create(name="other", schedule="@manually", command="true")
            node.ended(node.trigger("transform")["id"])
            page = self.agree(node, "transform", "failing")
            self.go("")
            page.sees("1 problem needs attention\n+3 jobs need attention: 1 is failing, 2 are blocked. 1 other job is healthy")
            page.sees(r"(?s)transform no table\n.*Skipped because of it: load, publish")
            self.assertEqual(page.script("return document.querySelectorAll('.trouble').length"), 1)
            self.go("jobs?state=attention")
            page.sees(r"(?s)Need attention\s+3.*1 pipeline.*transform 3 steps\s+failing\s+the process exited with code 3.*no table")
            page.press("3 steps of transform")
            page.sees(r"(?s)load\s+blocked.*publish\s+blocked")
            page.press("load")
            page.sees(r"(?s)Blocked.*See transform")
            page.press("skipped: its parent transform failed")
            page.sees(r"(?s)Skipped because of\s+transform.*Its round\s+See the graph\s+transform\s+failed.*load\s+skipped.*publish\s+skipped")
            page.press("transform", "dd a")
            page.sees("transform failed: exit code 3")

    def test_trying_again_after_a_later_success(self):
        with Node() as node:
            mended = node.work / "mended"
            node.create(name="export", schedule="@manually", params={"region": "eu"}, command=f"[ $CHRONOS_PARAM_REGION = eu -o -e {mended} ]")
            for region in ("us", "eu"):
                node.ended(node.post("/api/v1/jobs/export/trigger", {"params": {"region": region}}).json["id"])
            mended.touch()
            page = self.show(node, "jobs/export")
            page.press("Retry: " + node.get("/api/v1/problems").json["problems"][0]["subject"])
            page.sees("this older work may overwrite that result")  # only a warning, because that success had other values
            self.assertTrue(page.until("return document.querySelector('.plan').innerText.includes('region=us') && !document.querySelector('dialog [type=submit]').disabled"))
            page.press("Run this plan")
            page.sees(r"OK\.")

    def test_a_retry_that_needs_force(self):
        with Node() as node:
            mended = node.work / "mended"
            node.create(name="build", schedule="@manually", command="true", calls={"dependents": True})
            node.create(name="deploy", depends_on=["build"], command=f"test -e {mended}")
            node.post("/api/v1/jobs/build/calls", {"key": "main"})
            [problem] = wait_for(lambda: node.get("/api/v1/problems").json["problems"], "the failure")
            mended.touch()
            node.post("/api/v1/jobs/build/calls", {"key": "main"})
            wait_for(lambda: node.executions("deploy", status="success"), "the newer deployment")
            page = self.show(node, "jobs/deploy")
            page.press("Retry: " + problem["subject"])
            page.sees("It cannot be retried")
            page.press("Run it anyway")
            self.assertTrue(page.until("return !document.querySelector('dialog [type=submit]').disabled"))
            page.press("Run this plan")
            page.sees(r"OK\.")

    def test_a_node_that_fails(self):
        with QuickCluster() as cluster:
            node, bad = cluster.leader(), cluster.followers()[0].name
            node.create(name="fleet", schedule="@manually", placement="all", command=f"[ $CHRONOS_NODE_ID != {bad} ]")
            for run in node.trigger("fleet")["executions"]:
                node.ended(run)
            page = self.agree(node, "fleet", "failing")
            page.sees(f"(?s)Failing. Runs only.*Problems.*failed on {bad}")

    def test_a_join(self):
        with Node() as node:
            for name in ("a", "b"):
                node.create(name=name, schedule="@manually", command="true")
            node.create(name="both", depends_on=["a", "b"], command="true")
            page = self.show(node, "jobs/both")
            page.sees("Runs after a and b")
            node.trigger("a")
            page.sees(r"Waits for b\. It has a of .* \(succeeded\)")
            node.trigger("b")
            page.sees("after another job")
            wait_for(lambda: "Waits for b" not in page.text(), "the join to be empty")

    def test_a_lock_without_a_capacity(self):
        with Node() as node:
            runs = {}
            for name in ("first", "second", "third"):
                node.create(name=name, schedule="@manually", command="exec sleep 600", locks=["warehouse"])
                runs[name] = node.trigger(name)["id"]
            page = self.show(node, "settings/locks")
            page.sees(r"warehouse\s+1 run\s+first\s+second, third")
            page.press("third")
            page.sees("third waits for the lock warehouse, held by first")
            node.post(f"/api/v1/executions/{runs['first']}/cancel")
            page.sees("third waits for the lock warehouse, held by second")
            page.press("second")
            page.sees("second has run for")

    def test_a_notifier_that_cannot_deliver(self):
        with Node() as node, Receiver(lambda path, nth: (404, {}, b"no such channel")) as chat:
            def state():
                return node.get("/api/v1/notifiers/ops").json["health"]["state"]
            node.put("/api/v1/notifiers/ops", {"webhook": chat.url, "group_wait": "0s"})
            node.create(name="a", schedule="@manually", command="exit 1")
            node.trigger("a")
            wait_for(lambda: state() == "failing", "a message that fails")  # no event tells the page
            page = self.show(node)
            page.sees(r"(?s)2 problems need attention.*notifier ops \S")
            page.press("See the messages of notifier ops")
            page.sees(r"(?s)ops\s+failing.*Newest messages")
            page.press("Notifiers")
            page.sees(r"ops\s+failing")
            node.put("/api/v1/notifiers/ops", {"command": "true", "group_wait": "0s"})
            wait_for(lambda: state() == "ok", "the message that is owed")
            self.show(node, "settings/notifiers")
            page.sees(r"ops\s+ok")

    def test_a_notifier_is_untested_and_then_fails_at_once(self):
        with Node() as node, Receiver(lambda path, nth: (503, {}, b"")) as chat:
            node.put("/api/v1/notifiers/ops", {"webhook": chat.url})
            page = self.show(node, "settings/notifiers")
            page.sees(r"ops\s+untested")
            page.press("Send a test message to ops")
            page.sees(r"ops\s+failing\s+its last delivery failed.*503")
            page.press("ops")
            page.sees(r"(?s)ops\s+failing.*Newest messages")


if __name__ == "__main__":
    unittest.main(verbosity=2)
