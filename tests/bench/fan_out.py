"""Measures a fan-out of three steps that do nothing, against a first job with as many static sets.

    python3 -B tests/bench/fan_out.py [--items 1000] [--rounds 5]

Prints one line of JSON. Times are medians, from the trigger to the end of the last step. `of_sets` divides the time of the items by
that of the sets, and `of_tenth` by that of a tenth of the items. Meanwhile a job is due each second; `missed` counts its due times
without a successful run. Each measurement has a new node.
"""
import argparse
import json
import tempfile
import time
from pathlib import Path
from statistics import median
from typing import Any

from fires import instant_ms
from pipelines import DEADLINE_S, NOOP, create
from servers import BenchError, Chronos

Job = dict[str, Any]
NOTHING: Job = {"executor": "noop", "config": {}}
PARALLEL: Job = {**NOTHING, "concurrency": "allow", "max_concurrent": 10}
LATER_STEPS = [{"name": "second", "depends_on": ["first"], **PARALLEL}, {"name": "third", "depends_on": ["second"], **PARALLEL}]
TICK = {"name": "tick", "schedule": "* * * * * *", **NOTHING}
SETTINGS = {"plugins": [f"load: [{{path: {NOOP}, isolation: in_process}}]"], "executors": ["noop: {}"],
            "storage": ["executions_per_job: 100000"]}


def with_items(count: int) -> list[Job]:
    return [{"name": "list", "schedule": "@manually", "outputs": ["items"], "command": f'echo "items=[$(seq -s, {count})]" >>"$CHRONOS_OUTPUTS"'},
            {"name": "first", "depends_on": ["list"], "params": ["n"], "each": "${output:list.items}", **PARALLEL}, *LATER_STEPS,
            {"name": "gather", "depends_on": ["third"], "gather": True, **NOTHING}]


def with_sets(count: int) -> list[Job]:
    return [{"name": "first", "schedule": "@manually", "each": [{"n": str(n + 1)} for n in range(count)], **PARALLEL}, *LATER_STEPS]


def runs_of(node: Chronos, job: str) -> list[Job]:
    runs: list[Job] = []
    cursor = ""
    while cursor is not None:
        page = node.get_json(f"/api/v1/jobs/{job}/executions?limit=1000" + (f"&cursor={cursor}" if cursor else ""))
        runs += page["executions"]
        cursor = page["next_cursor"]
    return runs


def count_missed(node: Chronos, begin_ms: int, end_ms: int) -> int:
    """Waits for the tick after `end_ms`, and counts the seconds up to that tick without a successful run."""
    due = set(range(begin_ms // 1000 + 1, end_ms // 1000 + 2))
    time.sleep(max(0.0, max(due) + 0.5 - time.time()))
    return len(due - {instant_ms(run["scheduled_time"]) // 1000 for run in runs_of(node, "tick") if run["status"] == "success"})


def measure(work: Path, backend: str, jobs: list[Job], count: int) -> tuple[float, int]:
    """Returns the seconds of one trigger, and the ticks that were missed meanwhile."""
    with Chronos(work, backend, SETTINGS) as node:
        create(node, [TICK, *jobs])
        status, body = node.request("POST", f"/api/v1/jobs/{jobs[0]['name']}/trigger")
        if status != 202:
            raise BenchError(f"trigger: {status} {body[:300]!r}")

        deadline = time.monotonic() + DEADLINE_S
        while node.get_json("/api/v1/rounds?status=pending,running&limit=1")["rounds"]:
            if time.monotonic() > deadline:
                raise BenchError(f"the rounds have not ended after {DEADLINE_S} s")
            time.sleep(0.2)

        for job in jobs:
            statuses = [run["status"] for run in runs_of(node, job["name"])]
            if statuses != ["success"] * (1 if job["name"] in ("list", "gather") else count):
                raise BenchError(f"{job['name']} has {len(statuses)} runs, with the results {set(statuses)}")
        begin_ms = instant_ms(json.loads(body)["scheduled_time"])
        end_ms = max(instant_ms(run["completed_at"]) for run in runs_of(node, jobs[-1]["name"]))
        return (end_ms - begin_ms) / 1000, count_missed(node, begin_ms, end_ms)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--items", type=int, default=1000)
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--backend", choices=["lmdb", "sqlite"], default="lmdb")
    options = parser.parse_args()

    cases = [(with_items, options.items), (with_sets, options.items), (with_items, options.items // 10)]
    with tempfile.TemporaryDirectory(prefix="chronos-bench-") as folder:
        rounds = [[measure(Path(folder), options.backend, jobs(count), count) for jobs, count in cases] for _ in range(options.rounds)]

    items_s, sets_s, tenth_s = (median(seconds for seconds, _ in column) for column in zip(*rounds))
    missed = sum(row[0][1] + row[2][1] for row in rounds)
    print(json.dumps({"name": "fan_out", "items": options.items, "items_s": items_s, "sets_s": sets_s, "tenth_s": tenth_s,
                      "of_sets": round(items_s / sets_s, 2), "of_tenth": round(items_s / tenth_s, 2), "missed": missed,
                      "met": items_s <= 1.3 * sets_s and items_s <= 12 * tenth_s and missed == 0}))


if __name__ == "__main__":
    main()
