# ctest: tier=ci once release
"""A host that goes silent."""
import signal
import unittest

from support.clock import Clock
from support.harness import Node, TestCase, wait_for
from support.swarm import Swarm
from support.cases.hub import LISTENS, host, log_index, token

BEAT_S, LEASE_S, OTHERS = 10, 30, 10


class Silence(TestCase):
    def test_a_silent_host_is_lost_after_its_lease_and_its_run_moves(self):
        with Clock() as clock, Node(config=LISTENS, clock=clock) as node:
            word = token(node, "web")
            with Swarm(word, prefix="web-a", hold=True, clock=clock) as silent:
                silent.reach(up=1)
                began = clock.now()
                node.create(name="j", schedule="@manually", command="true", placement={"hosts": ["web-*"]}, on_node_loss="retry")
                run = node.trigger("j")["id"]
                wait_for(lambda: node.execution(run)["status"] == "running", "the start")
                with Swarm(word, prefix="web-b", hosts=OTHERS, clock=clock) as others:
                    others.reach(up=OTHERS, leases=OTHERS)
                    before = log_index(node)
                    silent.process.send_signal(signal.SIGSTOP)
                    try:
                        for _ in range(2):
                            leases = others.counts["leases"]
                            clock.step(BEAT_S)
                            others.reach(leases=leases + OTHERS)
                        clock.step(LEASE_S - 2 * BEAT_S - 1)
                        others.reach(acknowledged=1)
                    finally:
                        silent.process.send_signal(signal.SIGCONT)
                    self.assertGreater(clock.now() - began, LEASE_S)
                    self.assertEqual(others.counts["closed"], 0)
                    self.assertLess(log_index(node) - before, 20)  # the beats made none
                    self.assertRegex(node.ended(run)["host"], "web-b")
                    silent.reach(cancelled=1, acknowledged=1)
                    self.assertEqual((node.execution(run)["status"], host(node, "web-a1")["status"]), ("success", "up"))


if __name__ == "__main__":
    unittest.main()
