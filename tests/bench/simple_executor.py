"""Compares the instructions of an empty run of the executor template with those of the asynchronous example, the template of 0.7.0.

    python3 -B tests/bench/simple_executor.py [--runs 300] [--rounds 3]

Both plugins are compiled with -O2, and run in a process of their own. Callgrind counts that process: the plugin, the C library and the messages
to the node. The node does the same work for both, so its build does not matter. Prints one line of JSON with the medians of the rounds."""
import argparse
import json
import os
import re
import shutil
import statistics
import subprocess
import tempfile
from pathlib import Path

os.environ.setdefault("CHRONOS_TEST_DEADLINE", "300")

from support.harness import BUILD, ROOT, Node, wait_for  # noqa: E402

WARM_UP = 10


def install(folder):
    """Returns a copy of the node whose plugins run under callgrind."""
    (folder / "bin").mkdir()
    (folder / "lib/chronos").mkdir(parents=True)
    for path in (BUILD / "lib/chronos").iterdir():
        if path.name != "chronos-plugin-host":
            (shutil.copytree if path.is_dir() else shutil.copy)(path, folder / "lib/chronos" / path.name)
    wrapper = folder / "lib/chronos/chronos-plugin-host"
    wrapper.write_text(f'#!/bin/sh\nexec valgrind -q --tool=callgrind --vgdb-prefix={folder}/vgdb --callgrind-out-file={folder}/counts '
                       f'{BUILD}/lib/chronos/chronos-plugin-host "$@"\n')
    wrapper.chmod(0o755)
    return shutil.copy(BUILD / "bin/chronos", folder / "bin")


def instructions(folder, node):
    """Returns those of the plugin's process since the last call."""
    children = [pid for path in Path(f"/proc/{node.process.pid}/task").glob("*/children") for pid in path.read_text().split()]
    pid, = (pid for pid in children if b"callgrind" in Path(f"/proc/{pid}/cmdline").read_bytes())
    subprocess.run(["vgdb", f"--vgdb-prefix={folder}/vgdb", f"--pid={pid}", "dump"], check=True, capture_output=True)
    dump, = folder.glob("counts.*")
    total = int(re.search(r"^totals: (\d+)", dump.read_text(), re.M)[1])
    dump.unlink()
    return total


def run_in_turn(node, count):
    for _ in range(count):
        run = node.ended(node.trigger("empty")["id"])
        assert run["status"] == "success", run


def measure(folder, program, template, options):
    """Returns the instructions of one run, for each round."""
    plugin = folder / f"{template}.so"
    subprocess.run(["cc", "-O2", "-shared", "-fPIC", "-pthread", f"-I{ROOT}/sdk/include", "-o", plugin, ROOT / "sdk/templates" / template / "executor_hello.c"], check=True)
    with Node(f"plugins: {{load: [{{path: {plugin}}}]}}\nexecutors: {{hello: {{}}}}\n", program=program) as node:
        job = {"name": "empty", "schedule": "@manually", "executor": "hello"}
        wait_for(lambda: node.post("/api/v1/jobs", job).status == 201, "the plugin's process")
        run_in_turn(node, WARM_UP)
        instructions(folder, node)

        rounds = []
        for _ in range(options.rounds):
            run_in_turn(node, options.runs)
            rounds.append(round(instructions(folder, node) / options.runs))
        return rounds


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--runs", type=int, default=300)
    parser.add_argument("--rounds", type=int, default=3)
    options = parser.parse_args()
    with tempfile.TemporaryDirectory(prefix="chronos-bench-") as name:
        folder = Path(name)
        program = install(folder)
        old, new = (measure(folder, program, template, options) for template in ("executor_async", "executor"))

    ratio = statistics.median(new) / statistics.median(old)
    print(json.dumps({"name": "simple_executor", "old": old, "new": new, "ratio": round(ratio, 3), "target": 1, "met": ratio <= 1}))


if __name__ == "__main__":
    main()
