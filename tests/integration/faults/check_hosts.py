"""Compares the runs on hosts with what their commands wrote (docs/internals/faults.md).

    python3 -B tests/integration/faults/check_hosts.py history.json

A history has `hosts` (names), `jobs` and `traces` (host_jobs.py), `runs` (for each job its executions; with `all`, each has `host_runs`)
with the time `read_at`, and `faults` (name, begin, end, effects, and host, which is None for a fault of nodes).
Times are seconds since 1970.
"""
import json
import math
import sys
from collections import Counter, defaultdict
from datetime import datetime, timezone
from fnmatch import fnmatch
from itertools import combinations

from support.harness import instant

# The effects of faults.
SILENCES = "silences"  # the agent cannot talk to a node
KILLS = "kills"        # commands end, or their results are gone
CRASHES = "crashes"    # the keeper may end between the journal and the start of a supervisor
FREEZES = "freezes"    # commands and their supervisors stand still
FILLS = "fills"        # the agent's disk is full
DELAYS = "delays"      # nodes fail or restart: assignments and reports come later, and nothing is lost
MISDATES = "misdates"  # the clock of a node is far off; a leader stamps entries with it until it has handed over
MISLEADS = "misleads"  # the clock of the host is wrong by `offset_s`
ROLLS_BACK = "rolls back"  # the host forgets what it has started in the last seconds

RECONNECT_S = 25    # after the end of a fault: the longest wait of an agent, and a dial that gets no answer
LEASE_S = 30        # of a movable run
THAW_S = 2          # after a pause of the whole machine, until the supervisor has killed a command without a lease
CLOCK_SKEW_S = 5    # the most by which the clock of a leader that decides can be ahead
REPORT_S = 5        # from the end of a command until the cluster knows it, on a busy machine
OPEN = ("pending", "running", "unknown")
FAILURES = ("failed", "lost", "timeout")


def clock(seconds):
    return datetime.fromtimestamp(seconds, timezone.utc).strftime("%H:%M:%S.%f")[:-3]


def describe(trace):
    end = "killed" if trace["exit_code"] is None else f"exit code {trace['exit_code']}"
    return f"{trace['host']} attempt {trace['attempt']} of {trace['execution']}, {clock(trace['begin'])} to {clock(trace['last'])}, {end}"


def amount(value, total):
    """A number, or a percentage that is rounded up."""
    return math.ceil(total * int(value[:-1]) / 100) if isinstance(value, str) else value


def group(items, key):
    groups = defaultdict(list)
    for item in items:
        groups[key(item)].append(item)
    return groups


class Verdict:
    def __init__(self):
        self.problems = []  # (kind, text)
        self.counts = Counter()

    def lines(self):
        return [f"{kind}: {text}" for kind, text in self.problems]


