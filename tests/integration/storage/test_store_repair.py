# ctest: tier=ci search=crashes
"""`chronos store repair` saves what is intact, says truly what is lost, and leaves the old directory as it is."""
import hashlib
import json
import os
import random
import re
import shutil
import struct
import subprocess
import tempfile
import unittest
from pathlib import Path

from support.harness import BACKEND, Node, TestCase, wait_for
from support.members import QUIET, Cluster, write

JOBS = "/api/v1/jobs"
STORE_FILE = "data.mdb" if BACKEND == "lmdb" else "store.db"
ENTRY, HARD = 4, 3
WITH_LOSS = 3  # the exit code
SEED = int(os.environ.get("CHRONOS_TEST_SEED", "0"))
SEEDS = int(os.environ.get("CHRONOS_TEST_SEEDS", "20"))


def tree(*directories):
    """Name, time and content of everything."""
    return {path: (path.stat().st_mtime_ns, path.is_file() and hashlib.sha256(path.read_bytes()).digest())
            for directory in directories for path in [directory, *directory.rglob("*")]}


def records(segment):
    """(offset, type, body) of each record (docs/internals/formats.md, "Log")."""
    data, at = segment.read_bytes(), 0
    while data[at + 44]:
        size, = struct.unpack_from("<I", data, at + 4)
        yield at, data[at + 44], data[at + 48:at + 48 + size]
        at += (48 + size + 7) // 8 * 8


def flip(path, at, bit=0):
    with open(path, "r+b") as file:
        os.pwrite(file.fileno(), bytes([os.pread(file.fileno(), 1, at)[0] ^ 1 << bit]), at)


def store(node, *arguments):
    config = node.command()[1:] if node.config else []
    return subprocess.run([str(node.program), "store", *map(str, arguments), *config], env=node.full_environment(),
                          capture_output=True, text=True, timeout=60)


def names(node):
    return {job["name"] for job in node.get(f"{JOBS}?limit=1000").json["jobs"]}


def first(count):
    return {f"job-{i}" for i in range(count)}


class RepairCase(TestCase):
    def setUp(self):
        self.work = Path(tempfile.mkdtemp(prefix="chronos-repair-"))
        self.addCleanup(shutil.rmtree, self.work, True)
        self.new, self.log_dir = self.work / "new", None
        self.node = Node()
        self.addCleanup(self.node.close)
        self.data = self.node.data_dir

    def fill(self, snapshots=(4, 9), down=Node.stop):
        """20 jobs, with a snapshot after some."""
        self.node.start()
        for i in range(20):
            self.node.create(name=f"job-{i}", **QUIET)
            if i in snapshots:
                self.assertLess(self.node.post("/api/v1/cluster/snapshots").status, 300)
        down(self.node)
        self.segment = (self.log_dir or self.data) / "log" / "segment-0000000000000001"
        self.entries = {}  # job: (index, offset)
        for at, kind, body in records(self.segment):
            if kind == ENTRY:
                self.last, = struct.unpack_from("<Q", body)
                if found := re.search(rb'"(job-\d+)"', body):
                    self.entries[found[1].decode()] = (self.last, at)

    def damage_entry(self, job):
        flip(self.segment, self.entries[job][1] + 120)

    def damage_state(self):
        path, = self.data.glob(f"state-*/{STORE_FILE}")
        path.write_bytes(path.read_bytes().replace(b'job-2"', b'job-X"'))

    def snapshots(self):
        return sorted((self.data / "snapshots").iterdir(), key=lambda path: int(path.name.split("-")[1]))

    def cut_power(self):
        mark = self.data / "state-in-use"
        mark.write_text(re.sub(r"boot .*", "boot another", mark.read_text()))

    def repair(self, code=0):
        old = [self.data, *filter(None, [self.log_dir])]
        before = tree(*old)
        answer = store(self.node, "repair", "--to", self.new)
        self.assertEqual(answer.returncode, code, answer)
        self.assertEqual(tree(*old), before)
        return answer.stdout if code in (0, WITH_LOSS) else answer.stderr

    def go_back(self):
        """The steps of docs/operation/troubleshooting.md, "Damaged data"."""
        self.data.rename(self.work / "damaged")
        self.new.rename(self.data)
        if self.log_dir:
            self.log_dir.rename(self.work / "damaged-log")
            self.log_dir.mkdir()
            (self.data / "log").rename(self.log_dir / "log")
        self.assertEqual(store(self.node, "check", self.data).returncode, 0)
        self.node.start()
        self.node.create(name="after", **QUIET)
        return names(self.node) - {"after"}

    def loses_nothing(self):
        said = self.repair()
        self.assertIn("lost      nothing\n", said)
        self.assertIn("continues as after a restart", said)
        self.assertEqual(self.go_back(), first(20))
        return said

    def loses_from(self, number):
        said = self.repair(WITH_LOSS)
        self.assertRegex(said, rf"lost +entries {self.entries[f'job-{number}'][0]} to {self.last}, after 20\S+, at least until 20")
        self.assertIn("begins a new cluster", said)
        self.assertEqual(self.go_back(), first(number))
        return said


