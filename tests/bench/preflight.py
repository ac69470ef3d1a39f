"""Measures what the automatic checks of healthy jobs cost a node: CPU time, with that of its probes, and entries of the log.

    python3 -B tests/bench/preflight.py [--jobs 100000]
    python3 -B tests/bench/preflight.py --hosts 10000 --jobs 100

Each job has a script of its own. With --hosts, each job is for all hosts. The node is measured before it has jobs, and then until it has checked
all jobs once, as it does every hour. Prints one line of JSON with the difference as the mean of an hour. The node spreads the checks, so this
takes about 20 minutes with 100,000 jobs and 10 minutes with 10,000 hosts, mostly idle.
"""
import argparse
import contextlib
import json
import os
import re
import time
from collections.abc import Iterator
from pathlib import Path

from lists import JOBS, Client

from support.agents import LISTENS, token
from support.harness import Node, wait_for
from support.swarm import Swarm

TARGET_PERCENT = 2
BATCH = 1000
SETTLE_S = 10  # for the work that follows the joins and the import
IDLE_S, HOUR_S = 30, 3600
EDITS_FOR_PASS, PASS_BEGINS_WITHIN_S = 600, 300  # after so many edits at once, the node checks all jobs instead of the edited ones


def cpu_s(pid: int) -> float:
    """Of the process and its descendants, also those that have ended."""
    try:
        fields = Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()
        children = [int(child) for path in Path(f"/proc/{pid}/task").glob("*/children") for child in path.read_text().split()]
    except OSError:
        return 0
    return sum(map(int, fields[11:15])) / os.sysconf("SC_CLK_TCK") + sum(map(cpu_s, children))


def documents(node: Node, options: argparse.Namespace) -> Iterator[dict[str, object]]:
    yield from ({"name": f"manual-{number}", "schedule": "@manually", "command": "true"} for number in range(EDITS_FOR_PASS))
    placement = {"placement": {"hosts": ["*"], "all": True}} if options.hosts else {}
    for number in range(options.jobs):
        script = node.work / f"script-{number}"
        script.write_text("#!/bin/sh\n")
        script.chmod(0o755)
        yield {"name": f"job-{number}", "schedule": "0 0 29 2 *", "command": f"{script} --all >>{script}.log 2>&1", **placement}


def import_jobs(node: Node, options: argparse.Namespace) -> None:
    lines = [json.dumps(document) for document in documents(node, options)]
    for first in range(0, len(lines), BATCH):
        Client(node).ask("POST", f"{JOBS}:import?on_conflict=replace", "\n".join(lines[first:first + BATCH]), {"Content-Type": "application/x-ndjson"})


def reading(node: Node) -> tuple[float, float, int]:
    return time.monotonic(), cpu_s(node.process.pid), node.get("/api/v1/cluster/status").json["applied_index"]


def await_pass(node: Node, jobs: int) -> tuple[int, int]:
    """Returns its checks and its seconds."""
    for _ in range(HOUR_S + PASS_BEGINS_WITHIN_S):
        for visited, checks, seconds in re.findall(r"preflight has visited all jobs jobs=(\d+) checks=(\d+) seconds=(\d+)", node.log()):
            if int(visited) >= jobs + EDITS_FOR_PASS:
                return int(checks), int(seconds)
        time.sleep(1)
    raise SystemExit("the node did not check all jobs within an hour")


def main() -> None:
    parser = argparse.ArgumentParser(description="Measures the automatic checks.")
    parser.add_argument("--jobs", type=int, default=100000)
    parser.add_argument("--hosts", type=int, default=0)
    options = parser.parse_args()
    with Node(LISTENS) as node, contextlib.ExitStack() as stack:
        if options.hosts:
            stack.enter_context(Swarm(token(node, uses=options.hosts), verbose=False, hosts=options.hosts))
            wait_for(lambda: node.get("/api/v1/attention").json["counts"].get("hosts", {}).get("up") == options.hosts, "all hosts", 600)
            time.sleep(SETTLE_S)
        idle_from_s = cpu_s(node.process.pid)
        time.sleep(IDLE_S)
        idle = (cpu_s(node.process.pid) - idle_from_s) / IDLE_S

        import_jobs(node, options)
        time.sleep(SETTLE_S)
        before = reading(node)
        checks, pass_s = await_pass(node, options.jobs)
        seconds, used_s, entries = (after - first for after, first in zip(reading(node), before, strict=True))
        used_s -= idle * seconds
        percent = used_s * 100 / HOUR_S
        print(json.dumps({"name": "preflight", "value": round(percent, 3), "unit": "% of a core", "cpu_s": round(used_s, 2), "checks": checks, "pass_s": pass_s,
                          "without_checks": round(idle * 100, 2), **vars(options), "log_entries": entries, "target": TARGET_PERCENT,
                          "met": percent < TARGET_PERCENT and entries == 0}))


if __name__ == "__main__":
    main()
