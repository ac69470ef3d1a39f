# ctest: tier=main
"""The default time zone of a cluster, and the zone of a step. 1 January 2035 is a Monday."""
import json
import os
import random
import unittest
from datetime import UTC, datetime
from pathlib import Path
from zoneinfo import ZoneInfo

from support.world import Node

from support.harness import TestCase, instant

LA, TOKYO = "America/Los_Angeles", "Asia/Tokyo"
LEVEL_9 = {"CHRONOS_TEST_FEATURE_LEVEL": "9"}
FRIDAY_IN_UTC, SUNDAY_IN_UTC = "2035-01-05T22:00:00Z", "2035-01-07T22:00:00Z"  # Saturday and Monday, 07:00 in Tokyo


class Case(TestCase):
    def start(self, **environment):
        self.node = self.enterContext(Node(environment=environment, now=instant(FRIDAY_IN_UTC) - 600))
        self.notes = self.node.work / "notes"
        self.notes.touch()
        self.api("PUT", "calendars/weekend", {"weekly": [{"days": "SAT,SUN", "from": "00:00", "to": "24:00"}]})

    def restart(self, **environment):
        self.node.stop()
        self.node.kill9()
        self.node.environment = environment
        self.node.start()

    def api(self, method, path, body=None):
        response = self.node.request(method, f"/api/v1/{path}", body)
        self.assertLess(response.status, 300, response)
        return response.json if response.body else None

    def document(self, name, **fields):
        return {"name": name, "command": f'echo "$CHRONOS_JOB_NAME $CHRONOS_SCHEDULED_DATE $CHRONOS_TIMEZONE" >>{self.notes}', **fields}

    def job(self, name, **fields):
        return self.api("POST", "jobs", self.document(name, **fields))

    def pipeline(self, **fields):
        self.job("fetch", schedule="0 7 * * *", timezone=TOKYO)
        return self.job("pay", depends_on=["fetch"], exclude=["weekend"], **fields)

    def export(self, name):
        read_only = {field["name"] for field in self.api("GET", "job-fields")["fields"] if field["read_only"]}
        return {key: value for key, value in self.api("GET", f"jobs/{name}").items() if key not in read_only}

    def did(self, name):
        return [line.split(maxsplit=1)[1] for line in self.notes.read_text().splitlines() if line.split()[0] == name]

    def run_weekend(self):
        for due in FRIDAY_IN_UTC, SUNDAY_IN_UTC:
            self.node.clock.set(instant(due) - 5)
            self.node.clock.step(60)

    def assert_pays_on_monday(self):
        self.run_weekend()
        self.assertEqual(self.did("pay"), [f"2035-01-08 {TOKYO}"])

    def assert_pays_by_utc(self):
        self.run_weekend()
        self.assertEqual(self.did("pay"), ["2035-01-05 UTC"])


class DefaultZone(Case):
    def new_zone(self, name):
        return self.job(name, schedule="0 3 * * *")["timezone"]

    def test_a_new_cluster_takes_and_keeps_the_zone_of_its_machine(self):
        self.start(TZ=LA)
        self.assertEqual(self.new_zone("first"), LA)
        self.assertEqual(self.api("GET", "jobs/first")["next_run"], "2035-01-06T11:00:00.000Z")
        self.assertRegex(self.node.log(), f"default time zone of new jobs.* timezone={LA}")
        self.restart(TZ=TOKYO)
        self.assertEqual(self.new_zone("second"), LA)

    def test_the_setting_wins(self):
        self.start(TZ=LA, CHRONOS_SCHEDULER_TIMEZONE=TOKYO)
        self.assertEqual(self.new_zone("first"), TOKYO)

    def test_an_unknown_zone_gives_utc_and_a_warning(self):
        self.start(TZ="Mars/Olympus")
        self.assertEqual(self.new_zone("first"), "UTC")
        self.assertIn("names no installed time zone", self.node.log())

    def test_an_upgraded_cluster_keeps_utc(self):
        self.start(TZ=LA, **LEVEL_9)
        self.restart(TZ=LA)
        self.assertEqual(self.new_zone("first"), "UTC")

    def restore_in_tokyo(self):
        snapshot = self.node.work / "snapshot"
        snapshot.write_bytes(Path(self.api("POST", "cluster/snapshots")["file"]).read_bytes())
        self.node.stop()
        self.node.kill9()
        restored = Node(environment={"TZ": TOKYO}, now=instant(FRIDAY_IN_UTC))
        restored.arguments = ["--restore-snapshot", str(snapshot)]
        self.node = self.enterContext(restored)

    def test_a_restore_keeps_the_zone(self):
        self.start(TZ=LA)
        self.restore_in_tokyo()
        self.assertEqual(self.new_zone("first"), LA)

    def test_a_restore_of_an_earlier_release_keeps_utc(self):
        self.start(TZ=LA, **LEVEL_9)
        self.restore_in_tokyo()
        self.assertEqual(self.new_zone("first"), "UTC")


