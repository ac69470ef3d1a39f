"""Measures what a process of its own costs an executor.

    python3 -B tests/bench/isolation.py [--rounds 3] [--runs 2000] [--executor shell|noop]

Each round runs the same runs, 100 at a time, with the executor in the node and in a process. `shell` starts `true` for each run; `noop` does
nothing. Prints one line of JSON for each executor: `cost` is the share by which the processor time of a run grows, the median of the rounds.
`us_per_run` has the time of the node with all its children, `runs_per_s` how many runs end in a second, both first in the node, then isolated.
"""
import argparse
import json
import os
import statistics
import time
from datetime import datetime, timedelta, timezone
from pathlib import Path

HERE = Path(__file__).resolve().parent

import measured_build  # noqa: F401 (it refuses a build without optimisation)
from support.harness import BUILD, Node, wait_for  # noqa: E402

PLUGINS = {"shell": BUILD / "lib" / "chronos" / "plugins" / "executor_shell.so", "noop": BUILD / "tests" / "abi" / "plugins" / "executor_noop.so"}
CONFIGS = {"shell": {"command": "true"}, "noop": {}}
DONE = 'chronos_runs_total{status="success"}'


def family(pid):
    """The process and all that it has started."""
    children = [child for task in Path(f"/proc/{pid}/task").iterdir() for child in (task / "children").read_text().split()]
    return [pid, *(found for child in children for found in family(child))]


def cpu_s(node):
    """Processor time of the node, its children, and those that have ended."""
    times = [Path(f"/proc/{pid}/stat").read_text().rsplit(")", 1)[1].split()[11:15] for pid in family(node.process.pid)]
    return sum(int(ticks) for line in times for ticks in line) / os.sysconf("SC_CLK_TCK")


def measure(executor, isolation, runs):
    return measure_job(f"{{path: {PLUGINS[executor]}, isolation: {isolation}}}", executor, CONFIGS[executor], runs)


def measure_job(plugin, executor, job_config, runs):
    """Microseconds of processor time for each run, and runs in a second. `plugin` is an entry of plugins.load."""
    config = (f"plugins: {{load: [{plugin}]}}\n"
              f"executors: {{{executor}: {{}}, max_concurrent: 1000}}\nstorage: {{executions_per_job: 100}}\n")
    with Node(config) as node:
        node.create(name="work", schedule="* * * * *", executor=executor, config=job_config, concurrency="allow", max_concurrent=100)
        end = datetime.now(timezone.utc).replace(second=0, microsecond=0) - timedelta(days=1)
        used, begun = cpu_s(node), time.monotonic()
        answer = node.post("/api/v1/jobs/work/backfill", {"from": (end - timedelta(minutes=runs - 1)).isoformat(), "to": end.isoformat(),
                                                          "parallel": 100})
        assert answer.status == 202, answer
        wait_for(lambda: (node.metric(DONE) or 0) >= runs, "all runs", 300)
        return (cpu_s(node) - used) * 1e6 / runs, runs / (time.monotonic() - begun)


def compare(executor, options):
    cost, us, speed = [], {"in_process": [], "process": []}, {"in_process": [], "process": []}
    for _ in range(options.rounds):
        for isolation in us:
            used, done = measure(executor, isolation, options.runs)
            us[isolation].append(used)
            speed[isolation].append(done)
        cost.append(round(us["process"][-1] / us["in_process"][-1] - 1, 3))
    print(json.dumps({"name": f"isolation_{executor}", "cost": statistics.median(cost), "rounds": cost,
                      "us_per_run": [round(statistics.median(v)) for v in us.values()],
                      "runs_per_s": [round(statistics.median(v)) for v in speed.values()]}), flush=True)


def main():
    parser = argparse.ArgumentParser(description="Measures what a process of its own costs an executor.")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--runs", type=int, default=2000)
    parser.add_argument("--executor", choices=PLUGINS, help="default: both")
    options = parser.parse_args()
    for executor in [options.executor] if options.executor else PLUGINS:
        compare(executor, options)


if __name__ == "__main__":
    main()
