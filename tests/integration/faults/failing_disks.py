# ctest: tier=long part=faults
"""Stalls and fills real block devices under one node and under three, with both backends, and slows down the syncs of a leader. All in real time,
so that the kernel's writeback meets the stall too. slow_storage.py slows down all nodes."""
import collections
import contextlib
import json
import os
import re
import resource
import subprocess
import tempfile
import time
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import disks
from support.agents import LISTENS, PROGRAM, Agent, token
from support.ctl import CTL, DONE, RUN_FAILED
from support.harness import DEADLINE_S, Node, Receiver, TestCase, wait_for
from support.held_syncs import Syncs, alerts
from support.members import Cluster, write
from support.releases import NEWEST_RELEASE, programs_of

STATE_BYTES = 200 * 1000 * 1000
MOVE_S = 30  # within which an agent works through another node
LOST_S = 90  # by then, the hosts of a silent node are reported as lost
ALERT_S = 150  # a minute, and time for a busy machine
BACKENDS = "lmdb", "sqlite"


def check(node):
    return subprocess.run([CTL, "-s", node.address(), "status", "--check"], capture_output=True, timeout=DEADLINE_S, env={"PATH": os.environ["PATH"]})


def notify(node, receiver):
    answer = node.put("/api/v1/notifiers/ops", {"webhook": {"url": receiver.url}, "group_wait": "0s"})
    assert answer.status == 201, answer


def events(receiver):
    return [(one["event"], one["job"]) for *_, body in receiver.received for one in json.loads(body)["events"]]


def grow_state(node):
    """Returns the names of the large jobs."""
    names = []
    while sum(file.stat().st_blocks * 512 for file in node.data_dir.glob("state-*/*")) < STATE_BYTES:
        for _ in range(50):
            names.append(f"large-{len(names)}")
            write(node, name=names[-1], schedule="@manually", command="true #" + os.urandom(50000).hex())
    return names


def hang_loop(node, jobs):
    """Reads evicted jobs until the node does not respond. The device serves reads until a write blocks it."""
    unread = iter(jobs)

    def hangs():
        try:
            node.get(f"/api/v1/jobs/{next(unread)}", timeout=2)
        except TimeoutError:
            return "\nState:\tD" in Path(f"/proc/{node.process.pid}/status").read_text()
    wait_for(hangs, "the event loop to hang")


class Host:
    """An agent that is connected to a given node, with a job that runs each second."""

    def __init__(self, case, name, node, program=PROGRAM):
        self.agent = case.enterContext(Agent(name, program=program).join(token(node)))
        self.file = self.agent.work / "starts"
        self.file.touch()
        while self.links()[-1] != node.name:  # each start picks a node at random
            self.agent.stop()
            self.agent.start()
        write(node, name=name, schedule="@every 1s", placement={"hosts": [name]}, command=f"date +%s >>{self.file}")
        wait_for(self.file.read_text, "the first run on the host")

    def links(self):
        return re.findall(r"connected node=(\S+)", self.agent.log())

    def works_without(self, node):
        """Whether a run has just started through another node."""
        return self.links()[-1] != node.name and time.time() - int(self.file.read_text().split()[-1]) < 2


