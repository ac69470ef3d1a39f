"""Measures a fan-out of three steps that do nothing, against a first job with as many static sets.

    python3 -B tests/bench/fan_out.py [--items 10000] [--rounds 5]

Prints one line of JSON. Times are medians, from the trigger to the end of the last step. `of_tenth` divides the time of the items by
that of a tenth of them, and `of_sets` divides the latter by that of as many sets. Meanwhile a job is due each second; `missed` counts its
due times without a successful run, and `late_ms` is its latest start. `memory_mib` is the peak of the node's own memory, without mapped
files. Each item has a name and a mail address, and each measurement has a new node.
"""
import argparse
import json
import tempfile
import time
from pathlib import Path
from statistics import median
from typing import Any, NamedTuple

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
    rows = f"""seq {count} | sed 's/.*/{{"n": "&", "mail": "accounts@customer-&.example.com"}}/'"""
    return [{"name": "list", "schedule": "@manually", "outputs": ["items"], "command": f'{{ echo "items<<END"; {rows}; echo END; }} >>"$CHRONOS_OUTPUTS"'},
            {"name": "first", "depends_on": ["list"], "params": ["n", "mail"], "each": "${output:list.items}", **PARALLEL}, *LATER_STEPS,
            {"name": "gather", "depends_on": ["third"], "gather": True, **NOTHING}]


def with_sets(count: int) -> list[Job]:
    return [{"name": "first", "schedule": "@manually", "each": [{"n": str(n + 1), "mail": f"accounts@customer-{n + 1}.example.com"} for n in range(count)], **PARALLEL}, *LATER_STEPS]


def runs_of(node: Chronos, job: str) -> list[Job]:
    runs: list[Job] = []
    cursor = ""
    while cursor is not None:
        page = node.get_json(f"/api/v1/jobs/{job}/executions?limit=1000" + (f"&cursor={cursor}" if cursor else ""))
        runs += page["executions"]
        cursor = page["next_cursor"]
    return runs


class Result(NamedTuple):
    seconds: float
    missed: int
    late_ms: int
    memory_mib: float


def judge_ticks(node: Chronos, begin_ms: int, end_ms: int) -> tuple[int, int]:
    """Waits for the tick after `end_ms`. Returns the seconds up to that tick without a successful run, and the latest start."""
    due = set(range(begin_ms // 1000 + 1, end_ms // 1000 + 2))
    time.sleep(max(0.0, max(due) + 0.5 - time.time()))
    delays = {instant_ms(run["scheduled_time"]) // 1000: instant_ms(run["started_at"]) - instant_ms(run["scheduled_time"])
              for run in runs_of(node, "tick") if run["status"] == "success"}
    return len(due - delays.keys()), max((delays[second] for second in due & delays.keys()), default=0)


def own_memory_mib(node: Chronos) -> float:
    lines = Path(f"/proc/{node.process.pid}/status").read_text().splitlines()
    return next(int(line.split()[1]) for line in lines if line.startswith("RssAnon:")) / 1024


def measure(work: Path, backend: str, jobs: list[Job], count: int) -> Result:
    with Chronos(work, backend, SETTINGS) as node:
        create(node, [TICK, *jobs])
        status, body = node.request("POST", f"/api/v1/jobs/{jobs[0]['name']}/trigger")
        if status != 202:
            raise BenchError(f"trigger: {status} {body[:300]!r}")

        deadline, memory_mib = time.monotonic() + DEADLINE_S, 0.0
        while node.get_json("/api/v1/rounds?status=pending,running&limit=1")["rounds"]:
            if time.monotonic() > deadline:
                raise BenchError(f"the rounds have not ended after {DEADLINE_S} s")
            for _ in range(10):
                memory_mib = max(memory_mib, own_memory_mib(node))
                time.sleep(0.02)

        for job in jobs:
            statuses = [run["status"] for run in runs_of(node, job["name"])]
            if statuses != ["success"] * (1 if job["name"] in ("list", "gather") else count):
                raise BenchError(f"{job['name']} has {len(statuses)} runs, with the results {set(statuses)}")
        begin_ms = instant_ms(json.loads(body)["scheduled_time"])
        end_ms = max(instant_ms(run["completed_at"]) for run in runs_of(node, jobs[-1]["name"]))
        return Result((end_ms - begin_ms) / 1000, *judge_ticks(node, begin_ms, end_ms), memory_mib)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--items", type=int, default=10000)
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--backend", choices=["lmdb", "sqlite"], default="lmdb")
    options = parser.parse_args()

    cases = [(with_items, options.items), (with_sets, options.items // 10), (with_items, options.items // 10)]
    with tempfile.TemporaryDirectory(prefix="chronos-bench-") as folder:
        rounds = [[measure(Path(folder), options.backend, jobs(count), count) for jobs, count in cases] for _ in range(options.rounds)]

    items_s, sets_s, tenth_s = (median(result.seconds for result in column) for column in zip(*rounds))
    of_items = [result for row in rounds for result in (row[0], row[2])]
    missed, late_ms = sum(result.missed for result in of_items), max(result.late_ms for result in of_items)
    memory_mib = round(max(result.memory_mib for result in of_items))
    is_met = tenth_s <= 1.3 * sets_s and items_s <= 12 * tenth_s and missed == 0 and late_ms <= 200 and memory_mib < 100
    print(json.dumps({"name": "fan_out", "items": options.items, "items_s": items_s, "sets_s": sets_s, "tenth_s": tenth_s,
                      "of_sets": round(tenth_s / sets_s, 2), "of_tenth": round(items_s / tenth_s, 2), "missed": missed, "late_ms": late_ms,
                      "memory_mib": memory_mib, "met": is_met}))


if __name__ == "__main__":
    main()
