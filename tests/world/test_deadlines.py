# ctest: tier=ci
"""Deadlines of jobs and pipelines."""
import math
import unittest
from urllib.parse import urlsplit

from support.world import Fleet, Node, StageCase, listens

from support.findings import of_kind
from support.harness import Receiver, TestCase, instant, rfc3339, wait_for
from support.laws.clock import MINUTE_S, MONDAY, TUESDAY, at
from support.laws.stage import Refused

RISK, MISSED = "deadline_at_risk", "deadline_missed"
ONCE = {"retry_policy": {"max_attempts": 1}}


def deadlines_in(attention):
    """Each job with the state of its newest deadline among the findings, the missed ones first."""
    problems = [one["details"] for one in of_kind(attention, "problem") if one["details"]["kind"] == "deadline"]
    states = {one["job_name"]: "missed" for one in of_kind(attention, "late_work")}
    states |= {one["job_name"]: "at_risk" if one.get("at_risk") else "missed" for one in sorted(problems, key=lambda one: one["scheduled_time"])}
    states |= {one["job_name"]: "at_risk" for one in of_kind(attention, "deadline_at_risk")}
    return sorted(states.items(), key=lambda item: item[1] != "missed")


class DeadlineCase(StageCase):
    def setUp(self):
        super().setUp()
        self.api("PUT", "/notifiers/chat", self.inbox.notifier("chat", on=[RISK, MISSED]))

    def deadline(self, run, state):
        path = f"/executions/{run['id']}"
        self.eventually(lambda: self.stage.get(path).get("deadline", {}).get("state"), state)
        return self.stage.get(path).get("deadline")

    def told(self, *events):
        self.eventually(lambda: sorted(self.inbox.events("chat")), sorted(events))

    def overview(self):
        return deadlines_in(self.stage.get("/attention"))

    def error(self, job, event):
        return next(notice.details["error"] for notice in self.inbox.accepted if (notice.job, notice.event) == (job, event))

    def usually(self, name, minutes):
        """Pings give the job a history, because their runs take the time of the wall clock."""
        path = urlsplit(self.api("POST", "/jobs", {"name": name, "schedule": "@yearly", "ping": {"grace": "1m"}, "timeout": "9h"})["ping_url"]).path
        self.assertEqual(self.stage.node.post(path + "/start").status, 200)
        self.stage.clock.move_to(self.stage.clock.now() + minutes * MINUTE_S)
        self.stage.pass_marker()
        self.assertEqual(self.stage.node.post(path).status, 200)

    def edit(self, job, **fields):
        return self.api("PATCH", f"/jobs/{job}", fields)


