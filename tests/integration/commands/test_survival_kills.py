# ctest: tier=ci search=crashes once timeout=300
"""Kills the daemon, its supervisors or both at each step of a run. CHRONOS_TEST_SEED chooses the delays and the order."""
import itertools
import os
import random
import shutil
import time
import unittest

from support.counting import ENVIRONMENT, Counting, files_with_secret, is_whole
from support.harness import BUILD, Node, TestCase, wait_for

SEED = int(os.environ.get("CHRONOS_TEST_SEED", "1"))
VICTIMS = ("daemon", "supervisor", "both")
STEPS = ("assigned", "running", "ending", "cancelled", "returning", "adopted")
DELAY_MAX_S = 0.01  # about as long as a node needs for one step


class Kills(TestCase):
    def setUp(self):
        self.node = Node("scheduler: {grace: 1s}\n", environment=ENVIRONMENT)
        self.addCleanup(self.node.close)
        self.node.start()
        self.random = random.Random(SEED)
        self.node.create(name="owner", schedule="@manually", command="ps -o ppid= -p $PPID")

    def await_supervisor(self):
        """Until a new supervisor is ready, the daemon runs commands itself."""
        wait_for(lambda: int(self.node.ended(self.node.trigger("owner")["id"])["output"]) in self.node.supervisors(), "a supervisor to take commands")

    def reach(self, step, run, command):
        if step != "assigned":
            command.goes_on(lines=1)
        if step == "ending":
            command.end()
            time.sleep(self.random.uniform(0, 0.05))  # the command looks for its end so often
        if step == "cancelled":
            self.assertEqual(self.node.post(f"/api/v1/executions/{run}/cancel").status, 202)
        if step in ("returning", "adopted"):
            self.node.kill9()
            (self.node.spawn if step == "returning" else self.node.start)()
        if step == "returning":
            wait_for(lambda: "listening" in self.node.log() or self.random.random() < 0.3, "a moment of the start")

    def kill(self, victim, command):
        time.sleep(self.random.uniform(0, DELAY_MAX_S))
        if victim == "supervisor":
            self.node.kill_supervisors()
            self.node.port = int(wait_for(self.node._port, "the node to listen")[1])
            wait_for(lambda: self.node.get("/ready").status == 200, "the node to be ready")
            return
        (self.node.kill9 if victim == "daemon" else self.node.crash)()
        wait_for(lambda: self.node.supervisors() or not command.is_alive(), "each process to have an owner")
        self.node.start()

    def try_kill(self, victim, step):
        command, name = Counting(self), f"{victim}-{step}"
        self.node.create(**command.job(name, on_node_loss="retry"))
        run = self.node.trigger(name)["id"]
        self.reach(step, run, command)
        self.kill(victim, command)
        if step != "cancelled":
            command.end()

        done = self.node.ended(run)
        wait_for(lambda: not command.is_alive(), "the processes to end")
        self.assertFalse(command.has_overlapped())
        self.assertEqual(done["status"], "cancelled" if step == "cancelled" else "success", done)
        self.assertLessEqual(len(command.starts()), 1 if victim == "daemon" or step == "cancelled" else len(done["attempts"]), done)
        if step != "cancelled":
            self.assertTrue(is_whole(self.node.get(f"/api/v1/executions/{run}/output").body.decode()), done)

    def test_a_supervisor_is_killed_during_its_start(self):
        self.assertEqual(self.node.stop(), 0)
        programs, helpers = self.node.work / "bin", self.node.work / "lib/chronos"
        programs.mkdir()
        self.node.program = shutil.copy(self.node.program, programs)
        shutil.copytree(BUILD / "lib/chronos", helpers)
        (helpers / "chronos-supervisor").rename(helpers / "real")
        (helpers / "chronos-supervisor").write_text("#!/bin/sh\nkill -9 $$\n")
        (helpers / "chronos-supervisor").chmod(0o755)

        self.node.start()
        self.assertIn("the supervisor did not start", self.node.log())
        (helpers / "real").rename(helpers / "chronos-supervisor")
        self.await_supervisor()
        self.try_kill("daemon", "running")

    def test_each_victim_at_each_step(self):
        cases = list(itertools.product(VICTIMS, STEPS))
        self.random.shuffle(cases)
        for victim, step in cases:
            with self.subTest(seed=SEED, victim=victim, step=step):
                self.try_kill(victim, step)
            if victim == "supervisor":
                self.await_supervisor()
        self.assertEqual(files_with_secret(self.node.work), [])
        self.assertEqual(self.node.stop(), 0)
        wait_for(lambda: not self.node.supervisors(), "the supervisors to end")
        self.node.start()
        wait_for(lambda: sorted(path.suffix for path in (self.node.data_dir / "runs").iterdir()) == [".guard", ".lock"], "old files to be removed")


if __name__ == "__main__":
    unittest.main()
