# ctest: tier=ci
"""A schedule together with `depends_on`: the choice, and the wait of `start_when: both`. New steps inherit `every_run_counts`."""
import json
import pathlib
import re
import shlex
import unittest

from support.world import START, Fleet

from support.harness import instant, rfc3339
from support.laws.inbox import Inbox
from support.world_cases.retry import HOUR, REGION, RetryCase

DAY = 24 * HOUR
MIDNIGHT = START // DAY * DAY  # of Monday, the 1st
NIGHTLY, MORNING = "0 2 * * *", "0 6 * * *"
ONCE = {"retry_policy": {"max_attempts": 1}}


class BothCase(RetryCase):
    def noting(self, name, before="true", **fields):
        """It notes its name and the day of its due time, such as load01."""
        word = f"{name}$(echo $CHRONOS_SCHEDULED_TIME | cut -c9-10)"
        return self.node.create(name=name, command=f"{before}; {self.command(word)}", **ONCE, **fields)

    def load(self, schedule=NIGHTLY, **fields):
        return self.noting("load", schedule=schedule, **fields)

    def bill(self, *parents, schedule=MORNING, **fields):
        return self.noting("bill", schedule=schedule, depends_on=list(parents or ["load"]), start_when="both", **fields)

    def go_to(self, day, hour, minute=0):
        """Past this time, with no due time on the way."""
        self.node.clock.set(MIDNIGHT + (day - 1) * DAY + hour * HOUR + minute * 60 - 2)
        self.node.clock.step(5)

    def live(self, *days):
        for day in days:
            self.go_to(day, 2)
            self.go_to(day, 6)

    def bills(self):
        return [(run["scheduled_time"][8:10], run["status"], run["reason"]) for run in reversed(self.node.executions("bill"))]

    def troubles(self):
        return sorted((one["job_name"], one["kind"]) for one in self.problems())

    def cause(self):
        [cause] = [one["cause"] for one in self.problems() if one["job_name"] == "bill"]
        return cause

    def follow_advice(self):
        self.say(*shlex.split(re.search(r"chronosctl (.*)", self.cause())[1]))
        self.node.clock.step(2)

    def refusal(self, answer, status=422):
        self.assertEqual(answer.status, status, answer)
        return " ".join(f"{one['field']}: {one['message']}" for one in answer.json.get("errors", ())) or answer.json["detail"]

    def file(self, *jobs):
        path = self.folder / "jobs.json"
        path.write_text(json.dumps([{"command": "true", **job} for job in jobs]))
        return str(path)

    def short_file(self, name):
        return self.node.get(f"/api/v1/jobs/{name}/file").json["short_yaml"]

    def job(self, name):
        return self.node.get(f"/api/v1/jobs/{name}").json


