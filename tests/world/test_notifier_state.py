# ctest: tier=main
"""The state of a notifier that people see: untested, failing from the first failed attempt, or ok."""
import re
import unittest

from support.world import Node

from support.world_cases import on_call
from support.findings import of_kind
from support.harness import Receiver, wait_for
from support.world_cases.problems import DAY_S


class Case(on_call.Case):
    environment = {}

    def setUp(self):
        self.node = self.enterContext(Node("storage: {executions_kept: 0}\n", dict(self.environment)))
        self.code = 200
        self.relay = self.enterContext(Receiver(lambda path, nth: (self.code, {}, b"private")))
        self.save()
        for command in ("true", "false"):
            self.node.create(name=command, schedule="@manually", command=command, retry_policy={"max_attempts": 1})

    def save(self, path="/", **fields):
        self.api("PUT", "/notifiers/ops", {"webhook": self.relay.url + path, "group_wait": "0s", **fields})
        self.node.clock.step(1)

    def send(self, code):
        self.code = code
        self.run_id = self.node.post("/api/v1/notifiers/ops/test").json["id"]
        self.node.clock.step(1)

    def shows(self, state, released="ok"):
        health = self.api("GET", "/notifiers/ops")["health"]
        self.assertEqual((health["shown"]["state"], health["state"]), (state, released))
        self.assertEqual(health["shown"]["tone"] == "good", state == "ok")
        return health["shown"]["reason"]

    def delete_history(self):
        self.node.clock.set(self.node.clock.now() + 400 * DAY_S)
        self.trigger("true")  # a pass of retention begins with new history
        wait_for(lambda: self.node.get(f"/api/v1/executions/{self.run_id}").status == 404, "retention")


class State(Case):
    def for_people(self, *words):
        return self.out("notifier", *words, environment={"CHRONOSCTL_LAYOUT": "people"})

    def test_only_another_destination_needs_another_test(self):
        self.assertRegex(self.for_people("list"), r"ops .* untested")
        self.assertRegex(self.for_people("get", "ops"), r"health:? +untested")
        self.out(*re.search("try: chronosctl (.*)", self.shows("untested"))[1].split(), "--wait")
        self.shows("ok")
        self.save(description="the team")
        self.restart()
        self.shows("ok")
        self.save("/other")
        self.shows("untested")

    def test_it_fails_from_the_first_attempt(self):
        self.send(200)
        self.code = 503
        self.trigger("false")
        self.node.clock.step(1)
        self.assertIn("503", self.shows("failing"))
        self.assertNotIn("private", self.shows("failing"))
        self.assertRegex(self.for_people("list"), r"ops .* failing")
        self.assertRegex(self.out("notifier", "list"), r"ops .* failing")
        self.assertRegex(self.out("notifier", "get", "ops"), r"health: +failing: .*503")
        self.assertEqual(of_kind(self.node, "notifier_unfit"), [])

        self.restart()
        self.save(description="edited between two attempts")
        self.shows("failing")
        self.code = 200
        self.minutes(2)
        self.shows("ok")

    def test_a_retry_says_nothing_about_a_new_destination(self):
        self.send(503)
        self.save("/other")
        self.code = 200
        self.minutes(2)
        self.assertEqual({path for _, path, *_ in self.relay.received}, {"/"})
        self.shows("untested")

    def test_only_a_delivery_ends_a_failure(self):
        self.send(403)
        self.shows("failing", "failing")
        self.dismiss(*self.problems())
        self.save()
        self.shows("failing")
        self.delete_history()
        self.shows("failing")
        self.send(200)
        self.delete_history()
        self.shows("ok")

    def test_a_corrected_or_recreated_notifier_is_untested(self):
        self.send(403)
        self.save("/other")
        self.shows("failing", "failing")  # as long as its problem is open
        self.dismiss(*self.problems())
        self.shows("untested")
        self.send(200)
        self.out("notifier", "delete", "ops")
        self.save("/other")
        self.shows("untested")


if __name__ == "__main__":
    unittest.main(verbosity=2)
