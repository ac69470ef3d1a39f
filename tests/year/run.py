# ctest: tier=long part=year
"""A year in minutes: three nodes and two agents run 200 jobs on a stepped clock. README.md says what it checks."""
import argparse
import contextlib
import json
import os
import random
import signal
import sys
import tempfile
import time
from pathlib import Path

os.environ.setdefault("CHRONOS_TEST_DEADLINE", "120")
from certificates import Authority
from support.clock import Clock
from credentials import Credentials, sign_first_certificates
from due_times import DAY, MINUTE, utc
from expected import expect
from growth import Growth
from support.harness import instant, wait_for
from installation import Installation
from jobs import CALENDARS, NODES, catalogue
from judge import Judge
from plan import AFTERNOON, NOON, Outage, outages
from traces import Traces


class Year(contextlib.ExitStack):
    def __init__(self, seed: int, begin: int, days: int) -> None:
        super().__init__()
        rng = random.Random(seed)
        self.begin, self.days, self.began = begin, days, time.monotonic()
        self.jobs, self.outages = catalogue(rng), outages(rng, begin, days)
        self.afternoons = range(begin + AFTERNOON, begin + days * DAY, DAY)
        self.expected = expect(self.jobs, self.outages, begin, self.afternoons[-1])

    def say(self, text: str) -> None:
        print(f"{time.monotonic() - self.began:6.1f} s  {utc(self.clock.now()):%Y-%m-%d %H:%M}  {text}", flush=True)

    def install(self) -> None:
        folder = Path(self.enter_context(tempfile.TemporaryDirectory(prefix="chronos-year-")))
        self.clock = self.enter_context(Clock(self.begin))
        # The certificates begin in an afternoon, so they end in one: no due time passes before the test looks.
        signed = self.begin - DAY + AFTERNOON - MINUTE
        authority = Authority(folder, signed)
        sign_first_certificates(authority, NODES, signed)
        self.traces = self.enter_context(Traces(folder, self.jobs, self.clock))
        self.installation = self.enter_context(Installation(folder, self.clock, authority))
        self.installation.form()
        self.judge = Judge(self.installation, self.traces, self.expected)
        self.credentials, self.growth = Credentials(self.installation, authority), Growth(self.installation)
        for name, days in CALENDARS.items():
            self.installation.ask("PUT", f"/calendars/{name}", {"days": days})
        for job in self.jobs:
            self.installation.ask("POST", "/jobs", job.document(self.traces.path, self.traces.lock, self.traces.receiver.url))
        self.installation.ask("POST", "/jobs", {"name": "large", "schedule": "@manually", "command": "true", "preflight": False})
        for job in (job for job in self.jobs if job.autonomous):
            wait_for(lambda job=job: self.has_copies(job.name, 2 if job.placement == "all-hosts" else 1), f"the copies of {job.name}")

    def has_copies(self, name: str, count: int) -> bool:
        return [copy["stage"] for copy in self.installation.get_all(f"/jobs/{name}/hosts", "copies")] == ["active"] * count

    def live(self) -> None:
        moments = sorted({*(expected.due for expected in self.expected), *self.afternoons})
        for moment in moments:
            assert self.clock.now() < moment, f"the test has passed {utc(moment)}"
            starting = next((outage for outage in self.outages if outage.begin == moment), None)
            if starting and moment % DAY == NOON:
                self.kill_during_runs(starting)
            else:
                self.step_to(moment)
            self.await_work(moment)
            if moment in self.afternoons:
                self.afternoon(moment, starting)
        self.judge.finish()
        self.say(f"{len(moments)} steps, {len(self.expected)} due times: " + ", ".join(f"{name} {count}" for name, count in self.judge.tally.most_common()))
        self.say(f"{len(self.outages)} outages, {self.credentials.expired} pairs of tokens expired, {self.credentials.renewed} certificates renewed")

    def step_to(self, moment: int) -> None:
        """The step is a stall of each machine, which ends the leases. No run is under way, so none is lost."""
        self.clock.step(moment - self.clock.now() + 0.002)

    def await_work(self, moment: int) -> None:
        if self.installation.cluster.running():
            self.judge.settle(moment)
        # The history gets these results only after an outage.
        late = [one for one in self.expected if one.due == moment < one.known_at and one.job.autonomous]
        for agent in self.installation.agents.values():
            if late and agent.process.poll() is None:
                self.await_attempts({(one.job.name, agent.name, one.attempts[agent.name]) for one in late if agent.name in one.attempts}, moment)
                wait_for(lambda agent=agent: not agent.supervisor_pids(), f"the commands of {agent.name} to end")

    def await_attempts(self, attempts: set[tuple[str, str, int]], due: int) -> None:
        """`attempts`: job, place and count."""
        def have_started() -> bool:
            self.traces.read()
            return all(sum(found == place for found, _ in self.traces.of(name, due)) >= count for name, place, count in attempts)
        wait_for(have_started, f"the attempts {attempts}")

    def kill_during_runs(self, outage: Outage) -> None:
        """Only the commands that wait are running, because each other one might end before or after the kill."""
        (name,), due = outage.names, outage.begin
        waiting = [one for one in self.expected if one.due == due and one.job.waits]
        with self.traces.locked():
            self.step_to(due)
            self.await_attempts({(one.job.name, place, 1) for one in waiting for place in one.attempts}, due)
            self.judge.settle(due, but=waiting)
            self.say(f"kill -9 of {name} during its runs")
            self.installation.stop(outage.names, is_kill=True)
            self.installation.start(outage.names)

    def afternoon(self, moment: int, starting: Outage | None) -> None:
        day = self.afternoons.index(moment)
        self.installation.hang_up()  # a node closes a connection that is idle for a day
        for outage in (outage for outage in self.outages if outage.begin < outage.end == moment):
            self.say(f"start of {', '.join(outage.names)}")
            self.installation.start(outage.names)
            self.judge.settle(moment + 1)
        if self.installation.cluster.running():
            self.growth.look(day)
            self.credentials.look(day)
            self.growth.rewrite_large_job()
            if day % 3 == 0:
                self.judge.check_recent_runs()
        if starting:
            self.say(f"{'kill -9' if starting.is_kill else 'stop'} of {', '.join(starting.names)}")
            self.installation.stop(starting.names, starting.is_kill)
            if starting.end == moment:
                self.installation.start(starting.names)
            elif starting.names != NODES:
                self.installation.await_loss(starting.names[0])
        if utc(moment).day == 1:
            self.say(f"day {day}")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--days", type=int, default=366)
    parser.add_argument("--begin", default="2031-10-01", help="the first day")
    parser.add_argument("--seed", type=int, default=int(os.environ.get("CHRONOS_TEST_SEED", "1")), help="decides the jobs and the outages")
    parser.add_argument("--figures", type=Path, help="write memory, open files and sizes of each day to this file, as JSON")
    chosen = parser.parse_args()
    print(f"--seed {chosen.seed} --begin {chosen.begin} --days {chosen.days}", flush=True)
    signal.signal(signal.SIGTERM, lambda *ignored: sys.exit(1))
    with Year(chosen.seed, int(instant(f"{chosen.begin}T00:00:00Z")), chosen.days) as year:
        year.install()
        try:
            year.live()
        finally:
            if chosen.figures:
                chosen.figures.write_text(json.dumps(year.growth.series))
    year.growth.compare(chosen.days)
    print("passed")


if __name__ == "__main__":
    main()
