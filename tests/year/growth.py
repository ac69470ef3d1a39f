"""Memory, open files and data directories must stop growing."""
import os
import statistics
from collections import Counter, defaultdict
from collections.abc import Iterator
from pathlib import Path

from installation import Installation

KIB, MIB = 1 << 10, 1 << 20
WINDOW_DAYS = 60  # the last window is compared with the one before it
SETTLED_DAY = 240  # each limit of retention has set in
# Growth from one window to the next that is no leak, by the last word of a figure's name. A window has about 5,000 runs.
SLACK = {"memory": 512 * KIB, "files": 2, "data": 256 * KIB, "log": 32 * MIB}


def family(pid: int) -> Iterator[Path]:
    """The process and its children."""
    yield Path(f"/proc/{pid}")
    for children in Path(f"/proc/{pid}/task").glob("*/children"):
        yield from (Path(f"/proc/{child}") for child in children.read_text().split())


def memory_of(process: Path) -> int:
    """Without mapped files, which count as data."""
    lines = (process / "status").read_text().splitlines()
    return sum(int(line.split()[1]) * KIB for line in lines if line.startswith(("RssAnon:", "VmSwap:")))


def measure(name: str, pid: int, data_dir: Path) -> Counter[str]:
    figures: Counter[str] = Counter()
    for process in family(pid):
        program = (process / "comm").read_text().strip()
        figures[f"{name} {program} memory"] += memory_of(process)
        figures[f"{name} {program} files"] += len(os.listdir(process / "fd"))
    for path in filter(Path.is_file, data_dir.rglob("*")):
        top = path.relative_to(data_dir).parts[0]
        figures[f"{name} log" if top == "log" else f"{name} {top if (data_dir / top).is_dir() else 'other'} data"] += path.stat().st_size
    return figures


class Growth:
    def __init__(self, installation: Installation) -> None:
        self.installation = installation
        self.series: dict[str, dict[int, int]] = defaultdict(dict)  # by figure and day

    def rewrite_large_job(self) -> None:
        """The log keeps 256 MiB, which the runs alone do not fill in a year. So each day adds 2 MiB, as from a tool that deploys jobs."""
        for number in range(16):
            self.installation.ask("PATCH", "/jobs/large", {"stdin": f"{number} {'x' * 128 * KIB}"})

    def look(self, day: int) -> None:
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
        problems = []
        for figure, by_day in sorted(self.series.items()):
            kind = figure.split()[-1]
            usual = max if kind == "log" else statistics.median_low  # the log shrinks by whole files
            earlier, later = (usual([by_day.get(day, 0) for day in range(end - WINDOW_DAYS, end)]) for end in (days - WINDOW_DAYS, days))
            print(f"{figure:45} {earlier:12,} {later:12,}")
            if later > earlier + SLACK[kind]:
                problems.append(f"{figure} has grown from {earlier:,} to {later:,} in {WINDOW_DAYS} days")
        assert not problems, "\n".join(problems)
