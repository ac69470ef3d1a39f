"""The part of integration/plugins/test_detach.py that other tests use too."""
import shutil
import tempfile
from pathlib import Path

from support.harness import BUILD, TestCase, wait_for
from support.members import write

PLUGIN = BUILD / "tests" / "abi" / "plugins" / "executor_detached.so"


class Work:
    """A job with one run, and its folder."""

    def __init__(self, case, node, name, *files, config=None, **job):
        self.name, self.folder = name, case.root / name
        self.folder.mkdir()
        for file in files:
            self.put(file)
        write(node, name=name, schedule="@manually", executor="detached", config={"folder": str(self.folder), **(config or {})},
              on_node_loss="fail", **job)
        self.run = node.trigger(name)["id"]

    def put(self, name, text=""):
        (self.folder / "new").write_text(text)
        (self.folder / "new").rename(self.folder / name)

    def remove(self, name):
        (self.folder / name).unlink()

    def calls(self, function):
        """The fields of each call, with `node`."""
        path = self.folder / "calls"
        lines = [line.split() for line in path.read_text().splitlines()] if path.exists() else []
        return [{"node": line[0], **dict(field.split("=") for field in line[2:])} for line in lines if line[1] == function]

    def called(self, function, count=1):
        return wait_for(lambda: self.calls(function)[count - 1:], f"call {count} of {function}() for {self.name}")[0]

    def shows(self, node, **wanted):
        def fits():
            run = node.execution(self.run)
            return all(run.get(key) == value for key, value in wanted.items()) and run
        return wait_for(fits, f"the run of {self.name} to show {wanted}")

    def output(self, node):
        return node.get(f"/api/v1/executions/{self.run}/output").body.decode()

    def cancel(self, node):
        answer = node.post(f"/api/v1/executions/{self.run}/cancel")
        assert answer.status == 202, answer


class DetachCase(TestCase):
    def setUp(self):
        self.root = Path(tempfile.mkdtemp(prefix="chronos-test-"))
        self.addCleanup(shutil.rmtree, self.root)
        self.plugin = shutil.copyfile(PLUGIN, self.root / PLUGIN.name)
        self.plugin.chmod(0o644)

    def config(self, isolation):
        """Continues the section `executors`."""
        return f"  detached: {{}}\nplugins: {{load: [{{path: {self.plugin}, isolation: {isolation}}}]}}\nscheduler: {{grace: 100ms}}\n"

    def finish(self, node, work, starts=1):
        """The work fails by itself: one attempt has its result and all of its output, once."""
        work.put("output", "one\ntwo\n")
        work.put("result", "3")
        run = node.ended(work.run)
        self.assertEqual((run["status"], run["exit_code"], [a["attempt"] for a in run["attempts"]]), ("failed", 3, [1]), run)
        self.assertEqual({"cause", "detached", "waiting_for", "output_lost"} & set(run), set())
        self.assertEqual(work.output(node), "begun\none\ntwo\n")
        self.assertEqual(work.called("release"), {"node": "-", "version": "7"})
        self.assertEqual(([call["attempt"] for call in work.calls("start")], len(work.calls("committed"))), (["1"] * starts, 1))
        self.assertEqual(work.calls("cancel"), [])
        return run
