"""Measures what the automatic checks of healthy jobs cost a node: CPU time, with that of its probes, and entries of the log.

    python3 -B tests/bench/preflight.py [--jobs 100000] [--programs 1000] [--seconds 30]
    python3 -B tests/bench/preflight.py --hosts 10000 --jobs 10

With --hosts, each job is for all hosts. The node is measured before it has jobs, and while it checks the new jobs at its highest rate.
That rate is limited, so the mean of an hour is no higher. Prints one line of JSON with the difference, 90 seconds plus the setup after its start.
"""
import argparse
import contextlib
import json
import os
import time
from pathlib import Path

from lists import JOBS, Client

from agents import LISTENS, token
from harness import Node, wait_for
from swarm import Swarm

TARGET_PERCENT = 2
BATCH = 1000
JOINED_S = 10  # the work that follows the joins must not count as idle
SETTLE_S = 30  # from an edit to its check


def cpu_s(pid: int) -> float:
    """Of the process and its descendants, also those that have ended."""
    try:
        fields = Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()
        children = [int(child) for path in Path(f"/proc/{pid}/task").glob("*/children") for child in path.read_text().split()]
    except OSError:
        return 0
    return sum(map(int, fields[11:15])) / os.sysconf("SC_CLK_TCK") + sum(map(cpu_s, children))


def import_jobs(node: Node, options: argparse.Namespace) -> None:
    placement = {"placement": {"hosts": ["*"], "all": True}} if options.hosts else {}
    for first in range(0, options.jobs, BATCH):
        lines = [json.dumps({"name": f"job-{number}", "schedule": "0 0 29 2 *", **placement,
                             "command": f"{node.work}/program-{number % options.programs} --customer {number}"})
                 for number in range(first, min(first + BATCH, options.jobs))]
        Client(node).ask("POST", f"{JOBS}:import?on_conflict=replace", "\n".join(lines), {"Content-Type": "application/x-ndjson"})


def measure(node: Node, options: argparse.Namespace) -> tuple[float, int]:
    before = cpu_s(node.process.pid), node.get("/api/v1/cluster/status").json["applied_index"]
    time.sleep(options.seconds)
    return (cpu_s(node.process.pid) - before[0]) * 100 / options.seconds, node.get("/api/v1/cluster/status").json["applied_index"] - before[1]


def main() -> None:
    parser = argparse.ArgumentParser(description="Measures the automatic checks.")
    for name, default in (("jobs", 100000), ("programs", 1000), ("hosts", 0), ("seconds", 30)):
        parser.add_argument(f"--{name}", type=int, default=default)
    options = parser.parse_args()
    with Node(LISTENS) as node, contextlib.ExitStack() as stack:
        for number in range(options.programs):
            (node.work / f"program-{number}").touch(0o755)
        if options.hosts:
            stack.enter_context(Swarm(token(node, uses=options.hosts), verbose=False, hosts=options.hosts))
            wait_for(lambda: node.get("/api/v1/attention").json["counts"].get("hosts", {}).get("up") == options.hosts, "all hosts", 600)
            time.sleep(JOINED_S)

        idle, _ = measure(node, options)
        import_jobs(node, options)
        time.sleep(SETTLE_S)
        busy, entries = measure(node, options)
        print(json.dumps({"name": "preflight", "value": round(busy - idle, 2), "unit": "% of a core", "without_checks": round(idle, 2), **vars(options),
                          "log_entries": entries, "target": TARGET_PERCENT,
                          "met": busy - idle < TARGET_PERCENT and entries == 0}))


if __name__ == "__main__":
    main()
