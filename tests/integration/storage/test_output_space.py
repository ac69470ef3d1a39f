# ctest: tier=ci timeout=300
"""Stored output is freed with its runs, and gives way on a low disk."""
import itertools
import os
import signal
import unittest

from support.clock import Clock
from support.harness import wait_for
from support.cases.disk_full import DiskCase

MIB = 1 << 20
LOUD = "head -c 700000 /dev/urandom | base64"
EDITS = itertools.count()


class OutputSpace(DiskCase):
    def setUp(self):
        self.clock = self.enterContext(Clock())
        self.node = self.small_disk("96m", clock=self.clock).start()

    def run_loudly(self, name, code=0):
        if self.node.get(f"/api/v1/jobs/{name}").status == 404:
            self.node.create(name=name, schedule="@manually", command="true", retry_policy={"max_attempts": 1})
        edit = self.node.patch(f"/api/v1/jobs/{name}", {"command": f"{LOUD}; exit {code}", "description": str(next(EDITS))})
        self.assertEqual(edit.status, 200, edit)
        before = set(self.files())
        run = self.node.ended(self.node.trigger(name)["id"])["id"]
        wait_for(lambda: set(self.files()) - before and self.has_output(run), "the output to be stored")
        return run

    def has_output(self, run):
        return len(self.node.get(f"/api/v1/executions/{run}/output").body) > 700000

    def files(self):
        return [path for path in (self.node.data_dir / "output").rglob("*") if path.is_file()]

    def output_problems(self):
        return [problem for problem in self.node.get("/api/v1/problems").json["problems"] if problem["kind"] == "node_output"]

    def fill_at_once(self, leave):
        """While the ballast grows, there is a moment in which deleting output would help. The node must not see it."""
        self.node.process.send_signal(signal.SIGSTOP)
        os.waitid(os.P_PID, self.node.process.pid, os.WSTOPPED)
        try:
            return self.fill(self.node, leave)
        finally:
            self.node.process.send_signal(signal.SIGCONT)

    def test_the_oldest_gives_way(self):
        rare, failure = self.run_loudly("rare"), self.run_loudly("loud", code=1)
        runs = [self.run_loudly("loud") for _ in range(110)]  # each is an edit, and together they exceed the disk
        self.assertEqual([self.has_output(run) for run in (rare, failure, runs[0], runs[-2], runs[-1])], [True, True, False, True, True])
        wait_for(self.output_problems, "a problem")
        self.assertEqual(self.node.metric("chronos_disk_state"), 0)

    def test_nothing_is_deleted_in_vain(self):
        runs = [self.run_loudly("loud") for _ in range(3)]
        wait_for(lambda: len(self.files()) == 3, "the files")
        ballast = self.fill_at_once(leave=3 * MIB)  # below 2 MiB, the disk is critical
        self.disk_state(self.node, 1)
        self.assertEqual(self.node.stop(), 0)
        self.node.start()  # it looks at its output when it starts
        self.disk_state(self.node, 1)
        ballast.unlink()
        self.disk_state(self.node, 0)
        self.assertEqual([self.has_output(run) for run in runs], [True] * 3)

    def test_deleted_runs_free_their_output(self):
        self.assertEqual(self.node.stop(), 0)
        self.node.environment["CHRONOS_STORAGE_EXECUTIONS_PER_JOB"] = "10"
        self.node.start()
        runs = [self.run_loudly("loud") for _ in range(15)]

        def is_swept():
            self.clock.step(600)
            return len(self.files()) == len(self.node.executions("loud")) == 10
        wait_for(is_swept, "five runs and their files to be removed")
        self.assertTrue(all(map(self.has_output, runs[-10:])))


if __name__ == "__main__":
    unittest.main()
