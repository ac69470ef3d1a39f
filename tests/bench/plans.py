"""Measures a plan for many documents, of which ten differ.

    python3 -B tests/bench/plans.py [--documents 10000 100000] [--rounds 5]

Prints one line of JSON for each size. Times are medians of the rounds.

plan_s      POST /api/v1/plans. The aim is 1 s for each 10,000 documents. `plan_cpu_s`: the node's processor time for it
diff_s      `chronosctl job diff` of the same documents as YAML, from its start to its end
apply_s     the first apply, which creates all documents; `revision_s`: one that only records a new revision
refusal_s   a plan beyond the limit of documents
work_ratio  the node's CPU time for an apply that changes the URL of each job, divided by that of the first apply. The aim is 1.5
times_ratio the same for new schedules, whose effects the node forecasts for about a second; `same_ratio`: if nothing changes [1]
turn_ms     the longest turn of the node's loop during all this. The aim is 50 ms
"""
import argparse
import json
import tempfile
import time
from pathlib import Path
from statistics import median
from typing import Any

from pipelines import DEADLINE_S, ctl, write_files
from servers import BenchError, Chronos

DIFFERENT, DOCUMENTS_MAX = 10, 100000


def ask(node: Chronos, route: str, body: dict[str, Any], status: int = 200, **summary: int) -> float:
    text, connection = json.dumps(body, separators=(",", ":")), node.connection(DEADLINE_S)
    begun = time.monotonic()
    connection.request("POST", f"/api/v1/{route}", text, {"Content-Type": "application/json"})
    response = connection.getresponse()
    answer = response.read()
    took = time.monotonic() - begun
    connection.close()
    if response.status != status or any(json.loads(answer)["summary"][name] != count for name, count in summary.items()):
        raise BenchError(f"{route}: {response.status} {answer[:500]!r}")
    return took


def apply_ratios(work: Path, jobs: list[dict[str, Any]]) -> dict[str, float]:
    """On a node of its own, whose jobs have no source."""
    moved = [{**job, "config": {**job["config"], "url": job["config"]["url"] + "s"}} for job in jobs]
    later = [{**job, "schedule": "15 5 2 1 *"} for job in moved]
    applies = {"create": ("create", jobs), "same": ("unchanged", jobs), "work": ("update", moved), "times": ("update", later)}
    cpu_s = {}
    with Chronos(work, "lmdb") as node:
        for name, (action, documents) in applies.items():
            used = node.cpu_seconds()
            ask(node, "plans:apply", {"jobs": documents}, 200, **{action: len(jobs)})
            cpu_s[name] = node.cpu_seconds() - used
    create_s = cpu_s.pop("create")
    return {"create_cpu_s": create_s, **{f"{name}_ratio": seconds / create_s for name, seconds in cpu_s.items()}}


def measure(work: Path, count: int, rounds: int) -> dict[str, Any]:
    files = write_files(work, count)
    jobs = [json.loads(line) for line in files["ndjson"].read_text().splitlines()]
    stored = [{**job, "schedule": "15 5 2 1 *"} if i % (count // DIFFERENT) == 0 else job for i, job in enumerate(jobs)]
    with Chronos(work, "lmdb") as node:
        times = {"apply_s": ask(node, "plans:apply", {"jobs": stored}, create=count),
                 "revision_s": ask(node, "plans:apply", {"jobs": stored, "source": "bench", "revision": "1"}, update=count)}
        used = node.cpu_seconds()
        times["plan_s"] = median(ask(node, "plans", {"jobs": jobs, "source": "bench", "prune": True}, update=DIFFERENT) for _ in range(rounds))
        times["plan_cpu_s"] = (node.cpu_seconds() - used) / rounds
        times["diff_s"] = median(ctl(node, "job", "diff", "-f", files["yaml"], "--source", "bench", "--fail-on", "error") for _ in range(rounds))
        times["refusal_s"] = ask(node, "plans", {"jobs": [{"name": f"j{i}"} for i in range(DOCUMENTS_MAX + 1)]}, 413)
        turn_ms = 1000 * max(value for name, value in node.metrics().items() if name.startswith("chronos_loop_longest_turn_seconds"))
    times |= apply_ratios(work, jobs)
    return {"name": "plan", "documents": count, **{name: round(value, 3) for name, value in times.items()}, "turn_ms": round(turn_ms, 1),
            "met": times["plan_s"] <= count / 10000 and turn_ms <= 50 and times["work_ratio"] <= 1.5 and times["same_ratio"] <= 1}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--documents", type=int, nargs="+", default=[10000, 100000])
    parser.add_argument("--rounds", type=int, default=5)
    options = parser.parse_args()
    with tempfile.TemporaryDirectory(prefix="chronos-bench-") as folder:
        for count in options.documents:
            print(json.dumps(measure(Path(folder), count, options.rounds)), flush=True)


if __name__ == "__main__":
    main()
