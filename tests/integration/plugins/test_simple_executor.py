# ctest: tier=ci once
"""Executors on top of <chronos/simple_executor.h>: on a node, on an agent, in `job check`, and in `chronosctl validate --plugin`."""
import json
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

from support.agents import LISTENS, USER, Agent, token
from support.ctl import CTL, DONE, REFUSED
from support.documents import schema_errors
from support.harness import BUILD, ROOT, Node, TestCase, wait_for
from support.offline_ctl import ctl

SOURCE = ROOT / "tests/integration/plugins/blocking_executor.c"
TEMPLATE = ROOT / "sdk/templates/executor/executor_hello.c"
JOB = {"name": "a", "schedule": "@manually", "executor": "blocking"}
SECRET = "wrong-password-4711"


def compile_plugin(source, name, *flags):
    subprocess.run(["cc", "-shared", "-fPIC", "-pthread", f"-I{ROOT}/sdk/include", *flags, "-o", FOLDER / name, source], check=True)
    return FOLDER / name


def setUpModule():
    global FOLDER, PLUGIN, HELLO
    FOLDER = Path(unittest.enterModuleContext(tempfile.TemporaryDirectory(prefix="chronos-test-")))
    PLUGIN, HELLO = compile_plugin(SOURCE, "blocking.so"), compile_plugin(TEMPLATE, "hello.so")


class InItsOwnProcess(TestCase):
    isolation = "process"

    @classmethod
    def setUpClass(cls):
        config = (f"plugins: {{load: [{{path: {PLUGIN}, isolation: {cls.isolation}}}, {{path: {HELLO}}}]}}\n"
                  "executors: {blocking: {region: south}, hello: {}}\nscheduler: {grace: 1h}\n")
        cls.node = cls.enterClassContext(Node(LISTENS + config))

    def start(self, name, config, **fields):
        self.node.create(**{**JOB, "name": name, "config": config, **fields})
        return self.node.trigger(name)["id"]

    def check(self, code, **job):
        done = ctl("job", "check", "-f", "-", "--server", self.node.address(), stdin=json.dumps({**JOB, **job}))
        self.assertEqual(done.returncode, code, done)
        return done.stdout

    def test_options_and_outputs(self):
        config = {"do": "values", "password": SECRET, "keys": ["a", "b"], "flag": True}
        run = self.node.ended(self.start("values", config, outputs=["count"], params={"p": "given"}))
        self.assertEqual((run["status"], run["outputs"]), ("success", {"count": "2"}))
        output = self.node.get(f"/api/v1/executions/{run['id']}/output").body.decode()
        self.assertEqual(output, "blocked=1 flag=1 region=south password=******** parameter=given key=a key=b " + "end".rjust(2000))

    def test_failures(self):
        run = self.node.ended(self.start("fail", {"do": "fail", "password": SECRET}, retry_policy={"max_attempts": 3}))
        self.assertEqual((run["status"], run["error"], len(run["attempts"])), ("failed", "the server refused ********", 1))
        run = self.node.ended(self.start("misspell", {"do": "misspell"}, retry_policy={"max_attempts": 1}))
        self.assertEqual((run["status"], run["error"]), ("failed", 'the executor blocking reads the option "pasword", but does not declare it'))

    def cancel(self, run):
        wait_for(lambda: b"waiting" in self.node.get(f"/api/v1/executions/{run}/output").body, "the function to wait")
        self.assertEqual(self.node.post(f"/api/v1/executions/{run}/cancel").status, 202)

    def test_each_form_of_cancellation(self):
        for form in ("ask", "poll", "sleep"):
            with self.subTest(form):
                run = self.start(form, {"do": form})
                self.cancel(run)
                self.assertEqual(self.node.ended(run)["status"], "cancelled")
                self.assertEqual(self.node.ended(self.start(f"after-{form}", {}))["status"], "success", "the next task of that thread")

    def test_as_a_notifier(self):
        self.assertEqual(self.node.put("/api/v1/notifiers/ops", {"act": "tell", "tags": {"for": "nobody"}}).status, 201)
        run = self.node.ended(self.node.post("/api/v1/notifiers/ops/test").json["id"])
        self.assertRegex(run["output"], "told: .*sample")

    def test_checks(self):
        """A check that called `run` would fail."""
        self.assertIn("can start", self.check(DONE, config={"do": "fail", "password": "right-password"}))
        self.assertRegex(self.check(REFUSED, config={"password": SECRET}), r"cannot start\n.*: the server refused \*{8}\n")
        self.assertIn("the server is busy", self.check(DONE, config={"flag": True}))
        self.assertRegex(self.check(DONE, config={"keys": ["${param:p}"]}, params={"p": "a"}), "unknown\n.*the server refused")
        self.assertIn("the executor hello does not check its target", self.check(DONE, executor="hello"))

    def test_on_an_agent(self):
        wait_for(lambda: self.node.get("/api/v1/host-key").json["digest"], "the key of the cluster")
        agent = Agent("web-1")
        agent.data_dir.mkdir(mode=0o700)
        (agent.data_dir / "agent.yaml").touch(0o600)
        (agent.data_dir / "agent.yaml").write_text(f"users: [{USER}]\nexecutors: [blocking]\nplugins: {{blocking: {{path: {PLUGIN}}}}}\n")
        there = {"placement": {"hosts": ["web-1"]}}
        with agent.join(token(self.node)):
            wait_for(lambda: self.node.get("/api/v1/hosts/web-1").json.get("status") == "up", "the host")
            self.assertIn("can start", self.check(DONE, config={"do": "fail", "password": "right-password"}, **there))
            self.assertIn("web-1: the server refused ********", self.check(REFUSED, config={"password": SECRET}, **there))
            self.assertEqual(self.node.ended(self.start("there", {}, **there))["status"], "success")


