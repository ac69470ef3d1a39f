"""The faults of one host, as contexts like those of faults.py. `effects` tells check_hosts.py what a fault may cause."""
import signal
import time
from contextlib import contextmanager
from dataclasses import dataclass
from typing import Callable

import faults
from check_hosts import CRASHES, FILLS, FREEZES, KILLS, MISLEADS, ROLLS_BACK, SILENCES
from support.harness import wait_for
from host_machines import FIRST_NUMBER
from support.network import address, run
from nodes import PATIENCE_S, power_off, send


@dataclass
class HostFault:
    name: str
    happen: Callable
    effects: tuple


HOST_FAULTS = {}


def fault(*effects):
    def add(function):
        HOST_FAULTS[function.__name__] = HostFault(function.__name__, contextmanager(function), effects)
        return function
    return add


def await_processes(host, name):
    return wait_for(lambda: host.pids(name), f"a process {name} on {host.name}", PATIENCE_S)


# --- processes ---

@fault(SILENCES, CRASHES)
def kill_keeper(host, _):
    host.end_keeper(signal.SIGKILL)
    yield ""
    host.start()


@fault(SILENCES)
def kill_network(host, _):
    """The keeper starts another network process."""
    send(await_processes(host, "chronos-network"), signal.SIGKILL)
    yield ""


@fault(KILLS)
def kill_supervisors(host, _):
    supervisors = host.pids("chronos-run")
    send(supervisors, signal.SIGKILL)
    yield f"{len(supervisors)} of them"


@fault(SILENCES, KILLS)
def reboot(host, _):
    """After a power cut."""
    power_off(host)
    yield ""
    host.power_on()


@fault(SILENCES, KILLS, ROLLS_BACK)
def old_journal(host, _):
    """The machine boots from a copy of its disk. If a command begins within 6 s, the copy's journal lacks that running attempt."""
    copy, frozen, begin = host.folder / "old-data", host.freeze(), time.monotonic()
    run("cp", "-a", "--sparse=always", host.data, copy)
    send(frozen, signal.SIGCONT)
    wait_for(lambda: host.pids("trace") - frozen or time.monotonic() > begin + 6, "a new command")
    power_off(host)
    host.put_back(copy)
    yield f"{time.monotonic() - begin:.1f} s back"
    host.power_on()


def pause(pids):
    send(pids, signal.SIGSTOP)
    yield ""
    send(pids, signal.SIGCONT)


@fault(SILENCES)
def pause_keeper(host, _):
    yield from pause([host.keeper()])


@fault(SILENCES)
def pause_network(host, _):
    yield from pause(await_processes(host, "chronos-network"))


@fault(SILENCES, FREEZES)
def pause_machine(host, _):
    yield from pause(host.freeze())


# --- the network ---

@fault(SILENCES)
def cut(host, _):
    host.unplug()
    yield ""
    host.plug()


@fault(SILENCES)
def deaf(host, _):
    """The host can send, and receives nothing."""
    host.network.nft(host.number, "add rule inet faults in drop")
    yield ""
    host.network.nft(host.number, "flush chain inet faults in")


@contextmanager
def no_agents(cluster, rng):
    """A fault of a node: it reaches the other nodes, and no host reaches it."""
    node = rng.choice(cluster.nodes)
    cluster.network.nft(node.number, f"add rule inet faults in ip saddr {address(FIRST_NUMBER)}-{address(250)} drop")
    yield node.name
    cluster.network.heal()


NO_AGENTS = faults.Fault("no_agents", no_agents)


# --- the machine ---

@fault(FILLS)
def full_host_disk(host, _):
    host.disk.leave(0)
    yield ""
    host.disk.free()


@fault(MISLEADS)
def wrong_host_clock(host, rng):
    seconds = rng.choice((-1, 1)) * rng.choice((3, 90, 3600, 400 * 86400))
    host.set_control(clock_offset_s=seconds)
    host.last_offset_s = seconds
    yield f"{seconds:+} s"
    host.set_control()
