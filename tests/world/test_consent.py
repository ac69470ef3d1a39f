# ctest: tier=main
"""Which commands leave the sandbox, who can bring that about, and when they return. integration/commands/test_consent.py has several nodes."""
import shutil
import unittest
from pathlib import Path

from support.world import Node

from support.agents import USER
from support.harness import wait_for
from support.world_cases.plans import ROOT_TOKEN
from support.world_cases.consent import AS_DB, Case, document

PINNED = {"placement": {"node": Node.name}}


class Decision(Case):
    def test_a_consent_counts_at_once(self):
        self.list.follow(self.refusal(**AS_DB))
        self.assertEqual(self.create("dump", **AS_DB).get("warnings", []), [])
        self.create("plain")
        self.assertEqual([self.run_job("dump"), self.run_job("plain")], ["db", "sandbox"])

    def test_the_first_list_reaches_a_job_without_a_user(self):
        self.create("plain")
        self.assertEqual(self.run_job("plain"), "sandbox")
        self.list.write("jobs inherited")
        self.assertEqual(self.run_job("plain"), "jobs inherited")

    def test_each_kind_of_run_leaves_the_sandbox(self):
        self.list.write("db")
        self.create("due", schedule="@every 10s", max_runs=1, **AS_DB)
        self.create("step", depends_on=["due"], **AS_DB)
        self.node.clock.step(11)
        self.assertEqual(self.outside(), ["db"] * 2)

        self.create("plain")
        self.create("called", **AS_DB)
        self.create("sets", params={"n": "0"}, each=[{"n": "1"}, {"n": "2"}], **AS_DB)
        self.api("PUT", "/notifiers/script", {"executor": "shell", "config": {"command": "true", **AS_DB}})
        for path, body, count in (("/jobs/sets/trigger", None, 2), ("/jobs/plain/trigger", {"config": AS_DB}, 1), ("/jobs/called/calls", {"key": "k"}, 1),
                                  ("/jobs:try", document("new", **AS_DB), 1), ("/jobs:check", document("new", **AS_DB), 1),
                                  ("/executors/shell/test", {"config": {"command": "true", **AS_DB}}, 1), ("/notifiers/script/test", None, 1)):
            self.api("POST", path, body)
            self.node.clock.step(1)
            self.assertEqual(self.outside(), ["db"] * count, path)
        self.assertEqual(self.run_job("plain"), "sandbox")

    def test_automatic_checks_open_no_session_and_keep_users_apart(self):
        self.list.write("db")
        self.node.clock.step(5)  # the new list has a pass of its own
        for name, fields in (("a", AS_DB), ("b", {}), ("c", AS_DB), ("d", {})):
            self.create(name, schedule="0 3 * * *", **fields)
        self.node.clock.step(60)
        self.assertEqual(self.outside(), ["db without a session"] * 2)
        self.node.clock.step(120)
        self.assertEqual(self.outside(), ["db without a session"])  # the screening of a and c

    def test_the_user_of_a_team_is_inherited(self):
        self.list.write("db")
        self.api("PUT", "/teams/a", {"name_prefix": "a-", **AS_DB})
        saved = self.api("POST", "/jobs", document("a-1"), self.token("editor", name_prefix="a-"))
        self.assertIn("allow-user --inherited db", str(saved["warnings"]))
        self.list.follow(self.run_job("a-1"))
        self.assertNotIn("warnings", self.create("a-2"))
        self.assertEqual([self.run_job("a-1"), self.run_job("a-1", config={"user": None})], ["db inherited"] * 2)

        self.list.write("root inherited")
        self.api("PUT", "/teams/a", {"name_prefix": "a-", "user": "root"})
        self.assertIn("no job inherits root", self.run_job("a-1"))

    def test_the_default_user_is_inherited(self):
        self.node.stop()
        self.node.config += f"executors: {{shell: {{defaults: {{user: {USER}}}}}}}\n"
        self.list.write(USER, "jobs inherited")
        self.node.start()
        self.create("plain")
        self.assertEqual(self.run_job("plain"), "sandbox")

    def test_an_unsafe_list_is_no_missing_consent(self):
        self.list.write("db")
        self.create("dump", **AS_DB)
        self.create("own", user=USER)
        self.list.path.chmod(0o666)
        for text in (self.refusal(**AS_DB), self.run_job("dump")):
            self.assertIn(f"{self.list.path}: it must be a regular file, and only root may write", text)
            self.assertNotIn("allow-user", text)
        self.assertEqual(self.run_job("own"), "sandbox")

    def test_a_list_may_be_longer_than_the_row_of_the_node(self):
        self.list.write(*(f"user-{i} inherited" for i in range(1000)), "db")
        self.assertEqual(self.create("dump", **AS_DB).get("warnings", []), [])
        self.assertEqual(self.run_job("dump"), "db")

    def test_a_run_waits_for_the_restart_after_an_upgrade(self):
        self.list.write("db")
        self.create("dump", **AS_DB)
        upgraded = Path(f"{self.list.socket}.upgraded")
        upgraded.touch()
        run = self.node.trigger("dump")["id"]
        self.node.clock.step(60)
        self.assertIsNone(self.node.execution(run)["completed_at"])
        upgraded.unlink()
        self.assertEqual((self.node.ended(run)["status"], self.outside()), ("success", ["db"]))

        upgraded.touch()
        run = self.node.trigger("dump")["id"]
        self.node.clock.step(3700)
        self.assertEqual(self.node.execution(run)["status"], "failed")


