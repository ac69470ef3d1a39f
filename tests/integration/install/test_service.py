# ctest: tier=ci once
"""The messages to a service manager: systemd's sd_notify(3), as a Type=notify unit with a watchdog gets them."""
import os
import re
import signal
import time
import unittest

from support.clock import Clock
from support.harness import DEADLINE_S, Node, TestCase, wait_for
from support.members import free_port
from support.cases.service import WATCHDOG_MS, Manager

READY_WAIT_S = TELL_S = 5  # core/node/daemon/service.h


class ServiceTest(TestCase):
    def manager(self, **more):
        manager = Manager(**more)
        self.addCleanup(manager.close)
        return manager

    def node(self, environment, config=None, clock=None):
        node = Node(config, environment=environment, clock=clock)
        self.addCleanup(node.close)
        node.spawn()
        return node

    def port(self, node):
        node.port = int(wait_for(node._port, "the node to listen")[1])

    def test_told_from_start_to_end(self):
        """The watchdog is slow, because the kernel may queue only ten datagrams, and a node that stops at once says so only once."""
        for abstract in (False, True):
            with self.subTest(abstract=abstract):
                manager = self.manager(abstract=abstract)
                node = self.node(manager.environment(watchdog_ms=60_000))
                manager.next("READY")
                self.port(node)
                self.assertEqual(node.get("/ready").status, 200, "ready is said once it is so")
                self.assertIn({"READY": "1", "STATUS": "leads 1 node", "WATCHDOG": "1"}, manager.told)
                node.terminate()
                last = manager.next("STOPPING")
                self.assertEqual(last["STATUS"], "stopping: runs may end")
                self.assertEqual(node.wait_exit(60), 0)

    def test_a_quick_watchdog_is_fed(self):
        manager = self.manager()
        self.node(manager.environment(watchdog_ms=30))
        manager.next("READY")
        manager.told.clear()
        # The regular reports alone would not reach this count before the deadline.
        wait_for(lambda: manager.next("WATCHDOG") and len(manager.told) > 2 * DEADLINE_S / TELL_S, "the watchdog to be fed")

    def test_a_long_stop_asks_for_time(self):
        """The manager must not kill a node that may still stop within server.shutdown_timeout; the node feeds the watchdog meanwhile."""
        manager = self.manager()
        node = self.node(manager.environment(), "server: {shutdown_timeout: 1m}\n")
        manager.next("READY")
        self.port(node)
        flag = node.work / "end"
        node.create(name="slow", schedule="@manually", command=f"until [ -e {flag} ]; do sleep 0.05; done")
        run = node.trigger("slow")
        wait_for(lambda: node.execution(run["id"])["status"] == "running", "the run")
        node.terminate()
        for _ in range(3):
            told = manager.next("EXTEND_TIMEOUT_USEC")
            self.assertGreaterEqual(int(told["EXTEND_TIMEOUT_USEC"]), 10_000_000)
            self.assertEqual(told["WATCHDOG"], "1")
        flag.touch()
        self.assertEqual(node.wait_exit(60), 0)

    def test_a_loop_that_hangs_feeds_nothing(self):
        manager = self.manager()
        node = self.node(manager.environment())
        manager.next("READY")
        os.kill(node.process.pid, signal.SIGSTOP)
        manager.socket.settimeout(2 * WATCHDOG_MS / 1000)
        with self.assertRaises(TimeoutError):
            while True:  # sent before
                manager.next("WATCHDOG")
        os.kill(node.process.pid, signal.SIGCONT)
        manager.socket.settimeout(DEADLINE_S)
        manager.next("WATCHDOG")

    def test_a_node_that_nobody_admits_has_started(self):
        """Otherwise `systemctl start` on the first machine would wait for the second."""
        manager = self.manager()
        clock = self.enterContext(Clock())
        own, absent = (f"127.0.0.1:{free_port('127.0.0.1')}" for _ in range(2))
        began = clock.now()
        node = self.node(manager.environment(), f"cluster: {{raft: {{address: '{own}', peers: ['{absent}']}}}}\n", clock)
        self.port(node)
        clock.step_until(manager.has_message, "a message")
        self.assertGreaterEqual(clock.now() - began, READY_WAIT_S)
        self.assertEqual(manager.next("READY")["STATUS"], "asks to be admitted to a cluster")

    def test_a_watchdog_of_another_process(self):
        """The node sends only its regular reports, not one for each millisecond of the run."""
        manager = self.manager()
        began = time.monotonic()
        node = self.node(manager.environment(watchdog_ms=3, WATCHDOG_PID="1"))
        manager.next("READY")
        self.port(node)
        node.create(name="nap", schedule="@manually", command="sleep 0.1")
        node.ended(node.trigger("nap")["id"])
        node.terminate()
        manager.next("STOPPING")
        regular = (time.monotonic() - began) // TELL_S
        self.assertLessEqual(len(manager.told), 2 + regular)

    def test_an_address_that_cannot_be_used(self):
        for name, said in (("relative/path", True), ("", True), ("/" + 200 * "x", True), ("/nobody/listens/there", False)):
            with self.subTest(name=name):
                node = self.node({"NOTIFY_SOCKET": name})
                self.port(node)
                wait_for(lambda: node.get("/ready").status == 200, "the node to be ready")
                self.assertEqual("NOTIFY_SOCKET" in node.log(), said, node.log())
                self.assertEqual(node.stop(), 0)

    def test_jobs_do_not_speak_for_the_node(self):
        manager = self.manager()
        node = self.node(manager.environment())
        manager.next("READY")
        self.port(node)
        node.create(name="show", schedule="@manually", command="env")
        output = node.ended(node.trigger("show")["id"])["output"]
        self.assertNotRegex(output, re.compile("NOTIFY_SOCKET|WATCHDOG"))


if __name__ == "__main__":
    unittest.main()