class RealDisks(TestCase):
    @classmethod
    def setUpClass(cls):
        resource.setrlimit(resource.RLIMIT_MEMLOCK, (0, 0))
        cls.released_agent = programs_of(NEWEST_RELEASE)[1]
        cls.folder = Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="chronos-stall-"))) / "disks"
        disks.make_folder(cls.folder)
        cls.addClassCleanup(subprocess.run, ["umount", "--lazy", "--recursive", cls.folder], check=True)

    def give_disk(self, node, backend, kind=disks.StallingDisk):
        disk = kind(self.folder / node.work.name)
        disk.create()
        self.addCleanup(node.close)  # a node that fails to start would keep its loop devices
        node.data_dir = disk.path / "data"
        node.environment["CHRONOS_STORAGE_BACKEND"] = backend
        return disk

    def add_hosts(self, node):
        wait_for(lambda: len(node.get("/api/v1/host-key").json["addresses"]) == 3, "all addresses")
        return [Host(self, "current", node), Host(self, "released", node, self.released_agent)]

    def await_move(self, hosts, node, since):
        wait_for(lambda: all(host.works_without(node) for host in hosts), "the hosts to work through other nodes", since + MOVE_S - time.monotonic())
        print(f"the hosts have left {node.name} after {time.monotonic() - since:.0f} s", flush=True)

    def stall(self, node, name, disk, large_jobs, hosts=()):
        """Commands and webhooks run each second, and each notes its due time."""
        receiver, work, file = self.enterContext(Receiver()), self.enterContext(Receiver()), node.work / "starts"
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
        self.assertRegex(Path(f"/proc/{node.process.pid}/status").read_text(), r"VmLck:\s+0 kB")
        with contextlib.ExitStack() as later, disk.stalled():
            began = time.monotonic()
            later.enter_context(subprocess.Popen(["sync", "--file-system", disk.path]))  # puts each dirty page under writeback
            hang_loop(node, large_jobs)
            if hosts:
                self.await_move(hosts, node, began)
            self.assertIn(f"the disk of {node.data_dir}", wait_for(lambda: alerts(receiver).get(title), "the alert", ALERT_S))
            if hosts:
                time.sleep(max(0, began + LOST_S - time.monotonic()))
            before = starts()

        wait_for(lambda: title in alerts(receiver, "recovered"), "the alert to close", ALERT_S)
        wait_for(lambda: node.get("/ready").status == 200, "the node to be ready")
        self.assertIn(f"the disk of node {name} did not respond", check(node).stdout.decode())
        wait_for(lambda: all(len(now) >= len(then) + 10 for now, then in zip(starts(), before)), "the jobs to run again", ALERT_S)
        for times in starts():
            self.assertEqual([moment for moment, count in collections.Counter(times).items() if count > 1], [])
        self.assertEqual(events(receiver).count(("held", title)), 1)
        self.assertNotIn("hosts_lost", dict(events(receiver)))

    def one_node(self, backend):
        node = Node()
        disk = self.give_disk(node, backend)
        with node:
            self.stall(node, "node-1", disk, grow_state(node))

    def three_nodes(self, backend):
        cluster = Cluster(extra=LISTENS).with_elections()
        own = {node: self.give_disk(node, backend) for node in cluster.nodes}
        with cluster:
            large_jobs = grow_state(cluster.leader())
            leader = cluster.settle()
            self.stall(leader, leader.name, own[leader], large_jobs, self.add_hosts(leader))

    def full_disks(self, backend):
        cluster = Cluster(extra=LISTENS).with_elections()
        own = {node: self.give_disk(node, backend, disks.Disk) for node in cluster.nodes}

        def fill(node):
            """Leaves enough for the log, so the node keeps working. It frees its reserve meanwhile."""
            wait_for(lambda: own[node].leave(3 << 20) or node.get("/health").json["disk"] == "critical", "the disk to be full")
        with cluster:
            first, second = cluster.followers()
            leader, hosts = cluster.leader(), self.add_hosts(first)
            began = time.monotonic()
            fill(first)
            self.await_move(hosts, first, began)

            fill(second)
            wait_for(lambda: all(host.links()[-1] == leader.name for host in hosts), "the hosts to find the only healthy node", MOVE_S)
            links = [host.links() for host in hosts]
            fill(leader)
            time.sleep(MOVE_S)
            self.assertEqual([host.links() for host in hosts], links)

    def with_both_backends(self, scene):
        with ThreadPoolExecutor() as pool:
            list(pool.map(scene, BACKENDS))

    def test_one_node(self):
        self.with_both_backends(self.one_node)

    def test_three_nodes(self):
        self.with_both_backends(self.three_nodes)

    def test_agents_leave_full_disks_while_a_node_is_healthy(self):
        self.with_both_backends(self.full_disks)


class Slow(TestCase):
    def test_a_leader_that_is_slower_than_the_others(self):
        cluster = Cluster().with_elections()
        syncs = {node: Syncs(node) for node in cluster.nodes}
        receiver = self.enterContext(Receiver())
        self.enterContext(cluster)
        node = cluster.leader()
        notify(node, receiver)
        write(node, name="often", schedule="@every 5s", command="true")

        title = f"node {node.name} has a slow disk"
        syncs[node].take(2500)
        cause = wait_for(lambda: alerts(receiver).get(title), "the alert", ALERT_S)
        self.assertRegex(cause, rf"the disk of {node.data_dir}/log took \d+\.\ds.*cluster.raft.election_timeout \(1s\)")
        self.assertRegex(node.log(), f"the disk is slow.*directory={node.data_dir}/log waited=.*election_timeout=1")
        self.assertEqual(check(node).returncode, RUN_FAILED)

        syncs[node].take(0)
        wait_for(lambda: title in alerts(receiver, "recovered"), "the alert to close", ALERT_S)
        wait_for(lambda: check(node).returncode == DONE, "the check to pass", ALERT_S)


if __name__ == "__main__":
    unittest.main()