class JobCheck:
    def __init__(self, history, name, verdict):
        self.name, self.job, self.verdict = name, history["jobs"][name], verdict
        self.faults, self.runs, self.read_at = history["faults"], history["runs"][name], history["read_at"]
        self.traces = sorted((t for t in history["traces"] if t["job"] == name), key=lambda t: t["begin"])
        self.traces_of = group(self.traces, lambda t: t["execution"])
        patterns = self.job["placement"]["hosts"]
        self.hosts = [host for host in history["hosts"] if any(fnmatch(host, pattern) for pattern in patterns)]
        self.is_all = self.job["placement"].get("all", False)
        self.is_movable = not self.is_all and patterns != self.hosts
        self.rollout = {key: int(value.removesuffix("s")) if key == "spread" else amount(value, len(self.hosts))
                        for key, value in self.job.get("rollout", {}).items()}

    def wrong(self, kind, text, traces=()):
        """Adds the traces, and the faults around them."""
        near = [f for f in self.faults if any(f in self.hits(t["host"], t["begin"] - REPORT_S, t["last"] + REPORT_S) for t in traces)]
        lines = [f"{self.name}: {text}", *map(describe, traces),
                 *(f"{f['name']} on {f['host'] or 'nodes'}, {clock(f['begin'])} to {clock(f['end'])}" for f in near)]
        self.verdict.problems.append((kind, "\n    ".join(lines)))

    def hits(self, host, begin, end, *effects):
        """The faults of this host and of the nodes in this time; with `effects`, only those that have one of them."""
        return [f for f in self.faults if f["host"] in (host, None) and f["begin"] <= end and begin <= f["end"]
                and (not effects or set(effects) & set(f["effects"]))]

    def check(self):
        if self.job["period_s"]:
            self.check_due_times()
        self.check_traces()
        for run in self.runs:
            self.check_run(run)
        if "at_once" in self.rollout:
            self.check_at_once()
        if "spread" in self.rollout:
            self.check_spread()
        if self.job["concurrency"] == "forbid":
            for traces in group(self.traces, lambda t: t["host"] if self.is_all else None).values():
                self.check_apart("overlap", traces)

    # --- by the traces alone ---

    def check_traces(self):
        runs = {run["id"]: run for run in self.runs}
        for trace in self.traces:
            run = runs.get(trace["execution"])
            if not run or trace["host"] not in self.hosts or instant(run["scheduled_time"]) != instant(trace["slot"]):
                self.wrong("stray", "a command ran without a run for its host and due time", [trace])
            if trace["begin"] < instant(trace["slot"]) - CLOCK_SKEW_S:
                self.wrong("early", f"a command began before {trace['slot']}", [trace])
        for attempts in group(self.traces, lambda t: (t["execution"], t["host"] if self.is_all else None)).values():
            self.check_attempts(attempts)

    def check_attempts(self, attempts):
        """The traces of one run, and with `all` of one host."""
        if len({t["attempt"] for t in attempts}) < len(attempts):
            self.wrong("twice", "an attempt started twice", attempts)
            return
        self.check_apart("at the same time", attempts)
        attempts = sorted(attempts, key=lambda t: t["attempt"])
        counts_losses = self.job["on_node_loss"] != "retry"
        if counts_losses and len(attempts) > self.job["retry_policy"]["max_attempts"]:
            self.wrong("repeated", "more starts than the job has attempts", attempts)
            return
        failures = 0
        for before, after in zip(attempts, attempts[1:]):
            failures += bool(before["exit_code"])
            if self.is_movable and self.hits(before["host"], before["last"] - LEASE_S, after["begin"], SILENCES, KILLS):
                self.verdict.counts["moved"] += 1
            elif counts_losses and self.hits(before["host"], before["begin"], after["begin"], KILLS):
                self.verdict.counts["retried after a loss"] += 1
            elif not before["exit_code"] or failures >= self.job["retry_policy"]["max_attempts"]:
                self.wrong("repeated", "another attempt without a cause", [before, after])

    def last_of(self, trace):
        """Nobody can end a command while its machine is paused. If it ends at once afterwards, only the time before counts."""
        pauses = self.hits(trace["host"], trace["last"] - THAW_S, trace["last"], FREEZES) if self.is_movable else []
        return min([trace["last"], *(f["begin"] for f in pauses)])

    def check_apart(self, kind, traces):
        for one, other in combinations(traces, 2):  # in the order of their begin
            if other["begin"] < one["last"] and other["begin"] < min(self.last_of(one), self.last_of(other)):
                self.wrong(kind, "two commands ran at the same time", [one, other])

    def check_at_once(self):
        running = []
        for trace in self.traces:
            running = [t for t in running if t["last"] > trace["begin"]] + [trace]
            hosts = len({t["host"] for t in running})
            self.verdict.counts["at the limit of at_once"] += hosts == self.rollout["at_once"]
            if hosts > self.rollout["at_once"]:
                self.wrong("at_once", f"{hosts} hosts ran at {clock(trace['begin'])}, and at_once is {self.rollout['at_once']}", running)

    def check_stop_after(self, traces):
        """A failure that the cluster does not know yet still has its place in at_once. With at_once 1, nothing follows the last failure."""
        most = self.rollout["stop_after"] - 1 + self.rollout["at_once"]
        for count, trace in enumerate(traces):
            counted = [t for t in traces[:count] if t["exit_code"] or t["last"] > trace["begin"]]
            if len(counted) >= most:
                self.wrong("stop_after", f"{trace['host']} began after {len(counted)} hosts had failed or while they ran", [*counted, trace])
                return

    def check_first(self, traces):
        for trace in traces[self.rollout["first"]:][:1]:
            self.verdict.counts["past its first hosts"] += 1
            if sum(t["exit_code"] == 0 and t["last"] <= trace["begin"] for t in traces) < self.rollout["first"]:
                self.wrong("first", f"{trace['host']} began before {self.rollout['first']} hosts had succeeded", traces)

    def check_spread(self):
        """Faults only delay, so the earliest start of a host shows its offset. Offsets that change with each run would all be near 0."""
        well_dated = [t for t in self.traces if not self.hits(None, instant(t["slot"]) - CLOCK_SKEW_S, t["begin"], MISDATES)]
        offsets = sorted(round(min(t["begin"] - instant(t["slot"]) for t in traces), 1)
                         for traces in group(well_dated, lambda t: t["host"]).values())
        spread_s = self.rollout["spread"]
        if not offsets or offsets[-1] - offsets[0] < spread_s / 3 or offsets[-1] > spread_s + REPORT_S:
            self.wrong("spread", f"the hosts have the offsets {offsets}, and spread is {spread_s} s")

    # --- the history against the traces ---

    def check_due_times(self):
        period, begin, end = self.job["period_s"], instant(self.job["created_at"]), instant(self.job["ends_at"])
        runs = Counter(instant(run["scheduled_time"]) for run in self.runs)
        due = {at for at in range(math.floor(begin) + 1, math.ceil(end)) if at % period == 0}
        for at in sorted(due | set(runs)):
            if runs[at] != 1:
                self.wrong("due time", f"{runs[at]} runs for {clock(at)}")

    def check_run(self, run):
        traces = self.traces_of[run["id"]]
        if run["status"] in OPEN:
            self.wrong("open", f"{run['id']} is {run['status']}: {run.get('reason')}, {run.get('hosts') or run.get('host')}")
        if not self.is_all:
            self.check_result(run, run, traces)
            return
        results = run["host_runs"]
        if sorted(r["host"] for r in results) != sorted(self.hosts):
            self.wrong("hosts", f"{run['id']} ({run['status']}, {run.get('reason')}) has the hosts {[r['host'] for r in results]}")
        if run["status"] == "success" and any(r["status"] in FAILURES for r in results):
            self.wrong("false success", f"{run['id']} succeeded, and hosts failed: {run['hosts']}")
        for result in results:
            self.check_result(run, result, [t for t in traces if t["host"] == result["host"]])
        if "stop_after" in self.rollout:
            self.check_stop_after(traces)
        if "first" in self.rollout:
            self.check_first(traces)

    def check_result(self, run, result, traces):
        """`result` is a host run, or a run on one host."""
        status, reason = result["status"], result.get("reason")
        self.verdict.counts[f"{status} ({reason})" if reason else status] += 1
        text = f"{run['id']}, due {run['scheduled_time']}, is {status} on {result.get('host')} ({reason}, {result.get('error')})"
        if result.get("started_at") and not self.is_plausible(run, instant(result["started_at"]), traces):
            self.wrong("times", f"{text}, and is said to have started at {result['started_at']}", traces)
        if status in OPEN:
            if result is not run or status == "unknown":
                self.wrong("open", text, traces)
        elif status == "success":
            if not any(t["exit_code"] == 0 and t["host"] == result.get("host") for t in traces):
                self.wrong("false success", text, traces)
        elif not self.is_true(run, result, traces):
            self.wrong("false reason", text, traces)

    def is_plausible(self, run, started, traces):
        """Whatever the clock of the host says."""
        due = instant(run["scheduled_time"])
        reported = max([due, *(t["last"] for t in traces)]) + RECONNECT_S
        return due - CLOCK_SKEW_S <= started <= self.read_at + CLOCK_SKEW_S or bool(self.hits(None, due, reported, MISDATES))

    def is_true(self, run, result, traces):
        status, reason, due = result["status"], result.get("reason"), instant(run["scheduled_time"])
        end = max([instant(run["completed_at"]) if run.get("completed_at") else math.inf, *(t["last"] for t in traces)]) + CLOCK_SKEW_S
        hosts = self.hosts if self.is_movable or not result.get("host") else [result.get("host")]

        def was_hit(since, *effects):
            return any(self.hits(host, since, end, *effects) for host in hosts)
        if status == "failed" and traces and traces[-1]["exit_code"]:
            return True
        if status == "failed" and "No space left" in (result.get("error") or ""):
            return all(t["exit_code"] for t in traces) and was_hit(due, FILLS)
        if status == "lost" and self.is_movable:
            return was_hit(due - LEASE_S, SILENCES, KILLS)
        if status == "lost":
            return was_hit(due - CLOCK_SKEW_S, KILLS) or (all(t["exit_code"] for t in traces) and was_hit(due - CLOCK_SKEW_S, CRASHES))
        if reason == "host_absent":  # also between two attempts
            return all(t["exit_code"] for t in traces) and not self.is_movable and was_hit(due - RECONNECT_S, SILENCES)
        if status != "skipped" or traces:
            return False
        checks = {"overlap": self.overlapped, "host_lost": self.overlapped, "rollout_stopped": self.had_to_stop}
        return checks.get(reason, lambda *_: False)(run, hosts, end)

    def overlapped(self, run, hosts, end):
        """Another run was active, or a fault kept its assignment or its result on the way."""
        due = instant(run["scheduled_time"])
        return self.job["concurrency"] == "forbid" and (
            any(t["host"] in hosts and instant(t["slot"]) != due and instant(t["slot"]) <= end and due <= t["last"] + REPORT_S
                for t in self.traces)
            or any(self.hits(host, due - RECONNECT_S, end, SILENCES, DELAYS) for host in hosts))

    def had_to_stop(self, run, _, end):
        """A host that was lost counted as failed. After a round that stopped, one failure of the hosts that go first is enough."""
        due = instant(run["scheduled_time"])
        failed = sum(r["status"] in FAILURES or bool(self.hits(r["host"], due - RECONNECT_S, end, SILENCES)) for r in run["host_runs"])
        follows_stop = any(r["hosts"]["stopped"] and instant(r["scheduled_time"]) < due for r in self.runs)
        if "first" in self.rollout and failed:
            return True
        return "stop_after" in self.rollout and failed >= (1 if follows_stop else self.rollout["stop_after"])


def judge(history):
    verdict = Verdict()
    for name in history["jobs"]:
        JobCheck(history, name, verdict).check()
    return verdict


def judge_restore(history):
    """A restore forgets runs, so only the traces count. The restored cluster would give a repeated due time another id."""
    verdict = Verdict()
    for name in history["jobs"]:
        check = JobCheck(history, name, verdict)
        scheduled = check.traces if check.job["period_s"] else []
        for traces in group(scheduled, lambda t, c=check: (instant(t["slot"]), t["host"] if c.is_all else None, t["attempt"])).values():
            if len(traces) > 1:
                check.wrong("twice", "a due time ran twice", traces)
        for run in check.runs:
            if run["status"] in OPEN:
                check.wrong("open", f"{run['id']} is {run['status']}: {run.get('reason')}, {run.get('hosts') or run.get('host')}")
            verdict.counts["lost in the restore"] += run.get("reason") == "restored"
    return verdict


if __name__ == "__main__":
    with open(sys.argv[1]) as file:
        found = judge(json.load(file)).lines()
    print("\n".join(found) or "passed")
    sys.exit(bool(found))