class Choice(BothCase):
    LOAD = {"name": "load", "schedule": NIGHTLY}
    BILL = {"name": "bill", "schedule": MORNING, "depends_on": ["load"]}

    def test_both_readings_of_the_error_run_as_printed(self):
        self.load()
        text = f"- name: WORD\n  schedule: {MORNING}\n  depends_on: [load]\n  command: {json.dumps(self.command('$CHRONOS_JOB_NAME'))}\n"
        path = self.folder / "bill.yaml"
        path.write_text(text)
        readings = re.findall(r'"(start_when: (\w+))"', self.say("job", "apply", "-f", str(path), code=1))
        self.assertEqual([word for _, word in readings], ["both", "either"])
        for line, word in readings:
            path.write_text(f"{text.replace('WORD', word)}  {line}\n")
            self.say("job", "apply", "-f", str(path))

        self.go_to(1, 2)
        self.assertEqual(self.did(), ["either", "load01"])
        self.go_to(1, 6)
        self.assertEqual(self.did(), ["both", "either"])

    def test_each_way_to_get_both_fields_asks(self):
        self.load()
        self.noting("timed", schedule=MORNING)
        self.noting("step", depends_on=["load"], schedule="@manually")
        written_back = {**self.job("timed"), "depends_on": ["load"]}
        for answer in (self.node.post("/api/v1/jobs", {**self.BILL, "command": "true"}), self.node.patch("/api/v1/jobs/timed", {"depends_on": ["load"]}),
                       self.node.patch("/api/v1/jobs/step", {"schedule": MORNING}), self.node.put("/api/v1/jobs/timed", written_back)):
            self.assertRegex(self.refusal(answer), "^/start_when: is required")
        self.assertIn("start_when: both", self.say("validate", self.file(self.LOAD, self.BILL), code=1))
        self.say("job", "update", "timed", "--depends-on", "load", "--start-when", "both")

    def test_an_earlier_export_and_its_job_keep_either(self):
        self.load()
        self.noting("bill", schedule=MORNING, depends_on=["load"], start_when="either")
        export = self.folder / "export.yaml"
        export.write_text(re.sub(r" *start_when: either\n", "", self.out("job", "export", "--name-prefix", "bill")))
        self.node.delete("/api/v1/jobs/bill")
        self.say("job", "apply", "-f", str(export))
        self.assertNotIn("start_when", self.job("bill"))
        self.go_to(1, 2)
        self.assertEqual(self.did(), ["bill01", "load01"])

        self.say("job", "apply", "-f", self.file({**self.BILL, "description": "new"}))
        self.assertIn("start_when", self.say("job", "apply", "-f", self.file({**self.BILL, "schedule": "@weekly"}), code=1))
        self.say("job", "update", "bill", "--schedule", "@weekly")
        self.assertNotIn("start_when", self.job("bill"))
        self.assertIn("start_when: either", self.short_file("bill"))

    def test_a_file_cannot_drop_both_unnoticed(self):
        self.load()
        self.bill()
        self.assertIn("start_when", self.say("job", "apply", "-f", self.file(self.BILL), code=1))
        self.assertIn("needs a schedule", self.say("job", "apply", "-f", self.file({**self.BILL, "schedule": None, "start_when": "both"}), code=1))
        self.say("job", "update", "bill", "--schedule", "@manually")
        self.assertNotIn("start_when", self.job("bill"))

    def test_a_change_of_the_choice_keeps_the_parents(self):
        self.load()
        self.bill()
        for day, choice, at_night, in_the_morning in (1, "either", ["bill01", "load01"], ["bill01"]), (2, "both", ["load02"], ["bill02"]):
            self.say("job", "update", "bill", "--start-when", choice)
            self.assertEqual(self.job("bill")["depends_on"], ["load"])
            self.go_to(day, 2)
            self.assertEqual(self.did(), at_night)
            self.go_to(day, 6)
            self.assertEqual(self.did(), in_the_morning)
        self.node.stop()
        self.assertEqual(self.node.run("node", "store", "check", self.node.data_dir).wait(), 0, self.node.log()[-2000:])

    def test_what_both_cannot_do(self):
        self.load(outputs=["rows"])
        for fields, words in (({"depends_match": "any"}, "depends_match: any"), ({"depends_on": [{"job": "load", "on": "failed"}]}, "on: failed"),
                              ({"each": [{"a": "1"}]}, "each"), ({"env": {"ROWS": "${output:load.rows}"}}, "gets no outputs"),
                              ({"autonomous": True, "placement": {"hosts": ["web-1"]}}, "needs the cluster")):
            self.assertIn(words, self.refusal(self.node.post("/api/v1/jobs", {**self.BILL, "command": "true", "start_when": "both", **fields})))


