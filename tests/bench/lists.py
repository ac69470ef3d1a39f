"""Compares what a page of jobs costs with many jobs and with few, and measures chronosctl with whole lists.

    python3 -B tests/bench/lists.py [--jobs 1000000] [--few 10000] [--rounds 30] [--limit 100] [--store FOLDER]
    python3 -B tests/bench/lists.py --client 20000 50000 100000 [--rounds 5] [--program CHRONOSCTL]

Two nodes run side by side, one with each number of jobs. For the first page, one from the middle and the last one of each order, and for the
first page of each filter, the pages are read alternately. Prints one line of JSON for each: `ms` is the median time with many jobs, `few_ms`
with few, `ratio` the median of the ratios of neighbouring rounds. `--store` keeps the jobs in this folder for the next call. The exit code
says whether everything could be measured.

With `--client`, one node gets these numbers of jobs, and chronosctl lists and exports them in each format. `memory_mb` is its peak [30], and
`cpu_ratio` is its CPU time divided by that of the node [3 for an export]; the times are medians. `is_refused` shows an export that is larger
than `job import` reads, which happens with more than 100,000 jobs.
"""
import argparse
import http.client
import json
import os
import statistics
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

HERE = Path(__file__).resolve().parent

import measured_build  # noqa: F401 (it refuses a build without optimisation)
from processes import cpu_s  # noqa: E402
from support.ctl import CTL  # noqa: E402
from support.harness import Node # noqa: E402

JOBS = "/api/v1/jobs"
ORDERS = ("sort=name", "sort=created_at", "sort=last_run", "sort=next_run", "last_status=success")
# Most read 10,000 rows for a page, the most that a page reads: one job in 100 has the tag, and no job has the text.
FILTERS = ("name=job-0005", "tag.team=ops", "q=nothing", "enabled=false", "state=attention", "state=running", "overview=true")
IMPORTS, LINES = 4, 10000  # at the same time, which the node allows; in each of them
RUNS = 300  # so many jobs have a last run, spread over all
COMMANDS = ("job list", "job list --wide", "job list -o name", "job list -o json", "job list -o yaml", "job export", "job export -o json")
# A child inherits the peak memory of its parent, so a small process starts chronosctl.
STARTER = ("import os, sys; _, status, used = os.wait4(os.posix_spawn(sys.argv[1], sys.argv[1:], os.environ), 0);"
           "print(os.waitstatus_to_exitcode(status), used.ru_utime + used.ru_stime, used.ru_maxrss * 1024, file=sys.stderr)")


class Client:
    def __init__(self, node):
        self.connection = http.client.HTTPConnection("127.0.0.1", node.port, timeout=300)

    def ask(self, method, path, body=None, headers=None):
        self.connection.request(method, path, body, headers or {})
        answer = self.connection.getresponse()
        said = answer.read()
        assert answer.status < 300, (answer.status, said[:300])
        return said

    def page(self, query, cursor):
        return json.loads(self.ask("GET", f"{JOBS}?{query}" + (f"&cursor={cursor}" if cursor else "")))


def line(i, count):
    """A job that is due once a year, but not in December, so that no run disturbs the measurement."""
    job = {"name": f"job-{i * 7919 % count:07}", "schedule": f"{i % 60} {i // 60 % 24} {i // 1440 % 28 + 1} {i // 40320 % 11 + 1} *",
           "command": "true", **({"tags": {"team": "ops"}} if i % 100 == 0 else {})}
    return json.dumps(job)


def fill(node, count):
    def send(first):
        lines = [line(i, count) for i in range(first, min(first + LINES, count))]
        said = Client(node).ask("POST", f"{JOBS}:import", "\n".join(lines), {"Content-Type": "application/x-ndjson"})
        assert said.count(b'"created"') == len(lines), said[:1000]

    begin = time.monotonic()
    with ThreadPoolExecutor(IMPORTS) as pool:
        list(pool.map(send, range(0, count, LINES)))
    client = Client(node)
    for i in range(RUNS):
        client.ask("POST", f"{JOBS}/job-{i * count // RUNS:07}/trigger")
    print(f"{count} jobs in {time.monotonic() - begin:.0f} s", file=sys.stderr, flush=True)


