# ctest: tier=main
"""The command of a problem, typed as printed, closes it. work_law/repairs.py has that law for unfinished work."""
import shlex
import unittest
from urllib.parse import urlsplit

from support.world import START, Fleet

from support.harness import rfc3339
from support.world_cases import on_call
from support.world_cases.problems import HOUR_S

SOON = {"schedule": "36 0 * * *"}
SETS = {"params": {"who": "a"}, "each": [{"who": "a"}, {"who": "b"}]}
MAKES_FILE = {"before": 'echo file=x >>"$CHRONOS_OUTPUTS";', "outputs": ["file"]}


class Case(on_call.Case):
    def type(self, problem):
        self.out(*shlex.split(problem["command"])[1:])
        self.node.clock.step(5)

    def commands(self, kind):
        """The words before the operand, by job."""
        return {one["job_name"]: " ".join(one["command"].split()[1:-1]) for one in self.problems() if one["kind"] == kind}

    def close_each(self, kind):
        while problem := next((one for one in self.problems() if one["kind"] == kind), None):
            self.type(problem)
            self.assertNotIn((problem["id"],), self.problems("id"), problem)

    def pause_due_time(self, *names):
        self.api("POST", "/pauses", {"jobs": names, "until": rfc3339(START + 100)})


class Deadlines(Case):
    def test_after_a_failure(self):
        self.job("own", **SOON, deadline="2m")
        self.job("sets", **SOON, **SETS, deadline="2m")
        self.job("counts", **SOON, every_run_counts=True, deadline="2m")
        self.job("above", **SOON)
        self.job("blocked", depends_on=["above"], deadline="2m")
        self.job("first", **SOON, deadline="2m")
        self.job("items", depends_on=["first"], params={"who": "a"}, each=[{"who": who} for who in "abc"])
        self.job("fork", **SOON, deadline="2m")
        for name in "left", "right":
            self.job(name, depends_on=["fork"])
        self.job("stops", schedule="36,37 0 * * *", disable_on_failure=1, deadline="1m")
        self.fails("own", "wb", "wc", "counts", "above", "stops", "left", "right")
        self.minutes(4)
        self.assertEqual(self.commands("deadline"), {**dict.fromkeys(("own", "sets", "counts", "blocked"), "retry"),
                                                     "first": "round retry", "fork": "round retry", "stops": "job trigger"})
        self.fails()
        self.close_each("deadline")
        self.close_each("stopped")
        self.assertEqual(self.problems(), [])

    def test_after_the_loss_of_items(self):
        self.job("first", **SOON, deadline="2m")
        self.job("items", "sleep 20;", depends_on=["first"], **SETS, concurrency="allow")
        self.node.clock.step(65)
        self.node.kill9()
        self.node.start()
        self.minutes(3)
        problem, = (one for one in self.problems() if one["kind"] == "deadline")
        self.assertRegex(problem["command"], r"round retry \w+ --include-lost$")
        self.assertEqual(self.api("POST", f"/rounds/{problem['command'].split()[3]}/resume", {}, 409)["needs"], "include_lost")
        self.assertRegex(self.out("round", "get", "first"), r"chronosctl retry \w+ --include-lost")
        self.type(problem)
        self.minutes(1)
        self.assertEqual(self.problems(), [])

    def paused_jobs(self):
        self.enterContext(Fleet(self.node)).add("web-1", "web-2")
        self.job("own", **SOON, deadline="4m")
        self.job("sets", **SOON, **SETS, placement={"hosts": ["web-*"], "all": True}, deadline="4m")
        self.job("sets-2", depends_on=["sets"])
        self.job("alone", **SOON, placement={"hosts": ["web-1"]}, autonomous=True, deadline="4m")
        self.job("counts", **SOON, every_run_counts=True, deadline="4m")
        for name in "parent", "both", "step":
            self.job(name, **SOON, **MAKES_FILE)
            self.job(f"{name}-2", depends_on=[name], env={"FILE": f"${{output:{name}.file}}"}, deadline="4m")
        self.pause_due_time("own", "sets", "alone", "counts", "parent", "both", "both-2", "step-2")

    def test_at_risk_after_a_pause(self):
        self.paused_jobs()
        self.minutes(3)
        self.assertEqual(set(self.commands("deadline")), {"own", "sets", "alone", "parent-2", "both-2", "step-2"})
        self.assertEqual(set(self.commands("deadline").values()), {"job trigger"})
        self.close_each("deadline")
        self.close_each("times")
        self.minutes(3)
        self.assertEqual(self.problems(), [])

    def test_missed_after_a_pause(self):
        self.paused_jobs()
        self.minutes(6)
        self.assertEqual(self.commands("deadline"), {**dict.fromkeys(("own", "sets", "alone", "counts"), "retry"),
                                                     **dict.fromkeys(("parent-2", "both-2", "step-2"), "job trigger")})
        self.close_each("deadline")
        self.assertEqual(self.problems(), [])
        self.assertEqual([run["scheduled_time"] for run in self.node.executions("own")], ["2035-01-01T00:36:00.000Z"])

    def test_a_dismissal_of_the_paused_time_ends_its_deadline(self):
        self.job("own", **SOON, deadline="2m")
        self.pause_due_time("own")
        self.minutes(4)
        self.dismiss(next(one for one in self.problems() if one["kind"] == "work"))
        self.minutes()
        self.assertEqual(self.problems(), [])

    def test_a_step_that_waits_for_a_pause(self):
        self.job("first", "sleep 20;", **SOON, deadline="2m")
        self.job("step", depends_on=["first"])
        self.minutes()
        self.out("job", "pause", "step")
        self.minutes(3)
        self.assertEqual(self.commands("deadline"), {"first": "job resume"})
        self.close_each("deadline")

    def test_a_job_that_runs_elsewhere(self):
        self.node.create(name="ping", **SOON, ping={"grace": "30s"}, deadline="1m")
        self.minutes(3)
        self.close_each("deadline")
        self.close_each("work")


