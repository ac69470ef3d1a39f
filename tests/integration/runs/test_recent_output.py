# ctest: tier=ci once
"""`job logs --follow` beyond the first part of a long output, through the supervisors of a node and of an agent."""
import os
import subprocess
import unittest

from support.agents import LISTENS, Agent, token
from support.ctl import CTL
from support.harness import DEADLINE_S, Node, TestCase, wait_for
from support.members import QuickCluster, write


def numbers(last):
    return "".join(f"{i}\n" for i in range(1, last + 1))


class Following(TestCase):
    def start(self, node, *steps, **fields):
        """Starts a run that waits after each of these commands but the last. Returns its id."""
        self.gates = [node.work / f"gate-{os.urandom(4).hex()}" for _ in steps[1:]]
        waits = [f"{step}; until [ -e {gate} ]; do sleep 0.05; done" for step, gate in zip(steps, self.gates, strict=False)]
        job = write(node, name=self.gates[0].name, schedule="@manually", command="; ".join([*waits, steps[-1]]), **fields)
        return node.trigger(job["id"])["id"]

    def follow(self, node, run, *flags):
        self.printed = self.gates[0].with_suffix(".out")
        with self.printed.open("w") as out:
            self.follower = subprocess.Popen([CTL, "-s", f"127.0.0.1:{node.port}", "run", "output", "-f", run, *flags], stdout=out, stderr=subprocess.PIPE, text=True)
        self.addCleanup(self.follower.kill)

    def pass_gate_after(self, text):
        wait_for(lambda: self.printed.read_text().endswith(text), f"{text!r} to be printed")
        self.gates.pop(0).touch()

    def ended(self):
        errors = self.follower.communicate(timeout=DEADLINE_S)[1]
        self.assertEqual(self.follower.returncode, 0, errors)
        return self.printed.read_text()

    def check_place(self, node, reader=lambda run: None, **fields):
        # An output that the node keeps whole arrives byte for byte.
        run = self.start(node, "seq 120000", "echo second", "echo last", **fields)
        self.follow(reader(run) or node, run)
        self.pass_gate_after("\n120000\n")
        self.pass_gate_after("second\n")
        self.assertTrue(self.ended() == numbers(120000) + "second\nlast\n")

        # Of a longer one, no line comes twice, in each attempt.
        retry = {"max_attempts": 2, "initial_interval": "100ms"}
        run = self.start(node, "[ $CHRONOS_ATTEMPT = 1 ] || exec echo again; seq 400000", "echo second", "echo last; exit 1", retry_policy=retry, **fields)
        self.follow(reader(run) or node, run, "--tail", "1")
        self.pass_gate_after("400000\n")
        self.pass_gate_after("second\n")
        printed = self.ended()
        self.assertRegex(printed[-100:], r"(^|\n)400000\nsecond\nlast\nagain\n$")
        self.assertEqual(printed.count("400000\n"), 1)

    def test_from_another_node(self):
        with QuickCluster() as cluster:
            cluster.settle()
            owner, reader = cluster.nodes[:2]

            def other_node(run):
                wait_for(lambda: reader.get(f"/api/v1/runs/{run}").status == 200, "the run on the other node")
                return reader

            self.check_place(owner, other_node, placement={"node": owner.name})

    def test_on_a_host(self):
        with Node(config=LISTENS) as node, Agent("web-1").join(token(node)) as agent:
            self.check_place(node, placement={"hosts": ["web-1"]})
            self.assertEqual({path.stat().st_size for path in agent.data_dir.glob("runs/*.recent")}, {0})

    def test_after_a_restart_of_the_node(self):
        with Node() as node:
            run = self.start(node, "seq 400000", "echo last")

            def has_newest():
                return node.get(f"/api/v1/runs/{run}/output?format=recent").body.endswith(b"\n400000\n")

            wait_for(has_newest, "the newest line")
            node.kill9()
            node.start()
            wait_for(has_newest, "the newest line after the restart")
            self.gates[0].touch()
            self.assertEqual(node.ended(run)["status"], "success")


if __name__ == "__main__":
    unittest.main()