class NewStep(Case):
    def setUp(self):
        self.start(TZ="UTC")

    def test_it_uses_the_zone_of_its_round(self):
        self.assertNotIn("timezone", self.pipeline())
        self.assertEqual(self.api("GET", "jobs/pay")["round_timezone"], TOKYO)
        runs = self.api("GET", "forecast?job=pay&until=2035-01-08T00:00:00Z")["runs"]
        self.assertEqual([instant(run["due"]) for run in runs], [instant(SUNDAY_IN_UTC)])
        self.assert_pays_on_monday()

    def test_each_round_brings_its_zone(self):
        self.job("london", schedule="0 22 * * *", timezone="Europe/London")
        self.job("fetch", schedule="0 7 * * *", timezone=TOKYO)
        self.job("pay", depends_on=["london", "fetch"], depends_match="any", exclude=["weekend"], concurrency="allow")
        self.run_weekend()
        self.assertEqual(self.did("pay"), ["2035-01-05 Europe/London", f"2035-01-08 {TOKYO}"])

    def test_an_edit_of_the_first_job_moves_the_step(self):
        self.pipeline()
        self.api("PATCH", "jobs/fetch", {"schedule": "0 22 * * *", "timezone": "UTC"})
        self.assert_pays_by_utc()

    def test_the_deadline(self):
        self.job("fetch", schedule="0 7 * * *", timezone=TOKYO)
        self.job("pay", depends_on=["fetch"], deadline="09:00")
        self.node.clock.step(660)
        [run] = self.node.executions("pay")
        self.assertEqual(instant(self.node.execution(run["id"])["deadline"]["at"]), instant("2035-01-06T00:00:00Z"))

    def test_excluded_hours(self):
        self.api("PUT", "calendars/office", {"weekly": [{"days": "SAT", "from": "07:01", "to": "07:30"}]})
        self.api("POST", "jobs", {"name": "fetch", "schedule": "0 7 * * *", "timezone": TOKYO, "command": "sleep 120"})
        self.job("pay", depends_on=["fetch"], exclude=["office"])
        self.node.clock.step(600 + 1790)
        self.assertEqual([run["reason"] for run in self.node.executions("pay")], ["excluded_hours"])
        self.node.clock.step(20)
        self.assertEqual(self.did("pay"), [f"2035-01-06 {TOKYO}"])

    def test_its_first_day(self):
        self.assertEqual(instant(self.pipeline(start_at="2035-01-08")["start_at"]), instant("2035-01-07T15:00:00Z"))

    def test_a_trigger_of_the_step(self):
        self.pipeline()
        self.node.ended(self.node.trigger("pay")["id"])
        self.assertEqual(self.did("pay"), [f"2035-01-06 {TOKYO}"])

    def test_a_given_default_zone_is_its_own_through_an_edit_and_an_export(self):
        self.pipeline(timezone="UTC")
        self.api("PATCH", "jobs/pay", {"description": "edited"})
        self.assertIn("timezone: UTC", self.api("GET", "jobs/pay/file")["short_yaml"])
        exported = self.export("pay")
        self.api("DELETE", "jobs/pay")
        self.api("POST", "jobs", exported)
        self.assert_pays_by_utc()

    def test_a_patch_removes_its_zone(self):
        self.pipeline(timezone="UTC")
        self.assertEqual({"timezone", "own_timezone"} & set(self.api("PATCH", "jobs/pay", {"timezone": None})), set())
        self.assert_pays_on_monday()

    def test_a_job_that_becomes_a_step_drops_the_default_zone(self):
        self.job("fetch", schedule="0 7 * * *", timezone=TOKYO)
        self.job("pay", schedule="@manually", exclude=["weekend"])
        self.api("PATCH", "jobs/pay", {"depends_on": ["fetch"]})
        self.assert_pays_on_monday()


