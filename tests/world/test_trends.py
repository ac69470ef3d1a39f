# ctest: tier=main
"""The trends of a job in the API and in chronosctl. A ping job lives through ten days under a clock that jumps."""
import json
import unittest
from datetime import date

from support.world import CtlCase, StageCase

from support.ctl import NOT_FOUND
from support.harness import rfc3339
from support.laws.clock import DAY_S, MONDAY, TUESDAY, at

JOBS = "/api/v1/jobs"
MINUTES = [10] * 6 + [30] * 4


class TrendsTest(CtlCase):
    first_s = at(MONDAY, 1)

    def setUp(self):
        super().setUp()
        node = self.node
        url = node.create(name="old-name", ping={"every": "30d"}, timeout="2h")["ping_url"]
        for number, minutes in enumerate(MINUTES):
            node.clock.set(self.first_s + number * DAY_S + 600)
            if number == 6:
                self.assertEqual(node.patch(f"{JOBS}/old-name", {"name": "backup"}).status, 200)
            node.post(f"{url}/start")
            node.clock.set(self.first_s + number * DAY_S + 630 + minutes * 60)
            node.post(url, "x" * 2048)
        node.post(f"{url}/fail")
        node.clock.set(self.first_s + len(MINUTES) * DAY_S)

    def day(self, number):
        return rfc3339(self.first_s + number * DAY_S)[:10]

    def trends(self, query="", job="backup"):
        answer = self.node.get(f"{JOBS}/{job}/trends{query}")
        self.assertEqual(answer.status, 200, answer)
        return answer.json

    def test_days_edits_and_the_change(self):
        trends = self.trends()
        self.assertEqual([(day["day"], day["duration_ms"]["median"] // 60000) for day in trends["days"]],
                         [(self.day(number), minutes) for number, minutes in enumerate(MINUTES)])
        last = trends["days"][-1]
        self.assertEqual((last["runs"], last["results"], last["output_bytes"]), (2, {"success": 1, "failed": 1}, {"median": 2048}))
        self.assertNotIn("cpu_ms", last)
        self.assertEqual([(edit["at"][:10], edit["version"]) for edit in trends["edits"]], [(self.day(6), 2)])
        self.assertEqual((trends["change"]["since"], trends["change"]["from_ms"] // 60000), (self.day(6), 10))

    def test_the_range_of_days(self):
        part = self.trends(f"?since={self.day(1)}&until={self.day(2)}T00:00:00Z")
        self.assertEqual(([day["day"] for day in part["days"]], part["edits"], part["change"]), ([self.day(1), self.day(2)], [], None))
        everything = self.trends("?since=1900-01-01&until=9999-01-01")
        self.assertEqual((date.fromisoformat(everything["until"]) - date.fromisoformat(everything["since"])).days, 399)
        self.assertEqual(self.trends("?since=9999-01-01")["days"], [])
        for query in ("since=soon", "until=2027-02-30", "since=2027-01-02&until=2027-01-01", "days=3", "since=" + "1" * 200):
            self.problem(self.node.get(f"{JOBS}/backup/trends?{query}"), 400, "MALFORMED")
        self.problem(self.node.get(f"{JOBS}/old-name/trends"), 404, "NOT_FOUND")

    def test_chronosctl(self):
        lines = self.out("job", "trends", "backup", "--since", "90d").splitlines()
        self.assertEqual([line.split()[0] for line in lines[1:-2]], [self.day(number) for number in range(10)])
        self.assertEqual((lines[1].count("█"), lines[10].count("█") // 15), (5, 1))
        self.assertIn("edited (version 2)", lines[7])
        self.assertIn("1 failed", lines[10])
        self.assertRegex(lines[1], r" 2(\.0)? kB")
        self.assertRegex(lines[-1], rf"^Slower since {self.day(6)}: 30m\w*, before 10m\w*\. The job was edited then \(version 2\)")
        self.assertIn("Too few days", self.out("job", "trends", "backup", "--since", self.day(8)))
        self.assertIn("No runs", self.out("job", "trends", "backup", "--until", self.day(-1)))
        self.assertEqual(json.loads(self.out("job", "trends", "backup", "-o", "json"))["days"], self.trends()["days"])
        self.err("job", "trends", "nothing", code=NOT_FOUND)

    def test_a_new_job_of_the_same_name_has_no_days(self):
        self.node.create(name="short", schedule="@manually", command="echo hello")
        self.node.ended(self.node.trigger("short")["id"])
        day, = self.trends(job="short")["days"]
        self.assertEqual((day["results"], day["output_bytes"]), ({"success": 1}, {"median": 6}))
        self.node.delete(f"{JOBS}/short")
        self.node.create(name="short", schedule="@manually", command="true")
        self.assertEqual(self.trends(job="short")["days"], [])


class BackfillAndRestore(StageCase):
    def days(self):
        return [(day["day"], day["results"], "late_ms" in day) for day in self.stage.get("/jobs/backup/trends")["days"]]

    def test_a_backfill_counts_today_and_a_restore_brings_the_days_back(self):
        monday, tuesday = rfc3339(MONDAY)[:10], rfc3339(TUESDAY)[:10]
        self.job("backup", schedule="0 2 * * *")
        self.go_to(at(MONDAY, 2))
        self.go_to(at(TUESDAY, 1))
        self.then("POST", "/jobs/backup/backfill", {"from": rfc3339(MONDAY - 2 * DAY_S), "to": rfc3339(MONDAY)})
        self.assertEqual(self.days(), [(monday, {"success": 1}, True), (tuesday, {"success": 2}, False)])

        self.api("PATCH", "/jobs/backup", {"timeout": "2h"})
        saved, snapshot = self.stage.get("/jobs/backup/trends"), self.stage.snapshot()
        self.trigger("backup")
        self.stage.restore(snapshot)
        self.assertEqual((self.stage.get("/jobs/backup/trends"), len(saved["edits"])), (saved, 1))
        self.fail_once("backup")
        self.assertEqual(self.days()[1], (tuesday, {"success": 2, "failed": 1}, False))


if __name__ == "__main__":
    unittest.main()
