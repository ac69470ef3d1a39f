# ctest: tier=ci once release
# may skip: part of the machine's test
"""Limits of a run apply to all its processes together, and the run shows which limit it has reached. The node starts as the packaged
service does, in a machine with cgroup v2 controllers."""
import os
import sys
import unittest
from pathlib import Path

from support import uml
from support.harness import BACKEND, BUILD
from support.cases.jobs_user import NODE, ServiceCase
from support.cases.shell_cgroups import home_of

INSIDE = "CHRONOS_TEST_IN_MACHINE"
# Two processes with 40 MiB each.
TWO_OF_40_MIB = "hold='x = bytearray(40 << 20); input()'; sleep 1000 | python3 -c \"$hold\" & sleep 1000 | python3 -c \"$hold\"; wait"
# At the limit, bash would try again for 15 seconds, and then wait for its last child.
NINE_AT_ONCE = "exec sh -c 'trap \"kill \\$all\" EXIT; for i in 1 2 3 4 5 6 7 8 9; do sleep 1000 & all=\"$all $!\"; done'"


@unittest.skipUnless(INSIDE in os.environ, "part of the machine's test")
class LimitsTest(ServiceCase):
    def setUp(self):
        super().setUp()
        self.folder = self.delegated(NODE)
        self.node = self.service(cgroup=self.folder).start()

    def run_of(self, name, command, **limits):
        self.node.create(name=name, schedule="@manually", executor="shell", timeout="1m",
                         config={"command": command, "limits": limits})
        return self.node.trigger(name)

    def expect_failure(self, run, text):
        run = self.node.ended(run["id"], 120)
        self.assertEqual(run["status"], "failed", run)
        self.assertIn(text, run["error"]["message"] if isinstance(run.get("error"), dict) else str(run))

    def test_limits(self):
        self.assertIn("limits apply to all of them together", self.node.log())
        self.assertEqual(home_of(self.node).parent, self.folder)
        self.assertEqual((self.folder / "cgroup.procs").read_text(), "")
        runs = {
            "limits.memory: 64MiB": self.run_of("memory", TWO_OF_40_MIB, memory="64MiB"),
            # Each process is short, but they would continue without end.
            "limits.cpu: 1 s": self.run_of("cpu", "while :; do sh -c 'i=0; while [ $i -lt 9999 ]; do i=$((i + 1)); done'; done", cpu="1s"),
            "limits.processes: 5": self.run_of("processes", NINE_AT_ONCE, processes=5),
        }
        for text, run in runs.items():
            with self.subTest(text=text):
                self.expect_failure(run, text)
        within = self.run_of("within", "sleep 0 & sleep 0 & wait; echo done", memory="64MiB", cpu="10s", processes=5)
        self.assertEqual(self.node.ended(within["id"])["output"], "done\n")


class MachineTest(unittest.TestCase):
    @unittest.skipUnless(uml.is_available(), "user-mode-linux is there for PCs alone")
    def test_in_a_machine_with_controllers(self):
        code, said = uml.run([sys.executable, "-B", str(Path(__file__).resolve()), "LimitsTest"],
                             {INSIDE: "1", "CHRONOS_BUILD": str(BUILD), "CHRONOS_TEST_BACKEND": BACKEND})
        self.assertEqual(code, 0, said)
        print(said, file=sys.stderr)


if __name__ == "__main__":
    unittest.main()
