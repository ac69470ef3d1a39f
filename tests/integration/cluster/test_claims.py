# ctest: tier=ci once timeout=600
"""A node dies or stops in a burst. With default settings no run starts twice, and runs that had not begun are not lost."""
import collections
import tempfile
import threading
import unittest
from pathlib import Path

from support.harness import Receiver, TestCase, rfc3339, wait_for
from support.members import QuickCluster, write

COMMANDS, LOST_UNBEGUN_MAX = 1000, 32


class Burst(TestCase):
    def setUp(self):
        self.cluster = self.enterContext(QuickCluster().with_elections())

    def schedule(self, count, **fields):
        due = int(self.cluster.clock.now()) + 3600
        leader = self.cluster.leader()
        for number in range(count):
            write(leader, name=f"job-{number}", schedule=f"@at {rfc3339(due)}", **fields)
        self.cluster.clock.set(due - 1)

    def runs(self, **query):
        return self.cluster.leader().all_pages("/api/v1/executions", "executions", **query)

    def await_ends(self, count):
        wait_for(lambda: not self.runs(status="pending") and not self.runs(status="running"), "all runs to end")
        runs = self.runs()
        self.assertEqual(len(runs), count)
        return runs


class Commands(Burst):
    def begin(self, node):
        """Returns when that node has begun some of its commands."""
        self.ledger = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="chronos-test-"))) / "starts"
        self.ledger.touch()
        self.schedule(COMMANDS, command=f"echo $CHRONOS_EXECUTION_ID $CHRONOS_NODE_ID >>{self.ledger}")
        wait_for(lambda: self.ledger.read_text().count(node.name) >= 20, "the burst")

    def judge(self):
        """Returns the runs that are lost, and those of them that never began."""
        runs = self.await_ends(COMMANDS)
        starts = collections.Counter(line.split()[0] for line in self.ledger.read_text().splitlines())
        self.assertEqual(max(starts.values()), 1)
        self.assertEqual([run for run in runs if run["status"] != "lost" and (run["status"], starts[run["id"]]) != ("success", 1)], [])
        lost = [run["id"] for run in runs if run["status"] == "lost"]
        return lost, [run for run in lost if run not in starts]

    def kill_machine(self, node):
        self.begin(node)
        node.crash()
        wait_for(lambda: len(self.ledger.read_text().splitlines()) >= COMMANDS - LOST_UNBEGUN_MAX, "the other nodes to run the rest")

        node.start()  # ends the wait for its lease
        lost, unbegun = self.judge()
        print(f"{len(lost)} runs are lost, of which {len(unbegun)} had not begun")
        self.assertLessEqual(len(unbegun), LOST_UNBEGUN_MAX)

    def test_a_follower_dies(self):
        self.kill_machine(self.cluster.followers()[0])

    def test_the_leader_dies(self):
        self.kill_machine(self.cluster.leader())

    def test_a_planned_stop_loses_nothing(self):
        node = self.cluster.leader()
        self.begin(node)
        self.assertEqual(node.stop(), 0)
        self.assertEqual(self.judge(), ([], []))


class Webhooks(Burst):
    def test_requests_that_wait_for_a_connection_move(self):
        count, release = 600, threading.Event()
        receiver = self.enterContext(Receiver(lambda path, nth: (200 if release.wait(120) else 500, {}, b"")))
        self.addCleanup(release.set)
        self.schedule(count, webhook={"url": receiver.url, "timeout": "5m"})

        def all_wait():
            waiting = self.runs(status="pending")
            return receiver.received and len(waiting) + len(receiver.received) == count and {run["reason"] for run in waiting} == {"connection"}
        wait_for(all_wait, "each request to be sent, or to wait for a connection")
        node = self.cluster.followers()[0]
        sent = {run["id"] for run in self.runs(status="running") if run["node_id"] == node.name}
        node.crash()
        release.set()
        wait_for(lambda: len(receiver.received) >= count, "the other nodes to send the rest")

        node.start()
        self.assertEqual({run["id"] for run in self.await_ends(count) if run["status"] != "success"}, sent)
        self.assertEqual(len({headers["Idempotency-Key"] for _, _, headers, _ in receiver.received}), len(receiver.received))


if __name__ == "__main__":
    unittest.main()
