# ctest: tier=ci
"""Joins, health and alerts, case by case."""
import struct
import unittest

from support.world import StageCase

from support.findings import of_kind
from support.harness import ROOT, instant, rfc3339, wait_for
from support.laws.clock import DAY_S, MINUTE_S, MONDAY, TUESDAY, WEDNESDAY, at
from support.laws.health import series
from support.laws.stage import MISFIRE_S, await_feature_level


class JoinTest(StageCase):
    def diamond(self, **fields):
        self.job("top", **fields)
        self.job("fast", "top", **fields)
        self.job("slow", "top", **fields)
        self.job("last", "fast", "slow", **fields)

    def round_in_which_fast_fails(self):
        self.commands.set_fault("fast")
        top = self.trigger("top")
        self.commands.set_fault("fast", None)
        self.assertCountEqual(self.started(), ["top", "fast", "slow"])
        self.assertEqual(self.ends("last"), [("skipped", "parent")])
        return top

    def test_a_failure_costs_one_round(self):
        self.diamond()
        top = self.round_in_which_fast_fails()
        skipped = self.newest("last")
        self.assertIn("fast failed", skipped["error"])
        self.assertIn(self.newest("fast")["id"], skipped["parents"])
        self.assertCountEqual([run["job_name"] for run in self.stage.get(f"/executions?round={top['id']}")["executions"]], ["top", "fast", "slow", "last"])
        for _ in range(2):
            self.commands.hold("slow")
            top = self.trigger("top")
            self.assertCountEqual(self.started(), ["top", "fast", "slow"])
            (join,) = self.stage.get("/jobs/last")["join"]
            self.assertEqual((join["round"], [end["job"] for end in join["has"]], join["waits_for"]), (top["id"], ["fast"], ["slow"]))
            self.release("slow")
            self.assertEqual(self.started(), ["last"])
            self.assert_parents("last", self.newest("fast"), self.newest("slow"))
            self.assertEqual(self.newest("last")["round"], top["id"])
            self.assertNotIn("join", self.stage.get("/jobs/last"))

    def assert_repairs(self, repair):
        self.diamond()
        self.round_in_which_fast_fails()
        repair()
        self.assertEqual(self.started(), ["fast", "last"])
        self.assert_parents("last", self.newest("fast"), self.newest("slow"))
        self.expect("last", "ok")
        self.trigger("top")
        self.assertEqual(self.started()[3:], ["last"])
        self.assert_parents("last", self.newest("fast"), self.newest("slow"))

    def test_a_trigger_repairs_the_round(self):
        self.assert_repairs(lambda: self.trigger("fast"))

    def test_a_replay_repairs_the_round(self):
        self.assert_repairs(lambda: self.then("POST", f"/executions/{self.newest('fast')['id']}/replay"))

    def test_a_join_that_ran_by_hand_follows_a_repair_in_each_order(self):
        self.diamond()
        for ends_first in ("fast", "slow"):
            with self.subTest(ends_first):
                self.commands.set_fault("fast")
                self.commands.hold("slow")
                self.trigger("top")
                self.commands.set_fault("fast", None)
                self.trigger("last")
                self.assertCountEqual(self.started(), ["top", "fast", "slow", "last"])
                if ends_first == "slow":
                    self.release("slow")
                self.trigger("fast")
                if ends_first == "fast":
                    self.release("slow")
                self.assertEqual(self.started(), ["fast", "last"])
                self.assert_parents("last", self.newest("fast"), self.newest("slow"))

    def test_triggers_that_repair_nothing(self):
        self.diamond()
        for body in ({"dependents": False}, {"config": {"env": {"OTHER": "1"}}}):
            with self.subTest(body):
                self.commands.set_fault("fast")
                self.trigger("top")
                self.commands.set_fault("fast", None)
                self.trigger("fast", **body)
                self.assertNotIn("last", self.started())

    def test_a_round_overtakes_another(self):
        self.diamond(concurrency="allow")
        self.commands.hold("slow")
        self.trigger("top")
        self.commands.let_new_ones_pass("slow")
        self.trigger("top")
        fast, slow = self.stage.runs_of("fast"), self.stage.runs_of("slow")
        self.assert_parents("last", fast[1], slow[1])
        self.release("slow")
        self.assert_parents("last", fast[0], slow[0])
        self.assertEqual(self.started().count("last"), 2)

    def nightly_parents(self):
        self.job("a", schedule="0 2 * * *")
        self.job("b", schedule="30 2 * * *")

    def assert_runs_after_b(self, day):
        self.started()
        self.go_to(at(day, 2))
        self.assertEqual(self.started(), ["a"])
        self.go_to(at(day, 2, 30))
        self.assertEqual(self.started(), ["b", "join"])
        self.assert_parents("join", self.newest("a"), self.newest("b"))
        self.assertEqual(self.newest("join")["round"], self.newest("b")["id"])

    def test_parents_with_schedules_and_one_fails(self):
        self.nightly_parents()
        self.job("join", "a", "b")
        self.commands.set_fault("a")
        self.go_to(at(MONDAY, 2))
        self.go_to(at(MONDAY, 2, 30))
        self.assertEqual(self.ends("join"), [("skipped", "parent")])
        self.commands.set_fault("a", None)
        self.assert_runs_after_b(TUESDAY)

    def test_a_parent_is_triggered_in_the_afternoon(self):
        self.nightly_parents()
        self.job("join", "a", "b")
        self.assert_runs_after_b(MONDAY)
        self.go_to(at(MONDAY, 15))
        self.trigger("b")
        self.assertEqual(self.started(), ["b"])
        self.assert_runs_after_b(TUESDAY)
        self.assert_runs_after_b(WEDNESDAY)

    def test_the_join_is_made_between_its_parents(self):
        self.nightly_parents()
        self.go_to(at(MONDAY, 2))
        self.go_to(at(MONDAY, 2, 15))
        self.job("join", "a", "b")
        self.go_to(at(MONDAY, 2, 30))
        self.assert_runs_after_b(TUESDAY)

    def test_an_hourly_and_a_daily_parent(self):
        self.job("a", schedule="0 * * * *")
        self.job("b", schedule="30 2 * * *")
        self.job("join", "a", "b")
        for day, fault_at_1, fault_at_2 in ((MONDAY, None, None), (TUESDAY, None, "always"), (WEDNESDAY, "always", None)):
            for hour, fault in ((1, fault_at_1), (2, fault_at_2)):
                self.commands.set_fault("a", fault)
                self.go_to(at(day, hour))
            self.assertEqual(set(self.started()), {"a"})
            self.go_to(at(day, 2, 30))
            self.assertEqual(self.started(), ["b"] if fault_at_2 else ["b", "join"])
            self.commands.set_fault("a", None)
            self.go_to(at(day, 3))
        self.assertEqual(self.ends("join"), [("success", None), ("skipped", "parent"), ("success", None)])

    def test_parents_are_triggered_one_by_one(self):
        self.nightly_parents()
        self.job("join", "a", "b")
        a, b = self.trigger("a"), self.trigger("b")
        self.assertEqual(self.started(), ["a", "b", "join"])
        self.assert_parents("join", a, b)

    def test_a_join_behind_a_join_across_rounds(self):
        for name, *parents in (["top"], ["ext"], ["j", "top", "ext"], ["last", "top", "j"]):
            self.job(name, *parents)
        for order in (["top", "ext"], ["ext", "top"], ["top", "ext"]):
            for name in order:
                self.trigger(name)
            self.assertEqual(self.started(), order + ["j", "last"])

    def test_a_backfill_keeps_its_width_and_is_not_collected(self):
        self.nightly_parents()
        self.job("join", "a", "b")
        self.job("load", "a")
        self.commands.hold("load")
        self.then("POST", "/jobs/a/backfill", {"from": rfc3339(MONDAY - 3 * DAY_S), "to": rfc3339(MONDAY)})
        self.release("load")
        self.assertEqual(self.ends("load"), [("success", None)] * 3)
        self.trigger("b")
        self.assertNotIn("join", self.started())

    def test_what_is_as_planned_leaves_no_row(self):
        self.job("a", schedule="0 2 * * *")
        self.job("cleanup", {"job": "a", "on": "failed"})
        self.go_to(at(MONDAY, 2))
        self.assertEqual(self.ends("cleanup"), [])
        (answer,) = self.stage.get(f"/jobs/cleanup/explain?at={rfc3339(at(MONDAY, 2))}")["answers"]
        self.assertEqual(answer["reason"], "parent", answer)
        self.expect("cleanup", "ok")


