"""The work that was asked for, and which of it is missing. This follows the manual's definition of a problem, and reads no status or reason of a run.

Where the test can't know what came first, such as a disable and the start of a run, the answer is MAYBE."""
import collections
import enum
import math
from dataclasses import dataclass, field, replace

from support.work_law.journal import Span

RETRY_WAIT_S = 2
NOTICED_AFTER_S = 45  # until then the cluster may take an absent host for one that still runs its command


class Answer(enum.IntEnum):
    NO = 0
    MAYBE = 1
    YES = 2


NO, MAYBE, YES = Answer


@dataclass
class Job:
    key: str  # stays when the job is renamed
    fields: dict
    parent: "Job" = None
    id: str = None
    name: str = None

    @property
    def concurrency(self):
        queues = self.fields.get("every_run_counts") and not self.parent and not self.fields.get("schedule", "").startswith("@after")
        return self.fields.get("concurrency", "queue_all" if queues else "forbid")

    @property
    def attempts(self):
        return self.fields.get("retry_policy", {}).get("max_attempts", 1)


@dataclass(eq=False)
class Work:
    job: Job
    origin: str  # schedule, trigger, backfill or call; a step has that of its round
    time: float
    region: str
    machine: str  # None unless the placement has `all`
    open: Span  # from the request until the test saw no run for it
    key: str = None  # of a call
    parents: list = field(default_factory=list)
    repairs: tuple = ()  # of a step below a trigger: the times of the round that the trigger may repair
    withdrawn: Answer = NO  # by a cancel, or by a newer call with its key
    dismissed: Answer = NO
    may_be_left_out: bool = False  # of a backfill: another run had its time
    deleted_at: float = math.inf  # of a call
    repeated_at: float = 0  # of a call: a person may want it although a newer one was there

    @property
    def line(self):
        """Later work covers earlier work of its line."""
        return self.job.key, self.region, self.machine


