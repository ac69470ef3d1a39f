# ctest: tier=ci timeout=300
"""A command runs once, to its end, although its daemon is killed or restarted."""
import signal
import time
import unittest

from support.clock import Clock
from support.counting import ENVIRONMENT, MASK, Counting, files_with_secret, is_whole
from support.harness import Node, TestCase, wait_for

RUNS = "/api/v1/executions"


class SurvivalCase(TestCase):
    is_stepped = False

    def setUp(self):
        clock = self.enterContext(Clock()) if self.is_stepped else None
        self.node = Node("scheduler: {grace: 1s}\n", environment={**ENVIRONMENT, "SERVICE_RESTART_SIGNAL": "SIGINT"}, clock=clock)
        self.addCleanup(self.node.close)
        self.node.start()
        self.command = Counting(self)

    def begin(self, **fields):
        self.node.create(**self.command.job(**fields))
        run = self.node.trigger("count")["id"]
        self.command.goes_on()
        wait_for(lambda: self.node.execution(run)["status"] == "running", "the start to be known")
        return run

    def output(self, run, query=""):
        return self.node.get(f"{RUNS}/{run}/output{query}").body.decode()

    def check_once(self, run, status="success"):
        done = self.node.ended(run)
        self.assertEqual((done["status"], len(done["attempts"]), len(self.command.starts())), (status, 1, 1), done)
        self.assertEqual(files_with_secret(self.node.work), [])
        return done

    def check_whole(self, run, status="success"):
        done = self.check_once(run, status)
        self.assertTrue(is_whole(self.output(run)), self.output(run))
        return done


class Timeout(SurvivalCase):
    is_stepped = True

    def test_the_timeout_needs_no_daemon(self):
        run = self.begin(timeout="20m", retry_policy={"max_attempts": 1})
        self.node.kill9()
        self.command.goes_on()
        self.node.clock.step(20 * 60)
        wait_for(lambda: not self.command.is_alive(), "the timeout")
        self.node.start()
        self.check_once(run, "timeout")


class Survival(SurvivalCase):
    def test_kills_and_restarts(self):
        run = self.begin()
        for number in (signal.SIGKILL, signal.SIGINT, signal.SIGKILL):
            self.node.process.send_signal(number)
            self.assertEqual(self.node.wait_exit(), 0 if number == signal.SIGINT else -number)
            self.command.goes_on()
            self.assertEqual(files_with_secret(self.node.work), [])
            self.node.start()
            line = f"line {len(self.command.read('lines')) + 1} {MASK}"
            wait_for(lambda line=line: line in self.output(run), "new live output")
        self.command.end()
        self.check_whole(run)
        wait_for(lambda: len(self.node.supervisors()) == 1, "the first supervisor to end")
        wait_for(lambda: sorted(path.suffix for path in (self.node.data_dir / "runs").iterdir()) == [".guard", ".lock"], "the run's files to be removed")

    def test_a_result_while_the_daemon_is_away(self):
        run = self.begin(retry_policy={"max_attempts": 1})
        self.node.kill9()
        self.command.end(7)
        wait_for(lambda: not self.command.is_alive(), "the command to end")
        self.node.start()
        self.assertEqual(self.check_whole(run, "failed")["exit_code"], 7)

    def test_a_result_outlives_the_supervisor(self):
        run = self.begin()
        self.node.kill9()
        self.command.end()
        wait_for(lambda: not self.node.supervisors(), "the supervisor to end")
        self.node.start()
        self.check_whole(run)

    def test_a_survivor_is_cancelled(self):
        run = self.begin()
        self.node.kill9()
        self.node.start()
        self.assertEqual(self.node.post(f"{RUNS}/{run}/cancel").status, 202)
        self.check_once(run, "cancelled")
        self.assertFalse(self.command.is_alive())

    def test_a_survivor_keeps_its_lock_and_its_turn(self):
        run = self.begin(locks=["disk"], concurrency="forbid")
        self.node.create(name="rival", schedule="@manually", locks=["disk"], command=f"flock -n {self.command.folder}/alive true")
        self.node.kill9()
        self.node.start()
        rival = self.node.trigger("rival")["id"]
        self.assertEqual(self.node.patch("/api/v1/jobs/count", {"schedule": "@every 1s"}).status, 200)
        wait_for(lambda: self.node.executions("count", status="skipped"), "a due time to be skipped")
        self.node.end_schedule("count")
        self.assertEqual(self.node.execution(rival)["status"], "pending")
        self.command.end()
        self.check_whole(run)
        self.assertEqual(self.node.ended(rival)["status"], "success")

    def test_a_survivor_of_a_deleted_job_ends(self):
        self.begin()
        self.node.kill9()
        self.node.start()
        self.assertLess(self.node.delete("/api/v1/jobs/count?cancel=true").status, 300)
        wait_for(lambda: not self.command.is_alive(), "the command to end")

    def test_a_stop_ends_survivors(self):
        self.node.config += "server: {shutdown_timeout: 1s}\n"
        self.begin()
        self.node.kill9()
        self.node.start()
        self.assertEqual(self.node.stop(), 0)
        self.assertFalse(self.command.is_alive())
        wait_for(lambda: not self.node.supervisors(), "the supervisors to end")

    def test_a_lost_run_shows_how_far_it_got(self):
        run = self.begin()
        wait_for(lambda: any(b"line 3 " in path.read_bytes() for path in self.node.data_dir.glob("runs/*.output")), "output on the disk")
        wait_for(lambda: any(self.node.data_dir.glob("runs/*.state")), "the file that names the attempt of that output")
        self.node.crash()
        self.node.start()
        self.assertIn(f"line 3 {MASK}\n", self.check_once(run, "lost")["output"])
        self.assertIn(f"line 3 {MASK}\n", self.output(run))

    def test_the_supervisor_dies(self):
        run = self.begin(retry_policy={"max_attempts": 2})
        self.node.kill_supervisors()
        wait_for(lambda: len(self.command.starts()) == 2, "a second attempt")
        self.command.end()
        self.assertEqual([attempt["outcome"] for attempt in self.node.ended(run)["attempts"]], ["lost", "success"])
        self.assertFalse(self.command.has_overlapped())

    def test_a_restore_ends_survivors(self):
        backup = self.node.work / "backup"
        taken = self.node.post("/api/v1/cluster/snapshot")
        backup.write_bytes(self.node.get(f"/api/v1/cluster/snapshots/{taken.json['id']}").body)
        self.begin()
        self.node.kill9()
        self.node.arguments = ["--restore-snapshot", str(backup)]
        self.node.start()
        wait_for(lambda: not self.command.is_alive(), "the command to end")

    def test_a_command_that_kills_its_daemon(self):
        self.node.create(name="self", schedule="@manually", command=f"kill -9 {self.node.process.pid}; echo $CHRONOS_ATTEMPT")
        with self.assertRaises(OSError):
            self.node.trigger("self")
            while self.node.get("/live"):
                time.sleep(0.01)
        self.node.wait_exit()
        self.node.start()
        run, = self.node.executions("self")
        self.assertEqual(self.node.ended(run["id"])["output"], "1\n")


if __name__ == "__main__":
    unittest.main()
