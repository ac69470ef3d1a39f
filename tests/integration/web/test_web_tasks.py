# ctest: tier=long part=release once release timeout=600
"""Everyday tasks on the web page: order and group jobs, clone one, give it a notifier, and use a second tab."""
import unittest

from support.findings import of_kind
from support.harness import Node, Receiver, wait_for
from support.web_page import Guarded, PageCase


class Tasks(PageCase):
    def lists(self, *names):
        shown = "return [...document.querySelectorAll('tbody th')].map((one) => one.firstChild.textContent).join()"
        self.assertTrue(self.browser.until(f"{shown} === arguments[0]", ",".join(names)), self.browser.script(shown))

    def test_order_and_groups(self):
        with Node() as node:
            node.create(name="a", schedule="@manually", command="sleep 0.5", tags={"team": "web"})
            node.create(name="b", schedule="0 0 1 1 *", command="exit 1", tags={"team": "data"})
            node.create(name="c", schedule="@every 1h", command="true", tags={"team": "web"})
            node.create(name="d", depends_on=["c"], command="true")
            for name in "ab":
                node.ended(node.trigger(name)["id"])
            page = self.show(node, "jobs")
            page.press("2 steps of c")
            page.sees(r"(?s)at 00:00, on day 1 .*every 1h.*after c.*only when triggered")
            page.press("Status")
            self.lists(*"bacd")
            page.press("Recent runs")
            self.lists(*"bacd")
            page.press("Usually")
            self.lists(*"abcd")
            page.choose("Group by", "tag team")
            self.lists("team=data", "b", "team=web", "a", "c", "without team", "d")
            page.sees("1 job, 1 needs attention")
            page.press("Choose the group team=web", "input")
            page.press("Disable")
            page.sees("2 jobs are disabled")
            page.choose("Group by", "nothing")
            page.press("team=web")
            page.sees(r"(?s)2 of 4 jobs.*All\s+2\s+Need attention\s+0.*Disabled\s+2")
            page.press("c")
            page.sees("Starts d")
            page.press("More")
            page.press("Delete")
            page.sees("c cannot be deleted.*: d")
            page.keys("Escape")
            page.script("history.back()")
            self.lists("a", "c")

    def test_more_jobs_than_one_answer(self):
        with Node() as node:
            for i in range(1001):
                node.create(name=f"job-{i:04}", schedule="@manually" if i < 1000 else "@yearly", command="true")
            page = self.show(node, "jobs?rows=1&sort=next_run")
            self.lists("job-1000")
            page = self.show(node, "jobs?rows=1&sort=next_run&q=job")
            self.lists("job-1000")
            page.choose("Sort by", "usual duration")
            page.sees("Only the first 1,000 jobs are sorted here")

    def test_a_clone_with_rules(self):
        with Node() as node:
            node.create(name="backup", schedule="0 2 1 1 *", command="echo done", tags={"team": "data"}, description="Runbook: https://wiki.example/backup.")
            page = self.show(node, "jobs/backup")
            page.sees("Runbook")
            self.assertEqual(page.script("return document.querySelector('.lead a').href"), "https://wiki.example/backup")
            page.press("More")
            page.press("Clone")
            page.press("Deadline and expectations")
            page.write("Deadline", "06:00")
            page.write("Output must contain", "rows copied")
            page.press("Save")
            page.sees(r"(?s)Deadline\s+06:00.*Output must contain\s+rows copied")
            old, new = (node.get(f"/api/v1/jobs/{name}").json for name in ("backup", "backup-copy"))
            same = ("schedule", "config", "tags", "description")
            self.assertEqual([new[name] for name in same], [old[name] for name in same])
            self.assertNotIn("expect", old)
            page.press("Run now")
            page.sees("failed: .*rows copied")

    def test_a_deadline_in_the_overview(self):
        with Node() as node:
            node.create(name="load", schedule="@manually", command="exec sleep 600", deadline="1s")
            node.trigger("load")
            wait_for(lambda: any("missed" in one["text"] for one in of_kind(node, "problem")), "the deadline to pass")
            page = self.show(node)
            page.sees(r"(?s)1 problem needs attention.*load missed its deadline")
            page.press("See the job of " + node.get("/api/v1/problems").json["problems"][0]["subject"])
            page.sees("Running for .* Missed the deadline of")

    def test_an_unusual_run(self):
        with Node() as node:
            empty = node.work / "empty"
            node.create(name="dump", schedule="@manually", command=f"[ -e {empty} ] || seq 8000")
            for _ in range(15):
                node.ended(node.trigger("dump")["id"])
            empty.touch()
            node.ended(node.trigger("dump")["id"])
            page = self.show(node)
            page.sees(r"(?s)No problems.*Notes.*dump had an unusual run: printed nothing, usually 39 kB")
            self.show(node, "jobs/dump").sees(r"(?s)Its newest run printed nothing.*printed nothing, usually 39 kB.*15 runs succeeded")
            self.show(node, "jobs").sees(r"unusual\s+printed nothing")

    def test_a_success_with_a_warning(self):
        with Node() as node:
            node.create(name="deploy", schedule="@manually", command="npm-of-nvm run build || true")
            node.ended(node.trigger("deploy")["id"])
            self.show(node).sees(r"(?s)1 job has a warning.*deploy succeeded with a warning: the shell did not find a command")
            self.show(node, "jobs").sees(r"warning\s+the shell did not find a command")
            self.show(node, "jobs/deploy").press("Accept as harmless")
            self.browser.press("Accept it")
            wait_for(lambda: "run_warnings" not in node.get("/api/v1/attention").json, "the acceptance")
            self.assertRegex(node.get("/api/v1/jobs/deploy").json["accepted_warnings"][0], "^missing_command-")

    def test_a_notifier_from_the_editor(self):
        with Node() as node, Receiver(lambda path, nth: (403 if nth == 1 else 200, {}, b"")) as chat:
            node.create(name="a", schedule="@manually", command="true")
            page = self.show(node, "jobs/a/edit")
            page.write("Description", "kept")
            page.press("New notifier")
            page.write("Notifier's name", "ops")
            page.write("URL of the incoming webhook", chat.url)
            page.press("Save and test")
            page.sees("Test message not sent to ops: .*403")
            self.assertEqual(node.get("/api/v1/notifiers/ops").json["tags"], {"notify": "ops"})
            stored = node.get("/api/v1/jobs/a").json
            self.assertEqual(stored["notify"], ["ops"])
            self.assertNotEqual(stored.get("description"), "kept")
            page.press("Test ops")
            page.sees("Test message sent to ops: the server answered 200")
            page.press("Save")
            page.sees("a is saved")
            self.assertEqual(node.get("/api/v1/jobs/a").json["description"], "kept")

    def test_a_pause_for_an_hour(self):
        with Node() as node:
            node.create(name="broken", schedule="@manually", command="false", retry_policy={"max_attempts": 1})
            node.ended(node.trigger("broken")["id"])
            page = self.show(node, "settings")
            page.press("New pause")
            page.write("Until", "in 1 hour")
            page.press("Continue")
            page.press("Pause them")
            page.sees("The pause of all jobs has begun")
            self.assertIsNotNone(node.get("/api/v1/pauses").json["pauses"][0]["until"])
            self.show(node).sees(r"(?s)1 problem needs attention.*broken .*The job is paused")

    def test_a_second_tab(self):
        with Guarded() as node:
            page = self.show(node, "jobs")
            page.write("Token", node.token)
            page.press("Sign in")
            page.sees("ana, administrator")
            first = page.ask("GET", "/window")
            page.ask("POST", "/window", {"handle": page.ask("POST", "/window/new", {"type": "tab"})["handle"]})
            self.show(node, "jobs").sees("ana, administrator")
            page.press("Sign out")
            page.sees("Sign in to Chronos")
            page.ask("DELETE", "/window")
            page.ask("POST", "/window", {"handle": first})
            page.sees("Sign in to Chronos")


if __name__ == "__main__":
    unittest.main(verbosity=2)
