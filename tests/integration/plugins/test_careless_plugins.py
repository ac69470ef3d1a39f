# ctest: tier=ci once
"""Executors of others that crash, hang, leak or lie: each hurts only its own jobs, the log says which plugin, function and job it was,
and the node starts again with the same jobs. tests/abi/executor_careless.c has one executor for each way."""
import re
import shutil
import unittest
from concurrent.futures import ThreadPoolExecutor

from support.harness import BUILD, ENDED, Node, TestCase, instant, wait_for

FIXTURES = BUILD / "tests" / "abi" / "plugins"
MESSAGE = r"plugin message plugin=executor_careless instance=bad_{name} "
MISBEHAVIOUR = r"plugin misbehaviour plugin=executor_careless instance=bad_{name} "


def ended(function, job="{job}"):
    return "the process of a plugin has ended plugin=executor_careless .*executor=bad_{name} " + f"function={function} job={job} .*"


ALONE = ended("none", '""')  # no call was running, or it was not the cause

# How the executor is careless: the status of its run, and what the log says.
RUNS = {
    "good": ("success", None),
    "abort_start": ("lost", ended("start") + r"signal 6"),
    "abort_thread": ("lost", ALONE + "a thread of the plugin ended its process: signal 6"),
    "exit_start": ("lost", ended("start") + r"exit\("),  # sanitizers change the code
    "start_hangs": ("lost", ended("start") + r"did not return within 5 s"),
    "start_slow": ("success", "slow plugin call executor=bad_{name} call=start job={job} plugin=executor_careless "),
    "start_silent": ("failed", MESSAGE + r".*start\(\) refused the run of job {job}: code -16"),
    "never_completes": ("timeout", r"gave up waiting for a run job={job} executor=bad_{name} plugin=executor_careless function=complete"),
    "prints": ("success", MESSAGE + ".*a line on stdout by puts"),
    "leaks_fd": ("success", MISBEHAVIOUR + "function=start job={job} .*descriptors"),
    "huge_output": ("success", None),
    "completes_twice": ("success", MISBEHAVIOUR + r".*complete\(\): a run was completed twice.*\(job {job}\)"),
    "completes_inside": ("success", None),
    "wrong_token": ("timeout", MISBEHAVIOUR + r".*complete\(\): .*never started"),
    "destroy_hangs": ("success", None),
    "odd_result": ("lost", MISBEHAVIOUR + r".*complete\(\) .*unknown outcome.*\(job {job}\)"),
    "bad_text": ("failed", None),
    "fails": ("failed", MESSAGE + ".*job {job}: .*the wire is cut"),
    "lost": ("lost", "an executor has lost a run job={job} executor=bad_{name} plugin=executor_careless function=complete"),
    "lost_no_retry": ("lost", "an executor has lost a run job={job} executor=bad_{name} plugin=executor_careless function=complete"),
    "reports_failure": ("lost", ALONE + "the connection is gone for good"),
    "leaves_child": ("lost", ended("start") + r"signal 6"),
}
# Nobody can create a job.
CHECKS = {"validate_hangs": "did not return within 5 s", "validate_segv": "signal 11"}
CREATES = {"create_error": "the queue server is not reachable", "create_silent": "gave no reason", "create_hangs": "did not return"}


def job_of(name):
    return name.replace("_", "-")


