# ctest: tier=ci
"""A run that stands in the way of its job: when it is a problem, what waits behind it, and how a person ends the wait."""
import pathlib
import tempfile
import unittest

from support.world import CtlCase, Fleet, Node, listens

from support.laws.inbox import Inbox

MINUTE = 60
EACH_MINUTE = "* * * * *"
ALL_HOSTS = {"hosts": ["web-*"], "all": True}
ASSIGNED = {"node": {}, "all-nodes": {"placement": "all"}, "host": {"placement": {"hosts": ["web-1"]}},
            "any-host": {"placement": {"hosts": ["web-*"]}}, "all-hosts": {"placement": ALL_HOSTS}}
AUTONOMOUS = {"autonomous": {"placement": {"hosts": ["web-1"]}, "autonomous": True}, "all-autonomous": {"placement": ALL_HOSTS, "autonomous": True}}
SETS = {"sets": {"params": {"region": {"default": "eu"}}, "each": [{"region": "eu"}, {"region": "us"}]}}
SLOW_RETRY = {"max_attempts": 3, "initial_interval": "30m", "max_interval": "1h"}


class BlockingCase(CtlCase):
    config = ""

    def new_node(self):
        return Node(listens() + self.config)

    def setUp(self):
        super().setUp()
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.fleet = self.enterContext(Fleet(self.node))
        self.fleet.add("web-1", "web-2")
        self.inbox = self.enterContext(Inbox())
        self.assertEqual(self.node.request("PUT", "/api/v1/notifiers/chat", self.inbox.notifier("chat")).status, 201)
        self.step = self.node.clock.step
        self.sleeps = f"sleep $(cat {self.folder}/seconds)"
        self.takes(1)
        self.step(5)

    def takes(self, seconds):
        (self.folder / "seconds").write_text(str(seconds))

    def create_all(self, places, **fields):
        for name, place in places.items():
            self.node.create(name=name, **{"schedule": EACH_MINUTE, "command": self.sleeps, **fields, **place})

    def edit(self, name, **fields):
        response = self.node.patch(f"/api/v1/jobs/{name}", fields)
        self.assertEqual(response.status, 200, response)
        return response.json

    def job(self, name):
        return self.node.get(f"/api/v1/jobs/{name}?overview=true").json

    def runs(self, name):
        return self.node.get(f"/api/v1/jobs/{name}/executions?limit=1000").json["executions"][::-1]

    def statuses(self, name):
        return [run["status"] for run in self.runs(name)]

    def told(self):
        return sorted(job for job, event in self.inbox.events("chat") if event == "running_too_long")

    def assert_blocked(self, names, words):
        self.assertEqual(self.told(), sorted(names))
        for name in names:
            self.assertEqual(self.job(name)["health"]["state"], "slow", name)
            self.assertIn(words, self.job(name)["health"]["reason"], name)


