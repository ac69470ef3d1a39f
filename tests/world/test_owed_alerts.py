# ctest: tier=main
"""Whatever is open is owed to its notifiers, silence is visible, and a planned stop does not settle work that counts."""
import json
import re
import shlex
import unittest

from support.world import START, Fleet

from support.world_cases import on_call
from support.harness import Receiver, rfc3339
from support.world_cases.on_call import EACH_MINUTE
from support.world_cases.problems import DAY_S, HOUR_S

ON_ALL = {"placement": {"hosts": ["web-*"], "all": True}}


class Case(on_call.Case):
    def states(self):
        self.node.clock.step(1)
        return [alert["state"] for alert, in self.problems("alert")]

    def codes(self, answer):
        return [warning["code"] for warning in answer.get("warning_details", [])]

    def follow(self, advice):
        self.out(*shlex.split(advice.split("chronosctl ")[1]))
        self.node.clock.step(3)

    def repair(self, warning):
        problem, *_ = json.loads(self.out(*shlex.split(warning.split("chronosctl ")[1]), "-o", "json"))["problems"]
        self.follow(problem["command"])

    def successes(self, job):
        return [run for run in self.node.executions(job) if run["status"] == "success"]


class Owed(Case):
    def test_each_state_of_an_alert(self):
        self.notifier("chat", on=["missed"])
        self.broken("sync", schedule="@daily")
        for command in (["status"], ["problem", "get", "sync"]):
            self.assertRegex(self.out(*command), "(?i)alert:? +nobody will get one, because no notifier sends the event failed")
        self.notifier("chat", notify_after_failures=3, notify_after="1h")
        self.assertIn("chat waits for 3 failures in a row, or until 2035-01-01 01:35", self.out("status"))
        self.mute(120, job="sync")
        self.assertEqual(self.states(), ["muted"])
        self.out("job", "pause", "sync", "--for", "1m")
        self.assertEqual(self.states(), ["paused"])
        refusing = self.enterContext(Receiver(lambda path, nth: (403, {}, b"")))
        self.notifier("chat", webhook=refusing.url)
        self.minutes(12)
        self.assertIn("failing", self.states())
        self.notifier("chat")
        self.assertEqual(self.states(), ["delivered"])

    def test_an_early_warning_outlasts_a_mute_a_restart_and_a_failed_delivery(self):
        def state():
            return self.api("GET", "/attention")["early_warnings"][0]["alert"]["state"]

        refusing = self.enterContext(Receiver(lambda path, nth: (403, {}, b"")))
        self.notifier("chat", on=["early_warning"], webhook=refusing.url)
        self.node.create(name="backup", schedule="0 3 * * *", command=str(self.folder / "run"))
        self.mute(600, job="backup")
        self.minutes(5)
        self.restart()
        self.assertEqual(state(), "muted")
        self.minutes(15)
        self.assertEqual(state(), "failing")
        for name in ("chat", "new"):
            self.notifier(name, on=["early_warning"])
        self.minutes(10)
        self.assertEqual((state(), len(self.told()), len(self.told("new"))), ("delivered", 1, 1))

    def test_a_new_cause_of_an_early_warning_is_sent(self):
        self.notifier("chat", on=["early_warning"])
        self.node.create(name="backup", schedule="0 3 * * *", command=str(self.folder / "run"))
        self.minutes(6)
        for edit in (["--description", "the same cause"], ["--cwd", "/nonexistent", "--command", "true"]):
            self.out("job", "update", "backup", *edit)
            self.minutes(6)
        self.assertEqual(["/nonexistent" in event["error"] for event in self.events()], [False, True])

    def test_a_cause_that_changes_before_its_message_is_sent(self):
        self.notifier("chat", on=["early_warning"], group_wait="1m")
        self.node.create(name="backup", schedule="0 3 * * *", timezone="Europe/Berlin", command=str(self.folder / "run"))
        for _ in range(200):
            self.node.clock.step(2)
            if self.api("GET", "/attention").get("early_warnings"):
                break
        self.assertEqual(self.told(), [])
        self.out("job", "update", "backup", "--cwd", "/nonexistent", "--command", "true")
        self.minutes(6)
        self.assertEqual(["/nonexistent" in event["error"] for event in self.events()], [False, True])
        self.assertIn("at 03:00 UTC+01:00 on", self.events()[1]["summary"])

    def test_a_deadline_ends_the_wait_for_other_events(self):
        self.notifier("chat", group_wait="15m")
        self.notifier("calm", group_wait="15m", notify_after_failures=6)
        self.fails("pay")
        self.job("pay", schedule="36 0 * * *", deadline="2m")
        self.minutes(2)
        self.assertEqual((self.told(), self.told("calm")), (["failed"], ["deadline_at_risk"]))
        self.minutes(2)
        self.assertEqual(self.told("calm")[1:], ["deadline_missed"])

    def test_the_first_refusal_shows_before_a_notifier_that_waits(self):
        refusing = self.enterContext(Receiver(lambda path, nth: (500, {}, b"")))
        self.notifier("chat", webhook=refusing.url)
        self.notifier("calm", notify_after_failures=6)
        self.broken("sync", schedule="@daily")
        for _ in range(2):
            self.assertIn("chat cannot deliver", self.out("problem", "get", "sync"))
            self.minutes(12)

    def test_only_a_delivered_failure_stands_for_a_risk(self):
        self.notifier("calm", notify_after_failures=3)
        self.fails("pay")
        self.job("pay", schedule="36 0 * * *", deadline="3h")
        self.minutes(3)
        self.assertEqual((self.told(), self.told("calm")), (["failed"], ["deadline_at_risk"]))
        self.fails()
        self.follow("chronosctl retry pay")
        self.minutes(2)
        self.assertEqual((self.told()[1:], self.told("calm")[1:]), (["recovered"], ["recovered"]))

    def test_a_threshold_does_not_wait_for_a_step_that_will_not_run(self):
        self.notifier("chat", notify_after_failures=3)
        self.fails("sync", "rollback", "load")
        for first, step, on in (("sync", "rollback", "failed"), ("dump", "load", "success")):
            self.job(first, schedule="36 * * * *")
            self.job(step, depends_on=[{"job": first, "on": on}])
        self.minutes()
        self.assertEqual([event["job"] for event in self.events()], ["rollback"])
        self.out("job", "disable", "dump")
        self.minutes(2)
        self.assertEqual([event["job"] for event in self.events()], ["rollback", "load"])

    def test_a_short_message_names_or_counts_each_job(self):
        self.notifier("chat", webhook={"url": self.hook.url + "/chat", "form": "discord"}, group_wait="1m")
        self.broken(*(f"job-{i:02}-{'x' * 50}" for i in range(30)))
        self.minutes(2)
        line = json.loads(self.hook.received[0][3])["content"].splitlines()[1]
        self.assertEqual(line.count("job-") + int(re.search(r"and (\d+) more$", line)[1]), 30)

    def test_settings_that_lead_to_silence_warn(self):
        job = {"schedule": "@daily", "command": "true", "warn_after": "1m", "max_silence": "2d", "deadline": "1h"}
        self.assertNotIn("no_notifier", self.codes(self.api("POST", "/jobs", {"name": "a", **job})))
        self.notifier("chat", on=["failed"])
        self.notifier("team", tags={"team": "web"})
        self.assertEqual(self.codes(self.api("POST", "/jobs", {"name": "b", **job})).count("no_notifier"), 3)
        self.assertNotIn("no_notifier", self.codes(self.api("POST", "/jobs", {"name": "c", "notify": ["team"], **job})))
        self.assertIn("no_notifier", self.codes(self.api("POST", "/plans", {"jobs": [{"name": "d", **job}]})["changes"][0]))

    def test_a_notifier_that_was_the_only_one_warns(self):
        def lost(*words):
            return re.findall(r"(\w+) of the job (.*) alerts nobody", self.ctl("notifier", *words)[1])

        self.notifier("team", tags={"team": "web"})
        self.job("site", schedule="@daily", deadline="1h", tags={"team": "web"})
        self.job("dump", schedule="@daily", warn_after="1m", max_silence="2d")
        self.job("load", schedule="@daily", warn_after="1m")
        self.assertEqual(lost("set", "chat", "--on", "failed,missed,silent"), [("warn_after", "dump and 1 more")])
        self.assertEqual(lost("set", "chat", "--on", "failed,silent"), [])
        self.assertEqual(lost("set", "team", "--tag", "team=db"), [("deadline", "site")])
        self.assertEqual(lost("delete", "team"), [])
        self.assertEqual(lost("delete", "chat"), [("max_silence", "dump")])

    def test_the_report_awaits_the_end_of_a_pause(self):
        for name, time in (("during", "00:38"), ("after", "00:42")):
            self.notifier(name, on=["report"], report_at=time, timezone="UTC")
        self.job("once", schedule=f"@at {rfc3339(START + 30)}")
        self.job("counts", schedule=EACH_MINUTE, every_run_counts=True)
        self.api("POST", "/pauses", {"until": rfc3339(START + 290)})
        self.minutes(8)
        self.assertEqual([(report["open_problems"], report["missed_jobs"]) for report in self.events("during") + self.events("after")], [(0, 0), (2, 2)])

    def test_status_says_that_there_is_no_notifier(self):
        self.out("notifier", "delete", "chat")
        self.broken(*(f"job-{i}" for i in range(10)))
        self.assertIn("no alerts are set up", self.out("status"))

    def test_a_refresh_token_of_microsoft_warns(self):
        for more, codes in (({"refresh_token": "r"}, 1), ({}, 0)):
            oauth = {"token_url": "https://login.microsoftonline.com/t/oauth2/v2.0/token", "client_id": "id", "client_secret": "s", **more}
            config = {"host": "localhost", "from": "a@example.com", "to": ["b@example.com"], "user": "a", "oauth": oauth}
            answer = self.api("PUT", "/notifiers/mail?dry_run=true", {"executor": "smtp", "config": config})  # a dry run connects to nothing
            self.assertEqual(self.codes(answer).count("refresh_token_expires"), codes)

    def test_a_failure_names_the_revision_of_its_change(self):
        for revision, command, other in (("aaa", "true", "echo 1"), ("bbb", "false", "echo 1"), ("ccc", "false", "echo 2")):
            jobs = [{"name": name, "schedule": "@daily", "command": text} for name, text in (("backup", command), ("other", other))]
            (self.folder / "jobs.json").write_text(json.dumps(jobs))
            self.out("job", "apply", "-f", str(self.folder / "jobs.json"), "--source", "infra", "--revision", revision)
            self.trigger("backup")
        self.assertIn("revision bbb of infra", self.problems()[0]["changes"])

    def test_a_missing_ping_names_the_last_one(self):
        job = self.api("POST", "/jobs", {"name": "nas", "schedule": "40 0 * * *", "ping": {"grace": "10s"}})
        self.node.request("POST", job["ping_url"][job["ping_url"].index("/ping/"):])
        self.minutes(6)
        self.assertRegex(self.problems()[0]["cause"], "last ping came at 2035-01-01 00:35:0.*time zone")
        self.assertIn("counts as failed", self.out("job", "explain", "nas", "--at", rfc3339(START + 300)))

    def test_a_success_without_output(self):
        self.out("notifier", "set", "chat", "--on", "success", "--skip-empty")
        self.notifier("all", on=["success"])
        self.enterContext(Fleet(self.node)).add("web-1")
        for name, before, fields in (("quiet", "", {}), ("loud", "echo hi;", {}), ("far-quiet", "", ON_ALL), ("far-loud", "echo hi;", ON_ALL)):
            self.job(name, before, **fields)
            self.trigger(name)
        self.assertEqual(([event["job"] for event in self.events()], len(self.events("all"))), (["loud", "far-loud"], 4))

    def test_a_success_in_which_one_host_prints(self):
        self.out("notifier", "set", "chat", "--on", "success", "--skip-empty")
        self.enterContext(Fleet(self.node)).add("web-1", "web-2")
        self.job("check", "if [ $CHRONOS_NODE_ID = web-1 ]; then sleep 2; echo full; fi;", **ON_ALL)
        self.trigger("check")
        self.minutes()
        self.assertEqual([(event["host"], event["output"]) for event in self.events()], [("web-1", "full\n")])

    def test_the_report_recalls_what_has_closed(self):
        self.notifier("digest", on=["report"], report_at="00:45", timezone="UTC")
        self.job("late", "sleep 90;", schedule="36 0 * * *", deadline="1m")
        self.job("once", schedule=f"@at {rfc3339(START + 30)}")
        self.job("forgotten", schedule="@daily")
        self.job("asks", approval={"role": "operator"})
        self.trigger("asks")
        self.out("job", "pause", "forgotten")
        self.out("job", "pause", "once", "--for", "1m")
        self.minutes(2)
        self.follow("chronosctl retry once")
        self.minutes(10)
        report, = self.events("digest")
        self.assertEqual([report[key] for key in ("open_problems", "late_jobs", "missed_jobs", "approvals", "paused_jobs")], [0, 1, 1, 1, 1])


