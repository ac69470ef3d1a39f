# ctest: tier=main
# ctest: tier=long part=scale full -- -k too_many
# may skip: 11,000 jobs
"""GET /forecast and chronosctl forecast: filters, scopes, conflicts, counted jobs and limits. test_forecast_law.py compares it with real runs."""
import json
import os
import unittest

from support.world import START, Fleet

from support.harness import instant, rfc3339
from support.world_cases.forecast import DAY, HOUR, MINUTE, ROOT_TOKEN, ForecastCase

MONDAY = START - 35 * MINUTE


class Forecast(ForecastCase):
    def forecast(self, days=1, headers=None, **query):
        query = {"from": rfc3339(MONDAY), "until": rfc3339(MONDAY + days * DAY), **query}
        return self.done(self.node.get("/api/v1/forecast?" + "&".join(f"{key}={value}" for key, value in query.items()), headers=headers))

    def starts(self, **query):
        return [(run["name"], run["start"][11:16]) for run in self.forecast(**query)["runs"]]

    def collide(self):
        self.create({"report": 12, "backup": 8, "upload": 2},
                    report={"schedule": "25 3 * * *", "locks": ["db"], "tags": {"team": "sales"}},
                    backup={"schedule": "30 3 * * *", "locks": ["db"], "deadline": "03:46", "tags": {"team": "ops"}},
                    upload={"depends_on": ["backup"], "tags": {"team": "ops"}})

    def test_a_lock_collides_and_a_step_misses_the_deadline(self):
        self.collide()
        forecast = self.forecast(days=7)
        self.assertEqual([(run["name"], run["start"][11:16], run["end"][11:16], run["after"], run["waits_for_lock"], run["misses_deadline"]) for run in forecast["runs"][:3]],
                         [("report", "03:25", "03:37", None, None, False), ("backup", "03:37", "03:45", None, "db", False), ("upload", "03:45", "03:47", "backup", None, True)])
        self.assertEqual([(one["kind"], one["job_name"], one["at"][:16], one["count"], one["text"]) for one in forecast["conflicts"]],
                         [("deadline", "backup", "2035-01-01T03:46", 7, "would miss its deadline by about 1 min, after a wait for report"),
                          ("lock", "backup", "2035-01-01T03:30", 7, 'would wait about 7 min for the lock "db", behind report')])
        step = forecast["steps"][3]
        self.assertEqual((step["runs"], round(step["busy_ms"] / 60000), step["lock_waits"], step["missed_deadlines"]), (3, 22, 1, 1))
        self.assertEqual(self.starts(**{"from": rfc3339(MONDAY + 3 * HOUR + 40 * MINUTE)}), [("backup", "03:37"), ("upload", "03:45")])

        shown = self.out("forecast", "--for", "2d", environment={"CHRONOS_TOKEN": ROOT_TOKEN, "TZ": "Europe/Berlin"})
        self.assertRegex(shown, r"^6 runs expected from Mon 1 Jan 01:47 to Wed 3 Jan 01:47")
        self.assertRegex(shown, r"\nMon  1 Jan    · · · █!· ")
        self.assertRegex(shown, r"\nbackup +Mon 1 Jan 04:46 +2 +would miss its deadline")
        self.assertRegex(shown, r"\nTue 2 Jan 04:45 +upload +2m0s +its parent job's node, else node-1 +after backup, ends after a deadline\n")

    def test_a_scope_feels_other_jobs_but_never_sees_them(self):
        self.collide()
        headers = self.token(tags={"team": "ops"})
        forecast = self.forecast(headers=headers)
        self.assertEqual(self.starts(headers=headers), [("backup", "03:37"), ("upload", "03:45")])
        self.assertEqual(forecast["totals"]["runs"], 2)
        self.assertNotIn("report", str(forecast))
        for query in ("job=report", "pipeline=report", "team=sales", "host=db-1"):
            self.problem(self.node.get(f"/api/v1/forecast?{query}", headers=headers), 404, "NOT_FOUND")

    def test_filters(self):
        with Fleet(self.node) as fleet:
            fleet.add("db-1", "web-1", "web-2")
            self.done(self.node.put("/api/v1/teams/web", {"name_prefix": "web-"}))
            self.create(dump={"schedule": "0 2 * * *", "placement": {"hosts": ["db-1"]}, "tags": {"team": "data"}}, check={"depends_on": ["dump"]},
                        **{"web-logs": {"schedule": "0 4 * * *", "placement": {"hosts": ["web-*"], "all": True}}})
            for query, names in (({"host": "db-1"}, ["dump"]), ({"host": "web-2,db-*"}, ["dump", "web-logs"]), ({"team": "web"}, ["web-logs"]), ({"team": "data"}, ["dump"]),
                                 ({"pipeline": "check"}, ["check", "dump"]), ({"job": "check"}, ["check"]), ({"pipeline": "dump", "host": "web-1"}, [])):
                self.assertEqual([name for name, _ in self.starts(**query)], names, query)
            self.assertEqual([run["place"] for run in self.forecast()["runs"]], ["any node", "db-1", "each of web-*"])

    def test_frequent_jobs_are_counted_with_calendars_and_pauses(self):
        self.done(self.node.put("/api/v1/calendars/sundays", {"weekly": [{"days": "SUN", "from": "00:00", "to": "24:00"}]}))
        self.create({"slow": 12}, tick={"schedule": "* * * * * *", "exclude": ["sundays"], "start_at": rfc3339(MONDAY + DAY)},
                    slow={"schedule": "* 3 * * *"}, first={"schedule": "@every 10s", "start_at": rfc3339(MONDAY + DAY)}, second={"depends_on": ["first"]})
        self.done(self.node.post("/api/v1/pauses", {"jobs": ["tick"], "from": rfc3339(MONDAY + 2 * DAY), "until": rfc3339(MONDAY + 2 * DAY + 90)}))
        forecast = self.forecast(days=281)
        self.assertEqual({one["name"]: one["runs"] for one in forecast["frequent"]},
                         {"tick": 240 * DAY - 90, "first": 280 * 8640, "second": 280 * 8640, "slow": 281 * 5})
        self.assertEqual((forecast["runs"], forecast["totals"]["skipped"]), ([], 281 * 55))
        self.assertEqual([step["runs"] for step in forecast["steps"][48:50]], [3600 - 90 + 720, 3600 + 720])

    def test_each_step_has_the_part_of_frequent_jobs(self):
        self.create({"nightly": 10, "often": 4}, nightly={"schedule": "0 3 * * *"}, often={"schedule": "3/5 * * * *"})
        steps = self.forecast(days=5)["steps"][24:]
        others = [(step["runs"] - step["frequent_runs"], round((step["busy_ms"] - step["frequent_busy_ms"]) / 60000)) for step in steps]
        self.assertEqual(others, [(1, 10) if hour % 24 == 3 else (0, 0) for hour in range(96)])

    def test_the_quietest_hour_and_the_limit_of_the_list(self):
        self.create({"long": 10}, long={"schedule": "55 8 * * *"}, hourly={"schedule": "0 0-8,10-13,15-23 * * *"})
        forecast = self.forecast(limit=3)
        self.assertEqual(instant(forecast["quietest_hour"]["start"]), MONDAY + 14 * HOUR)  # at 09:00 `long` still runs
        self.assertEqual(([run["start"][11:16] for run in forecast["runs"]], forecast["totals"]["listable_runs"]), (["01:00", "02:00", "03:00"], 22))

    def test_the_timeline_follows_a_new_pause(self):
        self.create(hourly={"schedule": "@hourly"})
        path = f"/api/v1/timeline?from={rfc3339(MONDAY + HOUR)}&until={rfc3339(MONDAY + 4 * HOUR)}&step_ms=3600000"
        self.assertEqual([bucket["due"] for bucket in self.done(self.node.get(path))["buckets"]], [1, 1, 1])
        self.done(self.node.post("/api/v1/pauses", {"jobs": ["hourly"], "from": rfc3339(MONDAY + 2 * HOUR), "until": rfc3339(MONDAY + 3 * HOUR)}))
        self.assertEqual([bucket["due"] for bucket in self.done(self.node.get(path))["buckets"]], [1, 0, 1])

    @unittest.skipUnless(os.environ.get("CHRONOS_TEST_SCALE") == "full", "11,000 jobs")
    def test_too_many_jobs_for_so_many_days(self):
        for first in range(0, 11000, 1000):
            lines = (json.dumps({"name": f"job-{i}", "schedule": "@monthly", "command": "true"}) for i in range(first, first + 1000))
            self.assertEqual(self.node.post("/api/v1/jobs:import", "\n".join(lines).encode(), headers={"Content-Type": "application/x-ndjson"}).status, 200)
        self.problem(self.node.get(f"/api/v1/forecast?until={rfc3339(START + 365 * DAY)}"), 422, "INVALID", "at most 363 days")
        self.assertEqual(self.forecast(days=363)["totals"]["runs"], 11000 * 11)
        self.assertEqual(self.forecast(days=366, job="job-7")["totals"]["runs"], 12)

    def test_refusals(self):
        for query, words in ((f"until={rfc3339(START + 367 * DAY)}", "at most 366 days"), (f"from={rfc3339(START - 3 * DAY)}", "2 days ago"), ("step_ms=420000", "divide an hour"),
                             (f"step_ms=60000&until={rfc3339(START + 8 * DAY)}", "10000 steps"), ("host=a%20b", "patterns"), ("limit=10001", "limit")):
            self.problem(self.node.get(f"/api/v1/forecast?{query}"), 400, "MALFORMED", words)


if __name__ == "__main__":
    unittest.main(verbosity=2)