class Blocking(BlockingCase):
    def test_a_hang_is_one_problem_and_one_message_until_it_ends(self):
        places = {**ASSIGNED, **AUTONOMOUS, **SETS, "queue": {"concurrency": "queue"}, "after": {"schedule": "@after 1m"},
                  "full": {"concurrency": "allow", "max_concurrent": 1}, "step": {"schedule": None, "depends_on": ["first"]}}
        self.node.create(name="first", schedule=EACH_MINUTE, command="true", concurrency_covers="run")
        self.create_all(places)
        self.step(2 * MINUTE)
        self.takes(8 * MINUTE)
        self.step(MINUTE)
        self.takes(1)
        self.step(2 * MINUTE)
        self.assertEqual(self.told(), [])
        self.step(4 * MINUTE)
        self.assert_blocked(places, "has not ended")
        self.assertIn(" on web-", self.job("all-hosts")["health"]["reason"])
        self.step(4 * MINUTE)
        self.assertEqual(self.node.get("/api/v1/problems").json["problems"], [])
        self.assertEqual((self.told(), self.inbox.open_alerts("chat")), (sorted(places), []))

    def test_a_rare_job_is_blocked_at_its_next_due_time(self):
        self.node.create(name="rare", schedule="36 */2 * * *", command="sleep 99999", timeout="1d")
        self.step(122 * MINUTE)
        self.assert_blocked(["rare"], "has not ended")
        self.ctl("job", "disable", "rare")
        self.assertEqual([one["kind"] for one in self.node.get("/api/v1/problems").json["problems"]], ["slow"])

    def test_overlaps_that_are_usual_or_allowed_stay_quiet(self):
        self.takes(200)
        self.create_all({"usual": {"schedule": "@manually"}, "allowed": {"concurrency": "allow"}, "patient": {"warn_after": "10m"},
                         "half": {"command": "sleep 61"}})
        self.node.trigger("usual")
        self.step(4 * MINUTE)
        self.edit("usual", schedule=EACH_MINUTE)
        self.step(6 * MINUTE)
        self.assertEqual(self.told(), [])
        self.assertEqual(self.job("half")["recent_skips"],
                         {"skipped": 5, "runs": 10, "reason": "overlap", "text": "5 of the last 10 runs (50 %): overlap"})
        self.assertNotIn("recent_skips", self.job("allowed"))

    def test_one_run_waits_for_a_lock_and_becomes_a_problem(self):
        self.node.create(name="reindex", schedule="@manually", locks=["shop"], command="sleep 380")
        self.node.trigger("reindex")
        places = {**ASSIGNED, "jitter": {"jitter": "2s"}}
        self.create_all({**places, "counts": {"every_run_counts": True}}, locks=["shop"])
        self.step(6 * MINUTE)
        for name in places:
            self.assertEqual(self.statuses(name), ["pending"] + ["skipped"] * 5, name)
        self.assertEqual(self.statuses("counts"), ["pending"] * 6)
        self.assert_blocked([*places, "counts"], "for the lock shop")
        self.step(50)
        self.assertEqual(self.node.get("/api/v1/problems").json["problems"], [])


class WaitingRetries(BlockingCase):
    def test_a_long_wait_is_a_problem_and_retry_ends_it_with_the_present_version(self):
        self.create_all({**ASSIGNED, **AUTONOMOUS}, command="false", retry_policy=SLOW_RETRY)
        self.step(5 * MINUTE)
        self.assert_blocked([*ASSIGNED, *AUTONOMOUS], "retries")
        for number, name in enumerate(ASSIGNED):
            run = self.runs(name)[0]["id"]
            warning, = (one for one in self.edit(name, command="true")["warning_details"] if one["code"] == "run_keeps_settings")
            self.assertEqual(warning["subject"]["name"], run)
            self.assertIn("chronosctl retry", warning["message"])
            problem, = self.node.get(f"/api/v1/problems?job={name}").json["problems"]
            self.assertIn("next attempt", "".join(self.ctl("retry", (run, problem["id"], name)[number % 3])))
            self.step(1)
            self.assertEqual((self.statuses(name)[0], self.runs(name)[0]["job_version"], self.job(name)["health"]["state"]), ("success", 2, "ok"))
        for name in AUTONOMOUS:
            self.assertIn("cancel it", "".join(self.ctl("retry", name, code=1)))
            self.assertIn("run cancel", self.node.get(f"/api/v1/problems?job={name}").json["problems"][0]["command"])

    def test_retry_finds_a_later_step_and_covers_an_earlier_failure(self):
        self.node.create(name="first", schedule="@manually", command="true")
        self.node.create(name="second", depends_on=["first"], command="false")
        self.node.trigger("first")
        self.step(1)
        for target in ("first", "first", "second"):
            self.edit("second", command="false", retry_policy=SLOW_RETRY)
            self.node.trigger("first")
            self.step(1)
            self.edit("second", command="true")
            self.assertNotIn("warning", "".join(self.ctl("retry", target)))
            self.step(1)
        self.assertEqual(self.statuses("second"), ["failed"] + ["success"] * 3)

    def test_retry_runs_no_unapproved_version_and_nothing_on_a_former_host(self):
        self.create_all({"guarded": {}, "moved": ASSIGNED["host"]}, schedule="@manually", command="false", retry_policy=SLOW_RETRY)
        self.node.trigger("guarded")
        self.node.trigger("moved")
        self.step(1)
        self.edit("guarded", command="true", approval=True)
        self.edit("moved", command="true", placement={"hosts": ["web-2"]})
        self.assertIn("keeps version 1", "".join(self.ctl("retry", "guarded")))
        self.assertIn("placement", "".join(self.ctl("retry", "moved", code=1)))
        self.step(1)
        self.assertEqual([(run["job_version"], len(run["attempts"])) for run in self.runs("guarded") + self.runs("moved")], [(1, 2), (1, 1)])

    def test_an_edit_names_only_the_runs_that_it_does_not_reach(self):
        self.node.create(name="long", schedule="@manually", command="sleep 99", concurrency="queue")
        running = self.node.trigger("long")["id"]
        self.node.trigger("long")
        self.assertNotIn("warnings", self.edit("long", description="harmless"))
        warning, = self.edit("long", timeout="6h")["warnings"]
        self.assertRegex(warning, f"{running}.*timeout")
        (self.folder / "jobs.yaml").write_text('- {name: long, schedule: "@manually", command: "true"}')
        self.assertIn(running, "".join(self.ctl("job", "apply", "-f", str(self.folder / "jobs.yaml"))))


