# ctest: tier=ci
"""Rules 1, 3, 4 and 5 of docs/guides/failures.md: the advice does exactly the missing work, and a response lists dropped work."""
import unittest

from support.world import START, Fleet, Node, listens

from support.harness import instant, rfc3339
from support.world_cases.retry import ALL_HOSTS, REGION, RetryCase
from support.work_law.repairs import RETENTION

PREFER = {"Prefer": "return=representation"}
TIME = "$CHRONOS_SCHEDULED_TIME"


def days(first, last):
    return {"from": f"2034-01-{first:02}T00:00:00Z", "to": f"2034-01-{last:02}T12:00:00Z"}


class AdviceCase(RetryCase):
    def until(self, seconds):
        self.node.clock.step(START + seconds - self.node.clock.now())

    def hosts(self, *names):
        fleet = self.enterContext(Fleet(self.node))
        fleet.add(*names)
        return fleet

    def dropped(self, method, path, body=None, status=200):
        answer = self.node.request(method, f"/api/v1/{path}", body, headers=PREFER)
        self.assertEqual(answer.status, status, answer)
        return [(one["code"], one.get("subject", {}).get("name")) for one in answer.json.get("warning_details", [])]

    def follow_advice(self, wanted=r"retry \w+"):
        [problem] = self.problems()
        self.assertRegex(problem["command"], f"^chronosctl {wanted}$", problem.get("retry_refusal"))
        self.say(*problem["command"].split()[1:])
        self.node.clock.step(2)


