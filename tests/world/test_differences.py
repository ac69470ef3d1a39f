"""Hosts that differ from the cluster: orders that an agent cannot store, and what hosts still do after a restore."""
import shutil
import unittest
from pathlib import Path

from world import Fleet

from harness import wait_for
from test_problems import MINUTE_S, Case


class Hosts(Case):
    def setUp(self):
        super().setUp()
        self.fleet = self.enterContext(Fleet(self.node))
        self.fleet.add("web-1", "web-2")
        self.notes = self.folder / "notes"
        self.notes.touch()

    def noting(self, name, rest="true", hosts=("web-1",), is_all=False, **fields):
        self.node.create(name=name, command=f"echo {name} $CHRONOS_NODE_ID $CHRONOS_SCHEDULED_TIME >>{self.notes}; {rest}",
                         placement={"hosts": list(hosts), "all": is_all}, **{"schedule": "@manually"} | fields)

    def starts(self):
        return [line.split() for line in self.notes.read_text().splitlines()]

    def snapshot(self):
        file = self.node.work / "snapshot"
        file.write_bytes(Path(self.api("POST", "/cluster/snapshots")["file"]).read_bytes())
        return file

    def restore(self, file):
        self.node.stop()
        self.node.arguments = ["--restore-snapshot", str(file)]
        self.node.start()


class Orders(Hosts):
    def block(self):
        """The agent cannot replace the file of its job."""
        file, = (self.fleet.agents["web-1"].data_dir / "copies").glob("job_*")
        file.unlink()
        (file / "in-the-way").mkdir(parents=True)
        return file

    def disable_while_blocked(self):
        self.noting("job", schedule="*/20 * * * * *", autonomous=True)
        wait_for(self.starts, "a run")
        self.node.clock.step(1)
        file = self.block()
        self.api("PATCH", "/jobs/job", {"enabled": False})
        count = len(self.starts())
        self.node.clock.step(50)
        self.assertEqual(self.problems(), [])
        self.node.clock.step(20)
        self.assertEqual((self.problems("kind", "job_name", "hosts"), len(self.starts())), ([("order", "job", ["web-1"])], count))
        return file

    def test_an_order_is_repeated_and_its_problem_ends(self):
        file = self.disable_while_blocked()
        self.assertIn("web-1: has not confirmed the present version: cannot store the job", self.events()[0]["summary"])
        index = self.node.status()["applied_index"]
        self.node.clock.step(3 * MINUTE_S)
        self.assertEqual(self.node.status()["applied_index"], index)
        shutil.rmtree(file)
        self.node.clock.step(5 * MINUTE_S)
        self.assertEqual((self.problems(), self.told()), ([], ["held", "recovered"]))

    def test_a_dismissed_difference_stays_so_on_a_new_link(self):
        self.disable_while_blocked()
        self.dismiss(self.problems()[0])
        self.node.stop()
        self.node.start()
        self.node.clock.step(3 * MINUTE_S)
        self.assertEqual((self.problems(), self.told()), ([], ["held", "recovered"]))

    def test_a_removed_host_leaves_its_problem(self):
        self.disable_while_blocked()
        self.node.delete("/api/v1/hosts/web-1")
        self.assertEqual(self.problems(), [])


class Restore(Hosts):
    def test_a_command_finishes_and_keeps_its_lock(self):
        self.noting("long", "sleep 120", hosts=("web-1", "web-2"), is_all=True, locks=["db"])
        self.noting("other", locks=["db"])
        file = self.snapshot()
        run = self.trigger("long")
        self.restore(file)
        self.node.clock.step(20)
        other = self.trigger("other")
        self.assertEqual([self.node.execution(one)["status"] for one in (run, other)], ["running", "pending"])
        self.node.clock.step(2 * MINUTE_S)
        self.assertEqual(([self.node.execution(one)["status"] for one in (run, other)], len(self.starts())), (["success"] * 2, 3))

    def test_a_command_counts_for_concurrency(self):
        self.noting("long", "sleep 120", schedule="*/30 * * * * *", concurrency="forbid")
        file = self.snapshot()
        wait_for(self.starts, "a run")
        self.restore(file)
        self.node.clock.step(80)
        self.assertEqual((len(self.starts()), len(self.node.executions("long", status="running"))), (1, 1))

    def test_a_run_of_the_snapshot_gets_its_result(self):
        self.noting("long", "sleep 60")
        run = self.trigger("long")
        self.restore(self.snapshot())
        self.node.clock.step(2 * MINUTE_S)
        self.assertEqual((self.node.execution(run)["status"], self.problems()), ("success", []))

    def test_a_job_that_was_moved_runs_on_one_host(self):
        self.noting("job", schedule="*/5 * * * * *", autonomous=True)
        wait_for(self.starts, "a run")
        file = self.snapshot()
        self.api("PATCH", "/jobs/job", {"placement": {"hosts": ["web-2"]}})
        wait_for(lambda: self.starts()[-1][1] == "web-2", "the move")
        self.restore(file)
        self.node.clock.step(3 * MINUTE_S)
        times = [time for _, _, time in self.starts()]
        self.assertEqual((len(times), self.starts()[-1][1], self.health("job")), (len(set(times)), "web-2", "held"))


if __name__ == "__main__":
    unittest.main()
