"""Checks the rule for slots: every slot of a job has exactly one run, or a recorded reason that is true.

The slots of a job are its due times after its creation, until it is disabled. With `placement: all` each node has its own run. The job
decides what may happen instead of a successful run:

    concurrency forbid       skipped (overlap), if another run had not ended when the slot came due; skipped (no_node, capacity), if a fault
                             left the run before it without a node
    concurrency replace      cancelled (replaced) or skipped (superseded), if the next run was decided by then and is of a newer slot
    missed_run_policy execute_one    a range in /missed, of slots that were older than misfire_threshold when they were decided
    any job                  skipped (disabled), if the run still waited when the test disabled the job
    missed_run_policy execute_one    skipped (superseded), if the run was late and waited for earlier late commands
    any job                  lost, if a fault has ended its last attempt. With `on_node_loss: retry`, more than LOSSES_RETRIED of them
    placement all            lost, if a fault affected the run's node
    any job                  a range in /missed (restored), of slots between a snapshot and its restore; lost (restored), if the run was open
                             in the snapshot. The old cluster may have run them, once

The command of a successful run leaves a trace. The command begins not before its slot (less what the fastest clock was ahead), and not
after

    slot + PROMPT_S                       without a fault; with `placement: spread` also while nodes are stopped and started on purpose
    end + PROMPT_S                        during a planned stop, if the run waits for its node; but not longer than STOP_S + RECOVERY_S
    max(slot, begin) + RECOVERY_S         during a fault that leaves a working majority
    max(slot, end) + RECOVERY_S           during a fault that may stop the whole cluster

Faults that follow each other closely count as one, and a run that waits for others of its job may begin after them. Late commands keep their
distances, so a slot of an outage may begin as late as the first slot of that outage. These are extra runs: the same attempt twice, a trace
without a run, an attempt after a successful one, another attempt although no node was lost, and more starts than `max_attempts` unless
the job has `on_node_loss: retry`.
"""
import json
import math
import sys
from bisect import bisect_right
from collections import Counter, defaultdict
from dataclasses import dataclass, field

from support.harness import instant
from jobs import SPANNING_S
from nodes import ELECTION_S, FAILOVER_S, LEASE_S

# While nothing disturbs the cluster or a node is stopped on purpose. A hand-over takes a fraction of a second; a busy machine may delay a
# process by seconds. A lease takes longer.
PROMPT_S = 5.0
# A lease and a tenth, two elections of up to twice their timeout each, and a reserve for a busy machine.
RECOVERY_S = 1.1 * LEASE_S + 4 * ELECTION_S + 5.0
STOP_S = SPANNING_S  # a node that stops keeps its lease until its commands have ended
MISFIRE_S = 10.0  # the default of scheduler.misfire_threshold
CLOCK_TOLERANCE_S = 5.0  # the default of scheduler.clock_tolerance
BACKLOG_LATE_S = 10  # a newer due time supersedes a run that has waited so long for its node
LOSSES_RETRIED = 3  # with on_node_loss: retry
EDGE_S = 0.2  # a slot this close to the disabling may have been decided or not
HEARD_S = 0.5  # from the end of a command until the leader knows it, on a busy machine; half the time between two slots
SPAWN_S = 2.0  # from the start of a process to its first trace, on a busy machine; more indicates a wrong clock
RESTARTS = ("rolling_restart", "upgrade")  # a command can end while its daemon is away
DIGITS = "0123456789abcdefghjkmnpqrstvwxyz"


@dataclass
class Disturbance:
    kind: str
    begin: float
    end: float
    stops: bool  # the cluster may have no working majority during the fault
    ahead_s: float = 0.0  # how far a clock was ahead
    freezes: bool = False  # a process stood still: nothing could stop the commands that it had started
    planned: bool = False  # nodes were stopped on purpose and started again: no run is lost, and only those for these nodes wait


def unplanned(disturbances):
    return [d for d in disturbances if not d.planned]


def disturbed(disturbances, begin, end):
    return any(d.begin <= end and begin <= d.end for d in disturbances)


