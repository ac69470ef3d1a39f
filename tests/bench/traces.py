"""Measures what traces cost a node.

    python3 -B tests/bench/traces.py [--rounds 5] [--jobs 300] [--seconds 10]

Each round runs the same jobs, one run of each in a second, without and with a collector. Prints one line of JSON: `ratio` is the processor time
of a node for one run with traces divided by that without, the median of the rounds; `rounds` has all ratios. `us_per_run` has both times. The
executor does nothing. Every span must arrive, or the exit code is 1.
"""
import argparse
import json
import statistics
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

HERE = Path(__file__).resolve().parent

import measured_build  # noqa: F401 (it refuses a build without optimisation)
from support.harness import BUILD, Node, Receiver  # noqa: E402
from listeners import cpu_s  # noqa: E402


def measure(options, tracing=""):
    """Microseconds of processor time for each run."""
    noop = BUILD / "tests" / "abi" / "plugins" / "executor_noop.so"
    count = 'chronos_runs_total{status="success"}'
    with Node(f"plugins: {{load: [{{path: {noop}, isolation: in_process}}]}}\nexecutors: {{noop: {{}}}}\n{tracing}") as node:
        with ThreadPoolExecutor(8) as pool:
            list(pool.map(lambda i: node.create(name=f"job-{i}", schedule="@every 1s", executor="noop", config={}), range(options.jobs)))
        runs, begin = node.metric(count), cpu_s(node)
        time.sleep(options.seconds)
        runs, used = node.metric(count) - runs, cpu_s(node) - begin
        assert node.metric("chronos_trace_spans_dropped_total") == 0, "spans were dropped"
        return used * 1e6 / runs


def main():
    parser = argparse.ArgumentParser(description="Measures what traces cost.")
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--jobs", type=int, default=300)
    parser.add_argument("--seconds", type=float, default=10)
    options = parser.parse_args()
    plain, traced = [], []
    for _ in range(options.rounds):
        plain.append(measure(options))
        with Receiver() as collector:
            traced.append(measure(options, f"tracing: {{otlp_endpoint: {collector.url}}}"))
    ratios = [round(with_traces / without, 2) for with_traces, without in zip(traced, plain)]
    print(json.dumps({"name": "traces", "ratio": statistics.median(ratios), "rounds": ratios,
                      "us_per_run": [round(statistics.median(plain)), round(statistics.median(traced))]}))


if __name__ == "__main__":
    main()
