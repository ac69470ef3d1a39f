# ctest: tier=main
"""The grid of a job, and the recent rounds of a pipeline, go by due time."""
import json
import unittest

from support.world import CtlCase

from support.harness import instant, rfc3339, wait_for
from support.laws.clock import MONDAY

DAY_S = 86400
ROOT_TOKEN = f"chr_{1:064x}"


def night(day: int) -> float:
    return MONDAY + day * DAY_S + 2 * 3600


class Grid(CtlCase):
    def get(self, path):
        answer = self.node.get(f"/api/v1/{path}")
        self.assertEqual(answer.status, 200, answer)
        return answer.json

    def fails(self, *names):
        (self.node.work / "failing").write_text("".join(f"{name}\n" for name in names))

    def create(self, name, **fields):
        """A job that fails for the customers of fails()."""
        self.node.create(name=name, **{"command": f'echo "billed"; ! grep -qsx -- "${{CHRONOS_PARAM_CUSTOMER:-}}" {self.node.work}/failing', **fields})

    def create_list(self, **fields):
        command = f'(echo "list<<END"; cat {self.node.work}/list; echo END) >>"$CHRONOS_OUTPUTS"'
        self.create("list", schedule="0 2 * * *", outputs=["list"], command=command)
        self.create("bill", depends_on=["list"], params=["customer"], each="${output:list.list}", **fields)

    def settle(self):
        self.node.clock.step(5)
        wait_for(lambda: not self.node.executions(status="running,pending"), "the end of the runs")

    def run_night(self, day, customers=None):
        if customers is not None:
            (self.node.work / "list").write_text("".join(f"{name}\n" for name in customers))
        self.node.clock.set(night(day) - 2)
        self.settle()

    def backfill(self, job, first, last, **more):
        answer = self.node.post(f"/api/v1/jobs/{job}/backfill", {"from": rfc3339(night(first)), "to": rfc3339(night(last) + 1), **more})
        self.assertEqual(answer.status, 202, answer)
        wait_for(lambda: self.settle() or not self.get(f"jobs/{job}/backfills")["backfills"], "the end of the backfill")

    def days(self, columns):
        """The day of each column, the oldest first."""
        return [round((instant(column["scheduled_time"]) - night(0)) / DAY_S) for column in reversed(columns)]

    def picture(self, job, query=""):
        """Each row with a letter for each column, the oldest first: its status, k for skipped, m for missed, or a dash."""
        grid = self.get(f"jobs/{job}/grid?{query}")
        lines = []
        for row in grid["rows"]:
            letters = ["m" if "missed" in column else "-" for column in grid["columns"]]
            for cell in row["cells"]:
                letters[cell["column"]] = "k" if cell["status"] == "skipped" else cell["status"][0]
            lines.append(f"{row['name'].removeprefix('customer=')} {''.join(reversed(letters))}")
        return lines

    def test_missed_and_backfilled_nights_of_sets(self):
        each = [{"customer": name} for name in ("shop-10", "shop-9", "wonka")]
        self.create("sync", schedule="0 2 * * *", params=["customer"], each=each, missed_run_policy="ignore")
        self.create("report", depends_on=["sync"], command="true")
        self.run_night(0)
        self.fails("wonka")
        self.run_night(4)
        self.assertEqual(self.picture("sync"), ["wonka smmkf", "shop-9 smmks", "shop-10 smmks"])

        self.fails()
        self.backfill("sync", 2, 3)
        self.backfill("sync", 1, 1, params={"customer": "shop-9"})
        self.assertEqual(self.picture("sync"), ["wonka smssf", "shop-9 sssss", "shop-10 smsss"])
        self.assertEqual(self.picture("sync", "columns=2&rows=1"), ["wonka sf"])
        recent = self.get("pipelines/sync")["recent"]
        self.assertEqual((self.days([due["round"] for due in recent]), recent[0]["counts"]), ([0, 1, 2, 3, 4], {"failed": 1, "success": 2}))

        self.backfill("sync", 4, 4, params={"customer": "wonka"})
        self.assertEqual(self.get("pipelines/sync")["recent"][0]["counts"], {"success": 3})
        self.assertEqual(self.get("jobs/sync/grid")["failed"], 0)

    def test_a_long_backfill_hides_no_newer_night(self):
        self.create("dump", schedule="0 2 * * *")
        self.create("load", depends_on=["dump"])
        self.run_night(0)
        self.backfill("dump", -12, -1, include_done=True)

        grid = self.get("jobs/dump/grid?steps=true&columns=3")
        self.assertEqual((self.days(grid["columns"]), grid["has_older"]), ([-2, -1, 0], True))
        self.assertEqual([step["job_name"] for step in grid["columns"][0]["round"]["steps"]], ["dump", "load"])
        self.assertEqual(self.days([due["round"] for due in self.get("pipelines/dump")["recent"]]), list(range(-9, 1)))

    def test_a_day_that_a_calendar_excludes_is_not_missed(self):
        self.node.put("/api/v1/calendars/holidays", {"days": [rfc3339(night(2))[:10]]})
        self.create("dump", schedule="0 2 * * *", exclude=["holidays"], missed_run_policy="ignore")
        self.run_night(0)
        self.run_night(4)
        self.assertEqual(self.days(self.get("jobs/dump/grid")["columns"]), [0, 1, 3, 4])

    def test_a_removed_item_comes_last_and_does_not_count(self):
        self.create_list()
        self.fails("globex")
        self.run_night(0, ["acme", "globex", "wonka"])
        self.fails("wonka")
        self.run_night(1, ["acme", "wonka"])

        grid = self.get("jobs/bill/grid")
        self.assertEqual(self.picture("bill"), ["wonka sf", "acme ss", "globex f-"])
        self.assertEqual([grid[key] for key in ("total", "current", "failed", "parameter")], [3, 2, 1, "customer"])

        self.assertEqual(self.picture("bill", "q=GLO"), ["globex f-"])
        self.assertEqual(self.picture("bill", "q=customer=acme"), ["acme ss"])
        self.assertEqual(self.picture("bill", f"rows=1&round={grid['rows'][2]['cells'][0]['id']}"), ["wonka sf", "globex f-"])
        for query in "rows=1001", "columns=0", "round=x":
            self.assertEqual(self.node.get(f"/api/v1/jobs/bill/grid?{query}").status, 400, query)

    def test_a_failed_new_item_stays_first(self):
        self.create_list(only_new=True)
        self.fails("b")
        self.run_night(0, ["a", "b"])
        self.run_night(1, ["a", "b", "c"])

        grid = self.get("jobs/bill/grid")
        self.assertEqual(self.picture("bill"), ["b f-", "c -s", "a s-"])
        self.assertEqual([grid[key] for key in ("only_new", "current", "failed")], [True, 3, 1])

    def test_a_scoped_token_sees_no_private_value(self):
        self.node.require_token(ROOT_TOKEN)
        self.create_list()
        self.create("mail", depends_on=["bill"], command="echo sent", tags={"team": "a"})
        self.run_night(0, ["acme", "wonka"])
        self.assertIn(b'"params":{"customer":"acme"}', self.node.get("/api/v1/search?q=billed").body)

        token = self.node.post("/api/v1/tokens", {"name": "tom", "role": "viewer", "tags": {"team": "a"}}).json["token"]
        self.node.headers = {"Authorization": f"Bearer {token}"}
        self.assertEqual((self.picture("mail"), self.picture("mail", "q=acme")), (["item 1 s", "item 2 s"], []))
        self.assertEqual(self.node.get("/api/v1/jobs/bill/grid").status, 404)

        matches = self.node.get("/api/v1/search?q=sent").body.decode()
        self.assertIn('"job_name":"mail"', matches)
        self.assertNotRegex(matches + json.dumps(self.get("jobs/mail/grid")), 'acme|wonka|"bill"|"list"')


if __name__ == "__main__":
    unittest.main(verbosity=2)