class InTheNode(InItsOwnProcess):
    isolation = "in_process"
    test_on_an_agent = None  # an agent always isolates a plugin


class WhileThePluginIsDown(TestCase):
    SOURCE = """#include <chronos/simple_executor.h>
static void crash(struct chronos_task *task) { abort(); }
static void agree(struct chronos_task *task) {}
CHRONOS_SIMPLE_EXECUTOR(NULL, .id = "blocking", .run = crash, .check = agree, .validate = VALIDATE);
"""

    def test_the_check_is_unknown(self):
        (FOLDER / "crash.c").write_text(self.SOURCE)
        for validate in ("agree", "NULL"):
            plugin = compile_plugin(FOLDER / "crash.c", f"crash_{validate}.so", f"-DVALIDATE={validate}")
            with self.subTest(validate), Node(f"plugins: {{load: [{{path: {plugin}}}]}}\nexecutors: {{blocking: {{}}}}\n") as node:
                node.create(**JOB, on_node_loss="fail")
                plugin.unlink()  # so that it stays down
                self.assertEqual(node.ended(node.trigger("a")["id"])["status"], "lost")
                done = ctl("job", "check", "a", "--server", node.address())
                self.assertEqual((done.returncode, done.stdout.splitlines()[0]), (DONE, 'job "a": unknown'), done)