class Ledger:
    def __init__(self, journal):
        self.journal, self.work, self.retries = journal, [], []  # `retries` has their times
        self.spans = collections.defaultdict(list)  # by (what, of whom): paused and disabled jobs; absent, drained and gone hosts; the outage of the node

    def begin(self, what, whom, now):
        self.spans[what, whom].append(Span(now))

    def end(self, what, whom, now):
        self.spans[what, whom][-1].end = now

    def holds(self, what, whom, time):
        return any(span.has(time) for span in self.spans[what, whom])

    def met(self, what, whom, span):
        return any(one.meets(span) for one in self.spans[what, whom])

    # --- what was done ---

    def attempts_in_line(self, work):
        return [one for one in self.journal.attempts if (one.job, one.region) == (work.job.key, work.region) and work.machine in (None, one.machine)]

    def attempts(self, work):
        return [one for one in self.attempts_in_line(work) if one.time == work.time]

    def is_done(self, work):
        """MAYBE: its host could not report it yet, its run goes on on other hosts, or a backfill has asked for it again."""
        def is_reported(attempt):
            if work.origin == "backfill" and attempt.ended.end <= work.open.begin:
                return False
            absences = self.spans["absent", attempt.machine] + self.spans["gone", attempt.machine]
            may_move = work.machine is None and "*" in str(work.job.fields.get("placement"))  # the cluster gives up such a run on an absent host
            return work.open.end < math.inf and not any((span.end == math.inf or may_move) and span.begin <= attempt.ended.end <= span.end for span in absences)
        return max((YES if is_reported(one) else MAYBE for one in self.attempts(work) if one.result == "success"), default=NO)

    def failures(self, work):
        return sum(one.result == "failed" and one.ended.end >= work.open.begin for one in self.attempts(work))

    def is_covered(self, work):
        later = [other for other in self.work if other.time > work.time and other.job is work.job]
        if work.key:
            return max((min(self.is_done(other), YES if other.time > work.repeated_at else MAYBE) for other in later if other.key == work.key), default=NO)
        if work.origin in ("backfill", "call"):
            return NO
        later = [other for other in later if other.origin != "call" and other.line == work.line]
        if work.job.fields.get("every_run_counts"):
            return NO
        return max(map(self.is_done, later), default=NO)

    def is_backfilled(self, work, times):
        """A backfill has done one of these times of its line. That has a round of its own."""
        return work.origin != "backfill" and any(
            other.origin == "backfill" and other.line == work.line and other.time in times and self.is_done(other) for other in self.work)

    def ran_only_in_backfill(self, work):
        """It had no attempt until a backfill asked for its time, so those attempts don't say that its own round was wanted."""
        asked = [other.open.begin for other in self.work if other.origin == "backfill" != work.origin and (other.line, other.time) == (work.line, work.time)]
        return asked and self.attempts(work) and all(one.started.end >= min(asked) for one in self.attempts(work))

    def is_done_outside_its_round(self, work):
        """By a backfill, by an agent that a cancel did not reach, or by the absent host of a call for which a newer one stands."""
        if work.key:
            return self.is_covered(work) and all(self.may_be_lost(one) for one in self.attempts(work) if one.result == "success")
        return self.is_backfilled(work, [work.time]) or (work.withdrawn and work.job.fields.get("autonomous"))

    def may_repair(self, work):
        """A trigger in a pipeline asks for the work of the newest round again, if that has failed, unless its due time counts."""
        counts = any(other.job.fields.get("every_run_counts") for other in self.work)
        return work.origin == "trigger" and not counts and any(other.job.parent for other in self.work)

    # --- what the test's own operations explain ---

    def is_unwanted(self, work, step=None):
        """`step`: the work below it on whose behalf this is asked."""
        if work.may_be_left_out:
            return MAYBE
        if work.machine and self.met("gone", work.machine, Span(work.open.begin)):
            is_single_time = work.origin == "backfill" or work.job.fields.get("every_run_counts")  # its problem knows no hosts
            return MAYBE if is_single_time or self.met("gone", work.machine, work.open) else YES
        may_be_unheard = any(self.reported_at(one) == math.inf or (work.withdrawn and self.met("absent", one.machine, work.open)) for one in self.attempts(work))
        if self.failures(work) >= work.job.attempts and not work.key and not may_be_unheard:
            return NO
        overlap = NO if self.outlasts_overlap(step or work) else self.has_overlapped(work)
        return max(work.withdrawn, self.is_switched_off(work, step or work), self.is_left_out_by_host(work), overlap, self.follows_unwanted(work))

    def has_overlapped(self, work):
        answer = max(self.is_dropped(work), self.is_queued_already(work), self.is_replaced(work))
        return min(answer, MAYBE) if self.outlasts_overlap(work) else answer

    def outlasts_overlap(self, work):
        return work.job.fields.get("every_run_counts") and work.origin == "schedule"

    def outlasts_drain(self, work):
        return work.origin == "backfill" or self.outlasts_overlap(work)

    def is_switched_off(self, work, step):
        job = work.job
        is_off = any(self.holds(what, job.key, work.time) for what in ("paused", "disabled"))
        if job.fields.get("autonomous") and self.may_have_old_orders(work):
            return MAYBE
        if work.origin == "schedule" and not job.parent and is_off:
            if not self.holds("disabled", job.key, work.time) and any(one.job.fields.get("every_run_counts") for one in (work, step)):
                has_ended = all(span.end < math.inf for span in self.spans["paused", job.key] if span.has(work.time))
                return NO if has_ended and step.job.fields.get("every_run_counts") else MAYBE
            return YES
        has_begun = work.machine and self.attempts(replace(work, machine=None))  # a disable then skips its waiting hosts, as for any run
        if job.parent and has_begun and not self.attempts(work) and self.met("disabled", job.key, work.open):
            return MAYBE
        if job.parent:
            waits_in_pause = work.origin in ("backfill", "call") or job.fields.get("every_run_counts")
            switches = ("disabled",) if waits_in_pause else ("paused", "disabled")
            return MAYBE if any(self.met(what, job.key, span) for what in switches for span in self.beginnings(work)) else NO
        return MAYBE if self.met("disabled", job.key, work.open) and work.origin != "call" else NO

    def beginnings(self, step):
        """When its round may have begun. A later pause only delays a step, and a later disable leaves it missing, unless a parent blocks it."""
        is_late = step.origin in ("backfill", "call") or step.job.parent.fields.get("autonomous") or self.met("outage", None, step.open)
        if is_late or any(self.is_done(parent) != YES for parent in step.parents):
            return [step.open, *self.retries_of_parents(step)]
        return [Span(time, time) for time in (step.open.begin, *filter(step.open.has, self.retries))]

    def retries_of_parents(self, step):
        """A round that a retry resumes may end between two looks, so that the step is not seen open again."""
        starts = [one.started for parent in step.parents for one in self.attempts(parent)]
        return [Span(time, time) for time in self.retries if any(start.has(time) for start in starts)]

    def may_have_old_orders(self, work):
        """An agent learns of the start or the end of a pause only when it is back."""
        orders = (("paused", work.job.key), ("disabled", work.job.key), ("drained", work.machine))
        return any(self.met(*order, away) for away in self.spans["absent", work.machine] if away.meets(work.open) for order in orders)

    def is_left_out_by_host(self, work):
        placement = work.job.fields.get("placement")
        if placement == "all":
            return NO  # the node catches up after an outage
        host = work.machine or (placement and placement["hosts"][0])
        if self.outlasts_drain(work):
            return NO
        if any(span.begin <= work.open.begin and work.open.end <= span.end for span in self.spans["drained", work.machine]):
            if work.origin == "trigger" and work.job.fields.get("every_run_counts"):
                return MAYBE  # a person has asked for it during the drain
            return MAYBE if self.met("absent", host, work.open) or self.met("outage", None, work.open) else YES
        return MAYBE if self.met("drained", host, work.open) else NO

    def is_dropped(self, work):
        """By `concurrency`, beside a run with equal values that is really running."""
        if work.job.concurrency not in ("forbid", "queue") or work.origin in ("backfill", "call") or self.attempts(work):
            return NO
        if work.job.parent and work.job.concurrency == "forbid":
            return self.is_superseded(work)
        others, moment, answer = self.attempts_in_line(work), self.arrival(work), NO
        open_beside = [other for other in self.others_in_line(work) if other.open.meets(moment)]
        if any(self.failures(other) or not work.job.fields.get("every_run_counts") for other in open_beside):
            answer = MAYBE  # a run that waits for its start or its retry does the same work
        takes_turns = work.job.fields.get("rollout", {}).keys() & {"at_once", "first"}
        if takes_turns:  # a host waits for the others
            others = self.attempts_in_line(replace(work, machine=None))
        is_plain = work.job.concurrency == "forbid" and not any(self.met(*what, work.open) for what in self.spans)
        has_waited = (takes_turns or "each" in work.job.fields) and self.attempts(replace(work, machine=None))  # and then ran on another host
        if is_plain and not has_waited and any(one.ended and one.started.end < work.time < one.ended.begin and one.time % 1 == 0 for one in others):
            return YES
        if "each" in work.job.fields:  # a set has one run for all hosts
            others = self.attempts_in_line(replace(work, machine=None))
        return MAYBE if any(Span(one.started.begin, self.known_end(one) + RETRY_WAIT_S).meets(moment) for one in others) else answer

    def is_queued_already(self, work):
        """With `each`, a due time is dropped while earlier work of its set waits for a place."""
        fields = work.job.fields
        if "each" not in fields or work.origin != "schedule" or fields.get("every_run_counts") or work.job.concurrency == "queue_all" or self.attempts(work):
            return NO
        earlier = [other for other in self.others_in_line(work) if other.origin in ("schedule", "trigger") and other.open.has(work.time)]
        return MAYBE if any(all(one.started.end >= work.time for one in self.attempts(other)) for other in earlier) else NO

    def is_superseded(self, step):
        """Under `forbid` a step waits. Only a later one that waited beside it stands for it, and the law judges that one."""
        has_later = any(other.time > step.time and other.open.meets(step.open) for other in self.others_in_line(step))
        return MAYBE if has_later and not step.job.fields.get("every_run_counts") else NO

    def others_in_line(self, work):
        return [other for other in self.work if other.line == work.line and other.time != work.time]

    def arrival(self, work):
        """When `concurrency` decides about it."""
        is_late = work.job.parent or (work.machine and work.job.fields.get("rollout")) or self.met("absent", work.machine, work.open)
        return work.open if is_late else Span(work.time, work.time)

    def known_end(self, attempt):
        """A node that starts takes the runs of a host for running until its link is back."""
        running = Span(attempt.started.begin, attempt.latest_end)
        absences = [span for span in self.spans["absent", attempt.machine] if span.meets(running)]
        outages = [span.end for span in self.spans["outage", None] if span.meets(running) and not attempt.machine.startswith("node")]
        return max([attempt.latest_end, *outages, *(min(span.end, self.noticed_at(span)) for span in absences)])

    def reported_at(self, attempt):
        """The cluster learns of its end only when both the host and the node are back."""
        end = attempt.latest_end
        for span in sorted(self.spans["absent", attempt.machine] + self.spans["outage", None], key=lambda span: span.begin):
            end = span.end if span.has(end) else end
        return end

    def noticed_at(self, absence):
        """A node that starts waits for its hosts anew."""
        return max([absence.begin, *(outage.end for outage in self.spans["outage", None] if outage.meets(absence))]) + NOTICED_AFTER_S

    def is_replaced(self, work):
        has_lost_attempt = sum(not one.result for one in self.attempts(work)) > 1  # that one comes after the failure, and hides it
        has_lost_attempt |= all(self.may_be_lost(one) for one in self.attempts(work) if one.result == "failed")  # nobody has heard of the failure
        if work.job.concurrency != "replace" or work.origin == "call" or (self.failures(work) and not has_lost_attempt):
            return NO
        has_rival = any(other.job is work.job and other.time != work.time and other.open.meets(work.open) for other in self.work)
        if not has_rival and not any(map(work.open.has, self.retries)):
            return NO
        row = [other for other in self.work if other.job is work.job and other.machine == work.machine and other.time <= work.time][-3:]
        if len(row) < 3 or not all(self.was_killed(other) and other.line == work.line for other in row):
            return MAYBE
        is_third = max(reversed(row), key=lambda other: self.attempts(other)[0].started.end).time == work.time  # a step of an earlier round may start later
        return NO if is_third else MAYBE

    def was_killed(self, work):
        attempts = self.attempts(replace(work, machine=None))
        is_away = any(self.met(what, whom, work.open) for what, whom in list(self.spans) if what in ("outage", "absent"))
        is_undisturbed = work.withdrawn == work.dismissed == NO and work.open.end < math.inf and not is_away and "timeout" not in work.job.fields
        return work.origin in ("schedule", "trigger") and is_undisturbed and self.attempts(work) and not any(one.result for one in attempts)

    def follows_unwanted(self, work):
        """A step has the class of its cause."""
        undone = [parent for parent in work.parents if self.is_done(parent) != YES or self.is_done_outside_its_round(parent)]
        if not undone or self.attempts(work):
            return NO
        if work.origin == "call":  # the problem of the call stands for its steps
            return MAYBE
        others = self.others_in_line(work)
        was_closed = any(other.dismissed for other in others) or self.is_backfilled(work, [other.time for other in others if other.origin == "schedule"])
        if self.may_repair(work) and (work.job.fields.get("every_run_counts") or was_closed):  # a repair that fails skips no step again
            return MAYBE
        counts = self.outlasts_overlap(work)
        if not counts and any(self.outlasts_overlap(parent) and self.has_overlapped(parent) for parent in undone):  # the retry of the parent runs the step
            return MAYBE
        if any(map(self.ran_only_in_backfill, undone)):
            return MAYBE
        if not counts and any(parent.job.concurrency == "replace" and self.was_killed(parent) for parent in undone):  # only the parent counts them in a row
            return MAYBE
        # A cancel ends the round, although an agent may still start its autonomous run.
        answers = [max(self.is_unwanted(parent, work), min(max(parent.dismissed, parent.withdrawn), MAYBE)) for parent in undone]
        return YES if len(undone) == len(work.parents) and min(answers) == YES else min(max(answers), MAYBE)

    # --- the difference ---

    def is_missing(self, work):
        for question in (self.is_done, self.is_covered):
            if question(work) == YES:
                return NO
        return Answer(YES - max(self.is_done(work), self.is_covered(work), work.dismissed, self.is_unwanted(work)))

    def may_be_lost(self, attempt):
        span = Span(attempt.started.begin, attempt.ended.end)
        return self.met("absent", attempt.machine, span) or (attempt.machine.startswith("node") and self.met("outage", None, span))

    def doubled(self):
        """The work that succeeded more often than it was asked for. A lost machine explains that only if somebody has asked for a repetition."""
        for work in self.work:
            successes = [one for one in self.attempts(work) if one.result == "success"]
            if len(successes) < 2:
                continue
            asked = sum((other.line, other.time) == (work.line, work.time) for other in self.work)
            lost = sum(self.may_be_lost(one) for one in successes)
            if len(successes) > asked + min(lost, self.repetitions_allowed(work, successes)):
                yield work

    def repetitions_allowed(self, work, successes):
        """Of lost attempts: by the settings of the job, and by each retry of a person."""
        if work.job.fields.get("on_node_loss") == "retry":
            return math.inf
        since = min(one.started.begin for one in successes)
        return (1 + sum(at >= since for at in self.retries)) * work.job.attempts - 1
