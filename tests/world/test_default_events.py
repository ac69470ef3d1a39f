# ctest: tier=main
"""A notifier sends warnings by default, and one that has the default of 0.9.0 gains them with the feature level."""
import json
import unittest

from support.world import Node

from support.harness import Receiver
from support.world_cases.plans import ROOT_TOKEN, PlanCase, actions, job

LEVEL = "CHRONOS_TEST_FEATURE_LEVEL"
EARLIER = ["failed", "missed", "recovered", "running_too_long", "silent", "held", "approval", "deadline_at_risk", "deadline_missed"]
DEFAULT = [*EARLIER, "early_warning", "warning"]


class Upgrade(PlanCase):
    def new_node(self):
        return Node(environment={LEVEL: "9"}).require_token(ROOT_TOKEN)

    def setUp(self):
        super().setUp()
        self.hook = self.enterContext(Receiver())
        self.plain = {"name": "plain", "webhook": {"url": self.hook.url}}
        self.apply(source="git", notifiers=[{**self.plain, "on": EARLIER}])
        pager = {"url": self.hook.url + "/pager", "form": "pagerduty", "routing_key": "k"}
        self.call("PUT", "notifiers/pager", {"webhook": pager, "on": EARLIER})
        self.call("PUT", "notifiers/fewer", {"command": "true", "on": EARLIER[1:]})
        self.call("PUT", "notifiers/more", {"command": "true", "on": [*EARLIER, "success"]})

    def upgrade(self):
        self.assertEqual(self.node.stop(), 0)
        self.node.kill9()
        del self.node.environment[LEVEL]
        self.node.start()

    def notifiers(self):
        return {one["name"]: one for one in self.call("GET", "notifiers")["notifiers"]}

    def test_only_the_earlier_default_changes_and_that_is_no_edit(self):
        before = self.notifiers()
        self.assertEqual(before["plain"]["on"], EARLIER)
        self.upgrade()
        self.assertEqual(self.notifiers(), {**before, "plain": {**before["plain"], "on": DEFAULT}})
        self.assertEqual((self.drift(), actions(self.plan(source="git", notifiers=[self.plain]))), ([], {}))

        self.call("POST", "jobs", job("orders", command="echo 'ERROR: no such table'"))
        for _ in range(3):
            self.node.ended(self.node.trigger("orders")["id"])
        self.node.clock.step(30)
        self.assertEqual([(path, event["event"]) for _, path, _, body in self.hook.received for event in json.loads(body)["events"]], [("/", "warning")])

    def test_pagerduty_keeps_its_exception_in_each_spelling(self):
        self.upgrade()
        form = {"form": "pagerduty", "routing_key": "k"}
        config = {"url": self.hook.url, **form}
        spellings = ({"webhook": self.hook.url, **form}, {"webhook": config}, {"executor": "http", "config": config}, {"executor": "http", **config})
        for i, fields in enumerate(spellings):
            self.assertNotIn("nothing resolves", str(self.apply(source=f"git{i}", notifiers=[{"name": f"file{i}", **fields}])))
            self.call("PUT", f"notifiers/api{i}", {**fields, "on": ["recommended"]})
            for name in f"file{i}", f"api{i}":
                self.assertEqual(self.notifiers()[name]["on"], [event for event in EARLIER if event != "approval"], fields)
            self.assertIn("an incident for each success", str(self.node.put("/api/v1/notifiers/loud", {**fields, "on": ["success"]}).json))

    def test_a_later_choice_of_these_events_stays(self):
        self.upgrade()
        self.call("PUT", "notifiers/fewer", {"command": "true", "on": EARLIER})
        self.call("PUT", "notifiers/new", {"command": "true"})
        self.node.stop()
        self.node.start()
        self.assertEqual([self.notifiers()[name]["on"] for name in ("fewer", "new")], [EARLIER, DEFAULT])


if __name__ == "__main__":
    unittest.main()
