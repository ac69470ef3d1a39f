"""Processor time and memory of running processes."""
import ctypes
import os
import re
import time
from collections import Counter
from contextlib import suppress
from pathlib import Path


def cpu_s(pid):
    """Of all its threads, without its children."""
    clock = ctypes.c_int()
    if ctypes.CDLL(None).clock_getcpuclockid(pid, ctypes.byref(clock)) != 0:
        raise ProcessLookupError(pid)
    return time.clock_gettime(clock.value)


def anonymous_kib(pid):
    """A page that it shares with a parent or child counts in full."""
    status = Path(f"/proc/{pid}/status").read_text()
    return sum(int(size) for size in re.findall(r"^Rss(?:Anon|Shmem):\s+(\d+)", status, re.M))


def family(pid):
    """The process and its descendants."""
    children = [int(child) for task in Path(f"/proc/{pid}/task").iterdir() for child in (task / "children").read_text().split()]
    return [pid, *(member for child in children for member in family(child))]


def cpu_us_by_part(pids):
    """CPU time of these processes and their descendants, by "program/thread". "program/children" has the children that have ended."""
    used = Counter()
    for pid in pids:
        with suppress(FileNotFoundError, ProcessLookupError):  # A process that ends meanwhile soon counts for its parent.
            process = Path(f"/proc/{pid}")
            program = Path((process / "cmdline").read_text().split("\0")[0]).name
            ticks = (process / "stat").read_text().rsplit(")", 1)[1].split()[13:15]
            used[f"{program}/children"] += sum(map(int, ticks)) * 1e6 / os.sysconf("SC_CLK_TCK")

            for task in (process / "task").iterdir():
                thread = "main" if task.name == process.name else (task / "comm").read_text().strip()
                used[f"{program}/{thread}"] += int((task / "schedstat").read_text().split()[0]) / 1000
                used += cpu_us_by_part((task / "children").read_text().split())
    return used
