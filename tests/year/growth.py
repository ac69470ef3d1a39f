"""Memory, open files and data directories must stop growing."""
import os
import statistics
from collections import Counter, defaultdict
from collections.abc import Callable
from pathlib import Path

from due_times import DAY, utc
from installation import Installation

KIB, MIB = 1 << 10, 1 << 20
WINDOW_DAYS = 60  # the last window is compared with the one before it
SETTLED_DAY = 240  # each limit of retention has set in
# By the last word of a figure's name: what stands for a window, and the growth to the next one that is no leak. A window has 9,000 runs.
RULES: dict[str, tuple[Callable[[list[int]], int], int]] = {
    "memory": (statistics.median_low, 2 * MIB),  # the heap fragments
    "files": (statistics.median_low, 2),
    "children-memory": (min, 256 * KIB),  # some children come and go
    "children-files": (min, 2),
    "data": (statistics.median_low, MIB),  # a store grows in steps, and never shrinks
    "snapshots": (statistics.median_low, 32 * KIB),  # the state without free pages
    "log": (max, 32 * MIB),  # it shrinks by files of up to 64 MiB
}


def children_of(process: Path) -> list[Path]:
    return [Path(f"/proc/{child}") for children in process.glob("task/*/children") for child in children.read_text().split()]


def memory_of(process: Path) -> int:
    """Without mapped files, which count as data."""
    lines = (process / "status").read_text().splitlines()
    return sum(int(line.split()[1]) * KIB for line in lines if line.startswith(("RssAnon:", "VmSwap:")))


def measure(name: str, pid: int, data_dir: Path) -> Counter[str]:
    figures: Counter[str] = Counter()
    own = Path(f"/proc/{pid}")
    for prefix, process in [("", own), *(("children-", child) for child in children_of(own))]:
        figures[f"{name} {prefix}memory"] += memory_of(process)
        figures[f"{name} {prefix}files"] += len(os.listdir(process / "fd"))
    for path in filter(Path.is_file, data_dir.rglob("*")):
        top = path.relative_to(data_dir).parts[0]
        figures[f"{name} {top if top in RULES else 'data'}"] += path.stat().st_size
    return figures


class Growth:
    def __init__(self, installation: Installation) -> None:
        self.installation = installation
        self.series: dict[str, dict[int, int]] = defaultdict(dict)  # by figure and day
        self.days_of_trends = 0  # on SETTLED_DAY

    def rewrite_large_job(self) -> None:
        """The log keeps 256 MiB, which the runs alone do not fill in a year. So each day adds 2 MiB, as from a tool that deploys jobs.
        LMDB needs adjacent free pages for a row. With rows of 128 KiB, its file has not settled after a year, although the pages in use have."""
        for number in range(64):
            self.installation.ask("PATCH", "/jobs/large", {"stdin": f"{number} {'x' * 32 * KIB}"})

    def look(self, day: int) -> None:
        if day == SETTLED_DAY:
            since = utc(self.installation.clock.now() - day * DAY).date()
            self.days_of_trends = len(self.installation.get(f"/jobs/nightly/trends?since={since}")["days"])
        for name, one in (self.installation.nodes | self.installation.agents).items():
            figures = None
            while figures is None and one.process.poll() is None:
                try:
                    figures = measure(name, one.process.pid, one.data_dir)
                except (FileNotFoundError, ProcessLookupError):  # a thread, a child or a file has just gone
                    continue
            for figure, value in (figures or {}).items():
                self.series[figure][day] = value

    def compare(self, days: int) -> None:
        if days < SETTLED_DAY + 2 * WINDOW_DAYS:
            print(f"growth is judged from {SETTLED_DAY + 2 * WINDOW_DAYS} days on")
            return
        print(f"on day {SETTLED_DAY}, the trends had {self.days_of_trends} days")
        problems = [] if self.days_of_trends < SETTLED_DAY - 10 else ["retention has not reached the trends"]
        for figure, by_day in sorted(self.series.items()):
            usual, slack = RULES[figure.split()[-1]]
            earlier, later = (usual([by_day.get(day, 0) for day in range(end - WINDOW_DAYS, end)]) for end in (days - WINDOW_DAYS, days))
            print(f"{figure:30} {earlier:12,} {later:12,}")
            if later > earlier + slack:
                problems.append(f"{figure} has grown from {earlier:,} to {later:,} in {WINDOW_DAYS} days")
        assert not problems, "\n".join(problems)