class Stops(Case):
    def test_a_pause_leaves_work_that_counts_owed(self):
        self.api("PUT", "/calendars/holidays", {"days": ["2035-01-01"]})
        self.job("once", schedule=f"@at {rfc3339(START + 30)}", after_last="delete")
        self.job("later", schedule=f"@at {rfc3339(START + HOUR_S)}")
        self.job("counts", schedule=EACH_MINUTE, every_run_counts=True)
        self.job("plain", schedule=EACH_MINUTE)
        self.job("first", schedule=EACH_MINUTE)
        self.job("step", depends_on=["first"], every_run_counts=True)
        warnings = self.api("POST", "/pauses", {"until": rfc3339(START + 150)})["warnings"]
        self.job("excluded", schedule=EACH_MINUTE, every_run_counts=True, exclude=["holidays"])
        self.minutes(2)
        self.assertEqual((self.problems(), self.told()), ([], []))
        self.minutes()
        self.assertEqual(sorted(self.problems("job_name", "count")), [("counts", 2), ("once", 1), ("step", 2)])
        self.assertEqual((self.states(), len(warnings)), (["delivered"] * 3, 3))
        for warning in warnings:
            self.repair(warning)
        self.assertEqual((self.problems(), [len(self.successes(job)) for job in ("counts", "step", "plain")]), ([], [3, 3, 1]))

    def test_a_deadline_after_a_pause_still_applies(self):
        self.notifier("digest", on=["report"], report_at="00:45", timezone="UTC")
        for name, deadline in (("saved", "5m"), ("late", "00:41"), ("within", "10s")):
            self.job(name, schedule="36 0 * * *", deadline=deadline)
        self.job("often", schedule=EACH_MINUTE, deadline="5m")
        self.job("unwanted", schedule=f"@at {rfc3339(START + 60)}", deadline="5m")
        pause = self.api("POST", "/pauses", {})
        self.minutes(2)
        self.node.request("DELETE", f"/api/v1/pauses/{pause['id']}")
        self.minutes()
        self.follow(pause["warnings"][0])
        self.dismiss(next(problem for problem in self.problems() if problem["job_name"] == "unwanted" and problem["kind"] != "deadline"))
        self.minutes(8)
        self.assertEqual(sorted((event["job"], event["event"]) for event in self.events() if event["job"] != "unwanted"),
                         [("late", "deadline_at_risk"), ("late", "deadline_missed"), ("late", "missed"), ("saved", "deadline_at_risk"), ("saved", "recovered")])
        self.assertEqual(self.events("digest")[0]["late_jobs"], 1)
        problem, = (one for one in self.problems() if one["kind"] == "deadline")
        self.follow(problem["command"])
        self.assertEqual((self.problems(), len(self.successes("late"))), ([], 1), problem)

    def test_a_pause_keeps_the_deadline_of_a_step(self):
        sets = {"params": {"who": "a"}, "each": [{"who": "b"}]}
        cases = {"parent": {}, "both": {}, "step": {}, "sets": sets, "often": {"schedule": EACH_MINUTE}, "within": {}}
        for name, fields in cases.items():
            self.job(name, **{"schedule": "36 0 * * *", **fields})
            self.job(f"{name}-2", depends_on=[name], deadline="10s" if name == "within" else "5m")
        paused = ["parent", "both", "both-2", "step-2", "sets", "often", "within", "within-2"]
        warnings = self.api("POST", "/pauses", {"jobs": paused, "until": rfc3339(START + 100)})["warnings"]
        self.minutes(8)
        late = ["both-2", "parent-2", "sets-2", "step-2"]
        self.assertEqual(sorted((event["job"], event["event"]) for event in self.events()),
                         [(name, event) for name in late for event in ("deadline_at_risk", "deadline_missed")])
        for warning in warnings:
            self.follow(warning)
        self.assertEqual((self.problems(), [len(self.successes(name)) for name in late]), ([], [1] * 4))

    def test_a_pause_leaves_each_set_of_a_step_owed(self):
        self.job("first", schedule="36 0 * * *", params={"who": "a"}, each=[{"who": "b"}, {"who": "c"}])
        self.job("step", depends_on=["first"], every_run_counts=True)
        self.out("job", "pause", "first", "--for", "90s")
        self.minutes(2)
        self.follow("chronosctl retry --all --yes")
        self.assertEqual((self.problems(), sorted(run["params"]["who"] for run in self.successes("step"))), ([], ["b", "c"]))

    def test_an_alert_of_a_step_has_its_problem_during_the_pause(self):
        self.job("first", schedule=EACH_MINUTE, every_run_counts=True)
        self.job("step", depends_on=["first"], every_run_counts=True)
        self.out("job", "pause", "first", "--for", "200s")
        self.minutes()
        self.assertEqual((self.told(), self.problems()), ([], []))

        self.notifier("steps", on=["blocked", "recovered"])
        self.minutes()
        self.assertEqual((self.events("steps")[-1]["event"], self.problems("job_name")), ("blocked", [("step",)]))
        self.follow(self.problems()[0]["command"])
        self.assertEqual((self.events("steps")[-1]["event"], self.problems(), len(self.successes("step"))), ("recovered", [], 2))

        self.minutes(2)
        self.assertEqual(self.problems("job_name", "blocks"), [("first", ["step"])])

    def test_a_long_pause_reopens_no_work_of_a_step(self):
        self.job("first", schedule=EACH_MINUTE)
        self.job("step", depends_on=["first"], every_run_counts=True)
        self.out("job", "pause", "first")
        self.minutes(2)
        self.follow(self.problems()[0]["command"])
        self.minutes()
        self.assertEqual((self.problems("count"), len(self.successes("step"))), ([(1,)], 2))

    def test_a_date_with_one_run_is_a_one_off_job(self):
        self.notifier("chat", notify_after_failures=6, notify_after="90m")
        self.job("dated", schedule="36 0 1 JAN *", max_runs=1)
        self.job("soon", schedule=EACH_MINUTE, max_runs=1)
        self.job("yearly", schedule="36 0 1 1 *")
        pause = self.api("POST", "/pauses", {"jobs": ["dated", "soon", "yearly"], "until": rfc3339(START + 150)})
        self.assertEqual(self.codes(pause), ["drops_counted_work"])
        self.minutes(2)
        self.assertEqual(self.problems(), [])
        self.minutes()
        self.assertEqual((self.problems("job_name"), self.told()), ([("dated",)], ["missed"]))
        warning, = self.api("POST", "/jobs/dated/retry", {})["warnings"]
        self.follow(warning)
        self.assertEqual((self.problems(), len(self.successes("dated")), self.api("GET", "/jobs/dated")["next_run"]), ([], 1, None))

    def test_a_pause_of_many_jobs_warns_only_of_the_job_that_counts(self):
        plain = [f"plain-{number}" for number in range(999)]
        for name in plain:
            self.job(name, schedule="@daily")
        self.job("report", schedule="@daily", every_run_counts=True)
        self.assertEqual(self.codes(self.api("POST", "/pauses", {"jobs": plain})), [])
        warning, = self.api("POST", "/pauses", {"jobs": [*plain, "report"]})["warnings"]
        self.assertIn("no later run of report", warning)

    def test_a_drain_warns_only_of_work_that_is_due_soon(self):
        self.enterContext(Fleet(self.node)).add("web-1", "web-2")
        for name, seconds in (("past", 30), ("far", 30 * DAY_S)):
            self.job(name, schedule=f"@at {rfc3339(START + seconds)}", **ON_ALL)
        self.job("manual")
        self.job("dated", schedule="0 37 0 1 1 *", max_runs=1, **ON_ALL)
        for name in ("past", "far", "manual", "dated"):
            self.job(f"{name}-2", depends_on=[name], every_run_counts=name == "manual", **ON_ALL)
        self.minutes()
        warnings = self.api("PATCH", "/hosts/web-2", {"draining": True})["warnings"]
        self.assertEqual(re.findall(r"run of (\S+)", str(warnings)), ["dated", "dated-2"])
        self.minutes()
        self.assertEqual(sorted(self.problems("job_name")), [("dated",), ("dated-2",)])

    def test_plain_jobs_use_up_no_check(self):
        lines = (json.dumps({"name": f"plain-{i}", "schedule": "@yearly", "command": "true"}) + "\n" for i in range(5001))
        self.node.request("POST", "/api/v1/jobs:import", "".join(lines).encode(), headers={"Content-Type": "application/x-ndjson"})
        self.api("GET", "/jobs/plain-5000")
        self.job("once", schedule=f"@at {rfc3339(START + HOUR_S)}")
        warning, = self.api("POST", "/pauses", {})["warnings"]
        self.assertIn("run of once", warning)

    def test_a_host_with_an_unknown_result_leaves_the_job(self):
        fleet = self.enterContext(Fleet(self.node))
        fleet.add("web-1", "web-2")
        self.job("export", "sleep 20;", timeout="1m", **ON_ALL)
        self.job("step", depends_on=["export"])
        self.node.trigger("export")
        self.node.clock.step(2)
        fleet.agents["web-2"].stop()
        self.minutes(10)
        self.api("PATCH", "/jobs/export", {"placement": {"hosts": ["web-1"], "all": True}})
        self.minutes()
        self.assertIn("export: the problem was closed without a success", [message["subject"] for message in self.messages()])
        self.assertIn("former host web-2", str(self.api("POST", "/jobs/step/retry", {}, 409)))
        self.follow(dict(self.problems("job_name", "command"))["step"])
        self.assertEqual(len(self.successes("step")), 1)

    def test_a_dropped_one_off_job_gets_a_new_time(self):
        self.node.create(name="once", schedule=f"@at {rfc3339(START + 30)}", command="true")
        self.out("job", "pause", "once", "--for", "1m")
        self.minutes(2)
        warning, = self.api("PATCH", "/jobs/once", {"schedule": f"@at {rfc3339(START + 170)}"})["warnings"]
        self.follow(warning)
        self.assertEqual(len(self.problems()), 1)
        self.minutes()
        self.assertEqual((self.problems(), len(self.successes("once")), self.told()), ([], 1, ["missed", "recovered"]))

    def test_a_partial_success_names_the_drained_host(self):
        self.notifier("all", on=["success"])
        self.enterContext(Fleet(self.node)).add("web-1", "web-2")
        self.job("once", schedule=f"@at {rfc3339(START + 30)}", **ON_ALL)
        self.out("host", "drain", "web-2")
        self.minutes()
        self.assertEqual(self.events("all")[0]["summary"], "once succeeded: it did not run on web-2: the host was drained")
        self.assertIn("web-2", self.events()[0]["summary"])

    def test_a_dropped_one_off_job_waits_for_no_threshold(self):
        self.notifier("chat", notify_after_failures=6, notify_after="90m")
        self.enterContext(Fleet(self.node)).add("web-1", "web-2")
        for name, fields in (("drained", ON_ALL), ("paused", {})):
            self.job(name, schedule=f"@at {rfc3339(START + 30)}", **fields)
        self.out("host", "drain", "web-2")
        self.out("job", "pause", "paused", "--for", "1m")
        self.minutes(2)
        self.assertEqual((self.told(), self.states()), (["missed"] * 2, ["delivered"] * 2))

    def test_a_new_one_off_job_in_a_pause_warns(self):
        self.api("POST", "/pauses", {"from": rfc3339(START + 60), "until": rfc3339(START + 120)})
        for seconds, codes in ((30, []), (90, ["drops_counted_work"]), (150, [])):
            job = {"name": f"at-{seconds}", "schedule": f"@at {rfc3339(START + seconds)}", "command": "true"}
            self.assertEqual(self.codes(self.api("POST", "/jobs", job)), codes)

    def test_a_paused_step_of_a_one_off_job(self):
        self.job("once", schedule=f"@at {rfc3339(START + 30)}")
        self.job("step", depends_on=["once"])
        warning, = self.api("POST", "/pauses", {"jobs": ["step"], "until": rfc3339(START + 50)})["warnings"]
        self.minutes()
        self.assertEqual(self.problems("job_name"), [("step",)])
        self.repair(warning)
        self.assertEqual((self.problems(), len(self.successes("step"))), ([], 1))

    def test_a_drain_in_a_backfill(self):
        self.enterContext(Fleet(self.node)).add("web-1", "web-2")
        self.job("export", f"echo $CHRONOS_NODE_ID >>{self.folder}/done;", schedule="0 3 * * *", **ON_ALL)
        self.out("host", "drain", "web-2")
        warning, = self.api("POST", "/jobs/export/backfill", {"from": rfc3339(START - 3 * DAY_S), "to": rfc3339(START - 1)})["warnings"]
        self.minutes()
        self.out("host", "drain", "web-2", "--undo")
        self.assertEqual(self.problems("count"), [(3,)])
        self.follow(warning)
        self.assertEqual((self.problems(), sorted((self.folder / "done").read_text().split())), ([], ["web-1"] * 3 + ["web-2"] * 3))

    def test_a_repair_names_the_steps_that_ran_without_it(self):
        self.enterContext(Fleet(self.node)).add("web-1", "web-2")
        self.job("collect", schedule="36 0 * * *", every_run_counts=True, **ON_ALL)
        self.job("bill", depends_on=["collect"])
        self.job("send", depends_on=["bill"])
        self.assertEqual(self.codes(self.api("PATCH", "/hosts/web-2", {"draining": True})), ["drops_counted_work"])
        self.minutes()
        self.out("host", "drain", "web-2", "--undo")
        warning, further = self.api("POST", "/jobs/collect/retry", {})["warnings"]
        self.assertIn("send ran without", further)
        self.minutes()
        self.follow(warning)
        self.assertEqual([len(self.successes(job)) for job in ("bill", "send")], [2, 2])

    def test_a_host_leaves_the_job_while_its_retry_waits(self):
        fleet = self.enterContext(Fleet(self.node))
        fleet.add("web-1", "web-2")
        self.fails("web-2")
        self.job("export", schedule="36 0 * * *", every_run_counts=True, rollout={"wait_for_absent": "1h"}, **ON_ALL)
        self.minutes()
        fleet.agents["web-2"].stop()
        self.minutes()
        self.follow("chronosctl retry export")
        self.api("PATCH", "/jobs/export", {"placement": {"hosts": ["web-1"]}})
        self.minutes()
        self.assertEqual([problem for problem in self.problems("job_name", "cause") if problem[0]], [])

    def test_retries_run_oldest_first(self):
        days = ["mon", "tue", "wed", "thu"]
        self.job("prices", f"echo $CHRONOS_PARAM_WHO >>{self.folder}/done;", params={"who": ""})
        for target in ("--all --yes", "prices --all"):
            self.fails("prices")
            for day in days:
                self.trigger("prices", who=day)
            self.fails()
            self.follow(f"chronosctl retry {target}")
            self.assertEqual((self.folder / "done").read_text().split(), days)

    def test_sibling_steps_share_one_retry(self):
        self.fails("left", "right")
        self.job("first")
        for name in ("left", "right"):
            self.job(name, depends_on=["first"])
        self.trigger("first")
        self.fails()
        lines = self.out("retry", "--all", "--dry-run").splitlines()
        self.assertEqual(len(lines), len(set(lines)), lines)
        self.follow("chronosctl retry --all --yes")
        self.assertEqual(self.problems(), [])


if __name__ == "__main__":
    unittest.main()
