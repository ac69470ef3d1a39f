# ctest: tier=ci once timeout=600
"""Snapshots: written on demand and automatically, and used to start a new cluster."""
import concurrent.futures
import os
import shutil
import tempfile
import unittest

from support.harness import Node, TestCase, instant, wait_for
from support.members import QUIET, Member, QuickCluster, write
from support.cases.snapshots import take


class Taking(TestCase):
    def test_on_demand(self):
        with QuickCluster(size=1) as cluster:
            node = cluster.nodes[0]
            for i in range(20):
                write(node, name=f"job-{i}", **QUIET)
            made = take(node)
            self.assertEqual(made["id"], f"snapshot-{made['index']}")
            self.assertEqual(os.stat(made["file"]).st_size, made["size_bytes"])
            self.assertEqual(os.stat(made["file"]).st_mode & 0o777, 0o600)
            self.assertEqual(node.get("/api/v1/cluster/snapshots").json["snapshots"], [made])
            self.assertEqual(take(node)["index"], made["index"] + 1)  # only the audit log has changed
            self.problem(node.post("/api/v1/cluster/snapshot", {"a": 1}), 422, "INVALID", field="/a")

    def test_the_newest_stay(self):
        with QuickCluster(size=1) as cluster:
            node = cluster.nodes[0]
            made = []
            for i in range(5):
                write(node, name=f"job-{i}", **QUIET)
                made.append(take(node))
            listed = node.get("/api/v1/cluster/snapshots").json["snapshots"]
            self.assertEqual(listed, made[:1:-1])
            folder = os.path.dirname(made[0]["file"])
            wait_for(lambda: sorted(os.listdir(folder)) == sorted(m["id"] for m in listed), "the older ones to be removed")
            node.stop()
            for junk in ("incoming", "snapshot-7.0123456789abcdef.tmp"):  # remains of a crash
                open(os.path.join(folder, junk), "w").close()
            node.start()
            self.assertEqual(node.get("/api/v1/cluster/snapshots").json["snapshots"], listed)
            self.assertEqual(sorted(os.listdir(folder)), sorted(m["id"] for m in listed))

    def test_as_many_as_can_be_kept(self):
        limit = 100 # SNAPSHOTS_KEPT_MAX
        with Node(config=f"cluster: {{raft: {{retain_snapshots: {limit}}}}}") as node:
            job = node.create(name="edited", **QUIET)["id"]
            made = []
            for i in range(limit + 1):
                self.assertEqual(node.patch(f"/api/v1/jobs/{job}", {"description": f"edit {i}"}).status, 200)
                made.append(take(node))
                if i == limit - 1:
                    self.assertEqual(node.get("/api/v1/cluster/snapshots").json["snapshots"], made[::-1])
            self.assertEqual(node.get("/api/v1/cluster/snapshots").json["snapshots"], made[:0:-1])
            self.assertEqual(node.stop(), 0)
            node.start()
            self.assertEqual(node.get("/api/v1/cluster/snapshots").json["snapshots"], made[:0:-1])

    def test_a_copy_under_another_name_is_none_of_its_own(self):
        with QuickCluster(size=1) as cluster:
            node = cluster.nodes[0]
            made = take(node)
            copy = os.path.join(os.path.dirname(made["file"]), "snapshot-123456789")
            shutil.copy(made["file"], copy)
            node.stop()
            node.start()
            self.assertEqual(node.get("/api/v1/cluster/snapshots").json["snapshots"], [made])
            self.assertTrue(os.path.exists(copy))

    def test_by_itself(self):
        with QuickCluster(size=1) as cluster:
            node = cluster.nodes[0]
            node.stop()
            node.environment["CHRONOS_CLUSTER_RAFT_SNAPSHOT_THRESHOLD"] = "1000"
            node.start()
            with concurrent.futures.ThreadPoolExecutor(8) as pool:
                list(pool.map(lambda i: node.create(name=f"job-{i}", **QUIET), range(1000)))
            wait_for(lambda: node.get("/api/v1/cluster/snapshots").json["snapshots"], "a snapshot")

    def test_the_first_one_comes_after_five_minutes_or_the_interval(self):
        for age_s, interval, due_s in ((120, "1h", 300), (310, "24h", 300), (70, "1m", 60)):
            with self.subTest(interval=interval), QuickCluster(size=1) as cluster:
                node, clock = cluster.nodes[0], cluster.clock
                write(node, name="x", **QUIET)
                node.stop()
                made = clock.now() - age_s
                os.utime(node.data_dir / "chronos-data", (made, made))  # makes the directory look this old
                node.environment["CHRONOS_CLUSTER_RAFT_SNAPSHOT_INTERVAL"] = interval
                node.start()

                def snapshots(node=node):
                    return node.get("/api/v1/cluster/snapshots").json["snapshots"]
                while clock.now() - made < due_s - 30:  # the node checks every ten seconds
                    clock.step(10)
                    node.ended(node.trigger("x")["id"])
                    self.assertTrue(snapshots() == [] or clock.now() - made >= due_s - 1)
                clock.step(max(10, made + due_s - clock.now()))
                wait_for(snapshots, "the first snapshot")

    def test_while_writes_go_on(self):
        with QuickCluster() as cluster:
            node = cluster.followers()[0]
            for i in range(300):
                write(cluster.leader(), name=f"job-{i}", **QUIET)
            with concurrent.futures.ThreadPoolExecutor(8) as pool:
                writes = [pool.submit(write, cluster.leader(), name=f"more-{i}", **QUIET) for i in range(300)]
                taken = [take(node)["index"] for _ in range(5)]
                for w in writes:
                    w.result()
            self.assertEqual(taken, sorted(taken))


