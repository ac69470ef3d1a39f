"""The work that was done, as commands and webhooks tell it. It takes nothing from the cluster."""
import contextlib
import fcntl
from collections import defaultdict
from collections.abc import Iterator
from pathlib import Path
from urllib.parse import unquote

from support.clock import Clock
from due_times import utc
from expected import ANY
from support.harness import Receiver, instant
from jobs import Job


class Traces(contextlib.ExitStack):
    def __init__(self, folder: Path, jobs: list[Job], clock: Clock) -> None:
        super().__init__()
        self.path, self.lock = folder / "traces", folder / "lock"
        self.path.touch()
        self.lock.touch()
        self.file = self.enter_context(self.path.open())
        self.receiver = self.enter_context(Receiver(self.answer))
        self.jobs, self.clock, self.rest = {job.name: job for job in jobs}, clock, ""
        self.attempts: dict[tuple[str, int], list[tuple[str, int]]] = defaultdict(list)  # (job, due time): (place, attempt)

    def answer(self, path: str, nth: int) -> tuple[int, dict[str, str], bytes]:
        _, name, due, attempt = unquote(path).split("/")
        with self.path.open("a") as file:
            file.write(f"{name} {due} {attempt} {ANY}\n")
        return 500 if self.jobs[name].fails(utc(instant(due)).date(), int(attempt)) else 200, {}, b""

    def read(self) -> None:
        *lines, self.rest = (self.rest + self.file.read()).split("\n")
        for name, due, attempt, place in map(str.split, lines):
            assert instant(due) <= self.clock.now(), f"{name} ran on {place} before its due time {due}"
            self.attempts[name, int(instant(due))].append((place, int(attempt)))

    def of(self, name: str, due: int) -> list[tuple[str, int]]:
        return self.attempts.get((name, due), [])

    @contextlib.contextmanager
    def locked(self) -> Iterator[None]:
        """Meanwhile the commands of jobs with `waits` do not end."""
        with self.lock.open() as file:
            fcntl.flock(file, fcntl.LOCK_EX)
            yield
