# ctest: tier=main
"""Lists, counts, `status` and the report tell what Chronos knows about a job whose health is `ok`."""
import re
import unittest
from collections import Counter

from support.world import CtlCase, Fleet, Node, listens

from support.harness import rfc3339, wait_for
from support.world_cases.problems import ONCE, Case


class Lists(CtlCase):
    def new_node(self):
        return Node(listens())

    def names(self, state):
        page = self.node.get(f"/api/v1/jobs?overview=true&state=shown_{state}").json
        self.assertEqual(page["counts"]["shown"][state], len(page["jobs"]))
        return [job["name"] for job in page["jobs"]]

    def shown(self, name):
        """The shown state, on which the job, the list and the filters agree."""
        shown = self.node.get(f"/api/v1/jobs/{name}").json["health"]["shown"]
        self.assertEqual([job["health"]["shown"] for job in self.node.get(f"/api/v1/jobs?name={name}").json["jobs"]], [shown])
        self.assertEqual(self.names("attention").count(name), shown.get("needs_attention", 0))
        self.assertEqual(name in self.names("running"), shown.get("activity") == "running")
        return shown["state"]

    def trigger(self, name):
        self.node.post(f"/api/v1/jobs/{name}/trigger")
        self.node.clock.step(2)

    def test_only_finished_work_is_ok(self):
        self.node.create(name="a", schedule="@manually", command="sleep 5")
        self.assertEqual(self.shown("a"), "no_runs")
        self.trigger("a")
        self.assertEqual(self.shown("a"), "running")
        self.ctl("kill", "a")
        self.node.clock.step(2)
        self.assertEqual(self.shown("a"), "cancelled")
        self.assertRegex(self.out("job", "list"), r" cancelled +cancelled\n")
        self.trigger("a")
        self.node.clock.step(5)
        self.assertEqual(self.shown("a"), "ok")

    def test_the_steps_below_a_disabled_job_are_not_ok(self):
        for name in "a", "b":
            self.node.create(name=name, schedule="@manually", command="true")
        steps = {"step": {"depends_on": ["a"]}, "below": {"depends_on": ["step"], "tags": {"team": "x"}}, "join": {"depends_on": ["b", "step"]},
                 "any": {"depends_on": ["a", "b"], "depends_match": "any"}, "own": {"depends_on": ["a"], "schedule": "@yearly", "start_when": "either"}}
        for name, fields in steps.items():
            self.node.create(name=name, command="true", **fields)
        self.trigger("a")
        self.trigger("b")

        def idle():
            states = {name: self.shown(name) for name in steps}
            self.assertLessEqual(set(states.values()), {"ok", "parent_disabled"})
            return [name for name in steps if states[name] != "ok"]

        self.ctl("job", "disable", "a")
        self.assertEqual(idle(), ["step", "below", "join"])
        self.assertRegex(self.out("job", "get", "below"), r"parent disabled\s+Reason +a is disabled")
        self.ctl("job", "disable", "b")
        self.assertEqual(idle(), ["step", "below", "join", "any"])
        self.ctl("job", "enable", "a")
        self.assertEqual(idle(), ["join"])

        self.ctl("job", "disable", "a")
        token = self.node.post("/api/v1/tokens", {"name": "x", "role": "viewer", "tags": {"team": "x"}}).json["token"]
        seen = self.node.get("/api/v1/jobs/below", headers={"Authorization": f"Bearer {token}"}).json
        self.assertEqual(seen["health"]["shown"]["reason"], "a job above it is disabled")

    def test_a_pipeline_shows_the_steps_that_a_disabled_job_stops(self):
        self.node.create(name="first", schedule="@manually", command="true")
        steps = {"second": ["first"], "third": ["second"], "cleanup": [{"job": "third", "on": "always"}], "last": ["cleanup"],
                 "mixed": [{"job": "first", "on": "always"}, "third"], "handler": [{"job": "second", "on": "failed"}]}
        for name, parents in steps.items():
            self.node.create(name=name, command="true", depends_on=parents)

        def stopped():
            states = {name: self.shown(name) for name in steps}
            table = self.out("pipeline", "get", "first")
            self.assertEqual({name: re.search(rf"(?m)^{name} +(\S+)", table)[1] for name in steps}, states)
            return [name for name in steps if states[name] == "parent_disabled"]

        def ran():
            return {name for name in steps if self.node.get(f"/api/v1/jobs/{name}/executions?status=success").json["executions"]}

        self.assertEqual(stopped(), [])
        self.ctl("job", "disable", "first")
        self.assertEqual(stopped(), list(steps))

        self.ctl("job", "enable", "first")
        self.ctl("job", "disable", "second")
        self.trigger("first")
        self.node.clock.step(5)
        self.assertEqual(ran(), {"cleanup", "last"})
        self.assertEqual(stopped(), ["third", "mixed", "handler"])
        self.ctl("job", "disable", "first")
        self.assertEqual(stopped(), list(steps)[1:])

    def test_a_run_that_only_waits_is_not_running(self):
        self.enterContext(Fleet(self.node)).add("web-1", "web-2")
        self.node.create(name="holder", schedule="@manually", command="sleep 600", locks=["db"])
        self.trigger("holder")
        waits = {"lock": {"locks": ["db"]}, "approval": {"approval": True},
                 "retry": {"command": "false", "retry_policy": {"max_attempts": 2, "initial_interval": "1m"}},
                 "rollout": {"placement": {"hosts": ["web-*"], "all": True}, "rollout": {"at_once": 1, "wait_between": "5m"}}}
        for name, more in waits.items():
            self.node.create(name=name, **{"schedule": "@manually", "command": "true"} | more)
            self.trigger(name)
            self.assertEqual(self.shown(name), "waiting", name)
        listed = self.out("job", "list")
        self.assertEqual((listed.count("running now"), listed.count("waiting now")), (1, len(waits)))

    def test_a_job_that_cannot_start(self):
        self.node.create(name="a", schedule="0 3 * * *", command="/opt/bakup.sh")
        self.node.clock.step(70)
        self.assertEqual(self.shown("a"), "cannot_start")
        self.assertRegex(self.out("job", "list"), r" cannot_start\n")
        self.assertRegex(self.out("job", "get", "a"), r"^a: cannot start\n  Reason .*bakup")
        self.assertRegex(self.out("status", "--check"), "^1 job cannot start ")
        self.assertEqual(self.out("job", "list", "--health", "ok", "-o", "name"), "a\n")
        self.assertEqual(self.node.get("/api/v1/jobs?state=attention").json["jobs"], [])

        self.ctl("job", "pause", "a")
        self.assertEqual(self.shown("a"), "paused")
        self.ctl("job", "resume", "a")
        self.node.patch("/api/v1/jobs/a", {"command": "true"})
        self.assertEqual(self.shown("a"), "no_runs")

    def test_a_job_that_always_overlaps(self):
        self.node.create(name="a", schedule="* * * * *", command="sleep 130")
        self.node.clock.step(270)
        self.assertEqual(self.shown("a"), "running")
        self.node.clock.step(360)
        self.assertEqual(self.shown("a"), "skipping")
        self.node.patch("/api/v1/jobs/a", {"command": "sleep 2"})
        self.node.clock.step(240)
        self.assertEqual(self.shown("a"), "ok")

    def test_a_deadline_that_a_failure_puts_at_risk(self):
        self.node.create(name="extract", schedule="36 * * * *", command="true", deadline="20m")
        self.node.create(name="load", depends_on=["extract"], command="false", retry_policy=ONCE)
        self.node.clock.step(120)
        self.assertEqual((self.shown("extract"), self.shown("load")), ("late", "failing"))
        self.assertRegex(self.out("status"), r"Warning: +extract may miss its deadline: load .*\(due in \d+m\)")

    def test_a_deadline_is_at_risk_before_it_is_missed(self):
        self.server = self.node.address()

        def flags():
            shown = self.node.get("/api/v1/jobs/extract").json["health"]["shown"]
            counts = self.node.get("/api/v1/attention").json["counts"]["shown"]
            problem, = self.node.get("/api/v1/problems").json["problems"]
            return shown["state"], shown.get("at_risk"), counts.get("at_risk"), problem.get("at_risk")

        self.node.create(name="extract", schedule="36 * * * *", command="true", deadline="10m")
        self.node.create(name="load", depends_on=["extract"], command="true", approval=True)
        self.node.clock.step(120)
        self.assertEqual(flags(), ("late", True, 1, True))
        self.assertRegex(self.on_a_terminal("job", "list").decode(), "extract.*at risk")

        self.node.clock.step(600)
        self.assertEqual(flags(), ("late", None, None, None))
        self.assertRegex(self.on_a_terminal("job", "list").decode(), "extract.*late")