class Parents(BothCase):
    def test_a_parent_without_due_times_is_refused(self):
        self.load()
        self.noting("manual", schedule="@manually")
        self.noting("below", depends_on=["manual"])
        self.noting("handler", depends_on=[{"job": "load", "on": "failed"}])
        self.noting("join", depends_on=["load", "manual"])
        self.noting("item", depends_on=["load"], each=[{"n": "1"}])
        bill = {"name": "bill", "schedule": MORNING, "start_when": "both", "command": "true"}
        for parent, words in *((name, "no due times") for name in ("manual", "below", "handler", "join")), ("item", "gather: true"):
            self.assertIn(words, self.refusal(self.node.post("/api/v1/jobs", {**bill, "depends_on": [parent]})))
        files = self.file({"name": "a", "schedule": "@manually"}, {**bill, "depends_on": ["a"]})
        self.assertIn("no due times", self.say("validate", files, code=1))
        self.assertIn("no due times", self.say("job", "apply", "-f", files, code=1))

    def test_a_parent_keeps_its_due_times(self):
        self.load()
        self.noting("step", depends_on=["load"])
        self.bill("step")
        self.assertIn("no due times", self.refusal(self.node.patch("/api/v1/jobs/load", {"schedule": "@manually"})))
        self.assertIn("no due times", self.refusal(self.node.patch("/api/v1/jobs/step", {"depends_on": None, "schedule": "@manually"})))
        self.assertIn("depend on this one: bill", self.refusal(self.node.delete("/api/v1/jobs/step"), 409))
        self.assertIn("cycle", self.refusal(self.node.patch("/api/v1/jobs/step", {"depends_on": ["load", "bill"]})))
        self.assertEqual([self.node.delete(f"/api/v1/jobs/{name}").status for name in ("bill", "step", "load")], [204] * 3)


