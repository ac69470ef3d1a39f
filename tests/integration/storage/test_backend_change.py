# ctest: tier=ci once timeout=600
"""A node converts its data at the start if `storage.backend` has changed."""
import itertools
import os
import re
import shlex
import shutil
import signal
import subprocess
import unittest

from support.harness import BUILD, TestCase, instant, wait_for
from support.members import QuickCluster
from support.cases.service import Manager
from support.cases.store_convert import StoreCase, store

FILES = {"lmdb": "data.mdb", "sqlite": "store.db"}
CONVERTED = "converted the data to another backend"


class ChangeCase(StoreCase):
    def setUp(self):
        super().setUp()
        self.data = self.node.data_dir

    def fill_and_stop(self):
        self.fill()
        self.before = self.seen()
        self.assertEqual(self.node.stop(), 0)

    def start_and_compare(self, backend):
        self.node.start()
        self.assertEqual(self.seen(), self.before)
        self.assertIn(f"backend={backend}", self.node.log())
        self.assertTrue((self.data / "local" / FILES[backend]).exists())
        self.assertEqual(self.node.stop(), 0)

    def validate(self):
        (self.node.work / "check.yaml").write_text(self.node.config or "")
        return subprocess.run([self.node.program, "config", "validate", "-f", self.node.work / "check.yaml"],
                              env=self.node.full_environment(), capture_output=True, text=True, timeout=60)

    def names(self):
        return sorted(str(path.relative_to(self.data)) for path in self.data.rglob("*"))


class ChangeTest(ChangeCase):
    def test_there_and_back_as_the_log_says(self):
        self.fill_and_stop()
        self.assertNotIn("convert", self.validate().stderr)
        self.use("sqlite")
        names, check = self.names(), self.validate()
        self.assertEqual((check.returncode, self.names()), (0, names), check)
        self.assertIn(f"the next start converts {self.data} from lmdb to sqlite", check.stderr)

        self.start_and_compare("sqlite")
        self.assertTrue((self.data / "local.old" / "data.mdb").exists() and (self.data / "state-1.old" / "data.mdb").exists())
        self.use(re.search(r"to go back, set storage.backend: (\w+) and restart", self.node.log())[1])
        self.start_and_compare("lmdb")

        self.start_and_compare("lmdb")
        self.assertNotIn(CONVERTED, self.node.log())
        subprocess.run(re.search(r'delete it: (rm -r [^"]*)', self.node.log())[1], shell=True, check=True)
        self.assertEqual(list(self.data.glob("*.old")), [])
        self.start_and_compare("lmdb")
        self.assertNotIn("delete it", self.node.log())

    def test_a_default_converts_nothing(self):
        self.use("sqlite")
        self.fill_and_stop()
        environment = self.node.full_environment()
        del environment["CHRONOS_STORAGE_BACKEND"]
        self.node.full_environment = lambda: environment
        self.assertIn("storage: sqlite;", self.validate().stderr)
        self.start_and_compare("sqlite")
        self.assertEqual(list(self.data.glob("*.old")), [])

    def assert_refused(self, words):
        """The start fails, changes nothing, and names the way back."""
        names = self.names()
        self.assertEqual(self.node.spawn().wait_exit(), 78)
        self.assertRegex(self.node.log(), words)
        self.assertEqual(self.names(), names)
        self.use(re.search(r"to start with it, set storage.backend: (\w+)", self.node.log())[1])

    def test_short_of_space(self):
        self.fill_and_stop()
        self.use("sqlite")
        self.node.environment["CHRONOS_STORAGE_MIN_FREE"] = f"{(shutil.disk_usage(self.data).total >> 20) + 1}MiB"
        words = r"need about \d+ MiB, but only \d+ MiB are free"
        check = self.validate()
        self.assertEqual((check.returncode, check.stdout), (78, ""))
        self.assertRegex(check.stderr, words)
        self.assert_refused(words)
        del self.node.environment["CHRONOS_STORAGE_MIN_FREE"]
        self.start_and_compare("lmdb")

    def test_a_backend_that_loses_rows(self):
        self.fill_and_stop()
        self.node.config = f"plugins: {{load: [{{path: {BUILD}/tests/abi/plugins/storage_memory.so}}]}}\n"
        self.use("memory")
        self.assert_refused("differs in the copy")
        self.start_and_compare("lmdb")

    def test_the_old_backend_needs_its_plugin_and_options(self):
        self.fill_and_stop()
        self.use("sqlite")
        self.node.config = "storage: {lmdb: {map_size: banana}}\n"
        self.assertRegex(self.validate().stderr, "also needs the old backend: .*storage.lmdb.map_size")

    def test_after_a_power_cut(self):
        """The files of the state cannot be trusted, so the node rebuilds it in the new backend."""
        self.fill()
        self.before = self.seen()
        self.node.crash()
        mark = self.data / "state-in-use"
        mark.write_text(re.sub("boot .*", "boot another", mark.read_text()))
        self.use("sqlite")
        self.start_and_compare("sqlite")
        self.assertIn("rebuil", self.node.log())
        self.assertTrue((self.data / "state-1.old" / "data.mdb").exists())

    def test_systemd_waits(self):
        """WATCHDOG=1 would start the watchdog before anything feeds it."""
        self.fill_and_stop()
        manager = Manager()
        self.addCleanup(manager.close)
        self.use("sqlite")
        self.node.environment |= manager.environment()
        self.node.spawn()
        manager.next("READY")
        self.assertEqual(manager.told[:-1], [{"STATUS": "converts its data to sqlite: 0 %", "EXTEND_TIMEOUT_USEC": "600000000"}])

    @unittest.skipUnless(os.geteuid() == 0, "changes the owner of a directory")
    def test_the_command_for_the_owner_is_complete(self):
        self.node.config = f"storage: {{log_dir: {self.node.work / 'log'}}}\n"
        self.fill_and_stop()
        shutil.chown(self.data, "nobody")
        said = store(self.node, "convert", "--to", "sqlite", self.data, "-f", self.node.work / "chronos.yaml").stderr
        shutil.chown(self.data, "root")
        self.done(*shlex.split(said.partition("runuser -u nobody -- chronos store ")[2]))
        self.use("sqlite")
        self.start_and_compare("sqlite")
        self.assertNotIn(CONVERTED, self.node.log())