class HealthTest(StageCase):
    def test_disabled_and_paused_come_first(self):
        self.job("a")
        self.fail_once("a")
        pause = self.api("POST", "/pauses", {"jobs": ["a"]})
        self.assertEqual(self.expect("a", "paused")["pause"], pause["id"])
        self.api("POST", "/jobs/a/disable")
        self.expect("a", "disabled")
        self.api("POST", "/jobs/a/enable")
        self.api("DELETE", f"/pauses/{pause['id']}")
        self.expect("a", "failing")

    def test_a_job_that_its_failures_have_disabled_is_failing(self):
        self.job("a", schedule="0 2 * * *", disable_on_failure=1)
        self.commands.set_fault("a")
        self.go_to(at(MONDAY, 2))
        self.assertEqual(self.stage.get("/jobs/a")["disabled_reason"], "failures")
        self.expect("a", "failing")

    def test_a_pause_holds_ids(self):
        self.job("a")
        pause = self.api("POST", "/pauses", {"jobs": ["a"]})["id"]
        self.api("PATCH", "/jobs/a", {"name": "renamed"})
        self.job("a")
        self.expect("renamed", "paused")
        self.expect("a", "ok")
        self.assertEqual(self.stage.get(f"/pauses/{pause}")["jobs"], ["renamed"])
        self.api("DELETE", "/jobs/renamed")
        self.job("renamed")
        self.expect("renamed", "ok")
        self.expect("a", "ok")

    def test_disabling_ends_the_runs_that_nobody_asked_for(self):
        self.job("parent")
        self.job("a", "parent", schedule="0 2 * * *", start_when="either", concurrency="queue_all")
        self.commands.hold("a")
        self.trigger("a")
        self.go_to(at(MONDAY, 2))
        self.trigger("parent")
        self.trigger("a")
        self.then("POST", "/jobs/a/disable")
        self.release("a")
        self.assertEqual(self.ends("a"), [("success", None), ("skipped", "disabled"), ("skipped", "disabled"), ("success", None)])

    def test_held_without_a_node(self):
        self.job("a", schedule="0 2 * * *", placement={"tags": {"disk": "ssd"}})
        self.go_to(at(MONDAY, 2))
        self.expect("a", "held")
        self.then("PATCH", "/jobs/a", {"placement": None})
        self.expect("a", "ok")

    def test_held_without_its_time_zone(self):
        zones = self.stage.folder / "zones"
        zones.mkdir()
        header, block = b"TZif2" + bytes(15) + struct.pack(">6L", 0, 0, 0, 0, 1, 4), struct.pack(">lBB", 0, 0, 0) + b"XXX\0"
        for name in ("UTC", "Town"):
            (zones / name).write_bytes((header + block) * 2 + b"\nXXX0\n")
        self.stage.node.environment["TZDIR"] = str(zones)
        self.stage.kill_all()
        self.stage.start_all()
        self.api("PUT", "/notifiers/chat", self.inbox.notifier("chat"))
        self.job("a", schedule="0 2 * * *", timezone="Town")
        self.stage.kill_all()
        (zones / "Town").unlink()
        self.stage.start_all()
        self.stage.quiet()
        self.go_to(self.stage.clock.now() + 6 * MINUTE_S)
        self.assertIn("Town", self.expect("a", "held")["reason"])
        self.eventually(lambda: self.inbox.events("chat"), [("a", "held")])

    def test_slow_comes_before_failing(self):
        self.job("a", warn_after="10m")
        self.fail_once("a")
        self.commands.hold("a")
        run = self.trigger("a")
        self.go_to(self.stage.clock.now() + 11 * MINUTE_S)
        self.assertEqual(self.expect("a", "slow")["execution"], run["id"])
        self.release("a")
        self.expect("a", "ok")

    def test_slow_far_past_the_usual_time(self):
        self.job("a")
        for _ in range(5):
            self.trigger("a")
        self.commands.hold("a")
        self.trigger("a")
        self.go_to(self.stage.clock.now() + 30 * MINUTE_S)
        self.expect("a", "slow")

    def test_failing_and_blocked(self):
        for name, *parents in (["extract"], ["transform", "extract"], ["load", "transform"]):
            self.job(name, *parents)
        self.expect("extract", "ok")
        run = self.fail_once("extract")
        failing = self.expect("extract", "failing")
        self.assertEqual(failing["execution"], run["id"])
        self.assertGreaterEqual(instant(failing["since"]), instant(run["scheduled_time"]))
        for name in ("transform", "load"):
            self.assertEqual(self.expect(name, "blocked")["parent"], "extract")
        self.trigger("extract")
        self.expect("load", "ok")

    def test_a_calendar_blocks_nothing(self):
        self.api("PUT", "/calendars/holidays", {"days": ["01-01"]})
        self.job("a", schedule="0 2 * * *")
        self.job("b", "a", exclude=["holidays"])
        self.job("c", "b")
        self.go_to(at(MONDAY, 2))
        self.assertEqual(self.started(), ["a"])
        self.expect("b", "ok")
        self.expect("c", "ok")

    def test_only_a_success_of_that_time_or_a_later_one_heals(self):
        self.job("a", schedule="0 2 * * *")
        self.go_to(at(MONDAY, 2))
        old = self.newest("a")
        self.commands.set_fault("a")
        self.go_to(at(TUESDAY, 2))
        failed = self.newest("a")
        self.commands.set_fault("a", None)
        self.then("POST", "/jobs/a/backfill", {"from": rfc3339(MONDAY - DAY_S), "to": rfc3339(MONDAY)})
        self.then("POST", f"/executions/{old['id']}/replay")
        self.api("PATCH", "/jobs/a", {"timeout": "2h"})
        self.assertEqual(self.expect("a", "failing")["execution"], failed["id"])
        self.then("POST", f"/executions/{failed['id']}/replay")
        self.assertEqual(self.started(), ["a"] * 5)
        self.expect("a", "ok")

    def test_missed_unless_by_plan(self):
        self.api("PUT", "/calendars/holidays", {"days": ["01-01"]})
        self.job("a", schedule="0 2 * * *", catchup_window="1m")
        self.job("planned", schedule="0 2 * * *", catchup_window="1m", exclude=["holidays"])
        self.job("ignoring", schedule="0 2 * * *", missed_run_policy="ignore")
        self.job("late", schedule="0 2 * * *")
        self.go_to(at(MONDAY, 2) + MISFIRE_S + MINUTE_S)
        for name, state in {"a": "missed", "ignoring": "missed", "planned": "ok", "late": "ok"}.items():
            self.expect(name, state)
        self.go_to(at(TUESDAY, 2))
        self.expect("a", "ok")
        self.expect("ignoring", "ok")

    def test_silent(self):
        self.job("a", max_silence="1h")
        self.trigger("a")
        self.go_to(self.stage.clock.now() + 61 * MINUTE_S)
        self.expect("a", "silent")
        self.trigger("a")
        self.expect("a", "ok")


