"""Compares the start of commands with loops that start the same commands. Prints one line of JSON for each figure.

    python3 -B tests/bench/commands.py [one] [three] [service] [chain] [chain_3] [--forms plain strict] [--commands 1000] [--steps 100] [--rounds 5]

README.md explains the figures. `service` needs root."""
import argparse
import json
import os
import shlex
import subprocess
import sys
import tempfile
import time
from collections import Counter
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, contextmanager
from dataclasses import dataclass
from pathlib import Path
from statistics import median

import machine
import programs
from fires import rfc3339
from midnight import count_of
from pipelines import chain_step_s, create, shell_loop_s
from processes import cpu_us_by_part
from runs import AT_A_TIME, RUN_ENVIRONMENT, SUCCEEDED
from servers import BenchError, Chronos, ChronosMember, Trio
from service import installed_node

SHELLS = {"plain": "/bin/sh", "strict": "/bin/bash"}
IMPORTS_PER_S, DEADLINE_S, POLL_S = 1000, 120, 0.05
LEAD_S = 0.5  # the CPU time counts from so long before the due time
SMALLEST_PART_US = 5

Figures = dict[str, object]


@dataclass
class Place:
    """Nodes on one machine, which may be a guest."""

    nodes: list[Chronos]  # the leader comes first
    pids: list[int]  # the ancestors of all their processes
    directory: str  # commands can write there
    root: Path = Path("/")  # where this process sees the files of that machine
    shell: Callable[[str], str] = lambda script: subprocess.check_output(script, shell=True, text=True)

    def path(self, name: str) -> Path:
        return self.root / self.directory.lstrip("/") / name


@contextmanager
def one(options: argparse.Namespace) -> Iterator[Place]:
    with Chronos(options.work, options.backend) as node:
        yield Place([node], [node.process.pid], str(options.work))


@contextmanager
def three(options: argparse.Namespace) -> Iterator[Place]:
    with Trio(*(ChronosMember(options.work, options.backend, number) for number in (1, 2, 3))) as trio:
        trio.settle()
        leader = trio.leader()
        nodes = sorted(trio.members, key=lambda node: node is not leader)
        yield Place(nodes, [node.process.pid for node in nodes], str(options.work))


@contextmanager
def service(options: argparse.Namespace) -> Iterator[Place]:
    with installed_node(options.work) as (node, guest):
        yield Place([node], [guest.init()], "/var/lib/chronos-jobs", guest.root, guest.shell)


# --- a burst ---

@dataclass
class Burst:
    first_start_s: float
    last_start_s: float
    cpu_us: Counter[str]  # for each command

    @property
    def total_us(self) -> float:
        return sum(self.cpu_us.values())


def command_of(place: Place, name: str) -> str:
    return f"echo {name} $(date +%s.%N) >>{place.directory}/starts"


def take_starts(place: Place, count: int, due: float) -> tuple[float, float]:
    """Returns the delays of the first and the last start."""
    times = [float(line.split()[1]) for line in place.path("starts").read_text().splitlines()]
    place.path("starts").unlink()
    if len(times) != count:
        raise BenchError(f"{len(times)} of {count} commands have run")
    return min(times) - due, max(times) - due


def await_successes(place: Place, count: int, total: float) -> None:
    """Reads the file first, because requests would cost the nodes CPU time."""
    starts, end = place.path("starts"), time.monotonic() + DEADLINE_S
    while not starts.exists() or starts.read_bytes().count(b"\n") < count or count_of(place.nodes, SUCCEEDED) < total:
        if time.monotonic() > end:
            raise BenchError("not each command has succeeded")
        time.sleep(POLL_S)


def burst_of_nodes(place: Place, form: str, count: int) -> Burst:
    due = int(time.time() + count / IMPORTS_PER_S) + 2
    names = [f"at-{due}-{number}" for number in range(count)]
    create(place.nodes[0], [{"name": name, "schedule": f"@at {rfc3339(1000 * due)}", "executor": "shell",
                             "config": {"command": command_of(place, name), **({} if form == "strict" else {"strict": False})}} for name in names])
    successes = count_of(place.nodes, SUCCEEDED)

    time.sleep(max(0, due - LEAD_S - time.time()))
    before = cpu_us_by_part(place.pids)
    if time.time() > due:
        raise BenchError("the machine is too busy: the jobs were not ready before their due time")

    await_successes(place, count, successes + count)
    used = cpu_us_by_part(place.pids) - before
    return Burst(*take_starts(place, count, due), Counter({part: us / count for part, us in used.items()}))