def is_in_restore(disturbances, first, last):
    """True if both times lie in one restore, which begins before its snapshot."""
    return any(d.kind == "restore" and d.begin <= first and last <= d.end for d in disturbances)


def deadline(slot, disturbances, is_pinned=False, has_home=False, wait_s=0):
    """`is_pinned`: the run can start on one node only, and waits until that node is back. `has_home`: it waits during a planned stop.
    `wait_s`: the job's failover_after, which takes the place of the lease."""
    recovery_s = RECOVERY_S + 1.1 * max(wait_s - LEASE_S, 0)
    at = slot + PROMPT_S
    for d in sorted(disturbances, key=lambda d: d.begin):
        if d.begin > at or slot > d.end + recovery_s:
            continue
        if not d.planned:
            at = max(at, (max(slot, d.end) if d.stops or is_pinned else max(slot, d.begin)) + recovery_s)
        elif has_home and d.kind != "transfer":
            at = max(at, min(d.end + PROMPT_S, max(slot, d.begin) + STOP_S + recovery_s))
    return at


def deadline_in_order(slot, disturbances, *arguments):
    """As deadline(), for a late run that waits for the earlier late commands of its node."""
    until = deadline(slot, disturbances, *arguments)
    return until + max((slot - d.begin for d in disturbances if d.begin <= slot <= d.end + RECOVERY_S), default=0)


def clock_error(at, disturbances):
    """The possible error of the clock that decided. All nodes use the clock of one machine, so only the shim can change it."""
    return max((d.ahead_s for d in disturbances if d.begin - d.ahead_s <= at <= d.end + d.ahead_s + RECOVERY_S), default=0.0)


def decided_at(execution):
    """The time in an execution's id: the leader's clock at the decision."""
    value = 0
    for digit in execution.removeprefix("exec_")[:10]:
        value = value * 32 + DIGITS.index(digit)
    return value / 1000


def interval(job):
    """N of the schedule "*/N * * * * *"; 1 for any other."""
    return int(job["schedule"].startswith("*/") and job["schedule"].split()[0].removeprefix("*").removeprefix("/") or 1)


