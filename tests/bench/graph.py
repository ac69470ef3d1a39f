"""Measures how long the web page takes to show the graph of a round.

    python3 -B tests/bench/graph.py [--steps 10000 1000] [--rounds 5]

The round has one job, so many parallel steps that do nothing, and their join. Chromium opens its address with an empty cache. Prints one
line of JSON for each size, with medians: `graph_ms` from the start of the navigation to the frame with the graph, `api_ms` of that for the
request of the round, and `tab_cpu_ms`, the processor time of the tab's main thread. The exit code says whether all met the aim.
"""
import argparse
import json
import statistics
import sys
import tempfile
from pathlib import Path

from support.browser import Browser # noqa: E402
from support.harness import Node, wait_for # noqa: E402
from page import Client # noqa: E402
from suite import build_noop # noqa: E402

AIM_MS = 1000
# A task that a frame's callback posts runs after that frame is painted.
WATCH = """
new MutationObserver((_, observer) => {
  if (!document.querySelector(".box")) return;
  observer.disconnect();
  requestAnimationFrame(() => setTimeout(() => (window.graphMs = performance.now())));
}).observe(document, {childList: true, subtree: true});
"""
API = "return performance.getEntriesByType('resource').find((one) => one.name.includes('/rounds/')).duration"


def run_round(node, steps):
    """Returns the id of the round once it has ended."""
    names = [f"part-{i:05}" for i in range(steps)]
    jobs = [{"name": "top", "schedule": "@manually"}, *({"name": name, "depends_on": ["top"]} for name in names), {"name": "join", "depends_on": names}]
    client = Client(node)
    for first in range(0, len(jobs), 2000):
        lines = [json.dumps({**job, "executor": "noop"}) for job in jobs[first:first + 2000]]
        status, said = client.ask("POST", "jobs:import", "\n".join(lines), "application/x-ndjson")
        assert status == 200 and said.count(b'"created"') == len(lines), said[:1000]
    run = node.trigger("top")
    wait_for(lambda: node.executions("join", status="success"), "the end of the round", 600)
    return run["id"]


def open_graph(page, address, steps):
    page.open("about:blank")
    page.devtools("Network.clearBrowserCache")
    page.devtools("Performance.enable", timeDomain="threadTicks")
    page.open(address)
    graph_ms = page.until("return window.graphMs")
    used_s = next(one["value"] for one in page.devtools("Performance.getMetrics")["metrics"] if one["name"] == "TaskDuration")
    page.devtools("Performance.disable")
    page.sees(f"{steps + 2:,} succeeded")
    return graph_ms, page.script(API), 1000 * used_s


def measure(page, noop, steps, rounds):
    with Node(f"plugins: {{load: [{{path: {noop}, isolation: in_process}}]}}\nexecutors: {{noop: {{}}}}\n") as node:
        address = f"http://127.0.0.1:{node.port}/#/rounds/{run_round(node, steps)}"
        graph_ms, api_ms, cpu_ms = (round(statistics.median(column)) for column in zip(*(open_graph(page, address, steps) for _ in range(rounds))))
    print(json.dumps({"name": "graph", "steps": steps, "graph_ms": graph_ms, "api_ms": api_ms, "tab_cpu_ms": cpu_ms, "aim_ms": AIM_MS, "met": graph_ms <= AIM_MS}), flush=True)
    return graph_ms <= AIM_MS


def main():
    parser = argparse.ArgumentParser(description="Measures how long the web page takes to show the graph of a round.")
    parser.add_argument("--steps", type=int, nargs="+", default=[10000, 1000])
    parser.add_argument("--rounds", type=int, default=5)
    options = parser.parse_args()
    with tempfile.TemporaryDirectory() as work, Browser() as page:
        noop = build_noop(Path(work))
        page.devtools("Page.addScriptToEvaluateOnNewDocument", source=WATCH)
        return 0 if all([measure(page, noop, steps, options.rounds) for steps in options.steps]) else 1


if __name__ == "__main__":
    sys.exit(main())
