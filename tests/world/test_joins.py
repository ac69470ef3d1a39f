# ctest: tier=ci
"""Joins across rounds whose parents have parameters, and the backfill of a join."""
import unittest

from support.world import START

from support.harness import rfc3339
from support.laws.inbox import Inbox
from support.world_cases.retry import HOUR, REGION, RetryCase

DAY = 24 * HOUR
MIDNIGHT = START // DAY * DAY


class JoinCase(RetryCase):
    def source(self, name, schedule="@manually", **fields):
        """Its output is its name, the day of its due time and its region. It fails for the word NAME-REGION."""
        write = f'echo "file={name}$(echo $CHRONOS_SCHEDULED_TIME | cut -c9-10)${{CHRONOS_PARAM_REGION:-}}" >>$CHRONOS_OUTPUTS'
        self.node.create(name=name, schedule=schedule, outputs=["file"], **fields,
                         command=f'{write}; test ! -e "{self.folder}/bad-{name}-${{CHRONOS_PARAM_REGION:-}}"')

    def join(self, **fields):
        self.node.create(name="report", depends_on=["a", "b"], env={"A": "${output:a.file}", "B": "${output:b.file}"},
                         command=self.command("${CHRONOS_PARAM_REGION:-}:$A+$B"), **fields)

    def run_for(self, job, region=None):
        return self.trigger(job, **({"params": {"region": region}} if region else {}))

    def go_to(self, day, hour, minute=0):
        """Past this time, with no due time on the way."""
        self.node.clock.set(MIDNIGHT + (day - 1) * DAY + hour * HOUR + minute * 60 - 2)
        self.node.clock.step(5)

    def subjects(self):
        return sorted((one["job_name"], one["params"].get("region")) for one in self.problems())