class OneNode(DeadlineCase):
    def test_a_pipeline_is_at_risk_then_late(self):
        self.usually("load", 50)
        self.usually("extract", 10)
        self.edit("extract", command=self.commands.command("extract"), schedule="0 4 * * *", timezone="Europe/Berlin", deadline="6:00")
        self.edit("load", command=self.commands.command("load"), schedule="@manually", depends_on=["extract"], deadline="3h")
        self.job("cleanup", {"job": "load", "on": "failed"}, deadline="1m")
        self.commands.hold("extract")
        self.go_to(at(MONDAY, 3))
        run = self.newest("extract")
        deadline = self.deadline(run, "on_time")
        self.assertEqual(instant(deadline["at"]), at(MONDAY, 5))
        self.assertAlmostEqual(instant(deadline["expected_at"]), at(MONDAY, 4), delta=4 * MINUTE_S)
        self.assertAlmostEqual(instant(self.newest("extract")["expected_at"]), at(MONDAY, 3, 10), delta=4 * MINUTE_S)
        whole = self.stage.get(f"/rounds/{run['id']}")
        self.assertEqual((whole["expected_at"], whole["deadline"]), (deadline["expected_at"], deadline))
        self.assertEqual([step.get("deadline", {}).get("job_name") for step in whole["steps"]], ["extract", "load", None])

        self.go_to(at(MONDAY, 4, 30))
        self.told(("extract", RISK))
        self.assertRegex(self.error("extract", RISK), r"^it is due by 06:00 Europe/Berlin, and is expected 2\dm later$")
        self.assertEqual((self.overview(), self.stage.node.metric('chronos_deadlines{state="at_risk"}')), ([("extract", "at_risk")], 1))
        self.assertIn('of job "extract": at risk', self.stage.ctl("round", "get", "extract").stdout)
        self.assertRegex(self.stage.ctl("status").stdout, "extract.*(risk|may miss)")
        self.go_to(at(MONDAY, 5, 20))
        self.told(("extract", RISK), ("extract", MISSED), ("load", RISK))
        self.assertEqual(self.overview(), [("extract", "missed"), ("load", "at_risk")])

        self.release("extract")
        self.assertGreater(instant(self.deadline(run, "missed")["completed_at"]), at(MONDAY, 5, 20))
        self.deadline(self.newest("load"), "met")
        self.eventually(lambda: self.stage.get("/problems")["total"], 0)
        self.assertEqual((self.overview(), self.health("extract")["state"]), ([("extract", "missed")], "ok"))
        self.go_to(at(TUESDAY, 3))
        self.deadline(self.newest("extract"), "met")
        self.eventually(self.overview, [])
        self.told(("extract", RISK), ("extract", MISSED), ("load", RISK))

    def test_only_a_success_meets_it(self):
        nightly = {"schedule": "0 2 * * *", "deadline": "06:00", **ONCE}
        for name in ("fails", "fixed", "paused", "disabled", "extended"):
            self.job(name, **nightly)
            self.commands.set_fault(name)
        self.job("parent", schedule="0 2 * * *", **ONCE)
        self.job("blocked", "parent", deadline="06:00")
        self.commands.set_fault("parent")
        self.job("last", **{**nightly, "max_runs": 1})
        self.commands.hold("last")
        self.go_to(at(MONDAY, 2))
        risks = [(name, RISK) for name in ("fails", "fixed", "paused", "disabled", "extended", "blocked")]
        self.told(*risks)
        self.assertEqual(self.error("fails", RISK), "it is due by 06:00 UTC, and fails failed")
        failed = self.newest("fixed")
        self.commands.set_fault("fixed", None)
        self.trigger("fixed")
        self.deadline(failed, "met")
        self.api("POST", "/pauses", {"jobs": ["paused"]})
        self.api("POST", "/jobs/disabled/disable")
        self.edit("extended", deadline="12:00")
        self.edit("fails", name="renamed")
        self.go_to(at(MONDAY, 6, 1))
        self.told(*risks, ("renamed", MISSED), ("blocked", MISSED), ("last", MISSED))
        self.deadline(self.newest("paused"), None)
        self.deadline(self.newest("disabled"), None)
        self.assertEqual(instant(self.deadline(self.newest("extended"), "at_risk")["at"]), at(MONDAY, 12))
        self.api("DELETE", "/jobs/renamed")
        self.edit("blocked", deadline=None)
        self.assertEqual(self.overview(), [("last", "missed"), ("extended", "at_risk")])

        self.then("POST", "/jobs/fixed/backfill", {"from": "2034-12-30T00:00:00Z", "to": "2034-12-31T00:00:00Z"})
        self.then("POST", f"/executions/{self.newest('fixed')['id']}/replay")
        self.assertEqual([(run["trigger"], "deadline" in run) for run in self.stage.runs_of("fixed")],
                         [("schedule", True), ("manual", True), ("backfill", False), ("replay", False)])

    def test_a_skipped_run_shares_the_fate_of_the_one_that_still_runs(self):
        """The second due time comes without a step of the clock, which the end of a running command would not follow."""
        names = ("quick", "slow")
        for name in names:
            self.job(name, schedule="0,1 0 1 * * *", deadline="02:30", timeout="9h", concurrency="forbid")
            self.commands.hold(name)
        self.go_to(at(MONDAY, 1))
        self.eventually(lambda: [[run["reason"] for run in self.stage.runs_of(name)] for name in names], [[None, "overlap"]] * 2)
        self.release("quick")
        self.go_to(at(MONDAY, 2, 31))
        for name, state in zip(names, ("met", "missed")):
            for run in self.stage.runs_of(name):
                self.deadline(run, state)
        self.told(("slow", MISSED))

    def test_a_paused_or_disabled_step_counts_only_for_the_deadlines_below_it(self):
        for name in ("paused", "middle", "end"):
            self.job(name, schedule="0 1 * * *", deadline="1h")
            self.job(f"{name}-2", name, deadline="1h")
        self.job("paused-3", "paused-2", deadline="1h")
        self.job("middle-3", "middle-2")
        self.api("POST", "/pauses", {"jobs": ["paused-2"]})
        for name in ("middle-2", "end-2"):
            self.api("POST", f"/jobs/{name}/disable")
        late = ("paused-3",)
        self.go_to(at(MONDAY, 1))
        self.told(*((name, RISK) for name in late))
        self.go_to(at(MONDAY, 2, 1))
        self.told(*((name, event) for name in late for event in (RISK, MISSED)))
        self.assertEqual([self.deadline(self.stage.runs_of(name)[0], "met")["state"] for name in ("paused", "middle", "end")], ["met"] * 3)
        self.eventually(lambda: [one["job_name"] for one in self.stage.get("/problems")["problems"]], ["paused-3"])  # the others have done their own work

    def test_repeats_are_held_back_for_12_hours(self):
        self.api("PUT", "/notifiers/all", self.inbox.notifier("all", on=[MISSED], repeat=True))
        self.job("fails", schedule="0 1,3 * * *", deadline="1h", **ONCE)
        self.commands.set_fault("fails")
        for count, (day, hour, told) in enumerate(((MONDAY, 1, 1), (MONDAY, 3, 1), (TUESDAY, 1, 2)), 1):
            self.go_to(at(day, hour))
            self.eventually(self.overview, [("fails", "at_risk")])
            self.go_to(at(day, hour + 1, 1))
            self.eventually(lambda: len(self.inbox.events("all")), count)
            self.told(*[("fails", RISK), ("fails", MISSED)] * told)

    def test_joins_pings_and_the_field(self):
        self.job("a", schedule="0 1 * * *")
        self.job("b", schedule="0 2 * * *")
        self.job("join", "a", "b")
        self.job("report", "join", deadline="03:00")
        self.edit("a", deadline="30m")
        self.api("POST", "/jobs", {"name": "nas", "schedule": "0 2 * * *", "ping": {"grace": "5h"}, "deadline": "03:00"})
        self.commands.hold("b")
        self.go_to(at(MONDAY, 1))
        self.deadline(self.newest("a"), "met")
        self.go_to(at(MONDAY, 2))
        self.go_to(at(MONDAY, 3, 1))
        self.told(("report", MISSED), ("nas", MISSED))
        for number in range(50):
            self.api("POST", "/jobs", {"name": f"many-{number}", "schedule": "0 4 * * *", "ping": {"grace": "5h"}, "deadline": "1m"})
        self.stage.clock.move_to(at(MONDAY, 4, 1))
        self.eventually(lambda: self.stage.node.metric('chronos_deadlines{state="missed"}'), 52)
        self.assertEqual(sorted(name for name, _ in self.overview())[49:], ["many-9", "nas", "report"])

        for given, stored in (("0:05", "00:05"), ("23:59", "23:59"), ("90m", "1h30m"), ("365d", "365d")):
            self.assertEqual(self.edit("a", deadline=given)["deadline"], stored)
        for given in ("24:00", "6:60", "6", "06:00:00", "006:00", "6am", "", "999ms", "366d", 360, ["06:00"]):
            with self.subTest(given), self.assertRaisesRegex(Refused, "must be a time of day"):
                self.edit("a", deadline=given)
        file = self.stage.folder / "jobs.yaml"
        file.write_text("name: plain\nschedule: '@manually'\ncommand: 'true'\ndeadline: 6:00\n")
        for words, stored in ((("apply", "-f", file), "06:00"), (("update", "plain", "--deadline", "2h"), "2h"), (("update", "plain", "--deadline", ""), None)):
            done = self.stage.ctl("job", *words)
            self.assertEqual((done.returncode, self.stage.get("/jobs/plain").get("deadline")), (0, stored), done.stderr)

    def test_a_restore_reports_no_old_deadline(self):
        for name, deadline in (("old", "02:00"), ("new", "06:00")):
            self.job(name, schedule="0 1 * * *", deadline=deadline)
            self.commands.hold(name)
        self.api("PUT", "/notifiers/slow", {**self.inbox.notifier("slow", on=[RISK]), "group_wait": "5m"})
        self.job("waits", schedule="0 1 * * *", deadline="06:00", **ONCE)
        self.commands.set_fault("waits")
        self.go_to(at(MONDAY, 1))
        self.told(("waits", RISK))
        snapshot = self.stage.snapshot()
        self.stage.kill_all()
        self.stage.clock.move_to(at(MONDAY, 3))
        self.stage.restore(snapshot)
        self.deadline(self.newest("old"), None)
        self.told(("new", RISK), ("waits", RISK))
        self.go_to(at(MONDAY, 3, 30))
        self.eventually(lambda: sorted(self.inbox.events("slow")), [("new", RISK), ("waits", RISK)])