class Advice(AdviceCase):
    def test_a_call_and_its_step_keep_their_due_time(self):
        self.node.create(name="job", schedule="@manually", calls={"dependents": True}, retry_policy={"max_attempts": 1},
                         command=f"{self.command(TIME)}; test ! -e {self.folder}/bad-call")
        self.node.create(name="step", depends_on=["job"], concurrency="replace", command=self.command(TIME))
        self.fail_for("call")
        self.node.post("/api/v1/jobs/job/calls", {"key": "a"})
        self.until(10)
        due = self.did()
        self.follow_advice()
        self.assertEqual(self.did(), due)
        self.fail_for()
        self.node.post("/api/v1/jobs/job/calls", {"key": "b"})
        self.until(20)
        self.did()
        self.follow_advice()
        self.assertEqual((self.did(), self.problems()), (due * 2, []))

    def test_a_failed_host_is_repaired_while_another_runs(self):
        self.hosts("web-1", "web-2", "web-3")
        command = f'[ "$CHRONOS_NODE_ID" = web-3 ] && sleep 40; {self.command()}'
        for minute, fields in enumerate(({}, {"every_run_counts": True}, {"autonomous": True}, {"rollout": {"at_once": 2}}), 1):
            with self.subTest(fields):
                job = self.node.create(name=f"job{minute}", schedule=f"{35 + minute} * * * *", placement=ALL_HOSTS, command=command, **fields)
                self.node.create(name=f"step{minute}", depends_on=[job["name"]], command=self.command("step"))
                self.fail_for("web-1")
                self.until(60 * minute + 7)
                self.say("retry", self.problems()[0]["execution"])
                self.node.clock.step(7)
                self.fail_for()
                self.follow_advice()
                self.assertEqual((self.did(), self.problems()), (["web-1"] * 3 + ["web-2"], []))
                self.until(60 * minute + 50)
                self.assertEqual((self.did(), self.problems()), (["step", "web-3"], []))

    def test_a_host_that_fails_after_that_repair_is_a_new_problem(self):
        self.hosts("web-1", "web-2")
        command = f'[ "$CHRONOS_NODE_ID" = web-2 ] && sleep 20; {self.command()}'
        self.node.create(name="job", schedule="@manually", every_run_counts=True, placement=ALL_HOSTS, command=f"{command}; false")
        self.node.trigger("job")
        self.node.clock.step(7)
        self.node.patch("/api/v1/jobs/job", {"command": command})
        self.follow_advice()
        self.assertEqual((self.did(), self.problems()), (["web-1"] * 2, []))
        self.node.clock.step(20)
        self.follow_advice()
        self.node.clock.step(20)
        self.assertEqual((self.did(), self.problems()), (["web-2"] * 2, []))

    def test_that_repair_leaves_out_a_host_that_has_succeeded_since(self):
        self.hosts("web-1", "web-2", "web-3").agents["web-3"].stop()
        self.node.create(name="job", schedule="@manually", placement=ALL_HOSTS, command=self.command())
        self.fail_for("web-1", "web-2")
        run = self.node.trigger("job")["id"]
        self.node.clock.step(7)
        self.fail_for()
        self.trigger("job", hosts=["web-1"])
        self.did()
        self.follow_advice()
        self.assertEqual((self.did(), [(one["kind"], one["execution"]) for one in self.problems()]), (["web-2"], [("slow", run)]))

    def test_a_run_does_not_await_a_time_that_its_agent_never_got(self):
        agent = self.hosts("web-1", "web-2").agents["web-2"]
        agent.stop()
        self.node.create(name="job", schedule="36 * * * *", autonomous=True, placement=ALL_HOSTS, command=self.command())
        self.until(62)
        self.say("job", "disable", "job")
        self.say("job", "enable", "job")
        agent.start()
        self.until(100)
        self.follow_advice(r"retry \w+ --include-lost")
        self.assertEqual((self.did(), self.problems()), (["web-1", "web-2"], []))

    def test_a_step_does_not_repeat_the_parent_that_a_backfill_has_run(self):
        self.node.create(name="job", schedule="36-38 * * * *", missed_run_policy="ignore", outputs=["made"],
                         command=f'echo made={TIME} >>"$CHRONOS_OUTPUTS"; {self.command("job")}')
        self.node.create(name="middle", depends_on=["job"], every_run_counts=True, command="true")
        self.node.create(name="step", depends_on=["middle"], every_run_counts=True, env={"MADE": "${output:job.made}"},
                         command=f'test "$MADE" = {TIME} && {self.command(TIME)}')
        self.node.stop()
        self.node.clock.set(START + 600)
        self.node.start()
        self.node.post("/api/v1/jobs/job/backfill", {"from": rfc3339(START), "to": rfc3339(START + 130), "dependents": False})
        self.node.clock.step(2)
        self.did()
        self.say("retry", "step")
        self.node.clock.step(2)
        self.assertEqual(([word[14:16] or word for word in self.did()], self.problems()), (["36", "37", "38", "job"], []))

    def test_a_step_does_not_repeat_what_an_autonomous_job_has_reported(self):
        """An agent merges the oldest results of a long backlog, so these start no round."""
        self.hosts("web-1")
        self.node.create(name="job", schedule="* 36-40 * * * *", autonomous=True, placement=ALL_HOSTS, command=self.command())
        self.node.create(name="step", depends_on=["job"], every_run_counts=True, command=self.command(TIME))
        self.until(5)
        self.say("cluster", "snapshot", "-f", str(self.folder / "snapshot"))
        self.node.stop()
        self.until(370)
        self.assertEqual(self.did(), ["web-1"] * 300)
        self.node.arguments = ["--restore-snapshot", str(self.folder / "snapshot")]
        self.node.start()
        self.until(440)
        self.follow_advice(r"retry \w+ --include-lost")
        self.assertEqual(([instant(time) - START for time in self.did()], self.problems()), (list(range(60, 360)), []))

    def test_a_retry_on_one_host_warns_if_no_host_can_take_it(self):
        self.hosts("web-1", "web-2")
        self.fail_for("web-1", "web-2")
        self.node.create(name="job", schedule="@manually", placement={"hosts": ["web-*"]}, retry_policy={"max_attempts": 1}, command=self.command())
        self.trigger("job")
        [problem] = self.problems()

        def codes():
            answer = self.node.post(f"/api/v1/problems/{problem['id']}/retry?dry_run=true", {})
            self.assertEqual(answer.status, 200, answer)
            return [(one["code"], one["subject"]["name"]) for one in answer.json.get("warning_details", [])]

        self.say("host", "drain", "web-1")
        self.assertEqual(codes(), [])
        self.say("host", "delete", "web-2")
        self.assertEqual(codes(), [("host_drained", "web-1")])
        self.say("host", "delete", "web-1")
        self.assertEqual(codes(), [("no_host_matches", "job")])

    def test_a_failure_is_not_called_the_newest_time_after_a_miss(self):
        self.hosts("web-1")
        self.fail_for("web-1")
        self.node.create(name="job", schedule="* * * * *", every_run_counts=True, placement={"hosts": ["web-1"]}, retry_policy={"max_attempts": 1},
                         command=self.command())
        self.until(130)
        self.assertIn("2 due times are not done; the newest failed", self.problems()[0]["cause"])
        self.say("host", "delete", "web-1")
        self.until(310)
        self.assertIn("due times are not done; one of them failed", "\n".join(one["cause"] for one in self.problems()))

    def test_work_that_cannot_be_repeated_is_dismissed(self):
        self.node.create(name="job", schedule="@manually", params=REGION, command="false")
        self.trigger("job", params={"region": "us"})
        self.node.patch("/api/v1/jobs/job", {"params": {"region": {"choices": ["eu", "usa"]}}})
        self.assertEqual(self.node.post("/api/v1/jobs/job/retry", {}).json["cause"], "cannot_repeat")
        self.follow_advice("problem dismiss .*")
        self.node.create(name="elsewhere", schedule="36 * * * *", ping={"grace": "10s"})
        self.until(90)
        self.follow_advice("problem dismiss .*")
        self.assertEqual(self.problems(), [])