class Messages(Case):
    def test_the_report_names_a_deadline_at_risk(self):
        self.notifier("digest", on=["report"], report_at="00:40", timezone="UTC")
        self.job("extract", schedule="36 * * * *", deadline="20m")
        self.job("load", depends_on=["extract"])
        self.fails("load")
        report, = wait_for(lambda: self.events("digest"), "the report")
        self.assertIn("1 open problem, 1 deadline at risk", report["headline"])
        self.assertIn("may miss its deadline", report["report"])

    def test_the_report_agrees_with_the_list(self):
        self.notifier("digest", on=["report"], report_at="00:47", timezone="UTC")
        self.enterContext(Fleet(self.node)).add("web-1", "web-2")
        self.node.create(name="typo", schedule="0 3 * * *", command="/opt/bakup.sh", placement={"hosts": ["web-*"], "all": True})
        self.job("hangs", f"sleep 1; [ ! -e {self.folder}/stuck ] || sleep 900;")
        self.job("overlaps", "sleep 70;", schedule="* * * * *")
        for name in ("good", "new", "paused"):
            self.job(name)
        self.api("POST", "/pauses", {"jobs": ["paused"]})
        self.trigger("good")
        for _ in range(10):
            self.trigger("hangs")
            self.node.clock.step(65)
        self.fails("stuck")
        self.trigger("hangs")
        self.node.clock.step(60)

        report, = self.events("digest")
        listed = Counter(job["health"]["shown"]["state"].replace("_", " ") for job in self.api("GET", "/jobs")["jobs"])
        self.assertEqual(set(listed), {"cannot start", "slow", "skipping", "ok", "no runs", "paused"})
        self.assertCountEqual(re.search("States: (.*)", report["report"])[1].split(", "), [f"{count} {state}" for state, count in listed.items()])
        self.assertEqual((report["open_problems"], report["early_warnings"]), (len(self.problems()), 1))
        self.assertRegex(report["report"], r"(?s)Still open:\n- hangs.*typo cannot start.*\(on 2 machines\).*Skipping runs:\n- overlaps")

    def test_the_count_of_paused_jobs_agrees_with_the_list(self):
        def assert_paused(*names):
            self.assertEqual([job["name"] for job in self.api("GET", "/jobs?health=paused")["jobs"]], list(names))
            self.assertEqual(self.api("GET", "/attention")["counts"]["health"]["paused"], len(names))

        for name in ("twice", "old", "off", "gone", "later", "tagged"):
            self.job(name, tags={"name": name})
        self.api("POST", "/pauses", {"jobs": ["twice", "old", "off", "gone"]})
        self.api("POST", "/pauses", {"jobs": ["twice"]})
        for chosen in ({"jobs": ["later"]}, {"tags": {"name": "tagged"}}):
            self.api("POST", "/pauses", {**chosen, "from": rfc3339(self.node.clock.now() + 600)})
        self.api("PATCH", "/jobs/old", {"name": "renamed"})
        self.api("POST", "/jobs/off/disable")
        self.assertEqual(self.node.delete("/api/v1/jobs/gone").status, 204)
        assert_paused("renamed", "twice")

        self.node.clock.step(601)
        assert_paused("later", "renamed", "tagged", "twice")

    def test_the_alert_for_a_hanging_run_is_announced(self):
        self.job("a", before=f"sleep 1; [ ! -e {self.folder}/hangs ] || sleep 900;", schedule="* * * * *")
        self.node.clock.step(630)
        self.fails("hangs")
        self.node.clock.step(60)
        self.assertEqual([alert["state"] for alert, in self.problems("alert")], ["waiting"])
        self.node.clock.step(240)
        self.assertEqual([event["event"] for event in self.events()], ["running_too_long"])


if __name__ == "__main__":
    unittest.main()
