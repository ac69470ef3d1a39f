"""Real daemons on loopback that form one cluster.

Nodes are steady by default: the first one leads until it hands over, however long the machine stalls. A test calls `with_elections()` if it
ends, freezes or removes a leader. It also does if a node must notice a silence, a lost chunk of a snapshot, or its own removal."""
import functools
import itertools
import os
import socket
import time

from support.clock import Clock
from support.harness import Node, wait_for


ports = itertools.count(10000 + os.getpid() * 37 % 20000)
# Each test process has its own addresses, so that a node never connects to one of another test by mistake.
NETWORK = f"127.{os.getpid() // 256 % 128}.{os.getpid() % 256}"

FOUNDING_S = 3  # a node waits so long for an existing cluster before it founds one
PORTS_PER_BLOCK = 32
STEADY = {"CHRONOS_CLUSTER_RAFT_ELECTION_TIMEOUT": "10m", "CHRONOS_CLUSTER_RAFT_HEARTBEAT_TIMEOUT": "200ms"}


@functools.lru_cache(maxsize=None)
def claim_block(block):
    """Reserves these ports until this process ends, with the name of an abstract socket. False: another test has them."""
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as claim:
        try:
            claim.bind(f"\0test-ports-{block}")
        except OSError:
            return False
        claim.detach()
        return True


def free_port(host):
    """A port that stays free until the node binds it: no other test gets it, and the kernel uses higher ones for outgoing connections."""
    for port in ports:
        if not claim_block(port // PORTS_PER_BLOCK):
            continue
        with socket.socket() as s:
            try:
                s.bind((host, port))
                return port
            except OSError:
                continue


class Member(Node):
    """Node `number` of a cluster, at NETWORK.<number>; it asks the nodes in `peers` to admit it."""

    def __init__(self, number, peers=(), bootstrap=False, name=None, extra="", clock=None):
        self.number, self.name = number, name or f"chronos-{number}"
        self.host = f"{NETWORK}.{number}"
        self.raft = f"{self.host}:{free_port(self.host)}"
        listed = ", ".join(f'"{p.raft}"' for p in peers)
        super().__init__(f"""
cluster:
  node_id: {self.name}
  raft:
    address: {self.raft}
    peers: [{listed}]
    bootstrap: {"true" if bootstrap else "false"}
    heartbeat_timeout: 500ms
    election_timeout: 1000ms
executors:
  shell: {{}}
{extra}
""", environment={"CHRONOS_CLUSTER_NODE_ID": self.name, **STEADY}, clock=clock)

    def begin(self):
        """Starts the node and waits only until it listens, because a majority may be missing."""
        self.spawn()
        self.port = int(wait_for(self._port, "the node to listen")[1])
        return self

    def status(self):
        return self.get("/api/v1/cluster/status").json

    def with_elections(self):
        """From its next start, the node has the timeouts of its configuration file."""
        for name in STEADY:
            del self.environment[name]
        return self


class Cluster:
    def __init__(self, size=3, extra="", clock=None):
        self.nodes = []
        self.settled = {}  # for each node: its process and the `since` of its row at the last settle()
        for number in range(1, size + 1):
            self.nodes.append(Member(number, peers=self.nodes[:], bootstrap=number == 1, extra=extra, clock=clock))

    def __enter__(self):
        for node in self.nodes:  # the order of the documentation: the first node is the leader before the others join
            node.start()
        self.settle()
        return self

    def __exit__(self, kind=None, *ignored):
        for node in self.nodes:
            if kind and node.process:  # the logs show what went wrong
                print(f"--- {node.name}: {node.process.poll()}\n{node.log()[-4000:]}", flush=True)
            node.close()

    def with_elections(self):
        for node in self.nodes:
            node.with_elections()
        return self

    def running(self):
        return [n for n in self.nodes if n.process and n.process.poll() is None]

    def settle(self):
        """Waits until every running node agrees on a running leader, all members vote, and the running nodes take runs."""
        def agreed():
            states = [n.status() for n in self.running()]
            leaders = {s["leader_id"] for s in states}
            alive = {n.name for n in self.running()}
            voters = all(len(s["peers"]) == len(self.nodes) and all(p["state"] != "Learner" for p in s["peers"]) for s in states)
            return voters and len(leaders) == 1 and leaders <= alive and all(n.get("/ready").status == 200 for n in self.running())
        wait_for(agreed, "the nodes to agree on a leader")
        wait_for(self.take_runs, "the nodes to take runs")
        return self.leader()

    def take_runs(self):
        """Whether each running node knows that all of them do. A killed process leaves its row behind, so that row does not count."""
        running, seen = self.running(), {}
        for observer in running:
            rows = {row["id"]: row for row in observer.get("/api/v1/cluster/nodes").json["nodes"]}
            for node in running:
                row = rows.get(node.name)
                if not row or not row["capacity"]:
                    return False
                process, since = self.settled.get(node, (None, None))
                if process is not node.process and since == row["since"]:
                    return False
                if isinstance(node, Member):  # a node of the world restarts in no time, so its `since` can repeat
                    seen[node] = node.process, row["since"]
        self.settled |= seen
        return True

    def leader(self):
        def leads():
            return next((n for n in self.running() if n.status()["is_leader"]), None)
        return wait_for(leads, "a leader")

    def followers(self):
        leader = self.leader()
        return [n for n in self.running() if n is not leader]

    def step(self, seconds, frozen=None):
        """Steps the clock, and waits until the leader has heard from each running node. So they keep leases that are much longer than a step."""
        leader, names = self.leader(), {node.name for node in self.running() if node is not frozen}
        leader.clock.step(seconds)

        def heard():
            return all(row["last_contact_ms"] < 1000 * seconds for row in leader.get("/api/v1/cluster/nodes").json["nodes"] if row["id"] in names)
        wait_for(heard, "each node to answer after the step")


class QuickCluster(Cluster):
    """Steps over FOUNDING_S. Afterwards its clock shows the time of the machine, or `now`."""

    def __init__(self, size=3, extra="", now=None):
        self.clock = Clock((now or time.time()) - FOUNDING_S)
        super().__init__(size, extra, self.clock)
        for node in self.nodes:  # a heartbeat that is under way during a step looks like clock skew, and the leader would hand over
            node.environment["CHRONOS_SCHEDULER_CLOCK_TOLERANCE"] = "1h"

    def __enter__(self):
        first, *others = self.nodes
        first.begin()
        wait_for(lambda: "chronos started" in first.log(), "the node to start")
        self.clock.step(FOUNDING_S)
        wait_for(lambda: first.get("/ready").status == 200, "the node to found the cluster")
        for node in others:
            node.start()
        self.settle()
        return self

    def __exit__(self, *arguments):
        super().__exit__(*arguments)
        self.clock.close()


def hears_leader(follower, count=1):
    """Waits until the follower has had so many new messages from the leader, such as heartbeats."""
    ages = []

    def heard():
        ages.append(follower.metric("chronos_raft_last_contact"))
        return sum(after < before for before, after in zip(ages, ages[1:])) >= count
    wait_for(heard, f"{count} messages of the leader")


def write(node, **job):
    """Creates a job, and repeats the request if it was certainly not executed."""
    def try_once():
        answer = node.post("/api/v1/jobs", job)
        if answer.status == 503:
            return None
        assert answer.status == 201, answer
        return answer.json
    return wait_for(try_once, "the write to be taken")


QUIET = {"schedule": "@manually", "executor": "shell", "config": {"command": "true"}}
