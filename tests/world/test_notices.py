# ctest: tier=main
"""No repeated start on a host is silent."""
import unittest

from support.world import Fleet, Node, listens

from support.harness import TestCase, wait_for
from support.laws.inbox import Inbox


class OnHosts(TestCase):
    def setUp(self):
        self.node = self.enterContext(Node(listens()))
        self.fleet = self.enterContext(Fleet(self.node))
        self.fleet.add("web-1", "web-2")
        self.inbox = self.enterContext(Inbox())
        self.assertEqual(self.node.put("/api/v1/notifiers/ops", self.inbox.notifier("ops", on=["failed"])).status, 201)

    def trigger(self, command, **fields):
        self.node.create(name="newsletter", schedule="@manually", command=command, placement={"hosts": ["web-*"]}, **fields)
        return self.node.trigger("newsletter")["id"]

    def told(self):
        return [notice.details["summary"] for notice in self.inbox.accepted if notice.event == "unusual"]

    def notices(self):
        return [(one["kind"], one["execution_id"]) for one in self.node.get("/api/v1/attention").json.get("notices", [])]

    def test_a_repeated_start_is_announced_and_shown_for_a_while(self):
        run = self.trigger("sleep 100", retry_policy={"max_attempts": 2})
        wait_for(lambda: self.node.execution(run)["status"] == "running", "the start")
        host = self.node.execution(run)["host"]
        self.node.stop()
        self.node.clock.step(60)
        self.node.start()

        self.assertEqual([attempt["outcome"] for attempt in self.node.ended(run)["attempts"]], ["lost", "success"])
        summary, = self.told()
        self.assertIn(f"newsletter was interrupted and starts again: host {host} ", summary)
        self.assertEqual(self.notices(), [("repeated", run)])

        self.node.clock.set(self.node.clock.now() + 37 * 3600)
        self.assertEqual(self.notices(), [])

    def test_a_retry_is_no_interruption(self):
        run = self.trigger("test $CHRONOS_ATTEMPT = 2", retry_policy={"max_attempts": 2})
        self.assertEqual((self.node.ended(run)["status"], self.told(), self.notices()), ("success", [], []))


if __name__ == "__main__":
    unittest.main()
