"""What the manual promises for each due time, given the jobs and the outages."""
from dataclasses import dataclass, field

from due_times import due_times, is_left_out, utc
from jobs import HOSTS, MAX_ATTEMPTS, NODES, Job
from plan import Outage

ANY = "any"  # the node or host that the leader chooses


@dataclass
class Expected:
    job: Job
    due: int
    known_at: int  # when the history must have it; a second after the end of an outage if the work follows that end
    results: dict[str, str] = field(default_factory=dict)  # by node or host: the status of its run, or the reason why it did not start
    attempts: dict[str, int] = field(default_factory=dict)  # by node or host
    missed: str = ""  # the reason why it has no run
    needs_each_node: bool = True

    def runs_at(self, place: str) -> None:
        day = utc(self.due).date()
        self.results[place] = "failed" if self.job.fails(day, MAX_ATTEMPTS) else "success"
        self.attempts[place] = MAX_ATTEMPTS if self.job.fails(day, 1) else 1

    def keep_only(self, places: set[str]) -> None:
        self.results = {place: result for place, result in self.results.items() if place in places}
        self.attempts = {place: count for place, count in self.attempts.items() if place in places}
        self.needs_each_node = True

    def __str__(self) -> str:
        return f"{self.job.name} at {utc(self.due):%Y-%m-%d %H:%M}"


def places_of(job: Job) -> tuple[str, ...]:
    return {"all-nodes": NODES, "all-hosts": HOSTS, **{host: (host,) for host in HOSTS}}.get(job.placement, (ANY,))


def reason_after(outage: Outage, job: Job, due: int) -> str:
    """Why the due time does not run after the outage of its decider. Empty: it runs."""
    has_later = any(not is_left_out(job, later) for later in due_times(job, due, outage.end))
    return {"execute_all": "", "execute_one": "missed" if has_later else "", "ignore": "ignore_missed"}[job.missed_run_policy]


def of_autonomous(expected: Expected, outage: Outage) -> None:
    for host in places_of(expected.job):
        if host in outage.names and (reason := reason_after(outage, expected.job, expected.due)):
            expected.results[host] = reason
        else:
            expected.runs_at(host)
    if outage.names == NODES or set(outage.names) & set(expected.results):
        expected.known_at = outage.end + 1


def of_cluster(expected: Expected, outage: Outage) -> None:
    job, due = expected.job, expected.due
    is_cluster_down = outage.names == NODES
    if is_cluster_down:
        expected.known_at = outage.end + 1
        # The first leader catches up at once. A node that has stopped, and has not announced its start by then, gets no run.
        expected.needs_each_node = outage.is_kill or job.placement != "all-nodes"
    expected.missed = "calendar" if is_left_out(job, due) else reason_after(outage, job, due) if is_cluster_down else ""
    for place in () if expected.missed else places_of(job):
        if is_cluster_down or place not in outage.names:
            expected.runs_at(place)
        elif place in HOSTS:  # a node that is down gets no run
            expected.results[place] = "host_absent"
            expected.known_at = outage.end


def of_schedule(job: Job, due: int, outages: list[Outage]) -> Expected:
    expected = Expected(job, due, due)
    outage = next((one for one in outages if one.begin < due < one.end), Outage((), False, due, due))
    (of_autonomous if job.autonomous else of_cluster)(expected, outage)
    for killed in (one.names[0] for one in outages if one.begin == due and job.waits):
        if killed in NODES and killed in expected.attempts:  # a command on a host outlives its agent
            expected.attempts[killed] += 1
    return expected


def of_dependent(job: Job, parents: list[Expected]) -> Expected:
    expected = Expected(job, parents[0].due, parents[0].known_at)
    results = {parent.results.get(ANY) for parent in parents}
    if results == {job.on}:
        expected.runs_at(ANY)
    elif job.on == "success":
        expected.results[ANY] = "parent"
    return expected


def expect(jobs: list[Job], outages: list[Outage], begin: int, end: int) -> list[Expected]:
    by_job: dict[str, list[Expected]] = {}
    for job in jobs:
        if job.parents:
            by_job[job.name] = [of_dependent(job, list(parents)) for parents in zip(*(by_job[name] for name in job.parents), strict=True)]
        else:
            by_job[job.name] = [of_schedule(job, due, outages) for due in due_times(job, begin, end)]
    return [expected for of_job in by_job.values() for expected in of_job]
