"""Stories whose first job has `@after`. Each time that the job announces as its next run is work that was asked for, and the chain of runs neither
stops nor gets ahead of the ends in the journal."""
import math

from support.harness import instant, rfc3339

from support.work_law import quiet
from support.work_law.journal import Span

SEEDS = range(1_000_000, 2_000_000)
WAIT_S = 25  # longer than the time between two looks, so the story sees each announcement
SCHEDULE = f"@after {WAIT_S}s"


def draw(story):
    """The policies for missed times would bring due times that no running node has announced; test_after.py has them."""
    fields = story.first.fields
    if story.seed in SEEDS and "autonomous" not in fields:
        story.first.fields = {name: value for name, value in fields.items() if name not in ("missed_run_policy", "catchup_window")} | {"schedule": SCHEDULE}


def applies(story):
    return story.first.fields.get("schedule") == SCHEDULE


def due_in_outage(story):
    """A node that stops lets its run end, and can't announce what follows."""
    times = (instant(run["scheduled_time"]) for run in story.node.executions(story.first.id) if run["trigger"] in ("schedule", "catchup"))
    return next((time for time in times if time > story.asked_until and story.ledger.holds("outage", None, time)), None)


def due_after_absence(story):
    """The wait for an absent host uses up the interval, so the announcement is short or missing."""
    runs = story.node.executions(story.first.id)
    ends = [instant(run["completed_at"]) for run in runs if run["completed_at"] and run.get("hosts", {}).get("skipped")]
    times = (instant(run["scheduled_time"]) for run in runs if run["trigger"] in ("schedule", "catchup"))
    return next((time for time in times if time > story.asked_until and any(-0.01 < time - end < WAIT_S for end in ends)), None)


def next_due(story, runs, listed):
    """As the manual says: WAIT_S after the last due time, the enabling, or the end of any run. Infinite while a run is open."""
    delays = story.ledger.spans["disabled", story.first.key] + [Span(begin_of(run), counted_end(story, run, listed)) for run in runs]
    time = story.asked_until + WAIT_S
    for delay in sorted(delays, key=lambda span: span.begin):
        if delay.begin < time:
            time = max(time, delay.end + WAIT_S)
    return round(time, 3)


def begin_of(run):
    return instant(run["scheduled_time"]) if run["trigger"] in ("schedule", "catchup") else quiet.opened(run["id"])


def end_of(story, run):
    """The wait for an absent host after the last attempt does not count."""
    if not run["completed_at"]:
        return math.inf
    hosts = story.api("GET", f"/executions/{run['id']}/hosts")["hosts"] if "hosts" in run else []
    return max((instant(host["completed_at"] or run["completed_at"]) for host in hosts if host["attempts"]), default=instant(run["completed_at"]))


def counted_end(story, run, listed):
    """The wait begins when the leader learns of the end: a host's clock may be wrong, and nobody knows when a crash has ended a command.
    After an outage or absence, the story knows only that this was before the link was back. The history may choose a moment until then."""
    end = end_of(story, run)
    if end == math.inf:
        return end
    seen = story.seen_ends.setdefault(run["id"], story.now)
    attempts = [one for one in story.journal.attempts if one.execution == run["id"] and not one.machine.startswith("node")]
    returns = [span.end for one in attempts for span in story.ledger.spans["outage", None] + story.ledger.spans.get(("absent", one.machine), [])
               if span.meets(Span(one.started.begin, one.latest_end))]
    latest = min(seen, max(returns, default=end))
    if latest <= end:
        return end
    window = Span(end - quiet.MOMENT_S, latest + quiet.MOMENT_S)
    return min((time - WAIT_S for time in listed if window.has(time - WAIT_S)), default=latest)


def listed_as_paused(story):
    ranges = [one for one in story.api("GET", f"/jobs/{story.first.id}/missed")["missed"] if one["reason"] == "paused"]
    return {round(instant(one["last"]) - WAIT_S * back, 3) for one in ranges for back in range(one["count"])}


def follow_pause(story):
    """A paused job announces nothing, but the times that it drops can count. So the story calculates them. It takes only their milliseconds from
    the history, because the leader counts from the log entry about an end."""
    if not story.ledger.spans["paused", story.first.key]:
        return
    runs, listed = story.node.executions(story.first.id), listed_as_paused(story)
    while True:
        due = next_due(story, runs, listed)
        time = next((time for time in listed if abs(time - due) < quiet.MOMENT_S), None)
        is_surely_paused = all(story.ledger.holds("paused", story.first.key, due + by) for by in (-quiet.MOMENT_S, quiet.MOMENT_S))
        if not time and not (is_surely_paused and due + quiet.MOMENT_S <= story.now):
            return
        story.ask_due(time or due)


def paused_times_match(story):
    listed = listed_as_paused(story)
    asked = {work.time for work in story.ledger.work if work.origin == "schedule" and story.ledger.holds("paused", story.first.key, work.time)}
    yield from (f"the history lacks a due time in a pause: {rfc3339(time)}" for time in sorted(asked - listed))
    yield from (f"a pause has dropped a time that was not due: {rfc3339(time)}" for time in sorted(listed - asked))


def is_postponed(story):
    """Since the last look, a call has come just before the announced time."""
    runs = story.node.executions(story.first.id)
    early = [(run["trigger"], story.announced - instant(run["scheduled_time"])) for run in runs]
    return any(trigger == "call" and 0 < by < 1 for trigger, by in early) and all(abs(by) > 0.0005 for _, by in early)


def follow(story):
    if story.announced and story.announced <= story.now and not story.is_now("outage", None) and is_postponed(story):
        story.announced = None
    if not story.announced and not story.is_now("outage", None):
        story.announced = due_after_absence(story)
    if not story.announced and story.ledger.spans["outage", None] and not story.is_now("outage", None):
        story.announced = due_in_outage(story)
    if story.announced and story.announced <= story.now:
        story.ask_due(story.announced)
        story.announced = None
    if not story.is_now("outage", None):
        follow_pause(story)
        time = story.api("GET", f"/jobs/{story.first.id}")["next_run"]
        story.announced = instant(time) if time and instant(time) > story.asked_until else None


def outlived_its_host(story, attempt):
    """The removal of a host ends its runs, although their commands go on."""
    is_removed = attempt.machine not in story.agents
    return is_removed and story.ledger.met("gone", attempt.machine, Span(attempt.started.begin, attempt.ended.end))


def violations(story):
    yield from paused_times_match(story)
    first = story.first
    is_idle = not any(run["job_id"] == first.id for run in story.runs) and not any(story.is_now(what, first.key) for what in ("paused", "disabled"))
    if is_idle and not (story.announced and story.announced <= story.now + WAIT_S + 0.001):
        yield f"the chain has stopped: the next run is {story.announced and rfc3339(story.announced)}"
    asked = [work for work in story.ledger.work if work.job is first]
    for attempt in (one for one in story.journal.attempts if one.job == first.key):
        if all(work.time != attempt.time for work in asked):
            yield f"nobody asked for the run for {rfc3339(attempt.time)}"
        if not attempt.ended or story.ledger.may_be_lost(attempt) or outlived_its_host(story, attempt):
            continue
        for work in asked:
            if work.origin == "schedule" and work.time != attempt.time and attempt.started.end < work.time < attempt.ended.begin + WAIT_S - 0.001:
                yield f"the job was due at {rfc3339(work.time)}, too soon after its run for {rfc3339(attempt.time)}"
