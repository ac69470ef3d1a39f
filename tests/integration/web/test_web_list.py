# ctest: tier=ci once release
"""The list of jobs: its order, its rows, and that the other views count the same and repeat nothing."""
import unittest

from support.agents import LISTENS
from support.fleet import Fleet
from support.harness import Node, TestCase, wait_for
from support.members import QuickCluster
from support.web_page import Guarded, PageCase

LONG_NAME = "warehouse-export-monthly-summary"
CUT = "return [...document.querySelectorAll('.jobs tbody :is(th, td)')].filter((one) => one.scrollWidth > one.clientWidth + 8).map((one) => one.innerText)"


def fail(node, name, **more):
    node.create(name=name, schedule="@yearly", command="echo begin; echo lluf ksid | rev; exit 3", **more)
    node.ended(node.trigger(name)["id"])


class Order(TestCase):
    def test_each_job_is_on_one_page(self):
        with Guarded() as node:
            node.headers = {"Authorization": f"Bearer {node.token}"}
            for name in "fedcba":
                node.create(name=name, schedule="@manually", command="false", tags={"team": "x" if name in "bcef" else "y"})
            for name in "ccde":
                node.ended(node.trigger(name)["id"])

            def check(expected, **query):
                for limit in range(1, 8):
                    names, cursor = "", ""
                    filters = "".join(f"&{key}={value}" for key, value in query.items())
                    while cursor is not None:
                        page = node.get(f"/api/v1/jobs?sort=attention&limit={limit}{filters}{cursor and '&cursor=' + cursor}").json
                        self.assertLessEqual(len(page["jobs"]), limit)
                        names += "".join(job["name"] for job in page["jobs"])
                        cursor = page["next_cursor"]
                    self.assertEqual(names, expected, (limit, query))

            check("cedabf")
            check("cedabf", fields="name")
            check("da", tag="team%3Dy", overview="true")
            check("abf", health="ok")
            check("d", name="d")
            cursor = node.get("/api/v1/jobs?limit=1").json["next_cursor"]
            self.assertEqual(node.get(f"/api/v1/jobs?sort=attention&cursor={cursor}").status, 400)

            token = node.post("/api/v1/tokens", {"name": "x", "role": "viewer", "tags": {"team": "x"}}).json["token"]
            node.headers = {"Authorization": f"Bearer {token}"}
            check("cebf")

    def test_the_last_line_of_a_run_on_all_hosts(self):
        with Node(LISTENS) as node, Fleet(node) as fleet:
            fleet.add("web-1")
            fail(node, "a", placement={"hosts": ["*"], "all": True})
            self.assertEqual(node.get("/api/v1/jobs?overview=true").json["jobs"][0]["attention"]["last_error"], "disk full")


class List(PageCase):
    def test_a_failure(self):
        with Node() as node:
            for name in "abc":
                node.create(name=name, schedule="5,35 8-18 * 1 1-5", timezone="America/New_York", command="true", enabled=False)
            fail(node, LONG_NAME, tags={"team": "data-platform", "environment": "production"})
            page = self.show(node, "jobs?rows=2")
            page.sees(rf"(?s)Need attention\s*1 job.*{LONG_NAME}.*failing.*disk full.*Other jobs.*\na\s")
            for width in (390, 800, 1366):
                page.look(width)
                self.assertEqual(page.script(CUT), [], width)

            page.press(LONG_NAME)
            page.sees("(?s)disk full.*History")
            self.assertEqual([page.text().count(text) for text in ("code 3", "disk full", "Newest run")], [1, 1, 0], page.text())

            page.press("Overview", "nav a")
            page.press("1 job needs attention")
            page.press_moving(f"Run {LONG_NAME}")
            page.press("Run it")
            page.sees("failed 2 times")
            page.press(f"Edit {LONG_NAME}")
            page.sees("What runs")

    def test_a_link_that_is_followed_while_the_list_appears(self):
        """The observer runs after the list is drawn, and before its effects."""
        follow = """new MutationObserver((_, observer) => {
                        if (!document.querySelector("main").childElementCount || document.querySelector("main").innerText.includes("no such page")) return;
                        observer.disconnect();
                        location.hash = "#/jobs/backup";
                    }).observe(document.querySelector("main"), {childList: true, subtree: true});
                    location.hash = arguments[0]"""
        with Node() as node:
            node.create(name="backup", schedule="@manually", command="true")
            for view in "jobs", "runs":
                page = self.show(node, "nowhere")
                page.sees("no such page")
                page.script(follow, f"#/{view}")
                page.sees("(?s)No run yet.*History")
                self.assertEqual(page.script("return location.hash"), "#/jobs/backup")

    def test_a_warning_about_three_nodes(self):
        with QuickCluster(extra="  lease_timeout: 1h") as cluster:
            node = cluster.leader()
            node.create(name="backup", schedule="0 0 29 2 *", command="/no/such")

            def has_all_warnings():
                cluster.step(4)
                node.post("/api/v1/jobs:check", {"name": "a", "schedule": "@daily", "command": "true"})  # it ends after the automatic checks
                return len(node.get("/api/v1/attention").json.get("early_warnings", [])) == 3

            wait_for(has_all_warnings, "three warnings")
            page = self.show(node)
            page.sees(r"on chronos-\d: .*Also on chronos-\d, chronos-\d")
            self.assertEqual(page.text().count("backup cannot start"), 1)


if __name__ == "__main__":
    unittest.main(verbosity=2)
