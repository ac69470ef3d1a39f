"""Measures the list of problems on a node with many jobs, of which a tenth has failed.

    python3 -B tests/bench/problems.py [--jobs 100000] [--rounds 15]

Prints one line of JSON for `chronosctl status` and for the two requests of the overview: the median time, and its ratio to the time of the same
request before the jobs failed.
"""
import argparse
import json
import statistics
import subprocess
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor

from lists import JOBS, Client, fill

from support.harness import BUILD, Node, wait_for

TARGET_MS = 100
CLIENTS = 4


def median_ms(action: Callable[[], object], rounds: int) -> float:
    times = []
    for _ in range(rounds):
        begin = time.perf_counter()
        action()
        times.append((time.perf_counter() - begin) * 1000)
    return round(statistics.median(times), 1)


def measure(node: Node, rounds: int) -> dict[str, float]:
    client = Client(node)
    status = [str(BUILD / "bin/chronosctl"), "--server", f"127.0.0.1:{node.port}", "status"]
    return {"status": median_ms(lambda: subprocess.run(status, capture_output=True, check=True), rounds),
            **{path: median_ms(lambda path=path: client.ask("GET", f"/api/v1/{path}"), rounds) for path in ("attention", "problems")}}  # type: ignore[misc]


def fail_jobs(node: Node, numbers: range) -> None:
    client = Client(node)
    for number in numbers:
        client.ask("POST", f"{JOBS}/job-{number:07}/trigger", '{"config": {"command": "echo broken; false"}}', {"Content-Type": "application/json"})


def main() -> None:
    parser = argparse.ArgumentParser(description="Measures the list of problems.")
    parser.add_argument("--jobs", type=int, default=100000)
    parser.add_argument("--rounds", type=int, default=15)
    options = parser.parse_args()
    failing = range(0, options.jobs, 10)
    with Node("server: {http: {max_body_bytes: 4MiB}}\n") as node:
        fill(node, options.jobs)
        healthy = measure(node, options.rounds)
        with ThreadPoolExecutor(CLIENTS) as pool:
            list(pool.map(lambda first: fail_jobs(node, failing[first::CLIENTS]), range(CLIENTS)))
        wait_for(lambda: node.get("/api/v1/problems?limit=1").json["total"] == len(failing), "all failures", 600)
        for name, ms in measure(node, options.rounds).items():
            print(json.dumps({"name": name, "value": ms, "unit": "ms", "ratio_to_healthy": round(ms / healthy[name], 1), "jobs": options.jobs,
                              "problems": len(failing), "target": TARGET_MS, "met": ms <= TARGET_MS}), flush=True)


if __name__ == "__main__":
    main()
