# ctest: tier=main
# ctest: tier=long part=faults full -- -k Growth
"""A node notices that its data directory has vanished, and keeps nothing of a deleted run in it."""
import contextlib
import os
import re
import shlex
import shutil
import sqlite3
import unittest

from support.world import CtlCase, Node

from support.ctl import RUN_FAILED
from support.harness import Receiver, TestCase, wait_for
from support.held_syncs import alerts

TITLE = "node node-1 has lost its data directory"
MIB = 1 << 20
LOG_MIB_MAX = 400  # docs/operation/storage.md states it
MARKS = b"\xff" * 4


class Vanished(CtlCase):
    def setUp(self):
        super().setUp()
        self.receiver = self.enterContext(Receiver())
        self.node.put("/api/v1/notifiers/ops", {"webhook": {"url": self.receiver.url}, "group_wait": "0s"})
        self.node.create(name="report", schedule="@daily", command="true")

    def is_noticed(self):
        self.node.clock.step(20)
        cause = alerts(self.receiver)[TITLE]
        self.assertIn(str(self.node.data_dir), cause)
        self.assertIn("has vanished", self.out("status", "--check", code=RUN_FAILED))
        self.assertEqual((self.node.get("/ready").status, self.node.get("/health").json["status"]), (200, "unhealthy"))
        return cause

    def test_an_idle_node_raises_no_alarm(self):
        self.node.clock.step(600)
        self.ctl("status", "--check")
        self.assertEqual((self.receiver.received, self.node.get("/ready").status), ([], 200))

    def test_deleted(self):
        shutil.rmtree(self.node.data_dir)
        *advice, file = shlex.split(re.search("`chronosctl (.*)`", self.is_noticed())[1])
        self.ctl(*advice, self.node.work / file)
        self.assertIn("name: report", (self.node.work / file).read_text())

        self.assertIn("has vanished; save the jobs", self.node.post("/api/v1/cluster/snapshots").json["detail"])

        # The troubleshooting page saves the history, too.
        (self.node.data_dir / "snapshots").mkdir(parents=True)
        self.assertEqual(self.out("cluster", "restore", "--check", self.node.post("/api/v1/cluster/snapshots").json["file"], "-o", "name"), "report\n")
        self.is_noticed()

    def test_emptied(self):
        for path in self.node.data_dir.rglob("*"):
            if path.is_file():
                path.unlink()
        self.is_noticed()

    def test_replaced_by_a_copy_and_put_back(self):
        moved = self.node.data_dir.rename(self.node.work / "moved")
        shutil.copytree(moved, self.node.data_dir, ignore=shutil.ignore_patterns("*.sock", "reserve"))
        self.is_noticed()

        shutil.rmtree(self.node.data_dir)
        moved.rename(self.node.data_dir)
        self.node.clock.step(20)
        self.assertEqual(list(alerts(self.receiver, "recovered")), [TITLE])
        self.ctl("status", "--check")


class Journal(TestCase):
    def test_output_survives_crashes_before_its_commit(self):
        node = self.enterContext(Node())
        node.create(name="count", schedule="@manually", command="seq 2000")
        runs = []
        for _ in range(2):
            runs.append(node.ended(node.trigger("count")["id"])["id"])
            node.clock.step(1)
            self.assertTrue((node.data_dir / "output" / "journal").exists())
            node.kill9()
            node.start()
        text = "".join(f"{number}\n" for number in range(1, 2001)).encode()
        self.assertEqual([node.get(f"/api/v1/executions/{run}/output").body for run in runs], [text, text])


