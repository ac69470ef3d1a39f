# ctest: tier=ci once sanitized timeout=300
"""A node starts without a broken third-party executor, and tells a person. It also reports a new version that needs a restart."""
import os
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

from support.clock import Clock
from support.harness import BUILD, DEADLINE_S, Node, Receiver, TestCase
from support.offline_ctl import ctl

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
        return {one["name"] for one in self.node.get("/api/v1/executors").json["executors"]} - {"shell", "http", "smtp", "files", "systemd"}

    def follow(self, command, code, text, **variables):
        """Runs the advice as printed, from another directory."""
        done = subprocess.run(command, shell=True, cwd="/", env={"PATH": f"{BUILD}/bin:{os.environ['PATH']}:/usr/sbin:/sbin", **variables}, text=True,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=DEADLINE_S)
        self.assertEqual((done.returncode, text in done.stdout), (code, True), done)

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
        [command] = {one["command"] for one in self.problems()}
        self.assertIn(f"Try: {command}", self.messages())
        self.assertNotIn("dismiss", self.messages())
        self.follow(command, 78, "No such file")

        (self.folder / "linked").unlink()
        for name in names:
            self.program(name)
        (self.folder / "executor_noop.so").chmod(0o644)
        self.follow(command, 78, "executors.changed.dropped")
        self.configure(files, executors % "")
        (self.node.work / "chronos.yaml").write_text(self.node.config)
        self.follow(command, 0, "valid")
        self.restart()
        self.assertEqual(self.node.ended(waiting)["status"], "success")
        self.pass_time_until(lambda: not self.problems() and "recovered" in self.messages(), "the end of the problems")

    def test_a_new_version_needs_a_restart(self):
        def install(name, content):
            self.write("draft", content)
            (self.folder / "draft").replace(self.folder / name)

        def subjects():
            return sorted(one["subject"].removeprefix("the new version of plugin ") for one in self.problems())

        for name in ("edited", "same"):
            self.program(name)
        install("executor_noop.so", NOOP.read_bytes())
        self.configure(["edited.yaml", "same.yaml", "executor_noop.so"], "edited: {}, same: {}, noop: {}")
        self.start_with_notifier()

        description = (self.folder / "edited.yaml").read_bytes()
        install("same.yaml", (self.folder / "same.yaml").read_bytes())
        install("edited.yaml", description + b"version: '2'\n")
        install("executor_noop.so", NOOP.read_bytes() + b"2")
        title = "the new version of plugin executor_noop.so on node node-1 is not loaded"
        self.pass_time_until(lambda: title in self.messages() and len(self.problems()) >= 2, "the message")
        self.assertEqual(subjects(), ["edited.yaml on node node-1", "executor_noop.so on node node-1"])
        self.assertIn(f"{self.folder}/executor_noop.so has changed since the start; validate the configuration on that node, and restart it",
                      " ".join(ctl("status", "--server", self.node.address()).stdout.split()))
        self.follow(self.problems()[0]["command"], 0, "valid")

        install("edited.yaml", description)
        self.pass_time_until(lambda: subjects() == ["executor_noop.so on node node-1"], "the old file to end its problem")
        self.restart()
        self.pass_time_until(lambda: not self.problems(), "the restart to end the problem")

    @unittest.skipUnless(os.geteuid() == 0, "needs root")
    def test_the_advice_sees_what_only_the_user_of_a_service_lacks(self):
        self.program("private")
        (self.folder / "private.yaml").chmod(0o600)
        self.configure(["private.yaml"], "private: {}")
        self.node.program, self.node.arguments = "setpriv", ["--reuid=daemon", "--regid=daemon", "--clear-groups", str(self.node.program)]
        shutil.chown(self.node.work, "daemon")
        self.node.start()
        self.pass_time_until(self.problems, "the problem")
        command = self.problems()[0]["command"]
        self.follow(command, 78, "Permission denied")

        (self.folder / "private.yaml").chmod(0o644)
        self.follow(command, 0, "valid")
        self.restart()
        self.pass_time_until(lambda: not self.problems(), "the end of the problem")

    def test_the_advice_for_a_node_without_a_file(self):
        self.node.environment["CHRONOS_PLUGINS_LOAD"] = str(self.folder / "executor_gone.so")
        self.node.start()
        self.pass_time_until(self.problems, "the problem")
        self.follow(self.problems()[0]["command"], 78, "executor_gone.so", **self.node.environment)

    def test_a_program_that_vanishes_later_gets_an_early_warning(self):
        self.program("nightly")
        self.configure(["nightly.yaml"], "nightly: {}")
        self.node.start()
        self.node.create(name="job", schedule="@every 24h", executor="nightly")
        self.assertEqual(self.node.ended(self.node.trigger("job")["id"])["status"], "success")

        (self.folder / "nightly").unlink()
        self.clock.step_until(lambda: "No such file" in str(self.node.get("/api/v1/attention").json.get("early_warnings")), "the warning", 120)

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
