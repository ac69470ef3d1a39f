"""The 200 jobs, and what their runs do."""
import random
from dataclasses import dataclass, replace
from datetime import date
from pathlib import Path
from typing import Any

NODES = ("chronos-1", "chronos-2", "chronos-3")
HOSTS = ("web-1", "web-2")
COUNT = 200
MAX_ATTEMPTS = 2
# A run fails if the day of its due time, in UTC, ends with this digit: its first attempt, or each one.
FAILS_ONCE_ON, FAILS_ON = 5, 3

PLACEMENTS: dict[str, Any] = {
    "any-node": "any",
    "leader": "leader",
    "all-nodes": "all",
    "any-host": {"hosts": ["web-*"]},
    "all-hosts": {"hosts": ["web-*"], "all": True},
    **{host: {"hosts": [host]} for host in HOSTS},
}
CALENDARS = {
    "holidays": ["01-01", "05-01", "10-03", "12-24/12-26"],
    "season": ["10-01/10-02", "11-15/11-30", "02-27/03-02", "07-01/07-14"],
}
BERLIN, NEW_YORK, KOLKATA, SYDNEY = "Europe/Berlin", "America/New_York", "Asia/Kolkata", "Australia/Sydney"
# Each of these is 00:30, 01:30 or 12:00 in UTC, so that a day needs few steps.
TIMES = (("UTC", "30 0"), ("UTC", "30 1"), ("UTC", "0 12"), (BERLIN, "30 2"), (NEW_YORK, "30 20"), (KOLKATA, "0 7"), (KOLKATA, "30 17"))
DAYS = ("* * 1-5", "* * 0", "* * 3", "* * 5", "* * 6", "1 * *", "15 * *", "31 * *", "L * *", "13 * 5", "1 1,4,7,10 *")


@dataclass(frozen=True)
class Job:
    name: str
    schedule: str = ""  # empty: it has parents
    timezone: str = "UTC"
    dst_gap: str = "fire"
    dst_overlap: str = "first"
    exclude: str = ""
    only: str = ""
    missed_run_policy: str = "execute_one"
    placement: str = "any-node"
    autonomous: bool = False
    is_webhook: bool = False
    can_fail: bool = False
    waits: bool = False  # for the lock of the test
    parents: tuple[str, ...] = ()
    on: str = "success"

    @property
    def is_on_hosts(self) -> bool:
        return "hosts" in PLACEMENTS[self.placement]

    def fails(self, day: date, attempt: int) -> bool:
        return self.can_fail and (day.day % 10 == FAILS_ON or (day.day % 10 == FAILS_ONCE_ON and attempt == 1))

    def command(self, traces: Path, lock: Path) -> str:
        lines = [f'echo "$CHRONOS_JOB_NAME $CHRONOS_SCHEDULED_TIME $CHRONOS_ATTEMPT $CHRONOS_NODE_ID" >>{traces}',
                 "printf '%3000s\\n' done"]  # more than output.replicated_bytes
        if self.waits:
            lines.append(f"flock --shared {lock} true")
        if self.can_fail:
            # Not by CHRONOS_ATTEMPT: an attempt that an agent gives back unstarted has a number too.
            mark = f"{traces}-{self.name}-$CHRONOS_SCHEDULED_TIME{'-$CHRONOS_NODE_ID' if self.placement.startswith('all') else ''}"
            lines.append(f"case $CHRONOS_SCHEDULED_TIME in *{FAILS_ON}T*) exit 1;; *{FAILS_ONCE_ON}T*) [ -e {mark} ] || {{ : >{mark}; exit 1; }}; esac")
        return "\n".join(lines)

    def document(self, traces: Path, lock: Path, url: str) -> dict[str, Any]:
        # The test sees the wait for a retry on a node, and steps over it. That on a host passes in real time.
        wait = "100ms" if self.is_on_hosts else "2m"
        document: dict[str, Any] = {
            "name": self.name, "placement": PLACEMENTS[self.placement], "autonomous": self.autonomous, "timeout": "30d",
            "retry_policy": {"max_attempts": MAX_ATTEMPTS, "initial_interval": wait, "max_interval": wait}}
        # A check on a node starts by itself, so a step can fall into its call of the executor, which then counts as hung.
        document["preflight"] = self.is_on_hosts
        if self.parents:
            document["depends_on"] = [{"job": parent, "on": self.on} for parent in self.parents]
        else:
            document |= {key: getattr(self, key) for key in ("schedule", "timezone", "dst_gap", "dst_overlap", "missed_run_policy")}
            document |= {key: [getattr(self, key)] for key in ("exclude", "only") if getattr(self, key)}
        if self.is_webhook:
            return document | {"webhook": url + "/{{.JobName}}/{{.ScheduledTime}}/{{.Attempt}}"}
        return document | {"command": self.command(traces, lock)}