class Return(Case):
    def leave(self, name, **fields):
        self.list.write(USER, "jobs inherited")
        self.create(name, **fields)
        self.assertIn(self.run_job(name), (USER, "jobs inherited"))
        self.list.write()

    def agree(self, advice):
        self.ctl(*advice.partition(": chronosctl ")[2].split(), environment={"CHRONOS_TOKEN": ROOT_TOKEN})

    def test_both_ways_out_of_a_revocation(self):
        for name, fields, place in (("own", {"user": USER}, USER), ("plain", {}, "jobs inherited"), ("all", {"placement": "all"}, "jobs inherited")):
            self.leave(name, **fields)
            error = self.run_job(name)
            self.list.follow(error)
            self.assertEqual(self.run_job(name), place)
            self.list.write()
            self.agree(error)
            self.assertEqual(self.api("GET", "/audit")["entries"][0]["action"], "job.allow_sandbox")
            self.assertEqual(self.run_job(name), "sandbox")

    def test_no_return_for_a_user_that_the_sandbox_lacks(self):
        self.list.write("db")
        self.create("dump", **AS_DB)
        self.run_job("dump")
        self.list.write()
        self.assertRegex(self.run_job("dump"), "allow-user db$")
        self.list.follow(self.api("POST", "/jobs/dump/allow-sandbox", status=422)["detail"])
        self.assertEqual(self.run_job("dump"), "db")

    def test_the_jobs_user_needs_no_flag(self):
        """It need not be called chronos-jobs."""
        self.list.write("jobs inherited")
        self.create("plain")
        self.run_job("plain")
        self.list.write()
        self.assertIn("allow-user jobs;", self.run_job("plain"))

    def test_a_revocation_is_an_early_warning(self):
        def warnings(seconds):
            self.node.clock.step(seconds)
            return {one["job_name"]: one["cause"] for one in self.api("GET", "/attention").get("early_warnings", [])}
        self.list.write("db")
        for name in "abc":
            self.create(name, schedule="@daily", **AS_DB)
        self.run_job("a")
        self.assertEqual(warnings(200), {})
        self.list.write()
        found = warnings(35)
        self.assertEqual(found.keys(), set("abc"))
        self.list.follow(found["a"])
        self.assertEqual(warnings(5), {})

    def test_a_job_that_never_ran_outside_needs_no_consent(self):
        self.list.write(USER)
        self.create("own", user=USER)
        self.api("POST", "/jobs:check", document("own", user=USER))
        self.list.write()
        self.assertEqual(self.run_job("own"), "sandbox")

    def test_no_edit_of_an_editor_is_an_agreement(self):
        self.leave("plain")
        editor = self.token("editor")
        for method, path, body in (("PATCH", "", {"command": ":"}), ("PATCH", "", {"webhook": "http://127.0.0.1:1/"}), ("POST", "/rollback/1", None),
                                   ("POST", "/disable", None), ("POST", "/enable", None), ("PUT", "", document("plain", placement="all"))):
            self.api(method, "/jobs/plain" + path, body, editor)
        self.api("POST", "/jobs/plain/allow-sandbox", who=editor, status=403)
        trial = self.node.ended(self.api("POST", "/jobs:try", document("plain"), editor)["id"])
        check = self.api("POST", "/jobs:check", document("plain"), editor)["places"][0]
        for error in (self.run_job("plain"), self.run_job("plain", config={"user": None}), trial["error"], check["message"]):
            self.assertRegex(error, "allow-sandbox plain$")

    def test_a_call_does_not_fall_back(self):
        self.leave("plain")
        self.api("POST", "/jobs/plain/calls", {"key": "k"})
        self.assertIn("allow-sandbox", wait_for(lambda: self.node.executions("plain", status="failed"), "the call")[0]["error"])

    def test_another_user_and_a_new_job(self):
        self.list.write("db", USER)
        self.create("job", **AS_DB)
        self.run_job("job")
        self.list.write(USER)
        self.assertIn("allow-user db", str(self.api("PATCH", "/jobs/job", {"timeout": "1m"})["warnings"]))
        self.api("PATCH", "/jobs/job", {"user": USER})
        self.list.write()
        self.assertIn("allow-sandbox", self.run_job("job"))
        self.api("PATCH", "/jobs/job", {"config": {"user": None}})
        self.assertEqual(self.run_job("job"), "sandbox")

        self.leave("plain")
        self.api("DELETE", "/jobs/plain")
        self.create("plain")
        self.assertEqual(self.run_job("plain"), "sandbox")

    def test_a_notifier(self):
        def send():
            self.api("POST", "/notifiers/script/test")
            self.node.clock.step(1)
            return self.api("GET", "/notifiers/script/executions")["executions"][0]
        self.list.write("jobs inherited")
        self.api("PUT", "/notifiers/script", {"command": "true"})
        send()
        self.list.write()
        self.agree(send()["error"])
        self.assertEqual((send()["status"], self.outside()), ("success", ["jobs inherited"]))

    def test_a_crash_in_the_first_run_and_a_restore(self):
        self.list.write("jobs inherited")
        self.create("plain", command="sleep 60", retry_policy={"max_attempts": 2})
        run = self.node.trigger("plain")["id"]
        wait_for(self.outside, "the start")
        self.node.kill9()
        self.list.write()
        self.node.start()
        self.assertIn("allow-sandbox", self.node.ended(run)["error"])

        snapshot = shutil.copy(self.api("POST", "/cluster/snapshots")["file"], self.node.work / "snapshot")
        self.node.stop()
        self.assertEqual(self.node.run("node", "store", "check", self.node.data_dir).wait(), 0)
        self.node.arguments = ["--restore-snapshot", str(snapshot)]
        self.node.start()
        self.assertIn("allow-sandbox", self.run_job("plain"))

    def test_only_the_first_run_needs_another_entry(self):
        def entries(name):
            before = self.node.status()["applied_index"]
            self.run_job(name)
            return self.node.status()["applied_index"] - before
        self.list.write("db")
        self.create("plain")
        self.create("dump", **AS_DB)
        self.node.clock.step(5)
        self.run_job("plain")  # the first run of a node comes with a further entry
        usual = entries("plain")
        self.assertEqual([entries("dump"), entries("dump")], [usual + 1, usual])

    def test_many_first_runs_at_once(self):
        self.list.write("db")
        for i in range(20):
            self.create(f"job-{i}", schedule="36 * * * *", preflight=False, **AS_DB)
        self.node.clock.step(70)
        self.assertEqual(([(run["status"], len(run["attempts"])) for run in self.node.executions()], self.outside()), ([("success", 1)] * 20, ["db"] * 20))