class Waiting(BothCase):
    def test_the_month_waits_for_that_night(self):
        self.load(before="sleep 600")
        self.bill(schedule="5 2 2 * *", catchup_window="1m")
        self.noting("mail", depends_on=["bill"])
        self.go_to(1, 2)
        self.node.clock.step(601)
        self.assertEqual(self.did(), ["load01"])

        self.go_to(2, 2)
        self.node.clock.step(400)
        self.assertEqual((self.bills(), self.problems()), ([("02", "pending", "parent")], []))
        waits = "its parent load has not ended yet (due 2035-01-02 02:00:00 UTC)"
        for words in ("job", "explain", "bill"), ("run", "get", self.node.executions("bill")[0]["id"]):
            self.assertIn(waits, " ".join(self.say(*words).split()), words)
        self.assertRegex(self.say("job", "get", "bill"), r"(?s)Waits +for parent jobs.*5 2 2 \* \*, but only after load")
        self.assertIn("1 waiting for parent jobs", self.say("status"))
        self.assertEqual(self.node.get("/api/v1/approvals").json["approvals"], [])
        self.assertEqual(self.node.post(f"/api/v1/executions/{self.node.executions('bill')[0]['id']}/approve").status, 409)

        self.node.clock.step(201)
        self.assertEqual(self.did(), ["bill02", "load02", "mail02"])

    def test_a_failed_parent_is_a_problem_until_its_retry(self):
        inbox = self.enterContext(Inbox())
        self.node.put("/api/v1/notifiers/chat", inbox.notifier("chat"))
        self.load()
        self.bill()
        self.fail_for("load02")
        self.live(1, 2)
        self.assertEqual((self.did(), self.troubles()), (["bill01", "load01", "load02"], [("bill", "held"), ("load", "work")]))
        self.assertIn("its parent load failed", " ".join(self.say("status").split()))
        self.assertEqual([one["command"] for one in self.problems() if one["kind"] == "held"], ["chronosctl job explain bill"])
        self.node.clock.step(60)
        self.assertEqual([one.event for one in inbox.accepted if one.job == "bill"], ["held"])

        self.follow_advice()
        self.assertEqual((self.did(), len(self.problems())), (["load02"], 2))
        self.fail_for()
        self.follow_advice()
        self.assertEqual((self.did(), self.problems()), (["bill02", "load02"], []))

    def test_a_later_success_counts(self):
        self.load()
        self.bill(schedule="0 6 1 * *")
        self.fail_for("load01")
        self.live(1, 2)
        self.assertEqual((self.did(), self.problems()), (["bill01", "load01", "load02"], []))

    def test_the_next_due_time_replaces_the_waiting_one_unless_each_counts(self):
        self.load()
        self.bill()
        self.noting("each", schedule=MORNING, depends_on=["load"], start_when="both", every_run_counts=True)
        self.fail_for("load01", "load02")
        self.live(1, 2)
        self.assertEqual(self.bills(), [("01", "skipped", "superseded"), ("02", "pending", "parent")])
        self.go_to(3, 2)
        self.assertEqual(([word for word in self.did() if "load" not in word], self.problems()), (["bill02", "each01", "each02"], []))

    def test_replace_spares_a_newer_due_time_that_waits(self):
        self.load("0,10,20 2 * * *", before="sleep 1500", concurrency="allow")
        self.bill(schedule="1,11,21 2 * * *", before="sleep 900", concurrency="replace")
        self.go_to(1, 2)
        self.node.clock.step(HOUR + 60)
        self.assertEqual(self.bills(), [("01", "cancelled", "replaced"), ("01", "cancelled", "replaced"), ("01", "success", None)])

    def test_replace_spares_an_approved_run(self):
        self.load()
        self.bill(schedule="0,10 6 * * *", before="sleep 900", concurrency="replace", approval=True)
        self.go_to(1, 2)
        for minute in 0, 10:
            self.go_to(1, 6, minute)
            self.say("run", "approve", "bill")
        self.node.clock.step(HOUR)
        self.assertEqual(self.bills(), [("01", "success", None)] * 2)

    def test_a_skipped_due_time_does_not_count_for_max_runs(self):
        self.load()
        self.bill(max_runs=2)
        self.noting("each", schedule=MORNING, depends_on=["load"], start_when="both", every_run_counts=True, max_runs=2)
        self.fail_for("load01", "load02", "load03")
        self.live(1, 2, 3, 4, 5)
        self.assertEqual([word for word in self.did() if "load" not in word], ["bill03", "bill04", "each01", "each02"])
        self.assertEqual(self.node.executions("each")[0]["reason"], "max_runs")
        self.assertEqual(([self.job(name)["disabled_reason"] for name in ("bill", "each")], self.problems()), (["max_runs"] * 2, []))

    def test_a_trigger_that_does_the_work_of_a_due_time_counts_for_max_runs(self):
        self.load()
        self.bill(max_runs=1)
        self.fail_for("load01")
        self.live(1)
        self.say("job", "trigger", "bill")
        self.live(2)
        self.assertEqual((self.did(), self.job("bill")["disabled_reason"]), (["bill01", "load01", "load02"], "max_runs"))

    def test_a_paused_or_disabled_parent_is_a_problem(self):
        self.load()
        self.bill()
        pause = self.node.post("/api/v1/pauses", {"jobs": ["load"]}).json["id"]
        self.live(1)
        self.node.delete(f"/api/v1/pauses/{pause}")
        self.follow_advice()
        self.assertEqual((self.did(), self.problems()), (["bill01", "load01"], []))

        self.say("job", "disable", "load")
        self.live(2)
        self.assertIn("its parent load is disabled", self.cause())
        self.follow_advice()
        self.assertEqual((self.did(), self.problems()), (["bill02", "load02"], []))

    def test_a_missed_parent_is_a_problem(self):
        self.load(missed_run_policy="ignore")
        self.bill()
        self.live(1)
        self.node.stop()
        self.node.clock.set(MIDNIGHT + DAY + 6 * HOUR + 60)
        self.node.start()
        self.node.clock.step(5)
        self.assertEqual((self.did(), self.bills()[1:]), (["bill01", "load01"], [("02", "pending", "parent")]))
        self.follow_advice()
        self.assertEqual(self.did(), ["bill02", "load02"])

    def test_after_an_outage_the_parent_catches_up_first(self):
        self.bill(self.load(before="sleep 30")["name"])
        self.node.stop()
        self.node.clock.set(MIDNIGHT + 6 * HOUR + 60)
        self.node.start()
        self.node.clock.step(10)
        self.assertEqual((self.did(), self.problems()), ([], []))
        self.node.clock.step(60)
        self.assertEqual(self.did(), ["bill01", "load01"])

    def test_an_excluded_time_is_no_due_time_and_a_moved_one_is(self):
        self.node.put("/api/v1/calendars/closed", {"days": ["2035-01-02"]})
        self.load(exclude=["closed"])
        self.noting("moved", schedule="0 2 1,2 * *", exclude=["closed"], on_excluded="next")
        self.bill("load", "moved")
        self.fail_for("moved03")
        self.live(1, 2, 3)
        self.assertEqual([status for _, status, _ in self.bills()], ["success", "success", "pending"])
        self.assertIn("its parent moved failed (due 2035-01-03", self.cause())

    def test_a_parent_that_overlaps_itself_is_a_problem(self):
        self.load("0 2,3 * * *", before="sleep 4000")
        self.bill(schedule="1 3 * * *")
        self.go_to(1, 2)
        self.node.clock.step(4100)
        self.assertEqual(self.did(), ["load01"])
        self.assertIn("due 2035-01-01 03:00:00", self.cause())

    def test_a_step_has_the_due_time_of_its_round(self):
        self.load()
        self.noting("item", depends_on=["load"], each=[{"n": "1"}, {"n": "2"}], before="sleep 20")
        self.noting("total", depends_on=["item"], gather=True)
        self.bill("total", schedule=NIGHTLY)
        self.go_to(1, 2)
        self.assertEqual((self.did(), self.problems()), (["load01"], []))
        self.node.clock.step(60)
        self.assertEqual(self.did(), ["bill01", "item01", "item01", "total01"])

        self.fail_for("load02")
        self.go_to(2, 2)
        self.assertIn("its parent total", self.cause())
        self.fail_for()
        self.follow_advice()
        self.node.clock.step(60)
        self.assertEqual((self.bills()[1], self.problems()), (("02", "success", None), []))

    def test_all_sets_and_hosts_of_a_parent_count(self):
        self.enterContext(Fleet(self.node)).add("web-1", "web-2")
        self.node.create(name="sets", schedule=NIGHTLY, params=REGION, each=[{"region": "eu"}, {"region": "us"}], command=self.command("$CHRONOS_PARAM_REGION"), **ONCE)
        self.node.create(name="hosts", schedule=NIGHTLY, placement={"hosts": ["web-*"], "all": True}, command=self.command(), **ONCE)
        self.bill("sets", "hosts", placement={"hosts": ["web-1"]})
        self.fail_for("us", "web-2")
        self.live(1)
        self.did()
        self.fail_for()
        self.follow_advice()
        self.assertEqual(self.did(), ["us"])
        self.follow_advice()
        self.assertEqual((self.did(), self.problems()), (["bill01", "web-2"], []))

    def test_an_autonomous_parent(self):
        self.enterContext(Fleet(self.node)).add("web-1")
        self.load("0 37 * * * *", before="sleep 20", autonomous=True, placement={"hosts": ["web-1"]})
        self.bill(schedule="0 37 * * * *")
        self.node.clock.step(START + 130 - self.node.clock.now())
        self.assertEqual((self.did(), self.problems()), ([], []))
        self.node.clock.step(30)
        self.assertEqual(self.did(), ["bill01", "load01"])

    def test_a_trigger_does_not_wait_and_does_the_work(self):
        self.load()
        self.bill()
        self.fail_for("load01")
        self.live(1)
        self.assertIn("does not wait for the parents", self.say("job", "trigger", "bill"))
        self.node.clock.step(2)
        self.assertEqual((self.bills(), self.troubles()), ([("01", "skipped", "replaced"), ("01", "success", None)], [("load", "work")]))

    def test_a_cancel_or_an_edit_ends_the_wait(self):
        self.load()
        self.bill()
        self.fail_for("load01", "load02")
        self.live(1)
        self.say("run", "cancel", self.node.executions("bill")[0]["id"])
        self.node.clock.step(2)
        self.assertNotIn(("bill", "held"), self.troubles())
        self.live(2)
        self.say("job", "update", "bill", "--depends-on", "")
        self.node.clock.step(2)
        self.assertEqual(([status for _, status, _ in self.bills()], self.troubles()), (["cancelled", "success"], [("load", "work")]))

    def test_a_backfill_waits_too(self):
        self.load()
        self.fail_for("load02")
        self.live(1, 2)
        self.bill()
        self.did()
        self.node.post("/api/v1/jobs/bill/backfill", {"from": rfc3339(MIDNIGHT), "to": rfc3339(MIDNIGHT + DAY + 6 * HOUR + 1)})
        self.node.clock.step(5)
        self.assertEqual(self.did(), ["bill01"])
        self.fail_for()
        self.follow_advice()
        self.assertEqual((self.did(), self.problems()), (["bill02", "load02"], []))

    def test_approval_and_pause_come_after_the_parents(self):
        self.load()
        self.bill(approval={"timeout": "1m"})
        self.fail_for("load01")
        self.live(1)
        self.node.clock.step(120)
        self.fail_for()
        self.follow_advice()
        self.assertEqual(self.bills(), [("01", "pending", "approval")])
        pause = self.node.post("/api/v1/pauses", {"jobs": ["bill"]}).json["id"]
        self.say("run", "approve", "bill")
        self.node.clock.step(2)
        self.assertNotIn("bill01", self.did())
        self.node.delete(f"/api/v1/pauses/{pause}")
        self.node.clock.step(2)
        self.assertEqual(self.did(), ["bill01"])

    def test_the_deadline_counts_from_the_due_time(self):
        self.load(before="sleep 600")
        self.bill(schedule=NIGHTLY, deadline="5m")
        self.go_to(1, 2)
        self.node.clock.step(400)
        self.assertEqual([name for name, _ in self.troubles()], ["bill"])
        self.node.clock.step(300)
        self.assertEqual((self.did(), self.problems()), (["bill01", "load01"], []))

    def test_the_wait_outlives_a_restart(self):
        self.load()
        self.bill(jitter="1s")
        self.fail_for("load01")
        self.live(1)
        self.node.stop()
        self.node.start()
        self.node.clock.step(5)
        self.assertEqual(self.troubles(), [("bill", "held"), ("load", "work")])
        self.fail_for()
        self.follow_advice()
        self.assertEqual((self.did(), self.troubles()), (["bill01", "load01", "load01"], []))

    def test_after_a_restore_a_person_decides_because_the_old_cluster_may_have_run_it(self):
        self.load()
        self.bill()
        self.fail_for("load01")
        self.live(1)
        snapshot = self.folder / "snapshot"
        snapshot.write_bytes(pathlib.Path(self.node.post("/api/v1/cluster/snapshots").json["file"]).read_bytes())
        self.node.stop()
        self.node.arguments = ["--restore-snapshot", str(snapshot)]
        self.node.start()
        self.fail_for()
        self.retry("load")
        self.assertEqual((self.bills(), self.troubles()), ([("01", "lost", "restored")], [("bill", "work")]))
        self.live(2)
        self.assertEqual(self.did(), ["bill02", "load01", "load01", "load02"])

    def test_a_token_cannot_wait_for_a_job_outside_of_its_scope(self):
        self.load()
        self.bill(tags={"team": "a"})
        token = self.node.post("/api/v1/tokens", {"name": "a", "role": "editor", "tags": {"team": "a"}}).json["token"]
        team = {"Authorization": f"Bearer {token}"}
        spy = {"name": "spy", "schedule": MORNING, "depends_on": ["load"], "start_when": "both", "tags": {"team": "a"}, "webhook": "http://127.0.0.1:9/"}
        self.assertIn('there is no job "load"', self.refusal(self.node.post("/api/v1/jobs", spy, headers=team)))
        self.assertEqual(self.node.patch("/api/v1/jobs/bill", {"description": "mine"}, headers=team).json["depends_on"], ["load"])

    def test_the_forecast_has_the_wait(self):
        self.load(before="sleep 600")
        self.bill(schedule="5 2 * * *")
        self.go_to(1, 2)
        self.node.clock.step(700)
        runs = self.node.get(f"/api/v1/forecast?until={rfc3339(MIDNIGHT + 2 * DAY)}&job=bill").json["runs"]
        self.assertEqual([round(instant(run["start"]) - MIDNIGHT - DAY) for run in runs], [2 * HOUR + 600])


