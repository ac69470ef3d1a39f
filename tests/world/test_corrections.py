# ctest: tier=main
"""`retry -p` corrects a value: what runs, who must approve it, and what becomes of the problem."""
import unittest

from support.world import START, Fleet

from support.harness import rfc3339
from support.laws.inbox import Inbox
from support.world_cases.retry import ALL_HOSTS, HOUR, RetryCase

REGION = {"region": {"default": "eu", "pattern": "[a-z]+"}}
WORD = "${CHRONOS_PARAM_REGION:-}"


class Corrections(RetryCase):
    def correct(self, job, region, *flags):
        return self.retry(job, "-p", f"region={region}", "--comment", "a typo", *flags)

    def first(self, name, word=WORD, **fields):
        self.node.create(**{"name": name, "schedule": "@manually", "params": REGION, "command": self.command(word), **fields})

    def step(self, name, *parents):
        self.node.create(name=name, depends_on=list(parents), command=self.command(f"{name}-{WORD}"))

    def test_a_failure_stays_in_the_problem_and_the_success_closes_it(self):
        inbox = self.enterContext(Inbox())
        self.node.request("PUT", "/api/v1/notifiers/chat", inbox.notifier("chat"))
        self.first("export")
        self.fail_for("uss", "usa")
        self.trigger("export", params={"region": "uss"})
        before = self.problems()[0]
        self.correct("export", "usa")
        [after] = self.problems()
        self.assertEqual([after[key] for key in ("id", "subject", "params")], [before["id"], before["subject"], {"region": "uss"}])
        self.assertIn("also with the correction region=usa", after["cause"])
        self.assertIn("corrects region=uss to region=us;", self.correct("export", "us"))
        self.assertEqual((self.did(), self.problems()), (["us", "usa", "uss"], []))
        self.assertEqual(inbox.events("chat"), [("export", "failed"), ("export", "recovered")])
        self.assertIn("has corrected region=uss to region=us: a typo", inbox.accepted[-1].details["summary"])
        entry = self.node.get("/api/v1/audit?action=job.retry").json["entries"][0]
        self.assertRegex(str(entry), "'uss'.*'us'")
        self.assertIn("a typo", str(entry))

    def test_refusals(self):
        self.first("export")
        self.fail_for("uss", "asia")
        self.trigger("export", params={"region": "uss"})
        for body, status, text in (({"params": {"region": "us"}}, 422, "is required with params"),
                                   ({"params": {"region": "US 1"}, "comment": "x"}, 422, "/params/region"),
                                   ({"params": {"regoin": "us"}, "comment": "x"}, 422, "has such a parameter"),
                                   ({"params": ["us"], "comment": "x"}, 422, "must be an object"),
                                   ({"params": {"region": "uss"}, "comment": "x"}, 409, "nothing to correct")):
            answer = self.node.post("/api/v1/jobs/export/retry", body)
            self.assertEqual((answer.status, text in str(answer.json)), (status, True), answer)
        self.assertIn("--comment", self.say("retry", "export", "-p", "region=us", code=2))
        self.trigger("export", params={"region": "asia"}, config={"command": "false"})
        self.first("hook")
        self.say("call", "create", "hook", "-p", "region=uss")
        self.node.clock.step(2)
        of_config = next(one["id"] for one in self.problems() if "config" in one["subject"])
        for target, text in (["export", "--all"], "correct only one at a time"), ([of_config], "config of its own"), (["hook"], "cannot correct calls"):
            self.assertIn(text, self.say("retry", *target, "-p", "region=us", "--comment", "x", code=1))
        self.assertNotIn("us", self.did())

    def test_the_repeated_steps_get_the_value_and_ask_for_the_approval_of_the_step_above(self):
        self.first("gate", "gate", approval=True)
        self.step("right", "gate")
        self.step("left", "gate")
        self.step("join", "right", "left")
        self.fail_for("left-uss", "left-usa")
        self.say("run", "approve", self.node.trigger("gate", params={"region": "uss"})["id"])
        self.node.clock.step(2)
        self.did()
        for region, answer, did in ("eu", "refuse", []), ("usa", "approve", ["left-usa"]), ("us", "approve", ["join-us", "left-us"]):
            self.assertEqual([(one["job_name"], one["blocks"]) for one in self.problems()], [("left", ["join"])])
            self.assertRegex(self.correct("left", region), f"(?s)left .*region={region}. waits for approval.*right is not repeated, and keeps its result")
            self.assertEqual(self.did(), [])
            self.say("run", answer, self.node.executions("left")[0]["id"])
            self.node.clock.step(2)
            self.assertEqual(self.did(), did)
        self.assertEqual(self.problems(), [])

    def block_join(self, *failing, **fields_of_a):
        self.first("a", f"a-{WORD}", **fields_of_a)
        self.first("b", f"b-{WORD}")
        self.step("join", "a", "b")
        self.fail_for(*failing)
        self.trigger("a")
        self.trigger("b")
        self.did()

    def test_a_join_gets_no_result_of_another_round_for_the_old_value(self):
        self.block_join("b-eu")
        self.assertIn("join would combine the new values", self.say("retry", "b", "-p", "region=us", "--comment", "a typo", code=1))
        for job in "ab":
            self.trigger(job, params={"region": "us"})
        [problem] = self.problems()
        self.say("problem", "dismiss", problem["id"], "--comment", "a typo")
        self.assertEqual((self.did(), self.problems()), (["a-us", "b-us", "join-us"], []))

    def test_a_join_follows_if_its_other_parent_lacks_the_parameter(self):
        self.block_join("b-eu", params={})
        self.correct("b", "us")
        self.assertEqual((self.did(), self.problems()), (["b-us", "join-us"], []))

    def correct_both(self, first, second):
        self.block_join("a-eu", "b-eu")
        self.correct(first, "us")
        self.correct(second, "us")
        self.assertEqual((self.did(), self.problems()), (["a-us", "b-us", "join-us"], []))
        self.trigger("b", params={"region": "us"})
        self.assertEqual(self.did(), ["b-us"])

    def test_a_join_follows_the_corrections_of_both_parents(self):
        self.correct_both("a", "b")

    def test_a_join_follows_them_in_the_other_order(self):
        self.correct_both("b", "a")

    def test_a_later_step_that_fails_has_a_problem_with_the_new_value(self):
        self.first("extract")
        self.step("load", "extract")
        self.fail_for("uss", "load-us")
        self.trigger("extract", params={"region": "uss"})
        self.correct("extract", "us")
        self.assertEqual([(one["job_name"], one["params"]) for one in self.problems()], [("load", {"region": "us"})])

    def test_explain_and_the_round_show_the_correction_of_a_later_step(self):
        self.first("extract")
        self.step("load", "extract")
        self.fail_for("load-uss")
        run = self.trigger("extract", params={"region": "uss"})
        self.correct("load", "us")
        self.assertRegex(self.say("job", "explain", "load"), r"(?s)and succeeded.*has corrected region=uss to region=us: a typo")
        self.assertRegex(self.say("round", "get", run), r"parameters: region=uss\ncorrected to region=us\b.*: a typo")
        self.assertEqual(self.node.get(f"/api/v1/rounds/{run}").json["correction"]["before"], {"region": "uss"})

    def test_the_success_closes_a_missed_deadline(self):
        self.first("export", deadline="5s")
        self.fail_for("uss")
        self.trigger("export", params={"region": "uss"})
        self.node.clock.step(10)
        self.assertEqual(sorted(one["kind"] for one in self.problems()), ["deadline", "work"])
        self.correct("export", "us")
        self.node.clock.step(70)
        self.assertEqual(self.problems(), [])

    def test_each_failed_time_of_a_backfill(self):
        self.first("export", schedule="@hourly")
        self.fail_for("uss")
        self.say("job", "backfill", "export", "--since", rfc3339((START // HOUR - 1) * HOUR), "-p", "region=uss")
        self.node.clock.step(5)
        self.correct("export", "us")
        self.assertEqual((self.did(), self.problems()), (["us", "us", "uss", "uss"], []))

    def test_the_hosts_that_lack_the_work(self):
        self.enterContext(Fleet(self.node)).add("web-1", "web-2", "web-3")
        self.first("deploy", f"$CHRONOS_NODE_ID-{WORD}", placement=ALL_HOSTS)
        self.fail_for("web-2-uss", "web-3-uss", "web-3-us")
        self.trigger("deploy", params={"region": "uss"})
        self.did()
        self.assertIn("where it has succeeded", self.correct("deploy", "us"))
        self.assertEqual((self.did(), [one["hosts"] for one in self.problems()]), (["web-2-us", "web-3-us"], [["web-3"]]))
        self.fail_for()
        self.assertIn("region=us) runs on 1 host", self.retry("deploy"))
        self.assertEqual((self.did(), self.problems()), (["web-3-us"], []))


if __name__ == "__main__":
    unittest.main()
