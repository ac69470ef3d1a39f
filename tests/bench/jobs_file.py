"""chronos --jobs with 100 lines on a 64 MiB volume, beside Debian's cron with the same lines: `jobs_file.py [MINUTES]`, as root.

Prints lines of JSON. The aims: ready within 0.2 s, starts no later than cron's, and at most 10 MiB of anonymous memory."""
import json
import re
import statistics
import subprocess
import sys
import time
from contextlib import ExitStack
from pathlib import Path

import measured_build  # noqa: F401 (it refuses a build without optimisation)
from support.cron import Cron
from support.file_node import FileNode, isolate
from support.harness import wait_for

LINES, READY_S, MEMORY_MIB = 100, 0.2, 10


def report(name: str, value: float, unit: str, target: float) -> None:
    print(json.dumps({"name": f"jobs_file_{name}", "value": round(value, 3), "unit": unit, "target": round(target, 3), "met": value <= target}))


def crontab(starts: Path) -> str:
    starts.touch()
    return "".join(f"* * * * * date +\\%S.\\%N >>{starts}; echo line {line}\n" for line in range(LINES))


def delays_s(starts: Path, count: int) -> list[float]:
    wait_for(lambda: len(starts.read_text().split()) >= count, "the runs", 60 * (count / LINES + 2))
    return [float(text) for text in starts.read_text().split()]


def anonymous_mib(pid: int) -> float:
    """With the node's helper processes."""
    own_kib = sum(map(int, re.findall(r"RssAnon:\s+(\d+)", Path(f"/proc/{pid}/status").read_text())))
    children = [int(child) for task in Path(f"/proc/{pid}/task").iterdir() for child in (task / "children").read_text().split()]
    return own_kib / 1024 + sum(map(anonymous_mib, children))


def measure(stack: ExitStack, minutes: int) -> None:
    node = FileNode("", arguments=["--dialect", "cron"], environment={"CHRONOS_STORAGE_MIN_FREE": None})
    stack.callback(node.close)
    node.write(crontab(node.work / "ours"))
    node.data_dir.mkdir()
    subprocess.run(["mount", "-t", "tmpfs", "-o", "size=64m", "chronos-bench", node.data_dir], check=True)
    stack.callback(subprocess.run, ["umount", "-l", node.data_dir], check=True)

    begin = time.monotonic()
    node.spawn()
    while "jobs file applied" not in node.log():
        assert node.process.poll() is None, node.log()
        time.sleep(0.002)
    report("ready", time.monotonic() - begin, "s", READY_S)

    (node.work / "cron").mkdir()
    stack.callback(Cron(node.work / "cron", 'MAILTO=""\n' + crontab(node.work / "theirs"), time.time()).close)
    ours, theirs = (delays_s(node.work / name, minutes * LINES) for name in ("ours", "theirs"))
    report("median_start", statistics.median(ours), "s", statistics.median(theirs))
    report("last_start", max(ours), "s", max(theirs))
    report("memory", anonymous_mib(node.process.pid), "MiB", MEMORY_MIB)


if not isolate():
    sys.exit("jobs_file.py needs root")
with ExitStack() as cleanups:
    measure(cleanups, int((sys.argv[1:] or ["3"])[0]))