class CarelessTest(TestCase):
    def setUp(self):
        self.node = Node()
        self.addCleanup(self.node.close)
        self.plugins = self.node.work / "plugins"
        self.plugins.mkdir(mode=0o755)

    def copy(self, name):
        path = self.plugins / f"{name}.so"
        shutil.copyfile(FIXTURES / f"{name}.so", path)
        path.chmod(0o644)
        return path

    def test_files_that_are_refused(self):
        """The storage backend stops the start, and the log names all of them."""
        names = ["executor_noop", "bad_id_reserved", "bad_major", "bad_provisional", "bad_magic", "storage_memory"]
        paths = [self.copy(name) for name in names]
        paths[0].write_bytes(paths[0].read_bytes()[:5000])
        self.node.config = "plugins:\n  load:\n" + "".join(f"    - path: {path}\n" for path in paths) + "      isolation: process\n"
        self.node.spawn()
        self.assertEqual(self.node.wait_exit(), 78, self.node.log())
        lines = [line for line in self.node.log().splitlines() if "plugins.load." in line]
        self.assertEqual(len(lines), len(names), lines)
        for number, path in enumerate(paths):
            self.assertIn(f"plugins.load.{number}: ", lines[number])
            self.assertIn(str(path), lines[number])
        self.assertIn("incomplete", lines[0])
        self.assertRegex(lines[1], r'the id \\?"shell\\?" belongs to')
        self.assertIn("can only run in the node", lines[-1])

    def start_in_process(self, name):
        node = Node(f"plugins: {{load: [{{path: {self.copy('executor_careless')}, isolation: in_process}}]}}\nexecutors: {{bad_{name}: {{}}}}\n")
        self.addCleanup(node.close)
        return node.spawn()

    def test_in_the_node(self):
        """A call that hangs there keeps the node neither from its end nor silent."""
        creates, destroys = self.start_in_process("create_hangs"), self.start_in_process("destroy_hangs")
        wait_for(lambda: "became leader" in destroys.log(), "the node to start")
        self.assertEqual(destroys.stop(), 0)
        self.assertRegex(destroys.log(), "a call into a plugin does not return.*plugin=executor_careless function=destroy")
        self.assertNotEqual(creates.wait_exit(), 0)
        self.assertRegex(creates.log(), 'plugin=executor_careless instance=bad_create_hangs function=create .*consequence="the node ends"')

    def create(self, name):
        """Some of the checks take 5 s."""
        return self.node.post("/api/v1/jobs", {"name": job_of(name), "schedule": "@manually", "executor": f"bad_{name}",
                                               "timeout": "1s" if name in ("never_completes", "wrong_token") else "1m",
                                               "on_node_loss": "fail"})

    def crash_again(self):
        """Chronos repeats a run that was lost, but not for ever."""
        self.node.trigger("crashes-again")
        job = wait_for(lambda: (lambda job: job.get("quarantined") and job)(self.node.get("/api/v1/jobs/crashes-again").json), "the quarantine")
        self.assertFalse(job["enabled"], job)

    def logged(self, name, pattern):
        expected = pattern.format(name=name, job=job_of(name))
        wait_for(lambda: re.search(expected, self.node.log()), f"the line of {name} in the log: {expected}")

    def healths(self):
        return {e["name"]: e for e in self.node.get("/api/v1/executors").json["executors"]}

    def steady_runs(self):
        return [run for run in self.node.executions("steady", trigger="schedule") if run["status"] in ENDED]

    def check_steady(self, hung):
        """A run for each second, also while the run `hung` waited for its executor."""
        runs = self.steady_runs()
        slots = [instant(run["scheduled_time"]) for run in runs]
        self.assertEqual(sorted(slots, reverse=True), [max(slots) - i for i in range(len(slots))])
        self.assertEqual({run["status"] for run in runs}, {"success"})
        self.assertTrue([run for run in runs if instant(hung["scheduled_time"]) + 1 < instant(run["scheduled_time"])
                         and run["completed_at"] < hung["completed_at"]], (hung, runs))

    def test_all_at_once(self):
        names = [*RUNS, *CHECKS, *CREATES]
        path = self.copy("executor_careless")
        self.node.config = (f"plugins: {{load: [{{path: {path}}}]}}\nscheduler: {{grace: 1s}}\nserver: {{shutdown_timeout: 3s}}\n"
                            "executors:\n  shell: {}\n" + "".join(f"  bad_{name}: {{}}\n" for name in names))
        self.node.start()
        wait_for(lambda: all(self.healths()[f"bad_{name}"]["health"] == "ok" for name in (*RUNS, *CHECKS)), "the executors to work")
        self.node.create(name="steady", schedule="@every 1s", command="echo tick", concurrency="allow")
        with ThreadPoolExecutor(len(names)) as pool:
            hung = pool.submit(self.create, "validate_hangs")
            self.logged("validate_hangs", MESSAGE + ".*the check begins to hang")
            answer = self.node.post("/api/v1/jobs?dry_run=true", {"name": "other", "schedule": "@manually", "executor": "bad_good"})
            self.assertEqual(answer.status, 200, answer)
            self.assertNotRegex(self.node.log(), ended("validate").format(name="validate_hangs", job=".*"), "another check has waited for it")
            self.problem(hung.result(), 422, "INVALID", contains=CHECKS["validate_hangs"])
            wait_for(lambda: self.healths()["bad_validate_hangs"]["health"] == "ok", "the executor to work again")
            self.node.create(name="crashes-again", schedule="@manually", executor="bad_abort_thread", on_node_loss="retry")
            for name, answer in zip(RUNS, pool.map(self.create, RUNS)):
                self.assertEqual(answer.status, 201, (name, answer))
            runs = {name: self.node.trigger(job_of(name))["id"] for name in RUNS}
            refused = {name: pool.submit(self.create, name) for name in CHECKS}
            again = pool.submit(self.crash_again)
            for name, reason in CHECKS.items():
                self.problem(refused[name].result(), 422, "INVALID", contains=reason)
                self.logged(name, ended("validate"))
            for name, (status, line) in RUNS.items():
                run = self.node.ended(runs[name])
                self.assertEqual(run["status"], status, (name, run))
                if line:
                    self.logged(name, line)
        for name, reason in CREATES.items():
            self.logged(name, ended("create", '""') + reason)
        again.result()
        healths = self.healths()
        self.assertEqual((healths["bad_good"]["health"], healths["bad_good"]["isolation"]), ("ok", "process"))
        self.assertEqual((healths["shell"]["health"], healths["shell"]["isolation"]), ("ok", "in_process"))
        self.assertEqual(healths["bad_create_error"]["health"], "failed")
        self.assertIn("the queue server is not reachable", healths["bad_create_error"]["error"])
        self.check_steady(self.node.execution(runs["start_hangs"]))

        self.assertEqual(self.node.stop(), 0)
        self.logged("destroy_hangs", ended("destroy", '""') + "did not return within 5 s")
        self.node.start()  # with the same jobs
        before = len(self.steady_runs())
        wait_for(lambda: len(self.steady_runs()) >= before + 2, "the other job to run again")


if __name__ == "__main__":
    unittest.main()