class AlertTest(StageCase):
    def notifier(self, name="chat", form="json", **fields):
        self.api("PUT", f"/notifiers/{name}", self.inbox.notifier(name, form, **fields))

    def receives(self, *events, notifier="chat"):
        self.eventually(lambda: self.inbox.events(notifier), list(events))

    def has_open(self, *jobs, notifier="pager"):
        self.eventually(lambda: sorted(alert.job for alert in self.inbox.open_alerts(notifier)), list(jobs))

    def given_up(self, notifier="chat"):
        wait_for(lambda: self.stage.get(f"/notifiers/{notifier}/executions?status=failed")["executions"], "a message to be given up")

    def receiver_works(self):
        self.inbox.refuses = lambda notice: False
        for notifier in self.stage.get("/notifiers")["notifiers"]:
            wait_for(lambda: not self.stage.is_sending(notifier["name"]), "messages to be sent or given up")
        self.stage.let_retries_come()

    def test_recovered_never_overtakes_failed(self):
        self.notifier()
        self.job("a")
        self.job("b")
        self.inbox.refuses = lambda notice: (notice.job, notice.event) == ("a", "failed")
        self.fail_once("a")
        wait_for(lambda: self.inbox.refused, "an attempt to send")
        self.trigger("a")
        self.receiver_works()
        self.fail_once("b")
        self.has_open("b", notifier="chat")
        self.assertIn([event for job, event in self.inbox.events("chat") if job == "a"], ([], ["recovered"], ["failed", "recovered"]))

    def test_a_missed_time_does_not_hide_a_failure(self):
        self.notifier("pager", "pagerduty")
        self.job("a", schedule="0 2 * * *", catchup_window="1m")
        self.fail_once("a")
        self.receives(("a", "failed"), notifier="pager")
        self.go_to(at(MONDAY, 2) + MISFIRE_S + MINUTE_S)
        self.receives(("a", "failed"), ("a", "missed"), notifier="pager")
        self.go_to(at(MONDAY, 3) + MISFIRE_S + 2 * MINUTE_S)
        self.receives(("a", "failed"), ("a", "missed"), ("a", "failed"), notifier="pager")

    def test_a_refused_message_holds_up_no_other_job(self):
        self.notifier()
        self.job("a")
        self.job("b")
        self.inbox.refuses = lambda notice: notice.job == "a"
        self.fail_once("a")
        self.given_up()
        self.fail_once("b")
        self.receives(("b", "failed"))
        self.receiver_works()
        self.receives(("b", "failed"), ("a", "failed"))

    def test_a_receiver_that_was_down_gets_the_present_state(self):
        self.notifier("pager", "pagerduty")
        for name in ("mended", "broken", "both"):
            self.job(name)
        self.fail_once("mended")
        self.has_open("mended")
        self.inbox.refuses = lambda notice: True
        self.trigger("mended")
        self.fail_once("broken")
        self.fail_once("both")
        self.trigger("both")
        self.given_up("pager")
        self.go_to(self.stage.clock.now() + DAY_S)
        self.eventually(self.failing_notifiers, ("failing", ["pager"], ["pager"]))
        self.receiver_works()
        self.has_open("broken")
        self.eventually(self.failing_notifiers, ("ok", [], []))

    def failing_notifiers(self):
        return (self.stage.get("/notifiers/pager")["health"]["state"],
                [one["details"]["notifier"] for one in of_kind(self.stage.node, "problem") if "notifier" in one["details"]],
                [labels["notifier"] for labels, value in series(self.stage, "chronos_notifier_failing") if value])

    def test_what_a_pause_has_dropped_is_owed(self):
        self.notifier("pager", "pagerduty")
        self.job("mended")
        self.job("broken")
        self.fail_once("mended")
        self.has_open("mended")
        pause = self.api("POST", "/pauses", {})
        self.trigger("mended")
        self.fail_once("broken")
        self.api("DELETE", f"/pauses/{pause['id']}")
        self.has_open("broken")

    def test_what_a_restore_has_lost_is_owed(self):
        self.notifier()
        self.job("a")
        self.inbox.refuses = lambda notice: True
        self.fail_once("a")
        wait_for(lambda: self.inbox.refused, "an attempt to send")
        self.stage.restore(self.stage.snapshot())
        self.receiver_works()
        self.eventually(lambda: sorted((notice.job.partition(" of ")[0], notice.event) for notice in self.inbox.accepted), [("a", "failed"), ("the restore", "held")])

    def test_a_change_that_on_leaves_out_counts_as_delivered(self):
        self.notifier(on=["failed"])
        self.job("a")
        for count in (1, 2):
            self.fail_once("a")
            self.receives(*[("a", "failed")] * count)
            self.trigger("a")

    def test_a_new_notifier_gets_one_message_about_what_is_failing(self):
        for name in ("a", "b", "fine"):
            self.job(name)
        self.fail_once("a")
        self.fail_once("b")
        self.notifier()
        self.has_open("a", "b", notifier="chat")
        self.assertEqual(len(self.inbox.messages), 1)

    def test_recovery_and_deletion_close_the_alert_also_after_a_rename(self):
        self.notifier()
        self.notifier("pager", "pagerduty")
        for name in ("a", "b"):
            self.job(name)
            self.fail_once(name)
        self.has_open("a", "b")
        self.has_open("a", "b", notifier="chat")
        for name in ("a", "b"):
            self.api("PATCH", f"/jobs/{name}", {"name": f"new-{name}"})
        self.trigger("new-a")
        self.api("DELETE", "/jobs/new-b")
        self.has_open()
        self.has_open(notifier="chat")
        self.assertCountEqual(self.inbox.events("chat")[2:], [("new-a", "recovered"), ("new-b", "deleted")])

    def test_many_requests_continue_after_the_last_accepted_one(self):
        for name in "abcd":
            self.job(name)
            self.fail_once(name)
        self.inbox.refuses = lambda notice: len(self.inbox.accepted) == 2 and not self.inbox.refused
        self.notifier("pager", "pagerduty")
        self.has_open(*"abcd", notifier="pager")
        self.assertEqual((len(self.inbox.accepted), len(self.inbox.refused)), (4, 1))

    def test_a_message_has_output_if_its_notifier_asks(self):
        self.notifier(output=True)
        self.job("a")
        self.fail_once("a")
        self.receives(("a", "failed"))
        self.assertIn("a says failed", self.inbox.messages[0]["text"])

    def test_an_alert_of_version_0_2_is_closed_under_its_old_key(self):
        """Version 0.2.0 wrote the snapshot after the notifier pager had reported the job a, which runs `false`."""
        self.go_to(TUESDAY)  # after the snapshot
        self.stage.restore(ROOT / "tests/support/laws/alert-0.2.0.snapshot")
        await_feature_level(self.stage.node)
        self.expect("a", "failing")
        self.api("PATCH", "/jobs/a", {"name": "renamed", "command": "true"})
        self.trigger("renamed")
        self.eventually(lambda: [notice.event for notice in self.inbox.accepted], ["held", "resolve"])
        restore, recovery = self.inbox.accepted
        self.assertIn("the restore of", restore.alert)
        self.assertEqual(recovery.alert, "job_01vpb8411b6j4m726xf8j4zydw:a")


class LinkTest(StageCase):
    config = "server: {public_url: 'https://cron.example.org'}\n"

    def test_a_message_links_to_the_run(self):
        self.api("PUT", "/notifiers/chat", self.inbox.notifier("chat"))
        self.job("a")
        run = self.fail_once("a")
        self.eventually(lambda: self.inbox.events("chat"), [("a", "failed")])
        self.assertRegex(self.inbox.accepted[0].details["url"], rf"^https://cron\.example\.org/.*{run['id']}")
        self.assertNotIn("a says failed", str(self.inbox.messages))
        pinged = self.api("POST", "/jobs", {"name": "nas", "schedule": "@daily", "ping": {}})
        self.assertRegex(pinged["ping_url"], r"^https://cron\.example\.org/ping/")


if __name__ == "__main__":
    unittest.main()