class Problems(DeadlineCase):
    def problems(self):
        return sorted((one["job_name"], one["kind"], one["params"].get("region")) for one in self.stage.get("/problems")["problems"])

    def test_one_cause_is_one_problem_until_the_work_is_done(self):
        self.api("PUT", "/notifiers/usual", self.inbox.notifier("usual"))
        self.api("PUT", "/notifiers/pager", self.inbox.notifier("pager", on=[RISK, MISSED, "recovered"]))
        self.job("extract", deadline="10m", params={"region": "eu"})
        self.job("load", "extract", **ONCE)
        self.commands.set_fault("load")
        self.trigger("extract", params={"region": "us"})
        self.told(("extract", RISK))
        self.assertEqual(self.problems(), [("load", "work", "us")])
        self.eventually(lambda: self.inbox.events("usual"), [("load", "failed"), ("extract", RISK)])
        self.commands.set_fault("load", None)
        self.trigger("extract")
        self.go_to(self.stage.clock.now() + 11 * MINUTE_S)
        self.told(("extract", RISK), ("extract", MISSED))
        self.assertEqual((self.problems(), self.health("extract")["state"]), ([("extract", "deadline", "us"), ("load", "work", "us")], "ok"))
        self.trigger("extract", params={"region": "us"})
        self.eventually(self.problems, [])
        self.eventually(lambda: self.inbox.events("pager"), [("extract", RISK), ("extract", MISSED), ("extract", "recovered")])
        self.assertEqual(len({notice.alert for notice in self.inbox.accepted if notice.notifier == "pager"}), 1)

    def test_a_dismissed_failure_misses_no_deadline(self):
        self.job("report", deadline="10m", **ONCE)
        self.fail_once("report")
        self.told(("report", RISK))
        problem, = self.stage.get("/problems")["problems"]
        self.api("POST", f"/problems/{problem['id']}/dismiss", {"comment": "not needed"})
        self.go_to(self.stage.clock.now() + 11 * MINUTE_S)
        self.deadline(self.newest("report"), None)
        self.assertEqual((self.problems(), self.inbox.events("chat")), ([], [("report", RISK)]))

    def test_it_holds_when_no_run_starts(self):
        self.job("payroll", schedule="0 1 * * *", missed_run_policy="ignore", deadline="2h")
        self.job("pay", "payroll", deadline="2h")
        self.go_to(at(MONDAY, 3, 1))
        self.told(*((name, MISSED) for name in ("payroll", "pay")))
        self.assertEqual((self.started(), sorted(self.overview())), ([], [("pay", "missed"), ("payroll", "missed")]))
        self.trigger("payroll")
        self.eventually(self.problems, [])

    def test_a_job_that_has_disabled_itself_keeps_its_deadlines(self):
        self.job("stopped", schedule="0 1 * * *", deadline="1h", disable_on_failure=1, **ONCE)
        self.commands.set_fault("stopped")
        self.go_to(at(MONDAY, 1))
        self.told(("stopped", RISK))
        for count, day in enumerate((MONDAY, TUESDAY), 1):
            self.go_to(at(day, 2, 1))
            self.told(("stopped", RISK), *[("stopped", MISSED)] * count)
        self.commands.set_fault("stopped", None)
        self.api("POST", "/jobs/stopped/enable")
        self.trigger("stopped")
        self.eventually(self.problems, [])

    def test_a_job_that_has_disabled_itself_misses_no_deadline_of_an_excluded_day(self):
        self.api("PUT", "/calendars/closed", {"periods": [{"from": rfc3339(TUESDAY), "to": rfc3339(at(TUESDAY, 23))}]})
        self.job("stopped", schedule="0 1 * * *", deadline="1h", disable_on_failure=1, exclude=["closed"], **ONCE)
        self.commands.set_fault("stopped")
        self.go_to(at(MONDAY, 1))
        for hours, count in ((2, 1), (26, 1), (50, 2)):
            self.go_to(at(MONDAY, hours, 1))
            self.told(("stopped", RISK), *[("stopped", MISSED)] * count)

    def test_an_approval_needs_time(self):
        self.job("deploy", deadline="20m", approval=True)
        run = self.api("POST", "/jobs/deploy/trigger")
        self.deadline(run, "on_time")
        self.stage.clock.move_to(self.stage.clock.now() + 6 * MINUTE_S)
        self.told(("deploy", RISK))
        self.then("POST", f"/executions/{run['id']}/approve")
        self.eventually(self.problems, [])


