# ctest: tier=ci once
"""New addresses, two clusters of one origin, and disks that went back."""
import re
import shutil
import tempfile
import time
import unittest
from collections import Counter
from pathlib import Path

from support.harness import TestCase, instant, wait_for
from support.members import NETWORK, QUIET, Member, QuickCluster, free_port, write

HOLD = "pause_00000000000000000000000001"
TWIN = "another cluster of the same origin is running"


def set_peers(node, addresses):
    node.config = re.sub(r"peers: \[.*\]", f"peers: {list(addresses)}", node.config)


def move(node, address):
    node.config, node.raft = node.config.replace(f"address: {node.raft}", f"address: {address}"), address


def warnings(node):
    return " ".join(node.status()["warnings"])


def jobs(node):
    return {job["name"] for job in node.get("/api/v1/jobs").json.get("jobs", [])}


class Case(TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory(prefix="chronos-test-")
        self.addCleanup(folder.cleanup)
        self.folder = Path(folder.name)

    def tick(self, node):
        write(node, name="tick", schedule="* * * * * *", concurrency="allow", on_node_loss="fail",
              command=f"echo $CHRONOS_SCHEDULED_TIME $CHRONOS_NODE_ID >>{self.folder}/ticks")

    def ticks(self):
        path = self.folder / "ticks"
        return [(instant(line.split()[0]), line.split()[1]) for line in (path.read_text() if path.exists() else "").split("\n")[:-1]]

    def runs_on(self, *nodes):
        """Waits for two new runs on these nodes, and checks that no time ran twice."""
        now, names = time.time(), {node.name for node in nodes}
        wait_for(lambda: sum(t > now and name in names for t, name in self.ticks()) >= 2, f"runs on {names}")
        self.assertEqual([t for t, count in Counter(t for t, _ in self.ticks()).items() if count > 1], [])

    def snapshot(self, node):
        shutil.copy(node.post("/api/v1/cluster/snapshots").json["file"], self.folder / "snapshot")

    def restored(self, number, peers=()):
        node = Member(number, peers=peers).with_elections()
        self.addCleanup(node.close)
        node.arguments = ["--restore-snapshot", str(self.folder / "snapshot")]
        return node

    def joins_anew(self, node):
        """The process has moved its data aside and started again."""
        ports = wait_for(lambda: re.findall(r"listening address=.*port=(\d+)", node.log())[1:], f"{node.name} to begin anew")
        node.port = int(ports[0])
        wait_for(lambda: node.get("/ready").status == 200, f"{node.name} to join")


class Addresses(Case):
    def restart_at(self, cluster, addresses):
        for node in cluster.nodes:
            node.stop()
        for node, address in zip(cluster.nodes, addresses):
            move(node, address)
            set_peers(node, addresses)
            node.begin()
        wanted = {node.name: address for node, address in zip(cluster.nodes, addresses)}
        for node in cluster.nodes:  # Each change of an address closes links, and a request on such a link fails.
            wait_for(lambda: {peer["id"]: peer["address"] for peer in node.status()["peers"]} == wanted, f"{node.name} to know the new addresses")
        cluster.settle()

    def test_all_change_and_then_swap(self):
        with QuickCluster().with_elections() as cluster:
            write(cluster.leader(), name="kept", **QUIET)
            addresses = [f"{NETWORK}.{n}:{free_port(f'{NETWORK}.{n}')}" for n in (11, 12, 13)]
            self.restart_at(cluster, addresses)
            self.restart_at(cluster, addresses[1:] + addresses[:1])
            for node in cluster.nodes:
                self.assertEqual(node.get("/api/v1/jobs/kept?consistent=true").status, 200)

    def test_a_node_that_waits_to_join_answers_503(self):
        absent = Member(1)
        self.addCleanup(absent.close)
        node = Member(2, peers=[absent])
        self.addCleanup(node.close)
        node.begin()
        for answer in (node.get("/api/v1/jobs"), node.get("/api/v1/jobs/any"), node.get("/ping/0123456789abcdef"),
                       node.put("/api/v1/locks/l", {"capacity": 1}), node.post("/api/v1/pauses", {}),
                       node.post("/api/v1/jobs", {"name": "j", "locks": ["l"], **QUIET})):
            self.problem(answer, 503, "NO_LEADER", "no cluster yet")
        self.assertEqual([node.get(path).status for path in ("/live", "/metrics", "/api/v1/cluster/status")], [200] * 3)


class Twins(Case):
    def test_a_copy_never_stops_production(self):
        with QuickCluster().with_elections() as production:
            self.tick(production.leader())
            self.snapshot(production.leader())
            self.runs_on(*production.nodes)
            copy = self.restored(21, production.nodes).start()
            wait_for(lambda: "this cluster holds them" in warnings(copy) and copy.status()["pauses"], "the copy to hold its jobs")
            for node in production.nodes:
                wait_for(lambda: "this cluster runs the jobs" in warnings(node), f"{node.name} to name the copy")
            self.runs_on(*production.nodes)

            for node in production.nodes:  # a power cut: production has run for the shorter time, and has had no leader
                node.kill9()
            copy.stop()
            copy.start()
            for node in production.nodes:
                node.begin()
            production.settle()
            wait_for(lambda: TWIN in warnings(production.leader()), "the clusters to meet")
            self.runs_on(*production.nodes)
            self.assertEqual(production.leader().status()["pauses"], [])

            self.assertLess(copy.delete(f"/api/v1/pauses/{HOLD}").status, 300)  # too early
            wait_for(lambda: copy.log().count("all jobs are paused"), "the copy to hold its jobs again")
            self.runs_on(*production.nodes)
            self.assertNotIn(copy.name, {name for _, name in self.ticks()})
            self.assertIn("paused", {gap["reason"] for gap in copy.get("/api/v1/jobs/tick/missed").json["missed"]})

            for node in production.nodes:  # the administrator chooses the copy
                node.stop()
            self.assertLess(copy.delete(f"/api/v1/pauses/{HOLD}").status, 300)
            self.runs_on(copy)
            self.joins_anew(production.nodes[2].begin())  # its peers do not name the copy

    def test_the_old_cluster_starts_late(self):
        """Only the restored node knows the others, and they elect a leader before it calls."""
        with QuickCluster(size=1).with_elections() as old:
            node, = old.nodes
            self.tick(node)
            self.snapshot(node)
            node.stop()
            new = self.restored(21, [node]).start()
            wait_for(lambda: any(name == new.name for _, name in self.ticks()), "the restored cluster to run the job")
            node.start()
            wait_for(lambda: node.status()["pauses"] and "this cluster holds them" in warnings(node), "the old cluster to hold its jobs")
            wait_for(lambda: "this cluster runs the jobs" in warnings(new), "the restored cluster to name the old one")
            self.assertEqual(new.status()["pauses"], [])

    def test_a_second_restore_replaces_the_first(self):
        with QuickCluster(size=1) as old:
            write(old.nodes[0], name="kept", **QUIET)
            self.snapshot(old.nodes[0])
        first = self.restored(21).start()
        write(first, name="of-the-first", **QUIET)
        first.stop()
        second = self.restored(22).start()
        set_peers(first, [second.raft])
        first.begin()
        self.joins_anew(first)
        wait_for(lambda: jobs(first) == {"kept"}, "the jobs of the second restore")


class OldDisks(Case):
    def copy_disk(self, node):
        node.stop()
        shutil.copytree(node.data_dir, self.folder / node.name)
        node.start()

    def go_back(self, node):
        node.stop()
        shutil.rmtree(node.data_dir)
        shutil.move(self.folder / node.name, node.data_dir)

    def test_the_leader_repairs_its_followers(self):
        with QuickCluster() as cluster:
            leader, followers = cluster.leader(), cluster.followers()
            for node in followers:
                self.copy_disk(node)
            names = {write(leader, name=f"job-{i}", **QUIET)["name"] for i in range(10)}
            for node in followers:
                wait_for(lambda: jobs(node) == names, f"the jobs on {node.name}")
                self.go_back(node)
                node.begin()
                wait_for(lambda: "the log of this node is repaired" in node.log() and jobs(node) == names, f"{node.name} to catch up")
                self.assertIn("the log of this node was rolled back", node.log())
                self.assertRegex(leader.log(), f"the log of a member was rolled back.*node={node.name}")
            followers[0].stop()
            followers[0].start()  # its log has records of both formats
            self.assertEqual(warnings(cluster.settle()), "")

    def test_the_last_leader_saves_its_data(self):
        with QuickCluster().with_elections() as cluster:
            leader = cluster.leader()
            for node in cluster.followers():
                node.kill9()
            self.assertEqual(leader.post("/api/v1/cluster/snapshots").status, 201)

    def test_a_node_with_entries_that_the_leader_lacks_ends(self):
        with QuickCluster().with_elections() as cluster:
            leader, followers = cluster.leader(), cluster.followers()
            for node in followers:
                self.copy_disk(node)
            for i in range(10):
                write(leader, name=f"job-{i}", **QUIET)
            leader.kill9()
            for node in followers:
                self.go_back(node)
            for node in followers:
                node.begin()
            write(cluster.leader(), name="of-the-others", **QUIET)
            for _ in range(2):
                leader.spawn()
                self.assertEqual(leader.wait_exit(), 80)
                self.assertIn("has committed entries that the leader lacks", leader.log())
            wait_for(lambda: "do not delete its data" in warnings(cluster.leader()), "the new leader to warn")
            for node in followers:
                node.stop()
            leader.begin()
            self.assertLessEqual({f"job-{i}" for i in range(9)}, jobs(leader))
            self.snapshot(leader)  # the manual's advice for exit code 80
            leader.stop()
            leader.arguments = ["--restore-snapshot", str(self.folder / "snapshot")]
            leader.start()
            write(leader, name="after-the-restore", **QUIET)
            self.assertLessEqual({f"job-{i}" for i in range(9)}, jobs(leader))


if __name__ == "__main__":
    unittest.main()
