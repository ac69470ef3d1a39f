# ctest: tier=ci
"""The space that a node reserves for a full disk."""
import random
import shutil
import time
import unittest

from support.clock import Clock
from support.harness import instant, wait_for
from support.members import QUIET
from support.cases.disk_full import JOBS, RUNS, DiskCase


class ReserveTest(DiskCase):
    """With no free byte, a node starts, and frees space by itself."""

    RESERVE = 2 << 20  # a quarter of storage.min_free

    def has_reserve(self, directory, size=RESERVE):
        path = directory / "reserve"
        wait_for(lambda: path.exists() and path.stat().st_blocks * 512 == size, f"a reserve of {size} bytes")

    def to_zero(self, node):
        ballast = self.fill(node, 0)
        self.assertEqual(self.free(node), 0)
        return ballast

    def test_a_start_after_a_stop_a_kill_and_a_power_cut(self):
        node = self.small_disk("48m").start()
        for i in range(50):
            node.create(name=f"job-{i}", **QUIET)

        def power_cut():
            node.kill9()
            mark = node.data_dir / "state-in-use"
            mark.write_text(mark.read_text().replace("boot ", "boot another"))
        for down in (node.stop, node.kill9, power_cut):
            self.has_reserve(node.data_dir)
            down()
            ballast = self.to_zero(node)
            node.start()
            self.assertEqual("rebuilding the state" in node.log(), down is power_cut)
            self.assertEqual(len(node.get(f"{JOBS}?limit=100&consistent=true").json["jobs"]), 50)
            ballast.unlink()
        self.disk_state(node, 0)
        node.create(name="after", **QUIET)

    def test_another_program_takes_what_the_node_gives_up(self):
        node = self.small_disk("48m").start()
        node.create(name="kept", **QUIET)
        self.has_reserve(node.data_dir)
        self.fill(node, 64 << 10)
        self.has_reserve(node.data_dir, self.RESERVE // 8)
        self.to_zero(node)
        node.stop()
        self.to_zero(node)
        node.start()
        self.assertEqual(node.get(f"{JOBS}/kept").status, 200)

    def test_a_log_dir_has_its_own(self):
        node = self.small_disk("48m")
        node.environment["CHRONOS_STORAGE_LOG_DIR"] = str(node.work / "log-disk")
        node.start()
        self.has_reserve(node.work / "log-disk")

    def test_the_log_and_old_snapshots_go(self):
        node = self.small_disk("64m").start()
        node.create(name="tick", schedule="* * * * * *", command="true")
        for i in range(300):  # much log, and little state
            node.create(name="large", schedule="@manually", command="true " + random.Random(i).randbytes(24000).hex())
            node.delete(f"{JOBS}/large")
            if i < 3:
                node.post("/api/v1/cluster/snapshots")
        node.stop()
        self.to_zero(node)
        node.start()
        wait_for(lambda: self.free(node) > 8 << 20, "the node to cut its log")
        self.disk_state(node, 0)
        after = time.time()
        wait_for(lambda: any(instant(r["scheduled_time"]) > after for r in node.executions("tick", status="success")), "a run")
        self.assertLessEqual(len(list((node.data_dir / "snapshots").iterdir())), 2)
        node.kill9()
        shutil.rmtree(node.data_dir / "state-1")  # snapshot and log still give the state
        node.start()
        self.assertEqual([job["name"] for job in node.get(JOBS).json["jobs"]], ["tick"])

    def test_a_lower_retention_frees_the_space_of_output(self):
        clock = self.enterContext(Clock())
        node = self.small_disk("96m", config="storage: {executions_per_job: 2000}\noutput: {replicated_bytes: 1KiB}\n", clock=clock).start()
        size = 16000  # so short that the store has it; a file would give way by itself
        node.create(name="loud", schedule="@manually", concurrency="allow", command=f"head -c {size} /dev/zero | tr '\\0' x")
        runs = [node.trigger("loud") for _ in range(900)]
        wait_for(lambda: node.metric("chronos_open_runs") == 0, "the runs to end")
        runs.append(node.ended(node.trigger("loud")["id"]))
        node.stop()
        self.to_zero(node)
        node.start()
        self.assertIn("cannot compact a store", node.log())
        self.assertEqual(len(node.get(f"{RUNS}/{runs[0]['id']}/output").body), size)
        self.problem(node.post(f"{JOBS}/loud/trigger"), 503, "DISK_FULL")
        node.stop()
        clock.step(61)  # the shortest retention is a minute
        node.environment["CHRONOS_OUTPUT_RETENTION"] = "1m"
        node.start()
        self.disk_state(node, 0)
        self.assertEqual(len(node.get(f"{RUNS}/{runs[-1]['id']}/output").body), size, "the newest success stays")
        self.assertEqual(node.ended(node.trigger("loud")["id"])["status"], "success")
        self.unharmed(node)

    def test_retention_works_on_a_critical_disk(self):
        node = self.small_disk("48m", config="storage: {executions_per_job: 1}\n").start()
        gate = node.work / "gate"
        node.create(name="long", schedule="@manually", concurrency="allow", command=f"until [ -e {gate} ]; do sleep 0.05; done")
        for _ in range(3):
            node.trigger("long")
        wait_for(lambda: len(node.executions("long", status="running")) == 3, "the runs")
        self.fill(node, 3 << 19)
        self.disk_state(node, 2)
        gate.touch()
        wait_for(lambda: len(node.executions("long")) == 1, "retention")
        self.assertEqual(node.metric("chronos_disk_state"), 2)

    def test_the_state_shrinks(self):
        node = self.small_disk("96m").start()
        for i in range(200):
            node.create(name=f"large-{i}", schedule="@manually", command="true " + "x" * 48000)
        for i in range(1, 200):
            node.delete(f"{JOBS}/large-{i}")
        node.stop()
        self.to_zero(node)
        node.start()
        self.assertLess(sum(path.stat().st_size for path in (node.data_dir / "state-1").iterdir()), 2 << 20)
        self.assertEqual(node.get(f"{JOBS}/large-0").status, 200)
        self.unharmed(node)


if __name__ == "__main__":
    unittest.main()
