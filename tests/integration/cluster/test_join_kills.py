#!/usr/bin/env python3
# ctest: tier=ci once timeout=300
# ctest: tier=long part=cluster_join full CHRONOS_TEST_SEEDS=56
"""Kills the new node or the member as soon as a join has reached a step, and repeats the line. The seed chooses step, side and the size of the
cluster; 28 seeds in a row try each combination. The token has one use, so a repetition must not need another."""
import itertools
import json
import os
import random
import signal
import time
import unittest

from support.harness import DEADLINE_S, wait_for
from support.joining import JoinCase
from support.members import write

FIRST_SEED, SEEDS = int(os.environ.get("CHRONOS_TEST_SEED", "0")), int(os.environ.get("CHRONOS_TEST_SEEDS", "2"))


def member_file(machine):
    path = machine.data_dir / "keys/member.json"
    return json.loads(path.read_text()) if path.exists() else {}


STEPS = {
    "key written": lambda member, new: member_file(new),
    "key pinned": lambda member, new: "new" in member.pins(),
    "settings stored": lambda member, new: member_file(new).get("name"),
    "data moved": lambda member, new: "moved aside" in new.log(),
    "learner added": lambda member, new: "new" in [peer["id"] for peer in member.peek("cluster/status")["peers"]],
    "admitted": lambda member, new: "admitted to the cluster by" in new.log(),
    "promoted": lambda member, new: any(peer["id"] == "new" and peer["voter"] for peer in member.peek("cluster/status")["peers"]),
}
CASES = list(itertools.product(STEPS, ("new", "member"), (1, 2)))
random.Random(1).shuffle(CASES)


class Kills(JoinCase):
    def advance(self, line, member, new, step, chance):
        """Lets the new node run in short slices, so that it cannot get far beyond the step. It is stopped afterwards."""
        deadline = time.monotonic() + 3 * DEADLINE_S
        while True:
            new.process.send_signal(signal.SIGSTOP)
            if STEPS[step](member, new):
                return
            if line.poll():
                self.fail(f"the join has failed: {line.communicate()}")
            self.assertLess(time.monotonic(), deadline, new.log())
            new.process.send_signal(signal.SIGCONT)
            time.sleep(chance.uniform(0.001, 0.01))

    def interrupt(self, seed, step, side, size):
        member = self.machine().start()
        member.ctl("variable", "set", "SHOP", "--secret", stdin="invented")
        member.create(name="before", schedule="@manually", command="true")
        old = [member, *self.grow(member, size - 1)]
        new, token = self.machine().start(), member.invite("--uses", "1")

        victim = new if side == "new" else member
        line = self.enterContext(new.begin_ctl("node", "join", token, "--address", new.link, "--name", "new"))
        self.addCleanup(line.kill)
        self.advance(line, member, new, step, random.Random(seed))
        victim.kill9()
        new.process.send_signal(signal.SIGCONT)

        def goes_on():
            is_one_of_two = size == 1 and STEPS["promoted"](member, new)  # the join is complete, and two nodes need each other
            return is_one_of_two or member.put("/api/v1/variables/DURING", {"value": "1"}).status < 300
        if victim is new:
            line.kill()
            wait_for(goes_on, "a write without the new node")
        victim.spawn()
        line.communicate(timeout=3 * DEADLINE_S)
        wait_for(lambda: victim.peek("cluster/status"), "the node to start")
        wait_for(lambda: member.voters() and new.peek("cluster/status?consistent=true"), "both nodes to have a leader")
        new.join(token, "--name", "new")

        self.settle(*old, new)
        self.assertEqual(sorted(new.pins()), new.voters())
        self.assertEqual(new.log_path.read_text().count("founded a cluster"), 1, "only the installation founds a cluster")
        write(new, name="after", schedule="@manually", command="true")
        for machine in (*old, new):
            jobs = wait_for(lambda machine=machine: machine.peek("jobs?consistent=true"), "the jobs")["jobs"]
            self.assertEqual({job["name"] for job in jobs}, {"before", "after"})
            self.assertEqual(machine.peek("cluster/keys")["secrets_key"], member.peek("cluster/keys")["secrets_key"])

    def test_an_interrupted_join_can_be_repeated(self):
        for seed in range(FIRST_SEED, FIRST_SEED + SEEDS):
            case = CASES[seed % len(CASES)]
            with self.subTest(seed=seed, case=case):
                self.interrupt(seed, *case)
            self.doCleanups()


if __name__ == "__main__":
    unittest.main()
