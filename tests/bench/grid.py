"""Measures how long the web page takes to show the grid of customers by nights.

    python3 -B tests/bench/grid.py [--customers 1000] [--nights 6] [--rounds 5]

The pipeline has two steps for each customer, which do nothing. It runs once with `each` on its first job (sets), and once with `each` on a step
(items). Chromium opens its view with an empty cache. Prints one line of JSON for each form, with medians: `grid_ms` from the start of the
navigation to the frame with the grid, and `all_nights_ms` until it has all its columns. The exit code says whether `grid_ms` met the aim.
"""
import argparse
import json
import statistics
import sys
import tempfile
from pathlib import Path

from support.browser import Browser
from support.harness import Node, wait_for
from suite import build_noop

AIM_MS = 1000
CELLS_MAX = 5000  # of the page
# Notes when the grid first had each number of columns. A task that a frame's callback posts runs after that frame is painted.
WATCH = """
window.gridMs = [];
let most = 0;
new MutationObserver(() => {
  const columns = document.querySelectorAll(".nights thead th").length - 1;
  if (columns <= most) return;
  most = columns;
  requestAnimationFrame(() => setTimeout(() => (window.gridMs[columns] = performance.now())));
}).observe(document, {childList: true, subtree: true});
"""


def run_nights(node: Node, form: str, customers: int, nights: int) -> None:
    each = {"params": ["customer"], "each": [{"customer": f"customer-{i:04}"} for i in range(customers)]}
    node.create(name="first", schedule="@manually", executor="noop", **(each if form == "sets" else {}))
    if form == "items":
        node.create(name="extract", depends_on=["first"], executor="noop", **each)
    node.create(name="load", depends_on=["extract" if form == "items" else "first"], executor="noop")

    ended: set[str] = set()  # the due times of the nights

    def has_ended() -> bool:
        newest = node.get("/api/v1/pipelines/first").json["recent"][0]
        is_new = newest["round"]["scheduled_time"] not in ended
        if not is_new or newest["counts"] != {"success": customers if form == "sets" else 1}:
            return False
        ended.add(newest["round"]["scheduled_time"])
        return True

    for _ in range(nights):
        node.trigger("first")
        wait_for(has_ended, "the end of the night", 600)


def open_grid(page: Browser, address: str, columns: int) -> tuple[float, float]:
    page.open("about:blank")
    page.devtools("Network.clearBrowserCache")
    page.open(address)
    all_ms = page.until("return window.gridMs[arguments[0]]", columns)
    assert all_ms, page.text()
    return page.script("return window.gridMs.find(Boolean)"), all_ms


def measure(page: Browser, noop: Path, form: str, options: argparse.Namespace) -> bool:
    config = f"plugins: {{load: [{{path: {noop}, isolation: in_process}}]}}\nexecutors: {{noop: {{}}}}\nstorage: {{executions_per_job: 100000}}\n"
    with Node(config) as node:
        run_nights(node, form, options.customers, options.nights)
        address = f"http://127.0.0.1:{node.port}/#/pipelines/first"
        columns = min(options.nights, CELLS_MAX // options.customers, 14)
        times = [open_grid(page, address, columns) for _ in range(options.rounds)]

    grid_ms, all_ms = (round(statistics.median(column)) for column in zip(*times))
    figures = {"name": f"grid of {form}", "customers": options.customers, "grid_ms": grid_ms, "all_nights_ms": all_ms}
    print(json.dumps({**figures, "aim_ms": AIM_MS, "met": grid_ms <= AIM_MS}), flush=True)
    return grid_ms <= AIM_MS


def main() -> int:
    parser = argparse.ArgumentParser(description="Measures how long the web page takes to show the grid of customers by nights.")
    parser.add_argument("--customers", type=int, default=1000)
    parser.add_argument("--nights", type=int, default=6)
    parser.add_argument("--rounds", type=int, default=5)
    options = parser.parse_args()
    with tempfile.TemporaryDirectory() as work, Browser() as page:
        noop = build_noop(Path(work))
        page.devtools("Page.addScriptToEvaluateOnNewDocument", source=WATCH)
        results = [measure(page, noop, form, options) for form in ("sets", "items")]
    return 0 if all(results) else 1


if __name__ == "__main__":
    sys.exit(main())