def expected_slots(job):
    """(slots that must exist, slots that may exist). operators.py counts manual triggers."""
    if job["schedule"] == "@manually":
        return set(), set()
    step, last = interval(job), instant(job["updated_at"])
    created = instant(job["created_at"])
    # The schedule counts from the arrival of the request, which is earlier than its entry in the log.
    first = (math.floor(job.get("requested", created)) // step + 1) * step
    every = set(range(first, math.floor(last) + 1, step))
    return {s for s in every if created < s <= last - EDGE_S}, every


class Verdict:
    KINDS = ("missing", "extra", "late", "early", "open", "overlap", "untrue", "other")

    def __init__(self):
        self.slots = self.runs = self.retaken = self.given_up = 0
        self.skipped = Counter()
        self.missing, self.extra, self.late, self.early, self.open = [], [], [], [], []
        self.overlap = []  # runs skipped for overlap although nothing overlapped
        self.untrue = []  # runs with another wrong reason
        self.other = []
        self.latest_s = 0.0  # the latest start of a run that had to wait for nothing

    def is_good(self):
        return not self.lines()

    def lines(self):
        return [f"{kind}: {text}" for kind in self.KINDS for text in getattr(self, kind)]


@dataclass
class Run:
    """An execution with the traces of its command, by the machine's right clock."""
    json: dict
    traces: list = field(default_factory=list)

    def __post_init__(self):
        self.id, self.slot = self.json["id"], instant(self.json["scheduled_time"])
        self.status, self.reason = self.json["status"], self.json["reason"]
        self.decided = decided_at(self.id)
        begins = sorted((t["at"], t["attempt"], t["node"]) for t in self.traces if t["what"] == "begin")
        self.first, self.last = (begins[0], begins[-1]) if begins else (None, None)
        self.begin, self.end = self.under_way()

    def under_way(self):
        """From the first start that a node reported to the end of the last command. A node may die before the command leaves its trace."""
        attempts = self.json["attempts"]
        if self.first and self.reason == "restored":  # its attempt was open in the snapshot, and has no record
            begin = self.first[0]
            started = instant(self.json["started_at"]) if self.json["started_at"] else begin
            return started if begin - SPAWN_S < started < begin else begin, instant(self.json["completed_at"])
        if not self.first or not attempts:
            return None, None
        begin, last = self.first[0], attempts[-1]
        for attempt in attempts:
            started = instant(attempt["started_at"]) if attempt["started_at"] else begin
            if attempt["attempt"] < self.first[1] or begin - SPAWN_S < started < begin:
                begin = min(begin, started)
        if last["completed_at"] is None:
            return begin, math.inf
        if last["started_at"] and last["attempt"] == self.last[1]:
            return begin, self.last[0] + instant(last["completed_at"]) - instant(last["started_at"])
        return begin, max(begin, instant(last["completed_at"]))

    def is_late(self):
        return self.first is not None and (self.json.get("trigger") == "catchup" or self.first[0] - self.slot > MISFIRE_S)

    def is_misdated(self):
        """Ids have the order of the runs, but the leader's clock may be wrong by clock_tolerance."""
        known_at = self.begin or (self.json["completed_at"] and instant(self.json["completed_at"]))
        return known_at is not None and self.decided > known_at + 2 * CLOCK_TOLERANCE_S

    def ended(self):
        """By the right clock if a command ran; the times in the history come from the clock of its node."""
        return self.end if self.end not in (None, math.inf) else instant(self.json["completed_at"])

    def __str__(self):
        return f"{self.json['job_name']}: {self.id} of slot {self.slot:.0f}"


class Lane:
    """Runs of a job that wait for each other: all of them, or for `placement: all` those of one node."""

    def __init__(self, runs, disturbances):
        self.runs, self.disturbances = sorted(runs, key=lambda r: r.slot), disturbances
        self.begun = sorted((r for r in runs if r.begin is not None), key=lambda r: r.begin)
        self.begins = [r.begin for r in self.begun]
        self.busy = self.busy_periods()

    def busy_periods(self):
        """(begin, end) of each sequence of runs without a pause."""
        periods = []
        for run in self.begun:
            if periods and self.follows(run, periods[-1][1]):
                periods[-1][1] = max(periods[-1][1], run.end)
            else:
                periods.append([run.begin, run.end])
        return periods

    def follows(self, run, end):
        """A run that has waited for another becomes due when that one ends."""
        if run.slot <= end and run.begin <= deadline(end, self.disturbances, has_home=True):
            return True
        return run.begin <= end + HEARD_S or disturbed(unplanned(self.disturbances), end, run.begin)

    def busy_since(self, at):
        """The begin of the busy period that contains `at`."""
        return next((begin for begin, end in self.busy if begin <= at <= end), at)

    def overlapped(self, skipped):
        """True if another run was running when this slot came due."""
        error = clock_error(skipped.slot, self.disturbances)
        if any(r.begin <= skipped.slot + error and skipped.slot - error <= r.end + HEARD_S for r in self.begun if r is not skipped):
            return True
        return self.between_turns(skipped) or self.unheard(skipped)

    def between_turns(self, skipped):
        """True if one run had ended, and the next one, which had waited for it, was about to start."""
        i = bisect_right(self.begins, skipped.slot)
        if not 0 < i < len(self.begun):
            return False
        ended, waiting = self.begun[i - 1], self.begun[i]
        is_end_unheard = waiting.slot < skipped.slot and waiting.decided <= skipped.slot and \
            disturbed(unplanned(self.disturbances), ended.end, ended.end)
        return waiting.decided <= ended.end or is_end_unheard

    def unheard(self, skipped):
        """True if the newest run before the slot had ended, but because of a fault or a restart the cluster did not know it. If a
        newer run had started before the decision, the cluster would have known."""
        i = bisect_right(self.begins, skipped.slot) - 1
        if i < 0 or not disturbed([d for d in self.disturbances if not d.planned or d.kind in RESTARTS], self.begun[i].end, skipped.slot):
            return False
        return not any(self.begun[i].id < r.id < skipped.id and r.begin <= skipped.decided for r in self.begun)

    def successor(self, run):
        """The run that was decided next."""
        return min((r for r in self.runs if r.id > run.id), key=lambda r: r.id, default=None)


class JobCheck:
    def __init__(self, verdict, job, executions, missed, effects, disturbances, nodes=()):
        self.verdict, self.job, self.missed, self.disturbances, self.nodes = verdict, job, missed, disturbances, nodes
        self.is_for_all = isinstance(job.get("placement"), dict) and job["placement"].get("all") or job.get("placement") == "all"
        self.has_home = job.get("placement") != "spread"
        self.repeats_lost = job["on_node_loss"] == "retry"
        traces = defaultdict(list)
        for effect in effects:
            traces[effect["execution"]].append(effect)
        self.runs = [Run(e, traces.pop(e["id"], [])) for e in executions]
        self.of_nobody = traces
        self.late_runs = []  # of all jobs; judge() fills it
        self.must, self.may = expected_slots(job)
        lanes = defaultdict(list)
        for run in self.runs:
            lanes[run.json["node_id"] if self.is_for_all else None].append(run)
        self.lanes = {key: Lane(runs, disturbances) for key, runs in lanes.items()}

    def lane(self, run):
        return self.lanes[run.json["node_id"] if self.is_for_all else None]

    def check(self):
        name = self.job["name"]
        self.verdict.slots += len(self.must)
        self.verdict.runs += len(self.runs)
        self.check_forgotten()
        given_up = self.check_ranges()
        by_slot = defaultdict(list)
        for run in self.runs:
            by_slot[run.slot].append(run)
        for slot in sorted(self.must - set(by_slot) - given_up):
            self.verdict.missing.append(f"{name}: slot {slot} has neither a run nor a reason")
        for slot, runs in sorted(by_slot.items()) if self.job["schedule"] != "@manually" else ():
            self.check_slot(slot, runs, slot in given_up)
        for run in self.runs:
            self.check_run(run)

    def check_forgotten(self):
        """Traces without a run: only a restore forgets runs, and no slot may run again after it."""
        name, began = self.job["name"], defaultdict(list)
        for identifier, traces in self.of_nobody.items():
            if not is_in_restore(self.disturbances, min(t["at"] for t in traces), max(t["at"] for t in traces)):
                self.verdict.extra.append(f"{name}: {identifier} left a trace and is no run: {traces}")
        for trace in [t for traces in (*self.of_nobody.values(), *(r.traces for r in self.runs)) for t in traces if t["what"] == "begin"]:
            began[trace["slot"], trace["node"] if self.is_for_all else None].append((trace["execution"], trace["attempt"]))
        for (slot, _), attempts in began.items():
            runs = {execution for execution, _ in attempts}
            if runs & set(self.of_nobody) and (len(runs) > 1 or len(set(attempts)) < len(attempts)):
                self.verdict.extra.append(f"{name}: slot {slot} ran twice: {attempts}")

    def check_slot(self, slot, runs, is_given_up):
        name, identifiers = self.job["name"], [r.id for r in runs]
        if slot not in self.may:
            self.verdict.extra.append(f"{name}: {identifiers} for {slot}, which is no slot of it")
        if is_given_up:
            self.verdict.extra.append(f"{name}: slot {slot} was given up and has {identifiers}")
        homes = Counter(r.json["node_id"] if self.is_for_all else None for r in runs)
        if any(count > 1 for count in homes.values()):
            self.verdict.extra.append(f"{name}: slot {slot} has {identifiers} on {dict(homes)}")
        # A node that was away gets runs again a moment after its return.
        if self.is_for_all and slot in self.must and not disturbed(self.disturbances, slot - PROMPT_S, slot + PROMPT_S):
            for node in set(self.nodes) - set(homes):
                self.verdict.missing.append(f"{name}: slot {slot} has no run on {node}")

    # --- ranges ---

    def check_ranges(self):
        given_up, step = set(), interval(self.job)
        for r in self.missed:
            first, last, decided = instant(r["first"]), instant(r["last"]), instant(r["decided_at"])
            slots = set(range(round(first), round(last) + 1, step))
            what = f"{self.job['name']}: {r['count']} slots from {r['first']} to {r['last']} ({r['reason']})"
            error = 2 * clock_error(decided, self.disturbances)  # the clock may have been behind first and then ahead
            self.verdict.given_up += len(slots)
            if r["reason"] == "restored":
                if len(slots) != r["count"] or not self.was_dropped(first, last):
                    self.verdict.untrue.append(f"{what}: no restore dropped these")
            elif self.job["missed_run_policy"] != "execute_one" or r["reason"] != "missed":
                self.verdict.missing.append(f"{what} were given up, which {self.job['missed_run_policy']} does not do")
            elif len(slots) != r["count"]:
                self.verdict.untrue.append(f"{what}: those are {len(slots)}")
            elif decided - last < MISFIRE_S - error:
                self.verdict.untrue.append(f"{what} were given up after {decided - last:.1f} s")
            elif decided > deadline(first, self.disturbances) + error:
                self.verdict.late.append(f"{what} were decided {decided - first:.1f} s after the first")
            if given_up & slots:
                self.verdict.extra.append(f"{what}: some were given up twice")
            given_up |= slots
        return given_up

    def was_dropped(self, first, last):
        """True if a restore explains the range. Its first slot may be older than the snapshot, by as much as its decision may be late."""
        return any(d.kind == "restore" and last <= d.end and d.begin <= deadline(first, [o for o in self.disturbances if o.end <= d.begin])
                   for d in self.disturbances)

    # --- runs ---

    def check_run(self, run):
        status, reason = run.status, run.reason
        clocks = [d for d in self.disturbances if d.kind.startswith("clock")]
        if run.is_misdated() and not disturbed(clocks, run.slot - CLOCK_TOLERANCE_S, run.slot):
            self.verdict.untrue.append(f"{run} has an id of {run.decided - run.slot:.0f} s after it, so lists have it in a wrong place")
        concurrency = self.job["concurrency"]
        if status == "success":
            self.check_success(run)
        elif status in ("pending", "running"):
            self.verdict.open.append(f"{run} is {status} ({reason}) since {run.json['started_at']}")
        elif (status, reason, concurrency) == ("skipped", "overlap", "forbid"):
            self.verdict.skipped[reason] += 1
            if not self.lane(run).overlapped(run):
                self.verdict.overlap.append(f"{run}, decided {run.decided - run.slot:.1f} s after it, is skipped as overlap: "
                                            f"{self.neighbours(run)}")
        elif status == "skipped" and reason in ("no_node", "capacity") and concurrency == "forbid":
            self.verdict.skipped[reason] += 1
            if not disturbed(unplanned(self.disturbances), run.slot - RECOVERY_S, run.slot):
                self.verdict.untrue.append(f"{run} is skipped ({reason}), though no node was away")
        elif status == "skipped" and reason in ("missed", "catchup_limit", "node_absent"):
            self.verdict.skipped[reason] += 1
            ended = instant(run.json["completed_at"])
            has_waited = reason == "node_absent" or ended - run.slot > BACKLOG_LATE_S
            if not has_waited or not disturbed(self.disturbances, ended - RECOVERY_S, ended):
                self.verdict.untrue.append(f"{run} is skipped ({reason}), though it did not wait for a node that was away")
        elif (status, reason) == ("skipped", "superseded") and "earlier late commands" in (run.json["error"] or ""):
            self.verdict.skipped[reason] += 1
            if self.job["missed_run_policy"] != "execute_one" or not disturbed(self.disturbances, run.slot - RECOVERY_S, run.slot + PROMPT_S):
                self.verdict.untrue.append(f"{run} gave way, though it counts or was not late")
        elif (status, reason) in (("cancelled", "replaced"), ("skipped", "superseded")) and concurrency == "replace":
            self.verdict.skipped[reason] += 1
            self.check_replaced(run)
        elif (status, reason, concurrency) == ("lost", "replaced", "replace") and \
                disturbed(unplanned(self.disturbances), run.slot - RECOVERY_S, instant(run.json["completed_at"])):
            self.verdict.skipped[reason] += 1  # a replaced run keeps the result of its last attempt
            self.check_replaced(run)
        elif (status, reason) == ("skipped", "disabled") and run.json["completed_at"] == self.job["updated_at"]:
            self.verdict.skipped[reason] += 1
        elif (status, reason) == ("lost", "restored") and is_in_restore(self.disturbances, *2 * [instant(run.json["completed_at"])]):
            self.verdict.skipped[reason] += 1
            self.check_traces(run)
        elif status == "lost" and self.is_for_all and disturbed(unplanned(self.disturbances), run.slot - RECOVERY_S,
                                                                instant(run.json["completed_at"])):
            self.verdict.skipped["lost"] += 1
        elif status == "lost" and sum(a["outcome"] in ("lost", "cancelled") for a in run.json["attempts"]) > LOSSES_RETRIED:
            self.verdict.skipped["lost too often"] += 1
            self.check_attempts(run)
        elif status == "lost" and self.has_lost_last_attempt(run):
            self.verdict.skipped["lost" if run.first else "lost before its start"] += 1
            self.check_attempts(run)
        else:
            self.verdict.missing.append(f"{run} ended with {status} ({reason}, {run.json['error']}); attempts: {run.json['attempts']}")

    def has_lost_last_attempt(self, run):
        is_last = not self.repeats_lost and len(run.json["attempts"]) == self.job["retry_policy"]["max_attempts"]
        return is_last and disturbed(unplanned(self.disturbances), run.slot - RECOVERY_S, instant(run.json["completed_at"]))

    def neighbours(self, run):
        near = [r for r in self.lane(run).begun if abs(r.slot - run.slot) < 3 or r.begin - 3 < run.slot < r.end + 3][:6]
        return "; ".join(f"slot {r.slot - run.slot:+.0f} ran from {r.begin - run.slot:+.2f} to {r.end - run.slot:+.2f}" for r in near)

    def check_replaced(self, run):
        successor, error = self.lane(run).successor(run), clock_error(run.slot, self.disturbances)
        if run.is_misdated() or (successor and successor.is_misdated()):
            return
        if successor is None or successor.slot < run.slot:
            self.verdict.untrue.append(f"{run} is {run.reason} by an older one: {successor}")
        elif successor.decided > run.ended() + error + 0.1:
            self.verdict.untrue.append(f"{run} ended as {run.reason} {successor.decided - run.ended():.1f} s before {successor} was decided")

    def turn_in_backlog(self, run):
        """Due times that have waited for a node start one after the other, also under `allow`. For any other run, this is its slot."""
        at = run.first[0]
        has_waited = at - run.slot > BACKLOG_LATE_S and disturbed(self.disturbances, run.slot - RECOVERY_S, run.slot + PROMPT_S)
        if self.job["concurrency"] != "allow" or not has_waited:
            return run.slot

        older = (other for other in self.lane(run).begun if other.slot < run.slot)
        return max([run.slot, *(other.end for other in older if other.end <= at + HEARD_S)])

    def turn_in_order(self, run):
        """A late run waits for each earlier one until that has ended, or has run for the distance between their slots."""
        turns = (min(other.end, other.begin + run.slot - other.slot) for other in self.late_runs if other.slot < run.slot)
        return max([run.slot, *(turn for turn in turns if turn <= run.first[0] + HEARD_S)])

    def check_success(self, run):
        if run.first is None:
            self.verdict.missing.append(f"{run} is said to have succeeded, and left no trace")
            return
        self.check_attempts(run)
        at, _, node = run.first
        terms = self.disturbances, self.is_for_all, self.has_home, FAILOVER_S.get(self.job["name"], 0)
        if run.is_late():
            until = max(deadline_in_order(self.turn_in_backlog(run), *terms), deadline(self.turn_in_order(run), *terms))
        else:
            until = deadline(self.turn_in_backlog(run), *terms)
        turn = at if self.job["concurrency"] == "allow" else self.lane(run).busy_since(at)
        if turn == at:
            self.verdict.latest_s = max(self.verdict.latest_s, at - run.slot)
        if turn > until:
            self.verdict.late.append(f"{run} began {at - run.slot:.1f} s after it on {node}, {at - until:.1f} s too late; "
                                     f"attempts: {run.json['attempts']}")
        if at < run.slot - clock_error(run.slot, self.disturbances) - 0.05:
            self.verdict.early.append(f"{run} began {run.slot - at:.2f} s before it on {node}")

    def check_traces(self, run):
        starts = {t["attempt"] for t in run.traces}
        if not self.repeats_lost and len(starts) > self.job["retry_policy"]["max_attempts"]:
            self.verdict.extra.append(f"{run} has more starts than its job has attempts: {run.traces}")
        for (attempt, name), count in Counter((t["attempt"], t["what"]) for t in run.traces).items():
            if count > 1:
                self.verdict.extra.append(f"{run}: attempt {attempt} left \"{name}\" {count} times: {run.traces}")

    def check_attempts(self, run):
        self.check_traces(run)
        attempts = {a["attempt"]: a for a in run.json["attempts"]}
        self.verdict.retaken += any(a["outcome"] == "lost" for a in attempts.values())
        last = max(attempts)
        self.check_retries(run, attempts)
        for trace in run.traces:
            attempt = attempts.get(trace["attempt"])
            if attempt is None or attempt["node_id"] != trace["node"]:
                self.verdict.extra.append(f"{run}: a trace of an attempt that is not in its history: {trace}; {run.json['attempts']}")
        for number, attempt in attempts.items():
            if number != last and attempt["outcome"] == "success":
                self.verdict.extra.append(f"{run}: attempt {number} succeeded, and {last} came after it")
            elif attempt["outcome"] != "failed" and number != last and not disturbed(unplanned(self.disturbances), run.slot - RECOVERY_S, instant(attempt["completed_at"])):
                self.verdict.extra.append(f"{run}: attempt {number} ended as {attempt['outcome']}, though no node was lost: "
                                          f"{run.json['attempts']}")
        self.check_order(run)

    def check_retries(self, run, attempts):
        """A failed attempt is retried after its interval, whatever happens to the clocks."""
        begins = {t["attempt"]: t["at"] for t in run.traces if t["what"] == "begin"}
        for number, attempt in attempts.items():
            again = begins.get(number + 1)
            if attempt["outcome"] == "failed" and number in begins and again and again > deadline(begins[number], self.disturbances, has_home=self.has_home):
                self.verdict.late.append(f"{run} was tried again {again - begins[number]:.1f} s after attempt {number} began: "
                                         f"{run.json['attempts']}")

    def check_order(self, run):
        for trace in run.traces:
            later = [t for t in run.traces if t["attempt"] > trace["attempt"] and t["at"] < trace["at"]]
            if later and not any(d.freezes and d.begin - RECOVERY_S <= trace["at"] <= d.end + RECOVERY_S for d in self.disturbances):
                self.verdict.extra.append(f"{run}: attempt {trace['attempt']} still ran when {later[0]['attempt']} had begun")


def check_job(verdict, job, executions, missed, effects, disturbances, nodes=()):
    JobCheck(verdict, job, executions, missed, effects, disturbances, nodes).check()


def judge(history):
    """Checks a complete test, in the form in which run.py stores it in history.json."""
    verdict, disturbances = Verdict(), [Disturbance(**d) for d in history["disturbances"]]
    effects = defaultdict(list)
    for effect in history["effects"]:
        effects[effect["job"]].append(effect)
    checks = [JobCheck(verdict, job, history["executions"][name], history["missed"][name], effects[name], disturbances, history["nodes"])
              for name, job in history["jobs"].items()]
    late_runs = [run for check in checks for run in check.runs if run.is_late() and run.begin is not None]
    for check in checks:
        check.late_runs = late_runs
        check.check()
    return verdict


if __name__ == "__main__":  # checks a stored test again: python3 -B check_slots.py build/faults-X/history.json
    with open(sys.argv[1]) as kept:
        print("\n".join(judge(json.load(kept)).lines()) or "nothing is wrong")
