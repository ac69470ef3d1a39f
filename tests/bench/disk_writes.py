"""Measures the bytes that a node writes to its disk for a run, at one run a second, and lists the files that get them.

    python3 -B tests/bench/disk_writes.py OLD_BUILD/bin [NAME...] [--seconds 120]      # as root

Each case has two nodes, one of each build, and each node has an ext4 of its own on a loop device. All run at the same time. Prints one
line of JSON for each case. `kib` is what reached the device for a run, `files` divides it, and `ratio` is new against old [0.7].

Linux writes a changed page after 30 seconds. The benchmark syncs the disks that often, so the settings of the machine do not count.
The bytes do not depend on optimisation, so any build will do. They do depend on load: a node stores each report that is late.
"""
import argparse
import contextlib
import json
import signal
import sys
import tempfile
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "integration" / "faults"))

import disks  # noqa: E402
from block_trace import BlockTrace, written_bytes  # noqa: E402
from support.harness import BUILD, Node, Receiver, wait_for  # noqa: E402
from support.network import run  # noqa: E402

WRITEBACK_S = 30  # the default of vm.dirty_expire_centisecs
WARM_UP_RUNS = 5
KIB = 1024
COMMANDS = {"command": "true", "command_output": "echo done", "slow_command": "sleep 0.4; echo done", "long_output": "seq 2000",
            "random_output": "head -c 9000 /dev/urandom"}
RESPONSES = {"webhook": b"", "webhook_output": b"done"}
DEFAULT_NAMES = ["command", "command_output", "webhook", "webhook_output"]


class UsualDisk(disks.Disk):
    """Has the default options of ext4, but does not write its tables of inodes in the background."""
    options = "loop,noinit_itable"


def job_of(name, receiver):
    if name in COMMANDS:
        return {"command": COMMANDS[name]}
    return {"executor": "http", "config": {"url": f"{receiver.url}/{name}"}}


def successes(node):
    return int(node.metric('chronos_runs_total{status="success"}') or 0)


class Subject:
    """One node with one job, on its own disk."""

    def __init__(self, stack, folder, program, job):
        self.disk = UsualDisk(folder)
        self.disk.create()
        stack.callback(wait_for, self.disk.unmount, "the disk to be unmounted")
        self.node = stack.enter_context(Node(data_dir=folder / "data", program=program))
        self.node.create(name="measured", schedule="@every 1s", **job)

    def begin(self):
        self.bytes, self.runs = -written_bytes(self.disk.path), -successes(self.node)

    def end(self):
        self.bytes += written_bytes(self.disk.path)
        self.runs += successes(self.node)

    def figures(self, trace):
        """`kib` comes from the device's counter and `files` from the trace, so each checks the other."""
        files = trace.bytes_by_file(self.disk.path)
        return {"kib": round(self.bytes / self.runs / KIB, 1), "runs": self.runs,
                "files": {name.removeprefix("data/"): round(size / self.runs / KIB, 2) for name, size in files.most_common()}}


def measure(work, subjects, seconds):
    for subject in subjects:
        wait_for(lambda node=subject.node: successes(node) >= WARM_UP_RUNS, "the first runs")

    trace = BlockTrace(work / "tracing", [subject.disk.path for subject in subjects])
    for subject in subjects:
        subject.disk.sync()
    with trace.recording():
        for subject in subjects:
            subject.begin()
        for _ in range(seconds // WRITEBACK_S):
            time.sleep(WRITEBACK_S)
            for subject in subjects:
                subject.disk.sync()
        for subject in subjects:
            subject.end()
    return trace


def compare(options, work):
    programs = {"old": options.old.resolve() / "chronos", "new": BUILD / "bin" / "chronos"}
    with contextlib.ExitStack() as stack:
        receiver = stack.enter_context(Receiver(lambda path, nth: (200, {}, RESPONSES[path[1:]])))
        subjects = {(name, side): Subject(stack, work / f"{name}-{side}", program, job_of(name, receiver))
                    for name in options.names for side, program in programs.items()}
        trace = measure(work, list(subjects.values()), options.seconds)

        for name in options.names:
            sides = {side: subjects[name, side].figures(trace) for side in programs}
            print(json.dumps({"name": name, "ratio": round(sides["new"]["kib"] / sides["old"]["kib"], 2), **sides}), flush=True)


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("old", type=Path, help="the bin directory of the build to compare with")
    parser.add_argument("names", nargs="*", default=DEFAULT_NAMES, help=", ".join([*COMMANDS, *RESPONSES]))
    parser.add_argument("--seconds", type=int, default=120, help=f"a multiple of {WRITEBACK_S}")
    options = parser.parse_args()
    if unknown := set(options.names) - set(COMMANDS) - set(RESPONSES):
        parser.error(f"no such case: {', '.join(unknown)}")
    if options.seconds <= 0 or options.seconds % WRITEBACK_S != 0:
        parser.error(f"--seconds must be a multiple of {WRITEBACK_S}")
    if not (options.old / "chronos").is_file():
        parser.error(f"{options.old} has no program chronos")

    signal.signal(signal.SIGTERM, signal.default_int_handler)  # a trace would outlive this process
    with tempfile.TemporaryDirectory(prefix="chronos-bench-") as folder:
        work = Path(folder) / "disks"
        disks.make_folder(work)
        try:
            compare(options, work)
        finally:
            run("umount", work)


if __name__ == "__main__":
    main()
