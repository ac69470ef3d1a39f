"""Compares the CPU time of an empty run of the C template with another build.

    python3 -B tests/bench/plugin_run.py OLD_BUILD/bin [--runs 2000] [--rounds 7]

Both nodes load the same plugin, in a process of its own, and take turns. The time is that of the node and the plugin's process, from the trigger
to the stored result. Prints one line of JSON; `ratio` is the median of the ratios of the rounds."""
import argparse
import contextlib
import json
import subprocess
import tempfile
import time
from pathlib import Path
from statistics import median

from measured_build import require_optimised
from support.harness import BUILD, ROOT, Node, wait_for

BATCH = 50
TARGET = 1.05


def cpu_us(node: Node) -> float:
    children = [int(pid) for path in Path(f"/proc/{node.process.pid}/task").glob("*/children") for pid in path.read_text().split()]
    return sum(1e6 * time.clock_gettime(~pid << 3 | 2) for pid in (node.process.pid, *children))  # as clock_getcpuclockid(3)


def measure(node: Node, runs: int) -> float:
    """Returns the microseconds of one run."""
    before, batches = cpu_us(node), max(runs // BATCH, 1)
    for _ in range(batches):
        last = [node.trigger("empty")["id"] for _ in range(BATCH)][-1]
        assert node.ended(last)["status"] == "success"
    return (cpu_us(node) - before) / (batches * BATCH)


def start(stack: contextlib.ExitStack, program: Path, plugin: Path) -> Node:
    node = stack.enter_context(Node(f"plugins: {{load: [{{path: {plugin}}}]}}\nexecutors: {{hello: {{}}}}\n", program=program))
    job = {"name": "empty", "schedule": "@manually", "executor": "hello", "concurrency": "allow"}
    wait_for(lambda: node.post("/api/v1/jobs", job).status == 201, "the plugin's process")
    measure(node, BATCH)
    return node


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("old", type=Path)
    parser.add_argument("--runs", type=int, default=2000)
    parser.add_argument("--rounds", type=int, default=7)
    options = parser.parse_args()
    require_optimised(options.old.resolve().parent)

    with contextlib.ExitStack() as stack:
        plugin = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="chronos-bench-"))) / "hello.so"
        source = ROOT / "sdk/templates/executor/executor_hello.c"
        subprocess.run(["cc", "-O2", "-shared", "-fPIC", "-pthread", f"-I{ROOT}/sdk/include", "-o", plugin, source], check=True)
        nodes = [start(stack, folder / "chronos", plugin) for folder in (options.old.resolve(), BUILD / "bin")]
        rounds = [[round(measure(node, options.runs), 1) for node in nodes] for _ in range(options.rounds)]

    ratio = median(new / old for old, new in rounds)
    print(json.dumps({"name": "plugin_run", "old_and_new_us": rounds, "ratio": round(ratio, 3), "target": TARGET, "met": ratio <= TARGET}))


if __name__ == "__main__":
    main()
