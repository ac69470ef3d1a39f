"""Compares the run of an executor that is a program with the same program as a command.

    python3 -B tests/bench/program_executor.py [--rounds 5] [--runs 2000]

The program is a copy of `true`, so that its own work hides nothing. The command has `argv`, and so needs no shell either. Each round measures
both on new nodes, in alternating order. Prints one line of JSON: `ratio` is the median of the rounds, and should be at most 1.1. `us_per_run`
has the processor time of the node with all its children, first for the command, then for the executor.
"""
import argparse
import json
import shutil
import statistics
import tempfile
from pathlib import Path

import measured_build  # noqa: F401 (it refuses a build without optimisation)
from isolation import measure_job

DESCRIPTION = """id: nothing
summary: Does nothing
program: nothing
options: {pattern: {required: true}, password: {secret: true}}
"""


def compare(folder, options):
    shutil.copy(shutil.which("true"), folder / "nothing")
    (folder / "nothing.yaml").write_text(DESCRIPTION)
    configs = {"shell": {"argv": [str(folder / "nothing")]}, "nothing": {"pattern": "cache:*", "password": "a password to mask"}}
    us = {executor: [] for executor in configs}
    for number in range(options.rounds):
        for executor in sorted(configs, reverse=number % 2 == 0):
            us[executor].append(measure_job(f"{{path: {folder}/nothing.yaml}}", executor, configs[executor], options.runs)[0])
    ratios = [round(program / command, 3) for command, program in zip(us["shell"], us["nothing"])]
    print(json.dumps({"name": "program_executor", "ratio": statistics.median(ratios), "rounds": ratios,
                      "us_per_run": [round(statistics.median(v)) for v in us.values()]}), flush=True)


def main():
    parser = argparse.ArgumentParser(description="Compares a program as an executor and as a command.")
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--runs", type=int, default=2000)
    with tempfile.TemporaryDirectory(prefix="chronos-bench-") as folder:
        compare(Path(folder), parser.parse_args())


if __name__ == "__main__":
    main()
