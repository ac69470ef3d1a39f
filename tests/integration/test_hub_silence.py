# ctest: once release
"""A host that goes silent. The test waits for the real 33 seconds, and uses hardly any processor time."""
import signal
import time
import unittest

from harness import DEADLINE_S, Node, TestCase, wait_for
from swarm import Swarm
from test_hub import LISTENS, host, log_index, token


class Silence(TestCase):
    def test_a_silent_host_is_lost_after_its_lease_and_its_run_moves(self):
        with Node(config=LISTENS) as node:
            word = token(node, "web")
            with Swarm(word, prefix="web-a", hold=True) as silent:
                silent.reach(up=1)
                began = time.monotonic()
                node.create(name="j", schedule="@manually", command="true", placement={"hosts": ["web-*"]}, on_node_loss="retry")
                run = node.trigger("j")["id"]
                wait_for(lambda: node.execution(run)["status"] == "running", "the start")
                with Swarm(word, prefix="web-b", hosts=10) as others:
                    others.reach(up=10)
                    before = log_index(node)
                    silent.process.send_signal(signal.SIGSTOP)
                    try:
                        others.reach(35 + DEADLINE_S, acknowledged=1)
                    finally:
                        silent.process.send_signal(signal.SIGCONT)
                    self.assertGreater(time.monotonic() - began, 30)
                    self.assertEqual(others.counts["closed"], 0)
                    self.assertLess(log_index(node) - before, 20)  # 30 beats made none
                    self.assertRegex(node.ended(run)["host"], "web-b")
                    silent.reach(cancelled=1, acknowledged=1)
                    self.assertEqual((node.execution(run)["status"], host(node, "web-a1")["status"]), ("success", "up"))


if __name__ == "__main__":
    unittest.main()
