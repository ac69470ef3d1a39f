"""The faults, each as a context: it begins on entry, ends on exit, and returns a description on entry.

`stops` says whether the cluster may have no working majority during the fault; the rule for slots is then less strict. `planned` is what an
operator does on any day: the rule is as strict as without a fault.
"""
import concurrent.futures
import shutil
import signal
import threading
import time
from contextlib import contextmanager
from dataclasses import dataclass
from typing import Callable

from support.harness import BUILD, wait_for
from nodes import JOBS, PATIENCE_S, certain, power_off, send


@dataclass
class Fault:
    name: str
    happen: Callable
    stops: bool = True
    network: bool = False  # never two of these at the same time
    process: bool = False  # nor two of these
    ahead_s: float = 0.0
    freezes: bool = False
    planned: bool = False
    alone: bool = False  # never together with another fault
    long: bool = False    # only in long runs

    def goes_with(self, other):
        is_same_kind = self is other or (self.network and other.network) or (self.process and other.process)
        return not (is_same_kind or self.alone or other.alone)


FAULTS = {}
# Each round of a mix has one of each of these, then two of the others.
KINDS = {
    "kill": ("kill_leader", "kill_some", "kill_all", "kill_again"),
    "restart": ("crash", "rolling_restart"),
    "stop": ("stop", "kill_supervisor"),
    "power": ("power_cut", "power_cut_all"),
    "pause": ("pause",),
    "partition": ("partition_leader", "partition", "partition_all", "one_way", "bridge"),
    "clock": ("clock_step", "clock_jump"),
    "disk": ("full_disk", "filling_disk"),
    "disaster": ("old_disk", "old_disk_of_leader", "new_address", "new_addresses", "restore"),
}


def fault(**traits):
    def add(function):
        FAULTS[function.__name__] = Fault(function.__name__, contextmanager(function), **traits)
        return function
    return add


def deck(rng, without, is_long):
    """Faults without end, in rounds."""
    pool = {f.name: f for f in FAULTS.values() if f.name not in without and (is_long or not f.long)}
    others = [f for f in pool.values() if not any(f.name in names for names in KINDS.values())]
    while True:
        some = [rng.choice(those) for names in KINDS.values() if (those := [pool[n] for n in names if n in pool])]
        rng.shuffle(some)
        yield from some + rng.sample(others, min(2, len(others)))


def names(nodes):
    return ", ".join(n.name for n in nodes)


def some(cluster, rng, count=1):
    return rng.sample(cluster.nodes, count)