class History(BlockingCase):
    config = "storage: {executions_per_job: 40}\n"

    def test_skipped_runs_push_out_only_skipped_runs(self):
        self.node.create(name="poll", schedule="*/2 * * * * *", command=self.sleeps)
        for seconds in (3, 1):
            self.takes(seconds)
            self.step(10)
        self.takes(300)
        self.step(4)
        successes, typical_ms = self.statuses("poll").count("success"), self.job("poll")["typical_ms"]
        self.takes(1)
        self.step(280)
        statuses = self.statuses("poll")
        self.assertEqual(statuses[:successes + 1], ["success"] * successes + ["running"])
        self.assertIn(statuses.count("skipped"), range(40, 50))
        self.assertEqual((self.job("poll")["typical_ms"], self.job("poll")["health"]["state"]), (typical_ms, "slow"))
        self.assertRegex(self.out("job", "history", "poll", "--limit", "3"), r"\A.*\n.* 4\d runs in a row: overlap\n.* running .*\n.* success .*\n\Z")
        self.step(160)
        self.assertIn(self.statuses("poll").count("success"), range(40, 55))

    def test_skipped_runs_do_not_count_among_the_runs_that_stay_at_any_age(self):
        self.node.create(name="monthly", schedule="@manually", command="sleep 5")
        for triggers in (1, 1, 15):
            for _ in range(triggers):
                self.node.post("/api/v1/jobs/monthly/trigger")
            self.step(10)
        self.node.clock.set(self.node.clock.now() + 10 * 24 * 3600)
        self.step(10 * MINUTE)
        self.assertEqual(self.statuses("monthly"), ["success"] * 3 + ["skipped"] * 10)


class LastSuccess(BlockingCase):
    def test_a_trigger_with_its_own_config_does_not_count(self):
        self.create_all({"plain": {}, "first": {}}, schedule="@manually", command='echo "$CHRONOS_LAST_SUCCESS_TIME"')
        self.node.create(name="second", depends_on=["first"], command="true")
        for name in ("plain", "first"):
            for body in ({}, {"config": {"command": "true"}}, {}):
                self.node.trigger(name, **body)
                self.step(5)
            first, _, last = self.runs(name)
            self.assertEqual(self.node.ended(last["id"])["output"][:19], first["scheduled_time"][:19])