def at_clock_changes() -> list[Job]:
    """Each rule for the skipped and the repeated hour, as the leader decides it and as an agent does."""
    times = (("berlin", BERLIN, "30 2 * * 0"), ("new-york-gap", NEW_YORK, "30 2 * 3,11 0"), ("new-york-overlap", NEW_YORK, "30 1 * 3,11 0"),
             ("sydney", SYDNEY, "30 2 * 4,10 0"))
    jobs = [Job(f"{name}-{gap}-{overlap}", schedule, zone, gap, overlap)
            for name, zone, schedule in times for gap, overlap in (("fire", "first"), ("skip", "second"), ("fire", "both"))]
    return jobs + [replace(job, name=f"{job.name}-autonomous", placement="all-hosts", autonomous=True) for job in jobs]


def at_leap_day() -> list[Job]:
    return [Job("leap-day", "0 12 29 2 *"), Job("leap-day-west", "30 20 29 2 *", NEW_YORK, is_webhook=True),
            Job("leap-day-autonomous", "0 7 29 2 *", KOLKATA, placement="all-hosts", autonomous=True), Job("end-of-february", "0 12 L 2 *")]


def pipeline(first: Job) -> list[Job]:
    """Two steps after the first, a join of them, and a step that runs after a failure."""
    left, right = f"{first.name}-left", f"{first.name}-right"
    return [first, Job(left, parents=(first.name,), can_fail=True), Job(right, parents=(first.name,), is_webhook=True),
            Job(f"{first.name}-join", parents=(left, right)), Job(f"{first.name}-alarm", parents=(left,), on="failed", is_webhook=True)]


def drawn(rng: random.Random, number: int) -> Job:
    zone, time = rng.choice(TIMES)
    placement = rng.choice(("any-node", "any-node", "any-node", *PLACEMENTS))
    days = "* * *" if number % 5 else rng.choice(DAYS)  # fewer daily jobs would not fill storage.trends_max_bytes in time
    job = Job(f"job-{number}", f"{time} {days}", zone, placement=placement, can_fail=rng.random() < 0.3)
    if placement in ("all-hosts", *HOSTS) and rng.random() < 0.5:
        return replace(job, autonomous=True, missed_run_policy=rng.choice(("execute_one", "execute_all", "ignore")))
    policies = ("execute_one", "ignore") if job.is_on_hosts else ("execute_one", "execute_all", "ignore")
    calendar = rng.random()
    return replace(job, missed_run_policy=rng.choice(policies), is_webhook=placement in ("any-node", "leader") and rng.random() < 0.5,
                   exclude="holidays" if calendar < 0.2 else "", only="season" if calendar > 0.9 and days.startswith("*") else "")


def catalogue(rng: random.Random) -> list[Job]:
    """Parents come before their dependents."""
    jobs = [*at_clock_changes(), *at_leap_day(),
            *pipeline(Job("nightly", "30 2 * * *", BERLIN)), *pipeline(Job("weekly", "0 12 * * 1", missed_run_policy="execute_all")),
            *pipeline(Job("monthly", "0 7 1 * *", KOLKATA)),
            Job("waits-on-nodes", "0 12 * * *", placement="all-nodes", waits=True),
            Job("waits-on-hosts", "0 12 * * *", placement="all-hosts", waits=True),
            Job("waits-autonomous", "0 12 * * *", placement="all-hosts", autonomous=True, waits=True)]
    return jobs + [drawn(rng, number) for number in range(len(jobs), COUNT)]