class Restoring(TestCase):
    def setUp(self):
        self.folder = tempfile.TemporaryDirectory(prefix="chronos-test-")
        self.addCleanup(self.folder.cleanup)
        self.copy = os.path.join(self.folder.name, "snapshot-123")

    def snapshot(self, node):
        shutil.copy(take(node)["file"], self.copy)

    def empty_node(self):
        node = Node()
        self.addCleanup(node.close)
        return node

    def restored(self, node, *arguments):
        node.arguments = ["--restore-snapshot", self.copy, *arguments]
        node.start()
        return node

    def test_on_an_empty_directory(self):
        with QuickCluster(size=1) as cluster:
            other = self.empty_node()
            node = cluster.nodes[0]
            job = write(node, name="done", schedule="@manually", command="echo done")
            done = node.ended(node.trigger(job["id"])["id"])
            long = write(node, name="long", schedule="@manually", command="sleep 100")
            lost = node.trigger(long["id"])["id"]
            wait_for(lambda: node.execution(lost)["status"] == "running", "the run to start")
            self.snapshot(node)
            write(node, name="later", **QUIET)
            self.restored(other)
            self.assertIn("founded a new cluster out of a snapshot", other.log())
            self.assertEqual([j["name"] for j in other.get("/api/v1/jobs").json["jobs"]], ["done", "long"])
            self.assertEqual(other.execution(done["id"])["output"], done["output"])
            run = other.execution(lost)
            self.assertEqual((run["status"], run["reason"]), ("lost", "restored"))
            self.assertEqual(other.ended(other.trigger(job["id"])["id"])["status"], "success")
            write(other, name="new", **QUIET)
            self.assertEqual(other.stop(), 0)
            self.restored(other)  # like a service that always starts with the same command line
            self.assertIn("nothing is done", other.log())
            self.assertEqual([j["name"] for j in other.get("/api/v1/jobs").json["jobs"]], ["done", "long", "new"])

    def test_what_was_there_is_moved_aside(self):
        with QuickCluster(size=1) as cluster:
            other = self.empty_node()
            write(cluster.nodes[0], name="restored", **QUIET)
            self.snapshot(cluster.nodes[0])
            other.start()
            write(other, name="old", **QUIET)
            other.kill9()
            self.restored(other)
            self.assertEqual([j["name"] for j in other.get("/api/v1/jobs").json["jobs"]], ["restored"])
            (aside,) = other.data_dir.glob("before-restore-*")
            self.assertEqual({p.name for p in aside.iterdir()}, {"log", "local", "output", "state-1", "state-in-use"})

    def test_what_cannot_be_opened_is_not_replaced(self):
        """The flag is in a service file, and later the node cannot open its data."""
        with QuickCluster(size=1) as cluster:
            other = self.empty_node()
            write(cluster.nodes[0], name="restored", **QUIET)
            self.snapshot(cluster.nodes[0])
            self.restored(other)
            write(other, name="later", **QUIET)
            other.stop()
            log = min((other.data_dir / "log").glob("segment-*"))
            whole = log.read_bytes()
            log.write_bytes(whole[:60] + bytes([whole[60] ^ 1]) + whole[61:])
            other.spawn()
            self.assertNotEqual(other.wait_exit(), 0)
            self.assertIn("the existing data is not replaced", other.log())
            log.write_bytes(whole)
            (other.data_dir / "log").rename(other.data_dir / "of-a-disk-that-is-not-mounted")
            other.spawn()
            self.assertNotEqual(other.wait_exit(), 0)
            self.assertIn("is the disk of storage.log_dir mounted?", other.log())
            shutil.rmtree(other.data_dir / "log")
            (other.data_dir / "of-a-disk-that-is-not-mounted").rename(other.data_dir / "log")
            other.start()
            self.assertEqual(other.get("/api/v1/jobs/later").status, 200)
            self.assertEqual(list(other.data_dir.glob("before-restore-*")), [])

    def test_snapshots_of_before_are_not_of_the_new_cluster(self):
        """Restores an older snapshot where it is: the later ones are not used and stay there."""
        with QuickCluster(size=1) as cluster:
            node = cluster.nodes[0]
            made = []
            for i in range(30):  # more entries than the new cluster writes, so that the old files have higher numbers
                write(node, name=f"job-{i}", **QUIET)
                if i % 10 == 9:
                    made.append(take(node))
            self.assertEqual(node.stop(), 0)
            node.arguments = ["--restore-snapshot", made[0]["file"]]
            for _ in range(2):  # the second start does nothing
                node.start()
                (left,) = node.get("/api/v1/cluster/snapshots").json["snapshots"]  # by the restore
                self.assertEqual(left["index"], made[0]["index"] + 1)
                self.assertEqual(len(node.get("/api/v1/jobs").json["jobs"]), 10)
                self.assertEqual(node.stop(), 0)
            node.start()
            new = take(node)
            self.assertLess(new["index"], made[2]["index"])
            self.assertEqual(node.get("/api/v1/cluster/snapshots").json["snapshots"], [new, left])
            self.assertEqual({p.name for p in (node.data_dir / "snapshots").iterdir()}, {m["id"] for m in made + [new, left]})

    def test_a_damaged_file(self):
        with QuickCluster(size=1) as cluster:
            other = self.empty_node()
            write(cluster.nodes[0], name="restored", **QUIET)
            self.snapshot(cluster.nodes[0])
            other.start()
            write(other, name="old", **QUIET)
            self.assertEqual(other.stop(), 0)
            with open(self.copy, "r+b") as f:
                f.seek(-100, os.SEEK_END)
                byte, = f.read(1)
                f.seek(-100, os.SEEK_END)
                f.write(bytes([byte ^ 1]))
            other.arguments = ["--restore-snapshot", self.copy]
            other.spawn()
            self.assertEqual(other.wait_exit(), 65)
            self.assertIn("cannot start: restore", other.log())
            other.arguments = []
            other.start()
            self.assertEqual([j["name"] for j in other.get("/api/v1/jobs").json["jobs"]], ["old"])

    def runs_after(self, *arguments):
        """The hours for which an hourly job has a run. The cluster is down from 00:10 to 05:10."""
        midnight = instant("2035-01-01T00:00:00Z")
        with QuickCluster(size=1, now=midnight + 600) as cluster:
            clock = cluster.clock
            other = Node("scheduler: {misfire_threshold: 10m}", clock=clock)
            self.addCleanup(other.close)
            write(cluster.nodes[0], name="hourly", schedule="@hourly", command="true", missed_run_policy="execute_all", concurrency="allow")
            self.snapshot(cluster.nodes[0])
            cluster.nodes[0].kill9()
            clock.step(5 * 3600)
            self.restored(other, *arguments)
            write(other, name="after", **QUIET)
            clock.step(midnight + 6 * 3600 - clock.now())

            def hours():
                return sorted((instant(run["scheduled_time"]) - midnight) / 3600 for run in other.executions())
            wait_for(lambda: 6 in hours(), "the run of 06:00")
            return hours()

    def test_no_slot_of_before_is_owed(self):
        self.assertEqual(self.runs_after(), [6])

    def test_slots_of_before_are_caught_up(self):
        self.assertEqual(self.runs_after("--restore-catch-up"), [1, 2, 3, 4, 5, 6])

    def test_a_cluster_that_lives_goes_on(self):
        with QuickCluster().with_elections() as cluster:
            write(cluster.leader(), name="kept", **QUIET)
            self.snapshot(cluster.leader())
            first, *others = cluster.nodes
            first.kill9()
            others[0].get("/api/v1/cluster/status")
            wait_for(lambda: any(n.status()["is_leader"] for n in others), "the others to elect")
            self.restored(first)
            write(others[0], name="later", **QUIET)
            follower = next(n for n in others if not n.status()["is_leader"])
            follower.kill9()
            rest = next(n for n in others if n is not follower)
            wait_for(lambda: not rest.status()["is_leader"], "the rest to know that it has no majority")
            wait_for(lambda: rest.get("/api/v1/jobs?consistent=true").json.get("code") == "NO_QUORUM", "the rest to say so")
            follower.start()  # it finds the restored node before there is a leader
            wait_for(lambda: any(n.status()["is_leader"] for n in others), "the two to elect")
            wait_for(lambda: "belong to different clusters" in follower.log(), "the follower to meet the restored node")
            for node in others:
                self.assertEqual(node.status()["leader_id"] in {n.name for n in others}, True)
                self.assertEqual(node.process.poll(), None)
                self.assertEqual(list(node.data_dir.glob("before-restore-*")), [])


