# ctest: tier=ci
"""The rounds that a job's name stands for in `round retry` and `round cancel`."""
import unittest

from support.world_cases.retry import RetryCase

CUSTOMERS = ["acme", "globex", "umbrella"]


class Choice(RetryCase):
    def pipeline(self, command="true"):
        self.node.create(name="extract", schedule="@manually", each=[{"customer": name} for name in CUSTOMERS], command=command)
        self.node.create(name="bill", depends_on=["extract"], command=self.command("$CHRONOS_PARAM_CUSTOMER"))

    def start(self, *failing):
        self.fail_for(*failing)
        self.node.trigger("extract")
        self.node.clock.step(5)
        self.fail_for()
        self.did()

    def repeat(self, *flags, code=0):
        said = self.say("round", "retry", "extract", *flags, code=code)
        self.node.clock.step(5)
        return said

    def statuses(self):
        return sorted(one["status"] for one in self.node.get("/api/v1/rounds").json["rounds"])

    def test_a_retry_takes_the_round_with_a_problem_in_a_later_step(self):
        self.pipeline()
        for flags in (), ("--from", "bill"):
            self.start("globex")
            self.repeat(*flags)
            self.assertEqual((self.did(), self.problems()), (["globex"], []))

    def test_a_retry_lists_several_failed_customers(self):
        self.pipeline()
        self.start("acme", "globex")
        said = self.repeat("--from", "bill", code=1)
        self.assertEqual(([name in said for name in CUSTOMERS], self.did()), ([True, True, False], []))
        self.repeat("--from", "bill", "--all")
        self.assertEqual((self.did(), self.problems()), (["acme", "globex"], []))

    def test_a_retry_picks_none_of_several_successes(self):
        self.pipeline()
        self.start()
        self.start()
        self.assertIn("3 rounds with different parameters", self.repeat("--from", "bill", code=1))
        self.assertEqual(self.did(), [])
        self.repeat("--from", "bill", "--all")
        self.assertEqual(self.did(), CUSTOMERS)

    def test_a_retry_leaves_a_round_without_the_named_job(self):
        self.node.create(name="extract", schedule="@manually", command=self.command("extract"))
        self.node.create(name="other", schedule="@manually", command="false")
        self.node.create(name="both", depends_on=["extract", "other"], depends_match="any", command="true")
        self.trigger("extract")
        self.trigger("other")
        self.did()
        self.repeat("--from", "extract")
        self.assertEqual(self.did(), ["extract"])

    def test_a_cancel_lists_several_running_customers(self):
        self.pipeline("sleep 100")
        self.start()
        said = self.say("round", "cancel", "extract", code=1)
        self.assertEqual(([name in said for name in CUSTOMERS], self.statuses()), ([True] * 3, ["running"] * 3))
        self.say("round", "cancel", "extract", "--all")
        self.node.clock.step(5)
        self.assertEqual(self.statuses(), ["cancelled"] * 3)
        self.assertIn("already ended", self.say("round", "cancel", "extract", "--all", code=1))

    def test_a_cancel_takes_the_only_customer_that_still_runs(self):
        self.pipeline("test $CHRONOS_PARAM_CUSTOMER != globex || sleep 100")
        self.start()
        self.say("round", "cancel", "extract")
        self.node.clock.step(5)
        self.assertEqual(self.statuses(), ["cancelled", "success", "success"])


if __name__ == "__main__":
    unittest.main()
