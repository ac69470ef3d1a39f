"""Measures what a directory of unchanged files costs a node, against a node with an ordinary command.

    python3 -B tests/bench/new_files.py [--files 5000] [--lists 10] [--period 30] [--growth-lists 3000]      # as root

Prints one line of JSON. `core_percent` is the CPU time of the node and of all its processes while it lists the files each `period`
seconds [below 1]. `log_ratio` and `written_ratio` compare one list with one run of `echo done`: in the log, and in the bytes that reach
the loop device with the node's data [at most 2]. Then the test triggers `growth-lists` lists at once. `growth_percent` is the growth of the data
directory in their second half, without the log, which keeps a fixed number of entries [below 2].
"""
import argparse
import contextlib
import json
import os
import tempfile
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from pipelines import DEADLINE_S, NOOP, create
from processes import family
from servers import BenchError, Chronos

# isort: split
from disk_writes import UsualDisk, disks, run, wait_for, written_bytes  # It puts another module `pipelines` first in the path.

SETTINGS = {"plugins": [f"load: [{{path: {NOOP}, isolation: in_process}}]"], "executors": ["noop: {}"]}
SWEEP_S = 65  # retention has run once


@contextlib.contextmanager
def node_on_own_disk(folder: Path, backend: str) -> Iterator[tuple[Chronos, UsualDisk]]:
    with contextlib.ExitStack() as stack:
        disks.make_folder(folder)
        stack.callback(run, "umount", folder)
        disk = UsualDisk(folder / "disk")
        disk.create()
        stack.callback(wait_for, disk.unmount, "the disk to be unmounted")
        yield stack.enter_context(Chronos(disk.path, backend, SETTINGS)), disk


def figures_of(node: Chronos, disk: UsualDisk) -> dict[str, float]:
    """The counters of a process include those of its children that have ended."""
    disk.sync()
    ticks = 0
    for pid in family(node.process.pid):
        ticks += sum(map(int, Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[11:15]))
    return {"cpu_s": ticks / os.sysconf("SC_CLK_TCK"), "written": written_bytes(disk.path), "log": node.metrics()["chronos_log_bytes"]}


def run_once(node: Chronos, job: str) -> None:
    status, body = node.request("POST", f"/api/v1/jobs/{job}/trigger")
    if status != 202:
        raise BenchError(f"trigger: {status} {body[:300]!r}")
    deadline = time.monotonic() + DEADLINE_S
    while (found := node.get_json(f"/api/v1/rounds/{json.loads(body)['id']}"))["status"] in ("pending", "running"):
        if time.monotonic() > deadline:
            raise BenchError(f"the round has not ended after {DEADLINE_S} s")
        time.sleep(0.01)
    if found["status"] != "success":
        raise BenchError(f"the round has ended as {found}")


def measure(node: Chronos, disk: UsualDisk, job: str, options: Any) -> dict[str, float]:
    """Returns the cost of one scheduled run."""
    run_once(node, job)
    node.request("PATCH", f"/api/v1/jobs/{job}", {"schedule": f"@every {options.period}s"})
    time.sleep(1.5 * options.period)
    before = figures_of(node, disk)
    for _ in range(options.lists):
        time.sleep(options.period)
        after = figures_of(node, disk)
    node.request("PATCH", f"/api/v1/jobs/{job}", {"schedule": "@manually"})
    return {name: (after[name] - before[name]) / options.lists for name in before}


def size_after_lists(node: Chronos, count: int) -> int:
    for _ in range(count):
        run_once(node, "inbox")
    time.sleep(SWEEP_S)
    return sum(file.stat().st_blocks * 512 for file in node.data_dir.rglob("*") if file.is_file() and "log" not in file.parts)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--files", type=int, default=5000)
    parser.add_argument("--lists", type=int, default=10)
    parser.add_argument("--period", type=int, default=30)
    parser.add_argument("--growth-lists", type=int, default=3000)
    parser.add_argument("--backend", choices=["lmdb", "sqlite"], default="lmdb")
    options = parser.parse_args()

    with tempfile.TemporaryDirectory(prefix="chronos-bench-", dir="/var/tmp") as folder:
        inbox = Path(folder) / "in"
        inbox.mkdir()
        for number in range(options.files):
            (inbox / f"orders-{number:06}.csv").touch()

        with node_on_own_disk(Path(folder) / "plain", options.backend) as (node, disk):
            create(node, [{"name": "plain", "schedule": "@manually", "command": "echo done"}])
            plain = measure(node, disk, "plain", options)
        with node_on_own_disk(Path(folder) / "list", options.backend) as (node, disk):
            create(node, [{"name": "inbox", "schedule": "@manually", "files": f"{inbox}/*.csv"},
                          {"name": "import", "depends_on": ["inbox"], "params": ["path"], "each": "${output:inbox.list}", "only_new": True,
                           "executor": "noop", "config": {}}])
            listing = measure(node, disk, "inbox", options)
            half, whole = (size_after_lists(node, options.growth_lists // 2) for _ in range(2))

    core, growth = 100 * listing["cpu_s"] / options.period, 100 * (whole - half) / half
    log_ratio, written_ratio = listing["log"] / plain["log"], listing["written"] / plain["written"]
    print(json.dumps({"name": "new_files", "files": options.files, "core_percent": round(core, 2), "log_ratio": round(log_ratio, 2),
                      "written_ratio": round(written_ratio, 2), "growth_percent": round(growth, 1), "list": listing, "plain": plain,
                      "met": core < 1 and log_ratio <= 2 and written_ratio <= 2 and growth < 2}))


if __name__ == "__main__":
    main()
