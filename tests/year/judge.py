"""Compares the traces and the history with what expected.py says."""
import time
from collections import Counter, defaultdict
from collections.abc import Sequence
from typing import Any

from due_times import DAY
from expected import ANY, Expected, places_of
from support.harness import DEADLINE_S, ENDED, instant, rfc3339
from installation import Installation
from traces import Traces

Run = dict[str, Any]


def result_of(run: Run) -> str:
    return str(run["reason"] if run["status"] == "skipped" else run["status"])


class Judge:
    def __init__(self, installation: Installation, traces: Traces, expected: list[Expected]) -> None:
        self.installation, self.traces, self.expected = installation, traces, expected
        self.by_time: dict[int, list[Expected]] = defaultdict(list)
        for one in expected:
            self.by_time[one.known_at].append(one)
        self.run_ids: dict[tuple[str, int], set[str]] = {}  # of the due times that are judged
        self.tally: Counter[str] = Counter()

    def runs_since(self, moment: float) -> dict[tuple[str, int], list[Run]]:
        runs = defaultdict(list)
        for run in self.installation.get_all(f"/executions?since={rfc3339(moment)}", "executions"):
            runs[run["job_name"], int(instant(run["scheduled_time"]))].append(run)
        return runs

    # --- one due time: each returns what differs, or an empty text ---

    def check_traces(self, expected: Expected) -> str:
        found = [(ANY if ANY in expected.results else place, attempt) for place, attempt in self.traces.of(expected.job.name, expected.due)]
        if len(set(found)) < len(found):
            return f"an attempt ran twice: {found}"
        return "" if Counter(place for place, _ in found) == expected.attempts else f"the attempts are {found}; expected: {expected.attempts}"

    def results(self, expected: Expected, runs: list[Run]) -> list[tuple[str, str]]:
        if expected.job.placement == "all-nodes":
            return [(run["node_id"], result_of(run)) for run in runs]
        if expected.job.placement == "all-hosts":
            return [(host["host"], result_of(host)) for run in runs for host in self.installation.get_all(f"/executions/{run['id']}/hosts", "hosts")]
        return [(places_of(expected.job)[0], result_of(run)) for run in runs]

    def check_history(self, expected: Expected, runs: list[Run]) -> str:
        if any(run["status"] not in ENDED for run in runs):
            return f"a run is open: {[(run['status'], run['reason'], run['error']) for run in runs]}"
        found, wanted = sorted(self.results(expected, runs)), sorted(expected.results.items())
        if found != wanted:
            return f"the results are {found}, not {wanted}: {[run['error'] for run in runs]}"
        if expected.missed:
            ranges = self.installation.get_all(f"/jobs/{expected.job.name}/missed", "missed")
            reasons = [one["reason"] for one in ranges if instant(one["first"]) <= expected.due <= instant(one["last"])]
            return "" if reasons == [expected.missed] else f"it has no run for the reasons {reasons}, not {expected.missed}"
        return ""

    # --- all due times ---

    def step_to_retries(self, runs: list[Run]) -> None:
        """Not while other work is under way, for which a step is a stall. Runs that wait for earlier runs do no work."""
        waits = [run.get("next_attempt_at") for run in runs if run["status"] not in ENDED and run["reason"] not in ("waiting", "late_order", "node_absent")]
        if waits and all(waits):
            left_s = [instant(until) - self.installation.clock.now() for until in waits]
            self.installation.clock.step(max(left_s) if min(left_s) > 1 else 0)  # an earlier retry may have started since the list was read

    def settle(self, moment: int, but: Sequence[Expected] = ()) -> None:
        """Waits until all that must be known at this moment is as expected."""
        left, began = [expected for expected in self.by_time.pop(moment, []) if expected not in but], time.monotonic()
        if but:
            self.by_time[moment] = list(but)
        while left:
            time.sleep(min(0.2, max(0.02, (time.monotonic() - began) / 5)))
            runs = self.runs_since(min(expected.due for expected in left))
            self.traces.read()
            problems = [(expected, self.judge(expected, runs[expected.job.name, expected.due])) for expected in left]
            left = [expected for expected, problem in problems if problem]
            assert not left or time.monotonic() - began < DEADLINE_S, "\n".join(f"{expected}: {problem}" for expected, problem in problems if problem)
            self.step_to_retries([run for expected in left for run in runs[expected.job.name, expected.due]])

    def judge(self, expected: Expected, runs: list[Run]) -> str:
        if not expected.needs_each_node and runs and all(run["node_id"] for run in runs):
            expected.keep_only({run["node_id"] for run in runs})
        problem = self.check_traces(expected) or self.check_history(expected, runs)
        if problem:
            return f"{problem}; runs: {[(run['status'], run['reason']) for run in runs]}"
        self.run_ids[expected.job.name, expected.due] = {run["id"] for run in runs}
        self.tally.update([expected.missed] if expected.missed else expected.results.values())
        return ""

    def check_recent_runs(self) -> None:
        """No run has come after the verdict, or without a due time. Call it more often than retention deletes runs."""
        waiting = {(expected.job.name, expected.due) for of_time in self.by_time.values() for expected in of_time if expected.known_at > expected.due}
        for key, runs in self.runs_since(self.installation.clock.now() - 4 * DAY).items():
            assert key in waiting or {run["id"] for run in runs} == self.run_ids.get(key), f"unexpected runs: {runs}"

    def finish(self) -> None:
        assert not self.by_time, "due times without a verdict"
        self.check_recent_runs()
        self.traces.read()
        problems = [f"{expected}: {problem}" for expected in self.expected if (problem := self.check_traces(expected))]
        problems += [f"{name} ran for {rfc3339(due)}, which is no due time" for name, due in self.traces.attempts.keys() - self.run_ids.keys()]
        assert not problems, "\n".join(problems)
