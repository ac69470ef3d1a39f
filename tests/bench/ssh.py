"""Compares a run of the executor `ssh` with a bare `ssh HOST true`, against sshd in another network namespace. Needs root.

    python3 -B tests/bench/ssh.py [--runs 50]

Both log in with the same keys, in turns. Prints one line of JSON: `ms` has the median durations, first of the bare client and then of the run, and
`ratio` should be at most 1.2.
"""
import argparse
import json
import statistics
import subprocess
import time

import measured_build  # noqa: F401 (it refuses a build without optimisation)
from support.harness import Node, instant
from support.ssh_targets import USER, TargetCase


def compare(case, runs):
    target = case.targets[0]
    case.use(case.enterContext(Node("executors: {ssh: {}}\n")))
    case.node.create(name="nothing", schedule="@manually", ssh=target.job(command="true"))
    (case.folder / "known_hosts").write_text(f"{target.address} {target.host_key}\n")
    client = ["ssh", "-F/dev/null", f"-oUserKnownHostsFile={case.folder}/known_hosts", "-i", case.folder / "key", f"{USER}@{target.address}", "true"]

    bare, executor = [], []
    for _ in range(runs):
        began = time.monotonic()
        subprocess.run(client, stdin=subprocess.DEVNULL, check=True)
        bare.append(time.monotonic() - began)

        run = case.node.trigger("nothing")["id"]
        time.sleep(2 * bare[-1])  # so that no request competes with the run
        run = case.node.ended(run)
        assert run["status"] == "success", run
        executor.append(instant(run["completed_at"]) - instant(run["started_at"]))

    medians = [statistics.median(bare), statistics.median(executor)]
    print(json.dumps({"name": "ssh", "ratio": round(medians[1] / medians[0], 3), "ms": [round(1000 * one) for one in medians]}), flush=True)


def main():
    parser = argparse.ArgumentParser(description="Compares the executor ssh with a bare ssh.")
    parser.add_argument("--runs", type=int, default=50)
    runs = parser.parse_args().runs
    case = TargetCase()
    try:
        case.setUp()
        compare(case, runs)
    finally:
        case.doCleanups()


if __name__ == "__main__":
    main()
