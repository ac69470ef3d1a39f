# ctest: once release builds timeout=600
"""A cluster is upgraded node by node: an older build runs beside the new one, and each is the leader once, while jobs run and clients
write. Old and new nodes keep the same state, and the new version continues with the alerts and joins of the old one.

The older build is the release, built here from its commit; CHRONOS_TEST_UPGRADE_FROM names another one. The test fails in a tree that is no
git clone, or a shallow one.
"""
import ctypes
import json
import os
import struct
import subprocess
import tempfile
import threading
import unittest
from collections import Counter
from pathlib import Path

from harness import BUILD, ROOT, Receiver, TestCase, instant, wait_for
from members import QUIET, Cluster, write

RELEASED = os.environ.get("CHRONOS_TEST_UPGRADE_FROM", "00c1a181bad66e421c9adfc6b3ad901e5692f7a6")
NEW = BUILD / "bin" / "chronos"
PLUGINS = ("storage_lmdb", "executor_shell", "executor_http", "executor_smtp")  # those that a node loads by default
TABLE_META, TABLE_AUDIT = 10, 21
# A new node sends this with each recovery under an old key, and an old node does not. It closes the alert about events beyond 100.
END_OF_OVERFLOW = ("resolve", "more")
WRITE_PAUSE_S = 0.05  # without a pause, the speed of the machine decides how many jobs the test must read back
MEND = "run the test in a clone with its history: git fetch --unshallow"


def git(*arguments):
    done = subprocess.run(["git", "-c", f"safe.directory={ROOT}", "-C", str(ROOT), *arguments], stdout=subprocess.PIPE,
                          stderr=subprocess.PIPE)
    if done.returncode != 0:
        raise AssertionError(f"git {' '.join(arguments)}: {done.stderr.decode().strip()} ({MEND})")
    return done


