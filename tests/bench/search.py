"""Compares a search in output with `grep -F` on the same bytes in files: `python3 -B tests/bench/search.py [--mib 1024]`."""
import argparse
import http.client
import json
import random
import statistics
import subprocess
import tempfile
import time
from pathlib import Path
from urllib.parse import urlencode

import measured_build  # noqa: F401 (it refuses a build without optimisation)
from support.harness import Node  # noqa: E402

MIB, AT_ONCE, ROUNDS = 1 << 20, 8, 5
WORDS = "copied checked skipped table index file row batch upload request retry connection to from of in the error warning done".split()
CONFIG = "output: {captured_bytes: 64MiB}\nstorage: {executions_per_job: 1000000}\nexecutors: {shell: {}}\n"
NEEDLE = "No space left on device"
CASES = (("rare", NEEDLE, False), ("short", "zq", False), ("common_letters", "error in the tablet", False), ("ignore_case", NEEDLE.upper(), True))


def log_text(size):
    chance = random.Random(1)
    lines = [f"2026-12-01T02:{i // 60 % 60:02}:{i % 60:02}Z INFO {' '.join(chance.choices(WORDS, k=8))} id={chance.getrandbits(32)}\n"
             for i in range(size // 60)]
    last = f"\n{NEEDLE}\n"
    return ("".join(lines)[:size - len(last)] + last).encode()


def fill(node, paths):
    node.create(name="loud", schedule="@manually", command=f"cat {paths[0]}", concurrency="allow", max_concurrent=AT_ONCE)
    for at in range(0, len(paths), AT_ONCE):
        for run in [node.trigger("loud") for _ in paths[at:at + AT_ONCE]]:
            assert node.ended(run["id"])["status"] == "success"


def search(node, text, ignores_case):
    connection = http.client.HTTPConnection("127.0.0.1", node.port)
    connection.request("GET", "/api/v1/search?" + urlencode({"q": text, "ignore_case": str(ignores_case).lower(), "limit": 100000}))
    end = json.loads(connection.getresponse().read().rsplit(b"data: ", 1)[1])
    connection.close()
    assert end["complete"], end
    return end


def grep(paths, text, ignores_case):
    """Into a pipe, because grep stops at the first match if it writes to /dev/null."""
    return subprocess.run(["grep", "-Fi" if ignores_case else "-F", "--", text, *paths], stdout=subprocess.PIPE,
                          env={"LC_ALL": "C", "PATH": "/usr/bin:/bin"}).stdout.count(b"\n")


def timed(work):
    begin = time.perf_counter()
    return work(), time.perf_counter() - begin


def compare(node, paths, size, name, text, ignores_case):
    rounds = []
    for _ in range(ROUNDS):
        (end, ours), (count, theirs) = timed(lambda: search(node, text, ignores_case)), timed(lambda: grep(paths, text, ignores_case))
        assert (end["matches"], end["bytes"]) == (count, size), (end, count)
        rounds.append((ours, theirs))
    ratio = statistics.median(ours / theirs for ours, theirs in rounds)
    print(json.dumps({"name": f"search_{name}", "mib": size // MIB, "seconds": round(statistics.median(r[0] for r in rounds), 3),
                      "grep_seconds": round(statistics.median(r[1] for r in rounds), 3), "ratio_to_grep": round(ratio, 2),
                      "rounds": [round(ours / theirs, 2) for ours, theirs in rounds], "target": 2, "met": ratio <= 2}), flush=True)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--mib", type=int, default=1024, help="of all outputs")
    parser.add_argument("--output-kib", type=int, default=1024, help="of one output")
    options = parser.parse_args()
    text = log_text(options.output_kib * 1024)
    with tempfile.TemporaryDirectory() as folder, Node(config=CONFIG) as node:
        paths = [Path(folder, str(i)) for i in range(options.mib * MIB // len(text))]
        for path in paths:
            path.write_bytes(text)
        fill(node, paths)
        assert node.stop() == 0  # so that no output is left in memory
        node.start()
        search(node, NEEDLE, False)  # fills the page cache
        for case in CASES:
            compare(node, paths, len(paths) * len(text), *case)


if __name__ == "__main__":
    main()