class Rights(Case):
    def setUp(self):
        super().setUp()
        self.list.write("db")
        self.editor = self.token("editor")

    def test_an_editor_gets_no_text_to_an_allowed_user(self):
        self.api("PUT", "/variables/DIR", {"value": "/tmp"})
        self.create("plain")
        self.create("dump", command="echo old", **AS_DB)
        saved = document("dump", env={"DIR": "${var:DIR}"}, **AS_DB)
        self.api("PUT", "/jobs/dump", saved)
        edited = saved | {"command": "id"}
        for method, path, body in (
                ("POST", "/jobs", saved | {"name": "clone"}), ("PATCH", "/jobs/plain", AS_DB), ("PUT", "/jobs/dump", edited),
                ("PATCH", "/jobs/dump", {"params": {"n": "1"}}), ("PATCH", "/jobs/dump", {"placement": "all"}), ("POST", "/jobs/dump/rollback/1", None),
                ("POST", "/jobs/dump/trigger", {"config": {"command": "id"}}), ("POST", "/jobs/plain/trigger", {"config": AS_DB}),
                ("PUT", "/variables/DIR", {"value": "/"}), ("PUT", "/teams/a", {"name_prefix": "p", **AS_DB}),
                ("POST", "/jobs:check", edited), ("POST", "/jobs:try", edited), ("POST", f"/jobs:try?on={Node.name}", saved),
                ("POST", "/executors/shell/test", {"config": {"command": "id", **AS_DB}}),
                ("PUT", "/notifiers/script", {"executor": "shell", "config": {"command": "id", **AS_DB}})):
            self.api(method, path, body, self.editor, status=403)
        for mark in ("$as_cron", "$as_cron_inherited"):
            self.api("PATCH", "/jobs/plain", {"config": {mark: "db"}}, self.editor, status=422)
            self.api("POST", "/jobs/plain/trigger", {"config": {mark: "db"}}, self.editor, status=422)
        operator = self.token("operator")
        self.api("POST", "/jobs/dump/trigger", {"params": {"n": "1"}}, operator, status=422)
        self.api("POST", "/jobs/plain/trigger", {"config": AS_DB}, operator, status=403)
        self.assertIn("user", self.refusal(user="${param:who}", params={"who": "db"}))
        self.assertEqual(self.outside(), [])

    def test_a_waiting_run_of_an_editor_does_not_gain_the_user(self):
        self.create("job", command="sleep 5", concurrency="queue")
        self.node.trigger("job")
        waiting = self.api("POST", "/jobs/job/trigger", {"config": {"command": "id"}}, self.editor)["id"]
        self.api("PATCH", "/jobs/job", AS_DB)
        self.assertEqual((self.node.ended(waiting)["status"], self.outside()), ("success", []))

    def test_an_editor_does_not_move_a_step(self):
        self.api("PUT", "/teams/a", {"name_prefix": "a-"})
        self.create("other")
        self.create("first")
        self.create("second", depends_on=["first"])
        self.create("dump", depends_on=["second"], **AS_DB)
        moves = (("first", PINNED), ("second", {"webhook": "http://127.0.0.1:1/"}), ("first", {"name": "a-first"}), ("second", {"depends_on": ["other"]}),
                 ("dump", {"depends_on": ["other"]}))
        for name, change in moves:
            self.assertIn("can move a step", str(self.api("PATCH", f"/jobs/{name}", change, self.editor, status=403)))
        self.api("PATCH", "/jobs/first", {"command": ":", "tags": {"a": "b"}}, self.editor)
        self.api("PATCH", "/jobs/other", PINNED, self.editor)

        self.api("PATCH", "/jobs/dump", PINNED)
        for name, change in moves:
            self.api("PATCH", f"/jobs/{name}", change, self.editor)

    def test_a_step_in_the_sandbox_moves_as_released(self):
        self.create("first")
        self.create("own", depends_on=["first"], user=USER)
        self.api("PATCH", "/jobs/first", PINNED, self.editor)


if __name__ == "__main__":
    unittest.main()
