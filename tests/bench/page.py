"""Measures the web page of a node with many jobs and runs.

    python3 -B tests/bench/page.py [--jobs 10000] [--runs 1000000] [--rounds 50]

Backfills make the runs, with an executor that does nothing, one for each quarter of an hour of the past. Prints one line of JSON for each
request of the overview (`first_ms`, then the median `ms`), and for each view that Chromium opens: bytes of the page's files, time to the
first content and to the data, and the memory of the tab's JavaScript. The exit code says whether everything could be measured.

With `--jobs 100000 --runs 0`, `data_ms` of the list and of its search should stay below 1,000.
"""
import argparse
import http.client
import json
import statistics
import sys
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

HERE = Path(__file__).resolve().parent

from support.browser import Browser # noqa: E402
from support.harness import Node, rfc3339, wait_for # noqa: E402
from suite import build_noop # noqa: E402

SPACE_S = 900  # between the runs of a job
FAILING = 20  # jobs that need attention
SENDERS = 4
FILES = "return performance.getEntriesByType('resource').concat(performance.getEntriesByType('navigation'))"
BYTES = FILES + ".filter((one) => !one.name.includes('/api/')).reduce((sum, one) => sum + one.encodedBodySize, 0)"
CONTENT = "return performance.getEntriesByName('first-contentful-paint')[0].startTime"


class Client:
    def __init__(self, node):
        self.connection = http.client.HTTPConnection("127.0.0.1", node.port, timeout=300)

    def ask(self, method, path, body=None, kind="application/json"):
        self.connection.request(method, f"/api/v1/{path}", body, {"Content-Type": kind} if body else {})
        answer = self.connection.getresponse()
        return answer.status, answer.read()


def create_jobs(node, count, hours):
    client = Client(node)
    for first in range(0, count, 2000):
        lines = [json.dumps({"name": f"job-{i:06}", "schedule": f"{i % 15}/15 {hours} * * *", "executor": "noop", "concurrency": "allow", "tags": {"team": f"team-{i % 50}"}})
                 for i in range(first, min(first + 2000, count))]
        status, said = client.ask("POST", "jobs:import", "\n".join(lines), "application/x-ndjson")
        assert status == 200 and said.count(b'"created"') == len(lines), said[:1000]


def backfill(node, names, from_s, to_s):
    """Begins a backfill of each job, as soon as the node takes it."""
    client, body = Client(node), json.dumps({"from": rfc3339(from_s), "to": rfc3339(to_s), "parallel": 100})
    for name in names:
        while True:
            status, said = client.ask("POST", f"jobs/{name}/backfill", body)
            if status == 201 or status == 202:
                break
            assert status in (409, 429, 503), (status, said)  # there are as many as it takes
            time.sleep(0.1)


def fill(node, jobs, runs):
    begin = time.monotonic()
    create_jobs(node, jobs, "*" if runs else (time.gmtime().tm_hour + 12) % 24)
    names = [f"job-{i:06}" for i in range(jobs if runs else 0)]
    to_s = time.time() - 60
    from_s = to_s - SPACE_S * runs // jobs
    with ThreadPoolExecutor(SENDERS) as senders:
        list(senders.map(lambda i: backfill(node, names[i::SENDERS], from_s, to_s), range(SENDERS)))
    wait_for(lambda: node.metric("chronos_open_runs") == 0, "the end of the runs", 3600)
    for i in range(FAILING):
        node.create(name=f"failing-{i}", schedule="0 2 * * *", command="echo 'FATAL: no space left on device'; exit 1")
        node.trigger(f"failing-{i}")
    stored = int(node.metric('chronos_runs_total{status="success"}'))
    print(f"{jobs} jobs, {stored} runs in {time.monotonic() - begin:.0f} s", file=sys.stderr, flush=True)
    return stored


def measure_requests(node, rounds, emit):
    now_s = time.time()
    client = Client(node)
    for name, path in (("attention", "attention"), ("timeline", f"timeline?from={rfc3339(now_s - 16 * 3600)}&until={rfc3339(now_s + 10 * 3600)}&step_ms=1800000"),
                       ("jobs", "jobs?overview=true&limit=50&sort=attention")):
        times = []
        for _ in range(rounds + 1):
            begin = time.perf_counter()
            status, said = client.ask("GET", path)
            times.append(round((time.perf_counter() - begin) * 1000, 1))
            assert status == 200, said
        emit(name=name, first_ms=times[0], ms=statistics.median(times[1:]), most_ms=max(times[1:]))


def measure_views(node, jobs, emit):
    with Browser() as page:
        for view, text in (("", f"{FAILING} problems need attention"), ("jobs", f"{jobs + FAILING:,} jobs")):
            page.open("about:blank")
            page.devtools("Network.clearBrowserCache")
            begin = time.monotonic()
            page.open(f"http://127.0.0.1:{node.port}/#/{view}")
            page.sees(text)
            data_ms = round((time.monotonic() - begin) * 1000)
            page.devtools("HeapProfiler.collectGarbage")
            emit(name=f"view #/{view}", files_bytes=page.script(BYTES), first_content_ms=round(page.script(CONTENT)), data_ms=data_ms,
                 heap_mb=round(page.devtools("Runtime.getHeapUsage")["usedSize"] / 1e6, 1))

        for text, rows in (f"job-{jobs - 1:06}", 1), ("no space left", FAILING + 1):  # with the heading of the group
            begin = time.monotonic()
            page.write("Name, description or command", text)
            page.rows(rows)
            emit(name=f"search for {text}", data_ms=round((time.monotonic() - begin) * 1000))


def main():
    parser = argparse.ArgumentParser(description="Measures the web page of a node with many jobs and runs.")
    parser.add_argument("--jobs", type=int, default=10000)
    parser.add_argument("--runs", type=int, default=1000000)
    parser.add_argument("--rounds", type=int, default=50)
    options = parser.parse_args()
    with tempfile.TemporaryDirectory() as work:
        noop = build_noop(Path(work))
        with Node(f"plugins: {{load: [{{path: {noop}, isolation: in_process}}]}}\nexecutors: {{noop: {{}}, max_concurrent: 4096}}\nserver: {{http: {{max_body_bytes: 4MiB}}}}\n") as node:
            stored = fill(node, options.jobs, options.runs)
            emit = lambda **figures: print(json.dumps({**figures, "jobs": options.jobs, "runs": stored}), flush=True)  # noqa: E731
            measure_requests(node, options.rounds, emit)
            measure_views(node, options.jobs, emit)


if __name__ == "__main__":
    main()