class Values(JoinCase):
    def test_values_that_differ_are_a_problem_until_the_parent_has_run_with_them(self):
        inbox = self.enterContext(Inbox())
        self.node.request("PUT", "/api/v1/notifiers/chat", inbox.notifier("chat"))
        self.source("a", params=REGION)
        self.source("b", params=REGION)
        self.join()
        self.node.create(name="mail", depends_on=["report"], command="true")
        for job, region in ("a", None), ("a", "us"), ("b", None):
            self.run_for(job, region)
        self.assertEqual((self.did(), self.subjects()), (["eu:a01eu+b01eu"], [("report", "us")]))
        problem = self.problems()[0]
        self.assertIn("a has region=us, but b has region=eu", problem["cause"])
        self.assertEqual((problem["blocks"], problem["can_retry"]), (["mail"], False))
        self.assertIn("a has region=us, but b has region=eu", next(one.details["summary"] for one in inbox.accepted if one.job == "report"))
        self.assertIn("job trigger PARENT -p", self.say("retry", "report", code=1))
        self.assertRegex(self.say("job", "get", "report"), "region=us: has a .*waits for b")
        self.run_for("b", "us")
        self.assertEqual((self.did(), self.problems()), (["us:a01us+b01us"], []))

    def test_different_defaults_are_one_problem_unless_they_do_not_count(self):
        self.source("a", params=REGION)
        self.source("b", params={"region": {"default": "us"}})
        self.join()
        self.run_for("a")
        self.run_for("b")
        self.assertEqual((self.did(), [(one["count"], "distinct: false" in one["cause"]) for one in self.problems()]), ([], [(1, True)]))
        self.node.patch("/api/v1/jobs/b", {"params": {"region": {"default": "us", "distinct": False}}})
        self.run_for("b")
        self.assertEqual((self.did(), self.problems()), (["eu:a01eu+b01us"], []))

    def test_parents_that_are_triggered_one_by_one_wait_for_each_other(self):
        self.source("a", params=REGION)
        self.source("b", params={"limit": {"default": "1"}})
        self.join()
        for region, limit in ("us", "1"), ("asia", "5"), ("us", "1"), ("eu", "1"):
            self.run_for("a", region)
            self.assertEqual(self.did(), [])
            last = self.trigger("b", params={"limit": limit})
            self.assertEqual(self.did(), [f"{region}:a01{region}+b01"])
            self.assertEqual(self.node.executions("report")[0]["round"], last)

    def test_one_end_without_values_serves_each_waiting_value_and_so_does_its_repair(self):
        self.source("a", params=REGION)
        self.source("b")
        self.join()
        self.fail_for("b-")
        for job, region in ("a", "us"), ("a", "asia"), ("b", None):
            self.run_for(job, region)
        self.assertEqual(self.did(), [])
        self.fail_for()
        self.retry("b")
        self.assertEqual((self.did(), self.problems()), (["asia:a01asia+b01", "us:a01us+b01"], []))

    def test_it_runs_once_after_both_parents_are_repaired_in_any_order(self):
        self.source("a", params=REGION)
        self.source("b", params=REGION)
        self.join()
        for order in "ab", "ba":
            self.fail_for("a-us", "b-us")
            self.run_for("a", "us")
            self.run_for("b", "us")
            self.fail_for()
            for job in order:
                self.assertEqual(self.did(), [])
                self.retry(job)
            self.assertEqual((self.did(), self.problems()), (["us:a01us+b01us"], []))

    def test_a_corrected_parent_pairs_with_its_new_value(self):
        self.source("a", params=REGION)
        self.source("b")
        self.join()
        self.fail_for("a-uss")
        self.run_for("a", "uss")
        self.run_for("b")
        self.retry("a", "-p", "region=us", "--comment", "typo")
        self.assertEqual((self.did(), self.problems()), (["us:a01us+b01"], []))

    def test_a_trigger_with_other_values_does_not_disturb_the_nights(self):
        self.source("a", "0 2 * * *", params=REGION)
        self.source("b", "30 2 * * *", params=REGION)
        self.join()
        self.run_for("b")
        self.run_for("b", "us")
        for day in 1, 2:
            self.go_to(day, 2)
            self.assertEqual(self.did(), [])
            self.go_to(day, 2, 30)
            self.assertEqual((self.did(), [one["count"] for one in self.problems()]), ([f"eu:a0{day}eu+b0{day}eu"], [1]))

    def test_beyond_its_limit_it_is_skipped_and_used_results_make_space(self):
        self.node.create(name="a", schedule="@manually", params={"text": {"default": ""}}, command="true")
        self.node.create(name="b", schedule="@manually", command="true")
        self.node.create(name="report", depends_on=["a", "b"], command="true", concurrency="allow")
        texts = (f"{number:060000}" for number in range(1000))
        fitting = (8 << 20) // 60300
        for _ in range(fitting + 1):
            self.node.trigger("a", params={"text": next(texts)})
        self.node.clock.step(1)
        self.assertEqual(["too many sets of values" in one["cause"] for one in self.problems()], [True])
        self.trigger("b")
        self.trigger("a", params={"text": next(texts)})
        self.assertEqual((len(self.problems()), len(self.node.get("/api/v1/jobs/report").json["join"])), (1, 1))


