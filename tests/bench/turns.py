"""Measures the longest turns of the event loop while each route gets its largest input (tests/support/largest.py).

    python3 -B tests/bench/turns.py [--store FOLDER]

Prints one line of JSON for the filling of the node, with eight large requests at once, and one for the requests. The times are processor
time of the loop's thread. CHRONOS_TEST_SCALE=full selects 100,000 jobs and 1,000,000 runs. The exit code does not depend on the times.
"""
import argparse
import json
import re
import shutil
import sys
from pathlib import Path

HERE = Path(__file__).resolve().parent

import measured_build  # noqa: F401 (it refuses a build without optimisation)
from support.harness import Node
from support.largest import ADMIN, LIMITS, Caller, fill, new_node, send_all

TURN_MAX_MS = 50
SHOWN = 10


class Turns:
    """The longest turn of each work, and the case that caused it."""

    def __init__(self, node: Node) -> None:
        self.admin = Caller(node, "admin", ADMIN)
        self.longest: dict[str, tuple[float, str, str]] = {}

    def note(self, during: str) -> None:
        page = self.admin.ask("GET", "/metrics").body.decode()
        for work, seconds in re.findall(r'^chronos_loop_longest_turn_seconds\{work="(.*)"\} (.*)$', page, re.MULTILINE):
            ms = round(float(seconds) * 1000, 1)
            if work not in self.longest or ms > self.longest[work][0]:
                self.longest[work] = (ms, work, during)

    def show(self, name: str, target_ms: int) -> None:
        turns = sorted(self.longest.values(), reverse=True)[:SHOWN]
        if not turns:
            sys.exit("the node has measured no turn")
        print(json.dumps({"name": name, "value": turns[0][0], "unit": "ms", "target": target_ms, "met": turns[0][0] <= target_ms,
                          "longest": [{"ms": ms, "work": work, "during": during} for ms, work, during in turns]}), flush=True)


def prepare(node: Node, store: Path | None) -> None:
    """Leaves the node stopped, so that the requests find nothing prepared in memory."""
    if store and store.exists():
        shutil.copytree(store, node.data_dir)
        return
    turns = Turns(node.start())
    fill(turns.admin)
    turns.note("fill")
    turns.show("turn_of_fill", LIMITS["LOOP_STALL_MS"])
    if node.stop() != 0:
        sys.exit(node.log())
    if store:
        shutil.copytree(node.data_dir, store)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--store", type=Path, help="keeps the data of the filled node for the next call")
    store = parser.parse_args().store
    node = new_node()
    try:
        prepare(node, store)
        turns = Turns(node.start())
        send_all(node, turns.note)
        turns.show("turn_of_requests", TURN_MAX_MS)
    finally:
        node.close()


if __name__ == "__main__":
    main()