def burst_of_loop(place: Place, form: str, count: int) -> Burst:
    variables = [f"{name}={value}" for name, value in RUN_ENVIRONMENT.items()]
    words = ["env", "-i", *variables, f"{place.directory}/spawn_loop", str(AT_A_TIME), str(count), SHELLS[form], "-c", command_of(place, "loop")]
    report = json.loads(place.shell(shlex.join(words)).removeprefix("BENCH "))
    return Burst(*take_starts(place, count, report["begin_us"] / 1e6), Counter(loop=report["processor_us"] / count))


def summarise(pairs: list[tuple[Burst, Burst]]) -> Figures:
    starts = [round(nodes.last_start_s / loop.last_start_s, 2) for nodes, loop in pairs]
    cpu = [round(nodes.total_us / loop.total_us, 2) for nodes, loop in pairs]
    names = {part for nodes, _ in pairs for part in nodes.cpu_us}
    parts = Counter({part: round(median(nodes.cpu_us[part] for nodes, _ in pairs)) for part in names})
    return {"last_start": round(median(starts), 2), "cpu": round(median(cpu), 2),
            "first_start_s": [round(median(burst.first_start_s for burst in side), 3) for side in zip(*pairs)],
            "last_start_s": [round(median(burst.last_start_s for burst in side), 3) for side in zip(*pairs)],
            "cpu_us": [round(median(burst.total_us for burst in side)) for side in zip(*pairs)],
            "cpu_us_by_part": {part: us for part, us in parts.most_common() if us >= SMALLEST_PART_US},
            "rounds": {"last_start": starts, "cpu": cpu}}


def bursts(place: Place, options: argparse.Namespace) -> Iterator[Figures]:
    programs.build(place.path(""), "spawn_loop")
    for form in options.forms:
        pairs = [(burst_of_nodes(place, form, options.commands), burst_of_loop(place, form, options.commands)) for _ in range(options.rounds)]
        yield {"form": form, **summarise(pairs)}


# --- a chain ---

def chains(place: Place, options: argparse.Namespace) -> Iterator[Figures]:
    before = cpu_us_by_part(place.pids)
    pairs = [(step_s, shell_loop_s()) for step_s in chain_step_s(place.nodes[0], options.steps, options.rounds)]
    used = cpu_us_by_part(place.pids) - before

    ratios = [round(step_s / loop_s, 2) for step_s, loop_s in pairs]
    steps = options.steps * (options.rounds + 1)  # with the warm-up
    yield {"step": round(median(ratios), 2), "step_ms": [round(1000 * median(side), 2) for side in zip(*pairs)],
           "sync_ms": machine.sync_latency_ms(options.work)[0],
           "cpu_us_by_part": {part: round(us / steps) for part, us in used.most_common() if us / steps >= SMALLEST_PART_US}, "rounds": ratios}


Start = Callable[[argparse.Namespace], AbstractContextManager[Place]]
Measure = Callable[[Place, argparse.Namespace], Iterator[Figures]]
FIGURES: dict[str, tuple[Start, Measure]] = {
    "one": (one, bursts), "three": (three, bursts), "service": (service, bursts), "chain": (one, chains), "chain_3": (three, chains)}


def enter_namespaces() -> None:
    """Keeps the ports and mounts of the service away from this machine."""
    os.unshare(os.CLONE_NEWNET | os.CLONE_NEWNS)
    subprocess.run("mount --make-rprivate / && ip link set lo up", shell=True, check=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("names", nargs="*", choices=list(FIGURES))
    parser.add_argument("--forms", nargs="+", choices=list(SHELLS), default=list(SHELLS))
    parser.add_argument("--commands", type=int, default=1000)
    parser.add_argument("--steps", type=int, default=100)
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--backend", choices=["lmdb", "sqlite"], default="lmdb", help="not for the service")
    options = parser.parse_args()
    names = options.names or list(FIGURES)
    if os.geteuid() == 0:
        enter_namespaces()
    elif "service" in names:
        sys.exit("the figure `service` needs root; name the other figures")

    with tempfile.TemporaryDirectory(prefix="chronos-bench-") as folder:
        options.work = Path(folder)
        for name in names:
            start, measure = FIGURES[name]
            with start(options) as place:
                for figures in measure(place, options):
                    print(json.dumps({"name": name, **figures, "load_1m": machine.load_average()}), flush=True)


if __name__ == "__main__":
    main()