def cursors(client, query):
    """Of the first page, one in the middle, and the last one."""
    client.connection.close()  # the node may have closed it, because it was idle; the next request opens it again
    found, cursor = [None], None
    while True:
        cursor = client.page(query + "&limit=1000&fields=name", cursor)["next_cursor"]
        if cursor is None:
            return {"first": found[0], "middle": found[len(found) // 2], "last": found[-1]}
        found.append(cursor)


def compare(clients, query, at, options):
    """Reads the page at these cursors from both nodes in turn."""
    times = [[], []]
    for client in clients:
        client.connection.close()  # as above
    for _ in range(options.rounds):
        for client, cursor, took in zip(clients, at, times):
            begin = time.perf_counter()
            client.page(f"{query}&limit={options.limit}", cursor)
            took.append((time.perf_counter() - begin) * 1000)
    few, many = (round(statistics.median(took), 2) for took in times)
    return {"ms": many, "few_ms": few, "ratio": round(statistics.median(b / a for a, b in zip(*times)), 2)}


def node_with(count, options):
    config = "server: {http: {max_body_bytes: 4MiB}}\n"
    if not options.store:
        return Node(config)
    folder = options.store / str(count)
    folder.mkdir(parents=True, exist_ok=True)
    return Node(config, folder)


def call(node, command, layout, program):
    """Returns the CPU seconds of chronosctl and of the node, the peak bytes of chronosctl, and whether it has refused an export."""
    environment = {"PATH": os.environ["PATH"], "CHRONOSCTL_SERVER": f"127.0.0.1:{node.port}", "CHRONOSCTL_LAYOUT": layout}
    before = cpu_s(node.process.pid)
    said = subprocess.run([sys.executable, "-ISc", STARTER, program, *command.split()], env=environment, stdout=subprocess.DEVNULL,
                          stderr=subprocess.PIPE, text=True, check=True).stderr
    of_node = cpu_s(node.process.pid) - before
    code, seconds, peak = map(float, said.splitlines()[-1].split())
    assert code == 0 or "export in parts" in said, said
    return seconds, of_node, peak, code != 0


def measure_client(count, options):
    with node_with(count, options) as node:
        if node.metric("chronos_jobs") != count:
            fill(node, count)
        for command, layout in (*((command, "plain") for command in COMMANDS), ("job list", "people")):
            client, of_node, peaks, refusals = zip(*(call(node, command, layout, options.program) for _ in range(options.rounds)))
            figure = {"memory_mb": round(max(peaks) / 1e6, 1), "cpu_ms": round(statistics.median(client) * 1000),
                      "node_cpu_ms": round(statistics.median(of_node) * 1000),
                      "cpu_ratio": round(statistics.median(a / b for a, b in zip(client, of_node)), 1), "is_refused": any(refusals)}
            print(json.dumps({"name": command, "layout": layout, **figure, "jobs": count}), flush=True)


def main():
    parser = argparse.ArgumentParser(description="Compares pages of many jobs with pages of few.")
    parser.add_argument("--jobs", type=int, default=1000000)
    parser.add_argument("--few", type=int, default=10000)
    parser.add_argument("--rounds", type=int, help="default: 30, or 5 with --client")
    parser.add_argument("--limit", type=int, default=100)
    parser.add_argument("--store", type=Path, help="keeps the jobs here")
    parser.add_argument("--client", type=int, nargs="+", metavar="JOBS", help="measures chronosctl instead")
    parser.add_argument("--program", default=CTL, help="another chronosctl")
    options = parser.parse_args()
    options.rounds = options.rounds or (5 if options.client else 30)
    if options.client:
        for count in options.client:
            measure_client(count, options)
        return
    with node_with(options.few, options) as few, node_with(options.jobs, options) as many:
        for node, count in ((few, options.few), (many, options.jobs)):
            if node.metric("chronos_jobs") != count:
                fill(node, count)
        clients = [Client(few), Client(many)]
        pages = [(query, "first", (None, None)) for query in FILTERS]
        for query in ORDERS:
            places = [cursors(client, query) for client in clients]
            pages += [(query, place, [at[place] for at in places]) for place in places[0]]
        for query, place, at in pages:
            figure = compare(clients, query, at, options)
            print(json.dumps({"name": f"{query}, {place} page", **figure, "jobs": options.jobs, "few": options.few}), flush=True)


if __name__ == "__main__":
    main()