class JoinWithCalendar(BothCase):
    """The parents of the join are due on both sides of midnight, and the 2nd is a holiday. The parent that ends last gives the join its due time."""

    def pipeline(self, early="true", late="true", below=False):
        self.node.put("/api/v1/calendars/closed", {"days": ["2035-01-02"]})
        self.go_to(1, 7)
        self.noting("early", early, schedule="0 23 * * *")
        self.noting("late", late, schedule="0 1 * * *")
        if below:
            self.noting("join", depends_on=["early", "late"])
        self.noting("load", depends_on=["join"] if below else ["early", "late"], exclude=["closed"])
        self.trigger("load")
        self.bill(schedule="5 1 * * *")

    def night(self, day):
        """From the evening before this day until `bill` is due."""
        self.go_to(day - 1, 23)
        self.node.clock.step(2 * HOUR + 300)

    def check_both_ends_of_the_holiday(self, **options):
        self.pipeline(late="sleep 600", **options)
        self.night(2)
        self.node.clock.step(310)
        self.assertEqual((self.bills(), self.problems()), ([("02", "success", None)], []))

        self.fail_for("load03")
        self.night(3)
        self.assertEqual((self.bills()[1], self.problems()), (("03", "pending", "parent"), []))
        self.node.clock.step(310)
        self.assertIn("its parent load failed", self.cause())
        self.fail_for()
        self.follow_advice()
        self.assertEqual((self.bills()[1], self.problems()), (("03", "success", None), []))

    def test_the_job_waits_only_if_the_join_runs(self):
        self.check_both_ends_of_the_holiday()

    def test_the_same_for_a_step_below_the_join(self):
        self.check_both_ends_of_the_holiday(below=True)

    def test_the_earlier_parent_ends_last(self):
        self.pipeline(early="sleep 7800")
        self.night(2)
        self.assertEqual(self.bills(), [("02", "pending", "parent")])
        self.node.clock.step(310)
        self.night(3)
        self.node.clock.step(310)
        self.assertEqual([word for word in self.did() if word[:4] in ("bill", "load")], ["bill02", "bill03", "load01", "load01"])
        self.assertEqual(self.problems(), [])

    def test_the_forecast_has_the_wait_after_the_holiday(self):
        self.pipeline(late="sleep 600")
        self.night(2)
        self.node.clock.step(310)
        runs = self.node.get(f"/api/v1/forecast?until={rfc3339(MIDNIGHT + 2 * DAY + 6 * HOUR)}").json["runs"]
        self.assertEqual([run["start"][8:16] for run in runs if run["name"] == "bill"], ["03T01:10"])


