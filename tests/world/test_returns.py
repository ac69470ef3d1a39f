# ctest: tier=main
"""A machine comes back: runs that a crash has caught, the end of the boot, and jobs that have changed meanwhile."""
import shutil
import unittest

from support.world import START, Fleet, Node, listens

from support.harness import wait_for
from support.world_cases.moves import EACH_10_S, MovesCase

AT_SECOND_20 = "20 35 0 * * *"


class CrashTest(MovesCase):
    def restart(self):
        self.node.stop()
        self.node.start()

    def crash_before_the_due_time(self):
        """After its restarts the node knows neither that the link has ended, nor what it has sent."""
        self.step_to(10)
        self.node.stop()
        self.fleet.agents["db-1"].stop()
        self.node.start()
        self.step_to(21)
        self.restart()
        self.fleet.await_status("db-1", "lost")
        self.step(5)

    def results(self, job):
        return [(run["status"], run["reason"]) for run in self.node.executions(job)]

    def test_a_run_that_never_began_starts_at_the_return(self):
        self.job("dump", schedule=AT_SECOND_20, timeout="10s")
        self.job("upload", "db-2", schedule=None, depends_on=["dump"])
        self.job("each", "db-*", all=True, schedule=AT_SECOND_20)
        self.job("locked", schedule=AT_SECOND_20, locks=["db"])
        self.crash_before_the_due_time()
        self.step(240)
        self.assertEqual(self.results("dump"), [("pending", "host_absent")])

        mark = self.fleet.agents["db-1"].data_dir / "journal.mark"
        mark.write_bytes(mark.read_bytes()[:8] + bytes(16))  # the power cut has lost its last write
        self.fleet.agents["db-1"].boot()
        self.step(10)
        self.assertEqual([self.times(job) for job in ("dump", "upload", "each", "locked")], [[20], [20], [20] * 3, [20]])
        self.assertEqual(self.problems(), [])

    def test_a_restored_journal_proves_nothing(self):
        self.job("dump", schedule=AT_SECOND_20)
        self.crash_before_the_due_time()
        journal = self.fleet.agents["db-1"].data_dir / "journal"
        shutil.copy2(shutil.copy2(journal, self.fleet.folder), journal)
        self.fleet.agents["db-1"].boot()
        self.step(10)
        self.assertEqual((self.times("dump"), self.results("dump"), len(self.problems())), ([], [("lost", "host_lost")], 1))

    def test_the_wait_ends(self):
        for name in ("moved", "given-up", "cancelled", "deleted"):
            self.job(name, schedule=AT_SECOND_20)
        self.job("brief", schedule=AT_SECOND_20, rollout={"wait_for_absent": "2m"})
        self.job("again", schedule="20 35,37 0 * * *")
        self.crash_before_the_due_time()
        runs = {run["job_name"]: run["id"] for run in self.node.executions()}
        self.api("PATCH", "/jobs/moved", {"placement": {"hosts": ["db-2"]}})
        self.api("POST", f"/runs/{runs['given-up']}/hosts/db-1/give-up")
        self.api("POST", f"/executions/{runs['cancelled']}/cancel")
        self.assertLess(self.node.delete("/api/v1/jobs/deleted").status, 300)
        self.step_to(150)
        self.assertEqual([name for name, run in runs.items() if not self.node.execution(run)["completed_at"]], [])

        self.fleet.agents["db-1"].boot()
        self.step(10)
        self.assertEqual({name: self.times(name) for name in runs if self.times(name)}, {"again": [140]})
        problem, = (one for one in self.api("GET", "/problems")["problems"] if one["job_name"] == "brief")
        self.assertEqual(self.results("brief"), [("skipped", "host_absent")])
        self.assertIn("the run never began", problem["cause"])


