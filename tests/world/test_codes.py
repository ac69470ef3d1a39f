# ctest: tier=main
"""Programs branch on codes. Here the node and chronosctl scramble the text of their errors and warnings (tests/lib/scramble.c)."""
import json
import unittest

from support.world_cases import private_params
from support.world_cases import steps_wait
from support.world_cases.inputs import Case
from support.world import CtlCase, Fleet

SCRAMBLE = {"SCRAMBLE_MESSAGES": "1"}


def job(name, **fields):
    return {"name": name, "command": "true", **({} if "depends_on" in fields else {"schedule": "@daily"}), **fields}


def codes(response, key="warning_details"):
    return [warning["code"] for warning in response.get(key, [])]


class Scrambled:
    def new_node(self):
        node = super().new_node()
        node.environment.update(SCRAMBLE)
        return node

    def ctl(self, *words, environment=SCRAMBLE, **more):
        return super().ctl(*words, environment=environment, **more)


class Codes(Scrambled, Case):
    def plan(self, *jobs):
        return self.post("root", "plans", {"jobs": list(jobs)})

    def test_a_missing_name_has_a_subject_and_a_suggestion_within_the_scope(self):
        self.make("backup")
        problem = self.ask("root", "GET", "jobs/bakup").json
        self.assertNotIn("there is no", problem["detail"].lower())
        self.assertEqual((problem["cause"], problem["subject"], problem["suggestion"]), ("not_found", {"kind": "job", "name": "bakup"}, "backup"))
        self.assertNotIn("backup", self.ask("a", "GET", "jobs/bakup").body.decode())

    def test_each_field_error_has_a_cause(self):
        errors = self.ask("root", "POST", "jobs", job("x", tiemout="1m", concurrency="never", schedule="61 * * * *")).json["errors"]
        self.assertEqual({error["field"]: error["cause"] for error in errors},
                         {"/tiemout": "unknown_field", "/concurrency": "unknown_choice", "/schedule": "invalid_value"})

    def test_refusals_of_deletions_and_files_have_a_cause(self):
        self.make("first")
        self.make("last", "first")
        self.assertEqual(self.ask("root", "DELETE", "jobs/first").json["cause"], "in_use")
        self.assertEqual(self.ask("root", "POST", "files:read", {"text": "a: ["}).json["cause"], "file_unreadable")

    def test_a_wrong_flag_value_is_a_usage_error(self):
        self.assertNotIn("is one", self.err("run", "list", "--reason", "nonsense", code=2))

    def test_a_plan_names_the_real_cause_of_a_missing_job(self):
        self.make("old")
        plan = self.plan(job("bad", timeout="soon"), job("below", depends_on=["bad"]), job("a", depends_on=["b"]), job("b", depends_on=["a"]),
                         job("new", previous_name="old"), job("user", depends_on=["new", "old"]))
        causes = {item["name"]: item["problem"]["errors"][0]["cause"] for item in plan["refused"]}
        self.assertEqual((causes["below"], causes["user"]), ("reference_refused", "reference_renamed"))
        self.assertIn("dependency_cycle", (causes["a"], causes["b"]))

    def test_a_plan_counts_only_the_warnings_that_its_change_brings(self):
        stored = job("x", schedule="*/45 * * * *", placement={"hosts": ["absent"]})
        self.post("root", "jobs", stored)
        change, = self.plan({**stored, "catchup_limit": 7})["changes"]
        self.assertEqual((codes(change), codes(change, "standing_warning_details")), (["no_effect"], ["uneven_step", "no_host_matches"]))

    def test_one_list_has_the_warnings_of_reader_node_and_forecast(self):
        self.post("root", "jobs", job("x"))
        path = self.file("jobs.yaml", "name: x\nschedule: '*/45 * * * *'\ncommand: echo a #b\n")
        listed = json.loads(self.out("job", "diff", "-f", path, "--fail-on", "error", "-o", "json"))
        effects = [effect["kind"] for effect in listed["changes"][0]["effects"] if effect["level"] == "warning"]
        self.assertTrue(effects)
        self.assertEqual(codes(listed), ["yaml_comment_cuts_value", "uneven_step", *effects])
        findings = json.loads(self.out("validate", "-f", path, "-o", "json"))["findings"]
        self.assertEqual([(finding["code"], finding["line"]) for finding in findings], [("uneven_step", 2), ("yaml_comment_cuts_value", 3)])

    def test_host_run_starts_nothing_after_a_mistyped_name(self):
        with Fleet(self.node) as fleet:
            fleet.add("web-1")
            mark = self.node.work / "ran"
            said = self.ctl("host", "run", "web-1,wbe-2", "--", "touch", str(mark), code=5)[1]
            self.node.clock.step(60)
            self.assertNotIn("no host matches", said)
            self.assertEqual((mark.exists(), self.must("root", "GET", "jobs")["jobs"]), (False, []))

    def test_a_trigger_keeps_all_of_its_warnings(self):
        with Fleet(self.node) as fleet:
            fleet.add("web-1", "web-2")
            self.make("first", params={"region": "eu"}, each=[{"region": "eu"}], placement={"hosts": ["*"], "all": True})
            self.make("last", "first")
            response = self.post("root", "jobs/first/trigger", {"hosts": ["web-1"], "params": {"region": "us"}})
            self.assertEqual(codes(response), ["dependents_not_started", "no_set_matches"])

    def test_migrate_writes_the_same_jobs(self):
        path = self.file("crontab", "5-1 * * * * never\n1.5 2 * * * ignored\n*/7 * * * * uneven\n@daily fine\n61 * * * * refused\n")
        plain, scrambled = ([line for line in self.out("migrate", "crontab", path, environment=environment, code=1).splitlines() if "#" not in line]
                            for environment in ({}, SCRAMBLE))
        self.assertIn("command: fine", "\n".join(plain))
        self.assertEqual(scrambled, plain)