class Contract(TestCase):
    def test_the_rules_of_the_abi(self):
        done = subprocess.run([BUILD / "bin/chronos-plugin-check", "--seed", "1", "--job", "{}", "--job", '{"do": "poll"}', PLUGIN], capture_output=True, text=True)
        self.assertIn(" 0 failed", done.stdout, done)

    def test_a_plugin_exports_one_symbol(self):
        symbols = subprocess.check_output(["nm", "-D", "--defined-only", "--format=just-symbols", PLUGIN], text=True)
        self.assertEqual(symbols.split(), ["chronos_plugin_v1"])

    def test_the_id_of_the_extension_stays(self):
        self.assertIn(b"\0chronos.executor.check/1\0", PLUGIN.read_bytes())

    def test_a_function_that_ignores_its_cancellation(self):
        """The node kills the plugin's process, and the next run gets a fresh one."""
        config = f"plugins: {{load: [{{path: {PLUGIN}}}]}}\nexecutors: {{blocking: {{}}}}\nscheduler: {{grace: 0s}}\n"
        with Node(config) as node:
            node.create(**JOB, config={"do": "ignore", "gate": str(node.work / "gate")}, timeout="100ms", retry_policy={"max_attempts": 1})
            run = node.ended(node.trigger("a")["id"])
            self.assertEqual(run["status"], "timeout")
            self.assertIn("the executor did not end the run in time", run["error"])
            (node.work / "gate").touch()
            node.create(**{**JOB, "name": "b"})
            self.assertEqual(node.ended(node.trigger("b")["id"])["status"], "success")


class Validate(TestCase):
    def validate(self, *configs, plugin="blocking.so", code=REFUSED):
        jobs = [{**JOB, "name": f"job-{number}", "config": config} for number, config in enumerate(configs)]
        done = ctl("validate", "-", "--plugin", plugin, stdin=json.dumps(jobs), cwd=FOLDER)
        self.assertEqual(done.returncode, code, done)
        return done.stdout + done.stderr

    def test_right_documents(self):
        documents = {"jobs": [JOB, {"name": "b", "schedule": "@daily", "act": "poll", "flag": True}, {"name": "c", "schedule": "@daily", "executor": "hello"}],
                     "notifiers": [{"name": "n", "act": "tell"}]}
        done = ctl("validate", "-", "--plugin", PLUGIN, "--plugin", HELLO, "--executor", "blocking", stdin=json.dumps(documents))
        self.assertEqual((done.stdout, done.stderr), ("4 documents: 0 errors, 0 warnings\n", ""))

    def test_wrong_options(self):
        said = self.validate({"pasword": "x"}, {"flag": "banana"}, {"gate": "here"})
        self.assertIn('did you mean "password"?', said)
        self.assertRegex(said, r'job "job-1": .*flag: ')
        self.assertRegex(said, r'job "job-2": .*gate: must be an absolute path')
        self.assertIn("3 errors, 0 warnings", said)

    def test_a_crash_of_the_plugin(self):
        self.assertRegex(self.validate({"gate": "crash"}), r'error: job "job-0": .*validate\(\).*signal 6')

    def test_a_plugin_that_needs_options_of_a_node(self):
        plugin = compile_plugin(SOURCE, "needy.so", "-DNEEDS_REGION")
        self.assertRegex(self.validate({"gate": "here"}, plugin=plugin, code=DONE), "warning: .*only a node can apply the plugin's own rules: .*region")
        self.assertIn("1 error", self.validate({"flag": "banana"}, plugin=plugin))

    def test_files_that_are_no_executor(self):
        plugins = BUILD / "lib/chronos/plugins"
        for path, words in (("missing.so", "No such file"), (shutil.copy(SOURCE, FOLDER), "cannot be loaded"),
                            (shutil.copy(plugins / "storage_lmdb.so", FOLDER), "has no executor"), (shutil.copy(plugins / "executor_http.so", FOLDER), "known already")):
            with self.subTest(path):
                self.assertIn(words, self.validate({}, plugin=path))

    def test_chronosctl_without_the_other_programs(self):
        (FOLDER / "bin").mkdir()
        done = subprocess.run([shutil.copy(CTL, FOLDER / "bin"), "validate", "-", "--plugin", PLUGIN], input="[]", capture_output=True, text=True, env={})
        self.assertEqual(done.returncode, REFUSED)
        self.assertIn("install the package chronos-common", done.stderr)

    def test_the_schema(self):
        verdicts = schema_errors([{**JOB, "flag": True}, {**JOB, "flag": []}], ctl("schema", "--plugin", PLUGIN).stdout)
        self.assertEqual([bool(error) for error in verdicts], [False, True])


if __name__ == "__main__":
    unittest.main()
