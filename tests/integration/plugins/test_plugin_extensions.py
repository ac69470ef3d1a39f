# ctest: tier=ci once release
# ctest: tier=long part=cases full
# may skip: part of the machine's test
"""An executor without threads uses the extensions of the host, in the daemon and in a process of its own."""
import os
import shutil
import sys
import unittest
from pathlib import Path

from support import uml
from support.harness import BACKEND, BUILD, Node, TestCase, wait_for
from support.cases.runs import alive

INSIDE = "CHRONOS_TEST_IN_MACHINE"
PLUGIN = BUILD / "tests" / "abi" / "plugins" / "executor_threadless.so"


class ExtensionsTest(TestCase):
    def start(self, isolation):
        node = Node()
        self.addCleanup(node.close)
        place = node.work / "plugins"
        place.mkdir(mode=0o755)
        path = shutil.copyfile(PLUGIN, place / PLUGIN.name)
        path.chmod(0o644)
        node.config = (f"plugins: {{load: [{{path: {path}, isolation: {isolation}}}]}}\nexecutors: {{threadless: {{}}}}\n"
                       "scheduler: {grace: 1s}\n")
        node.start()
        return node

    def run_command(self, node, name, command, **limits):
        wait_for(lambda: any((e["name"], e["health"]) == ("threadless", "ok") for e in node.get("/api/v1/executors").json["executors"]), "the executor")
        node.create(name=name, schedule="@manually", executor="threadless", config={"command": command, **limits})
        return node.trigger(name)["id"]

    def output(self, node, run):
        return node.get(f"/api/v1/executions/{run}/output").body.decode()

    def started(self, node, run):
        """The process id that the command prints."""
        wait_for(lambda: self.output(node, run).endswith("\n"), "the first line")
        return int(self.output(node, run).split()[0])

    def check(self, isolation):
        node = self.start(isolation)
        run = self.run_command(node, "says", "echo one; echo two >&2; sleep 300 & exit 3")
        ended = node.ended(run)
        self.assertEqual((ended["status"], ended["exit_code"]), ("failed", 3))
        self.assertEqual(self.output(node, run), "one\ntwo\n")

        # It ignores the first signal; the timer of the plugin sends the second one.
        run = self.run_command(node, "stays", "trap '' TERM; echo $$; while :; do sleep 1; done")
        pid = self.started(node, run)
        self.assertEqual(node.post(f"/api/v1/executions/{run}/cancel").status, 202)
        self.assertEqual(node.ended(run)["status"], "cancelled")
        self.assertFalse(alive(pid))

        run = self.run_command(node, "lost", "echo $$; exec sleep 300")
        pid = self.started(node, run)
        node.kill9()
        wait_for(lambda: not alive(pid), "the program to end with the node")

    def test_in_a_process(self):
        self.check("process")

    def test_in_the_daemon(self):
        self.check("in_process")

    def check_limits(self, isolation):
        """Two processes within the limit exceed it together."""
        node = self.start(isolation)
        hold = "python3 -c 'x = bytearray(40 << 20); input()'"
        runs = {"limit of memory": self.run_command(node, "memory", f"sleep 100 | {hold} & sleep 100 | {hold}", memory="64MiB"),
                "limit of processes": self.run_command(node, "processes", "for i in 1 2 3 4 5 6; do sleep 100 & done", processes=4)}
        for text, run in runs.items():
            ended = node.ended(run, 120)
            self.assertEqual(ended["status"], "failed", ended)
            self.assertIn(text, str(ended))
        node.stop()
        self.assertEqual(list(Path("/sys/fs/cgroup").glob("chronos-plugin-*")), [])

    @unittest.skipUnless(INSIDE in os.environ, "part of the machine's test")
    def test_limits_in_a_process(self):
        self.check_limits("process")

    @unittest.skipUnless(INSIDE in os.environ, "part of the machine's test")
    def test_limits_in_the_daemon(self):
        self.check_limits("in_process")


class MachineTest(unittest.TestCase):
    @unittest.skipUnless(uml.is_available() and INSIDE not in os.environ, "user-mode-linux is there for PCs alone")
    def test_in_a_machine_with_controllers(self):
        cases = [] if os.environ.get("CHRONOS_TEST_SCALE") == "full" else ["-k", "limits"]
        code, said = uml.run([sys.executable, "-B", str(Path(__file__).resolve()), "ExtensionsTest", *cases],
                             {INSIDE: "1", "CHRONOS_BUILD": str(BUILD), "CHRONOS_TEST_BACKEND": BACKEND})
        self.assertEqual(code, 0, said)


if __name__ == "__main__":
    unittest.main()