class Triggers(JoinCase):
    """A person runs one of two daily parents once more. The join notes the day and the hour of each result."""
    SHAPES = {"plain": {}, "default": {"params": REGION}, "sets": {"each": [{"region": "eu"}, {"region": "us"}]}}

    def pipeline(self, a="0 1 * * *", b="0 9 * * *", **fields):
        for name, schedule in ("a", a), ("b", b):
            self.node.create(name=name, schedule=schedule, outputs=["file"], missed_run_policy="ignore", **fields,
                             command=f'sleep $(cat {self.folder}/slow-{name} || echo 0); '
                             f'echo "file=$(echo $CHRONOS_SCHEDULED_TIME | cut -c10-13)" >>$CHRONOS_OUTPUTS; test ! -e {self.folder}/bad-{name}')
        self.node.create(name="report", depends_on=["a", "b"], env={"A": "${output:a.file}", "B": "${output:b.file}"}, command=self.command("$A+$B"))

    def play(self, words):
        """`2T09` passes that hour of the second day, and `1T19b` also triggers b. Returns the runs of the join, each with its word."""
        joined = []
        for word in words.split():
            self.go_to(int(word[0]), int(word[2:4]))
            if word[4:]:
                self.node.trigger(word[4:])
                self.node.clock.step(2)
            joined += [f"{word}:{one}" for one in sorted(set(self.did()))]
        return " ".join(joined)

    def each_shape(self):
        for fields in self.SHAPES.values():
            with self.new_node() as self.node:
                yield fields

    def next_report(self):
        span = f"from={rfc3339(int(self.node.clock.now()) + 1)}&until={rfc3339(int(self.node.clock.now()) + DAY)}"
        return [run["start"][9:13] for run in self.node.get(f"/api/v1/forecast?{span}").json["runs"] if run["name"] == "report"]

    def test_the_join_waits_for_the_scheduled_run_and_the_forecast_knows_that(self):
        for fields in self.each_shape():
            self.pipeline(**fields)
            self.assertEqual(self.play("1T01 1T09 1T19b 1T23b"), "1T09:1T01+1T09")
            self.assertEqual(self.next_report(), ["2T09"])
            self.assertEqual(self.play("2T01 2T09 3T01 3T09"), "2T09:2T01+2T09 3T09:3T01+3T09")

    def test_so_it_does_before_the_first_due_time(self):
        self.pipeline("0 2 * * *")
        self.assertEqual(self.play("1T01b 1T02 1T09"), "1T09:1T02+1T09")

    def test_so_it_does_with_uneven_schedules(self):
        self.pipeline("0 2,3 * * *", "0 9,10 * * *")
        self.play("1T02 1T03 1T09 1T10")
        self.assertEqual(self.play("1T23b 2T02"), "")

    def test_a_trigger_replaces_the_result_that_the_join_would_have_taken(self):
        for fields in self.each_shape():
            self.pipeline(**fields)
            self.assertEqual(self.play("1T01 1T05a 1T09"), "1T09:1T05+1T09")

    def test_a_trigger_for_a_waiting_join_counts(self):
        for fields in self.each_shape():
            self.pipeline(**fields)
            self.assertEqual(self.play("1T01 1T05b 1T09 2T01 2T09"), "1T05b:1T01+1T05 2T09:2T01+2T09")

    def test_a_trigger_that_ends_after_the_other_parent_does_not(self):
        for fields in self.each_shape():
            self.pipeline(**fields)
            self.play("1T01 1T09")
            (self.folder / "slow-b").write_text("30")
            self.play("2T00b")
            (self.folder / "slow-b").unlink()
            self.assertEqual(self.next_report(), ["2T09"])
            self.play("2T01")
            self.node.clock.step(70)
            self.assertEqual(self.play("2T09"), "2T09:2T01+2T09")

    def test_a_retry_counts_and_so_does_a_trigger_that_repairs(self):
        self.pipeline()
        for day, repair, joined in (1, lambda: self.retry("b"), "1T01+1T09"), (2, lambda: self.play("2T19b"), "2T19b:2T01+2T19"):
            self.fail_for("b")
            self.assertEqual(self.play(f"{day}T01 {day}T09"), "")
            self.fail_for()
            self.assertIn(joined, [repair(), *self.did()])

    def test_a_parent_with_another_period_gives_its_newest_result(self):
        self.pipeline("0 1,7,13,19 * * *")
        self.assertEqual(self.play("1T01 1T07 1T08a 1T09 1T10b 1T13"), "1T09:1T08+1T09 1T13:1T13+1T10")

    def test_a_disabled_parent_has_no_run_to_come(self):
        self.pipeline()
        self.play("1T01 1T09 1T19b")
        self.node.patch("/api/v1/jobs/b", {"enabled": False})
        self.assertEqual(self.play("2T01"), "2T01:2T01+1T19")