class Founding(TestCase):
    def test_bootstrap_on_the_command_line(self):
        with QuickCluster(size=1) as cluster:
            lone = Member(2, peers=cluster.nodes)  # like chronos-2.yaml of the documentation, which asks the other nodes
            self.addCleanup(lone.close)
            cluster.nodes[0].stop()
            lone.arguments = ["--bootstrap"]
            lone.start()
            self.assertIn("founded a cluster of one", lone.log())
            lone.stop()
            lone.start()
            self.assertNotIn("founded", lone.log())

    def test_on_the_empty_disk_of_a_member(self):
        """The machine of the first node is installed again with the same file: it must not create a second cluster."""
        with QuickCluster().with_elections() as cluster:
            first, *others = cluster.nodes
            write(first, name="kept", **QUIET)
            first.kill9()
            shutil.rmtree(first.data_dir)
            first.begin()
            wait_for(lambda: "no cluster is founded" in first.log(), "the others to call it")
            self.problem(first.post("/api/v1/jobs", {"name": "a", **QUIET}), 503, "NO_LEADER")
            self.assertEqual(first.get("/health").json["leader"], False)
            wait_for(lambda: any(n.status()["is_leader"] for n in others), "the others to elect")
            first.stop()
            again = Member(1, peers=others, name=first.name).with_elections()
            self.addCleanup(again.close)
            cluster.nodes[0] = again
            again.begin()
            wait_for(lambda: "chronosctl cluster join" in again.log(), "the node to ask")
            self.assertEqual(others[0].post("/api/v1/cluster/join", {"node_id": first.name, "address": again.raft}).status, 200)
            cluster.settle()
            self.assertEqual(again.get("/api/v1/jobs/kept").status, 200)
            first.close()


if __name__ == "__main__":
    unittest.main(verbosity=2)
