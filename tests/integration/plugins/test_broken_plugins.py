# ctest: tier=ci once sanitized timeout=300
"""A node starts without a broken third-party executor, and tells a person."""
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

from support.clock import Clock
from support.harness import BUILD, DEADLINE_S, Node, Receiver, TestCase

NOOP = BUILD / "tests" / "abi" / "plugins" / "executor_noop.so"
LOOK_S = 5


class BrokenPlugins(TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="chronos-test-")))
        self.folder.chmod(0o755)
        self.receiver = self.enterContext(Receiver())
        self.clock = Clock()
        self.addCleanup(self.clock.close)
        self.node = Node(clock=self.clock)
        self.addCleanup(self.node.close)

    def write(self, name, content, mode=0o644):
        (self.folder / name).write_bytes(content)
        (self.folder / name).chmod(mode)

    def program(self, name):
        self.write(name, b"#!/bin/sh\necho done\n", 0o755)
        self.write(f"{name}.yaml", f"id: {name}\nsummary: An example\nprogram: {name}\noptions: {{word: {{secret: true}}}}\n".encode())

    def configure(self, files, executors, more=""):
        entries = ", ".join(f"{{path: {self.folder}/{file}}}" for file in files)
        self.node.config = f"plugins: {{load: [{entries}]{more}}}\nexecutors: {{{executors}}}\n"

    def start_with_notifier(self):
        self.node.start()
        self.assertEqual(self.node.put("/api/v1/notifiers/ops", {"webhook": self.receiver.url}).status, 201)

    def restart(self):
        self.assertEqual(self.node.stop(), 0)
        self.node.start()

    def problems(self):
        return [one for one in self.node.get("/api/v1/problems").json["problems"] if one["kind"] == "plugin"]

    def messages(self):
        return "".join(body.decode() for *_, body in self.receiver.received)

    def pass_time_until(self, condition, what):
        self.clock.step_until(condition, what, LOOK_S)

    def executors(self):
        return {one["name"] for one in self.node.get("/api/v1/executors").json["executors"]} - {"shell", "http", "systemd"}

    def test_each_fault_is_a_problem(self):
        names = ("good", "removed", "linked", "changed")
        for name in names:
            self.program(name)
        self.write("executor_noop.so", NOOP.read_bytes())
        files, executors = [*(f"{name}.yaml" for name in names), "executor_noop.so"], "good: {}, removed: {}, linked: {}, noop: {}, changed: {%s}"
        self.configure(files, executors % "")
        self.start_with_notifier()
        for name in ("good", "removed"):
            self.node.create(name=name, schedule="@manually", executor=name, config={"word": "open-sesame"})

        (self.folder / "removed").unlink()
        (self.folder / "linked").unlink()
        (self.folder / "linked").symlink_to("good")
        (self.folder / "executor_noop.so").chmod(0o666)
        self.configure(files, executors % "dropped: 1")
        self.restart()
        self.assertEqual(self.executors(), {"good"})
        self.assertEqual(self.node.ended(self.node.trigger("good")["id"])["status"], "success")
        self.assertNotIn("open-sesame", self.node.get("/api/v1/jobs/removed").body.decode())
        waiting = self.node.trigger("removed")["id"]

        causes = {"removed.yaml": "No such file", "linked.yaml": "symbolic link", "executor_noop.so": "chmod go-w", "changed.yaml": "executors.changed.dropped"}
        self.pass_time_until(lambda: all(f"plugin {file} on node node-1" in self.messages() for file in causes), "the messages")
        self.assertEqual(len(self.problems()), len(causes), self.problems())
        for file, cause in causes.items():
            problem, = (str(one) for one in self.problems() if f"plugin {file} " in str(one))
            self.assertIn(cause, problem)
            self.assertIn(cause, self.messages())
        validation = subprocess.run([BUILD / "bin/chronos", "config", "validate", "-f", self.node.work / "chronos.yaml"], env={}, capture_output=True,
                                    timeout=DEADLINE_S)
        self.assertEqual(validation.returncode, 78, validation)

        (self.folder / "linked").unlink()
        for name in names:
            self.program(name)
        (self.folder / "executor_noop.so").chmod(0o644)
        self.configure(files, executors % "")
        self.restart()
        self.assertEqual(self.node.ended(waiting)["status"], "success")
        self.pass_time_until(lambda: not self.problems() and "recovered" in self.messages(), "the end of the problems")

    def test_a_program_that_vanishes_later_gets_an_early_warning(self):
        self.program("nightly")
        self.configure(["nightly.yaml"], "nightly: {}")
        self.node.start()
        self.node.create(name="job", schedule="@every 24h", executor="nightly")
        self.assertEqual(self.node.ended(self.node.trigger("job")["id"])["status"], "success")

        (self.folder / "nightly").unlink()
        self.clock.step_until(lambda: "No such file" in str(self.node.get("/api/v1/attention").json.get("early_warnings")), "the warning", 120)

    def test_during_an_upgrade(self):
        self.node.environment["CHRONOS_TEST_FEATURE_LEVEL"] = "8"
        self.start_with_notifier()
        self.configure([], "gone: {}")
        self.restart()
        self.pass_time_until(lambda: "plugin executor_gone.so on node node-1" in self.messages(), "the message")
        self.assertEqual(self.problems(), [])

    def test_a_pinned_file_is_not_loaded_by_its_name(self):
        shutil.copytree(self.node.program.parents[1] / "lib/chronos/plugins", self.folder, dirs_exist_ok=True)
        self.write("executor_noop.so", NOOP.read_bytes())
        self.configure([f"executor_noop.so, sha256: '{'0' * 64}'"], "noop: {}", f", directory: {self.folder}")
        self.node.start()
        self.assertEqual(self.executors(), set())
        self.assertIn("the configuration pins 000", self.node.log())

    def test_what_the_node_needs_stops_the_start(self):
        for file, backend in (("storage_mine.so", "mine"), ("libmine.so", "mine"), ("executor_shell.so", "lmdb")):
            with self.subTest(file):
                self.configure([file], "")
                self.node.environment["CHRONOS_STORAGE_BACKEND"] = backend
                self.assertEqual(self.node.spawn().wait_exit(), 78)
                self.assertIn(f"{self.folder}/{file}", self.node.log())


if __name__ == "__main__":
    unittest.main()
