"""The trial that peers.py gives to each scheduler: undisturbed minutes, a kill among the starts, and an outage over a due time."""
import math
import re
import time
from collections import Counter
from pathlib import Path
from statistics import median
from typing import NamedTuple, Protocol

from load import percentile, say
from servers import BenchError

OUTAGE_S = 5  # before the due time, and again after it
QUIET_S = 20  # without a start: the scheduler has done all that it will do


class Start(NamedTuple):
    job: int
    due: int
    at: float


class Peer(Protocol):
    def schedule(self, count: int, minutes: str) -> None:
        """Creates the jobs. `minutes` is a list such as "58,59,0,1", in UTC."""

    def kill(self) -> None: ...

    def restart(self) -> None: ...

    def start_count(self) -> int:
        """Cheap enough to be polled while jobs start."""

    def starts(self) -> list[Start]: ...

    def cpu_s(self) -> float: ...

    def pids(self) -> list[int]: ...


def sleep_until(moment: float) -> None:
    time.sleep(max(0, moment - time.time()))


def memory_mib(peer: Peer) -> float:
    """A page that processes share counts once."""
    kib = 0
    for pid in peer.pids():
        try:
            kib += sum(map(int, re.findall(r"^Pss_Anon:\s+(\d+)", Path(f"/proc/{pid}/smaps_rollup").read_text(), re.M)))
        except (FileNotFoundError, ProcessLookupError):
            continue  # it has ended meanwhile
    return round(kib / 1024, 1)


def kill_among_starts(peer: Peer, due: int, count: int) -> int:
    """Returns how many runs had started when the kill began."""
    sleep_until(due - 1)
    before = peer.start_count()
    while (started := peer.start_count() - before) < count / 4:
        if time.time() > due + 40:
            raise BenchError(f"only {started} runs have started after 40 s; lower --jobs")
        time.sleep(0.005)
    peer.kill()
    return started


def wait_until_quiet(peer: Peer) -> None:
    count, since = peer.start_count(), time.time()
    while time.time() < since + QUIET_S:
        time.sleep(1)
        if peer.start_count() != count:
            count, since = peer.start_count(), time.time()


def summary(starts: list[Start], due_times: list[int], count: int) -> dict[str, float]:
    own = [start for start in starts if start.due in due_times]
    runs = Counter((start.job, start.due) for start in own)
    figures: dict[str, float] = {"lost": count * len(due_times) - len(runs), "doubled": len(own) - len(runs)}
    if delays := sorted(start.at - start.due for start in own):
        figures.update(first_s=delays[0], median_s=median(delays), p99_s=percentile(delays, 0.99), last_s=delays[-1])
    return {name: round(value, 3) for name, value in figures.items()}


def trial(peer: Peer, count: int, minutes: int) -> dict[str, object]:
    empty_mib = memory_mib(peer)
    first = 60 * math.ceil((time.time() + 15 + count / 100) / 60)
    due_times = [first + 60 * minute for minute in range(minutes + 2)]
    *steady, killed, down = due_times
    peer.schedule(count, ",".join(str(due // 60 % 60) for due in due_times))
    if time.time() > first - 2:
        raise BenchError("the machine is too busy: the jobs were not ready before their due time")
    say(f"  about {down + OUTAGE_S + QUIET_S - time.time():.0f} s remain")

    sleep_until(first - 2)
    used_s = peer.cpu_s()
    sleep_until(killed - 2)
    used_s = peer.cpu_s() - used_s
    loaded_mib = memory_mib(peer)

    started = kill_among_starts(peer, killed, count)
    peer.restart()

    sleep_until(down - OUTAGE_S)
    peer.kill()
    if time.time() > down:
        raise BenchError("the machine is too busy: the outage began after its due time")
    sleep_until(down + OUTAGE_S)
    peer.restart()
    wait_until_quiet(peer)

    starts = peer.starts()
    if strays := [start for start in starts if start.due not in due_times]:
        raise BenchError(f"{len(strays)} runs belong to no due time, such as {strays[0]}")
    return {"cpu_s": round(used_s / minutes, 2), "memory_mib": loaded_mib, "empty_mib": empty_mib, "steady": summary(starts, steady, count),
            "killed": {"after": started, **summary(starts, [killed], count)}, "down": summary(starts, [down], count)}