class Dropped(AdviceCase):
    def test_deletions_and_cancels_list_their_work_on_request(self):
        self.node.create(name="job", schedule="0 2 * * *", concurrency="queue_all", retry_policy={"max_attempts": 1}, command="sleep 5; false")
        self.node.post("/api/v1/jobs/job/calls", {"calls": [{"key": "failed"}, *({"key": key, "at": rfc3339(START + 900)} for key in "abc")]})
        self.node.clock.step(6)
        self.assertEqual(self.dropped("POST", "jobs/job/calls/drop"), [("deletes_calls", "failed")])
        self.assertEqual(self.dropped("DELETE", "jobs/job/calls/a"), [("deletes_calls", "a")])
        self.assertEqual(self.node.delete("/api/v1/jobs/job/calls/b").status, 204)

        self.trigger("job")
        [problem] = self.problems()
        self.node.create(name="step", depends_on=["job"], command="true")
        _, waiting, last = (self.node.trigger("job")["id"] for _ in range(3))
        ended, left = (self.node.post("/api/v1/jobs/job/backfill", days(day, day + 3)).json["id"] for day in (1, 11))
        self.assertEqual(self.dropped("POST", f"executions/{last}/cancel", status=202), [("dependents_not_started", "step")])
        self.assertEqual(self.dropped("DELETE", f"jobs/job/backfills/{ended}"), [("work_left_out", ended)])
        self.assertEqual(self.dropped("DELETE", "jobs/step"), [])
        self.assertEqual(self.dropped("DELETE", "jobs/job"),
                         [("deletes_open_runs", waiting), ("work_left_out", left), ("deletes_calls", None), ("closes_problem", problem["id"])])

    def test_a_failed_host_leaves_its_problem_with_a_warning(self):
        names = [f"web-{number}" for number in range(1, 6)]
        self.hosts(*names)
        self.say("host", "update", *names, "--tag", "role=web")
        self.fail_for("web-1", "web-2", "web-3")
        for job, counts in ("plain", False), ("counting", True):
            self.node.create(name=job, schedule="@manually", every_run_counts=counts, placement={**ALL_HOSTS, "tags": {"role": "web"}}, command=self.command())
            self.trigger(job)
        closes = {one["job_name"]: ("closes_problem", one["id"]) for one in self.problems()}
        self.assertEqual(self.dropped("DELETE", "hosts/web-4"), [])
        self.assertCountEqual(self.dropped("PATCH", "hosts/web-1", {"tags": {"role": "db"}}), closes.values())
        self.say("host", "drain", "web-2")
        self.assertRegex(self.say("host", "delete", "web-2"), r"plain .* on web-2\n.*counting .* on web-2\n")
        for job, warning in closes.items():
            self.assertIn(warning, self.dropped("PATCH", f"jobs/{job}", {"placement": {"hosts": ["web-5"]}}))
        self.assertEqual(self.problems(), [])

    def test_the_hosts_of_a_deleted_token_leave_their_problem_with_a_warning(self):
        self.hosts("web-1", "web-2", "web-3")
        self.fail_for("web-1", "web-2")
        self.node.create(name="job", schedule="@manually", every_run_counts=True, placement=ALL_HOSTS, command=self.command())
        self.trigger("job")
        [problem] = self.problems()
        [token] = self.node.get("/api/v1/host-tokens").json["host_tokens"]
        path = f"host-tokens/{token['name']}?dry_run=true"
        self.assertEqual(self.dropped("DELETE", path), [])
        self.assertEqual(self.dropped("DELETE", f"{path}&remove_hosts=true"), [("closes_problem", problem["id"])])
        said = self.say("host", "token", "delete", token["name"], "--delete-hosts")
        self.assertRegex(said, rf"drops unfinished work of the problem {problem['id']}: job .* on web-[12], web-[12]\n")