class StoredSentences(Scrambled, steps_wait.Steps):
    """core/lib/base/messages/released.h recognizes these, so they must not change with the wording of messages."""
    test_a_queue_of_steps = steps_wait.EarlierRun.test_ten_waiting_steps_are_a_problem


class StoredOutput(Scrambled, CtlCase):
    def test_the_notice_of_a_strict_command_does_not_hide_the_last_error(self):
        self.node.create(**job("a", command="echo refused >&2\nfalse", retry_policy={"max_attempts": 1}))
        self.assertEqual(self.node.ended(self.node.trigger("a")["id"])["output"], "refused\n")
        self.assertEqual(self.node.get("/api/v1/jobs/a/attention").json["attention"]["last_error"], "refused")


class ForPeople(Scrambled, CtlCase):
    """chronosctl shortens these sentences of the node."""

    def seen(self, *words):
        return " ".join(self.out(*words, environment={**SCRAMBLE, "CHRONOSCTL_LAYOUT": "people"}).split())

    def test_the_place_of_a_job(self):
        self.node.create(**job("a", placement="all"))
        self.assertRegex(self.seen("job", "get", "a"), r" Runs on each node, as [^;]+ Timeout ")

    def test_only_the_node_s_own_times_change(self):
        time = "2035-01-01T00:00:00.000Z"
        self.node.create(**job("a", schedule="36 * * * *", timezone="Asia/Tokyo", env_file=f"/no/such at {time} b", retry_policy={"max_attempts": 1}))
        self.node.clock.step(120)
        self.assertRegex(self.seen("job", "explain", "a", "2020-01-01 00:00"), r"created today 09:35 Asia/Tokyo")
        self.assertIn(f" {time} ", self.seen("job", "explain", "a", "2035-01-01 09:36"))


class PrivateParameters(Scrambled, private_params.Views):
    """Scrambling would hide a leak from the inherited assertions, so each response is also searched for the scrambled value."""

    def ask(self, who, *more):
        response = super().ask(who, *more)
        if who == "x":
            self.assertNotIn(b"-LU-B", response.body)
        return response


if __name__ == "__main__":
    unittest.main()