class DeletedRuns(TestCase):
    """SQLite lets the test see the rows. Growth measures the files of the default backend."""

    def setUp(self):
        self.node = self.enterContext(Node(environment={"CHRONOS_STORAGE_BACKEND": "sqlite", "CHRONOS_STORAGE_EXECUTIONS_PER_JOB": "10"}))

    def store(self):
        return contextlib.closing(sqlite3.connect(self.node.data_dir / "local" / "store.db"))

    def keys(self):
        with self.store() as store:
            return [key for key, in store.execute("SELECT k FROM output ORDER BY k")]

    def run_often(self, name, count, command="echo short"):
        self.node.create(name=name, schedule="@manually", command=command)
        for _ in range(count):
            self.node.ended(self.node.trigger(name)["id"])

    def test_the_rows_go_with_their_runs(self):
        self.run_often("short", 30)
        self.run_often("long", 1, "seq 30000")
        self.node.clock.step(1)
        before = self.keys()
        self.assertEqual(len(before), 31)

        wait_for(lambda: len(self.node.executions("short")) == 10, "retention")
        self.node.clock.step(130)
        self.assertEqual(self.keys(), before[-11:])

    def test_rows_of_older_versions(self):
        """Version 0.8.0 has left marks. The text of a host's run from version 0.5.0 has an id that is no run's."""
        self.run_often("kept", 1)
        self.node.stop()
        (kept,) = self.keys()
        earlier = (int.from_bytes(kept[:6], "big") - 3600 * 1000).to_bytes(6, "big")
        attempts = [earlier + number.to_bytes(10, "big") + (1).to_bytes(4, "big") for number in range(1000)]
        text = [attempts[500], attempts[500] + bytes(4), attempts[500] + MARKS]
        with self.store() as store, store:
            store.executemany("INSERT INTO output VALUES(?, x'01')", [(key,) for key in {*(one + MARKS for one in attempts), *text}])

        self.node.start()
        self.node.clock.step(5)
        self.assertEqual(self.keys(), [*text, kept])


class TimesOfShortOutput(TestCase):
    """The run's record has the text. The times of its lines wait in memory for the node's next sync."""

    def setUp(self):
        self.node = self.enterContext(Node())
        self.node.create(name="short", schedule="@manually", command="echo short")
        self.run_id = self.node.ended(self.node.trigger("short")["id"])["id"]
        self.shown = self.lines()
        self.assertIsNotNone(self.shown[0]["at"])

    def lines(self):
        return self.node.get(f"/api/v1/executions/{self.run_id}/output?format=lines").json["lines"]

    def test_a_stop_keeps_them(self):
        self.node.stop()
        self.node.start()
        self.assertEqual(self.lines(), self.shown)

    def test_a_crash_after_30_seconds_keeps_them(self):
        self.node.clock.step(30.001)  # a step ends before the timers of its last instant run
        self.node.kill9()
        self.node.start()
        self.assertEqual(self.lines(), self.shown)

    def test_an_earlier_crash_keeps_the_text(self):
        self.node.kill9()
        self.node.start()
        self.assertEqual([(line["text"], line["at"]) for line in self.lines()], [("short", None)])


if os.environ.get("CHRONOS_TEST_SCALE") == "full":
    class Growth(TestCase):
        def test_an_hour_with_100_short_runs_a_second(self):
            node, receiver = self.enterContext(Node()), self.enterContext(Receiver())
            for number in range(100):
                node.create(name=f"job-{number}", schedule="@every 1s", webhook={"url": receiver.url})

            def sizes():
                parts = {path.name: [path, *path.rglob("*")] for path in node.data_dir.iterdir()}
                return {name: sum(path.stat().st_size for path in paths) / MIB for name, paths in sorted(parts.items())}

            samples = []
            for minute in range(1, 61):
                receiver.received.clear()
                for _ in range(6):
                    node.clock.step(10)
                self.assertGreater(len(receiver.received), 5800)
                samples.append(sizes())
                if minute % 5 == 0:
                    print(minute, {name: round(size, 1) for name, size in samples[-1].items() if size > 0.05}, flush=True)

            for name in samples[-1]:
                earlier, later = (max(sample.get(name, 0) for sample in part) for part in (samples[:40], samples[40:]))
                self.assertLessEqual(later, LOG_MIB_MAX if name == "log" else earlier * 1.05 + 0.5, name)


if __name__ == "__main__":
    unittest.main()
