"""Measures how late other jobs start beside many webhooks whose receivers never answer.

    python3 -B tests/bench/stuck.py [--webhooks 10000] [--receivers 20] [--seconds 20]

The node has its default limits. The webhooks belong to 1,000 jobs. When all of them hold a connection or wait for one, a shell job and a webhook
to a healthy receiver run each second. Prints one line of JSON with `started_at - scheduled_time` of their runs; a webhook starts when it has its
connection. Exits with 1 if a run started more than 100 ms late, or did not succeed.
"""
import argparse
import contextlib
import json
import os
import socket
import statistics
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

HERE = Path(__file__).resolve().parent

import measured_build  # noqa: F401 (it refuses a build without optimisation)
from support.harness import Node, Receiver, instant, wait_for  # noqa: E402

JOBS, TARGET_MS = 1000, 100


def attempts(node):
    return node.metric("chronos_attempts_started_total") - node.metric("chronos_attempts_finished_total")


def jam(node, ports, webhooks):
    def create(number):
        node.create(name=f"stuck-{number}", schedule="@manually", concurrency="allow", timeout="1h",
                    webhook={"url": f"http://127.0.0.1:{ports[number % len(ports)]}/", "timeout": "1h"})
    with ThreadPoolExecutor(16) as pool:
        list(pool.map(create, range(JOBS)))
        list(pool.map(lambda number: node.trigger(f"stuck-{number % JOBS}"), range(webhooks)))
    wait_for(lambda: attempts(node) == webhooks, "the node to have all webhooks", 300)


def lateness(node, job, count):
    runs = sorted(node.executions(job), key=lambda run: run["scheduled_time"])[:count]
    late_ms = [round(1000 * (instant(run["started_at"]) - instant(run["scheduled_time"]))) for run in runs if run["status"] == "success"]
    return {"median_ms": statistics.median(late_ms), "max_ms": max(late_ms), "failed": count - len(late_ms)}


def measure(options):
    with contextlib.ExitStack() as stack:
        stuck = [stack.enter_context(socket.create_server(("127.0.0.1", 0), backlog=128)) for _ in range(options.receivers)]
        healthy, node = stack.enter_context(Receiver()), stack.enter_context(Node())
        jam(node, [server.getsockname()[1] for server in stuck], options.webhooks)
        node.create(name="shell", schedule="* * * * * *", command="true")
        node.create(name="webhook", schedule="* * * * * *", webhook={"url": healthy.url})
        wait_for(lambda: len(healthy.received) > options.seconds + 1, "the runs of the other jobs", 3 * options.seconds + 30)
        assert attempts(node) >= options.webhooks, "webhooks have ended"
        figures = {job: lateness(node, job, options.seconds) for job in ("shell", "webhook")}
        node.kill9()  # a stop would wait for the requests
        return figures


def main():
    parser = argparse.ArgumentParser(description="Measures how late other jobs start beside stuck webhooks.")
    parser.add_argument("--webhooks", type=int, default=10000)
    parser.add_argument("--receivers", type=int, default=20)
    parser.add_argument("--seconds", type=int, default=20)
    figures = measure(parser.parse_args())
    met = all(figure["max_ms"] <= TARGET_MS and not figure["failed"] for figure in figures.values())
    print(json.dumps({"name": "stuck", **figures, "target": TARGET_MS, "met": met, "load_1m": round(os.getloadavg()[0], 1)}))
    return 0 if met else 1


if __name__ == "__main__":
    sys.exit(main())
