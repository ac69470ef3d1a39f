# ctest: tier=ci once
"""The clock of the tests moves the schedules and the timers of nodes and agents, and the released programs ignore it."""
import time
import unittest

from support.agents import LISTENS, Agent, token
from support.clock import Clock
from support.harness import Node, TestCase, instant, wait_for



class Stepped(TestCase):
    def setUp(self):
        self.clock = Clock(instant("2035-01-01T00:10:00Z"))
        self.addCleanup(self.clock.close)

    def test_a_due_time_comes_with_a_step_and_with_a_set_clock(self):
        with Node(clock=self.clock) as node:
            node.create(name="hourly", schedule="@hourly", command="true")
            self.clock.step(instant("2035-01-01T01:00:00Z") - self.clock.now())
            wait_for(lambda: node.executions("hourly", status="success"), "the run of 01:00")
            self.assertNotIn("the wall clock was changed", node.log())
            self.clock.set(instant("2035-01-01T02:00:00Z"))
            wait_for(lambda: len(node.executions("hourly", status="success")) == 2, "the run of 02:00")
            self.assertIn("the wall clock was changed", node.log())

    def test_a_step_ends_a_timeout_on_node_and_host(self):
        with Node(config=LISTENS, clock=self.clock) as node, Agent("web-1", clock=self.clock).join(token(node)):
            for name, fields in (("on-node", {}), ("on-host", {"placement": {"hosts": ["web-1"]}})):
                node.create(name=name, schedule="@manually", command="sleep 9999", timeout="2m", **fields)
                run = node.trigger(name)["id"]
                self.clock.step_until(lambda run=run: node.execution(run)["status"] == "timeout", f"the timeout of {name}", step_s=4)

    def test_the_released_program_ignores_it(self):
        with Node(environment=self.clock.environment) as node:
            job = node.create(name="j", schedule="@manually", command="true")
            self.assertLessEqual(instant(job["created_at"]), time.time())


if __name__ == "__main__":
    unittest.main()
