#!/usr/bin/env python3
"""Times `chronosctl node join` until the node votes and is ready, and counts the log entries of the idle cluster."""
import argparse
import json
import time
from contextlib import ExitStack

import measured_build  # noqa: F401 (it refuses a build without optimisation)
from support.joining import Machine  # noqa: E402

BATCH = 1000


def fill(node: Machine, count: int) -> None:
    for first in range(0, count, BATCH):
        jobs = [{"name": f"job-{number}", "schedule": "0 3 29 2 *", "command": f"echo {number}"} for number in range(first, min(first + BATCH, count))]
        answer = node.post("/api/v1/jobs:import", "".join(json.dumps(job) + "\n" for job in jobs), headers={"Content-Type": "application/x-ndjson"})
        assert answer.status == 200, answer


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--jobs", type=int, default=100_000)
    parser.add_argument("--idle", type=float, default=60, help="seconds")
    options = parser.parse_args()

    with ExitStack() as stack:
        first, *others = (stack.enter_context(Machine()) for _ in range(3))
        fill(first, options.jobs)
        token = first.invite()
        for number, other in enumerate(others, 2):
            began = time.monotonic()
            other.join(token)
            assert other.peek(f"jobs/job-{options.jobs - 1}?consistent=true")
            print(f"node {number} joins {options.jobs} jobs in {time.monotonic() - began:.2f} s [10 s]")

        time.sleep(10)  # the last entries of the joins
        before = first.peek("cluster/status")["commit_index"]
        time.sleep(options.idle)
        print(f"log entries in {options.idle:g} idle seconds: {first.peek('cluster/status')['commit_index'] - before}")


if __name__ == "__main__":
    main()