class DeletedDuringRun(AdviceCase):
    def begin(self, name, placement, **fields):
        self.node.create(name=name, schedule="@manually", placement=placement, command=f"{self.command()}; sleep 10", **fields)
        run = self.node.trigger(name)["id"]
        self.node.clock.step(2)
        return run

    def test_the_response_names_the_commands_that_continue(self):
        self.hosts("web-1", "web-2")
        fixed = self.begin("fixed", {**ALL_HOSTS, "hosts": ["web-1"]})
        self.assertEqual(self.dropped("DELETE", "hosts/web-2"), [])
        once = self.begin("once", {"hosts": ["web-*"]})
        movable = self.begin("movable", {"hosts": ["web-*"]}, retry_policy={"max_attempts": 2})
        self.assertEqual(self.dropped("PATCH", "hosts/web-1", {"tags": {"role": "db"}}), [])
        [token] = self.node.get("/api/v1/host-tokens").json["host_tokens"]
        path = f"host-tokens/{token['name']}?dry_run=true"
        wanted = [("deletes_open_runs", fixed), ("deletes_open_runs", once), ("may_repeat_work", movable)]
        self.assertEqual(self.dropped("DELETE", path), [])
        self.assertEqual(self.dropped("DELETE", f"{path}&remove_hosts=true"), wanted)
        self.assertEqual(self.dropped("DELETE", "hosts/web-1"), wanted)

    def test_a_retry_on_another_host_needs_include_lost(self):
        self.hosts("web-1", "web-2")
        self.begin("job", {**ALL_HOSTS, "hosts": ["web-1"]})
        self.say("host", "delete", "web-1")
        self.node.clock.step(20)
        self.say("job", "update", "job", "--hosts", "web-2")
        self.assertIn("may have been done", self.say("retry", "job", code=1))
        self.assertEqual(self.did(), ["web-1"])
        self.follow_advice(r"retry \w+ --include-lost")
        self.node.clock.step(20)
        self.assertEqual((self.did(), self.problems()), (["web-2"], []))

    def test_a_retry_says_why_it_marks_the_step_as_done(self):
        self.hosts("web-1", "web-2")
        self.begin("job", ALL_HOSTS, every_run_counts=True)
        self.say("host", "delete", "web-1")
        self.node.clock.step(20)
        self.assertIn("a host that was deleted or has left the job does not count", self.say("retry", "job", "--include-lost"))

    def test_the_next_step_needs_include_lost(self):
        self.hosts("web-1", "web-2")
        self.node.create(name="job", schedule="@manually", placement=ALL_HOSTS, command="sleep 10")
        self.node.create(name="step", depends_on=["job"], command=self.command("step"))
        self.node.trigger("job")
        self.node.clock.step(2)
        self.say("host", "delete", "web-1")
        self.node.clock.step(20)
        self.assertIn("deleted host web-1 is lost, and its command may still run", self.say("retry", "job", code=1))
        self.assertEqual(self.did(), [])
        self.follow_advice(r"retry \w+ --include-lost")
        self.assertEqual((self.did(), self.problems()), (["step"], []))

    def test_a_run_that_fails_on_node_loss_is_not_said_to_be_repeated(self):
        self.hosts("web-1")
        run = self.begin("job", {"hosts": ["web-*"]}, on_node_loss="fail")
        self.assertEqual(self.dropped("DELETE", "hosts/web-1"), [("deletes_open_runs", run)])


