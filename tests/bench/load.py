"""Generates load with wrk and the scripts in wrk/; shared by several figures."""
import json
import os
import signal
import statistics
import subprocess
import sys
import time
from pathlib import Path

from servers import DEFAULT_TLS, BenchError

SCRIPTS = Path(__file__).resolve().parent / "wrk"
CONNECTIONS, THREADS = 64, 2
FILL_DEADLINE_S = 600
STUCK_S = 10  # without a new job: the node has refused some


def say(text):
    print(text, file=sys.stderr, flush=True)


def command_line(port, script, seconds, arguments, connections=CONNECTIONS, scheme="http"):
    return ["wrk", f"-t{THREADS}", f"-c{connections}", f"-d{seconds}s", "--timeout", "10s", "-s", str(SCRIPTS / script),
            f"{scheme}://127.0.0.1:{port}", "--", *arguments]


def read_report(command, exit_code, output, problems):
    """Parses the lines "BENCH {...}" of the script and adds `good` (responses without an error) and `rate` (those per second)."""
    report = {}
    for line in output.splitlines():
        if line.startswith("BENCH "):
            report.update(json.loads(line[6:]))
    if exit_code != 0 or not report:
        raise BenchError(f"{' '.join(command)}: exit {exit_code}\n{output}{problems}")
    report["good"] = report["requests"] - report["status_errors"]
    report["rate"] = report["good"] / (report["microseconds"] / 1e6)
    report["errors"] = sum(report[kind] for kind in
                           ("status_errors", "connect_errors", "read_errors", "write_errors", "timeouts"))
    return report


def wrk(port, script, seconds, *arguments, connections=CONNECTIONS, scheme="http", token=""):
    """`token`: each request sends it."""
    command = command_line(port, script, seconds, arguments, connections, scheme)
    done = subprocess.run(command, capture_output=True, text=True, timeout=seconds + 120,
                          env={**os.environ, **DEFAULT_TLS, "BENCH_TOKEN": token})
    return read_report(command, done.returncode, done.stdout, done.stderr)


def describe(report):
    return (f"{report['rate']:,.0f}/s, p50 {report['p50_us'] / 1000:.2f} ms, p99 {report['p99_us'] / 1000:.2f} ms, "
            f"{report['errors']} errors")


def alternate(rounds, ours, theirs):
    """Measures A and B alternately; returns the pairs of reports and the median ratio of their rates."""
    pairs = [(ours(number), theirs(number)) for number in range(1, rounds + 1)]
    ratios = [a["rate"] / b["rate"] for a, b in pairs]
    return pairs, statistics.median(ratios), ratios


def percentile(ordered, fraction):
    """Nearest-rank percentile of an ascending list."""
    return ordered[min(len(ordered) - 1, int(len(ordered) * fraction))]


def create_jobs(chronos, count, tag):
    """Creates exactly `count` (even) jobs of 300 bytes over 64 connections. wrk can only stop after a time, so this function ends it
    when all jobs exist."""
    command = command_line(chronos.ports[0], "fill.lua", FILL_DEADLINE_S, (tag, str(count // THREADS)),
                           scheme=chronos.clients.get("scheme", "http"))
    environment = {**os.environ, **DEFAULT_TLS, "BENCH_TOKEN": chronos.clients.get("token", "")}
    with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True, env=environment) as process:
        try:
            jobs, since = 0, time.monotonic()
            while process.poll() is None and jobs < count and time.monotonic() - since < STUCK_S:
                time.sleep(0.05)
                before, jobs = jobs, chronos.metrics()["chronos_jobs"]
                since = time.monotonic() if jobs > before else since
            process.send_signal(signal.SIGINT)
            output, problems = process.communicate(timeout=60)
        finally:
            process.kill()
    report = read_report(command, process.returncode, output, problems)
    jobs = int(chronos.metrics()["chronos_jobs"])
    if jobs != count or report["errors"]:
        raise BenchError(f"{jobs} jobs instead of {count}: {report}")
