# ctest: tier=ci once release
"""A real agent, and a node that cannot store output or has forgotten a result."""
import shutil
import signal
import unittest

from support.clock import Clock
from support.harness import Node, wait_for
from support.members import free_port
from support.cases.agent import AgentCase


class Keeps(AgentCase):
    def setUp(self):
        self.clock = self.enterContext(Clock())
        self.node = Node(config=f'agents: {{address: "127.0.0.1:{free_port("127.0.0.1")}"}}\nexecutors: {{shell: {{}}}}\n', clock=self.clock)
        self.addCleanup(self.node.close)
        self.node.start()
        self.web = self.agent("web-1", clock=self.clock).start()

    def restart(self, min_free):
        self.node.stop()
        self.node.environment["CHRONOS_STORAGE_MIN_FREE"] = f"{min_free >> 20}MiB"
        self.node.start()

    def end_on_a_full_node(self):
        gate = self.gate(self.web)
        run = self.begin("web-1", gate.command + "; seq 10000")
        gate.wait_start()
        self.restart(2 * shutil.disk_usage(self.node.work).free)
        wait_for(lambda: "disk low" in self.node.log(), "the disk to count as full")
        gate.open()
        wait_for(lambda: "cannot store output" in self.web.log(), "the node to send the agent away")
        return run

    def test_output_stays_on_the_host_until_the_node_has_space(self):
        run = self.end_on_a_full_node()
        self.restart(16 << 20)
        self.finish(run, "success")
        self.assertTrue(self.output(run) == "before\nafter\n" + "".join(f"{i}\n" for i in range(1, 10001)))

    def test_the_run_says_that_its_output_is_lost(self):
        run = self.end_on_a_full_node()
        for _ in range(3):  # STORE_PATIENCE_MS, in steps after which the host is in contact again, so that it is not lost
            links = self.web.log().count(" connected ")
            self.clock.step(10)
            wait_for(lambda: self.web.log().count(" connected ") > links or self.node.execution(run)["completed_at"], "the agent to dial again")
        self.finish(run, "success")
        self.assertIn("no node could store it", self.output(run))

    def test_an_attempt_that_the_host_has_closed_is_lost_and_does_not_start_again(self):
        gate, older = self.gate(self.web), self.node.work / "older"
        self.web.process.send_signal(signal.SIGSTOP)
        try:
            run = self.begin("web-1", gate.command)
            self.node.kill9()
        finally:
            self.web.process.send_signal(signal.SIGCONT)
        shutil.copytree(self.node.data_dir, older, ignore=shutil.ignore_patterns("*.sock"))
        self.node.start()
        gate.open()
        self.finish(run, "success")
        wait_for(lambda: self.web.status()["runs"][0]["reported"], "the acknowledgement")
        self.node.kill9()
        self.node.data_dir = older
        self.node.start()
        self.assertIn("no longer has this attempt", self.finish(run, "lost")["error"])
        self.assertEqual(len(gate.pids()), 1)


if __name__ == "__main__":
    unittest.main()