class Hosts(TestCase):
    def test_on_hosts_and_within_a_scope(self):
        node = self.enterContext(Node(listens()))
        fleet, hook = self.enterContext(Fleet(node)), self.enterContext(Receiver())
        fleet.add("web-1", "web-2")
        self.assertIn(MISSED, node.put("/api/v1/notifiers/ops", {"webhook": hook.url, "group_wait": "0s"}).json["on"])
        for name, fields in (("one", {"all": False}), ("all", {}), ("alone", {"autonomous": True})):
            fleet.job(name, deadline="1h", **fields)
            self.assertEqual(node.execution(fleet.run(name)["id"])["deadline"]["state"], "met")
        fleet.job("late", deadline="1s", tags={"team": "a"})
        fleet.hold("late")
        run = node.trigger("late")["id"]
        wait_for(lambda: any(b"late missed its deadline" in body for *_, body in hook.received), "the message")
        for team, count in (("a", 1), ("b", 0)):
            token = node.post("/api/v1/tokens", {"name": team, "role": "viewer", "tags": {"team": team}}).json["token"]
            self.assertEqual(len(deadlines_in(node.get("/api/v1/attention", headers={"Authorization": f"Bearer {token}"}).json)), count)
        fleet.release("late")
        self.assertEqual(node.ended(run)["deadline"]["state"], "missed")
        self.check_what_does_not_meet_it(node, fleet)
        self.check_causes(node)
        self.check_a_late_report(node, fleet, hook)

    def check_what_does_not_meet_it(self, node, fleet):
        fleet.job("partly", deadline="1h", placement={"hosts": ["web-1", "absent"], "all": True})
        node.create(name="called", schedule="@manually", command=f"mkdir {fleet.folder}/called && exit 1; true", deadline="1h", **ONCE)
        runs = [fleet.run("partly") for _ in range(2)]
        for count in (1, 2):
            node.post("/api/v1/jobs/called/calls", {"calls": [{"delay": "0s"}]})
            wait_for(lambda: sum(run["status"] in ("failed", "success") for run in node.executions("called")) == count, "the call")
        runs += node.executions("called", status="failed") + node.executions("called", status="success")
        self.assertEqual([(run["status"], node.execution(run["id"])["deadline"]["state"]) for run in runs],
                         [("success", "at_risk"), ("success", "at_risk"), ("failed", "at_risk"), ("success", "met")])

    def check_causes(self, node):
        node.create(name="top", schedule="@manually", command="true", deadline="1s", tags={"team": "c"})
        node.create(name="secret", schedule="@manually", command="true", depends_on=["top"], approval=True)
        node.trigger("top")
        token = node.post("/api/v1/tokens", {"name": "c", "role": "viewer", "tags": {"team": "c"}}).json["token"]
        for options, name in (({}, "secret"), ({"headers": {"Authorization": f"Bearer {token}"}}, "a step")):
            wait_for(lambda: f"{name} waits for approval" in " ".join(one["text"] for one in node.get("/api/v1/attention", **options).json["findings"]), "the cause")

    def check_a_late_report(self, node, fleet, hook):
        """The command succeeds while its agent is down."""
        agent = fleet.agents["web-1"]
        fleet.hold("away")
        fleet.job("away", hosts="web-1", all=False, autonomous=True, schedule="* * * * * *", concurrency="forbid", deadline="1h")
        run, = wait_for(lambda: node.executions("away", status="running"), "the run")
        fleet.await_starts("away", 1)
        agent.stop()
        fleet.release("away")
        node.clock.step(1)
        seconds = math.ceil(node.clock.now() - instant(run["scheduled_time"]))
        self.assertEqual(node.patch("/api/v1/jobs/away", {"deadline": f"{seconds}s"}).status, 200)
        wait_for(lambda: any(b"away missed its deadline" in body for *_, body in hook.received), "the message")
        wait_for(lambda: node.execution(run["id"])["deadline"]["state"] == "missed", "the missed deadline")
        agent.start()
        wait_for(lambda: node.execution(run["id"])["deadline"]["state"] == "met", "the late report to meet the deadline")


if __name__ == "__main__":
    unittest.main()
