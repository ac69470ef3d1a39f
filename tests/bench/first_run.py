"""From the archive to a job's output, as a plain user in a root with only glibc 2.28 and busybox: `first_run.py [FOLDER OF A RELEASE]`, as root.

Prints one line of JSON. The aim is 10 s."""
import json
import statistics
import sys
import time
from pathlib import Path

import measured_build  # noqa: F401 (it refuses a build without optimisation)
from support.bare_root import FIRST_RUN, BareRoot, isolate, old_glibc

ROUNDS, TARGET_S = 5, 10


def measure(release: str, glibc: dict[str, Path]) -> float:
    root = BareRoot(release, "amd64", glibc)
    begin = time.monotonic()
    said = root.shell("alice", FIRST_RUN)
    took_s = time.monotonic() - begin
    root.stop("alice", "node")
    assert "hello from alice" in said, said
    return round(took_s, 2)


def main() -> None:
    glibc = old_glibc("2.28", "amd64")
    isolate()
    rounds = [measure((sys.argv[1:] or ["build-release"])[0], glibc) for _ in range(ROUNDS)]
    value = statistics.median(rounds)
    print(json.dumps({"name": "first_run", "value": value, "unit": "s", "target": TARGET_S, "met": value <= TARGET_S, "rounds": rounds}))


main()