class OneTime(AdviceCase):
    def test_a_step_below_it_misses_a_drained_host(self):
        self.hosts("web-1", "web-2")
        self.say("host", "drain", "web-2")
        for name, schedule in ("once", f"@at {rfc3339(START + 30)}"), ("hourly", "30 35 * * * *"):
            self.node.create(name=name, schedule=schedule, command="true")
            self.node.create(name=f"{name}-middle", depends_on=[name], command="true")
            self.node.create(name=f"{name}-step", depends_on=[f"{name}-middle"], placement=ALL_HOSTS, command=self.command())
        self.until(40)
        self.assertEqual(self.did(), ["web-1", "web-1"])
        self.assertEqual([(one["job_name"], one["hosts"]) for one in self.problems()], [("once-step", ["web-2"])])
        self.say("host", "drain", "web-2", "--undo")
        self.follow_advice(r"retry \w+")
        self.assertEqual((self.did(), self.problems()), (["web-2"], []))

    def test_a_retry_advises_neither_a_trigger_beside_the_run_nor_enabling(self):
        self.node.create(name="job", schedule=f"@at {rfc3339(START + 30)}", command="sleep 10; false")
        self.until(35)
        self.assertIn("is still open; see chronosctl job explain job", self.say("retry", "job", code=1))
        self.until(50)
        self.assertNotIn("job enable", self.say("retry", "job"))


class AfterRetention(AdviceCase):
    def new_node(self):
        return Node(listens() + RETENTION)

    def backfill(self, period):
        self.did()
        self.assertIn(self.node.post("/api/v1/jobs/job/backfill", period).status, (200, 202))
        self.node.clock.step(20)
        return self.did()

    def test_a_backfill_runs_exactly_the_times_that_no_backfill_has_done(self):
        self.node.create(name="job", schedule="0 2 * * 1-5", params=REGION, command=self.command("${CHRONOS_SCHEDULED_DATE##*-}"))
        self.backfill(days(12, 18))
        self.backfill(days(3, 9))
        self.assertEqual(self.backfill(days(1, 19)), ["02", "10", "11", "19"])
        self.assertEqual(self.backfill(days(1, 19)), [])
        self.node.patch("/api/v1/jobs/job", {"params": {"region": {"default": "us"}}})
        self.assertEqual(self.backfill(days(3, 4)), ["03", "04"])

    def test_it_tells_deleted_failures_of_sets_from_deleted_successes(self):
        self.node.create(name="job", schedule="36-43 * * * *", params=REGION, each=[{"region": "us"}, {"region": "asia"}],
                         command=self.command("$CHRONOS_PARAM_REGION"))
        self.fail_for("us")
        self.until(370)
        self.fail_for()
        self.until(500)
        self.node.patch("/api/v1/jobs/job", {"description": "edited"})
        period = {"from": rfc3339(START), "to": rfc3339(START + 500)}
        self.assertEqual(self.backfill(period), ["us"] * 6)
        self.assertEqual(self.backfill(period), [])


if __name__ == "__main__":
    unittest.main()