class Conditions(Case):
    def test_silence(self):
        self.job("plain", max_silence="1m")
        self.job("sets", **SETS, max_silence="1m")
        self.job("first", **MAKES_FILE)
        self.job("reads", depends_on=["first"], env={"FILE": "${output:first.file}"}, max_silence="1m")
        self.job("needs", params=["who"], max_silence="1m")
        self.node.create(name="ping", schedule="36 0 * * *", ping={"grace": "10s"}, max_silence="1m")
        self.minutes(2)
        self.assertEqual(self.commands("silent"), {**dict.fromkeys(("plain", "sets", "reads"), "job trigger"),
                                                   **dict.fromkeys(("needs", "ping"), "problem dismiss --comment reviewed")})
        self.close_each("silent")

    def test_a_hook_that_has_refused_an_event(self):
        job = self.node.create(name="hooked", schedule="@manually", command="true", params=["who"], hook={"params": {"who": "/who"}})
        self.assertEqual(self.node.post(urlsplit(job["hook_url"]).path, {}).status, 422)
        self.minutes()
        self.assertEqual(self.problems("kind"), [("hook",)])
        self.close_each("hook")

    def test_a_drained_node(self):
        self.node.patch("/api/v1/cluster/nodes/node-1", {"drained": True})
        self.node.clock.step(HOUR_S + 120)
        self.assertEqual(self.problems("kind"), [("node_drained",)])
        self.type(self.problems()[0])
        self.minutes()
        self.assertEqual(self.problems(), [])

    def test_a_cause_that_no_command_can_remove(self):
        """The command shows the cause, and the problem closes with it."""
        fleet = self.enterContext(Fleet(self.node))
        fleet.add("web-1", "web-2")
        fleet.agents["web-1"].stop()
        fleet.agents["web-2"].skew(30)
        self.job("held", schedule="@daily", placement={"hosts": ["web-3"]})
        self.job("slow", "sleep 600;", **SOON, warn_after="1m", deadline="2m")
        self.minutes(8)
        self.assertEqual(sorted(self.problems("kind")), [("clock",), ("deadline",), ("held",), ("hosts_lost",), ("slow",)])
        for problem in self.problems():
            self.type(problem)
        fleet.agents["web-1"].start()
        fleet.agents["web-2"].skew(0)
        fleet.add("web-3")
        self.minutes(8)
        self.assertEqual(self.problems(), [])


class Outage(Case):
    def test_a_missed_run_names_the_outage(self):
        self.job("nightly", schedule="40 0 * * *", catchup_window="1m")
        self.minutes()
        self.node.stop()
        self.minutes(10)
        self.node.start()
        self.minutes()
        self.assertRegex(self.problems()[0]["cause"], "^1 due time had no run: Chronos was down for about 10m, between")
        self.assertIn("Chronos was down", self.out("problem", "list"))
        self.close_each("work")


if __name__ == "__main__":
    unittest.main()
