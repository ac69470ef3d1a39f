"""Measures how long the web page takes to show the grid of customers by nights.

    python3 -B tests/bench/grid.py [--sets 1000] [--items 10000] [--nights 4] [--rounds 5]

The pipeline has two steps for each customer, which do nothing. It runs once with `each` on its first job (sets), and once with `each` on a step
(items). Chromium opens the pipeline, and then its newest round, with an empty cache. Prints one line of JSON for each form and view, with
medians: `grid_ms` from the start of the navigation to the frame with the grid and the graph, and `api_ms` of that for the request of the grid.
`paths` and `rows` count the different API paths and the rows of the view. The exit code says whether each `grid_ms` met the aim.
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
# A task that a frame's callback posts runs after that frame is painted.
WATCH = """
new MutationObserver((_, observer) => {
  if (!document.querySelector(".nights tbody tr") || !document.querySelector(".box")) return;
  observer.disconnect();
  requestAnimationFrame(() => setTimeout(() => (window.gridMs = performance.now())));
}).observe(document, {childList: true, subtree: true});
"""
COUNTS = """
const asked = performance.getEntriesByType("resource").filter((one) => one.name.includes("/api/"));
const paths = new Set(asked.map((one) => new URL(one.name).pathname));
return [asked.find((one) => one.name.includes("/grid")).duration, paths.size, document.querySelectorAll(".nights tbody tr").length];
"""


def create_pipeline(node: Node, form: str, customers: int) -> None:
    if form == "sets":
        each = [{"customer": f"customer-{i}"} for i in range(customers)]
        node.create(name="first", schedule="@manually", executor="noop", params=["customer"], each=each)
    else:
        command = f'(echo "list<<END"; seq -f customer-%.0f {customers}; echo END) >>"$CHRONOS_OUTPUTS"'
        node.create(name="first", schedule="@manually", outputs=["list"], command=command)
        node.create(name="extract", depends_on=["first"], executor="noop", params=["customer"], each="${output:first.list}")
    node.create(name="load", depends_on=["extract" if form == "items" else "first"], executor="noop")


def run_nights(node: Node, form: str, customers: int, nights: int) -> None:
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


def open_grid(page: Browser, address: str) -> list[float]:
    page.open("about:blank")
    page.devtools("Network.clearBrowserCache")
    page.open(address)
    grid_ms = page.until("return window.gridMs")
    assert grid_ms, page.text()
    return [grid_ms, *page.script(COUNTS)]


def measure_view(page: Browser, address: str, rounds: int, **figures: object) -> bool:
    samples = [open_grid(page, address) for _ in range(rounds)]
    grid_ms, api_ms, paths, rows = (round(statistics.median(column)) for column in zip(*samples))
    figures |= {"grid_ms": grid_ms, "api_ms": api_ms, "paths": paths, "rows": rows, "aim_ms": AIM_MS, "met": grid_ms <= AIM_MS}
    print(json.dumps(figures), flush=True)
    return grid_ms <= AIM_MS


def measure(page: Browser, noop: Path, form: str, options: argparse.Namespace) -> bool:
    customers = getattr(options, form)
    config = f"plugins: {{load: [{{path: {noop}, isolation: in_process}}]}}\nexecutors: {{noop: {{}}}}\nstorage: {{executions_per_job: 100000}}\n"
    with Node(config) as node:
        create_pipeline(node, form, customers)
        run_nights(node, form, customers, options.nights)

        newest = node.get("/api/v1/pipelines/first").json["recent"][0]["round"]["id"]
        views = {"pipeline": "pipelines/first", "round": f"rounds/{newest}"}
        results = [measure_view(page, f"http://127.0.0.1:{node.port}/#/{path}", options.rounds, name=f"grid of {form}", view=view, customers=customers)
                   for view, path in views.items()]
    return all(results)


def main() -> int:
    parser = argparse.ArgumentParser(description="Measures how long the web page takes to show the grid of customers by nights.")
    parser.add_argument("--sets", type=int, default=1000)
    parser.add_argument("--items", type=int, default=10000)
    parser.add_argument("--nights", type=int, default=4)
    parser.add_argument("--rounds", type=int, default=5)
    options = parser.parse_args()
    with tempfile.TemporaryDirectory() as work, Browser() as page:
        noop = build_noop(Path(work))
        page.devtools("Page.addScriptToEvaluateOnNewDocument", source=WATCH)
        results = [measure(page, noop, form, options) for form in ("sets", "items")]
    return 0 if all(results) else 1


if __name__ == "__main__":
    sys.exit(main())
