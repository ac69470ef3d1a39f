# ctest: tier=long part=faults
"""Stalls real block devices under one node and under three, with both backends, and slows down the syncs of a cluster. All in real time, so that
the kernel's writeback meets the stall too."""
import collections
import contextlib
import os
import subprocess
import tempfile
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import disks
from support.ctl import CTL, DONE, RUN_FAILED
from support.harness import DEADLINE_S, Node, Receiver, TestCase, wait_for
from support.held_syncs import Syncs, alerts
from support.members import Cluster, write

ALERT_S = 150  # a minute, and time for a busy machine
BACKENDS = "lmdb", "sqlite"


def check(node):
    return subprocess.run([CTL, "-s", node.address(), "status", "--check"], capture_output=True, timeout=DEADLINE_S, env={"PATH": os.environ["PATH"]})


def notify(node, receiver):
    answer = node.put("/api/v1/notifiers/ops", {"webhook": {"url": receiver.url}, "group_wait": "0s"})
    assert answer.status == 201, answer


class Stall(TestCase):
    @classmethod
    def setUpClass(cls):
        cls.folder = Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="chronos-stall-"))) / "disks"
        disks.make_folder(cls.folder)
        cls.addClassCleanup(subprocess.run, ["umount", "--lazy", "--recursive", cls.folder], check=True)

    def give_disk(self, node, backend):
        disk = disks.StallingDisk(self.folder / node.work.name)
        disk.create()
        self.addCleanup(node.close)  # a node that fails to start would keep its loop devices
        node.data_dir = disk.path / "data"
        node.environment["CHRONOS_STORAGE_BACKEND"] = backend
        return disk

    def stall(self, node, name, disk, receiver):
        """Commands and webhooks run each second, and each notes its due time."""
        work, file = self.enterContext(Receiver()), node.work / "starts"
        file.touch()
        notify(node, receiver)
        write(node, name="command", schedule="@every 1s", command=f"echo $CHRONOS_SCHEDULED_TIME | tee -a {file}")
        write(node, name="webhook", schedule="@every 1s", webhook={"url": work.url})

        def starts():
            keys = [{key.lower(): value for key, value in headers.items()}["x-chronos-scheduled-time"] for _, _, headers, _ in work.received]
            return file.read_text().split(), keys
        wait_for(lambda: min(map(len, starts())) >= 3, "the first runs")

        title = f"node {name} has a disk that does not respond"
        disk.evict(node.process.pid)
        with contextlib.ExitStack() as later, disk.stalled():
            later.enter_context(subprocess.Popen(["sync", "--file-system", disk.path]))  # puts each dirty page under writeback
            self.assertIn(f"the disk of {node.data_dir}", wait_for(lambda: alerts(receiver).get(title), "the alert", ALERT_S))
            self.assertEqual(node.get("/ready").status, 503)
            self.assertEqual(node.get("/health").json["status"], "unhealthy")
            checked = check(node)
            self.assertEqual((checked.returncode, b"does not respond" in checked.stdout), (RUN_FAILED, True), checked)
            before = starts()

        wait_for(lambda: title in alerts(receiver, "recovered"), "the alert to close", ALERT_S)
        wait_for(lambda: node.get("/ready").status == 200, "the node to be ready")
        wait_for(lambda: all(len(now) >= len(then) + 10 for now, then in zip(starts(), before)), "the jobs to run again", ALERT_S)
        for times in starts():
            self.assertEqual([time for time, count in collections.Counter(times).items() if count > 1], [])

    def one_node(self, backend):
        node = Node()
        disk = self.give_disk(node, backend)
        with Receiver() as receiver, node:
            self.stall(node, "node-1", disk, receiver)

    def three_nodes(self, backend):
        cluster = Cluster().with_elections()
        own = {node: self.give_disk(node, backend) for node in cluster.nodes}
        with Receiver() as receiver, cluster:
            leader = cluster.leader()
            self.stall(leader, leader.name, own[leader], receiver)
            self.assertIn("has given up its leadership", leader.log())

    def test_one_node(self):
        with ThreadPoolExecutor() as pool:
            list(pool.map(self.one_node, BACKENDS))

    def test_three_nodes(self):
        with ThreadPoolExecutor() as pool:
            list(pool.map(self.three_nodes, BACKENDS))


class Slow(TestCase):
    def test_the_leader_and_then_all_nodes(self):
        cluster = Cluster().with_elections()
        syncs = {node: Syncs(node) for node in cluster.nodes}
        receiver = self.enterContext(Receiver())
        self.enterContext(cluster)
        leader = cluster.leader()
        notify(leader, receiver)
        write(leader, name="often", schedule="@every 5s", command="true")

        def names_disk(node, title):
            cause = wait_for(lambda: alerts(receiver).get(f"node {node.name} {title}"), f"an alert that {node.name} {title}", ALERT_S)
            self.assertRegex(cause, rf"the disk of {node.data_dir}/log took \d+\.\ds.*cluster.raft.election_timeout \(1s\)")
            self.assertNotIn("connected", cause)
            self.assertRegex(node.log(), f"the disk is slow.*directory={node.data_dir}/log waited=.*election_timeout=1")
            self.assertEqual(check(node).returncode, RUN_FAILED)

        syncs[leader].take(2500)
        names_disk(leader, "has a slow disk")
        for one in syncs.values():
            one.take(2500)
        for node in cluster.nodes:
            names_disk(node, "has no quorum")

        for one in syncs.values():
            one.take(0)
        wait_for(lambda: {title for title in alerts(receiver) if title.startswith("node ")} <= set(alerts(receiver, "recovered")), "all alerts to close", ALERT_S)
        wait_for(lambda: check(leader).returncode == DONE, "the check to pass", ALERT_S)


if __name__ == "__main__":
    unittest.main()
