"""Compares the processor time of commands with default settings against another build, in which they are not strict.

    python3 -B tests/bench/strict.py OLD_BUILD [--rounds 5] [--runs 500]

Prints one line of JSON for each command. `us_per_run` has the time of the node with all its children, first for the old build.
"""
import argparse
import json
from datetime import datetime, timedelta, timezone
from pathlib import Path
from statistics import median

from instructions import Plain
from isolation import cpu_s
from measured_build import BUILD, require_optimised

from support.harness import wait_for

COMMANDS = {"program": "/bin/true --all", "variable": '/bin/true "$PATH"', "statements": "/bin/true; /bin/true", "pipe": "/bin/true | /bin/true"}


def us_per_run(build: Path, command: str, runs: int) -> float:
    with Plain(build, "") as node:
        node.create(name="work", schedule="* * * * *", command=command, concurrency="allow")
        end = datetime.now(timezone.utc).replace(second=0, microsecond=0) - timedelta(days=1)
        begin = end - timedelta(minutes=runs - 1)
        before_s = cpu_s(node)
        node.post("/api/v1/jobs/work/backfill", {"from": begin.isoformat(), "to": end.isoformat(), "parallel": 16})
        wait_for(lambda: node.successes() >= runs, "all runs", 300)
        return (cpu_s(node) - before_s) * 1e6 / runs


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("old", type=Path, help="the build directory of the version to compare with")
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--runs", type=int, default=500)
    options = parser.parse_args()
    builds = options.old.resolve(), BUILD
    require_optimised(builds[0])

    for name, command in COMMANDS.items():
        pairs = [[us_per_run(build, command, options.runs) for build in builds] for _ in range(options.rounds)]
        ratios = [round(new / old, 2) for old, new in pairs]
        print(json.dumps({"name": name, "ratio": median(ratios), "rounds": ratios,
                          "us_per_run": [round(median(side)) for side in zip(*pairs)]}), flush=True)


if __name__ == "__main__":
    main()
