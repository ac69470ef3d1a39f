# ctest: tier=main
"""What a plan says that its changes will do: the difference of two forecasts."""
import unittest

from support.world import Fleet

from support.world_cases.forecast import ForecastCase


class Effects(ForecastCase):
    maxDiff = None

    def stored(self, name, **changes):
        job = self.done(self.node.get(f"/api/v1/jobs/{name}"))
        return {key: value for key, value in {**job, **changes}.items() if value is not None}

    def effects(self, headers=None, **documents):
        """By the name of each change. A warning begins with "!"."""
        changes = self.done(self.node.post("/api/v1/plans", documents, headers=headers))["changes"]
        return {change["name"]: [("! " if one["level"] == "warning" else "") + one["text"] for one in change["effects"]] for change in changes}

    def of_job(self, name, headers=None, **changes):
        return self.effects(headers, jobs=[self.stored(name, **changes)])[name]

    def of_new(self, **job):
        return self.effects(jobs=[{"name": "new", "command": "true", **job}])["new"]

    def test_sixty_runs_take_the_lock_of_another_job(self):
        self.create({"report": 12, "backup": 25}, report={"schedule": "0 3 * * *", "locks": ["db"], "tags": {"team": "sales"}},
                    backup={"schedule": "30 3 * * *", "locks": ["db"], "deadline": "04:00"}, mail={"depends_on": ["report"]})
        self.assertEqual(self.of_job("report", schedule="* 3 * * *"), [
            "! 60 runs a day, was 1. The first is today at 03:00 UTC.",
            "After it, mail gains 3 runs a day.",
            "! It usually takes 12 min, so about 56 runs a day will be skipped as overlap.",
            '! It would wait about 24 min for the lock "db" today at 03:39 UTC, behind backup. That happens each day.',
            '! It will hold the lock "db" when backup is due today at 03:30 UTC; backup would wait about 8 min. That happens each day.',
            "! backup would miss its deadline today at 04:00 UTC by about 3 min. That happens each day."])
        self.assertNotIn("backup", str(self.of_job("report", self.token(tags={"team": "sales"}), schedule="* 3 * * *")))
        self.assertEqual(self.of_job("report", description="new words"), [])
        self.assertEqual(self.of_job("report", timeout="10m"), ["! It usually takes 12 min, so its timeout of 10 min would stop it."])

    def test_a_deadline_leaves_out_a_step_that_a_person_has_switched_off(self):
        def conflicts():
            return [one["text"] for one in self.done(self.node.get("/api/v1/forecast"))["conflicts"]]

        self.create(dump={"schedule": "0 3 * * *", "deadline": "04:00", "concurrency_covers": "run"}, mail={"depends_on": ["dump"]})
        self.assertNotIn("deadline", str(self.of_job("mail", enabled=False)))
        self.done(self.node.post("/api/v1/pauses", {"jobs": ["mail"]}))
        self.assertEqual(conflicts(), [])
        self.done(self.node.patch("/api/v1/jobs/mail", {"every_run_counts": True}))
        self.assertEqual(conflicts(), [])

        self.node.create(name="copy", depends_on=["dump"], command="false", disable_on_failure=1, retry_policy={"max_attempts": 1})
        self.node.trigger("dump")
        self.node.clock.step(5)
        self.assertEqual(conflicts(), ["would miss its deadline, because copy has disabled itself"])

    def test_the_same_due_time_gives_the_same_wait_each_day(self):
        self.create({"old": 10}, old={"schedule": "0 3 * * *", "locks": ["db"]})
        self.assertIn('! It would wait about 10 min for the lock "db" today at 03:00 UTC, behind old. That happens each day.',
                      self.of_new(schedule="0 3 * * *", locks=["db"]))

    def test_rates(self):
        self.create({"slow": 12}, slow={"schedule": "0 3 * * *"})
        for fields, said in (({"schedule": "* 3 * * *"}, ["! 60 runs a day, was 1. The first is today at 03:00 UTC.",
                                                         "! It usually takes 12 min, so about 55 runs a day will be skipped as overlap."]),
                             ({"schedule": "0 0 * * 1-5"}, ["5 runs a week, was 7. The first is tomorrow at 00:00 UTC."]),
                             ({"timezone": "Asia/Tokyo"}, ["1 run a day, as before. The first is tomorrow at 03:00 (Asia/Tokyo)."]),
                             ({"schedule": "0 3 1 3 *"}, ["! The first run is on Thu 1 Mar at 03:00 UTC. It had 1 run a day."]),
                             ({"schedule": "@manually"}, ["! No schedule starts it any more. It had 1 run a day."]),
                             ({"enabled": False}, ["It is disabled, so it runs only when it is triggered. It had 1 run a day."])):
            self.assertEqual(self.of_job("slow", **fields), said)
        self.assertEqual(self.of_new(schedule="* * * * * *"), ["86,400 runs a day. The first is today at 00:47:02 UTC."])
        self.assertEqual(self.of_new(schedule="H 2 * * *"), ["1 run a day. H picks the time when the job is created."])
        self.assertEqual(self.of_new(depends_on=["slow"]), ["1 run a day. The first is expected today at 03:12 UTC."])

    def test_clock_changes(self):
        for fields, said in (({"schedule": "30 2 * * *"}, ["The clock of Europe/Berlin skips 02:30 on Sun 25 Mar, so that run starts at 03:00."]),
                             ({"schedule": "*/15 2 * * *"}, ["! The clock of Europe/Berlin skips 02:00 on Sun 25 Mar, which drops 4 runs.",
                                                             "! The clock of Europe/Berlin shows 02:00 twice on Sun 28 Oct, which doubles 4 runs."]),
                             ({"schedule": "30 2 * * 1-5", "dst_gap": "skip"}, []), ({"schedule": "*/5 * * * *"}, []), ({"schedule": "@every 24h"}, [])):
            self.assertEqual(self.of_new(timezone="Europe/Berlin", **fields)[1:], said)

    def test_a_calendar_and_a_lock(self):
        self.done(self.node.put("/api/v1/calendars/holidays", {"days": ["12-25"]}))
        self.done(self.node.put("/api/v1/locks/db", {"capacity": 2}))
        self.create({"daily": 10}, daily={"schedule": "0 3 * * *", "exclude": ["holidays"], "locks": ["db"]},
                    yearly={"schedule": "0 3 1 5 *", "exclude": ["holidays"]}, other={"schedule": "5 3 * * *", "locks": ["db"]})
        self.assertEqual(self.effects(calendars=[{"name": "holidays", "days": ["05-01"]}], locks=[{"name": "db", "capacity": 1}]), {
            "holidays": ["Within a year, daily, yearly lose 2 runs and gain 1 run. First, daily will not run on Tue 1 May at 03:00 UTC.",
                         "! yearly will never run: its calendars leave out each due time."],
            "db": ['! other would wait about 5 min for the lock "db" today at 03:05 UTC, behind daily. That happens each day.']})

    def test_hosts(self):
        with Fleet(self.node) as fleet:
            fleet.add("db-1", "web-1", "web-2", "web-3")
            self.create(clean={"placement": {"hosts": ["db-1"], "all": True}})
            web = {"hosts": ["web-*"], "all": True}
            self.assertEqual(self.of_job("clean", placement=web), ["It gains 3 hosts: web-1, web-2, web-3.", "It loses 1 host: db-1.", "All its 3 hosts get this at once."])
            self.assertEqual(self.of_job("clean", placement=web, rollout={"first": 1, "at_once": "50%"})[2], "Its 3 hosts get this: 1 first, and then 2 at a time.")
            self.assertEqual(self.of_job("clean", placement={"hosts": ["wep-*"]}), ["! It will not run until a host matches its placement.", "It loses 1 host: db-1."])


if __name__ == "__main__":
    unittest.main(verbosity=2)