class BootTest(MovesCase):
    def setUp(self):
        self.node = Node(listens(), now=START + 1)
        self.mark = self.node.work / "booting"
        self.node.environment["SERVICE_BOOT_MARK"] = str(self.mark)
        self.enterContext(self.node)
        self.fleet = self.enterContext(Fleet(self.node))
        self.fleet.add("db-1")
        self.notes, self.step = self.fleet.folder / "notes", self.node.clock.step
        self.notes.touch()

    def reboot_over_the_due_time(self):
        kinds = {"node": {"placement": "any"}, "host": {}, "pool": {"host": "db-*"}, "each": {"all": True}, "autonomous": {"autonomous": True},
                 "locked": {"placement": "any", "locks": ["db"]}, "locked-too": {"placement": "any", "locks": ["db"]}}
        for name, fields in kinds.items():
            self.job(name, schedule=AT_SECOND_20, missed_run_policy="execute_all", catchup_window="90s", **fields)
        self.job("paused", schedule=AT_SECOND_20, placement="any")
        self.step(2)
        self.stop("db-1")
        self.node.stop()
        self.step_to(85)
        self.mark.touch()
        self.node.start()
        self.fleet.agents["db-1"].boot()
        self.step(60)
        self.assertEqual(self.notes.read_text(), "")
        return kinds

    def test_late_runs_wait_and_others_do_not(self):
        late = self.reboot_over_the_due_time()
        self.assertEqual([self.node.executions(name)[0]["reason"] for name in ("node", "host")], ["booting"] * 2)
        for name, fields in (("now", {}), ("now-here", {"placement": "any"})):
            self.job(name, **fields)
            self.node.trigger(name)
            self.step(1)
            self.assertEqual(len(self.times(name)), 1)
        self.api("POST", "/pauses", {"jobs": ["paused"]})
        self.step(1)

        self.mark.unlink()
        self.step(2)
        self.assertEqual({name: self.times(name) for name in late}, dict.fromkeys(late, [20]))
        self.assertEqual((self.times("paused"), self.problems()), ([], []))

    def test_a_boot_that_hangs_delays_them_by_two_minutes(self):
        late = self.reboot_over_the_due_time()
        self.step(65)
        self.assertEqual({name: self.times(name) for name in late}, dict.fromkeys(late, [20]))


class ChangedJobTest(MovesCase):
    def test_a_deletion_ends_the_wait_for_a_retry(self):
        retries = {"max_attempts": 3, "initial_interval": "1m"}
        self.job("one", rest="false", schedule=AT_SECOND_20, autonomous=True, retry_policy=retries)
        self.job("many", "db-*", "false", all=True, schedule=EACH_10_S, autonomous=True, retry_policy=retries, concurrency="allow")
        self.step_to(35)
        runs = [run["id"] for run in self.node.executions()]
        for name in ("one", "many"):
            self.assertLess(self.node.delete(f"/api/v1/jobs/{name}").status, 300)
        self.step(5)
        self.assertEqual([self.node.execution(run)["status"] for run in runs], ["failed"] * 4)
        self.assertEqual(self.api("GET", "/hosts/db-1")["running"], 0)

    def test_the_due_times_of_a_host_that_never_got_the_job_run(self):
        for name in ("own", "assigned"):
            self.job(name, schedule="*/5 * * * * *", autonomous=True, missed_run_policy="execute_all")
        self.step_to(11)
        self.stop("db-2")
        for host in ("db-2", "db-1"):
            self.api("PATCH", "/jobs/own", {"placement": {"hosts": [host]}})
            self.api("PATCH", "/jobs/assigned", {"placement": {"hosts": [host]}, "autonomous": host == "db-2"})
            self.step(17)
        self.fleet.agents["db-2"].start()
        self.step_to(72)
        self.assertEqual([self.times("own", "db-1"), self.times("assigned", "db-1")], [list(range(5, 72, 5))] * 2)

    def test_hosts_do_the_work_of_replaced_runs_one_by_one(self):
        self.job("job", "db-*", f"test -e {self.fleet.folder}/$CHRONOS_NODE_ID || sleep 600", all=True, concurrency="replace")
        for _ in range(3):
            self.node.trigger("job")
            self.step(10)
        (self.fleet.folder / "db-1").touch()
        self.node.trigger("job")
        wait_for(self.problems, "the problem of the replaced runs")

        for host in ("db-2", "db-3"):
            self.step(10)
            self.assertIn("did not finish", str(self.api("GET", "/problems")))
            (self.fleet.folder / host).touch()
            self.node.trigger("job", hosts=[host])
        self.step(10)
        self.assertEqual(self.problems(), [])


if __name__ == "__main__":
    unittest.main()
