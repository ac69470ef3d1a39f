# ctest: tier=ci once release
"""Fencing numbers: each attempt that gets a lock has a greater one than all before it."""
import json
import os
import signal
import tempfile
import unittest
from pathlib import Path

from support.harness import Node, Receiver, TestCase, wait_for
from support.members import Cluster, write

from support.laws.clock import DAY_S, MONDAY
from support.cases.leases import LEASE, is_alive
from support.cases.restored import RestoreCase

PRINT = "echo ${CHRONOS_FENCING_NUMBER-none}"


def assert_growing(case, numbers):
    case.assertEqual(numbers, sorted(set(numbers)))
    case.assertTrue(0 < numbers[0] and numbers[-1] < 2**53, numbers)


class OneNode(TestCase):
    def test_it_grows_with_runs_and_outlives_the_lock(self):
        with Node() as node:
            wait_for(lambda: node.get("/api/v1/cluster/status").json["feature_level"] >= 3, "the feature level")
            node.create(name="a", schedule="@manually", command=PRINT, locks=["db"])
            numbers = []
            for change in (lambda: node.put("/api/v1/locks/db", {"capacity": 2}), lambda: node.delete("/api/v1/locks/db")) * 2:
                self.assertLess(change().status, 300)
                run = node.ended(node.trigger("a")["id"])
                self.assertEqual(run["output"], f"{run['fencing_number']}\n")
                numbers.append(run["fencing_number"])
            assert_growing(self, numbers)
            node.patch("/api/v1/jobs/a", {"locks": None})
            run = node.ended(node.trigger("a")["id"])
            self.assertEqual((run["output"], run.get("fencing_number")), ("none\n", None))

    def test_each_attempt_of_a_webhook_has_its_own(self):
        with Node() as node, Receiver(lambda path, nth: (503 if nth < 3 else 200, {}, b"")) as receiver:
            wait_for(lambda: node.get("/api/v1/cluster/status").json["feature_level"] >= 3, "the feature level")
            node.create(name="a", schedule="@manually", locks=["db"], retry_policy={"max_attempts": 3, "initial_interval": "100ms"},
                        webhook={"url": receiver.url, "method": "POST", "body": '{"n": "{{.FencingNumber}}"}'})
            run = node.ended(node.trigger("a")["id"])
            numbers = [int(headers["X-Chronos-Fencing-Number"]) for _, _, headers, _ in receiver.received]
            assert_growing(self, numbers)
            self.assertEqual([int(json.loads(body)["n"]) for *_, body in receiver.received], numbers)
            self.assertEqual((len(numbers), run["fencing_number"]), (3, numbers[-1]))


class FrozenNode(TestCase):
    def test_the_successor_has_the_greater_number(self):
        with tempfile.TemporaryDirectory(prefix="chronos-test-") as folder, Cluster(extra=LEASE).with_elections() as cluster:
            starts = Path(folder) / "starts"
            starts.touch()

            def holders(count):
                return wait_for(lambda: len(lines := starts.read_text().splitlines()) >= count and [line.split() for line in lines], "a holder")
            leader = cluster.leader()
            wait_for(lambda: leader.status()["feature_level"] >= 3, "the feature level")
            write(leader, name="a", schedule="@manually", locks=["db"], retry_policy={"max_attempts": 2},
                  command=f"echo $CHRONOS_NODE_ID $$ $CHRONOS_FENCING_NUMBER >> {starts}; exec sleep 100")
            leader.trigger("a")
            frozen = next(node for node in cluster.nodes if node.name == holders(1)[0][0])
            processes = [frozen.process.pid, *frozen.supervisors()]
            for pid in processes:
                os.kill(pid, signal.SIGSTOP)
            try:
                both = holders(2)
                self.assertTrue(all(is_alive(int(pid)) for _, pid, _ in both))
            finally:
                for pid in processes:
                    os.kill(pid, signal.SIGCONT)
            assert_growing(self, [int(number) for *_, number in both])


class Restores(RestoreCase):
    def numbers(self, count):
        return [self.stage.node.ended(self.api("POST", "/jobs/a/trigger")["id"])["fencing_number"] for _ in range(count)]

    def across_restores(self):
        snapshot, numbers = self.stage.snapshot(), self.numbers(3)
        for i in range(2):
            self.stage.kill_all()
            (self.stage.node.data_dir / "log").rename(self.stage.folder / f"log-{i}")  # the same file is restored once
            for state in self.stage.node.data_dir.glob("state-*"):
                state.rename(self.stage.folder / f"{state.name}-{i}")
            self.start_from(snapshot)
            numbers += self.numbers(3)
        return numbers

    def test_above_what_the_old_cluster_gave_out(self):
        self.job("a", locks=["db"])
        assert_growing(self, self.across_restores())

    def test_also_if_a_clock_was_once_far_ahead(self):
        self.job("a", locks=["db"])
        self.go_to(MONDAY + 300 * DAY_S)
        ahead = self.numbers(1)
        self.stage.clock.set(MONDAY + DAY_S)
        wait_for(lambda: "the wall clock was set back" in self.stage.node.log(), "the correction")
        assert_growing(self, ahead + self.across_restores())


if __name__ == "__main__":
    unittest.main()