class LastRun(JoinCase):
    def test_the_join_waits_for_the_last_run_of_a_disabled_job_and_is_skipped_after_it(self):
        for fields in {}, {"params": REGION}:
            with self.subTest(fields=fields), self.new_node() as self.node:
                self.go_to(1, 1)
                self.node.create(name="first", schedule="0 2 * * *", max_runs=1, command="sleep 1500", **fields)
                self.node.create(name="b", depends_on=["first"], command="sleep 1500")
                self.node.create(name="a", schedule="5,15,35 2,3 * * *", command="true", **fields)
                self.node.create(name="report", depends_on=["a", "b"], command="true")
                self.go_to(1, 2)
                self.node.clock.step(HOUR)
                self.assertEqual([run["status"] for run in self.node.executions("report")], ["success"])
                self.node.clock.step(1200)
                self.assertIn("its parent first was disabled", self.node.executions("report")[0]["error"])


class Batches(JoinCase):
    """A person triggers the parents one by one."""

    def play(self, words, **fields):
        """`a1` triggers a for batch 1, and `a1!` fails; `a` retries it. Returns the batches of each run of the join."""
        names = sorted({word[0] for word in words.split()})
        for name in names:
            self.node.create(name=name, schedule="@manually", outputs=["n"], **fields, command=f'echo "n=$(cat {self.folder}/n)" >>$CHRONOS_OUTPUTS; '
                             f'test "${{CHRONOS_PARAM_REGION:-}}" = eu -o ! -e {self.folder}/bad-now')
        self.node.create(name="report", depends_on=names, env={"N": "".join(f"${{output:{name}.n}}" for name in names)},
                         command=self.command("${CHRONOS_PARAM_REGION:-}$N"))
        for word in words.split():
            self.fail_for(*["now"] * word.endswith("!"))
            if word in names:
                self.retry(word)
                continue
            (self.folder / "n").write_text(word[1])
            self.trigger(word[0])
        self.assertEqual(self.problems(), [])
        self.node.delete("/api/v1/jobs/report")
        for name in names:
            self.node.delete(f"/api/v1/jobs/{name}")
        return " ".join(self.did())

    def test_a_failure_leaves_no_parent_one_batch_behind(self):
        for words, joined in (("a0! b0 a1 b1 a2 b2", "10 11 22"), ("a0! b0 a1 a2 b2", "10 22"), ("b0 a0! a1 b2 a2", "10 22"),
                              ("a0! b0 a b1 a1", "00 11"), ("a0! b0 a1! b1 a2 b2 a3 b3", "21 22 33"), ("a0! b0 a1! a2 b2 a3 b3", "20 22 33"),
                              ("a0! b0 a1! a a2 b2", "10 22"), ("a0 b0! c0 a1 b1 c1 a2 b2 c2", "111 222"),
                              ("a0! b0! c0 a1 b1 c1 a2 b2 c2", "110 111 222")):
            with self.subTest(words):
                self.assertEqual(self.play(words), joined)
            with self.subTest(words, region="us"):
                self.assertEqual(self.play(words, params={"region": {"default": "us"}}).replace("us", ""), joined)

    def test_nor_one_set(self):
        self.assertEqual(self.play("a0! b0 a1 b1 a2 b2", each=[{"region": "eu"}, {"region": "us"}]), "eu00 eu11 eu22 us10 us11 us22")


