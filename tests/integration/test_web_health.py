# ctest: once release timeout=600
"""What the web page says about the state of jobs: each view tells the same, and nothing is green while work is missing."""
import unittest

from harness import Node, wait_for
from web_page import PageCase


class Health(PageCase):
    def go(self, view):
        self.browser.script("location.hash = arguments[0]", f"#/{view}")

    def test_paused_and_disabled(self):
        with Node() as node:
            for name in ("a", "b", "c"):
                node.create(name=name, schedule="@yearly", command="true", enabled=name != "c")
            page = self.show(node, "jobs/a")
            page.press("Pause")
            page.press("until somebody resumes")
            page.write("Reason", "new disk")
            page.press("Pause it")
            page.sees("It is paused without an end: new disk")
            self.assertTrue(node.get("/api/v1/jobs/a").json["enabled"])
            self.go("jobs")
            page.sees(r"(?s)a is paused without an end: new disk.*\ta\s+paused\s.*\tc\s.*disabled")
            self.go("jobs/a")
            page.sees("Every time it was due")
            page.press("Resume")
            page.sees("The pause of a has ended")
            node.post("/api/v1/pauses", {"jobs": ["a", "b"]})
            page.sees("It is paused without an end")
            page.press("Resume")
            page.sees("a shares its pause with other jobs")
            page.press("Resume them")
            page.sees("The pause of a, b has ended")
            self.assertEqual([pause["state"] for pause in node.get("/api/v1/pauses").json["pauses"]], ["ended", "ended"])

    def test_a_run_that_hangs(self):
        with Node() as node:
            node.create(name="hangs", schedule="@manually", command="exec sleep 600")
            run = node.trigger("hangs")["id"]
            for _ in range(101):  # more than the view loads
                node.trigger("hangs")
            page = self.show(node, "jobs/hangs")
            page.sees(r"(?s)Running for .*100 runs skipped since .*: the previous run was still running")
            page.press("Cancel")
            self.assertEqual(node.ended(run)["status"], "cancelled")
            wait_for(lambda: "Running for" not in page.text(), "the end of the run")

    def test_dependent_jobs(self):
        with Node() as node:
            node.create(name="load", schedule="@manually", command="true")
            node.create(name="report", depends_on=["load"], command="true")
            page = self.show(node, "jobs")
            page.sees(r"(?s)load.*only when triggered.*report.*after load")
            page.press("report")
            page.sees(r"(?s)Runs after load\..*Next run\s+After load\.")
            self.assertNotRegex(page.text(), "triggered|No run is scheduled|@manually")
            page.press("Edit")
            page.sees(r"When it runs\s+After load\.")


if __name__ == "__main__":
    unittest.main(verbosity=2)