class Law(Case):
    """In a random chain, each step runs on the weekdays of its zone, until a step above it is left out."""
    ZONES = ("UTC", LA, TOKYO, "Asia/Kolkata", "Pacific/Kiritimati")

    def check(self, draw):
        default, hour = draw.choice(self.ZONES), draw.randrange(24)
        self.start(TZ=default)
        given = [draw.choice((None, None, *self.ZONES)) for _ in range(4)]
        zones = [given[0] or default]
        zones += [zone or zones[0] for zone in given[1:]]
        excludes = [False, *(draw.random() < 0.6 for _ in given[1:])]
        for number, zone in enumerate(given):
            place = {"depends_on": [f"job-{number - 1}"]} if number else {"schedule": f"0 {hour} 7-8 1 *"}
            self.job(f"job-{number}", timezone=zone, exclude=["weekend"] * excludes[number], **place)
        self.api("PATCH", f"jobs/job-{draw.randrange(4)}", {"description": "edited"})
        self.restart(TZ=draw.choice(self.ZONES))

        expected = [[] for _ in zones]
        for day in 7, 8:
            due = datetime(2035, 1, day, hour, tzinfo=ZoneInfo(zones[0])).astimezone(UTC)
            self.node.clock.set(due.timestamp() - 5)
            self.node.clock.step(60)
            for number, zone in enumerate(zones):
                local = due.astimezone(ZoneInfo(zone))
                if excludes[number] and local.isoweekday() > 5:
                    break
                expected[number].append(f"{local.date()} {zone}")
        self.assertEqual([self.did(f"job-{number}") for number in range(4)], expected)

    def test_random_chains(self):
        first = int(os.environ.get("CHRONOS_TEST_SEED", "1"))
        for seed in range(first, first + int(os.environ.get("CHRONOS_TEST_SEEDS", "12"))):
            with self.subTest(seed=seed):
                self.check(random.Random(seed))
                self.doCleanups()


class StepOfTheLastRelease(Case):
    def upgrade(self, default="UTC", **fields):
        self.start(CHRONOS_SCHEDULER_TIMEZONE=default, **LEVEL_9)
        self.pipeline(on_node_loss="retry", timeout="1h", strict=False, **fields)
        self.exported = [self.export(name) for name in ("fetch", "pay")]
        self.restart(CHRONOS_SCHEDULER_TIMEZONE=default)

    def test_the_default_of_that_time_means_none(self):
        self.upgrade("Europe/Berlin")
        self.restart(CHRONOS_SCHEDULER_TIMEZONE=LA)
        self.assertEqual(self.api("PATCH", "jobs/pay", {"description": "edited"})["timezone"], "Europe/Berlin")
        self.assert_pays_on_monday()

    def test_another_zone_stays_its_own(self):
        self.upgrade("Europe/Berlin", timezone="UTC")
        self.api("PUT", "jobs/pay", self.exported[1])
        self.assert_pays_by_utc()

    def test_its_file_and_its_export_change_nothing(self):
        self.upgrade()
        written = self.document("pay", depends_on=["fetch"], exclude=["weekend"], on_node_loss="retry", timeout="1h", strict=False)
        self.assertEqual([self.api("PUT", "jobs/pay", job)["version"] for job in (written, self.exported[1])], [1, 1])
        self.assert_pays_on_monday()

    def test_a_patch_makes_the_default_its_own(self):
        self.upgrade()
        self.api("PATCH", "jobs/pay", {"timezone": "UTC"})
        self.assert_pays_by_utc()

    def test_its_export_in_a_new_cluster(self):
        self.upgrade()
        text, old_notes = json.dumps(self.exported), str(self.notes)
        self.node.stop()
        self.node.kill9()
        self.start(TZ=LA)
        for job in json.loads(text.replace(old_notes, str(self.notes))):
            self.api("POST", "jobs", job)
        self.assert_pays_on_monday()


if __name__ == "__main__":
    unittest.main()