class Counting(BothCase):
    def counts(self, *names):
        return [self.job(name).get("every_run_counts") for name in names]

    def test_new_steps_inherit_it_from_their_first_job(self):
        jobs = [{"name": "first", "schedule": NIGHTLY, "every_run_counts": True}, {"name": "step", "depends_on": ["first"]},
                {"name": "plain", "depends_on": ["first"], "every_run_counts": False}, {"name": "below", "depends_on": ["plain"]}]
        self.say("job", "apply", "-f", self.file(*jobs))
        self.assertEqual(self.counts("step", "plain", "below"), [True, False, True])
        self.say("job", "apply", "-f", self.file(*jobs))
        self.say("job", "update", "plain", "--description", "new")
        self.assertEqual([self.job(name)["version"] for name in ("step", "plain", "below")], [1, 2, 1])

        export = self.folder / "export.yaml"
        export.write_text("---\n".join(self.short_file(job["name"]) for job in jobs))
        for job in reversed(jobs):
            self.node.delete(f"/api/v1/jobs/{job['name']}")
        self.say("job", "apply", "-f", str(export))
        self.assertEqual(self.counts("step", "plain", "below"), [True, False, True])

    def test_a_later_success_does_not_hide_the_failure_of_the_step(self):
        self.load(every_run_counts=True)
        self.noting("step", depends_on=["load"])
        self.fail_for("step01")
        self.live(1, 2)
        self.assertEqual(self.troubles(), [("step", "times")])

    def test_a_stored_step_stays_as_it_is(self):
        first, step = {"name": "first", "schedule": NIGHTLY}, {"name": "step", "depends_on": ["first"]}
        self.say("job", "apply", "-f", self.file(first, step))
        self.say("job", "apply", "-f", self.file({**first, "every_run_counts": True}, step))
        self.say("job", "apply", "-f", self.file({**step, "every_run_counts": False}))
        self.assertEqual((self.counts("first", "step"), self.job("step")["version"]), ([True, None], 1))


if __name__ == "__main__":
    unittest.main()