class OneRoundAtATime(BlockingCase):
    def pipeline(self, name, **fields):
        """Its steps write "(" and ")" for each round."""
        self.node.create(name=name, command=f"printf '(' >>{self.folder}/{name}", **{"schedule": "@manually", "one_round_at_a_time": True, **fields})
        self.node.create(name=f"{name}-check", depends_on=[name], concurrency="allow", locks=fields.get("locks"),
                         command=f"{self.sleeps}; printf ')' >>{self.folder}/{name}; test ! -e {self.folder}/bad")

    def trace(self, name):
        return (self.folder / name).read_text()

    def test_rounds_never_overlap(self):
        places = {**ASSIGNED, **SETS, "locked": {"locks": ["file"]}, **{policy: {"concurrency": policy} for policy in ("allow", "queue", "replace")}}
        self.takes(130)
        for name, place in places.items():
            self.pipeline(name, schedule=EACH_MINUTE, **place)
        self.step(6 * MINUTE)
        for name in places:
            self.assertEqual(self.trace(name), "(()(()((" if name == "all-hosts" else "()()(", name)
        self.assertEqual(self.statuses("node"), ["success", "success", "skipped", "success", "skipped", "pending"])

    def test_a_round_that_hangs_is_a_problem_until_it_is_cancelled(self):
        self.takes(3000)
        self.pipeline("dump", schedule=EACH_MINUTE)
        self.step(6 * MINUTE)
        self.assert_blocked(["dump"], "an earlier round")
        waiting = self.node.get(f"/api/v1/executions/{self.runs('dump')[1]['id']}").json
        self.assertEqual((waiting["waits_behind"], waiting.get("expected_at")), (self.runs("dump-check")[0]["id"], None))
        self.assertIn(waiting["waits_behind"], self.node.get("/api/v1/problems?job=dump").json["problems"][0]["command"])
        self.takes(1)
        self.ctl("round", "cancel", self.runs("dump")[0]["id"])
        self.step(20)
        self.assertEqual((self.trace("dump"), self.job("dump")["health"]["state"]), ("(()", "ok"))

    def test_a_retry_takes_its_turn_too(self):
        self.takes(10)
        (self.folder / "bad").touch()
        self.pipeline("dump")
        failed = self.node.trigger("dump")["id"]
        self.step(15)
        self.ctl("retry", failed)
        self.node.trigger("dump")
        self.step(15)
        self.assertEqual(self.trace("dump"), "())(")
        self.assertIn("one_round_at_a_time", "".join(self.ctl("retry", failed, "--force", code=1)))

    def test_the_turn_follows_edits_and_outlasts_a_restart(self):
        self.takes(600)
        self.pipeline("dump", one_round_at_a_time=False)
        self.edit("dump-check", **ASSIGNED["host"])
        self.node.trigger("dump")
        for value in (True, False, True):
            self.edit("dump", one_round_at_a_time=value)
        self.node.trigger("dump")
        self.node.stop()
        self.node.start()
        self.step(30)
        self.assertEqual(self.trace("dump"), "(")
        self.edit("dump", one_round_at_a_time=False)
        self.step(1)
        self.assertEqual(self.trace("dump"), "((")


