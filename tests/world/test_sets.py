# ctest: tier=ci
"""`each`: one job for several sets of values. Each set is its own work, and none is lost because of another."""
import json
import os
import pathlib
import re
import time
import unittest

from support.world import START, Fleet, Node, listens

from support.harness import rfc3339, wait_for
from support.world_cases.retry import ALL_HOSTS, HOUR, REGION, RetryCase

SETS = [{"region": "eu"}, {"region": "us"}]
WORD = "$CHRONOS_PARAM_REGION"
NEXT_HOUR = HOUR - START % HOUR


def many(count):
    return [{"region": f"r{number}"} for number in range(count)]


class SetsCase(RetryCase):
    def job(self, name="job", before="true", **fields):
        return self.node.create(**{"name": name, "schedule": "@hourly", "params": REGION, "each": SETS, "command": f"{before}; {self.command(WORD)}", **fields})

    def step(self, name, parent, before="true", **fields):
        self.node.create(name=name, depends_on=[parent], command=f"{before}; {self.command(f'{name}-{WORD}')}", **fields)

    def subjects(self):
        return sorted((one["kind"], one["job_name"], one["params"].get("region")) for one in self.problems())

    def runs(self, job="job"):
        return sorted((run["params"]["region"], run["status"], run["reason"] or "") for run in self.node.executions(job))

    def next_hour(self, then=5):
        self.node.clock.set((self.node.clock.now() // HOUR + 1) * HOUR - 1)
        self.node.clock.step(1 + then)

    def restart_after(self, seconds):
        self.node.stop()
        self.node.clock.set(self.node.clock.now() + seconds)
        self.node.start()
        self.node.clock.step(5)


class Saving(SetsCase):
    def refusal(self, **fields):
        answer = self.node.post("/api/v1/jobs", {"name": "job", "schedule": "@hourly", "command": "true", **fields})
        self.assertEqual(answer.status, 422, answer)
        return [(one["field"], one["message"]) for one in answer.json["errors"]][0]

    def test_a_set_that_cannot_run_is_refused_with_its_position(self):
        choices = {"region": {"choices": ["eu", "us"]}}
        for field, words, fields in (
                ("/each/2/region", "set 3: must be one of", {"params": choices, "each": [*SETS, {"region": "asia"}]}),
                ("/each/1/region", "set 2: is required", {"params": choices, "each": [SETS[0], {}]}),
                ("/each/0/zone", "unknown parameter", {"params": REGION, "each": [{"zone": "a"}]}),
                ("/each/2", "same values as set 1", {"params": REGION, "each": [*SETS, {}]}),
                ("/each/0", "must be a map", {"each": ["eu"]}),
                ("/each", "never run", {"each": []}),
                ("/each", "1001 sets", {"each": many(1001)})):
            with self.subTest(words):
                found = self.refusal(**fields)
                self.assertEqual((found[0], words in found[1]), (field, True), found)

    def test_flags_and_files(self):
        self.say("job", "create", "-n", "job", "--schedule", "@hourly", "--command", "true", "--each", "region=eu,list=a,b", "--each", '{"region": "us", "list": ""}')
        self.assertRegex(self.say("job", "get", "job"), r"(?s)Max concurrent +10\n.*Each +2 sets\n +list=a,b, region=eu\n")
        self.assertIn('removed "list=,region=us"', self.say("job", "update", "job", "--each", "region=eu,list=a,b"))
        self.say("job", "update", "job", "--add-each", "region=asia,list=c", "--remove-each", "region=eu,list=a,b")
        self.assertEqual(self.node.get("/api/v1/jobs/job").json["each"], [{"list": "c", "region": "asia"}])
        (self.folder / "jobs.yaml").write_text(self.out("job", "export"))
        self.assertIn("unchanged", self.say("job", "apply", "-f", str(self.folder / "jobs.yaml")))
        self.node.create(name="plain", schedule="@hourly", params=REGION, command="true")
        self.assertEqual(self.node.patch("/api/v1/jobs/plain", {"each": SETS}).json["max_concurrent"], 10)
        self.say("job", "update", "plain", "--each", "")
        self.assertNotIn("each", self.node.get("/api/v1/jobs/plain").json)

    def test_a_comma_in_the_value_of_a_flag_gets_a_warning(self):
        self.job()
        for flag in ("--each", "--add-each"):
            self.assertIn('one value "eu,us"', self.say("job", "update", "job", flag, "region=eu,us"))
        self.assertNotIn("one value", self.say("job", "update", "job", "--add-each", '{"region": "a,b"}', "--remove-each", "region=eu,us"))


class Asking(SetsCase):
    def test_a_trigger_runs_all_sets_or_those_that_it_picks(self):
        self.job(params={"region": None, "bucket": None, "day": "today"}, each=[{**one, "bucket": one["region"] * 2} for one in SETS])
        self.step("load", "job")
        self.fail_for("us")
        self.assertRegex(self.say("job", "trigger", "job", "--wait", code=4), r"(?s)region=eu .*\nSucceeded.*region=us .*\nFailed.*\n1 of 2 runs succeeded")
        self.assertEqual((self.did(), self.subjects()), (["eu", "load-eu", "us"], [("work", "job", "us")]))
        self.fail_for()
        self.assertEqual(json.loads(self.out("job", "trigger", "job", "-p", "region=us", "--wait", "-o", "json"))["params"]["bucket"], "usus")
        self.assertEqual((self.did(), self.subjects()), (["load-us", "us"], []))
        self.fail_for("load-us")
        self.say("job", "trigger", "job", "-p", "day=monday", "--wait-dependents", code=4)
        self.assertEqual(self.did(), ["eu", "load-eu", "load-us", "us"])
        self.assertIn("no set", self.say("job", "trigger", "job", "-p", "region=asia", code=1))
        self.assertIn("no set", self.say("job", "trigger", "job", "-p", "region=asia", "-p", "bucket=b", "--wait"))
        self.assertEqual(self.did(), ["asia", "load-asia"])

    def test_a_backfill_runs_what_each_set_lacks(self):
        self.job()
        self.fail_for("us")
        self.next_hour()
        self.fail_for()
        self.did()
        times = {"from": rfc3339(START + NEXT_HOUR - HOUR), "to": rfc3339(START + NEXT_HOUR)}
        self.assertEqual(self.node.post("/api/v1/jobs/job/backfill", times).json["total"], 3)
        self.node.clock.step(5)
        self.assertEqual((self.did(), self.subjects()), (["eu", "us", "us"], []))
        self.node.post("/api/v1/jobs/job/backfill", {**times, "include_done": True, "params": SETS[0]})
        self.node.clock.step(5)
        self.assertEqual((self.did(), self.node.get("/api/v1/jobs/job/backfills").json["backfills"]), (["eu", "eu"], []))

    def test_a_backfill_warns_of_values_that_no_set_has(self):
        self.job()
        for region, flags in ("ue", ["--dry-run"]), ("ue", []), ("eu", []):
            said = self.say("job", "backfill", "job", "--since", rfc3339(START - HOUR), "-p", f"region={region}", *flags)
            self.assertEqual("no set" in said, region == "ue", said)

    def test_each_set_has_its_own_missed_time_and_deadline(self):
        self.job(missed_run_policy="ignore", deadline="10m")
        self.step("load", "job")
        self.restart_after(HOUR)
        self.assertEqual(self.subjects(), [(kind, "job", region) for kind in ("deadline", "work") for region in ("eu", "us")])
        self.say("retry", next(one["id"] for one in self.problems() if one["kind"] == "work" and one["params"] == SETS[1]), "--wait")
        self.node.clock.step(40)
        self.assertEqual((self.did(), self.subjects()), (["load-us", "us"], [("deadline", "job", "eu"), ("work", "job", "eu")]))
        self.next_hour(40)
        self.assertEqual(self.subjects(), [])

    def test_catch_up_and_max_runs_count_due_times(self):
        self.job(missed_run_policy="execute_all", max_runs=2, each=many(3), max_concurrent=2)
        self.restart_after(3 * HOUR)
        self.assertEqual((self.did(), self.node.get("/api/v1/jobs/job").json["disabled_reason"]), (["r0", "r0", "r1", "r1", "r2", "r2"], "max_runs"))

    def test_each_set_asks_for_approval(self):
        self.job(approval=True)
        self.next_hour()
        self.node.post(f"/api/v1/executions/{self.node.executions('job')[0]['id']}/approve", {})
        self.node.clock.step(1)
        self.assertEqual(self.runs(), [("eu", "pending", "approval"), ("us", "success", "")])


class Waiting(SetsCase):
    def test_concurrency_applies_within_one_set(self):
        slow = f"[ {WORD} = us ] || sleep 4000"
        for policy in ("forbid", "replace", "queue"):
            self.job(policy, slow, concurrency=policy, timeout="2h")
        with Fleet(self.node) as fleet:
            fleet.add("web-1")
            self.job("hosts", slow, placement=ALL_HOSTS, timeout="2h")
            self.job("nodes", slow, placement="all", timeout="2h")
            self.next_hour()
            self.next_hour()
            us, running = [("us", "success", "")] * 2, ("eu", "running", "")
            for job in ("forbid", "hosts", "nodes"):
                self.assertEqual(self.runs(job), [running, ("eu", "skipped", "overlap"), *us], job)
            self.assertEqual(self.runs("replace"), [("eu", "cancelled", "replaced"), running, *us])
            self.assertEqual((self.runs("queue"), self.subjects()), ([("eu", "pending", "waiting"), running, *us], []))

    def test_waiting_for_other_sets_is_no_problem_and_survives_a_pause_and_a_restart(self):
        self.job(before="sleep 10", each=many(14), max_concurrent=4, concurrency="queue", catchup_window="15s")
        self.step("load", "job", "sleep 20", locks=["table"], catchup_window="15s")
        self.next_hour()
        self.assertEqual([run[1] for run in self.runs()].count("running"), 4)
        pause = self.node.post("/api/v1/pauses", {"jobs": ["job"]}).json["id"]
        self.node.clock.step(20)
        self.restart_after(1)
        self.assertEqual([run[1] for run in self.runs()].count("pending"), 10)
        self.node.delete(f"/api/v1/pauses/{pause}")
        self.node.clock.step(35)
        self.assertEqual(([run[1] for run in self.runs("load")].count("pending") >= 10, self.subjects()), (True, []))
        self.node.clock.step(260)
        self.assertEqual(([run[1] for run in self.runs("load")], self.subjects()), (["success"] * 14, []))

    def test_a_repeated_trigger_leaves_its_deadline_to_the_run_that_waits(self):
        self.job(before=f"sleep 1; [ {WORD} != r2 ] || exit 3", each=many(3), max_concurrent=1, deadline="6s", skip_exit_codes=[3])
        self.step("load", "job", deadline="6s")
        self.step("report", "load")
        for params in ({}, *many(3)[1:]):
            self.node.trigger("job", params=params)
        self.node.clock.step(60)
        self.assertEqual(([run[2] for run in self.runs()].count("overlap"), self.subjects()), (2, []))

    def test_no_set_starves_if_all_take_longer_than_the_period(self):
        self.job(before="sleep 25", schedule="* * * * *", each=many(5), max_concurrent=1)
        self.node.clock.step(60 + 10 * 25 + 5)
        self.assertEqual((sorted(set(self.did())), self.subjects()), ([one["region"] for one in many(5)], []))
        self.assertLessEqual([run[1] for run in self.runs()].count("pending"), 5)

    def test_many_sets_run_whole(self):
        count = int(os.environ.get("CHRONOS_TEST_SETS", 1000 if os.environ.get("CHRONOS_TEST_SCALE") == "full" else 30))
        self.job(each=many(count), deadline="50m")
        self.step("load", "job", "sleep 1")
        self.step("report", "load")
        began = time.monotonic()
        self.next_hour()
        self.node.clock.step(count)
        print(f"{count} sets: {time.monotonic() - began:.1f} s")
        self.assertEqual((self.did(), self.subjects()), (sorted(step + one["region"] for one in many(count) for step in ("", "load-", "report-")), []))


class Results(SetsCase):
    def test_a_removed_set_leaves_its_problems_and_deadlines(self):
        self.job(each=many(3))
        self.step("load", "job", deadline="10m")
        self.fail_for("r0", "load-r1", "load-r2")
        self.next_hour()
        self.node.patch("/api/v1/jobs/job", {"each": many(4)[2:]})
        self.node.clock.step(11 * 60)
        self.assertEqual(self.subjects(), [("deadline", "load", "r2"), ("work", "load", "r2")])

    def test_each_kind_of_edit_names_the_problems_that_it_closes(self):
        self.job(each=many(4))
        self.step("load", "job")
        self.fail_for("r0", "load-r1", "r2")
        self.next_hour()
        closed = r"closes the problem prob_\w+ of (\w+ \(.*?\))"
        self.assertEqual(re.findall(closed, str(self.node.patch("/api/v1/jobs/job", {"each": many(3)[1:]}).json["warnings"])), ["job (region=r0)"])
        job = {"name": "job", "schedule": "@hourly", "command": "true"}
        self.assertEqual(re.findall(closed, str(self.node.request("PUT", "/api/v1/jobs/job", {**job, "each": many(3)[2:]}).json["warnings"])), ["load (region=r1)"])
        (self.folder / "job.json").write_text(json.dumps({**job, "each": [{"region": "r2", "tier": "gold"}]}))
        for flags in (["--dry-run"], []):
            self.assertEqual(re.findall(closed, self.say("job", "apply", "-f", str(self.folder / "job.json"), *flags)), ["job (region=r2)"])
        self.assertEqual(self.subjects(), [])

    def test_any_set_covers_the_work_from_before_the_sets(self):
        self.job(each=None)
        self.fail_for("eu")
        self.next_hour()
        self.node.patch("/api/v1/jobs/job", {"each": many(2)})
        self.assertEqual(len(self.subjects()), 1)
        self.next_hour()
        self.assertEqual(self.subjects(), [])

    def test_only_due_times_that_fail_for_all_sets_disable_the_job(self):
        self.job(disable_on_failure=1, max_concurrent=1)
        for failing, is_enabled in ((["eu"], True), (["us"], True), (["eu", "us"], False)):
            self.fail_for(*failing)
            self.next_hour()
            self.assertEqual((self.did(), self.node.get("/api/v1/jobs/job").json["enabled"]), (["eu", "us"], is_enabled))

    def test_a_restore_leaves_a_problem_for_each_open_set(self):
        self.job(before="sleep 60", max_concurrent=1)
        self.next_hour()
        snapshot = self.folder / "snapshot"
        snapshot.write_bytes(pathlib.Path(self.node.post("/api/v1/cluster/snapshots").json["file"]).read_bytes())
        self.node.stop()
        self.node.arguments = ["--restore-snapshot", str(snapshot)]
        self.node.start()
        self.assertEqual(self.subjects(), [("work", "job", "eu"), ("work", "job", "us")])


class Retries(SetsCase):
    def test_a_correction_to_the_values_of_another_set_needs_force(self):
        self.job(before=f"[ {WORD} != asia ] || sleep 60", each=[*SETS, {"region": "asia"}])
        self.fail_for("us")
        self.next_hour()
        self.did()
        correct = ("retry", "job", "--comment", "x", "-p")
        self.assertIn("job (region=eu) has already succeeded for this time", self.say(*correct, "region=eu", code=1))
        self.assertIn("job (region=asia) already has an open run for this time", self.say(*correct, "region=asia", code=1))
        self.trigger("job", params={"region": "usa"})
        self.assertIn("job (region=usa) has already succeeded for a later time", self.say(*correct, "region=usa", code=1))
        self.assertEqual((self.did(), self.subjects()), (["usa"], [("work", "job", "us")]))
        self.assertIn("already succeeded", self.say(*correct, "region=eu", "--force", "--wait"))
        self.assertEqual((self.did(), self.subjects()), (["eu"], []))

    def test_a_later_success_of_a_set_needs_no_force_if_every_run_counts(self):
        self.job(every_run_counts=True)
        self.step("load", "job", every_run_counts=True)
        for job, word in ("job", "us"), ("load", "load-us"):
            self.fail_for(word)
            self.next_hour()
            self.fail_for()
            self.trigger("job", params=SETS[0])
            self.assertNotIn("later time", self.say("retry", job, "--dry-run"))
            self.trigger("job", params=SETS[1])
            self.assertNotEqual(self.subjects(), [])
            self.say("retry", job, "--wait")
            self.assertEqual(self.subjects(), [])

    def test_only_a_later_success_of_the_same_call_needs_force(self):
        self.job(each=None, schedule="@manually", calls={"dependents": True})
        self.step("load", "job")

        def call(key):
            self.say("call", "create", "job", "--key", key)
            self.node.clock.step(3)

        self.fail_for("load-eu")
        call("a")
        self.fail_for()
        call("b")
        self.assertNotIn("later time", self.say("retry", "load", "--dry-run"))
        failed = self.node.executions("load", status="failed")[0]["round"]
        call("a")
        self.assertEqual(self.needs(f"rounds/{failed}"), "force")

    def test_a_deadline_is_no_work_to_retry(self):
        self.job(before="sleep 60", deadline="1s")
        self.next_hour()
        problem = self.problems()[0]["id"]
        self.assertIn(f"chronosctl problem get {problem}", self.say("retry", problem, "--dry-run", code=1))


class InPipelines(SetsCase):
    def test_a_failed_set_stands_for_its_time_and_has_its_own_cleanup_and_correction(self):
        self.job(before="test $CHRONOS_PARAM_BUCKET != bad || exit 1", params={"region": None, "bucket": None},
                 each=[{"region": "eu", "bucket": "a"}, {"region": "us", "bucket": "bad"}])
        self.step("load", "job")
        self.node.create(name="clean", depends_on=[{"job": "load", "on": "always"}], command=self.command(f"clean-{WORD}"))
        self.next_hour()
        self.assertEqual(self.did(), ["clean-eu", "clean-us", "eu", "load-eu"])
        self.assertRegex(self.say("pipeline", "get", "job"), "1 failed, 1 success .*region=us")
        self.assertIn("and failed", self.say("job", "explain", "job"))
        self.say("retry", "job", "-p", "bucket=b", "--comment", "a typo", "--wait")
        self.assertEqual((self.did(), self.subjects()), (["clean-us", "load-us", "us"], []))

    def test_a_call_runs_the_pipeline_once_and_covers_no_set(self):
        self.job(calls={"dependents": True})
        self.step("load", "job")
        self.fail_for("us")
        self.next_hour()
        self.fail_for()
        self.did()
        self.say("call", "create", "job", "-p", "region=us")
        self.node.clock.step(3)
        self.assertEqual((self.did(), self.subjects()), (["load-us", "us"], [("work", "job", "us")]))

    def test_a_join_waits_for_a_set_that_is_between_two_steps(self):
        self.job("a", each=many(3))
        self.job("b", each=many(2))
        self.step("slow", "b", "sleep 10")
        self.step("last", "slow")
        self.node.create(name="join", depends_on=["a", "last"], command=self.command(f"join-{WORD}"))
        self.next_hour(15)
        self.assertEqual(self.subjects(), [("work", "join", "r2")])
        self.node.clock.step(10)
        self.assertEqual([word for word in self.did() if "join" in word], ["join-r0", "join-r1"])

    def test_a_join_forgets_a_removed_set_unless_a_parent_still_runs_it(self):
        self.job("a", each=many(3))
        self.job("b", f"[ {WORD} != r1 ] || sleep 20", each=many(2))
        self.node.create(name="join", depends_on=["a", "b"], command=self.command(f"join-{WORD}"))
        self.next_hour()
        for job in "ab":
            self.node.patch(f"/api/v1/jobs/{job}", {"each": many(1)})
        self.assertEqual([one["params"] for one in self.node.get("/api/v1/jobs/join").json["join"]], [{"region": "r1"}])
        self.node.clock.step(20)
        self.assertNotIn("waits for", self.say("job", "get", "join"))
        self.assertEqual(([word for word in self.did() if "join" in word], self.subjects()), (["join-r0", "join-r1"], []))

    def test_a_join_runs_once_for_each_set_beside_a_parent_without_values(self):
        self.job("a", each=many(14))
        self.node.create(name="b", schedule="@hourly", command="sleep 2")
        self.node.create(name="join", depends_on=["a", "b"], command=f"sleep 5; {self.command(f'join-{WORD}')}")
        for _ in range(2):
            self.next_hour()
            self.assertEqual(self.subjects(), [])
            self.node.clock.step(14 * 5)
            self.assertEqual([word for word in self.did() if "join" in word], sorted(f"join-r{number}" for number in range(14)))


class Retention(SetsCase):
    def new_node(self):
        return Node(listens() + "storage: {executions_per_job: 2}\n")

    def test_the_newest_round_of_each_set_is_kept(self):
        self.job(each=many(4))
        self.step("load", "job")
        for params in ({}, {}, *[many(1)[0]] * 6):
            self.trigger("job", params=params)
        wait_for(lambda: len(self.runs()) <= 6, "retention")
        for job in ("job", "load"):
            self.assertEqual({run[0] for run in self.runs(job)}, {"r0", "r1", "r2", "r3"})
        self.node.patch("/api/v1/jobs/job", {"each": many(1)})
        for _ in range(3):
            self.trigger("job")
        wait_for(lambda: {run[0] for run in self.runs()} == {"r0"}, "the end of the runs of removed sets")


if __name__ == "__main__":
    unittest.main()