class NothingLostTest(RepairCase):
    def test_an_old_entry(self):
        self.fill(snapshots=())
        self.damage_entry("job-3")
        self.assertEqual(self.node.spawn().wait_exit(), 65)
        self.assertIn("chronos store repair", self.node.log())
        self.assertIn("chronos store repair", store(self.node, "check", self.data).stdout)
        dump = store(self.node, "dump")
        self.assertIn('"job-19"', dump.stdout)
        self.assertIn("the log cannot be read", dump.stderr)
        self.assertIn("damaged or missing records: 1\n", self.loses_nothing())

    def test_an_old_entry_after_a_kill(self):
        self.fill(snapshots=(), down=Node.kill9)
        self.damage_entry("job-3")
        self.loses_nothing()

    def test_the_head_of_a_file_and_the_hard_state(self):
        self.fill(snapshots=())
        for at in [at for at, kind, _ in records(self.segment) if kind <= HARD]:
            flip(self.segment, at + 60)
        self.loses_nothing()

    def test_a_cut_log(self):
        self.fill()
        os.truncate(self.segment, self.entries["job-12"][1])
        self.loses_nothing()

    def test_a_missing_log(self):
        """The state is not state-1, which a new log names: the start must not begin empty."""
        self.fill(snapshots=())
        shutil.rmtree(self.data / "log")
        (self.data / "state-1").rename(self.data / "state-2")
        self.assertEqual(self.node.spawn().wait_exit(), 1)
        self.assertIn("chronos store repair", self.node.log())
        self.loses_nothing()

    def test_the_state_and_an_entry_before_the_snapshot(self):
        self.fill()
        self.damage_state()
        self.damage_entry("job-7")
        self.assertIn(f"source    {self.data}/snapshots/{self.snapshots()[1].name} ", self.loses_nothing())

    def test_the_newest_snapshot_too(self):
        self.fill()
        self.damage_state()
        self.damage_entry("job-1")
        older, newest = self.snapshots()
        flip(newest, newest.stat().st_size // 2)
        self.assertIn(f"source    {older} ", self.loses_nothing())

    def test_a_log_dir(self):
        self.log_dir = self.work / "log-disk"
        self.node.environment["CHRONOS_STORAGE_LOG_DIR"] = str(self.log_dir)
        self.fill()
        self.damage_state()
        self.damage_entry("job-3")
        self.assertIn(str(self.log_dir), self.loses_nothing())

    def test_cluster_output_and_keys_stay(self):
        self.node.start()
        key, job = {"Idempotency-Key": "once"}, {"name": "loud", "schedule": "@manually", "command": "seq 5000"}
        made = self.node.post(JOBS, job, headers=key).json["id"]
        run = self.node.ended(self.node.trigger("loud")["id"])
        output = self.node.get(f"/api/v1/executions/{run['id']}/output").body
        self.node.stop()
        cluster = re.search(r"cluster +\w+", store(self.node, "check", self.data).stdout)[0]
        flip(self.data / "log" / "segment-0000000000000001", 60)
        self.repair()
        self.assertIn(cluster, store(self.node, "check", self.new).stdout)
        self.go_back()
        self.assertEqual(self.node.post(JOBS, job, headers=key).json["id"], made)
        self.assertEqual(self.node.get(f"/api/v1/executions/{run['id']}/output").body, output)
        self.assertGreater(len(output), 20000)


class LossTest(RepairCase):
    def test_the_state_and_an_entry_after_the_snapshot(self):
        self.fill()
        self.damage_state()
        self.damage_entry("job-15")
        said = self.loses_from(15)
        self.assertRegex(said, r" 4 changes of jobs\n(.*\n)? +1 unreadable\n")
        self.assertNotIn("any entries after", said)

    def test_an_entry_after_the_state(self):
        self.fill(snapshots=())
        shutil.copytree(self.data / "state-1", self.work / "older")
        self.node.start()
        for name in ("lost", "behind-it"):
            self.node.create(name=name, **QUIET)
        self.node.stop()
        shutil.rmtree(self.data / "state-1")
        (self.work / "older").rename(self.data / "state-1")
        self.damage_entry("job-3")
        flip(self.segment, self.segment.read_bytes().index(b'"lost"'))
        self.assertRegex(self.repair(WITH_LOSS), r"lost +entries \d+ to \d+")
        self.assertEqual(self.go_back(), first(20))

    def test_a_state_after_a_power_cut_is_not_used(self):
        self.fill(down=Node.kill9)
        self.cut_power()
        self.damage_entry("job-15")
        self.assertIn("it cannot be trusted", self.loses_from(15))

    def test_a_missing_log_after_a_kill(self):
        self.fill(down=Node.kill9)
        shutil.rmtree(self.data / "log")
        self.assertIn(f"lost      any entries after {self.last}:", self.repair(WITH_LOSS))
        self.assertEqual(self.go_back(), first(20))

    def test_no_due_time_runs_twice(self):
        file = self.work / "times"
        self.node.start()
        self.node.create(name="tick", schedule="* * * * * *", command=f"echo $CHRONOS_SCHEDULED_TIME >> {file}",
                         missed_run_policy="execute_all")
        self.node.create(name="marker", **QUIET)

        def times():
            return file.read_text().split() if file.exists() else []
        wait_for(lambda: len(times()) >= 2, "runs")
        self.node.crash()
        self.cut_power()
        segment = self.data / "log" / "segment-0000000000000001"
        flip(segment, segment.read_bytes().index(b'"marker"'))
        self.assertIn("due times, triggers and starts of runs", self.repair(WITH_LOSS))
        count = len(times())
        self.assertEqual(self.go_back(), {"tick"})
        wait_for(lambda: len(times()) >= count + 2, "more runs")
        self.assertEqual(len(set(times())), len(times()), times())

    def test_nothing_is_left(self):
        self.fill(snapshots=())
        shutil.rmtree(self.data / "log")
        self.damage_state()
        self.assertIn("nothing can be saved", self.repair(1))
        self.node.data_dir = self.new
        self.assertEqual(self.node.spawn().wait_exit(), 1)
        self.assertIn("an interrupted repair", self.node.log())


class RefusalTest(RepairCase):
    def test_a_running_node(self):
        self.node.start()
        answer = store(self.node, "repair", "--to", self.new)
        self.assertEqual(answer.returncode, 1)
        self.assertIn("stop that node first", answer.stderr)
        self.assertFalse(self.new.exists())

    def test_the_new_directory_must_be_empty(self):
        self.node.start().stop()
        self.new = self.data
        self.assertIn("is not empty", self.repair(1))
        self.assertEqual(store(self.node, "repair").returncode, 2)

    def test_the_log_of_another_node(self):
        self.fill(down=Node.kill9)
        with Node() as other:
            other.stop()
            shutil.copy(other.data_dir / "log" / self.segment.name, self.segment)
        self.assertIn("belong to different nodes", self.repair(1))

    def test_a_member_is_to_be_replaced_but_can_be_saved(self):
        cluster = Cluster(3)
        for node in cluster.nodes:
            self.addCleanup(node.close)
            node.start()
        self.node = cluster.settle()
        self.data = self.node.data_dir
        write(self.node, name="kept", **QUIET)
        for node in cluster.nodes:
            node.kill9()
        segment = min((self.data / "log").glob("segment-*"))
        flip(segment, 60)
        said = self.repair()
        self.assertIn("This node is one of 3. If a majority of them works, replace this node instead", said)
        self.assertIn("begins a new cluster", said)
        self.assertEqual(self.go_back(), {"kept"})


class RandomDamageTest(RepairCase):
    def damage(self, rng):
        groups = [[self.segment], [self.segment], self.snapshots(), sorted(self.data.glob("state-*/*"))]
        for _ in range(rng.randint(1, 5)):
            path = rng.choice(rng.choice(groups))
            used = [at for at, byte in enumerate(path.read_bytes().rstrip(b"\0")) if byte] if path.exists() else []
            how = rng.random()
            if used and how < 0.7:
                for at in rng.choices(used, k=1 if path == self.segment else 8):
                    flip(path, at, rng.randrange(8))
            elif used and how < 0.9:
                os.truncate(path, rng.choice(used))
            else:
                path.unlink(missing_ok=True)

    def rows(self, directory):
        answer = store(self.node, "dump", directory)
        self.assertEqual(answer.returncode, 0, answer)
        return answer.stdout.splitlines()

    def check_claim(self, said, whole):
        saved, rows = int(re.search(r"saved +everything up to entry (\d+)", said)[1]), self.rows(self.new)
        if "lost      nothing" in said:
            self.assertEqual((saved, rows), (self.last, whole), said)
            return "nothing"
        until = re.search(rf"lost +entries {saved + 1} to (\d+)", said)
        until = int(until[1]) if until else saved
        self.assertTrue(until == self.last or (until < self.last and f"any entries after {until}:" in said), said)

        def jobs(lines):
            return {row["job"]["name"]: row for row in map(json.loads, lines) if row["table"] == "jobs"}
        self.assertEqual(jobs(rows), {name: row for name, row in jobs(whole).items() if self.entries[name][0] <= saved}, said)
        return "some"

    def check_seeds(self, seeds):
        shutil.copytree(self.data, self.work / "whole")
        whole, outcomes = self.rows(self.data), set()
        for seed in seeds:
            with self.subTest(seed=seed):
                shutil.rmtree(self.data)
                shutil.rmtree(self.new, True)
                shutil.copytree(self.work / "whole", self.data)
                self.damage(random.Random(seed))
                before = tree(self.data)
                answer = store(self.node, "repair", "--to", self.new)
                self.assertEqual(tree(self.data), before)
                if answer.returncode in (0, WITH_LOSS):
                    self.assertEqual(answer.returncode == 0, "lost      nothing" in answer.stdout, answer)
                    outcomes.add(self.check_claim(answer.stdout, whole))
                else:
                    self.assertEqual(answer.returncode, 1, answer)
                    self.assertIn("nothing can be saved", answer.stderr)
        self.assertEqual(outcomes, {"nothing", "some"})

    def test_after_a_stop(self):
        self.fill()
        self.check_seeds(range(SEED, SEED + SEEDS))

    def test_after_a_kill(self):
        self.fill(down=Node.kill9)
        self.check_seeds(range(SEED + SEEDS, SEED + 2 * SEEDS))


if __name__ == "__main__":
    unittest.main()