class ConcurrencyCoversTheRound(BlockingCase):
    REGION = {"params": {"region": {"default": "eu"}}}

    def pipeline(self, name, step=None, **fields):
        """Its steps write "(" and ")" for each round. The first job is saved before its step exists."""
        self.node.create(name=name, command=f"printf '(' >>{self.folder}/{name}", **{"schedule": "@manually", **fields})
        self.node.create(name=f"{name}-load", depends_on=[name], concurrency="allow", command=f"{self.sleeps}; printf ')' >>{self.folder}/{name}; test ! -e {self.folder}/bad",
                         **(step or {}))

    def trace(self, name):
        return (self.folder / name).read_text()

    def test_rounds_keep_apart_on_each_placement_and_under_each_policy(self):
        places = {**ASSIGNED, "locked": {"locks": ["file"]}, **{policy: {"concurrency": policy} for policy in ("queue", "queue_all", "replace")}}
        self.takes(130)
        for name, place in {**places, **SETS}.items():
            self.pipeline(name, schedule=EACH_MINUTE, **place)
        self.step(6 * MINUTE)
        for name in places:
            self.assertEqual(self.trace(name), "(()(()((" if name == "all-hosts" else "()()(", name)
        self.assertEqual([self.trace("sets").count(sign) for sign in "()"], [6, 4])
        for name in ("node", "queue", "all-hosts"):
            self.assertEqual(self.statuses(name), ["success", "success", "skipped", "success", "skipped", "pending"], name)
        self.assertEqual(self.statuses("queue_all"), ["success"] * 3 + ["pending"] * 3)

    def test_each_view_says_that_a_run_waits_for_the_round(self):
        self.takes(600)
        self.pipeline("dump")
        self.pipeline("free", concurrency_covers="run")
        runs = []
        for _ in range(3):
            runs.append(self.node.trigger("dump")["id"])
            self.step(2)
        self.assertEqual(self.statuses("dump"), ["success", "pending", "skipped"])

        for name, holds in ("dump", True), ("free", False), ("dump-load", False):
            summary = self.node.get(f"/api/v1/jobs/{name}?overview=true").json["summary"]
            self.assertEqual(any("one run waits for their round" in sentence for sentence in summary), holds, summary)
        card, explained, skipped = (" ".join(self.out(*words).split()) for words in (("job", "get", "dump"), ("job", "explain", "dump"), ("run", "get", runs[2])))
        self.assertIn("one run waits for their round", card)
        self.assertIn(f"The step dump-load of the earlier round {runs[0]}", explained)
        self.assertIn("still waiting for the end of a round", explained)
        self.assertNotIn("was still running", card + explained + skipped)

    def test_what_holds_nothing_back(self):
        free = {"allow": {"concurrency": "allow"}, "run": {"concurrency_covers": "run"}, "off": {"one_round_at_a_time": False},
                "team": {"tags": {"team": "a"}, "step": {"tags": {"team": "b"}}}, "approval": {}, "calls": {"calls": {"dependents": True}}}
        self.takes(600)
        for name, fields in free.items():
            self.pipeline(name, **fields)
        self.node.create(name="publish", depends_on=["approval-load"], approval=True, command="true")
        for _ in range(2):
            for name in free:
                self.assertLess(self.node.post(f"/api/v1/jobs/{name}/{'calls' if name == 'calls' else 'trigger'}", {}).status, 300)
            self.step(5)
        self.assertEqual({name: self.trace(name) for name in free}, dict.fromkeys(free, "(("))

    def test_only_the_steps_of_its_own_team_hold(self):
        self.takes(20)
        self.pipeline("dump", tags={"team": "a"}, step={"tags": {"team": "a"}})
        self.node.create(name="theirs", depends_on=["dump"], tags={"team": "b"}, command="sleep 600", approval=True)
        self.node.trigger("dump")
        self.step(5)
        self.node.trigger("dump")
        self.step(5)
        self.assertEqual(self.trace("dump"), "(")
        self.step(15)
        self.assertEqual(self.trace("dump"), "()(")

    def test_other_parameters_pass_a_run_that_waits(self):
        self.takes(600)
        self.pipeline("dump", **self.REGION)
        for region in ("eu", "eu", "eu", "us"):
            self.node.trigger("dump", params={"region": region})
            self.step(5)
        self.assertEqual(self.statuses("dump"), ["success", "pending", "skipped", "success"])

    def test_a_round_that_hangs_is_reported_at_the_next_due_time(self):
        self.takes(3 * 24 * 3600)
        self.pipeline("dump", schedule="0 1,4 * * *", step={"timeout": "7d"})
        self.step(4 * 60 * MINUTE)
        self.assert_blocked(["dump"], "an earlier round")
        waiting = self.node.get(f"/api/v1/executions/{self.runs('dump')[1]['id']}").json
        self.assertEqual(waiting["waits_behind"], self.runs("dump-load")[0]["id"])
        self.takes(1)
        self.ctl("round", "cancel", self.runs("dump")[0]["id"])
        self.step(20)
        self.assertEqual((self.trace("dump"), self.job("dump")["health"]["state"]), ("(()", "ok"))

    def test_a_retry_holds_the_next_round_too(self):
        self.takes(10)
        (self.folder / "bad").touch()
        self.pipeline("dump")
        failed = self.node.trigger("dump")["id"]
        self.step(15)
        self.ctl("retry", failed)
        self.node.trigger("dump")
        self.step(15)
        self.assertEqual(self.trace("dump"), "())(")

    def test_the_hold_outlasts_a_restart_and_follows_an_edit(self):
        self.takes(600)
        self.pipeline("dump", step=ASSIGNED["host"])
        for _ in range(2):
            self.node.trigger("dump")
            self.step(5)
        self.node.stop()
        self.node.start()
        self.step(30)
        self.assertEqual(self.trace("dump"), "(")
        self.edit("dump", concurrency_covers="run")
        self.step(1)
        self.assertEqual(self.trace("dump"), "((")

    def test_an_absent_host_of_a_step_does_not_stop_the_pipeline(self):
        self.pipeline("dump", schedule=EACH_MINUTE, step=ASSIGNED["all-hosts"])
        self.fleet.agents["web-2"].stop()
        self.step(10 * MINUTE)
        self.assertGreaterEqual(self.trace("dump").count("("), 9)


if __name__ == "__main__":
    unittest.main()
