# ctest: tier=ci
"""One way to try again: what a retry repeats on each placement, and that its success closes the problem."""
import pathlib
import unittest

from support.world import START, Fleet, Node, listens

from support.harness import rfc3339, wait_for
from support.world_cases.retry import ALL_HOSTS, HOUR, REGION, RetryCase


class OnNodes(RetryCase):
    def test_it_uses_the_values_of_the_work_and_the_present_version(self):
        self.node.create(name="dump", schedule="@manually", params=REGION, command="false")
        failed = [self.trigger("dump", params={"region": region}) for region in ("us", "asia")]
        self.node.patch("/api/v1/jobs/dump", {"command": self.command("$CHRONOS_PARAM_REGION-$CHRONOS_PARAM_MODE"),
                                              "params": {**REGION, "mode": {"default": "fast"}}})
        self.assertRegex(self.say("retry", "dump", code=1), r"(?s)2 problems.*--all.*prob_\w+ +dump .*region=")
        self.trigger("dump")
        self.assertEqual(self.did(), ["eu-fast"])
        self.assertRegex(self.say("retry", failed[0], "--dry-run"), r"(?s)region=us\) runs\n.*dump was edited after that run.*later time")
        self.assertEqual(self.did(), [])
        self.say("retry", "dump", "--all", "--wait")
        self.assertEqual((self.did(), self.problems()), (["asia-fast", "us-fast"], []))
        self.assertIn("no unfinished work", self.say("retry", "dump", code=1))

    def test_a_step_gets_the_default_of_a_new_parameter_above_it(self):
        self.node.create(name="dump", schedule="@manually", command=self.command("dump"))
        self.node.create(name="pack", depends_on=["dump"], command="true")
        self.node.create(name="prune", depends_on=["pack"], command="false")
        self.node.create(name="report", depends_on=["prune"], command=self.command("report"))
        self.trigger("dump")
        self.say("retry", "prune", "--wait", code=4)
        self.node.patch("/api/v1/jobs/dump", {"params": {"folder": {"default": "old"}}})
        self.node.patch("/api/v1/jobs/prune", {"command": self.command("$CHRONOS_PARAM_FOLDER")})
        self.assertIn("report follows", self.say("retry", "report", "--wait"))
        self.assertEqual((self.did(), self.problems()), (["dump", "old", "report"], []))

    def test_a_trigger_with_a_config_keeps_it(self):
        self.node.create(name="job", schedule="@manually", command=self.command("plain"))
        self.fail_for("special")
        run = self.trigger("job", config={"command": self.command("special")})
        self.fail_for()
        self.say("retry", self.problems()[0]["id"], "--wait")
        self.assertEqual((self.did(), self.problems()), (["special", "special"], []))
        self.assertIn("left to repeat", self.say("retry", run, code=1))

    def test_each_missed_time_runs_if_each_counts_and_otherwise_the_newest(self):
        for name in ("each", "newest"):
            self.node.create(name=name, schedule="@hourly", missed_run_policy="ignore", every_run_counts=name == "each",
                             command=self.command(f"{name}-$CHRONOS_SCHEDULED_TIME"))
        self.node.stop()
        self.node.clock.set(START + 3 * HOUR)
        self.node.start()
        wait_for(lambda: len(self.problems()) == 2, "the missed times")
        self.say("retry", "each", "--wait")
        self.say("retry", "newest", "--wait")
        self.assertEqual([word.split(":")[0].replace("2035-01-01T", "") for word in self.did()], ["each-01", "each-02", "each-03", "newest-03"])
        self.assertEqual(self.problems(), [])

    def test_a_backfill_counts_and_names_the_failure_of_a_later_step(self):
        hours = [rfc3339((START // HOUR - back) * HOUR) for back in (3, 2, 1)]
        self.node.create(name="extract", schedule="@hourly", command="sleep 10")
        self.node.create(name="load", depends_on=["extract"], command=f"T=$(echo $CHRONOS_SCHEDULED_TIME | cut -c12-13); {self.command('$T')}")
        self.fail_for("21")
        self.node.post("/api/v1/jobs/extract/backfill", {"from": hours[0], "to": hours[2]})
        self.node.clock.step(15)
        self.assertEqual([one["failed"] for one in self.node.get("/api/v1/jobs/extract/backfills").json["backfills"]], [1])
        self.node.clock.step(30)
        self.assertRegex(self.say("job", "backfill", "extract"), r"load .*chronosctl retry prob_")
        self.assertIn("T21:00", self.say("run", "get", "load", "-o", "json"))
        self.fail_for()
        self.say("retry", "load", "--force", "--wait")
        self.assertEqual((self.did(), self.problems()), (["21", "21", "22", "23"], []))
        self.assertIn("T23:00", self.say("run", "get", "load", "-o", "json"))  # the newest due time, not the newest run

    def test_a_new_round_warns_of_disabled_steps(self):
        self.node.create(name="mail", schedule="@hourly", missed_run_policy="ignore", command="false", retry_policy={"max_attempts": 1}, calls={"dependents": True})
        self.node.create(name="middle", depends_on=["mail"], command="true")
        self.node.create(name="last", depends_on=["middle"], command="true", enabled=False)
        self.node.post("/api/v1/jobs/mail/calls", {"key": "al"})
        self.node.clock.step(1)
        self.node.stop()
        self.node.clock.step(HOUR)
        self.node.start()
        self.node.clock.step(1)
        self.node.post("/api/v1/jobs/mail/disable")
        warnings = {one["kind"]: self.node.post(f"/api/v1/problems/{one['id']}/retry?dry_run=true").json["warnings"] for one in self.problems()}
        skipped = "last is disabled, so its step is skipped"
        self.assertEqual(warnings, {"calls": ["mail is disabled, so its calls wait", skipped], "work": [skipped]})

    def test_failed_calls(self):
        self.node.create(name="mail", schedule="@manually", params={"to": {}}, command=self.command("$CHRONOS_PARAM_TO"))
        self.fail_for("ana", "bo")
        for name in ("ana", "bo", "cy"):
            self.say("call", "create", "mail", "--key", name, "-p", f"to={name}")
        wait_for(lambda: [one["count"] for one in self.problems()] == [2], "the failed calls")
        self.fail_for("bo")
        self.assertRegex(self.say("retry", "mail", "--wait", code=4), r"(?s)repeats 2 failed calls.*bo has failed again")
        self.fail_for()
        self.say("retry", "mail", "--wait")
        self.assertEqual((self.did(), self.problems()), (["ana", "ana", "bo", "bo", "bo", "cy"], []))

    def test_a_lost_run_is_repeated_only_if_asked(self):
        self.node.create(name="job", schedule="@manually", on_node_loss="fail", command=f"sleep 5; {self.command('job')}")
        self.node.trigger("job")
        self.node.clock.step(1)
        self.node.kill9()
        self.node.start()
        wait_for(self.problems, "the loss")
        self.assertEqual(self.needs("jobs/job"), "include_lost")
        self.assertRegex(self.problems()[0]["command"], r"retry prob_\w+ --include-lost$")
        self.assertIn("may be done twice", self.retry("job", "--include-lost"))
        self.assertEqual((self.did(), self.problems()), (["job"], []))

    def test_work_that_is_certain_to_fail_is_refused(self):
        self.node.create(name="job", schedule="@manually", command="false")
        self.trigger("job")
        self.node.patch("/api/v1/jobs/job", {"params": {"tenant": {}}})
        self.assertIn("tenant without a default", self.say("retry", "job", code=1))

    def test_a_first_job_is_triggered_with_its_defaults_and_a_later_step_names_the_values(self):
        self.node.create(name="dump", schedule="@manually", params=REGION, command=self.command("$CHRONOS_PARAM_REGION"))
        self.node.create(name="load", depends_on=["dump"], command=self.command("load-$CHRONOS_PARAM_REGION"))
        self.fail_for("us")
        broken = self.trigger("dump", params={"region": "us"})
        self.assertNotEqual(self.node.execution(self.trigger("dump"))["round"], broken)
        self.assertEqual(self.say("round", "get", "dump", "-o", "name").strip(), broken)
        self.fail_for("load-us")
        self.assertIn("later time", self.say("round", "retry", "dump", "--wait", code=4))
        self.trigger("dump", params={"region": "us"})
        self.fail_for()
        self.assertIn("region=us", self.say("job", "trigger", "load", "--wait"))
        self.assertEqual(self.problems(), [])

    def test_a_replay_and_an_approval_say_that_the_job_has_changed(self):
        self.node.create(name="job", schedule="@manually", approval=True, command=self.command("old"))
        run = self.node.trigger("job")["id"]
        self.node.patch("/api/v1/jobs/job", {"command": self.command("new")})
        self.assertIn("this runs version 1", self.say("run", "approve", run))
        self.node.ended(run)
        self.assertIn("this runs version 1", self.say("run", "replay", run, "--dry-run"))
        self.assertEqual(self.did(), ["old"])

    def test_a_backfill_and_a_retry_leave_out_the_times_of_each_other(self):
        first = rfc3339((START // HOUR - 2) * HOUR)
        self.node.create(name="bf", schedule="@hourly", command=f"sleep 10; T=$(echo $CHRONOS_SCHEDULED_TIME | cut -c12-13); {self.command('$T')}")
        self.fail_for("22", "23", "00")
        for is_retried in (False, True):
            self.say("job", "backfill", "bf", "--since", first)
            if is_retried:
                self.assertRegex(self.say("retry", "bf", code=1), "already has this work|backfill will still run")
            self.node.clock.step(60)
            self.assertEqual(self.did(), ["00", "22", "23"])
        self.fail_for()
        self.say("retry", "bf")
        self.assertIn("still open", self.say("job", "backfill", "bf", "--since", first))
        self.node.clock.step(60)
        self.assertEqual((self.did(), self.problems()), (["00", "22", "23"], []))

    def test_a_backfill_until_now_takes_a_client_whose_clock_is_ahead(self):
        self.node.create(name="bf", schedule="@hourly", command="true")
        for ahead_s, status in (2, 2), (10, 4):
            body = {"from": rfc3339(START - HOUR), "to": rfc3339(self.node.clock.now() + ahead_s)}
            self.assertEqual(self.node.post("/api/v1/jobs/bf/backfill?dry_run=true", body).status // 100, status)

    def test_an_open_run_that_will_cover_the_work_needs_force(self):
        self.node.create(name="rr", schedule="@manually", concurrency="queue", command="sleep 5; false")
        self.trigger("rr")
        self.node.trigger("rr")
        self.assertIn("already has this work", self.say("retry", "rr", code=1))
        self.assertRegex(self.say("retry", "rr", "--dry-run"), r"(?s)rr runs again.*needs --force")

    def test_a_held_job_points_to_the_nodes(self):
        self.node.create(name="job", schedule="@hourly", placement={"tags": {"disk": "none"}}, command="true")
        self.node.clock.step(HOUR)
        self.assertEqual([one["command"] for one in self.problems() if one["kind"] == "held"], ["chronosctl node list"])

    def test_a_slow_run_of_a_job_that_took_no_time(self):
        self.node.create(name="job", schedule="@manually", command=f"test ! -e {self.folder}/bad-slow || sleep 9000")
        for _ in range(10):
            self.trigger("job")
        self.fail_for("slow")
        self.node.trigger("job")
        self.node.clock.step(HOUR / 2)
        self.assertEqual([one["cause"] for one in self.problems()], ["a run takes much longer than usual"])

    def test_an_earlier_attempt_does_not_make_a_run_slow(self):
        self.node.create(name="job", schedule="@manually", command=f"sleep 60; test ! -e {self.folder}/bad-late",
                         retry_policy={"max_attempts": 3, "initial_interval": "5m", "max_interval": "5m"})
        self.node.trigger("job")
        self.node.clock.step(90)
        self.fail_for("late")
        self.node.trigger("job")
        for _ in range(40):
            self.node.clock.step(15)
            self.assertEqual(self.problems(), [])

    def test_the_advice_for_a_lost_step_works_as_printed(self):
        self.node.create(name="first", schedule="@manually", command="true")
        self.node.create(name="second", depends_on=["first"], command="sleep 30")
        self.node.create(name="third", depends_on=["second"], command=self.command("third"))
        self.node.trigger("first")
        self.node.clock.step(5)
        self.node.kill9()
        self.node.start()
        self.node.clock.step(5)
        self.assertEqual(self.say("run", "get", self.node.executions("second")[0]["id"]).count("restarted"), 1)
        self.say(*self.say("round", "get", "first").rpartition("chronosctl ")[2].split())
        self.node.clock.step(60)
        self.assertEqual((self.did(), self.problems()), (["third"], []))

    def test_a_round_retry_repeats_a_lost_step_only_if_asked(self):
        self.node.create(name="first", schedule="@manually", command="true")
        self.node.create(name="pay", depends_on=["first"], command=f"{self.command('pay')}; sleep 30")
        self.node.create(name="mail", depends_on=["first"], command=self.command("mail"))
        self.fail_for("mail")
        self.node.trigger("first")
        self.node.clock.step(5)
        self.node.kill9()
        self.node.start()
        self.node.clock.step(5)
        self.assertEqual(self.did(), ["mail", "pay"])

        self.fail_for()
        self.assertRegex(self.say("round", "retry", "first"), "pay is left out.*--include-lost")
        self.node.clock.step(5)
        self.assertEqual((self.did(), [one["job_name"] for one in self.problems()]), (["mail"], ["pay"]))
        self.assertIn("--include-lost", self.say("round", "retry", "first", code=1))
        self.assertRegex(self.say("round", "retry", "first", "--from", "pay", "--dry-run"), "pay +runs now")
        self.assertIn("may be done twice", self.say("round", "retry", "first", "--include-lost"))
        self.node.clock.step(60)
        self.assertEqual((self.did(), self.problems()), (["pay"], []))

    def test_a_covered_step_runs_again_only_for_its_outputs(self):
        self.node.create(name="s1", schedule="@manually", command="true")
        self.node.create(name="s2", depends_on=["s1"], command=self.command("s2"))
        self.node.create(name="s3", depends_on=["s2"], command=self.command("s3"))
        self.fail_for("s2")
        self.trigger("s1")
        self.say("pause", "create", "--job", "s3", "--for", "1m")
        self.assertIn("s3 is paused", self.say("retry", "s2", "--dry-run"))
        self.assertIn("s3 is paused", self.say("retry", "s3", code=1))
        self.node.clock.step(61)
        self.fail_for()
        self.say("job", "trigger", "s2", "--no-dependents", "--wait")
        self.node.patch("/api/v1/jobs/s2", {"outputs": ["file"]})
        self.node.patch("/api/v1/jobs/s3", {"config": {"env": {"FILE": "${output:s2.file}"}}})
        self.assertIn("lacks the output s2.file", self.say("retry", "s3", "--dry-run"))
        self.node.patch("/api/v1/jobs/s3", {"config": {"env": None}})
        self.assertIn("s2 is marked as done", self.say("retry", "s3", "--wait"))
        self.assertEqual((self.did(), self.problems()), (["s2", "s2", "s3"], []))

    def test_a_join_is_retried_by_its_parent_without_a_warning(self):
        self.node.create(name="a", schedule="@manually", command=self.command("a"))
        self.node.create(name="b", schedule="@manually", command="true")
        self.node.create(name="join", depends_on=["a", "b"], command=self.command("join"))
        self.fail_for("a")
        self.trigger("a")
        self.trigger("b")
        self.fail_for()
        self.assertNotIn("left out", self.retry("join"))
        self.assertEqual((self.did(), self.problems()), (["a", "a", "join"], []))

    def test_it_names_a_restore_and_a_job_that_has_disabled_itself(self):
        self.node.create(name="job", schedule="@manually", disable_on_failure=1, command="false")
        self.trigger("job")
        snapshot = self.folder / "snapshot"
        snapshot.write_bytes(pathlib.Path(self.node.post("/api/v1/cluster/snapshots").json["file"]).read_bytes())
        self.assertNotIn("old cluster", self.say("retry", "job", "--dry-run"))
        self.node.stop()
        self.node.clock.step(60)
        self.node.arguments = ["--restore-snapshot", str(snapshot)]
        self.node.start()
        self.assertRegex(self.retry("job"), r"(?s)stays disabled.*old cluster may have done")
        self.assertNotIn("old cluster", self.say("retry", "job", "--dry-run"))

    def test_removing_an_item_says_what_happens(self):
        self.node.create(name="job", schedule="@daily", placement=ALL_HOSTS, command="true")
        self.assertIn('"web-*" still matches web-3', self.say("job", "update", "job", "--remove-hosts", "web-3", code=2))
        self.assertIn("is unchanged", self.say("job", "update", "job", "--remove-hosts", "db-1"))
        self.assertIn("last host", self.say("job", "update", "job", "--remove-hosts", "web-*", code=2))
        self.assertIn("last schedule", self.say("job", "update", "job", "--remove-schedule", "@daily", code=2))


class Rights(RetryCase):
    def new_node(self):
        return Node(listens()).require_token(f"chr_{1:064x}")

    def status_for(self, path, **token):
        secret = self.node.post("/api/v1/tokens", {"name": f"t{len(self.node.get('/api/v1/tokens').json['tokens'])}", **token}).json["token"]
        return self.node.post(f"/api/v1/{path}/retry?dry_run=true", headers={"Authorization": f"Bearer {secret}"}).status

    def test_a_retry_needs_the_scope_of_all_steps_and_the_role_of_its_config(self):
        self.node.create(name="a-dump", schedule="@manually", tags={"team": "a"}, command="false")
        self.node.create(name="b-load", depends_on=["a-dump"], tags={"team": "b"}, command="true")
        self.node.create(name="other", schedule="@manually", command="true")
        self.trigger("a-dump")
        self.trigger("other", config={"command": "false"})
        scoped = {"role": "operator", "tags": {"team": "a"}}
        self.assertEqual([self.status_for("jobs/a-dump", **scoped), self.status_for("jobs/other", **scoped)], [403, 404])
        self.assertEqual([self.status_for("jobs/other", role=role) for role in ("operator", "editor")], [403, 200])
        secret = self.node.post("/api/v1/tokens", {"name": "b", "role": "operator", "tags": {"team": "b"}}).json["token"]
        blocked, = self.node.get("/api/v1/problems", headers={"Authorization": f"Bearer {secret}"}).json["problems"]
        self.assertEqual((blocked["can_retry"], blocked["command"]), (False, f"chronosctl run get {blocked['execution']}"))


class OnHosts(RetryCase):
    def setUp(self):
        super().setUp()
        self.fleet = self.enterContext(Fleet(self.node))
        self.fleet.add("web-1", "web-2", "web-3")

    def test_only_the_hosts_that_lack_the_work_run_it(self):
        self.node.create(name="migrate", schedule="@manually", placement=ALL_HOSTS, command=self.command())
        self.node.create(name="announce", depends_on=["migrate"], command=self.command("announce"))
        self.fail_for("web-2", "web-3")
        self.trigger("migrate")
        self.did()
        self.fail_for("web-3")
        self.assertIn("on 2 hosts: web-2, web-3", self.say("round", "retry", "migrate", "--dry-run"))
        self.say("round", "retry", "migrate", "--wait", code=4)
        self.fail_for()
        self.say("retry", "migrate", "--wait")
        self.assertEqual((self.did(), self.problems()), (["announce", "web-2", "web-3", "web-3"], []))
        self.assertIn("on all hosts", self.say("round", "retry", "migrate", "--from", "migrate", "--wait"))
        self.assertEqual(self.did(), ["announce", "web-1", "web-2", "web-3"])

    def test_a_step_that_a_host_missed_runs_there_and_its_dependents_do_not_run_again(self):
        self.node.create(name="deploy", schedule="@manually", placement=ALL_HOSTS, rollout={"wait_for_absent": "2s"}, command=self.command())
        self.node.create(name="announce", depends_on=["deploy"], command=self.command("announce"))
        self.fleet.agents["web-2"].stop()
        self.fleet.await_status("web-2", "lost")
        self.say("round", "get", self.trigger("deploy"), "--wait", code=4)
        self.assertIn("offline", self.retry("deploy"))
        self.fleet.agents["web-2"].start()
        self.say("retry", "deploy", "--wait")
        self.assertEqual((self.did(), self.problems()), (["announce", "web-1", "web-2", "web-3"], []))

    def test_a_host_with_an_unknown_result_is_left_out_unless_asked(self):
        self.node.create(name="job", schedule="@manually", placement=ALL_HOSTS, params=REGION, command=f"sleep 5; {self.command()}")
        self.fail_for("web-1")
        run = self.node.trigger("job", params={"region": "us"})["id"]
        self.node.clock.step(1)
        self.fleet.agents["web-2"].stop()
        self.node.ended(run)
        self.fail_for()
        self.assertIn("left out on web-2", self.retry("job"))
        self.assertEqual((self.needs("jobs/job"), [one["hosts"] for one in self.problems()]), ("include_lost", [["web-2"]]))
        self.assertIn("runs on 1 host: web-2", self.say("retry", "job", "--include-lost", "--dry-run"))
        self.fleet.agents["web-2"].start()  # it reports its success
        self.node.clock.step(10)
        self.assertEqual((self.did(), self.problems()), (["web-1", "web-1", "web-2", "web-3"], []))

    def test_a_replay_of_failed_hosts_has_the_present_version(self):
        self.node.create(name="job", schedule="@manually", placement=ALL_HOSTS, command=self.command())
        self.fail_for("web-2")
        run = self.trigger("job")
        self.did()
        self.node.patch("/api/v1/jobs/job", {"command": self.command("new-$CHRONOS_NODE_ID")})
        self.assertIn("has changed", self.say("run", "replay", run, "--failed-hosts", "--wait"))
        self.assertEqual((self.did(), self.problems()), (["new-web-2"], []))
        self.assertIn("left to repeat", self.say("retry", run, code=1))

    def test_drained_hosts_are_refused_and_removed_ones_owe_nothing(self):
        self.node.create(name="migrate", schedule="@manually", placement=ALL_HOSTS, every_run_counts=True, command=self.command())
        self.node.create(name="announce", depends_on=["migrate"], command=self.command("announce"))
        self.fail_for("web-2", "web-3")
        self.trigger("migrate")
        self.did()
        self.fail_for()
        self.say("host", "drain", "web-2", "web-3")
        self.assertIn("is drained, such as web-2", self.say("retry", "migrate", code=1))
        self.say("job", "update", "migrate", "--hosts", "web-1")
        self.assertEqual([problem["job_name"] for problem in self.problems()], ["announce"])
        self.assertIn("migrate is marked as done", self.say("retry", "announce", "--wait"))
        self.assertEqual((self.did(), self.problems()), (["announce"], []))

    def test_a_time_that_only_a_former_host_missed_is_done_and_nothing_runs_again(self):
        for name in ("deploy", "alone"):
            self.node.create(name=name, schedule="@manually", placement=ALL_HOSTS, every_run_counts=True, rollout={"wait_for_absent": "2s"}, command="true")
        self.node.create(name="announce", depends_on=["deploy"], command=self.command("announce"))
        self.fleet.agents["web-2"].stop()
        self.fleet.await_status("web-2", "lost")
        for name in ("deploy", "alone"):
            self.trigger(name)
            self.say("job", "update", name, "--hosts", "web-1")
        self.assertEqual((self.did(), self.problems()), (["announce"], []))

    def test_an_autonomous_job(self):
        self.node.create(name="job", schedule="@hourly", autonomous=True, placement=ALL_HOSTS, command=self.command())
        self.fail_for("web-3")
        self.node.clock.step(HOUR / 2)
        self.assertEqual(self.did(), ["web-1", "web-2", "web-3"])
        self.fail_for()
        self.say("retry", "job", "--wait")
        self.assertEqual((self.did(), self.problems()), (["web-3"], []))


if __name__ == "__main__":
    unittest.main()