class KillTest(ChangeCase):
    def copy(self, source, target):
        for name in ("data", "log"):
            shutil.rmtree(target / name, ignore_errors=True)
            shutil.copytree(source / name, target / name, ignore=shutil.ignore_patterns("reserve", "runs", "*.sock"))

    def kill_at(self, step):
        """Returns whether the conversion had ended before that step."""
        armed = self.node.work / "kill-at"
        armed.write_text(str(step))
        usual = self.node.environment
        self.node.environment = {**usual, "LD_PRELOAD": str(BUILD / "tests" / "kill_at_step.so"), "KILL_AT": str(armed), "KILL_AT_ANY_CALL": "1"}
        self.assertEqual(self.node.spawn().wait_exit(), -9, self.node.log())
        self.node.environment = usual
        return CONVERTED in self.node.log()

    def test_killed_at_each_step(self):
        """After the kill, the administrator either tries again or goes back. An earlier conversion has left its old copy."""
        work = self.node.work
        self.node.config = f"storage: {{log_dir: {work / 'log'}}}\n"
        self.node.environment["CHRONOS_STORAGE_MIN_FREE"] = "1MiB"
        self.use("sqlite")
        self.fill_and_stop()
        self.use("lmdb")
        self.start_and_compare("lmdb")
        self.copy(work, work / "whole")

        markers, tried = set(), set()
        for step in itertools.count(1):
            self.copy(work / "whole", work)
            self.use("sqlite")
            if self.kill_at(step):
                break
            marked = tuple("sqlite" in (work / name / "chronos-data").read_text() for name in ("log", "data"))
            markers.add(marked)
            left = (marked, *self.names())
            if left in tried:  # most steps write inside a copy
                continue
            tried.add(left)
            self.copy(work, work / "killed")
            for backend in ("sqlite", "lmdb"):
                with self.subTest(step=step, backend=backend):
                    self.copy(work / "killed", work)
                    self.use(backend)
                    self.start_and_compare(backend)
                    self.assertNotIn("rebuil", self.node.log())
                    self.assertEqual(list(self.data.glob(f"*.{backend}")), [])
        self.assertEqual(markers, {(False, False), (True, False), (True, True)})


class ClusterTest(TestCase):
    def test_three_nodes_in_turn_while_jobs_run(self):
        """Each due time runs once, and a command on the node lives through its restart."""
        cluster = QuickCluster(3)
        for node in cluster.nodes:
            node.environment |= {"CHRONOS_STORAGE_BACKEND": "lmdb", "SERVICE_RESTART_SIGNAL": "SIGINT"}
        with cluster:
            first = cluster.nodes[0]
            ticks, began, gate = (first.work / name for name in ("ticks", "began", "gate"))
            ticks.touch()
            began.touch()
            first.create(name="tick", schedule="* * * * * *", command=f"echo $CHRONOS_SCHEDULED_TIME >>{ticks}", concurrency="allow",
                         missed_run_policy="execute_all", failover_after="0s")
            first.create(name="long", schedule="@manually", placement="all",
                         command=f"echo began >>{began}; until [ -e {gate} ]; do sleep 0.1; done; echo ended")
            first.trigger("long")
            wait_for(lambda: len(began.read_text().split()) == 3, "a command on each node")

            def await_tick():
                count = len(ticks.read_text().split())
                wait_for(lambda: len(ticks.read_text().split()) > count, "a run")

            for node in cluster.nodes:
                await_tick()
                node.process.send_signal(signal.SIGINT)
                self.assertEqual(node.wait_exit(), 0)
                node.environment["CHRONOS_STORAGE_BACKEND"] = "sqlite"
                node.start()
                self.assertIn(CONVERTED, node.log())
                cluster.settle()
            await_tick()

            gate.touch()
            self.assertEqual(first.post("/api/v1/jobs/tick/disable").status, 200)
            wait_for(lambda: {run["status"] for run in first.executions()} == {"success"}, "all runs to succeed")
            self.assertEqual((len(first.executions("long")), len(began.read_text().split())), (3, 3))
            seconds = sorted(instant(text) for text in ticks.read_text().split())
            self.assertEqual([after - before for before, after in zip(seconds, seconds[1:])], [1] * (len(seconds) - 1))


if __name__ == "__main__":
    unittest.main()
