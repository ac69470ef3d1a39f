"""Measures the time from a killed leader to the next run, on three nodes with many jobs.

    python3 -B tests/bench/next_run.py [--jobs 1000000] [--trials 5]

Prints one line of JSON. README.md explains the figures."""
import argparse
import json
import math
import signal
import tempfile
import time
from collections.abc import Callable
from pathlib import Path
from statistics import median

import machine
from load import say
from midnight import runs_of, seconds_of
from pipelines import create
from processes import cpu_s
from servers import BenchError, Chronos, ChronosMember, Trio

AIM_MS = 2000
AHEAD_S = 0.01  # the leader is killed this long before a probe is due
WATCHED_S = 5
DEADLINE_S = 300
BATCH = 10000
# One job for each second, because a job whose run the killed node has not started waits for the end of that node's lease.
PROBES = [{"name": f"probe-{second}", "schedule": f"{second} * * * * *", "command": "true"} for second in range(60)]


def wait_for(condition: Callable[[], bool], what: str) -> None:
    deadline = time.monotonic() + DEADLINE_S
    while not condition():
        if time.monotonic() > deadline:
            raise BenchError(f"waited {DEADLINE_S} s for {what}")
        time.sleep(0.2)


def daily_job(number: int) -> dict[str, str]:
    second = number * 7919 % 86400  # a prime spreads any number of jobs over the day
    return {"name": f"job-{number:07}", "schedule": f"{second % 60} {second // 60 % 60} {second // 3600} * * *", "command": "true"}


def fill(node: Chronos, count: int) -> None:
    for first in range(len(PROBES), count, BATCH):
        create(node, [daily_job(number) for number in range(first, min(first + BATCH, count))])
    create(node, PROBES)


def catch_up(trio: Trio) -> None:
    def indexes(name: str) -> list[int]:
        return [node.get_json("/api/v1/cluster/status")[name] for node in trio.members]

    trio.settle()
    committed = max(indexes("commit_index"))
    wait_for(lambda: min(indexes("applied_index")) >= committed, "all nodes to apply the log")


def probe_starts(node: Chronos, due_times: range) -> list[tuple[float, float]]:
    """The due time and the start of each successful run."""
    return [(due, seconds_of(run["started_at"])) for due in due_times for run in runs_of(node, f"probe-{due % 60}")
            if run["status"] == "success" and seconds_of(run["scheduled_time"]) == due]


def trial(trio: Trio) -> dict[str, float]:
    catch_up(trio)
    leader = trio.leader()
    others = [node for node in trio.members if node is not leader]

    time.sleep(2 - time.time() % 1 - AHEAD_S)
    used_s = sum(cpu_s(node.process.pid) for node in others)
    killed = time.time()
    leader.stop(signal.SIGKILL)
    time.sleep(WATCHED_S)
    used_s = sum(cpu_s(node.process.pid) for node in others) - used_s

    due_times = range(math.ceil(killed), math.ceil(killed) + WATCHED_S)
    wait_for(lambda: len(dict(probe_starts(others[0], due_times))) == len(due_times), "the runs of the probes")
    starts = probe_starts(others[0], due_times)
    if len(starts) > len(due_times):
        raise BenchError(f"a due time of a probe has two runs: {starts}")

    leader.start()
    return {"next_run_ms": 1000 * (min(start for _, start in starts) - killed), "latest_ms": 1000 * max(start - due for due, start in starts),
            "cpu_ms": 1000 * used_s, "restart_ms": 1000 * leader.ready_after_s}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--jobs", type=int, default=1000000)
    parser.add_argument("--trials", type=int, default=5)
    parser.add_argument("--backend", choices=["lmdb", "sqlite"], default="lmdb")
    options = parser.parse_args()

    with tempfile.TemporaryDirectory(prefix="chronos-bench-") as folder:
        with Trio(*(ChronosMember(Path(folder), options.backend, number) for number in (1, 2, 3))) as trio:
            trio.settle()
            fill(trio.leader(), options.jobs)
            say(f"{options.jobs} jobs are stored")
            trials = [trial(trio) for _ in range(options.trials)]

    medians = {key: round(median(one[key] for one in trials)) for key in trials[0]}
    times = [round(one["next_run_ms"]) for one in trials]
    print(json.dumps({"name": "next_run", "jobs": options.jobs, **medians, "trials": times, "aim_ms": AIM_MS, "met": max(times) <= AIM_MS,
                      "load_1m": machine.load_average()}))


if __name__ == "__main__":
    main()