class Backfills(JoinCase):
    def backfill(self, job, first, last, *flags):
        """Of days in December, the month before the start."""
        said = self.say("job", "backfill", job, "--since", rfc3339(MIDNIGHT + (first - 32) * DAY), "--until", rfc3339(MIDNIGHT + (last - 31) * DAY), *flags)
        self.node.clock.step(10)
        return said

    def test_it_runs_each_time_and_value_that_all_sources_have(self):
        self.source("a", "0 2 * * *", params=REGION)
        self.source("b", "30 2 * * *", params=REGION)
        self.backfill("a", 20, 21)  # without a dependent, these have no rounds
        self.join()
        self.assertIn("the join report is left out", self.backfill("a", 22, 23))
        self.backfill("b", 21, 24)
        self.backfill("a", 21, 22, "-p", "region=us")
        self.backfill("b", 22, 22, "-p", "region=us")
        self.assertEqual(self.did(), [])
        self.assertIn("1 run would start", self.backfill("report", 20, 24, "-p", "region=us", "--dry-run"))
        said = self.backfill("report", 20, 24)
        self.assertEqual(self.did(), ["eu:a21eu+b21eu", "eu:a22eu+b22eu", "eu:a23eu+b23eu", "us:a22us+b22us"])
        for line in (r"12-20T02:30\S* is left out, because b has no run for 2034-12-20T02:30", r"12-21T02:30\S* is left out for region=us, because only a",
                     r"12-24T02:30\S* is left out, because a has no run for 2034-12-24T02:00"):
            self.assertRegex(said, line)
        self.assertIn("0 runs", self.backfill("report", 21, 23))
        self.backfill("report", 23, 23, "--include-done")
        self.assertEqual((self.did(), self.problems()), (["eu:a23eu+b23eu"], []))

    def test_it_names_a_source_that_has_failed_and_the_retry_of_that_names_the_join(self):
        for name, schedule in ("a", "0 2 * * *"), ("b", "30 2 * * *"):
            self.source(name, schedule, each=[{"region": "eu"}, {"region": "us"}])
        self.join()
        self.fail_for("a-us")
        self.backfill("a", 21, 22)
        self.backfill("b", 21, 22)
        self.assertRegex(self.backfill("report", 21, 22), r"left out for region=us, because a failed for 2034-12-21T02:00\S*; retry that")
        self.assertIn("left out for region=us, because a failed", self.backfill("report", 21, 22, "-p", "region=us"))
        self.assertEqual(self.did(), ["eu:a21eu+b21eu", "eu:a22eu+b22eu"])
        self.fail_for()
        self.assertEqual(self.retry("a", "--force").count("backfill report"), 1)
        self.backfill("report", 21, 22)
        self.assertEqual((self.did(), self.problems()), (["us:a21us+b21us", "us:a22us+b22us"], []))

    def test_a_range_with_too_many_values_is_refused(self):
        self.source("a", "0 2 * * *", params={"text": {"default": ""}})
        self.source("b", "30 2 * * *")
        self.join()
        self.backfill("a", 16, 20, "-p", "text=" + "x" * 60000)
        self.backfill("b", 16, 20)
        self.assertIn("choose a shorter range", self.say("job", "backfill", "report", "--since", rfc3339(MIDNIGHT - 20 * DAY), code=1))

    def test_a_failed_time_names_the_steps_that_it_blocks_and_a_retry_keeps_its_outputs(self):
        self.source("a", "0 */12 * * *")
        self.source("b", "0 13 * * *")
        self.join(placement="all")
        self.node.create(name="mail", depends_on=["report"], command=self.command("mail"))
        self.backfill("a", 21, 22)
        self.backfill("b", 21, 22)
        self.fail_for(":a22+b22")
        self.backfill("report", 21, 22)
        self.assertEqual(self.did(), [":a21+b21", ":a22+b22", "mail"])
        self.assertEqual([(one["job_name"], one["blocks"], one["cause"][:17]) for one in self.problems()], [("report", ["mail"], "1 of 2 backfilled")])
        self.fail_for()
        self.retry("report")
        self.assertEqual((self.did(), self.problems()), ([":a22+b22", "mail"], []))


if __name__ == "__main__":
    unittest.main()
