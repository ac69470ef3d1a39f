# ctest: tier=ci once release timeout=600
# ctest: tier=long part=cluster_condition full -- -k upgrade -k hangs
"""Three nodes report their own trouble, and restart one by one without repeating work."""
import fcntl
import json
import os
import shutil
import subprocess
import threading
import unittest
from concurrent.futures import ThreadPoolExecutor

from support.clock import Clock
from support.ctl import CTL
from support.fleet import Fleet
from support.harness import DEADLINE_S, Receiver, TestCase, wait_for
from support.members import QUIET, QuickCluster, free_port, write
from support.cases.tls import Authority

LOOK_S = 5
GATED_SYNC = """
#include <sys/file.h>
#include <sys/syscall.h>
#include <unistd.h>
int fdatasync(int fd)
{
    int gate = open(GATE, O_RDONLY | O_CLOEXEC);
    flock(gate, LOCK_SH);
    close(gate);
    return syscall(SYS_fdatasync, fd);
}
"""


class Condition(TestCase):
    def setUp(self):
        self.receiver = self.enterContext(Receiver())
        self.cluster = QuickCluster()
        self.first, self.second, self.third = self.cluster.nodes
        for node in self.cluster.nodes:
            node.environment["CHRONOS_EXECUTORS_LEASE_TIMEOUT"] = "10m"

    def start(self):
        self.enterContext(self.cluster)
        answer = self.first.put("/api/v1/notifiers/ops", {"webhook": {"url": self.receiver.url}, "group_wait": "0s"})
        self.assertEqual(answer.status, 201, answer)

    def titles(self, event="held"):
        return sorted(one["job"] for *_, body in self.receiver.received for one in json.loads(body)["events"] if one["event"] == event)

    def problems(self):
        return sorted((one["kind"], one["subject"]) for one in self.first.get("/api/v1/problems").json["problems"])

    def step_until(self, condition, what):
        wait_for(lambda: condition() or self.cluster.step(LOOK_S), what, 8 * DEADLINE_S)

    def give_key(self, node, digit):
        path = node.work / "secrets.key"
        path.touch(0o600)
        path.write_text(digit * 64 + "\n")
        node.environment["CHRONOS_SECRETS_KEY_FILE"] = str(path)

    def test_a_dead_node_and_then_a_lost_quorum(self):
        self.cluster.with_elections()
        self.start()
        self.third.kill9()
        self.step_until(self.titles, "a message")
        self.assertEqual(self.titles(), ["node chronos-3 is down"])
        wait_for(lambda: self.problems() == [("node_down", "node chronos-3")], "the problem")
        self.assertEqual((self.first.metric("chronos_raft_peers"), self.first.metric('chronos_raft_peers{state="reachable"}')), (3, 2))

        self.second.kill9()
        self.cluster.clock.step_until(lambda: "node chronos-1 has no quorum" in self.titles(), "the survivor's own message", LOOK_S)
        self.assertIn("cannot reach chronos-", json.loads(self.receiver.received[-1][3])["text"])
        self.assertFalse(self.first.get("/health").json["quorum"])

        self.second.start()
        self.third.start()
        self.cluster.settle()
        self.step_until(lambda: set(self.titles("recovered")) == set(self.titles()) and not self.problems(), "both alerts to close")

    def test_a_run_on_a_dead_node_is_shown_as_waiting(self):
        self.start()
        self.first.create(name="backup", schedule="@manually", command="sleep 600", placement={"node": "chronos-3"})
        self.first.post("/api/v1/jobs/backup/trigger")
        wait_for(lambda: self.first.executions("backup", status="running"), "the run")
        self.third.crash()
        self.step_until(lambda: ("node_down", "node chronos-3") in self.problems(), "the problem")
        self.assertEqual(self.first.get("/api/v1/jobs/backup").json["health"]["shown"]["activity"], "waiting")

    def test_a_node_that_keeps_failing(self):
        self.start()
        for _ in range(3):
            self.assertEqual(self.problems(), [])
            self.third.kill9()
            wait_for(lambda: self.first.metric('chronos_raft_peers{state="reachable"}') == 2, "the link to end")
            for _ in range(4):
                self.cluster.step(LOOK_S)
            self.third.start()
            self.cluster.settle()
            for _ in range(2):
                self.cluster.step(LOOK_S)
        self.step_until(self.titles, "a message")
        self.assertEqual(self.titles(), ["node chronos-3 keeps failing"])
        self.step_until(lambda: not self.problems(), "the problem to end")

    def test_orderly_stops_are_no_failures(self):
        self.start()
        for _ in range(3):
            self.third.stop()
            wait_for(lambda: self.first.metric('chronos_raft_peers{state="reachable"}') == 2, "the link to end")
            for _ in range(4):
                self.cluster.step(LOOK_S)
            self.third.start()
            self.cluster.settle()
            for _ in range(2):
                self.cluster.step(LOOK_S)
            self.assertEqual(self.problems(), [])

    def test_runs_avoid_a_node_with_another_key_until_it_has_ours(self):
        for node, digit in zip(self.cluster.nodes, "aab"):
            self.give_key(node, digit)
        self.start()
        self.assertEqual(self.first.put("/api/v1/variables/SHOP", {"value": "invented", "secret": True}).status, 201)
        write(self.first, name="dump", schedule="@manually", command='test "$P" = invented', env={"P": "${var:SHOP}"}, placement="spread", retry_policy={"max_attempts": 1})

        def node_of_run():
            run = self.first.ended(self.first.trigger("dump")["id"])
            self.assertEqual(run["status"], "success")
            return run["node_id"]
        self.assertNotIn(self.third.name, [node_of_run() for _ in range(6)])
        self.step_until(self.problems, "a problem")
        self.assertEqual(self.problems(), [("secrets_key", "the cluster")])

        self.give_key(self.third, "a")
        self.step_until(lambda: not self.problems(), "the node to announce the key")
        wait_for(lambda: node_of_run() == self.third.name, "a run on that node")

    def test_disk_clock_certificate_and_hosts(self):
        authority = Authority(self.first.work, 365)
        for serial, (node, days) in enumerate(zip(self.cluster.nodes, (365, 2, 365)), 1):
            node.config = node.config.replace("    heartbeat_timeout", authority.sign(node.name, serial, days) + "\n    heartbeat_timeout")
        self.first.config += f'agents: {{address: "{self.first.host}:{free_port(self.first.host)}"}}\n'
        self.second.environment["CHRONOS_STORAGE_MIN_FREE"] = f"{2 * shutil.disk_usage(self.second.work).free >> 20}MiB"
        self.cluster.clock.set(self.cluster.clock.now() + 36 * 3600)
        self.third.clock = self.enterContext(Clock(self.cluster.clock.now() + 6 * 3600))
        self.start()
        self.enterContext(Fleet(self.first)).add("web-1")

        wanted = {"node chronos-2 is low on disk space", "node chronos-2 needs a new certificate", "node chronos-3 has clock skew",
                  "the cluster has no failover for its hosts"}
        self.step_until(lambda: wanted <= set(self.titles()) or self.third.clock.step(LOOK_S), "a message about each")
        self.assertEqual(set(self.titles()), wanted)

        bundle = self.first.work / "bundle.tar.gz"
        subprocess.run([CTL, "-s", self.first.address(), "debug", "bundle", "-f", bundle], check=True, capture_output=True)
        self.assertIn("web-1", subprocess.check_output(["tar", "-xOf", bundle, "--wildcards", "*/hosts.json"], text=True))

    def test_an_expiring_ca_and_then_a_full_disk(self):
        self.cluster.nodes.pop().close()
        self.cluster.nodes.pop().close()
        node = self.first
        node.config = node.config.replace("    heartbeat_timeout", Authority(node.work, 2).sign(node.name, 1, 365) + "\n    heartbeat_timeout")
        self.cluster.clock.set(self.cluster.clock.now() + 36 * 3600)
        self.start()
        self.step_until(self.titles, "a message")
        self.assertIn("the certificate of its CA", json.loads(self.receiver.received[0][3])["text"])

        node.stop()
        node.environment["CHRONOS_STORAGE_MIN_FREE"] = f"{8 * shutil.disk_usage(node.work).free >> 20}MiB"
        node.begin()
        self.cluster.clock.step_until(lambda: "node chronos-1 has a full disk" in self.titles(), "the node's own message", LOOK_S)

    def test_leadership_does_not_move_to_a_drained_node(self):
        self.start()
        transfer = "/api/v1/cluster/transfer-leadership"
        for node in (self.second, self.third):
            self.assertEqual(self.first.patch(f"/api/v1/cluster/nodes/{node.name}", {"drained": True}).status, 204)
        self.problem(self.first.post(transfer, {}), 409, "CONFLICT", "is drained")

        self.first.patch("/api/v1/cluster/nodes/chronos-3", {"drained": False})
        self.problem(self.first.post(transfer, {"node_id": "chronos-2"}), 409, "CONFLICT", "is drained")
        self.assertEqual(self.first.post(transfer, {}).status, 200)
        self.assertIs(self.cluster.settle(), self.third)

        self.first.kill9()
        wait_for(lambda: self.third.metric("chronos_raft_peers_reachable") == 2, "the link to end")
        self.assertIn("no quorum", subprocess.check_output([CTL, "-s", self.third.address(), "node", "drain", "chronos-2"], stderr=subprocess.STDOUT, text=True))

    def test_a_rolling_restart_with_drain_starts_each_run_once(self):
        self.start()
        journal, runs = self.first.work / "journal", []
        journal.touch()
        for node in self.cluster.nodes:
            with open(node.work / "gate", "w") as gate:
                fcntl.flock(gate, fcntl.LOCK_EX)
                write(node, name=node.name, schedule="@manually", command=f"echo $CHRONOS_EXECUTION_ID >>{journal}; flock -s {gate.name} true",
                      concurrency="allow", timeout="1h", placement="spread")

                def starts_there(node=node):
                    runs.append(node.trigger(node.name)["id"])
                    wait_for(lambda: runs[-1] in journal.read_text(), "the run to start")
                    return wait_for(lambda: node.execution(runs[-1])["node_id"], "its node") == node.name
                wait_for(starts_there, "a run on this node")
                awaited = runs[-1]
                drain = subprocess.Popen([CTL, "-s", node.address(), "node", "drain", node.name, "--wait"], stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True)
                self.enterContext(drain)
                self.addCleanup(drain.kill)
                self.assertRegex("".join(drain.stderr.readline() for _ in range(4)), f"(?s)notifier ops connects to localhost.*{awaited}")
                wait_for(lambda node=node: self.cluster.settle() is not node, "another leader")
                self.assertEqual([starts_there() for _ in range(3)], [False] * 3)
                for _ in range(20):  # five minutes
                    self.cluster.step(15)
                self.assertIsNone(drain.poll())
            self.assertEqual(drain.wait(DEADLINE_S), 0)
            node.stop()
            node.start()
            self.assertEqual(self.cluster.settle().patch(f"/api/v1/cluster/nodes/{node.name}", {"drained": False}).status, 204)
            self.assertEqual({node.ended(run)["status"] for run in runs}, {"success"})
        self.assertEqual(sorted(journal.read_text().split()), sorted(runs))
        self.assertEqual((self.receiver.received, self.problems()), ([], []))

    def test_edits_through_a_follower_get_their_turn(self):
        self.start()
        write(self.third, name="shared", **QUIET)
        is_over = threading.Event()

        def edit_on_leader():
            while not is_over.is_set():
                self.first.patch("/api/v1/jobs/shared", {"description": os.urandom(4).hex()})
        with ThreadPoolExecutor(4) as pool:
            for _ in range(4):
                pool.submit(edit_on_leader)
            try:
                statuses = [self.third.patch("/api/v1/jobs/shared", {"tags": {f"t{i}": "x"}}, headers={"Idempotency-Key": f"k{i}"}).status for i in range(10)]
            finally:
                is_over.set()
        self.assertEqual((statuses, len(self.third.get("/api/v1/jobs/shared").json["tags"])), ([200] * 10, 10))

    if os.environ.get("CHRONOS_TEST_SCALE") == "full":

        def test_an_upgrade_within_one_level(self):
            version = subprocess.check_output([self.third.program, "--version"]).split()[1]
            newer = self.third.work / "bin/chronos"
            newer.parent.mkdir()
            (self.third.work / "lib").symlink_to(self.third.program.parents[1] / "lib")
            start = version[:4]  # an optimised program has the text in its instructions, four bytes at a time
            newer.write_bytes(self.third.program.read_bytes().replace(start, b"9" + start[1:]))
            newer.chmod(0o700)
            self.third.program = newer
            self.start()
            self.step_until(self.titles, "a message")
            self.assertEqual(self.problems(), [("upgrade", "the cluster")])

        def test_a_node_whose_disk_hangs(self):
            library, gate = self.third.work / "sync.so", self.third.work / "gate"
            gate.touch()
            subprocess.run(["gcc", "-shared", "-fPIC", f'-DGATE="{gate}"', "-o", library, "-xc", "-"], input=GATED_SYNC, text=True, check=True)
            self.third.environment |= {"LD_PRELOAD": str(library), "ASAN_OPTIONS": "verify_asan_link_order=0"}
            self.start()
            with open(gate) as held:
                fcntl.flock(held, fcntl.LOCK_EX)
                write(self.first, name="often", schedule="@every 5s", command="true", concurrency="allow")
                self.step_until(lambda: ("node_behind", "node chronos-3") in self.problems(), "the problem")
                self.step_until(self.titles, "a message")
            self.first.delete("/api/v1/jobs/often")
            self.step_until(lambda: not self.problems(), "the node to catch up")


if __name__ == "__main__":
    unittest.main()