def build(commit, folder):
    """Builds the daemon of that commit with everything that these tests need."""
    packed = Path(folder) / "sources.tar"
    git("archive", "-o", str(packed), commit)
    subprocess.run(["tar", "-x", "-f", str(packed), "-C", folder], check=True)
    made = Path(folder) / "build"
    steps = (["cmake", "-G", "Ninja", "-S", folder, "-B", str(made), "-DCMAKE_BUILD_TYPE=Debug", "-DCMAKE_C_FLAGS_DEBUG=-O0",
              "-DCHRONOS_TESTS=OFF", f"-DCHRONOS_PLUGINS={';'.join(PLUGINS)}"],
             ["ninja", "-C", str(made), "-j2", "chronos", *PLUGINS])
    for step in steps:
        done = subprocess.run(step, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        if done.returncode != 0:
            raise AssertionError(f"{commit} cannot be built:\n{done.stdout.decode()[-4000:]}")
    return made / "bin" / "chronos"


def take_snapshot(node):
    answer = node.post("/api/v1/cluster/snapshot", timeout=60)
    assert answer.status in (200, 201), answer
    return node.data_dir / "snapshots" / answer.json["id"]


class Writer:
    """Creates jobs one after the other on any node that accepts them. After an unknown outcome it repeats the request with the same
    name."""

    def __init__(self, cluster):
        self.cluster, self.names, self.error = cluster, [], None
        self.is_over = threading.Event()
        self.thread = threading.Thread(target=self.run)
        self.thread.start()

    def run(self):
        try:
            while not self.is_over.wait(WRITE_PAUSE_S):
                name = f"job-{len(self.names)}"
                wait_for(lambda: self.is_written(name), f"{name} to be written")
                self.names.append(name)
        except AssertionError as error:
            self.error = error

    def is_written(self, name):
        for node in self.cluster.running():
            try:
                answer = node.post("/api/v1/jobs", {"name": name, **QUIET})
            except OSError:  # it was stopped
                continue
            if answer.status == 201 or (answer.status == 409 and answer.json["code"] == "NAME_TAKEN"):
                return True
            assert answer.status in (503, 504), answer
        return False

    def go_on(self):
        """Waits until more jobs were written."""
        count = len(self.names)
        wait_for(lambda: len(self.names) > count + 5 or self.error, "more writes")
        if self.error:
            raise self.error

    def stop(self):
        self.is_over.set()
        self.thread.join()
        if self.error:
            raise self.error


def setUpModule():
    global OLD
    folder = tempfile.TemporaryDirectory(prefix="chronos-upgrade-")
    unittest.addModuleCleanup(folder.cleanup)
    print(f"from {git('log', '-1', '--format=%h %s', RELEASED).stdout.decode().strip()}", flush=True)
    OLD = build(RELEASED, folder.name)


class UpgradeCase(TestCase):
    def setUp(self):
        self.cluster = Cluster()
        for node in self.cluster.nodes:
            node.program = OLD

    def at_level(self, level):
        wait_for(lambda: all(n.status()["feature_level"] == level for n in self.cluster.nodes), f"feature level {level}")

    def become(self, node, program):
        self.assertEqual(node.stop(), 0, node.log()[-2000:])
        node.program = program
        node.start()
        self.cluster.settle()

    def lead(self, node):
        if not node.status()["is_leader"]:
            answer = node.post("/api/v1/cluster/transfer-leadership", {"node_id": node.name})
            self.assertEqual(answer.status, 200, answer)
        self.assertIs(self.cluster.settle(), node)


class UnderLoad(UpgradeCase):
    def slots(self):
        return sorted(instant(run["scheduled_time"]) for run in self.cluster.running()[0].executions(self.tick))

    def works(self, what):
        """Slots are decided, runs end, and every node can read what the others write."""
        before = len(self.slots())
        wait_for(lambda: len(self.slots()) >= before + 3, f"slots: {what}")
        self.writer.go_on()
        for node in self.cluster.running():
            job = write(node, name=f"{what}, on {node.name}".replace(" ", "-").replace(",", ""), **QUIET)
            run = node.trigger(job["id"])["id"]
            for other in self.cluster.running():
                self.assertEqual(other.get(f"/api/v1/jobs/{job['id']}?consistent=true").status, 200, what)
                self.assertEqual(other.ended(run)["status"], "success", what)

    def snapshot_is_read(self, writer, program):
        checked = subprocess.run([program, "store", "check", take_snapshot(writer)], stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.assertEqual(checked.returncode, 0, checked.stdout.decode())

    def verdict(self, ran):
        """Nothing is lost or repeated."""
        self.cluster.nodes[0].end_schedule(self.tick)
        self.writer.stop()
        self.cluster.settle()
        slots = self.slots()
        self.assertEqual(slots, [slots[0] + i for i in range(len(slots))])
        runs = [run["id"] for run in self.cluster.nodes[0].executions(self.tick)]
        for node in self.cluster.nodes:
            for run in runs:
                self.assertEqual(node.ended(run)["status"], "success")
        self.assertEqual(Counter(ran.read_text().split()), Counter(runs))
        for node in self.cluster.nodes:
            for name in self.writer.names:
                self.assertEqual(node.get(f"/api/v1/jobs/{name}?consistent=true").status, 200, f"{name} on {node.name}")
        print(f"{len(runs)} slots and {len(self.writer.names)} writes, none lost or doubled", flush=True)

    def is_refused(self, node, program):
        """A downgrade is impossible once the feature level has risen."""
        self.at_level(3)
        self.assertEqual(node.stop(), 0, node.log()[-2000:])
        node.program = program
        node.spawn()
        self.assertNotEqual(node.wait_exit(), 0)
        self.assertIn("the cluster is at feature level 3", node.log())

    def test_node_by_node(self):
        first, second, third = self.cluster.nodes
        with self.cluster:
            ran = first.work / "ran"
            self.tick = write(first, name="tick", schedule="@every 1s", executor="shell", concurrency="allow",
                              config={"command": f'echo "$CHRONOS_EXECUTION_ID" >> {ran}'})["id"]
            self.writer = Writer(self.cluster)
            try:
                self.works("all old")
                self.become(third, NEW)
                self.lead(second)
                self.works("the old one leads")
                self.lead(third)
                self.works("the new one leads")
                self.snapshot_is_read(third, OLD)
                self.snapshot_is_read(second, NEW)
                self.lead(first)
                self.become(first, NEW)  # hands leadership over, to an old node or the new one
                self.lead(second)
                self.works("an old one leads two new ones")
                self.become(second, NEW)
                self.works("all new")
                self.is_refused(second, OLD)
                second.program = NEW
                second.start()
                self.cluster.settle()
                self.works("all new again")
                self.verdict(ran)
            finally:
                self.writer.is_over.set()
                self.writer.thread.join()


def blocks_of(snapshot):
    """Decompressed; see "Snapshot file" in docs/internals/formats.md."""
    zstd = ctypes.CDLL("libzstd.so.1")
    at = 16 + struct.unpack_from("<I", snapshot, 12)[0]
    while True:
        stored, size = struct.unpack_from("<II", snapshot, at)
        if size == 0:
            return
        block = ctypes.create_string_buffer(size)
        assert zstd.ZSTD_decompress(block, ctypes.c_size_t(size), snapshot[at + 12:], ctypes.c_size_t(stored)) == size
        yield block.raw
        at += 12 + stored


def state_of(node):
    """The rows of a new snapshot as (table, key, row), without the tables that each snapshot changes."""
    assert node.get("/api/v1/jobs?consistent=true").status == 200
    data, rows, at = b"".join(blocks_of(take_snapshot(node).read_bytes())), set(), 0
    while at < len(data):
        table, key_size, row_size = struct.unpack_from("<BHI", data, at)
        key_at, row_at, at = at + 7, at + 7 + key_size, at + 7 + key_size + row_size
        if table not in (TABLE_META, TABLE_AUDIT):
            rows.add((table, data[key_at:row_at], data[row_at:at]))
    return rows


class JoinsAndAlerts(UpgradeCase):
    """No job has a schedule, so the cluster is quiet between the steps."""

    def api(self, method, path, body=None):
        answer = self.cluster.leader().request(method, f"/api/v1{path}", body)
        self.assertLess(answer.status, 300, answer)
        return answer.json if answer.body else None

    def job(self, name, *parents, **fields):
        command = f"test ! -e {self.faults}/{name}"
        self.api("POST", "/jobs", {"name": name, "schedule": "@manually", "command": command, **fields,
                                   **({"depends_on": parents} if parents else {})})

    def runs(self, job):
        return self.cluster.leader().executions(job)

    def quiet(self):
        wait_for(lambda: not any(run["status"] in ("pending", "running") for run in self.runs(None)), "the end of all runs")

    def succeeds(self, job, count):
        """Waits for a dependent job, whose run the leader creates some time after the end of the parent. Returns the newest run."""
        wait_for(lambda: sum(run["status"] == "success" for run in self.runs(job)) >= count, f"success {count} of {job}")
        runs = self.runs(job)
        self.assertEqual(len(runs), count, runs)
        return runs[0]

    def trigger(self, job, fails=False):
        if fails:
            (self.faults / job).touch()
        run = self.api("POST", f"/jobs/{job}/trigger")
        self.quiet()
        (self.faults / job).unlink(missing_ok=True)
        return run["id"]

    def alerts(self):
        """The requests to the pager since the last call, as (action, key). The alert of one more job marks their end."""
        self.marks += 1
        mark = f"mark-{self.marks}"
        self.job(mark)
        self.trigger(mark, fails=True)
        wait_for(lambda: any(json.loads(body).get("payload", {}).get("source") == mark for *_, body in self.pager.received), "the mark")
        wait_for(lambda: all(run["status"] == "success" for run in self.api("GET", "/notifiers/pager/executions")["executions"]),
                 "the end of all messages")
        sent = [json.loads(body) for *_, body in self.pager.received]
        self.pager.received.clear()
        pairs = [(one["event_action"], one["dedup_key"].split(":", 1)[1]) for one in sent if one.get("payload", {}).get("source") != mark]
        return [pair for pair in pairs if pair != END_OF_OVERFLOW]

    def states_agree(self, what):
        def while_unchanged():
            *states, again = map(state_of, [*self.cluster.nodes, self.cluster.nodes[0]])
            return states[0] == again and states
        first, *others = wait_for(while_unchanged, "a quiet cluster")
        self.assertGreater(len(first), len(self.runs(None)))
        for other in others:
            self.assertEqual(other, first, what)

    def rounds_work(self, what):
        """A join, a job on each node, a failure and its recovery. Returns the requests to the pager."""
        joined, everywhere = len(self.runs("last")), len(self.runs("everywhere"))
        self.trigger("top")
        last = self.succeeds("last", joined + 1)
        self.assertCountEqual(last["parents"], [self.runs(parent)[0]["id"] for parent in ("left", "right")], what)
        self.trigger("everywhere")
        runs = self.runs("everywhere")
        self.assertCountEqual([(run["node_id"], run["status"]) for run in runs[:len(runs) - everywhere]],
                              [(node.name, "success") for node in self.cluster.nodes], what)
        self.trigger("flaky", fails=True)
        opened = self.alerts()
        self.trigger("flaky")
        sent = opened + self.alerts()
        self.states_agree(what)
        return sent

    def works_as_before(self, what):
        self.at_level(2)
        below = len(self.runs("after-flaky"))
        self.assertEqual(self.rounds_work(what), [("trigger", "flaky"), ("resolve", "flaky")], what)
        self.succeeds("after-flaky", below + 1)  # and no skipped run

    def create_all(self):
        self.api("PUT", "/notifiers/pager", {"webhook": {"url": self.pager.url, "form": "pagerduty", "routing_key": "R0"}, "group_wait": "0s"})
        for name, *parents in (["top"], ["left", "top"], ["right", "top"], ["last", "left", "right"], ["flaky"], ["after-flaky", "flaky"],
                               ["a"], ["b"], ["both", "a", "b"], ["broken"], ["renamed-later"], ["deleted-later"]):
            self.job(name, *parents)
        self.job("everywhere", placement="all")
        self.job("stopped", disable_on_failure=1)

    def upgrade(self):
        first, second, third = self.cluster.nodes
        self.become(third, NEW)
        self.lead(second)
        self.works_as_before("an old one leads")
        self.become(first, NEW)
        self.lead(third)
        self.works_as_before("a new one leads")
        self.become(second, NEW)
        self.at_level(3)

    def failures_are_known(self, failed):
        for node in self.cluster.nodes:
            for job, run in failed.items():
                health = node.get(f"/api/v1/jobs/{job}?consistent=true").json["health"]
                self.assertEqual((health["state"], health["execution"]), ("failing", run), (job, node.name))
            self.assertEqual({job["name"] for job in node.get("/api/v1/jobs?health=failing").json["jobs"]},
                             {*failed, *(f"mark-{number + 1}" for number in range(self.marks))})
        self.trigger("broken", fails=True)
        self.assertEqual(self.alerts(), [])

    def alerts_close_under_their_old_keys(self):
        self.trigger("broken")
        self.api("PATCH", "/jobs/renamed-later", {"name": "renamed"})
        self.trigger("renamed")
        self.api("DELETE", "/jobs/deleted-later")
        self.assertCountEqual(self.alerts(), [("resolve", "broken"), ("resolve", "renamed-later"), ("resolve", "deleted-later")])

    def collected(self):
        for join in self.api("GET", "/jobs/both").get("join", []):
            return [end["execution"] for end in join["has"]], join["waits_for"]

    def the_join_goes_on(self, a):
        """It had `a` before the upgrade."""
        self.assertEqual(self.runs("both"), [])
        self.assertEqual(self.collected(), ([a], ["b"]))
        b = self.trigger("b")
        self.assertCountEqual(self.succeeds("both", 1)["parents"], [a, b])
        again = self.trigger("b")
        self.assertEqual(wait_for(self.collected, "the join to have b"), ([again], ["a"]))
        self.assertEqual(len(self.runs("both")), 1)

    def test_they_outlast_the_upgrade(self):
        self.faults, self.marks = self.cluster.nodes[0].work, 0
        with self.cluster, Receiver() as self.pager:
            self.at_level(2)
            self.create_all()
            failed = {job: self.trigger(job, fails=True) for job in ("broken", "renamed-later", "deleted-later", "stopped")}
            self.assertCountEqual(self.alerts(), [("trigger", job) for job in failed])
            a = self.trigger("a")
            self.upgrade()
            self.failures_are_known(failed)
            self.alerts_close_under_their_old_keys()
            self.the_join_goes_on(a)
            (opening, key), closing = self.rounds_work("all new")
            self.assertEqual((opening, closing), ("trigger", ("resolve", key)))


if __name__ == "__main__":
    unittest.main()