def minority(cluster, rng):
    return some(cluster, rng, rng.randint(1, (len(cluster.nodes) - 1) // 2))


def part(cluster, left, right):
    for one in left:
        for other in right:
            cluster.network.cut(one.number, other.number)


# --- the network ---

@fault(network=True, stops=False)
def partition_leader(cluster, _):
    """Cuts off the leader, in both directions."""
    leader = cluster.await_leader()
    part(cluster, [leader], [n for n in cluster.nodes if n is not leader])
    yield names([leader])
    cluster.network.heal()


@fault(network=True, stops=False)
def partition(cluster, rng):
    """Cuts off a minority, in both directions."""
    few = minority(cluster, rng)
    part(cluster, few, [n for n in cluster.nodes if n not in few])
    yield f"{names(few)} | the others"
    cluster.network.heal()


@fault(network=True)
def partition_all(cluster, _):
    """Cuts off every node from every other."""
    for i, node in enumerate(cluster.nodes):
        part(cluster, [node], cluster.nodes[i + 1:])
    yield "each alone"
    cluster.network.heal()


@fault(network=True, stops=False)
def one_way(cluster, rng):
    """The leader or another node receives nothing, or nobody receives anything from it."""
    node = rng.choice((cluster.await_leader(), rng.choice(cluster.nodes)))
    is_deaf = rng.random() < 0.5
    for other in cluster.nodes:
        if other is not node:
            cluster.network.drop(*((other.number, node.number) if is_deaf else (node.number, other.number)))
    yield f"{node.name} {'hears nobody' if is_deaf else 'is heard by nobody'}"
    cluster.network.heal()


@fault(network=True, stops=False)
def bridge(cluster, rng):
    """Two groups of nodes that are connected only through one node."""
    order = some(cluster, rng, len(cluster.nodes))
    middle, half = order[0], len(order) // 2
    part(cluster, order[1:1 + half], order[1 + half:])
    yield f"{names(order[1:1 + half])} - {middle.name} - {names(order[1 + half:])}"
    cluster.network.heal()


@fault(network=True)
def delay(cluster, rng):
    """Slow links that reorder and duplicate packets."""
    chosen = some(cluster, rng, rng.randint(1, len(cluster.nodes)))
    ms, jitter, twice = rng.choice((5, 30, 100)), rng.choice((0, 10, 50)), rng.choice((0, 0.05))
    for node in chosen:
        cluster.network.plug(node.number, ms, jitter, twice, rng.getrandbits(32))
    yield f"{names(chosen)}: {ms}-{ms + jitter} ms each way, {twice:.0%} twice"
    cluster.network.heal()


@fault(network=True)
def loss(cluster, rng):
    """Packets between all nodes get lost."""
    percent = rng.choice((2, 10, 30))
    for one in cluster.nodes:
        for other in cluster.nodes:
            if one is not other:
                cluster.network.lose(one.number, other.number, percent)
    yield f"{percent}% of all packets"
    cluster.network.heal()


# --- processes ---

def kill(nodes):
    for node in nodes:
        node.kill9()
    yield names(nodes)
    for node in nodes:
        node.start()


@fault(stops=False, process=True)
def kill_leader(cluster, _):
    """kill -9."""
    yield from kill([cluster.await_leader()])


@fault(stops=False, process=True)
def kill_some(cluster, rng):
    """kill -9 of a minority."""
    yield from kill(minority(cluster, rng))


@fault(alone=True)
def kill_all(cluster, _):
    """kill -9 of all nodes at the same time."""
    yield from kill(cluster.nodes)


@fault(stops=False, process=True)
def kill_again(cluster, rng):
    """kill -9, and some more times while the node starts."""
    node = rng.choice((cluster.await_leader(), rng.choice(cluster.nodes)))
    times = [rng.uniform(0.02, 1.5) for _ in range(rng.randint(2, 6))]
    node.kill9()
    for seconds in times:
        node.start()
        run_for(seconds)
        node.kill9()
    yield f"{node.name}: {len(times)} times"
    node.start()


@fault(stops=False, process=True)
def crash(cluster, rng):
    """kill -9 of a minority, and a start at once."""
    nodes = minority(cluster, rng)
    for node in nodes:
        node.kill9()
        node.start()
    yield names(nodes)


@fault(stops=False, process=True)
def kill_supervisor(cluster, rng):
    """kill -9 of the processes that own the commands of a node."""
    node, begin = rng.choice(cluster.nodes), time.time()
    supervisors = node.pids("chronos-supervi")  # the kernel cuts names
    send(supervisors, signal.SIGKILL)
    node.note("supervisor killed", begin)
    yield f"{node.name}: {len(supervisors)} of them"


@fault(stops=False, freezes=True, process=True)
def pause(cluster, rng):
    """SIGSTOP, of the leader or of any node."""
    node = rng.choice((cluster.await_leader(), rng.choice(cluster.nodes)))
    node.pause()
    yield node.name
    node.thaw()


@fault(stops=False, planned=True, process=True)
def stop(cluster, rng):
    """SIGTERM for the leader or any node, and a start some seconds later."""
    node = rng.choice((cluster.await_leader(), rng.choice(cluster.nodes)))
    node.stop()
    yield node.name
    node.start()  # run.py waits until it is ready, when the other fault has ended too


@fault(stops=False, planned=True, alone=True)
def rolling_restart(cluster, rng):
    """`systemctl restart`, one node after the other; each waits until the one before is back."""
    order = some(cluster, rng, len(cluster.nodes))
    for node in order:
        wait_for(node.restart().is_ready, f"{node.name} to be ready again", PATIENCE_S)
    yield names(order)


@contextmanager
def upgrade(cluster, rng):
    """A node of the last release restarts with the programs of this build. It is not drained."""
    yield rng.choice([n for n in cluster.nodes if n.build != BUILD]).restart(BUILD).name


UPGRADE = Fault("upgrade", upgrade, stops=False, planned=True, process=True)


@fault(stops=False, planned=True, alone=True)
def transfer(cluster, rng):
    """Hands leadership over a few times."""
    count = rng.randint(1, 4)
    for _ in range(count):
        cluster.await_leader().request("POST", "/api/v1/cluster/transfer-leadership")  # refused while another hand-over is running
    yield f"{count} times"


# --- the machine ---

def cut_power(nodes):
    power_off(*nodes)
    yield names(nodes)
    for node in nodes:
        node.power_on()
    for node in nodes:
        wait_for(node.is_ready, f"{node.name} to rebuild its state", PATIENCE_S)


@fault(stops=False, alone=True)
def power_cut(cluster, rng):
    """The leader or a minority loses its processes and all data that it has not synced."""
    yield from cut_power(rng.choice(([cluster.await_leader()], minority(cluster, rng))))


@fault(alone=True)
def power_cut_all(cluster, _):
    """The same for all nodes at once, so that no node can repair another."""
    yield from cut_power(cluster.nodes)


@fault()
def slow_disk(cluster, rng):
    """Each sync takes long, on the leader or another node."""
    node = rng.choice((cluster.await_leader(), rng.choice(cluster.nodes)))
    delay_s = rng.choice((0.05, 0.3, 1.5))
    node.set_control(sync_delay_s=delay_s)
    yield f"{node.name}: {delay_s} s each sync"
    node.set_control()


@fault()
def full_disk(cluster, rng):
    """The disk is nearly full, so that writes are refused; or completely full."""
    node = rng.choice((cluster.await_leader(), rng.choice(cluster.nodes)))
    left = rng.choice((12 << 20, 1 << 20, 0))
    node.disk.leave(left)
    yield f"{node.name}: {left >> 20} MiB left"
    node.disk.free()


@fault()
def filling_disk(cluster, rng):
    """The disk fills up while the node writes, through all limits down to the last byte."""
    node = rng.choice((cluster.await_leader(), rng.choice(cluster.nodes)))
    step, over = rng.choice((64 << 10, 1 << 20)), threading.Event()

    def fill():
        for free in range(20 << 20, -1, -step):
            node.disk.leave(free)
            if over.wait(2.0 * step / (20 << 20)):
                return
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        filling = pool.submit(fill)
        yield f"{node.name}: from 20 MiB to none, by {step >> 10} KiB"
        over.set()
        filling.result()
    node.disk.free()


# For this time after a clock was set back, the others count it as ahead (core/replication/lease/clocks.h). Two such clocks of three are a majority.
CLOCK_SEEN_S = 10


def set_clock(cluster, rng, seconds):
    run_for(max(0.0, cluster.clock_set_at + CLOCK_SEEN_S - time.time()))
    node = rng.choice((cluster.await_leader(), rng.choice(cluster.nodes)))
    seconds *= rng.choice((-1, 1))
    node.set_control(clock_offset_s=seconds)
    yield f"{node.name}: {seconds:+.1f} s"
    node.set_control()
    cluster.clock_set_at = time.time()


@fault(ahead_s=4.0)
def clock_step(cluster, rng):
    """Sets a wall clock forward or back by at most clock_tolerance, and then right again."""
    yield from set_clock(cluster, rng, rng.uniform(0.5, 4.0))


@fault()
def clock_jump(cluster, rng):
    """Sets a wall clock by more than that: such a leader decides nothing and hands leadership over, so that no slot comes early."""
    yield from set_clock(cluster, rng, rng.choice((10, 60, 3600)))


# --- members ---

@fault(alone=True)
def replace(cluster, rng):
    """A node is removed, returns with an empty disk and is added again; it votes before the fault ends."""
    node = rng.choice(cluster.nodes)
    others, begin = [n for n in cluster.nodes if n is not node], time.time()
    cluster.settle()
    wait_for(lambda: others[0].request("DELETE", f"/api/v1/cluster/nodes/{node.name}").status in (204, 404), "the removal",
             PATIENCE_S)
    node.stop()
    node.kill_processes()
    node.note("removal", begin)
    node.wipe()
    node.configure(others)
    if cluster.has_tokens:
        with cluster.rotating, cluster.gate.closed():  # until it joins, the node is a cluster of its own, and would accept changes
            cluster.await_keys(others[0])  # a token names the present keys
            node.join(others[0].invite())
    else:
        node.start()
        named = {"node_id": node.name, "address": node.link_address()}
        wait_for(lambda: others[0].request("POST", "/api/v1/cluster/join", named).status == 200, "the invitation", PATIENCE_S)
    wait_for(lambda: is_voter(others, node), f"{node.name} to vote again", PATIENCE_S)
    yield node.name


FILLER = "x" * 130_000


def write_much(node, number, megabytes):
    """Writes this much log by editing one job."""
    name = f"much-{number}"
    certain(lambda: node.request("POST", JOBS, {"name": name, "schedule": "@manually", "command": "true"}))
    for i in range(megabytes * 1_000_000 // len(FILLER)):
        answer = certain(lambda i=i: node.request("PATCH", f"{JOBS}/{name}", {"command": f": {i} {FILLER}"}))
        assert answer.status == 200, answer


@fault(alone=True, long=True)
def fall_behind(cluster, rng):
    """A node stays down until the others have cut the entries that it needs from their logs; it then gets a snapshot."""
    node, leader = rng.choice(cluster.nodes), cluster.await_leader()
    if node is leader:
        node = next(n for n in cluster.nodes if n is not leader)
    node.kill9()
    with concurrent.futures.ThreadPoolExecutor(8) as pool:
        list(pool.map(lambda number: write_much(leader, number, 40), range(8)))
    node.start()
    wait_for(lambda: "has replaced this node's state and log" in node.log(), f"{node.name} to install a snapshot", PATIENCE_S)
    yield node.name


def is_voter(others, node):
    states = [s for n in others if (s := n.status()) and s["is_leader"]]
    return any(p["id"] == node.name and p["state"] != "Learner" for s in states for p in s["peers"])


# --- disasters ---

def await_commit(nodes):
    """Waits until these nodes commit an entry by themselves; a majority of the cluster then has all earlier entries."""
    name = f"mark-{time.time_ns()}"
    answer = certain(lambda: nodes[0].request("POST", JOBS, {"name": name, "schedule": "@manually", "command": "true"}))
    assert answer.status in (201, 409), answer
    return name


def go_back(cluster, rng, node):
    """The node has forgotten entries that it confirmed. Raft keeps them only if a majority has them without it, so its start waits for that."""
    with cluster.rotating:  # a node whose old disk has a revoked key must be replaced
        cluster.await_keys()
        copy, seconds = node.copy_disk(), rng.uniform(2, 6)
        run_for(seconds)
        power_off(node)
    node.put_back(copy)
    await_commit([n for n in cluster.nodes if n is not node])
    node.power_on()
    yield f"{node.name}: {seconds:.1f} s back"
    newest = f"{JOBS}/{await_commit(cluster.nodes)}"
    wait_for(lambda: node.is_ready() and node.request("GET", newest).status == 200, f"{node.name} to catch up", PATIENCE_S)


@fault(stops=False, freezes=True, alone=True)
def old_disk(cluster, rng):
    """A follower starts from a copy of its disk that is some seconds old. The leader stays, and remembers what the follower once had."""
    cluster.settle()
    leader = cluster.await_leader()
    yield from go_back(cluster, rng, rng.choice([n for n in cluster.nodes if n is not leader]))


@fault(stops=False, freezes=True, alone=True)
def old_disk_of_leader(cluster, rng):
    """The same for the leader."""
    cluster.settle()
    yield from go_back(cluster, rng, cluster.await_leader())


def move(cluster, nodes):
    """Only the files of the nodes that move name the new addresses."""
    for node in nodes:
        node.kill9()
        node.move()
    yield ", ".join(f"{node.name} to {node.link_address()}" for node in nodes)
    for node in nodes:
        node.configure(cluster.nodes)
        node.start()
    if cluster.has_tokens and nodes == cluster.nodes:
        for node in nodes[1:]:
            wait_for(node.status, f"{node.name} to respond", PATIENCE_S)
            node.ctl("cluster", "join", nodes[0].name, nodes[0].link_address())

    def is_known():
        states = [n.status() for n in cluster.nodes]
        return all(s and {p["address"] for p in s["peers"]} == {n.link_address() for n in cluster.nodes} for s in states)
    wait_for(is_known, "all nodes to know the addresses", PATIENCE_S)


@fault(stops=False, alone=True)
def new_address(cluster, rng):
    """kill -9 of the leader or any node, and a start at another address."""
    yield from move(cluster, [rng.choice((cluster.await_leader(), rng.choice(cluster.nodes)))])


@fault(alone=True)
def new_addresses(cluster, _):
    """The same for all nodes at once."""
    yield from move(cluster, cluster.nodes)


def save_snapshot(node, path):
    """It has all that was committed before."""
    certain(lambda: node.request("GET", f"{JOBS}?limit=1&consistent=true"))
    answer = certain(lambda: node.request("POST", "/api/v1/cluster/snapshot"))
    assert answer.status in (200, 201), answer
    shutil.copy(answer.json["file"], path)


@fault(alone=True)
def restore(cluster, rng):
    """The cluster runs on after a snapshot. Then all nodes stop, one restores the snapshot, and the others join it.

    A restore forgets changes on purpose, so the clients wait from the snapshot on: the new cluster must have all their changes."""
    cluster.settle()
    first, *others = some(cluster, rng, len(cluster.nodes))
    with cluster.gate.closed():
        save_snapshot(rng.choice(cluster.nodes), cluster.folder / "snapshot")
        forgotten = await_commit(cluster.nodes)
        yield f"on {first.name}"
        for node in cluster.nodes:
            node.kill_processes()
        first.start("--restore-snapshot", str(cluster.folder / "snapshot"))
        wait_for(first.is_ready, f"{first.name} to restore", PATIENCE_S)
        for node in others:
            node.configure(cluster.nodes)
            node.start()
        cluster.settle()
        for node in cluster.nodes:
            answer = certain(lambda n=node: n.request("GET", f"{JOBS}/{forgotten}?consistent=true"))
            assert answer.status == 404, f"{node.name} has a job from after the snapshot: {answer}"


def run_for(seconds):
    """Sleeps, because the duration of the fault is what the test varies."""
    time.sleep(seconds)
