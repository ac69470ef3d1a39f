# ctest: tier=main
"""Requests and starts that take several turns of the loop give the same results as short ones."""
import random
import unittest

from support.world import Node

from support.harness import TestCase, wait_for

PATTERN = "(.*){240}(a.{7}|b.{7})"  # each character of a noisy value takes the most steps
CALLS = "/api/v1/jobs/mail/calls"


def noise(size, seed=0):
    return "".join(random.Random(seed).choices("ab", k=size))


class Budget(TestCase):
    def setUp(self):
        self.node = self.enterContext(Node())

    def test_each_call_is_checked_and_runs_once(self):
        self.node.create(name="mail", schedule="@manually", params={"text": {"pattern": PATTERN}}, command="true")
        calls = [{"key": f"k{seed}", "params": {"text": noise(16000, seed)}} for seed in range(24)]
        calls[0]["at"] = "2030-01-01T00:00:00Z"
        refused = self.node.post(CALLS, {"calls": [*calls, {"params": {"text": "short"}}]})
        self.assertEqual((refused.status, refused.json["errors"][0]["field"]), (422, "/calls/24/params/text"))
        added = self.node.post(CALLS, {"calls": calls}).json
        self.assertEqual((added["keys"], len(added["warnings"])), ([call["key"] for call in calls], 1))
        wait_for(lambda: "call_counts" not in self.node.get("/api/v1/jobs/mail").json, "the calls to run")
        self.assertEqual(sorted((run["call"]["key"], run["status"]) for run in self.node.executions("mail")),
                         sorted((call["key"], "success") for call in calls))

    def test_each_set_is_checked(self):
        job = {"name": "sets", "schedule": "@manually", "command": "true", "params": {"text": {"pattern": PATTERN}}}
        sets = [{"text": noise(20000, seed)} for seed in range(12)]
        refused = self.node.post("/api/v1/jobs", {**job, "each": [*sets, {"text": "short"}]})
        self.assertEqual([error["field"] for error in refused.json["errors"]], ["/each/12/text"])
        self.assertEqual(self.node.create(**job, each=sets)["each"], sets)

    def test_the_values_of_all_sets_have_a_limit(self):
        job = {"name": "sets", "schedule": "@manually", "command": "true", "each": [{"n": n} for n in range(100)]}
        refused = self.node.post("/api/v1/jobs", {**job, "params": {"n": {}, "text": "x" * 21000}})
        self.assertIn("larger than 2 MiB with the defaults", refused.json["errors"][0]["message"])
        self.node.create(**job, params={"n": {}, "text": "x"})
        refused = self.node.post("/api/v1/jobs/sets/trigger", {"params": {"text": "x" * 21000}})
        self.assertIn("larger than 2 MiB for all 100 sets", refused.json["errors"][0]["message"])
        self.node.trigger("sets", params={"n": 7, "text": "x" * 21000})

    def test_a_trigger_checks_inherited_parameters(self):
        choices = [noise(900, seed) for seed in range(128)]
        for name in ("one", "two"):
            self.node.create(name=name, schedule="@manually", command="true", params={name: {"pattern": PATTERN, "choices": choices}})
        self.node.create(name="join", schedule="@manually", command="true", depends_on=["one", "two"])
        refused = self.node.post("/api/v1/jobs/join/trigger", {"params": {"two": noise(900, 256)}})
        self.assertEqual((refused.status, refused.json["errors"][0]["field"]), (422, "/params/two"))
        run = self.node.ended(self.node.trigger("join", params={"two": choices[-1]})["id"])
        self.assertEqual((run["status"], run["params"]), ("success", {"two": choices[-1]}))


if __name__ == "__main__":
    unittest.main()
