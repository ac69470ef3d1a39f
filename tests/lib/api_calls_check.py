#!/usr/bin/env python3
"""Checks the calls between the files of core/node/api: there must be no cycle, and files with nothing but steps of changes (SILENT) send no
responses, because request/change.c does that.
`tests/lib/api_calls_check.py NM OBJECTS`, with ";" between the object files; exits with 1 if a call violates this."""
import collections
import re
import subprocess
import sys

ANSWERS = re.compile(r"answer_(?!write_)|operation_(end|refuse)$|http_respond$")
DRIVER = "request/change.c"
SILENT = ("jobs/edit", "jobs/audit", "jobs/current", "jobs/finished", "jobs/overview", "jobs/replay", "request/job_", "request/idempotency",
          "runs/approve", "runs/cancel", "rounds/change", "calls/add", "calls/change", "cron/orders", "resources/change")


def read_calls(nm, objects):
    """{file: {other file: a function or table that it uses there}}, and {file: symbols from other libraries}."""
    home, wanted, file = {}, collections.defaultdict(set), None
    for line in subprocess.run([nm, *objects.split(";")], capture_output=True, text=True, check=True).stdout.splitlines():
        words = line.split()
        if line.endswith(".o:"):
            file = line.rsplit(".dir/")[-1].removeprefix("./").removesuffix(":").removesuffix(".o")
        elif len(words) > 1 and words[-2] == "U":
            wanted[file].add(words[-1])
        elif len(words) > 2 and words[-2].isupper():
            home[words[-1]] = file
    calls = {file: {home[name]: name for name in sorted(names) if home.get(name, file) != file} for file, names in wanted.items()}
    return calls, wanted


def find_cycle(calls):
    """The files of a cycle, with the first one repeated at the end; []: there is none."""
    done, way = set(), []

    def visit(file):
        if file in way:
            return way[way.index(file):] + [file]
        if file in done:
            return []
        way.append(file)
        cycle = next(filter(None, map(visit, calls.get(file, ()))), [])
        way.pop()
        done.add(file)
        return cycle

    return next(filter(None, map(visit, calls)), [])


def main():
    calls, wanted = read_calls(*sys.argv[1:])
    if DRIVER not in wanted:
        sys.exit(f"{DRIVER} is not among the object files")
    wrong = []
    for file in sorted(name for name in wanted if name.startswith(SILENT)):
        wrong += [f"{file} answers requests: {name}" for name in sorted(filter(ANSWERS.match, wanted[file]))]
    cycle = find_cycle(calls)
    if cycle:
        wrong.append("a cycle: " + ", ".join(f"{a} calls {calls[a][b]} of {b}" for a, b in zip(cycle, cycle[1:])))
    for line in wrong:
        print(line)
    return len(wrong) > 0


if __name__ == "__main__":
    sys.exit(main())
